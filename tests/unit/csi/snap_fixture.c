// SPDX-License-Identifier: Apache-2.0
/* unit/csi/snap_fixture.c - a store with volumes, and the operations of the CSI services. */
#include "snap_fixture.h"

#include <dirent.h>
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

void snap_open(struct snap_bench *b)
{
    dc_err_clear(&b->err);
    assert_int_equal(dc_store_open(b->dir, &b->store, &b->err), 0);
    dc_volume_locks_init(&b->locks);
    dc_copy_jobs_init(&b->copies);
    b->gone = false;
}

void snap_close(struct snap_bench *b)
{
    if (!b->store) /* a failed test's teardown */
        return;
    dc_copy_jobs_done(&b->copies);
    assert_null(b->locks.entries);
    dc_volume_locks_done(&b->locks);
    dc_store_close(b->store);
    b->store = NULL;
}

void snap_volume(struct snap_bench *b, const char *name, const char *text,
                 char ret[DC_VOLUME_ID])
{
    struct dc_volume v = {.size = SNAP_SIZE, .capacity = SNAP_SIZE, .fs = "xfs"};
    int fd;

    (void)snprintf(v.name, sizeof v.name, "%s", name);
    assert_int_equal(dc_volume_id(name, v.id, &b->err), 0);
    assert_int_equal(dc_store_create(b->store, &v, &b->err), 0);
    assert_int_equal(dc_store_open_image(b->store, v.id, &fd, &b->err), 0);
    assert_int_equal(pwrite(fd, text, strlen(text), 0), strlen(text));
    assert_int_equal(close(fd), 0);
    memcpy(ret, v.id, sizeof v.id);
}

void snap_assert_image(struct snap_bench *b, const struct dc_object_dir *objects,
                       const char *id, const char *text, uint64_t size)
{
    char got[64] = "";
    struct stat st;
    int fd;

    assert_int_equal(dc_object_dir_open_image(objects, id, O_RDONLY, &fd, &b->err), 0);
    assert_int_equal(fstat(fd, &st), 0);
    assert_int_equal(st.st_size, size);
    assert_true(pread(fd, got, sizeof got - 1, 0) > 0);
    assert_string_equal(got, text);
    assert_int_equal(close(fd), 0);
}

static bool is_gone(const void *arg)
{
    const struct snap_bench *b = arg;

    return __atomic_load_n(&b->gone, __ATOMIC_ACQUIRE);
}

static int run(struct snap_bench *b, const char *id, const char *args,
               const struct dc_copy_item *items, size_t n, struct dc_copy_source_info *was,
               int64_t *ret_taken_ns)
{
    const struct dc_copy_caller caller = {is_gone, b};
    const struct dc_copy_plan plan = {
        .store = b->store, .locks = &b->locks, .id = id, .args = args, .items = items, .n = n};

    dc_err_clear(&b->err);
    return dc_copy_jobs_run(&b->copies, &plan, &caller, was, ret_taken_ns, &b->err);
}

int snap_take(struct snap_bench *b, const char *name, const char *volume,
              char ret[DC_VOLUME_ID])
{
    struct dc_copy_item item = {.objects = dc_store_snapshots(b->store), .size = SNAP_SIZE};
    struct dc_err absent = {0};
    struct dc_snapshot s = {0};
    struct dc_copy_source_info was;

    assert_int_equal(dc_snapshot_id(name, s.id, &b->err), 0);
    memcpy(ret, s.id, sizeof s.id);
    if (dc_snapshot_load(b->store, ret, &s, &absent) == 0)
        return 0;
    (void)snprintf(s.name, sizeof s.name, "%s", name);
    (void)snprintf(s.volume, sizeof s.volume, "%s", volume);
    memcpy(item.id, s.id, sizeof item.id);
    memcpy(item.source, s.volume, sizeof item.source);
    if (run(b, s.id, volume, &item, 1, &was, &s.taken_ns) != 0)
        return -1;
    s.size = was.size;
    s.capacity = was.capacity;
    memcpy(s.fs, was.fs, sizeof s.fs);
    return dc_snapshot_commit(b->store, &s, &b->err);
}

int snap_clone(struct snap_bench *b, const char *name, const char *source, uint64_t size,
               char ret[DC_VOLUME_ID])
{
    struct dc_copy_item item = {.objects = dc_store_volumes(b->store), .size = size};
    struct dc_volume v = {.size = size, .capacity = size};
    struct dc_err absent = {0};
    struct dc_copy_source_info was;
    int64_t taken_ns;

    assert_int_equal(dc_volume_id(name, v.id, &b->err), 0);
    memcpy(ret, v.id, sizeof v.id);
    if (dc_store_load(b->store, ret, &v, &absent) == 0)
        return 0;
    (void)snprintf(v.name, sizeof v.name, "%s", name);
    (void)snprintf(v.source, sizeof v.source, "%s", source);
    memcpy(item.id, v.id, sizeof item.id);
    memcpy(item.source, v.source, sizeof item.source);
    if (run(b, v.id, source, &item, 1, &was, &taken_ns) != 0)
        return -1;
    memcpy(v.fs, was.fs, sizeof v.fs);
    return dc_store_commit(b->store, &v, &b->err);
}

int snap_group(struct snap_bench *b, const char *name, const char *const *volumes, size_t n,
               struct dc_group *ret)
{
    struct dc_copy_item items[4] = {0};
    struct dc_snapshot members[4] = {0};
    struct dc_copy_source_info was[4];
    struct dc_err absent = {0};

    *ret = (struct dc_group){.n = n};
    assert_true(n <= 4);
    assert_int_equal(dc_group_id(name, ret->id, &b->err), 0);
    (void)snprintf(ret->name, sizeof ret->name, "%s", name);
    for (size_t i = 0; i < n; i++) {
        (void)snprintf(ret->volumes[i], DC_VOLUME_ID, "%s", volumes[i]);
        assert_int_equal(dc_member_id(ret->id, volumes[i], ret->members[i], &b->err), 0);
        items[i].objects = dc_store_snapshots(b->store);
        items[i].size = SNAP_SIZE;
        memcpy(items[i].id, ret->members[i], DC_VOLUME_ID);
        memcpy(items[i].source, ret->volumes[i], DC_VOLUME_ID);
    }
    struct dc_group old;
    if (dc_group_load(b->store, ret->id, &old, &absent) == 0)
        return 0;
    if (run(b, ret->id, "group", items, n, was, &ret->taken_ns) != 0)
        return -1;
    for (size_t i = 0; i < n; i++) {
        members[i] = (struct dc_snapshot){
            .size = was[i].size, .capacity = was[i].capacity, .taken_ns = ret->taken_ns};
        memcpy(members[i].id, ret->members[i], DC_VOLUME_ID);
        memcpy(members[i].volume, ret->volumes[i], DC_VOLUME_ID);
        memcpy(members[i].group, ret->id, DC_VOLUME_ID);
    }
    return dc_group_commit(b->store, ret, members, &b->err);
}

int snap_entries(const struct snap_bench *b, const char *objects)
{
    char path[128];
    int n = 0;

    (void)snprintf(path, sizeof path, "%s/%s", b->dir, objects);
    DIR *dir = opendir(path);
    assert_non_null(dir);
    for (const struct dirent *e = readdir(dir); e; e = readdir(dir))
        n += strcmp(e->d_name, ".") != 0 && strcmp(e->d_name, "..") != 0;
    (void)closedir(dir);
    return n;
}

bool snap_there(const struct snap_bench *b, const char *objects, const char *name,
                const char *tail)
{
    char path[256];
    struct stat st;

    (void)snprintf(path, sizeof path, "%s/%s/%s%s", b->dir, objects, name, tail);
    return lstat(path, &st) == 0;
}
