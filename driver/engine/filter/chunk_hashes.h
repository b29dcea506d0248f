// SPDX-License-Identifier: Apache-2.0
/*
 * filter/chunk_hashes.h - verifies that all readers of a file get the same bytes.
 *
 * Some images are read twice: in order for their digest, and by ranges for the volume. The
 * first read of each chunk records its hash, and every later read must match it. Like the sums
 * of a journal, these hashes detect a replaced file, but not a deliberately forged collision.
 */
#pragma once
#include "decant/source.h"
#include "decant/stage.h"

struct dc_chunk_hashes;

/*
 * Creates the hash table. The chunk size doubles until the hashes fit in `table_bytes` or in
 * one chunk, whichever is larger. `account`, which may be NULL, is charged for the hashes and
 * one chunk.
 */
int dc_chunk_hashes_new(uint64_t file_bytes, uint64_t table_bytes,
                        struct dc_memory_account *account, struct dc_chunk_hashes **ret,
                        struct dc_err *err);
void dc_chunk_hashes_free(struct dc_chunk_hashes *h); /* Accepts NULL. */

/* Hashes the next span from the sequential reader. Fails with DC_CHANGED on a mismatch. */
int dc_chunk_hashes_add(struct dc_chunk_hashes *h, const struct dc_span *span,
                        struct dc_err *err);
/*
 * Opens a stage for the random-access reader that reads and verifies whole chunks. Pulls fail
 * with DC_CHANGED on a mismatch. `up` must be seekable, and `h` must outlive the stage.
 */
int dc_filter_chunks_open(struct dc_stage *up, struct dc_chunk_hashes *h, struct dc_stage **ret,
                          struct dc_err *err);
