// SPDX-License-Identifier: Apache-2.0
/* fill/checkpoint.h - what a fill tells its journal, and what it believes of it. */
#pragma once
#include "fill/journal.h"
#include "fill/written_map.h"

struct dc_fill;

struct checkpoint {
    struct written_map written; /* n 0: none is kept                                       */
    uint64_t resumed;           /* bytes that an earlier run has left                      */
    bool restarted;             /* the source has changed since then                       */
    bool saved;                 /* there is a journal file                                 */
    uint64_t next_ns;           /* of a follower: not before then is it written again      */
    char target[256];           /* its name in the journal                                 */
};

/* What does a journal say? Before the target is opened, and after. */
int checkpoint_load(struct dc_fill *f, struct journal *ret, bool *ret_found,
                    struct dc_err *err);
int checkpoint_take(struct dc_fill *f, const struct journal *j, struct dc_err *err);
/* All that `written` has is durable. */
int checkpoint_save(struct dc_fill *f, struct dc_err *err);
