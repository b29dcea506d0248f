// SPDX-License-Identifier: Apache-2.0
/* unit/filter/test_filters.c - peek, zero detection and faults over a memory source. */
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "filter/filter.h"
#include "format/format.h"
#include "lib/stages.h"
#include "lib/test.h"
#include "source/source.h"

enum { GRANULE = 64, BLOCK = 512 };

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

/*
 * Pulls everything into `out`, and writes 'D' or 'Z' for each granule into `map`. Returns the
 * byte count.
 */
static size_t pull_all(struct dc_stage *top, char *out, char *map)
{
    char borrowed[BLOCK];
    size_t at = 0;

    for (;;) {
        struct dc_span span = {.buf = borrowed, .cap = sizeof borrowed};
        struct dc_err err = {0};
        enum dc_pull got = dc_stage_pull(top, &span, &err);

        if (got == DC_PULL_END)
            return at;
        if (got == DC_PULL_WAIT)
            continue;
        assert_int_equal(got, DC_PULL_SPAN);
        assert_int_equal(span.off, at);
        if (span.kind == DC_SPAN_DATA)
            memcpy(out + at, borrowed, span.len);
        else
            memset(out + at, 0, span.len);
        for (size_t g = at / GRANULE; map && g * GRANULE < at + span.len; g++)
            map[g] = span.kind == DC_SPAN_DATA ? 'D' : 'Z';
        at += span.len;
        memset(borrowed, 0xee, sizeof borrowed); /* it was only lent */
    }
}

TEST(peek_shows_the_head_and_passes_it_on)
{
    static const size_t want[] = {1, 4, 5, 6, 100};

    for (size_t i = 0; i < DC_LEN(want); i++) {
        struct dc_stage *top = NULL;
        struct dc_err err = {0};
        const void *head = NULL;
        size_t len = 0;
        char out[16];
        struct dc_stage *src = memory_open("hello", 5, 2, 2);

        assert_int_equal(dc_filter_peek_open(src, want[i], &top, &err), 0);
        while (dc_filter_peek_head(top, &head, &len, &err) == DC_PULL_WAIT)
            ;
        assert_int_equal(len, DC_MIN(want[i], (size_t)5));
        assert_memory_equal(head, "hello", len);
        assert_int_equal(pull_all(top, out, NULL), 5);
        assert_memory_equal(out, "hello", 5);
        dc_stage_close(top);
    }
}

/* Each letter is a granule of the image: data or zeros. The map must come out the same. */
TEST(runs_of_zeros_are_detected)
{
    static const char *const maps[] = {
        "D",
        "Z",
        "DZ",
        "ZD",
        "ZZZZZZZZ",
        "DDDDDDDDD",
        "ZDZDZDZDZDZ",
        "DDDDDDDDZ",
        "ZZZZZZZZZZZZZZZZZZZZD",
        "DZZZZZZZZZZZZZZZZZZZD",
        "DDDZZZDDDZZZDDDZZZ",
    };
    static const size_t cut[] = {0, 1, GRANULE - 1}; /* bytes missing from the last granule */

    for (size_t m = 0; m < DC_LEN(maps); m++) {
        for (size_t c = 0; c < DC_LEN(cut); c++) {
            size_t n = strlen(maps[m]), len = n * GRANULE - cut[c];
            char *image = calloc(1, n * GRANULE), *out = calloc(1, n * GRANULE);
            char *map = calloc(1, n + 1);
            struct dc_stage *raw = NULL, *top = NULL;
            struct dc_err err = {0};

            for (size_t g = 0; g < n; g++)
                image[g * GRANULE] = maps[m][g] == 'D'; /* one byte makes it data */
            struct dc_stage *src = memory_open(image, len, 0, 3);
            assert_int_equal(dc_format_raw_open(src, BLOCK, &raw, &err), 0);
            assert_int_equal(dc_filter_zero_open(raw, GRANULE, BLOCK, &top, &err), 0);
            assert_int_equal(pull_all(top, out, map), len);
            assert_string_equal(map, maps[m]);
            assert_memory_equal(out, image, len);
            dc_stage_close(top);
            free(image);
            free(out);
            free(map);
        }
    }
}

/* Seeks into a partly delivered block, and past a buffered head. */
TEST(seek_discards_buffered_data)
{
    char image[4 * BLOCK] = {0}, borrowed[BLOCK];
    struct dc_stage *peek = NULL, *top = NULL;
    struct dc_err err = {0};
    struct dc_span span = {.buf = borrowed, .cap = sizeof borrowed};
    const void *head = NULL;
    size_t len = 0;

    image[0] = 'a';
    memset(image + 2 * BLOCK, 'b', BLOCK);
    assert_int_equal(
        dc_filter_peek_open(memory_open(image, sizeof image, 0, 0), BLOCK, &peek, &err), 0);
    assert_int_equal(dc_filter_zero_open(peek, GRANULE, BLOCK, &top, &err), 0);
    assert_int_equal(dc_filter_peek_head(peek, &head, &len, &err), DC_PULL_SPAN);
    assert_int_equal(dc_stage_pull(top, &span, &err), DC_PULL_SPAN); /* the rest: zeros, held */
    assert_int_equal(span.len, GRANULE);
    for (int i = 0; i < 2; i++) {
        assert_int_equal(dc_stage_seek(top, 2 * BLOCK, UINT64_MAX, &err), 0);
        assert_int_equal(dc_stage_pull(top, &span, &err), DC_PULL_SPAN);
        assert_int_equal(span.off, 2 * BLOCK);
        assert_int_equal(span.kind, DC_SPAN_DATA);
        assert_int_equal(borrowed[0], 'b');
    }
    dc_stage_close(top);

    /* A seek before the first pull skips the head too. */
    assert_int_equal(
        dc_filter_peek_open(memory_open(image, sizeof image, 0, 0), BLOCK, &top, &err), 0);
    assert_int_equal(dc_filter_peek_head(top, &head, &len, &err), DC_PULL_SPAN);
    assert_int_equal(dc_stage_seek(top, 2 * BLOCK, UINT64_MAX, &err), 0);
    assert_int_equal(dc_stage_pull(top, &span, &err), DC_PULL_SPAN);
    assert_int_equal(span.off, 2 * BLOCK);
    dc_stage_close(top);
}

TEST(fault_filter_injects_the_configured_faults)
{
    const struct dc_filter_faults crumbs = {.fragment = 1, .wait_every = 2};
    const struct dc_filter_faults fail = {.fail_at = 3, .kind = DC_CORRUPT, .fragment = 1};
    struct dc_stage *top = NULL;
    struct dc_err err = {0};
    char out[16];
    struct dc_span span = {.buf = out, .cap = sizeof out};

    assert_int_equal(dc_filter_fault_open(memory_open("hello", 5, 0, 0), &crumbs, &top, &err),
                     0);
    assert_int_equal(dc_stage_pull(top, &span, &err), DC_PULL_SPAN);
    assert_int_equal(span.len, 1);
    assert_int_equal(dc_stage_pull(top, &span, &err), DC_PULL_WAIT);
    dc_stage_close(top);

    assert_int_equal(dc_filter_fault_open(memory_open("hello", 5, 0, 0), &fail, &top, &err), 0);
    assert_int_equal(dc_stage_pull(top, &span, &err), DC_PULL_SPAN);
    assert_int_equal(dc_stage_pull(top, &span, &err), DC_PULL_SPAN);
    assert_int_equal(dc_stage_pull(top, &span, &err), DC_PULL_FAIL);
    assert_int_equal(err.kind, DC_CORRUPT);
    dc_stage_close(top);
}
