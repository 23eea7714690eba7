/*
** Files of services (confine.h). Landlock lets a service read a few, and the kernel sees to that. The kernel of Raspberry Pi OS
** has no Landlock. There the system calls that open files fail in a service, as connect() does (connections.h), and the agent
** opens the file, if it is one of these. The other calls that change something by its path are forbidden.
*/
#include <limits.h>
#include <linux/capability.h>
#include <sys/fsuid.h>
#include <sys/prctl.h>
#include <sys/stat.h>

/* Of linux/landlock.h, which older compilers lack. */
#define LANDLOCK_CREATE 444
#define LANDLOCK_ADD 445
#define LANDLOCK_RESTRICT 446
#define LANDLOCK_ASK_VERSION 1
#define LANDLOCK_BENEATH 1
#define MAY_READ_FILE (1 << 2)
#define MAY_READ_FOLDER (1 << 3)
/* All rights over files: 13 in the first version, one more in each of the next two, and ioctl() in the fifth. */
#define RIGHTS(version) ((1ULL << ((version) >= 5 ? 16 : (version) >= 3 ? 15 : (version) == 2 ? 14 : 13)) - 1)

#define NOBODY 65534
/* Above the users of people and of systemd's containers. */
#define USERS_OF_SERVICES 0x70000000
#define OWN_PROCESS "/proc/self"

static const char *const readable[] = {
  "/proc/sys/vm", "/proc/meminfo", "/proc/stat", "/proc/cpuinfo", "/sys/devices/system/cpu",
  "/etc/resolv.conf", "/etc/hosts", "/etc/nsswitch.conf", "/etc/gai.conf", "/etc/localtime",
  /* Not all of /etc/ssl: the key of HTTPS_CERTIFICATE is usually there, and a service may have the agent's user. */
  "/etc/ssl/certs", "/etc/ssl/cert.pem", "/etc/ssl/openssl.cnf",
  "/usr/share/ca-certificates", "/usr/share/zoneinfo", "/usr/lib", "/lib", "/lib64", "/dev/null", "/dev/urandom",
};

/* Which version of Landlock the kernel has; 0 for none. */
static int landlockVersion(void) {
  long version = syscall(LANDLOCK_CREATE, 0, 0, LANDLOCK_ASK_VERSION);
  return version > 0 ? (int)version : 0;
}

static void allowReading(int rules, const char *path) {
  struct { uint64_t rights; int32_t folder; } __attribute__((packed)) rule;
  struct stat found;
  int file = open(path, O_PATH | O_CLOEXEC);
  if (file < 0) return;
  rule.rights = fstat(file, &found) == 0 && S_ISDIR(found.st_mode) ? MAY_READ_FILE | MAY_READ_FOLDER : MAY_READ_FILE;
  rule.folder = file;
  syscall(LANDLOCK_ADD, rules, LANDLOCK_BENEATH, &rule, 0);
  close(file);
}

/* `more`: further paths to read, with colons between them. */
static int confineFiles(char *more) {
  int version = landlockVersion();
  uint64_t rights = RIGHTS(version);
  int rules = (int)syscall(LANDLOCK_CREATE, &rights, sizeof rights, 0);
  if (rules < 0) return 0;
  allowReading(rules, OWN_PROCESS);
  for (size_t i = 0; i < sizeof readable / sizeof readable[0]; i++) allowReading(rules, readable[i]);
  for (char *path = strtok(more, ":"); path; path = strtok(0, ":")) allowReading(rules, path);
  int isDone = syscall(LANDLOCK_RESTRICT, rules, 0) == 0;
  close(rules);
  return isDone;
}

static int isBeneath(const char *path, const char *folder) {
  size_t size = strlen(folder);
  return !strncmp(path, folder, size) && (!path[size] || path[size] == '/');
}

/* `path` has no links. `more`: a further folder, or an empty text. */
static int isReadable(const char *path, pid_t service, const char *more) {
  char folder[PATH_MAX];
  snprintf(folder, sizeof folder, "/proc/%d", service);
  if (isBeneath(path, folder)) return 1;
  for (size_t i = 0; i < sizeof readable / sizeof readable[0]; i++) {
    if (realpath(readable[i], folder) && isBeneath(path, folder)) return 1;
  }
  return *more && realpath(more, folder) && isBeneath(path, folder);
}

/* In the agent: opens a file for a service to read. Returns it, or a negative errno. Looks at what it has found, not at the name. */
static int openFor(pid_t service, const char *asked, const char *more) {
  char path[PATH_MAX + 32], link[32], found[PATH_MAX];
  if (isBeneath(asked, OWN_PROCESS)) snprintf(path, sizeof path, "/proc/%d%s", service, asked + strlen(OWN_PROCESS));
  else snprintf(path, sizeof path, "%s", asked);
  int place = open(path, O_PATH | O_CLOEXEC), file = -EACCES;
  if (place < 0) return -errno;
  snprintf(link, sizeof link, OWN_PROCESS "/fd/%d", place);
  ssize_t size = readlink(link, found, sizeof found - 1);
  if (size > 0) {
    found[size] = 0;
    if (isReadable(found, service, more)) file = open(link, O_RDONLY | O_CLOEXEC);
    if (file == -1) file = -errno;
  }
  close(place);
  return file;
}

/*
** The thread that opens files as root would else open what only root may read. Only its access to files becomes that of the service:
** with the service's user, that could end the agent.
*/
static int opensAs(uid_t service) {
  uid_t user = service ? service : NOBODY;
  struct __user_cap_header_struct thread = {_LINUX_CAPABILITY_VERSION_3, 0};
  struct __user_cap_data_struct none[2] = {{0, 0, 0}, {0, 0, 0}};
  if (geteuid() != 0) return 1;
  /* The library's setgroups() is for all threads. */
  if (syscall(SYS_setgroups, 0, 0)) return 0;
  setfsgid(NOBODY);
  setfsuid(user);
  /* They return what was before. The last call is for the whole process, which Linux now hides from other processes of root. */
  return setfsgid(-1) == NOBODY && setfsuid(-1) == (int)user && !syscall(SYS_capset, &thread, none) && !prctl(PR_SET_DUMPABLE, 1);
}
