// SPDX-License-Identifier: Apache-2.0
/* test_restores_old_volumes.c - when a replaced PV is kept, and when it is freed. */
#include "restore_scene.h"

#include <string.h>

#include "lib/view_fixture.h"

#define CSI "old.spec.csi={'driver':'d','volumeHandle':'h'} "
#define INDEPENDENT                                                                \
    "class.kind=StorageClass class.provisioner=d old.spec.storageClassName=class " \
    "class@" DC_ANNOTATION_SNAPSHOTS_OUTLIVE_VOLUME                                \
    "='true' class@" DC_ANNOTATION_EXACT_RESTORES "='true' "
#define BY_DRIVER                                   \
    "class@" DC_ANNOTATION_SNAPSHOTS_OUTLIVE_VOLUME \
    "=null d.kind=CSIDriver d@" DC_ANNOTATION_SNAPSHOTS_OUTLIVE_VOLUME "='true' "
#define KEPT                                                                      \
    "old.spec." POLICY "Retain old.status.phase=Released old@" DC_ANNOTATION_KEPT \
    "=HasSnapshots "                                                              \
    "old@" DC_PREFIX "replaced-claim-uid=data old@" DC_PREFIX "reclaim-policy=Delete "
#define CONTENT(handle) "{'spec':{'driver':'d','source':{'volumeHandle':'" handle "'}}}"
#define FREES                                                                            \
    "patch:old checks:uid checks:uid checks:resourceVersion removes:replaced-claim-uid " \
    "removes:reclaim-policy removes:kept-because " POLICY "Delete"
#define BY_NAME \
    INDEPENDENT "class.parameters.subDir=${pvc.metadata.namespace}/${pvc.metadata.name} "
#define RECREATED                 \
    "old@" DC_ANNOTATION_KEPT_FOR \
    "=n/data twin.kind=PersistentVolume twin.spec.claimRef={'namespace':'n','name':'data'} "
#define PATCH "patch:old checks:uid checks:uid checks:resourceVersion "

static void describe_dangers(struct scene *s)
{
    dc_autojson json_t *classes = scene_list(s, DC_KUBE_STORAGECLASS);
    dc_autojson json_t *drivers = scene_list(s, DC_KUBE_CSIDRIVER);

    scene_add(s, dc_wr_endangers_snapshots(scene_get(s, "old"), classes, drivers), "snapshots");
    scene_add(s, !dc_wr_is_kept_for_data(scene_get(s, "old")), "data");
    scene_add(s, true, "%s", dc_wr_get_own_policy(scene_get(s, "old")));
}

static void deleting_a_pv_can_destroy_snapshots_and_data(void **state)
{
    static const struct scene_case rows[] = {
        {"a CSI volume", "", "snapshots data Delete"},
        {"no CSI driver", "old.spec.csi=null", "data Delete"},
        {"the class declares independent snapshots", INDEPENDENT, "data Delete"},
        {"the driver declares them", INDEPENDENT BY_DRIVER, "data Delete"},
        {"no annotations", "old.metadata=null", "data Delete"},
        {"the policy Retain", "old.spec." POLICY "Retain", "data Retain"},
        {"kept for its snapshots", KEPT, "data Delete"},
        {"kept, but bound to another PVC since", KEPT "old.spec.claimRef.uid=other",
         "data Retain"},
        {"linked to an undo snapshot", LINKED, "Delete"},
        {"linked, but bound to another PVC since", LINKED "old.spec.claimRef.uid=other",
         "data Retain"},
        {"linked without a recorded policy", LINKED "old@" DC_PREFIX "reclaim-policy=null",
         "Retain"},
    };

    (void)state;
    scene_check(RESTORE CSI, rows, DC_LEN(rows), describe_dangers);
}

static void keep_volume(struct scene *s)
{
    DC_AUTO(dc_wr_observation_done) struct dc_wr_observation seen = {0};
    struct dc_wr_plan plan;

    observe_restore(s, &seen);
    dc_wr_plan_next(&seen.observed, &plan);
    (void)dc_wr_add_requests(&s->out, &seen, &plan);
    scene_add_outcome(s);
    scene_add(s,
              strstr(dc_json_text_or_empty(json_array_get(s->out.events, 0), "message"),
                     "administrator"),
              "warns");
}

static void a_kept_pv_is_retained_and_records_why(void **state)
{
    static const struct scene_case rows[] = {
        {"it may have snapshots", CSI,
         "patch:old checks:uid checks:uid checks:resourceVersion kept-because=HasSnapshots "
         "kept-for=n/data "
         "replaced-claim-uid=data reclaim-policy=Delete " POLICY "Retain OldVolumeKept"},
        {"an undo snapshot needs it", UNDO_READY,
         PATCH
         "kept-because=Replaced kept-for=n/data replaced-claim-uid=data undo-snapshot-uid=undo "
         "reclaim-policy=Delete lineage=line=old " POLICY "Retain OldVolumeKept"},
        {"its origin is unknown", UNDO "old.metadata=null",
         PATCH
         "sets:annotations kept-because=MaybeUsed kept-for=n/data replaced-claim-uid=data "
         "reclaim-policy=Delete " POLICY "Retain OldVolumeKept warns"},
        {"the user retains it", "old.spec." POLICY "Retain",
         PATCH "kept-because=Retained kept-for=n/data replaced-claim-uid=data "
               "reclaim-policy=Retain " POLICY "Retain OldVolumeKept warns"},
        {"the new PV of a move", MOVE UNDO_READY REBOUND,
         "patch:new checks:uid checks:uid checks:resourceVersion " POLICY "Delete"},
    };

    (void)state;
    scene_check(RESTORE REPLACING, rows, DC_LEN(rows), keep_volume);
}

/* If the scene has a `continue_token`, that is the response to the reconciler's first request. */
static void reconcile_volume(struct scene *s)
{
    const struct dc_reconciler *r = &dc_wr_old_volume_reconciler;
    const struct dc_answer response = {
        .answer = dc_json_at(s->objects, "page.code") ? DC_KUBE_UNKNOWN : DC_KUBE_DONE,
        .body = dc_json_at(s->objects, "page")};

    if (dc_json_bool(s->objects, "lacks_crd"))
        view_lack(s->view, DC_KUBE_SNAPSHOTCONTENT);
    if (r->selects(s->view->config, scene_get(s, "old")))
        r->reconcile(s->view, scene_get(s, "old"), NULL, &s->out);
    if (response.body) {
        s->view->step = s->out.step;
        s->view->answers = &response;
        s->view->n_answers = 1;
        dc_outcome_done(&s->out);
        s->out = (struct dc_outcome){0};
        r->reconcile(s->view, scene_get(s, "old"), NULL, &s->out);
    }
    scene_add_outcome(s);
}

static void a_pv_is_freed_only_after_a_complete_list_without_its_snapshots(void **state)
{
    static const struct scene_case rows[] = {
        {"the cache has no content", "", "list:VolumeSnapshotContent"},
        {"only other volumes have contents", "page.items=[" CONTENT("other") "]", FREES},
        {"the list has a content of it", "page.items=[" CONTENT("other") "," CONTENT("h") "]",
         "wake=60000"},
        {"the list has another page", "page.metadata.continue=next",
         "list:VolumeSnapshotContent continue=next"},
        {"the list fails", "page.code=500", "wake=60000"},
        {"the cache has a content of it", "c=" CONTENT("h") " c.kind=VolumeSnapshotContent",
         ""},
        {"a recreated PVC shares its directory", BY_NAME RECREATED,
         PATCH "kept-because=SharedStorage"},
        {"the CRD is missing", "lacks_crd=true", ""},
        {"snapshots are independent", INDEPENDENT, FREES},
        {"only read-only restores are exact",
         INDEPENDENT "class@" DC_ANNOTATION_EXACT_RESTORES "=read-only",
         "list:VolumeSnapshotContent"},
        {"a view of it exists",
         INDEPENDENT "v.kind=PersistentVolume v.metadata.namespace=null v@" DC_PREFIX
                     "view-of=old",
         ""},
        {"it is Bound", "old.status.phase=Bound", ""},
        {"its policy is Delete", "old.spec." POLICY "Delete", ""},
        {"it is being deleted", "old" DELETING, ""},
        {"it is kept for another reason", "old@" DC_ANNOTATION_KEPT "=MaybeUsed", ""},
        {"another PVC has had it", "old.spec.claimRef.uid=other", ""},
    };

    (void)state;
    scene_check(RESTORE CSI KEPT, rows, DC_LEN(rows), reconcile_volume);
}

static void run_reconciler(struct scene *s, const struct dc_reconciler *r, const char *key)
{
    if (dc_json_bool(s->objects, "lacks_crd"))
        view_lack(s->view, DC_KUBE_SNAPSHOTCONTENT);
    if (r->selects(s->view->config, scene_get(s, key)))
        r->reconcile(s->view, scene_get(s, key), NULL, &s->out);
    scene_add_outcome(s);
    /* The controller lacks the permission that blockOwnerDeletion can require. */
    for (size_t i = 0; i < s->out.n_requests; i++)
        assert_false(dc_json_bool(dc_find_owner(s->out.requests[i].body, "WorkloadSnapshot"),
                                  "blockOwnerDeletion"));
    scene_add(s, s->out.status, "status");
    scene_add(s, s->out.finalizer == DC_FINALIZER_REMOVE, "release");
    scene_add(s, s->out.finalizer == DC_FINALIZER_ADD, "protect");
}

static void reconcile_undo(struct scene *s)
{
    run_reconciler(s, &dc_wr_undo_snapshot_reconciler, "undo");
}

#define ENDED                                                                            \
    RESTORE UNDO LINKED                                                                  \
        "r.metadata=null r.status={'phase':'Succeeded','undo':{'snapshotName':'undo'}} " \
        "old.status.phase=Released "
#define STAYS(reason) PATCH "removes:undo-snapshot-uid kept-because=" reason
#define UNLINKS       "removes:undo-snapshot-uid removes:reclaim-policy " POLICY
#define NEW_PV        "old@" DC_WR_ANNOTATION_REPLACED "=null "
#define EXPORT        "e.kind=VolumeExport e.spec.source={'kind':'WorkloadSnapshot','name':'undo'} "
#define READER \
    "reader.kind=PersistentVolumeClaim reader.metadata.ownerReferences=[{'uid':'undo'}] "
#define UNDOING "u.kind=WorkloadRestore u.spec.snapshotName=undo "
#define CREATES "create:PersistentVolumeClaim"

static void deleting_an_undo_snapshot_frees_only_what_it_has_replaced(void **state)
{
    static const struct scene_case rows[] = {
        {"a replaced PV", "", PATCH "removes:replaced-claim-uid " UNLINKS "Delete"},
        {"an export and a missing CRD do not hold it", EXPORT CSI "lacks_crd=true",
         PATCH "removes:replaced-claim-uid " UNLINKS "Delete"},
        {"its own policy is Retain", "old@" DC_PREFIX "reclaim-policy=Retain",
         STAYS("Retained")},
        {"a recreated PVC shares its directory", BY_NAME RECREATED, STAYS("SharedStorage")},
        {"the same after it was read", RECREATED "old.spec.claimRef.name=reader",
         STAYS("SharedStorage")},
        {"a CSI volume whose PVC was recreated", CSI INDEPENDENT RECREATED,
         STAYS("HasSnapshots")},
        {"a CSI volume whose successor was populated",
         CSI BY_NAME RECREATED "twin@" DC_ANNOTATION_POPULATED_FROM "=n/copy",
         STAYS("HasSnapshots")},
        {"a CSI volume", CSI, STAYS("HasSnapshots")},
        {"a fixed shared directory", INDEPENDENT "class.parameters.subDir=all",
         STAYS("SharedStorage")},
        {"another PVC has had it", "old.spec.claimRef.uid=copy", STAYS("MaybeUsed")},
        {"it is not marked as replaced", NEW_PV, STAYS("MaybeUsed")},
        {"it belongs to another undo snapshot", "old@" DC_WR_ANNOTATION_UNDO "=other",
         "release"},
        {"the restore is still running", "r.status.phase=InProgress", ""},
        {"an undo is running", UNDOING, ""},
        {"the finalizer is gone", "undo.metadata.finalizers=null", ""},
    };

    (void)state;
    scene_check(ENDED "undo" DELETING, rows, DC_LEN(rows), reconcile_undo);
}

#define WORKLOAD_READY                                                             \
    "undo.spec.undo.restoreName=r r.status.conditions=[{'type':'WorkloadReady'}] " \
    "r.status.conditions.0.status="

static void an_undo_snapshot_ends_when_its_pvs_are_gone(void **state)
{
    static const struct scene_case rows[] = {
        {"its PV exists", "", "finished"},
        {"its PV is gone", "old=null", "delete:undo"},
        {"the finalizer comes first", "old=null undo.metadata.finalizers=null", "protect"},
        {"another PVC has had its PV", "old.spec.claimRef.uid=other", "delete:undo"},
        {"the PV has no annotations", "old.metadata=null", "finished"},
        {"the record has an earlier PVC", "undo.status.volumes.0.claimUID=earlier", "finished"},
        {"the record has no PV", "undo.status.volumes.0.volumeName=null", "finished"},
        {"no status", "undo.status=null", "finished"},
        {"etcd was restored", "undo@" DC_ANNOTATION_ETCD_RESTORED "=x", ""},
        {"its restore has failed", "undo.spec.undo.restoreName=r r.status.phase=Failed", ""},
        {"the workload is not ready", WORKLOAD_READY "'False'", ""},
        {"the workload is ready", WORKLOAD_READY "'True'", "finished"},
        {"it is on hold", "old=null undo.spec.hold=true", ""},
        {"it is no undo snapshot", "old=null undo.spec=null", ""},
        {"an undo uses it", "old=null " UNDOING, ""},
        {"a restore of another snapshot", UNDOING "u.spec.snapshotName=other", "finished"},
        {"a new generation before it has succeeded",
         "undo.metadata.generation=2 undo.status.observedGeneration=0", "finished"},
        {"a new generation",
         "undo.status.phase=Succeeded undo.metadata.generation=2 "
         "undo.status.observedGeneration=0",
         "finished status"},
        {"an observed generation",
         "undo.status.phase=Succeeded undo.metadata.generation=2 "
         "undo.status.observedGeneration=2",
         "finished"},
    };

    (void)state;
    scene_check(ENDED, rows, DC_LEN(rows), reconcile_undo);
}

static void an_old_pv_has_a_pvc_only_while_it_is_read(void **state)
{
    static const struct scene_case rows[] = {
        {"an export needs it", "", CREATES},
        {"a restore copies it",
         "e=null " UNDOING "u.status.volumes=[{'sourceClaimName':'reader'}]", CREATES},
        {"an undo is running", UNDOING, ""},
        {"an undo is running beside the reader", UNDOING READER, ""},
        {"the PV is Bound", "old.status.phase=Bound", ""},
        {"the PV is being deleted", "old" DELETING, ""},
        {"it belongs to another undo snapshot", "old@" DC_WR_ANNOTATION_UNDO "=other", ""},
        {"an export of another kind", "e.spec.source.kind=VolumeSnapshot", "finished"},
        {"an export of another snapshot", "e.spec.source.name=other", "finished"},
        {"the export has succeeded", "e.status.phase=Succeeded", "finished"},
        {"the export has failed", "e.status.phase=Failed", "finished"},
        {"the export has ended", "e.status.phase=Terminated", "finished"},
        {"the reader is not bound yet", READER,
         PATCH "sets:claimRef replaced-claim-uid=reader"},
        {"the reader is bound",
         READER "old.spec.claimRef.uid=reader old@" DC_WR_ANNOTATION_REPLACED "=reader", ""},
        {"the reader is being deleted", READER "reader" DELETING, ""},
        {"an unrelated PVC has its name", READER "reader.metadata=null", ""},
        {"nothing reads it any more", READER "e=null",
         "delete:reader even-if-changed finished"},
    };

    (void)state;
    scene_check(ENDED EXPORT, rows, DC_LEN(rows), reconcile_undo);
}

static void reconcile_abandoned(struct scene *s)
{
    run_reconciler(s, &dc_wr_abandoned_volume_reconciler, "new");
}

#define UID "01234567-0123-0123-0123-0123456789ab"
#define HAD_PVC(name) \
    "new.spec.claimRef.name=" name " new@" DC_ANNOTATION_POPULATED_FROM "=n/" name " "
#define RECORDS \
    "patch:new checks:uid checks:uid kept-because=MaybeShared kept-for=n/restore-" UID "-0"

static void the_retained_pv_of_a_failed_restore_is_recorded(void **state)
{
    static const struct scene_case rows[] = {
        {"its restore is gone", "", RECORDS},
        {"a cluster-scoped object has that UID", "r.metadata={'uid':'" UID "'}", RECORDS},
        {"its restore exists", "r.metadata.uid='" UID "'", ""},
        {"it is Bound", "new.status.phase=Bound", ""},
        {"its policy is Delete", "new.spec." POLICY "Delete", ""},
        {"it was not populated", "new.metadata=null", ""},
        {"it is recorded already", "new@" DC_ANNOTATION_KEPT "=x", ""},
        {"a name without an index", HAD_PVC("restore-" UID "-"),
         "patch:new checks:uid checks:uid kept-because=MaybeShared kept-for=n/restore-" UID
         "-"},
        {"a name without a suffix", HAD_PVC("restore-" UID), ""},
        {"a name with another prefix", HAD_PVC("unknown-" UID "-0"), ""},
    };

    (void)state;
    scene_check(
        RESTORE HAD_PVC("restore-" UID "-0") "new.status.phase=Released r.metadata.uid=other ",
        rows, DC_LEN(rows), reconcile_abandoned);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(deleting_a_pv_can_destroy_snapshots_and_data),
        cmocka_unit_test(a_kept_pv_is_retained_and_records_why),
        cmocka_unit_test(a_pv_is_freed_only_after_a_complete_list_without_its_snapshots),
        cmocka_unit_test(deleting_an_undo_snapshot_frees_only_what_it_has_replaced),
        cmocka_unit_test(an_undo_snapshot_ends_when_its_pvs_are_gone),
        cmocka_unit_test(an_old_pv_has_a_pvc_only_while_it_is_read),
        cmocka_unit_test(the_retained_pv_of_a_failed_restore_is_recorded),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
