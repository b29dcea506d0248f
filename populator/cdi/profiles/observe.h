// SPDX-License-Identifier: Apache-2.0
/* profiles/observe.h - what is there of a storage class and its profile, or of CDIConfig and CDI. Only reads. */
#pragma once
#include "base/json.h"
#include "kube/cache.h"
#include "profiles/plan.h"

struct dc_profiles_caches {
    const struct dc_kube_cache *classes, *snapshot_classes, *profiles, *configs, *cdis;
};

struct dc_profiles_observation {
    struct dc_profiles_observed observed;
    const json_t *class; /* borrowed from the caches, until the loop runs again               */
    const json_t
        *object;    /* the same: the profile, the CDIConfig or the CDI object to change  */
    json_t *wanted; /* owned: the status of the object; for the CDIConfig its spec, too  */
};

/* class_name "": the cluster. upload_url: see config.h. now: RFC 3339. */
void dc_profiles_observe(const struct dc_profiles_caches *caches, const char *class_name,
                         const char *upload_url, const char *now,
                         struct dc_profiles_observation *ret);
void dc_profiles_observation_done(struct dc_profiles_observation *o);
