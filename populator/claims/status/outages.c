// SPDX-License-Identifier: Apache-2.0
/*
 * claims/status/outages.c - checks the agents, the gateways, the volumes namespace and the
 * certificates.
 */
#include "claims/status/outages.h"

#include "claims/upkeep/agent_health_checks.h"
#include "runtime/process/runtime.h"

static bool has_ready_gateway(struct dc_view *view)
{
    const json_t *pods = dc_view_labelled(view, DC_KUBE_POD, view->config->ns,
                                          "app.kubernetes.io/name", "decant-gateway");

    for (size_t i = 0; i < json_array_size(pods); i++)
        if (dc_json_has_condition(json_array_get(pods, i), "Ready"))
            return true;
    return false;
}

static bool lacks_volumes_namespace(struct dc_view *view)
{
    const json_t *ns = dc_view_get(view, DC_KUBE_NAMESPACE, NULL, view->config->volumes_ns);

    /* If our own namespace is missing too, the controller may not list namespaces. */
    return (!ns || dc_json_is_deleting(ns)) &&
           dc_view_get(view, DC_KUBE_NAMESPACE, NULL, view->config->ns);
}

void dc_count_outages(const struct dc_claims *c, size_t ret[DC_OUTAGES])
{
    DC_AUTO(dc_view_close) struct dc_view view = dc_work_view(c->work);
    const struct dc_certs *certs = dc_work_runtime(c->work)->certs;

    if (!dc_work_is_active(c->work))
        return;
    ret[DC_OUTAGE_AGENT] = ret[DC_OUTAGE_SANDBOX] = 0;
    for (const struct dc_agent_health *h = NULL; (h = dc_next_agent_health(c, h));) {
        ret[DC_OUTAGE_AGENT] += h->is_unreachable;
        ret[DC_OUTAGE_SANDBOX] += h->lacks_sandbox;
    }
    ret[DC_OUTAGE_GATEWAY] = view.config->upload_url && !has_ready_gateway(&view);
    ret[DC_OUTAGE_NAMESPACE] = lacks_volumes_namespace(&view);
    if (!certs)
        return;
    const struct dc_cert_counts n = dc_certs_count_unhealthy(certs);

    ret[DC_OUTAGE_INVALID_CERT] = n.invalid;
    ret[DC_OUTAGE_EXPIRING_CERT] = n.expiring;
}
