// SPDX-License-Identifier: Apache-2.0
/*
 * decant/err.h - error reporting.
 *
 * The functions in this header keep no global state, and can be called from any thread.
 */
#pragma once
#include <stdbool.h>

#include "decant/api.h"

DC_API_BEGIN

/*
 * The kinds of error. Each row has the name (DC_ is prepended in enum dc_err_kind), the gRPC
 * status code, whether a retry can help, and the reason shown in Kubernetes events and
 * conditions. The RPC layer, the retry policy and the events all use this table.
 *
 * The status codes are those of google.golang.org/grpc/codes.
 */
#define DC_ERR_KINDS(X)                              \
    X(BAD_INPUT, 3, false, "InvalidSource")          \
    X(NOT_FOUND, 5, false, "SourceNotFound")         \
    X(EXISTS, 6, false, "AlreadyExists")             \
    X(DENIED, 7, false, "AccessDenied")              \
    X(NO_MEMORY, 8, true, "OutOfMemory")             \
    X(EXHAUSTED, 8, true, "ResourceExhausted")       \
    X(FENCED, 9, false, "Fenced")                    \
    X(PRECONDITION, 9, true, "NotPossibleNow")       \
    X(BUSY, 10, true, "Busy")                        \
    X(NO_SPACE, 11, false, "VolumeTooSmall")         \
    X(UNSUPPORTED, 12, false, "Unsupported")         \
    X(INTERNAL, 13, true, "InternalError")           \
    X(DEVICE, 13, true, "DeviceError")               \
    X(REMOTE, 14, true, "SourceUnreachable")         \
    X(UNAVAILABLE, 14, true, "Unavailable")          \
    X(CORRUPT, 15, false, "SourceCorrupt")           \
    X(CHANGED, 10, true, "SourceChanged")            \
    X(CANCELLED, 1, false, "Cancelled")              \
    X(TIMEOUT, 4, true, "Timeout")                   \
    X(RESTARTED, 14, true, "AgentRestarted")         \
    X(NOT_REPLAYED, 9, true, "JournalNotReplayed")   \
    X(NOT_EMPTY, 9, false, "VolumeNotEmpty")         \
    X(TARGET_DENIED, 7, false, "VolumeAccessDenied") \
    X(NETWORK_DENIED, 7, true, "NetworkPolicyDenied")

/* The category of an error. Later versions may add kinds; treat those like DC_INTERNAL. */
enum dc_err_kind {
    DC_OK,
#define DC_ERR_KIND_(name, grpc, retry, reason) DC_##name,
    DC_ERR_KINDS(DC_ERR_KIND_)
#undef DC_ERR_KIND_
};

/*
 * Describes why an operation failed. Initialise it to zero. It owns no memory, so it can be
 * copied and does not have to be freed.
 *
 * One struct can be reused for any number of calls, since each failure replaces the previous
 * one. Read it only after a call has returned -1.
 */
struct dc_err {
    enum dc_err_kind kind; /* The category of the error, or DC_OK if there is none. */
    int sys;               /* The errno value that caused the error, or 0. */
    const char *at;        /* Where the error was raised, as a static "file.c:line" string. */
    char msg[512]; /* A message for people, outermost context first. May be truncated. */
};

/* DC_STR() expands a macro and turns the result into a string literal. */
#define DC_STR_(x) #x
#define DC_STR(x)  DC_STR_(x)

/*
 * Records an error in `*err` and evaluates to -1. `kind` must not be DC_OK. The arguments after
 * `sys` are a printf format and its values. If `sys` is not 0, strerror(sys) is appended to the
 * message.
 */
#define dc_fail(err, kind, sys, ...) \
    dc_always_failed(                \
        DC_FAIL_AT_((err), __FILE_NAME__ ":" DC_STR(__LINE__), (kind), (sys), __VA_ARGS__))

/*
 * Implements dc_fail(): replaces the contents of `*err` and returns -1. `at` is not copied, so
 * it must be a static string.
 */
DC_API int dc_fail_at(struct dc_err *err, const char *at, enum dc_err_kind kind, int sys,
                      const char *fmt, ...) __attribute__((format(printf, 5, 6), nonnull(1)));

#ifdef BUILDING_DECANT
/* Decant's own code must never overwrite an error, so this variant asserts there is none. */
int dc_fail_first_at(struct dc_err *err, const char *at, enum dc_err_kind kind, int sys,
                     const char *fmt, ...) __attribute__((format(printf, 5, 6), nonnull(1)));
#define DC_FAIL_AT_ dc_fail_first_at
#else
#define DC_FAIL_AT_ dc_fail_at
#endif

/* Returns -1. This shows compilers and static analysers that dc_fail() is always -1. */
static inline int dc_always_failed(int rc)
{
    (void)rc;
    return -1;
}

/*
 * Prepends context, formatted as by printf, to the message in `*err`, and returns -1. If `*err`
 * holds no error, it becomes a DC_INTERNAL error.
 */
DC_API int dc_wrap(struct dc_err *err, const char *fmt, ...)
    __attribute__((format(printf, 2, 3), nonnull(1)));

/* Resets `*err` to DC_OK with an empty message. */
DC_API void dc_err_clear(struct dc_err *err);

/* Returns whether an operation that failed with this kind of error may succeed on a retry. */
DC_API bool dc_err_retryable(enum dc_err_kind kind);

/* Returns the gRPC status code for a kind of error, or 0 for DC_OK. */
DC_API int dc_err_grpc(enum dc_err_kind kind);

/*
 * Returns the Kubernetes event reason for a kind of error as a static string, such as
 * "SourceNotFound".
 */
DC_API const char *dc_err_reason(enum dc_err_kind kind);

/* Returns the name of a kind of error as a static string, such as "NOT_FOUND". */
DC_API const char *dc_err_name(enum dc_err_kind kind);

/* Returns the kind of error that has this event reason, or DC_INTERNAL if there is none. */
DC_API enum dc_err_kind dc_err_kind_of(const char *reason);

DC_API_END
