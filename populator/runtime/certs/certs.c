// SPDX-License-Identifier: Apache-2.0
/* runtime/certs/certs.c - reads, writes and watches the certificate Secrets. */
#include "runtime/certs/certs.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/system/required_memory.h"
#include "base/text/secret_text.h"
#include "base/time/clock.h"
#include "decant/log.h"
#include "kube/transport.h"
#include "kube/watch.h"
#include "runtime/certs/cert_secrets.h"
#include "runtime/names.h"
#include "runtime/storage/bundle.h"

/* Polling interval while the Secrets cannot be watched. */
#define POLL_S 60
/*
 * Polling interval while the Secrets are watched. Certificates follow the wall clock, which may
 * jump, and timers do not.
 */
#define WATCHED_POLL_S 3600
/* Retry delay after a failure, such as an API server outage. */
#define RETRY_MS 5000

enum { CA, CONTROLLER, NODE, GATEWAY, PUBLIC, METRICS, SECRETS };

static const char *const names[SECRETS] = {DC_CA_SECRET,        "decant-controller-tls",
                                           DC_AGENT_SECRET,     "decant-gateway-tls",
                                           "decant-upload-tls", "decant-metrics-tls"};

struct dc_certs {
    struct dc_certs_spec spec;
    struct dc_loop_timer timer;
    struct dc_kube_call *call;
    struct dc_kube_watch *watch[SECRETS];
    bool outdated;              /* A Secret has changed since this round began. */
    unsigned at;                /* Index of the Secret that is being read or written. */
    enum dc_rotation_step step; /* The rotation step that is being written. */
    /* Each Secret as last seen, without its data; NULL if it is missing. */
    json_t *object[SECRETS];
    struct dc_rotation state; /* The Secrets' contents. Empty between rounds. */
    char used[64]; /* resourceVersion of the Secret from which the identity was loaded. */
    char *own_crt, *own_key; /* The controller's current certificate and key, or NULL. */
    char *public_ca;         /* The CA bundle of the gateway's public certificate. */
    /*
     * Properties of each certificate as last read. `until_s` is 0 if it is invalid or not read
     * yet.
     */
    struct dc_cert_facts facts[DC_LEAVES];
    int64_t generic_name_until_s; /* See dc_rotation_generic_name_until_s(). */
    bool settled;
    bool foreign_reported;
};

static int64_t now_s(void)
{
    return dc_clock_wall_ms() / 1000;
}

static void read_secrets(struct dc_certs *c);

/* Return how many of the Secrets, from the first one on, are maintained. */
static unsigned count_secrets(const struct dc_certs *c)
{
    return c->spec.serves_metrics ? SECRETS : METRICS;
}

static enum dc_leaf get_current_leaf(const struct dc_certs *c)
{
    return c->at == NODE      ? DC_LEAF_NODE
           : c->at == GATEWAY ? DC_LEAF_GATEWAY
           : c->at == PUBLIC  ? DC_LEAF_PUBLIC
           : c->at == METRICS ? DC_LEAF_METRICS
                              : DC_LEAF_CONTROLLER;
}

/* --- Finishing a round --- */

static void free_identity(struct dc_certs *c)
{
    dc_secret_free(&c->own_key);
    free(c->own_crt);
    c->own_crt = NULL;
}

static void copy_identity(struct dc_certs *c, const struct dc_key_pair *pair)
{
    free_identity(c);
    c->own_crt = dc_xstrdup(pair->crt);
    c->own_key = dc_xstrdup(pair->key);
}

bool dc_certs_get_identity(const struct dc_certs *c, const char **ret_crt, const char **ret_key)
{
    *ret_crt = c->own_crt;
    *ret_key = c->own_key;
    return c->own_crt && c->own_key;
}

static void load_identity(struct dc_certs *c)
{
    const char *bundle = c->state.leaf[DC_LEAF_CONTROLLER].bundle;
    const struct dc_key_pair *pair = &c->state.leaf[DC_LEAF_CONTROLLER].pair;
    const char *version =
        dc_json_text_or_empty(c->object[CONTROLLER], "metadata.resourceVersion");
    struct dc_err err = {0};

    if (!version[0] || strcmp(version, c->used) == 0)
        return;
    if (!bundle || !pair->crt || !pair->key) {
        (void)dc_fail(
            &err, DC_BAD_INPUT, 0,
            "Secret %s/%s was not created by Decant and lacks one of ca.crt, tls.crt, tls.key",
            c->spec.ns, names[CONTROLLER]);
    } else if (dc_rpc_identity_set(c->spec.identity, bundle, pair->crt, pair->key, &err) == 0) {
        copy_identity(c, pair);
        (void)snprintf(c->used, sizeof c->used, "%s", version);
    }
    if (err.kind != DC_OK)
        dc_log_err(DC_LOG_ERROR, "control", "this controller's certificate cannot be used",
                   &err, NULL);
}

/*
 * Warn if an administrator has supplied only one of the controller's and agents' certificates.
 * They are then unlikely to trust each other.
 */
static void warn_of_mixed_owners(struct dc_certs *c)
{
    bool one = (c->state.leaf[DC_LEAF_CONTROLLER].owner == DC_OWNER_OTHER) !=
               (c->state.leaf[DC_LEAF_NODE].owner == DC_OWNER_OTHER);

    if (one && !c->foreign_reported)
        dc_log(DC_LOG_WARN, "control",
               "only one of the controller's and the agents' certificates was supplied by an "
               "administrator; each Secret must contain the other's CA in ca.crt",
               {"ns", c->spec.ns}, {"controller", names[CONTROLLER]}, {"agents", names[NODE]});
    c->foreign_reported = one;
}

/*
 * Update the saved CA bundle of the gateway's public certificate. Keep the old one if its
 * Secret was not read.
 */
static void update_public_ca(struct dc_certs *c)
{
    const char *bundle = c->state.leaf[DC_LEAF_PUBLIC].bundle;
    bool ours = c->state.leaf[DC_LEAF_PUBLIC].owner == DC_OWNER_US;

    if (c->state.leaf[DC_LEAF_PUBLIC].owner == DC_OWNER_NOBODY)
        return;
    char *copy = ours && bundle ? dc_xstrdup(bundle) : NULL;
    free(c->public_ca);
    c->public_ca = copy;
    if (c->spec.on_public_ca)
        c->spec.on_public_ca(c->spec.arg, copy);
}

const char *dc_certs_get_public_ca(const struct dc_certs *c)
{
    return c->public_ca;
}

int64_t dc_certs_get_generic_name_end_s(const struct dc_certs *c)
{
    return c->generic_name_until_s;
}

static bool is_watched(const struct dc_certs *c)
{
    struct dc_kube_watch_stats stats;

    for (size_t i = 0; i < count_secrets(c); i++) {
        if (!c->watch[i])
            return false;
        dc_kube_watch_stats(c->watch[i], &stats);
        if (!stats.connected)
            return false;
    }
    return true;
}

static uint64_t get_poll_delay_ms(const struct dc_certs *c, int64_t due_in_s)
{
    int64_t most = c->outdated ? 1 : is_watched(c) ? WATCHED_POLL_S : POLL_S;

    return (uint64_t)DC_MIN(DC_MAX(due_in_s, 1), most) * 1000;
}

static void inspect_certificates(struct dc_certs *c)
{
    for (size_t i = 0; i < DC_LEAVES; i++)
        if (c->state.leaf[i].owner != DC_OWNER_NOBODY &&
            !dc_cert_inspect(c->state.leaf[i].pair.crt, NULL, &c->facts[i]))
            c->facts[i].until_s = 0;
}

struct dc_cert_counts dc_certs_count_unhealthy(const struct dc_certs *c)
{
    /*
     * Scrapers report a bad certificate for the metrics themselves, as a target that is down.
     */
    const size_t leaves = c->spec.public_names ? DC_LEAF_METRICS : DC_LEAF_PUBLIC;
    struct dc_cert_counts n = {0};

    for (const struct dc_cert_facts *f = c->facts; c->settled && f < c->facts + leaves; f++) {
        if (now_s() < f->from_s || now_s() > f->until_s)
            n.invalid++;
        else if (f->until_s - now_s() < (f->until_s - f->from_s) / 6)
            n.expiring++;
    }
    return n;
}

static void end_round(struct dc_certs *c, uint64_t wait_ms)
{
    load_identity(c);
    update_public_ca(c);
    inspect_certificates(c);
    if (c->state.leaf[DC_LEAF_NODE].owner != DC_OWNER_NOBODY)
        c->generic_name_until_s =
            dc_rotation_generic_name_until_s(&c->state, DC_OWN_AGENT_NAME, &c->spec.lifetimes);
    dc_rotation_done(&c->state);
    for (size_t i = 0; i < SECRETS; i++) {
        json_decref(c->object[i]);
        c->object[i] = NULL;
    }
    dc_loop_timer_arm(c->spec.loop, &c->timer, wait_ms);
    if (c->settled)
        return;
    c->settled = true;
    if (c->spec.settled)
        c->spec.settled(c->spec.arg);
}

static void report_failure(struct dc_certs *c, const struct dc_err *why)
{
    struct dc_err err = *why;

    (void)dc_wrap(&err, "Secret %s/%s", c->spec.ns, names[c->at]);
    dc_log_err(DC_LOG_ERROR, "control", "cannot create or renew the certificates; retrying",
               &err, NULL);
    end_round(c, RETRY_MS);
}

/* --- Writing --- */

static void decide_step(struct dc_certs *c);

static void keep_object(struct dc_certs *c, json_t *body)
{
    json_decref(c->object[c->at]);
    c->object[c->at] = dc_secret_without_data(body);
}

static void on_written(void *arg, const struct dc_kube_reply *reply)
{
    struct dc_certs *c = arg;

    c->call = NULL;
    dc_secret_wipe(reply->body);
    switch (reply->answer) {
    case DC_KUBE_DONE:
        dc_log(DC_LOG_INFO, "control", "certificates written", {"secret", names[c->at]},
               {"ns", c->spec.ns}, {"step", dc_rotation_name(c->step)});
        keep_object(c, reply->body);
        decide_step(c);
        return;
    case DC_KUBE_CONFLICT:
    case DC_KUBE_EXISTS:
    case DC_KUBE_NOT_FOUND:
        read_secrets(c); /* Another writer changed the Secret, so start over. */
        return;
    case DC_KUBE_DENIED:
    case DC_KUBE_INVALID:
    case DC_KUBE_EXPIRED:
    case DC_KUBE_UNKNOWN:
        report_failure(c, &reply->err);
        return;
    }
}

static void write_secret(struct dc_certs *c)
{
    const json_t *current = c->object[c->at];
    json_t *body = c->at == CA ? dc_make_ca_secret(&c->state)
                               : dc_make_leaf_secret(&c->state, get_current_leaf(c));
    const struct dc_kube_request request = {
        .verb = current ? DC_KUBE_REPLACE : DC_KUBE_CREATE,
        .ref = {DC_KUBE_SECRET, c->spec.ns, current ? names[c->at] : NULL, NULL},
        .body = body,
    };
    struct dc_err err = {0};

    if (body) {
        dc_secret_set_metadata(body, c->spec.ns, names[c->at], current);
        (void)dc_kube_start(c->spec.kube, &request, on_written, c, &c->call, &err);
    } else {
        (void)dc_fail(&err, DC_BAD_INPUT, 0, "a CA certificate is not text");
    }
    dc_secret_wipe(body);
    json_decref(body);
    if (err.kind != DC_OK)
        report_failure(c, &err);
}

static void decide_step(struct dc_certs *c)
{
    int64_t now = now_s(), due = 0;
    struct dc_err err = {0};

    c->state.public_names = c->spec.public_names;
    c->state.needs_metrics_leaf = c->spec.serves_metrics;
    c->step = dc_rotation_next(&c->state, &c->spec.lifetimes, now, &due);
    if (c->step == DC_ROTATION_REST) {
        warn_of_mixed_owners(c);
        end_round(c, get_poll_delay_ms(c, due - now));
        return;
    }
    c->at = c->step == DC_ROTATION_LEAF_CONTROLLER ? CONTROLLER
            : c->step == DC_ROTATION_LEAF_NODE     ? NODE
            : c->step == DC_ROTATION_LEAF_GATEWAY  ? GATEWAY
            : c->step == DC_ROTATION_LEAF_PUBLIC   ? PUBLIC
            : c->step == DC_ROTATION_LEAF_METRICS  ? METRICS
                                                   : CA;
    if (dc_rotation_apply_step(&c->state, c->step, &c->spec.lifetimes, now, &err) != 0)
        report_failure(c, &err);
    else
        write_secret(c);
}

/* --- Reading --- */

static void read_secret(struct dc_certs *c);

static void on_read(void *arg, const struct dc_kube_reply *reply)
{
    struct dc_certs *c = arg;

    c->call = NULL;
    if (reply->answer != DC_KUBE_DONE && reply->answer != DC_KUBE_NOT_FOUND) {
        report_failure(c, &reply->err);
        return;
    }
    if (reply->answer == DC_KUBE_DONE) {
        if (c->at == CA)
            dc_secret_read_ca(&c->state, reply->body);
        else
            dc_secret_read_leaf(&c->state, get_current_leaf(c), reply->body);
        dc_secret_wipe(reply->body);
        keep_object(c, reply->body);
    }
    c->at++;
    if (c->at < count_secrets(c))
        read_secret(c);
    else
        decide_step(c);
}

static void read_secret(struct dc_certs *c)
{
    const struct dc_kube_request request = {
        .verb = DC_KUBE_GET,
        .ref = {DC_KUBE_SECRET, c->spec.ns, names[c->at], NULL},
    };
    struct dc_err err = {0};

    if (dc_kube_start(c->spec.kube, &request, on_read, c, &c->call, &err) != 0)
        report_failure(c, &err);
}

static void read_secrets(struct dc_certs *c)
{
    dc_rotation_done(&c->state);
    for (size_t i = 0; i < SECRETS; i++) {
        json_decref(c->object[i]);
        c->object[i] = NULL;
    }
    c->at = CA;
    c->outdated = false;
    read_secret(c);
}

static void on_poll_timer(struct dc_loop_timer *t)
{
    read_secrets(dc_container_of(t, struct dc_certs, timer));
}

/* --- Watching --- */

static void on_changed(void *arg, enum dc_kube_change change, json_t *old, json_t *now)
{
    struct dc_certs *c = arg;

    (void)change;
    (void)old;
    (void)now;
    c->outdated = true;
    if (!c->call)
        dc_loop_timer_arm(c->spec.loop, &c->timer, 0);
}

static void on_watch_error(void *arg, const struct dc_err *err)
{
    struct dc_certs *c = arg;

    dc_log_err(DC_LOG_WARN, "control", "a watch failed; retrying", err, NULL);
    if (!c->call && c->timer.at_ns > dc_clock_ns() + POLL_S * DC_NS_PER_S)
        dc_loop_timer_arm(c->spec.loop, &c->timer, POLL_S * 1000);
}

/*
 * Watch each Secret separately, because RBAC with resourceNames allows a list only with a
 * selector for one name.
 */
static void watch_secret(struct dc_certs *c, size_t i)
{
    const struct dc_kube_watch_events events = {
        .changed = on_changed, .on_error = on_watch_error, .arg = c};
    char selector[64];
    struct dc_err err = {0};

    (void)snprintf(selector, sizeof selector, "metadata.name=%s", names[i]);
    const struct dc_kube_watch_spec spec = {.kind = DC_KUBE_SECRET,
                                            .ns = c->spec.ns,
                                            .field_selector = selector,
                                            .metadata_only = true};
    if (dc_kube_watch_start(c->spec.kube, &spec, &events, &c->watch[i], &err) != 0)
        dc_log_err(DC_LOG_WARN, "control", "cannot watch a certificate Secret", &err, NULL);
}

/* --- Public functions --- */

struct dc_certs *dc_certs_new(const struct dc_certs_spec *spec)
{
    struct dc_certs *c = dc_xcalloc(1, sizeof *c);

    c->spec = *spec;
    c->timer.fire = on_poll_timer;
    return c;
}

void dc_certs_start_rotation(struct dc_certs *c)
{
    for (size_t i = 0; c->spec.watches && i < count_secrets(c); i++)
        if (!c->watch[i])
            watch_secret(c, i);
    if (!c->call && !c->timer.armed)
        read_secrets(c);
}

bool dc_certs_settled(const struct dc_certs *c)
{
    return c->settled;
}

void dc_certs_free(struct dc_certs *c)
{
    if (!c)
        return;
    dc_kube_cancel(c->call);
    dc_loop_timer_disarm(c->spec.loop, &c->timer);
    dc_rotation_done(&c->state);
    for (size_t i = 0; i < SECRETS; i++) {
        dc_kube_watch_stop(c->watch[i]);
        json_decref(c->object[i]);
    }
    free_identity(c);
    free(c->public_ca);
    free(c);
}
