// SPDX-License-Identifier: Apache-2.0
/*
 * archive/safe_paths.h - creates files, directories and links strictly below one root
 * directory.
 *
 * All paths come from entry_path_clean(), so they are relative and have no "..". Symlinks and
 * mount points are never traversed, even if the tree changes concurrently. openat2(2) enforces
 * this. If it is unavailable, or directories must be created, each component is opened with
 * O_NOFOLLOW.
 *
 * Functions fail with DC_BAD_INPUT if a path leads through a non-directory or would replace a
 * directory. Other errors include DC_NO_SPACE, DC_TARGET_DENIED, DC_NO_MEMORY and DC_DEVICE.
 *
 * Normally one syncfs(2) makes the tree durable. Where that does not reach the storage, as on
 * SMB and FUSE, each file is flushed on close, and each directory when the work moves on.
 */
#pragma once
#include <limits.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "decant/err.h"

struct tree {
    int root;
    dev_t dev;
    bool no_openat2;     /* The kernel or a seccomp filter rejects openat2(2). */
    bool crosses_mounts; /* Allow crossing mount points. Only for read-only use. */
    int cached_dir;      /* O_PATH descriptor of the last directory used, or -1. */
    char cached_path[PATH_MAX];
    bool flushes_each; /* syncfs(2) is unreliable here, so flush each file and directory. */
    bool cached_dir_is_dirty; /* The cached directory has unflushed changes. */
    uint64_t dirs_made;
    bool keeps_entries; /* Fail with tree_fail_duplicate() instead of replacing an entry. */
    /* Identifies the archive that is being unpacked, which no entry may replace. Or 0. */
    dev_t source_dev;
    ino_t source_ino;
};

/* Map an errno to an error kind, for a target tree and for a source tree respectively. */
enum dc_err_kind tree_target_error_kind(int sys);
enum dc_err_kind tree_source_error_kind(int sys);
/* Reports why a path could not be resolved. Returns -1. */
int tree_fail_lookup(int sys, struct dc_err *err);
/* Converts DC_TARGET_DENIED to DC_DENIED, for a tree that is being read. Returns -1. */
int tree_convert_to_source_error(struct dc_err *err);
/*
 * Sets DC_PROBLEM_UNREADABLE on an error from reading local files, if its kind could also come
 * from a server. Returns -1.
 */
int tree_mark_read_error(struct dc_err *err);
/*
 * If a write ran out of space although dir's file system has room, the backing storage is full,
 * so this makes the error retryable. Call it before deleting anything.
 */
void tree_detect_full_backend(int dir, struct dc_err *err);

int tree_open(const char *directory, struct tree *ret, struct dc_err *err);
/* Opens the subdirectory `name` of dir, which must not be a symlink. */
int tree_open_below(int dir, const char *name, struct tree *ret, struct dc_err *err);
void tree_close(struct tree *t);

/*
 * Returns the parent directory and file name for `path`, creating missing directories. The
 * O_PATH descriptor is borrowed until the next call.
 */
int tree_make_parent(struct tree *t, const char *path, int *ret_dir, const char **ret_name,
                     struct dc_err *err);

/* Like tree_make_parent(), but creates nothing. "" yields the name "." in the root. */
int tree_find_parent(struct tree *t, const char *path, int *ret_dir, const char **ret_name,
                     struct dc_err *err);

/*
 * These replace any existing entry except a directory. New files and nodes start with mode
 * 0600.
 */
int tree_make_file(struct tree *t, const char *path, int *ret_fd, struct dc_err *err);
int tree_make_symlink(struct tree *t, const char *path, const char *target, struct dc_err *err);
int tree_make_node(struct tree *t, const char *path, mode_t type, dev_t dev,
                   struct dc_err *err);
/* Opens an existing regular file for writing, and sets its mode to 0600. */
int tree_reopen_file(struct tree *t, const char *path, int *ret_fd, struct dc_err *err);
/* Gives the owner of an existing directory all permissions. Fails if there is none at path. */
int tree_unlock_dir(struct tree *t, const char *path, struct dc_err *err);
/* Like fchmodat(2), for an entry that is not a symlink. Also works in the sandbox. */
int tree_set_mode(int dir, const char *name, mode_t mode);
/* Creates a hard link to `to`, which is also relative to the root. */
int tree_make_link(struct tree *t, const char *path, const char *to, struct dc_err *err);
/* Creates a directory, keeping an existing one. "" is the root. */
int tree_make_dir(struct tree *t, const char *path, struct dc_err *err);
/* Opens a directory for reading or for changing its metadata. */
int tree_open_dir(struct tree *t, const char *path, int *ret_fd, struct dc_err *err);
/*
 * Like tree_open_dir(), for a tree that several threads read. Cleans `path` first, and reports
 * errors as those of a source.
 */
int tree_open_source_dir(const struct tree *t, const char *path, int *ret_fd,
                         struct dc_err *err);

/* Flushes a finished file or directory, unless a later syncfs(2) will cover it. */
int tree_flush_entry(const struct tree *t, int fd, struct dc_err *err);
/* Like tree_flush_entry(), for a directory descriptor that may be O_PATH. */
int tree_flush_directory(const struct tree *t, int dir, struct dc_err *err);
/*
 * Flushes the directory last returned by tree_make_parent(), unless a later syncfs(2) will
 * cover it.
 */
int tree_flush_cached_dir(struct tree *t, struct dc_err *err);
/*
 * Flushes and closes a file. Checks close(2), where NFS and FUSE report delayed write errors.
 */
int tree_close_file(const struct tree *t, int *fd, struct dc_err *err);

/*
 * Returns whether a chown(2) errno means that the storage does not allow this change of owner.
 */
bool tree_refuses_owner(int sys);
/* Reports that setting the owner requested by the user failed. Returns -1. */
int tree_fail_owner(int sys, uid_t uid, gid_t gid, struct dc_err *err);

/* Reports that a backup contains a path twice. Returns -1. */
int tree_fail_duplicate(struct dc_err *err);

/*
 * Deletes everything below root, which nothing else may be using. `kept` is a NULL-terminated
 * list of top-level names to preserve, or NULL.
 */
int tree_clear(int root, const char *const *kept, struct dc_err *err);
