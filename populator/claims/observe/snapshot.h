// SPDX-License-Identifier: Apache-2.0
/*
 * observe/snapshot.h - the snapshot in the hidden namespace that a Clone goes through.
 *
 * A driver can restore a snapshot of the hidden claim's own namespace only, so one is made there:
 *     of a VolumeSnapshot   a content (Retain) with the handle of the other's content, and a
 *                           VolumeSnapshot that names it. The content is made first.
 *     of a claim            a VolumeSnapshot, and the content (Delete) that snapshot-controller would
 *                           make for it, with the handle of the claim's volume, which is not of this
 *                           namespace. csi-snapshotter takes the snapshot. The content is made second,
 *                           as its name has the UID of the other.
 * Both have our label, and say in an annotation which claim they are for.
 *
 * A cached volume never changes, so it has one snapshot for all PVCs. That snapshot is owned by the
 * cached volume's PVC, and is deleted with it.
 */
#pragma once
#include "base/text/json.h"
#include "decant/err.h"
#include "observe/observation.h"

#define DC_CLONE_MEMBERS_MAX \
    500 /* The claim's that share one snapshot: 37 bytes each in an annotation */

/*
 * "clone-<uid>-<beginning of origin's>": the VolumeSnapshot that is made when the claim is the first who needs
 * it. What is of an earlier source may still be there, under another name.
 */
const char *dc_shared_snapshot_name(const char *uid, const char *origin,
                                    char ret[DC_SHARED_SNAPSHOT_NAME_SIZE]);

/* Whether this is the name of a cached volume's snapshot. */
bool dc_is_cache_snapshot(const char *name);
/* Whether that is a name for one of this origin: another claim's turn may have made it. */
bool dc_shared_snapshot_is_named(const char *name, const char *origin);

/* Whether a snapshot or content is one of ours; then *ret is the name of the snapshot. */
bool dc_shared_snapshot_is_ours(const json_t *object, const char *volumes_ns, const char **ret);

/* From now on this is the snapshot for the claim; "": none. */
void dc_entry_take_snapshot(struct dc_entry *e, const char *name);
/* The claim creates a snapshot. Until the answer, others of that origin wait to share the next. */
void dc_note_asked_snapshot(const struct dc_entry *e, const struct dc_observation *s);
/* Our snapshot as the plan sees it. What the Clone names is in *s already. */
void dc_observe_clone_snapshot(struct dc_view *view, struct dc_entry *e,
                               struct dc_observation *s);

/* Whether a VolumeSnapshotClass names Secrets by the snapshot. */
bool dc_class_names_snapshot(const json_t *class);
/* The Secret for taking and deleting snapshots; false: there is none. Borrowed. */
bool dc_class_snapshotter(const json_t *class, const char **ret_name, const char **ret_ns);
/* Whether csi-snapshotter needs one to look at a snapshot, which it finds by the class. */
bool dc_class_lists_with_secret(const json_t *class);

/* What both objects are made of. */
struct dc_shared_snapshot_spec {
    const char *volumes_ns, *name; /* of our snapshot */
    const char *members;           /* UIDs with blanks between */
    const json_t *origin;          /* the claim, or the other snapshot */
    const json_t *origin_volume;   /* its PersistentVolume, or its content */
    const json_t *class;           /* VolumeSnapshotClass: of a claim's; of the other content,
                                      NULL when it has none, or that is gone       */
    const char *node;              /* from where the volume can be reached; "": any */
    bool snapshot;
};
/* *ret is a new reference. snapshot_uid: of a claim only. DC_BAD_INPUT, DC_NO_MEMORY. */
int dc_shared_snapshot_make(const struct dc_shared_snapshot_spec *spec, json_t **ret,
                            struct dc_err *err);
int dc_shared_snapshot_make_content(const struct dc_shared_snapshot_spec *spec,
                                    const char *snapshot_uid, json_t **ret, struct dc_err *err);
/* Its name; of a claim it needs the snapshot's UID. */
#define DC_CONTENT_NAME_SIZE (DC_SHARED_SNAPSHOT_NAME_SIZE + 16)
const char *dc_shared_snapshot_content_name(const char *name, const char *snapshot_uid,
                                            char ret[DC_CONTENT_NAME_SIZE]);
