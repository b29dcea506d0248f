// SPDX-License-Identifier: Apache-2.0
/* unit/attach/attach_bench.h - a plugin that does as it is told, a client of it, and what it writes down. */
#pragma once
#include "attach/attach.h"
#include "attach_fixture.h"
#include "lib/dir_fixture.h"

/* A mounted volume of "fake.test", with all that a driver can be told, and "ro" in its flags. */
extern const struct dc_csi_volume bench_volume;

/* A plugin, a client of it, and the paths of one fill. */
struct bench {
    char dir[FIXTURE_DIR];
    struct fake_plugin plugin;
    struct dc_csi_node *node;
    struct dc_csi_paths paths;
    struct dc_csi_attach_state attach_state;
    char steps[256]; /* as written down, each with a blank behind it */
    int refuse_at;   /* a step that cannot be written down, or 0     */
    int fd;
    struct dc_err err;
};

void bench_open(struct bench *b);
void bench_close(struct bench *b);
int bench_attach(struct bench *b, const struct dc_csi_volume *v);
int bench_detach(struct bench *b);
/* Of ours nothing is left below the CSI directory; kubelet's own directories may be. */
void bench_assert_clean(const struct bench *b);
