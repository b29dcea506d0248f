// SPDX-License-Identifier: Apache-2.0
/* test_exports_next_backup.c - what a scheduled export stores next, and when it counts as stored. */
#include "lib/scene.h"
#include "lib/test.h"

#include "exports/backups/backup_list.h"

#define DAY(n) "db-1970010" #n "-000000"
#define EXPORT                                                                   \
    "e.kind=VolumeExport e.spec.source={'kind':'WorkloadSnapshot','name':'db'} " \
    "e.spec.destination.s3.url=s3://b e.status={'phase':'Scheduled','snapshots':[]} "
#define NEW "e.status=null "

static void describe_export(struct scene *s)
{
    const json_t *export = scene_get(s, "e");

    scene_add(s, dc_ex_follows_schedule(s->view, export), "follows");
    scene_add(s, dc_ex_expects_schedule(export), "expects");
    scene_add(s, true, "%zu", dc_ex_list_limit(export));
}

TEST(only_an_export_of_a_schedule_has_retention)
{
    static const struct scene_case rows[] = {
        {"a scheduled export whose schedule is gone", "db=null", "follows expects 100"},
        {"no destination", "e.spec.destination=null", "100"},
        {"a new export of a schedule", NEW, "follows 100"},
        {"a new export of a single snapshot", NEW "db.spec=null", "100"},
        {"fullEvery expects a schedule", NEW "db=null e.spec.fullEvery=2", "expects 100"},
        {"snapshotsToKeep expects a schedule", NEW "db=null e.spec.snapshotsToKeep=2",
         "expects 1100"},
        {"an export that has already begun", NEW "e.status.sourceUID=u e.spec.fullEvery=2",
         "100"},
        {"object lock raises the list's limit",
         NEW "e.spec.destination.s3.objectLock.duration=1h", "follows 1100"},
    };

    scene_check(EXPORT "db.kind=WorkloadSnapshot db.spec.schedule=@daily", rows, DC_LEN(rows),
                describe_export);
}

static void describe_base(struct scene *s)
{
    dc_autojson json_t *child = dc_ex_build_child_export(scene_get(s, "e"), DAY(5));
    const char *base = dc_json_str(child, "spec.destination.changesSince");

    assert_string_equal(dc_name(child), "e-19700105-000000");
    scene_add(s, true, "%s", base ? base : "full");
}

#define CHAIN \
    "e.status.snapshots=[{'name':'" DAY(3) "'},{'name':'" DAY(4) "','changesSince':'x'}] "

#define CHANGES "{'name':'" DAY(4) "','changesSince':'x'}"
#define BUSY_DAY                                                                               \
    "e.spec.retention.daily=30 e.status.snapshots=[{'name':'" DAY(4) "'}," CHANGES "," CHANGES \
                                                                     "," CHANGES "," CHANGES   \
                                                                     "," CHANGES "," CHANGES   \
                                                                     "," CHANGES "] "

TEST(only_a_short_and_trusted_chain_is_continued)
{
    static const struct scene_case rows[] = {
        {"a short chain", "", DAY(4)},
        {"no backup yet", "e.status.snapshots=[] e.spec.destination.changesSince=x", "full"},
        {"a full backup alone", "e.status.snapshots=[{'name':'a'}] e.spec.fullEvery=2", "a"},
        {"many backups are kept", "e.spec.snapshotsToKeep=99", DAY(4)},
        {"every backup is full", "e.spec.fullEvery=1", "full"},
        {"the chain has reached fullEvery", "e.spec.fullEvery=2", "full"},
        {"fullEvery overrides snapshotsToKeep", "e.spec.fullEvery=3 e.spec.snapshotsToKeep=1",
         DAY(4)},
        {"the chain's base is gone",
         "e.spec.fullEvery=3 e.status.snapshots.0.changesSince=gone", "full"},
        {"only one backup is kept", "e.spec.snapshotsToKeep=1", "full"},
        {"daily retention allows a chain", "e.spec.snapshotsToKeep=1 e.spec.retention.daily=3",
         DAY(4)},
        {"the base is damaged", "e.status.snapshots.0.damage=x", "full"},
        {"within one month", "e.spec.retention.monthly=1", DAY(4)},
        {"within one month, after a full backup",
         "e.spec.retention.monthly=1 e.status.snapshots=[{'name':'" DAY(4) "'}]", DAY(4)},
        {"a new week begins", "e.spec.retention.weekly=1", "full"},
        {"a long chain from one day", BUSY_DAY, "full"},
        {"a long chain from two days", BUSY_DAY "e.status.snapshots.0.name=" DAY(3), DAY(4)},
        {"an unknown time zone", "e.spec.retention.weekly=1 e.status.timeZone=Atlantis",
         DAY(4)},
    };

    scene_check(EXPORT CHAIN, rows, DC_LEN(rows), describe_base);
}

static void describe_child(struct scene *s)
{
    const json_t *export = scene_get(s, "e"), *child = dc_ex_find_child(s->view, export);
    json_t *list = dc_json_at(export, "status.snapshots"), *entry;
    size_t i;

    scene_add(s, child, "present");
    scene_add(s, true, "of:%s", dc_uid(dc_ex_find_owner(s->view, scene_get(s, "c"))));
    dc_ex_add_stored_backup(export, child, list);
    json_array_foreach (list, i, entry)
        scene_add(s, true, "listed:%zu%s%s",
                  json_array_size(json_object_get(entry, "lastCopyOf")),
                  dc_json_text_or_empty(entry, "leftOut"),
                  dc_json_bool(entry, "liveFiles") ? ",live" : "");
}

#define CHILD                                                        \
    "e.status.backupDeadline=t e.status.storing.name=" DAY(          \
        5) " c.kind=VolumeExport c.metadata.name=e-19700105-000000 " \
           "c.spec.source={'kind':'WorkloadSnapshot','name':'" DAY(  \
               5) "'} c.spec.destination.s3.url=s3://b/" DAY(5) " "
#define STORED "c.status={'phase':'Succeeded','push':{'volumes':[{'name':'data'}]}} "
#define LISTED "e.status.snapshots=[{'name':'" DAY(5) "'}] "
#define OWNED  "e.status.storing=null c.metadata.ownerReferences=[{'uid':'e'}] "

TEST(only_the_exports_own_child_adds_a_backup)
{
    static const struct scene_case rows[] = {
        {"a running child", "", "present of:e"},
        {"the export has its own changesSince", "e.spec.destination.changesSince=x",
         "present of:e"},
        {"a deleted child", "c" DELETING, "of:e"},
        {"a stored backup", STORED, "present of:e listed:1"},
        {"a skipped volume has no copy in it",
         STORED "c.status.push.volumes=[{'name':'data'},{'name':'logs','error':'x'}]",
         "present of:e listed:1"},
        {"a stored backup with omitted files",
         STORED "c.status.contents=[{},{'name':'v','leftOut':'socket'}]",
         "present of:e listed:1v: socket"},
        {"a stored live backup", STORED "c.status.servers=[{'liveUID':'u'}]",
         "present of:e listed:1,live"},
        {"a deleted child that is not listed yet", STORED "c" DELETING,
         "present of:e listed:1"},
        {"a backup that is listed already", STORED LISTED, "present of:e listed:0"},
        {"a deleted child that is listed", STORED LISTED "c" DELETING, "of:e listed:0"},
        {"the export follows no schedule", STORED "e.status.phase=Pending", "of:c"},
        {"a child of another snapshot", STORED "c.spec.source.name=short", "of:c"},
        {"a snapshot without a date in its name",
         "c.spec.source.name=short e.status.storing.name=short c.metadata.name=e-short "
         "c.spec.destination.s3.url=s3://b/short",
         "present of:e"},
        {"a child with an unknown base", "c.spec.destination.changesSince=x", "of:c"},
        {"a child based on an earlier snapshot", "c.spec.destination.changesSince=" DAY(4),
         "present of:e"},
        {"a child based on a listed backup",
         "c.spec.destination.changesSince=x e.status.snapshots=[{'name':'x'}]",
         "present of:e listed:0"},
        {"an owner reference alone", OWNED, "of:c"},
        {"an owner reference from an earlier release", OWNED "e.status.backupDeadline=null",
         "present of:e"},
    };

    scene_check(EXPORT CHILD, rows, DC_LEN(rows), describe_child);
}

TEST(a_full_list_keeps_its_first_held_backups)
{
    dc_autojson json_t *list = json_array();

    for (int i = 0; i < DC_EX_LISTED_MAX + 2; i++)
        assert_int_equal(json_array_append_new(list, json_pack("{si ss*}", "i", i, "hold",
                                                               i > 0 ? "Marked" : NULL)),
                         0);
    dc_ex_add_stored_backup(NULL, NULL, list);
    assert_int_equal(json_array_size(list), DC_EX_LISTED_MAX);
    assert_int_equal(dc_json_int(json_array_get(list, 99), "i"), 100);
    assert_int_equal(dc_json_int(json_array_get(list, 100), "i"), 102);
}

static void describe_deadline(struct scene *s)
{
    const json_t *export = scene_get(s, "e");

    scene_add(s, true, "%g",
              (double)dc_ex_deadline(export, dc_json_at(export, "status.snapshots"),
                                     json_object_get(s->objects, "db")) /
                  3600);
}

#define TIME(i, field, hour) \
    "e.status.snapshots." #i "." #field "Time=1970-01-01T" #hour ":00:00Z "
#define DAILY "db.spec.schedule=@daily " TIME(0, completion, 10) TIME(1, completion, 20)

TEST(the_deadline_allows_for_the_slowest_recent_backup)
{
    static const struct scene_case rows[] = {
        {"no durations are known", "", "30"},
        {"the slowest backup took two hours", TIME(0, start, 08) TIME(1, start, 19), "34"},
        {"only the latest backup counts",
         TIME(0, start, 08) TIME(1, start, 19) "e.spec.fullEvery=1", "32"},
        {"a very slow backup", TIME(0, start, 01), "42"},
        /* The data is from the day before its upload ended. */
        {"the capture time counts",
         TIME(1, capture, 19) "e.status.snapshots.1.completionTime=1970-01-02T20:00:00Z", "30"},
        {"the stops of a rolling snapshot count",
         TIME(1, capture, 17) TIME(1, start, 19) "db.spec.copy.rolling=true", "36"},
        {"those of other snapshots do not", TIME(1, capture, 17) TIME(1, start, 19), "32"},
        /* Without a complete backup in the list, the last recorded one counts. */
        {"no backup is listed",
         "e.status.snapshots=[] e.status.lastBackupTime=1970-01-02T10:00:00Z", "54"},
    };

    scene_check(EXPORT DAILY, rows, DC_LEN(rows), describe_deadline);
}

static void compare_snapshot(struct scene *s)
{
    scene_add(s,
              dc_ex_is_newer_than_backups(dc_json_at(s->objects, "e.status.snapshots"),
                                          scene_get(s, "a")),
              "newer");
}

#define CREATED(hour) "a.metadata.creationTimestamp=1970-01-01T" #hour ":00:00Z "

TEST(a_snapshot_without_a_number_is_stored_once)
{
    static const struct scene_case rows[] = {
        {"created when the last backup completed", CREATED(20), ""},
        {"created afterwards", CREATED(21), "newer"},
        {"listed already", CREATED(21) "e.status.snapshots.0.name=a", ""},
    };

    scene_check(EXPORT DAILY "a.kind=WorkloadSnapshot e.status.snapshots.1.name=b", rows,
                DC_LEN(rows), compare_snapshot);
}
