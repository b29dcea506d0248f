// SPDX-License-Identifier: Apache-2.0
/*
 * decant/log.h - structured logging, in the form level=info room=fill msg="..." key=value.
 *
 * `room` is the name of the component that logs. This header is internal and is not installed.
 */
#pragma once
#include "decant/err.h"
#include "decant/logging.h"

/* A key and value in a log line. The value is quoted and escaped if necessary. */
struct dc_field {
    const char *key;   /* A single word. NULL terminates a list of fields. */
    const char *value; /* NULL is logged as "-". Never pass a secret: nothing is redacted. */
};

/*
 * Logs one line to standard error, or to the writer set by dc_log_to(). Each line is truncated
 * to 4 KiB and written with a single write(2). Can be called from any thread.
 *
 *     dc_log(DC_LOG_INFO, "fill", "volume filled", {"fill", id}, {"bytes", n});
 */
#define dc_log(level, room, msg, ...)     \
    dc_log_fields((level), (room), (msg), \
                  (const struct dc_field[]){__VA_ARGS__ __VA_OPT__(, ){NULL, NULL}})
void dc_log_fields(enum dc_log_level level, const char *room, const char *msg,
                   const struct dc_field *fields);

/* Logs a printf-style debug message. The arguments are evaluated only at debug level. */
#define dc_debug(room, ...)                     \
    do {                                        \
        if (dc_log_threshold() <= DC_LOG_DEBUG) \
            dc_debug_line((room), __VA_ARGS__); \
    } while (0)
void dc_debug_line(const char *room, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));

/*
 * Logs an error with its kind and source location. Only the owner of the job, RPC or
 * reconciliation calls this, so that each error is logged once.
 */
void dc_log_err(enum dc_log_level level, const char *room, const char *msg,
                const struct dc_err *err, const struct dc_field *fields);
