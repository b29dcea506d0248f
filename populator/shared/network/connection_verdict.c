// SPDX-License-Identifier: Apache-2.0
/*
 * shared/network/connection_verdict.c - follows an address to the pods behind it.
 *
 * An address may belong to several objects, and a Service has several endpoints. The connection
 * can reach any of them, so all have to pass. As in the network plugins, the policies apply to
 * the endpoint's address and port, after translation. Each check_*() function returns false
 * once it has stored a verdict that does not allow the connection.
 */
#include "shared/network/connection_verdict.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/system/required_memory.h"
#include "base/text/text_list.h"
#include "kube/object.h"
#include "shared/network/network_policy.h"

/* Added to the search's steps for each endpoint, so that large Services do not run out. */
#define STEPS_PER_ENDPOINT 2000u
/* Large enough for a node's name and a port. */
#define KEY_SIZE 264

struct namespace_facts {
    json_t *records, *policies;
};

struct check {
    const struct dc_cluster_network *cluster;
    const struct dc_connection *connection;
    struct dc_connection_judgement *result;
    char address[DC_ADDRESS_TEXT];
    struct namespace_facts own, other; /* `other` is that of the latest pod. */
    /* The blocks from which a new pod can get its address. The first is set for each pod. */
    struct dc_cidr_list sources;
    size_t steps;
    bool is_in_cluster, lacks_records;
};

static json_t *find_records(struct check *c, enum dc_kube_kind kind, const char *key)
{
    json_t *records = c->cluster->find(c->cluster->arg, kind, key);

    c->lacks_records |= !records;
    return records;
}

static void load_namespace(struct check *c, const char *ns, struct namespace_facts *facts)
{
    if (strcmp(dc_name(json_array_get(facts->records, 0)), ns) == 0)
        return;
    json_decref(facts->records);
    json_decref(facts->policies);
    facts->records = find_records(c, DC_KUBE_NAMESPACE, ns);
    facts->policies = find_records(c, DC_KUBE_NETWORKPOLICY, ns);
}

static bool has_no_policies(struct check *c, const char *ns)
{
    load_namespace(c, ns, &c->other);
    return json_array_size(c->own.policies) + json_array_size(c->other.policies) == 0;
}

static bool is_in_blocks(const struct dc_cidr_list *blocks, const struct dc_cidr *address)
{
    for (size_t i = 0; i < blocks->n; i++)
        if (dc_cidr_contains(&blocks->items[i], address))
            return true;
    return false;
}

/* --- Verdicts --- */

static bool leave_undecided(struct check *c)
{
    c->result->verdict = DC_CONNECTION_UNDECIDED;
    (void)snprintf(c->result->message, sizeof c->result->message,
                   "no pod is known to serve port %u of %s yet, so NetworkPolicies cannot be "
                   "checked. Check that the server is running",
                   c->connection->port, c->address);
    return false;
}

/* A rule has to specify `target_port`, the port after translation. */
static bool deny_connection(struct check *c, enum dc_policy_result why, unsigned target_port)
{
    const char *ns = c->connection->ns;
    const unsigned port = c->connection->port;
    char *message = c->result->message;
    const size_t size = sizeof c->result->message;

    c->result->verdict = DC_CONNECTION_DENIED;
    if (why == DC_POLICY_DENIES_EGRESS)
        (void)snprintf(message, size,
                       "the NetworkPolicies of namespace %s let none of its pods connect to "
                       "port %u of %s. Add an egress rule for port %u of the server's pods",
                       ns, port, c->address, target_port);
    else if (why == DC_POLICY_DENIES_INGRESS)
        (void)snprintf(
            message, size,
            "NetworkPolicies admit no pod of namespace %s to port %u of %s. Ask the "
            "server's owner to add an ingress rule for this namespace and port %u of "
            "the server's pods",
            ns, port, c->address, target_port);
    else
        (void)snprintf(message, size,
                       "the NetworkPolicies or labels for port %u of %s are too complex to "
                       "check. Ask an administrator to allow the server with "
                       "--allow-cluster-address",
                       port, c->address);
    return false;
}

/* --- Endpoints --- */

static struct dc_policy_end describe_end(const char *ns, const struct namespace_facts *facts)
{
    return (struct dc_policy_end){
        .ns = ns,
        .ns_labels = json_object_get(json_array_get(facts->records, 0), "labels"),
        .policies = facts->policies};
}

/*
 * A user can choose a pod's node. Many clusters do not report their nodes' blocks, so assume
 * that a new pod can also get an address in the same subnet as the destination.
 */
static bool check_policies(struct check *c, const struct dc_policy_end *to, uint16_t port)
{
    struct dc_policy_end from = describe_end(c->connection->ns, &c->own);

    c->sources.items[0] = to->addresses[0];
    c->sources.items[0].bits = to->addresses[0].family == AF_INET ? 24 : 64;
    from.addresses = c->sources.items;
    from.n_addresses = c->sources.n;
    c->steps += STEPS_PER_ENDPOINT;
    const enum dc_policy_result result = dc_policies_judge_any_pod(&from, to, port, &c->steps);

    return result == DC_POLICY_ALLOWS || deny_connection(c, result, port);
}

static bool check_pod(struct check *c, const json_t *pod, const struct dc_cidr *address,
                      uint16_t port)
{
    if (has_no_policies(c, dc_namespace(pod)))
        return true;
    if (dc_json_bool(pod, "oversized"))
        return deny_connection(c, DC_POLICY_TOO_COMPLEX, port);
    /* Without their labels, the namespaces could match selectors that exclude them. */
    if (json_array_size(c->own.records) == 0 || json_array_size(c->other.records) == 0)
        return leave_undecided(c);
    struct dc_policy_end to = describe_end(dc_namespace(pod), &c->other);

    to.labels = json_object_get(pod, "labels");
    to.ports = json_object_get(pod, "ports");
    to.addresses = address;
    to.n_addresses = 1;
    return check_policies(c, &to, port);
}

static bool check_endpoint(struct check *c, const char *text, uint16_t port, bool is_pod,
                           size_t *n_checked)
{
    struct dc_cidr address;
    const json_t *pod;
    size_t i;

    if (!dc_cidr_parse(text, &address) || address.family != c->connection->address.family)
        return true;
    ++*n_checked;
    if (dc_allowed_peers_have_address(c->cluster->allowed_peers, &address))
        return true;
    dc_autojson json_t *pods = find_records(c, DC_KUBE_POD, text);

    json_array_foreach (pods, i, pod)
        if (!check_pod(c, pod, &address, port))
            return false;
    if (json_array_size(pods) > 0)
        return true;
    dc_autojson json_t *nodes = find_records(c, DC_KUBE_NODE, text);

    if (json_array_size(nodes) == 0 &&
        (is_pod || is_in_blocks(&c->cluster->pod_blocks, &address)))
        return leave_undecided(c);
    return check_policies(c, &(struct dc_policy_end){.addresses = &address, .n_addresses = 1},
                          port);
}

static bool check_slice(struct check *c, const json_t *slice, const char *port_name,
                        size_t *n_checked)
{
    const json_t *port, *address;
    int64_t number = 0;
    size_t i;

    json_array_foreach (json_object_get(slice, "ports"), i, port)
        if (strcmp(dc_json_text_or_empty(port, "name"), port_name) == 0)
            number = dc_json_int(port, "port");
    if (number == 0)
        return true;
    json_array_foreach (json_object_get(slice, "pods"), i, address)
        if (!check_endpoint(c, json_string_value(address), (uint16_t)number, true, n_checked))
            return false;
    json_array_foreach (json_object_get(slice, "others"), i, address)
        if (!check_endpoint(c, json_string_value(address), (uint16_t)number, false, n_checked))
            return false;
    return true;
}

/* --- Services --- */

static const json_t *find_port(const json_t *record, const char *member, uint16_t number)
{
    const json_t *port;
    size_t i;

    json_array_foreach (json_object_get(record, "ports"), i, port)
        if (dc_json_int(port, member) == number)
            return port;
    return NULL;
}

static bool is_allowed_service(const struct check *c, const char *peer)
{
    const struct dc_opt_list *allowed = c->cluster->allowed_peers;
    char service[DC_PEER_SIZE];

    for (size_t i = 0; i < allowed->n; i++)
        if (dc_parse_allowed_service(allowed->item[i], service) && strcmp(service, peer) == 0)
            return true;
    return false;
}

/* `port` is NULL if the Service lacks the port. */
static bool check_service(struct check *c, const json_t *service, const json_t *port)
{
    char *peer = c->result->peer;
    const json_t *slice;
    size_t i, n_checked = 0;

    c->is_in_cluster = true;
    (void)snprintf(peer, DC_PEER_SIZE, "%s/%s", dc_namespace(service), dc_name(service));
    if (is_allowed_service(c, peer) || dc_json_strings_contain(c->connection->kept_peers, peer))
        return true;
    dc_autojson json_t *slices = port ? find_records(c, DC_KUBE_ENDPOINTSLICE, peer) : NULL;

    json_array_foreach (slices, i, slice)
        if (!check_slice(c, slice, dc_json_text_or_empty(port, "name"), &n_checked))
            return false;
    return n_checked > 0 || has_no_policies(c, dc_namespace(service)) || leave_undecided(c);
}

enum service_address { CLUSTER_IP, EXTERNAL_IP, NODE_PORT };

static bool check_services(struct check *c, enum service_address type)
{
    const json_t *service;
    char key[KEY_SIZE];
    size_t i;

    if (type == NODE_PORT)
        (void)snprintf(key, sizeof key, ":%u", c->connection->port);
    else
        (void)snprintf(key, sizeof key, "%s%s", type == EXTERNAL_IP ? "@" : "", c->address);
    dc_autojson json_t *services = find_records(c, DC_KUBE_SERVICE, key);

    json_array_foreach (services, i, service) {
        const json_t *port =
            find_port(service, type == NODE_PORT ? "nodePort" : "port", c->connection->port);

        /* The other ports of an external address lead elsewhere. */
        if ((port || type == CLUSTER_IP) && !check_service(c, service, port))
            return false;
    }
    return true;
}

/* --- Pods and nodes --- */

/* A headless Service resolves to the addresses of its pods. */
static bool serves_allowed_service(struct check *c)
{
    const struct dc_opt_list *allowed = c->cluster->allowed_peers;
    char service[DC_PEER_SIZE];
    const json_t *slice;
    size_t k;

    for (size_t i = 0; i < allowed->n; i++) {
        dc_autojson json_t *slices = dc_parse_allowed_service(allowed->item[i], service)
                                         ? find_records(c, DC_KUBE_ENDPOINTSLICE, service)
                                         : NULL;

        json_array_foreach (slices, k, slice)
            if (find_port(slice, "port", c->connection->port) &&
                dc_json_strings_contain(json_object_get(slice, "pods"), c->address))
                return true;
    }
    return false;
}

static bool check_pod_as_peer(struct check *c, const json_t *pod, const struct dc_cidr *address,
                              uint16_t port)
{
    c->is_in_cluster = true;
    (void)snprintf(c->result->peer, DC_PEER_SIZE, "%s", dc_namespace(pod));
    return dc_json_strings_contain(c->connection->kept_peers, c->result->peer) ||
           check_pod(c, pod, address, port);
}

static bool check_pod_address(struct check *c)
{
    dc_autojson json_t *pods = find_records(c, DC_KUBE_POD, c->address);
    const json_t *pod;
    size_t i;

    if (json_array_size(pods) > 0 && serves_allowed_service(c)) {
        c->is_in_cluster = true;
        return true;
    }
    json_array_foreach (pods, i, pod)
        if (!check_pod_as_peer(c, pod, &c->connection->address, c->connection->port))
            return false;
    return true;
}

static bool check_host_port(struct check *c, const json_t *pod)
{
    const int64_t port =
        dc_json_int(find_port(pod, "hostPort", c->connection->port), "containerPort");
    struct dc_cidr address;
    const json_t *key;
    size_t i;

    json_array_foreach (json_object_get(pod, "keys"), i, key)
        if (dc_cidr_parse(json_string_value(key), &address) &&
            address.family == c->connection->address.family)
            return check_pod_as_peer(c, pod, &address, (uint16_t)port);
    return leave_undecided(c);
}

/* A pod may always connect to its own node, so only the ports that lead to pods matter. */
static bool check_node(struct check *c, const json_t *node)
{
    char key[KEY_SIZE];
    const json_t *pod;
    size_t i;

    (void)snprintf(key, sizeof key, "%s:%u", dc_name(node), c->connection->port);
    dc_autojson json_t *pods = find_records(c, DC_KUBE_POD, key);

    json_array_foreach (pods, i, pod)
        if (!check_host_port(c, pod))
            return false;
    return check_services(c, NODE_PORT);
}

static bool check_address(struct check *c)
{
    dc_autojson json_t *nodes = find_records(c, DC_KUBE_NODE, c->address);
    const struct dc_cidr *address = &c->connection->address;
    const json_t *node;
    size_t i;

    if (!check_pod_address(c) || !check_services(c, CLUSTER_IP))
        return false;
    /* The object that has this address may be newer than the caches. */
    if (!c->is_in_cluster && json_array_size(nodes) == 0 &&
        (is_in_blocks(&c->cluster->pod_blocks, address) ||
         is_in_blocks(&c->cluster->service_blocks, address)))
        return leave_undecided(c);
    json_array_foreach (nodes, i, node)
        if (!check_node(c, node))
            return false;
    return check_services(c, EXTERNAL_IP);
}

static void list_sources(struct check *c)
{
    const struct dc_cidr_list *blocks = &c->cluster->pod_blocks;

    c->sources = (struct dc_cidr_list){dc_xcalloc(blocks->n + 1, sizeof *blocks->items), 1};
    for (size_t i = 0; i < blocks->n; i++)
        if (blocks->items[i].family == c->connection->address.family)
            c->sources.items[c->sources.n++] = blocks->items[i];
}

void dc_judge_connection(const struct dc_cluster_network *cluster,
                         const struct dc_connection *connection,
                         struct dc_connection_judgement *ret)
{
    struct check c = {
        .cluster = cluster, .connection = connection, .result = ret, .steps = DC_POLICY_STEPS};

    *ret = (struct dc_connection_judgement){.verdict = DC_CONNECTION_EXTERNAL};
    if (dc_allowed_peers_have_address(cluster->allowed_peers, &connection->address))
        return;
    (void)dc_cidr_format_address(&connection->address, c.address);
    load_namespace(&c, connection->ns, &c.own);
    list_sources(&c);
    if (check_address(&c) && c.is_in_cluster)
        ret->verdict = DC_CONNECTION_ALLOWED;
    if (c.lacks_records)
        *ret = (struct dc_connection_judgement){.verdict = DC_CONNECTION_UNDECIDED,
                                                .message =
                                                    "the controller's cache is being updated"};
    free(c.sources.items);
    json_decref(c.own.records);
    json_decref(c.own.policies);
    json_decref(c.other.records);
    json_decref(c.other.policies);
}
