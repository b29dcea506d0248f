// SPDX-License-Identifier: Apache-2.0
/*
 * cli/doctor/check_stuck_objects.c - finds operations that keep failing although all pods are
 * Ready.
 */
#include "cli/doctor/check.h"

#include "base/num.h"
#include "base/system/required_memory.h"
#include "base/text/text.h"
#include "cli/common/text_output.h"
#include "cli/common/wait.h"
#include "kube/object.h"

#define SHOWN_PER_KIND 10u
/*
 * Ignore older AgentUnreachable Events. The controller repeats them more often while the
 * problem lasts.
 */
#define EVENT_FRESH_MS 300000
/* Gateway failures shorter than this are tolerated, since an agent may be restarting. */
#define GATEWAY_FAILING_S 60u

static const json_t *find_last_event(const json_t *events, const json_t *pod,
                                     const char *reason)
{
    const json_t *event, *last = NULL;
    size_t i;

    json_array_foreach (events, i, event)
        if (dc_json_text_is(event, "involvedObject.uid", dc_uid(pod)) &&
            dc_json_text_is(event, "metadata.namespace", dc_namespace(pod)) &&
            dc_json_text_is(event, "reason", reason) &&
            dc_time_ms(event, "lastTimestamp") > dc_time_ms(last, "lastTimestamp"))
            last = event;
    return last;
}

/*
 * Report agents that the controller cannot reach. Ignore events from a former leader, which
 * could never report that the agent is back.
 */
static void check_agents(const struct cli_observation *s, const json_t *pods,
                         struct cli_findings *f)
{
    const int64_t led_ms = dc_time_ms(s->object[CLI_LEASE].body, "spec.acquireTime");
    const json_t *events = s->pod_events.body, *pod;
    size_t i;

    json_array_foreach (pods, i, pod) {
        const json_t *failure = find_last_event(events, pod, "AgentUnreachable");
        const int64_t failed_ms = dc_time_ms(failure, "lastTimestamp");

        if (failed_ms > DC_MAX(led_ms, s->now_ms - EVENT_FRESH_MS) &&
            failed_ms >
                dc_time_ms(find_last_event(events, pod, "AgentReachable"), "lastTimestamp"))
            cli_add_finding(f, CLI_WRONG, "agents",
                            "check the network and the network policies between the controller "
                            "and that node",
                            "pod %s: %s", dc_name(pod),
                            dc_json_text_or_empty(failure, "message"));
    }
}

static void check_gateway(const struct cli_observation *s, const char *pod, const json_t *page,
                          struct cli_findings *f)
{
    static const char *const peers[][2] = {{"api", "the API server"},
                                           {"agents", "the node agents"}};
    dc_autofree char *advice = dc_xasprintf("kubectl logs -n %s %s", s->ns, pod);
    char age[CLI_AGE_TEXT];

    if (json_is_null(page))
        cli_add_finding(f, CLI_SKIPPED, "gateways", NULL,
                        "pod %s could not be queried through the API server", pod);
    for (size_t i = 0; i < DC_LEN(peers); i++) {
        const int64_t failing_s = dc_json_int(page, peers[i][0]);

        if (failing_s > (int64_t)DC_MIN(s->stuck_after_s, (uint64_t)GATEWAY_FAILING_S))
            cli_add_finding(f, CLI_WRONG, "gateways", advice,
                            "pod %s has not reached %s for %s", pod, peers[i][1],
                            cli_age_text(failing_s, age));
    }
}

/*
 * Whether the object is waiting because of an error. Other waits are normal, such as for an
 * upload or for the first consumer.
 */
static bool waits_after_error(const json_t *object, const struct dc_activity *a)
{
    /* The owning PVC or DataVolume already reports the same error. */
    if (dc_find_owner(object, "PersistentVolumeClaim") || dc_find_owner(object, "DataVolume"))
        return false;
    return a->state == DC_STATE_WAITING &&
           (dc_json_condition(object, "Stalled") || dc_ends_with(a->reason, "NotFound"));
}

static void check_objects(const struct cli_observation *s, const char *kind,
                          const struct cli_api_call *q, struct cli_findings *f)
{
    const int64_t timeout_ms = (int64_t)DC_MIN(s->stuck_after_s, (uint64_t)INT32_MAX) * 1000;
    char age[CLI_AGE_TEXT];
    const json_t *object;
    size_t i, stuck = 0, waiting = 0;

    if (!cli_check_response(q, "objects", kind, NULL, f))
        return;
    json_array_foreach (q->body, i, object) {
        const struct dc_activity a = dc_activity_of(object);
        const json_t *history = dc_json_condition(object, "Unambiguous");

        if (dc_state_at(&a, s->now_ms, timeout_ms) == DC_STATE_STUCK &&
            ++stuck <= SHOWN_PER_KIND)
            cli_add_finding(
                f, CLI_WRONG, "objects", NULL, "%s %s/%s has been stuck for %s: %s: %s", kind,
                dc_namespace(object), dc_name(object),
                cli_age_text((s->now_ms - a.failing_ms) / 1000, age), a.reason, a.message);
        if (dc_json_text_is(history, "status", "False") && ++waiting <= SHOWN_PER_KIND)
            cli_add_finding(f, CLI_NOTE, "objects", NULL, "%s %s/%s needs attention: %s", kind,
                            dc_namespace(object), dc_name(object),
                            dc_json_text_or_empty(history, "message"));
        if (dc_json_text_is(dc_json_condition(object, "Scheduled"), "reason", "Suspended") &&
            ++waiting <= SHOWN_PER_KIND)
            cli_add_finding(f, CLI_NOTE, "objects", NULL,
                            "schedule %s/%s is suspended. To resume it, run: kubectl decant "
                            "schedule %s --resume -n %s",
                            dc_namespace(object), dc_name(object), dc_name(object),
                            dc_namespace(object));
        if (waits_after_error(object, &a) && ++waiting <= SHOWN_PER_KIND)
            cli_add_finding(f, CLI_NOTE, "objects", NULL, "%s %s/%s needs attention: %s: %s",
                            kind, dc_namespace(object), dc_name(object), a.reason, a.message);
    }
    if (waiting > SHOWN_PER_KIND)
        cli_add_finding(f, CLI_NOTE, "objects", NULL, "%zu more %ss need attention",
                        waiting - SHOWN_PER_KIND, kind);
    if (stuck > SHOWN_PER_KIND)
        cli_add_finding(f, CLI_WRONG, "objects", NULL, "%zu more %ss are stuck",
                        stuck - SHOWN_PER_KIND, kind);
}

void cli_check_stuck_objects(const struct cli_observation *s, struct cli_findings *f)
{
    const char *pod;
    json_t *page;

    if (cli_check_response(&s->pod_events, "agents", "events of agents", NULL, f)) {
        check_agents(s, s->list[CLI_PODS].body, f);
        check_agents(s, s->list[CLI_BUNDLE_PODS].body, f);
    }
    json_object_foreach (s->gateway_failures, pod, page)
        check_gateway(s, pod, page, f);
    for (size_t i = 0; i < DC_ACTIVE_KINDS; i++)
        check_objects(s, dc_kube_resource(dc_active_kinds[i])->kind, &s->active_objects[i], f);
}
