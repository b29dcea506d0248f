// SPDX-License-Identifier: Apache-2.0
/*
 * sim/test_kept_data.c - held snapshots and the PVs that restores keep: they survive the removal
 * of the CRD and a restore of etcd, are freed once they are given up, and stay within the quota.
 */
#include <string.h>

#include "claims/controller.h"
#include "restores/restores.h"
#include "runtime/storage/kept_volume.h"
#include "sim/core/core.h"
#include "sim/etcd.h"
#include "sim/neighbours/agent.h"
#include "sim/neighbours/neighbours.h"
#include "snapshots/controller.h"
#include "snapshots/holds.h"

#define NS "shop"

static const json_t *get_claim(void)
{
    return sim_get(DC_KUBE_PVC, NS, "data");
}

static const json_t *get_volume(void)
{
    return sim_get(DC_KUBE_PV, NULL, dc_json_str(get_claim(), "spec.volumeName"));
}

static bool has_ended(const json_t *operation)
{
    const json_t *now = sim_latest(operation);

    return dc_json_at(now, "status.phase") &&
           !dc_json_text_is(now, "status.phase", "InProgress");
}

static const json_t *await_success(const json_t *operation)
{
    sim_await(has_ended(operation));
    sim_require(dc_json_text_is(sim_latest(operation), "status.phase", "Succeeded"), "%s",
                sim_dump(dc_json_at(sim_latest(operation), "status.conditions")));
    sim_settle();
    return sim_latest(operation);
}

static const json_t *take_snapshot(const char *name, const char *source, const char *spec)
{
    return await_success(sim_create("{kind: WorkloadSnapshot, metadata: {namespace: " NS
                                    ", name: %s}, spec: {source: {kind: PersistentVolumeClaim, "
                                    "%s}, %s}}",
                                    name, source, spec));
}

static const json_t *start_restore(const char *spec)
{
    return sim_create("{kind: WorkloadRestore, metadata: {namespace: " NS
                      ", generateName: r}, spec: {%s}}",
                      spec);
}

static const json_t *restore(const json_t *snapshot)
{
    const json_t *done = await_success(start_restore(sim_text(
        "snapshotName: %s, target: {kind: PersistentVolumeClaim}", sim_name(snapshot))));

    return sim_get(DC_KUBE_WORKLOADSNAPSHOT, NS, dc_json_str(done, "status.undo.snapshotName"));
}

static void prepare(void)
{
    sim_allow_faults(false);
    sim_create("{kind: RoleBinding, metadata: {namespace: " NS ", name: restores}, roleRef: "
               "{kind: ClusterRole, name: decant-restores}, subjects: [{kind: ServiceAccount, "
               "namespace: decant-system, name: decant-controller}]}");
    sim_create("{kind: ValidatingAdmissionPolicyBinding, metadata: {name: " DC_WR_FENCE_POLICY
               "}}");
    sim_create_filled_claim(NS, "data", "monday");
}

/* Rolls the PVC back from "friday" to "monday", and returns the undo snapshot. */
static const json_t *prepare_undo(void)
{
    const json_t *snapshot = take_snapshot("monday", "name: data", "");

    sim_set_content(get_claim(), "friday");
    const json_t *undo = restore(snapshot);

    sim_delete(snapshot);
    sim_settle();
    return undo;
}

/* --- Holds --- */

static void set_holds(bool hold)
{
    sim_each (snapshot, DC_KUBE_WORKLOADSNAPSHOT, NS)
        sim_patch(snapshot, "{spec: {hold: %s}}", hold ? "true" : "false");
}

/* Holds an undo snapshot, a snapshot and a group snapshot, while the controller is down. */
static void hold_everything(void)
{
    prepare();
    prepare_undo();
    sim_create_filled_claim(NS, "log", "log");
    sim_set_content(get_claim(), "single");
    take_snapshot("single", "name: data", "");
    sim_set_content(get_claim(), "grouped");
    take_snapshot("group", "names: [data, log]", "");
    assert_int_equal(sim_count(DC_KUBE_GROUPSNAPSHOT, NS), 1);
    sim_set_content(get_claim(), "today");
    sim_stop_controller();
    set_holds(true);
    sim_allow_faults(true);
    sim_start_controller(NULL);
    sim_each (snapshot, DC_KUBE_WORKLOADSNAPSHOT, NS)
        sim_await(dc_ws_is_hold_settled(sim_latest(snapshot)));
}

static void expect_copies(size_t n)
{
    sim_await(sim_count(DC_KUBE_WORKLOADSNAPSHOT, NS) == 0);
    sim_run_for(SIM_HOUR);
    assert_int_equal(sim_copies("friday"), n);
    assert_int_equal(sim_copies("single"), n);
    assert_int_equal(sim_copies("grouped"), n);
}

static void held_data_survives_the_crd(void)
{
    hold_everything();
    sim_delete(sim_crd(DC_KUBE_WORKLOADSNAPSHOT));
    expect_copies(1);
}

static void held_data_survives_the_crd_and_the_controller(void)
{
    hold_everything();
    sim_stop_controller();
    sim_install_kind(DC_KUBE_WORKLOADSNAPSHOT, false);
    sim_run_for(SIM_HOUR);
    sim_install_kind(DC_KUBE_WORKLOADSNAPSHOT, true);
    sim_start_controller(NULL);
    expect_copies(1);
}

static void released_data_is_deleted_with_its_snapshot(void)
{
    hold_everything();
    sim_stop_controller();
    set_holds(false);
    sim_each (snapshot, DC_KUBE_WORKLOADSNAPSHOT, NS)
        sim_delete(snapshot);
    sim_run_for(SIM_MINUTE);
    sim_start_controller(NULL);
    expect_copies(0);
}

static void deleting_the_crd_gives_up_no_undo(void)
{
    prepare();
    prepare_undo();
    sim_allow_faults(true);
    sim_delete(sim_crd(DC_KUBE_WORKLOADSNAPSHOT));
    sim_await(!sim_crd(DC_KUBE_WORKLOADSNAPSHOT));
    sim_run_for(SIM_HOUR);
    assert_int_equal(sim_copies("friday"), 1);
}

/* --- A restore of etcd --- */

static void set_agents_ready(bool ready)
{
    sim_set_agent_ready("node-1", ready);
    sim_set_agent_ready("node-2", ready);
}

/* Undoes a restore, writes "orders", and makes etcd forget both. Returns the undo snapshot. */
static const json_t *forget_an_undo(bool has_agents)
{
    prepare();
    const json_t *undo = prepare_undo();

    sim_save_etcd();
    sim_allow_faults(true);
    set_agents_ready(has_agents);
    restore(undo);
    set_agents_ready(true);
    sim_set_content(get_claim(), "orders");
    sim_run_for(5 * SIM_MINUTE);
    sim_stop_controller();
    sim_restore_etcd();
    return undo;
}

static void a_forgotten_undo_can_be_repeated(void)
{
    const json_t *undo = forget_an_undo(true);

    sim_start_controller(NULL);
    sim_run_for(2 * SIM_DAY);
    restore(undo);
    assert_string_equal(sim_content(get_claim()), "orders");
}

/* The agents are down during the undo, and again when the snapshot expires. */
static void a_forgotten_undo_outlasts_silent_agents(void)
{
    const json_t *undo = forget_an_undo(false);

    set_agents_ready(false);
    sim_start_controller(NULL);
    sim_run_for(2 * SIM_DAY);
    assert_null(sim_latest(undo));
    set_agents_ready(true);
    sim_run_for(SIM_HOUR);
    assert_int_equal(sim_copies("orders"), 1);
}

static void an_unused_pv_is_freed_when_the_agents_are_back(void)
{
    prepare();
    const json_t *old = get_volume(), *undo = restore(restore(prepare_undo()));

    sim_allow_faults(true);
    set_agents_ready(false);
    sim_delete(undo);
    sim_await(dc_is_kept_because(sim_latest(old), DC_KEPT_MAYBE_USED));
    set_agents_ready(true);
    sim_await(sim_copies("friday") == 0);
}

/* Saves etcd when the copy of a restore is complete, and nothing is replaced yet. */
static const json_t *save_etcd_during_a_restore(void)
{
    prepare();
    const json_t *snapshot = take_snapshot("monday", "name: data", "");

    sim_set_content(get_claim(), "friday");
    const json_t *operation = start_restore(sim_text(
        "snapshotName: %s, target: {kind: PersistentVolumeClaim}", sim_name(snapshot)));

    sim_await(dc_json_at(json_array_get(dc_json_at(sim_latest(operation), "status.volumes"), 0),
                         "volumeName"));
    sim_save_etcd();
    sim_allow_faults(true);
    return operation;
}

static void cancel_while_the_controller_is_down(const json_t *operation)
{
    sim_delete(operation);
    sim_start_controller(NULL);
    sim_await(!sim_latest(operation));
    sim_run_for(SIM_HOUR);
}

/* I20. */
static void a_forgotten_restore_can_be_cancelled(void)
{
    const json_t *operation = save_etcd_during_a_restore();

    await_success(operation);
    sim_set_content(get_claim(), "orders");
    sim_run_for(5 * SIM_MINUTE);
    sim_stop_controller();
    sim_restore_etcd();
    cancel_while_the_controller_is_down(operation);
    assert_int_equal(sim_copies("orders"), 1);
    assert_int_equal(sim_count(DC_KUBE_PV, NULL), 2);
}

static void an_unused_copy_is_freed_after_a_restart(void)
{
    const json_t *operation = save_etcd_during_a_restore();

    sim_stop_controller();
    cancel_while_the_controller_is_down(operation);
    assert_int_equal(sim_count(DC_KUBE_PV, NULL), 1);
}

/* --- The quota --- */

static const json_t *start_move(const char *claim)
{
    return start_restore(sim_text(
        "move: {}, storageClassName: %s, target: {kind: PersistentVolumeClaim, name: %s}",
        dc_json_text_is(sim_get(DC_KUBE_PVC, NS, claim), "spec.storageClassName", "fast")
            ? "slow"
            : "fast",
        claim));
}

static void moves_stay_within_the_quota(void)
{
    prepare();
    sim_create("{kind: StorageClass, metadata: {name: slow, " SIM_PRIVATE
               "}, provisioner: " SIM_DRIVER "}");
    sim_create("{kind: ResourceQuota, metadata: {namespace: " NS
               ", name: q}, spec: {hard: {requests.storage: 2Gi}}}");
    const char *undo =
        dc_json_str(await_success(start_move("data")), "status.undo.snapshotName");

    sim_allow_faults(true);
    const json_t *refused = start_move("data");

    sim_await(has_ended(refused));
    assert_non_null(
        strstr(sim_dump(sim_latest(refused)), sim_text("delete workloadsnapshot %s", undo)));
    assert_int_equal(sim_count(DC_KUBE_PV, NULL), 2);
    sim_delete(restore(sim_get(DC_KUBE_WORKLOADSNAPSHOT, NS, undo)));
    sim_await(sim_count(DC_KUBE_PV, NULL) == 1);
    await_success(start_move("data"));
}

static struct dc_claims_settings claims = {
    .agents.direct_drivers = {.item = {SIM_DRIVER}, .n = 1}, .token_s = 3600};
static const struct dc_controller_entry controllers[] = {{&dc_claims_controller, &claims},
                                                         {&dc_snapshots_controller, NULL},
                                                         {&dc_restores_controller, NULL},

                                                         {0}};
static const struct sim_neighbour *const neighbours[] = {
    SIM_STORAGE, SIM_SNAPSHOTS, SIM_PODS, &sim_agent, &sim_group_snapshotter, NULL};

#define SCENARIO(function)                                                       \
    {                                                                            \
        .name = #function, .controllers = controllers, .neighbours = neighbours, \
        .run = function, .max_runs = 12                                          \
    }

static const struct sim_scenario scenarios[] = {
    SCENARIO(held_data_survives_the_crd),
    SCENARIO(held_data_survives_the_crd_and_the_controller),
    SCENARIO(released_data_is_deleted_with_its_snapshot),
    SCENARIO(deleting_the_crd_gives_up_no_undo),
    SCENARIO(a_forgotten_undo_can_be_repeated),
    SCENARIO(a_forgotten_undo_outlasts_silent_agents),
    SCENARIO(an_unused_pv_is_freed_when_the_agents_are_back),
    SCENARIO(a_forgotten_restore_can_be_cancelled),
    SCENARIO(an_unused_copy_is_freed_after_a_restart),
    SCENARIO(moves_stay_within_the_quota),
};

SIM_MAIN(scenarios)
