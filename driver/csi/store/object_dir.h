// SPDX-License-Identifier: Apache-2.0
/*
 * csi/store/object_dir.h - things on disk that come and go by one rename: a directory each.
 *
 *   DIR/ID/meta.json   what it is (csi/store/volume_record.h)
 *   DIR/ID/image       its bytes, where it has any
 *   DIR/ID.new         being made: becomes ID by one rename, or is swept away
 *   DIR/ID.del         being deleted: was ID until one rename, and is swept away
 *
 * A directory that vanished below a running driver (an unmounted disk) is reported as such
 * (DC_UNAVAILABLE), and never as "there is no such thing". Any thread; calls for one id must not
 * overlap (csi/store/volume_lock.h).
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>

#include "csi/store/volume_record.h"
#include "decant/err.h"

struct dc_object_dir {
    const char *what;   /* "volume", for people; static */
    const char *prefix; /* of their ids, "vol-"; static */
    char *path;         /* for people and dc_object_dir_alive() */
    int dir;
};

/* Open DIR/name, made when it is missing; top is DIR's descriptor. what and prefix are kept. */
int dc_object_dir_open(struct dc_object_dir *objects, int top, const char *dir,
                       const char *name, const char *what, const char *prefix,
                       struct dc_err *err);
void dc_object_dir_close(struct dc_object_dir *objects);
/* 0 while the directory that was opened is still there. */
int dc_object_dir_alive(const struct dc_object_dir *objects, struct dc_err *err);

/* Its directory, or DC_NOT_FOUND. Any text is a possible id. */
int dc_object_dir_find(const struct dc_object_dir *objects, const char *id, int *ret_dir,
                       struct dc_err *err);
/* Its meta.json, from malloc. */
int dc_object_dir_meta(const struct dc_object_dir *objects, const char *id, char **ret,
                       struct dc_err *err);
int dc_object_dir_set_meta(const struct dc_object_dir *objects, const char *id,
                           const char *meta, struct dc_err *err);
/* Open its image; flags are open(2)'s. */
int dc_object_dir_image(const struct dc_object_dir *objects, const char *id, int flags,
                        int *ret_fd, struct dc_err *err);

/* Make ID.new, empty; a crash's leavings go. */
int dc_object_dir_begin(const struct dc_object_dir *objects, const char *id, int *ret_dir,
                        struct dc_err *err);
/* Make an empty image in a directory of dc_object_dir_begin(). */
int dc_object_dir_make_image(int dir, int *ret_fd, struct dc_err *err);
/* ID.new, whose other files are durable, becomes ID. All or nothing. */
int dc_object_dir_commit(const struct dc_object_dir *objects, const char *id, const char *meta,
                         struct dc_err *err);
/* ID.new goes; none there is fine. */
int dc_object_dir_abandon(const struct dc_object_dir *objects, const char *id,
                          struct dc_err *err);
/* ID goes, the loop devices of its image first; none there is fine. */
int dc_object_dir_remove(const struct dc_object_dir *objects, const char *id,
                         struct dc_err *err);
/* Loop devices of ID's image go. */
int dc_object_dir_detach(const struct dc_object_dir *objects, const char *id,
                         struct dc_err *err);

/* Ids, sorted. */
struct dc_ids {
    char (*id)[DC_VOLUME_ID];
    size_t n;
};
int dc_object_dir_list(const struct dc_object_dir *objects, struct dc_ids *ret,
                       struct dc_err *err);
void dc_ids_free(struct dc_ids *ids);
#define dc_autoids DC_AUTO(dc_ids_free)

/*
 * Erase what a crash left, then call each() for every id; what fails is logged, so that one bad
 * entry does not keep the others.
 */
int dc_object_dir_sweep(const struct dc_object_dir *objects,
                        int (*each)(void *arg, const char *id, struct dc_err *err), void *arg,
                        struct dc_err *err);
