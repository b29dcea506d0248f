// SPDX-License-Identifier: Apache-2.0
/*
 * sim/rolling_database.c - three replicas that write whenever they start or end, the invariants
 * that they stay available and lose no write, and the operations that stop them.
 */
#include <string.h>

#include "base/text/text.h"
#include "runtime/condition.h"
#include "sim/neighbours/agent.h"
#include "sim/rolling.h"

#define START_MS (8 * SIM_SECOND)
#define STOP_MS  (2 * SIM_SECOND)

struct rolling_world world;

/* --- The replicas --- */

const json_t *get_set(void)
{
    return sim_get(DC_KUBE_STATEFULSET, NS, "db");
}

const json_t *get_pod(int ordinal)
{
    return sim_get(DC_KUBE_POD, NS, sim_text("db-%d", ordinal));
}

const json_t *get_claim(int ordinal)
{
    return sim_get(DC_KUBE_PVC, NS, sim_text("data-db-%d", ordinal));
}

int count_ready(void)
{
    int n = 0;

    sim_each (pod, DC_KUBE_POD, NS)
        n += dc_starts_with(sim_name(pod), "db-") && dc_json_has_condition(pod, "Ready") &&
             !dc_json_is_deleting(pod);
    return n;
}

void await_replicas(void)
{
    sim_await(count_ready() == REPLICAS);
}

static bool is_running(const json_t *pod)
{
    return dc_json_text_is(pod, "status.phase", "Running");
}

static void write_row(int ordinal, bool is_start)
{
    struct replica *r = &world.replicas[ordinal];
    const char *found = sim_content(get_claim(ordinal));
    const char *expected = is_start && r->restored ? r->restored : r->last_write;

    sim_require(found && strcmp(found, expected) == 0,
                "write lost: pod db-%d finds '%s' instead of '%s'", ordinal,
                found ? found : "(no volume)", expected);
    r->last_write = sim_text("db-%d-row-%llu", ordinal, (unsigned long long)sim_now());
    sim_set_content(get_claim(ordinal), r->last_write);
    if (is_start)
        r->restored = NULL;
    else
        r->at_stop = r->last_write;
}

void follow_replicas(const struct sim_change *change)
{
    const json_t *pod = change->after ? change->after : change->before;

    if (change->kind != DC_KUBE_POD || !dc_starts_with(sim_name(pod), "db-"))
        return;
    const int ordinal = sim_name(pod)[strlen("db-")] - '0';

    if (is_running(change->before) != is_running(change->after))
        write_row(ordinal, is_running(change->after));
    if (!sim_stops_pod(change) || strcmp(change->by, "controller") != 0)
        return;
    world.stops = sim_text("%s%d", world.stops, ordinal);
    sim_require(count_ready() >= world.min_ready,
                "I30: after pod %s, only %d replicas are Ready", sim_name(pod), count_ready());
}

/* --- Setup --- */

void prepare_cluster(enum operation operation)
{
    world = (struct rolling_world){
        .operation = operation, .stops = "", .min_ready = operation == TOGETHER ? 0 : 2};
    for (int i = 0; i < REPLICAS; i++)
        world.replicas[i].last_write = "";
    sim_allow_faults(false);
    sim_create("{kind: ValidatingAdmissionPolicyBinding, metadata: {name: decant-move-fence}}");
    sim_create_file("deploy/worker/podtemplate.yaml");
    sim_create("{kind: StorageClass, metadata: {name: local}, provisioner: " SIM_LOCAL_PATH
               ", volumeBindingMode: WaitForFirstConsumer}");
    sim_allow_stops(NS);
    sim_create("{kind: Secret, metadata: {namespace: " NS ", name: password}}");
    sim_delay_pods(NS, START_MS, STOP_MS);
}

const char *format_claim_spec(void)
{
    return sim_text(
        "{storageClassName: %s, accessModes: [ReadWriteOnce], resources: {requests: "
        "{storage: 1Gi}}}",
        world.operation == COPY ? "local" : "late, volumeMode: Block");
}

const char *format_template(const char *spec)
{
    return sim_text(
        "{metadata: {labels: {app: db, version: '1'}}, spec: {containers: [{name: c, "
        "image: none, envFrom: [{secretRef: {name: password}}]}], %s}}",
        spec);
}

void create_set(const char *spec)
{
    sim_create(
        "{kind: StatefulSet, metadata: {namespace: " NS ", name: db}, spec: {replicas: %d, "
        "persistentVolumeClaimRetentionPolicy: {whenScaled: Delete}, selector: "
        "{matchLabels: {app: db}}, template: %s, volumeClaimTemplates: [{metadata: {name: "
        "data}, spec: %s}], %s}}",
        REPLICAS, format_template(""), format_claim_spec(), spec);
    await_replicas();
}

void create_budget(const char *limit)
{
    sim_create("{kind: PodDisruptionBudget, metadata: {namespace: " NS ", name: budget}, spec: "
               "{selector: {matchLabels: {app: db}}, %s}}",
               limit);
}

/* --- An operator --- */

static void create_replica(int ordinal)
{
    if (!get_claim(ordinal))
        sim_try_create(sim_yaml("{kind: PersistentVolumeClaim, metadata: {namespace: " NS
                                ", name: data-db-%d, labels: {app: db}}, spec: %s}",
                                ordinal, format_claim_spec()));
    json_t *pod = sim_yaml(
        "%s", format_template(sim_text(
                  "volumes: [{name: data, persistentVolumeClaim: {claimName: data-db-%d}}]",
                  ordinal)));

    sim_put(pod, "kind", json_string("Pod"));
    sim_put(pod, "metadata.namespace", json_string(NS));
    sim_put(pod, "metadata.name", json_sprintf("db-%d", ordinal));
    sim_put(pod, "metadata.ownerReferences",
            json_incref(sim_yaml("[{apiVersion: example.org/v1, kind: Database, name: db, uid: "
                                 "db, controller: true}]")));
    if (!sim_try_create(pod))
        sim_try_delete(get_claim(ordinal));
}

static void operate_database(void)
{
    const json_t *ns = sim_get(DC_KUBE_NAMESPACE, NULL, NS);

    if (!ns || dc_json_is_deleting(ns) || !world.has_operator)
        return;
    for (int i = 0; i < REPLICAS; i++)
        if (!get_pod(i))
            create_replica(i);
}

const struct sim_neighbour rolling_operator = {.name = "operator", .act = operate_database};

void create_operated_pods(void)
{
    world.has_operator = true;
    await_replicas();
}

/* --- Operations --- */

void start_restore(const char *reference, const char *spec)
{
    world.stops = "";
    world.object = sim_create(
        "{kind: WorkloadRestore, metadata: {namespace: " NS ", generateName: r-}, spec: "
        "{target: %s, targetReadinessPolicy: StopTarget, stopWorkloads: true, %s}}",
        reference, spec);
}

void start(const char *reference)
{
    /* A check can know only what has reached the controller's cache. */
    sim_run_for(5 * SIM_SECOND);
    sim_allow_faults(true);
    if (world.operation == MOVE) {
        start_restore(reference, "storageClassName: fast, move: {}");
        return;
    }
    world.stops = "";
    world.object = sim_create("{kind: WorkloadSnapshot, metadata: {namespace: " NS
                              ", generateName: s-}, spec: {source: %s, copy: {consistency: "
                              "Stop, rolling: %s}}}",
                              reference, world.operation == TOGETHER ? "false" : "true");
}

static const char *dump_conditions(void)
{
    return sim_dump(dc_json_at(sim_latest(world.object), "status.conditions"));
}

bool reports(const char *text)
{
    return strstr(dump_conditions(), text) != NULL;
}

static bool has_ended(const json_t *operation)
{
    return dc_json_at(operation, "status.phase") &&
           !dc_json_text_is(operation, "status.phase", "InProgress") &&
           !dc_json_at(operation, "metadata.finalizers");
}

void await_phase(const char *phase)
{
    sim_await(has_ended(sim_latest(world.object)));
    sim_require(dc_json_text_is(sim_latest(world.object), "status.phase", phase),
                "expected %s: %s", phase, dump_conditions());
    sim_await_no_trace_of_stops(NS);
}

/* NULL accepts any. Pods that stop together have no order. */
static void check_stops(const char *stops)
{
    if (!stops)
        return;
    const bool are_same =
        strlen(stops) == strlen(world.stops) && strspn(stops, world.stops) == strlen(stops);

    sim_require(world.min_ready == 0 ? are_same : strcmp(stops, world.stops) == 0,
                "I30: the pods '%s' were stopped instead of '%s'", world.stops, stops);
}

/* A snapshot has each replica's last write before its stop. */
static void check_volume(const json_t *volume)
{
    const char *claim = dc_json_str(volume, "claimName");

    if (!dc_starts_with(claim, "data-db-"))
        return;
    const int ordinal = claim[strlen("data-db-")] - '0';
    const json_t *copy =
        world.operation == COPY
            ? sim_get(DC_KUBE_PVC, NS, dc_json_str(volume, "copyName"))
            : sim_get(DC_KUBE_SNAPSHOT, NS, dc_json_str(volume, "volumeSnapshotName"));

    if (dc_json_at(world.object, "spec.move"))
        assert_string_equal(dc_json_str(get_claim(ordinal), "spec.storageClassName"), "fast");
    else if (dc_json_at(world.object, "spec.source"))
        assert_string_equal(sim_content(copy), world.replicas[ordinal].at_stop);
}

void expect_success(const char *stops)
{
    const json_t *volume;
    size_t i;

    await_phase("Succeeded");
    sim_await(!dc_readiness_find_unmet(sim_latest(world.object)));
    check_stops(stops);
    json_array_foreach (dc_json_at(sim_latest(world.object), "status.volumes"), i, volume)
        check_volume(volume);
}

void expect_failure(const char *text, const char *stops)
{
    await_phase("Failed");
    sim_require(reports(text), "no '%s' in %s", text, dump_conditions());
    check_stops(stops);
}

void undo(const char *ordinals)
{
    const json_t *snapshot = NULL;

    sim_each (other, DC_KUBE_WORKLOADSNAPSHOT, NS)
        if (dc_json_at(other, "spec.undo"))
            snapshot = other;
    sim_require(snapshot, "there is no undo snapshot");
    for (const char *c = ordinals; *c; c++)
        world.replicas[*c - '0'].restored = world.replicas[*c - '0'].at_stop;
    world.min_ready = 0;
    start_restore(WHOLE, sim_text("snapshotName: %s", sim_name(snapshot)));
    expect_success(ordinals);
    await_replicas();
    for (int i = 0; i < REPLICAS; i++)
        assert_string_equal(dc_json_str(get_claim(i), "spec.storageClassName"), "late");
}
