// SPDX-License-Identifier: Apache-2.0
/*
 * sim/test_rules.c - runs the rules of rules.h in the simulation, also with the neighbours in
 * random order.
 */
#include "runtime/process/runtime.h"
#include "sim/core/core.h"
#include "sim/neighbours/neighbours.h"
#include "sim/rules.h"

#define RULES_MAX 64

static const struct rule *rules[RULES_MAX];
static struct sim_scenario scenarios[RULES_MAX];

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
    return sim_main(scenarios, add_rules(add_rules(0, server_rules), neighbour_rules), argc,
                    argv);
}
