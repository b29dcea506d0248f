// SPDX-License-Identifier: Apache-2.0
/* test_connection_verdict.c - from API objects to the verdict on an address. */
#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "base/text/text_list.h"
#include "kube/yaml_parse.h"
#include "lib/test.h"
#include "runtime/process/runtime.h"
#include "shared/network/connection_verdict.h"
#include "shared/network/network_records.h"

#define META(kind, ns, name) "{kind: " kind ", metadata: {namespace: " ns ", name: " name
#define POD(ns, name, spec, status) \
    META("Pod", ns, name)           \
    ", labels: {app: " name "}}, spec: {nodeName: one, " spec "}, status: {" status "}},"
#define AT(address) "podIPs: [{ip: " address "}]"
#define SERVICE(ns, name, spec, status) \
    META("Service", ns, name) "}, spec: {" spec "}, status: {" status "}},"
#define SLICE(ns, service, ports, endpoints)                 \
    META("EndpointSlice", ns, "x")                           \
    ", labels: {kubernetes.io/service-name: " service "}}, " \
    "ports: [" ports "], endpoints: [" endpoints "]},"
#define OF_POD(address)  "{addresses: ['" address "'], targetRef: {kind: Pod}},"
#define POLICY(ns, spec) META("NetworkPolicy", ns, "p") "}, spec: {" spec "}},"

/* "store" admits only the namespace "friend", to the port named s3 of the pod "minio". */
static const char *const cluster_objects[] = {
    "{kind: Namespace, metadata: {name: store}}, {kind: Namespace, metadata: {name: open}},"
    "{kind: Namespace, metadata: {name: team}}, {kind: Namespace, metadata: {name: isolated}},"
    "{kind: Namespace, metadata: {name: friend, labels: {may: 'yes'}}},"
    "{kind: Node, metadata: {name: one}, status: {addresses: [{address: one}, "
    "{address: 192.0.2.1}, {address: 10.1.0.1}]}},",
    POLICY("isolated", "podSelector: {}, policyTypes: [Egress]")
        POLICY("store", "podSelector: {}")
            POLICY("store",
                   "podSelector: {matchLabels: {app: minio}}, ingress: [{ports: [{port: s3}], "
                   "from: [{namespaceSelector: {matchLabels: {may: 'yes'}}}]}]"),
    POD("store", "minio",
        "containers: [{ports: [{containerPort: 81}, {name: admin, containerPort: 9001}]}], "
        "initContainers: [{ports: [{name: s3, containerPort: 9000, hostPort: 19000}]}]",
        "podIPs: [{ip: 10.1.0.5}, {ip: 'fd00:0::5'}]") POD("store", "db", "", AT("10.1.0.6"))
        POD("store", "done", "", "phase: Succeeded, " AT("10.1.0.7"))
            POD("store", "host", "hostNetwork: true", AT("192.0.2.1"))
                POD("open", "web", "", AT("10.1.0.7")),
    SERVICE(
        "store", "minio",
        "clusterIPs: [10.96.0.5, 'fd01::5'], externalIPs: [198.51.100.5], ports: [{name: dns, "
        "port: 80, protocol: UDP}, {name: s3, port: 80, nodePort: 30080}, {name: admin, port: "
        "81}]",
        "loadBalancer: {ingress: [{hostname: lb}, {ip: 198.51.100.6}]}")
        SLICE("store", "minio", "{name: s3, port: 9000}, {name: admin, port: 9001}",
              OF_POD("10.1.0.5"))
            SLICE("store", "minio", "{name: s3, port: 9000}", OF_POD("fd00::5")),
    SERVICE("open", "web", "clusterIPs: [10.96.0.7], ports: [{port: 80}]", "")
        SLICE("open", "web", "{name: '', port: 8080}", OF_POD("10.1.0.7"))
            SERVICE("open", "empty", "clusterIPs: [10.96.0.8], ports: [{port: 80}]", "")
                SERVICE("store", "empty", "clusterIPs: [10.96.0.9], ports: [{port: 80}]", "")
                    SERVICE("store", "nas", "clusterIPs: [10.96.0.10], ports: [{port: 80}]", "")
                        SLICE("store", "nas", "{port: 80}",
                              "{addresses: [203.0.113.9]}," OF_POD("192.0.2.1")),
};

#define EGRESS    "let none of its pods"
#define INGRESS   "admit no pod"
#define UNDECIDED "no pod is known"
#define ALLOWED   "allowed"
#define EXTERNAL  "external"

static const struct row {
    const char *name, *ns, *address;
    uint16_t port;
    const char *expected, *peer;
    const char *objects, *allowed, *kept;
} rows[] = {
    {"outside the cluster", "isolated", "203.0.113.9", 443, .expected = EXTERNAL},
    {"a pod without policies", "team", "10.1.0.7", 8080, .expected = ALLOWED},
    {"from an isolated namespace", "isolated", "10.1.0.7", 8080, EGRESS, .peer = "open"},
    {"an isolated pod", "team", "10.1.0.5", 9000, INGRESS, .peer = "store"},
    {"an admitted namespace", "friend", "10.1.0.5", 9000, .expected = ALLOWED},
    {"its other port", "friend", "10.1.0.5", 9001, .expected = INGRESS},
    {"its other pod", "friend", "10.1.0.6", 9000, .expected = INGRESS},
    {"the second address", "team", "fd00::5", 9000, .expected = INGRESS},
    {"a mapped address", "team", "::ffff:10.1.0.5", 9000, .expected = INGRESS},
    {"two pods with one address", "team", "10.1.0.7", 8080, INGRESS,
     .objects = POD("store", "new", "", AT("10.1.0.7"))},
    {"a pod that is not reported yet", "team", "10.1.0.99", 80, .expected = UNDECIDED},
    {"a namespace that is not", "new", "10.1.0.5", 9000, .expected = UNDECIDED},

    {"a Service without policies", "team", "10.96.0.7", 80, .expected = ALLOWED},
    {"a Service, from isolation", "isolated", "10.96.0.7", 80, EGRESS, .peer = "open/web"},
    {"egress to the target port", "isolated", "10.96.0.7", 80, ALLOWED,
     .objects = POLICY("isolated", "podSelector: {}, egress: [{ports: [{port: 8080}]}]")},
    {"egress to the Service's port", "isolated", "10.96.0.7", 80, EGRESS,
     .objects = POLICY("isolated", "podSelector: {}, egress: [{ports: [{port: 80}]}]")},
    {"an isolated Service", "team", "10.96.0.5", 80, INGRESS, .peer = "store/minio"},
    {"the ingress rule needs the target port", "team", "10.96.0.5", 80,
     .expected = "this namespace and port 9000 of"},
    {"so does the egress rule", "isolated", "10.96.0.5", 80,
     .expected = "egress rule for port 9000 of"},
    {"its target port", "friend", "10.96.0.5", 80, .expected = ALLOWED},
    {"its other target port", "friend", "10.96.0.5", 81, .expected = INGRESS},
    {"a port that it lacks", "friend", "10.96.0.5", 9000, .expected = UNDECIDED},
    {"its second family", "team", "fd01::5", 80, .expected = INGRESS},
    {"one isolated endpoint", "friend", "10.96.0.5", 80, INGRESS,
     .objects = SLICE("store", "minio", "{name: s3, port: 9000}", OF_POD("10.1.0.6"))},
    {"an unknown endpoint", "team", "10.96.0.7", 80, UNDECIDED,
     .objects = SLICE("open", "web", "{port: 80}", OF_POD("10.7.0.1"))},
    {"endpoints in another namespace", "team", "10.96.0.8", 80, INGRESS,
     .objects = SLICE("open", "empty", "{port: 9000}", "{addresses: [10.1.0.5]}")},
    {"no endpoints, and no policies", "team", "10.96.0.8", 80, .expected = ALLOWED},
    {"no endpoints yet", "team", "10.96.0.9", 80, .expected = UNDECIDED},
    {"endpoints that are no pods", "team", "10.96.0.10", 80, .expected = ALLOWED},
    {"those need egress", "isolated", "10.96.0.10", 80, .expected = EGRESS},
    {"a Service that is not reported yet", "team", "10.96.0.99", 80, .expected = UNDECIDED},

    {"an external IP", "team", "198.51.100.5", 80, .expected = INGRESS},
    {"a load balancer", "team", "198.51.100.6", 80, .expected = INGRESS},
    {"its other ports", "team", "198.51.100.6", 22, .expected = EXTERNAL},
    {"an own Service with a pod's address", "team", "10.1.0.6", 80, INGRESS,
     .objects = SERVICE("team", "own", "externalIPs: [10.1.0.6], ports: [{port: 80}]", "")},
    {"or with that of a future pod", "team", "10.1.0.99", 80, UNDECIDED,
     .objects = SERVICE("team", "own", "externalIPs: [10.1.0.99], ports: [{port: 80}]", "")},
    {"a node port", "team", "192.0.2.1", 30080, .expected = INGRESS},
    {"an admitted node port", "friend", "192.0.2.1", 30080, .expected = ALLOWED},
    {"that port elsewhere", "team", "203.0.113.9", 30080, .expected = EXTERNAL},
    {"a host port", "team", "192.0.2.1", 19000, .expected = INGRESS},
    {"an admitted host port", "friend", "192.0.2.1", 19000, .expected = ALLOWED},
    {"the host's network", "isolated", "192.0.2.1", 9100, .expected = EXTERNAL},
    {"a node in the pods' block", "team", "10.1.0.1", 9100, .expected = EXTERNAL},

    {"ingress from another node's pods", "team", "10.1.0.6", 80, ALLOWED,
     .objects = POLICY("store",
                       "podSelector: {}, ingress: [{from: [{ipBlock: {cidr: 10.1.1.0/24}}]}]")},
    {"ingress from the pod's subnet", "team", "10.7.0.6", 80, ALLOWED,
     .objects = POD("store", "far", "", AT("10.7.0.6")) POLICY(
         "store", "podSelector: {}, ingress: [{from: [{ipBlock: {cidr: 10.7.0.0/16}}]}]")},
    {"ingress from the other family", "team", "10.1.0.6", 80, INGRESS,
     .objects =
         POLICY("store", "podSelector: {}, ingress: [{from: [{ipBlock: {cidr: '::/0'}}]}]")},

    {"an allowed block", "isolated", "10.96.0.5", 80, EXTERNAL, .allowed = "10.96.0.0/24"},
    {"allowed endpoints", "isolated", "10.96.0.5", 80, ALLOWED, .allowed = "10.1.0.5"},
    {"an allowed Service", "isolated", "10.96.0.5", 80, ALLOWED, .allowed = "minio.store"},
    {"its node port", "team", "192.0.2.1", 30080, ALLOWED, .allowed = "minio.store.svc"},
    {"its pod", "team", "10.1.0.5", 9000, ALLOWED, .allowed = "minio.store.svc.cluster.local"},
    {"not its pod's other ports", "team", "10.1.0.5", 81, INGRESS, .allowed = "minio.store"},
    {"not other pods", "team", "10.1.0.6", 9000, INGRESS, .allowed = "minio.store"},
    {"not other Services", "team", "10.96.0.5", 80, INGRESS, .allowed = "minio.open"},

    {"a kept Service", "team", "10.96.0.5", 80, ALLOWED, .kept = "store/minio"},
    {"is no exception for pods", "team", "10.1.0.6", 80, INGRESS, .kept = "store/minio"},
    {"kept pods", "team", "10.1.0.5", 9000, ALLOWED, .kept = "store"},
    {"are none for Services", "team", "10.96.0.5", 80, INGRESS, .kept = "store"},
};

static json_t *records; /* Maps a kind to an array. */
static int lookups_left = -1;

static const json_t *add_object(const json_t *object)
{
    static const struct dc_runtime_config config = {.ns = "ours", .volumes_ns = "volumes"};
    const char *name = dc_json_str(object, "kind");
    enum dc_kube_kind kind = 0;
    struct dc_err err = {0};
    json_t *record;

    while (strcmp(dc_kube_resource(kind)->kind, name) != 0)
        kind++;
    const struct dc_kube_reader reader = dc_get_record_reader(kind, &config);

    assert_int_equal(dc_kube_reader_apply(&reader, object, &record, &err), 0);
    assert_true(dc_json_append(records, name, record));
    return record;
}

static json_t *parse_objects(const char *items)
{
    struct dc_err err = {0};
    char text[4096];
    json_t *objects;

    (void)snprintf(text, sizeof text, "[%s]", items);
    if (dc_yaml_parse(text, strlen(text), &objects, &err) != 0)
        fail_msg("%s: %s", text, err.msg);
    return objects;
}

/* Returns the record of the last one. */
static const json_t *add_objects(const char *items)
{
    dc_autojson json_t *objects = parse_objects(items);
    const json_t *object, *record = NULL;
    size_t i;

    json_array_foreach (objects, i, object)
        record = add_object(object);
    return record;
}

static void load_cluster(const char *more)
{
    (void)json_object_clear(records);
    for (size_t i = 0; i < DC_LEN(cluster_objects); i++)
        (void)add_objects(cluster_objects[i]);
    (void)add_objects(more ? more : "");
}

static json_t *find_records(void *arg, enum dc_kube_kind kind, const char *key)
{
    json_t *found = lookups_left-- == 0 ? NULL : json_array(), *record;
    size_t i;

    (void)arg;
    json_array_foreach (json_object_get(records, dc_kube_resource(kind)->kind), i, record)
        if (dc_json_strings_contain(json_object_get(record, "keys"), key))
            (void)json_array_append(found, record);
    return found;
}

static struct dc_connection_judgement judge(const struct row *row)
{
    static const char *const texts[] = {"10.1.0.0/24", "10.1.1.0/24", "fd00::/64",
                                        "10.96.0.0/16"};
    const struct dc_opt_list allowed = {.item = {row->allowed}, .n = row->allowed != NULL};
    struct dc_cidr blocks[DC_LEN(texts)];
    const struct dc_cluster_network cluster = {.find = find_records,
                                               .pod_blocks = {blocks, 3},
                                               .service_blocks = {blocks + 3, 1},
                                               .allowed_peers = &allowed};
    dc_autojson json_t *kept = json_pack("[s*]", row->kept);
    struct dc_connection connection = {.ns = row->ns, .port = row->port, .kept_peers = kept};
    struct dc_connection_judgement result;

    for (size_t i = 0; i < DC_LEN(texts); i++)
        assert_true(dc_cidr_parse(texts[i], &blocks[i]));
    assert_true(dc_cidr_parse(row->address, &connection.address));
    dc_judge_connection(&cluster, &connection, &result);
    return result;
}

TEST(addresses_lead_to_the_policies_of_their_pods)
{
    for (const struct row *row = rows; row < rows + DC_LEN(rows); row++) {
        load_cluster(row->objects);
        const struct dc_connection_judgement j = judge(row);
        const char *said = j.verdict == DC_CONNECTION_ALLOWED    ? ALLOWED
                           : j.verdict == DC_CONNECTION_EXTERNAL ? EXTERNAL
                                                                 : j.message;

        if (!strstr(said, row->expected) || (row->peer && strcmp(j.peer, row->peer) != 0) ||
            (j.verdict == DC_CONNECTION_UNDECIDED) != (strcmp(row->expected, UNDECIDED) == 0))
            fail_msg("%s: %s (%s)", row->name, said, j.peer);
        assert_null(strstr(j.message, "store"));
        assert_null(strstr(j.message, "minio"));
    }
}

TEST(a_failed_lookup_allows_nothing)
{
    for (const struct row *row = rows; row < rows + DC_LEN(rows); row++) {
        load_cluster(row->objects);
        for (int n = 0;; n++) {
            lookups_left = n;
            const struct dc_connection_judgement j = judge(row);

            if (lookups_left >= 0)
                break;
            assert_int_equal(j.verdict, DC_CONNECTION_UNDECIDED);
        }
    }
    lookups_left = -1;
}

TEST(oversized_labels_are_not_kept_and_not_ignored)
{
    dc_autojson json_t *pods = parse_objects(POD("open", "large", "", AT("10.1.0.8")));
    json_t *pod = json_array_get(pods, 0);
    const struct row row = {.ns = "team", .address = "10.1.0.8", .port = 80};

    load_cluster(NULL);
    assert_true(
        dc_json_put(dc_json_at(pod, "metadata.labels"), "a", json_sprintf("%9000d", 1)));
    assert_null(json_object_get(add_object(pod), "labels"));
    assert_int_equal(judge(&row).verdict, DC_CONNECTION_ALLOWED);
    (void)add_objects(POLICY("open", "podSelector: {matchLabels: {app: large}}"));
    assert_int_equal(judge(&row).verdict, DC_CONNECTION_DENIED);
}

static bool restricts(const char *policy)
{
    return dc_json_strings_contain(json_object_get(add_objects(policy), "keys"),
                                   DC_KEY_RESTRICTS);
}

#define LABELLED(ns) \
    META("NetworkPolicy", ns, "p") ", labels: {app.kubernetes.io/part-of: decant}}}"

TEST(only_decants_own_policies_leave_the_checks_off)
{
    assert_false(restricts(LABELLED("ours")));
    assert_false(restricts(LABELLED("volumes")));
    assert_true(restricts(LABELLED("team")));
    assert_true(restricts(POLICY("ours", "")));
}

TEST(allowed_peers_are_validated)
{
    static const char *const wrong[] = {"minio",
                                        "minio.",
                                        ".store",
                                        "store/minio",
                                        "Minio.store",
                                        "minio.store:9000",
                                        "minio.store.svc.x:9000",
                                        "s3.example.org",
                                        "10.0.0.0/33",
                                        "10.0.0"};
    struct dc_opt_list list = {.item = {"minio.store", "fd00::/8", "10.0.0.1"}, .n = 3};
    struct dc_err err = {0};

    assert_int_equal(dc_allowed_peers_check(&list, &err), 0);
    for (size_t i = 0; i < DC_LEN(wrong); i++) {
        list.item[2] = wrong[i];
        dc_err_clear(&err);
        assert_int_equal(dc_allowed_peers_check(&list, &err), -1);
        assert_non_null(strstr(err.msg, wrong[i]));
    }
}

int main(void)
{
    dc_autojson json_t *all = records = json_object();

    return all ? t_run_tests(NULL, NULL) : 1;
}
