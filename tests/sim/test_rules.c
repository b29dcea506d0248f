// SPDX-License-Identifier: Apache-2.0
/*
 * sim/test_rules.c - runs the rules of rules.h in the simulation, also with the neighbours in
 * random order.
 */
#include "base/num.h"
#include "runtime/process/runtime.h"
#include "sim/core/core.h"
#include "sim/neighbours/neighbours.h"
#include "sim/rules.h"

#define RULES_MAX 64

static const struct rule *rules[RULES_MAX];
static struct sim_scenario scenarios[RULES_MAX];

/* This needs the virtual clock. A Terminating PVC makes the sync fail, as a denied pod does. */
static void a_change_ends_the_backoff(const struct rule_place *at)
{
    const json_t *claim = sim_create_filled_claim(at->ns, "d-s-0", "");

    sim_set_finalizer(claim, "example.org/hold", true);
    sim_delete(claim);
    const json_t *set = sim_create(
        "{kind: StatefulSet, metadata: {namespace: %s, name: s}, spec: {selector: "
        "{matchLabels: "
        "{k: v}}, template: {metadata: {labels: {k: v}}, spec: {containers: [{name: c}]}}, "
        "volumeClaimTemplates: [{metadata: {name: d}, spec: {accessModes: [ReadWriteOnce], "
        "resources: {requests: {storage: 16Mi}}}}]}}",
        at->ns);

    sim_run_for(4 * SIM_MINUTE);
    sim_set_finalizer(claim, "example.org/hold", false);
    sim_run_for(30 * SIM_SECOND);
    assert_null(sim_get(DC_KUBE_POD, at->ns, "s-0"));
    sim_patch(set, "{metadata: {annotations: {k: v}}}");
    sim_run_for(10 * SIM_SECOND);
    assert_non_null(sim_get(DC_KUBE_POD, at->ns, "s-0"));
}

static void check_rule(void)
{
    sim_create("{kind: Namespace, metadata: {name: rules}}");
    rules[sim_run.scenario - scenarios]->check(
        &(struct rule_place){"rules", "fast", "late", "snapshots", sim_runtime()->kube});
}

static size_t add_rules(size_t n, const struct rule *rule)
{
    static const struct dc_controller_entry none[] = {{0}};
    /* There is no kubelet, as in the real cluster that runs the same rules. */
    static const struct sim_neighbour *const neighbours[] = {
        SIM_STORAGE, SIM_SNAPSHOTS, &sim_workloads, &sim_scheduler, NULL};

    for (; rule->name; rule++, n++) {
        assert_true(n < RULES_MAX);
        rules[n] = rule;
        scenarios[n] = (struct sim_scenario){.name = rule->name,
                                             .controllers = none,
                                             .neighbours = neighbours,
                                             .run = check_rule};
    }
    return n;
}

int main(int argc, char **argv)
{
    static const struct rule timed_rules[] = {RULE(a_change_ends_the_backoff), {0}};
    static const struct rule *const tables[] = {server_rules, neighbour_rules, workload_rules,
                                                timed_rules};
    size_t n = 0;

    for (size_t i = 0; i < DC_LEN(tables); i++)
        n = add_rules(n, tables[i]);
    return sim_main(scenarios, n, argc, argv);
}
