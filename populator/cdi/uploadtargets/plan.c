// SPDX-License-Identifier: Apache-2.0
/* uploadtargets/plan.c - see plan.h. Annotations: CDI, pkg/controller/common/util.go. */
#include "uploadtargets/plan.h"

#include <string.h>

#include "runtime/names.h"
#include "uploadtargets/annotated_source.h"

const char *dc_ut_source_name(const json_t *claim, enum dc_kube_kind *kind)
{
    const json_t *ref = dc_json_at(claim, "spec.dataSourceRef");
    const char *name = dc_json_text_or_empty(ref, "name");
    bool annotated = dc_json_label(claim, DC_LABEL_ANNOTATED) &&
                     strncmp(name, DC_CLAIM_SOURCE_PREFIX, strlen(DC_CLAIM_SOURCE_PREFIX)) == 0;

    *kind = dc_json_text_is(ref, "kind", "Import")  ? DC_KUBE_IMPORT
            : dc_json_text_is(ref, "kind", "Clone") ? DC_KUBE_CLONE
                                                    : DC_KUBE_UPLOAD;
    return dc_is_our_claim(claim) && (annotated || dc_json_text_is(ref, "kind", "Upload"))
               ? name
               : NULL;
}

/* It has created the source before the claim. */
static bool is_of_datavolume(const json_t *claim)
{
    return dc_json_find(dc_json_at(claim, "metadata.ownerReferences"), "kind", "DataVolume");
}

static bool has_note(const json_t *claim, const char *key, const char *value)
{
    const char *has = dc_json_annotation(claim, key);

    return has && strcmp(has, value) == 0;
}

/* Writing what nobody waits for would only get in the way of kube-controller-manager, which writes the claim, too. */
static bool is_told(const json_t *claim, const struct dc_ut_plan *plan)
{
    if (strcmp(plan->phase, "Pending") == 0 &&
        !dc_json_annotation(claim, DC_NOTE_CDI_POD_READY) &&
        !dc_json_annotation(claim, DC_NOTE_CDI_POD_PHASE))
        return true;
    return has_note(claim, DC_NOTE_CDI_POD_READY, plan->ready) &&
           has_note(claim, DC_NOTE_CDI_POD_PHASE, plan->phase);
}

void dc_ut_plan_next(const json_t *claim, const json_t *source, enum dc_claim_data data,
                     struct dc_ut_plan *ret)
{
    bool bound = dc_json_text_is(claim, "status.phase", "Bound");
    bool ready = !bound && dc_json_has_condition(source, "Ready"); /* only an Upload is */
    enum dc_kube_kind kind;

    *ret = (struct dc_ut_plan){
        .action = DC_UT_REST,
        .ready = ready ? "true" : "false",
        .phase = data == DC_DATA_THERE     ? "Succeeded"
                 : data == DC_DATA_MISSING ? "Failed"
                 : ready                   ? "Running"
                                           : "Pending",
    };
    if (!dc_ut_source_name(claim, &kind) || dc_json_is_deleting(claim) ||
        (bound && data == DC_DATA_AWAITED))
        return;
    if (!bound && !source && !is_of_datavolume(claim))
        ret->action = DC_UT_CREATE_SOURCE;
    else if (!is_told(claim, ret))
        ret->action = DC_UT_ANNOTATE;
}

static json_t *make_spec(const json_t *claim, enum dc_kube_kind kind)
{
    const char *content = dc_json_annotation(claim, DC_NOTE_CDI_CONTENT);

    if (kind == DC_KUBE_IMPORT)
        return dc_ut_import_spec_make(claim);
    if (kind == DC_KUBE_CLONE)
        return dc_ut_clone_spec_make(claim);
    return json_pack("{ss*}", "contentType", content && content[0] ? content : NULL);
}

json_t *dc_ut_source_make(const json_t *claim)
{
    enum dc_kube_kind kind;
    const char *name = dc_ut_source_name(claim, &kind);
    const struct dc_kube_resource *r = dc_kube_resource(kind);

    return json_pack("{ss ss s{ss ss s[{ss ss ss ss}]} so}", "apiVersion", r->api_version,
                     "kind", r->kind, "metadata", "name", name, "namespace",
                     dc_json_text_or_empty(claim, "metadata.namespace"), "ownerReferences",
                     "apiVersion", "v1", "kind", "PersistentVolumeClaim", "name",
                     dc_json_text_or_empty(claim, "metadata.name"), "uid",
                     dc_json_text_or_empty(claim, "metadata.uid"), "spec",
                     make_spec(claim, kind));
}

/* The UID holds the patch back from another claim of that name. */
json_t *dc_ut_annotations_make(const json_t *claim, const struct dc_ut_plan *plan)
{
    bool cloned = dc_json_text_is(claim, "spec.dataSourceRef.kind", "Clone") &&
                  strcmp(plan->phase, "Succeeded") == 0;
    json_t *untrue = dc_json_annotation(claim, DC_NOTE_CDI_CLONE_DONE) ? json_null() : NULL;

    return json_pack("{s{ss s{ss ss so*}}}", "metadata", "uid",
                     dc_json_text_or_empty(claim, "metadata.uid"), "annotations",
                     DC_NOTE_CDI_POD_READY, plan->ready, DC_NOTE_CDI_POD_PHASE, plan->phase,
                     DC_NOTE_CDI_CLONE_DONE, cloned ? json_string("true") : untrue);
}
