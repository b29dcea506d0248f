// SPDX-License-Identifier: Apache-2.0
/*
 * unit/decode/test_decode_block.c - compressed blocks decode completely and independently, or
 * are refused.
 */
#include "decode/block_decoder.h"

#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/num.h"
#include "lib/pack.h"
#include "lib/test.h"

enum { SMALL = 900, LARGE = 64 * 1024, PAGES = 40 };

static const struct kind {
    const char *name;
    enum dc_block_kind kind;
    t_pack *pack;
    bool checked; /* the block has a checksum */
} kinds[] = {
    {"deflate", DC_BLOCK_DEFLATE, t_pack_block_deflate, false},
    {"zlib", DC_BLOCK_ZLIB, t_pack_block_zlib, true},
    {"zstd", DC_BLOCK_ZSTD, t_pack_block_zstd, false},
    {"zstd of unknown size", DC_BLOCK_ZSTD, t_pack_zstd, false},
};

/* Memory that is followed by a guard page, so that an overrun crashes. */
struct walled {
    uint8_t *map, *wall;
    size_t bytes;
};

static void walled_new(struct walled *w)
{
    size_t page = (size_t)sysconf(_SC_PAGESIZE);

    w->bytes = (PAGES + 1) * page;
    w->map = mmap(NULL, w->bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    assert_ptr_not_equal(w->map, MAP_FAILED);
    w->wall = w->map + PAGES * page;
    assert_int_equal(mprotect(w->wall, page, PROT_NONE), 0);
}

static struct walled in, out;
static uint8_t text[LARGE];

static int setup(void **state)
{
    uint32_t x = 12345;

    (void)state;
    for (size_t i = 0; i < LARGE; i++) {
        x = x * 1103515245 + 12345;
        text[i] = (uint8_t)(i % 500 < 300 ? 'a' + x % 4 / 3 : x >> 24);
    }
    walled_new(&in);
    walled_new(&out);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    munmap(in.map, in.bytes);
    munmap(out.map, out.bytes);
    return 0;
}

/* Decodes `len` bytes into the last `out_len` bytes before the guard page of `out`. */
static enum dc_err_kind run(struct dc_block_decoder *d, const void *data, size_t len,
                            size_t out_len, struct dc_err *err)
{
    *err = (struct dc_err){0};
    memcpy(in.wall - len, data, len);
    memset(out.wall - out_len, 0xee, out_len);
    int rc =
        dc_block_decoder_run(d, in.wall - len, len, out.wall - out_len, out_len, out_len, err);
    assert_int_equal(rc, err->kind == DC_OK ? 0 : -1);
    return err->kind;
}

static struct dc_block_decoder *decoder_new(enum dc_block_kind kind)
{
    struct dc_block_decoder *d = NULL;
    struct dc_err err = {0};

    assert_int_equal(dc_block_decoder_new(kind, &d, &err), 0);
    return d;
}

TEST(decoder_is_reusable_for_consecutive_blocks)
{
    static const size_t len[] = {1, SMALL, LARGE, 4096, 512}, behind[] = {0, 1, 511};
    static const uint8_t junk[511] = {0x28, 0xb5, 0x2f, 0xfd, 0xff};
    struct dc_err err;

    for (size_t i = 0; i < DC_LEN(kinds); i++) {
        struct dc_block_decoder *d = decoder_new(kinds[i].kind);

        for (size_t j = 0; j < DC_LEN(len) * DC_LEN(behind); j++) {
            size_t n = len[j % DC_LEN(len)];
            struct t_packed p = {0};

            kinds[i].pack(&p, text, n);
            t_pack_add(&p, junk, behind[j / DC_LEN(len)]); /* to the end of a sector */
            if (run(d, p.data, p.len, n, &err) != DC_OK)
                fail_msg("%s: %s", kinds[i].name, err.msg);
            assert_memory_equal(out.wall - n, text, n);
            free(p.data);
        }
        dc_block_decoder_free(d);
    }
    dc_block_decoder_free(NULL);
}

TEST(other_sizes_are_refused)
{
    static const size_t wrong[] = {0, 1, SMALL - 1, SMALL + 1, LARGE};
    struct dc_err err;

    for (size_t i = 0; i < DC_LEN(kinds); i++) {
        struct dc_block_decoder *d = decoder_new(kinds[i].kind);
        struct t_packed p = {0};

        kinds[i].pack(&p, text, SMALL);
        for (size_t j = 0; j < DC_LEN(wrong); j++) {
            if (run(d, p.data, p.len, wrong[j], &err) != DC_CORRUPT)
                fail_msg("%s, %zu bytes: %s", kinds[i].name, wrong[j], err.msg);
            assert_non_null(strstr(err.msg, "block"));
        }
        /* The decoder still works. */
        assert_int_equal(run(d, p.data, p.len, SMALL, &err), DC_OK);
        free(p.data);
        dc_block_decoder_free(d);
    }
}

TEST(any_truncation_is_detected)
{
    struct dc_err err;

    for (size_t i = 0; i < DC_LEN(kinds); i++) {
        struct dc_block_decoder *d = decoder_new(kinds[i].kind);
        struct t_packed p = {0};

        kinds[i].pack(&p, text, SMALL);
        for (size_t cut = 0; cut < p.len; cut++)
            assert_int_equal(run(d, p.data, cut, SMALL, &err), DC_CORRUPT);
        free(p.data);
        dc_block_decoder_free(d);
    }
}

TEST(decoded_size_must_be_within_the_range)
{
    static const struct {
        size_t least, most;
        enum dc_err_kind want;
    } rows[] = {{SMALL, LARGE, DC_OK},
                {0, LARGE, DC_OK},
                {1, SMALL, DC_OK},
                {SMALL + 1, LARGE, DC_CORRUPT},
                {1, SMALL - 1, DC_CORRUPT}};
    struct dc_err err = {0};

    for (size_t i = 0; i < DC_LEN(kinds); i++) {
        struct dc_block_decoder *d = decoder_new(kinds[i].kind);
        struct t_packed p = {0};

        kinds[i].pack(&p, text, SMALL);
        for (size_t j = 0; j < DC_LEN(rows); j++) {
            uint8_t *to = out.wall - rows[j].most;

            err = (struct dc_err){0};
            (void)dc_block_decoder_run(d, p.data, p.len, to, rows[j].least, rows[j].most, &err);
            assert_int_equal(err.kind, rows[j].want);
            if (err.kind == DC_OK)
                assert_memory_equal(to, text, SMALL);
        }
        free(p.data);
        dc_block_decoder_free(d);
    }
}

/*
 * Deflate has no checksum, so only memory safety can be checked. Codecs with a checksum must
 * not return wrong data.
 */
TEST(corrupt_data_never_overflows_the_buffer)
{
    struct dc_err err;

    for (size_t i = 0; i < DC_LEN(kinds); i++) {
        struct dc_block_decoder *d = decoder_new(kinds[i].kind);
        struct t_packed p = {0};
        size_t refused = 0;

        kinds[i].pack(&p, text, SMALL);
        for (size_t bit = 0; bit < p.len * 8; bit++) {
            p.data[bit / 8] ^= (uint8_t)(1 << bit % 8);
            enum dc_err_kind kind = run(d, p.data, p.len, SMALL, &err);
            assert_true(kind == DC_OK || kind == DC_CORRUPT);
            if (kind == DC_OK && kinds[i].checked)
                assert_memory_equal(out.wall - SMALL, text, SMALL);
            refused += kind != DC_OK;
            p.data[bit / 8] ^= (uint8_t)(1 << bit % 8);
        }
        assert_true(refused > 100);
        free(p.data);
        dc_block_decoder_free(d);
    }
}

TEST(counts_that_are_too_large)
{
    struct dc_block_decoder *d = decoder_new(DC_BLOCK_DEFLATE);
    struct dc_err err = {0};

    assert_int_equal(dc_block_decoder_run(d, text, 1, text, 1ull << 32, 1ull << 32, &err), -1);
    assert_int_equal(err.kind, DC_UNSUPPORTED);
    dc_block_decoder_free(d);
}

int main(void)
{
    return t_run_tests(setup, teardown);
}
