// SPDX-License-Identifier: Apache-2.0
/*
 * workloads/replica_checks.h - predicts whether evicted pods come back as they were, and
 * whether the other replicas serve meanwhile.
 */
#pragma once
#include "workloads/stop_checks.h"

/* Once the stop has begun, this checks only the pods that have yet to be evicted. */
void dc_check_replicas(const struct dc_stop *stop, int64_t now_s, struct dc_stop_verdict *ret);

/*
 * Checks that the pods of the operation's previous stop are back. Returns false if it has added
 * a problem to the verdict.
 */
bool dc_check_returned_pods(const struct dc_stop *stop, struct dc_stop_verdict *ret);

/* Whether every pod of a StatefulSet or Deployment was created from its present template. */
bool dc_workload_runs_its_template(const json_t *workload, const json_t *pods);
