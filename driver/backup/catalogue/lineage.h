// SPDX-License-Identifier: Apache-2.0
/*
 * catalogue/lineage.h - determines which backups descend from which, using the lineages (see
 * chain/lineage.h) in their ownership markers. Does no I/O.
 *
 * A "history" is a series of backups of one volume. A backup "continues" an older one if it
 * holds a later state of the same data. That is not always so: its volume may have started
 * empty, or its cluster may have come back with old data. Backups without a lineage count as
 * one history per owner.
 */
#pragma once

#include "catalogue/catalogue.h"
#include "chain/lineage.h"

struct dc_lineage dc_backup_lineage(const struct dc_backup *b, const char *volume);

/*
 * Returns whether b belongs to the same schedule as the backup named `limit`, and is not newer.
 * If that backup has been deleted, the timestamp in its name is used.
 */
bool dc_backup_is_up_to(const struct dc_catalogue *c, const struct dc_backup *b,
                        const char *limit);

/*
 * Returns the name under which b stores the PVC `first_name`, or a PVC that has replaced it
 * (see dc_lineage_first_name()). Returns NULL if b has neither.
 */
const char *dc_backup_find_replacement(const struct dc_backup *b, const char *first_name);

/*
 * Returns whether the backup `later` holds a later state of the data that `earlier` stores as
 * `volume`. The PVC may have a different name in `later`.
 */
bool dc_backup_descends_from(const struct dc_catalogue *c, const struct dc_backup *later,
                             const struct dc_backup *earlier, const char *volume);

#define DC_CANDIDATES_SIZE 300

/*
 * Returns whether the schedule's backups up to b contain several independent histories of the
 * volume, for example because it was recreated empty. A history that an earlier restore passed
 * over does not count. If there are several, ret describes the last backup of each.
 */
bool dc_history_has_diverged(const struct dc_catalogue *c, const struct dc_backup *b,
                             const char *volume, char ret[DC_CANDIDATES_SIZE]);

/*
 * For a StatefulSet's PVC whose backups up to b have several histories, returns whether another
 * replica kept its data each time that this volume started anew. The volume has then most
 * likely been rebuilt from the other replicas.
 */
bool dc_history_is_of_replaced_replica(const struct dc_catalogue *c, const struct dc_backup *b,
                                       const char *volume);

#define DC_AMBIGUITY_SIZE 900

/*
 * Writes a warning if a restore would not automatically get the caller's latest backup, because
 * another owner has stored a later one or a volume has several histories. Otherwise writes "".
 */
void dc_history_describe_ambiguity(const struct dc_catalogue *c, char ret[DC_AMBIGUITY_SIZE]);
