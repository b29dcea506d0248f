// SPDX-License-Identifier: Apache-2.0
/* runtime/process/metrics.c - metrics for API requests, watches and leadership. */
#include "runtime/process/metrics.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/num.h"
#include "base/system/required_memory.h"
#include "base/time/clock.h"
#include "decant/cleanup.h"
#include "runtime/process/metric_totals.h"

/* There are more than 64 combinations of verb, resource and status code. */
#define API_SERIES 256

static const struct dc_metric families[DC_RUNTIME_FAMILIES] = {
    [DC_RUNTIME_RETRIES] = {.name = "decant_controller_retries_total",
                            .help = "Retried operations, by kind.",
                            .kind = DC_METRIC_COUNTER,
                            .labels = {"kind"}},
    [DC_RUNTIME_API] = {.name = "decant_controller_api_requests_total",
                        .help =
                            "Requests to the API server, including retries, without watches.",
                        .kind = DC_METRIC_COUNTER,
                        .labels = {"verb", "resource", "code"},
                        .series_max = API_SERIES},
    [DC_RUNTIME_API_SECONDS] = {.name = "decant_controller_api_request_seconds",
                                .help = "Duration of requests to the API server.",
                                .labels = {"verb", "resource"},
                                DC_METRIC_SECONDS(dc_short_bounds)},
    [DC_RUNTIME_WATCH_RESTARTS] =
        {.name = "decant_controller_watch_restarts_total",
         .help = "Restarted watches, by whether they resumed or listed again.",
         .kind = DC_METRIC_COUNTER,
         .labels = {"resource", "how"}},
    [DC_RUNTIME_WATCH_CONNECTED] = {.name = "decant_controller_watch_connected",
                                    .help = "1 while a watch is open.",
                                    .kind = DC_METRIC_GAUGE,
                                    .labels = {"resource"}},
    [DC_RUNTIME_OBJECTS] =
        {.name = "decant_controller_objects",
         .help = "Unfinished objects: progressing, waiting for a user, or stuck.",
         .kind = DC_METRIC_GAUGE,
         .labels = {"kind", "state"}},
    [DC_RUNTIME_STUCK_BY_NAMESPACE] =
        {.name = "decant_namespace_stuck_objects",
         .help = "Stuck objects other than PVCs, for each namespace and kind that has any.",
         .kind = DC_METRIC_GAUGE,
         .labels = {"namespace", "kind"},
         .series_max = DC_NAMESPACE_SERIES_MAX},
    [DC_RUNTIME_AFFECTED] =
        {.name = "decant_controller_affected_objects",
         .help =
             "Objects in all namespaces that have a problem, which the named metrics identify.",
         .kind = DC_METRIC_GAUGE,
         .labels = {"problem"}},
    [DC_RUNTIME_LEADING] =
        {.name = "decant_controller_leading",
         .help = "1 while this controller is the leader, 0 while another one is.",
         .kind = DC_METRIC_GAUGE},
};

int dc_runtime_metrics_new(struct dc_runtime_metrics **ret, struct dc_err *err)
{
    dc_autofree struct dc_runtime_metrics *m = dc_xcalloc(1, sizeof *m);

    if (dc_program_metrics_new(families, DC_RUNTIME_FAMILIES, m->family, &m->process, &m->all,
                               err) != 0)
        return -1;
    /* Create the series, so that it is exported as 0. */
    (void)dc_series_of(m->family[DC_RUNTIME_RETRIES], "api");
    *ret = dc_steal(m);
    return 0;
}

void dc_runtime_metrics_free(struct dc_runtime_metrics *m)
{
    if (!m)
        return;
    dc_metrics_free(m->all);
    free(m);
}

void dc_runtime_metrics_api(void *arg, const struct dc_kube_exchange *exchange)
{
    const struct dc_runtime_metrics *m = arg;
    const char *plural = dc_kube_resource(exchange->ref->kind)->plural;
    char code[12] = "none", resource[64];

    if (exchange->status > 0)
        (void)snprintf(code, sizeof code, "%d", exchange->status);
    (void)snprintf(resource, sizeof resource, "%s%s%s", plural,
                   exchange->ref->subresource ? "/" : "",
                   exchange->ref->subresource ? exchange->ref->subresource : "");
    dc_series_add(dc_series_of(m->family[DC_RUNTIME_API], exchange->verb, resource, code), 1);
    dc_series_observe(dc_series_of(m->family[DC_RUNTIME_API_SECONDS], exchange->verb, resource),
                      exchange->duration_ns);
}

/* --- Values collected at scrape time --- */

/* The first list or watch is not a restart. */
static uint64_t count_restarts(uint64_t times)
{
    return times > 0 ? times - 1 : 0;
}

void dc_runtime_metrics_watch(struct dc_runtime_metrics *m, enum dc_kube_kind kind,
                              const struct dc_kube_watch_stats *stats)
{
    struct dc_watched_kind *w = &m->watch[kind];

    w->stats.lists += count_restarts(stats->lists);
    w->stats.watches += count_restarts(stats->watches);
    w->stats.connected = stats->connected && (w->stats.connected || !w->counted);
    w->counted = true;
}

static void write_watch(const struct dc_runtime_metrics *m, enum dc_kube_kind kind)
{
    const char *plural = dc_kube_resource(kind)->plural;
    const struct dc_watched_kind *w = &m->watch[kind];
    struct dc_family *restarts = m->family[DC_RUNTIME_WATCH_RESTARTS];

    dc_series_add(dc_series_of(restarts, plural, "watch"), w->stats.watches - w->watches);
    dc_series_add(dc_series_of(restarts, plural, "list"), w->stats.lists - w->lists);
    dc_series_set(dc_series_of(m->family[DC_RUNTIME_WATCH_CONNECTED], plural),
                  w->stats.connected);
}

void dc_runtime_metrics_update(struct dc_runtime_metrics *m, const struct dc_kube_stats *api,
                               bool leads)
{
    for (unsigned i = 0; i < DC_KUBE_KINDS; i++) {
        struct dc_watched_kind *w = &m->watch[i];

        if (!w->counted)
            continue;
        write_watch(m, (enum dc_kube_kind)i);
        *w = (struct dc_watched_kind){.watches = w->stats.watches, .lists = w->stats.lists};
    }
    dc_series_set(dc_series_of(m->family[DC_RUNTIME_LEADING]), leads);
    dc_series_add(dc_series_of(m->family[DC_RUNTIME_RETRIES], "api"),
                  api->retries - m->api_retries);
    m->api_retries = api->retries;
}

void dc_runtime_metrics_write(struct dc_runtime_metrics *m, struct dc_buf *out)
{
    dc_process_metrics_update(&m->process);
    dc_update_metric_totals(m->all, m->family[DC_RUNTIME_AFFECTED],
                            (uint64_t)dc_clock_wall_ms() / 1000);
    dc_metrics_write(m->all, out);
}
