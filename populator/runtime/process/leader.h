// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/process/leader.h - leader election: one controller process acts, while the others
 * keep their caches ready.
 *
 * A leader is fenced in two ways. It stops before its Lease can pass to another process. And
 * each write has preconditions (UID, resourceVersion, claimRef or fencing generation) that a
 * newer leader's work invalidates.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "decant/err.h"
#include "kube/client.h"
#include "kube/lease.h"

struct dc_leader_spec {
    /* The API server's URL, so that instance names are unique per cluster. */
    const char *server;
    const char *ns;       /* Namespace of the Lease. */
    const char *instance; /* Unique name of this process. */
    uint32_t duration_ms; /* Lease duration, or 0 for 15 s. */
    bool takes_over;      /* Take the Lease from the current leader. */
    void (*leads)(void *arg);
    /* Called when the Lease is lost. The process must exit. */
    void (*ended)(void *arg, const struct dc_err *err);
    void *arg;
};

struct dc_leader {
    struct dc_leader_spec spec;
    struct dc_kube_lease *lease;
    int lock_fd; /* Socket that reserves the instance name on this host. */
};

/*
 * Join the election. Fails with DC_BUSY if a controller with this instance name is already
 * running on this host.
 */
int dc_leader_start(struct dc_leader *l, struct dc_kube *kube,
                    const struct dc_leader_spec *spec, struct dc_err *err);
static inline bool dc_leader_leads(const struct dc_leader *l)
{
    return l->lease && dc_kube_lease_held(l->lease);
}
/*
 * Release the Lease, so that another process can take over at once. `done` is called within
 * five seconds.
 */
void dc_leader_resign(struct dc_leader *l, void (*done)(void *arg), void *arg);
/* Free the election state. `l` may be zeroed. */
void dc_leader_end(struct dc_leader *l);
