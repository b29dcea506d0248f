// SPDX-License-Identifier: Apache-2.0
/*
 * unit/archive/test_archive_faults.c - each system call of unpacking fails in turn, and is
 * reported.
 */
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "archive_fixture.h"
#include "base/num.h"
#include "lib/test.h"

/* The number of calls that succeed before one fails. If negative, none fails. */
static atomic_long left = -1;
static atomic_bool fired;
static int fault_errno;
static bool short_writes;
/* The write that reports success but is dropped, counted like `left`. */
static long lost_write = -1;

static bool fails(void)
{
    if (left < 0 || left-- > 0)
        return false;
    fired = true;
    errno = fault_errno;
    return true;
}

/* Defines __wrap_NAME, which calls __real_NAME unless this call is the one to fail. */
#define WRAP(type, bad, name, parameters, arguments)            \
    type __real_##name parameters;                              \
    type __wrap_##name parameters;                              \
    type __wrap_##name parameters                               \
    {                                                           \
        return fails() ? (type)(bad) : __real_##name arguments; \
    }

WRAP(int, -1, fchmod, (int fd, mode_t mode), (fd, mode))
WRAP(int, -1, fchmodat, (int fd, const char *n, mode_t mode, int flags), (fd, n, mode, flags))
WRAP(int, -1, fchownat, (int fd, const char *n, uid_t u, gid_t g, int flags),
     (fd, n, u, g, flags))
WRAP(int, -1, fsetxattr, (int fd, const char *n, const void *v, size_t size, int flags),
     (fd, n, v, size, flags))
WRAP(int, -1, fstatat, (int fd, const char *n, struct stat *st, int flags), (fd, n, st, flags))
WRAP(int, -1, ftruncate, (int fd, off_t len), (fd, len))
WRAP(int, -1, futimens, (int fd, const struct timespec t[2]), (fd, t))
WRAP(int, -1, linkat, (int a, const char *n, int b, const char *m, int flags),
     (a, n, b, m, flags))
WRAP(int, -1, mkdirat, (int fd, const char *n, mode_t mode), (fd, n, mode))
WRAP(int, -1, mknodat, (int fd, const char *n, mode_t mode, dev_t dev), (fd, n, mode, dev))
WRAP(int, -1, symlinkat, (const char *to, int fd, const char *n), (to, fd, n))
WRAP(int, -1, syncfs, (int fd), (fd))
WRAP(int, -1, unlinkat, (int fd, const char *n, int flags), (fd, n, flags))
WRAP(int, -1, utimensat, (int fd, const char *n, const struct timespec t[2], int flags),
     (fd, n, t, flags))
WRAP(void *, NULL, calloc, (size_t n, size_t size), (n, size))
WRAP(void *, NULL, malloc, (size_t size), (size))
WRAP(void *, NULL, realloc, (void *p, size_t size), (p, size))

int __real_pthread_create(pthread_t *ret, const pthread_attr_t *a, void *(*fn)(void *),
                          void *arg);
int __wrap_pthread_create(pthread_t *ret, const pthread_attr_t *a, void *(*fn)(void *),
                          void *arg);

int __wrap_pthread_create(pthread_t *ret, const pthread_attr_t *a, void *(*fn)(void *),
                          void *arg)
{
    return fails() ? EAGAIN : __real_pthread_create(ret, a, fn, arg);
}

int __real_openat(int fd, const char *name, int flags, ...);
int __wrap_openat(int fd, const char *name, int flags, ...);

int __wrap_openat(int fd, const char *name, int flags, ...)
{
    va_list ap;

    va_start(ap, flags);
    mode_t mode = flags & O_CREAT ? va_arg(ap, mode_t) : 0;
    va_end(ap);
    return fails() ? -1 : __real_openat(fd, name, flags, mode);
}

ssize_t __real_pwrite(int fd, const void *p, size_t len, off_t off);
ssize_t __wrap_pwrite(int fd, const void *p, size_t len, off_t off);

ssize_t __wrap_pwrite(int fd, const void *p, size_t len, off_t off)
{
    if (fails())
        return -1;
    if (lost_write >= 0 && lost_write-- == 0)
        return (ssize_t)len;
    return __real_pwrite(fd, p, short_writes ? (len + 1) / 2 : len, off);
}

/* Reports a full disk, so that ENOSPC is not blamed on one attribute. */
int __wrap_fstatvfs(int fd, struct statvfs *ret);
int __wrap_fstatvfs(int fd, struct statvfs *ret)
{
    (void)fd;
    *ret = (struct statvfs){0};
    return 0;
}

static void everything(struct t_tar *t)
{
    static const char acl[] = "user::rwx,group::r-x,other::---";

    t_tar_pax(t, "SCHILY.xattr.user.colour", "blue", 4);
    t_tar_add(t, &(struct t_tar_entry){.name = "a", .type = '5', .mode = 0700});
    t_tar_pax(t, "SCHILY.acl.default", acl, sizeof acl - 1);
    t_tar_add(t, &(struct t_tar_entry){.name = "acl", .type = '5', .mode = 0755});
    t_tar_pax(t, "SCHILY.acl.access", acl, sizeof acl - 1);
    t_tar_add(t, &(struct t_tar_entry){.name = "d/e/file", .size = 5000, .mode = 0750});
    t_tar_add(t, &(struct t_tar_entry){.name = "d/fifo", .type = '6'});
    t_tar_add(t, &(struct t_tar_entry){.name = "link", .type = '1', .link = "d/e/file"});
    archive_sample(t);
}

TEST(each_failed_system_call_is_reported)
{
    static const struct {
        int sys;
        enum dc_err_kind want; /* or DC_NO_MEMORY, if the failed call was an allocation */
    } rows[] = {{EIO, DC_DEVICE}, {ENOSPC, DC_NO_SPACE}, {EDQUOT, DC_NO_SPACE}};
    struct t_tar t = {0};

    everything(&t);
    for (size_t i = 0; i < DC_LEN(rows); i++) {
        for (long nth = 0;; nth++) {
            struct archive_run r;

            archive_run_init(&r);
            r.options.device_nodes = true;
            r.options.verify = i == 0;
            fault_errno = rows[i].sys;
            fired = false;
            left = nth;
            archive_run(&r, t.data, t.len);
            left = -1;
            if (fired != (r.err.kind != DC_OK))
                print_message("call %ld: %s\n", nth, r.err.msg);
            assert_int_equal(fired, r.err.kind != DC_OK);
            if (fired && r.err.kind != rows[i].want)
                assert_int_equal(r.err.kind, DC_NO_MEMORY);
            archive_run_done(&r);
            if (!fired) {
                assert_true(nth > 50);
                break;
            }
        }
    }
    free(t.data);
}

TEST(short_writes_are_continued)
{
    struct archive_run r;
    struct t_tar t = {0};

    everything(&t);
    archive_run_init(&r);
    r.options.device_nodes = true;
    short_writes = true;
    archive_run(&r, t.data, t.len);
    short_writes = false;
    archive_went_well(&r);
    char *text = archive_text(r.dir, "d/e/file");
    assert_int_equal(strlen(text), 5000);
    assert_int_equal(strspn(text, "x"), 5000);
    free(text);
    free(t.data);
    archive_run_done(&r);
}

/*
 * The archive has more files and more extents than are compared in one batch, and a file that
 * replaces another.
 */
TEST(lost_writes_are_found)
{
    static const struct {
        long lost;
        const char *says;
    } rows[] = {{0, "f0"},      {127, "f127"},   {128, "f128"},
                {140, "large"}, {1500, "large"}, {-1, ""}};
    struct t_tar t = {0};
    char name[16];

    for (int i = 0; i < 131; i++) {
        snprintf(name, sizeof name, "f%d", i % 130);
        t_tar_add(&t, &(struct t_tar_entry){.name = name, .size = 10 + (size_t)i});
    }
    t_tar_add(&t, &(struct t_tar_entry){.name = "large", .size = 1400 * 512});
    t_tar_end(&t);
    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct archive_run r;

        archive_run_init(&r);
        r.options.verify = true;
        r.fragment = 512;
        lost_write = rows[i].lost;
        archive_run(&r, t.data, t.len);
        assert_int_equal(r.err.kind, rows[i].lost < 0 ? DC_OK : DC_DEVICE);
        assert_non_null(strstr(r.err.msg, rows[i].says));
        archive_run_done(&r);
    }
    free(t.data);
}
