// SPDX-License-Identifier: Apache-2.0
/*
 * sink/added_space.c - checks where a clone's data ends, and zeroes the rest through a sink.
 *
 * The source may be larger than reported, because some CSI drivers round a volume up silently,
 * and its last sectors may hold the backup of a partition table. The range that could still
 * belong to the source must therefore already read as zeros, or nothing is written. That range
 * is then zeroed too, because a thin pool can expose old data in a chunk that is only partly
 * written (see io_request.h).
 */
#include "sink/added_space.h"

#include <errno.h>
#include <inttypes.h>
#include <poll.h>

#include "base/num.h"
#include "decant/cleanup.h"
#include "sink/io_request.h"
#include "sink/sinks.h"

/* CSI drivers round volume sizes up to whole GiB or to an LVM extent, by default 4 MiB. */
#define EXTENT  (4 * DC_MIB)
#define POLL_MS 200

struct zeroing {
    const struct dc_added_space *spec;
    struct dc_target target;
    struct dc_sink *sink;
    uint64_t checked_bytes;
};

static void zeroing_done(struct zeroing *z)
{
    dc_sink_close(z->sink);
    dc_target_close(&z->target);
}

static uint64_t get_largest_source_size(const struct dc_added_space *spec,
                                        uint64_t device_bytes)
{
    if (!spec->is_size_certain || device_bytes != spec->reported_bytes)
        return device_bytes;
    const uint64_t step = device_bytes % DC_GIB == 0 ? DC_GIB : EXTENT;

    return DC_MIN(dc_align_up(spec->source_bytes, step), device_bytes);
}

static int report_progress(const struct zeroing *z, struct dc_err *err)
{
    if (!z->spec->on_progress(z->spec->arg, z->checked_bytes + z->sink->written))
        return dc_fail(err, DC_CANCELLED, 0, "zeroing was cancelled");
    return 0;
}

static int require_zeros(struct zeroing *z, const struct dc_span *buffer, struct dc_err *err)
{
    const uint64_t end = get_largest_source_size(z->spec, z->target.size);

    for (uint64_t at = z->spec->source_bytes; at < end; at += buffer->cap) {
        const size_t length = (size_t)DC_MIN((uint64_t)buffer->cap, end - at);
        const ssize_t n = dc_target_read(&z->target, buffer->buf, length, at);

        if (n != (ssize_t)length)
            return dc_fail(err, DC_DEVICE, n < 0 ? errno : EIO, "read %s", z->spec->path);
        if (!dc_all_zero(buffer->buf, length))
            return dc_fail(err, DC_UNSUPPORTED, 0,
                           "the clone has data after byte %" PRIu64
                           ", which may belong to its source",
                           at);
        z->checked_bytes += length;
        if (report_progress(z, err) != 0)
            return -1;
    }
    return 0;
}

static int await_sink(struct zeroing *z, struct dc_err *err)
{
    struct pollfd ready = {.fd = z->sink->fd, .events = POLLIN};

    if (dc_sink_submit(z->sink, err) != 0)
        return -1;
    (void)poll(&ready, 1, POLL_MS);
    return dc_sink_reap(z->sink, err) == 0 ? report_progress(z, err) : -1;
}

static int write_zeros(struct zeroing *z, struct dc_err *err)
{
    enum dc_sync sync;

    for (uint64_t at = z->spec->source_bytes; at < z->target.size || z->sink->in_flight > 0;) {
        struct dc_span span = {0};

        if (at == z->target.size || !dc_sink_borrow(z->sink, &span)) {
            if (await_sink(z, err) != 0)
                return -1;
            continue;
        }
        span.kind = DC_SPAN_ZERO;
        span.off = at;
        at = DC_MIN(dc_align_up(at + 1, IO_ZERO_FIRST), z->target.size);
        span.len = at - span.off;
        if (dc_sink_put(z->sink, &span, err) != 0)
            return -1;
    }
    while ((sync = dc_sink_sync(z->sink, err)) == DC_SYNC_WAIT)
        if (await_sink(z, err) != 0)
            return -1;
    return sync == DC_SYNC_DONE ? 0 : -1;
}

int dc_zero_added_space(const struct dc_added_space *spec, struct dc_err *err)
{
    DC_AUTO(zeroing_done) struct zeroing z = {.spec = spec, .target.fd = -1};
    struct dc_sink_options options;
    struct dc_span buffer = {0};

    dc_sink_options_default(&options);
    if (dc_target_open_device(spec->path, &z.target, err) != 0 ||
        dc_sink_threads_open(&z.target, &options, &z.sink, err) != 0)
        return -1;
    /*
     * Refuse a device that is smaller than the CSI driver reported. The driver either uses part
     * of it for a header, or has not expanded it yet.
     */
    if (spec->source_bytes == 0 || spec->source_bytes % z.sink->block != 0 ||
        z.target.size < DC_MAX(spec->reported_bytes, spec->source_bytes))
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "the driver reported %" PRIu64 " bytes for the source and %" PRIu64
                       " for the clone, which does not match a device of %" PRIu64,
                       spec->source_bytes, spec->reported_bytes, z.target.size);
    (void)dc_sink_borrow(z.sink, &buffer); /* A new sink has free buffers. */
    const int rc = require_zeros(&z, &buffer, err);

    dc_sink_give_back(z.sink, &buffer);
    return rc == 0 ? write_zeros(&z, err) : -1;
}
