// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

#include "CPostgres.h"

#include <arpa/inet.h>
#include <dlfcn.h>
#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

// From libpq-fe.h, whose ABI is fixed for libpq.so.5. Declaring them here spares every build that package.
enum { CONNECTION_OK = 0, PGRES_COMMAND_OK = 1, PGRES_TUPLES_OK = 2, PGRES_PIPELINE_SYNC = 10 };
enum { DIAG_SQLSTATE = 'C', DIAG_MESSAGE = 'M' };
typedef struct {
    char *keyword, *variable, *compiled, *value, *label, *character;
    int size;
} PQconninfoOption;

#define FUNCTIONS(F)                                                                                                   \
    F(void *, PQconninfoParse, (const char *, char **))                                                                \
    F(void, PQconninfoFree, (void *))                                                                                  \
    F(void *, PQconnectdbParams, (const char *const *, const char *const *, int))                                      \
    F(void, PQfinish, (void *))                                                                                        \
    F(int, PQstatus, (const void *))                                                                                   \
    F(char *, PQerrorMessage, (const void *))                                                                          \
    F(void *, PQsetNoticeProcessor, (void *, void (*)(void *, const char *), void *))                                  \
    F(int, PQsetnonblocking, (void *, int))                                                                            \
    F(int, PQbackendPID, (const void *))                                                                               \
    F(int, PQsocket, (const void *))                                                                                   \
    F(int, PQsendQuery, (void *, const char *))                                                                        \
    F(int, PQsendPrepare, (void *, const char *, const char *, int, const unsigned *))                                 \
    F(int, PQsendQueryPrepared, (void *, const char *, int, const char *const *, const int *, const int *, int))       \
    F(int, PQenterPipelineMode, (void *))                                                                              \
    F(int, PQpipelineSync, (void *))                                                                                   \
    F(int, PQexitPipelineMode, (void *))                                                                               \
    F(int, PQflush, (void *))                                                                                          \
    F(int, PQconsumeInput, (void *))                                                                                   \
    F(int, PQisBusy, (void *))                                                                                         \
    F(void *, PQgetResult, (void *))                                                                                   \
    F(void, PQclear, (void *))                                                                                         \
    F(int, PQresultStatus, (const void *))                                                                             \
    F(char *, PQresultErrorField, (const void *, int))                                                                 \
    F(int, PQntuples, (const void *))                                                                                  \
    F(int, PQnfields, (const void *))                                                                                  \
    F(char *, PQfname, (const void *, int))                                                                            \
    F(unsigned, PQftype, (const void *, int))                                                                          \
    F(int, PQgetisnull, (const void *, int, int))                                                                      \
    F(int, PQgetlength, (const void *, int, int))                                                                      \
    F(char *, PQgetvalue, (const void *, int, int))

struct renclave_postgres {
#define DECLARE(result, name, parameters) result(*name) parameters;
    FUNCTIONS(DECLARE)
    int milliseconds;
    void *server;
    void *result;
    bool has_notice;
};

renclave_postgres *renclave_postgres_new(int milliseconds) {
    renclave_postgres *c = calloc(1, sizeof *c);
    if (c) c->milliseconds = milliseconds;
    return c;
}

void renclave_postgres_free(renclave_postgres *c) {
    if (c->result) c->PQclear(c->result);
    if (c->server) c->PQfinish(c->server);
    free(c);
}

static bool load(renclave_postgres *c) {
    void *library = dlopen("libpq.so.5", RTLD_NOW | RTLD_LOCAL);
    if (!library) return false;
#define LOAD(result, name, parameters)                                                                                 \
    if (!(c->name = (result(*) parameters)dlsym(library, #name))) return false;
    FUNCTIONS(LOAD)
    return true;
}

// libpq would print notices between the lines of the log.
static void record_notice(void *context, const char *message) {
    (void)message;
    ((renclave_postgres *)context)->has_notice = true;
}

// What the URL says, or else libpq's environment variable; NULL if neither does.
static const char *setting(const PQconninfoOption *options, const char *keyword, const char *variable) {
    for (; options->keyword; options++) {
        if (strcmp(options->keyword, keyword) == 0 && options->value) return options->value;
    }
    return getenv(variable);
}

// Whether each host in a list with commas is a Unix socket or a loopback address.
static bool are_local(const char *hosts) {
    while (hosts && *hosts) {
        size_t length = strcspn(hosts, ",");
        char host[sizeof "127.255.255.255"] = "";
        if (length < sizeof host) memcpy(host, hosts, length);
        struct in_addr address;
        bool is_socket = length == 0 || *hosts == '/' || *hosts == '@';
        bool is_loopback = strcmp(host, "localhost") == 0 || strcmp(host, "::1") == 0 ||
                           (inet_pton(AF_INET, host, &address) == 1 && ntohl(address.s_addr) >> 24 == 127);
        if (!is_socket && !is_loopback) return false;
        hosts += length + (hosts[length] == ',');
    }
    return true;
}

// Without a mode, libpq verifies no server, and even accepts one without TLS. A service file can name any host.
static bool must_verify(const PQconninfoOption *options) {
    if (setting(options, "sslmode", "PGSSLMODE")) return false;
    return setting(options, "service", "PGSERVICE") || !are_local(setting(options, "host", "PGHOST")) ||
           !are_local(setting(options, "hostaddr", "PGHOSTADDR"));
}

renclave_postgres_status renclave_postgres_connect(renclave_postgres *c, const char *url, bool writes) {
    if (!load(c)) return RENCLAVE_POSTGRES_NO_LIBRARY;
    void *parsed = c->PQconninfoParse(url, NULL);
    if (!parsed) return RENCLAVE_POSTGRES_BAD_URL;
    bool verifies = must_verify(parsed);
    c->PQconninfoFree(parsed);
    // The URL overrides what comes before it. libpq skips a key without a value.
    const char *keys[] = {
        "connect_timeout", "fallback_application_name", "target_session_attrs", "sslmode", "dbname", "client_encoding",
        NULL};
    const char *values[] = {
        "5", "renclave", writes ? "read-write" : "any", verifies ? "verify-full" : NULL, url, "UTF8", NULL};
    c->server = c->PQconnectdbParams(keys, values, 1);
    if (c->PQstatus(c->server) != CONNECTION_OK) {
        return verifies ? RENCLAVE_POSTGRES_NO_VERIFIED_SERVER : RENCLAVE_POSTGRES_LOST;
    }
    c->PQsetNoticeProcessor(c->server, record_notice, c);
    return c->PQsetnonblocking(c->server, 1) == 0 ? RENCLAVE_POSTGRES_OK : RENCLAVE_POSTGRES_LOST;
}

static int64_t now(void) {
    struct timespec time;
    clock_gettime(CLOCK_MONOTONIC, &time);
    return (int64_t)time.tv_sec * 1000 + time.tv_nsec / 1000000;
}

// libpq's blocking calls would wait forever for a server that hangs.
static renclave_postgres_status wait_for_result(renclave_postgres *c, int64_t deadline) {
    while (true) {
        int unsent = c->PQflush(c->server);
        if (unsent < 0) return RENCLAVE_POSTGRES_LOST;
        if (!unsent && !c->PQisBusy(c->server)) return RENCLAVE_POSTGRES_OK;
        int64_t left = deadline - now();
        struct pollfd socket = {.fd = c->PQsocket(c->server), .events = unsent ? POLLIN | POLLOUT : POLLIN};
        int ready = left > 0 ? poll(&socket, 1, (int)left) : 0;
        if (ready == 0) return RENCLAVE_POSTGRES_TIMED_OUT;
        if ((ready < 0 && errno != EINTR) || !c->PQconsumeInput(c->server)) return RENCLAVE_POSTGRES_LOST;
    }
}

static bool has_failed(const renclave_postgres *c) {
    int status = c->PQresultStatus(c->result);
    return status != PGRES_COMMAND_OK && status != PGRES_TUPLES_OK;
}

// Keeps the first result that has failed, or else the last one.
renclave_postgres_status renclave_postgres_next(renclave_postgres *c) {
    c->has_notice = false;
    c->PQclear(c->result);
    c->result = NULL;
    int64_t deadline = now() + c->milliseconds;
    while (true) {
        renclave_postgres_status status = wait_for_result(c, deadline);
        if (status != RENCLAVE_POSTGRES_OK) return status;
        void *next = c->PQgetResult(c->server);
        if (!next) break;
        bool keeps = c->result && has_failed(c);
        c->PQclear(keeps ? next : c->result);
        if (!keeps) c->result = next;
    }
    if (c->PQstatus(c->server) != CONNECTION_OK) return RENCLAVE_POSTGRES_LOST;
    return has_failed(c) ? RENCLAVE_POSTGRES_REFUSED : RENCLAVE_POSTGRES_OK;
}

static renclave_postgres_status sent(renclave_postgres *c, int is_sent) {
    c->PQclear(c->result);
    c->result = NULL;
    return is_sent ? RENCLAVE_POSTGRES_OK : RENCLAVE_POSTGRES_LOST;
}

renclave_postgres_status renclave_postgres_script(renclave_postgres *c, const char *sql) {
    renclave_postgres_status status = sent(c, c->PQsendQuery(c->server, sql));
    return status == RENCLAVE_POSTGRES_OK ? renclave_postgres_next(c) : status;
}

renclave_postgres_status renclave_postgres_begin_pipeline(renclave_postgres *c) {
    return sent(c, c->PQenterPipelineMode(c->server));
}

renclave_postgres_status renclave_postgres_prepare(renclave_postgres *c, const char *name, const char *sql) {
    return sent(c, c->PQsendPrepare(c->server, name, sql, 0, NULL));
}

renclave_postgres_status renclave_postgres_execute(
    renclave_postgres *c, const char *name, int count, const uint8_t *bytes, const int *lengths, const int *formats) {
    const char *values[count + 1];
    for (int place = 0, offset = 0; place < count; place++) {
        values[place] = lengths[place] < 0 ? NULL : lengths[place] == 0 ? "" : (const char *)bytes + offset;
        if (lengths[place] > 0) offset += lengths[place];
    }
    return sent(c, c->PQsendQueryPrepared(c->server, name, count, values, lengths, formats, 1));
}

renclave_postgres_status renclave_postgres_send_group(renclave_postgres *c) {
    return sent(c, c->PQpipelineSync(c->server));
}

renclave_postgres_status renclave_postgres_end_group(renclave_postgres *c) {
    int64_t deadline = now() + c->milliseconds;
    while (c->PQstatus(c->server) == CONNECTION_OK && now() < deadline) {
        renclave_postgres_status status = wait_for_result(c, deadline);
        if (status != RENCLAVE_POSTGRES_OK) return status;
        void *next = c->PQgetResult(c->server);
        bool is_last = next && c->PQresultStatus(next) == PGRES_PIPELINE_SYNC;
        c->PQclear(next);
        if (is_last) return RENCLAVE_POSTGRES_OK;
    }
    return RENCLAVE_POSTGRES_LOST;
}

renclave_postgres_status renclave_postgres_end_pipeline(renclave_postgres *c) {
    return sent(c, c->PQexitPipelineMode(c->server));
}

// Only the primary message, because the detail can quote a row.
const char *renclave_postgres_message(const renclave_postgres *c) {
    const char *message = c->PQresultErrorField(c->result, DIAG_MESSAGE);
    return message ? message : c->PQerrorMessage(c->server);
}

const char *renclave_postgres_sqlstate(const renclave_postgres *c) {
    const char *code = c->PQresultErrorField(c->result, DIAG_SQLSTATE);
    return code ? code : "";
}

bool renclave_postgres_has_notice(const renclave_postgres *c) { return c->has_notice; }
int renclave_postgres_announced_process(const renclave_postgres *c) { return c->PQbackendPID(c->server); }

int renclave_postgres_rows(const renclave_postgres *c) { return c->PQntuples(c->result); }
int renclave_postgres_columns(const renclave_postgres *c) { return c->PQnfields(c->result); }
const char *renclave_postgres_name(const renclave_postgres *c, int column) { return c->PQfname(c->result, column); }
unsigned renclave_postgres_type(const renclave_postgres *c, int column) { return c->PQftype(c->result, column); }

const void *renclave_postgres_value(const renclave_postgres *c, int row, int column, int *length) {
    *length = c->PQgetlength(c->result, row, column);
    return c->PQgetisnull(c->result, row, column) ? NULL : c->PQgetvalue(c->result, row, column);
}
