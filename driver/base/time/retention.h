// SPDX-License-Identifier: Apache-2.0
/*
 * base/time/retention.h - which snapshots or backups of a series stay. Pure.
 *
 * Of a day, week, month or year the first complete one stays. That is known when it is taken, so it can be stored as a whole,
 * and no later one takes its place. Only periods that have one count: nothing expires while no new ones come.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/time/time_zone.h"

/* A week begins on Monday. */
enum dc_period { DC_DAILY, DC_WEEKLY, DC_MONTHLY, DC_YEARLY, DC_PERIODS };

/* All zeros: all stay. */
struct dc_retention {
    size_t last;                /* so many of the latest; at least 1 if there is another rule */
    size_t periods[DC_PERIODS]; /* one of each of so many of the latest periods               */
    const struct dc_zone *zone; /* in which they begin; NULL: UTC                             */
};

/* Why one stays. */
enum {
    DC_KEPT_DAILY = 1 << DC_DAILY,
    DC_KEPT_WEEKLY = 1 << DC_WEEKLY,
    DC_KEPT_MONTHLY = 1 << DC_MONTHLY,
    DC_KEPT_YEARLY = 1 << DC_YEARLY,
    DC_KEPT_LAST = 1 << 4,
    DC_KEPT_HELD = 1 << 5,
    DC_KEPT_PINNED = 1 << 6,
    DC_KEPT_NEEDED = 1 << 7, /* one that stays uses its blocks */
};
#define DC_KEPT_REASONS 8

struct dc_retained {
    int64_t time_s; /* since 1970; 0: unknown, and it stands for no period */
    /* It lacks something. It stays while it is among the `last` latest of all, and never pushes out a complete one. */
    bool partial;
    bool
        doubtful; /* it may be damaged: it stays as long as a good one would, and pushes out none */
    bool held;     /* by a person */
    bool pinned;   /* for a reason of the caller's, such as the last copy of a claim */
    size_t base;   /* it uses the blocks of the one so many places before it; 0: of none */
    unsigned kept; /* the result: DC_KEPT_*; 0: it may go */
};

/* False: all stay. */
bool dc_retention_has_rule(const struct dc_retention *r);
/*
 * Sets kept of each. series has the oldest first. Delete the latest first: what is left can always be restored then, and
 * gives the same result.
 */
void dc_retention_apply(const struct dc_retention *r, struct dc_retained *series, size_t n);
/* Whether the next one, of time_s, will outlive so many of those before it that it should not use their blocks. */
bool dc_retention_wants_whole(const struct dc_retention *r, const struct dc_retained *series,
                              size_t n, int64_t time_s);

/* "daily", "weekly", "monthly", "yearly", "last", "held", "pinned", "needed": of the bit 1 << reason. */
const char *dc_retention_reason(unsigned reason);
/* The time that ends a name such as "db-20260131-020000", which is UTC; 0: it has none. */
int64_t dc_retention_time_of(const char *name);
