// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/storage/destroy.c - checks the evidence, and builds the requests that can destroy
 * data.
 */
#include "runtime/storage/destroy.h"

#include <string.h>

#include "runtime/cache_names.h"
#include "runtime/process/runtime.h"
#include "runtime/storage/private_storage.h"

#define POLICY "persistentVolumeReclaimPolicy"

struct dc_evidence dc_working_copy(const struct dc_view *view, const char *owner_uid)
{
    return (struct dc_evidence){
        .ground = DC_WORKING_COPY, .ns = view->config->volumes_ns, .uid = owner_uid};
}

struct dc_evidence dc_managed_copy(const struct dc_view *view)
{
    return (struct dc_evidence){.ground = DC_LABELLED,
                                .ns = view->config->volumes_ns,
                                .label = DC_LABEL_MANAGED_BY,
                                .value = DC_CONTROLLER};
}

struct dc_evidence dc_owned_copy(const json_t *owner)
{
    return (struct dc_evidence){
        .ground = DC_OWNED_COPY, .ns = dc_namespace(owner), .uid = dc_uid(owner)};
}

struct dc_evidence dc_user_order(const json_t *order, const char *uid)
{
    return (struct dc_evidence){.ground = DC_USER_ORDER, .ns = dc_namespace(order), .uid = uid};
}

struct dc_evidence dc_labelled_by(const json_t *owner, const char *label, const char *value)
{
    return (struct dc_evidence){
        .ground = DC_LABELLED, .ns = dc_namespace(owner), .label = label, .value = value};
}

/* Compares two identifiers. A missing or empty identifier matches nothing. */
static bool is_same_id(const char *a, const char *b)
{
    return a && b && *a && strcmp(a, b) == 0;
}

/* A PV or a VolumeSnapshotContent counts as part of the namespace that it is bound to. */
static bool is_in_namespace(const json_t *object, const char *ns)
{
    return is_same_id(ns, dc_namespace(object)) ||
           is_same_id(ns, dc_json_str(object, "spec.claimRef.namespace")) ||
           is_same_id(ns, dc_json_str(object, "spec.volumeSnapshotRef.namespace"));
}

static bool has_owner(const json_t *object, const char *uid)
{
    return uid && dc_json_find(dc_json_at(object, "metadata.ownerReferences"), "uid", uid);
}

static bool matches_evidence(struct dc_evidence e, const json_t *object)
{
    if (!is_in_namespace(object, e.ns))
        return false;
    switch (e.ground) {
    case DC_WORKING_COPY:
        return is_same_id(e.uid, dc_json_label(object, DC_LABEL_CLAIM_UID)) ||
               is_same_id(e.uid, dc_json_label(object, DC_LABEL_EXPORT_UID)) ||
               has_owner(object, e.uid);
    case DC_OWNED_COPY:
        return has_owner(object, e.uid);
    case DC_USER_ORDER:
        return is_same_id(e.uid, dc_uid(object));
    case DC_LABELLED:
        return is_same_id(e.value, dc_json_label(object, e.label));
    case DC_NO_EVIDENCE:
        break;
    }
    return false;
}

static int refuse_object(const json_t *object, struct dc_err *err)
{
    return dc_fail(err, DC_PRECONDITION, 0,
                   "%s was not deleted, because it may contain a user's data", dc_name(object));
}

static void add_deletion(struct dc_outcome *out, enum dc_kube_kind kind, const json_t *object,
                         const char *version, bool is_allowed)
{
    const struct dc_kube_request request = {.verb = DC_KUBE_DELETE,
                                            .ref = dc_ref_of(kind, object),
                                            .uid = dc_uid(object),
                                            .resource_version = version};

    if (is_allowed)
        dc_add_request(out, &request, NULL);
    else if (out->failure.kind == DC_OK)
        (void)refuse_object(object, &out->failure);
}

static const char *get_version(const json_t *object)
{
    return dc_json_str(object, "metadata.resourceVersion");
}

void dc_destroy(struct dc_outcome *out, enum dc_kube_kind kind, const json_t *object,
                struct dc_evidence evidence)
{
    add_deletion(out, kind, object, NULL, matches_evidence(evidence, object));
}

void dc_destroy_unchanged(struct dc_outcome *out, enum dc_kube_kind kind, const json_t *object,
                          struct dc_evidence evidence)
{
    add_deletion(out, kind, object, get_version(object), matches_evidence(evidence, object));
}

/* Returns the permit if it was issued for this PV, and otherwise one that allows nothing. */
static struct dc_permit validate_permit(struct dc_permit permit, const json_t *volume)
{
    static const struct dc_permit nothing;

    return is_same_id(permit.uid, dc_uid(volume)) ? permit : nothing;
}

void dc_destroy_claim(struct dc_outcome *out, const json_t *claim, const json_t *volume,
                      struct dc_permit permit)
{
    const char *owner = dc_json_annotation(claim, DC_ANNOTATION_CLAIM);

    permit = validate_permit(permit, volume);
    /* If a kept volume has the policy Delete, an administrator has set it. */
    if (permit.may_release || dc_json_annotation(volume, DC_ANNOTATION_KEPT) ||
        !is_same_id(dc_uid(claim), dc_json_str(volume, "spec.claimRef.uid")))
        add_deletion(out, DC_KUBE_PVC, claim, get_version(claim), true);
    else
        dc_keep_volume(out, volume, permit.keep_reason, owner ? owner : "");
}

int dc_check_may_write(const json_t *volume, struct dc_permit permit, struct dc_err *err)
{
    return validate_permit(permit, volume).may_write ? 0 : refuse_object(volume, err);
}

int dc_check_may_bind(const json_t *volume, struct dc_permit permit, struct dc_err *err)
{
    return validate_permit(permit, volume).may_bind ? 0 : refuse_object(volume, err);
}

static void set_policy(struct dc_kube_patch *patch, const char *policy)
{
    dc_kube_patch_replace(patch, json_string(policy), "spec", POLICY);
}

bool dc_allow_deletion(struct dc_kube_patch *patch, const json_t *volume,
                       struct dc_permit permit)
{
    if (!validate_permit(permit, volume).may_delete ||
        dc_json_annotation(volume, DC_ANNOTATION_KEPT))
        return false;
    set_policy(patch, "Delete");
    return true;
}

void dc_set_original_policy(struct dc_kube_patch *patch, const char *policy)
{
    set_policy(patch, policy);
}

static void set_annotation(struct dc_kube_patch *patch, const char *key, const char *value)
{
    dc_kube_patch_add(patch, json_string(value), "metadata", "annotations", key);
}

void dc_save_reclaim_policy(struct dc_kube_patch *patch, const json_t *volume)
{
    if (!dc_json_annotation(volume, DC_ANNOTATION_RECLAIM_POLICY))
        set_annotation(patch, DC_ANNOTATION_RECLAIM_POLICY,
                       dc_json_text_or_empty(volume, "spec." POLICY));
}

void dc_retain_volume(struct dc_kube_patch *patch, const json_t *volume)
{
    dc_save_reclaim_policy(patch, volume);
    set_policy(patch, "Retain");
}

void dc_restore_reclaim_policy(struct dc_kube_patch *patch, const json_t *volume)
{
    static const char *const keys[] = {DC_ANNOTATION_RECLAIM_POLICY, DC_ANNOTATION_KEPT,
                                       DC_ANNOTATION_KEPT_FOR, NULL};
    const char *original = dc_json_annotation(volume, DC_ANNOTATION_RECLAIM_POLICY);

    if (original)
        set_policy(patch, original);
    for (const char *const *key = keys; *key; key++)
        if (dc_json_annotation(volume, *key))
            dc_kube_patch_remove(patch, "metadata", "annotations", *key);
}

void dc_mark_volume_kept(struct dc_kube_patch *patch, const json_t *volume,
                         enum dc_kept_reason reason, const char *owner)
{
    set_annotation(patch, DC_ANNOTATION_KEPT, dc_kept_reasons[reason].name);
    if (owner[0])
        set_annotation(patch, DC_ANNOTATION_KEPT_FOR, owner);
    if (reason == DC_KEPT_SHARED || reason == DC_KEPT_NOT_EMPTY)
        set_annotation(patch, DC_ANNOTATION_PRIVATE, "false");
    /*
     * A static PV has no provisioner to delete it, and its reclaim policy must not change (I3).
     */
    if (dc_json_annotation(volume, DC_ANNOTATION_PROVISIONED_BY))
        dc_retain_volume(patch, volume);
}

void dc_keep_volume(struct dc_outcome *out, const json_t *volume, enum dc_kept_reason reason,
                    const char *owner)
{
    DC_AUTO(dc_kube_patch_done) struct dc_kube_patch patch = dc_kube_patch();

    dc_kube_patch_test(&patch, json_string(dc_json_text_or_empty(volume, "spec.claimRef.uid")),
                       "spec", "claimRef", "uid");
    if (!dc_json_at(volume, "metadata.annotations"))
        dc_kube_patch_add(&patch, json_object(), "metadata", "annotations");
    dc_mark_volume_kept(&patch, volume, reason, owner);
    dc_patch(out, DC_KUBE_PV, volume, &patch);
}
