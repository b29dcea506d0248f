// SPDX-License-Identifier: Apache-2.0
/* csi/test_driver_rules.c - rules of the CSI specification that csi-sanity does not check. */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "base/num.h"
#include "driver_fixture.h"
#include "lib/test.h"

#define MODE(name) CSI__V1__VOLUME_CAPABILITY__ACCESS_MODE__MODE__##name

/* google.golang.org/grpc/codes */
enum { OK = 0, INVALID = 3, NOT_FOUND = 5, EXISTS = 6, PRECONDITION = 9, ABORTED = 10 };

#define SIZE (16 * DC_MIB)

struct fixture {
    struct driver d;
    char id[DRIVER_ID], stage[128], target[128], other[128];
};

static int fixture_open(void **state)
{
    static struct fixture b;

    driver_open(&b.d, "node-a");
    assert_int_equal(driver_create(&b.d, "volume", SIZE, b.id), OK);
    (void)snprintf(b.stage, sizeof b.stage, "%s/stage", b.d.dir);
    (void)snprintf(b.target, sizeof b.target, "%s/target", b.d.dir);
    (void)snprintf(b.other, sizeof b.other, "%s/other", b.d.dir);
    assert_int_equal(mkdir(b.stage, 0750), 0);
    *state = &b;
    return 0;
}

static int fixture_close(void **state)
{
    struct fixture *b = *state;

    /* Try every step, so that a failed test leaves no mount behind. */
    int bad = driver_unpublish(&b->d, b->id, b->target);
    bad |= driver_unpublish(&b->d, b->id, b->other);
    bad |= driver_unstage(&b->d, b->id, b->stage);
    bad |= driver_delete(&b->d, b->id);
    driver_close(&b->d);
    return bad;
}

static const struct use block = {.block = true};
static const struct use mounted = {.fs = "ext4"};

TEST_WITH(refuses_calls_in_the_wrong_order, fixture_open, fixture_close)
{
    struct fixture *b = *state;

    assert_int_equal(driver_publish(&b->d, b->id, b->stage, b->target, block), PRECONDITION);
    assert_int_equal(driver_publish(&b->d, b->id, "", b->target, block), PRECONDITION);
    assert_int_equal(driver_stage(&b->d, b->id, b->stage, block), OK);
    assert_int_equal(driver_delete(&b->d, b->id), PRECONDITION);
    assert_int_equal(driver_publish(&b->d, b->id, b->stage, b->target, block), OK);
    assert_int_equal(driver_unstage(&b->d, b->id, b->stage), PRECONDITION);
    assert_int_equal(driver_delete(&b->d, b->id), PRECONDITION);
}

TEST_WITH(refuses_a_repeated_call_with_other_arguments, fixture_open, fixture_close)
{
    const struct use shared = {.block = true, .mode = MODE(SINGLE_NODE_MULTI_WRITER)};
    const struct use readonly = {.block = true, .readonly = true};
    struct fixture *b = *state;

    assert_int_equal(driver_stage(&b->d, b->id, b->stage, block), OK);
    assert_int_equal(driver_stage(&b->d, b->id, b->stage, block), OK);
    assert_int_equal(driver_stage(&b->d, b->id, b->stage, shared), EXISTS);
    assert_int_equal(driver_publish(&b->d, b->id, b->stage, b->target, mounted), PRECONDITION);
    assert_int_equal(driver_publish(&b->d, b->id, b->stage, b->target, block), OK);
    assert_int_equal(driver_publish(&b->d, b->id, b->stage, b->target, block), OK);
    assert_int_equal(driver_publish(&b->d, b->id, b->stage, b->target, readonly), EXISTS);
    assert_int_equal(driver_publish(&b->d, b->id, b->stage, b->other, block), PRECONDITION);
}

TEST_WITH(refuses_a_second_staging_path, fixture_open, fixture_close)
{
    struct fixture *b = *state;
    const char *second = driver_path(&b->d, "second");

    assert_int_equal(mkdir(second, 0750), 0);
    assert_int_equal(driver_stage(&b->d, b->id, b->stage, block), OK);
    assert_int_equal(driver_stage(&b->d, b->id, second, block), PRECONDITION);
    assert_int_equal(driver_unstage(&b->d, b->id, second), OK); /* It is not staged there. */
    assert_int_equal(driver_count_loops(&b->d), 1);
    assert_int_equal(driver_stage(&b->d, b->id, driver_path(&b->d, "absent"), block),
                     PRECONDITION);
}

TEST_WITH(publishes_a_shared_volume_at_several_targets, fixture_open, fixture_close)
{
    const struct use shared = {.fs = "ext4", .mode = MODE(SINGLE_NODE_MULTI_WRITER)};
    struct fixture *b = *state;

    assert_int_equal(driver_stage(&b->d, b->id, b->stage, shared), OK);
    assert_int_equal(driver_publish(&b->d, b->id, b->stage, b->target, shared), OK);
    assert_int_equal(driver_publish(&b->d, b->id, b->stage, b->other, shared), OK);
    assert_int_equal(driver_unpublish(&b->d, b->id, b->target), OK);
    assert_int_not_equal(access(b->target, F_OK), 0);
    assert_int_equal(driver_unstage(&b->d, b->id, b->stage), PRECONDITION);
}

TEST_WITH(read_only_block_target_rejects_writes, fixture_open, fixture_close)
{
    const struct use shared = {.block = true, .mode = MODE(MULTI_NODE_MULTI_WRITER)};
    const struct use readonly = {
        .block = true, .readonly = true, .mode = MODE(MULTI_NODE_MULTI_WRITER)};
    struct fixture *b = *state;

    assert_int_equal(driver_stage(&b->d, b->id, b->stage, shared), OK);
    assert_int_equal(driver_publish(&b->d, b->id, b->stage, b->target, readonly), OK);
    assert_int_equal(driver_publish(&b->d, b->id, b->stage, b->other, shared), OK);
    int fd = open(b->target, O_RDWR | O_CLOEXEC);
    assert_true(fd >= 0);
    assert_int_equal(pwrite(fd, "x", 1, 0), -1);
    assert_int_equal(errno, EPERM);
    assert_int_equal(close(fd), 0);
    fd = open(b->other, O_RDWR | O_CLOEXEC);
    assert_true(fd >= 0);
    assert_int_equal(pwrite(fd, "x", 1, 0), 1);
    assert_int_equal(close(fd), 0);
    assert_int_equal(driver_count_loops(&b->d), 2);
    assert_int_equal(driver_unpublish(&b->d, b->id, b->target), OK);
    assert_int_equal(driver_count_loops(&b->d), 1);
}

TEST_WITH(read_only_mount_keeps_its_flags, fixture_open, fixture_close)
{
    const struct use readonly = {.fs = "ext4", .readonly = true, .flag = "noatime,nosuid"};
    const struct use writable = {.fs = "ext4", .flag = "noatime,nosuid"};
    struct fixture *b = *state;
    struct statvfs vfs;

    assert_int_equal(driver_stage(&b->d, b->id, b->stage, writable), OK);
    assert_int_equal(driver_publish(&b->d, b->id, b->stage, b->target, readonly), OK);
    assert_int_equal(statvfs(b->target, &vfs), 0);
    assert_true(vfs.f_flag & ST_RDONLY);
    assert_true(vfs.f_flag & ST_NOSUID);
    assert_true(vfs.f_flag & ST_NOATIME);
    assert_int_equal(statvfs(b->stage, &vfs), 0);
    assert_false(vfs.f_flag & ST_RDONLY);
}

TEST_WITH(invalid_mount_option_leaves_nothing_staged, fixture_open, fixture_close)
{
    const struct use bad = {.fs = "ext4", .flag = "no-such-option"};
    struct fixture *b = *state;

    assert_int_equal(driver_stage(&b->d, b->id, b->stage, bad), INVALID);
    assert_int_equal(driver_count_loops(&b->d), 0); /* A final error leaves nothing behind. */
    assert_int_equal(driver_stage(&b->d, b->id, b->stage, mounted), OK);
}

TEST_WITH(leaves_a_foreign_mount_alone, fixture_open, fixture_close)
{
    struct fixture *b = *state;

    assert_int_equal(driver_stage(&b->d, b->id, b->stage, block), OK);
    assert_int_equal(driver_unpublish(&b->d, b->id, "/proc"), PRECONDITION);
    assert_int_equal(driver_publish(&b->d, b->id, b->stage, "/proc", block), PRECONDITION);
    assert_int_equal(access("/proc/self", F_OK), 0);
    assert_int_equal(mkdir(b->target, 0750), 0);
    assert_int_equal(mount("none", b->target, "tmpfs", 0, "size=64k"), 0);
    assert_int_equal(driver_unpublish(&b->d, b->id, b->target), PRECONDITION);
    assert_int_equal(umount(b->target), 0); /* The mount is still there. */
    assert_int_equal(rmdir(b->target), 0);
    assert_int_equal(driver_publish(&b->d, b->id, b->stage, b->target, block), OK);
}

TEST_WITH(leaves_a_target_with_content_alone, fixture_open, fixture_close)
{
    struct fixture *b = *state;
    char file[160];

    assert_int_equal(mkdir(b->target, 0750), 0);
    (void)snprintf(file, sizeof file, "%s/precious", b->target);
    int fd = open(file, O_CREAT | O_WRONLY | O_CLOEXEC, 0600);
    assert_true(fd >= 0);
    assert_int_equal(close(fd), 0);
    assert_int_equal(driver_unpublish(&b->d, b->id, b->target), PRECONDITION);
    assert_int_equal(unlink(file), 0);
    assert_int_equal(driver_unpublish(&b->d, b->id, b->target), OK);

    fd = open(b->target, O_CREAT | O_WRONLY | O_CLOEXEC, 0600);
    assert_int_equal(write(fd, "x", 1), 1);
    assert_int_equal(driver_unpublish(&b->d, b->id, b->target), PRECONDITION);
    assert_int_equal(ftruncate(fd, 0), 0);
    assert_int_equal(close(fd), 0);
    assert_int_equal(driver_unpublish(&b->d, b->id, b->target), OK);
    assert_int_not_equal(access(b->target, F_OK), 0);
}

/* A volume cannot be unstaged while its device is open. */
TEST_WITH(refuses_to_release_an_open_device, fixture_open, fixture_close)
{
    struct fixture *b = *state;
    char device[32];
    struct stat st;

    assert_int_equal(driver_stage(&b->d, b->id, b->stage, block), OK);
    assert_int_equal(driver_publish(&b->d, b->id, b->stage, b->target, block), OK);
    assert_int_equal(stat(b->target, &st), 0);
    (void)snprintf(device, sizeof device, "/dev/loop%u", minor(st.st_rdev));

    int fd = open(b->target, O_RDONLY | O_CLOEXEC); /* This also keeps the mount busy. */
    assert_true(fd >= 0);
    assert_int_equal(driver_unpublish(&b->d, b->id, b->target), PRECONDITION);
    assert_int_equal(close(fd), 0);
    assert_int_equal(driver_unpublish(&b->d, b->id, b->target), OK);

    fd = open(device, O_RDONLY | O_CLOEXEC);
    assert_true(fd >= 0);
    assert_int_equal(driver_unstage(&b->d, b->id, b->stage), PRECONDITION);
    /* The volume is still staged and usable, and its device remains after fd is closed. */
    assert_int_equal(driver_stage(&b->d, b->id, b->stage, block), OK);
    assert_int_equal(close(fd), 0);
    assert_int_equal(driver_count_loops(&b->d), 1);
    assert_int_equal(driver_publish(&b->d, b->id, b->stage, b->target, block), OK);
}

static void make_path(char *path)
{
    for (char *at = strchr(path + 1, '/'); at; at = strchr(at + 1, '/')) {
        *at = '\0';
        assert_true(mkdir(path, 0750) == 0 || errno == EEXIST);
        *at = '/';
    }
    assert_int_equal(mkdir(path, 0750), 0);
}

TEST_WITH(accepts_the_longest_paths, fixture_open, fixture_close)
{
    struct fixture *b = *state;
    char path[PATH_MAX];
    size_t len = (size_t)snprintf(path, sizeof path, "%s/", b->d.dir);

    /* The longest path that the kernel accepts: PATH_MAX, including the NUL. */
    memset(path + len, 'p', sizeof path - 1 - len);
    for (size_t at = len + 200; at < sizeof path - 2; at += 201)
        path[at] = '/';
    path[sizeof path - 1] = '\0';
    assert_int_equal(driver_stage(&b->d, b->id, b->stage, mounted), OK);
    char *last = strrchr(path, '/');
    *last = '\0';
    make_path(path);
    *last = '/';
    assert_int_equal(driver_publish(&b->d, b->id, b->stage, path, mounted), OK);
    assert_int_equal(driver_unpublish(&b->d, b->id, path), OK);
    assert_int_equal(driver_publish(&b->d, b->id, b->stage, "relative", mounted), INVALID);
    assert_int_equal(driver_unstage(&b->d, b->id, b->stage), OK);
    assert_int_equal(mkdir(path, 0750), 0);
    assert_int_equal(driver_stage(&b->d, b->id, path, mounted), OK);
    assert_int_equal(driver_publish(&b->d, b->id, path, b->target, mounted), OK);
    assert_int_equal(driver_unpublish(&b->d, b->id, b->target), OK);
    assert_int_equal(driver_unstage(&b->d, b->id, path), OK);
}

TEST_WITH(reports_stats_only_for_the_volumes_own_path, fixture_open, fixture_close)
{
    struct fixture *b = *state;
    int status;

    assert_int_equal(driver_stats(&b->d, b->id, b->target, &status), -1);
    assert_int_equal(status, NOT_FOUND);
    assert_int_equal(driver_stage(&b->d, b->id, b->stage, block), OK);
    assert_int_equal(driver_publish(&b->d, b->id, b->stage, b->target, block), OK);
    assert_int_equal(driver_stats(&b->d, b->id, b->target, &status), SIZE);
    assert_int_equal(driver_stats(&b->d, b->id, "/proc", &status), -1);
    assert_int_equal(status, NOT_FOUND);
}

/* Concurrent requests for the same name create one volume. */
struct racer {
    struct fixture *b;
    _Atomic int made, aborted;
    char id[8][DRIVER_ID];
    _Atomic unsigned next;
};

static void *create_repeatedly(void *arg)
{
    struct racer *r = arg;
    char *id = r->id[r->next++];

    for (int i = 0; i < 50; i++) {
        int status = driver_create(&r->b->d, "raced", SIZE, id);
        if (status == ABORTED) {
            r->aborted++;
            continue;
        }
        assert_int_equal(status, OK);
        r->made++;
    }
    return NULL;
}

TEST_WITH(concurrent_requests_create_one_volume, fixture_open, fixture_close)
{
    struct racer r = {.b = *state};
    pthread_t threads[8];

    for (size_t i = 0; i < DC_LEN(threads); i++)
        assert_int_equal(pthread_create(&threads[i], NULL, create_repeatedly, &r), 0);
    for (size_t i = 0; i < DC_LEN(threads); i++)
        assert_int_equal(pthread_join(threads[i], NULL), 0);
    assert_int_equal(r.made + r.aborted, 8 * 50);
    assert_true(r.made > 0);
    for (size_t i = 0; i < DC_LEN(threads); i++)
        if (r.id[i][0] != '\0')
            assert_int_equal(driver_delete(&r.b->d, r.id[i]), OK);
}

int main(void)
{
    driver_require();
    dc_rpc_init();
    int rc = t_run_tests(NULL, NULL);
    dc_rpc_exit();
    return rc;
}
