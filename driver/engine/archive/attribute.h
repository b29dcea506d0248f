// SPDX-License-Identifier: Apache-2.0
/*
 * archive/attribute.h - extended attributes and access lists: one rule for packing and unpacking. Names: xattr(7).
 */
#pragma once
#include <archive_entry.h>
#include <limits.h>
#include <linux/limits.h>
#include <stdbool.h>

#include "archive/confined_tree.h"
#include "base/text/buf.h"
#include "decant/err.h"

/* --- The access lists of an entry, as the kernel takes them --- */

#define ACL_ACCESS  "system.posix_acl_access"
#define ACL_DEFAULT "system.posix_acl_default"
#define ACL_BYTES   65536 /* XATTR_SIZE_MAX of the kernel */

/*
 * type: ARCHIVE_ENTRY_ACL_TYPE_ACCESS or _DEFAULT. The value of the attribute, appended to ret;
 * nothing when there is no such list. UNSUPPORTED when it names somebody by name alone: what
 * number that name has here is not the archive's to say.
 *
 * Layout: linux/posix_acl_xattr.h, version 2.
 */
int acl_value(struct archive_entry *e, int type, struct dc_buf *ret, struct dc_err *err);

/* --- Which extended attributes are kept: one rule for packing and unpacking. Names: xattr(7) --- */

enum attribute_kind {
    ATTRIBUTE_USER,       /* everybody may set it */
    ATTRIBUTE_CAPABILITY, /* as much a part of a program as its set-id bits */
    ATTRIBUTE_ACL,
    ATTRIBUTE_PRIVILEGED, /* needs CAP_SYS_ADMIN, and means something to the volume's user alone */
    ATTRIBUTE_IMPLIED,    /* the node gives it anew, or it repeats an access list */
    ATTRIBUTE_OTHER,      /* the kernel or a storage server may act on it: never set */
};

enum attribute_kind attribute_kind_of(const char *name);

/* Whether `encoded` is what libarchive writes into a pax header for that name. */
bool attribute_is_encoded(const char *name, const char *encoded);

/* For lgetxattr(2) and its kin, which take no directory. */
#define ATTRIBUTE_PATH (32 + NAME_MAX)
const char *attribute_path(int dir, const char *name, char ret[ATTRIBUTE_PATH]);

/* Of `file` in dir, as lgetxattr(2); with the name "", as llistxattr(2). */
ssize_t attribute_read(int dir, const char *file, const char *name, char ret[XATTR_SIZE_MAX]);
/*
 * The same for a confined process, which sees no trusted.* itself: of an entry below t, through no link, and no value that an archive
 * would not have.
 */
ssize_t attribute_read_below(struct tree *t, const char *entry, const char *name,
                             char ret[XATTR_SIZE_MAX]);
