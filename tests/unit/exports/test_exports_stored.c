// SPDX-License-Identifier: Apache-2.0
/*
 * test_exports_stored.c - a workload in a bucket: the URLs and progress of its volumes, and the
 * manifests that import them.
 */
#include <string.h>

#include "backup_manifests/volumes.h"
#include "decant/cleanup.h"
#include "exports/backups/backup_list.h"
#include "exports/bucket_layout.h"
#include "exports/manifests/manifests.h"
#include "exports/reader/volume.h"
#include "lib/test.h"
#include "report_fixture.h"

#define EXPORT(status)                                                                       \
    "{\"metadata\":{\"name\":\"db\",\"namespace\":\"shop\",\"uid\":\"u-1\"},\"spec\":{"      \
    "\"source\":{\"kind\":\"WorkloadSnapshot\",\"name\":\"db-20260131-020000\"},"            \
    "\"destination\":{\"s3\":{\"url\":\"https://s3.example.org/backups/db/\",\"secretRef\":" \
    "\"login\"}}},\"status\":{" status "}}"

static json_t *parse(const char *text)
{
    json_t *j = json_loads(text, 0, NULL);

    assert_non_null(j);
    return j;
}

TEST(object_urls_are_built_below_the_destination)
{
    static const char *const table[][2] = {
        {"s3://b", "s3://b/x"},
        {"s3://b/a/", "s3://b/a/x"},
        {"s3://b/a#eu-west-1", "s3://b/a/x#eu-west-1"},
        {"https://s3.example.org/b/a//", "https://s3.example.org/b/a/x"}};

    for (size_t i = 0; i < sizeof table / sizeof *table; i++) {
        dc_autojson json_t *to =
            json_pack("{s{ss ss}}", "s3", "url", table[i][0], "secretRef", "s");
        dc_autojson json_t *made = dc_ex_object_destination(to, "x");

        assert_string_equal(dc_json_str(made, "s3.url"), table[i][1]);
        assert_string_equal(dc_json_str(made, "s3.secretRef"), "s");
    }
}

/* One of two volumes is stored as files, and the other is being uploaded. */
TEST(the_progress_of_several_volumes_is_combined)
{
    dc_autojson json_t *export = parse(EXPORT("\"push\":{}"));
    struct dc_ex_memory m[] = {
        {.size = 4096,
         .transfer =
             {.read_bytes = 4096, .stored_bytes = 50, .needed_bytes = 8192, .needed_inodes = 2},
         .digest = "sha256:01",
         .tree = true},
        {.size = 1000, .transfer = {.read_bytes = 500, .stored_bytes = 30}}};
    struct dc_ex_volume all[] = {{.name = "files", .memory = &m[0], .observed.stored_s = 3600},
                                 {.name = "disk", .memory = &m[1]}};

    dc_autojson json_t *push = json_incref(report_push(export, NULL, all, 2, 0));
    assert_string_equal(dc_json_str(push, "progress"), "75%");
    assert_int_equal(dc_json_int(push, "storedBytes"), 80);
    assert_null(dc_json_at(push, "completionTime"));
    const json_t *first = json_array_get(json_object_get(push, "volumes"), 0);
    assert_string_equal(dc_json_str(first, "url"),
                        "https://s3.example.org/backups/db/files.zst");
    assert_string_equal(dc_json_str(first, "content"), "archive");
    assert_int_equal(dc_json_int(first, "neededBytes"), 8192);
    assert_int_equal(dc_json_int(first, "neededInodes"), 2);
    assert_string_equal(dc_json_str(first, "completionTime"), "1970-01-01T01:00:00Z");
    assert_null(dc_json_at(json_array_get(json_object_get(push, "volumes"), 1), "url"));

    /* A new controller recovers all of this from the status. */
    assert_false(dc_ex_is_all_stored(export));
    struct dc_ex_memory empty = {0};
    all[0].memory = &empty;
    all[1].observed.stored_s = 7200;
    const json_t *next = report_push(export, NULL, all, 2, 0);
    assert_true(json_equal(json_array_get(json_object_get(next, "volumes"), 0), first));
    assert_string_equal(dc_json_str(next, "progress"), "99%");
    assert_true(dc_ex_is_all_stored(export));
    const json_t *last = report_push(export, NULL, all, 2, 7300);
    assert_string_equal(dc_json_str(last, "progress"), "100%");
    assert_string_equal(dc_json_str(last, "manifests"),
                        "https://s3.example.org/backups/db/manifests.yaml");
}

/* The disk is also larger than its PVC had requested. */
TEST(manifests_reference_secrets_but_contain_no_credentials)
{
    dc_autojson json_t *export = parse(EXPORT(
        "\"push\":{\"volumes\":[{\"name\":\"disk\",\"content\":\"kubevirt\",\"size\":2048,"
        "\"digest\":\"sha256:01\",\"completionTime\":\"1970-01-01T01:00:00Z\"}]},"
        "\"definitions\":[{\"kind\":\"PersistentVolumeClaim\",\"metadata\":{\"name\":\"disk\"},"
        "\"spec\":{\"volumeMode\":\"Block\",\"resources\":{\"requests\":{\"storage\":\"1Ki\"}}}"
        "},"
        "{\"kind\":\"StatefulSet\",\"metadata\":{\"name\":\"db\"}}]"));
    struct dc_err err = {0};
    dc_autofree char *text = dc_ex_manifests_make(export, &err);

    assert_non_null(text);
    assert_non_null(strstr(text, "kind: Import\n"));
    assert_non_null(strstr(text, "https://s3.example.org/backups/db/disk.zst"));
    assert_non_null(strstr(text, "secretRef: login\n"));
    assert_non_null(strstr(text, "checksum: sha256:01\n"));
    assert_non_null(strstr(text, "storage: \"2048\""));
    assert_non_null(strstr(text, "kind: StatefulSet\n"));
    assert_string_equal(dc_json_str(json_array_get(dc_json_at(export, "status.definitions"), 0),
                                    "spec.resources.requests.storage"),
                        "1Ki");
}

/* Only the text before the checksum may change unnoticed, and that affects no volume. */
TEST(a_flipped_bit_in_the_manifests_changes_no_volume_unnoticed)
{
    dc_autojson json_t *export = parse(EXPORT(
        "\"push\":{\"volumes\":[{\"name\":\"disk\",\"content\":\"kubevirt\",\"digest\":"
        "\"sha256:01\"}]},"
        "\"definitions\":[{\"kind\":\"PersistentVolumeClaim\",\"metadata\":{\"name\":\"disk\"},"
        "\"spec\":{\"dataSourceRef\":{\"name\":\"disk\"},\"resources\":{\"requests\":{"
        "\"storage\":\"1Ki\"}}}}]"));
    struct dc_err err = {0};
    dc_autofree char *text = dc_ex_manifests_make(export, &err);
    dc_autojson json_t *intact = NULL;
    const size_t len = strlen(text),
                 checked = (size_t)(strstr(text, "sha256:") - text) + strlen("sha256:");

    assert_int_equal(dc_recovery_read_volumes(text, len, &intact, &err), 0);
    assert_string_equal(dc_json_str(json_array_get(intact, 0), "object"), "disk.zst");
    for (size_t bit = 0; bit < 8 * len; bit++) {
        dc_autojson json_t *volumes = NULL;

        ((uint8_t *)text)[bit / 8] ^= 1u << bit % 8;
        if (dc_recovery_read_volumes(text, len, &volumes, &err) == 0)
            assert_true(bit / 8 < checked && json_equal(volumes, intact));
        else
            assert_int_equal(err.kind, DC_CORRUPT);
        dc_err_clear(&err);
        ((uint8_t *)text)[bit / 8] ^= 1u << bit % 8;
    }
}

TEST(manifests_of_a_locked_backup_reference_object_versions)
{
    static const char text[] =
        "---\nkind: Import\nmetadata: {name: a}\nspec: {checksum: c, s3: {url: "
        "'https://s3.example.org/b/a.decant-chain?versionId=A%2F1#eu'}}\n"
        "---\nkind: PersistentVolumeClaim\nmetadata: {name: a}\nspec: {resources: {requests: "
        "{storage: 1Gi}}, dataSourceRef: {name: a}}\n";
    dc_autojson json_t *volumes = NULL;
    struct dc_err err = {0};

    assert_int_equal(dc_recovery_read_volumes(text, strlen(text), &volumes, &err), 0);
    assert_string_equal(dc_json_str(json_array_get(volumes, 0), "object"), "a.decant-chain");
    assert_string_equal(dc_json_str(json_array_get(volumes, 0), "version"), "?versionId=A%2F1");
}

TEST(a_schedule_creates_a_child_export_and_lists_its_backup)
{
    dc_autojson json_t *export = parse(EXPORT(
        "\"phase\":\"Scheduled\",\"snapshots\":[{\"name\":\"a-1\"},{\"name\":\"a-2\"}]"));
    dc_autojson json_t *child = dc_ex_build_child_export(export, "a-20260131-020000");

    assert_true(dc_ex_is_scheduled(export));
    assert_string_equal(dc_json_str(child, "metadata.name"), "db-20260131-020000");
    assert_string_equal(dc_json_str(child, "spec.source.name"), "a-20260131-020000");
    assert_string_equal(dc_json_str(child, "spec.destination.s3.url"),
                        "https://s3.example.org/backups/db/a-20260131-020000");
    assert_non_null(dc_json_find(dc_json_at(child, "metadata.ownerReferences"), "uid", "u-1"));

    json_t *list = dc_json_at(export, "status.snapshots");
    dc_ex_add_stored_backup(export, child, list);
    assert_int_equal(json_array_size(list), 2);
    assert_int_equal(json_object_set_new(child, "status",
                                         json_pack("{ss s{si}}", "phase", "Succeeded", "push",
                                                   "storedBytes", 7)),
                     0);
    assert_int_equal(json_array_remove(list, 0), 0);
    dc_ex_add_stored_backup(export, child, list);
    dc_ex_add_stored_backup(export, child, list);
    assert_int_equal(json_array_size(list), 2);
    assert_string_equal(dc_json_str(json_array_get(list, 0), "name"), "a-2");
    assert_int_equal(dc_json_int(json_array_get(list, 1), "storedBytes"), 7);
    assert_string_equal(dc_json_str(json_array_get(list, 1), "changesSince"), "a-2");
}

/* `pattern` has a letter for each backup, which is its name. Lower case means incremental. */
static json_t *with_chains(const char *pattern, int keep, int full_every)
{
    json_t *export = parse(EXPORT("\"snapshots\":[]"));

    for (const char *at = pattern; *at; at++) {
        json_t *item = json_pack("{ss#}", "name", at, 1);

        if (*at >= 'a')
            assert_true(dc_json_put(item, "changesSince", json_string("earlier")));
        assert_int_equal(json_array_append_new(dc_json_at(export, "status.snapshots"), item),
                         0);
    }
    assert_true(dc_json_put(dc_json_at(export, "spec"), "snapshotsToKeep", json_integer(keep)));
    assert_true(dc_json_put(dc_json_at(export, "spec"), "fullEvery", json_integer(full_every)));
    return export;
}

TEST(incremental_chains_restart_with_a_full_backup)
{
    static const struct {
        const char *name;
        const char *stored;
        int keep, full_every; /* 0: not set */
        const char *base;
    } rows[] = {
        {"the first backup", "", 0, 0, ""},
        {"the second backup", "A", 0, 0, "A"},
        {"only one backup is kept", "A", 1, 0, ""},
        {"the chain is shorter than the retention", "A", 2, 0, "A"},
        {"the chain is as long as the retention", "Ab", 2, 0, ""},
        {"a new chain has begun", "AbC", 2, 0, "C"},
        {"the new chain is complete", "AbCd", 2, 0, ""},
        {"a complete chain after a full backup", "ACd", 2, 0, ""},
        {"fullEvery overrides the retention", "Ab", 2, 3, "b"},
        {"every backup is full", "AB", 5, 1, ""},
        {"the chain is longer than fullEvery", "Abcde", 0, 3, ""},
        {"a full backup after an incomplete chain", "bcD", 0, 0, "D"},
        {"a chain of 29", "Abcdefghijklmnopqrstuvwxyzabc", 1000, 0, "c"},
        {"a chain of 30", "Abcdefghijklmnopqrstuvwxyzabcd", 1000, 0, ""},
    };

    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        dc_autojson json_t *export =
            with_chains(rows[i].stored, rows[i].keep, rows[i].full_every);
        dc_autojson json_t *child = dc_ex_build_child_export(export, "next");
        dc_autojson json_t *disk = json_pack("{ss}", "name", "disk");
        dc_autojson json_t *from = dc_ex_volume_destination(child, disk);

        print_message("%s\n", rows[i].name);
        assert_string_equal(dc_json_text_or_empty(child, "spec.destination.changesSince"),
                            rows[i].base);
        assert_string_equal(strrchr(dc_json_str(from, "s3.url"), '/'),
                            rows[i].base[0] ? "/disk.decant-chain" : "/disk.zst");
    }
}

TEST(the_manifest_of_a_full_file_system_requests_more_space)
{
    static const struct {
        int tar_mib, needed_mib, inodes;
        const char *request;
    } rows[] = {{20, 0, 0, "64Mi"},
                {53, 0, 0, "73400320"},
                {20, 63, 16000, "64Mi"},
                {53, 53, 10000, "73400320"},
                {53, 20, 50000, "832569344"}};

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        dc_autojson json_t *export = json_pack(
            "{s{s{s{ss}}} s{s{s[{ss ss ss si si si}]} s[{ss s{ss} s{s{s{ss}}}}]}}", "spec",
            "destination", "s3", "url", "s3://b/db", "status", "push", "volumes", "name",
            "data", "digest", "sha256:0", "content", "archive", "size", rows[i].tar_mib << 20,
            "neededBytes", rows[i].needed_mib << 20, "neededInodes", rows[i].inodes,
            "definitions", "kind", "PersistentVolumeClaim", "metadata", "name", "data", "spec",
            "resources", "requests", "storage", "64Mi");
        dc_autofree char *text = dc_ex_manifests_make(export, &(struct dc_err){0});

        assert_non_null(text);
        if (!strstr(text, rows[i].request))
            fail_msg("row %zu: %s", i, text);
    }
}
