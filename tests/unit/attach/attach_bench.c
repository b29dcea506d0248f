// SPDX-License-Identifier: Apache-2.0
/*
 * unit/attach/attach_bench.c - a scripted CSI plugin, a client, and the client's recorded
 * steps.
 */
#include "attach_bench.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include <cmocka.h>

static const struct dc_kv secret[] = {{"key", "hush"}};
static const struct dc_kv publish_secret[] = {{"key", "psst"}};
static const struct dc_kv context[] = {{"device", "/dev/x"}};
static const struct dc_kv pool[] = {{"pool", "fast"}};
static const char *const flags[] = {"ro", "noatime"};

const struct dc_csi_volume bench_volume = {
    .driver = "fake.test",
    .volume_id = "handle/with:odd signs",
    .pv_name = "pv-1",
    .fs_type = "xfs",
    .mount_flags = flags,
    .n_mount_flags = 2,
    .access_mode = "ReadWriteOncePod",
    .volume_context = {pool, 1},
    .publish_context = {context, 1},
    .stage_secrets = {secret, 1},
    .publish_secrets = {publish_secret, 1},
};

static int write_step(void *arg, const struct dc_csi_progress *reach, struct dc_err *err)
{
    struct bench *b = arg;
    size_t len = strlen(b->steps);

    if (reach->step != DC_CSI_OPENED && (int)reach->step == b->refuse_at)
        return dc_fail(err, DC_EXHAUSTED, 0, "no room to write down");
    (void)snprintf(b->steps + len, sizeof b->steps - len, "%s ", dc_csi_step_name(reach->step));
    return 0;
}

void bench_open(struct bench *b)
{
    fixture_dir(b->dir);
    b->plugin.name = "fake.test";
    fake_start(&b->plugin, b->dir);
    assert_int_equal(dc_csi_node_open(b->dir, "fake.test", &b->node, &b->err), 0);
    assert_int_equal(dc_csi_paths(b->dir, &bench_volume, "fill-1", &b->paths, &b->err), 0);
    b->attach_state.write = write_step;
    b->attach_state.arg = b;
}

void bench_close(struct bench *b)
{
    dc_csi_node_free(b->node);
    fake_stop(&b->plugin);
    fixture_remove(b->dir);
}

int bench_attach(struct bench *b, const struct dc_csi_volume *v)
{
    fake_sync(&b->plugin);
    int rc = dc_csi_attach(b->node, v, &b->paths, &b->attach_state, &b->fd, &b->err);
    fake_sync(&b->plugin);
    return rc;
}

int bench_detach(struct bench *b)
{
    fake_sync(&b->plugin);
    int rc =
        dc_csi_detach(b->node, bench_volume.volume_id, &b->paths, &b->attach_state, &b->err);
    fake_sync(&b->plugin);
    return rc;
}

void bench_assert_clean(const struct bench *b)
{
    char csi[128];
    struct stat st;

    (void)snprintf(csi, sizeof csi, "%s/plugins/kubernetes.io", b->dir);
    if (stat(csi, &st) == 0)
        assert_true(fake_left_nothing(csi));
}
