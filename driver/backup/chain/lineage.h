// SPDX-License-Identifier: Apache-2.0
/*
 * chain/lineage.h - where the data of a volume came from, as KEY=VALUE words. Pure.
 *
 *   line=UID            the same in all backups of one volume, until that volume is lost
 *   start=empty         an Import found no backup for it
 *   from=BACKUP         it was restored from this backup,
 *   latest=BACKUP       which was chosen among the backups up to this one
 *   after=UID@TIME,...  the lines that it continues, each up to the backup with this time
 *
 * It travels from the PV to each snapshot, to the backup's marker and manifests, and from there
 * to the PV that is restored. Unknown words are ignored.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#define DC_NOTE_LINEAGE  "protection.decant.dev/lineage"
#define DC_LINEAGE_EMPTY "start=empty"
#define DC_LINEAGE_SIZE  1100

/* What is absent is "". */
struct dc_lineage {
    char line[64];
    char from[254], latest[254];
    char after[400]; /* eight lines; older ones are dropped */
    bool began_empty;
};

/* text may be NULL. A value that is too long, or is no name, counts as absent. */
struct dc_lineage dc_lineage_parse(const char *text);
/* Returns ret. */
const char *dc_lineage_format(const struct dc_lineage *l, char ret[DC_LINEAGE_SIZE]);

/* Of a volume that is restored from `backup`, in which it has `parent`. It has no line yet. */
struct dc_lineage dc_lineage_derive(const struct dc_lineage *parent, const char *backup,
                                    const char *latest);
/* Whether l continues this backup of an earlier line. */
bool dc_lineage_descends(const struct dc_lineage *l, const char *line, const char *backup);
