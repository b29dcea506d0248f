// SPDX-License-Identifier: Apache-2.0
/*
 * web/process_metrics.h - the standard Prometheus process_ metrics.
 *
 * See "Process metrics" in Prometheus' "Writing client libraries", and proc(5).
 */
#pragma once
#include "web/metrics.h"

struct dc_process_metrics {
    struct dc_family *cpu, *memory, *virtual_memory, *fds, *max_fds, *threads, *start;
    uint64_t cpu_reported_ns; /* CPU nanoseconds already added to the counter. */
};

/*
 * Creates a registry with the `n` given families, decant_build_info and the process metrics.
 * `ret_family` must have `n` entries.
 */
int dc_program_metrics_new(const struct dc_metric *what, size_t n,
                           struct dc_family **ret_family,
                           struct dc_process_metrics *ret_process, struct dc_metrics **ret,
                           struct dc_err *err);

/* Registers the process metrics. `*ret` is written only on success, and is not thread-safe. */
int dc_process_metrics_add(struct dc_metrics *m, struct dc_process_metrics *ret,
                           struct dc_err *err);
/* Refreshes the process metrics. Those that cannot be read keep their values. */
void dc_process_metrics_update(struct dc_process_metrics *p);
