// SPDX-License-Identifier: Apache-2.0
/* unit/decode/test_deflate64.c - our own inflater, with input that pauses anywhere, is cut or is damaged. */
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "decode/codec.h"
#include "lib/pack.h"
#include "lib/test.h"

enum { BYTES = 6000, GZIP_HEAD = 10, GZIP_TAIL = 8 };

static uint8_t text[BYTES], got[2 * BYTES];
static struct t_packed packed;

/* Without a match of 258 bytes, deflate is Deflate64. */
static int pack_text(void **state)
{
    uint32_t n = 1;

    (void)state;
    for (size_t i = 0; i < BYTES; i++) {
        n = n * 1664525 + 1013904223;
        text[i] = i > 3000 && i % 200 < 150 ? text[i - 2900] : (uint8_t)('a' + (n >> 24) % 7);
    }
    t_pack_gzip(&packed, text, BYTES);
    return 0;
}

static int free_packed(void **state)
{
    (void)state;
    free(packed.data);
    return 0;
}

/* Decodes into `got` until there is no more progress. */
static enum dc_codec_status unpack(const uint8_t *in, size_t len, size_t fragment, size_t room,
                                   size_t *ret)
{
    const struct dc_codec_limits memory = {.memory = DC_MIB};
    struct dc_codec_io io = {.in = in, .out = got};
    enum dc_codec_status at = DC_CODEC_INSIDE;
    struct dc_err err = {0};
    void *codec = NULL;

    assert_int_equal(dc_codec_deflate64.open(&memory, &codec, &err), 0);
    for (bool moved = true; moved && at == DC_CODEC_INSIDE;) {
        const struct dc_codec_io before = io;

        io.in_left = DC_MIN(fragment, len - (size_t)(io.in - in));
        io.out_left = DC_MIN(room, sizeof got - (size_t)(io.out - got));
        at = dc_codec_deflate64.step(codec, &io, &err);
        moved = io.in != before.in || io.out != before.out;
    }
    dc_codec_deflate64.close(codec);
    *ret = (size_t)(io.out - got);
    return at;
}

TEST(any_fragment_size_decodes_the_same)
{
    static const size_t sizes[] = {1, 7, 4096};
    size_t made = 0;

    for (size_t i = 0; i < 9; i++) {
        assert_int_equal(unpack(packed.data + GZIP_HEAD, packed.len - GZIP_HEAD - GZIP_TAIL,
                                sizes[i / 3], sizes[i % 3], &made),
                         DC_CODEC_TRAILING);
        assert_int_equal(made, BYTES);
        assert_memory_equal(got, text, BYTES);
    }
}

TEST(cut_data_does_not_end)
{
    size_t made = 0;

    for (size_t len = 0; len < packed.len - GZIP_HEAD - GZIP_TAIL; len++) {
        assert_int_equal(unpack(packed.data + GZIP_HEAD, len, len, BYTES, &made),
                         DC_CODEC_INSIDE);
        assert_true(memcmp(got, text, made) == 0);
    }
}

/*
 * Flips each bit of the tables, for the sanitizers. Damage that still decodes is left to the
 * zip's CRC.
 */
TEST(damaged_tables_are_handled_safely)
{
    uint8_t *data = packed.data + GZIP_HEAD;
    size_t made = 0, failed = 0;

    for (size_t bit = 0; bit < 8 * (size_t)100; bit++) {
        data[bit / 8] ^= (uint8_t)(1u << bit % 8);
        failed += unpack(data, packed.len - GZIP_HEAD, 4096, 4096, &made) == DC_CODEC_FAIL;
        data[bit / 8] ^= (uint8_t)(1u << bit % 8);
    }
    assert_true(failed > 50);
}

int main(void)
{
    return t_run_tests(pack_text, free_packed);
}
