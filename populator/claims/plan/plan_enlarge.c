// SPDX-License-Identifier: Apache-2.0
/*
 * plan/plan_enlarge.c - gives a restore, an exact copy or a clone of a DataSource a PV that is
 * larger than its PVC requests, if the data does not fit.
 *
 * No estimate suits every file system, so an attempt that runs out of blocks or inodes starts
 * over with a larger volume. Expanding the volume instead would need the driver's support, and
 * would keep the block size and the inode ratio that mkfs chose for the smaller size.
 */
#include <stdio.h>

#include "base/num.h"
#include "base/volume/claim_size.h"
#include "plan/plan_quota.h"
#include "plan/steps.h"

/*
 * This allows for at least 32 times the first size. An empty file takes 512 bytes in a backup,
 * and ext4 has one inode for each 16 KiB.
 */
#define ENLARGEMENTS_MAX 6u

/* A new attempt would get the same static PV, or the same shared directory. */
static bool can_enlarge(const struct dc_observed *o, struct dc_route route)
{
    return o->growth.is_allowed && route.supply != DC_SUPPLY_STATIC &&
           route.storage != DC_STORAGE_SHARED;
}

static bool await_quotas(const struct dc_observed *o, struct dc_action *a)
{
    if (o->growth.max_bytes > 0)
        return false;
    plan_report(a, DC_PHASE_Pending, DC_EVENT_WARNING, "Unavailable",
                "the data may need a larger volume, but the controller has not been able to "
                "list ResourceQuotas and LimitRanges yet. If this persists, restore its RBAC "
                "rules with helm upgrade or kubectl apply -k");
    a->wait_ms = DC_QUOTA_RECHECK_MS;
    return plan_choose_action(a, DC_ACT_REST);
}

static void report_quota(const struct dc_observed *o, const char *problem, struct dc_action *a)
{
    char most[DC_SIZE_TEXT];

    plan_report(a, DC_PHASE_Failed, DC_EVENT_WARNING, dc_err_reason(DC_NO_SPACE),
                "%.300s. The ResourceQuotas and LimitRanges of namespace %s allow a volume of "
                "only %s; raise them",
                problem, o->claim.ns, dc_size_text(o->growth.max_bytes, most));
    plan_advise_owner(o, a, ", then run: kubectl decant retry %s -n %s", o->claim.name,
                      o->claim.ns);
    plan_add_error(a, "", PLAN_TOO_SMALL);
}

static bool await_larger_quota(const struct dc_observed *o, const char *problem,
                               struct dc_action *a)
{
    report_quota(o, problem, a);
    a->wait_ms = DC_QUOTA_RECHECK_MS;
    return plan_choose_action(a, DC_ACT_REST);
}

bool plan_size_for_files(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_growth *g = &o->growth;
    const uint64_t request = o->claim.request_bytes;
    const uint64_t wanted =
        DC_MAX(g->next.bytes, dc_claim_fit_files(request, g->source_bytes, g->source_inodes));

    if (!can_enlarge(o, a->route) || wanted <= request)
        return false;
    if (await_quotas(o, a))
        return true;
    /* `wanted` is generous, so only the files themselves have to fit within the quota. */
    if (g->source_bytes > g->max_bytes) {
        char size[DC_SIZE_TEXT], problem[DC_SIZE_TEXT + sizeof "the files take "];

        (void)snprintf(problem, sizeof problem, "the files take %s",
                       dc_size_text(g->source_bytes, size));
        return await_larger_quota(o, problem, a);
    }
    a->growth = (struct dc_growth){DC_MIN(wanted, g->max_bytes), g->next.count};
    a->bytes = DC_MAX(a->bytes, a->growth.bytes);
    return false;
}

bool plan_size_for_version(const struct dc_observed *o, uint64_t bytes, struct dc_action *a)
{
    char size[DC_SIZE_TEXT], problem[DC_SIZE_TEXT + sizeof "the current version needs "];

    if (await_quotas(o, a))
        return true;
    if (bytes <= o->growth.max_bytes) {
        a->growth.bytes = bytes;
        return false;
    }
    (void)snprintf(problem, sizeof problem, "the current version needs %s",
                   dc_size_text(bytes, size));
    return await_larger_quota(o, problem, a);
}

/* A large volume usually lacks only a little, so it is not doubled at first. */
static uint64_t choose_next_bytes(const struct dc_observed *o)
{
    const uint64_t has = o->volume.capacity_bytes;
    const uint64_t added = o->growth.count > 0 ? has : DC_MIN(has, DC_MAX(has / 4, DC_GIB));

    return DC_MAX(dc_claim_min_bytes(has + added, true),
                  dc_claim_needed_bytes(o->fill.total_bytes, false));
}

bool plan_enlarge_volume(const struct dc_observed *o, struct dc_action *a)
{
    const struct dc_obs_fill *f = &o->fill;
    const struct dc_obs_growth *g = &o->growth;
    const uint64_t bytes = DC_MIN(choose_next_bytes(o), g->max_bytes);
    char has[DC_SIZE_TEXT], next[DC_SIZE_TEXT];

    /* A larger volume does not help if the disk that it shares with others is full. */
    if (!plan_text_equals(f->reason, dc_err_reason(DC_NO_SPACE)) ||
        f->cause.remedy == DC_REMEDY_STORAGE || !can_enlarge(o, o->temporary_pvc.route) ||
        g->count >= ENLARGEMENTS_MAX)
        return false;
    if (await_quotas(o, a))
        return true;
    if (bytes <= o->volume.capacity_bytes) {
        report_quota(o, f->message, a);
        return plan_choose_action(a, DC_ACT_RECORD_FAILED);
    }
    plan_report(
        a, DC_PHASE_Pending, DC_EVENT_NORMAL, "VolumeEnlarged",
        "the files do not fit into a volume of %s; starting over with one of %s: %.400s",
        dc_size_text(o->volume.capacity_bytes, has), dc_size_text(bytes, next), f->message);
    a->growth = (struct dc_growth){bytes, g->count + 1};
    return plan_start_over(o, a);
}
