// SPDX-License-Identifier: Apache-2.0
/*
 * unit/attach/test_attach_state.c - the CSI client: which steps it records, and which it
 * undoes.
 */
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "attach/node_plugin.h"
#include "attach/paths.h"
#include "attach_bench.h"
#include "base/num.h"
#include "lib/test.h"

TEST(each_call_is_recorded_before_it_is_made)
{
    static const struct {
        enum dc_csi_step refused;
        const char *calls;
    } cases[] = {
        {DC_CSI_STAGING, ""},
        {DC_CSI_PUBLISHING, "st"},
        {DC_CSI_PUBLISHED, "sput"},
    };

    for (size_t i = 0; i < DC_LEN(cases); i++) {
        struct bench b = {.plugin.stages = true, .refuse_at = cases[i].refused};

        bench_open(&b);
        assert_int_equal(bench_attach(&b, &bench_volume), -1);
        assert_int_equal(b.err.kind, DC_EXHAUSTED);
        assert_string_equal(b.plugin.calls, cases[i].calls);
        bench_assert_clean(&b);
        bench_close(&b);
    }
}

/* After a crash, exactly the steps that may have happened are undone, in reverse order. */
TEST(detach_undoes_each_recorded_step)
{
    static const struct {
        enum dc_csi_step step;
        enum dc_csi_staging staging;
        bool stages; /* the driver's current capability */
        const char *calls, *steps;
    } cases[] = {
        {DC_CSI_OPENED, DC_CSI_STAGING_YES, true, "", ""},
        {DC_CSI_STAGING, DC_CSI_STAGING_YES, true, "t", "unstaging "},
        {DC_CSI_STAGED, DC_CSI_STAGING_YES, true, "t", "unstaging "},
        {DC_CSI_PUBLISHING, DC_CSI_STAGING_YES, true, "ut", "unpublishing unstaging "},
        {DC_CSI_PUBLISHED, DC_CSI_STAGING_YES, true, "ut", "unpublishing unstaging "},
        {DC_CSI_UNPUBLISHING, DC_CSI_STAGING_YES, true, "ut", "unstaging "},
        {DC_CSI_UNPUBLISHED, DC_CSI_STAGING_YES, true, "t", "unstaging "},
        {DC_CSI_UNSTAGING, DC_CSI_STAGING_YES, true, "t", ""},
        {DC_CSI_UNSTAGED, DC_CSI_STAGING_YES, true, "", ""},
        {DC_CSI_PUBLISHING, DC_CSI_STAGING_NO, false, "u", "unpublishing "},
        {DC_CSI_UNPUBLISHED, DC_CSI_STAGING_NO, false, "", ""},
        /* If the driver was replaced, the recorded capability applies. */
        {DC_CSI_PUBLISHED, DC_CSI_STAGING_YES, false, "ut", "unpublishing unstaging "},
        {DC_CSI_PUBLISHED, DC_CSI_STAGING_NO, true, "u", "unpublishing "},
        /* An older agent did not record the capability. */
        {DC_CSI_PUBLISHED, DC_CSI_STAGING_UNKNOWN, true, "ut", "unpublishing unstaging "},
        {DC_CSI_PUBLISHED, DC_CSI_STAGING_UNKNOWN, false, "u", "unpublishing "},
    };

    for (size_t i = 0; i < DC_LEN(cases); i++) {
        struct bench b = {.plugin.stages = cases[i].stages};

        bench_open(&b);
        b.attach_state.progress = (struct dc_csi_progress){cases[i].step, cases[i].staging};
        assert_int_equal(dc_paths_make(b.paths.staging, &b.err), 0);
        assert_int_equal(bench_detach(&b), 0);
        assert_string_equal(b.plugin.calls, cases[i].calls);
        assert_string_equal(b.steps, cases[i].steps);
        assert_int_equal(b.attach_state.progress.step, DC_CSI_UNSTAGED);
        bench_assert_clean(&b);
        bench_close(&b);
    }
}

TEST(failed_attach_undoes_what_may_have_happened)
{
    static const struct {
        const char *name;
        bool in_stage;
        enum dc_err_kind answer, told;
        const char *calls;
    } cases[] = {
        {"staging times out, so the volume may be staged", true, DC_TIMEOUT, DC_TIMEOUT, "st"},
        {"staging fails finally, so nothing is staged", true, DC_INTERNAL, DC_DEVICE, "s"},
        {"staging rejects the request", true, DC_BAD_INPUT, DC_UNSUPPORTED, "s"},
        {"staging does not find the volume", true, DC_NOT_FOUND, DC_DEVICE, "s"},
        {"a precondition of staging fails", true, DC_PRECONDITION, DC_PRECONDITION, "s"},
        {"publishing times out, so the volume may be published", false, DC_TIMEOUT, DC_TIMEOUT,
         "sput"},
        {"publishing fails finally", false, DC_INTERNAL, DC_DEVICE, "spt"},
        {"the volume is already published differently", false, DC_EXISTS, DC_DEVICE, "spt"},
        {"publishing is denied", false, DC_DENIED, DC_DENIED, "spt"},
    };

    for (size_t i = 0; i < DC_LEN(cases); i++) {
        struct bench b = {.plugin.stages = true};

        print_message("%s\n", cases[i].name);
        bench_open(&b);
        if (cases[i].in_stage) {
            b.plugin.stage.kind = cases[i].answer;
            b.plugin.stage.fails = -1;
        } else {
            b.plugin.publish.kind = cases[i].answer;
            b.plugin.publish.fails = -1;
        }
        assert_int_equal(bench_attach(&b, &bench_volume), -1);
        assert_int_equal(b.err.kind, cases[i].told);
        assert_non_null(strstr(b.err.msg, "as told"));
        assert_string_equal(b.plugin.calls, cases[i].calls);
        bench_assert_clean(&b);
        bench_close(&b);
    }
}

TEST(aborted_call_is_retried)
{
    struct bench b = {.plugin = {.stages = true,
                                 .stage = {DC_BUSY, 1, DC_OK},
                                 .unpublish = {DC_BUSY, 1, DC_OK}}};

    bench_open(&b);
    assert_int_equal(bench_attach(&b, &bench_volume), 0);
    assert_string_equal(b.plugin.calls, "ssp");
    assert_int_equal(bench_detach(&b), 0);
    assert_string_equal(b.plugin.calls, "sspuut");
    bench_close(&b);
}

/* The first, uncertain call may have taken effect. */
TEST(uncertain_outcome_outlasts_a_final_error)
{
    struct bench b = {.plugin = {.stages = true, .stage = {DC_BUSY, 1, DC_INTERNAL}}};

    bench_open(&b);
    assert_int_equal(bench_attach(&b, &bench_volume), -1);
    assert_int_equal(b.err.kind, DC_DEVICE);
    assert_string_equal(b.plugin.calls, "sst");
    bench_assert_clean(&b);
    bench_close(&b);
}

TEST(failed_undo_is_reported)
{
    struct bench b = {.plugin = {.stages = true,
                                 .publish = {DC_INTERNAL, -1, DC_OK},
                                 .unstage = {DC_INTERNAL, -1, DC_OK}}};

    bench_open(&b);
    assert_int_equal(bench_attach(&b, &bench_volume), -1);
    assert_string_equal(b.plugin.calls, "spt");
    assert_non_null(strstr(b.err.msg, "still staged at"));
    assert_non_null(strstr(b.err.msg, "NodePublishVolume"));

    /* A later detach completes it. */
    b.plugin.unstage.fails = 0;
    dc_err_clear(&b.err);
    assert_int_equal(bench_detach(&b), 0);
    bench_assert_clean(&b);
    bench_close(&b);
}

TEST(detach_of_a_deleted_volume_succeeds)
{
    struct bench b = {.plugin = {.stages = true,
                                 .unpublish = {DC_NOT_FOUND, -1, DC_OK},
                                 .unstage = {DC_NOT_FOUND, -1, DC_OK}}};

    bench_open(&b);
    b.attach_state.progress = (struct dc_csi_progress){DC_CSI_PUBLISHED, DC_CSI_STAGING_YES};
    assert_int_equal(bench_detach(&b), 0);
    assert_string_equal(b.plugin.calls, "ut");
    bench_close(&b);
}

/* After the plugin was down, the next call finds it again at once. */
TEST(restarted_driver_is_reached_at_once)
{
    struct bench b = {.plugin.stages = true};

    bench_open(&b);
    assert_int_equal(bench_attach(&b, &bench_volume), 0);
    fake_stop(&b.plugin);
    b.node->detach_backoff_ms = 0;
    assert_int_equal(
        dc_csi_detach(b.node, bench_volume.volume_id, &b.paths, &b.attach_state, &b.err), -1);
    assert_int_equal(b.err.kind, DC_UNAVAILABLE);
    dc_err_clear(&b.err);
    fake_start(&b.plugin, b.dir);
    b.node->detach_backoff_ms = 300; /* a connection that failed waits a second */
    assert_int_equal(bench_detach(&b), 0);
    assert_string_equal(b.plugin.calls, "sput");
    bench_assert_clean(&b);
    bench_close(&b);
}

static int group_begin(void **state)
{
    (void)state;
    dc_rpc_init();
    return 0;
}

static int group_end(void **state)
{
    (void)state;
    dc_rpc_exit();
    return 0;
}

int main(void)
{
    return t_run_tests(group_begin, group_end);
}
