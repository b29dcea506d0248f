// SPDX-License-Identifier: Apache-2.0
/* csi/system/filesystem.c - detects, creates and grows file systems. */
#include "csi/system/filesystem.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/capability.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/ioctl.h>
#include <sys/statfs.h>
#include <sys/syscall.h>
#include <sys/types.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/num.h"
#include "base/system/spawn.h"
#include "decant/cleanup.h"

/*
 * Offset of the little-endian s_magic. See linux/magic.h and
 * Documentation/filesystems/ext4/super.rst.
 */
#define EXT_MAGIC_OFF 1080
/* sb_magicnum. See "Superblocks" in XFS Algorithms and Data Structures. */
#define XFS_MAGIC "XFSB"

/* Bytes kept from the end of a program's output, where the error is. */
#define OUTPUT_TAIL_MAX 240

int dc_content_probe(int fd, enum dc_content *ret, struct dc_err *err)
{
    unsigned char head[2048] = {0};

    if (lseek(fd, 0, SEEK_DATA) < 0) {
        if (errno != ENXIO)
            return dc_fail(err, DC_DEVICE, errno, "look for data in an image");
        *ret = DC_CONTENT_EMPTY;
        return 0;
    }
    if (pread(fd, head, sizeof head, 0) < 0)
        return dc_fail(err, DC_DEVICE, errno, "read the head of an image");

    if (memcmp(head, XFS_MAGIC, 4) == 0)
        *ret = DC_CONTENT_XFS;
    else if (head[EXT_MAGIC_OFF] == 0x53 && head[EXT_MAGIC_OFF + 1] == 0xef)
        *ret = DC_CONTENT_EXT;
    else
        *ret = DC_CONTENT_OTHER;
    return 0;
}

/* Reads `fd` to its end, and keeps the last bytes as one printable line. */
static void read_output_tail(int fd, char words[OUTPUT_TAIL_MAX])
{
    char part[512];
    size_t len = 0;

    for (;;) {
        ssize_t got = read(fd, part, sizeof part);
        if (got < 0 && errno == EINTR)
            continue;
        if (got <= 0)
            break;
        for (ssize_t i = 0; i < got; i++) {
            if (len == OUTPUT_TAIL_MAX - 1) {
                memmove(words, words + 1, --len);
            }
            words[len++] = part[i] >= ' ' && part[i] < 0x7f ? part[i] : ' ';
        }
    }
    while (len > 0 && words[len - 1] == ' ')
        len--;
    words[len] = '\0';
}

/*
 * Starts a program with default signal handling and its output on `out`. It inherits `device`
 * and `lock` only to keep them open.
 */
static int spawn_program(char *const argv[], int out, int device, int lock, pid_t *ret,
                         struct dc_err *err)
{
    char *const env[] = {"PATH=/usr/sbin:/usr/bin:/sbin:/bin", "LC_ALL=C", NULL};
    const struct dc_spawn child = {.args = argv,
                                   .env = env,
                                   .input = device,
                                   .output = out,
                                   .errors = out,
                                   .extra = lock,
                                   .resets_all_signals = true};
    const int rc = dc_spawn(&child, ret);

    if (rc == ENOENT)
        return dc_fail(err, DC_UNSUPPORTED, 0, "%s is not installed on this node", argv[0]);
    return rc == 0 ? 0 : dc_fail(err, DC_INTERNAL, rc, "start %s", argv[0]);
}

static int run_program(char *const argv[], int device, int lock, int worst, struct dc_err *err)
{
    int ends[2], status;
    char words[OUTPUT_TAIL_MAX] = "";
    pid_t pid;

    if (pipe2(ends, O_CLOEXEC) != 0)
        return dc_fail(err, DC_EXHAUSTED, errno, "pipe for %s", argv[0]);
    dc_autoclose int in = ends[0];
    int rc = spawn_program(argv, ends[1], device, lock, &pid, err);
    (void)close(ends[1]);
    if (rc != 0)
        return -1;

    read_output_tail(in, words);
    while (waitpid(pid, &status, 0) < 0)
        if (errno != EINTR)
            return dc_fail(err, DC_INTERNAL, errno, "wait for %s", argv[0]);
    if (!WIFEXITED(status))
        return dc_fail(err, DC_DEVICE, 0, "%s was killed by signal %d", argv[0],
                       WTERMSIG(status));
    if (WEXITSTATUS(status) > worst)
        return dc_fail(err, DC_DEVICE, 0, "%s: exit %d: %s", argv[0], WEXITSTATUS(status),
                       words);
    return 0;
}

/*
 * Reopens the image for flock(2). The loop device shares the original open file, and would keep
 * a lock on it after the driver and mkfs have exited.
 */
static int reopen_image(int fd)
{
    char path[40];

    (void)snprintf(path, sizeof path, "/proc/self/fd/%d", fd);
    return open(path, O_RDONLY | O_CLOEXEC);
}

/*
 * Runs a program with the device held open and the image locked. Exit codes up to `worst` count
 * as success.
 */
static int run_on_device(char *const argv[], const char *device, int image, int worst,
                         struct dc_err *err)
{
    dc_autoclose int held = open(device, O_RDONLY | O_CLOEXEC);

    if (held < 0)
        return dc_fail(err, DC_DEVICE, errno, "open %s", device);
    dc_autoclose int lock = reopen_image(image);
    if (lock < 0)
        return dc_fail(err, DC_DEVICE, errno, "open the image of %s again", device);
    if (flock(lock, LOCK_EX | LOCK_NB) != 0)
        return dc_fail(err, DC_BUSY, 0,
                       "%s, which the driver started before its restart, is still running on "
                       "%s; retry when it has finished",
                       argv[0], device);
    return run_program(argv, held, lock, worst, err);
}

static int copy_path(const char *device, char *ret, size_t size, struct dc_err *err)
{
    if ((size_t)snprintf(ret, size, "%s", device) >= size)
        return dc_fail(err, DC_INTERNAL, 0, "device path %s is too long", device);
    return 0;
}

/*
 * xfsprogs 6.5 and later enable nrext64, which kernels before 5.19 cannot mount. The second
 * command is for xfsprogs before 5.19, which rejects the option.
 */
static int make_xfs(char *device, int image, struct dc_err *err)
{
    char *const portable[] = {"mkfs.xfs", "-q", "-f", "-K", "-i", "nrext64=0", device, NULL};
    char *const plain[] = {"mkfs.xfs", "-q", "-f", "-K", device, NULL};

    if (run_on_device(portable, device, image, 0, &(struct dc_err){0}) == 0)
        return 0;
    return run_on_device(plain, device, image, 0, err);
}

int dc_make_fs(const char *fs, const char *device, int image, struct dc_err *err)
{
    char path[64];

    if (copy_path(device, path, sizeof path, err) != 0)
        return -1;

    /*
     * Skip discarding, because the image is sparse. Reserve no blocks for root, because this is
     * a data volume.
     */
    char *const ext4[] = {"mkfs.ext4", "-q", "-F", "-m", "0", "-E", "nodiscard", path, NULL};

    if (strcmp(fs, "xfs") == 0)
        return make_xfs(path, image, err);
    return run_on_device(ext4, device, image, 0, err);
}

int dc_enlarge_ext4(const char *device, int image, struct dc_err *err)
{
    char path[64];

    if (copy_path(device, path, sizeof path, err) != 0)
        return -1;
    char *const check[] = {"e2fsck", "-f", "-p", path, NULL};
    char *const resize[] = {"resize2fs", path, NULL};

    /* Exit code 1 of e2fsck(8) means that errors were corrected. */
    if (run_on_device(check, device, image, 1, err) != 0)
        return -1;
    return run_on_device(resize, device, image, 0, err);
}

/* --- Growing a mounted file system --- */

/* EXT4_IOC_RESIZE_FS from include/uapi/linux/ext4.h, a header that older kernels lack. */
#define EXT4_RESIZE_FS _IOW('f', 16, uint64_t)

/* The layouts of xfs_fsop_geom_v1 and xfs_growfs_data in fs/xfs/libxfs/xfs_fs.h. */
struct xfs_geometry {
    uint32_t block_bytes, rt_extent, ag_blocks, ag_count, log_blocks, sector, inode;
    uint32_t inode_percent;
    uint64_t blocks, rt_blocks, rt_extents, log_start;
    unsigned char uuid[16];
    uint32_t rest[7];
};
struct xfs_grow {
    uint64_t blocks;
    uint32_t inode_percent;
};
#define XFS_GEOMETRY _IOR('X', 100, struct xfs_geometry)
#define XFS_GROW     _IOW('X', 110, struct xfs_grow)

_Static_assert(sizeof(struct xfs_geometry) == 112 && sizeof(struct xfs_grow) == 16,
               "the sizes are part of the kernel's numbers");

static int grow_ext4(int fd, uint64_t bytes)
{
    struct statfs sfs;

    if (fstatfs(fd, &sfs) != 0)
        return -1;
    uint64_t blocks = bytes / (uint64_t)sfs.f_bsize;
    return ioctl(fd, EXT4_RESIZE_FS, &blocks);
}

static int grow_xfs(int fd, uint64_t bytes)
{
    struct xfs_geometry geo = {0};

    if (ioctl(fd, XFS_GEOMETRY, &geo) != 0)
        return -1;
    if (geo.block_bytes == 0) {
        errno = EINVAL;
        return -1;
    }
    struct xfs_grow grow = {bytes / geo.block_bytes, geo.inode_percent};
    return grow.blocks <= geo.blocks ? 0 : ioctl(fd, XFS_GROW, &grow);
}

/* Returns true if the process has CAP_SYS_RESOURCE. Used to explain an EPERM. */
static bool has_cap_sys_resource(void)
{
    struct __user_cap_header_struct head = {.version = _LINUX_CAPABILITY_VERSION_3};
    struct __user_cap_data_struct sets[_LINUX_CAPABILITY_U32S_3] = {0};

    return syscall(SYS_capget, &head, sets) == 0 &&
           (sets[CAP_TO_INDEX(CAP_SYS_RESOURCE)].effective & CAP_TO_MASK(CAP_SYS_RESOURCE)) !=
               0;
}

int dc_grow_fs(const char *path, const char *fs, uint64_t bytes, struct dc_err *err)
{
    dc_autoclose int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

    if (fd < 0)
        return dc_fail(err, DC_DEVICE, errno, "open %s", path);
    int rc = strcmp(fs, "xfs") == 0 ? grow_xfs(fd, bytes) : grow_ext4(fd, bytes);
    if (rc == 0)
        return 0;
    if (errno == EROFS)
        return dc_fail(err, DC_PRECONDITION, 0,
                       "%s is mounted read-only: the file system can grow when it is writable",
                       path);
    if (errno == EPERM && !has_cap_sys_resource())
        return dc_fail(
            err, DC_DENIED, 0,
            "the kernel lets only processes with CAP_SYS_RESOURCE grow the %s at %s: "
            "give it to the driver, then repeat",
            fs, path);
    if (errno == EPERM)
        return dc_fail(err, DC_PRECONDITION, 0,
                       "the file system at %s has errors and does not grow: unmount and check "
                       "it first",
                       path);
    return dc_fail(err, errno == ENOSPC ? DC_EXHAUSTED : DC_DEVICE, errno,
                   "grow the %s at %s to %llu bytes", fs, path, (unsigned long long)bytes);
}
