// SPDX-License-Identifier: Apache-2.0
/*
 * archive/delegated_meta.h - changes of metadata that a sandboxed process leaves to its parent.
 *
 * The child lacks CAP_SYS_ADMIN. Without root, it also runs in a user namespace in which it
 * cannot refer to other users and groups. All requests use the broker's set_attribute(), and
 * `entry` is a path below the fill's target. All functions return 0 or an errno value.
 */
#pragma once
#include <stddef.h>
#include <sys/types.h>

/* Like lchown(2). Only for a sandboxed process. */
int delegated_set_owner(const char *entry, uid_t uid, gid_t gid);

enum copy_direction { COPY_FROM_ROOT, COPY_TO_ROOT };

/*
 * Copies the owner, ACLs and extended attributes between the target `root` and its subdirectory
 * `name`, as far as the storage permits. Also works outside a sandbox.
 */
int delegated_copy_ownership(int root, const char *name, enum copy_direction direction);

/*
 * The parent's side: sets an ACL or an ATTRIBUTE_PRIVILEGED attribute on an entry below
 * `directory`, or carries out one of the requests above. Follows no symlinks.
 */
int meta_set_privileged(const char *directory, const char *entry, const char *name,
                        const void *value, size_t size);
