// SPDX-License-Identifier: Apache-2.0
/*
 * sim/test_export_routes.c - exports through reader pods, and exports and clones on every route
 * whose PVC is written while the controller cannot see it. Scenarios are named ROUTE.SCENARIO.
 */
#include <stdio.h>

#include "base/num.h"
#include "claims/controller.h"
#include "exports/controller.h"
#include "runtime/read_lock_names.h"
#include "runtime/storage/traits.h"
#include "sim/claims_world.h"
#include "sim/core/generated.h"
#include "sim/exports_fixture.h"
#include "sim/neighbours/readers.h"

#define NS     "app"
#define PVC    "PersistentVolumeClaim"
#define OBJECT BUCKET "/disk.zst"

#define DUPLICATES(value) DC_ANNOTATION_SAFE_DUPLICATES ": " value ", "
#define SNAPSHOTS         DC_ANNOTATION_EXACT_RESTORES ": 'true'"
#define NO_SNAPSHOTS      DC_ANNOTATION_SNAPSHOTS_RESTORABLE ": 'false'"

enum route { AGENT = 1, DUPLICATE = 2, SNAPSHOT = 4, READER = 8, LOCK = 16, UNTESTED = 32 };
#define UNFENCED (AGENT | DUPLICATE | SNAPSHOT | READER)

static const struct storage {
    enum route route;
    const char *name, *recorded, *annotations;
} storages[] = {
    {AGENT, "agent", "Agent", DUPLICATES("'true'") NO_SNAPSHOTS},
    {DUPLICATE, "duplicate", "DuplicatePV", DUPLICATES("'true'") NO_SNAPSHOTS},
    {SNAPSHOT, "snapshot", "Snapshot", DUPLICATES("'false'") SNAPSHOTS},
    {READER, "reader", "ReaderPod", DUPLICATES("'false'") NO_SNAPSHOTS},
    {LOCK, "lock", "Agent", DUPLICATES("'false'") NO_SNAPSHOTS},
    {UNTESTED, "untested", "ReaderPod", NO_SNAPSHOTS},
};

static struct {
    const struct storage *storage;
    void (*run)(void);
} current;

static const json_t *claim;
static bool refuses_pods;

/* --- Steps --- */

static void check(const struct sim_change *change)
{
    check_exports(change);
    if (change->kind == DC_KUBE_VOLUMEEXPORT &&
        dc_json_text_is(change->after, "status.phase", "Succeeded") &&
        !dc_json_text_is(change->before, "status.phase", "Succeeded"))
        sim_require(!sim_find_reader(NS), "the export succeeds while it has a reader pod");
}

static bool serve(const struct sim_request *request, struct sim_reply *ret)
{
    if (!refuses_pods || request->kind != DC_KUBE_POD || request->verb != DC_KUBE_LIST)
        return false;
    *ret = sim_refusal(503, "ServiceUnavailable", "the server is overloaded");
    return true;
}

static void annotate_class(const char *annotations)
{
    sim_patch(sim_get(DC_KUBE_STORAGECLASS, NULL, "fast"), "{metadata: {annotations: {%s}}}",
              annotations);
}

static const json_t *get_server(const json_t *export)
{
    return json_array_get(dc_json_at(sim_latest(export), "status.servers"), 0);
}

static int64_t get_generation(const json_t *export)
{
    return dc_json_int(get_server(export), "generation");
}

static bool serves(const json_t *export, const char *content)
{
    const char *served = sim_served(dc_json_str(get_server(export), "id"));

    return export_is(export, "Ready", "Ready") && served && strcmp(served, content) == 0;
}

static const json_t *start_download(void)
{
    const json_t *export = create_export(NS, "download", PVC, sim_name(claim), "");

    sim_await(serves(export, "monday"));
    assert_string_equal(dc_json_str(get_server(export), "route"), current.storage->recorded);
    return export;
}

static const json_t *create_push(void)
{
    return create_export(NS, "push", PVC, sim_name(claim), to_bucket("disk.zst"));
}

static const json_t *start_push(void)
{
    sim_bucket_is.push_ms = SIM_MINUTE;
    const json_t *export = create_push();

    sim_await(export_is(export, "Running", "Pushing"));
    return export;
}

static void await_pushed(const json_t *export, const char *content)
{
    sim_await(export_is(export, "Succeeded", "Pushed"));
    assert_string_equal(sim_bucket_read(OBJECT), content);
}

static void run_writer(void)
{
    const json_t *pod = create_user("writer", claim, NULL);

    sim_await(dc_json_text_is(sim_latest(pod), "status.phase", "Running"));
    sim_set_content(claim, "tuesday");
    sim_delete_by(pod, sim_yaml("{gracePeriodSeconds: 0}"));
    sim_await(!sim_latest(pod));
}

static const json_t *get_worker(void)
{
    return sim_next(DC_KUBE_POD, HIDDEN, NULL);
}

/* --- Reader pods --- */

static void push(void)
{
    const json_t *export = create_push();

    await_pushed(export, "monday");
    assert_string_equal(dc_json_str(get_server(export), "route"), current.storage->recorded);
}

static void start_both_pods_at_once(void)
{
    sim_pause(&sim_scheduler, true);
    const json_t *export = create_push();

    sim_await(get_worker() && sim_find_reader(NS));
    assert_null(strstr(sim_dump(get_worker()), "persistentVolumeClaim"));
    sim_pause(&sim_scheduler, false);
    await_pushed(export, "monday");
}

static void back_up_snapshot(void)
{
    const json_t *export = back_up(NS, "monday", "db");

    sim_await(export_is(export, "Succeeded", "Pushed"));
    assert_string_equal(dc_json_str(get_server(export), "route"), current.storage->recorded);
}

static void replace_lost_pods(void)
{
    const json_t *export = start_push();

    sim_delete(sim_find_reader(NS));
    sim_await(get_generation(export) > 1 && export_is(export, "Running", "Pushing"));
    sim_delete(get_worker());
    sim_await(get_generation(export) > 2 && export_is(export, "Running", "Pushing"));
    sim_delete(sim_next(DC_KUBE_PVC, HIDDEN, NULL));
    await_pushed(export, "monday");
}

static void read_private_files_as_root(void)
{
    sim_patch(claim, "{metadata: {annotations: {" DC_ANNOTATION_CDI_CONTENT ": kubevirt}}}");
    sim_add_private_file(claim);
    const json_t *export = create_push();

    await_pushed(export, "monday");
    assert_true(get_generation(export) > 1);
    sim_require_if_calm(sim_requests(DC_KUBE_CREATE, DC_KUBE_POD) == 3);
}

/* The second reader has the volume writable, but must not count as a pod that writes. */
static void replay_journal(void)
{
    sim_bucket_is.skips_journal = true;
    const json_t *export = create_push();

    await_pushed(export, "monday");
    assert_true(get_generation(export) > 1);
    sim_require_if_calm(sim_requests(DC_KUBE_CREATE, DC_KUBE_POD) == 3);
}

static void release_deleted_pvc(void)
{
    const json_t *export = start_download();

    delete_and_await(claim);
    sim_await(export_is(export, "Pending", "SourceNotFound"));
}

static void clean_up_after_deleted_export(void)
{
    const json_t *export = start_push();

    sim_stop_controller();
    sim_delete(export);
    sim_start_controller(NULL);
}

/* The pod cannot be scheduled until the reader is gone. */
static void yield_read_write_once_pod(void)
{
    claim = sim_create("{kind: " PVC ", metadata: {namespace: " NS
                       ", name: single}, spec: {storageClassName: fast, accessModes: "
                       "[ReadWriteOncePod], resources: {requests: {storage: 1Gi}}}}");
    sim_await(is_bound(claim));
    sim_set_content(claim, "monday");
    const json_t *export = start_download();

    run_writer();
    sim_await(serves(export, "tuesday"));
    sim_delete(export);
}

static void report_blocked_reader(void)
{
    static const enum sim_reader_obstacle obstacles[] = {
        SIM_READERS_REFUSED, SIM_READERS_LACK_IMAGE, SIM_READERS_UNREACHABLE,
        SIM_READERS_DENY_WORKERS};

    for (size_t i = 0; i < DC_LEN(obstacles); i++) {
        sim_obstruct_readers(NS, obstacles[i]);
        const json_t *export = create_push();

        sim_within(SIM_MINUTE, export_is(export, "Pending", "ReaderBlocked"));
        sim_obstruct_readers(NS, SIM_READERS_RUN);
        await_pushed(export, "monday");
        delete_and_await(export);
    }
}

static void leave_blocked_reader_for_declared_route(void)
{
    sim_obstruct_readers(NS, SIM_READERS_REFUSED);
    const json_t *export = create_push();

    sim_await(export_is(export, "Pending", "ReaderBlocked"));
    annotate_class(DUPLICATES("'true'"));
    await_pushed(export, "monday");
}

static void replace_failed_snapshot_with_reader(void)
{
    sim_pause(&sim_snapshotter, true);
    const json_t *export = create_push();

    await_pushed(export, "monday");
    assert_string_equal(dc_json_str(get_server(export), "route"), "ReaderPod");
    sim_pause(&sim_snapshotter, false);
}

/* --- Untested storage --- */

static void allow_snapshots(void)
{
    annotate_class(DC_ANNOTATION_SNAPSHOTS_RESTORABLE ": null");
}

static void back_up_without_second_snapshot(void)
{
    allow_snapshots();
    back_up_snapshot();
    assert_int_equal(sim_requests(DC_KUBE_CREATE, DC_KUBE_SNAPSHOT), 0);
}

static void back_up_in_restricted_namespace(void)
{
    allow_snapshots();
    sim_obstruct_readers(NS, SIM_READERS_REFUSED);
    const json_t *export = back_up(NS, "monday", "db");

    sim_await(export_is(export, "Succeeded", "Pushed"));
    assert_string_equal(dc_json_str(get_server(export), "route"), "Snapshot");
    assert_int_equal(sim_events(export, "ReaderBlocked"), 0);
}

/* The restart ends the attempt, and a reader pod could not replace its route. */
static void finish_on_recorded_route(void)
{
    sim_obstruct_readers(NS, SIM_READERS_REFUSED);
    annotate_class(DUPLICATES("'true'"));
    sim_settle();
    const json_t *export = start_push();

    sim_stop_controller();
    annotate_class(DUPLICATES("null"));
    sim_patch_status(export,
                     "{servers: [{volume: data, node: %s, worker: %s, generation: %d}]}",
                     dc_json_str(get_server(export), "node"),
                     dc_json_str(get_server(export), "worker"), (int)get_generation(export));
    sim_start_controller(NULL);
    sim_await(sim_attached_exports() == 0);
    run_writer();
    await_pushed(export, "tuesday");
}

static const json_t *find_backup_export(const char *snapshot)
{
    sim_each (export, DC_KUBE_VOLUMEEXPORT, NS)
        if (dc_json_text_is(export, "spec.source.name", snapshot))
            return export;
    return NULL;
}

static void keep_route_of_existing_schedule(void)
{
    const json_t *schedule = create_schedule(NS, "db", "@hourly");
    const json_t *export = create_export(NS, "db", WORKLOAD, "db", to_bucket("db"));

    sim_obstruct_readers(NS, SIM_READERS_REFUSED);
    const char *name = take_scheduled(schedule, (struct snapshot){0});

    sim_await(export_says(export, "reader pod"));
    sim_stop_controller();
    sim_patch_status(
        export, "{upgradeExceptions: {uid: %s, since: '%s', storage: [StorageClass/fast]}}",
        sim_uid(export), sim_timestamp());
    sim_start_controller(NULL);
    sim_await(export_is(find_backup_export(name), "Succeeded", "Pushed"));
    const json_t *server = get_server(find_backup_export(name));

    assert_string_equal(dc_json_str(server, "route"), "DuplicatePV");
    assert_non_null(strstr(dc_json_text_or_empty(server, "keptRoute"), "reader pod"));
    sim_await(has_backup(export, name));
    sim_delete(export);
}

/* --- Writes that the controller cannot see --- */

static void write_during_restart(void)
{
    sim_stop_controller();
    run_writer();
    sim_run_for(2 * SIM_MINUTE);
    sim_start_controller(NULL);
}

/* The bucket's double also checks that no ETag is served with two contents. */
static void download_again_after(void (*write_unseen)(void))
{
    const json_t *export = start_download();

    write_unseen();
    assert_false(serves(export, "monday"));
    sim_await(serves(export, "tuesday"));
    sim_delete(export);
}

static void download_again_after_restart(void)
{
    download_again_after(write_during_restart);
}

/* A late watch delivers the pod's events afterwards. */
static void write_during_delay(void)
{
    sim_hold_watches(DC_KUBE_POD, true);
    run_writer();
    sim_run_for(80 * SIM_SECOND);
    sim_hold_watches(DC_KUBE_POD, false);
}

static uint64_t read_to_end(const json_t *export)
{
    return sim_read_to_end(dc_json_str(get_server(export), "id"));
}

/* The second download ends while the first one is being confirmed. */
static void confirm_ends_of_downloads(void)
{
    sim_allow_faults(false);
    const json_t *export = start_download();

    sim_run_for(3 * SIM_SECOND);
    sim_await(serves(export, "monday"));
    const uint64_t first = read_to_end(export), begin_ms = sim_now();
    sim_run_for(SIM_SECOND / 2);
    const uint64_t second = read_to_end(export);

    sim_await(sim_is_read_confirmed(first));
    sim_await(sim_is_read_confirmed(second));
    sim_require_if_calm(sim_now() - begin_ms < 3 * SIM_SECOND);
    sim_delete(export);
}

static void withhold_end_after_unseen_write(void)
{
    sim_allow_faults(false);
    const json_t *export = start_download();

    sim_hold_watches(DC_KUBE_POD, true);
    run_writer();
    const uint64_t read = read_to_end(export);
    sim_allow_faults(true);
    sim_run_for(20 * SIM_SECOND);
    sim_hold_watches(DC_KUBE_POD, false);
    sim_await(serves(export, "tuesday"));
    assert_false(sim_is_read_confirmed(read));
    sim_delete(export);
}

/* After this outage, the pods are listed again, and the list lacks the writer. */
static void write_during_broken_watch(void)
{
    refuses_pods = true;
    sim_cut_off(1);
    sim_run_for(SIM_SECOND);
    run_writer();
    sim_run_for(2 * SIM_MINUTE);
    refuses_pods = false;
}

static void download_again_after_broken_watch(void)
{
    download_again_after(write_during_broken_watch);
}

/* The agent finishes reading during the gap. */
static void push_again_after(void (*write_unseen)(void))
{
    sim_bucket_put(OBJECT, "sunday");
    const json_t *export = start_push();

    write_unseen();
    assert_false(export_is(export, "Succeeded", "Pushed"));
    if (!sim_bucket_is.never_waits)
        assert_string_equal(sim_bucket_read(OBJECT), "sunday");
    await_pushed(export, "tuesday");
}

static void push_again_after_restart(void)
{
    push_again_after(write_during_restart);
}

static void push_again_after_delay(void)
{
    push_again_after(write_during_delay);
}

static void push_again_after_broken_watch(void)
{
    push_again_after(write_during_broken_watch);
}

static void push_again_with_older_agent(void)
{
    sim_bucket_is.never_waits = true;
    push_again_after(write_during_delay);
}

static void discard_snapshot_from_before_restart(void)
{
    sim_pause(&sim_snapshot_uploader, true);
    const json_t *export = create_push();

    sim_await(sim_copies("monday") > 1);
    write_during_restart();
    sim_pause(&sim_snapshot_uploader, false);
    await_pushed(export, "tuesday");
}

static void continue_after_restart(const json_t *export)
{
    sim_allow_faults(false);
    sim_run_for(SIM_SECOND);
    const int64_t generation = get_generation(export);

    sim_start_controller(NULL);
    sim_run_for(20 * SIM_SECOND);
    assert_int_equal(get_generation(export), generation);
    sim_delete(export);
}

static void continue_fenced_download(void)
{
    continue_after_restart(start_download());
}

static void continue_fenced_push(void)
{
    continue_after_restart(start_push());
}

static void continue_backup_of_snapshot(void)
{
    sim_bucket_is.push_ms = SIM_MINUTE;
    const json_t *export = back_up(NS, "monday", "db");

    sim_await(sim_attached_exports() == 2);
    continue_after_restart(export);
}

/* --- Clones --- */

static const json_t *create_copy(const char *options, const char *mode)
{
    const json_t *clone =
        sim_create("{kind: Clone, metadata: {namespace: " NS
                   ", name: copy}, spec: {source: {kind: " PVC ", name: %s}, %s}}",
                   sim_name(claim), options);

    return create_claim("copy", clone, sim_text("volumeMode: %s", mode));
}

static const json_t *start_copy(const char *options, const char *mode)
{
    const json_t *copy = create_copy(options, mode);

    sim_await(is_filling(copy));
    /* With a fault, the copy could end before the write. */
    sim_allow_faults(false);
    return copy;
}

static const json_t *start_plain_copy(void)
{
    return start_copy("strategy: copy", "Filesystem");
}

/* The fill succeeds during the gap, with what it read before the write. */
static void clone_again_after(const json_t *copy, void (*write_unseen)(void))
{
    write_unseen();
    sim_allow_faults(true);
    await_filled(copy, "tuesday");
    sim_delete(copy);
}

static void clone_again_after_restart(void)
{
    clone_again_after(start_plain_copy(), write_during_restart);
}

static void clone_again_after_delay(void)
{
    clone_again_after(start_plain_copy(), write_during_delay);
}

static void clone_again_after_broken_watch(void)
{
    clone_again_after(start_plain_copy(), write_during_broken_watch);
}

/* A disk is read back, but is not compared with its source. */
static void clone_exact_disk_again_after_restart(void)
{
    clone_again_after(start_copy("exact: true", "Block"), write_during_restart);
}

static void keep_copy_after_restart(const json_t *copy)
{
    const char *volume = sim_text("%s", dc_json_str(hidden_claim_of(copy), "spec.volumeName"));

    sim_start_controller(NULL);
    await_filled(copy, "monday");
    assert_string_equal(dc_json_str(sim_latest(copy), "spec.volumeName"), volume);
    sim_delete(copy);
}

static void continue_protected_clone(void)
{
    keep_copy_after_restart(start_plain_copy());
}

static void continue_exact_clone_of_files(void)
{
    keep_copy_after_restart(
        start_copy("exact: true, acceptedLosses: [MetadataNotPreserved]", "Filesystem"));
}

/* --- Duplicate PVs that disappear --- */

/* Returns the duplicate PV that a temporary PVC references, or NULL. */
static const json_t *find_claimed_duplicate(void)
{
    sim_each (each, DC_KUBE_PVC, HIDDEN) {
        const json_t *volume = sim_get(DC_KUBE_PV, NULL, dc_json_str(each, "spec.volumeName"));

        if (dc_json_annotation(volume, DC_ANNOTATION_DUPLICATE_PV_OF))
            return volume;
    }
    return NULL;
}

/* A PVC that has never been Bound does not become Lost, but stays Pending. */
static void delete_duplicate_before_binding(void)
{
    sim_await(find_claimed_duplicate());
    const json_t *volume = find_claimed_duplicate();

    sim_pause(&sim_binder, true);
    sim_stop_controller();
    sim_delete(volume);
    sim_await(!sim_latest(volume));
    sim_pause(&sim_binder, false);
    sim_start_controller(NULL);
}

static void push_after_losing_duplicate(void)
{
    const json_t *export = create_push();

    delete_duplicate_before_binding();
    await_pushed(export, "monday");
}

static void clone_after_losing_duplicate(void)
{
    const json_t *copy = create_copy("strategy: copy", "Filesystem");

    delete_duplicate_before_binding();
    await_filled(copy, "monday");
    sim_delete(copy);
}

#define OPERATION(function, routes) \
    {                               \
#function, function, routes \
    }

static const struct operation {
    const char *name;
    void (*run)(void);
    unsigned routes;
} operations[] = {
    OPERATION(push, UNFENCED | LOCK | UNTESTED),
    OPERATION(start_both_pods_at_once, READER),
    OPERATION(back_up_snapshot, READER),
    OPERATION(replace_lost_pods, READER),
    OPERATION(read_private_files_as_root, READER),
    OPERATION(replay_journal, READER),
    OPERATION(release_deleted_pvc, READER),
    OPERATION(clean_up_after_deleted_export, READER),
    OPERATION(yield_read_write_once_pod, READER),
    OPERATION(report_blocked_reader, READER),
    OPERATION(leave_blocked_reader_for_declared_route, READER),
    OPERATION(replace_failed_snapshot_with_reader, SNAPSHOT),
    OPERATION(back_up_without_second_snapshot, UNTESTED),
    OPERATION(back_up_in_restricted_namespace, UNTESTED),
    OPERATION(finish_on_recorded_route, UNTESTED),
    OPERATION(keep_route_of_existing_schedule, UNTESTED),
    OPERATION(download_again_after_restart, UNFENCED),
    OPERATION(confirm_ends_of_downloads, AGENT | READER),
    OPERATION(withhold_end_after_unseen_write, AGENT | READER),
    OPERATION(push_again_after_restart, UNFENCED),
    OPERATION(download_again_after_broken_watch, AGENT | READER),
    OPERATION(push_again_after_broken_watch, UNFENCED),
    OPERATION(push_again_after_delay, UNFENCED),
    OPERATION(push_again_with_older_agent, AGENT),
    OPERATION(discard_snapshot_from_before_restart, SNAPSHOT),
    OPERATION(continue_fenced_download, LOCK),
    OPERATION(continue_fenced_push, LOCK),
    OPERATION(continue_backup_of_snapshot, AGENT | READER),
    OPERATION(clone_again_after_restart, AGENT | DUPLICATE | READER),
    OPERATION(clone_again_after_delay, AGENT | DUPLICATE | READER),
    OPERATION(clone_again_after_broken_watch, AGENT | DUPLICATE | READER),
    OPERATION(clone_exact_disk_again_after_restart, AGENT | READER),
    OPERATION(continue_protected_clone, SNAPSHOT | LOCK),
    OPERATION(continue_exact_clone_of_files, AGENT | READER),
    OPERATION(push_after_losing_duplicate, DUPLICATE),
    OPERATION(clone_after_losing_duplicate, DUPLICATE),
};

/* --- Generating the scenarios --- */

static void run_scenario(void)
{
    refuses_pods = false;
    sim_allow_faults(false);
    allow_worker_pods();
    prepare_backups(NS);
    annotate_class(current.storage->annotations);
    sim_patch(sim_get(DC_KUBE_CSIDRIVER, NULL, SIM_DRIVER),
              "{metadata: {annotations: {" DUPLICATES("null") "}}}");
    if (current.storage->route == LOCK) {
        require_attachments();
        sim_create(
            "{kind: ValidatingAdmissionPolicyBinding, metadata: {name: " DC_READ_FENCE_POLICY
            "}, spec: {validationActions: [Deny]}}");
    }
    claim = sim_create_filled_claim(NS, "data", "monday");
    sim_settle();
    sim_allow_faults(true);
    current.run();
    sim_await(sim_count(DC_KUBE_POD, NS) + sim_count(DC_KUBE_POD, HIDDEN) +
                  sim_count(DC_KUBE_PVC, HIDDEN) + sim_attached_exports() ==
              0);
}

static struct dc_claims_settings claims = {.agents.direct_drivers.item = {SIM_DRIVER},
                                           .token_s = 3600};
static const struct dc_controller_entry controllers[] = {
    {&dc_claims_controller, &claims}, {&dc_exports_controller, &claims.agents}, {0}};
static const struct sim_neighbour *const neighbours[] = {
    SIM_STORAGE, SIM_SNAPSHOTS, SIM_PODS, &sim_agent, &sim_bucket, &copier, &attacher, NULL};

static bool generate_scenario(size_t number, char name[SIM_NAME_SIZE])
{
    const struct operation *operation = &operations[number % DC_LEN(operations)];

    current.storage = &storages[number / DC_LEN(operations)];
    current.run = operation->run;
    claims.agents.direct_drivers.n = (current.storage->route & (AGENT | LOCK)) != 0;
    (void)snprintf(name, SIM_NAME_SIZE, "%s.%s", current.storage->name, operation->name);
    return operation->routes & current.storage->route;
}

int main(int argc, char **argv)
{
    static const char *const args[] = {"--upload-url=https://gateway.example.org", NULL};
    const struct sim_scenario template = {.run = run_scenario,
                                          .args = args,
                                          .controllers = controllers,
                                          .neighbours = neighbours,
                                          .check = check,
                                          .serve = serve,
                                          .max_runs = 3,
                                          .certificates = true};

    return sim_main_generated(template, generate_scenario,
                              DC_LEN(storages) * DC_LEN(operations), argc, argv);
}
