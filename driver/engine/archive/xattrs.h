// SPDX-License-Identifier: Apache-2.0
/*
 * archive/xattrs.h - extended attributes (see xattr(7)) and ACLs, with the same rules for
 * packing and unpacking.
 */
#pragma once
#include <archive_entry.h>
#include <limits.h>
#include <linux/limits.h>
#include <stdbool.h>

#include "archive/safe_paths.h"
#include "base/text/buf.h"
#include "decant/err.h"

/* --- POSIX ACLs in the kernel's xattr format --- */

#define ACL_ACCESS  "system.posix_acl_access"
#define ACL_DEFAULT "system.posix_acl_default"
#define ACL_BYTES   65536 /* XATTR_SIZE_MAX of the kernel */

/*
 * Appends an entry's ACL to ret in the kernel's format (linux/posix_acl_xattr.h, version 2), or
 * nothing if it has none. `type` is ARCHIVE_ENTRY_ACL_TYPE_ACCESS or _DEFAULT.
 *
 * A user or group may have only a name, whose numeric ID cannot be known here. With
 * `needs_ids`, that fails with DC_UNSUPPORTED. Otherwise the kernel will reject the result.
 */
int acl_to_xattr(struct archive_entry *e, int type, bool needs_ids, struct dc_buf *ret,
                 struct dc_err *err);
/* Removes ACL_ACCESS or ACL_DEFAULT, if the file has that ACL and may be changed. */
void acl_remove(int fd, const char *name);

/* --- Which extended attributes are preserved --- */

enum attribute_kind {
    ATTRIBUTE_USER,       /* user.*, which needs no privilege. */
    ATTRIBUTE_CAPABILITY, /* File capabilities, treated like set-ID bits. */
    ATTRIBUTE_ACL,
    ATTRIBUTE_PRIVILEGED, /* Needs CAP_SYS_ADMIN, but only matters to the volume's workload. */
    /* Skipped silently: the node assigns it again, or it duplicates an ACL. */
    ATTRIBUTE_IMPLIED,
    ATTRIBUTE_OTHER, /* Never set, because the kernel or a storage server may act on it. */
};

enum attribute_kind attribute_kind_of(const char *name);

/* Whether `encoded` is what libarchive writes into a pax header for that name. */
bool attribute_is_encoded(const char *name, const char *encoded);

/*
 * attribute_path() builds a /proc/self/fd path for lgetxattr(2) and related calls, which take
 * no directory descriptor.
 */
#define ATTRIBUTE_PATH (32 + NAME_MAX)
const char *attribute_path(int dir, const char *name, char ret[ATTRIBUTE_PATH]);

/* Like llistxattr(2), for `file` in `dir`. */
ssize_t attribute_list(int dir, const char *file, char *ret, size_t size);
/*
 * Calls lgetxattr(2) on `file` in dir, or llistxattr(2) if name is "". If `file` is NULL, `dir`
 * is the open file itself, which is much faster.
 */
ssize_t attribute_read(int dir, const char *file, const char *name, char ret[XATTR_SIZE_MAX]);
/*
 * Like attribute_read(), on behalf of a sandboxed process, which cannot see trusted.* itself.
 * Stays below t, follows no symlinks, and returns only values that an archive would include.
 */
ssize_t attribute_read_below(struct tree *t, const char *entry, const char *name,
                             char ret[XATTR_SIZE_MAX]);
