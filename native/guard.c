/*
** SQLite loadable extension: what a replicated state machine needs of SQLite and Bun does not offer.
** Over 400 lines, so that all functions are beside the table that defines them.
**
**   mycelium_watch(ms, memory, fatal, temporary)   from now on statements of this connection are stopped after `ms`,
**                               when the process has grown by `memory` bytes, or with more than `temporary` in
**                               temporary files; grown by `fatal` bytes, the process ends (0: never)
**   mycelium_compile(how)       until it is called with 0, a statement is compiled that these limits stop, too; 2: it may
**                               have many constants
**   mycelium_end_watch()        no more; why they were stopped: 1 time, 2 memory, 3 temporary files, 4 depth; 0 if not. These
**                               two are for what this thread watches: call them on another connection, which nothing stops
**   mycelium_temporary(path)    the directory of this thread's temporary files
**   mycelium_pin(time_ms, seed) pins time (this thread) and randomness (this connection); seed is 16 bytes
**   mycelium_request(ordinal)   starts a request: its own random stream, total_changes() and
**                               last_insert_rowid() from 0
**   mycelium_resume()           pins again, where another connection of this thread was pinned meanwhile
**   mycelium_unpin()            back to real time and real randomness
**   mycelium_effects()          of this request: rows changed * 2, + 1 when deferred foreign keys are violated
**                               just now
**   mycelium_counts(rowid, changes)   what last_insert_rowid() and changes() say until the next write; a NULL
**                               leaves the one as it is, and gives the other back to SQLite
**   mycelium_damage()           1 when this thread has met a damaged page since it watches a program
**   mycelium_foreign_keys(on)   turns foreign keys on or off, also inside a transaction
**   mycelium_triggers(on)       turns triggers of this thread's pinned connection on or off, but for temporary ones; to be
**                               called on another connection, too
**   mycelium_limit(id, value)   sqlite3_limit()
**   mycelium_schema_bytes()     memory that this connection needs for the schema
**   mycelium_steady()           a statement of this connection is not compiled anew for other arguments
**
** random(), randomblob(), changes() and total_changes() are replaced, and text functions that could run for hours.
** Time is pinned below SQLite, in the VFS, so that every date function, 'now' and CURRENT_* follow, as do rowids that
** SQLite picks at random when a table's largest rowid is taken. The time zone is UTC on every machine. The pinned VFS is
** a copy of the default one that is made the default: load the extension once (into ":memory:") before the connections
** that need it are opened.
**
** Pages of shards' databases carry checksums: see page-checksums.h.
**
** Random numbers are ChaCha20 (RFC 8439) keyed by the seed, one nonce per request, so that what one client sees
** says nothing about what another gets.
*/
/* memmem() */
#define _GNU_SOURCE
#include "sqlite/sqlite3ext.h"
SQLITE_EXTENSION_INIT1
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#define OWN_STREAM (1ULL << 63)
#define DAY_MS 86400000.0
/* Julian day of 1970-01-01 in milliseconds. */
#define UNIX_EPOCH_JULIAN_MS 210866760000000LL

#include "compiled-statement.h"
#include "random-stream.h"
#include "statement-watch.h"
#include "stack-limit.h"
#include "temporary-files.h"
#include "text-functions.h"
#include "json-functions.h"
#include "search-functions.h"

typedef struct {
  sqlite3 *db;
  Watch watch;
  int pinned;
  sqlite3_int64 julianMs;
  uint8_t seed[16];
  Stream stream;
  /* Seeds SQLite's own generator, which also names temporary files: apart from what statements see. */
  Stream ownStream;
  sqlite3_int64 changesBase;
  /* What changes() says; below 0: what SQLite counted. */
  sqlite3_int64 givenChanges;
  /* The total when it was given: a trigger that has written since gets SQLite's own count. */
  sqlite3_int64 totalWhenGiven;
} Guard;

static __thread Guard *pinnedGuard;

/* --- Page checksums ------------------------------------------------------------------------------------------- */

#include "page-checksums.h"

static sqlite3_vfs *realVfs;

/* --- A replica's file ---------------------------------------------------------------------------------------- */

#include "staging-file.h"
#include "wal-database.h"
#include "page-delta.h"
#include "replica-file.h"

/* --- The pinned VFS ------------------------------------------------------------------------------------------ */

#include "pinned-vfs.h"

/* --- Watching ------------------------------------------------------------------------------------------------ */

static void watchConnection(sqlite3_context *ctx, int argc, sqlite3_value **argv) {
  (void)argc;
  Guard *guard = sqlite3_user_data(ctx);
  sqlite3_int64 ms = sqlite3_value_int64(argv[0]);
  sqlite3_int64 memory = sqlite3_value_int64(argv[1]), fatal = sqlite3_value_int64(argv[2]);
  sqlite3_int64 temporary = sqlite3_value_int64(argv[3]);
  metDamage = 0;
  if (!beginWatch(&guard->watch, ms, memory, fatal, temporary)) sqlite3_result_error_nomem(ctx);
}

/*
** SQLite computes constants once, before the loops of a statement. For that it compares each with all others, which takes
** 13 s for 100,000, and nothing stops it. The number of this optimization is in SQLite's source only.
*/
enum { FACTOR_OUT_CONSTANTS = 8 };

static void compiling(sqlite3_context *ctx, int argc, sqlite3_value **argv) {
  (void)ctx;
  (void)argc;
  int how = sqlite3_value_int(argv[0]);
  if (!ownWatch) return;
  if (how) sqlite3_test_control(SQLITE_TESTCTRL_OPTIMIZATIONS, ownWatch->db, how > 1 ? FACTOR_OUT_CONSTANTS : 0);
  setCompiling(ownWatch, how != 0);
}

static void endWatching(sqlite3_context *ctx, int argc, sqlite3_value **argv) {
  (void)argc;
  (void)argv;
  sqlite3_result_int(ctx, ownWatch ? endWatch(ownWatch) : RUNNING);
}

/* --- Pinning ------------------------------------------------------------------------------------------------- */

static void startStream(Guard *guard, uint64_t nonce) {
  streamStart(&guard->stream, guard->seed, nonce);
  streamStart(&guard->ownStream, guard->seed, nonce | OWN_STREAM);
  sqlite3_randomness(0, 0);
}

static void pin(sqlite3_context *ctx, int argc, sqlite3_value **argv) {
  (void)argc;
  Guard *guard = sqlite3_user_data(ctx);
  if (sqlite3_value_bytes(argv[1]) != sizeof guard->seed) {
    sqlite3_result_error(ctx, "mycelium_pin: the seed must have 16 bytes", -1);
    return;
  }
  memcpy(guard->seed, sqlite3_value_blob(argv[1]), sizeof guard->seed);
  guard->julianMs = sqlite3_value_int64(argv[0]) + UNIX_EPOCH_JULIAN_MS;
  guard->pinned = 1;
  pinnedGuard = guard;
  startStream(guard, 0);
}

static void resume(sqlite3_context *ctx, int argc, sqlite3_value **argv) {
  (void)argc;
  (void)argv;
  Guard *guard = sqlite3_user_data(ctx);
  guard->pinned = 1;
  pinnedGuard = guard;
  sqlite3_randomness(0, 0);
}

static void forgetPin(Guard *guard) {
  guard->pinned = 0;
  if (pinnedGuard != guard) return;
  pinnedGuard = 0;
  sqlite3_randomness(0, 0);
}

static void unpin(sqlite3_context *ctx, int argc, sqlite3_value **argv) {
  (void)argc;
  (void)argv;
  forgetPin(sqlite3_user_data(ctx));
}

static void startRequest(sqlite3_context *ctx, int argc, sqlite3_value **argv) {
  (void)argc;
  Guard *guard = sqlite3_user_data(ctx);
  startStream(guard, (uint64_t)sqlite3_value_int64(argv[0]));
  guard->changesBase = sqlite3_total_changes64(guard->db);
  guard->givenChanges = -1;
  sqlite3_set_last_insert_rowid(guard->db, 0);
}

static void setCounts(sqlite3_context *ctx, int argc, sqlite3_value **argv) {
  (void)argc;
  Guard *guard = sqlite3_user_data(ctx);
  if (sqlite3_value_type(argv[0]) != SQLITE_NULL) {
    sqlite3_set_last_insert_rowid(guard->db, sqlite3_value_int64(argv[0]));
  }
  guard->givenChanges = sqlite3_value_type(argv[1]) == SQLITE_NULL ? -1 : sqlite3_value_int64(argv[1]);
  guard->totalWhenGiven = sqlite3_total_changes64(guard->db);
}

static void effects(sqlite3_context *ctx, int argc, sqlite3_value **argv) {
  (void)argc;
  (void)argv;
  Guard *guard = sqlite3_user_data(ctx);
  int violated = 0, highest = 0;
  sqlite3_db_status(guard->db, SQLITE_DBSTATUS_DEFERRED_FKS, &violated, &highest, 0);
  sqlite3_int64 changes = sqlite3_total_changes64(guard->db) - guard->changesBase;
  sqlite3_result_int64(ctx, changes * 2 + (violated ? 1 : 0));
}

/* --- Replaced functions -------------------------------------------------------------------------------------- */

static void fillRandom(Guard *guard, void *out, int size) {
  if (!guard->pinned) {
    sqlite3_randomness(size, out);
    return;
  }
  streamRead(&guard->stream, out, (size_t)size);
}

static void randomInteger(sqlite3_context *ctx, int argc, sqlite3_value **argv) {
  (void)argc;
  (void)argv;
  uint8_t raw[8];
  fillRandom(sqlite3_user_data(ctx), raw, sizeof raw);
  uint64_t value = load32(raw) | ((uint64_t)load32(raw + 4) << 32);
  /* As SQLite's: never the least integer, so that abs(random()) cannot fail. */
  sqlite3_int64 number = (sqlite3_int64)(value & 0x7fffffffffffffffULL);
  sqlite3_result_int64(ctx, value >> 63 ? -number : number);
}

static void randomBlob(sqlite3_context *ctx, int argc, sqlite3_value **argv) {
  (void)argc;
  Guard *guard = sqlite3_user_data(ctx);
  sqlite3_int64 size = sqlite3_value_int64(argv[0]);
  if (size < 1) size = 1;
  if (size > sqlite3_limit(guard->db, SQLITE_LIMIT_LENGTH, -1)) {
    sqlite3_result_error_toobig(ctx);
    return;
  }
  uint8_t *blob = sqlite3_malloc64((sqlite3_uint64)size);
  if (!blob) {
    sqlite3_result_error_nomem(ctx);
    return;
  }
  fillRandom(guard, blob, (int)size);
  sqlite3_result_blob64(ctx, blob, (sqlite3_uint64)size, sqlite3_free);
}

static void clientChanges(sqlite3_context *ctx, int argc, sqlite3_value **argv) {
  (void)argc;
  (void)argv;
  Guard *guard = sqlite3_user_data(ctx);
  int isGiven = guard->givenChanges >= 0 && guard->totalWhenGiven == sqlite3_total_changes64(guard->db);
  sqlite3_result_int64(ctx, isGiven ? guard->givenChanges : sqlite3_changes64(guard->db));
}

static void requestTotalChanges(sqlite3_context *ctx, int argc, sqlite3_value **argv) {
  (void)argc;
  (void)argv;
  Guard *guard = sqlite3_user_data(ctx);
  sqlite3_result_int64(ctx, sqlite3_total_changes64(guard->db) - guard->changesBase);
}

/* --- Foreign keys and limits --------------------------------------------------------------------------------- */

static void foreignKeys(sqlite3_context *ctx, int argc, sqlite3_value **argv) {
  (void)argc;
  Guard *guard = sqlite3_user_data(ctx);
  int on = sqlite3_value_int(argv[0]);
  sqlite3_result_int(ctx, sqlite3_db_config(guard->db, SQLITE_DBCONFIG_ENABLE_FKEY, on, 0));
}

static void triggers(sqlite3_context *ctx, int argc, sqlite3_value **argv) {
  (void)ctx;
  (void)argc;
  if (pinnedGuard) sqlite3_db_config(pinnedGuard->db, SQLITE_DBCONFIG_ENABLE_TRIGGER, sqlite3_value_int(argv[0]), 0);
}

static void setLimit(sqlite3_context *ctx, int argc, sqlite3_value **argv) {
  (void)argc;
  Guard *guard = sqlite3_user_data(ctx);
  sqlite3_limit(guard->db, sqlite3_value_int(argv[0]), sqlite3_value_int(argv[1]));
}

static void schemaBytes(sqlite3_context *ctx, int argc, sqlite3_value **argv) {
  (void)argc;
  (void)argv;
  int bytes = 0, highest = 0;
  sqlite3_db_status(sqlite3_context_db_handle(ctx), SQLITE_DBSTATUS_SCHEMA_USED, &bytes, &highest, 0);
  sqlite3_result_int(ctx, bytes);
}

static void steady(sqlite3_context *ctx, int argc, sqlite3_value **argv) {
  (void)argc;
  (void)argv;
  Guard *guard = sqlite3_user_data(ctx);
  sqlite3_result_int(ctx, sqlite3_db_config(guard->db, SQLITE_DBCONFIG_ENABLE_QPSG, 1, 0));
}

/* --- The schema as clients see it ---------------------------------------------------------------------------- */

#include "client-schema.h"

/* --- Registration -------------------------------------------------------------------------------------------- */

static void destroyGuard(void *context) {
  endWatch(&((Guard *)context)->watch);
  forgetPin(context);
  sqlite3_free(context);
}

typedef void (*Function)(sqlite3_context *, int, sqlite3_value **);

#define SEEN SQLITE_INNOCUOUS
#define PURE (SQLITE_INNOCUOUS | SQLITE_DETERMINISTIC)
#define OWN SQLITE_DIRECTONLY

typedef struct {
  const char *name;
  int argCount;
  int traits;
  Function function;
} FunctionRow;

static const FunctionRow functions[] = {
  {"random", 0, SEEN, randomInteger},
  {"randomblob", 1, SEEN, randomBlob},
  {"total_changes", 0, SEEN, requestTotalChanges},
  {"changes", 0, SEEN, clientChanges},
  {"instr", 2, PURE, instrFunction},
  {"replace", 3, PURE, replaceFunction},
  {"trim", 1, PURE, trimFunction},
  {"trim", 2, PURE, trimFunction},
  {"ltrim", 1, PURE, ltrimFunction},
  {"ltrim", 2, PURE, ltrimFunction},
  {"rtrim", 1, PURE, rtrimFunction},
  {"rtrim", 2, PURE, rtrimFunction},
  {"unhex", 2, PURE, unhexFunction},
  {"mycelium_watch", 4, OWN, watchConnection},
  {"mycelium_compile", 1, OWN, compiling},
  {"mycelium_end_watch", 0, OWN, endWatching},
  {"mycelium_temporary", 1, OWN, setTemporaryDirectory},
  {"mycelium_pin", 2, OWN, pin},
  {"mycelium_resume", 0, OWN, resume},
  {"mycelium_unpin", 0, OWN, unpin},
  {"mycelium_request", 1, OWN, startRequest},
  {"mycelium_effects", 0, OWN, effects},
  {"mycelium_counts", 2, OWN, setCounts},
  {"mycelium_foreign_keys", 1, OWN, foreignKeys},
  {"mycelium_triggers", 1, OWN, triggers},
  {"mycelium_limit", 2, OWN, setLimit},
  {"mycelium_schema_bytes", 0, OWN, schemaBytes},
  {"mycelium_steady", 0, OWN, steady},
  {"mycelium_damage", 0, OWN, tellDamage},
  {"mycelium_take", 1, OWN, takePart},
  {"mycelium_stage", 2, OWN, stagePart},
  {"mycelium_publish", 2, OWN, publish},
  {"mycelium_discard", 0, OWN, discardStaged},
  {"mycelium_copy_back", 1, OWN, copyBackNow},
  {"mycelium_verify", 1, OWN, verify},
};

/* Only where data is written, as are LIKE and GLOB: a reader that hangs can be ended. */
static const FunctionRow writerFunctions[] = {
  {"json_patch", 2, PURE | RESULT_SUBTYPE, jsonPatchFunction},
  {"jsonb_patch", 2, PURE, jsonbPatchFunction},
  {"json_pretty", 1, PURE, jsonPrettyFunction},
  {"json_pretty", 2, PURE, jsonPrettyFunction},
};

static int defineFunctions(Guard *guard, const FunctionRow *rows, size_t count) {
  int rc = SQLITE_OK;
  for (const FunctionRow *row = rows; rc == SQLITE_OK && row < rows + count; row++) {
    /* The first function owns the guard: it lives as long as the connection. */
    rc = sqlite3_create_function_v2(guard->db, row->name, row->argCount, SQLITE_UTF8 | row->traits, guard,
                                    row->function, 0, 0, row == functions ? destroyGuard : 0);
  }
  return rc;
}

/* Not SQLite's business, but this is the one library that every node has. */
#include "accept-turns.h"
#include "socket-reads.h"
#include "files.h"
#include "connections.h"
#include "confine.h"

#define COUNT(rows) (sizeof rows / sizeof rows[0])

/* The name SQLite looks for whatever the file is called. */
int sqlite3_extension_init(sqlite3 *db, char **message, const sqlite3_api_routines *api) {
  SQLITE_EXTENSION_INIT2(api);
  pthread_once(&vfsOnce, installVfs);
  if (!pinnedVfs.zName) {
    *message = sqlite3_mprintf("this SQLite's VFS cannot tell the time in milliseconds");
    return SQLITE_ERROR;
  }
  int rc = limitStack();
  if (rc != SQLITE_OK) return rc;
  reserveChecksums(db);
  Guard *guard = sqlite3_malloc(sizeof *guard);
  if (!guard) return SQLITE_NOMEM;
  memset(guard, 0, sizeof *guard);
  guard->db = guard->watch.db = db;
  guard->givenChanges = -1;
  guard->stream.used = guard->ownStream.used = sizeof guard->stream.block;
  rc = defineFunctions(guard, functions, COUNT(functions));
  if (rc == SQLITE_OK) rc = defineOldTokenizers(db);
  if (rc == SQLITE_OK && sqlite3_db_readonly(db, "main") == 0) {
    rc = prepareWatch(&guard->watch);
    if (rc == SQLITE_OK) rc = defineFunctions(guard, writerFunctions, COUNT(writerFunctions));
    if (rc == SQLITE_OK) rc = definePathFunctions(db);
    if (rc == SQLITE_OK) rc = definePatterns(db);
    if (rc == SQLITE_OK) rc = defineStrftime(db);
    if (rc == SQLITE_OK) rc = defineSearchFunctions(db);
  }
  if (rc == SQLITE_OK) rc = registerClientLists(db);
  return rc == SQLITE_OK ? SQLITE_OK_LOAD_PERMANENTLY : rc;
}
