// SPDX-License-Identifier: Apache-2.0
/* snapshots/retention.h - pure functions that decide which snapshots may be deleted. */
#pragma once
#include "base/text/json.h"
#include "base/time/retention.h"

/*
 * base/time/retention.h chooses which successful snapshots to keep. The last copy of a PVC is
 * kept until a bucket has it or it expires. A snapshot that is on hold or being read is kept
 * too. A degraded snapshot replaces only other degraded ones.
 */

/*
 * A scheduled snapshot. Arrays of these are sorted oldest first, and omit snapshots that are
 * being deleted.
 */
struct dc_ws_member {
    const json_t *object;
    const char *name;
    bool ended, succeeded;
    bool ready;    /* The snapshot can be restored. */
    bool whole;    /* The snapshot can be restored and includes every PVC. */
    bool degraded; /* It has a loss that its user has not accepted (I29). */
    bool in_use;   /* A restore, export or clone is reading the snapshot. */
    /* Deleting this or a later snapshot was rejected, so try the others first. */
    bool was_tried;
    bool held;             /* spec.hold is true. */
    const char *missing;   /* A PVC that the snapshot lacks, or NULL. */
    const char *loss_text; /* Why it is degraded, or was refused because of a loss, or NULL. */
    const json_t *volumes; /* status.volumes. */
    /* The export for which this expired snapshot is kept, or NULL; see tracking_bases.h. */
    const char *kept_for_export;
    /* The PVCs for which a bucket keeps this snapshot's backup as the last copy, or NULL. */
    const json_t *kept_in_bucket;
    int64_t last_copy_ttl_s; /* The schedule's spec.lastCopyTTLSeconds, or 0. */
    int64_t time_s;     /* When the volume snapshots were taken, or 0 if some are not yet. */
    int64_t deadline_s; /* The deadline for taking the volume snapshots. */
    /* When a snapshot with spec.copy that nobody requested failed before its stop, or 0. */
    int64_t refused_s;
};

/* Returns the name of a PVC for which taken[i] is the last copy (borrowed), or NULL. */
const char *dc_ws_find_last_copy(const struct dc_ws_member *taken, size_t n, size_t i);
/* Returns true if the snapshot is unfinished, being read or on hold. */
bool dc_ws_is_pinned(const struct dc_ws_member *t);

/*
 * Returns true if taken[i] can give up its VolumeSnapshot of this PVC, although it has the last
 * copy of another one.
 */
bool dc_ws_can_drop_volume(const struct dc_ws_member *taken, size_t n, size_t i,
                           const char *claim);

/* Returns true if neither retention nor ttlSeconds may delete taken[i]. */
bool dc_ws_must_keep_snapshot(const struct dc_ws_member *taken, size_t n, size_t i);

/*
 * Returns a snapshot to delete, or NULL. A failed snapshot is kept until a later one ends.
 * *ret_spared is an expired snapshot that is kept as the last copy of a PVC, or NULL.
 */
const struct dc_ws_member *dc_ws_find_snapshot_to_delete(
    const struct dc_ws_member *taken, size_t n, const struct dc_retention *keep,
    const struct dc_ws_member **ret_spared);
