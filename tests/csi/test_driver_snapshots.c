// SPDX-License-Identifier: Apache-2.0
/*
 * csi/test_driver_snapshots.c - snapshots, clones and groups of volumes that are in use, on a disk
 * with reflinks and on one without.
 */
#include <errno.h>
#include <fcntl.h>
#include <linux/fs.h>
#include <pthread.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/num.h"
#include "base/time/clock.h"
#include "snap_calls.h"

/* google.golang.org/grpc/codes */
enum {
    OK = 0,
    INVALID = 3,
    NOT_FOUND = 5,
    EXISTS = 6,
    EXHAUSTED = 8,
    PRECONDITION = 9,
    ABORTED = 10,
    OUT_OF_RANGE = 11
};

#define SIZE (320 * DC_MIB) /* XFS needs at least 300 MiB. */
#define DISK (900 * DC_MIB)

struct fixture {
    struct driver d;
    const char *fs; /* The file system of the data disk. */
    char id[DRIVER_ID], stage[128], target[128];
};

static const struct use block = {.block = true};

static int fixture_open_on(void **state, const char *fs)
{
    static struct fixture b;

    b = (struct fixture){.fs = fs};
    driver_open(&b.d, "node-a");
    disk_open(&b.d, fs, DISK);
    assert_int_equal(driver_create(&b.d, "volume", SIZE, b.id), OK);
    (void)snprintf(b.stage, sizeof b.stage, "%s/stage", b.d.dir);
    (void)snprintf(b.target, sizeof b.target, "%s/target", b.d.dir);
    assert_int_equal(mkdir(b.stage, 0750), 0);
    *state = &b;
    return 0;
}

static int on_xfs(void **state)
{
    return fixture_open_on(state, "xfs");
}

static int on_ext4(void **state)
{
    return fixture_open_on(state, "ext4");
}

static int fixture_close(void **state)
{
    struct fixture *b = *state;

    /* Try every step, so that a failed test leaves no mount behind. */
    int bad = driver_unpublish(&b->d, b->id, b->target);
    bad |= driver_unstage(&b->d, b->id, b->stage);
    bad |= driver_delete(&b->d, b->id);
    disk_close(&b->d);
    driver_close(&b->d);
    return bad;
}

/* The image file of an object in "volumes" or "snapshots". */
static int image_of(const struct fixture *b, const char *shelf, const char *id)
{
    char path[256];

    (void)snprintf(path, sizeof path, "%s/%s/%s/image", b->d.data, shelf, id);
    int fd = open(path, O_RDWR | O_CLOEXEC);
    assert_true(fd >= 0);
    return fd;
}

static void write_to_image(const struct fixture *b, const char *id, const char *text, off_t off)
{
    int fd = image_of(b, "volumes", id);

    assert_int_equal(pwrite(fd, text, strlen(text), off), strlen(text));
    assert_int_equal(close(fd), 0);
}

static void assert_image_contains(const struct fixture *b, const char *shelf, const char *id,
                                  const char *text, off_t off)
{
    char got[32] = "";
    int fd = image_of(b, shelf, id);

    assert_int_equal(pread(fd, got, strlen(text), off), strlen(text));
    assert_string_equal(got, text);
    assert_int_equal(close(fd), 0);
}

static uint64_t allocated(const struct fixture *b, const char *shelf, const char *id)
{
    struct stat st;
    int fd = image_of(b, shelf, id);

    assert_int_equal(fstat(fd, &st), 0);
    assert_int_equal(close(fd), 0);
    return (uint64_t)st.st_blocks * 512;
}

static void snapshots_and_clones_have_their_sources_data(void **state)
{
    struct fixture *b = *state;
    char snap[DRIVER_ID], again[DRIVER_ID], one[DRIVER_ID], two[DRIVER_ID];

    write_to_image(b, b->id, "head", 0);
    write_to_image(b, b->id, "tail", (off_t)SIZE - 4);
    assert_int_equal(snap_create(&b->d, "snap", b->id, snap), OK);
    assert_int_equal(snap_create(&b->d, "snap", b->id, again), OK);
    assert_string_equal(snap, again);
    write_to_image(b, b->id, "HEAD", 0);
    assert_int_equal(clone_create(&b->d, "one", snap, 0, 0, one), OK);
    assert_int_equal(clone_create(&b->d, "two", b->id, 2 * SIZE + 1, 0, two), OK);
    assert_image_contains(b, "volumes", one, "head", 0);
    assert_image_contains(b, "volumes", one, "tail", (off_t)SIZE - 4);
    assert_image_contains(b, "volumes", two, "HEAD", 0);
    assert_true(allocated(b, "volumes", two) < DC_MIB); /* Holes are preserved. */

    assert_int_equal(clone_create(&b->d, "one", snap, 0, 0, again), OK);
    assert_string_equal(one, again);
    assert_int_equal(clone_create(&b->d, "one", b->id, 0, 0, again), EXISTS);
    assert_int_equal(snap_create(&b->d, "snap", one, again), EXISTS);
    driver_crash(&b->d);
    assert_int_equal(clone_create(&b->d, "one", snap, 0, 0, again), OK);

    /* A copy survives the deletion of its source. */
    assert_int_equal(snap_delete(&b->d, snap), OK);
    assert_image_contains(b, "volumes", one, "head", 0);
    assert_int_equal(driver_delete(&b->d, one), OK);
    assert_int_equal(driver_delete(&b->d, two), OK);
}

static void refuses_unknown_sources_and_small_limits(void **state)
{
    struct fixture *b = *state;
    const char *none = "vol-00000000000000000000000000000000";
    char id[DRIVER_ID], snap[DRIVER_ID];

    assert_int_equal(snap_create(&b->d, "s", none, id), NOT_FOUND);
    assert_int_equal(snap_create(&b->d, "s", "elsewhere", id), NOT_FOUND);
    assert_int_equal(clone_create(&b->d, "c", none, 0, 0, id), NOT_FOUND);
    assert_int_equal(
        clone_create(&b->d, "c", "snap-00000000000000000000000000000000", 0, 0, id), NOT_FOUND);
    assert_int_equal(clone_create(&b->d, "c", "", 0, 0, id), INVALID);
    assert_int_equal(snap_create(&b->d, "s", b->id, snap), OK);
    assert_int_equal(clone_create(&b->d, "c", snap, DC_MIB, SIZE - 1, id), OUT_OF_RANGE);
    assert_int_equal(clone_create(&b->d, "c", snap, DC_MIB, SIZE, id), OK);
    assert_int_equal(driver_delete(&b->d, id), OK);
    assert_int_equal(snap_delete(&b->d, snap), OK);
    assert_int_equal(snap_delete(&b->d, snap), OK);
    assert_int_equal(snap_delete(&b->d, "../volumes"), OK);
}

static void lists_snapshots_in_pages(void **state)
{
    struct fixture *b = *state;
    char other[DRIVER_ID], snaps[5][DRIVER_ID], token[DRIVER_ID] = "", list[512], name[8];
    size_t seen = 0;

    assert_int_equal(driver_create(&b->d, "other", SIZE, other), OK);
    for (int i = 0; i < 5; i++) {
        (void)snprintf(name, sizeof name, "s%d", i);
        assert_int_equal(snap_create(&b->d, name, i == 3 ? other : b->id, snaps[i]), OK);
    }
    /* One volume's snapshots in pages of two: two full pages, and no empty third one. */
    for (int page = 0; page < 2; page++) {
        assert_int_equal(snap_list(&b->d, 2, "", b->id, token, list), OK);
        assert_null(strstr(list, snaps[3]));
        seen += strlen(list) / (strlen(snaps[0]) + 1);
        assert_int_equal(token[0] == '\0', page == 1);
    }
    assert_int_equal(seen, 4);
    assert_int_equal(snap_list(&b->d, 0, snaps[3], other, token, list), OK);
    assert_int_equal(strncmp(list, snaps[3], strlen(snaps[3])), 0);
    assert_int_equal(snap_list(&b->d, 0, snaps[3], b->id, token, list), OK);
    assert_string_equal(list, "");
    assert_int_equal(snap_list(&b->d, -1, "", "", token, list), INVALID);
    (void)snprintf(token, sizeof token, "7");
    assert_int_equal(snap_list(&b->d, 0, "", "", token, list), ABORTED);
    for (int i = 0; i < 5; i++)
        assert_int_equal(snap_delete(&b->d, snaps[i]), OK);
    assert_int_equal(driver_delete(&b->d, other), OK);
}

/* --- In use --- */

/* A thread that writes continuously, and must not stay blocked. */
struct writer {
    char path[160];
    bool stop;
    unsigned rounds;
    pthread_t thread;
};

static void *write_continuously(void *arg)
{
    struct writer *w = arg;
    const struct timespec nap = {.tv_nsec = 1000 * 1000};

    while (!__atomic_load_n(&w->stop, __ATOMIC_ACQUIRE)) {
        int fd = open(w->path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
        if (fd < 0 || write(fd, "again\n", 6) != 6 || close(fd) != 0)
            return NULL;
        __atomic_add_fetch(&w->rounds, 1, __ATOMIC_ACQ_REL);
        (void)nanosleep(&nap, NULL);
    }
    return w;
}

static void await_rounds(struct writer *w, unsigned more)
{
    unsigned until = __atomic_load_n(&w->rounds, __ATOMIC_ACQUIRE) + more;
    const struct timespec nap = {.tv_nsec = 1000 * 1000};
    uint64_t since = dc_clock_ns();

    while (__atomic_load_n(&w->rounds, __ATOMIC_ACQUIRE) < until) {
        assert_true(dc_clock_ns() - since < 20 * DC_NS_PER_S);
        (void)nanosleep(&nap, NULL);
    }
}

/* A snapshot of a mounted file system contains earlier writes, even unflushed ones. */
static void snapshot_while_writing(struct fixture *b, const char *fs)
{
    const struct use use = {.fs = fs};
    char snap[DRIVER_ID], clone[DRIVER_ID], path[200];
    char other[128];
    struct writer w = {0};
    void *worked;
    int status;

    assert_int_equal(driver_stage(&b->d, b->id, b->stage, use), OK);
    assert_int_equal(driver_publish(&b->d, b->id, b->stage, b->target, use), OK);
    (void)snprintf(w.path, sizeof w.path, "%s/written", b->target);
    assert_int_equal(pthread_create(&w.thread, NULL, write_continuously, &w), 0);
    await_rounds(&w, 5);
    assert_int_equal(snap_create(&b->d, "in use", b->id, snap), OK);
    await_rounds(&w, 5); /* The file system was thawed. */

    /* Mount a larger restore beside its source, which has the same UUID. */
    assert_int_equal(clone_create(&b->d, "clone", snap, 2 * SIZE, 0, clone), OK);
    (void)snprintf(other, sizeof other, "%s/other", b->d.dir);
    assert_int_equal(mkdir(other, 0750), 0);
    assert_int_equal(driver_stage(&b->d, clone, other, use), OK);
    (void)snprintf(path, sizeof path, "%s/written", other);
    struct stat st;
    assert_int_equal(stat(path, &st), 0);
    assert_true(st.st_size >= 5 * 6 && st.st_size % 6 == 0);
    int64_t bytes = driver_stats(&b->d, clone, other, &status);
    assert_int_equal(status, OK);
    assert_true(bytes > (int64_t)(2 * SIZE - SIZE / 4));
    assert_int_equal(driver_unstage(&b->d, clone, other), OK);

    __atomic_store_n(&w.stop, true, __ATOMIC_RELEASE);
    assert_int_equal(pthread_join(w.thread, &worked), 0);
    assert_non_null(worked);
    assert_int_equal(driver_delete(&b->d, clone), OK);
    assert_int_equal(snap_delete(&b->d, snap), OK);
    assert_int_equal(rmdir(other), 0);
}

static void snapshots_ext4_while_it_is_written(void **state)
{
    snapshot_while_writing(*state, "ext4");
}

static void snapshots_xfs_while_it_is_written(void **state)
{
    snapshot_while_writing(*state, "xfs");
}

/* Writes to a Block volume cannot be frozen, so only an atomic reflink can snapshot it. */
static void snapshots_a_published_block_volume_only_with_reflinks(void **state)
{
    struct fixture *b = *state;
    bool reflinks = strcmp(b->fs, "xfs") == 0;
    char snap[DRIVER_ID];

    assert_int_equal(driver_stage(&b->d, b->id, b->stage, block), OK);
    assert_int_equal(driver_publish(&b->d, b->id, b->stage, b->target, block), OK);
    int fd = open(b->target, O_WRONLY | O_CLOEXEC);
    assert_true(fd >= 0);
    assert_int_equal(pwrite(fd, "buffered", 8, 0), 8); /* Stays in the page cache. */
    assert_int_equal(snap_create(&b->d, "live", b->id, snap), reflinks ? OK : PRECONDITION);
    assert_int_equal(close(fd), 0);
    if (!reflinks) {
        assert_non_null(strstr(b->d.why, "reflink"));
        assert_int_equal(driver_unpublish(&b->d, b->id, b->target), OK);
        assert_int_equal(snap_create(&b->d, "live", b->id, snap), OK);
    }
    assert_image_contains(b, "snapshots", snap, "buffered", 0);
    assert_int_equal(snap_delete(&b->d, snap), OK);
}

static void creates_restores_and_deletes_group_snapshots(void **state)
{
    struct fixture *b = *state;
    char other[DRIVER_ID], group[DRIVER_ID], again[DRIVER_ID], clone[DRIVER_ID], list[512];
    char members[2][DRIVER_ID], token[DRIVER_ID] = "";

    assert_int_equal(driver_create(&b->d, "other", SIZE, other), OK);
    write_to_image(b, b->id, "one", 0);
    write_to_image(b, other, "two", 0);
    assert_int_equal(group_create(&b->d, "g", b->id, other, group, members), OK);
    assert_int_equal(group_create(&b->d, "g", other, b->id, again, members), OK);
    assert_string_equal(group, again);
    assert_int_equal(group_create(&b->d, "g", b->id, other, group, members), OK);
    assert_int_equal(group_create(&b->d, "g", b->id, NULL, again, members), EXISTS);
    assert_int_equal(group_create(&b->d, "h", b->id, b->id, again, members), INVALID);
    assert_image_contains(b, "snapshots", members[0], "one", 0);
    assert_image_contains(b, "snapshots", members[1], "two", 0);

    assert_int_equal(group_get(&b->d, group, members[1], members[0]), OK);
    assert_int_equal(group_get(&b->d, group, members[1], NULL), INVALID);
    assert_int_equal(group_get(&b->d, group, members[1], members[1]), INVALID);
    assert_int_equal(snap_delete(&b->d, members[0]), INVALID);
    assert_int_equal(clone_create(&b->d, "c", members[1], 0, 0, clone), OK);
    assert_image_contains(b, "volumes", clone, "two", 0);
    assert_int_equal(driver_delete(&b->d, clone), OK);

    driver_crash(&b->d);
    assert_int_equal(group_delete(&b->d, group, members[0], NULL), INVALID);
    assert_int_equal(group_delete(&b->d, group, members[0], members[1]), OK);
    assert_int_equal(group_delete(&b->d, group, members[0], members[1]), OK);
    assert_int_equal(group_get(&b->d, group, members[0], members[1]), NOT_FOUND);
    assert_int_equal(snap_list(&b->d, 0, "", "", token, list), OK);
    assert_string_equal(list, "");
    assert_int_equal(driver_delete(&b->d, other), OK);
}

/* --- Failures --- */

static void fill_volume(const struct fixture *b, uint64_t bytes)
{
    static char mess[DC_MIB];
    int fd = image_of(b, "volumes", b->id);

    memset(mess, 'm', sizeof mess);
    for (uint64_t off = 0; off < bytes; off += sizeof mess)
        assert_int_equal(pwrite(fd, mess, sizeof mess, (off_t)off), sizeof mess);
    assert_int_equal(fsync(fd), 0);
    assert_int_equal(close(fd), 0);
}

static void refuses_a_snapshot_that_does_not_fit(void **state)
{
    struct fixture *b = *state;
    char snap[DRIVER_ID], one[DRIVER_ID], token[DRIVER_ID] = "", list[512];

    fill_volume(b, 300 * DC_MIB);
    assert_int_equal(snap_create(&b->d, "one", b->id, one), OK);
    assert_int_equal(snap_create(&b->d, "two", b->id, snap), EXHAUSTED);
    assert_non_null(strstr(b->d.why, "bytes are needed"));
    assert_int_equal(snap_list(&b->d, 0, "", "", token, list), OK);
    assert_int_equal(strlen(list), strlen(one) + 1);
    assert_int_equal(snap_delete(&b->d, one), OK);
    assert_int_equal(snap_create(&b->d, "two", b->id, snap), OK);
    assert_int_equal(snap_delete(&b->d, snap), OK);
}

/* If the driver is killed while a file system is frozen, the next driver thaws it. */
static void thaws_a_file_system_after_a_crash(void **state)
{
    const struct use use = {.fs = "xfs"};
    struct fixture *b = *state;
    char mark[256], snap[DRIVER_ID] = "", path[200];
    const struct timespec nap = {.tv_nsec = 1000 * 1000};
    static char mess[DC_MIB];

    assert_int_equal(driver_stage(&b->d, b->id, b->stage, use), OK);
    (void)snprintf(path, sizeof path, "%s/mess", b->stage);
    int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    assert_true(fd >= 0);
    memset(mess, 'm', sizeof mess);
    for (int i = 0; i < 200; i++)
        assert_int_equal(write(fd, mess, sizeof mess), sizeof mess);
    assert_int_equal(fsync(fd), 0);
    assert_int_equal(close(fd), 0);

    (void)snprintf(mark, sizeof mark, "%s/volumes/%s/frozen", b->d.data, b->id);
    pid_t child = fork(); /* Kills the driver as soon as the file system is frozen. */
    assert_true(child >= 0);
    if (child == 0) {
        uint64_t since = dc_clock_ns();

        while (access(mark, F_OK) != 0 && dc_clock_ns() - since < 20 * DC_NS_PER_S)
            (void)nanosleep(&nap, NULL);
        (void)kill(b->d.pid, SIGKILL);
        _exit(0);
    }
    assert_int_not_equal(snap_create(&b->d, "s", b->id, snap), OK);
    driver_wait_killed(&b->d);
    assert_int_equal(access(mark, F_OK), 0);
    driver_start(&b->d);

    assert_int_not_equal(access(mark, F_OK), 0);
    fd = open(b->stage, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    assert_true(fd >= 0);
    assert_int_equal(ioctl(fd, FITHAW, 0), -1);
    assert_int_equal(errno, EINVAL); /* It is not frozen. */
    assert_int_equal(close(fd), 0);
    assert_int_equal(snap_create(&b->d, "s", b->id, snap), OK);
    assert_int_equal(snap_delete(&b->d, snap), OK);
}

#define ON(fs, name)                                         \
    {                                                        \
#name " on " #fs, name, on_##fs, fixture_close, NULL \
    }

int main(void)
{
    const struct CMUnitTest tests[] = {
        ON(xfs, snapshots_and_clones_have_their_sources_data),
        ON(ext4, snapshots_and_clones_have_their_sources_data),
        ON(xfs, refuses_unknown_sources_and_small_limits),
        ON(xfs, lists_snapshots_in_pages),
        ON(xfs, snapshots_ext4_while_it_is_written),
        ON(ext4, snapshots_ext4_while_it_is_written),
        ON(xfs, snapshots_xfs_while_it_is_written),
        ON(ext4, snapshots_xfs_while_it_is_written),
        ON(xfs, snapshots_a_published_block_volume_only_with_reflinks),
        ON(ext4, snapshots_a_published_block_volume_only_with_reflinks),
        ON(xfs, creates_restores_and_deletes_group_snapshots),
        ON(ext4, creates_restores_and_deletes_group_snapshots),
        ON(ext4, refuses_a_snapshot_that_does_not_fit),
        ON(ext4, thaws_a_file_system_after_a_crash),
    };

    driver_require();
    dc_rpc_init();
    int rc = cmocka_run_group_tests(tests, NULL, NULL);
    dc_rpc_exit();
    return rc;
}
