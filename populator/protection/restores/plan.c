// SPDX-License-Identifier: Apache-2.0
/* restores/plan.c - decides a restore's next step. */
#include "restores/plan.h"

#include <string.h>

#include "restores/messages.h"

#define SNAPSHOTTING "Snapshotting"
#define STOPPING     "the workload is being stopped"

#define AS_BEFORE                                                                              \
    ". The workload and its PVCs are unchanged; create the restore again when the problem is " \
    "solved"
#define PARTLY_MOVED                                                                     \
    ". Some PVCs are moved, and the others are unchanged. To move the rest, repeat the " \
    "command, or delete this WorkloadRestore and create it again"
#define SOME_MOVED "only some PVCs are moved; repeat the move when this is solved: "
#define NOT_MOVED                                                                              \
    ". The workload and its PVCs are unchanged. Do not delete them; repeat the move when the " \
    "problem is solved"

/* --- Permanent problems that fail a restore before it replaces anything --- */

static bool report_volume_problem(const struct dc_wr_observed *o, const struct dc_wr_volume *v,
                                  struct dc_wr_plan *p)
{
    bool deleted = dc_wr_is_volume_lost(v) || (v->is_pv_recorded && !v->is_reused &&
                                               (!v->copy.exists || v->copy.deleting));

    if (v->turn == DC_GROUP_DONE)
        return false;
    if (v->copy.problem[0] || deleted)
        dc_wr_report(p, v->copy.rejected ? "Refused" : "CopyFailed", "PVC %s cannot be %s: %s",
                     v->name, o->is_move ? "moved" : "restored",
                     v->copy.problem[0] ? v->copy.problem : "its new volume was deleted");
    else if (v->claim.is == DC_WR_FOREIGN_CLAIM)
        dc_wr_report(p, "ClaimExists",
                     "another PVC named %s was created after the restore began", v->name);
    else
        return false;
    return true;
}

static bool needs_stop(const struct dc_wr_observed *o)
{
    return o->may_stop &&
           (o->state.needs_stop || (o->state.deletes_claims_again && o->blocking_pod[0]));
}

/* From then on, the copies of a move are valid only for as long as the fence stays. */
static bool has_resumed_copy(const struct dc_wr_observed *o)
{
    for (size_t i = 0; i < o->n_volumes; i++)
        if (o->volumes[i].turn == DC_GROUP_CURRENT && !o->volumes[i].copy.paused)
            return o->fenced;
    return false;
}

/* A move keeps pods from starting, so it fails where a restore would wait for a person. */
static bool report_move_problem(const struct dc_wr_observed *o, struct dc_wr_plan *p)
{
    if (o->lost_node)
        dc_wr_report(p, "NodeNotReady",
                     "node %s is not Ready, and its pods may still be writing", o->lost_node);
    else if (o->unrelated_pod[0] && !o->stopped && has_resumed_copy(o))
        dc_wr_report(p, "SourceInUse", "pod %s uses a PVC, and would not stop with the target",
                     o->unrelated_pod);
    else
        return false;
    return true;
}

/* Only a restore that has stopped nothing waits for a person to allow its requests. */
static bool has_rejected_request(const struct dc_wr_observed *o)
{
    const struct dc_wr_memory *m = o->memory;

    return (m->is_overdue && m->refusal[0]) ||
           ((o->is_move || o->stopped) && m->verdict == DC_WR_DENIED &&
            m->role == DC_WR_ROLE_UNKNOWN);
}

/* Returns true and sets the condition if there is a permanent problem. */
static bool report_permanent_problem(const struct dc_wr_observed *o, struct dc_wr_plan *p)
{
    for (size_t i = 0; i < o->n_volumes; i++)
        if (report_volume_problem(o, &o->volumes[i], p))
            return true;
    if (o->workload == DC_WR_FOREIGN)
        dc_wr_report(p, "TargetExists",
                     "a workload with the target's name was created after the restore began");
    else if (o->objection.reason)
        dc_wr_report(p, o->objection.reason, "%s", o->objection.message);
    else if (o->limit_problem[0])
        dc_wr_report(p, "KeptVolumesLimit", "%s", o->limit_problem);
    else if (o->revisions == DC_WR_REVISIONS_FOREIGN)
        dc_wr_report(
            p, "Refused",
            "a ControllerRevision named in status.revisions exists with other content; delete "
            "it");
    else if (o->memory->verdict == DC_WR_INVALID)
        dc_wr_report(p, "Refused",
                     "the API server rejected an object that the restore needs; %s",
                     o->memory->refusal);
    else if (has_rejected_request(o))
        dc_wr_report(p, "Refused", "the API server rejected a request of the restore; %s",
                     o->memory->refusal);
    else if (o->undo.wanted && o->undo.required && o->undo.problem[0])
        dc_wr_report(p, "UndoFailed", "an undo snapshot is required, but %s", o->undo.problem);
    else if (o->checks.result == DC_STOP_WAIT && o->memory->is_overdue)
        dc_wr_report(p, "SourceInUse", "timed out: %s", o->checks.message);
    else if (needs_stop(o) && o->memory->stops >= DC_WR_STOPS_MAX)
        dc_wr_report(
            p, "TargetRestarted",
            "the target was started again each time that it was stopped; pause the operator, "
            "autoscaler or GitOps tool that does so");
    else if (o->state.runs && !o->may_stop)
        dc_wr_report(p, "TargetRuns",
                     "the target was started, and Decant may stop it only with "
                     "targetReadinessPolicy: StopTarget (--stop)");
    else if (o->blocking_pod[0] && o->memory->is_overdue)
        dc_wr_report(p, "SourceInUse",
                     "pod %s uses a PVC and has not terminated. Delete the pod",
                     o->blocking_pod);
    else
        return o->is_move && report_move_problem(o, p);
    return true;
}

/* --- Stopping --- */

static const char *find_deleted_pvc(const struct dc_wr_observed *o)
{
    for (size_t i = 0; i < o->n_volumes; i++)
        if (o->volumes[i].turn != DC_GROUP_DONE &&
            (o->volumes[i].claim.is == DC_WR_NO_CLAIM || o->volumes[i].claim.deleting))
            return o->volumes[i].name;
    return NULL;
}

static void fail_before_replacing(const struct dc_wr_observed *o, struct dc_wr_plan *p)
{
    const char *deleted = o->is_move ? find_deleted_pvc(o) : NULL;

    p->phase = DC_WR_FAILED;
    if (deleted)
        dc_wr_report(p, NULL, ". PVC %s was deleted, but not by the move", deleted);
    else if (o->group > 0)
        dc_wr_report(p, NULL, PARTLY_MOVED);
    else if (!o->is_move || p->reason != o->objection.reason) /* That ends with a command. */
        dc_wr_report(p, NULL, "%s", o->is_move ? NOT_MOVED : AS_BEFORE);
}

/* Waits or fails as the checks require. Returns false if they have passed. */
static bool plan_checks(const struct dc_wr_observed *o, struct dc_wr_plan *p)
{
    if (o->checks.result == DC_STOP_PROCEED)
        return false;
    if (o->checks.result == DC_STOP_REFUSE) {
        dc_wr_report(p, o->checks.reason, "%s", o->checks.message);
        fail_before_replacing(o, p);
        return true;
    }
    p->polls = true;
    p->queued = o->checks.result == DC_STOP_QUEUE;
    dc_wr_report(p, p->queued ? "Copying" : "InUse", "%s", o->checks.message);
    return true;
}

static void wait_for_pod(const struct dc_wr_observed *o, const char *pod, struct dc_wr_plan *p)
{
    p->polls = true;
    dc_wr_report(p, "InUse",
                 "waiting for pod %s, which uses the old volumes, to terminate. "
                 "%s%s",
                 pod,
                 pod == o->unrelated_pod
                     ? "It does not stop with the target: delete it, or stop its workload"
                     : "If it does not terminate, delete it",
                 o->replacing ? "" : DC_WR_GIVE_UP);
}

/*
 * Stops the workload or waits for it to stop. Returns false if nothing uses the old PVCs or is
 * about to.
 */
static bool plan_stop(const struct dc_wr_observed *o, struct dc_wr_plan *p)
{
    if (needs_stop(o) && o->memory->stops < DC_WR_STOPS_MAX) {
        /* The fence comes first, so that the checks see every pod that can start. */
        p->fenced = true;
        if (o->fenced) {
            p->action = DC_WR_STOP;
            p->stopped = true;
        }
        dc_wr_report(p, "Stopping", STOPPING);
    } else if (needs_stop(o)) {
        p->polls = true;
        dc_wr_report(
            p, "TargetRestarted",
            "the target was started again each time that it was stopped; waiting for you to "
            "pause the operator, autoscaler or GitOps tool that does so. It is stopped again "
            "once a minute");
    } else if (o->blocking_pod[0]) {
        wait_for_pod(o, o->unrelated_pod[0] ? o->unrelated_pod : o->blocking_pod, p);
    } else if (o->state.runs && !o->may_stop) {
        p->polls = true;
        dc_wr_report(
            p, "TargetRuns",
            "the target was started during the restore; waiting for you to stop it%s",
            o->state.deletes_claims
                ? ". Set its whenScaled to Retain first, or Kubernetes deletes its PVCs"
                : "");
    } else {
        return false;
    }
    return true;
}

static void wait_for_deletion(struct dc_wr_plan *p)
{
    p->polls = true;
    dc_wr_report(
        p, "TargetDeleting",
        "the target is being deleted; waiting until it is gone. If it stays, check its "
        "finalizers");
}

/* --- The undo snapshot --- */

/* Plans to delete the undo snapshot. Returns false if that is unnecessary or was rejected. */
static bool drop_undo(const struct dc_wr_observed *o, struct dc_wr_plan *p)
{
    if (!o->undo.exists || o->undo.deleting || o->memory->undo_refusal[0])
        return false;
    p->action = DC_WR_DROP_UNDO;
    return true;
}

/* Writes the undo snapshot. Returns false when the old PVCs may be replaced. */
static bool plan_undo(const struct dc_wr_observed *o, struct dc_wr_plan *p)
{
    if (o->undo.phase == DC_WR_UNDO_SKIPPED) {
        dc_wr_report(p, SNAPSHOTTING, "WorkloadSnapshot %s is being deleted", o->undo.name);
        return drop_undo(o, p);
    }
    if (!o->undo.wanted || (o->undo.ready && !o->undo.problem[0]))
        return false;
    dc_wr_report(
        p, SNAPSHOTTING,
        "all volumes are copied; WorkloadSnapshot %s is being taken, so that the restore can "
        "be undone",
        o->undo.name);
    p->undo = DC_WR_UNDO_TAKING;
    if (o->undo.problem[0])
        p->undo = DC_WR_UNDO_SKIPPED;
    else if (!o->undo.outdated)
        p->action = DC_WR_TAKE_UNDO;
    else if (!drop_undo(o, p))
        p->polls = true;
    return true;
}

/* --- Beginning to replace the PVCs --- */

static bool replaces_terminating_pvc(const struct dc_wr_observed *o)
{
    for (size_t i = 0; i < o->n_volumes; i++)
        if (o->volumes[i].claim.deleting)
            return !o->is_move;
    return false;
}

/* Returns false when the pods are gone, or if a dry run has to pass before they are stopped. */
static bool plan_stop_before_replacing(const struct dc_wr_observed *o, struct dc_wr_plan *p)
{
    if (o->stopped)
        return plan_stop(o, p) || plan_checks(o, p);
    if (plan_checks(o, p))
        return true;
    if (o->unrelated_pod[0]) {
        wait_for_pod(o, o->unrelated_pod, p);
        return true;
    }
    return (o->memory->verdict == DC_WR_PASSED || !needs_stop(o)) && plan_stop(o, p);
}

/*
 * Prepares to replace the PVCs once all copies are complete. The workload is stopped only after
 * a dry run shows that the restore can finish. The PV of a Terminating PVC is retained before
 * the restore stops or waits for any pod.
 */
static void plan_replacement(const struct dc_wr_observed *o, struct dc_wr_plan *p)
{
    const bool passed = o->memory->verdict == DC_WR_PASSED;
    const bool stops_later = replaces_terminating_pvc(o);

    /* While a workload runs, it must be able to replace its pods. */
    p->fenced &= o->stopped || o->is_move || (stops_later && passed);
    if (o->checks.result == DC_STOP_REFUSE) {
        (void)plan_checks(o, p);
    } else if (o->workload == DC_WR_DELETING) {
        wait_for_deletion(p);
    } else if ((!stops_later && plan_stop_before_replacing(o, p)) ||
               ((stops_later || !needs_stop(o)) && plan_undo(o, p))) {
        return;
    } else if (!passed) {
        p->action = DC_WR_DRY_RUN;
        dc_wr_report(p,
                     p->undo != DC_WR_UNDO_NONE ? SNAPSHOTTING
                     : o->stopped               ? "Stopping"
                                                : "Copying",
                     "all volumes are copied; checking that the remaining steps are allowed");
    } else if (needs_stop(o) && !o->fenced) {
        /* A fence that cannot be raised fails the restore while it still can. */
        (void)plan_stop(o, p);
    } else {
        p->replacing = true;
        if (p->undo == DC_WR_UNDO_TAKING)
            p->undo = o->undo.ready ? DC_WR_UNDO_READY : DC_WR_UNDO_NONE;
        dc_wr_report(p, "Replacing", "the new volumes are being bound to the PVCs");
    }
}

/* --- The workload --- */

static bool needs_start(const struct dc_wr_observed *o)
{
    return o->stopped && o->state.needs_start;
}

/* Starts the workloads. Returns false once the stop is over. */
static bool plan_start(const struct dc_wr_observed *o, struct dc_wr_plan *p)
{
    if (needs_start(o)) {
        p->action = DC_WR_START;
        return true;
    }
    p->stopped = false;
    return false;
}

/*
 * DataVolumes are created before their VM. Otherwise KubeVirt would create them from their
 * original sources.
 */
static enum dc_wr_action find_definition_action(const struct dc_wr_observed *o)
{
    if (o->vm.other_state)
        return DC_WR_LABEL_STATE;
    if (o->revisions == DC_WR_REVISIONS_MISSING)
        return DC_WR_CREATE_REVISIONS;
    if (o->vm.lacks_data_volume)
        return DC_WR_CREATE_DATA_VOLUMES;
    if (o->workload == DC_WR_MISSING)
        return DC_WR_CREATE_WORKLOAD;
    if (o->workload == DC_WR_DIFFERENT)
        return DC_WR_UPDATE_WORKLOAD;
    if (needs_start(o))
        return DC_WR_START;
    if (o->revisions == DC_WR_REVISIONS_UNOWNED)
        return DC_WR_OWN_REVISIONS;
    if (o->vm.unowned_state)
        return DC_WR_OWN_STATE;
    /* This comes last, so that a full quota cannot keep the workloads stopped. */
    return o->lacks_empty_claim ? DC_WR_CREATE_EMPTY_CLAIM : DC_WR_NO_ACTION;
}

static void plan_workload(const struct dc_wr_observed *o, struct dc_wr_plan *p)
{
    enum dc_wr_action action = find_definition_action(o);
    bool refused = o->memory->verdict == DC_WR_DENIED || o->memory->verdict == DC_WR_INVALID;

    if (o->workload == DC_WR_DELETING) {
        wait_for_deletion(p);
    } else if (o->workload == DC_WR_FOREIGN) {
        p->phase = DC_WR_FAILED;
        dc_wr_report(
            p, "TargetExists",
            "all volumes are restored. A workload with the target's name was created during "
            "the restore, and its definition was left unchanged");
    } else if (action != DC_WR_NO_ACTION && refused && o->deleting) {
        p->phase = DC_WR_FAILED;
        dc_wr_report(p, "Refused",
                     "all volumes are restored, but the workload's definition is not; %s",
                     o->memory->refusal);
    } else if (action != DC_WR_NO_ACTION) {
        p->action = action;
        p->stopped = o->stopped && action <= DC_WR_START;
        /* No pod may start on the restored data with the previous definition. */
        p->fenced = o->fenced && action < DC_WR_START && !refused;
        dc_wr_report(p, "Definition", "all volumes are restored; %s",
                     action == DC_WR_CREATE_EMPTY_CLAIM
                         ? "creating the PVCs that had no volume"
                         : "restoring the definition of the workload");
    } else {
        p->phase = DC_WR_SUCCEEDED;
        p->stopped = false;
        dc_wr_report_success(o, p);
    }
}

/* --- The restore as a whole --- */

static bool has_copies(const struct dc_wr_observed *o)
{
    for (size_t i = 0; i < o->n_volumes; i++)
        if (o->volumes[i].copy.exists && !o->volumes[i].copy.deleting)
            return true;
    return false;
}

static bool are_copies_provisioned(const struct dc_wr_observed *o)
{
    for (size_t i = 0; i < o->n_volumes; i++)
        if (o->volumes[i].turn != DC_GROUP_DONE && !o->volumes[i].copy.provisioned)
            return false;
    return true;
}

/* A move is refused as early as possible, but waits only once its volumes are provisioned. */
static bool are_checks_due(const struct dc_wr_observed *o)
{
    return o->is_move && !has_resumed_copy(o) &&
           (o->fenced || are_copies_provisioned(o) || o->checks.result == DC_STOP_REFUSE);
}

static void plan_copies(const struct dc_wr_observed *o, enum dc_wr_step step,
                        struct dc_wr_plan *p)
{
    dc_wr_report_copying(o, p);
    p->polls = true;
    if (o->is_move && o->stopped && !o->fenced) {
        (void)plan_start(o, p); /* A check has lifted the fence before the pods were gone. */
    } else if (are_checks_due(o) && plan_checks(o, p)) {
        p->fenced = false;
    } else if (!has_copies(o) && o->memory->verdict != DC_WR_PASSED) {
        p->action = DC_WR_DRY_RUN;
    } else if (!dc_wr_is_waiting_step(step) && !(o->fenced && needs_stop(o))) {
        /* A copy resumes after the evictions, because a refused one lifts the fence again. */
        p->action = DC_WR_STEP;
        if (step == DC_WR_RESUME_COPY)
            dc_wr_report(p, "Stopping", STOPPING);
    } else if (o->fenced) {
        (void)plan_stop(o, p);
    } else {
        /* Until then, the workload can replace a pod that is evicted. */
        p->fenced = o->is_move && are_copies_provisioned(o);
    }
}

/* Returns false if the step may be taken. Pods stop only once every old PV is retained. */
static bool plan_stop_while_replacing(const struct dc_wr_observed *o, enum dc_wr_step step,
                                      struct dc_wr_plan *p)
{
    const bool begins = needs_stop(o) && !o->stopped;

    if (step < (begins ? DC_WR_DELETE_COPY : DC_WR_DELETE_OLD) || step > DC_WR_WAIT_FOR_FOREIGN)
        return false;
    if (!begins || o->checks.result == DC_STOP_PROCEED)
        return plan_stop(o, p);
    p->polls = true;
    dc_wr_report(p, "InUse", "%s", o->checks.message);
    return true;
}

/* The fence of a group is down, and its stop has ended, before the next group begins. */
static void plan_next_group(const struct dc_wr_observed *o, struct dc_wr_plan *p)
{
    p->fenced = false;
    p->advances_group = !plan_start(o, p) && !o->fenced;
    p->replacing = !p->advances_group;
    dc_wr_report(p, "Replacing", "the PVCs are moved, and their pods may start");
}

static void plan_claims(const struct dc_wr_observed *o, enum dc_wr_step step,
                        struct dc_wr_plan *p)
{
    const struct dc_wr_volume *lost = dc_wr_find_lost_volume(o);

    if (step == DC_WR_DONE && lost) {
        p->phase = DC_WR_FAILED;
        dc_wr_report(
            p, DC_WR_VOLUME_LOST,
            "the new volume of PVC %s was deleted while the PVCs were being replaced. Some may "
            "be restored and others not, so the workload stays stopped; repeat the restore "
            "with --again (spec.replaceClaimUIDs)%s",
            lost->name,
            o->state.runs ? ". If you delete this restore first, the pods start as they are"
                          : ", and then start the workload");
    } else if (step == DC_WR_DONE && o->group + 1 < o->n_groups) {
        plan_next_group(o, p);
    } else if (step == DC_WR_DONE) {
        p->fenced = false;
        plan_workload(o, p);
    } else if (!plan_stop_while_replacing(o, step, p)) {
        p->action = dc_wr_is_waiting_step(step) ? DC_WR_NO_ACTION : DC_WR_STEP;
        p->polls = true;
        dc_wr_report_replacing(o, step, p);
    }
}

/*
 * Fails or waits if another restore conflicts. Returns false if this one may proceed. If both
 * are already replacing PVCs, the second waits for the first.
 */
static bool plan_for_conflict(const struct dc_wr_observed *o, struct dc_wr_plan *p)
{
    if (o->conflict.snapshot && !o->replacing) {
        dc_wr_report(p, "Copying", "waiting until WorkloadSnapshot %s has copied the volumes",
                     o->conflict.snapshot);
        return true;
    }
    if (!o->conflict.name[0] || (o->replacing && !o->conflict.is_first))
        return false;
    if (o->conflict.is_first && !o->replacing) {
        p->phase = DC_WR_FAILED;
        dc_wr_report(
            p, "RestoreInProgress",
            "WorkloadRestore %s is restoring the same target or PVCs; create this one again "
            "when it is complete",
            o->conflict.name);
    } else {
        p->polls = true;
        dc_wr_report(p, o->replacing ? "Replacing" : "Copying",
                     "waiting for WorkloadRestore %s, which has the same target or "
                     "PVCs. If it does not finish, check its status",
                     o->conflict.name);
    }
    return true;
}

static void plan_progress(const struct dc_wr_observed *o, struct dc_wr_plan *p)
{
    if (plan_for_conflict(o, p))
        return;
    p->step = dc_wr_find_step(o);
    if (!o->replacing && o->memory->role == DC_WR_ROLE_MISSING) {
        /* Otherwise a RoleBinding could roll the workload back days later. */
        p->phase = DC_WR_FAILED;
        dc_wr_report(p, "PermissionDenied", "%s%s",
                     o->group > 0 ? SOME_MOVED : DC_WR_NOTHING_CHANGED, o->memory->refusal);
    } else if (!o->replacing && report_permanent_problem(o, p)) {
        fail_before_replacing(o, p);
    } else if (!o->has_finalizer && !o->deleting) {
        p->action = DC_WR_ADD_FINALIZER;
        return;
    } else if (o->replacing) {
        plan_claims(o, p->step, p);
    } else if (o->revisions == DC_WR_REVISIONS_MISSING) {
        /* KubeVirt rejects even a dry run if the VM's ControllerRevisions are missing. */
        p->action = DC_WR_CREATE_REVISIONS;
        dc_wr_report_copying(o, p);
    } else if (p->step == DC_WR_COMPLETE || o->n_volumes == 0) {
        plan_replacement(o, p);
    } else {
        plan_copies(o, p->step, p);
    }
    if (p->action != DC_WR_NO_ACTION)
        dc_wr_report_api_error(o, p);
    if (o->n_groups > 1 && p->phase == DC_WR_IN_PROGRESS)
        dc_wr_report_group(o, p);
}

/* Takes the current group out of the undo snapshot. Returns false when that is done. */
static bool revert_undo(const struct dc_wr_observed *o, struct dc_wr_plan *p)
{
    if (o->group == 0) {
        if (!o->namespace_deleting && drop_undo(o, p))
            return true;
        p->undo = DC_WR_UNDO_NONE;
        return false;
    }
    if (p->undo == DC_WR_UNDO_TAKING)
        p->undo = DC_WR_UNDO_READY;
    if (o->namespace_deleting || !o->undo.lists_unmoved_claim || o->memory->undo_refusal[0])
        return false;
    p->action = DC_WR_TAKE_UNDO;
    return true;
}

/*
 * After the loss of a new PV, pods must not start on a mix of volumes, nor a StatefulSet create
 * an empty one. So the fence stays until another restore has created one of the PVCs, or the
 * user has stopped the workload or deleted this restore.
 */
static bool keeps_fence(const struct dc_wr_observed *o)
{
    for (size_t i = 0; i < o->n_volumes; i++)
        if (o->volumes[i].turn == DC_GROUP_CURRENT &&
            o->volumes[i].claim.is == DC_WR_FOREIGN_CLAIM)
            return false;
    return strcmp(o->reason, DC_WR_VOLUME_LOST) == 0 && o->state.runs && !o->deleting &&
           !o->namespace_deleting;
}

/*
 * Rolls back a restore that failed, or that was deleted before it replaced anything. In a
 * terminating namespace only the PVs are cleaned up, because the permissions for the rest are
 * gone.
 */
static void plan_rollback(const struct dc_wr_observed *o, struct dc_wr_plan *p)
{
    /* Kubernetes deletes the temporary PVCs with the restore or the namespace. */
    bool leaves_copies =
        o->namespace_deleting || (o->deleting && o->memory->verdict == DC_WR_DENIED);

    p->step = dc_wr_find_step(o);
    p->fenced &= keeps_fence(o);
    p->polls = p->fenced;
    if (!o->replacing && revert_undo(o, p))
        return;
    if (!o->namespace_deleting && plan_start(o, p))
        return;
    p->stopped = false;
    if (p->step != DC_WR_DONE)
        p->action = DC_WR_STEP;
    else if (!leaves_copies && has_copies(o))
        p->action = DC_WR_DISCARD;
    else if (o->has_finalizer && !p->fenced)
        p->action = DC_WR_REMOVE_FINALIZER;
}

void dc_wr_plan_next(const struct dc_wr_observed *o, struct dc_wr_plan *ret)
{
    *ret = (struct dc_wr_plan){.phase = o->phase,
                               .replacing = o->replacing,
                               .stopped = o->stopped,
                               .fenced = o->fenced,
                               .undo = o->undo.phase};
    dc_wr_report(ret, o->reason, "%s", o->message);
    if (o->workload == DC_WR_WORKLOAD_UNKNOWN || o->revisions == DC_WR_REVISIONS_UNKNOWN ||
        dc_wr_find_step(o) == DC_WR_STEP_UNKNOWN)
        return;
    if (o->phase == DC_WR_NEW) {
        ret->action = o->deleting ? DC_WR_NO_ACTION : DC_WR_BEGIN;
    } else if (o->phase == DC_WR_SUCCEEDED) {
        ret->action = o->has_finalizer ? DC_WR_REMOVE_FINALIZER : DC_WR_NO_ACTION;
    } else if (dc_wr_is_rolling_back(o)) {
        plan_rollback(o, ret);
    } else if (o->namespace_deleting) {
        ret->phase = DC_WR_FAILED;
        dc_wr_report(ret, "NamespaceDeleted", "the namespace is being deleted");
    } else {
        plan_progress(o, ret);
    }
}
