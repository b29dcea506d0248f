// SPDX-License-Identifier: Apache-2.0
/* test_cli_snapshots.c - the output of decant snapshots. */
#include <string.h>

#include "base/num.h"
#include "cli/commands.h"
#include "lib/test.h"

#define NOW_MS 1767225600000 /* 2026-01-01T00:00:00Z */

static const char snapshots[] =
    "[{\"metadata\":{\"namespace\":\"shop\",\"name\":\"monday\"},\"spec\":{\"source\":{"
    "\"kind\":"
    "\"StatefulSet\",\"name\":\"db\"}},\"status\":{\"phase\":\"Succeeded\",\"readyToUse\":true,"
    "\"creationTime\":\"2025-12-29T00:00:00Z\",\"volumes\":[{\"readyToUse\":true}],"
    "\"sourceIndications\":[{\"indication\":\"Online\",\"message\":\"pods were running\"}],"
    "\"conditions\":[{\"type\":\"Ready\",\"reason\":\"Ready\",\"message\":\"m\"}]}},"
    "{\"metadata\":{\"namespace\":\"shop\",\"name\":\"all\"},\"spec\":{\"source\":{\"kind\":"
    "\"PersistentVolumeClaim\",\"selector\":{}}},\"status\":{\"phase\":\"InProgress\","
    "\"volumes\":[{\"readyToUse\":true},{}],\"conditions\":[{\"type\":\"Ready\",\"reason\":"
    "\"InProgress\",\"message\":\"1 of 2\"}]}},"
    "{\"metadata\":{\"namespace\":\"shop\",\"name\":\"new\"},\"spec\":{\"source\":{\"kind\":"
    "\"Pod\",\"name\":\"p\"}}}]";

TEST(the_table_shows_each_snapshot_and_its_state)
{
    dc_autojson json_t *all = json_loads(snapshots, 0, NULL);
    dc_autobuf struct dc_buf page = DC_BUF(1 << 16), wide = DC_BUF(1 << 16);

    cli_snapshots_table(&(struct cli_text){0}, all, NULL, NOW_MS, &page);
    assert_string_equal(page.data, "SNAPSHOT  SOURCE          AGE     VOLUMES  STATE\n"
                                   "monday    statefulset/db  3 days  1/1      Ready\n"
                                   "    pods were running\n"
                                   "all       PVCs by label   -       1/2      InProgress\n"
                                   "    1 of 2\n"
                                   "new       pod/p           -       0/0      Pending\n"
                                   "    no controller has reported on it yet\n");
    cli_snapshots_table(&(struct cli_text){.namespaces = true}, all, NULL, NOW_MS, &wide);
    assert_non_null(strstr(wide.data, "\nshop       monday "));
}

TEST(the_note_says_whether_a_group_snapshot_was_used)
{
    static const char *const rows[][2] = {
        {"{\"used\":true}",
         "    pods were running; all volumes were captured at the same time\n"},
        {"{\"used\":false,\"reason\":\"OneVolume\",\"message\":\"m\"}",
         "    pods were running\n"},
        {"{\"used\":false,\"reason\":\"GroupSnapshotFailed\",\"message\":\"no groups\"}",
         "    pods were running; no groups\n"},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        dc_autojson json_t *all = json_loads(snapshots, 0, NULL);
        dc_autobuf struct dc_buf page = DC_BUF(1 << 16);

        assert_true(dc_json_put(json_object_get(json_array_get(all, 0), "status"),
                                "volumeGroupSnapshot", json_loads(rows[i][0], 0, NULL)));
        cli_snapshots_table(&(struct cli_text){0}, all, NULL, NOW_MS, &page);
        assert_non_null(strstr(page.data, rows[i][1]));
    }
}

TEST(a_live_snapshot_counts_no_volumes)
{
    dc_autojson json_t *all = json_loads(snapshots, 0, NULL);
    dc_autobuf struct dc_buf page = DC_BUF(1 << 16);

    assert_true(dc_json_put(json_object_get(json_array_get(all, 1), "spec"), "copy",
                            json_pack("{ss}", "consistency", "Live")));
    cli_snapshots_table(&(struct cli_text){0}, all, NULL, NOW_MS, &page);
    assert_non_null(strstr(page.data, "-       -        InProgress\n"));
}

TEST(warnings_come_first)
{
    dc_autojson json_t *all = json_loads(snapshots, 0, NULL);
    dc_autobuf struct dc_buf page = DC_BUF(1 << 16);

    assert_true(dc_json_append(
        json_object_get(json_array_get(all, 0), "status"), "sourceIndications",
        json_pack("{ss ss}", "indication", "PartialSnapshot", "message", "one is missing")));
    cli_snapshots_table(&(struct cli_text){0}, all, NULL, NOW_MS, &page);
    assert_non_null(strstr(page.data, "Ready\n    one is missing\n"));
}

static json_t *make_export(const char *ns, const char *name, const char *time)
{
    return json_pack("{s{ss ss} s{s{ss ss} s{}} s{ss* s[{ss ss ss}]}}", "metadata", "namespace",
                     ns, "name", name, "spec", "source", "kind", "WorkloadSnapshot", "name",
                     "db", "destination", "status", "lastBackupTime", time, "conditions",
                     "type", "Ready", "status", time ? "True" : "False", "message", "no login");
}

TEST(a_schedule_shows_its_backups_and_drills)
{
    dc_autojson json_t *all = json_pack(
        "[{s{ss ss} s{ss s{ss ss}} s{ss ss s[{ss ss ss}]}}]", "metadata", "namespace", "shop",
        "name", "db", "spec", "schedule", "@daily", "source", "kind", "Pod", "name", "p",
        "status", "phase", "Scheduled", "lastSuccessfulTime", "2025-12-29T00:00:00Z",
        "conditions", "type", "Scheduled", "reason", "LastFailed", "message", "it failed");
    dc_autojson json_t *exports =
        json_pack("[ooo]", make_export("shop", "near", "2025-12-28T00:00:00Z"),
                  make_export("shop", "far", NULL), make_export("other", "theirs", NULL));
    dc_autojson json_t *made = cli_snapshots_json(all, exports, NOW_MS);
    const json_t *item = json_array_get(json_object_get(made, "items"), 0);
    dc_autobuf struct dc_buf page = DC_BUF(1 << 16);

    cli_snapshots_table(&(struct cli_text){0}, all, exports, NOW_MS, &page);
    assert_string_equal(page.data,
                        "SNAPSHOT  SOURCE  AGE     VOLUMES  STATE\n"
                        "db        pod/p   3 days  -        LastFailed\n"
                        "    it failed; last backup by VolumeExport near: 4 days ago; "
                        "last backup by VolumeExport far: none (no login)\n");
    assert_int_equal(dc_json_int(item, "age_seconds"), 3 * 86400);
    assert_int_equal(
        dc_json_int(json_array_get(json_object_get(item, "backups"), 0), "age_seconds"),
        4 * 86400);

    json_t *near = json_object_get(json_array_get(exports, 0), "status");
    assert_true(dc_json_put(near, "lastRestoreTime", json_string("2025-12-27T00:00:00Z")));
    assert_true(dc_json_append(near, "conditions",
                               json_pack("{ss ss ss}", "type", "Proven", "status", "False",
                                         "message", "one is damaged")));
    dc_buf_reset(&page);
    cli_snapshots_table(&(struct cli_text){0}, all, exports, NOW_MS, &page);
    assert_non_null(
        strstr(page.data, "near: 4 days ago, last restored: 5 days ago (one is damaged); "));

    assert_true(dc_json_append(near, "snapshots",
                               json_pack("{ss ss}", "captureTime", "2025-12-26T00:00:00Z",
                                         "completionTime", "2025-12-28T00:00:00Z")));
    dc_buf_reset(&page);
    cli_snapshots_table(&(struct cli_text){0}, all, exports, NOW_MS, &page);
    assert_non_null(strstr(page.data, "near: 6 days ago, "));

    assert_true(dc_json_append(json_object_get(json_array_get(all, 0), "status"), "conditions",
                               json_pack("{ss ss}", "type", "RouteKept", "message", "quota")));
    assert_true(
        dc_json_append(near, "conditions",
                       json_pack("{ss ss}", "type", "DestinationKept", "message", "denied")));
    dc_buf_reset(&page);
    cli_snapshots_table(&(struct cli_text){0}, all, exports, NOW_MS, &page);
    assert_non_null(strstr(page.data, "it failed (warning: quota); "));
    assert_non_null(strstr(page.data, "near: 6 days ago (warning: denied), "));
}

TEST(json_has_ages_in_seconds_or_null)
{
    dc_autojson json_t *all = json_loads(snapshots, 0, NULL);
    dc_autojson json_t *made = cli_snapshots_json(all, NULL, NOW_MS);
    const json_t *items = json_object_get(made, "items");

    assert_int_equal(json_array_size(items), 3);
    assert_int_equal(dc_json_int(json_array_get(items, 0), "age_seconds"), 3 * 86400);
    assert_true(dc_json_bool(json_array_get(items, 0), "ready"));
    assert_int_equal(dc_json_int(json_array_get(items, 1), "volumes_ready"), 1);
    assert_true(json_is_null(json_object_get(json_array_get(items, 1), "age_seconds")));
}
