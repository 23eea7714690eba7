/*
** Keeps SQLite from using up the stack of its thread, which would end the process. SQLite limits the depth of each expression
** that it parses, but then puts them into each other without a limit: those of views and WITH clauses that build on each other,
** and those of generated columns. It allocates memory on each such step. So it gets none while much of the stack is in use,
** and gives the statement up as it does whenever memory is short. The rest of the stack is for what goes through the result
** with larger frames and without allocating: that took up to 3.5 times as much.
**
** sqlite3_config() would set the allocator, but is not offered to extensions, and not allowed once SQLite runs. So its
** settings (struct Sqlite3Config) are found in the executable's data by a mark that a test control puts there.
*/
#include <link.h>

/* An eighth of a Worker's stack. The deepest single expression needs some 300 KB. */
#define STACK_USED_MAX (512 * 1024)
#define SETTINGS_MARK 0x4d794d61
/* The constant in front of `neverCorrupt`. */
#define STRING_LENGTH_MAX 0x7ffffffe

typedef struct {
  int32_t stringLengthMax;
  /* Only assertions read it, and there are none in this build. */
  int32_t neverCorrupt;
  int32_t sizes[3];
} MarkedSettings;

static void *(*plainMalloc)(int);
static pthread_once_t stackOnce = PTHREAD_ONCE_INIT;
static int isStackLimited;
/* The lowest address at which this thread may allocate; 0 for threads that compile no SQL of clients. */
static __thread uintptr_t stackFloor;

static void *mallocUnlessDeep(int size) {
  if ((uintptr_t)__builtin_frame_address(0) >= stackFloor) return plainMalloc(size);
  if (ownWatch && ownWatch->verdict == RUNNING) ownWatch->verdict = TOO_DEEP;
  return 0;
}

/* The executable is the first object, and the only one that is searched. */
static int findSettings(struct dl_phdr_info *object, size_t size, void *found) {
  (void)size;
  const int32_t marked[2] = {STRING_LENGTH_MAX, SETTINGS_MARK};
  for (int i = 0; i < object->dlpi_phnum && !*(void **)found; i++) {
    const ElfW(Phdr) *part = &object->dlpi_phdr[i];
    if (part->p_type != PT_LOAD || !(part->p_flags & PF_W)) continue;
    *(void **)found = memmem((void *)(object->dlpi_addr + part->p_vaddr), part->p_filesz, marked, sizeof marked);
  }
  return 1;
}

static void replaceAllocator(void) {
  MarkedSettings *settings = 0;
  sqlite3_test_control(SQLITE_TESTCTRL_NEVER_CORRUPT, SETTINGS_MARK);
  dl_iterate_phdr(findSettings, &settings);
  sqlite3_test_control(SQLITE_TESTCTRL_NEVER_CORRUPT, 0);
  if (!settings) return;
  sqlite3_mem_methods *methods = (sqlite3_mem_methods *)(((uintptr_t)(settings + 1) + 7) & ~(uintptr_t)7);
  plainMalloc = methods->xMalloc;
  __atomic_store_n(&methods->xMalloc, mallocUnlessDeep, __ATOMIC_RELEASE);
  /* With no room at all, an allocation must fail now. */
  stackFloor = UINTPTR_MAX;
  void *probe = sqlite3_malloc(1);
  stackFloor = 0;
  isStackLimited = !probe;
  sqlite3_free(probe);
  if (probe) methods->xMalloc = plainMalloc;
}

/* For the calling thread. SQLITE_MISMATCH if this SQLite is of another version than the one for which this was written. */
static int limitStack(void) {
  pthread_once(&stackOnce, replaceAllocator);
  if (!isStackLimited) return SQLITE_MISMATCH;
  if (stackFloor) return SQLITE_OK;
  pthread_attr_t attributes;
  void *lowest;
  size_t size;
  if (pthread_getattr_np(pthread_self(), &attributes) != 0) return SQLITE_NOMEM;
  pthread_attr_getstack(&attributes, &lowest, &size);
  pthread_attr_destroy(&attributes);
  stackFloor = (uintptr_t)lowest + size - (size / 8 < STACK_USED_MAX ? size / 8 : STACK_USED_MAX);
  return SQLITE_OK;
}
