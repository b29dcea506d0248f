// SPDX-License-Identifier: Apache-2.0
/* compare/archive_check.c - merges an archive's entries with those of its table. */
#include "compare/archive_check.h"

#include <archive.h>
#include <archive_entry.h>
#include <string.h>

#include "archive/entry_path.h"
#include "archive/tar_entries.h"
#include "archive/xattrs.h"
#include "decant/cleanup.h"
#include "sink/content_checksum.h"

int dc_archive_check_open(struct dc_archive_check *c, const struct dc_table_copy *table,
                          bool is_resumed, struct dc_err *err)
{
    *c = (struct dc_archive_check){.is_seeking = is_resumed};
    return dc_table_cursor_open(&c->cursor, table, err);
}

int dc_archive_check_open_selection(struct dc_archive_check *c, struct dc_table_lookup *table,
                                    const struct dc_table_selection *s, struct dc_err *err)
{
    *c = (struct dc_archive_check){0};
    return dc_table_cursor_open_selection(&c->cursor, table, s, err);
}

void dc_archive_check_close(struct dc_archive_check *c)
{
    dc_table_cursor_close(&c->cursor);
}

/* --- Headers --- */

static int checksum_acl(struct archive_entry *e, int type, const char *attribute, uint64_t *ret,
                        struct dc_err *err)
{
    dc_autobuf struct dc_buf acl = DC_BUF(ACL_BYTES);

    if (acl_to_xattr(e, type, false, &acl, err) != 0)
        return -1;
    *ret = acl.len > 0 ? dc_file_record_hash_attribute(attribute, acl.data, acl.len) : 0;
    return 0;
}

/* An invalid path stays as it is, and then matches no entry of the table. */
static const char *clean_path(const char *path, char buffer[PATH_MAX])
{
    return entry_path_clean(path, buffer, &(struct dc_err){0}) == 0 ? buffer
           : path                                                   ? path
                                                                    : "/";
}

static int compare_header(struct dc_archive_check *c, struct archive_entry *e,
                          struct dc_err *err)
{
    const struct dc_table_entry *recorded = c->cursor.entry;
    const char *hard_link = archive_entry_hardlink(e), *symlink = archive_entry_symlink(e);
    const uint32_t mode = dc_tar_get_mode(e);
    char link[PATH_MAX];
    struct dc_table_entry found = {
        .link = hard_link ? clean_path(hard_link, link)
                : symlink ? symlink
                          : "",
        .is_hard_link = hard_link != NULL,
        .mode = mode,
        .uid = (uint32_t)archive_entry_uid(e),
        .gid = (uint32_t)archive_entry_gid(e),
        .size = S_ISREG(mode) ? (uint64_t)archive_entry_size(e) : 0,
        .device = S_ISCHR(mode) || S_ISBLK(mode) ? archive_entry_rdev(e) : 0,
        .content = recorded->content,
        .attributes = recorded->attributes};

    if (checksum_acl(e, ARCHIVE_ENTRY_ACL_TYPE_ACCESS, ACL_ACCESS, &found.access_acl, err) !=
            0 ||
        checksum_acl(e, ARCHIVE_ENTRY_ACL_TYPE_DEFAULT, ACL_DEFAULT, &found.default_acl, err) !=
            0)
        return -1;
    const unsigned aspects = dc_compare_entries(recorded, &found);
    dc_differences_add(&c->differences, recorded->path, aspects);
    c->expects_contents = aspects == 0 && S_ISREG(mode) && !hard_link;
    return 0;
}

/* Moves the cursor past the entries before `path`, or to the end if that is NULL. */
static int skip_missing_entries(struct dc_archive_check *c, const char *path,
                                struct dc_err *err)
{
    struct dc_table_cursor *cursor = &c->cursor;

    if (c->is_matched && dc_table_cursor_advance(cursor, err) != 0)
        return -1;
    while (cursor->entry && (!path || dc_table_compare_paths(cursor->entry->path, path) < 0)) {
        if (!c->is_seeking)
            dc_differences_add(&c->differences, cursor->entry->path, DC_ASPECT_MISSING);
        if (dc_table_cursor_advance(cursor, err) != 0)
            return -1;
    }
    c->is_seeking = c->is_matched = c->expects_contents = false;
    (void)dc_record_checksum_finish(&c->content);
    return 0;
}

int dc_archive_check_add_entry(struct dc_archive_check *c, struct archive_entry *e,
                               struct dc_err *err)
{
    char buffer[PATH_MAX];
    const char *path = clean_path(archive_entry_pathname(e), buffer);

    if (skip_missing_entries(c, path, err) != 0)
        return -1;
    c->is_matched = c->cursor.entry && strcmp(c->cursor.entry->path, path) == 0;
    if (c->is_matched)
        return compare_header(c, e, err);
    dc_differences_add(&c->differences, path, DC_ASPECT_EXTRA);
    return 0;
}

int dc_archive_check_skip_entries(struct dc_archive_check *c, uint64_t n, struct dc_err *err)
{
    for (n += c->is_matched; n > 0 && c->cursor.entry; n--)
        if (dc_table_cursor_advance(&c->cursor, err) != 0)
            return -1;
    c->is_matched = false;
    return 0;
}

int dc_archive_check_end(struct dc_archive_check *c, struct dc_err *err)
{
    return skip_missing_entries(c, NULL, err);
}

/* --- Contents --- */

void dc_archive_check_add_data(struct dc_archive_check *c, const void *data, size_t len,
                               uint64_t off)
{
    if (c->expects_contents)
        dc_record_checksum_add(&c->content, data, len, off);
}

void dc_archive_check_end_data(struct dc_archive_check *c)
{
    if (c->expects_contents &&
        dc_record_checksum_finish(&c->content) != c->cursor.entry->content)
        dc_differences_add(&c->differences, c->cursor.entry->path, DC_ASPECT_CONTENTS);
}

/* --- The result --- */

int dc_archive_check_judge(const struct dc_archive_check *c, struct dc_err *err)
{
    char text[DC_DIFFERENCES_TEXT];

    if (c->differences.files == 0)
        return 0;
    return dc_fail(err, DC_CORRUPT, 0,
                   "the archive differs from the files that were backed up: %s",
                   dc_differences_format(&c->differences, text));
}

static int read_contents(struct dc_archive_check *c, struct dc_tar_entries *entries,
                         struct dc_err *err)
{
    const void *data;
    uint64_t off;

    for (size_t len = 1; len > 0; dc_archive_check_add_data(c, data, len, off))
        if (dc_tar_entries_read(entries, &data, &len, &off, err) != 0)
            return -1;
    dc_archive_check_end_data(c);
    return 0;
}

int dc_archive_check_run(const struct dc_table_copy *table, const struct unpack_input *input,
                         struct dc_err *err)
{
    DC_AUTO(dc_archive_check_close) struct dc_archive_check c = {0};
    DC_AUTO(dc_tar_entries_close) struct dc_tar_entries *entries = NULL;
    struct dc_tar_entry e;

    if (dc_archive_check_open(&c, table, false, err) != 0 ||
        dc_tar_entries_open(input, &entries, err) != 0)
        return -1;
    while (dc_tar_entries_next(entries, &e, err) == 0) {
        if (!e.path)
            return dc_archive_check_end(&c, err) == 0 ? dc_archive_check_judge(&c, err) : -1;
        if (dc_archive_check_add_entry(&c, e.header, err) != 0 ||
            (c.expects_contents && read_contents(&c, entries, err) != 0))
            break;
    }
    return -1;
}
