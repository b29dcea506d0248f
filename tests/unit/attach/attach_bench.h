// SPDX-License-Identifier: Apache-2.0
/*
 * unit/attach/attach_bench.h - a scripted CSI plugin, a client, and the client's recorded
 * steps.
 */
#pragma once
#include "attach/attach.h"
#include "attach_fixture.h"
#include "lib/dir_fixture.h"

/* A Filesystem volume of "fake.test" with every field set, and "ro" among its mount flags. */
extern const struct dc_csi_volume bench_volume;

/* A plugin, a client of it, and the paths of one fill. */
struct bench {
    char dir[FIXTURE_DIR];
    struct fake_plugin plugin;
    struct dc_csi_node *node;
    struct dc_csi_paths paths;
    struct dc_csi_attach_state attach_state;
    char steps[256]; /* the recorded steps, each followed by a space */
    int refuse_at;   /* the step whose recording fails, or 0 */
    int fd;
    struct dc_err err;
};

void bench_open(struct bench *b);
void bench_close(struct bench *b);
int bench_attach(struct bench *b, const struct dc_csi_volume *v);
int bench_detach(struct bench *b);
/* Asserts that only kubelet's own directories remain in the CSI directory. */
void bench_assert_clean(const struct bench *b);
