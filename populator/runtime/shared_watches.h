// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/shared_watches.h - one watch and one cache for all controllers that ask for the same objects.
 *
 * Each of them is told what a watch of its own would tell: one that comes late hears first of all that is there.
 */
#pragma once
#include "kube/watch.h"
#include "net/loop.h"
#include "runtime/metrics.h"

/* For `packed`: trees of one kind that are kept. What one observation needs is held by it. */
#define DC_WATCH_WARM 64

/* Zeros, but for kube and loop. Without watches it owns nothing. */
struct dc_shared_watches {
    struct dc_kube *kube;
    struct dc_loop *loop;
    struct dc_shared_watch *first;
};

/* As dc_kube_watch_start(). *ret is borrowed, until dc_shared_watch_stop() with the same events->arg. */
int dc_shared_watch_start(struct dc_shared_watches *all, const struct dc_kube_watch_spec *spec,
                          const struct dc_kube_watch_events *events, struct dc_kube_watch **ret,
                          struct dc_err *err);
/* Not from inside a callback of that watch. NULL is allowed. */
void dc_shared_watch_stop(struct dc_shared_watches *all, const struct dc_kube_watch *watch,
                          const void *arg);
void dc_shared_watches_measure(const struct dc_shared_watches *all,
                               struct dc_runtime_metrics *metrics);

/* For `trim` of claims: takes out what no controller reads. */
void dc_claim_trim(json_t *claim);
