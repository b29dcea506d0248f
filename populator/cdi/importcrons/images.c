// SPDX-License-Identifier: Apache-2.0
/*
 * importcrons/images.c - observes a DataImportCron's images. Only those that this file reports
 * as owned and unused can be deleted.
 */
#include "importcrons/images.h"

#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "runtime/storage/claim_data.h"
#include "runtime/storage/pending_clones.h"
#include "runtime/storage/snapshot_trust.h"
#include "runtime/storage/storage_class.h"
#include "runtime/storage/traits.h"

/* --- Progress --- */

static enum dc_ic_obstacle find_obstacle(struct dc_view *v, const json_t *dv)
{
    const char *origin = dc_json_annotation(dv, DC_IC_ANNOTATION_CLONED_FROM);
    const json_t *import = json_array_get(dc_view_owned(v, DC_KUBE_IMPORT, dv), 0);

    if (dc_json_find(dc_json_at(import, "status.conditions"), "reason", DC_VERSION_UNAVAILABLE))
        return DC_IC_SOURCE_CHANGED;
    /*
     * A running clone can finish without its source, so also require the DataVolume to report
     * the loss.
     */
    if (origin && !dc_view_by_uid(v, DC_KUBE_SNAPSHOT, origin) &&
        !dc_view_by_uid(v, DC_KUBE_PVC, origin) &&
        dc_json_find(dc_json_at(dv, "status.conditions"), "reason", "CloneWithoutSource"))
        return DC_IC_ORIGIN_DELETED;
    return DC_IC_NO_OBSTACLE;
}

/*
 * Whether this DataVolume created the PVC. An unbound PVC that it did not create may be waiting
 * for its data from a backup.
 */
static bool is_created_by(const json_t *claim, const json_t *dv)
{
    const char *creator = dc_json_annotation(claim, DC_DV_ANNOTATION_CREATED_FOR);

    return creator && strcmp(creator, dc_uid(dv)) == 0;
}

static void observe_datavolume(struct dc_view *v, const json_t *image, struct dc_ic_image *ret)
{
    const json_t *claim = dc_view_get(v, DC_KUBE_PVC, dc_namespace(image), dc_name(image));
    const char *phase = dc_json_text_or_empty(image, "status.phase");
    const json_t *running = dc_json_condition(image, "Running");
    const char *reason = dc_json_text_or_empty(running, "reason");
    const char *used = dc_json_annotation(image, DC_IC_ANNOTATION_LAST_USE);

    *ret = (struct dc_ic_image){.name = dc_name(image),
                                .used = used ? used : "",
                                .problem = "",
                                .step = DC_IC_WAITING,
                                .deleting = dc_json_is_deleting(image)};
    if (strcmp(phase, "Succeeded") == 0 && dc_observe_claim_data(v, claim) != DC_DATA_MISSING) {
        ret->step = DC_IC_COMPLETE;
        return;
    }
    ret->obstacle = find_obstacle(v, image);
    ret->may_have_data = dc_json_text_is(claim, "status.phase", "Bound") ||
                         (claim && !is_created_by(claim, image)) ||
                         dc_json_annotation(image, DC_ANNOTATION_CDI_PRE_POPULATED);
    if (strcmp(phase, "Failed") == 0 || strcmp(reason, "Error") == 0 ||
        strcmp(reason, "ImagePullFailed") == 0) {
        ret->step = DC_IC_FAILED;
        if (strcmp(phase, "Failed") == 0 && dc_json_annotation(image, DC_ANNOTATION_CHECKSUM))
            ret->rejected_s = dc_ic_created_s(image);
        ret->problem = dc_json_text_or_empty(running, "message");
    } else if (strstr(phase, "InProgress")) {
        ret->step = DC_IC_RUNNING;
    }
}

static void observe_snapshot(const json_t *snapshot, struct dc_ic_image *ret)
{
    const char *used = dc_json_annotation(snapshot, DC_IC_ANNOTATION_LAST_USE);
    bool ready = dc_json_bool(snapshot, "status.readyToUse");
    /* A snapshot that already exists in the storage system can report a temporary error. */
    bool was_never_taken = dc_json_at(snapshot, "status.error") &&
                           !dc_json_at(snapshot, "status.creationTime") &&
                           !dc_json_at(snapshot, "spec.source.volumeSnapshotContentName");

    *ret = (struct dc_ic_image){.name = dc_name(snapshot),
                                .used = used ? used : "",
                                .problem = "",
                                .step = ready ? DC_IC_COMPLETE : DC_IC_RUNNING,
                                .deleting = dc_json_is_deleting(snapshot),
                                .may_have_data = !ready && !was_never_taken,
                                .snapshot = true};
}

static void observe_unowned_claim(struct dc_view *v, const json_t *claim,
                                  struct dc_ic_image *ret)
{
    const char *used = dc_json_annotation(claim, DC_IC_ANNOTATION_LAST_USE);
    enum dc_claim_data data = dc_observe_claim_data(v, claim);

    *ret = (struct dc_ic_image){
        .name = dc_name(claim),
        .used = used ? used : "",
        .problem = data == DC_DATA_MISSING
                       ? "the PVC is bound to a volume that was not populated from its source"
                       : "",
        .step = data == DC_DATA_PRESENT   ? DC_IC_COMPLETE
                : data == DC_DATA_MISSING ? DC_IC_FAILED
                                          : DC_IC_WAITING,
        .may_have_data = data != DC_DATA_PRESENT,
        .deleting = dc_json_is_deleting(claim)};
}

static const json_t *filter_by_cron_label(struct dc_view *v, enum dc_kube_kind kind,
                                          const char *ns, const char *name)
{
    const json_t *object = dc_view_get(v, kind, ns, name);

    return dc_json_label(object, DC_DS_LABEL_CRON) ? object : NULL;
}

static bool has_datavolume(const json_t *object)
{
    return dc_find_owner(object, "DataVolume") != NULL;
}

/*
 * Returns the PVC only if no DataVolume owns it. An owned PVC is deleted with its DataVolume.
 */
static const json_t *find_unowned_claim(struct dc_view *v, const char *ns, const char *name)
{
    const json_t *claim = filter_by_cron_label(v, DC_KUBE_PVC, ns, name);

    return has_datavolume(claim) ? NULL : claim;
}

const json_t *dc_ic_find_image(struct dc_view *v, const char *ns, const char *name,
                               enum dc_kube_kind *ret_kind)
{
    const json_t *snapshot = filter_by_cron_label(v, DC_KUBE_SNAPSHOT, ns, name);
    const json_t *dv = filter_by_cron_label(v, DC_KUBE_DATAVOLUME, ns, name);
    bool is_snapshot = snapshot && (!dv || dc_json_bool(snapshot, "status.readyToUse"));

    *ret_kind = is_snapshot ? DC_KUBE_SNAPSHOT : dv ? DC_KUBE_DATAVOLUME : DC_KUBE_PVC;
    return is_snapshot ? snapshot : dv ? dv : find_unowned_claim(v, ns, name);
}

/*
 * Returns true if the snapshot was taken of this DataVolume or PVC, rather than an earlier one
 * of the same name.
 */
static bool is_snapshot_of(const json_t *snapshot, const json_t *dv)
{
    const char *of = dc_json_str(snapshot, "spec.source.persistentVolumeClaimName");

    return (!of || strcmp(of, dc_name(dv)) == 0) &&
           dc_ic_created_s(dv) <= dc_ic_created_s(snapshot);
}

static bool is_restored_from(const json_t *object, const json_t *snapshot)
{
    const char *origin = dc_json_annotation(object, DC_IC_ANNOTATION_CLONED_FROM);

    return origin && strcmp(origin, dc_uid(snapshot)) == 0;
}

/*
 * Whether the PVC was restored from the snapshot, or the snapshot was taken of it. Checking the
 * DataVolume is not enough, because it can adopt a PVC or create another one.
 */
static bool has_data_of_snapshot(const json_t *claim, const json_t *snapshot)
{
    return claim && (is_restored_from(claim, snapshot) ||
                     (dc_json_at(snapshot, "spec.source.persistentVolumeClaimName") &&
                      is_snapshot_of(snapshot, claim)));
}

/* The PV decides, because the StorageClass may have been recreated for another driver. */
static bool can_snapshot_replace_claim(struct dc_view *v, const json_t *claim)
{
    const json_t *volume =
        dc_view_get(v, DC_KUBE_PV, NULL, dc_json_text_or_empty(claim, "spec.volumeName"));
    const struct dc_storage_traits traits =
        dc_lookup_volume_traits(v, volume, dc_class_of(v, claim));

    return volume && dc_judge_snapshots(&traits) == DC_SNAPSHOT_INDEPENDENT;
}

bool dc_ic_observe_image(struct dc_view *v, const json_t *cron, const char *name,
                         struct dc_ic_image *ret)
{
    const char *ns = dc_namespace(cron);
    const json_t *snapshot = filter_by_cron_label(v, DC_KUBE_SNAPSHOT, ns, name);
    const json_t *dv = filter_by_cron_label(v, DC_KUBE_DATAVOLUME, ns, name);
    enum dc_kube_kind kind;
    const json_t *image = dc_ic_find_image(v, ns, name, &kind);

    if (!image)
        return false;
    if (kind == DC_KUBE_SNAPSHOT) {
        observe_snapshot(image, ret);
        /* The DataVolume counts only if it is ours, and has the same data as the snapshot. */
        ret->has_claim = dv && !dc_json_is_deleting(dv) &&
                         dc_ic_may_delete_datavolume(v, cron, dv) &&
                         (is_snapshot_of(snapshot, dv) || is_restored_from(dv, snapshot));
        ret->needs_claim =
            ret->has_claim && !is_restored_from(dv, snapshot) &&
            !can_snapshot_replace_claim(v, dc_view_get(v, DC_KUBE_PVC, ns, name));
        return true;
    }
    if (kind == DC_KUBE_PVC) {
        observe_unowned_claim(v, image, ret);
        return true;
    }
    observe_datavolume(v, image, ret);
    ret->may_have_data |= !dc_ic_may_delete_datavolume(v, cron, dv);
    ret->has_snapshot = snapshot != NULL;
    if (snapshot && ret->step == DC_IC_COMPLETE) /* The driver retries by itself. */
        ret->problem = dc_json_text_or_empty(snapshot, "status.error.message");
    return true;
}

bool dc_ic_prefer_claim(struct dc_view *v, const char *ns, struct dc_ic_image *image)
{
    const json_t *dv = filter_by_cron_label(v, DC_KUBE_DATAVOLUME, ns, image->name);
    struct dc_ic_image claim;

    if (!dv)
        return false;
    observe_datavolume(v, dv, &claim);
    claim.has_snapshot = true;
    claim.used = image->used; /* The last-use annotation is updated on the snapshot. */
    if (claim.step == DC_IC_COMPLETE && !claim.deleting &&
        has_data_of_snapshot(dc_view_get(v, DC_KUBE_PVC, ns, image->name),
                             dc_view_get(v, DC_KUBE_SNAPSHOT, ns, image->name)))
        *image = claim;
    return true;
}

/* Returns an image's StorageClass, or "" if unknown. */
static const char *get_image_class(struct dc_view *v, const char *ns, const char *name)
{
    const json_t *snapshot = filter_by_cron_label(v, DC_KUBE_SNAPSHOT, ns, name);
    const char *noted = dc_json_annotation(snapshot, DC_IC_ANNOTATION_CLASS);
    const char *class =
        noted ? noted : dc_claim_class_name(v, dc_view_get(v, DC_KUBE_PVC, ns, name));

    return class ? class : "";
}

/*
 * If the default StorageClass changes, the image gets a new name and is recreated there. The
 * old one is used in the meantime.
 */
void dc_ic_choose_image_name(struct dc_view *v, const json_t *cron, const char *digest,
                             const char *class, char ret[DC_IC_IMAGE_NAME_SIZE])
{
    const char *ns = dc_namespace(cron);
    char other[DC_IC_IMAGE_NAME_SIZE];
    enum dc_kube_kind kind;

    (void)dc_ic_image_name(cron, digest, "", ret);
    if (!class[0])
        return;
    (void)dc_ic_image_name(cron, digest, class, other);
    const char *has = get_image_class(v, ns, ret);
    if (dc_ic_find_image(v, ns, ret, &kind) ? has[0] && strcmp(has, class) != 0
                                            : dc_ic_find_image(v, ns, other, &kind) != NULL)
        memcpy(ret, other, sizeof other);
}

/* --- Users of an image --- */

/*
 * Indexes a DataSource, or an unfinished DataVolume that may not have its Clone yet, by its
 * source.
 */
static void add_source_key(const json_t *object, struct dc_keys *ret)
{
    const struct dc_ds_ref ref =
        dc_ds_read_source(dc_json_at(object, "spec.source"), dc_namespace(object));
    char key[DC_SOURCE_KEY_SIZE];

    if ((ref.kind == DC_DS_CLAIM || ref.kind == DC_DS_SNAPSHOT) &&
        !dc_json_text_is(object, "status.phase", "Succeeded"))
        dc_keys_add(ret, ref.ns, dc_source_key(dc_ds_get_kind_name(&ref), ref.name, key));
}

/* Both are keyed by the source's namespace and dc_source_key(). */
static const struct dc_index datavolumes = {DC_KUBE_DATAVOLUME, add_source_key};
static const struct dc_index datasources = {DC_KUBE_DATASOURCE, add_source_key};

/*
 * Returns true if anything but the managed DataSource references the image. That includes
 * pending PVCs that the CSI driver clones directly.
 */
static bool is_image_referenced(struct dc_view *v, const json_t *cron, const char *kind,
                                const char *name)
{
    const char *ns = dc_namespace(cron);
    char key[DC_SOURCE_KEY_SIZE];
    const json_t *found = dc_view_find(v, &datasources, ns, dc_source_key(kind, name, key));
    const json_t *object;
    size_t i;

    json_array_foreach (found, i, object)
        if (strcmp(dc_namespace(object), ns) != 0 ||
            !dc_json_text_is(cron, "spec.managedDataSource", dc_name(object)))
            return true;
    return dc_view_count(v, &datavolumes, ns, key) > 0 ||
           dc_has_pending_clone(v, ns, key, NULL);
}

static bool is_image_needed(struct dc_view *v, const json_t *cron,
                            const struct dc_ic_image *image)
{
    return ((image->snapshot || image->has_snapshot) &&
            is_image_referenced(v, cron, "VolumeSnapshot", image->name)) ||
           ((!image->snapshot || image->has_claim) &&
            is_image_referenced(v, cron, "PersistentVolumeClaim", image->name));
}

/* --- Listing the images --- */

size_t dc_ic_list_images(struct dc_view *v, const json_t *cron, size_t keep,
                         const struct dc_ic_image **ret)
{
    static const enum dc_kube_kind kinds[] = {DC_KUBE_SNAPSHOT, DC_KUBE_DATAVOLUME,
                                              DC_KUBE_PVC};
    const char *ns = dc_namespace(cron);
    const json_t *labelled[DC_LEN(kinds)];
    size_t n = 0, most = 0;

    for (size_t k = 0; k < DC_LEN(kinds); k++) {
        labelled[k] = dc_view_labelled(v, kinds[k], ns, DC_DS_LABEL_CRON, dc_name(cron));
        most += json_array_size(labelled[k]);
    }
    most = DC_MIN(most, keep + DC_IC_SURPLUS_IMAGES);
    struct dc_ic_image *images = dc_view_alloc(v, most, sizeof *images);
    *ret = images;
    for (size_t k = 0; k < DC_LEN(kinds); k++) {
        for (size_t i = 0; i < json_array_size(labelled[k]) && n < most; i++) {
            const char *name = dc_name(json_array_get(labelled[k], i));
            enum dc_kube_kind kind;
            const json_t *image = dc_ic_find_image(v, ns, name, &kind);

            /* Count each name once, under the kind that represents the image. */
            if (kind != kinds[k] ||
                !dc_ic_is_own_image(cron, image, kind, get_image_class(v, ns, name)))
                continue;
            (void)dc_ic_observe_image(v, cron, name, &images[n]);
            images[n].needed = is_image_needed(v, cron, &images[n]);
            n++;
        }
    }
    return n;
}
