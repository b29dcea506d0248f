// SPDX-License-Identifier: Apache-2.0
/* push/incremental/member_listing.c - writes and parses the records of a listing. */
#include "push/incremental/member_listing.h"

#include <stdlib.h>
#include <string.h>

#include "archive/file_record.h"
#include "decant/cleanup.h"
#include "export/remote_disk.h"

#define TAR_HEADER 512u

static void free_cursor(struct dc_tar_cursor **c)
{
    dc_tar_cursor_free(*c);
}

int dc_member_listing_write(const struct dc_tar_file *tar, uint64_t first, void *to,
                            struct dc_volume_reply *ret, struct dc_err *err)
{
    dc_autobuf struct dc_buf records = DC_BUF(DC_VOLUME_CALL_MAX);
    DC_AUTO(free_cursor) struct dc_tar_cursor *cursor = NULL;
    const size_t total = dc_tar_file_count(tar);
    struct dc_listed_file f;

    if (dc_tar_cursor_new(tar, &cursor, err) != 0)
        return -1;
    for (uint64_t i = first; i < total && records.len < records.max - DC_TABLE_ENTRY_MAX; i++) {
        if (dc_tar_cursor_describe(cursor, (size_t)i, &f, err) != 0)
            return -1;
        const char *path = dc_file_record_get_path(f.path);

        dc_table_add_number(&records, f.member.is_regular);
        dc_table_add_number(&records, f.member.fingerprint);
        dc_table_add_number(&records, f.member.end - f.member.start);
        if (!dc_buf_add(&records, path, strlen(path) + 1))
            return dc_fail(err, DC_NO_MEMORY, 0, "list of files");
    }
    if (records.len > 0)
        memcpy(to, records.data, records.len);
    *ret = (struct dc_volume_reply){.len = records.len, .total = total};
    return 0;
}

static int fetch_records(struct dc_member_listing *l, struct dc_err *err)
{
    const struct dc_volume_call call = {
        .operation = DC_VOLUME_LIST, .off = l->number, .cap = DC_VOLUME_CALL_MAX};
    struct dc_volume_channel *remote =
        l->disk->remote ? dc_remote_disk_get_channel(l->disk->remote) : NULL;
    struct dc_volume_reply reply;

    if (!l->buffer)
        l->buffer = malloc(DC_VOLUME_CALL_MAX);
    if (!l->buffer)
        return dc_fail(err, DC_NO_MEMORY, 0, "list of files");
    if ((remote ? remote->call(remote, &call, l->buffer, &reply, err)
                : dc_member_listing_write(l->disk->tree->tar, l->number, l->buffer, &reply,
                                          err)) != 0)
        return -1;
    if (l->number == 0)
        l->total = reply.total;
    l->at = l->buffer;
    l->end = l->buffer + reply.len;
    return l->total > 0 && l->total <= UINT32_MAX && l->total <= l->disk->size / TAR_HEADER
               ? 0
               : dc_fail_invalid_reply("number of files", err);
}

static bool take_record(struct dc_member_listing *l)
{
    struct dc_listed_member *m = &l->member;
    uint64_t is_regular;

    if (!dc_table_take_number(&l->at, l->end, &is_regular) ||
        !dc_table_take_number(&l->at, l->end, &m->fingerprint) ||
        !dc_table_take_number(&l->at, l->end, &m->archive_bytes) ||
        !dc_table_take_path(&l->at, l->end, &m->path))
        return false;
    m->is_regular = is_regular != 0;
    return m->archive_bytes >= TAR_HEADER && m->archive_bytes <= l->disk->size - l->offset;
}

int dc_member_listing_next(struct dc_member_listing *l, const struct dc_listed_member **ret,
                           struct dc_err *err)
{
    *ret = NULL;
    if (l->number > 0 && l->number == l->total)
        return 0;
    if (l->at == l->end && fetch_records(l, err) != 0)
        return -1;
    if (!take_record(l))
        return dc_fail_invalid_reply("list of files", err);
    l->number++;
    l->offset += l->member.archive_bytes;
    *ret = &l->member;
    return 0;
}

void dc_member_listing_done(struct dc_member_listing *l)
{
    free(dc_steal(l->buffer));
}
