// SPDX-License-Identifier: Apache-2.0
/* test_velero_verdict.c - where a restored PVC's data comes from, and which objects are skipped. */
#include <string.h>

#include "lib/scene.h"
#include "lib/test.h"

#include "runtime/names.h"
#include "velero/verdict.h"

/* "c" is the PVC in the backup, "item" the same after Velero's changes, and "f" has the rest. */
#define BASE                                                      \
    "c.kind=PersistentVolumeClaim c.status.phase=Bound "          \
    "item.kind=PersistentVolumeClaim item.spec.volumeName=pv "    \
    "f.kind=ConfigMap f.served=true f.restore.spec.backupName=b " \
    "f.files=[{'spec':{'tags':{'backup':'other'}}}] "
#define OWNER(kind)  "c.metadata.ownerReferences=[{'kind':'" kind "','name':'c'}] "
#define DATAVOLUME   OWNER("DataVolume")
#define SNAPSHOT     "item.spec.dataSource.kind=VolumeSnapshot "
#define MOVED        "item.spec.selector={'matchLabels':{'velero.io/dynamic-pv-restore':'x'}} "
#define FILES        "f.files.0.spec.tags.backup=b "
#define SAVED        "c@velero.io/volume-snapshot-name=s "
#define PV           "pv.kind=PersistentVolume "
#define RESERVED     PV "pv.spec.claimRef={'namespace':'n','name':'c'} "
#define RETAINED     RESERVED "pv.spec.claimRef.uid=c pv.spec.persistentVolumeReclaimPolicy=Retain "
#define NOT_RESTORED "fail (the backup has a CSI snapshot of it, which Velero is not restoring)"
#define MAPPED       "f.restore.spec.namespaceMapping.n=copy "

static void describe_plan(struct scene *s, struct dc_velero_plan plan)
{
    static const char *const names[] = {"fail", "skip",     "leave", "fill",
                                        "keep", "snapshot", "empty", "no-source"};

    scene_add(s, true, "%s", names[plan.verdict]);
    /* Only the first sentence, which gives the cause. */
    if (plan.verdict == DC_VELERO_FAIL)
        scene_add(s, true, "(%.*s)", (int)strcspn(plan.why, "."), plan.why);
}

static void plan_claim(struct scene *s)
{
    const json_t *f = scene_get(s, "f");
    dc_autojson json_t *volumes = scene_list(s, DC_KUBE_PV);
    const struct dc_velero_facts facts = {.claim = scene_get(s, "item"),
                                          .from_backup = scene_get(s, "c"),
                                          .restore = dc_json_at(f, "restore"),
                                          .is_source_served = dc_json_bool(f, "served"),
                                          .existing = dc_json_at(f, "existing"),
                                          .file_backups = dc_json_at(f, "files"),
                                          .volumes =
                                              dc_json_bool(f, "denied") ? NULL : volumes};

    describe_plan(s, dc_velero_plan_claim(&facts));
}

TEST(a_pvc_gets_its_data_or_fails)
{
    static const struct scene_case rows[] = {
        {"no data in the backup", "", "fill"},
        {"a DataVolume recreates it", DATAVOLUME, "skip"},
        {"a DataVolume with another name", DATAVOLUME "c.metadata.name=other", "fill"},
        {"it was never bound", "c.status.phase=Pending f.files=null", "fill"},
        {"a CSI snapshot", SAVED SNAPSHOT, "snapshot"},
        {"a DataVolume's snapshot", SNAPSHOT DATAVOLUME, "leave"},
        {"with Decant's immediate annotation",
         SNAPSHOT DATAVOLUME "c@" DC_ANNOTATION_IMMEDIATE "=x", "snapshot"},
        {"with CDI's immediate annotation",
         SNAPSHOT DATAVOLUME "c@" DC_ANNOTATION_CDI_IMMEDIATE "=x", "snapshot"},
        {"Decant does not serve its source", SNAPSHOT "f.served=false", "leave"},
        {"the data mover", MOVED, "keep"},
        {"the data mover for a DataVolume", MOVED DATAVOLUME, "no-source"},
        {"an unrelated selector", "item.spec.selector={'matchLabels':{'a':'x'}}", "fill"},
        {"a file backup", FILES, "empty"},
        {"a DataVolume's file backup", FILES DATAVOLUME, "no-source"},
        {"a failed file backup", FILES "f.files.0.status.phase=Failed",
         "fail (the backup of its files has failed)"},
        {"a snapshot that is not restored", SAVED, NOT_RESTORED},
        {"the same beside a PV", SAVED PV "f.restore.spec.restorePVs=true", NOT_RESTORED},
        {"uploaded data that is not restored", "c@velero.io/data-upload-name=u", NOT_RESTORED},
        {"restorePVs is false", SAVED "f.restore.spec.restorePVs=false", "fill"},
        {"a bound PVC exists", SAVED "f.existing.spec.volumeName=pv", "keep"},
        {"an unbound PVC exists", SAVED "f.existing={}", "skip"},
        {"the existing PVC is being deleted", SAVED "f.existing" DELETING, NOT_RESTORED},
        {"file backups cannot be listed", "f.files=null",
         "fail (cannot find out where its data is)"},
        {"PVs cannot be listed", "f.denied=true", "fail (cannot find out where its data is)"},
        {"an export's copy", SNAPSHOT OWNER("VolumeExport"), "skip"},
        {"an export's copy with the data mover", MOVED OWNER("VolumeExport"), "keep"},
    };

    scene_check(BASE, rows, DC_LEN(rows), plan_claim);
}

TEST(a_pv_counts_only_if_the_pvc_can_get_it)
{
    static const struct scene_case rows[] = {
        {"its PV exists", PV, "keep"},
        {"its PV is being deleted", PV "pv" DELETING, "fill"},
        {"no volume name", "item.spec=null", "fill"},
        {"a PV with another name", PV "pv.metadata.name=new", "fill"},
        {"Velero has renamed its PV",
         PV "pv.metadata.name=new pv@velero.io/original-pv-name=pv", "keep"},
        {"Velero has renamed another PV",
         PV "pv.metadata.name=new pv@velero.io/original-pv-name=other", "fill"},
        {"a PV is reserved for it", RESERVED "item.spec=null", "keep"},
        {"reserved for another PVC", RESERVED "pv.spec.claimRef.name=other", "fill"},
        {"released with the policy Delete", RESERVED "pv.spec.claimRef.uid=c", "fill"},
        {"reserved in the mapped namespace", RESERVED MAPPED "pv.spec.claimRef.namespace=copy",
         "keep"},
        {"a retained PV", RETAINED, "keep"},
        {"a retained PV without a volume name", RETAINED "item.spec=null", "fill"},
        {"a retained PV of the original namespace", RETAINED MAPPED DATAVOLUME, "skip"},
    };

    scene_check(BASE, rows, DC_LEN(rows), plan_claim);
}

static void plan_object(struct scene *s)
{
    describe_plan(s, dc_velero_plan_object(scene_get(s, "c")));
}

TEST(temporary_and_one_time_objects_are_skipped)
{
#define PROTECTION(kind) "c.apiVersion=" DC_PROTECTION_GROUP "/v1alpha1 c.kind=" kind " "
    static const struct scene_case rows[] = {
        {"a user's Import", "", "leave"},
        {"a similar name", "c.metadata.name=datavolume-fedora", "leave"},
        {"a DataVolume's Import",
         "c.metadata.name=datavolume-01234567-89ab-cdef-0123-456789abcdef", "skip"},
        {"a PVC's Import", "c.metadata.name=claim-01234567-89ab-cdef-0123-456789abcdef",
         "skip"},
        {"a restore's Import", OWNER("WorkloadRestore"), "skip"},
        {"a Population", "c.kind=Population", "skip"},
        {"another group's Population", "c.kind=Population c.apiVersion=other.dev/v1", "leave"},
        {"a restore", PROTECTION("WorkloadRestore"), "skip"},
        {"a snapshot", PROTECTION("WorkloadSnapshot"), "skip"},
        {"a schedule", PROTECTION("WorkloadSnapshot") "c.spec.schedule=x", "leave"},
        {"an export", PROTECTION("VolumeExport"), "skip"},
        {"a scheduled export", PROTECTION("VolumeExport") "c.status.phase=Scheduled", "leave"},
    };

    scene_check("c.kind=Import c.apiVersion=" DC_KUBE_GROUP "/v1alpha1 ", rows, DC_LEN(rows),
                plan_object);
}
