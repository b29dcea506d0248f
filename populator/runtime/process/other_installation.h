// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/process/other_installation.h - finds out whether another installation of Decant
 * serves the cluster.
 *
 * An installation is a namespace with the ServiceAccount decant-controller. The holder of the
 * cluster-wide Lease is such a namespace. It serves the cluster for as long as it has that
 * ServiceAccount, even while none of its controllers runs. deploy/lib/installations.sh and the
 * Helm chart recognise an installation in the same way.
 */
#pragma once
#include "kube/client.h"

/* The cluster-wide Lease. deploy/rbac/installation.yaml grants access to it. */
#define DC_CLUSTER_LEASE_NS   "kube-system"
#define DC_CLUSTER_LEASE_NAME "decant-installation"

struct dc_installation_search {
    struct dc_kube *kube;
    const char *ns; /* This installation's namespace. */
    /*
     * `other` is the namespace of the installation that serves the cluster instead of this one,
     * or NULL. `err` is NULL unless the search has failed. Both are valid during the call.
     */
    void (*done)(struct dc_installation_search *search, const char *other,
                 const struct dc_err *err);

    /* Private, and initially zero. */
    struct dc_kube_call *call;
    json_t *candidates; /* The namespaces that remain to be checked. */
};

/* Start a search, unless one is running. `done` may be called before this returns. */
void dc_find_other_installation(struct dc_installation_search *search);
/* Stop a running search without calling `done`. */
void dc_cancel_installation_search(struct dc_installation_search *search);
