// SPDX-License-Identifier: Apache-2.0
/*
 * claims/upkeep/agent_health_checks.c - calls ListFills, reports agents that do not respond or
 * have no sandbox, and cancels orphaned fills.
 */
#include "claims/upkeep/agent_health_checks.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/num.h"
#include "base/system/required_memory.h"
#include "base/text/text.h"
#include "claims/upkeep/bundle_report.h"
#include "decant/log.h"
#include "runtime/process/runtime.h"
#include "shared/agent_client/job_calls.h"

#define RETRY_MS 20000u
/* An agent that is restarting fails fewer checks in a row than this. */
#define FAILURES_TO_REPORT 4u

struct agent {
    struct dc_agent_health health; /* Must be the first member. */
    char *node;                    /* NULL until the first check has ended. */
    bool is_own;                   /* A pod can also be in a bundle. */
    uint64_t checked_ms, due_ms, turn_ms;
    json_t *orphans; /* Maps the ID of each orphaned fill to its generation. */
};

const struct dc_agent_health *dc_next_agent_health(const struct dc_claims *c,
                                                   const struct dc_agent_health *previous)
{
    const struct agent *a = (const struct agent *)previous;

    do
        a = dc_work_next(c->work, &dc_agent_check_reconciler, a);
    while (a && !a->node);
    return a ? &a->health : NULL;
}

/* --- Publishing the results --- */

static void mark_node(json_t *by_bundle, const char *bundle, const char *node, bool is_marked)
{
    if (is_marked)
        (void)dc_json_put(dc_json_object_at(by_bundle, bundle), node, json_true());
    else
        (void)json_object_del(json_object_get(by_bundle, bundle), node);
}

static void publish_in_bundle(struct dc_caches *caches, const char *bundle,
                              const struct agent *a)
{
    mark_node(dc_caches_unreachable_nodes(caches), bundle, a->node, a->health.is_unreachable);
    mark_node(dc_caches_unsandboxed_nodes(caches), bundle, a->node, a->health.lacks_sandbox);
}

static void publish_health(const struct dc_claims *c, const struct agent *a)
{
    struct dc_caches *caches = dc_work_runtime(c->work)->caches;

    if (a->is_own)
        publish_in_bundle(caches, DC_OWN_AGENTS, a);
    if (a->health.bundle[0]) {
        publish_in_bundle(caches, a->health.bundle, a);
        dc_wake(c->work, &dc_bundle_report_reconciler, "");
    }
}

static void forget_agent(void *context, void *state)
{
    struct agent *a = state;

    if (!a->node)
        return;
    a->health.is_unreachable = a->health.lacks_sandbox = false;
    publish_health(context, a);
    free(a->node);
    free(a->health.problem);
    json_decref(a->orphans);
    *a = (struct agent){0};
}

/* --- Checking --- */

static void record_response(const struct dc_agent_answer *answer, struct agent *a,
                            struct dc_outcome *out)
{
    const Decant__V1alpha1__ListFillsResponse *list = (const void *)answer->reply;
    struct dc_agent_health *h = &a->health;

    if (h->is_unreachable)
        dc_add_event(out, DC_KUBE_NORMAL, "AgentReachable",
                     "the agent on node %s responds again", a->node);
    (void)snprintf(h->version, sizeof h->version, "%s", answer->version);
    h->failures = 0;
    h->is_unreachable = false;
    h->lacks_sandbox = list->missing_sandbox[0];
    if (h->lacks_sandbox)
        dc_add_event(
            out, DC_KUBE_WARNING, "SandboxUnavailable",
            "the agent on node %s cannot sandbox untrusted data (missing: %.80s), so it "
            "leaves its jobs to worker pods",
            a->node, list->missing_sandbox);
}

static void record_check_failure(struct agent *a, const struct dc_err *err,
                                 struct dc_outcome *out)
{
    struct dc_agent_health *h = &a->health;
    char visible[sizeof err->msg];

    if (++h->failures == 1)
        dc_log_err(DC_LOG_WARN, "control", "cannot list the transfers of an agent", err,
                   (const struct dc_field[]){{"node", a->node}, {NULL, NULL}});
    free(h->problem);
    h->problem = dc_xstrdup(dc_escape_unprintable(err->msg, visible, sizeof visible));
    h->is_unreachable = h->failures >= FAILURES_TO_REPORT;
    /* The changing count makes each event new. `decant doctor` relies on recent events. */
    if (h->is_unreachable)
        dc_add_event(out, DC_KUBE_WARNING, "AgentUnreachable",
                     "the controller cannot reach the agent on node %s (%u attempts): %s",
                     a->node, h->failures, err->msg);
}

static json_t *find_orphans(struct dc_view *view,
                            const Decant__V1alpha1__ListFillsResponse *list)
{
    json_t *orphans = json_object();

    for (size_t i = 0; i < list->n_fills; i++) {
        const char *id = list->fills[i]->fill_id;

        /* Skip export jobs, which the VolumeExport controller cleans up. */
        if (!dc_get_export_of_job(id) && !dc_view_by_uid(view, DC_KUBE_PVC, id))
            (void)json_object_set_new(orphans, id, json_integer(list->fills[i]->generation));
    }
    return orphans;
}

static void handle_check_result(struct dc_view *view, const json_t *pod, struct agent *a,
                                struct dc_outcome *out)
{
    const struct dc_agent_answer *answer = dc_agent_answer(view);
    const struct dc_claims *c = view->context;
    uint64_t wait_ms = c->settings->agent_check_s * 1000;

    if (!answer && !view->last_error)
        return;
    if (!a->node) {
        a->node = dc_xstrdup(dc_json_text_or_empty(pod, "spec.nodeName"));
        a->is_own = dc_is_own_agent(view->config, pod);
        (void)dc_pod_bundle(pod, a->health.bundle);
    }
    if (answer && answer->reply) {
        record_response(answer, a, out);
        a->orphans = find_orphans(view, (const void *)answer->reply);
    } else {
        record_check_failure(a, answer ? &answer->err : view->last_error, out);
        wait_ms = DC_MIN(wait_ms, (uint64_t)RETRY_MS);
    }
    publish_health(c, a);
    a->checked_ms = view->now_ms;
    a->due_ms = wait_ms > 0 ? view->now_ms + wait_ms : UINT64_MAX;
}

static void reconcile_agent(struct dc_view *view, const json_t *pod, void *state,
                            struct dc_outcome *out)
{
    const struct dc_claims *c = view->context;
    struct agent *a = state;
    struct dc_agent_pod agent;

    if (!dc_is_agent(view, pod) || !dc_agent_pod_ready(pod, &agent)) {
        forget_agent(view->context, a);
        return;
    }
    out->finished = true;
    if (view->step)
        handle_check_result(view, pod, a, out);
    if (a->due_ms == UINT64_MAX)
        return;
    if (view->now_ms < a->due_ms) {
        dc_wake_in(out, a->due_ms - view->now_ms);
    } else if (dc_agents_acquire_call_slot(c->agents, view, &a->turn_ms, out)) {
        out->step = 1;
        dc_call_list_jobs((struct dc_job_call){c->agents, &agent, out});
    }
}

static void cancel_orphans(void *context, const json_t *pod, void *state)
{
    dc_autojson json_t *orphans = dc_steal(((struct agent *)state)->orphans);
    const struct dc_claims *c = context;
    struct dc_agent_pod agent;
    const char *id;
    json_t *generation;

    if (!dc_agent_pod_ready(pod, &agent))
        return;
    json_object_foreach (orphans, id, generation) {
        dc_log(DC_LOG_INFO, "control", "cancelling an orphaned transfer", {"fill", id},
               {"node", agent.node});
        dc_call_cancel_job((struct dc_job_call){c->agents, &agent, NULL}, id,
                           json_integer_value(generation), false);
    }
}

void dc_check_agent_soon(void *context, const char *pod_uid)
{
    const struct dc_claims *c = context;
    DC_AUTO(dc_view_close) struct dc_view view = dc_work_view(c->work);
    struct agent *a = dc_work_state(c->work, &dc_agent_check_reconciler, pod_uid);

    /* However many calls fail, the checks stay RETRY_MS apart. */
    if (!a || a->due_ms == UINT64_MAX ||
        a->due_ms <= DC_MAX(view.now_ms, a->checked_ms + RETRY_MS))
        return;
    a->due_ms = a->checked_ms + RETRY_MS;
    dc_wake(c->work, &dc_agent_check_reconciler, pod_uid);
}

const struct dc_reconciler dc_agent_check_reconciler = {
    .kind = DC_KUBE_POD,
    .selects = dc_may_be_ready_agent,
    .state_size = sizeof(struct agent),
    .clear = forget_agent,
    .reconcile = reconcile_agent,
    .act = cancel_orphans,
};
