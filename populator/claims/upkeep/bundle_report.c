// SPDX-License-Identifier: Apache-2.0
/* claims/upkeep/bundle_report.c - writes the results of the health checks to a Lease. */
#include "claims/upkeep/bundle_report.h"

#include <stdlib.h>

#include "base/num.h"
#include "base/system/required_memory.h"
#include "base/text/text_list.h"
#include "claims/upkeep/agent_health_checks.h"
#include "shared/agent_client/agent_bundles.h"

/* The minimum interval between reports. A rollout changes the result for every node. */
#define INTERVAL_MS 2000u

enum { STEP_NONE, STEP_READ, STEP_WRITE };

static void add_agent(json_t *report, const struct dc_agent_health *h)
{
    json_t *bundle = dc_json_object_at(report, h->bundle);
    const char *count = h->failures > 0 ? "silent" : "responding";

    (void)dc_json_put(bundle, count, json_integer(dc_json_int(bundle, count) + 1));
    if (h->failures == 0 &&
        !dc_json_strings_contain(dc_json_at(bundle, "versions"), h->version))
        (void)dc_json_append(bundle, "versions", json_string(h->version));
    if (h->failures > 0 && !dc_json_at(bundle, "problem"))
        (void)dc_json_put(bundle, "problem", json_string(h->problem));
}

static char *format_report(const struct dc_claims *c)
{
    dc_autojson json_t *report = json_object();

    for (const struct dc_agent_health *h = NULL; (h = dc_next_agent_health(c, h));)
        if (h->bundle[0])
            add_agent(report, h);
    return dc_xcheck(json_dumps(report, JSON_COMPACT | JSON_SORT_KEYS));
}

static void write_report(const struct dc_view *view, const json_t *lease,
                         struct dc_outcome *out)
{
    dc_autofree char *text = format_report(view->context);

    if (strcmp(text, dc_json_annotation_or_empty(lease, DC_ANNOTATION_AGENTS)) == 0)
        return;
    json_t *body =
        json_pack("{ss ss s{ss ss s{ss ss} s{ss}}}", "apiVersion", "coordination.k8s.io/v1",
                  "kind", "Lease", "metadata", "namespace", view->config->ns, "name",
                  DC_BUNDLES_LEASE, "labels", DC_LABEL_MANAGED_BY, DC_CONTROLLER,
                  DC_LABEL_NO_BACKUP, "true", "annotations", DC_ANNOTATION_AGENTS, text);

    out->step = STEP_WRITE;
    if (lease)
        dc_merge(out, DC_KUBE_LEASE, lease, body);
    else
        dc_create(out, DC_KUBE_LEASE, body);
}

static void reconcile_report(struct dc_view *view, const json_t *object, void *state,
                             struct dc_outcome *out)
{
    const struct dc_answer *read = view->step == STEP_READ ? view->answers : NULL;
    uint64_t *next_ms = state;

    (void)object;
    if (view->config->release || json_array_size(dc_list_bundled_drivers(view)) == 0) {
        out->finished = true;
    } else if (read && (read->answer == DC_KUBE_DONE || read->answer == DC_KUBE_NOT_FOUND)) {
        *next_ms = view->now_ms + INTERVAL_MS;
        write_report(view, read->answer == DC_KUBE_DONE ? read->body : NULL, out);
    } else if (view->now_ms < *next_ms) {
        dc_wake_in(out, *next_ms - view->now_ms);
    } else {
        dc_read(out, DC_KUBE_LEASE, view->config->ns, DC_BUNDLES_LEASE);
        out->step = STEP_READ;
    }
}

const struct dc_reconciler dc_bundle_report_reconciler = {
    .single = true,
    .state_size = sizeof(uint64_t),
    .reconcile = reconcile_report,
};
