// SPDX-License-Identifier: Apache-2.0
/* unit/node/test_clone_source.c - the volume that is copied: a disk in a file system, and who wrote it. */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/num.h"
#include "decant/cleanup.h"
#include "lib/dir_fixture.h"
#include "lib/test.h"
#include "node/agent.h"

static void put(const char *dir, const char *name)
{
    char path[256];

    (void)snprintf(path, sizeof path, "%s/%s", dir, name);
    dc_autoclose int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    assert_true(fd >= 0);
}

static void make_dir(const char *dir, const char *name)
{
    char path[256];

    (void)snprintf(path, sizeof path, "%s/%s", dir, name);
    assert_int_equal(mkdir(path, 0700), 0);
}

static void no_disk(const char *dir, const char *why)
{
    struct dc_err err = {0};
    char *path = NULL;

    assert_int_equal(dc_source_volume_find_disk(dir, &path, &err), -1);
    assert_int_equal(err.kind, DC_UNSUPPORTED);
    assert_non_null(strstr(err.msg, why));
    assert_null(path);
}

TEST(source_must_contain_a_regular_disk_img)
{
    char dir[FIXTURE_DIR], want[FIXTURE_DIR + 16];
    struct dc_err err = {0};
    char *path = NULL;

    fixture_dir(dir);
    no_disk(dir, "has no disk.img");
    make_dir(dir, "lost+found");
    put(dir, "disk.img");
    assert_int_equal(dc_source_volume_find_disk(dir, &path, &err), 0);
    (void)snprintf(want, sizeof want, "%s/disk.img", dir);
    assert_string_equal(path, want);
    free(path);
    put(dir, "readme");
    no_disk(dir, "also has readme");
    fixture_remove(dir);
    assert_int_equal(dc_source_volume_find_disk(dir, &path, &err), -1);

    err = (struct dc_err){0};
    fixture_dir(dir);
    make_dir(dir, "disk.img");
    no_disk(dir, "no regular file disk.img");
    fixture_remove(dir);
}

TEST(jobs_share_a_source_volume_until_the_last_ends)
{
    static struct dc_agent agent;
    struct dc_journal_record record = {.fill_id = "f-1",
                                       .source_volume = {.driver = "d", .volume_id = "v"}};
    struct dc_job a = {.record = record}, b = {.record = record}, none = {0};
    struct dc_source_volume x = {.device = -1}, y = {.device = -1}, z = {.device = -1};
    struct dc_err err = {0};

    dc_source_volumes_init(&agent.source_volumes);
    /* Left from before a crash. */
    b.record.source_volume.attach_progress.step = DC_CSI_PUBLISHED;
    assert_int_equal(dc_source_volume_begin(&x, &agent, &a, &err), 0);
    assert_int_equal(dc_source_volume_begin(&y, &agent, &b, &err), 0);
    assert_int_equal(dc_source_volume_begin(&z, &agent, &none, &err), 0);
    assert_ptr_equal(x.use, y.use);
    assert_false(x.may_be_staged);
    assert_true(y.may_be_staged);
    assert_null(z.use);
    assert_int_equal(dc_source_volume_detach(&z, &err), 0); /* it has none */
    dc_source_volume_end(&x);
    assert_non_null(agent.source_volumes.first);
    dc_source_volume_end(&y);
    assert_null(agent.source_volumes.first);
    dc_source_volume_end(&z);
    dc_source_volumes_done(&agent.source_volumes);
}

/* A changed count of written sectors means a write. A device without a count is not checked. */
TEST(write_to_the_source_is_detected)
{
    struct dc_job job = {.record.source_volume = {.driver = "d", .volume_id = "v"}};
    struct dc_source_volume o = {.job = &job, .device = -1, .sectors_written = UINT64_MAX};
    struct dc_err err = {0};

    assert_int_equal(dc_source_volume_check(&o, &err), 0);
    /* Any non-NULL value, since it is not dereferenced. */
    o.use = (struct dc_source_volume_use *)&o;
    assert_int_equal(dc_source_volume_check(&o, &err), 0);
    o.sectors_written = 7;
    assert_int_equal(dc_source_volume_check(&o, &err), -1);
    assert_int_equal(err.kind, DC_CHANGED);
    assert_non_null(strstr(err.msg, "volume v was modified"));
}
