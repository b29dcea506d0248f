// SPDX-License-Identifier: Apache-2.0
/*
 * base/err.h - extra machine-readable error fields: HTTP status, checksum mismatch and remedy.
 *
 * Callers allocate struct dc_err themselves, so it cannot grow. The extra fields are stored in
 * the last bytes of `msg`, after the longest possible text, and are copied with the struct.
 * Only this module writes to `msg`.
 */
#pragma once
#include <stdbool.h>

#include "base/problem.h"
#include "decant/err.h"

/*
 * What must change before a failed operation can succeed. The string codes are stored and sent
 * between processes.
 */
/* Fix the StorageClass or its server. */
#define DC_REMEDIES(X)                                                        \
    X(RETRY, "Retry")                   /* The error may be transient. */     \
    X(SOURCE, "CorrectSource")          /* Fix the file or its URL. */        \
    X(ACCESS, "CorrectAccess")          /* Fix the URL, credentials or CA. */ \
    X(SPEC, "CorrectSpec")              /* Fix the file or the spec. */       \
    X(CONTENT, "CorrectContent")        /* Fix the file or its checksum. */   \
    X(LARGER_VOLUME, "UseLargerVolume") /* Request a larger PVC. */           \
    X(STORAGE, "CorrectStorage")

enum dc_remedy {
    DC_REMEDY_NONE, /* No error, or an unknown code. */
#define DC_REMEDY_(name, code) DC_REMEDY_##name,
    DC_REMEDIES(DC_REMEDY_)
#undef DC_REMEDY_
};

/* Returns a static string, which is "" for DC_REMEDY_NONE. */
const char *dc_remedy_code(enum dc_remedy remedy);
enum dc_remedy dc_remedy_from_code(const char *code);

/* Setters to call after dc_fail(). Each returns -1. dc_wrap() preserves the fields. */

/* A status outside 100 to 999 clears the field. */
int dc_err_set_http_status(struct dc_err *err, int status);
int dc_err_set_checksum_differs(struct dc_err *err);
int dc_err_set_problem(struct dc_err *err, enum dc_problem problem);
/* Overrides the default remedy for the error's kind. */
int dc_err_set_remedy(struct dc_err *err, enum dc_remedy remedy);

/* Like dc_fail(), but also records the status of an HTTP response. Evaluates err twice. */
#define dc_fail_http(err, kind, status, ...)       \
    ((void)dc_fail((err), (kind), 0, __VA_ARGS__), \
     dc_always_failed(dc_err_set_http_status((err), (status))))

/*
 * Evaluates `failure`, a dc_fail() or dc_fail_http() call on err, and then sets the problem
 * code.
 */
#define dc_with_problem(err, name, failure) \
    ((void)(failure), dc_always_failed(dc_err_set_problem((err), DC_PROBLEM_##name)))

/* Appends to the message, truncating if necessary. */
void dc_err_append(struct dc_err *err, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));

/* --- Getters --- */

/* Returns 0 if the error was not caused by an HTTP response. */
int dc_err_http_status(const struct dc_err *err);
/*
 * Returns whether the error is a mismatch between the whole source and its expected checksum.
 */
bool dc_err_checksum_differs(const struct dc_err *err);
enum dc_remedy dc_err_remedy(const struct dc_err *err);
enum dc_problem dc_err_problem(const struct dc_err *err);
/* Returns whether a write ran out of space, as opposed to a size check failing in advance. */
bool dc_err_is_disk_full(const struct dc_err *err);
/*
 * Returns whether a retry may succeed, based on the error's kind or an explicitly set remedy.
 */
bool dc_err_is_temporary(const struct dc_err *err);

/* --- Serialisation --- */

/* An error as it is sent or stored. The strings are borrowed, and never NULL. */
struct dc_err_record {
    const char *reason, *message;
    /*
     * A remedy code. Records from version 0.1 have "" here, and lack all later fields but
     * `temporary`.
     */
    const char *remedy;
    int http_status;
    bool checksum_differs;
    bool temporary;
    enum dc_problem problem;
};

/* Returns a record that borrows its strings from *err. */
struct dc_err_record dc_err_to_record(const struct dc_err *err);
/*
 * Overwrites *ret with the error in record. An unknown reason becomes DC_INTERNAL, and an
 * unknown remedy becomes the kind's default. For records from version 0.1, the extra fields are
 * parsed from the message, whose wording is fixed.
 */
void dc_err_from_record(const struct dc_err_record *record, struct dc_err *ret);
