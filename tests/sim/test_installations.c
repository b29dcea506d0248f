// SPDX-License-Identifier: Apache-2.0
/*
 * sim/test_installations.c - only one installation serves a cluster. The real controller is in
 * decant-system, and the scenarios play an installation in another namespace.
 */
#include <string.h>

#include "datasources/datasources.h"
#include "runtime/process/runtime.h"
#include "sim/neighbours/neighbours.h"

#define OURS  "decant-system"
#define OTHER "storage"
/* The default duration of a Lease, and some polls. */
#define TAKEOVER_MS (25 * SIM_SECOND)

static bool must_wait;

static const json_t *get_cluster_lease(void)
{
    return sim_get(DC_KUBE_LEASE, DC_CLUSTER_LEASE_NS, DC_CLUSTER_LEASE_NAME);
}

static const json_t *get_own_lease(void)
{
    return sim_get(DC_KUBE_LEASE, OURS, DC_CONTROLLER);
}

static bool is_held_by(const json_t *lease, const char *holder)
{
    return dc_json_text_is(lease, "spec.holderIdentity", holder);
}

static bool leads(void)
{
    return sim_runtime() && dc_runtime_is_leader(sim_runtime());
}

static const json_t *create_lease(const char *ns, const char *name, const char *holder)
{
    return sim_create("{kind: Lease, metadata: {namespace: %s, name: %s}, spec: "
                      "{holderIdentity: %s, leaseDurationSeconds: 15}}",
                      ns, name, holder);
}

static const json_t *install_other(void)
{
    return sim_create("{kind: ServiceAccount, metadata: {namespace: " OTHER
                      ", name: " DC_CONTROLLER "}}");
}

static void renew_cluster_lease_for(uint64_t ms)
{
    for (const uint64_t end = sim_now() + ms; sim_now() < end; sim_run_for(2 * SIM_SECOND))
        sim_patch(get_cluster_lease(), "{spec: {renewTime: '%.19s.000000Z'}}", sim_timestamp());
}

/* Gives the controller work, which it must leave alone, as it must its certificates. */
static void begin_waiting(void)
{
    must_wait = true;
    sim_create("{kind: DataSource, metadata: {namespace: app, name: os}, spec: {source: {pvc: "
               "{name: disk}}}}");
}

static void expect_takeover(void)
{
    must_wait = false;
    sim_within(TAKEOVER_MS, leads());
    assert_true(is_held_by(get_cluster_lease(), OURS));
    sim_await(dc_json_at(sim_get(DC_KUBE_DATASOURCE, "app", "os"), "status"));
    sim_await(sim_get(DC_KUBE_SECRET, OURS, "decant-ca"));
}

static void wait_while_the_other_installation_exists(void)
{
    const json_t *account = install_other();

    create_lease(DC_CLUSTER_LEASE_NS, DC_CLUSTER_LEASE_NAME, OTHER);
    begin_waiting();
    renew_cluster_lease_for(SIM_MINUTE);
    sim_await(sim_events(get_own_lease(), "AnotherInstallation") > 0);
    /* The other installation's controllers are down, and its Lease expires. */
    sim_run_for(15 * SIM_MINUTE);
    sim_require_if_calm(sim_events(get_own_lease(), "AnotherInstallation") == 2);
    sim_delete(account);
    expect_takeover();
}

static void wait_until_a_removed_installation_has_stopped(void)
{
    create_lease(DC_CLUSTER_LEASE_NS, DC_CLUSTER_LEASE_NAME, OTHER);
    begin_waiting();
    renew_cluster_lease_for(SIM_MINUTE);
    expect_takeover();
}

static void notice_that_the_other_is_installed_again(void)
{
    create_lease(DC_CLUSTER_LEASE_NS, DC_CLUSTER_LEASE_NAME, OTHER);
    begin_waiting();
    sim_run_for(5 * SIM_SECOND);
    const json_t *account = install_other();
    sim_run_for(2 * SIM_MINUTE);
    sim_delete(account);
    expect_takeover();
}

/* Version 0.6.0 has only the Lease in its own namespace. */
static void wait_for_an_older_installation_without_the_cluster_lease(void)
{
    const json_t *account = install_other();

    sim_stop_controller();
    create_lease(OTHER, DC_CONTROLLER, "old-pod");
    sim_run_for(SIM_MINUTE);
    sim_start_controller(NULL);
    begin_waiting();
    sim_run_for(2 * SIM_MINUTE);
    assert_null(get_cluster_lease());
    sim_delete(account);
    expect_takeover();
}

static void keep_the_cluster_if_its_lease_is_deleted(void)
{
    sim_await(leads());
    sim_run_for(SIM_MINUTE);
    install_other();
    create_lease(OTHER, DC_CONTROLLER, "waiting-pod");
    sim_stop_controller();
    sim_delete(get_cluster_lease());
    sim_start_controller(NULL);
    sim_within(SIM_SECOND, leads());
}

static void wait_for_an_old_controller_in_the_same_namespace(void)
{
    const json_t *lease = create_lease(OURS, DC_CONTROLLER, "old-pod");

    begin_waiting();
    sim_run_for(10 * SIM_SECOND);
    assert_null(get_cluster_lease());
    sim_patch(lease, "{spec: {holderIdentity: ''}}");
    expect_takeover();
    assert_true(is_held_by(get_own_lease(), "simulated"));
}

static void hand_over_to_another_replica_at_once(void)
{
    static const char *const replica[] = {"--instance=replica", NULL};

    sim_await(leads());
    sim_run_for(SIM_MINUTE);
    dc_runtime_resign(sim_runtime());
    sim_await(!sim_runtime());
    assert_true(is_held_by(get_cluster_lease(), OURS));
    sim_start_controller(replica);
    sim_within(SIM_SECOND, leads());
}

static void stop_if_the_cluster_lease_is_taken(void)
{
    const json_t *account = install_other();

    sim_await(leads());
    sim_run_for(SIM_MINUTE);
    sim_patch(get_cluster_lease(), "{spec: {holderIdentity: " OTHER "}}");
    sim_within(3 * SIM_SECOND, !leads());
    begin_waiting();
    sim_run_for(2 * SIM_MINUTE);
    sim_delete(account);
    expect_takeover();
}

static void check(const struct sim_change *change)
{
    if (!must_wait || strcmp(change->by, "controller") != 0 || change->kind == DC_KUBE_EVENT)
        return;
    sim_require(change->kind == DC_KUBE_LEASE &&
                    dc_json_text_is(change->after, "metadata.namespace", OURS),
                "a controller that has to wait has written %s", sim_dump(change->after));
}

static void begin(void)
{
    must_wait = false;
}

static const struct dc_controller_entry controllers[] = {{&dc_datasources_controller, NULL},
                                                         {0}};
static const struct sim_neighbour reset = {.name = "reset", .begin = begin};
static const struct sim_neighbour *const neighbours[] = {&reset, NULL};

#define SCENARIO(function, ...)                                                       \
    {                                                                                 \
        .name = #function, .controllers = controllers, .neighbours = neighbours,      \
        .run = function, .check = check, .certificates = true, .renews_leases = true, \
        __VA_ARGS__                                                                   \
    }

static const struct sim_scenario scenarios[] = {
    SCENARIO(wait_while_the_other_installation_exists, .max_runs = 4),
    SCENARIO(wait_until_a_removed_installation_has_stopped, .calm_only = true),
    SCENARIO(notice_that_the_other_is_installed_again, .calm_only = true),
    SCENARIO(wait_for_an_older_installation_without_the_cluster_lease, .max_runs = 4),
    SCENARIO(keep_the_cluster_if_its_lease_is_deleted, .calm_only = true),
    SCENARIO(wait_for_an_old_controller_in_the_same_namespace, .calm_only = true),
    SCENARIO(hand_over_to_another_replica_at_once, .calm_only = true),
    SCENARIO(stop_if_the_cluster_lease_is_taken, .calm_only = true, .allows = SIM_EXIT),
};

SIM_MAIN(scenarios)
