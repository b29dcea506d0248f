// SPDX-License-Identifier: Apache-2.0
/*
 * shared/volumes/temporary_snapshot.h - the temporary snapshot through which a source is read.
 *
 * A PVC can be restored only from a snapshot in its own namespace, so Decant creates one in the
 * volumes namespace.
 *
 * To clone a VolumeSnapshot, it first creates a VolumeSnapshotContent with the same handle and
 * the policy Retain, and then a VolumeSnapshot that references it.
 *
 * To clone a PVC, it first creates the VolumeSnapshot. It then creates the content that
 * snapshot-controller would, named after the snapshot's UID, with the policy Delete and the
 * handle of the source PV. csi-snapshotter takes the snapshot.
 *
 * Both objects have our label, and an annotation that lists the PVCs that use them. A cached
 * volume never changes, so it has a single snapshot, which is owned by its PVC and deleted with
 * it.
 */
#pragma once
#include "base/text/json.h"
#include "decant/err.h"
#include "runtime/names.h"

#define DC_CACHE_SNAPSHOT_PREFIX "cache-"

/*
 * Returns the name for a snapshot that the PVC `uid` creates: "clone-UID-" and the start of the
 * source's UID. The suffix distinguishes it from the snapshot of an earlier source.
 */
const char *dc_shared_snapshot_name(const char *uid, const char *origin,
                                    char ret[DC_SHARED_SNAPSHOT_NAME_SIZE]);

/* Whether this is the name of a cached volume's snapshot. */
bool dc_is_cache_snapshot(const char *name);
/* Whether the snapshot's name has the suffix for the source with the UID `origin`. */
bool dc_snapshot_name_matches_source(const char *name, const char *origin);

/*
 * Whether Decant created this VolumeSnapshot or VolumeSnapshotContent. If so, `*ret` is the
 * snapshot's name.
 */
bool dc_shared_snapshot_is_ours(const json_t *object, const char *volumes_ns, const char **ret);

/* Whether a VolumeSnapshotClass has templates in the name or namespace of its Secret. */
bool dc_class_has_secret_template(const json_t *class);
/*
 * Gets the Secret for creating and deleting snapshots, or returns false. The strings point into
 * `class`.
 */
bool dc_get_snapshotter_secret(const json_t *class, const char **ret_name, const char **ret_ns);
/* Whether the VolumeSnapshotClass specifies a Secret for ListSnapshots. */
bool dc_class_lists_with_secret(const json_t *class);

/* The input for building a temporary VolumeSnapshot and its VolumeSnapshotContent. */
struct dc_shared_snapshot_spec {
    const char *volumes_ns, *name; /* The namespace and name of the new snapshot. */
    const char *members;  /* The space-separated UIDs of the PVCs that use the snapshot. */
    const json_t *origin; /* The source PVC or VolumeSnapshot. */
    const json_t *origin_volume; /* The source's PV or VolumeSnapshotContent. */
    /* The VolumeSnapshotClass. It may be NULL if the source is a snapshot. */
    const json_t *class;
    const char *node; /* A node that can reach the source, or "" for any. */
    bool snapshot;
    bool is_owned; /* The snapshot is deleted with `origin`, which is a PVC. */
};
/*
 * These return a new object, or NULL if `spec` lacks a name or its members. `snapshot_uid` is
 * used only if the source is a PVC.
 */
json_t *dc_shared_snapshot_make(const struct dc_shared_snapshot_spec *spec);
json_t *dc_shared_snapshot_make_content(const struct dc_shared_snapshot_spec *spec,
                                        const char *snapshot_uid);
/*
 * dc_shared_snapshot_content_name() names the VolumeSnapshotContent after `snapshot_uid` if the
 * source is a PVC. Otherwise pass NULL, and it uses the snapshot's name.
 */
#define DC_CONTENT_NAME_SIZE (DC_SHARED_SNAPSHOT_NAME_SIZE + 16)
const char *dc_shared_snapshot_content_name(const char *name, const char *snapshot_uid,
                                            char ret[DC_CONTENT_NAME_SIZE]);
