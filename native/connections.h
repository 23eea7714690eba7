/*
** Connections of services (confine.h). A service must not reach what listens only for its own machine: databases without a
** password, or the address where clouds give out credentials. The kernel's filters do not see addresses. So the system call
** connect() fails in a service, and raises a signal; its handler has the agent connect the socket, which looks at the address.
**
** The agent's part gets the address and the socket through a stream of pairs of messages, in a thread of its own for each
** service. It copies the address before it looks at it, so the service cannot change it afterwards. A message without a socket
** is the path of a file to open (files.h).
*/
#include <errno.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <ucontext.h>

/* Known to src/adapters/services/confined-process.ts. */
#define CONNECTOR_STREAM 4

typedef union {
  struct sockaddr any;
  struct sockaddr_in v4;
  struct sockaddr_in6 v6;
  struct sockaddr_storage largest;
} Address;

static int isForMachineOnly(const Address *to) {
  uint32_t v4 = ntohl(to->v4.sin_addr.s_addr);
  if (to->any.sa_family == AF_INET6) {
    const struct in6_addr *v6 = &to->v6.sin6_addr;
    /* fd00:ec2::254 and others of AWS, fd20:ce::254 of Google */
    uint32_t start = ntohl(v6->s6_addr32[0]);
    if (IN6_IS_ADDR_LOOPBACK(v6) || start == 0xfd000ec2 || start == 0xfd2000ce) return 1;
    /* :: and IPv4 within IPv6 */
    if (!IN6_IS_ADDR_V4MAPPED(v6) && !IN6_IS_ADDR_V4COMPAT(v6) && !IN6_IS_ADDR_UNSPECIFIED(v6)) return 0;
    memcpy(&v4, v6->s6_addr + 12, sizeof v4);
    v4 = ntohl(v4);
  }
  /* 169.254.169.254 and others of most clouds, 100.100.100.200 of Alibaba, 168.63.129.16 of Azure */
  return v4 >> 24 == 127 || v4 >> 24 == 0 || v4 >> 16 == 0xa9fe || v4 == 0x646464c8 || v4 == 0xa83f8110;
}

/* Returns 0 or a negative errno. Datagrams may go anywhere: the server for names is often on the same machine. */
static int connectFor(int file, const Address *to, socklen_t size) {
  int type = 0;
  socklen_t typeSize = sizeof type;
  if (getsockopt(file, SOL_SOCKET, SO_TYPE, &type, &typeSize)) return -errno;
  int family = size < sizeof to->any.sa_family ? -1 : to->any.sa_family;
  if (type != SOCK_DGRAM) {
    if (family == AF_INET ? size < sizeof to->v4 : family != AF_INET6 || size < sizeof to->v6) return -EAFNOSUPPORT;
    if (isForMachineOnly(to)) return -EACCES;
  } else if (family != AF_INET && family != AF_INET6 && family != AF_UNSPEC) {
    return -EAFNOSUPPORT;
  }
  return connect(file, &to->any, size) ? -errno : 0;
}

/* What a thread of the agent knows of its service. */
typedef struct {
  int stream;
  char sources[];
} Connector;

/* Room for who has sent a message, and one file. Because of its alignment there is room for two. */
#define CONTROL_SIZE (CMSG_SPACE(sizeof(struct ucred)) + CMSG_SPACE(sizeof(int)))
#define CONTROL(name) char name[CONTROL_SIZE] __attribute__((aligned(sizeof(size_t)))) = {0}

static void addFile(struct msghdr *message, int file) {
  message->msg_controllen = CMSG_SPACE(sizeof file);
  struct cmsghdr *passed = CMSG_FIRSTHDR(message);
  passed->cmsg_level = SOL_SOCKET;
  passed->cmsg_type = SCM_RIGHTS;
  passed->cmsg_len = CMSG_LEN(sizeof file);
  memcpy(CMSG_DATA(passed), &file, sizeof file);
}

/* Writes the files of a message to `files`, which has room for all that fit into CONTROL_SIZE. Returns their number. */
static int takeFiles(struct msghdr *message, int *files, struct ucred *sender) {
  int count = 0;
  for (struct cmsghdr *one = CMSG_FIRSTHDR(message); one; one = CMSG_NXTHDR(message, one)) {
    if (one->cmsg_level != SOL_SOCKET) continue;
    if (one->cmsg_type == SCM_CREDENTIALS && sender) *sender = *(struct ucred *)CMSG_DATA(one);
    if (one->cmsg_type != SCM_RIGHTS) continue;
    size_t size = one->cmsg_len - CMSG_LEN(0);
    memcpy(files + count, CMSG_DATA(one), size);
    count += (int)(size / sizeof(int));
  }
  return count;
}

/* Returns whether the service still listens. */
static int answer(int stream, int result, int file) {
  CONTROL(control);
  struct iovec content = {&result, sizeof result};
  struct msghdr message = {.msg_iov = &content, .msg_iovlen = 1, .msg_control = control};
  if (file >= 0) addFile(&message, file);
  return sendmsg(stream, &message, MSG_NOSIGNAL) >= 0;
}

/* What the service sends may be anything. */
static void *serveConnections(void *given) {
  Connector *own = given;
  int isListening = 1, isOther = 0;
  while (isListening) {
    union { Address to; char path[PATH_MAX]; } asked;
    CONTROL(control);
    int files[CONTROL_SIZE / sizeof(int)];
    struct ucred service = {0, 0, 0};
    struct iovec content = {&asked, sizeof asked - 1};
    struct msghdr message = {.msg_iov = &content, .msg_iovlen = 1, .msg_control = control, .msg_controllen = sizeof control};
    memset(&asked, 0, sizeof asked);
    ssize_t size = recvmsg(own->stream, &message, MSG_CMSG_CLOEXEC);
    if (size < 0 && errno == EINTR) continue;
    if (size <= 0) break;
    int count = takeFiles(&message, files, &service);
    /* Also with Landlock, because a service can ask for files in any case. */
    isOther = isOther || opensAs(service.uid);
    int opened = isOther && count == 0 ? openFor(service.pid, asked.path, own->sources) : -EACCES;
    /* If the service has too many files, it gets only the result. */
    int result = opened >= 0 ? -EMFILE : !isOther || count == 0 ? opened : count == 1 ? connectFor(files[0], &asked.to, (socklen_t)size) : -EBADF;
    isListening = answer(own->stream, result, opened);
    if (opened >= 0) close(opened);
    while (count > 0) close(files[--count]);
  }
  close(own->stream);
  free(own);
  return 0;
}

/*
** For the agent: the end of a new stream that a service gets as CONNECTOR_STREAM; a negative errno if there is none. `sources`: a
** folder that the service may read, or an empty text.
*/
int mycelium_connector(const char *sources) {
  int ends[2], yes = 1;
  pthread_t thread;
  Connector *own = malloc(sizeof *own + strlen(sources) + 1);
  if (!own) return -ENOMEM;
  if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends)) {
    free(own);
    return -errno;
  }
  own->stream = ends[0];
  strcpy(own->sources, sources);
  if (!setsockopt(ends[0], SOL_SOCKET, SO_PASSCRED, &yes, sizeof yes) && startThread(&thread, serveConnections, own)) {
    pthread_detach(thread);
    return ends[1];
  }
  free(own);
  close(ends[0]);
  close(ends[1]);
  return -EAGAIN;
}

static pthread_mutex_t asking = PTHREAD_MUTEX_INITIALIZER;

/* In a service: has the agent connect a socket, or open a file if there is no `socket`. Returns what the system call would. */
static int askAgent(const void *said, size_t size, const int *socket) {
  CONTROL(control);
  struct iovec content = {(void *)said, size};
  struct msghdr message = {.msg_iov = &content, .msg_iovlen = 1, .msg_control = control};
  int result = -EACCES, files[CONTROL_SIZE / sizeof(int)];
  if (socket) addFile(&message, *socket);
  pthread_mutex_lock(&asking);
  if (sendmsg(CONNECTOR_STREAM, &message, MSG_NOSIGNAL) < 0) result = -errno;
  else {
    content = (struct iovec){&result, sizeof result};
    message.msg_controllen = sizeof control;
    ssize_t got;
    while ((got = recvmsg(CONNECTOR_STREAM, &message, MSG_CMSG_CLOEXEC)) < 0 && errno == EINTR);
    if (got > 0 && takeFiles(&message, files, 0) > 0) result = files[0];
  }
  pthread_mutex_unlock(&asking);
  return result;
}

static int askToOpen(int folder, const char *path, int flags) {
  char whole[PATH_MAX];
  int size;
  if (flags & (O_ACCMODE | O_CREAT | O_TRUNC)) return -EACCES;
  if (*path == '/') size = snprintf(whole, sizeof whole, "%s", path);
  else if (folder == AT_FDCWD) size = snprintf(whole, sizeof whole, OWN_PROCESS "/cwd/%s", path);
  else size = snprintf(whole, sizeof whole, OWN_PROCESS "/fd/%d/%s", folder, path);
  return size < (int)sizeof whole ? askAgent(whole, (size_t)size, 0) : -ENAMETOOLONG;
}

static int64_t callAgent(int call, int64_t first, int64_t second, int64_t third) {
  int file = (int)first;
  if (call == __NR_connect) return askAgent((const void *)second, (size_t)third, &file);
#if defined(__x86_64__)
  if (call == __NR_open) return askToOpen(AT_FDCWD, (const char *)first, (int)second);
#endif
  return askToOpen(file, (const char *)second, (int)third);
}

/* Called instead of the system calls connect(), open() and openat(). */
static void onCall(int signal, siginfo_t *info, void *given) {
  int before = errno;
  mcontext_t *machine = &((ucontext_t *)given)->uc_mcontext;
  (void)signal;
#if defined(__x86_64__)
  greg_t *at = machine->gregs;
  at[REG_RAX] = callAgent(info->si_syscall, at[REG_RDI], at[REG_RSI], at[REG_RDX]);
#else
  unsigned long long *at = machine->regs;
  at[0] = (uint64_t)callAgent(info->si_syscall, (int64_t)at[0], (int64_t)at[1], (int64_t)at[2]);
#endif
  errno = before;
}

static int catchCalls(void) {
  struct sigaction action = {.sa_flags = SA_SIGINFO | SA_RESTART, .sa_sigaction = onCall};
  /* The runtime stops threads by signals. One that is stopped while it asks would keep the others from asking. */
  sigfillset(&action.sa_mask);
  return sigaction(SIGSYS, &action, 0) == 0;
}
