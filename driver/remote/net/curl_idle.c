// SPDX-License-Identifier: Apache-2.0
/*
 * net/curl_idle.c - delays curl's timer while it fires without effect.
 *
 * Once curl 8.14 has read the end of a paused response, it asks to run again immediately until
 * that response is resumed. Its API does not reveal this state.
 */
#include "base/num.h"
#include "base/time/clock.h"
#include "net/http_internal.h"

enum {
    UNDELAYED_TIMEOUTS = 3,
    IDLE_DOUBLINGS = 7, /* Up to 128 ms, by which other requests' timers can be late. */
};

void http_end_idling(struct http_multi *m)
{
    if (m->idle_timeouts > UNDELAYED_TIMEOUTS && m->timer.armed)
        dc_loop_timer_arm(m->loop, &m->timer, 0);
    m->idle_timeouts = 0;
}

static bool has_paused_request(const struct http_multi *m)
{
    for (const struct dc_http_req *req = m->http->first; req; req = req->next) {
        if (req->multi == m && req->flow != HTTP_FLOWS)
            return true;
    }
    return false;
}

void http_delay_idle_timer(struct http_multi *m)
{
    const bool is_due = m->timer.armed && m->timer.at_ns <= dc_clock_ns() + DC_NS_PER_MS;

    m->idle_timeouts = is_due && has_paused_request(m) ? m->idle_timeouts + 1 : 0;
    if (m->idle_timeouts > UNDELAYED_TIMEOUTS)
        dc_loop_timer_arm(m->loop, &m->timer,
                          UINT64_C(1) << DC_MIN(m->idle_timeouts - UNDELAYED_TIMEOUTS,
                                                (unsigned)IDLE_DOUBLINGS));
}
