// SPDX-License-Identifier: Apache-2.0
/* claims/status.c before an API server: Populations of claims that have ended, and trouble. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "base/num.h"
#include "claims/status.h"
#include "unit/kube/kube_fixture.h"

#define OWNED_BY(uid) BODY("{\"metadata\":{\"ownerReferences\":[{\"uid\":\"" uid "\"}]}}")

/* The answers to what is asked, in order; after the last one the display is given up. */
struct row {
    const char *name;
    struct t_reply script[4];
    unsigned n;
};

static void on_settled(void *arg, const char *uid)
{
    (void)arg;
    (void)uid;
}

static const struct dc_status_facts facts = {.node = "node-1", .digest = "", .attempt = 1};

static struct dc_statuses *begin(struct kube_fixture *fx, const struct t_reply *script,
                                 size_t n)
{
    static const struct dc_backlog none;
    struct dc_statuses *all = NULL;
    struct dc_err err = {0};

    kube_begin(fx, script, n);
    const struct dc_statuses_spec spec = {
        .loop = fx->loop, .kube = fx->kube, .backlog = &none, .settled = on_settled};
    assert_int_equal(dc_statuses_new(&spec, &all, &err), 0);
    return all;
}

static bool asked_within(struct kube_fixture *fx, unsigned want, int ms)
{
    for (int i = 0; i < ms / 10 && t_server_requests(fx->server) < want; i++) {
        const unsigned never = 0;

        (void)kube_reaches(fx, &never, 1, 10);
    }
    return t_server_requests(fx->server) == want;
}

static bool asked(struct kube_fixture *fx, unsigned want)
{
    return asked_within(fx, want, 4000);
}

/* Told once and ended: what is asked is asked, and nothing is left, whatever the answer. */
static void ends_with(const struct row *row)
{
    static const struct dc_report report = {
        .phase = DC_PHASE_Filling, .reason = "Filling", .message = "m"};
    const unsigned never = 0;
    struct dc_entry entry = {.uid = "u-1", .ns = (char[]){"n"}, .name = (char[]){"claim"}};
    struct kube_fixture fx;
    struct dc_statuses *all;

    all = begin(&fx, row->script, row->n);
    dc_status_report(all, &entry, NULL, &report, &facts);
    assert_false(dc_status_settled(&entry));
    dc_status_end(&entry, false);
    assert_null(entry.status);
    if (!asked(&fx, row->n))
        fail_msg("%s: %zu requests, expected %u", row->name, t_server_requests(fx.server),
                 row->n);
    (void)kube_reaches(&fx, &never, 1, 50); /* the last answer comes in */
    dc_statuses_free(all);
    kube_end(&fx);
}

static void test_ended(void **state)
{
    static const struct row rows[] = {
        {"written", {{.status = 201, BODY("{}")}, {.status = 200, OWNED_BY("u-1")}}, 2},
        {"none may be made", {{.status = 403, BODY("{}")}}, 1},
        {"the status may not be written",
         {{.status = 201, BODY("{}")}, {.status = 403, BODY("{}")}},
         2},
        {"an older one may not be deleted",
         {{.status = 409, BODY("{\"reason\":\"AlreadyExists\"}")},
          {.status = 200, OWNED_BY("u-0")},
          {.status = 403, BODY("{}")}},
         3},
    };

    (void)state;
    for (size_t i = 0; i < DC_LEN(rows); i++)
        ends_with(&rows[i]);
}

/* A claim that is filled in no time: made once, and written once, with what was told last. */
static void test_merged(void **state)
{
    static const struct t_reply script[] = {{.status = 201, BODY("{}")},
                                            {.status = 200, OWNED_BY("u-1")}};
    struct dc_report report = {
        .phase = DC_PHASE_Provisioning, .reason = "Provisioning", .message = "m"};
    const unsigned never = 0;
    struct dc_entry entry = {.uid = "u-1", .ns = (char[]){"n"}, .name = (char[]){"claim"}};
    struct kube_fixture fx;
    struct dc_statuses *all;

    (void)state;
    all = begin(&fx, script, DC_LEN(script));
    dc_status_report(all, &entry, NULL, &report, &facts);
    (void)kube_reaches(&fx, &never, 1, 100);
    report.phase = DC_PHASE_Filling;
    dc_status_report(all, &entry, NULL, &report, &facts);
    (void)kube_reaches(&fx, &never, 1, 50);
    assert_int_equal(t_server_requests(fx.server), 0);
    report.phase = DC_PHASE_Succeeded;
    dc_status_report(all, &entry, NULL, &report, &facts);
    assert_true(asked(&fx, 2));
    (void)kube_reaches(&fx, &never, 1, 50);
    assert_true(dc_status_settled(&entry));
    dc_status_end(&entry, false);
    dc_statuses_free(all);
    assert_int_equal(t_server_requests(fx.server), 2);
    kube_end(&fx);
}

/* However many wait and have nothing new to say: the one that has is written soon. */
static void test_soon(void **state)
{
    enum { CLAIMS = 60, SOON_MS = 2500 };
    struct dc_report report = {
        .phase = DC_PHASE_Provisioning, .reason = "Provisioning", .message = "m"};
    struct dc_entry entries[CLAIMS];
    struct t_reply script[2 * CLAIMS + 1];
    struct kube_fixture fx;
    struct dc_statuses *all;

    (void)state;
    for (size_t i = 0; i < DC_LEN(script); i++)
        script[i] = (struct t_reply){.status = 200, OWNED_BY("u-1")};
    all = begin(&fx, script, DC_LEN(script));
    for (size_t i = 0; i < CLAIMS; i++) {
        entries[i] =
            (struct dc_entry){.uid = "u-1", .ns = (char[]){"n"}, .name = (char[]){"claim"}};
        dc_status_report(all, &entries[i], NULL, &report, &facts);
    }
    assert_true(asked(&fx, 2 * CLAIMS));
    report.phase = DC_PHASE_Filling;
    dc_status_report(all, &entries[0], NULL, &report, &facts);
    assert_true(asked_within(&fx, DC_LEN(script), SOON_MS));
    dc_statuses_free(all);
    kube_end(&fx);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_ended),
                                       cmocka_unit_test(test_merged),
                                       cmocka_unit_test(test_soon)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
