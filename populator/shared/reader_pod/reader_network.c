// SPDX-License-Identifier: Apache-2.0
/* shared/reader_pod/reader_network.c - evaluates NetworkPolicies for a reader pod's port. */
#include "shared/reader_pod/reader_network.h"

#include "runtime/process/runtime.h"
#include "runtime/reader_names.h"
#include "shared/network/network_policy.h"
#include "shared/worker_pod/worker_pod.h"

/* Returns the template's labels with another application name. */
static json_t *make_labels(const json_t *template, const char *app)
{
    const json_t *common = dc_json_at(template, "template.metadata.labels");
    json_t *labels = common ? json_deep_copy(common) : json_object();

    dc_json_put(labels, "app.kubernetes.io/name", json_string(app));
    return labels;
}

/* A pod's address is not known in advance, so any block of the nodes will do. */
static bool is_admitted(const struct dc_cluster_network *cluster, const char *ns,
                        const json_t *labels, const struct dc_policy_end *reader)
{
    dc_autojson json_t *records = cluster->find(cluster->arg, DC_KUBE_NAMESPACE, ns);
    const struct dc_policy_end client = {
        .ns = ns,
        .ns_labels = json_object_get(json_array_get(records, 0), "labels"),
        .labels = labels,
        .addresses = cluster->pod_blocks.items,
        .n_addresses = cluster->pod_blocks.n};

    return dc_policies_allow_ingress(&client, reader, DC_READER_PORT);
}

bool dc_reader_is_reachable(const struct dc_cluster_network *cluster,
                            const struct dc_runtime_config *config, const json_t *template,
                            const char *ns)
{
    dc_autojson json_t *policies = cluster->find(cluster->arg, DC_KUBE_NETWORKPOLICY, ns);
    dc_autojson json_t *labels = make_labels(template, DC_READER_APP);
    dc_autojson json_t *worker = make_labels(template, DC_WORKER_TEMPLATE);
    dc_autojson json_t *controller = make_labels(template, DC_CONTROLLER);
    dc_autojson json_t *ports =
        json_pack("[{ss si}]", "name", "fills", "containerPort", DC_READER_PORT);
    const struct dc_policy_end reader = {
        .ns = ns, .policies = policies, .labels = labels, .ports = ports};

    return is_admitted(cluster, config->ns, controller, &reader) &&
           is_admitted(cluster, config->volumes_ns, worker, &reader);
}
