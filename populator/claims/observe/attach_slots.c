// SPDX-License-Identifier: Apache-2.0
/* observe/attach_slots.c - limits how many volumes Decant attaches to a node. */
#include "observe/attach_slots.h"

#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "shared/volumes/node_selection.h"

#define FAILED_TRIES 5u

static bool needs_attach_slot(const struct dc_observation *s)
{
    const struct dc_observed *o = &s->observed;

    if (!o->claim.exists || o->claim.deleting ||
        o->temporary_pvc.phase != DC_TEMPORARY_PVC_BOUND || o->temporary_pvc.populated[0] ||
        o->temporary_pvc.failed_reason[0])
        return false;
    if (o->temporary_pvc.route.writer == DC_WRITER_DRIVER)
        return o->attachment.awaits_copy;
    return o->temporary_pvc.upload_in_progress || !dc_source_is_upload(s);
}

/*
 * Adds up the attach limits of all nodes that can reach the PV, since the scheduler may put a
 * worker pod on any of them. Returns the first node's name as the pool's key.
 */
static const char *sum_attach_limits(struct dc_view *view, const json_t *volume,
                                     const char *driver, struct dc_attach_slots *ret)
{
    const json_t *nodes = dc_view_all(view, DC_KUBE_NODE), *node;
    const char *first = "";
    size_t i;

    json_array_foreach (nodes, i, node) {
        if (!dc_volume_fits_node(volume, node))
            continue;
        ret->limit += dc_count_attach_slots(view, driver, dc_name(node)).limit;
        if (!first[0] || strcmp(dc_name(node), first) < 0)
            first = dc_name(node);
    }
    return first;
}

/*
 * A fill can keep failing for days, and must not count against the slots of healthy fills
 * meanwhile.
 */
static bool is_failing(const struct dc_observed *o)
{
    return o->fruitless_tries >= FAILED_TRIES || o->secrets.state == DC_SECRETS_MISSING ||
           (o->attachment.exists && o->attachment.error[0]) ||
           (o->worker.state == DC_WORKER_WAITS && o->worker.reason[0]);
}

void dc_observe_slots(const struct dc_view *view, struct dc_observation *s)
{
    struct dc_observed *o = &s->observed;
    struct dc_node_tally *tally = &s->observer->slots;
    const bool is_pooled = dc_writer_is_pod(o->temporary_pvc.route.writer);
    const bool has_slot = o->attachment.exists || s->worker;
    char reserved[256];

    (void)snprintf(reserved, sizeof reserved, "%s", dc_tally_node(tally, o->claim.uid));
    dc_tally_remove(tally, o->claim.uid);
    if (!o->attachment.needed || !(has_slot || needs_attach_slot(s)))
        return;

    const char *driver = dc_json_text_or_empty(s->volume, "spec.csi.driver"),
               *place = o->temporary_pvc.node;
    const char *scope = is_pooled ? "pool" : "node";
    const uint64_t all = dc_tally_group(scope, "", driver),
                   failing = dc_tally_group(scope, "failing", driver),
                   tenant = dc_tally_group(is_pooled ? "pool tenant" : "node tenant",
                                           s->source_ns, driver);
    const struct dc_tally_groups groups = {{all, is_failing(o) ? failing : tenant}};

    if (reserved[0] && (is_pooled || strcmp(reserved, place) == 0)) {
        dc_tally_put(tally, o->claim.uid, reserved, &groups);
        return;
    }
    DC_AUTO(dc_view_close) struct dc_view quiet = dc_open_untracked_view(view);
    struct dc_attach_slots slots = {0};

    if (is_pooled)
        place = sum_attach_limits(&quiet, s->volume, driver, &slots);
    else
        slots = dc_count_attach_slots(&quiet, driver, place);

    const size_t ours = DC_MAX((size_t)dc_tally_count(tally, all, place), slots.used_by_us);
    /*
     * Failing fills are not counted as ours, except that one fill always is, so that the node's
     * last slot stays free.
     */
    const size_t excused =
        ours > 0 ? DC_MIN((size_t)dc_tally_count(tally, failing, place), ours - 1) : 0;

    const struct dc_slot_counts counts = {.limit = slots.limit,
                                          .ours = ours - excused,
                                          .others = slots.used - slots.used_by_us + excused,
                                          .of_tenant = dc_tally_count(tally, tenant, place)};

    o->attachment.is_queued = !has_slot && !dc_plan_grants_slot(&o->claim, counts);
    if (!o->attachment.is_queued)
        dc_tally_put(tally, o->claim.uid, place, &groups);
}
