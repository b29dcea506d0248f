// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/frame/health.h - reports an object's health as GitOps tools read it: through
 * observedGeneration and the conditions Reconciling and Stalled (sigs.k8s.io/cli-utils,
 * pkg/kstatus).
 *
 * The health is derived from the rest of the status, and written with it. At most one of the
 * two conditions is present, and only while it is True. It comes last, because clients find the
 * other conditions by index.
 */
#pragma once
#include "runtime/frame/reconciler.h"

/*
 * Return a copy of `status` with the health fields added, or NULL if `status` is NULL or a
 * message is not valid UTF-8. `object` is the stored object, or NULL for a kind without a spec.
 * `is_failing` is as in struct dc_outcome, and `now` is an RFC 3339 time.
 */
json_t *dc_health_add(enum dc_kube_kind kind, const json_t *object, const json_t *status,
                      bool is_failing, const char *now);

/* Whether a status from dc_health_add() has to be written. */
bool dc_status_needs_write(const json_t *object, const json_t *status);
/* Whether the object already has this status, ignoring the health fields. */
bool dc_status_is_stored(const json_t *object, const json_t *status);

/*
 * The `selects` test and `reconcile` function of a secondary reconciler that only updates the
 * health fields. It covers objects that their main reconciler skips, such as a finished one
 * whose spec was edited, or one that failed under an earlier release.
 */
bool dc_health_is_stale(enum dc_kube_kind kind, const json_t *object);
void dc_health_refresh(struct dc_view *v, const json_t *object, void *state,
                       struct dc_outcome *out);
