// SPDX-License-Identifier: Apache-2.0
/* sim/exports_healing.c - exports whose agent is cut off or keeps failing. */
#include "sim/exports_fixture.h"

#define CLAIM "PersistentVolumeClaim"

static bool counts_stuck(unsigned n)
{
    return strstr(sim_metrics(), sim_text("{kind=\"VolumeExport\",state=\"stuck\"} %u\n", n)) !=
           NULL;
}

static const char *get_node(const json_t *export)
{
    return dc_json_text_or_empty(
        json_array_get(dc_json_at(sim_latest(export), "status.servers"), 0), "node");
}

void reports_a_cut_off_agent(void)
{
    sim_create_filled_claim("shop", "disk", "monday");
    const json_t *export = create_export("shop", "out", CLAIM, "disk", "");

    sim_await(export_is(export, "Ready", "Ready"));
    sim_bucket_is.unreachable = "StartExport";
    sim_within(2 * SIM_MINUTE, export_is(export, "Pending", "AgentUnreachable"));
    assert_true(export_says(export, get_node(export)) && counts_stuck(0));
    sim_run_for(6 * SIM_MINUTE);
    assert_true(counts_stuck(1));
    sim_bucket_is.unreachable = NULL;
    sim_within(SIM_MINUTE, export_is(export, "Ready", "Ready"));
    sim_within(SIM_SECOND, counts_stuck(0));
}

void pushes_from_another_node(void)
{
    give_login("shop");
    sim_create_filled_claim("shop", "disk", "monday");
    sim_bucket_is.denies = true;
    const json_t *export = create_export("shop", "out", CLAIM, "disk", to_bucket("disk.img"));

    sim_await(get_node(export)[0]);
    const char *first = sim_text("%s", get_node(export));

    sim_within(2 * SIM_MINUTE, get_node(export)[0] && strcmp(get_node(export), first) != 0);
    sim_bucket_is.denies = false;
    sim_await(export_is(export, "Succeeded", "Pushed"));
}
