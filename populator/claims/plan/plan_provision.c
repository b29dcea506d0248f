// SPDX-License-Identifier: Apache-2.0
/* plan/plan_provision.c - the hidden claim exists and is not yet filled: until it is Bound, or has to go. */
#include <inttypes.h>

#include "base/num.h"
#include "plan/steps.h"

/* What kube-controller-manager may still have in its cache of a hidden claim that is gone. */
#define UNHELD_MS 5000u

/* A failed fill is taken up again for a person's word; that of another source by plan_outdated(). */
static bool handle_failed(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_hidden_claim *p = &o->hidden;

    if (!plan_same(o->claim.retry, p->retry) || p->failed_passes) {
        plan_report(a, DC_PHASE_Pending, DC_EVENT_NORMAL, "StartingOver",
                    p->failed_passes
                        ? "starting over, because the error may have been temporary"
                        : "starting over, because a retry was requested");
        return plan_start_over(o, a);
    }
    plan_report(a, DC_PHASE_Failed, DC_EVENT_WARNING, p->failed_reason, "%s",
                p->failed_message);
    if (p->failed_error)
        plan_add_error(a, p->failed_error, p->failed_cause);
    if (plan_drop_worker(o, a) || plan_detach(o, a))
        return true;
    return plan_let_go(o, a);
}

/* The volume as it was made, before a byte is written to it. */
static bool refuse_unfit(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_volume *v = &o->volume;
    char has[DC_SIZE_TEXT], wants[DC_SIZE_TEXT];

    if (v->capacity_bytes < o->claim.request_bytes)
        return plan_give_up(a, "VolumeTooSmall",
                            "the driver provisioned PV %s with %s, but the PVC requests %s, so "
                            "they cannot be bound; request a size that the driver supports",
                            o->hidden.volume_name, dc_size_text(v->capacity_bytes, has),
                            dc_size_text(o->claim.request_bytes, wants));
    if (v->block != o->claim.block)
        return plan_give_up(a, "VolumeModeMismatch",
                            "the driver provisioned PV %s with a different volumeMode than the "
                            "PVC's, so they cannot be bound; recreate the PVC with a "
                            "StorageClass that supports its volumeMode",
                            o->hidden.volume_name);
    if (!plan_same(v->attributes, o->claim.attributes))
        return plan_give_up(a, "AttributesClassMismatch",
                            "PV %s has volumeAttributesClassName \"%s\", but the PVC requests "
                            "\"%s\", so they cannot be bound; recreate the PVC with a class "
                            "that the driver and its provisioner support",
                            o->hidden.volume_name, v->attributes, o->claim.attributes);
    return false;
}

static bool check_bound(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_hidden_claim *p = &o->hidden;
    const struct dc_obs_volume *v = &o->volume;

    if (!v->exists) {
        plan_report(a, DC_PHASE_Provisioning, DC_EVENT_NONE, "Provisioning",
                    "waiting for PV %s to appear", p->volume_name);
        return plan_do(a, DC_ACT_REST);
    }
    if (v->deleting) {
        plan_report(
            a, DC_PHASE_Pending, DC_EVENT_WARNING, "VolumeDeleted",
            "PV %s was deleted while it was being populated; starting over with another one",
            p->volume_name);
        return plan_discard(o, a);
    }
    if (!plan_same(v->claim_uid, p->uid)) {
        plan_report(a, DC_PHASE_Failed, DC_EVENT_WARNING, "VolumeTaken",
                    "PV %s was bound to another PVC (uid %s) while it was being populated; "
                    "delete the PVC and create it again",
                    p->volume_name, plan_set(v->claim_uid) ? v->claim_uid : "none");
        return plan_drop_worker(o, a) || plan_do(a, DC_ACT_REST);
    }
    return plan_expand(o, a) || refuse_unfit(o, a);
}

/* Nothing is written to it or read from it, and it does not go with the hidden claim. */
static bool not_new(const struct dc_observed *o, struct dc_action *a)
{
    if (!o->volume.foreign && !o->volume.returned)
        return false;
    plan_report(a, DC_PHASE_Provisioning, DC_EVENT_WARNING, "VolumeNotNew",
                "Kubernetes bound the temporary PVC to the unrelated PV %s; releasing that PV "
                "and requesting a new one",
                o->hidden.volume_name);
    return plan_start_over(o, a);
}

/* While it is reserved nobody can use it; were it free too soon, it could be bound to the hidden claim again. */
bool plan_returned(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_returned *r = &o->returned;

    if (!plan_set(r->volume) || r->unheld_ms == 0)
        return false;
    if (plan_must_wait(o, r->unheld_ms, UNHELD_MS, a))
        return true;
    return plan_do(a, DC_ACT_FREE_VOLUME);
}

/* Spares do not get here: plan_take_spare() has decided. */
static bool acquire_volume(const struct dc_observed *o, struct dc_action *a)
{
    static plan_step *const supplies[] = {
        [DC_SUPPLY_PROVISIONED] = plan_acquire_provisioned,
        [DC_SUPPLY_DEFERRED] = plan_acquire_deferred,
        [DC_SUPPLY_PROXY] = plan_acquire_provisioned,
        [DC_SUPPLY_STATIC] = plan_acquire_static,
    };

    return supplies[o->hidden.route.supply](o, a);
}

bool plan_provision(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_hidden_claim *p = &o->hidden;

    if (!p->exists)
        return false;
    if (!p->ours) {
        plan_report(a, DC_PHASE_Failed, DC_EVENT_WARNING, "HiddenClaimForeign",
                    "a PVC named prime-%s exists in the volumes namespace but was not created "
                    "for this PVC; an administrator has to delete it",
                    o->claim.uid);
        return plan_do(a, DC_ACT_REST);
    }
    if (not_new(o, a))
        return true;
    if (p->deleting) {
        plan_report(a, DC_PHASE_Pending, DC_EVENT_NORMAL, "StartingOver",
                    "the temporary PVC is being deleted; starting over when it is gone");
        return plan_discard(o, a);
    }
    if (p->phase == DC_HIDDEN_CLAIM_LOST) {
        plan_report(a, DC_PHASE_Pending, DC_EVENT_WARNING, "VolumeLost",
                    "PV %s was deleted before it was populated; starting over with another one",
                    p->volume_name);
        return plan_discard(o, a);
    }
    if (plan_set(p->failed_reason))
        return handle_failed(o, a);
    if (plan_retry_stuck(o, a))
        return true;
    return p->phase == DC_HIDDEN_CLAIM_PENDING ? acquire_volume(o, a) : check_bound(o, a);
}

/* --- An outdated hidden claim --- */

/*
 * The hidden claim was made for another source than the one that the source is, or names, now.
 *
 * What the claim gets is what the source says when it gets it. So what was written for an earlier reading of the source, or read
 * from a claim or snapshot that was deleted and made again under its name, is thrown away, however far
 * it has come. An source that is gone says nothing, and the fill goes on with what the hidden claim has noted of it.
 */

/*
 * A grant is for what there is under a name. Where the claim or snapshot is gone, only one from before it
 * went can have been for that.
 */
static bool is_origin_other(const struct dc_observed *o)
{
    const struct dc_obs_origin *s = &o->origin;

    if (!s->clone)
        return false;
    return plan_set(s->uid) ? !plan_same(s->uid, o->hidden.origin) : !s->covered;
}

/*
 * Nobody reads on what may not be read any more; a copy that is done waits for another grant. Without
 * the kind it cannot be told.
 */
static bool is_withdrawn(const struct dc_observed *o)
{
    const struct dc_obs_hidden_claim *p = &o->hidden;

    return p->strategy == DC_STRATEGY_COPY && o->origin.grants_known && !o->origin.granted &&
           !plan_set(p->populated) && o->fill.state != DC_FILL_SUCCEEDED;
}

/* The volume is the claim's already, or somebody else's: nothing is to be thrown away. */
static bool is_given(const struct dc_observed *o)
{
    return o->volume.exists && !plan_same(o->volume.claim_uid, o->hidden.uid);
}

bool plan_outdated(const struct dc_observed *o, struct dc_action *a)
{
    if (!o->hidden.ours || is_given(o))
        return false;
    if (plan_is_source_other(o)) {
        plan_report(a, DC_PHASE_Pending, DC_EVENT_NORMAL, "StartingOver",
                    "starting over, because %s %s was changed or recreated",
                    o->claim.source_kind, o->claim.source_name);
        return plan_start_over(o, a);
    }
    if (!is_origin_other(o) && !is_withdrawn(o))
        return false;
    /* Whether it is there is not told to who may not have it. */
    if (!plan_not_granted(o, DC_PHASE_Pending, a))
        plan_report(a, DC_PHASE_Pending, DC_EVENT_WARNING, "CloneSourceGone",
                    "%s %s in namespace %s was deleted before the PVC was populated; starting "
                    "over when it exists again",
                    plan_origin_kind(o), o->origin.name, o->origin.ns);
    return plan_start_over(o, a);
}
