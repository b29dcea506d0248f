// SPDX-License-Identifier: Apache-2.0
/*
 * test_restores_plan.c - restores in a small world: wherever one is interrupted, cut in half or given up, the workload ends
 * with all of its old volumes or all of the restored ones, and no data is ever without a PVC or a volume that is kept.
 */
#include <string.h>

#include "base/num.h"
#include "lib/test.h"
#include "restores/plan.h"

enum { VOLUMES = 2, STEPS = 80 };

struct volume {
    bool old, old_deleting; /* The PVC that is replaced. */
    bool copy, copy_deleting, copy_bound;
    bool pv, kept, reserved; /* The copy's PV. */
    bool noted;              /* The PV is recorded in the status. */
    bool claim, claim_bound; /* The restored PVC. */
};

struct world {
    enum dc_wr_phase phase;
    struct volume volumes[VOLUMES];
    bool held, deleted, gone, replacing;
    bool template_restored;
    int64_t replicas, wanted;
    bool copy_fails;
    bool stopped, fenced, lifted; /* in the status */
    bool deletes_claims;          /* whenScaled: Delete */
    bool abandoned;               /* the namespace is being deleted */
    bool refuses_template;        /* The API server rejects the pod template. */
    bool restarts;                /* an operator scales it up again */
    struct dc_wr_memory memory;
};

static struct world make_world(void)
{
    struct world w = {.phase = DC_WR_IN_PROGRESS, .replicas = 3, .wanted = 3};

    for (size_t i = 0; i < VOLUMES; i++)
        w.volumes[i].old = true;
    return w;
}

static void observe_volume(const struct world *w, const struct volume *v, size_t i,
                           struct dc_wr_volume *ret)
{
    *ret = (struct dc_wr_volume){
        .name = "claim",
        .copy = {.exists = v->copy,
                 .deleting = v->copy_deleting,
                 .bound = v->copy_bound,
                 .problem = w->copy_fails && i == 1 && v->copy ? "broken" : "",
                 .wait = ""},
        .claim = {.is = v->claim ? DC_WR_NEW_CLAIM
                        : v->old ? DC_WR_OLD
                                 : DC_WR_NO_CLAIM,
                  .deleting = v->old_deleting,
                  .bound = v->claim ? v->claim_bound : v->old},
        .is_pv_recorded = v->noted,
        .volume = {.exists = v->pv,
                   .kept = v->kept,
                   .reserved = v->reserved,
                   .settled = !v->kept,
                   .disposable = !v->claim_bound,
                   .handed_over = v->claim_bound,
                   .dropped = !v->kept && !v->reserved}};
}

static void observe(const struct world *w, struct dc_wr_volume volumes[VOLUMES],
                    struct dc_wr_observed *ret)
{
    for (size_t i = 0; i < VOLUMES; i++)
        observe_volume(w, &w->volumes[i], i, &volumes[i]);
    *ret = (struct dc_wr_observed){
        .phase = w->phase,
        .volumes = volumes,
        .n_volumes = VOLUMES,
        .has_finalizer = w->held,
        .deleting = w->deleted,
        .replacing = w->replacing,
        .blocking_pod = w->replicas > 0 ? "pod" : "",
        .workload = w->template_restored ? DC_WR_RESTORED : DC_WR_DIFFERENT,
        .revisions = DC_WR_REVISIONS_DONE,
        .state = {.needs_stop = w->replicas > 0,
                  .runs = w->replicas > 0,
                  .needs_start = w->replicas < w->wanted || (w->lifted && !w->deletes_claims),
                  .deletes_claims = w->deletes_claims,
                  .deletes_claims_again = w->deletes_claims && w->lifted},
        .may_stop = true,
        .stopped = w->stopped,
        .fenced = w->fenced,
        .namespace_deleting = w->abandoned,
        .memory = &w->memory,
        .conflict = {.name = ""},
        .unrelated_pod = "",
        .not_restored = "",
        .missing = "",
        .reason = "",
        .message = "",
    };
}

/* --- What the plan does --- */

/* Returns false if the status is unchanged. */
static bool write_status(struct world *w, const struct dc_wr_plan *p)
{
    bool changed = p->phase != w->phase || (p->replacing && !w->replacing) ||
                   p->stopped != w->stopped || p->fenced != w->fenced;

    if (p->replacing && !w->replacing)
        assert_int_equal(w->memory.verdict, DC_WR_PASSED);
    w->stopped = p->stopped;
    w->fenced = p->fenced;
    w->lifted = w->lifted || (p->action == DC_WR_STOP && w->deletes_claims);

    for (size_t i = 0; i < VOLUMES; i++) {
        struct volume *v = &w->volumes[i];

        if (v->copy_bound && !v->noted)
            changed = v->noted = true;
    }
    w->phase = p->phase;
    w->replacing = w->replacing || p->replacing;
    return changed;
}

static void step_volume(struct world *w, struct volume *v, enum dc_wr_step step)
{
    if (step == DC_WR_COPY)
        v->copy = true;
    else if (step == DC_WR_RETAIN_NEW_PV)
        v->kept = true;
    else if (step == DC_WR_DELETE_OLD) {
        assert_int_equal(w->replicas, 0);
        for (size_t i = 0; i < VOLUMES;
             i++) /* The replacement cannot be undone, so all copies must exist. */
            assert_true(w->volumes[i].pv && w->volumes[i].kept);
        v->old_deleting = true;
    } else if (step == DC_WR_DELETE_COPY)
        v->copy_deleting = true;
    else if (step == DC_WR_RESERVE)
        v->reserved = true;
    else if (step == DC_WR_CREATE)
        v->claim = true;
    else if (step == DC_WR_RESET_POLICY)
        v->kept = false;
    else if (step == DC_WR_DELETE_NEW_PV)
        v->kept = v->reserved = false;
}

static void act_on_workload(struct world *w, const struct dc_wr_plan *p)
{
    bool refused = w->refuses_template &&
                   (p->action == DC_WR_DRY_RUN || p->action == DC_WR_UPDATE_WORKLOAD);

    w->memory.verdict = refused                      ? DC_WR_INVALID
                        : p->action == DC_WR_DRY_RUN ? DC_WR_PASSED
                                                     : DC_WR_UNTRIED;
    if (p->action == DC_WR_STOP) {
        /* Otherwise a controller that dies now would not restart the workload. */
        assert_true(w->stopped && w->fenced);
        w->replicas = 0;
        w->deletes_claims = false;
        w->memory.stops++;
    } else if (p->action == DC_WR_START) {
        assert_false(w->fenced);
        w->replicas = w->wanted;
        w->deletes_claims = w->lifted;
    } else if (p->action == DC_WR_UPDATE_WORKLOAD) {
        w->template_restored = !refused;
    }
}

static void act(struct world *w, const struct dc_wr_plan *p, size_t most)
{
    struct dc_wr_volume volumes[VOLUMES];
    struct dc_wr_observed o;
    size_t done = 0;

    /* Nothing can be created there, and the RoleBinding is gone. */
    if (w->abandoned)
        assert_true(p->action == DC_WR_NO_ACTION || p->action == DC_WR_REMOVE_FINALIZER ||
                    (p->action == DC_WR_STEP && p->step >= DC_WR_RESET_POLICY));
    observe(w, volumes, &o);
    for (size_t i = 0; i < VOLUMES && done < most; i++) {
        struct volume *v = &w->volumes[i];

        if (p->action == DC_WR_DISCARD && v->copy) {
            v->copy_deleting = true;
            done++;
        } else if (p->action == DC_WR_STEP && dc_wr_next_step(&o, i) == p->step) {
            step_volume(w, v, p->step);
            done++;
        }
    }
    if (p->action == DC_WR_ADD_FINALIZER || p->action == DC_WR_REMOVE_FINALIZER)
        w->held = p->action == DC_WR_ADD_FINALIZER;
    else
        act_on_workload(w, p);
}

/* --- What the cluster does --- */

static void run_cluster(struct world *w)
{
    for (size_t i = 0; i < VOLUMES; i++) {
        struct volume *v = &w->volumes[i];

        if (v->old_deleting && w->replicas == 0)
            v->old = v->old_deleting = false;
        if (v->copy_deleting) {
            v->pv = v->pv && v->kept; /* Otherwise it is deleted with its PVC. */
            v->copy = v->copy_deleting = v->copy_bound = false;
        } else if (v->copy && !v->copy_bound && !(w->copy_fails && i == 1)) {
            v->copy_bound = v->pv = true;
        }
        if (!v->copy && !v->claim && !v->kept && !v->reserved)
            v->pv = false; /* released, and its policy is Delete */
        v->claim_bound = v->claim && v->reserved && v->pv;
        assert_true(w->abandoned || v->old || (v->pv && (v->kept || v->claim_bound)));
    }
    if (w->restarts)
        w->replicas = w->wanted;
    w->gone = w->deleted && !w->held;
}

/* In the step `cut`, only `most` requests reach the cluster. */
static void run_world(struct world *w, int steps, int cut, size_t most)
{
    for (int step = 0; step < steps && !w->gone; step++) {
        struct dc_wr_volume volumes[VOLUMES];
        struct dc_wr_observed o;
        struct dc_wr_plan p;

        observe(w, volumes, &o);
        dc_wr_plan_next(&o, &p);
        if (!write_status(w, &p))
            act(w, &p, step == cut ? most : VOLUMES);
        run_cluster(w);
    }
}

static void expect_end(const struct world *w, bool restored)
{
    for (size_t i = 0; i < VOLUMES; i++) {
        const struct volume *v = &w->volumes[i];

        assert_int_equal(v->old, !restored);
        assert_int_equal(v->claim_bound, restored);
        assert_false(v->copy || v->kept || v->old_deleting);
        assert_int_equal(v->pv, restored); /* nothing is left of a copy */
    }
    assert_int_equal(w->replicas, 3);
    assert_false(w->held || w->stopped || w->fenced);
}

/* --- Tests --- */

TEST(a_restore_succeeds_after_a_crash_at_any_step)
{
    for (int cut = -1; cut < 30; cut++)
        for (size_t most = 0; most < VOLUMES; most++) {
            struct world w = make_world();

            w.deletes_claims = true;
            run_world(&w, STEPS, cut, most);
            assert_true(w.deletes_claims);
            assert_int_equal(w.phase, DC_WR_SUCCEEDED);
            expect_end(&w, true);
            assert_true(w.template_restored);
        }
}

/* A restore rolls back if it has not replaced anything yet, and finishes otherwise. */
TEST(a_deleted_restore_rolls_back_or_finishes_at_any_step)
{
    bool both[2] = {false};

    for (int steps = 0; steps < 30; steps++) {
        struct world w = make_world();

        w.deletes_claims = true;
        run_world(&w, steps, -1, 0);
        w.deleted = true;
        run_world(&w, STEPS, -1, 0);
        assert_true(w.gone && w.deletes_claims);
        if (steps > 0) /* Otherwise the restore had not begun, and had no finalizer. */
            expect_end(&w, w.replacing);
        both[w.replacing] = true;
    }
    assert_true(both[false] && both[true]);
}

TEST(a_copy_that_fails_changes_nothing)
{
    struct world w = make_world();

    w.copy_fails = true;
    run_world(&w, STEPS, -1, 0);
    assert_int_equal(w.phase, DC_WR_FAILED);
    expect_end(&w, false);
}

TEST(a_definition_that_is_refused_changes_nothing)
{
    bool both[2] = {false};

    /* The step at which the API server begins to reject the template. */
    for (int steps = 0; steps < 30; steps++) {
        struct world w = make_world();

        run_world(&w, steps, -1, 0);
        bool in_time = !w.replacing && w.memory.verdict != DC_WR_PASSED;

        w.refuses_template = true;
        run_world(&w, STEPS, -1, 0);
        if (in_time)
            assert_true(w.phase == DC_WR_FAILED && !w.replacing);
        /* Deleting the restore later restarts the workload with its old definition. */
        w.deleted = true;
        run_world(&w, STEPS, -1, 0);
        assert_true(w.gone);
        expect_end(&w, w.replacing);
        both[w.replacing] = true;
    }
    assert_true(both[false] && both[true]);
}

TEST(a_restore_fails_if_an_operator_keeps_starting_the_workload)
{
    struct world w = make_world();

    w.restarts = true;
    run_world(&w, STEPS, -1, 0);
    assert_int_equal(w.phase, DC_WR_FAILED);
    assert_int_equal(w.memory.stops, DC_WR_STOPS_MAX);
    expect_end(&w, false);
}

TEST(deleting_the_namespace_at_any_step_leaves_no_volume)
{
    for (int steps = 0; steps < 30; steps++) {
        struct world w = make_world();

        run_world(&w, steps, -1, 0);
        w.abandoned = true;
        run_world(&w, STEPS, -1, 0);
        assert_false(w.held);
        for (size_t i = 0; i < VOLUMES; i++) { /* Each volume has a PVC, or is gone. */
            const struct volume *v = &w.volumes[i];

            assert_false(v->kept);
            assert_true(!v->pv || v->copy || v->claim);
        }
    }
}

/* The user has stopped the workload, and its pod has not terminated yet. */
TEST(a_restore_waits_for_terminating_pods)
{
    struct dc_wr_volume volumes[VOLUMES];
    struct world w = make_world();
    struct dc_wr_observed o;
    struct dc_wr_plan p;

    w.held = true;
    for (size_t i = 0; i < VOLUMES; i++)
        w.volumes[i] = (struct volume){.old = true,
                                       .copy = true,
                                       .copy_bound = true,
                                       .pv = true,
                                       .kept = true,
                                       .noted = true};
    observe(&w, volumes, &o);
    o.may_stop = o.state.runs = false;
    dc_wr_plan_next(&o, &p);
    assert_int_equal(p.action, DC_WR_NO_ACTION);
    assert_true(p.polls);
    assert_string_equal(p.reason, "InUse");
    assert_non_null(strstr(p.message, "pod pod"));
}
