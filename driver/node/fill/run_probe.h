// SPDX-License-Identifier: Apache-2.0
/* node/fill/run_probe.h - probes a source on an event loop and waits for the result. */
#pragma once
#include "fill/probe.h"
#include "node/agent.h"
#include "node/fill/fill.h"
#include "sandbox/sandbox.h"

struct dc_probe_run {
    /* Inputs, set by the caller. All other fields start as zero. */
    struct dc_source_spec spec;
    const char *tenant; /* The namespace that the probe is for. NULL or "" if it is unknown. */
    bool asks_version;
    bool is_part_of_fill; /* The probe is part of a fill, which has already reserved memory. */
    bool (*is_stopped)(void *arg); /* Called with the job table locked. */
    void *arg;

    struct dc_loop_task task;
    const struct dc_sandbox_options *sandboxing;
    struct dc_sandboxed *probe; /* Accessed only on the loop's thread. */

    /* Results. The loop's thread owns them until the task is done. */
    bool cancelled, has_info;
    struct dc_source_info info;
    char version[DC_SOURCE_VERSION_SIZE];
    struct dc_err err;
};

void dc_probe_run(struct dc_agent *agent, struct dc_probe_run *p);
