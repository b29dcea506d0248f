// SPDX-License-Identifier: Apache-2.0
/* unit/registry/test_registry_auth_challenge.c - challenges of registries, and tokens. */
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "lib/test.h"
#include "registry/auth_challenge.h"

TEST(challenge_gives_the_token_url)
{
    static const struct {
        const char *value, *want; /* url of the token; NULL: basic */
    } rows[] = {
        {"Basic realm=\"r\"", NULL},
        {"Bearer realm=\"https://a.example/token\",service=\"r.example\"",
         "https://a.example/token?service=r.example&scope=repository:a/b:pull"},
        {"bearer service=\"two words\" , "
         "realm=\"https://a.example/t?x=1\",scope=\"repository:c:pull,push\"",
         "https://a.example/t?x=1&service=two%20words&scope=repository:c:pull%2Cpush"},
        {"Bearer realm=https://a.example/t,error=\"x\"",
         "https://a.example/t?scope=repository:a/b:pull"},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct dc_challenge c;
        struct dc_err err = {0};
        char *url = NULL;

        assert_int_equal(dc_challenge_parse(rows[i].value, &c, &err), 0);
        assert_int_equal(c.bearer, rows[i].want != NULL);
        if (!rows[i].want)
            continue;
        assert_int_equal(dc_challenge_token_url(&c, "a/b", false, &url, &err), 0);
        assert_string_equal(url, rows[i].want);
        free(url);
    }
}

TEST(unsupported_or_insecure_challenges_are_refused)
{
    static const char *const unknown[] = {"Negotiate", "Bearer service=\"x\"", "Digest a=b",
                                          ""};
    struct dc_challenge c;
    struct dc_err err = {0};
    char *url = NULL;

    for (size_t i = 0; i < DC_LEN(unknown); i++) {
        dc_err_clear(&err);
        assert_int_equal(dc_challenge_parse(unknown[i], &c, &err), -1);
        assert_int_equal(err.kind, DC_UNSUPPORTED);
    }
    dc_err_clear(&err);
    /* A registry cannot make us send the password without TLS. */
    assert_int_equal(dc_challenge_parse("Bearer realm=\"http://a.example/t\"", &c, &err), 0);
    assert_int_equal(dc_challenge_token_url(&c, "a", false, &url, &err), -1);
    assert_int_equal(err.kind, DC_DENIED);
    dc_err_clear(&err);
    assert_int_equal(dc_challenge_token_url(&c, "a", true, &url, &err), 0);
    free(url);
}

TEST(token_responses_are_parsed_or_refused)
{
    static const struct {
        const char *answer, *want; /* NULL: refused */
        unsigned seconds;
    } rows[] = {
        {"{\"token\":\"abc\"}", "Authorization: Bearer abc", 60},
        {"{\"access_token\":\"d\",\"expires_in\":300}", "Authorization: Bearer d", 300},
        {"{\"token\":\"a\\r\\nX: y\"}", NULL, 0},
        {"{\"errors\":[]}", NULL, 0},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct dc_err err = {0};
        json_t *answer = NULL;
        char *header = NULL;
        unsigned seconds = 0;

        assert_int_equal(dc_json_parse(rows[i].answer, strlen(rows[i].answer), &answer, &err),
                         0);
        int rc = dc_token_parse(answer, &header, &seconds, &err);
        assert_int_equal(rc, rows[i].want ? 0 : -1);
        if (rows[i].want)
            assert_string_equal(header, rows[i].want);
        assert_int_equal(seconds, rows[i].seconds);
        free(header);
        json_decref(answer);
    }
}
