// SPDX-License-Identifier: Apache-2.0
/*
 * archive/entry_metadata.h - sets the owner, permissions, attributes and times of unpacked
 * entries.
 *
 * The order matters: chown clears set-ID bits and capabilities, restrictive permissions can
 * prevent setting attributes, and an ACL changes the permission bits.
 */
#pragma once
#include <archive_entry.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/stat.h>
#include <sys/types.h>
#include <time.h>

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

struct deferred_dirs {
    int root;            /* The target directory, borrowed. */
    size_t max_bytes;    /* Memory limit in bytes, or 0 for DEFERRED_MEMORY_MAX. */
    uint64_t n_recorded; /* Directories recorded so far. */
    struct sorter sorter;
    /* Optional. Called with the arguments of each deferred_dirs_add(). */
    void (*on_add)(void *arg, const char *path, mode_t mode, const struct timespec *mtime,
                   const void *acl, size_t acl_len);
    void *arg;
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

/* The validated metadata of an archive entry. */
struct meta {
    mode_t mode; /* Permissions, with the set-ID and sticky bits that are preserved. */
    uid_t uid;
    gid_t gid;
    bool has_owner; /* Ownership is being restored, and the storage has not refused it. */
    struct timespec times[2]; /* For utimensat(2). The access time is left unchanged. */
};

#define META_SKIPPED_NAME_SIZE 200
/*
 * Counts the attributes that the file system rejected. The unpacking thread writes `first`
 * before incrementing n, so other threads may read it once n > 0.
 */
struct meta_skipped {
    _Atomic uint64_t n;
    char first[META_SKIPPED_NAME_SIZE]; /* "user.colour of dir/file", for display */
    _Atomic uint64_t owners;            /* Entries whose owner the storage rejected. */
};

/* Applies metadata to an open regular file. Call this after writing its contents. */
int meta_apply_to_file(int fd, struct archive_entry *e,
                       const struct dc_archive_options *options, struct meta_skipped *left,
                       struct dc_err *err);
/*
 * Applies metadata to a directory that may still receive entries, deferring part of it to
 * `later`.
 */
int meta_apply_to_dir(int fd, const char *path, struct archive_entry *e,
                      const struct dc_archive_options *options, struct meta_skipped *left,
                      struct deferred_dirs *later, struct dc_err *err);
/*
 * Sets an ATTRIBUTE_PRIVILEGED attribute on an entry below `directory`, on behalf of a
 * sandboxed process without CAP_SYS_ADMIN. Follows no symlinks and does not open the entry.
 * Returns 0 or an errno value.
 */
int meta_set_privileged(const char *directory, const char *entry, const char *name,
                        const void *value, size_t size);
/* Applies metadata to a symlink, device node or FIFO by name. */
int meta_apply_by_name(int dir, const char *name, struct archive_entry *e,
                       const struct dc_archive_options *options, struct meta_skipped *left,
                       struct dc_err *err);
