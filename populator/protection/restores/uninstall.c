// SPDX-License-Identifier: Apache-2.0
/*
 * restores/uninstall.c - prepares snapshots and restores for a cluster without Decant.
 *
 * This controller acts only under --release-claims, where those of snapshots and restores do
 * not run. It fails the uninstallation if a workload would stay stopped. Otherwise it removes
 * the finalizers of undo snapshots and held snapshots, which would block the deletion of their
 * namespaces, and the labels that subject a namespace to the fence.
 */
#include "base/num.h"
#include "restores/old_volumes.h"
#include "restores/restores.h"
#include "runtime/process/runtime.h"
#include "snapshots/holds.h"
#include "workloads/fence.h"

static const enum dc_kube_kind kinds[] = {DC_KUBE_WORKLOADSNAPSHOT, DC_KUBE_WORKLOADRESTORE};

struct uninstall_context {
    struct dc_runtime *runtime;
    struct dc_err obstacle;
};

static bool keeps_workload_down(const json_t *operation)
{
    return dc_json_bool(operation, "status.stopped") ||
           dc_json_bool(operation, "status.fenced") ||
           (dc_json_bool(operation, "status.replacing") &&
            dc_json_text_is(operation, "status.phase", "InProgress"));
}

/* A restore that has lost a volume keeps its fence. */
static const char *get_remedy(const json_t *operation)
{
    return dc_json_bool(operation, "status.fenced") &&
                   dc_json_text_is(operation, "status.phase", "Failed")
               ? "It has failed: follow the advice in its status first"
               : "Try again when it has finished";
}

static int check_operations(struct dc_view *v, struct dc_err *err)
{
    for (size_t k = 0; k < DC_LEN(kinds); k++) {
        const json_t *operations = dc_view_all(v, kinds[k]), *operation;
        size_t i;

        json_array_foreach (operations, i, operation)
            if (keeps_workload_down(operation))
                return dc_fail(err, DC_PRECONDITION, 0,
                               "%s %s/%s has stopped a workload or is replacing its PVCs. %s",
                               dc_lock_get_kind(operation), dc_namespace(operation),
                               dc_name(operation), get_remedy(operation));
    }
    return 0;
}

static void release_snapshots(struct dc_view *v, struct dc_outcome *out)
{
    const json_t *snapshots = dc_view_all(v, DC_KUBE_WORKLOADSNAPSHOT), *snapshot;
    size_t i;

    json_array_foreach (snapshots, i, snapshot) {
        DC_AUTO(dc_kube_patch_done) struct dc_kube_patch patch = dc_kube_patch();

        if (dc_kube_patch_finalizer_remove(&patch, snapshot, DC_WR_UNDO_FINALIZER,
                                           DC_WS_HOLD_FINALIZER))
            dc_patch(out, DC_KUBE_WORKLOADSNAPSHOT, snapshot, &patch);
    }
}

static void release_namespaces(struct dc_view *v, struct dc_outcome *out)
{
    const json_t *namespaces = dc_view_all(v, DC_KUBE_NAMESPACE), *ns;
    size_t i;

    json_array_foreach (namespaces, i, ns)
        dc_fence_namespace_reconciler.reconcile(v, ns, NULL, out);
}

static void release_all(struct dc_view *v, const json_t *none, void *state,
                        struct dc_outcome *out)
{
    struct uninstall_context *c = v->context;

    (void)none, (void)state;
    out->finished = true;
    if (!v->config->release || check_operations(v, &c->obstacle) != 0)
        return;
    release_snapshots(v, out);
    release_namespaces(v, out);
    c->runtime->has_undo_finalizers = out->n_requests > 0;
}

static void exit_on_obstacle(void *context, const json_t *none, void *state)
{
    const struct uninstall_context *c = context;

    (void)none, (void)state;
    if (c->obstacle.kind != DC_OK)
        dc_runtime_fail(c->runtime, &c->obstacle);
}

static int open_context(void *context, struct dc_work *work, const void *settings,
                        struct dc_err *err)
{
    struct uninstall_context *c = context;

    (void)settings, (void)err;
    c->runtime = dc_work_runtime(work);
    /* Assume that finalizers remain until the snapshots have been listed. */
    c->runtime->has_undo_finalizers = true;
    return 0;
}

static const struct dc_reconciler release = {
    .single = true, .reconcile = release_all, .act = exit_on_obstacle};
static const struct dc_reconciler *const reconcilers[] = {&release};
static const struct dc_watch watches[] = {{.kind = DC_KUBE_WORKLOADSNAPSHOT},
                                          {.kind = DC_KUBE_WORKLOADRESTORE},
                                          {.kind = DC_KUBE_NAMESPACE}};

const struct dc_controller dc_uninstall_controller = {
    .name = "uninstall",
    .kinds = kinds,
    .n_kinds = DC_LEN(kinds),
    .optional = true,
    .role_kind = DC_KUBE_WORKLOADRESTORE,
    .releases = true,
    .reconcilers = reconcilers,
    .n_reconcilers = DC_LEN(reconcilers),
    .watches = watches,
    .n_watches = DC_LEN(watches),
    .context_size = sizeof(struct uninstall_context),
    .open = open_context,
};
