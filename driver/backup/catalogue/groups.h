// SPDX-License-Identifier: Apache-2.0
/*
 * catalogue/groups.h - groups the backups by schedule, volume and source, so that a search for
 * a related backup does not have to visit all others. Does no I/O.
 *
 * A group may contain more than the related backups, so callers still check each member.
 * Without groups, for example if memory was short, every group contains all backups.
 */
#pragma once

#include "catalogue/catalogue.h"

/* Each kind is a subset of the one before it. */
enum dc_group_kind { DC_GROUP_ANY, DC_GROUP_GOOD, DC_GROUP_VERIFIED };

struct dc_group {
    const struct dc_catalogue *catalogue;
    const json_t *positions; /* Ascending. NULL stands for all backups. */
    size_t n;
};

/*
 * Groups the backups that have `is_ours`. Call it again after a backup has been read, or has
 * become owned, good or verified. Sorting discards the groups.
 */
void dc_catalogue_group(struct dc_catalogue *c);

/* Returns the backups that may hold another state of the data that b stores as `volume`. */
struct dc_group dc_group_of_volume(const struct dc_catalogue *c, enum dc_group_kind kind,
                                   const struct dc_backup *b, const char *volume);
/* Returns the good backups of b's schedule. */
struct dc_group dc_group_of_schedule(const struct dc_catalogue *c, const struct dc_backup *b);

/* Returns a member. The oldest comes first. */
struct dc_backup *dc_group_get(const struct dc_group *g, size_t i);
/* Returns the number of members that do not come after b. */
size_t dc_group_count_up_to(const struct dc_group *g, const struct dc_backup *b);
