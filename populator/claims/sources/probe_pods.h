// SPDX-License-Identifier: Apache-2.0
/*
 * claims/sources/probe_pods.h - runs the worker pods that probe sources when no agent can.
 * See shared/worker_pod/call_pod.h.
 */
#pragma once
#include "claims/apply/apply.h"

/* Its keys are the names of the sources' namespaces. */
extern const struct dc_reconciler dc_probe_pod_reconciler;

/*
 * Observes why the probe pod of the source's namespace does not work, if that is the case. The
 * entry is woken when that changes, and when the pod becomes ready.
 */
void dc_observe_probe_pod(const struct dc_action_run *run, struct dc_obs_probe_pod *ret);

/*
 * Gets the probe pod for an entry that has a probe slot, and keeps the pod for as long as the
 * entry has that slot. Returns false if the pod is not ready.
 */
bool dc_acquire_probe_pod(const struct dc_action_run *run, struct dc_agent_pod *ret);
