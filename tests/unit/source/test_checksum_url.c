// SPDX-License-Identifier: Apache-2.0
/* unit/source/test_checksum_url.c - where a checksum file is looked for. */
#include "base/num.h"
#include "decant/cleanup.h"
#include "lib/test.h"
#include "location/checksum_url.h"

TEST(checksum_url_is_resolved_against_the_image)
{
    /* The image, the reference, and the three results. */
    static const char *const rows[][5] = {
        {"https://h/a/b%20c\n", "S", "https://h/a/S", "", "b c"},
        {"https://h/a/b/c?sig=x/y", "../S", "https://h/a/S", "https://h/a/S?sig=x/y", "b/c"},
        {"https://h/a/b?sig=1", "./S?sig=2", "https://h/a/S?sig=2", "", "b"},
        {"https://h/a/b", "/sums/S", "https://h/sums/S", "", "b"},
        {"https://h/a/b", "https://h/S", "https://h/S", "", "a/b"},
        {"s3://bucket/a/b?versionId=1#eu", "../S", "s3://bucket/S#eu", "", "a/b"},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        DC_AUTO(dc_checksum_url_done) struct dc_checksum_url u = {0};

        assert_int_equal(
            dc_checksum_url_resolve(rows[i][0], rows[i][1], &u, &(struct dc_err){0}), 0);
        assert_string_equal(u.url, rows[i][2]);
        assert_string_equal(u.url_with_query ? u.url_with_query : "", rows[i][3]);
        assert_string_equal(u.image_path, rows[i][4]);
    }
}

TEST(other_servers_are_refused)
{
    static const char *const rows[][2] = {
        {"https://h/a", "https://h.example/S"},
        {"https://h/a", "http://h/S"},
        {"https://h/a", "//other/S"},
        {"https://h/a", "../S"},
        {"https://h/a", ""},
        {"https://h?a/b", "S"},
        {"", "S"},
        {"https:///h/a", "/other/S"},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        DC_AUTO(dc_checksum_url_done) struct dc_checksum_url u = {0};
        struct dc_err err = {0};

        assert_int_equal(dc_checksum_url_resolve(rows[i][0], rows[i][1], &u, &err), -1);
        assert_int_equal(err.kind, DC_BAD_INPUT);
    }
}
