// SPDX-License-Identifier: Apache-2.0
/*
 * plan/plan_clone.c - checks a Clone's permission and source, and chooses its strategy.
 * plan_copy.c handles clones that the driver cannot make.
 *
 * Permission is checked first, so that users learn nothing about other namespaces. A shared
 * snapshot of a PVC is taken after all of its target PVCs were created, so each gets everything
 * that was written before its creation.
 */
#include "base/num.h"
#include "base/volume/claim_size.h"
#include "plan/steps.h"

bool plan_await_grant(const struct dc_observed *o, enum dc_phase phase, struct dc_action *a)
{
    const struct dc_obs_origin *s = &o->origin;

    if (!s->clone || s->granted)
        return false;
    const char *instead = s->grant_advice ? s->grant_advice : "";
    const char *joint = plan_has_text(instead) ? ". To clone without one, " : "";
    if (!s->grants_known)
        plan_report(a, phase, DC_EVENT_WARNING, "CloneNotGranted",
                    "cloning from namespace %s needs a ReferenceGrant there, and the cluster "
                    "does not have that kind: install the Gateway API's CRDs or "
                    "deploy/optional/referencegrant-crd.yaml%s%s",
                    s->ns, joint, instead);
    else
        plan_report(
            a, phase, DC_EVENT_WARNING, "CloneNotGranted",
            "namespace %s does not allow PVCs in namespace %s to use %s %s: waiting for a "
            "ReferenceGrant there, from kind PersistentVolumeClaim in namespace %s%s%s",
            s->ns, o->claim.ns, s->data_source ? "DataSource" : plan_origin_kind(o),
            s->data_source ? s->data_source : s->name, o->claim.ns, joint, instead);
    return plan_choose_action(a, DC_ACT_REST);
}

static bool await_usable_source(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_origin *s = &o->origin;

    if (s->snapshot && !s->snapshots_known) {
        plan_report(
            a, DC_PHASE_Pending, DC_EVENT_WARNING, "NoSnapshots",
            "the cluster does not have the kind VolumeSnapshot: install the CRDs and the "
            "controller of external-snapshotter");
        return plan_choose_action(a, DC_ACT_REST);
    }
    if (s->missing_version) {
        plan_report(a, DC_PHASE_Pending, DC_EVENT_WARNING, "CloneSourceNotFound",
                    "waiting for DataSource %s in namespace %s: %s", s->name, s->ns,
                    s->missing_version);
        return plan_drop_clone_objects(o, a);
    }
    if (!s->exists) {
        plan_report(
            a, DC_PHASE_Pending, DC_EVENT_WARNING, "CloneSourceNotFound",
            "waiting for %s %s in namespace %s, which does not exist or is being deleted",
            plan_origin_kind(o), s->name, s->ns);
        return plan_drop_clone_objects(o, a);
    }
    if (s->is_broken_view) {
        plan_report(a, DC_PHASE_Failed, DC_EVENT_WARNING, "CloneRefused",
                    "PVC %s in namespace %s is a read-only view of a deleted volume, and may "
                    "show other volumes' files. Recreate that PVC",
                    s->name, s->ns);
        return plan_drop_clone_objects(o, a);
    }
    if (s->ready && !s->unfilled)
        return false;
    if (s->ready)
        plan_report(a, DC_PHASE_Pending, DC_EVENT_WARNING, "CloneSourceNotBound",
                    "waiting until PVC %s in namespace %s has its data: its PV %s was not "
                    "populated from its source; to clone it as it is, annotate that PVC with "
                    "populator.cdi.kubevirt.io/accept-volume=%s",
                    s->name, s->ns, s->volume, s->volume);
    else if (s->snapshot)
        plan_report(a, DC_PHASE_Pending, DC_EVENT_WARNING, "SnapshotNotReady",
                    "waiting until VolumeSnapshot %s in namespace %s is ready to use%s%.300s",
                    s->name, s->ns, plan_has_text(s->problem) ? ": " : "", s->problem);
    else
        plan_report(a, DC_PHASE_Pending, DC_EVENT_WARNING, "CloneSourceNotBound",
                    "waiting until PVC %s in namespace %s is bound to a volume", s->name,
                    s->ns);
    return plan_choose_action(a, DC_ACT_REST);
}

/* An encryption header makes the source's device smaller than its reported size. */
static bool can_zero_added_space(const struct dc_observed *o)
{
    return o->origin.bytes > 0 && o->class.header_bytes == 0 &&
           (o->class.direct || o->worker.has_template);
}

/* Returns why a copy is better than having the driver restore a snapshot, or NULL. */
static const char *explain_unsuitable_restore(const struct dc_obs_origin *s)
{
    if (s->by_volume || s->becomes_view)
        return NULL;
    const char *loss = plan_explain_unaccepted_loss(s);

    if (loss || s->requested_strategy == DC_STRATEGY_CSI)
        return loss;
    /*
     * Unless the snapshot can be mounted in place, copying it would need the same restore
     * first.
     */
    if (s->snapshot && !s->offers_view)
        return NULL;
    if (s->unrestorable)
        return "the driver cannot restore the source's snapshots";
    return s->lossy ? "the driver's clones lose ACLs, attributes and hard links" : NULL;
}

/* Returns why a clone by the driver would be incorrect even if it succeeded, or NULL. */
static const char *explain_incorrect_csi_clone(const struct dc_observed *o)
{
    const struct dc_obs_origin *s = &o->origin;

    if (s->other_fs)
        return "the source has a different file system";
    if (s->other_keys)
        return "the source's StorageClass has different Secrets or encryption settings";
    if (o->class.directory_per_namespace)
        return "the volumes of a namespace share a directory, which a restore would overwrite";
    if (o->class.per_tenant &&
        (!plan_text_equals(s->ns, o->claim.ns) || !(s->snapshot || s->by_volume)))
        return "the volume must be provisioned in the PVC's namespace, and the source is not a "
               "snapshot in it";
    if (dc_clone_needs_zeroing(o) && !can_zero_added_space(o))
        return "the PVC is larger than the source, and the driver may not zero the extra space";
    return explain_unsuitable_restore(s);
}

/* Returns why the CSI driver cannot make the clone, or NULL if it can. */
static const char *explain_no_csi_clone(const struct dc_observed *o)
{
    const struct dc_obs_origin *s = &o->origin;

    if (!plan_text_equals(s->driver, o->class.provisioner))
        return plan_has_text(s->driver) ? "the source uses a different CSI driver"
                                        : "the source has no CSI driver";
    if (s->block != o->claim.block)
        return "the source has a different volumeMode";
    const char *flaw = explain_incorrect_csi_clone(o);
    if (flaw)
        return flaw;
    if (!s->by_volume &&
        (!s->snapshots_known || (!s->snapshot && !plan_has_text(s->snapshot_class))))
        return s->snapshot_class_problem;
    if (s->allocates)
        return "spec.preallocation requires all blocks to be allocated";
    if (plan_is_source_unreachable(o) && !s->crosses_zones)
        return plan_has_text(o->claim.selected_node)
                   ? "the source cannot be reached from the pod's node"
                   : "the source cannot be reached from the node chosen for the PVC";
    return plan_explain_driver_refusal(o);
}

/*
 * Sets `a->strategy` and `a->why`. Returns true, with a failure report, if no strategy is
 * possible.
 */
static bool choose_strategy(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_origin *s = &o->origin;
    const char *csi = explain_no_csi_clone(o);
    bool copy = s->requested_strategy == DC_STRATEGY_COPY || csi;

    if (csi && s->requested_strategy == DC_STRATEGY_CSI) {
        plan_report(a, DC_PHASE_Failed, DC_EVENT_WARNING, "CloneRefused",
                    "%s %s cannot be cloned by the driver: %s. Remove spec.strategy to let "
                    "Decant copy it",
                    plan_origin_kind(o), s->name, csi);
        return plan_choose_action(a, DC_ACT_REST);
    }
    a->strategy = copy ? DC_STRATEGY_COPY : DC_STRATEGY_CSI;
    a->why = s->exact                                    ? "spec.exact requires it"
             : s->requested_strategy != DC_STRATEGY_NONE ? "spec.strategy requests it"
             : csi                                       ? csi
                   : "both volumes use the same CSI driver, which supports cloning";
    return false;
}

/* The patch replaces the list, because no clone can have two losses that are refused. */
static bool advise_accepting(const struct dc_observed *o, const char *loss, struct dc_action *a)
{
    if (!o->cache.is_cache_pvc)
        plan_advise_owner(o, a,
                          ". To accept this: kubectl patch clone %s -n %s --type merge -p "
                          "'{\"spec\":{\"acceptedLosses\":[\"%s\"]}}'",
                          o->claim.source_name, o->claim.ns, loss);
    return plan_choose_action(a, DC_ACT_REST);
}

/* A source PVC needs no such check, because it can be copied without a snapshot. */
static bool refuse_lossy_clone(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_origin *s = &o->origin;

    if (!s->unaccepted_loss || !s->snapshot ||
        (s->has_exact_view && a->strategy == DC_STRATEGY_COPY))
        return false;
    plan_report(a, DC_PHASE_Failed, DC_EVENT_WARNING, "CloneRefused",
                "the storage %s file metadata such as owners or ACLs when it restores "
                "VolumeSnapshot %s",
                s->lossy ? "loses" : "is untested, and may lose", s->name);
    return advise_accepting(o, s->unaccepted_loss, a);
}

static bool refuse_inexact_pod(const struct dc_observed *o, struct dc_action *a)
{
    if (!o->origin.unaccepted_pod_loss || !plan_why_no_agent_copies(o))
        return false;
    plan_report(a, DC_PHASE_Failed, DC_EVENT_WARNING, "CloneRefused",
                "the copy may not be exact: a pod has to copy the files of PVC %s, and cannot "
                "see any trusted.* extended attributes. Mainly the layers of container images "
                "have those",
                o->origin.name);
    return advise_accepting(o, o->origin.unaccepted_pod_loss, a);
}

/*
 * Returns the minimum PVC size for a source of `bytes`. It is 0 where only the agent can check
 * the fit: from Filesystem to Block, and for an exact copy of files, which may shrink.
 */
static uint64_t get_minimum_bytes(const struct dc_observed *o, uint64_t bytes)
{
    if (o->origin.exact && !o->origin.block)
        return 0;
    if (o->origin.block == o->claim.block)
        return bytes;
    return o->origin.block ? dc_claim_min_bytes(bytes, false) : 0;
}

static uint64_t get_needed_bytes(const struct dc_observed *o)
{
    uint64_t least = get_minimum_bytes(o, o->origin.bytes);

    return least > o->origin.bytes ? dc_claim_needed_bytes(o->origin.bytes, false) : least;
}

/*
 * Chooses the temporary PVC's size. If the driver rounded up the source's size, the clone must
 * be as large.
 */
static void choose_bytes(const struct dc_observed *o, struct dc_action *a)
{
    if (a->strategy == DC_STRATEGY_CSI && plan_must_expand(o))
        a->bytes = o->origin.bytes;
    if (o->claim.request_bytes < get_minimum_bytes(o, o->origin.bytes))
        a->bytes = get_needed_bytes(o);
}

static bool reject_small_claim(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_origin *s = &o->origin;
    const uint64_t least = get_minimum_bytes(o, s->bytes - s->rounding_bytes);
    char has[DC_SIZE_TEXT], holds[DC_SIZE_TEXT];

    if (o->claim.request_bytes >= least)
        return false;
    if (o->growth.follows_source)
        return plan_size_for_version(o, least, a);
    plan_report(a, DC_PHASE_Failed, DC_EVENT_WARNING, "ClaimTooSmall",
                "the PVC requests %s, but %s %s has %s%s",
                dc_size_text(o->claim.request_bytes, has), plan_origin_kind(o), s->name,
                dc_size_text(s->bytes, holds),
                s->block != o->claim.block ? ", and the file system itself needs space" : "");
    const unsigned long long mib = (get_needed_bytes(o) - 1) / DC_MIB + 1;
    const unsigned long long mib_per_gib = DC_GIB / DC_MIB;

    if (mib % mib_per_gib == 0)
        plan_advise_owner(o, a, ": recreate the PVC with at least %lluGi", mib / mib_per_gib);
    else
        plan_advise_owner(o, a, ": recreate the PVC with at least %lluMi", mib);
    plan_add_error(a, "", PLAN_TOO_SMALL);
    return plan_choose_action(a, DC_ACT_REST);
}

bool plan_await_consumer(const struct dc_observed *o, struct dc_action *a)
{
    if (!o->class.wait_for_consumer)
        return false;
    a->node = o->claim.selected_node;
    if (plan_has_text(a->node))
        return plan_leave_deleted_node(o, a);
    if (o->claim.immediate) {
        bool beside = plan_has_text(o->origin.node) && !o->agents.new_elsewhere;

        a->node = beside ? o->origin.node : o->agents.new_node;
        return plan_await_new_node(o, a);
    }
    plan_report(a, DC_PHASE_Pending, DC_EVENT_NORMAL, "WaitForFirstConsumer",
                "waiting for a pod that uses the PVC, because StorageClass %s uses "
                "WaitForFirstConsumer",
                o->claim.class_name);
    return plan_choose_action(a, DC_ACT_REST);
}

/* Deletes a snapshot or copy source that was created for an earlier source of the Clone. */
static bool drop_outdated_objects(const struct dc_observed *o, struct dc_action *a)
{
    if (!o->copy_source.is_outdated && !o->shared_snapshot.is_outdated)
        return false;
    plan_report(a, DC_PHASE_Provisioning, DC_EVENT_NONE, "StartingOver",
                "deleting the snapshot that was taken for an earlier source of %s %s",
                o->claim.source_kind, o->claim.source_name);
    return o->copy_source.is_outdated
               ? plan_drop_copy_source(o, a)
               : plan_drop_snapshot(o, a) || plan_choose_action(a, DC_ACT_REST);
}

/*
 * Waits while the source is being written. A snapshot in progress is deleted, because it may
 * include partial writes.
 */
static bool await_idle_source(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_origin *s = &o->origin;

    if (s->written)
        plan_report(
            a, DC_PHASE_Pending, DC_EVENT_WARNING, "CloneSourceInUse",
            "PVC %s in namespace %s is used by %s: waiting until nothing can write to it%s",
            s->name, s->ns, s->user,
            s->copies_live_files ? ", because its driver cannot capture one moment" : "");
    else if (o->shared_snapshot.is_inconsistent)
        plan_report(a, DC_PHASE_Provisioning, DC_EVENT_NONE, "StartingOver",
                    "deleting a snapshot of PVC %s that was taken while it was in use",
                    s->name);
    else
        return false;
    return plan_drop_clone_objects(o, a);
}

bool plan_clone(const struct dc_observed *o, struct dc_action *a)
{
    if (plan_await_grant(o, DC_PHASE_Pending, a))
        return plan_drop_clone_objects(o, a);
    if (await_usable_source(o, a) || drop_outdated_objects(o, a) || reject_small_claim(o, a) ||
        plan_await_consumer(o, a))
        return true;
    if (choose_strategy(o, a) || refuse_lossy_clone(o, a) || refuse_inexact_pod(o, a))
        return true;
    choose_bytes(o, a);
    if (await_idle_source(o, a))
        return true;
    if (a->strategy == DC_STRATEGY_COPY)
        return plan_copy(o, a);
    /* The proxy PVC in the user's namespace references the source directly. */
    if (o->class.per_tenant)
        return false;
    return o->origin.by_volume ? plan_duplicate_pv(o, a) : plan_share_snapshot(o, a);
}

bool plan_check_view(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_temporary_pvc *p = &o->temporary_pvc;

    if (!o->view.exists || o->view.is_protected ||
        plan_text_equals(o->volume.claim_uid, o->claim.uid))
        return false;
    /* A finished copy does not read the view again. */
    if (p->strategy == DC_STRATEGY_COPY && plan_has_text(p->populated))
        return false;
    if (o->view.has_source) {
        plan_report(a, DC_PHASE_Provisioning, DC_EVENT_TRANSIENT, "Provisioning",
                    "waiting until the snapshot's source volume is protected from deletion");
        return plan_choose_action(a, DC_ACT_REST);
    }
    plan_report(a, DC_PHASE_Pending, DC_EVENT_WARNING, "StartingOver",
                "starting over, because the volume behind the snapshot's read-only view may "
                "have been deleted");
    return plan_start_over(o, a);
}
