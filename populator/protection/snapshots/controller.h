// SPDX-License-Identifier: Apache-2.0
/*
 * snapshots/controller.h - the WorkloadSnapshot controller. One reconciler takes single
 * snapshots; the other runs schedules, which create them.
 *
 * All persistent state is in the status, so a restarted controller resumes from there.
 */
#pragma once
#include "runtime/frame/controller.h"
#include "snapshots/initial_status.h"
#include "snapshots/run_hooks.h"
#include "web/metrics.h"

extern const struct dc_controller dc_snapshots_controller;

/* --- Internal to this directory --- */

enum { DC_WS_LAST_SUCCESS, DC_WS_DEADLINE, DC_WS_SUSPENDED, DC_WS_LAST_FAILED, DC_WS_GAUGES };

struct dc_ws_context {
    struct dc_work *work;
    struct dc_ws_runner runner;
    struct dc_family *finished, *restart_deadline, *not_ready, *exceptions,
        *gauges[DC_WS_GAUGES];
};

/* A snapshot subscribes to this topic while it waits for another snapshot's hooks. */
#define DC_WS_TOPIC_HOOKS "hooks"

extern const struct dc_reconciler dc_ws_snapshot_reconciler, dc_ws_schedule_reconciler;

/* Values of view->step, which identify the requests that the responses belong to. */
enum dc_ws_requests {
    DC_WS_READING_SOURCE = 1,
    DC_WS_READING_PAGES,
    DC_WS_READING_VOLUMES,
    DC_WS_CHECKING_HOOKS,
    DC_WS_CHANGING_VOLUMES,
    DC_WS_CREATING_GROUP,
    DC_WS_LABELLING,
    DC_WS_UNLABELLING,
};

/*
 * What is kept between the two rounds of reads of a snapshot's source. The members are owned,
 * and NULL if the object does not exist or was not needed.
 */
struct dc_ws_source_reads {
    /* The stopped workloads from before the first round; see dc_add_stop_records(). */
    json_t *stop_records;
    /* Whether the first round has filled the members below. */
    bool has_first_round;
    /* Arrays of PVCs, pods, VolumeSnapshotClasses and VolumeGroupSnapshotClasses. */
    json_t *claims, *pods, *classes, *group_classes;
    json_t *workload;
    json_t *instance; /* A VM's VirtualMachineInstance. */
};

/* Frees the members, and zeroes the struct. */
void dc_ws_source_reads_done(struct dc_ws_source_reads *reads);
/* Adds the requests that read a new snapshot's source, and resets *kept. */
void dc_ws_read_source(struct dc_view *v, const json_t *snapshot,
                       struct dc_ws_source_reads *kept, struct dc_outcome *out);
/*
 * Handles the responses to dc_ws_read_source(). It adds further reads to `out`, sets the
 * initial status (without conditions), or fills *refusal. *kept stores responses between calls.
 * Returns false, leaving `out` unchanged, if there are no responses or a read failed.
 */
bool dc_ws_continue_reading(struct dc_view *v, const json_t *snapshot,
                            struct dc_ws_source_reads *kept, struct dc_ws_refusal *refusal,
                            struct dc_outcome *out);

/* The following pure function is exported for unit tests. */

/* Builds a WorkloadSnapshot for one run of a schedule. */
json_t *dc_ws_build_scheduled_snapshot(const json_t *schedule, const char *name);
