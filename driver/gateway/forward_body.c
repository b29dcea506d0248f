// SPDX-License-Identifier: Apache-2.0
/* gateway/forward_body.c - passes a plain body, or one of extents, to an upload's sender. */
#include <inttypes.h>

#include "base/num.h"
#include "base/time/clock.h"
#include "base/volume/extents.h"
#include "gateway/metrics.h"
#include "gateway/request.h"

/* Data from a slow client is forwarded after this time, even if the buffer is not full. */
#define FLUSH_INTERVAL_NS DC_NS_PER_S
/* A read returns only when it is complete, so a larger one would delay a slow client's data. */
#define READ_BYTES (64u * 1024)

struct forwarding {
    struct dc_gw_request *r;
    struct dc_gw_sender *s;
    uint64_t flushed_ns;
};

static bool is_flush_due(struct forwarding *f)
{
    const uint64_t now = dc_clock_ns();
    const bool due = now - f->flushed_ns >= FLUSH_INTERVAL_NS;

    if (due)
        f->flushed_ns = now;
    return due;
}

/* Returns the number of bytes read, which is 0 at the end of the body, or -1. */
static int read_some(const struct forwarding *f, void *to, size_t cap, struct dc_err *err)
{
    const int n = dc_gw_read_body(f->r, to, cap);

    if (n >= 0) {
        dc_gw_metrics_bytes(f->r->gw->metrics, (uint64_t)n);
        return n;
    }
    /* Keep the received data, so that the client can resume. */
    (void)dc_gw_sender_flush(f->s, &(struct dc_err){0});
    return dc_fail(err, DC_CANCELLED, 0, "the client disconnected");
}

static int fail_too_long(struct dc_err *err)
{
    return dc_fail(err, DC_BAD_INPUT, 0, "the body is longer than its headers declare");
}

int dc_gw_forward_body(struct dc_gw_request *r, struct dc_gw_sender *s, uint64_t max,
                       struct dc_err *err)
{
    struct forwarding f = {r, s, dc_clock_ns()};

    for (uint64_t left = max;;) {
        size_t cap;
        char *to = dc_gw_sender_get_buffer(s, &cap);
        const int n = read_some(&f, to, DC_MIN(cap, READ_BYTES), err);

        if (n <= 0)
            return n == 0 ? dc_gw_sender_flush(s, err) : -1;
        if ((uint64_t)n > left)
            return fail_too_long(err);
        left -= (uint64_t)n;
        if (dc_gw_sender_commit_buffer(s, (size_t)n, is_flush_due(&f), err) != 0)
            return -1;
        if (s->done)
            return 0;
    }
}

/* --- Extents --- */

/* Like read_some(), but the end of the body is an error. */
static int read_more(const struct forwarding *f, void *to, size_t cap, struct dc_err *err)
{
    const int n = read_some(f, to, cap, err);

    return n != 0
               ? n
               : dc_fail(err, DC_BAD_INPUT, 0,
                         "the records end at byte %" PRIu64 ", before the end of Content-Range",
                         f->s->client_offset);
}

static int forward_record(struct forwarding *f, uint64_t end, struct dc_err *err)
{
    struct dc_gw_sender *s = f->s;
    char header[DC_EXTENT_HEADER_BYTES];
    struct dc_extent e;

    for (size_t have = 0; have < sizeof header;) {
        const int n = read_more(f, header + have, sizeof header - have, err);

        if (n < 0)
            return -1;
        have += (size_t)n;
    }
    if (dc_extent_parse_header(header, s->client_offset, end, &e, err) != 0 ||
        (e.zeros > 0 && dc_gw_sender_add_zeros(s, e.zeros, is_flush_due(f), err) != 0))
        return -1;
    while (e.len > 0 && !s->done) {
        size_t cap;
        char *to = dc_gw_sender_get_buffer(s, &cap);
        const int n = read_more(f, to, (size_t)DC_MIN(e.len, DC_MIN(cap, READ_BYTES)), err);

        if (n < 0 || dc_gw_sender_commit_buffer(s, (size_t)n, is_flush_due(f), err) != 0)
            return -1;
        e.len -= (uint64_t)n;
    }
    return 0;
}

int dc_gw_forward_extents(struct dc_gw_request *r, struct dc_gw_sender *s, uint64_t end,
                          struct dc_err *err)
{
    struct forwarding f = {r, s, dc_clock_ns()};
    char excess;

    while (s->client_offset < end && !s->done)
        if (forward_record(&f, end, err) != 0)
            return -1;
    /* Read the end of a chunked body too, since unread bytes would reset the connection. */
    const int n = read_some(&f, &excess, 1, err);
    if (n < 0)
        return -1;
    if (s->done)
        return 0;
    return n > 0 ? fail_too_long(err) : dc_gw_sender_flush(s, err);
}
