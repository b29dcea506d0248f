// SPDX-License-Identifier: Apache-2.0
/*
 * cli/doctor/check_sandbox.c - checks whether the node agents parse images in a complete
 * sandbox.
 */
#include "cli/doctor/check.h"

#include <string.h>

#include "base/num.h"

#define TOPIC "parsers"
#define PAGE  "deploy/docs/reference/sandbox.md"

static bool is_ready_agent(const json_t *pod)
{
    const char *name = dc_json_label(pod, "app.kubernetes.io/name");

    return name && strcmp(name, "decant-node") == 0 && dc_json_has_condition(pod, "Ready");
}

int64_t cli_sandboxing_port(const json_t *pod)
{
    const json_t *container;
    size_t i;

    json_array_foreach (dc_json_at(pod, "spec.containers"), i, container) {
        const json_t *port = dc_json_find(json_object_get(container, "ports"), "name", "http");

        if (port && is_ready_agent(pod))
            return dc_json_int(port, "containerPort");
    }
    return 0;
}

/* The number of agents with the same sandbox status, and details of the first one. */
struct group {
    size_t n;
    const char *node, *detail;
};

enum { COMPLETE_SANDBOX, PARTIAL_SANDBOX, REFUSING, NO_SANDBOX, NO_RESPONSE, GROUPS };

static void add_agent(struct group groups[GROUPS], const json_t *pod,
                      const struct cli_api_call *q)
{
    const char *missing = json_string_value(json_object_get(q->body, "missing"));
    struct group *g = &groups[NO_RESPONSE];
    const char *detail = q->err.kind != DC_OK
                             ? q->err.msg
                             : "it has no port named http, or its response is invalid";

    if (dc_json_text_is(q->body, "mode", "off")) {
        g = &groups[NO_SANDBOX];
    } else if (missing && dc_json_bool(q->body, "refuses")) {
        g = &groups[REFUSING];
        detail = missing;
    } else if (missing) {
        g = &groups[missing[0] ? PARTIAL_SANDBOX : COMPLETE_SANDBOX];
        detail = missing;
    }
    if (g->n++ > 0)
        return;
    g->node = dc_json_text_or_empty(pod, "spec.nodeName");
    g->detail = detail;
}

void cli_check_sandboxing(const struct cli_observation *s, struct cli_findings *f)
{
    struct group groups[GROUPS] = {0};
    const json_t *pod;
    size_t i, n = 0;

    if (!s->sandboxing) /* cli_check_agents() reports why there are no pods. */
        return;
    json_array_foreach (s->list[CLI_PODS].body, i, pod) {
        if (!is_ready_agent(pod))
            continue;
        n++;
        add_agent(groups, pod, &s->sandboxing[i]);
    }
    if (groups[COMPLETE_SANDBOX].n > 0)
        cli_add_finding(f, CLI_OK, TOPIC, NULL, "%zu of %zu agents use the complete sandbox",
                        groups[COMPLETE_SANDBOX].n, n);
    if (groups[PARTIAL_SANDBOX].n > 0)
        cli_add_finding(f, CLI_NOTE, TOPIC,
                        "see deploy/docs/reference/sandbox.md for what each part requires",
                        "%zu of %zu agents lack parts of the sandbox; on node %s: %.80s",
                        groups[PARTIAL_SANDBOX].n, n, groups[PARTIAL_SANDBOX].node,
                        groups[PARTIAL_SANDBOX].detail);
    if (groups[REFUSING].n > 0)
        cli_add_finding(f, CLI_WRONG, TOPIC,
                        "see deploy/docs/reference/sandbox.md for what each part requires",
                        "%zu of %zu agents have no sandbox, and leave their jobs to worker "
                        "pods; missing on node %s: %.80s",
                        groups[REFUSING].n, n, groups[REFUSING].node, groups[REFUSING].detail);
    if (groups[NO_SANDBOX].n > 0)
        cli_add_finding(f, CLI_NOTE, TOPIC, "remove --confinement=off; see " PAGE,
                        "%zu of %zu agents parse images in their own privileged process",
                        groups[NO_SANDBOX].n, n);
    if (groups[NO_RESPONSE].n > 0)
        cli_add_finding(
            f, CLI_SKIPPED, TOPIC, "check their metric decant_node_confinement instead",
            "%zu of %zu agents could not be queried; on node %s: %s", groups[NO_RESPONSE].n, n,
            groups[NO_RESPONSE].node, groups[NO_RESPONSE].detail);
}
