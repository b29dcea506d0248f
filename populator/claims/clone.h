// SPDX-License-Identifier: Apache-2.0
/*
 * claims/clone.h - Clones: what they name, who may, and the snapshot in the hidden namespace.
 *
 * A driver can restore a snapshot of P's own namespace only, so one is made there:
 *     of a VolumeSnapshot   a content (Retain) with the handle of the other's content, and a
 *                           VolumeSnapshot that names it. The content is made first.
 *     of a claim            a VolumeSnapshot, and the content (Delete) that snapshot-controller would
 *                           make for it, with the handle of the claim's volume, which is not of this
 *                           namespace. csi-snapshotter takes the snapshot. The content is made second,
 *                           as its name has the UID of the other.
 * Both have our label, and say in an annotation for which U's they are.
 */
#pragma once
#include "agents/device_clone.h"
#include "base/json.h"
#include "claims/claim_entry.h"
#include "claims/observe.h"
#include "decant/err.h"

#define DC_CLONE_MEMBERS_MAX \
    500 /* U's that share one snapshot: 37 bytes each in an annotation */

enum dc_way dc_clone_way(const char *name); /* of anything else: DC_WAY_NONE */
const char *dc_clone_way_name(enum dc_way way);

/*
 * "clone-<uid>-<beginning of origin's>": the VolumeSnapshot that is made when U is the first who needs
 * it. What is of an earlier source may still be there, under another name.
 */
const char *dc_shared_snapshot_name(const char *uid, const char *origin,
                                    char ret[DC_SHARED_SNAPSHOT_NAME_SIZE]);

/* Whether that is a name for one of this origin: another claim's turn may have made it. */
bool dc_shared_snapshot_is_named(const char *name, const char *origin);

/* Whether a snapshot or content is one of ours; then *ret is the name of the snapshot. */
bool dc_shared_snapshot_is_ours(const json_t *object, const char *volumes_ns, const char **ret);
/* The next UID of DC_NOTE_FOR after *at (NULL: the first); false: no more. */
bool dc_shared_snapshot_next_claim(const json_t *object, const char **at,
                                   char ret[DC_UID_SIZE]);

/* Everything about a Clone in *s; notes in e what it names. */
void dc_observe_clone(const struct dc_observe_config *config, const struct dc_caches *caches,
                      struct dc_entry *e, struct dc_observation *s);

/* clone_snapshot.c: the part of it about our snapshot. What the Clone names is seen already. */
void dc_observe_clone_snapshot(const struct dc_observe_config *config,
                               const struct dc_caches *caches, struct dc_entry *e,
                               struct dc_observation *s);

/*
 * made_from.c: the UID of the claim or snapshot whose data a hidden object has: a temporary source
 * volume; P of a Clone. "" when it cannot be told any more.
 */
void dc_copy_source_origin(const struct dc_caches *caches, const char *volumes_ns,
                           const json_t *copy_source, char ret[DC_UID_SIZE]);
void dc_hidden_claim_origin(const struct dc_caches *caches, const char *volumes_ns,
                            const struct dc_observation *s, char ret[DC_UID_SIZE]);

/*
 * Whether this ReferenceGrant lets namespace `from` use kind/name of its own namespace: from claims,
 * as for any data source of another namespace, or from Clones. Gateway API, "ReferenceGrant", v1beta1.
 */
bool dc_clone_grants(const json_t *grant, const char *from, bool snapshot, const char *name);
/* The oldest one that does so in ns; NULL: none. */
json_t *dc_clone_grant(const struct dc_kube_cache *all, const char *from, const char *ns,
                       bool snapshot, const char *name);

/* class_secrets.c: whether a VolumeSnapshotClass names Secrets by the snapshot. */
bool dc_class_names_snapshot(const json_t *class);
/* The Secret for taking and deleting snapshots; false: there is none. Borrowed. */
bool dc_class_snapshotter(const json_t *class, const char **ret_name, const char **ret_ns);
/* Whether csi-snapshotter needs one to look at a snapshot, which it finds by the class. */
bool dc_class_lists_with_secret(const json_t *class);

/* What both objects are made of. */
struct dc_shared_snapshot_spec {
    const char *volumes_ns, *name; /* of our snapshot                              */
    const char *members;           /* UIDs with blanks between                     */
    const json_t *origin;          /* the claim, or the other snapshot             */
    const json_t *origin_volume;   /* its PersistentVolume, or its content         */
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

/* The one node whose name says where a volume is, by its affinity; "": any may do. */
const char *dc_clone_node(const struct dc_caches *caches, const json_t *origin_volume,
                          bool snapshot);

/* The device clone of a Clone which is copied; without a claim where that is not by a twin. */
struct dc_device_clone_spec dc_device_clone_of_copy(const struct dc_caches *caches,
                                                    const struct dc_observation *s);

/* For a temporary source volume: the node that was asked for, or that of the snapshot; some node if the class waits for a consumer. "": any. */
const char *dc_copy_source_node(const struct dc_caches *caches, const struct dc_observed *o,
                                const char *asked);
