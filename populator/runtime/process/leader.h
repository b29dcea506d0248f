// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/process/leader.h - leader election: one controller process acts, while the others
 * keep their caches ready.
 *
 * A leader holds two Leases. The one in its own namespace elects it among the replicas of its
 * installation, whatever their versions. It then takes the cluster-wide one, unless another
 * installation serves the cluster (see other_installation.h). The holder of that Lease is the
 * namespace, so a new leader of the same installation takes it without waiting.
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
#include "kube/event.h"
#include "kube/lease.h"
#include "runtime/names.h"
#include "runtime/process/other_installation.h"

struct dc_leader_spec {
    struct dc_loop *loop;
    struct dc_kube_events *events;
    /* The API server's URL, so that instance names are unique per cluster. */
    const char *server;
    const char *ns;       /* The installation's namespace. */
    const char *instance; /* Unique name of this process. */
    uint32_t duration_ms; /* Lease duration, or 0 for 15 s. */
    bool takes_over;      /* Take the Lease from the current leader. */
    void (*leads)(void *arg);
    /* Called when either Lease is lost. The process must exit. */
    void (*ended)(void *arg, const struct dc_err *err);
    void *arg;
};

struct dc_leader {
    struct dc_leader_spec spec;
    struct dc_kube_lease *lease;
    /* NULL unless we hold `lease`, and no other installation serves the cluster. */
    struct dc_kube_lease *cluster_lease;
    struct dc_installation_search search;
    struct dc_loop_timer search_timer;
    /* The outcome of a search that was last reported, and when. */
    char reported[DC_LABEL_SIZE];
    uint64_t reported_ns;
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
    return l->cluster_lease && dc_kube_lease_held(l->cluster_lease) &&
           dc_kube_lease_held(l->lease);
}
/*
 * Release the installation's own Lease, so that another replica can take over at once. `done`
 * is called within five seconds.
 */
void dc_leader_resign(struct dc_leader *l, void (*done)(void *arg), void *arg);
/* Free the election state. `l` may be zeroed. */
void dc_leader_end(struct dc_leader *l);
