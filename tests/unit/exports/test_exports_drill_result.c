// SPDX-License-Identifier: Apache-2.0
/* test_exports_drill_result.c - when a restore test has succeeded, and what it may delete. */
#include "lib/scene.h"

#include "exports/backups/drill_volume.h"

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
#define FAILS    "p.status.error.message=error p.status.error.reason="
#define TAMPERED "failed somebody has"

static void describe_result(struct scene *s)
{
    static const char *const states[] = {"unknown",  "absent",  "running", "hindered",
                                         "restored", "damaged", "failed"};
    struct dc_ex_drill_volume result = {0};

    dc_ex_drill_observe_volume(s->view, scene_get(s, "e"), NAME,
                               dc_json_at(s->objects, "volume"), &result);
    scene_add(s, true, "%s", states[result.state]);
    scene_add(s, result.why[0], "%.12s", result.why);
    scene_add(s, result.progress_s != 0, "at %d", (int)result.progress_s);
}

static void only_a_pvc_populated_from_the_backup_is_a_success(void **state)
{
    static const struct scene_row rows[] = {
        {"", "restored"},
        {"pvc=null", "absent"},
        {"pvc=null i=null", "absent"},
        {"pv=null", "running"},
        {"pv.metadata=null", "failed Kubernetes h"},
        {"i=null", TAMPERED},
        {"i.metadata.ownerReferences=null", TAMPERED},
        {"i.metadata.generation=2", TAMPERED},
        {"i.spec.s3.url=other", TAMPERED},
        {"i.spec.checksum=other", TAMPERED},
        {"pvc.metadata.ownerReferences=null", TAMPERED},
        {"pvc.spec.dataSourceRef.apiGroup=other", TAMPERED},
        {"pvc.spec.dataSourceRef.kind=Clone", TAMPERED},
        {"pvc.spec.dataSourceRef.name=other", TAMPERED},
    };

    (void)state;
    scene_check(DRILL, rows, DC_LEN(rows), describe_result);
}

static void only_an_error_in_the_backup_is_damage(void **state)
{
    static const struct scene_row rows[] = {
        {"", "running state"},
        {"p.status=null", "running"},
        {"p.status.lastProgressTime=1970-01-01T00:01:00Z", "running state at 60"},
        {"p.status.phase=Failed", "failed state"},
        {"p.status.phase=Failed pvc.metadata.uid=later", "running"},
        {"p.status.lastError=state", "hindered state"},
        {FAILS "SourceCorrupt", "damaged error"},
        {FAILS "SourceNotFound", "damaged error"},
        {FAILS "InvalidSource", "damaged error"},
        {FAILS "Unsupported", "damaged error"},
        {FAILS "Unsupported i.spec.exact=null", "hindered state"},
        {FAILS "Timeout", "hindered state"},
        {FAILS "AccessDenied", "hindered state"},
        {FAILS "AccessDenied i.spec.decryption={}", "damaged error"},
        {FAILS "AccessDenied i.spec.decryption={} p.status.error.httpStatus=403",
         "hindered state"},
    };

    (void)state;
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

static void cleanup_deletes_no_foreign_data(void **state)
{
    static const struct scene_row rows[] = {
        {"", "delete wait"},
        {"pvc=null", "delete wait"},
        {"current=" NAME, ""},
        {"i.metadata.name=mine pvc.metadata.name=mine", ""},
        {"i" DELETING, "wait"},
        {"i=null pvc.metadata.ownerReferences=null", ""},
        {"pvc.status=null pvc.spec=null", "delete wait"},
        {"pv=null", "wait"},
        {"pv.metadata=null", "wait report"},
        {"pv.metadata=null pvc.metadata.ownerReferences=null", "delete wait"},
    };

    (void)state;
    scene_check(DRILL, rows, DC_LEN(rows), describe_leftovers);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_a_pvc_populated_from_the_backup_is_a_success),
        cmocka_unit_test(only_an_error_in_the_backup_is_damage),
        cmocka_unit_test(cleanup_deletes_no_foreign_data),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
