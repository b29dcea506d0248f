// SPDX-License-Identifier: Apache-2.0
/*
 * cli/doctor/check_kubelet_dir.c - checks that the node agents use kubelet's real directory.
 *
 * /var/lib/kubelet exists even where kubelet uses another directory, so the agents start
 * anyway.
 */
#include "cli/doctor/check.h"

#include "base/text/text.h"

static bool sees_any_driver(const json_t *sockets, const json_t *drivers)
{
    const json_t *socket, *driver;
    size_t i, k;

    json_array_foreach (drivers, i, driver)
        json_array_foreach (sockets, k, socket)
            if (json_is_string(socket) && dc_starts_with(json_string_value(socket),
                                                         dc_json_text_or_empty(driver, "name")))
                return true;
    return false;
}

void cli_check_kubelet_dir(const struct cli_observation *s, struct cli_findings *f)
{
    const char *example_node = "", *example_dir = "";
    size_t i, wrong = 0, unknown = 0;
    const json_t *pod;

    json_array_foreach (s->driver_sockets ? s->list[CLI_PODS].body : NULL, i, pod) {
        const char *node = dc_json_text_or_empty(pod, "spec.nodeName");
        const json_t *drivers = dc_json_at(
            dc_json_find(s->list[CLI_CSINODES].body, "metadata.name", node), "spec.drivers");
        const json_t *page = s->driver_sockets[i].body,
                     *sockets = json_object_get(page, "sockets");

        if (cli_sandboxing_port(pod) == 0 || json_array_size(drivers) == 0)
            continue;
        unknown += !sockets;
        if (sockets && !sees_any_driver(sockets, drivers) && wrong++ == 0) {
            example_node = node;
            example_dir = dc_json_text_or_empty(page, "kubeletDir");
        }
    }
    if (wrong > 0)
        cli_add_finding(
            f, CLI_WRONG, "agents",
            "set the Helm value node.kubeletDir to kubelet's --root-dir, or use "
            "deploy/kubelet-dir. k0s has /var/lib/k0s/kubelet, and MicroK8s "
            "/var/snap/microk8s/common/var/lib/kubelet",
            "the agent on node %s%s finds none of the registered CSI drivers in %.200s",
            example_node, wrong > 1 ? ", like others," : "", example_dir);
    if (unknown > 0)
        cli_add_finding(f, CLI_SKIPPED, "agents", NULL,
                        "kubelet's directory: %zu of the agents are outdated, or the API "
                        "server cannot reach their http port",
                        unknown);
}
