/*
** The runtime collects each message of a WebSocket before the program sees any of it, and has one limit for all sockets. Here
** its recv() reads only as much of a socket as the program has allowed (src/adapters/host/socket-reads.ts).
**
** Rejected: to ask the kernel now and then how much each socket has received. A single turn of the event loop can read 100 MB.
*/
#include <sys/stat.h>

/* By file: one more than the bytes that may still be read; 0 for no limit. In the place of file 0: the file that was read last. */
static __thread int32_t *allowances;
static int allowanceCount;
/* May raise the allowance of a file that has used it up. */
static void (*askForMore)(int file);

static ssize_t readAllowed(int file, void *into, size_t size, int flags) {
  if (!allowances) return recv(file, into, size, flags);
  allowances[0] = file;
  if (file <= 0 || file >= allowanceCount || !allowances[file]) return recv(file, into, size, flags);
  if (allowances[file] == 1) askForMore(file);
  size_t left = (size_t)allowances[file] - 1;
  if (left == 0) {
    /* The kernel tells of the socket again in the next turn. */
    errno = EAGAIN;
    return -1;
  }
  ssize_t got = recv(file, into, size < left ? size : left, flags);
  if (got > 0) allowances[file] -= (int32_t)got;
  return got;
}

/* What tells a socket from later ones with the same number; 0 if the file is closed. */
uint64_t mycelium_socket_id(int file) {
  struct stat found;
  return fstat(file, &found) == 0 && S_ISSOCK(found.st_mode) ? found.st_ino : 0;
}

/* Has the runtime close a socket of this thread, unless it has done so. */
void mycelium_cut_socket(int file, uint64_t id) {
  if (id != 0 && mycelium_socket_id(file) == id) shutdown(file, SHUT_RDWR);
}

/* For the sockets of the calling thread; without `given` they have no limits any more. 1 when done. */
int mycelium_bound_reads(int32_t *given, int count, void (*more)(int)) {
  allowances = given;
  allowanceCount = count;
  askForMore = more;
  return replaceImported("recv", (void *)readAllowed);
}
