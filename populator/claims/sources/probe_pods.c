// SPDX-License-Identifier: Apache-2.0
/* claims/sources/probe_pods.c - keeps a call pod for as long as probes need it. */
#include "claims/sources/probe_pods.h"

#include <string.h>

#include "base/num.h"
#include "runtime/schedule/schedule.h"
#include "shared/worker_pod/call_pod.h"

#define NAME_PREFIX "probe-"

void dc_observe_probe_pod(const struct dc_action_run *run, struct dc_obs_probe_pod *ret)
{
    const char *ns = dc_text(run->s->source_ns);

    if (!ret->is_allowed || run->s->observed.agents.any_node[0] || run->s->temporary_pvc)
        return;
    const struct dc_call_pod *p =
        dc_work_state(run->claims->work, &dc_probe_pod_reconciler, ns);

    dc_view_subscribe(run->view, ns);
    ret->reason = p ? p->reason : NULL;
    ret->message = p ? p->message : "";
}

bool dc_acquire_probe_pod(const struct dc_action_run *run, struct dc_agent_pod *ret)
{
    const char *ns = run->s->source_ns;
    struct dc_call_pod *p = dc_wake_or_add(run->claims->work, &dc_probe_pod_reconciler, ns);
    struct dc_entry *e = run->entry;

    e->needs_probe_pod = true;
    if (e->probe.state == DC_PROBE_FAILED && p->failed_pods == 0)
        dc_call_pod_avoid_node(p, e->probe.node);
    return dc_call_pod_acquire(run->view, p, ret);
}

static bool is_needed_by_probe_in(struct dc_view *view, const struct dc_probes *probes)
{
    const struct dc_entry *e;

    TAILQ_FOREACH(e, &probes->running, probe_link)
    {
        if (e->needs_probe_pod &&
            strcmp(dc_namespace(dc_view_by_uid(view, DC_KUBE_IMPORT, e->source_uid)),
                   view->key) == 0)
            return true;
    }
    return false;
}

static void reconcile_probe_pod(struct dc_view *view, const json_t *object, void *state,
                                struct dc_outcome *out)
{
    const struct dc_claims *c = view->context;
    const struct dc_call_pod_user user = {NAME_PREFIX, c->work, c->agents,
                                          is_needed_by_probe_in(view, &c->probes) ||
                                              is_needed_by_probe_in(view, &c->import_probes)};

    (void)object;
    dc_call_pod_reconcile(view, state, user, out);
}

static void add_pod_owner(const struct dc_runtime_config *config, const json_t *pod,
                          struct dc_keys *ret)
{
    dc_call_pod_add_owner(config, pod, NAME_PREFIX, ret);
}

static const struct dc_owned owned[] = {{DC_KUBE_POD, add_pod_owner}};

const struct dc_reconciler dc_probe_pod_reconciler = {
    .kind = DC_KUBE_POD,
    .selects = dc_call_pod_select_nothing,
    .outlives = true,
    .owned = owned,
    .n_owned = DC_LEN(owned),
    .log_key = "ns",
    .state_size = sizeof(struct dc_call_pod),
    .clear = dc_call_pod_clear,
    .reconcile = reconcile_probe_pod,
};
