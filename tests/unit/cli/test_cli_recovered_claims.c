// SPDX-License-Identifier: Apache-2.0
/* test_cli_recovered_claims.c - when a recovered PVC counts as used, and when its VM owns it. */
#include "lib/scene.h"

#include "cli/backups/recovered_claims.h"
#include "kube/vm_state.h"
#include "runtime/storage/restored_claim.h"

#define FOR   "c@" DC_ANNOTATION_RECOVERED_FOR "="
#define FROM  "@" DC_ANNOTATION_RECOVERED_FROM "="
#define DISK  "c@" DC_ANNOTATION_OWNING_VM "=w c" FROM "b w" FROM "b "
#define OWNED "c.metadata.ownerReferences=[{'kind':'VirtualMachine'}] "
#define USES  "spec.volumes=[{'persistentVolumeClaim':{'claimName':'c'}}]"

static void describe_claim(struct scene *s)
{
    json_t *claim = scene_get(s, "c");
    dc_autojson json_t *documents = json_pack("[O O*]", claim, scene_get(s, "w"));
    const json_t *workload = backups_find_workload(documents);
    dc_autojson json_t *patch = backups_build_workload_patch(claim, workload);
    const json_t *owner = dc_find_owner(patch, "VirtualMachine");

    assert_string_equal(dc_json_annotation(patch, DC_ANNOTATION_RECOVERED_FOR),
                        backups_had_unrelated_workload(patch) ? "unrelated" : dc_uid(workload));
    scene_add(s, workload && backups_had_unrelated_workload(patch), "unrelated");
    scene_add(s, backups_has_outlived_workload(claim, workload), "outlived");
    scene_add(s, owner, "owner=%s", dc_json_text_or_empty(owner, "uid"));
    scene_add(s, dc_json_bool(owner, "controller"), "controller");

    assert_true(backups_annotate_unused(documents));
    assert_false(backups_has_outlived_workload(claim, NULL));
    assert_null(dc_json_annotation(workload, DC_ANNOTATION_RECOVERED_FOR));
}

static void a_pvc_is_tied_to_its_workload(void **state)
{
    static const struct scene_row rows[] = {
        {"", ""},
        {"w=null", "outlived"},
        {FOR "w", ""},
        {FOR "w w.kind=Pod", ""},
        {FOR "w w=null", "outlived"},
        {"w.kind=Deployment", "unrelated"},
        {"w.kind=Deployment w.spec.template." USES, ""},
        {"w.kind=Deployment w" FROM "b", ""},
        {"w.kind=Pod w." USES, ""},
        {"w.kind=StatefulSet", ""},
        {FOR "unrelated w=null", ""},
        {FOR "earlier", "outlived"},
        {FOR "earlier c.spec=null", ""},
        {FOR "earlier c.spec=null " OWNED, "outlived"},
        {DISK FOR "none", "owner=w"},
        {DISK FOR "w", ""},
        {DISK OWNED, ""},
        {DISK "w.kind=StatefulSet", ""},
        {DISK "w" FROM "other", ""},
        {DISK "w.metadata.annotations=null", ""},
        {DISK "w.metadata.name=other", ""},
        {"c#" DC_LABEL_VM_STATE "=w", "owner=w controller"},
    };

    (void)state;
    scene_check("c.kind=PersistentVolumeClaim c.spec.volumeName=pv w.kind=VirtualMachine ",
                rows, DC_LEN(rows), describe_claim);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(a_pvc_is_tied_to_its_workload)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
