// SPDX-License-Identifier: Apache-2.0
/*
 * archive/file_readback.h - verifies unpacked files by reading them back from storage. All
 * calls block.
 *
 * A hash of each written piece is recorded. When the table is full or unpacking ends,
 * everything is flushed once and the pieces are read back. The files stay open until then, so
 * later entries may replace them or change their permissions.
 */
#pragma once
#include <stddef.h>
#include <stdint.h>

#include "archive/safe_paths.h"

struct file_readback;

/* t is borrowed. Returns NULL if out of memory. */
struct file_readback *file_readback_new(struct tree *t);
void file_readback_free(struct file_readback **r); /* Usable with DC_AUTO(). *r may be NULL. */

/*
 * Each of the next functions may trigger verification, and fails with DC_DEVICE on a mismatch.
 */

/* Starts tracking the newly created file at path, which is written next. */
int file_readback_begin(struct file_readback *r, const char *path, struct dc_err *err);
/* Records data that was written to the current file. */
int file_readback_add(struct file_readback *r, const void *data, size_t len, uint64_t off,
                      struct dc_err *err);
/* Verifies all pieces that have not been verified yet. */
int file_readback_compare(struct file_readback *r, struct dc_err *err);
