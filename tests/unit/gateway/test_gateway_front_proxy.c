// SPDX-License-Identifier: Apache-2.0
/*
 * unit/gateway/test_gateway_front_proxy.c - which user the API server forwards a request for,
 * and that nobody else can claim to.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/crypto/pem.h"
#include "base/num.h"
#include "frontend/front_proxy.h"
#include "lib/dir_fixture.h"
#include "lib/rpc_certs.h"
#include "lib/test.h"

static char dir[FIXTURE_DIR];

static char *read_text(const char *folder, const char *name)
{
    char path[256], *text = calloc(1, 16384);

    (void)snprintf(path, sizeof path, "%s/%s/%s", dir, folder, name);
    FILE *f = fopen(path, "re");
    assert_non_null(f);
    assert_non_null(text);
    assert_true(fread(text, 1, 16383, f) > 0);
    (void)fclose(f);
    return text;
}

static int make_certs(void **state)
{
    static const struct {
        const char *folder;
        struct cert cert;
    } rows[] = {
        {"proxy", {.cn = "front-proxy", .from_s = -60, .until_s = 3600, .usage = "clientAuth"}},
        {"other", {.cn = "somebody", .from_s = -60, .until_s = 3600, .usage = "clientAuth"}},
        {"old", {.cn = "front-proxy", .from_s = -60, .until_s = -1, .usage = "clientAuth"}},
        {"server",
         {.cn = "front-proxy", .from_s = -60, .until_s = 3600, .usage = "serverAuth"}},
        {"forged",
         {.cn = "front-proxy", .from_s = -60, .until_s = 3600, .usage = "clientAuth"}},
    };
    struct authority *ca = authority_new("ca"), *forger = authority_new("ca");
    const struct authority *trusted[] = {ca, NULL};
    char path[256];

    (void)state;
    fixture_dir(dir);
    for (size_t i = 0; i < DC_LEN(rows); i++) {
        (void)snprintf(path, sizeof path, "%s/%s", dir, rows[i].folder);
        assert_int_equal(mkdir(path, 0700), 0);
        cert_write(path, &rows[i].cert, strcmp(rows[i].folder, "forged") == 0 ? forger : ca,
                   trusted);
    }
    authority_free(ca);
    authority_free(forger);
    return 0;
}

static int remove_certs(void **state)
{
    (void)state;
    fixture_remove(dir);
    return 0;
}

/* As kube-apiserver writes it. */
static json_t *make_config(const char *allowed)
{
    char *ca = read_text("proxy", "ca.crt");
    json_t *config =
        json_pack("{s{ss ss ss ss ss ss}}", "data", "requestheader-client-ca-file", ca,
                  "requestheader-allowed-names", allowed, "requestheader-username-headers",
                  "[\"X-Remote-User\"]", "requestheader-group-headers", "[\"X-Remote-Group\"]",
                  "requestheader-extra-headers-prefix", "[\"X-Remote-Extra-\"]",
                  "requestheader-uid-headers", "[\"X-Remote-Uid\"]");

    free(ca);
    assert_non_null(config);
    return config;
}

static const struct mg_header headers[] = {
    {"Host", "decant-gateway.decant-system.svc"},
    {"x-remote-user", "ann"},
    {"X-Remote-Group", "staff"},
    {"X-Remote-Group", "system:authenticated"},
    {"X-Remote-Extra-Example.com%2fScopes", "a"},
    {"X-Remote-Extra-Example.com%2fScopes", "b"},
    {"X-Remote-Uid", "7"},
};

/*
 * `cert` is a directory or NULL. Returns the user as a new string, or NULL with the reason in
 * `said`.
 */
static char *find_user(const json_t *config, const char *cert, size_t n, struct dc_err *said)
{
    char *pem = cert ? read_text(cert, "tls.crt") : NULL;
    DC_AUTO(dc_x509_free_at) X509 *x = dc_pem_read_cert(pem);
    dc_autojson json_t *user = NULL;

    free(pem);
    *said = (struct dc_err){0};
    if (dc_gw_front_proxy_user(config, x, headers, n, &user, said) != 0)
        return NULL;
    return json_dumps(user, JSON_COMPACT | JSON_SORT_KEYS);
}

TEST(the_user_is_taken_from_the_front_proxys_headers)
{
    static const char *const allowed[] = {"[\"front-proxy\"]", "[]", "[\"a\",\"front-proxy\"]"};
    struct dc_err said;

    for (size_t i = 0; i < DC_LEN(allowed); i++) {
        dc_autojson json_t *config = make_config(allowed[i]);
        char *user = find_user(config, "proxy", DC_LEN(headers), &said);

        assert_non_null(user);
        assert_string_equal(user, "{\"extra\":{\"example.com/scopes\":[\"a\",\"b\"]},"
                                  "\"groups\":[\"staff\",\"system:authenticated\"],"
                                  "\"uid\":\"7\",\"username\":\"ann\"}");
        free(user);
    }
}

TEST(requests_that_are_not_from_the_front_proxy_are_refused)
{
    static const struct {
        const char *cert, *said;
        size_t n;
    } rows[] = {
        {NULL, "no client certificate", DC_LEN(headers)},
        {"forged", "the client's certificate: ", DC_LEN(headers)},
        {"old", "the client's certificate: certificate has expired", DC_LEN(headers)},
        {"server", "the client's certificate: ", DC_LEN(headers)},
        {"other", "is for \"somebody\"", DC_LEN(headers)},
        {"proxy", "specifies no user", 1},
    };
    dc_autojson json_t *config = make_config("[\"front-proxy\"]");
    struct dc_err said;

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        assert_null(find_user(config, rows[i].cert, rows[i].n, &said));
        assert_int_equal(said.kind, DC_DENIED);
        if (!strstr(said.msg, rows[i].said))
            fail_msg("row %zu: %s", i, said.msg);
    }
    assert_int_equal(
        json_object_del(json_object_get(config, "data"), "requestheader-client-ca-file"), 0);
    assert_null(find_user(config, "proxy", DC_LEN(headers), &said));
    assert_int_equal(said.kind, DC_UNSUPPORTED);
}

int main(void)
{
    return t_run_tests(make_certs, remove_certs);
}
