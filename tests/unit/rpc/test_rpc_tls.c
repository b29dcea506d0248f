// SPDX-License-Identifier: Apache-2.0
/* test_rpc_tls.c - mutual TLS over TCP: who may call whom, and certificates that change. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/test.h"
#include "rpc_fixture.h"

struct certs {
    char dir[64], node[96], controller[96];
    char other[64], other_controller[96]; /* of another authority */
};

static int setup(void **state)
{
    struct certs *c = calloc(1, sizeof *c);

    if (!c)
        return -1;
    snprintf(c->dir, sizeof c->dir, "/tmp/decant-certs.XXXXXX");
    snprintf(c->other, sizeof c->other, "/tmp/decant-certs.XXXXXX");
    if (!mkdtemp(c->dir) || !mkdtemp(c->other) || make_certs(c->dir) != 0 ||
        make_certs(c->other) != 0)
        return -1;
    snprintf(c->node, sizeof c->node, "%s/node", c->dir);
    snprintf(c->controller, sizeof c->controller, "%s/controller", c->dir);
    snprintf(c->other_controller, sizeof c->other_controller, "%s/controller", c->other);
    dc_rpc_init();
    *state = c;
    return 0;
}

static int teardown(void **state)
{
    struct certs *c = *state;

    dc_rpc_exit();
    remove_tree(c->dir);
    remove_tree(c->other);
    free(c);
    return 0;
}

static void must_start(struct rpc_fixture *f, const struct certs *c)
{
    struct dc_err err = {0};

    if (fixture_start(f, 2, 2, c->node, &err) != 0)
        fail_msg("%s", err.msg);
}

TEST(only_trusted_peers_can_connect)
{
    const struct certs *c = *state;
    const struct {
        const char *dir, *server_name;
        enum dc_err_kind want;
    } cases[] = {
        {c->controller, "decant-node", DC_OK},
        {c->controller, "somebody-else", DC_UNAVAILABLE},     /* the server is not that one  */
        {c->node, "decant-node", DC_UNAVAILABLE},             /* its key is for servers only */
        {c->other_controller, "decant-node", DC_UNAVAILABLE}, /* another authority           */
    };
    struct rpc_fixture f;

    must_start(&f, c);
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct dc_rpc_tls tls = {.dir = cases[i].dir, .peer_name = cases[i].server_name};
        struct dc_rpc_client *client;
        struct dc_err err = {0};

        assert_int_equal(dc_rpc_client_new(f.endpoint, &tls, &client, &err), 0);
        (void)call_info(client, &err);
        assert_int_equal(err.kind, cases[i].want);
        dc_rpc_client_free(client);
    }
    fixture_stop(&f, 1000);
}

TEST(wrong_common_name_is_denied)
{
    const struct certs *c = *state;
    struct rpc_fixture f;
    struct dc_rpc_client *client;
    struct dc_err err = {0}, denied = {0};
    struct dc_rpc_tls tls = {.dir = c->controller, .peer_name = "decant-node"};

    if (fixture_named(&f, c->node, "somebody-else", &err) != 0)
        fail_msg("%s", err.msg);
    assert_int_equal(dc_rpc_client_new(f.endpoint, &tls, &client, &err), 0);
    assert_int_equal(call_info(client, &denied), -1);
    assert_int_equal(denied.kind, DC_DENIED);
    dc_rpc_client_free(client);
    fixture_stop(&f, 1000);
}

TEST(certificates_rotate_without_dropping_connections)
{
    const struct certs *c = *state;
    struct rpc_fixture f;
    struct dc_rpc_client *client, *late;
    struct dc_err err = {0};
    struct dc_rpc_tls tls = {.dir = c->controller, .peer_name = "decant-node"};
    char ca[128];

    must_start(&f, c);
    assert_int_equal(dc_rpc_client_new(f.endpoint, &tls, &client, &err), 0);
    assert_int_equal(call_info(client, &err), 0);
    struct outcome o = {0};
    struct dc_rpc_async *call = async_probe(client, 0, &o);
    assert_true(wait_for(&f.entered, 1));

    snprintf(ca, sizeof ca, "%s/ca", c->dir);
    remove_tree(ca);
    assert_int_equal(make_certs(c->dir), 0);
    assert_int_equal(dc_rpc_client_new(f.endpoint, &tls, &late, &err), 0);
    assert_int_equal(call_info(late, &err), 0);
    assert_int_equal(call_info(client, &err), 0); /* by a new connection */
    f.gate = true;
    assert_true(wait_for(&o.done, 1)); /* by the old one */
    assert_int_equal(o.err.kind, DC_OK);
    dc_rpc_async_free(call);
    dc_rpc_client_free(late);
    dc_rpc_client_free(client);
    fixture_stop(&f, 1000);
}

int __real_stat(const char *path, struct stat *st);
int __wrap_stat(const char *path, struct stat *st);

static _Atomic int n_stats;

int __wrap_stat(const char *path, struct stat *st)
{
    n_stats++;
    return __real_stat(path, st);
}

TEST(mismatched_key_is_detected_before_use)
{
    const struct certs *c = *state;
    struct rpc_fixture f;
    struct dc_rpc_client *client;
    struct dc_err err = {0}, bad = {0};
    struct dc_rpc_tls tls = {.dir = c->controller, .peer_name = "decant-node"};
    char key[160], away[160];

    must_start(&f, c);
    assert_int_equal(dc_rpc_client_new(f.endpoint, &tls, &client, &err), 0);
    assert_int_equal(call_info(client, &err), 0);
    snprintf(key, sizeof key, "%s/tls.key", c->controller);
    snprintf(away, sizeof away, "%s/tls.key.away", c->controller);
    assert_int_equal(rename(key, away), 0);
    snprintf(away, sizeof away, "%s/tls.key", c->node);
    assert_int_equal(symlink(away, key), 0);

    assert_int_equal(call_info(client, &err), 0); /* with the old one */
    struct dc_rpc_client *late = NULL;
    assert_int_equal(dc_rpc_client_new(f.endpoint, &tls, &late, &bad), -1);
    assert_int_equal(bad.kind, DC_BAD_INPUT);
    assert_non_null(strstr(bad.msg, "does not match"));
    assert_int_equal(unlink(key), 0);
    snprintf(away, sizeof away, "%s/tls.key.away", c->controller);
    assert_int_equal(rename(away, key), 0);
    dc_rpc_client_free(client);
    fixture_stop(&f, 1000);
}

static char *text_of(const char *dir, const char *name)
{
    char path[160], text[8192] = "";

    snprintf(path, sizeof path, "%s/%s", dir, name);
    FILE *f = fopen(path, "re");
    assert_non_null(f);
    size_t n = fread(text, 1, sizeof text - 1, f);
    assert_true(n > 0 && fclose(f) == 0);
    return strdup(text);
}

/* Loads the identity from `dir`, with the key from the directory `key_of`. */
static int take(struct dc_rpc_identity *id, const char *dir, const char *key_of,
                struct dc_err *err)
{
    char *ca = text_of(dir, "ca.crt"), *crt = text_of(dir, "tls.crt");
    char *key = text_of(key_of, "tls.key");
    int rc = dc_rpc_identity_set(id, ca, crt, key, err);

    free(ca), free(crt), free(key);
    return rc;
}

TEST(port_in_use_is_busy)
{
    const struct certs *c = *state;
    struct rpc_fixture f;
    struct dc_rpc_server_config config = {.tls.dir = c->node, .workers = 1};
    struct dc_rpc_server *second;
    struct dc_err err = {0};

    must_start(&f, c);
    config.endpoint = f.endpoint;
    assert_int_equal(dc_rpc_server_start(&config, &second, &err), -1);
    assert_int_equal(err.kind, DC_BUSY);
    fixture_stop(&f, 1000);
}

/* Tries no identity, a refused one, the right one, and one with a mismatched key. */
TEST(client_identity_can_come_from_memory)
{
    const struct certs *c = *state;
    struct rpc_fixture f;
    struct dc_rpc_identity *id;
    struct dc_rpc_client *client = NULL;
    struct dc_err err = {0}, none = {0}, refused = {0}, bad = {0};
    struct dc_rpc_tls tls = {.peer_name = "decant-node"};

    must_start(&f, c);
    assert_int_equal(dc_rpc_identity_new(&id, &err), 0);
    tls.identity = id;
    assert_int_equal(dc_rpc_client_new(f.endpoint, &tls, &client, &none), -1);
    assert_int_equal(none.kind, DC_UNAVAILABLE);
    assert_non_null(strstr(none.msg, "certificate is not available yet"));

    assert_int_equal(take(id, c->other_controller, c->other_controller, &err), 0);
    assert_int_equal(dc_rpc_client_new(f.endpoint, &tls, &client, &err), 0);
    assert_int_equal(call_info(client, &refused), -1);
    assert_non_null(strstr(refused.msg, "decant-ca"));

    assert_int_equal(take(id, c->controller, c->controller, &err), 0);
    assert_int_equal(call_info(client, &err), 0); /* the same client */
    assert_int_equal(take(id, c->controller, c->node, &bad), -1);
    assert_int_equal(bad.kind, DC_BAD_INPUT);
    assert_int_equal(call_info(client, &err), 0); /* with what it had */
    dc_rpc_client_free(client);
    dc_rpc_identity_free(id);
    fixture_stop(&f, 1000);
}

/* Concurrent calls must not each check the three certificate files. */
TEST(files_are_not_looked_at_for_each_call)
{
    enum { CALLS = 100, FILES = 3 };
    const struct certs *c = *state;
    const struct dc_rpc_tls tls = {.dir = c->controller, .peer_name = "decant-node"};
    struct dc_rpc_client *client;
    struct outcome o = {0};
    struct dc_err err = {0};
    struct rpc_fixture f;

    must_start(&f, c);
    assert_int_equal(dc_rpc_client_new(f.endpoint, &tls, &client, &err), 0);
    struct dc_rpc_async *call = async_probe(client, 0, &o);
    assert_true(wait_for(&f.entered, 1));
    n_stats = 0;
    for (int i = 0; i < CALLS; i++)
        assert_int_equal(call_info(client, &err), 0);
    assert_true(n_stats < CALLS * FILES);
    f.gate = true;
    assert_true(wait_for(&o.done, 1));
    dc_rpc_async_free(call);
    dc_rpc_client_free(client);
    fixture_stop(&f, 1000);
}

int main(void)
{
    return t_run_tests(setup, teardown);
}
