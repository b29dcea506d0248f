// SPDX-License-Identifier: Apache-2.0
/* backups/prune_plan.h - which backups of a catalogue may be deleted. Pure. All of them are read. */
#pragma once
#include "base/program/opts.h"
#include "base/time/retention.h"
#include "push/catalogue.h"

struct backups_pruning {
    const struct dc_catalogue *catalogue;
    const bool *is_ours; /* for each backup: its mark has an owner whose backups are pruned */
    const bool *is_trusted; /* ... and it may take the place of another one */
    struct dc_retention rules;
    const struct dc_opt_list *forgotten; /* volumes whose last copy may go */
    int64_t now_s;
};

/* For each backup: why it stays for its own sake, as a static word; NULL: it need not. */
int backups_plan_pruning(const struct backups_pruning *p, const char **ret, struct dc_err *err);
/* Whether one behind backup i that stays needs it. So the latest is decided, and deleted, first. */
bool backups_is_needed(const struct dc_catalogue *c, const char *const *reasons, size_t i);
