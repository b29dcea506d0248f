// SPDX-License-Identifier: Apache-2.0
/*
 * uploadtargets/controller.c - serves PVCs that request an upload, import or clone through
 * CDI's annotations (pkg/controller/common/util.go in CDI).
 *
 * The controller creates the PVC's source if it is missing. CDI runs a pod for each PVC, and
 * its clients read that pod's state from annotations, so Decant emulates them. pod.ready is
 * "true" and pod.phase is Running while an agent waits for data. Once the PVC is bound,
 * pod.phase is Succeeded, or Failed if the volume was not populated.
 */
#include <string.h>

#include "base/num.h"
#include "runtime/names.h"
#include "runtime/storage/claim_data.h"
#include "uploadtargets/uploadtargets.h"

static bool has_true_label(const json_t *claim, const char *label)
{
    const char *value = dc_json_label(claim, label);

    return value && strcmp(value, "true") == 0;
}

static bool is_managed_claim(const struct dc_runtime_config *config, const json_t *claim)
{
    (void)config;
    return has_true_label(claim, DC_LABEL_UPLOAD_TARGET) ||
           has_true_label(claim, DC_LABEL_ANNOTATED) || dc_is_translated(claim);
}

/*
 * Return the name and kind of the PVC's Upload, Import or Clone, or NULL if these controllers
 * do not handle its source.
 */
static const char *get_source_name(const json_t *claim, enum dc_kube_kind *kind)
{
    const char *name = dc_claim_source_name(claim), *named = dc_claim_source_kind(claim);
    bool annotated = dc_json_label(claim, DC_LABEL_ANNOTATED) &&
                     strncmp(name, DC_CLAIM_SOURCE_PREFIX, strlen(DC_CLAIM_SOURCE_PREFIX)) == 0;

    *kind = strcmp(named, "Import") == 0  ? DC_KUBE_IMPORT
            : strcmp(named, "Clone") == 0 ? DC_KUBE_CLONE
                                          : DC_KUBE_UPLOAD;
    return (dc_is_our_claim(claim) && annotated) || dc_takes_upload(claim) ||
                   dc_is_translated(claim)
               ? name
               : NULL;
}

/* Whether a DataVolume owns the PVC, and so has already created its source. */
static bool is_owned_by_datavolume(const json_t *claim)
{
    return dc_find_owner(claim, "DataVolume");
}

static bool has_annotation(const json_t *claim, const char *key, const char *value)
{
    const char *has = dc_json_annotation(claim, key);

    return has && strcmp(has, value) == 0;
}

static json_t *make_spec(const json_t *claim, enum dc_kube_kind kind)
{
    const char *content = dc_json_annotation(claim, DC_ANNOTATION_CDI_CONTENT);

    if (kind == DC_KUBE_IMPORT)
        return dc_ut_import_spec_make(claim);
    if (kind == DC_KUBE_CLONE)
        return dc_ut_clone_spec_make(claim);
    return json_pack("{ss* so*}", "contentType", content && content[0] ? content : NULL,
                     "preallocation", dc_ut_preallocation(claim));
}

json_t *dc_ut_source_make(const json_t *claim, enum dc_kube_kind kind, const char *name,
                          json_t *spec)
{
    json_t *metadata =
        json_pack("{s[o]}", "ownerReferences", dc_plain_owner_ref(DC_KUBE_PVC, claim));

    return dc_object_new(kind, dc_namespace(claim), name,
                         json_pack("{so so}", "metadata", metadata, "spec", spec));
}

/*
 * Return an annotation's value for a merge patch if `holds` is true. Otherwise remove any value
 * that was copied from another PVC.
 */
static json_t *set_or_clear_annotation(bool holds, const json_t *claim, const char *key,
                                       const char *value)
{
    if (holds)
        return json_string(value);
    return dc_json_annotation(claim, key) ? json_null() : NULL;
}

/*
 * Update the annotations that CDI's clients wait for. Skip the initial Pending, since that
 * write would only conflict with kube-controller-manager.
 */
static void annotate_claim(struct dc_outcome *out, const json_t *claim, const char *ready,
                           const char *phase)
{
    const bool filled = strcmp(phase, "Succeeded") == 0;
    const bool cloned = filled && strcmp(dc_claim_source_kind(claim), "Clone") == 0;

    if (strcmp(phase, "Pending") == 0 &&
        !dc_json_annotation(claim, DC_ANNOTATION_CDI_POD_READY) &&
        !dc_json_annotation(claim, DC_ANNOTATION_CDI_POD_PHASE))
        return;
    if (has_annotation(claim, DC_ANNOTATION_CDI_POD_READY, ready) &&
        has_annotation(claim, DC_ANNOTATION_CDI_POD_PHASE, phase))
        return;
    json_t *annotations =
        json_pack("{ss ss so* so* so*}", DC_ANNOTATION_CDI_POD_READY, ready,
                  DC_ANNOTATION_CDI_POD_PHASE, phase, DC_ANNOTATION_CDI_CLONE_DONE,
                  set_or_clear_annotation(cloned, claim, DC_ANNOTATION_CDI_CLONE_DONE, "true"),
                  DC_ANNOTATION_CDI_CLONE_PHASE,
                  set_or_clear_annotation(cloned, claim, DC_ANNOTATION_CDI_CLONE_PHASE, phase),
                  DC_ANNOTATION_CDI_PROGRESS,
                  set_or_clear_annotation(filled, claim, DC_ANNOTATION_CDI_PROGRESS, "100.0%"));

    dc_merge(out, DC_KUBE_PVC, claim,
             json_pack("{s{so}}", "metadata", "annotations", annotations));
}

static void reconcile_claim(struct dc_view *v, const json_t *claim, void *state,
                            struct dc_outcome *out)
{
    enum dc_kube_kind kind;
    const char *name = get_source_name(claim, &kind);
    const json_t *source = dc_view_get(v, kind, dc_namespace(claim), name);
    const enum dc_claim_data data = dc_observe_claim_data(v, claim);
    const bool bound = dc_json_text_is(claim, "status.phase", "Bound");
    /* Only an Upload has a Ready condition. */
    const bool ready = !bound && dc_json_has_condition(source, "Ready");

    (void)state;
    out->finished = bound;
    /*
     * A rejected source was built from the PVC's annotations, so report the error on the PVC.
     */
    if (v->n_answers > 0 && dc_is_refusal(v, v->answers))
        dc_add_event(out, DC_KUBE_WARNING, "InvalidSource", "%s", v->answers[0].err.msg);
    if (!name || dc_json_is_deleting(claim) || (bound && data == DC_DATA_AWAITED))
        return;
    if (!bound && !source && !is_owned_by_datavolume(claim) && !dc_is_translated(claim))
        dc_create(out, kind, dc_ut_source_make(claim, kind, name, make_spec(claim, kind)));
    else
        annotate_claim(out, claim, ready ? "true" : "false",
                       data == DC_DATA_PRESENT   ? "Succeeded"
                       : data == DC_DATA_MISSING ? "Failed"
                       : ready                   ? "Running"
                                                 : "Pending");
}

const struct dc_reconciler dc_upload_targets = {.kind = DC_KUBE_PVC,
                                                .selects = is_managed_claim,
                                                .log_key = "claim_uid",
                                                .reconcile = reconcile_claim};

static const struct dc_reconciler *const reconcilers[] = {&dc_upload_targets, &dc_ca_bundles};
static const struct dc_watch watches[] = {
    {.kind = DC_KUBE_PV},
    {.kind = DC_KUBE_UPLOAD},
    {.kind = DC_KUBE_IMPORT},
    {.kind = DC_KUBE_CLONE},
    {.kind = DC_KUBE_APISERVICE, .sync_optional = true},
    {.kind = DC_KUBE_MUTATINGWEBHOOK, .sync_optional = true},
};
static const enum dc_kube_kind kinds[] = {DC_KUBE_DATAVOLUME, DC_KUBE_UPLOAD, DC_KUBE_IMPORT,
                                          DC_KUBE_CLONE};

const struct dc_controller dc_uploadtargets_controller = {
    .name = "uploadtargets",
    .kinds = kinds,
    .n_kinds = DC_LEN(kinds),
    .optional = true,
    .role_kind = DC_KUBE_IMPORTSOURCE,
    .reconcilers = reconcilers,
    .n_reconcilers = DC_LEN(reconcilers),
    .watches = watches,
    .n_watches = DC_LEN(watches),
};
