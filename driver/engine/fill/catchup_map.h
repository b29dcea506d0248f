// SPDX-License-Identifier: Apache-2.0
/*
 * fill/catchup_map.h - what of an image a fill that joined another has not been given, and is to copy
 * from the other one's target. Pure.
 *
 * In the granules of the other one's map. A granule is copied as a whole, and not before it is
 * there as a whole: its bytes are final then, whoever else writes some of them. What an earlier run
 * has left is neither given nor copied again.
 */
#pragma once
#include "fill/written_map.h"

struct catchup_map {
    size_t n; /* granules; 0: not open */
    uint32_t granule;
    size_t left;    /* not copied yet               */
    size_t ready;   /* of these, to be copied now   */
    uint8_t *state; /* enum catchup_state, of each   */
};

/* All of which any byte has been put already, but for what the joining one has (own). */
int catchup_open(const struct written_map *c, const struct written_map *own,
                 struct catchup_map *ret, struct dc_err *err);
void catchup_close(struct catchup_map *m); /* a zeroed one is allowed */

/* These bytes have passed by as well. */
void catchup_add(struct catchup_map *m, uint64_t off, uint64_t len);
/* Has the joining one all of these bytes, and need not be given them? */
bool catchup_has(const struct catchup_map *m, uint64_t off, uint64_t len);
/* Nothing is in flight: what both have up to `end`, which is a byte of the image, becomes its own. */
void catchup_keep(struct catchup_map *m, const struct written_map *c, uint64_t end,
                  struct written_map *own);
/* What has been put is written now: all, or the granules that are there as a whole, can be copied. */
void catchup_settle(struct catchup_map *m, const struct written_map *c, bool all);
/* The first bytes from `from` on that can be copied, and are now being; false: none. */
bool catchup_take(struct catchup_map *m, uint64_t from, uint64_t *ret_off, uint64_t *ret_len);
/* All that was taken has been copied. */
void catchup_copied(struct catchup_map *m);
