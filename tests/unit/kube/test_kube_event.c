// SPDX-License-Identifier: Apache-2.0
/*
 * Events are created once, then counted, and their number is bounded. The scripted server
 * records each request's body in front of the next request's headers.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/text/json.h"
#include "base/time/clock.h"
#include "kube/event.h"
#include "lib/http_server.h"
#include "lib/test.h"
#include "unit/kube/kube_fixture.h"

static struct kube_fixture fx;

static unsigned failures;

static void failed(void *arg, const struct dc_err *err)
{
    (void)arg;
    (void)err;
    failures++;
}

static struct dc_kube_events *recorder(uint32_t remembered)
{
    const struct dc_kube_events_spec spec = {.component = "decant-controller",
                                             .instance = "pod-1",
                                             .update_interval_ms = 30,
                                             .remembered = remembered,
                                             .failed = failed};
    struct dc_kube_events *events = NULL;

    failures = 0;
    events = dc_kube_events_new(fx.kube, &spec);
    return events;
}

static json_t *object(const char *ns, const char *name)
{
    return json_pack("{s:s, s:s, s:{s:s*, s:s, s:s}}", "apiVersion", "v1", "kind", "X",
                     "metadata", "namespace", ns, "name", name, "uid", "u");
}

static int tell(struct dc_kube_events *events, const char *message)
{
    dc_autojson json_t *about = object("n", "c");
    struct dc_err err = {0};

    int rc = dc_kube_record_event(events, about, DC_KUBE_NORMAL, "Told", message, &err);
    assert_int_equal(rc != 0, err.kind == DC_BUSY);
    return rc;
}

static void run_for(uint64_t ms)
{
    const unsigned never = 0;
    (void)kube_reaches(&fx, &never, 1, ms);
}

/* Runs until the server has responded to this many requests, or for ten minutes. */
static void run_until(size_t requests)
{
    struct dc_kube_stats stats = {.running = 1};

    for (int i = 0; i < 60000 && (stats.running > 0 || t_server_requests(fx.server) < requests);
         i++) {
        run_for(10);
        dc_kube_stats(fx.kube, &stats);
    }
}

static bool asked(size_t i, const char *what)
{
    const char *head = t_server_request(fx.server, i);
    return head && strstr(head, what);
}

TEST(a_repeated_event_increases_the_count)
{
    static const struct t_reply script[] = {{.status = 201, BODY("{}")}, {BODY("{}")}};

    kube_begin(&fx, script, DC_LEN(script));
    struct dc_kube_events *events = recorder(0);
    for (int i = 0; i < 4; i++)
        assert_int_equal(tell(events, "same"), 0);
    run_until(2);
    run_for(60);
    /* One create, and one update for three repeats. */
    assert_int_equal(t_server_requests(fx.server), 2);
    assert_true(asked(0, "POST /api/v1/namespaces/n/events?fieldManager=test"));
    assert_true(asked(1, "PATCH /api/v1/namespaces/n/events/c."));
    assert_true(asked(1, "\"reportingComponent\":\"decant-controller\"")); /* the first body */
    assert_true(asked(1, "\"count\":1"));
    tell(events, "same");
    run_until(3);
    assert_int_equal(t_server_requests(fx.server), 3);
    assert_true(asked(2, "{\"count\":4,\"lastTimestamp\":\""));
    tell(events, "other");
    run_until(4);
    assert_true(asked(3, "POST "));
    assert_int_equal(failures, 0);
    dc_kube_events_free(events);
    kube_end(&fx);
}

/* For example, an error about a server that is down includes the time waited. */
TEST(messages_that_differ_only_in_numbers_share_an_event)
{
    static const struct t_reply script[] = {{.status = 201, BODY("{}")}, {BODY("{}")}};

    kube_begin(&fx, script, DC_LEN(script));
    struct dc_kube_events *events = recorder(0);
    tell(events, "no answer after 9 ms: refused");
    tell(events, "no answer after 1002 ms: refused");
    run_until(2);
    tell(events, "no answer after 3 ms: refused");
    run_until(3);
    assert_int_equal(t_server_requests(fx.server), 3);
    assert_true(asked(1, "PATCH "));
    assert_true(asked(2, "\"message\":\"no answer after 1002 ms: refused\""));
    dc_kube_events_free(events);
    kube_end(&fx);
}

TEST(an_expired_event_is_created_again)
{
    static const struct t_reply script[] = {
        {.status = 201, BODY("{}")}, {.status = 404, BODY("{}")}, {.status = 201, BODY("{}")}};

    kube_begin(&fx, script, DC_LEN(script));
    struct dc_kube_events *events = recorder(0);
    tell(events, "same");
    tell(events, "same");
    run_until(2);
    tell(events, "same");
    run_until(3);
    assert_int_equal(t_server_requests(fx.server), 3);
    assert_true(asked(1, "PATCH "));
    assert_true(asked(2, "POST "));
    assert_int_equal(failures, 0);
    dc_kube_events_free(events);
    kube_end(&fx);
}

TEST(a_failed_event_is_reported_and_forgotten)
{
    static const struct t_reply script[] = {{.status = 403, BODY("{}")}};

    kube_begin(&fx, script, 1);
    struct dc_kube_events *events = recorder(0);
    tell(events, "same");
    assert_true(kube_reaches(&fx, &failures, 1, 60000));
    tell(events, "same");
    assert_true(kube_reaches(&fx, &failures, 2, 60000));
    assert_true(asked(1, "POST "));
    dc_kube_events_free(events);
    kube_end(&fx);
}

TEST(the_number_of_remembered_events_is_limited)
{
    static const struct t_reply script[] = {{.status = 201, BODY("{}")}};
    static const char *const messages[] = {"a", "b", "c", "a", "c"};

    kube_begin(&fx, script, 1);
    struct dc_kube_events *events = recorder(2);
    for (size_t i = 0; i < DC_LEN(messages); i++) {
        tell(events, messages[i]);
        run_until(i + 1);
    }
    assert_int_equal(t_server_requests(fx.server), 5);
    assert_true(asked(2, "POST "));
    assert_true(asked(3, "POST "));  /* "a" was evicted for "c". */
    assert_true(asked(4, "PATCH ")); /* "c" was still known */
    dc_kube_events_free(events);
    kube_end(&fx);
}

TEST(the_number_of_events_in_flight_is_limited)
{
    static const struct t_reply script[] = {{BODY("{}"), .stall = true}};
    char message[16];
    int refused = 0;

    kube_begin(&fx, script, 1);
    struct dc_kube_events *events = recorder(0);
    for (int i = 0; i < 70; i++) {
        (void)snprintf(message, sizeof message, "%c%c", 'a' + i % 26, 'a' + i / 26);
        refused += tell(events, message) != 0;
    }
    assert_int_equal(refused, 6);
    assert_int_equal(tell(events, "aa"), 0); /* counting needs no request */
    dc_kube_events_free(events);
    kube_end(&fx);
}

TEST(long_names_and_messages_are_truncated_and_sanitised)
{
    static const struct t_reply script[] = {{.status = 201, BODY("{}")}};
    char message[3000], name[254];
    struct dc_err err = {0};

    kube_begin(&fx, script, 1);
    struct dc_kube_events *events = recorder(0);
    memset(message, 'm', sizeof message);
    /* A multi-byte character at the limit. */
    memcpy(message + DC_KUBE_EVENT_MESSAGE - 4, "\xc3\xa9", 2);
    message[sizeof message - 1] = '\0';
    memset(name, 'n', sizeof name);
    memcpy(name + 195, "-.-.-", 5);
    name[sizeof name - 1] = '\0';
    dc_autojson json_t *about = object(NULL, name);
    assert_int_equal(dc_kube_record_event(events, about, DC_KUBE_NORMAL, "Told", message, &err),
                     0);
    run_until(1);
    assert_int_equal(dc_kube_record_event(events, about, DC_KUBE_NORMAL, "Told", message, &err),
                     0);
    run_until(2);
    assert_true(asked(0, "POST /api/v1/namespaces/default/events?")); /* cluster-scoped */
    assert_true(asked(1, "mmm...\""));
    const char *path =
        strstr(t_server_request(fx.server, 1), "/events/nnn") + strlen("/events/");
    assert_int_equal(strspn(path, "n"), 195); /* no name ends in "-" */
    assert_int_equal(strcspn(path, "?"), 195 + 1 + strspn(path + 196, "0123456789abcdef"));
    const char *text = strstr(t_server_request(fx.server, 1), "\"mmm");
    assert_int_equal(strcspn(text + 1, "\""), DC_KUBE_EVENT_MESSAGE - 1);
    dc_kube_events_free(events);
    kube_end(&fx);
}

TEST(an_event_without_a_valid_object_or_reason_is_rejected)
{
    static const struct t_reply script[] = {{.status = 201, BODY("{}")}};
    dc_autojson json_t *no_kind =
        json_pack("{s:{s:s, s:s}}", "metadata", "name", "c", "uid", "u");
    dc_autojson json_t *about = object("n", "c");
    char reason[DC_KUBE_EVENT_REASON + 1] = {0};
    struct dc_err err = {0};

    memset(reason, 'R', DC_KUBE_EVENT_REASON);
    kube_begin(&fx, script, 1);
    struct dc_kube_events *events = recorder(0);
    assert_int_equal(dc_kube_record_event(events, no_kind, DC_KUBE_NORMAL, "R", "m", &err), -1);
    assert_int_equal(err.kind, DC_BAD_INPUT);
    dc_err_clear(&err);
    assert_int_equal(dc_kube_record_event(events, about, DC_KUBE_NORMAL, "", "m", &err), -1);
    dc_err_clear(&err);
    assert_int_equal(dc_kube_record_event(events, about, DC_KUBE_NORMAL, reason, "m", &err),
                     -1);
    dc_kube_events_free(events);
    kube_end(&fx);
}
