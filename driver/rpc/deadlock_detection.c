// SPDX-License-Identifier: Apache-2.0
/*
 * rpc/deadlock_detection.c - disables deadlock detection in gRPC's mutexes.
 *
 * gRPC uses Abseil, which Debian builds without NDEBUG. Every lock and unlock then updates a
 * graph under a global lock, and a cycle aborts the program even if nothing hangs
 * (github.com/grpc/grpc/issues/40390). The switch is the C++ function
 * absl::SetMutexDeadlockDetectionMode().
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
    /* ISO C cannot cast a data pointer to a function pointer. */
    memcpy(&set_mode, &found, sizeof found);
    set_mode(IGNORE);
    return true;
}
