// SPDX-License-Identifier: Apache-2.0
/* claims/status_event.c - see status_event.h. */
#include "claims/status_event.h"

#include <stdlib.h>
#include <string.h>

#include "base/hash.h"
#include "claims/claim_findings.h"

void dc_status_event_done(struct dc_status_event *last)
{
    free(last->reason);
    free(last->message);
    last->reason = last->message = NULL;
}

int dc_status_event_report(struct dc_status_event *last, struct dc_kube_events *events,
                           const json_t *claim, const struct dc_report *report,
                           struct dc_err *err)
{
    uint64_t hash = dc_hash_add_field(dc_hash_text(report->reason), report->message);

    if (last->reason && strcmp(last->reason, report->reason) != 0) { /* it has passed */
        dc_status_event_done(last);
        last->hash = 0;
    }
    if (report->event == DC_EVENT_NONE || !claim || hash == last->hash)
        return 0;
    last->hash = hash;
    if (report->event == DC_EVENT_PASSING && dc_text_set(&last->reason, report->reason) &&
        dc_text_set(&last->message, report->message))
        return 0;
    dc_status_event_done(last);
    last->any_sent = true;
    return dc_kube_event(events, claim,
                         report->event == DC_EVENT_WARNING ? DC_KUBE_WARNING : DC_KUBE_NORMAL,
                         report->reason, report->message, err);
}

int dc_status_event_flush(struct dc_status_event *last, struct dc_kube_events *events,
                          const char *ns, const char *name, const char *uid, struct dc_err *err)
{
    if (!last->reason)
        return 0;
    dc_autojson json_t *claim =
        json_pack("{ss ss s{ss ss ss}}", "apiVersion", "v1", "kind", "PersistentVolumeClaim",
                  "metadata", "namespace", ns, "name", name, "uid", uid);
    if (!claim) /* it waits on */
        return dc_fail(err, DC_NO_MEMORY, 0, "Event %s", last->reason);
    int rc =
        dc_kube_event(events, claim, DC_KUBE_NORMAL, last->reason, dc_text(last->message), err);
    dc_status_event_done(last);
    last->any_sent = true;
    return rc;
}
