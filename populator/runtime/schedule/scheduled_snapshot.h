// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/schedule/scheduled_snapshot.h - which WorkloadSnapshots a schedule has taken, in
 * which order, and which of them are whole. Pure functions of the objects, for the controllers
 * of snapshots and of exports.
 *
 * Anybody can copy a name or a label, so the proof is in the status: status.schedule of a snapshot has the UID of its
 * schedule, and its number. Snapshots of a release that did not write this are known by what cannot be edited, up to
 * status.adoptedUntil of the schedule. Without its label a snapshot is no member: that is how a person keeps one.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "runtime/frame/view.h"

#define DC_SCHEDULED_NAME_SIZE 254
/* "db-20260131-020000": what the schedule db calls the snapshot that is due then, in seconds since 1970. */
const char *dc_scheduled_name(const char *schedule, int64_t due_s,
                              char ret[DC_SCHEDULED_NAME_SIZE]);

/* Whether snapshot has the namespace, source and label that those of schedule get. This proves nothing. */
bool dc_scheduled_is_alike(const json_t *schedule, const json_t *snapshot);
/* Whether this schedule, and not an earlier one of its name, has taken snapshot. False if schedule is NULL. */
bool dc_scheduled_is_member(const json_t *schedule, const json_t *snapshot);
/*
 * The members of a schedule that are not being deleted, the oldest first: an array that the view holds. The controller has to
 * watch WorkloadSnapshots.
 */
const json_t *dc_scheduled_members(struct dc_view *v, const json_t *schedule);
/*
 * Those of snapshots, an array, that belong to `to` and are not being deleted, the oldest first. belongs is
 * dc_scheduled_is_member() for a schedule. A new array; NULL: out of memory.
 */
json_t *dc_scheduled_select(const json_t *snapshots,
                            bool (*belongs)(const json_t *to, const json_t *snapshot),
                            const json_t *to);
/* Of two members of one schedule: below 0 if a was taken before b, 0 if they are the same, else above 0. */
int dc_scheduled_compare(const json_t *a, const json_t *b);

/*
 * Whether snapshot was taken on request, and this VolumeExport of its schedule has yet to store it. Such a one is neither left
 * out for a later one, nor deleted.
 */
bool dc_scheduled_is_awaited(const json_t *export, const json_t *snapshot);

/*
 * The first claim of the workload that a snapshot has left out; NULL: none. Volumes that no snapshot can have, such as a
 * hostPath, do not count. Borrowed.
 */
const char *dc_snapshot_missing_claim(const json_t *snapshot);
/* Whether this item of status.excludedVolumes is such a claim. */
bool dc_snapshot_excludes_claim(const json_t *excluded);
/* Whether it can be restored now, and has all claims of its workload. */
bool dc_snapshot_is_whole(const json_t *snapshot);

/* Whether its schedule has taken it after all in status.snapshots of a VolumeExport. */
bool dc_scheduled_is_after_all(const json_t *snapshot, const json_t *backups);
