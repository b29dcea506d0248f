// SPDX-License-Identifier: Apache-2.0
/* exports/coverage_metrics.h - reports the last backup and drill of every PVC as metrics. */
#pragma once
#include "runtime/frame/reconciler.h"
#include "runtime/process/metrics.h"

struct dc_coverage_metrics {
    struct dc_family *backups, *captures, *drills;
    uint64_t valid_until_ms;
};

int dc_coverage_metrics_init(struct dc_coverage_metrics *m, struct dc_metrics *all,
                             struct dc_err *err);
/* Updates the series before a scrape. Only the leader reports any. */
void dc_measure_coverage(struct dc_coverage_metrics *m, struct dc_work *work);
