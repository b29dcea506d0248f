// SPDX-License-Identifier: Apache-2.0
/*
 * restores/applied_manifests.c - ends the protection of a moved PVC once its manifest matches.
 *
 * The API server rejects a manifest that differs in an immutable field, so any successful apply
 * is evidence. Each way to apply leaves a different trace:
 *
 *   client-side   adds kubectl's annotation, which a swap never gives to a new PVC
 *   server-side   leaves none, and Flux even skips an apply that would change nothing. So the
 *                 applier is made the manager of our annotation, and its next apply removes it
 *   StatefulSet   is recreated with a matching volumeClaimTemplate, and adopts its pods
 *
 * The caches lack all of this, so it is read whenever the PVC or its pod changes.
 */
#include "restores/moved_fields.h"

#include <stdio.h>
#include <string.h>

#include "base/crypto/hash.h"
#include "base/text/text.h"
#include "restores/objects.h"
#include "runtime/frame/cached_pod.h"

#define MANAGED_ANNOTATION "f:" DC_WR_ANNOTATION_MOVED
#define NAME_SIZE          254

enum { READING = 1, PATCHING }; /* The values of view->step. */

struct claim_state {
    /* Results of hash_versions() at the last read, and when nothing was left to do. */
    uint64_t read, checked;
};

/* --- Field managers --- */

/* Every complete manifest of a PVC has access modes. */
static bool manages_manifest(const json_t *entry)
{
    return dc_json_at(entry, "fieldsV1.f:spec.f:accessModes");
}

static bool applies_manifest(const json_t *entry)
{
    return manages_manifest(entry) && dc_json_text_is(entry, "operation", "Apply");
}

static json_t *get_managed_annotations(const json_t *entry)
{
    return dc_json_at(entry, "fieldsV1.f:metadata.f:annotations");
}

/* Whether anyone but the StatefulSet controller or Decant has created the PVC. */
static bool has_own_manifest(const json_t *metadata)
{
    const json_t *entry;
    size_t i;

    json_array_foreach (dc_json_at(metadata, "metadata.managedFields"), i, entry)
        if (manages_manifest(entry) && !dc_json_text_is(entry, "manager", DC_CONTROLLER) &&
            !dc_json_text_is(entry, "manager", "decant") &&
            !dc_json_text_is(entry, "manager", "kube-controller-manager") &&
            !dc_json_text_is(entry, "manager", "k3s"))
            return true;
    return false;
}

/* Whether the PVC has server-side appliers, none of which manages the annotation yet. */
static bool needs_handover(const json_t *metadata)
{
    const json_t *entry;
    bool has_applier = false;
    size_t i;

    json_array_foreach (dc_json_at(metadata, "metadata.managedFields"), i, entry) {
        if (!applies_manifest(entry))
            continue;
        if (json_object_get(get_managed_annotations(entry), MANAGED_ANNOTATION))
            return false;
        has_applier = true;
    }
    return has_applier;
}

/* Returns managedFields in which only the appliers manage the annotation. */
static json_t *hand_annotation_to_appliers(const json_t *metadata)
{
    dc_autojson json_t *entries =
        json_deep_copy(dc_json_at(metadata, "metadata.managedFields"));
    json_t *entry;
    size_t i;

    json_array_foreach (entries, i, entry) {
        json_t *fields = json_object_get(entry, "fieldsV1");

        if (!applies_manifest(entry))
            (void)json_object_del(get_managed_annotations(entry), MANAGED_ANNOTATION);
        else if (!dc_json_put(dc_json_object_at(dc_json_object_at(fields, "f:metadata"),
                                                "f:annotations"),
                              MANAGED_ANNOTATION, json_object()))
            return NULL;
    }
    return dc_steal(entries);
}

/* --- StatefulSets --- */

/* Returns the StatefulSet that the names of the PVC and one of its pods suggest, or NULL. */
static const char *find_statefulset_name(const json_t *claim, const json_t *pods,
                                         char ret[NAME_SIZE])
{
    const json_t *pod;
    size_t i;

    json_array_foreach (pods, i, pod) {
        const char *name = dc_name(pod), *dash = strrchr(name, '-');

        if (dash && dc_ends_with(dc_name(claim), name)) {
            (void)snprintf(ret, NAME_SIZE, "%.*s", (int)(dash - name), name);
            return ret;
        }
    }
    return NULL;
}

/*
 * Only a StatefulSet that the user has created since the swap shows their manifest. After an
 * undo, an older one matches the PVC although the manifest may have been changed for the move.
 */
static bool has_matching_template(const json_t *set, const json_t *claim)
{
    const json_t *template = dc_wr_find_claim_template(set, dc_name(claim));

    if (!template || dc_json_annotation(set, DC_WR_LABEL_UID) ||
        dc_json_annotation(set, DC_ANNOTATION_RECOVERED_FROM) ||
        strcmp(dc_json_text_or_empty(set, "metadata.creationTimestamp"),
               dc_json_text_or_empty(claim, "metadata.creationTimestamp")) <= 0)
        return false;
    for (size_t i = 0; i < DC_WR_MOVED_FIELDS; i++) {
        const char *field = dc_wr_moved_fields[i];

        if (dc_wr_has_moved_field(claim, field) &&
            !json_equal(dc_json_at(template, field), dc_json_at(claim, field)))
            return false;
    }
    return true;
}

/* --- The reconciler --- */

/* `metadata` is the PVC's, with managedFields. `set` may be NULL. */
static void update_annotation(const json_t *claim, const json_t *metadata, const json_t *set,
                              struct dc_outcome *out)
{
    DC_AUTO(dc_kube_patch_done) struct dc_kube_patch patch = dc_kube_patch();

    dc_kube_patch_test_identity(&patch, claim, true);
    if (dc_json_annotation(metadata, DC_ANNOTATION_MANIFEST) ||
        (!has_own_manifest(metadata) && has_matching_template(set, claim)))
        dc_kube_patch_remove(&patch, "metadata", "annotations", DC_WR_ANNOTATION_MOVED);
    else if (needs_handover(metadata))
        dc_kube_patch_replace(&patch, hand_annotation_to_appliers(metadata), "metadata",
                              "managedFields");
    else
        return;
    out->step = PATCHING;
    dc_patch(out, DC_KUBE_PVC, claim, &patch);
}

static uint64_t hash_versions(const json_t *claim, const json_t *pods)
{
    uint64_t hash = dc_hash_text(dc_json_text_or_empty(claim, "metadata.resourceVersion"));
    const json_t *pod;
    size_t i;

    json_array_foreach (pods, i, pod)
        hash = dc_hash_add_field(hash, dc_json_text_or_empty(pod, "metadata.resourceVersion"));
    return hash;
}

static bool has_read_everything(const struct dc_view *v)
{
    for (size_t i = 0; i < v->n_answers; i++)
        if (v->answers[i].answer != DC_KUBE_DONE && v->answers[i].answer != DC_KUBE_NOT_FOUND)
            return false;
    return v->step == READING;
}

static void reconcile_claim(struct dc_view *v, const json_t *claim, void *state,
                            struct dc_outcome *out)
{
    const json_t *pods =
        dc_view_find(v, &dc_pods_by_claim, dc_namespace(claim), dc_name(claim));
    const struct dc_kube_request get = {
        .verb = DC_KUBE_GET, .ref = dc_ref_of(DC_KUBE_PVC, claim), .metadata_only = true};
    const uint64_t versions = hash_versions(claim, pods);
    struct claim_state *s = state;
    char set[NAME_SIZE];

    if (has_read_everything(v) && s->read == versions) {
        update_annotation(claim, v->answers[0].body,
                          v->n_answers > 1 ? v->answers[1].body : NULL, out);
        s->checked = out->step == PATCHING ? 0 : versions;
    } else if (s->checked != versions) {
        s->read = versions;
        out->step = READING;
        dc_add_request(out, &get, NULL);
        if (find_statefulset_name(claim, pods, set))
            dc_read(out, DC_KUBE_STATEFULSET, dc_namespace(claim), set);
    }
}

static bool select_claim(const struct dc_runtime_config *config, const json_t *claim)
{
    (void)config;
    return dc_wr_is_protected(claim);
}

const struct dc_reconciler dc_wr_applied_manifest_reconciler = {
    .kind = DC_KUBE_PVC,
    .selects = select_claim,
    .log_key = "claim",
    .state_size = sizeof(struct claim_state),
    .reconcile = reconcile_claim,
};
