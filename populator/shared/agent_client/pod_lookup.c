// SPDX-License-Identifier: Apache-2.0
/*
 * shared/agent_client/pod_lookup.c - reads pods and the Events about them. Pod v1, Kubernetes
 * API reference v1.36.
 */
#include "shared/agent_client/pod_lookup.h"

#include <stdint.h>
#include <string.h>

#include "base/num.h"
#include "base/text/json.h"
#include "kube/cache.h"
#include "runtime/frame/cached_pod.h"
#include "runtime/names.h"
#include "runtime/process/runtime.h"
#include "runtime/sidecars.h"

/* --- Agents and workers --- */

#define AGENT_PORT_NAME "fills"

static int get_agent_port(const json_t *pod)
{
    const int bundled = dc_bundle_port(pod);
    const json_t *container;
    size_t i;

    if (bundled > 0)
        return bundled;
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
        .port = get_agent_port(pod),
        .pod = pod,
    };

    if (!found.node[0] || !found.address[0] || found.port <= 0 || found.port > UINT16_MAX)
        return false;
    if (dc_json_is_deleting(pod) || !dc_json_has_condition(pod, "Ready"))
        return false;
    *ret = found;
    return true;
}

/*
 * Workers have no readiness probe. A running worker listens almost at once, and retrying an
 * early call is cheaper than probing.
 */
bool dc_worker_pod_runs(const json_t *pod, struct dc_agent_pod *ret)
{
    const json_t *status = dc_find_worker_status(pod);
    const char *anchor = dc_get_reader_anchor(pod);
    struct dc_agent_pod found = {
        .node = dc_json_text_or_empty(pod, "spec.nodeName"),
        .address = dc_json_text_or_empty(pod, "status.podIP"),
        .port = get_agent_port(pod),
        .temporary_pvc_uid = anchor ? anchor : dc_json_label(pod, DC_LABEL_TEMPORARY_PVC_UID),
        .is_reader = anchor != NULL,
        .pod = pod,
    };

    if (!found.address[0] || found.port <= 0 || found.port > UINT16_MAX ||
        !found.temporary_pvc_uid)
        return false;
    if (dc_json_is_deleting(pod) || !dc_json_at(status, "state.running"))
        return false;
    *ret = found;
    return true;
}

static bool is_agent(const json_t *pod)
{
    const char *name = dc_json_label(pod, "app.kubernetes.io/name");

    return name && strcmp(name, "decant-node") == 0;
}

static void add_node_keys(const json_t *pod, const char *group, struct dc_keys *ret)
{
    dc_keys_add(ret, group, DC_ANY_NODE);
    dc_keys_add(ret, group, dc_json_str(pod, "spec.nodeName"));
}

/*
 * Indexes an agent under Decant's own agents, its vendor bundle, or both. Both can apply,
 * because a DaemonSet that joins a bundle cannot change its selector.
 */
static void add_agent_keys(const json_t *pod, struct dc_keys *ret)
{
    char bundle[DC_BUNDLE_SIZE];

    if (is_agent(pod))
        add_node_keys(pod, dc_namespace(pod), ret);
    if (dc_pod_bundle(pod, bundle)[0])
        add_node_keys(pod, bundle, ret);
}

static const char *get_group(const struct dc_view *view, const char *bundle)
{
    return bundle && bundle[0] ? bundle : view->config->ns;
}

static void add_ready_agent_keys(const json_t *pod, struct dc_keys *ret)
{
    struct dc_agent_pod agent;

    if (dc_agent_pod_ready(pod, &agent))
        add_agent_keys(pod, ret);
}

static const struct dc_index agents = {DC_KUBE_POD, add_agent_keys};
static const struct dc_index ready_agents = {DC_KUBE_POD, add_ready_agent_keys};

bool dc_is_own_agent(const struct dc_runtime_config *config, const json_t *pod)
{
    return is_agent(pod) && strcmp(dc_namespace(pod), config->ns) == 0;
}

bool dc_may_be_agent(const struct dc_runtime_config *config, const json_t *pod)
{
    return dc_is_own_agent(config, pod) || dc_json_label(pod, DC_LABEL_BUNDLE);
}

bool dc_may_be_ready_agent(const struct dc_runtime_config *config, const json_t *pod)
{
    struct dc_agent_pod agent;

    return dc_may_be_agent(config, pod) && dc_agent_pod_ready(pod, &agent);
}

bool dc_is_worker(const struct dc_runtime_config *config, const json_t *pod)
{
    const char *by = dc_json_label(pod, DC_LABEL_MANAGED_BY);

    return by && strcmp(by, DC_CONTROLLER) == 0 &&
           strcmp(dc_namespace(pod), config->volumes_ns) == 0;
}

const json_t *dc_ready_agents(struct dc_view *view, const char *bundle)
{
    return dc_view_find(view, &ready_agents, get_group(view, bundle), DC_ANY_NODE);
}

size_t dc_count_agents(struct dc_view *view, const char *bundle, const char *node, bool ready)
{
    return dc_view_count(view, ready ? &ready_agents : &agents, get_group(view, bundle), node);
}

bool dc_find_agent_on_node(struct dc_view *view, const char *bundle, const char *node,
                           struct dc_agent_pod *ret)
{
    const json_t *pods = dc_view_find(view, &ready_agents, get_group(view, bundle), node);

    return dc_agent_pod_ready(json_array_get(pods, 0), ret);
}

const json_t *dc_worker_pod(struct dc_view *view, const char *name)
{
    const json_t *pod = dc_view_get(view, DC_KUBE_POD, view->config->volumes_ns, name);

    return dc_is_worker(view->config, pod) ? pod : NULL;
}

/* --- The PVCs that a pod uses --- */

bool dc_pod_runs(const json_t *pod)
{
    const char *phase = dc_json_text_or_empty(pod, "status.phase");

    return dc_json_text_or_empty(pod, "spec.nodeName")[0] && strcmp(phase, "Succeeded") != 0 &&
           strcmp(phase, "Failed") != 0;
}

const char *dc_next_pod_claim(const json_t *pod, size_t *at)
{
    return json_string_value(json_array_get(dc_json_at(pod, "spec.claims"), (*at)++));
}

static bool lists_claim(const json_t *list, const char *name)
{
    for (size_t i = 0; i < json_array_size(list); i++)
        if (strcmp(json_string_value(json_array_get(list, i)), name) == 0)
            return true;
    return false;
}

static bool has_node(const json_t *pod)
{
    return dc_json_text_or_empty(pod, "spec.nodeName")[0];
}

static bool is_scheduled_user(const json_t *pod)
{
    return has_node(pod) && !dc_get_reader_anchor(pod);
}

static bool is_running_user(const json_t *pod)
{
    return dc_pod_runs(pod) && !dc_get_reader_anchor(pod);
}

static bool awaits_node(const json_t *pod)
{
    return !has_node(pod) && !dc_json_is_deleting(pod) && !dc_get_reader_anchor(pod);
}

/*
 * Returns a pod that satisfies `counts` and has the PVC in the array at the path `list`.
 * runtime/frame/cached_pod.c adds these arrays to cached pods.
 */
static const json_t *find_pod(struct dc_view *view, const char *ns, const char *claim,
                              bool (*counts)(const json_t *pod), const char *list)
{
    const char *const names[] = {claim, DC_ANY_CLAIM};

    for (size_t k = 0; claim && k < DC_LEN(names); k++) {
        const json_t *pods = dc_view_find(view, &dc_pods_by_claim, ns, names[k]), *pod;
        size_t i;

        json_array_foreach (pods, i, pod)
            if (counts(pod) && lists_claim(dc_json_at(pod, list), names[k]))
                return pod;
    }
    return NULL;
}

const json_t *dc_find_pod_using_claim(struct dc_view *view, const char *ns, const char *claim,
                                      bool ended)
{
    return find_pod(view, ns, claim, ended ? is_scheduled_user : is_running_user,
                    "spec.claims");
}

const json_t *dc_find_pod_mounting_claim(struct dc_view *view, const char *ns,
                                         const char *claim)
{
    return find_pod(view, ns, claim, dc_pod_runs, "spec.claims");
}

const json_t *dc_pod_writing_claim(struct dc_view *view, const char *ns, const char *claim)
{
    return find_pod(view, ns, claim, dc_pod_runs, "spec.written");
}

const json_t *dc_find_running_reader(struct dc_view *view, const char *ns, const char *claim)
{
    const json_t *pods = dc_view_find(view, &dc_pods_by_claim, ns, claim), *pod;
    size_t i;

    json_array_foreach (pods, i, pod)
        if (dc_json_text_is(pod, "status.phase", "Running") && !dc_get_reader_anchor(pod) &&
            !lists_claim(dc_json_at(pod, "spec.written"), claim))
            return pod;
    return NULL;
}

const json_t *dc_find_unscheduled_pod(struct dc_view *view, const char *ns, const char *claim)
{
    return find_pod(view, ns, claim, awaits_node, "spec.claims");
}

/* --- Events --- */

/*
 * Selects the events worth reporting. Other failures are transient, or appear in the object's
 * status.
 */
static bool is_problem(const json_t *event)
{
    static const char *const reasons[] = {
        "ProvisioningFailed", "VolumeResizeFailed",     "FailedAttachVolume", "FailedMount",
        "FailedMapVolume",    "FailedCreatePodSandBox", DC_VOLUME_ABNORMAL};
    const char *reason = dc_json_text_or_empty(event, "reason");

    for (size_t i = 0; i < DC_LEN(reasons); i++)
        if (strcmp(reason, reasons[i]) == 0)
            return true;
    return false;
}

static void add_problem_key(const json_t *event, struct dc_keys *ret)
{
    if (is_problem(event))
        dc_keys_add(ret, dc_namespace(event), dc_json_str(event, "involvedObject.uid"));
}

static const json_t *find_problems(struct dc_view *view, const json_t *object)
{
    static const struct dc_index by_object = {DC_KUBE_EVENT, add_problem_key};

    return object ? dc_view_find(view, &by_object, dc_namespace(object), dc_uid(object)) : NULL;
}

unsigned dc_count_failure_events(struct dc_view *view, const json_t *object, const char *reason)
{
    const json_t *events = find_problems(view, object), *event;
    unsigned n = 0;
    size_t i;

    json_array_foreach (events, i, event)
        if (dc_json_text_is(event, "reason", reason))
            n += (unsigned)DC_MAX(dc_json_int(event, "count"), (int64_t)1);
    return n;
}

const char *dc_latest_failure_message(struct dc_view *view, const json_t *object)
{
    const json_t *events = find_problems(view, object), *event, *latest = NULL;
    size_t i;

    json_array_foreach (events, i, event)
        if (!latest || dc_kube_is_older_version(dc_json_str(latest, "metadata.resourceVersion"),
                                                dc_json_str(event, "metadata.resourceVersion")))
            latest = event;
    return dc_json_text_or_empty(latest, "message");
}
