// SPDX-License-Identifier: Apache-2.0
/*
 * exports/plan.h - what is next for a VolumeExport. A pure function.
 *
 *     the claim is bound and nobody uses it -> the token is read, or made -> a node is chosen and recorded in the status
 *         -> its agent attaches the volume -> the links are in the status -> it expires -> the agent lets go
 *         -> an hour later the export is deleted
 *
 * With a destination there is no token, and the agent stores the volume there; then the time begins after which the export is
 * deleted. Of a WorkloadSnapshot, the folder is reserved first; the manifests are stored when all volumes are there, and this is
 * the end.
 *
 * Where no agent can read the volume, a worker pod takes its place: see worker.h. The scheduler chooses the node then.
 *
 * Each time that somebody may have written the volume, it is served anew, with a higher generation: downloads that began
 * before do not go on with other data.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "plan/observed_worker.h"

#define DC_EX_TEXT_SIZE 640
/* The reason of an export that may not write where its url says. */
#define DC_EX_FOLDER_TAKEN "FolderTaken"

enum dc_ex_token {
    DC_EX_TOKEN_UNREAD,
    DC_EX_TOKEN_MISSING, /* there is no such Secret */
    DC_EX_TOKEN_EMPTY,   /* ... or no token in it   */
    DC_EX_TOKEN_READY,
};

/* What the agent does, as far as this controller has heard. */
enum dc_ex_served {
    DC_EX_UNKNOWN,  /* it was not asked yet                  */
    DC_EX_STARTING, /* it attaches the volume                */
    DC_EX_READABLE,
    DC_EX_STOPPED, /* nothing of the volume is on that node */
};

/* The worker pod of a volume, with its claim and PersistentVolume. */
struct dc_ex_worker {
    bool wanted;    /* it serves the volume, and no agent                             */
    bool removable; /* one of the three exists, and is not being deleted yet          */
    bool stale;     /* claim or PersistentVolume are of no use: all three have to go  */
    enum dc_worker_state state;
    bool going, outdated;
    int64_t generation;           /* for which the pod was made */
    const char *node;             /* on which it runs           */
    const char *reason, *message; /* why it does not; "": nothing is wrong */
};

/* Texts are borrowed, and never NULL. */
struct dc_ex_observed {
    int64_t now_s, expires_s;
    bool has_gateway;

    const char *claim;
    const char *snapshot; /* of which the claim is made, with its kind; "": of none  */
    bool unread;          /* ... and it has to be read first, to know its volumes     */
    bool exists, bound;
    bool copy_is_late;       /* the claim that is made of a snapshot is not bound after hours */
    const char *unsupported; /* why nobody can read the volume; "": somebody can */
    const char *user;        /* a pod that uses the claim; "": none           */

    const char *secret;
    bool makes_token; /* the Secret is ours to make          */
    bool token_due;   /* it is to be read again              */
    enum dc_ex_token token;

    /* As the status has it. */
    const char *node; /* "": it is served nowhere */
    int64_t generation;

    const char *choice; /* a node whose agent reaches the volume; "": none   */
    bool agent_ready;   /* that of `node`                                    */
    bool node_gone;     /* `node` is out of use for good                     */
    struct dc_ex_worker worker;
    enum dc_ex_served served;
    bool
        outdated; /* what is served is to be served anew: it was written, or has another token */

    /* It has a destination, where the agent stores the volume. */
    bool pushes;
    bool has_login;   /* what that needs was read            */
    bool checks;      /* READABLE: it is there, and is read back */
    int64_t pushed_s; /* when all of it was there; 0: not yet */
    /* One of several, which are complete with the manifests. */
    bool of_several;
    bool needs_folder;   /* it is not known to be the export's own */
    const char *missing; /* a claim that the snapshot lacks; NULL: none */
    bool manifests_due;  /* all volumes are there, and it is for this one to go on */
    int64_t complete_s;  /* when the manifests were there; 0: not yet */

    /* The last try has failed. */
    const char *failure, *failure_text; /* "": none has */
    int64_t retry_s;                    /* when to try again */
};

enum dc_ex_action {
    DC_EX_REST,
    DC_EX_READ_SNAPSHOT, /* which volumes the WorkloadSnapshot has */
    DC_EX_COPY,          /* make the claim from the snapshot       */
    DC_EX_READ_TOKEN,
    DC_EX_MAKE_TOKEN,
    DC_EX_READ_LOGIN,
    DC_EX_RESERVE_FOLDER,
    DC_EX_SERVE, /* or ask how it goes */
    DC_EX_STOP,
    DC_EX_CREATE_WORKER,   /* the next of its objects that is missing */
    DC_EX_REPLACE_POD,     /* delete the pod alone */
    DC_EX_REMOVE_WORKER,   /* the next of its objects that is there */
    DC_EX_STORE_MANIFESTS, /* beside the volumes */
    DC_EX_DELETE,
};

enum dc_ex_phase {
    DC_EX_PENDING,
    DC_EX_READY,
    DC_EX_TERMINATED,
    DC_EX_RUNNING,   /* it is being stored at its destination */
    DC_EX_SUCCEEDED, /* it is there                           */
};

#define DC_EX_NEVER INT64_MAX

struct dc_ex_plan {
    enum dc_ex_action action; /* after the status is as below */
    bool unknown;             /* the status stays as it is until the action has told more */
    enum dc_ex_phase phase;
    const char *reason; /* static, or failure of the observation */
    char message[DC_EX_TEXT_SIZE];
    const char *node; /* for the status */
    int64_t generation;
    int64_t wake_s; /* when to look again, if nothing happens */
};

/* For one volume. An export of several has a plan for each. */
void dc_ex_plan_next(const struct dc_ex_observed *o, struct dc_ex_plan *ret);
const char *dc_ex_phase_name(enum dc_ex_phase phase);
