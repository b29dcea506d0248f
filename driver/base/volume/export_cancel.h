// SPDX-License-Identifier: Apache-2.0
/* base/volume/export_cancel.h - callbacks for cancelling and following long exports. */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "decant/err.h"

struct dc_export_cancel_hook {
    /*
     * Called once per MiB or per file. Returns true to stop, and may set *err to report an
     * error other than DC_CANCELLED.
     */
    bool (*stopped)(void *arg, struct dc_err *err);
    /*
     * Optional. Called a few times per second while a tree is listed, and once at the end, with
     * the number of its files and directories so far.
     */
    void (*on_listed)(void *arg, uint64_t files);
    void *arg;
};

/* Returns -1 and sets *err if the export must stop, otherwise 0. */
static inline int dc_export_check_cancelled(const struct dc_export_cancel_hook *watch,
                                            struct dc_err *err)
{
    if (!watch->stopped(watch->arg, err))
        return 0;
    return err->kind != DC_OK ? -1 : dc_fail(err, DC_CANCELLED, 0, "the export has ended");
}

static inline void dc_export_report_listed(const struct dc_export_cancel_hook *watch,
                                           uint64_t files)
{
    if (watch->on_listed)
        watch->on_listed(watch->arg, files);
}
