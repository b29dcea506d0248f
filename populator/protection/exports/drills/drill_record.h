// SPDX-License-Identifier: Apache-2.0
/*
 * exports/drills/drill_record.h - pure functions on the results of restore tests (drills) in
 * status.snapshots.
 *
 * A backup that a drill could not restore has `damage`. Other backups in its chain may share
 * the damaged data, so they are `suspect` until a drill restores them. Neither kind counts as a
 * good backup or serves as the base of a new one.
 *
 * Functions that modify a list replace its entries. Times are Unix seconds.
 */
#pragma once
#include "base/text/json.h"

/* Returns true if the backup is neither damaged nor suspect. */
bool dc_ex_is_trusted(const json_t *entry);
/* Returns true if every backup in the last chain is trusted and accessible. */
bool dc_ex_can_continue_chain(const json_t *list);
/*
 * Returns true if spec.drill.acknowledgedDamage covers `item`, which is a backup's name or its
 * status entry.
 */
bool dc_ex_is_acknowledged(const json_t *export, const json_t *item);

/* A format string that takes the backup's name and a description of the damage. */
#define DC_EX_DAMAGE_TEXT                                                               \
    "backup %.253s cannot be restored: %.300s. Repair its objects, or add its name to " \
    "spec.drill.acknowledgedDamage"
/*
 * Returns the next older backup to test, or NULL. Suspect backups come first, then the least
 * recently read. Skips the latest backup, and those that are outdated, archived, newer,
 * acknowledged or tested since `since_s`.
 */
const char *dc_ex_next_backup_to_test(const json_t *export, const json_t *list,
                                      int64_t since_s);
/*
 * Returns a backup that is kept only as the last verified one, and that a drill of the latest
 * backup would release; or NULL.
 */
const json_t *dc_ex_find_backup_awaiting_drill(const json_t *list);

enum dc_ex_drill_outcome { DC_EX_UNDECIDED, DC_EX_RESTORED, DC_EX_DAMAGED };
/*
 * Records a drill's result for a backup in the list. `why` describes any damage. Returns false
 * if the backup is not listed, or if `why` is not valid UTF-8.
 */
bool dc_ex_record_drill_outcome(json_t *list, const char *name,
                                enum dc_ex_drill_outcome outcome, const char *why,
                                int64_t now_s);
/*
 * Marks the latest backup as suspect if damage was found in its chain while it was being
 * stored.
 */
void dc_ex_inherit_suspicion(json_t *list);
