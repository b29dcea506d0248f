// SPDX-License-Identifier: Apache-2.0
/* unit/decode/test_bzip2_parallel.c - bzip2 streams of many blocks, with 1 to 16 threads. */
#include <stdlib.h>
#include <string.h>

#include <bzlib.h>

#include "base/num.h"
#include "decode/bzip2_scanner.h"
#include "decode/codec.h"
#include "lib/stages.h"
#include "lib/test.h"
#include "source/source.h"

static char plain[6 * DC_MIB], packed[6 * DC_MIB];
static size_t plain_len, packed_len;
static uint64_t memory_limit, memory_peak;

static uint8_t next_random(void)
{
    static uint32_t x = 1;

    x = x * 1664525 + 1013904223;
    return (uint8_t)(x >> 24);
}

/* Compresses the next `len` bytes of `plain` into a stream with blocks of 100 kB. */
static void add_stream(size_t len)
{
    unsigned size = (unsigned)(sizeof packed - packed_len);

    assert_int_equal(BZ2_bzBuffToBuffCompress(packed + packed_len, &size, plain + plain_len,
                                              (unsigned)len, 1, 0, 0),
                     BZ_OK);
    plain_len += len;
    packed_len += size;
}

static void add_random_stream(size_t len)
{
    for (size_t i = 0; i < len; i++)
        plain[plain_len + i] = (char)next_random();
    add_stream(len);
}

static bool may_use_memory(struct dc_memory_account *account, uint64_t bytes)
{
    (void)account;
    if (bytes <= memory_limit)
        memory_peak = bytes;
    return bytes <= memory_limit;
}

/* Checks that all output is right, and that it is complete unless there is an error. */
static enum dc_err_kind decode(unsigned threads, size_t piece)
{
    struct dc_memory_account account = {.may_use = may_use_memory};
    const struct dc_decode_options options = {
        .memory_bytes = 200 * DC_MIB, .threads = threads, .account = &account};
    const struct dc_source_memory input = {
        .data = packed, .len = packed_len, .fragment = piece};
    char buffer[50000];
    struct dc_span span = {.buf = buffer, .cap = sizeof buffer};
    struct dc_source *source = NULL;
    struct dc_stage *top = NULL;
    struct dc_err err = {0};
    size_t at = 0;

    memory_peak = 0;
    assert_int_equal(dc_source_memory_open(NULL, &input, (struct dc_waker){0}, &source, &err),
                     0);
    assert_int_equal(dc_decode_open(&source->st, &dc_codec_bzip2, &options, &top, &err), 0);
    for (; dc_stage_pull(top, &span, &err) == DC_PULL_SPAN; at += span.len)
        assert_true(at + span.len <= plain_len && memcmp(buffer, plain + at, span.len) == 0);
    dc_stage_close(top);
    assert_true(err.kind != DC_OK || at == plain_len);
    return err.kind;
}

static int reset(void **state)
{
    (void)state;
    memset(plain, 0, sizeof plain);
    plain_len = packed_len = 0;
    memory_limit = UINT64_MAX;
    return 0;
}

TEST_WITH(thread_count_follows_the_memory_limit, reset, NULL)
{
    add_random_stream(4 * DC_MIB); /* More than the smallest window holds. */
    assert_int_equal(decode(16, 0), DC_OK);
    assert_true(memory_peak > 100 * DC_MIB);
    memory_limit = 20 * DC_MIB;
    assert_int_equal(decode(16, 1000), DC_OK);
    assert_true(memory_peak > 0);
    memory_limit = 0;
    assert_int_equal(decode(16, 0), DC_OK);
}

TEST_WITH(long_runs_and_empty_streams_are_decoded, reset, NULL)
{
    add_stream(0);
    add_stream(2 * DC_MIB); /* Exactly fills a block's output buffer. */
    add_stream(0);
    add_stream(3 * DC_MIB);
    add_random_stream(1);
    assert_int_equal(decode(1, 1), DC_OK);
    assert_int_equal(decode(16, 1), DC_OK);
}

/*
 * Adds a stream of three blocks that each contain `magic`. A block's header has one bit for
 * each byte value that occurs in it, so the choice of values can spell any number.
 */
static void add_stream_containing(uint64_t magic)
{
    const size_t len = 250000;
    uint8_t values[BZIP2_MAGIC_BITS];
    unsigned n = 0, at = 0;

    for (unsigned bit = 0; bit < BZIP2_MAGIC_BITS; bit++)
        if (magic >> (BZIP2_MAGIC_BITS - 1 - bit) & 1)
            values[n++] = (uint8_t)bit;
    for (size_t i = 0; i < len; i++) {
        at = (at + 1 + next_random() % 8) % n; /* A run would add its length as a value. */
        plain[plain_len + i] = (char)values[at];
    }
    add_stream(len);
}

TEST_WITH(magic_numbers_inside_blocks_are_not_boundaries, reset, NULL)
{
    static const uint64_t magics[] = {0x314159265359, 0x177245385090};

    for (size_t i = 0; i < DC_LEN(magics); i++) {
        struct bzip2_scanner scanner = {0};
        const size_t start = packed_len;

        add_stream_containing(magics[i]);
        assert_in_range(bzip2_scan(&scanner, (uint8_t *)packed + start, packed_len - start), 1,
                        40);
        assert_int_equal(scanner.state, BZIP2_AT_BOUNDARY);
        add_random_stream(150000);
    }
    assert_int_equal(decode(2, 7), DC_OK);
    assert_int_equal(decode(16, 0), DC_OK);
}

TEST_WITH(damage_is_never_accepted, reset, NULL)
{
    for (size_t i = 0; i < 3; i++)
        add_random_stream(10);
    const size_t whole = packed_len;
    for (size_t at = 0; at < whole; at++) {
        packed[at] ^= (char)0x80;
        const enum dc_err_kind result = decode(2, 0);
        assert_true(at + 2 != whole || result == DC_CORRUPT); /* The last stream's CRC. */
        packed[at] ^= (char)0x80;
    }
    for (packed_len = whole - 40; packed_len < whole; packed_len++)
        assert_int_equal(decode(2, 0), DC_CORRUPT);
    memcpy(packed + whole, "signature", sizeof "signature");
    packed_len += sizeof "signature";
    assert_int_equal(decode(2, 0), DC_OK);

    memset(packed + 20, 0, sizeof packed - 20); /* A block without an end. */
    packed_len = sizeof packed;
    assert_int_equal(decode(2, 0), DC_CORRUPT);
}
