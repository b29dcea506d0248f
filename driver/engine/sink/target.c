// SPDX-License-Identifier: Apache-2.0
/* sink/target.c - opens a block device or regular file exclusively as the target of a fill. */
#include "sink/target.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <libgen.h>
#include <limits.h>
#include <linux/fs.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/sysmacros.h>
#include <sys/vfs.h>

#include "base/num.h"
#include "base/system/file_system.h"
#include "base/system/part_file.h"
#include "base/system/sandbox_broker.h"
#include "decant/cleanup.h"
#include "decant/fill.h"
#include "sink/io_request.h"
#include "sink/loop_devices.h"

/* --- Block devices --- */

enum {
    /* The largest buffer size, since zeros are detected within one buffer. */
    GRANULE_MAX = 1024 * 1024,
    PAGE = 4096,
    EDGE_MAX = 16 * 1024 * 1024, /* Maximum zeros to write explicitly at each end of a hole. */
};

static uint64_t read_sysfs_number(const char *path)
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
 * Returns the device's discard granularity from sysfs, or 0. A partition uses its disk's value.
 * The device number cannot be reused while `fd` is open. See Linux's
 * Documentation/ABI/stable/sysfs-block.
 */
static uint64_t get_discard_granularity(int fd)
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
        n = read_sysfs_number(path);
    }
    return n;
}

static uint32_t choose_zero_granule(uint64_t n)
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
 * Estimates a thin pool's chunk size (64 KiB to 1 GiB). It equals the discard granularity. If
 * discards are disabled, the optimal I/O size is still a multiple of it. See thin_io_hints()
 * and pool_io_hints() in Linux's drivers/md/dm-thin.c.
 */
static uint32_t find_chunk(int fd, uint64_t discards)
{
    unsigned optimal = 0;

    if (can_be_chunk(discards))
        return (uint32_t)discards;
    return ioctl(fd, BLKIOOPT, &optimal) == 0 && can_be_chunk(optimal) ? optimal
                                                                       : DC_ZERO_GRANULE_MIN;
}

/*
 * Opens with O_DIRECT, or without it if unsupported. SMB honours O_DIRECT only when it is
 * passed to open().
 */
static int open_direct(const char *path, int flags, mode_t mode, bool *ret_direct)
{
    int fd = open(path, flags | O_RDWR | O_DIRECT | O_CLOEXEC, mode);

    *ret_direct = fd >= 0;
    if (fd < 0 && errno == EINVAL)
        fd = open(path, flags | O_RDWR | O_CLOEXEC, mode);
    return fd;
}

static int clear_flag(int fd, int flag)
{
    const int flags = fcntl(fd, F_GETFL);

    return flags < 0 ? -1 : fcntl(fd, F_SETFL, flags & ~flag);
}

void dc_target_disable_direct_io(int fd)
{
    (void)clear_flag(fd, O_DIRECT); /* If this fails, the next request reports the error. */
}

ssize_t dc_target_read(const struct dc_target *t, void *buf, size_t len, uint64_t off)
{
    size_t got = 0;

    for (unsigned refusals = 0; got < len && got % t->block == 0;) {
        const ssize_t n = pread(t->fd, (char *)buf + got, len - got, (off_t)(off + got));

        if (n == 0)
            break;
        if (n > 0)
            got += (size_t)n;
        else if (!io_request_may_repeat(&refusals, -errno))
            return -1;
        else if (errno == EINVAL)
            dc_target_disable_direct_io(t->fd);
    }
    return (ssize_t)got;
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
        return dc_fail(err, DC_DEVICE, 0, "target %s is not a block device", path);

    dc_autoclose int fd = open_direct(path, O_EXCL, 0, &direct);
    if (fd < 0 && errno == EBUSY)
        return dc_fail(
            err, DC_BUSY, 0,
            "device %s is mounted or held by another program; unmount it, or stop that program",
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
    uint64_t discards = get_discard_granularity(fd);
    uint32_t chunk = find_chunk(fd, discards);
    *ret = (struct dc_target){.fd = dc_steal_fd(&fd),
                              .size = size,
                              .block = (uint32_t)block,
                              .zero_granule = choose_zero_granule(discards),
                              .chunk = chunk,
                              .zeroes_chunks =
                                  discards > PAGE && chunk % discards == 0 && chunk <= EDGE_MAX,
                              .device = true,
                              .direct = direct};
    return 0;
}

void dc_target_close(struct dc_target *t)
{
    dc_close_at(&t->fd);
    t->fd = -1;
}

void dc_target_report_stall(struct dc_fill_progress *p)
{
    p->waits_for = DC_WAIT_TARGET;
    (void)snprintf(p->waits, sizeof p->waits,
                   "the target has completed no write or flush for %d s or more; unless it is "
                   "that slow, its storage pool is full or its server is down",
                   DC_TARGET_STALL_S);
}

/* --- Opening and locking a file --- */

enum { FILE_BLOCK = 4096 }; /* Satisfies O_DIRECT alignment on every file system that has it. */

int dc_target_check_no_loop_device(const char *path, const struct stat *file,
                                   struct dc_err *err)
{
    char name[NAME_MAX + 1];

    if (!dc_find_loop_device(file, NULL, name))
        return 0;
    return dc_fail(
        err, DC_BUSY, 0,
        "%s is the backing file of /dev/%s; detach it, or write to the device instead", path,
        name);
}

/*
 * Returns false if another program holds a lock on the range. Succeeds on file systems without
 * lock support.
 */
static bool lock_range(int fd, short type, off_t from, off_t len)
{
    struct flock range = {.l_type = type, .l_whence = SEEK_SET, .l_start = from, .l_len = len};

    return fcntl(fd, F_OFD_SETLK, &range) == 0 || (errno != EAGAIN && errno != EACCES);
}

/*
 * Locks the image, as hypervisors do, to prevent concurrent writers. A mandatory lock would
 * block our own sandboxed child. On such file systems, the content is only tested for locks,
 * and one byte far past its end stays locked.
 */
static int lock_file(int fd, const char *path, struct dc_err *err)
{
    const off_t far = DC_PART_LOCK_BYTE - 1;

    if (dc_fs_has_trait(fd, DC_FS_MANDATORY_LOCKS)
            ? lock_range(fd, F_WRLCK, far, 1) && lock_range(fd, F_WRLCK, 0, far) &&
                  lock_range(fd, F_UNLCK, 0, far)
            : lock_range(fd, F_WRLCK, 0, far + 1))
        return 0;
    return dc_fail(err, DC_BUSY, 0, "%s is locked by another program that uses it", path);
}

/* Ensures exclusive use of a regular file before it is modified. */
static int claim_file(int fd, const char *path, struct stat *ret, struct dc_err *err)
{
    if (fstat(fd, ret) != 0)
        return dc_fail(err, DC_DEVICE, errno, "stat %s", path);
    if (!S_ISREG(ret->st_mode))
        return dc_fail(err, DC_DEVICE, 0, "target %s is not a regular file", path);
    return lock_file(fd, path, err) != 0 ? -1 : dc_target_check_no_loop_device(path, ret, err);
}

/* ETXTBSY means that the file is swap space or a running executable. */
static enum dc_err_kind classify_open_error(int sys)
{
    return sys == ETXTBSY ? DC_BUSY : io_request_err_kind(sys);
}

int dc_target_reopen_file(const char *path, uint64_t max_bytes, struct dc_target *ret,
                          struct dc_err *err)
{
    struct stat st = {0};
    const uint64_t most = (uint64_t)INT64_MAX - FILE_BLOCK;
    uint64_t size = max_bytes == 0 || max_bytes > most ? most : max_bytes;
    bool direct = false;

    /*
     * Use O_NONBLOCK only for open(). If left set, it makes device-mapper return EAGAIN to
     * io_uring.
     */
    dc_autoclose int fd =
        open_direct(path, O_CREAT | O_NOFOLLOW | O_NONBLOCK, DC_TARGET_FILE_MODE, &direct);
    if (fd < 0 || clear_flag(fd, O_NONBLOCK) != 0)
        return dc_fail(err, classify_open_error(errno), errno, "open %s", path);
    if (claim_file(fd, path, &st, err) != 0)
        return -1;

    *ret = (struct dc_target){.fd = dc_steal_fd(&fd),
                              .size = dc_align_up(size, FILE_BLOCK),
                              .block = FILE_BLOCK,
                              .zero_granule = DC_ZERO_GRANULE_MIN,
                              .direct = direct,
                              .reads_zero = st.st_size == 0};
    return 0;
}

int dc_target_truncate(struct dc_target *t, struct dc_err *err)
{
    if (ftruncate(t->fd, 0) != 0)
        return dc_fail(err, classify_open_error(errno), errno, "empty the target");
    t->reads_zero = true;
    t->keep_space = false;
    return 0;
}

/* --- Identity --- */

/*
 * Returns the file system's ID if it has one, since its device number may change after a
 * reboot.
 */
static uint64_t get_file_system_id(const struct dc_target *t, const struct stat *st)
{
    struct statfs fs;
    uint64_t id = 0;

    if (fstatfs(t->fd, &fs) == 0)
        memcpy(&id, &fs.f_fsid, sizeof id);
    return id ? id : (uint64_t)st->st_dev;
}

int dc_target_identity(const struct dc_target *t, char ret[DC_TARGET_IDENTITY],
                       struct dc_err *err)
{
    struct stat st;
    struct statx x = {0};

    if (fstat(t->fd, &st) != 0)
        return dc_fail(err, DC_DEVICE, errno, "identity of the target");
    if (t->device) {
        (void)snprintf(ret, DC_TARGET_IDENTITY, "device:%u:%u:%" PRIu64, major(st.st_rdev),
                       minor(st.st_rdev), t->size);
        return 0;
    }
    /* Inode numbers are reused quickly, so add the creation time where available. */
    if (statx(t->fd, "", AT_EMPTY_PATH, STATX_BTIME, &x) != 0 || !(x.stx_mask & STATX_BTIME))
        x.stx_btime = (struct statx_timestamp){0};
    (void)snprintf(ret, DC_TARGET_IDENTITY, "file:%016" PRIx64 ":%" PRIu64 ":%" PRId64 ".%09u",
                   get_file_system_id(t, &st), (uint64_t)st.st_ino, (int64_t)x.stx_btime.tv_sec,
                   x.stx_btime.tv_nsec);
    return 0;
}

/* --- Creating a file --- */

enum {
    /* Retries after EINTR, enough for one signal per second for hours. */
    ALLOCATE_TRIES = 10000,
};

int dc_target_open_file(const char *path, uint64_t max_bytes, struct dc_target *ret,
                        struct dc_err *err)
{
    struct dc_target t;

    if (dc_target_reopen_file(path, max_bytes, &t, err) != 0)
        return -1;
    if (dc_target_truncate(&t, err) != 0) {
        dc_target_close(&t);
        return dc_wrap(err, "%s", path);
    }
    *ret = t;
    return 0;
}

int dc_target_open(const struct dc_fill_spec *spec, bool keep, struct dc_target *ret,
                   struct dc_err *err)
{
    if (spec->target == DC_TARGET_DEVICE)
        return dc_target_open_device(spec->target_path, ret, err);
    return (keep ? dc_target_reopen_file : dc_target_open_file)(spec->target_path,
                                                                spec->max_bytes, ret, err);
}

/* --- Preallocation --- */

static uint64_t get_free_bytes(int fd)
{
    struct statvfs fs;

    return fstatvfs(fd, &fs) == 0 ? (uint64_t)fs.f_bavail * fs.f_frsize : 0;
}

static int allocate_space(int fd, uint64_t bytes)
{
    for (int tries = 0; tries < ALLOCATE_TRIES; tries++) {
        if (fallocate(fd, 0, 0, (off_t)bytes) == 0)
            return 0;
        if (errno != EINTR)
            return errno;
    }
    return EINTR;
}

static int fail_no_space(const struct dc_target *t, uint64_t bytes, struct dc_err *err)
{
    char need[DC_SIZE_TEXT], have[DC_SIZE_TEXT];
    uint64_t left = get_free_bytes(t->fd);

    /* No errno, to indicate a size problem rather than full storage. */
    return dc_fail(err, DC_NO_SPACE, 0,
                   "the file needs %" PRIu64 " bytes (%s) and its file system has %" PRIu64
                   " (%s) of free space; free up space, or omit --preallocate (decant copy) or "
                   "preallocation",
                   bytes, dc_size_text(bytes, need), left, dc_size_text(left, have));
}

int dc_target_preallocate(struct dc_target *t, uint64_t bytes, bool *ret_done,
                          struct dc_err *err)
{
    struct stat st;

    *ret_done = t->device;
    if (t->device) {
        t->keep_space = true;
        t->chunk = 0; /* Write all zeros, even where the device already reads as zeros. */
    }
    if (t->device)
        return 0;
    if (fstat(t->fd, &st) != 0)
        return dc_fail(err, DC_DEVICE, errno, "stat the target");
    /* Nothing can be preallocated if the image's size is unknown. */
    int rc = bytes == 0 ? EINVAL : bytes > INT64_MAX ? EFBIG : allocate_space(t->fd, bytes);
    t->ignores_fallocate = dc_fs_has_trait(t->fd, DC_FS_UNRELIABLE_FALLOCATE);
    if (io_request_is_unsupported(-rc) || (rc == 0 && t->ignores_fallocate)) {
        t->keep_space = true;
        t->reads_zero = false;
        return 0;
    }
    if (rc != 0) {
        /*
         * Release the partial allocation by restoring the original size, which keeps existing
         * data.
         */
        if (ftruncate(t->fd, st.st_size) != 0)
            return dc_fail(err, DC_DEVICE, errno, "release the target's space");
        if (io_request_err_kind(rc) == DC_NO_SPACE)
            return fail_no_space(t, bytes, err);
        return dc_fail(err, DC_DEVICE, rc, "allocate %" PRIu64 " bytes of space", bytes);
    }
    t->keep_space = true;
    *ret_done = true;
    return 0;
}

/* --- Finishing a file --- */

int dc_target_sync_name(const char *path, struct dc_err *err)
{
    dc_autofree char *copy = strdup(path);

    if (!copy)
        return dc_fail(err, DC_NO_MEMORY, 0, "sync the directory of %s", path);
    dc_autoclose int fd = open(dirname(copy), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0 || fsync(fd) != 0)
        return dc_fail(err, io_request_err_kind(errno), errno, "sync the directory of %s",
                       path);
    return 0;
}

int dc_target_finish_file(struct dc_target *t, const char *path, uint64_t bytes,
                          struct dc_err *err)
{
    if (ftruncate(t->fd, (off_t)bytes) != 0)
        return dc_fail(err, io_request_err_kind(errno), errno, "set the size of %s", path);
    /*
     * Close a duplicate, because FUSE and NFS flush to the server on each close() and report
     * errors there.
     */
    if (fsync(t->fd) != 0 || close(fcntl(t->fd, F_DUPFD_CLOEXEC, 0)) != 0)
        return dc_fail(err, io_request_err_kind(errno), errno, "flush %s", path);
    return dc_broker() ? dc_broker()->sync_target_name(path, err)
                       : dc_target_sync_name(path, err);
}
