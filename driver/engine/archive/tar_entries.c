// SPDX-License-Identifier: Apache-2.0
/*
 * archive/tar_entries.c - iterates over a tar archive's entries and extracts individual files.
 */
#include "archive/tar_entries.h"

#include <archive.h>
#include <archive_entry.h>
#include <errno.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "archive/entry_reader.h"
#include "archive/file_content.h"
#include "decant/cleanup.h"

struct dc_tar_entries {
    const struct unpack_input *input;
    struct archive *reader;
    struct entry_reader entries;
    struct dc_err cause; /* The input's error, if any. */
    int64_t size;        /* Size of the current entry. */
    dc_tar_observer_fn *observer;
    void *observer_arg;
};

static la_ssize_t read_more(struct archive *a, void *arg, const void **ret)
{
    struct dc_tar_entries *t = arg;
    const char *data = NULL;
    size_t len = 0;

    if (t->cause.kind != DC_OK || t->input->next(t->input->arg, &data, &len, &t->cause) != 0) {
        archive_set_error(a, EIO, "%s", t->cause.msg);
        return -1;
    }
    *ret = data;
    return (la_ssize_t)len;
}

static int fail_reading(const struct dc_tar_entries *t, struct dc_err *err)
{
    const char *text = archive_error_string(t->reader);

    if (t->cause.kind == DC_OK)
        return dc_fail(err, DC_CORRUPT, 0, "the tar archive of its files is damaged: %s",
                       text ? text : "it cannot be read");
    *err = t->cause;
    return -1;
}

void dc_tar_entries_close(struct dc_tar_entries **t)
{
    if (!*t)
        return;
    (void)archive_read_free((*t)->reader);
    entry_reader_done(&(*t)->entries);
    free(dc_steal(*t));
}

int dc_tar_entries_open(const struct unpack_input *input, struct dc_tar_entries **ret,
                        struct dc_err *err)
{
    DC_AUTO(dc_tar_entries_close) struct dc_tar_entries *t = calloc(1, sizeof *t);

    if (t)
        *t = (struct dc_tar_entries){.input = input, .reader = archive_read_new()};
    if (!t || !t->reader || archive_read_support_format_tar(t->reader) != ARCHIVE_OK)
        return dc_fail(err, DC_NO_MEMORY, 0, "reader of a tar");
    if (entry_reader_open(&t->entries, t->reader, read_more, t) != ARCHIVE_OK)
        return fail_reading(t, err);
    *ret = dc_steal(t);
    return 0;
}

uint32_t dc_tar_get_mode(struct archive_entry *e)
{
    const uint32_t mode = archive_entry_mode(e);
    const char *name;
    int type, permissions, tag, id;

    (void)archive_entry_acl_reset(e, ARCHIVE_ENTRY_ACL_TYPE_ACCESS);
    while (archive_entry_acl_next(e, ARCHIVE_ENTRY_ACL_TYPE_ACCESS, &type, &permissions, &tag,
                                  &id, &name) == ARCHIVE_OK) {
        if (tag == ARCHIVE_ENTRY_ACL_MASK)
            return (mode & ~(uint32_t)S_IRWXG) | (uint32_t)(permissions & 7) << 3;
    }
    return mode;
}

int dc_tar_entries_next(struct dc_tar_entries *t, struct dc_tar_entry *ret, struct dc_err *err)
{
    struct archive_entry *e = NULL;
    const int rc = entry_reader_next(&t->entries, &e);

    *ret = (struct dc_tar_entry){.header_at = t->entries.header_at};
    if (rc == ARCHIVE_EOF)
        return 0;
    /*
     * Accept warnings, which concern names that are invalid in the locale. Such names stay
     * unchanged.
     */
    if ((rc != ARCHIVE_OK && rc != ARCHIVE_WARN) || !archive_entry_pathname(e))
        return fail_reading(t, err);
    t->size = archive_entry_size(e);
    *ret = (struct dc_tar_entry){.path = archive_entry_pathname(e),
                                 .symlink = archive_entry_symlink(e),
                                 .hard_link = archive_entry_hardlink(e),
                                 .mode = dc_tar_get_mode(e),
                                 .uid = archive_entry_uid(e),
                                 .gid = archive_entry_gid(e),
                                 .size = t->size,
                                 .modified_s = archive_entry_mtime(e),
                                 .header = e,
                                 .header_at = t->entries.header_at,
                                 .data_at = (uint64_t)archive_filter_bytes(t->reader, 0)};
    return 0;
}

int dc_tar_entries_read(struct dc_tar_entries *t, const void **ret, size_t *ret_len,
                        uint64_t *ret_off, struct dc_err *err)
{
    la_int64_t at = 0;
    int rc;

    do
        rc = archive_read_data_block(t->reader, ret, ret_len, &at);
    while (rc == ARCHIVE_OK && *ret_len == 0);
    if (rc != ARCHIVE_OK && rc != ARCHIVE_EOF)
        return fail_reading(t, err);
    *ret_len = rc == ARCHIVE_OK ? *ret_len : 0;
    *ret_off = (uint64_t)at;
    if (t->observer)
        t->observer(t->observer_arg, *ret, *ret_len, *ret_off);
    return 0;
}

void dc_tar_entries_observe(struct dc_tar_entries *t, dc_tar_observer_fn *observer, void *arg)
{
    t->observer = observer;
    t->observer_arg = arg;
}

int dc_tar_entries_save(struct dc_tar_entries *t, int fd, struct dc_err *err)
{
    const struct file_content content =
        file_content_begin(fd, t->entries.allocation, (uint64_t)t->size);
    const void *data = NULL;
    uint64_t at = 0;
    size_t len = 0;

    /* XFS allocates ahead of a write that extends a file, which would fill its holes. */
    if (ftruncate(fd, t->size) != 0)
        return dc_fail(err, DC_DEVICE, errno, "write the file");
    do {
        if (dc_tar_entries_read(t, &data, &len, &at, err) != 0)
            return -1;
        if (file_content_write(&content, data, len, at) != len)
            return dc_fail(err, DC_DEVICE, errno, "write the file");
    } while (len > 0);
    return 0;
}
