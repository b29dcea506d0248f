// SPDX-License-Identifier: Apache-2.0
/* runtime/storage/destroy.c - checks the evidence, and builds the requests that can destroy data. */
#include "runtime/storage/destroy.h"

#include <string.h>

#include "runtime/cache_names.h"
#include "runtime/process/runtime.h"
#include "runtime/storage/private_storage.h"

#define POLICY "persistentVolumeReclaimPolicy"

struct dc_evidence dc_unused_volume(const struct dc_view *view, const json_t *holder)
{
    return (struct dc_evidence){DC_UNUSED_VOLUME, holder, view->config->volumes_ns};
}

struct dc_evidence dc_working_copy(const struct dc_view *view)
{
    return (struct dc_evidence){DC_WORKING_COPY, NULL, view->config->volumes_ns};
}

/* A PV or a VolumeSnapshotContent counts as part of the namespace that it is bound to. */
static bool is_in_namespace(const json_t *object, const char *ns)
{
    return ns[0] && (dc_json_text_is(object, "metadata.namespace", ns) ||
                     dc_json_text_is(object, "spec.claimRef.namespace", ns) ||
                     dc_json_text_is(object, "spec.volumeSnapshotRef.namespace", ns));
}

static bool is_held_by(const json_t *volume, const json_t *claim)
{
    return volume && claim && dc_json_text_is(volume, "spec.claimRef.uid", dc_uid(claim));
}

static bool evidence_fits(struct dc_evidence e, const json_t *object)
{
    switch (e.ground) {
    case DC_UNUSED_VOLUME:
        return is_in_namespace(e.record, e.volumes_ns) && is_held_by(object, e.record);
    case DC_NEVER_BOUND:
        return is_held_by(object, e.record) &&
               !dc_json_text_is(e.record, "spec.volumeName", dc_name(object));
    case DC_WORKING_COPY:
        return is_in_namespace(object, e.volumes_ns);
    case DC_OWNED_COPY:
        return e.record && dc_is_owned_by(object, e.record);
    case DC_USER_ORDER:
        return is_in_namespace(object, dc_namespace(e.record));
    case DC_ORIGINAL_POLICY:
    case DC_NO_EVIDENCE:
        break;
    }
    return false;
}

static int refuse_object(const json_t *object, struct dc_err *err)
{
    return dc_fail(err, DC_PRECONDITION, 0,
                   "%s is left alone, because it may contain a user's data", dc_name(object));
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
    add_deletion(out, kind, object, NULL, evidence_fits(evidence, object));
}

void dc_destroy_unchanged(struct dc_outcome *out, enum dc_kube_kind kind, const json_t *object,
                          struct dc_evidence evidence)
{
    add_deletion(out, kind, object, get_version(object), evidence_fits(evidence, object));
}

void dc_destroy_claim(struct dc_outcome *out, const json_t *claim, const json_t *volume,
                      struct dc_evidence evidence)
{
    /* If a kept volume has the policy Delete, an administrator has set it. */
    const bool is_settled = !is_held_by(volume, claim) || dc_volume_is_retained(volume) ||
                            dc_json_annotation(volume, DC_NOTE_KEPT);

    add_deletion(out, DC_KUBE_PVC, claim, get_version(claim),
                 is_settled || evidence_fits(evidence, volume));
}

int dc_check_unused(const json_t *volume, struct dc_evidence evidence, struct dc_err *err)
{
    if (evidence.ground == DC_UNUSED_VOLUME && evidence_fits(evidence, volume))
        return 0;
    return refuse_object(volume, err);
}

static bool may_set_policy(const json_t *volume, const char *policy,
                           struct dc_evidence evidence)
{
    if (strcmp(policy, "Retain") == 0)
        return true;
    if (evidence.ground == DC_ORIGINAL_POLICY)
        return evidence.record != NULL;
    return !dc_json_annotation(volume, DC_NOTE_KEPT) && evidence_fits(evidence, volume);
}

void dc_set_reclaim_policy(struct dc_kube_patch *patch, const json_t *volume,
                           const char *policy, struct dc_evidence evidence)
{
    if (may_set_policy(volume, policy, evidence))
        dc_kube_patch_replace(patch, json_string(policy), "spec", POLICY);
}

static void set_annotation(struct dc_kube_patch *patch, const char *key, const char *value)
{
    dc_kube_patch_add(patch, json_string(value), "metadata", "annotations", key);
}

void dc_override_reclaim_policy(struct dc_kube_patch *patch, const json_t *volume,
                                const char *policy, struct dc_evidence evidence)
{
    if (!dc_json_annotation(volume, DC_NOTE_RECLAIM_POLICY))
        set_annotation(patch, DC_NOTE_RECLAIM_POLICY,
                       dc_json_text_or_empty(volume, "spec." POLICY));
    dc_set_reclaim_policy(patch, volume, policy, evidence);
}

void dc_restore_reclaim_policy(struct dc_kube_patch *patch, const json_t *volume)
{
    static const char *const keys[] = {DC_NOTE_RECLAIM_POLICY, DC_NOTE_KEPT, DC_NOTE_KEPT_FOR,
                                       NULL};
    const char *original = dc_json_annotation(volume, DC_NOTE_RECLAIM_POLICY);

    if (original)
        dc_set_reclaim_policy(patch, volume, original, dc_evidence(DC_ORIGINAL_POLICY, volume));
    for (const char *const *key = keys; *key; key++)
        if (dc_json_annotation(volume, *key))
            dc_kube_patch_remove(patch, "metadata", "annotations", *key);
}

void dc_keep_volume(struct dc_outcome *out, const json_t *volume, enum dc_kept_reason reason,
                    const char *owner)
{
    DC_AUTO(dc_kube_patch_done) struct dc_kube_patch patch = dc_kube_patch();

    dc_kube_patch_test(&patch, json_string(dc_json_text_or_empty(volume, "spec.claimRef.uid")),
                       "spec", "claimRef", "uid");
    if (!dc_json_at(volume, "metadata.annotations"))
        dc_kube_patch_add(&patch, json_object(), "metadata", "annotations");
    set_annotation(&patch, DC_NOTE_KEPT, dc_kept_reasons[reason].name);
    if (owner[0])
        set_annotation(&patch, DC_NOTE_KEPT_FOR, owner);
    if (reason == DC_KEPT_SHARED || reason == DC_KEPT_NOT_EMPTY)
        set_annotation(&patch, DC_NOTE_PRIVATE, "false");
    /* No provisioner deletes a volume that it did not create, and its policy is not ours (I3). */
    if (dc_json_annotation(volume, DC_NOTE_PROVISIONED_BY))
        dc_override_reclaim_policy(&patch, volume, "Retain", dc_evidence(DC_NO_EVIDENCE, NULL));
    dc_patch(out, DC_KUBE_PV, volume, &patch);
}
