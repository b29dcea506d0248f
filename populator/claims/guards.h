// SPDX-License-Identifier: Apache-2.0
/*
 * claims/guards.h - shows autoscalers and drains the nodes on which agents have long fills.
 *
 * Both ignore the pods of DaemonSets, so such a node looks empty to them. It gets one ordinary
 * pod, its guard, which does nothing and asks not to be evicted. No fill depends on a guard.
 *
 * So does a node for which the scheduler holds a pod until its PVC is bound. A volume in an empty
 * zone gets a guard without a node, which makes an autoscaler add one.
 */
#pragma once
#include "claims/context.h"

extern const struct dc_reconciler dc_guard_reconciler;

/* Notes in the entry which guard the planned action calls for. */
void dc_guards_note_plan(struct dc_entry *e, const struct dc_observed *o,
                         const struct dc_action *a);

/* After each reconcile of a claim: while no fill runs, nothing looks for long ones. */
void dc_guards_note_claim(struct dc_claims *c, const struct dc_entry *e);
