// SPDX-License-Identifier: Apache-2.0
/* agents/pods.c - reads pods and the Events about them. Pod v1, Kubernetes API reference v1.36. */
#include "agents/pods.h"

#include <stdint.h>
#include <string.h>

#include "base/json.h"
#include "base/num.h"
#include "runtime/names.h"

/* --- Agents and workers --- */

#define AGENT_PORT_NAME "fills"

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

/* --- The claims of any pod --- */

/* "<pod>-<volume>" is the claim of an ephemeral volume. */
static json_t *claim_of(const json_t *pod, const json_t *volume)
{
    const char *name = dc_json_str(volume, "persistentVolumeClaim.claimName");

    if (name)
        return json_string(name);
    if (!json_object_get(volume, "ephemeral"))
        return NULL;
    return json_sprintf("%s-%s", dc_json_text_or_empty(pod, "metadata.name"),
                        dc_json_text_or_empty(volume, "name"));
}

/* By the volume, or by each mount of it. A device is never read-only by itself. */
static bool is_read_only(const json_t *pod, const json_t *volume)
{
    static const char *const lists[] = {"spec.containers", "spec.initContainers",
                                        "spec.ephemeralContainers"};
    const char *name = dc_json_text_or_empty(volume, "name");
    const json_t *container, *mount;
    bool mounted = false, writes = false;
    size_t i, k;

    for (size_t list = 0; list < DC_LEN(lists); list++)
        json_array_foreach (dc_json_at(pod, lists[list]), i, container) {
            writes |=
                dc_json_find(json_object_get(container, "volumeDevices"), "name", name) != NULL;
            json_array_foreach (json_object_get(container, "volumeMounts"), k, mount) {
                mounted |= dc_json_text_is(mount, "name", name);
                writes |=
                    dc_json_text_is(mount, "name", name) && !dc_json_bool(mount, "readOnly");
            }
        }
    return dc_json_bool(volume, "persistentVolumeClaim.readOnly") || (mounted && !writes);
}

void dc_pod_trim(json_t *pod)
{
    json_t *meta = json_object_get(pod, "metadata"), *claims = json_array(), *volume;
    json_t *written = json_array();
    const char *node = dc_json_text_or_empty(pod, "spec.nodeName");
    const char *phase = dc_json_text_or_empty(pod, "status.phase");
    size_t i;

    json_array_foreach (dc_json_at(pod, "spec.volumes"), i, volume) {
        json_t *claim = claim_of(pod, volume);

        if (claim && !is_read_only(pod, volume))
            (void)json_array_append(written, claim);
        if (claim)
            (void)json_array_append_new(claims, claim);
    }
    json_t *spec =
        json_pack("{ss so so}", "nodeName", node, "claims", claims, "written", written);
    json_t *status = json_pack("{ss}", "phase", phase);
    if (spec)
        (void)json_object_set_new(pod, "spec", spec);
    if (status)
        (void)json_object_set_new(pod, "status", status);
    for (i = 0; i < 3; i++)
        (void)json_object_del(
            meta, (const char *const[]){"annotations", "labels", "ownerReferences"}[i]);
}

bool dc_pod_runs(const json_t *pod)
{
    const char *phase = dc_json_text_or_empty(pod, "status.phase");

    return dc_json_text_or_empty(pod, "spec.nodeName")[0] && strcmp(phase, "Succeeded") != 0 &&
           strcmp(phase, "Failed") != 0;
}

const char *dc_pod_claim(const json_t *pod, size_t *at)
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

static bool awaits_node(const json_t *pod)
{
    return !has_node(pod) && !dc_json_is_deleting(pod);
}

/* list: which of those that dc_pod_trim() leaves has to name it. */
static const json_t *find_pod(const struct dc_kube_cache *pods, const char *ns,
                              const char *claim, bool (*counts)(const json_t *pod),
                              const char *list)
{
    for (void *it = dc_kube_cache_first(pods); it; it = dc_kube_cache_next(pods, it)) {
        if (!dc_kube_cache_mentions(it, claim))
            continue;
        const json_t *pod = dc_kube_cache_object(it);

        if (counts(pod) && dc_json_text_is(pod, "metadata.namespace", ns) &&
            lists_claim(dc_json_at(pod, list), claim))
            return pod;
    }
    return NULL;
}

const json_t *dc_pod_of_claim(const struct dc_kube_cache *pods, const char *ns,
                              const char *claim, bool ended)
{
    return find_pod(pods, ns, claim, ended ? has_node : dc_pod_runs, "spec.claims");
}

const json_t *dc_pod_writing_claim(const struct dc_kube_cache *pods, const char *ns,
                                   const char *claim)
{
    return find_pod(pods, ns, claim, dc_pod_runs, "spec.written");
}

bool dc_pod_awaits_node(const struct dc_kube_cache *pods, const char *ns, const char *claim)
{
    return find_pod(pods, ns, claim, awaits_node, "spec.claims");
}

/* --- Events --- */

/* Others are in the objects' own status, or pass. */
bool dc_is_problem(const json_t *event)
{
    static const char *const reasons[] = {"ProvisioningFailed", "FailedAttachVolume",
                                          "FailedMount", "FailedMapVolume",
                                          "FailedCreatePodSandBox"};
    const char *reason = dc_json_text_or_empty(event, "reason");

    for (size_t i = 0; i < DC_LEN(reasons); i++)
        if (strcmp(reason, reasons[i]) == 0)
            return true;
    return false;
}

void dc_problem_trim(json_t *event)
{
    static const char *const unread[] = {"source", "firstTimestamp", "lastTimestamp",
                                         "reportingComponent", "reportingInstance"};

    for (size_t i = 0; i < DC_LEN(unread); i++)
        (void)json_object_del(event, unread[i]);
}
