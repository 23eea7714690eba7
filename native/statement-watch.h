/*
** Stops client statements that take too long, too much memory or too much of temporary files. SQLite looks at its
** interrupt flag only where a program jumps, and a program may look at one large value 100,000 times without a jump. So
** besides setting the flag, the watch makes all operations of the statement jumps, until it has ended. It also lowers
** SQLITE_LIMIT_LENGTH, for functions that make values.
**
** To compile a statement may take 2^n steps, in which SQLite hardly looks at that flag. While that is done
** (mycelium_compile) the watch also lowers how many columns and operations a statement may have.
**
** Time and memory are looked at by a thread of its own. It runs while statements are watched and a second longer, so an
** idle process has none. Memory is that of the whole process since the statement was first looked at: this SQLite is
** built without counting its own.
**
** Time in which a busy machine gave the statement no processor is not counted, or one of microseconds could be stopped
** there; but no statement gets more than WAIT_MAX_NS on top.
*/
#define WATCH_TICK_US 5000
/* Once a statement has taken a quarter of its memory or nearly all of its time: the rest may be gone within 5 ms. */
#define CLOSE_TICK_US 500
#define CLOSE_TICKS 20
#define IDLE_TICKS_MAX 200
/* Without a loop there may be 60,000 values in a row, which all stay in memory if they are constants. */
#define STOPPED_LENGTH_MAX 256
#define WAIT_MAX_NS 1000000000LL
/* A statement with less time left than this ends soon by itself. */
#define SOON_NS 1000000000LL
/* Known to src/adapters/sqlite/reading/reader-process.ts. */
#define EXIT_OUT_OF_MEMORY 81

/* Known to src/adapters/sqlite/statements/guard.ts by these numbers. */
enum { RUNNING, OUT_OF_TIME, OUT_OF_MEMORY, OUT_OF_ROOM, TOO_DEEP };

/* Fewer operations end soon, whatever they do. */
#define FEW_OPERATIONS 32

/* A statement that has begun and not ended. A virtual table runs others meanwhile. */
typedef struct Running {
  const CompiledStatement *statement;
  /* While a trigger runs, the statement itself only has that one's. */
  Program program;
  /* The codes of its operations while these are jumps; else 0. */
  unsigned char *codes;
  struct Running *next;
} Running;

typedef struct Watch {
  sqlite3 *db;
  Running *running;
  int64_t beganNs, deadlineNs;
  pid_t thread;
  /* When it was first looked at (0 before), and how long its thread had waited for a processor by then, ever. */
  int64_t seenNs, waitedBefore;
  /* How much the process may grow, and the temporary files of this thread. */
  int64_t memoryMax, temporaryMax;
  /* In a process of its own: ends it when it has grown so much all the same, or when its parent is gone. 0: never. */
  int64_t memoryFatal;
  /* Memory of the process when the statement was first looked at; 0 before. */
  int64_t memoryBefore;
  int lengthMax;
  int isCompiling;
  int compileMax[2];
  pid_t parent;
  int isWatched;
  volatile int verdict;
  struct Watch *next;
} Watch;

static pthread_mutex_t watchLock = PTHREAD_MUTEX_INITIALIZER;
static Watch *watched;
static int watchRuns;
/* Of the statement that this thread runs. */
static __thread Watch *ownWatch;
static __thread pid_t ownThread;

static int64_t nowNs(void) {
  struct timespec now;
  clock_gettime(CLOCK_MONOTONIC, &now);
  return now.tv_sec * 1000000000LL + now.tv_nsec;
}

/* Anonymous memory of this process in bytes; 0 when that cannot be told. */
static int64_t processMemory(int statm) {
  char text[128];
  long long size, resident, shared;
  ssize_t length = pread(statm, text, sizeof text - 1, 0);
  if (length <= 0) return 0;
  text[length] = 0;
  if (sscanf(text, "%lld %lld %lld", &size, &resident, &shared) != 3) return 0;
  return (resident - shared) * sysconf(_SC_PAGESIZE);
}

static const int compileLimits[2] = {SQLITE_LIMIT_COLUMN, SQLITE_LIMIT_VDBE_OP};

/* Only where the interrupt flag is set: a jump leads nowhere without it. */
static void makeJumps(Running *running) {
  size_t count = exchangeCodes(&running->program, 0);
  unsigned char *codes = running->codes ? 0 : malloc(count);
  if (!codes) return;
  memset(codes, jumpCode, count);
  exchangeCodes(&running->program, codes);
  running->codes = codes;
}

static void stopStatement(Watch *watch, int verdict) {
  watch->verdict = verdict;
  for (int i = 0; watch->isCompiling && i < 2; i++) sqlite3_limit(watch->db, compileLimits[i], 0);
  sqlite3_interrupt(watch->db);
  sqlite3_limit(watch->db, SQLITE_LIMIT_LENGTH, STOPPED_LENGTH_MAX);
  for (Running *running = watch->running; running; running = running->next) makeJumps(running);
}

/* How long a thread of this process has been ready to run without a processor, ever; 0 where the kernel does not tell. */
static int64_t waitedNs(pid_t thread) {
  char text[128];
  long long ran, waited;
  snprintf(text, sizeof text, "/proc/self/task/%d/schedstat", (int)thread);
  int file = open(text, O_RDONLY | O_CLOEXEC);
  if (file < 0) return 0;
  ssize_t length = read(file, text, sizeof text - 1);
  close(file);
  if (length <= 0) return 0;
  text[length] = 0;
  return sscanf(text, "%lld %lld", &ran, &waited) == 2 ? waited : 0;
}

/* The time before the first look is excused but for a tick: this thread gets no processor either. */
static int isLate(Watch *watch, int64_t now) {
  if (!watch->seenNs) {
    int64_t unseen = now - watch->beganNs - WATCH_TICK_US * 1000LL;
    watch->seenNs = now;
    watch->waitedBefore = waitedNs(watch->thread) - (unseen > 0 ? unseen : 0);
  }
  if (now < watch->deadlineNs) return 0;
  return now - (waitedNs(watch->thread) - watch->waitedBefore) >= watch->deadlineNs ||
         now >= watch->deadlineNs + WAIT_MAX_NS;
}

static void judge(Watch *watch, int64_t now, int64_t memory) {
  if (!watch->memoryBefore) watch->memoryBefore = memory;
  if (watch->memoryFatal) {
    if (memory - watch->memoryBefore > watch->memoryFatal) _exit(EXIT_OUT_OF_MEMORY);
    if (getppid() != watch->parent) _exit(0);
  }
  /* Again at each tick: SQLite forgets an interrupt where a statement begins. */
  if (watch->verdict != RUNNING) stopStatement(watch, watch->verdict);
  else if (isLate(watch, now)) stopStatement(watch, OUT_OF_TIME);
  else if (memory - watch->memoryBefore > watch->memoryMax) stopStatement(watch, OUT_OF_MEMORY);
}

static void *watchStatements(void *unused) {
  (void)unused;
  int statm = open("/proc/self/statm", O_RDONLY | O_CLOEXEC);
  int idleTicks = 0, closeTicks = 0;
  pthread_mutex_lock(&watchLock);
  while (idleTicks < IDLE_TICKS_MAX) {
    pthread_mutex_unlock(&watchLock);
    usleep(closeTicks ? CLOSE_TICK_US : WATCH_TICK_US);
    pthread_mutex_lock(&watchLock);
    idleTicks = watched ? 0 : idleTicks + 1;
    int64_t now = nowNs(), memory = watched ? processMemory(statm) : 0;
    if (closeTicks) closeTicks--;
    for (Watch *watch = watched; watch; watch = watch->next) {
      judge(watch, now, memory);
      int isNearlyLate = now + WATCH_TICK_US * 1000LL > watch->deadlineNs;
      if (isNearlyLate || memory - watch->memoryBefore > watch->memoryMax / 4) closeTicks = CLOSE_TICKS;
    }
  }
  watchRuns = 0;
  pthread_mutex_unlock(&watchLock);
  if (statm >= 0) close(statm);
  return 0;
}

/* False when there is no thread to be had. Signals are for the threads that know them. */
static int startThread(pthread_t *thread, void *(*run)(void *), void *given) {
  sigset_t all, before;
  sigfillset(&all);
  pthread_sigmask(SIG_SETMASK, &all, &before);
  int rc = pthread_create(thread, 0, run, given);
  pthread_sigmask(SIG_SETMASK, &before, 0);
  return rc == 0;
}

/* Under the lock. */
static int startWatch(void) {
  pthread_t thread;
  if (watchRuns) return 1;
  watchRuns = startThread(&thread, watchStatements, 0);
  if (watchRuns) pthread_detach(thread);
  return watchRuns;
}

/* Around the compilation of a statement: what is compiled later, the engine's own too, has the limits it had before. */
static void setCompiling(Watch *watch, int on) {
  pthread_mutex_lock(&watchLock);
  for (int i = 0; on != watch->isCompiling && i < 2; i++) {
    if (on) watch->compileMax[i] = sqlite3_limit(watch->db, compileLimits[i], -1);
    else sqlite3_limit(watch->db, compileLimits[i], watch->compileMax[i]);
  }
  watch->isCompiling = on;
  pthread_mutex_unlock(&watchLock);
}

static void addRunning(Watch *watch, const CompiledStatement *statement) {
  Running *running = calloc(1, sizeof *running);
  if (!running) return;
  running->statement = statement;
  running->program.operations = statement->operations;
  running->program.count = statement->count;
  running->program.next = statement->triggers;
  pthread_mutex_lock(&watchLock);
  running->next = watch->running;
  watch->running = running;
  pthread_mutex_unlock(&watchLock);
}

/* Under the lock. */
static void removeRunning(Running **at) {
  Running *running = *at;
  if (running->codes) exchangeCodes(&running->program, running->codes);
  *at = running->next;
  free(running->codes);
  free(running);
}

/* SQLite calls this where a statement or a trigger of it begins, and where a statement has ended. */
static int noteRunning(unsigned event, void *given, void *noted, void *unused) {
  (void)unused;
  Watch *watch = given;
  CompiledStatement *statement = noted;
  if (ownWatch != watch || (statement->count < FEW_OPERATIONS && !statement->triggers)) return 0;
  Running **at = &watch->running;
  while (*at && (*at)->statement != statement) at = &(*at)->next;
  if (event == SQLITE_TRACE_STMT && !*at) addRunning(watch, statement);
  if (event != SQLITE_TRACE_PROFILE) return 0;
  /* SQLite compiles it anew and begins again. Only a statement that has not begun yet is noted then. */
  if (statement->error == SQLITE_SCHEMA) statement->at = -1;
  if (!*at) return 0;
  pthread_mutex_lock(&watchLock);
  removeRunning(at);
  pthread_mutex_unlock(&watchLock);
  return 0;
}

/* Must be called once before statements of the connection are watched. */
static int prepareWatch(Watch *watch) {
  sqlite3_stmt *any;
  int rc = sqlite3_prepare_v2(watch->db, "SELECT 1", -1, &any, 0);
  if (rc != SQLITE_OK) return rc;
  /* Every statement's operations begin with a jump to the last one, which jumps back to the second. */
  const CompiledStatement *compiled = (const CompiledStatement *)any;
  int last = compiled->count - 1;
  int isKnown = last == 4 && compiled->operations[0].p2 == last && compiled->operations[last].p2 == 1;
  if (isKnown) jumpCode = compiled->operations[last].code;
  sqlite3_finalize(any);
  /* This SQLite is of another version than the one for which compiled-statement.h was written. */
  if (!isKnown) return SQLITE_MISMATCH;
  return sqlite3_trace_v2(watch->db, SQLITE_TRACE_STMT | SQLITE_TRACE_PROFILE, noteRunning, watch);
}

/*
** SQLite forgets an interrupt when a statement begins and no other is open, but an R-tree keeps one open until its savepoint
** ends. It also forgets it after a lack of memory, such as it reports for a statement of too many operations. An interrupt
** ends a statement at a blank and at the end of its text, so this one has no blanks, and is compiled at its semicolon.
*/
static void forgetInterrupt(sqlite3 *db) {
  sqlite3_stmt *none = 0;
  int operationsMax = sqlite3_limit(db, SQLITE_LIMIT_VDBE_OP, 0);
  sqlite3_prepare_v2(db, "SELECT(1);", -1, &none, 0);
  sqlite3_limit(db, SQLITE_LIMIT_VDBE_OP, operationsMax);
}

/* What became of the statement. Afterwards nothing stops the connection any more. */
static int endWatch(Watch *watch) {
  if (!watch->isWatched) return RUNNING;
  pthread_mutex_lock(&watchLock);
  while (watch->running) removeRunning(&watch->running);
  Watch **at = &watched;
  while (*at != watch) at = &(*at)->next;
  *at = watch->next;
  watch->isWatched = 0;
  pthread_mutex_unlock(&watchLock);
  ownWatch = 0;
  sqlite3_limit(watch->db, SQLITE_LIMIT_LENGTH, watch->lengthMax);
  if (watch->verdict != RUNNING) forgetInterrupt(watch->db);
  return watch->verdict;
}

/* On the statement's thread. False when there is no thread to watch it. */
static int beginWatch(Watch *watch, int64_t ms, int64_t memoryMax, int64_t memoryFatal, int64_t temporaryMax) {
  endWatch(watch);
  watch->beganNs = nowNs();
  watch->deadlineNs = watch->beganNs + ms * 1000000LL;
  watch->seenNs = 0;
  if (!ownThread) ownThread = (pid_t)syscall(SYS_gettid);
  watch->thread = ownThread;
  watch->memoryFatal = memoryFatal;
  if (!watch->parent) watch->parent = getppid();
  watch->memoryMax = memoryMax;
  watch->temporaryMax = temporaryMax;
  watch->memoryBefore = 0;
  watch->verdict = RUNNING;
  watch->lengthMax = sqlite3_limit(watch->db, SQLITE_LIMIT_LENGTH, -1);
  pthread_mutex_lock(&watchLock);
  watch->isWatched = startWatch();
  if (watch->isWatched) {
    watch->next = watched;
    watched = watch;
    ownWatch = watch;
  }
  pthread_mutex_unlock(&watchLock);
  return watch->isWatched;
}

/*
** For another thread, when others wait: ends the statements that still have long to go, as their deadline would. It does not
** leave that to the next tick, because a request may have thousands of statements that each end before it.
*/
void mycelium_stop_long(void) {
  int64_t now = nowNs();
  pthread_mutex_lock(&watchLock);
  for (Watch *watch = watched; watch; watch = watch->next) {
    if (watch->verdict == RUNNING && watch->deadlineNs - now > SOON_NS) stopStatement(watch, OUT_OF_TIME);
  }
  pthread_mutex_unlock(&watchLock);
}

/* For functions that may run long over one value. */
static int isStopped(void) { return ownWatch && ownWatch->verdict != RUNNING; }
