// SPDX-License-Identifier: Apache-2.0
/* sandbox/task.c - starts the child of a task, and runs the loop until it has ended. */
#include "sandbox/task.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/num.h"
#include "base/system/files.h"
#include "base/text/text.h"
#include "decant/cleanup.h"
#include "decant/loop.h"
#include "location/source_kinds.h"
#include "net/loop.h"
#include "sandbox/job.h"
#include "sandbox/supervisor.h"

/* How often stopped() is polled while the loop is idle. */
#define POLL_MS 200u

struct child_wait {
    struct dc_loop *loop;
    struct dc_loop_timer poll_timer;
    bool is_over;
    struct dc_err *err;
};

static void rearm_poll_timer(struct dc_loop_timer *t)
{
    dc_loop_timer_arm(dc_container_of(t, struct child_wait, poll_timer)->loop, t, POLL_MS);
}

static void on_done(void *arg, const struct dc_source_info *info, const struct dc_err *err)
{
    struct child_wait *w = arg;

    (void)info;
    *w->err = *err;
    w->is_over = true;
}

static int await_child(struct dc_sandboxed *c, const struct dc_task_call *call,
                       struct child_wait *w)
{
    struct dc_err broken = {0};

    while (!w->is_over && broken.kind == DC_OK) {
        if (!c->cancelled && call->stopped(call->arg))
            sandbox_send_cancel(c);
        if (call->get_rate_limit)
            sandbox_send_limits(c, call->get_rate_limit(call->arg), 0);
        (void)dc_loop_step(call->loop, -1, &broken);
    }
    if (!w->is_over) {
        sandbox_abandon(c);
        *w->err = broken;
    }
    return w->err->kind == DC_OK ? 0 : -1;
}

static int dispatch_task(const struct dc_sandbox_options *options, const struct dc_task *task,
                         const struct dc_task_call *call, struct dc_buf *output,
                         struct child_wait *w)
{
    /*
     * Do not use an idle child: children die with the thread that started them, and this thread
     * may exit.
     */
    const struct dc_sandbox_options alone = {.mode = options->mode,
                                             .program = options->program};
    const struct dc_sandboxed begun = {
        .loop = call->loop, .probe_events = {on_done, w}, .task = {call, output}};
    struct sandbox_job job = {.kind = SANDBOX_TASK,
                              .spec = {.id = task->name,
                                       .source = call->server,
                                       .target_path = call->volume,
                                       .memory_bytes = call->memory_bytes}};
    struct dc_sandboxed *c;
    struct stat st;

    if (!dc_source_has_trait(&call->server, DC_TRAIT_NETWORK) && !call->parses_volume)
        return task->run(call, output, w->err);
    job.reads_directory = call->volume && stat(call->volume, &st) == 0 && S_ISDIR(st.st_mode);
    job.has_channel = call->channel != NULL;
    if (job.reads_directory || job.has_channel)
        job.spec.spill_dir = dc_spill_dir_or_default(call->spill_dir);
    if (sandbox_start_job(&begun, &alone, &job, &c, w->err) != 0)
        return -1;
    if (c->child)
        return await_child(c, call, w);
    free(c);
    return task->run(call, output, w->err);
}

int dc_task_run(const struct dc_sandbox_options *options, const struct dc_task *task,
                const struct dc_task_call *call, struct dc_buf *output, struct dc_err *err)
{
    struct child_wait w = {.loop = call->loop, .poll_timer.fire = rearm_poll_timer, .err = err};

    *output = DC_BUF(DC_TASK_OUTPUT_MAX);
    rearm_poll_timer(&w.poll_timer);
    const int rc = dispatch_task(options, task, call, output, &w);
    dc_loop_timer_disarm(w.loop, &w.poll_timer);
    return rc == 0 && output->failed ? dc_fail(err, DC_NO_MEMORY, 0, "result of %s", task->name)
                                     : rc;
}

bool dc_task_check_text(char *text, size_t size)
{
    dc_autofree char *given = memchr(text, '\0', size) ? strdup(text) : NULL;

    if (given)
        (void)dc_escape_unprintable(given, text, size);
    return given != NULL;
}

bool dc_task_check_flag(const bool *flag)
{
    return *(const unsigned char *)flag <= 1;
}

int dc_task_refuse_output(struct dc_err *err)
{
    dc_err_clear(err);
    return dc_fail(err, DC_INTERNAL, 0,
                   "the process that parses the server's responses sent an invalid result; the "
                   "server may be malicious");
}
