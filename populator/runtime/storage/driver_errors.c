// SPDX-License-Identifier: Apache-2.0
/* runtime/storage/driver_errors.c - recognises errors for which CSI has no status code. */
#include "runtime/storage/drivers.h"

#include <string.h>

static bool contains_any(const char *text, const char *const *phrases)
{
    /* Not our text: these messages come from CSI drivers. */
    while (*phrases && !strcasestr(text, *phrases))
        phrases++;
    return *phrases != NULL;
}

/*
 * vSphere uses FailedPrecondition for its limit, and ResourceExhausted can also mean a full
 * pool.
 */
bool dc_is_snapshot_limit_error(const char *message)
{
    static const char *const limits[] = {"reaches the configured maximum", /* vSphere */
                                         "snapshotMaxCount",               /* Longhorn */
                                         "its snapshotLimit",              /* decant-csi */
                                         "maximum number of snapshots",
                                         "too many snapshots",
                                         "snapshot limit",
                                         "snapshots per volume",
                                         NULL};
    /* These phrases indicate throttling, which is temporary. */
    static const char *const throttling[] = {
        " rate", "concurrent", "pending", "in progress", "per minute", "per hour", NULL};

    return contains_any(message, limits) && !contains_any(message, throttling);
}
