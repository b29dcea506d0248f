// SPDX-License-Identifier: Apache-2.0
/* exports/plan.c - see plan.h. */
#include "exports/plan.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/num.h"

/* An export that is over stays so long, so that clients are told why. */
#define KEEP_S 3600
/* How often an agent is asked: while it attaches the volume, and afterwards. */
#define SOON_S  1
#define LATER_S 10
#define PUSH_S  3   /* while it stores the volume elsewhere */
#define COPY_S  600 /* whether a copy is late */

const char *dc_ex_phase_name(enum dc_ex_phase phase)
{
    static const char *const names[] = {[DC_EX_PENDING] = "Pending",
                                        [DC_EX_READY] = "Ready",
                                        [DC_EX_TERMINATED] = "Terminated",
                                        [DC_EX_RUNNING] = "Running",
                                        [DC_EX_SUCCEEDED] = "Succeeded"};

    return names[phase];
}

static void report(struct dc_ex_plan *p, enum dc_ex_phase phase, const char *reason,
                   const char *fmt, ...) __attribute__((format(printf, 4, 5)));
static void report(struct dc_ex_plan *p, enum dc_ex_phase phase, const char *reason,
                   const char *fmt, ...)
{
    va_list ap;

    p->phase = phase;
    p->reason = reason;
    va_start(ap, fmt);
    (void)vsnprintf(p->message, sizeof p->message, fmt, ap);
    va_end(ap);
}

/* Nothing is to be served: the agent lets go of the volume, if it has it, or the worker pod goes. */
static void release(const struct dc_ex_observed *o, struct dc_ex_plan *p)
{
    if (o->worker.wanted) {
        p->node = "";
        if (o->worker.removable)
            p->action = DC_EX_REMOVE_WORKER;
        return;
    }
    if (!o->node[0])
        return;
    if (o->served == DC_EX_STOPPED || o->node_gone)
        p->node = "";
    else if (o->agent_ready)
        p->action = DC_EX_STOP;
}

static bool is_over(const struct dc_ex_observed *o, struct dc_ex_plan *p)
{
    if (o->now_s < o->expires_s)
        return false;
    report(p, DC_EX_TERMINATED, "Expired",
           "the export has expired (spec.ttlDuration); create another one");
    release(o, p);
    p->wake_s = o->expires_s + KEEP_S;
    if (o->now_s >= p->wake_s && p->action == DC_EX_REST)
        p->action = DC_EX_DELETE;
    return true;
}

/* True: the last try has failed, and the next one is later. */
static bool waits_for_retry(const struct dc_ex_observed *o, struct dc_ex_plan *p)
{
    if (!o->failure[0] || o->now_s >= o->retry_s)
        return false;
    report(p, DC_EX_PENDING, o->failure, "%s", o->failure_text);
    p->wake_s = o->retry_s;
    return true;
}

static void copy_snapshot(const struct dc_ex_observed *o, struct dc_ex_plan *p)
{
    if (!o->exists && waits_for_retry(o, p))
        return;
    if (!o->exists && o->unread) {
        p->unknown = true;
        p->action = DC_EX_READ_SNAPSHOT;
        return;
    }
    if (o->copy_is_late)
        report(p, DC_EX_PENDING, "CopyStalled",
               "claim %s has not got the data of %s for hours, and may need you: kubectl "
               "describe pvc %s says why",
               o->claim, o->snapshot, o->claim);
    else
        report(p, DC_EX_PENDING, "Copying",
               "claim %s gets the data of %s; it is deleted with the export", o->claim,
               o->snapshot);
    p->wake_s = o->now_s + COPY_S;
    if (!o->exists)
        p->action = DC_EX_COPY;
}

/* False: the claim can be exported now. */
static bool waits_for_claim(const struct dc_ex_observed *o, struct dc_ex_plan *p)
{
    if (!o->has_gateway && !o->pushes)
        report(p, DC_EX_PENDING, "NoGateway",
               "the controller does not know the address of decant-gateway: an administrator "
               "has to set --upload-url");
    else if (o->snapshot[0] && !o->bound)
        copy_snapshot(o, p);
    else if (!o->exists)
        report(p, DC_EX_PENDING, "SourceNotFound", "waiting for claim %s, which does not exist",
               o->claim);
    else if (!o->bound)
        report(p, DC_EX_PENDING, "SourceNotBound", "waiting for claim %s to be bound",
               o->claim);
    else if (o->unsupported[0])
        report(p, DC_EX_PENDING, "Unsupported", "claim %s cannot be exported: %s", o->claim,
               o->unsupported);
    else if (o->user[0])
        report(p, DC_EX_PENDING, "SourceInUse",
               "waiting until nobody uses claim %s: pod %s may write it", o->claim, o->user);
    else
        return false;
    release(o, p);
    return true;
}

static bool waits_for_token(const struct dc_ex_observed *o, struct dc_ex_plan *p)
{
    if (o->token == DC_EX_TOKEN_READY)
        return false;
    if (o->token == DC_EX_TOKEN_UNREAD) {
        p->unknown = true;
        p->action = DC_EX_READ_TOKEN;
        return true;
    }
    if (o->token == DC_EX_TOKEN_MISSING && o->makes_token) {
        p->action = DC_EX_MAKE_TOKEN;
        return true;
    }
    report(p, DC_EX_PENDING, o->token == DC_EX_TOKEN_EMPTY ? "TokenEmpty" : "TokenNotFound",
           o->token == DC_EX_TOKEN_EMPTY ? "Secret %s needs the key token, with a text that is "
                                           "not empty"
                                         : "waiting for Secret %s, which does not exist",
           o->secret);
    release(o, p);
    if (p->action == DC_EX_REST && o->token_due)
        p->action = DC_EX_READ_TOKEN;
    p->wake_s = o->now_s + SOON_S;
    return true;
}

static bool waits_for_login(const struct dc_ex_observed *o, struct dc_ex_plan *p)
{
    if (o->has_login)
        return false;
    if (waits_for_retry(o, p))
        return true;
    p->unknown = true;
    p->action = DC_EX_READ_LOGIN;
    return true;
}

static bool waits_for_destination(const struct dc_ex_observed *o, struct dc_ex_plan *p)
{
    if (!o->needs_folder)
        return waits_for_login(o, p);
    if (strcmp(o->failure, DC_EX_FOLDER_TAKEN) == 0)
        release(o, p);
    if (waits_for_retry(o, p) || waits_for_login(o, p))
        return true;
    if (o->failure[0])
        report(p, DC_EX_PENDING, o->failure, "%s", o->failure_text);
    else
        report(p, DC_EX_RUNNING, "Pushing", "the folder is being reserved in the bucket");
    p->action = DC_EX_RESERVE_FOLDER;
    return true;
}

/* This volume is there; the export ends with the manifests. */
static void store_manifests(const struct dc_ex_observed *o, struct dc_ex_plan *p)
{
    report(p, DC_EX_RUNNING, "Pushing",
           o->manifests_due ? "all volumes are stored; their manifests follow"
                            : "the volumes are being stored at their destination");
    release(o, p);
    if (p->action != DC_EX_REST || !o->manifests_due || waits_for_retry(o, p) ||
        waits_for_destination(o, p))
        return;
    p->action = DC_EX_STORE_MANIFESTS;
}

/* True: the volume is at its destination. */
static bool is_pushed(const struct dc_ex_observed *o, struct dc_ex_plan *p)
{
    if (o->pushed_s == 0)
        return false;
    if (o->of_several && o->complete_s == 0) {
        store_manifests(o, p);
        return true;
    }
    if (o->missing)
        report(p, DC_EX_SUCCEEDED, "Pushed",
               "the backup is partial: the WorkloadSnapshot lacks claim %s, and all in "
               "status.push.missingVolumes. The other volumes and their manifests are stored",
               o->missing);
    else
        report(p, DC_EX_SUCCEEDED, "Pushed",
               o->of_several ? "all volumes and their manifests are stored at their destination"
                             : "the volume is stored at its destination");
    release(o, p);
    p->wake_s = o->expires_s;
    if (o->now_s >= o->expires_s && p->action == DC_EX_REST)
        p->action = DC_EX_DELETE;
    return true;
}

static void choose_server(const struct dc_ex_observed *o, struct dc_ex_plan *p)
{
    if (waits_for_retry(o, p))
        return;
    if (!o->choice[0]) {
        report(p, DC_EX_PENDING, "NoAgent",
               "no decant-node agent is ready on a node that reaches the volume of claim %s: "
               "check the decant-node DaemonSet",
               o->claim);
        return;
    }
    p->node = o->choice;
    p->generation = o->generation + 1;
    p->action = DC_EX_SERVE;
}

static void keep_serving(const struct dc_ex_observed *o, struct dc_ex_plan *p)
{
    if (o->served == DC_EX_STOPPED || o->node_gone) {
        p->node = "";
        return;
    }
    if (!o->agent_ready) {
        report(p, DC_EX_PENDING, "AgentLost",
               "waiting for the decant-node agent on node %s, which is not ready", o->node);
        return;
    }
    if (o->outdated) {
        p->action = DC_EX_STOP;
        return;
    }
    p->action = DC_EX_SERVE;
    p->unknown = o->served == DC_EX_UNKNOWN; /* an earlier controller's may be served already */
    p->wake_s = o->now_s + SOON_S;
    if (o->served != DC_EX_READABLE)
        return;
    if (o->pushes) {
        if (o->checks)
            report(p, DC_EX_RUNNING, "Verifying",
                   "the volume is stored, and is being read back");
        else
            report(p, DC_EX_RUNNING, "Pushing",
                   "the volume is being stored at its destination");
        p->wake_s = o->now_s + PUSH_S;
        return;
    }
    report(p, DC_EX_READY, "Ready", "the volume can be downloaded; status.links has the URLs");
    p->wake_s = o->now_s + LATER_S;
    if (o->token_due)
        p->action = DC_EX_READ_TOKEN;
}

/*
 * Whether what is served cannot go on under its generation. A pod that was lost is followed by another one of the same,
 * unless that was before this controller began: then nobody has watched who used the claim.
 */
static bool ends_generation(const struct dc_ex_observed *o)
{
    return o->node[0] && (o->outdated || o->served == DC_EX_STOPPED ||
                          (o->served == DC_EX_UNKNOWN && o->worker.state != DC_WORKER_RUNS));
}

static void run_worker(const struct dc_ex_observed *o, struct dc_ex_plan *p)
{
    const struct dc_ex_worker *w = &o->worker;
    const int64_t generation = o->node[0] ? o->generation : o->generation + 1;

    if (w->stale) {
        release(o, p);
    } else if (ends_generation(o)) {
        p->node = "";
    } else if (w->state == DC_WORKER_NONE) {
        if (!waits_for_retry(o, p))
            p->action = DC_EX_CREATE_WORKER;
    } else if (w->going) {
        if (!waits_for_retry(o, p))
            report(p, DC_EX_PENDING, "Starting", "waiting for the last worker pod to end");
    } else if (w->generation != generation || w->outdated || w->state == DC_WORKER_ENDED) {
        (void)waits_for_retry(o, p); /* the status goes on saying why */
        p->action = DC_EX_REPLACE_POD;
    } else if (w->state == DC_WORKER_WAITS) {
        if (w->reason[0])
            report(p, DC_EX_PENDING, w->reason, "the worker pod does not start: %s",
                   w->message);
    } else if (o->node[0]) {
        keep_serving(o, p);
        p->node = w->node;
    } else {
        p->node = w->node;
        p->generation = generation;
        p->action = DC_EX_SERVE;
    }
}

void dc_ex_plan_next(const struct dc_ex_observed *o, struct dc_ex_plan *ret)
{
    *ret = (struct dc_ex_plan){
        .node = o->node, .generation = o->generation, .wake_s = DC_EX_NEVER};
    report(ret, DC_EX_PENDING, "Starting", "the volume is being attached");
    if (is_pushed(o, ret) || is_over(o, ret))
        return;
    if (!waits_for_claim(o, ret) &&
        !(o->pushes ? waits_for_destination(o, ret) : waits_for_token(o, ret))) {
        if (o->worker.wanted)
            run_worker(o, ret);
        else if (o->node[0])
            keep_serving(o, ret);
        else
            choose_server(o, ret);
    }
    ret->wake_s = DC_MIN(ret->wake_s, o->expires_s);
}
