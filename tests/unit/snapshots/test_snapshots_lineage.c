// SPDX-License-Identifier: Apache-2.0
/* test_snapshots_lineage.c - when a new PV continues the history of the one that it replaces. */
#include "lib/scene.h"
#include "lib/test.h"

#include "snapshots/lineage.h"

#define LINEAGE      "@" DC_ANNOTATION_LINEAGE "="
#define CREATED(day) ".metadata.creationTimestamp=2025-01-0" #day "T00:00:00Z "
#define DELETED(day) ".metadata.deletionTimestamp=2025-01-0" #day "T00:00:00Z "
#define STATE        "#" DC_LABEL_VM_STATE "=vm "
#define POPULATED    "pv@" DC_ANNOTATION_POPULATED_FROM "="
#define BY_BINDER    "@" DC_ANNOTATION_BOUND_BY_CONTROLLER "=yes "
#define NEW                                                                         \
    "new.kind=PersistentVolumeClaim new.spec.volumeName=pv new.status.phase=Bound " \
    "pv.kind=PersistentVolume pv.spec.claimRef.uid=new new" CREATED(5)

#define LONGEST_NAMESPACE "n123456789n123456789n123456789n123456789n123456789n123456789n12"

static void read_lineage(struct scene *s)
{
    dc_autojson json_t *text = dc_ws_get_lineage(scene_get(s, "new"), scene_get(s, "pv"));

    scene_add(s, true, "%s", text ? json_string_value(text) : "none");
}

TEST(the_annotation_of_a_pvc_needs_evidence_on_its_pv)
{
    static const struct scene_case rows[] = {
        {"a new history", "", "line=pv"},
        {"no PV", "pv=null", "none"},
        {"an ephemeral volume",
         "new.metadata.name=job-v "
         "new.metadata.ownerReferences=[{'kind':'Pod','name':'job','controller':true}]",
         "ephemeral=true line=pv"},
        {"a PVC that was restored from one", "pv" LINEAGE "'ephemeral=true line=a'", "line=a"},
        {"the PV's annotation wins", "pv" LINEAGE "line=a new" LINEAGE "line=b", "line=a"},
        {"the PV has no line yet", "pv" LINEAGE "from=b", "from=b line=pv"},
        {"the PVC's annotation alone", "new" LINEAGE "line=a", "line=pv"},
        {"the PV was populated for another PVC", "new" LINEAGE "line=a " POPULATED "n/seed",
         "line=pv"},
        {"the PV comes from a restore", "new" LINEAGE "line=a " POPULATED "n/restore-1-0",
         "line=a"},
        {"the binder chose that PV",
         "new" LINEAGE "line=a " POPULATED "n/restore-1-0 new" BY_BINDER, "line=pv"},
        {"the longest namespace",
         "new" LINEAGE "line=a " POPULATED LONGEST_NAMESPACE
         "/seed new.metadata.namespace=" LONGEST_NAMESPACE,
         "line=pv"},
        {"a predecessor without evidence", "new" LINEAGE "after=a@1", "line=pv"},
        {"a predecessor with a populated PV", "new" LINEAGE "after=a@1 " POPULATED "n/data",
         "line=pv after=a@1"},
        {"the binder chose the populated PV",
         "new" LINEAGE "after=a@1 " POPULATED "n/data pv" BY_BINDER, "line=pv"},
    };

    scene_check(NEW, rows, DC_LEN(rows), read_lineage);
}

static void replace_volume(struct scene *s)
{
    json_t *item = json_object_get(s->objects, "item");

    assert_true(dc_ws_record_replacement(item, scene_get(s, "new"), scene_get(s, "pv")));
    const char *text =
        dc_json_annotation(json_object_get(item, "claim"), DC_ANNOTATION_LINEAGE);

    scene_add(s, true, "%s", text ? text : "none");
}

#define UID(n) "00000000-0000-0000-0000-00000000000" #n
#define SEVEN  UID(1) "," UID(2) "," UID(3) "," UID(4) "," UID(5) "," UID(6) "," UID(7)

TEST(a_restore_records_the_histories_that_it_replaces)
{
    static const struct scene_case rows[] = {
        {"another history is replaced", "", "line=a replaced=pv"},
        {"nothing is replaced", "pv=null new=null", "line=a"},
        {"no PVC was recorded", "item.claim=null", "none"},
        {"the PV is an alias", "item.claim" LINEAGE "'line=a alias=pv'", "line=a alias=pv"},
        {"the PV continues this history", "pv" LINEAGE "'line=z alias=a'", "line=a"},
        {"the same history has replaced another", "pv" LINEAGE "'line=a replaced=b'",
         "line=a replaced=b"},
        {"the lists are merged",
         "pv" LINEAGE "'line=b replaced=a,c' item.claim" LINEAGE "'line=a replaced=b,d'",
         "line=a replaced=b,c,d"},
        {"the list is bounded", "pv" LINEAGE "'line=" UID(0) " replaced=" SEVEN "," UID(8) "'",
         "line=a replaced=" UID(0) "," SEVEN},
    };

    scene_check(NEW "item.claim" LINEAGE "line=a ", rows, DC_LEN(rows), replace_volume);
}

#define OLD                                                                         \
    "old.kind=PersistentVolumeClaim old.spec.volumeName=a a.kind=PersistentVolume " \
    "a.spec.claimRef.uid=old old" CREATED(1)
#define CONTINUED "line=a alias=pv was=old"

static void watch_state(struct scene *s)
{
    if (!dc_ws_vm_state_reconciler.selects(NULL, scene_get(s, "new")))
        return;
    dc_ws_vm_state_reconciler.reconcile(s->view, scene_get(s, "new"), NULL, &s->out);
    assert_true(s->out.finished);
    for (size_t i = 0; i < s->out.n_requests; i++) {
        assert_string_equal(s->out.requests[i].ref.name, "pv");
        scene_add(s, true, "%s",
                  dc_json_annotation(s->out.requests[i].body, DC_ANNOTATION_LINEAGE));
    }
}

TEST(a_state_is_handed_over_only_if_both_pvcs_existed_together)
{
    static const struct scene_case rows[] = {
        {"both exist", "", CONTINUED},
        {"the old one was deleted later", "old" DELETED(6), CONTINUED},
        {"it was deleted at the same time", "old" DELETED(5), ""},
        {"both have the same age", "old" CREATED(5), ""},
        {"no old PVC", "old=null", ""},
        {"no old PV", "a=null", ""},
        {"another VM's state", "old#" DC_LABEL_VM_STATE "=other", ""},
        {"the old PV has a history", "a" LINEAGE "'line=z alias=a was=first'",
         "line=z alias=pv was=first"},
        {"the new PV is bound elsewhere", "pv.spec.claimRef.uid=other", ""},
        {"the new PV has a history", "pv" LINEAGE "line=b", ""},
        {"the new PV was populated", POPULATED "n/backup", ""},
        {"the new PVC has a data source", "new.spec.dataSourceRef={}", ""},
        {"the new PVC is being deleted", "new" DELETING, ""},
    };

    scene_check(NEW OLD "new" STATE "old" STATE, rows, DC_LEN(rows), watch_state);
}

/* In the snapshot, the VM's disk `root` was the PVC `old`. It is now the PVC `new`. */
#define DISK(claim) \
    "spec.volumes=[{'name':'cd'},{'name':'root','dataVolume':{'name':'" claim "'}}] "
// clang-format off
#define EARLIER(s, line) \
    s ".kind=WorkloadSnapshot " s ".status.sourceUID=vm " s CREATED(3) \
    s ".status.workload.spec.template." DISK("old") \
    s ".status.volumes=[{'claimName':'old','volumeSnapshotName':'of-" s "'}] " \
    s ".status.volumes.0.claim" LINEAGE "line=" line " "
#define REPLACED \
    NEW EARLIER("s", "a") "vm.metadata={'name':'vm','uid':'vm'} vm.spec.template." DISK("new")
#define CUT(name, handle) \
    name ".kind=VolumeSnapshot " name ".status.boundVolumeSnapshotContentName=c" name " " \
    "c" name ".kind=VolumeSnapshotContent c" name ".spec.source.volumeHandle=" handle " "
// clang-format on
#define FROM_SNAPSHOT "new.spec.dataSource={'kind':'VolumeSnapshot','name':'v'} "
#define RESTORED      FROM_SNAPSHOT CUT("v", "h") CUT("of-s", "h")
#define BY_KUBEVIRT   "new#restore.kubevirt.io/source-vm-name="
#define NO_DISK       "vm.spec=null vmi.spec=null "
#define MIGRATED_VOLUMES                                      \
    ".migratedVolumes=[{'sourcePVCInfo':{'claimName':'old'}," \
    "'destinationPVCInfo':{'claimName':'new'}}] "
#define MIGRATED "vm.status.volumeUpdateState.volumeMigrationState" MIGRATED_VOLUMES
#define RUNNING \
    "vmi.metadata.name=vm vmi.status.migrationState={} vmi." DISK("new") "vmi" CREATED(2)
#define CONDITION(type) "vm.status.conditions=[{'status':'True','type':'" type "'}]"

static void take_snapshot(struct scene *s)
{
    dc_autojson json_t *claims = scene_list(s, DC_KUBE_PVC);
    dc_autojson json_t *volumes = json_pack("{sO}", "new", scene_get(s, "pv"));
    dc_autojson json_t *snapshot = json_pack("{s{ss}}", "metadata", "namespace", "n");
    json_t *claim = json_pack("{s{s{so}}}", "metadata", "annotations", DC_ANNOTATION_LINEAGE,
                              dc_ws_get_lineage(scene_get(s, "new"), scene_get(s, "pv")));
    dc_autojson json_t *status =
        json_pack("{s[{ss so}]}", "volumes", "claimName", "new", "claim", claim);
    const struct dc_ws_findings f = {.workload = json_object_get(s->objects, "vm"),
                                     .instance = json_object_get(s->objects, "vmi"),
                                     .claims = claims,
                                     .volumes = volumes};

    assert_true(dc_ws_continue_histories(s->view, snapshot, &f, status));
    scene_add(s, true, "%s",
              dc_ws_is_migration_target(f.workload, f.instance, "new")
                  ? "refused"
                  : dc_json_annotation(claim, DC_ANNOTATION_LINEAGE));
}

TEST(a_restored_volume_continues_the_history_of_its_role)
{
    static const struct scene_case rows[] = {
        {"no evidence", "", "line=pv"},
        {"restored from a snapshot of the old volume", RESTORED, CONTINUED},
        {"that snapshot is as old as the PVC", RESTORED "v" CREATED(5), CONTINUED},
        {"the earlier replacements are kept",
         RESTORED "s.status.volumes.0.claim" LINEAGE "'line=a replaced=b'",
         CONTINUED " replaced=b"},
        {"the PV's replacements are kept", RESTORED "pv" LINEAGE "replaced=b",
         CONTINUED " replaced=b"},
        {"that snapshot is newer than the PVC", RESTORED "v" CREATED(6), "line=pv"},
        {"it is of another volume", RESTORED "cv.spec.source.volumeHandle=other", "line=pv"},
        {"a clone of a PVC", RESTORED "new.spec.dataSource.kind=PersistentVolumeClaim",
         "line=pv"},
        {"the binder chose the PV",
         RESTORED "new.spec.dataSourceRef={} new" BY_BINDER "pv" BY_BINDER, "line=pv"},
        {"an earlier snapshot of another source", RESTORED "s.spec.source.name=other",
         "line=pv"},
        {"the earlier snapshot has no PVC record", RESTORED "s.status.volumes.0.claim=null",
         "line=pv"},
        {"the VM has no such disk", RESTORED NO_DISK, "line=pv"},
        {"the VM still uses the old PVC", RESTORED "vm.spec.template." DISK("old"), "line=pv"},
        {"the same PVC name needs no disk", RESTORED NO_DISK "s.status.volumes.0.claimName=new",
         "line=a alias=pv was=new"},
        {"a second earlier snapshot", RESTORED EARLIER("t", "b"), CONTINUED},
        {"an earlier snapshot has this PV already", RESTORED EARLIER("t", "pv"), "line=pv"},
        {"an unknown VolumeSnapshot", FROM_SNAPSHOT, "line=pv"},
        {"restored by KubeVirt", FROM_SNAPSHOT BY_KUBEVIRT "vm", CONTINUED},
        {"restored from another VM", FROM_SNAPSHOT BY_KUBEVIRT "other", "line=pv"},
        {"the VM was recreated", FROM_SNAPSHOT BY_KUBEVIRT "vm vm.metadata.uid=recreated",
         "line=pv"},
        {"KubeVirt's label alone", BY_KUBEVIRT "vm", "line=pv"},
        /* An earlier snapshot has seen the evidence. */
        {"an earlier snapshot recorded the alias",
         "s.status.volumes.0.claim" LINEAGE "'line=a alias=pv'", CONTINUED},
    };

    scene_check(REPLACED, rows, DC_LEN(rows), take_snapshot);
}

TEST(a_migrated_volume_continues_the_history_of_its_role)
{
    static const struct scene_case rows[] = {
        {"a finished volume migration", MIGRATED, CONTINUED},
        {"the earlier snapshot has another PVC", MIGRATED "s.status.volumes.0.claimName=new",
         "line=pv"},
        {"the latest earlier snapshot counts", MIGRATED EARLIER("t", "b"),
         "line=b alias=pv was=old"},
        {"an older snapshot does not", MIGRATED EARLIER("t", "b") "t" CREATED(2), CONTINUED},
        {"nor one without a status", MIGRATED EARLIER("t", "b") "t.status=null", CONTINUED},
        {"a migration in progress", MIGRATED CONDITION("VolumesChange"), "refused"},
        {"a migration that needs recovery", MIGRATED CONDITION("ManualRecoveryRequired"),
         "refused"},
        {"the condition without migrated volumes", CONDITION("VolumesChange"), "line=pv"},
        {"the VMI is migrating it", "vmi.status" MIGRATED_VOLUMES, "refused"},
        {"the VM has run since before the snapshot", RUNNING, CONTINUED},
        {"it has never migrated", RUNNING "vmi.status=null", "line=pv"},
        {"it started with the snapshot", RUNNING "vmi" CREATED(3), "line=pv"},
        {"the PVC is as old as the snapshot", RUNNING "new" CREATED(3), CONTINUED},
        {"the PVC is older", RUNNING "new" CREATED(2), "line=pv"},
        {"the VMI uses the old PVC", RUNNING "vmi." DISK("old"), "line=pv"},
        {"a hotplugged DataVolume", RUNNING "vmi.spec.volumes.1.dataVolume.hotpluggable=true",
         "line=pv"},
        {"a hotplugged PVC",
         RUNNING "vmi.spec.volumes.1.persistentVolumeClaim.hotpluggable=true", "line=pv"},
        {"a memory dump", RUNNING "vmi.spec.volumes.1.memoryDump={}", "line=pv"},
        {"the VM's state", RUNNING NO_DISK "new" STATE "s.status.volumes.0.claim" STATE,
         CONTINUED},
        {"the earlier PVC was no state", RUNNING NO_DISK "new" STATE, "line=pv"},
    };

    scene_check(REPLACED, rows, DC_LEN(rows), take_snapshot);
}

TEST(a_recreated_pv_continues_the_history_of_its_pvc)
{
    static const struct scene_case rows[] = {
        {"the same handle", "", "line=a alias=pv was=new"},
        {"an earlier alias is replaced", "s.status.volumes.0.claim" LINEAGE "'line=z alias=a'",
         "line=z alias=pv was=new"},
        {"the PVC is as old as the snapshot", "new" CREATED(3), "line=a alias=pv was=new"},
        {"the PVC is newer", "new" CREATED(4), "line=pv"},
        {"the predecessor was ephemeral",
         "s.status.volumes.0.claim" LINEAGE "'ephemeral=true line=z'",
         "line=z alias=pv was=new"},
        {"another handle", "pv.spec.csi.volumeHandle=other", "line=pv"},
        {"no handles", "pv.spec.csi=null cof-s=null", "line=pv"},
    };

    scene_check(REPLACED CUT("of-s", "h") "pv.spec.csi.volumeHandle=h "
                                          "s.status.volumes.0.claimName=new new" CREATED(1),
                rows, DC_LEN(rows), take_snapshot);
}

/* Lists the PVCs of a new snapshot, or the reason why it is refused. */
static void list_volumes(struct scene *s)
{
    const json_t *snapshot = json_object_get(s->objects, "snapshot"), *item;
    dc_autojson json_t *claims = scene_list(s, DC_KUBE_PVC), *pods = scene_list(s, DC_KUBE_POD);
    dc_autojson json_t *volumes = json_object();
    const struct dc_ws_findings f = {.workload = dc_json_at(s->objects, "vm"),
                                     .claims = claims,
                                     .pods = pods,
                                     .volumes = volumes,
                                     .classes = dc_json_at(s->objects, "classes")};
    DC_AUTO(dc_workload_volumes_done) struct dc_workload_volumes found = {0};
    struct dc_ws_refusal refusal = {0};
    size_t i;

    json_array_foreach (claims, i, item)
        assert_int_equal(json_object_set(volumes, dc_name(item), scene_get(s, "pv")), 0);
    dc_workload_find_volumes(dc_json_at(snapshot, "spec.source"), f.workload, claims, &found);
    dc_autojson json_t *status = dc_ws_build_initial_status(snapshot, &found, &f, "", &refusal);
    json_array_foreach (json_object_get(status, "volumes"), i, item)
        scene_add(s, true, "%s", dc_json_str(item, "claimName"));
    if (refusal.reason)
        scene_add(s, true, "%s", refusal.reason);
}

#define OF_VM                                                                \
    "snapshot.spec.source.kind=VirtualMachine "                              \
    "vm={'kind':'VirtualMachine','apiVersion':'v1','spec':{}} "              \
    "pv.spec.csi.driver=d classes=[{'driver':'d','metadata':{'name':'c'}}] " \
    "old.status.phase=Bound "
#define LEGACY "old.metadata={'name':'persistent-state-for-vm'} "
#define BY_SELECTOR                                              \
    "vm=null snapshot.spec.source={'selector':{}} pod.kind=Pod " \
    "pod.spec.volumes=[{'persistentVolumeClaim':{'claimName':'old'}}] "

TEST(a_replaced_pvc_that_is_terminating_stops_no_snapshot)
{
    static const struct scene_case rows[] = {
        {"both state PVCs", "", "new old"},
        {"the old one is terminating", "old" DELETING, "new"},
        {"a legacy state PVC beside a labelled one", LEGACY, "new"},
        {"a legacy state PVC alone", LEGACY "new=null", "persistent-state-for-vm"},
        {"it is terminating", LEGACY "new=null old" DELETING, "NoVolumes"},
        {"a running pod uses the terminating PVC", BY_SELECTOR "old" DELETING, "new"},
        {"a finished pod uses it", BY_SELECTOR "pod.status.phase=Succeeded old" DELETING,
         "new"},
    };

    scene_check(NEW OLD OF_VM "new" STATE "old" STATE, rows, DC_LEN(rows), list_volumes);
}
