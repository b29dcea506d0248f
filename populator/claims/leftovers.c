// SPDX-License-Identifier: Apache-2.0
/* claims/leftovers.c - cancels fills that nobody waits for, and ends a controller that has let go of all claims. */
#include "claims/leftovers.h"

#include <string.h>

#include "agents/job_calls.h"
#include "base/num.h"
#include "claims/proxies.h"
#include "claims/used_spares.h"
#include "decant/log.h"
#include "observe/snapshot.h"

#define LOOK_MS   500u
#define SETTLE_MS 1000u /* for the last Events */

/* --- Fills that nobody waits for --- */

struct agent {
    bool asked;
    uint64_t turn_ms;
    json_t *orphans; /* ID of the fill -> its generation */
};

static void reconcile_agent(struct dc_view *view, const json_t *pod, void *state,
                            struct dc_outcome *out)
{
    const struct dc_agent_answer *answer = dc_agent_answer(view);
    const Decant__V1alpha1__ListFillsResponse *list = dc_get_listed_jobs(view);
    const struct dc_claims *c = view->context;
    struct agent *a = state;
    struct dc_agent_pod agent;

    if (!a->asked &&
        (!dc_is_agent(view, pod) || !dc_agents_take_turn(c->agents, view, &a->turn_ms, out)))
        return;
    out->finished = true;
    if (!a->asked && dc_agent_pod_ready(pod, &agent))
        dc_call_list_jobs((struct dc_job_call){c->agents, &agent, out});
    a->asked = true;
    if (answer && !list)
        dc_log_err(DC_LOG_WARN, "control", "an agent did not report its fills", &answer->err,
                   (const struct dc_field[]){{"node", dc_json_str(pod, "spec.nodeName")},
                                             {NULL, NULL}});
    a->orphans = list ? json_object() : NULL;
    for (size_t i = 0; list && i < list->n_fills; i++) {
        const char *id = list->fills[i]->fill_id;

        /* Exports have a controller of their own. */
        if (!dc_get_export_of_job(id) && !dc_view_by_uid(view, DC_KUBE_PVC, id))
            (void)json_object_set_new(a->orphans, id, json_integer(list->fills[i]->generation));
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
        dc_log(DC_LOG_INFO, "control", "cancelling an orphaned fill", {"fill", id},
               {"node", agent.node});
        dc_call_cancel_job((struct dc_job_call){c->agents, &agent, NULL}, id,
                           json_integer_value(generation), false);
    }
}

const struct dc_reconciler dc_orphan_reconciler = {
    .kind = DC_KUBE_POD,
    .selects = dc_may_be_ready_agent,
    .state_size = sizeof(struct agent),
    .reconcile = reconcile_agent,
    .act = cancel_orphans,
};

/* --- Before Decant is uninstalled --- */

struct release {
    bool
        namespace_settled; /* the hidden one is not being deleted: such a one has to be gone before it can be made again */
    uint64_t idle_ms; /* since when there is nothing to let go of; 0: there is */
    bool done;
};

static void add_hidden_key(const json_t *volume, struct dc_keys *ret)
{
    const json_t *claim = dc_json_at(volume, "spec.claimRef");

    /* No driver will delete such a volume: it waits for an administrator. */
    if (dc_json_text_is(volume, "spec.persistentVolumeReclaimPolicy", "Retain") &&
        dc_json_text_is(volume, "status.phase", "Released"))
        return;
    if (strncmp(dc_json_text_or_empty(claim, "name"), DC_HIDDEN_CLAIM_NAME_PREFIX,
                strlen(DC_HIDDEN_CLAIM_NAME_PREFIX)) == 0 ||
        dc_json_annotation(volume, DC_NOTE_RECLAIM_POLICY))
        dc_keys_add(ret, dc_json_str(claim, "namespace"), "");
}

static void add_cache_snapshot_key(const json_t *snapshot, struct dc_keys *ret)
{
    if (dc_is_cache_snapshot(dc_name(snapshot)))
        dc_keys_add(ret, dc_namespace(snapshot), "");
}

/* Half-written and cached volumes count until their driver has deleted them: it may be uninstalled next. */
static bool is_idle(struct dc_view *view)
{
    static const struct dc_index half_written = {DC_KUBE_PV, add_hidden_key};
    static const struct dc_index cache_snapshots = {DC_KUBE_SNAPSHOT, add_cache_snapshot_key};
    const struct dc_claims *c = view->context;

    return dc_work_stats(c->work, c->reconciler).entries == 0 &&
           dc_work_stats(c->work, &dc_proxy_reconciler).entries == 0 &&
           dc_work_stats(c->work, &dc_used_spare_reconciler).entries == 0 &&
           !dc_work_runtime(c->work)->unreleased &&
           dc_view_count(view, &cache_snapshots, view->config->volumes_ns, "") == 0 &&
           dc_view_count(view, &half_written, view->config->volumes_ns, "") == 0;
}

static void reconcile_release(struct dc_view *view, const json_t *object, void *state,
                              struct dc_outcome *out)
{
    const struct dc_answer *a = view->step ? view->answers : NULL;
    struct release *r = state;

    (void)object;
    out->finished = true;
    if (!view->config->release)
        return;
    if (a)
        r->namespace_settled = a->answer != DC_KUBE_UNKNOWN && !dc_json_is_deleting(a->body);
    dc_wake_in(out, LOOK_MS);
    if (!is_idle(view)) {
        r->idle_ms = 0;
    } else if (r->namespace_settled) {
        r->idle_ms = r->idle_ms ? r->idle_ms : view->now_ms;
        r->done = view->now_ms - r->idle_ms >= SETTLE_MS;
    } else if (!a) {
        dc_read(out, DC_KUBE_NAMESPACE, NULL, view->config->volumes_ns);
        out->step = 1;
        out->tolerant = true;
    }
}

static void end_release(void *context, const json_t *object, void *state)
{
    const struct dc_claims *c = context;

    (void)object;
    if (!((const struct release *)state)->done)
        return;
    dc_log(DC_LOG_INFO, "control", "all claims that were not filled are released");
    dc_loop_stop(dc_work_runtime(c->work)->loop);
}

const struct dc_reconciler dc_release_reconciler = {
    .single = true,
    .state_size = sizeof(struct release),
    .reconcile = reconcile_release,
    .act = end_release,
};

void dc_release_give_up(struct dc_loop_timer *timer)
{
    const struct dc_claims *c = dc_container_of(timer, struct dc_claims, release_timer);
    const size_t waiting = dc_work_stats(c->work, c->reconciler).entries;
    struct dc_err err = {0};

    if (waiting > 0)
        (void)dc_fail(&err, DC_UNAVAILABLE, 0,
                      "%zu claims are not released: the log above says what they wait for",
                      waiting);
    else
        (void)dc_fail(
            &err, DC_UNAVAILABLE, 0,
            "all claims are released, but the cleanup has not ended: see the log above, "
            "and kubectl get pv for unfinished volumes that their driver has not deleted");
    dc_runtime_fail(dc_work_runtime(c->work), &err);
}
