// SPDX-License-Identifier: Apache-2.0
/*
 * sim/neighbours/storage.h - the storage system behind PVs and snapshots. It is not in etcd.
 *
 * A handle leads to a location, which is a device or a directory and holds one word of data:
 * see sim_content_at(). These StorageClass parameters change how volumes behave:
 *
 *     subDir, pathPattern    Volumes with the same path share a directory. Deleting any of
 *                            them deletes the directory.
 *     SIM_KEY_SECRET-name    Data is encrypted with that Secret. Snapshots and clones copy
 *                            the encrypted bytes, but a new volume uses its own class's key.
 *     lazyCopies: 'true'     As in Longhorn, a snapshot is deleted with its volume, and a new
 *                            volume needs its source for 90 s or until it is attached.
 *     restores: lossy        As in CephFS, clones and writable restores lose file metadata.
 *     restores: archive      As in csi-driver-nfs, all restores lose it, but clones keep it.
 *     restores: refused      As with thick LVM, snapshots become ready but cannot be restored.
 *     readOnlyRestores: view As in CephFS, a ReadOnlyMany restore cannot be snapshotted, and
 *                            shows other volumes' files once its source volume is deleted.
 *     snapshotSize: used     A snapshot's restoreSize is the space that its files take.
 *     watchesPVs: 'true'     As in Mayastor and vSphere, a volume is lost when any PV with its
 *                            handle and the policy Retain is deleted.
 */
#pragma once
#include "sim/sim.h"

#define SIM_KEY_SECRET "csi.storage.k8s.io/node-stage-secret"
/* A provisioner without CSI, which creates hostPath volumes. */
#define SIM_LOCAL_PATH "rancher.io/local-path"

/* The content of a volume that is read with the wrong key. */
#define SIM_CIPHERTEXT "ciphertext"
/* The content of a lazy copy whose source was deleted too early. */
#define SIM_INCOMPLETE "incomplete copy"
/* The content of a view whose source volume was deleted. */
#define SIM_FOREIGN_FILES "files of other volumes"

/* Returns what a lossy restore makes of this content. */
const char *sim_strip_metadata(const char *content);
bool sim_is_view(const char *handle);

/* The handle of a PVC, PV, VolumeSnapshot or VolumeSnapshotContent, or NULL if it has none. */
const char *sim_get_handle(const json_t *object);
const char *sim_get_location(const char *handle);

/*
 * Creates the storage for a PVC, and adds its path or Secret to the PV. source is the handle to
 * copy, or NULL. Like CreateVolume and mkdir -p, this keeps the data of an existing location.
 */
void sim_create_storage(json_t *volume, const json_t *claim, const json_t *class,
                        const char *source);
void sim_snapshot_storage(const char *handle, const char *source);
/* Attaching a lazy copy completes it. */
void sim_attach_storage(const char *handle);

/* The ID of the fill whose work directory is in the volume, or NULL. */
const char *sim_get_work_directory(const char *handle);
void sim_set_work_directory(const char *handle, const char *fill_id);

/* Calls back after each write or deletion in this run. */
void sim_watch_storage(void (*changed)(void));

/* Records that a URL, an Upload ("NAMESPACE/NAME") or a location has held this content. */
void sim_record_version(const char *source, const char *content);
/*
 * Identifies the history of a content, from how the data was really copied and not from what
 * Decant has recorded. NULL if the controller has never taken a snapshot of it.
 */
const char *sim_get_history(const char *content);
