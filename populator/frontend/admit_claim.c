// SPDX-License-Identifier: Apache-2.0
/*
 * frontend/admit_claim.c - claims for which clients of CDI name no source, but mark them with annotations.
 * Annotations: CDI, doc/annotations.md, pkg/controller/common/util.go.
 */
#include "frontend/admit_claim.h"

#include <string.h>

#include "kube/base64.h"
#include "kube/patch.h"
#include "kube/resource.h"

/* As in runtime/cdi_names.h. */
#define NOTE          "cdi.kubevirt.io/storage."
#define NOTE_TARGET   NOTE "upload.target"
#define NOTE_SOURCE   NOTE "import.source"
#define NOTE_ENDPOINT NOTE "import.endpoint"
#define NOTE_CLONE    "k8s.io/CloneRequest"
#define NOTE_CLONED   "k8s.io/CloneOf"

enum target {
    OTHER,   /* to be left as it is                                        */
    UPLOAD,  /* created without a source, for an upload                    */
    IMPORT,  /* ..., for an import                                         */
    CLONE,   /* ..., to be cloned                                          */
    KNOWN,   /* its source is an Upload                                    */
    REFUSED, /* it exists, and takes no upload                             */
    USELESS, /* its annotations name nothing to import                     */
};

static const struct {
    const char *kind, *label; /* label: as in runtime/names.h */
} sources[] = {
    [UPLOAD] = {"Upload", DC_KUBE_GROUP "/upload-target"},
    [IMPORT] = {"Import", DC_KUBE_GROUP "/annotated-source"},
    [CLONE] = {"Clone", DC_KUBE_GROUP "/annotated-source"},
    [KNOWN] = {"Upload", DC_KUBE_GROUP "/upload-target"},
};

static const char *note(const json_t *claim, const char *key)
{
    const char *value = dc_json_annotation(claim, key);

    return value ? value : "";
}

/*
 * One that is restored from a backup has its volume, or somebody else puts its data there. That of a DataVolume of CDI still
 * has the annotations, and may have lost its source.
 */
static bool is_to_be_filled(const json_t *claim)
{
    const json_t *spec = json_object_get(claim, "spec");

    return !json_object_get(spec, "dataSourceRef") && !json_object_get(spec, "dataSource") &&
           !dc_json_str(spec, "volumeName") &&
           strcmp(note(claim, NOTE "pod.phase"), "Succeeded") != 0 &&
           !dc_json_annotation(claim, NOTE "populatedFor") &&
           !dc_json_annotation(claim, "cdi.kubevirt.io/createdForDataVolume");
}

static bool is_source_known(const char *source)
{
    return strcmp(source, "vddk") != 0 && strcmp(source, "imageio") != 0;
}

/* "namespace/name": other provisioners take a name alone. */
static bool is_clone(const json_t *claim)
{
    return strchr(note(claim, NOTE_CLONE), '/') && !dc_json_annotation(claim, NOTE_CLONED);
}

static enum target classify_annotated(const json_t *claim)
{
    const char *source = note(claim, NOTE_SOURCE);

    if (!is_to_be_filled(claim))
        return OTHER;
    if (!dc_json_annotation(claim, NOTE_SOURCE) && !dc_json_annotation(claim, NOTE_ENDPOINT))
        return is_clone(claim) ? CLONE : OTHER;
    return is_source_known(source) &&
                   (strcmp(source, "none") == 0 || note(claim, NOTE_ENDPOINT)[0])
               ? IMPORT
               : USELESS;
}

static enum target classify_claim(const json_t *claim, bool create)
{
    const json_t *ref = dc_json_at(claim, "spec.dataSourceRef");

    if (!dc_json_annotation(claim, NOTE_TARGET))
        return create ? classify_annotated(claim) : OTHER;
    if (dc_json_text_is(ref, "apiGroup", DC_KUBE_GROUP) &&
        dc_json_text_is(ref, "kind", "Upload"))
        return KNOWN;
    if (!create)
        return REFUSED;
    /* The Upload gets the claim's name, which generateName leaves open. */
    return is_to_be_filled(claim) && dc_json_str(claim, "metadata.name") ? UPLOAD : OTHER;
}

/* uid: of the review, as the claim has none yet. */
static json_t *make_ref(const json_t *claim, enum target target, const char *uid)
{
    return json_pack("{ss ss so}", "apiGroup", DC_KUBE_GROUP, "kind", sources[target].kind,
                     "name",
                     target == UPLOAD ? json_string(dc_json_str(claim, "metadata.name"))
                                      : json_sprintf("claim-%s", uid));
}

static json_t *make_patch(const json_t *claim, enum target target, const char *uid)
{
    DC_AUTO(dc_kube_patch_done) struct dc_kube_patch p = dc_kube_patch();
    struct dc_err ignored = {0};
    json_t *ops = NULL;

    if (target != KNOWN)
        dc_kube_patch_add(&p, make_ref(claim, target, uid), "spec", "dataSourceRef");
    if (!dc_json_at(claim, "metadata.labels"))
        dc_kube_patch_add(&p, json_object(), "metadata", "labels");
    dc_kube_patch_add(&p, json_string("true"), "metadata", "labels", sources[target].label);
    (void)dc_kube_patch_take(&p, &ops, &ignored);
    return ops;
}

static bool add_patch(json_t *response, const json_t *claim, enum target target,
                      const char *uid)
{
    dc_autojson json_t *patch = make_patch(claim, target, uid);
    dc_autofree char *text = dc_json_text(patch);
    dc_autofree char *coded = text ? dc_kube_base64_encode(text, strlen(text)) : NULL;

    return coded && dc_json_put(response, "patch", json_string(coded)) &&
           dc_json_put(response, "patchType", json_string("JSONPatch"));
}

static json_t *describe_refusal(const json_t *claim, enum target target)
{
    const char *source = note(claim, NOTE_SOURCE);

    if (target == REFUSED)
        return json_sprintf(
            "claim %s takes no upload, and cannot any more: only a claim that was "
            "created for one does. Delete it, and let virtctl create it",
            dc_json_text_or_empty(claim, "metadata.name"));
    if (!is_source_known(source))
        return json_sprintf("annotation " NOTE_SOURCE
                            ": %s is not supported; expected http, s3, "
                            "gcs, registry or none",
                            source);
    return json_string("annotation " NOTE_ENDPOINT " is missing or empty; expected the URL of "
                       "the image to import");
}

static bool add_refusal(json_t *response, const json_t *claim, enum target target)
{
    return dc_json_put(
        response, "status",
        json_pack("{si so}", "code", 422, "message", describe_refusal(claim, target)));
}

json_t *dc_gw_admit_claim(const json_t *review)
{
    const char *uid = dc_json_str(review, "request.uid");
    const json_t *claim = dc_json_at(review, "request.object");
    enum target target =
        classify_claim(claim, dc_json_text_is(review, "request.operation", "CREATE"));
    bool refused = target == REFUSED || target == USELESS;
    dc_autojson json_t *response = json_pack("{ss* sb}", "uid", uid, "allowed", !refused);

    if (!uid || !response)
        return NULL;
    if (refused ? !add_refusal(response, claim, target)
                : target != OTHER && !add_patch(response, claim, target, uid))
        return NULL;
    return json_pack("{ss ss sO}", "apiVersion", "admission.k8s.io/v1", "kind",
                     "AdmissionReview", "response", response);
}
