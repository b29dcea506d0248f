// SPDX-License-Identifier: Apache-2.0
/*
 * exports/bucket_layout.h - pure accessors for a VolumeExport's spec and status, and the names
 * of its objects in a bucket.
 *
 *   URL/.decant-owner        the owner marker, written first (chain/backup_names.h)
 *   URL/VOLUME.zst           a disk or a tar archive; VOLUME.changes if incremental
 *   URL/VOLUME.decant-chain  the index of the volume's blocks (chain/names.h)
 *   URL/manifests.yaml       what another cluster needs for a restore, written last
 *   URL/SNAPSHOT/...         the same layout for each backup of a schedule
 *
 * Encrypted volumes and manifests have the suffix ".age".
 */
#pragma once
#include <stdint.h>

#include "base/text/json.h"
#include "chain/backup_names.h"
#include "runtime/names.h"
#include "runtime/schedule/schedule.h"

const char *dc_ex_source_name(const json_t *export);
bool dc_ex_has_pvc_source(const json_t *export);
bool dc_ex_has_workload_source(const json_t *export);
/* Returns spec.ttlDuration in seconds. */
int64_t dc_ex_ttl(const json_t *export);
/* Returns spec.destination, or NULL if the volumes are offered for download. */
const json_t *dc_ex_destination(const json_t *export);
/* Returns true if the export uploads a WorkloadSnapshot's volumes and manifests. */
bool dc_ex_stores_workload(const json_t *export);

bool dc_ex_is_encrypted(const json_t *export);
/* Returns the object name of the manifests, as a static string. */
const char *dc_ex_manifests_name(const json_t *export);

/* An export's ID is "export-" plus its UID. A generated token Secret has the same name. */
#define DC_EX_ID_SIZE (DC_UID_SIZE + 12)
const char *dc_ex_id(const json_t *export, char ret[DC_EX_ID_SIZE]);
/*
 * Formats the ID by which agents know a volume: the export's ID, plus ".INDEX" for a
 * WorkloadSnapshot.
 */
const char *dc_ex_volume_id(const json_t *export, unsigned index, char ret[DC_EX_ID_SIZE]);
/*
 * Returns the name of the PVC to read: the source itself, the copy that a WorkloadSnapshot has
 * made, or the temporary PVC that is restored from a snapshot.
 */
const char *dc_ex_claim_name(const json_t *export, unsigned index, char ret[DC_EX_ID_SIZE]);

/*
 * Returns a copy of `destination` with "/name" appended to its URL, or NULL if it is not a
 * bucket or `name` is not valid UTF-8.
 */
json_t *dc_ex_object_destination(const json_t *destination, const char *name);
/*
 * Returns the destination of a volume's block index, which is the URL that the agent receives.
 */
json_t *dc_ex_index_destination(const json_t *export, const char *volume);
/*
 * Returns the location from which an Import restores `stored`, an entry of status.push.volumes.
 * That is the compressed file for a plain full backup, the index for an incremental or
 * encrypted one, and a specific version of the index for a locked one.
 */
json_t *dc_ex_volume_destination(const json_t *export, const json_t *stored);
/*
 * Lists the names of the objects that the export may write, manifests first: either all, or
 * only those that its status shows it has not started.
 */
enum dc_ex_objects { DC_EX_ALL_OBJECTS, DC_EX_UNWRITTEN_OBJECTS };
json_t *dc_ex_object_names(const json_t *export, enum dc_ex_objects which);

/* Returns the entry of status.servers that says where a volume is attached, or NULL. */
const json_t *dc_ex_get_server_status(const json_t *export, unsigned index);
/* Returns the volume's upload progress from status.push, or NULL. */
const json_t *dc_ex_transfer(const json_t *export, unsigned index);
/* Whether this entry of status.push.volumes is for a volume that could not be read. */
bool dc_ex_is_skipped(const json_t *transfer);
/* Returns why the first such volume could not be read, or NULL if there is none. */
const char *dc_ex_get_volume_error(const json_t *export);
/* Returns a new array of the other entries, which make up the backup. */
json_t *dc_ex_list_included_volumes(const json_t *export);
/* Returns true if the status shows that all of those are uploaded. */
bool dc_ex_is_all_stored(const json_t *export);
/* Clamps a time reported by an object store to the range that RFC 3339 can express. */
int64_t dc_ex_clamp_time(int64_t time_s);
