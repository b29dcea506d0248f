// SPDX-License-Identifier: Apache-2.0
/* test_restores_old_volumes.c - when a replaced PV is kept, and when it is given up. */
#include "lib/test.h"
#include "restore_scene.h"

#include <string.h>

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
#define PATCH "patch:old checks:uid checks:uid checks:resourceVersion "

static void describe_dangers(struct scene *s)
{
    dc_autojson json_t *classes = scene_list(s, DC_KUBE_STORAGECLASS);
    dc_autojson json_t *drivers = scene_list(s, DC_KUBE_CSIDRIVER);

    scene_add(s, dc_wr_endangers_snapshots(scene_get(s, "old"), classes, drivers), "snapshots");
    scene_add(s, !dc_wr_is_kept_for_data(scene_get(s, "old")), "data");
    scene_add(s, true, "%s", dc_wr_get_own_policy(scene_get(s, "old")));
}

TEST(deleting_a_pv_can_destroy_snapshots_and_data)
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

TEST(a_kept_pv_is_retained_and_records_why)
{
    static const struct scene_case rows[] = {
        {"it may have snapshots", CSI,
         PATCH "kept-because=HasSnapshots kept-for=n/data replaced-claim-uid=data "
               "reclaim-policy=Delete uses-quota=true " POLICY "Retain OldVolumeKept"},
        {"an undo snapshot needs it", UNDO_READY,
         PATCH
         "kept-because=Replaced kept-for=n/data replaced-claim-uid=data "
         "undo-snapshot-uid=undo reclaim-policy=Delete uses-quota=true lineage=line=old " POLICY
         "Retain OldVolumeKept"},
        {"it was given up in an earlier life",
         UNDO_READY "old@" DC_ANNOTATION_GIVEN_UP "=Deleted",
         PATCH "kept-because=Replaced kept-for=n/data replaced-claim-uid=data "
               "undo-snapshot-uid=undo reclaim-policy=Delete removes:given-up uses-quota=true "
               "lineage=line=old " POLICY "Retain OldVolumeKept"},
        {"its origin is unknown", UNDO "old.metadata=null",
         PATCH
         "sets:annotations kept-because=MaybeUsed kept-for=n/data replaced-claim-uid=data "
         "reclaim-policy=Delete uses-quota=true " POLICY "Retain OldVolumeKept warns"},
        {"the user retains it", "old.spec." POLICY "Retain",
         PATCH "kept-because=Retained kept-for=n/data replaced-claim-uid=data "
               "reclaim-policy=Retain uses-quota=true " POLICY "Retain OldVolumeKept warns"},
        {"the PV that an undo has put back",
         UNDO_READY REBOUND "new@" DC_WR_ANNOTATION_UNDO "=u new@" DC_WR_ANNOTATION_REPLACED
                            "=earlier new@" DC_PREFIX "uses-quota=x",
         "patch:new checks:uid checks:uid checks:resourceVersion removes:undo-snapshot-uid "
         "removes:uses-quota " POLICY "Delete"},
        {"the new PV of a move", MOVE UNDO_READY REBOUND,
         "patch:new checks:uid checks:uid checks:resourceVersion " POLICY "Delete"},
    };

    scene_check(RESTORE REPLACING, rows, DC_LEN(rows), keep_volume);
}

/* The key `crds` of the scene has the HTTP status and the body for each CRD that is read. */
static void answer_crd_reads(struct scene *s, const struct dc_reconciler *r, const char *key)
{
    struct dc_answer answers[2];

    assert_int_equal(s->out.n_requests, DC_LEN(answers));
    for (size_t i = 0; i < DC_LEN(answers); i++) {
        const char *name = s->out.requests[i].ref.name;
        json_t *crd =
            json_object_getn(dc_json_at(s->objects, "crds"), name, strcspn(name, "."));
        const int64_t code = dc_json_int(crd, "code");

        assert_true(s->out.requests[i].metadata_only);
        answers[i] = (struct dc_answer){.answer = code == 0     ? DC_KUBE_DONE
                                                  : code == 404 ? DC_KUBE_NOT_FOUND
                                                                : DC_KUBE_DENIED,
                                        .body = crd};
    }
    s->view->step = s->out.step;
    s->view->answers = answers;
    s->view->n_answers = DC_LEN(answers);
    dc_outcome_done(&s->out);
    s->out = (struct dc_outcome){0};
    r->reconcile(s->view, scene_get(s, key), NULL, &s->out);
    s->view->answers = NULL;
}

static void run_reconciler(struct scene *s, const struct dc_reconciler *r, const char *key)
{
    if (r->selects(s->view->config, scene_get(s, key)))
        r->reconcile(s->view, scene_get(s, key), NULL, &s->out);
    if (s->out.step != 0)
        answer_crd_reads(s, r, key);
    else
        assert_false(dc_json_is_deleting(scene_get(s, key)) && s->out.n_requests > 0);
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
#define STAYS         PATCH "removes:undo-snapshot-uid kept-because=MaybeUsed"
#define GIVEN_UP(how) PATCH "removes:undo-snapshot-uid given-up=" how
#define READS_CRDS \
    "get:workloadsnapshots.protection.decant.dev get:workloadrestores.protection.decant.dev"
#define AN_HOUR_OLD "undo.metadata.creationTimestamp=2025-12-31T23:00:00Z undo.spec.ttlSeconds="
#define NEW_PV      "old@" DC_WR_ANNOTATION_REPLACED "=null "
#define EXPORT      "e.kind=VolumeExport e.spec.source={'kind':'WorkloadSnapshot','name':'undo'} "
#define READER \
    "reader.kind=PersistentVolumeClaim reader.metadata.ownerReferences=[{'uid':'undo'}] "
#define UNDOING "u.kind=WorkloadRestore u.spec.snapshotName=undo "
#define CREATES "create:PersistentVolumeClaim"

TEST(deleting_an_undo_snapshot_gives_up_only_what_it_has_replaced)
{
    static const struct scene_case rows[] = {
        {"a replaced PV", "", GIVEN_UP("Deleted")},
        {"an export does not hold it", EXPORT, GIVEN_UP("Deleted")},
        {"it has expired", AN_HOUR_OLD "3600", GIVEN_UP("Expired")},
        {"it may have, by our clock", AN_HOUR_OLD "3900", GIVEN_UP("Expired")},
        {"it has not", AN_HOUR_OLD "3901", GIVEN_UP("Deleted")},
        {"it is on hold", "undo.spec.hold=true", STAYS},
        {"its CRD is being deleted", "crds.workloadsnapshots" DELETING, STAYS},
        {"the CRD of restores is", "crds.workloadrestores" DELETING, STAYS},
        {"the CRD of restores is gone", "crds.workloadrestores.code=404", STAYS},
        {"the first CRD cannot be read", "crds.workloadsnapshots.code=403", READS_CRDS},
        {"whatever the second says",
         "crds.workloadsnapshots.code=403 crds.workloadrestores.code=404", READS_CRDS},
        {"the second cannot", "crds.workloadrestores.code=403", READS_CRDS},
        {"the agents know of an undo", "old@" DC_ANNOTATION_KEPT "=MaybeUsed", STAYS},
        {"another PVC has had it", "old.spec.claimRef.uid=copy", STAYS},
        {"it is not marked as replaced", NEW_PV, STAYS},
        {"it belongs to another undo snapshot", "old@" DC_WR_ANNOTATION_UNDO "=other",
         "release"},
        {"the restore is still running", "r.status.phase=InProgress", ""},
        {"an undo is running", UNDOING, ""},
        {"the finalizer is gone", "undo.metadata.finalizers=null", ""},
    };

    scene_check(ENDED "undo" DELETING, rows, DC_LEN(rows), reconcile_undo);
}

#define WORKLOAD_READY                                                             \
    "undo.spec.undo.restoreName=r r.status.conditions=[{'type':'WorkloadReady'}] " \
    "r.status.conditions.0.status="

TEST(an_undo_snapshot_ends_when_its_pvs_are_gone)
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
        {"the agents know of an undo", "old@" DC_ANNOTATION_KEPT "=MaybeUsed", ""},
        {"its restore has failed", "undo.spec.undo.restoreName=r r.status.phase=Failed", ""},
        {"a move has failed between two groups",
         "undo.spec.undo.restoreName=r r.status.phase=Failed " GROUP_1, "finished"},
        {"it has failed during a swap",
         "undo.spec.undo.restoreName=r r.status.phase=Failed " GROUP_1 REPLACING, ""},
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

    scene_check(ENDED, rows, DC_LEN(rows), reconcile_undo);
}

TEST(an_old_pv_has_a_pvc_only_while_it_is_read)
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

TEST(the_retained_pv_of_a_failed_restore_is_recorded)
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

    scene_check(
        RESTORE HAD_PVC("restore-" UID "-0") "new.status.phase=Released r.metadata.uid=other ",
        rows, DC_LEN(rows), reconcile_abandoned);
}
