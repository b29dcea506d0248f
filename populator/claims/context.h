// SPDX-License-Identifier: Apache-2.0
/*
 * claims/context.h - the state that the reconcilers of the volume populator share.
 *
 *     PVCs          observe, plan, and apply one action (reconcile.c)
 *     Imports       probe the source, and report the result (imports.h)
 *     Uploads       publish the URL and the token (uploads.h)
 *     Populations   report progress to the user (population.h)
 *     agents        check their health, and cancel orphaned fills (agent_health_checks.h)
 *
 * The PVC reconciler hands status updates to the other reconcilers, so that no PVC waits for
 * them.
 */
#pragma once
#include <sys/queue.h>

#include "claims/controller.h"
#include "claims/status/metrics.h"
#include "observe/observation.h"
#include "plan/history.h"
#include "runtime/containers/key_list.h"
#include "runtime/containers/map.h"
#include "shared/agent_client/agent_calls.h"
#include "shared/source_spec/token_exchange.h"

/* The probes that are running, and those that are queued. */
struct dc_probes {
    unsigned max;
    TAILQ_HEAD(, dc_entry) running, waiting;
};

/*
 * The state of asking the agents which PVs have been bound to users' PVCs. See
 * claims/handovers/handover_queries.h.
 */
struct dc_handover_queries {
    /* Both contain every query. The list is in the order of the queries' numbers. */
    struct dc_map by_key;
    TAILQ_HEAD(, dc_handover_query) in_order;
    uint64_t last_number;
    struct dc_loop_timer batch_timer;

    /* Whether `answers` and `slowest_node` are up to date. */
    bool is_counted;
    struct dc_agent_answers answers;
    char slowest_node[DC_LABEL_SIZE];
};

struct dc_claims {
    struct dc_work *work;
    const struct dc_reconciler *reconciler; /* The reconciler of the users' PVCs. */
    const struct dc_claims_settings *settings;
    struct dc_claims_metrics *metrics;
    struct dc_agents *agents;
    struct dc_token_exchanges credentials;
    struct dc_observer observer;
    struct dc_handover_queries handover_queries;
    bool placements_loaded; /* dc_placements_load() has counted the volumes on each node. */

    struct dc_job_streams fill_streams; /* One stream for each agent that is running fills. */
    /* The probes for PVCs, and those for the status of Imports. */
    struct dc_probes probes, import_probes;
    char last_probe_node[256];  /* The node that last probed an Import. */
    struct dc_key_list sharers; /* The PVCs that may share a worker pod. */

    struct dc_burst creations, deletions;
    struct dc_backlog backlog;
    struct dc_loop_timer backlog_timer, release_timer;

    struct {
        unsigned writes;                     /* The number of writes in flight. */
        TAILQ_HEAD(, dc_population) waiting; /* Populations that are queued for a write. */
        uint64_t turn_ms;                    /* The time of the next rate-limited update. */
    } populations;
    struct {
        uint64_t turn_ms; /* When the next deleted PVC may be reported. */
        /* When the first and the last PVC of a burst were deleted. */
        uint64_t begun_ms, gone_ms;
    } uploads;
};

/* Returns the entry of the PVC with this UID, or NULL. */
static inline struct dc_entry *dc_find_claim(const struct dc_claims *c, const char *uid)
{
    return dc_work_state(c->work, c->reconciler, uid);
}

static inline void dc_wake_claim(const struct dc_claims *c, const char *uid)
{
    dc_wake(c->work, c->reconciler, uid);
}
