// SPDX-License-Identifier: Apache-2.0
/*
 * shared/agent_client/agent_endpoint.c - chooses the name that a pod's certificate must have.
 *
 * A worker's certificate is specific to one temporary PVC, so a request cannot reach the worker
 * of another volume. An agent's certificate is specific to its bundle.
 */
#include "shared/agent_client/agent_endpoint.h"

#include <stdio.h>
#include <string.h>

#include "runtime/frame/caches.h"
#include "runtime/reader_names.h"

void dc_format_agent_address(const struct dc_agent_pod *pod, char ret[DC_AGENT_TARGET_SIZE])
{
    bool v6 = strchr(pod->address, ':') != NULL;

    (void)snprintf(ret, DC_AGENT_TARGET_SIZE, "%s%s%s:%d", v6 ? "[" : "", pod->address,
                   v6 ? "]" : "", pod->port);
}

void dc_record_generic_name(struct dc_runtime *rt, const char *bundle, const char *secret,
                            int64_t until_s)
{
    (void)dc_json_put(dc_json_object_at(rt->generic_agent_names, bundle), secret,
                      json_integer(until_s));
}

static void format_agent_name(const struct dc_runtime *rt, const json_t *pod,
                              char ret[DC_AGENT_NAME_SIZE])
{
    char bundle[DC_BUNDLE_SIZE], secret[DC_BUNDLE_SECRET_SIZE] = DC_AGENT_SECRET;
    int64_t generic_until_s;

    (void)dc_pod_bundle(pod, bundle);
    if (dc_pod_mounts_bundle_secret(pod))
        (void)dc_bundle_secret_name(bundle, secret);
    if (dc_pod_mounts_bundle_secret(pod) ||
        (bundle[0] && strcmp(dc_namespace(pod), rt->config->ns) != 0)) {
        generic_until_s = json_integer_value(
            json_object_get(json_object_get(rt->generic_agent_names, bundle), secret));
        (void)dc_bundle_certificate_name(bundle, ret);
    } else {
        generic_until_s = rt->certs ? dc_certs_get_generic_name_end_s(rt->certs) : INT64_MAX;
        (void)snprintf(ret, DC_AGENT_NAME_SIZE, DC_OWN_AGENT_NAME);
    }
    if (dc_clock_wall_ms() / 1000 < generic_until_s)
        (void)snprintf(ret, DC_AGENT_NAME_SIZE, DC_GENERIC_AGENT_NAME);
}

static void add_address_keys(const json_t *pod, struct dc_keys *ret)
{
    char target[DC_AGENT_TARGET_SIZE];
    struct dc_agent_pod agent;

    if (!dc_worker_pod_runs(pod, &agent) && !dc_agent_pod_ready(pod, &agent))
        return;
    dc_format_agent_address(&agent, target);
    dc_keys_add(ret, NULL, target);
    dc_keys_add(ret, dc_uid(pod), target);
}

/* Finds the pods that serve calls by their address, or by their UID and address. */
static const struct dc_index by_address = {DC_KUBE_POD, add_address_keys};

bool dc_endpoint_is_served(struct dc_view *view, const struct dc_agent_endpoint *e)
{
    return dc_view_count(view, &by_address, e->pod_uid, e->target) > 0;
}

/*
 * Pods in the host's network can declare the same port. A certificate cannot tell them apart if
 * it has the generic name, or is in the Secret that the bundles of a namespace share.
 */
static void find_rival(const struct dc_runtime *rt, const json_t *pod,
                       struct dc_agent_endpoint *e)
{
    const struct dc_lookup at_address = {.index = by_address, .text = e->target};
    char bundle[DC_BUNDLE_SIZE], of_other[DC_BUNDLE_SIZE];
    dc_autojson json_t *pods = json_array();
    const json_t *other;
    size_t i;

    (void)dc_caches_find(rt->caches, &at_address, pods, &(uint64_t){0});
    json_array_foreach (pods, i, other) {
        const bool shares_secret = !dc_pod_mounts_bundle_secret(other) &&
                                   strcmp(dc_namespace(other), dc_namespace(pod)) == 0;

        if (dc_agent_pod_ready(other, &(struct dc_agent_pod){0}) &&
            strcmp(dc_pod_bundle(other, of_other), dc_pod_bundle(pod, bundle)) != 0 &&
            (shares_secret || strcmp(e->peer_name, DC_GENERIC_AGENT_NAME) == 0))
            (void)snprintf(e->rival, sizeof e->rival, "%s/%s", dc_namespace(other),
                           dc_name(other));
    }
}

struct dc_agent_endpoint dc_agent_endpoint_of(const struct dc_runtime *rt,
                                              const struct dc_agent_pod *pod)
{
    struct dc_agent_endpoint e = {0};

    dc_format_agent_address(pod, e.target);
    (void)snprintf(e.node, sizeof e.node, "%s", pod->node);
    (void)snprintf(e.pod, sizeof e.pod, "%s/%s", dc_namespace(pod->pod), dc_name(pod->pod));
    (void)snprintf(e.pod_uid, sizeof e.pod_uid, "%s", dc_uid(pod->pod));
    if (pod->is_reader) {
        e.kind = DC_ENDPOINT_READER;
        (void)snprintf(e.peer_name, sizeof e.peer_name, DC_READER_PREFIX "%s",
                       pod->temporary_pvc_uid);
    } else if (pod->temporary_pvc_uid) {
        e.kind = DC_ENDPOINT_WORKER;
        (void)dc_worker_name(pod->temporary_pvc_uid, e.peer_name);
    } else {
        e.kind = dc_json_label(pod->pod, DC_LABEL_BUNDLE) ? DC_ENDPOINT_BUNDLED_AGENT
                                                          : DC_ENDPOINT_OWN_AGENT;
        format_agent_name(rt, pod->pod, e.peer_name);
        find_rival(rt, pod->pod, &e);
    }
    return e;
}

bool dc_is_same_endpoint(const struct dc_agent_endpoint *a, const struct dc_agent_endpoint *b)
{
    return strcmp(a->pod_uid, b->pod_uid) == 0 && strcmp(a->target, b->target) == 0 &&
           strcmp(a->peer_name, b->peer_name) == 0 && strcmp(a->rival, b->rival) == 0;
}
