// SPDX-License-Identifier: Apache-2.0
/* sink/reopen_target.h - what a fill needs of its target to go on where an earlier run has stopped. */
#pragma once
#include "sink/target.h"

/*
 * As dc_target_open_file(), but what is in the file stays. One that is not there is made: its
 * identity tells that it is another one.
 */
int dc_target_reopen_file(const char *path, uint64_t max_bytes, struct dc_target *ret,
                          struct dc_err *err);
/* Start over after all: drop what is in a file. Before a sink is opened on it. DC_DEVICE. */
int dc_target_empty(struct dc_target *t, struct dc_err *err);

#define DC_TARGET_IDENTITY 128
/*
 * Text without spaces that tells this target from another one, for a journal. A device: its
 * number and size. A file: its file system, inode and birth, so that a file of the same name, and
 * even of the same inode, made later is another one. DC_DEVICE.
 */
int dc_target_identity(const struct dc_target *t, char ret[DC_TARGET_IDENTITY],
                       struct dc_err *err);
