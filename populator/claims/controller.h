// SPDX-License-Identifier: Apache-2.0
/*
 * claims/controller.h - the volume populator, as one of the controllers of decant-controller.
 */
#pragma once
#include <stdint.h>

#include "runtime/frame/controller.h"
#include "shared/agent_client/agent_settings.h"

struct dc_claims_settings {
    struct dc_agent_settings agents;
    /* The caches that namespaces may share. See dc_cache_is_shared(). */
    const struct dc_opt_list *shared_caches;
    uint64_t token_s; /* The lifetime of an upload token. */
    /*
     * How long a fill runs before its node gets an idle pod that keeps autoscalers from
     * removing the node. 0 disables these pods.
     */
    uint64_t guard_s;
    /*
     * The interval between health checks of an agent. With 0, each agent is checked only once.
     */
    uint64_t agent_check_s;
};
#define DC_CLAIMS_DEFAULTS \
    ((struct dc_claims_settings){.token_s = 3600, .guard_s = 30, .agent_check_s = 300})

/* The volume populator. Its settings are a struct dc_claims_settings. */
extern const struct dc_controller dc_claims_controller;
