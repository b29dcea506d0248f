// SPDX-License-Identifier: Apache-2.0
/*
 * workloads/stopped.h - finds the workloads that Decant has stopped. The controller must watch
 * WorkloadSnapshots and WorkloadRestores.
 */
#pragma once
#include "runtime/frame/view.h"

/* Returns the operations of one kind, in all namespaces, that have stopped a workload. */
const json_t *dc_list_stopping_operations(struct dc_view *v, enum dc_kube_kind kind);

/*
 * Adds the record (see run_state.h) of each stopped workload to the object `records`, under the
 * workload's UID.
 */
void dc_add_stop_records(struct dc_view *v, json_t *records);
