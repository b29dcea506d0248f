// SPDX-License-Identifier: Apache-2.0
/* source/backup/request_plan.c - groups the runs of a backup chain into range requests. */
#include "source/backup/request_plan.h"

#include "base/num.h"

/*
 * Reading through a gap of this size is cheaper than a new request. Together, the gaps of a
 * request may take this plus a quarter of its useful bytes.
 */
#define READ_THROUGH (128 * DC_KIB)

static struct planned_piece *get_piece(struct request_plan *p, uint64_t number)
{
    return &p->pieces[number % PLAN_PIECES_MAX];
}

static void queue_pieces(struct request_plan *p, uint64_t at, uint64_t window_bytes)
{
    struct dc_age_range *rest = &p->run.stored;

    while (!p->has_ended && p->end - p->first < PLAN_PIECES_MAX) {
        if (rest->at == rest->end) {
            p->has_ended = !chain_take_run(&p->cursor, &p->run);
            continue;
        }
        const uint64_t len =
            DC_MIN(rest->end - rest->at, DC_MIN(p->request_bytes, window_bytes / 2));
        if (p->queued_bytes + len > at + window_bytes)
            return;
        *get_piece(p, p->end++) = (struct planned_piece){.at = p->queued_bytes,
                                                         .off = rest->at,
                                                         .len = (uint32_t)len,
                                                         .object = p->run.object};
        p->queued_bytes += len;
        rest->at += len;
    }
}

/* Extends the range to a piece, if that is worthwhile. `*skipped` is the size of its gaps. */
static bool extend_range(const struct request_plan *p, const struct planned_piece *piece,
                         struct planned_range *r, uint64_t *skipped)
{
    const uint64_t from = DC_MIN(r->from, piece->off),
                   to = DC_MAX(r->to, piece->off + piece->len);
    const uint64_t gap = to - from - DC_MIN(to - from, r->to - r->from + piece->len);
    const uint64_t gaps = *skipped + gap;

    if (to - from > DC_MAX(p->request_bytes, r->to - r->from) || gap > READ_THROUGH ||
        gaps > READ_THROUGH + (to - from - gaps) / 4)
        return false;
    r->from = from;
    r->to = to;
    *skipped = gaps;
    return true;
}

/*
 * A small piece waits until it is in the first half of the window. Otherwise each one would be
 * requested as soon as it is queued, without its neighbours.
 */
static bool is_request_due(const struct request_plan *p, const struct planned_piece *piece,
                           uint64_t at, uint64_t window_bytes)
{
    return p->has_ended || piece->len > p->request_bytes / 2 ||
           (piece->at <= at + window_bytes / 2 &&
            p->unrequested - p->first <= PLAN_PIECES_MAX / 2);
}

bool request_plan_take(struct request_plan *p, uint64_t at, uint64_t window_bytes,
                       struct planned_range *ret)
{
    uint64_t skipped = 0;

    queue_pieces(p, at, window_bytes);
    while (p->unrequested < p->end && get_piece(p, p->unrequested)->is_requested)
        p->unrequested++;
    const struct planned_piece *first = get_piece(p, p->unrequested);
    if (p->unrequested == p->end || !is_request_due(p, first, at, window_bytes))
        return false;
    *ret = (struct planned_range){first->object, first->off, first->off + first->len, NULL};
    for (uint64_t i = p->unrequested; i < p->end; i++) {
        struct planned_piece *piece = get_piece(p, i);

        if (piece->is_requested || piece->object != ret->object ||
            !extend_range(p, piece, ret, &skipped))
            continue;
        piece->is_requested = true;
        piece->next = ret->pieces;
        ret->pieces = piece;
    }
    return true;
}

const struct planned_piece *request_plan_advance(struct request_plan *p, uint64_t at)
{
    while (p->first < p->end && get_piece(p, p->first)->at + get_piece(p, p->first)->len <= at)
        p->first++;
    p->unrequested = DC_MAX(p->unrequested, p->first);
    return p->first < p->end ? get_piece(p, p->first) : NULL;
}
