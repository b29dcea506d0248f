// SPDX-License-Identifier: Apache-2.0
/* archive/delegated_meta.c - both sides of a sandboxed process's requests to set metadata. */
#include "archive/delegated_meta.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "archive/entry_path.h"
#include "archive/safe_paths.h"
#include "archive/xattrs.h"
#include "base/system/sandbox_broker.h"
#include "decant/cleanup.h"

/* Linux has no such namespace of attributes. */
#define REQUEST_OWNER     "decant.owner"
#define REQUEST_FROM_ROOT "decant.from-root"
#define REQUEST_TO_ROOT   "decant.to-root"

struct owner {
    uid_t uid;
    gid_t gid;
};

/* On a file share or in a non-root pod, another user owns the target. That is not an error. */
static bool has_failed(int rc)
{
    return rc != 0 && !tree_refuses_owner(errno);
}

static int copy_attributes(int from, int to)
{
    dc_autofree char *names = malloc(XATTR_LIST_MAX), *value = malloc(XATTR_SIZE_MAX);

    if (!names || !value)
        return ENOMEM;
    const ssize_t len = flistxattr(from, names, XATTR_LIST_MAX);
    if (has_failed(len < 0))
        return errno;
    acl_remove(to, ACL_ACCESS);
    acl_remove(to, ACL_DEFAULT);
    for (const char *name = names; name - names < len; name += strlen(name) + 1) {
        const enum attribute_kind kind = attribute_kind_of(name);

        if (kind == ATTRIBUTE_IMPLIED || kind == ATTRIBUTE_OTHER)
            continue;
        const ssize_t size = fgetxattr(from, name, value, XATTR_SIZE_MAX);
        if (has_failed(size < 0 ? -1 : fsetxattr(to, name, value, (size_t)size, 0)))
            return errno;
    }
    return 0;
}

static int copy_ownership(int root, const char *name, enum copy_direction direction)
{
    dc_autoclose int dir = openat(root, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    const int from = direction == COPY_TO_ROOT ? dir : root;
    const int to = direction == COPY_TO_ROOT ? root : dir;
    struct stat st;

    if (dir < 0 || fstat(from, &st) != 0)
        return errno;
    if (fchown(to, st.st_uid, st.st_gid) != 0 &&
        (!tree_refuses_owner(errno) || has_failed(fchown(to, (uid_t)-1, st.st_gid))))
        return errno;
    return copy_attributes(from, to);
}

int delegated_set_owner(const char *entry, uid_t uid, gid_t gid)
{
    const struct owner owner = {uid, gid};

    return dc_broker()->set_attribute(entry, REQUEST_OWNER, &owner, sizeof owner);
}

int delegated_copy_ownership(int root, const char *name, enum copy_direction direction)
{
    if (!dc_broker())
        return copy_ownership(root, name, direction);
    return dc_broker()->set_attribute(
        name, direction == COPY_TO_ROOT ? REQUEST_TO_ROOT : REQUEST_FROM_ROOT, NULL, 0);
}

/* --- The parent's side --- */

static int serve_request(int dir, const char *file, const char *name, const void *value,
                         size_t size)
{
    const enum attribute_kind kind = attribute_kind_of(name);
    char at[ATTRIBUTE_PATH];
    struct owner owner;

    if (kind == ATTRIBUTE_PRIVILEGED || kind == ATTRIBUTE_ACL)
        return lsetxattr(attribute_path(dir, file, at), name, value, size, 0) == 0 ? 0 : errno;
    /* Root's child can change owners itself. */
    if (strcmp(name, REQUEST_OWNER) != 0 || size != sizeof owner || geteuid() == 0)
        return EPERM;
    memcpy(&owner, value, sizeof owner);
    return fchownat(dir, file, owner.uid, owner.gid, AT_SYMLINK_NOFOLLOW) == 0 ? 0 : errno;
}

int meta_set_privileged(const char *directory, const char *entry, const char *name,
                        const void *value, size_t size)
{
    DC_AUTO(tree_close) struct tree t = {.root = -1, .cached_dir = -1};
    const bool is_to_root = strcmp(name, REQUEST_TO_ROOT) == 0;
    struct dc_err err = {0};
    char path[PATH_MAX];
    const char *file = NULL;
    int dir = -1;

    if (entry_path_clean(entry, path, &err) != 0 || tree_open(directory, &t, &err) != 0 ||
        tree_find_parent(&t, path, &dir, &file, &err) != 0)
        return err.sys ? err.sys : EINVAL;
    if (!is_to_root && strcmp(name, REQUEST_FROM_ROOT) != 0)
        return serve_request(dir, file, name, value, size);
    return strchr(path, '/')
               ? EINVAL
               : copy_ownership(t.root, file, is_to_root ? COPY_TO_ROOT : COPY_FROM_ROOT);
}
