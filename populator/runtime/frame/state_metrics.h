// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/frame/state_metrics.h - counts the objects of each kind by their state, for the
 * metrics.
 */
#pragma once
#include "runtime/frame/reconciler.h"
#include "runtime/progress_state.h"

/*
 * Set the gauges of the kinds that the controller reconciles. They are 0 unless this process is
 * the leader. Stuck objects are added to DC_RUNTIME_STUCK_BY_NAMESPACE, so clear that first.
 */
void dc_measure_states(const struct dc_work *work);
/* Set the gauges directly, for a kind whose states cannot be derived from the caches. */
void dc_set_state_gauges(const struct dc_work *work, enum dc_kube_kind kind,
                         const size_t counts[DC_STATES]);
