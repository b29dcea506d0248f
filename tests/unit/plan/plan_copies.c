// SPDX-License-Identifier: Apache-2.0
/*
 * unit/plan/plan_copies.c - adds a copied Clone to the model of plan_world.h. The source's
 * owner uses it now and then, which invalidates whatever is read meanwhile.
 *
 * A pod reads the source through a temporary PVC for a duplicate PV. Kubernetes keeps that PV
 * while the PVC exists, and the PVC while the pod exists.
 */
#include "plan_copies.h"

void copies_see(const struct world *w, const struct objects *s, struct dc_observed *o)
{
    const struct copy_source_state *t = &s->t;

    o->claim.source_kind = "Clone";
    o->origin = (struct dc_obs_origin){.clone = true,
                                       .granted = true,
                                       .was_granted_before = true,
                                       .exists = true,
                                       .ready = true,
                                       .block = true,
                                       .direct = !w->works,
                                       .requested_strategy = DC_STRATEGY_COPY,
                                       .ns = "ns",
                                       .name = "golden",
                                       .uid = "g-1",
                                       .problem = "",
                                       .driver = "csi.example",
                                       .volume = "v-0",
                                       .snapshot_class = "",
                                       .snapshot_class_problem = "",
                                       .node = "",
                                       .user = s->used ? "pod web-0" : ""};
    o->temporary_pvc.strategy = s->p.exists ? DC_STRATEGY_COPY : DC_STRATEGY_NONE;
    o->temporary_pvc.origin = "g-1";
    o->temporary_pvc.copied = w->works ? "twin" : "v-0";
    o->copy_source =
        (struct dc_obs_copy_source){.exists = t->claim || t->volume == 1,
                                    .deleting = t->claim == 2 || t->volume == 2,
                                    .lacks_pvc = !t->claim,
                                    .ready = t->bound,
                                    .volume = t->bound ? "twin" : "",
                                    .duplicate_pv_of = t->claim || t->volume == 1 ? "v-0" : "",
                                    .class = "",
                                    .problem = ""};
}

/* Creates the PV first. One that is still terminating blocks that. */
void copies_create(struct world *w, struct mind *m)
{
    struct copy_source_state *t = &w->api.t;

    w->late = w->late || m != &w->mind[0];
    if (t->volume == 0)
        t->volume = 1;
    if (t->volume == 1 && t->claim == 0)
        t->claim = 1;
    m->observed.t = *t;
}

void copies_drop(struct world *w, struct mind *m)
{
    struct copy_source_state *t = &w->api.t;

    t->volume = t->volume ? 2 : 0;
    t->claim = t->claim ? 2 : 0;
    m->observed.t = *t;
}

/* --- The cluster's actions --- */

bool copies_bind(struct world *w)
{
    struct copy_source_state *t = &w->api.t;

    if (t->claim != 1 || t->volume != 1 || t->bound)
        return false;
    t->bound = 1;
    return true;
}

bool copies_go(struct world *w)
{
    struct copy_source_state *t = &w->api.t;

    if (t->claim == 2 && !w->api.w.exists)
        t->claim = t->bound = 0;
    else if (t->volume == 2 && t->claim == 0)
        t->volume = 0;
    else
        return false;
    return true;
}

bool copies_is_left(struct world *w)
{
    if (!w->api.used)
        return false;
    w->api.used = 0;
    return true;
}

/* --- Users' actions --- */

/* The copier detects this at the end, unless the controller notices earlier. */
bool copies_is_used(struct world *w)
{
    if (w->left.uses == 0 || w->api.used)
        return false;
    w->left.uses--;
    w->api.used = 1;
    for (size_t i = 0; i < 2; i++)
        w->agent[i].torn = w->agent[i].state == DC_FILL_RUNNING;
    return true;
}
