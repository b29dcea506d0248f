// SPDX-License-Identifier: Apache-2.0
/*
 * csi/stage.h - stage (stage.c) and publish (publish.c, publish_unstaged.c): what the node service does, without its messages.
 *
 *   stage     record, attach the loop device, [make the file system], [mount]
 *   publish   record, bind mount the device node or the staged directory
 *   unpublish unmount, remove the target, forget
 *   unstage   [unmount], detach the loop device, forget
 *
 * Each brings the world to where it should be, from wherever a crash left it, and so can be
 * repeated. The caller holds the volume (csi/volume_lock.h).
 *
 * Errors: DC_NOT_FOUND no such volume; DC_EXISTS at that path, but with other arguments;
 * DC_PRECONDITION wrong order, or in use elsewhere.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "csi/capability.h"
#include "csi/store.h"
#include "decant/err.h"

struct dc_stage_want {
    const char *path; /* staging_target_path */
    const struct dc_cap *cap;
    bool readonly;          /* attached for reading only: nothing is ever written  */
    bool no_recovery;       /* mounted read-only, and the journal is not replayed */
    const char *default_fs; /* made on an empty volume when cap does not say which */
};
int dc_stage_volume(struct dc_store *store, const char *id, const struct dc_stage_want *want,
                    struct dc_err *err);
int dc_unstage_volume(struct dc_store *store, const char *id, const char *path,
                      struct dc_err *err);

int dc_publish_volume(struct dc_store *store, const char *id, const char *staging,
                      const char *target, const struct dc_cap *cap, bool readonly,
                      struct dc_err *err);
int dc_unpublish_volume(struct dc_store *store, const char *id, const char *target,
                        struct dc_err *err);

/*
 * For a driver without STAGE_UNSTAGE_VOLUME: the first target brings a staging path of our own
 * with it, private/ID, and the last one takes it away. unpublish also serves volumes that were
 * staged by their caller.
 */
int dc_publish_unstaged(struct dc_store *store, const char *private, const char *id,
                        const char *target, const struct dc_stage_want *want, bool readonly,
                        struct dc_err *err);
int dc_unpublish_unstaged(struct dc_store *store, const char *private, const char *id,
                          const char *target, struct dc_err *err);

/* 0 when the volume may be deleted; DC_PRECONDITION, saying where it is in use. */
int dc_place_unused(struct dc_store *store, const char *id, struct dc_err *err);
