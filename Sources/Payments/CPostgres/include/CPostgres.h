// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

// The calls of libpq that the signer's journal needs. The library brings about twenty others with it, so it is loaded
// only when a connection is opened. A connection is for one thread at a time.

#ifndef RENCLAVE_POSTGRES_H
#define RENCLAVE_POSTGRES_H

#include <stdbool.h>
#include <stdint.h>

typedef struct renclave_postgres renclave_postgres;

typedef enum {
    RENCLAVE_POSTGRES_OK,
    RENCLAVE_POSTGRES_NO_LIBRARY,
    // It has no message, because libpq's would quote the URL with its password.
    RENCLAVE_POSTGRES_BAD_URL,
    // Connecting has failed, for any reason, with the verification that the URL didn't ask for.
    RENCLAVE_POSTGRES_NO_VERIFIED_SERVER,
    // The server has refused a statement.
    RENCLAVE_POSTGRES_REFUSED,
    // After these two, the connection must be closed.
    RENCLAVE_POSTGRES_LOST,
    RENCLAVE_POSTGRES_TIMED_OUT,
} renclave_postgres_status;

// NULL without memory. Each statement may take the given time.
renclave_postgres *renclave_postgres_new(int milliseconds);
void renclave_postgres_free(renclave_postgres *connection);

// With `writes`, it takes the first of the URL's hosts that accepts writes. Unless the URL or PGSSLMODE names an
// `sslmode`, a server on another machine must have a valid certificate for its host name.
renclave_postgres_status renclave_postgres_connect(renclave_postgres *connection, const char *url, bool writes);

// Runs several statements that have no parameters.
renclave_postgres_status renclave_postgres_script(renclave_postgres *connection, const char *sql);

// A pipeline takes one round trip. Begin it, add statements with `prepare` and `execute`, and send each group of them.
// Then, for each group, call `next` for each of those calls until one fails, and end the group. The server skips the
// rest of a group after a failure.
renclave_postgres_status renclave_postgres_begin_pipeline(renclave_postgres *connection);
renclave_postgres_status renclave_postgres_send_group(renclave_postgres *connection);
renclave_postgres_status renclave_postgres_next(renclave_postgres *connection);
renclave_postgres_status renclave_postgres_end_group(renclave_postgres *connection);
renclave_postgres_status renclave_postgres_end_pipeline(renclave_postgres *connection);

renclave_postgres_status renclave_postgres_prepare(renclave_postgres *connection, const char *name, const char *sql);

// The parameters follow each other in `bytes`. A length of -1 is NULL. The format 1 is binary, and the format 0 is text
// whose length includes a null byte at its end. Results are binary.
renclave_postgres_status renclave_postgres_execute(
    renclave_postgres *connection, const char *name, int count, const uint8_t *bytes, const int *lengths,
    const int *formats);

// These describe the last call, and their pointers are valid until the next one. Only a value can be NULL.
const char *renclave_postgres_message(const renclave_postgres *connection);
const char *renclave_postgres_sqlstate(const renclave_postgres *connection);
/// Whether the server sent a notice or a warning with the last result.
bool renclave_postgres_has_notice(const renclave_postgres *connection);
/// The process ID that the server gave at the login. A pooler makes one up.
int renclave_postgres_announced_process(const renclave_postgres *connection);
int renclave_postgres_rows(const renclave_postgres *connection);
int renclave_postgres_columns(const renclave_postgres *connection);
const char *renclave_postgres_name(const renclave_postgres *connection, int column);
unsigned renclave_postgres_type(const renclave_postgres *connection, int column);
const void *renclave_postgres_value(const renclave_postgres *connection, int row, int column, int *length);

#endif
