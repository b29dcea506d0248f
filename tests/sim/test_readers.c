// SPDX-License-Identifier: Apache-2.0
/*
 * sim/test_readers.c - clones, moves and stopped copies through a reader pod, on storage that has
 * no direct mode, duplicate PVs or snapshots. Scenarios are named OPERATION.VARIANT.
 */
#include <stdio.h>

#include "base/err.h"
#include "base/num.h"
#include "base/text/text.h"
#include "claims/controller.h"
#include "restores/restores.h"
#include "runtime/cdi_names.h"
#include "runtime/storage/traits.h"
#include "sim/claims_world.h"
#include "sim/core/generated.h"
#include "sim/neighbours/readers.h"
#include "sim/stops.h"
#include "snapshots/controller.h"

#define NS   "app"
#define DATA "orders"
#define PVC  "PersistentVolumeClaim"

static const struct variant {
    const char *name, *mode, *access_mode;
    enum sim_reader_obstacle obstacle;
    const char *remedy;
} variants[] = {
    {"files", "Filesystem", "ReadWriteOnce", SIM_READERS_RUN, NULL},
    {"block", "Block", "ReadWriteOnce", SIM_READERS_RUN, NULL},
    {"one-pod", "Filesystem", "ReadWriteOncePod", SIM_READERS_RUN, NULL},
    {"restricted", "Filesystem", "ReadWriteOnce", SIM_READERS_REFUSED, "pod-security"},
    {"no-image", "Block", "ReadWriteOnce", SIM_READERS_LACK_IMAGE, "pull Secret"},
    {"isolated", "Filesystem", "ReadWriteOnce", SIM_READERS_UNREACHABLE, "NetworkPolicy"},
};
enum { FILES = 1, BLOCK = 2, ONE_POD = 4, RUNS = 7, RESTRICTED = 8, OBSTRUCTED = 7 * 8 };

static struct {
    const struct variant *variant;
    void (*run)(void);
} current;

static struct {
    const json_t *class, *claim, *volume;
    const char *content;
    unsigned stops, readers, root_readers, attempts, duplicates;
    uint64_t detach_ms;
} world;

/* --- The attach/detach controller, which detaches a while after the last pod --- */

static const char *find_node_of_source(void)
{
    sim_each (pod, DC_KUBE_POD, NS)
        if (dc_json_str(pod, "spec.nodeName") &&
            dc_json_find(dc_json_at(pod, "spec.volumes"), "persistentVolumeClaim.claimName",
                         "data") &&
            sim_latest(world.claim))
            return dc_json_str(pod, "spec.nodeName");
    return NULL;
}

static const struct sim_neighbour detacher;

static void attach_for_pods(void)
{
    const json_t *attachment = sim_get(DC_KUBE_VOLUMEATTACHMENT, NULL, "csi-1");
    const char *node = world.volume ? find_node_of_source() : NULL;

    if (node) {
        world.detach_ms = 0;
        if (!attachment)
            sim_create("{kind: VolumeAttachment, metadata: {name: csi-1}, spec: "
                       "{attacher: " SIM_DRIVER
                       ", nodeName: %s, source: {persistentVolumeName: %s}}}",
                       node, sim_name(world.volume));
    } else if (attachment && world.detach_ms == 0) {
        world.detach_ms = sim_now() + 5 * SIM_SECOND;
        sim_wake(&detacher, 5 * SIM_SECOND);
    } else if (attachment && sim_now() >= world.detach_ms) {
        sim_delete(attachment);
    }
}

static void reset_world(void)
{
    world = (typeof(world)){.content = DATA};
}

static const struct sim_neighbour detacher = {
    .name = "detacher", .act = attach_for_pods, .begin = reset_world};

/* --- Invariants --- */

static bool is_root(const json_t *pod)
{
    return dc_json_int(pod, "spec.securityContext.runAsUser") == 0;
}

static void check_rebind(const json_t *before, const json_t *after)
{
    if (dc_json_text_is(before, "spec.claimRef.namespace", HIDDEN) &&
        !sim_equal(before, after, "spec.claimRef.namespace"))
        sim_require(
            !sim_get(DC_KUBE_POD, NS,
                     sim_text("decant-reader-%s", dc_json_str(before, "spec.claimRef.uid"))),
            "I4: %s is bound before its reader pod is gone", sim_name(before));
}

static void check(const struct sim_change *change)
{
    const json_t *created = change->before ? NULL : change->after;

    if (change->kind == DC_KUBE_PV && change->before && change->after)
        check_rebind(change->before, change->after);
    world.stops += sim_stops_pod(change) && strcmp(sim_name(change->before), "db-0") == 0;
    if (change->kind == DC_KUBE_POD && sim_is_reader(created) && sim_get_read_volume(created)) {
        world.readers++;
        world.root_readers += is_root(created);
    }
    world.attempts += dc_json_label(created, DC_LABEL_CLAIM_UID) &&
                      change->kind == DC_KUBE_PVC &&
                      dc_json_annotation(created, DC_ANNOTATION_ATTEMPT);
    world.duplicates +=
        dc_annotation_equals(created, DC_ANNOTATION_DUPLICATE_PV_OF, dc_name(world.volume));
}

static const Decant__V1alpha1__StartFillRequest *get_start_request(const struct sim_call *call)
{
    return strcmp(call->method, "StartFill") == 0 ? (const void *)call->request : NULL;
}

static void check_device_nodes(const struct sim_call *call)
{
    const Decant__V1alpha1__StartFillRequest *request = get_start_request(call);

    if (!request || !request->device_nodes)
        return;
    const json_t *reader = sim_get(DC_KUBE_POD, NS, request->source->remote->name);

    sim_require(is_root(reader), "a reader that is not root may send device nodes");
}

/* --- Steps --- */

static const json_t *start_clone_in(const char *ns, const char *name, const char *mode)
{
    const json_t *clone =
        sim_create("{kind: Clone, metadata: {namespace: %s, name: %s}, spec: {source: "
                   "{kind: " PVC ", namespace: " NS ", name: data}}}",
                   ns, name);

    return create_claim(
        name, clone, sim_text("volumeMode: %s, resources: {requests: {storage: 2Gi}}", mode));
}

static const json_t *start_clone(const char *name)
{
    return start_clone_in(NS, name, current.variant->mode);
}

static const json_t *start_copying(void)
{
    const json_t *claim = start_clone("copy");

    sim_await(is_filling(claim));
    return claim;
}

static bool says(const json_t *object, const char *text)
{
    return strstr(sim_dump(dc_json_at(sim_latest(object), "status")), text) != NULL;
}

static bool has_phase(const json_t *object, const char *phase)
{
    return dc_json_text_is(sim_latest(object), "status.phase", phase);
}

/* `value` is YAML. With null, the storage is untested. */
static void declare_duplicates(const char *value)
{
    const char *patch =
        sim_text("{metadata: {annotations: {" DC_ANNOTATION_SAFE_DUPLICATES ": %s}}}", value);

    sim_patch(world.class, "%s", patch);
    sim_patch(sim_get(DC_KUBE_CSIDRIVER, NULL, SIM_DRIVER), "%s", patch);
}

static void write_source(void)
{
    world.content = "later " DATA;
    sim_set_content(world.claim, world.content);
}

static void start_workload(void)
{
    sim_allow_stops(NS);
    sim_create("{kind: StatefulSet, metadata: {namespace: " NS
               ", name: db}, spec: {replicas: 1, selector: {matchLabels: {app: db}}, template: "
               "{metadata: {labels: {app: db}}, spec: {containers: [{name: c, image: none}], "
               "volumes: [{name: data, persistentVolumeClaim: {claimName: data}}]}}}}");
    sim_await(has_phase(sim_get(DC_KUBE_POD, NS, "db-0"), "Running"));
}

static const json_t *start_move(void)
{
    return sim_create("{kind: WorkloadRestore, metadata: {namespace: " NS
                      ", name: move}, spec: {target: {apiGroup: apps, kind: StatefulSet, name: "
                      "db}, targetReadinessPolicy: StopTarget, storageClassName: late, "
                      "acceptedLosses: [MetadataNotPreserved], move: {nodeName: node-2}}}");
}

static const json_t *start_snapshot(const char *class, const char *more)
{
    return sim_create("{kind: WorkloadSnapshot, metadata: {namespace: " NS
                      ", name: db}, spec: {source: {apiGroup: apps, kind: StatefulSet, name: "
                      "db}, copy: {consistency: Stop, storageClassName: %s}, %s}}",
                      class, more);
}

/* The workload writes until it stops. A refused operation must not have stopped it. */
static void await_stopping_operation(const json_t *operation)
{
    const char *remedy = current.variant->remedy;

    if (!remedy) {
        sim_await(world.stops > 0);
        write_source();
    }
    sim_await(has_phase(operation, "Failed") || has_phase(operation, "Succeeded"));
    sim_require(remedy ? has_phase(operation, "Failed") && says(operation, remedy)
                       : has_phase(operation, "Succeeded"),
                "the result is %s", sim_dump(dc_json_at(sim_latest(operation), "status")));
    assert_int_equal(world.stops == 0, remedy != NULL);
    assert_int_equal(world.readers, world.root_readers);
    sim_await(has_phase(sim_get(DC_KUBE_POD, NS, "db-0"), "Running"));
}

/* --- Clones --- */

static void clone_pvc(void)
{
    await_filled(start_clone("copy"), DATA);
    sim_require_if_calm(world.readers == 1 && world.attempts == 1);
}

static void clone_to_other_volume_mode(void)
{
    const bool is_block = strcmp(current.variant->mode, "Block") == 0;

    await_filled(start_clone_in(NS, "copy", is_block ? "Filesystem" : "Block"), DATA);
}

static void clone_twice_at_once(void)
{
    const json_t *first = start_copying(), *second = start_clone("second");

    await_filled(first, DATA);
    await_filled(second, DATA);
    sim_require_if_calm(world.attempts == 2);
}

static void continue_when_unblocked(void)
{
    const json_t *claim = start_clone("copy");

    sim_await(is_waiting_for(claim, "ReaderBlocked") && sim_events(claim, "ReaderBlocked") > 0);
    assert_true(says(population_of(claim), current.variant->remedy));
    sim_await(sim_count(DC_KUBE_POD, HIDDEN) == 0);
    sim_run_for(10 * SIM_MINUTE);
    sim_obstruct_readers(NS, SIM_READERS_RUN);
    await_filled(claim, DATA);
    sim_require_if_calm(world.attempts == 1);
}

static void leave_blocked_reader_for_declared_route(void)
{
    const json_t *claim = start_clone("copy");

    sim_await(is_waiting_for(claim, "ReaderBlocked"));
    declare_duplicates("'true'");
    await_filled(claim, DATA);
    world.duplicates = 0;
}

static void report_reader_that_denies_workers(void)
{
    sim_obstruct_readers(NS, SIM_READERS_DENY_WORKERS);
    const json_t *claim = start_clone("copy");

    sim_await(is_waiting_for(claim, "ReaderBlocked"));
    assert_true(says(population_of(claim), "NetworkPolicy"));
    sim_obstruct_readers(NS, SIM_READERS_RUN);
    await_filled(claim, DATA);
}

static void hide_the_cause_from_another_namespace(void)
{
    sim_create("{kind: ReferenceGrant, metadata: {namespace: " NS
               ", name: other}, spec: {from: [{group: '', kind: " PVC
               ", namespace: other}], to: [{group: '', kind: " PVC "}]}}");
    const json_t *claim = start_clone_in("other", "copy", current.variant->mode);

    sim_await(is_waiting_for(claim, "ReaderBlocked"));
    assert_false(says(population_of(claim), current.variant->remedy));
    sim_require_if_calm(sim_events(world.claim, "ReaderBlocked") > 0);
    sim_obstruct_readers(NS, SIM_READERS_RUN);
    await_filled(claim, DATA);
}

static void retry_as_root(void)
{
    sim_patch(world.claim,
              "{metadata: {annotations: {" DC_ANNOTATION_CDI_CONTENT ": kubevirt}}}");
    sim_add_private_file(world.claim);
    await_filled(start_clone("copy"), DATA);
    sim_require_if_calm(world.readers == 2 && world.root_readers == 1 && world.attempts == 1);
}

static bool demand_replay(struct sim_call *call)
{
    const json_t *source =
        dc_json_find(dc_json_at(sim_find_reader(NS), "spec.volumes"), "name", "decant-source");

    if (!get_start_request(call) || !dc_json_bool(source, "persistentVolumeClaim.readOnly"))
        return false;
    (void)dc_fail(&call->err, DC_NOT_REPLAYED, 0, "the journal was not replayed");
    return true;
}

static void replay_journal(void)
{
    sim_serve_calls(demand_replay);
    await_filled(start_clone("copy"), DATA);
}

/* --- Interruptions --- */

static void replace_lost_reader(void)
{
    const json_t *claim = start_copying();

    sim_delete(sim_find_reader(NS));
    await_filled(claim, DATA);
    sim_require_if_calm(world.readers == 2 && world.attempts == 1);
}

/* Version 0.6 must take the writer for a worker pod, and must not find the source's PV. */
static void record_route_for_rollback(void)
{
    const json_t *claim = start_copying(), *temporary = hidden_claim_of(claim);
    const json_t *source = sim_yaml("%s", dc_json_annotation(temporary, DC_ANNOTATION_SOURCE));

    assert_true(dc_starts_with(dc_json_annotation(temporary, DC_PREFIX "route"),
                               "provisioned/worker/"));
    assert_string_equal(dc_json_annotation(temporary, DC_ANNOTATION_MODE), "worker");
    assert_string_equal(dc_json_str(source, "clone.volume"),
                        sim_text("reader:%s", sim_name(world.volume)));
    await_filled(claim, DATA);
}

static void replace_lost_worker(void)
{
    const json_t *claim = start_copying();

    sim_delete(sim_next(DC_KUBE_POD, HIDDEN, NULL));
    await_filled(claim, DATA);
    sim_require_if_calm(world.readers == 1 && world.attempts == 1);
}

static void yield_to_pod(void)
{
    const json_t *claim = start_copying();

    sim_allow_faults(false);
    const json_t *pod = create_user("user", world.claim, NULL);

    sim_within(2 * SIM_SECOND, has_phase(pod, "Running") && !sim_find_reader(NS));
    sim_allow_faults(true);
    sim_run_for(SIM_MINUTE);
    if (is_bound(claim)) { /* A stale cache has let the copy finish first. */
        sim_require_if_calm(false);
        return;
    }
    write_source();
    sim_delete(pod);
    await_filled(claim, world.content);
}

static void release_deleted_source(void)
{
    start_copying();
    sim_delete(world.claim);
    sim_within(2 * SIM_SECOND, !sim_latest(world.claim));
}

static void delete_target(void)
{
    const json_t *claim = start_copying();

    sim_delete(claim);
    sim_await(!sim_latest(claim));
}

static void delete_temporary_pvc(void)
{
    const json_t *claim = start_copying();

    sim_delete(hidden_claim_of(claim));
    await_filled(claim, DATA);
}

/* --- Stopped workloads --- */

static void move_workload(void)
{
    start_workload();
    await_stopping_operation(start_move());
    assert_string_equal(sim_content(sim_get(DC_KUBE_PVC, NS, "data")), world.content);
}

static void continue_after_restart(const json_t *operation)
{
    sim_await(sim_running_fills() > 0);
    sim_start_controller(NULL);
    sim_await(has_phase(operation, "Succeeded"));
    sim_require_if_calm(world.attempts == 1);
}

static void continue_move_after_restart(void)
{
    start_workload();
    continue_after_restart(start_move());
}

static void continue_snapshot_after_restart(void)
{
    start_workload();
    continue_after_restart(start_snapshot("fast", ""));
}

/* The clone has waited for the workload, and starts its reader when the move stops that. */
static void move_beside_another_reader(void)
{
    start_workload();
    const json_t *claim = start_clone("copy");

    sim_await(is_waiting_for(claim, "CloneSourceInUse"));
    await_stopping_operation(start_move());
    sim_delete(claim);
}

static void snapshot_stopped_workload(void)
{
    start_workload();
    const json_t *snapshot = start_snapshot("fast", "");

    await_stopping_operation(snapshot);
    const json_t *volume =
        json_array_get(dc_json_at(sim_latest(snapshot), "status.volumes"), 0);

    if (!current.variant->remedy)
        assert_string_equal(
            sim_content(sim_get(DC_KUBE_PVC, NS, dc_json_str(volume, "copyName"))),
            world.content);
}

/* The source can be read through a duplicate PV, but its copy cannot. */
static void check_reader_of_later_export(void)
{
    sim_create("{kind: StorageClass, provisioner: " SIM_DRIVER
               ", metadata: {name: target, annotations: {" DC_ANNOTATION_SAFE_DUPLICATES
               ": 'false'}}}");
    declare_duplicates("'true'");
    start_workload();
    await_stopping_operation(start_snapshot("target", ""));
    assert_int_equal(world.readers, 0);
    world.duplicates = 0;
}

/* --- The upgrade, before which untested storage was treated as if it were declared safe --- */

static void upgrade(void)
{
    sim_stop_controller();
    declare_duplicates("null");
    sim_start_controller(NULL);
}

static void check_duplicate_was_read(void)
{
    assert_int_equal(world.readers, 0);
    assert_int_not_equal(world.duplicates, 0);
    world.duplicates = 0;
}

static void finish_clone_on_its_route(void)
{
    declare_duplicates("'true'");
    const json_t *claim = start_copying();

    upgrade();
    await_filled(claim, DATA);
    check_duplicate_was_read();
}

/* The duplicate PV does not exist yet, but the temporary PVC has recorded it. */
static void finish_move_on_its_route(void)
{
    declare_duplicates("'true'");
    start_workload();
    const json_t *move = start_move();

    sim_await(world.attempts > 0);
    upgrade();
    await_stopping_operation(move);
    check_duplicate_was_read();
}

static const json_t *find_run(const json_t *schedule)
{
    sim_each (snapshot, DC_KUBE_WORKLOADSNAPSHOT, NS)
        if (dc_json_text_is(snapshot, "status.schedule.uid", sim_uid(schedule)))
            return snapshot;
    return NULL;
}

static void keep_route_of_schedule_only_if_blocked(void)
{
    start_workload();
    const json_t *schedule = start_snapshot("own", "schedule: '0 1 5 1 *'");

    sim_await(has_phase(schedule, "Scheduled"));
    sim_patch_status(
        schedule, "{upgradeExceptions: {uid: '%s', since: '%s', storage: [StorageClass/own]}}",
        sim_uid(schedule), sim_timestamp());
    upgrade();
    sim_within(2 * SIM_HOUR, has_phase(find_run(schedule), "Succeeded"));
    const json_t *volume = json_array_get(dc_json_at(find_run(schedule), "status.volumes"), 0);

    if (!current.variant->remedy) {
        assert_null(json_object_get(volume, "keptRoute"));
        return;
    }
    assert_non_null(
        strstr(dc_json_text_or_empty(volume, "keptRoute"), current.variant->remedy));
    check_duplicate_was_read();
}

#define OPERATION(function, variants) \
    {                                 \
#function, function, variants \
    }

static const struct operation {
    const char *name;
    void (*run)(void);
    unsigned variants; /* One bit for each. */
} operations[] = {
    OPERATION(clone_pvc, RUNS),
    OPERATION(clone_to_other_volume_mode, FILES | BLOCK),
    OPERATION(clone_twice_at_once, BLOCK | ONE_POD),
    OPERATION(continue_when_unblocked, OBSTRUCTED),
    OPERATION(leave_blocked_reader_for_declared_route, RESTRICTED),
    OPERATION(report_reader_that_denies_workers, FILES),
    OPERATION(hide_the_cause_from_another_namespace, RESTRICTED),
    OPERATION(retry_as_root, FILES),
    OPERATION(replay_journal, FILES),
    OPERATION(replace_lost_reader, BLOCK | ONE_POD),
    OPERATION(record_route_for_rollback, FILES),
    OPERATION(replace_lost_worker, FILES),
    OPERATION(yield_to_pod, BLOCK | ONE_POD),
    OPERATION(release_deleted_source, FILES),
    OPERATION(delete_target, BLOCK),
    OPERATION(delete_temporary_pvc, FILES),
    OPERATION(move_workload, RUNS | OBSTRUCTED),
    OPERATION(continue_move_after_restart, BLOCK),
    OPERATION(continue_snapshot_after_restart, BLOCK),
    OPERATION(move_beside_another_reader, FILES | ONE_POD),
    OPERATION(snapshot_stopped_workload, RUNS | OBSTRUCTED),
    OPERATION(check_reader_of_later_export, FILES | RESTRICTED),
    OPERATION(finish_clone_on_its_route, BLOCK),
    OPERATION(finish_move_on_its_route, FILES),
    OPERATION(keep_route_of_schedule_only_if_blocked, FILES | OBSTRUCTED),
};

/* --- Generating the scenarios --- */

static void create_source(void)
{
    sim_create("{kind: ValidatingAdmissionPolicyBinding, metadata: {name: decant-move-fence}}");
    world.class = sim_create(
        "{kind: StorageClass, provisioner: " SIM_DRIVER
        ", metadata: {name: own, annotations: {" DC_ANNOTATION_SAFE_DUPLICATES ": 'false'}}}");
    world.claim =
        sim_create("{kind: " PVC ", metadata: {namespace: " NS
                   ", name: data}, spec: {storageClassName: own, volumeMode: %s, accessModes: "
                   "[%s], resources: {requests: {storage: 1Gi}}}}",
                   current.variant->mode, current.variant->access_mode);
    sim_await(is_bound(world.claim));
    sim_set_content(world.claim, DATA);
    world.volume =
        sim_get(DC_KUBE_PV, NULL, dc_json_str(sim_latest(world.claim), "spec.volumeName"));
}

static bool has_reader_objects(void)
{
    sim_each (pod, DC_KUBE_POD, NS)
        if (sim_is_reader(pod))
            return true;
    return sim_count(DC_KUBE_SECRET, NS) > 0;
}

static void run_scenario(void)
{
    sim_allow_faults(false);
    allow_worker_pods();
    create_source();
    sim_watch_calls(check_device_nodes);
    sim_obstruct_readers(NS, current.variant->obstacle);
    sim_allow_faults(true);
    current.run();
    sim_await(!has_reader_objects());
    assert_int_equal(world.duplicates, 0);
}

static struct dc_claims_settings claims = {.token_s = 3600};
static const struct dc_controller_entry controllers[] = {{&dc_claims_controller, &claims},
                                                         {&dc_snapshots_controller, NULL},
                                                         {&dc_restores_controller, NULL},
                                                         {0}};
static const struct sim_neighbour *const neighbours[] = {
    &detacher, SIM_STORAGE, SIM_PODS, &sim_agent, &sim_stop_observer, NULL};

static bool generate_scenario(size_t number, char name[SIM_NAME_SIZE])
{
    const struct operation *operation = &operations[number / DC_LEN(variants)];
    const size_t column = number % DC_LEN(variants);

    current.variant = &variants[column];
    current.run = operation->run;
    (void)snprintf(name, SIM_NAME_SIZE, "%s.%s", operation->name, current.variant->name);
    return operation->variants & 1u << column;
}

int main(int argc, char **argv)
{
    const struct sim_scenario template = {.run = run_scenario,
                                          .controllers = controllers,
                                          .neighbours = neighbours,
                                          .check = check,
                                          .max_runs = 4,
                                          .certificates = true};

    return sim_main_generated(template, generate_scenario,
                              DC_LEN(operations) * DC_LEN(variants), argc, argv);
}
