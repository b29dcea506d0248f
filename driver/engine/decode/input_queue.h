// SPDX-License-Identifier: Apache-2.0
/*
 * decode/input_queue.h - queues input between an upstream stage and a decoder.
 *
 * Each buffer is idle, lent upstream, or full and queued. The event loop's thread fills the
 * queue and the decoder drains it, synchronized by the monitor.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "base/system/thread.h"
#include "decant/stage.h"

struct input_queue {
    struct dc_stage *up;
    /*
     * Protects the fields below and the decoder's shared state. Never held while processing
     * data.
     */
    struct dc_monitor monitor;
    uint8_t *bytes; /* Memory for all buffers. */
    size_t size;    /* Size of one buffer. */
    uint8_t **idle;
    struct input_queue_piece {
        const uint8_t *data;
        size_t len, used;
        uint8_t *buf;
    } * queue; /* Ring with `n` entries. */
    unsigned n, n_idle, at, len;
    bool keep;  /* Upstream may keep the buffers. */
    bool ended; /* Upstream has ended. */
};

/*
 * Allocates buffers from a small share of `memory`, and stores their total size in
 * `*ret_taken`.
 */
int input_queue_init(struct input_queue *f, struct dc_stage *up, uint64_t memory,
                     uint64_t *ret_taken, struct dc_err *err);
/* Discards the queued input. Call after a seek upstream, with the lock held. */
void input_queue_reset(struct input_queue *f);
void input_queue_done(struct input_queue *f); /* Accepts a zeroed struct. */

/*
 * Pulls from upstream into the idle buffers. Call on the event loop's thread, without the lock.
 * Returns DC_PULL_SPAN if it ran out of buffers, and otherwise upstream's status.
 */
enum dc_pull input_queue_fill(struct input_queue *f, struct dc_err *err);

/* Returns the oldest queued input without consuming it, or NULL. The lock must be held. */
const struct input_queue_piece *input_queue_front(const struct input_queue *f);
/* Consumes `n` bytes of the oldest input. Returns true if that freed its buffer. */
bool input_queue_consume(struct input_queue *f, size_t n);
/* Returns true if no input will follow the front buffer. The lock must be held. */
bool input_queue_is_last(const struct input_queue *f);
