// SPDX-License-Identifier: Apache-2.0
/* claims/status_event.c - see status_event.h. */
#include "claims/status_event.h"

#include <stdlib.h>
#include <string.h>

#include "claims/claim_findings.h"

void dc_status_event_done(struct dc_status_event *last)
{
    free(last->reason);
    free(last->message);
    *last = (struct dc_status_event){0};
}

int dc_status_event_report(struct dc_status_event *last, struct dc_kube_events *events,
                           const json_t *claim, const struct dc_report *report,
                           struct dc_err *err)
{
    bool same = strcmp(dc_text(last->reason), report->reason) == 0;

    if (last->waits && !same) /* it has passed */
        dc_status_event_done(last);
    if (report->event == DC_EVENT_NONE || !claim)
        return 0;
    if (same && strcmp(dc_text(last->message), report->message) == 0)
        return 0;
    bool kept = dc_text_set(&last->reason, report->reason) &&
                dc_text_set(&last->message, report->message);
    last->waits = report->event == DC_EVENT_PASSING && kept;
    if (last->waits)
        return 0;
    return dc_kube_event(events, claim,
                         report->event == DC_EVENT_WARNING ? DC_KUBE_WARNING : DC_KUBE_NORMAL,
                         report->reason, report->message, err);
}

int dc_status_event_flush(struct dc_status_event *last, struct dc_kube_events *events,
                          const char *ns, const char *name, const char *uid, struct dc_err *err)
{
    if (!last->waits)
        return 0;
    dc_autojson json_t *claim =
        json_pack("{ss ss s{ss ss ss}}", "apiVersion", "v1", "kind", "PersistentVolumeClaim",
                  "metadata", "namespace", ns, "name", name, "uid", uid);
    if (!claim) /* it waits on */
        return dc_fail(err, DC_NO_MEMORY, 0, "Event %s", dc_text(last->reason));
    last->waits = false;
    return dc_kube_event(events, claim, DC_KUBE_NORMAL, dc_text(last->reason),
                         dc_text(last->message), err);
}
