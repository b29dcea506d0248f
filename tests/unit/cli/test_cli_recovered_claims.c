// SPDX-License-Identifier: Apache-2.0
/* test_cli_recovered_claims.c - when a recovered PVC counts as used, and when its VM owns it. */
#include "lib/scene.h"
#include "lib/test.h"

#include "backup_manifests/volumes.h"
#include "cli/protect/backups/recovered_claims.h"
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

    backups_annotate_unused(documents);
    assert_false(backups_has_outlived_workload(claim, NULL));
    assert_null(dc_json_annotation(workload, DC_ANNOTATION_RECOVERED_FOR));
}

static const struct scene_case a_pvc_is_tied_to_its_workload[] = {
    {"a VM and a bound PVC", "", ""},
    {"the workload is gone", "w=null", "outlived"},
    {"recovered for this VM", FOR "w", ""},
    {"recovered for this pod", FOR "w w.kind=Pod", ""},
    {"recovered for a workload that is gone", FOR "w w=null", "outlived"},
    {"a Deployment that does not use it", "w.kind=Deployment", "unrelated"},
    {"a Deployment that uses it", "w.kind=Deployment w.spec.template." USES, ""},
    {"a recovered Deployment", "w.kind=Deployment w" FROM "b", ""},
    {"a pod that uses it", "w.kind=Pod w." USES, ""},
    {"a StatefulSet", "w.kind=StatefulSet", ""},
    {"its unrelated workload is gone", FOR "unrelated w=null", ""},
    {"recovered for an earlier workload", FOR "earlier", "outlived"},
    {"the same, but still unbound", FOR "earlier c.spec=null", ""},
    {"unbound, but owned by the earlier VM", FOR "earlier c.spec=null " OWNED, "outlived"},
    {"a VM's unused disk", DISK FOR "none", "owner=w"},
    {"a disk that is already assigned", DISK FOR "w", ""},
    {"a disk that has an owner", DISK OWNED, ""},
    {"a disk whose workload is no VM", DISK "w.kind=StatefulSet", ""},
    {"a VM from another backup", DISK "w" FROM "other", ""},
    {"a VM that was not recovered", DISK "w.metadata.annotations=null", ""},
    {"a VM with another name", DISK "w.metadata.name=other", ""},
    {"the VM's TPM state", "c#" DC_LABEL_VM_STATE "=w", "owner=w controller"},
};

SCENE_TEST(a_pvc_is_tied_to_its_workload,
           "c.kind=PersistentVolumeClaim c.spec.volumeName=pv w.kind=VirtualMachine ",
           describe_claim);

static void list_waiting_claims(struct scene *s)
{
    dc_autojson json_t *documents = json_pack("[{} O]", scene_get(s, "db"));
    dc_autojson json_t *claims =
        backups_build_waiting_claims(documents, json_object_get(s->objects, "missing"));
    const json_t *claim;
    size_t i;

    json_array_foreach (claims, i, claim) {
        dc_autojson json_t *original = dc_recovery_original(claim);

        scene_add(s, true, "%s:%s,%s", dc_name(claim),
                  dc_json_text_or_empty(claim, "spec.resources.requests.storage"),
                  dc_json_text_or_empty(original, "storageClassName"));
        scene_add(s, dc_json_label(claim, "tier"), "labelled");
        assert_string_equal(dc_json_label(claim, "app"), "db");
        assert_true(dc_is_our_claim(claim));
        assert_string_equal(dc_claim_source_kind(claim), "Import");
        assert_string_equal(dc_claim_source_name(claim), dc_name(claim));
    }
}

#define SET                                                                                \
    "db.kind=StatefulSet db.spec={'replicas':1,'selector':{'matchLabels':{'app':'db'}}} "  \
    "db.spec.volumeClaimTemplates=[{'metadata':{'name':'wal','labels':{'tier':'log'}}},{'" \
    "metadata':{'name':'data'}}] "                                                         \
    "db.spec.volumeClaimTemplates.1.spec.resources.requests.storage='1Gi' "

static const struct scene_case a_missing_replica_waits_for_its_data[] = {
    {"the backup is complete", "", ""},
    {"it lacks a replica's PVC", "missing=['data-db-0']", "data-db-0:1Gi,"},
    {"it lacks several", "missing=['data-db-7','wal-db-0']",
     "wal-db-0:, labelled data-db-7:1Gi,"},
    {"no template creates the PVC", "missing=['share','data-db-old']", ""},
};

SCENE_TEST(a_missing_replica_waits_for_its_data, SET, list_waiting_claims);
