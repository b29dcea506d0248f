// SPDX-License-Identifier: Apache-2.0
/*
 * workloads/readiness.h - follows the workloads that an operation has started again, until as
 * many pods are Ready as before the stop.
 *
 * It writes only the condition WorkloadReady, on which only the operation's next group
 * depends. The condition is Unknown while pods start, however slowly. It is False from the
 * time that a pod keeps failing until the workloads run. True is final.
 */
#pragma once
#include "runtime/condition.h"
#include "runtime/frame/reconciler.h"

/* The controller must watch pods and both kinds of operations. */
extern const struct dc_reconciler dc_snapshot_readiness_reconciler;
extern const struct dc_reconciler dc_restore_readiness_reconciler;

/* Returns the operations of one kind, in all namespaces, with an unmet WorkloadReady. */
const json_t *dc_readiness_list_unmet(struct dc_view *v, enum dc_kube_kind kind);
