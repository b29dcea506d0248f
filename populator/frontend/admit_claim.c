// SPDX-License-Identifier: Apache-2.0
/*
 * frontend/admit_claim.c - completes the PVCs of CDI clients with a data source and
 * StorageProfile defaults.
 *
 * See CDI's doc/annotations.md, pkg/controller/common/util.go, and RenderPvc in
 * pkg/controller/datavolume/util.go.
 */
#include "frontend/admit_claim.h"

#include <string.h>

#include "base/num.h"
#include "base/system/required_memory.h"
#include "base/text/base64.h"
#include "kube/patch.h"
#include "profiles/profiles.h"
#include "spec/spec.h"

/* These must match runtime/cdi_names.h. */
#define ANNOTATION_PREFIX   "cdi.kubevirt.io/storage."
#define ANNOTATION_TARGET   ANNOTATION_PREFIX "upload.target"
#define ANNOTATION_SOURCE   ANNOTATION_PREFIX "import.source"
#define ANNOTATION_ENDPOINT ANNOTATION_PREFIX "import.endpoint"
#define ANNOTATION_CLONE    "k8s.io/CloneRequest"
#define ANNOTATION_CLONED   "k8s.io/CloneOf"

#define LABEL_PROFILE "cdi.kubevirt.io/applyStorageProfile"
/* This annotation takes precedence over spec.storageClassName. */
#define ANNOTATION_CLASS "volume.beta.kubernetes.io/storage-class"

/* --- Responses --- */

static json_t *make_response(const json_t *review, bool allowed)
{
    return json_pack("{ss sb}", "uid", dc_json_str(review, "request.uid"), "allowed", allowed);
}

static bool add_patch(json_t *response, struct dc_kube_patch *p)
{
    dc_autojson json_t *ops = NULL;
    struct dc_err ignored = {0};

    if (dc_kube_patch_take(p, &ops, &ignored) != 0)
        return false;
    dc_autofree char *text = dc_json_text(ops);
    dc_autofree char *coded = dc_xcheck(dc_base64_encode(text, strlen(text)));

    (void)dc_json_put(response, "patch", json_string(coded));
    (void)dc_json_put(response, "patchType", json_string("JSONPatch"));
    return true;
}

static json_t *build_admission_review(json_t *response)
{
    return json_pack("{ss ss sO}", "apiVersion", "admission.k8s.io/v1", "kind",
                     "AdmissionReview", "response", response);
}

json_t *dc_gw_admit_unchanged(const json_t *review)
{
    dc_autojson json_t *response = make_response(review, true);

    return response ? build_admission_review(response) : NULL;
}

/* --- Adding the data source --- */

enum claim_category {
    OTHER,          /* Leave the PVC unchanged. */
    UPLOAD,         /* A new PVC that needs an Upload as its source. */
    IMPORT,         /* A new PVC that needs an Import as its source. */
    CLONE,          /* A new PVC that needs a Clone as its source. */
    HAS_UPLOAD,     /* The PVC's source is already an Upload. */
    REFUSED,        /* An existing PVC that cannot accept an upload. */
    INVALID_IMPORT, /* The import annotations are incomplete or unsupported. */
};

static const struct {
    const char *kind, *label; /* The labels must match runtime/names.h. */
} sources[] = {
    [UPLOAD] = {"Upload", DC_KUBE_GROUP "/upload-target"},
    [IMPORT] = {"Import", DC_KUBE_GROUP "/annotated-source"},
    [CLONE] = {"Clone", DC_KUBE_GROUP "/annotated-source"},
    [HAS_UPLOAD] = {"Upload", DC_KUBE_GROUP "/upload-target"},
};

/*
 * Returns false for a PVC that already has data or another source, such as one restored from a
 * backup. A restored DataVolume PVC keeps CDI's annotations, but may have lost its source.
 */
static bool needs_data_source(const json_t *claim)
{
    const json_t *spec = json_object_get(claim, "spec");

    return !json_object_get(spec, "dataSourceRef") && !json_object_get(spec, "dataSource") &&
           !dc_json_str(spec, "volumeName") &&
           strcmp(dc_json_annotation_or_empty(claim, ANNOTATION_PREFIX "pod.phase"),
                  "Succeeded") != 0 &&
           !dc_json_annotation(claim, ANNOTATION_PREFIX "populatedFor") &&
           !dc_json_annotation(claim, DC_DV_ANNOTATION_CREATED_FOR);
}

static bool is_source_known(const char *source)
{
    return strcmp(source, "vddk") != 0 && strcmp(source, "imageio") != 0;
}

/*
 * Requires "namespace/name", because other provisioners use this annotation with a bare name.
 */
static bool is_clone(const json_t *claim)
{
    return strchr(dc_json_annotation_or_empty(claim, ANNOTATION_CLONE), '/') &&
           !dc_json_annotation(claim, ANNOTATION_CLONED);
}

static enum claim_category classify_annotated(const json_t *claim)
{
    const char *source = dc_json_annotation_or_empty(claim, ANNOTATION_SOURCE);

    if (!needs_data_source(claim))
        return OTHER;
    if (!dc_json_annotation(claim, ANNOTATION_SOURCE) &&
        !dc_json_annotation(claim, ANNOTATION_ENDPOINT))
        return is_clone(claim) ? CLONE : OTHER;
    return is_source_known(source) &&
                   (strcmp(source, "none") == 0 ||
                    dc_json_annotation_or_empty(claim, ANNOTATION_ENDPOINT)[0])
               ? IMPORT
               : INVALID_IMPORT;
}

static enum claim_category classify_claim(const json_t *claim, bool create)
{
    if (!dc_json_annotation(claim, ANNOTATION_TARGET))
        return create ? classify_annotated(claim) : OTHER;
    if (dc_takes_upload(claim))
        return HAS_UPLOAD;
    if (!create)
        return REFUSED;
    /* The Upload is named after the PVC, so generateName is not supported. */
    return needs_data_source(claim) && dc_json_str(claim, "metadata.name") ? UPLOAD : OTHER;
}

/* Builds the dataSourceRef. `uid` is the review's UID, because the PVC has none yet. */
static json_t *build_source_ref(const json_t *claim, enum claim_category target,
                                const char *uid)
{
    return json_pack("{ss ss so}", "apiGroup", DC_KUBE_GROUP, "kind", sources[target].kind,
                     "name",
                     target == UPLOAD ? json_string(dc_json_str(claim, "metadata.name"))
                                      : json_sprintf("claim-%s", uid));
}

static bool add_source(json_t *response, const json_t *claim, enum claim_category target,
                       const char *uid)
{
    DC_AUTO(dc_kube_patch_done) struct dc_kube_patch p = dc_kube_patch();

    if (target != HAS_UPLOAD)
        dc_kube_patch_add(&p, build_source_ref(claim, target, uid), "spec", "dataSourceRef");
    if (!dc_json_at(claim, "metadata.labels"))
        dc_kube_patch_add(&p, json_object(), "metadata", "labels");
    dc_kube_patch_add(&p, json_string("true"), "metadata", "labels", sources[target].label);
    return add_patch(response, &p);
}

static json_t *describe_refusal(const json_t *claim, enum claim_category target)
{
    const char *source = dc_json_annotation_or_empty(claim, ANNOTATION_SOURCE);

    if (target == REFUSED)
        return json_sprintf("PVC %s does not accept uploads, because it was not created for "
                            "one. Delete it, and let virtctl create it",
                            dc_json_text_or_empty(claim, "metadata.name"));
    if (!is_source_known(source))
        return json_sprintf("annotation " ANNOTATION_SOURCE
                            ": %s is not supported; expected http, s3, "
                            "gcs, registry or none",
                            source);
    return json_string("annotation " ANNOTATION_ENDPOINT
                       " is missing or empty; expected the URL of "
                       "the image to import");
}

static void add_refusal(json_t *response, const json_t *claim, enum claim_category target)
{
    (void)dc_json_put(
        response, "status",
        json_pack("{si so}", "code", 422, "message", describe_refusal(claim, target)));
}

json_t *dc_gw_admit_claim(const json_t *review)
{
    const char *uid = dc_json_str(review, "request.uid");
    const json_t *claim = dc_json_at(review, "request.object");
    enum claim_category target =
        classify_claim(claim, dc_json_text_is(review, "request.operation", "CREATE"));
    bool refused = target == REFUSED || target == INVALID_IMPORT;
    dc_autojson json_t *response = make_response(review, !refused);

    if (!response)
        return NULL;
    if (refused)
        add_refusal(response, claim, target);
    else if (target != OTHER && !add_source(response, claim, target, uid))
        return NULL;
    return build_admission_review(response);
}

/* --- Applying the StorageProfile --- */

/* Caches the objects read during one review. */
struct object_cache {
    dc_gw_read_fn *read_object;
    void *arg;
    json_t *objects; /* Keyed by kind and name. JSON null marks a missing object. */
    struct dc_err err;
};

static const json_t *get_object(void *arg, enum dc_kube_kind kind, const char *name)
{
    struct object_cache *r = arg;
    dc_autofree char *key = dc_xasprintf("%d/%s", (int)kind, name ? name : "");
    json_t *object = json_object_get(r->objects, key);

    if (r->err.kind != DC_OK || (name && !name[0]))
        return NULL;
    if (object)
        return json_is_null(object) ? NULL : object;
    if (r->read_object(r->arg, kind, name, &object, &r->err) != 0)
        return NULL;
    (void)dc_json_put(r->objects, key, object ? object : json_null());
    return object;
}

/*
 * Returns true if a new PVC has the label applyStorageProfile=true. A DataVolume's PVC is
 * excluded: it inherits the label, but its size already includes the file system overhead.
 */
static bool wants_profile(const json_t *review, const json_t *claim)
{
    const char *label = dc_json_label(claim, LABEL_PROFILE);

    return dc_json_text_is(review, "request.operation", "CREATE") && label &&
           strcmp(label, "true") == 0 &&
           !dc_json_annotation(claim, DC_DV_ANNOTATION_CREATED_FOR);
}

/*
 * Returns true if the size refers to an existing volume and needs no overhead. Some drivers
 * cannot restore a snapshot at a different size.
 */
static bool needs_no_overhead(const json_t *spec)
{
    const json_t *ref = json_object_get(spec, "dataSourceRef");
    const char *kind =
        dc_json_text_or_empty(ref ? ref : json_object_get(spec, "dataSource"), "kind");

    return dc_json_text_or_empty(spec, "volumeName")[0] ||
           strcmp(kind, "VolumeSnapshot") == 0 || strcmp(kind, "Clone") == 0;
}

/* Builds a DataVolume whose spec.storage is equivalent to the PVC. */
static json_t *make_datavolume(const json_t *claim)
{
    json_t *storage = json_deep_copy(json_object_get(claim, "spec"));
    const char *class_name = dc_json_annotation(claim, ANNOTATION_CLASS);

    if (class_name)
        (void)dc_json_put(storage, "storageClassName", json_string(class_name));
    return json_pack("{s{so ss}}", "spec", "storage", storage, "contentType",
                     dc_json_annotation_or_empty(claim, ANNOTATION_PREFIX "contentType"));
}

static bool add_storage(json_t *response, const json_t *claim, const json_t *wanted)
{
    static const char *const fields[] = {"storageClassName", "accessModes", "volumeMode"};
    static const char size[] = "resources.requests.storage";
    DC_AUTO(dc_kube_patch_done) struct dc_kube_patch p = dc_kube_patch();
    const json_t *spec = json_object_get(claim, "spec");
    bool resizes = dc_json_at(spec, size) && !needs_no_overhead(spec) &&
                   !json_equal(dc_json_at(spec, size), dc_json_at(wanted, size));
    bool changes = resizes;

    for (size_t i = 0; i < DC_LEN(fields); i++) {
        json_t *value = json_object_get(wanted, fields[i]);

        if (!value || json_equal(value, json_object_get(spec, fields[i])))
            continue;
        dc_kube_patch_add(&p, json_incref(value), "spec", fields[i]);
        changes = true;
    }
    if (resizes)
        dc_kube_patch_add(&p, json_incref(dc_json_at(wanted, size)), "spec", "resources",
                          "requests", "storage");
    return !changes || add_patch(response, &p);
}

static void add_warning(json_t *response, const char *why)
{
    (void)dc_json_put(response, "warnings",
                      json_pack("[s+]", "the label " LABEL_PROFILE " has no effect: ", why));
}

static bool add_profile(json_t *response, const json_t *claim, struct object_cache *r)
{
    dc_autojson json_t *dv = make_datavolume(claim);
    const json_t *config = get_object(r, DC_KUBE_CDICONFIG, DC_CDI_CONFIG_NAME);

    if (!dv)
        return false;
    if (dc_json_text_is(config, "spec.webhookPvcRendering", "Disabled"))
        return true;
    const struct dc_dv_defaults defaults = {.storage = dc_dv_find_storage(get_object, r, dv)};
    if (r->err.kind != DC_OK || !defaults.storage.class) {
        add_warning(response, r->err.kind != DC_OK
                                  ? r->err.msg
                                  : "the PVC has no StorageClass, or it does not exist");
        return true;
    }
    dc_autojson json_t *wanted = dc_dv_storage_spec_make(dv, &defaults);
    return wanted && add_storage(response, claim, wanted);
}

json_t *dc_gw_apply_profile(const json_t *review, dc_gw_read_fn *read_object, void *arg)
{
    const json_t *claim = dc_json_at(review, "request.object");
    dc_autojson json_t *response = make_response(review, true);
    dc_autojson json_t *objects = json_object();
    struct object_cache r = {.read_object = read_object, .arg = arg, .objects = objects};

    if (!response || (wants_profile(review, claim) && !add_profile(response, claim, &r)))
        return NULL;
    return build_admission_review(response);
}
