// SPDX-License-Identifier: Apache-2.0
/*
 * chain/lineage.h - records where a volume's data came from, as KEY=VALUE words.
 *
 *   line=UID            identifies one volume's history; the same in all its backups
 *   start=empty         the volume started empty because an Import found no backup
 *   from=BACKUP         the backup that the volume was restored from
 *   latest=BACKUP       the newest backup considered for that restore
 *   after=UID@TIME,...  earlier histories that it continues, each up to the backup at TIME
 *   alias=UID           another identifier of the same history: that of a PV that took it over
 *   was=NAME            the first name of the history's PVC, if it has been replaced by another
 *
 * The lineage is copied from the PV to each snapshot, then to the backup's marker and
 * manifests, and finally to the restored PV. Unknown words are ignored.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#define DC_ANNOTATION_LINEAGE "protection.decant.dev/lineage"
#define DC_LINEAGE_EMPTY      "start=empty"
#define DC_LINEAGE_SIZE       1450

/* A parsed lineage. Missing values are "". */
struct dc_lineage {
    char line[64], alias[64];
    char from[254], latest[254], was[254];
    char after[400]; /* Room for eight ancestors. Older ones are dropped. */
    bool began_empty;
};

/* Parses text, which may be NULL. Overlong or invalid values are treated as missing. */
struct dc_lineage dc_lineage_parse(const char *text);
/* Formats a lineage as text. Returns ret. */
const char *dc_lineage_format(const struct dc_lineage *l, char ret[DC_LINEAGE_SIZE]);

/*
 * Returns the lineage of a volume restored from `backup`, where its lineage was `parent`.
 * `line` is left empty.
 */
struct dc_lineage dc_lineage_derive(const struct dc_lineage *parent, const char *backup,
                                    const char *latest);
/* Returns whether l descends from `backup`, which belongs to the earlier history `line`. */
bool dc_lineage_descends(const struct dc_lineage *l, const char *line, const char *backup);
/* Returns whether both identify the same history. False if either has no `line`. */
bool dc_lineage_is_same(const struct dc_lineage *a, const struct dc_lineage *b);
/* Returns whether `later` continues the data that had the lineage `earlier` in `backup`. */
bool dc_lineage_continues(const struct dc_lineage *later, const struct dc_lineage *earlier,
                          const char *backup);

/*
 * Returns the name that a PVC with this lineage shares with the PVCs that it has replaced. A
 * copy has a first name of its own, so it never counts as a later state of its original.
 */
const char *dc_lineage_first_name(const struct dc_lineage *l, const char *claim);
