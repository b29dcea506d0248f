// SPDX-License-Identifier: Apache-2.0
/*
 * shared/volumes/unwritten_periods.c - keeps the periods in the caches' pod history, by
 * namespace and PVC.
 */
#include "shared/volumes/unwritten_periods.h"

#include <stdlib.h>
#include <string.h>

#include "runtime/frame/cached_pod.h"
#include "shared/agent_client/pod_lookup.h"

const char *dc_get_unwritten_period(struct dc_view *view, const json_t *claim)
{
    json_t *periods =
        dc_json_object_at(dc_caches_get_pod_history(view->caches), dc_namespace(claim));

    if (!json_object_get(periods, dc_name(claim)))
        dc_json_put(periods, dc_name(claim),
                    json_sprintf("%08x%08x", arc4random(), arc4random()));
    return json_string_value(json_object_get(periods, dc_name(claim)));
}

void dc_end_unwritten_period(struct dc_caches *caches, const char *ns, const char *claim)
{
    json_t *history = dc_caches_get_pod_history(caches),
           *periods = json_object_get(history, ns);

    (void)json_object_del(periods, claim); /* Most PVCs have none. */
    if (json_object_size(periods) == 0 || strcmp(claim, DC_ANY_CLAIM) == 0)
        (void)json_object_del(history, ns);
}

/* A reconcile would miss a pod that starts and ends before its turn. */
void dc_record_pod_writes(struct dc_caches *caches, const json_t *pod)
{
    const json_t *written = dc_pod_runs(pod) ? dc_json_at(pod, "spec.written") : NULL, *claim;
    size_t i;

    json_array_foreach (written, i, claim)
        dc_end_unwritten_period(caches, dc_namespace(pod), json_string_value(claim));
}
