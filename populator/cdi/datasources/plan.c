// SPDX-License-Identifier: Apache-2.0
/* datasources/plan.c - see plan.h. */
#include "datasources/plan.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

static const struct dc_ds_ref nothing = {DC_DS_NOTHING, "", ""};

static bool is_origin(const struct dc_ds_ref *ref)
{
    return ref->kind == DC_DS_CLAIM || ref->kind == DC_DS_SNAPSHOT;
}

struct dc_ds_ref dc_ds_find_origin(const struct dc_ds_observed *o)
{
    if (is_origin(&o->named))
        return o->named;
    if (o->named.kind == DC_DS_DATASOURCE && strcmp(o->named.ns, o->self.ns) == 0 &&
        o->next_exists && is_origin(&o->next))
        return o->next;
    return nothing;
}

__attribute__((format(printf, 3, 4))) static void set_reason(struct dc_ds_plan *p,
                                                             const char *reason,
                                                             const char *fmt, ...)
{
    va_list args;

    p->reason = reason;
    va_start(args, fmt);
    (void)vsnprintf(p->message, sizeof p->message, fmt, args);
    va_end(args);
}

/* Nothing can be cloned: why. */
static void plan_unresolved(const struct dc_ds_observed *o, struct dc_ds_plan *p)
{
    const struct dc_ds_ref *named = &o->named;

    if (named->kind != DC_DS_DATASOURCE)
        set_reason(p, "NoSource", "spec.source is empty; expected pvc, snapshot or dataSource");
    else if (strcmp(named->ns, o->self.ns) != 0)
        set_reason(p, "CrossNamespaceReference",
                   "spec.source.dataSource is in namespace %s; expected a DataSource in %s",
                   named->ns, o->self.ns);
    else if (strcmp(named->name, o->self.name) == 0)
        set_reason(p, "SelfReference",
                   "spec.source.dataSource names this DataSource itself; expected another one");
    else if (!o->next_exists)
        set_reason(p, "NotFound", "DataSource %s/%s does not exist", named->ns, named->name);
    else if (o->next.kind == DC_DS_DATASOURCE)
        set_reason(
            p, "MaxReferenceDepthReached",
            "DataSource %s names a further DataSource, %s; expected one that names a claim "
            "or snapshot",
            named->name, o->next.name);
    else
        set_reason(p, "NoSource", "spec.source of DataSource %s is empty", named->name);
}

static void plan_claim(const struct dc_ds_observed *o, struct dc_ds_plan *p)
{
    const char *ns = p->origin.ns, *name = p->origin.name, *phase = o->origin.phase;
    /* The DataVolume may be behind its claim. */
    bool follows = phase[0] && strcmp(phase, "Succeeded") != 0;

    if (o->origin.unfilled)
        set_reason(p, "Failed",
                   "claim %s/%s is bound to a volume that was not filled from its source", ns,
                   name);
    else if (follows)
        set_reason(p, phase, "claim %s/%s is not filled yet: its DataVolume has the phase %s",
                   ns, name, phase);
    else if (o->origin.exists || phase[0])
        set_reason(p, "Pending", "claim %s/%s has no volume yet", ns, name);
    else
        set_reason(p, "NotFound", "claim %s/%s does not exist", ns, name);
}

static void plan_snapshot(const struct dc_ds_observed *o, struct dc_ds_plan *p)
{
    if (o->origin.exists)
        set_reason(p, "SnapshotNotReady", "VolumeSnapshot %s/%s is not ready to use",
                   p->origin.ns, p->origin.name);
    else
        set_reason(p, "NotFound", "VolumeSnapshot %s/%s does not exist", p->origin.ns,
                   p->origin.name);
}

void dc_ds_plan_next(const struct dc_ds_observed *o, struct dc_ds_plan *ret)
{
    *ret = (struct dc_ds_plan){.origin = dc_ds_find_origin(o)};
    if (ret->origin.kind == DC_DS_NOTHING) {
        plan_unresolved(o, ret);
    } else if (o->origin.exists && o->origin.ready) {
        ret->ready = true;
        /* Scripts compare this sentence. */
        set_reason(ret, "Ready", "DataSource is ready to be consumed");
    } else if (ret->origin.kind == DC_DS_CLAIM) {
        plan_claim(o, ret);
    } else {
        plan_snapshot(o, ret);
    }
}
