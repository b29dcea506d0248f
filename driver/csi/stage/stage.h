// SPDX-License-Identifier: Apache-2.0
/*
 * csi/stage/stage.h - the operations behind the node service.
 *
 *   stage      record, attach the loop device, [format], [mount]
 *   publish    record, bind mount the device node or the staging directory
 *   unpublish  unmount, remove the target, update the record
 *   unstage    [unmount], detach the loop device, update the record
 *
 * Each is idempotent and recovers from a crash at any step. The caller holds the volume lock
 * (csi/store/volume_lock.h).
 *
 * Errors:
 *   DC_NOT_FOUND     the volume does not exist
 *   DC_EXISTS        it is already at that path with different arguments
 *   DC_PRECONDITION  the calls are out of order, or it is in use elsewhere
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "csi/request.h"
#include "csi/store/store.h"
#include "decant/err.h"
#include "proto/csi.pb-c.h"

struct dc_stage_request {
    const char *path; /* The request's staging_target_path. */
    const struct dc_cap *cap;
    bool readonly;    /* The volume is attached read-only. */
    bool no_recovery; /* Mount read-only, without replaying the journal. */
    /* Used to format an empty volume if `cap` has no file system type. */
    const char *default_fs;
};
int dc_stage_volume(struct dc_csi_store *store, const char *id,
                    const struct dc_stage_request *want, struct dc_err *err);
int dc_unstage_volume(struct dc_csi_store *store, const char *id, const char *path,
                      struct dc_err *err);

int dc_publish_volume(struct dc_csi_store *store, const char *id, const char *staging,
                      const char *target, const struct dc_cap *cap, bool readonly,
                      struct dc_err *err);
int dc_unpublish_volume(struct dc_csi_store *store, const char *id, const char *target,
                        struct dc_err *err);

/*
 * Variants for a driver without STAGE_UNSTAGE_VOLUME. The first target stages the volume at
 * `private`/ID, and the last one unstages it. dc_unpublish_unstaged() also handles normally
 * staged volumes.
 */
int dc_publish_unstaged(struct dc_csi_store *store, const char *private, const char *id,
                        const char *target, const struct dc_stage_request *want, bool readonly,
                        struct dc_err *err);
int dc_unpublish_unstaged(struct dc_csi_store *store, const char *private, const char *id,
                          const char *target, struct dc_err *err);

/* Fails with DC_PRECONDITION if the volume is staged or published. */
int dc_check_unused(struct dc_csi_store *store, const char *id, struct dc_err *err);

/* --- expand.c: online volume expansion --- */

/*
 * The controller extends the image and then updates the record. After a crash in between,
 * crash_cleanup.c truncates the unused space. The node resizes the loop devices and then any
 * mounted file system.
 *
 * Both steps are idempotent. The caller holds the volume lock (csi/store/volume_lock.h).
 */

/*
 * Grows the image to satisfy `range`, and returns its new capacity. Fails with DC_NO_SPACE for
 * an impossible size, or DC_EXHAUSTED if the disk is full.
 */
int dc_expand_image(struct dc_csi_store *store, const char *id,
                    const Csi__V1__CapacityRange *range, uint64_t *ret_capacity,
                    struct dc_err *err);

/*
 * Grows the device and file system at a staging or target path to the volume's size. Fails with
 * DC_NOT_FOUND if the volume is not there, or DC_NO_SPACE if its size is outside the optional
 * `range`.
 */
int dc_expand_at_path(struct dc_csi_store *store, const char *id, const char *path,
                      const Csi__V1__CapacityRange *range, uint64_t *ret_capacity,
                      struct dc_err *err);

/* Truncates the image to `size`. Fails if there is data beyond that. */
int dc_expand_undo(int image, uint64_t size, struct dc_err *err);

/* --- volume_health.c: read-only usage and health checks --- */

/* See CSI spec v1.12.0, "VolumeCondition" and "NodeGetVolumeStats". */

#define DC_CONDITION_TEXT 384

struct dc_condition {
    bool abnormal;
    char text[DC_CONDITION_TEXT]; /* The condition and any remedy. Never empty. */
};

/*
 * Detects a missing or truncated image, a lost loop device or mount, and file system errors. It
 * may observe the intermediate state of a concurrent call.
 */
int dc_volume_health(struct dc_csi_store *store, const char *id, struct dc_condition *ret,
                     struct dc_err *err);

/* Space and inode usage. The inode counts are 0 for a Block volume. */
struct dc_usage {
    bool known; /* If false, the volume condition explains why. */
    bool block;
    uint64_t total, available, used; /* In bytes. */
    uint64_t inodes, inodes_available, inodes_used;
};
/*
 * Gets usage and condition. Fails with DC_NOT_FOUND unless the volume is staged or published at
 * `path`.
 */
int dc_volume_usage(struct dc_csi_store *store, const char *id, const char *path,
                    struct dc_usage *ret, struct dc_condition *ret_condition,
                    struct dc_err *err);

/* --- crash_cleanup.c: cleanup at startup --- */

/*
 * Reverts interrupted expansions, and unstages unused volumes under `private` (see
 * dc_publish_unstaged()). Call after dc_store_open() and before serving. Errors for single
 * volumes are only logged.
 */
int dc_clean_after_crash(struct dc_csi_store *store, const char *private, struct dc_err *err);
