// SPDX-License-Identifier: Apache-2.0
/*
 * test_snapshots_group_plan.c - a VolumeGroupSnapshot in a small world: whenever a controller dies, or the snapshot is
 * deleted, the PVCs have lost their label in the end; and where there is no group, there are VolumeSnapshots.
 */
#include <string.h>

#include "base/num.h"
#include "lib/test.h"
#include "snapshots/plan.h"

enum { VOLUMES = 2, STEPS = 90 };

struct world {
    /* The state in the cluster. */
    enum dc_ws_phase phase;
    bool hooked, held, frozen, thawed, pods_frozen, deleted, gone;
    bool used, labels, named;
    bool exists, cut, taken_frozen;       /* the group           */
    struct dc_ws_volume volumes[VOLUMES]; /* the VolumeSnapshots */
    char reason[32];
    /* The state in the controller. */
    bool own, labelled, cleaned;
    enum dc_ws_hook_result pre, post;
    const char *refusal;
    /* The outcomes that the test has chosen. */
    bool is_refused, is_away, loses_a_member;
    const char *error;
    int64_t now_s, frozen_at_s, created_at_s;
};

static struct world make_world(bool hooked)
{
    return (struct world){.phase = DC_WS_IN_PROGRESS,
                          .hooked = hooked,
                          .used = true,
                          .volumes = {{.name = "a", .error = ""}, {.name = "b", .error = ""}},
                          .refusal = "",
                          .error = ""};
}

static void observe(const struct world *w, struct dc_ws_volume volumes[VOLUMES],
                    struct dc_ws_observed *o)
{
    memcpy(volumes, w->volumes, sizeof w->volumes);
    for (size_t i = 0; i < VOLUMES && w->used; i++)
        volumes[i] = (struct dc_ws_volume){.name = "group",
                                           .exists = w->exists,
                                           .cut = w->cut,
                                           .ready = w->cut && w->named,
                                           .error = w->exists ? w->error : ""};
    *o = (struct dc_ws_observed){
        .phase = w->phase,
        .volumes = volumes,
        .n_volumes = VOLUMES,
        .age_s = w->now_s,
        .deadline_s = 60,
        .ready_deadline_s = 3600,
        .refusal = w->refusal,
        .reason = "",
        .message = "",
        .group = {.used = w->used,
                  .tried = true,
                  .labelled = w->labelled,
                  .cleaned = w->cleaned,
                  .exists = w->exists,
                  .ready = w->cut,
                  .named = w->named,
                  .age_s = w->now_s - w->created_at_s,
                  .error = w->error,
                  .error_s = w->now_s - w->created_at_s},
        .freeze = {.has_hooks = w->hooked,
                   .holder = "",
                   .has_finalizer = w->held,
                   .frozen = w->frozen,
                   .frozen_by_this_process = w->own,
                   .thawed = w->thawed,
                   .frozen_s = w->now_s - w->frozen_at_s,
                   .limit_s = 40,
                   .ran = {.pre = w->pre,
                           .post = w->post,
                           .pre_text = "",
                           .post_text = "",
                           .ignored_text = ""}},
    };
}

/* Returns false if the status is unchanged. */
static bool write_status(struct world *w, const struct dc_ws_plan *p)
{
    if (p->mark == DC_WS_MARK_NOTHING && p->phase == w->phase && !p->group_reason)
        return false;
    w->phase = p->phase;
    if (p->group_reason) {
        strncpy(w->reason, p->group_reason, sizeof w->reason - 1);
        w->used = false;
    }
    if (p->mark == DC_WS_MARK_NOTHING)
        return true;
    w->frozen = w->own = p->mark == DC_WS_MARK_FROZEN;
    w->frozen_at_s = w->now_s;
    w->thawed = p->mark == DC_WS_MARK_THAWED;
    w->pre = w->post = DC_WS_HOOK_NOT_STARTED;
    return true;
}

static void create_group(struct world *w)
{
    assert_true(w->labels && w->held && !w->exists);
    assert_int_equal(w->pods_frozen, w->hooked && !w->thawed);
    if (w->is_refused) {
        w->refusal = "not allowed";
        return;
    }
    w->exists = true;
    w->created_at_s = w->now_s;
}

static void act(struct world *w, enum dc_ws_action action)
{
    switch (action) {
    case DC_WS_ADD_FINALIZER:
    case DC_WS_REMOVE_FINALIZER:
        w->held = action == DC_WS_ADD_FINALIZER;
        /* Otherwise nothing would record the labels or the freeze. */
        assert_false(!w->held && (w->labels || w->pods_frozen));
        break;
    case DC_WS_FREEZE:
        assert_false(w->pods_frozen);
        w->pods_frozen = true;
        w->pre = DC_WS_HOOK_SUCCEEDED;
        break;
    case DC_WS_THAW:
        w->pods_frozen = false;
        w->post = DC_WS_HOOK_SUCCEEDED;
        break;
    case DC_WS_CREATE:
    case DC_WS_DELETE:
        assert_false(w->used || w->exists);
        for (size_t i = 0; i < VOLUMES; i++)
            w->volumes[i].exists = action == DC_WS_CREATE;
        break;
    case DC_WS_GROUP_LABEL:
        assert_true(w->held && !w->pods_frozen); /* Labelling must not prolong the freeze. */
        w->labels = w->labelled = true;
        break;
    case DC_WS_GROUP_CREATE:
        create_group(w);
        break;
    case DC_WS_GROUP_DELETE:
        w->exists = w->cut = false;
        break;
    case DC_WS_GROUP_CLEAN:
        w->labels = false;
        w->cleaned = true;
        break;
    case DC_WS_GROUP_NAME:
        w->named = !w->loses_a_member;
        w->refusal = w->named ? "" : "one is missing";
        break;
    case DC_WS_NO_ACTION:
    case DC_WS_BEGIN:
    case DC_WS_REFUSE:
    case DC_WS_PROVISION:
    case DC_WS_READ_LIVE:
    case DC_WS_END_LIVE:
    case DC_WS_RESUME:
        break;
    }
}

static void drive(struct world *w)
{
    w->now_s++;
    if (w->exists && !w->cut && !w->error[0] && !w->is_away) {
        assert_true(w->labels);
        w->cut = true;
        w->taken_frozen = w->pods_frozen;
    }
    for (size_t i = 0; i < VOLUMES; i++)
        if (w->volumes[i].exists && !w->volumes[i].cut) {
            w->volumes[i].cut = w->volumes[i].ready = true;
            w->taken_frozen = w->pods_frozen;
        }
}

/*
 * The controller dies in step `dies` (-1 for never), before or after its write reaches the
 * cluster.
 */
static void run_world(struct world *w, int dies, bool after)
{
    for (int step = 0; step < STEPS && !w->gone; step++) {
        struct dc_ws_volume volumes[VOLUMES];
        struct dc_ws_observed o;
        struct dc_ws_plan p;

        observe(w, volumes, &o);
        if (w->deleted)
            dc_ws_plan_deleted(&o, &p);
        else
            dc_ws_plan_next(&o, &p);
        if ((step != dies || after) && (w->deleted || !write_status(w, &p)))
            act(w, p.action);
        if (step == dies) {
            w->own = w->labelled = w->cleaned = false;
            w->pre = w->post = DC_WS_HOOK_NOT_STARTED;
        }
        w->gone = w->deleted && !w->held;
        drive(w);
    }
}

TEST(a_group_snapshot_succeeds_after_a_crash_at_any_step)
{
    for (int dies = -1; dies < 16; dies++)
        for (int variant = 0; variant < 4; variant++) {
            struct world w = make_world(variant & 1);

            run_world(&w, dies, variant & 2);
            assert_int_equal(w.phase, DC_WS_SUCCEEDED);
            assert_true(w.used && w.named && w.exists && !w.volumes[0].exists);
            assert_false(w.labels || w.held || w.pods_frozen);
            assert_int_equal(w.taken_frozen, w.hooked);
        }
}

TEST(a_deletion_at_any_step_leaves_no_label_and_nothing_frozen)
{
    for (int steps = 0; steps < 14; steps++) {
        struct world w = make_world(steps & 1);

        for (int i = 0; i < steps; i++) {
            struct dc_ws_volume volumes[VOLUMES];
            struct dc_ws_observed o;
            struct dc_ws_plan p;

            observe(&w, volumes, &o);
            dc_ws_plan_next(&o, &p);
            if (!write_status(&w, &p))
                act(&w, p.action);
            drive(&w);
        }
        w.deleted = true;
        w.gone = !w.held;
        w.is_away = true; /* it is deleted as well */
        run_world(&w, -1, false);
        assert_true(w.gone);
        assert_false(w.labels || w.pods_frozen);
    }
}

/* The workload is frozen only once, until the VolumeSnapshots are taken. */
TEST(a_failed_group_falls_back_to_volume_snapshots)
{
    static const struct {
        bool hooked, refused, away;
        const char *error;
    } rows[] = {
        {false, true, false, ""},           {true, true, false, ""},
        {false, false, true, ""},           {true, false, true, ""},
        {false, false, false, "no groups"}, {true, false, false, "no groups"},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct world w = make_world(rows[i].hooked);

        w.is_refused = rows[i].refused;
        w.is_away = rows[i].away;
        w.error = rows[i].error;
        run_world(&w, -1, false);
        assert_int_equal(w.phase, DC_WS_SUCCEEDED);
        assert_string_equal(w.reason, "GroupSnapshotFailed");
        assert_true(w.volumes[0].exists && w.volumes[1].exists);
        assert_false(w.exists || w.used || w.labels || w.held || w.pods_frozen);
        assert_int_equal(w.taken_frozen, w.hooked);
    }
}

/* The error clears by itself, however late it occurs. */
TEST(a_brief_error_does_not_abandon_the_group)
{
    struct dc_ws_volume volumes[VOLUMES];
    struct world w = make_world(false);
    struct dc_ws_observed o;
    struct dc_ws_plan p;

    w.exists = w.held = w.labels = w.labelled = true;
    w.now_s = 20;
    w.error = "busy";
    observe(&w, volumes, &o);
    o.group.error_s = 2;
    dc_ws_plan_next(&o, &p);
    assert_null(p.group_reason);
    assert_int_equal(p.wait_s, 3);
    o.group.error_s = 5;
    dc_ws_plan_next(&o, &p);
    assert_string_equal(p.group_reason, "GroupSnapshotFailed");
}

/* The label was removed from one PVC before the group was created. */
TEST(a_missing_member_snapshot_is_not_awaited_forever)
{
    struct world w = make_world(false);

    w.loses_a_member = true;
    run_world(&w, -1, false);
    assert_int_equal(w.phase, DC_WS_FAILED);
    assert_false(w.exists || w.labels || w.held);
}

/* This is tested after a success, and during a failure. */
TEST(a_deleted_group_snapshot_is_noticed)
{
    struct dc_ws_volume volumes[VOLUMES];
    struct world w = make_world(false);
    struct dc_ws_observed o;
    struct dc_ws_plan p;

    run_world(&w, -1, false);
    w.exists = w.cut = false;
    observe(&w, volumes, &o);
    volumes[0].was_cut = true;
    dc_ws_plan_next(&o, &p);
    assert_string_equal(p.reason, "VolumeSnapshotMissing");
    assert_non_null(strstr(p.message, "a VolumeGroupSnapshot was deleted: group"));
    assert_int_equal(p.action, DC_WS_NO_ACTION);
}
