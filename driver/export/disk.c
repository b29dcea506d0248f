// SPDX-License-Identifier: Apache-2.0
/*
 * export/disk.c - a disk that is exported: a device, or a file such as disk.img; and a tree of files, as a tar file.
 */
#include "export/disk.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <linux/fs.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "archive/tar_file.h"
#include "base/files.h"
#include "base/num.h"
#include "decant/cleanup.h"

#define IMAGE_NAME "disk.img"

int dc_export_watch_check(const struct dc_export_watch *watch, struct dc_err *err)
{
    if (!watch->stopped(watch->arg, err))
        return 0;
    return err->kind != DC_OK ? -1 : dc_fail(err, DC_CANCELLED, 0, "the export has ended");
}

/* --- What a directory is --- */

static struct dc_file_stat record_stat(const struct stat *st)
{
    return (struct dc_file_stat){.uid = st->st_uid,
                                 .gid = st->st_gid,
                                 .mode = st->st_mode & 07777,
                                 .mtime_s = st->st_mtim.tv_sec,
                                 .mtime_ns = (uint32_t)st->st_mtim.tv_nsec};
}

/* All but disk.img. */
static int note_other_files(int dir, struct dc_left_out *left, struct dc_err *err)
{
    dc_autoclose int own = openat(dir, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    DC_AUTO(dc_dir_close_at) DIR *d = own < 0 ? NULL : fdopendir(own);
    const struct dirent *e;

    if (!d)
        return dc_fail(err, DC_DEVICE, errno, "open the directory of the volume");
    (void)dc_steal_fd(&own);
    while (errno = 0, (e = readdir(d)) != NULL)
        if (strcmp(e->d_name, ".") != 0 && strcmp(e->d_name, "..") != 0 &&
            strcmp(e->d_name, IMAGE_NAME) != 0 &&
            !dc_is_unused_lost_found(dir, e->d_name, left))
            dc_left_out_add(left, DC_LEFT_FILE, NULL, e->d_name);
    return errno == 0 ? 0 : dc_fail(err, DC_DEVICE, errno, "read the directory of the volume");
}

/* *ret_any is set if it has some that only a tar file keeps. */
static int note_attributes(int dir, const char *name, struct dc_left_out *left, bool *ret_any,
                           struct dc_err *err)
{
    bool has;

    if (dc_tar_has_attributes(dir, name, left, &has, err) != 0)
        return dc_wrap(err, "%s", name);
    if (has)
        dc_left_out_add(left, DC_LEFT_ATTRIBUTE, "all", name);
    *ret_any |= has;
    return 0;
}

/* A sparse file may be larger than its file system; as a disk it would need a larger volume than it has. */
static bool is_oversized(int dir, const struct stat *image)
{
    struct statvfs fs;

    return fstatvfs(dir, &fs) == 0 && fs.f_blocks > 0 &&
           (uint64_t)image->st_size > (uint64_t)fs.f_blocks * fs.f_frsize;
}

int dc_export_image_find(int dir, struct dc_export_image *ret, struct dc_err *err)
{
    struct dc_export_image found = {0};
    struct dc_left_out left = {0};
    struct stat image = {0}, top;
    bool has_attributes = false;

    /* Never through a link: whoever has written the file system has chosen where it leads. */
    if ((fstatat(dir, IMAGE_NAME, &image, AT_SYMLINK_NOFOLLOW) != 0 && errno != ENOENT) ||
        fstat(dir, &top) != 0)
        return dc_fail(err, DC_DEVICE, errno, "look for " IMAGE_NAME " in the volume");
    if (S_ISREG(image.st_mode) && image.st_size > 0) {
        if (note_other_files(dir, &left, err) != 0 ||
            note_attributes(dir, IMAGE_NAME, &left, &has_attributes, err) != 0 ||
            note_attributes(dir, ".", &left, &has_attributes, err) != 0)
            return -1;
        found.is_all =
            left.of[DC_LEFT_FILE].count == 0 && !has_attributes && !is_oversized(dir, &image);
        found.content = (struct dc_volume_content){.known = true,
                                                   .has_disk_file = true,
                                                   .file = record_stat(&image),
                                                   .directory = record_stat(&top)};
        dc_left_out_text(&left, found.content.left_out);
    }
    *ret = found;
    return 0;
}

/* --- Opened --- */

static int open_tree(const char *path, const struct dc_export_watch *watch,
                     struct dc_export_disk *ret, struct dc_err *err)
{
    const struct dc_tar_watch own = {watch->stopped, watch->arg};
    struct dc_tar_file *tar = NULL;

    if (dc_tar_file_open(path, &own, &tar, err) != 0)
        return -1;
    *ret = (struct dc_export_disk){.fd = -1, .tar = tar, .size = dc_tar_file_size(tar)};
    ret->content.known = true;
    dc_left_out_text(dc_tar_file_left_out(tar), ret->content.left_out);
    return 0;
}

static int take_stat(struct dc_export_disk *d, const struct stat *st, struct dc_err *err)
{
    d->regular = S_ISREG(st->st_mode);
    d->changed = st->st_mtim;
    d->size = (uint64_t)st->st_size;
    if (d->regular)
        return 0;
    if (!S_ISBLK(st->st_mode))
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       IMAGE_NAME " is neither a regular file nor a block device");
    if (ioctl(d->fd, BLKGETSIZE64, &d->size) != 0)
        return dc_fail(err, DC_DEVICE, errno, "size of the volume");
    return 0;
}

int dc_export_disk_open(const char *path, const struct dc_export_watch *watch,
                        struct dc_export_disk *ret, struct dc_err *err)
{
    dc_autoclose int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    struct dc_export_image image = {.content.known = true};
    struct stat st;

    if (fd < 0 || fstat(fd, &st) != 0)
        return dc_fail(err, DC_DEVICE, errno, "open the volume at %s", path);
    if (S_ISDIR(st.st_mode)) {
        dc_autoclose int dir = dc_steal_fd(&fd);

        if (dc_export_image_find(dir, &image, err) != 0)
            return -1;
        if (!image.is_all)
            return open_tree(path, watch, ret, err);
        fd = openat(dir, IMAGE_NAME, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
        if (fd < 0 || fstat(fd, &st) != 0)
            return dc_fail(err, DC_DEVICE, errno, "open " IMAGE_NAME " of the volume");
    }
    struct dc_export_disk d = {.fd = fd, .content = image.content};
    if (take_stat(&d, &st, err) != 0)
        return -1;
    (void)dc_steal_fd(&fd);
    *ret = d;
    return 0;
}

void dc_export_disk_close(struct dc_export_disk *d)
{
    dc_close_at(&d->fd);
    dc_tar_file_close(dc_steal(d->tar));
}

int dc_export_disk_read(const struct dc_export_disk *d, uint64_t off, void *to, size_t len,
                        struct dc_err *err)
{
    if (d->tar)
        return dc_tar_file_read(d->tar, off, to, len, err);
    size_t done = dc_file_read_at(d->fd, to, len, off);
    if (done == len)
        return 0;
    if (errno == 0)
        return dc_fail(err, DC_CHANGED, 0, "the disk ends at %" PRIu64 " and had %" PRIu64,
                       off + done, d->size);
    return dc_fail(err, DC_DEVICE, errno, "read the volume at %" PRIu64, off + done);
}

uint64_t dc_export_disk_hole(const struct dc_export_disk *d, uint64_t off)
{
    off_t data = d->regular ? lseek(d->fd, (off_t)off, SEEK_DATA) : (off_t)off;

    if (data < 0) /* ENXIO: there is none up to the end */
        return errno == ENXIO ? d->size - off : 0;
    return DC_MIN((uint64_t)data, d->size) - off;
}

int dc_export_disk_check(const struct dc_export_disk *d, struct dc_err *err)
{
    struct stat st;

    if (!d->regular)
        return 0;
    if (fstat(d->fd, &st) != 0)
        return dc_fail(err, DC_DEVICE, errno, "stat the disk");
    if ((uint64_t)st.st_size == d->size && st.st_mtim.tv_sec == d->changed.tv_sec &&
        st.st_mtim.tv_nsec == d->changed.tv_nsec)
        return 0;
    return dc_fail(err, DC_CHANGED, 0, "somebody wrote the disk while it was exported");
}
