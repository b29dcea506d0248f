// SPDX-License-Identifier: Apache-2.0
/* base/system/file_system.c - file system properties, looked up by statfs(2) magic number. */
#include "base/system/file_system.h"

#include <fnmatch.h>
#include <linux/magic.h>

#include "base/num.h"

#define ZFS_MAGIC 0x2fc12fc1 /* OpenZFS is not in the Linux headers. */
#define ON_DISK   (DC_FS_LOCAL | DC_FS_RELIABLE_SYNCFS)

static const struct {
    uint32_t magic;
    unsigned traits;
} known[] = {
    {EXT4_SUPER_MAGIC, ON_DISK | DC_FS_SEEKS_IN_PAGE_CACHE | DC_FS_RELIABLE_CTIME},
    {XFS_SUPER_MAGIC, ON_DISK | DC_FS_SEEKS_IN_PAGE_CACHE | DC_FS_RELIABLE_CTIME},
    {BTRFS_SUPER_MAGIC, ON_DISK | DC_FS_SUBVOLUMES | DC_FS_RELIABLE_CTIME},
    {F2FS_SUPER_MAGIC, ON_DISK},
    {ZFS_MAGIC, ON_DISK | DC_FS_RELIABLE_CTIME},
    {TMPFS_MAGIC, ON_DISK},
    {OVERLAYFS_SUPER_MAGIC, ON_DISK},
    {NFS_SUPER_MAGIC, DC_FS_RELIABLE_SYNCFS | DC_FS_MAY_HIDE_HOLES},
    {CEPH_SUPER_MAGIC, DC_FS_RELIABLE_SYNCFS},
    {CIFS_SUPER_MAGIC, DC_FS_MANDATORY_LOCKS | DC_FS_UNRELIABLE_FALLOCATE},
    {SMB2_SUPER_MAGIC, DC_FS_MANDATORY_LOCKS | DC_FS_UNRELIABLE_FALLOCATE},
    {FUSE_SUPER_MAGIC, DC_FS_ONE_USER | DC_FS_MAY_HIDE_HOLES},
    {PROC_SUPER_MAGIC, DC_FS_PSEUDO},
    {SYSFS_MAGIC, DC_FS_PSEUDO},
    {DEVPTS_SUPER_MAGIC, DC_FS_PSEUDO},
    {CGROUP_SUPER_MAGIC, DC_FS_PSEUDO},
    {CGROUP2_SUPER_MAGIC, DC_FS_PSEUDO},
    {DEBUGFS_MAGIC, DC_FS_PSEUDO},
    {TRACEFS_MAGIC, DC_FS_PSEUDO},
    {SECURITYFS_MAGIC, DC_FS_PSEUDO},
    {SELINUX_MAGIC, DC_FS_PSEUDO},
    {BPF_FS_MAGIC, DC_FS_PSEUDO},
    {PSTOREFS_MAGIC, DC_FS_PSEUDO},
    {EFIVARFS_MAGIC, DC_FS_PSEUDO},
    {BINFMTFS_MAGIC, DC_FS_PSEUDO},
    {HUGETLBFS_MAGIC, DC_FS_PSEUDO},
};

unsigned dc_fs_traits(const struct statfs *fs)
{
    for (size_t i = 0; i < DC_LEN(known); i++) {
        if (known[i].magic == (uint32_t)fs->f_type)
            return known[i].traits;
    }
    return 0;
}

unsigned dc_fs_get_traits(int fd)
{
    struct statfs fs;

    return fstatfs(fd, &fs) == 0 ? dc_fs_traits(&fs) : 0;
}

bool dc_fs_has_trait(int fd, enum dc_fs_trait trait)
{
    return (dc_fs_get_traits(fd) & trait) != 0;
}

bool dc_fs_is_quota(const struct statfs *fs, uint64_t volume_bytes)
{
    return !(dc_fs_traits(fs) & DC_FS_LOCAL) && fs->f_blocks > 0 && fs->f_frsize > 0 &&
           fs->f_blocks == volume_bytes / (uint64_t)fs->f_frsize;
}

/* Glob patterns for entries that file systems and file servers create in an empty volume. */
static const char *const system_entry_patterns[] = {
    "lost+found", "aquota.user", "aquota.group", ".snapshot", ".snapshots", "~snapshot",
    "#snapshot", ".snap", ".zfs", ".ckpt", ".etc", ".trashcan", ".vast_trash", "#recycle",
    "@Recycle", "@Recently-Snapshot", "@eaDir", "$RECYCLE.BIN", "System Volume Information",
    /* Files that were deleted while they were open. */
    ".nfs[0-9a-f][0-9a-f][0-9a-f][0-9a-f]*", ".fuse_hidden*"};

bool dc_fs_is_system_entry(const char *name)
{
    for (size_t i = 0; i < DC_LEN(system_entry_patterns); i++)
        if (fnmatch(system_entry_patterns[i], name, 0) == 0)
            return true;
    return false;
}
