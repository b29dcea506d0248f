// SPDX-License-Identifier: Apache-2.0
/*
 * archive/live_frames.h - the stream in which a reader pod sends the files of a volume that is
 * in use.
 *
 * The offsets of such an archive are not known in advance, and a file may change after part of
 * it was sent. So each tar entry is tentative until it is committed:
 *
 *   stream = { BEGIN { DATA } (COMMIT | DISCARD) } END
 *
 * The archive consists of the data of the committed entries. Numbers are little-endian.
 */
#pragma once
#include <stdint.h>

#include "base/num.h"

enum dc_live_frame_type {
    DC_LIVE_BEGIN = 1, /* A struct dc_live_entry. */
    DC_LIVE_DATA,
    DC_LIVE_COMMIT, /* The entry's record, as in push/table_recorder.h. */
    DC_LIVE_DISCARD,
    DC_LIVE_END, /* What the archive omits, as from dc_left_out_text(). */
};

#define DC_LIVE_FRAME_MAX (256 * DC_KIB)

/* Precedes a payload of `len` bytes, which is at most DC_LIVE_FRAME_MAX. */
struct dc_live_frame {
    uint32_t type, len;
};

struct dc_live_entry {
    uint64_t header_bytes, size; /* `size` includes the header and the padding. */
    uint64_t path_hash;          /* As in struct dc_tar_member. */
};
