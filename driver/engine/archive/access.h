// SPDX-License-Identifier: Apache-2.0
/*
 * archive/access.h - narrows a file's permissions when its owner, group or ACL cannot be
 * restored, so that nobody gains access. The rules follow the access check in acl(5).
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

struct access {
    mode_t mode; /* Permissions, with the set-ID and sticky bits. */
    /* The access ACL in the kernel's xattr format. It is borrowed, and modified in place. */
    char *acl;
    size_t acl_len; /* 0 if there is no ACL. */
};

/* Takes the permission bits from the ACL, if any. The group bits are then its mask. */
struct access access_make(mode_t mode, char *acl, size_t acl_len);

/* The file gets another owner or group. Both return whether any permission was removed. */
bool access_replace_user(struct access *a);
bool access_replace_group(struct access *a);
/* Removes the ACL. The users and groups that it listed then count as "group" or "other". */
void access_drop_acl(struct access *a);

/* Returns whether a directory with these permissions lets every user reach its entries. */
bool access_admits_everyone(const struct access *a);
