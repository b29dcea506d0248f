// SPDX-License-Identifier: Apache-2.0
/*
 * catalogue/adoption.h - which backups are a schedule's own, and how it takes over others: the
 * mark of each folder gets its name.
 *
 * The earlier owner, should it come back, then deletes none of them, and so breaks no chain
 * that the new one has continued.
 */
#pragma once

#include "catalogue/outdated.h"

/* In place of an owner: folders without a mark, as version 0.1.0 has stored them. */
#define DC_OWNER_UNMARKED "unmarked"

/* Strings are borrowed, and not NULL. */
struct dc_adoption {
    const char *owner, *owner_name;
    const char *schedule; /* only folders that are named as its snapshots are */
    struct dc_names from;
    struct dc_names listed; /* folders that are the owner's unless their mark names another */
};

/*
 * Sets is_ours by the marks that are read; to take any over, all backups have to be read. May
 * be repeated after any failure. One that a backup of somebody else needs is left alone.
 */
int dc_catalogue_adopt(struct dc_catalogue *c, const struct dc_adoption *wanted,
                       struct dc_err *err);

/* Whether it or a later one of ours builds on one of ours before it. */
bool dc_catalogue_continues(const struct dc_catalogue *c, const struct dc_backup *b);
