// SPDX-License-Identifier: Apache-2.0
/* The table that a push stores describes the source as its file system shows it. */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>
#include <zstd.h>

#include "age/age.h"
#include "chain/table_reader.h"
#include "lib/dir_fixture.h"
#include "lib/test.h"
#include "lib/tool.h"
#include "push/push.h"
#include "push/table_recorder.h"

#define KEY "AGE-SECRET-KEY-1LKK3PLDV888RVC8YF8S5VAM33YS4J4G76XMHW5VPYNCCNLCLKWHSHY7WWC"
/* The small files make the table longer than one chunk of age. */
enum { SMALL_FILES = 5000, OTHER_ENTRIES = 9, DATA = 3 << 20 };
static char directory[FIXTURE_DIR], data[DATA];

static bool never_stops(void *arg)
{
    (void)arg;
    return false;
}

static bool never_cancels(void *arg, struct dc_err *err)
{
    (void)arg, (void)err;
    return false;
}

static void write_at(const char *path, off_t at, const void *bytes, size_t len)
{
    dc_autoclose int fd = open(path, O_WRONLY | O_CREAT, 0640);

    assert_int_equal(pwrite(fd, bytes, len, at), len);
}

static int make_tree(void **state)
{
    char name[32];

    (void)state;
    fixture_dir(directory);
    assert_int_equal(chdir(directory), 0);
    assert_int_equal(dc_age_random(data, sizeof data, &(struct dc_err){0}), 0);
    assert_int_equal(t_run("mkdir tree tree/small"), 0);
    for (unsigned i = 0; i < SMALL_FILES; i++) {
        (void)snprintf(name, sizeof name, "tree/small/%u", i);
        t_write_file(name, data + i, 20);
    }
    t_write_file("tree/data", data, DATA);
    write_at("tree/sparse", 8 << 20, data, DATA);
    assert_int_equal(t_run("cp --sparse=never tree/sparse tree/written"), 0);
    write_at("tree/shifted", 4096, data, DATA);
    assert_int_equal(link("tree/data", "tree/link") | symlink("a/b", "tree/symlink") |
                         mkfifo("tree/fifo", 0600),
                     0);
    return 0;
}

static int remove_tree(void **state)
{
    (void)state;
    fixture_remove(directory);
    return 0;
}

static struct dc_backup_record push(const char *source, const char *day, const char *base,
                                    const char *key)
{
    dc_autofree char *url = dc_asprintf("%s/%s/v.decant-chain", directory, day);
    struct dc_push_spec spec = {.path = source,
                                .format = DC_EXPORT_ZSTD,
                                .content = DC_PUSH_ANY,
                                .to = {.kind = DC_SOURCE_FILE, .url = url, .key = key},
                                .changes_since = base,
                                .read_back = DC_READ_BACK_ALL,
                                .stopped = never_stops};
    struct dc_push_result result;
    struct dc_err err = {0};

    assert_int_equal(dc_loop_new(&spec.loop, &err), 0);
    if (dc_push_to_bucket(&spec, &result, &err) != 0)
        fail_msg("%s", err.msg);
    dc_loop_free(spec.loop);
    return result.record;
}

static int read_table(void *arg, void *to, size_t cap, size_t *ret, struct dc_err *err)
{
    (void)err;
    *ret = fread(to, 1, cap, arg);
    return 0;
}

/* The entries in the tree's root, by the first two letters of their names. */
struct root_entries {
    struct dc_table_entry of[26][26];
};
#define ENTRY(all, name) (&(all).of[(name)[0] - 'a'][(name)[1] - 'a'])

static void check_entry(const struct dc_table_entry *e)
{
    dc_autofree char *path = dc_asprintf("tree/%s", e->path);
    struct stat st;

    assert_int_equal(lstat(path, &st), 0);
    assert_true(e->mode == st.st_mode && e->uid == st.st_uid && e->inode == st.st_ino &&
                e->mtime_ns == st.st_mtim.tv_nsec && e->ctime_s == st.st_ctim.tv_sec);
    assert_int_equal(e->size, S_ISREG(st.st_mode) ? st.st_size : 0);
    assert_string_equal(e->link, strcmp(e->path, "link") == 0 ? "data"
                                 : S_ISLNK(st.st_mode)        ? "a/b"
                                                              : "");
    assert_int_equal(e->is_hard_link, strcmp(e->path, "link") == 0);
}

static struct dc_table_head check_table(const char *day, const char *key,
                                        struct root_entries *ret)
{
    dc_autofree char *path = dc_asprintf("%s/v.decant-files", day);
    dc_autofree char *index_path = dc_asprintf("%s/v.decant-chain", day);
    DC_AUTO(dc_table_reader_close_at) struct dc_table_reader *r = NULL;
    const struct dc_table_input input = {read_table, fopen(path, "rb"), key};
    const struct dc_table_entry *e;
    struct dc_table_head head;
    struct dc_err err = {0};
    char sha256[DC_SHA256_HEX];
    uint64_t archive = 0;
    size_t len;

    assert_non_null(input.arg);
    assert_int_equal(dc_table_reader_open(&input, &head, &r, &err), 0);
    while (dc_table_reader_next(r, &e, &err) == 0 && e) {
        check_entry(e);
        archive += e->archive_bytes;
        if (e->path[0] && !strchr(e->path, '/'))
            *ENTRY(*ret, e->path) = *e;
    }
    assert_int_equal(err.kind, DC_OK);
    assert_int_equal(fclose(input.arg), 0);
    assert_int_equal(head.record.size, head.record.entries ? archive + 1024 : DATA);
    dc_autofree char *index = t_read_file(index_path, &len);
    assert_int_equal(dc_sha256_hex(index, len, sha256, &err), 0);
    assert_string_equal(head.index_sha256, sha256);
    return head;
}

/* Checks that the blocks, which end the table, are those of the index and cover the archive. */
static void check_blocks(const struct dc_table_head *head)
{
    size_t table_len, index_len, lines = 0, blocks = 0;
    dc_autofree char *table = t_read_file("tuesday/v.decant-files", &table_len);
    dc_autofree char *index = t_read_file("tuesday/v.decant-chain", &index_len);
    const size_t stored = head->sections[DC_TABLE_BLOCKS].len;
    static char numbers[65536];
    const size_t len =
        ZSTD_decompress(numbers, sizeof numbers, table + table_len - stored, stored);
    uint64_t total = 0, n = 0;

    assert_false(ZSTD_isError(len));
    for (const char *at = numbers; dc_table_take_number(&at, numbers + len, &n); blocks++)
        total += n;
    for (size_t i = 1; i < index_len; i++)
        lines += index[i - 1] == '\n' && index[i] >= '0' && index[i] <= '9';
    assert_int_equal(blocks, lines);
    assert_int_equal(total, head->record.size);
}

TEST(each_backup_of_a_chain_lists_all_files)
{
    static struct root_entries monday, tuesday;
    const struct dc_backup_record r = push("tree", "monday", NULL, NULL);

    assert_int_equal(r.kind, DC_BACKUP_FILES);
    assert_int_equal(r.entries, SMALL_FILES + OTHER_ENTRIES);
    assert_int_equal(r.inodes, r.entries - 1);
    const uint64_t blocks = SMALL_FILES * 4096 + 4 * DATA + (8 << 20);
    assert_in_range(r.space, blocks, blocks + 200000);
    assert_int_equal(check_table("monday", NULL, &monday).record.space, r.space);
    assert_int_equal(ENTRY(monday, "sparse")->content, ENTRY(monday, "written")->content);
    assert_int_not_equal(ENTRY(monday, "data")->content, ENTRY(monday, "shifted")->content);

    write_at("tree/data", DATA - 1, &(char){(char)~data[DATA - 1]}, 1);
    const bool has_attribute = setxattr("tree/sparse", "user.a", "b", 1, 0) == 0;
    (void)push("tree", "tuesday", "monday", NULL);
    const struct dc_table_head head = check_table("tuesday", NULL, &tuesday);
    assert_int_not_equal(ENTRY(monday, "data")->content, ENTRY(tuesday, "data")->content);
    assert_int_equal(ENTRY(monday, "sparse")->content, ENTRY(tuesday, "sparse")->content);
    assert_int_equal(ENTRY(tuesday, "sparse")->attributes != 0, has_attribute);
    check_blocks(&head);
}

TEST(an_encrypted_table_is_accepted_only_as_a_table)
{
    static struct root_entries entries;
    dc_autobuf struct dc_buf plain = {0}, forged = {0};
    struct dc_table_head head;
    struct dc_err err = {0};
    size_t len;

    (void)push("tree", "secret", NULL, KEY);
    assert_int_equal(check_table("secret", KEY, &entries).record.entries,
                     SMALL_FILES + OTHER_ENTRIES);
    dc_autofree char *table = t_read_file("secret/v.decant-files", &len);
    assert_true(len > DC_TABLE_HEAD_STORED);
    assert_int_equal(dc_table_read_head(KEY, table, DC_TABLE_HEAD_STORED, &head, &err), 0);

    assert_int_equal(dc_age_open(KEY, DC_AGE_FILES, table, len, &plain, &err), 0);
    assert_int_equal(dc_age_seal(KEY, DC_AGE_VOLUME, plain.data, plain.len, &forged, &err), 0);
    assert_int_equal(dc_table_read_head(KEY, forged.data, forged.len, &head, &err), -1);
    err = (struct dc_err){0};
    assert_int_equal(dc_table_read_head(KEY, plain.data, plain.len, &head, &err), -1);
}

TEST(a_disk_in_a_directory_keeps_its_metadata)
{
    static struct root_entries entries;

    assert_int_equal(mkdir("vm", 0700), 0);
    t_write_file("vm/disk.img", data, DATA);
    assert_int_equal(chmod("vm/disk.img", 0604), 0);
    (void)push("vm", "disk", NULL, NULL);
    const struct dc_backup_record r = check_table("disk", NULL, &entries).record;
    assert_true(r.kind == DC_BACKUP_RAW_DISK && r.has_disk_file && r.space == DATA);
    assert_true(r.file.mode == 0604 && r.directory.mode == 0700);
}

/* Otherwise the table could describe another state than the archive. */
TEST(a_file_that_changes_before_it_is_recorded_fails_the_push)
{
    const struct dc_export_cancel_hook watch = {.stopped = never_cancels};
    DC_AUTO(dc_table_recorder_done) struct dc_table_recorder r = {0};
    struct dc_export_disk disk;
    struct dc_err err = {0};
    struct stat listed, now;

    assert_int_equal(stat("tree/shifted", &listed), 0);
    assert_int_equal(dc_export_disk_open("tree", NULL, &watch, &disk, &err), 0);
    assert_int_equal(dc_table_recorder_init(&r, &disk, DC_BACKUP_FILES, false, NULL, &err), 0);
    do {
        write_at("tree/shifted", 0, "x", 1);
        assert_int_equal(stat("tree/shifted", &now), 0);
    } while (memcmp(&now.st_ctim, &listed.st_ctim, sizeof now.st_ctim) == 0);
    assert_int_equal(dc_table_recorder_end_block(&r, disk.size, &watch, &err), -1);
    assert_int_equal(err.kind, DC_CHANGED);
    assert_non_null(strstr(err.msg, "shifted"));
    dc_export_disk_close(&disk);
}

int main(void)
{
    return t_run_tests(make_tree, remove_tree);
}
