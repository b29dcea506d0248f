// SPDX-License-Identifier: Apache-2.0
/*
 * catalogue/choose_backup.h - chooses the backup to use for populating a PVC or for a restore
 * test.
 *
 * A bad backup is never silently replaced by an older one. "No backup exists" requires positive
 * evidence, because a volume that wrongly starts empty is backed up too, and its backups would
 * expire the good ones.
 */
#pragma once

#include "catalogue/retention_decision.h"

/* Criteria for choosing a backup. Strings are borrowed and never NULL. */
struct dc_backup_criteria {
    const char *schedule, *volume;
    const char *up_to;  /* Ignore backups newer than the one with this name, if it exists. */
    int64_t as_of_s;    /* Ignore backups newer than this time, unless it is 0. */
    const char *chosen; /* The backup that the user selected by name, or "". */
    /* The workload's other restored volumes, each as "NAME LINEAGE". */
    struct dc_names siblings;
    /* The volume's latest backup according to the namespace's VolumeExports, or "". */
    const char *own_latest;
    struct dc_names own_exports; /* The UIDs of those VolumeExports. */
    bool allows_none;
    bool allows_mixed; /* An earlier backup will do if the latest one lacks the volume. */
    bool has_stored;   /* the schedule is known to have stored a backup */
};

/*
 * Chooses a backup. Sets *ret to NULL if the volume has never been backed up. Fails with
 * DC_PRECONDITION if the user must decide, as the message explains.
 */
int dc_catalogue_choose_backup(struct dc_catalogue *c, const struct dc_backup_criteria *w,
                               struct dc_backup **ret, struct dc_err *err);

/*
 * After dc_catalogue_choose_backup(), returns the name of the newest finished backup that it
 * considered, or "".
 */
const char *dc_catalogue_latest(const struct dc_catalogue *c,
                                const struct dc_backup_criteria *w);

/*
 * Sets *ret to the newest complete, healthy backup of the same schedule before b, or to NULL.
 */
int dc_catalogue_last_good(struct dc_catalogue *c, struct dc_backup *b,
                           const struct dc_backup **ret, struct dc_err *err);

/*
 * Returns whether a backup of the same schedule before b contains the volume. The markers of
 * that schedule must have been read.
 */
bool dc_catalogue_has_earlier_copy(const struct dc_catalogue *c, const struct dc_backup *b,
                                   const char *volume);
