// SPDX-License-Identifier: Apache-2.0
/* CAs and their certificates, checked with openssl(1). */
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "lib/test.h"
#include "runtime/certs/ca.h"
#include "unit/runtime/ca_fixture.h"

#define NOW 1800000000
#define DAY 86400

static struct dc_key_pair authority(uint64_t life_s)
{
    struct dc_key_pair ca = {0};
    struct dc_err err = {0};

    assert_int_equal(dc_ca_make(NOW, life_s, &ca, &err), 0);
    return ca;
}

static struct dc_key_pair leaf(const struct dc_key_pair *ca, const char *name, bool server,
                               uint64_t life_s)
{
    const struct dc_leaf_spec spec = {name, server, life_s, NULL};
    struct dc_key_pair p = {0};
    struct dc_err err = {0};

    assert_int_equal(dc_ca_issue(ca, &spec, NOW, &p, &err), 0);
    return p;
}

TEST(a_certificate_verifies_only_for_its_role_lifetime_and_ca)
{
    struct dc_key_pair ca = authority(100 * DAY), other = authority(100 * DAY);
    struct dc_key_pair node = leaf(&ca, "decant-node", true, DAY);
    struct dc_key_pair controller = leaf(&ca, "decant-controller", false, DAY);
    const struct {
        const char *name;
        const char *bundle, *crt;
        enum ca_role role;
        int64_t at_s;
        bool want;
    } rows[] = {
        {"a server certificate", ca.crt, node.crt, CA_SERVER, NOW, true},
        {"a client certificate", ca.crt, controller.crt, CA_CLIENT, NOW, true},
        {"a server certificate as a client", ca.crt, node.crt, CA_CLIENT, NOW, false},
        {"a client certificate as a server", ca.crt, controller.crt, CA_SERVER, NOW, false},
        {"another CA", other.crt, node.crt, CA_SERVER, NOW, false},
        {"a peer's clock may be five minutes behind", ca.crt, node.crt, CA_SERVER, NOW - 299,
         true},
        {"a clock that is further behind", ca.crt, node.crt, CA_SERVER, NOW - 301, false},
        {"just before it expires", ca.crt, node.crt, CA_SERVER, NOW + DAY - 1, true},
        {"expired", ca.crt, node.crt, CA_SERVER, NOW + DAY + 1, false},
        {"the certificate as its own CA", node.crt, node.crt, CA_SERVER, NOW, false},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++)
        if (ca_openssl_verifies(rows[i].bundle, rows[i].crt, rows[i].role, rows[i].at_s) !=
                rows[i].want ||
            ca_verified(rows[i].bundle, rows[i].crt, rows[i].role, rows[i].at_s) !=
                rows[i].want)
            fail_msg("%s: expected %d", rows[i].name, rows[i].want);
    dc_key_pair_done(&ca), dc_key_pair_done(&other), dc_key_pair_done(&node),
        dc_key_pair_done(&controller);
}

TEST(a_leaf_certificate_cannot_sign_others)
{
    const struct dc_leaf_spec spec = {"decant-node", true, DAY, NULL};
    struct dc_key_pair ca = authority(100 * DAY), node = leaf(&ca, "decant-node", true, DAY), p;
    struct dc_err err = {0};

    assert_int_equal(dc_ca_issue(&node, &spec, NOW, &p, &err), -1);
    assert_int_equal(err.kind, DC_BAD_INPUT);
    dc_key_pair_done(&ca), dc_key_pair_done(&node);
}

TEST(a_certificate_is_inspected_and_never_outlives_its_ca)
{
    struct dc_key_pair ca = authority(100 * DAY);
    struct dc_key_pair node = leaf(&ca, "decant-node", true, 101 * DAY);
    struct dc_key_pair short_one = leaf(&ca, "decant-controller", false, 60);
    struct dc_cert_facts f;

    assert_true(dc_cert_inspect(ca.crt, ca.key, &f));
    assert_true(f.is_ca && !f.server && !f.client);
    assert_memory_equal(f.name, "decant-ca-", 10);
    assert_int_equal(f.from_s, NOW - 300);
    assert_int_equal(f.until_s, NOW + 100 * DAY);
    assert_true(dc_cert_inspect(node.crt, node.key, &f));
    assert_true(!f.is_ca && f.server && !f.client);
    assert_string_equal(f.name, "decant-node");
    assert_int_equal(f.until_s, NOW + 100 * DAY); /* Capped at the CA's lifetime. */
    assert_true(dc_cert_inspect(short_one.crt, NULL, &f));
    assert_true(f.client && !f.server);
    assert_int_equal(f.from_s, NOW - 6);
    assert_int_equal(f.until_s, NOW + 60);

    assert_true(dc_ca_has_signed(ca.crt, node.crt));
    assert_true(dc_ca_has_signed(ca.crt, ca.crt));
    assert_false(dc_ca_has_signed(node.crt, ca.crt));
    assert_false(dc_ca_has_signed(ca.crt, "no certificate"));
    assert_false(dc_ca_has_signed(NULL, node.crt));
    dc_key_pair_done(&ca), dc_key_pair_done(&node), dc_key_pair_done(&short_one);
}

/* Two CAs with one name would be confused in a bundle. */
TEST(two_cas_get_different_names)
{
    struct dc_key_pair a = authority(DAY), b = authority(DAY);
    struct dc_cert_facts fa, fb;

    assert_true(dc_cert_inspect(a.crt, a.key, &fa) && dc_cert_inspect(b.crt, b.key, &fb));
    assert_string_not_equal(fa.name, fb.name);
    assert_string_not_equal(a.key, b.key);
    dc_key_pair_done(&a), dc_key_pair_done(&b);
}

/* An encrypted key must not cause a passphrase prompt. */
#define ENCRYPTED                                                      \
    "-----BEGIN EC PRIVATE KEY-----\nProc-Type: 4,ENCRYPTED\n"         \
    "DEK-Info: AES-128-CBC,00000000000000000000000000000000\n\nAAAA\n" \
    "-----END EC PRIVATE KEY-----\n"

TEST(an_incomplete_or_expired_ca_issues_nothing)
{
    const struct dc_leaf_spec spec = {"decant-node", true, DAY, NULL};
    struct dc_key_pair ca = authority(DAY), other = authority(DAY);
    const struct {
        struct dc_key_pair ca;
        int64_t now_s;
    } rows[] = {
        {{NULL, NULL}, NOW},
        {{ca.crt, NULL}, NOW},
        {{ca.crt, other.key}, NOW},
        {{ca.crt, (char[]){""}}, NOW},
        {{ca.crt, (char[]){ENCRYPTED}}, NOW},
        {{ca.crt, ca.crt}, NOW},
        {{ca.crt, ca.key}, NOW + DAY},
    };
    struct dc_cert_facts f = {.until_s = 7};

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct dc_key_pair p = {0};
        struct dc_err err = {0};

        assert_int_equal(dc_ca_issue(&rows[i].ca, &spec, rows[i].now_s, &p, &err), -1);
        assert_int_equal(err.kind, DC_BAD_INPUT);
        assert_null(p.crt);
    }
    assert_false(dc_cert_inspect(ca.crt, other.key, &f));
    assert_false(dc_cert_inspect(NULL, NULL, &f));
    assert_int_equal(f.until_s, 7);
    dc_key_pair_done(&ca), dc_key_pair_done(&other);
}
