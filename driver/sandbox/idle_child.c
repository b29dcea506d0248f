// SPDX-License-Identifier: Apache-2.0
/*
 * sandbox/idle_child.c - keeps one pre-started child waiting for a job.
 *
 * A waiting child has read no input and belongs to no tenant. It inherits an io_uring, because
 * one cannot be passed to it later.
 */
#include "sandbox/idle_child.h"

#include "base/system/thread.h"
#include "location/source_kinds.h"
#include "sandbox/messages.h"
#include "sink/sinks.h"

struct dc_idle_child {
    const char *program;
    bool is_last;
    struct dc_monitor monitor; /* Protects the fields below. */
    struct sandbox_process process;
    int ring; /* The child's io_uring, or negative. */
    struct io_uring_params ring_params;
};

struct dc_idle_child *dc_idle_child_new(const char *program)
{
    struct dc_idle_child *idle_child = malloc(sizeof *idle_child);

    if (!idle_child)
        return NULL;
    *idle_child =
        (struct dc_idle_child){.program = program, .process = SANDBOX_NO_PROCESS, .ring = -1};
    dc_monitor_init(&idle_child->monitor);
    return idle_child;
}

static void end_process(struct dc_idle_child *idle_child)
{
    sandbox_process_done(&idle_child->process);
    dc_close_at(&idle_child->ring);
}

void dc_idle_child_free(struct dc_idle_child *idle_child)
{
    if (!idle_child)
        return;
    end_process(idle_child);
    dc_monitor_done(&idle_child->monitor);
    free(idle_child);
}

struct dc_idle_child *sandbox_idle_child_fork(char **argv, void (*run)(void))
{
    struct dc_idle_child *idle_child = dc_idle_child_new(NULL);

    if (!idle_child)
        return NULL;
    idle_child->is_last = true;
    idle_child->ring = dc_sink_create_restricted_ring(&idle_child->ring_params);
    if (!sandbox_process_fork(&idle_child->process, idle_child->ring, argv, run))
        end_process(idle_child);
    return idle_child;
}

void sandbox_idle_child_renew(struct dc_idle_child *idle_child)
{
    struct dc_err ignored = {0};

    if (!idle_child || idle_child->is_last)
        return;
    dc_monitor_lock(&idle_child->monitor);
    if (idle_child->process.pid == 0) {
        idle_child->ring = dc_sink_create_restricted_ring(&idle_child->ring_params);
        if (sandbox_process_start(&idle_child->process, idle_child->program, NULL,
                                  idle_child->ring, &ignored) != 0)
            end_process(idle_child);
    }
    dc_monitor_unlock(&idle_child->monitor);
}

/* Sends the job to the waiting child. Returns false on failure, for example if it has died. */
static bool hand_over(struct dc_idle_child *idle_child, struct sandbox_requests *r,
                      struct sandbox_process *ret)
{
    const struct sandbox_command order = {.type = SANDBOX_ADD, .job = 1};
    dc_autoclose int job = sandbox_create_memfd(r->job->packed.bytes, r->job->packed.len);

    if (job < 0 || (r->ring >= 0 && idle_child->ring < 0) ||
        !sandbox_send(idle_child->process.commands, &order, sizeof order, job))
        return false;
    sandbox_process_save_stream(&idle_child->process, r->job);
    if (dc_source_has_trait(&r->job->spec.source, DC_TRAIT_PIPE) &&
        !sandbox_send(idle_child->process.commands, &order, sizeof order,
                      idle_child->process.stream))
        return false;
    if (r->ring >= 0) {
        dc_close_at(&r->ring);
        r->ring = dc_steal_fd(&idle_child->ring);
        r->ring_params = idle_child->ring_params;
    }
    *ret = idle_child->process;
    idle_child->process = SANDBOX_NO_PROCESS;
    return true;
}

bool sandbox_idle_child_take(struct dc_idle_child *idle_child, struct sandbox_requests *r,
                             struct sandbox_process *ret)
{
    if (!idle_child)
        return false;
    dc_monitor_lock(&idle_child->monitor);
    const bool taken = idle_child->process.pid > 0 && hand_over(idle_child, r, ret);
    end_process(idle_child);
    dc_monitor_unlock(&idle_child->monitor);
    return taken;
}
