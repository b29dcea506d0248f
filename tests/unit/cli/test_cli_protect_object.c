// SPDX-License-Identifier: Apache-2.0
/* test_cli_protect_object.c - the objects of decant snapshot, restore, backup and hold. */
#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "cli/commands.h"
#include "cli/protect/schedules/backup_reads.h"
#include "lib/test.h"

#define NOW_MS 1767225600000 /* 2026-01-01T00:00:00Z */

TEST(workloads_are_parsed_in_kubectl_spellings)
{
    static const struct {
        const char *text, *group, *kind, *name;
    } rows[] = {
        {"statefulset/db", "apps", "StatefulSet", "db"},
        {"deploy/web", "apps", "Deployment", "web"},
        {"po/p", "", "Pod", "p"},
        {"pvc/data", "", "PersistentVolumeClaim", "data"},
        {"vm/vm1", "kubevirt.io", "VirtualMachine", "vm1"},
    };
    static const char *const wrong[] = {"db", "statefulset/", "/db", "job/db", "s/db", ""};

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        dc_autojson json_t *workload = NULL;
        struct dc_err err = {0};

        assert_int_equal(cli_parse_workload(rows[i].text, &workload, &err), 0);
        assert_true(dc_json_text_is(workload, "apiGroup", rows[i].group));
        assert_true(dc_json_text_is(workload, "kind", rows[i].kind));
        assert_true(dc_json_text_is(workload, "name", rows[i].name));
    }
    for (size_t i = 0; i < DC_LEN(wrong); i++) {
        struct dc_err err = {0};
        json_t *workload;

        assert_int_equal(cli_parse_workload(wrong[i], &workload, &err), -1);
        assert_int_equal(err.kind, DC_BAD_INPUT);
    }
}

TEST(manifests_get_timestamped_names_and_the_options)
{
    const struct cli_restore plain = {.snapshot = "monday"};
    const struct cli_restore full = {"back", "monday", "fast", true, CLI_UNDO_NEVER, NULL};
    dc_autojson json_t *source = json_pack("{ss ss}", "kind", "StatefulSet", "name", "db");
    dc_autojson json_t *snapshot = cli_snapshot_make("n", NULL, source, NOW_MS);
    dc_autojson json_t *restore = cli_restore_make("n", &full, source, NOW_MS);
    dc_autojson json_t *other = cli_restore_make("n", &plain, source, NOW_MS);

    assert_string_equal(dc_json_text_or_empty(snapshot, "metadata.name"), "db-20260101-000000");
    assert_string_equal(dc_json_text_or_empty(snapshot, "spec.source.name"), "db");
    assert_string_equal(dc_json_text_or_empty(restore, "metadata.name"), "back");
    assert_string_equal(dc_json_text_or_empty(restore, "spec.targetReadinessPolicy"),
                        "StopTarget");
    assert_string_equal(dc_json_text_or_empty(restore, "spec.storageClassName"), "fast");
    assert_string_equal(dc_json_text_or_empty(other, "metadata.name"),
                        "monday-20260101-000000");
    assert_string_equal(dc_json_text_or_empty(other, "spec.targetReadinessPolicy"),
                        "FailImmediate");
    assert_null(dc_json_at(other, "spec.storageClassName"));
    assert_null(dc_json_at(other, "spec.undo"));
    assert_string_equal(dc_json_text_or_empty(restore, "spec.undo.policy"), "Never");
}

TEST(a_restore_targets_the_workload_or_its_pvcs)
{
    static const char *const rows[][2] = {
        {"{\"kind\":\"StatefulSet\",\"name\":\"db\"}",
         "{\"kind\":\"StatefulSet\",\"name\":\"db\"}"},
        {"{\"apiGroup\":\"\",\"kind\":\"Pod\",\"name\":\"p\"}",
         "{\"apiGroup\":\"\",\"kind\":\"PersistentVolumeClaim\"}"},
        {"{\"kind\":\"PersistentVolumeClaim\",\"selector\":{}}",
         "{\"kind\":\"PersistentVolumeClaim\"}"},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        dc_autojson json_t *snapshot =
            json_pack("{s{so}}", "spec", "source", json_loads(rows[i][0], 0, NULL));
        dc_autojson json_t *target = cli_restore_target(snapshot);
        dc_autojson json_t *expected = json_loads(rows[i][1], 0, NULL);

        assert_true(json_equal(target, expected));
    }
}

/* Joins both texts, closes two objects, and parses the result with single quotes as double. */
static json_t *parse_quoted_json(const char *format, const char *part)
{
    char text[512];

    (void)snprintf(text, sizeof text, "%s%s}}", format, part);
    for (char *c = text; *c; c++)
        *c = *c == '\'' ? '"' : *c;
    json_t *value = json_loads(text, 0, NULL);
    assert_non_null(value);
    return value;
}

#define TAKEN "'schedule':{'uid':'u','number':2,'request':'r'},"
#define READY TAKEN "'phase':'Succeeded','readyToUse':true"

TEST(a_backup_succeeds_only_when_it_is_stored_completely)
{
    static const struct {
        const char *schedule, *snapshot, *export; /* Each status, or NULL for no object. */
        enum cli_progress progress;
        const char *text;
    } rows[] = {
        {"'startingSnapshot':'s'", NULL, "", CLI_WAITS, "is being created"},
        {"", NULL, "", CLI_FAILED, "was deleted"},
        {"", TAKEN "'phase':'InProgress'", "", CLI_WAITS, "snapshot s"},
        {"", TAKEN "'phase':'Failed'", "", CLI_FAILED, "snapshot s"},
        {"", READY, NULL, CLI_DONE, "no VolumeExport"},
        {"", READY, "", CLI_WAITS, "has not yet stored s"},
        {"", READY, "'conditions':[{'type':'Ready','reason':'FolderTaken'}]", CLI_FAILED,
         "cannot store s"},
        {"", READY,
         "'storing':{'name':'r'},'conditions':[{'type':'Ready','reason':'FolderTaken'}]",
         CLI_WAITS, "has not yet stored s"},
        {"", READY,
         "'storing':{'name':'s'},'conditions':[{'type':'Ready','reason':'FolderTaken'}]",
         CLI_FAILED, "cannot store s"},
        {"", READY, "'givenUp':{'uid':'u','number':2}", CLI_FAILED, "has skipped s"},
        {"", READY ",'excludedVolumes':[{'name':'a'}]",
         "'snapshots':[{'name':'s','missingVolumes':['a']}]", CLI_FAILED, "lacks PVC a"},
        {"", READY ",'excludedVolumes':[{'name':'a'}]", "", CLI_WAITS, "has not yet stored s"},
        {"", READY ",'excludedVolumes':[{'name':'a'},{'name':'b'}]", NULL, CLI_FAILED,
         "lacks PVCs a, b; see status.excludedVolumes"},
        {"", NULL, "'snapshots':[{'name':'s','missingVolumes':['a','b']}]", CLI_FAILED,
         "is stored. It is partial, and lacks PVCs a, b. To exclude a PVC from backups, label"},
        {"", TAKEN "'phase':'Failed','conditions':[{'type':'Ready','reason':'NoVolumes'}]", "",
         CLI_FAILED, "nothing to back up yet"},
        {"", READY,
         "'snapshots':[{'name':'s','missingVolumes':['a'],'volumeError':'bad block'}]",
         CLI_FAILED, "PVC a could not be read: bad block"},
        {"", NULL, "'snapshots':[{'name':'s'}]", CLI_DONE, "backup s is stored"},
        {"", NULL, "'snapshots':[{'name':'s','leftOut':'a: owners'}]", CLI_DONE,
         "is stored. Left out of a: owners"},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        dc_autojson json_t *schedule =
            parse_quoted_json("{'metadata':{'name':'db'},'status':{", rows[i].schedule);
        dc_autojson json_t *snapshot =
            !rows[i].snapshot ? NULL
                              : parse_quoted_json("{'metadata':{'labels':{'protection.decant."
                                                  "dev/schedule':'db'}},'status':{",
                                                  rows[i].snapshot);
        dc_autojson json_t *exports =
            !rows[i].export
                ? NULL
                : json_pack("[o]", parse_quoted_json(
                                       "{'spec':{'source':{'kind':'WorkloadSnapshot','name':'"
                                       "db'},'destination':{}},'status':{",
                                       rows[i].export));
        dc_autobuf struct dc_buf text = DC_BUF(1024);
        size_t n_exports = 0;

        assert_int_equal(
            cli_backup_progress(schedule, "s", snapshot, exports, &n_exports, &text),
            rows[i].progress);
        assert_non_null(strstr(text.data, rows[i].text));
        if (n_exports == 0)
            continue;
        /* The export is deleted while the command waits. */
        assert_int_equal(cli_backup_progress(schedule, "s", snapshot, NULL, &n_exports, &text),
                         CLI_FAILED);
        assert_non_null(strstr(text.data, "its VolumeExport was deleted"));
    }
}

/* The export of the schedule db, and its child for the snapshot s with this status. */
static json_t *make_export_with_upload(const char *status)
{
    return json_pack(
        "[oo]",
        parse_quoted_json("{'metadata':{'uid':'e'},'spec':{'source':{'kind':'WorkloadSnapshot',"
                          "'name':'db'},'destination':{}},'status':{",
                          ""),
        parse_quoted_json("{'metadata':{'ownerReferences':[{'uid':'e'}]},"
                          "'spec':{'source':{'name':'s'}},'status':{",
                          status));
}

TEST(a_backup_fails_if_no_reader_pod_can_run)
{
    dc_autojson json_t *schedule =
        parse_quoted_json("{'metadata':{'name':'db'},'status':{", "");
    dc_autojson json_t *snapshot = parse_quoted_json(
        "{'metadata':{'labels':{'protection.decant.dev/schedule':'db'}},'status':{", READY);
    dc_autojson json_t *exports = make_export_with_upload(
        "'conditions':[{'type':'Ready','reason':'ReaderBlocked','message':'quota'}]");
    dc_autobuf struct dc_buf text = DC_BUF(1024);

    assert_int_equal(cli_backup_progress(schedule, "s", snapshot, exports, &(size_t){0}, &text),
                     CLI_FAILED);
    assert_non_null(strstr(text.data, "cannot store s: quota"));
}

TEST(a_backup_is_awaited_while_its_upload_outlives_the_snapshot)
{
    static const struct {
        const char *upload;
        enum cli_progress progress;
        const char *text;
    } rows[] = {
        {"'phase':'Running'", CLI_WAITS, "has not yet stored s"},
        {"'phase':'Succeeded'", CLI_WAITS, "has not yet stored s"},
        {"'phase':'Pending'", CLI_FAILED, "snapshot s was deleted"},
    };
    dc_autojson json_t *schedule =
        parse_quoted_json("{'metadata':{'name':'db'},'status':{", "");

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        dc_autojson json_t *exports = make_export_with_upload(rows[i].upload);
        dc_autobuf struct dc_buf text = DC_BUF(1024);

        assert_int_equal(cli_backup_progress(schedule, "s", NULL, exports, &(size_t){0}, &text),
                         rows[i].progress);
        assert_non_null(strstr(text.data, rows[i].text));
    }
}

TEST(changing_one_hold_keeps_the_others)
{
    dc_autojson json_t *export = parse_quoted_json("{'spec':{", "'holds':['a','b']");
    dc_autojson json_t *again = cli_holds_make(export, "b", false),
                       *released = cli_holds_make(export, "a", true);

    assert_true(json_equal(again, dc_json_at(export, "spec.holds")));
    assert_int_equal(json_array_size(released), 1);
    assert_string_equal(json_string_value(json_array_get(released, 0)), "b");
}

TEST(a_backup_that_has_skipped_nothing_says_why)
{
    dc_autojson json_t *exports =
        json_pack("[{s{s{ss si si}}}]", "status", "lastReads", "backup", "b", "readBytes",
                  1 << 20, "recentFiles", 7);
    dc_autobuf struct dc_buf text = DC_BUF(1024);

    cli_describe_backup_reads(exports, "b", &text);
    assert_string_equal(text.data, ". It has read 1.00 MiB of 1.00 MiB. It has read 7 files "
                                   "again because of recent timestamps");
}

TEST(a_stored_backup_reports_what_it_has_read)
{
    dc_autojson json_t *exports =
        json_pack("[{s{s{ss si si ss ss}}}]", "status", "lastReads", "backup", "b", "readBytes",
                  1 << 20, "skippedBytes", 3 << 20, "fullReadReason", "PVC a: no list",
                  "trackingError", "PVC a: down");
    dc_autobuf struct dc_buf text = DC_BUF(1024);

    cli_describe_backup_reads(exports, "earlier", &text);
    assert_int_equal(text.len, 0);
    cli_describe_backup_reads(exports, "b", &text);
    assert_string_equal(
        text.data, ". It has read 1.00 MiB of 4.00 MiB. It had to read all of PVC a: down");
}
