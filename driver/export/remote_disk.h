// SPDX-License-Identifier: Apache-2.0
/*
 * export/remote_disk.h - reads a disk or tree through a channel (see volume_call.h). Use it
 * through export/disk.h. All functions but the first two are thread-safe.
 */
#pragma once
#include "export/tree_reader.h"
#include "export/volume_call.h"

struct dc_remote_disk;

/* The channel must outlive *ret. */
int dc_remote_disk_open(struct dc_volume_channel *channel, struct dc_volume_info *ret_info,
                        struct dc_remote_disk **ret, struct dc_err *err);
void dc_remote_disk_close(struct dc_remote_disk *d); /* Accepts NULL. */

/* Returns a borrowed reader that supports only cut() and read_file(). */
struct dc_tree_reader *dc_remote_disk_get_tree(struct dc_remote_disk *d);
struct dc_volume_channel *dc_remote_disk_get_channel(struct dc_remote_disk *d);

int dc_remote_disk_read(struct dc_remote_disk *d, uint64_t off, void *to, size_t len,
                        struct dc_err *err);
/* Reads only this range, which has at most DC_VOLUME_CALL_MAX bytes. */
int dc_remote_disk_read_isolated(struct dc_remote_disk *d, uint64_t off, void *to, size_t len,
                                 struct dc_err *err);
/* Returns how many zeros earlier reads have found at off. Does not block. */
uint64_t dc_remote_disk_count_zeros(struct dc_remote_disk *d, uint64_t off);
int dc_remote_disk_check(struct dc_remote_disk *d, struct dc_err *err);
