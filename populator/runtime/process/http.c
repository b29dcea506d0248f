// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/process/http.c - the controller's /metrics, /healthz and /readyz.
 *
 * Controller state has no locks. For /metrics, the server thread asks the event loop's thread
 * to update the values. Health checks only read atomics, because a probe that waited for a
 * stuck loop would hang too.
 */
#include "runtime/process/http.h"

#include <pthread.h>
#include <stdlib.h>

#include "base/num.h"
#include "base/system/required_memory.h"
#include "decant/cleanup.h"
#include "runtime/process/loop_call.h"
#include "runtime/process/scraper_access.h"
#include "web/http_server.h"
#include "web/metrics.h"

#define HANG_MS 1000u /* The event loop counts as stuck if one iteration takes this long. */

enum { OK = 200, UNAVAILABLE = 503 };

struct dc_runtime_http {
    struct dc_runtime *runtime;
    struct dc_controllers *controllers;
    struct dc_web *web, *tls_web;
    struct dc_web_route routes[4], tls_routes[2];
    struct dc_web_tls tls;
    struct dc_scraper_access *access;
    struct dc_loop_call update;
    /*
     * Held from the update of the metrics until they are written, because an update for the
     * other server would empty gauges meanwhile.
     */
    pthread_mutex_t scrape;
};

/* --- On the loop's thread --- */

static void update_metrics(struct dc_loop_call *call)
{
    struct dc_runtime_http *h = dc_container_of(call, struct dc_runtime_http, update);
    struct dc_kube_stats api;

    dc_controllers_measure(h->controllers);
    dc_caches_measure(h->runtime->caches, h->runtime->metrics);
    dc_kube_stats(h->runtime->kube, &api);
    dc_runtime_metrics_update(h->runtime->metrics, &api, dc_leader_leads(&h->runtime->leader));
    dc_loop_call_finish(call);
}

/* --- On the servers' threads --- */

static bool is_hanging(const struct dc_runtime_http *h)
{
    return dc_loop_busy_ms(h->runtime->loop) >= HANG_MS;
}

static int finish_health_response(struct dc_buf *ret)
{
    if (ret->len > 0)
        return UNAVAILABLE;
    dc_buf_adds(ret, "ok\n");
    return OK;
}

static int write_metrics(struct dc_runtime_http *h, bool named, struct dc_buf *ret,
                         struct dc_err *err)
{
    pthread_mutex_lock(&h->scrape);
    const bool is_updated = !is_hanging(h) && dc_loop_call_run(&h->update, HANG_MS);
    if (is_updated && named)
        dc_metrics_write_named(h->runtime->metrics->all, ret);
    else if (is_updated)
        dc_runtime_metrics_write(h->runtime->metrics, ret);
    pthread_mutex_unlock(&h->scrape);
    if (!is_updated)
        return dc_fail(err, DC_TIMEOUT, 0, "the event loop has not responded within %u ms",
                       HANG_MS);
    return OK;
}

static int serve_open_metrics(void *arg, struct dc_buf *ret, struct dc_err *err)
{
    return write_metrics(arg, false, ret, err);
}

static int serve_named_metrics(void *arg, struct dc_buf *ret, struct dc_err *err)
{
    return write_metrics(arg, true, ret, err);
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

static int start_tls_server(struct dc_runtime_http *h, struct dc_err *err)
{
    const struct dc_runtime *rt = h->runtime;

    h->access = dc_scraper_access_new(rt->loop, rt->kube);
    h->tls = (struct dc_web_tls){rt->config->https_cert_dir, dc_authorize_scraper, h->access};
    return dc_web_start_tls(rt->config->https, h->tls_routes, &h->tls, &h->tls_web, err);
}

int dc_runtime_http_start(const char *endpoint, struct dc_runtime *rt,
                          struct dc_controllers *controllers, struct dc_runtime_http **ret,
                          struct dc_err *err)
{
    struct dc_runtime_http *h = dc_xcalloc(1, sizeof *h);

    *h = (struct dc_runtime_http){
        .runtime = rt,
        .controllers = controllers,
        .routes = {{"/metrics", "Prometheus metrics", DC_METRICS_TYPE, serve_open_metrics, h,
                    .may_block = true},
                   {"/healthz", "200 unless a restart would help", NULL, serve_healthz, h,
                    false},
                   {"/readyz", "200 while it is the leader or ready to take over", NULL,
                    serve_readyz, h, false},
                   {0}},
        .tls_routes = {{"/metrics", "Prometheus metrics that name namespaces or their objects",
                        DC_METRICS_TYPE, serve_named_metrics, h, .may_block = true},
                       {0}},
    };
    pthread_mutex_init(&h->scrape, NULL);
    dc_loop_call_init(&h->update, rt->loop, update_metrics);
    if ((endpoint && dc_web_start(endpoint, h->routes, &h->web, err) != 0) ||
        (rt->config->https && start_tls_server(h, err) != 0)) {
        dc_runtime_http_stop(h);
        return -1;
    }
    *ret = h;
    return 0;
}

int dc_runtime_http_port(const struct dc_runtime_http *h)
{
    return dc_web_port(h->web);
}

int dc_runtime_https_port(const struct dc_runtime_http *h)
{
    return dc_web_port(h->tls_web);
}

void dc_runtime_http_stop(struct dc_runtime_http *h)
{
    if (!h)
        return;
    dc_loop_call_cancel(&h->update);
    dc_scraper_access_cancel(h->access);
    dc_web_stop(h->web);
    dc_web_stop(h->tls_web);
    dc_scraper_access_free(h->access);
    pthread_mutex_destroy(&h->scrape);
    if (dc_loop_call_done(&h->update))
        free(h);
}
