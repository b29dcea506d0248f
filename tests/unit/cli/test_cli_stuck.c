// SPDX-License-Identifier: Apache-2.0
/* unit/cli/test_cli_stuck.c - the state of each kind, and the outages that fail decant doctor. */
#include <string.h>

#include "base/num.h"
#include "cli/doctor/check.h"
#include "lib/test.h"

#define NOW_MS      3600000
#define LONG_AGO    "1970-01-01T00:10:00Z"
#define A_WHILE_AGO "1970-01-01T00:50:00Z"
#define RECENTLY    "1970-01-01T00:58:00Z"
#define JUST_NOW    "1970-01-01T00:59:00Z"

static size_t count_wrong(struct cli_observation *s)
{
    struct cli_findings f = {0};

    s->ns = "decant-system";
    s->now_ms = NOW_MS;
    s->stuck_after_s = 300;
    cli_check_stuck_objects(s, &f);
    const size_t n = cli_findings_count(&f, CLI_WRONG);
    cli_findings_done(&f);
    return n;
}

TEST(an_object_is_stuck_only_after_a_long_failure)
{
    static const struct {
        const char *phase, *type, *reason, *since, *state;
    } rows[] = {
        {"Ready", "Ready", "Ready", LONG_AGO, "done"},
        {"", "Ready", "NoClaim", LONG_AGO, "waiting"},
        {"Running", "Reconciling", "Pushing", LONG_AGO, "progressing"},
        {"Pending", "Reconciling", "SourceInUse", LONG_AGO, "waiting"},
        {"Pending", "Reconciling", "AgentLost", RECENTLY, "progressing"},
        {"Pending", "Reconciling", "AgentLost", A_WHILE_AGO, "stuck"},
        {"InProgress", "Reconciling", "Replacing", A_WHILE_AGO, "progressing"},
        {"InProgress", "Reconciling", "Replacing", LONG_AGO, "stuck"},
        {"Pending", "Stalled", "AgentUnreachable", A_WHILE_AGO, "stuck"},
        {"Pending", "Stalled", "InvalidDestination", LONG_AGO, "waiting"},
        {"Scheduled", "Stalled", "Overdue", LONG_AGO, "stuck"},
        {"", "Stalled", "PollFailed", LONG_AGO, "stuck"},
        {"ImportInProgress", "Stalled", "Error", LONG_AGO, "waiting"},
        {"Failed", "Stalled", "Error", LONG_AGO, "waiting"},
        {"ImportInProgress", "Bound", "Pending", LONG_AGO, "progressing"},
        {"UploadReady", "Bound", "Pending", LONG_AGO, "waiting"},
        {"Succeeded", "Bound", "Bound", LONG_AGO, "done"},
        {"Filling", "Populated", "Filling", LONG_AGO, "progressing"},
        {"Filling", "Populated", "WaitingForUpload", LONG_AGO, "waiting"},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        dc_autojson json_t *list = json_pack(
            "[{s{ss s[{ss ss ss}]}}]", "status", "phase", rows[i].phase, "conditions", "type",
            rows[i].type, "reason", rows[i].reason, "lastTransitionTime", rows[i].since);
        const struct dc_activity a = dc_activity_of(json_array_get(list, 0));

        assert_string_equal(dc_state_name(dc_state_at(&a, NOW_MS, DC_STUCK_MS)), rows[i].state);
        assert_int_equal(count_wrong(&(struct cli_observation){.active_objects[0].body = list}),
                         strcmp(rows[i].state, "stuck") == 0);
    }
}

static size_t count_notes(const char *type, const char *reason)
{
    dc_autojson json_t *list =
        json_pack("[{s{s[{ss ss}]}}]", "status", "conditions", "type", type, "reason", reason);
    struct cli_findings f = {0};

    cli_check_stuck_objects(&(struct cli_observation){.active_objects[0].body = list}, &f);
    const size_t n = cli_findings_count(&f, CLI_NOTE);
    assert_int_equal(cli_findings_count(&f, CLI_WRONG), 0);
    cli_findings_done(&f);
    return n;
}

TEST(notes_errors_that_users_fix)
{
    assert_int_equal(count_notes("Stalled", "CopyFailed"), 1);
    assert_int_equal(count_notes("Reconciling", "SecretNotFound"), 1);
    assert_int_equal(count_notes("Reconciling", "SourceInUse"), 0);
    assert_int_equal(count_notes("Ready", "NoClaim"), 0);
}

static json_t *make_event(const char *reason, const char *at)
{
    return json_pack("{s{ss} s{ss} ss ss}", "metadata", "namespace", "decant-system",
                     "involvedObject", "uid", "u", "reason", reason, "lastTimestamp", at);
}

static size_t count_unreachable(const char *failed, const char *recovered, const char *led)
{
    dc_autojson json_t *pods =
        json_pack("[{s{ss ss}}]", "metadata", "uid", "u", "namespace", "decant-system");
    dc_autojson json_t *events = json_pack("[oo]", make_event("AgentUnreachable", failed),
                                           make_event("AgentReachable", recovered));
    dc_autojson json_t *lease = json_pack("{s{ss}}", "spec", "acquireTime", led);

    return count_wrong(&(struct cli_observation){.list[CLI_PODS].body = pods,
                                                 .pod_events.body = events,
                                                 .object[CLI_LEASE].body = lease});
}

TEST(reports_unreachable_agents)
{
    assert_int_equal(count_unreachable(RECENTLY, LONG_AGO, LONG_AGO), 1);
    assert_int_equal(count_unreachable(RECENTLY, JUST_NOW, LONG_AGO), 0);
    assert_int_equal(count_unreachable(RECENTLY, LONG_AGO, JUST_NOW), 0);
    assert_int_equal(count_unreachable(A_WHILE_AGO, LONG_AGO, LONG_AGO), 0);
}

TEST(reports_failing_gateways)
{
    dc_autojson json_t *pages = json_pack("{s{si si} s{si si} sn}", "a", "api", 90, "agents", 5,
                                          "b", "api", 0, "agents", 90, "c");

    assert_int_equal(count_wrong(&(struct cli_observation){.gateway_failures = pages}), 2);
}
