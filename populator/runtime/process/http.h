// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/process/http.h - the controller's /metrics, /healthz and /readyz.
 *
 * /healthz returns 503 if the event loop has been blocked for a second, which a restart might
 * fix. /readyz returns 200 once all running controllers' caches are synced, whether or not the
 * process is the leader. Failures list one reason per line.
 *
 * The plain HTTP server has these and the open metrics. A second server, with TLS, has only the
 * named metrics (see web/metrics.h), for clients that scraper_access.h admits. Scraping both
 * therefore counts nothing twice.
 */
#pragma once
#include "decant/err.h"
#include "runtime/process/controllers.h"
#include "runtime/process/runtime.h"

struct dc_runtime_http;

/*
 * Listen on `endpoint` ("ADDRESS:PORT") unless it is NULL, and with TLS if rt->config->https is
 * set. All arguments must outlive the servers.
 */
int dc_runtime_http_start(const char *endpoint, struct dc_runtime *rt,
                          struct dc_controllers *controllers, struct dc_runtime_http **ret,
                          struct dc_err *err);
int dc_runtime_http_port(const struct dc_runtime_http *h);
int dc_runtime_https_port(const struct dc_runtime_http *h);
/*
 * Stop the server. Call on the event loop's thread, after the loop has ended. `h` may be NULL.
 */
void dc_runtime_http_stop(struct dc_runtime_http *h);
