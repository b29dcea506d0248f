// SPDX-License-Identifier: Apache-2.0
/*
 * files/md5_batch.h - threads bring their buffers together, and one of them computes all MD5s at once.
 *
 * That takes a third of the processor time, which is what a small machine lacks.
 */
#pragma once
#include "base/digest.h"
#include "base/md5_lanes.h"
#include "base/thread.h"

/* Below this, waiting for others costs more than it saves. */
#define MD5_BATCH_LEAST (32 * 1024)

struct md5_batch {
    struct dc_monitor monitor; /* of all below */
    struct md5_member {
        struct dc_digest_part part;
        enum { MD5_AWAY, MD5_WAITS, MD5_RUNS } state;
        uint64_t left_ns; /* when its last part was done */
    } members[DC_MD5_LANES];
};

void md5_batch_init(struct md5_batch *b);
void md5_batch_done(struct md5_batch *b);
/* Returns when the part is added. member: of the calling thread alone, below DC_MD5_LANES. */
void md5_batch_add(struct md5_batch *b, unsigned member, struct dc_digest_part part);
