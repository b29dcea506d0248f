// SPDX-License-Identifier: Apache-2.0
/* archive/acl.h - the access lists of an entry, as the kernel takes them. */
#pragma once
#include <archive_entry.h>

#include "base/buf.h"
#include "decant/err.h"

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
