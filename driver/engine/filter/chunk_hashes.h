// SPDX-License-Identifier: Apache-2.0
/*
 * filter/chunk_hashes.h - verifies that all readers of a file get the same bytes.
 *
 * Some images are read twice: in order for their digest, and by ranges for the volume. The first
 * read of each chunk records its hash, and every later read must match it. Like the sums of a
 * journal, these hashes detect a replaced file, but not a deliberately forged collision.
 */
#pragma once
#include "decant/source.h"
#include "decant/stage.h"

struct dc_chunk_hashes;

/*
 * Chunks grow with the file, so that the hashes fit into table_bytes, or else into the size of one
 * chunk. The account, which may be NULL, is charged for the hashes and one chunk.
 */
int dc_chunk_hashes_new(uint64_t file_bytes, uint64_t table_bytes,
                        struct dc_memory_account *account, struct dc_chunk_hashes **ret,
                        struct dc_err *err);
void dc_chunk_hashes_free(struct dc_chunk_hashes *h); /* NULL is allowed */

/* Add the next span of the reader that reads the whole file in order. DC_CHANGED. */
int dc_chunk_hashes_add(struct dc_chunk_hashes *h, const struct dc_span *span,
                        struct dc_err *err);
/*
 * A stage for the reader of ranges, which widens them to whole chunks. Its pulls fail with
 * DC_CHANGED. up must seek, and h is borrowed until the stage is closed.
 */
int dc_filter_chunks_open(struct dc_stage *up, struct dc_chunk_hashes *h, struct dc_stage **ret,
                          struct dc_err *err);
