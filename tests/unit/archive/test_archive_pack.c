// SPDX-License-Identifier: Apache-2.0
/*
 * unit/archive/test_archive_pack.c - a tree that is packed and unpacked again is the same tree.
 */
#include <archive.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/limits.h>
#include <linux/posix_acl.h>
#include <linux/posix_acl_xattr.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "archive/list_entries.h"
#include "archive/pack.h"
#include "archive/pax_header.h"
#include "archive/virtual_tar.h"
#include "archive_fixture.h"
#include "base/num.h"
#include "decant/cleanup.h"
#include "export/tree_stream.h"
#include "lib/skip.h"
#include "lib/test.h"

int __wrap_syncfs(int fd);
int __wrap_syncfs(int fd)
{
    (void)fd;
    return 0;
}

/* --- A tree --- */

static const char *at(const char *dir, const char *name)
{
    static char path[2][4096];
    static int turn;

    turn = !turn;
    (void)snprintf(path[turn], sizeof path[0], "%s/%s", dir, name);
    return path[turn];
}

static void put(const char *dir, const char *name, const void *bytes, size_t len, off_t off)
{
    dc_autoclose int fd = open(at(dir, name), O_WRONLY | O_CREAT | O_CLOEXEC, 0640);

    assert_true(fd >= 0);
    assert_int_equal(pwrite(fd, bytes, len, off), len);
}

static void size(const char *dir, const char *name, off_t bytes)
{
    assert_int_equal(truncate(at(dir, name), bytes), 0);
}

/* Not ASCII, and too long for a ustar header. */
#define TEN_BYTES   "\xc3\xa9\xc3\xa9\xc3\xa9\xc3\xa9\xc3\xa9"
#define FORTY_BYTES TEN_BYTES TEN_BYTES TEN_BYTES TEN_BYTES
#define LONG_NAME   FORTY_BYTES FORTY_BYTES FORTY_BYTES

static void make_files(const char *dir)
{
    char deep[200];

    put(dir, "plain", "hello", 5, 0);
    put(dir, "empty", "", 0, 0);
    put(dir, "holes", "x", 1, 4 * DC_MIB);
    put(dir, "holes", "y", 1, 0);
    size(dir, "holes", 16 * DC_MIB + 7);
    put(dir, "hole", "", 0, 0);
    size(dir, "hole", 3 * DC_MIB);
    put(dir, "\xff\xfe not text", "z", 1, 0);
    put(dir, LONG_NAME, "x", 1, DC_MIB);
    memset(deep, 'n', sizeof deep - 1);
    deep[sizeof deep - 1] = '\0';
    put(dir, deep, "long", 4, 0);
    assert_int_equal(mkdir(at(dir, "sub"), 0750), 0);
    put(dir, "sub/inner", "inner", 5, 0);
    assert_int_equal(mkdir(at(dir, "lost+found"), 0700), 0);
    put(dir, "lost+found/left", "out", 3, 0);
    /* A nested lost+found is user data. */
    assert_int_equal(mkdir(at(dir, "sub/lost+found"), 0700), 0);
}

static void make_others(const char *dir)
{
    const struct timespec times[2] = {{.tv_sec = 5},
                                      {.tv_sec = 1234567890, .tv_nsec = 987654321}};
    struct sockaddr_un name = {.sun_family = AF_UNIX};
    dc_autoclose int s = socket(AF_UNIX, SOCK_STREAM, 0);

    assert_int_equal(symlink("/etc/passwd", at(dir, "link")), 0);
    assert_int_equal(link(at(dir, "plain"), at(dir, "sub/other")), 0);
    assert_int_equal(mkfifo(at(dir, "fifo"), 0604), 0);
    (void)snprintf(name.sun_path, sizeof name.sun_path, "%s/socket", dir);
    assert_int_equal(bind(s, (struct sockaddr *)&name, sizeof name), 0);
    assert_int_equal(chmod(at(dir, "plain"), 04751), 0);
    assert_int_equal(chmod(dir, 01777), 0);
    assert_int_equal(utimensat(AT_FDCWD, at(dir, "plain"), times, 0), 0);
    assert_int_equal(utimensat(AT_FDCWD, at(dir, "sub"), times, 0), 0);
    assert_int_equal(utimensat(AT_FDCWD, at(dir, "link"), times, AT_SYMLINK_NOFOLLOW), 0);
    assert_int_equal(setxattr(at(dir, "plain"), "user.colour", "green", 5, 0), 0);
}

/* --- Packed and unpacked --- */

static char *read_all(int fd, size_t *ret_len)
{
    size_t len = 0, cap = DC_MIB;
    char *bytes = malloc(cap);
    ssize_t n;

    while ((n = read(fd, bytes + len, cap - len)) > 0) {
        len += (size_t)n;
        if (len == cap)
            bytes = realloc(bytes, cap *= 2);
        assert_non_null(bytes);
    }
    assert_int_equal(n, 0);
    *ret_len = len;
    return bytes;
}

static char *pack_stream(const char *dir, size_t *ret_len)
{
    struct dc_tree_stream *p = NULL;
    struct dc_err err = {0};

    assert_int_equal(dc_tree_stream_start(dir, NULL, &p, &err), 0);
    char *bytes = read_all(dc_tree_stream_fd(p), ret_len);
    if (dc_tree_stream_end(p, &err) != 0)
        fail_msg("%s", err.msg);
    return bytes;
}

static bool never(void *arg, struct dc_err *err)
{
    (void)arg, (void)err;
    return false;
}

static const struct dc_export_cancel_hook watch = {.stopped = never};

/* Reads the archive backwards, so that each part is generated independently. */
static char *read_tar_file(const char *dir, size_t *ret_len)
{
    struct dc_tar_file *t = NULL;
    struct dc_err err = {0};

    if (dc_tar_file_open(dir, NULL, &watch, &t, &err) != 0)
        fail_msg("%s", err.msg);
    size_t len = dc_tar_file_size(t);
    char *bytes = malloc(len);
    for (size_t at = len, n; at > 0; at -= n) {
        n = DC_MIN(at, 777);
        if (dc_tar_file_read(t, at - n, bytes + at - n, n, &err) != 0)
            fail_msg("%s", err.msg);
    }
    dc_tar_file_close(t);
    *ret_len = len;
    return bytes;
}

typedef char *pack_fn(const char *dir, size_t *ret_len);

/* Packs `dir` and unpacks it into r->dir. Returns the size of the archive. */
static size_t copy(const char *dir, pack_fn *pack, struct archive_run *r)
{
    size_t len = 0;

    archive_run_init(r);
    r->options.device_nodes = true;
    dc_autofree char *bytes = pack(dir, &len);
    archive_run(r, bytes, len);
    archive_went_well(r);
    return len;
}

static struct stat look(const char *dir, const char *name)
{
    struct stat st;

    assert_int_equal(lstat(at(dir, name), &st), 0);
    return st;
}

static void same(const char *a, const char *b, const char *name)
{
    struct stat x = look(a, name), y = look(b, name);

    /* Only root restores owners, and with them the setuid and setgid bits. */
    assert_int_equal(geteuid() == 0 ? x.st_mode : x.st_mode & ~(S_ISUID | S_ISGID), y.st_mode);
    assert_int_equal(x.st_uid, y.st_uid);
    assert_int_equal(x.st_gid, y.st_gid);
    if (!S_ISDIR(x.st_mode))
        assert_int_equal(x.st_nlink, y.st_nlink);
    assert_int_equal(x.st_mtim.tv_sec, y.st_mtim.tv_sec);
    assert_int_equal(x.st_mtim.tv_nsec, y.st_mtim.tv_nsec);
    if (!S_ISREG(x.st_mode))
        return;
    assert_int_equal(x.st_size, y.st_size);
    dc_autofree char *old = archive_text(a, name);
    dc_autofree char *new = archive_text(b, name);
    assert_memory_equal(old, new, (size_t)x.st_size);
}

static void check_whole_tree(pack_fn *pack)
{
    static const char *const names[] = {
        "plain", "empty",     "holes",     "hole",           "\xff\xfe not text",
        "sub",   "sub/inner", "sub/other", "sub/lost+found", "link",
        "fifo",  ".",         LONG_NAME};
    char dir[FIXTURE_DIR], value[16];
    struct archive_run r = {0};

    fixture_dir(dir);
    make_files(dir);
    make_others(dir);
    /* The archive does not contain the holes. */
    assert_in_range(copy(dir, pack, &r), 1, DC_MIB);
    for (size_t i = 0; i < DC_LEN(names); i++)
        same(dir, r.dir, names[i]);
    assert_true(look(r.dir, "holes").st_blocks <= 64);
    assert_int_equal(look(r.dir, "hole").st_blocks, 0);
    assert_int_equal(look(r.dir, "plain").st_ino, look(r.dir, "sub/other").st_ino);
    assert_int_equal(getxattr(at(r.dir, "plain"), "user.colour", value, sizeof value), 5);
    assert_memory_equal(value, "green", 5);
    assert_int_equal(readlink(at(r.dir, "link"), value, sizeof value), 11);
    assert_memory_equal(value, "/etc/passwd", 11);
    assert_false(archive_there(r.dir, "socket"));
    same(dir, r.dir, "lost+found/left");
    archive_run_done(&r);
    fixture_remove(dir);
}

TEST(packed_tree_unpacks_unchanged)
{
    check_whole_tree(pack_stream);
    check_whole_tree(read_tar_file);
}

TEST(tree_that_changed_after_listing_is_not_served)
{
    char dir[FIXTURE_DIR], bytes[4096];
    struct dc_tar_file *t = NULL;
    struct dc_err err = {0};

    fixture_dir(dir);
    put(dir, "file", "hello", 5, 0);
    assert_int_equal(dc_tar_file_open(dir, NULL, &watch, &t, &err), 0);
    assert_int_equal(dc_tar_file_read(t, 0, bytes, sizeof bytes, &err), 0);
    size(dir, "file", 5000);
    assert_int_equal(dc_tar_file_read(t, 0, bytes, sizeof bytes, &err), -1);
    assert_int_equal(err.kind, DC_CHANGED);
    dc_tar_file_close(t);
    fixture_remove(dir);
}

/* The archive keeps its size, and the modification time is set back. */
TEST(overwritten_file_is_reported_by_name)
{
    char dir[FIXTURE_DIR], bytes[4096];
    struct dc_tar_file *t = NULL;
    struct dc_err err = {0};

    fixture_dir(dir);
    put(dir, "orders", "hello", 5, 0);
    const struct stat listed = look(dir, "orders");
    const struct timespec times[2] = {listed.st_atim, listed.st_mtim};
    assert_int_equal(dc_tar_file_open(dir, NULL, &watch, &t, &err), 0);
    /* File times advance only with the kernel's tick. */
    while (look(dir, "orders").st_ctim.tv_nsec == listed.st_ctim.tv_nsec)
        put(dir, "orders", "j", 1, 0);
    assert_int_equal(utimensat(AT_FDCWD, at(dir, "orders"), times, 0), 0);
    assert_int_equal(dc_tar_file_read(t, 0, bytes, sizeof bytes, &err), -1);
    assert_int_equal(err.kind, DC_CHANGED);
    assert_non_null(strstr(err.msg, "./orders: it changed"));
    dc_tar_file_close(t);
    fixture_remove(dir);
}

/* Until a flush, the file system reports the written range as unwritten too. */
TEST(unflushed_data_in_preallocated_file_is_stored)
{
    char dir[FIXTURE_DIR];
    struct archive_run r = {0};

    fixture_dir(dir);
    put(dir, "log", "", 0, 0);
    dc_autoclose int fd = open(at(dir, "log"), O_WRONLY | O_CLOEXEC);
    assert_int_equal(posix_fallocate(fd, 0, 4 * DC_MIB), 0);
    put(dir, "log", "entry", 5, DC_MIB);
    (void)copy(dir, read_tar_file, &r);
    same(dir, r.dir, "log");
    archive_run_done(&r);
    fixture_remove(dir);
}

static bool expect_long_name(void *count, const char *path, uint64_t size)
{
    assert_string_equal(path, LONG_NAME);
    assert_int_equal(size, DC_MIB);
    ++*(int *)count;
    return true;
}

/* libarchive writes these headers as it did for Decant 0.6.0. */
TEST(listing_has_the_whole_names_of_old_archives)
{
    static const int filters[] = {ARCHIVE_FILTER_NONE, ARCHIVE_FILTER_GZIP};
    struct archive_entry *e = archive_entry_new();

    archive_entry_set_pathname(e, LONG_NAME);
    archive_entry_set_mode(e, S_IFREG | 0600);
    archive_entry_set_size(e, DC_MIB);
    archive_entry_sparse_add_entry(e, 0, 512);
    for (size_t i = 0; i < DC_LEN(filters); i++) {
        dc_autoclose int fd = memfd_create("tar", MFD_CLOEXEC);
        struct archive *a = archive_write_new();
        int count = 0;

        assert_true(archive_write_set_format_pax(a) == ARCHIVE_OK &&
                    archive_write_add_filter(a, filters[i]) == ARCHIVE_OK &&
                    archive_write_set_options(a, "hdrcharset=BINARY") == ARCHIVE_OK &&
                    archive_write_open_fd(a, fd) == ARCHIVE_OK);
        for (int n = 0; n < 2; n++)
            assert_true(archive_write_header(a, e) == ARCHIVE_OK &&
                        archive_write_data(a, "x", 1) == 1);
        assert_int_equal(archive_write_free(a), ARCHIVE_OK);
        assert_int_equal(
            dc_archive_list_entries(fd, expect_long_name, &count, &(struct dc_err){0}), 0);
        assert_int_equal(count, 2);
    }
    archive_entry_free(e);
}

static unsigned scans_for_holes, sparse_headers;

__typeof__(sparse_map_find) __real_sparse_map_find, __wrap_sparse_map_find;
__typeof__(pax_header_write) __real_pax_header_write, __wrap_pax_header_write;

int __wrap_sparse_map_find(int fd, const struct stat *st, unsigned fs_traits,
                           struct sparse_map *ret, struct dc_err *err)
{
    scans_for_holes++;
    return __real_sparse_map_find(fd, st, fs_traits, ret, err);
}

int __wrap_pax_header_write(struct pax_writer *w, struct archive_entry *e,
                            const struct sparse_map *map, struct dc_buf *ret,
                            struct dc_err *err)
{
    sparse_headers += map->count > 0;
    return __real_pax_header_write(w, e, map, ret, err);
}

/*
 * An export has no more attributes than an import reads. ext4 holds too few, tmpfs none before
 * Linux 6.6.
 */
static const char many_names[] =
    "user.a\0user.b\0user.c\0user.d\0user.e\0user.f\0user.g\0user.h";

static bool is_heavy(int fd)
{
    char link[32], path[PATH_MAX] = "";

    (void)snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
    return readlink(link, path, sizeof path - 1) > 0 && strstr(path, "/heavy");
}

ssize_t __real_flistxattr(int fd, char *names, size_t size);
ssize_t __wrap_flistxattr(int fd, char *names, size_t size);
ssize_t __wrap_flistxattr(int fd, char *names, size_t size)
{
    if (!is_heavy(fd))
        return __real_flistxattr(fd, names, size);
    errno = ERANGE;
    if (size < sizeof many_names)
        return -1;
    memcpy(names, many_names, sizeof many_names);
    return sizeof many_names;
}

ssize_t __real_fgetxattr(int fd, const char *name, void *value, size_t size);
ssize_t __wrap_fgetxattr(int fd, const char *name, void *value, size_t size);
ssize_t __wrap_fgetxattr(int fd, const char *name, void *value, size_t size)
{
    if (!is_heavy(fd))
        return __real_fgetxattr(fd, name, value, size);
    errno = ERANGE;
    if (size < XATTR_SIZE_MAX)
        return -1;
    memset(value, 'x', size);
    return (ssize_t)size;
}

TEST(oversized_attributes_are_left_out_and_reported)
{
    char dir[FIXTURE_DIR], text[DC_LEFT_OUT_SIZE];
    struct archive_run r = {0};
    struct dc_tar_file *t = NULL;
    struct dc_err err = {0};

    fixture_dir(dir);
    put(dir, "heavy", "hello", 5, 0);
    (void)copy(dir, read_tar_file, &r);
    same(dir, r.dir, "heavy");
    assert_int_equal(dc_tar_file_open(dir, NULL, &watch, &t, &err), 0);
    dc_left_out_text(dc_tar_file_left_out(t), text);
    assert_non_null(strstr(text, "attributes (5): user.d of heavy, "));
    dc_tar_file_close(t);
    archive_run_done(&r);
    fixture_remove(dir);
}

struct acl {
    struct posix_acl_xattr_header head;
    struct posix_acl_xattr_entry line[5];
};

TEST(acls_survive_packing)
{
    /* owner rwx, user 1234 r-x, group r--, mask rwx, others nothing */
    const struct acl acl = {.head.a_version = POSIX_ACL_XATTR_VERSION,
                            .line = {{ACL_USER_OBJ, 7, (uint32_t)ACL_UNDEFINED_ID},
                                     {ACL_USER, 5, 1234},
                                     {ACL_GROUP_OBJ, 4, (uint32_t)ACL_UNDEFINED_ID},
                                     {ACL_MASK, 7, (uint32_t)ACL_UNDEFINED_ID},
                                     {ACL_OTHER, 0, (uint32_t)ACL_UNDEFINED_ID}}};
    static const char *const keys[] = {"system.posix_acl_access", "system.posix_acl_default"};
    char dir[FIXTURE_DIR];
    struct archive_run r = {0};
    struct acl got;

    if (geteuid() != 0)
        skip_without("root");
    fixture_dir(dir);
    assert_int_equal(mkdir(at(dir, "d"), 0700), 0);
    for (size_t i = 0; i < DC_LEN(keys); i++)
        assert_int_equal(setxattr(at(dir, "d"), keys[i], &acl, sizeof acl, 0), 0);
    (void)copy(dir, pack_stream, &r);
    for (size_t i = 0; i < DC_LEN(keys); i++) {
        assert_int_equal(getxattr(at(r.dir, "d"), keys[i], &got, sizeof got), sizeof got);
        assert_memory_equal(&got, &acl, sizeof acl);
    }
    archive_run_done(&r);
    fixture_remove(dir);
}

/* The file is larger than a socket buffer, so it is still being read when it changes. */
TEST(file_that_changes_while_packed_fails_the_stream)
{
    dc_autofree char *bytes = calloc(1, 8 * DC_MIB);
    char dir[FIXTURE_DIR], head[4096];
    struct dc_tree_stream *p = NULL;
    struct dc_err err = {0};
    size_t len = 0;

    fixture_dir(dir);
    memset(bytes, 'x', 8 * DC_MIB);
    put(dir, "large", bytes, 8 * DC_MIB, 0);
    assert_int_equal(dc_tree_stream_start(dir, NULL, &p, &err), 0);
    assert_int_equal(read(dc_tree_stream_fd(p), head, sizeof head), sizeof head);
    put(dir, "large", "y", 1, 0);
    free(read_all(dc_tree_stream_fd(p), &len));
    assert_int_equal(dc_tree_stream_end(p, &err), -1);
    assert_int_equal(err.kind, DC_CHANGED);
    assert_non_null(strstr(err.msg, "large"));

    /* A reader that stops early gets no error. */
    err = (struct dc_err){0};
    assert_int_equal(dc_tree_stream_start(dir, NULL, &p, &err), 0);
    assert_int_equal(read(dc_tree_stream_fd(p), head, sizeof head), sizeof head);
    assert_int_equal(dc_tree_stream_end(p, &err), 0);
    assert_int_equal(dc_tree_stream_end(NULL, &err), 0);
    fixture_remove(dir);
    assert_int_equal(dc_tree_stream_start(dir, NULL, &p, &err), -1);
    assert_int_equal(err.kind, DC_NOT_FOUND);
}

static void assert_copy_does_not_grow(uint64_t extents, uint64_t step)
{
    char dir[FIXTURE_DIR];
    struct archive_run r = {0};

    fixture_dir(dir);
    put(dir, "f", "", 0, 0);
    dc_autoclose int fd = open(at(dir, "f"), O_WRONLY | O_CLOEXEC);
    for (uint64_t i = 0; i < extents; i++)
        assert_int_equal(pwrite(fd, "p", 1, (off_t)(i * step)), 1);
    (void)copy(dir, pack_stream, &r);
    same(dir, r.dir, "f");
    /* The file system may need a few blocks for its list of extents. */
    assert_in_range(look(r.dir, "f").st_blocks, 1, look(dir, "f").st_blocks + 32);
    archive_run_done(&r);
    fixture_remove(dir);
}

TEST(fragmented_file_keeps_its_content_and_holes)
{
    assert_copy_does_not_grow(200, 64 * DC_KIB + 4096);
    assert_copy_does_not_grow(200, 16 * DC_KIB);
}

/* Each level has a file before and after its subdirectory, in any order of names. */
TEST(deep_tree_is_packed_with_few_descriptors)
{
    enum { LEVELS = 600 };
    char dir[FIXTURE_DIR], path[4096] = ".";
    pack_fn *const packers[] = {pack_stream, read_tar_file};
    struct rlimit before;

    fixture_dir(dir);
    for (int i = 0; i < LEVELS; i++) {
        put(at(dir, path), "a", "a", 1, 0);
        put(at(dir, path), "z", "z", 1, 0);
        memcpy(path + strlen(path), "/d", sizeof "/d");
        assert_int_equal(mkdir(at(dir, path), 0700), 0);
    }
    assert_int_equal(getrlimit(RLIMIT_NOFILE, &before), 0);
    for (size_t i = 0; i < DC_LEN(packers); i++) {
        struct archive_run r = {0};

        assert_int_equal(setrlimit(RLIMIT_NOFILE, &(struct rlimit){128, before.rlim_max}), 0);
        (void)copy(dir, packers[i], &r);
        assert_int_equal(setrlimit(RLIMIT_NOFILE, &before), 0);
        assert_int_equal(r.counts.entries, 1 + 3 * LEVELS);
        same(dir, r.dir, path);
        archive_run_done(&r);
    }
    fixture_remove(dir);
}

static bool refuse_bytes(void *arg, const void *data, size_t len)
{
    (void)arg, (void)data, (void)len;
    return false;
}

/* The headers of the links fill the writer's buffer, so one of them gets the error. */
TEST(packing_can_be_cancelled_at_a_hard_link)
{
    const struct dc_pack_out out = {.put = refuse_bytes};
    char dir[FIXTURE_DIR], name[16], left_out[DC_LEFT_OUT_SIZE];
    struct dc_err err = {0};

    fixture_dir(dir);
    put(dir, "file", "", 0, 0);
    for (int i = 0; i < 600; i++) {
        (void)snprintf(name, sizeof name, "%d", i);
        assert_int_equal(link(at(dir, "file"), at(dir, name)), 0);
    }
    assert_int_equal(dc_pack_write(dir, NULL, &out, left_out, &err), -1);
    assert_int_equal(err.kind, DC_CANCELLED);
    fixture_remove(dir);
}

/* There are more files than stay open, and they are read backwards in unaligned pieces. */
TEST(file_read_in_pieces_is_scanned_for_holes_once)
{
    enum { FILES = 20, EXTENTS = 9, PIECE = 3001 };
    char dir[FIXTURE_DIR], piece[PIECE];
    struct dc_tar_file *t = NULL;
    struct dc_err err = {0};

    fixture_dir(dir);
    for (int i = 0; i < FILES * EXTENTS; i++)
        put(dir, (char[]){(char)('a' + i / EXTENTS), '\0'}, &i, sizeof i, i % EXTENTS * DC_MIB);
    assert_int_equal(dc_tar_file_open(dir, NULL, &watch, &t, &err), 0);
    dc_autofree char *whole = malloc(dc_tar_file_size(t));
    assert_int_equal(dc_tar_file_read(t, 0, whole, dc_tar_file_size(t), &err), 0);

    scans_for_holes = sparse_headers = 0;
    for (uint64_t end = dc_tar_file_size(t); end >= PIECE; end -= PIECE) {
        assert_int_equal(dc_tar_file_read(t, end - PIECE, piece, PIECE, &err), 0);
        assert_memory_equal(piece, whole + end - PIECE, PIECE);
    }
    assert_int_equal(scans_for_holes, 0);
    assert_int_equal(sparse_headers, FILES);

    struct dc_tar_member members[3];
    assert_int_equal(dc_tar_file_get_members(t, 0, DC_LEN(members), members, &err), 0);

    /* A change is noticed although the file is still open. */
    put(dir, "a", "x", 1, EXTENTS * DC_MIB);
    assert_int_equal(dc_tar_file_read(t, members[1].content, piece, PIECE, &err), -1);
    assert_int_equal(err.kind, DC_CHANGED);
    dc_err_clear(&err);
    assert_int_equal(unlink(at(dir, "b")), 0);
    assert_int_equal(dc_tar_file_read(t, members[2].content, piece, PIECE, &err), -1);
    dc_tar_file_close(t);
    fixture_remove(dir);
}
