// SPDX-License-Identifier: Apache-2.0
/* archive/file_record.c - reads a file's metadata and checksums its contents. */
#include "archive/file_record.h"

#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/posix_acl.h>
#include <linux/posix_acl_xattr.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define XXH_INLINE_ALL
#include <xxhash.h>

#include "archive/pack_entry.h"
#include "archive/xattrs.h"
#include "base/system/files.h"
#include "base/system/sandbox_broker.h"
#include "decant/cleanup.h"
#include "sink/content_checksum.h"

/* ext4 keeps a shorter target of a symbolic link in the inode. */
#define INLINE_LINK 60u

/* --- Attributes --- */

static bool is_acl(const char *name)
{
    return strcmp(name, ACL_ACCESS) == 0 || strcmp(name, ACL_DEFAULT) == 0;
}

/* File systems differ in the order of an ACL's entries, and in the IDs of the unnamed ones. */
static uint64_t hash_acl(const char *value, size_t len)
{
    struct posix_acl_xattr_entry e;
    uint64_t sum = 0;

    for (size_t at = sizeof(struct posix_acl_xattr_header); at + sizeof e <= len;
         at += sizeof e) {
        memcpy(&e, value + at, sizeof e);
        if (le16toh(e.e_tag) != ACL_USER && le16toh(e.e_tag) != ACL_GROUP)
            e.e_id = 0;
        sum += XXH3_64bits(&e, sizeof e);
    }
    return sum;
}

uint64_t dc_file_record_hash_attribute(const char *name, const void *value, size_t len)
{
    /* An access ACL with three entries only repeats the mode. */
    const size_t minimal =
        sizeof(struct posix_acl_xattr_header) + 3 * sizeof(struct posix_acl_xattr_entry);

    if (!is_acl(name))
        return XXH3_64bits_withSeed(value, len, XXH3_64bits(name, strlen(name)));
    return strcmp(name, ACL_ACCESS) == 0 && len <= minimal ? 0 : hash_acl(value, len);
}

/* Reads an attribute, or all names if `attribute` is "". */
static ssize_t read_attribute(const struct dc_file_record *r, int dir, const char *name,
                              const char *attribute, char *ret)
{
    char path[PATH_MAX + 2];

    if (r->fd >= 0)
        return attribute_read(r->fd, NULL, attribute, ret);
    if (!dc_broker())
        return attribute_read(dir, name, attribute, ret);
    (void)snprintf(path, sizeof path, "./%s", r->entry.path);
    return dc_broker()->get_attribute(path, attribute, ret);
}

static uint64_t *find_checksum(struct dc_table_entry *e, const char *attribute)
{
    if (strcmp(attribute, ACL_ACCESS) == 0)
        return &e->access_acl;
    if (strcmp(attribute, ACL_DEFAULT) == 0)
        return &e->default_acl;
    return attribute_kind_of(attribute) == ATTRIBUTE_USER ? &e->attributes : NULL;
}

static int record_attributes(struct dc_file_record *r, int dir, const char *name, char *buffer,
                             struct dc_err *err)
{
    char *value = buffer + XATTR_LIST_MAX;
    const ssize_t len = read_attribute(r, dir, name, "", buffer);

    if (len < 0)
        return errno == EOPNOTSUPP
                   ? 0
                   : dc_fail(err, tree_source_error_kind(errno), errno, "list its attributes");
    for (const char *a = buffer; a < buffer + len; a += strlen(a) + 1) {
        uint64_t *checksum = find_checksum(&r->entry, a);

        if (!checksum)
            continue;
        const ssize_t n = read_attribute(r, dir, name, a, value);
        if (n >= 0)
            *checksum += dc_file_record_hash_attribute(a, value, (size_t)n);
        else if (errno != ENODATA)
            return dc_fail(err, tree_source_error_kind(errno), errno,
                           "read its attribute %.64s", a);
    }
    return 0;
}

/* --- Metadata --- */

static struct dc_table_entry describe_stat(const struct stat *st)
{
    return (struct dc_table_entry){
        .mode = st->st_mode,
        .uid = st->st_uid,
        .gid = st->st_gid,
        .size = S_ISREG(st->st_mode) ? (uint64_t)st->st_size : 0,
        .device = S_ISCHR(st->st_mode) || S_ISBLK(st->st_mode) ? st->st_rdev : 0,
        .inode = st->st_ino,
        .mtime_s = st->st_mtim.tv_sec,
        .mtime_ns = (uint32_t)st->st_mtim.tv_nsec,
        .ctime_s = st->st_ctim.tv_sec,
        .ctime_ns = (uint32_t)st->st_ctim.tv_nsec};
}

bool dc_file_record_has_stat(const struct dc_table_entry *e, const struct stat *st)
{
    const struct dc_table_entry now = describe_stat(st);

    return e->inode == now.inode && e->size == now.size && e->mode == now.mode &&
           e->uid == now.uid && e->gid == now.gid && e->device == now.device &&
           e->mtime_s == now.mtime_s && e->mtime_ns == now.mtime_ns &&
           e->ctime_s == now.ctime_s && e->ctime_ns == now.ctime_ns;
}

static int open_and_describe(int dir, const char *name, const char *path, char *buffer,
                             struct dc_file_record *ret, struct dc_err *err)
{
    ret->fd = -1;
    ret->at = ret->data_end = ret->data = 0;
    ret->link[0] = '\0';
    if (fstatat(dir, name, &ret->stat, AT_SYMLINK_NOFOLLOW) != 0)
        return dc_fail(err, tree_source_error_kind(errno), errno, "stat it");
    if (pack_open(dir, name, &ret->stat, &ret->fd, err) != 0)
        return -1;
    ret->entry = describe_stat(&ret->stat);
    ret->entry.path = path;
    ret->entry.link = ret->link;
    return S_ISLNK(ret->stat.st_mode) ? pack_read_symlink(dir, name, ret->link, err)
                                      : record_attributes(ret, dir, name, buffer, err);
}

int dc_file_record_open(int dir, const char *name, const char *path, char *buffer,
                        struct dc_file_record *ret, struct dc_err *err)
{
    return open_and_describe(dir, name, path, buffer, ret, err) == 0
               ? 0
               : tree_mark_read_error(err);
}

void dc_file_record_close(struct dc_file_record *r)
{
    dc_close_at(&r->fd);
}

const char *dc_file_record_get_path(const char *archive_path)
{
    return archive_path[1] ? archive_path + strlen("./") : "";
}

void dc_file_record_set_hard_link(struct dc_file_record *r, const char *target)
{
    r->entry.is_hard_link = true;
    r->entry.link = target;
    r->entry.access_acl = r->entry.attributes = 0;
    r->at = r->entry.size;
}

/* The directory blocks of ext4 may be half full. */
uint64_t dc_file_record_estimate_space(const struct dc_file_record *r, const char *name)
{
    const struct dc_table_entry *e = &r->entry;
    const uint64_t name_bytes = 2 * dc_align_up(8 + strlen(name), 4);

    if (e->is_hard_link)
        return name_bytes;
    const bool has_block = S_ISDIR(e->mode) || strlen(e->link) >= INLINE_LINK;
    const bool has_attributes = e->access_acl || e->default_acl || e->attributes;
    /* A restore allocates a preallocated file again. */
    const uint64_t allocated =
        DC_MIN((uint64_t)r->stat.st_blocks * 512, dc_align_up(e->size, DC_RECORD_BLOCK));
    return name_bytes + DC_MAX(r->data, allocated) +
           (uint64_t)(has_block + has_attributes) * DC_RECORD_BLOCK;
}

/* --- Contents --- */

/* Moves `at` to the next data, and finds its end. Without SEEK_DATA, all is data. */
static void seek_data(struct dc_file_record *r)
{
    const uint64_t size = r->entry.size;

    r->data_end = size;
    if (size <= DC_RECORD_BUFFER && size <= (uint64_t)r->stat.st_blocks * 512)
        return;
    const off_t data = lseek(r->fd, (off_t)r->at, SEEK_DATA);
    if (data < 0 && errno == ENXIO)
        r->at = size;
    const off_t hole = data < 0 ? data : lseek(r->fd, data, SEEK_HOLE);
    if (hole <= data)
        return;
    /* Reading ahead into preallocated space would make that count as data. */
    if (r->at == 0 && (uint64_t)hole < size)
        (void)posix_fadvise(r->fd, 0, 0, POSIX_FADV_RANDOM);
    r->at = DC_MIN(dc_align_down((uint64_t)data, DC_RECORD_BLOCK), size);
    r->data_end = DC_MIN(dc_align_up((uint64_t)hole, DC_RECORD_BLOCK), size);
}

int dc_file_record_read(struct dc_file_record *r, char *buffer, struct dc_err *err)
{
    if (r->at == r->data_end)
        seek_data(r);
    const size_t len = (size_t)DC_MIN(r->data_end - r->at, DC_RECORD_BUFFER);
    struct dc_sum sum = {0};

    if (len == 0)
        return 0;
    if (dc_file_read_at(r->fd, buffer, len, r->at) != len) {
        if (errno == 0)
            return dc_fail(err, DC_CHANGED, 0, "it was truncated while it was read");
        (void)dc_fail(err, tree_source_error_kind(errno), errno, "read it");
        return tree_mark_read_error(err);
    }
    dc_sum_add(&sum, r->at, buffer, len, DC_RECORD_BLOCK);
    r->entry.content += sum.lo;
    r->at += len;
    r->data += dc_align_up(len, DC_RECORD_BLOCK);
    return 0;
}

/* --- Contents that come from an archive --- */

static void add_blocks(struct dc_record_checksum *c, const void *data, size_t len, uint64_t off)
{
    struct dc_sum sum = {0};

    dc_sum_add(&sum, off, data, len, DC_RECORD_BLOCK);
    c->sum += sum.lo;
}

static void end_partial_block(struct dc_record_checksum *c)
{
    if (c->has_block)
        add_blocks(c, c->block, sizeof c->block, c->block_at);
    c->has_block = false;
}

void dc_record_checksum_add(struct dc_record_checksum *c, const void *data, size_t len,
                            uint64_t off)
{
    const char *at = data;

    for (size_t n; len > 0; at += n, off += n, len -= n) {
        const size_t skew = off % DC_RECORD_BLOCK;

        if (off - skew != c->block_at)
            end_partial_block(c);
        if (skew == 0 && len >= DC_RECORD_BLOCK) {
            n = len - len % DC_RECORD_BLOCK;
            add_blocks(c, at, n, off);
            continue;
        }
        if (!c->has_block)
            memset(c->block, 0, sizeof c->block);
        c->has_block = true;
        c->block_at = off - skew;
        n = DC_MIN(len, DC_RECORD_BLOCK - skew);
        memcpy(c->block + skew, at, n);
    }
}

uint64_t dc_record_checksum_finish(struct dc_record_checksum *c)
{
    end_partial_block(c);
    const uint64_t sum = c->sum;

    c->sum = 0;
    return sum;
}
