// SPDX-License-Identifier: Apache-2.0
/*
 * exports/plan.h - what is next for one volume of an export. Pure functions, of which serve.c and push.c make their plans.
 *
 *     the claim is bound and nobody uses it -> a node is chosen and recorded in the status
 *         -> its agent attaches the volume -> it is read -> the agent lets go
 *
 * Where no agent can read the volume, a worker pod takes its place: see worker.c. The scheduler chooses the node then.
 *
 * Each time that somebody may have written the volume, it is exported again with a higher generation: downloads that began
 * before do not go on with other data.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "agents/worker.h"
#include "exports/controller.h"

#define DC_EX_TEXT_SIZE 640

/* What the agent does, as far as this controller has heard. */
enum dc_ex_served {
    DC_EX_UNKNOWN,  /* it was not asked yet                  */
    DC_EX_STARTING, /* it attaches the volume                */
    DC_EX_READABLE,
    DC_EX_STOPPED, /* nothing of the volume is on that node */
};

/* The worker pod of a volume, with its claim and PersistentVolume. */
struct dc_ex_worker {
    bool remains;   /* its pod, claim or second volume is there */
    bool wanted;    /* it serves the volume, and no agent                             */
    bool removable; /* one of the three exists, and is not being deleted yet          */
    bool stale;     /* claim or PersistentVolume are of no use: all three have to go  */
    enum dc_worker_state state;
    bool going, outdated;
    bool awaits_clone;            /* The driver is cloning the Block volume for the pod. */
    int64_t generation;           /* for which the pod was made */
    const char *node;             /* on which it runs           */
    const char *reason, *message; /* why it does not; "": nothing is wrong */
};

/* Texts are borrowed, and never NULL. Times are in seconds since 1970. */
struct dc_ex_observed {
    int64_t now_s;

    const char *claim;
    const char *snapshot; /* of which the claim is made, with its kind; "": of none  */
    const char *obstacle, *obstacle_text; /* why it cannot be made yet; "": it can */
    bool exists, bound;
    const char *copy_trouble; /* what its fill last warned of, while that lasts; "": nothing */
    bool copy_has_failed;     /* ... and it waits for a person */
    bool has_own_copy; /* the claim is one that we have made from a snapshot, and may delete */
    bool copy_is_late; /* the claim that is made of a snapshot is not bound after hours */
    const char *unsupported; /* why nobody can read the volume; "": somebody can */
    const char *user;        /* a pod that uses the claim; "": none           */

    /* As the status has it. */
    const char *node; /* "": it is attached nowhere */
    int64_t generation;

    const char *agents;  /* for advice: what runs them */
    const char *choice;  /* a node whose agent reaches the volume; "": none   */
    bool agent_ready;    /* that of `node`                                    */
    bool node_gone;      /* `node` is out of use for good                     */
    const char *silence; /* Why that agent has long been unreachable, or NULL. */
    struct dc_ex_worker worker;
    enum dc_ex_served served;
    int64_t asked_s; /* when the agent last said so */
    bool outdated;   /* it has to begin again: the volume was written, or has another token */

    /* With a destination. */
    bool verifies;    /* READABLE: it is there, and is read back */
    int64_t stored_s; /* when all of it was there; 0: not yet    */

    /* The last try has failed. */
    const char *failure, *failure_text; /* "": none has */
    int64_t retry_s;                    /* when to try again */
};

enum dc_ex_action {
    DC_EX_REST,
    DC_EX_COPY,  /* make the claim from the snapshot */
    DC_EX_START, /* or ask how it goes */
    DC_EX_STOP,
    DC_EX_CREATE_WORKER, /* the next of its objects that is missing */
    DC_EX_REPLACE_POD,   /* delete the pod alone */
    DC_EX_REMOVE_WORKER, /* the next of its objects that is there */
    DC_EX_DELETE_COPY,   /* the claim that was made from a snapshot */
    DC_EX_DELETE,        /* the export */
    /* Of serve.c. */
    DC_EX_READ_TOKEN,
    DC_EX_MAKE_TOKEN,
    /* Of push.c. */
    DC_EX_READ_LOGIN,
    DC_EX_RESERVE_FOLDER,
    DC_EX_STORE_MANIFESTS,
};

enum dc_ex_phase {
    DC_EX_PENDING,
    DC_EX_READY,
    DC_EX_TERMINATED,
    DC_EX_RUNNING,   /* it is being stored at its destination */
    DC_EX_SUCCEEDED, /* it is there                           */
};

struct dc_ex_plan {
    enum dc_ex_action action; /* after the status is as below */
    bool unknown;             /* the status stays as it is until the action has told more */
    enum dc_ex_phase phase;
    const char *reason; /* static, or of the observation */
    char message[DC_EX_TEXT_SIZE];
    const char *node; /* for the status */
    int64_t generation;
    int64_t wake_s; /* when to look again, if nothing happens */
};

/* A plan that does nothing, and says that the volume is being attached. */
void dc_ex_plan_begin(const struct dc_ex_observed *o, struct dc_ex_plan *ret);
void dc_ex_plan_report(struct dc_ex_plan *p, enum dc_ex_phase phase, const char *reason,
                       const char *fmt, ...) __attribute__((format(printf, 4, 5)));

/* True: the last try has failed, the next one is later, and the plan says so. */
bool dc_ex_waits_for_retry(const struct dc_ex_observed *o, struct dc_ex_plan *p);
/* False: the claim can be exported now. */
bool dc_ex_waits_for_claim(const struct dc_ex_observed *o, struct dc_ex_plan *p);
/* Have an agent or a worker pod read the volume. True: it does, and is asked how it goes every poll_s. */
bool dc_ex_plan_attach(const struct dc_ex_observed *o, int64_t poll_s, struct dc_ex_plan *p);
/* Nothing is to be read: the agent lets go of the volume, if it has it, or the worker pod goes. */
void dc_ex_plan_release(const struct dc_ex_observed *o, struct dc_ex_plan *p);
/* The same, and at delete_s the export is deleted. */
void dc_ex_plan_end(const struct dc_ex_observed *o, int64_t delete_s, struct dc_ex_plan *p);
