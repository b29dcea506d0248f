// SPDX-License-Identifier: Apache-2.0
/*
 * source/backup/chain.h - gives access to the index of a source from dc_source_chain_open().
 * Once that is read, the source can seek to any range of whole blocks, if it has `starts_block`.
 */
#pragma once
#include "chain/index.h"
#include "source/source.h"

/*
 * Reads the index without requesting any block, and then returns DC_PULL_END. *ret belongs to
 * the source.
 */
enum dc_pull dc_source_chain_load_index(struct dc_source *src,
                                        const struct dc_chain_index **ret, struct dc_err *err);
