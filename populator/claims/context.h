// SPDX-License-Identifier: Apache-2.0
/*
 * claims/context.h - what the reconcilers of the volume populator have in common.
 *
 *     claims        observe -> plan -> one action: reconcile.c, apply.h
 *     Imports       are probed, and their status says what was found: imports.h
 *     Uploads       their status and their token: uploads.h
 *     Populations   what the owner of a claim is told: population.h
 *     agents        whether they respond, and fills that nobody waits for: agent_checks.h
 *
 * Claims go first. The others are told by them what to write, so that no claim waits for a status.
 */
#pragma once
#include <sys/queue.h>

#include "agents/calls.h"
#include "agents/logins.h"
#include "claims/controller.h"
#include "claims/metrics.h"
#include "observe/observation.h"
#include "runtime/containers/key_list.h"

/* Sources that are being probed, and those that wait for their turn. */
struct dc_probes {
    unsigned max;
    TAILQ_HEAD(, dc_entry) running, waiting;
};

/* See claims/witnesses.h. */
struct dc_witnesses {
    /* A key -> {"number", "asked", "handover"}, or true if it is trusted. */
    json_t *keys;
    uint64_t last_number;
    struct dc_loop_timer batch_timer;

    /* Whether the fields below are up to date. */
    bool is_counted;
    /* The highest numbers that the reachable agents, all but one, and all have answered for. */
    uint64_t answered_by_reachable, answered_by_enough, answered_by_all;
    bool has_logs;
    char slowest_node[DC_LABEL_SIZE];
};

struct dc_claims {
    struct dc_work *work;
    const struct dc_reconciler *reconciler; /* of the claims themselves */
    const struct dc_claims_settings *settings;
    struct dc_claims_metrics *metrics;
    struct dc_agents *agents;
    struct dc_logins logins;
    struct dc_observer observer;
    struct dc_witnesses witnesses;
    bool placed; /* the observer has counted where the volumes are */

    struct dc_fill_stream *fill_streams;    /* one for each agent that fills */
    struct dc_probes probes, import_probes; /* for claims; for Imports alone */
    char probed_from[256];                  /* the node from which an Import was last probed */
    struct dc_key_list sharers;             /* claims that may have a worker pod in common */

    struct dc_burst beginnings, deletions;
    struct dc_backlog backlog;
    struct dc_loop_timer backlog_timer, release_timer;

    struct {
        unsigned writes;                     /* under way */
        TAILQ_HEAD(, dc_population) waiting; /* for one of those to end */
        uint64_t turn_ms;                    /* when the next turn begins */
    } populations;
    struct {
        uint64_t turn_ms; /* when to report the next deleted claim */
        uint64_t begun_ms,
            gone_ms; /* when the first and the last of several claims were deleted */
    } uploads;
};

/* NULL: the claim with this UID has no entry. */
static inline struct dc_entry *dc_find_claim(const struct dc_claims *c, const char *uid)
{
    return dc_work_state(c->work, c->reconciler, uid);
}

static inline void dc_wake_claim(const struct dc_claims *c, const char *uid)
{
    dc_wake(c->work, c->reconciler, uid);
}
