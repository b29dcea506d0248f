// SPDX-License-Identifier: Apache-2.0
/* base/err.c - error values, which are self-contained and own no memory. */
#include "base/err.h"

#include <assert.h>
#include <errno.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/text/text.h"

/* Extra error fields, stored in the last bytes of dc_err.msg. */
struct __attribute__((packed)) fields {
    uint16_t http_status : 10;
    uint16_t checksum_differs : 1;
    uint16_t remedy : 5; /* DC_REMEDY_NONE selects the kind's default. */
    uint8_t problem;
};

#define TEXT_SIZE (sizeof(((struct dc_err *)0)->msg) - sizeof(struct fields))

static const char *const remedy_codes[] = {[DC_REMEDY_NONE] = "",
#define X(name, code) [DC_REMEDY_##name] = code,
                                           DC_REMEDIES(X)
#undef X
};

static const char *const problem_codes[] = {[DC_PROBLEM_NONE] = "",
#define X(name, code) [DC_PROBLEM_##name] = code,
                                            DC_PROBLEMS(X)
#undef X
};

static const struct {
    int grpc;
    bool retry;
    const char *reason, *name;
} kinds[] = {[DC_OK] = {0, false, "", "OK"},
#define X(name, grpc, retry, reason) [DC_##name] = {grpc, retry, reason, #name},
             DC_ERR_KINDS(X)
#undef X
};

/*
 * Appends as much text as fits without splitting a character, because protobuf strings must be
 * valid UTF-8.
 */
static void msg_add(struct dc_err *err, const char *text)
{
    size_t at = strlen(err->msg), len = strlen(text),
           room = TEXT_SIZE - 1 - DC_MIN(at, TEXT_SIZE - 1);

    if (len > room) {
        len = room;
        while (len > 0 && ((unsigned char)text[len] & 0xc0) == 0x80)
            len--;
    }
    memcpy(err->msg + at, text, len);
    err->msg[at + len] = '\0';
}

/*
 * Replaces the message. It may quote untrusted names and responses and is shown on terminals
 * and in Events, so control characters are escaped. The oversized buffer lets truncation happen
 * at a character boundary.
 */
__attribute__((format(printf, 2, 0))) static void msg_format(struct dc_err *err,
                                                             const char *fmt, va_list ap)
{
    char text[2 * sizeof err->msg];

    (void)vsnprintf(text, sizeof text, fmt, ap);
    (void)dc_escape_unprintable(text, err->msg, TEXT_SIZE);
}

/* Returns the extra fields, or zeros if an external program filled all of `msg` with text. */
static struct fields get_fields(const struct dc_err *err)
{
    struct fields fields = {0};

    if (memchr(err->msg, '\0', TEXT_SIZE))
        memcpy(&fields, err->msg + TEXT_SIZE, sizeof fields);
    return fields;
}

static int set_fields(struct dc_err *err, struct fields fields)
{
    err->msg[TEXT_SIZE - 1] = '\0';
    memcpy(err->msg + TEXT_SIZE, &fields, sizeof fields);
    return -1;
}

__attribute__((format(printf, 5, 0))) static void set_error(struct dc_err *err, const char *at,
                                                            enum dc_err_kind kind, int sys,
                                                            const char *fmt, va_list ap)
{
    assert(kind != DC_OK);
    err->kind = kind;
    err->sys = sys;
    err->at = at;
    (void)set_fields(err, (struct fields){0});

    msg_format(err, fmt, ap);
    if (sys != 0) {
        char text[128];
        msg_add(err, ": ");
        msg_add(err, strerror_r(sys, text, sizeof text));
    }
}

int dc_fail_at(struct dc_err *err, const char *at, enum dc_err_kind kind, int sys,
               const char *fmt, ...)
{
    va_list ap;

    va_start(ap, fmt);
    set_error(err, at, kind, sys, fmt, ap);
    va_end(ap);
    return -1;
}

int dc_fail_first_at(struct dc_err *err, const char *at, enum dc_err_kind kind, int sys,
                     const char *fmt, ...)
{
    va_list ap;

    assert(err->kind == DC_OK);
    va_start(ap, fmt);
    set_error(err, at, kind, sys, fmt, ap);
    va_end(ap);
    return -1;
}

int dc_wrap(struct dc_err *err, const char *fmt, ...)
{
    char old[sizeof err->msg];
    va_list ap;

    if (err->kind == DC_OK)
        (void)dc_fail(err, DC_INTERNAL, 0, "unknown error");
    memcpy(old, err->msg, sizeof old);
    (void)set_fields(err, get_fields(err));
    va_start(ap, fmt);
    msg_format(err, fmt, ap);
    va_end(ap);
    msg_add(err, ": ");
    msg_add(err, old);
    return -1;
}

void dc_err_append(struct dc_err *err, const char *fmt, ...)
{
    struct dc_err more;
    va_list ap;

    va_start(ap, fmt);
    msg_format(&more, fmt, ap);
    va_end(ap);
    msg_add(err, more.msg);
}

void dc_err_clear(struct dc_err *err)
{
    *err = (struct dc_err){0};
}

bool dc_err_retryable(enum dc_err_kind kind)
{
    return kinds[kind].retry;
}

int dc_err_grpc(enum dc_err_kind kind)
{
    return kinds[kind].grpc;
}

const char *dc_err_reason(enum dc_err_kind kind)
{
    return kinds[kind].reason;
}

const char *dc_err_name(enum dc_err_kind kind)
{
    return kinds[kind].name;
}

enum dc_err_kind dc_err_kind_of(const char *reason)
{
    for (unsigned k = 1; k < sizeof kinds / sizeof kinds[0]; k++) {
        if (strcmp(kinds[k].reason, reason) == 0)
            return (enum dc_err_kind)k;
    }
    return DC_INTERNAL;
}

/* --- Extra error fields --- */

const char *dc_remedy_code(enum dc_remedy remedy)
{
    return remedy_codes[remedy];
}

enum dc_remedy dc_remedy_from_code(const char *code)
{
    for (unsigned r = 1; r < DC_LEN(remedy_codes); r++) {
        if (strcmp(remedy_codes[r], code) == 0)
            return (enum dc_remedy)r;
    }
    return DC_REMEDY_NONE;
}

const char *dc_problem_code(enum dc_problem problem)
{
    return problem_codes[problem];
}

enum dc_problem dc_problem_from_code(const char *code)
{
    for (unsigned p = 1; code && p < DC_PROBLEM_COUNT; p++) {
        if (strcmp(problem_codes[p], code) == 0)
            return (enum dc_problem)p;
    }
    return DC_PROBLEM_NONE;
}

int dc_err_set_problem(struct dc_err *err, enum dc_problem problem)
{
    struct fields fields = get_fields(err);

    fields.problem = (uint8_t)problem;
    return set_fields(err, fields);
}

enum dc_problem dc_err_problem(const struct dc_err *err)
{
    const unsigned set = get_fields(err).problem;

    return set < DC_PROBLEM_COUNT ? (enum dc_problem)set : DC_PROBLEM_NONE;
}

int dc_err_set_http_status(struct dc_err *err, int status)
{
    struct fields fields = get_fields(err);

    fields.http_status = status >= 100 && status <= 999 ? (unsigned)status & 0x3ff : 0;
    return set_fields(err, fields);
}

int dc_err_set_checksum_differs(struct dc_err *err)
{
    struct fields fields = get_fields(err);

    fields.checksum_differs = true;
    return set_fields(err, fields);
}

int dc_err_set_remedy(struct dc_err *err, enum dc_remedy remedy)
{
    struct fields fields = get_fields(err);

    fields.remedy = remedy & 0x1f;
    return set_fields(err, fields);
}

int dc_err_http_status(const struct dc_err *err)
{
    return get_fields(err).http_status;
}

bool dc_err_checksum_differs(const struct dc_err *err)
{
    return get_fields(err).checksum_differs;
}

/*
 * Returns the default remedy for an error kind. Problems with the source, credentials or
 * storage need the user. Anything else may eventually clear up, and is retried.
 */
static enum dc_remedy get_kind_remedy(enum dc_err_kind kind)
{
    static const enum dc_remedy remedies[DC_LEN(kinds)] = {
        [DC_BAD_INPUT] = DC_REMEDY_SOURCE,  [DC_NOT_FOUND] = DC_REMEDY_SOURCE,
        [DC_DENIED] = DC_REMEDY_ACCESS,     [DC_UNSUPPORTED] = DC_REMEDY_SPEC,
        [DC_CORRUPT] = DC_REMEDY_CONTENT,   [DC_NO_SPACE] = DC_REMEDY_LARGER_VOLUME,
        [DC_NOT_EMPTY] = DC_REMEDY_STORAGE, [DC_TARGET_DENIED] = DC_REMEDY_STORAGE,
    };

    return kind == DC_OK || remedies[kind] ? remedies[kind] : DC_REMEDY_RETRY;
}

enum dc_remedy dc_err_remedy(const struct dc_err *err)
{
    unsigned set = get_fields(err).remedy;

    return set > 0 && set < DC_LEN(remedy_codes) ? (enum dc_remedy)set
                                                 : get_kind_remedy(err->kind);
}

bool dc_err_is_disk_full(const struct dc_err *err)
{
    return err->kind == DC_NO_SPACE && (err->sys == ENOSPC || err->sys == EDQUOT);
}

bool dc_err_is_temporary(const struct dc_err *err)
{
    return dc_err_retryable(err->kind) || get_fields(err).remedy == DC_REMEDY_RETRY;
}

/* --- Serialisation --- */

struct dc_err_record dc_err_to_record(const struct dc_err *err)
{
    return (struct dc_err_record){.reason = dc_err_reason(err->kind),
                                  .message = err->msg,
                                  .remedy = dc_remedy_code(dc_err_remedy(err)),
                                  .http_status = dc_err_http_status(err),
                                  .checksum_differs = dc_err_checksum_differs(err),
                                  .temporary = dc_err_is_temporary(err),
                                  .problem = dc_err_problem(err)};
}

/*
 * Recovers the HTTP status and checksum flag from a version 0.1 message, which had no fields
 * for them. No other code parses error messages.
 */
static void parse_legacy_message(const char *message, struct dc_err *err)
{
    static const char answers[] = " answers ";

    /* Not our text: this must match the messages of version 0.1. */
    if (err->kind == DC_CORRUPT && strstr(message, "the checksum of the source is "))
        (void)dc_err_set_checksum_differs(err);
    for (const char *at = message; (at = strstr(at, answers)) != NULL;) {
        at += strlen(answers);
        if (strspn(at, "0123456789") == 3 && at[0] >= '3')
            (void)dc_err_set_http_status(err, (int)strtol(at, NULL, 10));
    }
}

void dc_err_from_record(const struct dc_err_record *record, struct dc_err *ret)
{
    enum dc_remedy remedy = dc_remedy_from_code(record->remedy);
    struct dc_err err = {0};

    (void)dc_fail_http(&err, dc_err_kind_of(record->reason), record->http_status, "%s",
                       record->message);
    (void)dc_err_set_problem(&err, record->problem);
    if (record->checksum_differs)
        (void)dc_err_set_checksum_differs(&err);
    if (!record->remedy[0])
        parse_legacy_message(record->message, &err);
    if (record->temporary)
        (void)dc_err_set_remedy(&err, DC_REMEDY_RETRY);
    else if (remedy != get_kind_remedy(err.kind))
        (void)dc_err_set_remedy(&err, remedy);
    *ret = err;
}
