// SPDX-License-Identifier: Apache-2.0
/*
 * sim/neighbours/kubelet.c - starts, crashes and terminates pods. The status of a crashing
 * container follows convertToAPIContainerStatuses() in Kubernetes 1.36, pkg/kubelet.
 */
#include "sim/neighbours/readers.h"
#include "sim/neighbours/workloads.h"

static struct {
    bool (*crashes)(const json_t *pod);
    /* Its keys are the UIDs of the pods that are crashing. */
    json_t *crashing;
    const char *slow_ns;
    uint64_t start_ms, stop_ms;
    /* These map the UID of a slow pod to the time at which it has started, or terminated. */
    json_t *starts, *stops;
} world;

void sim_delay_pods(const char *ns, uint64_t start_ms, uint64_t stop_ms)
{
    world.slow_ns = ns;
    world.start_ms = start_ms;
    world.stop_ms = stop_ms;
}

static bool is_delayed(const json_t *pod, json_t *ends, uint64_t delay_ms)
{
    if (delay_ms == 0 || !dc_json_text_is(pod, "metadata.namespace", world.slow_ns))
        return false;
    if (!json_object_get(ends, sim_uid(pod))) {
        sim_put(ends, sim_uid(pod), json_integer((json_int_t)sim_now() + (json_int_t)delay_ms));
        sim_wake(&sim_kubelet, delay_ms);
    }
    return sim_now() < (uint64_t)dc_json_int(ends, sim_uid(pod));
}

void sim_crash_pods(bool (*crashes)(const json_t *pod))
{
    world.crashes = crashes;
    sim_wake(&sim_kubelet, 0);
}

static bool must_crash(const json_t *pod)
{
    return world.crashes && world.crashes(pod);
}

/* Adds the conditions and the containers to `status`. */
static void report_running_pod(const json_t *pod, json_t *status)
{
    const bool crashes = must_crash(pod);
    const bool has_crashed = crashes || json_object_get(world.crashing, sim_uid(pod));
    const json_t *container;
    size_t i;

    sim_put(world.crashing, sim_uid(pod), crashes ? json_true() : NULL);
    sim_put(status, "conditions",
            json_pack("[{ss ss ss}]", "type", "Ready", "status", crashes ? "False" : "True",
                      "lastTransitionTime", sim_timestamp()));
    json_array_foreach (dc_json_at(pod, "spec.containers"), i, container)
        dc_json_append(
            status, "containerStatuses",
            json_pack("{sO sb si so}", "name", json_object_get(container, "name"), "ready",
                      !crashes, "restartCount", has_crashed ? 4 : 0, "state",
                      crashes ? json_pack("{s{ss}}", "waiting", "reason", "CrashLoopBackOff")
                              : json_pack("{s{ss}}", "running", "startedAt", sim_timestamp())));
    sim_patch_status(pod, "%s", sim_dump(status));
}

static void start_pod(const json_t *pod)
{
    json_t *status = sim_yaml("{phase: Running, podIP: 10.0.%u.%u, startTime: '%s'}",
                              sim_random(256), 1 + sim_random(254), sim_timestamp());

    for (size_t i = 0; i < json_array_size(dc_json_at(pod, "spec.volumes")); i++)
        sim_attach_storage(sim_get_handle(
            sim_get(DC_KUBE_PVC, sim_namespace(pod), sim_get_claim_name(pod, i))));
    report_running_pod(pod, status);
}

static bool has_secrets(const json_t *pod)
{
    const json_t *volume;
    size_t i;

    json_array_foreach (dc_json_at(pod, "spec.volumes"), i, volume) {
        const char *name = dc_json_str(volume, "secret.secretName");

        if (name && !sim_get(DC_KUBE_SECRET, sim_namespace(pod), name))
            return false;
    }
    return true;
}

static void try_pod(const json_t *pod)
{
    const json_t *node = sim_get(DC_KUBE_NODE, NULL, dc_json_str(pod, "spec.nodeName"));
    const json_t *container = json_array_get(dc_json_at(pod, "spec.containers"), 0);
    const char *problem = dc_json_annotation(node, SIM_BROKEN_RUNTIME)
                              ? "reason: CreateContainerError, message: disk full"
                          : sim_get_reader_obstacle(pod) == SIM_READERS_LACK_IMAGE
                              ? "reason: ImagePullBackOff, message: pull access denied"
                              : NULL;

    if ((sim_is_reader(pod) && !has_secrets(pod)) ||
        is_delayed(pod, world.starts, world.start_ms))
        return;
    if (!problem)
        start_pod(pod);
    else if (!dc_json_at(pod, "status.containerStatuses"))
        sim_patch_status(pod,
                         "{containerStatuses: [{name: '%s', ready: false, restartCount: 0, "
                         "state: {waiting: {%s}}}]}",
                         dc_json_str(container, "name"), problem);
}

static void run_pods(void)
{
    sim_each (pod, DC_KUBE_POD, NULL) {
        if (dc_json_int(pod, "metadata.deletionGracePeriodSeconds") > 0 &&
            !is_delayed(pod, world.stops, world.stop_ms))
            sim_delete_by(pod, sim_yaml("{gracePeriodSeconds: 0}"));
        else if (dc_json_str(pod, "spec.nodeName") && !dc_json_is_deleting(pod) &&
                 dc_json_text_is(pod, "status.phase", "Pending") && sim_are_claims_bound(pod))
            try_pod(pod);
        else if (dc_json_text_is(pod, "status.phase", "Running") &&
                 must_crash(pod) != (json_object_get(world.crashing, sim_uid(pod)) != NULL))
            report_running_pod(pod, sim_keep(json_object()));
    }
}

static void begin_run(void)
{
    world = (typeof(world)){.crashing = sim_keep(json_object()),
                            .starts = sim_keep(json_object()),
                            .stops = sim_keep(json_object())};
    sim_reset_readers();
}

const struct sim_neighbour sim_kubelet = {
    .name = "kubelet", .act = run_pods, .serve = sim_refuse_reader, .begin = begin_run};
