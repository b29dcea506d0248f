// SPDX-License-Identifier: Apache-2.0
/* plan/plan_action.c - what all phases decide and report with. */
#include <stdarg.h>
#include <stdio.h>

#include "base/backoff.h"
#include "base/num.h"
#include "base/text.h"
#include "plan/steps.h"

const char *dc_action_name(enum dc_action_kind kind)
{
    static const char *const names[] = {
#define X(name, text) [DC_ACT_##name] = #name,
        DC_ACTIONS(X)
#undef X
    };
    /* Logs and metrics have these under the names that they were released with. */
    static const char *const released[DC_ACT_COUNT] = {
        [DC_ACT_SHARE_SNAPSHOT] = "HAND_OVER",
        [DC_ACT_CREATE_COPY_SOURCE] = "CREATE_STAND",
        [DC_ACT_CREATE_SECOND_VOLUME] = "CREATE_TWIN",
        [DC_ACT_CREATE_HIDDEN_CLAIM] = "CREATE_PRIME",
        [DC_ACT_END_EXPORT] = "END_LENDING",
        [DC_ACT_DELETE_HIDDEN_CLAIM] = "DELETE_PRIME",
        [DC_ACT_RELEASE_HIDDEN_CLAIM] = "RELEASE_PRIME",
        [DC_ACT_DELETE_COPY_SOURCE] = "DROP_STAND",
        [DC_ACT_DELETE_SNAPSHOT] = "DROP_HANDOVER",
    };

    return released[kind] ? released[kind] : names[kind];
}

const char *dc_phase_name(enum dc_phase phase)
{
    static const char *const names[] = {[DC_PHASE_NONE] = "",
#define X(name) [DC_PHASE_##name] = #name,
                                        DC_PHASES(X)
#undef X
    };

    return names[phase];
}

uint64_t dc_plan_backoff_ms(unsigned n, uint8_t jitter)
{
    static const struct dc_backoff backoff = {.base_ms = 500, .cap_ms = 60000};

    return dc_backoff_around_ms(&backoff, DC_MAX(n, 1u) - 1, jitter);
}

bool plan_do(struct dc_action *a, enum dc_action_kind kind)
{
    a->kind = kind;
    return true;
}

bool plan_must_wait(const struct dc_observed *o, uint64_t since_ms, uint64_t wait_ms,
                    struct dc_action *a)
{
    uint64_t passed = o->now_ms > since_ms ? o->now_ms - since_ms : 0;

    if (passed >= wait_ms)
        return false;
    a->wait_ms = wait_ms - passed;
    return true;
}

void plan_wake_within(struct dc_action *a, uint64_t ms)
{
    a->wait_ms = a->wait_ms > 0 ? DC_MIN(a->wait_ms, ms) : ms;
}

const char *plan_agent_advice(bool node_down)
{
    return node_down ? "its node is down: bring it back, or delete the Node object if that "
                       "machine is gone for good"
                     : "after an update it is back in a moment; if it is not, see kubectl "
                       "describe daemonset decant-node";
}

void plan_report(struct dc_action *a, enum dc_phase phase, enum dc_event_type event,
                 const char *reason, const char *fmt, ...)
{
    char text[sizeof a->report.message];
    va_list ap;

    a->report.phase = phase;
    a->report.event = event;
    a->report.reason = reason;
    a->report.error = NULL;
    va_start(ap, fmt);
    if (vsnprintf(text, sizeof text, fmt, ap) < 0)
        text[0] = '\0';
    va_end(ap);
    (void)dc_visible_copy(text, a->report.message, sizeof a->report.message);
}

bool plan_secrets(const struct dc_observed *o, enum dc_phase phase, struct dc_action *a)
{
    const struct dc_obs_secrets *s = &o->secrets;

    switch (s->state) {
    case DC_SECRETS_READY:
        return false;
    case DC_SECRETS_UNREAD:
        return plan_do(a, DC_ACT_READ_SECRETS);
    case DC_SECRETS_MISSING:
        break;
    }
    plan_report(a, phase, DC_EVENT_WARNING, "SecretNotFound", "%s; looking again by itself",
                s->problem);
    if (plan_must_wait(o, s->at_ms, dc_plan_backoff_ms(s->tries, o->jitter), a))
        return true;
    return plan_do(a, DC_ACT_READ_SECRETS);
}

bool plan_record(const char *node, int64_t generation, struct dc_action *a)
{
    a->node = node;
    a->generation = generation;
    return plan_do(a, DC_ACT_RECORD_FILL);
}
