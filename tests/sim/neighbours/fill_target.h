// SPDX-License-Identifier: Apache-2.0
/*
 * sim/neighbours/fill_target.h - what a simulated agent or worker does to volumes, after
 * driver/node/fill/work_directory.c and run_fill.c.
 */
#pragma once
#include "sim/sim.h"

/*
 * Returns the handle of the volume that the pod really opens when a request specifies
 * `requested`. A worker has only what its pod mounts, which may be a clone of that volume.
 * excluded is a handle that cannot be meant, or NULL.
 */
const char *sim_open_volume(const json_t *pod, const char *requested, const char *excluded);

/*
 * Fails if the volume is gone, or if it is a file system that has files but not this fill's
 * work directory. A Block device is accepted whatever it contains.
 */
int sim_inspect_target(const char *handle, bool block, const char *fill_id, struct dc_err *err);

/* Removes the work directory after a success, and also the files after a permanent error. */
void sim_close_target(const char *handle, const char *fill_id, const struct dc_err *outcome);

/* As in sink/added_space.h. The StorageClass parameter oldData puts data in the added space. */
bool sim_can_zero_added_space(const char *handle, uint64_t source_bytes, bool is_size_certain);
