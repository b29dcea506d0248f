// SPDX-License-Identifier: Apache-2.0
/*
 * unit/plan/plan_world.c - the controllers in the model of plan_world.h: what they see, and the
 * effects of their writes.
 */
#include "plan_world.h"

#include "plan_copies.h"
#include "plan_uploads.h"

#define PAUSED 6 /* From this generation on, a backoff outlasts any cache's delay. */

static const char *const nodes[] = {"", "node-1", "node-2"};

static const char *hidden_uid(uint8_t epoch)
{
    static const char *const uids[] = {"", "p-1", "p-2", "p-3", "p-4"};

    assert_true(epoch < DC_LEN(uids));
    return uids[epoch];
}

/* --- What a controller sees --- */

static void see_hidden(const struct hidden_state *p, struct dc_obs_temporary_pvc *ret)
{
    ret->exists = ret->ours = p->exists;
    ret->deleting = p->deleting;
    ret->finalizer = p->finalizer;
    ret->phase = p->phase;
    ret->uid = hidden_uid(p->epoch);
    ret->volume_name = p->phase == DC_TEMPORARY_PVC_PENDING ? "" : "v";
    ret->node = nodes[p->node];
    ret->generation = p->generation;
    ret->upload_in_progress = p->sends;
    ret->deferred = p->deferred;
    ret->route.supply = p->deferred ? DC_SUPPLY_DEFERRED : DC_SUPPLY_PROVISIONED;
    ret->populated = p->populated ? "sha256:ab" : "";
    ret->failed_reason = p->failed ? "SourceNotFound" : "";
    ret->source_uid = "s-1";
    ret->source_generation = p->source;
}

static void see_rest(const struct world *w, const struct objects *s, struct dc_observed *o)
{
    o->volume.exists = s->v.exists;
    o->volume.history = DC_HISTORY_UNUSED;
    o->volume.block = true;
    o->volume.populated = s->v.owner == USER;
    o->volume.capacity_bytes = 64 * DC_MIB;
    o->volume.claim_uid = s->v.owner == USER ? "u-1" : hidden_uid(s->v.epoch);
    o->attachment = (struct dc_obs_attachment){.needed = w->attaches,
                                               .exists = s->a.exists,
                                               .deleting = s->a.deleting,
                                               .attached = s->a.attached,
                                               .node = nodes[s->a.node],
                                               .error = ""};
    o->source.generation = s->source;
    if (w->works)
        works_see(s, o);
    if (w->copies)
        copies_see(w, s, o);
    o->agents.any_node = s->gone || s->away ? "node-2" : "node-1";
    o->agents.new_node = o->agents.any_node;
    o->agents.suitable_node = s->v.node == 0                           ? o->agents.any_node
                              : s->v.node == 1 && (s->gone || s->away) ? ""
                                                                       : nodes[s->v.node];
    o->agents.stranded = s->v.node == 1 && s->gone;
    o->agents.fill_node_gone = s->gone && s->p.node == 1;
    /* Here a node that is gone writes nothing, so a volume that outlives it can be reused. */
    o->writer.can_be_fenced = s->v.node == 0;
    o->agents.on_fill_node = s->p.node && !((s->gone || s->away) && s->p.node == 1);
}

static void see(const struct world *w, const struct mind *m, struct dc_observed *o)
{
    const struct objects *s = &m->observed;

    at_resolve(o);
    o->claim.exists = s->u.exists && s->u.uid == 1;
    o->claim.deleting = s->u.deleting;
    o->claim.finalizer = s->u.finalizer;
    o->claim.volume_name = s->u.bound ? "v" : "";
    o->claim.bind_completed = s->u.bound;
    see_hidden(&s->p, &o->temporary_pvc);
    see_rest(w, s, o);
    if (m->fill.epoch == s->p.epoch && m->fill.generation == s->p.generation)
        o->fill = (struct dc_obs_fill){
            .state = m->fill.state,
            .digest = "sha256:ab",
            .reason = m->fill.why == FINAL ? "SourceNotFound" : "SourceUnreachable",
            .message = "why",
            .refused_by = m->fill.why == REFUSED ? "csi.example" : "",
            .retryable = m->fill.why != FINAL,
            .changed = m->fill.why == CHANGED,
            .restarted = m->fill.why == RESTARTED};
    if (m->fill.why == REFUSED) {
        o->worker.has_template = true;
        o->fruitless_tries = 2;
    }
    if (w->uploads)
        uploads_see(w, m, o);
    /* Backoffs grow, so a later one never ends before the caches have caught up. */
    if (s->p.generation >= PAUSED && memcmp(s, &w->api, sizeof *s) != 0)
        o->fill.at_ms = AT_MS;
}

/* --- What its writes do --- */

void world_settle(struct world *w)
{
    struct hidden_state *p = &w->api.p;
    uint8_t epoch = p->epoch;

    if (w->api.u.exists && w->api.u.deleting && !w->api.u.finalizer)
        w->api.u = (struct claim_state){0};
    /* Kubernetes keeps a PVC that a pod uses. */
    bool used = w->api.w.exists && w->api.w.epoch == epoch;
    if (p->exists && p->deleting && !p->finalizer && !used)
        *p = (struct hidden_state){.epoch = epoch};
}

/* Applies only if the UID and finalizers are still as the controller saw them. */
static void write_claim(struct world *w, struct mind *m, uint8_t finalizer)
{
    struct claim_state *u = &w->api.u;

    if (!u->exists || u->uid != 1 || u->finalizer != m->observed.u.finalizer)
        return;
    u->finalizer = finalizer;
    w->writes++;
    w->late = w->late || m != &w->mind[0];
    world_settle(w);
    m->observed.u = w->api.u;
}

static bool same_hidden(const struct world *w, const struct mind *m)
{
    return w->api.p.exists && w->api.p.epoch == m->observed.p.epoch;
}

/* Some writes to the temporary PVC apply only to the generation that the controller saw. */
static bool same_attempt(const struct world *w, const struct mind *m)
{
    return same_hidden(w, m) && w->api.p.generation == m->observed.p.generation;
}

static uint8_t node_number(const char *name)
{
    return !name[0] ? 0 : strcmp(name, "node-1") == 0 ? 1 : 2;
}

static void create_hidden(struct world *w, struct mind *m, const struct dc_action *a)
{
    w->works = w->works || (w->refused && !w->api.p.exists);
    if (w->api.p.epoch == WORLD_PRIMES)
        w->wrong = TOO_MANY;
    else if (!w->api.p.exists)
        w->api.p = (struct hidden_state){.exists = 1,
                                         .epoch = (uint8_t)(w->api.p.epoch + 1),
                                         .finalizer = 1,
                                         .node = node_number(a->node),
                                         .generation = w->works || a->node[0],
                                         .from = a->source_node[0] != '\0',
                                         .deferred = a->route.supply == DC_SUPPLY_DEFERRED,
                                         .source = m->observed.source};
    m->observed.p = w->api.p;
}

static void record_fill(struct world *w, struct mind *m, const struct dc_action *a)
{
    if (!same_attempt(w, m))
        return;
    if (a->generation <= w->api.p.generation)
        w->wrong = GENERATION;
    if (!w->works)
        w->api.p.node = node_number(a->node);
    w->api.p.generation = (uint8_t)a->generation;
    w->api.p.sends = a->upload_in_progress;
    w->api.p.from = a->source_node[0] != '\0';
    m->observed.p = w->api.p;
}

static void mark_hidden(struct world *w, struct mind *m, const struct dc_action *a)
{
    if (!same_attempt(w, m))
        return;
    if (a->kind == DC_ACT_RECORD_DONE)
        w->api.p.populated = 1;
    else
        w->api.p.failed = 1;
    if (a->removes_finalizer)
        w->api.p.finalizer = 0;
    world_settle(w);
    m->observed.p = w->api.p;
}

static struct agent_state *agent_of(struct world *w, const struct mind *m)
{
    uint8_t node = m->observed.p.node;

    if (w->works)
        return works_runs(w, m->observed.p.epoch) ? &w->agent[0] : NULL;
    assert_in_range(node, 1, 2);
    return node == 1 && (w->api.gone || w->api.away) ? NULL : &w->agent[node - 1];
}

/* I2: an agent starts no generation that is lower than one it has seen, or that has ended. */
static void start_fill(struct world *w, struct mind *m, const struct dc_action *a)
{
    uint8_t epoch = m->observed.p.epoch, generation = (uint8_t)a->generation;
    bool waits = w->works && a->without_volume; /* An agent waits instead of a pod. */
    struct agent_state *f = waits ? &w->agent[1] : agent_of(w, m);

    m->fill = (struct view_state){.epoch = epoch, .generation = generation, .waits = waits};
    if (!f)
        return; /* no answer */
    /* The controller calls only an agent that is recorded on the temporary PVC. */
    if (same_hidden(w, m) && a->generation > w->api.p.generation)
        w->wrong = UNRECORDED;
    m->fill.state = DC_FILL_FAILED;
    m->fill.why = TRANSIENT;
    if (generation < f->started[epoch - 1] || generation <= f->ended[epoch - 1])
        return; /* fenced */
    bool again = f->epoch == epoch && f->why == RESTARTED;
    if (generation > f->started[epoch - 1] || again) {
        bool volume = w->api.v.exists && w->api.v.epoch == epoch;

        f->started[epoch - 1] = generation;
        if (!volume && !a->without_volume)
            return;
        f->epoch = epoch;
        f->state = DC_FILL_RUNNING;
        f->why = NO_WHY;
        f->torn = w->api.used;
        f->use = a->without_volume ? DC_USE_NOT_YET : DC_USE_WRITES;
    }
    if (f->epoch == epoch) {
        m->fill.state = f->state;
        m->fill.why = f->why;
        m->fill.use = f->use;
    }
}

static void cancel_fill(struct world *w, struct mind *m, const struct dc_action *a)
{
    uint8_t epoch = m->observed.p.epoch, generation = (uint8_t)a->generation;
    struct agent_state *f = agent_of(w, m);

    if (!f || (f->epoch == epoch && f->state == DC_FILL_RUNNING &&
               generation < f->started[epoch - 1]))
        return;
    f->ended[epoch - 1] = DC_MAX(f->ended[epoch - 1], generation);
    if (f->epoch == epoch) {
        f->state = DC_FILL_CANCELLED;
        f->why = NO_WHY;
    }
    m->fill = (struct view_state){
        .epoch = epoch, .generation = generation, .state = DC_FILL_CANCELLED};
}

/* The call may not reach the agent. */
static void release_fill(struct world *w, struct mind *m)
{
    uint8_t epoch = m->observed.p.epoch;
    struct agent_state *f = m->observed.p.node ? agent_of(w, m) : NULL;

    if (f && !(f->epoch == epoch && f->state == DC_FILL_RUNNING))
        f->ended[epoch - 1] = DC_MAX(f->ended[epoch - 1], f->started[epoch - 1]);
}

static void attach(struct world *w, struct mind *m, const struct dc_action *a)
{
    if (!w->api.a.exists) {
        w->api.a = (struct attachment_state){.exists = 1,
                                             .node = strcmp(a->node, "node-1") == 0 ? 1 : 2};
        w->late = w->late || m != &w->mind[0];
    }
    m->observed.a = w->api.a;
}

static bool is_writing(const struct world *w, uint8_t epoch)
{
    for (size_t i = 0; i < 2; i++)
        if (w->agent[i].epoch == epoch && uploads_holds(&w->agent[i]))
            return true;
    return false;
}

static bool has_old_leader(const struct world *w, const struct mind *m)
{
    return m != &w->mind[0] || w->mind[1].observed.source;
}

static void check_writer(struct world *w, uint8_t epoch)
{
    if (is_writing(w, epoch))
        w->wrong = UNDER_WRITER;
}

static void detach(struct world *w, struct mind *m)
{
    if (!has_old_leader(w, m) && !w->api.a.deleting && w->api.v.exists)
        check_writer(w, w->api.v.epoch);
    w->api.a.deleting = w->api.a.exists;
    m->observed.a = w->api.a;
}

/*
 * Reads the PVC, the source and the attachment without the cache. The patch of the PV is the
 * next step.
 */
static void look_and_rebind(struct world *w, struct mind *m)
{
    const struct claim_state *u = &w->api.u;

    m->observed.u = *u;
    m->observed.a = w->api.a;
    m->observed.w = w->api.w;
    m->rebinds = u->exists && u->uid == 1 && !u->deleting && !u->bound && !w->api.a.exists &&
                 !w->api.w.exists && m->observed.source == w->api.source;
    if (m->rebinds && m->observed.p.source != w->api.source)
        w->wrong = OUTDATED;
}

static void rebind(struct world *w, struct mind *m)
{
    struct volume_state *v = &w->api.v;

    m->rebinds = 0;
    if (v->exists && v->owner == HIDDEN && v->epoch == m->observed.p.epoch)
        v->owner = USER;
    m->observed.v = *v;
}

/*
 * I3: a temporary PVC that a PV references is deleted only if nothing waits for its data, and
 * never while it has a writer.
 */
static void check_end_of_hidden(struct world *w)
{
    const struct volume_state *v = &w->api.v;

    if (!v->exists || v->owner != HIDDEN || v->epoch != w->api.p.epoch)
        return;
    if (w->api.p.populated && w->api.u.exists && w->api.u.uid == 1 && !w->api.u.deleting &&
        !w->api.p.deleting && w->api.p.source == w->api.source)
        w->wrong = FILLED_DISCARDED;
    if (!w->works) /* Otherwise it stays until the pod is gone. */
        check_writer(w, v->epoch);
}

/*
 * Applies only if the temporary PVC is unchanged. After a driver rejects agents, worker pods
 * take over.
 */
static void delete_hidden(struct world *w, struct mind *m, const struct dc_action *a)
{
    w->refused = w->refused || a->needs_worker_pod;
    if (!m->observed.p.finalizer)
        release_fill(w, m);
    if (same_hidden(w, m) && memcmp(&w->api.p, &m->observed.p, sizeof w->api.p) == 0) {
        check_end_of_hidden(w);
        w->api.p.deleting = 1;
        world_settle(w);
    }
    m->observed.p = w->api.p;
}

static void release_hidden(struct world *w, struct mind *m)
{
    release_fill(w, m);
    if (same_attempt(w, m)) {
        check_end_of_hidden(w);
        w->api.p.finalizer = 0;
        world_settle(w);
    }
    m->observed.p = w->api.p;
}

static bool act(struct world *w, struct mind *m)
{
    struct dc_observed o;
    struct dc_action a;

    if (m->rebinds) {
        rebind(w, m);
        return true;
    }
    see(w, m, &o);
    dc_plan_next(&o, &a);
    switch ((int)a.kind) {
    case DC_ACT_ADD_FINALIZER:
    case DC_ACT_DROP_FINALIZER:
        write_claim(w, m, a.kind == DC_ACT_ADD_FINALIZER);
        return true;
    case DC_ACT_CREATE_TEMPORARY_PVC:
        create_hidden(w, m, &a);
        return true;
    case DC_ACT_ASK_VOLUME:
        uploads_ask(w, m);
        return true;
    case DC_ACT_RECORD_FILL:
        record_fill(w, m, &a);
        return true;
    case DC_ACT_START_FILL:
        start_fill(w, m, &a);
        return true;
    case DC_ACT_RECORD_DONE:
    case DC_ACT_RECORD_FAILED:
        mark_hidden(w, m, &a);
        return true;
    case DC_ACT_REBIND:
        look_and_rebind(w, m);
        return true;
    case DC_ACT_CANCEL_FILL:
        cancel_fill(w, m, &a);
        return true;
    case DC_ACT_END_SECOND_AGENT:
        uploads_end(w, m, &a);
        return true;
    case DC_ACT_CREATE_WORKER:
        works_create(w, m, &a);
        return true;
    case DC_ACT_DELETE_WORKER:
        works_delete(w, m);
        return true;
    case DC_ACT_CREATE_DUPLICATE_PV:
    case DC_ACT_CLONE_DEVICE:
        copies_create(w, m);
        return true;
    case DC_ACT_DELETE_COPY_SOURCE:
        copies_drop(w, m);
        return true;
    case DC_ACT_ATTACH:
        attach(w, m, &a);
        return true;
    case DC_ACT_DETACH:
        detach(w, m);
        return true;
    case DC_ACT_DELETE_TEMPORARY_PVC:
        delete_hidden(w, m, &a);
        return true;
    case DC_ACT_RELEASE_TEMPORARY_PVC:
        release_hidden(w, m);
        return true;
    default:
        return false;
    }
}

/* --- Steps --- */

bool world_act(struct world *w)
{
    return act(w, &w->mind[0]);
}

/* The write succeeds, but its response is lost. */
bool world_act_deaf(struct world *w)
{
    struct mind before = w->mind[0];

    if (w->left.deaf == 0 || !act(w, &w->mind[0]))
        return false;
    w->left.deaf--;
    before.rebinds = w->mind[0].rebinds;
    w->mind[0] = before;
    return true;
}

bool world_act_late(struct world *w)
{
    struct mind *m = &w->mind[1];

    if (w->left.requests == 0 || !m->observed.source || !act(w, m))
        return false;
    if (--w->left.requests == 0)
        *m = (struct mind){0};
    return true;
}

bool world_crash(struct world *w)
{
    w->mind[0] = (struct mind){.observed = w->api};
    return true;
}

/* Another controller takes the Lease, and the previous leader has not noticed. */
bool world_new_leader(struct world *w)
{
    if (w->left.leaders == 0)
        return false;
    w->left.leaders--;
    w->mind[1] = w->mind[0];
    return world_crash(w);
}

#define CATCH_UP(name, field)                     \
    bool world_see_##name(struct world *w)        \
    {                                             \
        w->mind[0].observed.field = w->api.field; \
        return true;                              \
    }
CATCH_UP(claim, u)
CATCH_UP(hidden, p)
CATCH_UP(volume, v)
CATCH_UP(attachment, a)
CATCH_UP(worker, w)
CATCH_UP(source, source)
CATCH_UP(copy_source, t)
CATCH_UP(use, used)
CATCH_UP(node, gone)
CATCH_UP(agent, away)
