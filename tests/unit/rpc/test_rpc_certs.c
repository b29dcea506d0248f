// SPDX-License-Identifier: Apache-2.0
/* test_rpc_certs.c - wrong certificates, and the errors that a caller gets. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "lib/rpc_certs.h"
#include "lib/test.h"
#include "rpc_fixture.h"

static const struct cert node = {"decant-node", "decant-node", -100, 3600, "serverAuth"};
static const struct cert controller = {"decant-controller", NULL, -100, 3600, "clientAuth"};

struct ends {
    struct authority *a, *b;
    const struct authority *only_a[2], *only_b[2], *both[3];
    char dir[64], server[96], client[96];
};

static int setup(void **state)
{
    struct ends *e = calloc(1, sizeof *e);

    if (!e)
        return -1;
    e->a = authority_new("authority-a");
    e->b = authority_new("authority-b");
    e->only_a[0] = e->both[0] = e->a;
    e->only_b[0] = e->both[1] = e->b;
    snprintf(e->dir, sizeof e->dir, "/tmp/decant-certs.XXXXXX");
    if (!mkdtemp(e->dir))
        return -1;
    snprintf(e->server, sizeof e->server, "%s/server", e->dir);
    snprintf(e->client, sizeof e->client, "%s/client", e->dir);
    dc_rpc_init();
    *state = e;
    return 0;
}

static int teardown(void **state)
{
    struct ends *e = *state;

    dc_rpc_exit();
    remove_tree(e->dir);
    authority_free(e->a);
    authority_free(e->b);
    free(e);
    return 0;
}

static int call_once(const char *endpoint, const char *dir, const char *name,
                     struct dc_err *err)
{
    const struct dc_rpc_tls tls = {.dir = dir, .peer_name = name};
    struct dc_rpc_client *client;

    if (dc_rpc_client_new(endpoint, &tls, &client, err) != 0)
        return -1;
    int rc = call_info(client, err);
    dc_rpc_client_free(client);
    return rc;
}

/*
 * Expects a call to be refused for this reason. The reason needs a second handshake, which may
 * time out on a busy machine.
 */
static void call_refused(const char *endpoint, const char *dir, const char *name,
                         const char *reason, struct dc_err *err)
{
    for (int i = 0; i < 20; i++) {
        dc_err_clear(err);
        if (call_once(endpoint, dir, name, err) == 0 || strstr(err->msg, reason))
            return;
    }
}

TEST(each_certificate_problem_is_explained)
{
    const struct ends *e = *state;
    struct cert old_node = node, old = controller, early = controller, other = controller;
    struct cert unnamed = node, strange = node;

    old_node.until_s = old.until_s = -10;
    early.from_s = 1000;
    other.cn = "somebody";
    unnamed.dns = NULL;
    unnamed.cn = "x";
    strange.cn = strange.dns = "\xc3\xa4\x1b";
    const struct {
        const struct cert *server, *client;
        const struct authority *client_signer, *const *client_trusts;
        const char *peer_name;
        enum dc_err_kind kind;
        const char *text;
    } cases[] = {
        {&node, &controller, e->a, e->only_a, "decant-node", DC_OK, ""},
        {&old_node, &controller, e->a, e->only_a, "decant-node", DC_UNAVAILABLE,
         "the server's certificate, for 'decant-node': it expired on "},
        {&node, &old, e->a, e->only_a, "decant-node", DC_UNAVAILABLE,
         "refuses this client: tls.crt is for 'decant-controller': it expired on "},
        {&node, &early, e->a, e->only_a, "decant-node", DC_UNAVAILABLE,
         "refuses this client: tls.crt is for 'decant-controller': it is not valid before "},
        {&node, &node, e->a, e->only_a, "decant-node", DC_UNAVAILABLE, "lacks clientAuth"},
        {&controller, &controller, e->a, e->only_a, "decant-node", DC_UNAVAILABLE,
         "lacks serverAuth"},
        {&node, &other, e->a, e->only_a, "decant-node", DC_DENIED,
         "is for 'somebody', expected 'decant-controller'"},
        {&node, &controller, e->a, e->only_a, "other-node", DC_UNAVAILABLE,
         "is for 'decant-node', expected one with the name 'other-node'"},
        {&unnamed, &controller, e->a, e->only_a, "decant-node", DC_UNAVAILABLE,
         "is for 'x', expected one with the name 'decant-node'"},
        {&strange, &controller, e->a, e->only_a, "decant-node", DC_UNAVAILABLE, "for '?\?\?'"},
        {&node, &controller, e->b, e->only_a, "decant-node", DC_UNAVAILABLE,
         "'decant-controller' and issued by 'authority-b'; expected an issuer in the server's "
         "ca.crt"},
        {&node, &controller, e->a, e->only_b, "decant-node", DC_UNAVAILABLE,
         "'decant-node' issued by 'authority-a', is not trusted"},
    };

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct rpc_fixture f;
        struct dc_err err = {0};

        cert_write(e->server, cases[i].server, e->a, e->only_a);
        cert_write(e->client, cases[i].client, cases[i].client_signer, cases[i].client_trusts);
        assert_int_equal(fixture_start(&f, 1, 1, e->server, &err), 0);
        call_refused(f.endpoint, e->client, cases[i].peer_name, cases[i].text, &err);
        if (err.kind != cases[i].kind || !strstr(err.msg, cases[i].text))
            fail_msg("%s, expected %s: %s", err.msg, dc_err_name(cases[i].kind), cases[i].text);
        fixture_stop(&f, 1000);
    }
}

/* There is no such explanation if the server is not running. */
TEST(asynchronous_calls_explain_certificate_problems)
{
    const struct ends *e = *state;
    const struct dc_rpc_tls tls = {.dir = e->client, .peer_name = "other-node"};
    struct rpc_fixture f;
    struct dc_rpc_client *client;
    struct outcome wrong = {0}, absent = {0};
    struct dc_err err = {0};

    cert_write(e->server, &node, e->a, e->only_a);
    cert_write(e->client, &controller, e->a, e->only_a);
    assert_int_equal(fixture_start(&f, 1, 1, e->server, &err), 0);
    assert_int_equal(dc_rpc_client_new(f.endpoint, &tls, &client, &err), 0);
    struct dc_rpc_async *call = async_probe(client, 5000, &wrong);
    assert_true(wait_for(&wrong.done, 1));
    assert_non_null(strstr(wrong.err.msg, "expected one with the name 'other-node'"));
    dc_rpc_async_free(call);
    dc_rpc_client_free(client);
    fixture_stop(&f, 1000);

    assert_int_equal(dc_rpc_client_new(f.endpoint, &tls, &client, &err), 0);
    call = async_probe(client, 5000, &absent);
    assert_true(wait_for(&absent.done, 1));
    assert_int_equal(absent.err.kind, DC_UNAVAILABLE);
    assert_null(strstr(absent.err.msg, "certificate"));
    dc_rpc_async_free(call);
    dc_rpc_client_free(client);
}

/*
 * First both CAs are trusted, then the certificates change, and then the old CA is removed. A
 * peer that still uses it gets an explanation.
 */
TEST(ca_rotates_without_an_outage)
{
    const struct ends *e = *state;
    const struct dc_rpc_tls tls = {.dir = e->client, .peer_name = "decant-node"};
    const struct {
        const struct authority *signer, *const *trusts;
    } steps[] = {{e->a, e->both}, {e->b, e->both}, {e->b, e->only_b}};
    static const char expired_trust[] = "by 'authority-a'; expected an issuer";
    struct rpc_fixture f;
    struct dc_rpc_client *client;
    struct dc_err err = {0}, late = {0};
    char left[128];

    cert_write(e->server, &node, e->a, e->only_a);
    cert_write(e->client, &controller, e->a, e->only_a);
    snprintf(left, sizeof left, "%s/left", e->dir);
    cert_write(left, &controller, e->a, e->both);
    assert_int_equal(fixture_start(&f, 1, 1, e->server, &err), 0);
    assert_int_equal(dc_rpc_client_new(f.endpoint, &tls, &client, &err), 0);
    assert_int_equal(call_info(client, &err), 0);
    for (size_t i = 0; i < sizeof steps / sizeof steps[0]; i++) {
        cert_write(e->server, &node, steps[i].signer, steps[i].trusts);
        if (call_info(client, &err) != 0) /* one side is ahead */
            fail_msg("step %zu: %s", i, err.msg);
        cert_write(e->client, &controller, steps[i].signer, steps[i].trusts);
        if (call_info(client, &err) != 0 ||
            call_once(f.endpoint, e->client, "decant-node", &err) != 0)
            fail_msg("step %zu: %s", i, err.msg);
        if (i < 2 && call_once(f.endpoint, left, "decant-node", &err) != 0)
            fail_msg("step %zu: %s", i, err.msg);
    }
    call_refused(f.endpoint, left, "decant-node", expired_trust, &late);
    assert_non_null(strstr(late.msg, expired_trust));
    dc_rpc_client_free(client);
    fixture_stop(&f, 1000);
}

/*
 * A server keeps its certificates while its files are invalid, and reloads them once they are
 * fixed.
 */
TEST(server_outlives_bad_files)
{
    const struct ends *e = *state;
    struct rpc_fixture f;
    struct dc_err err = {0};
    char path[160];

    cert_write(e->server, &node, e->a, e->only_a);
    cert_write(e->client, &controller, e->a, e->both);
    assert_int_equal(fixture_start(&f, 1, 1, e->server, &err), 0);
    snprintf(path, sizeof path, "%s/tls.crt", e->server);
    FILE *file = fopen(path, "w");
    assert_non_null(file);
    fputs("no certificate\n", file);
    fclose(file);
    assert_int_equal(call_once(f.endpoint, e->client, "decant-node", &err), 0);
    assert_int_equal(unlink(path), 0);
    assert_int_equal(call_once(f.endpoint, e->client, "decant-node", &err), 0);
    cert_write(e->server, &node, e->b, e->only_a);
    assert_int_equal(call_once(f.endpoint, e->client, "decant-node", &err), 0);
    cert_write(e->client, &controller, e->a, e->only_a); /* trusts the first one no more */
    assert_int_equal(call_once(f.endpoint, e->client, "decant-node", &err), -1);
    assert_non_null(strstr(err.msg, "by 'authority-b'"));
    fixture_stop(&f, 1000);
}

int main(void)
{
    return t_run_tests(setup, teardown);
}
