// SPDX-License-Identifier: Apache-2.0
/* claims/controller.h - the volume populator, as one of the controllers of decant-controller. */
#pragma once
#include <stdint.h>

#include "agents/settings.h"
#include "runtime/frame/controller.h"

struct dc_claims_settings {
    struct dc_agent_settings agents;
    const struct dc_opt_list *shared_caches; /* see dc_cache_is_shared() */
    uint64_t token_s;                        /* how long a token for an upload holds */
    uint64_t guard_s;                        /* after which a fill gets a guard; 0: never */
    uint64_t agent_check_s; /* between two checks of an agent; 0: it is checked once */
};
#define DC_CLAIMS_DEFAULTS \
    ((struct dc_claims_settings){.token_s = 3600, .guard_s = 30, .agent_check_s = 300})

/* Its settings are a struct dc_claims_settings. */
extern const struct dc_controller dc_claims_controller;
