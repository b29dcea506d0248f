// SPDX-License-Identifier: Apache-2.0
/*
 * exports/transfer/captures.h - prepares the VolumeCapture of each volume of a backup.
 *
 *     observe -> [ask the CSI driver for the changed blocks] -> seal, with the first request
 *
 * The driver is asked while the temporary PVC is being restored. The query is not the job of a
 * reconcile, so that it never holds up other volumes, and an upload waits for it only briefly.
 */
#pragma once
#include "exports/reader/volume.h"
#include "exports/transfer/capture_facts.h"
#include "shared/snapshot_metadata/delta_query.h"

struct dc_ex_capture {
    enum {
        DC_EX_CAPTURE_OPEN,    /* The fields follow the observed objects. */
        DC_EX_CAPTURE_WANTED,  /* The query has yet to start. */
        DC_EX_CAPTURE_ASKING,  /* `query` is running. */
        DC_EX_CAPTURE_SETTLED, /* The query has ended, or an agent has got the capture. */
    } state;
    struct dc_ex_origin origin;
    char driver[64]; /* CSI limits the name to 63 characters. */

    json_t *request; /* The strings of the query, which outlive the view. */
    struct dc_delta_query *query;
    int64_t wait_until_s; /* Until when the upload waits for the query, or 0. */
    struct dc_ex_captures *owner;

    char base_snapshot_id[DC_SHA256_HEX];
    struct dc_block_map changes; /* `bits` is NULL unless they are known. */
    char obstacle[384];          /* Why changed block tracking is not used, or "". */

    json_t *reads; /* For the status, once the agent has stored the volume. */
};

/* The captures of one export, in the order of its volumes. It starts zeroed. */
struct dc_ex_captures {
    struct dc_ex_capture *all;
    unsigned n;
    struct dc_ex_context *context;
    const char *key; /* The export's queue entry. */
};
void dc_ex_captures_done(struct dc_ex_captures *captures);

/* Updates the captures, and postpones the planned uploads that wait for a query. */
void dc_ex_prepare_captures(struct dc_ex_export *x, struct dc_ex_captures *captures,
                            struct dc_outcome *out);
/* Starts the wanted queries. Call after a reconcile. Their end wakes the entry `key`. */
void dc_ex_start_delta_queries(struct dc_ex_context *context, const char *key,
                               struct dc_ex_captures *captures);

/* It borrows from the capture and points into itself, so it must not be moved. */
struct dc_ex_capture_message {
    Decant__V1alpha1__VolumeCapture capture;
    Decant__V1alpha1__ChangedBlocks changes;
};
/*
 * Builds the message, which from then on changes only with the volume's origin. Returns NULL if
 * nothing is known about that.
 */
Decant__V1alpha1__VolumeCapture *dc_ex_seal_capture(struct dc_ex_capture *capture,
                                                    struct dc_ex_capture_message *ret);
