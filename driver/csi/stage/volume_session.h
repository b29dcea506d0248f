// SPDX-License-Identifier: Apache-2.0
/*
 * csi/stage/volume_session.h - a volume's records and open image, for the duration of one node
 * operation.
 */
#pragma once
#include "csi/store/store.h"
#include "csi/system/mount.h"
#include "decant/cleanup.h"
#include "decant/err.h"

struct dc_session {
    struct dc_csi_store *store;
    struct dc_volume v;
    struct dc_locations locations;
    int image; /* -1 if the image is missing, which only dc_session_init_damaged() allows. */
};

/* Loads the volume's records and opens its image. Initialise `session` with {.image = -1}. */
int dc_session_init(struct dc_session *session, struct dc_csi_store *store, const char *id,
                    struct dc_err *err);
/* Like dc_session_init(), but tolerates a missing image. For inspection and cleanup. */
int dc_session_init_damaged(struct dc_session *session, struct dc_csi_store *store,
                            const char *id, struct dc_err *err);
void dc_session_done(struct dc_session *session);
#define dc_autosession DC_AUTO(dc_session_done)

/* Saves the volume's staging and target paths. */
int dc_session_save(struct dc_session *session, struct dc_err *err);

/*
 * Checks whether the mount at `path` is this volume's device or file system. If the image is
 * missing, any loop device at a recorded path counts.
 */
int dc_session_owns_mount(struct dc_session *session, const char *path,
                          const struct dc_path_info *info, bool *ret, struct dc_err *err);
/* Fails if something other than this volume is mounted at path. */
int dc_session_check_path(struct dc_session *session, const char *path, struct dc_err *err);
/*
 * Unmounts the volume from `path`. Fails, without unmounting, if something else is mounted
 * there.
 */
int dc_session_unmount(struct dc_session *session, const char *path, struct dc_err *err);
/* Drops recorded targets where the volume is not mounted, as happens after a crash. */
int dc_session_drop_stale_targets(struct dc_session *session, struct dc_err *err);
/* Unstages an unused volume and detaches its loop devices. */
int dc_session_unstage(struct dc_session *session, struct dc_err *err);
