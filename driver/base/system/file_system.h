// SPDX-License-Identifier: Apache-2.0
/*
 * base/system/file_system.h - what can be believed of the file system that a descriptor is in.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>
#include <sys/vfs.h>

enum dc_fs_trait {
    /* This kernel checks permissions and counts space, and no server does. */
    DC_FS_LOCAL = 1 << 0,
    /* syncfs(2) makes all durable. SMB and FUSE answer it without asking their server. */
    DC_FS_SYNCS = 1 << 1,
    /* A lock fails the writes of other processes, also of one that shares the descriptor. */
    DC_FS_MANDATORY_LOCKS = 1 << 2,
    /* Only the user who has mounted it may use it, also with a descriptor. */
    DC_FS_ONE_USER = 1 << 3,
    /* fallocate(2) succeeds, and the server may still keep a hole. */
    DC_FS_FEIGNS_SPACE = 1 << 4,
};

/* A file system that is not known has no trait, and so gets the most careful treatment. */
unsigned dc_fs_traits(const struct statfs *fs);
bool dc_fs_has(int fd, enum dc_fs_trait trait);

/*
 * Whether the size of this share is the quota of a volume of so many bytes. Its free space may
 * then be seconds old, as CephFS counts with a delay: an empty volume has all of its size.
 */
bool dc_fs_is_quota(const struct statfs *fs, uint64_t volume_bytes);

/* Whether a volume that has this name in its top directory is empty all the same. */
bool dc_fs_is_own_name(const char *name);
