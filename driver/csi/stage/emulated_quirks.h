// SPDX-License-Identifier: Apache-2.0
/*
 * csi/stage/emulated_quirks.h - implements the test parameters that affect a volume's data.
 */
#pragma once
#include "csi/store/store.h"

/* Writes fake leftover data at the middle and end of the space after offset `from`. */
int dc_simulate_old_data(const struct dc_csi_store *store, const struct dc_volume *v,
                         uint64_t from, struct dc_err *err);

/* Whether a directory is published in place of the volume's own file system. */
bool dc_shows_shared_directory(const struct dc_csi_store *store, const struct dc_volume *v);
/*
 * Gets the path of the shared directory that is published instead of the volume, creating it if
 * needed.
 */
int dc_shared_directory(const struct dc_csi_store *store, const struct dc_volume *v, char *ret,
                        size_t size, struct dc_err *err);

/* Returns the size to report for a snapshot of the volume, or 0 to report its capacity. */
int64_t dc_simulate_snapshot_size(const struct dc_csi_store *store, const struct dc_volume *v);

/*
 * Applies the parameters `restores` and `readOnlyRestores` to a new clone or restored volume:
 * records in `v` which file metadata it will lose, and whether it is only a view of its
 * snapshot. Fails with DC_UNSUPPORTED for a restore with restores=refused.
 */
int dc_choose_restore_quirks(const struct dc_csi_store *store, struct dc_volume *v,
                             bool read_only, struct dc_err *err);
bool dc_has_pending_loss(const struct dc_volume *v);
/*
 * Removes the file metadata that the `restores` parameter says is lost, from the volume mounted
 * at `path`. Updates the volume's record so that this happens only once.
 */
int dc_simulate_lossy_restore(const struct dc_csi_store *store, struct dc_volume *v,
                              const char *path, struct dc_err *err);
