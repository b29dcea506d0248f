// SPDX-License-Identifier: Apache-2.0
/*
 * sim/test_sandbox.c - agents that have no sandbox, although an administrator has chosen direct
 * mode.
 */
#include "claims/controller.h"
#include "exports/controller.h"
#include "sim/claims_world.h"
#include "sim/exports_fixture.h"

/* The agents lose their sandbox after their health check. */
static void break_sandbox(void)
{
    sim_settle();
    sim_set_agents_sandboxed(false);
}

static bool counts_agents(unsigned n)
{
    return strstr(sim_metrics(),
                  sim_text("_problems{reason=\"agent_without_sandbox\"} %u\n", n)) != NULL;
}

static void await_worker(const json_t *claim, const char *content)
{
    await_filled(claim, content);
    sim_require_if_calm(sim_events(claim, "DirectModeFailed") > 0);
    sim_within(3 * SIM_MINUTE, sim_count(DC_KUBE_POD, HIDDEN) == 0);
}

static void pods_probe_and_import(void)
{
    allow_worker_pods();
    break_sandbox();
    const json_t *import = create_import("image", URL);

    sim_await(dc_json_has_condition(sim_latest(import), "Probed"));
    await_worker(create_claim("disk", create_import("other", URL "2"), ""), URL "2");
}

static void a_pod_takes_over_a_refused_fill(void)
{
    allow_worker_pods();
    sim_source(URL)->fill_ms = SIM_MINUTE;
    const json_t *claim = create_claim("disk", create_import("image", URL), "");

    sim_await(is_filling(claim));
    sim_set_agents_sandboxed(false);
    sim_restart_agent("node-1");
    sim_restart_agent("node-2");
    await_worker(claim, URL);
}

static void a_pod_copies_a_clone(void)
{
    allow_worker_pods();
    sim_create_filled_claim("app", "data", "monday");
    break_sandbox();
    await_worker(
        create_claim(
            "copy",
            create_clone("data",
                         "source: {kind: PersistentVolumeClaim, name: data}, strategy: copy"),
            ""),
        "monday");
}

/* An upload would be interrupted if the controller learnt of it only from a refusal. */
static void health_checks_report_it_in_advance(void)
{
    allow_worker_pods();
    break_sandbox();
    sim_within(6 * SIM_MINUTE, counts_agents(2));
    const json_t *upload = create_upload("image"), *claim = create_claim("disk", upload, "");

    sim_await(dc_json_has_condition(sim_latest(upload), "Ready"));
    const json_t *first = hidden_claim_of(claim);
    sim_send_upload("app", "image", "sent");
    sim_await(sim_count(DC_KUBE_POD, HIDDEN) > 0);
    assert_non_null(sim_latest(first));
    await_worker(claim, "sent");

    sim_set_agents_sandboxed(true);
    sim_within(6 * SIM_MINUTE, counts_agents(0));
    claim = create_claim("next", create_import("image", URL), "");
    await_filled(claim, URL);
    assert_int_equal(sim_events(claim, "DirectModeFailed"), 0);
}

static void waits_for_the_pod_template(void)
{
    break_sandbox();
    const json_t *claim = create_claim("disk", create_import("image", URL), "");

    sim_await(is_waiting_for(claim, "WorkerTemplateMissing"));
    sim_run_for(SIM_HOUR);
    assert_false(is_bound(claim));
    allow_worker_pods();
    await_worker(claim, URL);
}

static void a_pod_calls_the_bucket(void)
{
    prepare_backups("app");
    allow_worker_pods();
    break_sandbox();
    const json_t *export = back_up("app", "db", "db");

    sim_within(10 * SIM_MINUTE, export_is(export, "Succeeded", "Pushed"));
    assert_string_equal(sim_bucket_recover(BUCKET "/db", "data"),
                        content_of("app", "db", "data"));
    sim_require_if_calm(sim_events(export, "DirectModeFailed") > 0);
    sim_within(5 * SIM_MINUTE, sim_count(DC_KUBE_POD, HIDDEN) == 0);
}

static void a_backup_waits_for_the_pod_template(void)
{
    prepare_backups("app");
    break_sandbox();
    const json_t *export = back_up("app", "db", "db");

    sim_run_for(10 * SIM_MINUTE);
    assert_true(export_says(export, "no seccomp"));
    allow_worker_pods();
    sim_within(10 * SIM_MINUTE, export_is(export, "Succeeded", "Pushed"));
}

static struct dc_claims_settings settings = {
    .agents.direct_drivers = {.item = {SIM_DRIVER}, .n = 1},
    .token_s = 3600,
    .agent_check_s = 300};
static const struct dc_controller_entry claims[] = {{&dc_claims_controller, &settings}, {0}};
static const struct dc_controller_entry exports[] = {{&dc_exports_controller, &settings.agents},
                                                     {0}};
static const char *const args[] = {"--upload-url=https://gateway.example.org", NULL};
static const struct sim_neighbour *const around_claims[] = {SIM_STORAGE, SIM_SNAPSHOTS,
                                                            SIM_PODS, &sim_agent, NULL};
static const struct sim_neighbour *const around_exports[] = {
    SIM_STORAGE, SIM_SNAPSHOTS, SIM_PODS, &sim_agent, &sim_bucket, &copier, NULL};

#define CLAIMS(function, runs)                                                    \
    .name = #function, .run = function, .controllers = claims, .args = args,      \
    .neighbours = around_claims, .check = check_invariants, .certificates = true, \
    .max_runs = runs
#define EXPORTS(function, runs)                                                               \
    .name = #function, .run = function, .controllers = exports, .neighbours = around_exports, \
    .check = check_exports, .certificates = true, .max_runs = runs

static const struct sim_scenario scenarios[] = {
    {CLAIMS(pods_probe_and_import, 6)},
    {CLAIMS(a_pod_takes_over_a_refused_fill, 12)},
    {CLAIMS(a_pod_copies_a_clone, 6)},
    {CLAIMS(health_checks_report_it_in_advance, 1)},
    {CLAIMS(waits_for_the_pod_template, 1)},
    {EXPORTS(a_pod_calls_the_bucket, 6)},
    {EXPORTS(a_backup_waits_for_the_pod_template, 1)},
};

SIM_MAIN(scenarios)
