// SPDX-License-Identifier: Apache-2.0
/*
 * unit/gateway/test_gateway_api.c - upload tokens, requested through the API server and used as
 * by virtctl, and the TLS profile.
 */
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/num.h"
#include "base/text/json.h"
#include "base/time/clock.h"
#include "frontend/server.h"
#include "gateway_fixture.h"
#include "lib/http_server.h"
#include "lib/rpc_certs.h"
#include "lib/skip.h"
#include "lib/test.h"
#include "rpc/rpc.h"

#define GROUP_PATH "/apis/upload.cdi.kubevirt.io/v1beta1"
#define TOKENS     GROUP_PATH "/namespaces/ns/uploadtokenrequests"
#define UPLOAD_API "/v1beta1/upload-async"

#define ALLOWED "{\"status\":{\"allowed\":true}}"
#define DENIED  "{\"status\":{\"allowed\":false}}"
#define CLAIM   "{\"metadata\":{\"namespace\":\"ns\",\"name\":\"claim\"},\"spec\":{"
#define REF                                                                   \
    "\"dataSourceRef\":{\"apiGroup\":\"populator.cdi.kubevirt.io\",\"kind\":" \
    "\"Upload\",\"name\":\"up\"}"
#define CONFIG \
    NULL /* the ConfigMap that names the front proxy, whose certificate is in the folder "proxy" */
#define PROFILE(fields) "{\"spec\":{\"tlsSecurityProfile\":{" fields "}}}"
#define CUSTOM(version, ciphers)                                                     \
    PROFILE("\"type\":\"Custom\",\"custom\":{\"minTLSVersion\":\"VersionTLS" version \
            "\",\"ciphers\":[" ciphers "]}")

/*
 * The API server's responses for all tests, in order. They share a gateway, because one takes
 * seconds to stop.
 */
static const char *const answers[] = {
    /* setup */ PROFILE("\"type\":\"Modern\""),
    /* token */ CONFIG,
    ALLOWED,
    CLAIM REF "}}",
    /* refused */ CONFIG,
    CONFIG,
    DENIED,
    CONFIG,
    ALLOWED,
    CONFIG,
    ALLOWED,
    /* useless */ CLAIM "}}",
    CLAIM REF "},\"status\":{\"phase\":\"Bound\"}}",
    "{\"metadata\":{\"annotations\":{\"cdi.kubevirt.io/"
    "storage.contentType\":\"<b>&\"}},\"spec\":{" REF "}}",
    /* tls_profiles */ "no answer of an API server",
    PROFILE("\"type\":\"Newest\""),
    PROFILE("\"type\":\"Intermediate\",\"intermediate\":{}"),
    CUSTOM("12",
           "\"ECDHE-ECDSA-AES128-SHA\",\"TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256\",\"ALL\","
           "\"TLS_AES_128_GCM_SHA256\""),
    CUSTOM("13", "\"ECDHE-ECDSA-AES128-SHA\""),
    CUSTOM("12", "\"DES-CBC3-SHA\""),
    PROFILE("\"type\":\"Old\""),
    PROFILE("\"type\":\"Modern\""),
    "{\"spec\":{}}"};

/* A gateway in this process. */
struct api {
    struct stack people, cluster; /* for curl: the two ports */
    struct t_server *server;
    struct t_reply replies[DC_LEN(answers)];
    char *config;
    struct dc_gw_config settings;
    struct dc_gw_server *gw;
};

static struct t_reply json_reply(const char *body)
{
    return (struct t_reply){
        .headers = "Content-Type: application/json\r\n", .body = body, .len = strlen(body)};
}

static char *make_config(void)
{
    static const struct cert proxy = {
        .cn = "front-proxy", .from_s = -60, .until_s = 3600, .usage = "clientAuth"};
    struct authority *ca = authority_new("front");
    const struct authority *trusted[] = {ca, NULL};
    char pem[8192] = "";

    assert_int_equal(mkdir(stack_path("proxy"), 0700), 0);
    cert_write(stack_path("proxy"), &proxy, ca, trusted);
    authority_free(ca);
    FILE *f = fopen(stack_path("proxy/ca.crt"), "re");
    assert_non_null(f);
    assert_true(fread(pem, 1, sizeof pem - 1, f) > 0);
    (void)fclose(f);
    json_t *config = json_pack("{s{ss ss ss}}", "data", "requestheader-client-ca-file", pem,
                               "requestheader-allowed-names", "[\"front-proxy\"]",
                               "requestheader-username-headers", "[\"X-Remote-User\"]");
    char *text = json_dumps(config, 0);
    json_decref(config);
    return text;
}

static void start_api_server(struct api *a)
{
    for (size_t i = 0; i < DC_LEN(answers); i++)
        a->replies[i] = json_reply(answers[i] ? answers[i] : a->config);
    a->server = t_server_start(a->replies, DC_LEN(answers));
    FILE *f = fopen(stack_path("kubeconfig"), "we");
    assert_non_null(f);
    (void)fprintf(
        f,
        "{\"clusters\":[{\"name\":\"c\",\"cluster\":{\"server\":\"%s\"}}],"
        "\"users\":[{\"name\":\"u\",\"user\":{}}],\"current-context\":\"c\","
        "\"contexts\":[{\"name\":\"c\",\"context\":{\"cluster\":\"c\",\"user\":\"u\"}}]}",
        t_server_url(a->server, ""));
    assert_int_equal(fclose(f), 0);
}

static char node[32], dirs[3][128]; /* borrowed until the process ends */

static int setup(void **state)
{
    static struct api a;
    struct dc_err err = {0};
    struct stack *s;

    if (stack_begin(state) != 0)
        return -1;
    s = *state;
    a = (struct api){.people = *s, .cluster = *s, .config = make_config()};
    start_api_server(&a);
    (void)snprintf(node, sizeof node, "127.0.0.1:%d", s->node_port);
    (void)snprintf(dirs[0], sizeof dirs[0], "%s", stack_path("people"));
    (void)snprintf(dirs[1], sizeof dirs[1], "%s", stack_path("gateway"));
    (void)snprintf(dirs[2], sizeof dirs[2], "%s", stack_path("kubeconfig"));
    a.settings = (struct dc_gw_config){.listen = "127.0.0.1:0",
                                       .api_listen = "127.0.0.1:0",
                                       .certs = {.item = {dirs[0]}, .n = 1},
                                       .tls_dir = dirs[1],
                                       .kubeconfig = dirs[2],
                                       .agents = {.item = {node}, .n = 1},
                                       .requests = 4};
    if (dc_gw_start(&a.settings, &a.gw, &err) != 0)
        fail_msg("%s", err.msg);
    a.people.gateway_port = dc_gw_port(a.gw);
    a.cluster.gateway_port = dc_gw_listener_port(&a.gw->api);
    *state = &a;
    return 0;
}

static int teardown(void **state)
{
    struct api *a = *state;

    dc_gw_stop(a->gw);
    t_server_stop(a->server);
    free(a->config);
    *state = &a->people;
    int rc = stack_end(state);
    stack_gateways_end(state);
    return rc;
}

/*
 * Returns curl's arguments for posting this body as the API server, on behalf of the user ann.
 */
static const char *as_proxy(const char *body)
{
    static char arguments[512];

    (void)snprintf(
        arguments, sizeof arguments,
        "--cert %s/proxy/tls.crt --key %s/proxy/tls.key -H 'X-Remote-User: ann' -d '%s'",
        stack_dir, stack_dir, body);
    return arguments;
}

TEST(the_api_group_answers_discovery_requests)
{
    struct api *a = *state;

    stack_expect(&a->cluster, "", GROUP_PATH, 200, "\"name\":\"uploadtokenrequests\"");
    stack_expect(&a->cluster, "", "/apis", 404, "\"kind\":\"Status\"");
    stack_expect(&a->cluster, "", TOKENS, 404, "");
    stack_expect(&a->people, "", GROUP_PATH, 404, "nothing at this path");
    assert_int_equal(t_server_requests(a->server), 1);
    assert_non_null(strstr(t_server_request(a->server, 0), "/cdiconfigs/config"));
}

/* Uses the token in the last response for the following uploads. */
static void take_token(struct api *a)
{
    const char *at = strstr(a->cluster.said, "\"token\":\"");

    assert_non_null(at);
    at += strlen("\"token\":\"");
    (void)snprintf(a->people.token, sizeof a->people.token, "%.*s", (int)strcspn(at, "\""), at);
}

TEST(an_issued_token_works_only_on_the_paths_of_virtctl)
{
    struct api *a = *state;

    stack_expect(&a->cluster,
                 as_proxy("{\"kind\":\"UploadTokenRequest\",\"spec\":{\"pvcName\":\"claim\"}}"),
                 TOKENS "?fieldManager=kubectl", 200, "\"kind\":\"UploadTokenRequest\"");
    assert_non_null(strstr(t_server_request(a->server, 2), "subjectaccessreviews"));
    take_token(a);
    stack_expect(&a->people, "-I", UPLOAD_API, 200, "");
    assert_non_null(
        strstr(t_server_request(a->server, 3), "/namespaces/ns/persistentvolumeclaims/claim"));
    /* It is for the paths of virtctl alone. */
    stack_expect(&a->people, "-I", UPLOAD_PATH, 401, "");
}

TEST(unauthorised_or_invalid_token_requests_are_refused)
{
    static const char body[] = "{\"spec\":{\"pvcName\":\"claim\"}}";
    struct api *a = *state;

    stack_expect(&a->cluster, "-H 'X-Remote-User: ann' -d '{}'", TOKENS, 401,
                 "no client certificate");
    stack_expect(&a->cluster, as_proxy(body), TOKENS, 403, "ann is not allowed to create");
    stack_expect(&a->cluster, as_proxy("{\"spec\":{\"pvcName\":\"a/b\"}}"), TOKENS, 422,
                 "expected the name of a PVC");
    stack_expect(&a->cluster, as_proxy("none"), TOKENS, 400, "expected a JSON object");
}

static void sign(struct api *a, long expires_s)
{
    struct dc_err err = {0};
    char claims[256], *pass;

    (void)snprintf(claims, sizeof claims,
                   "{\"use\":\"claim\",\"claim\":\"ns/claim\",\"expires\":%ld}",
                   (long)(dc_clock_wall_ms() / 1000) + expires_s);
    assert_int_equal(dc_signed_token_create_from_dir(dirs[1], claims, &pass, &err), 0);
    (void)snprintf(a->people.token, sizeof a->people.token, "%s", pass);
    free(pass);
}

/* The responses that virtctl gets for PVCs that accept no upload. */
TEST(an_expired_token_or_populated_pvc_accepts_no_upload)
{
    static const struct {
        const char *said;
        long expires_s;
        int status;
    } rows[] = {
        {"does not reference an Upload", 60, 503},
        {"already populated", 60, 503},
        {"ns/claim does not accept uploads: its annotation cdi.kubevirt.io/storage.contentType "
         "is "
         "&lt;b&gt;&amp;; expected",
         60, 400},
        {"has expired", -60, 401},
    };
    struct api *a = *state;

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        sign(a, rows[i].expires_s);
        stack_expect(&a->people, "-d x", UPLOAD_API, rows[i].status, rows[i].said);
    }
}

/* Clients fetch a new token only after a 401. CORS lets pages of any origin read it. */
TEST(only_an_invalid_token_gets_a_401)
{
    struct api *a = *state;

    (void)snprintf(a->people.token, sizeof a->people.token, "abc");
    stack_expect(&a->people, "-d x", UPLOAD_API, 401, "create another UploadTokenRequest");
    stack_expect(&a->people, "-i -d x", UPLOAD_API, 401, "Access-Control-Allow-Origin: *");
    stack_expect(&a->people, "-i -X OPTIONS", UPLOAD_API, 204,
                 "Access-Control-Allow-Origin: *");
}

/* Checks which clients are served, on both ports. */
static void expect_served(struct api *a, const char *expected)
{
    static const char *const clients[] = {
        "--tls-max 1.2 --ciphers ECDHE-ECDSA-AES128-SHA",
        "--tls-max 1.2 --ciphers ECDHE-ECDSA-AES128-GCM-SHA256",
        "--tls-max 1.2 --ciphers ECDHE-ECDSA-AES256-GCM-SHA384",
        "--tlsv1.3 --tls13-ciphers TLS_AES_128_GCM_SHA256",
        "--tlsv1.3 --tls13-ciphers TLS_AES_256_GCM_SHA384"};
    char people[DC_LEN(clients) + 1] = "", cluster[DC_LEN(clients) + 1] = "";

    for (size_t i = 0; i < DC_LEN(clients); i++) {
        people[i] = stack_curl(&a->people, clients[i], "/healthz") == 200 ? 'y' : '-';
        cluster[i] = stack_curl(&a->cluster, clients[i], GROUP_PATH) == 200 ? 'y' : '-';
    }
    assert_string_equal(people, expected);
    assert_string_equal(cluster, expected);
}

/* The first profile applies from the start, and as long as no other can be read. */
TEST(the_tls_profile_limits_versions_and_ciphers)
{
    static const char *const served[] = {"---yy", "---yy", "-yyyy", "yy-y-", "---yy",
                                         "---yy", "yyyyy", "---yy", "yyyyy"};
    struct api *a = *state;

    for (size_t i = 0; i < DC_LEN(served); i++) {
        dc_gw_read_tls_profile(a->gw);
        expect_served(a, served[i]);
    }
}

int main(void)
{
    t_require_program("curl");
    (void)signal(SIGPIPE, SIG_IGN);
    dc_rpc_init();
    int rc = t_run_tests(setup, teardown);
    dc_rpc_exit();
    return rc;
}
