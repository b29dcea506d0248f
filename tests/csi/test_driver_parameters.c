// SPDX-License-Identifier: Apache-2.0
/*
 * csi/test_driver_parameters.c - StorageClass parameters that simulate other drivers' limits.
 */
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "base/num.h"
#include "lib/test.h"
#include "snap_calls.h"

/* google.golang.org/grpc/codes */
enum { OK = 0, INVALID = 3, UNIMPLEMENTED = 12, INTERNAL = 13 };

static void use_class(struct driver *d, const char *key, const char *value)
{
    d->parameter = (struct dc_kv){key, value};
}

TEST(refuse_unknown_parameters)
{
    static const struct dc_kv wrong[] = {{"size", "1Gi"},         {"sizeStep", "1G"},
                                         {"sizeStep", "0"},       {"restoreSize", "no"},
                                         {"snapshots", "False"},  {"readOnlyMount", ""},
                                         {"restores", "tar"},     {"attachMs", "3s"},
                                         {"restoreMs", "600001"}, {"changedBlocks", "true"}};
    struct driver *d = *state;
    char id[DRIVER_ID];

    for (size_t i = 0; i < DC_LEN(wrong); i++) {
        d->parameter = wrong[i];
        assert_int_equal(driver_create(d, "wrong", DC_MIB, id), INVALID);
    }
}

TEST(round_sizes)
{
    struct driver *d = *state;
    char id[DRIVER_ID];
    uint64_t bytes;

    use_class(d, "sizeStep", "1Gi");
    assert_int_equal(driver_create(d, "rounded", DC_MIB, id), OK);
    assert_int_equal(driver_expand(d, id, DC_MIB, 0, &bytes), OK);
    assert_int_equal(bytes, DC_GIB);
    assert_int_equal(driver_expand(d, id, DC_GIB + 1, 0, &bytes), OK);
    assert_int_equal(bytes, 2 * DC_GIB);
    assert_int_equal(driver_delete(d, id), OK);
}

TEST(refuse_restores)
{
    struct driver *d = *state;
    char plain[DRIVER_ID], pooled[DRIVER_ID], snapshot[DRIVER_ID], made[DRIVER_ID];

    use_class(d, "restoreSize", "exact");
    assert_int_equal(driver_create(d, "plain", DC_MIB, plain), OK);
    assert_int_equal(clone_create(d, "made", plain, 2 * DC_MIB, 0, made), INVALID);
    assert_int_equal(clone_create(d, "made", plain, DC_MIB, 0, made), OK);
    assert_int_equal(driver_delete(d, made), OK);

    use_class(d, "pool", "one");
    assert_int_equal(clone_create(d, "made", plain, DC_MIB, 0, made), INVALID);
    assert_int_equal(driver_create(d, "pooled", DC_MIB, pooled), OK);
    assert_int_equal(snap_create(d, "snapshot", pooled, snapshot), OK);
    assert_int_equal(driver_delete(d, pooled), OK);
    assert_int_equal(clone_create(d, "made", snapshot, 2 * DC_MIB, 0, made), OK);
    assert_int_equal(driver_delete(d, made), OK);
    use_class(d, "pool", "two");
    assert_int_equal(clone_create(d, "made", snapshot, DC_MIB, 0, made), INVALID);
    assert_int_equal(snap_delete(d, snapshot), OK);
    assert_int_equal(driver_delete(d, plain), OK);
}

TEST(refuse_snapshots)
{
    struct driver *d = *state;
    char id[DRIVER_ID], snapshot[DRIVER_ID];

    use_class(d, "snapshots", "false");
    assert_int_equal(driver_create(d, "thick", DC_MIB, id), OK);
    assert_int_equal(snap_create(d, "snapshot", id, snapshot), UNIMPLEMENTED);
    assert_int_equal(driver_delete(d, id), OK);
}

TEST(refuse_ready_snapshots)
{
    struct driver *d = *state;
    char id[DRIVER_ID], snapshot[DRIVER_ID], made[DRIVER_ID];

    use_class(d, "restores", "refused");
    assert_int_equal(driver_create(d, "thick", DC_MIB, id), OK);
    assert_int_equal(snap_create(d, "snapshot", id, snapshot), OK);
    assert_int_equal(clone_create(d, "made", snapshot, DC_MIB, 0, made), UNIMPLEMENTED);
    assert_int_equal(snap_delete(d, snapshot), OK);
    assert_int_equal(driver_delete(d, id), OK);
}

TEST(report_used_size)
{
    struct driver *d = *state;
    char id[DRIVER_ID], snapshot[DRIVER_ID];
    const Csi__V1__ListSnapshotsRequest request = CSI__V1__LIST_SNAPSHOTS_REQUEST__INIT;
    ProtobufCMessage *reply;

    use_class(d, "snapshotSize", "used");
    assert_int_equal(driver_create(d, "sparse", DC_GIB, id), OK);
    assert_int_equal(snap_create(d, "snapshot", id, snapshot), OK);
    assert_int_equal(driver_call(d, &csi__v1__controller__descriptor, "ListSnapshots",
                                 &request.base, &reply),
                     OK);
    assert_in_range(((Csi__V1__ListSnapshotsResponse *)reply)->entries[0]->snapshot->size_bytes,
                    1, DC_MIB);
    protobuf_c_message_free_unpacked(reply, NULL);
    assert_int_equal(snap_delete(d, snapshot), OK);
    assert_int_equal(driver_delete(d, id), OK);
}

static void mount_volume(struct driver *d, const char *id, const char *flag)
{
    const struct use use = {.flag = flag};

    assert_int_equal(mkdir(driver_path(d, "stage"), 0700), 0);
    assert_int_equal(driver_stage(d, id, driver_path(d, "stage"), use), OK);
    assert_int_equal(driver_publish(d, id, driver_path(d, "stage"), driver_path(d, "v"), use),
                     OK);
}

static void unmount_volume(struct driver *d, const char *id)
{
    assert_int_equal(driver_unpublish(d, id, driver_path(d, "v")), OK);
    assert_int_equal(driver_unstage(d, id, driver_path(d, "stage")), OK);
    assert_int_equal(rmdir(driver_path(d, "stage")), 0);
}

static void create_files(struct driver *d, char id[DRIVER_ID], char snapshot[DRIVER_ID])
{
    assert_int_equal(driver_create(d, "files", 16 * DC_MIB, id), OK);
    mount_volume(d, id, NULL);
    assert_int_equal(mkdir(driver_path(d, "v/db"), 0700), 0);
    const int fd = open(driver_path(d, "v/db/file"), O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    assert_int_equal(write(fd, "rows", 4), 4);
    assert_int_equal(fchown(fd, 999, 999), 0);
    assert_int_equal(fsetxattr(fd, "user.a", "1", 1, 0), 0);
    assert_int_equal(close(fd), 0);
    assert_int_equal(link(driver_path(d, "v/db/file"), driver_path(d, "v/db/link")), 0);
    unmount_volume(d, id);
    assert_int_equal(snap_create(d, "snapshot", id, snapshot), OK);
}

TEST(lose_metadata)
{
    static const struct {
        const char *restores;
        bool clone, read_only, keeps_owners, keeps_links;
    } rows[] = {
        {"lossy", .keeps_owners = true},
        {"lossy", .clone = true, .keeps_owners = true},
        {"lossy", .read_only = true, .keeps_owners = true, .keeps_links = true},
        {"archive", .read_only = false},
        {"archive", .read_only = true},
        {"archive", .clone = true, .keeps_owners = true, .keeps_links = true},
    };
    struct driver *d = *state;
    char id[DRIVER_ID], snapshot[DRIVER_ID], made[DRIVER_ID];
    struct stat directory, file;

    use_class(d, "restores", "archive");
    create_files(d, id, snapshot);
    for (size_t i = 0; i < DC_LEN(rows); i++) {
        use_class(d, "restores", rows[i].restores);
        d->copies_read_only = rows[i].read_only;
        assert_int_equal(clone_create(d, "made", rows[i].clone ? id : snapshot, 0, 0, made),
                         OK);
        mount_volume(d, made, "ro");
        assert_int_equal(stat(driver_path(d, "v/db"), &directory), 0);
        assert_int_equal(stat(driver_path(d, "v/db/file"), &file), 0);
        const bool has_attribute = getxattr(driver_path(d, "v/db/file"), "user.a", NULL, 0) > 0;
        unmount_volume(d, made);
        assert_int_equal(file.st_size, 4);
        assert_int_equal(file.st_uid, rows[i].keeps_owners ? 999 : 0);
        assert_int_equal(directory.st_mode & 0777, rows[i].keeps_owners ? 0700 : 0755);
        assert_int_equal(file.st_nlink, rows[i].keeps_links ? 2 : 1);
        assert_int_equal(has_attribute, rows[i].keeps_links);
        assert_int_equal(driver_delete(d, made), OK);
    }
    assert_int_equal(snap_delete(d, snapshot), OK);
    assert_int_equal(driver_delete(d, id), OK);
}

static bool contains_path(struct driver *d, const char *id, const char *path)
{
    mount_volume(d, id, NULL);
    const bool exists = access(driver_path(d, path), F_OK) == 0;

    unmount_volume(d, id);
    return exists;
}

TEST(break_views_with_their_volume)
{
    struct driver *d = *state;
    char id[DRIVER_ID], snapshot[DRIVER_ID], view[DRIVER_ID], made[DRIVER_ID];

    use_class(d, "readOnlyRestores", "view");
    create_files(d, id, snapshot);
    d->copies_read_only = true;
    assert_int_equal(clone_create(d, "view", snapshot, 0, 0, view), OK);
    d->copies_read_only = false;
    assert_true(contains_path(d, view, "v/db"));
    assert_int_equal(snap_create(d, "of-view", view, made), INVALID);
    assert_int_equal(driver_delete(d, id), OK);
    assert_false(contains_path(d, view, "v/db"));
    assert_true(contains_path(d, view, "v/volumes"));
    assert_int_equal(clone_create(d, "writable", snapshot, 0, 0, made), OK);
    assert_true(contains_path(d, made, "v/db"));
    assert_int_equal(driver_delete(d, made), OK);
    assert_int_equal(driver_delete(d, view), OK);
    assert_int_equal(snap_delete(d, snapshot), OK);
}

static void note_status(void *arg, const char *method, int status, uint64_t ns)
{
    (void)method;
    (void)ns;
    *(unsigned *)arg += status == INTERNAL;
}

TEST(mount_at_second_try)
{
    struct driver *d = *state;
    char id[DRIVER_ID];
    const struct dc_csi_volume volume = {
        .driver = "csi.decant.dev", .volume_id = id, .pv_name = "pv", .read_only = true};
    struct dc_csi_attach_state attach_state = {0};
    struct dc_csi_paths paths;
    struct dc_csi_node *node;
    struct dc_err err = {0};
    struct statvfs mounted;
    unsigned failures = 0;
    int fd;

    use_class(d, "readOnlyMount", "second-try");
    assert_int_equal(driver_create(d, "files", 16 * DC_MIB, id), OK);
    assert_int_equal(dc_csi_node_open(d->kubelet, volume.driver, &node, &err), 0);
    dc_csi_node_watch(node, &(struct dc_csi_watch){.called = note_status, .arg = &failures});
    assert_int_equal(dc_csi_paths(d->kubelet, &volume, "fill", &paths, &err), 0);
    if (dc_csi_attach(node, &volume, &paths, &attach_state, &fd, &err) != 0)
        fail_msg("%s", err.msg);
    assert_int_equal(failures, 1);
    assert_int_equal(statvfs(paths.target, &mounted), 0);
    assert_true(mounted.f_flag & ST_RDONLY);
    assert_int_equal(dc_csi_detach(node, id, &paths, &attach_state, &err), 0);
    dc_csi_node_free(node);
    assert_int_equal(driver_delete(d, id), OK);
}

static int open_driver(void **state)
{
    static struct driver d;

    driver_open(&d, "node-a");
    *state = &d;
    return 0;
}

static int close_driver(void **state)
{
    driver_close(*state);
    return 0;
}

int main(void)
{
    driver_require();
    dc_rpc_init();
    int rc = t_run_tests(open_driver, close_driver);
    dc_rpc_exit();
    return rc;
}
