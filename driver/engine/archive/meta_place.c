// SPDX-License-Identifier: Apache-2.0
/* archive/meta_place.c - sets the owner or an attribute of one unpacked entry. */
#include "archive/meta_place.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/statvfs.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "archive/delegated_meta.h"
#include "archive/entry_path.h"
#include "archive/safe_paths.h"
#include "archive/xattrs.h"
#include "base/system/sandbox_broker.h"

/* Builds the entry's path below the fill's target. Returns false if that is too long. */
static bool get_path_for_parent(const struct meta_place *p,
                                const struct dc_archive_options *options, char ret[PATH_MAX])
{
    const char *above = options->work_directory;

    return snprintf(ret, PATH_MAX, "%s%s%s", above ? above : "", above ? "/" : "",
                    p->path[0] ? p->path : ".") < PATH_MAX;
}

/* EINVAL is the result for an ID that the sandbox's user namespace does not map. */
static bool may_parent_succeed(int sys, const struct dc_archive_options *options)
{
    return sys == EINVAL && dc_broker() && !options->owners;
}

int meta_place_set_owner(const struct meta_place *p, const struct dc_archive_options *options,
                         uid_t uid, gid_t gid)
{
    const int sys = fchownat(p->fd, p->name, uid, gid, AT_SYMLINK_NOFOLLOW | AT_EMPTY_PATH) == 0
                        ? 0
                        : errno;
    char path[PATH_MAX];

    return may_parent_succeed(sys, options) && get_path_for_parent(p, options, path)
               ? delegated_set_owner(path, uid, gid)
               : sys;
}

/* Returns -1 and sets errno on failure. */
static int set_attribute_here(const struct meta_place *p, const char *name, const void *value,
                              size_t size)
{
    char path[ATTRIBUTE_PATH];

    if (!p->name[0])
        return fsetxattr(p->fd, name, value, size, 0);
    if (!dc_broker())
        return lsetxattr(attribute_path(p->fd, p->name, path), name, value, size, 0);
    /*
     * A sandboxed process has no /proc, so change directory instead. Nothing else in it uses
     * the working directory.
     */
    return fchdir(p->fd) == 0 ? lsetxattr(p->name, name, value, size, 0) : -1;
}

/* Returns 0 or an errno value. */
static int write_attribute(const struct meta_place *p, const struct dc_archive_options *options,
                           const char *name, const void *value, size_t size)
{
    const enum attribute_kind kind = attribute_kind_of(name);
    char path[PATH_MAX];

    if (!dc_broker() || kind != ATTRIBUTE_PRIVILEGED) {
        const int sys = set_attribute_here(p, name, value, size) == 0 ? 0 : errno;

        if (kind != ATTRIBUTE_ACL || !may_parent_succeed(sys, options))
            return sys;
    }
    return get_path_for_parent(p, options, path)
               ? dc_broker()->set_attribute(path, name, value, size)
               : ENAMETOOLONG;
}

/*
 * Returns whether the error only means that this attribute cannot be stored. ext4 keeps a
 * file's attributes in one block, and returns ENOSPC when that is full even if the disk is not
 * (see setxattr(2)).
 */
static bool is_attribute_unsupported(int fd, enum attribute_kind kind, int sys)
{
    struct statvfs fs;

    switch (sys) {
    case E2BIG:
    case ERANGE:
    case ENAMETOOLONG:
    case EOPNOTSUPP:
        return true;
    case EINVAL: /* The ACL lists an ID that is unknown here. */
        return kind == ATTRIBUTE_ACL;
    case EPERM:
        return kind == ATTRIBUTE_ACL || kind == ATTRIBUTE_PRIVILEGED;
    case ENOSPC:
    case EDQUOT:
        return fstatvfs(fd, &fs) == 0 && fs.f_bavail > 0;
    default:
        return false;
    }
}

int meta_place_set_attribute(const struct meta_place *p,
                             const struct dc_archive_options *options, const char *name,
                             const void *value, size_t size, bool *ret_is_set,
                             struct dc_err *err)
{
    const int sys = write_attribute(p, options, name, value, size);
    char show[ENTRY_PATH_SHOW];

    if (sys != 0 && !is_attribute_unsupported(p->fd, attribute_kind_of(name), sys))
        return dc_fail(err, tree_target_error_kind(sys), sys, "set its attribute %s",
                       entry_path_show(name, show));
    *ret_is_set = sys == 0;
    return 0;
}

void meta_skipped_add(struct meta_skipped *left, const char *attribute, const char *entry)
{
    char a[ENTRY_PATH_SHOW], e[ENTRY_PATH_SHOW];

    if (left->n == 0)
        (void)snprintf(left->first, sizeof left->first, "%.90s of %.100s",
                       entry_path_show(attribute, a), entry_path_show(entry ? entry : "", e));
    left->n++;
}
