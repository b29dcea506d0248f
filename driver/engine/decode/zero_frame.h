// SPDX-License-Identifier: Apache-2.0
/*
 * decode/zero_frame.h - recognises repetitions of a zstd frame or gzip member that contains
 * only zeros.
 *
 * Backups and exports store a hole as one such frame for each 512 KiB. Its bytes depend on the
 * library that wrote it, so they are learned from a frame that has been decompressed and has
 * passed its checks. Frames are independent, so the same bytes always give the same output.
 */
#pragma once
#include "decode/codec.h"

/* zlib compresses 512 KiB of zeros to at most 2.3 KiB, and zstd to about 40 bytes. */
enum { ZERO_FRAME_MAX_BYTES = 4096 };

struct zero_frame {
    size_t len; /* 0 if there is no frame. */
    uint64_t zeros;
    uint8_t bytes[ZERO_FRAME_MAX_BYTES];
};

/* Initialise to zero. */
struct zero_frames {
    struct zero_frame known;
    struct zero_frame current; /* The frame that is being decompressed, so far. */
    bool is_current_ruled_out; /* It is too long, or contains data. */
};

/*
 * Records a step that has advanced `before` to `after` within one frame. `ends_frame` means
 * that the frame is complete and valid.
 */
void zero_frames_observe(struct zero_frames *z, const struct dc_codec_io *before,
                         const struct dc_codec_io *after, bool ends_frame);

/*
 * Consumes the copies of the known frame at the start of the input, which must be between two
 * frames. Consumes nothing unless `io->accepts_zeros` is set.
 */
struct dc_zero_run zero_frames_skip(const struct zero_frames *z, struct dc_codec_io *io);
