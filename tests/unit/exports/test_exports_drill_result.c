// SPDX-License-Identifier: Apache-2.0
/* test_exports_drill_result.c - when a restore test has succeeded, and what it may delete. */
#include "lib/scene.h"
#include "lib/test.h"

#include "exports/drills/drill_volume.h"

#define NAME "drill-e-1-0"
#define OWNED(key, kind, owner)                                                            \
    key ".metadata={'name':'" NAME "','ownerReferences':[{'kind':'" kind "','uid':'" owner \
        "'}]} "
// clang-format off
#define DRILL \
    "e.kind=VolumeExport volume.spec={'s3':{'url':'u'},'checksum':'c'} " \
    OWNED("i", "VolumeExport", "e") "i.kind=Import i.metadata.generation=1 " \
    "i.spec={'s3':{'url':'u'},'checksum':'c','exact':{}} " \
    OWNED("pvc", "Import", "i") "pvc.kind=PersistentVolumeClaim pvc#" DC_LABEL_DRILL_OF "=e " \
    "pvc.spec.dataSourceRef={'apiGroup':'" DC_KUBE_GROUP "','kind':'Import','name':'" NAME "'} " \
    "pvc.spec.volumeName=pv pvc.status.phase=Bound pv.kind=PersistentVolume " \
    "pv.spec.claimRef.uid=pvc pv@" DC_ANNOTATION_POPULATED_FROM "=n/x "
// clang-format on
// clang-format off
#define PENDING \
    "pvc.status=null " OWNED("p", "PersistentVolumeClaim", "pvc") "p.kind=Population " \
    "p.status.conditions=[{'type':'Populated','message':'state'}] "
// clang-format on
#define REPORTS OWNED("p", "PersistentVolumeClaim", "pvc") "p.kind=Population p.status.phase="
#define FAILS   "p.status.error.message=error p.status.error.reason="
#define TAMPERED                                                                          \
    "failed (the Import or the PVC " NAME " was changed, replaced or deleted during the " \
    "drill)"

static void describe_result(struct scene *s)
{
    static const char *const states[] = {"unknown",  "absent",  "running", "hindered",
                                         "restored", "damaged", "failed"};
    struct dc_ex_drill_volume result = {0};

    dc_ex_drill_observe_volume(s->view, scene_get(s, "e"), NAME,
                               dc_json_at(s->objects, "volume"), &result);
    scene_add(s, true, "%s", states[result.state]);
    scene_add(s, result.why[0], "(%s)", result.why);
    scene_add(s, result.progress_s != 0, "at %d", (int)result.progress_s);
}

TEST(only_a_pvc_populated_from_the_backup_is_a_success)
{
    static const struct scene_case rows[] = {
        {"a populated PVC", "", "restored"},
        {"its Population lags behind", REPORTS "Rebinding", "running"},
        {"its Population has succeeded", REPORTS "Succeeded", "restored"},
        {"the storage has no ACLs", REPORTS "Succeeded p.status.leftOut=ACL", "restored (ACL)"},
        {"no PVC", "pvc=null", "absent"},
        {"no PVC and no Import", "pvc=null i=null", "absent"},
        {"the PV is not cached yet", "pv=null", "running"},
        {"an unpopulated PV", "pv.metadata=null",
         "failed (Kubernetes has bound PVC " NAME " to an existing PV instead of a new one)"},
        {"the Import was deleted", "i=null", TAMPERED},
        {"the Import has no owner", "i.metadata.ownerReferences=null", TAMPERED},
        {"the Import was edited", "i.metadata.generation=2", TAMPERED},
        {"the Import has another URL", "i.spec.s3.url=other", TAMPERED},
        {"the Import has another checksum", "i.spec.checksum=other", TAMPERED},
        {"the PVC has no owner", "pvc.metadata.ownerReferences=null", TAMPERED},
        {"its source has another group", "pvc.spec.dataSourceRef.apiGroup=other", TAMPERED},
        {"its source has another kind", "pvc.spec.dataSourceRef.kind=Clone", TAMPERED},
        {"its source has another name", "pvc.spec.dataSourceRef.name=other", TAMPERED},
    };

    scene_check(DRILL, rows, DC_LEN(rows), describe_result);
}

TEST(only_an_error_in_the_backup_is_damage)
{
    static const struct scene_case rows[] = {
        {"the Population is running", "", "running (state)"},
        {"it has no status", "p.status=null", "running"},
        {"it reports progress", "p.status.lastProgressTime=1970-01-01T00:01:00Z",
         "running (state) at 60"},
        {"it has failed", "p.status.phase=Failed", "failed (state)"},
        {"it belongs to an earlier PVC", "p.status.phase=Failed pvc.metadata.uid=later",
         "running"},
        {"it reports an error", "p.status.lastError=state", "hindered (state)"},
        {"corrupt data", FAILS "SourceCorrupt", "damaged (error)"},
        {"a missing object", FAILS "SourceNotFound", "damaged (error)"},
        {"an invalid source", FAILS "InvalidSource", "damaged (error)"},
        {"an unsupported exact backup", FAILS "Unsupported", "damaged (error)"},
        {"an unsupported backup of an earlier release", FAILS "Unsupported i.spec.exact=null",
         "hindered (state)"},
        {"the storage corrupts the files", FAILS "DeviceError", "hindered (state)"},
        {"the volume is too small", FAILS "VolumeTooSmall", "hindered (state)"},
        {"a timeout", FAILS "Timeout", "hindered (state)"},
        {"denied access", FAILS "AccessDenied", "hindered (state)"},
        {"decryption fails", FAILS "AccessDenied i.spec.decryption={}", "damaged (error)"},
        {"the store denies an encrypted backup",
         FAILS "AccessDenied i.spec.decryption={} p.status.error.httpStatus=403",
         "hindered (state)"},
    };

    scene_check(DRILL PENDING, rows, DC_LEN(rows), describe_result);
}

static void describe_leftovers(struct scene *s)
{
    struct dc_ex_drill_leftovers leftovers = {.remain = true};

    dc_ex_drill_find_leftovers(s->view, scene_get(s, "e"),
                               dc_json_text_or_empty(s->objects, "current"), &leftovers);
    scene_add(s, leftovers.import, "delete");
    scene_add(s, leftovers.remain, "wait");
    scene_add(s, leftovers.why[0], "report");
}

TEST(cleanup_deletes_no_foreign_data)
{
    static const struct scene_case rows[] = {
        {"leftovers of an earlier drill", "", "delete wait"},
        {"only its Import is left", "pvc=null", "delete wait"},
        {"the current drill", "current=" NAME, ""},
        {"a user's objects", "i.metadata.name=mine pvc.metadata.name=mine", ""},
        {"the Import is being deleted", "i" DELETING, "wait"},
        {"an unowned PVC", "i=null pvc.metadata.ownerReferences=null", ""},
        {"an unbound PVC", "pvc.status=null pvc.spec=null", "delete wait"},
        {"the PV is not cached yet", "pv=null", "wait"},
        {"the PVC has an unrelated PV", "pv.metadata=null", "wait report"},
        {"an unowned PVC has an unrelated PV",
         "pv.metadata=null pvc.metadata.ownerReferences=null", "delete wait"},
    };

    scene_check(DRILL, rows, DC_LEN(rows), describe_leftovers);
}
