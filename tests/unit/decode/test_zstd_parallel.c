// SPDX-License-Identifier: Apache-2.0
/* unit/decode/test_zstd_parallel.c - series of zstd frames decode alike with 1 and 16 threads. */
#include <string.h>

#include <zstd.h>

#include "base/num.h"
#include "decode/codec.h"
#include "lib/stages.h"
#include "lib/test.h"
#include "source/source.h"

#define FRAME_BYTES (512 * DC_KIB)
/* The serial decoder reserves less than this for a frame of FRAME_BYTES. */
#define SERIAL_MEMORY (2 * DC_MIB)

static char plain[16 * DC_MIB], packed[16 * DC_MIB];
static size_t plain_len, packed_len;
static struct dc_stream_point frame_ends[256];
static size_t n_frame_ends;
static uint64_t memory_limit, memory_peak;

static void record_frame_end(void)
{
    assert_true(n_frame_ends < DC_LEN(frame_ends));
    frame_ends[n_frame_ends++] = (struct dc_stream_point){packed_len, plain_len};
}

/* Adds a frame with a checksum. Each byte has `random_bits`, so 8 make it incompressible. */
static void add_frame(size_t len, unsigned random_bits, bool states_size)
{
    static uint32_t x = 1;
    ZSTD_CCtx *context = ZSTD_createCCtx();

    for (size_t i = 0; i < len; i++) {
        x = x * 1664525 + 1013904223;
        plain[plain_len + i] = (char)(x >> 24 >> (8 - random_bits));
    }
    ZSTD_CCtx_setParameter(context, ZSTD_c_checksumFlag, 1);
    ZSTD_CCtx_setParameter(context, ZSTD_c_contentSizeFlag, states_size);
    const size_t size = ZSTD_compress2(context, packed + packed_len, sizeof packed - packed_len,
                                       plain + plain_len, len);
    assert_false(ZSTD_isError(size));
    ZSTD_freeCCtx(context);
    plain_len += len;
    packed_len += size;
    record_frame_end();
}

/* Adds frames as a backup has them: full, short, incompressible, of zeros, and empty. */
static void add_backup_frames(void)
{
    add_frame(FRAME_BYTES, 4, true);
    add_frame(FRAME_BYTES, 8, true);
    add_frame(1000, 4, true);
    add_frame(FRAME_BYTES, 0, true);
    add_frame(0, 0, true);
    add_frame(FRAME_BYTES / 2 - 1, 8, true);
    add_frame(FRAME_BYTES, 8, true);
}

static void add_large_frame(void)
{
    add_frame(FRAME_BYTES + 1, 4, true);
}

static void add_frame_without_size(void)
{
    add_frame(5000, 4, false);
}

static void add_skippable_frame(void)
{
    static const char frame[] = "\x50\x2a\x4d\x18\4\0\0\0skip";

    memcpy(packed + packed_len, frame, sizeof frame - 1);
    packed_len += sizeof frame - 1;
    record_frame_end();
}

static bool is_frame_end(struct dc_stream_point point)
{
    for (size_t i = 0; i < n_frame_ends; i++) {
        if (frame_ends[i].in == point.in && frame_ends[i].out == point.out)
            return true;
    }
    return false;
}

static bool may_use_memory(struct dc_memory_account *account, uint64_t bytes)
{
    (void)account;
    if (bytes <= memory_limit)
        memory_peak = DC_MAX(memory_peak, bytes);
    return bytes <= memory_limit;
}

/*
 * Decodes from `start` on, with input in pieces of this size. Checks that every checkpoint lies
 * between two frames, and that the output is right and complete unless there is an error.
 */
static enum dc_err_kind decode_from(struct dc_stream_position start, unsigned threads,
                                    size_t piece)
{
    struct dc_memory_account account = {.may_use = may_use_memory};
    const struct dc_decode_options options = {
        .memory_bytes = 48 * DC_MIB, .threads = threads, .account = &account};
    const struct dc_source_memory input = {
        .data = packed, .len = packed_len, .fragment = piece};
    char buffer[50000];
    struct dc_span span = {.buf = buffer, .cap = sizeof buffer};
    struct dc_source *source = NULL;
    struct dc_stage *top = NULL;
    struct dc_err err = {0};
    size_t at = start.at;
    bool is_right = true;

    memory_peak = 0;
    assert_int_equal(dc_source_memory_open(NULL, &input, (struct dc_waker){0}, &source, &err),
                     0);
    assert_int_equal(dc_decode_open(&source->st, &dc_codec_zstd, &options, &top, &err), 0);
    assert_true(at == 0 || dc_decode_resume(top, start, &err) == 0);
    while (dc_stage_pull(top, &span, &err) == DC_PULL_SPAN) {
        const struct dc_stream_point checkpoint = dc_decode_get_last_frame_end(top);

        is_right &= at + span.len <= plain_len && memcmp(buffer, plain + at, span.len) == 0;
        at += span.len;
        assert_true(is_frame_end(checkpoint) && checkpoint.out <= at);
    }
    dc_stage_close(top);
    assert_int_equal(account.used, 0);
    assert_true(err.kind != DC_OK || (is_right && at == plain_len));
    return err.kind;
}

static enum dc_err_kind decode(unsigned threads, size_t piece)
{
    return decode_from((struct dc_stream_position){0}, threads, piece);
}

static int reset(void **state)
{
    (void)state;
    plain_len = packed_len = n_frame_ends = 0;
    record_frame_end();
    memory_limit = UINT64_MAX;
    return 0;
}

TEST_WITH(threads_start_if_processors_and_memory_allow_it, reset, NULL)
{
    static const struct {
        const char *name;
        uint64_t memory_limit;
        unsigned threads;
        bool is_parallel;
    } rows[] = {
        {"a large node", UINT64_MAX, 16, true},
        {"little memory", 9 * DC_MIB, 16, true},
        {"no memory to spare", SERIAL_MEMORY, 16, false},
        {"two processors", UINT64_MAX, 2, false},
    };

    for (size_t i = 0; i < 4; i++) /* More than all jobs hold at once. */
        add_backup_frames();
    for (size_t i = 0; i < DC_LEN(rows); i++) {
        memory_limit = rows[i].memory_limit;
        if (decode(rows[i].threads, 0) != DC_OK ||
            (memory_peak > SERIAL_MEMORY) != rows[i].is_parallel)
            fail_msg("%s: reserved %llu bytes", rows[i].name, (unsigned long long)memory_peak);
    }
}

TEST_WITH(other_frames_are_streamed_wherever_the_input_is_cut, reset, NULL)
{
    static const struct {
        const char *name;
        void (*add)(void);
    } rows[] = {
        {"a large frame", add_large_frame},
        {"a frame without a size", add_frame_without_size},
        {"a skippable frame", add_skippable_frame},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        reset(state);
        add_backup_frames();
        rows[i].add();
        add_frame(1000, 4, true);
        if (decode(16, 0) != DC_OK || decode(16, 4099) != DC_OK)
            fail_msg("%s after a backup's frames", rows[i].name);

        /* Small frames, so that a piece can end at each byte of the other frame's header. */
        reset(state);
        add_frame(10, 4, true);
        add_frame(10, 4, true);
        const size_t header = packed_len;
        rows[i].add();
        add_frame(10, 4, true);
        for (size_t piece = header; piece < header + 24; piece++) {
            if (decode(16, piece) != DC_OK)
                fail_msg("%s, in pieces of %zu bytes", rows[i].name, piece);
        }
    }
}

TEST_WITH(decoding_resumes_at_every_frame, reset, NULL)
{
    add_backup_frames();
    for (size_t i = 1; i + 1 < n_frame_ends; i++) {
        const struct dc_stream_position start = {frame_ends[i], frame_ends[i].out + 7};

        assert_int_equal(decode_from(start, 16, 100000), DC_OK);
    }
}

TEST_WITH(truncated_input_is_corrupt, reset, NULL)
{
    for (size_t i = 0; i < 4; i++)
        add_frame(30, 4, true);
    const size_t whole = packed_len;
    for (packed_len = frame_ends[3].in + 1; packed_len < whole; packed_len++) {
        assert_int_equal(decode(16, 0), DC_CORRUPT);
        assert_int_equal(decode(16, 1), DC_CORRUPT);
    }
}

TEST_WITH(damaged_input_fails_as_with_one_thread, reset, NULL)
{
    for (size_t i = 0; i < 4; i++)
        add_frame(30, 4, true);
    for (size_t at = frame_ends[1].in; at < packed_len; at++) {
        packed[at] ^= 0x02;
        const enum dc_err_kind serial = decode(1, 0);
        if (serial == DC_OK || decode(16, 0) != serial)
            fail_msg("byte %zu", at);
        packed[at] ^= 0x02;
    }
}
