// SPDX-License-Identifier: Apache-2.0
/*
 * unit/plan/plan_world.h - one claim in a small model of a cluster.
 *
 * The model has what is there (api), two minds, and an agent on each of two nodes. A mind is a
 * controller: what its watches and the answers to its own writes have brought (seen), and its
 * memory of the fill (view). The first leads; the second led before, sees nothing new, and has some
 * requests still under way. A new one lists everything again, so it is not behind its beginning. A
 * step is one action of the plan, one thing that the cluster does, one fault, or one cache that
 * catches up.
 */
#pragma once
#include "plan_fixture.h"

#define WORLD_PRIMES 4 /* as many may be made one after the other, and one more */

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
    /* from: an agent waits until somebody sends; deferred: no volume is made before that */
    uint8_t populated, failed, sends, from, deferred;
};
struct volume_state {
    uint8_t exists, epoch, owner, complete;
    uint8_t node; /* from which alone it can be reached; 0: from any */
};
struct attachment_state {
    uint8_t exists, node, deleting, attached;
};
/* The pod that fills, where one does. Its agent is the first of the two. */
struct pod_state {
    uint8_t exists, epoch, generation, deleting, state; /* state: enum dc_worker_state */
};
/* The second name of what a pod copies: 0: not there, 1: there, 2: going. */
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
    uint8_t used;   /* what is copied, by somebody else */
    uint8_t source; /* generation */
    uint8_t gone;   /* node-1 */
    uint8_t away;   /* its agent: not to be reached, but alive */
};
struct view_state {
    uint8_t epoch, generation, state, why, use; /* use: enum dc_volume_use */
    uint8_t waits, over;                        /* an agent, in place of a pod; it has let go */
};
struct mind {
    struct objects observed;
    struct view_state fill;
    uint8_t rebinds; /* has looked, and sends the patch next */
};
/* What it does for the latest the volume, and what it must never begin again. */
struct agent_state {
    uint8_t epoch, state, why, use;
    uint8_t torn; /* what it copies was in use meanwhile */
    uint8_t started[WORLD_PRIMES], ended[WORLD_PRIMES]; /* highest generations */
};

/* How many faults of each kind may still happen. */
struct faults {
    uint8_t failures, finals, changes;    /* of a fill */
    uint8_t restarts, refusals;           /* of an agent; of an agent by the driver */
    uint8_t primes, volumes, attachments; /* deleted by somebody */
    uint8_t absences, nodes;              /* of an agent that goes on writing; lost */
    uint8_t deaf;                         /* writes that are done, without answer */
    uint8_t edits;                        /* of the source */
    uint8_t recreations;                  /* of the claim, under its name */
    uint8_t leaders;                      /* that lose their lease and do not know */
    uint8_t requests;                     /* that such a one still has under way */
    uint8_t pods, evictions, forced;      /* of the pod; forced: without its end */
    uint8_t uses, pauses; /* of what is copied, by somebody else; of who sends an upload */
};

/* Bytes only: compared and hashed as such. */
struct world {
    struct objects api;
    struct mind mind[2];
    struct agent_state agent[2];
    struct faults left;
    uint8_t wrong;          /* enum wrong: what a write has broken */
    uint8_t writes;         /* of the claim */
    uint8_t late;           /* an old leader has marked the claim, or attached the volume */
    uint8_t attaches;       /* the driver does */
    uint8_t local;          /* a volume can be reached from one node alone */
    uint8_t works, refused; /* a pod fills; ... the next hidden claim, as agents could not */
    /* Another volume is copied; the volume is for an upload, and made where the agent that waits cannot reach it. */
    uint8_t copies, uploads, strays;
};

struct world_step {
    const char *name;
    bool (*run)(struct world *w); /* false: it cannot happen now, and *w is untouched */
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

/* plan_works.c: the pod, where one fills. */
void works_see(const struct objects *s, struct dc_observed *o);
void works_create(struct world *w, struct mind *m, const struct dc_action *a);
void works_delete(struct world *w, struct mind *m);
bool works_runs(const struct world *w,
                uint8_t epoch); /* and can be called for this hidden claim */
bool works_start(struct world *w);
bool works_end(struct world *w);
bool works_collect(struct world *w);
bool works_is_deleted(struct world *w);
bool works_is_evicted(struct world *w);
bool works_is_forced(struct world *w);

void world_settle(struct world *w); /* objects go for which nothing holds any more */
/* All steps; the first world_fair are what happens by itself, in the order of a good run. */
extern const struct world_step world_steps[];
extern const size_t world_step_count, world_fair;
