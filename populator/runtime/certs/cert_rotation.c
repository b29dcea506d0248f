// SPDX-License-Identifier: Apache-2.0
/* runtime/certs/cert_rotation.c - chooses and applies the steps of certificate rotation. */
#include "runtime/certs/cert_rotation.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/system/required_memory.h"
#include "base/text/buf.h"
#include "base/time/duration.h"
#include "decant/cleanup.h"
#include "runtime/storage/bundle.h"

/*
 * kubelet normally updates a mounted Secret within about two minutes. This allows for slow
 * nodes.
 */
#define SETTLE_MAX_S 3600
/* How long agents may keep the generic name, whose key others hold, after it was replaced. */
#define RENAME_MAX_S 300
/* Tolerated clock skew between controllers. */
#define CLOCK_SKEW_S 300

/* Maximum lifetime: a hundred years. */
#define TIME_MAX_S (36500ull * 86400)
/* With a shorter lifetime, certificates would be renewed faster than agents can reload them. */
#define LIFE_MIN_S 12

/*
 * The common name and purpose of each certificate. rpc/creds.c checks clients for these names.
 * A controller of 0.6.0 gives the agents' certificate to all bundles, but first replaces one
 * whose common name is not the generic one.
 */
static const struct {
    const char *name;
    bool server;
} wanted[DC_LEAVES] = {
    [DC_LEAF_CONTROLLER] = {"decant-controller", false},
    [DC_LEAF_NODE] = {"decant-agent", true},
    [DC_LEAF_GATEWAY] = {"decant-gateway", false},
    [DC_LEAF_PUBLIC] = {"decant-upload", true},
    [DC_LEAF_METRICS] = {"decant-metrics", true},
};

static int parse_lifetime(const char *option, const char *text, uint64_t *ret_s,
                          struct dc_err *err)
{
    if (dc_duration_parse(text, ret_s) && *ret_s <= TIME_MAX_S)
        return 0;
    return dc_fail(err, DC_BAD_INPUT, 0,
                   "--%s %s: expected a duration of up to 36500d, such as 12h or 90d; units "
                   "are s, m, h, d",
                   option, text);
}

int dc_lifetimes_parse(const char *leaf, const char *ca, struct dc_lifetimes *ret,
                       struct dc_err *err)
{
    struct dc_lifetimes l;

    if (parse_lifetime("certificate-life", leaf, &l.leaf_s, err) != 0)
        return -1;
    l.ca_s = DC_MIN(10 * l.leaf_s, TIME_MAX_S);
    if (ca && parse_lifetime("authority-life", ca, &l.ca_s, err) != 0)
        return -1;
    if (l.leaf_s < LIFE_MIN_S)
        return dc_fail(err, DC_BAD_INPUT, 0, "--certificate-life %s: expected at least %ds",
                       leaf, LIFE_MIN_S);
    if (l.ca_s < 4 * l.leaf_s)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "--authority-life: expected at least four times --certificate-life");
    *ret = l;
    return 0;
}

void dc_rotation_done(struct dc_rotation *r)
{
    dc_key_pair_done(&r->ca.now);
    dc_key_pair_done(&r->ca.next);
    free(r->ca.previous);
    for (size_t i = 0; i < DC_LEAVES; i++) {
        dc_key_pair_done(&r->leaf[i].pair);
        free(r->leaf[i].bundle);
    }
    *r = (struct dc_rotation){0};
}

uint64_t dc_rotation_settle_s(const struct dc_lifetimes *lifetimes)
{
    return DC_MIN(lifetimes->leaf_s / 6, SETTLE_MAX_S);
}

const char *dc_rotation_name(enum dc_rotation_step step)
{
    static const char *const names[] = {
        [DC_ROTATION_REST] = "REST",
        [DC_ROTATION_STUCK] = "STUCK",
        [DC_ROTATION_MAKE] = "MAKE",
        [DC_ROTATION_ANNOUNCE] = "ANNOUNCE",
        [DC_ROTATION_SWITCH] = "SWITCH",
        [DC_ROTATION_RETIRE] = "RETIRE",
        [DC_ROTATION_LEAF_CONTROLLER] = "LEAF_CONTROLLER",
        [DC_ROTATION_LEAF_NODE] = "LEAF_NODE",
        [DC_ROTATION_LEAF_GATEWAY] = "LEAF_GATEWAY",
        [DC_ROTATION_LEAF_PUBLIC] = "LEAF_PUBLIC",
        [DC_ROTATION_LEAF_METRICS] = "LEAF_METRICS",
    };
    return names[step];
}

/*
 * Return when to renew a certificate: after two thirds of its lifetime, or immediately if it
 * would outlast the configured lifetime.
 */
static int64_t get_renewal_time_s(const struct dc_cert_facts *f, uint64_t life_s, int64_t now_s)
{
    if (f->until_s > now_s + (int64_t)life_s + CLOCK_SKEW_S)
        return now_s;
    return f->until_s - (f->until_s - f->from_s) / 3;
}

static bool is_usable_ca(const struct dc_key_pair *ca, int64_t now_s, struct dc_cert_facts *ret)
{
    return ca->crt && ca->key && dc_cert_inspect(ca->crt, ca->key, ret) && ret->is_ca &&
           ret->from_s <= now_s + CLOCK_SKEW_S && ret->until_s > now_s;
}

char *dc_rotation_bundle(const struct dc_rotation *r)
{
    const char *const parts[] = {r->ca.now.crt, r->ca.next.crt, r->ca.previous};
    struct dc_buf all = DC_BUF(256u << 10);

    for (size_t i = 0; i < DC_LEN(parts); i++)
        if (parts[i])
            (void)dc_buf_adds(&all, parts[i]); /* dc_buf_steal() reports a failure. */
    return dc_buf_steal(&all);
}

/* Return the subject alternative names that a leaf needs, or NULL for its common name. */
static const char *get_names(const struct dc_rotation *r, enum dc_leaf i)
{
    if (i == DC_LEAF_NODE)
        return r->bundle_names ? r->bundle_names : "DNS:" DC_OWN_AGENT_NAME;
    return i == DC_LEAF_PUBLIC ? r->public_names : NULL;
}

/* Return when a leaf certificate must be reissued, or 0 for immediately. */
static int64_t get_leaf_renewal_time_s(const struct dc_rotation *r, enum dc_leaf i,
                                       const struct dc_lifetimes *lifetimes,
                                       const struct dc_cert_facts *ca, int64_t now_s)
{
    dc_autofree char *bundle = dc_rotation_bundle(r);
    const char *has = r->leaf[i].bundle;
    const struct dc_key_pair *pair = &r->leaf[i].pair;
    struct dc_cert_facts f;

    if (r->leaf[i].owner == DC_OWNER_NOBODY || !pair->key ||
        !dc_cert_inspect(pair->crt, pair->key, &f) ||
        !dc_ca_has_signed(r->ca.now.crt, pair->crt))
        return 0;
    if (strcmp(f.name, wanted[i].name) != 0 || !(wanted[i].server ? f.server : f.client) ||
        !has || !bundle || strcmp(has, bundle) != 0)
        return 0;
    if (get_names(r, i) && !dc_cert_has_names(pair->crt, get_names(r, i)))
        return 0;
    /*
     * Without a plausible write time we cannot tell when the Secret has propagated, so write it
     * again.
     */
    if (r->leaf[i].written_s <= 0 || r->leaf[i].written_s > now_s + CLOCK_SKEW_S)
        return 0;
    /* Renewing is pointless if the certificate already lasts as long as the CA. */
    if (f.until_s >= ca->until_s && f.until_s > now_s)
        return f.until_s;
    return get_renewal_time_s(&f, lifetimes->leaf_s, now_s);
}

/* Return the time by which all current leaf certificates have propagated. */
static int64_t get_propagation_time_s(const struct dc_rotation *r,
                                      const struct dc_lifetimes *lifetimes)
{
    int64_t latest = 0;

    for (size_t i = 0; i < DC_LEAVES; i++)
        if (r->leaf[i].owner == DC_OWNER_US)
            latest = DC_MAX(latest, r->leaf[i].written_s);
    return latest + (int64_t)dc_rotation_settle_s(lifetimes);
}

/*
 * Return the CA's next rotation step and its due time, assuming that all leaves are up to date.
 */
static enum dc_rotation_step choose_ca_step(const struct dc_rotation *r,
                                            const struct dc_lifetimes *lifetimes,
                                            const struct dc_cert_facts *ca, int64_t now_s,
                                            int64_t *ret_at_s)
{
    int64_t settled = get_propagation_time_s(r, lifetimes);
    struct dc_cert_facts next;

    if (r->ca.owner != DC_OWNER_US) {
        *ret_at_s = INT64_MAX;
        return DC_ROTATION_REST;
    }
    if (r->ca.previous) {
        *ret_at_s = settled;
        return DC_ROTATION_RETIRE;
    }
    if (r->ca.next.crt) {
        bool good = is_usable_ca(&r->ca.next, now_s, &next);

        *ret_at_s = good ? settled : now_s;
        return good ? DC_ROTATION_SWITCH : DC_ROTATION_ANNOUNCE;
    }
    *ret_at_s = get_renewal_time_s(ca, lifetimes->ca_s, now_s);
    return DC_ROTATION_ANNOUNCE;
}

static bool must_issue_leaf(const struct dc_rotation *r, enum dc_leaf i)
{
    return r->leaf[i].owner != DC_OWNER_OTHER &&
           (i != DC_LEAF_METRICS || r->needs_metrics_leaf);
}

/*
 * If an administrator supplies the controller's and the agents' certificates, no CA is created
 * or rotated. An existing one still issues the certificate for the metrics.
 */
static enum dc_rotation_step choose_step_with_supplied_leaves(
    const struct dc_rotation *r, const struct dc_lifetimes *lifetimes, int64_t now_s,
    int64_t *ret_due_s)
{
    struct dc_cert_facts ca;
    int64_t at = INT64_MAX;

    if (must_issue_leaf(r, DC_LEAF_METRICS) && is_usable_ca(&r->ca.now, now_s, &ca))
        at = get_leaf_renewal_time_s(r, DC_LEAF_METRICS, lifetimes, &ca, now_s);
    if (at <= now_s)
        return DC_ROTATION_LEAF_METRICS;
    *ret_due_s = at;
    return DC_ROTATION_REST;
}

enum dc_rotation_step dc_rotation_next(const struct dc_rotation *r,
                                       const struct dc_lifetimes *lifetimes, int64_t now_s,
                                       int64_t *ret_due_s)
{
    static const enum dc_rotation_step leaf_steps[DC_LEAVES] = {
        DC_ROTATION_LEAF_CONTROLLER, DC_ROTATION_LEAF_NODE, DC_ROTATION_LEAF_GATEWAY,
        DC_ROTATION_LEAF_PUBLIC, DC_ROTATION_LEAF_METRICS};
    struct dc_cert_facts ca;
    int64_t due = INT64_MAX, at;

    if (r->leaf[DC_LEAF_CONTROLLER].owner == DC_OWNER_OTHER &&
        r->leaf[DC_LEAF_NODE].owner == DC_OWNER_OTHER)
        return choose_step_with_supplied_leaves(r, lifetimes, now_s, ret_due_s);
    if (!is_usable_ca(&r->ca.now, now_s, &ca)) {
        if (r->ca.owner == DC_OWNER_OTHER)
            return DC_ROTATION_STUCK;
        /* Prefer the next CA, which some peers already trust, to a new one. */
        return is_usable_ca(&r->ca.next, now_s, &ca) ? DC_ROTATION_SWITCH : DC_ROTATION_MAKE;
    }
    for (size_t i = 0; i < DC_LEAVES; i++) {
        if (!must_issue_leaf(r, (enum dc_leaf)i))
            continue;
        at = get_leaf_renewal_time_s(r, (enum dc_leaf)i, lifetimes, &ca, now_s);
        if (at <= now_s)
            return leaf_steps[i];
        due = DC_MIN(due, at);
    }
    enum dc_rotation_step step = choose_ca_step(r, lifetimes, &ca, now_s, &at);
    if (step != DC_ROTATION_REST && at <= now_s)
        return step;
    *ret_due_s = DC_MIN(due, at);
    return DC_ROTATION_REST;
}

enum dc_rotation_step dc_rotation_next_for_bundle(const struct dc_rotation *r,
                                                  const struct dc_lifetimes *lifetimes,
                                                  int64_t now_s)
{
    struct dc_cert_facts ca;

    if (!must_issue_leaf(r, DC_LEAF_NODE))
        return DC_ROTATION_REST;
    if (!is_usable_ca(&r->ca.now, now_s, &ca))
        return DC_ROTATION_STUCK;
    return get_leaf_renewal_time_s(r, DC_LEAF_NODE, lifetimes, &ca, now_s) <= now_s
               ? DC_ROTATION_LEAF_NODE
               : DC_ROTATION_REST;
}

/* --- The generic name of agents --- */

static int64_t get_rename_end_s(int64_t renamed_s, const struct dc_lifetimes *lifetimes)
{
    return renamed_s + (int64_t)DC_MIN(dc_rotation_settle_s(lifetimes), RENAME_MAX_S);
}

int64_t dc_rotation_generic_name_until_s(const struct dc_rotation *r, const char *name,
                                         const struct dc_lifetimes *lifetimes)
{
    const char *crt = r->leaf[DC_LEAF_NODE].pair.crt;
    char wanted_name[sizeof "DNS:" + DC_AGENT_NAME_SIZE];

    (void)snprintf(wanted_name, sizeof wanted_name, "DNS:%s", name);
    if (crt && !dc_cert_has_names(crt, wanted_name))
        return INT64_MAX;
    return get_rename_end_s(r->leaf[DC_LEAF_NODE].renamed_s, lifetimes);
}

static bool has_generic_common_name(const char *crt)
{
    struct dc_cert_facts f;

    return dc_cert_inspect(crt, NULL, &f) && strcmp(f.name, DC_GENERIC_AGENT_NAME) == 0;
}

/* --- Applying a step --- */

/*
 * Create a CA in place of a missing or unusable one. The old certificate stays in the trust
 * bundle if it is still valid.
 */
static int create_ca(struct dc_rotation *r, const struct dc_lifetimes *lifetimes, int64_t now_s,
                     struct dc_err *err)
{
    struct dc_key_pair fresh = {0};
    struct dc_cert_facts f;

    if (dc_ca_make(now_s, lifetimes->ca_s, &fresh, err) != 0)
        return -1;
    bool keep = dc_cert_inspect(r->ca.now.crt, NULL, &f) && f.is_ca && f.until_s > now_s;
    free(r->ca.previous);
    r->ca.previous = keep ? dc_steal(r->ca.now.crt) : NULL;
    dc_key_pair_done(&r->ca.now);
    dc_key_pair_done(&r->ca.next);
    r->ca.now = fresh;
    r->ca.owner = DC_OWNER_US;
    return 0;
}

static int add_next_ca(struct dc_rotation *r, const struct dc_lifetimes *lifetimes,
                       int64_t now_s, struct dc_err *err)
{
    struct dc_key_pair fresh = {0};

    if (dc_ca_make(now_s, lifetimes->ca_s, &fresh, err) != 0)
        return -1;
    dc_key_pair_done(&r->ca.next);
    r->ca.next = fresh;
    return 0;
}

static void switch_to_next_ca(struct dc_rotation *r)
{
    free(r->ca.previous);
    r->ca.previous = dc_steal(r->ca.now.crt);
    dc_key_pair_done(&r->ca.now); /* Destroy the old CA's key. */
    r->ca.now = r->ca.next;
    r->ca.next = (struct dc_key_pair){0};
}

static int issue_leaf(struct dc_rotation *r, enum dc_leaf i,
                      const struct dc_lifetimes *lifetimes, int64_t now_s, struct dc_err *err)
{
    const int64_t renamed_s = i == DC_LEAF_NODE && has_generic_common_name(r->leaf[i].pair.crt)
                                  ? now_s
                                  : r->leaf[i].renamed_s;
    /* The gateway's --agent finds Decant's own agents by DNS, and expects the generic name. */
    const bool adds_generic_name =
        i == DC_LEAF_NODE &&
        (!r->bundle_names || now_s < get_rename_end_s(renamed_s, lifetimes));
    dc_autofree char *names =
        adds_generic_name ? dc_xasprintf("%s,DNS:" DC_GENERIC_AGENT_NAME, get_names(r, i))
                          : NULL;
    const struct dc_leaf_spec spec = {wanted[i].name, wanted[i].server, lifetimes->leaf_s,
                                      names ? names : get_names(r, i)};
    dc_autofree char *bundle = dc_rotation_bundle(r);
    struct dc_key_pair fresh = {0};

    if (!bundle)
        return dc_fail(err, DC_BAD_INPUT, 0, "the CA certificates are too large");
    if (dc_ca_issue(&r->ca.now, &spec, now_s, &fresh, err) != 0)
        return dc_wrap(err, "certificate of %s", spec.name);
    dc_key_pair_done(&r->leaf[i].pair);
    free(r->leaf[i].bundle);
    r->leaf[i].pair = fresh;
    r->leaf[i].bundle = dc_steal(bundle);
    r->leaf[i].written_s = now_s;
    r->leaf[i].renamed_s = renamed_s;
    r->leaf[i].owner = DC_OWNER_US;
    return 0;
}

int dc_rotation_apply_step(struct dc_rotation *r, enum dc_rotation_step step,
                           const struct dc_lifetimes *lifetimes, int64_t now_s,
                           struct dc_err *err)
{
    switch (step) {
    case DC_ROTATION_REST:
        return 0;
    case DC_ROTATION_STUCK:
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "it was not created by Decant and has no valid CA certificate and key "
                       "in tls.crt and tls.key: fix it, or delete it");
    case DC_ROTATION_MAKE:
        return create_ca(r, lifetimes, now_s, err);
    case DC_ROTATION_ANNOUNCE:
        return add_next_ca(r, lifetimes, now_s, err);
    case DC_ROTATION_SWITCH:
        switch_to_next_ca(r);
        return 0;
    case DC_ROTATION_RETIRE:
        free(r->ca.previous);
        r->ca.previous = NULL;
        return 0;
    case DC_ROTATION_LEAF_CONTROLLER:
        return issue_leaf(r, DC_LEAF_CONTROLLER, lifetimes, now_s, err);
    case DC_ROTATION_LEAF_NODE:
        return issue_leaf(r, DC_LEAF_NODE, lifetimes, now_s, err);
    case DC_ROTATION_LEAF_GATEWAY:
        return issue_leaf(r, DC_LEAF_GATEWAY, lifetimes, now_s, err);
    case DC_ROTATION_LEAF_PUBLIC:
        return issue_leaf(r, DC_LEAF_PUBLIC, lifetimes, now_s, err);
    case DC_ROTATION_LEAF_METRICS:
        return issue_leaf(r, DC_LEAF_METRICS, lifetimes, now_s, err);
    }
    return dc_fail(err, DC_INTERNAL, 0, "step %d", (int)step);
}
