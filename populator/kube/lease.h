// SPDX-License-Identifier: Apache-2.0
/*
 * kube/lease.h - leader election with a Lease object.
 *
 * The protocol is compatible with client-go's. The holder updates renewTime. A candidate that
 * sees the Lease unchanged for leaseDurationSeconds takes it over, with the resourceVersion as
 * a precondition. A holder that cannot renew for two thirds of the duration gives up, before
 * anyone else can take over. Each process uses only its own clock, so skew does not matter.
 *
 * Source: coordination.k8s.io/v1, Kubernetes API reference v1.36.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "decant/err.h"
#include "kube/client.h"

struct dc_kube_lease;

struct dc_kube_lease_spec {
    const char *ns, *name;
    /*
     * Must be unique among running processes. A process that restarts with the same identity
     * regains its Lease at once.
     */
    const char *holder;
    uint32_t duration_ms; /* A whole number of seconds, or 0 for 15 s. */
    uint32_t retry_ms;    /* Interval between polls or renewals, or 0 for 2 s. */
    /*
     * Take the Lease from its holder, which notices at its next renewal and stops.
     * dc_kube_lease_held() stays false until that holder's term must have expired.
     */
    bool takes_over;
    /*
     * Create a missing Lease with PUT instead of POST. RBAC can then limit the permission
     * "create" to this name (AllowCreateOnUpdate in pkg/registry/coordination/lease).
     */
    bool creates_by_update;
    /*
     * Called when we acquire the Lease. `transitions` counts the changes of holder, and serves
     * as a fencing token.
     */
    void (*acquired)(void *arg, int64_t transitions);
    /*
     * Called when we lose the Lease. The process must stop working immediately, and must not
     * resume.
     */
    void (*lost)(void *arg, const struct dc_err *err);
    /* Optional, for logging. Called once for each other process that holds the Lease. */
    void (*on_other_leader)(void *arg, const char *holder);
    /*
     * Optional, for logging. Called once per outage if the Lease cannot be read or written.
     * Transient errors are reported only after they have lasted for `duration_ms`.
     */
    void (*on_error)(void *arg, const struct dc_err *err);
    void *arg;
};

/*
 * Join the leader election. `kube` must outlive the result, and strings are copied. Callbacks
 * run on the event loop's thread, never inside this call.
 */
struct dc_kube_lease *dc_kube_lease_new(struct dc_kube *kube,
                                        const struct dc_kube_lease_spec *spec);
/* The Lease as last seen, or NULL. It is valid until the event loop continues. */
const json_t *dc_kube_lease_object(const struct dc_kube_lease *lease);
/*
 * Whether we hold the Lease right now. Check this before doing work, because a process that was
 * suspended gets the `lost` callback late.
 */
bool dc_kube_lease_held(const struct dc_kube_lease *lease);
/*
 * Release the Lease, so that the next leader need not wait for it to expire. `done` is called
 * after the response or after `timeout_ms`. No other callbacks follow.
 */
void dc_kube_lease_release(struct dc_kube_lease *lease, uint32_t timeout_ms,
                           void (*done)(void *arg), void *arg);
/* Free `lease`, which may be NULL. A Lease that was not released simply expires. */
void dc_kube_lease_free(struct dc_kube_lease *lease);
