// SPDX-License-Identifier: Apache-2.0
/* lib/memory_source.c - a source that returns bytes from memory, in pieces and with pauses. */
#include <assert.h>
#include <string.h>

#include "base/num.h"
#include "decant/cleanup.h"
#include "lib/stages.h"
#include "net/loop.h"
#include "source/source.h"

struct source_memory {
    struct dc_source src;
    struct dc_source_memory m;
    struct dc_loop *loop;
    struct dc_waker waker;
    struct dc_loop_timer timer;
    uint64_t pos, end;
    unsigned pulls, n_kept;
    struct dc_span kept[SOURCE_MEMORY_KEEPS]; /* Oldest first. */
};

static void memory_wake(struct dc_loop_timer *t)
{
    struct source_memory *s = dc_container_of(t, struct source_memory, timer);

    s->waker.wake(s->waker.arg);
}

static enum dc_pull memory_wait(struct source_memory *s)
{
    if (s->loop)
        dc_loop_timer_arm(s->loop, &s->timer, 0);
    return DC_PULL_WAIT;
}

/* Swaps the caller's buffer for the oldest kept one. Returns false if it only keeps it. */
static bool memory_swap(struct source_memory *s, struct dc_span *span)
{
    const struct dc_span borrowed = *span;

    if (s->n_kept < s->m.keeps) {
        s->kept[s->n_kept++] = borrowed;
        span->buf = NULL;
        return false;
    }
    *span = s->kept[0];
    memmove(s->kept, s->kept + 1, (s->n_kept - 1) * sizeof s->kept[0]);
    s->kept[s->n_kept - 1] = borrowed;
    return true;
}

static enum dc_pull memory_pull(struct dc_stage *st, struct dc_span *span, struct dc_err *err)
{
    struct source_memory *s = (struct source_memory *)st;
    bool kept = span->keep && s->m.keeps > 0;

    (void)err;
    if (s->m.wait_every > 0 && ++s->pulls % s->m.wait_every == 0)
        return memory_wait(s);
    if (s->pos == s->end)
        return DC_PULL_END;
    if (kept && !memory_swap(s, span))
        return memory_wait(s);
    size_t n = DC_MIN(span->cap, s->end - s->pos);
    if (s->m.fragment > 0 && !kept)
        n = DC_MIN(n, s->m.fragment);
    memcpy(span->buf, (const char *)s->m.data + s->pos, n);
    span->kind = DC_SPAN_DATA;
    span->off = s->pos;
    span->len = n;
    s->pos += n;
    s->src.pulled += n;
    return DC_PULL_SPAN;
}

static int memory_seek(struct dc_stage *st, uint64_t off, uint64_t len, struct dc_err *err)
{
    struct source_memory *s = (struct source_memory *)st;

    if (off > s->m.len)
        return dc_fail(err, DC_BAD_INPUT, 0, "seek past the end");
    s->pos = off;
    s->n_kept = 0;
    s->end = len < s->m.len - off ? off + (size_t)len : s->m.len;
    return 0;
}

static void memory_close(struct dc_stage *st)
{
    struct source_memory *s = (struct source_memory *)st;

    if (s->loop)
        dc_loop_timer_disarm(s->loop, &s->timer);
    free(s);
}

static const struct dc_stage_ops memory_ops = {
    .name = "memory",
    .pull = memory_pull,
    .seek = memory_seek,
    .close = memory_close,
};

int dc_source_memory_open(struct dc_loop *loop, const struct dc_source_memory *m,
                          struct dc_waker waker, struct dc_source **ret, struct dc_err *err)
{
    struct source_memory *s = calloc(1, sizeof *s);

    assert(m->keeps <= SOURCE_MEMORY_KEEPS);
    if (!s)
        return dc_fail(err, DC_NO_MEMORY, 0, "memory source");
    *s = (struct source_memory){.src.st.ops = &memory_ops,
                                .src.st.keeps = m->keeps,
                                .m = *m,
                                .end = m->len,
                                .loop = loop,
                                .waker = waker,
                                .timer.fire = memory_wake};
    s->src.has_info = true;
    s->src.info = (struct dc_source_info){.served_bytes = m->len, .seekable = true};
    *ret = &s->src;
    return 0;
}
