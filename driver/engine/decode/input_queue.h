// SPDX-License-Identifier: Apache-2.0
/*
 * decode/input_queue.h - compressed bytes between the stage above and the one that unpacks them.
 *
 * A few buffers: idle, borrowed by the stage above, or full and in the queue. The loop's thread fills
 * the queue, whoever unpacks uses it up; its monitor stands between the two.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "base/system/thread.h"
#include "decant/stage.h"

struct input_queue {
    struct dc_stage *up;
    struct dc_monitor
        monitor;    /* of all below, and of the decoder's own; held for counting alone */
    uint8_t *bytes; /* all buffers */
    size_t size;    /* of one, bytes */
    uint8_t **idle;
    struct input_queue_piece {
        const uint8_t *data;
        size_t len, used;
        uint8_t *buf;
    } * queue; /* a ring of n */
    unsigned n, n_idle, at, len;
    bool keep;  /* may be kept */
    bool ended; /* nothing is added any more */
};

/* Some of memory bytes. *ret_taken: how many. */
int input_queue_init(struct input_queue *f, struct dc_stage *up, uint64_t memory,
                     uint64_t *ret_taken, struct dc_err *err);
void input_queue_done(struct input_queue *f); /* also when it was never made */

/*
 * The loop's thread, without the lock: pull until all buffers are borrowed or full. WAIT: the stage
 * above will wake; SPAN: it would take more buffers; END; FAIL.
 */
enum dc_pull input_queue_fill(struct input_queue *f, struct dc_err *err);

/* With the lock: the oldest bytes, NULL: none; what input_queue_use() says is used goes. */
const struct input_queue_piece *input_queue_front(const struct input_queue *f);
/* True: a buffer is idle again. */
bool input_queue_use(struct input_queue *f, size_t n);
/* With the lock: behind the front piece (or at all, when there is none) comes nothing. */
bool input_queue_is_last(const struct input_queue *f);
