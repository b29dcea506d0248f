// SPDX-License-Identifier: Apache-2.0
/*
 * kube/event.h - records Kubernetes Events, as shown by `kubectl describe`.
 *
 * Repeats with the same object, type, reason and message update the count and time of one
 * Event, at most every few seconds. Messages that differ only in numbers count as the same, and
 * the latest is shown. Sending is asynchronous, bounded and best effort: an Event that cannot
 * be sent is reported to the `failed` callback and dropped.
 */
#pragma once
#include <stdint.h>

#include "base/text/json.h"
#include "decant/err.h"
#include "kube/client.h"

/* Longer messages are truncated. The limit is from Event validation in Kubernetes v1.36. */
#define DC_KUBE_EVENT_MESSAGE 1024
#define DC_KUBE_EVENT_REASON  128

struct dc_kube_events; /* An Event recorder. */

enum dc_kube_event_type { DC_KUBE_NORMAL, DC_KUBE_WARNING };

struct dc_kube_events_spec {
    /* For source.component and reportingComponent, such as "decant-controller". */
    const char *component;
    const char *instance; /* The pod or host name, for reportingInstance. */
    /* Minimum interval between updates of one Event, or 0 for 5 s. */
    uint32_t update_interval_ms;
    /*
     * Number of Events to remember for deduplication, or 0 for 2048. A repeat of an evicted one
     * creates a new Event.
     */
    uint32_t remembered;
    /* Optional. Called when an Event could not be sent, for logging. */
    void (*failed)(void *arg, const struct dc_err *err);
    void *arg;
};

/* Create an Event recorder. `kube` must outlive it. Strings are copied. */
struct dc_kube_events *dc_kube_events_new(struct dc_kube *kube,
                                          const struct dc_kube_events_spec *spec);
/* Free the recorder, which may be NULL. Unsent Events are dropped. */
void dc_kube_events_free(struct dc_kube_events *events);

/*
 * Record an Event on `object`, which needs apiVersion, kind, name and UID, as all cached
 * objects have. `reason` is CamelCase and shorter than DC_KUBE_EVENT_REASON. Invalid UTF-8 in
 * `message` is replaced.
 *
 * Fails with DC_BAD_INPUT for an unusable object or reason, or DC_BUSY if too many Events are
 * in flight. Callers may ignore both.
 */
int dc_kube_record_event(struct dc_kube_events *events, const json_t *object,
                         enum dc_kube_event_type type, const char *reason, const char *message,
                         struct dc_err *err);
/*
 * Convert a message to JSON. If it is not valid UTF-8, as after truncation, its non-ASCII bytes
 * are replaced.
 */
json_t *dc_kube_message_to_json(const char *message);
