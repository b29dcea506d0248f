// SPDX-License-Identifier: Apache-2.0
/* archive/listing_progress.c - limits how often the progress of a walk is reported. */
#include "archive/listing_progress.h"

#include "base/time/clock.h"

#define REPORT_INTERVAL_NS (200 * DC_NS_PER_MS)

void listing_progress_report(const struct listing_progress *p)
{
    if (p->watch)
        dc_export_report_listed(p->watch, (p->steps + 1) / 2);
}

void listing_progress_add_step(struct listing_progress *p)
{
    const uint64_t now_ns = dc_clock_ns();

    p->steps++;
    if (now_ns < p->next_report_ns)
        return;
    p->next_report_ns = now_ns + REPORT_INTERVAL_NS;
    listing_progress_report(p);
}
