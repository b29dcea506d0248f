// SPDX-License-Identifier: Apache-2.0
/*
 * archive/listing_progress.h - counts the entries of a walk, and reports them to its hook.
 *
 * Reading a name and visiting its entry are one step each, and two steps count as a file. So
 * the number also grows while one huge directory is read, and is exact at the end.
 */
#pragma once
#include "base/volume/export_cancel.h"

/* Set `watch`, which may be NULL, and zero the rest. */
struct listing_progress {
    const struct dc_export_cancel_hook *watch;
    uint64_t steps, next_report_ns;
};

void listing_progress_add_step(struct listing_progress *p);
/* Reports the current number, even if the last report was recent. */
void listing_progress_report(const struct listing_progress *p);
