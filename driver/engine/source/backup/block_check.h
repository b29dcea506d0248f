// SPDX-License-Identifier: Apache-2.0
/*
 * source/backup/block_check.h - turns the stored runs of a backup chain into verified blocks.
 *
 * Plain blocks are compared with their checksums, and the last byte of a block is delivered
 * only if it matches. Encrypted ones are authenticated by decrypting them. Like a decoder, the
 * stage works in its own thread if it may keep buffers.
 */
#pragma once
#include "source/backup/runs.h"

/* Opens the stage above a reader (backup/readers.h) that began at the same cursor. */
int chain_block_check_open(const struct chain_access *access, struct chain_cursor from,
                           struct dc_stage *reader, struct dc_stage **ret, struct dc_err *err);
