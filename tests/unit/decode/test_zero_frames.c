// SPDX-License-Identifier: Apache-2.0
/* unit/decode/test_zero_frames.c - repeated frames of zeros become holes, and nothing else does. */
#include <sched.h>
#include <stdlib.h>
#include <string.h>

#include <zstd.h>

#include "base/num.h"
#include "decode/codec.h"
#include "format/format.h"
#include "lib/pack.h"
#include "lib/stages.h"
#include "lib/test.h"
#include "source/source.h"

#define FRAME_BYTES  (128 * DC_KIB)
#define BUFFER_BYTES (64 * DC_KIB)
enum { MAX_FRAMES = 9000 };

struct decoder {
    const char *name;
    const struct dc_codec *codec;
    t_pack *pack;
    unsigned threads;
    bool keeps;
};

/* As in a backup, the frame states its size and has a checksum. */
static void pack_zstd(struct t_packed *p, const void *data, size_t len)
{
    ZSTD_CCtx *context = ZSTD_createCCtx();
    char frame[256];

    ZSTD_CCtx_setParameter(context, ZSTD_c_checksumFlag, 1);
    const size_t size = ZSTD_compress2(context, frame, sizeof frame, data, len);
    assert_false(ZSTD_isError(size));
    ZSTD_freeCCtx(context);
    t_pack_add(p, frame, size);
}

static const struct decoder decoders[] = {
    {"zstd", &dc_codec_zstd, pack_zstd, 1, false},
    {"zstd in its own thread", &dc_codec_zstd, pack_zstd, 1, true},
    {"zstd in parallel", &dc_codec_zstd, pack_zstd, 4, true},
    {"gzip", &dc_codec_gzip, t_pack_gzip, 1, true},
};

/* --- The input --- */

/* Each frame is zeros, except perhaps for its last byte. */
static struct frame {
    struct dc_stream_point end;
    char last_byte;
} frames[MAX_FRAMES];
static size_t n_frames;
static struct t_packed packed;

static int reset(void **state)
{
    (void)state;
    free(packed.data);
    packed = (struct t_packed){0};
    n_frames = 1; /* An empty one, which ends at the start. */
    return 0;
}

static void add_frames(const struct decoder *d, size_t count, size_t len, char last_byte)
{
    static char plain[FRAME_BYTES];
    struct t_packed one = {0};

    plain[len - 1] = last_byte;
    d->pack(&one, plain, len);
    plain[len - 1] = 0;
    packed.data = realloc(packed.data, packed.len + count * one.len);
    for (; count > 0; count--, n_frames++) {
        assert_true(n_frames < MAX_FRAMES);
        memcpy(packed.data + packed.len, one.data, one.len);
        packed.len += one.len;
        frames[n_frames] =
            (struct frame){{packed.len, frames[n_frames - 1].end.out + len}, last_byte};
    }
    free(one.data);
}

/* Includes repeated frames that are nearly zeros, and zeros of another, unaligned length. */
static void add_mixed_frames(const struct decoder *d)
{
    add_frames(d, 10, FRAME_BYTES, 0);
    add_frames(d, 3, FRAME_BYTES, 1);
    add_frames(d, 3, FRAME_BYTES, 0);
    add_frames(d, 1, 1000, 2);
    add_frames(d, 10, FRAME_BYTES - 1, 0);
}

/* --- Decoding --- */

struct reading {
    struct dc_stream_position start;
    size_t input_piece;
    bool refuses_holes;
    bool is_raw_image; /* Read through the stage of raw images, which requests holes itself. */

    uint64_t at, holes;
    size_t next_frame; /* The first one that ends after `at`. */
    bool can_resume_at_1_gib;
};

static void check_span(struct reading *r, const struct dc_span *span)
{
    char *data = span->buf;

    assert_int_equal(span->off, r->at);
    r->at += span->len;
    for (; r->next_frame < n_frames && frames[r->next_frame].end.out <= r->at;
         r->next_frame++) {
        const struct frame *f = &frames[r->next_frame];

        if (f->last_byte == 0 || f->end.out <= span->off)
            continue;
        assert_int_equal(span->kind, DC_SPAN_DATA);
        data[f->end.out - 1 - span->off] ^= f->last_byte;
    }
    if (span->kind == DC_SPAN_ZERO) {
        assert_true(!r->refuses_holes && span->len % 4096 == 0);
        r->holes += span->len;
    } else {
        assert_true(dc_all_zero(data, span->len));
    }
}

static void check_frame_end(const struct decoder *d, struct reading *r,
                            struct dc_stream_point point)
{
    size_t i = r->next_frame - 1;

    while (i > 0 && frames[i].end.out > point.out)
        i--;
    assert_int_equal(point.out, frames[i].end.out);
    /* gzip may have read the first byte of the next member. */
    assert_in_range(point.in, frames[i].end.in,
                    frames[i].end.in + (d->codec == &dc_codec_gzip));
    r->can_resume_at_1_gib |= point.out == DC_GIB;
}

/* Checks all spans and frame boundaries, except those of damaged input. */
static enum dc_err_kind decode(const struct decoder *d, struct reading *r, bool is_damaged)
{
    static char buffers[DC_DECODE_KEEPS + 1][BUFFER_BYTES];
    const struct dc_decode_options options = {.memory_bytes = 48 * DC_MIB,
                                              .threads = d->threads};
    const struct dc_source_memory input = {
        .data = packed.data, .len = packed.len, .fragment = r->input_piece};
    struct dc_source *source = NULL;
    struct dc_stage *top = NULL;
    struct dc_err err = {0};
    enum dc_pull got = DC_PULL_WAIT;
    size_t lent = 0;
    void *buffer = NULL;

    r->at = r->start.at;
    assert_int_equal(dc_source_memory_open(NULL, &input, (struct dc_waker){0}, &source, &err),
                     0);
    assert_int_equal(dc_decode_open(&source->st, d->codec, &options, &top, &err), 0);
    assert_true(r->at == 0 || dc_decode_resume(top, r->start, &err) == 0);
    const struct dc_stage *decoder = top;
    assert_true(!r->is_raw_image || dc_format_raw_open(top, BUFFER_BYTES, &top, &err) == 0);
    while (got == DC_PULL_WAIT || got == DC_PULL_SPAN) {
        struct dc_span span = {.buf = buffer ? buffer : buffers[lent++],
                               .cap = BUFFER_BYTES,
                               .keep = d->keeps,
                               .whole_holes = !r->refuses_holes && !r->is_raw_image};

        got = dc_stage_pull(top, &span, &err);
        buffer = span.buf;
        if (got == DC_PULL_WAIT)
            (void)sched_yield();
        if (got != DC_PULL_SPAN || is_damaged)
            continue;
        check_span(r, &span);
        check_frame_end(d, r, dc_decode_get_last_frame_end(decoder));
        memset(buffer, 0xff, BUFFER_BYTES);
    }
    dc_stage_close(top);
    if (!is_damaged && (err.kind != DC_OK || r->at != frames[n_frames - 1].end.out))
        fail_msg("%s: ended at %llu: %s", d->name, (unsigned long long)r->at, err.msg);
    return err.kind;
}

/* --- Tests --- */

TEST_WITH(a_long_run_is_a_hole_with_points_to_resume_at, NULL, reset)
{
    for (const struct decoder *d = decoders; d < decoders + DC_LEN(decoders); d++) {
        struct reading r = {.is_raw_image = true};

        reset(state);
        add_frames(d, 1, FRAME_BYTES, 1);
        add_frames(d, DC_GIB / FRAME_BYTES + 100, FRAME_BYTES, 0);
        add_frames(d, 1, 10, 1);
        (void)decode(d, &r, false);
        if (r.at - r.holes > 4 * DC_MIB || !r.can_resume_at_1_gib)
            fail_msg("%s: %llu bytes of data", d->name, (unsigned long long)(r.at - r.holes));
    }
}

TEST_WITH(similar_frames_are_decoded_wherever_the_input_is_cut, NULL, reset)
{
    static const size_t pieces[] = {0, 1, 7, 101, 1009};

    for (const struct decoder *d = decoders; d < decoders + DC_LEN(decoders); d++) {
        reset(state);
        add_mixed_frames(d);
        for (size_t i = 0; i < DC_LEN(pieces); i++)
            (void)decode(d, &(struct reading){.input_piece = pieces[i]}, false);
        (void)decode(d, &(struct reading){.refuses_holes = true}, false);
    }
}

TEST_WITH(decoding_resumes_inside_a_run, NULL, reset)
{
    for (const struct decoder *d = decoders; d < decoders + DC_LEN(decoders); d++) {
        reset(state);
        add_mixed_frames(d);
        for (size_t i = 1; i < 20; i += 6) {
            struct reading r = {.start = {frames[i].end, frames[i + 5].end.out + 7}};

            (void)decode(d, &r, false);
        }
    }
}

TEST_WITH(a_damaged_or_truncated_frame_in_a_run_is_corrupt, NULL, reset)
{
    for (const struct decoder *d = decoders; d < decoders + DC_LEN(decoders); d++) {
        reset(state);
        add_frames(d, 12, FRAME_BYTES, 0);
        for (size_t back = 1; back <= 8; back++) {
            packed.data[frames[11].end.in - back] ^= 0x10;
            assert_int_equal(decode(d, &(struct reading){0}, true), DC_CORRUPT);
            packed.data[frames[11].end.in - back] ^= 0x10;
        }
        packed.len--;
        assert_int_equal(decode(d, &(struct reading){0}, true), DC_CORRUPT);
    }
}
