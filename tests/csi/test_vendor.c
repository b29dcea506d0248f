// SPDX-License-Identifier: Apache-2.0
/* csi/test_vendor.c - the agent's CSI client against a fake plugin that misbehaves. */
#include <fcntl.h>
#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "attach/node_plugin.h"
#include "attach/paths.h"
#include "base/num.h"
#include "fake_plugin.h"
#include "lib/image.h"
#include "lib/skip.h"
#include "lib/test.h"

static const struct dc_csi_volume mounted = {
    .driver = FAKE_NAME, .volume_id = "vol-1", .pv_name = "pv-1"};
static const struct dc_csi_volume raw = {
    .driver = FAKE_NAME, .volume_id = "vol-1", .pv_name = "pv-1", .block = true};

/* A plugin with its script, a client, and the volume's attach state. */
struct fixture {
    struct fake fake;
    struct dc_csi_node *node;
    struct dc_csi_paths paths;
    struct dc_csi_attach_state attach_state;
    struct dc_err err;
    int fd;
};

static void fixture_open(struct fixture *b, const char *script, const struct dc_csi_volume *v)
{
    *b = (struct fixture){.fd = -1};
    fake_open(&b->fake, script);
    if (dc_csi_node_open(b->fake.kubelet, FAKE_NAME, &b->node, &b->err) != 0)
        fail_msg("%s", b->err.msg);
    b->node->call_ms = 1000;
    b->node->attach_backoff_ms = 5000;
    assert_int_equal(dc_csi_paths(b->fake.kubelet, v, "fill-1", &b->paths, &b->err), 0);
}

static void fixture_close(struct fixture *b)
{
    if (b->fd >= 0)
        assert_int_equal(close(b->fd), 0);
    dc_csi_node_free(b->node);
    fake_close(&b->fake);
}

static int fixture_attach(struct fixture *b, const struct dc_csi_volume *v)
{
    return dc_csi_attach(b->node, v, &b->paths, &b->attach_state, &b->fd, &b->err);
}

static int fixture_detach(struct fixture *b)
{
    if (b->fd >= 0)
        assert_int_equal(close(b->fd), 0);
    b->fd = -1;
    return dc_csi_detach(b->node, mounted.volume_id, &b->paths, &b->attach_state, &b->err);
}

static void assert_calls(struct fixture *b, const char *script, const char *want)
{
    const char *calls = fake_calls(&b->fake);

    if (fnmatch(want, calls, 0) != 0)
        fail_msg("\"%s\": the calls were %s, expected %s", script, calls, want);
}

/* Attach and detach succeed despite these errors, with exactly these calls. */
TEST(attaches_despite_transient_errors)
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
        /* The plugin dies during a call, before or after doing the work. */
        {"stage die\npublish die\nunpublish die\nunstage die\n", "ssppuutt"},
        {"stage did-die\npublish did-die\nunpublish did-die\nunstage did-die\n", "ssppuutt"},
        {"stage die did-die die\n", "ssssput"},
        {"stage did-ABORTED\npublish did-UNAVAILABLE\n", "sspput"},
    };

    for (size_t i = 0; i < DC_LEN(cases); i++) {
        struct fixture b;

        fixture_open(&b, cases[i].script, &mounted);
        if (fixture_attach(&b, &mounted) != 0)
            fail_msg("\"%s\": %s", cases[i].script, b.err.msg);
        assert_true(dc_paths_is_mount(b.paths.target));
        if (fixture_detach(&b) != 0)
            fail_msg("\"%s\": %s", cases[i].script, b.err.msg);
        assert_calls(&b, cases[i].script, cases[i].calls);
        fake_assert_clean(&b.fake);
        fixture_close(&b);
    }
}

/* Errors that fail an attach, with the message and the calls that clean up. */
TEST(failed_attach_reports_the_cause_and_cleans_up)
{
    static const struct {
        const char *script;
        enum dc_err_kind kind;
        const char *calls, *text;
    } cases[] = {
        /* Final errors, after which the failed call needs no undoing. */
        {"stage INTERNAL\n", DC_DEVICE, "s", "NodeStageVolume"},
        {"stage INVALID_ARGUMENT\n", DC_UNSUPPORTED, "s", "as told"},
        {"stage NOT_FOUND\n", DC_DEVICE, "s", "as told"},
        {"stage UNIMPLEMENTED\n", DC_UNSUPPORTED, "s", "as told"},
        {"publish INTERNAL\n", DC_DEVICE, "spt", "NodePublishVolume"},
        {"publish FAILED_PRECONDITION\n", DC_PRECONDITION, "spt", "as told"},
        {"publish PERMISSION_DENIED\n", DC_DENIED, "spt", "as told"},
        {"traits no-stage\npublish INTERNAL\n", DC_DEVICE, "p", "as told"},
        /* The plugin reports success, but has not done the work. */
        {"publish did-INTERNAL\n", DC_DEVICE, "sput", "as told"},
        {"publish wrong\n", DC_DEVICE, "sput", "not a directory"},
        {"publish nothing\n", DC_DEVICE, "sput", "not a directory"},
        /* An error with an unknown outcome, and then a final one. */
        {"stage ABORTED INTERNAL\n", DC_DEVICE, "sst", "as told"},
        {"publish did-UNAVAILABLE INTERNAL\n", DC_DEVICE, "sppu*t", "as told"},
        /* The plugin never responds, and may do the work after the caller has given up. */
        {"stage hang\n", DC_TIMEOUT, "s*t", "NodeStageVolume"},
        {"stage did-hang\n", DC_TIMEOUT, "s*t", "NodeStageVolume"},
        {"publish did-hang\n", DC_TIMEOUT, "sp*t", "NodePublishVolume"},
    };

    for (size_t i = 0; i < DC_LEN(cases); i++) {
        struct fixture b;

        fixture_open(&b, cases[i].script, &mounted);
        b.node->call_ms = 300;
        assert_int_equal(fixture_attach(&b, &mounted), -1);
        if (b.err.kind != cases[i].kind || !strstr(b.err.msg, cases[i].text))
            fail_msg("\"%s\": %s", cases[i].script, b.err.msg);
        assert_null(strstr(b.err.msg, "cleanup failed"));
        assert_calls(&b, cases[i].script, cases[i].calls);
        assert_null(strchr(fake_calls(&b.fake), '!'));
        fake_assert_clean(&b.fake);
        fixture_close(&b);
    }
}

/* A failed detach resumes at the step that failed. */
TEST(detach_resumes_where_it_failed)
{
    static const struct {
        const char *script, *first, *all, *told;
    } cases[] = {
        {"unstage INTERNAL\n", "sput", "sputt", "still staged at"},
        {"unpublish INTERNAL\n", "spu", "spuut", "still published at"},
        {"unpublish did-INTERNAL\nunstage did-INTERNAL\n", "spu", "spuutt", "still published"},
    };

    for (size_t i = 0; i < DC_LEN(cases); i++) {
        struct fixture b;

        fixture_open(&b, cases[i].script, &mounted);
        assert_int_equal(fixture_attach(&b, &mounted), 0);
        assert_int_equal(fixture_detach(&b), -1);
        assert_non_null(strstr(b.err.msg, cases[i].told));
        assert_calls(&b, cases[i].script, cases[i].first);
        for (int tries = 0; tries < 3 && b.err.kind != DC_OK; tries++) {
            dc_err_clear(&b.err);
            (void)fixture_detach(&b);
        }
        assert_int_equal(b.err.kind, DC_OK);
        assert_calls(&b, cases[i].script, cases[i].all);
        fake_assert_clean(&b.fake);
        fixture_close(&b);
    }
}

/* The plugin is down for longer than the retries last, and is then restarted. */
TEST(detaches_after_the_plugin_returns)
{
    struct fixture b;

    fixture_open(&b, "", &mounted);
    assert_int_equal(fixture_attach(&b, &mounted), 0);
    fake_kill(&b.fake);
    b.node->detach_backoff_ms = 300;
    assert_int_equal(fixture_detach(&b), -1);
    assert_int_equal(b.err.kind, DC_UNAVAILABLE);
    assert_calls(&b, "", "sp");
    dc_err_clear(&b.err);
    fake_run(&b.fake);
    assert_int_equal(fixture_detach(&b), 0);
    assert_calls(&b, "", "sput");
    fixture_close(&b);
}

TEST(checks_the_plugins_name_and_readiness)
{
    static const struct {
        const char *script, *told;
    } cases[] = {
        {"name other.example\n", "the socket belongs to driver other.example"},
        {"probe starting\n", "still starting"},
    };

    for (size_t i = 0; i < DC_LEN(cases); i++) {
        struct dc_csi_node *node = NULL;
        struct dc_err err = {0};
        struct fake f;

        fake_open(&f, cases[i].script);
        assert_int_equal(dc_csi_node_open(f.kubelet, FAKE_NAME, &node, &err), -1);
        assert_int_equal(err.kind, DC_UNAVAILABLE);
        assert_non_null(strstr(err.msg, cases[i].told));
        dc_err_clear(&err);
        /* By the next attempt, the plugin is ready. */
        int rc = dc_csi_node_open(f.kubelet, FAKE_NAME, &node, &err);
        assert_int_equal(rc == 0, i == 1);
        dc_csi_node_free(node);
        fake_close(&f);
    }
}

/*
 * The descriptor that attach returns for a Block volume is the device, and sees writes to it.
 */
TEST(holds_the_device_of_a_block_volume)
{
    char script[64];
    struct t_device device;
    struct fixture b;
    unsigned char byte = 0;

    if (!t_device_open(&device, 1 << 20, 512)) {
        print_message("skipped: no loop devices\n");
        return;
    }
    (void)snprintf(script, sizeof script, "device %s\n", device.path);
    fixture_open(&b, script, &raw);
    assert_int_equal(fixture_attach(&b, &raw), 0);
    assert_int_equal(pread(b.fd, &byte, 1, 0), 1);
    assert_int_equal(byte, 0xa5);
    int fd = open(b.paths.target, O_RDWR | O_EXCL | O_CLOEXEC); /* As the engine opens it. */
    assert_true(fd >= 0);
    assert_int_equal(close(fd), 0);
    assert_int_equal(fixture_detach(&b), 0);
    assert_calls(&b, script, "sput");
    fixture_close(&b);

    fixture_open(&b, "", &raw); /* The plugin publishes a directory instead. */
    assert_int_equal(fixture_attach(&b, &raw), -1);
    assert_non_null(strstr(b.err.msg, "not a block device"));
    assert_calls(&b, script, "sput");
    fake_assert_clean(&b.fake);
    fixture_close(&b);
    t_device_close(&device);
}

int main(void)
{
    if (!t_may_mount() || !getenv("FAKE_PLUGIN")) {
        report_skipped_without(getenv("FAKE_PLUGIN") ? "the permission to mount"
                                                     : "$FAKE_PLUGIN, the program to talk to");
        return 77;
    }
    dc_rpc_init();
    int rc = t_run_tests(NULL, NULL);
    dc_rpc_exit();
    return rc;
}
