// SPDX-License-Identifier: Apache-2.0
/*
 * exports/backups.h - the snapshots of a schedule in a bucket, as status.snapshots lists them. Pure.
 *
 * A chain is a snapshot that is stored as a whole, and those after it that have only their changes. Each of these may need
 * all before it. A backup is complete unless its snapshot has left out a claim.
 *
 * NULL, unless said otherwise: out of memory. Times are in seconds since 1970.
 */
#pragma once
#include "runtime/frame/view.h"

/* Whether an export follows a schedule, by its status; and also by its source. */
bool dc_ex_is_scheduled(const json_t *export);
bool dc_ex_follows_schedule(struct dc_view *v, const json_t *export);
/* It is scheduled, or it has the fields for that and its source has not been seen. */
bool dc_ex_expects_schedule(const json_t *export);

/* --- The child: a VolumeExport that stores one snapshot --- */

json_t *dc_ex_scheduled_make(const json_t *export, const char *snapshot);
/*
 * Whether `other` stores a snapshot for export. The proof is what users cannot edit: export's status.storing, and a namespace, name
 * and spec as dc_ex_scheduled_make() gives them.
 */
bool dc_ex_is_child(const json_t *export, const json_t *other);
/* NULL: there is none, or it is being deleted and has stored nothing that the status lacks. */
const json_t *dc_ex_find_child(struct dc_view *v, const json_t *export);
/* Whose folder an export writes: that of the one whose child it is, or else its own. Never NULL. */
const json_t *dc_ex_find_owner(struct dc_view *v, const json_t *export);
/* Whether it has stored it; NULL has not. */
bool dc_ex_has_stored(const json_t *child);

/* --- The list --- */

/* Whether this snapshot of the schedule is later than all in the list; NULL is not. */
bool dc_ex_is_later(const json_t *list, const json_t *snapshot);
/* How many of the latest backups the status lists: all that can be kept, and a chain more. */
#define DC_EX_LISTED_MAX 1100
size_t dc_ex_list_limit(const json_t *export);

/* Adds what `child` has stored, if it has and the list lacks it. False: out of memory. */
bool dc_ex_list_stored(const json_t *export, const json_t *child, json_t *list);
/*
 * The next that stays and whose lockedUntil is before until_s, though not that of the one it builds on; "": none. Those behind
 * the one named `after` come first.
 */
const char *dc_ex_next_to_lock(const json_t *list, int64_t until_s, const char *after);

/* Whether it deletes backups at all. */
bool dc_ex_has_retention(const json_t *export);

/* --- Health --- */

/* When the last complete backup was stored; 0: never. */
int64_t dc_ex_last_backup(const json_t *export, const json_t *list);
/* When the next one is overdue; schedule: its WorkloadSnapshot, or NULL. */
int64_t dc_ex_deadline(const json_t *export, const json_t *list, const json_t *schedule);
/* The same as the status has it, or else an hour after the last backup or the creation. */
int64_t dc_ex_known_deadline(const json_t *export);
