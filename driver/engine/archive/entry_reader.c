// SPDX-License-Identifier: Apache-2.0
/* archive/entry_reader.c - applies the pax records that libarchive misses. */
#include "archive/entry_reader.h"

#include <archive_entry.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "archive/ustar_block.h"
#include "base/num.h"
#include "base/system/files.h"
#include "decant/cleanup.h"

/* A block and 1 MiB of records, which is more than Decant writes. */
#define PAX_HEADER_MAX (USTAR_BLOCK + DC_MIB)

static int fail_no_memory(struct archive *a)
{
    archive_set_error(a, ENOMEM, "out of memory");
    return ARCHIVE_FATAL;
}

/* `header` has the first `len` bytes of the entry's headers. */
static int apply_records(struct archive *a, struct archive_entry *e, const char *header,
                         size_t len, enum dc_file_allocation *ret)
{
    const size_t size = len < USTAR_BLOCK ? 0 : ustar_get_records_size(header);

    if (size == 0 || size > len - USTAR_BLOCK)
        return ARCHIVE_OK;
    const struct dc_pax_file file = dc_pax_describe_file(header + USTAR_BLOCK, size);
    *ret = file.marked_as;
    if (!file.has_shortened_name)
        return ARCHIVE_OK;
    dc_autofree char *name = strndup(file.name, file.name_len);
    if (!name)
        return fail_no_memory(a);
    archive_entry_copy_pathname(e, name);
    return ARCHIVE_OK;
}

/* Keeps the part of the current header that lies in the current buffer, before `end`. */
static void keep_header(struct entry_reader *r, uint64_t end)
{
    const uint64_t at = r->header_at + r->header.len;

    end = DC_MIN(end, r->header_at + PAX_HEADER_MAX);
    if (r->input_at <= at && at < end)
        (void)dc_buf_add(&r->header, r->input + (at - r->input_at), (size_t)(end - at));
}

static la_ssize_t read_input(struct archive *a, void *arg, const void **ret)
{
    struct entry_reader *r = arg;

    if (r->in_header)
        keep_header(r, r->input_end);
    r->input_at = r->input_end;
    const la_ssize_t n = r->read(a, r->arg, ret);
    if (n > 0) {
        r->input = *ret;
        r->input_end += (uint64_t)n;
    }
    return n;
}

int entry_reader_open(struct entry_reader *r, struct archive *a, archive_read_callback *read,
                      void *arg)
{
    /* Opening reads the start of the first header, to detect the format. */
    *r = (struct entry_reader){.archive = a,
                               .read = read,
                               .arg = arg,
                               .in_header = true,
                               .header = DC_BUF(PAX_HEADER_MAX)};
    return archive_read_open(a, r, NULL, read_input, NULL);
}

int entry_reader_skip_data(struct entry_reader *r)
{
    if (archive_read_data_skip(r->archive) < ARCHIVE_WARN)
        return ARCHIVE_FATAL;
    r->in_header = true;
    r->header_at = (uint64_t)archive_filter_bytes(r->archive, 0);
    dc_buf_reset(&r->header);
    return ARCHIVE_OK;
}

static int complete_file(struct entry_reader *r, struct archive_entry *e)
{
    const int64_t consumed = archive_filter_bytes(r->archive, 0);

    keep_header(r, DC_MIN((uint64_t)consumed, r->input_end));
    if (r->header.failed)
        return fail_no_memory(r->archive);
    if (apply_records(r->archive, e, r->header.data, r->header.len, &r->allocation) !=
        ARCHIVE_OK)
        return ARCHIVE_FATAL;
    if (r->allocation == DC_FILE_DENSE && archive_entry_sparse_count(e) > 0)
        r->allocation = DC_FILE_SPARSE;
    return ARCHIVE_OK;
}

int entry_reader_next(struct entry_reader *r, struct archive_entry **ret)
{
    if (!r->in_header && entry_reader_skip_data(r) != ARCHIVE_OK)
        return ARCHIVE_FATAL;
    const int rc = archive_read_next_header(r->archive, ret);
    r->in_header = false;
    r->allocation = DC_FILE_DENSE;
    if ((rc != ARCHIVE_OK && rc != ARCHIVE_WARN) || archive_entry_filetype(*ret) != AE_IFREG)
        return rc;
    return complete_file(r, *ret) == ARCHIVE_OK ? rc : ARCHIVE_FATAL;
}

void entry_reader_done(struct entry_reader *r)
{
    dc_buf_free(&r->header);
}

int entry_correct_name(struct archive *a, int fd, struct archive_entry *e)
{
    enum dc_file_allocation unused;

    if (archive_entry_sparse_count(e) == 0)
        return ARCHIVE_OK;
    const int64_t at = archive_read_header_position(a), end = archive_filter_bytes(a, 0);
    const size_t len = DC_MIN((size_t)(end - at), PAX_HEADER_MAX);
    dc_autofree char *header = malloc(len);
    if (!header)
        return fail_no_memory(a);
    return apply_records(a, e, header, dc_file_read_at(fd, header, len, (uint64_t)at), &unused);
}
