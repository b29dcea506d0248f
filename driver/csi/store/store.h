// SPDX-License-Identifier: Apache-2.0
/*
 * csi/store/store.h - volumes and snapshots on disk: a directory each, no database.
 *
 *   DIR/lock                   held while a driver runs here
 *   DIR/volumes/ID/            image and meta.json (csi/store/object_dir.h)
 *   DIR/volumes/ID/places.json where it is staged and published on this node
 *   DIR/volumes/ID/frozen      its file system stands still for a snapshot (csi/copy/snapshot_copy.h)
 *   DIR/snapshots/ID/          image and meta.json
 *   DIR/groups/ID/             meta.json: snapshots of one moment (csi/store/store.h)
 *
 * A directory that vanished below a running driver (an unmounted disk) is reported as such
 * (DC_UNAVAILABLE), and never as "no such volume". Any thread; calls for one volume must not
 * overlap (csi/store/volume_lock.h).
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/num.h"
#include "csi/store/object_dir.h"
#include "csi/store/volume_record.h"
#include "decant/cleanup.h"
#include "decant/err.h"

struct dc_store;

/*
 * Open the store at dir, made when only its last component is missing. DC_BUSY when another
 * driver works on it. Sweeps away what a crash left (dc_store_sweep).
 */
int dc_store_open(const char *dir, struct dc_store **ret, struct dc_err *err);
void dc_store_close(struct dc_store *store); /* NULL is allowed */

/* 0 while the directory that was opened is still there. */
int dc_store_alive(const struct dc_store *store, struct dc_err *err);
/* Bytes that are free for volumes' content. */
int dc_store_free_bytes(const struct dc_store *store, uint64_t *ret, struct dc_err *err);

/* The volume, or DC_NOT_FOUND. Any text is a possible id. */
int dc_store_load(const struct dc_store *store, const char *id, struct dc_volume *ret,
                  struct dc_err *err);
/* Make a volume of v->size zeros; there must be none of this id. All or nothing. */
int dc_store_create(const struct dc_store *store, const struct dc_volume *v,
                    struct dc_err *err);
/* What was made at volumes/ID.new (csi/store/object_dir.h) becomes the volume. All or nothing. */
int dc_store_commit(const struct dc_store *store, const struct dc_volume *v,
                    struct dc_err *err);
/* Write the record of a volume again. */
int dc_store_save(const struct dc_store *store, const struct dc_volume *v, struct dc_err *err);
/* Delete the volume, its loop devices first; one that is not there is fine. */
int dc_store_remove(const struct dc_store *store, const char *id, struct dc_err *err);
/* Open the volume's image for reading and writing. */
int dc_store_image(const struct dc_store *store, const char *id, int *ret_fd,
                   struct dc_err *err);

int dc_store_locations(const struct dc_store *store, const char *id, struct dc_locations *ret,
                       struct dc_err *err);
int dc_store_save_locations(const struct dc_store *store, const char *id,
                            const struct dc_locations *p, struct dc_err *err);

/* Ids of all volumes, sorted. */
int dc_store_list(const struct dc_store *store, struct dc_ids *ret, struct dc_err *err);

const struct dc_object_dir *dc_store_volumes(const struct dc_store *store);
const struct dc_object_dir *dc_store_snapshots(const struct dc_store *store);
const struct dc_object_dir *dc_store_groups(const struct dc_store *store);

/* --- A full disk, said in bytes --- */

/* Room for records and directories, so that a delete still works on a disk that ran full. */
#define DC_CSI_RESERVE_BYTES (16 * DC_MIB)

/* DC_EXHAUSTED when need bytes and the reserve do not fit on the store's disk. */
int dc_disk_space_check(const struct dc_store *store, uint64_t need, struct dc_err *err);
/* Say in an error about a full disk how full it is. Returns -1. */
int dc_disk_space_wrap(const struct dc_store *store, struct dc_err *err);

/* --- snapshot.c: snapshots and groups of them --- */

/*
 *   making a group   each member's ID.new, each member's ID, then the group's record
 *   its end          the group's record, then each member
 *
 * So a member without its group's record is half of something: it is no snapshot, and goes with
 * the next call for the group, or the start-up sweep.
 *
 * Any thread; calls for one id must not overlap (csi/store/volume_lock.h).
 */

/* The snapshot, or DC_NOT_FOUND. Any text is a possible id. */
int dc_snapshot_load(const struct dc_store *store, const char *id, struct dc_snapshot *ret,
                     struct dc_err *err);
/* What was made at snapshots/ID.new becomes the snapshot. All or nothing. */
int dc_snapshot_commit(const struct dc_store *store, const struct dc_snapshot *s,
                       struct dc_err *err);
/* One that is not there is fine; DC_BAD_INPUT for a member of a group. */
int dc_snapshot_remove(const struct dc_store *store, const char *id, struct dc_err *err);
/* Ids, sorted; members without a group are among them. */
int dc_snapshot_list(const struct dc_store *store, struct dc_ids *ret, struct dc_err *err);

int dc_group_load(const struct dc_store *store, const char *id, struct dc_group *ret,
                  struct dc_err *err);
/* Members, of which each is at snapshots/ID.new, and their group. All or nothing. */
int dc_group_commit(const struct dc_store *store, const struct dc_group *g,
                    const struct dc_snapshot *members, struct dc_err *err);
/* The group and its members; none there is fine. */
int dc_group_remove(const struct dc_store *store, const char *id, struct dc_err *err);

/* --- attachment.c: the nodes that a volume is attached to, where the driver requires it --- */

/*
 *   DIR/volumes/ID/attached.json   one entry a node; absent: attached nowhere
 *
 * Not tied to a boot of this node: only ControllerUnpublishVolume ends an attachment. The caller
 * holds the volume (csi/store/volume_lock.h).
 */

#define DC_ATTACHED_MAX 64 /* nodes of one volume */
#define DC_TOKEN_SIZE   33 /* 32 digits           */

struct dc_attachment {
    char node[DC_CSI_NODE_MAX + 1];
    char cap[DC_SHA256_HEX];   /* digest of the capability it was asked for with           */
    char token[DC_TOKEN_SIZE]; /* random; in publish_context, where staging has to show it */
    bool readonly, many_nodes;
    int64_t device_ms; /* When a late device appears, since 1970, or 0. */
};

struct dc_attachments {
    size_t n;
    struct dc_attachment at[DC_ATTACHED_MAX];
};

/* Nowhere is no error. */
int dc_attachments_load(const struct dc_store *store, const char *id,
                        struct dc_attachments *ret, struct dc_err *err);
/* Durable after 0. Nowhere removes the record, and so works on a full disk. */
int dc_attachments_save(const struct dc_store *store, const char *id,
                        const struct dc_attachments *a, struct dc_err *err);

/* That of the node, or NULL. */
const struct dc_attachment *dc_attachment_of(const struct dc_attachments *a, const char *node);
/* Add it, with a token made here. DC_EXHAUSTED above DC_ATTACHED_MAX. */
int dc_attachments_add(struct dc_attachments *a, const struct dc_attachment *new,
                       struct dc_err *err);
void dc_attachments_drop(struct dc_attachments *a, const char *node);

char *dc_attachments_encode(const struct dc_attachments *a); /* NULL: out of memory */
int dc_attachments_decode(const char *text, struct dc_attachments *ret, struct dc_err *err);
