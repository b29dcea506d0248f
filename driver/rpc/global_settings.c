// SPDX-License-Identifier: Apache-2.0
/*
 * rpc/global_settings.c - changes gRPC's settings that apply to the whole process: its logging,
 * and the deadlock detection in its mutexes.
 */
#include <dlfcn.h>
#include <grpc/support/log.h>
#include <stdio.h>
#include <string.h>

#include "decant/log.h"
#include "rpc/rpc_priv.h"

#if __has_include(<absl/base/options.h>)
#include <absl/base/options.h>
#endif

#define TEXT_OF(name) QUOTED(name)
#define QUOTED(name)  #name

/*
 * Calls the C++ function absl::FUNCTION(absl::TYPE), whose parameter is an enum. Returns false
 * if the process does not export it.
 */
static bool call_abseil(const char *function, const char *type, int value)
{
    static const char version[] = TEXT_OF(ABSL_OPTION_INLINE_NAMESPACE_NAME);
    void (*set)(int);
    char symbol[160];

    (void)snprintf(symbol, sizeof symbol, "_ZN4absl%zu%s%zu%sENS0_%zu%sE", strlen(version),
                   version, strlen(function), function, strlen(type), type);
    void *found = dlsym(RTLD_DEFAULT, symbol);
    if (!found)
        return false;
    /* ISO C cannot cast a data pointer to a function pointer. */
    memcpy(&set, &found, sizeof found);
    set(value);
    return true;
}

/*
 * gRPC uses Abseil, which Debian builds without NDEBUG. Every lock and unlock then updates a
 * graph under a global lock, and a cycle aborts the program even if nothing hangs
 * (github.com/grpc/grpc/issues/40390).
 */
bool dc_rpc_stop_lock_checks(void)
{
    enum { IGNORE = 0 };

    return call_abseil("SetMutexDeadlockDetectionMode", "OnDeadlockCycle", IGNORE);
}

#if DC_GRPC_LOGS_WITH_ABSEIL

/*
 * Only a C++ class can receive Abseil's messages, so drop all but the fatal ones. If
 * GRPC_VERBOSITY is set, grpc_init() overrides this level.
 */
void dc_rpc_quieten_library(void)
{
    enum { FATAL = 3 };

    (void)call_abseil("SetMinLogLevel", "LogSeverityAtLeast", FATAL);
}

#else

/* Logs gRPC's messages at debug level, and failed assertions as errors. */
static void log_line(gpr_log_func_args *args)
{
    const char *slash = strrchr(args->file, '/');

    /* Not our text: this message comes from the gRPC library, which offers no error code. */
    if (args->severity == GPR_LOG_SEVERITY_ERROR && strstr(args->message, "assertion failed"))
        dc_log(DC_LOG_ERROR, "grpc", args->message, {"file", slash ? slash + 1 : args->file});

    dc_debug("grpc", "%s:%d: %s", slash ? slash + 1 : args->file, args->line, args->message);
}

void dc_rpc_quieten_library(void)
{
    gpr_set_log_function(log_line);
}

#endif
