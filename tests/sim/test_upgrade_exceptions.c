// SPDX-License-Identifier: Apache-2.0
/*
 * sim/test_upgrade_exceptions.c - a backup schedule that has succeeded before an upgrade.
 *
 * The schedule db copies the PVC data, whose storage has no snapshots, and stores the copies in a
 * bucket. The earlier release is imitated by declaring the storage safe, and by removing the
 * record from each status afterwards.
 */
#include "claims/controller.h"
#include "exports/controller.h"
#include "shared/volumes/upgrade_exception.h"
#include "sim/exports_fixture.h"
#include "sim/neighbours/readers.h"
#include "snapshots/controller.h"

#define NS "app"

static struct {
    const json_t *schedule, *export;
    unsigned requests;
} world;

static const json_t *create_copying_schedule(const char *name)
{
    return sim_create(
        "{kind: WorkloadSnapshot, metadata: {namespace: " NS ", name: %s}, spec: "
        "{source: {kind: PersistentVolumeClaim, name: data}, schedule: '@manual', "
        "copy: {consistency: Stop}}}",
        name);
}

static const json_t *take(const json_t *schedule)
{
    const char *request = sim_text("r%u", ++world.requests);

    sim_set_content(sim_get(DC_KUBE_PVC, NS, "data"), request);
    sim_patch(schedule, "{spec: {backupRequest: %s}}", request);
    sim_await(dc_json_text_is(sim_latest(schedule), "status.lastRequest.name", request));
    const char *name = dc_json_str(sim_latest(schedule), "status.lastRequest.snapshotName");

    sim_await(
        dc_json_text_is(sim_get(DC_KUBE_WORKLOADSNAPSHOT, NS, name), "status.phase",
                        "Succeeded") ||
        dc_json_text_is(sim_get(DC_KUBE_WORKLOADSNAPSHOT, NS, name), "status.phase", "Failed"));
    return sim_get(DC_KUBE_WORKLOADSNAPSHOT, NS, name);
}

static void expect_backup(void)
{
    const json_t *snapshot = take(world.schedule);

    sim_require(dc_json_text_is(snapshot, "status.phase", "Succeeded"), "%s",
                sim_dump(get_ready(snapshot)));
    sim_await(has_backup(world.export, sim_name(snapshot)));
    assert_string_equal(
        sim_bucket_recover(sim_text(BUCKET "/db/%s", sim_name(snapshot)), "data"),
        sim_text("r%u", world.requests));
    sim_settle();
}

static void expect_refusal(const json_t *schedule)
{
    const json_t *snapshot = take(schedule);

    assert_true(dc_json_text_is(snapshot, "status.phase", "Failed"));
    assert_true(export_says(snapshot, "reader pod"));
    sim_settle();
}

/* `value` is YAML. */
static void declare_duplicates(const char *value)
{
    sim_patch(sim_get(DC_KUBE_CSIDRIVER, NULL, SIM_DRIVER),
              "{metadata: {annotations: {" DC_PREFIX "safe-duplicate-pvs: %s}}}", value);
}

static void succeed_once(void)
{
    world = (typeof(world)){0};
    sim_allow_faults(false);
    sim_create_file("deploy/worker/podtemplate.yaml");
    sim_delete(sim_get(DC_KUBE_SNAPSHOTCLASS, NULL, "snapshots"));
    sim_create("{kind: RoleBinding, metadata: {namespace: " NS
               ", name: restores}, roleRef: {kind: ClusterRole, "
               "name: decant-restores}, subjects: [{kind: ServiceAccount, namespace: "
               "decant-system, name: decant-controller}]}");
    prepare_backups(NS);
    sim_create_filled_claim(NS, "data", "r0");
    world.schedule = create_copying_schedule("db");
    world.export = create_export(NS, "db", WORKLOAD, "db", to_bucket("db"));
    expect_backup();
}

static void upgrade(void)
{
    sim_stop_controller();
    sim_patch_status(world.schedule, "{upgradeExceptions: null}");
    sim_patch_status(world.export, "{upgradeExceptions: null}");
    declare_duplicates("null");
    sim_start_controller(NULL);
    sim_settle();
    sim_allow_faults(true);
}

static bool is_alerting(const json_t *schedule, const char *type)
{
    const bool has_series =
        strstr(sim_metrics(), sim_text("decant_schedule_upgrade_exception{namespace=\"" NS
                                       "\",kind=\"%s\",name=\"db\",reason=\"%s\"} 1",
                                       dc_json_str(schedule, "kind"), type));

    assert_int_equal(has_series, dc_json_has_condition(sim_latest(schedule), type));
    return has_series;
}

/* --- Routes --- */

static void keep_route_without_readers(void)
{
    succeed_once();
    sim_obstruct_readers(NS, SIM_READERS_REFUSED);
    upgrade();
    expect_backup();
    assert_true(is_alerting(world.schedule, DC_ROUTE_KEPT));
    assert_true(is_alerting(world.export, DC_ROUTE_KEPT));
}

static void keep_route_until_a_reader_pod_has_worked(void)
{
    keep_route_without_readers();
    sim_require_if_calm(sim_events(world.schedule, DC_ROUTE_KEPT) == 1);
    sim_obstruct_readers(NS, SIM_READERS_RUN);
    sim_run_for(SIM_HOUR);
    expect_backup();
    assert_false(is_alerting(world.schedule, DC_ROUTE_KEPT));
    assert_false(is_alerting(world.export, DC_ROUTE_KEPT));
    sim_obstruct_readers(NS, SIM_READERS_REFUSED);
    expect_refusal(world.schedule);
}

static void keep_route_behind_a_network_policy(void)
{
    succeed_once();
    sim_obstruct_readers(NS, SIM_READERS_UNREACHABLE);
    upgrade();
    expect_backup();
    expect_backup();
    assert_true(is_alerting(world.schedule, DC_ROUTE_KEPT));
    assert_true(is_alerting(world.export, DC_ROUTE_KEPT));
}

static void keep_route_until_the_administrator_decides(void)
{
    keep_route_without_readers();
    declare_duplicates("'true'");
    expect_backup();
    assert_false(is_alerting(world.schedule, DC_ROUTE_KEPT));
    assert_false(is_alerting(world.export, DC_ROUTE_KEPT));
    declare_duplicates("null");
    expect_refusal(world.schedule);
}

static void refuse_other_schedules(void)
{
    keep_route_without_readers();
    expect_refusal(create_copying_schedule("copy"));
    sim_delete(world.schedule);
    sim_await(!sim_get(DC_KUBE_WORKLOADSNAPSHOT, NS, "db"));
    expect_refusal(create_copying_schedule("db"));
}

static void refuse_a_schedule_that_succeeded_after_the_upgrade(void)
{
    succeed_once();
    sim_stop_controller();
    declare_duplicates("null");
    sim_obstruct_readers(NS, SIM_READERS_REFUSED);
    sim_start_controller(NULL);
    expect_refusal(world.schedule);
}

static bool is_explored(const struct sim_request *request)
{
    return request->kind == DC_KUBE_WORKLOADSNAPSHOT || request->kind == DC_KUBE_VOLUMEEXPORT ||
           request->kind == DC_KUBE_PV;
}

static struct dc_claims_settings claims = {.token_s = 3600};
static const struct dc_controller_entry controllers[] = {
    {&dc_claims_controller, &claims},
    {&dc_snapshots_controller, NULL},
    {&dc_exports_controller, &claims.agents},
    {0}};
static const struct sim_neighbour *const neighbours[] = {SIM_STORAGE, SIM_SNAPSHOTS, SIM_PODS,
                                                         &sim_agent,  &sim_bucket,   NULL};

#define SCENARIO(function, runs)                                                            \
    {                                                                                       \
        .name = #function, .controllers = controllers, .neighbours = neighbours,            \
        .run = function, .explores = is_explored, .certificates = true, .max_runs = (runs), \
        .allows = SIM_FORBIDDEN                                                             \
    }

static const struct sim_scenario scenarios[] = {
    SCENARIO(keep_route_until_a_reader_pod_has_worked, 4),
    SCENARIO(keep_route_behind_a_network_policy, 3),
    SCENARIO(keep_route_until_the_administrator_decides, 1),
    SCENARIO(refuse_other_schedules, 1),
    SCENARIO(refuse_a_schedule_that_succeeded_after_the_upgrade, 1),
};

SIM_MAIN(scenarios)
