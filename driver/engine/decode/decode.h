// SPDX-License-Identifier: Apache-2.0
/*
 * decode/decode.h - decompression stages.
 *
 * Truncated input and trailing garbage are errors. After gzip and bzip2 data, however, zeros
 * and up to 1 MiB of other bytes are ignored, as their own tools do. Pulls fail with DC_CORRUPT
 * and the byte offset, with DC_UNSUPPORTED and the memory needed, or with an upstream error.
 *
 * Buffers that the stage may keep are filled by a separate thread. Others are filled
 * synchronously. With `whole_holes`, repeated zstd frames and gzip members of zeros become zero
 * spans.
 */
#pragma once
#include <stdint.h>

#include "base/system/memory.h"
#include "decant/stage.h"

struct dc_codec;
struct dc_loop;

/* A decoder's `keeps`: one buffer being filled, one queued and two waiting for delivery. */
enum { DC_DECODE_KEEPS = 4 };

struct dc_decode_options {
    uint64_t memory_bytes; /* Normal memory limit for the whole stage. */
    /*
     * Higher limit for input with a large window, such as xz -9 or zstd --long. 0 means
     * `memory_bytes`.
     */
    uint64_t history_bytes;
    /* Higher limit for decompressing blocks in parallel. 0 means `memory_bytes`. */
    uint64_t parallel_bytes;
    struct dc_memory_account *account; /* Charged for decompression windows. May be NULL. */
    /* Threads for formats that can use them, or 0 for dc_count_processors(). */
    unsigned threads;
    const void *argument; /* Passed to the codec while it is opened. */
    struct dc_loop *loop; /* Runs `waker`. Tests may pass NULL to disable wakeups. */
    struct dc_waker waker;
};

/* Returns the codec for a format name from dc_format_recognise(), or NULL if there is none. */
const struct dc_codec *dc_decode_find(const char *format);

/*
 * Opens a stage that decompresses `up`. Calling dc_stage_close() on the last stage closes them
 * all.
 */
int dc_decode_open(struct dc_stage *up, const struct dc_codec *codec,
                   const struct dc_decode_options *options, struct dc_stage **ret,
                   struct dc_err *err);

/* Returns the last frame boundary within the data that the decoder has delivered. */
struct dc_stream_point dc_decode_get_last_frame_end(const struct dc_stage *st);
/*
 * Seeks upstream to `to.point`, so that the next span begins at `to.at`. The decoder must not
 * have been pulled with `keep` yet.
 */
int dc_decode_resume(struct dc_stage *st, struct dc_stream_position to, struct dc_err *err);

/*
 * Opens a stage that lends buffers of its own to `up`. Decompression and hashing then run in
 * their threads even if the reader cannot lend any. Takes a small share of `memory_bytes`.
 */
int dc_read_ahead_open(struct dc_stage *up, uint64_t memory_bytes, struct dc_stage **ret,
                       struct dc_err *err);
/*
 * Pulls from that stage without copying. The caller provides no buffer: `ret->buf` is one of
 * the stage's, and is valid until the next pull.
 */
enum dc_pull dc_read_ahead_borrow(struct dc_stage *st, struct dc_span *ret, struct dc_err *err);

/* Updates a CRC-32 as used by gzip and zip. The initial value is 0. */
uint32_t dc_crc32_add(uint32_t crc, const void *data, size_t len);
/*
 * Returns true if `head` starts a zlib stream. Its two-byte magic is weak evidence, so this
 * also tries to decompress it.
 */
bool dc_decode_is_zlib(const void *head, size_t len);

/*
 * Signature of a DMG's 512-byte trailer. The start of a DMG may look like ordinary compressed
 * data.
 */
#define DC_DMG_TRAILER "koly\0\0\0\4\0\0\2\0"
#define DC_DMG_REFUSAL                                                                     \
    "the source is a macOS disk image (DMG); convert it with: qemu-img convert -f dmg -O " \
    "qcow2"
