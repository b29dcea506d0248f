// SPDX-License-Identifier: Apache-2.0
/*
 * claims/upkeep/autoscaler_guards.h - keeps autoscalers from removing nodes on which an agent
 * has a long fill.
 *
 * Autoscalers and drains ignore DaemonSet pods, so such a node looks empty to them. It
 * therefore gets a guard: an idle pod that asks not to be evicted. No fill depends on a guard.
 *
 * A node that the scheduler has selected for a pod with an unbound PVC gets a guard too. For a
 * PV in a zone without nodes, an unscheduled guard makes the autoscaler add a node.
 */
#pragma once
#include "claims/context.h"

extern const struct dc_reconciler dc_guard_reconciler;

/*
 * Records in the entry whether the PVC needs an idle pod that makes autoscalers keep or add a
 * node.
 */
void dc_guards_record_plan(struct dc_entry *e, const struct dc_observed *o,
                           const struct dc_action *a);

/*
 * Wakes the guard reconciler, which sleeps while no PVC may need a guard. Call it after each
 * reconcile of a PVC.
 */
void dc_guards_wake_if_needed(struct dc_claims *c, const struct dc_entry *e);
