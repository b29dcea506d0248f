// SPDX-License-Identifier: Apache-2.0
/* test_restores_undo.c - a restore replaces data only after a usable undo snapshot. */
#include "restore_scene.h"

#include "base/text/text_list.h"
#include "lib/test.h"

#define OPTIONAL  "r.spec.undo.policy=IfPossible "
#define EMPTY     "undo.status.volumes=[] "
#define OTHER_PVC "b.kind=PersistentVolumeClaim b.spec.volumeName=pv "
#define OF_0_4_0  "undo.spec=null undo.metadata.finalizers=null "
#define VM_STATE                                            \
    OTHER_PVC "b#" DC_WORKLOAD_LABEL_STATE_OF "=db " VOLUME \
              "claim#" DC_WORKLOAD_LABEL_STATE_OF "=db "

/* The PVC `first` is moved, and `data` is in the current group. */
#define SECOND_GROUP                                                           \
    MOVE GROUP_1 LATER                                                         \
        "r.status.volumes.1.claimName=first first.kind=PersistentVolumeClaim " \
        "undo.status.volumes=[{'claimName':'first','volumeName':'kept','readyToUse':true}] "

static void describe_undo(struct scene *s)
{
    DC_AUTO(dc_wr_observation_done) struct dc_wr_observation seen = {0};

    observe_restore(s, &seen);
    SCENE_FLAG(s, seen.observed.undo, wanted);
    SCENE_FLAG(s, seen.observed.undo, required);
    SCENE_FLAG(s, seen.observed.undo, exists);
    SCENE_FLAG(s, seen.observed.undo, ready);
    SCENE_FLAG(s, seen.observed.undo, deleting);
    SCENE_FLAG(s, seen.observed.undo, outdated);
    scene_add(s, !seen.observed.undo.lists_unmoved_claim && seen.undo, "only-moved");
    scene_add(s, dc_wr_get_undo_record(&seen), "record");
    scene_add(s, true, "%s", seen.observed.undo.name);
}

TEST(a_snapshot_is_wanted_whenever_something_changes)
{
    static const struct scene_case rows[] = {
        {"the default policy", "", "wanted required exists ready r-undo-r"},
        {"IfPossible", OPTIONAL, "-required"},
        {"a move requires it anyway", OPTIONAL MOVE, ""},
        {"Never", "r.spec.undo.policy=Never", "-wanted -required"},
        {"a restore of an earlier release", "r.spec.undo.policy=null", "-wanted -required"},
        {"the target is not stopped yet", "r.status.stopped=null", "-wanted"},
        {"only a PVC exists", "db=null", ""},
        {"only the workload exists", "data=null", ""},
        {"only a deleted PVC exists", "db=null data" DELETING, ""},
        {"nothing exists", "db=null data=null", "-wanted"},
        {"only an unbound PVC exists", "db=null data.spec=null", "-wanted"},
        {"only an unrelated PVC exists", "db=null data.metadata.uid=other", "-wanted"},
        {"no snapshot yet", "undo=null", "-exists -ready"},
        {"another restore's snapshot", "undo#" DC_WR_LABEL_UID "=other", "-exists -ready"},
        {"the snapshot is not ready", "undo.status.readyToUse=false", "-ready"},
        {"the snapshot has no volumes", EMPTY, "-ready +only-moved"},
        {"its PVC is moved", GROUP_1, "+only-moved"},
        {"it lacks the current group", SECOND_GROUP, "-ready +only-moved"},
        {"it has a PVC that the restore does not know",
         GROUP_1 "undo.status.volumes.1.claimName=b", ""},
        {"the snapshot is being deleted", "undo" DELETING, "+deleting"},
        {"the status records it as ready", UNDO_READY, "+record"},
        {"a snapshot of release 0.4.0", UNDO_READY OF_0_4_0, "-ready +outdated"},
    };

    scene_check_differences(RESTORE UNDO, rows, DC_LEN(rows), describe_undo);
}

static void describe_problem(struct scene *s)
{
    DC_AUTO(dc_wr_observation_done) struct dc_wr_observation seen = {0};

    observe_restore(s, &seen);
    scene_add(s, true, "%s", seen.observed.undo.problem);
}

TEST(an_unusable_snapshot_is_reported)
{
    static const struct scene_case rows[] = {
        {"a usable snapshot", "", ""},
        {"no snapshot yet", "undo=null", ""},
        {"an outdated snapshot is being deleted", OF_0_4_0 "undo" DELETING, ""},
        {"it is being deleted", "undo" DELETING, "the undo snapshot was deleted"},
        {"the CRD has dropped its spec", "undo.spec=null",
         "the WorkloadSnapshot CRD is outdated"},
        {"an unrelated snapshot", "undo.metadata=null",
         "an unrelated WorkloadSnapshot named r-undo-r exists"},
        {"its creation was refused", "memory.refusal=why",
         "the undo snapshot was refused: why"},
        {"it was skipped", "r.status.undo={'phase':'Skipped','message':'why'}", "why"},
    };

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
    scene_add(s, dc_json_text_is(status, "undo.startTime", "now"), "since now");
    scene_add(s, dc_json_at(status, "undo.message"), "(%s)",
              dc_json_text_or_empty(status, "undo.message"));
    if (plan.action == DC_WR_TAKE_UNDO || plan.action == DC_WR_DROP_UNDO)
        (void)dc_wr_add_requests(&s->out, &seen, &plan);
    scene_add_outcome(s);
}

#define DROPS " delete:undo even-if-changed"

TEST(the_replacement_waits_for_the_snapshot)
{
    static const struct scene_case rows[] = {
        {"it is ready", "", "replaces Ready"},
        {"the dry run is pending", "memory.untried=true", "Taking"},
        {"it does not exist", "undo=null r.status.undo=null",
         "Taking since now create:WorkloadSnapshot"},
        {"its status is not written yet", EMPTY, "Taking patch:undo checks:uid sets:status"},
        {"a required one is deleted", "undo" DELETING, "fails Taking"},
        {"an optional one is deleted", OPTIONAL "undo" DELETING,
         "Skipped (the undo snapshot was deleted)"},
        {"it is from release 0.4.0", OF_0_4_0, "Taking" DROPS},
        {"a skipped one is left over", "r.status.undo.phase=Skipped", "Skipped" DROPS},
        {"it was skipped", "r.status.undo.phase=Skipped undo=null", "replaces Skipped"},
        {"the policy Never", "r.spec.undo.policy=Never undo=null r.status.undo=null",
         "replaces"},
        {"nothing exists to be replaced", "db=null data=null undo.status=null", "replaces"},
        /* Once PVCs have been replaced, the snapshot may be the only copy of their data. */
        {"a failure before the replacement", "r.status.phase=Failed", "fails Taking" DROPS},
        {"a failure during the replacement",
         "r.status.phase=Failed r.status.undo.phase=Ready " REPLACING, "fails replaces Ready"},
    };

    scene_check(RESTORE UNDO "db.apiVersion=apps/v1 ", rows, DC_LEN(rows), describe_plan);
}

static void describe_source(struct scene *s)
{
    DC_AUTO(dc_wr_observation_done) struct dc_wr_observation seen = {0};
    const json_t *name;
    size_t i;

    observe_restore(s, &seen);
    /* The entry behind the last volume must not be read. */
    seen.objects[1].claim = scene_get(s, "b");
    dc_autojson json_t *undo = dc_wr_build_undo_snapshot(&seen);
    dc_autojson json_t *status = dc_wr_build_undo_status(&seen, "now");

    assert_null(dc_json_at(undo, "metadata.ownerReferences"));
    scene_add(s, true, "%s", dc_json_str(undo, "spec.source.kind"));
    json_array_foreach (dc_json_at(undo, "spec.source.names"), i, name)
        scene_add(s, true, "%s", json_string_value(name));
    scene_add(s, true, "ttl=%d", (int)dc_json_int(undo, "spec.ttlSeconds"));
    json_array_foreach (json_object_get(status, "volumes"), i, name)
        scene_add(s, dc_json_bool(name, "readyToUse"), "%s:%s", dc_json_str(name, "claimName"),
                  dc_json_text_or_empty(name, "volumeName"));
    scene_add(s, json_object_get(status, "workload"), "definition");
    scene_add(s, json_object_get(status, "canaryTemplate"), "canary");
    assert_true(dc_json_bool(status, "readyToUse"));
}

#define CANARY "r.status.runningTemplate={} db.spec.updateStrategy.rollingUpdate.partition=1 "

TEST(the_snapshot_includes_every_changed_pvc)
{
    static const struct scene_case rows[] = {
        {"an unrelated PVC is left out", OTHER_PVC, "StatefulSet ttl=9 data:old definition"},
        {"a partitioned rollout", CANARY, "StatefulSet ttl=9 data:old definition canary"},
        {"no workload", "db=null", "PersistentVolumeClaim data ttl=9 data:old"},
        {"an unbound PVC", "data.spec=null", "StatefulSet ttl=9 definition"},
        {"a VM's state", VM_STATE, "StatefulSet ttl=9 data:old b: definition"},
        {"a state PVC without a volume name", VM_STATE "b.spec.volumeName=null",
         "StatefulSet ttl=9 data:old definition"},
        {"an unbound state PVC", VM_STATE "b.spec=null",
         "StatefulSet ttl=9 data:old definition"},
        {"a move never expires", MOVE, "StatefulSet ttl=0 data:old definition"},
        {"a later group is left out", MOVE LATER, "StatefulSet ttl=0 definition"},
        {"the source covers it, because it cannot change", MOVE LATER OTHER_PVC "db=null",
         "PersistentVolumeClaim data ttl=0"},
        {"a restore's source has only what changes", "db=null data.spec=null",
         "PersistentVolumeClaim ttl=9"},
        {"a group is added", SECOND_GROUP, "StatefulSet ttl=0 first:kept data:old definition"},
        {"a cancelled group is removed",
         SECOND_GROUP "undo.status.volumes.1.claimName=data "
                      "undo.status.volumes.1.readyToUse=true r" DELETING,
         "StatefulSet ttl=0 first:kept definition"},
        {"a lossy restore never expires", "r.status.notPreserved=owners",
         "StatefulSet ttl=0 data:old definition"},
    };

    scene_check(RESTORE UNDO "db.apiVersion=apps/v1 ", rows, DC_LEN(rows), describe_source);
}

static void check_snapshot_is_whole(struct scene *s)
{
    DC_AUTO(dc_wr_observation_done) struct dc_wr_observation seen = {0};

    observe_restore(s, &seen);
    dc_autojson json_t *undo = dc_wr_build_undo_snapshot(&seen);
    dc_autojson json_t *status = dc_wr_build_undo_status(&seen, "now");

    assert_int_equal(!dc_json_at(status, "workload"), !seen.workload);
    assert_int_equal(!dc_json_at(status, "sourceIndications"),
                     !dc_json_at(seen.workload, "spec.instancetype"));
    assert_int_equal(json_array_size(json_object_get(status, "volumes")),
                     seen.observed.n_volumes);
    assert_int_equal(!dc_json_at(status, "canaryTemplate"),
                     !dc_json_at(seen.restore, "status.runningTemplate"));
    assert_true(seen.workload ||
                dc_json_strings_contain(dc_json_at(undo, "spec.source.names"), "data"));
}

TEST(the_undo_snapshot_omits_no_pvc)
{
    scene_check(RESTORE UNDO,
                (struct scene_case[]){{"only a PVC", "db=null", ""},
                                      {"two groups", SECOND_GROUP "db=null", ""},
                                      {"a partitioned rollout", CANARY "db.apiVersion=v1", ""},
                                      {"a workload with an instance type",
                                       "db.apiVersion=v1 db.spec.instancetype.name=small", ""}},
                4, check_snapshot_is_whole);
}
