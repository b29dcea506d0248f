// SPDX-License-Identifier: Apache-2.0
/*
 * exports/layout.h - what a VolumeExport asks for, where its objects are in a bucket, and what its status has of them. Pure.
 *
 *     URL/.decant-owner         first: who writes here; chain/backup_names.h
 *     URL/VOLUME.zst            each volume, a disk or a tar of its files; with changesSince VOLUME.changes instead
 *     URL/VOLUME.decant-chain   where its blocks are: driver/backup/chain/names.h
 *     URL/manifests.yaml        last: with it, another cluster imports all of them
 *     URL/SNAPSHOT/...          the same of each snapshot of a schedule
 *
 * Encrypted, the names of volumes and manifests end in ".age".
 */
#pragma once
#include <stdint.h>

#include "base/text/json.h"
#include "chain/backup_names.h"
#include "runtime/names.h"
#include "runtime/schedule/schedule.h"

const char *dc_ex_source_name(const json_t *export);
bool dc_ex_is_of_claim(const json_t *export);
bool dc_ex_is_of_workload(const json_t *export);
/* spec.ttlDuration, in seconds. */
int64_t dc_ex_ttl(const json_t *export);
/* NULL: the volumes are offered for download. */
const json_t *dc_ex_destination(const json_t *export);
/* Several volumes are stored, and manifests with them. */
bool dc_ex_stores_workload(const json_t *export);

bool dc_ex_is_encrypted(const json_t *export);
/* The name of its manifests in the bucket; static. */
const char *dc_ex_manifests_name(const json_t *export);

/* "export-" and the UID: also the Secret that is made for it. */
#define DC_EX_ID_SIZE (DC_UID_SIZE + 12)
const char *dc_ex_id(const json_t *export, char ret[DC_EX_ID_SIZE]);
/* How agents know one of its volumes: the same, and of a WorkloadSnapshot also a number. */
const char *dc_ex_volume_id(const json_t *export, unsigned index, char ret[DC_EX_ID_SIZE]);
/* The claim that is read for it: the source, or the one that is made of a snapshot. */
const char *dc_ex_claim_name(const json_t *export, unsigned index, char ret[DC_EX_ID_SIZE]);

/* The destination of one object, as of an export of it alone: URL/NAME. NULL: out of memory. */
json_t *dc_ex_object_destination(const json_t *destination, const char *name);
/* The same of the index of a volume, which its agent is told. */
json_t *dc_ex_index_destination(const json_t *export, const char *volume);
/*
 * And of what an Import reads: the compressed file if one object has all of it, else the index; of an encrypted one the index,
 * which its digest is of; of a locked one, the version of the index. stored: an element of status.push.volumes.
 */
json_t *dc_ex_volume_destination(const json_t *export, const json_t *stored);
/*
 * The names of all objects that the export may write, the manifests first; or of those which it has not begun to write, by its
 * status.
 */
enum dc_ex_objects { DC_EX_ALL_OBJECTS, DC_EX_UNWRITTEN_OBJECTS };
json_t *dc_ex_object_names(const json_t *export, enum dc_ex_objects which);

/* Where the volume is attached; NULL: the status does not have it. */
const json_t *dc_ex_server(const json_t *export, unsigned index);
/* What the status has of the volume's transfer; NULL: nothing yet. */
const json_t *dc_ex_transfer(const json_t *export, unsigned index);
/* Whether all volumes are there, by the status. */
bool dc_ex_is_all_stored(const json_t *export);
/* A time that a store has told, as one that can be written. */
int64_t dc_ex_bound_time(int64_t time_s);
/* Seconds since 1970 in RFC 3339; NULL for 0. */
json_t *dc_ex_time_make(int64_t time_s);
