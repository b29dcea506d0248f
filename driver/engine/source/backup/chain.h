// SPDX-License-Identifier: Apache-2.0
/*
 * source/backup/chain.h - gives access to the index of a source from dc_source_chain_open().
 * After that, the source can seek to any range of whole blocks, if it has `starts_block`.
 */
#pragma once
#include "chain/index.h"
#include "source/source.h"

/*
 * Reads and verifies the index without requesting a block. Call it before the first pull, until
 * it returns DC_PULL_END. The source owns *ret, which is NULL if it is not a chain.
 */
enum dc_pull dc_source_chain_load_index(struct dc_source *src,
                                        const struct dc_chain_index **ret, struct dc_err *err);
/*
 * Returns the malloc'ed URL or path from which an object of the index is read, with its version
 * if one is selected. All indexes that reference the object give the same result.
 */
char *dc_source_chain_locate_object(const struct dc_source *src, unsigned object,
                                    struct dc_err *err);
/*
 * Removes the unwanted blocks from the loaded index, so that the source delivers only the
 * others. Call it before the first pull. `info.served_bytes` still counts all blocks.
 */
void dc_source_chain_keep_blocks(struct dc_source *src, const bool *is_wanted);
