#ifndef CSQLITE_SHIM_H
#define CSQLITE_SHIM_H

#include <sqlite3.h>
#include <stddef.h>

/* SQLITE_STATIC is a cast that Swift cannot import: the bytes stay the caller's and must outlive
 * the step. A null pointer would bind NULL, so an empty value is bound as a blob of no bytes. */
static inline int csqlite_bind_blob_borrowed(
    sqlite3_stmt *statement, int index, const void *bytes, sqlite3_uint64 count) {
  if (count == 0) return sqlite3_bind_zeroblob(statement, index, 0);
  return sqlite3_bind_blob64(statement, index, bytes, count, SQLITE_STATIC);
}

/* As above for text in UTF-8. */
static inline int csqlite_bind_text_borrowed(
    sqlite3_stmt *statement, int index, const char *bytes, sqlite3_uint64 count) {
  return sqlite3_bind_text64(
      statement, index, count == 0 ? "" : bytes, count, SQLITE_STATIC, SQLITE_UTF8);
}

/* sqlite3_config is variadic. Counting allocations takes one lock for all connections of the
 * process at each of them; nothing here reads the counts. Before the first connection only. */
static inline int csqlite_disable_memory_statistics(void) {
  return sqlite3_config(SQLITE_CONFIG_MEMSTATUS, 0);
}

/* sqlite3_db_config is variadic. The last connection to close must not move the log into the
 * database behind our back: after a failed sync nothing more may be written. */
static inline int csqlite_disable_checkpoint_on_close(sqlite3 *database) {
  return sqlite3_db_config(database, SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 1, (int *)0);
}

/* sqlite3_db_config is variadic. Defends against a schema edited by somebody else. */
static inline int csqlite_set_defensive(sqlite3 *database) {
  return sqlite3_db_config(database, SQLITE_DBCONFIG_DEFENSIVE, 1, (int *)0);
}

/* Opening the file to sync it would, when it is closed again, drop the locks that SQLite has on it
 * in this process. So it is asked for the file that it has open. */
static inline int csqlite_sync_database(sqlite3 *database) {
  sqlite3_file *file = 0;
  int status = sqlite3_file_control(database, "main", SQLITE_FCNTL_FILE_POINTER, &file);
  if (status != SQLITE_OK) return status;
  return file->pMethods->xSync(file, SQLITE_SYNC_NORMAL);
}

/* The same for its write-ahead log. Before the first commit there is none. */
static inline int csqlite_sync_log(sqlite3 *database) {
  sqlite3_file *file = 0;
  int status = sqlite3_file_control(database, "main", SQLITE_FCNTL_JOURNAL_POINTER, &file);
  if (status != SQLITE_OK || file == 0 || file->pMethods == 0) return status;
  return file->pMethods->xSync(file, SQLITE_SYNC_NORMAL);
}

#endif
