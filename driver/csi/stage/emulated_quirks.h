// SPDX-License-Identifier: Apache-2.0
/*
 * csi/stage/emulated_quirks.h - implements the test parameters oldData, directory and restores.
 */
#pragma once
#include "csi/store/store.h"

/* Writes fake leftover data at the middle and end of the space after offset `from`. */
int dc_simulate_old_data(const struct dc_store *store, const struct dc_volume *v, uint64_t from,
                         struct dc_err *err);

/*
 * Gets the path of the shared directory that is published instead of the volume, creating it if
 * needed.
 */
int dc_shared_directory(const struct dc_store *store, const struct dc_volume *v, char *ret,
                        size_t size, struct dc_err *err);

/*
 * Strips ACLs and extended attributes from the files at `path`, once, if the volume was
 * restored with restores=lossy.
 */
int dc_simulate_lossy_restore(const struct dc_store *store, struct dc_volume *v,
                              const char *path, struct dc_err *err);
