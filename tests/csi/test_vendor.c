// SPDX-License-Identifier: Apache-2.0
/* csi/test_vendor.c - the vendor client against another vendor's plugin and what can go wrong. */
#include <fcntl.h>
#include <fnmatch.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "attach/node_plugin.h"
#include "attach/paths.h"
#include "base/num.h"
#include "fake_plugin.h"
#include "lib/image.h"
#include "lib/skip.h"

static const struct dc_csi_volume mounted = {
    .driver = FAKE_NAME, .volume_id = "vol-1", .pv_name = "pv-1"};
static const struct dc_csi_volume raw = {
    .driver = FAKE_NAME, .volume_id = "vol-1", .pv_name = "pv-1", .block = true};

/* A plugin with its script, a client, and how far the volume is. */
struct bench {
    struct fake fake;
    struct dc_csi_node *node;
    struct dc_csi_paths paths;
    struct dc_csi_attach_state attach_state;
    struct dc_err err;
    int fd;
};

static void bench_open(struct bench *b, const char *script, const struct dc_csi_volume *v)
{
    *b = (struct bench){.fd = -1};
    fake_open(&b->fake, script);
    if (dc_csi_node_open(b->fake.kubelet, FAKE_NAME, &b->node, &b->err) != 0)
        fail_msg("%s", b->err.msg);
    b->node->call_ms = 1000;
    b->node->attach_backoff_ms = 5000;
    assert_int_equal(dc_csi_paths(b->fake.kubelet, v, "fill-1", &b->paths, &b->err), 0);
}

static void bench_close(struct bench *b)
{
    if (b->fd >= 0)
        assert_int_equal(close(b->fd), 0);
    dc_csi_node_free(b->node);
    fake_close(&b->fake);
}

static int bench_attach(struct bench *b, const struct dc_csi_volume *v)
{
    return dc_csi_attach(b->node, v, &b->paths, &b->attach_state, &b->fd, &b->err);
}

static int bench_detach(struct bench *b)
{
    if (b->fd >= 0)
        assert_int_equal(close(b->fd), 0);
    b->fd = -1;
    return dc_csi_detach(b->node, mounted.volume_id, &b->paths, &b->attach_state, &b->err);
}

static void assert_calls(struct bench *b, const char *script, const char *want)
{
    const char *calls = fake_calls(&b->fake);

    if (fnmatch(want, calls, 0) != 0)
        fail_msg("\"%s\": the calls were %s, expected %s", script, calls, want);
}

/* What an attach and its detach survive: all calls, in their order. */
static void test_survived(void **state)
{
    static const struct {
        const char *script, *calls;
    } cases[] = {
        {"", "sput"},
        {"traits no-stage\n", "pu"},
        {"stage slow\npublish slow\nunpublish slow\nunstage slow\n", "sput"},
        {"stage ABORTED ABORTED ABORTED\n", "ssssput"},
        {"publish ABORTED\nunpublish ABORTED\nunstage ABORTED\n", "sppuutt"},
        {"stage UNAVAILABLE\npublish RESOURCE_EXHAUSTED\n", "sspput"},
        {"stage CANCELLED\nunstage UNAVAILABLE\n", "ssputt"},
        /* Died in the middle of a call, before it was done or after. */
        {"stage die\npublish die\nunpublish die\nunstage die\n", "ssppuutt"},
        {"stage did-die\npublish did-die\nunpublish did-die\nunstage did-die\n", "ssppuutt"},
        {"stage die did-die die\n", "ssssput"},
        {"stage did-ABORTED\npublish did-UNAVAILABLE\n", "sspput"},
    };

    (void)state;
    for (size_t i = 0; i < DC_LEN(cases); i++) {
        struct bench b;

        bench_open(&b, cases[i].script, &mounted);
        if (bench_attach(&b, &mounted) != 0)
            fail_msg("\"%s\": %s", cases[i].script, b.err.msg);
        assert_true(dc_paths_is_mount(b.paths.target));
        if (bench_detach(&b) != 0)
            fail_msg("\"%s\": %s", cases[i].script, b.err.msg);
        assert_calls(&b, cases[i].script, cases[i].calls);
        fake_assert_clean(&b.fake);
        bench_close(&b);
    }
}

/* What an attach does not survive: how it is told, and what was called to leave nothing. */
static void test_refused(void **state)
{
    static const struct {
        const char *script;
        enum dc_err_kind kind;
        const char *calls, *text;
    } cases[] = {
        /* Final: nothing has happened. */
        {"stage INTERNAL\n", DC_DEVICE, "s", "NodeStageVolume"},
        {"stage INVALID_ARGUMENT\n", DC_UNSUPPORTED, "s", "as told"},
        {"stage NOT_FOUND\n", DC_DEVICE, "s", "as told"},
        {"stage UNIMPLEMENTED\n", DC_UNSUPPORTED, "s", "as told"},
        {"publish INTERNAL\n", DC_DEVICE, "spt", "NodePublishVolume"},
        {"publish FAILED_PRECONDITION\n", DC_PRECONDITION, "spt", "as told"},
        {"publish PERMISSION_DENIED\n", DC_DENIED, "spt", "as told"},
        {"traits no-stage\npublish INTERNAL\n", DC_DEVICE, "p", "as told"},
        /* It says so, but what is to be seen says otherwise. */
        {"publish did-INTERNAL\n", DC_DEVICE, "sput", "as told"},
        {"publish wrong\n", DC_DEVICE, "sput", "not a directory"},
        {"publish nothing\n", DC_DEVICE, "sput", "not a directory"},
        /* First uncertain, then final. */
        {"stage ABORTED INTERNAL\n", DC_DEVICE, "sst", "as told"},
        {"publish did-UNAVAILABLE INTERNAL\n", DC_DEVICE, "sppu*t", "as told"},
        /* It never answers, and does it when nobody waits any more; or not. */
        {"stage hang\n", DC_TIMEOUT, "s*t", "NodeStageVolume"},
        {"stage did-hang\n", DC_TIMEOUT, "s*t", "NodeStageVolume"},
        {"publish did-hang\n", DC_TIMEOUT, "sp*t", "NodePublishVolume"},
    };

    (void)state;
    for (size_t i = 0; i < DC_LEN(cases); i++) {
        struct bench b;

        bench_open(&b, cases[i].script, &mounted);
        b.node->call_ms = 300;
        assert_int_equal(bench_attach(&b, &mounted), -1);
        if (b.err.kind != cases[i].kind || !strstr(b.err.msg, cases[i].text))
            fail_msg("\"%s\": %s", cases[i].script, b.err.msg);
        assert_null(strstr(b.err.msg, "cleanup failed"));
        assert_calls(&b, cases[i].script, cases[i].calls);
        assert_null(strchr(fake_calls(&b.fake), '!'));
        fake_assert_clean(&b.fake);
        bench_close(&b);
    }
}

/* A detach that fails is taken up where it stopped. */
static void test_detach_again(void **state)
{
    static const struct {
        const char *script, *first, *all, *told;
    } cases[] = {
        {"unstage INTERNAL\n", "sput", "sputt", "still staged at"},
        {"unpublish INTERNAL\n", "spu", "spuut", "still published at"},
        {"unpublish did-INTERNAL\nunstage did-INTERNAL\n", "spu", "spuutt", "still published"},
    };

    (void)state;
    for (size_t i = 0; i < DC_LEN(cases); i++) {
        struct bench b;

        bench_open(&b, cases[i].script, &mounted);
        assert_int_equal(bench_attach(&b, &mounted), 0);
        assert_int_equal(bench_detach(&b), -1);
        assert_non_null(strstr(b.err.msg, cases[i].told));
        assert_calls(&b, cases[i].script, cases[i].first);
        for (int tries = 0; tries < 3 && b.err.kind != DC_OK; tries++) {
            dc_err_clear(&b.err);
            (void)bench_detach(&b);
        }
        assert_int_equal(b.err.kind, DC_OK);
        assert_calls(&b, cases[i].script, cases[i].all);
        fake_assert_clean(&b.fake);
        bench_close(&b);
    }
}

/* A plugin that is gone for good, and comes back later, as another process. */
static void test_gone_and_back(void **state)
{
    struct bench b;

    (void)state;
    bench_open(&b, "", &mounted);
    assert_int_equal(bench_attach(&b, &mounted), 0);
    fake_kill(&b.fake);
    b.node->detach_backoff_ms = 300;
    assert_int_equal(bench_detach(&b), -1);
    assert_int_equal(b.err.kind, DC_UNAVAILABLE);
    assert_calls(&b, "", "sp");
    dc_err_clear(&b.err);
    fake_run(&b.fake);
    assert_int_equal(bench_detach(&b), 0);
    assert_calls(&b, "", "sput");
    bench_close(&b);
}

static void test_who_it_is(void **state)
{
    static const struct {
        const char *script, *told;
    } cases[] = {
        {"name other.example\n", "the socket belongs to driver other.example"},
        {"probe starting\n", "still starting"},
    };

    (void)state;
    for (size_t i = 0; i < DC_LEN(cases); i++) {
        struct dc_csi_node *node = NULL;
        struct dc_err err = {0};
        struct fake f;

        fake_open(&f, cases[i].script);
        assert_int_equal(dc_csi_node_open(f.kubelet, FAKE_NAME, &node, &err), -1);
        assert_int_equal(err.kind, DC_UNAVAILABLE);
        assert_non_null(strstr(err.msg, cases[i].told));
        dc_err_clear(&err);
        /* The next time it has started. */
        int rc = dc_csi_node_open(f.kubelet, FAKE_NAME, &node, &err);
        assert_int_equal(rc == 0, i == 1);
        dc_csi_node_free(node);
        fake_close(&f);
    }
}

/* A block volume: the descriptor that is held is the device, and sees what is written to it. */
static void test_block(void **state)
{
    char script[64];
    struct t_device device;
    struct bench b;
    unsigned char byte = 0;

    (void)state;
    if (!t_device_open(&device, 1 << 20, 512)) {
        print_message("skipped: no loop devices\n");
        return;
    }
    (void)snprintf(script, sizeof script, "device %s\n", device.path);
    bench_open(&b, script, &raw);
    assert_int_equal(bench_attach(&b, &raw), 0);
    assert_int_equal(pread(b.fd, &byte, 1, 0), 1);
    assert_int_equal(byte, 0xa5);
    int fd = open(b.paths.target, O_RDWR | O_EXCL | O_CLOEXEC); /* as the engine does */
    assert_true(fd >= 0);
    assert_int_equal(close(fd), 0);
    assert_int_equal(bench_detach(&b), 0);
    assert_calls(&b, script, "sput");
    bench_close(&b);

    bench_open(&b, "", &raw); /* it publishes a directory */
    assert_int_equal(bench_attach(&b, &raw), -1);
    assert_non_null(strstr(b.err.msg, "not a block device"));
    assert_calls(&b, script, "sput");
    fake_assert_clean(&b.fake);
    bench_close(&b);
    t_device_close(&device);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_survived),     cmocka_unit_test(test_refused),
        cmocka_unit_test(test_detach_again), cmocka_unit_test(test_gone_and_back),
        cmocka_unit_test(test_who_it_is),    cmocka_unit_test(test_block),
    };

    if (!t_may_mount() || !getenv("FAKE_PLUGIN")) {
        report_skipped_without(getenv("FAKE_PLUGIN") ? "the permission to mount"
                                                     : "$FAKE_PLUGIN, the program to talk to");
        return 77;
    }
    dc_rpc_init();
    int rc = cmocka_run_group_tests(tests, NULL, NULL);
    dc_rpc_exit();
    return rc;
}
