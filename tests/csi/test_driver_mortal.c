// SPDX-License-Identifier: Apache-2.0
/*
 * csi/test_driver_mortal.c - kills the driver before each system call that changes something.
 *
 * Each CSI call is repeated on new volumes, with a driver that is killed at its first, second
 * and each later system call, until the CSI call completes. After a restart, the caller either
 * retries and continues, or gives up and removes the volume. Both must succeed and leave
 * nothing behind.
 */
#include <fcntl.h>
#include <linux/fs.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <time.h>
#include <unistd.h>

#include "base/num.h"
#include "driver_fixture.h"
#include "lib/test.h"

enum { OK = 0, NOT_FOUND = 5, ABORTED = 10 };

#define SIZE      (300 * DC_MIB) /* The minimum for XFS. Images are sparse. */
#define GROWN     (700 * DC_MIB) /* XFS reserves 64 MiB for its log. */
#define STEPS_MAX 400

struct fixture {
    struct driver d;
    _Atomic int64_t *left;
    struct use use;
    bool staged; /* The driver has STAGE_UNSTAGE_VOLUME. */
    char file[64], id[DRIVER_ID], stage[128], target[128];
};

/* --- CSI calls, which return the gRPC status --- */

static int do_attach(struct fixture *b)
{
    return driver_attach(&b->d, b->id, "node-a", b->use);
}

static int do_stage(struct fixture *b)
{
    return driver_stage(&b->d, b->id, b->stage, b->use);
}

static int do_publish(struct fixture *b)
{
    return driver_publish(&b->d, b->id, b->staged ? b->stage : "", b->target, b->use);
}

static int do_unpublish(struct fixture *b)
{
    return driver_unpublish(&b->d, b->id, b->target);
}

static int do_unstage(struct fixture *b)
{
    return driver_unstage(&b->d, b->id, b->stage);
}

static int do_detach(struct fixture *b)
{
    return driver_detach(&b->d, b->id, "");
}

static int do_expand(struct fixture *b)
{
    uint64_t got = 0;
    int status = driver_expand(&b->d, b->id, GROWN, GROWN, &got);

    if (status == OK)
        assert_int_equal(got, GROWN);
    return status;
}

static int do_node_expand(struct fixture *b)
{
    uint64_t got = 0;
    int status = driver_expand_at(&b->d, b->id, b->target, GROWN, &got);

    if (status == OK)
        assert_int_equal(got, GROWN);
    return status;
}

static int do_delete(struct fixture *b)
{
    return driver_delete(&b->d, b->id);
}

/* --- Assertions after a call --- */

static void assert_nothing(struct fixture *b)
{
    (void)b;
}

static bool is_mount(const char *path)
{
    struct statx sx;

    return statx(AT_FDCWD, path, AT_SYMLINK_NOFOLLOW, STATX_TYPE, &sx) == 0 &&
           (sx.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0;
}

static void assert_staged(struct fixture *b)
{
    assert_int_equal(driver_count_loops(&b->d), 1);
    assert_int_equal(is_mount(b->stage), !b->use.block);
}

/* Reads through the target, and writes unless it is read-only. */
static void assert_published(struct fixture *b)
{
    char file[160], buf[512] = "written";

    assert_true(is_mount(b->target));
    (void)snprintf(file, sizeof file, b->use.block ? "%s" : "%s/file", b->target);
    int flags = b->use.readonly ? O_RDONLY : O_RDWR | (b->use.block ? 0 : O_CREAT);
    int fd = open(file, flags | O_CLOEXEC, 0600);
    if (b->use.readonly && !b->use.block) {
        assert_int_equal(fd, -1); /* The file was never created. */
        return;
    }
    assert_true(fd >= 0);
    if (!b->use.readonly)
        assert_int_equal(pwrite(fd, buf, sizeof buf, 0), sizeof buf);
    assert_int_equal(pread(fd, buf, sizeof buf, 0), sizeof buf);
    assert_int_equal(close(fd), 0);
}

static void assert_unpublished(struct fixture *b)
{
    assert_int_not_equal(access(b->target, F_OK), 0);
}

static void assert_unstaged(struct fixture *b)
{
    assert_false(is_mount(b->stage));
    assert_int_equal(driver_count_loops(&b->d), 0);
}

static void assert_expanded(struct fixture *b)
{
    struct statvfs vfs;
    uint64_t bytes;

    if (b->use.block) {
        int fd = open(b->target, O_RDONLY | O_CLOEXEC);
        assert_true(fd >= 0);
        assert_int_equal(ioctl(fd, BLKGETSIZE64, &bytes), 0);
        assert_int_equal(bytes, GROWN);
        assert_int_equal(close(fd), 0);
        return;
    }
    assert_int_equal(statvfs(b->target, &vfs), 0);
    assert_true((uint64_t)vfs.f_blocks * vfs.f_frsize > SIZE);
}

/* --- Sequences of calls --- */

typedef int step_fn(struct fixture *b);

/* One call in a volume's life cycle, and what must be true after it. */
struct walk {
    const char *name;
    step_fn *run;
    void (*check)(struct fixture *b);
};

static const struct walk staged_walk[] = {
    {"stage", do_stage, assert_staged},
    {"publish", do_publish, assert_published},
    {"expand", do_expand, assert_published},
    {"expand here", do_node_expand, assert_expanded},
    {"unpublish", do_unpublish, assert_unpublished},
    {"unstage", do_unstage, assert_unstaged},
    {"delete", do_delete, assert_nothing},
};

static const struct walk unstaged_walk[] = {
    {"publish", do_publish, assert_published},
    {"unpublish", do_unpublish, assert_unstaged},
    {"delete", do_delete, assert_nothing},
};

static const struct walk attached_walk[] = {
    {"attach", do_attach, assert_nothing},     {"stage", do_stage, assert_staged},
    {"publish", do_publish, assert_published}, {"unpublish", do_unpublish, assert_unpublished},
    {"unstage", do_unstage, assert_unstaged},  {"detach", do_detach, assert_nothing},
    {"delete", do_delete, assert_nothing},
};

/* Retries while the status is ABORTED, because a killed driver's mkfs may still be running. */
static int retry_while_aborted(step_fn *run, struct fixture *b)
{
    const struct timespec nap = {.tv_nsec = 20 * 1000 * 1000};
    int status = run(b);

    for (int i = 0; i < 500 && status == ABORTED; i++) {
        (void)nanosleep(&nap, NULL);
        status = run(b);
    }
    return status;
}

static void assert_ok(const char *what, int status, const struct fixture *b)
{
    if (status != OK)
        fail_msg("%s: status %d: %s", what, status, b->d.why);
}

/* Removes the volume, whatever state it is in. */
static void give_up(struct fixture *b)
{
    assert_ok("unpublish", retry_while_aborted(do_unpublish, b), b);
    if (b->staged)
        assert_ok("unstage", retry_while_aborted(do_unstage, b), b);
    if (b->d.token[0] != '\0')
        assert_ok("detach", do_detach(b), b);
    assert_ok("delete", do_delete(b), b);
}

static void assert_clean(struct fixture *b)
{
    assert_int_equal(driver_count_loops(&b->d), 0);
    assert_false(is_mount(b->stage));
    assert_int_not_equal(access(b->target, F_OK), 0);
}

/*
 * Runs the sequence, and kills the driver after `steps` system calls of walk[at]. Returns false
 * if that call completed first.
 */
static bool run_with_kill(struct fixture *b, const struct walk *walk, size_t n, size_t at,
                          int64_t steps, bool repeat)
{
    int status;

    assert_ok("create", driver_create(&b->d, "mortal", SIZE, b->id), b);
    for (size_t i = 0; i < at; i++)
        assert_ok(walk[i].name, walk[i].run(b), b);
    atomic_store(b->left, steps);
    status = walk[at].run(b);
    bool killed = atomic_exchange(b->left, -1) < 0;
    if (killed) {
        driver_wait_killed(&b->d);
        driver_start(&b->d);
    } else {
        assert_ok(walk[at].name, status, b);
    }
    if (repeat || !killed) {
        if (killed)
            assert_ok(walk[at].name, retry_while_aborted(walk[at].run, b), b);
        walk[at].check(b);
        for (size_t i = at + 1; i < n; i++) {
            assert_ok(walk[i].name, walk[i].run(b), b);
            walk[i].check(b);
        }
    } else if (walk[at].run == do_delete) {
        assert_ok("delete", do_delete(b), b);
    } else {
        give_up(b);
    }
    assert_clean(b);
    return killed;
}

static void kill_at_every_step(const char *what, const struct walk *walk, size_t n,
                               struct fixture *b)
{
    for (size_t at = 0; at < n; at++) {
        int64_t steps = 0;

        while (run_with_kill(b, walk, n, at, steps, true)) {
            (void)run_with_kill(b, walk, n, at, steps, false);
            steps++;
            assert_true(steps < STEPS_MAX);
        }
        print_message("%s, %s: killed at each of %lld steps\n", what, walk[at].name,
                      (long long)steps);
        assert_true(steps > 0);
    }
}

static void fixture_open(struct fixture *b, struct use use, const char *option)
{
    *b = (struct fixture){.use = use, .staged = !option || strcmp(option, "--no-stage") != 0};
    (void)snprintf(b->file, sizeof b->file, "/tmp/csi-mortal.XXXXXX");
    int fd = mkstemp(b->file);
    assert_true(fd >= 0);
    assert_int_equal(ftruncate(fd, sizeof *b->left), 0);
    b->left = mmap(NULL, sizeof *b->left, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    assert_ptr_not_equal(b->left, MAP_FAILED);
    assert_int_equal(close(fd), 0);
    atomic_store(b->left, -1);
    assert_int_equal(setenv("MORTAL_FILE", b->file, 1), 0);

    b->d.program = getenv("MORTAL_CSI");
    b->d.options[0] = option;
    driver_open_as(&b->d, "node-a");
    (void)snprintf(b->stage, sizeof b->stage, "%s/stage", b->d.dir);
    (void)snprintf(b->target, sizeof b->target, "%s/target", b->d.dir);
    assert_int_equal(mkdir(b->stage, 0750), 0);
}

static void fixture_close(struct fixture *b)
{
    driver_close(&b->d);
    assert_int_equal(munmap((void *)b->left, sizeof *b->left), 0);
    assert_int_equal(unlink(b->file), 0);
}

static void check_sequence(const char *what, struct use use, const char *option,
                           const struct walk *walk, size_t n)
{
    struct fixture b;

    fixture_open(&b, use, option);
    kill_at_every_step(what, walk, n, &b);
    fixture_close(&b);
}

TEST(block_volume_recovers_from_every_kill)
{
    check_sequence("block", (struct use){.block = true}, NULL, staged_walk,
                   DC_LEN(staged_walk));
}

TEST(read_only_block_volume_recovers_from_every_kill)
{
    const struct use use = {.block = true, .readonly = true};

    check_sequence("read-only block", use, NULL, staged_walk, DC_LEN(staged_walk));
}

TEST(xfs_volume_recovers_from_every_kill)
{
    check_sequence("xfs", (struct use){.fs = "xfs"}, NULL, staged_walk, DC_LEN(staged_walk));
}

/* Omits expansion, which needs a capability that root may lack. */
TEST(attached_ext4_volume_recovers_from_every_kill)
{
    check_sequence("ext4, attached", (struct use){.fs = "ext4"}, "--attach-required",
                   attached_walk, DC_LEN(attached_walk));
}

TEST(volumes_without_staging_recover_from_every_kill)
{
    check_sequence("block, no stage", (struct use){.block = true}, "--no-stage", unstaged_walk,
                   DC_LEN(unstaged_walk));
    check_sequence("ext4, no stage", (struct use){.fs = "ext4"}, "--no-stage", unstaged_walk,
                   DC_LEN(unstaged_walk));
}

int main(void)
{
    driver_require();
    dc_rpc_init();
    int rc = t_run_tests(NULL, NULL);
    dc_rpc_exit();
    return rc;
}
