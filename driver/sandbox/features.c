// SPDX-License-Identifier: Apache-2.0
/*
 * sandbox/features.c - tracks which sandbox features are missing, and decides whether a job may
 * run without them.
 */
#include "sandbox/features.h"

#include <stdatomic.h>
#include <stdio.h>

#include "base/err.h"
#include "base/num.h"
#include "decant/log.h"

/* Global, because what the kernel and the runtime allow is a property of the process. */
static atomic_uint missing_parts;

const char *dc_sandbox_format_features(unsigned parts, char ret[DC_SANDBOX_PARTS_TEXT])
{
#define X(name, word) word,
    static const char *const words[] = {DC_SANDBOX_PARTS(X)};
#undef X
    int len = 0;

    ret[0] = '\0';
    for (unsigned i = 0; i < DC_LEN(words); i++) {
        if (parts & 1u << i)
            len += snprintf(ret + len, DC_SANDBOX_PARTS_TEXT - (size_t)len, "%s%s",
                            len ? "," : "", words[i]);
    }
    return ret;
}

unsigned dc_sandbox_get_missing(void)
{
    return missing_parts;
}

void sandbox_set_missing(unsigned missing)
{
    missing_parts = missing;
}

unsigned sandbox_get_required_parts(enum dc_sandboxing mode)
{
    if (mode == DC_SANDBOXING_ESSENTIAL)
        return DC_SANDBOX_ESSENTIAL_PARTS;
    return mode == DC_SANDBOXING_REQUIRED ? SANDBOX_ALL_PARTS : 0;
}

static int refuse_job(const struct sandbox_job *job, unsigned missing, struct dc_err *err)
{
    char parts[DC_SANDBOX_PARTS_TEXT];

    (void)dc_sandbox_format_features(missing & job->required, parts);
    if (job->required == SANDBOX_ALL_PARTS)
        (void)dc_fail(err, DC_INTERNAL, 0,
                      "the sandbox is required, but these features are unavailable: %s; "
                      "enable them, or use --confinement=auto",
                      parts);
    else
        (void)dc_fail(err, DC_INTERNAL, 0,
                      "the agent cannot sandbox untrusted data (missing: %s), so this needs a "
                      "worker pod from the PodTemplate decant-worker",
                      parts);
    return missing & DC_SANDBOX_ESSENTIAL_PARTS
               ? dc_err_set_problem(err, DC_PROBLEM_NEEDS_WORKER)
               : -1;
}

int sandbox_check_missing_features(const struct sandbox_job *job, unsigned missing,
                                   struct dc_err *err)
{
    static atomic_uint logged;
    char parts[DC_SANDBOX_PARTS_TEXT];

    if (job->kind == SANDBOX_CHECK)
        missing &= ~(1u << DC_SANDBOX_DIRECTORY);
    missing_parts |= missing & DC_SANDBOX_ESSENTIAL_PARTS;
    if (missing & job->required)
        return refuse_job(job, missing, err);
    if (missing & ~atomic_fetch_or(&logged, missing))
        dc_log(DC_LOG_INFO, "confine",
               "some sandbox features are unavailable, so images are parsed without them",
               {"missing", dc_sandbox_format_features(missing, parts)});
    return 0;
}

int sandbox_check_in_process_fallback(const struct sandbox_job *job, struct dc_err *err)
{
    if (err->kind != DC_UNSUPPORTED)
        return -1;
    dc_debug("confine", "%s", err->msg);
    dc_err_clear(err);
    return sandbox_check_missing_features(job, SANDBOX_ALL_PARTS, err);
}

void sandbox_explain_failed_start(const struct sandbox_job *job, struct dc_err *err)
{
    if (job->required != DC_SANDBOX_ESSENTIAL_PARTS || err->kind != DC_INTERNAL ||
        dc_err_problem(err) == DC_PROBLEM_NEEDS_WORKER)
        return;
    dc_log_err(DC_LOG_WARN, "confine", "the sandboxed process did not start", err, NULL);
    dc_err_clear(err);
    (void)sandbox_check_missing_features(job, 1u << DC_SANDBOX_PROCESS, err);
}
