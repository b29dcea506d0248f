// SPDX-License-Identifier: Apache-2.0
/*
 * exports/reader/job_watch.h - wakes an export as soon as its agent has something to act on:
 * the job has ended, waits for confirmation, or has begun to serve a download.
 *
 * An update only brings the next StartExport forward, whose response is what counts. So if the
 * stream breaks, or an older agent does not report an event, polling finds it. Progress is left
 * to polling too, because each report of it is a write to the API server.
 */
#pragma once
#include "exports/bucket_layout.h"
#include "shared/agent_client/job_streams.h"

struct dc_ex_context;

struct dc_ex_job_watch {
    struct dc_job_subscription subscription;
    char id[DC_EX_ID_SIZE];
    int64_t generation;
    bool is_download;
    bool expects_reads; /* The end of each download needs a confirmation. */
    const char *key;    /* Of the export's entry in the work queue. */
    bool is_poll_due;
};

/* Sets up `c->job_streams`. */
void dc_ex_job_watches_init(struct dc_ex_context *c);
/* The `act` function of the reconcilers whose state begins with struct dc_ex_memories. */
void dc_ex_open_job_watches(void *context, const json_t *export, void *state);
