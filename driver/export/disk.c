// SPDX-License-Identifier: Apache-2.0
/* export/disk.c - opens and reads the source of an export. */
#include "export/disk.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <linux/fs.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "archive/safe_paths.h"
#include "archive/virtual_tar.h"
#include "base/num.h"
#include "base/system/device_reader.h"
#include "base/system/files.h"
#include "base/system/sandbox_broker.h"
#include "decant/cleanup.h"
#include "export/remote_disk.h"

/* --- Deciding whether a directory is a disk or a file tree --- */

struct found_image {
    /* Describes an export of disk.img alone. `known` is false if there is no disk.img. */
    struct dc_volume_content content;
    bool is_all; /* Exporting only disk.img loses nothing that a tar file would keep. */
};

static struct dc_file_stat record_stat(const struct stat *st)
{
    return (struct dc_file_stat){.uid = st->st_uid,
                                 .gid = st->st_gid,
                                 .mode = st->st_mode & 07777,
                                 .mtime_s = st->st_mtim.tv_sec,
                                 .mtime_ns = (uint32_t)st->st_mtim.tv_nsec};
}

/*
 * Detects a sparse file larger than its file system. Restoring it as a disk would need a larger
 * volume than the original.
 */
static bool is_oversized(int dir, const struct stat *image)
{
    struct statvfs fs;

    return fstatvfs(dir, &fs) == 0 && fs.f_blocks > 0 &&
           (uint64_t)image->st_size > (uint64_t)fs.f_blocks * fs.f_frsize;
}

/*
 * Looks for disk.img. The possibly sandboxed reader is trusted about the other files, but not
 * about disk.img itself. Opens *reader if needed.
 */
static int find_image(const char *directory, const struct dc_tree_opener *opener,
                      struct dc_tree_reader **reader, struct found_image *ret,
                      struct dc_err *err)
{
    dc_autoclose int dir = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    struct found_image found = {0};
    struct stat image = {0}, top;

    /* Do not follow symlinks, since the volume's contents are untrusted. */
    if (dir < 0 || fstat(dir, &top) != 0 ||
        (fstatat(dir, DC_IMAGE_NAME, &image, AT_SYMLINK_NOFOLLOW) != 0 && errno != ENOENT))
        return dc_fail(err, DC_DEVICE, errno, "look for " DC_IMAGE_NAME " in the volume");
    if (S_ISREG(image.st_mode) && image.st_size > 0) {
        found.content = (struct dc_volume_content){.known = true,
                                                   .has_disk_file = true,
                                                   .file = record_stat(&image),
                                                   .directory = record_stat(&top)};
        if (dc_tree_reader_open(opener, directory, reader, err) != 0 ||
            (*reader)->ops->find_omitted_content(*reader, found.content.left_out, &found.is_all,
                                                 err) != 0)
            return -1;
        found.is_all = found.is_all && !is_oversized(dir, &image);
    }
    *ret = found;
    return 0;
}

/* --- Opening and reading --- */

/* Takes ownership of *reader on success. */
static int list_tree(struct dc_tree_reader **reader, const struct dc_export_cancel_hook *watch,
                     struct dc_export_disk *ret, struct dc_err *err)
{
    struct dc_export_disk d = {.fd = -1, .content.known = true};

    if ((*reader)->ops->list(*reader, watch, &d.size, d.content.left_out, err) != 0)
        return -1;
    d.tree = dc_steal(*reader);
    *ret = d;
    return 0;
}

static int init_from_stat(struct dc_export_disk *d, const struct stat *st, struct dc_err *err)
{
    d->regular = S_ISREG(st->st_mode);
    d->mtime = st->st_mtim;
    d->size = (uint64_t)st->st_size;
    if (d->regular)
        return 0;
    if (!S_ISBLK(st->st_mode))
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       DC_IMAGE_NAME " is neither a regular file nor a block device");
    if (ioctl(d->fd, BLKGETSIZE64, &d->size) != 0)
        return dc_fail(err, DC_DEVICE, errno, "size of the volume");
    return 0;
}

static int open_volume(const char *path, const struct dc_tree_opener *opener,
                       bool prefers_image, const struct dc_export_cancel_hook *watch,
                       struct dc_export_disk *ret, struct dc_err *err)
{
    /*
     * A sandboxed process sees a directory volume as ".". It gets any other volume from its
     * parent.
     */
    dc_autoclose int fd = strcmp(path, ".") == 0 ? open(path, O_RDONLY | O_CLOEXEC)
                                                 : dc_broker_open_source(path, O_NONBLOCK);
    struct found_image image = {.content.known = true};
    struct stat st;

    if (fd < 0 || fstat(fd, &st) != 0)
        return dc_fail(err, DC_DEVICE, errno, "open the volume at %s", path);
    if (S_ISDIR(st.st_mode)) {
        dc_autoclose int dir = dc_steal_fd(&fd);
        DC_AUTO(dc_tree_reader_close_at) struct dc_tree_reader *reader = NULL;

        if (find_image(path, opener, &reader, &image, err) != 0 ||
            (!reader && dc_tree_reader_open(opener, path, &reader, err) != 0))
            return -1;
        if (prefers_image ? !image.content.known : !image.is_all)
            return list_tree(&reader, watch, ret, err);
        fd = dc_file_open_regular(dir, DC_IMAGE_NAME);
        if (fd < 0 || fstat(fd, &st) != 0)
            return dc_fail(err, DC_DEVICE, errno, "open " DC_IMAGE_NAME " of the volume");
    }
    struct dc_export_disk d = {.fd = fd, .content = image.content};
    if (init_from_stat(&d, &st, err) != 0)
        return -1;
    d.device = dc_device_reader_open(path, fd, NULL, 0);
    (void)dc_steal_fd(&fd);
    *ret = d;
    return 0;
}

/* Whoever has opened the other end of the channel has chosen between disk.img and the tree. */
static int open_remote(struct dc_volume_channel *channel, struct dc_export_disk *ret,
                       struct dc_err *err)
{
    struct dc_volume_info info;
    struct dc_remote_disk *remote;

    if (dc_remote_disk_open(channel, &info, &remote, err) != 0)
        return -1;
    *ret =
        (struct dc_export_disk){.fd = -1,
                                .remote = remote,
                                .tree = info.is_tree ? dc_remote_disk_get_tree(remote) : NULL,
                                .size = info.size,
                                .live_entries = info.live_entries,
                                .content = info.content};
    return 0;
}

int dc_export_disk_open(const char *path, const struct dc_tree_opener *opener,
                        const struct dc_export_cancel_hook *watch, struct dc_export_disk *ret,
                        struct dc_err *err)
{
    if (opener && opener->remote)
        return open_remote(opener->remote, ret, err);
    return open_volume(path, opener, false, watch, ret, err) == 0 ? 0
                                                                  : tree_mark_read_error(err);
}

int dc_export_disk_open_image(const char *path, const struct dc_tree_opener *opener,
                              const struct dc_export_cancel_hook *watch,
                              struct dc_export_disk *ret, struct dc_err *err)
{
    if (opener && opener->remote)
        return open_remote(opener->remote, ret, err);
    return open_volume(path, opener, true, watch, ret, err) == 0 ? 0
                                                                 : tree_mark_read_error(err);
}

void dc_export_disk_close(struct dc_export_disk *d)
{
    dc_device_reader_close(dc_steal(d->device));
    dc_close_at(&d->fd);
    if (d->remote)
        d->tree = NULL;
    dc_tree_reader_close_at(&d->tree);
    dc_remote_disk_close(dc_steal(d->remote));
}

/* Reads from a file or device. */
static int read_local(const struct dc_export_disk *d, uint64_t off, void *to, size_t len,
                      bool is_isolated, struct dc_err *err)
{
    struct dc_device_request rest = {
        .off = off, .len = len, .to = to, .limit = is_isolated ? off + len : d->size};
    size_t done;

    while ((done = dc_device_reader_take(d->device, &rest, NULL)) > 0) {
        rest.off += done;
        rest.len -= done;
        rest.to = (char *)rest.to + done;
    }
    /* Pages that are requested like this do not start the kernel's own read-ahead. */
    if (is_isolated && rest.len > 0)
        (void)posix_fadvise(d->fd, (off_t)rest.off, (off_t)rest.len, POSIX_FADV_WILLNEED);
    done = dc_file_read_at(d->fd, rest.to, rest.len, rest.off);
    if (done == rest.len)
        return 0;
    if (errno == 0)
        return dc_fail(err, DC_CHANGED, 0,
                       "the disk ends at byte %" PRIu64 ", but its earlier size was %" PRIu64,
                       rest.off + done, d->size);
    return dc_fail(err, DC_DEVICE, errno, "read the volume at %" PRIu64, rest.off + done);
}

int dc_export_disk_read(const struct dc_export_disk *d, uint64_t off, void *to, size_t len,
                        struct dc_err *err)
{
    if (d->remote)
        return dc_remote_disk_read(d->remote, off, to, len, err);
    if (d->tree)
        return d->tree->ops->read(d->tree, off, to, len, err) == 0 ? 0
                                                                   : tree_mark_read_error(err);
    return read_local(d, off, to, len, false, err);
}

int dc_export_disk_read_isolated(const struct dc_export_disk *d, uint64_t off, void *to,
                                 size_t len, struct dc_err *err)
{
    if (d->remote)
        return dc_remote_disk_read_isolated(d->remote, off, to, len, err);
    if (d->tree && d->tree->tar)
        return dc_tar_file_read_isolated(d->tree->tar, off, to, len, err) == 0
                   ? 0
                   : tree_mark_read_error(err);
    return d->tree ? dc_export_disk_read(d, off, to, len, err)
                   : read_local(d, off, to, len, true, err);
}

void dc_export_disk_expect_rereads(const struct dc_export_disk *d)
{
    dc_device_reader_disable(d->device);
}

uint64_t dc_export_disk_hole_length(const struct dc_export_disk *d, uint64_t off)
{
    if (d->remote)
        return dc_remote_disk_count_zeros(d->remote, off);
    off_t data = d->regular ? lseek(d->fd, (off_t)off, SEEK_DATA) : (off_t)off;

    if (data < 0) /* ENXIO means that the hole extends to the end of the file. */
        return errno == ENXIO ? d->size - off : 0;
    return DC_MIN((uint64_t)data, d->size) - off;
}

int dc_export_disk_check_unchanged(const struct dc_export_disk *d, struct dc_err *err)
{
    struct stat st;

    if (d->remote)
        return dc_remote_disk_check(d->remote, err);
    if (d->tree)
        return d->tree->ops->check(d->tree, err);
    if (!d->regular)
        return 0;
    if (fstat(d->fd, &st) != 0)
        return dc_fail(err, DC_DEVICE, errno, "stat the disk");
    if ((uint64_t)st.st_size == d->size && st.st_mtim.tv_sec == d->mtime.tv_sec &&
        st.st_mtim.tv_nsec == d->mtime.tv_nsec)
        return 0;
    return dc_fail(err, DC_CHANGED, 0, "the disk was modified while it was exported");
}
