// SPDX-License-Identifier: Apache-2.0
/*
 * workloads/fence.h - keeps the admission policies of deploy/rbac/admission-stops.yaml in step
 * with an operation's status.
 *
 * The policies take the fenced PVCs from the status. They apply only to a namespace with the
 * label DC_LABEL_STOPPING, and read only the operations with that label, so they cost other
 * pods nothing and can fail closed. The API server evaluates them from caches, so a dry run
 * confirms each change before the operation relies on it.
 */
#pragma once
#include "runtime/frame/reconciler.h"

/* The view->step of the requests of dc_fence_sync(). */
#define DC_FENCE_STEP 100

/* In-memory state, which starts zeroed. */
struct dc_fence {
    /* 1 + the group whose fence the status asks for, or 0. The other fields concern this. */
    int64_t wanted;
    enum { DC_FENCE_UNCONFIRMED, DC_FENCE_CONFIRMED, DC_FENCE_TIMED_OUT } state;
    enum { DC_FENCE_LABELS, DC_FENCE_PROBE } request;
    bool has_labelled_namespace;
    unsigned removals;
    uint64_t deadline_ms, next_probe_ms;
    /* Why a fence that is wanted could not be raised, or "". */
    char problem[512];
};

/*
 * Call this in every reconcile, before anything is decided. It returns false while it uses
 * `out` to set or remove the labels, or to confirm the fence. It gives up after a while, and
 * the operation must then fail if fence->problem is set. The controller must watch Namespaces
 * and both kinds of operations.
 */
bool dc_fence_sync(struct dc_view *v, const json_t *operation, struct dc_fence *fence,
                   struct dc_outcome *out);

/* Removes the label from a Namespace whose operation was deleted by force. */
extern const struct dc_reconciler dc_fence_namespace_reconciler;
