// SPDX-License-Identifier: Apache-2.0
/* unit/claims/test_claims_token_services.c - which service gets the token for a store, and with which audience. */
#include <string.h>

#include "base/num.h"
#include "kube/token.h"
#include "lib/test.h"
#include "shared/source_spec/token_services.h"

#define PROVIDER \
    "//iam.googleapis.com/projects/1/locations/global/workloadIdentityPools/p/providers/k"

static int find(const struct dc_token_services *s, const char *kind, const char *url,
                struct dc_token_service *ret)
{
    dc_autojson json_t *spec =
        json_pack("{s{ss ss} ss}", kind, "url", url, "serviceAccountName", "a", "contentType",
                  url[strlen(url) - 1] == '/' ? "files" : "kubevirt");
    struct dc_err err = {0};

    return dc_token_service_find(s, spec, ret, &err);
}

TEST(the_url_of_backups_is_treated_as_a_prefix)
{
    static const struct dc_token_services s = {
        .s3 = {.item = {"https://aws.example.org"}, .n = 1}};
    struct dc_token_service found;

    assert_int_equal(find(&s, "backup", "s3://vault", &found), 0);
    assert_int_equal(find(&s, "backup", "s3://vault/db", &found), 0);
    assert_string_equal(found.url, "https://aws.example.org");
}

TEST(finds_the_service_of_a_store)
{
    static const struct dc_token_services s = {
        .s3 = {.item = {"https://s3.example.org:9000=https://one.example.org",
                        "https://aws.example.org",
                        "https://*.ceph.example.org=https://two.example.org/sts"},
               .n = 3},
        .ca = "ca"};
    static const char *const rows[][2] = {
        {"s3://images/a", "https://aws.example.org"},
        {"s3://images/", "https://aws.example.org"},
        {"https://images.s3.eu-west-1.amazonaws.com/a", "https://aws.example.org"},
        {" https://S3.example.org:9000/images/a\n", "https://one.example.org"},
        {"s3://s3.example.org:9000/images/a", "https://one.example.org"},
        {"https://images.ceph.example.org/a", "https://two.example.org/sts"},
        {"https://s3.example.org/images/a", NULL},
        {"https://s3.example.org:90000/images/a", NULL},
        {"http://s3.example.org:9000/images/a", NULL},
        {"http://images.s3.amazonaws.com/a", NULL},
        {"https://s3.amazonaws.com.example.net/images/a", NULL},
        {"https://myceph.example.org/images/a", NULL},
        {"https://example.net\\.ceph.example.org/images/a", NULL},
        {"https://example.net/.ceph.example.org/a", NULL},
    };
    struct dc_err err = {0};

    assert_int_equal(dc_token_services_check(&s, &err), 0);
    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct dc_token_service found;

        if ((find(&s, "s3", rows[i][0], &found) == 0) != (rows[i][1] != NULL))
            fail_msg("%s", rows[i][0]);
        if (!rows[i][1])
            continue;
        assert_string_equal(found.url, rows[i][1]);
        assert_string_equal(found.audience, "sts.amazonaws.com");
        assert_int_equal(found.ca == NULL, strstr(found.url, "aws") != NULL);
    }
}

TEST(finds_the_audience_for_google)
{
    struct dc_token_services s = {0};
    struct dc_token_service found;

    assert_int_equal(find(&s, "gcs", "gs://images/a", &found), -1);
    s.google = PROVIDER;
    assert_int_equal(find(&s, "gcs", "https://storage.cloud.google.com/images/a", &found), 0);
    assert_string_equal(found.audience, PROVIDER);
    assert_int_equal(find(&s, "gcs", "http://storage.googleapis.com/images/a", &found), -1);
    s.google = "identitynamespace:shop.svc.id.goog:https://container.googleapis.com/v1/x";
    assert_int_equal(find(&s, "gcs", "gs://images/", &found), 0);
    assert_string_equal(found.audience, "shop.svc.id.goog");
}

TEST(invalid_token_service_options_are_rejected)
{
    static const char *const s3[] = {"",
                                     "sts.example.org",
                                     "https://a/b=https://c",
                                     "a=https://c",
                                     "https://a=",
                                     "https://*=https://c",
                                     "https://a*.b=https://c",
                                     "https://u:p@c",
                                     "https://c/?a=b"};
    static const char *const google[] = {"", "https://kubernetes.default.svc",
                                         "identitynamespace:api:https://x",
                                         "identitynamespace:shop.svc.id.goog"};
    struct dc_err err = {0};

    for (size_t i = 0; i < DC_LEN(s3); i++) {
        const struct dc_token_services s = {.s3 = {.item = {s3[i]}, .n = 1}};

        if (dc_token_services_check(&s, &err) == 0)
            fail_msg("%s", s3[i]);
        dc_err_clear(&err);
    }
    for (size_t i = 0; i < DC_LEN(google); i++) {
        assert_int_equal(
            dc_token_services_check(&(struct dc_token_services){.google = google[i]}, &err),
            -1);
        dc_err_clear(&err);
    }
}

static bool is_for_aws(const char *token)
{
    return dc_kube_token_has_audience(&(struct dc_kube_token){.text = (char *)(uintptr_t)token},
                                      "sts.amazonaws.com");
}

TEST(knows_the_audiences_of_the_api_server)
{
    /* {"aud":["api??>","sts.amazonaws.com"]}, {"aud":"sts.amazonaws.com"}, {"aud":["api"]} */
    assert_true(is_for_aws("e30.eyJhdWQiOlsiYXBpPz8-Iiwic3RzLmFtYXpvbmF3cy5jb20iXX0.x"));
    assert_true(is_for_aws("e30.eyJhdWQiOiJzdHMuYW1hem9uYXdzLmNvbSJ9.x"));
    assert_false(is_for_aws("e30.eyJhdWQiOlsiYXBpIl19.x"));
    assert_false(is_for_aws("e30.!.x") || is_for_aws("opaque") || is_for_aws(NULL));
}
