// SPDX-License-Identifier: Apache-2.0
/* datavolumes/decisions.c - chooses the next action of a DataVolume, and its stage. */
#include "datavolumes/decisions.h"

#include <string.h>

#include "datavolumes/failure.h"

/* --- Choosing the action --- */

bool dc_dv_is_mirrored(const struct dc_dv_observed *o)
{
    if (o->claim.owner == DC_DV_NO_CLAIM)
        return o->population.phase != DC_PHASE_NONE;
    return o->claim.owner == DC_DV_OWN || o->pre_populated;
}

bool dc_dv_lacks_origin(const struct dc_dv_observed *o)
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
    if (dc_dv_lacks_origin(o) || o->size == DC_DV_SIZE_OF_ORIGIN ||
        o->size == DC_DV_SIZE_UNREPORTED || o->lacks_class || o->class_without_modes)
        return o->lacks_labels && o->origin_local ? DC_DV_LABEL : DC_DV_REST;
    if (!o->source_exists && !o->source_given)
        return DC_DV_CREATE_SOURCE;
    return o->size == DC_DV_SIZE_KNOWN ? DC_DV_CREATE_CLAIM : DC_DV_REST;
}

enum dc_dv_action dc_dv_choose_action(const struct dc_dv_observed *o)
{
    if (o->deleting || o->claim.deleting)
        return DC_DV_REST;
    if (dc_dv_is_mirrored(o) && !o->claim.bound && !o->claim.lost && dc_dv_is_retried(o))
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

/* --- Choosing the stage --- */

bool dc_dv_lacks_size(const struct dc_dv_observed *o)
{
    return o->claim.owner == DC_DV_NO_CLAIM && !o->pre_populated &&
           (o->size == DC_DV_SIZE_OF_ORIGIN || o->size == DC_DV_SIZE_UNREPORTED);
}

bool dc_dv_has_problem(const struct dc_dv_observed *o)
{
    return o->population.phase == DC_PHASE_Failed ||
           (o->population.last_error[0] &&
            strcmp(o->population.last_error, o->population.message) == 0);
}

static enum dc_dv_step mirror_population(const struct dc_dv_observed *o)
{
    if (dc_dv_has_problem(o) && dc_dv_cannot_read(o))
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
enum dc_dv_step dc_dv_choose_step(const struct dc_dv_observed *o)
{
    enum dc_dv_step step;

    if (dc_dv_lacks_size(o) && o->size == DC_DV_SIZE_UNREPORTED)
        return DC_DV_FAILED;
    if (o->claim.owner == DC_DV_NO_CLAIM && !dc_dv_is_mirrored(o))
        return o->before <= DC_DV_RUNNING ? o->before : DC_DV_PENDING;
    if (!dc_dv_is_mirrored(o) || o->claim.deleting)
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
