// SPDX-License-Identifier: Apache-2.0
/*
 * catalogue/ancestry.h - determines which backups descend from which, using the lineages in
 * their markers. Does no I/O.
 *
 * A newer backup does not necessarily continue an older one: its volume may have started empty,
 * or its cluster may have come back with old data. Backups without a lineage count as one
 * history per owner.
 */
#pragma once

#include "catalogue/catalogue.h"
#include "chain/lineage.h"

struct dc_lineage dc_backup_lineage(const struct dc_backup *b, const char *volume);

/*
 * Whether b is no later than the backup `limit` of its schedule, which may have been deleted.
 */
bool dc_backup_is_up_to(const struct dc_catalogue *c, const struct dc_backup *b,
                        const char *limit);

/* Returns the volume of b with this dc_lineage_first_name(), or NULL. */
const char *dc_backup_find_replacement(const struct dc_backup *b, const char *first_name);

/* Returns whether `later` continues a volume of `earlier`, possibly under another name. */
bool dc_backup_descends_from(const struct dc_catalogue *c, const struct dc_backup *later,
                             const struct dc_backup *earlier, const char *volume);

#define DC_CANDIDATES_SIZE 300

/*
 * Returns whether the schedule's backups up to b contain several diverging histories of the
 * volume that no restore has chosen between. If so, ret describes the last backup of each.
 */
bool dc_history_has_diverged(const struct dc_catalogue *c, const struct dc_backup *b,
                             const char *volume, char ret[DC_CANDIDATES_SIZE]);

/*
 * Returns whether every other history of the volume, a StatefulSet's PVC, ended while another
 * replica kept its data. The replica has then most likely been rebuilt from the others.
 */
bool dc_history_is_of_replaced_replica(const struct dc_catalogue *c, const struct dc_backup *b,
                                       const char *volume);

#define DC_AMBIGUITY_SIZE 900

/*
 * Explains why a restore would not simply get the latest backup with `is_ours`, or writes "".
 */
void dc_history_describe_ambiguity(const struct dc_catalogue *c, char ret[DC_AMBIGUITY_SIZE]);
