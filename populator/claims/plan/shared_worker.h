// SPDX-License-Identifier: Apache-2.0
/*
 * plan/shared_worker.h - the timing rules for PVCs that share a worker pod.
 *
 * A pod's volumes are fixed at creation, and kubelet releases them only when the pod ends. So
 * only short fills share a pod. If one is late, the pod is deleted, and that fill resumes from
 * its checkpoint in its own pod.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

/* The most PVCs that share one pod. */
#define DC_SHARED_WORKER_MAX 16u

/* The PVCs that could share the next worker pod. */
struct dc_worker_candidates {
    uint64_t now_ms;
    uint64_t first_ms, last_ms; /* When the first and the last of the PVCs began to wait. */
    unsigned n;                 /* The number of PVCs, including the one being planned. */
    uint64_t more_ms;           /* For how long more PVCs can be expected. */
};
/* Returns how long to wait for more PVCs, or 0 to create the pod now. */
uint64_t dc_shared_worker_gather_ms(const struct dc_worker_candidates *crowd);

/* The users of a shared pod that the PVC being planned no longer needs. */
struct dc_worker_users {
    uint64_t now_ms;
    uint64_t done_ms; /* When this PVC finished with the pod. */
    uint64_t last_ms; /* When any PVC last finished with the pod. */
    unsigned busy;    /* The number of PVCs whose fills have not ended. */
    bool runs;        /* The pod is running. */
};
/* Returns how long to keep the pod for the other PVCs, or 0 to delete it. */
uint64_t dc_shared_worker_keep_ms(const struct dc_worker_users *users);

/*
 * Returns how much longer a PVC waits for its first bytes in a shared pod. `since_ms` is when
 * its fill started, or when another fill in the pod last ended.
 */
uint64_t dc_shared_worker_progress_timeout_ms(uint64_t now_ms, uint64_t since_ms);

/*
 * Returns how much longer to wait for a shared pod to start, or 0 to give each PVC its own pod.
 * `since_ms` is when the pod appeared, and `reason` is why it is waiting, or "".
 */
uint64_t dc_shared_worker_start_ms(uint64_t now_ms, uint64_t since_ms, const char *reason);
