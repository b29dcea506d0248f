// SPDX-License-Identifier: Apache-2.0
/* sim/exports_imports.c - PVCs whose Import has spec.backup, for each state of the bucket. */
#include <string.h>

#include "chain/lineage.h"
#include "runtime/names.h"
#include "sim/exports_catalogue.h"
#include "sim/neighbours/agent.h"
#include "sim/neighbours/bucket_objects.h"

#define NS "shop"

/* Faults begin here. */
static const json_t *create_import(const char *of_backup, const char *of_spec)
{
    sim_allow_faults(true);
    return sim_create("{kind: Import, metadata: {namespace: " NS
                      ", name: latest}, spec: {backup: {url: '" BUCKET
                      "/db/', secretRef: login, schedule: db, %s}, %s}}",
                      of_backup, of_spec);
}

static const json_t *create_sized(const char *name, const char *mode, const char *size)
{
    return sim_create("{kind: PersistentVolumeClaim, metadata: {namespace: " NS
                      ", name: %s}, spec: {storageClassName: fast, volumeMode: %s, "
                      "accessModes: [ReadWriteOnce], resources: {requests: {storage: %s}}, "
                      "dataSourceRef: {apiGroup: " DC_KUBE_GROUP
                      ", kind: Import, name: latest}}}",
                      name, mode, size);
}

static const json_t *create_claim(const char *name)
{
    return create_sized(name, "Block", "1Gi");
}

static bool is_bound(const json_t *claim)
{
    return dc_json_text_is(sim_latest(claim), "status.phase", "Bound");
}

static bool waits_with(const json_t *claim, const char *text)
{
    const json_t *population = sim_get(DC_KUBE_POPULATION, NS, sim_name(claim));

    assert_false(is_bound(claim));
    return population && strstr(sim_dump(json_object_get(population, "status")), text);
}

static void await_backup(const json_t *claim, const char *backup)
{
    sim_await(is_bound(claim));
    assert_string_equal(sim_content(sim_latest(claim)),
                        content_of(NS, backup, sim_name(claim)));
}

static void await_empty(const json_t *claim)
{
    sim_await(is_bound(claim));
    assert_string_equal(sim_content(sim_latest(claim)), sim_source("blank")->content);
    sim_require_if_calm(sim_events(claim, "StartsEmpty") == 1);
}

void starts_empty_only_if_no_backup_ever_had_the_volume(void)
{
    (void)get_bucket(1);
    const struct shop s = open_shop(to_bucket("db"), "");
    const char *name = store_in(&s, (struct snapshot){0});
    const json_t *import = create_import("ifNone: Empty", ""), *claim;

    sim_bucket_is.denies = true;
    claim = create_claim("data");
    sim_await(waits_with(claim, "denies"));
    sim_bucket_put(in_folder(name, "manifests.yaml"), NULL);
    sim_bucket_is.denies = false;
    sim_await(waits_with(claim, "is unfinished"));
    sim_bucket_hide(in_folder(name, ""));
    sim_await(waits_with(claim, "a VolumeExport has stored backups"));
    lose_cluster(&s);
    sim_await(waits_with(claim, "the backups were deleted"));
    sim_patch(import, "{spec: {backup: {ifNone: Wait}}}");
    sim_await(waits_with(claim, "ifNone"));
    sim_bucket_erase(BUCKET);
    sim_run_for(SIM_HOUR);
    /* In other runs, the last check may have failed. */
    sim_require_if_calm(waits_with(claim, "ifNone"));
    sim_await(waits_with(claim, "ifNone"));
    sim_patch(import, "{spec: {backup: {ifNone: Empty}}}");
    await_empty(claim);
}

void chooses_a_backup_without_agents(void)
{
    const struct shop s = open_shop(to_bucket("db"), "");
    const char *name = store_in(&s, (struct snapshot){0});

    lose_cluster(&s);
    sim_each (pod, DC_KUBE_POD, "decant-system")
        sim_delete(pod);
    sim_patch(sim_get(DC_KUBE_STORAGECLASS, NULL, "fast"),
              "{metadata: {annotations: {" DC_KUBE_GROUP "/fill-mode: worker}}}");
    sim_create_file("deploy/worker/podtemplate.yaml");
    sim_settle();
    create_import("", "");
    await_backup(create_claim("data"), name);
}

static void create_live_claims(void)
{
    for (const char *const *name = (const char *const[]){"data", "logs", NULL}; *name; name++) {
        const json_t *claim =
            sim_create("{kind: PersistentVolumeClaim, metadata: {namespace: " NS
                       ", name: %s}, spec: {storageClassName: fast, volumeMode: Block, "
                       "accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}",
                       *name);

        sim_await(is_bound(claim));
        sim_set_content(sim_latest(claim), sim_text("live-%s", *name));
    }
    sim_create("{kind: RoleBinding, metadata: {namespace: " NS
               ", name: restores}, roleRef: {kind: ClusterRole, name: decant-restores}, "
               "subjects: [{kind: ServiceAccount, namespace: decant-system, name: "
               "decant-controller}]}");
}

/* `more` has further members of the spec. */
static void restore_with(const char *backup, const char *more, const char *outcome)
{
    const json_t *restore = sim_create("{kind: WorkloadRestore, metadata: {namespace: " NS
                                       ", generateName: r}, spec: {backup: {name: %s, %s}}",
                                       backup, more);

    sim_await(strstr(sim_dump(dc_json_at(sim_latest(restore), "status.conditions")), outcome));
    sim_await(!sim_get(DC_KUBE_IMPORT, NS, sim_text("restore-%s", sim_uid(restore))));
}

#define ALL_PVCS "exportName: db}, target: {kind: PersistentVolumeClaim}"

static void restore_backup(const char *name, const char *location, const char *outcome)
{
    const json_t *restore =
        sim_create("{kind: WorkloadRestore, metadata: {namespace: " NS
                   ", name: %s}, spec: {target: {kind: PersistentVolumeClaim}, "
                   "claimNames: [data, logs], backup: {name: %s, %s}}}",
                   name, name, location);

    sim_await(strstr(sim_dump(dc_json_at(sim_latest(restore), "status.conditions")), outcome));
    sim_settle();
}

void restores_a_backup_in_place(void)
{
    const struct shop s = open_shop(to_bucket("db"), "");
    const char *first = store_in(&s, (struct snapshot){0});

    store_in(&s, (struct snapshot){0});
    create_live_claims();
    sim_allow_faults(true);
    restore_backup(first, sim_text("exportName: %s", sim_name(s.export)),
                   "the volumes are restored");
    await_backup(sim_get(DC_KUBE_PVC, NS, "data"), first);
    await_backup(sim_get(DC_KUBE_PVC, NS, "logs"), first);
    assert_int_equal(sim_copies("live-data"), 1);
}

static const char *store_one_backup(void)
{
    const struct shop s = open_shop(to_bucket("db"), "");
    const char *name = store_in(&s, (struct snapshot){0});

    create_live_claims();
    return name;
}

void recreates_a_lost_pvc_from_its_backup(void)
{
    const char *name = store_one_backup();

    delete_and_await(sim_get(DC_KUBE_PVC, NS, "logs"));
    sim_allow_faults(true);
    restore_with(name, ALL_PVCS, "the volumes are restored");
    await_backup(sim_get(DC_KUBE_PVC, NS, "data"), name);
    await_backup(sim_get(DC_KUBE_PVC, NS, "logs"), name);
}

void restores_a_backup_beside_its_pvc(void)
{
    const char *name = store_one_backup();

    sim_allow_faults(true);
    restore_with(name,
                 "exportName: db}, claimNames: [logs], target: {kind: PersistentVolumeClaim, "
                 "name: old-logs}",
                 "the volumes are restored");
    assert_string_equal(sim_content(sim_get(DC_KUBE_PVC, NS, "old-logs")),
                        content_of(NS, name, "logs"));
    assert_string_equal(sim_content(sim_get(DC_KUBE_PVC, NS, "data")), "live-data");
    assert_string_equal(sim_content(sim_get(DC_KUBE_PVC, NS, "logs")), "live-logs");
}

void restores_the_selected_part_of_a_partial_backup(void)
{
    const struct shop s = open_shop(to_bucket("db"), "");
    const char *name = store_in(&s, (struct snapshot){.lacks_logs = true});

    create_live_claims();
    sim_allow_faults(true);
    restore_with(name, ALL_PVCS, "lacks these PVCs: logs");
    assert_string_equal(sim_content(sim_get(DC_KUBE_PVC, NS, "data")), "live-data");
    restore_with(name, ALL_PVCS ", claimNames: [data]", "the volumes are restored");
    await_backup(sim_get(DC_KUBE_PVC, NS, "data"), name);
    assert_string_equal(sim_content(sim_get(DC_KUBE_PVC, NS, "logs")), "live-logs");
}

void gives_up_on_a_backup_that_it_cannot_read(void)
{
    const char *name = store_one_backup();

    sim_allow_faults(true);
    restore_with("db-20200101-000000", ALL_PVCS, "the bucket does not list it");
    sim_bucket_is.denies = true;
    restore_with(name, ALL_PVCS, "nothing was changed");
    sim_bucket_is.denies = false;
    sim_run_for(SIM_HOUR);
    assert_string_equal(sim_content(sim_get(DC_KUBE_PVC, NS, "data")), "live-data");
}

/* The PVCs' present storage is exact, so only the backup itself can tell. */
void keeps_the_undo_of_a_lossy_backup(void)
{
    const struct shop s = open_shop(to_bucket("db"), "");
    const char *name = store_in(&s, (struct snapshot){.is_lossy = true});

    create_live_claims();
    restore_backup(name, sim_text("exportName: %s", sim_name(s.export)), "may lose the owners");
    const json_t *restore = sim_get(DC_KUBE_WORKLOADRESTORE, NS, name);
    const json_t *undo =
        sim_get(DC_KUBE_WORKLOADSNAPSHOT, NS, dc_json_str(restore, "status.undo.snapshotName"));

    assert_non_null(undo);
    assert_null(dc_json_at(undo, "spec.ttlSeconds"));
}

/* The user's Import would take logs from an earlier backup, or else start it empty. */
void replaces_nothing_without_the_whole_backup(void)
{
    const struct shop s = open_shop(to_bucket("db"), "");
    const char *before = store_in(&s, (struct snapshot){.dropped_logs = true});

    create_live_claims();
    create_import("ifNone: Empty", "");
    sim_allow_faults(false);
    restore_backup(before, "importName: latest", "the backup does not contain PVC logs");
    store_in(&s, (struct snapshot){0});
    restore_backup(store_in(&s, (struct snapshot){.dropped_logs = true}), "importName: latest",
                   "the backup does not contain PVC logs");
    assert_string_equal(sim_content(sim_get(DC_KUBE_PVC, NS, "data")), "live-data");
    assert_string_equal(sim_content(sim_get(DC_KUBE_PVC, NS, "logs")), "live-logs");
}

void populates_pvcs_from_the_same_backup(void)
{
    const struct shop s = open_shop(to_bucket("db"), "snapshotsToKeep: 1");
    const char *first = store_in(&s, (struct snapshot){0});

    create_import("", "");
    sim_bucket_is.fill_ms = 10 * SIM_MINUTE;
    const json_t *data = create_claim("data");
    sim_await(sim_running_fills() == 1);
    const char *second = take_scheduled(s.schedule, (struct snapshot){0});
    sim_await(export_is(s.export, "Scheduled", "Recovering"));
    const json_t *logs = create_claim("logs");
    await_backup(data, first);
    await_backup(logs, first);
    sim_require_if_calm(sim_events(data, "BackupChosen") == 1);
    sim_await(has_backup(s.export, second));
    delete_and_await(data);
    data = create_claim("data");
    sim_await(waits_with(data, sim_text("volume logs, which was restored from %s", first)));
    sim_patch(sim_get(DC_KUBE_IMPORT, NS, "latest"), "{spec: {backup: {allowMixed: true}}}");
    await_backup(data, second);
}

/* A job's PVC, with an Import of the same name. The class "late" waits for the job's pod. */
static const json_t *create_copy(const char *name, const char *volume, const char *class)
{
    sim_create("{kind: Import, metadata: {namespace: " NS
               ", name: %s}, spec: {backup: {url: '" BUCKET
               "/db/', secretRef: login, schedule: db, volume: %s}}}",
               name, volume);
    return sim_create("{kind: PersistentVolumeClaim, metadata: {namespace: " NS
                      ", name: %s}, spec: {storageClassName: %s, volumeMode: Block, "
                      "accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}, "
                      "dataSourceRef: {apiGroup: " DC_KUBE_GROUP ", kind: Import, name: %s}}}",
                      name, class, name);
}

static void await_copy(const json_t *claim, const char *backup, const char *volume)
{
    sim_await(is_bound(claim));
    assert_string_equal(sim_content(sim_latest(claim)), content_of(NS, backup, volume));
}

static void schedule_job(const json_t *claim)
{
    sim_patch(claim, "{metadata: {annotations: {" DC_ANNOTATION_IMMEDIATE ": 'true'}}}");
}

void copies_pause_no_backup_and_share_one(void)
{
    const struct shop s = open_shop(to_bucket("db"), "snapshotsToKeep: 1, fullEvery: 1");

    store_in(&s, (struct snapshot){0});
    const json_t *twin = create_copy("twin", "data", "late");
    const json_t *logs = create_copy("job-logs", "logs", "late");
    const char *chosen = store_in(&s, (struct snapshot){0});

    sim_await(count_backups(s.export) == 1);
    sim_allow_faults(true);
    await_copy(create_copy("job-data", "data", "fast"), chosen, "data");
    store_in(&s, (struct snapshot){0});
    const char *latest = store_in(&s, (struct snapshot){0});

    sim_await(count_backups(s.export) == 2 && has_backup(s.export, chosen));
    schedule_job(twin);
    schedule_job(logs);
    await_copy(twin, chosen, "data");
    await_copy(logs, chosen, "logs");
    sim_await(count_backups(s.export) == 1 && has_backup(s.export, latest));
}

/* The slow copy keeps its backup, but neither a later job nor a recovery inherits it. */
void a_slow_copy_makes_nothing_else_stale(void)
{
    const struct shop s = open_shop(to_bucket("db"), "snapshotsToKeep: 1, fullEvery: 1");
    const char *old = store_in(&s, (struct snapshot){0});

    sim_bucket_is.fill_ms = 50 * SIM_MINUTE;
    const json_t *slow = create_copy("slow", "data", "fast");

    sim_await(sim_running_fills() == 1);
    sim_bucket_is.fill_ms = SIM_SECOND;
    const char *latest = store_in(&s, (struct snapshot){0});

    sim_run_for(SIM_MINUTE);
    await_copy(create_copy("later", "data", "fast"), latest, "data");
    create_import("", "");
    await_backup(create_claim("data"), latest);
    sim_require_if_calm(has_backup(s.export, old) && !is_bound(slow));
    await_copy(slow, old, "data");
    sim_await(!has_backup(s.export, old));
}

/* Like a staging namespace, this one has no VolumeExport that would report the later backup. */
void a_bound_copy_makes_no_later_copy_stale(void)
{
    const struct shop s = open_shop(to_bucket("db"), "");
    const char *old = store_in(&s, (struct snapshot){0});
    const json_t *first = create_copy("first", "data", "fast");

    await_copy(first, old, "data");
    const char *latest = store_in(&s, (struct snapshot){0});

    lose_cluster(&s);
    assert_true(is_bound(first));
    sim_allow_faults(true);
    await_copy(create_copy("later", "data", "fast"), latest, "data");
}

/* The other PVC has no Import, and has been in use since the backup. */
void a_recreated_pvc_waits_beside_newer_data(void)
{
    const struct shop s = open_shop(to_bucket("db"), "");
    const char *name = store_in(&s, (struct snapshot){0});

    create_live_claims();
    create_import("", "");
    delete_and_await(sim_get(DC_KUBE_PVC, NS, "data"));
    const json_t *data = create_claim("data");
    sim_await(waits_with(data, "volume logs, which has newer data"));
    delete_and_await(sim_get(DC_KUBE_PVC, NS, "logs"));
    await_backup(create_claim("logs"), name);
    await_backup(data, name);
}

static const char *store_line(const struct shop *s, const char *lineage)
{
    assert_non_null(lineage);
    return store_in(s, (struct snapshot){.lineage = lineage});
}

static const char *get_lineage(const json_t *claim)
{
    return dc_json_annotation(sim_latest(claim), DC_ANNOTATION_LINEAGE);
}

void a_damaged_backup_blocks_no_new_replica(void)
{
    const struct shop s = open_shop(to_bucket("db"), "");

    sim_bucket_put(in_folder(store_line(&s, "line=old"), "data.zst"), NULL);
    create_import("ifNone: Empty", "");
    await_empty(create_claim("new-replica"));
}

void uses_the_same_backup_as_a_bound_sibling_pvc(void)
{
    const struct shop s = open_shop(to_bucket("db"), "");

    store_line(&s, "line=old");
    const char *before = sim_timestamp();
    sim_run_for(SIM_MINUTE);
    const char *shared = store_line(&s, "line=old");
    const json_t *import = create_import("", ""), *data = create_claim("data");
    await_backup(data, shared);
    store_line(&s, "line=old");
    sim_patch(import, "{spec: {backup: {asOf: '%s'}}}", before);
    sim_settle();
    const json_t *logs = create_claim("logs");
    sim_await(waits_with(logs, "does not match the PVC of volume data"));
    sim_patch(import, "{spec: {backup: {asOf: null}}}");
    await_backup(logs, shared);
}

void an_empty_start_hides_no_backup(void)
{
    const struct shop s = open_shop(to_bucket("db"), "snapshotsToKeep: 1, fullEvery: 1");
    const char *good = store_line(&s, "line=old");
    const json_t *import = create_import("ifNone: Empty, volume: typo", ""),
                 *claim = create_claim("data");

    await_empty(claim);
    const char *empty = store_line(&s, get_lineage(claim));
    sim_patch(import, "{spec: {backup: {volume: null}}}");
    delete_and_await(claim);
    sim_settle();
    claim = create_claim("data");
    sim_await(waits_with(claim, sim_text("%s (began empty before 2026-", empty)) &&
              waits_with(claim, good));
    sim_patch(import, "{spec: {backup: {name: %s}}}", good);
    await_backup(claim, good);

    /* The choice is recorded, so the next restore needs no decision from the user. */
    sim_patch(import, "{spec: {backup: {name: null}}}");
    const char *next = store_line(&s, get_lineage(claim));
    sim_await(!has_backup(s.export, good));
    delete_and_await(claim);
    await_backup(create_claim("logs"), next);
    assert_true(has_backup(s.export, empty));
    sim_patch(s.export, "{spec: {volumesToForget: [data, logs]}}");
    sim_await(!has_backup(s.export, empty));
}

void a_returning_cluster_rolls_nothing_back(void)
{
    const struct shop s = open_shop(to_bucket("db"), "snapshotsToKeep: 1, fullEvery: 1");
    const char *first = store_line(&s, "line=old");

    create_import("", "");
    const json_t *claim = create_claim("data");
    await_backup(claim, first);
    const char *live = store_line(&s, get_lineage(claim)), *stale = store_line(&s, "line=old");
    delete_and_await(claim);
    claim = create_claim("data");
    sim_await(waits_with(claim, stale) &&
              waits_with(claim, sim_text("%s (continues %s)", live, first)));
    delete_and_await(claim);
}

static bool reports_history(const struct shop *s, const char *reason)
{
    return dc_json_text_is(dc_json_find(dc_json_at(sim_latest(s->export), "status.conditions"),
                                        "type", "Unambiguous"),
                           "reason", reason);
}

void moved_backups_restore_nothing_stale(void)
{
    struct shop s = open_shop(to_bucket("db"), "");

    store_line(&s, "line=old");
    lose_cluster(&s);
    s.destination = to_bucket("moved");
    follow_again(&s, "");
    const char *latest = store_line(&s, "line=old");
    const json_t *import = create_import("", "");
    sim_await(reports_history(&s, "ImportURLDiffers"));
    const json_t *claim = create_claim("data");
    sim_await(waits_with(claim, sim_text("%s, which is not at this url", latest)));
    sim_patch(import, "{spec: {backup: {url: '" BUCKET "/moved/'}}}");
    await_backup(claim, latest);
    sim_await(reports_history(&s, "Unambiguous"));
}

void a_rehearsal_stays_out_of_production(void)
{
    const struct shop s = open_shop(to_bucket("db"), "");
    const char *own = store_line(&s, "line=old");

    /* An export in another cluster does not know the owner of the URL. */
    sim_bucket_put(BUCKET "/db/.decant-owner-db", NULL);
    prepare_backups("rehearsal");
    const json_t *schedule = create_schedule("rehearsal", "db", "@yearly");
    const json_t *export = create_export("rehearsal", "db", WORKLOAD, "db", s.destination);
    const char *test = take_scheduled(
        schedule, (struct snapshot){.lineage = "line=test after=old@9999999999"});
    sim_await(has_backup(export, test));
    sim_within(2 * SIM_HOUR, reports_history(&s, "HistorySplit"));

    const json_t *import = create_import("", ""), *claim = create_claim("data");
    sim_await(waits_with(claim, sim_text("%s, was not stored from this namespace", test)));
    sim_patch(import, "{spec: {backup: {name: %s}}}", own);
    await_backup(claim, own);
}

void waits_for_the_user_if_a_backup_is_damaged(void)
{
    const struct shop s = open_shop(to_bucket("db"), "fullEvery: 1");
    const char *good = store_in(&s, (struct snapshot){0}), *after_good = sim_timestamp();

    sim_run_for(SIM_MINUTE);
    const char *partial = store_in(&s, (struct snapshot){.lacks_logs = true});
    const char *damaged = store_in(&s, (struct snapshot){0}),
               *unfinished = store_in(&s, (struct snapshot){0});
    lose_cluster(&s);
    sim_bucket_put(in_folder(unfinished, "manifests.yaml"), NULL);
    sim_bucket_put(in_folder(damaged, "logs.zst"), NULL);
    const json_t *import = create_import("ifNone: Empty", ""), *claim = create_claim("logs");

    sim_await(waits_with(claim, sim_text("%s cannot be used", damaged)) &&
              waits_with(claim, good));
    sim_bucket_erase(in_folder(damaged, ""));
    sim_await(waits_with(claim, sim_text("%s cannot be used: it is partial", partial)));
    sim_patch(import, "{spec: {backup: {asOf: '2001-01-01T00:00:00Z'}}}");
    sim_await(waits_with(claim, "later than the requested time"));
    sim_patch(import, "{spec: {backup: {asOf: '%s'}}}", after_good);
    await_backup(claim, good);
}

void finds_the_last_copy_of_a_volume(void)
{
    const struct shop s = open_shop(to_bucket("db"), "");
    const char *with_logs = store_in(&s, (struct snapshot){0});

    const char *latest = store_in(&s, (struct snapshot){.dropped_logs = true});
    create_import("ifNone: Empty", "");
    const json_t *returning = create_claim("logs");
    sim_await(waits_with(returning, "is older than the workload's other data"));
    sim_patch(sim_get(DC_KUBE_IMPORT, NS, "latest"), "{spec: {backup: {allowMixed: true}}}");
    await_backup(returning, with_logs);
    await_empty(create_claim("new-replica"));
    const json_t *quota = sim_create("{kind: ResourceQuota, metadata: {namespace: " NS
                                     ", name: all}, spec: {hard: {requests.storage: 2560Mi}}}");
    const json_t *range =
        sim_create("{kind: LimitRange, metadata: {namespace: " NS ", name: each}}");
    sim_settle();
    const json_t *claim = create_sized("data", "Block", "512Mi");
    sim_await(waits_with(claim, "at least 1024Mi"));
    sim_patch(range,
              "{spec: {limits: [{type: PersistentVolumeClaim, max: {storage: 512Mi}}]}}");
    sim_settle();
    sim_patch(quota, "{spec: {hard: {requests.storage: 3Gi}}}");
    sim_settle();
    assert_false(is_bound(claim));
    sim_delete(range);
    await_backup(claim, latest);
    assert_int_equal(dc_json_quantity(sim_latest(claim), "status.capacity.storage"), 1 << 30);
    delete_and_await(claim);
    claim = create_sized("data", "Filesystem", "2Gi");
    sim_await(waits_with(claim, "volumeMode Block"));
}

void refuses_a_backup_that_the_key_does_not_authenticate(void)
{
    give_key(first_key);
    struct shop s = open_shop(to_encrypted("db", ""), "");
    const char *sealed = store_in(&s, (struct snapshot){0});

    lose_cluster(&s);
    s.destination = to_bucket("db");
    follow_again(&s, "");
    const char *plain = store_in(&s, (struct snapshot){0});
    give_key(second_key);
    create_import("ifNone: Empty", "decryption: {secretRef: key}");
    const json_t *claim = create_claim("data");
    sim_await(waits_with(claim, "is not encrypted"));
    sim_bucket_erase(in_folder(plain, ""));
    sim_await(waits_with(claim, "wrong key"));
    give_key(first_key);
    await_backup(claim, sealed);
}

void starts_over_when_its_backup_is_deleted(void)
{
    const struct shop s = open_shop(to_bucket("db"), "fullEvery: 1");
    const char *left = store_in(&s, (struct snapshot){0}),
               *pruned = store_in(&s, (struct snapshot){0});

    create_import("", "");
    sim_bucket_is.unreachable = "StartFill";
    const json_t *claim = create_claim("data");
    sim_await(sim_count(DC_KUBE_PVC, "decant-volumes") == 1);
    sim_bucket_erase(in_folder(pruned, ""));
    sim_bucket_is.unreachable = NULL;
    await_backup(claim, left);
}
