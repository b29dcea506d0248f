// SPDX-License-Identifier: Apache-2.0
/*
 * plan/shared_worker.h - one worker pod for several claims: how long they wait for each other.
 *
 * A pod's volumes are fixed when it is made, and kubelet gives them back when it has ended. So a pod is shared by
 * fills that are short, and ends when one of them is late: that one goes on from its checkpoint in a pod of its own.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

/* Claims to a pod. */
#define DC_SHARED_WORKER_MAX 16u

/* Claims that could share the pod that is about to be made. */
struct dc_worker_crowd {
    uint64_t now_ms;
    uint64_t first_ms, last_ms; /* when the first and the last of them came */
    unsigned n;                 /* so many, with the one that asks */
    uint64_t more_ms;           /* others may come for so long */
};
/* How long to wait for more of them; 0: make the pod. */
uint64_t dc_shared_worker_gather_ms(const struct dc_worker_crowd *crowd);

/* A pod that one claim has no use for any more. */
struct dc_worker_users {
    uint64_t now_ms;
    uint64_t done_ms; /* since when that claim has none */
    uint64_t last_ms; /* ... and the last of all that have none */
    unsigned busy;    /* claims whose fills are not over */
    bool runs;        /* else nothing is written in it */
};
/* How long it stays for the others; 0: delete it. */
uint64_t dc_shared_worker_keep_ms(const struct dc_worker_users *users);

/* How long a claim waits for its first bytes. since_ms: when its pod began to run, or the last fill there ended. */
uint64_t dc_shared_worker_turn_ms(uint64_t now_ms, uint64_t since_ms);

/*
 * How long a pod that does not start may keep several claims; 0: delete it, and make one for each. since_ms: when
 * it came; reason: what is in the way, of the claim's events, or "".
 */
uint64_t dc_shared_worker_start_ms(uint64_t now_ms, uint64_t since_ms, const char *reason);
