// SPDX-License-Identifier: Apache-2.0
/* unit/plan/test_plan_import.c - what happens to an Import that no PVC references. */
#include "lib/test.h"
#include "plan_fixture.h"

#define CASES(X)                                                                           \
    X(all_there, PROBE, "", )                                                              \
    X(bad_spec, REST, "InvalidSource", o->source.refusal = "no url")                       \
    X(no_agent, REST, "NoAgent", o->agents.any_node = "")                                  \
    X(probe_pod, PROBE, "", o->agents.any_node = ""; o->probe_pod.is_allowed = true)       \
    X(probe_pod_refused, PROBE, "NoAgent", o->agents.any_node = "";                        \
      o->probe_pod.is_allowed = true; o->probe_pod.reason = "WorkerRefused";               \
      o->probe_pod.message = "quota")                                                      \
    X(secrets_unread, READ_SECRETS, "", o->secrets.state = DC_SECRETS_UNREAD)              \
    X(secret_missing, REST, "SecretNotFound", o->secrets.state = DC_SECRETS_MISSING;       \
      o->secrets.problem = "waiting for Secret login"; o->secrets.tries = 1;               \
      o->secrets.at_ms = AT_MS)                                                            \
    X(secret_asked_again, READ_SECRETS, "SecretNotFound",                                  \
      o->secrets.state = DC_SECRETS_MISSING;                                               \
      o->secrets.problem = "waiting for Secret login"; o->secrets.tries = 1;               \
      o->secrets.at_ms = AT_MS - 1000)                                                     \
    X(unreachable, REST, "", o->probe.state = DC_PROBE_FAILED; o->probe.tries = 1;         \
      o->probe.at_ms = AT_MS; o->secrets.state = DC_SECRETS_UNREAD)                        \
    X(unreachable_before, PROBE, "", o->probe.state = DC_PROBE_FAILED; o->probe.tries = 1; \
      o->probe.at_ms = AT_MS - 1000)

#define CHANGE(name, action, reason, change)         \
    static void change_##name(struct dc_observed *o) \
    {                                                \
        (void)o;                                     \
        change;                                      \
    }
CASES(CHANGE)

#define ROW(name, action, reason, change) {#name, change_##name, DC_ACT_##action, reason},

TEST(an_import_is_probed_again_after_a_temporary_error)
{
    static const struct {
        const char *name;
        void (*change)(struct dc_observed *o);
        enum dc_action_kind action;
        const char *reason;
    } rows[] = {CASES(ROW)};

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct dc_observed o;
        struct dc_action a;

        at_resolve(&o);
        o.probe.state = DC_PROBE_NONE;
        rows[i].change(&o);
        dc_plan_import(&o, &a);
        if (a.kind != rows[i].action ||
            strcmp(a.report.reason ? a.report.reason : "", rows[i].reason) != 0)
            fail_msg("%s: %s, %s", rows[i].name, dc_action_name(a.kind), a.report.reason);
        /*
         * An error that can be fixed without editing the Import is retried, by a timer or when
         * an agent appears.
         */
        if (a.kind == DC_ACT_REST && !o.source.refusal[0] && o.agents.any_node[0])
            assert_int_not_equal(a.wait_ms, 0);
    }
}
