// SPDX-License-Identifier: Apache-2.0
/*
 * claims/upkeep/agent_health_checks.c - calls ListFills, reports agents that do not respond or
 * have no sandbox, and cancels orphaned fills.
 */
#include "claims/upkeep/agent_health_checks.h"

#include <stdlib.h>

#include "base/num.h"
#include "decant/log.h"
#include "runtime/process/runtime.h"
#include "shared/agent_client/job_calls.h"

#define RETRY_MS 20000u
/* An agent that is restarting fails fewer checks in a row than this. */
#define FAILURES_TO_REPORT 4u

struct agent {
    uint64_t checked_ms, due_ms, turn_ms;
    unsigned failures;
    char *unreachable_node; /* The agent's key in dc_caches_unreachable_nodes(), or NULL. */
    char *unsandboxed_node; /* The agent's key in dc_caches_unsandboxed_nodes(), or NULL. */
    json_t *orphans;        /* Maps the ID of each orphaned fill to its generation. */
};

static void forget_failures(void *context, void *state)
{
    const struct dc_claims *c = context;
    struct agent *a = state;

    (void)json_object_del(dc_caches_unreachable_nodes(dc_work_runtime(c->work)->caches),
                          dc_text(a->unreachable_node));
    free(dc_steal(a->unreachable_node));
    a->failures = 0;
}

static void forget_missing_sandbox(const struct dc_claims *c, struct agent *a)
{
    (void)json_object_del(dc_caches_unsandboxed_nodes(dc_work_runtime(c->work)->caches),
                          dc_text(a->unsandboxed_node));
    free(dc_steal(a->unsandboxed_node));
}

static void forget_agent(void *context, void *state)
{
    forget_failures(context, state);
    forget_missing_sandbox(context, state);
}

static void record_sandbox(const struct dc_view *view, const char *node, struct agent *a,
                           const char *missing, struct dc_outcome *out)
{
    if (!missing[0]) {
        forget_missing_sandbox(view->context, a);
        return;
    }
    out->incomplete |=
        !dc_text_set(&a->unsandboxed_node, node) ||
        !dc_json_put(dc_caches_unsandboxed_nodes(view->caches), node, json_true());
    dc_add_event(out, DC_KUBE_WARNING, "SandboxUnavailable",
                 "the agent on node %s cannot sandbox untrusted data (missing: %.80s), so it "
                 "leaves its jobs to worker pods",
                 node, missing);
}

static void record_check_failure(const struct dc_view *view, const char *node, struct agent *a,
                                 const struct dc_err *err, struct dc_outcome *out)
{
    if (++a->failures == 1)
        dc_log_err(DC_LOG_WARN, "control", "cannot list the transfers of an agent", err,
                   (const struct dc_field[]){{"node", node}, {NULL, NULL}});
    if (a->failures < FAILURES_TO_REPORT)
        return;
    out->incomplete |=
        !dc_text_set(&a->unreachable_node, node) ||
        !dc_json_put(dc_caches_unreachable_nodes(view->caches), node, json_true());
    /*
     * The changing count makes each event a new one. `decant doctor` relies on recent events.
     */
    dc_add_event(out, DC_KUBE_WARNING, "AgentUnreachable",
                 "the controller cannot reach the agent on node %s (%u attempts): %s", node,
                 a->failures, err->msg);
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

static void handle_check_result(struct dc_view *view, const char *node, struct agent *a,
                                struct dc_outcome *out)
{
    const struct dc_agent_answer *answer = dc_agent_answer(view);
    const struct dc_claims *c = view->context;
    uint64_t wait_ms = c->settings->agent_check_s * 1000;

    if (answer && answer->reply) {
        const Decant__V1alpha1__ListFillsResponse *list = (const void *)answer->reply;

        if (a->unreachable_node)
            dc_add_event(out, DC_KUBE_NORMAL, "AgentReachable",
                         "the agent on node %s responds again", node);
        forget_failures(view->context, a);
        a->orphans = find_orphans(view, list);
        record_sandbox(view, node, a, list->missing_sandbox, out);
    } else if (answer || view->last_error) {
        record_check_failure(view, node, a, answer ? &answer->err : view->last_error, out);
        wait_ms = DC_MIN(wait_ms, (uint64_t)RETRY_MS);
    }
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
        handle_check_result(view, agent.node, a, out);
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

void dc_check_agent_soon(void *context, const char *target)
{
    const struct dc_claims *c = context;
    DC_AUTO(dc_view_close) struct dc_view view = dc_work_view(c->work);
    const json_t *pod = dc_find_agent_at(&view, target);
    struct agent *a =
        pod ? dc_work_state(c->work, &dc_agent_check_reconciler, dc_uid(pod)) : NULL;

    /* However many calls fail, the checks stay RETRY_MS apart. */
    if (!a || a->due_ms == UINT64_MAX ||
        a->due_ms <= DC_MAX(view.now_ms, a->checked_ms + RETRY_MS))
        return;
    a->due_ms = a->checked_ms + RETRY_MS;
    dc_wake(c->work, &dc_agent_check_reconciler, dc_uid(pod));
}

const struct dc_reconciler dc_agent_check_reconciler = {
    .kind = DC_KUBE_POD,
    .selects = dc_may_be_ready_agent,
    .state_size = sizeof(struct agent),
    .clear = forget_agent,
    .reconcile = reconcile_agent,
    .act = cancel_orphans,
};
