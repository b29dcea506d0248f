// SPDX-License-Identifier: Apache-2.0
/* catalogue/prune.h - deletes outdated backups, for schedules and for decant backups prune. */
#pragma once

#include "catalogue/retention_decision.h"

/* The decision for a backup, made just before it is visited. */
enum dc_prune_decision { DC_PRUNE_KEEP, DC_PRUNE_NEEDED, DC_PRUNE_DELETE };

/* Called for each backup. Must set its state to DC_BACKUP_GONE after deleting it. */
typedef int dc_prune_fn(void *arg, struct dc_backup *b, enum dc_prune_decision turn,
                        struct dc_err *err);

/*
 * Visits each remaining backup, newest first. Call dc_catalogue_apply_retention() beforehand.
 */
int dc_prune_each(struct dc_catalogue *c, const struct dc_prune_policy *k, dc_prune_fn *visit,
                  void *arg, struct dc_err *err);

/*
 * Reports the outcome for each backup, newest first. Unless b->keep_reason is set, it was
 * deleted, or would be in a dry run.
 */
typedef int dc_pruned_fn(void *arg, const struct dc_backup *b, const struct dc_removed *removed,
                         struct dc_err *err);

/*
 * Deletes the expired backups, stopping at the first error. The catalogue must have been read
 * and have `is_ours` set.
 */
int dc_catalogue_prune(struct dc_catalogue *c, const struct dc_prune_policy *k, bool dry_run,
                       dc_pruned_fn *each, void *arg, struct dc_err *err);
