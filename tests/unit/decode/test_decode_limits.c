// SPDX-License-Identifier: Apache-2.0
/*
 * unit/decode/test_decode_limits.c - memory limits of the decoders, and padding between
 * streams.
 */
#include <stdlib.h>
#include <string.h>

#include <lzma.h>

#include "base/num.h"
#include "decode/codec.h"
#include "lib/pack.h"
#include "lib/stages.h"
#include "lib/test.h"
#include "source/source.h"

enum { LEN = 100000 };

/* Returns the result, and the number of decoded bytes. */
static enum dc_err_kind unpack_ways(const struct dc_codec *codec, const struct t_packed *p,
                                    const struct dc_decode_options *options, size_t *ret_len,
                                    struct dc_err *err)
{
    const struct dc_source_memory m = {.data = p->data, .len = p->len};
    struct dc_source *src = NULL;
    struct dc_stage *top = NULL;
    char borrowed[4096];
    struct dc_span span = {.buf = borrowed, .cap = sizeof borrowed};

    *err = (struct dc_err){0};
    *ret_len = 0;
    assert_int_equal(dc_source_memory_open(NULL, &m, (struct dc_waker){0}, &src, err), 0);
    if (dc_decode_open(&src->st, codec, options, &top, err) != 0) {
        dc_stage_close(&src->st);
        return err->kind;
    }
    while (dc_stage_pull(top, &span, err) == DC_PULL_SPAN)
        *ret_len += span.len;
    dc_stage_close(top);
    return err->kind;
}

static enum dc_err_kind unpack(const struct dc_codec *codec, const struct t_packed *p,
                               uint64_t memory, unsigned threads, size_t *ret_len,
                               struct dc_err *err)
{
    const struct dc_decode_options options = {.memory_bytes = memory, .threads = threads};

    return unpack_ways(codec, p, &options, ret_len, err);
}

static void pack_zstd_24(struct t_packed *p, const void *data, size_t len)
{
    t_pack_zstd_window(p, data, len, 24);
}

static void pack_xz_24(struct t_packed *p, const void *data, size_t len)
{
    t_pack_xz_dictionary(p, data, len, 24);
}

TEST(too_much_memory_is_refused_by_number)
{
    static const struct {
        const struct dc_codec *codec;
        t_pack *pack;
        uint64_t memory, enough;
        unsigned threads;
        const char *says, *number;
    } rows[] = {
        {&dc_codec_zstd, pack_zstd_24, 8 * DC_MIB, 18 * DC_MIB, 1, "zstd window", "17301504"},
        {&dc_codec_zstd, t_pack_zstd, 10000, 4 * DC_MIB, 1, "zstd needs", "525312"},
        {&dc_codec_xz, pack_xz_24, 8 * DC_MIB, 18 * DC_MIB, 1, "xz dictionary", "168"},
        {&dc_codec_xz, pack_xz_24, 8 * DC_MIB, 18 * DC_MIB, 4, "xz dictionary", "168"},
        {&dc_codec_bzip2, t_pack_bzip2, DC_MIB, 4 * DC_MIB, 1, "bzip2 blocks", "36"},
        {&dc_codec_gzip, t_pack_gzip, 20000, 170 * DC_KIB, 1, "gzip needs", "bytes"},
    };
    char *text = calloc(1, LEN);
    struct dc_err err;
    size_t got = 0;

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct t_packed p = {0};

        rows[i].pack(&p, text, LEN);
        assert_int_equal(unpack(rows[i].codec, &p, rows[i].memory, rows[i].threads, &got, &err),
                         DC_UNSUPPORTED);
        if (!strstr(err.msg, rows[i].says) || !strstr(err.msg, rows[i].number) ||
            !strstr(err.msg, "--memory (decant copy) or --fill-memory (decant-node)"))
            fail_msg("row %zu: %s", i, err.msg);
        assert_int_equal(unpack(rows[i].codec, &p, rows[i].enough, rows[i].threads, &got, &err),
                         DC_OK);
        assert_int_equal(got, LEN);
        free(p.data);
    }
    free(text);
}

/*
 * The memory for a block or window is allocated when the header requires it, within a separate
 * limit.
 */
TEST(history_has_a_limit_of_its_own)
{
    static const struct {
        const struct dc_codec *codec;
        t_pack *pack;
    } rows[] = {{&dc_codec_zstd, pack_zstd_24}, {&dc_codec_xz, pack_xz_24}};
    char *text = calloc(1, LEN);

    for (size_t i = 0; i < 2 * DC_LEN(rows); i++) {
        const struct dc_decode_options options = {
            .memory_bytes = 8 * DC_MIB, .history_bytes = 18 * DC_MIB, .threads = 1 + i % 2 * 3};
        struct t_packed p = {0};
        struct dc_err err = {0};
        size_t got = 0;

        rows[i / 2].pack(&p, text, LEN);
        assert_int_equal(unpack_ways(rows[i / 2].codec, &p, &options, &got, &err), DC_OK);
        assert_int_equal(got, LEN);
        free(p.data);
    }
    free(text);
}

/* Blocks that do not fit into memory together are decoded one after another. */
TEST(xz_works_with_little_memory)
{
    static const uint64_t memory[] = {600 * DC_KIB, 2 * DC_MIB, 64 * DC_MIB};
    char *text = calloc(1, 20 * LEN);
    struct t_packed p = {0};
    struct dc_err err;
    size_t got = 0;

    t_pack_xz_blocks(&p, text, 20 * LEN);
    for (size_t i = 0; i < DC_LEN(memory) * 3; i++) {
        enum dc_err_kind kind =
            unpack(&dc_codec_xz, &p, memory[i / 3], 1u << (i % 3), &got, &err);

        if (kind != DC_OK)
            fail_msg("%s", err.msg);
        assert_int_equal(got, 20 * LEN);
    }
    free(p.data);
    free(text);
}

static uint64_t several_blocks; /* memory that liblzma may use for them */

lzma_ret __real_lzma_stream_decoder_mt(lzma_stream *z, const lzma_mt *options);
lzma_ret __wrap_lzma_stream_decoder_mt(lzma_stream *z, const lzma_mt *options);
lzma_ret __wrap_lzma_stream_decoder_mt(lzma_stream *z, const lzma_mt *options)
{
    several_blocks = options->memlimit_threading;
    return __real_lzma_stream_decoder_mt(z, options);
}

/* Blocks are decoded in parallel if a separate limit allows it. */
TEST(xz_is_parallel_with_more_memory)
{
    struct dc_decode_options options = {.memory_bytes = 8 * DC_MIB, .threads = 4};
    char *text = calloc(1, LEN);
    struct t_packed p = {0};
    struct dc_err err = {0};
    size_t got = 0;

    t_pack_xz_blocks(&p, text, LEN);
    assert_int_equal(unpack_ways(&dc_codec_xz, &p, &options, &got, &err), DC_OK);
    assert_in_range(several_blocks, 4 * DC_MIB, 8 * DC_MIB);
    options.parallel_bytes = 100 * DC_MIB;
    assert_int_equal(unpack_ways(&dc_codec_xz, &p, &options, &got, &err), DC_OK);
    assert_int_equal(several_blocks, 100 * DC_MIB);
    free(p.data);
    free(text);
}

TEST(xz_padding_must_be_a_multiple_of_four)
{
    char *text = calloc(1, LEN);
    struct dc_err err;
    size_t got = 0;

    for (size_t pad = 0; pad <= 12; pad++) {
        struct t_packed p = {0};

        t_pack_xz(&p, text, LEN);
        t_pack_add(&p, text, pad);
        t_pack_xz(&p, text, LEN);
        t_pack_add(&p, text, pad);
        for (unsigned threads = 1; threads < 3; threads++) {
            enum dc_err_kind kind = unpack(&dc_codec_xz, &p, 16 * DC_MIB, threads, &got, &err);

            assert_int_equal(kind, pad % 4 == 0 ? DC_OK : DC_CORRUPT);
            if (kind == DC_OK)
                assert_int_equal(got, 2 * LEN);
        }
        free(p.data);
    }
    free(text);
}

TEST(zstd_skips_skippable_frames)
{
    static const char skippable[] = "\x5a\x2a\x4d\x18\5\0\0\0hello";
    char *text = calloc(1, LEN);
    struct t_packed p = {0};
    struct dc_err err;
    size_t got = 0;

    t_pack_add(&p, skippable, sizeof skippable - 1);
    assert_int_equal(unpack(&dc_codec_zstd, &p, 4 * DC_MIB, 1, &got, &err), DC_OK);
    assert_int_equal(got, 0);
    t_pack_zstd(&p, text, LEN);
    t_pack_add(&p, skippable, sizeof skippable - 1);
    t_pack_zstd(&p, text, LEN);
    t_pack_add(&p, skippable, sizeof skippable - 1);
    assert_int_equal(unpack(&dc_codec_zstd, &p, 4 * DC_MIB, 1, &got, &err), DC_OK);
    assert_int_equal(got, 2 * LEN);
    p.len--; /* cut short */
    assert_int_equal(unpack(&dc_codec_zstd, &p, 4 * DC_MIB, 1, &got, &err), DC_CORRUPT);
    free(p.data);
    free(text);
}
