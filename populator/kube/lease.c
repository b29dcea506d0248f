// SPDX-License-Identifier: Apache-2.0
/*
 * kube/lease.c - acquires, renews and releases a Lease.
 *
 * A candidate polls the Lease. It creates a missing one, takes one that has expired or is
 * already its own, and otherwise waits. The holder renews it until it is lost or released. Only
 * one request runs at a time, and after a conflict the Lease is read again.
 */
#include "kube/lease.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/system/required_memory.h"
#include "base/text/json.h"
#include "base/time/clock.h"
#include "kube/object.h"
#include "kube/transport.h"

#define DURATION_MS 15000
#define RETRY_MS    2000

struct dc_kube_lease {
    struct dc_kube *kube;
    struct dc_loop *loop;
    struct dc_loop_timer timer;        /* Fires for the next poll or renewal. */
    struct dc_loop_timer expiry_timer; /* Fires when our term expires without a renewal. */
    struct dc_kube_lease_spec spec;
    char *ns, *name, *holder;
    struct dc_kube_call *call;
    json_t *observed;    /* The Lease as last seen, or NULL if it is missing or not read yet. */
    uint64_t changed_ns; /* When we first saw this version of the Lease, by our clock. */
    uint64_t sent_ns;    /* When the current request was sent. */
    /* Time until which nobody else can hold the Lease, or 0 if we do not hold it. */
    uint64_t until_ns;
    /* After a forced takeover, the previous holder may keep working until this time. */
    uint64_t from_ns;
    int64_t transitions;       /* The value of leaseTransitions for our term. */
    char *reported;            /* The holder that was last reported to the callback. */
    uint64_t failing_since_ns; /* When requests began to fail, or 0 if they succeed. */
    bool outage_reported;      /* The current outage has been reported. */
    bool finished;             /* The Lease has been lost or released. */
    void (*released)(void *arg);
    void *released_arg;
};

static const char *get_spec_string(const json_t *lease, const char *key)
{
    return dc_json_text_or_empty(json_object_get(lease, "spec"), key);
}

static bool is_held_by_us(const struct dc_kube_lease *l)
{
    return strcmp(get_spec_string(l->observed, "holderIdentity"), l->holder) == 0;
}

/* --- Requests --- */

static void read_lease(struct dc_kube_lease *l);

static void clear_outage(struct dc_kube_lease *l)
{
    l->failing_since_ns = 0;
    l->outage_reported = false;
}

/*
 * Report an outage once. A new pod's network may take a few seconds to come up, so tolerate
 * transient errors for one lease duration.
 */
static void report_outage(struct dc_kube_lease *l, const struct dc_kube_reply *reply)
{
    uint64_t now = dc_clock_ns();

    if (reply->answer == DC_KUBE_DONE || reply->answer == DC_KUBE_NOT_FOUND ||
        reply->answer == DC_KUBE_CONFLICT || reply->answer == DC_KUBE_EXISTS) {
        clear_outage(l);
        return;
    }
    if (!l->failing_since_ns)
        l->failing_since_ns = now;
    if (l->outage_reported || !l->spec.on_error)
        return;
    if (reply->answer == DC_KUBE_UNKNOWN &&
        now - l->failing_since_ns < l->spec.duration_ms * DC_NS_PER_MS)
        return;
    l->outage_reported = true;
    l->spec.on_error(l->spec.arg, &reply->err);
}

static void retry_later(struct dc_kube_lease *l)
{
    dc_loop_timer_arm(l->loop, &l->timer, l->spec.retry_ms);
}

static void lose_lease(struct dc_kube_lease *l, const char *why)
{
    struct dc_err err = {0};

    l->until_ns = 0;
    l->finished = true;
    dc_kube_cancel(l->call);
    l->call = NULL;
    dc_loop_timer_disarm(l->loop, &l->timer);
    dc_loop_timer_disarm(l->loop, &l->expiry_timer);
    (void)dc_fail(&err, DC_UNAVAILABLE, 0, "lost the Lease %s/%s: %s", l->ns, l->name, why);
    l->spec.lost(l->spec.arg, &err);
}

/* Send a request for the Lease. If it cannot be started, retry later. */
static void send_request(struct dc_kube_lease *l, struct dc_kube_request *r,
                         dc_kube_done_fn *done)
{
    struct dc_err err = {0};

    r->ref.kind = DC_KUBE_LEASE;
    r->ref.ns = l->ns;
    if (r->verb != DC_KUBE_CREATE)
        r->ref.name = l->name;
    r->timeout_ms = l->spec.duration_ms / 3;
    l->sent_ns = dc_clock_ns();
    if (dc_kube_start(l->kube, r, done, l, &l->call, &err) != 0)
        retry_later(l);
}

/* Build the Lease object. `duration_ms` is how long others must wait after the last update. */
static json_t *build_lease(const struct dc_kube_lease *l, const char *holder,
                           uint32_t duration_ms)
{
    const json_t *meta = json_object_get(l->observed, "metadata");
    char now[DC_RFC3339_SIZE];

    dc_clock_rfc3339(dc_clock_wall_ms(), true, now);
    const char *since = is_held_by_us(l) ? get_spec_string(l->observed, "acquireTime") : now;
    json_t *metadata =
        json_pack("{ss ss ss*}", "name", l->name, "namespace", l->ns, "resourceVersion",
                  json_string_value(json_object_get(meta, "resourceVersion")));
    json_t *spec =
        json_pack("{ss si ss ss sI}", "holderIdentity", holder, "leaseDurationSeconds",
                  (int)DC_MAX(duration_ms / 1000, 1), "acquireTime", since[0] ? since : now,
                  "renewTime", now, "leaseTransitions", (json_int_t)l->transitions);

    return dc_assemble_object(DC_KUBE_LEASE, metadata, spec);
}

static void store_observed_lease(struct dc_kube_lease *l, json_t *lease)
{
    const char *was =
        dc_json_text_or_empty(json_object_get(l->observed, "metadata"), "resourceVersion");
    const char *is =
        dc_json_text_or_empty(json_object_get(lease, "metadata"), "resourceVersion");

    if (!l->observed || !lease || strcmp(was, is) != 0)
        l->changed_ns = dc_clock_ns();
    json_decref(l->observed);
    l->observed = json_incref(lease);
}

static void on_term_expired(struct dc_loop_timer *t)
{
    lose_lease(dc_container_of(t, struct dc_kube_lease, expiry_timer),
               "it could not be renewed in time; another controller may have it now");
}

/*
 * Start or extend our term after a successful write. It is measured from when the request was
 * sent, so a late response cannot prolong it.
 */
static void extend_term(struct dc_kube_lease *l)
{
    uint64_t now = dc_clock_ns(), had = l->until_ns;

    l->until_ns = l->sent_ns + l->spec.duration_ms / 3 * 2 * DC_NS_PER_MS;
    if (now >= l->until_ns) {
        if (had)
            lose_lease(l, "it was renewed too late");
        else
            read_lease(l);
        return;
    }
    dc_loop_timer_arm(l->loop, &l->expiry_timer, (l->until_ns - now) / DC_NS_PER_MS + 1);
    retry_later(l);
    if (!had)
        l->spec.acquired(l->spec.arg, l->transitions);
}

static void on_written(void *arg, const struct dc_kube_reply *reply)
{
    struct dc_kube_lease *l = arg;

    l->call = NULL;
    /* An update without a resourceVersion is invalid if someone else created the Lease. */
    if (l->observed || !l->spec.creates_by_update || reply->answer != DC_KUBE_INVALID)
        report_outage(l, reply);
    if (reply->answer == DC_KUBE_DONE) {
        store_observed_lease(l, reply->body);
        extend_term(l);
        return;
    }
    if (l->until_ns &&
        (reply->answer == DC_KUBE_NOT_FOUND || reply->answer == DC_KUBE_CONFLICT)) {
        read_lease(l); /* Someone else changed the Lease. Find out who holds it. */
        return;
    }
    retry_later(l);
}

static void take_lease(struct dc_kube_lease *l)
{
    const bool updates = l->observed || l->spec.creates_by_update;
    struct dc_kube_request r = {.verb = updates ? DC_KUBE_REPLACE : DC_KUBE_CREATE};
    json_t *was = json_object_get(json_object_get(l->observed, "spec"), "leaseTransitions");

    l->transitions = json_integer_value(was) + (l->observed && !is_held_by_us(l));
    dc_autojson json_t *body = build_lease(l, l->holder, l->spec.duration_ms);
    r.body = body;
    if (body)
        send_request(l, &r, on_written);
    else
        retry_later(l);
}

/* --- Polling the Lease --- */

static void report_holder(struct dc_kube_lease *l)
{
    const char *holder = get_spec_string(l->observed, "holderIdentity");

    if (!l->spec.on_other_leader || (l->reported && strcmp(l->reported, holder) == 0))
        return;
    free(l->reported);
    l->reported = dc_xstrdup(holder);
    l->spec.on_other_leader(l->spec.arg, holder);
}

/* How long the current holder keeps the Lease without renewing it. */
static uint64_t get_lease_duration_ns(const struct dc_kube_lease *l)
{
    json_t *seconds =
        json_object_get(json_object_get(l->observed, "spec"), "leaseDurationSeconds");

    return (uint64_t)DC_MAX(json_integer_value(seconds), 0) * DC_NS_PER_S;
}

static bool has_expired(const struct dc_kube_lease *l)
{
    return get_spec_string(l->observed, "holderIdentity")[0] == '\0' ||
           dc_clock_ns() - l->changed_ns >= get_lease_duration_ns(l);
}

static void on_read(void *arg, const struct dc_kube_reply *reply)
{
    struct dc_kube_lease *l = arg;

    l->call = NULL;
    if (reply->answer != DC_KUBE_DONE && reply->answer != DC_KUBE_NOT_FOUND) {
        report_outage(l, reply);
        retry_later(l);
        return;
    }
    store_observed_lease(l, reply->answer == DC_KUBE_DONE ? reply->body : NULL);
    if (l->until_ns && l->observed && !is_held_by_us(l)) {
        lose_lease(l, "another controller has taken it");
        return;
    }
    if (!l->observed || is_held_by_us(l) || has_expired(l)) {
        take_lease(l);
        return;
    }
    if (l->spec.takes_over) {
        l->from_ns = dc_clock_ns() + get_lease_duration_ns(l);
        take_lease(l);
        return;
    }
    clear_outage(l); /* The read succeeded, and a follower needs no write. */
    report_holder(l);
    retry_later(l);
}

static void read_lease(struct dc_kube_lease *l)
{
    struct dc_kube_request r = {.verb = DC_KUBE_GET};

    send_request(l, &r, on_read);
}

static void on_poll_timer(struct dc_loop_timer *t)
{
    struct dc_kube_lease *l = dc_container_of(t, struct dc_kube_lease, timer);

    if (l->call)
        return;
    if (l->until_ns && is_held_by_us(l))
        take_lease(l);
    else
        read_lease(l);
}

/* --- Public functions, and releasing the Lease --- */

bool dc_kube_lease_held(const struct dc_kube_lease *l)
{
    uint64_t now = dc_clock_ns();

    return l->until_ns != 0 && now < l->until_ns && now >= l->from_ns;
}

const json_t *dc_kube_lease_object(const struct dc_kube_lease *l)
{
    return l->observed;
}

static void on_released(struct dc_kube_lease *l)
{
    dc_loop_timer_disarm(l->loop, &l->timer);
    dc_kube_cancel(l->call);
    l->call = NULL;
    l->released(l->released_arg);
}

static void write_release(struct dc_kube_lease *l);

static void on_release_read(void *arg, const struct dc_kube_reply *reply)
{
    struct dc_kube_lease *l = arg;

    l->call = NULL;
    store_observed_lease(l, reply->answer == DC_KUBE_DONE ? reply->body : NULL);
    if (is_held_by_us(l))
        write_release(l);
    if (!l->call)
        on_released(l);
}

/*
 * Retry after a conflict, which may be with our own cancelled renewal. After any other failure,
 * let the Lease expire.
 */
static void on_release_response(void *arg, const struct dc_kube_reply *reply)
{
    struct dc_kube_lease *l = arg;
    struct dc_kube_request r = {.verb = DC_KUBE_GET};

    l->call = NULL;
    if (reply->answer == DC_KUBE_CONFLICT)
        send_request(l, &r, on_release_read);
    if (!l->call)
        on_released(l);
}

static void write_release(struct dc_kube_lease *l)
{
    dc_autojson json_t *body = build_lease(l, "", 1000);
    struct dc_kube_request r = {.verb = DC_KUBE_REPLACE, .body = body};

    if (body)
        send_request(l, &r, on_release_response);
}

static void on_release_timeout(struct dc_loop_timer *t)
{
    on_released(dc_container_of(t, struct dc_kube_lease, timer));
}

void dc_kube_lease_release(struct dc_kube_lease *l, uint32_t timeout_ms,
                           void (*done)(void *arg), void *arg)
{
    bool held = dc_kube_lease_held(l);

    l->finished = true;
    l->until_ns = 0;
    l->released = done;
    l->released_arg = arg;
    dc_kube_cancel(l->call);
    l->call = NULL;
    dc_loop_timer_disarm(l->loop, &l->expiry_timer);
    l->timer.fire = on_release_timeout;
    if (held)
        write_release(l);
    dc_loop_timer_arm(l->loop, &l->timer, l->call ? timeout_ms : 0);
}

struct dc_kube_lease *dc_kube_lease_new(struct dc_kube *kube,
                                        const struct dc_kube_lease_spec *spec)
{
    struct dc_kube_lease *l = dc_xcalloc(1, sizeof *l);

    l->kube = kube;
    l->loop = dc_kube_transport_of(kube)->loop;
    l->spec = *spec;
    l->spec.duration_ms = spec->duration_ms ? spec->duration_ms : DURATION_MS;
    l->spec.retry_ms = spec->retry_ms ? spec->retry_ms : RETRY_MS;
    l->timer.fire = on_poll_timer;
    l->expiry_timer.fire = on_term_expired;
    l->ns = dc_xstrdup(spec->ns);
    l->name = dc_xstrdup(spec->name);
    l->holder = dc_xstrdup(spec->holder);
    read_lease(l);
    return l;
}

void dc_kube_lease_free(struct dc_kube_lease *l)
{
    if (!l)
        return;
    dc_kube_cancel(l->call);
    dc_loop_timer_disarm(l->loop, &l->timer);
    dc_loop_timer_disarm(l->loop, &l->expiry_timer);
    json_decref(l->observed);
    free(l->ns);
    free(l->name);
    free(l->holder);
    free(l->reported);
    free(l);
}
