// SPDX-License-Identifier: Apache-2.0
/* test_restores_final_pvc.c - the new PVC is the old one with another volume. */
#include "restore_scene.h"

#include <stdlib.h>
#include <string.h>

#include "chain/lineage.h"
#include "lib/test.h"
#include "runtime/names.h"

#define REQUEST "spec.resources.requests.storage"

/* Appends "NAME=JSON" without quotes, if the value exists. */
static void add_json(struct scene *s, const char *name, const json_t *value)
{
    dc_autofree char *text = json_dumps(value, JSON_ENCODE_ANY | JSON_COMPACT | JSON_SORT_KEYS);

    if (!text)
        return;
    for (char *quote = text; (quote = strchr(quote, '"'));)
        memmove(quote, quote + 1, strlen(quote));
    scene_add(s, true, "%s=%.200s", name, text);
}

/* Shows the fields of the manifest or the PVC that the scene's key `show` lists. */
static void show_fields(struct scene *s, const json_t *volume)
{
    const json_t *restore = scene_get(s, "r"), *path;
    dc_autojson json_t *all =
        json_pack("{sO so so}", "volume", volume, "pvc", dc_wr_build_final_pvc(restore, volume),
                  "copy", dc_wr_build_temporary_pvc(restore, volume));
    json_t *pvc = json_object_get(all, "pvc");
    size_t i;

    assert_string_equal(dc_json_label(pvc, DC_WR_LABEL_UID), "r");
    assert_string_equal(dc_json_text_or_empty(pvc, "spec.volumeName"), "new");
    (void)json_object_del(dc_json_at(pvc, "metadata.labels"), DC_WR_LABEL_UID);
    json_array_foreach (json_object_get(s->objects, "show"), i, path) {
        const char *text = json_string_value(path);
        const json_t *value = dc_json_at(all, text);

        if (!json_is_object(value) || json_object_size(value) > 0)
            add_json(s, strrchr(text, '.') + 1, value);
    }
}

/* --- When the restore begins --- */

static void begin(struct scene *s)
{
    const struct dc_wr_findings f = {
        .snapshot = scene_get(s, "snapshot"),
        .claims = dc_view_hold(s->view, scene_list(s, DC_KUBE_PVC)),
        .classes = dc_view_hold(s->view, scene_list(s, DC_KUBE_STORAGECLASS))};
    dc_autojson json_t *volume = json_deep_copy(json_object_get(s->objects, "entry"));
    const bool is_added =
        dc_wr_add_manifest(volume, scene_get(s, "r"), json_object_get(s->objects, "taken"), &f);

    scene_add(s, !is_added, "failure");
    if (is_added)
        show_fields(s, volume);
}

#define BEGIN                                                                                  \
    RESTORE "entry={'claimName':'data','volumeName':'new'} taken.claimName=data "              \
            "taken.claim.spec={'volumeMode':'Block','storageClassName':'earlier'} "            \
            "taken.claim." REQUEST "='2Gi' data.spec.volumeMode=Block data." REQUEST "='2Gi' " \
            "data.spec.storageClassName=later later.kind=StorageClass "
#define SHOW_SPEC              "show=['pvc.spec.storageClassName','pvc." REQUEST "','copy." REQUEST "'] "
#define SPEC(class, pvc, copy) "storageClassName=" class " storage=" pvc " storage=" copy

static const struct scene_case the_pvc_keeps_its_spec[] = {
    {"the driver has rounded up", "entry.restoreSize='10Gi'", SPEC("later", "2Gi", "10Gi")},
    {"it was expanded", "data." REQUEST "='5Gi' entry.restoreSize='2Gi'",
     SPEC("later", "5Gi", "5Gi")},
    {"it has shrunk", "data." REQUEST "='1Gi'", SPEC("later", "1Gi", "2Gi")},
    {"it has shrunk, and was rounded up before",
     "data." REQUEST "='1Gi' entry.restoreSize='3Gi'", SPEC("later", "1Gi", "3Gi")},
    {"the sizes differ only in their unit", "data." REQUEST "='1Gi' entry.restoreSize='2048Mi'",
     SPEC("later", "1Gi", "2048Mi")},
    {"it does not exist", "data=null entry.restoreSize='10Gi'", SPEC("earlier", "2Gi", "10Gi")},
    {"its StorageClass does not exist", "later=null data." REQUEST "='5Gi'",
     SPEC("earlier", "5Gi", "5Gi")},
    {"it has another volume mode", "data.spec.volumeMode=Filesystem data." REQUEST "='5Gi'",
     SPEC("earlier", "2Gi", "2Gi")},
    {"the user chooses a StorageClass", "r.spec.storageClassName=chosen",
     SPEC("chosen", "2Gi", "2Gi")},
    {"an undo goes back", "snapshot.spec.undo={} data." REQUEST "='5Gi'",
     SPEC("earlier", "2Gi", "2Gi")},
};

SCENE_TEST(the_pvc_keeps_its_spec, BEGIN SHOW_SPEC, begin);

#define SHOW_METADATA \
    "show=['pvc.metadata.labels','pvc.metadata.annotations','pvc.spec.dataSourceRef'] "
#define RENAMED "entry.claimName=other "
#define OF_PVCS "r.spec.target={'kind':'PersistentVolumeClaim','name':'other'} "
#define VM_DISK                               \
    "taken.claim#" DC_WORKLOAD_LABEL_STATE_OF \
    "=db taken.claim@" DC_ANNOTATION_CDI_POPULATED_FOR "=data "
#define SHOW_SELECTOR "show=['pvc.spec.selector'] "
#define OWN_SELECTOR  ".spec.selector.matchLabels={'" DC_LABEL_TEMPORARY "':'none'} "
#define LINEAGE       "taken.claim@" DC_ANNOTATION_LINEAGE "=l "

static const struct scene_case its_other_metadata_comes_from_the_snapshot[] = {
    {"labels", "taken.claim#a=then data#a=now data#b=now", "labels={a:then}"},
    {"labels of controllers", "taken.claim#" DC_PREFIX "x=y", ""},
    {"annotations", "taken.claim@a=then data@a=now data@b=now", "annotations={a:then,b:now}"},
    {"one added annotation", "data@b=now", "annotations={b:now}"},
    {"its history", LINEAGE, "annotations={" DC_ANNOTATION_LINEAGE ":l}"},
    {"the history of the replaced data", "data@" DC_ANNOTATION_LINEAGE "=l", ""},
    {"the snapshot's manifest is damaged", "taken.claim=damaged data@b=now", "failure"},
    {"its spec is damaged", "taken.claim.spec=damaged data=null", "failure"},
    {"it has no request, and the PVC's class is gone",
     "taken.claim.spec.resources=null later=null", "failure"},
    {"the history of a backup", LINEAGE "r.spec.backup={}", ""},
    {"the history of a copy", LINEAGE RENAMED, ""},
    {"it has a source", "later=null data.spec.dataSourceRef=now", "dataSourceRef=now"},
    {"it is missing", "data=null taken.claim.spec.dataSourceRef=then", "dataSourceRef=then"},
    {"it has none", "later=null taken.claim.spec.dataSourceRef=then", ""},
    {"it has Decant's selector", SHOW_SELECTOR "later=null data" OWN_SELECTOR,
     "selector={matchLabels:{" DC_LABEL_TEMPORARY ":none}}"},
    {"it had that selector", SHOW_SELECTOR "later=null taken.claim" OWN_SELECTOR, ""},
    {"it had one of the user's", SHOW_SELECTOR "later=null taken.claim.spec.selector=own",
     "selector=own"},
    {"it has one of the user's", SHOW_SELECTOR "later=null data.spec.selector=own", ""},
    {"a copy loses Decant's selector", SHOW_SELECTOR RENAMED "taken.claim" OWN_SELECTOR, ""},
    {"a workload's copy",
     RENAMED VM_DISK "taken.claim#app=db taken.claim.spec.dataSourceRef=then "
                     "taken.claim@argocd.argoproj.io/tracking-id=t",
     "labels={app:db}"},
    {"a VM's copy", RENAMED VM_DISK "r.spec.target={'kind':'VirtualMachine','name':'vm'}",
     "labels={" DC_WORKLOAD_LABEL_STATE_OF ":vm} annotations={" DC_ANNOTATION_CDI_POPULATED_FOR
     ":other}"},
    {"another disk of it", RENAMED "r.spec.target={'kind':'VirtualMachine','name':'vm'}", ""},
    {"that disk has a label",
     RENAMED "r.spec.target={'kind':'VirtualMachine','name':'vm'} taken.claim#app=db",
     "labels={app:db}"},
    {"a copy for no workload", RENAMED OF_PVCS "taken.claim#operator=db", ""},
    {"a PVC in its own place", OF_PVCS "taken.claim#operator=db", "labels={operator:db}"},
};

SCENE_TEST(its_other_metadata_comes_from_the_snapshot, BEGIN SHOW_METADATA, begin);

/* --- Until the PVC is created --- */

/* The scene's key `padding` adds a manager that makes the recorded entries this long. */
static void pad_managers(struct scene *s)
{
    const size_t size = (size_t)dc_json_int(s->objects, "padding");
    dc_autofree char *name = calloc(1, size + 1);

    if (size == 0)
        return;
    memset(name, 'x', size - strlen("[{'manager':''}]"));
    assert_true(dc_json_put(dc_json_at(s->objects, "data.metadata"), "managedFields",
                            json_pack("[{ss}]", "manager", name)));
}

static void update(struct scene *s)
{
    DC_AUTO(dc_wr_observation_done) struct dc_wr_observation seen;

    pad_managers(s);
    observe_restore(s, &seen);
    dc_autojson json_t *volume = json_deep_copy(seen.objects[0].volume);
    const bool is_updated = dc_wr_update_manifest(volume, &seen, 0);

    scene_add(s, !is_updated, "failure");
    if (is_updated && json_object_get(s->objects, "padding"))
        scene_add(s, dc_json_at(volume, "claim.fieldManagers"), "recorded");
    else if (is_updated)
        show_fields(s, volume);
}

#define OWNERS(list)  "data.metadata.ownerReferences=[" list "] "
#define RECORDED      VOLUME "claim.metadata.ownerReferences=[{'kind':'Earlier'}] "
#define OF_VM         "r.spec.target.kind=VirtualMachine db.kind=VirtualMachine "
#define VM(name, uid) "{'kind':'VirtualMachine','name':'" name "','uid':'" uid "'}"
#define EARLIER       "ownerReferences=[{kind:Earlier}]"

static const struct scene_case it_keeps_its_lasting_owners[] = {
    {"an operator",
     OWNERS("{'kind':'Cluster','name':'db','controller':true,'blockOwnerDeletion':true}"),
     "ownerReferences=[{controller:true,kind:Cluster,name:db}]"},
    {"owners that come and go",
     OWNERS("{'kind':'StatefulSet'},{'kind':'DataVolume'},{'kind':'Pod'},{'kind':'Cluster'}"),
     "ownerReferences=[{kind:Cluster}]"},
    {"it has lost its owner meanwhile", RECORDED, ""},
    {"it was deleted before the swap", RECORDED "data=null", ""},
    {"it is being deleted before the swap", OWNERS("{'kind':'Cluster'}") "data" DELETING, ""},
    {"the swap is deleting it", REPLACING RECORDED OWNERS("{'kind':'Cluster'}") "data" DELETING,
     "ownerReferences=[{kind:Cluster}]"},
    {"it was deleted before the swap, and a pod keeps it",
     REPLACING OWNERS("{'kind':'Cluster'}") "data" DELETING, ""},
    {"its recorded owners may be gone", RECORDED OWNERS("{'kind':'Cluster'}") "data" DELETING,
     ""},
    {"it is moved, and has been deleted since", GROUP_1 RECORDED "data=null", EARLIER},
    {"the swap has deleted it", REPLACING RECORDED "data=null", EARLIER},
    {"somebody else has created it", REPLACING RECORDED "data.metadata.uid=other", EARLIER},
    {"the new PVC exists", RECORDED REBOUND, EARLIER},
    {"the restore has failed", RECORDED "r.status.phase=Failed", EARLIER},
    {"the target", OF_VM OWNERS(VM("db", "db")),
     "ownerReferences=[{kind:VirtualMachine,name:db,uid:db}]"},
    {"the target is being deleted", OF_VM OWNERS(VM("db", "db")) "db" DELETING, ""},
    {"the target is gone", OF_VM OWNERS(VM("db", "db")) "db=null", ""},
    {"an earlier target", OF_VM OWNERS(VM("db", "gone")), ""},
    {"another VM", OF_VM OWNERS(VM("web", "web")),
     "ownerReferences=[{kind:VirtualMachine,name:web,uid:web}]"},
};

SCENE_TEST(it_keeps_its_lasting_owners, RESTORE "show=['pvc.metadata.ownerReferences'] ",
           update);

#define MANAGERS(list) "data.metadata.managedFields=[" list "] "
#define OF_SOURCE                                                                              \
    MANAGERS("{'fieldsV1':{'f:spec':{'f:dataSource':{},'f:dataSourceRef':{},'f:selector':{}}}" \
             "}")
#define KNOWN  VOLUME "claim.fieldManagers=['earlier'] "
#define SECOND "r.status.volumes.1.claimName=logs "

static const struct scene_case it_records_its_field_managers[] = {
    {"those of the PVC itself",
     KNOWN MANAGERS("{'manager':'helm','time':'t'},{'manager':'decant-controller'},"
                    "{'manager':'k','subresource':'status'}"),
     "fieldManagers=[{manager:helm}]"},
    {"they were not read", KNOWN, "fieldManagers=[earlier]"},
    {"those of another PVC were read",
     KNOWN MANAGERS("{}") "data.metadata.name=gone listed.kind=PersistentVolumeClaim "
                          "listed.metadata.name=data " VOLUME "replacedUID=listed",
     "fieldManagers=[earlier]"},
    {"it keeps its source", OF_SOURCE VOLUME "claim.spec.dataSourceRef={}",
     "fieldManagers=[{fieldsV1:{f:spec:{f:dataSource:{},f:dataSourceRef:{},f:selector:{}}}}]"},
    {"it loses its source", OF_SOURCE, "fieldManagers=[{fieldsV1:{f:spec:{f:selector:{}}}}]"},
    {"they just fit", SECOND "padding=196608", "recorded"},
    {"they are too large", KNOWN SECOND "padding=196609", ""},
};

SCENE_TEST(it_records_its_field_managers, RESTORE "show=['volume.claim.fieldManagers'] ",
           update);

#define RAISED "data." REQUEST "='2Gi' "

static const struct scene_case it_follows_a_raised_request[] = {
    {"the new PV is large enough", RAISED, "storage=2Gi"},
    {"it is too small", "data." REQUEST "='3Gi'", "storage=1Gi"},
    {"the manifest is damaged", RAISED VOLUME "claim.spec={}", "failure"},
    {"there is none yet", RAISED "new=null", "storage=1Gi"},
    {"the request is the same", "data." REQUEST "='1024Mi'", "storage=1Gi"},
    {"a move", RAISED MOVE, "storage=2Gi"},
    {"a move with a size", RAISED MOVE "r.spec.move.size='1Gi'", "storage=1Gi"},
    {"the undo of a move", RAISED "r.status.operation=Move", "storage=1Gi"},
};

SCENE_TEST(it_follows_a_raised_request,
           RESTORE VOLUME "claim." REQUEST "='1Gi' new.spec.capacity.storage='2Gi' "
                          "show=['pvc." REQUEST "'] ",
           update);

#define ON(nodes)                                                                          \
    "new.spec.nodeAffinity.required.nodeSelectorTerms=[{'matchFields':[{'operator':'In','" \
    "values'"                                                                              \
    ":[" nodes "]}]}] "
#define WAS_ON(node) "data@" DC_ANNOTATION_SELECTED_NODE "=" node " "
#define NODE(name)   "annotations={" DC_ANNOTATION_SELECTED_NODE ":" name "}"

static const struct scene_case its_node_and_provisioner_are_those_of_the_new_pv[] = {
    {"the provisioner", "new@" DC_ANNOTATION_PROVISIONED_BY "=p",
     "annotations={" DC_ANNOTATION_BETA_PROVISIONER ":p," DC_ANNOTATION_PROVISIONER ":p}"},
    {"the PV is on one node", ON("'b'"), NODE("b")},
    {"the old PV was on another", ON("'b'") WAS_ON("a"), NODE("b")},
    {"the old node can reach it", ON("'a','b'") WAS_ON("b"), NODE("b")},
    {"several other nodes can", ON("'a','b'") WAS_ON("c"), ""},
    {"a move has chosen the node", ON("'a','b'") WAS_ON("a") VOLUME "nodeName=b", NODE("b")},
    {"the StorageClass selects no node", ON("'b'") "class.volumeBindingMode=Immediate", ""},
};

SCENE_TEST(its_node_and_provisioner_are_those_of_the_new_pv,
           RESTORE "a.kind=Node b.kind=Node c.kind=Node class.kind=StorageClass "
                   "class.volumeBindingMode=WaitForFirstConsumer "
                   "new.spec.storageClassName=class show=['pvc.metadata.annotations'] ",
           update);

static void build(struct scene *s)
{
    dc_autojson json_t *pvc = dc_wr_build_final_pvc(
        scene_get(s, "r"), json_array_get(dc_json_at(s->objects, "r.status.volumes"), 0));
    add_json(s, "pvc", pvc);
}

static const struct scene_case it_references_the_new_pv_and_the_restore[] = {
    {"it has no metadata", "",
     "pvc={apiVersion:v1,kind:PersistentVolumeClaim,metadata:{labels:{" DC_WR_LABEL_UID
     ":r},name:data,namespace:n},spec:{volumeName:new}}"},
    {"a dry run before the PV exists", VOLUME "volumeName=null",
     "pvc={apiVersion:v1,kind:PersistentVolumeClaim,metadata:{labels:{" DC_WR_LABEL_UID
     ":r},name:data,namespace:n},spec:{volumeName:copy}}"},
};

SCENE_TEST(it_references_the_new_pv_and_the_restore, RESTORE, build);

/* --- After it is created --- */

static void release(struct scene *s)
{
    DC_AUTO(dc_wr_observation_done) struct dc_wr_observation seen;
    const struct dc_wr_plan plan = {
        .phase = dc_wr_parse_phase(dc_json_text_or_empty(s->objects, "plan.phase")),
        .stopped = dc_json_bool(s->objects, "plan.stopped"),
        .advances_group = dc_json_bool(s->objects, "plan.advances")};

    observe_restore(s, &seen);
    dc_wr_release_fields(&s->out, &seen, &plan);
    for (size_t i = 0; i < s->out.n_requests; i++) {
        const json_t *patch = s->out.requests[i].body;
        const json_t *entries = json_object_get(dc_json_find(patch, "op", "replace"), "value");

        scene_add(s, true, "%s:%s", s->out.requests[i].ref.name,
                  dc_json_str(json_array_get(entries, 0), "manager"));
    }
}

#define BY_DECANT \
    ".metadata.managedFields=[{'manager':'decant-controller','fieldsV1':{'f:spec':{}}}] "
#define BOTH "db:decant-controller data:helm"

static const struct scene_case its_fields_are_released_at_the_end[] = {
    {"the stop ends", "", BOTH},
    {"it goes on", "plan.stopped=true", ""},
    {"nothing was stopped", "r.status.stopped=false", ""},
    {"the restore succeeds", "r.status.stopped=false plan.phase=Succeeded", BOTH},
    {"a group ends", "r.status.stopped=false plan.advances=true", BOTH},
    {"it has succeeded before",
     "r.status.stopped=false plan.phase=Succeeded r.status.phase=Succeeded", ""},
    {"the old PVC is left alone", "data.spec.volumeName=old", "db:decant-controller"},
    {"the namespace is being deleted", "ns.kind=Namespace ns" DELETING, ""},
};

SCENE_TEST(its_fields_are_released_at_the_end,
           RESTORE REPLACING REBOUND "db" BY_DECANT "data" BY_DECANT VOLUME
                                     "claim.fieldManagers=[{'manager':'helm'}] ",
           release);
