// SPDX-License-Identifier: Apache-2.0
/*
 * claims/control.h - the controller: watches, a queue of claims, observe -> plan -> apply.
 *
 *     a watch tells of a change -> the claims that it concerns are queued -> before the loop
 *     sleeps each is looked at: what is there (observe), what is next (plan), do it (apply) ->
 *     the answer queues the claim again
 *
 * Everything is on one thread. Nothing is done before all watches have their first list: a
 * claim that is only not yet seen must not look deleted.
 */
#pragma once
#include "agents/calls.h"
#include "claims/backlog.h"
#include "claims/burst.h"
#include "claims/claim_entry.h"
#include "claims/claim_queue.h"
#include "claims/controller.h"
#include "claims/direct_mode.h"
#include "claims/metrics.h"
#include "claims/observe.h"
#include "claims/probes.h"
#include "claims/release.h"
#include "claims/status.h"
#include "claims/worker_share.h"
#include "decant/err.h"
#include "kube/client.h"
#include "kube/watch.h"
#include "net/loop.h"
#include "runtime/runtime.h"

enum dc_watched {
    DC_WATCH_CLAIMS,
    DC_WATCH_VOLUMES,
    DC_WATCH_CLASSES,
    DC_WATCH_DRIVERS,
    DC_WATCH_IMPORTS,
    DC_WATCH_CLONES,
    DC_WATCH_UPLOADS,
    DC_WATCH_SNAPSHOTS,
    DC_WATCH_CONTENTS,
    DC_WATCH_SNAPSHOT_CLASSES,
    DC_WATCH_GRANTS,
    DC_WATCH_DATAVOLUMES,
    DC_WATCH_POLICIES,
    DC_WATCH_BINDINGS,
    DC_WATCH_CDI_CONFIGS,
    DC_WATCH_ATTACHMENTS,
    DC_WATCH_NODES,
    DC_WATCH_CSINODES,
    DC_WATCH_PODS,
    DC_WATCH_USERS,
    DC_WATCH_WORKERS,
    DC_WATCH_TEMPLATES,
    DC_WATCHES_NEEDED,
    DC_WATCH_PROBLEMS = DC_WATCHES_NEEDED, /* for what people are told, no more */
    DC_WATCHES,
};

struct dc_control {
    struct dc_runtime *runtime;
    const struct dc_runtime_config *config; /* the runtime's, as are these */
    struct dc_loop *loop;
    struct dc_kube *kube;
    struct dc_kube_events *events;
    struct dc_certs *certs; /* NULL: tls_dir has them */
    const struct dc_claims_settings *settings;
    struct dc_control_metrics *metrics;
    struct dc_agents *agents;
    struct dc_fill_stream *fill_streams;      /* one for each agent that fills */
    struct dc_probes probes, import_probes;   /* for claims; for Imports alone */
    struct dc_orphan_search *orphan_searches; /* at agents that have come back; NULL: none */
    struct dc_statuses *statuses;
    struct dc_upload_statuses *upload_statuses;
    struct dc_kube_watch *watch[DC_WATCHES];
    struct dc_caches caches;
    struct dc_key_list entries, imports;
    struct dc_queue queue, import_queue; /* claims go first */
    char probed_from[256];               /* the node from which an Import was last probed */
    struct dc_loop_hook hook;
    struct dc_loop_timer timer;
    _Atomic unsigned synced; /* needed watches that have their first list; for any thread */
    uint64_t random;         /* xorshift state, for jitter         */
    bool works;              /* has begun to look at claims        */
    struct dc_burst beginnings, deletions; /* of claims */
    struct dc_backlog backlog;
    struct dc_placements placements;
    struct dc_refusals refusals;
    struct dc_release release;
    struct dc_worker_shares shares; /* claims that may have a worker pod in common */
};

/* runtime and settings are borrowed. Work begins when the loop runs. */
int dc_control_new(struct dc_runtime *runtime, const struct dc_claims_settings *settings,
                   struct dc_control **ret, struct dc_err *err);
/* The loop must not run any more. What is under way goes on in the cluster; NULL is allowed. */
void dc_control_free(struct dc_control *c);

/* --- Between the files of the controller --- */

int dc_control_watch(struct dc_control *c, struct dc_err *err); /* watches.c */
void dc_control_unwatch(struct dc_control *c);
