// SPDX-License-Identifier: Apache-2.0
/* archive/attribute.h - which extended attributes are kept: one rule for packing and unpacking. Names: xattr(7). */
#pragma once
#include <limits.h>
#include <stdbool.h>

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
