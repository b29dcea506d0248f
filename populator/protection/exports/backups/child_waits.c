// SPDX-License-Identifier: Apache-2.0
/* exports/backups/child_waits.c - reads what a backup waits for from its VolumeExport. */
#include "exports/backups/child_waits.h"

#include "exports/bucket_layout.h"
#include "schedules/push_waits.h"

static const json_t *get_ready_condition(const json_t *child)
{
    return dc_json_condition(child, "Ready");
}

static bool is_queued_normally(const json_t *child)
{
    return dc_json_text_is(get_ready_condition(child), "reason", DC_EX_QUEUED_REASON) ||
           dc_json_text_is(get_ready_condition(child), "reason", DC_EX_WAITING_FOR_MEMORY);
}

int64_t dc_ex_take_excused_time(struct dc_ex_child_waits *w, const json_t *child, int64_t now_s)
{
    const int64_t passed_s = w->excused_s > 0 ? now_s - w->excused_s : 0;

    w->excused_s = is_queued_normally(child) ? now_s : 0;
    return passed_s;
}

void dc_ex_report_child_wait(struct dc_ex_child_waits *w, const json_t *child,
                             struct dc_outcome *out)
{
    const char *reason = dc_get_push_wait(child);

    if (reason && reason != w->reported)
        dc_add_event(out, is_queued_normally(child) ? DC_KUBE_NORMAL : DC_KUBE_WARNING, reason,
                     "snapshot %s is waiting: %s", dc_ex_source_name(child),
                     dc_json_text_or_empty(get_ready_condition(child), "message"));
    w->reported = reason;
}
