// SPDX-License-Identifier: Apache-2.0
/*
 * base/time/retention.h - decides which snapshots or backups of a series to keep. Does no I/O.
 *
 * The first complete backup of a day, week, month or year represents that period. This is known
 * when the backup is taken, so it can be a full backup, and no later one replaces it. Only
 * periods that have a backup count, so nothing expires while no new backups are made.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/time/time_zone.h"

/* A week begins on Monday. */
enum dc_period { DC_DAILY, DC_WEEKLY, DC_MONTHLY, DC_YEARLY, DC_PERIODS };

/* A retention policy. A zeroed policy keeps everything. */
struct dc_retention {
    /* Number of most recent backups to keep. Treated as at least 1 if any period is set. */
    size_t last;
    /* Number of daily, weekly, monthly and yearly backups to keep. */
    size_t periods[DC_PERIODS];
    const struct dc_zone *zone; /* Time zone for period boundaries, or NULL for UTC. */
};

/* Reasons for keeping a backup. */
enum {
    DC_KEPT_DAILY = 1 << DC_DAILY,
    DC_KEPT_WEEKLY = 1 << DC_WEEKLY,
    DC_KEPT_MONTHLY = 1 << DC_MONTHLY,
    DC_KEPT_YEARLY = 1 << DC_YEARLY,
    DC_KEPT_LAST = 1 << 4,
    DC_KEPT_HELD = 1 << 5,
    DC_KEPT_PINNED = 1 << 6,
    DC_KEPT_NEEDED = 1 << 7, /* A kept incremental backup depends on this one. */
};
#define DC_KEPT_REASONS 8

struct dc_retained {
    /* Unix time, or 0 if unknown, in which case the backup represents no period. */
    int64_t time_s;
    /*
     * The backup is incomplete. It is kept while it is among the `last` most recent, and never
     * displaces a complete backup.
     */
    bool partial;
    /*
     * The backup may be damaged. It is kept as long as a good one would be, but displaces no
     * other.
     */
    bool maybe_damaged;
    /*
     * The backup has a loss that its user has not accepted. The rules are applied once to all
     * backups and once without the degraded ones, and both results are kept. A degraded backup
     * therefore never displaces a good one, and a series of degraded ones still expires.
     */
    bool degraded;
    bool held;   /* A user has put the backup on hold. */
    bool pinned; /* The caller needs the backup, for example as the last copy of a PVC. */
    /* Distance back in the series to this backup's base, or 0 for a full backup. */
    size_t base;
    unsigned kept; /* Output: DC_KEPT_* flags, or 0 if the backup may be deleted. */
};

/* Returns false if the policy is empty and so keeps everything. */
bool dc_retention_has_rule(const struct dc_retention *r);
/*
 * Sets `kept` for each entry of series, which is sorted oldest first. Delete expired backups
 * newest first: after an interruption, the rest can then still be restored and lead to the same
 * decisions.
 */
void dc_retention_apply(const struct dc_retention *r, struct dc_retained *series, size_t n);
/*
 * Returns whether the next backup, taken at time_s, should be a full one because it will
 * outlive many of its predecessors.
 */
bool dc_retention_needs_full_backup(const struct dc_retention *r,
                                    const struct dc_retained *series, size_t n, int64_t time_s);

/* Returns the name of the DC_KEPT_* flag 1 << reason, such as "daily" or "held". */
const char *dc_retention_reason(unsigned reason);
/*
 * Parses the UTC timestamp at the end of a name such as "db-20260131-020000". Returns 0 if
 * there is none.
 */
int64_t dc_retention_parse_name_time(const char *name);
