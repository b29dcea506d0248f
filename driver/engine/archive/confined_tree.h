// SPDX-License-Identifier: Apache-2.0
/*
 * archive/confined_tree.h - make files, directories and links below one directory, and nowhere else.
 *
 * Every path is of entry_path_clean(): relative, without "..". No link on its way is ever followed and
 * no other file system entered, whatever anybody changes meanwhile: openat2(2) refuses that in
 * the kernel; where it is missing, and where directories are to be made, each component is
 * opened on its own with O_NOFOLLOW.
 *
 * Failures: BAD_INPUT when something else than a directory is in the way, or a directory is;
 * NO_SPACE, TARGET_DENIED, NO_MEMORY, DEVICE.
 *
 * One syncfs(2) makes a tree durable. Where that does not reach the storage, as with SMB and
 * FUSE, each file is flushed as it is closed, and each directory once the work has left it.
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
    bool no_openat2; /* the kernel or a seccomp filter does not know it           */
    bool crosses;    /* set by an owner that only reads: other file systems are entered */
    int held;        /* the directory that was last used, O_PATH; -1: none        */
    char held_path[PATH_MAX];
    bool flushes_each;     /* file and directory, for want of syncfs(2) */
    bool held_has_changed; /* since it was last flushed */
    uint64_t dirs_made;
};

/*
 * What an errno of a file operation means for an entry of the target, and for one that is read.
 */
enum dc_err_kind tree_kind(int sys);
enum dc_err_kind tree_source_kind(int sys);
/* For the failures of the functions below, in a tree that is read. Returns -1. */
int tree_blame_source(struct dc_err *err);
/*
 * After a failure, before anything is deleted. If room has run out although the file system of dir has some, the storage behind it is
 * full: that error gets DC_REMEDY_RETRY.
 */
void tree_blame_storage(int dir, struct dc_err *err);

int tree_open(const char *directory, struct tree *ret, struct dc_err *err);
/* The directory of this name in dir, which is no link. */
int tree_open_below(int dir, const char *name, struct tree *ret, struct dc_err *err);
void tree_close(struct tree *t);

/*
 * Where the entry `path` is or will be: a directory, O_PATH and borrowed until the next call, and
 * the name in it. Directories that are missing are made.
 */
int tree_place(struct tree *t, const char *path, int *ret_dir, const char **ret_name,
               struct dc_err *err);

/* The same, but nothing is made, and "" is "." in the directory itself. */
int tree_find(struct tree *t, const char *path, int *ret_dir, const char **ret_name,
              struct dc_err *err);

/* What is there is replaced, but for directories; all for the caller alone at first. */
int tree_make_file(struct tree *t, const char *path, int *ret_fd, struct dc_err *err);
int tree_make_symlink(struct tree *t, const char *path, const char *target, struct dc_err *err);
int tree_make_node(struct tree *t, const char *path, mode_t type, dev_t dev,
                   struct dc_err *err);
/* A second name for what stands at `to`, below the directory as well. */
int tree_make_link(struct tree *t, const char *path, const char *to, struct dc_err *err);
/* Keeps the one that is there. "" is the directory itself. */
int tree_make_dir(struct tree *t, const char *path, struct dc_err *err);
/* For reading, and for what can be changed of it. */
int tree_open_dir(struct tree *t, const char *path, int *ret_fd, struct dc_err *err);

/* Flush an open file or directory whose changes are complete, if no syncfs(2) will. */
int tree_flush_entry(const struct tree *t, int fd, struct dc_err *err);
/* The same for a directory that may be open as O_PATH. */
int tree_flush_directory(const struct tree *t, int dir, struct dc_err *err);
/* The same for the names that were made since tree_place(). */
int tree_flush_names(struct tree *t, struct dc_err *err);
/* tree_flush_entry() and close(2), where NFS and FUSE tell what they could not store. */
int tree_close_file(const struct tree *t, int *fd, struct dc_err *err);

/* Whether an errno of chown(2) says that the storage gives no files away, or not to this ID. */
bool tree_refuses_owner(int sys);
/* The failure of a chown(2) that a user has asked for. Returns -1. */
int tree_fail_owner(int sys, uid_t uid, gid_t gid, struct dc_err *err);

/* Remove all below the directory root, in which nobody else is. kept: names in it that stay, NULL-terminated; NULL: none. */
int tree_clear(int root, const char *const *kept, struct dc_err *err);
