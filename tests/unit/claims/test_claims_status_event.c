// SPDX-License-Identifier: Apache-2.0
/* unit/claims/test_claims_status_event.c - an Event that tells of progress goes with the Population that says the same. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "base/num.h"
#include "claims/status.h"
#include "unit/kube/kube_fixture.h"

static const struct t_reply script[] = {
    {.status = 201, BODY("{}"), .hold_after = 1},
    {BODY("{\"metadata\":{\"ownerReferences\":[{\"uid\":\"u\"}]}}")},
};

static struct kube_fixture fx;
static struct dc_kube_events *events;
static struct dc_statuses *statuses;
static struct dc_backlog backlog;
static struct dc_entry entry;
static unsigned settled;

static void on_settled(void *arg, const char *uid)
{
    (void)arg, (void)uid;
    settled++;
}

static int set_up(void **state)
{
    static char ns[] = "n", name[] = "disk";
    const struct dc_kube_events_spec who = {.component = "test", .instance = "1"};
    struct dc_err err = {0};

    (void)state;
    kube_begin(&fx, script, DC_LEN(script));
    assert_int_equal(dc_kube_events_new(fx.kube, &who, &events, &err), 0);
    const struct dc_statuses_spec spec = {.loop = fx.loop,
                                          .kube = fx.kube,
                                          .events = events,
                                          .backlog = &backlog,
                                          .settled = on_settled};
    entry = (struct dc_entry){.uid = "u", .ns = ns, .name = name};
    backlog = (struct dc_backlog){0};
    settled = 0;
    return dc_statuses_new(&spec, &statuses, &err);
}

static int tear_down(void **state)
{
    (void)state;
    dc_statuses_free(statuses);
    dc_kube_events_free(events);
    kube_end(&fx);
    return 0;
}

static void report_reason(const char *reason, bool passing)
{
    dc_autojson json_t *claim =
        json_pack("{ss ss s{ss ss ss}}", "apiVersion", "v1", "kind", "PersistentVolumeClaim",
                  "metadata", "namespace", "n", "name", "disk", "uid", "u");
    const struct dc_report report = {.phase = DC_PHASE_Provisioning,
                                     .event = passing ? DC_EVENT_PASSING : DC_EVENT_NONE,
                                     .reason = reason,
                                     .message = "waiting"};

    dc_status_report(statuses, &entry, claim, &report,
                     &(struct dc_status_facts){.node = "", .digest = ""});
}

static void run_until(bool (*is_so)(void))
{
    const unsigned never = 0;

    for (int i = 0; i < 6000 && !is_so(); i++)
        (void)kube_reaches(&fx, &never, 1, 10);
    assert_true(is_so());
}

static bool is_creating(void)
{
    return t_server_requests(fx.server) > 0;
}

static bool is_idle(void)
{
    struct dc_kube_stats stats;

    dc_kube_stats(fx.kube, &stats);
    return settled > 0 && stats.running == 0;
}

/* Let the server answer, and count the Events that it gets until all is written. */
static size_t count_events(void)
{
    size_t n = 0;

    t_server_go(fx.server);
    run_until(is_idle);
    for (size_t i = 0; i < t_server_requests(fx.server); i++)
        n += strstr(t_server_request(fx.server, i), "POST /api/v1/namespaces/n/events") != NULL;
    return n;
}

static void test_told_while_the_population_is_made(void **state)
{
    (void)state;
    report_reason("Snapshotting", false);
    run_until(is_creating);
    report_reason("Provisioning", true);
    assert_int_equal(count_events(), 1);
}

static void test_passed_before_the_first_write(void **state)
{
    (void)state;
    report_reason("Provisioning", true);
    report_reason("Attaching", false);
    assert_int_equal(count_events(), 0);
}

/* The Event alone; and when the backlog is over, the Population. */
static void test_in_a_backlog(void **state)
{
    const unsigned never = 0;

    (void)state;
    backlog.until_ms = UINT64_MAX;
    report_reason("Provisioning", true);
    run_until(is_creating);
    assert_non_null(strstr(t_server_request(fx.server, 0), "POST /api/v1/namespaces/n/events"));
    (void)kube_reaches(&fx, &never, 1, 100);
    assert_int_equal(t_server_requests(fx.server), 1);
    backlog.until_ms = 0;
    assert_int_equal(count_events(), 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_told_while_the_population_is_made, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(test_passed_before_the_first_write, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_in_a_backlog, set_up, tear_down),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
