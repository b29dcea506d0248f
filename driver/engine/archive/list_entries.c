// SPDX-License-Identifier: Apache-2.0
/*
 * archive/list_entries.c - lists a local tar or zip archive, to find out how much space it
 * needs.
 */
#include "archive/list_entries.h"

#include <archive.h>
#include <archive_entry.h>
#include <unistd.h>

#include "base/num.h"

int dc_archive_list_entries(int fd, dc_archive_visit_fn *visit, void *arg, struct dc_err *err)
{
    struct archive *a = archive_read_new();
    struct archive_entry *e;

    if (!a)
        return dc_fail(err, DC_NO_MEMORY, 0, "archive reader");
    (void)archive_read_support_format_tar(a);
    (void)archive_read_support_format_zip_seekable(a);
    (void)archive_read_support_filter_gzip(a);
    (void)archive_read_support_filter_zstd(a);
    (void)archive_read_support_filter_xz(a);
    (void)archive_read_support_filter_bzip2(a);
    (void)lseek(fd, 0, SEEK_SET);
    int rc = archive_read_open_fd(a, fd, 64 * DC_KIB);
    while (rc == ARCHIVE_OK) {
        rc = archive_read_next_header(a, &e);
        if (rc != ARCHIVE_OK && rc != ARCHIVE_WARN)
            break;
        const char *path = archive_entry_pathname(e); /* NULL for a non-ASCII name in a zip */
        rc = visit(arg, path ? path : "", (uint64_t)archive_entry_size(e)) ? ARCHIVE_OK
                                                                           : ARCHIVE_EOF;
    }
    if (rc != ARCHIVE_EOF)
        (void)dc_fail(err, DC_CORRUPT, 0, "cannot list the archive: %s",
                      archive_error_string(a) ? archive_error_string(a) : "it is damaged");
    (void)archive_read_free(a);
    return rc == ARCHIVE_EOF ? 0 : -1;
}
