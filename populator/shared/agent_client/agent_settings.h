// SPDX-License-Identifier: Apache-2.0
/*
 * shared/agent_client/agent_settings.h - the controller's options for CSI drivers, plain HTTP
 * registries and token services.
 */
#pragma once
#include <stdbool.h>
#include <string.h>

#include "base/program/opts.h"
#include "shared/source_spec/token_services.h"

/* Options of decant-controller. */
struct dc_agent_settings {
    bool listed_only; /* Agents may call only the CSI drivers in `direct_drivers`. */
    struct dc_opt_list direct_drivers;
    struct dc_opt_list plain_registries; /* Registries that may be read without TLS. */
    struct dc_token_services token_services;
};

/* Whether an administrator has listed the driver as one that agents may call. */
static inline bool dc_is_direct_driver(const struct dc_agent_settings *settings,
                                       const char *driver)
{
    for (size_t i = 0; i < settings->direct_drivers.n; i++)
        if (strcmp(settings->direct_drivers.item[i], driver) == 0)
            return true;
    return false;
}
