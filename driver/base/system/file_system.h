// SPDX-License-Identifier: Apache-2.0
/* base/system/file_system.h - describes how different types of file system behave. */
#pragma once
#include <stdbool.h>
#include <stdint.h>
#include <sys/vfs.h>

enum dc_fs_trait {
    /* The local kernel, not a server, checks permissions and accounts for space. */
    DC_FS_LOCAL = 1 << 0,
    /*
     * syncfs(2) makes all data durable. On SMB and FUSE it returns without contacting the
     * server.
     */
    DC_FS_RELIABLE_SYNCFS = 1 << 1,
    /* A file lock makes writes by other processes fail, even if they share the descriptor. */
    DC_FS_MANDATORY_LOCKS = 1 << 2,
    /*
     * Only the user who mounted the file system can access it, even through an open descriptor.
     */
    DC_FS_ONE_USER = 1 << 3,
    /* fallocate(2) can succeed without allocating space on the server. */
    DC_FS_UNRELIABLE_FALLOCATE = 1 << 4,
    /*
     * SEEK_DATA takes preallocated space for data once it is in the page cache. FIEMAP does
     * not.
     */
    DC_FS_SEEKS_IN_PAGE_CACHE = 1 << 5,
    /* SEEK_HOLE may find no holes, as with NFS before 4.2. Only st_blocks then shows them. */
    DC_FS_MAY_HIDE_HOLES = 1 << 6,
    /* A directory can have another device number without being in the mount table. */
    DC_FS_SUBVOLUMES = 1 << 7,
    /* The kernel generates the files, as in /proc. */
    DC_FS_PSEUDO = 1 << 8,
    /*
     * Inode numbers are stored, and every change sets the ctime, including the first write
     * through a mapping after syncfs(2).
     */
    DC_FS_RELIABLE_CTIME = 1 << 9,
};

/* Returns DC_FS_* flags. An unknown file system has none, and so is treated most cautiously. */
unsigned dc_fs_traits(const struct statfs *fs);
unsigned dc_fs_get_traits(int fd);
bool dc_fs_has_trait(int fd, enum dc_fs_trait trait);

/*
 * Returns whether a network file system reports a quota of volume_bytes as its size. Its free
 * space may then be seconds out of date, because CephFS updates usage lazily. Treat an empty
 * volume as entirely free.
 */
bool dc_fs_is_quota(const struct statfs *fs, uint64_t volume_bytes);

/*
 * Returns whether `name` is created by the storage itself, like lost+found. A volume with only
 * such entries in its root counts as empty.
 */
bool dc_fs_is_system_entry(const char *name);
