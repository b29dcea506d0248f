// SPDX-License-Identifier: Apache-2.0
/* unit/archive/test_archive_deferred_dir_meta.c - more directories than fit into memory. */
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "archive/entry_metadata.h"
#include "lib/dir_fixture.h"
#include "lib/test.h"

enum { DIRS = 300, DEEP = 3 };

/* "017", "017/d", "017/d/d" */
static const char *path_of(unsigned i, unsigned depth, char ret[64])
{
    (void)snprintf(ret, 64, "%03u%.*s", i, (int)(2 * depth), "/d/d/d");
    return ret;
}

static void words_add(struct deferred_dirs *l, struct tree *t, mode_t mode, time_t from)
{
    struct dc_err err = {0};
    char name[64];

    for (unsigned i = 0; i < DIRS * DEEP; i++) {
        const struct timespec mtime = {.tv_sec = 1000 + i + from};

        path_of(i / DEEP, i % DEEP, name);
        assert_int_equal(tree_make_dir(t, name, &err), 0);
        if (deferred_dirs_add(l, name, mode, &mtime, NULL, 0, &err) != 0)
            fail_msg("%s", err.msg);
    }
}

/*
 * Each directory is listed twice, far apart. The deeper ones are below a directory without
 * permissions.
 */
TEST(each_directory_gets_its_last_metadata)
{
    static const size_t most[] = {0, 200, 5000, 50000};

    for (size_t m = 0; m < sizeof most / sizeof *most; m++) {
        char dir[FIXTURE_DIR], name[64], path[256];
        struct dc_err err = {0};
        struct tree t;
        struct stat st;

        fixture_dir(dir);
        assert_int_equal(tree_open(dir, &t, &err), 0);
        struct deferred_dirs l = {.root = t.root, .max_bytes = most[m]};
        words_add(&l, &t, 0777, 0);
        words_add(&l, &t, 0500, 100000);
        assert_int_equal(l.sorter.n_runs > 1, most[m] > 0);
        assert_int_equal(deferred_dirs_apply(&l, &t, &err), 0);
        deferred_dirs_done(&l);
        for (unsigned i = 0; i < DIRS * DEEP; i++) {
            (void)snprintf(path, sizeof path, "%s/%s", dir, path_of(i / DEEP, i % DEEP, name));
            assert_int_equal(stat(path, &st), 0);
            assert_int_equal(st.st_mode & 07777, 0500);
            assert_int_equal(st.st_mtime, 101000 + i);
            assert_int_equal(chmod(path, 0700), 0);
        }
        tree_close(&t);
        fixture_remove(dir);
    }
}

TEST(too_many_directories_are_refused)
{
    const struct timespec mtime = {0};
    char dir[FIXTURE_DIR];
    struct dc_err err = {0};
    struct tree t;
    unsigned n = 0;

    fixture_dir(dir);
    assert_int_equal(tree_open(dir, &t, &err), 0);
    struct deferred_dirs l = {.root = t.root, .max_bytes = 1};
    while (n <= SORTER_RUNS_MAX + 1 &&
           deferred_dirs_add(&l, "d", 0700, &mtime, NULL, 0, &err) == 0)
        n++;
    assert_int_equal(n, SORTER_RUNS_MAX + 1);
    assert_int_equal(err.kind, DC_UNSUPPORTED);
    assert_non_null(strstr(err.msg, "in parts"));
    deferred_dirs_done(&l);
    tree_close(&t);
    fixture_remove(dir);
}
