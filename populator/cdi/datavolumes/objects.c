// SPDX-License-Identifier: Apache-2.0
/*
 * datavolumes/objects.c - builds a DataVolume's source, PVC, patches and status. The fields are
 * defined in deploy/cdi/crds/datavolumes.yaml and deploy/crds.
 */
#include "datavolumes/objects.h"

#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "profiles/profiles.h"
#include "runtime/condition.h"
#include "runtime/gitops_markers.h"
#include "runtime/source_version.h"

json_t *dc_dv_given_source(const json_t *dv)
{
    const json_t *pvc = dc_json_at(dv, "spec.pvc");
    const json_t *claim = pvc ? pvc : dc_json_at(dv, "spec.storage");
    json_t *ref = json_object_get(claim, "dataSourceRef");

    if (dc_json_at(dv, "spec.source") || dc_json_at(dv, "spec.sourceRef"))
        return NULL;
    return ref ? ref : json_object_get(claim, "dataSource");
}

static enum dc_dv_source classify_data_source(const json_t *ref)
{
    const char *kind = dc_json_text_or_empty(ref, "kind");

    if (strcmp(kind, "PersistentVolumeClaim") == 0 || strcmp(kind, "VolumeSnapshot") == 0)
        return DC_DV_CLONE;
    for (enum dc_dv_source s = DC_DV_IMPORT; s <= DC_DV_UPLOAD; s++)
        if (dc_json_text_is(ref, "apiGroup", DC_KUBE_GROUP) &&
            strcmp(kind, dc_kube_resource(dc_dv_source_kind(s))->kind) == 0)
            return s;
    return DC_DV_IMPORT;
}

enum dc_dv_source dc_dv_source(const json_t *dv)
{
    const json_t *source = dc_json_at(dv, "spec.source");
    const json_t *given = dc_dv_given_source(dv);

    if (given)
        return classify_data_source(given);
    if (json_object_get(source, "pvc") || json_object_get(source, "snapshot") ||
        dc_json_at(dv, "spec.sourceRef"))
        return DC_DV_CLONE;
    return json_object_get(source, "upload") ? DC_DV_UPLOAD : DC_DV_IMPORT;
}

enum dc_kube_kind dc_dv_source_kind(enum dc_dv_source source)
{
    static const enum dc_kube_kind kinds[] = {[DC_DV_IMPORT] = DC_KUBE_IMPORT,
                                              [DC_DV_CLONE] = DC_KUBE_CLONE,
                                              [DC_DV_UPLOAD] = DC_KUBE_UPLOAD};

    return kinds[source];
}

const char *dc_dv_source_name(const json_t *dv, char ret[DC_DV_SOURCE_NAME_SIZE])
{
    (void)snprintf(ret, DC_DV_SOURCE_NAME_SIZE, DC_DV_SOURCE_PREFIX "%.*s", DC_UID_SIZE - 1,
                   dc_uid(dv));
    return ret;
}

#define ORPHAN "orphan"

/*
 * Return a merge patch that replaces one finalizer with another, guarded by the
 * resourceVersion. `annotation`, if not NULL, is consumed as the new value of
 * DC_DV_ANNOTATION_ORPHAN.
 */
static json_t *swap_finalizer(const json_t *dv, const char *from, const char *to,
                              json_t *annotation)
{
    json_t *list = json_array(), *name;
    size_t i;

    json_array_foreach (dc_json_at(dv, "metadata.finalizers"), i, name)
        if (strcmp(json_string_value(name), from) != 0 &&
            strcmp(json_string_value(name), to) != 0)
            (void)json_array_append(list, name);
    (void)json_array_append_new(list, json_string(to));
    return json_pack("{s{ss so so*}}", "metadata", "resourceVersion",
                     dc_json_text_or_empty(dv, "metadata.resourceVersion"), "finalizers", list,
                     "annotations",
                     annotation ? json_pack("{so}", DC_DV_ANNOTATION_ORPHAN, annotation)
                                : NULL);
}

json_t *dc_dv_make_finalizer_patch(const json_t *dv)
{
    bool added = dc_json_annotation(dv, DC_DV_ANNOTATION_ORPHAN) != NULL;

    return swap_finalizer(dv, added ? ORPHAN : "", DC_DATAVOLUME_FINALIZER,
                          added ? json_null() : NULL);
}

json_t *dc_dv_make_orphan_patch(const json_t *dv)
{
    return swap_finalizer(dv, DC_DATAVOLUME_FINALIZER, ORPHAN,
                          dc_kube_has_finalizer(dv, ORPHAN) ? NULL : json_string("true"));
}

bool dc_dv_release_claim(struct dc_kube_patch *patch, const json_t *claim, const char *uid)
{
    const json_t *owner;
    char at[24];
    size_t i;

    json_array_foreach (dc_json_at(claim, "metadata.ownerReferences"), i, owner) {
        if (!dc_json_text_is(owner, "uid", uid))
            continue;
        (void)snprintf(at, sizeof at, "%zu", i);
        dc_kube_patch_test(patch, json_string(uid), "metadata", "ownerReferences", at, "uid");
        dc_kube_patch_remove(patch, "metadata", "ownerReferences", at);
        return true;
    }
    return false;
}

/* --- The source --- */

/*
 * Pass on only the strategy "copy". A Clone uses CSI cloning or snapshots by default where the
 * driver supports them.
 */
static json_t *make_clone_spec(const json_t *dv, const struct dc_ds_ref *origin,
                               const struct dc_dv_storage *storage)
{
    const char *strategy = dc_clone_strategy(storage->class, storage->profile, storage->config);
    bool own = dc_json_text_is(dv, "metadata.namespace", origin->ns);

    return json_pack("{s{ss ss* ss} ss*}", "source", "kind",
                     origin->kind == DC_DS_SNAPSHOT ? "VolumeSnapshot"
                                                    : "PersistentVolumeClaim",
                     "namespace", own ? NULL : origin->ns, "name", origin->name, "strategy",
                     strategy && strcmp(strategy, "copy") == 0 ? strategy : NULL);
}

static json_t *make_source_spec(const json_t *dv, const struct dc_ds_ref *origin,
                                const struct dc_dv_storage *storage)
{
    if (dc_dv_source(dv) == DC_DV_CLONE)
        return make_clone_spec(dv, origin, storage);
    if (dc_dv_source(dv) == DC_DV_IMPORT)
        return dc_dv_import_spec_make(dv);
    return json_pack("{ss* ss*}", "contentType", dc_json_str(dv, "spec.contentType"),
                     "checksum", dc_json_annotation(dv, DC_ANNOTATION_CHECKSUM));
}

/*
 * The annotations that pin the Import of a DataImportCron's image. NULL for other DataVolumes,
 * and where a checksum or a registry's digest already identifies the content.
 */
static json_t *make_version_pin(const json_t *dv, const json_t *import_spec)
{
    const char *image = dc_json_annotation(dv, DC_ANNOTATION_IMAGE_NAME);
    const char *digest = dc_json_annotation(dv, DC_ANNOTATION_DESIRED_DIGEST);

    if (!digest || !image || strcmp(image, dc_name(dv)) != 0 ||
        dc_dv_source(dv) != DC_DV_IMPORT || json_object_get(import_spec, "checksum") ||
        json_object_get(import_spec, "registry"))
        return NULL;
    return json_pack("{ss}", DC_ANNOTATION_PINNED_VERSION, digest);
}

json_t *dc_dv_source_make(const json_t *dv, const struct dc_ds_ref *origin,
                          const struct dc_dv_defaults *defaults)
{
    dc_autojson json_t *spec = make_source_spec(dv, origin, &defaults->storage);
    char name[DC_DV_SOURCE_NAME_SIZE];

    if (dc_dv_preallocates(dv, defaults))
        (void)dc_json_put(spec, "preallocation", json_true());
    return dc_object_new(dc_dv_source_kind(dc_dv_source(dv)), dc_namespace(dv),
                         dc_dv_source_name(dv, name),
                         json_pack("{s{so* s[o]} sO}", "metadata", "annotations",
                                   make_version_pin(dv, spec), "ownerReferences",
                                   dc_owner_ref(DC_KUBE_DATAVOLUME, dv, false), "spec", spec));
}

/* --- The PVC --- */

#define ANNOTATION_PREALLOCATED DC_DV_PREFIX "storage.preallocation"

/* Whether the PVC holds a disk image in a file system, which is full from the start. */
static bool holds_disk_image_file(const json_t *dv, const json_t *spec)
{
    return !dc_json_text_is(spec, "volumeMode", "Block") &&
           !dc_json_text_is(dv, "spec.contentType", "archive");
}

/*
 * Build the PVC's annotations. They include the DataVolume's, which may be meant for tools that
 * read the PVC.
 */
static json_t *make_annotations(const json_t *dv, const json_t *spec,
                                const struct dc_dv_defaults *defaults)
{
    const json_t *own = dc_json_at(dv, "metadata.annotations");
    json_t *annotations = own ? json_copy((json_t *)(uintptr_t)own) : json_object();
    const char *content = dc_json_str(dv, "spec.contentType");
    json_t *priority = dc_json_at(dv, "spec.priorityClassName");
    uint64_t disk = holds_disk_image_file(dv, spec) ? dc_dv_disk_bytes(dv, defaults) : 0;

    (void)json_object_del(annotations, DC_ANNOTATION_DISK_SIZE);
    (void)json_object_del(annotations, DC_ANNOTATION_CDI_POPULATED_FOR);
    (void)json_object_set_new(annotations, DC_ANNOTATION_CDI_CONTENT,
                              json_string(content ? content : "kubevirt"));
    (void)json_object_set_new(annotations, DC_DV_ANNOTATION_CREATED_FOR,
                              json_string(dc_uid(dv)));
    (void)json_object_set_new(annotations, DC_DV_ANNOTATION_POPULATOR, json_string("true"));
    (void)json_object_set_new(annotations, DC_DV_ANNOTATION_RESTARTS, json_string("0"));
    if (disk > 0)
        (void)json_object_set_new(annotations, DC_ANNOTATION_DISK_SIZE,
                                  json_sprintf("%lluMi", (unsigned long long)(disk / DC_MIB)));
    if (dc_is_set(priority))
        (void)json_object_set(annotations, DC_ANNOTATION_CDI_PRIORITY, priority);
    if (!dc_dv_given_source(dv) && dc_dv_preallocates(dv, defaults)) {
        (void)json_object_set_new(annotations, DC_ANNOTATION_CDI_PREALLOCATION,
                                  json_string("true"));
        /*
         * CDI adds this after populating a bound PVC. Ours is bound only once it is populated,
         * so it can be set from the start.
         */
        if (!dc_json_text_is(dv, "spec.contentType", "archive"))
            (void)json_object_set_new(annotations, ANNOTATION_PREALLOCATED,
                                      json_string("true"));
    }
    if (dc_dv_source(dv) == DC_DV_UPLOAD)
        (void)json_object_set_new(annotations, DC_ANNOTATION_CDI_TARGET, json_string(""));
    return annotations;
}

/* Build the PVC's labels. */
static json_t *make_labels(const json_t *dv, const json_t *spec)
{
    const json_t *own = dc_json_at(dv, "metadata.labels");
    json_t *labels = own ? json_copy((json_t *)(uintptr_t)own) : json_object();

    if (dc_dv_source(dv) == DC_DV_UPLOAD)
        (void)json_object_set_new(labels, DC_LABEL_UPLOAD_TARGET, json_string("true"));
    if (holds_disk_image_file(dv, spec) && !json_object_get(labels, DC_DV_LABEL_FULL))
        (void)json_object_set_new(labels, DC_DV_LABEL_FULL, json_string("disabled"));
    return labels;
}

/*
 * Always use dataSourceRef, because Kubernetes silently drops a dataSource with a custom kind.
 */
static json_t *make_source_ref(const json_t *dv)
{
    json_t *given = dc_dv_given_source(dv);
    char name[DC_DV_SOURCE_NAME_SIZE];

    if (given)
        return json_deep_copy(given);
    return json_pack("{ss ss ss}", "apiGroup", DC_KUBE_GROUP, "kind",
                     dc_kube_resource(dc_dv_source_kind(dc_dv_source(dv)))->kind, "name",
                     dc_dv_source_name(dv, name));
}

json_t *dc_dv_claim_make(const json_t *dv, const struct dc_dv_defaults *defaults)
{
    json_t *pvc = dc_json_at(dv, "spec.pvc");
    json_t *spec = pvc ? json_deep_copy(pvc) : dc_dv_storage_spec_make(dv, defaults);

    if (!dc_json_put(spec, "dataSourceRef", make_source_ref(dv))) {
        json_decref(spec);
        return NULL;
    }
    (void)json_object_del(spec, "dataSource");
    return dc_remove_prune_marks(dc_object_new(
        DC_KUBE_PVC, dc_namespace(dv), dc_name(dv),
        json_pack("{s{so so s[o]} so}", "metadata", "labels", make_labels(dv, spec),
                  "annotations", make_annotations(dv, spec, defaults), "ownerReferences",
                  dc_owner_ref(DC_KUBE_DATAVOLUME, dv, false), "spec", spec)));
}

json_t *dc_dv_make_untrack_patch(const json_t *claim)
{
    const bool is_declared = !dc_json_annotation(claim, DC_DV_ANNOTATION_CREATED_FOR) &&
                             !dc_json_annotation(claim, DC_ANNOTATION_CDI_POPULATED_FOR);

    return is_declared ? NULL : dc_prune_marks_patch(claim);
}

/* --- Settings without effect --- */

#define ON_WORKERS "set it in PodTemplate decant-worker"

/*
 * List the unsupported annotations from CDI's doc/annotations.md and
 * doc/datavolume-annotations.md.
 */
static void list_ignored_annotations(const json_t *dv, struct dc_ignored *ret)
{
    static const struct {
        const char *key, *value; /* A NULL value matches any. */
        const char *why;
    } annotations[] = {
        {"k8s.v1.cni.cncf.io/networks", NULL, ON_WORKERS},
        {"v1.multus-cni.io/default-network", NULL, ON_WORKERS},
        {"sidecar.istio.io/inject", "true", ON_WORKERS},
        {"linkerd.io/inject", "enabled", ON_WORKERS},
        {DC_DV_PREFIX "storage.pod.retainAfterCompletion", "true",
         "Decant always deletes finished worker pods"},
        {DC_DV_PREFIX "storage.deleteAfterCompletion", "true",
         "a completed DataVolume is kept until you delete it"},
        {DC_DV_ANNOTATION_POPULATOR, "false",
         "the PVC is always bound after it has been populated"},
    };

    for (size_t i = 0; i < DC_LEN(annotations); i++) {
        const char *value = dc_json_annotation(dv, annotations[i].key);

        if (value && value[0] &&
            (!annotations[i].value || strcmp(value, annotations[i].value) == 0))
            dc_ignored_add(ret, "the annotation ", annotations[i].key, annotations[i].why);
    }
}

void dc_dv_list_ignored(const json_t *dv, const struct dc_dv_defaults *defaults,
                        struct dc_ignored *ret)
{
    static const char system[] = "system-";
    const bool given = dc_dv_given_source(dv) != NULL;

    if (dc_dv_preallocates(dv, defaults) && given)
        dc_ignored_add(ret, "", "preallocation of the CDI object",
                       "set it in the source that dataSourceRef references");
    else if (dc_dv_preallocates(dv, defaults) &&
             dc_json_text_is(dv, "spec.contentType", "archive"))
        dc_ignored_add(ret, "spec.", "preallocation",
                       "it applies only to disk images, not to archives");
    if (strncmp(dc_json_text_or_empty(dv, "spec.priorityClassName"), system, strlen(system)) ==
        0)
        dc_ignored_add(ret, "spec.", "priorityClassName",
                       "worker pods cannot use system PriorityClasses");
    if (dc_json_annotation(dv, DC_ANNOTATION_CHECKSUM) &&
        (given || dc_dv_source(dv) == DC_DV_CLONE ||
         dc_json_at(dv, "spec.source.http.checksum")))
        dc_ignored_add(
            ret, "the annotation ", DC_ANNOTATION_CHECKSUM,
            "it applies only to imports and uploads without a checksum in spec.source");
    list_ignored_annotations(dv, ret);
}

/* --- Retries --- */

#define RETRY_PREFIX "datavolume-"

json_t *dc_dv_make_retry_patch(int64_t retries)
{
    return json_pack("{s{s{so so}}}", "metadata", "annotations", DC_ANNOTATION_RETRY,
                     json_sprintf(RETRY_PREFIX "%lld", (long long)retries),
                     DC_DV_ANNOTATION_RESTARTS, json_sprintf("%lld", (long long)retries));
}

int64_t dc_dv_retries(const json_t *claim)
{
    const char *annotation = dc_json_annotation(claim, DC_ANNOTATION_RETRY);
    uint64_t n;

    if (!annotation || strncmp(annotation, RETRY_PREFIX, strlen(RETRY_PREFIX)) != 0 ||
        !dc_parse_u64(annotation + strlen(RETRY_PREFIX), &n) || n > INT32_MAX)
        return 0;
    return (int64_t)n;
}

/* --- The DataVolume's annotations and labels --- */

static bool clones_across_namespaces(const json_t *dv)
{
    static const char *const named[] = {"spec.source.pvc.namespace",
                                        "spec.source.snapshot.namespace",
                                        "spec.sourceRef.namespace"};
    const char *own = dc_namespace(dv);

    for (size_t i = 0; i < DC_LEN(named); i++) {
        const char *ns = dc_json_text_or_empty(dv, named[i]);

        if (ns[0] && strcmp(ns, own) != 0)
            return true;
    }
    return false;
}

json_t *dc_dv_annotations_make(const json_t *dv, const json_t *claim, const char *clone_type)
{
    const char *name = dc_name(dv);
    const char *restored = dc_json_annotation(claim, DC_ANNOTATION_CDI_POPULATED_FOR);
    dc_autojson json_t *annotations = json_object();

    if (restored && strcmp(restored, name) == 0 &&
        !dc_json_annotation(dv, DC_ANNOTATION_CDI_PRE_POPULATED))
        (void)json_object_set_new(annotations, DC_ANNOTATION_CDI_PRE_POPULATED,
                                  json_string(name));
    if (clone_type[0] && !dc_json_annotation(dv, DC_DV_ANNOTATION_CLONE_TYPE))
        (void)json_object_set_new(annotations, DC_DV_ANNOTATION_CLONE_TYPE,
                                  json_string(clone_type));
    if (clone_type[0] && clones_across_namespaces(dv) &&
        !dc_json_annotation(dv, DC_DV_ANNOTATION_CLONE_TOKEN))
        (void)json_object_set_new(annotations, DC_DV_ANNOTATION_CLONE_TOKEN, json_string(""));
    return json_object_size(annotations) > 0 ? json_incref(annotations) : NULL;
}

#define INSTANCE_PREFIX "instancetype.kubevirt.io/default-"

static json_t *copy_instance_labels(const json_t *object)
{
    json_t *labels = json_object(), *value;
    const char *key;

    json_object_foreach (dc_json_at(object, "metadata.labels"), key, value)
        if (strncmp(key, INSTANCE_PREFIX, strlen(INSTANCE_PREFIX)) == 0)
            (void)json_object_set(labels, key, value);
    return labels;
}

json_t *dc_dv_labels_make(const json_t *dv, const json_t *claim, const json_t *origin)
{
    dc_autojson json_t *own = copy_instance_labels(dv);
    dc_autojson json_t *of_claim = copy_instance_labels(claim);
    dc_autojson json_t *of_origin = copy_instance_labels(origin);
    json_t *labels = json_object_size(of_claim) > 0 ? of_claim : of_origin;

    return json_object_size(own) == 0 && json_object_size(labels) > 0 ? json_incref(labels)
                                                                      : NULL;
}

/* --- The status --- */

static json_t *make_condition(const char *type, const struct dc_planned_condition *c,
                              const json_t *previous, const char *now)
{
    return dc_condition_make(type, c->is, c->reason, c->message,
                             json_object_get(previous, "conditions"), now);
}

json_t *dc_dv_status_make(const struct dc_dv_observed *o, const struct dc_dv_plan *plan,
                          const json_t *previous, const char *now)
{
    return json_pack("{ss ss ss sI s[ooo]}", "claimName", o->name, "phase",
                     dc_dv_phase(o->source, plan->step), "progress", plan->progress,
                     "restartCount", (json_int_t)plan->restarts, "conditions",
                     make_condition("Bound", &plan->bound, previous, now),
                     make_condition("Running", &plan->running, previous, now),
                     make_condition("Ready", &plan->ready, previous, now));
}
