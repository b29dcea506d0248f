// SPDX-License-Identifier: Apache-2.0
/* sink/loop_devices.c - looks up the backing files of loop devices in sysfs. */
#include "sink/loop_devices.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/sysmacros.h>

#include "base/system/files.h"
#include "decant/cleanup.h"

bool dc_is_same_file_or_device(const struct stat *a, const struct stat *b)
{
    if (S_ISBLK(a->st_mode) && S_ISBLK(b->st_mode))
        return a->st_rdev == b->st_rdev;
    return a->st_dev == b->st_dev && a->st_ino == b->st_ino;
}

/* `device` is a directory below /sys. */
static bool is_backing_file(const char *device, const struct stat *file)
{
    char path[PATH_MAX], behind[PATH_MAX];
    struct stat st;

    (void)snprintf(path, sizeof path, "/sys/%s/loop/backing_file", device);
    dc_autoclose int fd = open(path, O_RDONLY | O_CLOEXEC);
    ssize_t len = fd < 0 ? -1 : read(fd, behind, sizeof behind - 1);
    if (len <= 0)
        return false; /* The loop device is not attached. */
    behind[behind[len - 1] == '\n' ? len - 1 : len] = '\0';
    return stat(behind, &st) == 0 && dc_is_same_file_or_device(&st, file);
}

bool dc_is_loop_device_of(const struct stat *device, const struct stat *file)
{
    char own[48], disk[sizeof own + 3];

    (void)snprintf(own, sizeof own, "dev/block/%u:%u", major(device->st_rdev),
                   minor(device->st_rdev));
    (void)snprintf(disk, sizeof disk, "%s/..", own);
    return S_ISBLK(device->st_mode) &&
           (is_backing_file(own, file) || is_backing_file(disk, file));
}

bool dc_find_loop_device(const struct stat *file, bool (*is_harmless)(const char *name),
                         char ret[NAME_MAX + 1])
{
    DC_AUTO(dc_dir_close_at) DIR *d = opendir("/sys/block");
    const struct dirent *e;

    while (d && (e = readdir(d))) {
        char device[sizeof "block/" + NAME_MAX];

        (void)snprintf(device, sizeof device, "block/%s", e->d_name);
        if (strncmp(e->d_name, "loop", 4) != 0 || !is_backing_file(device, file) ||
            (is_harmless && is_harmless(e->d_name)))
            continue;
        (void)snprintf(ret, NAME_MAX + 1, "%s", e->d_name);
        return true;
    }
    return false;
}
