// SPDX-License-Identifier: Apache-2.0
/*
 * plan/plan_remedy.c - which failures end a fill, and what a person has to change after one.
 *
 * Only what a person alone can put right is in the table: the source, its credentials, the size. All
 * else gets better by itself, however long it takes (a driver that is away, a server that is down, a
 * full node), and is tried for ever, as kubelet does. So is a reason that nobody has heard of.
 */
#include "base/num.h"
#include "plan/plan.h"
#include "plan/steps.h"

/* Reasons of DC_ERR_KINDS, as agents tell them. */
static const struct {
    const char *reason;
    const char *import; /* what of an Import is to be corrected; NULL: the claim's size */
} remedies[] = {
    {"InvalidSource", "the file, or its url"},
    {"SourceNotFound", "the file, or its url"},
    {"AccessDenied", "its url, or the Secret in secretRef, or the ConfigMap in certConfigMap"},
    {"Unsupported", "the file, or the spec"},
    {"SourceCorrupt", "the file, or spec.checksum"},
    {"VolumeTooSmall", NULL},
};

static int find_remedy(const char *reason)
{
    for (size_t i = 0; i < DC_LEN(remedies); i++) {
        if (plan_same(remedies[i].reason, reason))
            return (int)i;
    }
    return -1;
}

bool dc_plan_passes(const char *reason, bool retryable)
{
    return retryable || find_remedy(reason) < 0;
}

void plan_report_remedy(const struct dc_observed *o, const char *reason, const char *message,
                        struct dc_action *a)
{
    const char *kind = o->claim.source_kind, *name = o->claim.source_name;
    const char *what = remedies[find_remedy(reason)].import;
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
}
