// SPDX-License-Identifier: Apache-2.0
/*
 * archive/entry_metadata.h - sets the owner, permissions, attributes and times of unpacked
 * entries.
 *
 * The order matters: chown clears set-ID bits and capabilities, restrictive permissions can
 * prevent setting attributes, and an ACL changes the permission bits. The ACL is set
 * before the mode, so an entry never grants more than it will in the end.
 */
#pragma once
#include <archive_entry.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/stat.h>
#include <sys/types.h>
#include <time.h>

#include "archive/delegated_meta.h"
#include "archive/meta_place.h"
#include "archive/safe_paths.h"
#include "archive/sorter.h"
#include "archive/untar_sink.h"
#include "decant/err.h"

/*
 * Some directory metadata is deferred until unpacking ends: permissions could lock us out, each
 * new entry changes the mtime, and new files would inherit a default ACL.
 */

/*
 * Memory for deferred metadata, enough for about 150,000 directories. The rest of a fill's
 * memory is needed for buffers. Any excess is sorted and spilled to an anonymous file in the
 * target.
 */
#define DEFERRED_MEMORY_MAX (16u << 20)

struct meta_writer;

struct deferred_dirs {
    int root;            /* The target directory, borrowed. */
    size_t max_bytes;    /* Memory limit in bytes, or 0 for DEFERRED_MEMORY_MAX. */
    uint64_t n_recorded; /* Directories recorded so far. */
    struct sorter sorter;
    /* Optional. Called with the arguments of each deferred_dirs_add(). */
    void (*on_add)(void *arg, const char *path, mode_t mode, const struct timespec *mtime,
                   const void *acl, size_t acl_len);
    void *arg;
    struct meta_writer *writer; /* Borrowed. Required for default ACLs. */
    bool rejects_duplicates;    /* Fail with DC_BAD_INPUT if a path was recorded twice. */
    /* Optional. Called once for each open directory, before its metadata is applied. */
    int (*visit)(void *arg, const char *path, int fd, struct dc_err *err);
    void *visit_arg;
};

/*
 * Records a directory's final metadata. `acl` is its default ACL in xattr format, which is
 * copied, or NULL. Fails with DC_NO_SPACE if the spill file does not fit, and with
 * DC_UNSUPPORTED above about 100 million directories.
 */
int deferred_dirs_add(struct deferred_dirs *l, const char *path, mode_t mode,
                      const struct timespec *mtime, const void *acl, size_t acl_len,
                      struct dc_err *err);
/*
 * Applies the recorded metadata, children first. If a directory was recorded twice, the later
 * record wins.
 */
int deferred_dirs_apply(struct deferred_dirs *l, struct tree *t, struct dc_err *err);
void deferred_dirs_done(struct deferred_dirs *l);

/* --- Files --- */

/* Sets the metadata of one archive's entries. Set the first members, and zero the rest. */
struct meta_writer {
    const struct dc_archive_options *options;
    struct meta_skipped *left;
    /* The caller keeps all files, which get neither set-ID bits nor privileged attributes. */
    bool keeps_caller_as_owner;
    /* Directories may exist already, so a backup has to remove their ACLs. */
    bool reuses_directories;

    /* The last user and group that the caller was not allowed to assign, plus 1. */
    uint64_t refused_uid, refused_gid;
};

/*
 * In the next functions, `path` is the entry's path in the tree. In a backup, an entry whose
 * owner or group cannot be set gets narrower permissions (archive/access.h). In any archive, so
 * does one whose ACL cannot be set.
 */

/* Applies metadata to an open regular file. Call this after writing its contents. */
int meta_apply_to_file(struct meta_writer *w, int fd, const char *path, struct archive_entry *e,
                       struct dc_err *err);
/*
 * Applies metadata to a directory that may still receive entries, deferring part of it to
 * `later`.
 */
int meta_apply_to_dir(struct meta_writer *w, int fd, const char *path, struct archive_entry *e,
                      struct deferred_dirs *later, struct dc_err *err);
/* Applies metadata to a symlink, device node or FIFO, without opening it. */
int meta_apply_by_name(struct meta_writer *w, struct tree *t, const char *path,
                       struct archive_entry *e, struct dc_err *err);
/* Returns whether the directory `e` lets every user reach its entries. */
bool meta_admits_everyone(struct archive_entry *e);
