// SPDX-License-Identifier: Apache-2.0
/* node/fill/run_probe.c - start -> done, or cancelled. */
#include "node/fill/run_probe.h"

#include "base/clock.h"
#include "base/num.h"
#include "node/jobs/table.h"

#define LOOK_MS 200u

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

    if (dc_confined_probe_start(task->loop, p->confinement, &p->spec, &events,
                                p->asks_version ? p->version : NULL, &p->probe, &p->err) != 0)
        dc_loop_task_end(task);
}

static void cancel_probe(struct dc_loop_task *task)
{
    struct dc_probe_run *p = dc_container_of(task, struct dc_probe_run, task);

    if (!p->probe)
        return;
    dc_confined_cancel(p->probe);
    p->cancelled = true;
    dc_loop_task_end(task);
}

void dc_probe_run(struct dc_agent *agent, struct dc_probe_run *p)
{
    struct dc_table *t = agent->table;

    p->task = (struct dc_loop_task){.loop = dc_loop_threads_next(agent->writers),
                                    .monitor = &t->monitor,
                                    .start = start_probe,
                                    .cancel = cancel_probe};
    p->confinement = &agent->confinement;
    dc_loop_task_post(&p->task);
    dc_monitor_lock(&t->monitor);
    while (!dc_loop_task_is_done(&p->task, p->is_stopped(p->arg) || t->stopping))
        (void)dc_monitor_wait_until(&t->monitor, dc_clock_ns() + LOOK_MS * DC_NS_PER_MS);
    dc_monitor_unlock(&t->monitor);
}
