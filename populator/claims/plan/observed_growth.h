// SPDX-License-Identifier: Apache-2.0
/*
 * plan/observed_growth.h - the part of observed.h about a PV that is larger than its PVC
 * requests. See plan_enlarge.c.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

/* The size of a temporary PVC, and how many smaller ones have run out of space before it. */
struct dc_growth {
    uint64_t bytes;
    unsigned count;
};

struct dc_obs_growth {
    /* The PVC gets files from a backup, or is a copy whose size Decant chose. */
    bool is_allowed;
    /* The PVC clones a DataSource, so its PV gets the size of the current version. */
    bool follows_source;
    /* How many temporary PVCs have run out of space before the current one. */
    unsigned count;
    /* What was decided when the last attempt ran out of space, or zeros. */
    struct dc_growth next;
    /* What the source's files were measured to take, or 0. */
    uint64_t source_bytes, source_inodes;
    /* The largest PV that the quotas allow, and at least the request. 0 while unknown. */
    uint64_t max_bytes;
};
