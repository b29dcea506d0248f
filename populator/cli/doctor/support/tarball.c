// SPDX-License-Identifier: Apache-2.0
/* cli/doctor/support/tarball.c - writes a .tar.gz file with libarchive. */
#include "cli/doctor/support/tarball.h"

#include <archive.h>
#include <archive_entry.h>
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "base/system/required_memory.h"
#include "base/time/clock.h"

static int fail_to_write(const struct cli_tarball *t, int error, struct dc_err *err)
{
    return dc_fail(err, DC_UNAVAILABLE, error > 0 ? error : 0, "cannot write %s", t->path);
}

int cli_create_tarball(struct cli_tarball *t, const char *path, struct dc_err *err)
{
    *t = (struct cli_tarball){.path = path,
                              .fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600)};
    if (t->fd < 0)
        return fail_to_write(t, errno, err);
    t->archive = dc_xcheck(archive_write_new());
    if (archive_write_set_format_pax_restricted(t->archive) == ARCHIVE_OK &&
        archive_write_add_filter_gzip(t->archive) == ARCHIVE_OK &&
        archive_write_open_fd(t->archive, t->fd) == ARCHIVE_OK)
        return 0;
    (void)fail_to_write(t, archive_errno(t->archive), err);
    return cli_finish_tarball(t, err);
}

int cli_add_to_tarball(struct cli_tarball *t, const char *name, const char *text,
                       struct dc_err *err)
{
    struct archive_entry *entry = dc_xcheck(archive_entry_new());
    const size_t len = strlen(text);

    archive_entry_set_pathname(entry, name);
    archive_entry_set_mode(entry, AE_IFREG | 0600);
    archive_entry_set_size(entry, (la_int64_t)len);
    archive_entry_set_mtime(entry, dc_clock_wall_ms() / 1000, 0);
    const int rc = archive_write_header(t->archive, entry);

    archive_entry_free(entry);
    if (rc != ARCHIVE_OK || archive_write_data(t->archive, text, len) != (la_ssize_t)len)
        return fail_to_write(t, archive_errno(t->archive), err);
    return 0;
}

int cli_finish_tarball(struct cli_tarball *t, struct dc_err *err)
{
    if (err->kind == DC_OK && archive_write_close(t->archive) != ARCHIVE_OK)
        (void)fail_to_write(t, archive_errno(t->archive), err);
    (void)archive_write_free(t->archive);
    if (close(t->fd) != 0 && err->kind == DC_OK)
        (void)fail_to_write(t, errno, err);
    if (err->kind == DC_OK)
        return 0;
    (void)unlink(t->path);
    return -1;
}
