// SPDX-License-Identifier: Apache-2.0
/* source/http/overwrite_check.c - sends the requests that follow a download. */
#include "source/http/overwrite_check.h"

#include "base/num.h"
#include "decant/cleanup.h"
#include "source/http/http_source.h"
#include "source/http/parallel_ranges.h"
#include "source/http/response.h"

enum {
    TIMEOUT_S = 10,
    REQUESTS_IF_REJECTED = 2, /* One for each method. */
    /* Behind a load balancer, it takes several requests to reach the same copy again. */
    REQUESTS_IF_CHANGED = 5,
};

/* Always ends the response, because a server may ignore the range. */
static bool on_head(void *arg, const struct dc_http_head *head)
{
    struct source_http *s = arg;
    struct http_overwrite_check *check = &s->overwrite_check;

    check->is_server_busy = head->retry_after_s > 0;
    if (head->status != 200 && head->status != 206)
        return false;
    const struct http_file_status after = http_response_get_file_status(head);
    const enum overwrite_evidence found = http_find_overwrite_evidence(&check->before, &after);

    if (check->evidence == OVERWRITE_UNKNOWN || found == OVERWRITE_RULED_OUT)
        check->evidence = found;
    return false;
}

static void on_done(void *arg, int status, const struct dc_err *err)
{
    struct source_http *s = arg;

    (void)status;
    s->overwrite_check.req = NULL;
    s->overwrite_check.is_server_busy |= err->kind == DC_TIMEOUT;
    s->waker.wake(s->waker.arg);
}

static bool needs_request(const struct http_overwrite_check *check)
{
    if (check->is_server_busy)
        return false;
    if (check->evidence == OVERWRITE_UNKNOWN)
        return check->requests < REQUESTS_IF_REJECTED;
    return check->evidence == OVERWRITE_SHOWN && check->requests < REQUESTS_IF_CHANGED;
}

static int send_request(struct source_http *s, struct dc_err *err)
{
    const struct dc_http_events ev = {.head = on_head, .done = on_done, .arg = s};
    const bool is_first = s->overwrite_check.requests++ == 0;
    const struct http_wanted_range range = {
        .only_head = is_first, .is_ranged = !is_first, .to = 1, .stall_timeout_s = TIMEOUT_S};

    /* The server may allow only one connection. */
    parallel_ranges_stop(s);
    source_http_stop(s);
    http_standby_close(s);
    http_range_test_cancel(s);
    http_prefetch_cancel(s);
    source_http_enter(s, HTTP_ENDED);
    return source_http_start_request(s, &range, &ev, &s->overwrite_check.req, err);
}

static void on_settled(struct dc_loop_timer *t)
{
    struct source_http *s =
        dc_container_of(t, struct source_http, overwrite_check.settling_timer);

    s->overwrite_check.has_settled = true;
    s->waker.wake(s->waker.arg);
}

/* Returns true while the check has to wait. */
static bool await_settling(struct source_http *s)
{
    struct http_overwrite_check *check = &s->overwrite_check;
    const uint64_t seconds = http_get_settling_time_s(&check->before);

    if (seconds == 0 || check->has_settled)
        return false;
    if (!check->settling_timer.fire) {
        check->settling_timer.fire = on_settled;
        dc_loop_timer_arm(s->loop, &check->settling_timer, seconds * 1000);
    }
    return true;
}

enum dc_pull http_overwrite_check_step(struct dc_source *src, struct dc_err *err)
{
    struct source_http *s = dc_container_of(src, struct source_http, src);
    const struct http_overwrite_check *check = &s->overwrite_check;

    /* Object stores replace an object atomically. */
    if (!s->options.detects_overwrite || s->object || s->spec.spec.single_request ||
        !http_can_detect_overwrite(&check->before))
        return DC_PULL_END;
    if (await_settling(s))
        return DC_PULL_WAIT;
    if (!check->req && needs_request(check) && send_request(s, err) != 0)
        return DC_PULL_FAIL;
    if (check->req)
        return DC_PULL_WAIT;
    if (check->evidence != OVERWRITE_SHOWN)
        return DC_PULL_END;
    src->was_overwritten = true;
    (void)dc_fail(err, DC_CHANGED, 0, "%s was modified while it was downloaded", s->name);
    return DC_PULL_FAIL;
}

void http_overwrite_check_cancel(struct http_overwrite_check *check, struct dc_loop *loop)
{
    dc_loop_timer_disarm(loop, &check->settling_timer);
    if (check->req)
        dc_http_cancel(dc_steal(check->req));
}
