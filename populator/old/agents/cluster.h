// SPDX-License-Identifier: Apache-2.0
/* agents/cluster.h - what the controllers that call agents know of the cluster, and how they are set up. */
#pragma once
#include <stdbool.h>
#include <string.h>
#include "agents/names.h"

#include "base/opts.h"
#include "kube/cache.h"

#define DC_AGENT_SELECTOR "app.kubernetes.io/name=decant-node"

/* Options of decant-controller. */
struct dc_agent_settings {
    bool listed_only; /* agents call no other drivers than direct_drivers */
    struct dc_opt_list direct_drivers;
    struct dc_opt_list plain_registries; /* that may be read without TLS */
};

/* Whether an administrator has listed the driver as one that agents may call. */
static inline bool dc_is_listed(const struct dc_agent_settings *settings, const char *driver)
{
    for (size_t i = 0; i < settings->direct_drivers.n; i++)
        if (strcmp(settings->direct_drivers.item[i], driver) == 0)
            return true;
    return false;
}

/* The objects of the cluster. A controller sets those that the functions it calls read. */
struct dc_caches {
    const struct dc_kube_cache *claims, *volumes, *classes, *drivers, *attachments;
    const struct dc_kube_cache *imports, *clones, *uploads;
    const struct dc_kube_cache *csinodes;
    /* For Clones. Kinds that may be missing in a cluster: then they are empty, and known is false. */
    const struct dc_kube_cache *snapshots, *contents, *snapshot_classes, *grants;
    bool snapshots_known, grants_known;
    /* Who writes a DataVolume is asked for the right to its source: see claims/. */
    const struct dc_kube_cache *datavolumes, *policies, *policy_bindings;
    const struct dc_kube_cache *cdi_configs;
    const struct dc_kube_cache *problems;  /* warnings in the hidden namespace */
    const struct dc_kube_cache *nodes;     /* metadata, spec and the versions on them */
    const struct dc_kube_cache *pods;      /* the agents'                            */
    const struct dc_kube_cache *workers;   /* ours in the hidden namespace        */
    const struct dc_kube_cache *templates; /* that of workers, or none            */
    const struct dc_kube_cache *users;     /* all pods: what of them dc_pod_trim() leaves */
    struct dc_placements
        *placements; /* counted from claims; observing a claim adds its choice */
};
