// SPDX-License-Identifier: Apache-2.0
/*
 * claims/status_event.h - the last Event on a claim: it is not repeated, and one that tells of progress alone waits,
 * to be dropped if the claim has gone on before it is sent.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "base/json.h"
#include "kube/event.h"
#include "plan/plan.h"

/* Zero-initialise. */
struct dc_status_event {
    uint64_t hash;          /* of its reason and message */
    char *reason, *message; /* texts, see claim_findings.h: only while it waits */
    bool any_sent;
};

void dc_status_event_done(struct dc_status_event *last);

/* Send the Event that the report asks for, or keep it waiting. claim may be NULL: nothing is sent. */
int dc_status_event_report(struct dc_status_event *last, struct dc_kube_events *events,
                           const json_t *claim, const struct dc_report *report,
                           struct dc_err *err);
/* Send the one that waits, if any, on the claim with these names. */
int dc_status_event_flush(struct dc_status_event *last, struct dc_kube_events *events,
                          const char *ns, const char *name, const char *uid,
                          struct dc_err *err);
