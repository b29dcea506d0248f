// SPDX-License-Identifier: Apache-2.0
/*
 * The three certificate Secrets: reading them, writing them with preconditions, leaving them
 * alone, and errors.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <openssl/evp.h>

#include "base/num.h"
#include "base/time/clock.h"
#include "lib/test.h"
#include "rpc/tls.h"
#include "runtime/certs/certs.h"
#include "unit/kube/kube_fixture.h"
#include "unit/runtime/ca_fixture.h"

#define DAY 86400

#define MISSING                   \
    {                             \
        .status = 404, BODY("{}") \
    }
#define DENIED                    \
    {                             \
        .status = 403, BODY("{}") \
    }
#define WRITTEN(version)                                                            \
    {                                                                               \
        .status = 201, BODY("{\"metadata\":{\"resourceVersion\":\"" version "\"}}") \
    }
#define CLASH(code, reason)                                   \
    {                                                         \
        .status = (code), BODY("{\"reason\":\"" reason "\"}") \
    }

struct begun {
    struct kube_fixture kube;
    struct dc_rpc_identity *identity;
    struct dc_certs *certs;
    unsigned settled;
};

static void on_settled(void *arg)
{
    ((struct begun *)arg)->settled++;
}

static void begin(struct begun *b, const struct t_reply *script, size_t n)
{
    struct dc_err err = {0};

    *b = (struct begun){0};
    kube_begin(&b->kube, script, n);
    assert_int_equal(dc_rpc_identity_new(&b->identity, &err), 0);
    const struct dc_certs_spec spec = {
        .loop = b->kube.loop,
        .kube = b->kube.kube,
        .ns = "n",
        .lifetimes = {90 * DAY, 900 * DAY},
        .identity = b->identity,
        .settled = on_settled,
        .arg = b,
    };
    b->certs = dc_certs_new(&spec);
    assert_false(dc_certs_settled(b->certs));
    /* No request before it is the leader. */
    assert_int_equal(t_server_requests(b->kube.server), 0);
    dc_certs_start_rotation(b->certs);
}

static void end(struct begun *b)
{
    dc_certs_free(b->certs);
    dc_rpc_identity_free(b->identity);
    kube_end(&b->kube);
}

/* The scripted server records a request's body in front of the next request's headers. */
static bool asked(struct begun *b, size_t i, const char *what)
{
    const char *head = t_server_request(b->kube.server, i);

    return head && strstr(head, what);
}

static bool has_identity(struct begun *b)
{
    struct dc_rpc_pems pems = {0};
    struct dc_err err = {0};
    bool have = dc_rpc_identity_pems(b->identity, &pems, &err) == 0;

    dc_rpc_pems_done(&pems);
    return have;
}

/* The CA is created first. */
TEST(missing_secrets_are_created_and_then_used)
{
    static const struct t_reply script[] = {
        MISSING,      MISSING,      MISSING,      MISSING,      MISSING,
        WRITTEN("5"), WRITTEN("6"), WRITTEN("7"), WRITTEN("8"), WRITTEN("9")};
    struct begun b;
    struct dc_rpc_pems pems = {0};
    struct dc_err err = {0};

    begin(&b, script, DC_LEN(script));
    assert_true(kube_reaches(&b.kube, &b.settled, 1, 60000));
    assert_true(asked(&b, 0, "GET /api/v1/namespaces/n/secrets/decant-ca "));
    assert_true(asked(&b, 1, "/secrets/decant-controller-tls "));
    assert_true(asked(&b, 2, "/secrets/decant-node-tls "));
    assert_true(asked(&b, 3, "/secrets/decant-gateway-tls "));
    assert_true(asked(&b, 4, "/secrets/decant-upload-tls "));
    for (size_t i = 5; i < 10; i++)
        assert_true(asked(&b, i, "POST /api/v1/namespaces/n/secrets?"));
    assert_true(asked(&b, 6, "populator.cdi.kubevirt.io/managed-by\":\"decant-controller"));
    assert_int_equal(t_server_requests(b.kube.server), 10);
    assert_non_null(strstr(dc_certs_get_public_ca(b.certs), "BEGIN CERTIFICATE"));
    assert_int_equal(dc_rpc_identity_pems(b.identity, &pems, &err), 0);
    assert_true(ca_verified(pems.text[0], pems.text[1], CA_CLIENT, dc_clock_wall_ms() / 1000));
    dc_rpc_pems_done(&pems);
    end(&b);
}

TEST(a_conflict_makes_the_controller_read_the_secrets_again)
{
    static const struct t_reply script[] = {MISSING,
                                            MISSING,
                                            MISSING,
                                            MISSING,
                                            MISSING,
                                            CLASH(409, "AlreadyExists"),
                                            MISSING,
                                            MISSING,
                                            MISSING,
                                            MISSING,
                                            MISSING,
                                            WRITTEN("5"),
                                            CLASH(409, "Conflict"),
                                            MISSING,
                                            MISSING,
                                            MISSING,
                                            MISSING,
                                            MISSING,
                                            WRITTEN("6"),
                                            WRITTEN("7"),
                                            WRITTEN("8"),
                                            WRITTEN("9"),
                                            WRITTEN("10")};
    struct begun b;

    begin(&b, script, DC_LEN(script));
    assert_true(kube_reaches(&b.kube, &b.settled, 1, 60000));
    assert_true(asked(&b, 6, "GET /api/v1/namespaces/n/secrets/decant-ca "));
    assert_true(asked(&b, 13, "GET /api/v1/namespaces/n/secrets/decant-ca "));
    assert_int_equal(t_server_requests(b.kube.server), DC_LEN(script));
    assert_true(has_identity(&b));
    end(&b);
}

TEST(missing_permissions_are_reported_and_block_nothing)
{
    static const struct t_reply cannot_read[] = {DENIED};
    static const struct t_reply cannot_write[] = {MISSING, MISSING, MISSING,
                                                  MISSING, MISSING, DENIED};
    static const struct {
        const struct t_reply *script;
        size_t n;
    } rows[] = {{cannot_read, 1}, {cannot_write, 6}};

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct begun b;

        begin(&b, rows[i].script, rows[i].n);
        assert_true(kube_reaches(&b.kube, &b.settled, 1, 60000));
        assert_true(dc_certs_settled(b.certs));
        assert_int_equal(t_server_requests(b.kube.server), rows[i].n);
        assert_false(has_identity(&b));
        end(&b);
    }
}

/* The write has a precondition. */
TEST(our_damaged_secret_is_replaced_and_keeps_its_annotations)
{
    static const struct t_reply script[] = {
        {BODY("{\"metadata\":{\"name\":\"decant-ca\",\"resourceVersion\":\"41\","
              "\"labels\":{\"populator.cdi.kubevirt.io/managed-by\":\"decant-controller\"},"
              "\"annotations\":{\"theirs\":\"stays\"},\"managedFields\":[{\"manager\":\"m\"}]},"
              "\"type\":\"theirs/too\",\"data\":{\"tls.crt\":\"%%\",\"tls.key\":7}}")},
        MISSING,
        MISSING,
        MISSING,
        MISSING,
        WRITTEN("42"),
        WRITTEN("43"),
        WRITTEN("44"),
        WRITTEN("45"),
        WRITTEN("46")};
    struct begun b;

    begin(&b, script, DC_LEN(script));
    assert_true(kube_reaches(&b.kube, &b.settled, 1, 60000));
    assert_true(asked(&b, 5, "PUT /api/v1/namespaces/n/secrets/decant-ca?"));
    assert_true(asked(&b, 6, "\"resourceVersion\":\"41\""));
    assert_true(asked(&b, 6, "\"theirs\":\"stays\""));
    assert_true(asked(&b, 6, "\"type\":\"theirs/too\""));
    assert_false(asked(&b, 6, "managedFields"));
    end(&b);
}

static char *coded(const char *text)
{
    size_t len = strlen(text);
    char *out = malloc(len / 3 * 4 + 8);

    assert_non_null(out);
    (void)EVP_EncodeBlock((unsigned char *)out, (const unsigned char *)text, (int)len);
    return out;
}

static char *secret_text(const struct dc_key_pair *ca, const struct dc_key_pair *leaf)
{
    char *c = coded(ca->crt), *crt = coded(leaf->crt), *key = coded(leaf->key), *text = NULL;

    assert_true(
        asprintf(&text,
                 "{\"metadata\":{\"resourceVersion\":\"9\"},\"data\":{\"ca.crt\":\"%s\","
                 "\"tls.crt\":\"%s\",\"tls.key\":\"%s\"}}",
                 c, crt, key) > 0);
    free(c), free(crt), free(key);
    return text;
}

/* Not even a CA is written. */
TEST(certificates_from_an_administrator_are_used_unchanged)
{
    const int64_t now_s = dc_clock_wall_ms() / 1000;
    struct dc_key_pair ca = {0}, leaf = {0};
    struct dc_err err = {0};
    struct begun b;

    assert_int_equal(dc_ca_make(now_s, 9 * DAY, &ca, &err), 0);
    assert_int_equal(dc_ca_issue(&ca, &(struct dc_leaf_spec){"theirs", false, DAY, NULL}, now_s,
                                 &leaf, &err),
                     0);
    char *text = secret_text(&ca, &leaf);
    const struct t_reply script[] = {MISSING,
                                     {.body = text, .len = strlen(text)},
                                     {.body = text, .len = strlen(text)},
                                     MISSING,
                                     MISSING};
    begin(&b, script, DC_LEN(script));
    assert_true(kube_reaches(&b.kube, &b.settled, 1, 60000));
    assert_int_equal(t_server_requests(b.kube.server), 5);
    assert_null(dc_certs_get_public_ca(b.certs));
    assert_true(has_identity(&b));
    end(&b);
    free(text);
    dc_key_pair_done(&ca), dc_key_pair_done(&leaf);
}

/* The problem is reported. */
TEST(an_incomplete_secret_from_an_administrator_is_not_overwritten)
{
    static const struct t_reply half = {
        BODY("{\"metadata\":{\"resourceVersion\":\"9\"},\"data\":{\"ca.crt\":\"AAAA\"}}")};
    const struct t_reply script[] = {MISSING, half, half, MISSING, MISSING};
    struct begun b;

    begin(&b, script, DC_LEN(script));
    assert_true(kube_reaches(&b.kube, &b.settled, 1, 60000));
    assert_int_equal(t_server_requests(b.kube.server), 5);
    assert_false(has_identity(&b));
    end(&b);
}

TEST(stopping_during_a_request_is_safe)
{
    static const struct t_reply script[] = {{.stall = true, BODY("{}")}};
    const unsigned never = 0;
    struct begun b;

    begin(&b, script, DC_LEN(script));
    (void)kube_reaches(&b.kube, &never, 1, 50);
    end(&b);
}
