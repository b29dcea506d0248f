// SPDX-License-Identifier: Apache-2.0
/*
 * backups/salvage.h - the tar of a damaged volume, as runs of blocks that are intact.
 *
 * Each block is compared with the index, or authenticated, before any byte of it is used. How
 * much a bad block held is not recorded, so behind one the next header of a file is searched.
 */
#pragma once

#include "chain/index.h"
#include "cli/backups/volume.h"

#define BACKUPS_TAR_RECORD 512

struct backups_salvage {
    struct dc_stage blocks; /* first member: those of the run, still compressed */
    struct backups_store *store;
    struct dc_store_folder folder;
    struct dc_chain_index index;
    size_t next, lost; /* blocks */
    struct dc_buf block;
    size_t used;  /* of that */
    uint64_t off; /* in the run */
    bool has_ended;

    struct backups_volume run; /* unpacks it */
    const char *data;
    size_t len;
    char record[BACKUPS_TAR_RECORD];
    bool has_header; /* in record, and not handed out yet */
};

/* *ret stays where it is, and is closed whatever comes of it. */
int backups_salvage_open(struct backups_store *store, const struct dc_backup *b,
                         const char *volume, struct backups_salvage *ret, struct dc_err *err);
void backups_salvage_close(struct backups_salvage *s);

enum backups_header { BACKUPS_NO_HEADER, BACKUPS_IN_SAME_RUN, BACKUPS_IN_NEW_RUN };

/* Goes on to the next header of a tar. */
int backups_salvage_seek(struct backups_salvage *s, enum backups_header *ret,
                         struct dc_err *err);
/* As struct unpack_input has it: from that header to the end of its run. */
int backups_salvage_read(void *arg, const char **ret, size_t *ret_len, struct dc_err *err);
