// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/storage/restored_claim.c - recognises PVCs that a backup tool restores. The labels
 * are from Velero's pkg/apis/velero/v1/labels_annotations.go.
 */
#include "runtime/storage/restored_claim.h"

#include <string.h>

#include "runtime/storage/claim_selector.h"
#include "runtime/storage/storage_class.h"

bool dc_is_restored_by_velero(const json_t *object)
{
    return dc_json_label(object, "velero.io/restore-name") != NULL;
}

bool dc_is_supplied_by_data_mover(const json_t *claim)
{
    return json_object_get(dc_json_at(claim, "spec.selector.matchLabels"),
                           "velero.io/dynamic-pv-restore") != NULL;
}

/* The annotation alone is not enough, because it may have been copied from another PVC. */
static bool uses_front_class(const json_t *claim)
{
    const char *provisioner = dc_json_annotation(claim, DC_ANNOTATION_PROVISIONER);

    return provisioner && strcmp(provisioner, DC_FRONT_PROVISIONER) == 0 &&
           strstr(dc_json_text_or_empty(claim, "spec.storageClassName"), DC_FRONT_SUFFIX);
}

/* Whether only Decant's selector keeps a provisioner from serving the PVC. */
static bool is_rejected_for_selector(const json_t *claim)
{
    const bool was_given_volume = dc_json_str(claim, "spec.volumeName") &&
                                  !dc_json_annotation(claim, DC_ANNOTATION_BOUND_BY_CONTROLLER);

    return dc_has_own_selector(claim) && !was_given_volume;
}

bool dc_needs_empty_volume(const json_t *claim)
{
    return !dc_json_at(claim, "spec.dataSourceRef") &&
           (uses_front_class(claim) || is_rejected_for_selector(claim));
}

bool dc_needs_snapshot_restored(const json_t *claim)
{
    return is_rejected_for_selector(claim) &&
           dc_json_text_is(claim, "spec.dataSourceRef.kind", "VolumeSnapshot") &&
           !dc_json_at(claim, "spec.dataSourceRef.namespace");
}

const char *dc_get_recovery_snapshot(const json_t *claim)
{
    const char *from = dc_json_annotation(claim, DC_ANNOTATION_RECOVER_FROM);
    const size_t len = strlen(DC_RECOVER_SNAPSHOT);

    /* A copy of a recovered PVC has inherited its annotation. */
    if (dc_needs_snapshot_restored(claim))
        return dc_json_str(claim, "spec.dataSourceRef.name");
    return from && strncmp(from, DC_RECOVER_SNAPSHOT, len) == 0 && !dc_needs_empty_volume(claim)
               ? from + len
               : NULL;
}

bool dc_has_implicit_source(const json_t *claim)
{
    const char *from = dc_json_annotation(claim, DC_ANNOTATION_RECOVER_FROM);

    return dc_needs_empty_volume(claim) || dc_get_recovery_snapshot(claim) ||
           (from && strcmp(from, DC_RECOVER_EMPTY) == 0);
}
