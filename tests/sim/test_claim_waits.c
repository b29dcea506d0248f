// SPDX-License-Identifier: Apache-2.0
/*
 * sim/test_claim_waits.c - what a PVC waits for before it has a volume, and which node that
 * volume is on.
 */
#include <string.h>

#include "base/num.h"
#include "claims/controller.h"
#include "sim/claims_world.h"

#define LATE      "storageClassName: late"
#define IMMEDIATE "annotations: {" DC_ANNOTATION_IMMEDIATE ": 'true'}"

static bool has_event(const json_t *claim, const char *reason, const char *text)
{
    sim_each (event, DC_KUBE_EVENT, sim_namespace(claim))
        if (dc_json_text_is(event, "involvedObject.uid", sim_uid(claim)) &&
            dc_json_text_is(event, "reason", reason) &&
            strstr(dc_json_text_or_empty(event, "message"), text))
            return true;
    return false;
}

/* Within 2 s, both an Event and the Population report this text. A crash may lose the Event. */
static void await_report(const json_t *claim, const char *reason, const char *text,
                         const char *phase)
{
    sim_within(2 * SIM_SECOND,
               is_waiting_for(claim, reason) &&
                   dc_json_text_is(population_of(claim), "status.phase", phase) &&
                   (!sim_is_calm() || has_event(claim, reason, text)));
}

static void require_nothing_made(void)
{
    sim_settle();
    assert_int_equal(sim_requests(DC_KUBE_CREATE, DC_KUBE_PVC), 0);
    assert_int_equal(sim_count(DC_KUBE_PV, NULL), 0);
}

/* --- Sources --- */

static void wait_for_an_import_that_is_created_later(void)
{
    const json_t *claim = create_claim(
        "disk", sim_yaml("{kind: Import, metadata: {namespace: app, name: later}}"), "");

    await_report(claim, "SourceObjectNotFound", "Import later", "Pending");
    assert_non_null(strstr(sim_dump(dc_json_at(population_of(claim), "status")), "later"));
    create_import("later", URL);
    await_filled(claim, URL);
}

/* The error reports the required size, including the file system's overhead. */
static void refuse_small_claims(void)
{
    sim_source(URL)->bytes = 64 * DC_MIB;
    const json_t *import = create_import("image", URL);
    const json_t *disk = create_claim(
        "disk", import, "volumeMode: Block, resources: {requests: {storage: 32Mi}}");
    const json_t *files =
        create_claim("files", import, "resources: {requests: {storage: 64Mi}}");

    await_report(disk, "ClaimTooSmall", "64Mi", "Failed");
    await_report(files, "ClaimTooSmall", "at least 78Mi", "Failed");
    require_nothing_made();
    sim_delete(disk);
    sim_await(!sim_latest(disk));
    await_filled(create_claim("disk", import,
                              "volumeMode: Block, resources: {requests: {storage: 64Mi}}"),
                 URL);
}

static const json_t *create_one_time_import(void)
{
    return sim_create("{kind: Import, metadata: {namespace: app, name: once}, "
                      "spec: {http: {url: '" URL "', singleRequest: true}}}");
}

static void use_one_time_link(void)
{
    const json_t *import = create_one_time_import();

    sim_await(dc_json_has_condition(sim_latest(import), "Probed"));
    assert_string_equal(reason_of(sim_latest(import)), "ProbeSkipped");
    await_filled(create_claim("first", import, ""), URL);
    sim_require_if_calm(sim_source(URL)->fills == 1);

    sim_source(URL)->http_status = 404;
    const json_t *second = create_claim("second", import, "");
    sim_await(is_waiting_for(second, "SourceNotFound"));
    await_report(second, "SourceNotFound", "used up by another PVC", "Failed");
    sim_patch(import, "{spec: {http: {url: '" URL "?new'}}}");
    await_filled(second, URL "?new");
    assert_int_equal(sim_source(URL)->probes + sim_source(URL "?new")->probes, 0);
}

static void use_one_time_link_in_pod(void)
{
    allow_worker_pods();
    use_one_time_link();
}

/* Answers as an agent that does not know single_request_url. */
static bool require_plain_url(struct sim_call *call)
{
    const Decant__V1alpha1__StartFillRequest *req = (const void *)call->request;

    if (strcmp(call->method, "StartFill") != 0 || req->source->http->url[0])
        return false;
    (void)dc_fail(&call->err, DC_BAD_INPUT, 0, "source: expected http with a url");
    return true;
}

static void keep_link_until_agent_upgrade(void)
{
    sim_serve_calls(require_plain_url);
    const json_t *claim = create_claim("disk", create_one_time_import(), "");

    sim_await(is_waiting_for(claim, "InvalidSource"));
    assert_int_equal(sim_source(URL)->fills, 0);
    sim_serve_calls(NULL);
    sim_patch(claim, "{metadata: {annotations: {'" DC_ANNOTATION_RETRY "': again}}}");
    await_filled(claim, URL);
}

#define SLOW_URL "http://slow.example.org/disk.qcow2"

static void wait_for_slow_server(void)
{
    sim_source(SLOW_URL)->probe_ms = 4 * SIM_MINUTE;
    const json_t *claim = create_claim("disk", create_import("slow", SLOW_URL), "");

    await_report(claim, "Probing", "waiting for the source", "Resolving");
    sim_within(5 * SIM_MINUTE, is_bound(claim));
}

static void limit_slow_probes(void)
{
    sim_source(SLOW_URL)->probe_ms = SIM_HOUR;
    for (int i = 0; i < 8; i++)
        create_import(sim_text("slow-%d", i), SLOW_URL);
    const json_t *claim = create_claim("disk", sim_get(DC_KUBE_IMPORT, "app", "slow-0"), "");
    sim_run_for(SIM_SECOND);

    const json_t *quick = create_import("quick", URL);
    sim_within(31 * SIM_SECOND, dc_json_has_condition(sim_latest(quick), "Probed"));
    sim_within(11 * SIM_MINUTE, is_waiting_for(claim, "Timeout"));
    await_report(claim, "Timeout", "within 10 minutes", "Resolving");
    sim_source(SLOW_URL)->probe_ms = 0;
    sim_within(12 * SIM_MINUTE, is_bound(claim));
}

static void edit_url_during_probe(void)
{
    sim_source(SLOW_URL)->probe_ms = SIM_HOUR;
    const json_t *import = create_import("image", SLOW_URL);
    const json_t *claim = create_claim("disk", import, "");

    sim_run_for(10 * SIM_SECOND);
    sim_patch(import, "{spec: {http: {url: '" URL "'}}}");
    sim_within(10 * SIM_SECOND,
               is_bound(claim) && dc_json_has_condition(sim_latest(import), "Probed"));
}

static void wait_for_an_upload_to_begin(void)
{
    allow_worker_pods();
    const json_t *upload = create_upload("image"), *claim = create_claim("disk", upload, "");

    sim_await(dc_json_has_condition(sim_latest(upload), "Ready"));
    sim_settle();
    assert_int_equal(sim_requests(DC_KUBE_CREATE, DC_KUBE_POD), 0);
    sim_send_upload("app", "image", "sent");
    await_filled(claim, "sent");
}

/* Waiting for a user does not count as a stall. */
static void wait_for_a_user_without_a_stall_warning(void)
{
    const json_t *upload = create_claim("sent", create_upload("image"), ""),
                 *unused = create_claim("unused", create_import("image", URL), LATE);

    sim_run_for(SIM_HOUR);
    assert_true(is_waiting_for(upload, "WaitingForUpload"));
    assert_true(is_waiting_for(unused, "WaitForFirstConsumer"));
    sim_require_if_calm(!dc_json_at(population_of(upload), "status.lastError"));
    sim_require_if_calm(!dc_json_at(population_of(unused), "status.lastError"));
}

static bool delay_snapshots(const struct sim_request *request, struct sim_reply *ret)
{
    if (request->verb != DC_KUBE_CREATE || request->kind != DC_KUBE_SNAPSHOT)
        return false;
    *ret = sim_send(request);
    ret->delay_ms = 3 * SIM_SECOND;
    return true;
}

/* The first PVC requests a snapshot. All that arrive before it is taken share the next one. */
static void wait_to_share_snapshot(void)
{
    const json_t *claims[12];

    sim_create_filled_claim("app", "golden", "monday");
    const json_t *clone =
        create_clone("copy", "source: {kind: PersistentVolumeClaim, name: golden}");
    sim_settle();
    sim_hold_watches(DC_KUBE_SNAPSHOT, true);
    for (size_t i = 0; i < DC_LEN(claims); i++) {
        claims[i] = create_claim(sim_text("disk-%zu", i), clone, "");
        sim_run_for(100);
    }
    sim_hold_watches(DC_KUBE_SNAPSHOT, false);
    for (size_t i = 0; i < DC_LEN(claims); i++)
        await_filled(claims[i], "monday");
    if (sim_is_calm())
        assert_in_range(sim_requests(DC_KUBE_CREATE, DC_KUBE_SNAPSHOT), 1, 2);
}

/* --- Consumers --- */

static const char *node_of(const json_t *claim)
{
    const json_t *volume =
        sim_get(DC_KUBE_PV, NULL, dc_json_str(sim_latest(claim), "spec.volumeName"));
    const char *affinity = sim_dump(dc_json_at(volume, "spec.nodeAffinity"));

    assert_non_null(strstr(affinity, "node-"));
    return strstr(affinity, "node-1") ? "node-1" : "node-2";
}

static bool has_selected_node(const json_t *claim)
{
    return dc_json_annotation(sim_latest(claim), DC_ANNOTATION_SELECTED_NODE);
}

static bool delay_first_status(const struct sim_request *request, struct sim_reply *ret)
{
    if (request->kind != DC_KUBE_POPULATION || !request->subresource ||
        sim_requests(DC_KUBE_MERGE_PATCH, DC_KUBE_POPULATION) > 1)
        return false;
    *ret = sim_send(request);
    ret->delay_ms = 25 * SIM_SECOND;
    return true;
}

/* The last status of the first PVC is still unwritten when the second one takes its name. */
static void reuse_name_during_slow_write(void)
{
    const json_t *missing = sim_yaml("{kind: Import, metadata: {namespace: app, name: later}}");
    const json_t *first = create_claim("disk", create_import("image", URL), "");

    sim_await(is_bound(first) &&
              json_array_size(dc_json_at(sim_latest(first), "metadata.finalizers")) == 1);
    sim_run_for(SIM_SECOND);
    sim_delete(first);
    sim_await(!sim_latest(first));
    const json_t *second = create_claim("disk", missing, "");

    sim_await(is_waiting_for(second, "SourceObjectNotFound"));
    const json_t *population = population_of(second);

    sim_settle();
    sim_require_if_calm(sim_latest(population) &&
                        is_waiting_for(second, "SourceObjectNotFound"));
}

static void wait_for_consumer(void)
{
    const json_t *claim = create_claim("disk", create_import("image", URL), LATE);

    await_report(claim, "WaitForFirstConsumer", "late", "Pending");
    require_nothing_made();
    create_user("web", claim, "node-2");
    await_filled(claim, URL);
    assert_string_equal(node_of(claim), "node-2");
}

/*
 * Decant's choice of node is recorded only on the temporary PVC. A selected node that is gone
 * is removed from the user's PVC.
 */
static void populate_without_a_consumer(void)
{
    const json_t *import = create_import("image", URL);
    const json_t *asking[] = {
        create_claim_with("ours", import, IMMEDIATE, LATE),
        create_claim_with("cdi", import, "annotations: {" DC_ANNOTATION_CDI_IMMEDIATE ": ''}",
                          LATE)};
    const json_t *waits = create_claim_with(
        "waits", import, "annotations: {" DC_ANNOTATION_IMMEDIATE ": 'false'}", LATE);
    const json_t *lost = create_claim_with(
        "lost", import, "annotations: {" DC_ANNOTATION_SELECTED_NODE ": no-such-node}", LATE);

    await_report(waits, "WaitForFirstConsumer", DC_ANNOTATION_IMMEDIATE "=true", "Pending");
    sim_await(!has_selected_node(lost));
    await_report(lost, "WaitForFirstConsumer", "late", "Pending");
    sim_require(!sim_is_calm() || has_event(lost, "NodeGone", "no-such-node"),
                "no Event names the node");
    for (size_t i = 0; i < DC_LEN(asking); i++) {
        await_filled(asking[i], URL);
        assert_false(has_selected_node(asking[i]));
        sim_require(!sim_is_calm() || dc_json_text_is(population_of(asking[i]), "status.node",
                                                      node_of(asking[i])),
                    "the Population names another node");
    }

    sim_patch(waits, "{metadata: {" IMMEDIATE "}}");
    await_filled(waits, URL);
    const json_t *pod = create_user("web", waits, NULL);
    sim_await(dc_json_text_is(sim_latest(pod), "spec.nodeName", node_of(waits)));
}

static const json_t *await_claim(const char *name)
{
    sim_await(sim_get(DC_KUBE_PVC, "app", name));
    return sim_get(DC_KUBE_PVC, "app", name);
}

/* Each replica gets a volume from one Import, and keeps it when the set is scaled down and up again. */
static void populate_each_replica_from_one_import(void)
{
    create_import("image", URL);
    const json_t *set = sim_create(
        "{kind: StatefulSet, metadata: {namespace: app, name: db}, spec: {serviceName: db, "
        "replicas: 3, "
        "podManagementPolicy: Parallel, selector: {matchLabels: {app: db}}, template: "
        "{metadata: "
        "{labels: {app: db}}, spec: {containers: [{name: main, image: app}]}}, "
        "volumeClaimTemplates: [{metadata: {name: data}, spec: {" LATE
        ", accessModes: [ReadWriteOnce], "
        "resources: {requests: {storage: 1Gi}}, dataSourceRef: {apiGroup: " DC_KUBE_GROUP
        ", kind: Import, name: image}}}]}}");

    for (int i = 0; i < 3; i++)
        await_filled(await_claim(sim_text("data-db-%d", i)), URL);
    const json_t *last = await_claim("data-db-2");
    sim_set_content(last, "written");
    sim_patch(set, "{spec: {replicas: 1}}");
    sim_await(sim_count(DC_KUBE_POD, "app") == 1);
    sim_patch(set, "{spec: {replicas: 3}}");
    sim_await(dc_json_has_condition(sim_get(DC_KUBE_POD, "app", "db-2"), "Ready"));
    sim_settle();
    assert_true(sim_equal(last, sim_latest(last), "spec.volumeName"));
    assert_string_equal(sim_content(last), "written");
    assert_int_equal(sim_count(DC_KUBE_PVC, HIDDEN), 0);
}

/* --- Choosing nodes --- */

static const json_t *place_claim(const char *name, const json_t *source)
{
    return create_claim_with(name, source, IMMEDIATE, LATE);
}

static const char *await_node(const json_t *claim)
{
    await_filled(claim, URL);
    return node_of(claim);
}

static void restart_controller(void)
{
    sim_stop_controller();
    sim_start_controller(NULL);
}

/*
 * Replicas are spread, and the PVCs of one replica stay together, even if another node has
 * fewer volumes.
 */
static void place_the_pvcs_of_replicas_by_their_names(void)
{
    const json_t *import = create_import("image", URL);
    const char *first = await_node(place_claim("data-db-0", import));

    assert_string_equal(await_node(place_claim("log-db-0", import)), first);
    assert_string_not_equal(await_node(place_claim("data-web-0", import)), first);
    restart_controller();
    assert_string_equal(await_node(place_claim("data-web-1", import)), first);
}

/* The PVCs are placed before any of them has a volume. */
static void place_pvcs_that_are_created_together(void)
{
    const json_t *import = create_import("image", URL);
    const json_t *one = place_claim("data-db-0", import),
                 *other = place_claim("data-db-1", import),
                 *log = place_claim("log-db-1", import);
    const char *node = await_node(other);

    assert_string_not_equal(await_node(one), node);
    assert_string_equal(await_node(log), node);
}

static void taint_node(const char *name)
{
    sim_patch(sim_get(DC_KUBE_NODE, NULL, name),
              "{spec: {taints: [{key: reserved, effect: NoSchedule}]}}");
    restart_controller();
}

static void avoid_tainted_nodes(void)
{
    const json_t *import = create_import("image", URL);

    taint_node("node-1");
    assert_string_equal(await_node(place_claim("data-app-0", import)), "node-2");
    assert_string_equal(await_node(place_claim("data-app-1", import)), "node-2");
    taint_node("node-2");
    const json_t *last = place_claim("last", import);
    const char *node = await_node(last);
    assert_true(has_event(last, "NodeTainted", node));
}

static const char *await_fill_node(const json_t *claim)
{
    sim_await(is_filling(claim));
    return dc_json_annotation(hidden_claim_of(claim), DC_ANNOTATION_NODE);
}

/* Every node reaches the volumes of this class. */
static void spread_transfers_over_nodes(void)
{
    const json_t *import = create_import("image", URL);

    sim_source(URL)->fill_ms = SIM_HOUR;
    const char *first = await_fill_node(create_claim("one", import, ""));
    assert_string_not_equal(await_fill_node(create_claim("other", import, "")), first);
}

/* --- Scenarios --- */

static struct dc_claims_settings by_agents = {
    .agents.direct_drivers = {.item = {SIM_DRIVER}, .n = 1}, .token_s = 3600};
static struct dc_claims_settings by_pods = {.token_s = 3600};
static const struct dc_controller_entry with_agents[] = {{&dc_claims_controller, &by_agents},
                                                         {0}};
static const struct dc_controller_entry with_pods[] = {{&dc_claims_controller, &by_pods}, {0}};
static const char *const args[] = {"--upload-url=https://gateway.example.org", NULL};
static const struct sim_neighbour *const neighbours[] = {SIM_STORAGE, SIM_SNAPSHOTS, SIM_PODS,
                                                         &sim_agent, NULL};

#define SCENARIO(function, who, runs)                                     \
    .name = #function, .run = function, .controllers = who, .args = args, \
    .neighbours = neighbours, .check = check_invariants, .max_runs = runs

static const struct sim_scenario scenarios[] = {
    {SCENARIO(wait_for_an_import_that_is_created_later, with_agents, 5)},
    {SCENARIO(refuse_small_claims, with_agents, 5)},
    {SCENARIO(use_one_time_link, with_agents, 5)},
    {SCENARIO(use_one_time_link_in_pod, with_pods, 1), .certificates = true},
    {SCENARIO(keep_link_until_agent_upgrade, with_agents, 1)},
    {SCENARIO(wait_for_slow_server, with_agents, 1)},
    {SCENARIO(limit_slow_probes, with_agents, 1)},
    {SCENARIO(edit_url_during_probe, with_agents, 5)},
    {SCENARIO(wait_for_an_upload_to_begin, with_pods, 1), .certificates = true},
    {SCENARIO(wait_for_a_user_without_a_stall_warning, with_agents, 1), .certificates = true},
    {SCENARIO(wait_to_share_snapshot, with_agents, 5), .serve = delay_snapshots},
    {SCENARIO(reuse_name_during_slow_write, with_agents, 1), .serve = delay_first_status},
    {SCENARIO(wait_for_consumer, with_agents, 5)},
    {SCENARIO(populate_without_a_consumer, with_agents, 5)},
    {SCENARIO(populate_each_replica_from_one_import, with_agents, 5)},
    {SCENARIO(place_the_pvcs_of_replicas_by_their_names, with_agents, 1)},
    {SCENARIO(place_pvcs_that_are_created_together, with_agents, 1)},
    {SCENARIO(avoid_tainted_nodes, with_agents, 1)},
    {SCENARIO(spread_transfers_over_nodes, with_agents, 1)},
};

SIM_MAIN(scenarios)
