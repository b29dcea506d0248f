// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/process/metric_totals.h - counts the series of named metrics that show a problem.
 *
 * The totals name nothing, so every scraper gets them. Each alert on named metrics has a second
 * rule on its total, in deploy/monitoring/rules.yaml.
 */
#pragma once
#include "web/metrics.h"

/* Set a series of `totals` for each problem. `now_s` is in seconds since the epoch. */
void dc_update_metric_totals(struct dc_metrics *all, struct dc_family *totals, uint64_t now_s);
