// SPDX-License-Identifier: Apache-2.0
/*
 * unit/plan/plan_fixture.h - observations of a claim at each station of its way, and tables of what the
 * plan makes of them with one thing changed.
 *
 *     X(name, station, action, phase, reason, change to *o)
 */
#pragma once
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "base/num.h"
#include "plan/plan.h"

#define AT_MS 1000000u /* the present of all observations */

#define PRIVATE o->temporary_pvc.route.storage = DC_STORAGE_PRIVATE
#define SHARED  o->temporary_pvc.route.storage = DC_STORAGE_SHARED
#define STATIC  o->temporary_pvc.route.supply = DC_SUPPLY_STATIC

void at_resolve(
    struct dc_observed *o); /* The claim with everything that it needs, and no hidden claim */
void at_consumer(struct dc_observed *
                     o); /* the same, where the class waits for a pod, which was given node-1 */
void at_pending(struct dc_observed *o);      /* The hidden claim exists */
void at_pending_node(struct dc_observed *o); /* The hidden claim made for node-1 */
void at_deferred(struct dc_observed *o);
void at_bound(struct dc_observed *o);   /* The hidden claim is Bound to the volume */
void at_fill(struct dc_observed *o);    /* node and generation are on the hidden claim */
void at_worker(struct dc_observed *o);  /* the same where a pod fills, which runs */
void at_working(struct dc_observed *o); /* ... and it does */
void at_worked(struct dc_observed
                   *o); /* The hidden claim carries the marker, and the pod is still there */
void at_unlisted(struct dc_observed *o); /* no hidden claim; the driver is not listed */
void at_attached(struct dc_observed *o);
void at_running(struct dc_observed *o);
void at_failed(struct dc_observed *o);
void at_succeeded(struct dc_observed *o);
void at_populated(struct dc_observed *o); /* The hidden claim carries the completion marker */
void at_rebound(struct dc_observed *o);   /* The volume names the claim */
void at_done(struct dc_observed
                 *o); /* The claim is bound to the volume; the hidden claim is still there */

struct plan_case {
    const char *name;
    void (*station)(struct dc_observed *o);
    void (*change)(struct dc_observed *o);
    enum dc_action_kind action;
    enum dc_phase phase;
    const char *reason;
};

#define PLAN_CHANGE(name, station, action, phase, reason, change) \
    static void change_##name(struct dc_observed *o)              \
    {                                                             \
        (void)o;                                                  \
        change;                                                   \
    }
#define PLAN_ROW(name, station, action, phase, reason, change) \
    {#name, at_##station, change_##name, DC_ACT_##action, DC_PHASE_##phase, reason},

/*
 * Run all rows; the name of one that fails is printed. What the plan answers in full, words
 * included, is compared with tests/unit/plan/golden/plan_NAME.txt; PLAN_GOLDEN=accept in the environment
 * writes that file again.
 */
void plan_table(const char *name, const struct plan_case *cases, size_t n);
