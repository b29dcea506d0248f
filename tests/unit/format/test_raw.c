// SPDX-License-Identifier: Apache-2.0
/* unit/format/test_raw.c - any pieces and pauses become whole blocks. */
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "filter/filter.h"
#include "format/format.h"
#include "lib/puller.h"
#include "lib/stages.h"
#include "lib/test.h"
#include "source/source.h"

enum { BLOCK = 4096 };

static struct dc_stage *memory_open(const void *data, size_t len, size_t fragment,
                                    unsigned wait)
{
    const struct dc_source_memory m = {
        .data = data, .len = len, .fragment = fragment, .wait_every = wait};
    struct dc_source *src = NULL;
    struct dc_err err = {0};

    assert_int_equal(dc_source_memory_open(NULL, &m, (struct dc_waker){0}, &src, &err), 0);
    return &src->st;
}

/* Checks that all blocks but the last are full, however many buffers are kept. */
static void gather(const char *image, const struct dc_source_memory *m,
                   const struct t_puller *how)
{
    struct dc_source *src = NULL;
    struct dc_stage *top = NULL;
    struct dc_err err = {0};
    struct t_pulled got;

    assert_int_equal(
        dc_source_memory_open(how->ears ? how->ears->loop : NULL, m,
                              how->ears ? t_ears_waker(how->ears) : (struct dc_waker){0}, &src,
                              &err),
        0);
    assert_int_equal(dc_format_raw_open(&src->st, BLOCK, &top, &err), 0);
    assert_int_equal(top->keeps, m->keeps);
    t_pull(top, how, &got);
    assert_int_equal(got.last, DC_PULL_END);
    assert_int_equal(got.len, m->len);
    assert_memory_equal(got.data, image, m->len);
    assert_int_equal(got.spans, (m->len + BLOCK - 1) / BLOCK);
    assert_int_equal(got.holes, 0);
    /* All blocks but the first are returned by swapping buffers, without a copy. */
    unsigned lent_on = got.spans > m->keeps + 1 ? got.spans - 1 : 0;
    if (how->keep && m->keeps > 0)
        assert_true(got.moved >= lent_on);
    else
        assert_int_equal(got.moved, 0);
    dc_stage_close(top);
    t_pull_end(&got);
}

TEST(fragments_are_gathered_into_blocks)
{
    static const size_t size[] = {
        0, 1, BLOCK - 1, BLOCK, BLOCK + 1, 3 * BLOCK + 7, 12 * BLOCK, 12 * BLOCK + 1};
    static const size_t fragment[] = {1, 7, BLOCK - 1, BLOCK, 0};
    static const unsigned wait[] = {0, 2, 3}; /* 1 would wait forever */
    static const unsigned keeps[] = {0, 1, 2, 8};
    static char image[13 * BLOCK];
    struct t_ears ears;

    t_ears_open(&ears);
    for (size_t i = 0; i < sizeof image; i++)
        image[i] = (char)(i * 7 + i / 251 + 1);
    for (size_t i = 0; i < DC_LEN(size) * DC_LEN(fragment) * DC_LEN(wait) * DC_LEN(keeps);
         i++) {
        const struct dc_source_memory m = {
            .data = image,
            .len = size[i % DC_LEN(size)],
            .fragment = fragment[i / DC_LEN(size) % DC_LEN(fragment)],
            .wait_every = wait[i / DC_LEN(size) / DC_LEN(fragment) % DC_LEN(wait)],
            .keeps = keeps[i / DC_LEN(size) / DC_LEN(fragment) / DC_LEN(wait)]};
        struct t_puller how = {.cap = BLOCK, .spare = 1 + i % 2, .ears = i % 3 ? &ears : NULL};

        gather(image, &m, &how);
        how.keep = true;
        gather(image, &m, &how);
    }
    t_ears_close(&ears);
}

/* The peeked head arrives as a separate piece. */
TEST(blocks_stay_aligned_after_a_peek)
{
    static char image[10 * BLOCK + 9];

    for (size_t i = 0; i < sizeof image; i++)
        image[i] = (char)(i * 7 + i / 251 + 1);
    for (unsigned keeps = 0; keeps <= 8; keeps++) {
        const struct dc_source_memory m = {.data = image, .len = sizeof image, .keeps = keeps};
        struct dc_source *src = NULL;
        struct dc_stage *peek = NULL, *top = NULL;
        struct dc_err err = {0};
        struct t_pulled got;
        const void *head = NULL;
        size_t len = 0;

        assert_int_equal(dc_source_memory_open(NULL, &m, (struct dc_waker){0}, &src, &err), 0);
        assert_int_equal(dc_filter_peek_open(&src->st, 512, &peek, &err), 0);
        assert_int_equal(dc_filter_peek_head(peek, &head, &len, &err), DC_PULL_SPAN);
        assert_int_equal(dc_format_raw_open(peek, BLOCK, &top, &err), 0);
        t_pull(top, &(struct t_puller){.cap = BLOCK, .spare = 1, .keep = true}, &got);
        assert_int_equal(got.last, DC_PULL_END);
        assert_int_equal(got.len, sizeof image);
        assert_memory_equal(got.data, image, got.len);
        assert_int_equal(got.spans, 11);
        dc_stage_close(top);
        t_pull_end(&got);
    }
}

/* Holes that do not start at a block boundary become data. */
TEST(aligned_holes_are_passed_on_as_holes)
{
    enum { LARGE = 4 * BLOCK };
    static char image[20 * BLOCK + 100];

    for (size_t i = 0; i < sizeof image; i++)
        image[i] = i / BLOCK % 4 == 3 || i / BLOCK > 12 ? 0 : 'x';
    for (unsigned row = 0; row < 2 * 5; row++) {
        const struct dc_source_memory m = {
            .data = image, .len = sizeof image, .wait_every = 3, .keeps = row / 2 * 2};
        struct dc_source *src = NULL;
        struct dc_stage *holes = NULL, *top = NULL;
        struct dc_err err = {0};
        struct t_pulled got;

        assert_int_equal(dc_source_memory_open(NULL, &m, (struct dc_waker){0}, &src, &err), 0);
        assert_int_equal(dc_filter_zero_open(&src->st, BLOCK, LARGE, &holes, &err), 0);
        assert_int_equal(dc_format_raw_open(holes, LARGE, &top, &err), 0);
        t_pull(top, &(struct t_puller){.cap = LARGE, .spare = 1, .keep = row % 2 == 1}, &got);
        assert_int_equal(got.last, DC_PULL_END);
        assert_int_equal(got.len, sizeof image);
        assert_memory_equal(got.data, image, got.len);
        assert_true(got.holes >= 4 * BLOCK); /* the end, at least */
        dc_stage_close(top);
        t_pull_end(&got);
    }
}

/*
 * A stage that keeps buffers but breaks the contract: it returns a short span, and then more.
 */
static enum dc_pull crooked_pull(struct dc_stage *st, struct dc_span *span, struct dc_err *err)
{
    (void)err;
    span->kind = DC_SPAN_DATA;
    span->off = st->data;
    span->len = span->keep ? 100 : span->cap;
    memset(span->buf, 'c', (size_t)span->len);
    return DC_PULL_SPAN;
}

static void crooked_close(struct dc_stage *st)
{
    (void)st;
}

TEST(misbehaving_stage_is_named_in_the_error)
{
    static const struct dc_stage_ops ops = {
        .name = "crooked", .pull = crooked_pull, .close = crooked_close};
    struct dc_stage st = {.ops = &ops, .keeps = 1}, *top = NULL;
    struct dc_err err = {0};
    struct t_pulled got;

    assert_int_equal(dc_format_raw_open(&st, BLOCK, &top, &err), 0);
    t_pull(top, &(struct t_puller){.cap = BLOCK, .spare = 1, .keep = true}, &got);
    assert_int_equal(got.last, DC_PULL_FAIL);
    assert_int_equal(got.err.kind, DC_INTERNAL);
    assert_non_null(strstr(got.err.msg, "crooked"));
    assert_int_equal(got.len, BLOCK + 100);
    dc_stage_close(top);
    t_pull_end(&got);
}

/* With buffers kept: they are the caller's again, and the window ends with a short block. */
TEST(seek_returns_kept_buffers_and_limits_the_range)
{
    static char image[8 * BLOCK];

    for (size_t i = 0; i < sizeof image; i++)
        image[i] = (char)(i * 7 + i / 251 + 1);
    for (unsigned keeps = 0; keeps <= 8; keeps++) {
        const struct dc_source_memory m = {.data = image, .len = sizeof image, .keeps = keeps};
        struct t_puller how = {.cap = BLOCK, .spare = 1, .keep = true, .stop = 1};
        struct dc_source *src = NULL;
        struct dc_stage *top = NULL;
        struct dc_err err = {0};
        struct t_pulled got;

        assert_int_equal(dc_source_memory_open(NULL, &m, (struct dc_waker){0}, &src, &err), 0);
        assert_int_equal(dc_format_raw_open(&src->st, BLOCK, &top, &err), 0);
        for (size_t i = 0; i < 3; i++) {
            t_pull(top, &how, &got);
            assert_memory_equal(got.data, image + got.off, got.len);
            assert_int_equal(dc_stage_seek(top, (2 + i) * BLOCK, 2 * BLOCK + 5, &err), 0);
            t_pull_end(&got);
        }
        how.stop = 0;
        t_pull(top, &how, &got);
        assert_int_equal(got.last, DC_PULL_END);
        assert_int_equal(got.off, 4 * BLOCK);
        assert_int_equal(got.len, 2 * BLOCK + 5);
        assert_int_equal(got.spans, 3);
        assert_memory_equal(got.data, image + 4 * BLOCK, got.len);
        dc_stage_close(top);
        t_pull_end(&got);
    }
}

TEST(seek_works_only_inside_the_image)
{
    char image[3 * BLOCK], borrowed[BLOCK];
    struct dc_stage *top = NULL;
    struct dc_err err = {0};
    struct dc_span span = {.buf = borrowed, .cap = BLOCK};

    memset(image, 'x', sizeof image);
    image[2 * BLOCK] = 'y';
    struct dc_stage *src = memory_open(image, sizeof image, 100, 7);
    assert_int_equal(dc_format_raw_open(src, BLOCK, &top, &err), 0);
    assert_int_equal(dc_stage_pull(top, &span, &err), DC_PULL_WAIT); /* 600 bytes are carried */
    assert_true(dc_stage_can_seek(top));
    assert_int_equal(dc_stage_seek(top, 2 * BLOCK, UINT64_MAX, &err), 0);
    while (dc_stage_pull(top, &span, &err) == DC_PULL_WAIT)
        ;
    assert_int_equal(span.off, 2 * BLOCK);
    assert_int_equal(span.len, BLOCK);
    assert_int_equal(borrowed[0], 'y');
    assert_int_equal(dc_stage_seek(top, 4 * BLOCK, UINT64_MAX, &err), -1);
    dc_stage_close(top);
}

TEST(upstream_failure_is_passed_on)
{
    char image[BLOCK] = {0}, borrowed[BLOCK];
    const struct dc_filter_faults faults = {
        .fail_at = 1000, .kind = DC_REMOTE, .fragment = 100};
    struct dc_stage *broken = NULL, *top = NULL;
    struct dc_err err = {0};
    struct dc_span span = {.buf = borrowed, .cap = BLOCK};

    struct dc_stage *src = memory_open(image, sizeof image, 0, 0);
    assert_int_equal(dc_filter_fault_open(src, &faults, &broken, &err), 0);
    assert_int_equal(dc_format_raw_open(broken, BLOCK, &top, &err), 0);
    assert_int_equal(dc_stage_pull(top, &span, &err), DC_PULL_FAIL);
    assert_int_equal(err.kind, DC_REMOTE);
    dc_stage_close(top);
}
