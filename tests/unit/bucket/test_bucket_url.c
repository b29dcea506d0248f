// SPDX-License-Identifier: Apache-2.0
/* unit/bucket/test_bucket_url.c - the request URL of an object. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/num.h"
#include "bucket/object_url.h"

static void object_urls_map_to_request_urls(void **state)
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
        {"s3://images/a.img?", "https://images.s3.amazonaws.com/a.img?", ""},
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

    (void)state;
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

static void invalid_object_urls_are_refused(void **state)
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
        {"s3://images/a\nb", "line break"},
        {"https://images/a.img", "does not specify an object"},
        {"gs://images", "does not specify an object"},
        {"gs:///a.img", "does not specify an object"},
        {"gs+https://storage.googleapis.com/images", "does not specify an object"},
    };

    (void)state;
    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct dc_object_url u = {0};
        struct dc_err err = {0};

        assert_int_equal(dc_object_url_parse(rows[i].text, &u, &err), -1);
        assert_int_equal(err.kind, DC_BAD_INPUT);
        if (!strstr(err.msg, rows[i].why))
            fail_msg("%s: %s", rows[i].text, err.msg);
    }
}

static void only_a_valid_region_changes_the_host(void **state)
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

    (void)state;
    assert_int_equal(dc_object_url_parse("s3://images/a.img#eu-west-1", &u, &err), 0);
    for (size_t i = 0; i < DC_LEN(none); i++)
        assert_false(dc_object_url_set_region(&u, none[i]));
    assert_true(dc_object_url_set_region(&u, "us-west-2"));
    char *url = dc_object_request_url(&u);
    assert_string_equal(url, "https://images.s3.us-west-2.amazonaws.com/a.img");
    free(url);
    dc_object_url_done(&u);
}

static void user_supplied_urls_are_normalised(void **state)
{
    static const struct {
        const char *text, *want; /* NULL: refused */
        enum dc_bucket_store store;
    } rows[] = {
        {"s3://images/a.img", "s3://images/a.img", DC_STORE_S3},
        {" https://minio:9000/images/a.img\n", "s3+https://minio:9000/images/a.img",
         DC_STORE_S3},
        {"http://minio/images/a.img", "s3+http://minio/images/a.img", DC_STORE_S3},
        {"ftp://minio/images/a.img", NULL, DC_STORE_S3},
        {"s3+https://minio/images/a.img", NULL, DC_STORE_S3},
        {"https://", NULL, DC_STORE_S3},
        {"gs://images/a.img", "gs://images/a.img", DC_STORE_GOOGLE},
        {"https://storage.googleapis.com/images/a.img",
         "gs+https://storage.googleapis.com/images/a.img", DC_STORE_GOOGLE},
        {"s3://images/a.img", NULL, DC_STORE_GOOGLE},
        {"gs://images/a.img", NULL, DC_STORE_S3},
    };

    (void)state;
    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct dc_err err = {0};
        char url[DC_OBJECT_URL_SIZE];

        assert_int_equal(dc_object_url_normalize(rows[i].store, rows[i].text, url, &err),
                         rows[i].want ? 0 : -1);
        if (rows[i].want)
            assert_string_equal(url, rows[i].want);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(object_urls_map_to_request_urls),
                                       cmocka_unit_test(invalid_object_urls_are_refused),
                                       cmocka_unit_test(only_a_valid_region_changes_the_host),
                                       cmocka_unit_test(user_supplied_urls_are_normalised)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
