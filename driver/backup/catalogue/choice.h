// SPDX-License-Identifier: Apache-2.0
/*
 * catalogue/choice.h - which backup a claim or a drill gets.
 *
 * An earlier backup is never taken unasked in place of a bad one, and "none" needs proof: an
 * empty volume is backed up in its turn, and its backups push out the good ones.
 */
#pragma once

#include "catalogue/outdated.h"

/* Strings are borrowed, and not NULL. */
struct dc_backup_wish {
    const char *schedule, *volume;
    const char *up_to;  /* none that is later than this backup, if it is there */
    int64_t as_of_s;    /* none that is later than this time; 0: any */
    const char *chosen; /* by a user; "": none is */
    /* The workload's other restored volumes: for each, its name, a space and its lineage. */
    struct dc_names siblings;
    bool allows_none;
    bool has_stored; /* the schedule is known to have stored a backup */
};

/*
 * *ret NULL: no backup has ever had the volume. DC_PRECONDITION: a person has to decide, and
 * the message says what.
 */
int dc_catalogue_choose(struct dc_catalogue *c, const struct dc_backup_wish *w,
                        struct dc_backup **ret, struct dc_err *err);

/* After that: the latest finished one that the choice has considered; "": there is none. */
const char *dc_catalogue_latest(const struct dc_catalogue *c, const struct dc_backup_wish *w);

/* The last complete one of the same schedule before b, of which nothing bad is known; or NULL. */
int dc_catalogue_last_good(struct dc_catalogue *c, struct dc_backup *b,
                           const struct dc_backup **ret, struct dc_err *err);
