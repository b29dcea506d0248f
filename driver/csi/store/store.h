// SPDX-License-Identifier: Apache-2.0
/*
 * csi/store/store.h - stores volumes and snapshots, one directory each.
 *
 *   DIR/lock                    locked while a driver uses DIR
 *   DIR/volumes/ID/             image and meta.json (csi/store/object_dir.h)
 *   DIR/volumes/ID/places.json  staging and target paths on this node
 *   DIR/volumes/ID/frozen       marks a frozen file system (csi/copy/snapshot_copy.h)
 *   DIR/snapshots/ID/           image and meta.json
 *   DIR/groups/ID/              meta.json of a group snapshot
 *
 * If DIR disappears, as when its disk is unmounted, the error is DC_UNAVAILABLE and never
 * DC_NOT_FOUND. Any thread may call these, but calls for one volume must not overlap
 * (csi/store/volume_lock.h).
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

struct dc_csi_store;

/*
 * Opens the store and cleans up after any crash. Creates `dir`, but not its parents. Fails with
 * DC_BUSY if another driver is using it.
 */
int dc_store_open(const char *dir, struct dc_csi_store **ret, struct dc_err *err);
void dc_store_close(struct dc_csi_store *store); /* Accepts NULL. */

/* Fails with DC_UNAVAILABLE if the data directory was removed or replaced. */
int dc_store_check_present(const struct dc_csi_store *store, struct dc_err *err);
/* Gets the free space of the store's file system. */
int dc_store_free_bytes(const struct dc_csi_store *store, uint64_t *ret, struct dc_err *err);

/* Loads a volume's record, or fails with DC_NOT_FOUND. `id` may be any untrusted string. */
int dc_store_load(const struct dc_csi_store *store, const char *id, struct dc_volume *ret,
                  struct dc_err *err);
/* Atomically creates a sparse volume of `v->size` bytes. Its ID must be unused. */
int dc_store_create(const struct dc_csi_store *store, const struct dc_volume *v,
                    struct dc_err *err);
/* Atomically turns volumes/ID.new into the volume. See csi/store/object_dir.h. */
int dc_store_commit(const struct dc_csi_store *store, const struct dc_volume *v,
                    struct dc_err *err);
/* Rewrites a volume's record. */
int dc_store_save(const struct dc_csi_store *store, const struct dc_volume *v,
                  struct dc_err *err);
/* Detaches a volume's loop devices and deletes it. A missing volume is not an error. */
int dc_store_remove(const struct dc_csi_store *store, const char *id, struct dc_err *err);
/* Opens the volume's image for reading and writing. */
int dc_store_open_image(const struct dc_csi_store *store, const char *id, int *ret_fd,
                        struct dc_err *err);

int dc_store_load_locations(const struct dc_csi_store *store, const char *id,
                            struct dc_locations *ret, struct dc_err *err);
int dc_store_save_locations(const struct dc_csi_store *store, const char *id,
                            const struct dc_locations *p, struct dc_err *err);

/* Lists the IDs of all volumes, sorted. */
int dc_store_list(const struct dc_csi_store *store, struct dc_ids *ret, struct dc_err *err);

const struct dc_object_dir *dc_store_volumes(const struct dc_csi_store *store);
const struct dc_object_dir *dc_store_snapshots(const struct dc_csi_store *store);
const struct dc_object_dir *dc_store_groups(const struct dc_csi_store *store);

/* --- Disk space --- */

/* Space kept free for metadata, so that deleting still works on a full disk. */
#define DC_CSI_RESERVE_BYTES (16 * DC_MIB)

/* Fails with DC_EXHAUSTED unless `need` bytes plus the reserve are free. */
int dc_disk_space_check(const struct dc_csi_store *store, uint64_t need, struct dc_err *err);
/* Adds the amount of free space to an error message. Returns -1. */
int dc_disk_space_wrap(const struct dc_csi_store *store, struct dc_err *err);

/* --- snapshot.c: snapshots and group snapshots --- */

/*
 * A group's record is created after its members and deleted before them. A member without that
 * record is therefore left over from an interrupted operation. It is treated as missing, and
 * removed by the next call for the group or at startup.
 *
 * Any thread may call these, but calls for one ID must not overlap (csi/store/volume_lock.h).
 */

/* Loads a snapshot's record, or fails with DC_NOT_FOUND. `id` may be any untrusted string. */
int dc_snapshot_load(const struct dc_csi_store *store, const char *id, struct dc_snapshot *ret,
                     struct dc_err *err);
/* Atomically turns snapshots/ID.new into the snapshot. */
int dc_snapshot_commit(const struct dc_csi_store *store, const struct dc_snapshot *s,
                       struct dc_err *err);
/* Deletes a snapshot if it exists. Fails with DC_BAD_INPUT if it belongs to a group. */
int dc_snapshot_remove(const struct dc_csi_store *store, const char *id, struct dc_err *err);
/* Lists all snapshot IDs, sorted, including members whose group is missing. */
int dc_snapshot_list(const struct dc_csi_store *store, struct dc_ids *ret, struct dc_err *err);

int dc_group_load(const struct dc_csi_store *store, const char *id, struct dc_group *ret,
                  struct dc_err *err);
/* Commits each member's snapshots/ID.new and then the group. Rolls back on failure. */
int dc_group_commit(const struct dc_csi_store *store, const struct dc_group *g,
                    const struct dc_snapshot *members, struct dc_err *err);
/* Deletes a group and its members. A missing group is not an error. */
int dc_group_remove(const struct dc_csi_store *store, const char *id, struct dc_err *err);

/* --- attachment.c: attachment records for --attach-required --- */

/*
 * DIR/volumes/ID/attached.json has one entry per node, and is absent if there are none. It
 * survives a reboot, because only ControllerUnpublishVolume ends an attachment. The caller
 * holds the volume lock.
 */

#define DC_ATTACHED_MAX 64 /* Maximum number of nodes per volume. */
#define DC_TOKEN_SIZE   33 /* 32 hex digits and a NUL. */

struct dc_attachment {
    char node[DC_CSI_NODE_MAX + 1];
    char cap[DC_SHA256_HEX]; /* Digest of the requested capability. */
    /* Random value that node calls must present in publish_context. */
    char token[DC_TOKEN_SIZE];
    bool readonly, many_nodes;
    int64_t device_ms; /* Unix time at which a delayed device appears, or 0. */
};

struct dc_attachments {
    size_t n;
    struct dc_attachment at[DC_ATTACHED_MAX];
};

/* Loads a volume's attachments. The list may be empty. */
int dc_attachments_load(const struct dc_csi_store *store, const char *id,
                        struct dc_attachments *ret, struct dc_err *err);
/* Saves the attachments durably. An empty list removes the file, which works on a full disk. */
int dc_attachments_save(const struct dc_csi_store *store, const char *id,
                        const struct dc_attachments *a, struct dc_err *err);

/* Returns the attachment to `node`, or NULL. */
const struct dc_attachment *dc_attachment_of(const struct dc_attachments *a, const char *node);
/* Adds an attachment with a new token. Fails with DC_EXHAUSTED beyond DC_ATTACHED_MAX. */
int dc_attachments_add(struct dc_attachments *a, const struct dc_attachment *new,
                       struct dc_err *err);
void dc_attachments_drop(struct dc_attachments *a, const char *node);

char *dc_attachments_encode(const struct dc_attachments *a);
int dc_attachments_decode(const char *text, struct dc_attachments *ret, struct dc_err *err);
