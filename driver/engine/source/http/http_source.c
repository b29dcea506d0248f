// SPDX-License-Identifier: Apache-2.0
/* source/http/http_source.c - the state of an HTTP source. */
#include "source/http/http_source.h"

#include <assert.h>

#include "base/num.h"

void source_http_enter(struct source_http *s, enum http_state next)
{
    /* A seek or an error can lead to the other states at any time. */
    assert(next != HTTP_IN_PARTS || s->state == HTTP_RECEIVING);
    assert((next != HTTP_TESTING && next != HTTP_REPLAYING) || s->state == HTTP_REQUESTING);
    s->state = next;
}

bool source_http_reads_forward(const struct source_http *s)
{
    return !s->has_sought || (s->src.reads_forward && s->state != HTTP_ENDED);
}

uint64_t source_http_range_end(const struct source_http *s)
{
    return s->total > 0 ? DC_MIN(s->to, s->total) : s->to;
}

bool source_http_received_all(const struct source_http *s)
{
    return s->state == HTTP_ENDED || s->got == s->to;
}

void source_http_wake(struct source_http *s)
{
    bool over = s->state == HTTP_FAILED || source_http_received_all(s);

    if (s->wanted == 0 || (!over && !receive_buffer_ready(&s->buffer, s->wanted)))
        return;
    s->wanted = 0;
    s->waker.wake(s->waker.arg);
}

int source_http_check_end(const struct source_http *s, struct dc_err *err)
{
    if (!s->needs_provable_end || !s->lacks_provable_end)
        return 0;
    return dc_fail(err, DC_UNSUPPORTED, 0,
                   "%s is sent without a Content-Length, so a lost connection would look like "
                   "the end of the file; specify its checksum",
                   s->name);
}
