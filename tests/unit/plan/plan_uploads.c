// SPDX-License-Identifier: Apache-2.0
/* unit/plan/plan_uploads.c - see plan_uploads.h. */
#include "plan_uploads.h"

void uploads_see(const struct world *w, const struct mind *m, struct dc_observed *o)
{
    const struct hidden_state *p = &m->observed.p;
    bool known = m->fill.epoch == p->epoch && m->fill.generation == p->generation;

    o->claim.source_kind = "Upload";
    o->temporary_pvc.awaits_volume_name = p->exists && p->phase == DC_TEMPORARY_PVC_PENDING;
    o->agents.unreachable_from_upload_node =
        !w->works && p->node && m->observed.v.node && m->observed.v.node != p->node;
    o->attachment.awaits_upload = w->attaches && !p->sends;
    o->fill.use = known ? m->fill.use : DC_USE_WRITES;
    if (!w->works)
        return;
    o->agents.any_node = "node-2";
    o->second_agent.node = p->from ? "node-2" : "";
    o->second_agent.agent = p->from;
    o->second_agent.has_ended = known && m->fill.over;
}

void uploads_ask(struct world *w, struct mind *m)
{
    if (w->api.p.exists && w->api.p.epoch == m->observed.p.epoch)
        w->api.p.deferred = 0;
    m->observed.p = w->api.p;
}

void uploads_end(struct world *w, struct mind *m, const struct dc_action *a)
{
    uint8_t epoch = m->observed.p.epoch, generation = (uint8_t)a->generation;
    struct agent_state *f = &w->agent[1];

    f->ended[epoch - 1] = DC_MAX(f->ended[epoch - 1], generation);
    if (f->epoch == epoch)
        f->state = DC_FILL_CANCELLED;
    if (m->fill.epoch != epoch || m->fill.generation != generation)
        m->fill = (struct view_state){.epoch = epoch, .generation = generation};
    m->fill.over = 1;
}

bool uploads_holds(const struct agent_state *f)
{
    return f->state == DC_FILL_RUNNING && f->use == DC_USE_WRITES;
}

bool uploads_begin(struct world *w)
{
    for (size_t i = 0; i < 2; i++) {
        struct agent_state *f = &w->agent[i];

        if (f->state != DC_FILL_RUNNING || f->use != DC_USE_NOT_YET)
            continue;
        f->use = DC_USE_WANTS;
        return true;
    }
    return false;
}

bool uploads_pause(struct world *w)
{
    for (size_t i = 0; i < 2 && w->uploads && w->left.pauses > 0; i++) {
        struct agent_state *f = &w->agent[i];

        if (!uploads_holds(f))
            continue;
        w->left.pauses--;
        f->state = DC_FILL_FAILED;
        f->why = TRANSIENT;
        f->use = DC_USE_IDLE;
        return true;
    }
    return false;
}
