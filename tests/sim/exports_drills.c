// SPDX-License-Identifier: Apache-2.0
/*
 * sim/exports_drills.c - scenarios of drills (test restores), with the real PVC controller.
 * test_exports.c runs them.
 */
#include "sim/exports_drills.h"

#include "base/num.h"
#include "runtime/names.h"
#include "runtime/schedule/schedule.h"
#include "sim/exports_fixture.h"

#define NS "shop"

static struct {
    const json_t *schedule, *export;
    json_t *filled; /* The set of Import URLs from which a PVC was populated. */
    bool has_quota; /* A quota exists, and is exhausted. */
    bool is_tight;  /* A drill's PVC leaves no quota for others. */
    bool encrypts;
    void (*check_removal)(const char *folder, bool done);
} world;

static const char *url_of(const char *backup, const char *object)
{
    return sim_text(BUCKET "/db/%s/%s", backup, object);
}

static const json_t *get_status(const char *path)
{
    return dc_json_at(sim_latest(world.export), sim_text("status.%s", path));
}

static const json_t *get_entry(const char *backup)
{
    return dc_json_find(get_status("snapshots"), "name", backup);
}

static bool proven_is(const char *status, const char *reason, const char *text)
{
    const json_t *proven = dc_json_find(get_status("conditions"), "type", "Proven");

    return dc_json_text_is(proven, "status", status) &&
           dc_json_text_is(proven, "reason", reason) &&
           strstr(dc_json_text_or_empty(proven, "message"), text);
}

static const json_t *find_drill_claim(void)
{
    sim_each (claim, DC_KUBE_PVC, NS)
        if (dc_json_label(claim, DC_LABEL_DRILL_OF))
            return claim;
    return NULL;
}

static bool is_clean(void)
{
    return !get_status("drill.running") && !get_status("storing") &&
           sim_count(DC_KUBE_IMPORT, NS) == 0 && sim_count(DC_KUBE_PVC, NULL) == 0 &&
           sim_count(DC_KUBE_PV, NULL) == 0;
}

static bool has_metric(const char *name, int64_t value)
{
    return strstr(sim_metrics(),
                  sim_text("\ndecant_backup_%s{namespace=\"" NS "\",name=\"db\"} %lld\n", name,
                           (long long)value));
}

/* --- Invariants --- */

static void note_fill(const json_t *claim)
{
    const json_t *import = sim_get(DC_KUBE_IMPORT, NS, sim_name(claim));

    if (import && dc_json_text_is(claim, "status.phase", "Bound") &&
        dc_json_annotation(sim_get(DC_KUBE_PV, NULL, dc_json_str(claim, "spec.volumeName")),
                           DC_ANNOTATION_POPULATED))
        assert_true(dc_json_put(world.filled, dc_json_str(import, "spec.s3.url"), json_true()));
}

static void check_verdict(const json_t *before, const json_t *entry)
{
    static const char *const volumes[] = {"data", "logs"};
    const char *name = dc_json_str(entry, "name");
    const char *ending =
        world.encrypts || dc_json_str(entry, "changesSince") ? "decant-chain" : "zst";
    bool is_intact = sim_bucket_is_intact(
        url_of(name, world.encrypts ? "manifests.yaml.age" : "manifests.yaml"));

    for (size_t i = 0; i < DC_LEN(volumes); i++) {
        const char *url = url_of(name, sim_text("%s.%s", volumes[i], ending));

        is_intact = is_intact && sim_bucket_is_intact(url);
        sim_require(sim_equal(before, entry, "restoreTime") ||
                        json_object_get(world.filled, url),
                    "I13: %s counts as restored, and no claim has got %s", name, url);
    }
    sim_require(!is_intact || sim_equal(before, entry, "damage") ||
                    !dc_json_at(entry, "damage"),
                "%s is intact, and counts as damaged", name);
}

void check_drills(const struct sim_change *change)
{
    const json_t *entry;
    size_t i, claims = 0;

    check_exports(change);
    if (!world.filled)
        return;
    sim_each (claim, DC_KUBE_PVC, NS)
        claims += dc_json_label(claim, DC_LABEL_DRILL_OF) != NULL;
    sim_require(claims <= 1, "a drill has %zu claims at once", claims);
    if (change->kind == DC_KUBE_PVC && change->after)
        note_fill(change->after);
    json_array_foreach (dc_json_at(change->after, "status.snapshots"), i, entry)
        check_verdict(dc_json_find(dc_json_at(change->before, "status.snapshots"), "name",
                                   dc_json_str(entry, "name")),
                      entry);
}

static void check_removal(const char *folder, bool done)
{
    const json_t *read =
        get_entry(dc_json_text_or_empty(get_status("drill"), "running.backup"));

    world.check_removal(folder, done);
    for (; read; read = get_entry(dc_json_text_or_empty(read, "changesSince")))
        sim_require(!dc_json_text_is(read, "name", strrchr(folder, '/') + 1),
                    "%s is deleted while a drill reads it", folder);
}

bool serve_quota(const struct sim_request *request, struct sim_reply *ret)
{
    if (request->verb != DC_KUBE_CREATE || request->kind != DC_KUBE_PVC ||
        !(dc_json_label(request->body, DC_LABEL_DRILL_OF)
              ? world.has_quota
              : world.is_tight && find_drill_claim()))
        return false;
    *ret = sim_refusal(403, "Forbidden", "exceeded quota: storage");
    return true;
}

static void forget_run(void)
{
    memset(&world, 0, sizeof world);
}

const struct sim_neighbour drill_watcher = {.name = "drill-watcher", .begin = forget_run};

/* --- Scenarios --- */

/* Faults begin with start_drills(). */
static void begin_backups(const char *more)
{
    world.filled = sim_keep(json_object());
    world.check_removal = sim_bucket_is.removing;
    sim_bucket_is.removing = check_removal;
    sim_allow_faults(false);
    prepare_backups(NS);
    world.schedule = create_schedule(NS, "db", "@yearly");
    world.export = create_export(
        NS, "db", WORKLOAD, "db",
        sim_text("%s, %s", world.encrypts ? to_encrypted("db", "") : to_bucket("db"), more));
}

static const char *store_backup(void)
{
    sim_run_for(2 * SIM_SECOND);
    const char *name = take_scheduled(world.schedule, (struct snapshot){0});

    sim_await(has_backup(world.export, name) && !get_status("storing"));
    return name;
}

static void start_drills(const char *more)
{
    sim_allow_faults(true);
    sim_patch(world.export, "{spec: {drill: {schedule: '@every 2h', %s}}}", more);
    sim_await(get_status("drill.startTime"));
}

static void await_drill(void)
{
    const json_t *before = get_status("drill.completionTime");

    sim_within(3 * SIM_HOUR, !json_equal(get_status("drill.completionTime"), before) &&
                                 get_status("drill.completionTime") && is_clean());
}

/* The StorageClass retains its volumes. */
void drill_verifies_a_backup(void)
{
    sim_create("{kind: StorageClass, metadata: {name: kept, " SIM_PRIVATE
               "}, provisioner: " SIM_DRIVER ", reclaimPolicy: Retain}");
    begin_backups("");
    const char *name = store_backup();
    start_drills("storageClassName: kept");
    await_drill();
    assert_true(proven_is("True", "Restored", ""));
    assert_true(
        json_equal(get_status("lastRestoreTime"), dc_json_at(get_entry(name), "restoreTime")));
    if (!sim_is_calm())
        return;
    assert_int_equal(sim_events(world.export, "BackupRestored"), 1);
    assert_true(has_metric("last_restore_timestamp_seconds",
                           dc_time_s(sim_latest(world.export), "status.lastRestoreTime")));
    assert_true(has_metric("drill_deadline_timestamp_seconds",
                           dc_time_s(get_status("drill"), "deadline")));
    assert_true(has_metric("damaged", 0));
}

/* A wrong key is reported as a problem, but not as damage. */
void drill_verifies_encrypted_backups(void)
{
    world.encrypts = true;
    give_key(first_key);
    begin_backups("");
    const char *old = store_backup();

    give_key(second_key);
    const char *name = store_backup();
    assert_string_equal(sim_bucket_key(url_of(name, "data.zst.age")), second_key);
    start_drills("olderBackups: 1");
    sim_within(3 * SIM_HOUR,
               strstr(dc_json_text_or_empty(
                          dc_json_find(get_status("conditions"), "type", "Proven"), "message"),
                      "wrong key"));
    give_key(sim_text("%s\n%s", second_key, first_key));
    sim_within(6 * SIM_HOUR, dc_json_at(get_entry(old), "restoreTime") && is_clean());
    assert_true(proven_is("True", "Restored", ""));
}

/* Kathmandu is 5:45 ahead of UTC. */
void drill_verifies_adopted_backups_by_local_time(void)
{
    begin_backups("");
    const char *whole = store_backup(), *latest = store_backup(),
               *owner = sim_uid(world.export);

    delete_and_await(world.export);
    sim_delete(sim_get(DC_KUBE_WORKLOADSNAPSHOT, NS, whole));
    sim_delete(sim_get(DC_KUBE_WORKLOADSNAPSHOT, NS, latest));
    sim_patch(world.schedule, "{spec: {timeZone: Asia/Kathmandu}}");
    world.export = create_export(NS, "db", WORKLOAD, "db",
                                 sim_text("%s, adoptFrom: [%s], drill: {schedule: '0 * * * *'}",
                                          to_bucket("db"), owner));
    await_drill();
    assert_true(dc_json_at(get_entry(whole), "restoreTime") &&
                dc_json_at(get_entry(latest), "restoreTime"));
    await_drill();
    assert_int_equal(dc_time_s(get_status("drill"), "startTime") / 60 % 60, 15);
}

/* The flipped bit is in the base of the latest backup. */
void finds_a_flipped_bit(void)
{
    begin_backups("snapshotsToKeep: 3, fullEvery: 3");
    store_backup();
    store_backup();
    const char *good = store_backup(), *base = store_backup(), *latest = store_backup();

    sim_bucket_flip(url_of(base, "logs.zst"));
    start_drills("olderBackups: 0");
    await_drill();
    sim_allow_faults(false);
    assert_true(proven_is("False", "Damaged", "volume logs"));
    sim_require_if_calm(export_is(world.export, "Scheduled", "Damaged"));
    /* A lost call may have to be repeated first. */
    sim_await(export_is(world.export, "Scheduled", "Damaged"));
    assert_true(dc_json_at(get_entry(latest), "damage") &&
                dc_json_at(get_entry(base), "suspect"));
    assert_true(!sim_is_calm() || sim_events(world.export, "BackupDamaged") == 1);
    sim_await(has_metric("damaged", 1));

    assert_null(dc_json_at(get_entry(store_backup()), "changesSince"));
    store_backup();
    sim_settle();
    assert_true(has_backup(world.export, good));
    sim_patch(world.export, "{spec: {drill: {olderBackups: 1, acknowledgedDamage: [%s]}}}",
              latest);
    await_drill();
    assert_non_null(dc_json_at(get_entry(base), "damage"));
    sim_await(has_metric("damaged", 1));
    store_backup();
    sim_await(count_backups(world.export) == 3 && proven_is("True", "Restored", ""));
}

/* Drills find each kind of damage in turn. A repaired backup counts as good again. */
void reads_older_backups_in_turn(void)
{
    begin_backups("fullEvery: 1");
    const char *first = store_backup(), *second = store_backup(), *third = store_backup(),
               *intact = store_backup();

    store_backup();
    sim_bucket_flip(url_of(first, "manifests.yaml"));
    sim_bucket_put(url_of(second, "manifests.yaml"), NULL);
    sim_bucket_put(url_of(third, "logs.zst"), NULL);
    start_drills("olderBackups: 2");
    await_drill();
    assert_non_null(strstr(dc_json_text_or_empty(get_entry(first), "damage"), "checksum"));
    assert_non_null(strstr(dc_json_text_or_empty(get_entry(second), "damage"), "not in the"));
    assert_null(dc_json_at(get_entry(third), "drillTime"));
    await_drill();
    assert_true(dc_json_at(get_entry(third), "damage") &&
                dc_json_at(get_entry(intact), "restoreTime"));
    sim_await(has_metric("damaged", 3) && export_is(world.export, "Scheduled", "OnSchedule"));
    sim_bucket_flip(url_of(first, "manifests.yaml"));
    await_drill();
    sim_await(dc_json_at(get_entry(first), "restoreTime") && has_metric("damaged", 2));
}

/* check_drills() verifies that none of these errors is reported as damage. */
void distinguishes_temporary_errors_from_damage(void)
{
    begin_backups("");
    const char *name = store_backup();

    sim_bucket_is.denies = true;
    start_drills("timeoutSeconds: 1800");
    sim_await(proven_is("False", "DrillWaiting", "denies"));
    sim_bucket_is.denies = false;
    sim_bucket_is.hides = true;
    sim_await(proven_is("False", "DrillWaiting", "404"));
    sim_bucket_is.hides = false;
    world.has_quota = true;
    sim_await(proven_is("False", "DrillWaiting", "exceeded quota"));
    sim_await(proven_is("False", "DrillFailed", "exceeded quota") && is_clean());
    assert_string_equal(dc_json_str(get_entry(store_backup()), "changesSince"), name);
    sim_within(5 * SIM_HOUR, proven_is("False", "DrillOverdue", "exceeded quota"));
    assert_true(export_is(world.export, "Scheduled", "OnSchedule"));
    world.has_quota = false;
    await_drill();
    assert_true(proven_is("True", "Restored", "") && !get_status("drill.failure"));

    sim_patch(world.export, "{spec: {drill: {schedule: sometimes}}}");
    sim_await(proven_is("False", "InvalidSchedule", "spec.drill"));
    assert_int_equal(sim_events(world.export, "BackupDamaged"), 0);
}

void a_drill_holds_back_retention(void)
{
    begin_backups("snapshotsToKeep: 1, fullEvery: 2");
    const char *base = store_backup(), *read = store_backup();

    sim_bucket_is.fill_ms = 10 * SIM_MINUTE;
    start_drills("olderBackups: 0");
    store_backup();
    sim_run_for(SIM_MINUTE);
    assert_true(has_backup(world.export, base) && has_backup(world.export, read));
    await_drill();
    /* The chain stays as the last verified one, until the next drill. */
    sim_run_for(5 * SIM_MINUTE);
    assert_true(has_backup(world.export, base) && has_backup(world.export, read));
    sim_patch(world.export, "{spec: {drill: {request: again}}}");
    sim_await(count_backups(world.export) == 1);
    assert_true(proven_is("True", "Restored", ""));
}

void a_drill_yields_to_backups(void)
{
    begin_backups("");
    store_backup();
    start_drills("storageClassName: lost");
    sim_await(find_drill_claim());
    world.is_tight = true;
    store_backup();
    world.is_tight = false;
    sim_create("{kind: StorageClass, metadata: {name: lost}, provisioner: " SIM_DRIVER "}");
    await_drill();
    assert_true(proven_is("True", "Restored", ""));
}

void a_drill_yields_its_quota_to_any_backup(void)
{
    begin_backups("");
    store_backup();
    sim_create("{kind: ResourceQuota, metadata: {namespace: " NS
               ", name: team}, spec: {hard: {persistentvolumeclaims: '1'}}}");
    start_drills("storageClassName: lost");
    sim_await(find_drill_claim());
    world.is_tight = true;
    const json_t *other = back_up(NS, "once", "once");

    sim_await(export_is(other, "Succeeded", "Pushed"));
    assert_null(dc_json_at(sim_latest(other), "status.push.missingVolumes"));
    world.is_tight = false;
    sim_create("{kind: StorageClass, metadata: {name: lost}, provisioner: " SIM_DRIVER "}");
    await_drill();
}

/* Whenever a drill ends, it deletes its own objects and no others. */
void a_drill_deletes_only_its_own_objects(void)
{
    begin_backups("");
    store_backup();
    sim_await(is_clean());
    const json_t *alike =
        sim_create("{kind: Import, metadata: {namespace: " NS ", name: drill-%s-1-0}, spec: "
                   "{blank: {}}}",
                   sim_uid(world.export));
    const json_t *owned =
        sim_create("{kind: Import, metadata: {namespace: " NS ", name: mine, ownerReferences: "
                   "[%s]}, spec: {blank: {}}}",
                   sim_owner_reference(world.export));

    sim_bucket_is.fill_ms = 30 * SIM_MINUTE;
    start_drills("");
    sim_await(sim_running_fills() == 1);
    sim_patch(world.export, "{spec: {drill: null}}");
    sim_await(sim_count(DC_KUBE_IMPORT, NS) == 2 && sim_count(DC_KUBE_PV, NULL) == 0 &&
              !find_drill_claim() && !get_status("drill"));
    assert_true(sim_latest(alike) && sim_latest(owned));

    start_drills("");
    sim_await(sim_running_fills() == 1);
    sim_patch(sim_get(DC_KUBE_IMPORT, NS, sim_name(find_drill_claim())),
              "{spec: {s3: {url: 'https://s3.example.org/other/disk'}}}");
    sim_await(proven_is("False", "DrillFailed", "was changed, replaced or deleted"));
    sim_within(2 * SIM_HOUR, get_status("drill.running") && find_drill_claim());
    sim_delete(alike);
    sim_delete(world.export);
    sim_await(is_clean());
}

/* If the PVC were bound to that volume, deleting it would delete the volume. */
void a_drill_keeps_an_unrelated_volume(void)
{
    begin_backups("");
    store_backup();
    sim_await(is_clean());
    sim_set_content_at("theirs", "precious");
    const json_t *theirs = sim_create(
        "{kind: PersistentVolume, metadata: {name: theirs}, spec: {csi: {driver: " SIM_DRIVER
        ", volumeHandle: theirs}, storageClassName: fast, volumeMode: Block, accessModes: "
        "[ReadWriteOnce], capacity: {storage: 1Gi}, persistentVolumeReclaimPolicy: Delete}}");

    start_drills("");
    sim_await(proven_is("True", "Restored", "") && !find_drill_claim());
    assert_null(dc_json_at(sim_latest(theirs), "spec.claimRef"));
    assert_string_equal(sim_content_at("theirs"), "precious");
}
