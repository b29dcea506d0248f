// SPDX-License-Identifier: Apache-2.0
/* plan/shared_worker.c - when a worker pod that several claims share is kept, replaced or deleted. */
#include "plan/shared_worker.h"

#include <string.h>

#include "base/num.h"

/* Volumes of claims that are created together come one after the other: most provisioners make a few a second. */
#define PAUSE_MS  1000u
#define GATHER_MS 4000u
/* A fill that is later than the others by so much has a pod of its own. */
#define LATE_MS 4000u
/* No claim waits longer for others, however many end one after the other: they would need a pod each. */
#define KEEP_MS 20000u
/* So long after the last one has ended it may be slow sources that keep others from their turn. */
#define TURN_MS 10000u
/* What kubelet cannot do at once often passes: it tries again after 0.5, 1 and 2 s. */
#define MOUNT_MS 5000u
/* Where nothing is reported: clouds attach a volume in 5 to 20 s, and a node may pull the image first. */
#define START_MS 60000u

static uint64_t left_ms(uint64_t now_ms, uint64_t since_ms, uint64_t wait_ms)
{
    uint64_t end_ms = since_ms + wait_ms;

    return end_ms > now_ms ? end_ms - now_ms : 0;
}

uint64_t dc_shared_worker_gather_ms(const struct dc_worker_crowd *crowd)
{
    if (crowd->n >= DC_SHARED_WORKER_MAX)
        return 0;
    uint64_t wait_ms = DC_MIN(left_ms(crowd->now_ms, crowd->last_ms, PAUSE_MS),
                              left_ms(crowd->now_ms, crowd->first_ms, GATHER_MS));
    return DC_MIN(wait_ms, crowd->more_ms);
}

uint64_t dc_shared_worker_keep_ms(const struct dc_worker_users *users)
{
    if (users->busy == 0 || !users->runs)
        return 0;
    return DC_MIN(left_ms(users->now_ms, users->last_ms, LATE_MS),
                  left_ms(users->now_ms, users->done_ms, KEEP_MS));
}

uint64_t dc_shared_worker_turn_ms(uint64_t now_ms, uint64_t since_ms)
{
    return left_ms(now_ms, since_ms, TURN_MS);
}

uint64_t dc_shared_worker_start_ms(uint64_t now_ms, uint64_t since_ms, const char *reason)
{
    /* One volume may be what no node can mount, or all together may be more than a node can attach. */
    if (strcmp(reason, "WorkerUnschedulable") == 0)
        return 0;
    if (strcmp(reason, "WorkerNotStarted") == 0)
        return left_ms(now_ms, since_ms, MOUNT_MS);
    if (strcmp(reason, "WorkerImageNotPulled") == 0)
        return START_MS; /* as it would be with any other pod */
    return left_ms(now_ms, since_ms, START_MS);
}
