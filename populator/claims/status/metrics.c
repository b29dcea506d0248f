// SPDX-License-Identifier: Apache-2.0
/* claims/status/metrics.c - defines and updates the metrics of the volume populator. */
#include "claims/status/metrics.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/system/required_memory.h"
#include "base/time/clock.h"
#include "decant/cleanup.h"
#include "web/metrics.h"

enum claims_metric {
    CLAIMS,
    CLAIM_SECONDS,
    ACTIONS,
    FILLS,
    FILL_SECONDS,
    BYTES,
    QUEUE,
    QUEUE_AGE,
    QUEUE_SECONDS,
    AGENTS,
    SHARED_PODS,
    KEPT_VOLUMES,
    STUCK,
    FAILED_BY_NAMESPACE,
    STUCK_BY_NAMESPACE,
    MISCONFIGURED,
    PROBLEMS,
    N_FAMILIES,
};

static const struct dc_metric families[N_FAMILIES] = {
    [CLAIMS] = {.name = "decant_controller_claims",
                .help = "PVCs that are being populated, by the phase of their Population.",
                .kind = DC_METRIC_GAUGE,
                .labels = {"phase"}},
    [STUCK] = {.name = "decant_controller_stuck_claims",
               .help = "PVCs that have been failing for five minutes without progress.",
               .kind = DC_METRIC_GAUGE},
    [FAILED_BY_NAMESPACE] = {.name = "decant_namespace_failed_claims",
                             .help =
                                 "PVCs in the phase Failed, for each namespace that has any.",
                             .kind = DC_METRIC_GAUGE,
                             .labels = {"namespace"},
                             .series_max = DC_NAMESPACE_SERIES_MAX},
    [STUCK_BY_NAMESPACE] = {.name = "decant_namespace_stuck_claims",
                            .help = "Stuck PVCs, for each namespace that has any.",
                            .kind = DC_METRIC_GAUGE,
                            .labels = {"namespace"},
                            .series_max = DC_NAMESPACE_SERIES_MAX},
    [MISCONFIGURED] = {.name = "decant_controller_misconfigured_claims",
                       .help =
                           "PVCs whose data source is invalid, or was ignored by Kubernetes.",
                       .kind = DC_METRIC_GAUGE},
    [PROBLEMS] = {.name = "decant_controller_problems",
                  .help = "Problems with the installation, by reason.",
                  .kind = DC_METRIC_GAUGE,
                  .labels = {"reason"}},
    [CLAIM_SECONDS] =
        {.name = "decant_controller_claim_seconds",
         .help = "Time from the creation of a PVC until it is bound to its populated volume.",
         DC_METRIC_SECONDS(dc_long_bounds)},
    [ACTIONS] = {.name = "decant_controller_actions_total",
                 .help = "Actions taken for PVCs, by kind and result.",
                 .kind = DC_METRIC_COUNTER,
                 .labels = {"action", "result"},
                 .series_max = 2 * DC_ACT_COUNT},
    [FILLS] = {.name = "decant_controller_fills_total",
               .help = "Finished attempts to populate a volume, by result and event reason.",
               .kind = DC_METRIC_COUNTER,
               .labels = {"result", "reason"}},
    [FILL_SECONDS] =
        {.name = "decant_controller_fill_seconds",
         .help = "Time from the first StartFill call until the agent reported success.",
         DC_METRIC_SECONDS(dc_long_bounds)},
    [BYTES] = {.name = "decant_controller_bytes_total",
               .help = "Bytes transferred to populate volumes, as reported by the agents.",
               .kind = DC_METRIC_COUNTER,
               .labels = {"kind"}},
    [QUEUE] =
        {.name = "decant_controller_queue_claims",
         .help = "PVCs in the work queue, which are either ready to be reconciled or delayed.",
         .kind = DC_METRIC_GAUGE,
         .labels = {"state"}},
    [QUEUE_AGE] = {.name = "decant_controller_queue_oldest_seconds",
                   .help = "How long the oldest ready PVC in the work queue has been waiting.",
                   .kind = DC_METRIC_GAUGE,
                   .decimals = 9},
    [QUEUE_SECONDS] =
        {.name = "decant_controller_queue_seconds",
         .help = "Time from a change that affects a PVC until the PVC was reconciled.",
         DC_METRIC_SECONDS(dc_short_bounds)},
    [AGENTS] = {.name = "decant_controller_agents",
                .help = "Pods of decant-node agents, including those bundled with CSI drivers.",
                .kind = DC_METRIC_GAUGE,
                .labels = {"state"}},
    [KEPT_VOLUMES] =
        {.name = "decant_controller_kept_volumes",
         .help = "Released PVs that were not deleted, because they may contain users' data.",
         .kind = DC_METRIC_GAUGE,
         .labels = {"reason"}},
    [SHARED_PODS] = {.name = "decant_controller_shared_pod_claims_total",
                     .help = "PVCs that were populated by a worker pod shared with other PVCs.",
                     .kind = DC_METRIC_COUNTER},
};

struct dc_claims_metrics {
    /* The runtime's registry owns the families and all series. */
    struct dc_family *family[N_FAMILIES];

    /* These series are created at startup, so that they are exported as 0. */
    struct dc_series *action[DC_ACT_COUNT][2]; /* Index 0 counts failures, and 1 successes. */
    struct dc_series *claims[DC_PHASE_COUNT];
    struct dc_series *kept_volumes[DC_KEPT_VOLUME_REASONS];
    struct dc_series *outages[DC_OUTAGES];
    struct dc_series *retry[DC_CLAIMS_RETRY_COUNT];
    struct dc_series *pulled, *durable, *ready, *delayed, *agents[2], *shared_pods, *stuck;
    struct dc_series *claim_seconds, *fill_seconds, *queue_seconds, *queue_age;
};

/* --- Setup --- */

/* Converts a name such as "ADD_FINALIZER" to a lower-case label value. */
static void format_label_value(const char *name, char *ret, size_t size)
{
    size_t i;

    for (i = 0; name[i] && i + 1 < size; i++)
        ret[i] = (char)tolower((unsigned char)name[i]);
    ret[i] = '\0';
}

static void create_action_series(struct dc_claims_metrics *m)
{
    char name[32];

    for (unsigned i = 0; i < DC_ACT_COUNT; i++) {
        if (i == DC_ACT_REST || i == DC_ACT_FORGET)
            continue;
        format_label_value(dc_action_name((enum dc_action_kind)i), name, sizeof name);
        m->action[i][0] = dc_series_of(m->family[ACTIONS], name, "failed");
        m->action[i][1] = dc_series_of(m->family[ACTIONS], name, "done");
    }
}

static void create_series(struct dc_claims_metrics *m, struct dc_family *retried)
{
    static const char *const retries[] = {
#define X(id, name) name,
        DC_CLAIMS_RETRIES(X)
#undef X
    };
    static const char *const outages[DC_OUTAGES] = {
        [DC_OUTAGE_AGENT] = "agent_unreachable",
        [DC_OUTAGE_SANDBOX] = "agent_without_sandbox",
        [DC_OUTAGE_GATEWAY] = "no_gateway",
        [DC_OUTAGE_NAMESPACE] = "no_volumes_namespace",
        [DC_OUTAGE_INVALID_CERT] = "certificate_invalid",
        [DC_OUTAGE_EXPIRING_CERT] = "certificate_expiring",
    };

    create_action_series(m);
    for (unsigned i = 0; i < DC_OUTAGES; i++)
        m->outages[i] = dc_series_of(m->family[PROBLEMS], outages[i]);
    for (unsigned i = DC_PHASE_NONE + 1; i < DC_PHASE_COUNT; i++)
        m->claims[i] = dc_series_of(m->family[CLAIMS], dc_phase_name((enum dc_phase)i));
    m->claims[DC_PHASE_NONE] = dc_series_of(m->family[CLAIMS], "New");
    for (unsigned i = 0; i < DC_CLAIMS_RETRY_COUNT; i++)
        m->retry[i] = dc_series_of(retried, retries[i]);
    for (unsigned i = 0; i < DC_KEPT_VOLUME_REASONS; i++)
        m->kept_volumes[i] = dc_series_of(m->family[KEPT_VOLUMES], dc_kept_reasons[i].name);
    m->pulled = dc_series_of(m->family[BYTES], "pulled");
    m->durable = dc_series_of(m->family[BYTES], "durable");
    (void)dc_series_of(m->family[FILLS], "succeeded", "OK");
    m->ready = dc_series_of(m->family[QUEUE], "ready");
    m->delayed = dc_series_of(m->family[QUEUE], "delayed");
    m->agents[0] = dc_series_of(m->family[AGENTS], "not_ready");
    m->agents[1] = dc_series_of(m->family[AGENTS], "ready");
    m->shared_pods = dc_series_of(m->family[SHARED_PODS]);
    m->stuck = dc_series_of(m->family[STUCK]);
    m->claim_seconds = dc_series_of(m->family[CLAIM_SECONDS]);
    m->fill_seconds = dc_series_of(m->family[FILL_SECONDS]);
    m->queue_seconds = dc_series_of(m->family[QUEUE_SECONDS]);
    m->queue_age = dc_series_of(m->family[QUEUE_AGE]);
}

int dc_claims_metrics_new(struct dc_runtime_metrics *shared, struct dc_claims_metrics **ret,
                          struct dc_err *err)
{
    dc_autofree struct dc_claims_metrics *m = dc_xcalloc(1, sizeof *m);

    if (dc_metrics_add_all(shared->all, families, N_FAMILIES, m->family, err) != 0)
        return -1;
    create_series(m, shared->family[DC_RUNTIME_RETRIES]);
    if (dc_metrics_has_overflowed(shared->all))
        return dc_fail(err, DC_INTERNAL, 0, "cannot create all series of the metrics");
    *ret = dc_steal(m);
    return 0;
}

void dc_claims_metrics_free(struct dc_claims_metrics *m)
{
    free(m);
}

/* --- Counters and histograms --- */

void dc_claims_metrics_action(struct dc_claims_metrics *m, enum dc_action_kind kind, bool ok)
{
    if (m && m->action[kind][ok])
        dc_series_add(m->action[kind][ok], 1);
}

void dc_claims_metrics_reconciled(struct dc_claims_metrics *m, uint64_t waited_ms)
{
    if (m)
        dc_series_observe(m->queue_seconds, waited_ms * DC_NS_PER_MS);
}

void dc_claims_metrics_claim(struct dc_claims_metrics *m, const json_t *claim,
                             uint64_t bound_ms)
{
    int64_t made_ms, then_ms = dc_clock_wall_ms() - (int64_t)bound_ms;

    if (!m ||
        !dc_clock_parse(dc_json_text_or_empty(claim, "metadata.creationTimestamp"), &made_ms))
        return;
    uint64_t ms = then_ms > made_ms ? (uint64_t)(then_ms - made_ms) : 0;
    dc_series_observe(m->claim_seconds, ms * DC_NS_PER_MS);
}

void dc_claims_metrics_retry(struct dc_claims_metrics *m, enum dc_claims_retry what)
{
    if (m)
        dc_series_add(m->retry[what], 1);
}

void dc_claims_metrics_bytes(struct dc_claims_metrics *m, uint64_t pulled, uint64_t durable)
{
    if (!m)
        return;
    dc_series_add(m->pulled, pulled);
    dc_series_add(m->durable, durable);
}

void dc_claims_metrics_fill(struct dc_claims_metrics *m, const char *reason)
{
    if (m)
        dc_series_add(dc_series_of(m->family[FILLS],
                                   strcmp(reason, "OK") == 0 ? "succeeded" : "failed", reason),
                      1);
}

void dc_claims_metrics_fill_time(struct dc_claims_metrics *m, uint64_t ms)
{
    if (m)
        dc_series_observe(m->fill_seconds, ms * DC_NS_PER_MS);
}

void dc_claims_metrics_shared_pod(struct dc_claims_metrics *m, size_t claims)
{
    if (m)
        dc_series_add(m->shared_pods, claims);
}

/* --- Gauges --- */

void dc_claims_metrics_clear_namespaces(struct dc_claims_metrics *m)
{
    dc_family_clear(m->family[FAILED_BY_NAMESPACE]);
    dc_family_clear(m->family[STUCK_BY_NAMESPACE]);
}

void dc_claims_metrics_add_to_namespace(struct dc_claims_metrics *m, const char *ns,
                                        enum dc_phase phase, enum dc_state state)
{
    if (phase == DC_PHASE_Failed)
        dc_series_add(dc_series_of(m->family[FAILED_BY_NAMESPACE], ns), 1);
    if (state == DC_STATE_STUCK)
        dc_series_add(dc_series_of(m->family[STUCK_BY_NAMESPACE], ns), 1);
}

void dc_claims_metrics_state(struct dc_claims_metrics *m, const struct dc_claims_state *state)
{
    for (unsigned i = 0; i < DC_PHASE_COUNT; i++)
        dc_series_set(m->claims[i], state->claims[i]);
    for (unsigned i = 0; i < DC_KEPT_VOLUME_REASONS; i++)
        dc_series_set(m->kept_volumes[i], state->kept_volumes[i]);
    for (unsigned i = 0; i < DC_OUTAGES; i++)
        dc_series_set(m->outages[i], state->outages[i]);
    dc_series_set(m->stuck, state->stuck);
    dc_series_set(dc_series_of(m->family[MISCONFIGURED]), state->misconfigured);
    dc_series_set(m->ready, state->ready);
    dc_series_set(m->delayed, state->delayed);
    dc_series_set(m->queue_age, state->oldest_ms * DC_NS_PER_MS);
    dc_series_set(m->agents[0], state->agents - state->agents_ready);
    dc_series_set(m->agents[1], state->agents_ready);
}
