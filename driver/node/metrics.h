// SPDX-License-Identifier: Apache-2.0
/*
 * node/metrics.h - the agent's metrics for fills and CSI calls. The names are stable and are
 * listed in deploy/docs/reference/metrics.md.
 *
 * The recording functions are thread-safe and accept a NULL `m`. All except
 * dc_node_metrics_csi() may be called with any lock held.
 */
#pragma once
#include <stdint.h>

#include "base/text/buf.h"
#include "decant/err.h"
#include "decant/fill.h"

struct dc_export_progress;
struct dc_table;
struct dc_node_metrics;

int dc_node_metrics_new(struct dc_node_metrics **ret, struct dc_err *err);
void dc_node_metrics_free(struct dc_node_metrics *m); /* Accepts NULL. */

/*
 * Counts a fill's progress from `before` to `now`. The fill may have started over in between.
 */
void dc_node_metrics_progress(struct dc_node_metrics *m, const struct dc_fill_progress *before,
                              const struct dc_fill_progress *now);
/* Counts the bytes that an export pushed between `before` and `now`. */
void dc_node_metrics_pushed(struct dc_node_metrics *m, const struct dc_export_progress *before,
                            const struct dc_export_progress *now);
/* Counts a fill that ended with result `how`, `elapsed_ms` after StartFill. */
void dc_node_metrics_ended(struct dc_node_metrics *m, enum dc_err_kind how,
                           uint64_t elapsed_ms);
/*
 * Callback for dc_csi_node_watch(), with a struct dc_node_metrics as `arg`. It takes a lock, so
 * do not call it with the job table locked.
 */
void dc_node_metrics_csi(void *arg, const char *method, int grpc_status, uint64_t ns);

/*
 * Updates the gauges from the job table and writes all metrics to `out`. Fails with DC_TIMEOUT
 * if the table stays locked for a second. Must not be called concurrently.
 */
int dc_node_metrics_write(struct dc_node_metrics *m, struct dc_table *t, struct dc_buf *out,
                          struct dc_err *err);
