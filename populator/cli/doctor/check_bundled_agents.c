// SPDX-License-Identifier: Apache-2.0
/*
 * cli/doctor/check_bundled_agents.c - checks the node agents that are bundled with CSI drivers.
 */
#include <string.h>

#include "cli/doctor/check.h"
#include "kube/object.h"
#include "runtime/storage/bundle.h"

#define TOPIC "bundles"
#define PAGE  "see deploy/docs/tasks/embedding.md"

static void check_bundle(const json_t *driver, const json_t *pods, struct cli_findings *f)
{
    const char *bundle = dc_driver_bundle(driver);
    char of_pod[DC_BUNDLE_SIZE];
    size_t i, n = 0, ready = 0;
    const json_t *pod;

    json_array_foreach (pods, i, pod) {
        if (strcmp(dc_pod_bundle(pod, of_pod), bundle) != 0 || dc_json_is_deleting(pod))
            continue;
        n++;
        if (dc_bundle_port(pod) == 0)
            cli_add_finding(
                f, CLI_WRONG, TOPIC, PAGE,
                "pod %s/%s has no port number in annotation " DC_ANNOTATION_AGENT_PORT,
                dc_namespace(pod), dc_name(pod));
        else if (!dc_json_has_condition(pod, "Ready"))
            cli_report_unready_pod(pod, TOPIC, f);
        else
            ready++;
    }
    if (n == 0)
        cli_add_finding(f, CLI_WRONG, TOPIC, PAGE,
                        "driver %s references bundle %s, but no pod in that namespace has the "
                        "label " DC_LABEL_BUNDLE "=%s",
                        dc_name(driver), bundle, strchr(bundle, '/') + 1);
    else if (ready > 0)
        cli_add_finding(f, CLI_OK, TOPIC, NULL,
                        "driver %s: %zu of %zu pods of bundle %s are ready", dc_name(driver),
                        ready, n, bundle);
}

void cli_check_bundles(const struct cli_observation *s, struct cli_findings *f)
{
    const json_t *driver;
    size_t i;

    json_array_foreach (s->list[CLI_DRIVERS].body, i, driver) {
        if (!dc_json_annotation(driver, DC_ANNOTATION_BUNDLE))
            continue;
        if (!dc_driver_bundle(driver)[0])
            cli_add_finding(f, CLI_WRONG, TOPIC, PAGE,
                            "driver %s: annotation " DC_ANNOTATION_BUNDLE
                            " is not NAMESPACE/NAME",
                            dc_name(driver));
        else if (cli_check_response(&s->list[CLI_BUNDLE_PODS], TOPIC, "pods of bundles", "", f))
            check_bundle(driver, s->list[CLI_BUNDLE_PODS].body, f);
    }
}
