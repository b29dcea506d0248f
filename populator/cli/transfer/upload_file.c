// SPDX-License-Identifier: Apache-2.0
/* cli/transfer/upload_file.c - the file that is uploaded: its size, identity and checksum. */
#include "cli/transfer/upload.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <linux/fs.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "archive/tar_header.h"
#include "archive/virtual_tar.h"
#include "base/crypto/hash.h"
#include "base/num.h"
#include "base/system/files.h"
#include "base/system/required_memory.h"
#include "base/time/clock.h"
#include "cli/common/wait.h"
#include "decant/cleanup.h"
#include "fill/source_hold.h"

#define PART_BYTES (1u << 20)
/* Number of bytes at each end of the file that go into its fingerprint. */
#define EDGE_BYTES (64u << 10)

/* --- Writers --- */

struct cli_upload_guard {
    struct dc_source_hold hold;
    struct stat opened;
};

/* Refuse a disk that is in use, and keep writers away. `path` must lead to `opened`. */
static int take_guard(struct cli_upload_file *i, const char *path, const struct stat *opened,
                      struct dc_err *err)
{
    i->guard = dc_xmalloc(sizeof *i->guard);
    *i->guard = (struct cli_upload_guard){.opened = *opened};
    return dc_source_hold_take(&i->guard->hold, path, err);
}

static void release_guard(struct cli_upload_file *i)
{
    if (i->guard)
        dc_source_hold_release(&i->guard->hold);
    free(dc_steal(i->guard));
}

/*
 * Call this after each read from `fd`, and before its result is sent. A check at the end would
 * be too late, because the PVC is bound as soon as the last byte has arrived.
 */
static int check_unchanged(const struct cli_upload_file *i, int fd, struct dc_err *err)
{
    struct stat now;

    if (!i->guard)
        return 0;
    const struct stat *opened = &i->guard->opened;
    if (!S_ISREG(opened->st_mode))
        return dc_source_hold_renew(&i->guard->hold, err);
    if (fstat(fd, &now) != 0)
        return dc_fail(err, DC_REMOTE, errno, "stat %s", i->path);
    if (now.st_size == opened->st_size && now.st_mtim.tv_sec == opened->st_mtim.tv_sec &&
        now.st_mtim.tv_nsec == opened->st_mtim.tv_nsec)
        return 0;
    return dc_fail(err, DC_CHANGED, 0,
                   "%s changed while it was read. Once nothing writes to it, run the command "
                   "again",
                   i->path);
}

/* --- Opening --- */

static int get_file_size(int fd, const struct stat *st, uint64_t *ret, struct dc_err *err)
{
    if (S_ISREG(st->st_mode)) {
        *ret = (uint64_t)st->st_size;
        return 0;
    }
    if (S_ISBLK(st->st_mode))
        return ioctl(fd, BLKGETSIZE64, ret) == 0
                   ? 0
                   : dc_fail(err, DC_REMOTE, errno, "size of the device");
    return dc_fail(err, DC_UNSUPPORTED, 0, "expected a file or a block device");
}

static int compute_fingerprint(struct cli_upload_file *i, const struct stat *st,
                               struct dc_err *err)
{
    dc_autofree char *edges = dc_xmalloc((size_t)2 * EDGE_BYTES);
    size_t part = (size_t)DC_MIN(i->size, EDGE_BYTES);
    char hex[DC_SHA256_HEX];

    for (size_t done = 0; done < 2 * part;) {
        uint64_t off = done < part ? done : i->size - part + (done - part);
        size_t left = done < part ? part - done : 2 * part - done;
        ssize_t n = cli_upload_file_read(i, off, edges + done, left, err);

        if (n < 0)
            return -1;
        done += (size_t)n;
    }
    if (dc_sha256_hex(edges, 2 * part, hex, err) != 0)
        return -1;
    (void)snprintf(i->fingerprint, sizeof i->fingerprint, "%" PRIu64 " %lld.%09ld %.32s",
                   i->size, (long long)st->st_mtim.tv_sec, st->st_mtim.tv_nsec, hex);
    return 0;
}

int cli_upload_file_open(const char *path, struct cli_upload_file *ret, struct dc_err *err)
{
    struct cli_upload_file i = {.path = path,
                                .fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK)};
    struct stat st;

    if (i.fd < 0)
        return dc_fail(err, errno == ENOENT ? DC_NOT_FOUND : DC_DENIED, errno, "open %s", path);
    if (fstat(i.fd, &st) != 0)
        (void)dc_fail(err, DC_REMOTE, errno, "stat");
    else if (get_file_size(i.fd, &st, &i.size, err) == 0 && i.size == 0)
        (void)dc_fail(err, DC_UNSUPPORTED, 0, "it is empty");
    if (err->kind != DC_OK || compute_fingerprint(&i, &st, err) != 0) {
        cli_upload_file_close(&i);
        return dc_wrap(err, "%s", path);
    }
    if (take_guard(&i, path, &st, err) != 0) {
        cli_upload_file_close(&i);
        return -1;
    }
    *ret = i;
    return 0;
}

static bool is_interrupted(void *arg, struct dc_err *err)
{
    struct cli_session *s = arg;

    if (dc_loop_step(s->loop, 0, err) == 0 && s->interrupted)
        (void)dc_fail(err, DC_CANCELLED, 0, "interrupted");
    return err->kind != DC_OK;
}

void cli_upload_prevent_resume(struct cli_upload_file *i)
{
    (void)snprintf(i->fingerprint, sizeof i->fingerprint, "once %" PRId64 " %" PRIu64,
                   dc_clock_wall_ms(), dc_clock_ns());
    i->starts_over = true;
}

static void print_listed_files(void *session, uint64_t files)
{
    cli_print_listing(session, files);
}

int cli_upload_open_directory(struct cli_session *s, const char *path,
                              struct cli_upload_file *ret, struct dc_err *err)
{
    const struct dc_export_cancel_hook watch = {
        .stopped = is_interrupted, .on_listed = print_listed_files, .arg = s};
    char skipped[DC_LEFT_OUT_SIZE];

    *ret = (struct cli_upload_file){.path = path, .fd = -1};
    /* This holds a disk.img. The tar itself detects changes to the files. */
    if (take_guard(ret, path, &(struct stat){.st_mode = S_IFDIR}, err) != 0)
        return -1;
    const int rc = dc_tar_file_open(path, NULL, &watch, &ret->directory, err);
    cli_erase_step(s);
    if (rc != 0)
        return dc_wrap(err, "%s", path);
    ret->size = dc_tar_file_size(ret->directory);
    cli_upload_prevent_resume(ret);
    dc_left_out_text(dc_tar_file_left_out(ret->directory), skipped);
    if (skipped[0])
        cli_notify(s, "skipping %s", skipped);
    return 0;
}

static int buffer_stream(struct cli_session *s, int from, struct cli_upload_file *i,
                         struct dc_err *err)
{
    char part[EDGE_BYTES];

    while (!is_interrupted(s, err)) {
        if (poll(&(struct pollfd){.fd = from, .events = POLLIN}, 1, 100) <= 0)
            continue;
        const ssize_t n = read(from, part, sizeof part);
        if (n < 0 && (errno == EINTR || errno == EAGAIN))
            continue;
        if (n < 0)
            return dc_fail(err, DC_REMOTE, errno, "read %s", i->path);
        if (check_unchanged(i, from, err) != 0)
            return -1;
        if (n == 0)
            return i->size > 0 ? 0 : dc_fail(err, DC_UNSUPPORTED, 0, "%s is empty", i->path);
        if (dc_all_zero(part, (size_t)n)
                ? ftruncate(i->fd, (off_t)i->size + n) != 0
                : dc_file_write_at(i->fd, part, (size_t)n, i->size) != (size_t)n)
            return dc_fail(err, DC_DEVICE, errno, "buffer %s in $TMPDIR", i->path);
        i->size += (uint64_t)n;
    }
    return -1;
}

int cli_upload_open_stream(struct cli_session *s, const char *path, struct cli_upload_file *ret,
                           struct dc_err *err)
{
    const bool is_stdin = strcmp(path, "-") == 0;
    const char *tmp = dc_spill_dir_or_default(NULL);
    dc_autoclose int from = is_stdin ? fcntl(STDIN_FILENO, F_DUPFD_CLOEXEC, 0)
                                     : open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    struct stat st;

    if (from < 0 || fstat(from, &st) != 0)
        return dc_fail(err, DC_DENIED, errno, "open %s", path);
    if (isatty(from))
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "standard input is a terminal. Pipe the data into this command");
    *ret = (struct cli_upload_file){.path = is_stdin ? "standard input" : path,
                                    .fd = dc_file_create_spill(tmp, ret)};
    if (ret->fd < 0)
        return dc_fail(err, DC_DEVICE, errno, "create a temporary file in %s", tmp);
    cli_upload_prevent_resume(ret);
    /* The shell may have redirected standard input from a disk. */
    if (take_guard(ret, is_stdin ? "/dev/stdin" : path, &st, err) != 0)
        return -1;
    cli_notify(s, "buffering %s in %s", ret->path, tmp);
    const int rc = buffer_stream(s, from, ret, err);
    release_guard(ret);
    return rc;
}

int cli_upload_wrap_file(struct cli_upload_file *i, const char *name, struct dc_err *err)
{
    const char *slash = strrchr(i->path, '/');
    struct stat st;

    if (fstat(i->fd, &st) != 0)
        return dc_fail(err, DC_REMOTE, errno, "stat %s", i->path);
    if (!name)
        name = slash ? slash + 1 : i->path;
    const struct dc_tar_entry e = {.path = name,
                                   .mode = i->is_stream ? 0644 : st.st_mode & 0777,
                                   .uid = st.st_uid,
                                   .gid = st.st_gid,
                                   .size = (int64_t)i->size,
                                   .modified_s = st.st_mtime};
    i->tar_header = DC_BUF(DC_TAR_HEADER_MAX);
    if (!dc_tar_add_header(&i->tar_header, &e))
        return dc_fail(err, DC_BAD_INPUT, 0, "the file's name is too long for a tar header");
    i->file_size = i->size;
    i->size = i->tar_header.len + dc_align_up(i->size, DC_TAR_BLOCK_BYTES) + DC_TAR_END_BYTES;

    /*
     * Add the name to the fingerprint, so that an upload under another name does not resume
     * after the old tar header.
     */
    const size_t len = strlen(i->fingerprint);
    (void)snprintf(i->fingerprint + len, sizeof i->fingerprint - len, " %08" PRIx32,
                   (uint32_t)dc_hash_text(name));
    return 0;
}

void cli_upload_file_close(struct cli_upload_file *i)
{
    dc_tar_file_close(dc_steal(i->directory));
    release_guard(i);
    dc_buf_free(&i->tar_header);
    dc_close_at(&i->fd);
    i->fd = -1;
}

/* --- Reading --- */

static ssize_t read_file(const struct cli_upload_file *i, uint64_t off, void *to, size_t cap,
                         struct dc_err *err)
{
    ssize_t n;

    do
        n = pread(i->fd, to, cap, (off_t)off);
    while (n < 0 && errno == EINTR);
    if (n < 0)
        return dc_fail(err, DC_REMOTE, errno, "read %s at byte %" PRIu64, i->path, off);
    if (n == 0)
        return dc_fail(err, DC_CHANGED, 0,
                       "%s ends at byte %" PRIu64 " and had %" PRIu64 " when it was opened",
                       i->path, off, i->size);
    return check_unchanged(i, i->fd, err) == 0 ? n : -1;
}

ssize_t cli_upload_file_read(const struct cli_upload_file *i, uint64_t off, void *to,
                             size_t cap, struct dc_err *err)
{
    const uint64_t start = i->tar_header.len, end = start + i->file_size;

    if (i->directory)
        return dc_tar_file_read(i->directory, off, to, cap, err) == 0 ? (ssize_t)cap : -1;
    if (start == 0)
        return read_file(i, off, to, cap, err);
    if (off >= start && off < end)
        return read_file(i, off - start, to, (size_t)DC_MIN(cap, end - off), err);
    if (off < start) {
        cap = (size_t)DC_MIN(cap, start - off);
        memcpy(to, i->tar_header.data + off, cap);
    } else {
        memset(to, 0, cap);
    }
    return (ssize_t)cap;
}

/* Return the length of the hole at `off`, or 0 if there may be data. */
static uint64_t measure_hole(const struct cli_upload_file *i, uint64_t off)
{
    const uint64_t start = i->tar_header.len, size = start > 0 ? i->file_size : i->size;
    struct stat st;

    if (i->directory || off < start || off - start >= size)
        return 0;
    off -= start;
    off_t data = lseek(i->fd, (off_t)off, SEEK_DATA);
    /* ENXIO means a final hole, or that the file has shrunk, which a read then reports. */
    if (data < 0 && errno == ENXIO && fstat(i->fd, &st) == 0)
        data = st.st_size;
    return data > (off_t)off ? DC_MIN((uint64_t)data, size) - off : 0;
}

int cli_upload_file_read_extent(const struct cli_upload_file *i, uint64_t off, void *to,
                                size_t cap, struct dc_extent *ret, struct dc_err *err)
{
    const uint64_t hole = measure_hole(i, off);
    const ssize_t n =
        hole > 0 ? check_unchanged(i, i->fd, err)
                 : cli_upload_file_read(i, off, to, (size_t)DC_MIN(i->size - off, cap), err);

    *ret = (struct dc_extent){hole, (uint64_t)DC_MAX(n, 0)};
    return n < 0 ? -1 : 0;
}

static int digest_all(const struct cli_upload_file *i, struct dc_digest *d,
                      bool (*step)(void *arg, uint64_t done), void *arg, struct dc_err *err)
{
    dc_autofree char *part = dc_xmalloc(PART_BYTES);

    for (uint64_t off = 0; off < i->size;) {
        uint64_t left = i->size - off;
        ssize_t n = cli_upload_file_read(i, off, part, (size_t)DC_MIN(left, PART_BYTES), err);

        if (n < 0 || dc_digest_add(d, part, (size_t)n, err) != 0)
            return -1;
        off += (uint64_t)n;
        if (!step(arg, off))
            return dc_fail(err, DC_CANCELLED, 0, "interrupted");
    }
    return 0;
}

int cli_upload_file_digest(const struct cli_upload_file *i, const char *wanted,
                           bool (*step)(void *arg, uint64_t done), void *arg,
                           char ret[DC_DIGEST_TEXT], struct dc_err *err)
{
    char algorithm[16], whole[DC_DIGEST_TEXT], found[DC_DIGEST_TEXT];
    struct dc_digest *d = NULL;

    if (dc_checksum_parse_or_algorithm(wanted, whole, err) != 0)
        return -1;
    (void)snprintf(algorithm, sizeof algorithm, "%.*s", (int)strcspn(whole, ":"), whole);
    if (dc_digest_new(algorithm, &d, err) != 0)
        return -1;
    int rc = digest_all(i, d, step, arg, err);
    if (rc == 0)
        rc = dc_digest_finish(d, found, err);
    dc_digest_free(d);
    if (rc != 0)
        return -1;
    if (strchr(whole, ':') && strcmp(found, whole) != 0)
        return dc_fail(err, DC_CORRUPT, 0, "%s has the checksum %s instead of %s", i->path,
                       found, whole);
    memcpy(ret, found, sizeof found);
    return 0;
}
