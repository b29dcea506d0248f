// SPDX-License-Identifier: Apache-2.0
/*
 * gateway/export_reader.h - reads an exported file from the agent listed in the VolumeExport's
 * status.
 *
 * Three pieces are prefetched while one is sent to the client. Each is at most 512 KiB, which
 * bounds a download's memory. If the agent restarts or is replaced, the download continues as
 * long as the file is unchanged. Zeros that the agent has announced are not requested.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "base/system/thread.h"
#include "base/text/json.h"
#include "decant/err.h"
#include "gateway/download_request.h"
#include "proto/decant.pb-c.h"

#define DC_GW_AHEAD 4 /* Maximum number of ReadExport calls in flight. */

struct dc_gw_export_piece {
    /* `asked` is set when the call starts. `over` is set, under the lock, when it completes. */
    bool asked, over;
    uint64_t offset, length; /* In bytes, or in pieces if the reader's `by_piece` is set. */
    /* Zeros between the previous piece and `offset`, or with `by_piece`, copies of this one. */
    uint64_t skipped;
    Decant__V1alpha1__ReadExportResponse *got;
    /* As in ReadExportResponse.extents, but never empty. Set by dc_gw_export_read(). */
    const uint64_t *extents;
    size_t n_extents;
    uint64_t only_extent[2]; /* For a response without a list. */
    struct dc_err err;
    struct dc_gw_export_reader *reader;
};

/* Used by one thread, except that gRPC's thread completes the pieces. */
struct dc_gw_export_reader {
    struct dc_gw *gw;
    const struct dc_gw_file *file;
    const char *token;
    struct dc_gw_agent *agent;
    char id[128];              /* The export's job ID on the agent. */
    char node[256];            /* The agent's node, for logging. */
    bool is_listing;           /* The file is an HTML directory listing. */
    bool ready;                /* If false, the file can only be streamed piece by piece. */
    uint64_t total, pieces;    /* `total` is valid only if `ready` is set. */
    bool has_extents;          /* As in ReadExportResponse. */
    char etag[80], digest[96]; /* `digest` is empty until the agent has computed it. */
    struct dc_gw_scan scan;
    bool by_piece;       /* `next` and `end` count pieces instead of bytes. */
    uint64_t next, end;  /* The range that has yet to be requested. */
    unsigned next_piece; /* Index of the next piece to deliver. */
    struct dc_gw_export_piece piece[DC_GW_AHEAD];
    struct dc_monitor monitor;
};

/*
 * Fetches the VolumeExport "namespace/name" as a new reference. On failure, `*ret_status` is
 * the HTTP status to send.
 */
int dc_gw_export_get(struct dc_gw *gw, const char *export, json_t **ret, int *ret_status,
                     struct dc_err *err);
/*
 * Sets the error and HTTP status for a VolumeExport that is not ready or has ended. Returns -1.
 */
int dc_gw_export_fail_unready(const json_t *object, const char *export, int *ret_status,
                              struct dc_err *err);

/*
 * Finds the agent and fetches the file's size, ETag and digest. On failure, `*ret_status` is
 * the HTTP status to send. Close `r` in either case. All arguments are borrowed.
 */
int dc_gw_export_open(struct dc_gw_export_reader *r, struct dc_gw *gw,
                      const struct dc_gw_file *file, const char *token, int *ret_status,
                      struct dc_err *err);
/* Starts reading the byte range [first, end). Requires `r->ready`. */
void dc_gw_export_seek(struct dc_gw_export_reader *r, uint64_t first, uint64_t end);
/* Starts reading a whole file whose length is not known yet. */
void dc_gw_export_stream(struct dc_gw_export_reader *r);
/*
 * Waits for the next piece. `*ret` is valid until dc_gw_export_next(). Fails with DC_CHANGED if
 * the file was modified.
 */
int dc_gw_export_read(struct dc_gw_export_reader *r, const struct dc_gw_export_piece **ret,
                      struct dc_err *err);
void dc_gw_export_next(struct dc_gw_export_reader *r);
void dc_gw_export_close(struct dc_gw_export_reader *r);
