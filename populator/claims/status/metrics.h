// SPDX-License-Identifier: Apache-2.0
/*
 * claims/status/metrics.h - the metrics for PVCs, actions and fills. Their names are stable,
 * and are listed in deploy/docs/reference/metrics.md.
 *
 * Call these functions only on the event loop's thread. Those that update counters accept NULL
 * for `m`.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/text/json.h"
#include "decant/err.h"
#include "plan/plan.h"
#include "runtime/process/metrics.h"
#include "runtime/progress_state.h"
#include "runtime/storage/kept_volume.h"

struct dc_claims_metrics;

/* Registers the metrics in `shared`, which owns their values. */
int dc_claims_metrics_new(struct dc_runtime_metrics *shared, struct dc_claims_metrics **ret,
                          struct dc_err *err);
void dc_claims_metrics_free(struct dc_claims_metrics *m); /* Accepts NULL. */

/* --- Counters and histograms --- */

void dc_claims_metrics_action(struct dc_claims_metrics *m, enum dc_action_kind kind, bool ok);
/* Records how long a PVC waited in the work queue. */
void dc_claims_metrics_reconciled(struct dc_claims_metrics *m, uint64_t waited_ms);
/* Records the time from a PVC's creation until it was bound, which was `bound_ms` ago. */
void dc_claims_metrics_claim(struct dc_claims_metrics *m, const json_t *claim,
                             uint64_t bound_ms);

/* The kinds of retries that are counted. */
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

/* Adds the bytes that were downloaded, and made durable, since the last report. */
void dc_claims_metrics_bytes(struct dc_claims_metrics *m, uint64_t pulled, uint64_t durable);
/* Counts a finished fill. `reason` is the reason of its Event, or "OK" for success. */
void dc_claims_metrics_fill(struct dc_claims_metrics *m, const char *reason);
/* Records the duration of a successful fill. */
void dc_claims_metrics_fill_time(struct dc_claims_metrics *m, uint64_t ms);
/* Counts the PVCs that share a new worker pod. */
void dc_claims_metrics_shared_pod(struct dc_claims_metrics *m, size_t claims);

/* --- Gauges --- */

#define DC_PHASE_COUNT (DC_PHASE_Failed + 1)
enum dc_outage {
    DC_OUTAGE_AGENT,
    DC_OUTAGE_SANDBOX,
    DC_OUTAGE_GATEWAY,
    DC_OUTAGE_NAMESPACE,
    DC_OUTAGE_INVALID_CERT,
    DC_OUTAGE_EXPIRING_CERT,
    DC_OUTAGES,
};

struct dc_claims_state {
    size_t outages[DC_OUTAGES];
    size_t claims[DC_PHASE_COUNT], stuck, misconfigured;
    size_t ready, delayed; /* PVCs in the work queue. */
    uint64_t oldest_ms;    /* How long the oldest ready PVC has been queued. */
    size_t agents, agents_ready;
    size_t kept_volumes[DC_KEPT_VOLUME_REASONS];
};
void dc_claims_metrics_state(struct dc_claims_metrics *m, const struct dc_claims_state *state);

/*
 * Before each scrape, call the first function once, and then the second for every PVC. Only a
 * namespace with a failed or stuck PVC gets a series.
 */
void dc_claims_metrics_clear_namespaces(struct dc_claims_metrics *m);
void dc_claims_metrics_add_to_namespace(struct dc_claims_metrics *m, const char *ns,
                                        enum dc_phase phase, enum dc_state state);
