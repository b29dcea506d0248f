// SPDX-License-Identifier: Apache-2.0
/* node/fill/run_probe.h - one probe of a source on one of the loops, which another thread waits for. */
#pragma once
#include "confine/confine.h"
#include "fill/probe.h"
#include "node/agent.h"
#include "node/fill/fill.h"

struct dc_probe_run {
    /* Set by the caller; the rest begins as zero. */
    struct dc_source_spec spec;
    bool asks_version;
    bool is_of_fill;               /* whose memory covers it */
    bool (*is_stopped)(void *arg); /* called with the lock of the table */
    void *arg;

    struct dc_loop_task task;
    const struct dc_confine_options *confinement;
    struct dc_confined *probe; /* the loop's thread only */

    /* The loop's thread until the task is done. */
    bool cancelled, has_info;
    struct dc_source_info info;
    char version[DC_SOURCE_VERSION_SIZE];
    struct dc_err err;
};

void dc_probe_run(struct dc_agent *agent, struct dc_probe_run *p);
