// SPDX-License-Identifier: Apache-2.0
/*
 * csi/stage/volume_session.h - one volume, its record and its image, while a call brings it to a place of this
 * node or takes it away. Shared by stage.c, publish.c, volume_health.c and crash_cleanup.c.
 */
#pragma once
#include "csi/store/store.h"
#include "csi/system/mount.h"
#include "decant/cleanup.h"
#include "decant/err.h"

struct dc_session {
    struct dc_store *store;
    struct dc_volume v;
    struct dc_locations locations;
    int image; /* -1: it is missing, what only dc_session_init_damaged() accepts */
};

/* Zero-initialised but for image = -1. Read the records and open the image. */
int dc_session_init(struct dc_session *session, struct dc_store *store, const char *id,
                    struct dc_err *err);
/* The same, also where the image file is missing: to look, and to take down what is left. */
int dc_session_init_damaged(struct dc_session *session, struct dc_store *store, const char *id,
                            struct dc_err *err);
void dc_session_done(struct dc_session *session);
#define dc_autosession DC_AUTO(dc_session_done)

/* Write down where the volume is. */
int dc_session_save(struct dc_session *session, struct dc_err *err);

/*
 * Whether what is mounted at a path is this volume: its device node, or its file system. Without
 * an image, any loop device at a path that is in the record is.
 */
int dc_session_is_ours(struct dc_session *session, const char *path,
                       const struct dc_path_info *info, bool *ret, struct dc_err *err);
/* Fails if something other than this volume is mounted at path. */
int dc_session_check_path(struct dc_session *session, const char *path, struct dc_err *err);
/* Unmount the volume from path. Another mount there is left alone, and an error. */
int dc_session_unmount(struct dc_session *session, const char *path, struct dc_err *err);
/* Forget targets that the volume is not at: a crash came between the record and the mount. */
int dc_session_drop_stale(struct dc_session *session, struct dc_err *err);
/* Nothing may be left of a volume that nobody uses: unstage it, take its devices down. */
int dc_session_take_down(struct dc_session *session, struct dc_err *err);
