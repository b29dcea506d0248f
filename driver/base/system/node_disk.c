// SPDX-License-Identifier: Apache-2.0
/* base/system/node_disk.c - compares free space with the kubelet's usual thresholds. */
#include "base/system/node_disk.h"

#include <stdint.h>
#include <sys/stat.h>
#include <sys/statfs.h>

#include "base/num.h"

/* The sticky bit has no other meaning for a file, or for a private directory. */
#define MARKER S_ISVTX
/* Ordinary images and lists need less than this, and are never stopped. */
#define SMALL_BYTES (16 * DC_MIB)
/* Twice as much as the small files of all 64 operations. */
#define MARGIN_BYTES       (2 * DC_GIB)
#define MARGIN_PERCENT_MAX 5

/*
 * The percentages of free space below which pods are evicted: the kubelet's defaults for
 * imagefs.available and nodefs.available, and that of K3s. One that has been passed already is
 * ignored, because it may not apply: kind, for example, evicts nothing.
 */
static const unsigned thresholds[] = {15, 10, 5};

void dc_node_disk_mark_directory(int dir)
{
    (void)fchmod(dir, MARKER | S_IRWXU); /* A file system without modes is not a node's disk. */
}

void dc_node_disk_inherit_marker(int dir, int fd)
{
    struct stat st;

    if (fstat(dir, &st) == 0 && (st.st_mode & (MARKER | S_IRWXO)) == MARKER)
        (void)fchmod(fd, MARKER | S_IRUSR | S_IWUSR);
}

bool dc_node_disk_is_at_limit(int fd)
{
    struct statfs fs;
    struct stat st;

    if (fstat(fd, &st) != 0 || !(st.st_mode & MARKER) ||
        (uint64_t)st.st_blocks * S_BLKSIZE < SMALL_BYTES || fstatfs(fd, &fs) != 0)
        return false;
    const uint64_t percent = (uint64_t)fs.f_blocks * (uint64_t)fs.f_frsize / 100;
    const uint64_t available = (uint64_t)fs.f_bavail * (uint64_t)fs.f_frsize;
    const uint64_t margin = DC_MIN(MARGIN_BYTES, MARGIN_PERCENT_MAX * percent);

    for (size_t i = 0; i < DC_LEN(thresholds); i++) {
        if (available >= thresholds[i] * percent)
            return available - thresholds[i] * percent < margin;
    }
    return false;
}
