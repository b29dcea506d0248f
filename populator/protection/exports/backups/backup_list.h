// SPDX-License-Identifier: Apache-2.0
/*
 * exports/backups/backup_list.h - pure functions on a schedule's backups, as listed in
 * status.snapshots.
 *
 * A chain is a full backup and the incremental backups after it, each of which may depend on
 * all earlier ones. A backup is complete unless it lacks a PVC or is degraded.
 *
 * Times are Unix seconds.
 */
#pragma once
#include "runtime/frame/view.h"

/*
 * Both return true if the export backs up a snapshot schedule. The first checks only the
 * status; the second also looks up the source.
 */
bool dc_ex_is_scheduled(const json_t *export);
bool dc_ex_follows_schedule(struct dc_view *v, const json_t *export);
/*
 * Returns true if the export is scheduled, or has schedule-only fields and has not found its
 * source yet.
 */
bool dc_ex_expects_schedule(const json_t *export);

/* --- The child: a VolumeExport that stores one snapshot --- */

json_t *dc_ex_build_child_export(const json_t *export, const char *snapshot);
/*
 * Returns true if `other` stores a snapshot on behalf of `export`. This relies on what users
 * cannot edit: the parent's status.storing, and the child's namespace, name and spec.
 */
bool dc_ex_is_child(const json_t *export, const json_t *other);
/*
 * Returns the child VolumeExport that is storing a snapshot, or NULL. A child that is being
 * deleted counts only while its finished backup is not yet in the status.
 */
const json_t *dc_ex_find_child(struct dc_view *v, const json_t *export);
/*
 * Returns the VolumeExport that owns the prefix to which `export` writes: its parent if it has
 * one, or else itself.
 */
const json_t *dc_ex_find_owner(struct dc_view *v, const json_t *export);
/* Returns true if the child has stored its backup. `child` may be NULL. */
bool dc_ex_has_stored(const json_t *child);

/* --- The list of backups --- */

/*
 * Returns true if the snapshot is newer than every backup in the list. Returns false for NULL.
 */
bool dc_ex_is_newer_than_backups(const json_t *list, const json_t *snapshot);
/* The most backups that the status lists: as many as retention can keep, plus one chain. */
#define DC_EX_LISTED_MAX 1100
size_t dc_ex_list_limit(const json_t *export);

/*
 * Adds the child's finished backup to the list, unless it is there already, and drops old
 * entries beyond DC_EX_LISTED_MAX.
 */
void dc_ex_add_stored_backup(const json_t *export, const json_t *child, json_t *list);

/* Returns true if the export has a rule for deleting old backups. */
bool dc_ex_has_retention(const json_t *export);

/* --- Health --- */

/* Returns when the last complete backup was stored, or 0 if never. */
int64_t dc_ex_last_backup(const json_t *export, const json_t *list);
/*
 * Returns when the next backup becomes overdue. `schedule` is the source WorkloadSnapshot, or
 * NULL.
 */
int64_t dc_ex_deadline(const json_t *export, const json_t *list, const json_t *schedule);
/*
 * Returns status.backupDeadline. The default is one hour after the last backup, or after the
 * export's creation.
 */
int64_t dc_ex_known_deadline(const json_t *export);
