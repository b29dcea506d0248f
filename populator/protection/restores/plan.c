// SPDX-License-Identifier: Apache-2.0
/* restores/plan.c - decides a restore's next step and its Complete condition. */
#include "restores/plan.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/num.h"

#define SNAPSHOTTING "Snapshotting"

#define GIVE_UP "; to cancel, delete this restore"
#define AS_BEFORE                                                                              \
    ". The workload and its PVCs are unchanged; create the restore again when the problem is " \
    "solved"
#define PARTLY_MOVED                                                                           \
    ". Some PVCs are moved, and the others are unchanged. Repeat the move to continue it, or " \
    "undo it"
#define NOT_MOVED                                                                              \
    ". The workload and its PVCs are unchanged. Do not delete them; repeat the move when the " \
    "problem is solved"

static const char *const phases[] = {
    [DC_WR_NEW] = "",
    [DC_WR_IN_PROGRESS] = "InProgress",
    [DC_WR_SUCCEEDED] = "Succeeded",
    [DC_WR_FAILED] = "Failed",
};

const char *dc_wr_phase_name(enum dc_wr_phase phase)
{
    return phases[phase];
}

enum dc_wr_phase dc_wr_parse_phase(const char *name)
{
    for (enum dc_wr_phase phase = DC_WR_FAILED; phase != DC_WR_NEW; phase--)
        if (strcmp(phases[phase], name) == 0)
            return phase;
    return DC_WR_NEW;
}

/* --- All volumes --- */

static bool is_waiting(enum dc_wr_step step)
{
    return step == DC_WR_WAIT_FOR_COPY || step == DC_WR_WAIT_FOR_OLD ||
           step == DC_WR_WAIT_FOR_VOLUME || step == DC_WR_WAIT_FOR_CLAIM ||
           step == DC_WR_WAIT_FOR_FOREIGN || step == DC_WR_RECORD_PV;
}

/*
 * Returns the earliest step that some volume can carry out. If all are waiting, returns the
 * earliest waiting step.
 */
static enum dc_wr_step find_step(const struct dc_wr_observed *o)
{
    enum dc_wr_step first = DC_WR_DONE, active = DC_WR_DONE;

    for (size_t i = 0; i < o->n_volumes; i++) {
        enum dc_wr_step step = dc_wr_next_step(o, i);

        first = DC_MIN(first, step);
        if (!is_waiting(step) && step != DC_WR_COMPLETE)
            active = DC_MIN(active, step);
    }
    return active != DC_WR_DONE ? active : first;
}

/* Returns the name of the first PVC at `step`. Some volume must be at that step. */
static const char *find_pvc_at_step(const struct dc_wr_observed *o, enum dc_wr_step step)
{
    size_t i = 0;

    while (dc_wr_next_step(o, i) != step)
        i++;
    return o->volumes[i].name;
}

static size_t count_copied(const struct dc_wr_observed *o)
{
    size_t n = 0;

    for (size_t i = 0; i < o->n_volumes; i++)
        n += o->volumes[i].copy.bound || o->volumes[i].is_pv_recorded;
    return n;
}

static bool has_copies(const struct dc_wr_observed *o)
{
    for (size_t i = 0; i < o->n_volumes; i++)
        if (o->volumes[i].copy.exists && !o->volumes[i].copy.deleting)
            return true;
    return false;
}

/* --- The Complete condition --- */

/*
 * Sets the condition's reason and message. If `reason` is NULL, appends to the message instead.
 */
__attribute__((format(printf, 3, 4))) static void set_condition_message(struct dc_wr_plan *p,
                                                                        const char *reason,
                                                                        const char *fmt, ...)
{
    size_t len = reason ? 0 : strlen(p->message);
    va_list args;

    if (reason)
        p->reason = reason;
    va_start(args, fmt);
    (void)vsnprintf(p->message + len, sizeof p->message - len, fmt, args);
    va_end(args);
}

static void report_unrestored_pvcs(const struct dc_wr_observed *o, struct dc_wr_plan *p)
{
    if (o->not_restored[0])
        set_condition_message(
            p, NULL,
            ". These PVCs of the workload are not in the snapshot and are left unchanged: %s",
            o->not_restored);
}

static void report_copying(const struct dc_wr_observed *o, struct dc_wr_plan *p)
{
    set_condition_message(p, "Copying", "%zu of %zu volumes are copied", count_copied(o),
                          o->n_volumes);
    for (size_t i = 0; i < o->n_volumes; i++) {
        const struct dc_wr_volume *v = &o->volumes[i];

        if (!v->copy.wait[0] || v->copy.bound || v->is_pv_recorded)
            continue;
        if (v->copy.cordoned_node[0])
            set_condition_message(
                p, NULL,
                "; the new volume of %s is on node %s, which is cordoned. Uncordon the node, "
                "or delete this restore and move the workload to another node first",
                v->name, v->copy.cordoned_node);
        else
            set_condition_message(p, NULL, "; copying %s: %s" GIVE_UP, v->name, v->copy.wait);
        break;
    }
    report_unrestored_pvcs(o, p);
}

static void report_replacing(const struct dc_wr_observed *o, enum dc_wr_step step,
                             struct dc_wr_plan *p)
{
    const char *name = find_pvc_at_step(o, step);

    set_condition_message(p, "Replacing", "the new volumes are being bound to the PVCs");
    if (step == DC_WR_WAIT_FOR_OLD || step == DC_WR_WAIT_FOR_VOLUME)
        set_condition_message(p, NULL, "; PVC %s: waiting for Kubernetes to delete the %s PVC",
                              name, step == DC_WR_WAIT_FOR_OLD ? "old" : "temporary");
    else if (step == DC_WR_WAIT_FOR_CLAIM)
        set_condition_message(
            p, NULL, "; waiting until PVC %s is bound. If it stays unbound, check its events",
            name);
    else if (step == DC_WR_WAIT_FOR_FOREIGN)
        set_condition_message(p, "ClaimExists",
                              "another PVC named %s was created during the restore. Delete it "
                              "to let the restore continue",
                              name);
}

/* Appends the API server's last error to the message. */
static void report_api_error(const struct dc_wr_observed *o, struct dc_wr_plan *p)
{
    if (!o->memory->refusal[0])
        return;
    /* The refusal comes last, because it may end with a command. */
    set_condition_message(
        p, NULL, "%s %s",
        o->memory->verdict != DC_WR_UNTRIED ? ". The restore waits until this is solved:" : ";",
        o->memory->refusal);
}

/* --- Permanent problems that fail a restore before it replaces anything --- */

static bool report_volume_problem(const struct dc_wr_observed *o, const struct dc_wr_volume *v,
                                  struct dc_wr_plan *p)
{
    bool deleted = dc_wr_is_volume_lost(v) || (v->is_pv_recorded && !v->is_reused &&
                                               (!v->copy.exists || v->copy.deleting));

    if (v->turn == DC_GROUP_DONE)
        return false;
    if (v->copy.problem[0] || deleted)
        set_condition_message(
            p, v->copy.rejected ? "Refused" : "CopyFailed", "PVC %s cannot be %s: %s", v->name,
            o->is_move ? "moved" : "restored",
            v->copy.problem[0] ? v->copy.problem : "its new volume was deleted");
    else if (v->claim.is == DC_WR_FOREIGN_CLAIM)
        set_condition_message(p, "ClaimExists",
                              "another PVC named %s was created after the restore began",
                              v->name);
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
        set_condition_message(p, "NodeNotReady",
                              "node %s is not Ready, and its pods may still be writing",
                              o->lost_node);
    else if (o->unrelated_pod[0] && !o->stopped && has_resumed_copy(o))
        set_condition_message(p, "SourceInUse",
                              "pod %s uses a PVC, and would not stop with the target",
                              o->unrelated_pod);
    else
        return false;
    return true;
}

/* Returns true and sets the condition if there is a permanent problem. */
static bool report_permanent_problem(const struct dc_wr_observed *o, struct dc_wr_plan *p)
{
    for (size_t i = 0; i < o->n_volumes; i++)
        if (report_volume_problem(o, &o->volumes[i], p))
            return true;
    if (o->workload == DC_WR_FOREIGN)
        set_condition_message(
            p, "TargetExists",
            "a workload with the target's name was created after the restore began");
    else if (o->objection.reason)
        set_condition_message(p, o->objection.reason, "%s", o->objection.message);
    else if (o->limit_problem[0])
        set_condition_message(p, "KeptVolumesLimit", "%s", o->limit_problem);
    else if (o->revisions == DC_WR_REVISIONS_FOREIGN)
        set_condition_message(
            p, "Refused",
            "a ControllerRevision named in status.revisions exists with other content; delete "
            "it");
    else if (o->memory->verdict == DC_WR_INVALID)
        set_condition_message(p, "Refused",
                              "the API server rejected an object that the restore needs; %s",
                              o->memory->refusal);
    else if ((o->is_move || o->stopped) && o->memory->verdict == DC_WR_DENIED &&
             o->memory->role == DC_WR_ROLE_UNKNOWN)
        set_condition_message(p, "Refused",
                              "the API server rejected a request of the restore; %s",
                              o->memory->refusal);
    else if (o->checks.result == DC_STOP_WAIT && o->memory->has_stuck_pod)
        set_condition_message(p, "SourceInUse", "timed out: %s", o->checks.message);
    else if (needs_stop(o) && o->memory->stops >= DC_WR_STOPS_MAX)
        set_condition_message(
            p, "TargetRestarted",
            "the target was started again each time that it was stopped; pause the operator, "
            "autoscaler or GitOps tool that does so");
    else if (o->state.runs && !o->may_stop)
        set_condition_message(p, "TargetRuns",
                              "the target was started, and Decant may stop it only with "
                              "targetReadinessPolicy: StopTarget (--stop)");
    else if (o->blocking_pod[0] && o->memory->has_stuck_pod)
        set_condition_message(p, "SourceInUse",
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
        set_condition_message(p, NULL, ". PVC %s was deleted, but not by the move", deleted);
    else if (o->has_moved_groups)
        set_condition_message(p, NULL, PARTLY_MOVED);
    else if (!o->is_move || p->reason != o->objection.reason) /* That ends with a command. */
        set_condition_message(p, NULL, "%s", o->is_move ? NOT_MOVED : AS_BEFORE);
}

/* Waits or fails as the checks require. Returns false if they have passed. */
static bool plan_checks(const struct dc_wr_observed *o, struct dc_wr_plan *p)
{
    if (o->checks.result == DC_STOP_PROCEED)
        return false;
    if (o->checks.result == DC_STOP_REFUSE) {
        set_condition_message(p, o->checks.reason, "%s", o->checks.message);
        fail_before_replacing(o, p);
        return true;
    }
    p->polls = true;
    p->queued = o->checks.result == DC_STOP_QUEUE;
    set_condition_message(p, p->queued ? "Copying" : "InUse", "%s", o->checks.message);
    return true;
}

static void wait_for_pod(const struct dc_wr_observed *o, const char *pod, struct dc_wr_plan *p)
{
    p->polls = true;
    set_condition_message(
        p, "InUse",
        "waiting for pod %s, which uses the old volumes, to terminate. "
        "%s%s",
        pod,
        pod == o->unrelated_pod
            ? "It does not stop with the target: delete it, or stop its workload"
            : "If it does not terminate, delete it",
        o->replacing ? "" : GIVE_UP);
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
        set_condition_message(p, "Stopping", "the workload is being stopped");
    } else if (needs_stop(o)) {
        p->polls = true;
        set_condition_message(
            p, "TargetRestarted",
            "the target was started again each time that it was stopped; waiting for you to "
            "pause the operator, autoscaler or GitOps tool that does so. It is stopped again "
            "once a minute");
    } else if (o->blocking_pod[0]) {
        wait_for_pod(o, o->unrelated_pod[0] ? o->unrelated_pod : o->blocking_pod, p);
    } else if (o->state.runs && !o->may_stop) {
        p->polls = true;
        set_condition_message(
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
    set_condition_message(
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
    if (o->undo.phase == DC_WR_UNDO_SKIPPED)
        return drop_undo(o, p);
    if (!o->undo.wanted || (o->undo.ready && !o->undo.problem[0]))
        return false;
    set_condition_message(
        p, SNAPSHOTTING,
        "all volumes are copied; WorkloadSnapshot %s is being taken, so that the restore can "
        "be undone",
        o->undo.name);
    p->undo = DC_WR_UNDO_TAKING;
    if (o->undo.problem[0] && o->undo.required) {
        p->phase = DC_WR_FAILED;
        set_condition_message(p, "UndoFailed", "an undo snapshot is required, but %s%s",
                              o->undo.problem, o->has_moved_groups ? PARTLY_MOVED : AS_BEFORE);
    } else if (o->undo.problem[0]) {
        p->undo = DC_WR_UNDO_SKIPPED;
    } else if (!o->undo.outdated) {
        p->action = DC_WR_TAKE_UNDO;
    } else if (!drop_undo(o, p)) {
        p->polls = true;
    }
    return true;
}

/*
 * A PVC that has been deleted keeps its PV only for as long as a pod uses it. So the pods stop
 * after the restore has begun to replace the PVCs, which retains the old PVs first.
 */
static bool has_terminating_claim(const struct dc_wr_observed *o)
{
    for (size_t i = 0; i < o->n_volumes; i++)
        if (o->volumes[i].claim.is == DC_WR_OLD && o->volumes[i].claim.deleting)
            return !o->is_move && o->state.needs_stop;
    return false;
}

/* Returns false when the pods are gone, or must not be stopped yet. */
static bool plan_stop_before_replacing(const struct dc_wr_observed *o, struct dc_wr_plan *p)
{
    if (has_terminating_claim(o) ||
        (needs_stop(o) && !o->stopped && o->memory->verdict != DC_WR_PASSED))
        return false;
    return (needs_stop(o) && o->checks.result == DC_STOP_REFUSE && plan_checks(o, p)) ||
           plan_stop(o, p);
}

/*
 * Prepares to replace the PVCs once all copies are complete. The workload is stopped only after
 * a dry run shows that the restore can finish.
 */
static void plan_replacement(const struct dc_wr_observed *o, struct dc_wr_plan *p)
{
    bool passed = o->memory->verdict == DC_WR_PASSED;

    /* While a workload runs, it must be able to replace its pods. */
    p->fenced &= o->stopped || o->is_move;
    if (!o->stopped && plan_checks(o, p))
        return;
    if (o->workload == DC_WR_DELETING) {
        wait_for_deletion(p);
    } else if (o->unrelated_pod[0] && !o->stopped) {
        wait_for_pod(o, o->unrelated_pod, p);
    } else if (plan_stop_before_replacing(o, p) || plan_checks(o, p) ||
               ((!needs_stop(o) || has_terminating_claim(o)) && plan_undo(o, p))) {
        return;
    } else if (!passed) {
        p->action = DC_WR_DRY_RUN;
        set_condition_message(
            p,
            p->undo != DC_WR_UNDO_NONE ? SNAPSHOTTING
            : o->stopped               ? "Stopping"
                                       : "Copying",
            "all volumes are copied; checking that the remaining steps are allowed");
    } else {
        p->replacing = true;
        if (p->undo == DC_WR_UNDO_TAKING)
            p->undo = o->undo.ready ? DC_WR_UNDO_READY : DC_WR_UNDO_NONE;
        set_condition_message(p, "Replacing", "the new volumes are being bound to the PVCs");
    }
}

/* --- The workload --- */

static bool needs_start(const struct dc_wr_observed *o)
{
    return o->stopped && o->state.needs_start;
}

/* Lifts the fence and starts the workloads. Returns false once the stop is over. */
static bool plan_start(const struct dc_wr_observed *o, struct dc_wr_plan *p)
{
    p->fenced = false;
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
    return o->vm.unowned_state ? DC_WR_OWN_STATE : DC_WR_NO_ACTION;
}

static void report_success(const struct dc_wr_observed *o, struct dc_wr_plan *p)
{
    set_condition_message(p, "Complete",
                          o->is_move                         ? "the volumes are moved"
                          : o->workload == DC_WR_NO_WORKLOAD ? "the volumes are restored"
                                                             : "the workload is restored");
    if (o->warning)
        set_condition_message(p, NULL, ", but %s", o->warning);
    if (o->not_preserved)
        set_condition_message(p, NULL, ". Check the files, because %s", o->not_preserved);
    report_unrestored_pvcs(o, p);
    if (o->missing[0])
        set_condition_message(
            p, NULL,
            ". It needs objects that did not exist when the restore began: %s; create them",
            o->missing);
    if (o->undo.phase == DC_WR_UNDO_SKIPPED)
        set_condition_message(
            p, NULL,
            ". It cannot be undone without an administrator, who can bind the old PVs: %s",
            o->undo.problem);
}

static void plan_workload(const struct dc_wr_observed *o, struct dc_wr_plan *p)
{
    enum dc_wr_action action = find_definition_action(o);
    bool refused = o->memory->verdict == DC_WR_DENIED || o->memory->verdict == DC_WR_INVALID;

    if (o->workload == DC_WR_DELETING) {
        wait_for_deletion(p);
    } else if (o->workload == DC_WR_FOREIGN) {
        p->phase = DC_WR_FAILED;
        set_condition_message(
            p, "TargetExists",
            "all volumes are restored. A workload with the target's name was created during "
            "the restore, and its definition was left unchanged");
    } else if (action != DC_WR_NO_ACTION && refused && o->deleting) {
        p->phase = DC_WR_FAILED;
        set_condition_message(
            p, "Refused", "all volumes are restored, but the workload's definition is not; %s",
            o->memory->refusal);
    } else if (action != DC_WR_NO_ACTION) {
        p->action = action;
        p->stopped = o->stopped && action <= DC_WR_START;
        /* No pod may start on the restored data with the previous definition. */
        p->fenced = o->fenced && action < DC_WR_START && !refused;
        set_condition_message(
            p, "Definition",
            "all volumes are restored; restoring the definition of the workload");
    } else {
        p->phase = DC_WR_SUCCEEDED;
        p->stopped = false;
        report_success(o, p);
    }
}

/* --- The restore as a whole --- */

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
    report_copying(o, p);
    p->polls = true;
    if (o->stopped && !o->fenced) {
        (void)plan_start(o, p);
    } else if (are_checks_due(o) && plan_checks(o, p)) {
        p->fenced = false;
    } else if (!has_copies(o) && o->memory->verdict != DC_WR_PASSED) {
        p->action = DC_WR_DRY_RUN;
    } else if (!is_waiting(step) && !(o->fenced && needs_stop(o))) {
        /* A copy resumes after the evictions, because a refused one lifts the fence again. */
        p->action = DC_WR_STEP;
    } else if (o->fenced) {
        (void)plan_stop(o, p);
    } else {
        /* Until then, the workload can replace a pod that is evicted. */
        p->fenced = o->is_move && are_copies_provisioned(o);
    }
}

static void plan_claims(const struct dc_wr_observed *o, enum dc_wr_step step,
                        struct dc_wr_plan *p)
{
    const struct dc_wr_volume *lost = dc_wr_find_lost_volume(o);

    if (step == DC_WR_DONE && lost) {
        p->phase = DC_WR_FAILED;
        set_condition_message(
            p, DC_WR_VOLUME_LOST,
            "the new volume of PVC %s was deleted while the PVCs were being replaced. Some may "
            "be restored and others not, so the workload stays stopped; repeat the restore "
            "with --again (spec.replaceClaimUIDs), and then start the workload",
            lost->name);
    } else if (step == DC_WR_DONE && o->has_next_group) {
        p->advances_group = !plan_start(o, p) && !o->fenced;
        p->replacing = !p->advances_group;
    } else if (step == DC_WR_DONE) {
        p->fenced = false;
        plan_workload(o, p);
    } else if (step < DC_WR_DELETE_OLD || step > DC_WR_WAIT_FOR_FOREIGN || !plan_stop(o, p)) {
        p->action = is_waiting(step) ? DC_WR_NO_ACTION : DC_WR_STEP;
        p->polls = true;
        report_replacing(o, step, p);
    }
}

/*
 * Fails or waits if another restore conflicts. Returns false if this one may proceed. If both
 * are already replacing PVCs, the second waits for the first.
 */
static bool plan_for_conflict(const struct dc_wr_observed *o, struct dc_wr_plan *p)
{
    if (o->conflict.snapshot && !o->replacing) {
        set_condition_message(p, "Copying",
                              "waiting until WorkloadSnapshot %s has copied the volumes",
                              o->conflict.snapshot);
        return true;
    }
    if (!o->conflict.name[0] || (o->replacing && !o->conflict.is_first))
        return false;
    if (o->conflict.is_first && !o->replacing) {
        p->phase = DC_WR_FAILED;
        set_condition_message(
            p, "RestoreInProgress",
            "WorkloadRestore %s is restoring the same target or PVCs; create this one again "
            "when it is complete",
            o->conflict.name);
    } else {
        p->polls = true;
        set_condition_message(p, o->replacing ? "Replacing" : "Copying",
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
    p->step = find_step(o);
    if (!o->replacing && o->memory->role == DC_WR_ROLE_MISSING) {
        /* Otherwise a RoleBinding could roll the workload back days later. */
        p->phase = DC_WR_FAILED;
        set_condition_message(p, "PermissionDenied", DC_WR_NOTHING_CHANGED "%s",
                              o->memory->refusal);
    } else if (!o->replacing && report_permanent_problem(o, p)) {
        fail_before_replacing(o, p);
    } else if (!o->has_finalizer && !o->deleting) {
        p->action = DC_WR_ADD_FINALIZER;
    } else if (o->replacing) {
        plan_claims(o, p->step, p);
    } else if (o->revisions == DC_WR_REVISIONS_MISSING) {
        /* KubeVirt rejects even a dry run if the VM's ControllerRevisions are missing. */
        p->action = DC_WR_CREATE_REVISIONS;
        report_copying(o, p);
    } else if (p->step == DC_WR_COMPLETE || o->n_volumes == 0) {
        plan_replacement(o, p);
    } else {
        plan_copies(o, p->step, p);
    }
    if (p->action != DC_WR_NO_ACTION && p->action != DC_WR_ADD_FINALIZER)
        report_api_error(o, p);
}

/* Takes the current group out of the undo snapshot. Returns false when that is done. */
static bool revert_undo(const struct dc_wr_observed *o, struct dc_wr_plan *p)
{
    if (!o->has_moved_groups) {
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
 * Rolls back a restore that failed, or that was deleted before it replaced anything. In a
 * terminating namespace only the PVs are cleaned up, because the permissions for the rest are
 * gone.
 */
static void plan_rollback(const struct dc_wr_observed *o, struct dc_wr_plan *p)
{
    /* Kubernetes deletes the temporary PVCs with the restore or the namespace. */
    bool leaves_copies =
        o->namespace_deleting || (o->deleting && o->memory->verdict == DC_WR_DENIED);

    p->step = find_step(o);
    p->fenced = false;
    if (!o->replacing && revert_undo(o, p))
        return;
    if (!o->namespace_deleting && plan_start(o, p))
        return;
    p->stopped = false;
    if (p->step != DC_WR_DONE)
        p->action = DC_WR_STEP;
    else if (!leaves_copies && has_copies(o))
        p->action = DC_WR_DISCARD;
    else if (o->has_finalizer)
        p->action = DC_WR_REMOVE_FINALIZER;
}

void dc_wr_plan_next(const struct dc_wr_observed *o, struct dc_wr_plan *ret)
{
    *ret = (struct dc_wr_plan){.phase = o->phase,
                               .replacing = o->replacing,
                               .stopped = o->stopped,
                               .fenced = o->fenced,
                               .undo = o->undo.phase};
    set_condition_message(ret, o->reason, "%s", o->message);
    if (o->workload == DC_WR_WORKLOAD_UNKNOWN || o->revisions == DC_WR_REVISIONS_UNKNOWN ||
        find_step(o) == DC_WR_STEP_UNKNOWN)
        return;
    if (o->phase == DC_WR_NEW) {
        ret->action = o->deleting ? DC_WR_NO_ACTION : DC_WR_BEGIN;
    } else if (o->phase == DC_WR_SUCCEEDED) {
        ret->action = o->has_finalizer ? DC_WR_REMOVE_FINALIZER : DC_WR_NO_ACTION;
    } else if (dc_wr_is_rolling_back(o)) {
        plan_rollback(o, ret);
    } else if (o->namespace_deleting) {
        ret->phase = DC_WR_FAILED;
        set_condition_message(ret, "NamespaceDeleted", "the namespace is being deleted");
    } else {
        plan_progress(o, ret);
    }
}
