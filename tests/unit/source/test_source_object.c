// SPDX-License-Identifier: Apache-2.0
/* unit/source/test_source_object.c - requests for objects in buckets, and what comes instead of them. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "lib/http_server.h"
#include "lib/test.h"
#include "net/http.h"
#include "unit/source/source_fixture.h"

enum { BYTES = 300001 };
#define V1  "\"v1\""
#define OLD "Mon, 01 Jan 2024 00:00:00 GMT"
#define NOW "Tue, 02 Jan 2024 00:00:00 GMT"

static char body[BYTES];
#define WHOLE .body = body, .len = BYTES, .etag = V1, .last_modified = OLD, .date = NOW
#define XML(code)                                   \
    .body = "<Error><Code>" code "</Code></Error>", \
    .len = sizeof "<Error><Code>" code "</Code></Error>" - 1

static int body_make(void **state)
{
    (void)state;
    for (size_t i = 0; i < BYTES; i++)
        body[i] = (char)(i * 31 + i / 251);
    return 0;
}

static const char *const token[] = {"x-amz-security-token: T", NULL};
static char url[200];

static void begin(struct t_pull *t, struct t_server *s)
{
    t_pull_init(t, BYTES + 10);
    (void)snprintf(url, sizeof url, "s3+%s", t_server_url(s, "/images/a b+c"));
    t->spec = (struct dc_source_spec){
        .kind = DC_SOURCE_HTTP, .url = url, .user = "ID", .password = "secret"};
}

static void has(struct t_server *s, size_t i, const char *text)
{
    const char *request = t_server_request(s, i);

    if (!request || !strstr(request, text))
        fail_msg("\"%s\" is not in request %zu: %s", text, i, request ? request : "none");
}

TEST(requests_are_signed_and_resume_the_same_version)
{
    static const struct t_reply replies[] = {{WHOLE, .cut = true, .cut_after = 170000},
                                             {WHOLE}};
    struct t_server *s = t_server_start(replies, 2);
    struct t_pull t;

    begin(&t, s);
    t.spec.headers = token;
    t_pull_open(&t);
    t_pull_all(&t, DC_OK);
    assert_memory_equal(t.out, body, BYTES);
    assert_string_equal(t.src->info.validator, V1); /* and not the date */
    has(s, 0, "GET /images/a%20b%2Bc HTTP/1.1");
    has(s, 0, "Credential=ID/");
    has(s, 0, "/us-east-1/s3/aws4_request");
    has(s, 0, "SignedHeaders=host;x-amz-content-sha256;x-amz-date;x-amz-security-token,");
    has(s, 1, "If-Match: " V1);
    has(s, 1,
        "SignedHeaders=host;if-match;range;x-amz-content-sha256;x-amz-date;"
        "x-amz-security-token,");
    t_pull_close(&t);
    t_server_stop(s);
}

TEST(public_objects_need_no_keys)
{
    static const struct t_reply reply = {WHOLE};
    struct t_server *s = t_server_start(&reply, 1);
    struct t_pull t;

    begin(&t, s);
    t.spec.user = t.spec.password = NULL;
    t_pull_open(&t);
    t_pull_all(&t, DC_OK);
    assert_null(strstr(t_server_request(s, 0), "Authorization"));
    t_pull_close(&t);
    t_server_stop(s);
}

/* Amazon reports it in a header, and other servers in the error document. */
TEST(region_is_taken_from_the_response)
{
    static const struct t_reply rows[][2] = {
        {{.status = 301,
          .headers = "x-amz-bucket-region: eu-west-1\r\n",
          XML("PermanentRedirect")},
         {WHOLE}},
        {{.status = 400,
          XML("AuthorizationHeaderMalformed</Code><Region>eu-west-1</Region><Code>")},
         {WHOLE}},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct t_server *s = t_server_start(rows[i], 2);
        struct t_pull t;

        begin(&t, s);
        t_pull_open(&t);
        t_pull_all(&t, DC_OK);
        assert_int_equal(t_server_requests(s), 2);
        has(s, 1, "/eu-west-1/s3/aws4_request");
        t_pull_close(&t);
        t_server_stop(s);
    }
}

TEST(other_connections_reuse_the_region)
{
    static const struct t_reply replies[] = {
        {.status = 301, .headers = "x-amz-bucket-region: eu-west-1\r\n"}, {WHOLE}};
    struct t_server *s = t_server_start(replies, 2);
    struct dc_http *http = NULL;
    struct t_pull t, second;
    struct dc_loop *loop;

    begin(&t, s);
    assert_int_equal(dc_http_new(t.loop, &http, &t.err), 0);
    t.options.http = http;
    t_pull_open(&t);
    t_pull_all(&t, DC_OK);
    begin(&second, s);
    loop = second.loop;
    second.loop = t.loop;
    second.options.http = http;
    t_pull_open(&second);
    t_pull_all(&second, DC_OK);
    assert_int_equal(t_server_requests(s), 3);
    has(s, 2, "/eu-west-1/s3/aws4_request");
    dc_stage_close(&second.src->st);
    second.src = NULL;
    second.loop = loop;
    t_pull_close(&second);
    dc_stage_close(&t.src->st);
    t.src = NULL;
    dc_http_free(http);
    t_pull_close(&t);
    t_server_stop(s);
}

TEST(refusals_are_explained)
{
    static const struct {
        struct t_reply reply;
        enum dc_err_kind kind;
        const char *text;
        size_t requests;
    } rows[] = {
        {{.status = 404, XML("NoSuchKey")}, DC_NOT_FOUND, "no such object", 1},
        {{.status = 403, XML("SignatureDoesNotMatch")},
         DC_DENIED,
         "secret key does not match",
         1},
        {{.status = 403, .headers = "x-amz-bucket-region: us-east-1\r\n", XML("AccessDenied")},
         DC_DENIED,
         "may not read it",
         1},
        {{.status = 503, XML("SlowDown")}, DC_REMOTE, "throttling requests", 3},
        {{.status = 400, XML("RequestTimeout")}, DC_REMOTE, "timed out waiting", 3},
        {{.status = 400, XML("Odd")}, DC_BAD_INPUT, "refuses: Odd", 1},
        {{.status = 412}, DC_CHANGED, "has changed", 1},
        /* A server that reports another region each time is given up. */
        {{.status = 301,
          .headers = "x-amz-bucket-region: eu-west-1\r\n",
          XML("PermanentRedirect")},
         DC_BAD_INPUT,
         "served elsewhere",
         2},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct t_server *s = t_server_start(&rows[i].reply, 1);
        struct t_pull t;

        begin(&t, s);
        t.options.max_tries = 2;
        t_pull_open(&t);
        t_pull_all(&t, rows[i].kind);
        if (!strstr(t.err.msg, rows[i].text) || strstr(t.err.msg, "secret\""))
            fail_msg("%s", t.err.msg);
        assert_int_equal(t_server_requests(s), rows[i].requests);
        t_pull_close(&t);
        t_server_stop(s);
    }
}

/* A checksum of the parts' checksums is not that of the object. */
TEST(probe_reports_the_whole_object_checksum)
{
#define SUM "x-amz-checksum-sha256: 47DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hSuFU="
    static const struct {
        const char *name;
        struct t_reply replies[3];
        const char *digest;
        size_t requests;
    } rows[] = {
        {"a checksum of the whole object",
         {{WHOLE, .headers = SUM "\r\n"}, {WHOLE}},
         "sha256:e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855",
         2},
        {"a checksum of the parts", {{WHOLE, .headers = SUM "-3\r\n"}, {WHOLE}}, "", 2},
        {"the HEAD request is denied", {{.status = 403}, {WHOLE}}, "", 2},
        {"the bucket is in another region",
         {{.status = 301, .headers = "x-amz-bucket-region: eu-west-1\r\n"},
          {WHOLE, .headers = SUM "\r\n"},
          {WHOLE}},
         "sha256:e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855",
         3},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct t_server *s = t_server_start(rows[i].replies, rows[i].requests);
        struct t_pull t;

        print_message("%s\n", rows[i].name);
        begin(&t, s);
        t.options.head_bytes = 1000;
        t_pull_open(&t);
        t_pull_all(&t, DC_OK);
        assert_int_equal(t.bytes, 1000);
        assert_string_equal(t.src->info.digest, rows[i].digest);
        assert_int_equal(t_server_requests(s), rows[i].requests);
        has(s, 0, "HEAD /images/");
        has(s, 0, "x-amz-checksum-mode: ENABLED");
        has(s, rows[i].requests - 1, "GET /images/");
        t_pull_close(&t);
        t_server_stop(s);
    }
}

/* Keys, signature and token are sent to only one host. */
TEST(other_hosts_get_no_keys)
{
    static const struct t_reply reply = {WHOLE};
    struct t_server *other = t_server_start(&reply, 1);
    char location[200];
    (void)snprintf(location, sizeof location, "Location: %s\r\n", t_server_url(other, "/x"));
    const struct t_reply redirect = {.status = 307, .headers = location};
    struct t_server *s = t_server_start(&redirect, 1);
    struct t_pull t;

    begin(&t, s);
    t.spec.headers = token;
    t_pull_open(&t);
    t_pull_all(&t, DC_OK);
    has(s, 0, "Authorization");
    assert_null(strstr(t_server_request(other, 0), "Authorization"));
    assert_null(strcasestr(t_server_request(other, 0), "x-amz"));
    t_pull_close(&t);
    t_server_stop(s);
    t_server_stop(other);
}

int main(void)
{
    return t_run_tests(body_make, NULL);
}
