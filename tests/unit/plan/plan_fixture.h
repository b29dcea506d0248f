// SPDX-License-Identifier: Apache-2.0
/*
 * unit/plan/plan_fixture.h - observations of a PVC at each stage ("station") of its population,
 * and tables of what the plan does with one fact changed:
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

#define AT_MS 1000000u /* The current time in all observations. */

#define PRIVATE o->temporary_pvc.route.storage = DC_STORAGE_PRIVATE
#define SHARED  o->temporary_pvc.route.storage = DC_STORAGE_SHARED
#define STATIC  o->temporary_pvc.route.supply = DC_SUPPLY_STATIC

/* The PVC has all that it needs, and no temporary PVC. */
void at_resolve(struct dc_observed *o);
void at_consumer(
    struct dc_observed *o); /* With WaitForFirstConsumer and a pod scheduled to node-1. */
void at_pending(struct dc_observed *o);      /* The temporary PVC exists. */
void at_pending_node(struct dc_observed *o); /* It was created for node-1. */
void at_deferred(struct dc_observed *o);
void at_bound(struct dc_observed *o);   /* The temporary PVC is Bound. */
void at_fill(struct dc_observed *o);    /* Its node and generation are recorded. */
void at_worker(struct dc_observed *o);  /* The same, with a running worker pod. */
void at_working(struct dc_observed *o); /* The worker is populating the volume. */
/* The completion marker is set, and the pod still exists. */
void at_worked(struct dc_observed *o);
void at_unlisted(struct dc_observed *o); /* No temporary PVC, and no direct mode. */
void at_attached(struct dc_observed *o);
void at_running(struct dc_observed *o);
void at_failed(struct dc_observed *o);
void at_succeeded(struct dc_observed *o);
void at_populated(struct dc_observed *o); /* The temporary PVC has the completion marker. */
void at_rebound(struct dc_observed *o);   /* The PV references the user's PVC. */
/* The user's PVC is bound, and the temporary one remains. */
void at_done(struct dc_observed *o);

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
 * Runs all rows, and prints the name of each that fails. The plan's full results, including
 * messages, are compared with tests/unit/plan/golden/plan_NAME.txt. PLAN_GOLDEN=accept in the
 * environment rewrites that file.
 */
void plan_table(const char *name, const struct plan_case *cases, size_t n);
