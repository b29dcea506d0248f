// SPDX-License-Identifier: Apache-2.0
/*
 * cli/doctor/check_source_policy.c - checks that address rules and proxies apply to agents,
 * worker pods and bundled agents alike.
 *
 * Users choose among the three by their StorageClass. The chart shares the address rules
 * between them, but kustomize cannot.
 */
#include <string.h>
#include <strings.h>

#include "base/num.h"
#include "base/text/text.h"
#include "cli/doctor/check.h"
#include "kube/object.h"
#include "runtime/storage/bundle.h"

#define TOPIC "sources"

static bool has_option(const json_t *pod_spec, const char *option)
{
    dc_autojson json_t *values = cli_pod_option_values(pod_spec, option);

    return json_array_size(values) > 0;
}

static bool has_variable(const json_t *pod_spec, const char *name)
{
    const json_t *container, *variable;
    size_t i, k;

    json_array_foreach (dc_json_at(pod_spec, "containers"), i, container)
        json_array_foreach (dc_json_at(container, "env"), k, variable)
            if (strcasecmp(dc_json_text_or_empty(variable, "name"), name) == 0)
                return true;
    return false;
}

/* Returns the pod spec of one of Decant's own agents, or NULL. */
static const json_t *find_agent_spec(const struct cli_observation *s)
{
    const json_t *pod;
    size_t i;

    json_array_foreach (s->list[CLI_PODS].body, i, pod)
        if (strcmp(dc_text(dc_json_label(pod, "app.kubernetes.io/name")), "decant-node") == 0)
            return dc_json_at(pod, "spec");
    return NULL;
}

static bool has_bundles(const struct cli_observation *s)
{
    const json_t *driver;
    size_t i;

    json_array_foreach (s->list[CLI_DRIVERS].body, i, driver)
        if (dc_json_annotation(driver, DC_ANNOTATION_BUNDLE))
            return true;
    return false;
}

void cli_check_source_policy(const struct cli_observation *s, struct cli_findings *f)
{
    static const struct {
        bool (*has)(const json_t *pod_spec, const char *name);
        const char *of_agents, *of_controller;
    } settings[] = {{has_option, "--deny-address", "--bundle-deny-address"},
                    {has_variable, "HTTP_PROXY", "BUNDLE_HTTP_PROXY"},
                    {has_variable, "HTTPS_PROXY", "BUNDLE_HTTPS_PROXY"}};
    const json_t *agent = find_agent_spec(s);
    const json_t *worker = dc_json_at(s->object[CLI_WORKER_TEMPLATE].body, "template.spec");
    const json_t *controller = dc_json_at(s->object[CLI_DEPLOYMENT].body, "spec.template.spec");

    for (size_t i = 0; i < DC_LEN(settings); i++) {
        const char *name = settings[i].of_agents;
        const bool in_agent = settings[i].has(agent, name);
        const bool in_worker = settings[i].has(worker, name);

        if (agent && worker && in_agent != in_worker)
            cli_add_finding(f, CLI_WRONG, TOPIC,
                            "set it in both the DaemonSet decant-node and the PodTemplate "
                            "decant-worker",
                            "%s does not apply to %s", name,
                            in_agent ? "worker pods" : "node agents");
        if ((in_agent || in_worker) && controller && has_bundles(s) &&
            !settings[i].has(controller, settings[i].of_controller))
            cli_add_finding(
                f, CLI_WRONG, TOPIC, "see deploy/docs/reference/bundles.md",
                "%s does not apply to bundled agents, because the controller has no %s", name,
                settings[i].of_controller);
    }
}
