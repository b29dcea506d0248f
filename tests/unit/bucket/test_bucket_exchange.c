// SPDX-License-Identifier: Apache-2.0
/* unit/bucket/test_bucket_exchange.c - what token services answer. tests/sim/test_logins.c has the requests. */
#include <string.h>

#include "base/num.h"
#include "bucket/token_exchange.h"
#include "lib/test.h"

#define TOKEN "eyJhbGciOiJSUzI1NiJ9.eyJzdWIiOiJyZWFkZXIifQ.c2lnbmF0dXJl"
#define NOW   1767225600 /* 2026-01-01T00:00:00Z */
#define KEYS(token, end)                                                                 \
    "<R><Credentials><SessionToken>" token "</SessionToken><SecretAccessKey>k/+</Secret" \
    "AccessKey><Expiration>" end                                                         \
    "</Expiration><AccessKeyId>ID</AccessKeyId></Credentials></R>"
#define ERROR(code, message) \
    "<ErrorResponse><Error><Code>" code "</Code><Message>" message "</Message></Error>"

static int parse(enum dc_exchange_step step, int status, const char *body,
                 struct dc_session_credentials *ret, struct dc_err *err)
{
    return dc_exchange_parse(&(struct dc_exchange_response){step, status, body, TOKEN, NOW},
                             ret, err);
}

TEST(credentials_are_parsed_from_responses)
{
    static const struct {
        enum dc_exchange_step step;
        const char *body, *header;
        int seconds;
    } rows[] = {
        {DC_EXCHANGE_S3, KEYS("a+b=", "2026-01-01T01:00:00Z"),
         "x-amz-security-token: a+b=", 3600},
        {DC_EXCHANGE_S3, KEYS("t", "2026-01-01T00:15:00.123456789Z"), "x-amz-security-token: t",
         900},
        {DC_EXCHANGE_S3, KEYS("t", "2026-01-01T02:00:00+01:00"), "x-amz-security-token: t",
         3600},
        {DC_EXCHANGE_GOOGLE, "{\"access_token\":\"t\",\"expires_in\":599}",
         "Authorization: Bearer t", 599},
        {DC_EXCHANGE_GOOGLE, "{\"access_token\":\"t\"}", "Authorization: Bearer t", 3600},
        {DC_EXCHANGE_GOOGLE_ACCOUNT,
         "{\"accessToken\":\"t\",\"expireTime\":\"2026-01-01T00:30:00Z\"}",
         "Authorization: Bearer t", 1800},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct dc_session_credentials login = {0};
        struct dc_err err = {0};

        assert_int_equal(parse(rows[i].step, 200, rows[i].body, &login, &err), 0);
        assert_string_equal(login.header, rows[i].header);
        assert_int_equal(login.expires_s, NOW + rows[i].seconds);
        if (rows[i].step == DC_EXCHANGE_S3)
            assert_true(strcmp(login.user, "ID") == 0 && strcmp(login.password, "k/+") == 0);
        else
            assert_true(!login.user && !login.password);
        dc_session_credentials_done(&login);
    }
}

TEST(unusable_responses_are_explained)
{
    static const struct {
        enum dc_exchange_step step;
        int status;
        const char *body;
        enum dc_err_kind kind;
        const char *text;
    } rows[] = {
        {DC_EXCHANGE_S3, 200, "<html>", DC_REMOTE, "without usable credentials"},
        {DC_EXCHANGE_S3, 200, KEYS("a\r\nX: y", "2026-01-01T01:00:00Z"), DC_REMOTE,
         "without usable credentials"},
        {DC_EXCHANGE_S3, 200, KEYS("t", "soon"), DC_REMOTE, "without usable credentials"},
        {DC_EXCHANGE_S3, 302, "", DC_DENIED, "302; expected a token service"},
        {DC_EXCHANGE_S3, 503, "", DC_REMOTE, "503"},
        {DC_EXCHANGE_S3, 400, ERROR("IDPCommunicationError", "m"), DC_REMOTE, "IDPComm"},
        {DC_EXCHANGE_S3, 403, ERROR("AccessDenied", "no"), DC_DENIED, "403 (AccessDenied: no)"},
        {DC_EXCHANGE_S3, 400, ERROR("InvalidIdentityToken", "'" TOKEN "' is bad"), DC_DENIED,
         "***' is bad"},
        {DC_EXCHANGE_GOOGLE, 200, "{\"access_token\":\"a\\nb\"}", DC_REMOTE,
         "without usable credentials"},
        {DC_EXCHANGE_GOOGLE, 400,
         "{\"error\":\"invalid_grant\",\"error_description\":\"no eyJzdWIiOiJyZWFk\"}",
         DC_DENIED, "invalid_grant: no ****************)"},
        {DC_EXCHANGE_GOOGLE_ACCOUNT, 200, "{\"accessToken\":\"t\"}", DC_REMOTE,
         "without usable credentials"},
        {DC_EXCHANGE_GOOGLE_ACCOUNT, 403,
         "{\"error\":{\"status\":\"PERMISSION_DENIED\",\"message\":\"no\"}}", DC_DENIED,
         "PERMISSION_DENIED: no"},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct dc_session_credentials login = {0};
        struct dc_err err = {0};

        assert_int_equal(parse(rows[i].step, rows[i].status, rows[i].body, &login, &err), -1);
        assert_int_equal(err.kind, rows[i].kind);
        if (!strstr(err.msg, rows[i].text) || strstr(err.msg, "eyJ"))
            fail_msg("row %zu: %s", i, err.msg);
    }
}

TEST(renews_after_half_of_the_time)
{
    assert_int_equal(dc_credentials_renewal_ms(
                         &(struct dc_session_credentials){.expires_s = NOW + 900}, NOW),
                     450000);
    /* With a clock that is wrong. */
    assert_int_equal(dc_credentials_renewal_ms(
                         &(struct dc_session_credentials){.expires_s = NOW + 90000}, NOW),
                     1800000);
    assert_int_equal(
        dc_credentials_renewal_ms(&(struct dc_session_credentials){.expires_s = NOW - 5}, NOW),
        10000);
}
