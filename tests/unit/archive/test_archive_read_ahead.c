// SPDX-License-Identifier: Apache-2.0
/* archive/test_archive_read_ahead.c - what is read ahead, and how often the parent is asked. */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <sys/uio.h>
#include <sys/xattr.h>
#include <time.h>

#include "archive/dir_scout.h"
#include "archive/dir_trail.h"
#include "archive/pack.h"
#include "archive/plain_files.h"
#include "archive/tree_walk.h"
#include "archive/virtual_tar.h"
#include "archive/xattrs.h"
#include "base/system/file_system.h"
#include "base/system/files.h"
#include "base/time/clock.h"
#include "decant/cleanup.h"
#include "lib/dir_fixture.h"
#include "lib/skip.h"
#include "lib/test.h"

#define FILES 1000u

static char dir[FIXTURE_DIR];
static struct tree root;
static _Atomic unsigned advised, files_opened, directories_read;
static _Atomic off_t advised_bytes;
static bool is_cached, denies_system_calls;
static unsigned batches, single_requests;

__typeof__(openat) __real_openat, __wrap_openat;
__typeof__(posix_fadvise) __wrap_posix_fadvise;
__typeof__(getdents64) __real_getdents64, __wrap_getdents64;
__typeof__(preadv2) __real_preadv2, __wrap_preadv2;
__typeof__(dc_clock_ns) __wrap_dc_clock_ns;
__typeof__(syscall) __real_syscall, __wrap_syscall;

/* Like a seccomp profile that does not know the newer calls. None has more than five arguments. */
long __wrap_syscall(long number, ...)
{
    long a[5];
    va_list arguments;

    va_start(arguments, number);
    for (size_t i = 0; i < DC_LEN(a); i++)
        a[i] = va_arg(arguments, long);
    va_end(arguments);
    errno = EPERM;
    return denies_system_calls ? -1 : __real_syscall(number, a[0], a[1], a[2], a[3], a[4]);
}

int __wrap_openat(int at, const char *name, int flags, ...)
{
    files_opened += !(flags & (O_DIRECTORY | O_CREAT));
    return __real_openat(at, name, flags, 0600);
}

int __wrap_posix_fadvise(int fd, off_t from, off_t len, int advice)
{
    (void)fd, (void)from;
    advised_bytes += len;
    advised += advice == POSIX_FADV_WILLNEED;
    return 0;
}

ssize_t __wrap_getdents64(int fd, void *to, size_t len)
{
    directories_read++;
    return __real_getdents64(fd, to, len);
}

ssize_t __wrap_preadv2(int fd, const struct iovec *to, int n, off_t at, int flags)
{
    if (is_cached)
        return __real_preadv2(fd, to, n, at, flags & ~RWF_NOWAIT);
    errno = EAGAIN;
    return -1;
}

/* No file counts as slow, whatever the machine's load. */
uint64_t __wrap_dc_clock_ns(void)
{
    return 0;
}

static int set_up(void **state)
{
    (void)state;
    fixture_dir(dir);
    advised = files_opened = directories_read = 0;
    advised_bytes = 0;
    is_cached = false;
    batches = single_requests = 0;
    return tree_open(dir, &root, &(struct dc_err){0});
}

static int tear_down(void **state)
{
    (void)state;
    dc_broker_set(NULL);
    tree_close(&root);
    fixture_remove(dir);
    return 0;
}

static int create_file(const char *name, size_t len)
{
    static const char bytes[2 * READ_AHEAD_FILE_BYTES];
    const int fd = openat(root.root, name, O_RDWR | O_CREAT | O_CLOEXEC, 0600);

    assert_int_equal(dc_file_write_at(fd, bytes, len, 0), len);
    return fd;
}

static void create_many_files(void)
{
    char name[16];

    for (unsigned i = 0; i < FILES; i++) {
        (void)snprintf(name, sizeof name, "%04u", i);
        assert_int_equal(close(create_file(name, 1)), 0);
    }
}

static void await_count(const _Atomic unsigned *count, unsigned least)
{
    const time_t until = time(NULL) + 60;

    while (*count < least && time(NULL) < until)
        (void)sched_yield();
    assert_true(*count >= least);
}

/* Files are taken in order, so all have been taken once a directory after them is read. */
static void load_files(enum read_ahead_mode mode, const char *const *paths)
{
    DC_AUTO(read_ahead_free_at) struct read_ahead *r = read_ahead_new(&root, mode);

    directories_read = 0;
    for (; *paths; paths++)
        read_ahead_add(r, *paths);
    read_ahead_add(r, ".");
    read_ahead_flush(r);
    await_count(&directories_read, 1);
}

/* --- Directories --- */

static void check_trail(struct dir_trail *t, const char *path)
{
    struct stat got, wanted;

    assert_int_equal(fstat(dir_trail_open(t, path, strlen(path)), &got), 0);
    assert_int_equal(fstatat(root.root, path, &wanted, 0), 0);
    assert_int_equal(got.st_ino, wanted.st_ino);
}

TEST_WITH(a_trail_finds_any_directory_from_any_other, set_up, tear_down)
{
    static const char *const paths[] = {"./a",         "./ab",          "./a/b",
                                        "./a/b/c",     "./a/b/c/d",     "./a/b/c/d/e",
                                        "./a/b/c/d/f", "./a/b/c/d/e/f", "."};
    static const char *const refused[] = {"./link", "./link/b", "./a/..", "/", "..", "./a/x"};
    DC_AUTO(dir_trail_done) struct dir_trail t = {.root = root.root};

    for (size_t i = 0; i + 1 < DC_LEN(paths); i++)
        assert_int_equal(mkdirat(root.root, paths[i], 0700), 0);
    assert_int_equal(symlinkat("a", root.root, "link"), 0);
    for (size_t i = 0; i < DC_LEN(paths) * DC_LEN(paths); i++) {
        const char *bad = refused[i % DC_LEN(refused)];

        check_trail(&t, paths[i / DC_LEN(paths)]);
        check_trail(&t, paths[i % DC_LEN(paths)]);
        assert_int_equal(dir_trail_open(&t, bad, strlen(bad)), -1);
    }
}

TEST_WITH(the_scout_starts_on_slow_storage_and_keeps_its_lead, set_up, tear_down)
{
    enum { FAST = 10, SLOW = 3 };
    struct dir_scout *s = dir_scout_new(&root, true);
    char name[16];

    for (unsigned i = 0; i < FILES; i++) {
        (void)snprintf(name, sizeof name, i % 10 ? "%u/%u" : "%u", i / 10, i % 10);
        assert_int_equal(mkdirat(root.root, name, 0700), 0);
    }
    for (unsigned i = 0; i < FAST; i++)
        dir_scout_follow(s, 0);
    assert_int_equal(directories_read, 0);
    for (unsigned i = 0; i < SLOW; i++)
        dir_scout_follow(s, DC_NS_PER_S);
    await_count(&directories_read, FAST + SLOW + DIR_SCOUT_LEAD);
    dir_scout_free_at(&s);
    assert_int_equal(directories_read, FAST + SLOW + DIR_SCOUT_LEAD);
    assert_int_equal(files_opened, 0);
}

/* --- Loading --- */

TEST_WITH(only_the_start_of_regular_files_is_read, set_up, tear_down)
{
    static const char *const paths[] = {"./large", "./empty",      "./fifo",   "./link",
                                        "./gone",  "./self/large", "../large", NULL};

    assert_int_equal(close(create_file("large", 2 * READ_AHEAD_FILE_BYTES)), 0);
    assert_int_equal(close(create_file("empty", 0)), 0);
    assert_int_equal(mkfifoat(root.root, "fifo", 0600), 0);
    assert_int_equal(symlinkat("large", root.root, "link"), 0);
    assert_int_equal(symlinkat(".", root.root, "self"), 0);
    load_files(READ_AHEAD_METADATA, paths);
    assert_int_equal(files_opened, 0);
    load_files(READ_AHEAD_CONTENTS, paths);
    assert_int_equal(files_opened, 1);
    assert_int_equal(advised_bytes, READ_AHEAD_FILE_BYTES);
}

TEST_WITH(preallocated_space_is_not_read, set_up, tear_down)
{
    dc_autoclose int fd = create_file("log", 8192);

    if (!dc_fs_has_trait(fd, DC_FS_SEEKS_IN_PAGE_CACHE))
        skip_as_not_applicable("the page cache does not affect the holes of this file system");
    assert_int_equal(fallocate(fd, 0, 0, DC_MIB), 0);
    load_files(READ_AHEAD_CONTENTS, (const char *const[]){"./log", NULL});
    assert_int_equal(advised_bytes, 8192);
}

/* The visitor waits for the threads, so they never fall behind and drop a file. */
static int check_distance(void *arg, struct walk_entry *e, struct dc_err *err)
{
    unsigned *visited = arg;

    (void)err;
    if (e->depth == 0)
        return 0;
    await_count(&advised, DC_MIN(*visited + READ_AHEAD_FILES / 2, FILES));
    assert_true(advised <= *visited + READ_AHEAD_FILES);
    (*visited)++;
    return 0;
}

TEST_WITH(walk_reads_a_bounded_distance_ahead, set_up, tear_down)
{
    DC_AUTO(spool_done) struct spool names = spool_in_spill_dir(NULL);

    create_many_files();
    for (int is_sorted = 0; is_sorted < 2; is_sorted++) {
        unsigned visited = 0;
        const struct walk_spec walk = {.root = &root,
                                       .visit = check_distance,
                                       .arg = &visited,
                                       .sorted_names = is_sorted ? &names : NULL,
                                       .reads_ahead = READ_AHEAD_CONTENTS};

        advised = 0;
        assert_int_equal(tree_walk(&walk, &(struct dc_err){0}), 0);
        assert_int_equal(visited, FILES);
        assert_int_equal(advised, FILES);
    }
}

TEST_WITH(cached_files_are_only_sampled_and_keep_their_atime, set_up, tear_down)
{
    const struct timespec long_ago[] = {{.tv_sec = 1}, {.tv_nsec = UTIME_OMIT}};
    dc_autoclose int fd = create_file("file", 1);
    struct read_ahead *r = read_ahead_new(&root, READ_AHEAD_CONTENTS);
    struct stat st;

    assert_int_equal(futimens(fd, long_ago), 0);
    is_cached = true;
    for (unsigned i = 0; i < FILES; i++) {
        const unsigned before = advised;

        /* A whole batch, of which at least one file is loaded. */
        for (unsigned j = 0; j < 32; j++)
            read_ahead_add(r, "./file");
        await_count(&advised, before + 1);
    }
    read_ahead_free_at(&r);
    assert_in_range(advised, FILES, 32 * FILES / 2);
    assert_true(fstat(fd, &st) == 0 && st.st_atime == 1);
}

/* --- Attributes --- */

static int64_t get_later_time(void)
{
    return time(NULL) + PLAIN_FILE_MIN_AGE_S + 2;
}

static void answer_batch(struct dc_file_batch *batch)
{
    batches++;
    plain_files_find(&root, get_later_time(), batch);
}

static ssize_t answer_request(const char *entry, const char *name, char ret[XATTR_SIZE_MAX])
{
    single_requests++;
    return attribute_read_below(&root, entry, name, ret);
}

static bool append_bytes(void *arg, const void *data, size_t len)
{
    return dc_buf_add(arg, data, len);
}

static void pack_directory(struct dc_buf *ret)
{
    char left_out[DC_LEFT_OUT_SIZE];

    assert_int_equal(dc_pack_write(dir, NULL, &(struct dc_pack_out){append_bytes, ret},
                                   left_out, &(struct dc_err){0}),
                     0);
}

static const struct dc_broker parent = {.get_attribute = answer_request,
                                        .find_plain_files = answer_batch};

static void assert_sandboxed_packer_agrees(void)
{
    dc_autobuf struct dc_buf direct = DC_BUF(DC_GIB), sandboxed = DC_BUF(DC_GIB);

    pack_directory(&direct);
    dc_broker_set(&parent);
    pack_directory(&sandboxed);
    assert_int_equal(direct.len, sandboxed.len);
    assert_memory_equal(direct.data, sandboxed.data, direct.len);
}

TEST_WITH(sandboxed_packer_asks_about_many_files_at_once, set_up, tear_down)
{
    dc_autoclose int fd = create_file("0500", 1);

    assert_int_equal(fsetxattr(fd, "user.a", "b", 1, 0), 0);
    create_many_files();
    assert_sandboxed_packer_agrees();
    assert_in_range(batches, 1, FILES / (READ_AHEAD_FILES / 2) + 1);
    assert_in_range(single_requests, 1, FILES / 20); /* A few keys displace each other. */
}

TEST_WITH(sandboxed_reader_reads_visible_attributes_itself, set_up, tear_down)
{
    dc_autofree char *bytes = malloc(4 * DC_MIB);
    struct dc_tar_file *tar = NULL;
    struct dc_err err = {0};
    char name[16];

    for (unsigned i = 0; i < FILES; i++) {
        (void)snprintf(name, sizeof name, "%04u", i);
        dc_autoclose int fd = create_file(name, 1);
        assert_int_equal(fsetxattr(fd, "user.a", name, strlen(name), 0), 0);
    }
    assert_sandboxed_packer_agrees();
    assert_in_range(single_requests, 1, FILES / 10);
    single_requests = 0;
    assert_int_equal(dc_tar_file_open(dir, NULL, NULL, &tar, &err), 0);
    assert_int_equal(dc_tar_file_read(tar, 0, bytes, 4 * DC_MIB, &err), 0);
    dc_tar_file_close(tar);
    assert_non_null(memmem(bytes, 4 * DC_MIB, "user.a=0999", strlen("user.a=0999")));
    assert_in_range(single_requests, 1, FILES / 5);
}

TEST_WITH(attributes_are_listed_without_listxattrat_too, set_up, tear_down)
{
    dc_autoclose int fd = create_file("file", 1);
    char names[DC_KIB];

    assert_int_equal(fsetxattr(fd, "user.a", "b", 1, 0), 0);
    assert_int_equal(symlinkat("file", root.root, "link"), 0);
    for (int is_denied = 0; is_denied < 2; is_denied++) {
        denies_system_calls = is_denied;
        ssize_t len = attribute_list(root.root, "file", names, sizeof names);
        assert_true(len > 0 && memmem(names, (size_t)len, "user.a", sizeof "user.a"));
        len = attribute_list(root.root, "link", names, sizeof names);
        assert_true(len >= 0 && !memmem(names, (size_t)len, "user.a", sizeof "user.a"));
    }
    denies_system_calls = false;
}

static uint64_t find_key(const char *path, int64_t now_s, struct plain_files *known)
{
    struct dc_file_batch batch = {0};

    memcpy(batch.paths, path, strlen(path));
    plain_files_find(&root, now_s, &batch);
    plain_files_add(known, &batch);
    return batch.keys[0];
}

TEST_WITH(answer_holds_for_one_settled_version_of_a_file, set_up, tear_down)
{
    static struct plain_files known;
    dc_autoclose int fd = create_file("file", 1);
    struct stat st;

    assert_int_equal(fstat(fd, &st), 0);
    assert_int_equal(symlinkat(".", root.root, "self"), 0);
    assert_int_equal(find_key("./self/file", get_later_time(), &known), 0);
    assert_int_equal(find_key("..", get_later_time(), &known), 0);
    assert_int_equal(find_key("./file", st.st_ctime + PLAIN_FILE_MIN_AGE_S, &known), 0);
    assert_int_equal(plain_files_look_up(&known, "./file", &st), FILE_ATTRIBUTES_UNKNOWN);
    assert_int_not_equal(find_key("./file", get_later_time(), &known), 0);
    assert_int_equal(plain_files_look_up(&known, "./file", &st), FILE_ATTRIBUTES_NONE);
    assert_int_equal(plain_files_look_up(&known, "./other", &st), FILE_ATTRIBUTES_UNKNOWN);
    st.st_ctim.tv_nsec ^= 1;
    assert_int_equal(plain_files_look_up(&known, "./file", &st), FILE_ATTRIBUTES_UNKNOWN);
    assert_true(fsetxattr(fd, "user.a", "b", 1, 0) == 0 && fstat(fd, &st) == 0);
    assert_int_not_equal(find_key("./file", get_later_time(), &known), 0);
    assert_int_equal(plain_files_look_up(&known, "./file", &st), FILE_ATTRIBUTES_VISIBLE);
    /* Only root can set this, and it is reported as omitted. */
    if (fsetxattr(fd, "trusted.other", "b", 1, 0) == 0)
        assert_int_equal(find_key("./file", get_later_time(), &known), 0);
}
