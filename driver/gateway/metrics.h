// SPDX-License-Identifier: Apache-2.0
/* gateway/metrics.h - what the gateway counts, and its /metrics, /healthz and /readyz. */
#pragma once
#include <stdint.h>

#include "decant/err.h"

struct dc_gw_resolver;
struct dc_gw_metrics;

int dc_gw_metrics_new(const char *endpoint, struct dc_gw_resolver *resolver,
                      struct dc_gw_metrics **ret, struct dc_err *err);
void dc_gw_metrics_free(struct dc_gw_metrics *m); /* NULL is allowed */

/* Any thread. */
void dc_gw_metrics_bytes(struct dc_gw_metrics *m, uint64_t n);
void dc_gw_metrics_sent(struct dc_gw_metrics *m, uint64_t n);
void dc_gw_metrics_begun(struct dc_gw_metrics *m);
void dc_gw_metrics_ended(struct dc_gw_metrics *m, const char *protocol, int status);
