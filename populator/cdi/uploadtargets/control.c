// SPDX-License-Identifier: Apache-2.0
/* uploadtargets/control.c - see control.h. */
#include "uploadtargets/control.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/num.h"
#include "decant/log.h"
#include "kube/event.h"
#include "uploadtargets/plan.h"

/* --- One claim --- */

static void retry_later(struct dc_ut_entry *e, const struct dc_err *err)
{
    dc_log_err(DC_LOG_WARN, "uploadtargets", "a claim for an upload is tried again later", err,
               (const struct dc_field[]){{"claim_uid", e->uid}, {NULL, NULL}});
    dc_work_loop_retry(&e->control->work, &e->item);
}

/* A claim has one of the labels. NULL: it is gone. */
static const json_t *find_claim(const struct dc_ut_control *c, const char *uid)
{
    const json_t *claim = dc_kube_cache_by_uid(c->upload_claims, uid);

    return claim ? claim : dc_kube_cache_by_uid(c->annotated_claims, uid);
}

/* What the API server refuses is in the annotations: whoever wrote them looks at the claim. */
static void report_refusal(const struct dc_ut_entry *e, const struct dc_kube_reply *reply)
{
    const json_t *claim = find_claim(e->control, e->uid);
    struct dc_err ignored = {0};

    if (claim && (reply->answer == DC_KUBE_INVALID || reply->answer == DC_KUBE_DENIED))
        (void)dc_kube_event(e->control->runtime->events, claim, DC_KUBE_WARNING,
                            "InvalidSource", reply->err.msg, &ignored);
}

/* What exists already, or is gone, is on its way through the watch. */
static void on_done(void *arg, const struct dc_kube_reply *reply)
{
    struct dc_ut_entry *e = arg;

    e->call = NULL;
    report_refusal(e, reply);
    if (reply->answer == DC_KUBE_DONE || reply->answer == DC_KUBE_EXISTS ||
        reply->answer == DC_KUBE_NOT_FOUND || reply->answer == DC_KUBE_CONFLICT)
        dc_work_loop_await(&e->control->work, &e->item);
    else
        retry_later(e, &reply->err);
}

static void apply_plan(struct dc_ut_entry *e, const json_t *claim,
                       const struct dc_ut_plan *plan)
{
    bool create = plan->action == DC_UT_CREATE_SOURCE;
    const char *ns = dc_json_str(claim, "metadata.namespace");
    enum dc_kube_kind kind;

    (void)dc_ut_source_name(claim, &kind);
    dc_autojson json_t *body =
        create ? dc_ut_source_make(claim) : dc_ut_annotations_make(claim, plan);
    const struct dc_kube_request request = {
        .verb = create ? DC_KUBE_CREATE : DC_KUBE_MERGE_PATCH,
        .ref = {create ? kind : DC_KUBE_PVC, ns,
                create ? NULL : dc_json_str(claim, "metadata.name"), NULL},
        .body = body,
    };
    struct dc_err err = {0};

    if (!body)
        (void)dc_fail(&err, DC_NO_MEMORY, 0, "claim %s", e->uid);
    else if (dc_kube_start(e->control->runtime->kube, &request, on_done, e, &e->call, &err) ==
             0)
        return;
    retry_later(e, &err);
}

static const json_t *find_source(const struct dc_ut_control *c, const json_t *claim)
{
    enum dc_kube_kind kind;
    const char *name = dc_ut_source_name(claim, &kind);

    return name ? dc_kube_cache_get(kind == DC_KUBE_IMPORT  ? c->imports
                                    : kind == DC_KUBE_CLONE ? c->clones
                                                            : c->uploads,
                                    dc_json_str(claim, "metadata.namespace"), name)
                : NULL;
}

static void reconcile_claim(struct dc_queue_item *item)
{
    struct dc_ut_entry *e = dc_container_of(item, struct dc_ut_entry, item);
    struct dc_ut_control *c = e->control;
    const json_t *claim = find_claim(c, e->uid);
    struct dc_ut_plan plan;

    dc_ut_plan_next(claim, find_source(c, claim), dc_claim_data_find(c->volumes, claim), &plan);
    if (plan.action == DC_UT_REST)
        dc_queue_done(&c->work.queue, &e->item, 0, dc_clock_ms());
    else
        apply_plan(e, claim, &plan);
}

/* --- Watches --- */

/* Where the entry of a claim hangs, or would: there are as many as claims of CDI's clients. */
static struct dc_ut_entry **find_place(struct dc_ut_control *c, const char *uid)
{
    struct dc_ut_entry **at = &c->first;

    while (*at && strcmp((*at)->uid, uid) != 0)
        at = &(*at)->next;
    return at;
}

static void entry_free(struct dc_ut_entry **at)
{
    struct dc_ut_entry *e = *at;

    *at = e->next;
    dc_kube_cancel(e->call);
    dc_queue_remove(&e->control->work.queue, &e->item);
    free(e);
}

static void on_claim(void *arg, enum dc_kube_change change, json_t *old, json_t *now)
{
    const char *uid = dc_json_text_or_empty(now ? now : old, "metadata.uid");
    struct dc_ut_control *c = arg;
    struct dc_ut_entry **at = find_place(c, uid);

    if (change == DC_KUBE_DELETED) {
        if (*at)
            entry_free(at);
        return;
    }
    if (!*at) {
        *at = calloc(1, sizeof **at);
        if (!*at)
            return; /* its next change tries again */
        (*at)->control = c;
        (void)snprintf((*at)->uid, sizeof(*at)->uid, "%s", uid);
    }
    dc_queue_add(&c->work.queue, &(*at)->item);
}

/* The claims that may name it are of its namespace. */
static void on_source(void *arg, enum dc_kube_change change, json_t *old, json_t *now)
{
    const json_t *source = now ? now : old;
    const struct dc_ut_control *c = arg;

    (void)change;
    for (struct dc_ut_entry *e = c->first; e; e = e->next) {
        const json_t *claim = find_claim(c, e->uid);
        enum dc_kube_kind kind;
        const char *name = dc_ut_source_name(claim, &kind);

        if (name && dc_json_text_is(source, "metadata.name", name) &&
            dc_json_text_is(source, "metadata.namespace",
                            dc_json_text_or_empty(claim, "metadata.namespace")))
            dc_queue_add(&e->control->work.queue, &e->item);
    }
}

static void on_volume(void *arg, enum dc_kube_change change, json_t *old, json_t *now)
{
    const char *uid = dc_json_text_or_empty(now ? now : old, "spec.claimRef.uid");
    struct dc_ut_control *c = arg;
    struct dc_ut_entry *e = find_claim(c, uid) ? *find_place(c, uid) : NULL;

    (void)change;
    if (e)
        dc_queue_add(&c->work.queue, &e->item);
}

static int start_work(struct dc_ut_control *c, struct dc_err *err)
{
    const struct dc_watched watched[] = {
        {{.kind = DC_KUBE_PVC, .label_selector = DC_LABEL_UPLOAD_TARGET "=true"},
         on_claim,
         &c->upload_claims},
        {{.kind = DC_KUBE_PVC, .label_selector = DC_LABEL_ANNOTATED "=true"},
         on_claim,
         &c->annotated_claims},
        {{.kind = DC_KUBE_PV, .packed = DC_WATCH_WARM}, on_volume, &c->volumes},
        {{.kind = DC_KUBE_UPLOAD}, on_source, &c->uploads},
        {{.kind = DC_KUBE_IMPORT}, on_source, &c->imports},
        {{.kind = DC_KUBE_CLONE}, on_source, &c->clones},
    };

    return dc_work_loop_start(&c->work, c->runtime, watched, DC_LEN(watched), err);
}

/* --- Started and stopped --- */

int dc_ut_control_new(struct dc_runtime *runtime, struct dc_ut_control **ret,
                      struct dc_err *err)
{
    struct dc_ut_control *c = calloc(1, sizeof *c);

    if (!c)
        return dc_fail(err, DC_NO_MEMORY, 0, "controller");
    c->runtime = runtime;
    c->work.reconcile = reconcile_claim;
    c->work.watches.controller = "uploadtargets";
    c->work.watches.arg = c;
    if (start_work(c, err) != 0 || dc_ut_bundles_start(&c->bundles, runtime, err) != 0) {
        dc_ut_control_free(c);
        return -1;
    }
    *ret = c;
    return 0;
}

void dc_ut_control_free(struct dc_ut_control *c)
{
    if (!c)
        return;
    dc_ut_bundles_stop(&c->bundles);
    while (c->first)
        entry_free(&c->first);
    dc_work_loop_stop(&c->work);
    free(c);
}
