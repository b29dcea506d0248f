// SPDX-License-Identifier: Apache-2.0
/* sim/test_claim_healing.c - a step that keeps failing is tried another way, or reported as stuck. */
#include <string.h>

#include "claims/controller.h"
#include "sim/claims_world.h"

static bool cut_off_first_node(struct sim_call *call)
{
    if (strcmp(call->node, "node-1") != 0 || strcmp(call->method, "ProbeSource") != 0)
        return false;
    (void)dc_fail(&call->err, DC_UNAVAILABLE, 0, "no route to host");
    return true;
}

static void probe_from_another_node(void)
{
    sim_serve_calls(cut_off_first_node);
    const json_t *import = create_import("image", URL);

    sim_run_for(SIM_HOUR); /* The PVC cannot reuse the Import's own probe. */
    await_filled(create_claim("disk", import, ""), URL);
}

static void probe_for_worker_from_another_node(void)
{
    allow_worker_pods();
    probe_from_another_node();
}

static const char *deaf_pod_uid;

static bool reject_calls_to_first_worker(struct sim_call *call)
{
    if (!deaf_pod_uid && strcmp(call->method, "StartFill") == 0)
        deaf_pod_uid = sim_text("%s", sim_uid(call->pod));
    if (!deaf_pod_uid || strcmp(deaf_pod_uid, sim_uid(call->pod)) != 0)
        return false;
    (void)dc_fail(&call->err, DC_UNAVAILABLE, 0, "certificate verify failed");
    return true;
}

static void replace_unreachable_worker(void)
{
    deaf_pod_uid = NULL;
    allow_worker_pods();
    sim_serve_calls(reject_calls_to_first_worker);
    await_filled(create_claim("disk", create_import("image", URL), ""), URL);
    sim_require_if_calm(sim_requests(DC_KUBE_CREATE, DC_KUBE_POD) == 2);
}

static const char *get_token(const json_t *upload)
{
    const char *name = dc_json_str(sim_latest(upload), "status.tokenSecret");

    return sim_text("%s",
                    dc_json_text_or_empty(sim_get(DC_KUBE_SECRET, "app", name), "data.token"));
}

static void renew_token_with_ca(void)
{
    const json_t *upload = create_upload("image");

    create_claim("disk", upload, "");
    sim_await(dc_json_has_condition(sim_latest(upload), "Ready"));
    sim_run_for(SIM_MINUTE);
    const char *before = get_token(upload);

    sim_delete(sim_get(DC_KUBE_SECRET, "decant-system", "decant-ca"));
    sim_within(2 * SIM_MINUTE, strcmp(get_token(upload), before) != 0);
}

static bool is_failing(const json_t *claim)
{
    return dc_json_str(population_of(claim), "status.failingSince") != NULL;
}

static bool counts_stuck(unsigned n)
{
    return strstr(sim_metrics(), sim_text("\ndecant_controller_stuck_claims %u\n", n)) != NULL;
}

static bool counts_objects(const char *kind, const char *state, unsigned n)
{
    return strstr(sim_metrics(),
                  sim_text("_objects{kind=\"%s\",state=\"%s\"} %u\n", kind, state, n)) != NULL;
}

static bool counts_problems(const char *reason, unsigned n)
{
    return strstr(sim_metrics(), sim_text("_problems{reason=\"%s\"} %u\n", reason, n)) != NULL;
}

/* The metrics are too costly to be rendered after every step of the simulation. */
static void await_stuck(unsigned minutes)
{
    for (unsigned s = 0; !counts_stuck(1); s += 10) {
        assert_true(s < (sim_is_calm() ? minutes : 60) * 60);
        sim_run_for(10 * SIM_SECOND);
    }
}

static void report_stuck_until_recovery(void)
{
    sim_source(URL)->http_status = 503;
    const json_t *claim = create_claim("disk", create_import("image", URL), "");

    sim_await(is_failing(claim));
    assert_true(counts_stuck(0));
    await_stuck(6);
    assert_non_null(strstr(sim_metrics(), "_stuck_claims{namespace=\"app\"} 1\n"));
    sim_within(SIM_MINUTE, counts_objects("Import", "stuck", 1));
    assert_non_null(
        strstr(sim_metrics(), "_stuck_objects{namespace=\"app\",kind=\"Import\"} 1\n"));
    sim_source(URL)->http_status = 0;
    await_filled(claim, URL);
    assert_true(counts_stuck(0));
    assert_null(strstr(sim_metrics(), "decant_namespace_stuck_claims"));
    sim_require_if_calm(!is_failing(claim));
    for (unsigned minutes = 0; !counts_objects("Import", "stuck", 0); minutes++) {
        assert_true(minutes < 60);
        sim_run_for(SIM_MINUTE);
    }
    assert_null(strstr(sim_metrics(), "decant_namespace_stuck_objects"));
}

static bool reject_fills(struct sim_call *call)
{
    if (strcmp(call->method, "StartFill") != 0)
        return false;
    (void)dc_fail(&call->err, DC_UNAVAILABLE, 0, "no route to host");
    return true;
}

/* Replacing the pod again and again is not progress. */
static void report_unreachable_workers(void)
{
    allow_worker_pods();
    sim_serve_calls(reject_fills);
    create_claim("disk", create_import("image", URL), "");
    await_stuck(10);
    sim_serve_calls(NULL);
}

static void wait_for_users_without_alarm(void)
{
    const json_t *missing = sim_yaml("{kind: Import, metadata: {namespace: app, name: later}}");
    const json_t *unsent = create_claim("unsent", create_upload("image"), "");
    const json_t *early = create_claim("early", missing, "");

    sim_run_for(SIM_HOUR);
    assert_true(is_waiting_for(unsent, "WaitingForUpload"));
    assert_true(is_waiting_for(early, "SourceObjectNotFound"));
    assert_false(is_failing(unsent) || is_failing(early));
    assert_true(counts_objects("PersistentVolumeClaim", "waiting", 2));
    assert_true(counts_objects("Upload", "waiting", 1));
    assert_true(counts_stuck(0));
}

/* --- Replacing a node or a volume --- */

/* The node and the fill of the first StartFill. */
static const char *sick_node, *sick_fill;
static Decant__V1alpha1__FillError fault;

static const Decant__V1alpha1__StartFillRequest *note_first_fill(const struct sim_call *call)
{
    const Decant__V1alpha1__StartFillRequest *req = (const void *)call->request;

    if (strcmp(call->method, "StartFill") != 0)
        return NULL;
    if (!sick_node) {
        sick_node = sim_text("%s", call->node);
        sick_fill = sim_text("%s", req->fill_id);
    }
    return req;
}

static bool fail_fills(struct sim_call *call)
{
    const Decant__V1alpha1__StartFillRequest *req = note_first_fill(call);
    Decant__V1alpha1__FillStatus status = DECANT__V1ALPHA1__FILL_STATUS__INIT;

    if (!req || (fault.volume_missing ? strcmp(req->fill_id, sick_fill)
                                      : strcmp(call->node, sick_node)) != 0)
        return false;
    status.fill_id = req->fill_id;
    status.generation = req->generation;
    status.phase = DECANT__V1ALPHA1__FILL_PHASE__FAILED;
    status.error = &fault;
    sim_answer(call, &status.base);
    return true;
}

static bool cut_off_agent(struct sim_call *call)
{
    (void)note_first_fill(call);
    if (!sick_node || strcmp(call->node, sick_node) != 0)
        return false;
    (void)dc_fail(&call->err, DC_UNAVAILABLE, 0, "no route to host");
    return true;
}

static const json_t *expect_replacement(bool (*serve)(struct sim_call *call), uint64_t ms)
{
    sick_node = NULL;
    sim_patch(sim_get(DC_KUBE_STORAGECLASS, NULL, "fast"), "{metadata: {" SIM_PRIVATE "}}");
    sim_serve_calls(serve);
    const json_t *import = create_import("image", URL),
                 *claim = create_claim("disk", import, "");

    sim_within(ms, is_bound(claim));
    await_filled(claim, URL);
    sim_require_if_calm(sim_events(claim, "AttemptReplaced") > 0);
    return import;
}

static void replace_after(enum dc_err_kind kind)
{
    decant__v1alpha1__fill_error__init(&fault);
    fault.reason = (char *)(uintptr_t)dc_err_reason(kind);
    fault.retryable = true;
    fault.volume_missing = kind == DC_DEVICE;
    expect_replacement(fail_fills, 2 * SIM_MINUTE);
}

static void replace_missing_volume(void)
{
    replace_after(DC_DEVICE);
}

static void leave_node_without_source(void)
{
    replace_after(DC_REMOTE);
}

/* With Immediate binding, the provisioner would choose the same node again. */
static void provision_on_another_node(void)
{
    sim_delete(sim_get(DC_KUBE_STORAGECLASS, NULL, "fast"));
    sim_create(
        "{kind: StorageClass, metadata: {name: fast, annotations: "
        "{storageclass.kubernetes.io/is-default-class: 'true'}}, provisioner: " SIM_DRIVER
        ", parameters: {defaultNode: node-1}}");
    replace_after(DC_REMOTE);
}

static void move_worker_without_source(void)
{
    allow_worker_pods();
    replace_after(DC_REMOTE);
}

static void set_runtime_broken(const char *node, bool broken)
{
    sim_patch(sim_get(DC_KUBE_NODE, NULL, node),
              "{metadata: {annotations: {" SIM_BROKEN_RUNTIME ": %s}}}",
              broken ? "'true'" : "null");
}

static void move_worker_that_cannot_start(void)
{
    allow_worker_pods();
    sim_run_for(SIM_MINUTE);
    set_runtime_broken("node-1", true);
    expect_replacement(NULL, 12 * SIM_MINUTE);
}

static void leave_unreachable_agent(void)
{
    const json_t *import = expect_replacement(cut_off_agent, 15 * SIM_MINUTE);

    sim_require_if_calm(counts_problems("agent_unreachable", 1));
    /*
     * After a crash, a PVC waits until the unresponsive agent confirms that its volume is
     * unused (I20).
     */
    sim_allow_faults(false);
    for (int i = 0; i < 2; i++) {
        const json_t *later = create_claim(sim_text("later-%d", i), import, "");

        sim_within(SIM_MINUTE, is_bound(later));
    }
    sim_serve_calls(NULL);
    sim_within(SIM_MINUTE, counts_problems("agent_unreachable", 0));
}

static void check_agent_after_failed_call(void)
{
    sick_node = NULL;
    sim_run_for(30 * SIM_SECOND);
    sim_serve_calls(cut_off_agent);
    const json_t *claim = create_claim("disk", create_import("image", URL), "");

    sim_within(2 * SIM_MINUTE, counts_problems("agent_unreachable", 1));
    sim_serve_calls(NULL);
    await_filled(claim, URL);
}

/* No controller is running when the node and its worker pod disappear. */
static void leave_lost_agent(void)
{
    sim_source(URL)->fill_ms = 10 * SIM_MINUTE;
    const json_t *claim = create_claim("disk", create_import("image", URL), "");

    sim_await(is_filling(claim) && dc_json_str(population_of(claim), "status.node"));
    const char *node = sim_text("%s", dc_json_str(population_of(claim), "status.node"));
    const char *first = sim_text("%s", dc_json_str(hidden_claim_of(claim), "spec.volumeName"));

    sim_stop_controller();
    sim_set_agent_ready(node, false);
    sim_each (pod, DC_KUBE_POD, HIDDEN)
        sim_delete(pod);
    sim_run_for(SIM_MINUTE);
    sim_delete(sim_get(DC_KUBE_NODE, NULL, node));
    sim_source(URL)->fill_ms = SIM_SECOND;
    sim_start_controller(NULL);
    await_filled(claim, URL);
    assert_string_not_equal(dc_json_str(sim_latest(claim), "spec.volumeName"), first);
    sim_set_agent_ready(node, true);
    sim_within(SIM_MINUTE, sim_running_fills() == 0);
}

static void leave_lost_worker(void)
{
    allow_worker_pods();
    leave_lost_agent();
}

/* The pod is deleted by force, and its node is found dead only while the next pod starts. */
static void leave_worker_lost_late(void)
{
    allow_worker_pods();
    sim_source(URL)->fill_ms = 10 * SIM_MINUTE;
    const json_t *claim = create_claim("disk", create_import("image", URL), "");

    sim_await(is_filling(claim) && sim_running_fills() == 1);
    const char *first = sim_text("%s", dc_json_str(hidden_claim_of(claim), "spec.volumeName"));

    set_runtime_broken("node-2", true);
    sim_patch(sim_get(DC_KUBE_NODE, NULL, "node-1"), "{spec: {unschedulable: true}}");
    sim_each (pod, DC_KUBE_POD, HIDDEN)
        sim_delete_by(pod, sim_yaml("{gracePeriodSeconds: 0}"));
    sim_await(is_waiting_for(claim, "WorkerNotStarted"));
    sim_delete(sim_get(DC_KUBE_NODE, NULL, "node-1"));
    sim_run_for(SIM_MINUTE);
    sim_source(URL)->fill_ms = SIM_SECOND;
    set_runtime_broken("node-2", false);
    await_filled(claim, URL);
    assert_string_not_equal(dc_json_str(sim_latest(claim), "spec.volumeName"), first);
}

/* No pod has written yet, so the volume does not have to be replaced. */
static void keep_volume_on_unready_node(void)
{
    allow_worker_pods();
    const json_t *node = sim_patch(
        sim_get(DC_KUBE_NODE, NULL, "node-2"),
        "{spec: {taints: [{key: node.kubernetes.io/not-ready, effect: NoSchedule}]}}");
    const json_t *claim = create_claim_with(
        "disk", create_import("image", URL),
        "annotations: {" DC_ANNOTATION_SELECTED_NODE ": node-2}", "storageClassName: late");

    sim_run_for(SIM_MINUTE);
    sim_patch(node, "{spec: {taints: null}}");
    await_filled(claim, URL);
    assert_int_equal(sim_events(claim, "NodeGone"), 0);
}

static void report_broken_installation(void)
{
    sim_run_for(SIM_MINUTE);
    assert_true(counts_problems("no_gateway", 1));
    sim_create("{kind: Pod, metadata: {namespace: decant-system, name: gateway, labels: "
               "{app.kubernetes.io/name: decant-gateway}}, spec: {containers: [{name: main, "
               "image: decant}]}}");
    sim_within(SIM_MINUTE, counts_problems("no_gateway", 0));

    assert_true(counts_problems("certificate_invalid", 0) &&
                counts_problems("certificate_expiring", 0));
    sim_patch(sim_get(DC_KUBE_SECRET, "decant-system", "decant-gateway-tls"),
              "{metadata: {labels: null}, data: {tls.crt: YnJva2Vu}}");
    sim_within(2 * SIM_MINUTE, counts_problems("certificate_invalid", 1));
}

/* --- The scenarios --- */

static struct dc_claims_settings by_agents = {
    .agents.direct_drivers = {.item = {SIM_DRIVER}, .n = 1}, .token_s = 3600};
static struct dc_claims_settings checking = {
    .agents.direct_drivers = {.item = {SIM_DRIVER}, .n = 1}, .agent_check_s = 300};
static const struct dc_controller_entry with_checks[] = {{&dc_claims_controller, &checking},
                                                         {0}};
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
    {SCENARIO(probe_from_another_node, with_agents, 3)},
    {SCENARIO(probe_for_worker_from_another_node, with_pods, 1), .certificates = true},
    {SCENARIO(replace_unreachable_worker, with_pods, 3), .certificates = true},
    {SCENARIO(renew_token_with_ca, with_agents, 1), .certificates = true},
    {SCENARIO(report_stuck_until_recovery, with_agents, 1)},
    {SCENARIO(report_unreachable_workers, with_pods, 1), .certificates = true},
    {SCENARIO(wait_for_users_without_alarm, with_agents, 1), .certificates = true},
    {SCENARIO(replace_missing_volume, with_agents, 1)},
    {SCENARIO(leave_node_without_source, with_agents, 1)},
    {SCENARIO(provision_on_another_node, with_agents, 1)},
    {SCENARIO(move_worker_without_source, with_pods, 3), .certificates = true},
    {SCENARIO(move_worker_that_cannot_start, with_pods, 3), .certificates = true},
    {SCENARIO(leave_unreachable_agent, with_checks, 1)},
    {SCENARIO(check_agent_after_failed_call, with_checks, 1)},
    {SCENARIO(leave_lost_agent, with_agents, 5)},
    {SCENARIO(leave_lost_worker, with_pods, 5), .certificates = true},
    {SCENARIO(leave_worker_lost_late, with_pods, 1), .certificates = true},
    {SCENARIO(keep_volume_on_unready_node, with_pods, 1), .certificates = true},
    {SCENARIO(report_broken_installation, with_agents, 1), .certificates = true},
};

SIM_MAIN(scenarios)
