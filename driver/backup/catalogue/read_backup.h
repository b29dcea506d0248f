// SPDX-License-Identifier: Apache-2.0
/* catalogue/read_backup.h - reads one backup, for read_many.c. */
#pragma once

#include "age/age.h"
#include "base/num.h"
#include "catalogue/catalogue.h"

/*
 * An index is read in pieces of this size until its block list starts. A piece covers one
 * encrypted chunk.
 */
#define DC_INDEX_PIECE ((uint64_t)DC_AGE_ENCRYPTED_CHUNK + DC_KIB)

/* Does nothing if the marker has been read. */
int dc_backup_read_marker(struct dc_catalogue *c, struct dc_backup *b, struct dc_err *err);
/* Reads all metadata of a listed backup. Call it only once. */
int dc_backup_read(struct dc_catalogue *c, struct dc_backup *b, struct dc_err *err);
