// SPDX-License-Identifier: Apache-2.0
/*
 * unit/archive/test_archive_large_trees.c - trees whose lists do not fit into memory. The
 * buffers are shrunk, so that a few hundred files need every temporary file.
 */
#include <archive.h>
#include <archive_entry.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fts.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "archive/hard_links.h"
#include "archive/pack.h"
#include "archive/pax_header.h"
#include "archive/safe_paths.h"
#include "archive/sorter.h"
#include "archive/virtual_tar.h"
#include "base/system/files.h"
#include "decant/cleanup.h"
#include "export/tree_file.h"
#include "lib/dir_fixture.h"
#include "lib/test.h"

enum { FILES = 300, SMALL_BUFFER = 1000 };

static char dir[FIXTURE_DIR];
static int root;
static struct test_state {
    bool shrinks;
    size_t fallback_bytes;
    unsigned writes_until_full; /* 0 means that the disk never gets full. */
    unsigned spill_files, headers_of_a, opened_directories;
    size_t most_runs, largest_buffer, largest_sort;
} test;

__typeof__(spool_in_spill_dir) __real_spool_in_spill_dir, __wrap_spool_in_spill_dir;
__typeof__(spool_append) __real_spool_append, __wrap_spool_append;
__typeof__(sorter_add) __real_sorter_add, __wrap_sorter_add;
__typeof__(dc_file_create_spill) __real_dc_file_create_spill, __wrap_dc_file_create_spill;
__typeof__(dc_file_write_at) __real_dc_file_write_at, __wrap_dc_file_write_at;
__typeof__(pax_header_write) __real_pax_header_write, __wrap_pax_header_write;
__typeof__(fdopendir) __real_fdopendir, __wrap_fdopendir;

struct spool __wrap_spool_in_spill_dir(const char *spill_dir)
{
    struct spool s = __real_spool_in_spill_dir(spill_dir);

    s.buffer_bytes = test.shrinks ? SMALL_BUFFER : s.buffer_bytes;
    s.tail.max = test.fallback_bytes ? test.fallback_bytes : s.tail.max;
    return s;
}

int __wrap_spool_append(struct spool *s, const void *data, size_t len, struct dc_err *err)
{
    test.largest_buffer = DC_MAX(test.largest_buffer, s->tail.len);
    return __real_spool_append(s, data, len, err);
}

int __wrap_sorter_add(struct sorter *s, const void *record, size_t len, struct dc_err *err)
{
    s->memory_bytes = test.shrinks ? 2 * SMALL_BUFFER : s->memory_bytes;
    test.most_runs = DC_MAX(test.most_runs, s->n_runs);
    test.largest_sort = DC_MAX(test.largest_sort, s->records.len);
    return __real_sorter_add(s, record, len, err);
}

int __wrap_dc_file_create_spill(const char *spill_dir, const void *owner)
{
    test.spill_files++;
    return __real_dc_file_create_spill(spill_dir, owner);
}

size_t __wrap_dc_file_write_at(int fd, const void *data, size_t len, uint64_t off)
{
    if (test.writes_until_full == 1) {
        const size_t done = __real_dc_file_write_at(fd, data, len / 2, off);

        errno = ENOSPC;
        return done;
    }
    test.writes_until_full -= test.writes_until_full > 0;
    return __real_dc_file_write_at(fd, data, len, off);
}

int __wrap_pax_header_write(struct pax_writer *w, struct archive_entry *e,
                            const struct sparse_map *map, struct dc_buf *ret,
                            struct dc_err *err)
{
    test.headers_of_a += strcmp(archive_entry_pathname(e), "./a") == 0;
    return __real_pax_header_write(w, e, map, ret, err);
}

DIR *__wrap_fdopendir(int fd)
{
    test.opened_directories++;
    return __real_fdopendir(fd);
}

/* --- The fixture --- */

static int set_up(void **state)
{
    (void)state;
    test = (struct test_state){0};
    fixture_dir(dir);
    root = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    return root < 0;
}

static int tear_down(void **state)
{
    (void)state;
    (void)close(root);
    fixture_remove(dir);
    return 0;
}

static bool is_never_stopped(void *arg, struct dc_err *err)
{
    (void)arg, (void)err;
    return false;
}

static const struct dc_export_cancel_hook watch = {.stopped = is_never_stopped};

static void write_file(const char *name, const void *bytes, size_t len)
{
    dc_autoclose int fd = openat(root, name, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);

    assert_int_equal(write(fd, bytes, len), len);
}

/* Each file in "a/b" has a second name in "a.c", which sorts after all that is in "a". */
static void make_tree(void)
{
    char name[PATH_MAX], other[PATH_MAX];

    assert_true(mkdirat(root, "a", 0700) == 0 && mkdirat(root, "a/b", 0700) == 0 &&
                mkdirat(root, "a/empty", 0700) == 0 && mkdirat(root, "a.c", 0700) == 0);
    write_file("a/\xff", "", 0);
    for (int i = 0; i < FILES; i++) {
        (void)snprintf(name, sizeof name, "a/b/%0*d", 1 + i * 37 % NAME_MAX, i);
        (void)snprintf(other, sizeof other, "a.c/%0*d", 1 + i * 11 % NAME_MAX, i);
        write_file(name, name, strlen(name));
        assert_int_equal(linkat(root, name, root, other, 0), 0);
    }
}

static struct dc_tar_file *open_tar(const char *spill_dir)
{
    struct dc_tar_file *t = NULL;
    struct dc_err err = {0};

    if (dc_tar_file_open(dir, spill_dir, &watch, &t, &err) != 0)
        fail_msg("%s", err.msg);
    return t;
}

/* Reads the archive backwards, so that each piece needs a search of the list. */
static struct dc_buf read_archive(const char *spill_dir)
{
    struct dc_tar_file *t = open_tar(spill_dir);
    struct dc_buf b = {.data = malloc(dc_tar_file_size(t)), .len = dc_tar_file_size(t)};
    struct dc_err err = {0};

    for (size_t at = b.len, n; at > 0; at -= n) {
        n = DC_MIN(at, 20011);
        if (dc_tar_file_read(t, at - n, b.data + at - n, n, &err) != 0)
            fail_msg("%s", err.msg);
    }
    dc_tar_file_close(t);
    return b;
}

static void assert_same_bytes(const struct dc_buf *a, const struct dc_buf *b)
{
    assert_int_equal(a->len, b->len);
    assert_int_equal(memcmp(a->data, b->data, a->len), 0);
}

/* --- The list of files --- */

static int compare_names(const FTSENT **a, const FTSENT **b)
{
    return strcmp((*a)->fts_name, (*b)->fts_name);
}

/* Chains of backups depend on the order of a sorted fts(3) walk, and on each link's target. */
static void assert_order_and_links(const struct dc_buf *tar)
{
    FTS *walk = fts_open((char *[]){dir, NULL}, FTS_PHYSICAL | FTS_NOCHDIR, compare_names);
    struct archive *a = archive_read_new();
    struct archive_entry *e;
    char want[PATH_MAX];
    struct stat first;

    assert_int_equal(archive_read_support_format_tar(a), ARCHIVE_OK);
    assert_int_equal(archive_read_open_memory(a, tar->data, tar->len), ARCHIVE_OK);
    for (const FTSENT *f; (f = fts_read(walk));) {
        if (f->fts_info == FTS_DP)
            continue;
        (void)snprintf(want, sizeof want, ".%s%s", f->fts_path + strlen(dir),
                       f->fts_info == FTS_D ? "/" : "");
        assert_int_equal(archive_read_next_header(a, &e), ARCHIVE_OK);
        assert_string_equal(archive_entry_pathname(e), want);
        const char *link = archive_entry_hardlink(e);
        assert_int_equal(link != NULL, f->fts_info == FTS_F && strstr(want, "a.c/"));
        assert_true(!link || (strstr(link, "./a/b/") && fstatat(root, link, &first, 0) == 0 &&
                              first.st_ino == f->fts_statp->st_ino));
    }
    assert_int_equal(archive_read_next_header(a, &e), ARCHIVE_EOF);
    (void)archive_read_free(a);
    (void)fts_close(walk);
}

TEST_WITH(spilled_list_gives_the_same_archive, set_up, tear_down)
{
    make_tree();
    dc_autobuf struct dc_buf in_memory = read_archive(NULL);
    assert_int_equal(test.spill_files, 0);
    assert_order_and_links(&in_memory);

    test = (struct test_state){.shrinks = true};
    dc_autobuf struct dc_buf spilled = read_archive(NULL);
    assert_same_bytes(&in_memory, &spilled);
    assert_int_equal(test.spill_files, 4);
    assert_true(test.most_runs > 10 && test.largest_buffer <= SMALL_BUFFER);
}

TEST_WITH(list_stays_in_memory_if_it_cannot_spill, set_up, tear_down)
{
    struct dc_tar_file *t = NULL;
    struct dc_err err = {0};

    make_tree();
    dc_autobuf struct dc_buf want = read_archive(NULL);
    test.shrinks = true;
    dc_autobuf struct dc_buf without_directory = read_archive("/nonexistent");
    assert_same_bytes(&want, &without_directory);
    test.writes_until_full = 100;
    dc_autobuf struct dc_buf with_full_disk = read_archive(NULL);
    assert_int_equal(test.writes_until_full, 1);
    assert_same_bytes(&want, &with_full_disk);

    test.fallback_bytes = 10 * SMALL_BUFFER;
    assert_int_equal(dc_tar_file_open(dir, NULL, &watch, &t, &err), -1);
    assert_true(err.kind == DC_EXHAUSTED && err.sys == ENOSPC);
    assert_non_null(strstr(err.msg, "needs free space in the agent's state directory"));
}

/* Block boundaries depend on these hashes, which are those of version 0.5.0. */
TEST_WITH(path_hashes_are_stable, set_up, tear_down)
{
    struct dc_tar_member m[3];
    struct dc_err err = {0};

    assert_int_equal(mkdirat(root, "sub", 0700), 0);
    write_file("sub/\xff file", "", 0);
    struct dc_tar_file *t = open_tar(NULL);
    assert_int_equal(dc_tar_file_get_members(t, 0, DC_LEN(m), m, &err), 0);
    assert_int_equal(m[0].path_hash, UINT64_C(0x8570e25450bbd481));
    assert_int_equal(m[1].path_hash, UINT64_C(0x40f67c97e0f09899));
    assert_int_equal(m[2].path_hash, UINT64_C(0xda905812a35e7424));
    dc_tar_file_close(t);
}

/* --- Hard links --- */

static bool append_bytes(void *buf, const void *data, size_t len)
{
    return dc_buf_add(buf, data, len);
}

TEST_WITH(spilled_links_give_the_same_stream, set_up, tear_down)
{
    dc_autobuf struct dc_buf in_memory = DC_BUF(DC_GIB), spilled = DC_BUF(DC_GIB);
    char left_out[DC_LEFT_OUT_SIZE];
    struct dc_err err = {0};

    make_tree();
    assert_int_equal(dc_pack_write(dir, NULL, &(struct dc_pack_out){append_bytes, &in_memory},
                                   left_out, &err),
                     0);
    test.shrinks = true;
    assert_int_equal(
        dc_pack_write(dir, NULL, &(struct dc_pack_out){append_bytes, &spilled}, left_out, &err),
        0);
    assert_int_equal(test.spill_files, 2);
    assert_same_bytes(&in_memory, &spilled);
}

/* The stride is the number of buckets, so each device's inodes form one chain. */
TEST_WITH(colliding_inodes_are_told_apart, set_up, tear_down)
{
    enum { INODES = 200, STRIDE = 2097143 };
    struct dc_err err = {0};

    test.shrinks = true;
    struct hard_links l = {.inodes = spool_in_spill_dir(NULL)};
    for (uint64_t i = 0, first; i < 2 * INODES; i++) {
        const struct stat st = {.st_dev = i % 2 * STRIDE, .st_ino = i % INODES / 2 * STRIDE};

        assert_int_equal(hard_links_track(&l, &st, i, &first, &err), 0);
        assert_int_equal(first, i % INODES);
    }
    hard_links_done(&l);
}

/* --- Work that must not grow quadratically --- */

TEST_WITH(fast_reader_does_not_close_the_file_of_a_slow_one, set_up, tear_down)
{
    enum { OTHERS = 40, PIECE = 3000 };
    static char content[4 * PIECE];
    struct dc_tar_member m[2];
    struct dc_err err = {0};

    for (int i = 0; i <= OTHERS; i++)
        write_file((char[]){(char)('a' + i), '\0'}, content, sizeof content);
    struct dc_tar_file *t = open_tar(NULL);
    assert_int_equal(dc_tar_file_get_members(t, 0, DC_LEN(m), m, &err), 0);
    test.headers_of_a = 0;
    for (uint64_t slow = m[1].start; slow + PIECE < m[1].end; slow += PIECE) {
        assert_int_equal(dc_tar_file_read(t, slow, content, PIECE, &err), 0);
        for (uint64_t fast = m[1].end; fast + PIECE < dc_tar_file_size(t); fast += PIECE)
            assert_int_equal(dc_tar_file_read(t, fast, content, PIECE, &err), 0);
    }
    assert_int_equal(test.headers_of_a, 1);
    dc_tar_file_close(t);
}

static int fail_for_any_name(void *arg, const char *name, struct dc_err *err)
{
    (void)arg;
    return strcmp(name, "kept") == 0 ? 0 : dc_fail(err, DC_EXISTS, 0, "%s is left", name);
}

TEST_WITH(clearing_opens_each_directory_once, set_up, tear_down)
{
    struct dc_err err = {0};
    char name[32];

    for (int i = 0; i < FILES; i++) {
        (void)snprintf(name, sizeof name, "%d", i);
        assert_int_equal(mkdirat(root, name, 0700), 0);
        (void)snprintf(name, sizeof name, "%d/kept", i);
        write_file(name, "", 0);
    }
    write_file("kept", "", 0);
    assert_int_equal(tree_clear(root, (const char *[]){"kept", NULL}, &err), 0);
    assert_int_equal(test.opened_directories, 1 + FILES);
    assert_int_equal(dc_dir_each(root, fail_for_any_name, NULL, &err), 0);
    assert_int_equal(faccessat(root, "kept", F_OK, 0), 0);
}

TEST_WITH(clearing_goes_deeper_than_it_keeps_directories_open, set_up, tear_down)
{
    char path[PATH_MAX] = ".", file[PATH_MAX + 16];
    struct dc_err err = {0};

    for (size_t depth = 0; depth < 70; depth++) {
        (void)snprintf(file, sizeof file, "%s/side", path);
        assert_int_equal(mkdirat(root, file, 0700), 0);
        (void)snprintf(file, sizeof file, "%s/side/file", path);
        write_file(file, "", 0);
        memcpy(path + strlen(path), "/d", sizeof "/d");
        assert_int_equal(mkdirat(root, path, 0700), 0);
    }
    assert_int_equal(tree_clear(root, NULL, &err), 0);
    assert_int_equal(dc_dir_each(root, fail_for_any_name, NULL, &err), 0);
}

TEST_WITH(path_limit_is_the_one_that_the_error_reports, set_up, tear_down)
{
    enum { LONGEST = 4092 };
    char path[PATH_MAX] = "";
    struct dc_tar_file *t = NULL;
    struct dc_err err = {0};

    for (size_t i = 0; i < LONGEST; i++) {
        path[i] = i % 200 == 199 ? '/' : 'a';
        if (path[i] == '/')
            assert_int_equal(mkdirat(root, path, 0700), 0);
    }
    write_file(path, "", 0);
    dc_autobuf struct dc_buf tar = read_archive(NULL);
    assert_non_null(memmem(tar.data, tar.len, path, LONGEST));

    path[LONGEST] = 'a';
    write_file(path, "", 0);
    assert_int_equal(dc_tar_file_open(dir, NULL, &watch, &t, &err), -1);
    assert_non_null(strstr(err.msg, "a path has more than 4092 bytes"));
    /* The fixture removes files by their absolute paths, which would be too long. */
    assert_int_equal(tree_clear(root, NULL, &err), 0);
}

/* The links are cheaper to create than files. They make an index of over 20 MiB. */
TEST_WITH(index_of_a_huge_directory_is_refused_before_it_is_sorted, set_up, tear_down)
{
    enum { NAMES = 40000 };
    struct dc_tar_file *t = open_tar(NULL);
    char name[NAME_MAX + 1];
    struct dc_err err = {0};
    struct dc_tree_file f;

    write_file("file", "", 0);
    for (int i = 0; i < NAMES; i++) {
        (void)snprintf(name, sizeof name, "%0*d", NAME_MAX, i);
        assert_int_equal(linkat(root, "file", root, name, 0), 0);
    }
    assert_int_equal(dc_tree_file_read(t, "", 0, NULL, 0, &f, &err), -1);
    assert_non_null(strstr(err.msg, "too many files to be listed"));
    assert_in_range(test.largest_sort, 1, 9 * DC_MIB);
    dc_tar_file_close(t);
}
