// SPDX-License-Identifier: Apache-2.0
/* unit/source/test_mounted_image.c - the disk in an image that a container runtime has unpacked. */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/num.h"
#include "lib/dir_fixture.h"
#include "lib/test.h"
#include "unit/source/source_fixture.h"

#define DIGEST "sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"

static char root[FIXTURE_DIR];

static void make(const char *name)
{
    char path[200];
    const char *to = strchr(name, '>');

    (void)snprintf(path, sizeof path, "%s/%.*s", root, (int)strcspn(name, ">"), name);
    if (to) {
        assert_int_equal(symlink(to + 1, path), 0);
    } else if (path[strlen(path) - 1] == '/') {
        assert_int_equal(mkdir(path, 0755), 0);
    } else {
        FILE *f = fopen(path, "w");

        assert_non_null(f);
        (void)fprintf(f, "%s", strstr(name, "empty") ? "" : name);
        assert_int_equal(fclose(f), 0);
    }
}

/* What is in the image, which disk is asked for; which is read, or what the refusal says. */
static const struct {
    const char *files[4], *disk, *read, *refused;
} rows[] = {
    {{"disk/", "disk/disk.img"}, "", "disk/disk.img", NULL},
    {{"disk/", "disk/deep/", "disk/deep/a", "other"}, "", "disk/deep/a", NULL},
    {{"disk/", "disk/a", "disk/b"}, "b", "disk/b", NULL},
    {{"disk/", "disk/a", "disk/b"}, "", NULL, "more than one file"},
    {{"disk/", "disk/a", "disk/b"}, "c", NULL, "has no file /disk/c"},
    {{"disk/"}, "", NULL, "has no disk"},
    {{"other"}, "", NULL, "has no disk"},
    {{"disk/", "disk/empty"}, "", NULL, "is empty"},
    /* Symbolic links could lead out of the image, to the reader's own files. */
    {{"disk/", "disk/a>/etc/passwd"}, "", NULL, "is a link"},
    {{"disk>/etc"}, "", NULL, "has no disk"},
    {{"disk/", "disk/etc>/etc"}, "etc/passwd", NULL, "has no file /disk/etc/passwd"},
};

TEST(disk_is_chosen_or_the_refusal_explained)
{
    char url[200];

    for (size_t r = 0; r < DC_LEN(rows); r++) {
        struct t_pull t;

        fixture_dir(root);
        for (size_t i = 0; i < DC_LEN(rows[r].files) && rows[r].files[i]; i++)
            make(rows[r].files[i]);
        (void)snprintf(url, sizeof url, "docker://localhost/a:1?platform=&tls=on&disk=%s",
                       rows[r].disk);
        t_pull_init(&t, 100);
        t.options.validator = DIGEST;
        t.spec = (struct dc_source_spec){.kind = DC_SOURCE_MOUNTED_IMAGE,
                                         .url = url,
                                         .fd = open(root, O_PATH | O_DIRECTORY)};
        int rc = dc_source_open(t.loop, &t.spec, &t.options, (struct dc_waker){t_pull_wake, &t},
                                &t.src, &t.err);
        if (rows[r].read) {
            assert_int_equal(rc, 0);
            t_pull_all(&t, DC_OK);
            assert_int_equal(t.bytes, strlen(rows[r].read));
            assert_memory_equal(t.out, rows[r].read, t.bytes);
            assert_string_equal(t.src->info.validator, DIGEST);
        } else if (rc == 0 || !strstr(t.err.msg, rows[r].refused)) {
            fail_msg("row %zu: %s", r, t.err.msg);
        }
        close(t.spec.fd);
        t_pull_close(&t);
        fixture_remove(root);
    }
}
