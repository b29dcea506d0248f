// SPDX-License-Identifier: Apache-2.0
/* observe/slots.c - see slots.h. */
#include "observe/slots.h"

#include <string.h>

#include "agents/nodes.h"
#include "base/num.h"

static bool wants_slot(const struct dc_observation *s)
{
    const struct dc_observed *o = &s->observed;

    if (!o->claim.exists || o->claim.deleting || o->hidden.phase != DC_HIDDEN_CLAIM_BOUND ||
        o->hidden.populated[0] || o->hidden.failed_reason[0])
        return false;
    if (o->hidden.route.writer == DC_WRITER_DRIVER)
        return o->attachment.awaits_copy;
    return o->hidden.sends || !dc_upload_is(s);
}

/* The scheduler picks a worker's node, so all candidates form one pool, named after the first. */
static const char *count_pool(struct dc_view *view, const json_t *volume, const char *driver,
                              struct dc_attach_slots *ret)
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

void dc_observe_slots(const struct dc_view *view, struct dc_observation *s)
{
    struct dc_observed *o = &s->observed;
    struct dc_node_tally *tally = &s->observer->slots;
    const bool is_pooled = dc_writer_is_pod(o->hidden.route.writer);
    const bool has_slot = o->attachment.exists || s->worker;
    const char *place = o->hidden.node, *reserved = dc_tally_node(tally, o->claim.uid);
    const bool needs_slot = o->attachment.needed && (has_slot || wants_slot(s));

    if (needs_slot && reserved[0] && (is_pooled || strcmp(reserved, place) == 0))
        return;
    dc_tally_remove(tally, o->claim.uid);
    if (!needs_slot)
        return;

    DC_AUTO(dc_view_close) struct dc_view quiet = dc_quiet_view(view);
    const char *driver = dc_json_text_or_empty(s->volume, "spec.csi.driver");
    const struct dc_tally_groups groups = {
        {dc_tally_group(is_pooled ? "pool" : "node", "", driver)}};
    struct dc_attach_slots slots = {0};

    if (is_pooled)
        place = count_pool(&quiet, s->volume, driver, &slots);
    else
        slots = dc_count_attach_slots(&quiet, driver, place);

    const size_t ours =
        DC_MAX((size_t)dc_tally_count(tally, groups.id[0], place), slots.used_by_us);

    o->attachment.is_queued = !has_slot && !dc_plan_grants_slot(&o->claim, slots.limit, ours,
                                                                slots.used - slots.used_by_us);
    if (!o->attachment.is_queued)
        dc_tally_put(tally, o->claim.uid, place, &groups);
}
