// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

#include <sqlite3.h>

// Swift cannot import SQLITE_TRANSIENT, which makes SQLite copy the bytes. A null pointer would bind NULL.

static inline int renclave_bind_text(sqlite3_stmt *statement, int place, const unsigned char *bytes, int count) {
    return sqlite3_bind_text(statement, place, count > 0 ? (const char *)bytes : "", count, SQLITE_TRANSIENT);
}

static inline int renclave_bind_blob(sqlite3_stmt *statement, int place, const unsigned char *bytes, int count) {
    return sqlite3_bind_blob(statement, place, count > 0 ? (const void *)bytes : "", count, SQLITE_TRANSIENT);
}

// Byte 19 of the header, or 0 if the file is shorter. It uses SQLite's descriptor, because closing another one would
// release all of this process's locks on the file.
static inline int renclave_read_file_version(sqlite3 *database, unsigned char *version) {
    sqlite3_file *file = 0;
    int code = sqlite3_file_control(database, "main", SQLITE_FCNTL_FILE_POINTER, &file);
    if (code != SQLITE_OK || !file || !file->pMethods) return SQLITE_CANTOPEN;
    code = file->pMethods->xRead(file, version, 1, 19);
    return code == SQLITE_IOERR_SHORT_READ ? SQLITE_OK : code;
}
