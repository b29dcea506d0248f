// SPDX-License-Identifier: Apache-2.0
/*
 * sim/test_histories.c - generated scenarios in which another controller replaces a PVC.
 *
 * Each is named REPLACEMENT.STORE. The workload writes new data before every backup, and a PVC
 * is replaced after it. Every backup must succeed, the last data of each history must survive,
 * and nothing else may be retained.
 */
#include <stdio.h>

#include "base/num.h"
#include "claims/controller.h"
#include "exports/controller.h"
#include "restores/restores.h"
#include "runtime/storage/traits.h"
#include "sim/core/core.h"
#include "sim/exports_fixture.h"
#include "sim/neighbours/kubevirt.h"
#include "sim/stops.h"
#include "snapshots/controller.h"

#define NS           "shop"
#define REPLACEMENTS 3

static struct world {
    const json_t *workload, *schedule, *export;
    unsigned requests;
    const char *latest; /* The name of the latest complete snapshot. */
    json_t *ended;      /* The last copy of each ended history: {snapshot, PVC, content}. */
} world;

/* --- Workloads --- */

static void set_vm_running(bool runs)
{
    sim_patch(world.workload, "{spec: {runStrategy: %s}}", runs ? "RerunOnFailure" : "Halted");
    sim_await(dc_json_text_is(sim_latest(world.workload), "status.printableStatus",
                              runs ? "Running" : "Stopped"));
    sim_run_for(5 * SIM_SECOND);
}

static void create_vm(void)
{
    sim_create_filled_claim(NS, "root", "installed");
    world.workload = sim_create("{kind: VirtualMachine, metadata: {namespace: " NS
                                ", name: db}, spec: {runStrategy: Halted, template: {spec: {"
                                "domain: {devices: {tpm: {persistent: true}}}, volumes: "
                                "[{name: root, persistentVolumeClaim: {claimName: root}}]}}}}");
    set_vm_running(true);
}

static void await_replicas(unsigned replicas)
{
    sim_await(sim_count(DC_KUBE_POD, NS) == replicas);
    sim_each (pod, DC_KUBE_POD, NS)
        sim_await(dc_json_text_is(sim_latest(pod), "status.phase", "Running"));
}

static void scale_to(unsigned replicas)
{
    sim_patch(world.workload, "{spec: {replicas: %u}}", replicas);
    await_replicas(replicas);
}

static void create_statefulset(void)
{
    world.workload =
        sim_create("{kind: StatefulSet, metadata: {namespace: " NS
                   ", name: db}, spec: {replicas: 0, selector: {matchLabels: {app: db}}, "
                   "template: {metadata: {labels: {app: db}}, spec: {containers: [{name: db, "
                   "image: db}]}}, volumeClaimTemplates: [{metadata: {name: data}, "
                   "spec: {storageClassName: fast, accessModes: [ReadWriteOnce], resources: "
                   "{requests: {storage: 1Gi}}}}]}}");
    scale_to(2);
}

static void create_grouped_statefulset(void)
{
    sim_patch(sim_get(DC_KUBE_STORAGECLASS, NULL, "fast"),
              "{metadata: {annotations: {" DC_ANNOTATION_MAX_SNAPSHOTS ": '3'}}}");
    create_statefulset();
}

/* Both workloads have two volumes. */
static const json_t *get_claim(unsigned i)
{
    if (sim_kind(world.workload) == DC_KUBE_VIRTUALMACHINE)
        return sim_get_vm_claim(world.workload, i == 0 ? "root" : SIM_STATE_VOLUME);
    return sim_get(DC_KUBE_PVC, NS, sim_text("data-db-%u", i));
}

/* --- Backups --- */

static const json_t *get_requested_snapshot(void)
{
    const json_t *request = dc_json_at(sim_latest(world.schedule), "status.lastRequest");

    return dc_json_text_is(request, "name", sim_text("r%u", world.requests))
               ? sim_get(DC_KUBE_WORKLOADSNAPSHOT, NS, dc_json_str(request, "snapshotName"))
               : NULL;
}

/* Returns whether the snapshot has succeeded. */
static bool request_snapshot(void)
{
    sim_patch(world.schedule, "{spec: {backupRequest: r%u}}", ++world.requests);
    sim_await(dc_json_bool(get_requested_snapshot(), "status.readyToUse") ||
              dc_json_text_is(get_requested_snapshot(), "status.phase", "Failed"));
    return dc_json_bool(get_requested_snapshot(), "status.readyToUse");
}

static void check_copy(const char *name, const char *claim, const char *content)
{
    const json_t *snapshot = sim_get(DC_KUBE_WORKLOADSNAPSHOT, NS, name);
    const json_t *item =
        dc_json_find(dc_json_at(snapshot, "status.volumes"), "claimName", claim);
    const char *found = world.export
                            ? sim_bucket_recover(sim_text(BUCKET "/db/%s", name), claim)
                            : sim_content(sim_get(DC_KUBE_SNAPSHOT, NS,
                                                  dc_json_str(item, "volumeSnapshotName")));

    sim_require(found && strcmp(found, content) == 0 &&
                    (world.export || dc_json_bool(snapshot, "status.readyToUse")),
                "data lost: %s cannot restore '%s' to %s", name, content, claim);
}

static size_t count_snapshots(void)
{
    size_t n = 0;

    sim_each (snapshot, DC_KUBE_WORKLOADSNAPSHOT, NS)
        n += dc_json_at(snapshot, "status.schedule") != NULL;
    return n;
}

static void check_retained_data(void)
{
    const size_t most = 1 + json_array_size(world.ended);
    const json_t *copy;
    size_t i;

    sim_await(world.export ? count_snapshots() == 1 && count_backups(world.export) <= most
                           : count_snapshots() <= most);
    sim_settle();
    for (unsigned k = 0; k < 2; k++)
        check_copy(world.latest, sim_name(get_claim(k)), sim_content(get_claim(k)));
    json_array_foreach (world.ended, i, copy)
        check_copy(dc_json_str(copy, "snapshot"), dc_json_str(copy, "claim"),
                   dc_json_str(copy, "content"));
}

/* Each volume can have three snapshots, as on vSphere. */
static void write_and_back_up(void)
{
    for (unsigned i = 0; i < 2; i++) {
        sim_set_content(get_claim(i), sim_text("night-%u-of-%u", world.requests, i));
        sim_set_traits_at(sim_get_handle(get_claim(i)), sim_yaml("{snapshotLimit: '3'}"), 0);
    }
    sim_require(request_snapshot(), "a snapshot has failed: %s",
                sim_dump(dc_json_at(get_requested_snapshot(), "status.conditions")));
    world.latest = sim_name(get_requested_snapshot());
    sim_await(!world.export || has_backup(world.export, world.latest));
    check_retained_data();
}

/* --- Replacements that carry the data over --- */

static void migrate_live(void)
{
    sim_migrate_vm(world.workload, NULL, NULL);
}

static void migrate_twice_and_restart(void)
{
    for (int i = 0; i < 2; i++) {
        migrate_live();
        sim_settle();
    }
    set_vm_running(false);
    set_vm_running(true);
}

static void expect_refusal(void)
{
    sim_require(!request_snapshot(), "a half-migrated disk counts as a snapshot");
}

static void migrate_storage(void)
{
    sim_migrate_vm(world.workload, "root", expect_refusal);
}

static void restore_with_kubevirt(enum sim_restore_policy policy)
{
    const json_t *snapshot = sim_snapshot_vm(world.workload);

    set_vm_running(false);
    sim_restore_vm(snapshot, "db", policy);
    sim_delete_vm_snapshot(snapshot);
    set_vm_running(true);
}

static void restore_under_new_names(void)
{
    restore_with_kubevirt(SIM_RANDOMIZE_NAMES);
}

static void restore_in_place(void)
{
    restore_with_kubevirt(SIM_IN_PLACE);
}

static void run_workload_restore(const char *source)
{
    const json_t *restore = sim_create("{kind: WorkloadRestore, metadata: {namespace: " NS
                                       ", generateName: r}, spec: {%s, "
                                       "target: {apiGroup: apps, kind: StatefulSet, name: db}, "
                                       "targetReadinessPolicy: StopTarget}}",
                                       source);

    sim_await(dc_json_text_is(sim_latest(restore), "status.phase", "Succeeded"));
    sim_await_no_trace_of_stops(NS);
    await_replicas(2);
}

static void restore_with_decant(void)
{
    run_workload_restore(world.export
                             ? sim_text("backup: {name: %s, exportName: db}", world.latest)
                             : sim_text("snapshotName: %s", world.latest));
}

static void move_with_decant(void)
{
    run_workload_restore(sim_text("move: {size: %uGi}", 1 + world.requests));
}

/* --- Replacements that end a history --- */

static void delete_second_claim(void)
{
    const json_t *claim = get_claim(1);

    json_array_append_new(world.ended,
                          json_pack("{ss ss ss}", "snapshot", world.latest, "claim",
                                    sim_name(claim), "content", sim_content(claim)));
    delete_and_await(claim);
}

static void lose_state(void)
{
    set_vm_running(false);
    delete_second_claim();
    set_vm_running(true);
}

static void rebuild_replica(void)
{
    scale_to(1);
    delete_second_claim();
    scale_to(2);
}

/* The manifest of a restored PVC has the lineage annotation of its snapshot. */
static void recreate_from_manifest(void)
{
    const json_t *item =
        json_array_get(dc_json_at(get_requested_snapshot(), "status.volumes"), 1);

    rebuild_replica();
    sim_patch(get_claim(1), "{metadata: %s}", sim_dump(dc_json_at(item, "claim.metadata")));
}

static void replace_at_random(void)
{
    static void (*const ways[])(void) = {migrate_live,     migrate_twice_and_restart,
                                         migrate_storage,  restore_under_new_names,
                                         restore_in_place, lose_state};
    const uint32_t way = sim_random(DC_LEN(ways));

    /* Decant does not free snapshot slots for KubeVirt's own snapshots. */
    ways[json_array_size(world.ended) < 2 ? way : 0]();
}

/* --- The scenario --- */

static const struct replacement {
    const char *name;
    void (*create_workload)(void);
    void (*replace)(void);
} replacements[] = {
    {"live-migration", create_vm, migrate_live},
    {"migration-and-restart", create_vm, migrate_twice_and_restart},
    {"storage-migration", create_vm, migrate_storage},
    {"kubevirt-restore", create_vm, restore_under_new_names},
    {"kubevirt-restore-in-place", create_vm, restore_in_place},
    {"lost-state", create_vm, lose_state},
    {"random", create_vm, replace_at_random},
    {"decant-restore", create_statefulset, restore_with_decant},
    {"decant-move", create_statefulset, move_with_decant},
    {"rebuilt-replica", create_statefulset, rebuild_replica},
    {"rebuilt-replica-in-group", create_grouped_statefulset, rebuild_replica},
    {"recreated-from-manifest", create_statefulset, recreate_from_manifest},
};

/* Each replacement runs without a bucket, and then with one. */
static struct sim_scenario scenarios[2 * DC_LEN(replacements)];

static void run_combination(void)
{
    const size_t index = (size_t)(sim_run.scenario - scenarios);
    const struct replacement *replacement = &replacements[index / 2];

    world = (struct world){.ended = sim_keep(json_array())};
    sim_allow_faults(false);
    prepare_backups(NS);
    sim_allow_stops(NS);
    sim_create("{kind: ValidatingAdmissionPolicyBinding, metadata: {name: " DC_WR_FENCE_POLICY
               "}}");
    if (replacement->create_workload != create_grouped_statefulset)
        sim_delete(sim_get(DC_KUBE_GROUPSNAPSHOTCLASS, NULL, "groups"));
    replacement->create_workload();
    world.schedule = sim_create("{kind: WorkloadSnapshot, metadata: {namespace: " NS
                                ", name: db}, spec: {source: {kind: %s, name: db}, schedule: "
                                "'@yearly', snapshotsToKeep: 1}}",
                                dc_json_str(world.workload, "kind"));
    if (index % 2)
        world.export = create_export(NS, "db", WORKLOAD, "db",
                                     sim_text("%s, snapshotsToKeep: 1", to_bucket("db")));
    write_and_back_up();
    sim_allow_faults(true);
    for (int i = 0; i < REPLACEMENTS; i++) {
        replacement->replace();
        write_and_back_up();
    }
    if (world.export && replacement->replace == rebuild_replica)
        assert_false(dc_json_has_condition(sim_latest(world.export), "Unambiguous"));

    sim_patch(world.export ? world.export : world.schedule, "{spec: {lastCopyTTLSeconds: 1}}");
    json_array_clear(world.ended);
    sim_run_for(SIM_MINUTE);
    if (world.export && dc_json_at(sim_latest(world.export), "status.pendingDeletion"))
        confirm_deletion(world.export);
    check_retained_data();
    sim_await(!world.export || dc_json_has_condition(sim_latest(world.export), "Unambiguous"));
}

static struct dc_claims_settings claims = {
    .agents.direct_drivers = {.item = {SIM_DRIVER}, .n = 1}, .token_s = 3600};
static const struct dc_controller_entry controllers[] = {
    {&dc_claims_controller, &claims},
    {&dc_exports_controller, &claims.agents},
    {&dc_snapshots_controller, NULL},
    {&dc_restores_controller, NULL},
    {0}};
static const struct sim_neighbour *const neighbours[] = {SIM_STORAGE,
                                                         SIM_SNAPSHOTS,
                                                         SIM_PODS,
                                                         &sim_virt_controller,
                                                         &sim_agent,
                                                         &sim_bucket,
                                                         &sim_group_snapshotter,
                                                         &sim_stop_observer,
                                                         NULL};

int main(int argc, char **argv)
{
    static char names[DC_LEN(scenarios)][64];

    for (size_t i = 0; i < DC_LEN(scenarios); i++) {
        (void)snprintf(names[i], sizeof names[i], "%s.%s", replacements[i / 2].name,
                       i % 2 ? "bucket" : "snapshots");
        scenarios[i] = (struct sim_scenario){.name = names[i],
                                             .controllers = controllers,
                                             .neighbours = neighbours,
                                             .run = run_combination,
                                             .max_runs = 3};
    }
    return sim_main(scenarios, DC_LEN(scenarios), argc, argv);
}
