// SPDX-License-Identifier: Apache-2.0
/*
 * sim/test_network_policies.c - which jobs the controller sends where there are NetworkPolicies,
 * and how its answers to an agent follow the cluster.
 */
#include "claims/controller.h"
#include "shared/network/network.h"
#include "sim/claims_world.h"
#include "sim/exports_fixture.h"

#define VERDICT(name) DECANT__V1ALPHA1__CONNECTION_VERDICT__CONNECTION_##name
#define NO_ANSWER     (-1)
#define MINIO         "http://minio.store:9000"

static struct {
    unsigned jobs, checked_jobs; /* The probes and fills that agents have received. */
    uint64_t question;
    int verdict;
    int refused_kind; /* The controller may not list this kind. -1 for none. */
} world;

static void count_job(const Decant__V1alpha1__Source *source)
{
    world.jobs++;
    if (!source->http->policy_namespace[0])
        return;
    assert_string_equal(source->http->policy_namespace, "app");
    world.checked_jobs++;
}

static bool serve_call(struct sim_call *call)
{
    const Decant__V1alpha1__AnswerConnectionResponse done =
        DECANT__V1ALPHA1__ANSWER_CONNECTION_RESPONSE__INIT;
    const Decant__V1alpha1__ConnectionAnswer *answer = (const void *)call->request;

    if (strcmp(call->method, "ProbeSource") == 0)
        count_job(((const Decant__V1alpha1__ProbeSourceRequest *)call->request)->source);
    if (strcmp(call->method, "StartFill") == 0)
        count_job(((const Decant__V1alpha1__StartFillRequest *)call->request)->source);
    if (strcmp(call->method, "AnswerConnection") != 0)
        return false;
    if (answer->id == world.question)
        world.verdict = (int)answer->verdict;
    sim_answer(call, &done.base);
    return true;
}

static bool refuse_lists(const struct sim_request *request, struct sim_reply *ret)
{
    if (!request->user || request->kind != world.refused_kind)
        return false;
    *ret = sim_refusal(403, "Forbidden", "no permission");
    return true;
}

static void begin(void)
{
    memset(&world, 0, sizeof world);
    world.refused_kind = -1;
    sim_serve_calls(serve_call);
}

/* Returns the verdict, or NO_ANSWER. */
static int ask_for_url(const char *url, const char *address, uint32_t port)
{
    Decant__V1alpha1__ConnectionQuestion q = DECANT__V1ALPHA1__CONNECTION_QUESTION__INIT;

    q.id = ++world.question;
    q.policy_namespace = (char[]){"app"};
    q.bucket_url = (char *)(uintptr_t)url;
    q.address = (char *)(uintptr_t)address;
    q.port = port;
    world.verdict = NO_ANSWER;
    (void)sim_ask_about_connection(&q);
    sim_run_for(SIM_SECOND);
    return world.verdict;
}

static int ask(const char *address)
{
    return ask_for_url("", address, 9000);
}

static const json_t *isolate_store(void)
{
    sim_create("{kind: Namespace, metadata: {name: store}}");
    return sim_create("{kind: NetworkPolicy, metadata: {namespace: store, name: deny}, spec: "
                      "{podSelector: {}, policyTypes: [Ingress]}}");
}

static const json_t *run_pod(const char *ns, const char *name, const char *address)
{
    const json_t *pod = sim_create("{kind: Pod, metadata: {namespace: %s, name: %s}, spec: "
                                   "{nodeName: far, containers: [{name: c}]}}",
                                   ns, name);

    return sim_patch_status(pod, "{phase: Running, podIPs: [{ip: %s}]}", address);
}

static const json_t *start_long_import(void)
{
    sim_source(URL)->fill_ms = 30 * SIM_MINUTE;
    const json_t *claim = create_claim("disk", create_import("disk", URL), "");

    sim_await(is_filling(claim));
    return claim;
}

static bool reports(const json_t *claim, const char *text)
{
    return population_of(claim) && strstr(sim_dump(population_of(claim)), text);
}

/* --- Scenarios --- */

static void changes_nothing_without_policies(void)
{
    sim_create("{kind: NetworkPolicy, metadata: {namespace: decant-system, name: own, labels: "
               "{app.kubernetes.io/part-of: decant}}, spec: {podSelector: {}}}");
    sim_use_released_agents();
    await_filled(create_claim("disk", create_import("disk", URL), ""), URL);
    assert_true(world.jobs >= 2);
    assert_int_equal(world.checked_jobs, 0);
    assert_int_equal(sim_requests(DC_KUBE_LIST, DC_KUBE_SERVICE), 0);
}

static void answers_follow_the_cluster(void)
{
    const json_t *policy = isolate_store();

    sim_run_for(SIM_MINUTE);
    const json_t *claim = start_long_import();

    sim_await(ask("10.1.0.5") == VERDICT(EXTERNAL));
    sim_create("{kind: Node, metadata: {name: far}, spec: {podCIDRs: [10.1.0.0/24]}}");
    sim_await(ask("10.1.0.5") == VERDICT(UNDECIDED));
    const json_t *own = run_pod("app", "own", "10.1.0.5");

    sim_await(ask("10.1.0.5") == VERDICT(ALLOWED));
    /* The address passes to a pod of another namespace while the import runs. */
    sim_patch_status(own, "{phase: Succeeded}");
    run_pod("store", "minio", "10.1.0.5");
    sim_await(ask("10.1.0.5") == VERDICT(DENIED));
    sim_stop_controller();
    sim_start_controller(NULL);
    sim_await(ask("10.1.0.5") == VERDICT(DENIED));
    sim_run_for(10 * SIM_MINUTE);
    sim_patch(policy, "{spec: {ingress: [{}]}}");
    sim_await(ask("10.1.0.5") == VERDICT(ALLOWED));

    await_filled(claim, URL);
    assert_int_equal(world.checked_jobs, world.jobs);
    sim_within(2 * SIM_MINUTE, !sim_ask_about_connection(NULL));
}

static void an_old_agent_finishes_its_job_and_gets_no_other(void)
{
    sim_use_released_agents();
    const json_t *claim = start_long_import();

    sim_stop_controller();
    isolate_store();
    sim_start_controller(NULL);
    await_filled(claim, URL);
    assert_int_equal(sim_source(URL)->fills, 1);

    const unsigned jobs = world.jobs;
    const json_t *next = create_claim("next", create_import("next", URL), "");

    sim_await(reports(next, "cannot apply NetworkPolicies"));
    sim_run_for(10 * SIM_MINUTE);
    assert_int_equal(world.jobs, jobs);
    delete_and_await(next);
    delete_and_await(sim_get(DC_KUBE_IMPORT, "app", "next"));
}

static void wait_for_kind(int kind, const char *plural)
{
    sim_stop_controller();
    world.refused_kind = kind;
    sim_start_controller(NULL);
    const unsigned jobs = world.jobs;
    const json_t *claim = create_claim(plural, create_import(plural, URL), "");

    sim_await(reports(claim, sim_text("may not list %s", plural)));
    sim_run_for(5 * SIM_MINUTE);
    assert_int_equal(world.jobs, jobs);
    world.refused_kind = -1;
    await_filled(claim, URL);
}

static void sends_no_job_until_it_can_answer(void)
{
    isolate_store();
    wait_for_kind(DC_KUBE_NETWORKPOLICY, "networkpolicies");
    wait_for_kind(DC_KUBE_ENDPOINTSLICE, "endpointslices");
    assert_int_equal(world.checked_jobs, world.jobs);
}

static void a_schedule_keeps_only_its_own_destination(void)
{
    static const char test[] = "s3+" MINIO "/backups/db/" DC_NETWORK_TEST_OBJECT,
                      own[] = "s3+" MINIO "/backups/db/db-1/data.zst";

    prepare_backups("app");
    isolate_store();
    run_pod("store", "minio", "10.1.0.5");
    sim_create("{kind: Namespace, metadata: {name: payroll}}");
    sim_create("{kind: NetworkPolicy, metadata: {namespace: payroll, name: deny}, spec: "
               "{podSelector: {}}}");
    run_pod("payroll", "db", "10.1.0.6");
    const json_t *export = create_export("app", "db", WORKLOAD, "db",
                                         "destination: {s3: {url: '" MINIO "/backups/db'}}");
    sim_run_for(SIM_MINUTE);
    const json_t *claim = start_long_import();

    sim_patch_status(export, "{upgradeExceptions: {uid: %s, destination: Untested}}",
                     sim_uid(export));
    assert_int_equal(ask_for_url(own, "10.1.0.5", 9000), VERDICT(DENIED));
    assert_null(dc_network_get_denied_peer(sim_runtime(), export));
    assert_int_equal(ask_for_url(test, "10.1.0.5", 9000), VERDICT(DENIED));
    assert_string_equal(dc_network_get_denied_peer(sim_runtime(), export), "store");

    sim_patch_status(export, "{upgradeExceptions: {destination: store}}");
    sim_run_for(SIM_SECOND);
    assert_int_equal(ask_for_url(own, "10.1.0.5", 9000), VERDICT(ALLOWED));
    assert_int_equal(ask_for_url(test, "10.1.0.5", 9000), VERDICT(DENIED));
    assert_int_equal(ask_for_url(own, "10.1.0.5", 9001), VERDICT(DENIED));
    assert_int_equal(ask_for_url(own, "10.1.0.6", 9000), VERDICT(DENIED));
    assert_int_equal(ask_for_url("s3+" MINIO "/backups/db2/x", "10.1.0.5", 9000),
                     VERDICT(DENIED));
    assert_int_equal(ask("10.1.0.5"), VERDICT(DENIED));
    /* A backup tool has restored the status of another object. */
    sim_patch_status(export, "{upgradeExceptions: {uid: other}}");
    sim_run_for(SIM_SECOND);
    assert_int_equal(ask_for_url(own, "10.1.0.5", 9000), VERDICT(DENIED));
    await_filled(claim, URL);
}

/* The URL implies port 443, which the Service translates. */
static void a_schedule_keeps_a_service_on_the_default_port(void)
{
    static const char test[] = "s3+https://10.96.7.7/vault/shop/" DC_NETWORK_TEST_OBJECT,
                      own[] = "s3+https://10.96.7.7/vault/shop/db-1/data.zst";

    prepare_backups("app");
    isolate_store();
    run_pod("store", "minio", "10.1.0.5");
    sim_create("{kind: Service, metadata: {namespace: store, name: s3}, spec: {clusterIPs: "
               "[10.96.7.7], ports: [{port: 443, targetPort: 9000}]}}");
    sim_create("{kind: EndpointSlice, metadata: {namespace: store, name: s3, labels: "
               "{kubernetes.io/service-name: s3}}, ports: [{port: 9000}], endpoints: "
               "[{addresses: [10.1.0.5], targetRef: {kind: Pod}}]}");
    const json_t *export =
        create_export("app", "db", WORKLOAD, "db",
                      "destination: {s3: {url: 'https://10.96.7.7/vault/shop'}}");
    sim_run_for(SIM_MINUTE);
    const json_t *claim = start_long_import();

    sim_patch_status(export, "{upgradeExceptions: {uid: %s, destination: Untested}}",
                     sim_uid(export));
    assert_int_equal(ask_for_url(own, "10.96.7.7", 443), VERDICT(DENIED));
    assert_int_equal(ask_for_url(test, "10.96.7.7", 443), VERDICT(DENIED));
    assert_string_equal(dc_network_get_denied_peer(sim_runtime(), export), "store/s3");
    sim_patch_status(export, "{upgradeExceptions: {destination: store/s3}}");
    sim_run_for(SIM_SECOND);
    assert_int_equal(ask_for_url(own, "10.96.7.7", 443), VERDICT(ALLOWED));
    await_filled(claim, URL);
}

static struct dc_claims_settings settings = {
    .agents.direct_drivers = {.item = {SIM_DRIVER}, .n = 1}, .token_s = 3600};
static const struct dc_controller_entry controllers[] = {{&dc_claims_controller, &settings},
                                                         {0}};
static const struct sim_neighbour fixture = {.name = "fixture", .begin = begin};
static const struct sim_neighbour *const neighbours[] = {SIM_STORAGE, SIM_PODS, &sim_agent,
                                                         &fixture, NULL};

#define SCENARIO(function, runs)                                                              \
    .name = #function, .run = function, .controllers = controllers, .neighbours = neighbours, \
    .serve = refuse_lists, .max_runs = runs

static const struct sim_scenario scenarios[] = {
    {SCENARIO(changes_nothing_without_policies, 3)},
    {SCENARIO(answers_follow_the_cluster, 8)},
    {SCENARIO(an_old_agent_finishes_its_job_and_gets_no_other, 1), .calm_only = true},
    {SCENARIO(sends_no_job_until_it_can_answer, 1), .calm_only = true, .allows = SIM_FORBIDDEN},
    {SCENARIO(a_schedule_keeps_only_its_own_destination, 1), .calm_only = true},
    {SCENARIO(a_schedule_keeps_a_service_on_the_default_port, 1), .calm_only = true},
};

SIM_MAIN(scenarios)
