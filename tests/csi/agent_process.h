// SPDX-License-Identifier: Apache-2.0
/*
 * csi/agent_process.h - runs a node agent in a child process, and calls it as a controller
 * does.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "proto/decant.pb-c.h"
#include "rpc/rpc.h"

struct agent {
    /* The directory for its state and socket, and the kubelet directory. */
    const char *dir, *kubelet;
    char endpoint[128], state[128];
    pid_t pid;
    struct dc_rpc_client *client;
};

/*
 * Starts the agent and waits until it responds. At `point`, unless that is NULL, the agent
 * kills `pid`, or itself if `pid` is 0.
 */
void agent_run(struct agent *a, const char *point, pid_t pid);
/* Asserts that the agent is killed by SIGKILL within 20 seconds. */
void agent_assert_killed(struct agent *a);
void agent_kill(struct agent *a);
/* Sends SIGTERM, and asserts a clean exit. */
void agent_end(struct agent *a);

/* The volume to populate, and its source. */
struct fill_request {
    const char *driver, *volume_id, *url;
    bool block;
    const char *fs;
    uint64_t capacity;
};
/* Starts a fill, and returns the gRPC status. */
int agent_fill(struct agent *a, const char *fill, int64_t generation,
               const struct fill_request *o);
/* Waits up to 30 seconds for the fill to end, and removes it. Returns whether it succeeded. */
bool agent_wait(struct agent *a, const char *fill);
/* Returns the step in the fill's journal, or "none". */
const char *agent_step(const struct agent *a, const char *fill);
/* Waits up to 20 seconds until the fill's journal is removed. */
void agent_wait_gone(const struct agent *a, const char *fill);
