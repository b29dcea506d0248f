// SPDX-License-Identifier: Apache-2.0
/*
 * velero/verdict.c - decides where a restored PVC's data comes from, and which objects to skip.
 * Velero's part is in its pkg/restore/restore.go and pkg/restore/actions/csi/pvc_action.go.
 */
#include "velero/verdict.h"

#include <string.h>

#include "kube/object.h"
#include "runtime/storage/restored_claim.h"
#include "velero/related_objects.h"

#define WITHOUT_DATA \
    "; or, to populate it from its source, restore with --restore-volumes=false"

static struct dc_velero_plan make_plan(enum dc_velero_verdict verdict, const char *why)
{
    return (struct dc_velero_plan){verdict, why};
}

const char *dc_velero_target_namespace(const json_t *from_backup, const json_t *restore)
{
    const char *mapped =
        dc_json_str(dc_json_at(restore, "spec.namespaceMapping"), dc_namespace(from_backup));

    return mapped ? mapped : dc_namespace(from_backup);
}

/* Releases up to 0.4.0 did not exclude these objects from backups. */
static bool is_temporary(const json_t *from_backup)
{
    return dc_find_owner(from_backup, "VolumeExport") ||
           dc_find_owner(from_backup, "WorkloadRestore");
}

/* --- PVCs --- */

/* Whether the PV has the PVC's data, and is free or reserved for the restored PVC. */
static bool is_usable_volume(const struct dc_velero_facts *f, const json_t *volume)
{
    const json_t *ref = dc_json_at(volume, "spec.claimRef");
    const char *renamed_from = dc_json_annotation(volume, "velero.io/original-pv-name");
    const bool is_requested =
        dc_json_text_is(f->claim, "spec.volumeName", dc_name(volume)) ||
        (renamed_from && dc_json_text_is(f->claim, "spec.volumeName", renamed_from));

    if (dc_json_is_deleting(volume))
        return false;
    if (!ref)
        return is_requested;
    if (!dc_json_text_is(ref, "name", dc_name(f->from_backup)) ||
        !dc_json_text_is(ref, "namespace",
                         dc_velero_target_namespace(f->from_backup, f->restore)))
        return false;
    /*
     * A claimRef with a UID refers to the deleted PVC, so the PV is about to be deleted unless
     * it is retained.
     */
    return !dc_json_at(ref, "uid") ||
           (is_requested &&
            dc_json_text_is(volume, "spec.persistentVolumeReclaimPolicy", "Retain"));
}

static bool has_usable_volume(const struct dc_velero_facts *f)
{
    for (size_t i = 0; i < json_array_size(f->volumes); i++)
        if (is_usable_volume(f, json_array_get(f->volumes, i)))
            return true;
    return false;
}

/* Returns why data that may be in the backup cannot be restored, or NULL. */
static const char *find_obstacle(const struct dc_velero_facts *f, bool has_failed_files)
{
    if (dc_json_annotation(f->from_backup, "velero.io/volume-snapshot-name") ||
        dc_json_annotation(f->from_backup, "velero.io/data-upload-name"))
        return "the backup has a CSI snapshot of it, which Velero is not restoring. Start "
               "Velero with --features=EnableCSI, and restore again" WITHOUT_DATA;
    if (!f->file_backups || !f->volumes)
        return "cannot find out where its data is. Allow Velero to list podvolumebackups, "
               "persistentvolumes and persistentvolumeclaims, and restore again" WITHOUT_DATA;
    return has_failed_files
               ? "the backup of its files has failed. Restore another backup" WITHOUT_DATA
               : NULL;
}

static struct dc_velero_plan plan_population(const json_t *from_backup)
{
    return dc_velero_datavolume_of(from_backup)
               ? make_plan(DC_VELERO_SKIP,
                           "its data is not restored: its DataVolume creates it again")
               : make_plan(DC_VELERO_FILL,
                           "its data is not restored: it is populated from its source again");
}

/*
 * Whether the restored PVC must keep its dataSourceRef. A user's PVC must match its manifest,
 * whereas a DataVolume's PVC has none. But a PVC that must bind without a pod, such as a golden
 * image, keeps it too: with WaitForFirstConsumer, only Decant would provision it.
 */
static bool needs_source(const json_t *claim)
{
    return !dc_velero_datavolume_of(claim) ||
           dc_json_annotation(claim, DC_ANNOTATION_IMMEDIATE) ||
           dc_json_annotation(claim, DC_ANNOTATION_CDI_IMMEDIATE);
}

struct dc_velero_plan dc_velero_plan_claim(const struct dc_velero_facts *f)
{
    const bool keeps_source = f->is_source_served && needs_source(f->from_backup);
    const json_t *files = dc_json_find(f->file_backups, "spec.tags.backup",
                                       dc_json_text_or_empty(f->restore, "spec.backupName"));
    const bool has_failed_files = dc_json_text_is(files, "status.phase", "Failed");
    const char *obstacle = find_obstacle(f, has_failed_files);

    /*
     * An update by Velero could remove the annotation that tells an unbound PVC where its data
     * is.
     */
    if (f->existing && !dc_json_is_deleting(f->existing))
        return make_plan(dc_json_at(f->existing, "spec.volumeName") ? DC_VELERO_KEEP
                                                                    : DC_VELERO_SKIP,
                         "it already exists, so Velero leaves its data unchanged");
    /* The data mover has been started, and would wait in vain for a skipped PVC. */
    if (dc_is_supplied_by_data_mover(f->claim))
        return make_plan(keeps_source ? DC_VELERO_KEEP : DC_VELERO_WITHOUT_SOURCE,
                         "Velero's data mover populates its volume");
    if (is_temporary(f->from_backup))
        return make_plan(DC_VELERO_SKIP, "it is a temporary PVC");
    if (!dc_json_text_is(f->from_backup, "status.phase", "Bound"))
        return plan_population(f->from_backup);
    if (dc_json_text_is(f->claim, "spec.dataSource.kind", "VolumeSnapshot"))
        return make_plan(keeps_source ? DC_VELERO_FROM_SNAPSHOT : DC_VELERO_LEAVE,
                         "its data is in a VolumeSnapshot");
    if (files && !has_failed_files)
        return make_plan(keeps_source ? DC_VELERO_EMPTY : DC_VELERO_WITHOUT_SOURCE,
                         "Velero copies its files into an empty volume");
    if (obstacle && !json_equal(dc_json_at(f->restore, "spec.restorePVs"), json_false()))
        return make_plan(DC_VELERO_FAIL, obstacle);
    if (has_usable_volume(f))
        return make_plan(DC_VELERO_KEEP, "its PersistentVolume exists");
    return plan_population(f->from_backup);
}

/* --- Other objects --- */

static bool is_in_group(const json_t *object, const char *group)
{
    return strncmp(dc_json_text_or_empty(object, "apiVersion"), group, strlen(group)) == 0;
}

struct dc_velero_plan dc_velero_plan_object(const json_t *from_backup)
{
    if (is_in_group(from_backup, DC_KUBE_GROUP) &&
        (dc_json_text_is(from_backup, "kind", "Population") || is_temporary(from_backup) ||
         dc_velero_is_temporary_source(dc_name(from_backup))))
        return make_plan(DC_VELERO_SKIP, "Decant creates it when it is needed");
    if (is_in_group(from_backup, DC_PROTECTION_GROUP) &&
        !dc_json_at(from_backup, "spec.schedule") &&
        !dc_json_text_is(from_backup, "status.phase", "Scheduled"))
        return make_plan(DC_VELERO_SKIP, "it is a one-time operation");
    return make_plan(DC_VELERO_LEAVE, "nothing to change");
}
