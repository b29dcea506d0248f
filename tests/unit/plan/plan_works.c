// SPDX-License-Identifier: Apache-2.0
/*
 * unit/plan/plan_works.c - the worker pod in the model of plan_world.h: what a controller sees
 * and does, and what kubelet, Kubernetes and users do.
 *
 * There is at most one pod. Kubernetes' finalizer keeps its PVC while it exists. The pod
 * disappears only after its container has exited. A forced deletion is an administrator's
 * promise that it has stopped writing.
 */
#include "plan_world.h"

void works_see(const struct objects *s, struct dc_observed *o)
{
    const struct pod_state *w = &s->w;

    o->class.direct = false;
    o->temporary_pvc.route.writer = s->p.exists ? DC_WRITER_WORKER : DC_WRITER_AGENT;
    o->worker = (struct dc_obs_worker){.has_template = true,
                                       .state = w->exists ? w->state : DC_WORKER_NONE,
                                       .current = w->epoch == s->p.epoch,
                                       .deleting = w->deleting,
                                       .started = w->state != DC_WORKER_WAITS,
                                       .generation = w->generation,
                                       .name = "prime-u-1",
                                       .node = "node-1",
                                       .reason = "WorkerEvicted",
                                       .message = "why"};
    if (w->state == DC_WORKER_WAITS)
        o->worker.reason = "";
}

bool works_runs(const struct world *w, uint8_t epoch)
{
    return w->api.w.exists && w->api.w.state == DC_WORKER_RUNS && w->api.w.epoch == epoch;
}

void works_create(struct world *w, struct mind *m, const struct dc_action *a)
{
    if (!w->api.w.exists) {
        w->api.w = (struct pod_state){.exists = 1,
                                      .epoch = m->observed.p.epoch,
                                      .generation = (uint8_t)a->generation,
                                      .state = DC_WORKER_WAITS};
        w->late = w->late || m != &w->mind[0];
    }
    m->observed.w = w->api.w;
}

/* Applies only to the pod that the controller has seen. */
void works_delete(struct world *w, struct mind *m)
{
    if (w->api.w.exists && w->api.w.epoch == m->observed.w.epoch &&
        w->api.w.generation == m->observed.w.generation)
        w->api.w.deleting = 1;
    m->observed.w = w->api.w;
}

static void remove_pod(struct world *w)
{
    w->api.w = (struct pod_state){0};
    w->agent[0] = (struct agent_state){0};
    world_settle(w);
}

/* --- What happens by itself --- */

/* kubelet mounts the PVC only while it is bound to the volume. */
bool works_start(struct world *w)
{
    struct pod_state *pod = &w->api.w;
    const struct volume_state *v = &w->api.v;
    bool mounts = w->api.p.exists && w->api.p.epoch == pod->epoch && v->exists &&
                  v->owner == HIDDEN && v->epoch == pod->epoch &&
                  (!w->copies || w->api.t.bound);

    if (!pod->exists || pod->deleting || pod->state != DC_WORKER_WAITS || !mounts)
        return false;
    pod->state = DC_WORKER_RUNS;
    w->agent[0] = (struct agent_state){0}; /* The journal is lost with the pod. */
    return true;
}

bool works_end(struct world *w)
{
    if (!w->api.w.exists || !w->api.w.deleting)
        return false;
    remove_pod(w);
    return true;
}

/* Collects a pod whose owner is gone. */
bool works_collect(struct world *w)
{
    struct pod_state *pod = &w->api.w;

    if (!pod->exists || pod->deleting || (w->api.p.exists && w->api.p.epoch == pod->epoch))
        return false;
    pod->deleting = 1;
    return true;
}

/* --- What people do, and what goes wrong --- */

bool works_is_deleted(struct world *w)
{
    if (w->left.pods == 0 || !w->api.w.exists)
        return false;
    w->left.pods--;
    w->api.w.deleting = 1;
    return true;
}

bool works_is_evicted(struct world *w)
{
    if (w->left.evictions == 0 || !w->api.w.exists || w->api.w.state == DC_WORKER_ENDED)
        return false;
    w->left.evictions--;
    w->api.w.state = DC_WORKER_ENDED;
    w->agent[0] = (struct agent_state){0};
    return true;
}

bool works_is_forced(struct world *w)
{
    if (w->left.forced == 0 || !w->api.w.exists)
        return false;
    w->left.forced--;
    remove_pod(w);
    return true;
}
