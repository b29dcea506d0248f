// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/process/metrics.h - the metrics common to all controllers: requests, watches, retries
 * and leadership. Their names are stable; see deploy/docs/reference/metrics.md.
 *
 * A controller adds its own families to `all`. Except for dc_runtime_metrics_write(), call
 * these functions on the event loop's thread.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "decant/err.h"
#include "kube/client.h"
#include "kube/watch.h"
#include "web/metrics.h"
#include "web/process_metrics.h"

/* The limit of a metric that has one series for each namespace with a problem. */
#define DC_NAMESPACE_SERIES_MAX 10000

enum dc_runtime_family {
    DC_RUNTIME_RETRIES, /* Retries, by type of operation. */
    DC_RUNTIME_API,
    DC_RUNTIME_API_SECONDS,
    DC_RUNTIME_WATCH_RESTARTS,
    DC_RUNTIME_WATCH_CONNECTED,
    DC_RUNTIME_LEADING,
    DC_RUNTIME_OBJECTS,
    DC_RUNTIME_STUCK_BY_NAMESPACE,
    DC_RUNTIME_AFFECTED, /* See metric_totals.h. */
    DC_RUNTIME_FAMILIES,
};

/* Watch statistics of one kind. */
struct dc_watched_kind {
    struct dc_kube_watch_stats stats; /* Total restarts, as collected for the current scrape. */
    bool counted;                     /* A watch has reported statistics for this scrape. */
    uint64_t watches, lists;          /* Restarts already added to the counters. */
};

struct dc_runtime_metrics {
    struct dc_metrics *all;
    struct dc_process_metrics process;
    struct dc_family *family[DC_RUNTIME_FAMILIES];
    struct dc_watched_kind watch[DC_KUBE_KINDS];
    uint64_t api_retries; /* Retries already added to the counter. */
};

int dc_runtime_metrics_new(struct dc_runtime_metrics **ret, struct dc_err *err);
/* Free `m`, which may be NULL. */
void dc_runtime_metrics_free(struct dc_runtime_metrics *m);

/*
 * The dc_kube_on_exchange() listener that counts API requests. `arg` is a struct
 * dc_runtime_metrics.
 */
void dc_runtime_metrics_api(void *arg, const struct dc_kube_exchange *exchange);

/*
 * Before each scrape, call the first function for every watch, and then the second once to
 * publish the values.
 */
void dc_runtime_metrics_watch(struct dc_runtime_metrics *m, enum dc_kube_kind kind,
                              const struct dc_kube_watch_stats *stats);
void dc_runtime_metrics_update(struct dc_runtime_metrics *m, const struct dc_kube_stats *api,
                               bool leads);

/*
 * Format the open metrics for Prometheus. May be called from any thread, but only one at a
 * time.
 */
void dc_runtime_metrics_write(struct dc_runtime_metrics *m, struct dc_buf *out);
