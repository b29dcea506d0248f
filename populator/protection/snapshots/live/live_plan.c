// SPDX-License-Identifier: Apache-2.0
/* snapshots/live/live_plan.c - advances status.live.phase. plan.c adds the hooks. */
#include "snapshots/live/live_plan.h"

#include <stdio.h>

#include "base/num.h"
#include "runtime/planned_condition.h"
#include "snapshots/plan.h"

/* How often to check whether an export has been stalled for too long. */
#define POLL_S 30

#define COUNT(o, step) ((o)->live.exports[DC_WS_LIVE_##step])

static unsigned count_unread(const struct dc_ws_observed *o)
{
    return COUNT(o, STARTING) + COUNT(o, PARTLY_PREPARED) + COUNT(o, PREPARED);
}

/*
 * A quota may admit only one reader pod at a time, and one of several destinations may be
 * broken. So the others get only half of the deadline.
 */
static bool is_prepared(const struct dc_ws_observed *o)
{
    const unsigned slow = o->freeze.has_hooks ? count_unread(o) - COUNT(o, PREPARED) : 0;

    return COUNT(o, PARTLY_PREPARED) + COUNT(o, PREPARED) > 0 &&
           (slow + COUNT(o, ABSENT) == 0 || o->age_s >= o->deadline_s / 2);
}

bool dc_ws_live_delays_hooks(const struct dc_ws_observed *o)
{
    return o->live.phase == DC_LIVE_PREPARING && !o->freeze.frozen && !o->freeze.thawed &&
           !is_prepared(o);
}

static void report(const struct dc_ws_observed *o, const char *reason, const char *text,
                   struct dc_ws_plan *p)
{
    if (o->live.export)
        dc_set_reason(p, reason, "%s; VolumeExport %.100s reports: %.400s", text,
                      o->live.export, o->live.message);
    else
        dc_set_reason(p, reason, "%s", text);
}

static void fail(const struct dc_ws_observed *o, const char *reason, const char *text,
                 struct dc_ws_plan *p)
{
    p->phase = DC_WS_FAILED;
    report(o, reason, text, p);
}

static void wait_until(const struct dc_ws_observed *o, int64_t deadline_s, const char *text,
                       struct dc_ws_plan *p)
{
    char late[DC_WS_TEXT_SIZE];

    if (o->age_s < deadline_s) {
        p->wait_s = DC_MIN(deadline_s - o->age_s, POLL_S);
        report(o, "InProgress", text, p);
        return;
    }
    (void)snprintf(late, sizeof late, "after %lld s, still %s", (long long)deadline_s, text);
    fail(o, "DeadlineExceeded", late, p);
}

static void plan_preparing(const struct dc_ws_observed *o, struct dc_ws_plan *p)
{
    const bool has_export = COUNT(o, ABSENT) + count_unread(o) > 0;

    if (!has_export && COUNT(o, FAILED) > 0) {
        fail(o, "BackupFailed", "the files cannot be read", p);
        return;
    }
    wait_until(o, o->deadline_s,
               has_export ? "preparing to read the files"
                          : "waiting for a VolumeExport with spec.destination.s3, because a "
                            "live backup exists only in a bucket",
               p);
    if (p->phase == DC_WS_IN_PROGRESS && !dc_ws_live_delays_hooks(o))
        p->action = DC_WS_READ_LIVE;
}

/*
 * The thaw begins once no export is reading, but another may start or recover afterwards. If
 * one has finished, a previous controller process may have begun the thaw without recording it.
 */
static bool may_be_thawed(const struct dc_ws_observed *o)
{
    const struct dc_ws_freeze *f = &o->freeze;

    return f->thawed || f->ran.post != DC_WS_HOOK_NOT_STARTED ||
           (!f->frozen_by_this_process && COUNT(o, READ) > 0);
}

static void plan_reading(const struct dc_ws_observed *o, struct dc_ws_plan *p)
{
    const struct dc_ws_freeze *f = &o->freeze;

    wait_until(o, o->ready_deadline_s, "reading the files", p);
    /* plan.c reports a freeze that has reached its time limit. */
    if (!f->has_hooks || f->timeout_indicated || f->ran.expired || !may_be_thawed(o))
        return;
    p->indication = "QuiesceTimeout";
    (void)snprintf(
        p->indication_text, sizeof p->indication_text,
        "a VolumeExport may have read files after the post-snapshot hooks had begun");
}

void dc_ws_plan_live(const struct dc_ws_observed *o, struct dc_ws_plan *ret)
{
    const bool is_reading = o->live.phase == DC_LIVE_READING;

    *ret = (struct dc_ws_plan){.phase = DC_WS_IN_PROGRESS, .reason = ""};
    if (o->live.phase == DC_LIVE_PREPARING) {
        plan_preparing(o, ret);
    } else if (is_reading && count_unread(o) > 0) {
        plan_reading(o, ret);
    } else if (COUNT(o, READ) > 0) {
        ret->cut = true;
        wait_until(o, o->ready_deadline_s, "completing the backup", ret);
        /* The manifests record the indications, which are final once the thaw is recorded. */
        if (is_reading && (!o->freeze.has_hooks || o->freeze.thawed))
            ret->action = DC_WS_END_LIVE;
    } else if (COUNT(o, STORED) > 0) {
        ret->phase = DC_WS_SUCCEEDED;
        ret->cut = ret->is_stored = true;
        dc_set_reason(ret, "Stored", DC_WS_LIVE_STORED_TEXT);
    } else {
        fail(o, "BackupFailed", "no VolumeExport has stored the backup", ret);
    }
}
