// SPDX-License-Identifier: Apache-2.0
/*
 * The HTTP server with TLS: authorisation, and certificates that arrive late, change or break.
 */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <curl/curl.h>

#include "base/system/files.h"
#include "decant/cleanup.h"
#include "lib/rpc_certs.h"
#include "lib/test.h"
#include "web/http_server.h"

/* The page is far larger than a TLS record and the socket's buffers. */
#define LINES (1u << 20)

struct server {
    char dir[32];
    struct dc_web_tls tls;
    struct dc_web *web;
    struct dc_buf body; /* Of the last response. */
};

static int write_secret(void *arg, struct dc_buf *ret, struct dc_err *err)
{
    (void)arg, (void)err;
    for (unsigned i = 0; i < LINES; i++)
        dc_buf_adds(ret, "secrets\n");
    return 200;
}

static int check_token(void *arg, const char *token, const char *client, struct dc_buf *ret)
{
    (void)arg;
    if (token && strcmp(token, "good") == 0)
        return 200;
    dc_buf_addf(ret, "refused %s", client);
    return token ? 403 : 401;
}

static const struct dc_web_route routes[] = {{"/", "a secret", NULL, write_secret, NULL, false},
                                             {0}};

static void begin(struct server *s)
{
    struct dc_err err = {0};

    *s = (struct server){.dir = "/tmp/decant-https-XXXXXX",
                         .tls = {s->dir, check_token, NULL},
                         .body = DC_BUF(DC_WEB_BODY_MAX)};
    assert_non_null(mkdtemp(s->dir));
    assert_int_equal(dc_web_start_tls("127.0.0.1:0", routes, &s->tls, &s->web, &err), 0);
}

static void end(struct server *s)
{
    dc_autoclose int tmp = open("/tmp", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    struct dc_err err = {0};

    dc_web_stop(s->web);
    dc_buf_free(&s->body);
    assert_int_equal(dc_dir_erase(tmp, strrchr(s->dir, '/') + 1, &err), 0);
}

/* Each certificate has a new CA, which replaces the one that the client trusts. */
static void renew_certificate(const struct server *s)
{
    const struct cert cert = {"localhost", "localhost", -60, 3600, "serverAuth"};
    struct authority *ca = authority_new("ca");

    cert_write(s->dir, &cert, ca, (const struct authority *const[]){ca, NULL});
    authority_free(ca);
}

static size_t keep_body(char *data, size_t size, size_t n, void *arg)
{
    dc_buf_add(arg, data, size * n);
    return size * n;
}

/* Returns the HTTP status, or 0 if there is no response. */
static long get(struct server *s, const char *scheme, const char *header)
{
    dc_autofree char *url = dc_asprintf("%s://localhost:%d/", scheme, dc_web_port(s->web));
    dc_autofree char *ca = dc_asprintf("%s/ca.crt", s->dir);
    struct curl_slist *headers = curl_slist_append(NULL, header);
    CURL *curl = curl_easy_init();
    long status = 0;

    dc_buf_reset(&s->body);
    curl_easy_setopt(curl, CURLOPT_URL, url);
    curl_easy_setopt(curl, CURLOPT_PROXY, "");
    curl_easy_setopt(curl, CURLOPT_IPRESOLVE, (long)CURL_IPRESOLVE_V4);
    curl_easy_setopt(curl, CURLOPT_CAINFO, ca);
    curl_easy_setopt(curl, CURLOPT_HTTPHEADER, headers);
    curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, keep_body);
    curl_easy_setopt(curl, CURLOPT_WRITEDATA, &s->body);
    if (curl_easy_perform(curl) == CURLE_OK)
        curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, &status);
    curl_easy_cleanup(curl);
    curl_slist_free_all(headers);
    return status;
}

#define GOOD "Authorization: Bearer good"

TEST(only_an_authorised_request_over_tls_is_served)
{
    struct server s;

    begin(&s);
    renew_certificate(&s);
    assert_int_equal(get(&s, "https", GOOD), 200);
    assert_int_equal(s.body.len, LINES * strlen("secrets\n"));
    assert_int_equal(get(&s, "https", "authorization: bearer good"), 200);
    assert_int_equal(get(&s, "https", "Authorization: Bearer bad"), 403);
    assert_string_equal(s.body.data, "refused 127.0.0.1");
    assert_int_equal(get(&s, "https", "Authorization: Basic good"), 401);
    assert_int_equal(get(&s, "https", "Accept: */*"), 401);
    assert_int_equal(get(&s, "http", GOOD), 0);
    end(&s);
}

TEST(the_latest_valid_certificate_is_used)
{
    struct dc_err err = {0};
    struct server s;

    begin(&s);
    assert_int_equal(get(&s, "http", GOOD), 0);
    for (int i = 0; i < 3; i++) {
        dc_autoclose int dir = open(s.dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

        renew_certificate(&s);
        assert_int_equal(get(&s, "https", GOOD), 200);
        assert_int_equal(dc_file_write_unsynced(dir, "tls.key", "not a key", &err), 0);
        assert_int_equal(get(&s, "https", GOOD), 200);
        assert_int_equal(unlinkat(dir, "tls.crt", 0), 0);
        assert_int_equal(get(&s, "https", GOOD), 200);
    }
    end(&s);
}
