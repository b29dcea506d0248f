// SPDX-License-Identifier: Apache-2.0
/* unit/net/test_signed_url.c - the expiry of signed URLs, and what a renewal keeps. */
#include "base/num.h"
#include "decant/cleanup.h"
#include "lib/test.h"
#include "net/signed_url.h"

#define S3 "X-Amz-Date=20231114T221220Z&X-Amz-Expires=60&X-Amz-Signature=a"

TEST(url_signatures_and_expiry_are_recognised)
{
    static const struct {
        const char *url, *rest;
        int64_t at_s;
        bool is_uncertain;
    } rows[] = {
        {"/a", "/a", 0, false},
        {"/s/a1B2c3D4e5F6g7H/a", "/s/a1B2c3D4e5F6g7H/a", 0, true},
        {"/a1B2c3D4e5F6g7H#.", "/a1B2c3D4e5F6g7H#.", 0, true},
        {"/20240101-1234/debian-13-amd64.raw", "/20240101-1234/debian-13-amd64.raw", 0, false},
        {"/virtual-machines/sha256:0123456789", "/virtual-machines/sha256:0123456789", 0,
         false},
        {"/a#b?sig=1", "/a#b?sig=1", 0, false},
        {"/a?id=7&st=2&token=3", "/a?id=7&st=2&token=3", 0, true},
        {"/a?" S3, "/a", 1700000000, false},
        {"/a?" S3 "&versionId=2#b", "/a?versionId=2#b", 1700000000, false},
        {"/a?" S3 "&X-Amz-Security-Token=t", "/a", 1700000000, true},
        {"/a?x-goog-signature=a&x-goog-date=20231114T221220Z&x-goog-expires=60", "/a",
         1700000000, false},
        {"/a?AWSAccessKeyId=k&Expires=1700000000&Signature=a", "/a", 1700000000, false},
        {"/a?snapshot=1&sv=2&se=2023-11-14T22%3A13%3A20Z&sr=b&sig=a", "/a?snapshot=1",
         1700000000, false},
        {"/a?se=2023-11-14&sig=a", "/a", 1699920000, false},
        {"/a?sv=2&sr=b&si=policy&sig=a", "/a", 0, true},
        {"/a?temp_url_sig=a&temp_url_expires=1700000000", "/a", 1700000000, false},
        {"/a?expires=1700000000000", "/a?expires=1700000000000", 0, true},
        {"/a?&expires&se=%00&", "/a?&expires&se=%00&", 0, true},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        dc_autofree char *rest = dc_url_remove_signature(rows[i].url);

        assert_string_equal(rest, rows[i].rest);
        assert_int_equal(dc_url_get_expiry(rows[i].url).at_s, rows[i].at_s);
        assert_int_equal(dc_url_get_expiry(rows[i].url).is_uncertain, rows[i].is_uncertain);
    }
}
