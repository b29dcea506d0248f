// SPDX-License-Identifier: Apache-2.0
/*
 * cli/doctor/observe_stuck_objects.c - lists Decant's objects and the events of agents, and
 * queries the gateways.
 */
#include "cli/doctor/observe_stuck_objects.h"

#include <string.h>

#include "base/system/required_memory.h"
#include "kube/object.h"

/* Timeout for querying a gateway. Not every API server can reach pods. */
#define GATEWAY_TIMEOUT_MS 5000

static void query_gateway(struct cli_session *session, struct cli_observation *s,
                          const json_t *pod)
{
    const json_t *container = json_array_get(dc_json_at(pod, "spec.containers"), 0);
    const json_t *port = dc_json_find(json_object_get(container, "ports"), "name", "http");
    dc_autofree char *name =
        dc_xasprintf("%s:%lld", dc_name(pod), (long long)dc_json_int(port, "containerPort"));
    struct cli_api_call q = {.request = {.verb = DC_KUBE_GET,
                                         .ref = {DC_KUBE_POD, s->ns, name, "proxy/failing"},
                                         .timeout_ms = GATEWAY_TIMEOUT_MS}};

    if (!port)
        return;
    cli_send_requests(session, &q, 1);
    (void)json_object_set(s->gateway_failures, dc_name(pod),
                          q.answer == DC_KUBE_DONE ? q.body : json_null());
    cli_api_call_done(&q);
}

static void list_into(struct cli_session *session, enum dc_kube_kind kind, const char *fields,
                      struct cli_api_call *q)
{
    const struct dc_kube_request list = {.ref.kind = kind, .field_selector = fields};

    q->answer = cli_list(session, &list, &q->body, &q->err);
}

void cli_observe_stuck(struct cli_session *session, struct cli_observation *s)
{
    const json_t *pod;
    size_t i;

    for (i = 0; i < DC_ACTIVE_KINDS; i++)
        list_into(session, dc_active_kinds[i], NULL, &s->active_objects[i]);
    list_into(session, DC_KUBE_EVENT, "involvedObject.kind=Pod,source=decant-controller",
              &s->pod_events);
    s->gateway_failures = json_object();
    json_array_foreach (s->list[CLI_PODS].body, i, pod) {
        const char *program = dc_json_label(pod, "app.kubernetes.io/name");

        if (program && strcmp(program, "decant-gateway") == 0 &&
            dc_json_has_condition(pod, "Ready"))
            query_gateway(session, s, pod);
    }
}

void cli_observed_stuck_done(struct cli_observation *s)
{
    for (size_t i = 0; i < DC_ACTIVE_KINDS; i++)
        cli_api_call_done(&s->active_objects[i]);
    cli_api_call_done(&s->pod_events);
    json_decref(s->gateway_failures);
}
