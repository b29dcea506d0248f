// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/storage/snapshot_trust.h - decides whether a storage snapshot is an exact and
 * independent copy of its volume (invariant I23).
 *
 * The traits are those of the snapshot's source volume; see traits.h.
 */
#pragma once
#include "runtime/names.h"
#include "runtime/storage/drivers.h"

/* On the PV and PVC of an inexact clone: the text of dc_describe_snapshot_loss(). */
#define DC_ANNOTATION_NOT_PRESERVED DC_PREFIX "not-preserved"
/* On a PV: its data is from a backup that no lossy snapshot was involved in. */
#define DC_ANNOTATION_EXACT_BACKUP DC_PREFIX "exact-backup"

enum dc_snapshot_trust {
    /* The volume may be the last exact copy, so only a person may delete it. */
    DC_SNAPSHOT_UNTRUSTED,
    /* The snapshot is an exact copy for as long as its volume exists. */
    DC_SNAPSHOT_NEEDS_VOLUME,
    /* The snapshot is an exact, independent copy. */
    DC_SNAPSHOT_INDEPENDENT,
};

/* Judges a snapshot that is ready, and was taken while nothing wrote to the volume. */
enum dc_snapshot_trust dc_judge_snapshots(const struct dc_storage_traits *traits);

/*
 * Whether to mount a snapshot in place (a read-only view), because a writable restore may lose
 * file metadata.
 */
bool dc_should_read_through_view(const struct dc_storage_traits *traits, bool volume_exists);

/*
 * Returns whether file metadata survives if a snapshot is read in the best available way:
 * mounted in place, or else restored. Never returns DC_EXACT_WHEN_READ_ONLY.
 */
enum dc_exactness dc_get_best_exactness(const struct dc_storage_traits *traits,
                                        bool volume_exists);

#define DC_LOSS_TEXT_SIZE 256

/*
 * Returns a clause that states what the best way to read a snapshot loses, such as "the storage
 * does not preserve hard links when it restores a snapshot". Returns NULL if it is exact.
 */
const char *dc_describe_snapshot_loss(const struct dc_storage_traits *traits,
                                      bool volume_exists, char ret[DC_LOSS_TEXT_SIZE]);
