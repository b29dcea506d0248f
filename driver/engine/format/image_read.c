// SPDX-License-Identifier: Apache-2.0
/*
 * format/image_read.c - a share of an image as spans: zeros, clusters in the order of the
 * file, then blocks that are made of pieces.
 *
 * Plain clusters land in the puller's buffers. Compressed ones are read into tasks, which threads
 * unpack into the puller's buffers: those that are kept, or by way of a buffer of their own.
 */
#include "format/image_read.h"

#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"

enum { IN_BYTES = 512 * 1024 };

/* --- Unpacked clusters --- */

/* The next piece of what is unpacked and was not lent a buffer. */
static enum dc_pull give_copy(struct image_read *f, struct image_turn *t)
{
    struct image_task *task = f->giving;
    size_t left = task->out_len - f->given, room = (size_t)f->limits.data;

    if (t->used)
        return image_wait(f, t, true);
    t->span->kind = DC_SPAN_DATA;
    t->span->off = task->guest + f->given;
    t->span->len = DC_MIN(left, room);
    memcpy(t->span->buf, (const char *)task->out + f->given, (size_t)t->span->len);
    f->given += (size_t)t->span->len;
    if (f->given == task->out_len) {
        f->giving = NULL;
        image_pool_release(f->pool, task);
    }
    return DC_PULL_SPAN;
}

/* What is unpacked. END: nothing is. */
static enum dc_pull give_unpacked(struct image_read *f, struct image_turn *t,
                                  struct dc_err *err)
{
    if (f->giving)
        return give_copy(f, t);
    struct image_task *task = f->pool ? image_pool_done(f->pool) : NULL;
    if (!task)
        return DC_PULL_END;
    if (task->err.kind != DC_OK) {
        *err = task->err;
        return DC_PULL_FAIL;
    }
    if (task->own) {
        f->giving = task;
        f->given = 0;
        return give_copy(f, t);
    }
    const struct dc_span s = {.kind = DC_SPAN_DATA,
                              .off = task->guest,
                              .len = task->out_len,
                              .buf = task->out,
                              .cap = task->cap};
    image_pool_release(f->pool, task);
    return image_give(f, t, &s);
}

/* --- Reading where nothing is kept above --- */

/* Bytes of no interest: over the puller's buffer, which is not given back with them. */
static enum dc_pull plain_gap(struct image_read *f, struct image_turn *t,
                              const struct image_piece *p, struct dc_err *err)
{
    size_t want = (size_t)DC_MIN(p->len, (uint64_t)t->span->cap);
    struct dc_span s = {.buf = t->span->buf, .cap = want};
    enum dc_pull got = dc_stage_pull(f->st.up, &s, err);

    if (got == DC_PULL_END)
        return image_cut_off(f, err);
    if (got != DC_PULL_SPAN)
        return got;
    image_route_take(&f->route, p, s.len);
    return DC_PULL_END;
}

/* Whole blocks of a run; what is begun of the next one waits in carry. */
static enum dc_pull plain_data(struct image_read *f, struct image_turn *t,
                               const struct image_piece *p, struct dc_err *err)
{
    size_t had = f->carried, block = f->map->block;
    uint64_t room = f->limits.data - had;
    char *buf = t->span->buf;
    struct dc_span s = {.buf = buf + had, .cap = (size_t)DC_MIN(room, p->len)};
    enum dc_pull got = dc_stage_pull(f->st.up, &s, err);

    if (got == DC_PULL_END)
        return image_cut_off(f, err);
    if (got != DC_PULL_SPAN)
        return got;
    assert(s.len <= s.cap); /* sources tell of holes in pieces of the buffer */
    image_route_take(&f->route, p, s.len);
    if (s.kind == DC_SPAN_ZERO && had == 0 && (s.len % block == 0 || s.len == p->len)) {
        t->span->kind = DC_SPAN_ZERO;
        t->span->off = p->guest;
        t->span->len = s.len;
        return DC_PULL_SPAN;
    }
    if (s.kind == DC_SPAN_ZERO)
        memset(s.buf, 0, (size_t)s.len);
    memcpy(buf, f->carry, had);
    size_t have = had + (size_t)s.len;
    size_t out = s.len == p->len ? have : (size_t)dc_align_down(have, block);
    f->carried = have - out;
    memcpy(f->carry, buf + out, f->carried);
    if (out == 0)
        return DC_PULL_END;
    t->span->kind = DC_SPAN_DATA;
    t->span->off = p->guest - had;
    t->span->len = out;
    return DC_PULL_SPAN;
}

static enum dc_pull plain_batch(struct image_read *f, struct dc_err *err)
{
    struct image_task *task = f->filling;

    while (f->filled < task->len) {
        struct dc_span s = {.buf = task->in + task->shared + f->filled,
                            .cap = task->len - f->filled};
        enum dc_pull got = dc_stage_pull(f->st.up, &s, err);

        if (got == DC_PULL_END)
            return image_cut_off(f, err);
        if (got != DC_PULL_SPAN)
            return got;
        if (s.kind == DC_SPAN_ZERO)
            memset(s.buf, 0, (size_t)s.len);
        f->filled += (size_t)s.len;
    }
    f->filling = NULL;
    image_batch_end(f, task);
    return DC_PULL_END;
}

/* The window is read. Whole: what stands above wants to have answered END. */
static enum dc_pull plain_end(struct image_read *f, struct image_turn *t, struct dc_err *err)
{
    if (f->ways.whole) {
        struct dc_span s = {.buf = t->span->buf, .cap = t->span->cap};
        enum dc_pull got = dc_stage_pull(f->st.up, &s, err);

        if (got == DC_PULL_SPAN)
            (void)dc_fail(err, DC_CHANGED, 0,
                          "the %s image goes on behind its end at %" PRIu64 " bytes",
                          f->map->head.format->name, f->map->file_bytes);
        if (got != DC_PULL_END)
            return got == DC_PULL_WAIT ? got : DC_PULL_FAIL;
    }
    f->window = false;
    return DC_PULL_END;
}

static enum dc_pull plain_step(struct image_read *f, struct image_turn *t, struct dc_err *err)
{
    const struct image_limits limits = {UINT64_MAX, f->limits.out, f->limits.in};
    struct image_piece p = {0};
    enum dc_pull got;

    if (f->filling) {
        got = plain_batch(f, err);
        return got == DC_PULL_WAIT ? image_wait(f, t, false) : got;
    }
    bool more = image_route_piece(&f->route, &limits, &p);
    if (more && p.kind == IMAGE_PIECE_PACKED) {
        got = image_batch_begin(f, t, &p, err);
        return got == DC_PULL_SPAN ? DC_PULL_END : got;
    }
    if (t->used)
        return image_wait(f, t, true); /* the next one is read into */
    if (!more)
        return plain_end(f, t, err);
    return p.kind == IMAGE_PIECE_GAP ? plain_gap(f, t, &p, err) : plain_data(f, t, &p, err);
}

/* --- The stage --- */

/*
 * Whole: once the head has passed, which comes as it was looked at; and not where it could take a
 * seek to go on (see `breaking`).
 */
static bool can_pass_buffer(const struct image_read *f, const struct dc_span *span)
{
    return span->keep && f->st.up->keeps > 0 && f->carried == 0 && !f->filling &&
           (!f->ways.whole || (f->tasks == 0 && f->route.pos >= DC_IMAGE_HEAD_BYTES));
}

/* END: all runs are read and given. */
static enum dc_pull runs_pull(struct image_read *f, struct image_turn *t, struct dc_err *err)
{
    for (;;) {
        enum dc_pull got = give_unpacked(f, t, err);

        if (got != DC_PULL_END)
            return got;
        if (!f->window) {
            if (!image_route_window(&f->route))
                return f->pool && image_pool_busy(f->pool) ? image_wait(f, t, false)
                                                           : DC_PULL_END;
            if (!f->ways.whole && dc_stage_seek(f->st.up, f->route.pos,
                                                f->route.pos_end - f->route.pos, err) != 0)
                return DC_PULL_FAIL;
            f->window = true;
            f->lending = f->breaking = false;
        }
        f->lending = f->lending || can_pass_buffer(f, t->span);
        got = f->lending ? image_direct_step(f, t, err) : plain_step(f, t, err);
        if (got != DC_PULL_END)
            return got;
    }
}

static enum dc_pull mixed_pull(struct image_read *f, struct image_turn *t, struct dc_err *err)
{
    if (!f->part.rest || f->map->mixed == 0)
        return DC_PULL_END;
    if (t->used)
        return image_wait(f, t, true);
    if (!f->mixed && image_mixed_new(f->st.up, f->map, &f->mixed, err) != 0)
        return DC_PULL_FAIL;
    return image_mixed_pull(f->mixed, t->span, err);
}

static void limits_set(struct image_read *f, size_t cap)
{
    size_t cluster = f->map->head.cluster_bytes;

    assert(cap >= f->map->block);
    f->cap = cap;
    f->limits = (struct image_limits){
        .data = dc_align_down(cap, f->map->block),
        .out = cluster,
        .in = DC_MAX(2 * cluster, DC_MIN(cap, (size_t)IN_BYTES)),
    };
}

static enum dc_pull read_pull(struct dc_stage *st, struct dc_span *span, struct dc_err *err)
{
    struct image_read *f = (struct image_read *)st;
    struct image_turn t = {.span = span};

    if (f->cap == 0)
        limits_set(f, span->cap);
    assert(f->cap == span->cap); /* a puller keeps to one size of buffer */
    f->up_waits = false;         /* what it was asked before, it may have been woken for */
    if (f->phase == READ_ZEROS) {
        if (f->part.rest && f->zero < f->map->zeros) {
            const struct dc_image_run *run = &f->map->runs[f->zero++];

            span->kind = DC_SPAN_ZERO;
            span->off = run->guest;
            span->len = run->bytes;
            return DC_PULL_SPAN;
        }
        f->phase = READ_RUNS;
    }
    if (f->phase == READ_RUNS) {
        enum dc_pull got = runs_pull(f, &t, err);

        if (got != DC_PULL_END)
            return got;
        f->phase = READ_MIXED;
    }
    return mixed_pull(f, &t, err);
}

static void read_close(struct dc_stage *st)
{
    struct image_read *f = (struct image_read *)st;

    image_pool_free(f->pool); /* before the bell that its threads ring */
    if (f->bell_open)
        dc_bell_close(&f->bell);
    image_mixed_free(f->mixed);
    free(f->carry);
    free(f->lends);
    free(f->spare);
    free(f);
}

static const struct dc_stage_ops read_ops = {
    .name = "image",
    .pull = read_pull,
    .close = read_close,
    .scattered = true,
};

static int whole_check(const struct dc_image_map *map, struct dc_err *err)
{
    if (map->first && map->last && image_route_straight(map))
        return 0;
    return dc_fail(err, DC_UNSUPPORTED, 0,
                   "the %s image shares clusters, or cuts blocks of the target, so that one "
                   "pass over its file is not enough; leave the checksum out, or convert the "
                   "image with: qemu-img convert -O qcow2",
                   map->head.format->name);
}

int dc_format_image_open(struct dc_stage *up, const struct dc_image_map *map,
                         const struct dc_image_part *part,
                         const struct dc_image_read_ways *ways, struct dc_loop *loop,
                         struct dc_waker waker, struct dc_stage **ret, struct dc_err *err)
{
    /* For each thread one at work and one behind it, while so many are being read. */
    unsigned tasks = dc_image_map_has_packed(map)
                         ? up->keeps + 1 + 2 * image_pool_threads(ways->threads)
                         : 0;
    /* One more for what a gap was read into: it is lent again before any other. */
    unsigned keeps = up->keeps + tasks + (up->keeps > 0);

    if (ways->whole && whole_check(map, err) != 0)
        return -1;
    struct image_read *f = calloc(1, sizeof *f);
    if (!f)
        return dc_fail(err, DC_NO_MEMORY, 0, "image format");
    *f = (struct image_read){.st = {.ops = &read_ops, .up = up, .keeps = keeps},
                             .map = map,
                             .part = *part,
                             .ways = *ways,
                             .tasks = tasks,
                             .lends_max = up->keeps + tasks + 2};
    image_route_init(&f->route, map, part, ways->whole);
    f->carry = malloc(map->block);
    f->lends = calloc(f->lends_max, sizeof *f->lends);
    f->spare = calloc(f->st.keeps + 1, sizeof *f->spare);
    if (!f->carry || !f->lends || !f->spare) {
        read_close(&f->st);
        return dc_fail(err, DC_NO_MEMORY, 0, "image format");
    }
    f->bell_open = true;
    if (dc_bell_open(&f->bell, loop, waker, err) != 0) {
        read_close(&f->st);
        return -1;
    }
    *ret = &f->st;
    return 0;
}
