// SPDX-License-Identifier: Apache-2.0
/*
 * workloads/stop.h - stops the workloads of an operation, and starts them again (I25). An
 * operation is a WorkloadRestore, or a WorkloadSnapshot with spec.copy. Each takes these steps:
 *
 * 1. Take the lock (lock.h), and prepare the volumes while the workloads run (paused_copy.h).
 * 2. Pass the checks (stop_checks.h), of which the last is a turn on the node (turns.h).
 * 3. Store the result of dc_stop_begin(). deploy/rbac/admission-stops.yaml holds the stop.
 * 4. Scale down, wait for the pods to end, copy or replace the volumes, and scale up.
 * 5. Store the result of dc_stop_end(). readiness.h follows the pods from there.
 *
 * The status has a record (see run_state.h) of each workload. A snapshot has them in
 * copy.workloads, and a restore of PVCs in workloads. If a restore's target is a workload, the
 * status itself is its record. Functions that change a status return false if out of memory.
 */
#pragma once
#include "runtime/frame/reconciler.h"

/* An operation and the objects that it has read from the API server. All are borrowed. */
struct dc_stop {
    const json_t *operation;
    /* The workload in a restore's spec.target, or NULL if the restore must leave it alone. */
    const json_t *target;
    /* An array of the workloads that the status lists, without those that are gone. */
    const json_t *workloads;
    /* An array of the pods in the namespace. */
    const json_t *pods;
    /* The volumes are unusable, so starting restores only whenScaled. */
    bool stays_down;
};

static inline const json_t *dc_stop_get_status(const struct dc_stop *stop)
{
    return json_object_get(stop->operation, "status");
}

/* --- stop_records.c: the two status formats --- */

/* Returns the object with the records and the stop time: status.copy, or else the status. */
json_t *dc_stop_get_section(const json_t *status);
/* Returns the record after `previous`, or the first if that is NULL, or else NULL. */
json_t *dc_stop_get_next_record(const json_t *status, const json_t *previous);
#define dc_stop_foreach_record(status, record)                           \
    for (json_t *record = dc_stop_get_next_record(status, NULL); record; \
         record = dc_stop_get_next_record(status, record))

/* Whether the record is that of a restore's spec.target. */
static inline bool dc_stop_is_target(const json_t *record)
{
    return !json_object_get(record, "uid");
}

/* Returns the object with the "kind" and "name" of a record's workload. */
const json_t *dc_stop_get_reference(const json_t *operation, const json_t *record);
enum dc_kube_kind dc_stop_get_kind(const json_t *operation, const json_t *record);
/* Returns the Unix time at which the operation began to stop its workloads, or 0. */
int64_t dc_stop_get_time(const json_t *operation);
/* Whether admission policies keep pods away from the operation's PVCs. */
bool dc_stop_is_held(const json_t *operation);

bool dc_stop_add_workload(json_t *status, const char *kind, const json_t *workload);
/* Adds those of `workloads` that use a PVC in status.volumes. `claims` lists existing PVCs. */
bool dc_stop_add_users(json_t *status, const char *kind, const json_t *workloads,
                       const json_t *claims);

/* Adds the nodes on which `pods` use the PVCs. */
bool dc_stop_add_nodes(json_t *status, const json_t *pods);
/* Returns the name of recorded node i, or NULL after the last. */
const char *dc_stop_get_node(const json_t *status, size_t i);
/* Returns a recorded node that is down, so that its pods may still write, or NULL. */
const char *dc_stop_find_lost_node(const json_t *status, const json_t *nodes);

/* --- stop.c: the workloads and their pods --- */

/* Adds a GET request for each recorded workload, and then a LIST of the pods. */
void dc_stop_read(const json_t *operation, struct dc_outcome *out);
/* Sets stop->workloads and stop->pods from the responses, unless those are errors. */
void dc_stop_take_responses(struct dc_view *v, struct dc_stop *stop);

/* Returns the record's workload, or NULL if it was deleted. */
const json_t *dc_stop_find_workload(const struct dc_stop *stop, const json_t *record);
/* Returns the workload whose stop removes the pod, or NULL. */
const json_t *dc_stop_find_owner(const struct dc_stop *stop, const json_t *pod);
int64_t dc_stop_count_ready_pods(const struct dc_stop *stop, const json_t *workload);

/* Each flag is set if it applies to any of the workloads. */
struct dc_stop_state {
    /* dc_stop_scale_down() has replicas to remove. */
    bool needs_stop;
    /* A workload is running, or will start automatically. */
    bool runs;
    /* A workload has fewer replicas than recorded, or lacks its whenScaled: Delete. */
    bool needs_start;
    /* A StatefulSet has whenScaled: Delete. */
    bool deletes_claims;
    /* A StatefulSet has whenScaled: Delete, which the stop had changed to Retain. */
    bool deletes_claims_again;
    /* A workload's generation is not the recorded one. */
    bool has_changed;
    /* The name of a workload that has started since it was recorded or stopped, or NULL. */
    const char *restarted;
    /* How long the pods may take to terminate. */
    int64_t grace_s;
};
struct dc_stop_state dc_stop_observe(const struct dc_stop *stop);

/* Sets status.stopped, and records how the workloads run. `warning` may be "". */
bool dc_stop_begin(json_t *status, const struct dc_stop *stop, const char *warning,
                   const char *now);
/* Records whenScaled: Delete. The result must be stored before each dc_stop_scale_down(). */
bool dc_stop_record_when_scaled(json_t *status, const struct dc_stop *stop);
void dc_stop_scale_down(const struct dc_stop *stop, struct dc_outcome *out);
void dc_stop_scale_up(const struct dc_stop *stop, struct dc_outcome *out);
/* Clears status.stopped, and adds the condition WorkloadReady if any pod was Ready. */
bool dc_stop_end(json_t *status, const char *now);
