// SPDX-License-Identifier: Apache-2.0
/*
 * snapshots/copies/stop_plan.h - leads a snapshot with spec.copy through the steps of
 * workloads/stop.h, and enforces its deadlines. Pure functions.
 *
 * Each phase is stored in status.copy before its requests are sent. Once status.stopped is set,
 * every path leads through Starting: success, failure, a deadline and deletion. From there, the
 * snapshot returns to Provisioning if it has another group, or if it has to wait after all.
 */
#pragma once
#include "snapshots/initial_status.h"
#include "workloads/stop_checks.h"

/* Keeps a WorkloadSnapshot until its workloads have been started again. */
#define DC_WS_START_FINALIZER DC_PROTECTION_GROUP "/start"

/* The values of status.copy.phase, in order. */
enum dc_ws_copy_phase {
    DC_WS_COPY_NONE,
    DC_WS_COPY_WAITING, /* Another operation holds the lock. */
    DC_WS_COPY_CHECKING,
    DC_WS_COPY_PROVISIONING, /* The copies get their volumes while the workloads run. */
    DC_WS_COPY_STOPPING, /* An admission policy holds the stop in this phase and the next. */
    DC_WS_COPY_COPYING,
    DC_WS_COPY_STARTING,
    DC_WS_COPY_FINISHED,
    DC_WS_COPY_STORED, /* The snapshot is in a bucket, and its copies are deleted. */
};
enum dc_ws_copy_phase dc_ws_get_copy_phase(const json_t *snapshot);
const char *dc_ws_copy_phase_name(enum dc_ws_copy_phase phase);

/* Pointers other than `snapshot` are NULL where there is no such object or error. */
struct dc_ws_stop_facts {
    const json_t *snapshot;
    int64_t now_s;
    /* The operation that locks the same workloads or PVCs. */
    const json_t *conflict;
    /* A node that ran one of the pods, and is not Ready. */
    const char *lost_node;
    /* Why the API server rejected the last writes, or the fence could not be raised. */
    const char *rejection;
    bool passed_dry_run;
    bool are_copies_provisioned;
    /* Its workloads and pods were read after `snapshot` was stored, or are NULL. */
    struct dc_stop stop;
    /* Without stop.pods, the result is DC_STOP_QUEUE if the snapshot has to stay queued. */
    struct dc_stop_verdict verdict;
};

enum dc_ws_stop_action {
    DC_WS_STOP_WAIT,
    DC_WS_STOP_READ,
    DC_WS_STOP_BEGIN_AGAIN, /* Discard the status, because the source may have changed. */
    DC_WS_STOP_ADD_FINALIZER,
    DC_WS_STOP_DRY_RUN,
    DC_WS_STOP_WORKLOADS,
    DC_WS_START_WORKLOADS,
    DC_WS_STOP_REMOVE_FINALIZER,
};

struct dc_ws_stop_plan {
    enum dc_ws_stop_action action;
    enum dc_ws_copy_phase phase;
    bool is_queued;
    bool advances_group;
    const char *failure;           /* The reason for which the snapshot fails, or NULL. */
    char message[DC_WS_TEXT_SIZE]; /* "" leaves the message unchanged. */
};

void dc_ws_plan_stop(const struct dc_ws_stop_facts *f, struct dc_ws_stop_plan *ret);

/* Returns the Unix time at which the snapshot gives up its current phase. */
int64_t dc_ws_get_stop_deadline(const json_t *snapshot);
