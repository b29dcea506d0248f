// SPDX-License-Identifier: Apache-2.0
/* test_snapshots_retention.c - which snapshots retention and ttlSeconds may delete. */
#include "schedule_scene.h"

#include "chain/lineage.h"
#include "lib/test.h"

#define LINEAGE   ".status.volumes.0.claim@" DC_ANNOTATION_LINEAGE "="
#define PARTIAL   ".status.excludedVolumes=[{'name':'logs'}] "
#define UNREADY   ".status.readyToUse=false "
#define FAILED    ".status.phase=Failed "
#define RECREATED "s3=null s1" LINEAGE "line=a s2" LINEAGE "line=b "
#define RENAMED   RECREATED "s2.status.volumes.0.claimName=new s2" LINEAGE
#define OF_POD    RECREATED "s1.status.workload.spec.volumes=[{'name':'v','ephemeral':{}}] "
#define CLAIMS(name) \
    "s1.status.volumes.0.claimName=" name " s2.status.volumes.0.claimName=" name " "
#define RESTORE "r.kind=WorkloadRestore r.spec.snapshotName=s1 "
#define EXPORT  "e.kind=VolumeExport e.spec.source={'kind':'WorkloadSnapshot','name':'s1'} "
#define CLONE                       \
    "c.kind=PersistentVolumeClaim " \
    "c.spec.dataSourceRef={'kind':'VolumeSnapshot','name':'v1','namespace':'n'} "

/* The scene's `tried` is a bit mask of the snapshots whose deletion was rejected. */
static void apply_retention(struct scene *s)
{
    size_t n;
    dc_autofree struct dc_ws_member *taken = observe_schedule(s, &n);
    const struct dc_retention rules = {.last = (size_t)dc_json_int(s->objects, "keep")};
    const struct dc_ws_member *spared = taken;

    for (size_t i = 0; i < n; i++)
        taken[i].was_tried = dc_json_int(s->objects, "tried") >> i & 1;
    const struct dc_ws_member *victim =
        dc_ws_find_snapshot_to_delete(taken, n, &rules, &spared);

    if (victim)
        dc_ws_delete_member(&s->out, scene_get(s, "db"), victim->object);
    scene_add_outcome(s);
    if (spared)
        scene_add(s, true, "spare:%s", spared->name);
}

#define KEEP_ONE "keep=1 "

TEST(retention_deletes_the_oldest_dispensable_snapshot)
{
    static const struct scene_case rows[] = {
        {"one is kept", "", "delete:s1"},
        {"two are kept", "keep=2", "delete:s1"},
        {"all are kept", "keep=3", ""},
        {"no limit", "keep=0", ""},
        {"the oldest is held", "s1.spec.hold=true", "delete:s2"},
        {"the oldest is in progress", "s1.status.phase=InProgress", "delete:s2"},
        {"the oldest is another schedule's", "s1.status.schedule.uid=other", "delete:s2"},
        {"the oldest is being deleted", "s1" DELETING, "delete:s2"},
        {"deleting the oldest was rejected", "tried=1", "delete:s2"},
        {"all deletions were rejected", "tried=3", "delete:s1"},
        {"a partial latest does not count", "keep=2 s3" PARTIAL, ""},
        {"a partial one in between", "keep=2 s2" PARTIAL, ""},
        {"the latest has failed", "s3" FAILED, "delete:s1"},
        {"an unready one does not count", "keep=2 s3" UNREADY, ""},
        {"a failed one does not count", "keep=2 s3" FAILED, ""},
        {"a deleted one does not count", "keep=2 s3" DELETING, ""},
        {"a superseded failure", "keep=2 s2" FAILED, "delete:s2"},
        {"a failure that is not superseded yet", "s2" FAILED "s3.status.phase=InProgress", ""},
        {"two failures", "s2" FAILED "s3" FAILED, "delete:s2"},
        {"two partial snapshots", "s2" PARTIAL "s3" PARTIAL, "delete:s2"},
        {"a degraded latest does not count", "keep=2 s3" DEGRADED, ""},
        {"degraded ones expire, but not the good one", "s2" DEGRADED "s3" DEGRADED,
         "delete:s2"},
        {"all are degraded", "s1" DEGRADED "s2" DEGRADED "s3" DEGRADED, "delete:s1"},
        {"a good one replaces a degraded one", "s1" DEGRADED, "delete:s1"},
        {"the loss is accepted", "keep=2 s3" DEGRADED "s3.spec.acceptedLosses=['LiveFiles']",
         "delete:s1"},
    };

    scene_check(SCHEDULE KEEP_ONE, rows, DC_LEN(rows), apply_retention);
}

TEST(the_last_copy_of_a_pvc_is_kept)
{
    static const struct scene_case rows[] = {
        {"only the oldest has a PVC", "s1.status.volumes.1.claimName=logs",
         "delete:s2 spare:s1"},
        {"the latest lacks the PVC", "s3.status.volumes=[]", "delete:s1 spare:s2"},
        {"the later copy is not ready", "s3.status.volumes=[] s2" UNREADY, "spare:s1"},
        {"no copy is ready", "s3.status.volumes=[] s2" UNREADY "s1" UNREADY,
         "delete:s1 spare:s2"},
        {"the last copy was deleted with its volume",
         "s1.status.volumes.1.claimName=logs s1.status.volumes.1.deletedWithVolume=true",
         "delete:s1"},
        {"the later copy is degraded", "s3.status.volumes=[] s2" DEGRADED, "spare:s1"},
        {"the later copy has failed", "s3.status.volumes=[] s2" FAILED, "delete:s2 spare:s1"},
        {"the PVC was recreated", RECREATED, "spare:s1"},
        {"the same history", RECREATED "s2" LINEAGE "line=a", "delete:s1"},
        {"a history that continues it", RECREATED "s2" LINEAGE "'line=b after=a@9'",
         "delete:s1"},
        {"the old one has no lineage", RECREATED "s1" LINEAGE "null", "delete:s1"},
        {"the new one has no lineage", RECREATED "s2" LINEAGE "null", "delete:s1"},
        {"an alias", RECREATED "s1" LINEAGE "'line=a alias=b'", "delete:s1"},
        {"a renamed PVC", RENAMED "'line=a was=data'", "delete:s1"},
        {"a renamed PVC with another history", RENAMED "'line=b was=data'", "spare:s1"},
        {"the same history under an unrelated name", RENAMED "line=a", "spare:s1"},
        {"the old one records the other name", RENAMED "line=a s1" LINEAGE "'line=a was=new'",
         "delete:s1"},
        /* The PVC of an ephemeral volume is meant to be discarded with its pod. */
        {"an ephemeral volume", OF_POD CLAIMS("db-v"), "delete:s1"},
        {"another pod's name", OF_POD CLAIMS("ab-v"), "spare:s1"},
        {"another separator", OF_POD CLAIMS("db.v"), "spare:s1"},
        {"another volume's name", OF_POD CLAIMS("db-w"), "spare:s1"},
    };

    scene_check(SCHEDULE KEEP_ONE, rows, DC_LEN(rows), apply_retention);
}

TEST(a_snapshot_that_is_being_read_is_kept)
{
    static const struct scene_case rows[] = {
        {"a restore reads it", RESTORE, "delete:s2"},
        {"a failed snapshot is not read", RESTORE "s1" FAILED, "delete:s1"},
        {"the restore has succeeded", RESTORE "r.status.phase=Succeeded", "delete:s1"},
        {"the restore has failed", RESTORE "r.status.phase=Failed", "delete:s1"},
        {"a restore in another namespace", RESTORE "r.metadata.namespace=m", "delete:s1"},
        {"a restore's undo snapshot", RESTORE "r.spec=null r.status.undo.snapshotName=s1",
         "delete:s2"},
        {"an export reads it", EXPORT, "delete:s2"},
        {"the export has ended", EXPORT "e.status.phase=Terminated", "delete:s1"},
        {"an export of a PVC with its name", EXPORT "e.spec.source.kind=PersistentVolumeClaim",
         "delete:s1"},
        {"an export of a VolumeSnapshot with its name",
         EXPORT "e.spec.source.kind=VolumeSnapshot", "delete:s1"},
        {"an export of its VolumeSnapshot",
         EXPORT "e.spec.source={'kind':'VolumeSnapshot','name':'v1'}", "delete:s2"},
        {"a requested backup awaits it",
         EXPORT "e.spec.source.name=db e.spec.destination={} s1.status.schedule.request=a",
         "delete:s2"},
        {"a PVC clones its VolumeSnapshot", CLONE, "delete:s2"},
        {"a PVC clones its copy",
         CLONE
         "c.spec.dataSourceRef.kind=PersistentVolumeClaim s1.status.volumes.0.copyName=v1",
         "delete:s2"},
        {"a DataSource publishes its VolumeSnapshot",
         "d.kind=DataSource d.spec.source.snapshot.name=v1", "delete:s2"},
        {"a PVC in another namespace", CLONE "c.metadata.namespace=m", "delete:s1"},
    };

    scene_check(SCHEDULE KEEP_ONE, rows, DC_LEN(rows), apply_retention);
}

#define EXPIRED     "s1.metadata.creationTimestamp=1970-01-01T01:00:00Z s1.spec.ttlSeconds=3600 "
#define UNSCHEDULED "s1.metadata.labels=null "

static void apply_ttl(struct scene *s)
{
    s->view->wall_ms = 7200000;
    dc_ws_delete_if_expired(s->view, scene_get(s, "s1"), &s->out);
    scene_add_outcome(s);
}

TEST(the_ttl_spares_held_read_and_last_snapshots)
{
    static const struct scene_case rows[] = {
        {"expired", "", "delete:s1"},
        {"just before it expires", "s1.spec.ttlSeconds=3601", "wake=1000"},
        {"no TTL", "s1.spec.ttlSeconds=null", "finished"},
        {"being deleted", "s1" DELETING, "finished"},
        {"held", "s1.spec.hold=true", ""},
        {"one later snapshot exists", "s3=null", "delete:s1"},
        {"the only snapshot", "s3=null s2=null", ""},
        {"the later one is degraded", "s3=null s1.status.volumes=[] s2" DEGRADED, ""},
        {"both are degraded", "s3=null s1" DEGRADED "s2" DEGRADED, "delete:s1"},
        {"the later one is partial", "s3=null s2" PARTIAL, ""},
        {"the later one is another schedule's", "s3=null s2.status.schedule.uid=other", ""},
        {"it is the latest", "s1.status.schedule.number=4", ""},
        {"a snapshot of an earlier release", "s3=null s1.status.schedule=null", "delete:s1"},
        {"its successor has another source",
         "s3=null s1.status.schedule=null s2.spec.source.name=other", ""},
        {"it has no source", "s1.status.schedule=null s1.spec.source=null", ""},
        {"no schedule", UNSCHEDULED, "delete:s1"},
        {"no schedule, but held", UNSCHEDULED "s1.spec.hold=true", ""},
        {"no schedule, but being read", UNSCHEDULED RESTORE, ""},
    };

    scene_check(SCHEDULE EXPIRED, rows, DC_LEN(rows), apply_ttl);
}

static void describe_times(struct scene *s)
{
    size_t n;
    dc_autofree struct dc_ws_member *taken = observe_schedule(s, &n);

    scene_add(s, true, "%d until %d", (int)taken->time_s, (int)taken->deadline_s);
    scene_add(s, taken->refused_s != 0, "refused at %d", (int)taken->refused_s);
}

#define STARTED "s1.status.startTime=1970-01-01T00:00:10Z s1.spec.deadlineSeconds=30 "

TEST(a_snapshot_is_never_older_than_its_start)
{
    static const struct scene_case rows[] = {
        {"not taken yet", "", "0 until 40"},
        {"taken after its start", "s1.status.creationTime=1970-01-01T00:00:15Z", "15 until 40"},
        {"the driver's clock is behind", "s1.status.creationTime=1970-01-01T00:00:05Z",
         "10 until 40"},
    };

    scene_check(SCHEDULE STARTED, rows, DC_LEN(rows), describe_times);
}

TEST(only_a_scheduled_run_that_stopped_nothing_counts_as_refused)
{
    static const struct scene_case rows[] = {
        {"refused before the stop", "", "0 until 40 refused at 20"},
        {"the workload was stopped", "s1.status.copy.stopTime=1970-01-01T00:00:15Z",
         "0 until 40"},
        {"a requested run", "s1.status.schedule.request=x", "0 until 40"},
    };

    scene_check(SCHEDULE STARTED "s1.status.copy.endTime=1970-01-01T00:00:20Z ", rows,
                DC_LEN(rows), describe_times);
}

#define STORED                                                                     \
    "e.kind=VolumeExport e.status.conditions=[{'type':'Intact','status':'True'}] " \
    "e.status.snapshots=[{'name':'s1','schedule':{'uid':'db'},'lastCopyOf':['data']}] "
/* An export of the same schedule that lacks the snapshot. */
#define OTHER_EXPORT(name)                                                                     \
    name ".kind=VolumeExport " name ".status.snapshots=[{'name':'s0','schedule':{'uid':'db'}}" \
         "] "
#define BACKUP STORED "e.status.snapshots.0."
#define TTL                                                                                    \
    "s1.status.creationTime=1970-01-01T00:00:10Z s2.status.creationTime=1970-01-01T00:00:11Z " \
    "db.spec.lastCopyTTLSeconds="

TEST(a_last_copy_is_released_by_its_backup_or_its_ttl)
{
    static const struct scene_case rows[] = {
        {"a backup is the last copy", STORED, "delete:s1"},
        {"an unrelated export", STORED "another.kind=VolumeExport", "delete:s1"},
        {"other exports lack it", OTHER_EXPORT("a") STORED OTHER_EXPORT("z"), "delete:s1"},
        {"held", STORED "s1.spec.hold=true", ""},
        {"the bucket is not intact", STORED "e.status.conditions.0.status='False'", "spare:s1"},
        {"another backup", BACKUP "name=s2", "spare:s1"},
        {"another schedule's backup", BACKUP "schedule.uid=other", "spare:s1"},
        {"the last copy of another PVC", BACKUP "lastCopyOf=['logs']", "spare:s1"},
        {"a damaged backup", BACKUP "damage=x", "spare:s1"},
        {"a suspect backup", BACKUP "suspect=true", "spare:s1"},
        {"its key is missing", BACKUP "access=KeyMissing", "spare:s1"},
        {"an outdated backup", BACKUP "outdated=locked", "spare:s1"},
        {"the TTL has passed", TTL "1", "delete:s1"},
        {"the TTL has not passed", TTL "2", "spare:s1"},
        {"only a degraded one is new enough",
         TTL "2 " SNAPSHOT(3) "s3" DEGRADED "s3" LINEAGE
                              "line=b s3.status.creationTime=1970-01-01T00:00:20Z",
         "spare:s1"},
        {"only partial snapshots", TTL "1 s1" PARTIAL "s2" PARTIAL, "spare:s1"},
    };

    scene_check(SCHEDULE KEEP_ONE RECREATED, rows, DC_LEN(rows), apply_retention);
}

static void describe_copies(struct scene *s)
{
    size_t n;
    dc_autofree struct dc_ws_member *taken = observe_schedule(s, &n);

    SCENE_FLAG(s, taken[0], ready);
    SCENE_FLAG(s, taken[0], whole);
    scene_add(s, taken->loss_text, "%s", taken->loss_text);
    scene_add(s, dc_ws_is_held_or_read(s->view, scene_get(s, "s1")), "needed");
}

TEST(a_backup_can_replace_the_copies_of_a_snapshot)
{
    static const struct scene_case rows[] = {
        {"not ready", "s1.status.conditions=[{'type':'Ready','message':'why'}]", ""},
        {"it has losses",
         "s1.status.conditions=[{'type':'Ready','message':'why'}] "
         "s1.status.losses=['LiveFiles']",
         "why"},
        {"stored", "s1.status.copy.phase=Stored", "ready whole"},
        {"stored but partial",
         "s1.status.copy.phase=Stored s1.status.excludedVolumes=[{'name':'logs'}]", "ready"},
        {"a restore reads it", RESTORE, "needed"},
    };

    scene_check(SCHEDULE "s1.status.readyToUse=false ", rows, DC_LEN(rows), describe_copies);
}
