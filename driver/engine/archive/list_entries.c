// SPDX-License-Identifier: Apache-2.0
/*
 * archive/list_entries.c - lists a local tar or zip archive, to find out how much space it
 * needs.
 */
#include "archive/list_entries.h"

#include <archive.h>
#include <archive_entry.h>
#include <unistd.h>

#include "archive/entry_reader.h"
#include "base/num.h"
#include "decant/cleanup.h"

#define READ_BYTES (64 * DC_KIB)

struct listing {
    int fd;
    struct archive *archive;
    /* Decompresses the file for `entries`, which needs to see the headers. */
    struct archive *decoder;
    struct entry_reader entries;
    bool is_compressed;
};

static void listing_done(struct listing *l)
{
    (void)archive_read_free(l->archive);
    (void)archive_read_free(l->decoder);
    entry_reader_done(&l->entries);
}

static int copy_decoder_error(struct listing *l)
{
    archive_copy_error(l->archive, l->decoder);
    return ARCHIVE_FATAL;
}

static la_ssize_t read_decoded(struct archive *a, void *arg, const void **ret)
{
    struct listing *l = arg;
    size_t len = 0;
    la_int64_t at;
    const int rc = archive_read_data_block(l->decoder, ret, &len, &at);

    (void)a;
    if (rc == ARCHIVE_EOF)
        return 0;
    return rc == ARCHIVE_OK ? (la_ssize_t)len : copy_decoder_error(l);
}

static int open_listing(struct listing *l)
{
    struct archive_entry *e;

    (void)archive_read_support_format_raw(l->decoder);
    (void)archive_read_support_filter_gzip(l->decoder);
    (void)archive_read_support_filter_zstd(l->decoder);
    (void)archive_read_support_filter_xz(l->decoder);
    (void)archive_read_support_filter_bzip2(l->decoder);
    (void)archive_read_support_format_tar(l->archive);
    (void)lseek(l->fd, 0, SEEK_SET);
    if (archive_read_open_fd(l->decoder, l->fd, READ_BYTES) != ARCHIVE_OK ||
        archive_read_next_header(l->decoder, &e) != ARCHIVE_OK)
        return copy_decoder_error(l);
    l->is_compressed = archive_filter_code(l->decoder, 0) != ARCHIVE_FILTER_NONE;
    if (l->is_compressed)
        return entry_reader_open(&l->entries, l->archive, read_decoded, l);
    /* Given the file itself, libarchive seeks past the contents. */
    (void)archive_read_support_format_zip_seekable(l->archive);
    (void)lseek(l->fd, 0, SEEK_SET);
    return archive_read_open_fd(l->archive, l->fd, READ_BYTES);
}

static int read_entry(struct listing *l, struct archive_entry **ret)
{
    const int rc = l->is_compressed ? entry_reader_next(&l->entries, ret)
                                    : archive_read_next_header(l->archive, ret);

    if (rc != ARCHIVE_OK && rc != ARCHIVE_WARN)
        return rc;
    return l->is_compressed ? ARCHIVE_OK : entry_correct_name(l->archive, l->fd, *ret);
}

int dc_archive_list_entries(int fd, dc_archive_visit_fn *visit, void *arg, struct dc_err *err)
{
    DC_AUTO(listing_done)
    struct listing l = {.fd = fd, .archive = archive_read_new(), .decoder = archive_read_new()};
    struct archive_entry *e;

    if (!l.archive || !l.decoder)
        return dc_fail(err, DC_NO_MEMORY, 0, "archive reader");
    int rc = open_listing(&l);
    while (rc == ARCHIVE_OK && (rc = read_entry(&l, &e)) == ARCHIVE_OK) {
        const char *path = archive_entry_pathname(e); /* NULL for a non-ASCII name in a zip */

        if (!visit(arg, path ? path : "", (uint64_t)archive_entry_size(e)))
            return 0;
    }
    if (rc == ARCHIVE_EOF)
        return 0;
    const char *text = archive_error_string(l.archive);
    return dc_fail(err, DC_CORRUPT, 0, "cannot list the archive: %s",
                   text ? text : "it is damaged");
}
