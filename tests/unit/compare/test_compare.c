// SPDX-License-Identifier: Apache-2.0
/* test_compare.c - comparing restored files and an archive's data with a backup's table. */
#include <archive_entry.h>
#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "chain/table_writer.h"
#include "compare/archive_check.h"
#include "compare/tree_check.h"
#include "compare/verified_cache.h"
#include "decant/cleanup.h"
#include "lib/dir_fixture.h"
#include "lib/test.h"

static char data[3 * DC_RECORD_BLOCK + 100], directory[FIXTURE_DIR];
static struct dc_table_copy table;
static const char *unlisted_name;

/* Storage that ignores case finds a name that it does not list. */
__typeof__(readdir) __real_readdir, __wrap_readdir;
struct dirent *__wrap_readdir(DIR *dir)
{
    struct dirent *d = __real_readdir(dir);

    return d && unlisted_name && strcmp(d->d_name, unlisted_name) == 0 ? __real_readdir(dir)
                                                                       : d;
}

static void write_file(const char *path, const void *contents, size_t len)
{
    dc_autoclose int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);

    assert_int_equal(write(fd, contents, len), len);
}

static int add_page(void *arg, const void *page, size_t len, struct dc_err *err)
{
    (void)err;
    return dc_buf_add(arg, page, len) ? 0 : -1;
}

static void record_file(struct dc_table_writer *w, const char *path)
{
    static char buffer[DC_RECORD_BUFFER];
    struct dc_file_record r;
    struct dc_err err = {0};

    assert_int_equal(
        dc_file_record_open(AT_FDCWD, path[0] ? path : ".", path, buffer, &r, &err), 0);
    while (r.at < r.entry.size)
        assert_int_equal(dc_file_record_read(&r, buffer, &err), 0);
    if (strcmp(path, "hard") == 0) {
        r.entry.is_hard_link = true;
        r.entry.link = "dir/data";
    }
    assert_int_equal(dc_table_writer_add_entry(w, &r.entry, &err), 0);
    dc_file_record_close(&r);
}

/* Creates a tree, makes it the working directory, and records it in `table`. */
static int set_up(void **state)
{
    static const char *const paths[] = {"", "dir", "dir/data", "dir.txt", "hard", "soft"};
    dc_autobuf struct dc_buf pages = DC_BUF(DC_MIB), tail = DC_BUF(DC_MIB),
                             text = DC_BUF(DC_MIB);
    DC_AUTO(dc_table_writer_free_at) struct dc_table_writer *w = NULL;
    struct dc_table_head head = {.record = {.kind = DC_BACKUP_FILES, .entries = DC_LEN(paths)}};
    struct dc_err err = {0};

    (void)state;
    unlisted_name = NULL;
    for (size_t i = 0; i < sizeof data; i++)
        data[i] = i >= 5000 && i < 9000 ? 0 : (char)(i % 251 + 1);
    fixture_dir(directory);
    assert_true(chdir(directory) == 0 && mkdir("dir", 0700) == 0);
    write_file("dir/data", data, sizeof data);
    write_file("dir.txt", "text", 4);
    assert_true(link("dir/data", "hard") == 0 && symlink("dir", "soft") == 0);
    assert_int_equal(
        dc_table_writer_new(&(struct dc_table_output){add_page, &pages, DC_MIB}, &w, &err), 0);
    for (size_t i = 0; i < DC_LEN(paths); i++)
        record_file(w, paths[i]);
    memset(head.index_sha256, '0', DC_SHA256_HEX - 1);
    assert_int_equal(dc_table_writer_finish(w, &head, &tail, &err), 0);
    assert_int_equal(dc_table_head_write(&head, &text, &err), 0);
    assert_true(dc_buf_add(&text, pages.data, pages.len) &&
                dc_buf_add(&text, tail.data, tail.len));
    dc_table_copy_init(&table, NULL, NULL);
    assert_int_equal(spool_append(&table.spool, text.data, text.len, &err), 0);
    return dc_table_copy_validate(&table, &err);
}

static int tear_down(void **state)
{
    (void)state;
    dc_table_copy_done(&table);
    fixture_remove(directory);
    return chdir("/");
}

static bool is_foreign(const void *arg, const char *name)
{
    (void)arg;
    return strcmp(name, "lost+found") == 0;
}

/* `loss` is part of the error, or NULL for a success. */
static void expect_tree(const char *differences, const char *loss)
{
    dc_autoclose int root = open(".", O_RDONLY | O_CLOEXEC);
    struct dc_tree_check c = {.table = &table, .root = root, .is_foreign = is_foreign};
    char text[DC_DIFFERENCES_TEXT];
    struct dc_err err = {0};

    (void)dc_tree_check_run(&c, &err);
    assert_string_equal(dc_differences_format(&c.differences, text), differences);
    assert_int_equal(err.kind, loss ? DC_DEVICE : DC_OK);
    if (loss && !strstr(err.msg, loss))
        fail_msg("%s", err.msg);
}

TEST_WITH(other_metadata_and_extra_files_are_listed, set_up, tear_down)
{
    assert_int_equal(mkdir("lost+found", 0700), 0);
    expect_tree("", NULL);
    assert_true(mkdir("dir/lost+found", 0700) == 0 && chmod("dir.txt", 0400) == 0 &&
                unlink("hard") == 0);
    write_file("hard", data, sizeof data);
    write_file("new\n", "", 0);
    expect_tree("dir/lost+found (extra), dir.txt (mode), hard (hard link), new\\n (extra)",
                NULL);
}

TEST_WITH(lost_data_fails_the_check, set_up, tear_down)
{
    write_file("dir.txt", "test", 4);
    assert_true(unlink("soft") == 0 && symlink("other", "soft") == 0);
    expect_tree("", ": dir.txt (contents), soft (link target);");
    assert_true(unlink("dir/data") == 0 && rmdir("dir") == 0 && symlink(".", "dir") == 0);
    write_file("dir.txt", "text!", 5);
    expect_tree("hard (hard link)", ": dir (type), dir/data (missing), dir.txt (size), soft");
}

TEST_WITH(merged_names_are_no_loss_by_the_storage, set_up, tear_down)
{
    write_file("dir.txt", "of DIR.TXT", 10);
    unlisted_name = "dir.txt";
    expect_tree("dir.txt (name), . (name)", NULL);
}

TEST(a_long_list_ends_with_a_count)
{
    struct dc_differences d = {0};
    char path[300] = "", text[DC_DIFFERENCES_TEXT];

    memset(path, 'x', sizeof path - 1);
    for (int i = 0; i < 5; i++)
        dc_differences_add(&d, path, DC_ASPECT_MODE);
    dc_differences_add(&d, "a", DC_ASPECT_MODE);
    assert_true(strncmp(dc_differences_format(&d, text), "...xxx", 6) == 0);
    assert_non_null(strstr(text, "x (mode) and 4 more"));
}

/*
 * Continues an archive at dir/data, whose zeros are a hole. Returns the number of differences.
 */
static uint64_t compare_in_pieces(size_t piece)
{
    DC_AUTO(dc_archive_check_close) struct dc_archive_check c = {0};
    struct archive_entry *e = archive_entry_new();
    struct dc_err err = {0};
    struct stat st;

    assert_int_equal(stat("dir/data", &st), 0);
    archive_entry_copy_stat(e, &st);
    archive_entry_set_pathname(e, "./dir/data");
    assert_int_equal(dc_archive_check_open(&c, &table, true, &err), 0);
    assert_int_equal(dc_archive_check_add_entry(&c, e, &err), 0);
    archive_entry_free(e);
    for (size_t at = 0; at < 5000; at += piece)
        dc_archive_check_add_data(&c, data + at, DC_MIN(piece, 5000 - at), at);
    for (size_t at = 9000; at < sizeof data; at += piece)
        dc_archive_check_add_data(&c, data + at, DC_MIN(piece, sizeof data - at), at);
    dc_archive_check_end_data(&c);
    return c.differences.files;
}

TEST_WITH(contents_may_arrive_in_any_pieces, set_up, tear_down)
{
    static const size_t pieces[] = {1, 7, 4096, 100000};

    for (size_t i = 0; i < DC_LEN(pieces); i++) {
        assert_int_equal(compare_in_pieces(pieces[i]), 0);
        data[sizeof data - 1] ^= 1;
        assert_int_equal(compare_in_pieces(pieces[i]), 1);
        data[sizeof data - 1] ^= 1;
    }
}

/* Otherwise a backup whose table differs in that field would pass for a verified one. */
TEST(every_compared_field_is_kept)
{
    const struct dc_table_entry e = {.path = "a", .link = "b", .mode = S_IFREG};
    const struct dc_table_entry kept = dc_get_compared_fields(&e);

    for (size_t i = offsetof(struct dc_table_entry, is_hard_link); i < sizeof e; i++) {
        struct dc_table_entry changed = e;

        ((uint8_t *)&changed)[i] ^= 1;
        const struct dc_table_entry changed_kept = dc_get_compared_fields(&changed);
        assert_int_equal(dc_compare_entries(&kept, &changed_kept),
                         dc_compare_entries(&e, &changed));
    }
}

static struct dc_verified_key make_key(uint64_t i)
{
    return (struct dc_verified_key){{i * UINT64_C(0x9e3779b97f4a7c15), i + 1}};
}

TEST(the_cache_forgets_only_unused_keys)
{
    DC_AUTO(dc_verified_cache_done) struct dc_verified_cache cache = {0};
    const uint64_t n = 2 * DC_VERIFIED_KEYS + 10;
    struct dc_verified_value value;

    assert_false(dc_verified_cache_find(&cache, make_key(0), NULL));
    for (uint64_t i = 0; i < n; i++) {
        dc_verified_cache_add(&cache, make_key(i), (struct dc_verified_value){i, ~i});
        if (i % (DC_VERIFIED_KEYS / 2) == 1)
            assert_true(dc_verified_cache_find(&cache, make_key(1), NULL));
    }
    assert_in_range(cache.recent.capacity + cache.earlier.capacity, 1, 2 * DC_MIB);
    assert_false(dc_verified_cache_find(&cache, make_key(0), NULL));
    assert_true(dc_verified_cache_find(&cache, make_key(1), &value));
    assert_true(value.sum == 1 && value.layout == ~UINT64_C(1));
    for (uint64_t i = n - DC_VERIFIED_KEYS / 2; i < n; i++)
        assert_true(dc_verified_cache_find(&cache, make_key(i), &value) && value.sum == i);
}
