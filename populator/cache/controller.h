// SPDX-License-Identifier: Apache-2.0
/*
 * cache/controller.h - the controller of the volume cache. It enforces limits, evicts volumes,
 * and creates spares (pre-populated clones). See shared/volumes/cache_pvc.h.
 */
#pragma once
#include "base/num.h"
#include "cache/plan.h"
#include "runtime/frame/controller.h"

#define DC_CACHE_DEFAULTS      \
    ((struct dc_cache_limits){ \
        .cluster_bytes = 500 * DC_GIB, .namespace_bytes = 100 * DC_GIB, .max_days = 30})

/* The cache controller. Its settings are a struct dc_cache_limits. */
extern const struct dc_controller dc_cache_controller;
