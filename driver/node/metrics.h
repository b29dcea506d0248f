// SPDX-License-Identifier: Apache-2.0
/*
 * node/metrics.h - what the agent counts of its fills and CSI calls.
 * deploy/docs/reference/metrics.md lists the names, which stay.
 *
 * The functions that count may be called from any thread, and but one from under any lock; m may
 * be NULL.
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
void dc_node_metrics_free(struct dc_node_metrics *m); /* NULL is allowed */

/* A fill's progress was `before` and is `now`; it may have started over in between. */
void dc_node_metrics_progress(struct dc_node_metrics *m, const struct dc_fill_progress *before,
                              const struct dc_fill_progress *now);
/* The same of a volume that is stored elsewhere. */
void dc_node_metrics_pushed(struct dc_node_metrics *m, const struct dc_export_progress *before,
                            const struct dc_export_progress *now);
/* A fill has ended, DC_OK or with why not, elapsed_ms after StartFill. */
void dc_node_metrics_ended(struct dc_node_metrics *m, enum dc_err_kind how,
                           uint64_t elapsed_ms);
/* missing: as of dc_confine_check(). */
void dc_node_metrics_confinement(struct dc_node_metrics *m, unsigned missing);
/* For dc_csi_node_watch(); arg is a struct dc_node_metrics. Takes a lock: not under the table's lock. */
void dc_node_metrics_csi(void *arg, const char *method, int grpc_status, uint64_t ns);

/*
 * The page, with how many fills are in which phase just now. DC_TIMEOUT when the table's lock is
 * not to be had within a second. One thread at a time.
 */
int dc_node_metrics_write(struct dc_node_metrics *m, struct dc_table *t, struct dc_buf *out,
                          struct dc_err *err);
