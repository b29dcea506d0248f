// SPDX-License-Identifier: Apache-2.0
/* unit/archive/test_archive_gnu.c - archives as GNU tar writes them, in each of its formats. */
#include <fcntl.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include "archive_fixture.h"
#include "base/num.h"
#include "decant/cleanup.h"
#include "lib/test.h"

/* --- Archives of GNU tar --- */

static int run_tar(char *const argv[])
{
    static char *const env[] = {"PATH=/usr/sbin:/usr/bin:/sbin:/bin", "LC_ALL=C", NULL};
    int status = 0;
    pid_t pid;

    if (posix_spawnp(&pid, "tar", NULL, NULL, argv, env) != 0 ||
        waitpid(pid, &status, 0) != pid)
        return -1;
    return status;
}

static void put_text(const char *dir, const char *name, const char *text, off_t at)
{
    char path[600];

    (void)snprintf(path, sizeof path, "%s/%s", dir, name);
    dc_autoclose int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0640);
    assert_true(fd >= 0);
    assert_int_equal(pwrite(fd, text, strlen(text), at), strlen(text));
}

#define HOLE (512 << 10)

static void world_make(const char *dir, const char *long_name)
{
    char path[600];

    put_text(dir, "plain", "text", 0);
    put_text(dir, "\xc3\xa4\xcc\x88 latin \xe9", "names are bytes", 0);
    put_text(dir, "sparse", "front", 0);
    put_text(dir, "sparse", "back", HOLE);
    put_text(dir, "hole", "", 0);
    (void)snprintf(path, sizeof path, "%s/hole", dir);
    assert_int_equal(truncate(path, HOLE), 0);
    (void)snprintf(path, sizeof path, "%s/sub", dir);
    assert_int_equal(mkdir(path, 0711), 0);
    if (long_name)
        put_text(dir, long_name, "a long way", 0);
}

static void world_check(const char *dir, const char *long_name)
{
    char path[600];
    struct stat st;

    archive_holds(dir, "plain", "text");
    archive_holds(dir, "\xc3\xa4\xcc\x88 latin \xe9", "names are bytes");
    if (long_name)
        archive_holds(dir, long_name, "a long way");
    (void)snprintf(path, sizeof path, "%s/sparse", dir);
    assert_int_equal(stat(path, &st), 0);
    assert_int_equal(st.st_size, HOLE + 4);
    assert_int_equal(st.st_mode & 07777, 0640 & ~umask(umask(0)));
    dc_autofree char *sparse = archive_text(dir, "sparse");
    assert_memory_equal(sparse, "front\0", 6);
    assert_true(dc_all_zero(sparse + 5, HOLE - 5));
    assert_string_equal(sparse + HOLE, "back");
    (void)snprintf(path, sizeof path, "%s/hole", dir);
    assert_int_equal(stat(path, &st), 0);
    assert_int_equal(st.st_size, HOLE);
    (void)snprintf(path, sizeof path, "%s/sub", dir);
    assert_int_equal(stat(path, &st), 0);
    assert_int_equal(st.st_mode & 07777, 0711 & ~umask(umask(0)));
}

static bool file_is_sparse(const char *dir, const char *name)
{
    char path[600];
    struct stat st;

    (void)snprintf(path, sizeof path, "%s/%s", dir, name);
    assert_int_equal(stat(path, &st), 0);
    return st.st_blocks * 512 < HOLE / 2;
}

TEST(every_gnu_tar_format_is_unpacked)
{
    static const struct {
        char *format, *sparse;
        bool long_names;
    } rows[] = {
        {"--format=v7", NULL, false},
        {"--format=ustar", NULL, false},
        {"--format=oldgnu", NULL, true},
        {"--format=oldgnu", "--sparse", true},
        {"--format=gnu", "--sparse", true},
        {"--format=pax", NULL, true},
        {"--format=pax", "--sparse-version=0.0", true},
        {"--format=pax", "--sparse-version=0.1", true},
        {"--format=pax", "--sparse-version=1.0", true},
    };
    char from[FIXTURE_DIR], to[FIXTURE_DIR + 8], name[250];

    memset(name, 'n', sizeof name);
    memcpy(name, "sub/", 4);
    name[sizeof name - 1] = '\0';
    for (size_t i = 0; i < DC_LEN(rows); i++) {
        const char *long_name = rows[i].long_names ? name : NULL;
        struct archive_run r;
        struct stat st;

        archive_run_init(&r);
        fixture_dir(from);
        (void)snprintf(to, sizeof to, "%s.tar", from);
        world_make(from, long_name);
        char *argv[] = {"tar",
                        "-cf",
                        to,
                        rows[i].format,
                        "-C",
                        from,
                        ".",
                        rows[i].sparse ? rows[i].sparse : NULL,
                        rows[i].sparse ? "--sparse" : NULL,
                        NULL};
        assert_int_equal(run_tar(argv), 0);
        assert_int_equal(stat(to, &st), 0);
        dc_autofree char *data = archive_text("", to);
        archive_run(&r, data, (size_t)st.st_size);
        archive_went_well(&r);
        world_check(r.dir, long_name);
        if (rows[i].sparse) {
            assert_true(st.st_size < HOLE);
            assert_true(file_is_sparse(r.dir, "sparse"));
            assert_true(file_is_sparse(r.dir, "hole"));
        }
        assert_int_equal(unlink(to), 0);
        fixture_remove(from);
        archive_run_done(&r);
    }
}
