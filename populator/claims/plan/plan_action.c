// SPDX-License-Identifier: Apache-2.0
/* plan/plan_action.c - helpers with which all steps set the action and the report. */
#include <fnmatch.h>
#include <stdarg.h>
#include <stdio.h>

#include "base/crypto/hash.h"
#include "base/error_advice.h"
#include "base/num.h"
#include "base/text/text.h"
#include "base/time/backoff.h"
#include "plan/plan.h"
#include "plan/steps.h"

const char *dc_action_name(enum dc_action_kind kind)
{
    static const char *const names[] = {
#define X(name, text) [DC_ACT_##name] = #name,
        DC_ACTIONS(X)
#undef X
    };
    /* These actions keep their released names in logs and metrics. */
    static const char *const released[DC_ACT_COUNT] = {
        [DC_ACT_SHARE_SNAPSHOT] = "HAND_OVER",
        [DC_ACT_CREATE_COPY_SOURCE] = "CREATE_STAND",
        [DC_ACT_CREATE_DUPLICATE_PV] = "CREATE_TWIN",
        [DC_ACT_CREATE_TEMPORARY_PVC] = "CREATE_PRIME",
        [DC_ACT_BIND_TEMPORARY_PVC] = "BIND_HIDDEN",
        [DC_ACT_CREATE_PROXY] = "TENANT_CLAIM",
        [DC_ACT_END_SECOND_AGENT] = "END_LENDING",
        [DC_ACT_DELETE_TEMPORARY_PVC] = "DELETE_PRIME",
        [DC_ACT_RELEASE_TEMPORARY_PVC] = "RELEASE_PRIME",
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

bool plan_choose_action(struct dc_action *a, enum dc_action_kind kind)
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
    return node_down
               ? "its node is down: bring it back, or delete the Node object if the node is "
                 "permanently gone"
               : "this is normal during an update; if it persists, run kubectl decant doctor";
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
    (void)dc_escape_unprintable(text, a->report.message, sizeof a->report.message);
}

void plan_advise_owner(const struct dc_observed *o, struct dc_action *a, const char *fmt, ...)
{
    const struct dc_report was = a->report;
    char advice[sizeof was.message] = "";
    va_list ap;

    if (o->claim.is_internal)
        return;
    va_start(ap, fmt);
    (void)vsnprintf(advice, sizeof advice, fmt, ap);
    va_end(ap);
    plan_report(a, was.phase, was.event, was.reason, "%s%s", was.message, advice);
}

bool plan_secrets(const struct dc_observed *o, enum dc_phase phase, struct dc_action *a)
{
    const struct dc_obs_secrets *s = &o->secrets;

    switch (s->state) {
    case DC_SECRETS_READY:
        return false;
    case DC_SECRETS_UNREAD:
        return plan_choose_action(a, DC_ACT_READ_SECRETS);
    case DC_SECRETS_MISSING:
        break;
    }
    plan_report(a, phase, DC_EVENT_WARNING,
                s->of_credentials ? "LoginFailed" : "SecretNotFound",
                "%s; checking again automatically", s->problem);
    if (plan_must_wait(o, s->at_ms, dc_plan_backoff_ms(s->tries, o->jitter), a))
        return true;
    return plan_choose_action(a, DC_ACT_READ_SECRETS);
}

bool plan_record_fill(const char *node, int64_t generation, struct dc_action *a)
{
    a->node = node;
    a->generation = generation;
    return plan_choose_action(a, DC_ACT_RECORD_FILL);
}

bool plan_record_next_generation(const struct dc_observed *o, bool sends, struct dc_action *a)
{
    a->upload_in_progress = sends;
    return plan_record_fill(o->temporary_pvc.node, o->temporary_pvc.generation + 1, a);
}

/* --- Failures --- */

/*
 * Returns what has to change after a failure. Only errors that a user must correct end a fill,
 * such as a wrong source, credentials or size. All others, including unknown reasons, are
 * retried forever, as kubelet does.
 */

static enum dc_remedy find_remedy(const char *reason, bool retryable)
{
    struct dc_err err;

    dc_err_from_record(&(struct dc_err_record){reason, "", "", .temporary = retryable}, &err);
    return dc_err_remedy(&err);
}

bool dc_failure_is_temporary(const char *reason, bool retryable)
{
    return find_remedy(reason, retryable) == DC_REMEDY_RETRY;
}

void plan_add_error(struct dc_action *a, const char *error, struct dc_cause cause)
{
    if (cause.remedy == DC_REMEDY_NONE)
        cause.remedy = find_remedy(a->report.reason, a->report.phase != DC_PHASE_Failed);
    a->report.error = error;
    a->report.cause = cause;
}

/* A retry alone does not help if the failed attempt has used up a one-time link. */
static const char *advise_on_one_time_link(enum dc_remedy remedy, struct dc_cause cause)
{
    if (cause.http_status >= 400)
        return "The link may have expired, or been used up by another PVC or an earlier "
               "attempt. To retry,";
    if (remedy == DC_REMEDY_LARGER_VOLUME)
        return "This attempt may have used up the link. Recreate the PVC with a larger size, "
               "and";
    return "This attempt may have used up the link. Fix the error, and";
}

void plan_report_remedy(const struct dc_observed *o, const char *reason, const char *message,
                        struct dc_cause cause, struct dc_action *a)
{
    const char *name = o->claim.source_name;
    const struct dc_audience audience = {DC_FOR_IMPORT, name, o->source.secret,
                                         fnmatch("datavolume-*-*-*-*-*", name, 0) == 0};
    const enum dc_remedy remedy = find_remedy(reason, false);
    char advice[DC_ADVICE_SIZE] = "";

    if (plan_text_equals(o->claim.source_kind, "Import"))
        (void)dc_advise(cause.problem, audience, advice);
    if (o->source.single_request)
        plan_report(a, DC_PHASE_Failed, DC_EVENT_WARNING, reason,
                    "%.300s. %s set spec.http.url in Import %s to a new link", message,
                    advise_on_one_time_link(remedy, cause), name);
    else if (o->claim.is_internal)
        plan_report(a, DC_PHASE_Failed, DC_EVENT_WARNING, reason, "%s", message);
    else if (remedy == DC_REMEDY_LARGER_VOLUME)
        plan_report(a, DC_PHASE_Failed, DC_EVENT_WARNING, reason,
                    "%.400s; recreate the PVC with a larger size", message);
    else if (advice[0])
        plan_report(a, DC_PHASE_Failed, DC_EVENT_WARNING, reason,
                    "%.400s%s; Decant then retries", message, advice);
    else if (o->cache.is_cache_pvc) /* Users cannot retry the PVC of a cached volume. */
        plan_report(a, DC_PHASE_Failed, DC_EVENT_WARNING, reason, "%s", message);
    else
        plan_report(a, DC_PHASE_Failed, DC_EVENT_WARNING, reason,
                    "%.400s. Once %s is fixed, run: kubectl decant retry %s -n %s", message,
                    remedy == DC_REMEDY_STORAGE ? "the storage" : "this", o->claim.name,
                    o->claim.ns);
    plan_add_error(a, message, cause);
}

/* --- Stalls --- */

#define STALL_MS (DC_STALL_MINUTES * UINT64_C(60000))

/*
 * Whether the wait can count as a stall. Warnings already explain the problem, users may take
 * any time, and the PVCs ahead in a queue or in the cache are monitored themselves.
 */
static bool is_ordinary_wait(const struct dc_action *a)
{
    const struct dc_report *r = &a->report;

    return a->kind == DC_ACT_REST && r->event != DC_EVENT_WARNING &&
           r->phase != DC_PHASE_NONE && r->phase != DC_PHASE_Succeeded &&
           r->phase != DC_PHASE_Failed &&
           !plan_text_equals(r->reason, "WaitForFirstConsumer") &&
           !plan_text_equals(r->reason, "WaitingForUpload") &&
           !plan_text_equals(r->reason, "WaitingForCache") &&
           !plan_text_equals(r->reason, "WaitingForSlot");
}

void dc_stall_check(struct dc_stall *stall, const struct dc_observed *o, uint64_t pulled_bytes,
                    struct dc_action *a)
{
    if (!is_ordinary_wait(a)) {
        stall->hash = 0;
        return;
    }
    const struct dc_report was = a->report;
    uint64_t hash =
        (dc_hash_text(was.message) + pulled_bytes + o->fill.durable_bytes) | UINT64_C(1) << 63;

    if (hash != stall->hash)
        *stall = (struct dc_stall){hash, o->now_ms};
    if (o->now_ms - stall->since_ms < STALL_MS)
        plan_wake_within(a, stall->since_ms + STALL_MS - o->now_ms);
    else
        plan_report(a, was.phase, DC_EVENT_WARNING, was.reason,
                    "%.400s; there has been no progress for %u minutes. Unless the storage is "
                    "that slow, an administrator has to check the CSI driver and the events in "
                    "the volumes namespace",
                    was.message, DC_STALL_MINUTES);
}
