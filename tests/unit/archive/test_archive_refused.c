// SPDX-License-Identifier: Apache-2.0
/*
 * unit/archive/test_archive_refused.c - unsafe and oversized archives are refused without side
 * effects.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>

#include "archive_fixture.h"
#include "base/num.h"
#include "decant/cleanup.h"
#include "lib/skip.h"
#include "lib/test.h"

enum { ENTRIES = 4 };

/* Archives of up to four entries. "outside" is the path that they try to reach. */
static const struct row {
    const char *what;
    struct t_tar_entry entry[ENTRIES];
    enum dc_err_kind want;
    const char *says;
} rows[] = {
    {"absolute path", {{.name = "/etc/x"}}, DC_BAD_INPUT, "entry /etc/x: its path is absolute"},
    {"up", {{.name = "../x"}}, DC_BAD_INPUT, "entry ../x: \"..\""},
    {"up within", {{.name = "a/../../outside/x"}}, DC_BAD_INPUT, "\"..\""},
    {"up at the end", {{.name = "a/..", .type = '5'}}, DC_BAD_INPUT, "\"..\""},
    {"file as the root", {{.name = "."}}, DC_BAD_INPUT, "directory itself"},
    {"link as the root",
     {{.name = "./.", .type = '2', .link = "x"}},
     DC_BAD_INPUT,
     "directory itself"},
    {"control characters are shown",
     {{.name = "/a\x1b[2Jb"}},
     DC_BAD_INPUT,
     "entry /a\\x1b[2Jb: "},

    {"through a symbolic link",
     {{.name = "d", .type = '5', .mode = 0755},
      {.name = "l", .type = '2', .link = "d"},
      {.name = "l/x", .text = "x"}},
     DC_BAD_INPUT,
     "entry l/x: its path leads through a symbolic link"},
    {"directory through a link",
     {{.name = "d", .type = '5', .mode = 0755},
      {.name = "l", .type = '2', .link = "d"},
      {.name = "l/x/", .type = '5', .mode = 0755}},
     DC_BAD_INPUT,
     "through a symbolic link"},
    {"through a dangling link",
     {{.name = "l", .type = '2', .link = "d"}, {.name = "l/x", .text = "x"}},
     DC_BAD_INPUT,
     "through a symbolic link"},
    {"through a file",
     {{.name = "f", .text = "x"}, {.name = "f/x", .text = "x"}},
     DC_BAD_INPUT,
     "through a symbolic link or a file"},
    {"over a directory",
     {{.name = "d", .type = '5', .mode = 0755}, {.name = "d", .text = "x"}},
     DC_BAD_INPUT,
     "a directory with that name"},
    {"link over a directory",
     {{.name = "d/x", .text = "x"}, {.name = "d", .type = '2', .link = "y"}},
     DC_BAD_INPUT,
     "a directory with that name"},

    {"hard link out",
     {{.name = "l", .type = '1', .link = "../outside"}},
     DC_BAD_INPUT,
     "a hard link to ../outside: \"..\""},
    {"absolute hard link",
     {{.name = "l", .type = '1', .link = "/etc/passwd"}},
     DC_BAD_INPUT,
     "its path is absolute"},
    {"hard link to nothing",
     {{.name = "l", .type = '1', .link = "x"}},
     DC_BAD_INPUT,
     "a hard link to x, which"},
    {"hard link to what comes later",
     {{.name = "l", .type = '1', .link = "x"}, {.name = "x", .text = "x"}},
     DC_BAD_INPUT,
     "a hard link to x, which"},
    {"hard link into no directory",
     {{.name = "l", .type = '1', .link = "d/x"}},
     DC_BAD_INPUT,
     "its directory does not exist"},
    {"hard link through a link",
     {{.name = "d/x", .text = "x"},
      {.name = "l", .type = '2', .link = "d"},
      {.name = "h", .type = '1', .link = "l/x"}},
     DC_BAD_INPUT,
     "a hard link to l/x: its path leads through a symbolic link"},
    {"hard link to a directory",
     {{.name = "d", .type = '5', .mode = 0755}, {.name = "l", .type = '1', .link = "d"}},
     DC_BAD_INPUT,
     "a hard link to d, which"},
    {"hard link to the root",
     {{.name = "l", .type = '1', .link = "."}},
     DC_BAD_INPUT,
     "a hard link to ., which"},
    {"hard link to itself",
     {{.name = "x", .text = "x"}, {.name = "./x", .type = '1', .link = "x"}},
     DC_BAD_INPUT,
     "a hard link to itself"},
};

TEST(unsafe_entries_are_refused)
{
    for (size_t i = 0; i < DC_LEN(rows); i++) {
        const struct row *row = &rows[i];
        struct archive_run r;
        struct t_tar t = {0};
        char root[FIXTURE_DIR];

        /* The directory has a neighbour that must stay empty. */
        archive_run_init(&r);
        memcpy(root, r.dir, sizeof root);
        strncat(r.dir, "/in", sizeof r.dir - strlen(r.dir) - 1);
        assert_int_equal(mkdir(r.dir, 0700), 0);
        for (size_t n = 0; n < ENTRIES && row->entry[n].name; n++)
            t_tar_add(&t, &row->entry[n]);
        t_tar_end(&t);
        archive_run(&r, t.data, t.len);
        if (r.err.kind != row->want || !strstr(r.err.msg, row->says))
            print_message("%s: %s\n", row->what, r.err.msg);
        assert_int_equal(r.err.kind, row->want);
        assert_non_null(strstr(r.err.msg, row->says));
        assert_false(archive_there(root, "outside"));
        assert_false(archive_there(r.dir, "d/x") &&
                     strstr(row->what, "through a symbolic link") && row->entry[0].type == '5');
        free(t.data);
        fixture_remove(root);
    }
}

TEST(existing_symlink_is_not_followed)
{
    struct archive_run r;
    char path[256], outside[FIXTURE_DIR];

    archive_run_init(&r);
    fixture_dir(outside);
    (void)snprintf(path, sizeof path, "%s/way", r.dir);
    assert_int_equal(symlink(outside, path), 0);
    (void)snprintf(path, sizeof path, "%s/file", r.dir);
    (void)snprintf(outside + strlen(outside), sizeof outside - strlen(outside), "/f");
    assert_int_equal(symlink(outside, path), 0);

    struct t_tar t = {0};
    t_tar_add(&t, &(struct t_tar_entry){.name = "file", .text = "x"});
    size_t one = t.len;
    t_tar_end(&t);
    archive_run(&r, t.data, t.len);
    archive_went_well(&r);
    archive_holds(r.dir, "file", "x");
    assert_false(archive_there("", outside));

    t.len = one;
    t_tar_add(&t, &(struct t_tar_entry){.name = "way/f", .text = "x"});
    archive_run(&r, t.data, t.len);
    assert_int_equal(r.err.kind, DC_BAD_INPUT);
    assert_false(archive_there("", outside));
    free(t.data);
    *strrchr(outside, '/') = '\0';
    fixture_remove(outside);
    archive_run_done(&r);
}

/* Flushing the target would not flush another file system below it. */
TEST(entries_below_a_mount_point_are_refused)
{
    static const char *const names[] = {"m/x", "m/d/x", "m/"};
    struct archive_run r;
    char path[256];

    archive_run_init(&r);
    (void)snprintf(path, sizeof path, "%s/m", r.dir);
    assert_int_equal(mkdir(path, 0700), 0);
    if (mount("none", path, "tmpfs", 0, "size=64k") != 0) {
        archive_run_done(&r);
        skip_without("the permission to mount");
    }
    for (size_t i = 0; i < DC_LEN(names); i++) {
        struct t_tar t = {0};

        t_tar_add(&t, &(struct t_tar_entry){
                          .name = names[i], .mode = 0700, .type = i == 2 ? '5' : '0'});
        t_tar_end(&t);
        archive_run(&r, t.data, t.len);
        assert_int_equal(r.err.kind, DC_BAD_INPUT);
        assert_non_null(strstr(r.err.msg, "another file system"));
        free(t.data);
    }
    assert_false(archive_there(r.dir, "m/x"));
    assert_int_equal(umount2(path, MNT_DETACH), 0);
    archive_run_done(&r);
}

/* A root file system has many such links. */
TEST(symlinks_may_point_outside_but_are_not_followed)
{
    static const char *const targets[] = {"/etc/alternatives/x", "../../x", "a/../b"};
    struct archive_run r;
    struct t_tar t = {0};
    char path[256], target[64];

    archive_run_init(&r);
    for (size_t i = 0; i < DC_LEN(targets); i++)
        t_tar_add(&t, &(struct t_tar_entry){.name = (const char *[]){"l0", "l1", "l2"}[i],
                                            .type = '2',
                                            .link = targets[i]});
    size_t links = t.len;
    t_tar_end(&t);
    archive_run(&r, t.data, t.len);
    archive_went_well(&r);
    for (size_t i = 0; i < DC_LEN(targets); i++) {
        (void)snprintf(path, sizeof path, "%s/l%zu", r.dir, i);
        ssize_t n = readlink(path, target, sizeof target - 1);
        assert_true(n > 0);
        target[n] = '\0';
        assert_string_equal(target, targets[i]);
    }
    /* Entries below such a link are refused. */
    t.len = links;
    t_tar_add(&t, &(struct t_tar_entry){.name = "l0/x", .text = "x"});
    archive_run(&r, t.data, t.len);
    assert_int_equal(r.err.kind, DC_BAD_INPUT);
    free(t.data);
    archive_run_done(&r);
}

/* --- Allowed on request --- */

TEST(device_nodes_are_skipped_by_default)
{
    struct archive_run r;
    struct t_tar t = {0};

    archive_run_init(&r);
    t_tar_add(&t, &(struct t_tar_entry){.name = "character", .type = '3'});
    t_tar_add(&t, &(struct t_tar_entry){.name = "block", .type = '4'});
    t_tar_add(&t, &(struct t_tar_entry){.name = "fifo", .type = '6'});
    t_tar_end(&t);
    archive_run(&r, t.data, t.len);
    archive_went_well(&r);
    assert_int_equal(r.counts.nodes_skipped, 2);
    assert_false(archive_there(r.dir, "character") || archive_there(r.dir, "block"));
    assert_true(archive_there(r.dir, "fifo"));
    free(t.data);
    archive_run_done(&r);
}

TEST(fifos_and_device_nodes_are_created_on_request)
{
    struct archive_run r;
    struct t_tar t = {0};
    char path[256];
    struct stat st;

    archive_run_init(&r);
    r.options.device_nodes = true;
    t_tar_add(&t, &(struct t_tar_entry){.name = "p", .type = '6', .mode = 0622, .mtime = 77});
    size_t fifo = t.len;
    t_tar_end(&t);
    archive_run(&r, t.data, t.len);
    archive_went_well(&r);
    (void)snprintf(path, sizeof path, "%s/p", r.dir);
    assert_int_equal(lstat(path, &st), 0);
    assert_true(S_ISFIFO(st.st_mode));
    assert_int_equal(st.st_mode & 07777, 0622);
    assert_int_equal(st.st_mtime, 77);

    t.len = fifo;
    t_tar_add(&t, &(struct t_tar_entry){
                      .name = "null", .type = '3', .major = 1, .minor = 3, .mode = 0666});
    t_tar_end(&t);
    archive_run(&r, t.data, t.len);
    if (geteuid() == 0) {
        archive_went_well(&r);
        (void)snprintf(path, sizeof path, "%s/null", r.dir);
        assert_int_equal(lstat(path, &st), 0);
        assert_true(S_ISCHR(st.st_mode));
        assert_int_equal(st.st_rdev, 0x103);
    } else {
        assert_int_equal(r.err.kind, DC_TARGET_DENIED);
    }
    free(t.data);
    archive_run_done(&r);
}

/* --- Limits --- */

TEST(byte_and_entry_limits_are_enforced)
{
    struct archive_run r;
    struct t_tar t = {0};

    archive_run_init(&r);
    t_tar_add(&t, &(struct t_tar_entry){.name = "a", .size = 600});
    t_tar_add(&t, &(struct t_tar_entry){.name = "b", .size = 400});
    t_tar_end(&t);
    r.options.max_bytes = 1000;
    r.options.max_entries = 2;
    archive_run(&r, t.data, t.len);
    archive_went_well(&r);
    r.options.max_bytes = 999;
    archive_run(&r, t.data, t.len);
    assert_int_equal(r.err.kind, DC_UNSUPPORTED);
    assert_non_null(strstr(r.err.msg, "entry b: "));
    r.options.max_bytes = 0;
    r.options.max_entries = 1;
    archive_run(&r, t.data, t.len);
    assert_int_equal(r.err.kind, DC_UNSUPPORTED);
    assert_non_null(strstr(r.err.msg, "1 entries"));
    free(t.data);
    archive_run_done(&r);
}

TEST(other_content_than_tar_is_refused)
{
    static const char *const texts[] = {"<html>no</html>", "PK\003\004", "\x1f\x8b\x08", "x"};
    struct archive_run r;
    char *page = calloc(1, 5000);

    archive_run_init(&r);
    for (size_t i = 0; i < DC_LEN(texts); i++) {
        memset(page, 'y', 5000);
        memcpy(page, texts[i], strlen(texts[i]));
        archive_run(&r, page, 5000);
        assert_int_equal(r.err.kind, DC_BAD_INPUT);
        assert_non_null(strstr(r.err.msg, "not a tar archive"));
        archive_run(&r, page, 100);
        assert_int_equal(r.err.kind, DC_BAD_INPUT);
    }
    archive_run(&r, page, 0);
    assert_int_equal(r.err.kind, DC_BAD_INPUT);
    assert_non_null(strstr(r.err.msg, "is empty"));
    free(page);
    archive_run_done(&r);
}

TEST(damaged_header_stops_unpacking)
{
    struct archive_run r;
    struct t_tar t = {0};

    archive_run_init(&r);
    t_tar_add(&t, &(struct t_tar_entry){.name = "a", .text = "x"});
    size_t second = t.len;
    t_tar_add(&t, &(struct t_tar_entry){.name = "b", .text = "x"});
    t_tar_add(&t, &(struct t_tar_entry){.name = "c", .text = "x"});
    t_tar_end(&t);
    t.data[second] ^= 1;
    archive_run(&r, t.data, t.len);
    assert_int_equal(r.err.kind, DC_CORRUPT);
    assert_non_null(strstr(r.err.msg, "damaged"));
    assert_false(archive_there(r.dir, "c"));
    free(t.data);
    archive_run_done(&r);
}

TEST(overlong_names_are_refused)
{
    static const size_t lens[] = {255, 256, 5000};
    char *name = malloc(5001);

    for (size_t i = 0; i < DC_LEN(lens); i++) {
        struct archive_run r;
        struct t_tar t = {0};

        archive_run_init(&r);
        memset(name, 'n', lens[i]);
        if (lens[i] == 5000)
            for (size_t n = 99; n < 5000; n += 100)
                name[n] = '/';
        t_tar_pax(&t, "path", name, lens[i]);
        t_tar_add(&t, &(struct t_tar_entry){.name = "short", .text = "x"});
        t_tar_end(&t);
        archive_run(&r, t.data, t.len);
        assert_int_equal(r.err.kind, i == 0 ? DC_OK : DC_BAD_INPUT);
        if (i > 0)
            assert_non_null(strstr(r.err.msg, "too long"));
        free(t.data);
        archive_run_done(&r);
    }
    free(name);
}
