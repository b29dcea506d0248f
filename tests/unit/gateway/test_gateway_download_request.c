// SPDX-License-Identifier: Apache-2.0
/* test_gateway_download_request.c - paths, ranges and entity tags, as clients have them. */
#include "base/num.h"
#include "gateway/download_request.h"
#include "lib/test.h"

TEST(download_paths_are_parsed_or_refused)
{
    static const char *const wrong[] = {
        "/v1/export/ns/ex/volumes/disk/disk.vmdk", "/v1/export/ns/ex/volumes/disk/disk.imgx",
        "/v1/export/ns/ex/volumes/disk/",          "/v1/export/ns/ex/volumes//disk.img",
        "/v1/export/ns/volumes/disk/disk.img",     "/v1/export/../ex/volumes/d/../disk.img",
        "/v1/upload/ns/ex/volumes/disk/disk.img",  "/v1/export/ns/ex/disk/disk.img",
        "/v1/export/ns/ex/volumes/disk/disk.img/", "/",
        "/v1/export/n/e/volumes/d/disk.img.xz",    "/v1/export/n/e/volumes/d/disk.img.gz.sha1",
    };
    struct dc_gw_file f;

    assert_true(dc_gw_file_parse("/v1/export/ns/ex/volumes/disk/disk.img", &f));
    assert_string_equal(f.export, "ns/ex");
    assert_string_equal(f.volume, "disk");
    assert_string_equal(f.format, "raw");
    assert_false(f.checksum);
    assert_true(dc_gw_file_parse("/v1/export/n/e/volumes/d/disk.qcow2.sha256", &f));
    assert_string_equal(f.format, "qcow2");
    assert_string_equal(f.name, "disk.qcow2");
    assert_true(f.checksum);
    assert_true(dc_gw_file_parse("/v1/export/n/e/volumes/d/disk.img.gz", &f));
    assert_string_equal(f.format, "gzip");
    assert_false(f.checksum);
    assert_true(dc_gw_file_parse("/v1/export/n/e/volumes/d/disk.img.zst.sha256", &f));
    assert_string_equal(f.name, "disk.img.zst");
    assert_true(f.checksum);
    assert_true(dc_gw_file_parse("/v1/export/n/e/volumes/d/dir/a/b.sha256", &f));
    assert_string_equal(f.path, "a/b.sha256");
    assert_false(f.checksum);
    assert_true(dc_gw_file_parse("/v1/export/n/e/volumes/d/dir/", &f));
    assert_string_equal(f.path, "");
    for (size_t i = 0; i < DC_LEN(wrong); i++)
        if (dc_gw_file_parse(wrong[i], &f))
            fail_msg("%s", wrong[i]);
}

TEST(manifest_paths_are_parsed_or_refused)
{
    static const char *const wrong[] = {
        "/v1/export/ns/ex/manifests/all",          "/v1/export/ns/ex/other/manifests/all",
        "/v1/export/ns/ex/internal/manifests/any", "/v1/export/ns/ex/internal/manifests/all/",
        "/v1/export/ns//internal/manifests/all",   "/v1/upload/ns/ex/internal/manifests/all",
    };
    struct dc_gw_manifest_path p;

    assert_true(dc_gw_manifest_parse("/v1/export/ns/ex/external/manifests/all", &p));
    assert_string_equal(p.export, "ns/ex");
    assert_string_equal(p.name, "ex");
    assert_string_equal(p.where, "external");
    assert_false(p.secret);
    assert_true(dc_gw_manifest_parse("/v1/export/ns/ex/internal/manifests/secret", &p));
    assert_string_equal(p.where, "internal");
    assert_true(p.secret);
    for (size_t i = 0; i < DC_LEN(wrong); i++)
        if (dc_gw_manifest_parse(wrong[i], &p))
            fail_msg("%s", wrong[i]);
}

TEST(range_header_selects_the_part)
{
    static const struct {
        const char *range;
        uint64_t total;
        enum dc_gw_part part;
        uint64_t first, end;
    } rows[] = {
        {NULL, 100, DC_GW_WHOLE, 0, 100},
        {"bytes=0-0", 100, DC_GW_PART, 0, 1},
        {"bytes=10-", 100, DC_GW_PART, 10, 100},
        {"Bytes=10-19", 100, DC_GW_PART, 10, 20},
        {"bytes=90-200", 100, DC_GW_PART, 90, 100},
        {"bytes=0-18446744073709551615", 100, DC_GW_PART, 0, 100},
        {"bytes=-30", 100, DC_GW_PART, 70, 100},
        {"bytes=-300", 100, DC_GW_PART, 0, 100},
        {"bytes=100-", 100, DC_GW_RANGE_UNSATISFIABLE, 0, 100},
        {"bytes=-0", 100, DC_GW_RANGE_UNSATISFIABLE, 0, 100},
        {"bytes=0-", 0, DC_GW_RANGE_UNSATISFIABLE, 0, 0},
        /* Ignored. */
        {"bytes=0-1,5-6", 100, DC_GW_WHOLE, 0, 100},
        {"bytes=5-2", 100, DC_GW_WHOLE, 0, 100},
        {"bytes=-", 100, DC_GW_WHOLE, 0, 100},
        {"bytes=", 100, DC_GW_WHOLE, 0, 100},
        {"bytes=a-9", 100, DC_GW_WHOLE, 0, 100},
        {"bytes=1-9x", 100, DC_GW_WHOLE, 0, 100},
        {"bytes=99999999999999999999-", 100, DC_GW_WHOLE, 0, 100},
        {"lines=1-2", 100, DC_GW_WHOLE, 0, 100},
        {"b", 100, DC_GW_WHOLE, 0, 100},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        uint64_t first, end;
        enum dc_gw_part part = dc_gw_range_parse(rows[i].range, rows[i].total, &first, &end);

        if (part != rows[i].part || first != rows[i].first || end != rows[i].end)
            fail_msg("%s: %d, %d to %d", rows[i].range, (int)part, (int)first, (int)end);
    }
}

TEST(only_strong_etags_and_the_wildcard_match)
{
    assert_true(dc_gw_etag_listed("\"a\"", "a"));
    assert_true(dc_gw_etag_listed("\"b\", \"a\"", "a"));
    assert_true(dc_gw_etag_listed("*", "a"));
    assert_false(dc_gw_etag_listed("W/\"a\"", "a"));
    assert_false(dc_gw_etag_listed("\"ab\"", "a"));
    assert_false(dc_gw_etag_listed("\"a", "a"));
    assert_false(dc_gw_etag_listed("Sat, 31 Jan 2026 12:00:00 GMT", "a"));
    assert_false(dc_gw_etag_listed("", "a"));
}
