// SPDX-License-Identifier: Apache-2.0
/*
 * format/image_read_direct.c - reading where the stage above keeps buffers.
 *
 * Each piece of the window is lent in its turn: data and gaps in buffers of the puller, the bytes
 * of compressed clusters in the memory of their task. Above they are filled in that order. Once
 * all of the window is lent, idle buffers bring back those that are still kept; a seek or the END
 * frees the idle ones.
 */
#include <assert.h>
#include <string.h>

#include "base/num.h"
#include "format/image_read.h"

static void direct_push(struct image_read *f, const struct image_lend *l)
{
    assert(f->lent < f->lends_max);
    f->lends[(f->first + f->lent++) % f->lends_max] = *l;
    f->real += l->kind != LEND_IDLE && l->kind != LEND_MARK;
}

static struct image_lend direct_pop(struct image_read *f)
{
    struct image_lend l = f->lends[f->first];

    f->first = (f->first + 1) % f->lends_max;
    f->lent--;
    f->real -= l.kind != LEND_IDLE && l.kind != LEND_MARK;
    return l;
}

/* Nothing is to come any more: what is kept above is ours again. */
static void direct_reclaim(struct image_read *f, struct image_turn *t)
{
    while (f->lent > 0) {
        struct image_lend l = direct_pop(f);

        assert(l.kind == LEND_IDLE);
        image_buffer_back(f, t, l.whole);
    }
}

/* Lend the puller's buffer, of which len bytes are to be filled. */
static enum dc_pull choose_buffer(struct image_read *f, struct image_turn *t, uint64_t len,
                                  struct image_lend *l)
{
    if (!image_buffer_take(f, t, &l->whole))
        return image_wait(f, t, !f->up_waits);
    l->at = l->whole.buf;
    l->len = (size_t)DC_MIN(len, (uint64_t)l->whole.cap);
    return DC_PULL_SPAN;
}

/* The window is lent. END: and all of it is back. */
static enum dc_pull choose_idle(struct image_read *f, struct image_turn *t,
                                struct image_lend *l)
{
    if (f->real == 0 && (!f->ways.whole || f->ended)) {
        direct_reclaim(f, t);
        f->window = false;
        return DC_PULL_END;
    }
    l->kind = LEND_IDLE;
    return choose_buffer(f, t, UINT64_MAX, l);
}

/* The next bytes of the batch. END: it has none of its own. */
static enum dc_pull choose_batch(struct image_read *f, struct image_lend *l)
{
    struct image_task *task = f->filling;
    size_t left = task->len - f->filled;

    l->task = task;
    if (left == 0) {
        l->kind = LEND_MARK;
        f->filling = NULL;
        if (f->real > 0)
            direct_push(f, l);
        else
            image_batch_end(f, task);
        return DC_PULL_END;
    }
    l->kind = LEND_PACKED;
    l->at = task->in + task->shared + f->filled;
    l->len = DC_MIN(left, f->cap);
    l->last = l->len == left;
    return DC_PULL_SPAN;
}

/* What to lend next, and for DATA and GAP the piece that it is of. SPAN: *l is set. */
static enum dc_pull choose_next(struct image_read *f, struct image_turn *t,
                                struct image_lend *l, struct image_piece *p, struct dc_err *err)
{
    if (!f->filling) {
        if (f->breaking || !image_route_piece(&f->route, &f->limits, p))
            return choose_idle(f, t, l);
        if (p->kind != IMAGE_PIECE_PACKED) {
            l->kind = p->kind == IMAGE_PIECE_DATA ? LEND_DATA : LEND_GAP;
            l->guest = p->guest;
            return choose_buffer(f, t, p->len, l);
        }
        enum dc_pull got = image_batch_begin(f, t, p, err);
        if (got != DC_PULL_SPAN)
            return got;
    }
    return choose_batch(f, l);
}

static void direct_commit(struct image_read *f, const struct image_lend *l,
                          const struct image_piece *p)
{
    direct_push(f, l);
    if (l->kind == LEND_PACKED) {
        f->filled += l->len;
        if (l->last)
            f->filling = NULL;
    } else if (l->kind != LEND_IDLE) {
        image_route_take(&f->route, p, l->len);
    }
}

/* The oldest lent buffer has come back filled. */
static enum dc_pull direct_complete(struct image_read *f, struct image_turn *t,
                                    struct dc_span *s, struct dc_err *err)
{
    struct image_lend l = direct_pop(f);

    if (s->buf != l.at || (l.kind == LEND_IDLE && !f->breaking)) {
        (void)dc_fail(err, DC_INTERNAL, 0, "%s gave back a buffer out of turn",
                      f->st.up->ops->name);
        return DC_PULL_FAIL;
    }
    if (s->len != l.len && l.kind != LEND_IDLE)
        return image_cut_off(f, err);
    if (l.kind == LEND_GAP || l.kind == LEND_IDLE) {
        image_buffer_back(f, t, l.whole);
        return DC_PULL_END;
    }
    if (l.kind == LEND_DATA) {
        s->off = l.guest;
        s->cap = l.whole.cap;
        return image_give(f, t, s);
    }
    if (s->kind == DC_SPAN_ZERO)
        memset(l.at, 0, l.len);
    if (l.last)
        image_batch_end(f, l.task);
    while (f->lent > 0 && f->lends[f->first].kind == LEND_MARK)
        image_batch_end(f, direct_pop(f).task);
    return DC_PULL_END;
}

enum dc_pull image_direct_step(struct image_read *f, struct image_turn *t, struct dc_err *err)
{
    struct image_lend l = {0};
    struct image_piece p = {0};
    enum dc_pull got = choose_next(f, t, &l, &p, err);

    if (got != DC_PULL_SPAN)
        return got;
    struct dc_span s = {.buf = l.at, .cap = l.len, .keep = true};
    got = dc_stage_pull(f->st.up, &s, err);
    f->up_waits = got == DC_PULL_WAIT;
    if (got == DC_PULL_SPAN) {
        direct_commit(f, &l, &p);
        return direct_complete(f, t, &s, err);
    }
    if (got == DC_PULL_WAIT && !s.buf) {
        direct_commit(f, &l, &p);
        return DC_PULL_END; /* it may keep one more */
    }
    if (l.kind != LEND_PACKED)
        image_buffer_back(f, t, l.whole);
    if (got == DC_PULL_WAIT)
        return image_wait(f, t, false);
    if (got == DC_PULL_FAIL)
        return got;
    if (f->real > 0 || l.kind != LEND_IDLE)
        return image_cut_off(f, err);
    f->ended = true;
    return DC_PULL_END;
}
