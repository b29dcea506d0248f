// SPDX-License-Identifier: Apache-2.0
/* fill/run.c - runs one fill to its end, on an event loop of its own. */
#include "base/num.h"
#include "base/program/struct_size.h"
#include "decant/cleanup.h"
#include "decant/fill.h"
#include "net/loop.h"

enum { REPORT_MS = 100 };

struct blocking_fill {
    struct dc_loop *loop;
    struct dc_fill *fill;
    dc_fill_callback callback; /* May be NULL. */
    void *arg;
    struct dc_loop_timer report;
    struct dc_fill_progress progress; /* The latest report. */
    struct dc_err err;
};

static void report_progress(struct dc_loop_timer *t)
{
    struct blocking_fill *b = dc_container_of(t, struct blocking_fill, report);

    if (!b->callback(b->arg, &b->progress))
        dc_fill_cancel(b->fill);
    dc_loop_timer_arm(b->loop, t, REPORT_MS);
}

static void on_progress(void *arg, const struct dc_fill_progress *progress)
{
    struct blocking_fill *b = arg;

    b->progress = *progress;
}

static void on_done(void *arg, const struct dc_fill_progress *progress,
                    const struct dc_err *err)
{
    struct blocking_fill *b = arg;

    b->progress = *progress;
    b->err = *err;
    dc_loop_timer_disarm(b->loop, &b->report);
    dc_loop_stop(b->loop);
}

int dc_fill_run_sized(const struct dc_fill_spec *spec, size_t spec_size, size_t source_size,
                      dc_fill_callback progress, void *arg, struct dc_err *err)
{
    struct blocking_fill b = {.callback = progress, .arg = arg, .report.fire = report_progress};
    const struct dc_fill_events events = {on_progress, on_done, &b};

    dc_err_clear(err);
    if (dc_check_struct_size("dc_fill_spec", spec_size, sizeof *spec, err) != 0)
        return -1;
    if (spec->group)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "the fills of a group must share a loop; use dc_fill_start()");
    if (dc_loop_new(&b.loop, err) != 0)
        return -1;
    /* This timer is armed first, so that the caller can cancel before anything is written. */
    if (progress)
        dc_loop_timer_arm(b.loop, &b.report, 0);
    if (dc_fill_start_sized(b.loop, spec, spec_size, source_size, &events, sizeof events,
                            &b.fill, err) != 0) {
        dc_loop_free(b.loop);
        return -1;
    }
    /* Without a working loop, nothing can be freed: the kernel may still use the buffers. */
    if (dc_loop_run(b.loop, err) != 0)
        return -1;
    dc_loop_free(b.loop);
    if (progress)
        (void)progress(arg, &b.progress);
    *err = b.err;
    return err->kind == DC_OK ? 0 : -1;
}
