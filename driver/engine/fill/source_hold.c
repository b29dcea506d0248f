// SPDX-License-Identifier: Apache-2.0
/*
 * fill/source_hold.c - detects and excludes the writers of a local disk.
 *
 * File systems, LVM, RAID and swap claim a device as O_EXCL does. QEMU uses byte locks instead,
 * and loop devices use neither.
 */
#include "fill/source_hold.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <libgen.h>
#include <linux/fs.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

#include "base/system/files.h"
#include "base/text/buf.h"
#include "base/text/text.h"
#include "base/time/clock.h"
#include "decant/cleanup.h"
#include "sink/loop_devices.h"

#define OR_SNAPSHOT ", or use a snapshot of it"

/* --- Mounts --- */

enum mount_state { NOT_MOUNTED, MOUNTED_READ_ONLY, MOUNTED_WRITABLE };

/* Parses a line of mountinfo; see proc_pid_mountinfo(5). Modifies `line`. */
static enum mount_state parse_mount(char *line, dev_t device)
{
    char *rest = strstr(line, " - "), number[32];
    struct stat st;

    if (!rest)
        return NOT_MOUNTED;
    *rest = '\0';
    rest += strlen(" - ");
    (void)strsep(&line, " ");
    (void)strsep(&line, " ");
    (void)strsep(&rest, " ");
    const char *source = strsep(&rest, " ");
    (void)snprintf(number, sizeof number, "%u:%u ", major(device), minor(device));
    if (!line || !rest)
        return NOT_MOUNTED;
    /* Btrfs reports a device number of its own. */
    if (!dc_starts_with(line, number) &&
        !(dc_starts_with(source, "/dev/") && stat(source, &st) == 0 && S_ISBLK(st.st_mode) &&
          st.st_rdev == device))
        return NOT_MOUNTED;
    /* Use the superblock's options: a read-only mount can show a writable file system. */
    return dc_starts_with(rest, "ro") ? MOUNTED_READ_ONLY : MOUNTED_WRITABLE;
}

/* Sees only the mounts of this process's namespace. */
static enum mount_state get_mount_state(dev_t device)
{
    FILE *mounts = fopen("/proc/self/mountinfo", "re");
    enum mount_state state = NOT_MOUNTED;
    dc_autofree char *line = NULL;
    size_t size = 0;

    if (!mounts)
        return NOT_MOUNTED;
    while (state == NOT_MOUNTED && getline(&line, &size, mounts) > 0)
        state = parse_mount(line, device);
    (void)fclose(mounts);
    return state;
}

/* --- Locks and loop devices --- */

/*
 * QEMU takes a shared lock on byte 100 + N for each permission that it uses, and on 200 + N for
 * each that it denies to others. Writing is 1. See block/file-posix.c in its source.
 */
enum { QEMU_WRITES = 101, QEMU_DENIES_WRITES = 201 };
/* Shows other readers that a device's exclusive holder only reads. */
#define READER_BYTE (INT64_MAX / 4)

static void lock_byte(int fd, off_t at)
{
    struct flock byte = {.l_type = F_RDLCK, .l_whence = SEEK_SET, .l_start = at, .l_len = 1};

    (void)fcntl(fd, F_OFD_SETLK, &byte); /* has_conflict() reports a conflict. */
}

static bool has_conflict(int fd, short type, off_t from, off_t len)
{
    struct flock range = {.l_type = type, .l_whence = SEEK_SET, .l_start = from, .l_len = len};

    return fcntl(fd, F_OFD_GETLK, &range) == 0 && range.l_type != F_UNLCK;
}

static int open_to_read(const char *path, int flags)
{
    return open(path, O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC | flags);
}

static bool is_read_only_loop(const char *name)
{
    char path[PATH_MAX], flag = '0';
    struct stat st;

    (void)snprintf(path, sizeof path, "/sys/block/%s/ro", name);
    dc_autoclose int fd = open_to_read(path, 0);
    if (fd >= 0 && read(fd, &flag, 1) == 1 && flag == '1')
        return true;
    (void)snprintf(path, sizeof path, "/dev/%s", name);
    return stat(path, &st) == 0 && get_mount_state(st.st_rdev) == MOUNTED_READ_ONLY;
}

/* Checks for every writer of a file or device that can be identified. */
static int check_writers(const char *path, struct dc_err *err)
{
    dc_autoclose int fd = open_to_read(path, 0);
    char loop[NAME_MAX + 1];
    struct stat st;

    if (fd < 0 || fstat(fd, &st) != 0)
        return 0;
    if (S_ISBLK(st.st_mode) && get_mount_state(st.st_rdev) == MOUNTED_WRITABLE)
        return dc_fail(
            err, DC_CHANGED, 0,
            "%s is mounted, so its copy could be inconsistent; unmount it" OR_SNAPSHOT, path);
    if (has_conflict(fd, F_RDLCK, 0, 0) || has_conflict(fd, F_WRLCK, QEMU_WRITES, 1))
        return dc_fail(
            err, DC_CHANGED, 0,
            "%s is locked for writing by a VM or another program; stop it" OR_SNAPSHOT, path);
    if (dc_find_loop_device(&st, is_read_only_loop, loop))
        return dc_fail(
            err, DC_CHANGED, 0,
            "%s is attached to the writable loop device /dev/%s; detach it" OR_SNAPSHOT, path,
            loop);
    return 0;
}

/* --- Devices and their partitions --- */

/* Finds the node of the device in a sysfs directory. Returns false if /dev lacks it. */
static bool find_node(const char *directory, char ret[PATH_MAX])
{
    dc_autofree char *real = realpath(directory, NULL);
    struct stat st;

    if (!real)
        return false;
    (void)snprintf(ret, PATH_MAX, "/dev/%s", basename(real));
    return stat(ret, &st) == 0 && S_ISBLK(st.st_mode);
}

/* Returns the sysfs files "partition" below the device's directory that match `pattern`. */
static glob_t find_partition_files(dev_t device, const char *pattern)
{
    char path[96];
    glob_t found = {0};

    (void)snprintf(path, sizeof path, "/sys/dev/block/%u:%u/%spartition", major(device),
                   minor(device), pattern);
    (void)glob(path, 0, NULL, &found);
    return found;
}

static bool find_whole_disk(dev_t partition, char ret[PATH_MAX])
{
    DC_AUTO(globfree) glob_t found = find_partition_files(partition, "");
    dc_autofree char *above =
        found.gl_pathc > 0 ? dc_asprintf("%s/..", dirname(found.gl_pathv[0])) : NULL;

    return above && find_node(above, ret);
}

static void keep_open(struct dc_source_hold *h, int *fd)
{
    if (h->n_fds < DC_SOURCE_HOLD_FDS_MAX)
        h->fds[h->n_fds++] = dc_steal_fd(fd);
}

static bool is_held_by_reader(const char *path)
{
    dc_autoclose int fd = open_to_read(path, 0);

    return fd >= 0 && has_conflict(fd, F_WRLCK, READER_BYTE, 1);
}

enum claim { CLAIM_OURS, CLAIM_READERS, CLAIM_UNKNOWN };

/* Claims a device, or finds out who has. One that the user may not open counts as ours. */
static enum claim claim_device(struct dc_source_hold *h, const char *path)
{
    dc_autoclose int fd = open_to_read(path, O_EXCL);
    struct stat st;

    if (fd >= 0) {
        lock_byte(fd, READER_BYTE);
        keep_open(h, &fd);
        return CLAIM_OURS;
    }
    if (errno != EBUSY)
        return CLAIM_OURS;
    return is_held_by_reader(path) ||
                   (stat(path, &st) == 0 && get_mount_state(st.st_rdev) == MOUNTED_READ_ONLY)
               ? CLAIM_READERS
               : CLAIM_UNKNOWN;
}

static int fail_held(const char *path, struct dc_err *err)
{
    return dc_fail(err, DC_CHANGED, 0,
                   "%s is held by LVM, RAID, a container's mount or another program; release "
                   "it" OR_SNAPSHOT,
                   path);
}

/* `fd` is the open device. A claim on one partition also prevents a claim on its disk. */
static int hold_device(struct dc_source_hold *h, int fd, dev_t device, struct dc_err *err)
{
    DC_AUTO(globfree) glob_t partitions = find_partition_files(device, "*/");
    char node[PATH_MAX];
    int read_only = 0;

    (void)ioctl(fd, BLKROGET, &read_only);
    enum claim claim = read_only ? CLAIM_READERS : claim_device(h, h->path);
    const bool claims_partitions = claim == CLAIM_UNKNOWN;

    h->is_shared = claim != CLAIM_OURS;
    if (find_whole_disk(device, node)) {
        if (check_writers(node, err) != 0)
            return -1;
        claim = is_held_by_reader(node) ? CLAIM_READERS : claim;
    }
    for (size_t i = 0; i < partitions.gl_pathc; i++) {
        if (!find_node(dirname(partitions.gl_pathv[i]), node))
            continue;
        if (check_writers(node, err) != 0)
            return -1;
        const enum claim part = claims_partitions ? claim_device(h, node) : CLAIM_OURS;
        if (part == CLAIM_UNKNOWN)
            return fail_held(node, err);
        claim = part == CLAIM_READERS ? part : claim;
    }
    return claim == CLAIM_UNKNOWN ? fail_held(h->path, err) : 0;
}

/* --- Holding --- */

/* Other readers, and programs such as udev, hold a device for a moment. */
enum { TRIES = 5, RETRY_MS = 50, RENEW_MS = 500 };

static void close_all(struct dc_source_hold *h)
{
    while (h->n_fds > 0)
        dc_close_at(&h->fds[--h->n_fds]);
}

static int hold_once(struct dc_source_hold *h, struct dc_err *err)
{
    dc_autoclose int fd = open_to_read(h->path, 0);
    struct stat st;

    close_all(h);
    if (fd < 0 || fstat(fd, &st) != 0)
        return 0;
    lock_byte(fd, QEMU_DENIES_WRITES);
    if (check_writers(h->path, err) != 0 ||
        (S_ISBLK(st.st_mode) && hold_device(h, fd, st.st_rdev, err) != 0))
        return -1;
    keep_open(h, &fd);
    return 0;
}

static int hold_with_retries(struct dc_source_hold *h, struct dc_err *err)
{
    h->checked_ms = dc_clock_ms();
    for (int tries = 1; tries < TRIES; tries++) {
        if (hold_once(h, &(struct dc_err){0}) == 0)
            return 0;
        close_all(h);
        (void)poll(NULL, 0, RETRY_MS);
    }
    return hold_once(h, err);
}

int dc_source_hold_take(struct dc_source_hold *h, const char *path, struct dc_err *err)
{
    struct stat st;

    if (stat(path, &st) != 0)
        return 0;
    const bool is_directory = S_ISDIR(st.st_mode);
    h->path = is_directory ? dc_asprintf("%s/" DC_IMAGE_NAME, path) : strdup(path);
    if (!h->path)
        return dc_fail(err, DC_NO_MEMORY, 0, "source");
    const bool is_disk = is_directory ? lstat(h->path, &st) == 0 && S_ISREG(st.st_mode)
                                      : S_ISREG(st.st_mode) || S_ISBLK(st.st_mode);
    return is_disk ? hold_with_retries(h, err) : 0;
}

int dc_source_hold_renew(struct dc_source_hold *h, struct dc_err *err)
{
    return h->is_shared && dc_clock_ms() - h->checked_ms >= RENEW_MS ? hold_with_retries(h, err)
                                                                     : 0;
}

void dc_source_hold_release(struct dc_source_hold *h)
{
    close_all(h);
    free(dc_steal(h->path));
    h->is_shared = false;
}
