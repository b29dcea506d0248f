// SPDX-License-Identifier: Apache-2.0
/* datavolumes/choose_class.h - the storage class of a new claim, and what its StorageProfile and CDIConfig say. */
#pragma once
#include "datavolumes/objects.h"
#include "kube/cache.h"

struct dc_dv_class_caches {
    const struct dc_kube_cache *classes, *profiles, *configs;
};

/* Write class_name, class, profile and overhead of *ret, borrowed from the caches until the loop runs again. */
void dc_dv_choose_class(const struct dc_dv_class_caches *caches, const json_t *dv,
                        struct dc_dv_defaults *ret);
