// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/process/http.c - the controller's /metrics, /healthz and /readyz.
 *
 * Controller state has no locks. For /metrics, the server thread asks the event loop's thread
 * to update the values. Health checks only read atomics, because a probe that waited for a
 * stuck loop would hang too.
 */
#include "runtime/process/http.h"

#include <stdlib.h>

#include "base/num.h"
#include "base/system/thread.h"
#include "base/time/clock.h"
#include "decant/cleanup.h"
#include "web/http_server.h"
#include "web/metrics.h"

#define HANG_MS 1000u /* The event loop counts as stuck if one iteration takes this long. */
/*
 * Maximum event loop iterations to drain a pending update at shutdown. One is normally enough.
 */
#define LAST_TURNS 8

enum { OK = 200, UNAVAILABLE = 503 };

struct dc_runtime_http {
    struct dc_runtime *runtime;
    struct dc_controllers *controllers;
    struct dc_web *web;
    struct dc_web_route routes[4];
    struct dc_loop_work work; /* Posted to the event loop to request a metrics update. */
    struct dc_monitor lock;
    bool asked, stopping; /* Protected by `lock`. */
};

/* --- On the loop's thread --- */

static void measure_all(struct dc_runtime_http *h)
{
    struct dc_kube_stats api;

    dc_controllers_measure(h->controllers);
    dc_caches_measure(h->runtime->caches, h->runtime->metrics);
    dc_kube_stats(h->runtime->kube, &api);
    dc_runtime_metrics_update(h->runtime->metrics, &api, dc_leader_leads(&h->runtime->leader));
}

static void update_state(struct dc_loop_work *w)
{
    struct dc_runtime_http *h = dc_container_of(w, struct dc_runtime_http, work);

    measure_all(h);
    dc_monitor_lock(&h->lock);
    h->asked = false;
    dc_monitor_wake_all(&h->lock);
    dc_monitor_unlock(&h->lock);
}

/* --- On the server's thread --- */

static bool is_hanging(const struct dc_runtime_http *h)
{
    return dc_loop_busy_ms(h->runtime->loop) >= HANG_MS;
}

/* Have the event loop update the metrics. Returns false on timeout or shutdown. */
static bool request_metrics_update(struct dc_runtime_http *h)
{
    const uint64_t until_ns = dc_clock_ns() + HANG_MS * DC_NS_PER_MS;

    dc_monitor_lock(&h->lock);
    if (!h->asked && !h->stopping) {
        h->asked = true;
        dc_loop_post(h->runtime->loop, &h->work);
    }
    while (h->asked && !h->stopping && dc_monitor_wait_until(&h->lock, until_ns))
        continue;
    bool heard = !h->asked && !h->stopping;
    dc_monitor_unlock(&h->lock);
    return heard;
}

static int finish_health_response(struct dc_buf *ret)
{
    if (ret->len > 0)
        return UNAVAILABLE;
    dc_buf_adds(ret, "ok\n");
    return OK;
}

static int serve_metrics(void *arg, struct dc_buf *ret, struct dc_err *err)
{
    struct dc_runtime_http *h = arg;

    if (is_hanging(h) || !request_metrics_update(h))
        return dc_fail(err, DC_TIMEOUT, 0, "the event loop has not responded within %u ms",
                       HANG_MS);
    dc_runtime_metrics_write(h->runtime->metrics, ret);
    return OK;
}

static int serve_healthz(void *arg, struct dc_buf *ret, struct dc_err *err)
{
    (void)err;
    if (is_hanging(arg))
        dc_buf_addf(ret, "the event loop has not responded within %u ms\n", HANG_MS);
    return finish_health_response(ret);
}

static int serve_readyz(void *arg, struct dc_buf *ret, struct dc_err *err)
{
    const struct dc_runtime_http *h = arg;

    (void)err;
    if (is_hanging(h))
        dc_buf_addf(ret, "the event loop has not responded within %u ms\n", HANG_MS);
    else if (h->runtime->ending)
        dc_buf_adds(ret, "the controller is shutting down\n");
    else
        dc_controllers_report_unready(h->controllers, ret);
    return finish_health_response(ret);
}

/* --- Starting and stopping --- */

static void http_free(struct dc_runtime_http *h)
{
    dc_monitor_done(&h->lock);
    free(h);
}

int dc_runtime_http_start(const char *endpoint, struct dc_runtime *rt,
                          struct dc_controllers *controllers, struct dc_runtime_http **ret,
                          struct dc_err *err)
{
    struct dc_runtime_http *h = calloc(1, sizeof *h);

    if (!h)
        return dc_fail(err, DC_NO_MEMORY, 0, "HTTP endpoint");
    *h = (struct dc_runtime_http){
        .runtime = rt,
        .controllers = controllers,
        .work.run = update_state,
        .routes = {{"/metrics", "Prometheus metrics", DC_METRICS_TYPE, serve_metrics, h,
                    .may_block = true},
                   {"/healthz", "200 unless a restart would help", NULL, serve_healthz, h,
                    false},
                   {"/readyz", "200 while it is the leader or ready to take over", NULL,
                    serve_readyz, h, false},
                   {0}},
    };
    dc_monitor_init(&h->lock);
    if (dc_web_start(endpoint, h->routes, &h->web, err) != 0) {
        http_free(h);
        return -1;
    }
    *ret = h;
    return 0;
}

int dc_runtime_http_port(const struct dc_runtime_http *h)
{
    return dc_web_port(h->web);
}

void dc_runtime_http_stop(struct dc_runtime_http *h)
{
    struct dc_err ignored = {0};

    if (!h)
        return;
    dc_monitor_lock(&h->lock);
    h->stopping = true; /* Post no further metrics updates. */
    dc_monitor_wake_all(&h->lock);
    dc_monitor_unlock(&h->lock);
    dc_web_stop(h->web);
    /* Run any update that is still queued on the event loop, before freeing it. */
    for (int i = 0; h->asked && i < LAST_TURNS; i++)
        if (dc_loop_step(h->runtime->loop, 0, &ignored) != 0)
            dc_err_clear(&ignored);
    if (!h->asked)
        http_free(h);
}
