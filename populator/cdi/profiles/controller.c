// SPDX-License-Identifier: Apache-2.0
/*
 * profiles/controller.c - maintains a StorageProfile for each StorageClass, and the cluster's
 * CDIConfig and CDI objects.
 *
 * For each StorageClass, it creates the profile, sets the StorageClass as its owner, and writes
 * its status. For the cluster, it writes the CDIConfig, creates a CDI object if there is none,
 * and writes that object's status.
 */
#include "base/num.h"
#include "profiles/profiles.h"
#include "runtime/frame/health.h"
#include "runtime/names.h"
#include "runtime/process/runtime.h"
#include "runtime/storage/drivers.h"

/*
 * Replace the object's status, taking ownership of `status`. A merge patch would keep obsolete
 * fields.
 */
static void write_status(const struct dc_view *v, struct dc_outcome *out,
                         enum dc_kube_kind kind, const json_t *object, json_t *status)
{
    dc_autojson json_t *own = status;
    dc_autojson json_t *wanted = dc_health_add(kind, object, own, false, v->now);
    struct dc_kube_request request = {.verb = DC_KUBE_JSON_PATCH,
                                      .ref = dc_ref_of(kind, object)};

    request.ref.subresource = "status";
    if (dc_status_needs_write(object, wanted))
        dc_add_request(out, &request, dc_kube_patch_whole_status(object, wanted));
}

/* --- StorageProfiles --- */

/*
 * Add the StorageClass to the profile's owners. Set the minimum volume size only if it is
 * missing, since users may change it.
 */
static json_t *make_profile_metadata(const json_t *class, const json_t *profile)
{
    const struct dc_profile_defaults *driver;
    json_t *owners = json_array(), *owner, *metadata;
    size_t i;

    json_array_foreach (dc_json_at(profile, "metadata.ownerReferences"), i, owner)
        if (!dc_json_text_is(owner, "kind", "StorageClass"))
            (void)json_array_append(owners, owner);
    (void)json_array_append_new(
        owners, json_pack("{ss ss ss ss}", "apiVersion",
                          dc_kube_resource(DC_KUBE_STORAGECLASS)->api_version, "kind",
                          "StorageClass", "name", dc_name(class), "uid", dc_uid(class)));
    metadata = json_pack("{ss so ss*}", "name", dc_name(class), "ownerReferences", owners,
                         "resourceVersion", dc_json_str(profile, "metadata.resourceVersion"));
    (void)dc_find_profile_defaults(class, &driver);
    if (driver && driver->min_size && !dc_json_annotation(profile, DC_CDI_ANNOTATION_MIN_SIZE))
        (void)dc_json_put(metadata, "annotations",
                          json_pack("{ss}", DC_CDI_ANNOTATION_MIN_SIZE, driver->min_size));
    return metadata;
}

static const char *find_snapshot_class(struct dc_view *v, const json_t *class,
                                       const json_t *profile)
{
    const json_t *all = dc_view_all(v, DC_KUBE_SNAPSHOTCLASS), *one, *best = NULL;
    size_t i;

    json_array_foreach (all, i, one)
        if (dc_profile_prefers_snapshot_class(class, profile, one, best))
            best = one;
    return dc_name(best);
}

/*
 * Choose the VolumeSnapshotClass for golden images. Keeps the current one while it exists.
 * Returns NULL if none creates snapshots of the type "images".
 */
static const char *choose_image_snapshot_class(struct dc_view *v, const json_t *class,
                                               const char *current)
{
    const json_t *all = dc_view_all(v, DC_KUBE_SNAPSHOTCLASS), *one;
    size_t i;

    if (dc_view_get(v, DC_KUBE_SNAPSHOTCLASS, NULL, current))
        return current;
    json_array_foreach (all, i, one)
        if (dc_json_text_is(one, "driver", dc_json_text_or_empty(class, "provisioner")) &&
            dc_json_text_is(one, "parameters.snapshot-type", "images"))
            return dc_name(one);
    return NULL;
}

/* Set the profile's annotations for golden images. Returns false if they need no change. */
static bool annotate_for_disk_images(struct dc_view *v, const json_t *class,
                                     const json_t *profile, struct dc_outcome *out)
{
    const char *current = dc_json_annotation(profile, DC_CDI_ANNOTATION_IMAGE_SNAPSHOT_CLASS);
    const char *once = dc_json_annotation(profile, DC_CDI_ANNOTATION_IMAGE_RWO);
    const struct dc_profile_defaults *driver;

    (void)dc_find_profile_defaults(class, &driver);
    if (!driver || !driver->disk_images)
        return false;
    const char *chosen = choose_image_snapshot_class(v, class, current);
    if (once && chosen == current)
        return false;
    dc_merge(out, DC_KUBE_STORAGEPROFILE, profile,
             json_pack("{s{ss s{ss ss?}}}", "metadata", "resourceVersion",
                       dc_json_str(profile, "metadata.resourceVersion"), "annotations",
                       DC_CDI_ANNOTATION_IMAGE_RWO, once ? once : "true",
                       DC_CDI_ANNOTATION_IMAGE_SNAPSHOT_CLASS, chosen));
    return true;
}

/* The garbage collector deletes a StorageProfile with its StorageClass. */
static void reconcile_class(struct dc_view *v, const json_t *class, void *state,
                            struct dc_outcome *out)
{
    const json_t *profile = dc_view_get(v, DC_KUBE_STORAGEPROFILE, NULL, dc_name(class));

    (void)state;
    if (dc_json_is_deleting(class) || dc_json_is_deleting(profile))
        return;
    if (!profile)
        dc_create(out, DC_KUBE_STORAGEPROFILE,
                  dc_object_new(DC_KUBE_STORAGEPROFILE, NULL, NULL,
                                json_pack("{so s{}}", "metadata",
                                          make_profile_metadata(class, NULL), "spec")));
    else if (!dc_is_owned_by(profile, class))
        dc_merge(out, DC_KUBE_STORAGEPROFILE, profile,
                 json_pack("{so}", "metadata", make_profile_metadata(class, profile)));
    else if (!annotate_for_disk_images(v, class, profile, out))
        write_status(
            v, out, DC_KUBE_STORAGEPROFILE, profile,
            dc_profile_status_make(class, dc_view_all(v, DC_KUBE_CSIDRIVER), profile,
                                   dc_view_get(v, DC_KUBE_CDICONFIG, NULL, DC_CDI_CONFIG_NAME),
                                   find_snapshot_class(v, class, profile), v->now));
}

/* --- CDIConfig and CDI --- */

static json_t *list_names(const json_t *objects)
{
    json_t *names = json_array(), *object;
    size_t i;

    json_array_foreach (objects, i, object)
        (void)json_array_append(names, dc_json_at(object, "metadata.name"));
    return names;
}

/* Create or update the CDIConfig. Returns false if it is already up to date. */
static bool write_config(struct dc_view *v, const json_t *cdi, struct dc_outcome *out)
{
    const json_t *config = dc_view_get(v, DC_KUBE_CDICONFIG, NULL, DC_CDI_CONFIG_NAME);
    dc_autojson json_t *classes = list_names(dc_view_all(v, DC_KUBE_STORAGECLASS));
    dc_autojson json_t *wanted = dc_cdi_config_make(cdi, classes, v->config->upload_url);
    json_t *spec = json_object_get(wanted, "spec"), *status = json_object_get(wanted, "status");

    if (!config) {
        dc_create(out, DC_KUBE_CDICONFIG,
                  dc_object_new(DC_KUBE_CDICONFIG, NULL, DC_CDI_CONFIG_NAME, dc_steal(wanted)));
        return true;
    }
    if (json_equal(json_object_get(config, "spec"), spec) &&
        json_equal(json_object_get(config, "status"), status))
        return false;

    struct dc_kube_patch patch = dc_kube_patch();
    dc_kube_patch_add(&patch, json_incref(spec), "spec");
    dc_kube_patch_add(&patch, json_incref(status), "status");
    dc_patch(out, DC_KUBE_CDICONFIG, config, &patch);
    return true;
}

/* Holds no data: a duplicate CDI object. The version guards against a concurrent edit. */
static void delete_placeholder(struct dc_outcome *out, const json_t *cdi)
{
    const struct dc_kube_request request = {
        .verb = DC_KUBE_DELETE,
        .ref = dc_ref_of(DC_KUBE_CDI, cdi),
        .uid = dc_uid(cdi),
        .resource_version = dc_json_str(cdi, "metadata.resourceVersion"),
    };

    dc_add_request(out, &request, NULL);
}

/*
 * Write the CDIConfig first, because a CDI object without one keeps KubeVirt from updating VMs
 * (getFilesystemOverhead in pkg/virt-controller/watch/vmi/storage.go).
 */
static void reconcile_cluster(struct dc_view *v, const json_t *none, void *state,
                              struct dc_outcome *out)
{
    const json_t *cdis = dc_view_all(v, DC_KUBE_CDI), *cdi, *counts = NULL;
    size_t i;

    (void)none, (void)state;
    json_array_foreach (cdis, i, cdi)
        if (dc_cdi_takes_precedence(cdi, counts))
            counts = cdi;
    if (write_config(v, counts, out))
        return;
    if (!counts)
        dc_create(out, DC_KUBE_CDI,
                  dc_object_new(DC_KUBE_CDI, NULL, DC_CDI_NAME,
                                json_pack("{s{s{ss}} s{}}", "metadata", "labels",
                                          DC_LABEL_MANAGED_BY, DC_CONTROLLER, "spec")));
    json_array_foreach (cdis, i, cdi) {
        if (dc_json_is_deleting(cdi))
            continue;
        if (cdi != counts && dc_cdi_is_placeholder(cdi))
            delete_placeholder(out, cdi);
        else
            write_status(v, out, DC_KUBE_CDI, cdi,
                         dc_cdi_status_make(cdi, cdi == counts, v->now));
    }
}

/* --- The controller's definition --- */

static const struct dc_reconciler cluster = {.single = true, .reconcile = reconcile_cluster};
static const struct dc_reconciler classes = {.kind = DC_KUBE_STORAGECLASS,
                                             .reconcile = reconcile_class};
static const struct dc_reconciler *const reconcilers[] = {&cluster, &classes};
static const struct dc_watch watches[] = {{.kind = DC_KUBE_STORAGEPROFILE},
                                          {.kind = DC_KUBE_CSIDRIVER},
                                          {.kind = DC_KUBE_SNAPSHOTCLASS},
                                          {.kind = DC_KUBE_CDICONFIG},
                                          {.kind = DC_KUBE_CDI}};
static const enum dc_kube_kind kinds[] = {DC_KUBE_STORAGEPROFILE, DC_KUBE_CDICONFIG,
                                          DC_KUBE_CDI};

const struct dc_controller dc_profiles_controller = {
    .name = "profiles",
    .kinds = kinds,
    .n_kinds = DC_LEN(kinds),
    .optional = true,
    .role_kind = DC_KUBE_CDI,
    .reconcilers = reconcilers,
    .n_reconcilers = DC_LEN(reconcilers),
    .watches = watches,
    .n_watches = DC_LEN(watches),
};
