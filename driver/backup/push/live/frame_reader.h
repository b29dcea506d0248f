// SPDX-License-Identifier: Apache-2.0
/* push/live/frame_reader.h - fetches the frames of archive/live_frames.h through a channel. */
#pragma once
#include "archive/live_frames.h"
#include "base/text/buf.h"
#include "base/volume/export_cancel.h"
#include "export/volume_call.h"

/* Set `channel`, and zero the rest. */
struct dc_frame_reader {
    struct dc_volume_channel *channel;

    /* The current frame. The caller may advance `payload` and `len` as it uses them. */
    uint32_t type;
    const char *payload;
    size_t len;

    /* --- Private --- */
    char *buffer;
    size_t used, filled;
    uint64_t fetched;
};

/* Waits for the next frame, whose type is not validated. */
int dc_frame_reader_next(struct dc_frame_reader *r, const struct dc_export_cancel_hook *watch,
                         struct dc_err *err);
void dc_frame_reader_done(struct dc_frame_reader *r);
