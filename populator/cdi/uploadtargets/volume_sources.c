// SPDX-License-Identifier: Apache-2.0
/*
 * uploadtargets/volume_sources.c - serves PVCs that reference a VolumeImportSource,
 * VolumeUploadSource or VolumeCloneSource.
 *
 * It creates an equivalent Import, Upload or Clone named "claim-UID", and records that name in
 * an annotation. The PVC controller then populates the PVC as usual; see dc_is_translated().
 *
 * This is a separate controller because older installations lack these CRDs. The fields are
 * defined in deploy/cdi/crds/volumesources.yaml and deploy/crds.
 */
#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "runtime/names.h"
#include "runtime/storage/restored_claim.h"
#include "spec/spec.h"
#include "uploadtargets/uploadtargets.h"

/* Annotation on the generated source: the UID of the CDI object that it was translated from. */
#define ANNOTATION_ORIGINAL DC_PREFIX "translated-from"

static json_t *make_upload_spec(const json_t *original)
{
    return json_pack("{sO* sO*}", "contentType", dc_json_at(original, "spec.contentType"),
                     "preallocation", dc_json_at(original, "spec.preallocation"));
}

static json_t *make_clone_spec(const json_t *original)
{
    return json_pack("{s{sO sO} sO*}", "source", "kind",
                     dc_json_at(original, "spec.source.kind"), "name",
                     dc_json_at(original, "spec.source.name"), "preallocation",
                     dc_json_at(original, "spec.preallocation"));
}

static const struct translation {
    enum dc_kube_kind from, to;
    json_t *(*make_spec)(const json_t *original);
} translations[] = {
    {DC_KUBE_IMPORTSOURCE, DC_KUBE_IMPORT, dc_dv_import_spec_make},
    {DC_KUBE_UPLOADSOURCE, DC_KUBE_UPLOAD, make_upload_spec},
    {DC_KUBE_CLONESOURCE, DC_KUBE_CLONE, make_clone_spec},
};

static const struct translation *find_translation(const json_t *claim)
{
    for (size_t i = 0; i < DC_LEN(translations); i++) {
        const struct dc_kube_resource *r = dc_kube_resource(translations[i].from);

        if (dc_json_text_is(claim, "spec.dataSourceRef.apiGroup", r->group) &&
            dc_json_text_is(claim, "spec.dataSourceRef.kind", r->kind))
            return &translations[i];
    }
    return NULL;
}

/*
 * Select unbound PVCs with a CDI source. A bound one is already populated, for example by CDI
 * or a restore.
 */
static bool is_unbound_with_cdi_source(const struct dc_runtime_config *config,
                                       const json_t *claim)
{
    (void)config;
    return find_translation(claim) && !dc_json_str(claim, "spec.volumeName") &&
           !dc_json_is_deleting(claim) && !dc_is_supplied_by_data_mover(claim);
}

static void create_source(const json_t *claim, const struct translation *t,
                          const json_t *original, const char *name, struct dc_outcome *out)
{
    json_t *source = dc_ut_source_make(claim, t->to, name, t->make_spec(original));

    (void)dc_json_put(json_object_get(source, "metadata"), "annotations",
                      json_pack("{ss}", ANNOTATION_ORIGINAL, dc_uid(original)));
    dc_create(out, t->to, source);
}

static void reconcile_claim(struct dc_view *v, const json_t *claim, void *state,
                            struct dc_outcome *out)
{
    const struct translation *t = find_translation(claim);
    const char *ns = dc_namespace(claim);
    const char *wanted = dc_json_text_or_empty(claim, "spec.dataSourceRef.name");
    const json_t *original = dc_view_get(v, t->from, ns, wanted);
    char name[sizeof DC_CLAIM_SOURCE_PREFIX + DC_UID_SIZE];

    (void)state;
    (void)snprintf(name, sizeof name, DC_CLAIM_SOURCE_PREFIX "%s", dc_uid(claim));
    const json_t *source = dc_view_get(v, t->to, ns, name);
    const char *noted = dc_json_annotation(source, ANNOTATION_ORIGINAL);
    const bool lacks_source = !source && !dc_has_implicit_source(claim);

    if (v->n_answers > 0 && dc_is_refusal(v, v->answers))
        dc_add_event(out, DC_KUBE_WARNING, "InvalidSource", "%s", v->answers[0].err.msg);
    if (lacks_source && !original)
        dc_add_event(out, DC_KUBE_WARNING, "SourceObjectNotFound",
                     "waiting for %s %s in namespace %s, which does not exist",
                     dc_kube_resource(t->from)->kind, wanted, ns);
    else if (lacks_source)
        create_source(claim, t, original, name, out);
    else if (original && noted && strcmp(noted, dc_uid(original)) != 0)
        /* Holds no data: a source translated from a CDI object that has been replaced. */
        dc_delete(out, t->to, source);
    else if (!dc_is_translated(claim))
        dc_merge(out, DC_KUBE_PVC, claim,
                 json_pack("{s{s{ss sO*}}}", "metadata", "annotations",
                           DC_ANNOTATION_TRANSLATED, name, DC_ANNOTATION_CDI_PRIORITY,
                           dc_json_at(original, "spec.priorityClassName")));
}

static const struct dc_reconciler claims = {.kind = DC_KUBE_PVC,
                                            .selects = is_unbound_with_cdi_source,
                                            .log_key = "claim_uid",
                                            .reconcile = reconcile_claim};

static const struct dc_reconciler *const reconcilers[] = {&claims};
static const struct dc_watch watches[] = {
    {.kind = DC_KUBE_IMPORTSOURCE}, {.kind = DC_KUBE_UPLOADSOURCE},
    {.kind = DC_KUBE_CLONESOURCE},  {.kind = DC_KUBE_IMPORT},
    {.kind = DC_KUBE_UPLOAD},       {.kind = DC_KUBE_CLONE},
};
/*
 * Require the DataVolume CRD too. A CDI release that predates the other kinds does not own
 * their CRDs, and would go unnoticed.
 */
static const enum dc_kube_kind kinds[] = {DC_KUBE_DATAVOLUME, DC_KUBE_IMPORTSOURCE,
                                          DC_KUBE_UPLOADSOURCE, DC_KUBE_CLONESOURCE};

const struct dc_controller dc_volumesources_controller = {
    .name = "volumesources",
    .kinds = kinds,
    .n_kinds = DC_LEN(kinds),
    .optional = true,
    .role_kind = DC_KUBE_IMPORTSOURCE,
    .reconcilers = reconcilers,
    .n_reconcilers = DC_LEN(reconcilers),
    .watches = watches,
    .n_watches = DC_LEN(watches),
};
