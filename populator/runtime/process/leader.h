// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/process/leader.h - one controller at a time decides; the others watch, and are ready.
 *
 * A leader is fenced twice: it stops before its lease can be another's, and every write of it has
 * preconditions (UID, resourceVersion, claimRef, the fill's generation) that a newer one's work
 * breaks.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "decant/err.h"
#include "kube/client.h"
#include "kube/lease.h"

struct dc_leader_spec {
    const char *server;   /* the API server: names are apart for each cluster                */
    const char *ns;       /* of the Lease                                                    */
    const char *instance; /* this process, as no other is called                             */
    uint32_t duration_ms; /* of the lease; 0: 15 s                                           */
    bool takes_over;      /* from the one that leads                                         */
    void (*leads)(void *arg);
    void (*ended)(void *arg, const struct dc_err *err); /* lost: leave the process           */
    void *arg;
};

struct dc_leader {
    struct dc_leader_spec spec;
    struct dc_kube_lease *lease;
    int lock_fd; /* of the instance's name on this machine */
};

/* DC_BUSY: a controller of this instance's name runs already on this machine. */
int dc_leader_start(struct dc_leader *l, struct dc_kube *kube,
                    const struct dc_leader_spec *spec, struct dc_err *err);
static inline bool dc_leader_leads(const struct dc_leader *l)
{
    return l->lease && dc_kube_lease_held(l->lease);
}
/* Give the lease back, so that the next one can begin at once; done() comes within a second. */
void dc_leader_resign(struct dc_leader *l, void (*done)(void *arg), void *arg);
void dc_leader_end(struct dc_leader *l); /* also when it was never started and is all zero */
