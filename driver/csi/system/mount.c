// SPDX-License-Identifier: Apache-2.0
/* csi/system/mount.c - inspects, mounts and unmounts paths without running mount(8). */
#include "csi/system/mount.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

#include "base/num.h"
#include "base/text/text_list.h"
#include "decant/cleanup.h"

/* Retries after a crash can stack mounts on one path, but never this many. */
#define STACK_MAX 16

/*
 * The options that map to mount(2) flags. See "FILESYSTEM-INDEPENDENT MOUNT OPTIONS" in
 * mount(8).
 */
static const struct {
    const char *word;
    unsigned long set, clear;
} flag_options[] = {
    {"defaults", 0, 0},
    {"ro", MS_RDONLY, 0},
    {"rw", 0, MS_RDONLY},
    {"nosuid", MS_NOSUID, 0},
    {"suid", 0, MS_NOSUID},
    {"nodev", MS_NODEV, 0},
    {"dev", 0, MS_NODEV},
    {"noexec", MS_NOEXEC, 0},
    {"exec", 0, MS_NOEXEC},
    {"sync", MS_SYNCHRONOUS, 0},
    {"async", 0, MS_SYNCHRONOUS},
    {"dirsync", MS_DIRSYNC, 0},
    {"noatime", MS_NOATIME, 0},
    {"atime", 0, MS_NOATIME},
    {"nodiratime", MS_NODIRATIME, 0},
    {"diratime", 0, MS_NODIRATIME},
    {"relatime", MS_RELATIME, 0},
    {"norelatime", 0, MS_RELATIME},
    {"strictatime", MS_STRICTATIME, 0},
    {"lazytime", MS_LAZYTIME, 0},
    {"nolazytime", 0, MS_LAZYTIME},
};

static bool apply_flag(const char *word, size_t len, unsigned long *flags)
{
    for (size_t i = 0; i < DC_LEN(flag_options); i++) {
        if (strlen(flag_options[i].word) != len ||
            strncmp(flag_options[i].word, word, len) != 0)
            continue;
        *flags = (*flags & ~flag_options[i].clear) | flag_options[i].set;
        return true;
    }
    return false;
}

/* Adds one mount option to `o`, as a flag or as data. */
static int add_mount_option(const char *word, size_t len, struct dc_mount_opts *o,
                            struct dc_err *err)
{
    size_t used = strlen(o->data), comma = used > 0 ? 1 : 0;

    if (len == 0 || apply_flag(word, len, &o->flags))
        return 0;
    if (used + comma + len >= sizeof o->data)
        return dc_fail(err, DC_BAD_INPUT, 0, "mount flags are longer than %zu bytes",
                       sizeof o->data - 1);
    if (comma)
        o->data[used++] = ',';
    memcpy(o->data + used, word, len);
    o->data[used + len] = '\0';
    return 0;
}

int dc_mount_opts_parse(char *const *words, size_t n, struct dc_mount_opts *ret,
                        struct dc_err *err)
{
    struct dc_mount_opts o = {0};

    for (size_t i = 0; i < n; i++) {
        const char *at = words[i];

        while (at) {
            size_t len = strcspn(at, ",");

            if (add_mount_option(at, len, &o, err) != 0)
                return -1;
            at = at[len] ? at + len + 1 : NULL;
        }
    }
    *ret = o;
    return 0;
}

/*
 * Compares `path` with a mountinfo field, which has octal escapes. See proc_pid_mountinfo(5).
 */
static bool same_path(const char *escaped, size_t len, const char *path)
{
    for (size_t i = 0; i < len; i++, path++) {
        char c = escaped[i];

        if (c == '\\' && strspn(escaped + i + 1, "01234567") >= 3) {
            c = (char)((escaped[i + 1] - '0') << 6 | (escaped[i + 2] - '0') << 3 |
                       (escaped[i + 3] - '0'));
            i += 3;
        }
        if (*path != c || c == '\0')
            return false;
    }
    return *path == '\0';
}

/* Returns the start of field `n`, counting from 0, or NULL if the line is too short. */
static const char *find_field(const char *line, int n)
{
    const char *at = line;

    for (int i = 0; i < n && at; i++) {
        at = strchr(at, ' ');
        at = at ? at + 1 : NULL;
    }
    return at;
}

static bool parse_device_number(const char *line, dev_t *ret)
{
    const char *at = find_field(line, 2);
    char *end;

    if (!at)
        return false;
    unsigned long ma = strtoul(at, &end, 10);
    if (*end != ':')
        return false;
    unsigned long mi = strtoul(end + 1, &end, 10);
    *ret = makedev((unsigned)ma, (unsigned)mi);
    return *end == ' ';
}

bool dc_mount_point_of(const char *line, const char *path, dev_t *ret)
{
    const char *point = find_field(line, 4);
    dev_t dev;

    if (!point || !parse_device_number(line, &dev) ||
        !same_path(point, strcspn(point, " "), path))
        return false;
    *ret = dev;
    return true;
}

static void close_at(FILE **f)
{
    if (*f)
        (void)fclose(*f);
}

/* Fallback for a file system that was shut down, where statx(2) fails with EIO. */
static bool inspect_by_mountinfo(const char *path, struct dc_path_info *ret)
{
    char name[40], real[PATH_MAX];
    dc_autofree char *line = NULL;
    size_t room = 0;
    bool found = false;

    dc_autoclose int fd = open(path, O_PATH | O_NOFOLLOW | O_CLOEXEC);
    (void)snprintf(name, sizeof name, "/proc/self/fd/%d", fd);
    ssize_t len = fd < 0 ? -1 : readlink(name, real, sizeof real - 1);
    DC_AUTO(close_at) FILE *f = fopen("/proc/self/mountinfo", "re");
    if (len < 0 || !f)
        return false;
    real[len] = '\0';
    while (getline(&line, &room, f) >= 0) { /* Of stacked mounts, the last is on top. */
        dev_t dev;

        if (!dc_mount_point_of(line, real, &dev))
            continue;
        *ret =
            (struct dc_path_info){.exists = true, .mounted = true, .is_dir = true, .dev = dev};
        found = true;
    }
    return found;
}

int dc_path_inspect(const char *path, struct dc_path_info *ret, struct dc_err *err)
{
    struct statx sx;

    if (statx(AT_FDCWD, path, AT_SYMLINK_NOFOLLOW, STATX_TYPE, &sx) != 0) {
        int sys = errno;

        if (sys == EIO && inspect_by_mountinfo(path, ret))
            return 0;
        if (sys != ENOENT && sys != ENOTDIR)
            return dc_fail(err, DC_DEVICE, sys, "inspect %s", path);
        *ret = (struct dc_path_info){0};
        return 0;
    }
    *ret = (struct dc_path_info){
        .exists = true,
        .mounted = (sx.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0,
        .is_dir = S_ISDIR(sx.stx_mode),
        .is_block = S_ISBLK(sx.stx_mode),
        .dev = makedev(sx.stx_dev_major, sx.stx_dev_minor),
        .rdev = makedev(sx.stx_rdev_major, sx.stx_rdev_minor),
    };
    return 0;
}

bool dc_has_mount_option(const char *options, const char *word)
{
    return options && dc_comma_list_contains(options, word);
}

/*
 * The line format, from proc_pid_mountinfo(5), is "36 35 98:0 ROOT POINT OPTIONS FIELDS... -
 * TYPE SOURCE SUPER".
 */
bool dc_parse_superblock_options(const char *line, dev_t dev, char *ret, size_t size)
{
    const char *tail = strstr(line, " - ");
    dev_t of;

    if (!tail || !parse_device_number(line, &of) || of != dev)
        return false;
    tail = find_field(tail + 3, 2);
    if (!tail)
        return false;
    (void)snprintf(ret, size, "%.*s", (int)strcspn(tail, "\n"), tail);
    return true;
}

int dc_get_superblock_options(dev_t dev, char *ret, size_t size, struct dc_err *err)
{
    DC_AUTO(close_at) FILE *f = fopen("/proc/self/mountinfo", "re");
    dc_autofree char *line = NULL;
    size_t room = 0;

    if (!f)
        return dc_fail(err, DC_INTERNAL, errno, "read /proc/self/mountinfo");
    ret[0] = '\0';
    while (getline(&line, &room, f) >= 0)
        if (dc_parse_superblock_options(line, dev, ret, size))
            break;
    return 0;
}

int dc_mount_fs(const char *device, const char *path, const char *fs,
                const struct dc_mount_opts *opts, struct dc_err *err)
{
    const char *data = opts->data[0] != '\0' ? opts->data : NULL;

    if (mount(device, path, fs, opts->flags, data) == 0)
        return 0;
    /* EINVAL means an unknown option or an unrecognised superblock. */
    return dc_fail(err, errno == EINVAL ? DC_BAD_INPUT : DC_DEVICE, errno,
                   "mount %s at %s as %s%s", device, path, fs,
                   errno == EINVAL ? ": check the mount options, then the kernel log" : "");
}

int dc_mount_bind(const char *source, const char *path, bool readonly, struct dc_err *err)
{
    struct mount_attr attr = {.attr_set = readonly ? MOUNT_ATTR_RDONLY : 0};

    dc_autoclose int tree = open_tree(AT_FDCWD, source, OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC);
    if (tree < 0)
        return dc_fail(err, DC_DEVICE, errno, "clone the mount of %s", source);
    if (readonly && mount_setattr(tree, "", AT_EMPTY_PATH, &attr, sizeof attr) != 0)
        return dc_fail(err, DC_DEVICE, errno, "make a mount of %s read-only", source);
    if (move_mount(tree, "", AT_FDCWD, path, MOVE_MOUNT_F_EMPTY_PATH) != 0)
        return dc_fail(err, DC_DEVICE, errno, "attach the mount of %s at %s", source, path);
    return 0;
}

int dc_unmount_path(const char *path, struct dc_err *err)
{
    struct dc_path_info info;

    for (int i = 0; i < STACK_MAX; i++) {
        if (dc_path_inspect(path, &info, err) != 0)
            return -1;
        if (!info.mounted)
            return 0;
        if (umount2(path, UMOUNT_NOFOLLOW) != 0)
            return dc_fail(err, errno == EBUSY ? DC_PRECONDITION : DC_DEVICE, errno,
                           "unmount %s", path);
    }
    return dc_fail(err, DC_DEVICE, 0, "%s has more than %d stacked mounts", path, STACK_MAX);
}
