// SPDX-License-Identifier: Apache-2.0
/*
 * datavolumes/plan.c - the next action of a DataVolume, its phase, its conditions and its
 * events.
 */
#include "datavolumes/plan.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "datavolumes/failure.h"

/* --- Phases --- */

static const char *const phases[][DC_DV_STEPS] = {
    [DC_DV_IMPORT] = {"Pending", "PendingPopulation", "ImportScheduled", "ImportInProgress",
                      "Succeeded", "Failed"},
    [DC_DV_CLONE] = {"Pending", "PendingPopulation", "CloneScheduled", "CloneInProgress",
                     "Succeeded", "Failed"},
    [DC_DV_UPLOAD] = {"Pending", "PendingPopulation", "UploadScheduled", "UploadReady",
                      "Succeeded", "Failed"},
};

static const char *const events[][DC_DV_STEPS] = {
    [DC_DV_IMPORT] = {NULL, "PendingPopulation", "ImportScheduled", "ImportInProgress",
                      "ImportSucceeded", "ImportFailed"},
    [DC_DV_CLONE] = {NULL, "PendingPopulation", "CloneScheduled", "CloneInProgress",
                     "CloneSucceeded", "CloneFailed"},
    [DC_DV_UPLOAD] = {NULL, "PendingPopulation", "UploadScheduled", "UploadReady",
                      "UploadSucceeded", "UploadFailed"},
};

static const char *const completed[] = {[DC_DV_IMPORT] = "Import Complete",
                                        [DC_DV_CLONE] = "Clone Complete",
                                        [DC_DV_UPLOAD] = "Upload Complete"};

const char *dc_dv_phase(enum dc_dv_source source, enum dc_dv_step step)
{
    return phases[source][step];
}

enum dc_dv_step dc_dv_step_of(const char *phase)
{
    for (unsigned source = DC_DV_IMPORT; source <= DC_DV_UPLOAD; source++)
        for (unsigned step = 0; step < DC_DV_STEPS; step++)
            if (strcmp(phases[source][step], phase) == 0)
                return (enum dc_dv_step)step;
    return DC_DV_PENDING;
}

/* --- Choosing the action --- */

/* Whether the Population belongs to this DataVolume, so that the status should mirror it. */
static bool is_mirrored(const struct dc_dv_observed *o)
{
    if (o->claim.owner == DC_DV_NO_CLAIM)
        return o->population.phase != DC_PHASE_NONE;
    return o->claim.owner == DC_DV_OWN || o->pre_populated;
}

/* Whether the PVC cannot be created because sourceRef is unresolved or forbidden. */
static bool lacks_origin(const struct dc_dv_observed *o)
{
    return o->claim.owner == DC_DV_NO_CLAIM && !o->pre_populated &&
           (o->reference.state == DC_DV_REFERENCE_WAITS ||
            o->reference.state == DC_DV_REFERENCE_FORBIDDEN);
}

static bool is_filled(const struct dc_dv_observed *o)
{
    return o->claim.bound && !o->claim.unverified;
}

/*
 * Whether the clone source's labels may be copied. In earlier phases, access to another
 * namespace may not have been granted yet.
 */
static bool may_read_source(const struct dc_dv_observed *o)
{
    return o->origin_local || is_filled(o) || o->population.phase == DC_PHASE_Provisioning ||
           o->population.phase == DC_PHASE_Filling ||
           strcmp(o->population.reason, "WaitForFirstConsumer") == 0;
}

static enum dc_dv_action plan_new_claim(const struct dc_dv_observed *o)
{
    if (o->pre_populated)
        return DC_DV_REST;
    /*
     * A rejected PVC may wait for days, by which time the old image may be deleted. Recreate
     * the Clone for the current one.
     */
    if (o->reference.state == DC_DV_REFERENCE_CHANGED && o->refusal.kind != DC_DV_ACCEPTED)
        return DC_DV_DELETE_SOURCE;
    if (lacks_origin(o) || o->size == DC_DV_SIZE_OF_ORIGIN ||
        o->size == DC_DV_SIZE_UNREPORTED || o->lacks_class || o->class_without_modes)
        return o->lacks_labels && o->origin_local ? DC_DV_LABEL : DC_DV_REST;
    if (!o->source_exists && !o->source_given)
        return DC_DV_CREATE_SOURCE;
    return o->size == DC_DV_SIZE_KNOWN ? DC_DV_CREATE_CLAIM : DC_DV_REST;
}

static enum dc_dv_action plan_action(const struct dc_dv_observed *o)
{
    if (o->deleting || o->claim.deleting)
        return DC_DV_REST;
    if (is_mirrored(o) && !o->claim.bound && !o->claim.lost && dc_dv_is_retried(o))
        return dc_dv_retry_wait_ms(o) > 0 ? DC_DV_PAUSE : DC_DV_RETRY;
    switch (o->claim.owner) {
    case DC_DV_NO_CLAIM:
        return plan_new_claim(o);
    case DC_DV_ADOPTABLE:
        return o->lacks_finalizer ? DC_DV_ADD_FINALIZER : DC_DV_ADOPT_CLAIM;
    case DC_DV_OWN:
        if (o->claim.prunable)
            return DC_DV_UNMARK_CLAIM;
        if (o->claim.bound && o->lacks_finalizer)
            return DC_DV_ADD_FINALIZER;
        if (o->lacks_labels && may_read_source(o))
            return DC_DV_LABEL;
        if (is_filled(o) && o->lacks_annotations)
            return DC_DV_ANNOTATE;
        return is_filled(o) && !o->claim.held && o->source_exists && !o->source_stays
                   ? DC_DV_DELETE_SOURCE
                   : DC_DV_REST;
    case DC_DV_FOREIGN:
        break;
    }
    return DC_DV_REST;
}

/* --- Computing the status --- */

/* Whether the PVC cannot be created because its size is unknown. */
static bool lacks_size(const struct dc_dv_observed *o)
{
    return o->claim.owner == DC_DV_NO_CLAIM && !o->pre_populated &&
           (o->size == DC_DV_SIZE_OF_ORIGIN || o->size == DC_DV_SIZE_UNREPORTED);
}

static bool lacks_modes(const struct dc_dv_observed *o)
{
    return o->claim.owner == DC_DV_NO_CLAIM && !o->pre_populated &&
           (o->lacks_class || o->class_without_modes);
}

/*
 * Whether the clone's source is only in use or not ready yet. That must not get the reason
 * Error, which KubeVirt shows as DataVolumeError.
 */
static bool is_source_busy(const struct dc_dv_observed *o)
{
    const char *reason = o->population.reason;

    /* CloneSourceNotFound is stale if the source has just been created. */
    return strcmp(reason, "CloneSourceInUse") == 0 ||
           (!o->origin_broken && !o->source_given && !o->missing &&
            (strcmp(reason, "CloneSourceNotFound") == 0 ||
             strcmp(reason, "CloneSourceNotBound") == 0 ||
             strcmp(reason, "SnapshotNotReady") == 0));
}

/* Whether the PVC exists, and is waiting for a clone source that does not. */
static bool waits_for_source(const struct dc_dv_observed *o)
{
    return o->missing && o->claim.owner == DC_DV_OWN && !o->claim.bound &&
           o->population.phase == DC_PHASE_Pending;
}

static bool lacks_source(const struct dc_dv_observed *o)
{
    return waits_for_source(o) || (o->missing && (lacks_origin(o) || lacks_size(o)) &&
                                   o->reference.state != DC_DV_REFERENCE_FORBIDDEN);
}

/*
 * Whether the Population's message is an error: it has failed, or the message equals its
 * lastError.
 */
static bool has_problem(const struct dc_dv_observed *o)
{
    return o->population.phase == DC_PHASE_Failed ||
           (o->population.last_error[0] &&
            strcmp(o->population.last_error, o->population.message) == 0);
}

static enum dc_dv_step mirror_population(const struct dc_dv_observed *o)
{
    if (has_problem(o) && dc_dv_cannot_read(o))
        return DC_DV_RUNNING;
    switch (o->population.phase) {
    case DC_PHASE_NONE:
        /*
         * A PVC without a Decant source may be waiting for the VM's pod, which KubeVirt starts
         * only in the phase PendingPopulation.
         */
        return o->claim.provided ? DC_DV_WAITING : DC_DV_PENDING;
    case DC_PHASE_Pending:
        return strcmp(o->population.reason, "WaitForFirstConsumer") == 0 ? DC_DV_WAITING
                                                                         : DC_DV_SCHEDULED;
    case DC_PHASE_Resolving:
    case DC_PHASE_Provisioning:
        return DC_DV_SCHEDULED;
    case DC_PHASE_Filling:
        return o->source == DC_DV_UPLOAD && !o->upload_ready ? DC_DV_SCHEDULED : DC_DV_RUNNING;
    case DC_PHASE_Rebinding:
    case DC_PHASE_Succeeded: /* The PVC has not been seen as Bound yet. */
        return DC_DV_RUNNING;
    case DC_PHASE_Failed:
        break;
    }
    return DC_DV_FAILED;
}

/*
 * Choose the stage. Clients mistake a phase that goes backwards for a new DataVolume, so a
 * restarted import stays in progress. The exception is PendingPopulation, the only phase in
 * which KubeVirt starts the pod that the PVC waits for.
 */
static enum dc_dv_step plan_step(const struct dc_dv_observed *o)
{
    enum dc_dv_step step;

    if (lacks_size(o) && o->size == DC_DV_SIZE_UNREPORTED)
        return DC_DV_FAILED;
    if (o->claim.owner == DC_DV_NO_CLAIM && !is_mirrored(o))
        return o->before <= DC_DV_RUNNING ? o->before : DC_DV_PENDING;
    if (!is_mirrored(o) || o->claim.deleting)
        return DC_DV_PENDING;
    if (o->claim.lost || o->claim.unfilled)
        return DC_DV_FAILED;
    if (is_filled(o) || (o->claim.bound && o->before == DC_DV_SUCCEEDED))
        return DC_DV_SUCCEEDED;
    step = mirror_population(o);
    if (step == DC_DV_WAITING && o->population.phase == DC_PHASE_Pending)
        return step;
    return o->before <= DC_DV_RUNNING && step < o->before ? o->before : step;
}

__attribute__((format(printf, 4, 5))) static void set_condition(struct dc_dv_condition *c,
                                                                bool is, const char *reason,
                                                                const char *fmt, ...)
{
    va_list args;

    c->is = is;
    c->reason = reason;
    va_start(args, fmt);
    (void)vsnprintf(c->message, sizeof c->message, fmt, args);
    va_end(args);
}

static void report_no_claim(const struct dc_dv_observed *o, struct dc_dv_condition *c)
{
    if (lacks_modes(o) && o->class_without_modes)
        set_condition(
            c, false, "ErrClaimNotValid",
            "StorageProfile %s provides no accessModes for this PVC, and the provisioner of "
            "the class has no CSIDriver object: set spec.claimPropertySets in the profile",
            o->class_without_modes);
    else if (lacks_modes(o))
        set_condition(
            c, false, "ErrClaimNotValid",
            "waiting for the StorageClass (or a default one) to be created: its StorageProfile "
            "provides the accessModes and volumeMode that spec.storage omits");
    else
        set_condition(c, false, "NotFound", "No PVC found%s",
                      o->pre_populated
                          ? "; waiting for a restore to create it, as the annotation "
                            "cdi.kubevirt.io/storage.prePopulated asks"
                          : "");
}

/* Compute the Bound condition, which virt-controller checks for ErrExceededQuota. */
static void plan_bound(const struct dc_dv_observed *o, struct dc_dv_condition *c)
{
    if (!is_mirrored(o) && o->refusal.kind != DC_DV_ACCEPTED)
        set_condition(c, false,
                      o->refusal.kind == DC_DV_QUOTA ? "ErrExceededQuota" : "ErrClaimNotValid",
                      "%s", o->refusal.message);
    else if (lacks_source(o))
        set_condition(c, false, DC_DV_WITHOUT_SOURCE, "The source %s %s doesn't exist%s%s",
                      o->missing_snapshot ? "snapshot" : "pvc", o->missing,
                      o->reference.message[0] ? "; " : "", o->reference.message);
    else if (lacks_origin(o))
        set_condition(c, false,
                      o->reference.state == DC_DV_REFERENCE_WAITS ? "DataSourceNotReady"
                                                                  : "DataSourceNotAllowed",
                      "%s", o->reference.message);
    else if (lacks_size(o) && o->size == DC_DV_SIZE_UNREPORTED)
        set_condition(
            c, false, "ErrClaimNotValid",
            "%s; create the DataVolume again with spec.storage.resources.requests.storage",
            o->source == DC_DV_CLONE
                ? "the VolumeSnapshot does not report its size, and its PVC is gone"
                : "the size of the image is not known until it is read");
    else if (lacks_size(o))
        set_condition(c, false, "CloneSourceNotBound",
                      "waiting for the source of the clone, because spec.storage has no size: "
                      "it does not exist yet, or has no volume");
    else if (o->claim.owner == DC_DV_NO_CLAIM)
        report_no_claim(o, c);
    else if (!is_mirrored(o) && o->claim.owner == DC_DV_FOREIGN)
        set_condition(c, false, "ErrResourceExists",
                      "the PVC %s already exists and does not belong to this DataVolume; "
                      "delete one of them, or annotate the DataVolume with "
                      "cdi.kubevirt.io/allowClaimAdoption=true to use the PVC as it is",
                      o->name);
    else if (o->claim.lost)
        set_condition(c, false, "ClaimLost",
                      "the PVC %s lost its volume, and the data with it; delete the PVC to "
                      "populate a new one",
                      o->name);
    else if (o->claim.bound)
        set_condition(c, true, "Bound", "PVC %s Bound", o->name);
    else
        set_condition(c, false, "Pending", "PVC %s Pending", o->name);
}

/*
 * Compute the Running condition. Clients match its reasons, except those copied from the
 * Population.
 */
static void plan_running(const struct dc_dv_observed *o, enum dc_dv_step step,
                         struct dc_dv_condition *c)
{
    char failure[DC_DV_TEXT_SIZE];

    dc_dv_describe_failure(o, failure);
    if (step == DC_DV_SUCCEEDED)
        set_condition(c, false, "Completed", "%s", completed[o->source]);
    else if (!is_mirrored(o))
        set_condition(c, false, "", "%s", "");
    else if (has_problem(o) && !waits_for_source(o) && !is_source_busy(o))
        set_condition(c, false, dc_dv_failure_reason(o), "%s", failure);
    else if (step == DC_DV_RUNNING && o->population.phase >= DC_PHASE_Filling)
        set_condition(c, true, "Pod is running", "the volume is being populated");
    else
        set_condition(c, false, o->population.reason, "%s", o->population.message);
}

/* Compute the Ready condition, with a reason only where CDI sets one. */
static void plan_ready(const struct dc_dv_observed *o, struct dc_dv_plan *p)
{
    bool quota = !is_mirrored(o) && o->refusal.kind == DC_DV_QUOTA;

    if (quota || lacks_source(o) || lacks_modes(o))
        set_condition(&p->ready, false, p->bound.reason, "%s", p->bound.message);
    else
        set_condition(&p->ready, p->step == DC_DV_SUCCEEDED,
                      p->running.is ? "TransferRunning" : "", "%s", "");
}

static void plan_event(const struct dc_dv_observed *o, struct dc_dv_plan *p)
{
    bool refused =
        !is_mirrored(o) && (o->refusal.kind != DC_DV_ACCEPTED || lacks_origin(o) ||
                            lacks_size(o) || lacks_modes(o) || o->claim.owner == DC_DV_FOREIGN);

    p->event_message = p->running.message;
    p->warning = true;
    if (refused || o->claim.lost) {
        p->event = o->claim.lost ? "ErrClaimLost" : p->bound.reason;
        p->event_message = p->bound.message;
        if (strcmp(p->bound.reason, DC_DV_WITHOUT_SOURCE) == 0) {
            p->event = lacks_origin(o) ? "DataSourceNotReady" : "CloneSourceNotBound";
            p->cdi_events[0] = p->bound.reason;
        }
    } else if (p->step != DC_DV_SUCCEEDED && is_mirrored(o) && has_problem(o)) {
        p->event = o->population.reason;
        if (!is_source_busy(o))
            p->cdi_events[0] = waits_for_source(o) ? DC_DV_WITHOUT_SOURCE : p->running.reason;
        if (p->step == DC_DV_FAILED)
            p->cdi_events[1] =
                dc_dv_is_small_clone(o) ? "CloneValidationFailed" : events[o->source][p->step];
    } else {
        p->event = events[o->source][p->step];
        p->warning = false;
    }
}

/*
 * Compute restartCount. An upload normally takes two attempts, since the first only waits for
 * the client, without a volume.
 */
static int64_t count_restarts(const struct dc_dv_observed *o)
{
    const int64_t usual = o->source == DC_DV_UPLOAD ? 2 : 1;

    return o->retries + (is_mirrored(o) && o->population.attempt > usual
                             ? o->population.attempt - usual
                             : 0);
}

void dc_dv_plan_next(const struct dc_dv_observed *o, struct dc_dv_plan *ret)
{
    const char *progress = o->population.progress;

    *ret = (struct dc_dv_plan){.action = plan_action(o), .step = plan_step(o)};
    if (ret->action == DC_DV_PAUSE)
        ret->wait_ms = dc_dv_retry_wait_ms(o);
    ret->progress = ret->step == DC_DV_SUCCEEDED ? (o->pre_populated ? "N/A" : "100.0%")
                    : ret->step == DC_DV_RUNNING && progress[0] ? progress
                                                                : "N/A";
    ret->restarts = count_restarts(o);
    plan_bound(o, &ret->bound);
    plan_running(o, ret->step, &ret->running);
    plan_ready(o, ret);
    plan_event(o, ret);
}
