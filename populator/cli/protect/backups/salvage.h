// SPDX-License-Identifier: Apache-2.0
/*
 * cli/protect/backups/salvage.h - reads the intact parts of a damaged volume's tar archive.
 *
 * A run is a sequence of intact blocks. Each block is checked against the index, or
 * authenticated, before it is used. The uncompressed size of a damaged block is not recorded,
 * so the reader scans for the next tar header after it.
 */
#pragma once

#include "chain/index.h"
#include "cli/protect/backups/volume_reader.h"

#define BACKUPS_TAR_RECORD 512

struct backups_salvage {
    /* Supplies the compressed blocks of the current run. Must be the first member. */
    struct dc_stage blocks;
    struct backups_store *store;
    struct dc_store_prefix prefix;
    struct dc_chain_index index;
    size_t next, lost; /* Index of the next block, and number of damaged blocks so far. */
    /* For each object, the stored bytes from `at` that its last request has returned. */
    struct backups_salvage_range {
        uint64_t at;
        struct dc_buf bytes;
        /* A request has failed: the object is missing, or may be truncated. */
        enum { BACKUPS_OBJECT_READABLE, BACKUPS_OBJECT_SHORT, BACKUPS_OBJECT_MISSING } state;
    } ranges[DC_CHAIN_OBJECTS_MAX];
    struct dc_buf block;
    size_t used;  /* Bytes of `block` already consumed. */
    uint64_t off; /* Offset within the current run of intact blocks. */
    bool has_ended;

    struct backups_volume run; /* Decompresses the current run of intact blocks. */
    const char *data;
    size_t len;
    char record[BACKUPS_TAR_RECORD];
    bool has_header; /* `record` holds a tar header that has not been returned yet. */
};

/* Read the volume's index. *ret must not be moved, and must be closed even after a failure. */
int backups_salvage_open(struct backups_store *store, const struct dc_backup *b,
                         const char *volume, struct backups_salvage *ret, struct dc_err *err);
void backups_salvage_close(struct backups_salvage *s);

enum backups_header { BACKUPS_NO_HEADER, BACKUPS_IN_SAME_RUN, BACKUPS_IN_NEW_RUN };

/* Advance to the next tar header, skipping damaged blocks. */
int backups_salvage_seek(struct backups_salvage *s, enum backups_header *ret,
                         struct dc_err *err);
/*
 * Read callback for struct unpack_input. Returns the data from the header that
 * backups_salvage_seek() found up to the next damaged block.
 */
int backups_salvage_read(void *arg, const char **ret, size_t *ret_len, struct dc_err *err);
