// SPDX-License-Identifier: Apache-2.0
/*
 * workloads/stop.h - stops the pods of an operation, and brings them back (I25, I30). An
 * operation is a WorkloadRestore, or a WorkloadSnapshot with spec.copy. It takes the lock
 * (lock.h), and prepares the volumes while the workloads run (paused_copy.h). Then, for each
 * group of PVCs (groups.h):
 *
 * 1. Pass the checks (stop_checks.h) and the dry run of the pods (restart_trial.h).
 * 2. Raise the fence (fence.h), and store the result of dc_stop_begin().
 * 3. Remove the pods, wait for them to end, and copy or replace the volumes.
 * 4. Lift the fence, and start the workloads.
 * 5. Store the result of dc_stop_end(). readiness.h follows the pods from there.
 *
 * Pods are evicted, and their workload's spec stays as it is. Only a VM is halted instead, and
 * only a workload whose pod template is being restored is scaled to zero (run_state.h).
 *
 * The status has a record of each workload. A snapshot has them in copy.workloads, and a
 * restore of PVCs in workloads. If a restore's target is a workload, the status itself is its
 * record. During a stop, a record has replicas only if its workload was halted or scaled.
 */
#pragma once
#include "runtime/frame/reconciler.h"
#include "shared/volumes/operation_copy.h"

/* An operation and the objects that it has read from the API server. All are borrowed. */
struct dc_stop {
    const json_t *operation;
    /* The workload in a restore's spec.target, or NULL if the restore must leave it alone. */
    const json_t *target;
    /* An array of the workloads that the status lists, without those that are gone. */
    const json_t *workloads;
    /* An array of the other objects that dc_stop_read_objects() requests, with their kinds. */
    const json_t *related;
    /* An array of the pods in the namespace. */
    const json_t *pods;
    /* The target's pods have to come back from another template than they run. */
    bool restores_template;
    /* The volumes are unusable, so a workload that was scaled or halted stays so. */
    bool stays_down;
};

static inline const json_t *dc_stop_get_status(const struct dc_stop *stop)
{
    return json_object_get(stop->operation, "status");
}

/* True for a restore or undo, which may be the only way to repair a workload. */
static inline bool dc_stop_replaces_data(const json_t *operation)
{
    return dc_json_at(operation, "spec.target") && !dc_json_at(operation, "spec.move");
}

static inline bool dc_stop_is_permitted(const json_t *operation)
{
    return !dc_json_text_is(operation, "spec.targetReadinessPolicy", "FailImmediate");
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

/*
 * Whether a record or workload is a controller of which Decant knows only the pods, such as an
 * operator's resource. Its kind has the form KIND.GROUP.
 */
bool dc_stop_is_foreign(const json_t *record);
/* Returns the object with the "kind" and "name" of a record's workload. */
const json_t *dc_stop_get_reference(const json_t *operation, const json_t *record);
enum dc_kube_kind dc_stop_get_kind(const json_t *operation, const json_t *record);
/* Returns the Unix time at which the operation began its latest stop, or 0. */
int64_t dc_stop_get_time(const json_t *operation);

/* Appends the items of a list to `all`, with the kind that they lack. */
void dc_stop_append_items(json_t *all, const char *kind, const json_t *items);
/*
 * Returns a new array of `workload` or, if that is NULL, of the items of both lists with their
 * kinds.
 */
json_t *dc_stop_list_candidates(const json_t *workload, const json_t *stateful_sets,
                                const json_t *deployments);
void dc_stop_add_workload(json_t *status, const json_t *workload);
/*
 * Adds the candidates that use a PVC in status.volumes, and the controllers of the other pods
 * that do, except for readers that may stay (read_only_users.h). `claims` lists existing PVCs.
 */
void dc_stop_add_users(json_t *status, const json_t *candidates, const json_t *claims,
                       const json_t *pods);
/* Appends an object to `workloads` for each foreign record, so that its pods have an owner. */
void dc_stop_add_foreign_workloads(const json_t *status, json_t *workloads);

/* Adds the nodes on which `pods` use the PVCs. */
void dc_stop_add_nodes(json_t *status, const json_t *pods);
/* Returns the name of recorded node i, or NULL after the last. */
const char *dc_stop_get_node(const json_t *status, size_t i);
/* Returns a recorded node that is down, so that its pods may still write, or NULL. */
const char *dc_stop_find_lost_node(const json_t *status, const json_t *nodes);

/* --- stop_reads.c: reading from the API server --- */

/* Adds the requests for dc_stop.workloads and dc_stop.related. It omits a restore's target. */
void dc_stop_read_objects(const json_t *operation, struct dc_outcome *out);
/* Appends the `n` responses to those requests to the two arrays. */
int dc_stop_store_objects(const json_t *operation, const struct dc_answer *answers, size_t n,
                          json_t *workloads, json_t *related, struct dc_err *err);
/*
 * Adds the requests of dc_stop_read_objects(), and those for the target and the pods. While a
 * snapshot has a fence, the responses also update the snapshot and its Namespace in the cache.
 */
void dc_stop_read(const json_t *operation, struct dc_outcome *out);
/* Sets stop->workloads, related and pods from the responses, unless those are errors. */
void dc_stop_take_responses(struct dc_view *v, struct dc_stop *stop);
/* Returns the entry of stop->related with this kind and name, or NULL. */
const json_t *dc_stop_find_related(const struct dc_stop *stop, enum dc_kube_kind kind,
                                   const char *name);

/* --- stop_pods.c: which pods stop --- */

/* Returns the record's workload, or NULL if it was deleted. */
const json_t *dc_stop_find_workload(const struct dc_stop *stop, const json_t *record);
/* Returns the record of the workload for which `belongs_to` is true, or NULL. */
const json_t *dc_stop_find_record(const struct dc_stop *stop, const json_t *object,
                                  bool (*belongs_to)(const json_t *object,
                                                     const json_t *workload));
/* Returns the recorded workload to which the pod belongs, or NULL. */
const json_t *dc_stop_find_owner(const struct dc_stop *stop, const json_t *pod);
int64_t dc_stop_count_ready_pods(const struct dc_stop *stop, const json_t *workload);

/* Whether the stop halts the record's workload or scales it to zero. */
bool dc_stop_changes_spec(const struct dc_stop *stop, const json_t *record);
/* Whether the pod goes away for the current group, and whether for that or a later one. */
bool dc_stop_ends_pod(const struct dc_stop *stop, const json_t *pod);
bool dc_stop_will_end_pod(const struct dc_stop *stop, const json_t *pod);
/* Whether the operation itself has yet to evict or delete the pod for the current group. */
bool dc_stop_must_remove_pod(const struct dc_stop *stop, const json_t *pod);

/* --- stop.c: stopping and starting --- */

/* Each flag is set if it applies to any of the workloads. */
struct dc_stop_state {
    /* The stop has not begun, or dc_stop_workloads() has something left to do. */
    bool needs_stop;
    /* A workload is running, or will start automatically. */
    bool runs;
    /* dc_stop_start_workloads() has something left to do. */
    bool needs_start;
    /* A StatefulSet has whenScaled: Delete. */
    bool deletes_claims;
    /* A StatefulSet has whenScaled: Delete, which the stop had changed to Retain. */
    bool deletes_claims_again;
    /* A workload's generation is not the recorded one. */
    bool has_changed;
    /* The name of a halted or scaled workload that has been started since, or NULL. */
    const char *restarted;
    /* How long the pods may take to terminate. */
    int64_t grace_s;
};
struct dc_stop_state dc_stop_observe(const struct dc_stop *stop);

/* Sets status.stopped, and records how the workloads run. `warning` may be "". */
void dc_stop_begin(json_t *status, const struct dc_stop *stop, const char *warning,
                   const char *now);
/* Records what dc_stop_workloads() will change. The result must be stored before each call. */
void dc_stop_record_changes(json_t *status, const struct dc_stop *stop);
/* Call only while the fence is up, or for a dry run. */
void dc_stop_workloads(const struct dc_stop *stop, struct dc_outcome *out);
/* Call only once the fence is down. */
void dc_stop_start_workloads(const struct dc_stop *stop, struct dc_outcome *out);
/* Clears status.stopped, and adds the condition WorkloadReady if any pod was Ready. */
void dc_stop_end(json_t *status, const char *now);
