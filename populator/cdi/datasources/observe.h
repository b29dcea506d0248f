// SPDX-License-Identifier: Apache-2.0
/* datasources/observe.h - what a DataSource names, and how far that is. Only reads. */
#pragma once
#include "base/json.h"
#include "datasources/plan.h"
#include "kube/cache.h"

struct dc_ds_caches {
    const struct dc_kube_cache *datasources, *claims, *snapshots, *datavolumes, *volumes;
};

/* Borrowed from the caches, until the loop runs again. */
struct dc_ds_observation {
    struct dc_ds_observed observed;
    const json_t *origin; /* the claim or snapshot; NULL: there is none */
};

/* source: spec.source of a DataVolume or DataSource in namespace ns, which is that of what is named without one. */
struct dc_ds_ref dc_ds_read_source(const json_t *source, const char *ns);

void dc_ds_observe(const struct dc_ds_caches *caches, const json_t *datasource,
                   struct dc_ds_observation *ret);
