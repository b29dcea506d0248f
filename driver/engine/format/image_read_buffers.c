// SPDX-License-Identifier: Apache-2.0
/*
 * format/image_read_buffers.c - the memory that both ways of reading fill: buffers of the puller,
 * and tasks for compressed clusters.
 */
#include <assert.h>
#include <inttypes.h>
#include <string.h>

#include "base/num.h"
#include "format/image_read.h"

enum { OWN_BYTES = 128 * 1024 };

enum dc_pull image_cut_off(const struct image_read *f, struct dc_err *err)
{
    if (f->map->file_bytes == UINT64_MAX)
        (void)dc_fail(err, DC_CORRUPT, 0,
                      "the %s image ends at byte %" PRIu64 " of its file, and its table names "
                      "more; fetch the image again",
                      f->map->head.format->name, f->route.pos);
    else
        (void)dc_fail(err, DC_CHANGED, 0,
                      "the %s image ended before byte %" PRIu64 " of its file; it had %" PRIu64,
                      f->map->head.format->name, f->route.pos, f->map->file_bytes);
    return DC_PULL_FAIL;
}

enum dc_pull image_wait(struct image_read *f, struct image_turn *t, bool ring)
{
    if (t->used)
        t->span->buf = NULL;
    if (ring)
        dc_bell_ring(&f->bell);
    return DC_PULL_WAIT;
}

bool image_buffer_take(struct image_read *f, struct image_turn *t, struct image_buffer *ret)
{
    if (f->spares > 0) {
        *ret = f->spare[--f->spares];
        return true;
    }
    if (t->used)
        return false;
    t->used = true;
    *ret = (struct image_buffer){t->span->buf, t->span->cap};
    return true;
}

void image_buffer_back(struct image_read *f, struct image_turn *t, struct image_buffer b)
{
    if (t->used && b.buf == t->span->buf) {
        t->used = false;
        return;
    }
    assert(f->spares <= f->st.keeps);
    f->spare[f->spares++] = b;
}

enum dc_pull image_give(struct image_read *f, struct image_turn *t, const struct dc_span *s)
{
    struct dc_span *span = t->span;

    if (!t->used && span->buf != s->buf) {
        assert(f->spares <= f->st.keeps);
        f->spare[f->spares++] = (struct image_buffer){span->buf, span->cap};
    }
    span->kind = s->kind;
    span->off = s->off;
    span->len = s->len;
    span->buf = s->buf;
    span->cap = s->cap;
    return DC_PULL_SPAN;
}

static int pool_make(struct image_read *f, bool keep, struct dc_err *err)
{
    size_t cluster = f->map->head.cluster_bytes;
    bool direct = keep && cluster <= f->cap;
    struct image_pool_spec spec = {
        .head = &f->map->head,
        .threads = image_pool_threads(f->ways.threads),
        .tasks = f->tasks,
        .in_bytes = (size_t)f->limits.in + IMAGE_SHARED_BYTES,
        .out_bytes = direct ? 0 : DC_MAX((size_t)OWN_BYTES, cluster),
        .bell = &f->bell,
    };

    f->limits.out = direct ? f->cap : spec.out_bytes;
    return image_pool_new(&spec, &f->pool, err);
}

enum dc_pull image_batch_begin(struct image_read *f, struct image_turn *t,
                               const struct image_piece *p, struct dc_err *err)
{
    struct image_piece batch = *p;

    if (!f->pool) {
        if (pool_make(f, t->span->keep, err) != 0)
            return DC_PULL_FAIL;
        (void)image_route_piece(&f->route, &f->limits, &batch); /* there is a limit now */
    }
    if (!image_pool_idle(f->pool) && !image_pool_busy(f->pool)) {
        f->breaking = true; /* all are lent, which only comes back with more of the window */
        return DC_PULL_END;
    }
    if (!image_pool_idle(f->pool))
        return image_wait(f, t, false); /* a thread rings */
    struct image_task *task = image_pool_take(f->pool, err);
    if (!task)
        return DC_PULL_FAIL;

    struct image_buffer out = {task->own, 0};
    if (!task->own && !image_buffer_take(f, t, &out)) {
        image_pool_untake(f->pool, task);
        return image_wait(f, t, !f->up_waits);
    }
    task->out = out.buf;
    task->cap = out.cap;
    task->run = batch.run;
    task->runs = batch.runs;
    task->guest = batch.guest;
    task->out_len = (size_t)batch.guest_len;
    task->shared = batch.shared;
    task->len = (size_t)batch.len;
    image_route_take(&f->route, &batch, batch.len);
    f->filling = task;
    f->filled = 0;
    return DC_PULL_SPAN;
}

void image_batch_end(struct image_read *f, struct image_task *task)
{
    size_t n = DC_MIN(task->len, sizeof f->tail);
    const uint8_t *end = task->in + task->shared + task->len;

    memcpy(task->in, f->tail + sizeof f->tail - task->shared, task->shared);
    memmove(f->tail, f->tail + n, sizeof f->tail - n);
    memcpy(f->tail + sizeof f->tail - n, end - n, n);
    image_pool_put(f->pool, task);
}
