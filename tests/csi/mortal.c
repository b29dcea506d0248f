// SPDX-License-Identifier: Apache-2.0
/*
 * csi/mortal.c - makes a test build of decant-csi kill itself just before the nth system call
 * that changes anything outside the process.
 *
 * $MORTAL_FILE is shared with the test, and contains the number of calls that remain. A
 * negative number disables the kill. The calls are intercepted with --wrap, so the product
 * contains none of this code.
 */
#include <fcntl.h>
#include <signal.h>
#include <spawn.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/types.h>
#include <unistd.h>

static _Atomic int64_t *left;

__attribute__((constructor)) static void find_counter(void)
{
    const char *path = getenv("MORTAL_FILE");
    int fd = path ? open(path, O_RDWR | O_CLOEXEC) : -1;

    if (fd < 0)
        return;
    void *map = mmap(NULL, sizeof *left, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    (void)close(fd);
    if (map != MAP_FAILED)
        left = map;
}

static void count_down_to_kill(void)
{
    if (left && atomic_load(left) >= 0 && atomic_fetch_sub(left, 1) == 0)
        (void)kill(getpid(), SIGKILL);
}

/* Defines the wrapper of RESULT NAME(PARAMETERS), which passes on ARGUMENTS. */
#define WRAP(result, name, parameters, arguments) \
    result __real_##name parameters;              \
    result __wrap_##name parameters;              \
    result __wrap_##name parameters               \
    {                                             \
        count_down_to_kill();                     \
        return __real_##name arguments;           \
    }

WRAP(int, mkdir, (const char *path, mode_t mode), (path, mode))
WRAP(int, mkdirat, (int dir, const char *path, mode_t mode), (dir, path, mode))
WRAP(int, rmdir, (const char *path), (path))
WRAP(int, unlink, (const char *path), (path))
WRAP(int, unlinkat, (int dir, const char *path, int flags), (dir, path, flags))
WRAP(int, renameat, (int a, const char *from, int b, const char *to), (a, from, b, to))
WRAP(ssize_t, write, (int fd, const void *data, size_t len), (fd, data, len))
WRAP(int, fsync, (int fd), (fd))
WRAP(int, ftruncate, (int fd, off_t len), (fd, len))
WRAP(int, flock, (int fd, int how), (fd, how))
WRAP(int, umount2, (const char *path, int flags), (path, flags))
WRAP(int, open_tree, (int dir, const char *path, unsigned flags), (dir, path, flags))
WRAP(pid_t, waitpid, (pid_t pid, int *status, int options), (pid, status, options))
WRAP(int, mount,
     (const char *what, const char *where, const char *fs, unsigned long flags,
      const void *data),
     (what, where, fs, flags, data))
WRAP(int, move_mount, (int a, const char *from, int b, const char *to, unsigned flags),
     (a, from, b, to, flags))
WRAP(int, mount_setattr,
     (int dir, const char *path, unsigned flags, struct mount_attr *attr, size_t size),
     (dir, path, flags, attr, size))
WRAP(int, posix_spawnp,
     (pid_t * pid, const char *file, const posix_spawn_file_actions_t *actions,
      const posix_spawnattr_t *attr, char *const *argv, char *const *env),
     (pid, file, actions, attr, argv, env))

int __real_ioctl(int fd, unsigned long what, void *arg);
int __wrap_ioctl(int fd, unsigned long what, void *arg);
int __wrap_ioctl(int fd, unsigned long what, void *arg)
{
    count_down_to_kill();
    return __real_ioctl(fd, what, arg);
}

int __real_openat(int dir, const char *path, int flags, mode_t mode);
int __wrap_openat(int dir, const char *path, int flags, mode_t mode);
int __wrap_openat(int dir, const char *path, int flags, mode_t mode)
{
    if (flags & O_CREAT)
        count_down_to_kill();
    return __real_openat(dir, path, flags, mode);
}

int __real_open(const char *path, int flags, mode_t mode);
int __wrap_open(const char *path, int flags, mode_t mode);
int __wrap_open(const char *path, int flags, mode_t mode)
{
    if (flags & O_CREAT)
        count_down_to_kill();
    return __real_open(path, flags, mode);
}
