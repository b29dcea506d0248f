// SPDX-License-Identifier: Apache-2.0
/*
 * unit/decode/test_decode_kept.c - decoding on a thread into kept buffers, with a source that
 * keeps buffers too.
 */
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "decode/codec.h"
#include "filter/filter.h"
#include "format/format.h"
#include "lib/pack.h"
#include "lib/puller.h"
#include "lib/stages.h"
#include "lib/test.h"
#include "source/source.h"

#define MEMORY (4 * DC_MIB)
enum { SMALL = 900, LARGE = 300000, CAP = 8192 };

static const struct kind {
    const char *name;
    const struct dc_codec *codec;
    t_pack *pack;
} kinds[] = {
    {"gzip", &dc_codec_gzip, t_pack_gzip},    {"zstd", &dc_codec_zstd, t_pack_zstd},
    {"xz", &dc_codec_xz, t_pack_xz},          {"xz in blocks", &dc_codec_xz, t_pack_xz_blocks},
    {"bzip2", &dc_codec_bzip2, t_pack_bzip2},
};

static char text[LARGE];
static struct t_packed small[DC_LEN(kinds)], large[DC_LEN(kinds)];

static int setup(void **state)
{
    uint32_t x = 12345;

    (void)state;
    for (size_t i = 0; i < LARGE; i++) {
        x = x * 1103515245 + 12345;
        text[i] = (char)(i % 500 < 300 ? 'a' + x % 4 / 3 : x >> 24);
    }
    for (size_t i = 0; i < DC_LEN(kinds); i++) {
        kinds[i].pack(&small[i], text, SMALL);
        kinds[i].pack(&large[i], text, LARGE);
    }
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    for (size_t i = 0; i < DC_LEN(kinds); i++) {
        free(small[i].data);
        free(large[i].data);
    }
    return 0;
}

static struct dc_waker waker_of(struct t_ears *ears)
{
    return ears ? t_ears_waker(ears) : (struct dc_waker){0};
}

static struct dc_stage *source_open(const struct dc_source_memory *m, struct t_ears *ears)
{
    struct dc_source *src = NULL;
    struct dc_err err = {0};

    assert_int_equal(
        dc_source_memory_open(ears ? ears->loop : NULL, m, waker_of(ears), &src, &err), 0);
    return &src->st;
}

static struct dc_stage *decode_open(struct dc_stage *up, const struct dc_codec *codec,
                                    struct t_ears *ears)
{
    const struct dc_decode_options options = {.memory_bytes = MEMORY,
                                              .threads = 2,
                                              .loop = ears ? ears->loop : NULL,
                                              .waker = waker_of(ears)};
    struct dc_stage *top = NULL;
    struct dc_err err = {0};

    assert_int_equal(dc_decode_open(up, codec, &options, &top, &err), 0);
    return top;
}

static void is_text(struct t_pulled *got, size_t len)
{
    if (got->last != DC_PULL_END)
        fail_msg("%s", got->err.msg);
    assert_int_equal(got->len, len);
    assert_memory_equal(got->data, text, len);
}

TEST(any_fragment_size_decodes_the_same)
{
    static const size_t fragment[] = {1, 7, 4096, 0}, cap[] = {1, 7, 4096, 1 << 16};
    static const unsigned wait[] = {0, 2, 3}, keeps[] = {0, 1, 3, 8};
    struct t_ears ears;

    t_ears_open(&ears);
    for (size_t j = 0; j < DC_LEN(kinds) * 4 * 4 * 3 * 4; j++) {
        size_t i = j % DC_LEN(kinds), n = j / DC_LEN(kinds);
        struct t_puller how = {
            .cap = cap[n / 4 % 4], .spare = 1, .keep = true, .ears = j % 5 ? &ears : NULL};
        struct dc_source_memory m = {.data = small[i].data,
                                     .len = small[i].len,
                                     .fragment = fragment[n % 4],
                                     .wait_every = wait[n / 16 % 3],
                                     .keeps = keeps[n / 48]};
        size_t len = how.cap == 1 ? 100 : SMALL; /* one byte per pull is slow */
        struct t_pulled got;

        if (how.cap >= 4096 && m.fragment % 4096 == 0) {
            m.data = large[i].data;
            m.len = large[i].len;
            len = LARGE;
        }
        if (how.cap == 1)
            how.stop = 100;
        struct dc_stage *top = decode_open(source_open(&m, how.ears), kinds[i].codec, how.ears);
        t_pull(top, &how, &got);
        if (how.stop == 0) {
            is_text(&got, len);
            assert_int_equal(got.spans, (len + how.cap - 1) / how.cap); /* each span is full */
        }
        dc_stage_close(top);
        t_pull_end(&got);
    }
    t_ears_close(&ears);
}

/* The stages are those of a fill: digest, peek, two layers of compression, and blocks. */
TEST(nested_decoders_work_in_a_pipeline)
{
    struct t_ears ears;

    t_ears_open(&ears);
    for (size_t j = 0; j < DC_LEN(kinds) * 9; j++) {
        const struct kind *inner = &kinds[j % DC_LEN(kinds)];
        const struct kind *outer = &kinds[(j / 9 + 1) % DC_LEN(kinds)];
        struct t_packed p = {0};
        struct dc_stage *stages[3], *top = NULL;
        struct dc_err err = {0};
        struct t_pulled got;
        char digest[DC_DIGEST_TEXT];

        outer->pack(&p, large[j % DC_LEN(kinds)].data, large[j % DC_LEN(kinds)].len);
        const struct dc_source_memory m = {
            .data = p.data, .len = p.len, .wait_every = j % 4 + 2, .keeps = (unsigned)j % 9};
        assert_int_equal(dc_filter_digest_open(source_open(&m, &ears), "md5", ears.loop,
                                               t_ears_waker(&ears), &stages[0], &err),
                         0);
        top = stages[0];
        for (int i = 0; i < 3; i++) {
            const void *head = NULL;
            size_t len = 0;
            enum dc_pull looked;

            assert_int_equal(dc_filter_peek_open(top, 512, &top, &err), 0);
            do
                looked = dc_filter_peek_head(top, &head, &len, &err);
            while (looked == DC_PULL_WAIT && dc_loop_step(ears.loop, 1, &err) == 0);
            assert_int_equal(looked, DC_PULL_SPAN);
            if (i < 2)
                top = decode_open(top, i == 0 ? outer->codec : inner->codec, &ears);
            else
                assert_memory_equal(head, text, 512);
        }
        assert_int_equal(dc_format_raw_open(top, CAP, &top, &err), 0);
        t_pull(top, &(struct t_puller){.cap = CAP, .spare = 1, .keep = true, .ears = &ears},
               &got);
        is_text(&got, LARGE);
        assert_int_equal(got.spans, (LARGE + CAP - 1) / CAP);
        assert_int_equal(dc_filter_digest_text(stages[0], p.len, digest, &err), 0);
        dc_stage_close(top);
        t_pull_end(&got);
        free(p.data);
    }
    t_ears_close(&ears);
}

TEST(any_truncation_is_detected)
{
    for (size_t i = 0; i < DC_LEN(kinds); i++) {
        for (size_t cut = 0; cut < small[i].len; cut++) {
            char *exact = malloc(cut + 1);
            struct t_pulled got;

            memcpy(exact, small[i].data, cut);
            const struct dc_source_memory m = {
                .data = exact, .len = cut, .keeps = (unsigned)cut % 4};
            struct dc_stage *top = decode_open(source_open(&m, NULL), kinds[i].codec, NULL);
            t_pull(top, &(struct t_puller){.cap = 64, .spare = 1, .keep = true}, &got);
            assert_int_equal(got.last, DC_PULL_FAIL);
            assert_int_equal(got.err.kind, DC_CORRUPT);
            assert_non_null(strstr(got.err.msg, "near byte"));
            assert_true(got.len <= SMALL);
            assert_memory_equal(got.len ? got.data : text, text, got.len);
            dc_stage_close(top);
            t_pull_end(&got);
            free(exact);
        }
    }
}

/* All that was unpacked before the broken byte comes first, in whole buffers. */
TEST(good_data_is_delivered_before_the_error)
{
    for (size_t i = 0; i < DC_LEN(kinds); i++) {
        struct t_packed p = {0};
        struct t_pulled got;

        t_pack_add(&p, large[i].data, large[i].len);
        t_pack_add(&p, small[i].data, 12); /* a second member with a truncated header */
        const struct dc_source_memory m = {.data = p.data, .len = p.len};
        struct dc_stage *top = decode_open(source_open(&m, NULL), kinds[i].codec, NULL);
        t_pull(top, &(struct t_puller){.cap = 1000, .spare = 1, .keep = true}, &got);
        assert_int_equal(got.last, DC_PULL_FAIL);
        assert_int_equal(got.err.kind, DC_CORRUPT);
        assert_int_equal(got.len, LARGE);
        dc_stage_close(top);
        t_pull_end(&got);
        free(p.data);
    }
}

TEST(may_be_closed_at_any_time)
{
    struct t_ears ears;

    t_ears_open(&ears);
    for (unsigned j = 0; j < DC_LEN(kinds) * 40; j++) {
        size_t i = j % DC_LEN(kinds);
        const struct dc_source_memory m = {.data = large[i].data,
                                           .len = large[i].len,
                                           .fragment = j % 7 * 100,
                                           .wait_every = j % 3 + 2,
                                           .keeps = j / 6 % 9};
        struct t_puller how = {
            .cap = 4096, .spare = 1, .keep = true, .ears = &ears, .stop = j / 6};
        struct dc_stage *first = NULL, *top;
        struct dc_err err = {0};
        struct t_pulled got = {0};

        assert_int_equal(dc_filter_digest_open(source_open(&m, &ears), "md5", ears.loop,
                                               t_ears_waker(&ears), &first, &err),
                         0);
        top = decode_open(first, kinds[i].codec, &ears);
        if (how.stop > 0)
            t_pull(top, &how, &got);
        dc_stage_close(top);
        if (how.stop > 0)
            t_pull_end(&got);
    }
    t_ears_close(&ears);
}

TEST(upstream_failure_is_passed_on)
{
    const struct dc_filter_faults faults = {.fail_at = 2000, .kind = DC_REMOTE};

    for (size_t i = 0; i < DC_LEN(kinds) * 3; i++) {
        size_t k = i % DC_LEN(kinds);
        const struct dc_source_memory m = {.data = large[k].data,
                                           .len = large[k].len,
                                           .fragment = 100,
                                           .keeps = (unsigned)(i / DC_LEN(kinds))};
        struct dc_stage *broken = NULL;
        struct dc_err err = {0};
        struct t_pulled got;

        assert_int_equal(dc_filter_fault_open(source_open(&m, NULL), &faults, &broken, &err),
                         0);
        struct dc_stage *top = decode_open(broken, kinds[k].codec, NULL);
        t_pull(top, &(struct t_puller){.cap = CAP, .spare = 1, .keep = true}, &got);
        assert_int_equal(got.last, DC_PULL_FAIL);
        assert_int_equal(got.err.kind, DC_REMOTE);
        dc_stage_close(top);
        t_pull_end(&got);
    }
}

TEST(holes_in_compressed_input_are_read_as_zeros)
{
    struct t_packed p = {0};
    struct dc_stage *holes = NULL;
    struct dc_err err = {0};
    struct t_pulled got;
    char *zeros = calloc(1, CAP);

    t_pack_xz(&p, text, SMALL);
    while (p.len % 4 != 0)
        t_pack_add(&p, "", 1);
    t_pack_add(&p, zeros, CAP); /* padding, in fours */
    const struct dc_source_memory m = {.data = p.data, .len = p.len};
    assert_int_equal(dc_filter_zero_open(source_open(&m, NULL), 64, DC_MIB, &holes, &err), 0);
    struct dc_stage *top = decode_open(holes, &dc_codec_xz, NULL);
    t_pull(top, &(struct t_puller){.cap = CAP, .spare = 1, .keep = true}, &got);
    is_text(&got, SMALL);
    assert_true(holes->zeros > 0);
    dc_stage_close(top);
    t_pull_end(&got);
    free(p.data);
    free(zeros);
}

int main(void)
{
    return t_run_tests(setup, teardown);
}

TEST(read_ahead_lends_its_buffers_until_the_next_pull)
{
    static const size_t fragment[] = {7, 4096, 0};

    for (size_t i = 0; i < DC_LEN(fragment); i++) {
        const struct dc_source_memory m = {
            .data = text, .len = LARGE, .fragment = fragment[i], .wait_every = 3, .keeps = 2};
        struct dc_stage *top = source_open(&m, NULL);
        struct dc_err err = {0};
        struct dc_span span;
        size_t at = 0;

        assert_int_equal(dc_read_ahead_open(top, MEMORY, &top, &err), 0);
        for (enum dc_pull got; (got = dc_read_ahead_borrow(top, &span, &err)) != DC_PULL_END;) {
            assert_int_not_equal(got, DC_PULL_FAIL);
            if (got == DC_PULL_WAIT)
                continue;
            assert_true(span.off == at && span.len <= LARGE - at);
            assert_memory_equal(span.buf, text + at, span.len);
            at += span.len;
        }
        assert_int_equal(at, LARGE);
        dc_stage_close(top);
    }
}
