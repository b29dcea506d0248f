// SPDX-License-Identifier: Apache-2.0
/*
 * sim/test_safe_reads.c - reading a volume changes nothing (I26), on storage that destroys a
 * volume when a duplicate of its PV is deleted. Scenarios are named STORAGE.OPERATION.MODE.
 */
#include <stdio.h>

#include "base/num.h"
#include "cache/controller.h"
#include "claims/controller.h"
#include "exports/controller.h"
#include "restores/restores.h"
#include "runtime/read_lock_names.h"
#include "runtime/storage/kept_volume.h"
#include "runtime/storage/traits.h"
#include "sim/claims_world.h"
#include "sim/core/generated.h"
#include "sim/exports_fixture.h"
#include "sim/neighbours/readers.h"
#include "sim/neighbours/storage.h"
#include "sim/stops.h"
#include "snapshots/controller.h"

#define NS    "app"
#define DATA  "orders"
#define PVC   "PersistentVolumeClaim"
#define THICK DC_ANNOTATION_SNAPSHOTS_RESTORABLE ": 'false'"

/* How the user's volume has to be read. */
enum method { SNAPSHOT = 1, LOCK = 2, LOCK_AFTER_FAILURE = 4, READER = 8 };
#define ANY (SNAPSHOT | LOCK | LOCK_AFTER_FAILURE | READER)

static const struct storage {
    const char *name, *annotations, *parameters;
    bool has_agents, has_policy;
    enum method method;
} storages[] = {
    {"thin", "", "", true, true, SNAPSHOT},
    {"thin-without-agents", "", "", false, true, SNAPSHOT},
    {"thin-without-policy", "", "", true, false, SNAPSHOT},
    {"thick", THICK, "restores: refused", true, true, LOCK},
    {"thick-on-one-node", THICK, "restores: refused, defaultNode: node-1", true, true, LOCK},
    {"failing-snapshots", "", "snapshots: 'false'", true, true, LOCK_AFTER_FAILURE},
    {"failing-restores", "", "restores: refused", true, true, LOCK_AFTER_FAILURE},
    {"thick-without-agents", THICK, "restores: refused", false, true, READER},
    {"thick-without-policy", THICK, "restores: refused", true, false, READER},
};

static struct {
    const struct storage *storage;
    const char *mode;
    void (*run)(void);
} current;

static struct {
    const json_t *class, *claim, *volume;
    const char *content;
    unsigned attachments, stops;
    bool allows_duplicates;
} world;

/* --- Invariants --- */

static bool is_source_attachment(const json_t *attachment)
{
    return attachment && dc_json_label(attachment, DC_LABEL_READS_VOLUME) &&
           dc_json_text_is(attachment, "spec.source.persistentVolumeName",
                           sim_name(world.volume));
}

static bool is_source_attached(void)
{
    sim_each (attachment, DC_KUBE_VOLUMEATTACHMENT, NULL)
        if (is_source_attachment(attachment))
            return true;
    return false;
}

static bool is_locked(void)
{
    return dc_json_label(sim_latest(world.volume), DC_LABEL_READ_BY) != NULL;
}

static bool is_being_read(void)
{
    return sim_running_fills() + sim_attached_exports() > 0;
}

static void check_attachment(const struct sim_change *change)
{
    if (!change->before) {
        world.attachments++;
        sim_require(sim_count(DC_KUBE_POD, NS) == 0 &&
                        !sim_get(DC_KUBE_VOLUMEATTACHMENT, NULL, "csi-1"),
                    "I26: the source is attached while it is in use");
    } else if (dc_json_is_deleting(change->after) && !dc_json_is_deleting(change->before)) {
        sim_require(!is_being_read(), "the source is detached while an agent reads it");
    }
}

static void check(const struct sim_change *change)
{
    if (!world.volume)
        return;
    sim_require(sim_content(world.volume) || !sim_latest(world.claim),
                "I26: the source is lost");
    if (change->kind == DC_KUBE_PV && !change->before && !world.allows_duplicates)
        sim_require(!dc_json_annotation(change->after, DC_ANNOTATION_DUPLICATE_PV_OF),
                    "I26: the duplicate PV %s is created", sim_name(change->after));
    if (change->kind == DC_KUBE_VOLUMEATTACHMENT && is_source_attachment(change->after))
        check_attachment(change);
    world.stops += sim_stops_pod(change) && strcmp(sim_name(change->before), "db-0") == 0;
    sim_require(!is_source_attached() || is_locked(),
                "I26: pods are allowed while the source is attached");
}

/* --- Steps --- */

static void check_method(void)
{
    const enum method method = current.storage->method;

    assert_int_equal(world.attachments > 0, method == LOCK || method == LOCK_AFTER_FAILURE);
}

static const json_t *start_clone(const char *name, const char *spec)
{
    return create_claim(
        name, create_clone(name, sim_text("source: {kind: " PVC ", name: data}, %s", spec)),
        sim_text("volumeMode: %s", current.mode));
}

static void await_clone(const json_t *claim)
{
    sim_await(is_bound(claim));
    assert_string_equal(sim_content(claim), world.content);
}

static const json_t *start_download(void)
{
    return create_export(NS, "download", PVC, "data", "");
}

static void await_download(const json_t *export)
{
    sim_await(export_is(export, "Ready", "Ready") && is_being_read());
    assert_string_equal(sim_served(sim_text(DC_EXPORT_ID_PREFIX "%s", sim_uid(export))),
                        world.content);
}

#define POD_SPEC                                                                            \
    "{containers: [{name: c, image: none}], volumes: [{name: data, persistentVolumeClaim: " \
    "{claimName: data}}]}"

static const json_t *try_pod(void)
{
    return sim_try_create(
        sim_yaml("{kind: Pod, metadata: {namespace: " NS ", name: user}, spec: " POD_SPEC "}"));
}

static void await_workload(void)
{
    sim_await(dc_json_text_is(sim_get(DC_KUBE_POD, NS, "db-0"), "status.phase", "Running"));
}

static void start_workload(void)
{
    sim_allow_stops(NS);
    sim_create("{kind: StatefulSet, metadata: {namespace: " NS
               ", name: db}, spec: {replicas: 1, selector: {matchLabels: {app: db}}, template: "
               "{metadata: {labels: {app: db}}, spec: " POD_SPEC "}}}");
    await_workload();
}

static void write_source(void)
{
    world.content = "later " DATA;
    sim_set_content(world.claim, world.content);
}

/* The workload writes until it stops. */
static void await_stopping_operation(const json_t *operation)
{
    sim_await(world.stops > 0);
    write_source();
    sim_await(dc_json_text_is(sim_latest(operation), "status.phase", "Succeeded"));
    await_workload();
}

static const json_t *attach_for_kubernetes(const char *node)
{
    return sim_create(
        "{kind: VolumeAttachment, metadata: {name: csi-1}, spec: {attacher: " SIM_DRIVER
        ", nodeName: %s, source: {persistentVolumeName: %s}}}",
        node, sim_name(world.volume));
}

/* --- Every way of reading --- */

static void copy_pvc(void)
{
    await_clone(start_clone("copy", "strategy: copy"));
    check_method();
}

static void clone_where_csi_clones_are_preferred(void)
{
    sim_patch(sim_get(DC_KUBE_STORAGECLASS, NULL, "fast"),
              "{metadata: {annotations: {" DC_ANNOTATION_CLONE_STRATEGY ": csi-clone}}}");
    await_clone(start_clone("copy", ""));
    check_method();
}

static void export_pvc(void)
{
    const json_t *export = create_export(NS, "push", PVC, "data", to_bucket("data"));

    sim_await(export_is(export, "Succeeded", "Pushed"));
    check_method();
}

static void download_pvc(void)
{
    const json_t *export = start_download();

    await_download(export);
    assert_int_equal(try_pod() == NULL, current.storage->method == LOCK);
    sim_stop_controller();
    sim_delete(export);
    sim_start_controller(NULL);
}

static void back_up_stopped_workload(void)
{
    start_workload();
    await_stopping_operation(sim_create("{kind: WorkloadSnapshot, metadata: {namespace: " NS
                                        ", name: db}, spec: {source: {apiGroup: apps, kind: "
                                        "StatefulSet, name: db}, copy: {consistency: Stop}}}"));
    const json_t *export = create_export(NS, "backup", WORKLOAD, "db", to_bucket("db"));

    sim_await(export_is(export, "Succeeded", "Pushed"));
    assert_string_equal(sim_bucket_recover(BUCKET "/db", "data"), world.content);
    check_method();
}

static const json_t *start_move(void)
{
    start_workload();
    return sim_create("{kind: WorkloadRestore, metadata: {namespace: " NS
                      ", name: move}, spec: {target: {apiGroup: apps, kind: StatefulSet, name: "
                      "db}, targetReadinessPolicy: StopTarget, storageClassName: late, "
                      "acceptedLosses: [MetadataNotPreserved], move: "
                      "{nodeName: node-2}}}");
}

static void move_workload(void)
{
    await_stopping_operation(start_move());
    assert_string_equal(sim_content(sim_get(DC_KUBE_PVC, NS, "data")), world.content);
    check_method();
}

/* The cache is an optimisation, so it never causes a refusal (I21). */
static void import_through_cache(void)
{
    const json_t *import =
        sim_create("{kind: Import, metadata: {namespace: " NS
                   ", name: image}, spec: {http: {url: '" URL "'}, cache: {}}}");

    sim_source(URL)->content = "image";
    const json_t *claim = create_claim(
        "disk", import, sim_text("storageClassName: own, volumeMode: %s", current.mode));

    sim_await(is_bound(claim));
    assert_string_equal(sim_content(claim), "image");
    sim_delete(import);
}

/* --- Races --- */

static void readers_of_one_volume_take_turns(void)
{
    const json_t *first = start_clone("first", ""), *second = start_clone("second", "");

    export_pvc();
    await_clone(first);
    await_clone(second);
}

static void await_detach_by_kubernetes(void)
{
    const json_t *attachment = attach_for_kubernetes("node-1");

    sim_settle();
    const json_t *export = start_download();

    sim_run_for(SIM_MINUTE);
    sim_delete(attachment);
    await_download(export);
    sim_delete(export);
}

static void await_pod_that_the_cache_lacks(void)
{
    sim_hold_watches(DC_KUBE_POD, true);
    const json_t *pod = try_pod(), *claim = start_clone("copy", "");

    sim_run_for(SIM_MINUTE);
    sim_hold_watches(DC_KUBE_POD, false);
    sim_await(is_waiting_for(claim, "CloneSourceInUse") && !is_locked());
    write_source();
    sim_delete(pod);
    await_clone(claim);
}

static void leave_volume_to_pod_that_bypasses_the_policy(void)
{
    await_download(start_download());
    const char *node = dc_json_annotation(sim_latest(world.volume), DC_ANNOTATION_READ_ON);
    const json_t *attachment = attach_for_kubernetes(node);

    sim_run_for(5 * SIM_MINUTE);
    create_user("intruder", world.claim, node);
    sim_await(!is_locked());
    sim_require_if_calm(attacher_state.detaches == 0);
    sim_delete(attachment);
}

static void cancel_copy(void)
{
    const json_t *claim = start_clone("copy", "strategy: copy");

    sim_await(is_being_read());
    sim_delete(claim);
}

static void use_a_reader_when_the_admission_policy_is_removed(void)
{
    sim_delete(sim_get(DC_KUBE_ADMISSIONBINDING, NULL, DC_READ_FENCE_POLICY));
    const json_t *export = start_download(), *claim = start_clone("copy", "");

    await_download(export);
    await_clone(claim);
    sim_delete(export);
    assert_int_equal(world.attachments, 0);
}

static void uninstall_during_copy(void)
{
    start_clone("copy", "");
    sim_await(is_being_read());
    sim_stop_controller();
    sim_start_controller((const char *const[]){"--release-claims", NULL});
    sim_await(!is_locked());
    sim_stop_controller();
    sim_delete(sim_get(DC_KUBE_PVC, NS, "copy"));
    sim_start_controller(NULL);
}

static void cancel_export_before_its_snapshot_is_bound(void)
{
    sim_pause(&sim_snapshot_controller, true);
    const json_t *export = start_download();

    sim_await(sim_count(DC_KUBE_SNAPSHOTCONTENT, NULL) > 0);
    sim_delete(export);
    sim_await(sim_count(DC_KUBE_SNAPSHOT, NULL) == 0);
    sim_stop_controller();
    sim_pause(&sim_snapshot_controller, false);
    sim_run_for(SIM_MINUTE);
    sim_start_controller(NULL);
    sim_await(sim_count(DC_KUBE_SNAPSHOTCONTENT, NULL) == 0);
}

static void retake_snapshot_of_exact_copy_after_a_write(void)
{
    sim_pause(&sim_snapshot_uploader, true);
    const json_t *claim =
        start_clone("copy", "exact: true, acceptedLosses: [MetadataNotPreserved]");

    sim_await(sim_copies(DATA) > 1);
    const json_t *pod = try_pod();

    sim_run_for(5 * SIM_MINUTE);
    write_source();
    delete_and_await(pod);
    sim_pause(&sim_snapshot_uploader, false);
    await_clone(claim);
}

/* --- What 0.5.0 has in flight at an upgrade --- */

/*
 * With duplicates declared safe, the controller creates the same objects as 0.5.0. Faults wait
 * for the upgrade: after a crash this version starts over, and would trust that declaration.
 * If a device cannot be cloned, this version first deletes the duplicate and tries a reader
 * pod. So until the upgrade, deleting is harmless and reader pods are refused.
 */
static void allow_duplicates(bool is_allowed)
{
    sim_stop_controller();
    sim_patch(world.class,
              "{metadata: {annotations: {" DC_ANNOTATION_SAFE_DUPLICATES ": '%s'}}}",
              is_allowed ? "true" : "false");
    world.allows_duplicates = is_allowed;
    (void)dc_json_put(
        (json_t *)(uintptr_t)sim_traits_at(dc_json_str(world.volume, "spec.csi.volumeHandle")),
        "watchesPVs", json_string(is_allowed ? "false" : "true"));
    sim_obstruct_readers(NS, is_allowed ? SIM_READERS_REFUSED : SIM_READERS_RUN);
    sim_allow_faults(!is_allowed);
    sim_start_controller(NULL);
}

static const json_t *find_duplicate(void)
{
    sim_each (volume, DC_KUBE_PV, NULL)
        if (dc_json_annotation(volume, DC_ANNOTATION_DUPLICATE_PV_OF))
            return volume;
    return NULL;
}

static void await_kept_duplicate(void)
{
    sim_await(dc_json_text_is(find_duplicate(), "status.phase", "Available") &&
              dc_is_kept_duplicate(find_duplicate()));
    sim_await(strstr(sim_metrics(), "{reason=\"Duplicate\"} 1"));
}

static void upgrade_before_copy(void)
{
    allow_duplicates(true);
    const json_t *claim = start_clone("copy", "strategy: copy");

    sim_await(find_duplicate());
    allow_duplicates(false);
    await_clone(claim);
    await_kept_duplicate();
}

static void upgrade_during_copy(void)
{
    allow_duplicates(true);
    const json_t *claim = start_clone("copy", "strategy: copy");

    sim_await(is_being_read());
    allow_duplicates(false);
    await_clone(claim);
    await_kept_duplicate();
}

static void upgrade_during_export(void)
{
    allow_duplicates(true);
    const json_t *export = start_download();

    await_download(export);
    allow_duplicates(false);
    const json_t *pod = try_pod();

    await_kept_duplicate();
    delete_and_await(pod);
    await_download(export);
    sim_delete(export);
}

static void upgrade_after_export_is_deleted(void)
{
    allow_duplicates(true);
    const json_t *export = start_download();

    await_download(export);
    allow_duplicates(false);
    sim_delete(export);
    await_kept_duplicate();
}

static void upgrade_before_move_stops(void)
{
    allow_duplicates(true);
    const json_t *move = start_move();

    sim_await(sim_count(DC_KUBE_PVC, HIDDEN) > 0);
    allow_duplicates(false);
    await_stopping_operation(move);
}

/* The duplicate is deleted before its PVC, and disappears with that. */
static void upgrade_during_cleanup(void)
{
    allow_duplicates(true);
    const json_t *claim = start_clone("copy", "strategy: copy");

    sim_await(is_being_read());
    allow_duplicates(false);
    sim_delete(find_duplicate());
    sim_delete(claim);
    sim_await(!sim_latest(claim));
    sim_settle();
    assert_true(dc_json_text_is(find_duplicate(), "status.phase", "Bound"));
}

#define OPERATION(function, methods) \
    {                                \
#function, function, methods \
    }

static const struct operation {
    const char *name;
    void (*run)(void);
    unsigned methods;
} operations[] = {
    OPERATION(copy_pvc, ANY),
    OPERATION(clone_where_csi_clones_are_preferred, ANY),
    OPERATION(export_pvc, ANY),
    OPERATION(download_pvc, SNAPSHOT | LOCK),
    OPERATION(back_up_stopped_workload, SNAPSHOT | LOCK | READER),
    OPERATION(move_workload, ANY),
    OPERATION(import_through_cache, ANY),
    OPERATION(readers_of_one_volume_take_turns, LOCK),
    OPERATION(await_detach_by_kubernetes, LOCK),
    OPERATION(await_pod_that_the_cache_lacks, LOCK),
    OPERATION(leave_volume_to_pod_that_bypasses_the_policy, LOCK),
    OPERATION(cancel_copy, SNAPSHOT | LOCK),
    OPERATION(use_a_reader_when_the_admission_policy_is_removed, LOCK),
    OPERATION(uninstall_during_copy, LOCK),
    OPERATION(cancel_export_before_its_snapshot_is_bound, SNAPSHOT),
    OPERATION(retake_snapshot_of_exact_copy_after_a_write, SNAPSHOT),
    OPERATION(upgrade_before_copy, SNAPSHOT | LOCK | READER),
    OPERATION(upgrade_during_copy, SNAPSHOT | LOCK),
    OPERATION(upgrade_during_export, SNAPSHOT | LOCK),
    OPERATION(upgrade_after_export_is_deleted, LOCK),
    OPERATION(upgrade_before_move_stops, SNAPSHOT | LOCK | READER),
    OPERATION(upgrade_during_cleanup, LOCK),
};

/* --- Generating the scenarios --- */

static void create_source(void)
{
    sim_create("{kind: ValidatingAdmissionPolicyBinding, metadata: {name: decant-move-fence}}");
    if (current.storage->has_policy)
        sim_create(
            "{kind: ValidatingAdmissionPolicyBinding, metadata: {name: " DC_READ_FENCE_POLICY
            "}, spec: {validationActions: [Deny]}}");
    world.class =
        sim_create("{kind: StorageClass, provisioner: " SIM_DRIVER
                   ", metadata: {name: own, annotations: {" DC_ANNOTATION_SAFE_DUPLICATES
                   ": 'false', " DC_ANNOTATION_EXACT_RESTORES ": 'true', " SIM_SNAPSHOTS_OUTLIVE
                   ": 'true', %s}}, parameters: {watchesPVs: 'true', %s}}",
                   current.storage->annotations, current.storage->parameters);
    world.claim =
        sim_create("{kind: " PVC ", metadata: {namespace: " NS
                   ", name: data}, spec: {storageClassName: own, volumeMode: %s, accessModes: "
                   "[ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}",
                   current.mode);
    sim_await(is_bound(world.claim));
    sim_set_content(world.claim, DATA);
    sim_settle();
    world.volume =
        sim_get(DC_KUBE_PV, NULL, dc_json_str(sim_latest(world.claim), "spec.volumeName"));
}

/* The administrator deletes a kept duplicate after the original. */
static void remove_duplicate(void)
{
    sim_delete(sim_get(DC_KUBE_NAMESPACE, NULL, NS));
    sim_await(!sim_latest(world.volume));
    sim_delete(find_duplicate());
    sim_each (claim, DC_KUBE_PVC, HIDDEN)
        sim_delete(claim);
}

static void run_scenario(void)
{
    sim_allow_faults(false);
    allow_worker_pods();
    require_attachments();
    prepare_backups(NS);
    create_source();
    sim_allow_faults(true);
    current.run();
    sim_await(sim_count(DC_KUBE_VOLUMEATTACHMENT, NULL) == 0 && !is_locked());
    sim_settle();
    sim_require(sim_content(world.volume), "I26: the source is lost");
    assert_string_equal(sim_content(world.volume), world.content);
    assert_null(strstr(sim_dump(sim_latest(world.volume)), DC_PREFIX "read-"));
    if (find_duplicate())
        remove_duplicate();
}

static void reset_world(void)
{
    world = (typeof(world)){.content = DATA};
}

static struct dc_claims_settings claims = {.agents.direct_drivers.item = {SIM_DRIVER},
                                           .token_s = 3600};
static struct dc_cache_limits limits = {.cluster_bytes = 100 * DC_GIB,
                                        .namespace_bytes = 100 * DC_GIB};
static const struct dc_controller_entry controllers[] = {
    {&dc_claims_controller, &claims},         {&dc_cache_controller, &limits},
    {&dc_exports_controller, &claims.agents}, {&dc_snapshots_controller, NULL},
    {&dc_restores_controller, NULL},          {0}};
static const struct sim_neighbour resetter = {.name = "resetter", .begin = reset_world};
static const struct sim_neighbour *const neighbours[] = {
    &resetter,   SIM_STORAGE, SIM_SNAPSHOTS,      SIM_PODS, &sim_agent,
    &sim_bucket, &attacher,   &sim_stop_observer, NULL};

/* The volume modes alternate, so that each operation and each storage gets both. */
static bool generate_scenario(size_t number, char name[SIM_NAME_SIZE])
{
    const size_t row = number / DC_LEN(operations), column = number % DC_LEN(operations);

    current.storage = &storages[row];
    current.mode = (row + column) % 2 ? "Block" : "Filesystem";
    current.run = operations[column].run;
    claims.agents.direct_drivers.n = current.storage->has_agents;
    (void)snprintf(name, SIM_NAME_SIZE, "%s.%s.%s", current.storage->name,
                   operations[column].name, current.mode);
    return operations[column].methods & current.storage->method;
}

int main(int argc, char **argv)
{
    static const char *const args[] = {"--upload-url=https://gateway.example.org", NULL};
    const struct sim_scenario template = {.run = run_scenario,
                                          .args = args,
                                          .controllers = controllers,
                                          .neighbours = neighbours,
                                          .check = check,
                                          .max_runs = 3,
                                          .certificates = true};

    return sim_main_generated(template, generate_scenario,
                              DC_LEN(storages) * DC_LEN(operations), argc, argv);
}
