// SPDX-License-Identifier: Apache-2.0
/* test_exports_bucket_status.c - what an export reports about the backups in its bucket. */
#include "lib/scene.h"
#include "lib/test.h"

#include <stdio.h>
#include <string.h>

#include "chain/names.h"
#include "exports/backups/ambiguity.h"
#include "exports/backups/bucket_status.h"

#define AT(hour) "1970-01-01T" #hour ":00:00Z "
#define EXPORT                                                                       \
    "e.kind=VolumeExport e.spec.source.name=db e.spec.destination.s3.url=s3://b/db " \
    "e.status.snapshots=[{'name':'a'},{'name':'b'}] answered={} "
#define BACKUP "e.status.snapshots.1."
#define HOLDS  "e.spec.holds=['b'] "

/* --- The list --- */

static char *get_text(const struct scene *s, const char *path)
{
    return dc_ex_cast_away_const(dc_json_text_or_empty(s->objects, path));
}

/* The agent reports the backups a and b. The scene's `b` describes the second. */
static json_t *build_status(const struct scene *s)
{
    Decant__V1alpha1__Backup a = DECANT__V1ALPHA1__BACKUP__INIT, b = a, *both[] = {&a, &b};
    Decant__V1alpha1__SyncBackupsResponse answer =
        DECANT__V1ALPHA1__SYNC_BACKUPS_RESPONSE__INIT;
    struct dc_ex_sync sync = {.read_failed = dc_json_bool(s->objects, "read_failed"),
                              .answer = dc_json_at(s->objects, "b") ? &answer : NULL,
                              .answered = dc_json_at(s->objects, "answered")};
    char *names[] = {get_text(s, "b.lists"), dc_ex_cast_away_const("beyond")};

    (void)snprintf(sync.failure.reason, sizeof sync.failure.reason, "%s", get_text(s, "error"));
    a.name = dc_ex_cast_away_const("a");
    b.name = dc_ex_cast_away_const("b");
    b.continues = dc_json_bool(s->objects, "b.continues");
    b.suspect = dc_json_bool(s->objects, "b.suspect");
    b.drill_time = b.restore_time = dc_json_int(s->objects, "b.drill");
    b.losses = get_text(s, "b.losses");
    b.is_last_verified = dc_json_bool(s->objects, "b.verified");
    b.has_live_files = dc_json_bool(s->objects, "b.live");
    b.damage = get_text(s, "b.damage");
    b.hold = b.key = b.access = b.outdated = get_text(s, "b.texts");
    b.missing_volumes = b.last_copy_of = b.kept_as = answer.lost = answer.unfinished = names;
    b.n_missing_volumes = b.n_last_copy_of = b.n_kept_as = answer.n_lost = answer.n_unfinished =
        names[0][0] != '\0';
    answer.backups = both;
    answer.n_backups = DC_LEN(both);
    json_t *status =
        json_pack("{so}", "snapshots", dc_ex_build_backup_list(scene_get(s, "e"), &sync));
    dc_ex_add_bucket_status(scene_get(s, "e"), &sync, status);
    return status;
}

static void add_fields(struct scene *s, json_t *object)
{
    const char *key;
    json_t *value;

    json_object_foreach (object, key, value) {
        const char *text = json_string_value(
            json_is_array(value) ? json_array_get(value, json_array_size(value) - 1) : value);

        scene_add(s, strcmp(key, "name") != 0 && strcmp(key, "snapshots") != 0, "%s%s%s", key,
                  text ? "=" : "", text ? text : "");
    }
}

static void describe_status(struct scene *s)
{
    dc_autojson json_t *status = build_status(s);

    assert_non_null(status);
    add_fields(s, json_array_get(json_object_get(status, "snapshots"), 1));
    add_fields(s, status);
    scene_add(s, dc_ex_is_bucket_status_stored(scene_get(s, "e"), status), "unchanged");
}

#define DRILLED BACKUP "suspect=true " BACKUP "drillTime=" AT(01)

TEST(the_list_follows_the_bucket_but_keeps_newer_results)
{
    static const struct scene_case rows[] = {
        {"no response from the agent", "", "unchanged"},
        {"no response and no status", "e.status=null", ""},
        {"the bucket matches the status", "b={}", "unchanged"},
        {"a read fails", "read_failed=true error=x", "readError=x unchanged"},
        {"a read fails without a new error", "e.status.readError=old read_failed=true",
         "readError=old unchanged"},
        {"the bucket has not been read yet", "e.status.readError=old answered=null",
         "readError=old unchanged"},
        {"a denied deletion is no read error", "e.status.readError=old error=DeletionDenied",
         "unchanged"},
        {"a newly found backup", "b={} e.status=null", "manifests=s3://b/db/b/ storedBytes"},
        {"an incremental backup gets its base", "b.continues=true", "changesSince=a"},
        {"a recorded base is kept", "b.continues=true " BACKUP "changesSince=z",
         "changesSince=z unchanged"},
        {"a full backup loses its recorded base", "b={} " BACKUP "changesSince=z", ""},
        {"the agent reports lists", "b.lists=x",
         "missingVolumes=x lastCopyOf=x keptAs=x unfinished=x lost=x"},
        {"recorded missing volumes are kept", "b.lists=x " BACKUP "missingVolumes=['y']",
         "missingVolumes=y lastCopyOf=x keptAs=x unfinished=x lost=x"},
        {"the agent reports texts", "b.texts=x", "hold=x key=x access=x outdated=x"},
        {"the agent reports losses", "b.losses=LiveFiles", "losses=LiveFiles"},
        {"recorded losses are kept", "b={} " BACKUP "losses=['x']", "losses=x unchanged"},
        {"the last verified backup", "b.verified=true", "lastVerified"},
        {"a live backup", "b.live=true", "liveFiles"},
        {"the agent reports damage", "b.damage=x b.suspect=true", "suspect damage=x"},
        {"lost backups are kept without a response",
         "e.status.lost=['x'] e.status.unfinished=['y']", "unfinished=y lost=x unchanged"},
        {"a response clears the lost backups", "e.status.lost=['x'] b={}", ""},
        {"the bucket's drill is older", DRILLED "b.drill=3599",
         "suspect drillTime=" AT(01) "unchanged"},
        {"the bucket's drill has the same time", DRILLED "b.drill=3600 b.damage=x",
         "suspect drillTime=" AT(01) "restoreTime=" AT(01) "damage=x"},
        {"the bucket's drill is newer", DRILLED "b.drill=7200 b.damage=x",
         "drillTime=" AT(02) "restoreTime=" AT(02) "damage=x"},
        {"a new hold", HOLDS, "hold=Pending"},
        {"a new hold on top of a foreign one", HOLDS BACKUP "hold=Foreign", "hold=Pending"},
        {"a hold that is marked already", HOLDS BACKUP "hold=Marked", "hold=Marked unchanged"},
        {"an adoption that the spec has dropped", "e.status.adoptedFrom=['x']", "unchanged"},
        {"an adoption is pending", "e.status.adoptedFrom=['x'] e.spec.adoptFrom=['y']",
         "adoptedFrom=x unchanged"},
        {"an adoption is confirmed", "answered.adopted=['y'] e.spec.adoptFrom=['y']",
         "adoptedFrom=y unchanged"},
    };

    scene_check(EXPORT, rows, DC_LEN(rows), describe_status);
}

/* A shorter list would look as if that backup had been deleted. */
TEST(a_backup_without_a_name_yields_no_list)
{
    Decant__V1alpha1__Backup nameless = DECANT__V1ALPHA1__BACKUP__INIT, *all[] = {&nameless};
    Decant__V1alpha1__SyncBackupsResponse answer =
        DECANT__V1ALPHA1__SYNC_BACKUPS_RESPONSE__INIT;

    answer.backups = all;
    answer.n_backups = DC_LEN(all);
    assert_null(dc_ex_build_backup_list(NULL, &(struct dc_ex_sync){.answer = &answer}));
}

/* --- The conditions --- */

static void set_conditions(struct scene *s, const json_t *export, json_t *status)
{
    struct dc_ex_sync sync = {.answered = dc_json_at(s->objects, "answered"),
                              .read_failed = dc_json_bool(s->objects, "read_failed"),
                              .due_s = dc_json_int(s->objects, "due")};

    (void)snprintf(sync.failure.reason, sizeof sync.failure.reason, "%s", get_text(s, "error"));
    (void)snprintf(sync.failure.text, sizeof sync.failure.text, "%s", get_text(s, "error"));
    dc_set_status(&s->out, json_deep_copy(status));
    dc_ex_set_bucket_conditions(s->view, export, &sync, &s->out);
    dc_ex_report_ambiguity(s->view, export, dc_json_str(s->objects, "ambiguity"), &s->out);
}

/* Lists the unmet conditions and the events. A message must contain the scene's `says`. */
static void describe_conditions(struct scene *s)
{
    json_t *export = scene_get(s, "e"), *condition;
    dc_autojson json_t *status = json_deep_copy(json_object_get(export, "status"));
    size_t i;

    (void)json_object_del(json_object_get(export, "status"), "snapshots");
    set_conditions(s, export, status);
    dc_autofree char *text = dc_json_text(json_object_get(s->out.status, "conditions"));
    json_array_foreach (json_object_get(s->out.status, "conditions"), i, condition)
        scene_add(s, dc_json_text_is(condition, "status", "False"), "False/%s",
                  dc_json_str(condition, "reason"));
    scene_add(s, !strstr(text, get_text(s, "says")), "%s", text);
    scene_add_outcome(s);

    /* No event is repeated once the status is stored. */
    assert_int_equal(json_object_set(export, "status", s->out.status), 0);
    dc_outcome_done(&s->out);
    s->out = (struct dc_outcome){0};
    set_conditions(s, export, status);
    assert_int_equal(json_array_size(s->out.events), 0);
}

TEST(backups_are_intact_and_held_only_if_the_bucket_shows_it)
{
    static const struct scene_case rows[] = {
        {"healthy", "says=Intact", ""},
        {"not read yet", "answered=null says='read yet'", "False/NotRead"},
        {"a restart keeps the earlier condition",
         "answered=null e.status.conditions=[{'type':'Intact','status':'True'}]", ""},
        {"the first call fails", "error=x says='read: x'", "False/NotRead"},
        {"a later call fails", "error=x due=1", ""},
        {"a later read fails", "error=x due=1 read_failed=true", "False/NotRead"},
        {"damage outranks a read error", BACKUP "damage=torn error=x says=torn",
         "False/Damaged Damaged"},
        {"an outdated backup is damaged", BACKUP "damage=x " BACKUP "outdated=x", ""},
        {"acknowledged damage", BACKUP "damage=x e.spec.drill.acknowledgedDamage=['b']", ""},
        {"a missing key", BACKUP "access=KeyMissing says='backup b '",
         "False/KeyMissing KeyMissing"},
        {"a denied read", BACKUP "access=Refused says='backup b;'",
         "False/BackupUnreadable BackupUnreadable"},
        {"a newer backup", BACKUP "access=Newer says='backup b is'",
         "False/NewerFormat NewerFormat"},
        {"an archived backup", BACKUP "access=Archived", ""},
        {"two lost backups", "e.status.lost=['y','z'] says='backup z '",
         "False/BackupLost BackupLost"},
        {"one lost backup", "e.status.lost=['z']", "False/BackupLost BackupLost"},
        {"a hold is pending", HOLDS "says='backup b,'", "False/Marking"},
        {"a hold is marked", HOLDS BACKUP "hold=Marked", "Held"},
        {"a held backup is incomplete", HOLDS BACKUP "hold=Incomplete says='backup b '",
         "False/BackupIncomplete BackupIncomplete"},
        {"a hold for an unknown backup", "e.spec.holds=['typo','b'] says=typo",
         "False/BackupNotFound BackupNotFound"},
        {"foreign holds", BACKUP "hold=Foreign e.status.snapshots.0.hold=Foreign",
         "HeldInBucket"},
    };

    scene_check(EXPORT, rows, DC_LEN(rows), describe_conditions);
}

#define IMPORT                                 \
    "e.status.lastBackupTime=t i.kind=Import " \
    "i.spec.backup={'schedule':'db','url':'s3://b/db'} "
#define WAS_SPLIT \
    "e.status.conditions=[{'type':'Unambiguous','reason':'HistorySplit','message':'x'}] "
#define URL_DIFFERS "False/ImportURLDiffers ImportURLDiffers"

TEST(an_export_reports_that_a_lost_pvc_would_not_get_its_backup)
{
    static const struct scene_case rows[] = {
        {"unambiguous", "says=Unambiguous", ""},
        {"a split history", "ambiguity=% says=%", "False/HistorySplit HistorySplit"},
        {"a split before the first backup", "ambiguity=x e.status.lastBackupTime=null", ""},
        {"a split stays until the next check", WAS_SPLIT, "False/HistorySplit"},
        {"a split is resolved", WAS_SPLIT "ambiguity=''", ""},
        {"the Import's URL ends with a slash", "i.spec.backup.url=s3://b/db/", ""},
        {"the Import's URL is longer", "i.spec.backup.url=s3://b/db/old says='Import i'",
         URL_DIFFERS},
        {"the Import's URL is shorter", "i.spec.backup.url=s3://b/d", URL_DIFFERS},
        {"the Import uses another bucket", "i.spec.backup.url=s3://c/db", URL_DIFFERS},
        {"the Import pins a name", "i.spec.backup.name=a says=backup.name",
         "False/ImportPinned ImportPinned"},
        {"the Import pins a time", "i.spec.backup.asOf=t says=backup.asOf",
         "False/ImportPinned ImportPinned"},
        {"a restore's own Import may pin a name",
         "i.spec.backup.name=a i.metadata.ownerReferences=[{'kind':'WorkloadRestore'}]", ""},
    };

    scene_check(EXPORT IMPORT, rows, DC_LEN(rows), describe_conditions);
}

TEST(the_longest_name_keeps_its_manifests)
{
    char name[DC_CHAIN_NAME + 1] = "";
    Decant__V1alpha1__Backup b = DECANT__V1ALPHA1__BACKUP__INIT, *backups[] = {&b};
    Decant__V1alpha1__SyncBackupsResponse answer =
        DECANT__V1ALPHA1__SYNC_BACKUPS_RESPONSE__INIT;

    b.name = memset(name, 'b', DC_CHAIN_NAME);
    b.manifests = dc_ex_cast_away_const("manifests.yaml");
    answer.backups = backups;
    answer.n_backups = DC_LEN(backups);
    dc_autojson json_t *list =
        dc_ex_build_backup_list(NULL, &(struct dc_ex_sync){.answer = &answer});
    assert_non_null(strstr(dc_json_text_or_empty(json_array_get(list, 0), "manifests"),
                           "b/manifests.yaml"));
}
