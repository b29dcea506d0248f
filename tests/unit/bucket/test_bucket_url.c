// SPDX-License-Identifier: Apache-2.0
/* unit/bucket/test_bucket_url.c - the request URL of an object. */
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "bucket/client.h"
#include "bucket/object_url.h"
#include "lib/test.h"

TEST(object_urls_map_to_request_urls)
{
    static const struct {
        const char *text, *want, *region;
    } rows[] = {
        {"s3://images/a.img", "https://images.s3.amazonaws.com/a.img", ""},
        {"S3://images/dir/a.img", "https://images.s3.amazonaws.com/dir/a.img", ""},
        {"s3://images/a.img#eu-west-1", "https://images.s3.eu-west-1.amazonaws.com/a.img",
         "eu-west-1"},
        {"s3://images/a.img#cn-north-1", "https://images.s3.cn-north-1.amazonaws.com.cn/a.img",
         "cn-north-1"},
        {"s3://my.images/a.img", "https://s3.amazonaws.com/my.images/a.img", ""},
        {"s3://images/a.img?versionId=x.Y_z#eu-west-1",
         "https://images.s3.eu-west-1.amazonaws.com/a.img?versionId=x.Y_z", "eu-west-1"},
        {"s3://images/a.img?a=b+c&versionId=3/x+y%2Bz&d=e+f",
         "https://images.s3.amazonaws.com/a.img?a=b+c&versionId=3/x%2By%2Bz&d=e+f", ""},
        {"s3://images/.a/..b/...//c/", "https://images.s3.amazonaws.com/.a/..b/...//c/", ""},
        /* Keys are encoded as S3 signs them, however the user wrote them. */
        {"s3://images/a b+c%20d%2Be%25.img",
         "https://images.s3.amazonaws.com/a%20b%2Bc%20d%2Be%25.img", ""},
        {"s3://images/\xc3\xa4(1)=~.img",
         "https://images.s3.amazonaws.com/%C3%A4%281%29%3D~.img", ""},
        {"s3+https://minio.example:9000/images/a+b.img",
         "https://minio.example:9000/images/a%2Bb.img", ""},
        {"s3+http://10.0.0.1/images/a.img#home", "http://10.0.0.1/images/a.img", "home"},
        {"s3+http://[::1]:80/images/a.img", "http://[::1]:80/images/a.img", ""},
        /* As Amazon's console and older tools show them. */
        {"s3+https://s3.eu-west-1.amazonaws.com/images/a.img",
         "https://images.s3.eu-west-1.amazonaws.com/a.img", "eu-west-1"},
        {"s3+https://s3-eu-west-1.amazonaws.com/images/a.img",
         "https://images.s3.eu-west-1.amazonaws.com/a.img", "eu-west-1"},
        {"s3+https://images.s3.eu-west-1.amazonaws.com/a.img",
         "https://images.s3.eu-west-1.amazonaws.com/a.img", "eu-west-1"},
        {"s3+https://s3.images.s3.amazonaws.com/a.img",
         "https://s3.amazonaws.com/s3.images/a.img", ""},
        {"s3+https://images.s3.cn-north-1.amazonaws.com.cn/a.img",
         "https://images.s3.cn-north-1.amazonaws.com.cn/a.img", "cn-north-1"},
        {"s3+https://images.s3-accelerate.amazonaws.com/a.img",
         "https://images.s3-accelerate.amazonaws.com/a.img", ""},
        {"s3+https://x.s3.eu-west-1.vpce.amazonaws.com/images/a.img",
         "https://x.s3.eu-west-1.vpce.amazonaws.com/images/a.img", ""},
        {"gs://images/a b+c%20d.img", "https://storage.googleapis.com/images/a%20b%2Bc%20d.img",
         ""},
        {"gs+https://storage.cloud.google.com/images/a.img",
         "https://storage.googleapis.com/images/a.img", ""},
        {"gs+https://storage.googleapis.com/download/storage/v1/b/images/o/d%2Fa.img?alt=media",
         "https://storage.googleapis.com/download/storage/v1/b/images/o/d%2Fa.img?alt=media",
         ""},
        {"gs+http://127.0.0.1:80/images/a.img", "http://127.0.0.1:80/images/a.img", ""},
        /* The endpoint in place of the bucket. */
        {"s3://s3.eu-west-1.amazonaws.com/images/a.img",
         "https://images.s3.eu-west-1.amazonaws.com/a.img", "eu-west-1"},
        {"s3://minio.example:9000/images/a.img", "https://minio.example:9000/images/a.img", ""},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct dc_object_url u = {0};
        struct dc_err err = {0};

        if (dc_object_url_parse(rows[i].text, &u, &err) != 0)
            fail_msg("%s: %s", rows[i].text, err.msg);
        char *url = dc_object_request_url(&u);
        assert_string_equal(url, rows[i].want);
        assert_string_equal(u.region, rows[i].region);
        free(url);
        dc_object_url_done(&u);
    }
}

TEST(invalid_object_urls_are_refused)
{
    static const struct {
        const char *text, *why;
    } rows[] = {
        {"s3://images", "does not specify an object"},
        {"s3://images/", "does not specify an object"},
        {"s3://", "does not specify an object"},
        {"s3:///a.img", "does not specify an object"},
        {"s3+https://s3.amazonaws.com/images", "does not specify an object"},
        {"s3+https:///images/a.img", "has no host"},
        {"s3://images/a.img#Europe", "not a region"},
        {"s3://images/a.img#", "not a region"},
        {"s3://images/a%00b", "%00"},
        {"s3://images/a/../b", "two different keys"},
        {"s3://images/./b", "two different keys"},
        {"s3://images/a/%2e%2E", "two different keys"},
        {"s3://images/a%2F..%2Fb", "two different keys"},
        {"s3+https://minio/images/../other/b", "two different keys"},
        {"gs://images/a/../b", "two different keys"},
        {"gs+https://host/images/./b", "two different keys"},
        {"s3://images/a.img?", "%3F"},
        {"s3://images/what?.img#eu-west-1", "%3F"},
        {"gs://images/a.img#1360887759327000", "?generation="},
        {"s3://images/a\nb", "line break"},
        {"https://images/a.img", "does not specify an object"},
        {"gs://images", "does not specify an object"},
        {"gs:///a.img", "does not specify an object"},
        {"gs+https://storage.googleapis.com/images", "does not specify an object"},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct dc_object_url u = {0};
        struct dc_err err = {0};

        assert_int_equal(dc_object_url_parse(rows[i].text, &u, &err), -1);
        assert_int_equal(err.kind, DC_BAD_INPUT);
        if (!strstr(err.msg, rows[i].why))
            fail_msg("%s: %s", rows[i].text, err.msg);
    }
}

TEST(only_a_valid_region_changes_the_host)
{
    static const char *const none[] = {"",
                                       "eu-west-1",
                                       "evil.example/",
                                       "a.b",
                                       "-x",
                                       "EU",
                                       "0123456789012345678901234567890123456789"};
    struct dc_object_url u = {0};
    struct dc_err err = {0};

    assert_int_equal(dc_object_url_parse("s3://images/a.img#eu-west-1", &u, &err), 0);
    for (size_t i = 0; i < DC_LEN(none); i++)
        assert_false(dc_object_url_set_region(&u, none[i]));
    assert_true(dc_object_url_set_region(&u, "us-west-2"));
    char *url = dc_object_request_url(&u);
    assert_string_equal(url, "https://images.s3.us-west-2.amazonaws.com/a.img");
    free(url);
    dc_object_url_done(&u);
}

TEST(user_supplied_urls_are_normalised)
{
    static const struct {
        const char *text, *want; /* NULL: refused */
        enum dc_bucket_store store;
    } rows[] = {
        {"s3://images/a.img", "s3://images/a.img", DC_STORE_S3},
        {" https://minio:9000/images/a.img\n", "s3+https://minio:9000/images/a.img",
         DC_STORE_S3},
        {"http://minio/images/a.img", "s3+http://minio/images/a.img", DC_STORE_S3},
        {"s3://images/a.img ", NULL, DC_STORE_S3},
        {"gs://images/a.img\t\n", NULL, DC_STORE_GOOGLE},
        {"ftp://minio/images/a.img", NULL, DC_STORE_S3},
        {"s3+https://minio/images/a.img", NULL, DC_STORE_S3},
        {"https://", NULL, DC_STORE_S3},
        {"gs://images/a.img", "gs://images/a.img", DC_STORE_GOOGLE},
        {"https://storage.googleapis.com/images/a.img",
         "gs+https://storage.googleapis.com/images/a.img", DC_STORE_GOOGLE},
        {"s3://images/a.img", NULL, DC_STORE_GOOGLE},
        {"gs://images/a.img", NULL, DC_STORE_S3},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct dc_err err = {0};
        char url[DC_OBJECT_URL_SIZE];

        assert_int_equal(dc_object_url_normalize(rows[i].store, rows[i].text, url, &err),
                         rows[i].want ? 0 : -1);
        if (rows[i].want)
            assert_string_equal(url, rows[i].want);
    }
}

TEST(ambiguous_destinations_are_refused)
{
    static const struct {
        const char *text;
        bool is_prefix;
        const char *why; /* NULL: accepted */
    } rows[] = {
        {"s3://images/a/b.img#eu-west-1", false, NULL},
        {"s3://images/a/#eu-west-1", false, "add the object's name"},
        {"s3+http://minio/images/a%2F", false, "add the object's name"},
        {"s3://images/a//b.img", false, "one slash"},
        {"s3://images//b.img", false, "one slash"},
        {"s3://images", true, NULL},
        {"s3://images/a//", true, NULL},
        {"s3://images/a//b", true, "one slash"},
        {"s3://images/a/..", true, "two different keys"},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct dc_err err = {0};
        const int rc = dc_object_url_check_destination(rows[i].text, rows[i].is_prefix, &err);

        if (rows[i].why ? rc == 0 || !strstr(err.msg, rows[i].why) : rc != 0)
            fail_msg("%s: %s", rows[i].text, err.msg);
    }
}

TEST(urls_of_earlier_backups_are_resolved)
{
    static const char *const rows[][2] = {
        {"s3://b/./db \n", "s3://b/db"},
        {"https://h/b/a/../db/#home", "https://h/b/db/#home"},
        {"s3://b/../../db/.#eu-west-1", "s3://b/db#eu-west-1"},
        {"s3://b/a//.b/...%20?x=/../", "s3://b/a//.b/...%20?x=/../"},
        {"s3://b", "s3://b"},
        {"../a", "../a"},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        char *url = dc_object_url_resolve(rows[i][0]);

        assert_string_equal(url, rows[i][1]);
        free(url);
    }
}

TEST(region_is_read_from_a_redirect)
{
    static const struct {
        int status;
        const char *header, *location, *want;
    } rows[] = {
        {301, "eu-west-1", NULL, "eu-west-1"},
        {307, NULL, "https://b.s3.eu-west-1.amazonaws.com/k", "eu-west-1"},
        {307, "", "https://b.s3-eu-west-1.amazonaws.com/k?versionId=1", "eu-west-1"},
        {307, NULL, "https://b.s3.amazonaws.com/k", ""},
        {307, NULL, "https://b.s3.eu-west-1.amazonaws.com.example/k", ""},
        {307, NULL, "https://b.s3.eu-west-1.amazonaws.com/k?X-Amz-Signature=1", ""},
        {302, NULL, "https://b.s3.eu-west-1.amazonaws.com/k", ""},
        {307, NULL, "/k", ""},
        {307, NULL, NULL, ""},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        char region[DC_REGION_SIZE];

        dc_bucket_read_region(rows[i].status, rows[i].header, rows[i].location, region);
        assert_string_equal(region, rows[i].want);
    }
}
