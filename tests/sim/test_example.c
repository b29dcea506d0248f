// SPDX-License-Identifier: Apache-2.0
/* sim/test_example.c - a minimal simulation to start from: a DataSource follows its PVC. */
#include <string.h>

#include "datasources/datasources.h"
#include "sim/neighbours/neighbours.h"
#include "sim/sim.h"

static bool is_ready(const json_t *source)
{
    return dc_json_has_condition(sim_latest(source), "Ready");
}

static void datasource_follows_its_pvc(void)
{
    const json_t *source =
        sim_create("{kind: DataSource, metadata: {namespace: images, name: fedora}, "
                   "spec: {source: {pvc: {namespace: images, name: disk}}}}");

    sim_settle();
    assert_false(is_ready(source));
    const json_t *claim = sim_create_filled_claim("images", "disk", "fedora 42");
    sim_within(2 * SIM_SECOND, is_ready(source));
    sim_run_for(7 * SIM_DAY);
    sim_delete(claim);
    sim_within(2 * SIM_SECOND, !is_ready(source));
}

/* Called after each change of any object. */
static void check(const struct sim_change *change)
{
    if (strcmp(change->by, "controller") == 0)
        sim_require(change->kind != DC_KUBE_PVC, "the controller has touched a claim");
}

static const struct dc_controller_entry controllers[] = {{&dc_datasources_controller, NULL},
                                                         {0}};
static const struct sim_neighbour *const neighbours[] = {SIM_STORAGE, NULL};

static const struct sim_scenario scenarios[] = {
    {.name = "datasource_follows_its_pvc",
     .controllers = controllers,
     .neighbours = neighbours,
     .run = datasource_follows_its_pvc,
     .check = check},
};

SIM_MAIN(scenarios)
