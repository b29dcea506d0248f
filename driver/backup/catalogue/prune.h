// SPDX-License-Identifier: Apache-2.0
/* catalogue/prune.h - deletes outdated backups, for schedules and for decant backups prune. */
#pragma once

#include "catalogue/outdated.h"

/* What the loop has found of a backup just before its turn. */
enum dc_prune_turn { DC_PRUNE_KEEP, DC_PRUNE_NEEDED, DC_PRUNE_DELETE };

/* Sets the state to DC_BACKUP_GONE if it deletes the backup. */
typedef int dc_prune_fn(void *arg, struct dc_backup *b, enum dc_prune_turn turn,
                        struct dc_err *err);

/* After dc_outdated_decide(): visits each backup that is not gone, the latest first. */
int dc_prune_each(struct dc_catalogue *c, const struct dc_keeping *k, dc_prune_fn *visit,
                  void *arg, struct dc_err *err);

/* Hears of each backup, the latest first. It was deleted unless b->kept is set. */
typedef int dc_pruned_fn(void *arg, const struct dc_backup *b, const struct dc_removed *removed,
                         struct dc_err *err);

/* Of a catalogue that is read, and has is_ours. It ends at the first refusal. */
int dc_catalogue_prune(struct dc_catalogue *c, const struct dc_keeping *k, bool dry_run,
                       dc_pruned_fn *each, void *arg, struct dc_err *err);
