// SPDX-License-Identifier: Apache-2.0
/*
 * schedules/scheduled_snapshot.h - which WorkloadSnapshots belong to a schedule, their
 * order, and which are complete. Shared by the snapshot and export controllers.
 *
 * Anyone can copy a name or label, so membership is recorded in the snapshot's status.schedule,
 * with the schedule's UID and a sequence number. Snapshots from older releases, created up to
 * the schedule's status.adoptedUntil, are recognised by immutable fields. A user can keep a
 * snapshot by removing its label, which ends its membership.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "runtime/frame/view.h"

#define DC_SCHEDULED_NAME_SIZE 254
/*
 * Return the name of the snapshot due at `due_s` (seconds since the epoch), such as
 * "db-20260131-020000" for the schedule "db".
 */
const char *dc_scheduled_name(const char *schedule, int64_t due_s,
                              char ret[DC_SCHEDULED_NAME_SIZE]);
/*
 * For the name of a snapshot that cannot be restored, return a sentence that starts with ". ",
 * or "" if the name is not of that form. Only a VolumeExport tells a restore the bucket.
 */
const char *dc_advise_on_removed_schedule(const char *name);

/*
 * Whether the snapshot was taken by this schedule, and not by an earlier one of the same name.
 * False if `schedule` is NULL.
 */
bool dc_scheduled_is_member(const json_t *schedule, const json_t *snapshot);
/* Whether status.schedule has yet to be written to the snapshot that is being started. */
bool dc_scheduled_lacks_membership(const json_t *schedule, const json_t *snapshot,
                                   bool is_requested);
/* Return the time up to which snapshots without status.schedule count as members. */
int64_t dc_scheduled_find_adopted_until(const json_t *schedule, const json_t *members);
/*
 * Return the schedule's snapshots that are not being deleted, oldest first. The view owns the
 * array. The controller must watch WorkloadSnapshots.
 */
const json_t *dc_scheduled_members(struct dc_view *v, const json_t *schedule);
/*
 * Return a new array of the snapshots that satisfy belongs(to, snapshot) and are not being
 * deleted, oldest first. For a schedule, pass dc_scheduled_is_member().
 */
json_t *dc_scheduled_select(const json_t *snapshots,
                            bool (*belongs)(const json_t *to, const json_t *snapshot),
                            const json_t *to);
/* Compare two snapshots of a schedule like strcmp(), by the order in which they were taken. */
int dc_scheduled_compare(const json_t *a, const json_t *b);

/*
 * Whether the snapshot was taken on request and this VolumeExport has yet to store it. Such a
 * snapshot is neither skipped for a later one nor deleted.
 */
bool dc_scheduled_is_awaited(const json_t *export, const json_t *snapshot);

/*
 * Return the borrowed name of the first PVC that is missing from the snapshot, or NULL. Volumes
 * that are excluded or have no data do not count.
 */
const char *dc_snapshot_missing_claim(const json_t *snapshot);
/* Whether an item of status.excludedVolumes is a PVC that the snapshot should have included. */
bool dc_snapshot_excludes_claim(const json_t *excluded);
/* Whether the snapshot is ready to be restored, and includes all PVCs of its workload. */
bool dc_snapshot_is_complete(const json_t *snapshot);

/*
 * Whether the snapshot is newer than every entry in `backups`, the status.snapshots of a
 * VolumeExport.
 */
bool dc_scheduled_is_newer_than_backups(const json_t *snapshot, const json_t *backups);
