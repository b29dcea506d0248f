// SPDX-License-Identifier: Apache-2.0
/* claims/volume_nodes.c - which node has an agent, and which node can reach a volume. */
#include <stdlib.h>
#include <string.h>

#include "base/json.h"
#include "claims/observe.h"

#define AGENT_PORT_NAME "fills"

/* Kubernetes documentation, "Non-graceful node shutdown". */
#define OUT_OF_SERVICE "node.kubernetes.io/out-of-service"
/* Kubernetes documentation, "Taint based Evictions": from the node controller, by the condition Ready. */
#define NOT_READY   "node.kubernetes.io/not-ready"
#define UNREACHABLE "node.kubernetes.io/unreachable"

static int agent_port(const json_t *pod)
{
    const json_t *container;
    size_t i;

    json_array_foreach (dc_json_at(pod, "spec.containers"), i, container) {
        const json_t *port =
            dc_json_find(json_object_get(container, "ports"), "name", AGENT_PORT_NAME);

        if (port)
            return (int)dc_json_int(port, "containerPort");
    }
    return 0;
}

bool dc_agent_pod_ready(const json_t *pod, struct dc_agent_pod *ret)
{
    struct dc_agent_pod found = {
        .node = dc_json_text_or_empty(pod, "spec.nodeName"),
        .address = dc_json_text_or_empty(pod, "status.podIP"),
        .port = agent_port(pod),
        .pod = pod,
    };

    if (!found.node[0] || !found.address[0] || found.port <= 0 || found.port > UINT16_MAX)
        return false;
    if (dc_json_is_deleting(pod) || !dc_json_has_condition(pod, "Ready"))
        return false;
    *ret = found;
    return true;
}

/* One that runs listens soon: what comes before that is tried again, which costs less than probes. */
bool dc_worker_pod_runs(const json_t *pod, struct dc_agent_pod *ret)
{
    const json_t *status = json_array_get(dc_json_at(pod, "status.containerStatuses"), 0);
    struct dc_agent_pod found = {
        .node = dc_json_text_or_empty(pod, "spec.nodeName"),
        .address = dc_json_text_or_empty(pod, "status.podIP"),
        .port = agent_port(pod),
        .hidden_uid = dc_json_label(pod, DC_LABEL_HIDDEN_CLAIM_UID),
        .pod = pod,
    };

    if (!found.address[0] || found.port <= 0 || found.port > UINT16_MAX || !found.hidden_uid)
        return false;
    if (dc_json_is_deleting(pod) || !dc_json_at(status, "state.running"))
        return false;
    *ret = found;
    return true;
}

bool dc_agent_pod_on(const struct dc_kube_cache *pods, const char *node,
                     struct dc_agent_pod *ret)
{
    struct dc_agent_pod pod;

    for (void *it = dc_kube_cache_first(pods); it; it = dc_kube_cache_next(pods, it)) {
        if (!dc_agent_pod_ready(dc_kube_cache_object(it), &pod) || strcmp(pod.node, node) != 0)
            continue;
        *ret = pod;
        return true;
    }
    return false;
}

static bool is_one_of(const json_t *values, const char *value)
{
    const json_t *item;
    size_t i;

    json_array_foreach (values, i, item)
        if (json_string_value(item) && strcmp(json_string_value(item), value) == 0)
            return true;
    return false;
}

/* Gt and Lt: both sides are whole numbers. */
static bool compare_numbers(const json_t *values, const char *value, bool greater)
{
    const char *bound = json_string_value(json_array_get(values, 0));
    long long a, b;

    if (!bound || !value)
        return false;
    a = strtoll(value, NULL, 10);
    b = strtoll(bound, NULL, 10);
    return greater ? a > b : a < b;
}

static bool matches_expression(const json_t *expression, const char *value)
{
    const char *op = dc_json_text_or_empty(expression, "operator");
    const json_t *values = json_object_get(expression, "values");

    if (strcmp(op, "In") == 0)
        return value && is_one_of(values, value);
    if (strcmp(op, "NotIn") == 0)
        return !value || !is_one_of(values, value);
    if (strcmp(op, "Exists") == 0)
        return value;
    if (strcmp(op, "DoesNotExist") == 0)
        return !value;
    if (strcmp(op, "Gt") == 0 || strcmp(op, "Lt") == 0)
        return compare_numbers(values, value, op[0] == 'G');
    return false;
}

static bool term_matches(const json_t *term, const json_t *node)
{
    const json_t *expression, *expressions = json_object_get(term, "matchExpressions");
    const json_t *fields = json_object_get(term, "matchFields");
    size_t i;

    if (json_array_size(expressions) + json_array_size(fields) == 0)
        return false; /* an empty term matches nothing */
    json_array_foreach (expressions, i, expression)
        if (!matches_expression(expression,
                                dc_json_label(node, dc_json_text_or_empty(expression, "key"))))
            return false;
    json_array_foreach (fields, i, expression)
        if (!matches_expression(expression, dc_json_str(node, "metadata.name")))
            return false; /* metadata.name is the only field there is */
    return true;
}

/* Images and addresses are most of it; versions stay. */
void dc_node_trim(json_t *node)
{
    json_t *info = dc_json_at(node, "status.nodeInfo");
    json_t *status = json_pack(
        "{s{sO*sO*}}", "nodeInfo", "kubeletVersion", json_object_get(info, "kubeletVersion"),
        "containerRuntimeVersion", json_object_get(info, "containerRuntimeVersion"));

    (void)json_object_set_new(node, "status", status);
    (void)json_object_del(json_object_get(node, "metadata"), "annotations");
}

void dc_csinode_trim(json_t *csinode)
{
    (void)json_object_del(json_object_get(csinode, "metadata"), "annotations");
}

bool dc_node_gone(const json_t *node)
{
    return !node || dc_json_find(dc_json_at(node, "spec.taints"), "key", OUT_OF_SERVICE);
}

bool dc_node_down(const json_t *node)
{
    const json_t *taints = dc_json_at(node, "spec.taints");

    return !node || dc_json_find(taints, "key", NOT_READY) ||
           dc_json_find(taints, "key", UNREACHABLE);
}

enum dc_node_standing dc_node_standing(const json_t *node)
{
    static const char own[] = "node.kubernetes.io/";
    bool cordoned = dc_json_bool(node, "spec.unschedulable");
    const json_t *taint;
    size_t i;

    if (dc_node_down(node))
        return DC_NODE_DOWN;
    json_array_foreach (dc_json_at(node, "spec.taints"), i, taint) {
        if (dc_json_text_is(taint, "effect", "PreferNoSchedule"))
            continue;
        if (strncmp(dc_json_text_or_empty(taint, "key"), own, sizeof own - 1) != 0)
            return DC_NODE_TAINTED;
        cordoned = true;
    }
    return cordoned ? DC_NODE_CORDONED : DC_NODE_USABLE;
}

bool dc_volume_fits_node(const json_t *volume, const json_t *node)
{
    const json_t *terms = dc_json_at(volume, "spec.nodeAffinity.required.nodeSelectorTerms");
    const json_t *term;
    size_t i;

    if (!terms)
        return true;
    json_array_foreach (terms, i, term)
        if (term_matches(term, node))
            return true;
    return false;
}

const char *dc_attached_to(const struct dc_kube_cache *attachments, const char *volume)
{
    const char *of;

    for (void *it = dc_kube_cache_first(attachments); it;
         it = dc_kube_cache_next(attachments, it)) {
        if (!dc_kube_cache_mentions(it, volume))
            continue;
        const json_t *a = dc_kube_cache_object(it);

        if (dc_json_text_is(a, "spec.source.persistentVolumeName", volume) &&
            !dc_is_ours(a, &of))
            return dc_json_text_or_empty(a, "spec.nodeName");
    }
    return NULL;
}

/* The API's default is true, and so it is where there is no CSIDriver object. */
bool dc_attach_needed(const struct dc_caches *caches, const json_t *v)
{
    const char *name = dc_json_str(v, "spec.csi.driver");
    const json_t *driver = name ? dc_kube_cache_get(caches->drivers, NULL, name) : NULL;

    return name && !json_is_false(dc_json_at(driver, "spec.attachRequired"));
}
