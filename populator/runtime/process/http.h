// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/process/http.h - the controller's /metrics, /healthz and /readyz.
 *
 * /healthz asks whether starting the process anew would help: 200 unless its loop has been busy with
 * one thing for a second, else 503. /readyz asks whether it could lead: 200 once all watches of its
 * controllers have their first list, whether it leads or follows. Each says why, a line a reason.
 */
#pragma once
#include "decant/err.h"
#include "runtime/process/controllers.h"
#include "runtime/process/runtime.h"

struct dc_runtime_http;

/* Serve on "ADDRESS:PORT". All outlive the server. */
int dc_runtime_http_start(const char *endpoint, struct dc_runtime *rt,
                          struct dc_controllers *controllers, struct dc_runtime_http **ret,
                          struct dc_err *err);
int dc_runtime_http_port(const struct dc_runtime_http *h);
/* On the loop's thread, when the loop does not run any more. NULL is allowed. */
void dc_runtime_http_stop(struct dc_runtime_http *h);
