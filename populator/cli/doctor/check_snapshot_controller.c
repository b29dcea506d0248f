// SPDX-License-Identifier: Apache-2.0
/*
 * cli/doctor/check_snapshot_controller.c - checks that drivers with node-local volumes, such as
 * the reference driver, can take snapshots.
 *
 * With --node-deployment, csi-snapshotter handles only the snapshots that are labelled for its
 * node. The snapshot-controller adds that label only with --enable-distributed-snapshotting.
 */
#include "cli/doctor/check.h"

#include <string.h>

#include "base/text/text_list.h"
#include "kube/object.h"

#define OPTION "--enable-distributed-snapshotting"
#define GUIDE  "deploy/docs/tasks/reference-driver.md"

static const json_t *find_container(const json_t *workload, const char *image)
{
    const json_t *container;
    size_t i;

    json_array_foreach (dc_json_at(workload, "spec.template.spec.containers"), i, container)
        if (strstr(dc_json_text_or_empty(container, "image"), image))
            return container;
    return NULL;
}

/* Go programs accept a flag with one or two hyphens, and with or without "=true". */
static bool has_flag(const json_t *container, const char *flag)
{
    char with_value[64];
    const char *const forms[] = {flag, flag + 1, with_value, with_value + 1, NULL};

    (void)snprintf(with_value, sizeof with_value, "%s=true", flag);
    for (const char *const *form = forms; *form; form++)
        if (dc_json_strings_contain(json_object_get(container, "args"), *form) ||
            dc_json_strings_contain(json_object_get(container, "command"), *form))
            return true;
    return false;
}

const char *cli_find_per_node_snapshotter(const struct cli_observation *s)
{
    const json_t *class;
    size_t i;

    json_array_foreach (s->list[CLI_SNAPSHOT_CLASSES].body, i, class) {
        const char *driver = dc_json_text_or_empty(class, "driver");

        if (driver[0] &&
            has_flag(find_container(cli_find_plugin_daemonset(s, driver), "csi-snapshotter"),
                     "--node-deployment"))
            return driver;
    }
    return NULL;
}

void cli_check_snapshot_controller(const struct cli_observation *s, struct cli_findings *f)
{
    const char *driver = cli_find_per_node_snapshotter(s);
    const json_t *deployment, *without_option = NULL;
    size_t i;

    if (!driver ||
        !cli_check_response(&s->list[CLI_DEPLOYMENTS], "snapshots", "Deployments", NULL, f))
        return;
    json_array_foreach (s->list[CLI_DEPLOYMENTS].body, i, deployment) {
        const json_t *container = find_container(deployment, "snapshot-controller");

        if (has_flag(container, OPTION)) {
            cli_add_finding(f, CLI_OK, "snapshots", NULL,
                            "the snapshot-controller supports driver %s", driver);
            return;
        }
        without_option = container ? deployment : without_option;
    }
    if (without_option)
        cli_add_finding(
            f, CLI_WRONG, "snapshots", "add that option, and let it read Nodes; see " GUIDE,
            "snapshots of driver %s never complete, because Deployment %s/%s lacks " OPTION,
            driver, dc_namespace(without_option), dc_name(without_option));
    else
        cli_add_finding(f, CLI_NOTE, "snapshots",
                        "unless it runs in the control plane, install it; see " GUIDE,
                        "driver %s needs a snapshot-controller with " OPTION
                        ", and no Deployment runs one",
                        driver);
}
