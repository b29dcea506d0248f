// SPDX-License-Identifier: Apache-2.0
/* restores/messages.c - describes a restore's progress in its Complete condition. */
#include "restores/messages.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

/* Returns the name of the first PVC at `step`. Some volume must be at that step. */
static const char *find_pvc_at_step(const struct dc_wr_observed *o, enum dc_wr_step step)
{
    size_t i = 0;

    while (dc_wr_next_step(o, i) != step)
        i++;
    return o->volumes[i].name;
}

static size_t count_copied(const struct dc_wr_observed *o)
{
    size_t n = 0;

    for (size_t i = 0; i < o->n_volumes; i++)
        n += o->volumes[i].copy.bound || o->volumes[i].is_pv_recorded;
    return n;
}

void dc_wr_report(struct dc_wr_plan *p, const char *reason, const char *fmt, ...)
{
    size_t len = reason ? 0 : strlen(p->message);
    va_list args;

    if (reason)
        p->reason = reason;
    va_start(args, fmt);
    (void)vsnprintf(p->message + len, sizeof p->message - len, fmt, args);
    va_end(args);
}

static void report_unrestored_pvcs(const struct dc_wr_observed *o, struct dc_wr_plan *p)
{
    if (o->not_restored[0])
        dc_wr_report(
            p, NULL,
            ". These PVCs of the workload are not in the snapshot and are left unchanged: %s",
            o->not_restored);
}

void dc_wr_report_copying(const struct dc_wr_observed *o, struct dc_wr_plan *p)
{
    dc_wr_report(p, "Copying", "%zu of %zu volumes are copied", count_copied(o), o->n_volumes);
    for (size_t i = 0; i < o->n_volumes; i++) {
        const struct dc_wr_volume *v = &o->volumes[i];

        if (!v->copy.wait[0] || v->copy.bound || v->is_pv_recorded)
            continue;
        if (v->turn == DC_GROUP_LATER && v->copy.provisioned)
            continue;
        if (v->copy.cordoned_node[0])
            dc_wr_report(
                p, NULL,
                "; the new volume of %s is on node %s, which is cordoned. Uncordon the node, "
                "or delete this restore and move the workload to another node first",
                v->name, v->copy.cordoned_node);
        else
            dc_wr_report(p, NULL, "; copying %s: %s" DC_WR_GIVE_UP, v->name, v->copy.wait);
        break;
    }
    report_unrestored_pvcs(o, p);
}

void dc_wr_report_replacing(const struct dc_wr_observed *o, enum dc_wr_step step,
                            struct dc_wr_plan *p)
{
    const char *name = find_pvc_at_step(o, step);

    dc_wr_report(p, "Replacing", "the new volumes are being bound to the PVCs");
    if (step == DC_WR_WAIT_FOR_OLD || step == DC_WR_WAIT_FOR_VOLUME)
        dc_wr_report(p, NULL, "; PVC %s: waiting for Kubernetes to delete the %s PVC", name,
                     step == DC_WR_WAIT_FOR_OLD ? "old" : "temporary");
    else if (step == DC_WR_WAIT_FOR_CLAIM)
        dc_wr_report(p, NULL,
                     "; waiting until PVC %s is bound. If it stays unbound, check its events",
                     name);
    else if (step == DC_WR_WAIT_FOR_FOREIGN)
        dc_wr_report(p, "ClaimExists",
                     "another PVC named %s was created during the restore. Delete it "
                     "to let the restore continue",
                     name);
}

void dc_wr_report_api_error(const struct dc_wr_observed *o, struct dc_wr_plan *p)
{
    if (!o->memory->refusal[0])
        return;
    /* A refusal may end with a command, so only one from a quota is followed by more text. */
    dc_wr_report(
        p, NULL, "%s %s",
        o->memory->verdict != DC_WR_UNTRIED ? ". The restore waits until this is solved:" : ";",
        o->memory->refusal);
    /* Not our text: the API server's quota plugin has no reason of its own. */
    if (strstr(o->memory->refusal, "exceeded quota") && !o->is_move && o->n_volumes > 1 &&
        count_copied(o) < o->n_volumes)
        dc_wr_report(p, NULL,
                     ". Raise the quota, or delete this restore and restore fewer PVCs at a "
                     "time with --pvc (spec.claimNames)");
}

void dc_wr_report_group(const struct dc_wr_observed *o, struct dc_wr_plan *p)
{
    const char *name = "";
    char rest[sizeof p->message];

    for (size_t i = o->n_volumes; i > 0; i--)
        if (o->volumes[i - 1].turn == DC_GROUP_CURRENT)
            name = o->volumes[i - 1].name;
    memcpy(rest, p->message, sizeof rest);
    dc_wr_report(p, p->reason, "group %" PRId64 " of %" PRId64 " (PVC %s): %s", o->group + 1,
                 o->n_groups, name, rest);
}

void dc_wr_report_success(const struct dc_wr_observed *o, struct dc_wr_plan *p)
{
    dc_wr_report(p, "Complete",
                 o->is_move                         ? "the volumes are moved"
                 : o->workload == DC_WR_NO_WORKLOAD ? "the volumes are restored"
                                                    : "the workload is restored");
    if (o->warning)
        dc_wr_report(p, NULL, ", but %s", o->warning);
    if (o->drops_staged_template)
        dc_wr_report(
            p, NULL,
            ". Its pod template had a change that was not rolled out, and that an undo "
            "does not bring back; apply it again when you want it");
    if (o->not_preserved)
        dc_wr_report(p, NULL, ". Check the files, because %s", o->not_preserved);
    report_unrestored_pvcs(o, p);
    if (o->missing[0])
        dc_wr_report(
            p, NULL,
            ". It needs objects that did not exist when the restore began: %s; create them",
            o->missing);
    if (o->undo.phase == DC_WR_UNDO_SKIPPED)
        dc_wr_report(
            p, NULL,
            ". It cannot be undone without an administrator, who can bind the old PVs: %s",
            o->undo.problem);
}
