// SPDX-License-Identifier: Apache-2.0
/*
 * plan/supply_proxy.c - has the volume provisioned for a proxy PVC, and cleans up that PVC.
 *
 * A PV that arrives after its PVC has gone is reclaimed at once, and with it a directory that
 * other PVs may share. So a deleted proxy is held for as long as its volume may still arrive.
 */
#include "plan/supply_proxy.h"

#include "plan/steps.h"

/* How long a provisioner is given to show a volume that it may have begun to create. */
#define LATE_VOLUME_MS 60000u
/*
 * The longer timeout for shared storage, where missing a late PV could delete other PVCs'
 * files.
 */
#define LATE_SHARED_VOLUME_MS 600000u

bool plan_await_proxy(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_proxy *t = &o->proxy;

    if (t->state == DC_PROXY_NOT_NEEDED)
        return false;
    if (t->failures > 0)
        plan_report(a, DC_PHASE_Provisioning, DC_EVENT_WARNING, "ProvisioningFailed",
                    "no volume can be provisioned for temporary PVC %s/%s; the provisioner "
                    "retries automatically: %.400s",
                    t->ns, t->name, t->problem);
    else
        plan_report(
            a, DC_PHASE_Provisioning, DC_EVENT_NORMAL, "Provisioning",
            "waiting for a volume to be provisioned in namespace %s, as its StorageClass "
            "requires; if this persists, run: kubectl -n %s describe pvc %s",
            t->ns, t->ns, t->name);
    return plan_choose_action(a,
                              t->state == DC_PROXY_MISSING ? DC_ACT_CREATE_PROXY : DC_ACT_REST);
}

bool plan_await_late_volume(const struct dc_observed *o, struct dc_action *a)
{
    if (o->proxy.state != DC_PROXY_PENDING || o->proxy.failures > 0 ||
        o->temporary_pvc.deleted_for_ms >= LATE_VOLUME_MS)
        return false;
    a->wait_ms = LATE_VOLUME_MS - o->temporary_pvc.deleted_for_ms;
    return plan_choose_action(a, DC_ACT_REST);
}

bool plan_await_late_scratch_volume(const struct dc_observed *o, struct dc_action *a)
{
    const uint64_t since_ms =
        o->claim.deleting ? o->claim.deleting_ms : o->driver_wait.since_ms;

    return o->proxy.state == DC_PROXY_PENDING && o->proxy.failures == 0 &&
           plan_must_wait(o, since_ms, LATE_VOLUME_MS, a);
}

bool dc_proxy_is_valid(const struct dc_proxy_facts *f)
{
    return f->requester == DC_REQUESTER_WAITS && f->in_expected_place && f->has_expected_spec &&
           f->is_unbindable;
}

static bool may_get_volume(const struct dc_proxy_facts *f)
{
    if (f->volume != DC_PROXY_VOLUME_NONE ||
        (f->requester == DC_REQUESTER_SERVED && f->in_expected_place))
        return false;
    if (!f->may_share_storage)
        return dc_proxy_is_valid(f) && f->deleted_for_ms < LATE_VOLUME_MS;
    return f->deleted_for_ms <
           (f->provisioning_has_failed ? LATE_VOLUME_MS : LATE_SHARED_VOLUME_MS);
}

/* The clone of a Block volume is deleted with its owner, so it cannot wait for its own PV. */
static bool may_leak_volume(const struct dc_proxy_facts *f)
{
    return f->requester == DC_REQUESTER_GONE && f->retains_volume &&
           !f->provisioning_has_failed && f->age_ms < LATE_VOLUME_MS;
}

static bool has_late_volume(const struct dc_proxy_facts *f)
{
    return f->requester == DC_REQUESTER_GONE && f->volume == DC_PROXY_VOLUME_NEW &&
           f->is_unbindable && !f->may_share_storage && f->retains_private_storage;
}

enum dc_proxy_step dc_plan_proxy(const struct dc_proxy_facts *f)
{
    const bool is_valid = dc_proxy_is_valid(f);

    if (f->requester == DC_REQUESTER_UNKNOWN || f->volume == DC_PROXY_VOLUME_UNKNOWN)
        return DC_PROXY_REST;
    if (f->volume == DC_PROXY_VOLUME_NEW && is_valid)
        return DC_PROXY_MOVE_VOLUME;
    if (f->volume == DC_PROXY_VOLUME_NEW && (f->may_share_storage || !f->is_unbindable) &&
        !f->volume_is_kept)
        return DC_PROXY_KEEP_VOLUME;
    /*
     * Remove the finalizer first if possible, because an admission policy may forbid the
     * deletion.
     */
    if (f->has_finalizer && !may_get_volume(f))
        return DC_PROXY_DROP_FINALIZER;
    if (f->deleting)
        return f->has_finalizer ? DC_PROXY_AWAIT_VOLUME : DC_PROXY_REST;
    /* Deleting the proxy would release a volume that is somebody else's. */
    if (f->volume == DC_PROXY_VOLUME_FOREIGN)
        return DC_PROXY_REST;
    if (has_late_volume(f))
        return DC_PROXY_FREE_VOLUME;
    return (is_valid || may_leak_volume(f)) && f->volume == DC_PROXY_VOLUME_NONE
               ? DC_PROXY_AWAIT_VOLUME
               : DC_PROXY_DELETE;
}

struct dc_permit dc_judge_proxy_volume(const struct dc_proxy_facts *f, const char *uid)
{
    const bool is_ours =
        f->volume == DC_PROXY_VOLUME_NEW || f->volume == DC_PROXY_VOLUME_RELEASED;

    return dc_judge_volume(&(struct dc_volume_facts){
        .uid = uid,
        .holder = is_ours ? DC_HOLDER_DECANT : DC_HOLDER_OTHER,
        /* No pod can mount a PVC that cannot be bound. */
        .history = f->is_unbindable ? DC_HISTORY_UNUSED : DC_HISTORY_MAYBE_USED,
        .storage = f->may_share_storage ? DC_STORAGE_SHARED
                   : has_late_volume(f) ? DC_STORAGE_PRIVATE
                                        : DC_STORAGE_UNKNOWN,
    });
}
