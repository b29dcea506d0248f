// SPDX-License-Identifier: Apache-2.0
/*
 * claims/upkeep/uninstall.c - stops the controller once --release-claims has released all PVCs.
 */
#include "claims/upkeep/uninstall.h"

#include <string.h>

#include "base/num.h"
#include "claims/handovers/used_spares.h"
#include "claims/sources/probe_pods.h"
#include "claims/upkeep/proxy_pvcs.h"
#include "claims/upkeep/read_locks.h"
#include "claims/upkeep/reader_pods.h"
#include "claims/upkeep/view_sources.h"
#include "decant/log.h"
#include "observe/snapshot.h"
#include "shared/volumes/clone_source_pvc.h"

#define POLL_MS   500u
#define SETTLE_MS 1000u /* Time to send the last Events. */

struct release_state {
    /*
     * The volumes namespace is not terminating. A terminating namespace would block a
     * reinstallation.
     */
    bool namespace_settled;
    uint64_t idle_ms; /* When the last object was released, or 0 if some remain. */
    bool done;
};

static void add_temporary_pvc_key(const json_t *volume, struct dc_keys *ret)
{
    const json_t *claim = dc_json_at(volume, "spec.claimRef");

    /* No driver will delete such a volume: it waits for an administrator. */
    if (dc_json_text_is(volume, "spec.persistentVolumeReclaimPolicy", "Retain") &&
        dc_json_text_is(volume, "status.phase", "Released"))
        return;
    if (strncmp(dc_json_text_or_empty(claim, "name"), DC_TEMPORARY_PVC_NAME_PREFIX,
                strlen(DC_TEMPORARY_PVC_NAME_PREFIX)) == 0 ||
        dc_json_annotation(volume, DC_ANNOTATION_RECLAIM_POLICY))
        dc_keys_add(ret, dc_json_str(claim, "namespace"), "");
}

static void add_cache_snapshot_key(const json_t *snapshot, struct dc_keys *ret)
{
    if (dc_is_cache_snapshot(dc_name(snapshot)))
        dc_keys_add(ret, dc_namespace(snapshot), "");
}

/*
 * Whether nothing is left to release. Unfinished and cached PVs count until they are deleted,
 * because their CSI driver may be uninstalled next.
 */
static bool is_idle(struct dc_view *view)
{
    static const struct dc_index half_written = {DC_KUBE_PV, add_temporary_pvc_key};
    static const struct dc_index cache_snapshots = {DC_KUBE_SNAPSHOT, add_cache_snapshot_key};
    const struct dc_claims *c = view->context;

    return dc_work_stats(c->work, c->reconciler).entries == 0 &&
           dc_work_stats(c->work, &dc_proxy_reconciler).entries == 0 &&
           dc_work_stats(c->work, &dc_used_spare_reconciler).entries == 0 &&
           dc_work_stats(c->work, &dc_read_lock_reconciler).entries == 0 &&
           dc_work_stats(c->work, &dc_probe_pod_reconciler).entries == 0 &&
           dc_work_stats(c->work, &dc_reader_pod_reconciler).entries == 0 &&
           !dc_work_runtime(c->work)->unreleased &&
           !dc_work_runtime(c->work)->has_undo_finalizers &&
           !dc_has_view_source_finalizers(view) &&
           dc_view_count(view, &cache_snapshots, view->config->volumes_ns, "") == 0 &&
           dc_view_count(view, &half_written, view->config->volumes_ns, "") == 0;
}

/* Holds up the uninstall if deleting the volumes namespace would destroy a volume. */
static void check_pvcs_protecting_volumes(struct dc_view *view, struct dc_err *err)
{
    const json_t *claims = dc_view_in_namespace(view, DC_KUBE_PVC, view->config->volumes_ns),
                 *claim;
    size_t i;

    json_array_foreach (claims, i, claim)
        if (dc_claim_shields_volume(view, claim)) {
            (void)dc_fail(err, DC_PRECONDITION, 0,
                          "deleting PVC %s/%s would make the driver destroy a user's volume; "
                          "see \"Duplicate PVs\" in deploy/docs/tasks/kept-volumes.md",
                          dc_namespace(claim), dc_name(claim));
            return;
        }
}

static void reconcile_release(struct dc_view *view, const json_t *object, void *state,
                              struct dc_outcome *out)
{
    const struct dc_answer *a = view->step ? view->answers : NULL;
    struct release_state *r = state;

    (void)object;
    out->finished = true;
    if (!view->config->release)
        return;
    if (a)
        r->namespace_settled = a->answer != DC_KUBE_UNKNOWN && !dc_json_is_deleting(a->body);
    dc_wake_in(out, POLL_MS);
    check_pvcs_protecting_volumes(view, &out->failure);
    if (out->failure.kind != DC_OK || !is_idle(view)) {
        r->idle_ms = 0;
    } else if (r->namespace_settled) {
        r->idle_ms = r->idle_ms ? r->idle_ms : view->now_ms;
        r->done = view->now_ms - r->idle_ms >= SETTLE_MS;
    } else if (!a) {
        dc_read(out, DC_KUBE_NAMESPACE, NULL, view->config->volumes_ns);
        out->step = 1;
        out->tolerates_4xx = true;
    }
}

static void end_release(void *context, const json_t *object, void *state)
{
    const struct dc_claims *c = context;

    (void)object;
    if (!((const struct release_state *)state)->done)
        return;
    dc_log(DC_LOG_INFO, "control", "all unpopulated PVCs are released");
    dc_loop_stop(dc_work_runtime(c->work)->loop);
}

const struct dc_reconciler dc_release_reconciler = {
    .single = true,
    .state_size = sizeof(struct release_state),
    .reconcile = reconcile_release,
    .act = end_release,
};

void dc_on_release_timeout(struct dc_loop_timer *timer)
{
    const struct dc_claims *c = dc_container_of(timer, struct dc_claims, release_timer);
    const size_t waiting = dc_work_stats(c->work, c->reconciler).entries;
    struct dc_err err = {0};

    if (waiting > 0)
        (void)dc_fail(
            &err, DC_UNAVAILABLE, 0,
            "%zu PVCs are not released yet; the log above shows what they are waiting for",
            waiting);
    else
        (void)dc_fail(
            &err, DC_UNAVAILABLE, 0,
            "all PVCs are released, but the cleanup has not finished. See the log above, and "
            "check with kubectl get pv for PVs that their driver has not deleted");
    dc_runtime_fail(dc_work_runtime(c->work), &err);
}
