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

static void report_stuck_until_recovery(void)
{
    sim_source(URL)->http_status = 503;
    const json_t *claim = create_claim("disk", create_import("image", URL), "");

    sim_await(is_failing(claim));
    assert_true(counts_stuck(0));
    sim_within(6 * SIM_MINUTE, counts_stuck(1));
    sim_source(URL)->http_status = 0;
    await_filled(claim, URL);
    assert_true(counts_stuck(0));
    sim_require_if_calm(!is_failing(claim));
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
    sim_within(10 * SIM_MINUTE, counts_stuck(1));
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
    assert_true(counts_stuck(0));
}

/* --- The scenarios --- */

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
    {SCENARIO(probe_from_another_node, with_agents, 3)},
    {SCENARIO(probe_for_worker_from_another_node, with_pods, 1), .certificates = true},
    {SCENARIO(replace_unreachable_worker, with_pods, 3), .certificates = true},
    {SCENARIO(renew_token_with_ca, with_agents, 1), .certificates = true},
    {SCENARIO(report_stuck_until_recovery, with_agents, 1)},
    {SCENARIO(report_unreachable_workers, with_pods, 1), .certificates = true},
    {SCENARIO(wait_for_users_without_alarm, with_agents, 1), .certificates = true},
};

SIM_MAIN(scenarios)
