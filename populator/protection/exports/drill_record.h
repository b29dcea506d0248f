// SPDX-License-Identifier: Apache-2.0
/*
 * exports/drill_record.h - what drills have found, as the entries of status.snapshots have it. Pure.
 *
 * A backup that a drill could not restore has `damage`. The others of its chain may need the same bytes, so they are `suspect`
 * until a drill has restored them. Neither counts as a good backup, and no later one builds on them.
 *
 * Functions that change a list replace its entries. False: out of memory. Times are in seconds since 1970.
 */
#pragma once
#include "base/text/json.h"

/* Neither damaged nor suspect. */
bool dc_ex_is_trusted(const json_t *entry);
/* Whether all of the last chain is. */
bool dc_ex_can_continue_chain(const json_t *list);
/* Whether spec.drill.acknowledgedDamage has this name, or covers what is wrong with this entry. */
bool dc_ex_is_acknowledged(const json_t *export, const json_t *item);

/* With the name of a backup, and its damage. */
#define DC_EX_DAMAGE_TEXT                                                               \
    "backup %.253s cannot be restored: %.300s. Repair its objects, or add its name to " \
    "spec.drill.acknowledgedDamage"
/*
 * Whose turn it is, of those before the latest that were not tried since since_s: a suspect one, or else the one that was
 * read longest ago. None that is outdated or archived. NULL: nobody's.
 */
const char *dc_ex_next_older(const json_t *export, const json_t *list, int64_t since_s);

enum dc_ex_verdict { DC_EX_RESTORED, DC_EX_DAMAGED, DC_EX_UNDECIDED };
/* Of a backup in the list. why: of damage. */
bool dc_ex_record_verdict(json_t *list, const char *name, enum dc_ex_verdict verdict,
                          const char *why, int64_t now_s);
/* A backup may have been on its way while damage was found in its chain. */
bool dc_ex_inherit_suspicion(json_t *list);
