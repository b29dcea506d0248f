// SPDX-License-Identifier: Apache-2.0
/* datavolumes/plan.c - the phase, conditions and events of a DataVolume. */
#include "datavolumes/plan.h"

#include <stdio.h>
#include <string.h>

#include "datavolumes/decisions.h"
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

/* --- Computing the status --- */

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
    return waits_for_source(o) ||
           (o->missing && (dc_dv_lacks_origin(o) || dc_dv_lacks_size(o)) &&
            o->reference.state != DC_DV_REFERENCE_FORBIDDEN);
}

static void report_no_claim(const struct dc_dv_observed *o, struct dc_planned_condition *c)
{
    if (lacks_modes(o) && o->class_without_modes)
        dc_plan_condition(
            c, false, "ErrClaimNotValid",
            "StorageProfile %s provides no accessModes for this PVC, and the StorageClass's "
            "provisioner has no CSIDriver object. Set spec.claimPropertySets in the profile",
            o->class_without_modes);
    else if (lacks_modes(o))
        dc_plan_condition(
            c, false, "ErrClaimNotValid",
            "waiting for the StorageClass (or a default one) to be created: its StorageProfile "
            "provides the accessModes and volumeMode that spec.storage omits");
    else
        dc_plan_condition(c, false, "NotFound", "No PVC found%s",
                          o->pre_populated
                              ? "; waiting for a restore to create it, because of the "
                                "annotation cdi.kubevirt.io/storage.prePopulated"
                              : "");
}

/* Compute the Bound condition, which virt-controller checks for ErrExceededQuota. */
static void plan_bound(const struct dc_dv_observed *o, struct dc_planned_condition *c)
{
    if (!dc_dv_is_mirrored(o) && o->refusal.kind != DC_DV_ACCEPTED)
        dc_plan_condition(
            c, false, o->refusal.kind == DC_DV_QUOTA ? "ErrExceededQuota" : "ErrClaimNotValid",
            "%s", o->refusal.message);
    else if (lacks_source(o))
        dc_plan_condition(c, false, DC_DV_WITHOUT_SOURCE, "The source %s %s doesn't exist%s%s",
                          o->missing_snapshot ? "snapshot" : "pvc", o->missing,
                          o->reference.message[0] ? "; " : "", o->reference.message);
    else if (dc_dv_lacks_origin(o))
        dc_plan_condition(c, false,
                          o->reference.state == DC_DV_REFERENCE_WAITS ? "DataSourceNotReady"
                                                                      : "DataSourceNotAllowed",
                          "%s", o->reference.message);
    else if (dc_dv_lacks_size(o) && o->size == DC_DV_SIZE_UNREPORTED)
        dc_plan_condition(
            c, false, "ErrClaimNotValid",
            "%s; create the DataVolume again with spec.storage.resources.requests.storage",
            o->source == DC_DV_CLONE
                ? "the VolumeSnapshot does not report its size, and its PVC has been deleted"
                : "the size of the image is not known until it is read");
    else if (dc_dv_lacks_size(o))
        dc_plan_condition(
            c, false, "CloneSourceNotBound",
            "spec.storage has no size, so Decant needs that of the clone's source. "
            "Waiting until the source exists and has a volume");
    else if (o->claim.owner == DC_DV_NO_CLAIM)
        report_no_claim(o, c);
    else if (!dc_dv_is_mirrored(o) && o->claim.owner == DC_DV_FOREIGN)
        dc_plan_condition(c, false, "ErrResourceExists",
                          "the PVC %s already exists and does not belong to this DataVolume; "
                          "delete one of them, or annotate the DataVolume with "
                          "cdi.kubevirt.io/allowClaimAdoption=true to use the PVC as it is",
                          o->name);
    else if (o->claim.lost)
        dc_plan_condition(
            c, false, "ClaimLost",
            "PVC %s has lost its PV and the data on it. Delete the PVC to populate a new one",
            o->name);
    else if (o->claim.bound)
        dc_plan_condition(c, true, "Bound", "PVC %s Bound", o->name);
    else
        dc_plan_condition(c, false, "Pending", "PVC %s Pending", o->name);
}

/*
 * Compute the Running condition. Clients match its reasons, except those copied from the
 * Population.
 */
static void plan_running(const struct dc_dv_observed *o, enum dc_dv_step step,
                         struct dc_planned_condition *c)
{
    char failure[DC_DV_TEXT_SIZE];

    dc_dv_describe_failure(o, failure);
    if (step == DC_DV_SUCCEEDED)
        dc_plan_condition(c, false, "Completed", "%s", completed[o->source]);
    else if (!dc_dv_is_mirrored(o))
        dc_plan_condition(c, false, "", "%s", "");
    else if (dc_dv_has_problem(o) && !waits_for_source(o) && !is_source_busy(o))
        dc_plan_condition(c, false, dc_dv_failure_reason(o), "%s", failure);
    else if (step == DC_DV_RUNNING && o->population.phase >= DC_PHASE_Filling)
        dc_plan_condition(c, true, "Pod is running", "the volume is being populated");
    else
        dc_plan_condition(c, false, o->population.reason, "%s", o->population.message);
}

/* Compute the Ready condition, with a reason only where CDI sets one. */
static void plan_ready(const struct dc_dv_observed *o, struct dc_dv_plan *p)
{
    bool quota = !dc_dv_is_mirrored(o) && o->refusal.kind == DC_DV_QUOTA;

    if (quota || lacks_source(o) || lacks_modes(o))
        dc_plan_condition(&p->ready, false, p->bound.reason, "%s", p->bound.message);
    else
        dc_plan_condition(&p->ready, p->step == DC_DV_SUCCEEDED,
                          p->running.is ? "TransferRunning" : "", "%s", "");
}

static void plan_event(const struct dc_dv_observed *o, struct dc_dv_plan *p)
{
    bool refused = !dc_dv_is_mirrored(o) &&
                   (o->refusal.kind != DC_DV_ACCEPTED || dc_dv_lacks_origin(o) ||
                    dc_dv_lacks_size(o) || lacks_modes(o) || o->claim.owner == DC_DV_FOREIGN);

    p->event_message = p->running.message;
    p->warning = true;
    if (refused || o->claim.lost) {
        p->event = o->claim.lost ? "ErrClaimLost" : p->bound.reason;
        p->event_message = p->bound.message;
        if (strcmp(p->bound.reason, DC_DV_WITHOUT_SOURCE) == 0) {
            p->event = dc_dv_lacks_origin(o) ? "DataSourceNotReady" : "CloneSourceNotBound";
            p->cdi_events[0] = p->bound.reason;
        }
    } else if (p->step != DC_DV_SUCCEEDED && dc_dv_is_mirrored(o) && dc_dv_has_problem(o)) {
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

    return o->retries + (dc_dv_is_mirrored(o) && o->population.attempt > usual
                             ? o->population.attempt - usual
                             : 0);
}

void dc_dv_plan_next(const struct dc_dv_observed *o, struct dc_dv_plan *ret)
{
    const char *progress = o->population.progress;

    *ret = (struct dc_dv_plan){.action = dc_dv_choose_action(o), .step = dc_dv_choose_step(o)};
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
