// SPDX-License-Identifier: Apache-2.0
/*
 * snapshots/live/live_plan.h - decides the next step of a live snapshot, from the progress of
 * its VolumeExports. See schedules/live_backup.h.
 */
#pragma once
#include "runtime/frame/view.h"
#include "schedules/live_backup.h"

#define DC_WS_LIVE_STORED_TEXT "the live backup is stored in a bucket"

struct dc_ws_observed;
struct dc_ws_plan;

/* How far one destination has got. */
enum dc_ws_live_step {
    DC_WS_LIVE_ABSENT,   /* The schedule's export has not begun with this snapshot. */
    DC_WS_LIVE_STARTING, /* No volume waits for the pre hooks. This includes uploading. */
    DC_WS_LIVE_PARTLY_PREPARED,
    DC_WS_LIVE_PREPARED,
    DC_WS_LIVE_READ, /* Only the manifests are missing. */
    DC_WS_LIVE_STORED,
    DC_WS_LIVE_FAILED,
    DC_WS_LIVE_STEPS,
};

struct dc_ws_live {
    enum dc_live_phase phase;
    unsigned exports[DC_WS_LIVE_STEPS];
    /* The export that explains a wait or a failure, and its message. Borrowed, or NULL. */
    const char *export, *message;
};

/* Takes the place of dc_ws_plan_volumes() while o->live.phase is set. Pure. */
void dc_ws_plan_live(const struct dc_ws_observed *o, struct dc_ws_plan *ret);
/* Whether the pre hooks must wait, so that the workload is not frozen while pods start. */
bool dc_ws_live_delays_hooks(const struct dc_ws_observed *o);

/* --- live_exports.c --- */

/* The controller must watch VolumeExports. */
struct dc_ws_live dc_ws_observe_live(struct dc_view *v, const json_t *snapshot);
