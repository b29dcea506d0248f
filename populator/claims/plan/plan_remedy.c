// SPDX-License-Identifier: Apache-2.0
/*
 * plan/plan_remedy.c - which failures end a fill, and what a person has to change after one.
 *
 * Only what a person alone can correct ends a fill: the source, its credentials, the size. All
 * else gets better by itself, however long it takes (a driver that is away, a server that is down, a
 * full node), and is tried for ever, as kubelet does. So is a reason that nobody has heard of.
 */
#include "base/num.h"
#include "plan/plan.h"
#include "plan/steps.h"

static enum dc_remedy find_remedy(const char *reason, bool retryable)
{
    struct dc_err err;

    dc_err_from_record(&(struct dc_err_record){reason, "", "", .temporary = retryable}, &err);
    return dc_err_remedy(&err);
}

bool dc_plan_passes(const char *reason, bool retryable)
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

void plan_report_remedy(const struct dc_observed *o, const char *reason, const char *message,
                        struct dc_cause cause, struct dc_action *a)
{
    /* What of an Import is to be corrected; NULL: the claim's size. */
    static const char *const advice[] = {
        [DC_REMEDY_SOURCE] = "the file, or its url",
        [DC_REMEDY_ACCESS] = "its url, or the Secret in secretRef, or the ConfigMap in certConfigMap",
        [DC_REMEDY_SPEC] = "the file, or the spec",
        [DC_REMEDY_CONTENT] = "the file, or spec.checksum",
        [DC_REMEDY_LARGER_VOLUME] = NULL,
    };
    const char *kind = o->claim.source_kind, *name = o->claim.source_name;
    const char *what = advice[find_remedy(reason, false)];
    bool import = plan_same(kind, "Import");

    if (!what)
        plan_report(a, DC_PHASE_Failed, DC_EVENT_WARNING, reason, "%.400s" DC_PLAN_REMEDY_SIZE,
                    message);
    else
        plan_report(a, DC_PHASE_Failed, DC_EVENT_WARNING, reason,
                    "%.300s" DC_PLAN_REMEDY
                    "%s%s %s%s; to start over, change that %s or annotate the "
                    "claim with populator.cdi.kubevirt.io/retry",
                    message, import ? what : "", import ? " of Import" : kind, name,
                    import ? "" : " or what it brings", kind);
    plan_add_error(a, message, cause);
}
