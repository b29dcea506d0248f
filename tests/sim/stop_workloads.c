// SPDX-License-Identifier: Apache-2.0
/* sim/stop_workloads.c - the workloads that test_stops.c stops. Their volumes are on node-1. */
#include "sim/stop_workloads.h"

#include <string.h>

#include "base/num.h"
#include "sim/neighbours/neighbours.h"

#define ON_NODE_1 "volume.kubernetes.io/selected-node: node-1"
#define CLAIM_SPEC                                                                             \
    "{storageClassName: local, accessModes: [ReadWriteOnce], resources: {requests: {storage: " \
    "1Gi}}}"

const char *format_pod_spec(const char *claim)
{
    return sim_text("{containers: [{name: c, image: none}], volumes: [{name: d, "
                    "persistentVolumeClaim: {claimName: %s}}]}",
                    claim);
}

void create_claim(const char *name)
{
    sim_create("{kind: PersistentVolumeClaim, metadata: {namespace: " NS
               ", name: %s, annotations: {" ON_NODE_1 "}}, spec: " CLAIM_SPEC "}",
               name);
}

void create_deployment(const char *name, const char *claim)
{
    sim_create("{kind: Deployment, metadata: {namespace: " NS
               ", name: %s}, spec: {replicas: 1, "
               "selector: {matchLabels: {app: %s}}, template: {metadata: {labels: {app: %s}}, "
               "spec: %s}}}",
               name, name, name, format_pod_spec(claim));
}

static void create_replicas(unsigned n)
{
    sim_create(
        "{kind: StatefulSet, metadata: {namespace: " NS ", name: db}, spec: {replicas: %u, "
        "persistentVolumeClaimRetentionPolicy: {whenScaled: Delete}, selector: {matchLabels: "
        "{app: db}}, template: {metadata: {labels: {app: db}}, spec: {containers: [{name: c, "
        "image: none}]}}, volumeClaimTemplates: [{metadata: {name: data}, spec: " CLAIM_SPEC
        "}]}}",
        n);
}

static void create_stateful_set(void)
{
    create_replicas(1);
}

static void create_two_replicas(void)
{
    create_replicas(2);
    sim_await(dc_json_has_condition(sim_get(DC_KUBE_POD, NS, BYSTANDER), "Ready"));
}

static void create_two_deployments(void)
{
    create_claim(CLAIM);
    create_deployment("db", CLAIM);
    create_deployment("web", CLAIM);
}

/* The two workloads have the same name. A move stops the Deployment first, and then db-0. */
static void create_namespace(void)
{
    create_stateful_set();
    create_claim("uploads");
    create_deployment("db", "uploads");
}

static void create_vm(void)
{
    create_claim(CLAIM);
    sim_create("{kind: VirtualMachine, metadata: {namespace: " NS
               ", name: db}, spec: {runStrategy: "
               "Always, template: {spec: {domain: {devices: {disks: [{name: d}]}}, volumes: "
               "[{name: d, "
               "persistentVolumeClaim: {claimName: " CLAIM "}}]}}}}");
}

#define BOTH(reference) reference, "target: " reference
const struct workload workloads[WORKLOADS] = {
    {"statefulset", create_stateful_set, BOTH("{kind: StatefulSet, name: db}"),
     DC_KUBE_STATEFULSET, 1, false},
    {"replica", create_two_replicas, BOTH("{kind: PersistentVolumeClaim, name: " CLAIM "}"),
     DC_KUBE_STATEFULSET, 1, false},
    {"deployments", create_two_deployments,
     BOTH("{kind: PersistentVolumeClaim, name: " CLAIM "}"), DC_KUBE_DEPLOYMENT, 2, false},
    {"cronjob", create_two_deployments, BOTH("{kind: PersistentVolumeClaim, name: " CLAIM "}"),
     DC_KUBE_DEPLOYMENT, 2, true},
    {"namespace", create_namespace, "{kind: PersistentVolumeClaim, selector: {}}",
     "target: {kind: PersistentVolumeClaim}, claimNames: [" CLAIM ", uploads]",
     DC_KUBE_STATEFULSET, 2, false},
    {"vm", create_vm, BOTH("{kind: VirtualMachine, name: db}"), DC_KUBE_VIRTUALMACHINE, 1,
     false},
};

const json_t *make_job_pod(const char *name)
{
    return sim_yaml("{kind: Pod, metadata: {namespace: " NS ", name: %s, ownerReferences: "
                    "[{apiVersion: batch/v1, kind: Job, name: job, uid: job}]}, spec: %s}",
                    name, format_pod_spec(CLAIM));
}

const json_t *start_job(const char *name)
{
    return sim_try_create(make_job_pod(name));
}

static bool is_chosen_replica(const json_t *pod)
{
    return dc_json_at(pod, "metadata.labels") && strcmp(sim_namespace(pod), NS) == 0 &&
           strcmp(sim_name(pod), BYSTANDER) != 0;
}

bool is_running_replica(const json_t *pod)
{
    return dc_json_text_is(pod, "status.phase", "Running") && !dc_json_is_deleting(pod) &&
           is_chosen_replica(pod);
}

unsigned count_running(void)
{
    unsigned n = 0;

    sim_each (pod, DC_KUBE_POD, NS)
        n += is_running_replica(pod);
    return n;
}

unsigned count_replicas(void)
{
    unsigned n = 0;

    sim_each (pod, DC_KUBE_POD, NS)
        n += is_chosen_replica(pod);
    return n;
}

const json_t *describe_workloads(void)
{
    static const int kinds[] = {DC_KUBE_STATEFULSET, DC_KUBE_DEPLOYMENT, DC_KUBE_REPLICASET,
                                DC_KUBE_VIRTUALMACHINE};
    json_t *all = sim_keep(json_array());

    for (size_t i = 0; i < DC_LEN(kinds); i++)
        sim_each (workload, kinds[i], NS) {
            const json_t *annotations = dc_json_at(workload, "metadata.annotations");

            json_array_append_new(
                all, json_pack("[O O* O*]", json_object_get(workload, "spec"),
                               dc_json_at(workload, "metadata.labels"),
                               json_object_size(annotations) > 0 ? annotations : NULL));
        }
    return all;
}

void hold_replicas(bool hold)
{
    sim_each (pod, DC_KUBE_POD, NS)
        if (!hold || is_running_replica(pod))
            sim_set_finalizer(pod, FINALIZER, hold);
}
