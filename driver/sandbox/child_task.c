// SPDX-License-Identifier: Apache-2.0
/*
 * sandbox/child_task.c - fetches a task's input from the parent, runs it and sends back its
 * output.
 */
#include "sandbox/child_task.h"

#include <assert.h>
#include <stdbool.h>
#include <string.h>

#include "base/num.h"
#include "base/text/buf.h"
#include "decant/cleanup.h"
#include "sandbox/child_broker.h"
#include "sandbox/messages.h"

static bool ask_caller(void *arg, const void *question, size_t len)
{
    struct sandbox_message m = {.type = SANDBOX_QUESTION, .number = (uint32_t)len};
    struct sandbox_response answer;

    (void)arg;
    assert(len <= sizeof m.text);
    memcpy(m.text, question, len);
    (void)sandbox_ask_parent(&m, &answer);
    return answer.yes;
}

static void send_output(const struct dc_buf *output)
{
    struct sandbox_message m = {.type = SANDBOX_TASK_OUTPUT};

    for (size_t done = 0; done < output->len; done += m.number) {
        m.number = (uint32_t)DC_MIN(output->len - done, sizeof m.text);
        memcpy(m.text, output->data + done, m.number);
        sandbox_notify_parent(&m);
    }
}

int sandbox_run_task(const struct dc_task *const *tasks, const struct sandbox_job *job,
                     struct dc_task_call call, struct dc_err *err)
{
    dc_autobuf struct dc_buf output = DC_BUF(DC_TASK_OUTPUT_MAX);
    struct sandbox_response answer;

    while (tasks && *tasks && strcmp((*tasks)->name, job->spec.id) != 0)
        tasks++;
    if (!tasks || !*tasks)
        return dc_fail(err, DC_INTERNAL, 0,
                       "the sandboxed program does not support the task %s", job->spec.id);
    dc_autoclose int fd =
        sandbox_ask_parent(&(struct sandbox_message){.type = SANDBOX_OPEN_INPUT}, &answer);
    dc_autofree char *input = sandbox_read_memory_file(fd, &call.input_len);
    if (!input)
        return dc_fail(err, DC_NO_MEMORY, 0, "input of %s", job->spec.id);
    call.input = input;
    call.server = job->spec.source;
    call.volume = job->spec.target_path;
    call.memory_bytes = job->spec.memory_bytes;
    call.ask = ask_caller;
    const int rc = (*tasks)->run(&call, &output, err);
    if (rc == 0 && output.failed)
        return dc_fail(err, DC_NO_MEMORY, 0, "result of %s", job->spec.id);
    send_output(&output);
    return rc;
}
