// SPDX-License-Identifier: Apache-2.0
/*
 * shared/network/network_records.c - builds the records from the objects' text, since there is
 * one for every pod in the cluster. Field names: Kubernetes API reference v1.36.
 */
#include "shared/network/network_records.h"

#include <string.h>

#include "base/num.h"
#include "kube/object.h"
#include "net/cidr.h"
#include "runtime/process/runtime.h"

/* The limits for one pod, far above what real ones have. */
#define LABELS_MAX (8 * DC_KIB)
#define PORTS_MAX  128u

struct builder {
    const struct dc_runtime_config *config;
    struct dc_json_span text, metadata, spec, status;
    json_t *record;
    bool failed; /* A value was missing or invalid. */
};

static void copy_member(struct builder *b, json_t *to, struct dc_json_span from,
                        const char *key)
{
    const struct dc_json_span value = dc_span_member(from, key);

    b->failed |= value.at && !dc_json_put(to, key, dc_span_parse(value));
}

static void append_value(struct builder *b, const char *list, json_t *value)
{
    b->failed |= !dc_json_append(b->record, list, value);
}

/* Skips what is no address, such as the cluster IP "None" or a node's host name. */
static void append_address(struct builder *b, const char *list, const char *prefix,
                           struct dc_json_span value)
{
    dc_autojson json_t *text = dc_span_parse(value);
    char canonical[DC_ADDRESS_TEXT];
    struct dc_cidr address;

    b->failed |= value.at && !text;
    if (dc_cidr_parse(json_string_value(text), &address))
        append_value(b, list,
                     json_sprintf("%s%s", prefix, dc_cidr_format_address(&address, canonical)));
}

/* Adds a key for each item of an array, or for its `member` unless that is NULL. */
static void add_address_keys(struct builder *b, const char *prefix, struct dc_json_span array,
                             const char *member)
{
    for (struct dc_json_span each = {0}; dc_span_next(array, &each);)
        append_address(b, "keys", prefix, member ? dc_span_member(each, member) : each);
}

/* Appends the NULL-terminated `members` of a TCP port to "ports", and returns the new item. */
static const json_t *add_port(struct builder *b, struct dc_json_span port,
                              const char *const *members)
{
    const struct dc_json_span protocol = dc_span_member(port, "protocol");

    if (protocol.at && !dc_span_is(protocol, "TCP"))
        return NULL;
    json_t *kept = json_object();

    for (; *members; members++)
        copy_member(b, kept, port, *members);
    append_value(b, "ports", kept);
    return b->failed ? NULL : kept;
}

/* --- The kinds --- */

static void add_container_ports(struct builder *b, struct dc_json_span container)
{
    static const char *const members[] = {"name", "containerPort", "hostPort", NULL};
    const struct dc_json_span ports = dc_span_member(container, "ports");

    for (struct dc_json_span each = {0}; dc_span_next(ports, &each);) {
        if (!dc_span_member(each, "name").at && !dc_span_member(each, "hostPort").at)
            continue;
        if (json_array_size(json_object_get(b->record, "ports")) == PORTS_MAX) {
            dc_json_put(b->record, "oversized", json_true());
            return;
        }
        const long long host_port = dc_json_int(add_port(b, each, members), "hostPort");
        dc_autojson json_t *node =
            host_port > 0 ? dc_span_parse(dc_span_member(b->spec, "nodeName")) : NULL;

        if (host_port > 0)
            append_value(b, "keys",
                         json_is_string(node)
                             ? json_sprintf("%s:%lld", json_string_value(node), host_port)
                             : NULL);
    }
}

static void build_pod(struct builder *b)
{
    static const char *const lists[] = {"containers", "initContainers"};
    const struct dc_json_span phase = dc_span_member(b->status, "phase");

    if (dc_span_is_true(dc_span_member(b->spec, "hostNetwork")) ||
        dc_span_is(phase, "Succeeded") || dc_span_is(phase, "Failed") ||
        !dc_span_member(b->spec, "nodeName").at)
        return;
    add_address_keys(b, "", dc_span_member(b->status, "podIPs"), "ip");
    if (dc_span_member(b->metadata, "labels").len > LABELS_MAX)
        dc_json_put(b->record, "oversized", json_true());
    else
        copy_member(b, b->record, b->metadata, "labels");
    for (size_t i = 0; i < DC_LEN(lists); i++) {
        const struct dc_json_span containers = dc_span_member(b->spec, lists[i]);

        for (struct dc_json_span each = {0}; dc_span_next(containers, &each);)
            add_container_ports(b, each);
    }
}

static void build_service(struct builder *b)
{
    static const char *const members[] = {"name", "port", "nodePort", NULL};
    const struct dc_json_span ports = dc_span_member(b->spec, "ports");

    add_address_keys(b, "", dc_span_member(b->spec, "clusterIPs"), NULL);
    add_address_keys(b, "@", dc_span_member(b->spec, "externalIPs"), NULL);
    add_address_keys(
        b, "@", dc_span_member(dc_span_member(b->status, "loadBalancer"), "ingress"), "ip");
    for (struct dc_json_span each = {0}; dc_span_next(ports, &each);) {
        const long long node_port = dc_json_int(add_port(b, each, members), "nodePort");

        if (node_port > 0)
            append_value(b, "keys", json_sprintf(":%lld", node_port));
    }
}

static void build_slice(struct builder *b)
{
    static const char *const members[] = {"name", "port", NULL};
    const struct dc_json_span ports = dc_span_member(b->text, "ports"),
                              endpoints = dc_span_member(b->text, "endpoints");
    const struct dc_json_span label =
        dc_span_member(dc_span_member(b->metadata, "labels"), "kubernetes.io/service-name");
    dc_autojson json_t *service = dc_span_parse(label);

    if (!label.at)
        return;
    append_value(b, "keys",
                 json_is_string(service) ? json_sprintf("%s/%s", dc_namespace(b->record),
                                                        json_string_value(service))
                                         : NULL);
    for (struct dc_json_span each = {0}; dc_span_next(ports, &each);)
        (void)add_port(b, each, members);
    /* Endpoints that are not ready count too, because they may be by the time of connecting. */
    for (struct dc_json_span endpoint = {0}; dc_span_next(endpoints, &endpoint);) {
        const struct dc_json_span addresses = dc_span_member(endpoint, "addresses");
        const bool is_pod =
            dc_span_is(dc_span_member(dc_span_member(endpoint, "targetRef"), "kind"), "Pod");

        for (struct dc_json_span each = {0}; dc_span_next(addresses, &each);)
            append_address(b, is_pod ? "pods" : "others", "", each);
    }
}

static void build_node(struct builder *b)
{
    const struct dc_json_span cidrs = dc_span_member(b->spec, "podCIDRs");

    add_address_keys(b, "", dc_span_member(b->status, "addresses"), "address");
    b->failed |= cidrs.at && !dc_json_put(b->record, "cidrs", dc_span_parse(cidrs));
}

static void build_service_cidr(struct builder *b)
{
    copy_member(b, b->record, b->spec, "cidrs");
}

static void build_namespace(struct builder *b)
{
    append_value(b, "keys", json_string(dc_name(b->record)));
    copy_member(b, b->record, b->metadata, "labels");
}

static void build_policy(struct builder *b)
{
    const char *ns = dc_namespace(b->record);
    const bool is_ours =
        (strcmp(ns, b->config->ns) == 0 || strcmp(ns, b->config->volumes_ns) == 0) &&
        dc_span_is(
            dc_span_member(dc_span_member(b->metadata, "labels"), "app.kubernetes.io/part-of"),
            "decant");

    append_value(b, "keys", json_string(ns));
    if (!is_ours)
        append_value(b, "keys", json_string(DC_KEY_RESTRICTS));
    copy_member(b, b->record, b->text, "spec");
}

/* --- The readers --- */

static int read_record(void (*build)(struct builder *b), const void *config,
                       struct dc_json_span text, json_t **ret, struct dc_err *err)
{
    static const char *const identity[] = {"name", "namespace", "uid", "resourceVersion"};
    dc_autojson json_t *record = json_pack("{s{}}", "metadata");
    struct builder b = {.config = config,
                        .text = text,
                        .metadata = dc_span_member(text, "metadata"),
                        .spec = dc_span_member(text, "spec"),
                        .status = dc_span_member(text, "status"),
                        .record = record};

    for (size_t i = 0; i < DC_LEN(identity); i++)
        copy_member(&b, json_object_get(record, "metadata"), b.metadata, identity[i]);
    build(&b);
    if (b.failed || !b.metadata.at)
        return dc_fail(err, DC_UNAVAILABLE, 0, "cannot parse an object");
    *ret = dc_steal(record);
    return 0;
}

#define DEFINE_READER(name)                                                            \
    static int read_##name(const void *config, struct dc_json_span text, json_t **ret, \
                           struct dc_err *err)                                         \
    {                                                                                  \
        return read_record(build_##name, config, text, ret, err);                      \
    }

DEFINE_READER(pod)
DEFINE_READER(service)
DEFINE_READER(slice)
DEFINE_READER(node)
DEFINE_READER(service_cidr)
DEFINE_READER(namespace)
DEFINE_READER(policy)

struct dc_kube_reader dc_get_record_reader(enum dc_kube_kind kind,
                                           const struct dc_runtime_config *config)
{
    static const struct dc_kube_reader readers[DC_KUBE_KINDS] = {
        [DC_KUBE_POD] = {.read = read_pod},
        [DC_KUBE_SERVICE] = {.read = read_service},
        [DC_KUBE_ENDPOINTSLICE] = {.read = read_slice},
        [DC_KUBE_NODE] = {.read = read_node},
        [DC_KUBE_SERVICECIDR] = {.read = read_service_cidr},
        [DC_KUBE_NAMESPACE] = {.read = read_namespace},
        [DC_KUBE_NETWORKPOLICY] = {.read = read_policy},
    };

    return (struct dc_kube_reader){readers[kind].read, config};
}
