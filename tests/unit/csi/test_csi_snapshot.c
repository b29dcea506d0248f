// SPDX-License-Identifier: Apache-2.0
/* unit/csi/test_csi_snapshot.c - snapshots and groups on disk, and a kill at each step. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/num.h"
#include "lib/test.h"
#include "snap_fixture.h"

/* --- Dying at the nth change to the disk --- */

#define KILLED 9

static long steps_left = -1; /* -1 for never. Atomic, because copies run in threads. */

static void step(void)
{
    if (__atomic_load_n(&steps_left, __ATOMIC_ACQUIRE) >= 0 &&
        __atomic_fetch_sub(&steps_left, 1, __ATOMIC_ACQ_REL) == 0)
        _exit(KILLED);
}

#define WRAP(type, name, params, args) \
    type __real_##name params;         \
    type __wrap_##name params;         \
    type __wrap_##name params          \
    {                                  \
        step();                        \
        return __real_##name args;     \
    }

WRAP(int, mkdirat, (int dir, const char *name, mode_t mode), (dir, name, mode))
WRAP(int, renameat, (int from, const char *old, int to, const char *name),
     (from, old, to, name))
WRAP(int, unlinkat, (int dir, const char *name, int flags), (dir, name, flags))
WRAP(int, ftruncate, (int fd, off_t size), (fd, size))
WRAP(ssize_t, copy_file_range,
     (int in, off_t *at_in, int out, off_t *at_out, size_t len, unsigned flags),
     (in, at_in, out, at_out, len, flags))

/* Skipped to save time. Only the process dies in these tests, not the kernel. */
int __wrap_fsync(int fd);
int __wrap_fsync(int fd)
{
    (void)fd;
    step();
    return 0;
}

static int bench_open(void **state)
{
    static struct snap_bench b;

    b = (struct snap_bench){0};
    fixture_dir(b.dir);
    snap_open(&b);
    *state = &b;
    return 0;
}

static int bench_close(void **state)
{
    struct snap_bench *b = *state;

    snap_close(b);
    fixture_remove(b->dir);
    return 0;
}

struct world {
    char volumes[2][DC_VOLUME_ID];
    char snap[DC_VOLUME_ID], clone[DC_VOLUME_ID];
    struct dc_group group;
};

static int do_take(struct snap_bench *b, struct world *w)
{
    return snap_take(b, "s", w->volumes[0], w->snap);
}

static int do_delete(struct snap_bench *b, struct world *w)
{
    return dc_snapshot_remove(b->store, w->snap, &b->err);
}

static int do_clone(struct snap_bench *b, struct world *w)
{
    return snap_clone(b, "clone", w->volumes[0], 2 * SNAP_SIZE, w->clone);
}

static int do_remove_clone(struct snap_bench *b, struct world *w)
{
    return dc_store_remove(b->store, w->clone, &b->err);
}

static int do_group(struct snap_bench *b, struct world *w)
{
    const char *const ids[] = {w->volumes[0], w->volumes[1]};

    return snap_group(b, "g", ids, 2, &w->group);
}

static int do_remove_group(struct snap_bench *b, struct world *w)
{
    return dc_group_remove(b->store, w->group.id, &b->err);
}

/*
 * Runs the action in a child that dies at the nth change to the disk, or never if that is -1.
 * Returns its exit code. All copies run in such children, so that this process has no threads
 * when it forks. The store must be closed.
 */
static int in_child(struct snap_bench *b, struct world *w,
                    int (*action)(struct snap_bench *b, struct world *w), long nth)
{
    int status;
    pid_t pid = fork();

    assert_true(pid >= 0);
    if (pid == 0) {
        snap_open(b);
        __atomic_store_n(&steps_left, nth, __ATOMIC_RELEASE);
        int rc = action(b, w);
        __atomic_store_n(&steps_left, -1, __ATOMIC_RELEASE);
        snap_close(b);
        _exit(rc == 0 ? 0 : 1);
    }
    assert_int_equal(waitpid(pid, &status, 0), pid);
    assert_true(WIFEXITED(status));
    return WEXITSTATUS(status);
}

/* Checks that the object is either complete or absent. */
static void check(struct snap_bench *b, const struct world *w)
{
    struct dc_err absent = {0};
    struct dc_snapshot s;
    struct dc_volume v;
    struct dc_group g;
    int snapshots = 0, groups = 0, volumes = 2;

    if (dc_snapshot_load(b->store, w->snap, &s, &absent) == 0) {
        snap_assert_image(b, dc_store_snapshots(b->store), w->snap, "zero", SNAP_SIZE);
        snapshots++;
    }
    dc_err_clear(&absent);
    if (dc_store_load(b->store, w->clone, &v, &absent) == 0) {
        snap_assert_image(b, dc_store_volumes(b->store), w->clone, "zero", 2ull * SNAP_SIZE);
        volumes++;
    }
    dc_err_clear(&absent);
    if (dc_group_load(b->store, w->group.id, &g, &absent) == 0) {
        snap_assert_image(b, dc_store_snapshots(b->store), g.members[0], "zero", SNAP_SIZE);
        snap_assert_image(b, dc_store_snapshots(b->store), g.members[1], "one", SNAP_SIZE);
        snapshots += 2;
        groups++;
    }
    /* No ID.new, ID.del or member without a group remains. */
    assert_int_equal(snap_entries(b, "snapshots"), snapshots);
    assert_int_equal(snap_entries(b, "volumes"), volumes);
    assert_int_equal(snap_entries(b, "groups"), groups);
}

static void look(struct snap_bench *b, const struct world *w)
{
    snap_open(b); /* opening removes the leftovers */
    check(b, w);
    snap_close(b);
}

/* Kills `action` at each of its steps. `undo` restores the state in which it can run again. */
static void kill_each_step(struct snap_bench *b, struct world *w,
                           int (*action)(struct snap_bench *b, struct world *w),
                           int (*undo)(struct snap_bench *b, struct world *w), long least)
{
    int code = KILLED;
    long nth = 0;

    for (; code == KILLED; nth++) {
        code = in_child(b, w, action, nth);
        assert_true(code == KILLED || code == 0);
        look(b, w);
        assert_int_equal(in_child(b, w, action, -1), 0); /* after a crash, or a repetition */
        look(b, w);
        assert_int_equal(in_child(b, w, undo, -1), 0);
        look(b, w);
    }
    assert_true(nth > least); /* the kills did take effect */
}

/* This test comes first, because it forks and the others start threads. */
TEST_WITH(kill_at_any_step_leaves_all_or_nothing, bench_open, bench_close)
{
    struct snap_bench *b = *state;
    struct world w;

    snap_volume(b, "v0", "zero", w.volumes[0]);
    snap_volume(b, "v1", "one", w.volumes[1]);
    assert_int_equal(dc_snapshot_id("s", w.snap, &b->err), 0);
    assert_int_equal(dc_volume_id("clone", w.clone, &b->err), 0);
    assert_int_equal(dc_group_id("g", w.group.id, &b->err), 0);
    snap_close(b);

    kill_each_step(b, &w, do_take, do_delete, 6);
    assert_int_equal(in_child(b, &w, do_take, -1), 0);
    kill_each_step(b, &w, do_delete, do_take, 3);
    kill_each_step(b, &w, do_clone, do_remove_clone, 6);
    kill_each_step(b, &w, do_group, do_remove_group, 12);
    assert_int_equal(in_child(b, &w, do_group, -1), 0);
    kill_each_step(b, &w, do_remove_group, do_group, 8);
    snap_open(b);
}

TEST_WITH(snapshot_outlives_its_volume, bench_open, bench_close)
{
    struct snap_bench *b = *state;
    char volume[DC_VOLUME_ID], snap[DC_VOLUME_ID];
    struct dc_snapshot s;

    snap_volume(b, "v", "content", volume);
    assert_int_equal(snap_take(b, "s", volume, snap), 0);
    assert_int_equal(dc_store_remove(b->store, volume, &b->err), 0);
    assert_int_equal(dc_snapshot_load(b->store, snap, &s, &b->err), 0);
    assert_string_equal(s.volume, volume);
    assert_string_equal(s.fs, "xfs");
    assert_true(s.taken_ns > 0);
    snap_assert_image(b, dc_store_snapshots(b->store), snap, "content", SNAP_SIZE);

    assert_int_equal(dc_snapshot_remove(b->store, snap, &b->err), 0);
    assert_int_equal(dc_snapshot_remove(b->store, snap, &b->err), 0);
    assert_int_equal(dc_snapshot_remove(b->store, "../volumes", &b->err), 0);
    assert_int_equal(dc_snapshot_load(b->store, snap, &s, &b->err), -1);
    assert_int_equal(b->err.kind, DC_NOT_FOUND);
    assert_int_equal(snap_entries(b, "snapshots"), 0);
}

TEST_WITH(volumes_and_snapshots_are_cloned, bench_open, bench_close)
{
    struct snap_bench *b = *state;
    char volume[DC_VOLUME_ID], snap[DC_VOLUME_ID], one[DC_VOLUME_ID], two[DC_VOLUME_ID];
    struct dc_volume v;

    snap_volume(b, "v", "content", volume);
    assert_int_equal(snap_take(b, "s", volume, snap), 0);
    assert_int_equal(snap_clone(b, "one", volume, SNAP_SIZE, one), 0);
    assert_int_equal(snap_clone(b, "two", snap, 3ull * SNAP_SIZE + 512, two), 0);
    snap_assert_image(b, dc_store_volumes(b->store), one, "content", SNAP_SIZE);
    snap_assert_image(b, dc_store_volumes(b->store), two, "content", 3ull * SNAP_SIZE + 512);
    assert_int_equal(dc_store_load(b->store, two, &v, &b->err), 0);
    assert_string_equal(v.source, snap);
    assert_string_equal(v.fs, "xfs");
}

TEST_WITH(group_snapshot_is_created_and_removed, bench_open, bench_close)
{
    struct snap_bench *b = *state;
    char volumes[2][DC_VOLUME_ID];
    struct dc_group g, got;
    struct dc_snapshot s;

    snap_volume(b, "v0", "zero", volumes[0]);
    snap_volume(b, "v1", "one", volumes[1]);
    const char *const ids[] = {volumes[0], volumes[1]};
    assert_int_equal(snap_group(b, "g", ids, 2, &g), 0);
    assert_int_equal(dc_group_load(b->store, g.id, &got, &b->err), 0);
    assert_int_equal(got.n, 2);
    snap_assert_image(b, dc_store_snapshots(b->store), got.members[1], "one", SNAP_SIZE);

    assert_int_equal(dc_snapshot_load(b->store, got.members[0], &s, &b->err), 0);
    assert_string_equal(s.group, g.id);
    assert_int_equal(dc_snapshot_remove(b->store, s.id, &b->err), -1);
    assert_int_equal(b->err.kind, DC_BAD_INPUT);
    dc_err_clear(&b->err);

    assert_int_equal(dc_group_remove(b->store, g.id, &b->err), 0);
    assert_int_equal(dc_group_remove(b->store, g.id, &b->err), 0);
    assert_int_equal(dc_group_remove(b->store, "..", &b->err), 0);
    assert_int_equal(snap_entries(b, "snapshots"), 0);
    assert_int_equal(snap_entries(b, "groups"), 0);
}

/* The member is not listed, blocks nothing, and is removed at the next start. */
TEST_WITH(member_without_its_group_is_hidden_and_removed, bench_open, bench_close)
{
    struct snap_bench *b = *state;
    char volume[DC_VOLUME_ID];
    struct dc_snapshot s;
    struct dc_group g;

    snap_volume(b, "v", "content", volume);
    const char *const ids[] = {volume};
    for (int round = 0; round < 2; round++) {
        assert_int_equal(snap_group(b, "g", ids, 1, &g), 0);
        assert_int_equal(dc_object_dir_remove(dc_store_groups(b->store), g.id, &b->err), 0);
        dc_err_clear(&b->err);
        assert_int_equal(dc_snapshot_load(b->store, g.members[0], &s, &b->err), -1);
        assert_int_equal(b->err.kind, DC_NOT_FOUND);
        assert_true(snap_there(b, "snapshots", g.members[0], ""));
    }
    snap_close(b);
    snap_open(b);
    assert_int_equal(snap_entries(b, "snapshots"), 0);
}

TEST_WITH(damaged_snapshot_is_reported_and_can_be_removed, bench_open, bench_close)
{
    struct snap_bench *b = *state;
    char volume[DC_VOLUME_ID], snap[DC_VOLUME_ID], path[256];
    struct dc_snapshot s;

    snap_volume(b, "v", "content", volume);
    assert_int_equal(snap_take(b, "s", volume, snap), 0);
    (void)snprintf(path, sizeof path, "%s/snapshots/%s/meta.json", b->dir, snap);
    assert_int_equal(truncate(path, 5), 0);
    assert_int_equal(dc_snapshot_load(b->store, snap, &s, &b->err), -1);
    assert_int_equal(b->err.kind, DC_CORRUPT);
    dc_err_clear(&b->err);
    assert_int_equal(dc_snapshot_remove(b->store, snap, &b->err), 0);
    assert_int_equal(snap_entries(b, "snapshots"), 0);
}

TEST_WITH(lost_directory_is_reported_as_unavailable, bench_open, bench_close)
{
    struct snap_bench *b = *state;
    char volume[DC_VOLUME_ID], snap[DC_VOLUME_ID], here[128], away[128];
    struct dc_ids ids;

    snap_volume(b, "v", "content", volume);
    assert_int_equal(snap_take(b, "s", volume, snap), 0);
    (void)snprintf(here, sizeof here, "%s/snapshots", b->dir);
    (void)snprintf(away, sizeof away, "%s/away", b->dir);
    assert_int_equal(rename(here, away), 0);
    assert_int_equal(dc_snapshot_remove(b->store, snap, &b->err), -1);
    assert_int_equal(b->err.kind, DC_UNAVAILABLE);
    dc_err_clear(&b->err);
    assert_int_equal(dc_snapshot_list(b->store, &ids, &b->err), -1);
    assert_int_equal(b->err.kind, DC_UNAVAILABLE);
    assert_int_equal(snap_take(b, "other", volume, snap), -1);
    assert_int_equal(b->err.kind, DC_UNAVAILABLE);
    assert_int_equal(rename(away, here), 0);
}

/* --- Killed at each step --- */
