// SPDX-License-Identifier: Apache-2.0
/* copy/exit_codes.c - maps errors to exit codes. */
#include "copy/exit_codes.h"

#include "base/err.h"

enum copy_exit copy_exit_code_for_error(const struct dc_err *err, const char *format)
{
    /* The backup is good, but TARGET is of the wrong kind. */
    if (dc_err_problem(err) == DC_PROBLEM_FILES || dc_err_problem(err) == DC_PROBLEM_DISK)
        return COPY_EXIT_USAGE;
    switch (err->kind) {
    case DC_OK:
        return COPY_EXIT_OK;
    case DC_BAD_INPUT: /* Blame the image only if its format was already detected. */
    case DC_UNSUPPORTED:
        return format[0] ? COPY_EXIT_IMAGE : COPY_EXIT_SOURCE;
    case DC_NOT_FOUND:
    case DC_DENIED:
    case DC_NETWORK_DENIED:
    case DC_REMOTE:
    case DC_UNAVAILABLE:
    case DC_CHANGED:
    case DC_TIMEOUT:
        return COPY_EXIT_SOURCE;
    case DC_CORRUPT:
        return COPY_EXIT_IMAGE;
    case DC_EXISTS:
    case DC_BUSY:
    case DC_NO_SPACE:
    case DC_DEVICE:
    case DC_NOT_EMPTY:
    case DC_TARGET_DENIED:
        return COPY_EXIT_TARGET;
    case DC_CANCELLED:
        return COPY_EXIT_INTERRUPTED;
    case DC_PRECONDITION: /* The journal belongs to another copy. */
        return COPY_EXIT_USAGE;
    case DC_EXHAUSTED: /* Without an errno, the image exceeds a resource limit. */
        return format[0] && err->sys == 0 ? COPY_EXIT_IMAGE : COPY_EXIT_INTERNAL;
    case DC_NO_MEMORY:
    case DC_FENCED:
    case DC_INTERNAL:
    case DC_RESTARTED:
    case DC_NOT_REPLAYED:
        break;
    }
    return COPY_EXIT_INTERNAL;
}

const char *copy_exit_name(enum copy_exit code)
{
    switch (code) {
#define X(id, n, name, text) \
    case COPY_EXIT_##id:     \
        return name;
        COPY_EXITS(X)
#undef X
    }
    return "internal";
}
