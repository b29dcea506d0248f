// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/containers/due_queue.h - a priority queue ordered by due time, and FIFO for equal
 * times.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* A queue node, embedded in the queued item. Zero-initialise it. */
struct dc_due {
    uint64_t ms, serial;
    size_t place; /* 1-based heap index, or 0 if not queued. */
};

/* The queue. A zeroed struct is an empty queue. */
struct dc_due_queue {
    struct dc_due **heap;
    size_t n, room;
    uint64_t serial;
};

/* Insert the item, or change its due time if it is already queued. */
void dc_due_set(struct dc_due_queue *q, struct dc_due *item, uint64_t ms);
/* Remove the item if it is queued. */
void dc_due_remove(struct dc_due_queue *q, struct dc_due *item);
/* Return the earliest item, or NULL if the queue is empty. */
struct dc_due *dc_due_first(const struct dc_due_queue *q);
void dc_due_done(struct dc_due_queue *q);
