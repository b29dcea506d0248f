// SPDX-License-Identifier: Apache-2.0
/* net/http_limits.c - enforces the address policy and the rate limit. */
#include <sys/socket.h>

#include "base/num.h"
#include "base/system/sandbox_broker.h"
#include "base/time/clock.h"
#include "net/http_internal.h"

/* --- A token bucket --- */

/*
 * The bucket holds a tenth of a second's worth of bytes, and at least 16 KiB. This absorbs late
 * timers and data that arrives in chunks.
 */
enum { BURST_DIVISOR = 10, BURST_MIN = 16 * 1024 };

/* Higher than any real rate, and low enough to avoid overflow in the 128-bit arithmetic. */
#define RATE_MAX ((uint64_t)INT64_MAX / 4)

void dc_rate_init(struct dc_rate *r, uint64_t per_s, uint64_t now_ns)
{
    *r = (struct dc_rate){.per_s = DC_MIN(per_s, RATE_MAX), .at_ns = now_ns};
}

/* Adds the tokens earned since the last refill. Fractions of a byte carry over. */
static void refill_rate_budget(struct dc_rate *r, uint64_t now_ns)
{
    int64_t most = (int64_t)DC_MAX(r->per_s / BURST_DIVISOR, (uint64_t)BURST_MIN);

    if (now_ns <= r->at_ns)
        return;
    __extension__ unsigned __int128 due =
        (unsigned __int128)(now_ns - r->at_ns) * r->per_s / DC_NS_PER_S;

    if (due == 0)
        return;
    if (due >= (uint64_t)(most - r->tokens)) {
        r->tokens = most;
        r->at_ns = now_ns;
        return;
    }
    r->tokens += (int64_t)due;
    r->at_ns += (uint64_t)((due * DC_NS_PER_S + r->per_s - 1) / r->per_s);
}

uint64_t dc_rate_wait_ns(struct dc_rate *r, uint64_t now_ns)
{
    if (r->per_s == 0)
        return 0;
    refill_rate_budget(r, now_ns);
    if (r->tokens > 0)
        return 0;
    __extension__ unsigned __int128 wait =
        ((unsigned __int128)(1 - r->tokens) * DC_NS_PER_S + r->per_s - 1) / r->per_s;
    return wait > UINT64_MAX ? UINT64_MAX : (uint64_t)wait;
}

void dc_rate_spend(struct dc_rate *r, uint64_t bytes)
{
    const int64_t debt_most = -(int64_t)RATE_MAX;

    if (r->per_s > 0 && r->tokens > debt_most)
        r->tokens -= (int64_t)DC_MIN(bytes, (uint64_t)UINT32_MAX);
}

/* --- Addresses --- */

int dc_http_restrict_addresses(struct dc_http *http, const struct dc_source_spec *spec,
                               struct dc_err *err)
{
    struct dc_addresses *now = NULL;

    if (dc_addresses_new_for_source(spec, &now, err) != 0)
        return -1;
    if (http->used && !dc_addresses_same(http->addresses, now)) {
        dc_addresses_free(now);
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "the allowed addresses cannot change once connections are open");
    }
    dc_addresses_free(http->addresses);
    http->addresses = now;
    return 0;
}

static int check_address(const struct dc_http_req *req, const struct sockaddr *to,
                         struct dc_err *err)
{
    if (dc_addresses_check(req->http->addresses, req->url.name, to, err) != 0)
        return -1;
    if (dc_addresses_check_policies(req->http->addresses, to, err) != 0)
        return dc_wrap(err, "%.100s", req->url.origin);
    return 0;
}

/* Called by curl for each resolved address that it tries. Enforces the address policy. */
static curl_socket_t on_open_socket(void *arg, curlsocktype purpose, struct curl_sockaddr *to)
{
    struct dc_http_req *req = arg;
    struct dc_err refusal = {0};

    (void)purpose;
    /* The policy applies to a source's host, not to an explicitly configured proxy. */
    bool to_proxy = req->proxy && !req->resolve_only;
    if (!to_proxy && check_address(req, &to->addr, &refusal) != 0) {
        req->refusal = refusal;
        return CURL_SOCKET_BAD;
    }
    if (req->resolve_only)
        return CURL_SOCKET_BAD; /* curl goes on to the next address */
    req->tried = true;
    if (dc_broker())
        return dc_broker()->connect(&to->addr, to->addrlen);
    return socket(to->family, to->socktype | SOCK_CLOEXEC, to->protocol);
}

/*
 * Removes the socket from epoll before closing it. curl may close it before CURL_POLL_REMOVE,
 * while a sandbox's parent still holds a duplicate.
 */
static int on_close_socket(void *loop, curl_socket_t fd)
{
    return dc_loop_close_fd(loop, fd);
}

CURLcode http_limits_setup(struct dc_http_req *req)
{
    CURLcode rc = curl_easy_setopt(req->easy, CURLOPT_OPENSOCKETFUNCTION, on_open_socket);

    if (rc == CURLE_OK)
        rc = curl_easy_setopt(req->easy, CURLOPT_CLOSESOCKETFUNCTION, on_close_socket);
    if (rc == CURLE_OK)
        rc = curl_easy_setopt(req->easy, CURLOPT_CLOSESOCKETDATA, req->http->loop);
    return rc == CURLE_OK ? curl_easy_setopt(req->easy, CURLOPT_OPENSOCKETDATA, req) : rc;
}

bool http_limits_refused(struct dc_http_req *req, struct dc_err *err)
{
    if (req->refusal.kind == DC_OK || req->tried)
        return false;
    *err = req->refusal;
    return true;
}

/* --- Rate --- */

void dc_http_set_rate_limit(struct dc_http *http, uint64_t bytes_per_s)
{
    struct dc_rate rate;

    dc_rate_init(&rate, http->followed_rate ? *http->followed_rate : bytes_per_s,
                 dc_clock_ns());
    if (rate.per_s == http->rate.per_s)
        return; /* The rate is unchanged, so keep the current token balance. */
    http->rate = rate;
    if (http->rate_timer.armed) /* Recheck throttled requests against the new rate. */
        dc_loop_timer_arm(http->loop, &http->rate_timer, 0);
}

void dc_http_follow_rate_limit(struct dc_http *http, const uint64_t *bytes_per_s)
{
    http->followed_rate = bytes_per_s;
}

bool dc_http_is_limited(const struct dc_http *http, uint64_t bytes_per_s)
{
    return http->rate.per_s > 0 && bytes_per_s > http->rate.per_s / 2;
}

uint64_t dc_http_received(const struct dc_http *http)
{
    return http->received;
}

uint64_t dc_http_wait_ms(struct dc_http *http)
{
    return (dc_rate_wait_ns(&http->rate, dc_clock_ns()) + DC_NS_PER_MS - 1) / DC_NS_PER_MS;
}

void dc_http_charge_bytes(struct dc_http *http, uint64_t bytes)
{
    http->received += bytes;
    dc_rate_spend(&http->rate, bytes);
}

static void arm_rate_timer(struct dc_http *http, uint64_t wait_ns)
{
    const uint64_t longest_ms = 3600u * 1000u; /* Longer waits are split into steps. */
    uint64_t ms = wait_ns / DC_NS_PER_MS + 1;

    dc_loop_timer_arm(http->loop, &http->rate_timer, DC_MIN(ms, longest_ms));
}

bool http_throttle_request(struct dc_http_req *req)
{
    struct dc_http *http = req->http;
    bool grace = req->bypass_rate_once;

    req->bypass_rate_once = false;
    if (http->followed_rate)
        dc_http_set_rate_limit(http, *http->followed_rate);
    if (http->rate.per_s == 0 || grace)
        return false;
    uint64_t wait_ns = dc_rate_wait_ns(&http->rate, dc_clock_ns());
    if (wait_ns == 0)
        return false;
    req->flow = HTTP_THROTTLED;
    /* This may postpone the timer if other requests have used tokens. */
    arm_rate_timer(http, wait_ns);
    return true;
}

/*
 * S3 closes a connection that sends nothing for 20 seconds. With these chunks, each of 32
 * connections gets a turn about once a second.
 */
size_t http_limit_send_chunk(const struct dc_http *http, size_t wanted)
{
    enum { TURNS_PER_S = 32, CHUNK_MIN = 256 };
    const uint64_t chunk = DC_MAX(http->rate.per_s / TURNS_PER_S, (uint64_t)CHUNK_MIN);

    return http->rate.per_s > 0 ? (size_t)DC_MIN(chunk, (uint64_t)wanted) : wanted;
}

bool http_release_throttled(struct dc_http *http)
{
    uint64_t wait_ns = dc_rate_wait_ns(&http->rate, dc_clock_ns());

    if (wait_ns > 0) {
        arm_rate_timer(http, wait_ns);
        return false;
    }
    for (struct dc_http_req *req = http->first; req; req = req->next) {
        if (req->flow != HTTP_THROTTLED)
            continue;
        req->flow = HTTP_RESUMES;
        req->bypass_rate_once = true;
    }
    return true;
}
