// SPDX-License-Identifier: Apache-2.0
/* decode/zero_frame.c - learns the bytes of a frame of zeros, and skips its repetitions. */
#include "decode/zero_frame.h"

#include <string.h>

#include "base/num.h"

/* A shorter frame is cheap to decompress, and should not displace the known one. */
#define MIN_ZEROS (64 * DC_KIB)

void zero_frames_observe(struct zero_frames *z, const struct dc_codec_io *before,
                         const struct dc_codec_io *after, bool ends_frame)
{
    const size_t used = before->in_left - after->in_left;
    const size_t made = before->out_left - after->out_left;
    struct zero_frame *f = &z->current;

    z->is_current_ruled_out = z->is_current_ruled_out || used > sizeof f->bytes - f->len ||
                              !dc_all_zero(before->out, made);
    if (!z->is_current_ruled_out) {
        memcpy(f->bytes + f->len, before->in, used);
        f->len += used;
        f->zeros += made;
    }
    if (!ends_frame)
        return;
    if (!z->is_current_ruled_out && f->zeros >= MIN_ZEROS)
        z->known = *f;
    f->zeros = f->len = 0;
    z->is_current_ruled_out = false;
}

struct dc_zero_run zero_frames_skip(const struct zero_frames *z, struct dc_codec_io *io)
{
    const struct zero_frame *f = &z->known;
    struct dc_zero_run run = {.frame = {.in = f->len, .out = f->zeros}};

    while (io->accepts_zeros && f->len > 0 && io->in_left >= f->len &&
           memcmp(io->in, f->bytes, f->len) == 0) {
        io->in += f->len;
        io->in_left -= f->len;
        run.frames++;
    }
    return run;
}
