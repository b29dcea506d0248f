// SPDX-License-Identifier: Apache-2.0
/* csi/system/loop_device.c - manages loop devices, identified by their backing file. */
#include "csi/system/loop_device.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/loop.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <time.h>

#include "base/num.h"
#include "base/system/files.h"
#include "decant/cleanup.h"
#include "decant/log.h"

#define LOOP_MAJOR 7
/* Attaching is retried, because other processes race for free devices. */
#define ATTACH_TRIES 64
/* How long to wait for programs such as udev, which open devices briefly. */
#define DETACH_TRIES   100
#define DETACH_WAIT_NS (10 * 1000 * 1000)

#define LOOP_SYSFS "/sys/block"

/*
 * Reads one line from /sys/block/loopN/loop/NAME. Returns false if the device is not attached.
 */
static bool read_sysfs(int number, const char *name, char *buf, size_t size)
{
    char path[96];

    (void)snprintf(path, sizeof path, LOOP_SYSFS "/loop%d/loop/%s", number, name);
    dc_autoclose int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return false;
    ssize_t n = read(fd, buf, size - 1);
    if (n <= 0)
        return false;
    buf[n] = '\0';
    buf[strcspn(buf, "\n")] = '\0';
    return true;
}

static bool is_attached(int number)
{
    char text[8];

    return read_sysfs(number, "autoclear", text, sizeof text);
}

/* Opens /dev/loopN, creating the node if needed. A container's /dev may not be a devtmpfs. */
static int open_node(int number, int flags)
{
    char path[32];

    (void)snprintf(path, sizeof path, "/dev/loop%d", number);
    int fd = open(path, flags | O_CLOEXEC);
    if (fd >= 0 || errno != ENOENT)
        return fd;
    if (mknod(path, S_IFBLK | 0600, makedev(LOOP_MAJOR, (unsigned)number)) != 0 &&
        errno != EEXIST)
        return -1;
    return open(path, flags | O_CLOEXEC);
}

static void describe_device(int number, struct dc_loop_device *ret)
{
    char dio[8] = "";

    *ret = (struct dc_loop_device){.rdev = makedev(LOOP_MAJOR, (unsigned)number)};
    (void)snprintf(ret->path, sizeof ret->path, "/dev/loop%d", number);
    ret->direct = read_sysfs(number, "dio", dio, sizeof dio) && strcmp(dio, "1") == 0;
}

/* Returns true if loopN is backed by `image` and has the given read-only setting. */
static bool has_backing_file(int number, const struct stat *image, bool readonly)
{
    struct loop_info64 info;

    if (!is_attached(number))
        return false;
    dc_autoclose int fd = open_node(number, O_RDONLY);
    if (fd < 0 || ioctl(fd, LOOP_GET_STATUS64, &info) != 0)
        return false;
    return info.lo_device == image->st_dev && info.lo_inode == image->st_ino &&
           ((info.lo_flags & LO_FLAGS_READ_ONLY) != 0) == readonly;
}

typedef bool device_test_fn(int number, const void *arg);

/* Returns the number of the first loop device for which fn() is true, or -1. */
static int find_loop_number(device_test_fn *fn, const void *arg)
{
    DC_AUTO(dc_dir_close_at) DIR *dir = opendir(LOOP_SYSFS);

    if (!dir)
        return -1;
    for (struct dirent *e = readdir(dir); e; e = readdir(dir)) {
        uint64_t number;

        if (strncmp(e->d_name, "loop", 4) == 0 && dc_parse_u64(e->d_name + 4, &number) &&
            number <= INT32_MAX && fn((int)number, arg))
            return (int)number;
    }
    return -1;
}

/*
 * Opens the device if it still passes fn(); otherwise *ret is -1. A device that nobody holds
 * open can disappear at any time, and the kernel then gives its number to somebody else's file.
 */
static int hold_device(int number, device_test_fn *fn, const void *arg, int *ret,
                       struct dc_err *err)
{
    const int fd = open_node(number, O_RDONLY);

    if (fd < 0 && errno != ENXIO)
        return dc_fail(err, DC_DEVICE, errno, "open /dev/loop%d", number);
    *ret = fd;
    if (fd >= 0 && !fn(number, arg)) {
        (void)close(fd);
        *ret = -1;
    }
    return 0;
}

struct backing_image {
    struct stat st;
    bool readonly;
};

static bool backs_image(int number, const void *arg)
{
    const struct backing_image *image = arg;

    return has_backing_file(number, &image->st, image->readonly);
}

/*
 * Sets `*ret` to the number of the image's loop device, or -1. Also opens the device if
 * `ret_fd` is not NULL.
 */
static int find_device(int image_fd, bool readonly, int *ret, int *ret_fd, struct dc_err *err)
{
    struct backing_image image = {.readonly = readonly};

    if (fstat(image_fd, &image.st) != 0)
        return dc_fail(err, DC_DEVICE, errno, "stat of a volume's image");
    *ret = find_loop_number(backs_image, &image);
    if (*ret < 0 || !ret_fd)
        return 0;
    if (hold_device(*ret, backs_image, &image, ret_fd, err) != 0)
        return -1;
    if (*ret_fd < 0)
        *ret = -1;
    return 0;
}

int dc_loop_device_find(int image_fd, bool readonly, struct dc_loop_device *ret,
                        bool *ret_found, struct dc_err *err)
{
    int number;

    if (find_device(image_fd, readonly, &number, NULL, err) != 0)
        return -1;
    if (number >= 0)
        describe_device(number, ret);
    *ret_found = number >= 0;
    return 0;
}

/* Cancels a deferred detach. */
static int disable_autoclear(int number, int fd, struct dc_err *err)
{
    struct loop_info64 info;

    if (ioctl(fd, LOOP_GET_STATUS64, &info) != 0)
        return dc_fail(err, DC_DEVICE, errno, "inspect /dev/loop%d", number);
    if (!(info.lo_flags & LO_FLAGS_AUTOCLEAR))
        return 0;
    info.lo_flags &= ~(unsigned)LO_FLAGS_AUTOCLEAR;
    if (ioctl(fd, LOOP_SET_STATUS64, &info) != 0)
        return dc_fail(err, DC_DEVICE, errno, "keep /dev/loop%d", number);
    return 0;
}

enum attach_result { TRY_DONE, TRY_AGAIN, TRY_FAIL };

static enum attach_result try_attach(int control, const struct loop_config *config,
                                     int *ret_number, struct dc_err *err)
{
    int number = ioctl(control, LOOP_CTL_GET_FREE);
    if (number < 0) {
        dc_fail(err, DC_EXHAUSTED, errno, "no free loop device on this node");
        return TRY_FAIL;
    }
    dc_autoclose int fd = open_node(number, O_RDWR);
    if (fd < 0) {
        dc_fail(err, DC_DEVICE, errno, "open /dev/loop%d", number);
        return TRY_FAIL;
    }
    if (ioctl(fd, LOOP_CONFIGURE, config) == 0) {
        *ret_number = number;
        return TRY_DONE;
    }
    if (errno == EBUSY || errno == ENXIO)
        return TRY_AGAIN; /* Another process took this device. */
    dc_fail(err, DC_DEVICE, errno, "set up /dev/loop%d", number);
    return TRY_FAIL;
}

int dc_loop_device_attach(int image_fd, const char *label, bool readonly,
                          struct dc_loop_device *ret, struct dc_err *err)
{
    dc_autoclose int held = -1;
    int number;

    if (find_device(image_fd, readonly, &number, &held, err) != 0)
        return -1;
    if (number >= 0 && disable_autoclear(number, held, err) != 0)
        return -1;
    if (number >= 0) {
        describe_device(number, ret);
        return 0;
    }

    struct loop_config config = {.fd = (uint32_t)image_fd, .block_size = 512};
    config.info.lo_flags = LO_FLAGS_DIRECT_IO | (readonly ? LO_FLAGS_READ_ONLY : 0u);
    (void)snprintf((char *)config.info.lo_file_name, sizeof config.info.lo_file_name, "%s",
                   label);

    dc_autoclose int control = open("/dev/loop-control", O_RDWR | O_CLOEXEC);
    if (control < 0)
        return dc_fail(err, DC_DEVICE, errno,
                       "open /dev/loop-control: load the kernel's loop module on this node");

    enum attach_result answer = TRY_AGAIN;
    for (int i = 0; i < ATTACH_TRIES && answer == TRY_AGAIN; i++)
        answer = try_attach(control, &config, &number, err);
    if (answer == TRY_AGAIN)
        return dc_fail(err, DC_EXHAUSTED, 0,
                       "other processes took the free loop device %d times in a row",
                       ATTACH_TRIES);
    if (answer == TRY_FAIL)
        return -1;
    describe_device(number, ret);
    return 0;
}

/* Takes ownership of `held` and closes it, because the kernel detaches on the last close. */
static int detach_device(int number, int held, struct dc_err *err)
{
    dc_autoclose int fd = held;

    if (ioctl(fd, LOOP_CLR_FD) != 0 && errno != ENXIO)
        return dc_fail(err, errno == EBUSY ? DC_PRECONDITION : DC_DEVICE, errno,
                       "take down /dev/loop%d", number);
    return 0;
}

int dc_loop_device_detach(int image_fd, bool readonly, struct dc_err *err)
{
    const struct timespec wait = {.tv_nsec = DETACH_WAIT_NS};
    int number, held = -1;

    if (find_device(image_fd, readonly, &number, &held, err) != 0)
        return -1;
    if (number < 0)
        return 0;
    if (detach_device(number, held, err) != 0)
        return -1;

    for (int i = 0; i < DETACH_TRIES; i++) {
        int now;

        if (find_device(image_fd, readonly, &now, NULL, err) != 0)
            return -1;
        if (now < 0)
            return 0;
        (void)nanosleep(&wait, NULL);
    }
    return dc_fail(
        err, DC_PRECONDITION, 0,
        "/dev/loop%d is still open; stop the process that uses it (fuser /dev/loop%d)", number,
        number);
}

bool dc_is_loop_device(dev_t dev)
{
    return major(dev) == LOOP_MAJOR;
}

int dc_loop_device_refresh(int image_fd, bool readonly, struct dc_err *err)
{
    dc_autoclose int held = -1;
    int number;

    if (find_device(image_fd, readonly, &number, &held, err) != 0)
        return -1;
    if (number >= 0 && ioctl(held, LOOP_SET_CAPACITY) != 0)
        return dc_fail(err, DC_DEVICE, errno, "grow /dev/loop%d", number);
    return 0;
}

static bool has_deleted_image(int number, const void *arg)
{
    static const char tail[] = " (deleted)";
    const char *dir = arg;
    char file[4096];

    if (!read_sysfs(number, "backing_file", file, sizeof file))
        return false;
    size_t len = strlen(file), cut = strlen(dir);
    return len > sizeof tail && strcmp(file + len - (sizeof tail - 1), tail) == 0 &&
           strncmp(file, dir, cut) == 0 && file[cut] == '/';
}

/*
 * Detaches the device if its image was deleted. Always returns false, so that
 * find_loop_number() visits every device once.
 */
static bool detach_if_deleted(int number, const void *arg)
{
    struct dc_err err = {0};
    int held = -1;

    if (!has_deleted_image(number, arg))
        return false;
    if (hold_device(number, has_deleted_image, arg, &held, &err) != 0 ||
        (held >= 0 && detach_device(number, held, &err) != 0))
        dc_log_err(DC_LOG_WARN, "csi", "ignoring: loop device of a deleted image", &err, NULL);
    return false;
}

void dc_loop_device_sweep_deleted(const char *dir)
{
    (void)find_loop_number(detach_if_deleted, dir);
}
