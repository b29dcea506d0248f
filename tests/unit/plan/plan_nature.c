// SPDX-License-Identifier: Apache-2.0
/*
 * unit/plan/plan_nature.c - the cluster's actions and the faults in the model of plan_world.h.
 */
#include "plan_copies.h"
#include "plan_uploads.h"
#include "plan_world.h"

/* --- What happens by itself --- */

static bool provision(struct world *w)
{
    struct hidden_state *p = &w->api.p;

    if (!p->exists || p->deleting || p->phase != DC_TEMPORARY_PVC_PENDING || p->deferred ||
        w->api.v.exists)
        return false;
    p->phase = DC_TEMPORARY_PVC_BOUND;
    w->api.v = (struct volume_state){.exists = 1, .epoch = p->epoch, .owner = HIDDEN};
    if (w->local)
        w->api.v.node = w->api.gone ? 2 : 1;
    if (w->strays)
        w->api.v.node = p->node == 1 ? 2 : 1;
    return true;
}

/* The attacher of the driver. */
static bool attacher(struct world *w)
{
    struct attachment_state *a = &w->api.a;

    if (!a->exists || (a->attached && !a->deleting))
        return false;
    if (a->deleting)
        *a = (struct attachment_state){0};
    else
        a->attached = 1;
    return true;
}

/* kubelet attaches a pod's volume. */
static bool is_reachable(const struct world *w, uint8_t node)
{
    const struct volume_state *v = &w->api.v;

    if (v->node != 0 && v->node != node && !w->works)
        return false;
    return !w->attaches || w->works ||
           (w->api.a.exists && w->api.a.attached && w->api.a.node == node);
}

static bool fill_on(struct world *w, uint8_t node)
{
    struct agent_state *f = &w->agent[node - 1];
    struct volume_state *v = &w->api.v;
    bool volume = v->exists && v->epoch == f->epoch && is_reachable(w, node);

    /* The controller learns that the source is in use before the copy can finish. */
    if (f->state != DC_FILL_RUNNING || f->use != DC_USE_WRITES ||
        (w->api.used && !w->mind[0].observed.used))
        return false;
    if (f->torn) {
        f->state = DC_FILL_FAILED;
        f->why = CHANGED;
        return true;
    }
    f->state = volume ? DC_FILL_SUCCEEDED : DC_FILL_FAILED;
    f->why = volume ? NO_WHY : TRANSIENT;
    if (volume)
        v->complete = 1;
    return true;
}

static bool fill_on_1(struct world *w)
{
    return fill_on(w, 1);
}

static bool fill_on_2(struct world *w)
{
    return fill_on(w, 2);
}

static bool bind_user(struct world *w)
{
    struct claim_state *u = &w->api.u;

    if (!u->exists || u->uid != 1 || u->bound || w->api.v.owner != USER || !w->api.v.exists)
        return false;
    u->bound = 1;
    return true;
}

static bool lose_hidden(struct world *w)
{
    struct hidden_state *p = &w->api.p;
    const struct volume_state *v = &w->api.v;
    bool held = v->exists && v->owner == HIDDEN && v->epoch == p->epoch;

    if (!p->exists || p->phase != DC_TEMPORARY_PVC_BOUND || held)
        return false;
    p->phase = DC_TEMPORARY_PVC_LOST;
    return true;
}

/* With the reclaim policy Delete, a volume is deleted after its PVC. */
static bool reclaim(struct world *w)
{
    struct volume_state *v = &w->api.v;
    bool hidden = w->api.p.exists && w->api.p.epoch == v->epoch;
    bool user = w->api.u.exists && w->api.u.uid == 1;

    if (!v->exists || (v->owner == HIDDEN ? hidden : user))
        return false;
    *v = (struct volume_state){0};
    return true;
}

static bool agent_returns(struct world *w)
{
    if (!w->api.away)
        return false;
    w->api.away = 0;
    return true;
}

/* A fill's status stream ends with its node, or when the agent starts another attempt. */
bool world_see_fill(struct world *w)
{
    struct view_state *fill = &w->mind[0].fill;
    uint8_t node = w->mind[0].observed.p.node;
    const struct agent_state *f = &w->agent[node == 2 || fill->waits];

    if (fill->state != DC_FILL_RUNNING)
        return false;
    bool cut = fill->waits ? false
               : w->works  ? !works_runs(w, fill->epoch) || f->epoch != fill->epoch
                           : node == 1 && (w->api.gone || w->api.away);
    if (cut) {
        fill->state = DC_FILL_UNKNOWN;
        return true;
    }
    bool known = f->epoch == fill->epoch && f->started[fill->epoch - 1] == fill->generation;
    fill->state = known ? f->state : DC_FILL_FAILED;
    fill->why = known ? f->why : TRANSIENT;
    fill->use = known ? f->use : DC_USE_WRITES;
    return true;
}

/* --- What people do, and what goes wrong --- */

static bool user_deletes(struct world *w)
{
    if (!w->api.u.exists || w->api.u.uid != 1)
        return false;
    w->api.u.deleting = 1;
    world_settle(w);
    return true;
}

static bool user_recreates(struct world *w)
{
    if (w->left.recreations == 0 || w->api.u.exists)
        return false;
    w->left.recreations--;
    w->api.u = (struct claim_state){.exists = 1, .uid = 2};
    return true;
}

static bool source_is_edited(struct world *w)
{
    if (w->left.edits == 0)
        return false;
    w->left.edits--;
    w->api.source++;
    return true;
}

static bool end_fill(struct world *w, uint8_t *left, enum why why)
{
    for (size_t i = 0; i < 2; i++) {
        struct agent_state *f = &w->agent[i];

        if (*left == 0 || f->state != DC_FILL_RUNNING)
            continue;
        --*left;
        f->use = DC_USE_WRITES;
        f->state = DC_FILL_FAILED;
        f->why = (uint8_t)why;
        return true;
    }
    return false;
}

static bool fill_fails(struct world *w)
{
    return end_fill(w, &w->left.failures, TRANSIENT);
}

static bool fill_fails_for_good(struct world *w)
{
    return end_fill(w, &w->left.finals, FINAL);
}

static bool driver_refuses(struct world *w)
{
    return !w->works && end_fill(w, &w->left.refusals, REFUSED);
}

static bool source_changes(struct world *w)
{
    return end_fill(w, &w->left.changes, CHANGED);
}

/* A restarted agent unmounts its volumes, but remembers which fills it has seen. */
static bool agent_restarts(struct world *w)
{
    struct agent_state *f = &w->agent[w->api.gone];

    if (w->left.restarts == 0 || f->epoch == 0)
        return false;
    w->left.restarts--;
    if (f->state == DC_FILL_RUNNING) {
        f->state = DC_FILL_FAILED;
        f->why = RESTARTED;
    }
    return true;
}

static bool hidden_is_deleted(struct world *w)
{
    if (w->left.primes == 0 || !w->api.p.exists)
        return false;
    w->left.primes--;
    w->api.p.deleting = 1;
    world_settle(w);
    return true;
}

static bool attachment_is_deleted(struct world *w)
{
    if (w->left.attachments == 0 || !w->api.a.exists)
        return false;
    w->left.attachments--;
    w->api.a.deleting = 1;
    return true;
}

static bool volume_is_deleted(struct world *w)
{
    if (w->left.volumes == 0 || !w->api.v.exists || w->api.v.owner != HIDDEN)
        return false;
    w->left.volumes--;
    w->api.v = (struct volume_state){0};
    return true;
}

/* The node stops, and is later declared lost. The controller sees only the declaration. */
static bool node_is_lost(struct world *w)
{
    if (w->left.nodes == 0)
        return false;
    w->left.nodes--;
    w->api.gone = 1;
    w->agent[0] = (struct agent_state){0};
    return true;
}

/* The network between the agent and the controller fails. */
static bool agent_leaves(struct world *w)
{
    if (w->left.absences == 0 || w->api.gone)
        return false;
    w->left.absences--;
    w->api.away = 1;
    return true;
}

#define STEP(name)  \
    {               \
#name, name \
    }
const struct world_step world_steps[] = {
    STEP(world_see_claim),
    STEP(world_see_hidden),
    STEP(world_see_volume),
    STEP(world_see_attachment),
    STEP(world_see_worker),
    STEP(world_see_source),
    STEP(world_see_copy_source),
    STEP(world_see_use),
    STEP(world_see_node),
    STEP(world_see_agent),
    STEP(world_see_fill),
    STEP(world_act),
    STEP(provision),
    STEP(attacher),
    STEP(fill_on_1),
    STEP(fill_on_2),
    STEP(bind_user),
    STEP(lose_hidden),
    STEP(reclaim),
    STEP(agent_returns),
    STEP(works_start),
    STEP(works_end),
    STEP(works_collect),
    STEP(copies_bind),
    STEP(copies_go),
    STEP(copies_is_left),
    STEP(uploads_begin),
    STEP(user_deletes),
    STEP(user_recreates),
    STEP(source_is_edited),
    STEP(world_crash),
    STEP(world_act_deaf),
    STEP(world_new_leader),
    STEP(world_act_late),
    STEP(fill_fails),
    STEP(fill_fails_for_good),
    STEP(source_changes),
    STEP(driver_refuses),
    STEP(agent_restarts),
    STEP(hidden_is_deleted),
    STEP(volume_is_deleted),
    STEP(attachment_is_deleted),
    STEP(node_is_lost),
    STEP(agent_leaves),
    STEP(works_is_deleted),
    STEP(works_is_evicted),
    STEP(works_is_forced),
    STEP(copies_is_used),
    STEP(uploads_pause),
};
const size_t world_step_count = DC_LEN(world_steps);
const size_t world_fair = 27;
