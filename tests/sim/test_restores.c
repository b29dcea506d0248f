// SPDX-License-Identifier: Apache-2.0
/*
 * sim/test_restores.c - restores of a StatefulSet, with the controllers that snapshot it and
 * populate the copies.
 *
 * Replica N contains "first-N" in the snapshot "monday", and "later-N" when a restore begins.
 */
#include <string.h>

#include "base/num.h"
#include "claims/controller.h"
#include "restores/restores.h"
#include "runtime/storage/kept_volume.h"
#include "sim/neighbours/agent.h"
#include "sim/neighbours/neighbours.h"
#include "sim/stops.h"
#include "snapshots/controller.h"

#define NS   "app"
#define DB   "target: {kind: StatefulSet, name: db}"
#define STOP DB ", targetReadinessPolicy: StopTarget"
#define SLOW "tests.decant.dev/slow"
/* Changes of the pod template. */
#define LATER   "{metadata: {labels: {version: later}}}"
#define PATIENT "{spec: {terminationGracePeriodSeconds: 300}}"

static struct {
    bool replaces;     /* A restore has passed its point of no return. */
    bool guards_later; /* From here on, only a restore may delete the PVCs. */
    unsigned later;    /* The number of replicas that contain "later-N". */
} world;

static const json_t *claim_of(const char *set, unsigned replica)
{
    return sim_get(DC_KUBE_PVC, NS, sim_text("data-%s-%u", set, replica));
}

static bool holds(const json_t *claim, const char *content)
{
    const char *has = claim ? sim_content(claim) : NULL;

    return has && strcmp(has, content) == 0;
}

static bool runs(unsigned replica)
{
    return dc_json_text_is(sim_get(DC_KUBE_POD, NS, sim_text("db-%u", replica)), "status.phase",
                           "Running");
}

static const json_t *get_set(void)
{
    return sim_get(DC_KUBE_STATEFULSET, NS, "db");
}

static void create_set(unsigned replicas, const char *label, const char *when_scaled)
{
    const bool is_strict = sim_get(DC_KUBE_STORAGECLASS, NULL, "strict") != NULL;

    sim_create("{kind: StatefulSet, metadata: {namespace: " NS
               ", name: db}, spec: {serviceName: db, replicas: %u, "
               "podManagementPolicy: Parallel, persistentVolumeClaimRetentionPolicy: "
               "{whenScaled: %s}, "
               "selector: {matchLabels: {%s: db}}, template: {metadata: {labels: {%s: db, "
               "version: first}}, spec: {containers: "
               "[{name: c, image: none, volumeDevices: [{name: data, devicePath: /dev/data}], "
               "envFrom: [{secretRef: {name: login}}]}]}}, "
               "volumeClaimTemplates: [{metadata: {name: data}, spec: {storageClassName: %s, "
               "volumeMode: Block, "
               "accessModes: [ReadWriteOnce], resources: {requests: {storage: %s}}}}]}}",
               replicas, when_scaled, label, label, is_strict ? "strict" : "fast",
               is_strict ? "1100Mi" : "1Gi");
}

static void write_all(unsigned replicas, const char *prefix)
{
    for (unsigned i = 0; i < replicas; i++) {
        sim_await(runs(i));
        sim_set_content(claim_of("db", i), sim_text("%s-%u", prefix, i));
    }
}

/* A restore then has another pod template to bring back, so it scales the StatefulSet. */
static void roll_out(const char *change)
{
    sim_patch(get_set(), "{spec: {template: %s}}", change);
    sim_settle();
}

/* The snapshot has `taken` replicas, and the StatefulSet has `running` afterwards. */
static void prepare_without_role(unsigned taken, unsigned running, const char *when_scaled)
{
    memset(&world, 0, sizeof world);
    sim_allow_faults(false);
    sim_create("{kind: Secret, metadata: {namespace: " NS ", name: login}}");
    create_set(taken, "app", when_scaled);
    write_all(taken, "first");

    const json_t *snapshot =
        sim_create("{kind: WorkloadSnapshot, metadata: {namespace: " NS ", name: monday}, "
                   "spec: {source: {kind: StatefulSet, name: db}}}");
    sim_await(dc_json_has_condition(sim_latest(snapshot), "Ready"));
    sim_patch(get_set(), "{spec: {replicas: %u}}", running);
    write_all(running, "later");
    world.later = running;
    world.guards_later = true;
    sim_allow_faults(true);
}

static void prepare(unsigned taken, unsigned running, const char *when_scaled)
{
    prepare_without_role(taken, running, when_scaled);
    sim_allow_stops(NS);
}

static const json_t *create_restore(const char *name, const char *spec)
{
    return sim_create("{kind: WorkloadRestore, metadata: {namespace: " NS
                      ", name: %s}, spec: {snapshotName: monday, %s}}",
                      name, spec);
}

static bool says(const json_t *restore, const char *phase, const char *reason, const char *text)
{
    const json_t *now = sim_latest(restore),
                 *condition = json_array_get(dc_json_at(now, "status.conditions"), 0);

    return dc_json_text_is(now, "status.phase", phase) &&
           dc_json_text_is(condition, "reason", reason) &&
           strstr(dc_json_text_or_empty(condition, "message"), text);
}

static bool has_ended(const json_t *restore)
{
    const json_t *now = sim_latest(restore);

    return (dc_json_text_is(now, "status.phase", "Succeeded") ||
            dc_json_text_is(now, "status.phase", "Failed")) &&
           !dc_json_at(now, "metadata.finalizers");
}

static void await_end(const json_t *restore, const char *phase, const char *reason,
                      const char *text)
{
    sim_await(has_ended(restore));
    sim_require(says(restore, phase, reason, text), "it has ended with %s",
                sim_dump(dc_json_at(sim_latest(restore), "status.conditions")));
}

static const json_t *volume_of(const json_t *claim)
{
    return sim_get(DC_KUBE_PV, NULL, dc_json_text_or_empty(claim, "spec.volumeName"));
}

static bool has_policy(const json_t *claim, const char *policy)
{
    return dc_json_text_is(volume_of(claim), "spec.persistentVolumeReclaimPolicy", policy);
}

/* Once the undo snapshots are deleted, no copy and no unbound PV is left. */
static void await_volumes(size_t n)
{
    sim_each (snapshot, DC_KUBE_WORKLOADSNAPSHOT, NS)
        if (dc_json_at(snapshot, "spec.undo"))
            sim_delete(snapshot);
    sim_await(sim_count(DC_KUBE_PVC, NULL) == n && sim_count(DC_KUBE_PV, NULL) == n);
    sim_await_no_trace_of_stops(NS);
}

/* --- Invariants --- */

static void check_success(const json_t *restore)
{
    const json_t *volume;
    size_t i;

    json_array_foreach (dc_json_at(restore, "status.volumes"), i, volume) {
        const char *name = dc_json_text_or_empty(volume, "claimName");
        const json_t *claim = sim_get(DC_KUBE_PVC, NS, name);

        sim_require(dc_json_text_is(claim, "status.phase", "Bound") &&
                        holds(claim, sim_text("first-%c", name[strlen(name) - 1])),
                    "I13: Succeeded, but %s does not hold the snapshot's data", name);
    }
}

static void check(const struct sim_change *change)
{
    unsigned replacing = 0;

    sim_each (restore, DC_KUBE_WORKLOADRESTORE, NS)
        replacing += dc_json_bool(restore, "status.replacing") &&
                     dc_json_text_is(restore, "status.phase", "InProgress");
    sim_require(replacing <= 1, "two restores replace the same claims");
    world.replaces |= replacing > 0;
    for (unsigned i = 0; world.guards_later && !world.replaces && i < world.later; i++)
        sim_require(holds(claim_of("db", i), sim_text("later-%u", i)) &&
                        !dc_json_is_deleting(claim_of("db", i)),
                    "I15: claim %u is lost while the restore can still be given up", i);
    if (change->kind == DC_KUBE_WORKLOADRESTORE &&
        dc_json_text_is(change->after, "spec.snapshotName", "monday") &&
        dc_json_text_is(change->after, "status.phase", "Succeeded") &&
        !dc_json_text_is(change->before, "status.phase", "Succeeded"))
        check_success(change->after);
    if (change->kind == DC_KUBE_POD &&
        dc_json_text_is(change->after, "status.phase", "Running") && world.replaces &&
        strncmp(dc_name(change->after), "db-", 3) == 0)
        sim_require(!holds(claim_of("db", (unsigned)(dc_name(change->after)[3] - '0')), ""),
                    "I14: a replica runs on an empty volume");
}

/* --- Scenarios --- */

/*
 * Injects faults into every write except those that populate the copy, which have their own
 * simulation.
 */
static void crash_at_each_write(void)
{
    prepare(1, 1, "Retain");

    const json_t *restore = create_restore("back", STOP);
    sim_await(sim_count(DC_KUBE_PVC, NS) == 2);
    sim_allow_faults(false);
    sim_await(dc_json_at(json_array_get(dc_json_at(sim_latest(restore), "status.volumes"), 0),
                         "volumeName"));
    sim_allow_faults(true);
    await_end(restore, "Succeeded", "Complete", "the workload is restored");
    sim_await(runs(0));
    sim_settle();
    assert_int_equal(sim_copies("later-0"), 1); /* The undo snapshot. */
    await_volumes(1);
    assert_true(has_policy(claim_of("db", 0), "Delete"));
}

static void restore_in_place(void)
{
    prepare(2, 2, "Retain");
    roll_out(LATER);

    const json_t *restore = create_restore("back", STOP);
    await_end(restore, "Succeeded", "Complete", "the workload is restored");
    sim_await(runs(0) && runs(1));
    assert_string_equal(
        dc_json_text_or_empty(get_set(), "spec.template.metadata.labels.version"), "first");
    await_volumes(2);
    assert_true(has_policy(claim_of("db", 0), "Delete") &&
                has_policy(claim_of("db", 1), "Delete"));
    assert_true(!sim_is_calm() || sim_events(restore, "RestoreComplete") == 1);
    assert_true(
        !sim_is_calm() ||
        strstr(sim_metrics(), "decant_controller_restores_total{result=\"succeeded\"} 1\n"));
    sim_delete(restore);
    sim_settle();
    assert_true(holds(claim_of("db", 0), "first-0") && holds(claim_of("db", 1), "first-1"));
}

/* The two restores specify the same target in different ways. */
static void restore_twice_at_once(void)
{
    prepare(1, 1, "Retain");

    const json_t *first = create_restore("a", "target: {apiGroup: apps, kind: StatefulSet, "
                                              "name: db}, targetReadinessPolicy: StopTarget");
    const json_t *second = create_restore("b", STOP);
    sim_await(has_ended(first) && has_ended(second));

    const json_t *loser = says(first, "Succeeded", "Complete", "") ? second : first;
    assert_true(says(loser == first ? second : first, "Succeeded", "Complete", ""));
    assert_true(says(loser, "Failed", "RestoreInProgress", "WorkloadRestore") ||
                (!sim_is_calm() && says(loser, "Failed", "AlreadyRestored", "")));
    sim_await(runs(0));
    await_volumes(1);
}

/* Kubernetes deletes the PVCs of such a StatefulSet when it is scaled down. */
static void give_up_after_the_stop(void)
{
    prepare(1, 2, "Delete");
    roll_out(PATIENT);

    const json_t *pod = sim_get(DC_KUBE_POD, NS, "db-0");
    sim_set_finalizer(pod, SLOW, true);

    const json_t *restore = create_restore("back", STOP ", allowMixed: true");
    sim_await(says(restore, "InProgress", "InUse", "pod db-0"));
    sim_settle();

    const size_t lists = sim_requests(DC_KUBE_LIST, DC_KUBE_POPULATION);
    sim_run_for(4 * SIM_MINUTE);
    assert_true(!sim_is_calm() || sim_requests(DC_KUBE_LIST, DC_KUBE_POPULATION) == lists);
    sim_delete(restore);
    sim_await(!sim_latest(restore));
    sim_set_finalizer(pod, SLOW, false);
    sim_await(runs(0) && runs(1));
    assert_string_equal(dc_json_text_or_empty(
                            get_set(), "spec.persistentVolumeClaimRetentionPolicy.whenScaled"),
                        "Delete");
    await_volumes(2);
}

static void restart_if_a_pod_does_not_end(void)
{
    prepare(1, 2, "Delete");
    roll_out(PATIENT);

    const json_t *pod = sim_get(DC_KUBE_POD, NS, "db-0");
    sim_set_finalizer(pod, SLOW, true);

    const json_t *restore = create_restore("back", STOP ", allowMixed: true");
    /* Both pods have their grace period at the same time. */
    sim_run_for(9 * SIM_MINUTE);
    assert_true(says(restore, "InProgress", "InUse", "pod db-0"));
    sim_within(2 * SIM_MINUTE, has_ended(restore));
    await_end(restore, "Failed", "SourceInUse", "pod db-0");
    sim_await(runs(1));
    sim_set_finalizer(pod, SLOW, false);
    await_volumes(2);
    assert_true(holds(claim_of("db", 0), "later-0"));
}

/* Before etcd was restored, the restore may have finished, and its copy be the live volume. */
static void keep_copies_after_an_etcd_restore(void)
{
    prepare(1, 1, "Delete");

    const json_t *pod = sim_get(DC_KUBE_POD, NS, "db-0");
    sim_set_finalizer(pod, SLOW, true);

    const json_t *restore = create_restore("back", STOP);
    sim_await(says(restore, "InProgress", "InUse", "pod db-0"));
    sim_patch(restore, "{metadata: {annotations: {" DC_ANNOTATION_ETCD_RESTORED ": 'true'}}}");
    sim_delete(restore);
    sim_await(!sim_latest(restore));
    sim_set_finalizer(pod, SLOW, false);
    sim_settle();

    unsigned kept = 0;
    sim_each (volume, DC_KUBE_PV, NULL)
        kept += dc_json_annotation(volume, DC_ANNOTATION_KEPT) &&
                dc_json_text_is(volume, "spec.persistentVolumeReclaimPolicy", "Retain");
    assert_int_equal(kept, 1);
}

static void keep_what_is_not_restored(void)
{
    prepare(1, 2, "Delete");

    const json_t *old = sim_patch(volume_of(claim_of("db", 0)),
                                  "{spec: {persistentVolumeReclaimPolicy: Retain}}");
    await_end(create_restore("mixed", STOP), "Failed", "MixedAges", "data-db-1");
    assert_null(dc_json_at(sim_get(DC_KUBE_WORKLOADRESTORE, NS, "mixed"), "status.stopTime"));

    const json_t *restore = create_restore("back", STOP ", allowMixed: true");
    await_end(restore, "Succeeded", "Complete",
              "not in the snapshot and are left unchanged: data-db-1");
    sim_await(runs(0) && runs(1));
    assert_true(holds(claim_of("db", 1), "later-1"));
    assert_true(has_policy(claim_of("db", 0), "Retain"));
    sim_delete(sim_get(DC_KUBE_WORKLOADSNAPSHOT, NS,
                       dc_json_str(sim_latest(restore), "status.undo.snapshotName")));
    sim_settle();
    assert_int_equal(sim_copies("later-0"), 1);
    assert_non_null(sim_latest(old));
}

static void restore_under_another_name(void)
{
    prepare(1, 1, "Retain");
    sim_delete(sim_get(DC_KUBE_SECRET, NS, "login"));
    await_end(create_restore("copy", "target: {kind: StatefulSet, name: copy}"), "Succeeded",
              "Complete", ": Secret login; create them");
    assert_true(holds(claim_of("db", 0), "later-0") && runs(0));

    const json_t *copy = sim_get(DC_KUBE_STATEFULSET, NS, "copy");
    assert_int_equal(dc_json_int(copy, "spec.replicas"), 0);
    assert_true(dc_json_text_is(copy, "spec.template.metadata.labels.app", "db-copy"));
    await_volumes(2);
}

static void report_what_blocks_the_restore(void)
{
    prepare_without_role(1, 1, "Retain");
    await_end(create_restore("running", DB), "Failed", "TargetRuns", "");
    await_end(create_restore("used", "target: {kind: PersistentVolumeClaim, name: data-db-0}"),
              "Failed", "TargetRuns", "");
    await_end(create_restore("nothing", "target: {kind: Deployment, name: db}"), "Failed",
              "WrongKind", "");

    const json_t *restore = create_restore("armed", STOP);
    sim_within(SIM_MINUTE, has_ended(restore));
    await_end(restore, "Failed", "PermissionDenied", "--clusterrole=decant-restores");

    sim_allow_faults(false);
    restore = create_restore("typo",
                             "target: {kind: StatefulSet, name: copy}, storageClassName: fsat");
    sim_within(2 * SIM_SECOND,
               says(restore, "InProgress", "Copying", "--clusterrole=decant-restores"));
    sim_allow_stops(NS);
    sim_within(SIM_MINUTE, says(restore, "InProgress", "Copying", "fsat"));
    sim_delete(restore);
    sim_await(!sim_latest(restore));
    await_volumes(1);
}

/* As after a chart upgrade, the snapshot's pod template does not match the new selector. */
static void refuse_another_selector(void)
{
    prepare(1, 1, "Retain");
    sim_delete(get_set());
    sim_await(sim_count(DC_KUBE_POD, NS) == 0);
    create_set(0, "name", "Retain");
    await_end(create_restore("back", STOP), "Failed", "Refused", "selector");
    await_volumes(1);
}

/* A restore that waited would replace the data whenever the workload is next scaled to zero. */
static void fail_if_the_target_is_started(void)
{
    prepare(1, 1, "Retain");
    sim_patch(get_set(), "{spec: {replicas: 0}}");
    sim_await(sim_count(DC_KUBE_POD, NS) == 0);
    sim_pause(&sim_workloads, true);
    sim_pause(&sim_provisioner, true);

    const json_t *restore = create_restore("back", DB);
    sim_await(says(restore, "InProgress", "Copying", ""));
    sim_patch(get_set(), "{spec: {replicas: 1}}");
    sim_pause(&sim_provisioner, false);
    sim_await(says(restore, "Failed", "TargetRuns", "--stop"));
    sim_patch(get_set(), "{spec: {replicas: 0}}");
    sim_run_for(5 * SIM_MINUTE);
    assert_true(holds(claim_of("db", 0), "later-0"));
    sim_pause(&sim_workloads, false);
}

/* The workload is stopped by then, and nobody else would start it. */
static void continue_when_the_namespace_gains_many_objects(void)
{
    prepare(1, 1, "Retain");
    const json_t *pod = sim_get(DC_KUBE_POD, NS, "db-0");
    sim_set_finalizer(pod, SLOW, true);

    const json_t *restore = create_restore("back", STOP);
    sim_await(says(restore, "InProgress", "InUse", "pod db-0"));
    for (unsigned i = 0; i <= 2000; i++)
        sim_create("{kind: Clone, metadata: {namespace: " NS ", name: other-%u}, spec: "
                   "{source: {kind: PersistentVolumeClaim, name: other}}}",
                   i);
    sim_set_finalizer(pod, SLOW, false);
    sim_await(has_ended(restore));
    assert_true(says(restore, "Succeeded", "Complete", ""));
}

static void delete_the_namespace_meanwhile(void)
{
    prepare(1, 1, "Retain");

    const json_t *old = claim_of("db", 0), *restore = create_restore("back", STOP);
    sim_await(dc_json_bool(sim_latest(restore), "status.replacing"));
    sim_set_finalizer(old, SLOW, true);
    sim_await(says(restore, "InProgress", "Replacing",
                   "data-db-0: waiting for Kubernetes to delete the old PVC"));
    sim_delete(sim_get(DC_KUBE_NAMESPACE, NULL, NS));
    sim_await(!sim_latest(restore));
    sim_set_finalizer(old, SLOW, false);
    sim_await(!sim_get(DC_KUBE_NAMESPACE, NULL, NS));
    await_volumes(0);
}

static void keep_a_pvc_that_is_created_during_the_restore(void)
{
    prepare(1, 1, "Retain");
    world.guards_later = false;
    sim_patch(get_set(), "{spec: {replicas: 0}}");
    sim_await(sim_count(DC_KUBE_POD, NS) == 0);
    sim_delete(claim_of("db", 0));
    sim_await(!claim_of("db", 0));
    sim_pause(&sim_snapshot_controller, true);

    const json_t *restore = create_restore("back", DB);
    sim_await(says(restore, "InProgress", "Copying", ""));

    const json_t *theirs = sim_create_filled_claim(NS, "data-db-0", "theirs");
    sim_pause(&sim_snapshot_controller, false);
    await_end(restore, "Failed", "ClaimExists", "data-db-0");
    assert_true(holds(sim_latest(theirs), "theirs"));
    await_volumes(1);
}

/* --- Undoing --- */

static const json_t *get_undo(const json_t *restore)
{
    return sim_get(DC_KUBE_WORKLOADSNAPSHOT, NS,
                   dc_json_text_or_empty(sim_latest(restore), "status.undo.snapshotName"));
}

static void undo_and_expect(const json_t *restore, const char *target, const char *prefix)
{
    assert_string_equal(dc_json_text_or_empty(sim_latest(restore), "status.undo.phase"),
                        "Ready");
    await_end(sim_create("{kind: WorkloadRestore, metadata: {namespace: " NS
                         ", name: undo}, spec: {snapshotName: %s, %s, undo: {policy: Never}}}",
                         sim_name(get_undo(restore)), target),
              "Succeeded", "Complete", "");
    for (unsigned i = 0; i < world.later; i++)
        assert_true(holds(claim_of("db", i), sim_text("%s-%u", prefix, i)));
    sim_await(sim_count(DC_KUBE_WORKLOADSNAPSHOT, NS) == 1);
}

static void undo_a_restore(void)
{
    prepare(1, 1, "Delete");
    roll_out(LATER);

    const json_t *restore = create_restore("back", STOP);
    await_end(restore, "Succeeded", "Complete", "");
    undo_and_expect(restore, STOP, "later");
    assert_string_equal(
        dc_json_text_or_empty(get_set(), "spec.template.metadata.labels.version"), "later");
    sim_await(runs(0));
    assert_true(has_policy(claim_of("db", 0), "Delete"));
    assert_null(dc_json_annotation(volume_of(claim_of("db", 0)), DC_ANNOTATION_KEPT));
    await_volumes(1);
}

static void keep_the_old_volume_for_a_day(void)
{
    prepare(1, 1, "Retain");

    const json_t *restore = create_restore("back", STOP);
    await_end(restore, "Succeeded", "Complete", "");
    sim_delete(restore);
    sim_shift_wall_clock((int64_t)(23 * SIM_HOUR));
    sim_run_for(11 * SIM_MINUTE);
    assert_int_equal(sim_count(DC_KUBE_WORKLOADSNAPSHOT, NS), 2);
    assert_int_equal(sim_copies("later-0"), 1);
    sim_shift_wall_clock((int64_t)SIM_HOUR);
    sim_await(sim_count(DC_KUBE_WORKLOADSNAPSHOT, NS) == 1 && sim_copies("later-0") == 0);
}

static void undo_without_a_workload(void)
{
    prepare(2, 2, "Retain");
    sim_delete(get_set());
    sim_await(sim_count(DC_KUBE_POD, NS) == 0);

    const json_t *restore = create_restore("back", DB);
    await_end(restore, "Succeeded", "Complete", "");
    undo_and_expect(restore, "target: {kind: PersistentVolumeClaim}", "later");
}

/* The field is immutable, so the PVC's manifest applies only if the restored PVC keeps it. */
static void keep_the_source_of_a_claim(void)
{
    const char *source = "{apiGroup: " DC_KUBE_GROUP ", kind: Import, name: seed}";

    sim_allow_faults(false);
    sim_source("http://images.example.org/seed")->content = "seed";
    sim_create("{kind: Import, metadata: {namespace: " NS
               ", name: seed}, spec: {http: {url: 'http://images.example.org/seed'}}}");
    const json_t *claim =
        sim_create("{kind: PersistentVolumeClaim, metadata: {namespace: " NS
                   ", name: data-db-0}, spec: {storageClassName: fast, "
                   "volumeMode: Block, accessModes: [ReadWriteOnce], resources: {requests: "
                   "{storage: 1Gi}}, dataSourceRef: %s}}",
                   source);
    prepare(1, 1, "Retain");
    await_end(create_restore("back", STOP), "Succeeded", "Complete", "");
    sim_await(runs(0));
    sim_settle();
    assert_null(sim_latest(claim));
    claim = claim_of("db", 0);
    assert_true(holds(claim, "first-0") &&
                json_equal(dc_json_at(claim, "spec.dataSourceRef"), sim_yaml("%s", source)));
    assert_int_equal(sim_events(claim, "ClaimBoundElsewhere"), 0);
}

static void undo_with_slow_snapshots(void)
{
    prepare(1, 1, "Retain");

    const json_t *restore = create_restore("back", STOP ", undo: {policy: Required}");
    sim_await(dc_json_bool(sim_latest(restore), "status.stopped"));
    sim_pause(&sim_snapshotter, true);
    sim_within(10 * SIM_SECOND, has_ended(restore));
    undo_and_expect(restore, STOP, "later");
    sim_pause(&sim_snapshotter, false);
}

static void copy_the_old_volume(void)
{
    prepare(1, 1, "Retain");
    sim_allow_faults(false);

    const json_t *restore = create_restore("back", STOP);
    await_end(restore, "Succeeded", "Complete", "");
    sim_allow_faults(true);
    await_end(sim_create("{kind: WorkloadRestore, metadata: {namespace: " NS
                         ", name: copy}, spec: "
                         "{snapshotName: %s, target: {kind: StatefulSet, name: copy}}}",
                         sim_name(get_undo(restore))),
              "Succeeded", "Complete", "");
    assert_true(holds(claim_of("copy", 0), "later-0"));
    sim_settle();
    assert_int_equal(sim_count(DC_KUBE_PVC, NS), 2);
    undo_and_expect(restore, STOP, "later");
    await_volumes(2);
}

/* Release 0.4.0 was waiting for the VolumeSnapshots of its undo snapshot. */
static void continue_after_an_upgrade(void)
{
    prepare(1, 1, "Retain");

    const json_t *pod = sim_get(DC_KUBE_POD, NS, "db-0");
    sim_set_finalizer(pod, SLOW, true);
    const json_t *restore = create_restore("back", STOP);
    sim_await(says(restore, "InProgress", "InUse", ""));
    const json_t *old = sim_create("{kind: WorkloadSnapshot, metadata: {namespace: " NS
                                   ", name: back-undo-%.8s, labels: "
                                   "{protection.decant.dev/restore-uid: %s}}, spec: {source: "
                                   "{kind: StatefulSet, name: db}}}",
                                   sim_uid(restore), sim_uid(restore));
    sim_patch_status(restore, "{undo: {phase: Taking, snapshotName: %s}}", sim_name(old));
    sim_settle();
    sim_set_finalizer(pod, SLOW, false);
    await_end(restore, "Succeeded", "Complete", "");
    assert_null(sim_latest(old));
    undo_and_expect(restore, STOP, "later");
}

static void keep_annotations_and_the_lineage(void)
{
    prepare(1, 1, "Retain");

    const json_t *old = volume_of(claim_of("db", 0));
    sim_patch(claim_of("db", 0), "{metadata: {annotations: {helm.sh/resource-policy: keep}}}");
    await_end(create_restore("back", STOP), "Succeeded", "Complete", "");
    assert_non_null(dc_json_annotation(claim_of("db", 0), "helm.sh/resource-policy"));
    assert_non_null(strstr(
        dc_json_annotation(volume_of(claim_of("db", 0)), "protection.decant.dev/lineage"),
        sim_uid(old)));
}

static void keep_writes_after_the_undo(void)
{
    prepare(1, 1, "Retain");
    world.guards_later = false;

    const json_t *restore = create_restore("back", STOP);
    sim_await(dc_json_bool(sim_latest(restore), "status.replacing"));
    sim_stop_controller();
    /* A restore that an earlier release began does not block new pods. */
    sim_record_stop_as_released(restore);
    sim_patch_status(restore, "{fenced: null}");
    sim_patch(get_set(), "{spec: {replicas: 0}}");
    sim_patch(get_set(), "{spec: {replicas: 1}}");
    write_all(1, "last");
    sim_start_controller(NULL);
    await_end(restore, "Succeeded", "Complete", "");
    undo_and_expect(restore, STOP, "last");
}

static bool refuse_snapshots(const struct sim_request *request, struct sim_reply *ret)
{
    if (request->verb != DC_KUBE_CREATE || request->kind != DC_KUBE_WORKLOADSNAPSHOT)
        return false;
    *ret = sim_refusal(403, "Forbidden", "exceeded quota");
    return true;
}

static void continue_when_the_undo_snapshot_is_rejected(void)
{
    prepare(1, 1, "Retain");
    await_end(create_restore("must", STOP ", undo: {policy: Required}"), "Failed", "UndoFailed",
              "unchanged");
    sim_await(runs(0));

    const json_t *restore = create_restore("back", STOP);
    sim_within(25 * SIM_SECOND, has_ended(restore));
    await_end(restore, "Succeeded", "Complete", "exceeded quota");
    sim_settle();
    assert_int_equal(sim_copies("later-0"), 1);
}

/*
 * --- Drivers with limits ---
 *
 * If this StorageClass exists, the StatefulSet requests 1100Mi from it, and gets 2Gi.
 */

static const json_t *create_strict_class(const char *parameters)
{
    /* Before prepare(), the previous run's guard would look for that run's PVCs. */
    world.guards_later = world.guards_later && sim_count(DC_KUBE_WORKLOADSNAPSHOT, NS) > 0;
    return sim_create("{kind: StorageClass, metadata: {name: strict}, provisioner: " SIM_DRIVER
                      ", parameters: {sizeStep: 1Gi, restoreSize: exact, %s}}",
                      parameters);
}

/* The driver restores in place, and Decant copies into another pool. */
static void restore_rounded_volumes(void)
{
    create_strict_class("pool: one");
    prepare(1, 1, "Retain");

    const json_t *restore = create_restore("back", STOP);
    sim_within(25 * SIM_SECOND, has_ended(restore));
    await_end(restore, "Succeeded", "Complete", "");
    sim_await(runs(0));
    await_end(create_restore("copy",
                             "target: {kind: StatefulSet, name: copy}, storageClassName: fast"),
              "Succeeded", "Complete", "");
    assert_int_equal(dc_json_quantity(claim_of("copy", 0), "status.capacity.storage"),
                     2 * DC_GIB);
    /* This also frees the old volume, which was kept for its snapshots. */
    sim_patch(sim_get(DC_KUBE_STORAGECLASS, NULL, "strict"),
              "{metadata: {annotations: {" SIM_SNAPSHOTS_OUTLIVE ": 'true'}}}");
    await_volumes(2);
}

/*
 * I16. The StorageClass has been switched to another pool, so no class can restore the
 * snapshot.
 */
static void fail_where_the_driver_refuses(void)
{
    const json_t *class = create_strict_class("pool: one");

    prepare(1, 1, "Retain");
    sim_delete(class);
    create_strict_class("pool: other");

    const json_t *restore = create_restore("back", STOP);
    sim_within(SIM_MINUTE, says(restore, "InProgress", "Copying", "pool"));
    sim_within(6 * SIM_MINUTE, says(restore, "InProgress", "CopyStalled", "pool"));
    sim_within(SIM_SECOND,
               strstr(sim_metrics(), "{kind=\"WorkloadRestore\",state=\"stuck\"} 1\n"));
    sim_within(15 * SIM_MINUTE, has_ended(restore));
    await_end(restore, "Failed", "CopyFailed", "pool");
    assert_true(runs(0));
    await_volumes(1);
}

/* Restores in place on storage that deletes snapshots with their volume. Returns the old PV. */
static const json_t *replace_volume_with_snapshots(void)
{
    create_strict_class("lazyCopies: 'true'");
    prepare(1, 1, "Retain");

    const json_t *old = volume_of(claim_of("db", 0)), *restore = create_restore("back", STOP);
    await_end(restore, "Succeeded", "Complete", "");
    sim_settle();
    assert_non_null(sim_latest(old));
    assert_true(has_policy(claim_of("db", 0), "Delete"));
    sim_require_if_calm(sim_events(restore, "OldVolumeKept") == 1);
    return old;
}

static void delete_snapshots(void)
{
    sim_each (snapshot, DC_KUBE_WORKLOADSNAPSHOT, NS)
        sim_delete(snapshot);
}

static void keep_the_old_volume_for_its_snapshots(void)
{
    const json_t *old = replace_volume_with_snapshots();

    sim_delete(get_undo(sim_get(DC_KUBE_WORKLOADRESTORE, NS, "back")));
    sim_settle();
    assert_non_null(sim_latest(old));
    delete_snapshots();
    await_volumes(1);
}

static void keep_an_old_volume_that_was_used_again(void)
{
    const json_t *old = replace_volume_with_snapshots();

    sim_patch(old, "{spec: {claimRef: {name: rescued, uid: another}}}");
    delete_snapshots();
    sim_settle();
    assert_non_null(sim_latest(old));
    sim_patch(old, "{spec: {persistentVolumeReclaimPolicy: Delete}}");
}

static struct dc_claims_settings claims = {
    .agents.direct_drivers = {.item = {SIM_DRIVER}, .n = 1}, .token_s = 3600};
static const struct dc_controller_entry controllers[] = {{&dc_claims_controller, &claims},
                                                         {&dc_snapshots_controller, NULL},
                                                         {&dc_restores_controller, NULL},
                                                         {0}};
static const struct sim_neighbour *const neighbours[] = {
    SIM_STORAGE, SIM_SNAPSHOTS, SIM_PODS, &sim_agent, &sim_stop_observer, NULL};

#define SCENARIO(function, ...)                                                  \
    {                                                                            \
        .name = #function, .controllers = controllers, .neighbours = neighbours, \
        .run = function, .check = check, __VA_ARGS__                             \
    }

static const struct sim_scenario scenarios[] = {
    SCENARIO(crash_at_each_write, .max_runs = 0),
    SCENARIO(restore_in_place, .max_runs = 6),
    SCENARIO(restore_twice_at_once, .max_runs = 12),
    SCENARIO(keep_copies_after_an_etcd_restore, .max_runs = 3),
    SCENARIO(give_up_after_the_stop, .max_runs = 10),
    SCENARIO(restart_if_a_pod_does_not_end, .max_runs = 3),
    SCENARIO(keep_what_is_not_restored, .max_runs = 3),
    SCENARIO(restore_under_another_name, .max_runs = 3),
    SCENARIO(report_what_blocks_the_restore, .max_runs = 3, .allows = SIM_FORBIDDEN),
    SCENARIO(refuse_another_selector, .max_runs = 3, .allows = SIM_INVALID),
    SCENARIO(fail_if_the_target_is_started, .max_runs = 3),
    SCENARIO(continue_when_the_namespace_gains_many_objects, .max_runs = 1),
    SCENARIO(delete_the_namespace_meanwhile, .max_runs = 6, .allows = SIM_FORBIDDEN),
    SCENARIO(keep_a_pvc_that_is_created_during_the_restore, .max_runs = 3),
    SCENARIO(undo_a_restore, .max_runs = 12),
    SCENARIO(keep_the_old_volume_for_a_day, .max_runs = 1),
    SCENARIO(undo_without_a_workload, .max_runs = 1),
    SCENARIO(keep_the_source_of_a_claim, .max_runs = 3),
    SCENARIO(undo_with_slow_snapshots, .max_runs = 1),
    SCENARIO(copy_the_old_volume, .max_runs = 4),
    SCENARIO(continue_after_an_upgrade, .max_runs = 1),
    SCENARIO(keep_writes_after_the_undo, .max_runs = 1),
    SCENARIO(keep_annotations_and_the_lineage, .max_runs = 1),
    SCENARIO(continue_when_the_undo_snapshot_is_rejected, .max_runs = 1,
             .serve = refuse_snapshots, .allows = SIM_FORBIDDEN),
    SCENARIO(keep_the_old_volume_for_its_snapshots, .max_runs = 4),
    SCENARIO(keep_an_old_volume_that_was_used_again, .max_runs = 1),
    SCENARIO(restore_rounded_volumes, .max_runs = 2),
    SCENARIO(fail_where_the_driver_refuses, .max_runs = 1),
};

SIM_MAIN(scenarios)
