// SPDX-License-Identifier: Apache-2.0
/*
 * cli/transfer/download_file.c - writes a download to FILE.part, and renames it once it is
 * verified.
 */
#include "cli/transfer/download.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/num.h"
#include "base/system/required_memory.h"
#include "base/text/text.h"
#include "cli/transfer/upload.h"
#include "decant/cleanup.h"

#define READ_BYTES (256u * 1024)

static int open_stdout(struct cli_target *t, struct dc_err *err)
{
    if (isatty(STDOUT_FILENO))
        return dc_fail(err, DC_DEVICE, 0,
                       "standard output is a terminal. Redirect it to a file or a pipe");
    return dc_digest_new("sha256", &t->stream_digest, err) == 0
               ? dc_extents_digest_new(&t->stream_extents_digest, err)
               : -1;
}

static int write_stdout(struct cli_target *t, const void *data, size_t len, struct dc_err *err)
{
    if (fwrite(data, 1, len, stdout) != len || fflush(stdout) != 0)
        return dc_fail(err, DC_DEVICE, errno, "write to standard output");
    t->size += len;
    return t->uses_extents_digest
               ? dc_extents_digest_add(t->stream_extents_digest, 0, data, len, err)
               : dc_digest_add(t->stream_digest, data, len, err);
}

int cli_target_open(const char *path, struct cli_target *ret, struct dc_err *err)
{
    struct stat st;

    *ret = (struct cli_target){.path = path};
    if (strcmp(path, "-") == 0)
        return open_stdout(ret, err);
    if (dc_ends_with(path, "/") || (stat(path, &st) == 0 && S_ISDIR(st.st_mode)))
        return dc_fail(err, DC_DEVICE, 0,
                       "cannot download into the directory %s. Set --to to a file, such as "
                       "files.tar.gz or disk.qcow2",
                       path);
    if (dc_path_is_descriptor(path))
        return dc_fail(err, DC_DEVICE, 0,
                       "%s is an open file descriptor. To write to standard output, use --to -",
                       path);
    if (lstat(path, &st) == 0)
        return dc_fail(err, DC_EXISTS, 0,
                       "%s exists. Delete it, or choose another name for --to", path);
    if (dc_part_file_open(path, DC_PART_RESUME, 0666, &ret->part, err) != 0)
        return -1;
    if (fstat(ret->part.fd, &st) != 0)
        return dc_fail(err, DC_DEVICE, errno, "stat %s", ret->part.path);
    ret->size = (uint64_t)st.st_size;
    return 0;
}

void cli_target_close(struct cli_target *t)
{
    struct stat st;
    /* An empty file has nothing to resume. */
    const bool is_empty = t->part.path && fstat(t->part.fd, &st) == 0 && st.st_size == 0;

    dc_part_file_close(&t->part, !is_empty);
    if (t->stream_digest)
        dc_digest_free(dc_steal(t->stream_digest));
    dc_extents_digest_free_at(&t->stream_extents_digest);
}

int cli_target_write_zeros(struct cli_target *t, uint64_t len, struct dc_err *err)
{
    static char zeros[64 * 1024];

    if (t->stream_digest) {
        for (uint64_t done = 0; done < len; done += sizeof zeros)
            if (write_stdout(t, zeros, (size_t)DC_MIN(len - done, sizeof zeros), err) != 0)
                return -1;
        return 0;
    }
    if (ftruncate(t->part.fd, (off_t)(t->size + len)) != 0)
        return dc_fail(err, errno == ENOSPC ? DC_NO_SPACE : DC_DEVICE, errno, "write %s",
                       t->part.path);
    t->size += len;
    return 0;
}

int cli_target_write(struct cli_target *t, const void *data, size_t len, struct dc_err *err)
{
    const char *from = data;

    if (t->stream_digest)
        return write_stdout(t, data, len, err);
    if (dc_all_zero(data, len))
        return cli_target_write_zeros(t, len, err);
    while (len > 0) {
        ssize_t n = pwrite(t->part.fd, from, len, (off_t)t->size);

        if (n < 0 && errno == EINTR)
            continue;
        if (n <= 0)
            return dc_fail(err, errno == ENOSPC ? DC_NO_SPACE : DC_DEVICE, errno, "write %s",
                           t->part.path);
        from += n;
        len -= (size_t)n;
        t->size += (uint64_t)n;
    }
    return 0;
}

int cli_target_reset(struct cli_target *t, struct dc_err *err)
{
    if (t->stream_digest)
        return t->size == 0 ? 0
                            : dc_fail(err, DC_CHANGED, 0,
                                      "the download has to start over. Discard the output, and "
                                      "run the command again");
    if (ftruncate(t->part.fd, 0) != 0)
        return dc_fail(err, DC_DEVICE, errno, "write %s", t->part.path);
    t->size = 0;
    return 0;
}

/* Read the file back, except for its holes. */
static int digest_extents(const struct cli_upload_file *image,
                          bool (*step)(void *arg, uint64_t done), void *arg,
                          char ret[DC_DIGEST_TEXT], struct dc_err *err)
{
    DC_AUTO(dc_extents_digest_free_at) struct dc_extents_digest *d = NULL;
    dc_autofree char *part = dc_xmalloc(READ_BYTES);

    if (dc_extents_digest_new(&d, err) != 0)
        return -1;
    for (uint64_t off = 0; off < image->size;) {
        struct dc_extent e;

        if (cli_upload_file_read_extent(image, off, part, READ_BYTES, &e, err) != 0 ||
            dc_extents_digest_add(d, e.zeros, part, (size_t)e.len, err) != 0)
            return -1;
        off += e.zeros + e.len;
        if (!step(arg, off))
            return dc_fail(err, DC_CANCELLED, 0, "interrupted");
    }
    return dc_extents_digest_finish(d, ret, err);
}

int cli_target_digest(const struct cli_target *t, bool (*step)(void *arg, uint64_t done),
                      void *arg, char ret[DC_DIGEST_TEXT], struct dc_err *err)
{
    const struct cli_upload_file image = {
        .path = t->part.path, .fd = t->part.fd, .size = t->size};

    if (t->uses_extents_digest)
        return t->stream_digest ? dc_extents_digest_finish(t->stream_extents_digest, ret, err)
                                : digest_extents(&image, step, arg, ret, err);
    if (t->stream_digest)
        return dc_digest_finish(t->stream_digest, ret, err);
    return cli_upload_file_digest(&image, "sha256", step, arg, ret, err);
}

int cli_target_finish(struct cli_target *t, struct dc_err *err)
{
    return t->stream_digest ? 0 : dc_part_file_commit(&t->part, false, err);
}
