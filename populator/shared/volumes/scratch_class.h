// SPDX-License-Identifier: Apache-2.0
/*
 * shared/volumes/scratch_class.h - the StorageClass of a scratch volume, through which a source
 * is read.
 *
 * A driver may take the encryption key from the new volume's class, and not compare it with the
 * source's. Another class could then deliver ciphertext, so it needs the same parameters.
 */
#pragma once
#include "runtime/frame/view.h"
#include "runtime/names.h"

/* Annotation on a restore's Clone: the StorageClass of the volume that was snapshotted. */
#define DC_ANNOTATION_SNAPSHOT_STORAGE_CLASS DC_PREFIX "snapshot-storage-class"

struct dc_scratch_source {
    const char *driver;
    /* The source's PV. It is NULL for a snapshot whose PVC is gone. */
    const json_t *volume;
    /* The name of the class that the user has chosen for the copy, or "". */
    const char *target_class;
    /*
     * The source is a user's snapshot. Restoring it is the only way to read it, and can be done
     * in its own namespace.
     */
    bool is_snapshot;
};

/*
 * Returns an array of the usable StorageClasses. The source's, or else the target's, comes
 * first; the rest are in name order.
 */
const json_t *dc_scratch_classes(struct dc_view *view, const struct dc_scratch_source *source);

/*
 * Returns whether a clone of the PV in this StorageClass would be opened with the same
 * encryption key.
 */
bool dc_class_has_keys_of(struct dc_view *view, const json_t *class, const json_t *volume);
