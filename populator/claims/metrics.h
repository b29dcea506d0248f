// SPDX-License-Identifier: Apache-2.0
/*
 * claims/metrics.h - what the controller counts of claims, actions and fills, beside
 * runtime/process/metrics.h. deploy/docs/reference/metrics.md lists the names, which stay.
 *
 * All are for the loop's thread. m may be NULL in the functions that count.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/text/json.h"
#include "decant/err.h"
#include "plan/plan.h"
#include "runtime/process/metrics.h"
#include "runtime/storage/kept_volume.h"

struct dc_claims_metrics;

/* The numbers are shared's, and freed with it. */
int dc_claims_metrics_new(struct dc_runtime_metrics *shared, struct dc_claims_metrics **ret,
                          struct dc_err *err);
void dc_claims_metrics_free(struct dc_claims_metrics *m); /* NULL is allowed */

/* --- As it happens --- */

void dc_claims_metrics_action(struct dc_claims_metrics *m, enum dc_action_kind kind, bool ok);
/* A claim was looked at, so long after something about it had come. */
void dc_claims_metrics_reconciled(struct dc_claims_metrics *m, uint64_t waited_ms);
/* This claim has had its volume for so long. */
void dc_claims_metrics_claim(struct dc_claims_metrics *m, const json_t *claim,
                             uint64_t bound_ms);

/* Something that was tried before is tried again. */
#define DC_CLAIMS_RETRIES(X) \
    X(ACTION, "action")      \
    X(PROBE, "probe")        \
    X(FILL, "fill")          \
    X(VOLUME, "volume")
enum dc_claims_retry {
#define X(id, name) DC_CLAIMS_RETRY_##id,
    DC_CLAIMS_RETRIES(X)
#undef X
        DC_CLAIMS_RETRY_COUNT
};
void dc_claims_metrics_retry(struct dc_claims_metrics *m, enum dc_claims_retry what);

/* So many more bytes than at the last look are pulled, and durable. */
void dc_claims_metrics_bytes(struct dc_claims_metrics *m, uint64_t pulled, uint64_t durable);
/* An attempt to fill has ended. reason: that of the Event, "OK" when it went well. */
void dc_claims_metrics_fill(struct dc_claims_metrics *m, const char *reason);
/* One that went well took so long. */
void dc_claims_metrics_fill_time(struct dc_claims_metrics *m, uint64_t ms);
/* A pod is being made for so many. */
void dc_claims_metrics_shared_pod(struct dc_claims_metrics *m, size_t claims);

/* --- As it is just now --- */

#define DC_PHASE_COUNT (DC_PHASE_Failed + 1)
enum dc_outage {
    DC_OUTAGE_AGENT,
    DC_OUTAGE_GATEWAY,
    DC_OUTAGE_NAMESPACE,
    DC_OUTAGE_INVALID_CERT,
    DC_OUTAGE_EXPIRING_CERT,
    DC_OUTAGES,
};

struct dc_claims_state {
    size_t outages[DC_OUTAGES];
    size_t claims[DC_PHASE_COUNT], stuck;
    size_t ready, delayed; /* in the queue */
    uint64_t oldest_ms;    /* how long the first of the ready ones waits */
    size_t agents, agents_ready;
    size_t kept_volumes[DC_KEPT_VOLUME_REASONS];
};
void dc_claims_metrics_state(struct dc_claims_metrics *m, const struct dc_claims_state *state);
