// SPDX-License-Identifier: Apache-2.0
/* claims/apply_agent.c - calls to the agent, or to the worker pod, that an action concerns. */
#include "agents/copy_source.h"
#include "agents/volume_message.h"
#include "base/json.h"
#include "claims/apply.h"

bool dc_run_worker_pod(const struct dc_action_run *run, const char *name,
                       struct dc_agent_pod *ret)
{
    const struct dc_control *c = run->control;

    return dc_worker_pod_runs(dc_kube_cache_get(c->caches.workers, c->config->volumes_ns, name),
                              ret);
}

/* The agent on node, or the worker that there is. */
bool dc_run_find_pod(const struct dc_action_run *run, const char *node,
                     struct dc_agent_pod *ret)
{
    const struct dc_caches *caches = &run->control->caches;
    char name[DC_HIDDEN_CLAIM_NAME_SIZE];

    if (!run->worker)
        return dc_agent_pod_on(caches->pods, node, ret);
    return dc_run_worker_pod(run, dc_hidden_claim_name(run->entry->uid, name), ret) ||
           dc_worker_pod_runs(dc_worker_find_shared(caches, run->entry->uid), ret);
}

bool dc_run_call(struct dc_action_run *run, const char *node, const char *method,
                 const ProtobufCMessage *req, uint32_t timeout_ms,
                 const struct dc_agent_events *events, struct dc_err *err)
{
    struct dc_control *c = run->control;
    struct dc_agent_pod pod;

    if (!dc_run_find_pod(run, node, &pod)) {
        dc_fail(err, DC_UNAVAILABLE, 0, "no %s is ready on node %s",
                run->worker ? "worker pod" : "decant-node agent", node);
        return false;
    }
    return dc_agents_call(c->agents, &pod, method, req, timeout_ms, events, &run->agent_call,
                          err) == 0;
}

void dc_run_source(const struct dc_action_run *run, struct dc_source_message *ret)
{
    const struct dc_control *c = run->control;
    const struct dc_plain_registries plain = {
        &c->settings->agents.plain_registries,
        dc_kube_cache_get(c->caches.cdi_configs, NULL, "config")};

    dc_source_message(run->spec, &run->entry->secrets.have, &plain, ret);
}

int dc_run_describe(const struct dc_action_run *run, const json_t *volume, const char *node,
                    struct dc_volume_message *ret, struct dc_err *err)
{
    const struct dc_caches *caches = &run->control->caches;
    const struct dc_credentials *secrets = &run->entry->secrets.have;
    const char *driver = dc_json_str(volume, "spec.csi.driver");
    bool copied = volume == run->copied;
    struct dc_agent_pod agent = {0};

    (void)dc_run_find_pod(run, node, &agent); /* the call says it: there is none */
    const struct dc_volume_objects objects = {
        .volume = volume,
        .claim = run->claim,
        .temporary =
            copied && dc_copy_source_is_temporary(volume, run->control->config->volumes_ns),
        .attachment = copied ? NULL : run->attachment,
        .driver = driver ? dc_kube_cache_get(caches->drivers, NULL, driver) : NULL,
        .pod = agent.pod,
        .stage = run->worker ? NULL
                 : copied    ? secrets->copied_stage
                             : secrets->stage,
        .publish = run->worker ? NULL
                   : copied    ? secrets->copied_publish
                               : secrets->publish,
    };
    return dc_volume_message(&objects, ret, err);
}
