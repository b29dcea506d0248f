// SPDX-License-Identifier: Apache-2.0
/*
 * rpc/lock_checks.c - switch off the search for deadlocks in the mutexes of the gRPC library.
 *
 * They are those of Abseil. Debian builds that without NDEBUG, so each lock and unlock keeps a graph of all mutexes up to
 * date, under one lock for the process, and a circle in it aborts the program even if nothing hangs
 * (github.com/grpc/grpc/issues/40390). The switch is absl::SetMutexDeadlockDetectionMode(), a function of C++.
 */
#include <dlfcn.h>
#include <stdio.h>
#include <string.h>

#include "rpc/rpc_priv.h"

#if __has_include(<absl/base/options.h>)
#include <absl/base/options.h>
#endif

#define TEXT_OF(name) QUOTED(name)
#define QUOTED(name)  #name

enum { IGNORE = 0 }; /* absl::OnDeadlockCycle::kIgnore */

bool dc_rpc_stop_lock_checks(void)
{
    static const char version[] = TEXT_OF(ABSL_OPTION_INLINE_NAMESPACE_NAME);
    void (*set_mode)(int);
    char symbol[160];

    (void)snprintf(symbol, sizeof symbol,
                   "_ZN4absl%zu%s29SetMutexDeadlockDetectionModeENS0_15OnDeadlockCycleE",
                   strlen(version), version);
    void *found = dlsym(RTLD_DEFAULT, symbol);
    if (!found)
        return false;
    memcpy(&set_mode, &found, sizeof found); /* ISO C has no cast for it */
    set_mode(IGNORE);
    return true;
}
