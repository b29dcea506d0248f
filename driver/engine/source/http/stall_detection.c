// SPDX-License-Identifier: Apache-2.0
/* source/http/stall_detection.c - detects stalled and extremely slow downloads. */
#include <stdio.h>

#include "base/num.h"
#include "source/http/http_source.h"

enum {
    CHECK_INTERVAL_S = 2,
    /* Minimum bytes per second over all connections. At this rate, 1 GiB takes 12 days. */
    SLOW_BYTES = 1024,
    /*
     * A probe fails after this many slow intervals, because it cannot report that it is
     * waiting.
     */
    PROBE_MAX_SLOW_CHECKS = 3,
};

const char *source_http_format_time(uint64_t in_ms, char ret[DC_RFC3339_SIZE])
{
    dc_clock_rfc3339(dc_clock_wall_ms() + (int64_t)in_ms, false, ret);
    return ret;
}

void source_http_arm_rate_timer(struct source_http *s)
{
    s->response.rate.taken = s->taken;
    s->response.rate.received = dc_http_received(s->http);
    s->response.rate.was_full = !receive_buffer_has_room(&s->buffer);
    dc_loop_timer_arm(s->loop, &s->rate_timer, CHECK_INTERVAL_S * 1000);
}

/* Returns true if our own full buffer or rate limit is slowing the download. */
static bool is_locally_throttled(const struct source_http *s)
{
    const uint64_t limit = s->spec.spec.bytes_per_s;

    return s->response.rate.was_full || !receive_buffer_has_room(&s->buffer) ||
           dc_http_wait_ms(s->http) > 0 || (limit > 0 && limit < 2 * SLOW_BYTES);
}

/*
 * Reports a timeout, since another connection or mirror may be faster. The few bytes received
 * do not count as progress for the retry limit.
 */
static int give_up_connection(struct source_http *s, struct dc_err *err)
{
    const unsigned seconds = s->response.rate.slow_checks * CHECK_INTERVAL_S;

    (void)dc_fail(
        err, DC_TIMEOUT, 0,
        "%s has sent less than 1 KiB a second for %u s; check the server and the network",
        s->name, seconds);
    if (s->got - s->response.from < (uint64_t)SLOW_BYTES * seconds)
        s->response.from = s->got;
    return -1;
}

uint32_t source_http_get_stall_timeout(const struct source_http *s)
{
    return s->options.stall_timeout_s << s->header_timeouts;
}

/*
 * Sets the wait message. It has no absolute deadline, because events and a PVC's last error
 * outlive the connection.
 */
static void set_wait_reason(struct source_http *s, const char *what)
{
    (void)snprintf(s->src.wait_reason, sizeof s->src.wait_reason,
                   "%s %s; the connection times out after %u s", s->name, what,
                   source_http_get_stall_timeout(s));
}

/*
 * Returns true if the request should be aborted as too slow. Complete silence is left to
 * `stall_timeout_s` in net/http.h, except on a resumed standby response.
 */
static bool is_too_slow(const struct source_http *s)
{
    return (s->options.head_bytes > 0 && s->response.rate.trickles >= PROBE_MAX_SLOW_CHECKS) ||
           ((s->response.rate.trickles > 0 || s->response.was_standby) &&
            s->options.stall_timeout_s > 0 &&
            s->response.rate.slow_checks * CHECK_INTERVAL_S >= s->options.stall_timeout_s);
}

int source_http_check_rate(struct source_http *s, struct dc_err *err)
{
    const bool silent = s->taken == s->response.rate.taken;

    if (!s->req && s->state != HTTP_IN_PARTS)
        return 0;
    const bool held = is_locally_throttled(s);
    if (held || dc_http_received(s->http) - s->response.rate.received >=
                    (uint64_t)SLOW_BYTES * CHECK_INTERVAL_S) {
        if (s->response.rate.trickles > 0)
            s->src.wait_reason[0] = '\0';
        s->response.rate.slow_checks = s->response.rate.trickles = 0;
    } else {
        s->response.rate.slow_checks++;
        if (!silent && s->response.rate.trickles++ == 0)
            set_wait_reason(s, "sends less than 1 KiB a second");
    }
    if (silent && !held && !s->src.wait_reason[0])
        set_wait_reason(s, "has sent nothing for 2 s");
    if (s->req && is_too_slow(s))
        return give_up_connection(s, err);
    source_http_arm_rate_timer(s);
    return 0;
}
