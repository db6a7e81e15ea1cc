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
