// SPDX-License-Identifier: Apache-2.0
/* csi/stage/habits.h - what the parameters oldData, directory and restores do to a volume. */
#pragma once
#include "csi/store/store.h"

/* Put bytes into the middle and at the end of the new space that starts at `from`. */
int dc_leave_old_data(const struct dc_store *store, const struct dc_volume *v, uint64_t from,
                      struct dc_err *err);

/* The directory that is published in place of the volume, which is created if need be. */
int dc_shared_directory(const struct dc_store *store, const struct dc_volume *v, char *ret,
                        size_t size, struct dc_err *err);

/* Take ACLs and attributes off the files of a lossy restore that is mounted at path, once. */
int dc_lose_metadata(const struct dc_store *store, struct dc_volume *v, const char *path,
                     struct dc_err *err);
