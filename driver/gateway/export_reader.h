// SPDX-License-Identifier: Apache-2.0
/*
 * gateway/export_reader.h - the bytes of an exported file, from the agent that has the volume.
 *
 * The VolumeExport's status says which agent that is. Three pieces come while the one before is sent on, and each has
 * 512 KiB at most: that is all that a download needs here. An agent that is started again, or another one, goes on
 * in the same place while the file is the same.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "base/system/thread.h"
#include "base/text/json.h"
#include "decant/err.h"
#include "gateway/download_request.h"
#include "proto/decant.pb-c.h"

#define DC_GW_AHEAD 4 /* on their way at once */

struct dc_gw_export_piece {
    bool asked, over;        /* asked for; answered, under the lock */
    uint64_t offset, length; /* bytes, or pieces of the file        */
    Decant__V1alpha1__ReadExportResponse *got;
    struct dc_err err;
    struct dc_gw_export_reader *reader;
};

/* All but the pieces is of one thread. */
struct dc_gw_export_reader {
    struct dc_gw *gw;
    const struct dc_gw_file *file;
    const char *token;
    struct dc_gw_agent *agent;
    char id[128];           /* of the export, as the agent knows it */
    char node[256];         /* of the agent, for the log */
    bool page;              /* it links to what a directory holds */
    bool ready;             /* false: there are only pieces yet, from the first to the last */
    uint64_t total, pieces; /* total: if it is ready                                        */
    char etag[80],
        digest[80];     /* digest "": not known yet                                     */
    bool by_piece;      /* what next and end count                                      */
    uint64_t next, end; /* what is to be asked for                                      */
    unsigned turn;      /* the piece that comes next                                    */
    struct dc_gw_export_piece piece[DC_GW_AHEAD];
    struct dc_monitor monitor;
};

/* The VolumeExport "namespace/name"; *ret is a new reference. *ret_status: of HTTP, on failure. */
int dc_gw_export_get(struct dc_gw *gw, const char *export, json_t **ret, int *ret_status,
                     struct dc_err *err);
/* Why nothing of a VolumeExport can be had that has no links: *ret_status as below. Answers -1. */
int dc_gw_export_fail_unready(const json_t *object, const char *export, int *ret_status,
                              struct dc_err *err);

/*
 * Find the agent and ask it what the file is like. *ret_status: of HTTP, on failure. After a failure, too, *r has to be
 * closed. All is borrowed.
 */
int dc_gw_export_open(struct dc_gw_export_reader *r, struct dc_gw *gw,
                      const struct dc_gw_file *file, const char *token, int *ret_status,
                      struct dc_err *err);
/* From now on these bytes are read. The file is ready. */
void dc_gw_export_seek(struct dc_gw_export_reader *r, uint64_t first, uint64_t end);
/* From now on the whole file is read, of which nobody knows how long it is. */
void dc_gw_export_stream(struct dc_gw_export_reader *r);
/* The piece that is next: zeros, and data behind them. Until dc_gw_export_next(). DC_CHANGED: it is another file. */
int dc_gw_export_read(struct dc_gw_export_reader *r,
                      const Decant__V1alpha1__ReadExportResponse **ret, struct dc_err *err);
void dc_gw_export_next(struct dc_gw_export_reader *r);
void dc_gw_export_close(struct dc_gw_export_reader *r);
