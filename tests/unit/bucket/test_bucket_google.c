// SPDX-License-Identifier: Apache-2.0
/*
 * unit/bucket/test_bucket_google.c - service account keys, and the tokens that they are
 * exchanged for.
 */
#include <stdlib.h>
#include <string.h>

#include <openssl/pem.h>

#include "base/num.h"
#include "base/text/json.h"
#include "base/text/secret_text.h"
#include "bucket/session.h"
#include "lib/test.h"

/* Returns a key file with a new private key, or with `pem` in its place. */
static char *key_file(const char *type, const char *pem, const char *url)
{
    EVP_PKEY *key = EVP_RSA_gen(2048);
    BIO *b = BIO_new(BIO_s_mem());
    char *text = NULL;

    assert_int_equal(PEM_write_bio_PrivateKey(b, key, NULL, NULL, 0, NULL, NULL), 1);
    long len = BIO_get_mem_data(b, &text);
    dc_autojson json_t *file =
        json_pack("{ss ss ss ss%}", "type", type, "client_email", "me@example", "token_uri",
                  url, "private_key", pem ? pem : text, pem ? strlen(pem) : (size_t)len);
    assert_non_null(file);
    char *all = dc_json_text(file);
    BIO_free(b);
    EVP_PKEY_free(key);
    return all;
}

TEST(token_request_contains_a_signed_jwt)
{
    struct dc_google_token_request ask = {0};
    struct dc_err err = {0};
    char *file = key_file("service_account", NULL, "https://t.example/token");

    assert_int_equal(dc_google_token_request_build(file, 1000, &ask, &err), 0);
    assert_string_equal(ask.url, "https://t.example/token");
    const char *jwt = strstr(ask.form, "&assertion=");
    assert_non_null(jwt);
    jwt += strlen("&assertion=");
    /* {"alg":"RS256", in base64url; three parts; a signature of 2048 bits. */
    assert_int_equal(strncmp(jwt, "eyJhbGciOiJSUzI1NiIs", 20), 0);
    const char *signature = strrchr(jwt, '.');
    assert_ptr_not_equal(signature, strchr(jwt, '.'));
    assert_int_equal(strlen(signature + 1), 342);
    assert_null(strpbrk(jwt, "+/="));
    dc_google_token_request_done(&ask);
    free(file);
}

TEST(invalid_key_is_refused_without_quoting_it)
{
    static const struct {
        const char *type, *pem, *why;
    } rows[] = {
        {"authorized_user", NULL, "type \"authorized_user\"; expected the key of a service"},
        {"service_account", "secret", "not a PEM key"},
    };
    struct dc_google_token_request ask = {0};
    struct dc_err err = {0};

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        char *file = key_file(rows[i].type, rows[i].pem, "");

        dc_err_clear(&err);
        assert_int_equal(dc_google_token_request_build(file, 1000, &ask, &err), -1);
        assert_int_equal(err.kind, DC_BAD_INPUT);
        assert_non_null(strstr(err.msg, rows[i].why));
        assert_null(strstr(err.msg, "secret"));
        free(file);
    }
    dc_err_clear(&err);
    assert_int_equal(
        dc_google_token_request_build("{\"private_key\": secret", 1000, &ask, &err), -1);
    assert_null(strstr(err.msg, "secret"));
}

TEST(token_responses_are_parsed_or_refused)
{
    static const struct {
        int status;
        const char *body;
        enum dc_err_kind kind;
        unsigned seconds;
    } rows[] = {
        {200, "{\"access_token\":\"T\",\"expires_in\":100}", DC_OK, 100},
        {200, "{\"access_token\":\"T\"}", DC_OK, 3600},
        {200, "{\"access_token\":\"T\\nX: y\"}", DC_REMOTE, 0},
        {200, "{}", DC_REMOTE, 0},
        {200, "", DC_REMOTE, 0},
        {503, "busy", DC_REMOTE, 0},
        {429, "{}", DC_REMOTE, 0},
        {400, "{\"error\":\"invalid_grant\",\"error_description\":\"Bad.\"}", DC_DENIED, 0},
        {401, "x", DC_DENIED, 0},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct dc_err err = {0};
        char *token = NULL;
        unsigned seconds = 0;

        (void)dc_google_token_response_parse(rows[i].status, rows[i].body, &token, &seconds,
                                             &err);
        assert_int_equal(err.kind, rows[i].kind);
        assert_int_equal(seconds, rows[i].seconds);
        if (token)
            assert_string_equal(token, "T");
        dc_secret_free(&token);
    }
}
