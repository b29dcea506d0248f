// SPDX-License-Identifier: Apache-2.0
/*
 * node/volume_checker.c - decant-witness TASK PATH SEED: checks a volume from an ordinary pod,
 * for `decant doctor --storage-class`.
 *
 * The result becomes the pod's termination message. Exits with 0 on success, 1 if the content
 * is wrong, 2 if it could not be checked, and 3 if the pod has no permission to open PATH.
 *
 * `decant-witness wait` sleeps until it is killed. It runs in guard pods, the placeholders that
 * keep an autoscaler from removing a busy node.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "base/system/file_system.h"
#include "base/system/files.h"
#include "base/volume/test_changes.h"
#include "base/volume/test_pattern.h"
#include "decant/cleanup.h"

#define MESSAGE_PATH "/dev/termination-log"
#define DIRECTORY    "decant-proof"
#define DATA         DIRECTORY "/data"
#define HARD_LINK    DIRECTORY "/hard-link"
#define SOFT_LINK    DIRECTORY "/soft-link"
#define ATTRIBUTE    "user.decant"
#define ACL          "system.posix_acl_access"

enum { OWNER = 4711, MODE = 0660, DIRECTORY_MODE = 0770, MODIFIED_S = 1000000000 };

/*
 * An ACL in the format of include/uapi/linux/posix_acl_xattr.h: a version, then the tag,
 * permissions and ID of each entry.
 */
static const uint8_t acl[] = {
    2,    0, 0, 0,                     /* version */
    0x01, 0, 6, 0, 255, 255, 255, 255, /* user::rw- */
    0x02, 0, 6, 0, 42,  0,   0,   0,   /* user:42:rw- */
    0x04, 0, 0, 0, 255, 255, 255, 255, /* group::--- */
    0x10, 0, 6, 0, 255, 255, 255, 255, /* mask::rw- */
    0x20, 0, 0, 0, 255, 255, 255, 255, /* other::--- */
};

struct volume_test {
    int fd; /* The block device, the disk image or the volume's root directory. */
    uint64_t seed;
    /*
     * The message of a task that succeeds: the comma-separated kinds of metadata that were not
     * preserved, or the size of a changed device in bytes.
     */
    char result[128];
    struct dc_err err;
};

static int check_disk(struct volume_test *w)
{
    return dc_pattern_compare(w->fd, w->seed, DC_PATTERN_BYTES, &w->err);
}

static int check_start(struct volume_test *w)
{
    return dc_pattern_compare_start(w->fd, w->seed, &w->err);
}

static int check_zeros(struct volume_test *w)
{
    return dc_pattern_compare(w->fd, w->seed, 0, &w->err);
}

static int write_disk(struct volume_test *w)
{
    return dc_pattern_write(w->fd, w->seed, &w->err);
}

static int measure_device(struct volume_test *w, uint64_t *ret)
{
    const off_t bytes = lseek(w->fd, 0, SEEK_END);

    *ret = (uint64_t)bytes;
    if (bytes < (off_t)DC_TEST_CHANGES_MIN_BYTES)
        return dc_fail(&w->err, DC_DEVICE, bytes < 0 ? errno : 0,
                       "this check needs a volume of 16 MiB; pass a larger --size");
    (void)snprintf(w->result, sizeof w->result, "%llu", (unsigned long long)bytes);
    return 0;
}

static int prepare_changes(struct volume_test *w)
{
    uint64_t bytes;

    return measure_device(w, &bytes) == 0 ? dc_test_changes_prepare(w->fd, bytes, &w->err) : -1;
}

static int apply_changes(struct volume_test *w)
{
    uint64_t bytes;

    return measure_device(w, &bytes) == 0 ? dc_test_changes_apply(w->fd, bytes, &w->err) : -1;
}

static int refuse_name(void *arg, const char *name, struct dc_err *err)
{
    (void)arg;
    return dc_fs_is_system_entry(name)
               ? 0
               : dc_fail(err, DC_CORRUPT, 0, "a new volume already contains %s", name);
}

static int check_empty(struct volume_test *w)
{
    return dc_dir_each(w->fd, refuse_name, NULL, &w->err);
}

static void expect_kept(struct volume_test *w, bool is_kept, const char *what)
{
    const size_t used = strlen(w->result);

    if (!is_kept)
        (void)snprintf(w->result + used, sizeof w->result - used, "%s%s", used ? ", " : "",
                       what);
}

static bool has_attribute(int fd, const char *name, const void *value, size_t len)
{
    char found[sizeof acl];

    return fgetxattr(fd, name, found, sizeof found) == (ssize_t)len &&
           memcmp(found, value, len) == 0;
}

static int check_tree(struct volume_test *w)
{
    dc_autoclose int fd = openat(w->fd, DATA, O_RDONLY | O_CLOEXEC);
    struct stat file, link, directory;
    char target[8] = "";

    if (fd < 0 || fstat(fd, &file) != 0 || fstatat(w->fd, DIRECTORY, &directory, 0) != 0)
        return dc_fail(&w->err, errno == ENOENT ? DC_CORRUPT : DC_DEVICE, errno, "open " DATA);
    expect_kept(w, file.st_uid == OWNER && file.st_gid == OWNER && directory.st_uid == OWNER,
                "owners");
    expect_kept(w,
                (file.st_mode & ALLPERMS) == MODE &&
                    (directory.st_mode & ACCESSPERMS) == DIRECTORY_MODE,
                "modes");
    expect_kept(w, file.st_mtime == MODIFIED_S, "times");
    expect_kept(w, has_attribute(fd, ACL, acl, sizeof acl), "ACLs");
    expect_kept(w, has_attribute(fd, ATTRIBUTE, DIRECTORY, strlen(DIRECTORY)), "attributes");
    expect_kept(w, fstatat(w->fd, HARD_LINK, &link, 0) == 0 && link.st_ino == file.st_ino,
                "hard links");
    expect_kept(w,
                readlinkat(w->fd, SOFT_LINK, target, sizeof target - 1) > 0 &&
                    strcmp(target, "data") == 0,
                "symbolic links");
    return dc_pattern_compare(fd, w->seed, DC_PATTERN_BYTES, &w->err);
}

/*
 * Ignores errors, because check_tree() reports the metadata that the storage does not support.
 */
static void add_metadata(int dir, int fd)
{
    const struct timespec times[2] = {{.tv_sec = MODIFIED_S}, {.tv_sec = MODIFIED_S}};

    (void)!linkat(dir, DATA, dir, HARD_LINK, 0);
    (void)!symlinkat("data", dir, SOFT_LINK);
    (void)fchmod(fd, MODE);
    (void)fsetxattr(fd, ATTRIBUTE, DIRECTORY, strlen(DIRECTORY), 0);
    (void)fsetxattr(fd, ACL, acl, sizeof acl, 0);
    (void)futimens(fd, times);
    (void)!fchown(fd, OWNER, OWNER);
    (void)!fchmodat(dir, DIRECTORY, DIRECTORY_MODE, 0);
    (void)!fchownat(dir, DIRECTORY, OWNER, OWNER, 0);
}

static int write_tree(struct volume_test *w)
{
    if (check_empty(w) != 0)
        return -1;
    if (mkdirat(w->fd, DIRECTORY, 0755) != 0)
        return dc_fail(&w->err, DC_DEVICE, errno, "create " DIRECTORY);
    dc_autoclose int fd = openat(w->fd, DATA, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, MODE);

    if (fd < 0)
        return dc_fail(&w->err, DC_DEVICE, errno, "create " DATA);
    if (dc_pattern_write(fd, w->seed, &w->err) != 0)
        return -1;
    add_metadata(w->fd, fd);
    if (fsync(fd) != 0 || syncfs(fd) != 0)
        return dc_fail(&w->err, DC_DEVICE, errno, "flush " DATA);
    return check_tree(w);
}

static int remove_tree(struct volume_test *w)
{
    return dc_dir_erase(w->fd, DIRECTORY, &w->err);
}

static int run_task(struct volume_test *w, const char *name, const char *path)
{
    static const struct {
        const char *name;
        int (*run)(struct volume_test *w);
        int access;
    } tasks[] = {
        {"check-disk", check_disk, O_RDONLY},         {"check-zeros", check_zeros, O_RDONLY},
        {"write-disk", write_disk, O_WRONLY},         {"check-empty", check_empty, O_RDONLY},
        {"check-tree", check_tree, O_RDONLY},         {"write-tree", write_tree, O_RDONLY},
        {"remove-tree", remove_tree, O_RDONLY},       {"check-start", check_start, O_RDONLY},
        {"prepare-changes", prepare_changes, O_RDWR}, {"apply-changes", apply_changes, O_RDWR},
    };

    for (size_t i = 0; i < DC_LEN(tasks); i++) {
        if (strcmp(name, tasks[i].name) != 0)
            continue;
        dc_autoclose int fd = open(path, tasks[i].access | O_CLOEXEC);

        w->fd = fd;
        if (fd < 0 && errno == EACCES)
            return dc_fail(&w->err, DC_DENIED, errno, "open %s", path);
        return fd >= 0 ? tasks[i].run(w)
                       : dc_fail(&w->err, errno == ENOENT ? DC_CORRUPT : DC_DEVICE, errno,
                                 "open %s", path);
    }
    return dc_fail(&w->err, DC_BAD_INPUT, 0,
                   "unknown task %s; use a decant command of the same version as this image",
                   name);
}

int main(int argc, char **argv)
{
    struct volume_test w = {0};

    if (argc == 2 && strcmp(argv[1], "wait") == 0)
        return pause();
    if (argc != 4 || !dc_parse_u64(argv[3], &w.seed))
        (void)dc_fail(&w.err, DC_BAD_INPUT, 0, "usage: decant-witness TASK PATH SEED");
    else
        (void)run_task(&w, argv[1], argv[2]);
    dc_autoclose int log = open(MESSAGE_PATH, O_WRONLY | O_CLOEXEC);

    if (dprintf(log >= 0 ? log : STDOUT_FILENO, "%s",
                w.err.kind == DC_OK ? w.result : w.err.msg) < 0)
        return 2;
    if (w.err.kind == DC_OK)
        return 0;
    if (w.err.kind == DC_DENIED)
        return 3;
    return w.err.kind == DC_CORRUPT ? 1 : 2;
}
