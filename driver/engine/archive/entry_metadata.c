// SPDX-License-Identifier: Apache-2.0
/*
 * archive/entry_metadata.c - sets the owner, permissions, attributes and times of unpacked
 * entries.
 */
#include "archive/entry_metadata.h"

#include <archive.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/statvfs.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "archive/entry_path.h"
#include "archive/safe_paths.h"
#include "archive/xattrs.h"
#include "base/system/sandbox_broker.h"

/* (uid_t)-1 is excluded because chown(2) treats it as "do not change". */
#define OWNER_MAX (UINT32_MAX - 1)

static int read_meta(struct archive_entry *e, bool owners, struct meta *ret, struct dc_err *err)
{
    const mode_t kept = owners ? 07777 : 01777;
    int64_t uid = archive_entry_uid(e), gid = archive_entry_gid(e);
    long nsec = archive_entry_mtime_is_set(e) ? archive_entry_mtime_nsec(e) : UTIME_OMIT;

    if (owners && (uid < 0 || uid > OWNER_MAX || gid < 0 || gid > OWNER_MAX))
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "its owner %lld:%lld is not a valid user and group ID; pack "
                       "the archive again, for example with tar --owner=0 --group=0",
                       (long long)uid, (long long)gid);
    *ret = (struct meta){
        .mode = archive_entry_mode(e) & kept,
        .uid = owners ? (uid_t)uid : (uid_t)-1,
        .gid = owners ? (gid_t)gid : (gid_t)-1,
        .has_owner = owners,
        .times = {{.tv_nsec = UTIME_OMIT}, {.tv_sec = archive_entry_mtime(e), .tv_nsec = nsec}},
    };
    return 0;
}

/*
 * Sets the owner, tolerating storage that refuses it. For an image layer the user chose the
 * owner explicitly, so a refusal is an error.
 */
static int set_owner(int dir, const char *name, struct meta *m,
                     const struct dc_archive_options *options, struct meta_skipped *left,
                     struct dc_err *err)
{
    if (!m->has_owner ||
        fchownat(dir, name, m->uid, m->gid, AT_SYMLINK_NOFOLLOW | AT_EMPTY_PATH) == 0)
        return 0;
    if (options->choose || !tree_refuses_owner(errno))
        return tree_fail_owner(errno, m->uid, m->gid, err);
    m->has_owner = false;
    m->mode &= ~(mode_t)(S_ISUID | S_ISGID); /* Set-ID bits would apply to the wrong owner. */
    left->owners++;
    return 0;
}

/*
 * Returns whether the error only means that this attribute cannot be stored. ext4 keeps a
 * file's attributes in one block, and returns ENOSPC when that is full even if the disk is not
 * (see setxattr(2)).
 */
static bool is_attribute_unsupported(int fd, int sys)
{
    struct statvfs fs;

    switch (sys) {
    case E2BIG:
    case ERANGE:
    case ENAMETOOLONG:
    case EOPNOTSUPP:
        return true;
    case ENOSPC:
    case EDQUOT:
        return fstatvfs(fd, &fs) == 0 && fs.f_bavail > 0;
    default:
        return false;
    }
}

static void record_skipped_attribute(struct meta_skipped *left, const char *attribute,
                                     const char *entry)
{
    char a[ENTRY_PATH_SHOW], e[ENTRY_PATH_SHOW];

    if (left->n == 0)
        (void)snprintf(left->first, sizeof left->first, "%.90s of %.100s",
                       entry_path_show(attribute, a), entry_path_show(entry ? entry : "", e));
    left->n++;
}

int meta_set_privileged(const char *directory, const char *entry, const char *name,
                        const void *value, size_t size)
{
    char path[PATH_MAX], at[ATTRIBUTE_PATH];
    struct dc_err err = {0};
    const char *last = ".";
    struct tree t;

    if (attribute_kind_of(name) != ATTRIBUTE_PRIVILEGED)
        return EPERM;
    if (entry_path_clean(entry, path, &err) != 0 || tree_open(directory, &t, &err) != 0)
        return err.sys ? err.sys : EINVAL;
    int dir = t.root, sys = 0;
    if (path[0] && tree_make_parent(&t, path, &dir, &last, &err) != 0)
        sys = err.sys ? err.sys : EINVAL;
    else if (lsetxattr(attribute_path(dir, last, at), name, value, size, 0) != 0)
        sys = errno;
    tree_close(&t);
    return sys;
}

/*
 * Sets an attribute, through the parent if the sandbox lacks the privilege. Returns 0 or an
 * errno value.
 */
static int write_attribute(int fd, struct archive_entry *e, const char *name, const void *value,
                           size_t size)
{
    /* The path was already validated when the entry was created. */
    struct dc_err ignored = {0};
    char path[PATH_MAX];

    if (!dc_broker() || attribute_kind_of(name) != ATTRIBUTE_PRIVILEGED)
        return fsetxattr(fd, name, value, size, 0) == 0 ? 0 : errno;
    if (entry_path_clean(archive_entry_pathname(e), path, &ignored) != 0)
        return EINVAL;
    return dc_broker()->set_attribute(path[0] ? path : ".", name, value, size);
}

static int set_attribute(int fd, struct archive_entry *e, const char *name, const void *value,
                         size_t size, struct dc_err *err)
{
    const int sys = write_attribute(fd, e, name, value, size);
    char show[ENTRY_PATH_SHOW];

    if (sys == 0)
        return 0;
    bool alone = is_attribute_unsupported(fd, sys) ||
                 (sys == EPERM && attribute_kind_of(name) == ATTRIBUTE_PRIVILEGED);
    return dc_fail(err, alone ? DC_UNSUPPORTED : tree_target_error_kind(sys), sys,
                   "set its attribute %s%s", entry_path_show(name, show),
                   alone ? ", which this file system does not support" : "");
}

static bool attribute_wanted(const char *name, const struct meta *m,
                             const struct dc_archive_options *options)
{
    const enum attribute_kind kind = attribute_kind_of(name);

    return kind == ATTRIBUTE_USER || (kind == ATTRIBUTE_CAPABILITY && m->has_owner) ||
           (kind == ATTRIBUTE_PRIVILEGED && options->is_volume_copy);
}

struct xattr {
    const char *name; /* NULL at the end of the list. */
    const void *value;
    size_t size;
};

static struct xattr read_xattr(struct archive_entry *e)
{
    struct xattr x = {0};

    return archive_entry_xattr_next(e, &x.name, &x.value, &x.size) == ARCHIVE_OK
               ? x
               : (struct xattr){0};
}

static bool is_copy_of(const struct xattr *copy, const struct xattr *x)
{
    return copy->name && x->name && attribute_is_encoded(x->name, copy->name) &&
           copy->size == x->size &&
           (x->size == 0 || memcmp(copy->value, x->value, x->size) == 0);
}

/*
 * Returns the next attribute, skipping duplicates. libarchive writes each as LIBARCHIVE.xattr
 * and then SCHILY.xattr, and reads both, but decodes only the first one's name. *ahead is a
 * one-item lookahead.
 */
static struct xattr next_unique_xattr(struct archive_entry *e, struct xattr *ahead)
{
    const struct xattr first = *ahead, second = read_xattr(e);
    const bool first_is_copy = is_copy_of(&first, &second);

    *ahead = first_is_copy || is_copy_of(&second, &first) ? read_xattr(e) : second;
    return first_is_copy ? second : first;
}

/*
 * Like tar, skip attributes that the file system rejects, since the file is still usable. They
 * are counted in `left`.
 */
static int set_xattrs(int fd, struct archive_entry *e, const struct meta *m,
                      const struct dc_archive_options *options, struct meta_skipped *left,
                      struct dc_err *err)
{
    if (!options->xattrs)
        return 0;
    (void)archive_entry_xattr_reset(e);
    for (struct xattr ahead = read_xattr(e); ahead.name;) {
        const struct xattr x = next_unique_xattr(e, &ahead);

        if (!attribute_wanted(x.name, m, options) ||
            set_attribute(fd, e, x.name, x.value, x.size, err) == 0)
            continue;
        if (err->kind != DC_UNSUPPORTED)
            return -1;
        dc_err_clear(err);
        record_skipped_attribute(left, x.name, archive_entry_pathname(e));
    }
    return 0;
}

/*
 * Applies the entry's access ACL. *ret_set is whether it had one, which also changes the
 * permission bits.
 */
static int set_access_acl(int fd, struct archive_entry *e,
                          const struct dc_archive_options *options, bool *ret_set,
                          struct dc_err *err)
{
    dc_autobuf struct dc_buf acl = DC_BUF(ACL_BYTES);

    if (!options->xattrs || !options->owners)
        return 0;
    if (acl_to_xattr(e, ARCHIVE_ENTRY_ACL_TYPE_ACCESS, &acl, err) != 0)
        return -1;
    *ret_set = acl.len > 0;
    return acl.len == 0 ? 0 : set_attribute(fd, e, ACL_ACCESS, acl.data, acl.len, err);
}

int meta_apply_to_file(int fd, struct archive_entry *e,
                       const struct dc_archive_options *options, struct meta_skipped *left,
                       struct dc_err *err)
{
    bool listed = false;
    struct meta m;

    if (read_meta(e, options->owners, &m, err) != 0 ||
        set_owner(fd, "", &m, options, left, err) != 0 ||
        set_xattrs(fd, e, &m, options, left, err) != 0)
        return -1;
    if (fchmod(fd, m.mode) != 0)
        return dc_fail(err, tree_target_error_kind(errno), errno, "set its permissions");
    if (set_access_acl(fd, e, options, &listed, err) != 0)
        return -1;
    if (futimens(fd, m.times) != 0)
        return dc_fail(err, tree_target_error_kind(errno), errno, "set its modification time");
    return 0;
}

int meta_apply_to_dir(int fd, const char *path, struct archive_entry *e,
                      const struct dc_archive_options *options, struct meta_skipped *left,
                      struct deferred_dirs *later, struct dc_err *err)
{
    dc_autobuf struct dc_buf acl = DC_BUF(ACL_BYTES);
    bool listed = false;
    struct stat st;
    struct meta m;

    if (read_meta(e, options->owners, &m, err) != 0 ||
        set_owner(fd, "", &m, options, left, err) != 0 ||
        set_xattrs(fd, e, &m, options, left, err) != 0)
        return -1;
    if (fstat(fd, &st) != 0)
        return dc_fail(err, tree_target_error_kind(errno), errno, "stat the directory");
    /* Keep an existing setgid bit, which the volume's owner set up for group inheritance. */
    if (!m.has_owner)
        m.mode |= st.st_mode & S_ISGID;
    /*
     * Keep the directory accessible during unpacking. A share's root may belong to another
     * user, and is then left unchanged.
     */
    if (fchmod(fd, m.mode | S_IRWXU) != 0)
        return !path[0] && errno == EPERM
                   ? 0
                   : dc_fail(err, tree_target_error_kind(errno), errno, "set its permissions");
    if (set_access_acl(fd, e, options, &listed, err) != 0)
        return -1;
    /*
     * With an ACL, the group bits are its mask, which some archives do not store in the mode.
     */
    if (listed && fstat(fd, &st) == 0)
        m.mode = (m.mode & ~(mode_t)S_IRWXG) | (st.st_mode & S_IRWXG);
    /* Defer the default ACL, which new files would inherit. */
    if (options->xattrs && options->owners &&
        acl_to_xattr(e, ARCHIVE_ENTRY_ACL_TYPE_DEFAULT, &acl, err) != 0)
        return -1;
    return deferred_dirs_add(later, path, m.mode, &m.times[1], acl.data, acl.len, err);
}

/* Sets the access ACL by name, because FIFOs and device nodes must not be opened. */
static int set_access_acl_by_name(int dir, const char *name, struct archive_entry *e,
                                  const struct dc_archive_options *options, struct dc_err *err)
{
    dc_autobuf struct dc_buf acl = DC_BUF(ACL_BYTES);
    char path[ATTRIBUTE_PATH];

    if (!options->xattrs || !options->owners || archive_entry_filetype(e) == AE_IFLNK)
        return 0;
    if (acl_to_xattr(e, ARCHIVE_ENTRY_ACL_TYPE_ACCESS, &acl, err) != 0)
        return -1;
    if (acl.len == 0)
        return 0;
    /*
     * A sandboxed process has no /proc, so change directory instead. Nothing else in it uses
     * the working directory.
     */
    if ((dc_broker() && fchdir(dir) != 0) ||
        lsetxattr(dc_broker() ? name : attribute_path(dir, name, path), ACL_ACCESS, acl.data,
                  acl.len, 0) != 0)
        return dc_fail(err, tree_target_error_kind(errno), errno, "set its ACL");
    return 0;
}

int meta_apply_by_name(int dir, const char *name, struct archive_entry *e,
                       const struct dc_archive_options *options, struct meta_skipped *left,
                       struct dc_err *err)
{
    struct meta m;

    if (read_meta(e, options->owners, &m, err) != 0 ||
        set_owner(dir, name, &m, options, left, err) != 0)
        return -1;
    if (archive_entry_filetype(e) != AE_IFLNK && tree_set_mode(dir, name, m.mode) != 0)
        return dc_fail(err, tree_target_error_kind(errno), errno, "set its permissions");
    if (set_access_acl_by_name(dir, name, e, options, err) != 0)
        return -1;
    if (utimensat(dir, name, m.times, AT_SYMLINK_NOFOLLOW) != 0)
        return dc_fail(err, tree_target_error_kind(errno), errno, "set its modification time");
    return 0;
}
