// SPDX-License-Identifier: Apache-2.0
/* archive/access.c - narrows permissions so that nobody gains access. */
#include "archive/access.h"

#include <endian.h>
#include <linux/posix_acl.h>
#include <linux/posix_acl_xattr.h>
#include <stdint.h>
#include <string.h>
#include <sys/stat.h>

#define FIRST_ENTRY sizeof(struct posix_acl_xattr_header)
#define ALL         7u

/* The ACL_* tags are bit flags, so `tags` is a set of them throughout this file. */

static bool read_entry(const struct access *a, size_t at, struct posix_acl_xattr_entry *ret)
{
    if (at + sizeof *ret > a->acl_len)
        return false;
    memcpy(ret, a->acl + at, sizeof *ret);
    return true;
}

static bool has_tag(const struct access *a, unsigned tags)
{
    struct posix_acl_xattr_entry e;

    for (size_t at = FIRST_ENTRY; read_entry(a, at, &e); at += sizeof e)
        if (le16toh(e.e_tag) & tags)
            return true;
    return false;
}

/* Returns the permissions that all entries with these tags have in common. */
static unsigned get_common(const struct access *a, unsigned tags)
{
    struct posix_acl_xattr_entry e;
    unsigned common = ALL;

    if (a->acl_len == 0)
        return (tags & ACL_USER_OBJ ? a->mode >> 6 : ALL) &
               (tags & ACL_GROUP_OBJ ? a->mode >> 3 : ALL) &
               (tags & ACL_OTHER ? a->mode : ALL) & ALL;
    for (size_t at = FIRST_ENTRY; read_entry(a, at, &e); at += sizeof e)
        if (le16toh(e.e_tag) & tags)
            common &= le16toh(e.e_perm);
    return common;
}

/* Like get_common(), for entries to which the mask applies. */
static unsigned get_effective(const struct access *a, unsigned tags)
{
    return get_common(a, has_tag(a, tags) ? tags | ACL_MASK : tags);
}

static void set_permissions(struct access *a, unsigned group, unsigned other)
{
    a->mode = (a->mode & ~(mode_t)ACCESSPERMS) | get_common(a, ACL_USER_OBJ) << 6 | group << 3 |
              other;
}

static void take_mode_from_acl(struct access *a)
{
    set_permissions(a, get_common(a, has_tag(a, ACL_MASK) ? ACL_MASK : ACL_GROUP_OBJ),
                    get_common(a, ACL_OTHER));
}

/*
 * Limits the entries with these tags to `allowed`, and returns whether one had more. The mask
 * is never narrowed, because Linux ignores an ACL with an empty mask.
 */
static bool limit_entries(struct access *a, unsigned tags, unsigned allowed)
{
    const mode_t before = a->mode;
    struct posix_acl_xattr_entry e;
    bool is_narrowed = false;

    if (a->acl_len == 0) {
        set_permissions(a,
                        get_common(a, ACL_GROUP_OBJ) & (tags & ACL_GROUP_OBJ ? allowed : ALL),
                        get_common(a, ACL_OTHER) & (tags & ACL_OTHER ? allowed : ALL));
        return a->mode != before;
    }
    for (size_t at = FIRST_ENTRY; read_entry(a, at, &e); at += sizeof e) {
        if (!(le16toh(e.e_tag) & tags) || !(le16toh(e.e_perm) & ~allowed))
            continue;
        e.e_perm = htole16((uint16_t)(le16toh(e.e_perm) & allowed));
        memcpy(a->acl + at, &e, sizeof e);
        is_narrowed = true;
    }
    take_mode_from_acl(a);
    return is_narrowed;
}

static bool clear_bit(struct access *a, mode_t bit)
{
    const bool was_set = a->mode & bit;

    a->mode &= ~bit;
    return was_set;
}

struct access access_make(mode_t mode, char *acl, size_t acl_len)
{
    struct access a = {.mode = mode, .acl_len = acl_len};

    a.acl = acl;
    take_mode_from_acl(&a);
    return a;
}

/* Any other entry may apply to the former owner. */
bool access_replace_user(struct access *a)
{
    const bool is_narrowed = limit_entries(a, ACL_USER | ACL_GROUP_OBJ | ACL_GROUP | ACL_OTHER,
                                           get_common(a, ACL_USER_OBJ));

    return clear_bit(a, S_ISUID) || is_narrowed;
}

/*
 * The members of the new group were "other" or in a listed group. Those of the former group
 * become "other".
 */
bool access_replace_group(struct access *a)
{
    const unsigned former = get_effective(a, ACL_GROUP_OBJ);
    const bool group = limit_entries(a, ACL_GROUP_OBJ, get_common(a, ACL_GROUP | ACL_OTHER));
    const bool other = limit_entries(a, ACL_OTHER, former);

    return clear_bit(a, S_ISGID) || group || other;
}

void access_drop_acl(struct access *a)
{
    set_permissions(a, get_effective(a, ACL_USER | ACL_GROUP_OBJ),
                    get_effective(a, ACL_USER | ACL_GROUP) & get_common(a, ACL_OTHER));
    a->acl_len = 0;
}

bool access_admits_everyone(const struct access *a)
{
    return get_common(a, ACL_USER | ACL_GROUP_OBJ | ACL_GROUP | ACL_MASK | ACL_OTHER) &
           ACL_EXECUTE;
}
