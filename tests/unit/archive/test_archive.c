// SPDX-License-Identifier: Apache-2.0
/* unit/archive/test_archive.c - an unpacked archive is complete and durable. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>

#include "archive_fixture.h"
#include "base/num.h"
#include "decant/cleanup.h"
#include "lib/test.h"

/* If not 0, openat2 fails with this errno, as on an old kernel or under a seccomp filter. */
static int no_openat2;
static unsigned openat2_calls;

long __real_syscall(long number, ...);
long __wrap_syscall(long number, long a, long b, long c, long d);

long __wrap_syscall(long number, long a, long b, long c, long d)
{
    if (number != SYS_openat2)
        return __real_syscall(number, a, b, c, d);
    openat2_calls++;
    if (no_openat2 == 0)
        return __real_syscall(number, a, b, c, d);
    errno = no_openat2;
    return -1;
}

/* These tests do not need a real flush. */
int __wrap_syncfs(int fd);

int __wrap_syncfs(int fd)
{
    (void)fd;
    return 0;
}

static void points(const char *dir, const char *name, const char *want)
{
    char path[512], target[512] = "";

    (void)snprintf(path, sizeof path, "%s/%s", dir, name);
    assert_true(readlink(path, target, sizeof target - 1) > 0);
    assert_string_equal(target, want);
}

static void sample_check(const struct archive_run *r)
{
    char path[256];
    struct stat st;

    archive_went_well(r);
    archive_holds(r->dir, "d/one", "first");
    archive_holds(r->dir, "d/deep/er/two", "second");
    archive_holds(r->dir, "d/three", "first");
    archive_holds(r->dir, "old", "of v7");
    archive_holds(r->dir, "empty", "");
    points(r->dir, "d/four", "../d/one");
    (void)snprintf(path, sizeof path, "%s/d/one", r->dir);
    assert_int_equal(stat(path, &st), 0);
    assert_int_equal(st.st_nlink, 2);
    dc_autofree char *large = archive_text(r->dir, "large");
    assert_int_equal(strlen(large), 3000);
    assert_int_equal(strspn(large, "x"), 3000);
    assert_int_equal(r->counts.entries, 9);
    assert_int_equal(r->counts.bytes, 5 + 6 + 5 + 3000);
}

TEST(archive_unpacks_from_fragments_of_any_size)
{
    static const size_t sizes[] = {1, 7, 511, 512, 4096, 0};
    struct t_tar t = {0};

    archive_sample(&t);
    for (size_t i = 0; i < 2 * DC_LEN(sizes); i++) {
        struct archive_run r;

        archive_run_init(&r);
        r.fragment = sizes[i / 2];
        r.options.slots = i % 2 ? 1 : 5;
        archive_run(&r, t.data, t.len);
        sample_check(&r);
        assert_int_equal(r.written, t.len);
        archive_run_done(&r);
    }
    free(t.data);
}

TEST(archive_unpacks_without_openat2)
{
    static const int kernels[] = {ENOSYS, EPERM, EAGAIN};
    struct t_tar t = {0};

    archive_sample(&t);
    for (size_t i = 0; i < DC_LEN(kernels); i++) {
        struct archive_run r;

        archive_run_init(&r);
        no_openat2 = kernels[i];
        openat2_calls = 0;
        archive_run(&r, t.data, t.len);
        no_openat2 = 0;
        sample_check(&r);
        /* openat2 is tried only once, unless its error is temporary. */
        assert_int_equal(openat2_calls == 1, kernels[i] != EAGAIN);
        archive_run_done(&r);
    }
    free(t.data);
}

/* --- The end --- */

TEST(archive_needs_a_valid_end_marker)
{
    static const struct {
        const char *what;
        size_t zeros;     /* number of zeros after an entry of two blocks */
        const char *tail; /* text after the zeros */
        enum dc_err_kind want;
    } rows[] = {
        {"two blocks", 1024, "", DC_OK},
        {"one block", 512, "", DC_OK},
        {"padded", 6144, "", DC_OK},
        {"padded oddly", 1500, "", DC_OK},
        {"none", 0, "", DC_CORRUPT},
        {"part of one", 100, "", DC_CORRUPT},
        {"something in the second block", 600, "x", DC_CORRUPT},
        {"something behind", 1024, "x", DC_CORRUPT},
        {"something far behind", 6000, "x", DC_CORRUPT},
    };
    static const size_t sizes[] = {1, 0};

    for (size_t i = 0; i < 2 * DC_LEN(rows); i++) {
        struct archive_run r;
        struct t_tar t = {0};

        archive_run_init(&r);
        r.fragment = sizes[i % 2];
        t_tar_add(&t, &(struct t_tar_entry){.name = "a", .text = "text"});
        t_tar_bytes(&t, NULL, rows[i / 2].zeros);
        t_tar_bytes(&t, rows[i / 2].tail, strlen(rows[i / 2].tail));
        archive_run(&r, t.data, t.len);
        if (r.err.kind != rows[i / 2].want)
            print_message("%s: %s\n", rows[i / 2].what, r.err.msg);
        assert_int_equal(r.err.kind, rows[i / 2].want);
        free(t.data);
        archive_run_done(&r);
    }
}

TEST(truncated_archive_is_never_complete)
{
    struct archive_run r;
    struct t_tar t = {0};

    archive_run_init(&r);
    t_tar_pax(&t, "path", "long/name", 9);
    t_tar_add(&t, &(struct t_tar_entry){.name = "x", .text = "text"});
    t_tar_add(&t, &(struct t_tar_entry){.name = "b", .size = 700});
    size_t whole = t.len + T_TAR_BLOCK;
    t_tar_end(&t);
    for (size_t len = 0; len < whole; len += 61) {
        archive_run(&r, t.data, len);
        if (r.err.kind == DC_OK)
            print_message("taken although cut at %zu\n", len);
        assert_int_equal(r.err.kind, len < 512 ? DC_BAD_INPUT : DC_CORRUPT);
    }
    archive_run(&r, t.data, whole);
    archive_went_well(&r);
    archive_holds(r.dir, "long/name", "text");
    free(t.data);
    archive_run_done(&r);
}

TEST(empty_archive_unpacks_to_nothing)
{
    struct archive_run r;
    struct t_tar t = {0};

    archive_run_init(&r);
    t_tar_end(&t);
    archive_run(&r, t.data, t.len);
    archive_went_well(&r);
    assert_int_equal(r.counts.entries, 0);
    free(t.data);
    archive_run_done(&r);
}

/* --- Existing files --- */

TEST(archive_unpacks_over_existing_entries)
{
    struct archive_run r;
    struct t_tar t = {0};
    char path[256], path2[256];
    struct stat st;

    archive_run_init(&r);
    t_tar_add(&t, &(struct t_tar_entry){.name = "file", .text = "a long old text"});
    t_tar_add(&t, &(struct t_tar_entry){.name = "other", .type = '1', .link = "file"});
    t_tar_add(&t, &(struct t_tar_entry){.name = "link", .type = '2', .link = "kept/x"});
    t_tar_add(&t, &(struct t_tar_entry){.name = "dirlink", .type = '2', .link = "kept"});
    t_tar_add(&t, &(struct t_tar_entry){.name = "kept/x", .text = "kept"});
    t_tar_end(&t);
    archive_run(&r, t.data, t.len);
    archive_went_well(&r);

    struct t_tar u = {0};
    t_tar_add(&u, &(struct t_tar_entry){.name = "file", .text = "new"});
    t_tar_add(&u, &(struct t_tar_entry){.name = "file", .text = "newer"});
    t_tar_add(&u, &(struct t_tar_entry){.name = "link", .text = "no link"});
    t_tar_add(&u, &(struct t_tar_entry){.name = "dirlink", .type = '5', .mode = 0700});
    t_tar_add(&u, &(struct t_tar_entry){.name = "kept", .type = '5', .mode = 0711});
    t_tar_end(&u);
    archive_run(&r, u.data, u.len);
    archive_went_well(&r);
    archive_holds(r.dir, "file", "newer");
    archive_holds(r.dir, "other", "a long old text"); /* a hard link to the old file */
    archive_holds(r.dir, "link", "no link");
    archive_holds(r.dir, "kept/x", "kept");
    (void)snprintf(path, sizeof path, "%s/dirlink", r.dir);
    (void)snprintf(path2, sizeof path2, "%s/kept", r.dir);
    assert_int_equal(lstat(path, &st), 0);
    assert_true(S_ISDIR(st.st_mode));
    assert_int_equal(lstat(path2, &st), 0);
    assert_int_equal(st.st_mode & 07777, 0711);
    free(t.data);
    free(u.data);
    archive_run_done(&r);
}
