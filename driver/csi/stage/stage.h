// SPDX-License-Identifier: Apache-2.0
/*
 * csi/stage/stage.h - what the node service does, without its messages.
 *
 *   stage     record, attach the loop device, [make the file system], [mount]
 *   publish   record, bind mount the device node or the staged directory
 *   unpublish unmount, remove the target, forget
 *   unstage   [unmount], detach the loop device, forget
 *
 * Each brings the world to where it should be, from wherever a crash left it, and so can be
 * repeated. The caller holds the volume (csi/store/volume_lock.h).
 *
 * Errors: DC_NOT_FOUND no such volume; DC_EXISTS at that path, but with other arguments;
 * DC_PRECONDITION wrong order, or in use elsewhere.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "csi/request.h"
#include "csi/store/store.h"
#include "decant/err.h"
#include "proto/csi.pb-c.h"

struct dc_stage_request {
    const char *path; /* staging_target_path */
    const struct dc_cap *cap;
    bool readonly;          /* attached for reading only: nothing is ever written  */
    bool no_recovery;       /* mounted read-only, and the journal is not replayed */
    const char *default_fs; /* made on an empty volume when cap does not say which */
};
int dc_stage_volume(struct dc_store *store, const char *id, const struct dc_stage_request *want,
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
                        const char *target, const struct dc_stage_request *want, bool readonly,
                        struct dc_err *err);
int dc_unpublish_unstaged(struct dc_store *store, const char *private, const char *id,
                          const char *target, struct dc_err *err);

/* 0 when the volume may be deleted; DC_PRECONDITION, saying where it is in use. */
int dc_check_unused(struct dc_store *store, const char *id, struct dc_err *err);

/* --- expand.c: volumes that grow while they are used --- */

/*
 *   controller  image longer, then the record: a crash between them leaves zeros that nobody
 *               sees, which the start-up sweep cuts off again (csi/crash_cleanup.c)
 *   node        loop devices as large as the image, then the file system if it is mounted
 *
 * Each can be repeated from wherever a crash left it. The caller holds the volume (csi/store/volume_lock.h).
 */

/*
 * Grow the volume to range. *ret_capacity is what it has then. DC_NO_SPACE for a size that it
 * cannot have, DC_EXHAUSTED on a full disk.
 */
int dc_expand_image(struct dc_store *store, const char *id, const Csi__V1__CapacityRange *range,
                    uint64_t *ret_capacity, struct dc_err *err);

/*
 * Make what is at path, where the volume is staged or published, as large as the volume.
 * DC_NOT_FOUND when it is not there; DC_NO_SPACE when range (NULL: any) is more than it has.
 */
int dc_expand_at_path(struct dc_store *store, const char *id, const char *path,
                      const Csi__V1__CapacityRange *range, uint64_t *ret_capacity,
                      struct dc_err *err);

/* Cut off what an image has behind `size` bytes, if nothing was ever written there. */
int dc_expand_undo(int image, uint64_t size, struct dc_err *err);

/* --- volume_health.c: the room in a volume, and what is wrong with it. Changes nothing --- */

/* CSI spec v1.12.0, "VolumeCondition", "NodeGetVolumeStats". */

#define DC_CONDITION_TEXT 384

struct dc_condition {
    bool abnormal;
    char text[DC_CONDITION_TEXT]; /* what is wrong and what to do; never empty */
};

/*
 * An image that is missing or cut short, a loop device or mount that is gone below a user, a file
 * system that the kernel has stopped. What a call does meanwhile may be seen half done.
 */
int dc_volume_health(struct dc_store *store, const char *id, struct dc_condition *ret,
                     struct dc_err *err);

/* Room in a volume. Inodes are 0 for a block volume. */
struct dc_usage {
    bool known; /* false: the condition says why */
    bool block;
    uint64_t total, available, used; /* bytes */
    uint64_t inodes, inodes_available, inodes_used;
};
/* DC_NOT_FOUND when the volume is neither staged nor published at path. */
int dc_volume_usage(struct dc_store *store, const char *id, const char *path,
                    struct dc_usage *ret, struct dc_condition *ret_condition,
                    struct dc_err *err);

/* --- crash_cleanup.c: what a crash left on this node, when the driver starts --- */

/*
 * Before the first call, behind dc_store_open()'s own sweep: undo expansions that were cut in two,
 * take down what nobody uses below private (csi/stage/stage.h, dc_publish_unstaged). A volume that
 * cannot be swept is logged and left for its next call.
 */
int dc_clean_after_crash(struct dc_store *store, const char *private, struct dc_err *err);
