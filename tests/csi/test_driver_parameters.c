// SPDX-License-Identifier: Apache-2.0
/* csi/test_driver_parameters.c - the limits that the parameters of a storage class give, and our client where a read-only mount fails once. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/statvfs.h>

#include <cmocka.h>

#include "base/num.h"
#include "snap_calls.h"

/* google.golang.org/grpc/codes */
enum { OK = 0, INVALID = 3, UNIMPLEMENTED = 12, INTERNAL = 13 };

static void use_class(struct driver *d, const char *key, const char *value)
{
    d->parameter = (struct dc_kv){key, value};
}

static void refuse_unknown(void **state)
{
    static const struct dc_kv wrong[] = {{"size", "1Gi"},        {"sizeStep", "1G"},
                                         {"sizeStep", "0"},      {"restoreSize", "no"},
                                         {"snapshots", "False"}, {"readOnlyMount", ""},
                                         {"attachMs", "3s"},     {"restoreMs", "600001"}};
    struct driver *d = *state;
    char id[DRIVER_ID];

    for (size_t i = 0; i < DC_LEN(wrong); i++) {
        d->parameter = wrong[i];
        assert_int_equal(driver_create(d, "wrong", DC_MIB, id), INVALID);
    }
}

static void round_sizes(void **state)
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

static void refuse_restores(void **state)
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

static void refuse_snapshots(void **state)
{
    struct driver *d = *state;
    char id[DRIVER_ID], snapshot[DRIVER_ID];

    use_class(d, "snapshots", "false");
    assert_int_equal(driver_create(d, "thick", DC_MIB, id), OK);
    assert_int_equal(snap_create(d, "snapshot", id, snapshot), UNIMPLEMENTED);
    assert_int_equal(driver_delete(d, id), OK);
}

static void note_status(void *arg, const char *method, int status, uint64_t ns)
{
    (void)method;
    (void)ns;
    *(unsigned *)arg += status == INTERNAL;
}

static void mount_at_second_try(void **state)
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
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(refuse_unknown), cmocka_unit_test(round_sizes),
        cmocka_unit_test(refuse_restores), cmocka_unit_test(refuse_snapshots),
        cmocka_unit_test(mount_at_second_try)};

    driver_require();
    dc_rpc_init();
    int rc = cmocka_run_group_tests(tests, open_driver, close_driver);
    dc_rpc_exit();
    return rc;
}
