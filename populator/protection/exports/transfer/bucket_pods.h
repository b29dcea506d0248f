// SPDX-License-Identifier: Apache-2.0
/*
 * exports/transfer/bucket_pods.h - runs the worker pods that call buckets when no agent
 * can. See shared/worker_pod/call_pod.h.
 */
#pragma once
#include "exports/controller.h"

/* Its keys are the names of the exports' namespaces. */
extern const struct dc_reconciler dc_ex_bucket_pod_reconciler;

/*
 * Gets the namespace's pod for a call that takes at most `timeout_ms`. If it is not ready, has
 * it started and returns false. The export is then woken when it is ready, and `failure`
 * records why it cannot start.
 */
bool dc_ex_acquire_bucket_pod(struct dc_view *v, const char *ns, uint32_t timeout_ms,
                              struct dc_agent_pod *ret, struct dc_ex_failure *failure,
                              struct dc_outcome *out);
/* Call when that call has ended. If this is omitted, the pod stays until the timeout. */
void dc_ex_release_bucket_pod(const struct dc_view *v, const char *ns);
