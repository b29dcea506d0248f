// SPDX-License-Identifier: Apache-2.0
/*
 * catalogue/adoption.h - determines which backups a schedule owns, and adopts others by
 * rewriting their ownership markers.
 *
 * If the previous owner comes back, it will not delete adopted backups, and so cannot break a
 * chain that the new owner has continued.
 */
#pragma once

#include "catalogue/retention_decision.h"

/* A pseudo-owner that matches backups without a marker, as written by version 0.1.0. */
#define DC_OWNER_UNMARKED "unmarked"

/* Describes an owner and the backups it wants to adopt. Strings are borrowed and never NULL. */
struct dc_adoption {
    const char *owner, *owner_name;
    const char *schedule; /* Only consider backups named after this schedule. */
    struct dc_names from;
    /*
     * The backups that the caller has on record as its own. They count as owned unless their
     * ownership marker specifies another owner.
     */
    struct dc_names listed;
};

/*
 * Sets `is_ours` from the markers read so far, and adopts the requested backups. Adoption
 * requires all backups to have been read, and skips any that another owner's backup depends on.
 * Safe to repeat after a failure.
 */
int dc_catalogue_adopt(struct dc_catalogue *c, const struct dc_adoption *wanted,
                       struct dc_err *err);

/*
 * Returns whether b is incremental, or whether b or a later owned backup depends on an owned
 * backup older than b.
 */
bool dc_catalogue_is_mid_chain(const struct dc_catalogue *c, const struct dc_backup *b);
