// SPDX-License-Identifier: Apache-2.0
/*
 * decode/input_queue.h - compressed bytes between the stage above and the one that unpacks them.
 *
 * A few buffers: idle, lent to the stage above, or full and in the queue. The loop's thread fills
 * the queue, whoever unpacks uses it up; its monitor stands between the two.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "base/thread.h"
#include "decant/stage.h"

struct feed {
    struct dc_stage *up;
    struct dc_monitor
        monitor;    /* of all below, and of the decoder's own; held for counting alone */
    uint8_t *bytes; /* all buffers */
    size_t size;    /* of one, bytes */
    uint8_t **idle;
    struct feed_piece {
        const uint8_t *data;
        size_t len, used;
        uint8_t *buf;
    } * queue; /* a ring of n */
    unsigned n, n_idle, at, len;
    bool keep;  /* may be kept */
    bool ended; /* nothing is added any more */
};

/* Some of memory bytes. *ret_taken: how many. */
int feed_init(struct feed *f, struct dc_stage *up, uint64_t memory, uint64_t *ret_taken,
              struct dc_err *err);
void feed_done(struct feed *f); /* also when it was never made */

/*
 * The loop's thread, without the lock: pull until all buffers are lent or full. WAIT: the stage
 * above will wake; SPAN: it would take more buffers; END; FAIL.
 */
enum dc_pull feed_fill(struct feed *f, struct dc_err *err);

/* With the lock: the oldest bytes, NULL: none; what feed_use() says is used goes. */
const struct feed_piece *feed_front(const struct feed *f);
/* True: a buffer is idle again. */
bool feed_use(struct feed *f, size_t n);
/* With the lock: behind the front piece (or at all, when there is none) comes nothing. */
bool feed_is_last(const struct feed *f);
