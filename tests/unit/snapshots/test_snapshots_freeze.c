// SPDX-License-Identifier: Apache-2.0
/*
 * test_snapshots_freeze.c - hooks around a snapshot, in a small world: whenever a controller dies, the pods are thawed in
 * the end, and what is said to have been taken while they were frozen was.
 */
#include <string.h>

#include "base/num.h"
#include "lib/test.h"
#include "snapshots/plan.h"

enum { VOLUMES = 2, STEPS = 60 };

struct world {
    /* The state in the cluster. */
    enum dc_ws_phase phase;
    bool hooked, held, deleted, gone;
    bool machine;       /* A VM, which its guest agent freezes. */
    const char *text;   /* The error message. */
    const char *holder; /* Another snapshot that holds the freeze. */
    unsigned others;
    int frozen_id; /* Identifies status.frozenSince, or is 0. */
    int64_t frozen_at_s;
    bool thawed, pods_frozen;
    struct dc_ws_volume volumes[VOLUMES];
    bool taken_frozen[VOLUMES];
    bool driver_away;
    char indication[32]; /* the latest */
    bool post_indicated;
    /* The state in the controller. */
    int marked_id, ran_for;
    enum dc_ws_hook_result pre, post;
    bool expired, pending;
    const char *ignored_text;
    /* The outcomes that the test has chosen. */
    enum dc_ws_hook_result pre_result, post_result;
    bool thaws_itself; /* The guest thaws by itself. */
    int64_t now_s;
    int next_id, pre_runs, post_runs;
};

static struct world make_world(void)
{
    return (struct world){.phase = DC_WS_IN_PROGRESS,
                          .hooked = true,
                          .volumes = {{.name = "a", .error = ""}, {.name = "b", .error = ""}},
                          .text = "",
                          .ignored_text = "",
                          .holder = "",
                          .pre_result = DC_WS_HOOK_SUCCEEDED,
                          .post_result = DC_WS_HOOK_SUCCEEDED};
}

static void observe(struct world *w, struct dc_ws_observed *o)
{
    if (w->ran_for != w->frozen_id) {
        w->ran_for = w->frozen_id;
        w->pre = w->post = DC_WS_HOOK_NOT_STARTED;
        w->expired = false;
    }
    *o = (struct dc_ws_observed){
        .ns = "shop",
        .controller_ns = "decant-system",
        .phase = w->phase,
        .volumes = w->volumes,
        .n_volumes = VOLUMES,
        .age_s = w->now_s,
        .deadline_s = 300,
        .ready_deadline_s = 3600,
        .refusal = "",
        .reason = "",
        .message = "",
        .freeze = {.has_hooks = w->hooked,
                   .is_vm = w->machine,
                   .holder = w->holder,
                   .others = w->others,
                   .has_finalizer = w->held,
                   .frozen = w->frozen_id > 0,
                   .frozen_by_this_process = w->frozen_id > 0 && w->marked_id == w->frozen_id,
                   .thawed = w->thawed,
                   .frozen_s = w->now_s - w->frozen_at_s,
                   .limit_s = 20,
                   .pre_indicated = strcmp(w->indication, "PreHookFailed") == 0,
                   .post_indicated = w->post_indicated,
                   .ran = {.pre = w->pre,
                           .post = w->post,
                           .expired = w->expired,
                           .pending = w->pending,
                           .pre_text = w->text,
                           .post_text = w->post > DC_WS_HOOK_SUCCEEDED ? "stuck" : "",
                           .ignored_text = w->ignored_text}},
    };
}

/* Returns false if the status is unchanged. */
static bool write_status(struct world *w, const struct dc_ws_plan *p)
{
    if (p->mark == DC_WS_MARK_NOTHING && p->phase == w->phase && !p->indication)
        return false;
    w->phase = p->phase;
    if (p->indication)
        strncpy(w->indication, p->indication, sizeof w->indication - 1);
    w->post_indicated = w->post_indicated || strcmp(w->indication, "PostHookFailed") == 0;
    if (p->mark == DC_WS_MARK_NOTHING)
        return true;
    if (p->mark == DC_WS_MARK_FROZEN) {
        w->frozen_id = w->marked_id = ++w->next_id;
        w->frozen_at_s = w->now_s;
        return true;
    }
    w->frozen_id = 0;
    w->thawed = p->mark == DC_WS_MARK_THAWED;
    w->hooked = w->hooked && p->mark != DC_WS_MARK_WITHOUT;
    return true;
}

static void run_hooks(struct world *w, bool freeze)
{
    if (freeze) {
        /* Without the finalizer, the record of the freeze could be deleted. */
        assert_true(w->held);
        assert_true(w->frozen_id > 0);
        assert_false(w->pods_frozen); /* fsfreeze fails on a frozen file system. */
        w->pre = w->pre_result;
        w->pods_frozen = w->pre_result != DC_WS_HOOK_DENIED;
        w->pre_runs++;
        return;
    }
    w->post = w->post_result;
    w->expired = w->thaws_itself || !w->volumes[VOLUMES - 1].cut;
    w->pods_frozen = false;
    w->post_runs++;
}

static void act(struct world *w, enum dc_ws_action action)
{
    switch (action) {
    case DC_WS_ADD_FINALIZER:
        w->held = true;
        break;
    case DC_WS_REMOVE_FINALIZER:
        assert_int_equal(w->pods_frozen, false);
        w->held = false;
        break;
    case DC_WS_FREEZE:
    case DC_WS_THAW:
        run_hooks(w, action == DC_WS_FREEZE);
        break;
    case DC_WS_CREATE:
    case DC_WS_DELETE:
        for (size_t i = 0; i < VOLUMES; i++)
            w->volumes[i].exists = action == DC_WS_CREATE;
        break;
    case DC_WS_NO_ACTION:
    case DC_WS_BEGIN:
    case DC_WS_REFUSE:
    case DC_WS_PROVISION:
    case DC_WS_READ_LIVE:
    case DC_WS_END_LIVE:
    case DC_WS_RESUME:
        break;
    case DC_WS_GROUP_LABEL:
    case DC_WS_GROUP_CREATE:
    case DC_WS_GROUP_DELETE:
    case DC_WS_GROUP_CLEAN:
    case DC_WS_GROUP_NAME:
        fail(); /* see test_snapshots_group_plan.c */
    }
}

/* The driver takes one volume after the other. */
static void drive(struct world *w)
{
    w->now_s++;
    for (size_t i = 0; i < VOLUMES && !w->driver_away; i++)
        if (w->volumes[i].exists && !w->volumes[i].cut) {
            w->volumes[i].cut = w->volumes[i].ready = true;
            w->taken_frozen[i] = w->pods_frozen;
            return;
        }
}

/*
 * The controller dies in step `dies` (-1 for never), before or after its write reaches the
 * cluster.
 */
static void run_world(struct world *w, int dies, bool after)
{
    for (int step = 0; step < STEPS && !w->gone; step++) {
        struct dc_ws_observed o;
        struct dc_ws_plan p;

        observe(w, &o);
        if (w->deleted)
            dc_ws_plan_deleted(&o, &p);
        else
            dc_ws_plan_next(&o, &p);
        if ((step != dies || after) && !write_status(w, &p))
            act(w, p.action);
        if (step == dies) {
            w->marked_id = w->ran_for = 0;
            w->pre = w->post = DC_WS_HOOK_NOT_STARTED;
        }
        w->gone = w->deleted && !w->held;
        drive(w);
    }
}

TEST(a_crash_at_any_step_leaves_nothing_frozen)
{
    for (int dies = -1; dies < 16; dies++)
        for (int after = 0; after < 2; after++) {
            struct world w = make_world();

            run_world(&w, dies, after);
            assert_int_equal(w.phase, DC_WS_SUCCEEDED);
            assert_false(w.pods_frozen || w.held || w.frozen_id > 0);
            assert_true(w.thawed && w.taken_frozen[0] && w.taken_frozen[1]);
            assert_string_equal(w.indication, "");
        }
}

TEST(a_deletion_at_any_step_leaves_nothing_frozen)
{
    for (int steps = 0; steps < 12; steps++) {
        struct world w = make_world();
        struct dc_ws_observed o;
        struct dc_ws_plan p;

        for (int i = 0; i < steps; i++) {
            observe(&w, &o);
            dc_ws_plan_next(&o, &p);
            if (!write_status(&w, &p))
                act(&w, p.action);
            drive(&w);
        }
        w.deleted = true;
        w.gone = !w.held;
        run_world(&w, -1, false);
        assert_true(w.gone);
        assert_false(w.pods_frozen);
    }
}

TEST(each_hook_failure_has_its_phase_and_indication)
{
    static const struct {
        enum dc_ws_hook_result pre, post;
        bool driver_away;
        enum dc_ws_phase phase;
        const char *indication;
        const char *text; /* For a VM, or NULL for pods. */
    } rows[] = {
        {DC_WS_HOOK_FAILED, DC_WS_HOOK_SUCCEEDED, false, DC_WS_FAILED, "", NULL},
        {DC_WS_HOOK_LOST, DC_WS_HOOK_SUCCEEDED, false, DC_WS_FAILED, "", NULL},
        {DC_WS_HOOK_DENIED, DC_WS_HOOK_DENIED, false, DC_WS_SUCCEEDED, "HooksNotAllowed", NULL},
        {DC_WS_HOOK_SUCCEEDED, DC_WS_HOOK_FAILED, false, DC_WS_SUCCEEDED, "PostHookFailed",
         NULL},
        {DC_WS_HOOK_SUCCEEDED, DC_WS_HOOK_SUCCEEDED, true, DC_WS_IN_PROGRESS, "QuiesceTimeout",
         NULL},
        {DC_WS_HOOK_FAILED, DC_WS_HOOK_SUCCEEDED, false, DC_WS_FAILED, "", "no answer"},
        {DC_WS_HOOK_SUCCEEDED, DC_WS_HOOK_FAILED, false, DC_WS_SUCCEEDED, "PostHookFailed",
         "no answer"},
        {DC_WS_HOOK_SUCCEEDED, DC_WS_HOOK_SUCCEEDED, false, DC_WS_SUCCEEDED, "QuiesceTimeout",
         "thaws itself"},
        {DC_WS_HOOK_SUCCEEDED, DC_WS_HOOK_SUCCEEDED, true, DC_WS_IN_PROGRESS, "QuiesceTimeout",
         ""},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct world w = make_world();

        w.pre_result = rows[i].pre;
        w.post_result = rows[i].post;
        w.driver_away = rows[i].driver_away;
        w.machine = rows[i].text != NULL;
        w.text = w.machine ? rows[i].text : "";
        w.thaws_itself = strcmp(w.text, "thaws itself") == 0;
        run_world(&w, -1, false);
        assert_int_equal(w.phase, rows[i].phase);
        assert_string_equal(w.indication, rows[i].indication);
        assert_false(w.pods_frozen || w.held);
        assert_int_equal(w.pre_runs, 1);
        assert_int_equal(w.post_runs, 1);
    }
}

/*
 * The pod's node is down. The snapshot fails, but stays until the pod is thawed, even if it is
 * deleted.
 */
TEST(a_snapshot_is_kept_until_an_unreachable_pod_is_thawed)
{
    for (int deleted = 0; deleted < 2; deleted++) {
        struct world w = make_world();

        w.post_result = DC_WS_HOOK_FAILED;
        w.pending = true;
        run_world(&w, -1, false);
        assert_int_equal(w.phase, DC_WS_SUCCEEDED);
        assert_string_equal(w.indication, "PostHookFailed");
        w.deleted = deleted;
        run_world(&w, -1, false);
        assert_true(w.held);
        w.pending = false;
        run_world(&w, -1, false);
        assert_false(w.held);
    }
}

/* The pods are thawed at the limit, and the volumes wait for the hook until the deadline. */
TEST(a_slow_pre_hook_is_still_followed_by_a_thaw)
{
    for (int ends = 0; ends < 2; ends++) {
        struct world w = make_world();

        w.pre_result = DC_WS_HOOK_RUNNING;
        run_world(&w, -1, false);
        assert_int_equal(w.phase, DC_WS_IN_PROGRESS);
        assert_false(w.pods_frozen || w.volumes[0].exists);
        w.pre = ends ? DC_WS_HOOK_SUCCEEDED : DC_WS_HOOK_RUNNING;
        while (w.now_s <= 300)
            run_world(&w, -1, false);
        assert_int_equal(w.phase, ends ? DC_WS_SUCCEEDED : DC_WS_FAILED);
        assert_string_equal(w.indication, ends ? "QuiesceTimeout" : "");
    }
}

/* While it waits for its hook to end, it does not block other snapshots of the pods. */
TEST(a_deletion_during_a_pre_hook_still_thaws)
{
    struct world w = make_world();

    w.pre_result = DC_WS_HOOK_RUNNING;
    run_world(&w, -1, false);
    w.deleted = w.pending = true;
    run_world(&w, -1, false);
    assert_true(w.held && w.frozen_id == 0);
}

TEST(a_tolerated_hook_failure_is_reported)
{
    struct world w = make_world();

    w.ignored_text = "exit code 1";
    run_world(&w, -1, false);
    assert_int_equal(w.phase, DC_WS_SUCCEEDED);
    assert_string_equal(w.indication, "PreHookFailed");
}

TEST(two_snapshots_of_one_workload_freeze_it_in_turn)
{
    struct world w = make_world();

    w.holder = "other";
    run_world(&w, -1, false);
    assert_int_equal(w.pre_runs, 0);
    assert_false(w.held || w.volumes[0].exists);
    w.holder = "";
    run_world(&w, -1, false);
    assert_int_equal(w.phase, DC_WS_SUCCEEDED);
    assert_true(w.taken_frozen[0] && w.taken_frozen[1]);
}

/* None waits so long that it misses its deadline. */
TEST(only_a_few_workloads_are_frozen_at_a_time)
{
    struct world w = make_world();

    w.others = 3;
    run_world(&w, -1, false);
    assert_int_equal(w.phase, DC_WS_SUCCEEDED);
    w = make_world();
    w.others = 4;
    while (w.now_s < 120)
        run_world(&w, -1, false);
    assert_int_equal(w.pre_runs, 0);
    run_world(&w, -1, false); /* 150 of 300 seconds are over */
    assert_int_equal(w.phase, DC_WS_SUCCEEDED);
    assert_true(w.taken_frozen[0] && w.taken_frozen[1]);
}
