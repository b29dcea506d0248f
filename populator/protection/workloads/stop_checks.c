// SPDX-License-Identifier: Apache-2.0
/* workloads/stop_checks.c - one function for each check. The most severe result counts. */
#include "workloads/stop_checks.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/text/text.h"
#include "base/text/text_list.h"
#include "runtime/names.h"
#include "shared/volumes/node_selection.h"
#include "shared/volumes/quota.h"
#include "workloads/budgets.h"
#include "workloads/groups.h"
#include "workloads/placement.h"
#include "workloads/read_only_users.h"
#include "workloads/replica_checks.h"
#include "workloads/run_state.h"
#include "workloads/turns.h"
#include "workloads/vm_checks.h"
#include "workloads/workload.h"

struct check_context {
    struct dc_view *view;
    const struct dc_stop *stop;
    const struct dc_swap *swap;
    struct dc_stop_verdict *verdict;
};

void dc_stop_report(struct dc_stop_verdict *verdict, enum dc_stop_result result,
                    const char *reason, const char *fmt, ...)
{
    va_list args;

    if (result < verdict->result)
        return;
    verdict->result = result;
    verdict->reason = reason;
    va_start(args, fmt);
    (void)vsnprintf(verdict->message, sizeof verdict->message, fmt, args);
    va_end(args);
}

static bool replaces_data(const struct check_context *c)
{
    return dc_stop_replaces_data(c->stop->operation);
}

/* --- Other pods --- */

/* Returns the name of a PVC that the pod keeps from being copied or deleted, or NULL. */
static const char *find_blocked_claim(const struct check_context *c, const json_t *pod)
{
    const json_t *volume;
    size_t i;

    json_array_foreach (dc_json_at(c->stop->operation, "status.volumes"), i, volume) {
        const char *name = dc_json_text_or_empty(volume, "claimName");

        if (dc_group_get_turn(dc_stop_get_status(c->stop), volume) == DC_GROUP_DONE)
            continue;
        if (c->swap ? dc_workload_pod_holds_pvc(pod, name) &&
                          dc_json_find(c->swap->old_claims, "metadata.name", name)
                    : dc_stop_is_blocked_by(volume, pod))
            return name;
    }
    return NULL;
}

static void report_other_pod(const struct check_context *c, const json_t *pod,
                             const char *claim)
{
    if (dc_json_is_deleting(pod) || dc_find_owner(pod, "Job"))
        dc_stop_report(c->verdict, DC_STOP_WAIT, NULL,
                       "waiting for pod %s, which uses PVC %s, to finish", dc_name(pod), claim);
    else if (replaces_data(c) && dc_stop_is_permitted(c->stop->operation))
        dc_stop_report(
            c->verdict, DC_STOP_WAIT, NULL,
            "waiting for pod %s, which uses PVC %s, to terminate. It does not stop with the "
            "target: delete it, or stop its workload",
            dc_name(pod), claim);
    else if (!dc_workload_find_replacing_controller(pod))
        dc_stop_report(
            c->verdict, DC_STOP_REFUSE, c->swap ? "SourceInUse" : "InUse",
            "pod %s uses PVC %s, and might not come back as it is if Decant stopped it. Stop "
            "it yourself first",
            dc_name(pod), claim);
    else
        dc_stop_report(
            c->verdict, DC_STOP_REFUSE, c->swap ? "SourceInUse" : "InUse",
            "pod %s uses PVC %s, and would not stop with the target. Stop it first or, to stop "
            "all pods that use the PVC, specify the PVC with --stop",
            dc_name(pod), claim);
}

void dc_stop_check_pods(const struct dc_stop *stop, const struct dc_swap *swap,
                        struct dc_stop_verdict *ret)
{
    const struct check_context c = {NULL, stop, swap, ret};
    char finished[DC_STOP_TEXT_SIZE - 200] = "";
    const json_t *pod;
    size_t i;

    *ret = (struct dc_stop_verdict){0};
    json_array_foreach (stop->pods, i, pod) {
        const char *claim = find_blocked_claim(&c, pod);
        const size_t len = strlen(finished), room = sizeof finished - len;

        if (!claim || dc_stop_find_owner(stop, pod))
            continue;
        if (!dc_workload_pod_has_finished(pod))
            report_other_pod(&c, pod, claim);
        /* A truncated name could be that of another pod. */
        else if (snprintf(finished + len, room, " %s", dc_name(pod)) >= (int)room)
            finished[len] = '\0';
    }
    if (finished[0])
        dc_stop_report(
            ret, DC_STOP_WAIT, NULL,
            "finished pods keep Kubernetes from deleting the old PVCs. Delete them with "
            "`kubectl delete pod -n %s%s`",
            dc_namespace(stop->operation), finished);
}

/* --- The pods that stop --- */

/* A restore retains the PVs that it replaces before it removes such a pod. */
static void check_terminating_claim(const struct check_context *c, const json_t *pod,
                                    const char *name)
{
    if (dc_json_is_deleting(dc_view_get(c->view, DC_KUBE_PVC, dc_namespace(pod), name)) &&
        !(replaces_data(c) &&
          dc_json_find(dc_json_at(c->stop->operation, "status.volumes"), "claimName", name)))
        dc_stop_report(c->verdict, DC_STOP_REFUSE, "ClaimTerminating",
                       "PVC %s has been deleted, and its data exists only as long as pod %s "
                       "does. Copy what you need, and then delete the pod yourself",
                       name, dc_name(pod));
}

static void check_ephemeral_claim(const struct check_context *c, const json_t *pod,
                                  const json_t *volume)
{
    char name[DC_WORKLOAD_SOURCE_SIZE];

    (void)snprintf(name, sizeof name, "%s-%s", dc_name(pod),
                   dc_json_text_or_empty(volume, "name"));
    if (dc_json_find(dc_json_at(c->stop->operation, "status.volumes"), "claimName", name))
        dc_stop_report(c->verdict, DC_STOP_REFUSE, c->swap ? "SourceInUse" : "InUse",
                       "PVC %s is an ephemeral volume, which Kubernetes would delete with pod "
                       "%s. Choose only the other PVCs",
                       name, dc_name(pod));
}

/* Finds the data that would be destroyed together with the pod. */
static void check_claims_of(const struct check_context *c, const json_t *pod)
{
    const json_t *volume;
    size_t i;

    json_array_foreach (dc_json_at(pod, "spec.volumes"), i, volume)
        if (json_object_get(volume, "ephemeral"))
            check_ephemeral_claim(c, pod, volume);
        else
            check_terminating_claim(c, pod, dc_workload_get_claim_name(volume));
}

static void check_budgets(const struct check_context *c, bool has_stopped)
{
    if (has_stopped &&
        dc_json_bool(dc_stop_get_section(dc_stop_get_status(c->stop)), "deletesPods"))
        return;
    const struct dc_budget_verdict budgets = dc_budgets_judge(c->stop);

    if (budgets.awaited)
        dc_stop_report(c->verdict, DC_STOP_WAIT, NULL,
                       "waiting until PodDisruptionBudget %s allows an eviction",
                       budgets.awaited);
    else if (budgets.prevent_eviction && has_stopped)
        dc_stop_report(c->verdict, DC_STOP_WAIT, NULL,
                       "waiting to stop the pods again, because a PodDisruptionBudget has "
                       "changed");
}

/* These checks are repeated under the fence, until the pods have been removed. */
static void check_removal(const struct check_context *c, bool has_stopped)
{
    const json_t *pod;
    size_t i;

    json_array_foreach (c->stop->pods, i, pod)
        if (!dc_json_is_deleting(pod) && dc_json_str(pod, "spec.nodeName") &&
            dc_stop_will_end_pod(c->stop, pod) && !dc_vm_pod_is_superseded(pod, c->stop->pods))
            check_claims_of(c, pod);
    check_budgets(c, has_stopped);
    if (!replaces_data(c))
        dc_check_replicas(c->stop, c->view->wall_ms / 1000, c->verdict);
}

/* --- Deleting the old PVCs, and creating the new ones --- */

static const char *find_foreign_finalizer(const json_t *claim)
{
    const json_t *finalizer;
    size_t i;

    json_array_foreach (dc_json_at(claim, "metadata.finalizers"), i, finalizer) {
        const char *name = json_string_value(finalizer);

        if (strcmp(name, DC_PROTECTION_FINALIZER) != 0 && !dc_starts_with(name, DC_PREFIX))
            return name;
    }
    return NULL;
}

static const char *find_unfinished_snapshot(const struct check_context *c, const json_t *claim)
{
    const json_t *all = dc_view_in_namespace(c->view, DC_KUBE_SNAPSHOT, dc_namespace(claim));
    const json_t *snapshot;
    size_t i;

    json_array_foreach (all, i, snapshot)
        if (dc_json_text_is(snapshot, "spec.source.persistentVolumeClaimName",
                            dc_name(claim)) &&
            !dc_json_bool(snapshot, "status.readyToUse"))
            return dc_name(snapshot);
    return NULL;
}

/* A dry run of the deletion ignores finalizers. */
static void check_finalizers(const struct check_context *c)
{
    const json_t *claim;
    size_t i;

    json_array_foreach (c->swap->old_claims, i, claim) {
        const char *finalizer = find_foreign_finalizer(claim);

        if (!finalizer)
            continue;
        const char *snapshot = find_unfinished_snapshot(c, claim);

        if (snapshot)
            dc_stop_report(
                c->verdict, DC_STOP_WAIT, NULL,
                "waiting for VolumeSnapshot %s, which blocks the deletion of PVC %s until it "
                "is ready. If it has failed, delete it",
                snapshot, dc_name(claim));
        else
            dc_stop_report(
                c->verdict, DC_STOP_WAIT, NULL,
                "waiting for the finalizer %s, which could block the deletion of PVC %s. If "
                "it is permanent, remove it or stop the workload yourself",
                finalizer, dc_name(claim));
    }
}

/* A dry run would charge the final PVCs on top of those that they replace. */
static void check_quotas(const struct check_context *c)
{
    const json_t *quotas =
        dc_view_in_namespace(c->view, DC_KUBE_RESOURCEQUOTA, dc_namespace(c->stop->operation));
    const struct dc_claim_changes changes = {c->swap->new_claims,
                                             {c->swap->old_claims, c->swap->copies}};
    struct dc_err err = {0};

    if (dc_check_quotas_for_changes(quotas, &changes, &err) != 0)
        dc_stop_report(c->verdict, DC_STOP_REFUSE, "Refused", "%s", err.msg);
}

/* --- Starting again --- */

static const json_t *find_current_volume(const struct check_context *c, const char *name)
{
    const json_t *claim =
        dc_view_get(c->view, DC_KUBE_PVC, dc_namespace(c->stop->operation), name);

    return dc_view_get(c->view, DC_KUBE_PV, NULL, dc_json_str(claim, "spec.volumeName"));
}

/* Returns the PVs with which the pods will start, by PVC name. */
static json_t *map_volumes_after_restart(const struct check_context *c)
{
    json_t *map = json_object();
    const json_t *pod, *volume;
    size_t i, k;

    json_array_foreach (c->stop->pods, i, pod) {
        json_array_foreach (dc_json_at(pod, "spec.volumes"), k, volume) {
            const char *name = dc_workload_get_claim_name(volume);
            const json_t *next = c->swap ? json_object_get(c->swap->volumes, name) : NULL;

            if (name)
                (void)dc_json_put(map, name,
                                  json_pack("O?", next ? next : find_current_volume(c, name)));
        }
    }
    return map;
}

/* See supportsFSGroup() in Kubernetes, pkg/volume/csi/csi_mounter.go. */
static bool applies_fs_group(const struct check_context *c, const json_t *pv)
{
    const json_t *driver =
        dc_view_get(c->view, DC_KUBE_CSIDRIVER, NULL, dc_json_str(pv, "spec.csi.driver"));
    const json_t *modes = dc_json_at(pv, "spec.accessModes");

    if (dc_json_text_is(pv, "spec.volumeMode", "Block") ||
        dc_json_text_is(driver, "spec.fsGroupPolicy", "None"))
        return false;
    return dc_json_at(pv, "spec.local") ||
           dc_json_text_is(driver, "spec.fsGroupPolicy", "File") ||
           (dc_json_str(pv, "spec.csi.fsType") &&
            (dc_json_strings_contain(modes, "ReadWriteOnce") ||
             dc_json_strings_contain(modes, "ReadWriteOncePod")));
}

static void warn_of_fs_group(const struct check_context *c, const json_t *pod)
{
    const json_t *claim;
    size_t i;

    if (!c->swap || !dc_json_at(pod, "spec.securityContext.fsGroup"))
        return;
    json_array_foreach (c->swap->old_claims, i, claim)
        if (dc_workload_pod_uses_pvc(pod, dc_name(claim)) &&
            applies_fs_group(c, json_object_get(c->swap->volumes, dc_name(claim))) &&
            !applies_fs_group(c, find_current_volume(c, dc_name(claim))))
            dc_stop_report(
                c->verdict, DC_STOP_PROCEED, NULL,
                "the pod's fsGroup begins to apply to PVC %s, so the kubelet makes its files "
                "group-writable. Some programs, such as PostgreSQL, then refuse to start",
                dc_name(claim));
}

static void check_other_nodes(const struct check_context *c, const struct dc_placement *p,
                              const json_t *pod)
{
    const json_t *node;
    const char *obstacle = dc_placement_find_obstacle(p, pod, &node);
    const char *unchecked = dc_placement_find_unchecked(pod);

    if (!node)
        dc_stop_report(
            c->verdict, DC_STOP_REFUSE, "Unschedulable",
            "pod %s could not start again, because no node can reach all of its volumes",
            dc_name(pod));
    else if (obstacle)
        dc_stop_report(
            c->verdict, DC_STOP_REFUSE, "Unschedulable",
            "pod %s could not start again on any node that reaches its volumes: node %s %s",
            dc_name(pod), dc_name(node), obstacle);
    else if (unchecked)
        dc_stop_report(c->verdict, DC_STOP_PROCEED, NULL,
                       "pod %s has to start on another node, and Decant does not check its %s",
                       dc_name(pod), unchecked);
}

static bool must_start_again(const struct check_context *c, const json_t *pod)
{
    const json_t *workload = dc_stop_find_owner(c->stop, pod);
    const json_t *node =
        dc_view_get(c->view, DC_KUBE_NODE, NULL, dc_json_str(pod, "spec.nodeName"));

    if (!dc_workload_pod_is_replica(pod, workload) || !dc_stop_will_end_pod(c->stop, pod) ||
        dc_node_is_down(node))
        return false;
    return !replaces_data(c) ||
           dc_stop_count_ready_pods(c->stop, workload) >= dc_workload_count_replicas(workload);
}

static void check_restart(const struct check_context *c)
{
    const struct dc_placement p = {c->stop, dc_view_all(c->view, DC_KUBE_NODE),
                                   dc_view_hold(c->view, map_volumes_after_restart(c))};
    const json_t *pod;
    size_t i;

    json_array_foreach (c->stop->pods, i, pod)
        if (must_start_again(c, pod) && !dc_placement_can_stay(&p, pod))
            check_other_nodes(c, &p, pod);
    json_array_foreach (c->stop->pods, i, pod)
        warn_of_fs_group(c, pod);
}

/* --- The list --- */

static void check_readers(const struct check_context *c)
{
    const json_t *status = dc_stop_get_status(c->stop);
    const int64_t now_s = c->view->wall_ms / 1000;

    if (dc_stop_has_unexpected_writer(status, c->stop->pods, now_s))
        c->verdict->is_outdated = true;
    else if (dc_stop_awaits_writeback(status, c->stop->pods, now_s))
        dc_stop_report(
            c->verdict, DC_STOP_WAIT, NULL,
            "waiting for earlier writes to reach a volume that a read-only pod keeps mounted");
}

/* An operation keeps its place in the queue while Jobs come and go. */
static void check_turn(const struct check_context *c)
{
    if (!dc_turn_must_wait(c->view, c->stop->operation))
        return;
    if (c->verdict->result == DC_STOP_WAIT && dc_turn_is_queued(c->stop->operation))
        c->verdict->result = DC_STOP_QUEUE;
    dc_stop_report(c->verdict, DC_STOP_QUEUE, NULL,
                   "waiting for other copies on the same node, to keep the downtime short");
}

void dc_stop_check(struct dc_view *v, const struct dc_stop *stop, const struct dc_swap *swap,
                   struct dc_stop_verdict *ret)
{
    const struct check_context c = {v, stop, swap, ret};
    const bool has_stopped = dc_json_bool(stop->operation, "status.stopped");
    const bool may_stop = dc_stop_is_permitted(stop->operation);
    const bool will_stop = !has_stopped && dc_stop_observe(stop).runs && may_stop;

    dc_stop_check_pods(stop, swap, ret);
    if (!has_stopped && !dc_check_returned_pods(stop, ret))
        return;
    dc_check_vms(v, stop, ret);
    if (!has_stopped && dc_group_get_current(dc_stop_get_status(stop)) == 0)
        check_readers(&c);
    if (may_stop)
        check_removal(&c, has_stopped);
    if (swap)
        check_quotas(&c);
    if (swap && (will_stop || has_stopped))
        check_finalizers(&c);
    if (will_stop) {
        check_restart(&c);
        check_turn(&c);
    }
}
