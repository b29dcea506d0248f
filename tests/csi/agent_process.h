// SPDX-License-Identifier: Apache-2.0
/* csi/agent_process.h - an agent in a process of its own, and what a controller asks of it. */
#pragma once
#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "proto/decant.pb-c.h"
#include "rpc/rpc.h"

struct agent {
    const char *dir, *kubelet; /* where its state and its socket are; where volumes are */
    char endpoint[128], state[128];
    pid_t pid;
    struct dc_rpc_client *client;
};

/* Start it, to strike pid (0: itself) at that point (NULL: none); wait until it answers. */
void agent_run(struct agent *a, const char *point, pid_t pid);
/* It must end by SIGKILL, in 20 s. */
void agent_dies(struct agent *a);
void agent_kill(struct agent *a);
/* SIGTERM: it must end well. */
void agent_end(struct agent *a);

/* What is to be filled, and from where. */
struct order {
    const char *driver, *volume_id, *url;
    bool block;
    const char *fs;
    uint64_t capacity;
};
/* The gRPC status. */
int agent_fill(struct agent *a, const char *fill, int64_t generation, const struct order *o);
/* Wait for its end, at most 30 s, and forget it; whether it succeeded. */
bool agent_wait(struct agent *a, const char *fill);
/* The step in the record of fill, or "none". */
const char *agent_step(const struct agent *a, const char *fill);
/* Wait until there is no record of fill, at most 20 s. */
void agent_wait_gone(const struct agent *a, const char *fill);
