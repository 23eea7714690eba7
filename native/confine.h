/*
** Confines the process of a service (src/adapters/services). It runs code that users wrote, which must not reach the
** node's keys and data, other processes, or more of the machine than it was given. The agent starts it with this library
** preloaded, so this runs before main, in the only thread: all threads that follow inherit it.
**
**   files       Landlock, or else the agent (files.h): only those that name servers, certificates and libraries can be read,
**               none can be written
**   processes   seccomp: none can be started, signalled, traced or slowed down; no keyrings, no shared memory
**   sockets     seccomp: TCP and UDP only, since whoever opens the node's Unix socket is its owner; no servers, and
**               no connections to what only this machine can reach (connections.h)
**   threads     half of those that its user may have
**   memory      a thread ends the process; when the machine runs out, the kernel ends this process first. What the kernel
**               keeps for it counts as nobody's, so little of that is left: no huge pages, no pages in pipes, and few
**               files and sockets, with buffers of the usual size
**   processor   one, and what others leave of it
**
** The filter names what is forbidden. Most calls that it does not know need privileges, which the process has not: as root
** it becomes a user of its own. Calls that change files by their path (chmod, truncate) are in it because Landlock, or that of
** older kernels, does not see them.
*/
#include <linux/audit.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <grp.h>
#include <sched.h>
#include <stddef.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>

/* Bun sends 256 requests at once. Each socket can hold 0.2 MB that is not in the process's memory. */
#define CONFINED_FILES_MAX 320
/* The thread of each service in a shared process needs two more. */
#define SHARED_FILES_MAX 640
/* Known to src/adapters/services/shared-process.ts. */
#define ALLOWANCE_STREAM 5
/* On a busy machine the database gets three times as much of a processor. With 10 (nine times) services hardly answer. */
#define LESS_URGENT 5
/* Known to src/adapters/services/confined-process.ts, as is EXIT_OUT_OF_MEMORY. */
#define EXIT_UNCONFINED 82
/* As quickly as memory can be filled. */
#define FILLED_BYTES_PER_NS 2
#define MEMORY_TICK_MAX_NS 100000000LL

#if defined(__x86_64__)
#define OWN_MACHINE AUDIT_ARCH_X86_64
#else
#define OWN_MACHINE AUDIT_ARCH_AARCH64
#endif
#define LOAD(field) BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, field))
#define ANSWER(what) BPF_STMT(BPF_RET | BPF_K, what)
#define REFUSE ANSWER(SECCOMP_RET_ERRNO | EPERM)
#define MISSING ANSWER(SECCOMP_RET_ERRNO | ENOSYS)
#define ALLOW ANSWER(SECCOMP_RET_ALLOW)
#define IGNORE ANSWER(SECCOMP_RET_ERRNO | 0)
/* The next `count` steps are only for this value. */
#define WHERE(value, count) BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, value, 0, count)
#define WITH(name, count) WHERE(__NR_##name, count)
#define NEVER(name) WITH(name, 1), REFUSE
/* Only with one of two values as the first argument. */
#define ONLY(name, one, other) \
  WITH(name, 6), LOAD(args[0]), WHERE(one, 1), ALLOW, WHERE(other, 1), ALLOW, REFUSE
/*
** Only TCP and UDP: others open connections without connect(), and the kernel may load a module for them. Kinds of sockets have
** flags in their upper bits.
*/
#define EQUALS(value, ifSo, ifNot) BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, value, ifSo, ifNot)
#define INTERNET_SOCKETS \
  WITH(socket, 13), LOAD(args[0]), EQUALS(AF_INET, 1, 0), EQUALS(AF_INET6, 0, 8), LOAD(args[1]), \
  BPF_STMT(BPF_ALU | BPF_AND | BPF_K, 15), EQUALS(SOCK_STREAM, 1, 0), EQUALS(SOCK_DGRAM, 0, 4), LOAD(args[2]), \
  EQUALS(0, 3, 0), EQUALS(IPPROTO_TCP, 2, 0), EQUALS(IPPROTO_UDP, 1, 0), REFUSE, ALLOW
/* Not with all these flags in an argument. */
#define WITHOUT(name, argument, flags) \
  WITH(name, 5), LOAD(args[argument]), BPF_STMT(BPF_ALU | BPF_AND | BPF_K, flags), WHERE(flags, 1), REFUSE, ALLOW
/* Not with one of these values in an argument. */
#define EXCEPT(name, argument, one, other, third) \
  WITH(name, 8), LOAD(args[argument]), WHERE(one, 1), REFUSE, WHERE(other, 1), REFUSE, WHERE(third, 1), REFUSE, ALLOW
/* Numbers of files and their flags. The others send signals, or keep locks and large pipes, which are the kernel's memory. */
#define PLAIN_FCNTL \
  WITH(fcntl, 6), LOAD(args[1]), WHERE(F_DUPFD_CLOEXEC, 1), ALLOW, BPF_JUMP(BPF_JMP | BPF_JGT | BPF_K, F_SETFL, 0, 1), REFUSE, ALLOW
/* As if the kernel allowed no larger ones. */
#define USUAL_BUFFERS \
  WITH(setsockopt, 8), LOAD(args[1]), WHERE(SOL_SOCKET, 5), LOAD(args[2]), WHERE(SO_SNDBUF, 1), IGNORE, \
  WHERE(SO_RCVBUF, 1), IGNORE, ALLOW
/* Since this one, calls have the same numbers on all machines. */
#define NEWER_CALLS 424
#define CLOSE_RANGE 436
#define OPENAT2 437
#define FACCESSAT2 439
#define EPOLL_PWAIT2 441

/* Without Landlock. What is opened is up to the agent, and nothing else that has a path can be changed. */
static int confinePaths(void) {
  struct sock_filter steps[] = {
    LOAD(nr), WITH(openat, 1), ANSWER(SECCOMP_RET_TRAP), WHERE(OPENAT2, 1), MISSING,
    NEVER(mkdirat), NEVER(mknodat), NEVER(unlinkat), NEVER(symlinkat), NEVER(linkat), NEVER(renameat), NEVER(renameat2),
#if defined(__x86_64__)
    WITH(open, 1), ANSWER(SECCOMP_RET_TRAP), NEVER(creat), NEVER(mkdir), NEVER(rmdir), NEVER(mknod), NEVER(unlink),
    NEVER(symlink), NEVER(link), NEVER(rename),
#endif
    ALLOW,
  };
  struct sock_fprog program = {sizeof steps / sizeof steps[0], steps};
  return prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program) == 0;
}

static int confineCalls(void) {
  uint32_t self = (uint32_t)getpid();
  struct sock_filter steps[] = {
    LOAD(arch), BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, OWN_MACHINE, 1, 0), REFUSE, LOAD(nr),
    /* Programs run without newer calls as on older kernels. Among them are io_uring, which opens sockets past this
    ** filter, clone3(), whose flags it cannot read, and those that are still to come. */
    BPF_JUMP(BPF_JMP | BPF_JGE | BPF_K, NEWER_CALLS, 0, 9),
    WHERE(CLOSE_RANGE, 1), ALLOW, WHERE(OPENAT2, 1), ALLOW, WHERE(FACCESSAT2, 1), ALLOW, WHERE(EPOLL_PWAIT2, 1), ALLOW,
    MISSING,
    /* Threads, no processes. */
    WITH(clone, 4), LOAD(args[0]), BPF_JUMP(BPF_JMP | BPF_JSET | BPF_K, CLONE_THREAD, 0, 1), ALLOW, REFUSE,
    NEVER(execve), NEVER(execveat), NEVER(unshare), NEVER(setns),
    /* A pair would be Unix sockets, too, from which messages can be sent to others. */
    INTERNET_SOCKETS, NEVER(socketpair), NEVER(listen),
    WITH(connect, 1), ANSWER(SECCOMP_RET_TRAP),
    /* Else it could hold the ports of programs that are just starting again. A socket that sends gets a port anyway. */
    WITH(bind, 1), IGNORE,
    /* The signal's handler stays: Bun's own, which it believes to have set, would make all connections fail. */
    WITH(rt_sigaction, 4), LOAD(args[0]), WHERE(SIGSYS, 1), IGNORE, ALLOW,
    /* It connects, too. */
    WITHOUT(sendto, 3, MSG_FASTOPEN), WITHOUT(sendmsg, 2, MSG_FASTOPEN), WITHOUT(sendmmsg, 3, MSG_FASTOPEN),
    /* Memory that the process need not map: it would not count as its own. */
    NEVER(memfd_create), WITHOUT(mmap, 3, MAP_SHARED | MAP_ANONYMOUS), NEVER(vmsplice), NEVER(splice), NEVER(tee),
    NEVER(sendfile), NEVER(inotify_init1), NEVER(fanotify_init), NEVER(io_setup), NEVER(seccomp), USUAL_BUFFERS,
    /* It writes no files, but each of these has the disk write all that it holds back, and the node's log would wait. */
    WITH(fsync, 1), IGNORE, WITH(fdatasync, 1), IGNORE, WITH(msync, 1), IGNORE, WITH(sync, 1), IGNORE, WITH(syncfs, 1), IGNORE,
    WITH(sync_file_range, 1), IGNORE,
    /* The agent's end is also its own, and input on a file must not send signals to others. */
    EXCEPT(prctl, 0, PR_SET_PDEATHSIG, PR_SET_THP_DISABLE, PR_SET_SECCOMP),
    PLAIN_FCNTL, EXCEPT(ioctl, 1, FIOSETOWN, SIOCSPGRP, FIOASYNC),
    ONLY(kill, self, self), ONLY(tgkill, self, self), ONLY(rt_sigqueueinfo, self, self), NEVER(tkill),
    ONLY(rt_tgsigqueueinfo, self, self), ONLY(prlimit64, 0, self),
    NEVER(ptrace), NEVER(process_vm_readv), NEVER(process_vm_writev), NEVER(kcmp), NEVER(migrate_pages),
    NEVER(move_pages), NEVER(sched_setaffinity), NEVER(sched_setscheduler), NEVER(sched_setparam), NEVER(sched_setattr),
    NEVER(setpriority), NEVER(ioprio_set), NEVER(bpf), NEVER(perf_event_open),
    NEVER(truncate), NEVER(fchmodat), NEVER(fchownat), NEVER(utimensat), NEVER(setxattr), NEVER(lsetxattr),
    NEVER(removexattr), NEVER(lremovexattr),
    NEVER(add_key), NEVER(request_key), NEVER(keyctl), NEVER(mq_open), NEVER(mq_unlink),
    NEVER(shmget), NEVER(shmat), NEVER(shmctl), NEVER(semget), NEVER(semctl), NEVER(semop), NEVER(semtimedop),
    NEVER(msgget), NEVER(msgctl), NEVER(msgsnd), NEVER(msgrcv),
#if defined(__x86_64__)
    NEVER(fork), NEVER(vfork), NEVER(chmod), NEVER(chown), NEVER(lchown), NEVER(utime), NEVER(utimes), NEVER(futimesat),
    NEVER(inotify_init),
#endif
    ALLOW,
  };
  struct sock_fprog program = {sizeof steps / sizeof steps[0], steps};
  return prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program) == 0;
}

/* For the agent: whether services can run here. The kernel looks at the missing filter only if it has filters. */
int mycelium_can_confine(void) {
  return prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, 0) && errno == EFAULT;
}

/*
** False if this is root and cannot become somebody else. Other programs with the same user could read the service's memory, and use its
** stream to the agent. In a container there may be no number for a user of its own.
*/
static int becomeSomebodyElse(void) {
  uid_t own = USERS_OF_SERVICES + (uid_t)getpid();
  if (getuid() != 0) return 1;
  if (setgroups(0, 0) || setresgid(NOBODY, NOBODY, NOBODY)) return 0;
  if (setresuid(own, own, own) && setresuid(NOBODY, NOBODY, NOBODY)) return 0;
  /* Else /proc/self would be root's from now on. */
  return prctl(PR_SET_DUMPABLE, 1) == 0;
}

/* One of the processors that this process has: not the same for all services. */
static void takeOneProcessor(void) {
  cpu_set_t all, one;
  CPU_ZERO(&one);
  if (sched_getaffinity(0, sizeof all, &all)) return;
  int skipped = getpid() % CPU_COUNT(&all);
  for (int i = 0; i < CPU_SETSIZE; i++) {
    if (!CPU_ISSET(i, &all) || skipped-- > 0) continue;
    CPU_SET(i, &one);
    break;
  }
  sched_setaffinity(0, sizeof one, &one);
}

static int64_t confinedBytes;
/* Whether several services run in this process. */
static int isShared;

/*
** Ends the process when it has too much memory. Time is that in which the process ran: without that it needs no more memory, and
** an idle service does not wake up for this. A shared process is told its limit by the agent, and stops instead of ending, so that
** the agent can see which thread has taken the memory.
*/
static void *watchMemory(void *given) {
  int statm = (int)(intptr_t)given;
  for (;;) {
    while (isShared && recv(ALLOWANCE_STREAM, &confinedBytes, sizeof confinedBytes, MSG_DONTWAIT) > 0);
    int64_t left = confinedBytes - processMemory(statm);
    if (left < 0) {
      if (!isShared || send(ALLOWANCE_STREAM, "?", 1, MSG_DONTWAIT | MSG_NOSIGNAL) < 0) _exit(EXIT_OUT_OF_MEMORY);
      raise(SIGSTOP);
      continue;
    }
    int64_t ns = left / FILLED_BYTES_PER_NS;
    struct timespec pause = {0, ns > MEMORY_TICK_MAX_NS ? MEMORY_TICK_MAX_NS : ns};
    clock_nanosleep(CLOCK_PROCESS_CPUTIME_ID, 0, &pause, 0);
  }
}

static void limitResources(void) {
  rlim_t fileCount = isShared ? SHARED_FILES_MAX : CONFINED_FILES_MAX;
  struct rlimit none = {0, 0}, files = {fileCount, fileCount}, threads;
  setrlimit(RLIMIT_CORE, &none);
  setrlimit(RLIMIT_NOFILE, &files);
  /* Nor pages that a socket sends without copying them. */
  setrlimit(RLIMIT_MEMLOCK, &none);
  prctl(PR_SET_THP_DISABLE, 1, 0, 0, 0);
  /* Counts the threads of the user, who may be the agent's, too. */
  getrlimit(RLIMIT_NPROC, &threads);
  threads.rlim_cur = threads.rlim_max = threads.rlim_cur / 2;
  setrlimit(RLIMIT_NPROC, &threads);
  int score = open("/proc/self/oom_score_adj", O_WRONLY | O_CLOEXEC);
  if (score >= 0 && write(score, "1000", 4) < 0) fputs("cannot be the first to end without memory\n", stderr);
  if (score >= 0) close(score);
  setpriority(PRIO_PROCESS, 0, LESS_URGENT);
  takeOneProcessor();
}

/* MYCELIUM_CONFINE has the memory in bytes, and paths that may be read, with colons between them. */
__attribute__((constructor)) static void confine(void) {
  char *wanted = getenv("MYCELIUM_CONFINE"), *paths;
  pthread_t thread;
  if (!wanted) return;
  int hasLandlock = landlockVersion() > 0, statm = open(OWN_PROCESS "/statm", O_RDONLY | O_CLOEXEC);
  confinedBytes = strtoll(wanted, &paths, 10);
  isShared = getenv("MYCELIUM_SHARED") != 0;
  limitResources();
  if (statm < 0 || prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) || (hasLandlock && !confineFiles(paths)) || !becomeSomebodyElse() ||
      prctl(PR_SET_PDEATHSIG, SIGKILL) || !catchCalls() || (!hasLandlock && !confinePaths()) || !confineCalls() ||
      !startThread(&thread, watchMemory, (void *)(intptr_t)statm)) {
    _exit(EXIT_UNCONFINED);
  }
  unsetenv("MYCELIUM_CONFINE");
  unsetenv("MYCELIUM_SHARED");
  unsetenv("LD_PRELOAD");
}
