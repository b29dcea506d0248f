// SPDX-License-Identifier: Apache-2.0
/*
 * source/file.c - reads a local file or block device, a volume, or the disk of a mounted image.
 *
 * Reads are blocking. Holes in sparse files are returned as zero spans without being read. A
 * file's size and modification time are checked at the end of each range to detect changes.
 * Long ranges of a block device are read ahead with direct I/O. Concurrent writes to a device
 * are not detected.
 */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <linux/fs.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/num.h"
#include "base/system/device_reader.h"
#include "base/system/files.h"
#include "base/system/sandbox_broker.h"
#include "base/text/text.h"
#include "decant/cleanup.h"
#include "location/source_kinds.h"
#include "source/http/parallel_ranges.h"
#include "source/source.h"

/* --- Finding holes in sparse files --- */

struct source_extents {
    int fd;
    uint64_t size;          /* File size. */
    bool cannot_find_holes; /* Holes cannot be detected, so treat everything as data. */
    bool hole;              /* Whether [from, to) is a hole or data. */
    uint64_t from, to;
    uint64_t unscanned_bytes; /* Bytes assumed to be data after a long series of small holes. */
};

/* Maximum small holes skipped by one find_data_end() call. */
enum { SMALL_HOLES_AT_ONCE = 64 };
/*
 * When a scan finds only small holes, scanning further costs as much as reading, so the
 * following bytes are assumed to be data. The amount doubles with each such scan, within these
 * limits, which bounds the zeros read needlessly.
 */
#define UNSCANNED_MIN (4 * DC_MIB)
#define UNSCANNED_MAX (64 * DC_MIB)

/*
 * Returns the offset of the next data or hole at or after `pos`, or the file size if there is
 * none.
 */
static uint64_t next_extent(struct source_extents *e, uint64_t pos, int whence)
{
    off_t at = lseek(e->fd, (off_t)pos, whence);

    if (at >= 0)
        return DC_MIN((uint64_t)at, e->size);
    if (errno != ENXIO) /* ENXIO means no match before the end of the file. */
        e->cannot_find_holes = true;
    return e->size;
}

/* Returns where the data at `pos` ends, ignoring holes smaller than SOURCE_HOLE_MIN. */
static uint64_t find_data_end(struct source_extents *e, uint64_t pos)
{
    uint64_t end = pos;

    for (int i = 0; i < SMALL_HOLES_AT_ONCE; i++) {
        end = next_extent(e, end, SEEK_HOLE);
        uint64_t data = end < e->size ? next_extent(e, end, SEEK_DATA) : end;

        if (end == e->size || data - end >= SOURCE_HOLE_MIN) {
            e->unscanned_bytes = 0;
            return end;
        }
        end = data; /* Equals the file size if the file ends with this hole. */
    }
    e->unscanned_bytes = DC_MIN(DC_MAX(2 * e->unscanned_bytes, UNSCANNED_MIN), UNSCANNED_MAX);
    return end + DC_MIN(e->unscanned_bytes, e->size - end);
}

static void find_extents(struct source_extents *e, uint64_t pos)
{
    uint64_t data = next_extent(e, pos, SEEK_DATA);

    e->from = pos;
    e->hole = data - pos >= SOURCE_HOLE_MIN;
    e->to = e->hole ? data : find_data_end(e, data);
    if (e->to <= pos) /* The file is being modified. */
        e->cannot_find_holes = true;
}

/*
 * Returns true if `pos`, which must be within the file, is in a hole. Sets `*ret_end` to the
 * end of that hole or data extent, always after `pos`. Small holes count as data.
 */
static bool is_in_hole(struct source_extents *e, uint64_t pos, uint64_t *ret_end)
{
    if (!e->cannot_find_holes && (pos < e->from || pos >= e->to))
        find_extents(e, pos);
    *ret_end = e->cannot_find_holes ? e->size : e->to;
    return e->hole && !e->cannot_find_holes;
}

/* --- The source --- */

struct source_file {
    struct dc_source src;
    int fd;
    uint64_t pos, end; /* Current offset, and end of the range to read. */
    /* Only the start of the file is being probed, so the file is allowed to grow. */
    bool is_head;
    enum dc_source_kind kind;
    struct source_extents extents;
    struct dc_device_reader *device; /* May be NULL. */
};

/*
 * Builds a string that identifies the file's version, or "" if there is no way to tell. Volumes
 * omit the device number, which changes with every attachment. Mounted images are immutable, so
 * they use `wanted`.
 */
static void build_file_validator(const struct stat *st, enum dc_source_kind kind, uint64_t size,
                                 const char *wanted, char ret[256])
{
    bool volume = dc_kind_has_trait(kind, DC_TRAIT_VOLUME);

    ret[0] = '\0';
    if (dc_kind_has_trait(kind, DC_TRAIT_MOUNTED))
        snprintf(ret, 256, "%s", wanted ? wanted : "");
    else if (S_ISREG(st->st_mode))
        snprintf(ret, 256, "%" PRIu64 "-%" PRIu64 "-%" PRIu64 "-%" PRId64 ".%09ld",
                 volume ? 0 : (uint64_t)st->st_dev, (uint64_t)st->st_ino, (uint64_t)st->st_size,
                 (int64_t)st->st_mtim.tv_sec, st->st_mtim.tv_nsec);
    else if (volume)
        snprintf(ret, 256, "device-%" PRIu64, size);
}

static int check_file_unchanged(const struct source_file *s, struct dc_err *err)
{
    struct stat st;
    char now[256];

    if (!s->src.info.validator[0] || s->is_head)
        return 0;
    if (fstat(s->fd, &st) != 0)
        return dc_fail(err, DC_REMOTE, errno, "stat the source");
    build_file_validator(&st, s->kind, s->src.info.served_bytes, s->src.info.validator, now);
    if (strcmp(now, s->src.info.validator) != 0)
        return dc_fail(err, DC_CHANGED, 0, "the source file changed while it was read");
    return 0;
}

/*
 * Completes a span. Checks for modification with the last span of each range, because callers
 * that read by range never pull until DC_PULL_END.
 */
static enum dc_pull emit_span(struct source_file *s, struct dc_span *span,
                              enum dc_span_kind kind, uint64_t len, struct dc_err *err)
{
    if (s->pos + len == s->end && check_file_unchanged(s, err) != 0)
        return DC_PULL_FAIL;
    span->kind = kind;
    span->off = s->pos;
    span->len = len;
    s->pos += len;
    s->src.pulled += len;
    return DC_PULL_SPAN;
}

static enum dc_pull file_pull(struct dc_stage *st, struct dc_span *span, struct dc_err *err)
{
    struct source_file *s = (struct source_file *)st;
    size_t want = DC_MIN(span->cap, s->end - s->pos);
    uint64_t run = 0;

    if (want == 0)
        return check_file_unchanged(s, err) == 0 ? DC_PULL_END : DC_PULL_FAIL;

    if (is_in_hole(&s->extents, s->pos, &run))
        return emit_span(s, span, DC_SPAN_ZERO,
                         dc_source_zero_span_length(span, DC_MIN(run, s->end) - s->pos), err);
    want = DC_MIN(want, run - s->pos);

    const struct dc_device_request req = {
        .off = s->pos, .len = want, .to = span->buf, .limit = s->end};
    bool is_zero = false;
    const size_t taken = dc_device_reader_take(s->device, &req, &is_zero);
    if (taken > 0)
        return emit_span(s, span, is_zero ? DC_SPAN_ZERO : DC_SPAN_DATA, taken, err);

    ssize_t n = pread(s->fd, span->buf, want, (off_t)s->pos);
    if (n < 0 && errno == EINTR)
        return file_pull(st, span, err);
    if (n < 0) {
        (void)dc_fail(err, DC_REMOTE, errno, "read the source at %" PRIu64, s->pos);
        return DC_PULL_FAIL;
    }
    if (n == 0) {
        (void)dc_fail(err, DC_CHANGED, 0,
                      "the source ended at %" PRIu64 " bytes, but had %" PRIu64
                      " when it was opened",
                      s->pos, s->end);
        return DC_PULL_FAIL;
    }
    return emit_span(s, span, DC_SPAN_DATA, (uint64_t)n, err);
}

static int file_seek(struct dc_stage *st, uint64_t off, uint64_t len, struct dc_err *err)
{
    struct source_file *s = (struct source_file *)st;

    uint64_t size = s->src.info.served_bytes;

    if (off > size)
        return dc_fail(err, DC_BAD_INPUT, 0, "seek to %" PRIu64 " past the end at %" PRIu64,
                       off, size);
    s->pos = off;
    s->end = off + DC_MIN(len, size - off);
    s->is_head = false;
    return 0;
}

static void file_close(struct dc_stage *st)
{
    struct source_file *s = (struct source_file *)st;

    dc_device_reader_close(s->device);
    dc_close_at(&s->fd);
    free(s);
}

static const struct dc_stage_ops file_ops = {
    .name = "file",
    .pull = file_pull,
    .seek = file_seek,
    .close = file_close,
};

static int get_file_size(int fd, const struct stat *st, const char *path, uint64_t *ret,
                         struct dc_err *err)
{
    if (S_ISREG(st->st_mode)) {
        *ret = (uint64_t)st->st_size;
        return 0;
    }
    if (!S_ISBLK(st->st_mode))
        return dc_fail(err, DC_BAD_INPUT, 0, "%s is neither a regular file nor a block device",
                       path);
    if (ioctl(fd, BLKGETSIZE64, ret) != 0)
        return dc_fail(err, DC_REMOTE, errno, "size of %s", path);
    return 0;
}

static enum dc_err_kind classify_open_error(int sys)
{
    if (sys == ENOENT || sys == ENOTDIR)
        return DC_NOT_FOUND;
    return sys == EACCES || sys == EPERM ? DC_DENIED : DC_REMOTE;
}

/*
 * Opens the source. A volume's disk.img must be checked to be a regular file here, because the
 * volume's user can replace it after the agent has inspected it.
 */
static int open_path(const struct dc_source_spec *spec)
{
    if (dc_source_has_trait(spec, DC_TRAIT_VOLUME) &&
        dc_ends_with(spec->url, "/" DC_IMAGE_NAME))
        return dc_file_open_regular(AT_FDCWD, spec->url);
    return dc_broker_open_source(spec->url, O_NONBLOCK);
}

/* A device's read-ahead uses the memory that a download would have for parallel ranges. */
static struct dc_device_reader *open_device_reader(const char *path, int fd,
                                                   const struct dc_source_options *options)
{
    const struct dc_parallel_ranges *ranges = options->parallel_ranges;

    if (options->head_bytes > 0)
        return NULL;
    return dc_device_reader_open(path, fd, options->memory,
                                 ranges ? ranges->account_limit : UINT64_MAX);
}

/* A file source never returns DC_PULL_WAIT, so it needs no loop or waker. */
int dc_source_file_open(struct dc_loop *loop, const struct dc_source_spec *spec,
                        const struct dc_source_options *options, struct dc_waker waker,
                        struct dc_source **ret, struct dc_err *err)
{
    dc_autoclose int fd = open_path(spec);
    struct dc_source_info info = {.seekable = true};
    struct stat st;

    (void)loop;
    (void)waker;
    if (fd < 0)
        return dc_fail(err, classify_open_error(errno), errno, "open %s", spec->url);
    if (fstat(fd, &st) != 0)
        return dc_fail(err, DC_REMOTE, errno, "stat %s", spec->url);
    if (options->on_file)
        options->on_file(options->file_arg, fd, spec->url);
    if (get_file_size(fd, &st, spec->url, &info.served_bytes, err) != 0)
        return -1;
    build_file_validator(&st, spec->kind, info.served_bytes, options->validator,
                         info.validator);
    if (options->validator && strcmp(options->validator, info.validator) != 0)
        return dc_fail(err, DC_CHANGED, 0, "%s has changed since it was first read", spec->url);

    struct source_file *s = calloc(1, sizeof *s);
    if (!s)
        return dc_fail(err, DC_NO_MEMORY, 0, "file source");
    *s = (struct source_file){
        .src.st.ops = &file_ops, .fd = dc_steal_fd(&fd), .kind = spec->kind};
    s->src.info = info;
    s->extents = (struct source_extents){
        .fd = s->fd, .size = info.served_bytes, .cannot_find_holes = !S_ISREG(st.st_mode)};
    s->src.has_info = true;
    s->end = options->head_bytes ? DC_MIN(options->head_bytes, info.served_bytes)
                                 : info.served_bytes;
    s->is_head = s->end < info.served_bytes;
    s->device = open_device_reader(spec->url, s->fd, options);
    (void)posix_fadvise(s->fd, 0, 0, POSIX_FADV_SEQUENTIAL);
    *ret = &s->src;
    return 0;
}
