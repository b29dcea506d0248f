// SPDX-License-Identifier: Apache-2.0
/*
 * shared/agent_client/agent_bundles.c - finds the agents that vendors bundle with their CSI
 * drivers.
 */
#include "shared/agent_client/agent_bundles.h"

#include <string.h>

#define ANY_BUNDLE "*"

static void add_bundle_keys(const json_t *driver, struct dc_keys *ret)
{
    if (!dc_driver_bundle(driver)[0])
        return;
    dc_keys_add(ret, NULL, ANY_BUNDLE);
    dc_keys_add(ret, NULL, dc_driver_bundle(driver));
}

static const json_t *find_drivers(struct dc_view *view, const char *bundle)
{
    static const struct dc_index by_bundle = {DC_KUBE_CSIDRIVER, add_bundle_keys};

    return dc_view_find(view, &by_bundle, NULL, bundle);
}

const char *dc_get_driver_bundle(struct dc_view *view, const char *driver)
{
    return dc_driver_bundle(dc_view_get(view, DC_KUBE_CSIDRIVER, NULL, driver));
}

const json_t *dc_list_bundled_drivers(struct dc_view *view)
{
    return find_drivers(view, ANY_BUNDLE);
}

bool dc_bundle_is_retired(struct dc_view *view, const char *bundle, const char *driver)
{
    return strcmp(bundle, dc_get_driver_bundle(view, driver)) != 0 &&
           dc_count_agents(view, bundle, DC_ANY_NODE, false) == 0;
}

bool dc_is_agent(struct dc_view *view, const json_t *pod)
{
    char bundle[DC_BUNDLE_SIZE];

    return dc_is_own_agent(view->config, pod) ||
           json_array_size(find_drivers(view, dc_pod_bundle(pod, bundle))) > 0;
}

size_t dc_count_all_agents(struct dc_view *view, bool ready)
{
    const json_t *drivers = find_drivers(view, ANY_BUNDLE), *driver;
    size_t i, n = dc_count_agents(view, DC_OWN_AGENTS, DC_ANY_NODE, ready);

    json_array_foreach (drivers, i, driver) {
        const char *bundle = dc_driver_bundle(driver);

        /* Several drivers may reference the same bundle, so count it only for the first. */
        if (json_array_get(find_drivers(view, bundle), 0) == driver)
            n += dc_count_agents(view, bundle, DC_ANY_NODE, ready);
    }
    return n;
}

const char *dc_describe_agents(struct dc_view *view, const char *bundle)
{
    if (!bundle[0])
        return "the decant-node DaemonSet";
    return json_string_value(dc_view_hold(view, json_sprintf("the pods of bundle %s", bundle)));
}
