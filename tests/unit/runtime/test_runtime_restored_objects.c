// SPDX-License-Identifier: Apache-2.0
/* test_runtime_restored_objects.c - which recreated objects may run, and how the others end. */
#include "lib/scene.h"
#include "lib/test.h"

#include <string.h>

#include "runtime/frame/restored_objects.h"
#include "runtime/names.h"

#define IDENTITY "@" DC_ANNOTATION_IDENTITY "="
#define OWN      "o" IDENTITY "o/o "
#define RESTORED "o" IDENTITY "o/old "
#define VELERO   "o#velero.io/restore-name=r "
#define APPLIED(uid) \
    "o@" DC_ANNOTATION_MANIFEST "='{\\'metadata\\':{\\'uid\\':\\'" uid "\\'}}' "
#define STARTED(at) \
    "o.metadata.creationTimestamp=t2 o.status={'phase':'InProgress','startTime':'" at "'} "
#define ENDED "o.status={'phase':'Failed','conditions':[{'reason':'RestoredObject'}]} "

static void run_guard(struct scene *s)
{
    static const struct dc_reconciler *const guards[] = {&dc_snapshot_guard, &dc_restore_guard,
                                                         &dc_export_guard, &dc_vmexport_guard};
    const json_t *object = scene_get(s, "o");
    const struct dc_reconciler *guard = guards[0];

    for (size_t i = 0; i < DC_LEN(guards); i++)
        if (dc_json_text_is(object, "kind", dc_kube_resource(guards[i]->kind)->kind))
            guard = guards[i];
    const struct dc_reconciler other = {.kind = guard->kind};

    assert_true(dc_may_reconcile(s->view, guard, object));
    assert_true(dc_may_reconcile(s->view, &other, NULL));
    assert_true(
        dc_may_reconcile(s->view, &(struct dc_reconciler){.kind = DC_KUBE_PVC}, object));
    scene_add(s, dc_may_reconcile(s->view, &other, object), "runs");
    scene_add(s, !guard->selects(NULL, object), "unguarded");
    guard->reconcile(s->view, object, NULL, &s->out);
    assert_false(s->out.incomplete);

    const json_t *status = s->out.status;
    const json_t *condition = json_array_get(dc_json_at(status, "conditions"), 0);
    const json_t *body = s->out.n_requests > 0 ? s->out.requests->body : NULL;
    const char *identity = dc_json_annotation(body, DC_ANNOTATION_IDENTITY);

    assert_true(s->out.n_requests <= 1);
    assert_false(dc_json_at(status, "stopped") || dc_json_at(status, "fenced") ||
                 dc_json_at(status, "links"));
    scene_add(s, status, "%s %s=%s", dc_json_text_or_empty(status, "phase"),
              dc_json_text_or_empty(condition, "type"),
              dc_json_text_or_empty(condition, "status"));
    scene_add(s, strstr(dc_json_text_or_empty(condition, "message"), "saved while in progress"),
              "interrupted");
    scene_add(s, identity, "%s", identity ? identity : "");
    for (size_t i = 0; i < json_array_size(dc_json_at(body, "spec.include")); i++)
        scene_add(s, true, "%s",
                  json_string_value(json_array_get(dc_json_at(body, "spec.include"), i)));
    assert_int_equal(dc_json_at(body, "spec.include") != NULL,
                     dc_json_at(body, "metadata.resourceVersion") != NULL);
    scene_add(s, dc_json_bool(body, "spec.suspend"), "suspends");
    scene_add(s, json_is_array(body), "removes %s",
              dc_json_text_or_empty(dc_json_find(body, "op", "remove"), "path"));
    scene_add(s, s->out.events, "warns");
}

TEST(a_recreated_restore_does_not_run_again)
{
    static const struct scene_case rows[] = {
        {"a new object", "", "o/o"},
        {"a deleted object", "o" DELETING, "runs unguarded"},
        {"its own identity", OWN, "runs unguarded"},
        {"its own identity with Velero's label", OWN VELERO, "runs unguarded"},
        {"an earlier UID", RESTORED, "Failed Complete=False warns"},
        {"Velero's copy of another name", VELERO "o" IDENTITY "p/old", "o/o"},
        {"a copy of another name", "o" IDENTITY "other/old", "o/o"},
        {"Velero's label without an identity", VELERO, "o/unknown"},
        {"applied from an earlier object", APPLIED("old"), "o/unknown"},
        {"applied from itself", APPLIED("o"), "o/o"},
        {"applied without a UID", APPLIED(""), "o/o"},
        {"finished before the upgrade", VELERO "o.status.phase=Failed", "runs o/o"},
        {"started after its creation", VELERO STARTED("t2"), "runs o/o"},
        {"started before its creation", VELERO STARTED("t1"), "o/unknown"},
        {"the same without Velero's label", STARTED("t1"), "runs o/o"},
        {"a recreated one that an earlier release began", RESTORED STARTED("t3"),
         "runs unguarded"},
        {"saved while replacing", RESTORED STARTED("t1") "o.status.replacing=true",
         "Failed Complete=False interrupted warns"},
        {"saved while stopped", RESTORED "o.status={'phase':'Failed','stopped':true}",
         "Failed Complete=False interrupted warns"},
        {"saved while fenced", RESTORED STARTED("t1") "o.status.fenced=true",
         "Failed Complete=False warns"},
        {"saved failed and fenced", RESTORED "o.status={'phase':'Failed','fenced':true}",
         "Failed Complete=False warns"},
        {"saved after its success", RESTORED "o.status.phase=Succeeded", ""},
        {"an unrelated finalizer", OWN ENDED "o.metadata.finalizers=['a']", ""},
        {"Decant's finalizers",
         RESTORED ENDED
         "o.metadata.finalizers=['protection.decant.dev/a','protection.decant.dev/b']",
         "removes /metadata/finalizers/0"},
    };

    scene_check("o.kind=WorkloadRestore ", rows, DC_LEN(rows), run_guard);
}

TEST(only_schedules_and_complete_snapshots_continue)
{
    static const struct scene_case rows[] = {
        {"an unfinished snapshot", "", "Failed Ready=False warns"},
        {"a schedule", "o.spec.schedule=x", "runs"},
        {"a complete snapshot",
         "o.status.phase=Succeeded o.metadata.finalizers=['protection.decant.dev/a']", "runs"},
        {"a VirtualMachineExport", "o.kind=VirtualMachineExport o.status.links={}",
         "Terminated Ready=False warns"},
    };

    scene_check("o.kind=WorkloadSnapshot " RESTORED, rows, DC_LEN(rows), run_guard);
}

TEST(an_export_continues_only_with_its_schedule)
{
    static const struct scene_case rows[] = {
        {"its schedule was recreated too", "", "suspends warns"},
        {"the schedule is suspended", "db.spec.suspend=true", "runs"},
        {"the schedule is the original", "db" IDENTITY "db/db", "runs"},
        {"the schedule is missing", "db=null", "runs"},
        {"it is following the schedule", "o.status.phase=Scheduled", "runs"},
        {"its source is no schedule", "db.spec=null", "Terminated Ready=False warns"},
        {"it has no destination", "o.spec.destination=null", "Terminated Ready=False warns"},
        {"it exports a VolumeSnapshot", "o.spec.source.kind=VolumeSnapshot",
         "Terminated Ready=False warns"},
        {"it has begun a single export", "o.status.sourceUID=x",
         "Terminated Ready=False warns"},
    };

    scene_check("o.kind=VolumeExport " RESTORED
                "o.spec={'destination':{},'source':{'kind':'WorkloadSnapshot','name':'db'}} "
                "db.kind=WorkloadSnapshot db.spec.schedule=x db" IDENTITY "db/old ",
                rows, DC_LEN(rows), run_guard);
}

TEST(only_a_new_backup_gets_the_default_objects)
{
    static const struct scene_case rows[] = {
        {"a new backup", "", "o/o Services ServiceAccounts ConfigMaps"},
        {"it is encrypted", "o.spec.destination.encryption={}",
         "o/o Services ServiceAccounts ConfigMaps Secrets"},
        {"it includes nothing", "o.spec.include=[]", "o/o"},
        {"an earlier release has run it", "o.status.phase=Scheduled", "runs o/o"},
        {"Velero has restored it", VELERO, "o/unknown"},
        {"it belongs to a schedule", "o.metadata.ownerReferences=[{'kind':'VolumeExport'}]",
         "o/o"},
        {"a download", "o.spec.destination=null", "o/o"},
    };

    scene_check("o.kind=VolumeExport o.metadata.resourceVersion='7' "
                "o.spec={'destination':{},'source':{'kind':'WorkloadSnapshot','name':'db'}} ",
                rows, DC_LEN(rows), run_guard);
}
