// SPDX-License-Identifier: Apache-2.0
/*
 * catalogue/descent.h - which backups continue which, by the lineages in their markers. Pure.
 *
 * Being later proves nothing: the later backup may be of a volume that started empty, or of a
 * cluster that has returned with old data. Backups without a lineage form one line for each owner.
 */
#pragma once

#include "catalogue/catalogue.h"
#include "chain/lineage.h"

struct dc_lineage dc_backup_lineage(const struct dc_backup *b, const char *volume);

/* Whether b is no later than the backup `limit` of its schedule, which may have been deleted. */
bool dc_backup_is_up_to(const struct dc_catalogue *c, const struct dc_backup *b,
                        const char *limit);

/* Whether the volume's data in `later` has developed from that in `earlier`. */
bool dc_descent_continues(const struct dc_catalogue *c, const struct dc_backup *later,
                          const struct dc_backup *earlier, const char *volume);

#define DC_CANDIDATES_SIZE 300

/*
 * Whether the backups of b's schedule up to b have several lines for this volume, among which
 * nobody has chosen. Then ret describes the last backup of each.
 */
bool dc_descent_is_split(const struct dc_catalogue *c, const struct dc_backup *b,
                         const char *volume, char ret[DC_CANDIDATES_SIZE]);
