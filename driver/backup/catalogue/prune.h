// SPDX-License-Identifier: Apache-2.0
/* catalogue/prune.h - deletes outdated backups for somebody who is not their owner. */
#pragma once

#include "catalogue/outdated.h"

/* Hears of each backup, the latest first. It was deleted unless b->kept is set. */
typedef int dc_pruned_fn(void *arg, const struct dc_backup *b, const struct dc_removed *removed,
                         struct dc_err *err);

/* Of a catalogue that is read, and has is_ours. It ends at the first refusal. */
int dc_catalogue_prune(struct dc_catalogue *c, const struct dc_keeping *k, bool dry_run,
                       dc_pruned_fn *each, void *arg, struct dc_err *err);
