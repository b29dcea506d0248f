// SPDX-License-Identifier: Apache-2.0
/* sim/exports_catalogue.c - how a schedule reacts when others change its bucket. */
#include "sim/exports_catalogue.h"

#include <string.h>

#include "base/num.h"
#include "base/text/text_list.h"
#include "lib/memory_store.h"
#include "sim/neighbours/bucket_objects.h"

#define NS "shop"
#define LOCKED                         \
    "destination: {s3: {url: '" BUCKET \
    "/db', secretRef: login, objectLock: {mode: Compliance, duration: 1d}}}"

/* --- The shop --- */

void follow_again(struct shop *s, const char *more)
{
    s->export =
        create_export(NS, "db", WORKLOAD, "db", sim_text("%s, %s", s->destination, more));
}

struct shop open_shop(const char *destination, const char *more)
{
    struct shop s = {.destination = destination};

    sim_allow_faults(false);
    /* That check assumes that nothing else touches the bucket. */
    sim_bucket_is.removing = NULL;
    prepare_backups(NS);
    s.schedule = create_schedule(NS, "db", "@yearly");
    follow_again(&s, more);
    return s;
}

static const json_t *get_status(const struct shop *s, const char *path)
{
    return dc_json_at(json_object_get(sim_latest(s->export), "status"), path);
}

const json_t *find_entry(const struct shop *s, const char *name)
{
    return dc_json_find(get_status(s, "snapshots"), "name", name);
}

/* Deletes the snapshot afterwards, so that a lost backup is not stored again. */
const char *store_in(const struct shop *s, struct snapshot what)
{
    const char *name = take_scheduled(s->schedule, what);

    sim_await(has_backup(s->export, name) && !get_status(s, "storing"));
    sim_delete(sim_get(DC_KUBE_WORKLOADSNAPSHOT, NS, name));
    sim_run_for(2 * SIM_MINUTE);
    return name;
}

const char *lose_cluster(const struct shop *s)
{
    delete_and_await(s->export);
    return sim_uid(s->export);
}

void drill_latest(const struct shop *s)
{
    sim_patch(s->export, "{spec: {drill: {schedule: '@yearly', olderBackups: 0}}}");
    sim_await(get_status(s, "drill.completionTime"));
    sim_patch(s->export, "{spec: {drill: null}}");
    sim_await(!get_status(s, "drill"));
    sim_run_for(2 * SIM_MINUTE);
}

const char *in_folder(const char *backup, const char *object)
{
    return sim_text(BUCKET "/db/%s/%s", backup, object);
}

static const char *store(const struct shop *s)
{
    return store_in(s, (struct snapshot){0});
}

static bool intact_is(const struct shop *s, const char *reason, const char *text)
{
    const json_t *intact = dc_json_find(get_status(s, "conditions"), "type", "Intact");

    return dc_json_text_is(intact, "reason", reason) &&
           strstr(dc_json_str(intact, "message"), text);
}

static bool has_metric(const char *name, int value)
{
    return strstr(
        sim_metrics(),
        sim_text("\ndecant_backup_%s{namespace=\"" NS "\",name=\"db\"} %d\n", name, value));
}

static bool comes_back(const char *name)
{
    return is_same(sim_bucket_recover(sim_text(BUCKET "/db/%s", name), "data"),
                   content_of(NS, name, "data"));
}

/* --- Scenarios --- */

void counts_only_what_the_bucket_has(void)
{
    const struct shop s = open_shop(to_bucket("db"), "snapshotsToKeep: 4, fullEvery: 1");
    const char *good = store(&s), *pruned = store(&s), *base = store(&s);

    sim_patch(s.export, "{spec: {fullEvery: 10}}");
    const char *broken = store(&s);
    sim_bucket_erase(in_folder(pruned, ""));
    sim_bucket_put(in_folder(base, "data.zst"), NULL);
    sim_allow_faults(true);
    /*
     * A restarted controller reads the bucket, and so starts the new chain one backup earlier.
     */
    const bool was_full = !dc_json_at(find_entry(&s, store(&s)), "changesSince");
    sim_require_if_calm(!was_full);
    sim_await(intact_is(&s, "BackupLost", pruned) && has_metric("lost", 1) &&
              has_metric("damaged", 2));
    assert_true(comes_back(good) && has_backup(s.export, good) &&
                !has_backup(s.export, pruned));
    sim_patch(s.export, "{spec: {drill: {acknowledgedDamage: [%s]}}}", pruned);
    sim_await(intact_is(&s, "Damaged", broken) && has_metric("lost", 0));
    assert_null(get_status(&s, "drill"));
    assert_true(was_full || !dc_json_at(find_entry(&s, store(&s)), "changesSince"));
    sim_patch(s.export, "{spec: {snapshotsToKeep: 1}}");
    confirm_deletion(s.export);
    sim_await(count_backups(s.export) == 1 && intact_is(&s, "Intact", "") &&
              !get_status(&s, "lost"));
}

void notices_an_emptied_bucket(void)
{
    const struct shop s = open_shop(to_bucket("db"), "");
    const char *name = store(&s);

    sim_allow_faults(true);
    sim_bucket_is.denies = true;
    sim_within(62 * SIM_MINUTE, intact_is(&s, "NotRead", "denies"));
    assert_non_null(get_status(&s, "readError"));
    assert_true(has_backup(s.export, name));
    sim_bucket_is.denies = false;
    sim_bucket_erase(BUCKET);
    sim_await(export_is(s.export, "Scheduled", "BackupLost") && count_backups(s.export) == 0);
    assert_true(comes_back(store(&s)));
    sim_await(export_is(s.export, "Scheduled", "OnSchedule") &&
              intact_is(&s, "BackupLost", name));
}

void recognises_its_backup_after_an_outage(void)
{
    const struct shop s = open_shop(to_bucket("db"), "snapshotsToKeep: 5");
    const char *name = take_scheduled(s.schedule, (struct snapshot){0});

    sim_await(has_backup(s.export, name) && !get_status(&s, "storing"));
    sim_settle();
    struct memory_version *all = dc_steal(get_bucket(0)->versions);
    sim_pause(&copier, true);
    sim_within(2 * SIM_HOUR, get_status(&s, "storing"));
    sim_run_for(SIM_MINUTE);
    sim_bucket_erase(BUCKET);
    get_bucket(0)->versions = all;
    sim_allow_faults(true);
    sim_pause(&copier, false);
    sim_await(has_backup(s.export, name) && !get_status(&s, "storing") &&
              export_is(s.export, "Scheduled", "OnSchedule"));
    assert_true(comes_back(name) && intact_is(&s, "Intact", ""));
}

void reports_mistakes_before_the_first_backup(void)
{
    sim_delete(sim_get(SIM_CLUSTERROLEBINDING, NULL, "decant-datavolumes"));
    give_login(NS);
    create_schedule(NS, "db", "@yearly");
    const json_t *export = create_export(NS, "db", WORKLOAD, "db", to_bucket("db"));

    /* decant schedule reports success as soon as the bucket has been read. */
    sim_within(10 * SIM_SECOND, dc_json_has_condition(sim_latest(export), "Intact"));
    assert_true(export_says(export, "create rolebinding decant-exports"));
    assert_true(dc_json_has_condition(sim_latest(export), "Stalled"));
    grant_role(NS);
    sim_await(export_is(export, "Scheduled", "OnSchedule"));
    assert_int_equal(sim_count(DC_KUBE_VOLUMEEXPORT, NS), 1);
    static const char *const ambiguous[] = {"/other", "a/../other", "other "};
    for (size_t i = 0; i < DC_LEN(ambiguous); i++) {
        export = create_export(NS, sim_text("other-%zu", i), WORKLOAD, "db",
                               to_bucket(ambiguous[i]));
        sim_await(export_is(export, "Scheduled", "InvalidDestination"));
    }
    /* A schedule that an earlier release has used keeps its backups where they are. */
    export = create_export(NS, "used", WORKLOAD, "db", to_bucket("./used"));
    sim_patch_status(export, "{lastBackupTime: '2026-01-01T00:00:00Z'}");
    sim_await(export_is(export, "Scheduled", "OnSchedule"));
}

void reads_only_what_has_changed(void)
{
    const struct shop s = open_shop(to_bucket("db"), "snapshotsToKeep: 9, fullEvery: 2");
    const char *base = store(&s), *old = store(&s);

    for (int i = 0; i < 3; i++)
        store(&s);
    sim_bucket_is.refused = in_folder(old, "manifests.yaml");
    store(&s);
    assert_true(intact_is(&s, "Intact", ""));
    sim_within(26 * SIM_HOUR, intact_is(&s, "BackupUnreadable", old));
    sim_bucket_is.refused = NULL;
    sim_within(2 * SIM_HOUR, intact_is(&s, "Intact", ""));

    sim_bucket_put(in_folder(base, "data.zst"), NULL);
    store(&s);
    assert_true(intact_is(&s, "Damaged", old));
}

void records_separate_snapshots(void)
{
    const struct shop s = open_shop(to_bucket("db"), "");

    for (int is_group = 0; is_group <= 1; is_group++) {
        const char *name = take_scheduled(s.schedule, (struct snapshot){0});

        sim_patch_status(sim_get(DC_KUBE_WORKLOADSNAPSHOT, NS, name),
                         "{sourceIndications: [{indication: Online, message: used}], "
                         "volumeGroupSnapshot: {used: %s}}",
                         is_group ? "true" : "false");
        sim_await(has_backup(s.export, name));
        const char *marker =
            memory_bucket_find(get_bucket(0), in_folder(name, ".decant-owner"), "")->data.data;
        const char *manifests =
            memory_bucket_find(get_bucket(0), in_folder(name, "manifests.yaml"), "")->data.data;
        assert_non_null(strstr(marker, is_group ? "\nindications Online\n"
                                                : "\nindications SeparateSnapshots,Online\n"));
        assert_int_equal(strstr(manifests, "at different moments") == NULL, is_group);
    }
}

void drill_results_and_holds_outlive_the_cluster(void)
{
    struct shop s = open_shop(to_bucket("db"), "fullEvery: 1");
    const char *held = store(&s), *outdated = store(&s), *good = store(&s), *bad = store(&s);

    sim_patch(s.export, "{spec: {holds: [%s]}}", held);
    sim_bucket_flip(in_folder(bad, "data.zst"));
    sim_allow_faults(true);
    drill_latest(&s);
    sim_await(sim_bucket_count(in_folder(bad, ".decant-drill")) == 1);
    follow_again(&s, sim_text("snapshotsToKeep: 1, adoptFrom: [%s]", lose_cluster(&s)));
    confirm_deletion(s.export);
    sim_await(intact_is(&s, "Damaged", bad) && sim_bucket_count(in_folder(outdated, "")) == 0);
    assert_true(comes_back(good) && comes_back(held));
    assert_string_equal(dc_json_str(find_entry(&s, held), "hold"), "Foreign");
    store(&s);
    sim_await(sim_bucket_count(in_folder(bad, "")) == 0);

    assert_true(comes_back(held));
    sim_patch(s.export, "{spec: {holds: [%s]}}", held);
    sim_await(dc_json_text_is(find_entry(&s, held), "hold", "Marked"));
    sim_patch(s.export, "{spec: {holds: null}}");
    sim_await(sim_bucket_count(in_folder(held, "")) == 0);
}

void notices_a_deleted_key(void)
{
    give_key(first_key);
    const struct shop s = open_shop(to_encrypted("db", ""), "");

    store(&s);
    sim_allow_faults(true);
    sim_delete(sim_get(DC_KUBE_SECRET, NS, "key"));
    sim_within(70 * SIM_MINUTE,
               intact_is(&s, "NotRead", "Secret key") && get_status(&s, "readError"));
    give_key(first_key);
    sim_await(intact_is(&s, "Intact", "") && !get_status(&s, "readError"));

    /* A failed backup triggers the hourly check early. */
    sim_delete(sim_get(DC_KUBE_SECRET, NS, "key"));
    const char *name = take_scheduled(s.schedule, (struct snapshot){0});
    sim_within(5 * SIM_MINUTE, get_status(&s, "readError"));
    give_key(first_key);
    sim_await(has_backup(s.export, name) && !get_status(&s, "readError"));
}

void notices_a_replaced_key(void)
{
    give_key(first_key);
    const struct shop s = open_shop(to_encrypted("db", ""), "snapshotsToKeep: 1, fullEvery: 9");
    const char *saved = store(&s), *key = dc_json_str(find_entry(&s, saved), "key");

    sim_allow_faults(true);
    give_key(second_key);
    const char *later = store(&s);
    sim_await(intact_is(&s, "KeyMissing", key) && has_metric("unreadable", 1) &&
              dc_json_str(find_entry(&s, later), "key"));
    assert_true(comes_back(saved) && !dc_json_at(find_entry(&s, later), "changesSince"));
    sim_patch(s.export, "{spec: {drill: {acknowledgedDamage: [%s]}}}", key);
    sim_await(!has_backup(s.export, saved) && intact_is(&s, "Intact", ""));

    give_key(sim_text("%s\n%s", first_key, second_key)); /* Rotate the key. */
    store(&s);
    sim_await(!has_backup(s.export, later) && intact_is(&s, "Intact", ""));
}

void obeys_legal_holds(void)
{
    const struct memory_bucket *bucket = get_bucket(1);
    const struct shop s = open_shop(to_bucket("db"), "snapshotsToKeep: 1, fullEvery: 2");

    store(&s);
    const char *held = store(&s);
    struct memory_version *one =
        memory_bucket_find(bucket, in_folder(held, "logs.changes"), "");
    one->has_legal_hold = true;
    sim_allow_faults(true);
    store(&s);
    sim_await(dc_json_text_is(find_entry(&s, held), "outdated", "it has a legal hold"));
    assert_true(comes_back(held));

    /* If the credentials cannot read legal holds, any object may have one. */
    sim_bucket_is.hides_holds = true;
    store(&s);
    sim_await(export_is(s.export, "Scheduled", "AccessDenied"));
    assert_true(comes_back(held));
    one->has_legal_hold = sim_bucket_is.hides_holds = false;
    sim_await(count_backups(s.export) == 2 && export_is(s.export, "Scheduled", "OnSchedule"));
}

void keeps_the_base_of_a_single_export(void)
{
    const struct shop s = open_shop(to_bucket("db"), "snapshotsToKeep: 1");
    const char *base = store(&s);

    take_snapshot((struct snapshot){.ns = NS, .name = "audit"});
    const json_t *single =
        create_export(NS, "audit", WORKLOAD, "audit",
                      sim_text("destination: {s3: {url: '" BUCKET
                               "/db/audit', secretRef: login}, changesSince: %s}",
                               base));
    sim_await(export_is(single, "Succeeded", "Pushed"));
    sim_allow_faults(true);
    const char *between = store(&s);
    store(&s);
    sim_await(!has_backup(s.export, between));
    assert_true(comes_back("audit") && has_backup(s.export, base));
}

void keeps_hidden_backups_locked(void)
{
    const struct shop s = open_shop(LOCKED, "snapshotsToKeep: 2");
    const char *name = store(&s);
    const struct memory_version *data =
        memory_bucket_find(get_bucket(1), in_folder(name, "data.zst"), "");
    const int64_t until_s = data->lock.until_s;

    sim_bucket_hide(in_folder(name, ""));
    sim_allow_faults(true);
    sim_within(62 * SIM_MINUTE, intact_is(&s, "Damaged", "--oldest-versions"));
    sim_within(SIM_DAY, data->lock.until_s > until_s);
}

void locks_correctly_when_the_stores_clock_differs(void)
{
    const struct shop s = open_shop(LOCKED, "snapshotsToKeep: 2");
    const char *data = in_folder(store(&s), "data.zst");
    const int64_t until_s = sim_bucket_locked_until(data);

    sim_bucket_is.ahead_s = -40 * 86400;
    sim_shift_wall_clock(40 * SIM_DAY);
    sim_allow_faults(true);
    sim_await(export_is(s.export, "Scheduled", "LockNotExtended") &&
              export_says(s.export, "clock"));
    assert_int_equal(sim_bucket_locked_until(data), until_s);
}

void reads_other_backups_when_one_is_denied(void)
{
    const struct shop s = open_shop(to_bucket("db"), "snapshotsToKeep: 3, fullEvery: 1");
    const char *refused = store(&s), *archived = store(&s);

    sim_bucket_is.refused = in_folder(refused, "manifests.yaml");
    memory_bucket_find(get_bucket(0), in_folder(archived, "data.decant-chain"), "")
        ->object.is_archived = true;
    sim_allow_faults(true);
    store(&s);
    sim_await(intact_is(&s, "BackupUnreadable", refused) &&
              dc_json_text_is(find_entry(&s, archived), "access", "Archived"));
    sim_patch(s.export, "{spec: {snapshotsToKeep: 1}}");
    confirm_deletion(s.export);
    sim_await(!has_backup(s.export, archived));
    assert_true(comes_back(refused) && has_backup(s.export, refused));
}

/* --- What retention must not delete --- */

static bool is_pending(const struct shop *s, const char *name)
{
    return dc_json_strings_contain(get_status(s, "pendingDeletion.backups"), name);
}

void stricter_retention_waits_a_day(void)
{
    struct shop s = open_shop(to_bucket("db"), "snapshotsToKeep: 30, fullEvery: 1");
    const char *first = store(&s), *second = store(&s), *third = store(&s);

    sim_allow_faults(true);
    sim_patch(s.export, "{spec: {snapshotsToKeep: 2}}");
    sim_await(is_pending(&s, first) && !is_pending(&s, second));
    sim_run_for(23 * SIM_HOUR);
    assert_true(comes_back(first));
    sim_require_if_calm(sim_events(s.export, "DeletionPending") == 1);
    sim_within(2 * SIM_HOUR, sim_bucket_count(in_folder(first, "")) == 0);

    follow_again(&s, sim_text("snapshotsToKeep: 1, adoptFrom: [%s]", lose_cluster(&s)));
    sim_await(is_pending(&s, second));
    sim_patch(s.export, "{spec: {snapshotsToKeep: 2}}");
    sim_run_for(2 * SIM_DAY);
    assert_true(comes_back(second) && comes_back(third) && !get_status(&s, "pendingDeletion"));
}

void degraded_backups_replace_no_good_one(void)
{
    const struct shop s = open_shop(to_bucket("db"), "snapshotsToKeep: 1, fullEvery: 1");
    const char *good = store(&s), *first = store_in(&s, (struct snapshot){.is_lossy = true});
    const json_t *time =
        sim_keep(json_deep_copy(dc_json_at(find_entry(&s, good), "completionTime")));

    sim_allow_faults(true);
    const char *second = store_in(&s, (struct snapshot){.is_lossy = true});
    sim_await(!has_backup(s.export, first) && export_is(s.export, "Scheduled", "Degraded"));
    assert_true(comes_back(good) && comes_back(second));
    assert_true(export_says(s.export, "--accept-loss MetadataNotPreserved -n " NS));
    assert_true(json_equal(get_status(&s, "lastBackupTime"), time));
    store(&s);
    sim_await(count_backups(s.export) == 1 && export_is(s.export, "Scheduled", "OnSchedule"));
}

void keeps_a_backup_in_a_newer_format(void)
{
    const struct shop s = open_shop(to_bucket("db"), "snapshotsToKeep: 2, fullEvery: 1");
    const char *earlier = store(&s), *newer = store(&s);

    sim_bucket_put(in_folder(newer, "data.decant-chain"), "decant-chain 9\n");
    sim_allow_faults(true);
    const char *later = store(&s);
    store(&s);
    store(&s);
    sim_await(!has_backup(s.export, later) && intact_is(&s, "NewerFormat", newer));
    assert_true(comes_back(earlier) && has_backup(s.export, newer) && has_metric("damaged", 0));
}

/* No drills are configured, and the backup that would replace the verified one is corrupt. */
void verifies_a_backup_before_the_last_verified_one_goes(void)
{
    const struct shop s = open_shop(to_bucket("db"), "snapshotsToKeep: 1, fullEvery: 1");
    const char *verified = store(&s);

    drill_latest(&s);
    const char *bad = store(&s);
    sim_bucket_flip(in_folder(bad, "data.zst"));
    sim_allow_faults(true);
    sim_within(2 * SIM_DAY, intact_is(&s, "Damaged", bad));
    assert_true(comes_back(verified));
    const char *next = store(&s);
    sim_within(2 * SIM_DAY, !has_backup(s.export, verified));
    sim_await(dc_json_at(find_entry(&s, next), "restoreTime") && count_backups(s.export) == 1);
}

void an_old_cluster_does_not_take_the_url_back(void)
{
    const struct shop s = open_shop(to_bucket("db"), "snapshotsToKeep: 1, fullEvery: 1");
    const char *marker = BUCKET "/db/.decant-owner-db", *own = store(&s);
    const char *theirs = "decant-owner 1\nowner later\nname VolumeExport standby/db\nend\n";

    sim_stop_controller();
    sim_bucket_put(marker, theirs);
    sim_start_controller(NULL);
    sim_allow_faults(true);
    const char *next = take_scheduled(s.schedule, (struct snapshot){0});
    sim_run_for(SIM_HOUR);
    assert_true(export_is(s.export, "Scheduled", "FolderTaken") &&
                export_says(s.export, "standby/db has taken over"));
    assert_string_equal(memory_bucket_find(get_bucket(0), marker, "")->data.data, theirs);
    assert_true(comes_back(own) && sim_bucket_count(in_folder(next, "")) == 0);

    sim_bucket_put(marker, NULL);
    sim_await(has_backup(s.export, next));
}
