// SPDX-License-Identifier: Apache-2.0
/*
 * test_exports_backup_list.c - a schedule's backups: who owns them, which is next, and when one
 * is overdue.
 */
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "exports/backups/backup_list.h"
#include "exports/bucket_layout.h"
#include "exports/reader/volume.h"
#include "lib/test.h"
#include "report_fixture.h"

#define SNAPSHOT "db-20260131-020000"
enum { HOUR = 3600, DAY = 24 * HOUR };

/* Parses JSON with single quotes. */
static json_t *parse(const char *text)
{
    dc_autofree char *copy = strdup(text);

    for (char *at = copy; (at = strchr(at, '\''));)
        *at = '"';
    json_t *j = json_loads(copy, JSON_DECODE_ANY, NULL);
    assert_non_null(j);
    return j;
}

static void set(json_t *object, const char *path, const char *key, const char *value)
{
    assert_true(dc_json_put(dc_json_at(object, path), key, parse(value)));
}

static json_t *make_export(void)
{
    return parse("{'metadata':{'name':'db','namespace':'shop','uid':'u-1',"
                 "'creationTimestamp':'1970-01-01T12:00:00Z'},'spec':{'snapshotsToKeep':1,"
                 "'fullEvery':1,'source':{'kind':'WorkloadSnapshot','name':'db'},"
                 "'destination':{'s3':{'url':'s3://b/db','secretRef':'login'}}},"
                 "'status':{'phase':'Scheduled','snapshots':[],'storing':{'name':'" SNAPSHOT
                 "'},'backupDeadline':'1970-01-03T00:00:00Z'}}");
}

/* --- The child --- */

TEST(an_owner_reference_alone_does_not_make_a_child_export)
{
    static const char *const forged[][3] = {
        {"metadata", "namespace", "'other'"},
        {"metadata", "name", "'zz'"},
        {"spec.source", "name", "'zz-20260131-020000'"},
        {"spec.source", "kind", "'PersistentVolumeClaim'"},
        {"spec.destination.s3", "url", "'s3://other/db/" SNAPSHOT "'"},
        {"spec.destination.s3", "secretRef", "'other'"},
        {"spec.destination", "format", "'gzip'"},
        {"spec.destination", "encryption", "{'secretRef':'other'}"},
        {"spec.destination", "changesSince", "'other'"}};
    dc_autojson json_t *export = make_export(), *older = make_export();
    dc_autojson json_t *child = dc_ex_build_child_export(export, SNAPSHOT);
    dc_autojson json_t *unasked = dc_ex_build_child_export(export, "db-20990101-000000");

    set(older, "status", "backupDeadline", "null"); /* From a release without status.storing. */
    set(older, "status", "storing", "null");
    for (size_t i = 0; i < DC_LEN(forged); i++) {
        dc_autojson json_t *other = json_deep_copy(child);

        set(other, forged[i][0], forged[i][1], forged[i][2]);
        assert_false(dc_ex_is_child(export, other));
        assert_false(dc_ex_is_child(older, other));
    }
    assert_false(dc_ex_is_child(export, unasked));
    assert_true(dc_ex_is_child(older, child));
    set(child, "metadata", "ownerReferences", "[]");
    assert_true(dc_ex_is_child(export, child));
    assert_false(dc_ex_is_child(older, child));
}

TEST(a_plain_export_is_no_child_of_an_encrypted_one)
{
    dc_autojson json_t *export = make_export();
    dc_autojson json_t *plain = dc_ex_build_child_export(export, SNAPSHOT);

    set(export, "spec.destination", "encryption", "{'secretRef':'key'}");
    dc_autojson json_t *child = dc_ex_build_child_export(export, SNAPSHOT);
    assert_false(dc_ex_is_child(export, plain));
    assert_true(dc_ex_is_child(export, child));
}

TEST(backups_are_not_ordered_by_name)
{
    static const struct {
        const char *name;
        const char *last, *snapshot, *status;
        bool later;
    } rows[] = {
        {"no backups", "[]", "'db-1'", "{}", true},
        {"the snapshot is already stored", "[{'name':'db-1'}]", "'db-1'",
         "{'schedule':{'uid':'s','number':2}}", false},
        {"a higher number with an earlier name",
         "[{'name':'db-9','schedule':{'uid':'s','number':1}}]", "'db-1'",
         "{'schedule':{'uid':'s','number':2}}", true},
        {"a lower number with a later name",
         "[{'name':'db-1','schedule':{'uid':'s','number':3}}]", "'db-9'",
         "{'schedule':{'uid':'s','number':2}}", false},
        {"the backup is from a former schedule",
         "[{'name':'db-9','schedule':{'uid':'former','number':3}}]", "'db-1'",
         "{'schedule':{'uid':'s','number':1}}", true},
        {"no numbers, and the backup is older",
         "[{'name':'db-words','completionTime':'1970-01-01T00:00:00Z'}]", "'db-1'", "{}", true},
        {"no numbers, a newer backup and an earlier name",
         "[{'name':'db-2','completionTime':'1970-01-03T00:00:00Z'}]", "'db-1'", "{}", false},
        {"no numbers, a newer backup and a later name",
         "[{'name':'db-2','completionTime':'1970-01-03T00:00:00Z'}]", "'db-3'", "{}", true},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        dc_autojson json_t *list = parse(rows[i].last);
        dc_autojson json_t *snapshot = json_pack(
            "{s{so ss} so}", "metadata", "name", parse(rows[i].snapshot), "creationTimestamp",
            "1970-01-02T00:00:00Z", "status", parse(rows[i].status));

        print_message("%s\n", rows[i].name);
        if (dc_ex_is_newer_than_backups(list, snapshot) != rows[i].later)
            fail_msg("%s", rows[i].name);
        assert_false(dc_ex_is_newer_than_backups(list, NULL));
    }
}

TEST(all_objects_of_a_backup_are_listed)
{
    dc_autojson json_t *export = make_export();

    set(export, "status", "servers", "[{'volume':'a','generation':1},{'volume':'b'}]");
    dc_autojson json_t *all = dc_ex_object_names(export, DC_EX_ALL_OBJECTS);
    dc_autojson json_t *unwritten = dc_ex_object_names(export, DC_EX_UNWRITTEN_OBJECTS);
    dc_autojson json_t *expected =
        parse("['manifests.yaml','b.decant-chain','b.zst','b.changes','b.decant-etags',"
              "'b.decant-files']");
    assert_int_equal(json_array_size(all), 11);
    assert_string_equal(json_string_value(json_array_get(all, 0)), "manifests.yaml");
    assert_true(json_equal(unwritten, expected));
}

/* --- Partial backups --- */

TEST(a_partial_backup_is_no_success)
{
    dc_autojson json_t *export = make_export();
    dc_autojson json_t *list =
        parse("[{'completionTime':'1970-01-02T00:00:00Z'},{'missingVolumes':['data'],'"
              "completionTime':'1970-01-04T00:00:00Z'}]");

    assert_int_equal(dc_ex_last_backup(export, list), DAY);
    /* The complete backup has left the list. */
    set(export, "status", "lastBackupTime", "'1970-01-03T00:00:00Z'");
    assert_int_equal(json_array_remove(list, 0), 0);
    assert_int_equal(dc_ex_last_backup(export, list), 2 * DAY);
}

TEST(a_partial_backup_lists_its_missing_volumes)
{
    dc_autojson json_t *export = make_export();
    dc_autojson json_t *snapshot =
        parse("{'status':{'excludedVolumes':[{'name':'tmp','reason':'NotAClaim'},"
              "{'name':'data','reason':'NoSnapshotClass'}]}}");
    dc_autojson json_t *expected = parse("['data']");
    struct dc_ex_memory m = {0};
    struct dc_ex_volume volume = {.memory = &m, .name = "logs"};

    (void)report_push(export, snapshot, &volume, 1, 0);
    const json_t *push =
        report_push(export, NULL, &volume, 1, 0); /* A new controller continues. */
    assert_true(json_equal(dc_json_at(push, "missingVolumes"), expected));
}

/* --- Health --- */

TEST(the_backup_deadline_follows_the_schedule)
{
    /* 1970-01-02 was a Friday. */
#define FRIDAY "[{'startTime':'1970-01-02T02:00:00Z','completionTime':'1970-01-02T02:30:00Z'}]"
    static const struct {
        const char *name;
        const char *cron, *list;
        int64_t deadline_s;
    } rows[] = {
        {"daily, before the first backup", "0 2 * * *", "[]", DAY + 2 * HOUR + 6 * HOUR},
        {"daily, after a backup", "0 2 * * *", FRIDAY, 2 * DAY + 2 * HOUR + 6 * HOUR + HOUR},
        {"the weekend is skipped", "0 2 * * MON-FRI", FRIDAY,
         4 * DAY + 2 * HOUR + 6 * HOUR + HOUR},
        {"hourly", "@hourly", FRIDAY, DAY + 3 * HOUR + HOUR + HOUR},
        {"a very short interval", "@every 20s", "[]", 12 * HOUR + 20 + 120},
        {"monthly, before the first backup", "@monthly", "[]", 31 * DAY + 6 * HOUR},
        {"a date that never comes keeps the deadline", "0 0 31 2 *", FRIDAY, 2 * DAY},
        {"an invalid schedule keeps the deadline", "nonsense", FRIDAY, 2 * DAY},
        {"no schedule keeps the deadline", "", FRIDAY, 2 * DAY},
    };
    dc_autojson json_t *export = make_export();

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        dc_autojson json_t *list = parse(rows[i].list);
        dc_autojson json_t *schedule = json_pack("{s{ss}}", "spec", "schedule", rows[i].cron);

        print_message("%s\n", rows[i].name);
        assert_int_equal(dc_ex_deadline(export, list, schedule), rows[i].deadline_s);
    }
    /* Its schedule has never existed. */
    assert_true(dc_json_put(export, "status", parse("{'phase':'Pending'}")));
    assert_true(dc_ex_expects_schedule(export));
    assert_int_equal(dc_ex_known_deadline(export), 13 * HOUR);
    set(export, "status", "sourceUID", "'of one snapshot'");
    assert_false(dc_ex_expects_schedule(export));
}
