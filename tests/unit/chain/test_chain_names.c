// SPDX-License-Identifier: Apache-2.0
/* Where the objects of a chain are. */
#include <string.h>

#include "base/num.h"
#include "chain/names.h"
#include "decant/cleanup.h"
#include "lib/test.h"

TEST(index_is_recognised_by_its_extension)
{
    assert_true(dc_chain_is_index("s3://b/a/disk.decant-chain"));
    assert_true(dc_chain_is_index("s3://b/a/disk.decant-chain#eu-west-1"));
    assert_true(dc_chain_is_index("#1/disk.decant-chain"));
    assert_false(dc_chain_is_index("s3://b/a.decant-chain/disk.zst"));
    assert_false(dc_chain_is_index("https://h/disk.img#.decant-chain"));
    assert_false(dc_chain_is_index("disk"));
}

TEST(only_safe_references_are_accepted)
{
    static const char *const good[] = {"disk.zst", "../monday/a_B-1.changes"};
    static const char *const bad[] = {
        "",          "..",    "../",         "../disk",     "../../a/disk",
        "../a/../b", "../a/", ".././disk",   "/etc/passwd", "a/b",
        "a?b",       "a%2F",  "https://h/a", "a b",         ".hidden"};

    for (size_t i = 0; i < DC_LEN(good); i++)
        assert_true(dc_chain_is_reference(good[i]));
    for (size_t i = 0; i < DC_LEN(bad); i++)
        if (dc_chain_is_reference(bad[i]))
            fail_msg("%s", bad[i]);
}

TEST(references_resolve_relative_to_the_index)
{
    static const char *const rows[][3] = {
        {"s3://b/tue/d.decant-chain", "d.changes", "s3://b/tue/d.changes"},
        {"s3://b/tue/d.decant-chain#eu-1", "../mon/d.zst", "s3://b/mon/d.zst#eu-1"},
        {"https://h:1/x/tue/d.decant-chain", "../mon/d.zst", "https://h:1/x/mon/d.zst"},
        {"d.decant-chain", "../mon/d.zst", "../mon/d.zst"},
        {"/a/d.decant-chain", "d.zst", "/a/d.zst"},
        {"https://h/tue/d.decant-chain?sig=a/b&c", "../mon/d.zst",
         "https://h/mon/d.zst?sig=a/b&c"},
        {"https://h/get?file=/tue/d.decant-chain", "d.zst", "https://h/get?file=/tue/d.zst"},
        {"s3://b/d.decant-chain?versionId=oldest#r", "d.zst", "s3://b/d.zst#r"},
        {"gs://b/d.decant-chain?generation=1&alt=media", "d.zst", "gs://b/d.zst?alt=media"},
        /* Never another host. */
        {"https://h/d.decant-chain", "../mon/d.zst", NULL},
        {"s3://b/d.decant-chain", "../mon/d.zst", NULL},
        {"https://d.decant-chain", "d.zst", NULL},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct dc_err err = {0};
        dc_autofree char *url = dc_chain_object_url(rows[i][0], rows[i][1], &err);

        assert_int_equal(err.kind, rows[i][2] ? DC_OK : DC_BAD_INPUT);
        if (rows[i][2])
            assert_string_equal(url, rows[i][2]);
    }
}

TEST(object_version_goes_into_the_url)
{
    static const char *const rows[][3] = {
        {"s3://b/d.decant-chain", "v2", "s3://b/d.zst"},
        {"s3://b/d.decant-chain?versionId=v1#r", "v2", "s3://b/d.zst?versionId=v2#r"},
        {"https://h/d.decant-chain?a&versionId=v1&b", "v2", "https://h/d.zst?a&versionId=v2&b"},
        {"s3://b/d.decant-chain?versionId=oldest", "v2", "s3://b/d.zst?versionId=v2"},
        {"s3://b/d.decant-chain?versionId=v1", NULL, "s3://b/d.zst"},
        {"s3://b/d.decant-chain?versionId=oldest", NULL, "s3://b/d.zst?versionId=oldest"},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct dc_err err = {0};
        dc_autofree char *url =
            dc_chain_object_version_url(rows[i][0], "d.zst", rows[i][1], &err);

        assert_true(dc_chain_is_index(rows[i][0]));
        assert_string_equal(url, rows[i][2]);
    }
    assert_true(dc_chain_is_version("3sL4kqtJ.lcp_XroD%2B-~"));
    assert_false(dc_chain_is_version("a&b") || dc_chain_is_version("a#b") ||
                 dc_chain_is_version(""));
}

TEST(a_table_is_named_after_its_data)
{
    static const struct {
        const char *data, *table;
        size_t volume_len;
    } rows[] = {{"disk.zst", "disk.decant-files", 4},
                {"a.gz.changes.age", "a.gz.decant-files", 4},
                {"../mon/disk.decant-2.gz", "../mon/disk.decant-2.decant-files", 11},
                {"disk.decant-chain", NULL, 0},
                {"disk.age", NULL, 0},
                {"../../disk.zst", NULL, 0}};

    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        char *table = dc_chain_table_reference(rows[i].data, &(struct dc_err){0});

        assert_string_equal(table ? table : "", rows[i].table ? rows[i].table : "");
        assert_int_equal(dc_chain_volume_length(rows[i].data), rows[i].volume_len);
        free(table);
    }
}
