// SPDX-License-Identifier: Apache-2.0
/*
 * sim/test_sizes.c - restores, moves and copies whose files need more than their PVC requests.
 * Every PVC requests 1Gi.
 */
#include <string.h>

#include "base/num.h"
#include "claims/controller.h"
#include "restores/restores.h"
#include "runtime/move_names.h"
#include "sim/neighbours/agent.h"
#include "sim/neighbours/neighbours.h"
#include "snapshots/controller.h"

#define NS    "app"
#define URL   "http://backups.example.org/data.zst"
#define CLAIM "data-db-0"
#define SPEC  "accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}"
#define STOP  "targetReadinessPolicy: StopTarget, target: {kind: StatefulSet, name: db}"

static unsigned stops;

static const json_t *get_claim(const char *name)
{
    return sim_get(DC_KUBE_PVC, NS, name);
}

static uint64_t get_capacity(const char *claim)
{
    return dc_json_quantity(
        sim_get(DC_KUBE_PV, NULL, dc_json_str(get_claim(claim), "spec.volumeName")),
        "spec.capacity.storage");
}

static bool has_phase(const json_t *object, const char *phase)
{
    return object && dc_json_text_is(sim_latest(object), "status.phase", phase);
}

static void expect_failure(const json_t *object, const char *text)
{
    const char *status = sim_dump(json_object_get(sim_latest(object), "status"));

    sim_require(strstr(status, text), "it has failed with %s", status);
}

static void limit_storage(const char *size)
{
    sim_create("{kind: ResourceQuota, metadata: {namespace: " NS
               ", name: storage}, spec: {hard: {requests.storage: %s}}}",
               size);
    sim_settle();
}

/* --- The manifests of a backup --- */

static const json_t *import_url(const char *name, const char *url, const char *more)
{
    sim_create("{kind: Import, metadata: {namespace: " NS
               ", name: %s}, spec: {http: {url: '%s'}, contentType: archive, %s}}",
               name, url, more);
    return sim_create("{kind: PersistentVolumeClaim, metadata: {namespace: " NS
                      ", name: %s}, spec: {storageClassName: fast, " SPEC
                      ", dataSourceRef: {apiGroup: " DC_KUBE_GROUP
                      ", kind: Import, name: %s}}}",
                      name, name);
}

static const json_t *apply_manifests(const char *name, const char *more)
{
    return import_url(name, URL, more);
}

#define EXACT "exact: {compression: zstd}"

static void await_failed_claim(const char *name, const char *text)
{
    sim_await(has_phase(sim_get(DC_KUBE_POPULATION, NS, name), "Failed"));
    expect_failure(sim_get(DC_KUBE_POPULATION, NS, name), text);
}

static void enlarge_until_the_backup_fits(void)
{
    sim_set_needed_bytes(3 * DC_GIB);
    const json_t *claim = apply_manifests("data", EXACT);

    sim_await(has_phase(claim, "Bound") && sim_count(DC_KUBE_PV, NULL) == 1);
    assert_string_equal(sim_content(get_claim("data")), URL);
    assert_int_equal(get_capacity("data"), 4 * DC_GIB);
    sim_require_if_calm(sim_events(claim, "VolumeEnlarged") == 2);
}

static void enlarge_for_a_worker_pod(void)
{
    sim_create_file("deploy/worker/podtemplate.yaml");
    sim_patch(sim_get(DC_KUBE_STORAGECLASS, NULL, "fast"),
              "{metadata: {annotations: {" DC_KUBE_GROUP "/fill-mode: worker}}}");
    sim_settle();
    enlarge_until_the_backup_fits();
}

static void enlarge_for_a_pushed_backup(void)
{
    sim_set_needed_bytes(2 * DC_GIB);
    const json_t *claim =
        import_url("data", "http://backups.example.org/data.decant-chain", "");

    sim_await(has_phase(claim, "Bound"));
    assert_int_equal(get_capacity("data"), 2 * DC_GIB);
}

static void give_up_after_some_volumes(void)
{
    sim_set_needed_bytes(UINT64_MAX);
    apply_manifests("data", EXACT);
    await_failed_claim("data", "VolumeTooSmall");
    sim_run_for(SIM_HOUR);
    assert_int_equal(sim_source(URL)->fills, 7);
    assert_int_equal(sim_count(DC_KUBE_PV, NULL), 1);
}

static void keep_the_size_of_an_ordinary_import(void)
{
    sim_set_needed_bytes(2 * DC_GIB);
    apply_manifests("data", "");
    await_failed_claim("data", "recreate the PVC with a larger size");
    assert_int_equal(sim_source(URL)->fills, 1);
}

/* Kubernetes charges each PVC for 1Gi, so it would admit all of these volumes. */
static void stay_within_the_quota(void)
{
    limit_storage("5Gi");
    sim_set_needed_bytes(3 * DC_GIB);
    const json_t *first = apply_manifests("first", EXACT);

    sim_await(has_phase(first, "Bound") && sim_count(DC_KUBE_PVC, NULL) == 1);
    const json_t *second = apply_manifests("second", EXACT);

    await_failed_claim("second", "allow a volume of only 1.00 GiB");
    sim_patch(sim_get(DC_KUBE_RESOURCEQUOTA, NS, "storage"),
              "{spec: {hard: {requests.storage: 7Gi}}}");
    sim_patch(second, "{metadata: {annotations: {" DC_ANNOTATION_RETRY ": again}}}");
    sim_await(has_phase(second, "Bound"));
    assert_int_equal(get_capacity("second"), 3 * DC_GIB);
}

/* --- Moves, and snapshots with spec.copy --- */

static void count_stops(const struct sim_change *change)
{
    stops += change->kind == DC_KUBE_POD && !change->after &&
             strcmp(sim_namespace(change->before), NS) == 0;
}

static void await_workload(void)
{
    sim_await(has_phase(sim_get(DC_KUBE_POD, NS, "db-0"), "Running"));
    assert_string_equal(sim_content(get_claim(CLAIM)), "rows");
    assert_int_equal(dc_json_quantity(get_claim(CLAIM), "spec.resources.requests.storage"),
                     DC_GIB);
}

static void start_workload(void)
{
    stops = 0;
    sim_allow_faults(false);
    sim_create("{kind: ValidatingAdmissionPolicyBinding, metadata: {name: " DC_WR_FENCE_POLICY
               "}}");
    sim_create_file("deploy/worker/podtemplate.yaml");
    sim_create("{kind: StorageClass, metadata: {name: local}, provisioner: " SIM_LOCAL_PATH
               ", volumeBindingMode: WaitForFirstConsumer}");
    sim_create("{kind: RoleBinding, metadata: {namespace: " NS
               ", name: restores}, roleRef: {kind: ClusterRole, name: decant-restores}, "
               "subjects: [{kind: ServiceAccount, namespace: decant-system, name: "
               "decant-controller}]}");
    sim_create("{kind: StatefulSet, metadata: {namespace: " NS
               ", name: db}, spec: {replicas: 1, selector: {matchLabels: {app: db}}, template: "
               "{metadata: {labels: {app: db}}, spec: {containers: [{name: c, image: none}]}}, "
               "volumeClaimTemplates: [{metadata: {name: data}, spec: {storageClassName: "
               "local, " SPEC "}}]}}");
    sim_await(has_phase(sim_get(DC_KUBE_POD, NS, "db-0"), "Running"));
    sim_set_content(get_claim(CLAIM), "rows");
    sim_settle();
    sim_set_needed_bytes(2 * DC_GIB);
    sim_allow_faults(true);
}

static const json_t *run_restore(const char *annotations, const char *spec, const char *phase)
{
    const json_t *restore =
        sim_create("{kind: WorkloadRestore, metadata: {namespace: " NS
                   ", generateName: r, annotations: {%s}}, spec: {" STOP ", %s}}",
                   annotations, spec);

    sim_await(has_phase(restore, "Succeeded") || has_phase(restore, "Failed"));
    sim_require(has_phase(restore, phase), "%s", sim_dump(sim_latest(restore)));
    await_workload();
    sim_run_for(60 * SIM_SECOND);
    return restore;
}

#define LOSSY    "acceptedLosses: [MetadataNotPreserved], "
#define MOVE     LOSSY "storageClassName: fast, move: {}"
#define MEASURED DC_WR_ANNOTATION_MEASURED_USAGE ": '{\"" CLAIM "\": {\"bytes\": 3154116608}}'"

static void enlarge_the_volume_of_a_move(void)
{
    start_workload();
    run_restore("", MOVE, "Succeeded");
    assert_int_equal(get_capacity(CLAIM), 2 * DC_GIB);
    sim_require_if_calm(stops == 1);
}

static void size_a_measured_move_before_the_stop(void)
{
    start_workload();
    limit_storage("3Gi");
    expect_failure(run_restore(MEASURED, MOVE, "Failed"), "the files take 2.94 GiB");
    assert_int_equal(stops, 0);
    sim_delete(sim_get(DC_KUBE_RESOURCEQUOTA, NS, "storage"));
    run_restore(MEASURED, MOVE, "Succeeded");
    assert_int_equal(get_capacity(CLAIM), 3200 * DC_MIB);
    /* The next move starts with the size that this one needed. */
    run_restore("", "storageClassName: late, move: {}", "Succeeded");
    assert_int_equal(get_capacity(CLAIM), 3200 * DC_MIB);
}

static void keep_the_size_that_the_user_chose(void)
{
    start_workload();
    expect_failure(
        run_restore("", LOSSY "storageClassName: fast, move: {size: 1536Mi}", "Failed"),
        "No space left");
}

static void enlarge_a_snapshots_copy_and_its_restore(void)
{
    start_workload();
    const json_t *snapshot = sim_create(
        "{kind: WorkloadSnapshot, metadata: {namespace: " NS
        ", name: s}, spec: {source: {apiGroup: apps, kind: StatefulSet, name: db}, copy: "
        "{consistency: Stop, storageClassName: fast}}}");

    sim_await(has_phase(snapshot, "Succeeded") || has_phase(snapshot, "Failed"));
    await_workload();
    sim_set_content(get_claim(CLAIM), "later rows");
    run_restore("", "snapshotName: s", "Succeeded");
    assert_int_equal(get_capacity(CLAIM), 2 * DC_GIB);
}

static struct dc_claims_settings claims = {
    .agents.direct_drivers = {.item = {SIM_DRIVER}, .n = 1}, .token_s = 3600};
static const struct dc_controller_entry controllers[] = {{&dc_claims_controller, &claims},
                                                         {&dc_restores_controller, NULL},
                                                         {&dc_snapshots_controller, NULL},
                                                         {0}};
static const struct sim_neighbour *const neighbours[] = {SIM_STORAGE, SIM_SNAPSHOTS, SIM_PODS,
                                                         &sim_agent, NULL};

#define SCENARIO(function, runs)                                                      \
    {                                                                                 \
        .name = #function, .controllers = controllers, .neighbours = neighbours,      \
        .run = function, .check = count_stops, .certificates = true, .max_runs = runs \
    }

static const struct sim_scenario scenarios[] = {
    SCENARIO(enlarge_until_the_backup_fits, 30),
    SCENARIO(enlarge_for_a_worker_pod, 8),
    SCENARIO(enlarge_for_a_pushed_backup, 1),
    SCENARIO(give_up_after_some_volumes, 1),
    SCENARIO(keep_the_size_of_an_ordinary_import, 1),
    SCENARIO(stay_within_the_quota, 3),
    SCENARIO(enlarge_the_volume_of_a_move, 8),
    SCENARIO(size_a_measured_move_before_the_stop, 1),
    SCENARIO(keep_the_size_that_the_user_chose, 1),
    SCENARIO(enlarge_a_snapshots_copy_and_its_restore, 3),
};

SIM_MAIN(scenarios)
