// SPDX-License-Identifier: Apache-2.0
/* runtime/storage/kept_volume.c - recognises kept PVs, and explains how to free them. */
#include "runtime/storage/kept_volume.h"

#include <string.h>

#include "base/system/required_memory.h"
#include "base/text/uid_name.h"
#include "kube/object.h"
#include "runtime/storage/private_storage.h"
#include "runtime/storage/storage_class.h"

#define LEAVE_FILES "To remove the PV and leave the files, run"

const struct dc_kept_description dc_kept_reasons[DC_KEPT_VOLUME_REASONS] = {
    [DC_KEPT_SHARED] = {"SharedStorage", "other PVs can use the same directory", LEAVE_FILES,
                        false},
    [DC_KEPT_NOT_EMPTY] = {"NotEmpty", "it contained files before it was populated",
                           LEAVE_FILES, false},
    [DC_KEPT_MAYBE_SHARED] =
        {"MaybeShared",
         "its StorageClass retains volumes, and Decant cannot tell whether they share storage",
         "If no other PV uses its storage, delete it with", true},
    [DC_KEPT_MAYBE_USED] = {"MaybeUsed", "it may contain the only copy of a user's data",
                            "If nobody needs its data, delete it with", true},
    [DC_KEPT_STATIC] = {"Static", "it is a static volume with partly written data",
                        "Erase its storage, and create the PV again after you run", false},
    [DC_KEPT_HAS_SNAPSHOTS] =
        {"HasSnapshots", "its snapshots may be lost without it",
         "Decant deletes it after its last snapshot. To delete it sooner, run", true},
    [DC_KEPT_REPLACED] = {"Replaced", "a restore or a move has replaced it, and can be undone",
                          "Decant deletes it with its undo snapshot. To delete it sooner, run",
                          true},
    [DC_KEPT_HAS_VIEWS] =
        {"HasViews",
         "a read-only view of its snapshot can show other volumes' files without it",
         "Decant deletes it after the last view. If no pod will mount such a view again, you "
         "can run",
         true},
    [DC_KEPT_WRITER_LOST] =
        {"WriterLost", "a node that has left the cluster may still be writing to it",
         "Power that node off, erase the storage, and create the PV again after you run",
         false},
    [DC_KEPT_DUPLICATE] =
        {"Duplicate",
         "it duplicates another PV, and deleting it can make the driver destroy their volume",
         "Only after the PV in its twin-of annotation has been deleted, run", false},
    [DC_KEPT_RETAINED] =
        {"Retained", "a restore or a move has replaced it, and its reclaim policy is Retain",
         "If nobody needs its data and no other PV uses its storage, delete it with", true},
};

bool dc_volume_is_retained(const json_t *volume)
{
    return dc_json_text_is(volume, "spec.persistentVolumeReclaimPolicy", "Retain");
}

bool dc_volume_is_replaced(const json_t *volume)
{
    return dc_volume_is_retained(volume) &&
           dc_annotation_equals(volume, DC_WR_ANNOTATION_REPLACED,
                                dc_json_text_or_empty(volume, "spec.claimRef.uid"));
}

bool dc_is_kept_because(const json_t *volume, enum dc_kept_reason reason)
{
    return dc_annotation_equals(volume, DC_ANNOTATION_KEPT, dc_kept_reasons[reason].name);
}

/*
 * Recognises the PVCs that Decant creates in users' namespaces: those of exports, drills and
 * snapshots, which it populates, and proxies, which it does not. A name justifies a report, but
 * no deletion.
 */
static bool had_temporary_pvc(const json_t *volume)
{
    const char *name = dc_json_text_or_empty(volume, "spec.claimRef.name");

    if (dc_json_annotation(volume, DC_ANNOTATION_POPULATED_FROM))
        return dc_skip_prefix_and_uid(name, DC_EXPORT_ID_PREFIX) ||
               dc_skip_prefix_and_uid(name, DC_DRILL_PREFIX) ||
               dc_skip_prefix_and_uid(name, DC_WS_COPY_PREFIX);
    return dc_skip_prefix_and_uid(name, DC_TEMPORARY_PVC_NAME_PREFIX) ||
           dc_skip_prefix_and_uid(name, DC_COPY_SOURCE_NAME_PREFIX);
}

bool dc_is_kept_duplicate(const json_t *volume)
{
    return dc_is_kept_because(volume, DC_KEPT_DUPLICATE);
}

bool dc_volume_is_kept(const json_t *volume, const char *volumes_ns, enum dc_kept_reason *ret)
{
    if (dc_is_kept_duplicate(volume)) {
        *ret = DC_KEPT_DUPLICATE;
        return true;
    }
    if (!dc_json_text_is(volume, "status.phase", "Released") ||
        !dc_volume_is_retained(volume) || dc_json_is_deleting(volume) ||
        dc_json_annotation(volume, DC_ANNOTATION_DUPLICATE_PV_OF))
        return false;
    for (*ret = 0; *ret < DC_KEPT_VOLUME_REASONS; ++*ret)
        if (dc_annotation_equals(volume, DC_ANNOTATION_KEPT, dc_kept_reasons[*ret].name))
            return true;
    /* Volumes that keep their own policy, and those of older releases, have no annotation. */
    if (dc_json_label(volume, DC_LABEL_FILLABLE))
        *ret = DC_KEPT_STATIC;
    else
        *ret = dc_annotation_equals(volume, DC_ANNOTATION_PRIVATE, "false")
                   ? DC_KEPT_SHARED
                   : DC_KEPT_MAYBE_SHARED;
    return dc_json_text_is(volume, "spec.claimRef.namespace", volumes_ns) ||
           had_temporary_pvc(volume);
}

char *dc_kept_volume_command(const json_t *volume, enum dc_kept_reason reason)
{
    if (dc_kept_reasons[reason].deletes_storage &&
        dc_json_annotation(volume, DC_ANNOTATION_PROVISIONED_BY))
        return dc_xasprintf("kubectl patch pv %s -p "
                            "'{\"spec\":{\"persistentVolumeReclaimPolicy\":\"Delete\"}}'",
                            dc_name(volume));
    return dc_xasprintf("kubectl delete pv %s", dc_name(volume));
}

void dc_patch_annotation(struct dc_kube_patch *patch, const json_t *volume, const char *key,
                         const char *value)
{
    if (value)
        dc_kube_patch_add(patch, json_string(value), "metadata", "annotations", key);
    else if (dc_json_annotation(volume, key))
        dc_kube_patch_remove(patch, "metadata", "annotations", key);
}

const char *dc_format_claim_ref(const json_t *volume, char ret[DC_CLAIM_TEXT_SIZE])
{
    return dc_claim_text(dc_json_text_or_empty(volume, "spec.claimRef.namespace"),
                         dc_json_text_or_empty(volume, "spec.claimRef.name"), ret);
}
