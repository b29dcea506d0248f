// SPDX-License-Identifier: Apache-2.0
/*
 * importcrons/objects.c - builds and names a DataImportCron's polls, images, DataSource and
 * status. Field names are defined in deploy/cdi/crds/dataimportcrons.yaml.
 */
#include "importcrons/objects.h"

#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "base/time/clock.h"
#include "profiles/profiles.h"
#include "registry/reference.h"
#include "runtime/condition.h"
#include "runtime/gitops_markers.h"
#include "runtime/ignored_settings.h"

int64_t dc_ic_created_s(const json_t *object)
{
    return dc_time_s(object, "metadata.creationTimestamp");
}

static json_t *make_labels(const json_t *cron)
{
    return json_pack("{ss}", DC_DS_LABEL_CRON, dc_name(cron));
}

static json_t *make_owner(const json_t *cron)
{
    return json_pack("[{ss ss ss ss}]", "apiVersion",
                     dc_kube_resource(DC_KUBE_IMPORTCRON)->api_version, "kind",
                     "DataImportCron", "name", dc_name(cron), "uid", dc_uid(cron));
}

/*
 * Returns ownerReferences if retentionPolicy is None, or NULL so that the object outlives the
 * DataImportCron.
 */
static json_t *build_owner_unless_retained(const json_t *cron)
{
    return dc_json_text_is(cron, "spec.retentionPolicy", "None") ? make_owner(cron) : NULL;
}

/* --- Polls --- */

const char *dc_ic_poll_name(const json_t *cron, char ret[DC_IC_POLL_NAME_SIZE])
{
    (void)snprintf(ret, DC_IC_POLL_NAME_SIZE, DC_IC_POLL_PREFIX "%.*s", DC_UID_SIZE - 1,
                   dc_uid(cron));
    return ret;
}

json_t *dc_ic_build_poll(const json_t *cron)
{
    dc_autojson json_t *model =
        json_pack("{sO}", "spec", dc_json_at(cron, "spec.template.spec"));
    dc_autojson json_t *spec = dc_dv_import_spec_make(model);
    const char *file = dc_json_annotation(cron, DC_ANNOTATION_CHECKSUM_FILE);
    char name[DC_IC_POLL_NAME_SIZE];

    if (!model)
        return NULL;
    if (file)
        (void)dc_json_put(spec, "checksumFile", json_string(file));
    /* pullMethod: node needs a volume, and a poll has none. */
    (void)json_object_del(json_object_get(spec, "registry"), "pullMethod");
    return dc_object_new(DC_KUBE_IMPORT, dc_namespace(cron), dc_ic_poll_name(cron, name),
                         json_pack("{s{so so} sO}", "metadata", "labels", make_labels(cron),
                                   "ownerReferences", make_owner(cron), "spec", spec));
}

/* --- Digests --- */

/* Any source field other than `url` and `platform` may reference a Secret or ConfigMap. */
static bool needs_namespace(json_t *spec)
{
    const char *member, *field;
    json_t *source, *value;

    json_object_foreach (spec, member, source)
        json_object_foreach (source, field, value)
            if (strcmp(field, "url") != 0 && strcmp(field, "platform") != 0)
                return true;
    return false;
}

void dc_ic_poll_key(const json_t *import, char ret[DC_DIGEST_TEXT])
{
    dc_autojson json_t *read = json_copy(json_object_get(import, "spec"));
    dc_autofree char *text = NULL;

    if (needs_namespace(read))
        (void)json_object_set(read, "namespace", dc_json_at(import, "metadata.namespace"));
    if (!json_object_get(read, "contentType")) /* The API server's default. */
        (void)json_object_set_new(read, "contentType", json_string("kubevirt"));
    text = read ? json_dumps(read, JSON_COMPACT | JSON_SORT_KEYS) : NULL;
    dc_hash_version(text ? text : "", ret);
}

/* A file without a checksum is identified by the hash of its ETag or modification date. */
void dc_ic_digest_of(const json_t *import, char ret[DC_DIGEST_TEXT])
{
    const char *digest = dc_json_text_or_empty(import, "status.digest");

    if (digest[0] || dc_json_str(import, "spec.checksumFile"))
        (void)snprintf(ret, DC_DIGEST_TEXT, "%s", digest);
    else
        dc_hash_version(dc_json_text_or_empty(import, "status.validator"), ret);
}

void dc_ic_digest_of_claim(const json_t *claim, char ret[DC_DIGEST_TEXT])
{
    dc_hash_version(dc_uid(claim), ret);
}

/* --- Images --- */

static const char *strip_digest_algorithm(const char *digest)
{
    const char *colon = strchr(digest, ':');

    return colon ? colon + 1 : digest;
}

const char *dc_ic_image_name(const json_t *cron, const char *digest, const char *class,
                             char ret[DC_IC_IMAGE_NAME_SIZE])
{
    char hash[DC_DIGEST_TEXT];

    dc_hash_version(class, hash);
    (void)snprintf(ret, DC_IC_IMAGE_NAME_SIZE, "%.63s-%.*s%s%.*s",
                   dc_json_text_or_empty(cron, "spec.managedDataSource"), DC_IC_DIGITS,
                   strip_digest_algorithm(digest), class[0] ? "-" : "", DC_IC_CLASS_DIGITS,
                   strip_digest_algorithm(hash));
    return ret;
}

static void copy_labels(const json_t *cron, json_t *labels)
{
    const char *label;
    json_t *value;

    json_object_foreach (dc_json_at(cron, "metadata.labels"), label, value)
        if (dc_ds_is_propagated_label(label) && !json_object_get(labels, label))
            (void)json_object_set(labels, label, value);
}

/* Returns a copy of the label or annotation map at `path`, or an empty map. */
static json_t *copy_metadata_map(const json_t *cron, const char *path)
{
    json_t *annotations = json_deep_copy(dc_json_at(cron, path));

    return annotations ? annotations : json_object();
}

static bool pin_source(json_t *spec, const char *digest)
{
    json_t *registry = dc_json_at(spec, "source.registry");
    char name[DC_REFERENCE_TEXT];

    if (!registry)
        return true; /* The DataVolume pins the version; see runtime/source_version.h. */
    dc_reference_runtime_name(dc_json_text_or_empty(registry, "url"), digest, name);
    return dc_json_put(registry, "url", json_sprintf(DC_REGISTRY_SCHEME "%s", name));
}

json_t *dc_ic_build_image(const json_t *cron, const char *name, const char *digest,
                          const char *now)
{
    dc_autojson json_t *spec = json_deep_copy(dc_json_at(cron, "spec.template.spec"));
    dc_autojson json_t *labels = copy_metadata_map(cron, "spec.template.metadata.labels");
    dc_autojson json_t *annotations =
        copy_metadata_map(cron, "spec.template.metadata.annotations");

    copy_labels(cron, labels);
    if (!pin_source(spec, digest) ||
        (dc_json_annotation(cron, DC_ANNOTATION_CHECKSUM_FILE) &&
         !dc_json_put(annotations, DC_ANNOTATION_CHECKSUM, json_string(digest))) ||
        !dc_json_put(labels, DC_DS_LABEL_CRON, json_string(dc_name(cron))) ||
        !dc_json_put(annotations, DC_IC_ANNOTATION_DIGEST, json_string(digest)) ||
        !dc_json_put(annotations, DC_ANNOTATION_IMAGE_NAME, json_string(name)))
        return NULL;
    (void)dc_json_put(annotations, DC_ANNOTATION_CDI_IMMEDIATE, json_string("true"));
    /*
     * Adopt the image's PVC in case its DataVolume was deleted. The plan never gets here for a
     * PVC without our label.
     */
    (void)dc_json_put(annotations, DC_DV_ANNOTATION_ADOPTION, json_string("true"));
    (void)dc_json_put(annotations, DC_IC_ANNOTATION_LAST_USE, json_string(now));
    return dc_remove_prune_marks(dc_object_new(
        DC_KUBE_DATAVOLUME, dc_namespace(cron), name,
        json_pack("{s{sO sO so*} sO}", "metadata", "labels", labels, "annotations", annotations,
                  "ownerReferences", build_owner_unless_retained(cron), "spec", spec)));
}

/* The origin can be larger than the template requests, because drivers round sizes up. */
static bool fit_size_to_origin(json_t *image, const json_t *origin)
{
    const char *noted = dc_json_annotation(origin, DC_DV_ANNOTATION_SOURCE_SIZE);
    uint64_t bytes = DC_MAX(dc_json_quantity(origin, "status.restoreSize"),
                            dc_json_quantity(origin, "status.capacity.storage"));
    uint64_t noted_bytes;

    if (noted && dc_parse_quantity(noted, &noted_bytes))
        bytes = DC_MAX(bytes, noted_bytes);
    if (bytes == 0)
        return true;
    (void)json_object_del(dc_json_at(image, "spec.storage"), "resources");
    return !dc_json_at(image, "spec.pvc") ||
           bytes <= dc_json_quantity(image, "spec.pvc.resources.requests.storage") ||
           dc_json_put(dc_json_at(image, "spec.pvc.resources.requests"), "storage",
                       json_integer((json_int_t)bytes));
}

json_t *dc_ic_image_set_origin(json_t *image, const json_t *origin)
{
    dc_autojson json_t *clone = image;
    json_t *annotations = dc_json_at(clone, "metadata.annotations");
    const char *member = dc_json_text_is(origin, "kind", "VolumeSnapshot") ? "snapshot" : "pvc";

    copy_labels(origin, dc_json_at(clone, "metadata.labels"));
    (void)json_object_del(annotations, DC_ANNOTATION_CHECKSUM);
    if (!dc_json_put(annotations, DC_IC_ANNOTATION_CLONED_FROM, json_string(dc_uid(origin))) ||
        !dc_json_put(json_object_get(clone, "spec"), "source",
                     json_pack("{s{ss ss}}", member, "namespace", dc_namespace(origin), "name",
                               dc_name(origin))) ||
        !fit_size_to_origin(clone, origin))
        return NULL;
    return dc_steal(clone);
}

json_t *dc_ic_apply_profile_access_mode(json_t *image, const json_t *profile)
{
    const char *once = dc_json_annotation(profile, DC_CDI_ANNOTATION_IMAGE_RWO);
    json_t *storage = dc_json_at(image, "spec.storage");

    if (!storage || !once || strcmp(once, "true") != 0 ||
        dc_is_set(json_object_get(storage, "accessModes")) ||
        dc_json_put(storage, "accessModes", json_pack("[s]", "ReadWriteOnce")))
        return image;
    json_decref(image);
    return NULL;
}

const char *dc_ic_snapshot_class(const json_t *profile)
{
    const char *own = dc_json_annotation(profile, DC_CDI_ANNOTATION_IMAGE_SNAPSHOT_CLASS);

    return own && own[0] ? own : dc_json_text_or_empty(profile, "status.snapshotClass");
}

/*
 * Copies the labels that the PVC got from a container image, because clients expect them on the
 * DataSource.
 */
json_t *dc_ic_build_snapshot(const json_t *cron, const char *image, const json_t *claim,
                             const char *class, const char *now)
{
    dc_autojson json_t *labels = make_labels(cron);
    json_t *annotations = json_pack(
        "{ss ss* ss ss* ss* ss*}", DC_ANNOTATION_IMAGE_NAME, image, DC_IC_ANNOTATION_DIGEST,
        dc_json_annotation(claim, DC_IC_ANNOTATION_DIGEST), DC_IC_ANNOTATION_LAST_USE, now,
        DC_DV_ANNOTATION_SOURCE_MODE, dc_json_str(claim, "spec.volumeMode"),
        DC_IC_ANNOTATION_CLASS, dc_json_str(claim, "spec.storageClassName"),
        DC_DV_ANNOTATION_SOURCE_SIZE, dc_json_str(claim, "status.capacity.storage"));

    copy_labels(claim, labels);
    json_t *metadata = json_pack("{sO so so*}", "labels", labels, "annotations", annotations,
                                 "ownerReferences", build_owner_unless_retained(cron));
    json_t *spec = json_pack("{ss s{ss}}", "volumeSnapshotClassName", class, "source",
                             "persistentVolumeClaimName", image);

    return dc_object_new(DC_KUBE_SNAPSHOT, dc_namespace(cron), image,
                         json_pack("{so so}", "metadata", metadata, "spec", spec));
}

/* --- The DataSource --- */

static const char *get_source_field(const struct dc_ic_image *image)
{
    return image->snapshot ? "snapshot" : "pvc";
}

static json_t *make_reference(const json_t *cron, const struct dc_ic_image *image)
{
    return json_pack("{ss ss}", "namespace", dc_namespace(cron), "name", image->name);
}

json_t *dc_ic_build_datasource(const json_t *cron, const struct dc_ic_image *image)
{
    dc_autojson json_t *labels = make_labels(cron);

    copy_labels(cron, labels);
    return dc_object_new(DC_KUBE_DATASOURCE, dc_namespace(cron),
                         dc_json_text_or_empty(cron, "spec.managedDataSource"),
                         json_pack("{s{sO so*} s{s{so*}}}", "metadata", "labels", labels,
                                   "ownerReferences", build_owner_unless_retained(cron), "spec",
                                   "source", get_source_field(image),
                                   image->name[0] ? make_reference(cron, image) : NULL));
}

/*
 * The resourceVersion makes the patch fail if the label was removed or changed in the meantime.
 */
json_t *dc_ic_datasource_patch(const json_t *cron, const json_t *datasource,
                               const struct dc_ic_image *image)
{
    json_t *metadata = json_pack("{ss so}", "resourceVersion",
                                 dc_json_text_or_empty(datasource, "metadata.resourceVersion"),
                                 "labels", make_labels(cron));
    json_t *source =
        json_pack("{so sn sn}", get_source_field(image), make_reference(cron, image),
                  image->snapshot ? "pvc" : "snapshot", "dataSource");

    return json_pack("{so s{so}}", "metadata", metadata, "spec", "source", source);
}

/* --- Permission to clone from another namespace --- */

#define SOURCE "spec.template.spec.source.pvc"

static const char *get_service_account(const json_t *cron)
{
    const char *account = dc_json_text_or_empty(cron, "spec.serviceAccountName");

    return account[0] ? account : "default";
}

const char *dc_ic_foreign_namespace(const json_t *cron)
{
    const char *ns = dc_json_text_or_empty(cron, SOURCE ".namespace");

    return ns[0] && !dc_json_text_is(cron, "metadata.namespace", ns) ? ns : NULL;
}

json_t *dc_ic_build_access_review(const json_t *cron, enum dc_ic_permission right)
{
    static const struct {
        const char *group, *resource, *subresource;
    } permissions[] = {[DC_IC_MAY_CLONE] = {"cdi.kubevirt.io", "datavolumes", "source"},
                       [DC_IC_MAY_RUN_PODS] = {"", "pods", NULL}};
    const char *ns = dc_namespace(cron);
    json_t *user = json_sprintf("system:serviceaccount:%s:%s", ns, get_service_account(cron));
    json_t *group = json_sprintf("system:serviceaccounts:%s", ns);
    json_t *groups =
        json_pack("[s o s]", "system:serviceaccounts", group, "system:authenticated");
    json_t *attributes = json_pack(
        "{ss ss ss ss* ss ss}", "verb", "create", "group", permissions[right].group, "resource",
        permissions[right].resource, "subresource", permissions[right].subresource, "namespace",
        dc_json_text_or_empty(cron, SOURCE ".namespace"), "name",
        dc_json_text_or_empty(cron, SOURCE ".name"));
    json_t *spec = json_pack("{so so so}", "user", user, "groups", groups, "resourceAttributes",
                             attributes);

    return json_pack("{ss ss so}", "apiVersion",
                     dc_kube_resource(DC_KUBE_SUBJECTACCESSREVIEW)->api_version, "kind",
                     "SubjectAccessReview", "spec", spec);
}

void dc_ic_describe_missing_permission(const json_t *cron, char *ret, size_t size)
{
    (void)snprintf(ret, size,
                   "insufficient permissions in clone source namespace %s: ServiceAccount %s "
                   "needs the permission to create datavolumes/source of cdi.kubevirt.io there",
                   dc_json_text_or_empty(cron, SOURCE ".namespace"), get_service_account(cron));
}

/* --- The DataImportCron's annotations and status --- */

json_t *dc_ic_build_digest_patch(const char *digest, int64_t next_s)
{
    char next[DC_RFC3339_SIZE];
    json_t *when = json_null();

    if (next_s != DC_SCHEDULE_NEVER) {
        dc_clock_rfc3339(next_s * 1000, false, next);
        when = json_string(next);
    }
    return json_pack("{s{s{ss ss so}}}", "metadata", "annotations", DC_IC_ANNOTATION_DIGEST,
                     digest, DC_IC_ANNOTATION_POLLED, digest, DC_IC_ANNOTATION_NEXT_POLL, when);
}

static json_t *make_condition(const char *type, const struct dc_planned_condition *c,
                              const json_t *previous, const char *now)
{
    return dc_condition_make(type, c->is, c->reason, c->message,
                             json_object_get(previous, "conditions"), now);
}

/*
 * Sets lastImportedPVC and lastImportTimestamp. They change only when a different image is
 * complete.
 */
static void put_last_import(json_t *status, const struct dc_ic_observed *o, const json_t *cron,
                            const json_t *previous, const char *now)
{
    json_t *last = json_object_get(previous, "lastImportedPVC");
    json_t *since = json_object_get(previous, "lastImportTimestamp");
    const char *ns = dc_namespace(cron);

    if (o->has_image && o->image.step == DC_IC_COMPLETE &&
        !dc_json_text_is(last, "name", o->image.name)) {
        (void)dc_json_put(status, "lastImportedPVC",
                          json_pack("{ss ss}", "namespace", ns, "name", o->image.name));
        (void)dc_json_put(status, "lastImportTimestamp", json_string(now));
    } else if (last && since) {
        (void)json_object_set(status, "lastImportedPVC", last);
        (void)json_object_set(status, "lastImportTimestamp", since);
    }
}

/*
 * Lists spec fields that have no effect. This CRD preserves unknown fields, but the DataVolume
 * CRD (deploy/cdi/crds/datavolumes.yaml) prunes them.
 */
static void list_ignored(const json_t *cron, struct dc_ignored *ret)
{
#define TEMPLATE "spec.template.spec"
#define CLAIM                                                                   \
    "accessModes dataSource dataSourceRef resources selector storageClassName " \
    "volumeAttributesClassName volumeMode volumeName"
    static const struct {
        const char *path, *known;
    } objects[] = {
        {"spec", "garbageCollect importsToKeep managedDataSource retentionPolicy schedule "
                 "serviceAccountName template"},
        {"spec.template", "apiVersion kind metadata spec status"},
        {TEMPLATE,
         "contentType preallocation priorityClassName pvc serviceAccountName source storage"},
        {TEMPLATE ".pvc", CLAIM},
        {TEMPLATE ".storage", CLAIM},
        {TEMPLATE ".source", "blank gcs http imageio pvc registry s3 snapshot upload vddk"},
        {TEMPLATE ".source.gcs", "secretRef url"},
        {TEMPLATE ".source.http", "certConfigMap checksum extraHeaders insecureSkipVerify "
                                  "secretExtraHeaders secretRef url"},
        {TEMPLATE ".source.pvc", "name namespace"},
        {TEMPLATE ".source.registry",
         "certConfigMap imageStream platform pullMethod secretRef url"},
        {TEMPLATE ".source.s3", "certConfigMap secretRef url"},
    };

    if (dc_is_set(dc_json_at(cron, "spec.serviceAccountName")) &&
        !dc_ic_foreign_namespace(cron))
        dc_ignored_add(ret, "spec.", "serviceAccountName",
                       "it applies only if the source is a PVC in another namespace");
    if (dc_json_at(cron, "spec.importsToKeep") &&
        dc_json_text_is(cron, "spec.garbageCollect", "Never"))
        dc_ignored_add(ret, "spec.", "importsToKeep", "garbageCollect is Never");
    if (dc_is_set(dc_json_at(cron, "spec.template.metadata.name")))
        dc_ignored_add(ret, "spec.template.metadata.", "name",
                       "images are named after managedDataSource");
    for (size_t i = 0; i < DC_LEN(objects); i++)
        dc_ignored_add_unknown(ret, cron, objects[i].path, objects[i].known);
}

json_t *dc_ic_build_status(const struct dc_ic_observed *o, const struct dc_ic_plan *plan,
                           const json_t *cron, const char *now)
{
    const json_t *previous = json_object_get(cron, "status");
    json_t *imports = o->has_image ? json_pack("[{ss ss}]", "DataVolumeName", o->image.name,
                                               "Digest", o->digest)
                                   : json_incref(json_object_get(previous, "currentImports"));
    bool is_snapshot =
        o->image.snapshot || (!o->has_image && o->wants_snapshots && !o->lacks_class);
    json_t *status = json_pack(
        "{ss so* so* s[oo]}", "sourceFormat", is_snapshot ? "snapshot" : "pvc",
        "currentImports", imports, "lastExecutionTimestamp", dc_time_to_json(plan->last_poll_s),
        "conditions", make_condition("Progressing", &plan->progressing, previous, now),
        make_condition("UpToDate", &plan->up_to_date, previous, now));
    struct dc_ignored ignored = {0};

    if (status)
        put_last_import(status, o, cron, previous, now);
    list_ignored(cron, &ignored);
    return dc_ignored_report(&ignored, status, cron, now);
}
