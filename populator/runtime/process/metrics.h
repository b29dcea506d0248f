// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/process/metrics.h - what every controller of a process counts: requests, watches,
 * retries, who leads. deploy/docs/reference/metrics.md lists the names, which stay.
 *
 * A controller adds its own families to `all`. Everything but the page is for the loop's thread.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "decant/err.h"
#include "kube/client.h"
#include "kube/watch.h"
#include "web/metrics.h"
#include "web/process.h"

enum dc_runtime_family {
    DC_RUNTIME_RETRIES, /* what was tried once more, by kind */
    DC_RUNTIME_API,
    DC_RUNTIME_API_SECONDS,
    DC_RUNTIME_WATCH_RESTARTS,
    DC_RUNTIME_WATCH_CONNECTED,
    DC_RUNTIME_LEADING,
    DC_RUNTIME_OBJECTS,
    DC_RUNTIME_FAMILIES,
};

/* All watches of one kind, of all controllers. */
struct dc_watched_kind {
    struct dc_kube_watch_stats stats; /* restarts, as told since the last update */
    bool counted;                     /* there is any */
    uint64_t watches, lists;          /* in the counters already */
};

struct dc_runtime_metrics {
    struct dc_metrics *all;
    struct dc_process_metrics process;
    struct dc_family *family[DC_RUNTIME_FAMILIES];
    struct dc_watched_kind watch[DC_KUBE_KINDS];
    uint64_t api_retries; /* in the counter already */
};

int dc_runtime_metrics_new(struct dc_runtime_metrics **ret, struct dc_err *err);
void dc_runtime_metrics_free(struct dc_runtime_metrics *m); /* NULL is allowed */

/* For dc_kube_on_exchange(); arg is a struct dc_runtime_metrics. */
void dc_runtime_metrics_api(void *arg, const struct dc_kube_exchange *exchange);

/* Before the page: each controller names all its watches, then the process writes what is true now. */
void dc_runtime_metrics_watch(struct dc_runtime_metrics *m, enum dc_kube_kind kind,
                              const struct dc_kube_watch_stats *stats);
void dc_runtime_metrics_update(struct dc_runtime_metrics *m, const struct dc_kube_stats *api,
                               bool leads);

/* The page. One thread at a time, which may be another one. */
void dc_runtime_metrics_write(struct dc_runtime_metrics *m, struct dc_buf *out);
