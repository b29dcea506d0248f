// SPDX-License-Identifier: Apache-2.0
/*
 * base/err.h - what an error says to machines beside its kind: HTTP status, checksum mismatch, remedy.
 *
 * Programs allocate struct dc_err themselves, so it cannot grow. These fields lie in the last bytes of its
 * `msg`, behind the longest text, and go wherever the struct is copied. Only this module writes to `msg`.
 */
#pragma once
#include <stdbool.h>

#include "base/problem.h"
#include "decant/err.h"

/* What has to happen before the operation can succeed. The codes go between processes and are stored. */
#define DC_REMEDIES(X)                                                          \
    X(RETRY, "Retry")                   /* nothing: it may pass by itself    */ \
    X(SOURCE, "CorrectSource")          /* the file, or its url              */ \
    X(ACCESS, "CorrectAccess")          /* url, credentials or CA            */ \
    X(SPEC, "CorrectSpec")              /* the file, or what is asked for    */ \
    X(CONTENT, "CorrectContent")        /* the file, or its checksum         */ \
    X(LARGER_VOLUME, "UseLargerVolume") /* the size of the claim             */ \
    X(STORAGE, "CorrectStorage")        /* the storage class, or its server  */

enum dc_remedy {
    DC_REMEDY_NONE, /* nothing has failed; of a code: it is not known */
#define DC_REMEDY_(name, code) DC_REMEDY_##name,
    DC_REMEDIES(DC_REMEDY_)
#undef DC_REMEDY_
};

const char *dc_remedy_code(enum dc_remedy remedy); /* static; "" for DC_REMEDY_NONE */
enum dc_remedy dc_remedy_of(const char *code);

/* --- Where the error arises, after dc_fail(). dc_wrap() keeps the fields. Each returns -1. --- */

int dc_err_set_http_status(struct dc_err *err, int status); /* outside 100 to 999: none */
int dc_err_set_checksum_differs(struct dc_err *err);
int dc_err_set_problem(struct dc_err *err, enum dc_problem problem);
int dc_err_set_remedy(struct dc_err *err, enum dc_remedy remedy); /* instead of its kind's */

/* dc_fail() for what a server has answered with that HTTP status. Evaluates err twice. */
#define dc_fail_http(err, kind, status, ...)       \
    ((void)dc_fail((err), (kind), 0, __VA_ARGS__), \
     dc_always_failed(dc_err_set_http_status((err), (status))))

/* Set the problem after `failure`, which is a call of dc_fail() or dc_fail_http() on err. */
#define dc_with_problem(err, name, failure) \
    ((void)(failure), dc_always_failed(dc_err_set_problem((err), DC_PROBLEM_##name)))

/* Add to the end of the text, as far as it fits. */
void dc_err_append(struct dc_err *err, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));

/* --- Reading --- */

int dc_err_http_status(const struct dc_err *err); /* 0: no HTTP response has caused it */
/* The source as a whole has another checksum than the one that was asked for. */
bool dc_err_checksum_differs(const struct dc_err *err);
enum dc_remedy dc_err_remedy(const struct dc_err *err);
enum dc_problem dc_err_problem(const struct dc_err *err);
/* A write has found no room; not: something is known to be too large. */
bool dc_err_is_full(const struct dc_err *err);
/* Trying again can help: its kind says so, or the remedy that was set. */
bool dc_err_is_temporary(const struct dc_err *err);

/* --- Between processes, and on disk --- */

/* An error as it is sent or stored. The strings are borrowed, and never NULL. */
struct dc_err_record {
    const char *reason, *message;
    const char
        *remedy; /* a code; "": written by version 0.1, which has none of the fields below */
    int http_status;
    bool checksum_differs;
    bool temporary; /* version 0.1 has this one */
    enum dc_problem problem;
};

/* Valid as long as *err is. */
struct dc_err_record dc_err_to_record(const struct dc_err *err);
/*
 * Replace *ret by that error. An unknown reason is DC_INTERNAL, an unknown remedy is that of the kind.
 * The fields of a record of version 0.1 are recovered from its sentences, which cannot change any more.
 */
void dc_err_from_record(const struct dc_err_record *record, struct dc_err *ret);
