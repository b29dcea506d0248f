// SPDX-License-Identifier: Apache-2.0
/* Leader election: acquiring, renewing, awaiting, losing and releasing the Lease. */
#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "base/time/clock.h"
#include "kube/lease.h"
#include "lib/test.h"
#include "unit/kube/kube_fixture.h"

#define LEASE(version, holder, seconds, transitions)                                          \
    BODY("{\"metadata\":{\"name\":\"l\",\"resourceVersion\":\"" version "\"},"                \
         "\"spec\":{\"holderIdentity\":\"" holder "\",\"leaseDurationSeconds\":" seconds      \
         ",\"acquireTime\":\"2026-01-01T00:00:00.000000Z\",\"leaseTransitions\":" transitions \
         "}}")

static struct kube_fixture fx;
static unsigned acquired, lost, follows, released, troubles;
static int64_t transitions;
static char told[64];
static struct dc_kube_lease *releases_at_once; /* before any renewal */

static void on_released(void *arg)
{
    (void)arg;
    released++;
}

static void on_acquired(void *arg, int64_t n)
{
    (void)arg;
    transitions = n;
    acquired++;
    if (releases_at_once)
        dc_kube_lease_release(releases_at_once, 60000, on_released, NULL);
    releases_at_once = NULL;
}

static void on_lost(void *arg, const struct dc_err *err)
{
    (void)arg;
    assert_int_equal(err->kind, DC_UNAVAILABLE);
    assert_non_null(strstr(err->msg, "lost the Lease n/l"));
    lost++;
}

static void on_follows(void *arg, const char *holder)
{
    (void)arg;
    (void)snprintf(told, sizeof told, "%s", holder);
    follows++;
}

static void on_trouble(void *arg, const struct dc_err *err)
{
    (void)arg;
    assert_int_not_equal(err->kind, DC_OK);
    troubles++;
}

static void on_next(void *arg, const struct dc_kube_reply *reply)
{
    unsigned *answered = arg;

    (void)reply;
    (*answered)++;
}

/* Requests time out after a third of this. It allows for stalls on a busy machine. */
#define DURATION_MS 3000

static struct dc_kube_lease *begin_as(const struct t_reply *script, size_t n, bool takes_over)
{
    const struct dc_kube_lease_spec spec = {.ns = "n",
                                            .name = "l",
                                            .holder = "me",
                                            .duration_ms = DURATION_MS,
                                            .retry_ms = 20,
                                            .takes_over = takes_over,
                                            .acquired = on_acquired,
                                            .lost = on_lost,
                                            .on_other_leader = on_follows,
                                            .on_error = on_trouble};

    acquired = lost = follows = released = troubles = 0;
    kube_begin(&fx, script, n);
    struct dc_kube_lease *lease = dc_kube_lease_new(fx.kube, &spec);
    assert_false(dc_kube_lease_held(lease));
    return lease;
}

static struct dc_kube_lease *begin(const struct t_reply *script, size_t n)
{
    return begin_as(script, n, false);
}

static void end(struct dc_kube_lease *lease)
{
    dc_kube_lease_free(lease);
    kube_end(&fx);
}

static bool asked(size_t i, const char *what)
{
    const char *head = t_server_request(fx.server, i);
    return head && strstr(head, what);
}

/* The scripted server records a request's body in front of the next request's headers. */
static bool sent(size_t i, const char *what)
{
    return asked(i + 1, what);
}

static void run_for(uint64_t ms)
{
    const unsigned never = 0;
    (void)kube_reaches(&fx, &never, 1, ms);
}

TEST(a_missing_lease_is_created_and_renewed)
{
    static const struct t_reply script[] = {{.status = 404, BODY("{}")},
                                            {.status = 201, LEASE("1", "me", "1", "0")},
                                            {LEASE("2", "me", "1", "0")}};
    struct dc_kube_lease *lease = begin(script, DC_LEN(script));

    assert_true(kube_reaches(&fx, &acquired, 1, 60000));
    assert_true(dc_kube_lease_held(lease));
    assert_int_equal(transitions, 0);
    run_for(DURATION_MS + 500); /* Longer than the Lease lasts without renewals. */
    assert_true(dc_kube_lease_held(lease));
    assert_int_equal(acquired, 1);
    assert_int_equal(lost, 0);
    assert_true(asked(0, "GET /apis/coordination.k8s.io/v1/namespaces/n/leases/l "));
    assert_true(asked(1, "POST /apis/coordination.k8s.io/v1/namespaces/n/leases?"));
    assert_true(asked(2, "PUT "));
    assert_true(sent(2, "\"resourceVersion\":\"1\""));
    /* The acquire time is unchanged. */
    assert_true(sent(2, "\"acquireTime\":\"2026-01-01T00:00:00.000000Z\""));
    end(lease);
}

TEST(our_own_lease_is_reclaimed_after_a_restart)
{
    static const struct t_reply script[] = {{LEASE("7", "me", "100", "3")},
                                            {LEASE("8", "me", "1", "3")}};
    struct dc_kube_lease *lease = begin(script, DC_LEN(script));

    assert_true(kube_reaches(&fx, &acquired, 1, 60000));
    assert_int_equal(transitions, 3);
    end(lease);
}

/* The Lease's duration is measured on the local clock. */
TEST(an_abandoned_lease_is_taken_after_it_expires)
{
    static const struct t_reply other = {LEASE("7", "other", "1", "3")};
    struct t_reply script[256];
    struct dc_kube_lease *lease;
    uint64_t began = dc_clock_ns();

    for (size_t i = 0; i < DC_LEN(script); i++)
        script[i] = other;
    lease = begin(script, DC_LEN(script));
    assert_true(kube_reaches(&fx, &acquired, 1, 60000));
    assert_true(dc_clock_ns() - began >= DC_NS_PER_S);
    assert_int_equal(follows, 1);
    assert_string_equal(told, "other");
    assert_int_equal(transitions, 4);
    size_t put = t_server_requests(fx.server) - 1;
    assert_true(asked(put, "PUT "));
    for (int i = 0; i < 6000 && t_server_requests(fx.server) < put + 2; i++)
        run_for(10); /* until the next request */
    assert_true(sent(put, "\"leaseTransitions\":4"));
    assert_true(sent(put, "\"holderIdentity\":\"me\""));
    end(lease);
}

TEST(a_lease_that_is_being_renewed_is_not_taken)
{
    static const struct t_reply two[] = {{LEASE("1", "other", "1", "0")},
                                         {LEASE("2", "other", "1", "0")}};
    struct t_reply script[256];
    struct dc_kube_lease *lease;

    for (size_t i = 0; i < DC_LEN(script); i++)
        script[i] = two[i % 2];
    lease = begin(script, DC_LEN(script));
    run_for(1500);
    assert_int_equal(acquired, 0);
    for (size_t i = 0; i < t_server_requests(fx.server); i++)
        assert_false(asked(i, "PUT "));
    end(lease);
}

/* The Lease itself is taken at once. */
TEST(a_forced_takeover_waits_until_the_holder_must_have_stopped)
{
    static const struct t_reply script[] = {{LEASE("1", "other", "1", "0")},
                                            {LEASE("2", "me", "1", "1")}};
    struct dc_kube_lease *lease = begin_as(script, DC_LEN(script), true);

    assert_true(kube_reaches(&fx, &acquired, 1, 60000));
    assert_true(asked(1, "PUT "));
    assert_false(dc_kube_lease_held(lease));
    run_for(1200); /* The previous holder gets one second. */
    assert_true(dc_kube_lease_held(lease));
    assert_int_equal(lost, 0);
    end(lease);
}

TEST(a_released_lease_is_acquired_without_waiting)
{
    static const struct t_reply script[] = {{LEASE("7", "", "1", "3")},
                                            {.status = 409, BODY("{\"reason\":\"Conflict\"}")},
                                            {LEASE("8", "other", "100", "4")}};
    struct dc_kube_lease *lease = begin(script, DC_LEN(script));

    assert_true(kube_reaches(&fx, &follows, 1, 60000)); /* Another controller was faster. */
    assert_int_equal(acquired, 0);
    end(lease);
}

/* First reading is denied and then writing, with successful requests in between. */
TEST(missing_permissions_are_reported_once_each)
{
    static const struct t_reply denied = {.status = 403, BODY("{}")};
    const struct t_reply reads[] = {denied, denied, {LEASE("1", "other", "100", "0")},
                                    denied, denied, {LEASE("1", "other", "100", "0")}};
    const struct t_reply writes[] = {
        {.status = 404, BODY("{}")}, denied,
        {.status = 404, BODY("{}")}, denied,
        {.status = 404, BODY("{}")}, {.status = 201, LEASE("1", "me", "1", "0")}};
    struct dc_kube_lease *lease = begin(reads, DC_LEN(reads));

    assert_true(kube_reaches(&fx, &troubles, 2, 60000));
    run_for(60);
    assert_int_equal(troubles, 2);
    end(lease);
    lease = begin(writes, DC_LEN(writes));
    assert_true(kube_reaches(&fx, &acquired, 1, 60000));
    assert_int_equal(troubles, 1);
    end(lease);
}

/* It is reported once. */
TEST(only_a_long_outage_is_reported)
{
    static const struct t_reply script[] = {{.status = 500, BODY("{}")}};
    struct dc_kube_lease *lease = begin(script, DC_LEN(script));
    uint64_t begun = dc_clock_ns();

    assert_true(kube_reaches(&fx, &troubles, 1, 60000));
    assert_true(dc_clock_ns() - begun >= DURATION_MS * DC_NS_PER_MS);
    run_for(60);
    assert_int_equal(troubles, 1);
    end(lease);
}

TEST(an_unrenewed_lease_is_given_up_before_others_can_take_it)
{
    static const struct t_reply script[] = {{.status = 404, BODY("{}")},
                                            {.status = 201, LEASE("1", "me", "1", "0")},
                                            {.status = 500, BODY("{}")}};
    uint64_t took = UINT64_MAX;

    /*
     * The loss must be noticed before another controller may take the Lease. A busy machine may
     * delay one attempt, but not all.
     */
    for (int i = 0; i < 10 && took >= DURATION_MS * DC_NS_PER_MS; i++) {
        struct dc_kube_lease *lease = begin(script, DC_LEN(script));
        uint64_t began = dc_clock_ns();

        assert_true(kube_reaches(&fx, &lost, 1, 60000));
        took = dc_clock_ns() - began;
        assert_false(dc_kube_lease_held(lease));
        run_for(100);
        assert_int_equal(lost, 1);
        end(lease);
    }
    assert_true(took < DURATION_MS * DC_NS_PER_MS);
}

TEST(a_lease_taken_by_another_holder_is_reported_as_lost)
{
    static const struct t_reply script[] = {{.status = 404, BODY("{}")},
                                            {.status = 201, LEASE("1", "me", "1", "0")},
                                            {.status = 409, BODY("{\"reason\":\"Conflict\"}")},
                                            {LEASE("2", "other", "1", "1")}};
    struct dc_kube_lease *lease = begin(script, DC_LEN(script));

    assert_true(kube_reaches(&fx, &lost, 1, 60000));
    assert_false(dc_kube_lease_held(lease));
    end(lease);
}

/* A renewal's response was lost, so the Lease has changed but is still ours. */
TEST(a_conflict_with_our_own_renewal_keeps_the_lease)
{
    static const struct t_reply script[] = {{.status = 404, BODY("{}")},
                                            {.status = 201, LEASE("1", "me", "1", "0")},
                                            {.status = 409, BODY("{\"reason\":\"Conflict\"}")},
                                            {LEASE("2", "me", "1", "0")},
                                            {LEASE("3", "me", "1", "0")}};
    struct dc_kube_lease *lease = begin(script, DC_LEN(script));

    run_for(DURATION_MS + 500);
    assert_true(dc_kube_lease_held(lease));
    assert_true(sent(4, "\"resourceVersion\":\"2\""));
    assert_int_equal(acquired, 1);
    end(lease);
}

TEST(releasing_the_lease_clears_its_holder)
{
    static const struct t_reply script[] = {{.status = 404, BODY("{}")},
                                            {.status = 201, LEASE("1", "me", "1", "0")}};
    struct dc_kube_lease *lease = begin(script, DC_LEN(script));

    assert_true(kube_reaches(&fx, &acquired, 1, 60000));
    dc_kube_lease_release(lease, 60000, on_released, NULL);
    assert_false(dc_kube_lease_held(lease));
    assert_int_equal(released, 0);
    assert_true(kube_reaches(&fx, &released, 1, 60000));
    assert_int_equal(lost, 0);
    size_t put = t_server_requests(fx.server) - 1;
    struct dc_kube_request next = {.verb = DC_KUBE_LIST, .ref = {.kind = DC_KUBE_LEASE}};
    struct dc_err err = {0};
    unsigned answered = 0;
    assert_int_equal(dc_kube_start(fx.kube, &next, on_next, &answered, NULL, &err), 0);
    assert_true(kube_reaches(&fx, &answered, 1, 60000));
    assert_true(sent(put, "\"holderIdentity\":\"\""));
    end(lease);
}

/*
 * The server has stored a renewal that was in flight. If another controller holds the Lease by
 * then, it keeps it.
 */
TEST(a_release_is_retried_after_a_conflict_if_the_lease_is_still_ours)
{
    const struct t_reply found[] = {{LEASE("2", "me", "1", "0")},
                                    {LEASE("2", "other", "1", "1")}};

    for (size_t i = 0; i < DC_LEN(found); i++) {
        const struct t_reply script[] = {{.status = 404, BODY("{}")},
                                         {.status = 201, LEASE("1", "me", "1", "0")},
                                         {.status = 409, BODY("{\"reason\":\"Conflict\"}")},
                                         found[i]};
        struct dc_kube_lease *lease = begin(script, DC_LEN(script));

        releases_at_once = lease;
        assert_true(kube_reaches(&fx, &released, 1, 60000));
        assert_true(asked(3, "GET "));
        assert_int_equal(asked(4, "PUT "), i == 0);
        end(lease);
    }
}

TEST(releasing_a_lease_that_we_do_not_hold_succeeds)
{
    static const struct t_reply script[] = {{.stall = true, BODY("{}")}};
    struct dc_kube_lease *lease = begin(script, DC_LEN(script));

    dc_kube_lease_release(lease, 5000, on_released, NULL);
    assert_true(kube_reaches(&fx, &released, 1, 60000));
    end(lease);
}
