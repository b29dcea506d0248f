// SPDX-License-Identifier: Apache-2.0
/*
 * plan/steps.h - the steps of the plan. A step returns true when it has decided *a, and false
 * to leave the decision to the next one.
 */
#pragma once
#include <string.h>

#include "plan/plan.h"

static inline bool plan_text_equals(const char *a, const char *b)
{
    return strcmp(a, b) == 0;
}

static inline bool plan_has_text(const char *s)
{
    return s[0] != '\0';
}

/* Whether an agent is ready to probe the source, or a probe pod may be started. */
static inline bool plan_can_probe(const struct dc_observed *o)
{
    return plan_has_text(o->agents.any_node) || o->probe_pod.is_allowed;
}

typedef bool plan_step(const struct dc_observed *o, struct dc_action *a);

/* --- The main steps, in the order in which plan.c runs them --- */

/* A PV that was bound by accident has been given back, but is still reserved. */
plan_step plan_free_returned_volume;
plan_step plan_deleted_claim;       /* The PVC is being deleted, or is gone. */
plan_step plan_uninstall;           /* Decant is being uninstalled. */
plan_step plan_drop_unused_lock;    /* No agent is reading the source that we have locked. */
plan_step plan_warn_dropped_source; /* The API server has dropped the PVC's source. */
plan_step plan_bound_claim;         /* The PVC has a volume. */
plan_step plan_recover;     /* The volume may have reached a user before etcd was restored. */
plan_step plan_take_spare;  /* The temporary PVC has reserved a spare. */
plan_step plan_check_cache; /* The cache cannot be used, or has no room yet. */
plan_step plan_discard_outdated; /* The source has changed since the attempt began. */
plan_step plan_rebind;           /* The volume is populated. */
plan_step plan_provision;        /* The temporary PVC has no usable volume yet. */
plan_step plan_validate;         /* There is no temporary PVC yet. */

/* --- Choosing the route --- */

/* Amends the report of `a` if its cause is an agent that lacks a sandbox or a feature. */
void plan_explain_unfit_agent(const struct dc_observed *o, struct dc_action *a);
/* Reports why Decant cannot populate the PVC in its StorageClass, if that is so. */
plan_step plan_refuse_route;
struct dc_route plan_choose_route(const struct dc_observed *o, enum dc_strategy strategy);
/* Returns why a worker pod must copy the source of a Clone, or NULL if an agent can. */
const char *plan_why_no_agent_copies(const struct dc_observed *o);
/* Returns what a snapshot of a source PVC would lose without the user's consent, or NULL. */
const char *plan_explain_unaccepted_loss(const struct dc_obs_origin *s);
/* Returns why a source PVC cannot be copied through a snapshot, or NULL. */
const char *plan_explain_no_snapshot(const struct dc_obs_origin *s);
/* Whether a worker pod can read a restored snapshot in place of a duplicate PV. */
bool plan_can_read_scratch_volume(const struct dc_observed *o);
/* Whether the copy has to attach the source's own PV, under a read lock. */
bool plan_attaches_source(const struct dc_observed *o);
/* Selects the node whose agent waits for the first bytes of an upload on a->route. */
void plan_place_upload(const struct dc_observed *o, struct dc_action *a);

/* --- Obtaining the PV: these steps run while the temporary PVC is Pending --- */

plan_step plan_acquire_provisioned, plan_acquire_deferred, plan_acquire_static;
/*
 * If the PVC needs a static PV, waits for one that an administrator allows Decant to overwrite.
 */
plan_step plan_await_fillable_volume;
/* Creates the proxy PVC and waits for its volume, if one is needed. */
plan_step plan_await_proxy;
/*
 * Keeps a terminating temporary PVC briefly, so that a PV that is still being provisioned is
 * discarded with it.
 */
plan_step plan_await_late_volume;
/* Delays deleting the copy source, which has no finalizer, while its PV may still arrive. */
plan_step plan_await_late_scratch_volume;

/* --- Writing the data: these steps always return true --- */

plan_step plan_write_by_agent, plan_write_by_worker, plan_write_by_driver;
/* Handles a fill that has succeeded, failed or been cancelled. */
plan_step plan_conclude_fill;
plan_step plan_record_done;
/* Reports that the PVC waits for an upload. */
plan_step plan_report_upload_wait;

/* --- The reader pod --- */

/* Returns false once a trial has passed, or if the copy needs no reader pod. */
plan_step plan_try_reader;
/* Requests the reader pod, and waits for it. Returns false to let the worker pod go on. */
plan_step plan_prepare_reader;
/* Adds the remedy to the report of a fill that has failed because of its reader pod. */
void plan_explain_reader_failure(const struct dc_observed *o, struct dc_action *a);
/* Withdraws the request for a reader pod, if there is one. */
plan_step plan_withdraw_reader;
/* Like plan_drop_worker(), but also removes the reader pod. */
plan_step plan_drop_pods;

/* --- Shared steps --- */

/*
 * Holds back the planned action until the agents have reported whether the PV was ever bound to
 * a user's PVC.
 */
void plan_await_history(const struct dc_observed *o, struct dc_action *a);
/* Holds back an action that allocates storage while the namespace has no quota for it. */
void plan_await_quota(const struct dc_observed *o, struct dc_action *a);
/* Delays creating or deleting a shared worker pod, and deletes one that has stalled. */
void plan_share_worker(const struct dc_observed *o, struct dc_action *a);
/*
 * Takes the next step to stop the writer and detach the volume. Returns false when that is
 * done.
 */
plan_step plan_stop_writer;
/* Starts over if the source has to be attached, but pods cannot be kept away from it. */
plan_step plan_require_read_fence;
/* Locks the source if it has to be attached for the agent, and waits until it is attached. */
plan_step plan_lock_source;
/* Releases the lock on the source, and waits until pods can use it again. */
plan_step plan_unlock_source;
/* Reports on a running fill. Returns false if it only waits for an upload. */
bool plan_report_progress(const struct dc_observed *o, const char *node, struct dc_action *a);
/* Starts over with a new volume if the agents that began the fill were removed. */
plan_step plan_replace_agents;
/* Starts over with a new volume, because the writer of this one may still be running. */
plan_step plan_leave_lost_writer;
/* Starts over with a new volume if the fill keeps failing without progress. */
plan_step plan_replace_failing;
/* Starts over with a larger volume if the fill has run out of space, and may get one. */
plan_step plan_enlarge_volume;
/* Raises the size of a new temporary PVC on a->route. Returns true if it cannot be created. */
plan_step plan_size_for_files;
/* Returns true, with a report, unless the quotas allow a PV of a published version's size. */
bool plan_size_for_version(const struct dc_observed *o, uint64_t bytes, struct dc_action *a);
/* Starts over with a new volume if kubelet cannot start the first worker pod. */
plan_step plan_replace_unstarted;
/* Starts over if the user asks for a retry while the driver or kubelet keeps failing. */
plan_step plan_retry_stuck;
/* Whether the volume of an unreachable agent may be discarded without its confirmation. */
bool plan_can_abandon_agent(const struct dc_observed *o);
/* Asks the scheduler for another node if the one that it selected has been deleted. */
plan_step plan_leave_deleted_node;
/* Keeps a zonal volume until its zone has a node again. */
plan_step plan_await_zone;
/* Waits while other fills hold all the attach slots that Decant may use. */
plan_step plan_await_slot;
/* Has an agent wait for an upload in place of a worker pod. */
plan_step plan_await_upload_client;

/*
 * Takes the next step to remove the fill, the temporary PVC and its PV. Returns false when
 * nothing is left. Changes the report only to explain a wait.
 */
bool plan_discard(const struct dc_observed *o, struct dc_action *a);

/* Like plan_discard(), but does not count as a failure, so the next attempt has no back-off. */
bool plan_start_over(const struct dc_observed *o, struct dc_action *a);

/*
 * Has the agent cancel the fill and release the volume. Returns false if the agent is gone or
 * has been abandoned.
 */
bool plan_cancel_fill(const struct dc_observed *o, struct dc_action *a);

/*
 * Attaches the volume, or waits for that. Returns false once it is attached, or if it needs no
 * attachment.
 */
bool plan_attach(const struct dc_observed *o, struct dc_action *a);
/* Attaches the volume to any suitable node, only to test that it is usable. */
plan_step plan_attach_anywhere;
/*
 * These check that the driver supports ReadOnlyMany: from its traits before provisioning, and
 * by attaching the populated PV.
 */
plan_step plan_refuse_access_mode, plan_test_access_mode;
/*
 * Deletes our VolumeAttachment, or lets Kubernetes take it over for the user's pod, and waits
 * for that. Returns false once it is gone. Changes the report only on errors.
 */
bool plan_detach(const struct dc_observed *o, struct dc_action *a);

/*
 * Whether to leave the volume attached while its PV moves to the user's PVC, because a pod is
 * about to use it on the same node.
 */
bool plan_keeps_attachment(const struct dc_observed *o);
/*
 * Deletes the worker pod, or waits for that. Returns false once it is gone. Changes the report
 * only if the pod is stuck.
 */
bool plan_drop_worker(const struct dc_observed *o, struct dc_action *a);

/*
 * Waits until Decant can choose a node for a PVC without a consumer. Returns false once
 * `agents.new_node` can be used.
 */
bool plan_await_new_node(const struct dc_observed *o, struct dc_action *a);
/*
 * If the report is about a missing node or agent, adds a hint that the CDI object restricts the
 * nodes.
 */
void plan_add_placement_hint(const struct dc_observed *o, struct dc_action *a);
/* Whether the new volume will be on a node that cannot reach the Clone's source. */
static inline bool plan_is_source_unreachable(const struct dc_observed *o)
{
    if (!o->class.wait_for_consumer)
        return o->origin.outside_class;
    return plan_has_text(o->claim.selected_node) ? !o->origin.on_selected
                                                 : o->agents.new_elsewhere;
}

/* Whether the source has been edited or recreated since the temporary PVC was created. */
static inline bool plan_has_source_changed(const struct dc_observed *o)
{
    const struct dc_obs_source *s = &o->source;

    return s->exists && (!plan_text_equals(s->uid, o->temporary_pvc.source_uid) ||
                         s->generation != o->temporary_pvc.source_generation);
}

/*
 * Waits for a Clone's node if the StorageClass uses WaitForFirstConsumer. Returns false once
 * `a->node` is set, or if no node is needed.
 */
bool plan_await_consumer(const struct dc_observed *o, struct dc_action *a);

/*
 * Prepares to use the cache. Returns false when the temporary PVC can be created as `*a`
 * describes.
 */
bool plan_cache(const struct dc_observed *o, struct dc_action *a);
/* Reports whether a new temporary PVC gets its data from the cache or from the source. */
void plan_report_cache(const struct dc_observed *o, struct dc_action *a);

/* Prepares a Clone. Returns false when the temporary PVC can be created with `a->strategy`. */
bool plan_clone(const struct dc_observed *o, struct dc_action *a);
/* Prepares the source of a copy. Returns false when it can be read. */
bool plan_copy(const struct dc_observed *o, struct dc_action *a);
/*
 * Creates a duplicate PV of the source for the driver to clone. Returns false once it is bound.
 */
bool plan_duplicate_pv(const struct dc_observed *o, struct dc_action *a);
/* Creates the temporary snapshot, or waits for it. Returns false once it is ready. */
bool plan_share_snapshot(const struct dc_observed *o, struct dc_action *a);

/* Returns which earlier refusal of the driver rules out a CSI clone, or NULL. */
const char *plan_explain_driver_refusal(const struct dc_observed *o);
/* Whether the volume must be restored at the snapshot's size and then expanded. */
static inline bool plan_must_expand(const struct dc_observed *o)
{
    return o->origin.refused == DC_REFUSED_SIZE && o->claim.request_bytes > o->origin.bytes;
}
/*
 * These handle a driver that fails to create the snapshot, the clone or the scratch volume.
 * They choose a fallback or report that there is none, or return false to keep waiting.
 */
bool plan_snapshot_refused(const struct dc_observed *o, struct dc_action *a);
bool plan_restore_refused(const struct dc_observed *o, struct dc_action *a);
bool plan_copy_source_refused(const struct dc_observed *o, struct dc_action *a);
/* Reports a failure if the snapshot's own StorageClass is missing. Returns whether it is. */
bool plan_report_missing_class(const struct dc_observed *o, struct dc_action *a);
/*
 * Expands a volume that was restored at the snapshot's size. Returns false if no expansion is
 * pending.
 */
bool plan_expand(const struct dc_observed *o, struct dc_action *a);

/* Returns the kind of the Clone's source, for messages. */
static inline const char *plan_origin_kind(const struct dc_observed *o)
{
    return o->origin.snapshot ? "VolumeSnapshot" : "PersistentVolumeClaim";
}
/* Reports and waits if the PVC has no permission to clone its source. */
bool plan_await_grant(const struct dc_observed *o, enum dc_phase phase, struct dc_action *a);
/* Deletes the PVC that a copy reads from, or waits for that. Returns false once it is gone. */
bool plan_drop_copy_source(const struct dc_observed *o, struct dc_action *a);
/*
 * Deletes the temporary snapshot, or waits for that. Returns false if it is gone, or if other
 * PVCs need it.
 */
bool plan_drop_snapshot(const struct dc_observed *o, struct dc_action *a);
/*
 * Deletes the copy source and then the snapshot, unless other PVCs need it, and then rests.
 * Always returns true, and keeps the report.
 */
bool plan_drop_clone_objects(const struct dc_observed *o, struct dc_action *a);
/*
 * Discards a CSI clone whose extra space could not be zeroed, so that the source is copied
 * instead. Call it after a permanent failure. Returns false unless the driver made the clone.
 */
bool plan_zeroing_refused(const struct dc_observed *o, struct dc_action *a);
/* Changes to a reader pod if the driver has not cloned the source device for a worker pod. */
bool plan_device_clone_refused(const struct dc_observed *o, struct dc_action *a);
/*
 * For a volume that mounts a snapshot in place: waits until the snapshot's source volume is
 * protected from deletion, or starts over if that volume is gone.
 */
bool plan_check_view(const struct dc_observed *o, struct dc_action *a);
/* Prepares the source of an exact copy whose volume was provisioned first. */
bool plan_await_exact_source(const struct dc_observed *o, struct dc_action *a);
/* Discards a running copy if its source is gone, replaced or in use. */
bool plan_discard_invalid_copy(const struct dc_observed *o, struct dc_action *a);
/* Plans a copy between two nodes if no single node can reach both volumes. */
bool plan_remote_copy(const struct dc_observed *o, struct dc_action *a);
/*
 * Waits for the agent that serves the source, or replaces it. Returns false if it is ready or
 * not needed.
 */
bool plan_await_source_agent(const struct dc_observed *o, struct dc_action *a);
/*
 * Stops the second agent's job (see struct dc_obs_second_agent), or waits for that. Returns
 * false once it has ended. Changes the report only on errors.
 */
bool plan_end_second_agent(const struct dc_observed *o, struct dc_action *a);
/*
 * Reads the Secrets, or reports missing ones and waits. Returns false once all are available.
 */
bool plan_secrets(const struct dc_observed *o, enum dc_phase phase, struct dc_action *a);

/*
 * Returns advice about an agent that is not ready. That is normal during an update, so deleting
 * the Node is suggested only if the node is down too.
 */
const char *plan_agent_advice(bool node_down);

bool plan_choose_action(struct dc_action *a, enum dc_action_kind kind);
/*
 * Returns true, and sets the time to plan again, until `wait_ms` have passed since `since_ms`.
 */
bool plan_must_wait(const struct dc_observed *o, uint64_t since_ms, uint64_t wait_ms,
                    struct dc_action *a);

/* Ensures that the plan runs again within `ms`. */
void plan_wake_within(struct dc_action *a, uint64_t ms);
void plan_report(struct dc_action *a, enum dc_phase phase, enum dc_event_type event,
                 const char *reason, const char *fmt, ...)
    __attribute__((format(printf, 5, 6)));

/*
 * Appends advice to delete or recreate the PVC, unless Decant created it. The report then
 * appears in a restore or export, where users would apply the advice to the PVC with their
 * data.
 */
void plan_advise_owner(const struct dc_observed *o, struct dc_action *a, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));

/* Attaches a structured error to the report. Call it after plan_report(). */
void plan_add_error(struct dc_action *a, const char *error, struct dc_cause cause);
#define PLAN_TOO_SMALL ((struct dc_cause){.remedy = DC_REMEDY_LARGER_VOLUME})
/* Reports a permanent failure, with advice on how to fix it. */
void plan_report_remedy(const struct dc_observed *o, const char *reason, const char *message,
                        struct dc_cause cause, struct dc_action *a);

/* Records the node, the generation and `a->source_node` on the temporary PVC. */
bool plan_record_fill(const char *node, int64_t generation, struct dc_action *a);
/*
 * Records the next generation on the same node. `sends` means that an upload needs the volume.
 */
bool plan_record_next_generation(const struct dc_observed *o, bool sends, struct dc_action *a);
