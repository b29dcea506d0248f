// SPDX-License-Identifier: Apache-2.0
/* sim/exports_healing.c - exports whose agent is cut off or keeps failing. */
#include "sim/exports_fixture.h"

#include "proto/decant.pb-c.h"

#define CLAIM       "PersistentVolumeClaim"
#define PHASE(name) DECANT__V1ALPHA1__EXPORT_PHASE__EXPORT_##name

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

void reports_an_unreachable_agent(void)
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

static Decant__V1alpha1__ExportStatus reported;

static bool answer_as_reported(struct sim_call *call)
{
    if (strcmp(call->method, "StartExport") != 0)
        return false;
    sim_answer(call, &reported.base);
    return true;
}

/* The agent responds with `reported`, which starts in the phase ATTACHING. */
static const json_t *create_scripted_export(const char *more)
{
    give_login("shop");
    sim_create_filled_claim("shop", "disk", "monday");
    decant__v1alpha1__export_status__init(&reported);
    sim_serve_calls(answer_as_reported);
    return create_export("shop", "out", CLAIM, "disk", more);
}

void stays_stuck_until_progress(void)
{
    static Decant__V1alpha1__FillError error = DECANT__V1ALPHA1__FILL_ERROR__INIT;
    const json_t *export = create_scripted_export(to_bucket("disk.img"));

    error.reason = (char *)(uintptr_t)dc_err_reason(DC_REMOTE);
    error.message = (char *)(uintptr_t) "the server answers 503";
    reported.error = &error;
    reported.phase = PHASE(FAILED);
    sim_run_for(6 * SIM_MINUTE);
    /* A new controller does not know of the last failure until its own attempt fails. */
    sim_allow_faults(false);
    sim_run_for(2 * SIM_MINUTE);
    assert_true(counts_stuck(1));
    reported.phase = PHASE(ATTACHING);
    sim_run_for(90 * SIM_SECOND);
    assert_true(counts_stuck(1));
    reported.phase = PHASE(PUSHING);
    sim_run_for(SIM_MINUTE);
    assert_true(counts_stuck(1) && export_is(export, "Running", "DestinationUnreachable"));
    reported.stored_bytes = 1;
    sim_within(10 * SIM_SECOND, counts_stuck(0) && export_is(export, "Running", "Pushing"));
    delete_and_await(export);
}

void reports_a_long_listing(void)
{
    sim_allow_faults(false);
    const json_t *export = create_scripted_export("");

    for (unsigned minute = 0; minute < 4; minute++) {
        reported.listed_files += 1000;
        sim_run_for(SIM_MINUTE);
    }
    assert_int_equal(sim_events(export, "AttachSlow"), 0);
    assert_int_equal(dc_json_int(sim_latest(export), "status.listedFiles"), 4000);
    assert_true(export_says(export, "are being listed"));
    sim_within(2 * SIM_MINUTE, export_says(export, "has made no progress for 2 minutes"));
    delete_and_await(export);
}

void warns_of_a_slow_attach(void)
{
    const json_t *export = create_scripted_export("");

    sim_run_for(SIM_MINUTE);
    assert_int_equal(sim_events(export, "AttachSlow"), 0);
    sim_run_for(2 * SIM_MINUTE);
    sim_require_if_calm(sim_events(export, "AttachSlow") == 1);
    sim_within(SIM_SECOND, export_says(export, sim_text("to node %s after", get_node(export))));
    delete_and_await(export);
}
