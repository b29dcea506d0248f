// SPDX-License-Identifier: Apache-2.0
/*
 * sim/test_moves.c - moves of a StatefulSet whose pod writes whenever it starts or stops.
 *
 * Most scenarios are generated: each incident happens at each stage of a move, while the controller
 * is down. Whether the move then succeeds or fails, the workload runs again on its last write.
 */
#include <string.h>

#include "base/num.h"
#include "base/text/text.h"
#include "claims/controller.h"
#include "restores/old_volumes.h"
#include "restores/restores.h"
#include "runtime/storage/kept_volume.h"
#include "sim/neighbours/agent.h"
#include "sim/neighbours/neighbours.h"
#include "sim/stops.h"
#include "snapshots/controller.h"
#include "workloads/run_state.h"

#define NS       "app"
#define CLAIM    "data-db-0"
#define UNTESTED "acceptedLosses: [UntestedStorage]"
#define LOSSY    "acceptedLosses: [MetadataNotPreserved]"
#define TARGET   "target: {kind: StatefulSet, name: db}, targetReadinessPolicy: StopTarget"

static const struct route {
    const char *class, *mode, *spec;
} routes[] = {
    {"fast", "Block", "storageClassName: late, move: {size: 2Gi}"},
    {"local", "Filesystem", "storageClassName: fast, move: {size: 512Mi}, " LOSSY},
    {"local", "Filesystem", "move: {nodeName: node-2}, " LOSSY},
};

static struct {
    const struct route *route;
    const char *last_write;
    unsigned stops;
    const json_t *move, *old;
} world;

static const json_t *get_claim(void)
{
    return sim_get(DC_KUBE_PVC, NS, CLAIM);
}

static const json_t *get_volume(void)
{
    return sim_get(DC_KUBE_PV, NULL, dc_json_str(get_claim(), "spec.volumeName"));
}

static const json_t *get_set(void)
{
    return sim_get(DC_KUBE_STATEFULSET, NS, "db");
}

static bool is_running(const json_t *pod)
{
    return dc_json_text_is(pod, "status.phase", "Running");
}

static void await_pod(void)
{
    sim_await(is_running(sim_get(DC_KUBE_POD, NS, "db-0")) &&
              !dc_json_is_deleting(sim_get(DC_KUBE_POD, NS, "db-0")));
}

/* Every pod finds the last write, and writes again when it starts and just before it ends. */
static void write_with_pods(const struct sim_change *change)
{
    const json_t *pod = change->after ? change->after : change->before;

    if (change->kind != DC_KUBE_POD || strcmp(sim_namespace(pod), NS) != 0 ||
        is_running(change->before) == is_running(change->after) || !get_claim())
        return;
    sim_require(strcmp(sim_content(get_claim()), world.last_write) == 0,
                "write lost: pod %s finds '%s' instead of '%s'", sim_name(pod),
                sim_content(get_claim()), world.last_write);
    world.stops += is_running(change->before);
    world.last_write = sim_text("%s+", world.last_write);
    sim_set_content(get_claim(), world.last_write);
}

static const char *format_claim_spec(void)
{
    return sim_text("{storageClassName: %s, volumeMode: %s, accessModes: [ReadWriteOnce], "
                    "resources: {requests: {storage: 1Gi}}}",
                    world.route->class, world.route->mode);
}

static void prepare_route(const struct route *route)
{
    world = (typeof(world)){.route = route, .last_write = ""};
    sim_allow_faults(false);
    sim_create("{kind: ValidatingAdmissionPolicyBinding, metadata: {name: " DC_WR_FENCE_POLICY
               "}}");
    sim_create_file("deploy/worker/podtemplate.yaml");
    sim_create("{kind: StorageClass, metadata: {name: local}, provisioner: " SIM_LOCAL_PATH
               ", volumeBindingMode: WaitForFirstConsumer}");
    sim_allow_stops(NS);
    sim_create("{kind: StatefulSet, metadata: {namespace: " NS
               ", name: db}, spec: {replicas: 1, persistentVolumeClaimRetentionPolicy: "
               "{whenScaled: Delete}, "
               "selector: {matchLabels: {app: db}}, template: {metadata: {labels: {app: db}}, "
               "spec: {containers: [{name: c, image: none}]}}, "
               "volumeClaimTemplates: [{metadata: {name: data}, spec: %s}]}}",
               format_claim_spec());
    await_pod();
    sim_settle();
    world.old = get_volume();
    sim_allow_faults(true);
}

static void prepare(size_t route)
{
    prepare_route(&routes[route]);
}

static void start(const char *spec)
{
    world.move = sim_create("{kind: WorkloadRestore, metadata: {namespace: " NS
                            ", name: m%zu}, spec: {" TARGET ", %s}}",
                            sim_count(DC_KUBE_WORKLOADRESTORE, NS), spec);
}

static const json_t *get_status(void)
{
    return json_object_get(sim_latest(world.move), "status");
}

static bool has_ended(void)
{
    return !sim_latest(world.move) ||
           (dc_json_at(get_status(), "phase") &&
            !dc_json_text_is(get_status(), "phase", "InProgress") &&
            !dc_json_at(sim_latest(world.move), "metadata.finalizers"));
}

static void await_end(const char *reason, const char *text)
{
    sim_await(has_ended());

    const json_t *condition = json_array_get(dc_json_at(get_status(), "conditions"), 0);
    sim_require(dc_json_text_is(condition, "reason", reason) &&
                    strstr(dc_json_str(condition, "message"), text),
                "it has ended with %s", sim_dump(condition));
    assert_null(strcasestr(dc_json_str(condition, "message"), "recreate"));
}

static void await_ready_workload(void)
{
    sim_await(dc_json_has_condition(sim_latest(world.move), "WorkloadReady"));
}

static void free_old_volumes(void)
{
    sim_each (undo, DC_KUBE_WORKLOADSNAPSHOT, NS)
        sim_delete(undo);
    sim_await(sim_count(DC_KUBE_PV, NULL) == 1 && sim_count(DC_KUBE_WORKLOADSNAPSHOT, NS) == 0);
}

static void finish(void)
{
    await_pod();
    sim_await_no_trace_of_stops(NS);
    assert_int_equal(dc_json_int(get_set(), "spec.replicas"), 1);
    assert_true(dc_json_text_is(get_set(), DC_WHEN_SCALED, "Delete"));
    free_old_volumes();
    assert_string_equal(sim_content(get_claim()), world.last_write);
    assert_false(dc_volume_is_retained(get_volume()));
}

/* --- Generated scenarios --- */

enum stage { provisioning, stopping, copying, copied, swapping };

static bool has_reached(enum stage stage)
{
    const bool reached[] = {
        [provisioning] = sim_count(DC_KUBE_PV, NULL) > 1,
        [stopping] = dc_json_bool(get_status(), "stopped"),
        [copying] = sim_running_fills() > 0,
        [copied] =
            dc_json_at(json_array_get(dc_json_at(get_status(), "volumes"), 0), "volumeName"),
        [swapping] = !get_claim(),
    };

    return reached[stage];
}

static json_t *make_job_pod(void)
{
    return sim_yaml("{kind: Pod, metadata: {namespace: " NS
                    ", name: job}, spec: {containers: [{name: c, image: none}], "
                    "volumes: [{name: d, persistentVolumeClaim: {claimName: " CLAIM "}}]}}");
}

/* It leaves no trace by the time that the controller is back. */
static void job_runs(void)
{
    const json_t *pod = sim_try_create(make_job_pod());

    sim_settle();
    if (pod)
        sim_delete(pod);
}

/* A GitOps tool replaces the StatefulSet, whose controller then tries to create the pod. */
static void workload_is_applied(void)
{
    sim_patch(get_set(), "{metadata: {annotations: null}, spec: {replicas: 1, "
                         "persistentVolumeClaimRetentionPolicy: {whenScaled: Delete}}}");
}

/* Release 0.6.0 has brought the move this far. */
static void decant_is_upgraded(void)
{
    sim_record_stop_as_released(world.move);
    sim_scale_recorded_workloads(world.move);
}

static void pvc_is_applied(void)
{
    if (!get_claim())
        sim_try_create(sim_yaml("{kind: PersistentVolumeClaim, metadata: {namespace: " NS
                                ", name: " CLAIM "}, spec: %s}",
                                format_claim_spec()));
}

static void move_is_deleted(void)
{
    sim_delete(world.move);
}

static void helpers_are_deleted(void)
{
    sim_each (claim, DC_KUBE_PVC, NS)
        if (dc_json_label(claim, DC_LABEL_TEMPORARY))
            sim_delete(claim);
    sim_each (undo, DC_KUBE_WORKLOADSNAPSHOT, NS)
        sim_delete(undo);
}

static void run_generated(size_t route, void (*incident)(void), enum stage stage)
{
    prepare(route % DC_LEN(routes));
    sim_allow_faults(false);
    start(world.route->spec);
    sim_await(has_reached(stage));
    sim_stop_controller();
    incident();
    sim_settle();
    sim_start_controller(NULL);
    sim_allow_faults(true);
    sim_await(has_ended());
    if (incident != move_is_deleted && incident != helpers_are_deleted)
        await_end("Complete", "moved");
    finish();
}

/* The route changes with both the stage and the incident's number. */
#define EACH_STOPPED_STAGE(X, n, incident) \
    X(n, incident, stopping)               \
    X(n, incident, copying) X(n, incident, copied) X(n, incident, swapping)
#define EACH_STAGE(X, n, incident) \
    X(n, incident, provisioning) EACH_STOPPED_STAGE(X, n, incident)
#define EACH_COMBINATION(X)                      \
    EACH_STAGE(X, 0, job_runs)                   \
    EACH_STAGE(X, 1, workload_is_applied)        \
    EACH_STOPPED_STAGE(X, 2, decant_is_upgraded) \
    EACH_STAGE(X, 2, move_is_deleted)            \
    EACH_STAGE(X, 3, helpers_are_deleted) X(0, pvc_is_applied, swapping)
#define DEFINE(n, incident, stage)                     \
    static void incident##_when_##stage(void)          \
    {                                                  \
        run_generated((n) + (stage), incident, stage); \
    }

EACH_COMBINATION(DEFINE)

/* --- Other scenarios --- */

static void move_with_one_stop(void)
{
    prepare(0);
    start(world.route->spec);
    /* Nothing waits for a timer until the copy is reported to be prepared. */
    const uint64_t begun_ms = sim_now();
    sim_await(sim_count(DC_KUBE_POPULATION, NS) > 0 || has_ended());
    sim_require_if_calm(sim_now() - begun_ms < SIM_SECOND / 2);
    await_end("Complete", "moved");
    assert_true(dc_json_text_is(get_claim(), "spec.storageClassName", "late"));
    assert_int_equal(dc_json_quantity(get_volume(), "spec.capacity.storage"), 2 * DC_GIB);
    assert_non_null(strstr(dc_json_annotation(get_volume(), "protection.decant.dev/lineage"),
                           sim_uid(world.old)));
    assert_int_equal(world.stops, 1);
    assert_null(dc_json_at(get_status(), "warning"));
    finish();
}

#define BY_WORKER "storageClassName: fast, move: {size: 512Mi}"

static void refuse_to_drop_attributes_that_pods_cannot_see(void)
{
    prepare(1);
    start(BY_WORKER);
    await_end("LossNotAccepted", "trusted.*");
    assert_true(dc_ends_with(
        dc_json_str(json_array_get(dc_json_at(get_status(), "conditions"), 0), "message"),
        ": kubectl decant move statefulset/db --storage-class fast --size 512Mi --stop "
        "--accept-loss MetadataNotPreserved -n " NS));
    assert_int_equal(world.stops, 0);
    start(world.route->spec);
    await_end("Complete", "");
    finish();
}

static const struct route by_agent = {"late", "Filesystem", "storageClassName: fast, move: {}"};

static void move_files_with_an_agent(void)
{
    prepare_route(&by_agent);
    start(world.route->spec);
    await_end("Complete", "");
    finish();
}

static void refuse_when_a_pod_takes_over_the_copy(void)
{
    prepare_route(&by_agent);
    sim_allow_faults(false);
    start(world.route->spec);
    sim_await(has_reached(stopping));
    sim_stop_controller();
    sim_patch(sim_get(DC_KUBE_STORAGECLASS, NULL, "fast"),
              "{metadata: {annotations: {populator.cdi.kubevirt.io/fill-mode: worker}}}");
    sim_each (claim, DC_KUBE_PVC, "decant-volumes")
        sim_delete(claim);
    sim_start_controller(NULL);
    sim_allow_faults(true);
    await_end("LossNotAccepted", "trusted.*");
    finish();
    assert_string_equal(sim_uid(get_volume()), sim_uid(world.old));
}

static void finish_a_move_of_an_earlier_release(void)
{
    prepare(1);
    sim_allow_faults(false);
    start(BY_WORKER);
    sim_await(dc_json_at(get_status(), "phase"));
    sim_stop_controller();
    sim_patch_status(world.move, "{refusesLosses: null}");
    sim_start_controller(NULL);
    await_end("Complete", "");
    finish();
}

static void recreate_set(const char *class)
{
    json_t *spec = sim_keep(json_deep_copy(json_object_get(get_set(), "spec")));

    sim_put(json_array_get(json_object_get(spec, "volumeClaimTemplates"), 0),
            "spec.storageClassName", json_string(class));
    sim_delete(get_set());
    sim_await(!get_set() && sim_count(DC_KUBE_POD, NS) == 0);
    sim_create("{kind: StatefulSet, metadata: {namespace: " NS ", name: db}, spec: %s}",
               sim_dump(spec));
    await_pod();
    sim_settle();
}

/* The annotation is all that the admission policies look at. */
static void protect_the_pvc_until_its_template_matches(void)
{
    static const struct route route = {"fast", "Block", "storageClassName: late, move: {}"};

    prepare_route(&route);
    start(route.spec);
    await_end("Complete", "");
    await_ready_workload();
    finish();
    sim_run_for(SIM_MINUTE);
    recreate_set("fast");
    assert_true(dc_wr_has_moved_field(get_claim(), "spec.storageClassName"));
    recreate_set("late");
    sim_await(!dc_json_annotation(get_claim(), DC_WR_ANNOTATION_MOVED));
}

static void pass_a_year(void)
{
    sim_shift_wall_clock((int64_t)(365 * SIM_DAY));
    sim_run_for(11 * SIM_MINUTE);
}

/* I26. An operator adopts the PVC while the new volume is being provisioned. */
static void keep_a_new_owner(void)
{
    prepare(0);

    const json_t *owner =
        sim_create("{kind: ConfigMap, metadata: {namespace: " NS ", name: pg}}");
    start(world.route->spec);
    sim_await(dc_json_at(get_status(), "phase"));
    sim_patch(get_claim(),
              "{metadata: {ownerReferences: [{apiVersion: v1, kind: ConfigMap, name: pg, "
              "uid: '%s'}]}}",
              dc_uid(owner));
    await_end("Complete", "");
    assert_non_null(dc_find_owner(get_claim(), "ConfigMap"));
    finish();
}

static void undo_after_a_year(void)
{
    prepare(2);
    sim_allow_faults(false);
    start(world.route->spec);
    await_end("Complete", "");
    await_pod();
    assert_string_equal(dc_json_str(sim_get(DC_KUBE_POD, NS, "db-0"), "spec.nodeName"),
                        "node-2");
    pass_a_year();
    sim_patch(get_set(), "{spec: {template: {metadata: {labels: {version: later}}}}}");

    const json_t *moved = get_volume();
    assert_non_null(dc_json_label(sim_latest(world.old), DC_LABEL_NO_BACKUP));
    assert_null(dc_json_label(moved, DC_LABEL_NO_BACKUP));
    sim_allow_faults(true);
    start(sim_text("snapshotName: %s", dc_json_str(get_status(), "undo.snapshotName")));
    sim_await(dc_json_bool(get_status(), "replacing"));
    world.last_write = sim_content(world.old);
    await_end("Complete", "");
    assert_true(dc_json_is_same_object(get_volume(), world.old));
    assert_non_null(dc_json_at(get_set(), "spec.template.metadata.labels.version"));
    pass_a_year();
    assert_non_null(dc_json_label(sim_latest(moved), DC_LABEL_NO_BACKUP));
    assert_null(dc_json_label(get_volume(), DC_LABEL_NO_BACKUP));
    finish();
}

/* The replaced PV has a history of its own, as it does after a restore from a backup. */
static void record_an_undo_as_the_users_choice(void)
{
    prepare(0);
    start(world.route->spec);
    await_end("Complete", "");
    await_ready_workload();
    sim_patch(get_volume(),
              "{metadata: {annotations: {protection.decant.dev/lineage: line=other}}}");
    start(sim_text("snapshotName: %s", dc_json_str(get_status(), "undo.snapshotName")));
    sim_await(dc_json_bool(get_status(), "replacing"));
    world.last_write = sim_content(world.old);
    await_end("Complete", "");
    assert_string_equal(dc_json_annotation(get_volume(), "protection.decant.dev/lineage"),
                        sim_text("line=%s replaced=other", sim_uid(world.old)));
    finish();
}

static void restore_a_snapshot_from_before_the_move(void)
{
    static const struct route shrink = {
        "late", "Filesystem",
        "storageClassName: local, move: {size: 512Mi, nodeName: node-2}, " LOSSY};

    prepare_route(&shrink);
    const char *taken = world.last_write;
    const json_t *snapshot = sim_create(
        "{kind: WorkloadSnapshot, metadata: {namespace: " NS
        ", name: before}, spec: {source: {kind: StatefulSet, name: db}, " UNTESTED "}}");
    sim_await(dc_json_has_condition(sim_latest(snapshot), "Ready"));
    start(shrink.spec);
    await_end("Complete", "");
    await_pod();
    await_ready_workload();
    start("snapshotName: before");
    sim_await(dc_json_at(get_status(), "warning"));
    assert_int_equal(world.stops, 1);
    sim_await(dc_json_bool(get_status(), "replacing"));
    world.last_write = taken;
    await_end("Complete", "a volume of 1");
    assert_true(dc_json_text_is(get_claim(), "spec.storageClassName", "local"));
    assert_true(dc_json_text_is(get_claim(), "spec.resources.requests.storage", "512Mi"));
    finish();
    assert_string_equal(dc_json_str(sim_get(DC_KUBE_POD, NS, "db-0"), "spec.nodeName"),
                        "node-2");
}

/* Creates the WorkloadRestore "git", after deleting an earlier one as a GitOps tool would. */
static void reapply(const char *spec)
{
    if (sim_get(DC_KUBE_WORKLOADRESTORE, NS, "git"))
        sim_delete(sim_get(DC_KUBE_WORKLOADRESTORE, NS, "git"));
    sim_run_for(SIM_MINUTE);
    world.move = sim_create("{kind: WorkloadRestore, metadata: {namespace: " NS
                            ", name: git}, spec: {" TARGET ", %s}}",
                            spec);
}

static void await_rollback(const char *content)
{
    sim_await(dc_json_bool(get_status(), "replacing"));
    world.last_write = content;
    await_end("Complete", "");
    await_ready_workload();
}

/* I24 */
static void run_each_manifest_once(void)
{
    prepare(0);
    const char *taken = world.last_write, *restore = "snapshotName: before";
    const json_t *snapshot = sim_create(
        "{kind: WorkloadSnapshot, metadata: {namespace: " NS
        ", name: before}, spec: {source: {kind: StatefulSet, name: db}, " UNTESTED "}}");
    sim_await(dc_json_has_condition(sim_latest(snapshot), "Ready"));
    reapply(restore);
    await_rollback(taken);
    reapply(sim_text("snapshotName: %s", dc_json_str(get_status(), "undo.snapshotName")));
    await_rollback(sim_content(world.old));
    reapply(restore);
    await_rollback(taken);

    reapply(world.route->spec);
    await_end("Complete", "moved");
    reapply(world.route->spec);
    await_end("AlreadyRestored", "another name");
    reapply(restore);
    await_end("AlreadyRestored", sim_uid(get_claim()));

    restore = sim_text("%s, replaceClaimUIDs: ['%s']", restore, sim_uid(get_claim()));
    reapply(restore);
    await_rollback(taken);
    reapply(restore);
    await_end("AlreadyRestored", "--again");
    assert_int_equal(world.stops, 5);
}

static const json_t *create_pool(const char *name)
{
    return sim_create("{kind: StorageClass, metadata: {name: %s}, provisioner: " SIM_DRIVER
                      ", parameters: {pool: %s}}",
                      name, name);
}

static void report_the_deleted_class_of_a_snapshot(void)
{
    static const struct route leave = {"retired", "Block", "storageClassName: fast, move: {}"};
    const json_t *class = create_pool("retired");

    create_pool("other");
    prepare_route(&leave);
    const char *taken = world.last_write;
    const json_t *snapshot = sim_create(
        "{kind: WorkloadSnapshot, metadata: {namespace: " NS
        ", name: before}, spec: {source: {kind: StatefulSet, name: db}, " UNTESTED "}}");
    sim_await(dc_json_has_condition(sim_latest(snapshot), "Ready"));
    start(leave.spec);
    await_end("Complete", "");
    await_ready_workload();
    sim_delete(class);
    start("snapshotName: before");
    sim_within(70 * SIM_SECOND, dc_json_text_is(get_status(), "phase", "Failed"));
    await_end("CopyFailed", "StorageClass retired, which does not exist");
    assert_int_equal(world.stops, 1);

    create_pool("retired");
    start("snapshotName: before");
    sim_within(45 * SIM_SECOND, dc_json_bool(get_status(), "replacing"));
    world.last_write = taken;
    await_end("Complete", "");
    finish();
}

/* An administrator's hostPath PV is not covered by the admission rule for provisioned ones. */
static void leave_a_static_volume(void)
{
    prepare(1);
    sim_patch(world.old,
              "{metadata: {annotations: null}, spec: {persistentVolumeReclaimPolicy: Retain}}");
    start(world.route->spec);
    await_end("Complete", "");
    await_pod();
    sim_delete(sim_get(SIM_ROLEBINDING, NS, "restores"));
    sim_delete(sim_next(DC_KUBE_WORKLOADSNAPSHOT, NS, NULL));
    sim_await(sim_count(DC_KUBE_WORKLOADSNAPSHOT, NS) == 0);
    assert_true(dc_volume_is_retained(sim_latest(world.old)));
}

/* The new PV shows its own reclaim policy, so an administrator's change takes effect. */
static void respect_a_later_retain(void)
{
    prepare(0);
    start(world.route->spec);
    await_end("Complete", "");
    await_pod();
    assert_false(dc_volume_is_retained(get_volume()));
    sim_patch(get_volume(), "{spec: {persistentVolumeReclaimPolicy: Retain}}");
    free_old_volumes();
    sim_delete(get_set());
    sim_delete(get_claim());
    sim_settle();
    assert_int_equal(sim_copies(world.last_write), 1);
}

static void await_copy_and_stop_controller(void)
{
    prepare(0);
    sim_allow_faults(false);
    start(world.route->spec);
    sim_await(has_reached(copied));
    sim_stop_controller();
}

static void run_uninstall_hook(void)
{
    static const char *const args[] = {"--release-claims", NULL};

    sim_stop_controller();
    sim_start_controller(args);
    sim_await(!sim_runtime());
}

static const json_t *move_and_get_undo_snapshot(void)
{
    prepare(0);
    sim_allow_faults(false);
    start(world.route->spec);
    await_end("Complete", "");
    await_pod();
    return sim_get(DC_KUBE_WORKLOADSNAPSHOT, NS,
                   dc_json_str(get_status(), "undo.snapshotName"));
}

static void uninstall_and_reinstall(void)
{
    const json_t *undo = move_and_get_undo_snapshot();

    run_uninstall_hook();
    assert_false(sim_has_finalizer(sim_latest(undo), DC_WR_UNDO_FINALIZER));
    assert_true(dc_volume_is_retained(sim_latest(world.old)));
    sim_start_controller(NULL);
    sim_await(sim_has_finalizer(sim_latest(undo), DC_WR_UNDO_FINALIZER));
    finish();
}

/* The hook succeeds only after it has removed the finalizer. */
static void refuse_to_uninstall_during_a_move(void)
{
    const json_t *undo = move_and_get_undo_snapshot();

    await_ready_workload();
    start("move: {size: 3Gi}");
    sim_await(has_reached(copying));
    run_uninstall_hook();
    assert_true(sim_has_finalizer(sim_latest(undo), DC_WR_UNDO_FINALIZER));
    sim_start_controller(NULL);
    await_end("Complete", "");
    finish();
}

static void fail_if_a_pod_gets_past_the_fence(void)
{
    await_copy_and_stop_controller();
    sim_create_json(make_job_pod());
    sim_settle();
    sim_start_controller(NULL);
    await_end("CopyFailed", "a pod has used it");
    finish();
}

static void fail_if_the_node_is_lost(void)
{
    await_copy_and_stop_controller();

    const json_t *node =
        sim_get(DC_KUBE_NODE, NULL,
                json_string_value(json_array_get(dc_json_at(get_status(), "sourceNodes"), 0)));
    sim_patch(node,
              "{spec: {taints: [{key: node.kubernetes.io/unreachable, effect: NoSchedule}]}}");
    sim_start_controller(NULL);
    await_end("NodeNotReady", sim_name(node));
    sim_patch(node, "{spec: {taints: null}}");
    finish();
}

static void keep_running_if_no_volume_is_provisioned(void)
{
    prepare(0);
    sim_pause(&sim_provisioner, true);
    start(world.route->spec);
    sim_within(16 * SIM_MINUTE, dc_json_text_is(get_status(), "phase", "Failed"));
    await_end("CopyFailed", "to provision a volume");
    assert_int_equal(world.stops, 0);
    sim_pause(&sim_provisioner, false);
    finish();
}

static void keep_running_during_slow_provisioning(void)
{
    prepare(1);
    sim_delay_provisioner(4 * SIM_MINUTE, 0);
    start(world.route->spec);
    sim_run_for(2 * SIM_MINUTE);
    assert_int_equal(world.stops, 0);
    sim_delete(sim_get(DC_KUBE_POD, NS, "db-0"));
    await_pod();
    assert_true(dc_json_is_same_object(get_volume(), world.old));
    await_end("Complete", "moved");
    finish();
}

static void keep_running_if_the_volume_is_unreachable(void)
{
    prepare(0);
    sim_create("{kind: StorageClass, metadata: {name: far}, provisioner: " SIM_DRIVER
               ", parameters: {defaultNode: node-9}}");
    start("storageClassName: far, move: {}");
    await_end("CopyFailed", "where its pod cannot use it");
    assert_int_equal(world.stops, 0);
    finish();
}

/* Without the fence, a Job could write unnoticed after the copy. */
static void copy_an_unused_pvc_only_behind_the_fence(void)
{
    prepare(0);
    sim_patch(
        get_set(),
        "{spec: {replicas: 0, persistentVolumeClaimRetentionPolicy: {whenScaled: Retain}}}");
    sim_settle();
    start(world.route->spec);
    sim_await(has_reached(copying));
    assert_true(dc_json_bool(get_status(), "fenced"));
    await_end("Complete", "moved");
    workload_is_applied();
    finish();
}

static void restart_if_a_pod_does_not_end(void)
{
    prepare(0);
    sim_pause(&sim_kubelet, true);
    start(world.route->spec);
    await_end("SourceInUse", "db-0");
    sim_pause(&sim_kubelet, false);
    finish();
}

static bool enforce_quota(const struct sim_request *request, struct sim_reply *ret)
{
    if (request->dry_run ||
        dc_json_quantity(request->body, "spec.resources.requests.storage") < 9 * DC_GIB)
        return false;
    *ret = sim_refusal(403, "Forbidden", "exceeded quota");
    return true;
}

static void refuse_before_the_stop(void)
{
    prepare(1);
    start("move: {size: 9Gi}");
    await_end("Refused", "exceeded quota");
    sim_create("{kind: StorageClass, metadata: {name: shared}, provisioner: " SIM_DRIVER
               ", parameters: {subDir: all}}");
    start("storageClassName: shared, move: {}");
    await_end("CopyFailed", "subDir");
    sim_delete(sim_get(DC_KUBE_ADMISSIONBINDING, NULL, DC_WR_FENCE_POLICY));
    start(world.route->spec);
    await_end("CannotMove", DC_WR_FENCE_POLICY);
    assert_int_equal(world.stops, 0);
    finish();
}

static struct dc_claims_settings claims = {
    .agents.direct_drivers = {.item = {SIM_DRIVER}, .n = 1}, .token_s = 3600};
static const struct dc_controller_entry controllers[] = {{&dc_claims_controller, &claims},
                                                         {&dc_restores_controller, NULL},
                                                         {&dc_snapshots_controller, NULL},
                                                         {&dc_uninstall_controller, NULL},
                                                         {0}};
static const struct sim_neighbour *const neighbours[] = {
    SIM_STORAGE, SIM_SNAPSHOTS, SIM_PODS, &sim_agent, &sim_stop_observer, NULL};

#define SCENARIO(function, ...)                                                      \
    {                                                                                \
        .name = #function, .controllers = controllers, .neighbours = neighbours,     \
        .run = function, .check = write_with_pods, .certificates = true, __VA_ARGS__ \
    }
#define LIST(n, incident, stage) SCENARIO(incident##_when_##stage, .max_runs = 3),

static const struct sim_scenario scenarios[] = {
    SCENARIO(move_with_one_stop, .max_runs = 30),
    SCENARIO(refuse_to_drop_attributes_that_pods_cannot_see, .max_runs = 3),
    SCENARIO(move_files_with_an_agent, .max_runs = 1),
    SCENARIO(refuse_when_a_pod_takes_over_the_copy, .max_runs = 3),
    SCENARIO(finish_a_move_of_an_earlier_release, .max_runs = 1),
    SCENARIO(protect_the_pvc_until_its_template_matches, .max_runs = 3),
    SCENARIO(keep_a_new_owner, .max_runs = 8),
    SCENARIO(undo_after_a_year, .max_runs = 6),
    SCENARIO(record_an_undo_as_the_users_choice, .max_runs = 1),
    SCENARIO(restore_a_snapshot_from_before_the_move, .max_runs = 3),
    SCENARIO(run_each_manifest_once, .max_runs = 3),
    SCENARIO(report_the_deleted_class_of_a_snapshot, .max_runs = 1),
    SCENARIO(leave_a_static_volume, .max_runs = 1),
    SCENARIO(restart_if_a_pod_does_not_end, .max_runs = 1),
    SCENARIO(respect_a_later_retain, .max_runs = 1),
    SCENARIO(uninstall_and_reinstall, .max_runs = 1),
    SCENARIO(refuse_to_uninstall_during_a_move, .max_runs = 1, .allows = SIM_EXIT),
    SCENARIO(fail_if_a_pod_gets_past_the_fence, .max_runs = 1),
    SCENARIO(fail_if_the_node_is_lost, .max_runs = 1),
    SCENARIO(keep_running_if_no_volume_is_provisioned, .max_runs = 1),
    SCENARIO(keep_running_during_slow_provisioning, .max_runs = 12),
    SCENARIO(keep_running_if_the_volume_is_unreachable, .max_runs = 1),
    SCENARIO(copy_an_unused_pvc_only_behind_the_fence, .max_runs = 3),
    SCENARIO(refuse_before_the_stop, .max_runs = 1, .serve = enforce_quota,
             .allows = SIM_FORBIDDEN),
    EACH_COMBINATION(LIST)};

SIM_MAIN(scenarios)
