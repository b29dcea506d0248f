// SPDX-License-Identifier: Apache-2.0
/*
 * gateway/metrics.c - the gateway's counters, and its /metrics, /healthz and /readyz endpoints.
 */
#include "gateway/metrics.h"

#include <inttypes.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/system/required_memory.h"
#include "decant/cleanup.h"
#include "gateway/peer_health.h"
#include "gateway/resolve.h"
#include "web/http_server.h"
#include "web/metrics.h"
#include "web/process_metrics.h"

enum { OK = 200, UNAVAILABLE = 503 };

enum family { REQUESTS, BYTES, SENT, RUNNING, FAILING, N_FAMILIES };

struct dc_gw_metrics {
    struct dc_metrics *all;
    struct dc_family *family[N_FAMILIES];
    struct dc_process_metrics process;
    _Atomic uint64_t n_running;
    struct dc_gw_resolver *resolver;
    struct dc_web *web;
    struct dc_web_route routes[5];
};

static const struct dc_metric families[N_FAMILIES] = {
    [REQUESTS] = {.name = "decant_gateway_requests_total",
                  .help = "Requests that were answered, by protocol and HTTP status.",
                  .kind = DC_METRIC_COUNTER,
                  .labels = {"door", "status"}},
    [BYTES] = {.name = "decant_gateway_received_bytes_total",
               .help = "Bytes of uploads that clients have sent.",
               .kind = DC_METRIC_COUNTER},
    [SENT] = {.name = "decant_gateway_sent_bytes_total",
              .help = "Bytes of exports that clients have downloaded.",
              .kind = DC_METRIC_COUNTER},
    [FAILING] =
        {.name = "decant_gateway_failing_seconds",
         .help =
             "Seconds for which all calls to the API server, or to agents, have been failing.",
         .kind = DC_METRIC_GAUGE,
         .labels = {"peer"}},
    [RUNNING] = {.name = "decant_gateway_requests_running",
                 .help = "Requests that are being served.",
                 .kind = DC_METRIC_GAUGE},
};

static int write_metrics(void *arg, struct dc_buf *ret, struct dc_err *err)
{
    struct dc_gw_metrics *m = arg;

    (void)err;
    dc_series_set(dc_series_of(m->family[RUNNING]), atomic_load(&m->n_running));
    dc_series_set(dc_series_of(m->family[FAILING], "api"),
                  dc_gw_get_failing_s(DC_GW_API_SERVER));
    dc_series_set(dc_series_of(m->family[FAILING], "agents"),
                  dc_gw_get_failing_s(DC_GW_AGENTS));
    dc_process_metrics_update(&m->process);
    dc_metrics_write(m->all, ret);
    return OK;
}

/* Tells `decant doctor` how long calls to the API server and to agents have been failing. */
static int answer_peer_failures(void *arg, struct dc_buf *ret, struct dc_err *err)
{
    (void)arg, (void)err;
    dc_buf_addf(ret, "{\"api\":%" PRIu64 ",\"agents\":%" PRIu64 "}\n",
                dc_gw_get_failing_s(DC_GW_API_SERVER), dc_gw_get_failing_s(DC_GW_AGENTS));
    return OK;
}

static int answer_healthz(void *arg, struct dc_buf *ret, struct dc_err *err)
{
    (void)arg, (void)err;
    dc_buf_adds(ret, "ok\n");
    return OK;
}

static int answer_readyz(void *arg, struct dc_buf *ret, struct dc_err *err)
{
    const struct dc_gw_metrics *m = arg;
    struct dc_err why = {0};

    (void)err;
    if (dc_gw_resolver_ready(m->resolver, &why))
        return answer_healthz(arg, ret, err);
    dc_buf_addf(ret, "%s\n", why.msg);
    return UNAVAILABLE;
}

int dc_gw_metrics_new(const char *endpoint, struct dc_gw_resolver *resolver,
                      struct dc_gw_metrics **ret, struct dc_err *err)
{
    struct dc_gw_metrics *m = dc_xcalloc(1, sizeof *m);

    *m = (struct dc_gw_metrics){
        .resolver = resolver,
        .routes = {{"/metrics", "Prometheus metrics", DC_METRICS_TYPE, write_metrics, m, false},
                   {"/healthz", "200 while the gateway is running", NULL, answer_healthz, m,
                    false},
                   {"/readyz", "200 while at least one agent is known", NULL, answer_readyz, m,
                    false},
                   {"/failing", "seconds for which its calls have been failing",
                    "application/json", answer_peer_failures, m, false},
                   {0}},
    };
    if (dc_program_metrics_new(families, N_FAMILIES, m->family, &m->process, &m->all, err) !=
            0 ||
        (endpoint && dc_web_start(endpoint, m->routes, &m->web, err) != 0)) {
        dc_gw_metrics_free(m);
        return -1;
    }
    *ret = m;
    return 0;
}

void dc_gw_metrics_free(struct dc_gw_metrics *m)
{
    if (!m)
        return;
    dc_web_stop(m->web);
    dc_metrics_free(m->all);
    free(m);
}

void dc_gw_metrics_bytes(struct dc_gw_metrics *m, uint64_t n)
{
    dc_series_add(dc_series_of(m->family[BYTES]), n);
}

void dc_gw_metrics_sent(struct dc_gw_metrics *m, uint64_t n)
{
    dc_series_add(dc_series_of(m->family[SENT]), n);
}

void dc_gw_metrics_begun(struct dc_gw_metrics *m)
{
    atomic_fetch_add(&m->n_running, 1);
}

void dc_gw_metrics_ended(struct dc_gw_metrics *m, const char *protocol, int status)
{
    char code[16];

    (void)snprintf(code, sizeof code, "%d", status);
    atomic_fetch_sub(&m->n_running, 1);
    dc_series_add(dc_series_of(m->family[REQUESTS], protocol, code), 1);
}
