// SPDX-License-Identifier: Apache-2.0
/*
 * sim/neighbours/pods.c - creates, schedules and runs pods. Based on
 * pkg/controller/{deployment,replicaset,statefulset} and the scheduler plugins nodeaffinity and
 * volumebinding in Kubernetes 1.36. A changed template does not start a rollout.
 */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "runtime/read_lock_names.h"
#include "runtime/stop_names.h"
#include "sim/core/core.h"
#include "sim/neighbours/neighbours.h"
#include "sim/neighbours/readers.h"

#define SELECTED_NODE "volume.kubernetes.io/selected-node"
#define OWNERS        "metadata.ownerReferences"

/* --- Workloads --- */

static bool has_read_lock(void)
{
    sim_each (volume, DC_KUBE_PV, NULL)
        if (dc_json_label(volume, DC_LABEL_READ_BY))
            return true;
    return false;
}

/* The API server generates the name before it evaluates validating policies. */
static const json_t *add_generated_name(const json_t *object)
{
    const char *prefix = dc_json_str(object, "metadata.generateName");

    if (!prefix)
        return object;
    json_t *named = sim_keep(json_deep_copy(object));

    sim_put(named, "metadata.name", json_sprintf("%sxxxxx", prefix));
    return named;
}

static bool is_denied(const json_t *object, const json_t *old)
{
    const json_t *either = object ? object : old;
    const struct sim_request request = {.user = "neighbour",
                                        .verb = object ? DC_KUBE_CREATE : DC_KUBE_DELETE,
                                        .kind = sim_kind(either),
                                        .ns = sim_namespace(either)};

    return sim_admit(&request, object, old) != NULL;
}

const json_t *sim_try_create(const json_t *object)
{
    const json_t *ns = sim_get(DC_KUBE_NAMESPACE, NULL, sim_namespace(object));

    /* Only stops and read locks deny these objects, and evaluating policies is slow. */
    if (dc_json_is_deleting(ns) || ((dc_json_label(ns, DC_LABEL_STOPPING) || has_read_lock()) &&
                                    is_denied(add_generated_name(object), NULL)))
        return NULL;
    return sim_create_json(object);
}

bool sim_try_delete(const json_t *object)
{
    object = sim_latest(object);
    if (object && is_denied(NULL, object))
        return false;
    sim_delete(object);
    return true;
}

static json_t *make_pod(const json_t *owner)
{
    json_t *pod = sim_keep(json_deep_copy(dc_json_at(owner, "spec.template")));

    sim_put(pod, "kind", json_string("Pod"));
    sim_put(pod, "metadata.namespace", json_string(sim_namespace(owner)));
    sim_put(pod, OWNERS, json_incref(sim_yaml("[%s]", sim_owner_reference(owner))));
    return pod;
}

static void report_replicas(const json_t *workload, int64_t replicas, int64_t ready)
{
    int64_t generation = dc_json_int(workload, "metadata.generation");

    if (dc_json_int(workload, "status.replicas") != replicas ||
        dc_json_int(workload, "status.readyReplicas") != ready ||
        dc_json_int(workload, "status.observedGeneration") != generation)
        sim_patch_status(workload,
                         "{replicas: %" PRId64 ", readyReplicas: %" PRId64
                         ", availableReplicas: %" PRId64 ", observedGeneration: %" PRId64 "}",
                         replicas, ready, ready, generation);
}

static void sync_deployment(const json_t *deployment)
{
    const char *name = sim_text("%s-%.8s", sim_name(deployment), sim_uid(deployment));
    const json_t *set = sim_get(DC_KUBE_REPLICASET, sim_namespace(deployment), name);

    if (dc_json_is_deleting(deployment))
        return;
    if (!set)
        sim_try_create(sim_yaml("{kind: ReplicaSet, metadata: {namespace: '%s', name: '%s', "
                                "ownerReferences: [%s]}, spec: %s}",
                                sim_namespace(deployment), name,
                                sim_owner_reference(deployment),
                                sim_dump(json_object_get(deployment, "spec"))));
    else if (!sim_equal(set, deployment, "spec.replicas"))
        sim_patch(set, "{spec: {replicas: %" PRId64 "}}",
                  dc_json_int(deployment, "spec.replicas"));
    report_replicas(deployment, dc_json_int(set, "status.replicas"),
                    dc_json_int(set, "status.readyReplicas"));
}

/* Pods that terminate do not count, though they still run. */
static void sync_replica_set(const json_t *set)
{
    int64_t wanted = dc_json_int(set, "spec.replicas"), n = 0, ready = 0;
    const json_t *last = NULL;

    sim_each (pod, DC_KUBE_POD, sim_namespace(set)) {
        if (!sim_is_owned_by(pod, set) || dc_json_is_deleting(pod))
            continue;
        n++;
        ready += dc_json_has_condition(pod, "Ready");
        last = pod;
    }
    if (n > wanted) {
        sim_delete(last);
    } else if (n < wanted && !dc_json_is_deleting(set)) {
        json_t *pod = make_pod(set);

        sim_put(pod, "metadata.generateName", json_sprintf("%s-", sim_name(set)));
        sim_put(pod, "metadata.labels.pod-template-hash",
                json_string(strrchr(sim_name(set), '-') + 1));
        sim_try_create(pod);
    }
    report_replicas(set, n, ready);
}

static const char *name_claim(const json_t *template, const char *pod)
{
    return sim_text("%s-%s", sim_name(template), pod);
}

/* Returns whether the pod can use the PVC. */
static bool provide_claim(const json_t *set, const json_t *template, const char *name)
{
    const json_t *old = sim_get(DC_KUBE_PVC, sim_namespace(set), name);
    const char *key;
    json_t *value;

    if (old)
        return !dc_json_is_deleting(old);
    json_t *claim = sim_keep(json_deep_copy(template));
    sim_put(claim, "kind", json_string("PersistentVolumeClaim"));
    sim_put(claim, "metadata.name", json_string(name));
    sim_put(claim, "metadata.namespace", json_string(sim_namespace(set)));
    if (!dc_json_at(claim, "metadata.labels"))
        sim_put(claim, "metadata.labels", json_object());
    json_object_foreach (dc_json_at(set, "spec.selector.matchLabels"), key, value)
        json_object_set(dc_json_at(claim, "metadata.labels"), key, value);
    return sim_try_create(claim) != NULL;
}

static void create_member(const json_t *set, const char *name)
{
    json_t *pod = make_pod(set), *template;
    bool provided = true;
    size_t i;

    sim_put(pod, "metadata.name", json_string(name));
    json_array_foreach (dc_json_at(set, "spec.volumeClaimTemplates"), i, template) {
        provided &= provide_claim(set, template, name_claim(template, name));
        dc_json_append(json_object_get(pod, "spec"), "volumes",
                       json_pack("{ss s{ss}}", "name", sim_name(template),
                                 "persistentVolumeClaim", "claimName",
                                 name_claim(template, name)));
    }
    if (provided)
        sim_try_create(pod);
}

static bool deletes_claims(const json_t *set, const char *when)
{
    return dc_json_text_is(dc_json_at(set, "spec.persistentVolumeClaimRetentionPolicy"), when,
                           "Delete");
}

/*
 * The garbage collector enforces the retention policy. A PVC with another controller is
 * skipped.
 */
static void set_claim_owner(const json_t *claim, const json_t *set, const json_t *pod,
                            bool scaled_away)
{
    const json_t *owner = scaled_away && deletes_claims(set, "whenScaled") ? pod
                          : deletes_claims(set, "whenDeleted")             ? set
                                                                           : NULL;
    json_t *owners = sim_keep(json_array()), *reference;
    size_t i;

    json_array_foreach (dc_json_at(claim, OWNERS), i, reference) {
        if (dc_json_text_is(reference, "uid", sim_uid(set)) ||
            dc_json_text_is(reference, "uid", sim_uid(pod)))
            continue;
        json_array_append(owners, reference);
        if (dc_json_bool(reference, "controller"))
            owner = NULL;
    }
    if (owner)
        json_array_append(owners, sim_yaml("%s", sim_owner_reference(owner)));
    if (claim && (json_array_size(owners) > 0 ? !json_equal(owners, dc_json_at(claim, OWNERS))
                                              : dc_json_at(claim, OWNERS) != NULL))
        sim_patch(claim, "{metadata: {ownerReferences: %s}}", sim_dump(owners));
}

static int64_t read_ordinal(const json_t *pod)
{
    return strtoll(strrchr(sim_name(pod), '-') + 1, NULL, 10);
}

static bool is_scaled_away(const json_t *set, const json_t *pod)
{
    int64_t place = read_ordinal(pod) - dc_json_int(set, "spec.ordinals.start");

    return place < 0 || place >= dc_json_int(set, "spec.replicas");
}

/*
 * Creates pods in order, each when the previous one is ready. Deletes the highest ordinal
 * first.
 */
static void scale_stateful_set(const json_t *set, const json_t *highest_surplus)
{
    bool ordered = dc_json_text_is(set, "spec.podManagementPolicy", "OrderedReady");

    for (int64_t i = 0; i < dc_json_int(set, "spec.replicas"); i++) {
        const char *name =
            sim_text("%s-%" PRId64, sim_name(set), dc_json_int(set, "spec.ordinals.start") + i);
        const json_t *pod = sim_get(DC_KUBE_POD, sim_namespace(set), name);

        if (!pod)
            create_member(set, name);
        if (ordered && (!dc_json_has_condition(pod, "Ready") || dc_json_is_deleting(pod)))
            return;
    }
    if (!dc_json_is_deleting(highest_surplus))
        sim_delete(highest_surplus);
}

static void sync_stateful_set(const json_t *set)
{
    const json_t *surplus = NULL;
    int64_t n = 0, ready = 0;
    json_t *template;
    size_t i;

    if (dc_json_is_deleting(set))
        return;
    sim_each (pod, DC_KUBE_POD, sim_namespace(set)) {
        if (!sim_is_owned_by(pod, set))
            continue;
        n++;
        ready += dc_json_has_condition(pod, "Ready");
        json_array_foreach (dc_json_at(set, "spec.volumeClaimTemplates"), i, template)
            set_claim_owner(
                sim_get(DC_KUBE_PVC, sim_namespace(set), name_claim(template, sim_name(pod))),
                set, pod, is_scaled_away(set, pod));
        if (dc_json_is_deleting(pod) &&
            dc_json_text_is(set, "spec.podManagementPolicy", "Parallel"))
            continue;
        if (is_scaled_away(set, pod) && (!surplus || read_ordinal(pod) > read_ordinal(surplus)))
            surplus = pod;
    }
    scale_stateful_set(set, surplus);
    report_replicas(set, n, ready);
}

static void sync_workloads(void)
{
    sim_each (deployment, DC_KUBE_DEPLOYMENT, NULL)
        sync_deployment(deployment);
    sim_each (set, DC_KUBE_REPLICASET, NULL)
        sync_replica_set(set);
    sim_each (set, DC_KUBE_STATEFULSET, NULL)
        sync_stateful_set(set);
}

const struct sim_neighbour sim_workloads = {.name = "workloads", .act = sync_workloads};

/* --- The scheduler --- */

/* Returns NULL if the volume does not exist or is not a PVC. */
static const char *get_claim_name(const json_t *pod, size_t volume)
{
    return dc_json_str(json_array_get(dc_json_at(pod, "spec.volumes"), volume),
                       "persistentVolumeClaim.claimName");
}

static bool meets_terms(const json_t *node, const json_t *selector)
{
    json_t *term;
    size_t i;

    json_array_foreach (json_object_get(selector, "nodeSelectorTerms"), i, term) {
        const json_t *field = json_array_get(json_object_get(term, "matchFields"), 0);

        if (sim_matches(term, node) &&
            (!field || sim_contains(json_object_get(field, "values"), sim_name(node)) ==
                           dc_json_text_is(field, "operator", "In")))
            return true;
    }
    return !selector;
}

/* The scheduler plugin volumerestrictions enforces ReadWriteOncePod. */
static bool is_taken_by_pod(const json_t *claim)
{
    if (!sim_contains(dc_json_at(claim, "spec.accessModes"), "ReadWriteOncePod"))
        return false;
    sim_each (pod, DC_KUBE_POD, sim_namespace(claim)) {
        if (!dc_json_str(pod, "spec.nodeName") ||
            dc_json_text_is(pod, "status.phase", "Succeeded") ||
            dc_json_text_is(pod, "status.phase", "Failed"))
            continue;
        for (size_t i = 0; i < json_array_size(dc_json_at(pod, "spec.volumes")); i++)
            if (get_claim_name(pod, i) && strcmp(get_claim_name(pod, i), sim_name(claim)) == 0)
                return true;
    }
    return false;
}

static bool can_serve_claim(const json_t *node, const json_t *claim)
{
    const json_t *class =
        sim_get(DC_KUBE_STORAGECLASS, NULL, dc_json_str(claim, "spec.storageClassName"));
    const json_t *volume = sim_get(DC_KUBE_PV, NULL, dc_json_str(claim, "spec.volumeName"));
    const char *selected = dc_json_annotation(claim, SELECTED_NODE);

    if (!claim || dc_json_is_deleting(claim) || is_taken_by_pod(claim))
        return false;
    if (volume)
        return meets_terms(node, dc_json_at(volume, "spec.nodeAffinity.required"));
    return dc_json_text_is(class, "volumeBindingMode", "WaitForFirstConsumer") &&
           (!selected || strcmp(selected, sim_name(node)) == 0);
}

static bool can_take(const json_t *node, const json_t *pod)
{
    dc_autojson json_t *selector =
        json_pack("{sO*}", "matchLabels", dc_json_at(pod, "spec.nodeSelector"));

    for (size_t i = 0; i < json_array_size(dc_json_at(pod, "spec.volumes")); i++)
        if (get_claim_name(pod, i) &&
            !can_serve_claim(node,
                             sim_get(DC_KUBE_PVC, sim_namespace(pod), get_claim_name(pod, i))))
            return false;
    return (!dc_json_bool(node, "spec.unschedulable") ||
            dc_json_find(dc_json_at(pod, "spec.tolerations"), "key",
                         "node.kubernetes.io/unschedulable")) &&
           sim_matches(selector, node) &&
           meets_terms(node, dc_json_at(pod, "spec.affinity.nodeAffinity."
                                             "requiredDuringSchedulingIgnoredDuringExecution"));
}

static bool are_claims_bound(const json_t *pod)
{
    for (size_t i = 0; i < json_array_size(dc_json_at(pod, "spec.volumes")); i++) {
        const json_t *claim = sim_get(DC_KUBE_PVC, sim_namespace(pod), get_claim_name(pod, i));

        if (get_claim_name(pod, i) && !dc_json_text_is(claim, "status.phase", "Bound"))
            return false;
    }
    return true;
}

static int64_t score_node(const json_t *node, const json_t *pod)
{
    const json_t
        *preferred = dc_json_at(
            pod, "spec.affinity.nodeAffinity.preferredDuringSchedulingIgnoredDuringExecution"),
        *term;
    int64_t score = 0;
    size_t i;

    json_array_foreach (preferred, i, term)
        if (meets_terms(node, sim_keep(json_pack("{s[O]}", "nodeSelectorTerms",
                                                 json_object_get(term, "preference")))))
            score += dc_json_int(term, "weight");
    return score;
}

static void schedule_pod(const json_t *pod)
{
    const json_t *node = NULL;

    sim_each (other, DC_KUBE_NODE, NULL)
        if ((!node || score_node(other, pod) > score_node(node, pod)) && can_take(other, pod))
            node = other;
    for (size_t i = 0; node && i < json_array_size(dc_json_at(pod, "spec.volumes")); i++) {
        const json_t *claim = sim_get(DC_KUBE_PVC, sim_namespace(pod), get_claim_name(pod, i));

        if (claim && !dc_json_str(claim, "spec.volumeName") &&
            !dc_json_annotation(claim, SELECTED_NODE))
            sim_patch(claim, "{metadata: {annotations: {" SELECTED_NODE ": '%s'}}}",
                      sim_name(node));
    }
    if (node && are_claims_bound(pod))
        sim_send(
            &(struct sim_request){.verb = DC_KUBE_CREATE,
                                  .kind = DC_KUBE_POD,
                                  .ns = sim_namespace(pod),
                                  .name = sim_name(pod),
                                  .subresource = "binding",
                                  .body = sim_yaml("{target: {name: '%s'}}", sim_name(node))});
}

static void schedule_all(void)
{
    sim_each (pod, DC_KUBE_POD, NULL)
        if (!dc_json_str(pod, "spec.nodeName") && !dc_json_is_deleting(pod))
            schedule_pod(pod);
}

static void install_nodes(void)
{
    for (int i = 1; i <= 2; i++)
        sim_create(
            "{kind: Node, metadata: {name: node-%d, labels: {kubernetes.io/hostname: node-%d, "
            "kubernetes.io/os: linux, kubernetes.io/arch: amd64}}, "
            "status: {conditions: [{type: Ready, status: 'True'}]}}\n---\n"
            "{kind: CSINode, metadata: {name: node-%d}, "
            "spec: {drivers: [{name: " SIM_DRIVER ", nodeID: node-%d, "
            "topologyKeys: [kubernetes.io/hostname]}]}}",
            i, i, i, i);
}

const struct sim_neighbour sim_scheduler = {
    .name = "scheduler", .act = schedule_all, .begin = install_nodes};

/* --- The kubelet --- */

static void start_pod(const json_t *pod)
{
    json_t *status = sim_yaml(
        "{phase: Running, podIP: 10.0.%u.%u, startTime: '%s', conditions: [{type: Ready, "
        "status: 'True'}]}",
        sim_random(256), 1 + sim_random(254), sim_timestamp());
    json_t *container;
    size_t i;

    for (i = 0; i < json_array_size(dc_json_at(pod, "spec.volumes")); i++)
        sim_attach_storage(
            sim_get_handle(sim_get(DC_KUBE_PVC, sim_namespace(pod), get_claim_name(pod, i))));
    json_array_foreach (dc_json_at(pod, "spec.containers"), i, container)
        dc_json_append(status, "containerStatuses",
                       json_pack("{sO sb si s{s{ss}}}", "name",
                                 json_object_get(container, "name"), "ready", true,
                                 "restartCount", 0, "state", "running", "startedAt",
                                 sim_timestamp()));
    sim_patch_status(pod, "%s", sim_dump(status));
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

    if (sim_is_reader(pod) && !has_secrets(pod))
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
        if (dc_json_int(pod, "metadata.deletionGracePeriodSeconds") > 0)
            sim_delete_by(pod, sim_yaml("{gracePeriodSeconds: 0}"));
        else if (dc_json_str(pod, "spec.nodeName") && !dc_json_is_deleting(pod) &&
                 dc_json_text_is(pod, "status.phase", "Pending") && are_claims_bound(pod))
            try_pod(pod);
    }
}

const struct sim_neighbour sim_kubelet = {
    .name = "kubelet", .act = run_pods, .serve = sim_refuse_reader, .begin = sim_reset_readers};
