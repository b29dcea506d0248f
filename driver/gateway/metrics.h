// SPDX-License-Identifier: Apache-2.0
/*
 * gateway/metrics.h - the gateway's counters, and its /metrics, /healthz and /readyz endpoints.
 */
#pragma once
#include <stdint.h>

#include "decant/err.h"

struct dc_gw_resolver;
struct dc_gw_metrics;

int dc_gw_metrics_new(const char *endpoint, struct dc_gw_resolver *resolver,
                      struct dc_gw_metrics **ret, struct dc_err *err);
void dc_gw_metrics_free(struct dc_gw_metrics *m); /* Accepts NULL. */

/* These count received bytes, sent bytes and requests. They are thread-safe. */
void dc_gw_metrics_bytes(struct dc_gw_metrics *m, uint64_t n);
void dc_gw_metrics_sent(struct dc_gw_metrics *m, uint64_t n);
void dc_gw_metrics_begun(struct dc_gw_metrics *m);
void dc_gw_metrics_ended(struct dc_gw_metrics *m, const char *protocol, int status);
