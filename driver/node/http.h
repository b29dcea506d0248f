// SPDX-License-Identifier: Apache-2.0
/*
 * node/http.h - the agent's HTTP endpoints for metrics, health checks and decant doctor.
 *
 * /healthz returns 503 if a writer thread or the job table has been stuck for a second, so that
 * a restart would help. /readyz returns 503 unless the agent accepts fills. The body lists one
 * reason per line. Otherwise both return 200.
 */
#pragma once
#include "decant/err.h"
#include "node/fill/fill.h"
#include "node/jobs/table.h"
#include "node/metrics.h"
#include "sandbox/sandbox.h"

struct dc_node_http;

/*
 * Listens on `endpoint` ("ADDRESS:PORT"). The arguments are borrowed and must outlive the
 * server.
 */
int dc_node_http_start(const char *endpoint, const char *kubelet_dir, struct dc_table *table,
                       struct dc_loop_threads *writers, struct dc_node_metrics *metrics,
                       enum dc_sandboxing sandboxing, struct dc_node_http **ret,
                       struct dc_err *err);
/* Makes /readyz succeed until the agent stops. Accepts NULL. */
void dc_node_http_ready(struct dc_node_http *h);
int dc_node_http_port(const struct dc_node_http *h); /* Returns 0 if `h` is NULL. */
void dc_node_http_stop(struct dc_node_http *h);      /* Accepts NULL. */
