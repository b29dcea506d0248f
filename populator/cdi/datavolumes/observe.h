// SPDX-License-Identifier: Apache-2.0
/* datavolumes/observe.h - what is there of a DataVolume, its claim and its source. Only reads. */
#pragma once
#include "datasources/observe.h"
#include "datavolumes/entry.h"
#include "datavolumes/objects.h"
#include "kube/cache.h"
#include "spec/spec.h"

struct dc_dv_caches {
    const struct dc_kube_cache *datavolumes, *claims, *populations, *snapshots, *datasources;
    const struct dc_kube_cache *volumes;
    struct dc_dv_class_caches of_class;
    const struct dc_kube_cache *sources[DC_DV_UPLOAD + 1]; /* by enum dc_dv_source */
};

/* Borrowed from the caches, until the loop runs again. */
struct dc_dv_observation {
    struct dc_dv_observed observed;
    const json_t *dv;        /* NULL: it is gone */
    const json_t *claim;     /* NULL: there is none */
    const json_t *source;    /* the same */
    struct dc_ds_ref origin; /* what a new Clone is to be of; NOTHING: that is not known */
    struct dc_dv_defaults defaults;
    const json_t *cloned;   /* what the claim is cloned from, while the Clone is there; NULL */
    const char *clone_type; /* how the claim is cloned; "": it is not, or nobody knows yet */
    char why[2 * DC_DS_TEXT_SIZE]; /* for observed.reference.message, or that of population */
};

void dc_dv_observe(const struct dc_dv_caches *caches, struct dc_dv_entry *e,
                   struct dc_dv_observation *ret);
