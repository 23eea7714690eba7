/*
** The runtime accepts connections until there is none left, and does nothing else meanwhile: whoever opens them as fast
** as they are accepted (4,000 a second did) stops a node for as long as he likes. Here the runtime's accept4() says now
** and then that there is none; the kernel tells of the others again in the next turn of the event loop.
**
** Rejected: a filter of the kernel on the listening socket, which cannot count and drops honest ones as well; LD_PRELOAD,
** which every child would inherit.
*/
#include <arpa/inet.h>
#include <errno.h>
#include <link.h>
#include <netinet/in.h>
#include <sys/mman.h>
#include <sys/socket.h>

#include "tell-of-tls.h"

static int acceptsPerTurnMax;
static __thread int acceptedInARow;

static int acceptInTurns(int listener, struct sockaddr *address, socklen_t *size, int flags) {
  int isTls = wantsTls(listener);
  if (acceptedInARow >= acceptsPerTurnMax) {
    acceptedInARow = 0;
    errno = EAGAIN;
    return -1;
  }
  int accepted = accept4(listener, address, size, flags);
  while (accepted >= 0 && isTls && tellOfTls(accepted)) {
    close(accepted);
    acceptedInARow++;
    if (acceptedInARow >= acceptsPerTurnMax) {
      errno = EAGAIN;
      accepted = -1;
    } else accepted = accept4(listener, address, size, flags);
  }
  acceptedInARow = accepted < 0 ? 0 : acceptedInARow + 1;
  return accepted;
}

/* Where the program keeps the address of a function that it calls in a library; 0 when it calls no such one. */
static void **importedFunction(const struct dl_phdr_info *program, const char *name) {
  const ElfW(Dyn) *row = 0;
  for (int i = 0; i < program->dlpi_phnum; i++) {
    if (program->dlpi_phdr[i].p_type == PT_DYNAMIC) {
      row = (const void *)(program->dlpi_addr + program->dlpi_phdr[i].p_vaddr);
    }
  }
  const ElfW(Rela) *calls = 0;
  const ElfW(Sym) *symbols = 0;
  const char *names = 0;
  size_t sizeBytes = 0;
  for (; row && row->d_tag != DT_NULL; row++) {
    /* The loader has made addresses of them. */
    if (row->d_tag == DT_JMPREL) calls = (const void *)row->d_un.d_ptr;
    if (row->d_tag == DT_SYMTAB) symbols = (const void *)row->d_un.d_ptr;
    if (row->d_tag == DT_STRTAB) names = (const void *)row->d_un.d_ptr;
    if (row->d_tag == DT_PLTRELSZ) sizeBytes = row->d_un.d_val;
  }
  if (!calls || !symbols || !names) return 0;
  for (size_t i = 0; i < sizeBytes / sizeof *calls; i++) {
    const ElfW(Sym) *symbol = symbols + ELF64_R_SYM(calls[i].r_info);
    if (!strcmp(names + symbol->st_name, name)) return (void **)(program->dlpi_addr + calls[i].r_offset);
  }
  return 0;
}

typedef struct {
  const char *name;
  void *function;
  int isDone;
} Replacement;

static int replaceIn(struct dl_phdr_info *program, size_t size, void *given) {
  Replacement *wanted = given;
  void **slot = importedFunction(program, wanted->name);
  if (slot) {
    /* Some linkers let the loader write-protect it. */
    uintptr_t pageSize = (uintptr_t)sysconf(_SC_PAGESIZE);
    void *page = (void *)((uintptr_t)slot & ~(pageSize - 1));
    if (mprotect(page, pageSize, PROT_READ | PROT_WRITE) == 0) {
      *slot = wanted->function;
      wanted->isDone = 1;
    }
  }
  /* The program itself comes first, its libraries are left as they are. */
  return 1;
}

/* Has the program call `function` instead of a library's function of this name. 1 when done. */
static int replaceImported(const char *name, void *function) {
  Replacement wanted = {name, function, 0};
  dl_iterate_phdr(replaceIn, &wanted);
  return wanted.isDone;
}

/* For all listeners of this process. 1 when done. */
int mycelium_bound_accepts(int perTurnMax) {
  acceptsPerTurnMax = perTurnMax;
  return replaceImported("accept4", (void *)acceptInTurns);
}
