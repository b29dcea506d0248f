// SPDX-License-Identifier: Apache-2.0
/* plan/plan_provision.c - gets the temporary PVC bound to a suitable PV, or discards it. */
#include <inttypes.h>

#include "base/num.h"
#include "plan/steps.h"

/* How long a deleted temporary PVC may remain in the cache of kube-controller-manager. */
#define UNHELD_MS 5000u

/*
 * Whether the PV must be set to Retain because it contains somebody else's files. They must
 * survive even if the temporary PVC is deleted while Decant is not running.
 */
static bool must_protect_files(const struct dc_observed *o)
{
    return plan_text_equals(o->temporary_pvc.failed_reason, dc_err_reason(DC_NOT_EMPTY)) &&
           plan_text_equals(o->volume.claim_uid, o->temporary_pvc.uid) && !o->volume.kept &&
           !o->volume.retain;
}

/*
 * Reports a permanent failure until the user requests a retry. plan_discard_outdated() handles
 * a changed source.
 */
static bool handle_failed(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_temporary_pvc *p = &o->temporary_pvc;

    if (!plan_text_equals(o->claim.retry, p->retry) || p->failure_is_temporary) {
        plan_report(a, DC_PHASE_Pending, DC_EVENT_NORMAL, "StartingOver",
                    p->failure_is_temporary
                        ? "starting over, because the error may have been temporary"
                        : "starting over, because a retry was requested");
        return plan_start_over(o, a);
    }
    plan_report(a, DC_PHASE_Failed, DC_EVENT_WARNING, p->failed_reason, "%s",
                p->failed_message);
    if (p->failed_error)
        plan_add_error(a, p->failed_error, p->failed_cause);
    if (must_protect_files(o))
        return plan_choose_action(a, DC_ACT_RECLAIM_RETAIN);
    if (plan_drop_pods(o, a) || plan_detach(o, a))
        return true;
    return plan_drop_clone_objects(o, a);
}

/* Fails before anything is written if the new PV could not be bound to the user's PVC. */
static bool reject_mismatched_volume(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_volume *v = &o->volume;
    char has[DC_SIZE_TEXT], wants[DC_SIZE_TEXT];

    if (v->capacity_bytes < o->claim.request_bytes) {
        plan_report(a, DC_PHASE_Failed, DC_EVENT_WARNING, "VolumeTooSmall",
                    "the driver provisioned PV %s with %s, but the PVC requests %s, so they "
                    "cannot be bound; request a size that the driver supports",
                    o->temporary_pvc.volume_name, dc_size_text(v->capacity_bytes, has),
                    dc_size_text(o->claim.request_bytes, wants));
    } else if (v->block != o->claim.block) {
        plan_report(a, DC_PHASE_Failed, DC_EVENT_WARNING, "VolumeModeMismatch",
                    "the driver provisioned PV %s with a different volumeMode than the PVC's, "
                    "so they cannot be bound",
                    o->temporary_pvc.volume_name);
        plan_advise_owner(
            o, a, "; recreate the PVC with a StorageClass that supports its volumeMode");
    } else if (!plan_text_equals(v->attributes, o->claim.attributes)) {
        plan_report(a, DC_PHASE_Failed, DC_EVENT_WARNING, "AttributesClassMismatch",
                    "PV %s has volumeAttributesClassName \"%s\", but the PVC requests \"%s\", "
                    "so they cannot be bound",
                    o->temporary_pvc.volume_name, v->attributes, o->claim.attributes);
        plan_advise_owner(
            o, a,
            "; recreate the PVC with a class that the driver and its provisioner support");
    } else {
        return false;
    }
    return plan_choose_action(a, DC_ACT_RECORD_FAILED);
}

static bool check_bound(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_temporary_pvc *p = &o->temporary_pvc;
    const struct dc_obs_volume *v = &o->volume;

    if (!v->exists) {
        plan_report(a, DC_PHASE_Provisioning, DC_EVENT_NONE, "Provisioning",
                    "waiting for PV %s to appear", p->volume_name);
        return plan_choose_action(a, DC_ACT_REST);
    }
    if (v->deleting) {
        plan_report(
            a, DC_PHASE_Pending, DC_EVENT_WARNING, "VolumeDeleted",
            "PV %s was deleted while it was being populated; starting over with another one",
            p->volume_name);
        return plan_discard(o, a);
    }
    if (!plan_text_equals(v->claim_uid, p->uid)) {
        plan_report(a, DC_PHASE_Failed, DC_EVENT_WARNING, "VolumeTaken",
                    "PV %s was bound to another PVC (uid %s) while it was being populated",
                    p->volume_name, plan_has_text(v->claim_uid) ? v->claim_uid : "none");
        plan_advise_owner(o, a, "; delete the PVC and create it again");
        return plan_drop_pods(o, a) || plan_choose_action(a, DC_ACT_REST);
    }
    return plan_expand(o, a) || reject_mismatched_volume(o, a);
}

/*
 * Starts over if the temporary PVC was bound to an existing PV. That PV is never read, written
 * or deleted.
 */
static bool reject_existing_volume(const struct dc_observed *o, struct dc_action *a)
{
    if (!o->volume.foreign && !o->volume.returned)
        return false;
    plan_report(a, DC_PHASE_Provisioning, DC_EVENT_WARNING, "VolumeNotNew",
                "Kubernetes bound the temporary PVC to the unrelated PV %s; releasing that PV "
                "and requesting a new one",
                o->temporary_pvc.volume_name);
    return plan_start_over(o, a);
}

/*
 * Frees a returned PV after a delay. If it were freed at once, it could be bound to the
 * temporary PVC again.
 */
bool plan_free_returned_volume(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_returned *r = &o->returned;

    if (!plan_has_text(r->volume) || r->unheld_ms == 0)
        return false;
    if (plan_must_wait(o, r->unheld_ms, UNHELD_MS, a))
        return true;
    return plan_choose_action(a, DC_ACT_FREE_VOLUME);
}

/* Dispatches to the route's supply. plan_take_spare() has already handled spares. */
static bool acquire_volume(const struct dc_observed *o, struct dc_action *a)
{
    static plan_step *const supplies[] = {
        [DC_SUPPLY_PROVISIONED] = plan_acquire_provisioned,
        [DC_SUPPLY_DEFERRED] = plan_acquire_deferred,
        [DC_SUPPLY_PROXY] = plan_acquire_provisioned,
        [DC_SUPPLY_STATIC] = plan_acquire_static,
    };

    return supplies[o->temporary_pvc.route.supply](o, a);
}

bool plan_provision(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_temporary_pvc *p = &o->temporary_pvc;

    if (!p->exists)
        return false;
    if (!p->ours) {
        plan_report(a, DC_PHASE_Failed, DC_EVENT_WARNING, "HiddenClaimForeign",
                    "a PVC named prime-%s exists in the volumes namespace but was not created "
                    "for this PVC; an administrator has to delete it",
                    o->claim.uid);
        return plan_choose_action(a, DC_ACT_REST);
    }
    if (reject_existing_volume(o, a))
        return true;
    if (p->deleting) {
        plan_report(a, DC_PHASE_Pending, DC_EVENT_NORMAL, "StartingOver",
                    "the temporary PVC is being deleted; starting over when it is gone");
        return plan_discard(o, a);
    }
    if (p->phase == DC_TEMPORARY_PVC_LOST) {
        plan_report(a, DC_PHASE_Pending, DC_EVENT_WARNING, "VolumeLost",
                    "PV %s was deleted before it was populated; starting over with another one",
                    p->volume_name);
        return plan_discard(o, a);
    }
    if (plan_has_text(p->failed_reason))
        return handle_failed(o, a);
    if (plan_retry_stuck(o, a))
        return true;
    return p->phase == DC_TEMPORARY_PVC_PENDING ? acquire_volume(o, a) : check_bound(o, a);
}

/* --- An outdated temporary PVC --- */

/*
 * A PVC must get the data that its source specifies at the time of binding. So an attempt is
 * discarded, however far it has come, if the source is edited or the cloned object is
 * recreated. If the source object is merely deleted, the fill continues with the spec that is
 * recorded on the temporary PVC.
 */

/*
 * Whether the cloned object has been replaced. If it is gone, the data may be used only with a
 * grant that is older than the temporary PVC, since a newer grant may be meant for another
 * object of that name.
 */
static bool has_origin_changed(const struct dc_observed *o)
{
    const struct dc_obs_origin *s = &o->origin;

    if (!s->clone)
        return false;
    return plan_has_text(s->uid) ? !plan_text_equals(s->uid, o->temporary_pvc.origin)
                                 : !s->was_granted_before;
}

/*
 * Whether the permission for an unfinished copy has been revoked. A finished copy waits for a
 * new grant instead. Without the ReferenceGrant CRD, a revocation cannot be detected.
 */
static bool is_grant_revoked(const struct dc_observed *o)
{
    const struct dc_obs_temporary_pvc *p = &o->temporary_pvc;

    return p->strategy == DC_STRATEGY_COPY && o->origin.grants_known && !o->origin.granted &&
           !plan_has_text(p->populated) && o->fill.state != DC_FILL_SUCCEEDED;
}

/* Whether the PV has left the temporary PVC, in which case it must not be discarded. */
static bool is_volume_rebound(const struct dc_observed *o)
{
    return o->volume.exists && !plan_text_equals(o->volume.claim_uid, o->temporary_pvc.uid);
}

bool plan_discard_outdated(const struct dc_observed *o, struct dc_action *a)
{
    if (!o->temporary_pvc.ours || is_volume_rebound(o))
        return false;
    if (plan_has_source_changed(o)) {
        plan_report(a, DC_PHASE_Pending, DC_EVENT_NORMAL, "StartingOver",
                    "starting over, because %s %s was changed or recreated",
                    o->claim.source_kind, o->claim.source_name);
        return plan_start_over(o, a);
    }
    if (!has_origin_changed(o) && !is_grant_revoked(o))
        return false;
    /* Do not reveal whether the source exists to a user without permission. */
    if (!plan_await_grant(o, DC_PHASE_Pending, a))
        plan_report(a, DC_PHASE_Pending, DC_EVENT_WARNING, "CloneSourceGone",
                    "%s %s in namespace %s was deleted before the PVC was populated; starting "
                    "over when it exists again",
                    plan_origin_kind(o), o->origin.name, o->origin.ns);
    return plan_start_over(o, a);
}
