// SPDX-License-Identifier: Apache-2.0
/*
 * exports/control.h - the controller of VolumeExports: watches, a queue, observe -> plan -> apply.
 *
 *     a watch tells of an export, a claim, a pod or an agent, or it is time -> the status is written if it has changed
 *         -> one action
 *
 * Everything is on one thread. Nothing is done before all watches have their first list.
 */
#pragma once
#include "agents/calls.h"
#include "agents/cluster.h"
#include "agents/source.h"
#include "exports/schedule_plan.h"
#include "exports/volumes.h"
#include "kube/client.h"
#include "runtime/key_list.h"
#include "runtime/runtime.h"
#include "runtime/work_loop.h"

/* What the controller keeps in memory about an export that follows a schedule. */
struct dc_ex_schedule_memory {
    /* What the last look at the WorkloadSnapshots has found; and the one that is under way. */
    struct dc_ex_listed {
        json_t *schedule; /* NULL: it could not be read, for this reason */
        char problem[256];
        json_t *newest;   /* of its snapshots that are complete; NULL: none */
        bool source_gone; /* that which is being stored does not exist any more */
    } listed, listing;
    int64_t listed_s; /* 0: never */

    enum dc_ex_url url;
    char rival[DC_UID_SIZE], replaced[DC_UID_SIZE]; /* whose mark is to be taken over, or was */
    char removing[254], removed[254];               /* in the bucket */

    /* How far the snapshot that is being stored has come, and since when. */
    int64_t progress, progress_s;
};

/* What the controller keeps in memory about one export. */
struct dc_ex_entry {
    struct dc_queue_item item;  /* first member */
    struct dc_key_item in_list; /* by UID       */
    struct dc_ex_control *control;
    char uid[DC_UID_SIZE], ns[64];
    struct dc_ex_volumes volumes;
    unsigned turn;                    /* the volume of the call, or that is next */
    struct dc_kube_call *call;        /* one at a time ... */
    struct dc_agent_call *agent_call; /* ... of both       */
    enum dc_ex_action action;         /* of the call       */
    int64_t generation, wake_s;       /* the same          */
    bool by_worker;                   /* the same          */
    struct dc_ex_secret secret;
    json_t *snapshot; /* the WorkloadSnapshot, once it was read */
    json_t *copy;     /* what the next request is to create */
    char event[64];   /* reason of the last Event */
    struct dc_ex_schedule_memory schedule;
    struct dc_credentials login; /* of its destination */
    size_t login_step;           /* objects that were read for it */
    bool pushes;                 /* the agent stores the volume elsewhere */
    struct {
        const struct dc_ex_object_call *call;
        void (*done)(struct dc_ex_entry *e); /* of a text that is stored */
        unsigned agent;                      /* which of the ready ones is asked */
        unsigned outdated;                   /* in a row that did not know the method */
        unsigned probed;                     /* objects that are not in the folder */
    } objects;                               /* objects.c */
};
/* Of the volume whose turn it is. */
static inline struct dc_ex_memory *dc_ex_memory_of(const struct dc_ex_entry *e)
{
    return &e->volumes.all[e->turn].memory;
}
/* NULL for NULL. */
struct dc_ex_entry *dc_ex_entry_of(struct dc_key_item *in_list);

struct dc_ex_orphan_search;

struct dc_ex_control {
    struct dc_work_loop work; /* first member */
    struct dc_runtime *runtime;
    struct dc_ex_context context;
    struct dc_agents *agents;
    struct dc_opt_list plain_registries;
    struct dc_key_list entries;
    struct dc_ex_orphan_search *searches;
    struct dc_family *schedules, *last_backups, *deadlines; /* of the runtime's metrics */
};

/* runtime and settings are borrowed. Work begins when the loop runs. */
int dc_ex_control_new(struct dc_runtime *runtime, const struct dc_agent_settings *settings,
                      struct dc_ex_control **ret, struct dc_err *err);
/* Write into the metrics what is true now. */
void dc_ex_control_measure(void *control);
/* The loop must not run any more. NULL is allowed. */
void dc_ex_control_free(struct dc_ex_control *c);
