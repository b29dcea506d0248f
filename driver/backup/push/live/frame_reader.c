// SPDX-License-Identifier: Apache-2.0
/* push/live/frame_reader.c - splits the replies of a reader pod into frames. */
#include "push/live/frame_reader.h"

#include <endian.h>
#include <stdlib.h>
#include <string.h>

/* Room for a reply after an incomplete frame. */
#define BUFFER_BYTES (DC_VOLUME_CALL_MAX + DC_LIVE_FRAME_MAX)

/* Waits until the buffer has `len` unused bytes. */
static int fetch_bytes(struct dc_frame_reader *r, size_t len,
                       const struct dc_export_cancel_hook *watch, struct dc_err *err)
{
    while (r->filled - r->used < len) {
        const struct dc_volume_call call = {
            .operation = DC_VOLUME_READ_LIVE, .off = r->fetched, .cap = DC_VOLUME_CALL_MAX};
        struct dc_volume_reply reply;

        r->filled -= r->used;
        memmove(r->buffer, r->buffer + r->used, r->filled);
        r->used = 0;
        if (dc_export_check_cancelled(watch, err) != 0 ||
            r->channel->call(r->channel, &call, r->buffer + r->filled, &reply, err) != 0)
            return -1;
        r->filled += reply.len;
        r->fetched += reply.len;
    }
    return 0;
}

int dc_frame_reader_next(struct dc_frame_reader *r, const struct dc_export_cancel_hook *watch,
                         struct dc_err *err)
{
    struct dc_live_frame frame;

    if (!r->buffer)
        r->buffer = malloc(BUFFER_BYTES);
    if (!r->buffer)
        return dc_fail(err, DC_NO_MEMORY, 0, "export");
    if (fetch_bytes(r, sizeof frame, watch, err) != 0)
        return -1;
    memcpy(&frame, r->buffer + r->used, sizeof frame);
    r->used += sizeof frame;
    const size_t len = le32toh(frame.len);
    if (len > DC_LIVE_FRAME_MAX)
        return dc_fail_invalid_reply("frame", err);
    if (fetch_bytes(r, len, watch, err) != 0)
        return -1;
    r->type = le32toh(frame.type);
    r->payload = r->buffer + r->used;
    r->len = len;
    r->used += len;
    return 0;
}

void dc_frame_reader_done(struct dc_frame_reader *r)
{
    free(dc_steal(r->buffer));
}
