// SPDX-License-Identifier: Apache-2.0
/*
 * sim/test_backup_volumes.c - a backup stores each volume independently: under a quota, beside
 * a volume that cannot be read, and from a static PV.
 */
#include "base/num.h"
#include "exports/controller.h"
#include "runtime/names.h"
#include "sim/exports_fixture.h"
#include "snapshots/controller.h"

#define NS   "shop"
#define DATA "data.decant-chain"
#define LOGS "logs.decant-chain"

static struct {
    size_t max_claims; /* What the quota allows, or 0 if there is none. */
    size_t most_copies;
    unsigned refusals;
    const char *refused; /* A webhook rejects the PVCs whose names contain this. */
} world;

static void forget_run(void)
{
    memset(&world, 0, sizeof world);
}

static size_t count_copies(void)
{
    size_t n = 0;

    sim_each (claim, DC_KUBE_PVC, NS)
        n += dc_json_label(claim, DC_LABEL_TEMPORARY) != NULL;
    return n;
}

static void record_copies(const struct sim_change *change)
{
    if (change->kind == DC_KUBE_PVC)
        world.most_copies = DC_MAX(world.most_copies, count_copies());
}

static bool admit_claim(const struct sim_request *request, struct sim_reply *ret)
{
    if (request->verb != DC_KUBE_CREATE || request->kind != DC_KUBE_PVC)
        return false;
    if (world.refused && strstr(sim_name(request->body), world.refused))
        *ret = sim_refusal(403, "Forbidden", "the webhook says no");
    else if (world.max_claims > 0 && sim_count(DC_KUBE_PVC, NS) >= world.max_claims)
        *ret = sim_refusal(403, "Forbidden", "exceeded quota");
    else
        return false;
    world.refusals++;
    return true;
}

static const struct sim_neighbour admission = {
    .name = "admission", .changed = record_copies, .serve = admit_claim, .begin = forget_run};

/* All PVCs request 1Gi. */
static const json_t *limit_claims(const char *resource, size_t n)
{
    world.max_claims = n;
    const json_t *quota = sim_create("{kind: ResourceQuota, metadata: {namespace: " NS
                                     ", name: team}, spec: {hard: {%s: '%zu%s'}}}",
                                     resource, n, strstr(resource, "requests.") ? "Gi" : "");

    sim_settle();
    return quota;
}

/* The team has one PVC, and quota for `spare` more. */
static void begin(size_t spare)
{
    sim_allow_faults(false);
    prepare_backups(NS);
    sim_create_filled_claim(NS, "own", "own");
    if (spare > 0)
        limit_claims("requests.storage", 1 + spare);
    sim_allow_faults(true);
}

static void await_complete(const json_t *export)
{
    sim_await(export_is(export, "Succeeded", "Pushed") && count_copies() == 0);
    assert_null(dc_json_at(sim_latest(export), "status.push.missingVolumes"));
}

static void await_partial(const json_t *export, const char *missing, const char *cause)
{
    sim_await(export_is(export, "Succeeded", "Pushed") && count_copies() == 0);
    assert_string_equal(sim_dump(dc_json_at(sim_latest(export), "status.push.missingVolumes")),
                        sim_text("[\"%s\"]", missing));
    assert_true(export_says(export, "partial") && export_says(export, cause));
}

/* --- Quotas --- */

static void one_volume_of_spare_quota_is_enough(void)
{
    begin(1);
    await_complete(back_up(NS, "monday", "monday"));
    sim_require_if_calm(world.refusals == 0);
}

/* Both volumes would fit, but would leave nothing for the team. */
static void leaves_room_in_each_kind_of_quota(void)
{
    static const char *const resources[] = {
        "requests.storage", "persistentvolumeclaims", "count/persistentvolumeclaims",
        "fast.storageclass.storage.k8s.io/requests.storage",
        "fast.storageclass.storage.k8s.io/persistentvolumeclaims"};

    begin(0);
    for (size_t i = 0; i < DC_LEN(resources); i++) {
        const json_t *quota = limit_claims(resources[i], 4);
        const char *name = sim_text("day-%zu", i);

        await_complete(back_up(NS, name, name));
        sim_require(world.most_copies == 1, "%s: %zu copies", resources[i], world.most_copies);
        delete_and_await(quota);
    }
}

static void reads_in_parallel_where_there_is_room(void)
{
    begin(0);
    sim_bucket_is.push_ms = 10 * SIM_MINUTE;
    const json_t *quota = limit_claims("late.storageclass.storage.k8s.io/requests.storage", 0);
    const json_t *export = back_up(NS, "monday", "monday");

    sim_await(sim_attached_exports() == 2);
    await_complete(export);
    delete_and_await(quota);
    limit_claims("requests.storage", 5);
    export = back_up(NS, "tuesday", "tuesday");
    sim_await(sim_attached_exports() == 2);
    await_complete(export);
}

/* Waiting for the other backup is no failure, however long it takes. */
static void two_backups_take_turns(void)
{
    begin(1);
    sim_bucket_is.push_ms = 25 * SIM_MINUTE;
    const json_t *first = back_up(NS, "monday", "monday");

    sim_await(sim_attached_exports() == 1);
    const json_t *second = back_up(NS, "tuesday", "tuesday");

    sim_await(export_is(second, "Running", "WaitingForQuota"));
    sim_within(3 * SIM_HOUR, export_is(first, "Succeeded", "Pushed") &&
                                 export_is(second, "Succeeded", "Pushed"));
    await_complete(first);
    await_complete(second);
}

static void holds_no_quota_while_the_bucket_is_away(void)
{
    begin(1);
    sim_bucket_is.denies = true;
    sim_bucket_is.push_ms = 5 * SIM_MINUTE;
    const json_t *export = back_up(NS, "monday", "monday");

    sim_await(export_is(export, "Pending", "AccessDenied"));
    sim_run_for(SIM_HOUR);
    assert_int_equal(world.most_copies, 0);
    sim_bucket_is.denies = false;
    sim_await(sim_count_pushes(DATA) > 0 && sim_count_pushes(LOGS) > 0);
    sim_bucket_is.denies = true;
    sim_within(25 * SIM_MINUTE, count_copies() == 0);
    world.most_copies = 0;
    sim_run_for(2 * SIM_HOUR);
    assert_int_equal(world.most_copies, 0);
    sim_bucket_is.denies = false;
    await_complete(export);
}

/* --- Volumes that cannot be read --- */

static void a_schedule_stores_the_readable_volumes(void)
{
    begin(0);
    const json_t *schedule = create_schedule(NS, "db", "@yearly");
    const json_t *export = create_export(NS, "db", WORKLOAD, "db", to_bucket("db"));

    world.refused = ".1";
    const char *partial = take_scheduled(schedule, (struct snapshot){0});

    sim_await(export_is(export, "Scheduled", "Incomplete") && export_says(export, "PVC logs") &&
              export_says(export, "the webhook says no"));
    sim_settle();
    const json_t *entry = json_array_get(dc_json_at(sim_latest(export), "status.snapshots"), 0);

    assert_string_equal(sim_dump(dc_json_at(entry, "lastCopyOf")), "[\"data\"]");
    assert_null(dc_json_at(entry, "damage"));
    assert_null(dc_json_at(sim_latest(export), "status.lastBackupTime"));
    assert_null(sim_bucket_recover(sim_text(BUCKET "/db/%s", partial), "logs"));

    world.refused = NULL;
    const char *next = take_scheduled(schedule, (struct snapshot){0});

    sim_await(has_backup(export, next) && export_is(export, "Scheduled", "OnSchedule"));
    assert_string_equal(sim_bucket_recover(sim_text(BUCKET "/db/%s", next), "logs"),
                        content_of(NS, next, "logs"));
}

static void an_unreadable_volume_passes_the_quota_on(void)
{
    begin(1);
    sim_bucket_is.push_ms = 2 * SIM_MINUTE;
    sim_bucket_is.unreadable = DATA;
    await_partial(back_up(NS, "monday", "monday"), "data", "bad block");
}

/* The first volume to recover must not make the other one look unreadable. */
static void a_common_failure_skips_no_volume(void)
{
    begin(0);
    world.refused = "export-";
    const json_t *export = back_up(NS, "monday", "monday");

    sim_run_for(SIM_HOUR);
    assert_true(export_is(export, "Pending", "CopyFailed"));
    world.refused = ".1";
    sim_await(sim_count_pushes(DATA) > 0 && sim_attached_exports() == 0);
    world.refused = NULL;
    await_complete(export);
}

static void an_abandoned_backup_is_deleted_without_retention(void)
{
    begin(1);
    const json_t *schedule = create_schedule(NS, "db", "@yearly");
    const json_t *export = create_export(NS, "db", WORKLOAD, "db", to_bucket("db"));

    sim_bucket_is.push_ms = 5 * SIM_MINUTE;
    const char *first = take_scheduled(schedule, (struct snapshot){0});
    const char *prefix = sim_text(BUCKET "/db/%s/", first);

    sim_await(sim_count_pushes(DATA) > 0 && sim_count_pushes(LOGS) > 0);
    sim_bucket_is.denies = true;
    assert_true(sim_bucket_count(prefix) > 1);
    const char *second = take_scheduled(schedule, (struct snapshot){0});

    sim_within(2 * SIM_HOUR,
               !dc_json_text_is(sim_latest(export), "status.storing.name", first));
    sim_bucket_is.denies = false;
    sim_await(has_backup(export, second) && sim_bucket_count(prefix) == 0);
}

/* --- Static PVs --- */

/* Backs up the team's PVC, and the PVC "static". `csi` has further fields of its PV's source. */
static const json_t *back_up_static_volume(const char *class, const char *csi)
{
    sim_set_content(sim_get(DC_KUBE_PVC, NS, "own"), content_of(NS, "all", "own"));
    sim_set_content_at("static", content_of(NS, "all", "static"));
    sim_create("{kind: PersistentVolume, metadata: {name: static}, spec: {csi: "
               "{driver: " SIM_DRIVER ", volumeHandle: static, %s}, storageClassName: '%s', "
               "volumeMode: Block, accessModes: [ReadWriteOnce], capacity: {storage: 1Gi}}}",
               csi, class);
    const json_t *claim = sim_create(
        "{kind: PersistentVolumeClaim, metadata: {namespace: " NS ", name: static}, spec: "
        "{volumeName: static, storageClassName: '%s', volumeMode: Block, accessModes: "
        "[ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}",
        class);

    sim_await(dc_json_text_is(sim_latest(claim), "status.phase", "Bound"));
    sim_create("{kind: WorkloadSnapshot, metadata: {namespace: " NS ", name: all}, spec: "
               "{source: {kind: PersistentVolumeClaim, selector: {}}}}");
    return create_export(NS, "all", WORKLOAD, "all", to_bucket("all"));
}

static const json_t *find_static_copy(const json_t *export, const char *class)
{
    const json_t *claim = sim_get(DC_KUBE_PVC, NS, sim_text("export-%s.1", sim_uid(export)));

    return dc_json_text_is(claim, "spec.storageClassName", class) ? claim : NULL;
}

static void a_volume_without_a_class_borrows_one(void)
{
    begin(0);
    sim_pause(&copier, true);
    const json_t *export = back_up_static_volume("", "");

    sim_await(find_static_copy(export, "fast"));
    sim_pause(&copier, false);
    await_complete(export);
}

static void tries_each_class_of_the_driver(void)
{
    begin(0);
    sim_create("{kind: StorageClass, metadata: {name: a-far, " SIM_PRIVATE
               "}, provisioner: " SIM_DRIVER ", parameters: {pool: far}}");
    sim_create("{kind: StorageClass, metadata: {name: near, " SIM_PRIVATE
               "}, provisioner: " SIM_DRIVER ", parameters: {pool: near}}");
    sim_delete(sim_get(DC_KUBE_STORAGECLASS, NULL, "late"));
    sim_pause(&copier, true);
    const json_t *export = back_up_static_volume("removed", "volumeAttributes: {pool: near}");

    for (const char *const *class = (const char *const[]){"fast", "near", "a-far", NULL};
         *class; class ++) {
        sim_await(find_static_copy(export, *class));
        const json_t *claim = find_static_copy(export, *class);

        sim_await(!sim_get(DC_KUBE_POPULATION, NS, sim_name(claim)));
        sim_patch_status(sim_create("{kind: Population, metadata: {namespace: " NS
                                    ", name: %s, ownerReferences: [%s]}}",
                                    sim_name(claim), sim_owner_reference(claim)),
                         "{phase: Failed}");
    }
    sim_run_for(SIM_MINUTE);
    assert_non_null(find_static_copy(export, "a-far"));
    sim_pause(&copier, false);
    await_complete(export);
}

/* No StorageClass has the Secret that opens the volume. */
static void reports_that_no_class_fits(void)
{
    begin(0);
    await_partial(
        back_up_static_volume("", "nodeStageSecretRef: {namespace: keys, name: luks}"),
        "static", "Create a StorageClass");
}

static struct dc_agent_settings direct = {.direct_drivers = {.item = {SIM_DRIVER}, .n = 1}};
static const struct dc_controller_entry only_exports[] = {{&dc_exports_controller, &direct},
                                                          {0}};
static const struct dc_controller_entry with_snapshots[] = {
    {&dc_exports_controller, &direct}, {&dc_snapshots_controller, NULL}, {0}};
static const struct sim_neighbour *const neighbours[] = {
    SIM_STORAGE, SIM_SNAPSHOTS, &sim_scheduler, &sim_kubelet, &sim_agent,
    &sim_bucket, &copier,       &admission,     NULL};

#define SCENARIO(function, list, ...)                                                      \
    {                                                                                      \
        .name = #function, .run = function, .controllers = list, .neighbours = neighbours, \
        .check = check_exports, __VA_ARGS__                                                \
    }

static const struct sim_scenario scenarios[] = {
    SCENARIO(one_volume_of_spare_quota_is_enough, only_exports, .max_runs = 24),
    SCENARIO(leaves_room_in_each_kind_of_quota, only_exports, .max_runs = 3),
    SCENARIO(reads_in_parallel_where_there_is_room, only_exports, .max_runs = 3),
    SCENARIO(two_backups_take_turns, only_exports, .max_runs = 3),
    SCENARIO(holds_no_quota_while_the_bucket_is_away, only_exports, .max_runs = 3),
    SCENARIO(a_schedule_stores_the_readable_volumes, only_exports, .max_runs = 6),
    SCENARIO(an_unreadable_volume_passes_the_quota_on, only_exports, .max_runs = 6),
    SCENARIO(a_common_failure_skips_no_volume, only_exports, .max_runs = 3),
    SCENARIO(an_abandoned_backup_is_deleted_without_retention, only_exports, .max_runs = 3),
    SCENARIO(a_volume_without_a_class_borrows_one, with_snapshots, .max_runs = 3),
    SCENARIO(tries_each_class_of_the_driver, with_snapshots, .calm_only = true),
    SCENARIO(reports_that_no_class_fits, with_snapshots, .max_runs = 3),
};

SIM_MAIN(scenarios)
