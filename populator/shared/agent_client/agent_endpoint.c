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
    }
    return e;
}

bool dc_is_same_endpoint(const struct dc_agent_endpoint *a, const struct dc_agent_endpoint *b)
{
    return strcmp(a->pod_uid, b->pod_uid) == 0 && strcmp(a->target, b->target) == 0 &&
           strcmp(a->peer_name, b->peer_name) == 0;
}
