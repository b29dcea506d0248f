// SPDX-License-Identifier: Apache-2.0
/* sink/device.c - a block device: alone, and without the page cache. */
#include <errno.h>
#include <fcntl.h>
#include <linux/fs.h>
#include <stdio.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

#include "base/num.h"
#include "decant/cleanup.h"
#include "sink/target.h"

enum {
    GRANULE_MAX = 1024 * 1024, /* the largest buffer: zeros are looked for inside one */
};

static uint64_t sysfs_number(const char *path)
{
    char text[32];
    uint64_t n = 0;
    dc_autoclose int fd = open(path, O_RDONLY | O_CLOEXEC);
    ssize_t len = fd < 0 ? -1 : read(fd, text, sizeof text - 1);

    if (len <= 0)
        return 0;
    text[text[len - 1] == '\n' ? len - 1 : len] = '\0';
    return dc_parse_u64(text, &n) ? n : 0;
}

/*
 * What the device discards in one piece, where sysfs tells: the number of a device that is open
 * is not given to another one. A partition's is its disk's.
 * Linux, Documentation/ABI/stable/sysfs-block, "discard_granularity".
 */
static uint64_t discard_granularity(int fd)
{
    static const char *const places[] = {"", "../"};
    struct stat st;
    uint64_t n = 0;

    if (fstat(fd, &st) != 0)
        return 0;
    for (size_t i = 0; i < DC_LEN(places) && n == 0; i++) {
        char path[96];

        (void)snprintf(path, sizeof path, "/sys/dev/block/%u:%u/%squeue/discard_granularity",
                       major(st.st_rdev), minor(st.st_rdev), places[i]);
        n = sysfs_number(path);
    }
    return n;
}

static uint32_t zero_granule(uint64_t n)
{
    if (n <= DC_ZERO_GRANULE_MIN || n > GRANULE_MAX || (n & (n - 1)) != 0)
        return DC_ZERO_GRANULE_MIN;
    return (uint32_t)n;
}

static bool can_be_chunk(uint64_t bytes)
{
    return bytes > 0 && bytes <= DC_GIB && bytes % DC_ZERO_GRANULE_MIN == 0;
}

/*
 * A thin pool has chunks of 64 KiB to 1 GiB. Its volumes discard by them; where discards are switched off, their optimal
 * request is still a multiple. Linux, drivers/md/dm-thin.c, thin_io_hints() and pool_io_hints().
 */
static uint32_t find_chunk(int fd, uint64_t discards)
{
    unsigned optimal = 0;

    if (can_be_chunk(discards))
        return (uint32_t)discards;
    return ioctl(fd, BLKIOOPT, &optimal) == 0 && can_be_chunk(optimal) ? optimal
                                                                       : DC_ZERO_GRANULE_MIN;
}

/* Alone; through the page cache where the device cannot do without. */
static int open_alone(const char *path, bool *ret_direct)
{
    int fd = open(path, O_RDWR | O_DIRECT | O_EXCL | O_CLOEXEC);

    *ret_direct = fd >= 0;
    if (fd < 0 && errno == EINVAL)
        fd = open(path, O_RDWR | O_EXCL | O_CLOEXEC);
    return fd;
}

int dc_target_open_device(const char *path, struct dc_target *ret, struct dc_err *err)
{
    struct stat st;
    uint64_t size = 0;
    int block = 0, read_only = 0;
    bool direct = false;

    if (stat(path, &st) != 0)
        return dc_fail(err, DC_DEVICE, errno, "target %s", path);
    if (!S_ISBLK(st.st_mode))
        return dc_fail(err, DC_DEVICE, 0, "target %s is no block device", path);

    dc_autoclose int fd = open_alone(path, &direct);
    if (fd < 0 && errno == EBUSY)
        return dc_fail(err, DC_BUSY, 0,
                       "device %s is mounted or held by another program; it must be free to be "
                       "filled",
                       path);
    if (fd < 0)
        return dc_fail(err, DC_DEVICE, errno, "open device %s", path);
    if (ioctl(fd, BLKGETSIZE64, &size) != 0 || ioctl(fd, BLKSSZGET, &block) != 0)
        return dc_fail(err, DC_DEVICE, errno, "size of device %s", path);
    if (ioctl(fd, BLKROGET, &read_only) == 0 && read_only)
        return dc_fail(err, DC_DEVICE, 0,
                       "device %s is read-only; make it writable (blockdev --setrw), or use "
                       "another one",
                       path);
    if (block <= 0 || (block & (block - 1)) != 0)
        return dc_fail(err, DC_DEVICE, 0, "device %s has logical blocks of %d bytes", path,
                       block);
    uint64_t discards = discard_granularity(fd);
    uint32_t chunk = find_chunk(fd, discards);
    *ret = (struct dc_target){.fd = dc_steal_fd(&fd),
                              .size = size,
                              .block = (uint32_t)block,
                              .zero_granule = zero_granule(discards),
                              .chunk = chunk,
                              .device = true,
                              .direct = direct};
    return 0;
}

void dc_target_close(struct dc_target *t)
{
    dc_close_at(&t->fd);
    t->fd = -1;
}
