// SPDX-License-Identifier: Apache-2.0
/*
 * workloads/replica_checks.c - follows newVersionedStatefulSetPod() and processReplica() in
 * Kubernetes v1.36, pkg/controller/statefulset.
 */
#include "workloads/replica_checks.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "runtime/condition.h"
#include "runtime/stop_names.h"
#include "workloads/groups.h"
#include "workloads/read_only_users.h"
#include "workloads/run_state.h"
#include "workloads/workload.h"

static int64_t get_ordinal(const json_t *pod)
{
    const char *dash = strrchr(dc_name(pod), '-');

    return dash ? strtoll(dash + 1, NULL, 10) : 0;
}

static bool is_failing(const json_t *pod, int64_t now_s)
{
    const json_t *container;
    size_t i;

    if (!pod || !dc_workload_pod_is_active(pod) || dc_json_has_condition(pod, "Ready"))
        return false;
    json_array_foreach (dc_json_at(pod, "status.containerStatuses"), i, container)
        if (dc_workload_find_container_problem(container))
            return true;
    return now_s >= dc_workload_get_readiness_time(pod) + DC_WORKLOAD_FAILING_S;
}

static bool has_stopped(const struct dc_stop *stop)
{
    return dc_json_bool(stop->operation, "status.stopped");
}

/* --- The revision --- */

static bool has_other_revision(const json_t *pod, const char *revision)
{
    const char *own = dc_json_label(pod, DC_LABEL_REVISION);

    return own && revision && strcmp(own, revision) != 0;
}

static bool is_behind_partition(const json_t *set, const json_t *pod)
{
    return get_ordinal(pod) <
           dc_json_int(set, "spec.ordinals.start") +
               dc_json_int(set, "spec.updateStrategy.rollingUpdate.partition");
}

static bool has_failing_pod(const struct dc_stop *stop, const json_t *set, int64_t now_s)
{
    const json_t *pod;
    size_t i;

    json_array_foreach (stop->pods, i, pod)
        if (dc_workload_pod_is_replica(pod, set) && is_failing(pod, now_s))
            return true;
    return false;
}

static void check_revision(const struct dc_stop *stop, const json_t *set, const json_t *pod,
                           int64_t now_s, struct dc_stop_verdict *ret)
{
    const bool is_behind = is_behind_partition(set, pod);
    const char *next =
        dc_json_str(set, is_behind ? "status.currentRevision" : "status.updateRevision");

    if (!has_other_revision(pod, next))
        return;
    if (is_behind || dc_json_text_is(set, "spec.updateStrategy.type", "OnDelete") ||
        has_failing_pod(stop, set, now_s))
        dc_stop_report(ret, DC_STOP_REFUSE, DC_STOP_WOULD_CHANGE,
                       "pod %s runs revision %s, but would come back with %s. Finish or undo "
                       "the rollout of StatefulSet %s first",
                       dc_name(pod), dc_json_label(pod, DC_LABEL_REVISION), next, dc_name(set));
    else
        dc_stop_report(ret, DC_STOP_WAIT, NULL, "waiting for the rollout of StatefulSet %s",
                       dc_name(set));
}

bool dc_workload_runs_its_template(const json_t *workload, const json_t *pods)
{
    const char *revision = dc_json_str(workload, "status.updateRevision"), *hash = NULL;
    const json_t *pod;
    size_t i;

    json_array_foreach (pods, i, pod) {
        if (!dc_workload_pod_is_replica(pod, workload))
            continue;
        const char *own = dc_json_label(pod, "pod-template-hash");

        if (has_other_revision(pod, revision) || (hash && own && strcmp(hash, own) != 0))
            return false;
        hash = own;
    }
    return !dc_json_bool(workload, "spec.paused");
}

/* --- The order of a StatefulSet. A ReplicaSet has one template, and no order. --- */

/* The first replica that is missing or not Ready. Later ones are not created meanwhile. */
struct obstacle {
    int64_t ordinal;
    const json_t *pod;
};

static struct obstacle find_obstacle(const struct dc_stop *stop, const json_t *set)
{
    struct obstacle o = {.ordinal = dc_json_int(set, "spec.ordinals.start")};
    char name[DC_WORKLOAD_SOURCE_SIZE];

    for (;; o.ordinal++) {
        (void)snprintf(name, sizeof name, "%s-%lld", dc_name(set), (long long)o.ordinal);
        o.pod = dc_json_find(stop->pods, "metadata.name", name);
        if (dc_json_is_deleting(o.pod) || !dc_json_has_condition(o.pod, "Ready"))
            return o;
    }
}

/* During a stop, the obstacle may be a pod that the operation has removed itself. */
static void check_order(const struct dc_stop *stop, const json_t *set, const json_t *pod,
                        const struct obstacle *o, int64_t now_s, struct dc_stop_verdict *ret)
{
    if (dc_json_text_is(set, "spec.podManagementPolicy", "Parallel") ||
        get_ordinal(pod) <= o->ordinal || !dc_json_has_condition(pod, "Ready"))
        return;
    if (is_failing(o->pod, now_s))
        dc_stop_report(ret, DC_STOP_REFUSE, DC_STOP_WOULD_CHANGE,
                       "pod %s would not come back, because StatefulSet %s creates its pods in "
                       "order, and %s is not Ready. Repair that pod first",
                       dc_name(pod), dc_name(set), dc_name(o->pod));
    else if (!has_stopped(stop))
        dc_stop_report(ret, DC_STOP_WAIT, NULL,
                       "waiting for pod %s-%lld to be Ready, because pod %s would not come "
                       "back before that",
                       dc_name(set), (long long)o->ordinal, dc_name(pod));
}

/* --- The other replicas --- */

struct peers {
    /* A Ready pod that would stop, and a pod that is down and does not stop with it. */
    const json_t *serving, *down;
    int64_t missing;
};

/* A move may repair the replica that is down, whereas a snapshot would be refused halfway. */
static struct peers find_peers(const struct dc_stop *stop, const json_t *workload,
                               int64_t now_s)
{
    const bool looks_ahead = !has_stopped(stop) && !dc_json_at(stop->operation, "spec.move") &&
                             dc_group_has_next(dc_stop_get_status(stop));
    struct peers p = {.missing = dc_json_text_is(workload, "kind", "StatefulSet")
                                     ? dc_workload_count_replicas(workload)
                                     : 0};
    const json_t *pod;
    size_t i;

    json_array_foreach (stop->pods, i, pod) {
        if (!dc_workload_pod_is_replica(pod, workload))
            continue;
        const bool ends = dc_stop_ends_pod(stop, pod);

        p.missing--;
        if (!dc_json_has_condition(pod, "Ready")) {
            if ((looks_ahead || !ends) && !is_failing(p.down, now_s))
                p.down = pod;
        } else if (looks_ahead ? dc_stop_will_end_pod(stop, pod) : ends) {
            p.serving = pod;
        }
    }
    return p;
}

/* As in a rolling update, no Ready replica stops while another one is down. */
static void check_peers(const struct dc_stop *stop, const json_t *workload, int64_t now_s,
                        struct dc_stop_verdict *ret)
{
    const struct peers p = find_peers(stop, workload, now_s);

    if (!p.serving)
        return;
    if (is_failing(p.down, now_s))
        dc_stop_report(ret, DC_STOP_REFUSE, DC_REPLICA_NOT_READY,
                       "pod %s is not Ready, so pod %s was left running. Repair that pod first",
                       dc_name(p.down), dc_name(p.serving));
    else if (p.down || (p.missing > 0 && !has_stopped(stop)))
        dc_stop_report(ret, DC_STOP_WAIT, NULL,
                       "waiting until all replicas of %s are Ready, before pod %s stops",
                       dc_name(workload), dc_name(p.serving));
}

/* --- Entry points --- */

static void check_set(const struct dc_stop *stop, const json_t *set, int64_t now_s,
                      struct dc_stop_verdict *ret)
{
    const struct obstacle obstacle = find_obstacle(stop, set);
    const json_t *pod;
    size_t i;

    json_array_foreach (stop->pods, i, pod) {
        if (!dc_workload_pod_is_replica(pod, set) ||
            !(has_stopped(stop) ? dc_stop_ends_pod(stop, pod)
                                : dc_stop_will_end_pod(stop, pod)))
            continue;
        check_order(stop, set, pod, &obstacle, now_s, ret);
        if (dc_json_at(set, "status.observedGeneration") && !dc_is_generation_observed(set))
            dc_stop_report(ret, DC_STOP_WAIT, NULL,
                           "waiting for Kubernetes to process a change of StatefulSet %s",
                           dc_name(set));
        else
            check_revision(stop, set, pod, now_s, ret);
    }
}

void dc_check_replicas(const struct dc_stop *stop, int64_t now_s, struct dc_stop_verdict *ret)
{
    const bool takes_turns = dc_json_at(stop->operation, "spec.move") ||
                             dc_json_bool(stop->operation, "spec.copy.rolling");

    dc_stop_foreach_record (dc_stop_get_status(stop), record) {
        const json_t *workload = dc_stop_find_workload(stop, record);

        if (!dc_workload_is_running(workload) || dc_stop_changes_spec(stop, record))
            continue;
        if (takes_turns)
            check_peers(stop, workload, now_s, ret);
        if (dc_json_text_is(workload, "kind", "StatefulSet"))
            check_set(stop, workload, now_s, ret);
    }
}

static bool check_returned_revision(const struct dc_stop *stop, const json_t *volume,
                                    struct dc_stop_verdict *ret)
{
    const char *revision = dc_json_str(volume, "podRevision");
    const json_t *pod;
    size_t i;

    json_array_foreach (stop->pods, i, pod) {
        if (!has_other_revision(pod, revision) || !dc_stop_is_blocked_by(volume, pod))
            continue;
        dc_stop_report(ret, DC_STOP_REFUSE, DC_STOP_WOULD_CHANGE,
                       "pod %s has changed from revision %s to %s since it was stopped. Try "
                       "again when that rollout has finished",
                       dc_name(pod), revision, dc_json_label(pod, DC_LABEL_REVISION));
        return false;
    }
    return true;
}

bool dc_check_returned_pods(const struct dc_stop *stop, struct dc_stop_verdict *ret)
{
    const json_t *status = dc_stop_get_status(stop), *volume;
    const json_t *unmet = dc_readiness_find_unmet(stop->operation);
    size_t i;

    if (dc_json_text_is(unmet, "status", "False"))
        dc_stop_report(ret, DC_STOP_REFUSE, DC_REPLICA_NOT_READY,
                       "a pod that was stopped does not start (%s), so the other pods were "
                       "left running",
                       dc_json_text_or_empty(unmet, "reason"));
    else if (unmet)
        dc_stop_report(ret, DC_STOP_WAIT, NULL,
                       "waiting for the pods that were stopped to be Ready again");
    if (unmet)
        return false;
    json_array_foreach (json_object_get(status, "volumes"), i, volume)
        if (dc_group_get_turn(status, volume) == DC_GROUP_DONE &&
            !check_returned_revision(stop, volume, ret))
            return false;
    return true;
}
