// SPDX-License-Identifier: Apache-2.0
/*
 * unit/plan/plan_world.h - a small model of a cluster with one PVC.
 *
 * The model has the API server's objects (`api`), two controllers (struct mind), and an agent
 * on each of two nodes. A controller has its caches (`seen`) and its memory of the fill
 * (`view`). The first is the leader. The second is a former leader, which sees nothing new but
 * still has requests in flight. A new controller lists everything, so its caches start out
 * current.
 *
 * A step is one action of the plan, one action of the cluster, one fault, or one cache update.
 */
#pragma once
#include "plan_fixture.h"

#define WORLD_PRIMES 4 /* The most temporary PVCs that can be created in a row, plus one. */

enum owner { NOBODY, HIDDEN, USER };
enum why { NO_WHY, TRANSIENT, RESTARTED, CHANGED, FINAL, REFUSED };
enum wrong {
    NO_WRONG,
    UNRECORDED,
    GENERATION,
    UNDER_WRITER,
    FILLED_DISCARDED,
    TOO_MANY,
    OUTDATED,
    WRONGS
};

struct claim_state {
    uint8_t exists, uid, deleting, finalizer, bound;
};
struct hidden_state {
    uint8_t exists, epoch, deleting, finalizer, phase, node, generation, source;
    /*
     * `from`: an agent waits for an upload. `deferred`: no volume is provisioned before that.
     */
    uint8_t populated, failed, sends, from, deferred;
};
struct volume_state {
    uint8_t exists, epoch, owner, complete;
    uint8_t node; /* The only node that can reach it, or 0 for any. */
};
struct attachment_state {
    uint8_t exists, node, deleting, attached;
};
/* The worker pod, if there is one. It uses the first of the two agents. */
struct pod_state {
    uint8_t exists, epoch, generation, deleting, state; /* state: enum dc_worker_state */
};
/* The duplicate PV of a copy's source: 0 is absent, 1 present, 2 terminating. */
struct copy_source_state {
    uint8_t claim, volume, bound;
};
struct objects {
    struct claim_state u;
    struct hidden_state p;
    struct volume_state v;
    struct attachment_state a;
    struct pod_state w;
    struct copy_source_state t;
    uint8_t used;   /* Another pod uses the copy's source. */
    uint8_t source; /* The source's generation. */
    uint8_t gone;   /* node-1 is gone. */
    uint8_t away;   /* Its agent is unreachable, but alive. */
};
struct view_state {
    uint8_t epoch, generation, state, why, use; /* use: enum dc_volume_use */
    uint8_t waits, over; /* An agent waits instead of a pod; it has released the upload. */
};
struct mind {
    struct objects observed;
    struct view_state fill;
    uint8_t rebinds; /* It has checked the objects, and sends the patch next. */
};
/* The agent's current fill, and the generations that it must never start again. */
struct agent_state {
    uint8_t epoch, state, why, use;
    uint8_t torn; /* The source was in use during the copy. */
    uint8_t started[WORLD_PRIMES], ended[WORLD_PRIMES]; /* highest generations */
};

/* How many faults of each kind may still happen. */
struct faults {
    uint8_t failures, finals, changes; /* of a fill */
    uint8_t restarts, refusals;        /* Restarts of an agent, and rejections by the driver. */
    uint8_t primes, volumes, attachments; /* Deletions by a user. */
    uint8_t absences, nodes; /* Unreachable agents that keep writing, and lost nodes. */
    uint8_t deaf;            /* Writes that succeed without a response. */
    uint8_t edits;           /* Edits of the source. */
    uint8_t recreations;     /* Recreations of the PVC with the same name. */
    uint8_t leaders;         /* Leaders that lose their Lease without noticing. */
    uint8_t requests;        /* Requests that such a leader still has in flight. */
    /* Faults of the worker pod. `forced` deletes it while it runs. */
    uint8_t pods, evictions, forced;
    uint8_t uses, pauses; /* Uses of a copy's source, and pauses of an upload. */
};

/* Contains only bytes, so that it can be compared and hashed as memory. */
struct world {
    struct objects api;
    struct mind mind[2];
    struct agent_state agent[2];
    struct faults left;
    uint8_t wrong;    /* An enum wrong: the invariant that a write has broken. */
    uint8_t writes;   /* Writes to the user's PVC. */
    uint8_t late;     /* A former leader has marked the PVC or attached the volume. */
    uint8_t attaches; /* The driver requires attachments. */
    uint8_t local;    /* Each volume is accessible on only one node. */
    /*
     * A worker pod populates this temporary PVC, or will populate the next one because agents
     * were rejected.
     */
    uint8_t works, refused;
    /*
     * The source is another volume, or an upload. With `strays`, the waiting agent cannot reach
     * the upload's volume.
     */
    uint8_t copies, uploads, strays;
};

struct world_step {
    const char *name;
    /* Returns false, leaving *w unchanged, if the step is impossible now. */
    bool (*run)(struct world *w);
};

/* The controllers' steps: catching up and acting. */
bool world_see_claim(struct world *w);
bool world_see_hidden(struct world *w);
bool world_see_volume(struct world *w);
bool world_see_attachment(struct world *w);
bool world_see_worker(struct world *w);
bool world_see_source(struct world *w);
bool world_see_copy_source(struct world *w);
bool world_see_use(struct world *w);
bool world_see_node(struct world *w);
bool world_see_agent(struct world *w);
bool world_see_fill(struct world *w);
bool world_act(struct world *w);
bool world_act_deaf(struct world *w);
bool world_act_late(struct world *w);
bool world_crash(struct world *w);
bool world_new_leader(struct world *w);

/* plan_works.c: the worker pod */
void works_see(const struct objects *s, struct dc_observed *o);
void works_create(struct world *w, struct mind *m, const struct dc_action *a);
void works_delete(struct world *w, struct mind *m);
bool works_runs(const struct world *w,
                uint8_t epoch); /* The pod runs, and serves this temporary PVC. */
bool works_start(struct world *w);
bool works_end(struct world *w);
bool works_collect(struct world *w);
bool works_is_deleted(struct world *w);
bool works_is_evicted(struct world *w);
bool works_is_forced(struct world *w);

void world_settle(struct world *w); /* Removes deleted objects that have no finalizers left. */
/*
 * All steps. The first `world_fair` happen by themselves, in the order of a run without faults.
 */
extern const struct world_step world_steps[];
extern const size_t world_step_count, world_fair;
