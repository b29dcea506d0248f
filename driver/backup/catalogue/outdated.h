// SPDX-License-Identifier: Apache-2.0
/*
 * catalogue/outdated.h - which backups may go, for schedules and for decant backups prune.
 *
 * The decision is pure, and rests on a catalogue that has just been read (I19). Whatever is not
 * known counts for keeping.
 */
#pragma once

#include "base/time/retention.h"
#include "catalogue/catalogue.h"

struct dc_names {
    const char *const *item;
    size_t n;
};

bool dc_names_have(struct dc_names names, const char *name); /* never "" */

struct dc_keeping {
    struct dc_retention rules;
    struct dc_names volumes_to_forget; /* whose last copy may go */
    struct dc_names keys_to_forget; /* or names of backups: these may go without being opened */
    struct dc_names in_use;         /* backups that are being read or written */
    /*
     * The owner itself asks. It knows that it writes no other folder, and it keeps a chain
     * without gaps, since the length tells when the next full backup is due.
     */
    bool is_owner;
    int64_t now_s;
};

/* Sets `kept` and `periods` of each backup. Those that have is_ours are read. */
int dc_outdated_decide(const struct dc_keeping *k, struct dc_catalogue *c, struct dc_err *err);

/* Whether nothing is known against it, so that it can take the place of another one. */
bool dc_outdated_is_sound(const struct dc_catalogue *c, const struct dc_backup *b);
/* Its volumes that no later sound backup of ours continues: a new array. NULL: out of memory. */
json_t *dc_outdated_last_copies(const struct dc_catalogue *c, const struct dc_backup *b);

#define DC_OUTDATED_NEEDED "needed by a later one"
/*
 * Whether a backup that is not GONE needs b. The store may refuse to delete any of them, so
 * this is asked before each deletion, from the latest backup to the oldest.
 */
bool dc_outdated_is_needed(const struct dc_keeping *k, const struct dc_catalogue *c,
                           const struct dc_backup *b);
