// SPDX-License-Identifier: Apache-2.0
/*
 * sandbox/spare_process.c - keeps one pre-started child waiting for a job.
 *
 * A waiting child has read no input and belongs to no tenant. It inherits an io_uring, because
 * one cannot be passed to it later.
 */
#include "sandbox/spare_process.h"

#include "base/system/thread.h"
#include "location/source_kinds.h"
#include "sandbox/messages.h"
#include "sink/sinks.h"

struct dc_sandboxed_spare {
    const char *program;
    bool is_last;
    struct dc_monitor monitor; /* Protects the fields below. */
    struct sandbox_process process;
    int ring; /* The child's io_uring, or negative. */
    struct io_uring_params ring_params;
};

struct dc_sandboxed_spare *dc_sandboxed_spare_new(const char *program)
{
    struct dc_sandboxed_spare *spare = malloc(sizeof *spare);

    if (!spare)
        return NULL;
    *spare = (struct dc_sandboxed_spare){
        .program = program, .process = SANDBOX_NO_PROCESS, .ring = -1};
    dc_monitor_init(&spare->monitor);
    return spare;
}

static void end_process(struct dc_sandboxed_spare *spare)
{
    sandbox_process_done(&spare->process);
    dc_close_at(&spare->ring);
}

void dc_sandboxed_spare_free(struct dc_sandboxed_spare *spare)
{
    if (!spare)
        return;
    end_process(spare);
    dc_monitor_done(&spare->monitor);
    free(spare);
}

struct dc_sandboxed_spare *sandbox_spare_fork(char **argv, void (*run)(void))
{
    struct dc_sandboxed_spare *spare = dc_sandboxed_spare_new(NULL);

    if (!spare)
        return NULL;
    spare->is_last = true;
    spare->ring = dc_sink_create_restricted_ring(&spare->ring_params);
    if (!sandbox_process_fork(&spare->process, spare->ring, argv, run))
        end_process(spare);
    return spare;
}

void sandbox_spare_renew(struct dc_sandboxed_spare *spare)
{
    struct dc_err ignored = {0};

    if (!spare || spare->is_last)
        return;
    dc_monitor_lock(&spare->monitor);
    if (spare->process.pid == 0) {
        spare->ring = dc_sink_create_restricted_ring(&spare->ring_params);
        if (sandbox_process_start(&spare->process, spare->program, NULL, spare->ring,
                                  &ignored) != 0)
            end_process(spare);
    }
    dc_monitor_unlock(&spare->monitor);
}

/* Sends the job to the waiting child. Returns false on failure, for example if it has died. */
static bool hand_over(struct dc_sandboxed_spare *spare, struct sandbox_requests *r,
                      struct sandbox_process *ret)
{
    const struct sandbox_command order = {.type = SANDBOX_ADD, .job = 1};
    dc_autoclose int job = sandbox_create_memfd(r->job->packed.bytes, r->job->packed.len);

    if (job < 0 || (r->ring >= 0 && spare->ring < 0) ||
        !sandbox_send(spare->process.commands, &order, sizeof order, job))
        return false;
    sandbox_process_save_stream(&spare->process, r->job);
    if (dc_source_has_trait(&r->job->spec.source, DC_TRAIT_PIPE) &&
        !sandbox_send(spare->process.commands, &order, sizeof order, spare->process.stream))
        return false;
    if (r->ring >= 0) {
        dc_close_at(&r->ring);
        r->ring = dc_steal_fd(&spare->ring);
        r->ring_params = spare->ring_params;
    }
    *ret = spare->process;
    spare->process = SANDBOX_NO_PROCESS;
    return true;
}

bool sandbox_spare_take(struct dc_sandboxed_spare *spare, struct sandbox_requests *r,
                        struct sandbox_process *ret)
{
    if (!spare)
        return false;
    dc_monitor_lock(&spare->monitor);
    const bool taken = spare->process.pid > 0 && hand_over(spare, r, ret);
    end_process(spare);
    dc_monitor_unlock(&spare->monitor);
    return taken;
}
