// SPDX-License-Identifier: Apache-2.0
/* claims/direct_mode.c - see direct_mode.h. */
#include "claims/direct_mode.h"

#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "claims/observe.h"
#include "plan/known_drivers.h"

/* Long beside what a failed try costs, and short beside what it takes to put a driver right. */
#define REFUSED_MS 600000u

void dc_refusals_add(struct dc_refusals *r, const char *driver, uint64_t now_ms)
{
    struct dc_refusal *to = &r->item[0];

    for (size_t i = 0; i < DC_LEN(r->item); i++) {
        if (strcmp(r->item[i].driver, driver) == 0) {
            to = &r->item[i];
            break;
        }
        if (r->item[i].until_ms < to->until_ms)
            to = &r->item[i];
    }
    (void)snprintf(to->driver, sizeof to->driver, "%s", driver);
    to->until_ms = now_ms + REFUSED_MS;
}

bool dc_refusals_has(const struct dc_refusals *r, const char *driver, uint64_t now_ms)
{
    for (size_t i = 0; i < DC_LEN(r->item); i++)
        if (now_ms < r->item[i].until_ms && strcmp(r->item[i].driver, driver) == 0)
            return true;
    return false;
}

/* Without a node, any agent will do: most clusters have one on each. */
static bool has_agent(const struct dc_caches *caches, const char *node)
{
    struct dc_agent_pod pod;

    for (void *it = dc_kube_cache_first(caches->pods); it;
         it = dc_kube_cache_next(caches->pods, it))
        if (dc_agent_pod_ready(dc_kube_cache_object(it), &pod) &&
            (!node[0] || strcmp(pod.node, node) == 0))
            return true;
    return false;
}

bool dc_is_direct(const struct dc_observe_config *config, const struct dc_caches *caches,
                  const char *driver, const char *node, uint64_t now_ms)
{
    if (dc_is_listed(config->agents, driver))
        return true;
    return !config->agents->listed_only && dc_driver_is_known(driver) &&
           !(config->refusals && dc_refusals_has(config->refusals, driver, now_ms)) &&
           has_agent(caches, node);
}
