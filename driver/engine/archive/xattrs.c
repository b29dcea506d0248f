// SPDX-License-Identifier: Apache-2.0
/* archive/xattrs.c - converts ACLs, and classifies and reads extended attributes. */
#include "archive/xattrs.h"

#include <archive.h>
#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/posix_acl.h>
#include <linux/posix_acl_xattr.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "archive/entry_path.h"
#include "base/num.h"

/* --- POSIX ACLs in the kernel's xattr format --- */

/* One ACL entry. The kernel requires entries to be sorted by tag and then by ID. */
struct acl_entry {
    uint16_t tag, perm;
    uint32_t id;
};

static uint16_t to_kernel_acl_tag(int tag)
{
    switch (tag) {
    case ARCHIVE_ENTRY_ACL_USER_OBJ:
        return ACL_USER_OBJ;
    case ARCHIVE_ENTRY_ACL_USER:
        return ACL_USER;
    case ARCHIVE_ENTRY_ACL_GROUP_OBJ:
        return ACL_GROUP_OBJ;
    case ARCHIVE_ENTRY_ACL_GROUP:
        return ACL_GROUP;
    case ARCHIVE_ENTRY_ACL_MASK:
        return ACL_MASK;
    case ARCHIVE_ENTRY_ACL_OTHER:
        return ACL_OTHER;
    default:
        return 0;
    }
}

static int compare_acl_entries(const void *a, const void *b)
{
    const struct acl_entry *x = a, *y = b;

    if (x->tag != y->tag)
        return x->tag < y->tag ? -1 : 1;
    return x->id < y->id ? -1 : x->id > y->id;
}

static int add_acl_bytes(struct dc_buf *b, const void *data, size_t len, struct dc_err *err)
{
    if (dc_buf_add(b, data, len))
        return 0;
    if (len > b->max - b->len)
        return dc_fail(err, DC_UNSUPPORTED, 0, "its ACL is larger than Linux supports");
    return dc_fail(err, DC_NO_MEMORY, 0, "read its ACL");
}

static int collect_acl_entries(struct archive_entry *e, int type, bool needs_ids,
                               struct dc_buf *ret, struct dc_err *err)
{
    int kind = 0, perm = 0, tag = 0, id = 0;
    const char *name = NULL;
    char show[ENTRY_PATH_SHOW];

    while (archive_entry_acl_next(e, type, &kind, &perm, &tag, &id, &name) == ARCHIVE_OK) {
        struct acl_entry line = {.tag = to_kernel_acl_tag(tag), .perm = (uint16_t)(perm & 7)};
        bool numbered = line.tag == ACL_USER || line.tag == ACL_GROUP;

        if (line.tag == 0)
            continue;
        if (numbered && id < 0 && needs_ids)
            return dc_fail(err, DC_UNSUPPORTED, 0,
                           "its ACL refers to %s without a numeric ID; create the archive with "
                           "numeric owners, or without ACLs",
                           entry_path_show(name ? name : "nobody", show));
        line.id = numbered ? (uint32_t)id : (uint32_t)ACL_UNDEFINED_ID;
        if (add_acl_bytes(ret, &line, sizeof line, err) != 0)
            return -1;
    }
    return 0;
}

/* Finds an ACL that the entry also has as an attribute, where all IDs are exact. */
static bool find_acl_attribute(struct archive_entry *e, int type, const void **ret,
                               size_t *ret_len)
{
    const char *wanted = type == ARCHIVE_ENTRY_ACL_TYPE_ACCESS ? ACL_ACCESS : ACL_DEFAULT,
               *name;

    (void)archive_entry_xattr_reset(e);
    while (archive_entry_xattr_next(e, &name, ret, ret_len) == ARCHIVE_OK)
        if (strcmp(name, wanted) == 0 && *ret_len > sizeof(struct posix_acl_xattr_header))
            return true;
    return false;
}

static int collect_attribute_entries(const char *value, size_t len, struct dc_buf *ret,
                                     struct dc_err *err)
{
    struct posix_acl_xattr_entry in;

    for (size_t at = sizeof(struct posix_acl_xattr_header); at + sizeof in <= len;
         at += sizeof in) {
        memcpy(&in, value + at, sizeof in);
        const struct acl_entry line = {le16toh(in.e_tag), (uint16_t)(le16toh(in.e_perm) & 7),
                                       le32toh(in.e_id)};
        if (add_acl_bytes(ret, &line, sizeof line, err) != 0)
            return -1;
    }
    return 0;
}

int acl_to_xattr(struct archive_entry *e, int type, bool needs_ids, struct dc_buf *ret,
                 struct dc_err *err)
{
    const struct posix_acl_xattr_header head = {.a_version = htole32(POSIX_ACL_XATTR_VERSION)};
    dc_autobuf struct dc_buf lines = DC_BUF(ACL_BYTES);
    const void *value;
    size_t len;

    if (archive_entry_acl_reset(e, type) == 0)
        return 0;
    if ((find_acl_attribute(e, type, &value, &len)
             ? collect_attribute_entries(value, len, &lines, err)
             : collect_acl_entries(e, type, needs_ids, &lines, err)) != 0)
        return -1;
    size_t n = lines.len / sizeof(struct acl_entry);
    if (n == 0)
        return 0;
    struct acl_entry *line = (struct acl_entry *)(void *)lines.data;
    qsort(line, n, sizeof *line, compare_acl_entries);
    if (add_acl_bytes(ret, &head, sizeof head, err) != 0)
        return -1;
    for (size_t i = 0; i < n; i++) {
        const struct posix_acl_xattr_entry out = {.e_tag = htole16(line[i].tag),
                                                  .e_perm = htole16(line[i].perm),
                                                  .e_id = htole32(line[i].id)};
        if (add_acl_bytes(ret, &out, sizeof out, err) != 0)
            return -1;
    }
    return 0;
}

void acl_remove(int fd, const char *name)
{
    (void)fremovexattr(fd, name);
}

/*
 * Archives are untrusted, and GlusterFS, Lustre and XFS keep internal state in trusted.*. Only
 * trusted.overlay.* is preserved: without it, deleted files would reappear in container layers
 * stored in the volume.
 */

enum attribute_kind attribute_kind_of(const char *name)
{
    /* A name that ends with a dot matches as a prefix. */
    static const struct {
        const char *name;
        enum attribute_kind kind;
    } known[] = {
        {"user.", ATTRIBUTE_USER},
        {"security.capability", ATTRIBUTE_CAPABILITY},
        {ACL_ACCESS, ATTRIBUTE_ACL},
        {ACL_DEFAULT, ATTRIBUTE_ACL},
        {"security.NTACL", ATTRIBUTE_PRIVILEGED}, /* Samba's ACLs */
        {"trusted.overlay.", ATTRIBUTE_PRIVILEGED},
        {"security.selinux", ATTRIBUTE_IMPLIED},
        {"trusted.SGI_ACL_FILE", ATTRIBUTE_IMPLIED},
        {"trusted.SGI_ACL_DEFAULT", ATTRIBUTE_IMPLIED},
    };

    for (size_t i = 0; i < DC_LEN(known); i++) {
        size_t len = strlen(known[i].name);

        if (strncmp(name, known[i].name, len) == 0 &&
            (known[i].name[len - 1] == '.') == (name[len] != '\0'))
            return known[i].kind;
    }
    return ATTRIBUTE_OTHER;
}

bool attribute_is_encoded(const char *name, const char *encoded)
{
    for (; *name; name++) {
        unsigned char c = (unsigned char)*name;
        bool plain = c > ' ' && c < 0x7f && c != '%' && c != '=';
        char written[4];
        size_t len = (size_t)snprintf(written, sizeof written, plain ? "%c" : "%%%02X", c);

        if (strncmp(encoded, written, len) != 0)
            return false;
        encoded += len;
    }
    return !*encoded;
}

const char *attribute_path(int dir, const char *name, char ret[ATTRIBUTE_PATH])
{
    (void)snprintf(ret, ATTRIBUTE_PATH, "/proc/self/fd/%d/%s", dir, name);
    return ret;
}

/* listxattrat(2) of Linux 6.13 has this number on all architectures that Decant supports. */
#define CALL_LISTXATTRAT 465

/* The lookup through /proc takes several times as long. A seccomp profile may deny the call. */
ssize_t attribute_list(int dir, const char *file, char *ret, size_t size)
{
    static atomic_bool is_unavailable;
    char path[ATTRIBUTE_PATH];

    if (!is_unavailable) {
        const ssize_t len =
            syscall(CALL_LISTXATTRAT, (long)dir, file, (long)AT_SYMLINK_NOFOLLOW, ret, size);

        if (len >= 0 || (errno != ENOSYS && errno != EPERM))
            return len;
        is_unavailable = true;
    }
    return llistxattr(attribute_path(dir, file, path), ret, size);
}

static ssize_t read_up_to(int dir, const char *file, const char *name, char *ret, size_t size)
{
    char path[ATTRIBUTE_PATH];

    if (!file)
        return name[0] ? fgetxattr(dir, name, ret, size) : flistxattr(dir, ret, size);
    return name[0] ? lgetxattr(attribute_path(dir, file, path), name, ret, size)
                   : attribute_list(dir, file, ret, size);
}

/* The kernel allocates a buffer of the size that it is given, so a small one is tried first. */
ssize_t attribute_read(int dir, const char *file, const char *name, char ret[XATTR_SIZE_MAX])
{
    _Static_assert(XATTR_LIST_MAX == XATTR_SIZE_MAX, "lists and values have the same limit");
    const ssize_t len = read_up_to(dir, file, name, ret, DC_KIB);
    /* A FUSE server may report the lack of room differently, or cut the value. */
    const bool may_be_longer =
        len < 0 ? errno == ERANGE || errno == E2BIG : len == (ssize_t)DC_KIB;

    return may_be_longer ? read_up_to(dir, file, name, ret, XATTR_SIZE_MAX) : len;
}

ssize_t attribute_read_below(struct tree *t, const char *entry, const char *name,
                             char ret[XATTR_SIZE_MAX])
{
    const enum attribute_kind kind = attribute_kind_of(name);
    const bool is_kept = kind != ATTRIBUTE_IMPLIED && kind != ATTRIBUTE_OTHER;
    struct dc_err err = {.sys = EPERM};
    char path[PATH_MAX];
    const char *file = NULL;
    int dir = -1;

    if ((is_kept || !name[0]) && entry_path_clean(entry, path, &err) == 0 &&
        tree_find_parent(t, path, &dir, &file, &err) == 0)
        return attribute_read(dir, file, name, ret);
    errno = err.sys ? err.sys : EINVAL;
    return -1;
}
