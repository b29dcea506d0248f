// SPDX-License-Identifier: Apache-2.0
/* node/reader/lost_found.c - finds out whether an unreadable lost+found may contain files. */
#include "node/reader/lost_found.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <sys/stat.h>
#include <sys/vfs.h>

#include "archive/omitted_items.h"
#include "base/system/files.h"
#include "decant/cleanup.h"

/*
 * ext4 reserves the inodes 1 to 10, of which the root is the second, and lost+found gets the
 * next one. See Documentation/filesystems/ext4/special_inodes.rst in Linux.
 */
#define ROOT_INODE       2
#define LOST_FOUND_INODE 11

static bool has_inode(int dir, const char *name, ino_t inode)
{
    struct stat st;

    return fstatat(dir, name, &st, AT_SYMLINK_NOFOLLOW) == 0 && st.st_ino == inode;
}

/* Returns true if an ext4 file system uses no inode for any file but disk.img. */
static bool has_no_other_inodes(int dir)
{
    struct statfs fs;
    struct stat disk;

    if (fstatfs(dir, &fs) != 0 || fs.f_type != EXT4_SUPER_MAGIC ||
        !has_inode(dir, ".", ROOT_INODE) || !has_inode(dir, "lost+found", LOST_FOUND_INODE))
        return false;
    const bool has_disk = fstatat(dir, DC_IMAGE_NAME, &disk, AT_SYMLINK_NOFOLLOW) == 0;
    return fs.f_files - fs.f_ffree == LOST_FOUND_INODE + (has_disk ? 1u : 0u);
}

int dc_check_lost_found(const char *volume, struct dc_err *err)
{
    dc_autoclose int dir = open(volume, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    struct dc_left_out left = {0};

    /* If the volume cannot be opened, reading it reports that. */
    if (dir >= 0 && !has_no_other_inodes(dir))
        (void)dc_is_unused_lost_found(dir, "lost+found", &left);
    return left.of[DC_LEFT_DIRECTORY].count == 0
               ? 0
               : dc_fail(err, DC_DENIED, EACCES, "open lost+found, which may contain files");
}
