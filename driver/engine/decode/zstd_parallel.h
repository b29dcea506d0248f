// SPDX-License-Identifier: Apache-2.0
/*
 * decode/zstd_parallel.h - decompresses a series of small zstd frames, such as a backup, in
 * several threads.
 */
#pragma once
#include "decode/zero_frame.h"

struct zstd_parallel;

enum zstd_parallel_status {
    ZSTD_PARALLEL_INSIDE,  /* It needs more input or more space for output. */
    ZSTD_PARALLEL_BETWEEN, /* The output ends with a frame. */
    /* All earlier frames are delivered, and the next one needs the streaming decoder. */
    ZSTD_PARALLEL_DECLINED,
    ZSTD_PARALLEL_FAILED,
};

/* Returns true if the header is that of a frame that can be decompressed in parallel. */
bool zstd_parallel_accepts_frame(const uint8_t *header, size_t len);
/* Returns NULL if there are too few processors or too little memory. Borrows `zero_frames`. */
struct zstd_parallel *zstd_parallel_new(const struct dc_codec_limits *limits,
                                        struct zero_frames *zero_frames);
void zstd_parallel_free(struct zstd_parallel *p); /* Accepts NULL. */

/* Like a codec's step. The input of the first call must begin with a frame. */
enum zstd_parallel_status zstd_parallel_step(struct zstd_parallel *p, struct dc_codec_io *io);
/* Returns the number of frames that have been delivered. */
uint64_t zstd_parallel_count_frames(const struct zstd_parallel *p);
/* After ZSTD_PARALLEL_FAILED: returns the library's error code. */
size_t zstd_parallel_get_error(const struct zstd_parallel *p);
/*
 * After ZSTD_PARALLEL_DECLINED: returns the start of the declined frame, which was taken from
 * earlier input. It is valid until `p` is freed.
 */
const uint8_t *zstd_parallel_get_declined_input(const struct zstd_parallel *p, size_t *ret_len);
