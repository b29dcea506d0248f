// SPDX-License-Identifier: Apache-2.0
/* archive/pack_entry.c - collects a file's metadata for its archive entry. */
#include "archive/pack_entry.h"

#include <archive.h>
#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/limits.h>
#include <linux/posix_acl.h>
#include <linux/posix_acl_xattr.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "archive/safe_paths.h"
#include "archive/xattrs.h"
#include "base/num.h"
#include "base/system/sandbox_broker.h"

/*
 * Space for an entry's attributes. libarchive reads pax headers of up to 1 MiB, which must also
 * hold names and ACLs.
 */
#define ATTRIBUTE_BYTES (512 * DC_KIB)

int pack_open(int dir, const char *name, struct stat *st, int *ret, struct dc_err *err)
{
    struct stat now;

    if (!S_ISREG(st->st_mode) && !S_ISDIR(st->st_mode))
        return 0;
    *ret = openat(dir, name, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
    if (*ret < 0 || fstat(*ret, &now) != 0)
        return dc_fail(err, tree_source_error_kind(errno), errno, "open it");
    if (now.st_ino != st->st_ino || (now.st_mode & S_IFMT) != (st->st_mode & S_IFMT))
        return dc_fail(err, DC_CHANGED, 0, "it was replaced while it was read");
    *st = now;
    return 0;
}

int pack_read_symlink(int dir, const char *name, char ret[PATH_MAX], struct dc_err *err)
{
    ssize_t len = readlinkat(dir, name, ret, PATH_MAX);

    if (len < 0 || len >= PATH_MAX)
        return dc_fail(err, DC_REMOTE, len < 0 ? errno : ENAMETOOLONG, "read its link target");
    ret[len] = '\0';
    return 0;
}

void pack_stat(struct archive_entry *e, const struct stat *st)
{
    archive_entry_set_mode(e, st->st_mode);
    archive_entry_set_uid(e, st->st_uid);
    archive_entry_set_gid(e, st->st_gid);
    archive_entry_set_mtime(e, st->st_mtim.tv_sec, st->st_mtim.tv_nsec);
    archive_entry_set_size(e, S_ISREG(st->st_mode) ? st->st_size : 0);
    if (S_ISCHR(st->st_mode) || S_ISBLK(st->st_mode))
        archive_entry_set_rdev(e, st->st_rdev);
}

/* --- Attributes --- */

static int to_archive_acl_tag(uint16_t tag)
{
    switch (tag) {
    case ACL_USER_OBJ:
        return ARCHIVE_ENTRY_ACL_USER_OBJ;
    case ACL_USER:
        return ARCHIVE_ENTRY_ACL_USER;
    case ACL_GROUP_OBJ:
        return ARCHIVE_ENTRY_ACL_GROUP_OBJ;
    case ACL_GROUP:
        return ARCHIVE_ENTRY_ACL_GROUP;
    case ACL_MASK:
        return ARCHIVE_ENTRY_ACL_MASK;
    case ACL_OTHER:
        return ARCHIVE_ENTRY_ACL_OTHER;
    default:
        return 0;
    }
}

/*
 * Adds an ACL from its xattr value: a header followed by 8-byte entries
 * (linux/posix_acl_xattr.h). libarchive writes IDs above INT_MAX as 0, so an ACL with one is
 * also stored as an attribute, which acl_to_xattr() prefers.
 */
static int add_acl(struct archive_entry *e, const char *name, const char *value, size_t len,
                   struct dc_err *err)
{
    const int type = strcmp(name, ACL_ACCESS) == 0 ? ARCHIVE_ENTRY_ACL_TYPE_ACCESS
                                                   : ARCHIVE_ENTRY_ACL_TYPE_DEFAULT;
    struct posix_acl_xattr_entry line;
    bool has_large_id = false;

    for (size_t at = sizeof(struct posix_acl_xattr_header); at + sizeof line <= len;
         at += sizeof line) {
        memcpy(&line, value + at, sizeof line);
        uint16_t tag = le16toh(line.e_tag);
        bool numbered = tag == ACL_USER || tag == ACL_GROUP;

        if (to_archive_acl_tag(tag) == 0)
            return dc_fail(err, DC_UNSUPPORTED, 0, "its ACL has an entry of unknown type %u",
                           tag);
        if (archive_entry_acl_add_entry(
                e, type, le16toh(line.e_perm) & 7, to_archive_acl_tag(tag),
                numbered ? (int)le32toh(line.e_id) : -1, NULL) != ARCHIVE_OK)
            return dc_fail(err, DC_NO_MEMORY, 0, "read its ACL");
        has_large_id |= numbered && le32toh(line.e_id) > INT_MAX;
    }
    if (has_large_id)
        archive_entry_xattr_add_entry(e, name, value, len);
    return 0;
}

static ssize_t get_attribute(struct archive_entry *e, const struct attribute_source *from,
                             const char *name, char ret[XATTR_SIZE_MAX])
{
    return from->asks_parent ? dc_broker()->get_attribute(archive_entry_pathname(e), name, ret)
                             : attribute_read(from->dir, from->name, name, ret);
}

/* Adds one attribute to the entry. *room is the remaining part of ATTRIBUTE_BYTES. */
static int add_attribute(struct archive_entry *e, const struct attribute_source *from,
                         const char *name, size_t *room, struct dc_left_out *left,
                         struct dc_err *err)
{
    const enum attribute_kind kind = attribute_kind_of(name);
    const mode_t type = archive_entry_filetype(e);
    char value[XATTR_SIZE_MAX];

    if (kind == ATTRIBUTE_IMPLIED)
        return 0;
    if (kind == ATTRIBUTE_OTHER ||
        (kind != ATTRIBUTE_ACL && type != AE_IFREG && type != AE_IFDIR)) {
        dc_left_out_add(left, DC_LEFT_ATTRIBUTE, name, archive_entry_pathname(e));
        return 0;
    }
    ssize_t len = get_attribute(e, from, name, value);
    if (len < 0)
        return errno == ENODATA ? 0
                                : dc_fail(err, tree_source_error_kind(errno), errno,
                                          "read its attribute %.64s", name);
    if (kind == ATTRIBUTE_ACL)
        return add_acl(e, name, value, (size_t)len, err);
    /*
     * The attribute is stored twice, once in base64, and escaping can triple the length of its
     * name.
     */
    size_t bytes = (size_t)len * 7 / 3 + 6 * strlen(name) + 64;
    if (bytes > *room) {
        dc_left_out_add(left, DC_LEFT_ATTRIBUTE, name, archive_entry_pathname(e));
        return 0;
    }
    *room -= bytes;
    archive_entry_xattr_add_entry(e, name, value, (size_t)len);
    return 0;
}

/*
 * Reports the immutable and append-only flags (chattr(1)) as omitted. Restoring them would make
 * a failed import impossible to clean up.
 */
static void record_omitted_flags(struct archive_entry *e, int dir, const char *name,
                                 struct dc_left_out *left)
{
    struct statx x;

    if (!left || statx(dir, name ? name : "", AT_SYMLINK_NOFOLLOW | AT_EMPTY_PATH, 0, &x) != 0)
        return;
    if (x.stx_attributes & STATX_ATTR_IMMUTABLE)
        dc_left_out_add(left, DC_LEFT_ATTRIBUTE, "immutable", archive_entry_pathname(e));
    if (x.stx_attributes & STATX_ATTR_APPEND)
        dc_left_out_add(left, DC_LEFT_ATTRIBUTE, "append-only", archive_entry_pathname(e));
}

int pack_attributes(struct archive_entry *e, const struct attribute_source *from,
                    struct dc_left_out *left, struct dc_err *err)
{
    char names[XATTR_SIZE_MAX];
    size_t room = ATTRIBUTE_BYTES;

    record_omitted_flags(e, from->dir, from->name, left);
    ssize_t len = get_attribute(e, from, "", names);
    if (len < 0)
        return errno == EOPNOTSUPP
                   ? 0
                   : dc_fail(err, tree_source_error_kind(errno), errno, "list its attributes");
    for (ssize_t at = 0; at < len; at += (ssize_t)strlen(names + at) + 1)
        if (add_attribute(e, from, names + at, &room, left, err) != 0)
            return -1;
    return 0;
}
