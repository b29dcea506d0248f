// SPDX-License-Identifier: Apache-2.0
/*
 * An incremental backup of files skips those that have not changed, and still has the archive
 * and the table that a full backup would have.
 */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <time.h>
#include <unistd.h>

#include "age/age.h"
#include "archive/virtual_tar.h"
#include "base/system/file_system.h"
#include "base/system/files.h"
#include "lib/dir_fixture.h"
#include "lib/stored_chain.h"
#include "lib/test.h"
#include "lib/tool.h"

enum { DIRECTORIES = 12, FILES = 50, LARGE = 3 << 20, HOUR_S = 3600 };
/* The large file, its second name and the sparse file also count. */
#define REGULAR_FILES (DIRECTORIES * FILES + 3)

static char directory[FIXTURE_DIR], data[LARGE];
static bool has_reliable_ctime;
static _Atomic unsigned opened_files;

/* The tests may run on any file system. Its timestamps suffice for what they do. */
unsigned __real_dc_fs_get_traits(int fd);
unsigned __wrap_dc_fs_get_traits(int fd);
unsigned __wrap_dc_fs_get_traits(int fd)
{
    const unsigned others = __real_dc_fs_get_traits(fd) & ~(unsigned)DC_FS_RELIABLE_CTIME;

    return others | (has_reliable_ctime ? DC_FS_RELIABLE_CTIME : 0);
}

int __real_pack_open(int dir, const char *name, struct stat *st, int *ret, struct dc_err *err);
int __wrap_pack_open(int dir, const char *name, struct stat *st, int *ret, struct dc_err *err);
int __wrap_pack_open(int dir, const char *name, struct stat *st, int *ret, struct dc_err *err)
{
    opened_files += S_ISREG(st->st_mode);
    return __real_pack_open(dir, name, st, ret, err);
}

/*
 * Waits until a change gets another ctime than all earlier ones, however coarse the clock is.
 */
static void await_next_tick(void)
{
    struct stat first, now;

    t_write_file("tick", "", 0);
    assert_int_equal(stat("tick", &first), 0);
    do {
        assert_int_equal(chmod("tick", 0600) | stat("tick", &now), 0);
    } while (memcmp(&now.st_ctim, &first.st_ctim, sizeof now.st_ctim) == 0);
}

static void make_tree(void)
{
    char path[32];

    assert_int_equal(t_run("rm -rf tree backups"), 0);
    assert_int_equal(mkdir("tree", 0755), 0);
    for (unsigned i = 0; i < DIRECTORIES * FILES; i++) {
        (void)snprintf(path, sizeof path, "tree/d%02u", i / FILES);
        assert_true(i % FILES > 0 || mkdir(path, 0755) == 0);
        (void)snprintf(path, sizeof path, "tree/d%02u/%02u", i / FILES, i % FILES);
        t_write_file(path, data + i, 1 + i * 7919 % 12000);
    }
    t_write_file("tree/d03/large", data, LARGE);
    t_write_file("tree/sparse", data, 100000);
    assert_int_equal(truncate("tree/sparse", 50 << 20) | link("tree/d03/large", "tree/link") |
                         symlink("d00/00", "tree/symlink") | mkfifo("tree/fifo", 0600),
                     0);
    has_reliable_ctime = true;
}

/* The capture lies in the future, so that all files count as old. */
static struct dc_push_spec make_spec(void)
{
    return (struct dc_push_spec){.path = "tree",
                                 .format = DC_EXPORT_ZSTD,
                                 .capture = {.time = time(NULL) + HOUR_S, .source = 1}};
}

static bool never_cancels(void *arg, struct dc_err *err)
{
    (void)arg, (void)err;
    return false;
}

static void check_archive(unsigned number)
{
    const struct dc_export_cancel_hook watch = {.stopped = never_cancels};
    struct dc_err err = {0};
    struct dc_tar_file *tar;

    assert_int_equal(dc_tar_file_open("tree", NULL, &watch, &tar, &err), 0);
    const size_t len = (size_t)dc_tar_file_size(tar);
    dc_autofree char *wanted = malloc(len);
    assert_int_equal(dc_tar_file_read(tar, 0, wanted, len, &err), 0);
    dc_tar_file_close(tar);
    t_check_chain(number, wanted, len);
}

static char *read_entries(unsigned number, size_t *ret_len)
{
    dc_autofree char *path = dc_asprintf("backups/%u/v.decant-files", number);
    dc_autofree char *table = t_read_file(path, ret_len);
    const char *sections = strstr(table, "\nfiles ");

    assert_non_null(sections);
    return strndup(sections, (size_t)(strstr(sections, "\nend ") - sections));
}

/* Takes backup `number` after the one before, and compares it with a full backup. */
static struct dc_read_summary back_up(unsigned number, struct dc_push_spec spec)
{
    enum { FULL = 1000 };
    size_t len;

    opened_files = 0;
    const struct dc_push_result result = t_push_chain(number, number > 0, spec);
    const unsigned opened = opened_files;

    assert_string_equal(result.full_backup_reason, "");
    check_archive(number);
    const struct dc_push_result full = t_push_chain(FULL + number, false, spec);
    assert_int_equal(result.record.space, full.record.space);
    assert_int_equal(result.record.inodes, full.record.inodes);
    /* The head has the checksums of the entries, and of the blocks' lengths. */
    dc_autofree char *got = read_entries(number, &len),
                     *wanted = read_entries(FULL + number, &len);
    assert_string_equal(got, wanted);
    opened_files = opened;
    await_next_tick();
    return result.read;
}

TEST(unchanged_files_are_not_opened)
{
    make_tree();
    assert_string_equal(back_up(0, make_spec()).full_read_reason, "");
    t_write_file("tree/d05/17", "changed", 7);
    const struct dc_read_summary s = back_up(1, make_spec());

    assert_string_equal(s.full_read_reason, "");
    assert_int_equal(s.files_changed, 1);
    assert_int_equal(s.files_recent, 0);
    assert_int_equal(s.files_read + s.files_skipped, REGULAR_FILES);
    assert_in_range(s.files_read, 1, REGULAR_FILES / 6);
    /* The scan, the archive and the table may each open a file that is read. */
    assert_in_range(opened_files, 1, 3 * s.files_read);
    assert_true(s.bytes_skipped > LARGE);
}

static void rewrite_keeping_mtime(void)
{
    struct stat was;

    assert_int_equal(stat("tree/d01/30", &was), 0);
    t_write_file("tree/d01/30", data + 5000, (size_t)was.st_size);
    assert_int_equal(
        utimensat(AT_FDCWD, "tree/d01/30", (struct timespec[]){was.st_atim, was.st_mtim}, 0),
        0);
}

/* The files keep their ctimes, and the hard link gets another target. */
static void swap_directories(void)
{
    assert_int_equal(renameat2(AT_FDCWD, "tree/d03", AT_FDCWD, "tree/d04", RENAME_EXCHANGE), 0);
}

static void change_metadata(void)
{
    assert_int_equal(chmod("tree/d07/11", 0600), 0);
    (void)setxattr("tree/d08/12", "user.a", "b", 1, 0);
    (void)setxattr("tree/d09", "user.a", "b", 1, 0);
}

static void delete_and_add_files(void)
{
    assert_int_equal(t_run("rm -r tree/d06 tree/d02/00 tree/d02/49 tree/symlink"), 0);
    t_write_file("tree/d10/new", data, 300000);
    assert_int_equal(symlink("d00/01", "tree/symlink"), 0);
}

/* The first name of the large file then comes earlier. */
static void add_hard_link(void)
{
    assert_int_equal(link("tree/link", "tree/d00/first"), 0);
}

TEST(changes_that_leave_the_mtime_or_other_files_alone_are_found)
{
    void (*const changes[])(void) = {rewrite_keeping_mtime, swap_directories, change_metadata,
                                     delete_and_add_files, add_hard_link};

    make_tree();
    (void)back_up(0, make_spec());
    for (unsigned i = 0; i < DC_LEN(changes); i++) {
        changes[i]();
        const struct dc_read_summary s = back_up(i + 1, make_spec());

        assert_string_equal(s.full_read_reason, "");
        assert_true(s.files_changed > 0 && s.files_skipped > REGULAR_FILES / 2);
    }
}

/* Returns a page of the file that is dirty, so that further writes set no timestamp. */
static char *map_dirty_page(const char *path, off_t at)
{
    dc_autoclose int fd = open(path, O_RDWR);
    char *page = mmap(NULL, 1, PROT_WRITE, MAP_SHARED, fd, at);

    assert_ptr_not_equal(page, MAP_FAILED);
    page[0]++;
    return page;
}

TEST(a_file_with_recent_timestamps_is_read_again)
{
    struct dc_push_spec spec = make_spec();

    make_tree();
    char *page = map_dirty_page("tree/d05/17", 0);
    spec.capture.time = time(NULL) + DC_CAPTURE_MARGIN_S - 300;
    (void)back_up(0, spec);
    page[0]++;
    const struct dc_read_summary s = back_up(1, make_spec());

    assert_int_equal(s.files_skipped, 0);
    assert_true(s.files_recent >= REGULAR_FILES - 1);
    assert_false(s.found_hidden_change);
    assert_true(back_up(2, make_spec()).files_skipped > REGULAR_FILES / 2);
    assert_int_equal(munmap(page, 1), 0);
}

TEST(a_standalone_push_may_be_of_a_snapshot_whose_last_changes_are_read_again)
{
    struct dc_push_spec spec = make_spec();

    make_tree();
    char *page = map_dirty_page("tree/d05/17", 0);
    spec.is_standalone = true;
    spec.source_id = "tree";
    (void)back_up(0, spec);
    page[0]++;
    assert_int_equal(back_up(1, spec).files_skipped, 0);
    assert_int_equal(munmap(page, 1), 0);
}

/* The double of a file system that changes a byte without any trace. */
static struct stat corrupted;
static uint64_t corrupted_at;

size_t __real_dc_file_read_at(int fd, void *to, size_t len, uint64_t at);
size_t __wrap_dc_file_read_at(int fd, void *to, size_t len, uint64_t at);
size_t __wrap_dc_file_read_at(int fd, void *to, size_t len, uint64_t at)
{
    const size_t got = __real_dc_file_read_at(fd, to, len, at);
    struct stat st;

    if (corrupted.st_ino && fstat(fd, &st) == 0 && st.st_ino == corrupted.st_ino &&
        corrupted_at - at < got)
        ((char *)to)[corrupted_at - at]++;
    return got;
}

static void check_hidden_change(const char *path, uint64_t at)
{
    unsigned number = 0;

    make_tree();
    (void)back_up(0, make_spec());
    assert_int_equal(stat(path, &corrupted), 0);
    corrupted_at = at;
    while (!t_push_chain(++number, true, make_spec()).read.found_hidden_change)
        assert_true(number < DC_CAPTURE_TURNS);
    check_archive(number);
    assert_false(back_up(number + 1, make_spec()).found_hidden_change);
    corrupted.st_ino = 0;
}

TEST(a_change_without_any_trace_is_found_within_thirty_backups)
{
    check_hidden_change("tree/d05/17", 0);
    check_hidden_change("tree/d03/large", LARGE / 2);
}

TEST(a_hidden_change_in_a_block_that_is_read_anyway_is_found_at_once)
{
    make_tree();
    (void)back_up(0, make_spec());
    assert_int_equal(stat("tree/d00/00", &corrupted), 0); /* The first block is always read. */
    corrupted_at = 0;
    const struct dc_read_summary s = back_up(1, make_spec());

    assert_true(s.found_hidden_change);
    assert_int_equal(s.files_skipped, 0);
    corrupted.st_ino = 0;
}

TEST(reading_everything_reveals_a_hidden_change)
{
    struct dc_push_spec spec = make_spec();

    make_tree();
    (void)back_up(0, spec);
    assert_int_equal(stat("tree/d05/17", &corrupted), 0);
    corrupted_at = 0;
    spec.reads_everything = true;
    assert_true(back_up(1, spec).found_hidden_change);
    corrupted.st_ino = 0;
}

static void check_full_read(struct dc_push_spec spec, const char *reason)
{
    const struct dc_read_summary s = t_push_chain(1, true, spec).read;

    check_archive(1);
    assert_int_equal(s.files_read, REGULAR_FILES);
    assert_int_equal(s.bytes_skipped, 0);
    assert_false(s.found_hidden_change);
    if (!strstr(s.full_read_reason, reason))
        fail_msg("\"%s\" lacks \"%s\"", s.full_read_reason, reason);
    assert_int_equal(t_run("rm -r backups/1"), 0);
}

TEST(everything_is_read_if_identity_cannot_be_trusted)
{
    const struct dc_push_spec good = make_spec();
    struct dc_push_spec spec;

    make_tree();
    (void)back_up(0, good);
    spec = good, spec.capture.source = 2, check_full_read(spec, "another source");
    spec = good, spec.capture.source = 0, check_full_read(spec, "origin is unknown");
    spec = good, spec.capture.time--, check_full_read(spec, "captured later");
    spec = good, spec.user = 1000, check_full_read(spec, "other permissions");
    spec = good, spec.reads_everything = true, check_full_read(spec, "requested");
    has_reliable_ctime = false;
    check_full_read(good, "only ext4");
    has_reliable_ctime = true;

    assert_int_equal(t_run("cp backups/1000/v.decant-files backups/0"), 0);
    check_full_read(good, "another index");
    assert_int_equal(truncate("backups/0/v.decant-files", 100), 0);
    check_full_read(good, "damaged");
    assert_int_equal(unlink("backups/0/v.decant-files"), 0);
    check_full_read(good, "no table");
}

TEST(a_damaged_page_of_the_table_only_costs_time)
{
    size_t len;

    make_tree();
    (void)back_up(0, make_spec());
    dc_autofree char *table = t_read_file("backups/0/v.decant-files", &len);
    table[len / 2] ^= 1;
    t_write_file("backups/0/v.decant-files", table, len);
    check_full_read(make_spec(), "damaged");
}

static int make_directory(void **state)
{
    (void)state;
    fixture_dir(directory);
    return chdir(directory) | dc_age_random(data, sizeof data, &(struct dc_err){0});
}

static int remove_directory(void **state)
{
    (void)state;
    fixture_remove(directory);
    return 0;
}

int main(void)
{
    return t_run_tests(make_directory, remove_directory);
}
