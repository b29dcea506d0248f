// SPDX-License-Identifier: Apache-2.0
/*
 * Simulates certificate rotation over time. Peers that lag by less than the settling time
 * always trust each other, whatever step was interrupted.
 */
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "lib/test.h"
#include "runtime/certs/cert_rotation.h"
#include "unit/runtime/ca_fixture.h"

#define START 1800000000
#define DAY   86400

static const struct dc_lifetimes lives = {90 * DAY, 900 * DAY};

static enum dc_rotation_step step_at(const struct dc_rotation *r, int64_t now_s)
{
    int64_t due = 0;
    enum dc_rotation_step step = dc_rotation_next(r, &lives, now_s, &due);

    if (step == DC_ROTATION_REST)
        assert_true(due > now_s);
    return step;
}

static void must_do(struct dc_rotation *r, enum dc_rotation_step step, int64_t now_s)
{
    struct dc_err err = {0};

    if (dc_rotation_apply_step(r, step, &lives, now_s, &err) != 0)
        fail_msg("%s: %s", dc_rotation_name(step), err.msg);
}

/* Performs all steps that are due, and returns them in *ret_steps as a bit mask. */
static void run(struct dc_rotation *r, int64_t now_s, unsigned *ret_steps)
{
    enum dc_rotation_step step;
    unsigned steps = 0;

    for (int i = 0; (step = step_at(r, now_s)) != DC_ROTATION_REST; i++) {
        assert_true(i < 10);
        must_do(r, step, now_s);
        steps |= 1u << step;
    }
    if (ret_steps)
        *ret_steps = steps;
}

#define BIT(step) (1u << DC_ROTATION_##step)

TEST(the_first_run_creates_the_ca_and_all_certificates)
{
    struct dc_rotation r = {0};
    unsigned steps;

    run(&r, START, &steps);
    assert_int_equal(steps, BIT(MAKE) | BIT(LEAF_CONTROLLER) | BIT(LEAF_NODE) |
                                BIT(LEAF_GATEWAY) | BIT(LEAF_PUBLIC));
    assert_true(ca_verified(r.leaf[DC_LEAF_CONTROLLER].bundle, r.leaf[DC_LEAF_NODE].pair.crt,
                            CA_SERVER, START));
    assert_true(ca_verified(r.leaf[DC_LEAF_NODE].bundle, r.leaf[DC_LEAF_CONTROLLER].pair.crt,
                            CA_CLIENT, START));
    assert_null(r.ca.next.crt);
    assert_null(r.ca.previous);
    dc_rotation_done(&r);
}

TEST(certificates_are_renewed_after_two_thirds_of_their_lifetime)
{
    struct dc_rotation r = {0};
    unsigned steps;

    run(&r, START, NULL);
    char *before = strdup(r.leaf[DC_LEAF_NODE].pair.crt);
    assert_int_equal(step_at(&r, START + 60 * DAY - 3600), DC_ROTATION_REST);
    run(&r, START + 60 * DAY, &steps);
    assert_int_equal(steps, BIT(LEAF_CONTROLLER) | BIT(LEAF_NODE) | BIT(LEAF_GATEWAY) |
                                BIT(LEAF_PUBLIC));
    assert_string_not_equal(before, r.leaf[DC_LEAF_NODE].pair.crt);
    free(before);
    dc_rotation_done(&r);
}

/* --- What peers have seen --- */

struct version {
    int64_t from_s; /* visible since */
    char *bundle[DC_LEAVES], *crt[DC_LEAVES];
};
#define VERSIONS 96

static void remember(struct version *v, size_t *n, const struct dc_rotation *r, int64_t now_s)
{
    assert_true(*n < VERSIONS);
    struct version *next = &v[(*n)++];

    next->from_s = now_s;
    for (size_t i = 0; i < DC_LEAVES; i++) {
        next->bundle[i] = strdup(r->leaf[i].bundle);
        next->crt[i] = strdup(r->leaf[i].pair.crt);
    }
}

/* Returns the oldest version that a peer may still use at now_s. */
static size_t oldest_used(const struct version *v, size_t n, int64_t now_s)
{
    int64_t since = now_s - (int64_t)dc_rotation_settle_s(&lives) + 1;
    size_t i = n - 1;

    while (i > 0 && v[i].from_s > since)
        i--;
    return i;
}

static void trusts(const struct version *v, size_t controller, size_t agent, int64_t now_s)
{
    /* A scraper's copy of the bundle lags like an agent's. */
    assert_true(ca_verified(v[agent].bundle[DC_LEAF_METRICS],
                            v[controller].crt[DC_LEAF_METRICS], CA_METRICS_SERVER, now_s));
    if (!ca_verified(v[controller].bundle[DC_LEAF_CONTROLLER], v[agent].crt[DC_LEAF_NODE],
                     CA_SERVER, now_s))
        fail_msg("at %+ld: the controller of version %zu refuses the agent of %zu",
                 (long)(now_s - START), controller, agent);
    if (!ca_verified(v[agent].bundle[DC_LEAF_NODE], v[controller].crt[DC_LEAF_CONTROLLER],
                     CA_CLIENT, now_s))
        fail_msg("at %+ld: the agent of version %zu refuses the controller of %zu",
                 (long)(now_s - START), agent, controller);
}

/* Compares the newest version with each one in use. The older pairs were checked earlier. */
static void all_trust_all(const struct version *v, size_t n, int64_t now_s)
{
    for (size_t i = oldest_used(v, n, now_s); i < n; i++) {
        trusts(v, n - 1, i, now_s);
        trusts(v, i, n - 1, now_s);
    }
}

static void forget(struct version *v, size_t n)
{
    for (size_t k = 0; k < n; k++)
        for (size_t i = 0; i < DC_LEAVES; i++) {
            free(v[k].bundle[i]);
            free(v[k].crt[i]);
        }
}

/*
 * Each check performs one step and then restarts the controller, so only the Secrets carry
 * state. The intervals between checks are random.
 */
static void through_the_years(uint32_t seed)
{
    struct version v[VERSIONS] = {0};
    struct dc_rotation r = {.needs_metrics_leaf = true};
    unsigned seen = 0;
    size_t n = 0, authorities = 0;
    int64_t now = START, due = 0;

    run(&r, now, NULL);
    remember(v, &n, &r, now);
    while (now < START + 800 * DAY) {
        enum dc_rotation_step step = dc_rotation_next(&r, &lives, now, &due);

        seed = seed * 1664525 + 1013904223; /* Numerical Recipes */
        int64_t pause_s = (seed >> 16) % 4 ? (seed >> 20) % 3600 + 1 : 1;
        if (step == DC_ROTATION_REST) {
            now = DC_MAX(due, now + pause_s);
            continue;
        }
        must_do(&r, step, now);
        seen |= 1u << step;
        authorities += step == DC_ROTATION_SWITCH;
        if (step >= DC_ROTATION_LEAF_CONTROLLER)
            remember(v, &n, &r, now);
        all_trust_all(v, n, now);
        now += pause_s;
    }
    assert_int_equal(seen, BIT(ANNOUNCE) | BIT(SWITCH) | BIT(RETIRE) | BIT(LEAF_CONTROLLER) |
                               BIT(LEAF_NODE) | BIT(LEAF_GATEWAY) | BIT(LEAF_PUBLIC) |
                               BIT(LEAF_METRICS));
    assert_int_equal(authorities, 1);
    forget(v, n);
    dc_rotation_done(&r);
}

/* EVERY_WAY in the environment adds more seeds. Each takes seconds under a sanitizer. */
TEST(peers_trust_each_other_throughout_a_ca_rotation)
{
    uint32_t seeds = getenv("EVERY_WAY") ? 4 : 1;

    for (uint32_t seed = 1; seed <= seeds; seed++)
        through_the_years(seed);
}

/* --- What else may be found --- */

static void broken_ca_key(struct dc_rotation *r)
{
    r->ca.now.key[40] ^= 1;
}
static void no_ca(struct dc_rotation *r)
{
    dc_key_pair_done(&r->ca.now);
    r->ca.owner = DC_OWNER_NOBODY;
}
static void no_node(struct dc_rotation *r)
{
    dc_key_pair_done(&r->leaf[DC_LEAF_NODE].pair);
    r->leaf[DC_LEAF_NODE].owner = DC_OWNER_NOBODY;
}
static void swapped(struct dc_rotation *r)
{
    struct dc_key_pair p = r->leaf[DC_LEAF_NODE].pair;

    r->leaf[DC_LEAF_NODE].pair = r->leaf[DC_LEAF_CONTROLLER].pair;
    r->leaf[DC_LEAF_CONTROLLER].pair = p;
}
static void other_key(struct dc_rotation *r)
{
    char *key = r->leaf[DC_LEAF_NODE].pair.key;

    r->leaf[DC_LEAF_NODE].pair.key = r->leaf[DC_LEAF_CONTROLLER].pair.key;
    r->leaf[DC_LEAF_CONTROLLER].pair.key = key;
}
static void cut_bundle(struct dc_rotation *r)
{
    r->leaf[DC_LEAF_CONTROLLER].bundle[0] = '\0';
}
static void from_the_future(struct dc_rotation *r)
{
    r->leaf[DC_LEAF_NODE].written_s += 100 * DAY;
}
static void ca_from_the_future(struct dc_rotation *r)
{
    struct dc_err err = {0};

    assert_int_equal(dc_rotation_apply_step(r, DC_ROTATION_MAKE, &lives, START + DAY, &err), 0);
}
static void broken_next(struct dc_rotation *r)
{
    struct dc_err err = {0};

    assert_int_equal(dc_rotation_apply_step(r, DC_ROTATION_ANNOUNCE, &lives, START, &err), 0);
    free(r->ca.next.key);
    r->ca.next.key = NULL;
}
static void only_next(struct dc_rotation *r)
{
    struct dc_err err = {0};

    assert_int_equal(dc_rotation_apply_step(r, DC_ROTATION_ANNOUNCE, &lives, START, &err), 0);
    broken_ca_key(r);
}
static void foreign_ca(struct dc_rotation *r)
{
    r->ca.owner = DC_OWNER_OTHER;
}
static void foreign_broken_ca(struct dc_rotation *r)
{
    broken_ca_key(r);
    foreign_ca(r);
}
static void foreign_leaf(struct dc_rotation *r)
{
    no_node(r);
    r->leaf[DC_LEAF_NODE].owner = DC_OWNER_OTHER;
}
static void foreign_leaves(struct dc_rotation *r)
{
    foreign_leaf(r);
    no_ca(r);
    dc_key_pair_done(&r->leaf[DC_LEAF_CONTROLLER].pair);
    r->leaf[DC_LEAF_CONTROLLER].owner = DC_OWNER_OTHER;
}

TEST(each_state_of_the_secrets_leads_to_the_next_step)
{
    static const struct {
        void (*harm)(struct dc_rotation *r);
        enum dc_rotation_step want;
    } rows[] = {
        {broken_ca_key, DC_ROTATION_MAKE},
        {no_ca, DC_ROTATION_MAKE},
        {only_next, DC_ROTATION_SWITCH},
        {no_node, DC_ROTATION_LEAF_NODE},
        {swapped, DC_ROTATION_LEAF_CONTROLLER},
        {other_key, DC_ROTATION_LEAF_CONTROLLER},
        {cut_bundle, DC_ROTATION_LEAF_CONTROLLER},
        {from_the_future, DC_ROTATION_LEAF_NODE},
        {ca_from_the_future, DC_ROTATION_MAKE},
        {broken_next, DC_ROTATION_LEAF_CONTROLLER},
        {foreign_ca, DC_ROTATION_REST},
        {foreign_broken_ca, DC_ROTATION_STUCK},
        {foreign_leaf, DC_ROTATION_REST},
        {foreign_leaves, DC_ROTATION_REST},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct dc_rotation r = {0};
        struct dc_err err = {0};

        run(&r, START, NULL);
        rows[i].harm(&r);
        if (step_at(&r, START + 1) != rows[i].want)
            fail_msg("row %zu: %s", i, dc_rotation_name(step_at(&r, START + 1)));
        if (rows[i].want == DC_ROTATION_STUCK)
            assert_int_equal(dc_rotation_apply_step(&r, DC_ROTATION_STUCK, &lives, START, &err),
                             -1);
        else
            run(&r, START + 1, NULL);
        dc_rotation_done(&r);
    }
}

/* Its certificates are trusted until all peers have new ones. */
TEST(a_ca_whose_key_is_lost_stays_trusted_until_it_is_replaced)
{
    struct dc_rotation r = {0};

    run(&r, START, NULL);
    char *old_node = strdup(r.leaf[DC_LEAF_NODE].pair.crt);
    broken_ca_key(&r);
    run(&r, START + 10, NULL);
    assert_true(
        ca_verified(r.leaf[DC_LEAF_CONTROLLER].bundle, old_node, CA_SERVER, START + 11));
    run(&r, START + 10 + 3600, NULL);
    assert_false(
        ca_verified(r.leaf[DC_LEAF_CONTROLLER].bundle, old_node, CA_SERVER, START + 4000));
    free(old_node);
    dc_rotation_done(&r);
}

/* No controller ran for longer than the CA's lifetime. */
TEST(an_expired_ca_is_replaced_with_all_certificates)
{
    struct dc_rotation r = {0};
    unsigned steps;

    run(&r, START, NULL);
    run(&r, START + 1000 * DAY, &steps);
    assert_int_equal(steps, BIT(MAKE) | BIT(LEAF_CONTROLLER) | BIT(LEAF_NODE) |
                                BIT(LEAF_GATEWAY) | BIT(LEAF_PUBLIC));
    assert_null(r.ca.previous); /* it has expired */
    dc_rotation_done(&r);
}

TEST(an_expiring_external_ca_causes_no_renewal_loop)
{
    struct dc_rotation r = {0};
    unsigned steps;
    int64_t due;

    run(&r, START, NULL);
    r.ca.owner = DC_OWNER_OTHER;
    run(&r, START + 850 * DAY, &steps); /* cut to 50 days */
    assert_int_equal(steps, BIT(LEAF_CONTROLLER) | BIT(LEAF_NODE) | BIT(LEAF_GATEWAY) |
                                BIT(LEAF_PUBLIC));
    assert_int_equal(dc_rotation_next(&r, &lives, START + 890 * DAY, &due), DC_ROTATION_REST);
    assert_int_equal(due, START + 900 * DAY);
    assert_int_equal(step_at(&r, START + 900 * DAY), DC_ROTATION_STUCK);
    dc_rotation_done(&r);
}

TEST(shorter_lifetimes_take_effect_immediately)
{
    static const struct dc_lifetimes short_lives = {DAY, 10 * DAY};
    struct dc_rotation r = {0};
    int64_t due;

    run(&r, START, NULL);
    assert_int_equal(dc_rotation_next(&r, &short_lives, START + 1, &due),
                     DC_ROTATION_LEAF_CONTROLLER);
    struct dc_err err = {0};
    assert_int_equal(
        dc_rotation_apply_step(&r, DC_ROTATION_LEAF_CONTROLLER, &short_lives, START + 1, &err),
        0);
    assert_int_equal(
        dc_rotation_apply_step(&r, DC_ROTATION_LEAF_NODE, &short_lives, START + 1, &err), 0);
    assert_int_equal(
        dc_rotation_apply_step(&r, DC_ROTATION_LEAF_GATEWAY, &short_lives, START + 1, &err), 0);
    assert_int_equal(
        dc_rotation_apply_step(&r, DC_ROTATION_LEAF_PUBLIC, &short_lives, START + 1, &err), 0);
    assert_int_equal(dc_rotation_next(&r, &short_lives, START + 1, &due), DC_ROTATION_ANNOUNCE);
    dc_rotation_done(&r);
}

/* It is renewed once. */
TEST(a_new_gateway_url_renews_only_the_public_certificate)
{
    struct dc_rotation r = {.public_names = "DNS:a.example,IP:10.0.0.1"};
    unsigned steps;

    run(&r, START, NULL);
    assert_true(
        dc_cert_has_names(r.leaf[DC_LEAF_PUBLIC].pair.crt, "IP:10.0.0.1,DNS:a.example"));
    assert_false(
        dc_cert_has_names(r.leaf[DC_LEAF_PUBLIC].pair.crt, "DNS:a.example,IP:10.0.0.2"));
    r.public_names = "DNS:a.example,DNS:b.example,IP:::1";
    run(&r, START + 1, &steps);
    assert_int_equal(steps, BIT(LEAF_PUBLIC));
    r.public_names = "DNS:b.example";
    assert_int_equal(step_at(&r, START + 2), DC_ROTATION_REST);
    dc_rotation_done(&r);
}

TEST(the_metrics_certificate_is_issued_beside_supplied_ones)
{
    struct dc_rotation r = {0};
    unsigned steps;

    r.leaf[DC_LEAF_CONTROLLER].owner = r.leaf[DC_LEAF_NODE].owner = DC_OWNER_OTHER;
    r.needs_metrics_leaf = true;
    assert_int_equal(step_at(&r, START), DC_ROTATION_REST);
    must_do(&r, DC_ROTATION_MAKE, START);
    r.ca.owner = DC_OWNER_OTHER;
    run(&r, START, &steps);
    assert_int_equal(steps, BIT(LEAF_METRICS));
    assert_true(dc_cert_has_names(r.leaf[DC_LEAF_METRICS].pair.crt, "DNS:decant-metrics"));
    assert_int_equal(step_at(&r, START + 61 * DAY), DC_ROTATION_LEAF_METRICS);
    r.leaf[DC_LEAF_METRICS].owner = DC_OWNER_OTHER;
    assert_int_equal(step_at(&r, START + 61 * DAY), DC_ROTATION_REST);
    dc_rotation_done(&r);
}

TEST(lifetime_options_are_parsed_or_rejected)
{
    static const struct {
        const char *leaf, *ca;
        uint64_t leaf_s, ca_s; /* 0: refused */
    } rows[] = {
        {"90d", NULL, 90 * DAY, 900 * DAY},
        {"12s", "48s", 12, 48},
        {"2m", "1h", 120, 3600},
        {"1h30m", "1d12h", 5400, 129600},
        {"36500d", NULL, 0, 0}, /* The CA would have to live even longer. */
        {"9000d", NULL, 9000LL * DAY, 36500LL * DAY},
        {"11s", NULL, 0, 0},
        {"1h", "3h", 0, 0},
        {"", NULL, 0, 0},
        {"90", NULL, 0, 0},
        {"1dd", NULL, 0, 0},
        {"-1d", NULL, 0, 0},
        {"0d", NULL, 0, 0},
        {"36501d", NULL, 0, 0},
        {"99999999999999999999d", NULL, 0, 0},
        {"1h", "x", 0, 0},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct dc_lifetimes l = {1, 1};
        struct dc_err err = {0};
        int rc = dc_lifetimes_parse(rows[i].leaf, rows[i].ca, &l, &err);

        assert_int_equal(rc, rows[i].leaf_s ? 0 : -1);
        assert_int_equal(l.leaf_s, rows[i].leaf_s ? rows[i].leaf_s : 1);
        assert_int_equal(l.ca_s, rows[i].leaf_s ? rows[i].ca_s : 1);
        assert_int_equal(err.kind, rows[i].leaf_s ? DC_OK : DC_BAD_INPUT);
    }
}
