// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/containers/due_queue.c - a binary heap, because short waits are constantly added and
 * removed among thousands of long ones.
 */
#include "runtime/containers/due_queue.h"

#include <stdlib.h>

#include "base/system/required_memory.h"

static bool is_before(const struct dc_due *a, const struct dc_due *b)
{
    return a->ms != b->ms ? a->ms < b->ms : a->serial < b->serial;
}

static void put_at(struct dc_due_queue *q, struct dc_due *item, size_t place)
{
    q->heap[place] = item;
    item->place = place;
}

/* Sift the item up or down from the vacant heap position `place`. */
static void sift_item(struct dc_due_queue *q, struct dc_due *item, size_t place)
{
    for (; place > 1 && is_before(item, q->heap[place / 2]); place /= 2)
        put_at(q, q->heap[place / 2], place);
    for (size_t child; (child = 2 * place) <= q->n; place = child) {
        if (child < q->n && is_before(q->heap[child + 1], q->heap[child]))
            child++;
        if (!is_before(q->heap[child], item))
            break;
        put_at(q, q->heap[child], place);
    }
    put_at(q, item, place);
}

void dc_due_set(struct dc_due_queue *q, struct dc_due *item, uint64_t ms)
{
    if (!item->place && q->n == q->room) {
        q->room = 2 * q->room + 2;
        q->heap = dc_xreallocarray(q->heap, q->room + 1, sizeof(struct dc_due *));
    }
    item->ms = ms;
    item->serial = q->serial++;
    sift_item(q, item, item->place ? item->place : ++q->n);
}

void dc_due_remove(struct dc_due_queue *q, struct dc_due *item)
{
    if (!item->place)
        return;

    struct dc_due *last = q->heap[q->n--];
    if (last != item)
        sift_item(q, last, item->place);
    item->place = 0;
}

struct dc_due *dc_due_first(const struct dc_due_queue *q)
{
    return q->n > 0 ? q->heap[1] : NULL;
}

void dc_due_done(struct dc_due_queue *q)
{
    free(q->heap);
    *q = (struct dc_due_queue){0};
}
