// SPDX-License-Identifier: Apache-2.0
/*
 * sim/test_rolling.c - moves and snapshots of a database with three replicas, of which two have
 * to be Ready at every moment, and none may lose a write (I30). The scenarios are named
 * OPERATION.STORY. Those about the checks before a stop are in rolling_checks.c.
 */
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "claims/controller.h"
#include "restores/restores.h"
#include "sim/core/core.h"
#include "sim/neighbours/agent.h"
#include "sim/rolling.h"
#include "snapshots/controller.h"
#include "workloads/stop.h"

#define ROLLING       (MOVE | COPY | SNAPSHOT)
#define SCENARIOS_MAX 96

static bool is_held(void)
{
    return dc_stop_is_held(sim_latest(world.object));
}

static void create_set_with_budget(void)
{
    create_set("");
    create_budget("maxUnavailable: 1");
}

/* --- One replica at a time --- */

static void in_turn(void)
{
    create_set_with_budget();
    start(WHOLE);
    expect_success("210");
    if (world.operation != MOVE)
        return;
    sim_allow_faults(false);
    undo("210");
}

/* Neither Kubernetes' order nor a budget holds the next replica back. */
static void parallel_without_a_budget(void)
{
    create_set(PARALLEL);
    start(WHOLE);
    expect_success("210");
}

static void one_pvc(void)
{
    create_set_with_budget();
    world.min_ready = 2;
    start("{kind: PersistentVolumeClaim, name: data-db-1}");
    expect_success("1");
}

/* The StatefulSet's next attempt would come two minutes late. */
static void long_stop(void)
{
    create_set_with_budget();
    start(WHOLE);
    sim_await(!get_pod(1));
    sim_stop_controller();
    sim_run_for(200 * SIM_SECOND);
    sim_start_controller(NULL);
    sim_await(!is_held());
    sim_within(5 * SIM_SECOND, get_pod(1));
    expect_success("210");
}

/* --- Budgets --- */

static void set_witness_ready(const char *status)
{
    sim_patch_status(sim_get(DC_KUBE_POD, NS, "witness"),
                     "{conditions: [{type: Ready, status: '%s'}]}", status);
}

/* The budget also covers a pod that uses no PVC. */
static void create_set_with_witness(void)
{
    create_set("");
    sim_create("{kind: Pod, metadata: {namespace: " NS ", name: witness, labels: {app: db}}, "
               "spec: {containers: [{name: c, image: none}]}}");
    create_budget("minAvailable: 3");
    sim_await(dc_json_has_condition(sim_get(DC_KUBE_POD, NS, "witness"), "Ready"));
}

static void expect_wait_for_budget(const char *stops)
{
    sim_await(reports("PodDisruptionBudget budget") && !is_held());
    sim_run_for(3 * SIM_MINUTE);
    assert_false(is_held());
    assert_string_equal(world.stops, stops);
    assert_int_equal(count_ready(), REPLICAS);
}

static void budget_refuses_for_a_while(void)
{
    create_set_with_witness();
    set_witness_ready("False");
    start(WHOLE);
    expect_wait_for_budget("");
    set_witness_ready("True");
    expect_success("210");
}

static bool exhaust_budget(const struct sim_request *request, struct sim_reply *ret)
{
    (void)ret;
    if (!request->subresource || strcmp(request->subresource, "eviction") != 0 ||
        strcmp(request->name, "db-1") != 0)
        return false;
    world.serve = NULL;
    set_witness_ready("False");
    sim_patch_status(sim_get(DC_KUBE_BUDGET, NS, "budget"),
                     "{currentHealthy: 3, disruptionsAllowed: 0}");
    return false;
}

static void budget_refuses_at_the_last_moment(void)
{
    create_set_with_witness();
    world.serve = exhaust_budget;
    start(WHOLE);
    sim_await(!world.serve);
    expect_wait_for_budget("2");
    set_witness_ready("True");
    expect_success("210");
}

static void budget_refuses_for_ever(void)
{
    create_set_with_witness();
    set_witness_ready("False");
    start(WHOLE);
    expect_failure("PodDisruptionBudget budget", "");
}

static void budget_can_never_allow(void)
{
    create_set("");
    create_budget(world.operation == TOGETHER ? "maxUnavailable: 1" : "maxUnavailable: 0");
    start(WHOLE);
    expect_success("210");
}

/* --- Operations that end halfway --- */

static const json_t *healthy_pod;

static bool is_returning_replica(const json_t *pod)
{
    return strcmp(sim_name(pod), "db-1") == 0 && !dc_json_is_same_object(pod, healthy_pod);
}

static void fail_at_the_second_replica(void)
{
    create_set_with_budget();
    healthy_pod = get_pod(1);
    sim_crash_pods(is_returning_replica);
    start(WHOLE);
    expect_failure("ReplicaNotReady", "21");
    assert_int_equal(count_ready(), 2);
}

static void replica_does_not_return(void)
{
    fail_at_the_second_replica();
    sim_crash_pods(NULL);
    await_replicas();
    start(WHOLE);
    expect_success(world.operation == MOVE ? "0" : "210");
}

static bool is_on_new_storage(const json_t *pod)
{
    return strcmp(sim_name(pod), "db-1") == 0 &&
           dc_json_text_is(get_claim(1), "spec.storageClassName", "fast");
}

static void undo_a_partial_move(void)
{
    fail_at_the_second_replica();
    sim_crash_pods(is_on_new_storage);
    undo("21");
}

static size_t count_undo_volumes(void)
{
    return json_array_size(
        dc_json_at(sim_next(DC_KUBE_WORKLOADSNAPSHOT, NS, NULL), "status.volumes"));
}

/* A move that has begun to replace the second PVC finishes that one. */
static void delete_operation(void)
{
    sim_stop_controller();
    sim_run_for(10 * SIM_SECOND);
    const bool is_replacing = dc_json_bool(sim_latest(world.object), "status.replacing");

    sim_delete(world.object);
    if (!is_replacing)
        await_replicas();
    sim_start_controller(NULL);
    sim_await(!sim_latest(world.object));
    sim_await_no_trace_of_stops(NS);
    await_replicas();
    assert_string_equal(world.stops, "21");
    if (world.operation == MOVE)
        undo(is_replacing ? "21" : "2");
}

static void deleted_in_the_second_stop(void)
{
    create_set_with_budget();
    start(WHOLE);
    sim_await(strlen(world.stops) == 2);
    delete_operation();
}

static void deleted_once_the_undo_has_grown(void)
{
    create_set_with_budget();
    start(WHOLE);
    sim_await(count_undo_volumes() == 2);
    delete_operation();
}

static void deleted_in_the_second_swap(void)
{
    create_set_with_budget();
    start(WHOLE);
    sim_await(!get_claim(1));
    delete_operation();
}

/* --- An operator's pods --- */

static void stop_operated_pods(const char *limit)
{
    create_operated_pods();
    create_budget(limit);
    if (world.operation == MOVE) {
        sim_allow_faults(true);
        start_restore("{kind: PersistentVolumeClaim}",
                      "claimNames: [data-db-0, data-db-1, data-db-2], storageClassName: fast, "
                      "move: {}");
    } else {
        start("{kind: PersistentVolumeClaim, selector: {matchLabels: {app: db}}}");
    }
    expect_success("210");
    await_replicas();
}

static void operated_pods(void)
{
    stop_operated_pods("minAvailable: 2");
}

/* Kubernetes cannot compute this budget, because the operator's resource has no scale. */
static void operated_pods_with_a_failing_budget(void)
{
    stop_operated_pods("maxUnavailable: 1");
}

/* --- The scenarios --- */

static const struct story stories[] = {
    STORY(in_turn, ROLLING, 8),
    STORY(parallel_without_a_budget, MOVE | SNAPSHOT, 1),
    STORY(one_pvc, MOVE | TOGETHER, 1),
    STORY(long_stop, MOVE | COPY, 1),
    STORY(budget_refuses_for_a_while, MOVE | SNAPSHOT, 1),
    STORY(budget_refuses_at_the_last_moment, MOVE | COPY, 3),
    STORY(budget_refuses_for_ever, MOVE | SNAPSHOT, 1),
    STORY(budget_can_never_allow, MOVE | SNAPSHOT | TOGETHER, 1),
    STORY(replica_does_not_return, MOVE | COPY, 1),
    STORY(undo_a_partial_move, MOVE, 3),
    STORY(deleted_in_the_second_stop, MOVE | COPY, 3),
    STORY(deleted_once_the_undo_has_grown, MOVE, 3),
    STORY(deleted_in_the_second_swap, MOVE, 3),
    STORY(operated_pods, MOVE | SNAPSHOT, 3),
    STORY(operated_pods_with_a_failing_budget, SNAPSHOT, 1),
    {0},
};

static struct sim_scenario scenarios[SCENARIOS_MAX];
static struct {
    char name[96];
    enum operation operation;
    const struct story *story;
} combinations[SCENARIOS_MAX];

static void run_combination(void)
{
    const ptrdiff_t i = sim_run.scenario - scenarios;

    prepare_cluster(combinations[i].operation);
    combinations[i].story->run();
}

static bool serve_for_story(const struct sim_request *request, struct sim_reply *ret)
{
    return world.serve && world.serve(request, ret);
}

static size_t add_scenarios(size_t n, const struct story *story)
{
    static const char *const operations[] = {"move", "copy", "snapshot", "together"};
    static struct dc_claims_settings claims = {.token_s = 3600};
    static const struct dc_controller_entry controllers[] = {{&dc_claims_controller, &claims},
                                                             {&dc_restores_controller, NULL},
                                                             {&dc_snapshots_controller, NULL},
                                                             {0}};
    static const struct sim_neighbour *const neighbours[] = {
        SIM_STORAGE,       SIM_SNAPSHOTS,      SIM_PODS, &sim_agent,
        &rolling_operator, &sim_stop_observer, NULL};

    for (size_t i = 0; i < DC_LEN(operations); i++) {
        if (!(story->operations & 1u << i))
            continue;
        assert_true(n < SCENARIOS_MAX);
        (void)snprintf(combinations[n].name, sizeof combinations[n].name, "%s.%s",
                       operations[i], story->name);
        combinations[n].operation = 1u << i;
        combinations[n].story = story;
        scenarios[n] = (struct sim_scenario){
            .name = combinations[n].name,
            .controllers = controllers,
            .neighbours = neighbours,
            .run = run_combination,
            .check = follow_replicas,
            .serve = serve_for_story,
            .max_runs = story->runs,
            .calm_only = story->runs == 1 && !getenv("SIM_SEEDS") && !getenv("SIM_REPLAY"),
            .certificates = true};
        n++;
    }
    return n;
}

int main(int argc, char **argv)
{
    size_t n = 0;

    for (const struct story *story = stories; story->name; story++)
        n = add_scenarios(n, story);
    for (const struct story *story = check_stories; story->name; story++)
        n = add_scenarios(n, story);
    return sim_main(scenarios, n, argc, argv);
}
