// SPDX-License-Identifier: Apache-2.0
/* test_restores_undo.c - a restore replaces data only after a usable undo snapshot. */
#include "restore_scene.h"

#include "base/text/text_list.h"
#include "lib/fault.h"

#define UNDO                                                               \
    "r.spec.undo={'policy':'Required','ttlSeconds':9,'timeoutSeconds':7} " \
    "r.status.undo={'phase':'Taking','startTime':'1970-01-01T00:01:00Z'} " \
    "undo.kind=WorkloadSnapshot undo#" DC_WR_LABEL_UID "=r "               \
    "undo.status={'readyToUse':true,'workload':{},'volumes':[{'claimName':'data'}]} "
#define OPTIONAL  "r.spec.undo.policy=IfPossible "
#define EMPTY     "undo.status.volumes=[] "
#define WHY       "undo.status.conditions=[{'type':'Ready','message':'why'}] "
#define OTHER_PVC "b.kind=PersistentVolumeClaim b.status.phase=Bound "
#define USES_OTHER \
    OTHER_PVC "db.spec.template.spec.volumes.0.persistentVolumeClaim.claimName=b "
#define VM_STATE \
    OTHER_PVC "b#" DC_WS_LABEL_STATE_OF "=db " VOLUME "claim#" DC_WS_LABEL_STATE_OF "=db "
#define LACKS_DATA \
    "no snapshot can be taken of PVC data; its driver needs a VolumeSnapshotClass"
#define LATE "the snapshot of the old PVCs was not ready within undo.timeoutSeconds"

static void describe_undo(struct scene *s)
{
    DC_AUTO(dc_wr_observation_done) struct dc_wr_observation seen = {0};

    observe_restore(s, &seen);
    /* The entry behind the last volume must not be read. */
    seen.volumes[1] =
        (struct dc_wr_volume){.name = "", .claim = {.is = DC_WR_OLD, .bound = true}};
    dc_wr_observe_undo(&seen);
    SCENE_FLAG(s, seen.observed.undo, wanted);
    SCENE_FLAG(s, seen.observed.undo, required);
    SCENE_FLAG(s, seen.observed.undo, exists);
    SCENE_FLAG(s, seen.observed.undo, ready);
    SCENE_FLAG(s, seen.observed.undo, deleting);
    scene_add(s, true, "%s until=%d", seen.observed.undo.name,
              (int)dc_wr_undo_deadline(seen.restore));
}

static void a_snapshot_is_wanted_whenever_something_changes(void **state)
{
    static const struct scene_row rows[] = {
        {"", "wanted required exists ready r-undo-r until=67"},
        {OPTIONAL, "-required"},
        {"r.spec.undo.policy=Never", "-wanted -required"},
        {"r.spec.undo.policy=null", "-wanted -required"},
        {"r.status.stopped=null", "-wanted"},
        {"r.status.undo=null", "-until=67 +until=0"},
        {"db=null", ""},
        {"data=null", "-wanted"},
        {"db=null data.spec=null", "-wanted"},
        {"db=null data.metadata.uid=other", "-wanted"},
        {"data" DELETING, "-wanted"},
        {USES_OTHER "data=null", ""},
        {USES_OTHER "data=null " REPLACING, "-wanted"},
        {USES_OTHER "data=null r.status.targetUID=null", "-wanted"},
        {"undo=null", "-exists -ready"},
        {"undo#" DC_WR_LABEL_UID "=other", "-exists -ready"},
        {"undo.status.readyToUse=false", "-ready"},
        {"undo" DELETING, "-ready +deleting"},
    };

    (void)state;
    scene_check_differences(RESTORE UNDO, rows, DC_LEN(rows), describe_undo);
}

static void describe_problem(struct scene *s)
{
    DC_AUTO(dc_wr_observation_done) struct dc_wr_observation seen = {0};

    observe_restore(s, &seen);
    scene_add(s, true, "%s", seen.observed.undo.problem);
}

static void an_unusable_snapshot_is_reported(void **state)
{
    static const struct scene_row rows[] = {
        {"", ""},
        {"undo=null", ""},
        {"undo.status=null", ""},
        {EMPTY, LACKS_DATA},
        {EMPTY "data=null", ""},
        {"undo.metadata=null", "somebody else has created WorkloadSnapshot r-undo-r"},
        {WHY "undo.status.phase=Failed", "the snapshot of the old PVCs failed: why"},
        {"memory.refusal=why", "the snapshot of the old PVCs was refused: why"},
        {"r.status.undo={'phase':'Skipped','message':'why'}", "why"},
        {"memory.overdue=true", ""},
        {"memory.overdue=true undo=null", LATE},
        {"memory.overdue=true undo.status=null " WHY, LATE ": why"},
    };

    (void)state;
    scene_check(RESTORE UNDO, rows, DC_LEN(rows), describe_problem);
}

static void describe_plan(struct scene *s)
{
    DC_AUTO(dc_wr_observation_done) struct dc_wr_observation seen = {0};
    struct dc_wr_plan plan;

    observe_restore(s, &seen);
    dc_wr_plan_next(&seen.observed, &plan);
    dc_autojson json_t *status = dc_wr_build_status(&seen, &plan, "now");

    assert_non_null(status);
    scene_add(s, plan.phase == DC_WR_FAILED, "fails");
    scene_add(s, dc_json_bool(status, "replacing"), "replaces");
    scene_add(s, dc_json_at(status, "undo"), "%s", dc_json_text_or_empty(status, "undo.phase"));
    scene_add(s, dc_json_text_is(status, "undo.startTime", "now"), "now");
    scene_add(s, dc_json_at(status, "undo.message"), "(%.11s)",
              dc_json_text_or_empty(status, "undo.message"));
    if (plan.action == DC_WR_TAKE_UNDO || plan.action == DC_WR_DROP_UNDO)
        (void)dc_wr_add_requests(&s->out, &seen, &plan);
    scene_add_outcome(s);
}

#define DROPS " delete:undo even-if-changed"

static void the_replacement_waits_for_the_snapshot(void **state)
{
    static const struct scene_row rows[] = {
        {"", "replaces Ready"},
        {"memory.untried=true", "Taking"},
        {"undo=null r.status.undo=null", "Taking now create:WorkloadSnapshot"},
        {"undo.status.readyToUse=false", "Taking"},
        {"undo" DELETING, "Taking"},
        {EMPTY, "fails Taking"},
        {EMPTY OPTIONAL, "Skipped (no snapshot)"},
        {"r.status.undo.phase=Skipped", "Skipped" DROPS},
        {"r.status.undo.phase=Skipped undo=null", "replaces Skipped"},
        {"r.spec.undo.policy=Never undo=null r.status.undo=null", "replaces"},
        {"data=null undo.status=null", "replaces"},
        {"undo.status.workload=null", "replaces Ready (it restores)"},
        {"undo.status.workload=null db=null", "replaces Ready"},
        /* The snapshot would lack what the workload writes afterwards. */
        {POD, "Taking" DROPS},
        {POD "undo=null", ""},
        {"db.spec.replicas=1", "Taking" DROPS},
        {"db.spec.replicas=1 r.spec.targetReadinessPolicy=null", "Taking" DROPS},
        /* Once PVCs have been replaced, the snapshot may be the only copy of their data. */
        {"r.status.phase=Failed", "fails Taking" DROPS},
        {"r.status.phase=Failed r.status.undo.phase=Ready " REPLACING, "fails replaces Ready"},
    };

    (void)state;
    scene_check(RESTORE UNDO, rows, DC_LEN(rows), describe_plan);
}

static void describe_source(struct scene *s)
{
    DC_AUTO(dc_wr_observation_done) struct dc_wr_observation seen = {0};
    const json_t *name;
    size_t i;

    observe_restore(s, &seen);
    dc_autojson json_t *undo = dc_wr_build_undo_snapshot(&seen);

    assert_null(dc_json_at(undo, "metadata.ownerReferences"));
    assert_int_equal(dc_json_int(undo, "spec.ttlSeconds"), 9);
    scene_add(s, true, "%s", dc_json_str(undo, "spec.source.kind"));
    json_array_foreach (dc_json_at(undo, "spec.source.names"), i, name)
        scene_add(s, true, "%s", json_string_value(name));
}

static void the_snapshot_includes_every_changed_pvc(void **state)
{
    static const struct scene_row rows[] = {
        {OTHER_PVC, "StatefulSet"},
        {"db=null", "PersistentVolumeClaim data"},
        {USES_OTHER, "StatefulSet data"},
        {USES_OTHER "data.spec=null", "StatefulSet"},
        {USES_OTHER "b.status.phase=Pending", "PersistentVolumeClaim data"},
        {USES_OTHER "b" DELETING, "PersistentVolumeClaim data"},
        {VM_STATE, "StatefulSet b"},
        {VM_STATE "b.status.phase=Pending", "StatefulSet"},
    };

    (void)state;
    scene_check(RESTORE UNDO, rows, DC_LEN(rows), describe_source);
}

static void build_without_memory(struct scene *s)
{
    DC_AUTO(dc_wr_observation_done) struct dc_wr_observation seen = {0};
    bool has_failed = true;

    observe_restore(s, &seen);
    for (long nth = 0; has_failed; nth++) {
        t_fault_arm(nth);
        dc_autojson json_t *undo = dc_wr_build_undo_snapshot(&seen);

        has_failed = t_fault_disarm();
        assert_true(!undo ||
                    dc_json_strings_contain(dc_json_at(undo, "spec.source.names"), "data"));
    }
}

static void a_failed_allocation_omits_no_pvc(void **state)
{
    (void)state;
    json_set_alloc_funcs(malloc, free);
    scene_check(RESTORE UNDO, &(struct scene_row){USES_OTHER, ""}, 1, build_without_memory);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_snapshot_is_wanted_whenever_something_changes),
        cmocka_unit_test(an_unusable_snapshot_is_reported),
        cmocka_unit_test(the_replacement_waits_for_the_snapshot),
        cmocka_unit_test(the_snapshot_includes_every_changed_pvc),
        cmocka_unit_test(a_failed_allocation_omits_no_pvc),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
