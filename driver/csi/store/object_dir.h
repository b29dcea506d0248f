// SPDX-License-Identifier: Apache-2.0
/*
 * csi/store/object_dir.h - stores each volume, snapshot or group as a directory that is created
 * and deleted atomically by rename.
 *
 *   DIR/ID/meta.json   metadata (csi/store/volume_record.h)
 *   DIR/ID/image       data, if any
 *   DIR/ID.new         being created; renamed to ID, or removed after a crash
 *   DIR/ID.del         being deleted; removed after a crash
 *
 * If DIR disappears, as when its disk is unmounted, the error is DC_UNAVAILABLE and never
 * DC_NOT_FOUND. Any thread may call these, but calls for one ID must not overlap
 * (csi/store/volume_lock.h).
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>

#include "csi/store/volume_record.h"
#include "decant/err.h"

struct dc_object_dir {
    const char *what;   /* Static noun for messages, such as "volume". */
    const char *prefix; /* Static ID prefix, such as "vol-". */
    char *path;         /* Used in messages and by dc_object_dir_check_present(). */
    int dir;
};

/*
 * Opens `dir`/`name`, creating it if needed. `top` is a descriptor for `dir`. `what` and
 * `prefix` are not copied.
 */
int dc_object_dir_open(struct dc_object_dir *objects, int top, const char *dir,
                       const char *name, const char *what, const char *prefix,
                       struct dc_err *err);
void dc_object_dir_close(struct dc_object_dir *objects);
/* Fails with DC_UNAVAILABLE if the directory was removed or replaced since it was opened. */
int dc_object_dir_check_present(const struct dc_object_dir *objects, struct dc_err *err);

/* Opens an object's directory, or fails with DC_NOT_FOUND. `id` may be any untrusted string. */
int dc_object_dir_find(const struct dc_object_dir *objects, const char *id, int *ret_dir,
                       struct dc_err *err);
/* Reads an object's meta.json. The caller frees `*ret`. */
int dc_object_dir_read_meta(const struct dc_object_dir *objects, const char *id, char **ret,
                            struct dc_err *err);
int dc_object_dir_set_meta(const struct dc_object_dir *objects, const char *id,
                           const char *meta, struct dc_err *err);
/* Opens an object's image with the given open(2) flags. */
int dc_object_dir_open_image(const struct dc_object_dir *objects, const char *id, int flags,
                             int *ret_fd, struct dc_err *err);

/* Creates an empty ID.new, replacing any leftover one. */
int dc_object_dir_begin(const struct dc_object_dir *objects, const char *id, int *ret_dir,
                        struct dc_err *err);
/* Creates an empty image in a directory from dc_object_dir_begin(). */
int dc_object_dir_make_image(int dir, int *ret_fd, struct dc_err *err);
/*
 * Writes meta.json and atomically renames ID.new to ID. Its other files must already be
 * durable.
 */
int dc_object_dir_commit(const struct dc_object_dir *objects, const char *id, const char *meta,
                         struct dc_err *err);
/* Removes ID.new if it exists. */
int dc_object_dir_abandon(const struct dc_object_dir *objects, const char *id,
                          struct dc_err *err);
/* Detaches an object's loop devices and deletes it. A missing object is not an error. */
int dc_object_dir_remove(const struct dc_object_dir *objects, const char *id,
                         struct dc_err *err);
/* Detaches the loop devices of an object's image. */
int dc_object_dir_detach(const struct dc_object_dir *objects, const char *id,
                         struct dc_err *err);

/* A sorted list of IDs. */
struct dc_ids {
    char (*id)[DC_VOLUME_ID];
    size_t n;
};
int dc_object_dir_list(const struct dc_object_dir *objects, struct dc_ids *ret,
                       struct dc_err *err);
void dc_ids_free(struct dc_ids *ids);
#define dc_autoids DC_AUTO(dc_ids_free)

/*
 * Removes leftover ID.new and ID.del directories, and calls each() for every object. Errors for
 * single entries are only logged.
 */
int dc_object_dir_sweep(const struct dc_object_dir *objects,
                        int (*each)(void *arg, const char *id, struct dc_err *err), void *arg,
                        struct dc_err *err);
