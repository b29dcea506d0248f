// SPDX-License-Identifier: Apache-2.0
/* files/proxy_test.c - requests the last byte of a file from nginx, with a deadline. */
#include "files/proxy_test.h"

#include "base/num.h"
#include "net/http.h"

enum { DEADLINE_MS = 1000 };

static void on_head(void *arg, const struct dc_http_head *head)
{
    struct proxy_test *t = arg;

    t->is_range_from_nginx = head->is_from_nginx && head->status == 206;
}

static void on_deadline(struct dc_loop_timer *timer)
{
    struct proxy_test *t = dc_container_of(timer, struct proxy_test, deadline);

    t->verdict = PROXY_REQUEST_WHOLE_FILES;
    t->lister->access.waker.wake(t->lister->access.waker.arg);
}

void proxy_test_start(struct proxy_test *t, const struct file_entry *e)
{
    struct dc_source_options options = t->lister->access.options;

    if (t->verdict != PROXY_UNTESTED)
        return;
    t->verdict = PROXY_REQUEST_WHOLE_FILES;
    options.window_at = e->size - 1;
    options.window_bytes = 1;
    options.buffer_bytes = 0;
    options.max_tries = 0;
    options.stall_timeout_s = 0;
    options.on_head = on_head;
    options.arg = t;
    if (!dc_http_has_reached_nginx(t->lister->access.http) ||
        lister_open_file(t->lister, e, &options, &t->request, &(struct dc_err){0}) != 0)
        return;
    t->verdict = PROXY_TESTING;
    t->deadline.fire = on_deadline;
    dc_loop_timer_arm(t->lister->access.loop, &t->deadline, DEADLINE_MS);
    proxy_test_step(t);
}

void proxy_test_step(struct proxy_test *t)
{
    enum dc_pull got = t->request ? DC_PULL_SPAN : DC_PULL_WAIT;
    char byte;

    while (got == DC_PULL_SPAN)
        got = dc_stage_pull(&t->request->st, &(struct dc_span){.buf = &byte, .cap = 1},
                            &(struct dc_err){0});
    if (got == DC_PULL_END && t->verdict == PROXY_TESTING && t->is_range_from_nginx)
        t->verdict = PROXY_LIMIT_REQUESTS;
    if (got != DC_PULL_WAIT)
        proxy_test_stop(t);
}

void proxy_test_stop(struct proxy_test *t)
{
    if (!t->request)
        return;
    if (t->verdict == PROXY_TESTING)
        t->verdict = PROXY_REQUEST_WHOLE_FILES;
    dc_loop_timer_disarm(t->lister->access.loop, &t->deadline);
    dc_stage_close(&dc_steal(t->request)->st);
}
