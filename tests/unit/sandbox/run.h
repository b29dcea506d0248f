// SPDX-License-Identifier: Apache-2.0
/* sandbox/run.h - runs one sandboxed job, on a system that the test can modify. */
#pragma once
#include <stdbool.h>
#include <sys/types.h>

#include "sandbox/sandbox.h"

extern bool hurries;    /* timers fire after 1 ms */
extern int spawn_fails; /* if not 0, spawning fails with this errno */
extern pid_t last_child;
extern unsigned children;                 /* started so far */
extern const char *ca_bundle, *ca_folder; /* in place of libcurl's; NULL: its own */

struct run {
    struct dc_loop *loop;
    struct dc_sandboxed *job;
    bool ended;
    struct dc_fill_progress progress;
    struct dc_source_info info;
    struct dc_err err;
};

void on_probed(void *arg, const struct dc_source_info *info, const struct dc_err *err);
void start_fill_on(struct run *r, struct dc_loop *loop,
                   const struct dc_sandbox_options *options, const struct dc_fill_spec *spec);
/* On a loop of its own. */
void start_fill(struct run *r, enum dc_sandboxing mode, const struct dc_fill_spec *spec);
void step_loop(struct run *r);
/* It also checks that the child is gone. */
void await_end(struct run *r);
struct run run_fill(enum dc_sandboxing mode, const struct dc_fill_spec *spec);
