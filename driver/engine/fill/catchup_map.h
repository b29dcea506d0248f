// SPDX-License-Identifier: Apache-2.0
/*
 * fill/catchup_map.h - tracks the ranges that a follower of a shared download has missed and
 * must copy from the leader's target. No I/O.
 *
 * The map uses the same granules (fixed-size chunks) as the leader's written map. A granule is
 * copied whole, and only after the leader has written all of it, so its content is final.
 * Granules that the follower wrote in an earlier run are not written again.
 */
#pragma once
#include "fill/written_map.h"

struct catchup_map {
    size_t n; /* Number of granules, or 0 if the map is not open. */
    uint32_t granule;
    size_t left;    /* Granules still to be copied. */
    size_t ready;   /* Granules that can be copied right now. */
    uint8_t *state; /* One `enum catchup_state` per granule. */
};

/*
 * Creates the map. Every granule that the leader has started to write (`c`) counts as missed,
 * unless the follower already has it (`own`).
 */
int catchup_open(const struct written_map *c, const struct written_map *own,
                 struct catchup_map *ret, struct dc_err *err);
void catchup_close(struct catchup_map *m); /* Accepts a zeroed struct. */

/* Marks a range as missed. */
void catchup_mark_missed(struct catchup_map *m, uint64_t off, uint64_t len);
/* Returns true if the follower's target already contains the whole range. */
bool catchup_has(const struct catchup_map *m, uint64_t off, uint64_t len);
/*
 * Adds to `own` the granules before image offset `end` that both fills have completely written.
 * No write may be in flight.
 */
void catchup_record_written(struct catchup_map *m, const struct written_map *c, uint64_t end,
                            struct written_map *own);
/*
 * Call when the leader's writes have completed. Marks missed granules as ready to copy: the
 * complete ones, or every one if `all` is set.
 */
void catchup_mark_ready(struct catchup_map *m, const struct written_map *c, bool all);
/*
 * Claims the first range at or after `from` that is ready to copy. Returns false if there is
 * none.
 */
bool catchup_take(struct catchup_map *m, uint64_t from, uint64_t *ret_off, uint64_t *ret_len);
/* Marks all ranges returned by catchup_take() as copied. */
void catchup_mark_copied(struct catchup_map *m);
