// SPDX-License-Identifier: Apache-2.0
/*
 * cli/doctor/check_bundled_agents.c - checks the node agents that are bundled with CSI drivers.
 *
 * Such a pod is ready even if its agent cannot start, so only the controller's report shows
 * that the agents work.
 */
#include <string.h>

#include "base/text/text.h"
#include "cli/doctor/check.h"
#include "kube/object.h"
#include "runtime/storage/bundle.h"

#define TOPIC "bundles"
#define PAGE  "see deploy/docs/reference/bundles.md"

/* Reports the bundle's pods that cannot work, and returns how many are ready. */
static size_t check_pods(const json_t *driver, const json_t *pods, struct cli_findings *f)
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
    return ready;
}

static void check_responses(const json_t *driver, const json_t *report, size_t ready,
                            struct cli_findings *f)
{
    const char *bundle = dc_driver_bundle(driver);
    const size_t responding = (size_t)dc_json_int(report, "responding");
    const json_t *version;
    size_t i;

    if (dc_json_int(report, "silent") > 0)
        cli_add_finding(
            f, CLI_WRONG, TOPIC, "read the log of the container decant-node in that pod",
            "driver %s: only %zu of %zu agents of bundle %s respond: %s", dc_name(driver),
            responding, ready, bundle, dc_json_text_or_empty(report, "problem"));
    else if (responding < ready)
        cli_add_finding(
            f, CLI_NOTE, TOPIC, "run this command again in a minute",
            "driver %s: the controller has checked only %zu of %zu agents of bundle %s",
            dc_name(driver), responding, ready, bundle);
    else
        cli_add_finding(f, CLI_OK, TOPIC, NULL,
                        "driver %s: %zu of %zu agents of bundle %s respond", dc_name(driver),
                        ready, ready, bundle);
    json_array_foreach (dc_json_at(report, "versions"), i, version)
        if (json_string_length(version) == 0)
            cli_add_finding(
                f, CLI_NOTE, TOPIC, PAGE,
                "bundle %s has agents of version 0.6.0 or earlier, so worker pods do "
                "some of their work",
                bundle);
}

static void check_bundle(const struct cli_observation *s, const json_t *driver,
                         struct cli_findings *f)
{
    const struct cli_api_call *lease = &s->object[CLI_BUNDLES_LEASE];
    const char *text = lease->answer == DC_KUBE_DONE
                           ? dc_json_annotation_or_empty(lease->body, DC_ANNOTATION_AGENTS)
                           : "";
    dc_autojson json_t *reports = json_loads(text, 0, NULL);
    const size_t ready = check_pods(driver, s->list[CLI_BUNDLE_PODS].body, f);

    if (ready > 0 && (lease->answer == DC_KUBE_NOT_FOUND ||
                      cli_check_response(lease, TOPIC, "Lease " DC_BUNDLES_LEASE, "", f)))
        check_responses(driver, json_object_get(reports, dc_driver_bundle(driver)), ready, f);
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
            check_bundle(s, driver, f);
    }
}
