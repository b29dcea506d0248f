// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/containers/due_queue.h - items by the time at which they are due; of equal ones, the
 * first that came is first.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Embedded by what is queued. Zero-initialise. */
struct dc_due {
    uint64_t ms, serial;
    size_t place; /* from 1; 0: not in the queue */
};

/* Zero-initialise. */
struct dc_due_queue {
    struct dc_due **heap;
    size_t n, room;
    uint64_t serial;
};

/* Room for n items, so that none of the others can fail. False: out of memory. */
bool dc_due_reserve(struct dc_due_queue *q, size_t n);
/* Adds or moves it. */
void dc_due_set(struct dc_due_queue *q, struct dc_due *item, uint64_t ms);
/* Also of one that is not in it. */
void dc_due_remove(struct dc_due_queue *q, struct dc_due *item);
/* NULL: it is empty. */
struct dc_due *dc_due_first(const struct dc_due_queue *q);
void dc_due_done(struct dc_due_queue *q);
