// SPDX-License-Identifier: Apache-2.0
/*
 * push/changed_blocks.h - the blocks of a compressed disk that a chain does not have, as a file.
 *
 * A block is one piece of the compressed disk, or several where the index would be too long. It is unchanged if it has the checksum
 * that the index has for the same place. The index is corrected meanwhile, and at the end describes this disk.
 */
#pragma once
#include "chain/index.h"
#include "push/disk_file.h"

struct dc_changed_blocks {
    struct dc_disk_file *file;
    struct dc_chain_index *index; /* its last object is this file */
    uint64_t pieces, block_pieces;
    size_t block;       /* that is read                              */
    uint64_t next, end; /* of its pieces, those that are still to be handed out */
    struct dc_digest *of_block, *of_disk, *trial;
    _Atomic uint64_t disk_done; /* bytes of the disk that were read; for any thread */
    uint64_t unchanged;         /* bytes of the compressed disk that were left out  */
};

/* file has a packed format. Both are borrowed. */
int dc_changed_blocks_init(struct dc_changed_blocks *c, struct dc_disk_file *file,
                           struct dc_chain_index *index, struct dc_err *err);
void dc_changed_blocks_done(struct dc_changed_blocks *c); /* a zeroed one is allowed */

/* As struct dc_part_file has them; arg: a struct dc_changed_blocks. */
int dc_changed_blocks_read(void *arg, const struct dc_export_watch *watch, void *to, size_t cap,
                           size_t *ret, struct dc_err *err);
uint64_t dc_changed_blocks_disk(const void *arg);

/* After the end: the checksum of the whole compressed disk. */
int dc_changed_blocks_digest(const struct dc_changed_blocks *c, char ret[DC_DIGEST_TEXT],
                             struct dc_err *err);
