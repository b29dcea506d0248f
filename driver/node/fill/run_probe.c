// SPDX-License-Identifier: Apache-2.0
/* node/fill/run_probe.c - reserves memory for a probe, runs it and handles cancellation. */
#include "node/fill/run_probe.h"

#include "base/num.h"
#include "base/time/clock.h"
#include "location/source_kinds.h"
#include "node/jobs/table.h"

#define POLL_MS 200u

static void on_done(void *arg, const struct dc_source_info *info, const struct dc_err *err)
{
    struct dc_probe_run *p = arg;

    p->probe = NULL;
    p->has_info = info && (err->kind == DC_OK || err->kind == DC_UNSUPPORTED);
    if (info)
        p->info = *info;
    p->err = *err;
    dc_loop_task_end(&p->task);
}

static void start_probe(struct dc_loop_task *task)
{
    struct dc_probe_run *p = dc_container_of(task, struct dc_probe_run, task);
    const struct dc_probe_events events = {on_done, p};

    if (dc_sandboxed_probe_start(task->loop, p->sandboxing, &p->spec, &events,
                                 p->asks_version ? p->version : NULL, &p->probe, &p->err) != 0)
        dc_loop_task_end(task);
}

static void cancel_probe(struct dc_loop_task *task)
{
    struct dc_probe_run *p = dc_container_of(task, struct dc_probe_run, task);

    if (!p->probe)
        return;
    dc_sandboxed_cancel(p->probe);
    p->cancelled = true;
    dc_loop_task_end(task);
}

static void run_and_wait(struct dc_agent *agent, struct dc_probe_run *p)
{
    struct dc_table *t = agent->table;

    p->task = (struct dc_loop_task){.loop = dc_loop_threads_next(agent->writers),
                                    .monitor = &t->monitor,
                                    .start = start_probe,
                                    .cancel = cancel_probe};
    p->sandboxing = &agent->sandboxing;
    dc_loop_task_post(&p->task);
    dc_monitor_lock(&t->monitor);
    while (!dc_loop_task_is_done(&p->task, p->is_stopped(p->arg) || t->stopping))
        (void)dc_monitor_wait_until(&t->monitor, dc_clock_ns() + POLL_MS * DC_NS_PER_MS);
    dc_monitor_unlock(&t->monitor);
}

/*
 * Estimates a probe's memory: a child process, plus a listing for file sources, plus file names
 * if image layers are read.
 */
static uint64_t estimate_memory(const struct dc_source_spec *spec)
{
    if (!dc_source_has_trait(spec, DC_TRAIT_TREE))
        return 6 * DC_MIB;
    return spec->probe_bytes > 0 ? 40 * DC_MIB : 16 * DC_MIB;
}

void dc_probe_run(struct dc_agent *agent, struct dc_probe_run *p)
{
    struct dc_job_reservation hold;

    if (p->is_part_of_fill) {
        run_and_wait(agent, p);
        return;
    }
    dc_job_reservation_init(&hold, &agent->table->memory, estimate_memory(&p->spec), 0);
    hold.kind = DC_FOR_PROBE;
    hold.tenant = p->tenant && p->tenant[0] ? p->tenant : NULL;
    p->spec.memory = dc_job_reservation_get_account(&hold);
    for (bool again = true; again;) {
        dc_err_clear(&p->err);
        p->cancelled = !dc_jobs_await_memory(agent, &hold, p->is_stopped, p->arg);
        if (!p->cancelled)
            run_and_wait(agent, p);
        again = p->err.kind == DC_NO_MEMORY && dc_job_reservation_needs_more(&hold);
        dc_jobs_release_memory(agent, &hold, 0);
    }
    p->spec.memory = NULL;
}
