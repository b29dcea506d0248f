// SPDX-License-Identifier: Apache-2.0
/* base/volume/export_watch.h - how the owner of an export stops what takes long. */
#pragma once
#include <stdbool.h>

#include "decant/err.h"

struct dc_export_watch {
    /* Called for each MiB, or file; true: stop, with *err if it is more than DC_CANCELLED. */
    bool (*stopped)(void *arg, struct dc_err *err);
    void *arg;
};

/* -1: it is to stop, and *err says why. */
static inline int dc_export_watch_check(const struct dc_export_watch *watch, struct dc_err *err)
{
    if (!watch->stopped(watch->arg, err))
        return 0;
    return err->kind != DC_OK ? -1 : dc_fail(err, DC_CANCELLED, 0, "the export has ended");
}
