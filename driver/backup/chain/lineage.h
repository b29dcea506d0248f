// SPDX-License-Identifier: Apache-2.0
/*
 * chain/lineage.h - a volume's lineage records where its data came from, as KEY=VALUE words. A
 * "history" is the series of backups of one volume.
 *
 *   line=UID            identifies the history; the same in all its backups
 *   start=empty         the volume started empty because an Import found no backup
 *   ephemeral=true      the volume is discarded with its pod, so the next one replaces it
 *   from=BACKUP         the backup that the volume was restored from
 *   latest=BACKUP       the newest backup considered for that restore
 *   after=UID@TIME,...  the histories that it was restored from, each with the backup's time
 *   alias=UID           if the data has moved to another PV, the `line` that this PV would
 *                       have had by itself; it identifies the same history
 *   was=NAME            if the data has moved to another PVC, the original PVC's name
 *   replaced=UID,...    the histories that the user has replaced with this one, by a restore
 *                       from a snapshot or an undo
 *
 * The lineage is copied from the PV to each snapshot, then to the backup's marker and
 * manifests, and finally to the restored PV. Unknown words are ignored.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#define DC_ANNOTATION_LINEAGE "protection.decant.dev/lineage"
#define DC_LINEAGE_EMPTY      "start=empty"
#define DC_LINEAGE_SIZE       1670

/* A parsed lineage. Missing values are "". */
struct dc_lineage {
    char line[64], alias[64];
    char from[254], latest[254], was[254];
    char after[400];    /* Room for eight ancestors. Older ones are dropped. */
    char replaced[300]; /* Room for eight histories. Older ones are dropped. */
    bool began_empty, is_ephemeral;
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
/*
 * Returns whether the volume with lineage l was restored, directly or indirectly, from `backup`
 * or from a later backup of the history `line`.
 */
bool dc_lineage_descends(const struct dc_lineage *l, const char *line, const char *backup);
/*
 * Returns whether two lineages belong to the same history, which means that the `line` of one
 * is the `line` or `alias` of the other. Empty values never match.
 */
bool dc_lineage_is_same(const struct dc_lineage *a, const struct dc_lineage *b);
/*
 * Returns whether the volume with lineage `later` holds a later state of the volume that
 * `backup` stores with lineage `earlier`: it is the same volume, was restored from it, or has
 * taken the place of an ephemeral one.
 */
bool dc_lineage_continues(const struct dc_lineage *later, const struct dc_lineage *earlier,
                          const char *backup);

/*
 * Records that the volume with lineage l takes the place of the one with lineage `present`, and
 * so of the histories that `present` has replaced.
 */
void dc_lineage_replace(struct dc_lineage *l, const struct dc_lineage *present);
/* Returns whether the history `later` has replaced the history `earlier`. */
bool dc_lineage_has_replaced(const struct dc_lineage *later, const struct dc_lineage *earlier);

/*
 * Returns the name of the original PVC if the PVC `claim`, whose lineage is l, has replaced it.
 * Otherwise returns `claim`. A mere copy replaces nothing and keeps its own name, so it never
 * counts as a later state of its original.
 */
const char *dc_lineage_first_name(const struct dc_lineage *l, const char *claim);
