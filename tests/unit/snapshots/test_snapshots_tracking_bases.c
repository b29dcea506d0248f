// SPDX-License-Identifier: Apache-2.0
/* test_snapshots_tracking_bases.c - when an expired snapshot is kept as a backup's base. */
#include "schedule_scene.h"

#include "lib/test.h"
#include "runtime/storage/traits.h"
#include "schedules/change_tracking.h"
#include "snapshots/tracking_bases.h"

#define TRAIT "@" DC_ANNOTATION_CHANGED_BLOCK_TRACKING "="
#define TRACKED(n)                               \
    "s" #n ".status.volumes.0.sourceID=data/pv " \
    "s" #n ".status.volumes.0.claim.spec.volumeMode=Block "
/* The schedule keeps one snapshot, and the export `e` has last stored s1. */
// clang-format off
#define BASE \
    SCHEDULE TRACKED(1) TRACKED(2) TRACKED(3) \
    "data.kind=PersistentVolumeClaim data.spec.volumeName=pv " \
    "pv.kind=PersistentVolume pv.spec={'storageClassName':'class','csi':{'driver':'d'}} " \
    "class.kind=StorageClass class.provisioner=d class" TRAIT "'true' " \
    "e.kind=VolumeExport e.spec.source={'kind':'WorkloadSnapshot','name':'db'} " \
    "e.status.snapshots=[{'name':'s0'},{'name':'s1'}] "
// clang-format on
#define HEALTH "db.status.conditions=[{'type':'Scheduled'}] db.status.conditions.0.reason="
#define OTHER  "o.kind=VolumeExport o.status.hiddenChanges="
#define KEPT   "s1.status.keptForExport=e "

static void apply_retention(struct scene *s)
{
    size_t n;
    dc_autofree struct dc_ws_member *taken = observe_schedule(s, &n);
    const struct dc_retention rules = {.last = 1};
    const struct dc_ws_member *spared;

    taken[n].kept_for_export = "beyond";
    dc_ws_keep_tracking_bases(s->view, taken, n, &rules);
    const struct dc_ws_member *victim =
        dc_ws_find_snapshot_to_delete(taken, n, &rules, &spared);

    if (victim)
        scene_add(s, true, "delete:%s", victim->name);
    if (dc_ws_record_tracking_bases(taken, n, &s->out)) {
        const struct dc_kube_request *patch = &s->out.requests[0];

        scene_add(s, true, "%s=%s", patch->ref.name,
                  dc_json_text_or_empty(patch->body, "status.keptForExport"));
    }
}

static const struct scene_case the_snapshot_of_the_last_backup_is_kept[] = {
    {"it is recorded", "", "delete:s2 s1=e"},
    {"only once", KEPT, "delete:s2"},
    {"the next one is being stored", KEPT "e.status.storing.name=s2", "s2=e"},
    {"the next one is stored", "e.status.snapshots.1.name=s2", "delete:s1"},
    {"the latest needs no record", "e.status.snapshots.1.name=s3", "delete:s1"},
    {"a hold takes over", KEPT "s1.spec.hold=true", "delete:s2 s1="},
    {"the export is gone", "e=null", "delete:s1"},
    {"the export is being deleted", "e" DELETING, "delete:s1"},
    {"the export is of another schedule", "e.spec.source.name=x", "delete:s1"},
    {"each backup is a full one", "e.spec.fullEvery=1", "delete:s1"},
    {"every second one is", "e.spec.fullEvery=2", "delete:s2 s1=e"},
    {"the schedule is suspended", "db.spec.suspend=true", "delete:s1"},
    {"the schedule is being deleted", "db" DELETING, "delete:s1"},
    {"a quota rejects the next snapshot", HEALTH "Refused", "delete:s1"},
    {"the last snapshot has failed", HEALTH "LastFailed", "delete:s1"},
    {"the PVC is gone", "data=null", "delete:s1"},
    {"the PV is gone", "pv=null", "delete:s1"},
    {"the PVC is being deleted", "data" DELETING, "delete:s1"},
    {"the PVC was recreated", "data.metadata.uid=new", "delete:s1"},
    {"the PV was replaced", "pv.metadata.uid=new", "delete:s1"},
    {"a snapshot of an earlier release", "s1.status.volumes.0.sourceID=null", "delete:s1"},
    {"a file system", "s1.status.volumes.0.claim.spec.volumeMode=Filesystem", "delete:s1"},
    {"a copy", "s1.status.volumes.0.volumeSnapshotName=null", "delete:s1"},
    {"the trait is unknown", "class" TRAIT "null", "delete:s1"},
    {"the trait is false", "class" TRAIT "'false'", "delete:s1"},
    {"the class is another driver's", "class.provisioner=other", "delete:s1"},
    {"the CSIDriver has the trait", "class=null d.kind=CSIDriver d" TRAIT "'true'",
     "delete:s2 s1=e"},
    {"the driver has hidden a change", OTHER "[{'driver':'d'}]", "delete:s1"},
    {"it did so in another namespace", OTHER "[{'driver':'d'}] o.metadata.namespace=other",
     "delete:s2 s1=e"},
    {"another driver has", OTHER "[{'driver':'x'},{'volume':'files'}]", "delete:s2 s1=e"},
};
SCENE_TEST(the_snapshot_of_the_last_backup_is_kept, BASE, apply_retention);

static void expire_first_snapshot(struct scene *s)
{
    s->view->wall_ms = 10000000;
    dc_ws_expire_snapshot(s->view, scene_get(s, "s1"), &s->out);
    scene_add_outcome(s);
}

static const struct scene_case a_base_outlives_its_ttl_but_not_its_schedule[] = {
    {"no TTL", "", "finished"},
    {"it has time left", "s1.spec.ttlSeconds=9991", "wake=1000"},
    {"it has passed", "s1.spec.ttlSeconds=9990", "KeptForExport"},
    {"it has passed long ago", "s1.spec.ttlSeconds=1", "KeptForExport"},
    {"and no export needs it", "s1.spec.ttlSeconds=9990 e=null", "delete:s1"},
    {"and the schedule is gone", "s1.spec.ttlSeconds=9990 db=null", "delete:s1"},
    {"the schedule will release it", KEPT "e=null", "finished"},
    {"the schedule is gone", KEPT "db=null", "delete:s1"},
    {"the schedule was recreated", KEPT "db.metadata.uid=new", "delete:s1"},
    {"retention had not expired it", "db=null", "finished"},
    {"it is being deleted", KEPT "db=null s1" DELETING, "finished"},
    {"it is held", KEPT "db=null s1.spec.hold=true", "finished"},
    {"its user has removed the label", KEPT "db=null s1.metadata.labels=null", "finished"},
    {"it has become the last copy", KEPT "db=null s2=null s3=null", "finished"},
};
SCENE_TEST(a_base_outlives_its_ttl_but_not_its_schedule,
           BASE "s1.metadata.creationTimestamp=1970-01-01T00:00:10Z ", expire_first_snapshot);

TEST(a_source_id_needs_both_objects)
{
    dc_autojson json_t *object = json_pack("{s{ss}}", "metadata", "uid", "u");

    assert_null(dc_make_source_id(object, NULL));
    assert_null(dc_make_source_id(NULL, object));
}
