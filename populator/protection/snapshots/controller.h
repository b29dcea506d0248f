// SPDX-License-Identifier: Apache-2.0
/*
 * snapshots/controller.h - the controller of WorkloadSnapshots: one reconciler for those that are taken once, and one for those
 * with a schedule, which create others.
 *
 * The status is all that is known of either: a new controller goes on from there.
 */
#pragma once
#include "runtime/frame/controller.h"
#include "snapshots/begin.h"
#include "snapshots/run_hooks.h"
#include "web/metrics.h"

extern const struct dc_controller dc_snapshots_controller;

/* --- Between the files of this folder --- */

enum { DC_WS_LAST_SUCCESS, DC_WS_DEADLINE, DC_WS_SUSPENDED, DC_WS_GAUGES };

struct dc_ws_context {
    struct dc_work *work;
    struct dc_ws_runner runner;
    struct dc_family *finished, *gauges[DC_WS_GAUGES];
};

/* Followed by a snapshot that waits for the hooks of another one. */
#define DC_WS_TOPIC_HOOKS "hooks"

extern const struct dc_reconciler dc_ws_snapshot_reconciler, dc_ws_schedule_reconciler;

/* The requests of a snapshot whose answers matter: view->step. */
enum dc_ws_requests {
    DC_WS_READING_SOURCE = 1,
    DC_WS_READING_VOLUMES,
    DC_WS_CHANGING_VOLUMES,
    DC_WS_CREATING_GROUP,
    DC_WS_LABELLING,
    DC_WS_UNLABELLING,
};

/* Ask for the source of a new snapshot. */
void dc_ws_read_source(const json_t *snapshot, struct dc_outcome *out);
/*
 * Go on with the answers: out gets further reads, or the first status without its condition, or *refusal a reason. *kept holds
 * answers between two calls. False: the view has no answers, or a read has failed, and out is unchanged.
 */
bool dc_ws_continue_reading(const struct dc_view *v, const json_t *snapshot, json_t **kept,
                            struct dc_ws_refusal *refusal, struct dc_outcome *out);

/* Whether ttlSeconds has to spare this snapshot for now: see dc_ws_must_stay(). True when out of memory. */
bool dc_ws_is_spared(struct dc_view *v, const json_t *snapshot);

/* Pure, and here for their tests. */

/*
 * Whether a VolumeSnapshot or VolumeGroupSnapshot that has the expected name holds this one of status.volumes. One that was
 * deleted and created again has later data. One that names its content instead of a claim is what a backup brings back.
 */
bool dc_ws_is_own(const json_t *snapshot, const json_t *volume, const json_t *object);
/* What a schedule creates. NULL: out of memory. */
json_t *dc_ws_scheduled_make(const json_t *schedule, const char *name);
