// SPDX-License-Identifier: Apache-2.0
/* unit/attach/test_attach.c - the CSI client, tested against a scripted plugin. */
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "attach/attach.h"
#include "attach_bench.h"
#include "base/num.h"
#include "lib/dir_fixture.h"
#include "lib/test.h"
#include "proto/csi.pb-c.h"

static const struct dc_kv pod[] = {{"csi.storage.k8s.io/pod.name", "agent-1"}, {"pool", "own"}};

TEST(attach_and_detach_make_the_csi_calls_in_order)
{
    struct bench b = {.plugin.stages = true};

    bench_open(&b);
    assert_int_equal(bench_attach(&b, &bench_volume), 0);
    assert_string_equal(b.plugin.calls, "sp");
    assert_string_equal(b.plugin.staging, b.paths.staging);
    assert_string_equal(b.plugin.publish_staging, b.paths.staging);
    assert_string_equal(b.plugin.target, b.paths.target);
    assert_string_equal(b.plugin.secret, "hush");
    assert_string_equal(b.plugin.context, "/dev/x");
    assert_string_equal(b.plugin.volume_context, "fast");
    assert_string_equal(b.plugin.publish_secret, "psst");
    assert_string_equal(b.plugin.publish_context, "/dev/x");
    assert_string_equal(b.plugin.publish_volume_context, "fast");
    assert_string_equal(b.plugin.fs, "xfs");
    assert_int_equal(b.plugin.n_flags, 1); /* "ro" is dropped, because a fill has to write */
    assert_string_equal(b.plugin.flag, "noatime");
    assert_int_equal(b.plugin.n_context, 1);
    assert_string_equal(b.plugin.pod, "");
    assert_int_equal(b.fd, -1);
    assert_string_equal(b.steps, "opened staging publishing published ");
    assert_int_equal(b.plugin.mode,
                     CSI__V1__VOLUME_CAPABILITY__ACCESS_MODE__MODE__SINGLE_NODE_WRITER);

    assert_int_equal(bench_detach(&b), 0);
    assert_string_equal(b.plugin.calls, "sput");
    assert_string_equal(b.steps, "opened staging publishing published unpublishing unstaging ");
    bench_assert_clean(&b);
    assert_int_equal(bench_detach(&b), 0); /* nothing is left to do */
    assert_string_equal(b.plugin.calls, "sput");
    bench_close(&b);
}

TEST(pod_info_is_sent_only_with_publish)
{
    struct bench b = {.plugin.stages = true};
    struct dc_csi_volume v = bench_volume;

    bench_open(&b);
    v.pod_info = (struct dc_kvs){pod, DC_LEN(pod)};
    assert_int_equal(bench_attach(&b, &v), 0);
    assert_string_equal(b.plugin.pod, "agent-1");
    assert_string_equal(b.plugin.volume_context, "fast");        /* from the stage request */
    assert_string_equal(b.plugin.publish_volume_context, "own"); /* overrides    */
    assert_int_equal(bench_detach(&b), 0);
    bench_close(&b);
}

TEST(node_info_is_validated)
{
    char longest[DC_CSI_NODE_ID_MAX + 2];
    const struct {
        const char *name;
        const char *id;
        int64_t max;
        bool ok;
        const char *want;
        int64_t want_max;
    } cases[] = {
        {"a volume limit", "node-a", 16, true, "node-a", 16},
        {"no volume limit", "node-a", 0, true, "node-a", 0},
        {"a negative volume limit", "node-a", -1, true, "node-a", 0},
        {"the driver does not implement the call", NULL, 16, true, "", 0},
        {"an empty node ID", "", 16, false, NULL, 0},
        {"a node ID that is too long", longest, 16, false, NULL, 0},
    };

    memset(longest, 'n', sizeof longest);
    longest[sizeof longest - 1] = '\0';
    for (size_t i = 0; i < DC_LEN(cases); i++) {
        struct bench b = {.plugin = {.node_id = cases[i].id, .volumes_max = cases[i].max}};
        struct dc_csi_info info;

        print_message("%s\n", cases[i].name);
        bench_open(&b);
        assert_int_equal(dc_csi_node_info(b.node, &info, &b.err) == 0, cases[i].ok);
        if (cases[i].ok) {
            assert_string_equal(info.node_id, cases[i].want);
            assert_int_equal(info.volumes_max, cases[i].want_max);
        } else {
            assert_int_equal(b.err.kind, DC_UNAVAILABLE);
        }
        bench_close(&b);
    }
}

/* Otherwise the plain directory would be populated, and the volume would stay empty. */
TEST(target_without_a_mount_is_refused)
{
    struct bench b = {.plugin = {.stages = true, .unmounted = true}};

    bench_open(&b);
    assert_int_equal(bench_attach(&b, &bench_volume), -1);
    assert_int_equal(b.err.kind, DC_DEVICE);
    assert_non_null(strstr(b.err.msg, "not a mount point"));
    assert_string_equal(b.plugin.calls, "sput");
    bench_assert_clean(&b);
    bench_close(&b);
}

/* A driver that supports the newer access modes is asked for the exact one. */
TEST(newer_access_modes_are_used_if_supported)
{
    struct bench b = {.plugin = {.stages = true, .multi = true}};

    bench_open(&b);
    assert_int_equal(bench_attach(&b, &bench_volume), 0);
    assert_int_equal(b.plugin.mode,
                     CSI__V1__VOLUME_CAPABILITY__ACCESS_MODE__MODE__SINGLE_NODE_SINGLE_WRITER);
    assert_int_equal(bench_detach(&b), 0);
    bench_close(&b);
}

TEST(driver_socket_comes_from_its_registrar)
{
    static const struct {
        const char *type, *name, *path; /* `path` is relative to kubelet's directory */
        bool scheme, found;
    } cases[] = {
        {"CSIPlugin", "fake.test", "/plugins/fake.test/csi.sock", false, true},
        {"CSIPlugin", "fake.test", "/plugins/fake.test/csi.sock", true, true},
        {"CSIPlugin", "fake.test", "/nowhere.sock", true, false},
        {"CSIPlugin", "other.test", "/nowhere.sock", true, true}, /* not about this driver */
        {"DRAPlugin", "fake.test", "/nowhere.sock", true, true},
    };
    struct fake_plugin plugin = {.name = "fake.test"};
    char dir[FIXTURE_DIR];

    fixture_dir(dir);
    fake_start(&plugin, dir);
    for (size_t i = 0; i < DC_LEN(cases); i++) {
        char endpoint[256];
        struct fake_registrar r = {cases[i].type, cases[i].name, endpoint, {0}, NULL};
        struct dc_csi_node *node = NULL;
        struct dc_err err = {0};

        (void)snprintf(endpoint, sizeof endpoint, "%s%s%s", cases[i].scheme ? "unix://" : "",
                       dir, cases[i].path);
        fake_register(&r, dir);
        int rc = dc_csi_node_open(dir, "fake.test", &node, &err);
        assert_int_equal(rc == 0, cases[i].found);
        if (rc != 0)
            assert_non_null(strstr(err.msg, cases[i].path));
        dc_csi_node_free(node);
        fake_unregister(&r);
    }
    fake_stop(&plugin);
    fixture_remove(dir);
}

TEST(driver_without_staging_is_only_asked_to_publish)
{
    struct bench b = {.plugin.stages = false};

    bench_open(&b);
    assert_int_equal(bench_attach(&b, &bench_volume), 0);
    assert_string_equal(b.plugin.calls, "p");
    assert_string_equal(b.plugin.publish_staging, "");
    assert_int_equal(bench_detach(&b), 0);
    assert_string_equal(b.plugin.calls, "pu");
    bench_assert_clean(&b);
    bench_close(&b);
}

TEST(target_left_by_the_driver_is_removed)
{
    struct bench b = {.plugin = {.stages = true, .forgetful = true}};

    bench_open(&b);
    assert_int_equal(bench_attach(&b, &bench_volume), 0);
    assert_int_equal(bench_detach(&b), 0);
    bench_assert_clean(&b);
    bench_close(&b);
}

/*
 * The fake publishes a directory, which is no block device. As kubelet does, a block volume's
 * staging path is sent to a driver that does not stage, too.
 */
TEST(block_target_must_be_a_device)
{
    struct bench b = {.plugin.stages = false};
    struct dc_csi_volume block = bench_volume;

    bench_open(&b);
    block.block = true;
    assert_int_equal(dc_csi_paths(b.dir, &block, "fill-1", &b.paths, &b.err), 0);
    assert_int_equal(bench_attach(&b, &block), -1);
    assert_int_equal(b.err.kind, DC_DEVICE);
    assert_non_null(strstr(b.err.msg, "not a block device"));
    assert_true(b.plugin.block);
    assert_string_equal(b.plugin.publish_staging, b.paths.staging);
    assert_string_equal(b.plugin.calls, "pu");
    bench_assert_clean(&b);
    bench_close(&b);
}

TEST(wrong_or_starting_driver_is_refused)
{
    struct fake_plugin wrong = {.name = "other.test"},
                       starting = {.name = "fake.test", .starting = true};
    struct dc_csi_node *node = NULL;
    struct dc_err err = {0};
    char dir[FIXTURE_DIR];

    fixture_dir(dir);
    assert_int_equal(dc_csi_node_open(dir, "../x", &node, &err), -1);
    assert_int_equal(err.kind, DC_BAD_INPUT);

    dc_err_clear(&err);
    assert_int_equal(dc_csi_node_open(dir, "fake.test", &node, &err), -1);
    assert_int_equal(err.kind, DC_UNAVAILABLE);
    assert_non_null(strstr(err.msg, "plugins/fake.test/csi.sock"));

    dc_err_clear(&err);
    fake_start(&wrong, dir);
    assert_int_equal(dc_csi_node_open(dir, "fake.test", &node, &err), -1);
    assert_non_null(strstr(err.msg, "other.test"));
    fake_stop(&wrong);

    dc_err_clear(&err);
    fake_start(&starting, dir);
    assert_int_equal(dc_csi_node_open(dir, "fake.test", &node, &err), -1);
    assert_non_null(strstr(err.msg, "starting"));
    fake_stop(&starting);
    assert_null(node);
    fixture_remove(dir);
}

/* After a restart, the socket may belong to a different driver. */
TEST(driver_restart_is_detected)
{
    struct bench b = {.plugin.stages = true};

    bench_open(&b);
    assert_true(dc_csi_node_is_unchanged(b.node));
    fake_stop(&b.plugin);
    assert_false(dc_csi_node_is_unchanged(b.node));
    fake_start(&b.plugin, b.dir);
    assert_false(dc_csi_node_is_unchanged(b.node));
    bench_close(&b);
}

static int group_begin(void **state)
{
    (void)state;
    dc_rpc_init();
    return 0;
}

static int group_end(void **state)
{
    (void)state;
    dc_rpc_exit();
    return 0;
}

int main(void)
{
    return t_run_tests(group_begin, group_end);
}
