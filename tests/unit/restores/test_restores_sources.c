// SPDX-License-Identifier: Apache-2.0
/* test_restores_sources.c - how moves, restores from a snapshot and undos begin. */
#include <string.h>

#include "restore_scene.h"

#include "lib/test.h"
#include "runtime/storage/claim_selector.h"
#include "runtime/storage/storage_class.h"

#define ON(pv, node)                                                                       \
    pv ".spec.nodeAffinity.required.nodeSelectorTerms=[{'matchFields':[{'operator':'In','" \
       "values':['" node "']}]}] "
#define DOWN     ".spec.taints=[{'key':'node.kubernetes.io/unreachable'}] "
#define OWN_POD  POD "pod.metadata.ownerReferences=[{'uid':'db'}] pod.spec.nodeName=b "
#define TEMPLATE "db.spec.template.spec."
#define LOGS \
    TEMPLATE "volumes.1.persistentVolumeClaim.claimName=copy r.spec.claimNames=['data'] "
#define REPLICAS                                                                      \
    TEMPLATE "volumes=null db.spec.volumeClaimTemplates=[{'metadata':{'name':'d'}}] " \
             "data.metadata.name=d-db-0 copy.metadata.name=d-db-1 "                   \
             "copy.spec.storageClassName=class "
#define APART                                                                              \
    TEMPLATE "affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution=[{'" \
             "labelSelector':{'matchLabels':{'app':'db'}},'topologyKey':'place'}] "        \
             "a#place=a b#place=b "
#define NEW                                                                                  \
    RESTORE "r.status=null db.apiVersion=apps/v1 a.kind=Node b.kind=Node "                   \
            "class.kind=StorageClass class.provisioner=d "                                   \
            "data@" DC_ANNOTATION_BOUND_BY_CONTROLLER "=yes "                                \
            "class.volumeBindingMode=WaitForFirstConsumer data.spec.storageClassName=class " \
            "data.spec.resources.requests.storage='1Gi' data.status.capacity.storage='2Gi' "

static const json_t *list(struct scene *s, enum dc_kube_kind kind)
{
    return dc_view_hold(s->view, scene_list(s, kind));
}

#define TERM \
    TEMPLATE "affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution.0."
#define EXPRESSION                                                                             \
    REPLICAS APART "r.spec.move.nodeName=b db.spec.template#app=db " TERM                      \
                   "labelSelector={'matchExpressions':[{'key':'app','operator':'In','values':" \
                   "['db']}]} " TERM "labelSelector.matchExpressions.0."
#define BOTH                                                   \
    TEMPLATE "volumes.1.persistentVolumeClaim.claimName=copy " \
             "copy.spec.storageClassName=class "
#define ONLY_PVCS \
    "db=null r.spec.target={'kind':'PersistentVolumeClaim'} r.spec.claimNames=['data'] "
#define CSI_NODE "c.kind=CSINode c.metadata.name=b c.spec.drivers=[{'name':'d'}] "
#define SHARED        \
    REPLICAS TEMPLATE \
        "volumes=[{'persistentVolumeClaim':{'claimName':'all'}}] copy.metadata.name=all "
#define OTHER_CLASS "o.kind=StorageClass r.spec.storageClassName=o "
#define LOCAL_PATH  "class.provisioner=rancher.io/local-path "
#define MOVED       "data@" DC_WR_ANNOTATION_MOVED
#define BLOCK_UNDO \
    "undo.status.volumes.0.claim.spec={'volumeMode':'Block','storageClassName':'class'} "
#define TEXT_SIZE 1000

static struct dc_wr_findings findings;

static void add_word(char text[TEXT_SIZE], const char *prefix, const char *word)
{
    const size_t len = strlen(text);

    if (word)
        (void)snprintf(text + len, TEXT_SIZE - len, "%s%s%s", len > 0 ? " " : "", prefix, word);
}

static void summarise_volume(const struct scene *s, const json_t *volume, char ret[TEXT_SIZE])
{
    static const char *const fields[] = {"sourceClaimName",
                                         "volumeSnapshotName",
                                         "volumeName",
                                         "reclaimPolicy",
                                         "nodeName",
                                         "claim.spec.resources.requests.storage",
                                         "restoreSize",
                                         "claim.spec.selector",
                                         "claim.spec.volumeAttributesClassName"};
    const json_t *claim = json_object_get(volume, "claim");

    for (size_t i = 0; i < DC_LEN(fields); i++)
        add_word(ret, "", dc_json_str(volume, fields[i]));
    add_word(ret, "",
             json_string_value(json_array_get(dc_json_at(claim, "spec.accessModes"), 0)));
    add_word(ret, "", dc_json_annotation(claim, DC_PREFIX "content") ? "content" : NULL);
    add_word(ret, "", dc_has_own_selector(claim) ? "unbindable" : NULL);
    add_word(ret, "accepts=", dc_json_annotation(claim, DC_ANNOTATION_ACCEPT_VOLUME));
    if (dc_json_bool(s->objects, "show.replica"))
        add_word(ret, "", dc_json_int(volume, "replica") > 0 ? "later" : "first");
    if (dc_json_bool(s->objects, "show.class"))
        add_word(ret, "", dc_json_str(claim, "spec.storageClassName"));
    if (dc_json_bool(s->objects, "show.moved"))
        add_word(ret, "moved=", dc_json_annotation(claim, DC_WR_ANNOTATION_MOVED));
    assert_true(dc_json_bool(volume, "reused") == (dc_json_at(volume, "volumeName") != NULL));
}

static void summarise_start(const struct scene *s, char ret[TEXT_SIZE])
{
    struct dc_ws_refusal refusal = {0};
    dc_autojson json_t *status =
        dc_wr_build_initial_status(scene_get(s, "r"), &findings, "now", &refusal);
    const json_t *each;
    size_t i;

    ret[0] = '\0';
    if (!status) {
        add_word(ret, "", refusal.reason ? refusal.reason : "failure");
        if (!strstr(refusal.message, dc_json_text_or_empty(s->objects, "says")))
            add_word(ret, "", refusal.message);
        return;
    }
    assert_null(refusal.reason);
    assert_int_equal(dc_json_bool(status, "refusesLosses"),
                     dc_json_at(scene_get(s, "r"), "spec.move") != NULL);
    json_array_foreach (json_object_get(status, "volumes"), i, each)
        summarise_volume(s, each, ret);
    json_array_foreach (json_object_get(status, "sourceNodes"), i, each)
        add_word(ret, "from=", json_string_value(each));
    json_array_foreach (json_object_get(status, "workloads"), i, each)
        add_word(ret, "stops=", dc_json_str(each, "name"));
    json_array_foreach (json_object_get(status, "sourceLosses"), i, each)
        add_word(ret, "lacks=", json_string_value(each));
    add_word(ret, "", dc_json_at(status, "notPreserved") ? "inexact" : NULL);
}

/* With `hidden`, the user may not list cluster objects. */
static void describe_start(struct scene *s)
{
    const bool is_hidden = dc_json_bool(s->objects, "hidden");
    char summary[TEXT_SIZE];

    findings =
        (struct dc_wr_findings){.snapshot = scene_get(s, "undo"),
                                .workload = scene_get(s, "db"),
                                .claims = list(s, DC_KUBE_PVC),
                                .pods = list(s, DC_KUBE_POD),
                                .volumes = s->objects,
                                .classes = is_hidden ? NULL : list(s, DC_KUBE_STORAGECLASS),
                                .nodes = is_hidden ? NULL : list(s, DC_KUBE_NODE),
                                .csi_nodes = list(s, DC_KUBE_CSINODE),
                                .lacks_fence_policy = dc_json_bool(s->objects, "unfenced")};
    if (dc_wr_stops_users(scene_get(s, "r"))) {
        findings.workload = NULL;
        findings.stateful_sets = list(s, DC_KUBE_STATEFULSET);
        findings.deployments = list(s, DC_KUBE_DEPLOYMENT);
    }
    for (int64_t i = 0; i < dc_json_int(s->objects, "names"); i++)
        assert_true(
            dc_json_append(dc_json_at(s->objects, "r.spec"), "claimNames", json_string("x")));
    summarise_start(s, summary);
    scene_add(s, true, "%s", summary);
}

TEST(only_a_restore_of_pvcs_stops_their_users)
{
    dc_autojson json_t *restore =
        json_pack("{s{s{ss} sb}}", "spec", "target", "kind", "StatefulSet", "stopWorkloads", 1);

    assert_false(dc_wr_stops_users(restore));
    dc_json_put(dc_json_at(restore, "spec.target"), "kind",
                json_string("PersistentVolumeClaim"));
    assert_true(dc_wr_stops_users(restore));
}

TEST(a_move_is_checked_before_anything_stops)
{
    static const struct scene_case rows[] = {
        {"a plain move", "", "data a 1Gi"},
        {"the content record is kept", "data@" DC_PREFIX "content=v1", "data a 1Gi content"},
        {"an unknown kind of target", "db=null r.spec.target={'kind':'Unknown'}",
         "ClaimNotFound"},
        {"an accepted volume is kept", "data@" DC_ANNOTATION_ACCEPT_VOLUME "=old",
         "data a 1Gi accepts=old"},
        {"two replicas", REPLICAS "show.replica=true", "d-db-0 a 1Gi first d-db-1 b later"},
        {"the fence policy is missing", "unfenced=true", "CannotMove"},
        {"nodes cannot be listed", "hidden=true r.spec.move.nodeName=typo", "data 1Gi"},
        {"a new size and access mode",
         "r.spec.move.accessModes=['RWX'] r.spec.move.size='5Mi' show.moved=true",
         "data a 5Mi RWX moved=spec.resources.requests.storage,spec.accessModes"},
        {"an earlier move's record is kept",
         "data.spec.accessModes=['RWO'] show.moved=true " MOVED "=spec.storageClassName",
         "data a 1Gi RWO moved=spec.storageClassName"},
        {"a size for a PVC without a request",
         "data.spec.resources.requests={} r.spec.move.size='5Mi'", "data a 5Mi"},
        {"a Block volume at its capacity", "data.spec.volumeMode=Block r.spec.move.size='2Gi'",
         "data a 2Gi"},
        {"the workload has no PVC", TEMPLATE "volumes=[] says='StatefulSet db must have'",
         "ClaimNotFound"},
        {"the most PVC names", "names=256 says='does not use'", "ClaimNotFound"},
        {"too many PVC names", "names=257 says='between'", "ClaimNotFound"},
        {"PVC names with a missing target", "db=null r.spec.claimNames=['data']",
         "TargetNotFound"},
        {"a single PVC", "db=null r.spec.target={'kind':'PersistentVolumeClaim','name':'data'}",
         "data a 1Gi"},
        {"a pod that uses no PVC", POD "pod.spec.volumes=[]", "data a 1Gi"},
        {"an unscheduled pod of the workload", OWN_POD "pod.spec.nodeName=null", "data a 1Gi"},
        {"the pod's node is out of service",
         OWN_POD
         "b.spec.taints=[{'key':'node.kubernetes.io/unreachable'},{'key':'node.kubernetes.io/"
         "out-of-service','effect':'NoExecute'}]",
         "data a 1Gi from=b"},
        {"two PVCs of one pod",
         OWN_POD BOTH "pod.spec.volumes.1.persistentVolumeClaim.claimName=copy",
         "data b 1Gi copy b from=b"},
        {"a running workload that may be stopped", "db.spec.replicas=1", "data a 1Gi"},
        {"a stopped VM", "db.kind=VirtualMachine r.spec.target.kind=VirtualMachine",
         "data a 1Gi"},
        {"a smaller file system", "r.spec.move.size='5Mi'", "data a 5Mi"},
        {"a Block volume keeps its capacity", "data.spec.volumeMode=Block", "data a 1Gi 2Gi"},
        {"a Block volume cannot shrink", "data.spec.volumeMode=Block r.spec.move.size='1Gi'",
         "CannotMove"},
        {"a Block volume on local-path", "data.spec.volumeMode=Block says=Block " LOCAL_PATH,
         "CopyFailed"},
        {"a file system on local-path", LOCAL_PATH, "data a 1Gi"},
        {"an unknown StorageClass", "r.spec.storageClassName=typo", "CannotMove"},
        {"an unbound PVC", "data.status.phase=Pending", "CannotMove"},
        {"an ephemeral volume", "data.metadata.ownerReferences=[{'kind':'Pod'}]", "CannotMove"},
        {"an operator owns the PVC", "data.metadata.ownerReferences=[{'kind':'Cluster'}]",
         "data a 1Gi"},
        {"a missing target", "db=null", "TargetNotFound"},
        {"a missing PVC", "data=null", "ClaimNotFound"},
        {"a deleted PVC", "data" DELETING, "ClaimNotFound"},
        {"a PVC of another workload", "r.spec.claimNames=['copy']", "ClaimNotFound"},
        {"an unrelated pod", POD, "SourceInUse"},
        {"its pod would get another revision",
         OWN_POD "db.spec.replicas=1 db.spec.updateStrategy.type=OnDelete "
                 "db.status.updateRevision=v2 pod#controller-revision-hash=v1",
         "WouldChange"},
        {"the pod's node is down", OWN_POD "b" DOWN, "NodeNotReady"},
        {"the volume's node is down", ON("old", "b") "b" DOWN, "NodeNotReady"},
        {"a running workload that may not be stopped",
         "db.spec.replicas=1 r.spec.targetReadinessPolicy=null", "TargetRuns"},
        {"a running VM",
         "db.kind=VirtualMachine r.spec.target.kind=VirtualMachine db.spec.runStrategy=Always",
         "TargetRuns"},
    };

    scene_check(NEW MOVE, rows, DC_LEN(rows), describe_start);
}

TEST(a_move_drops_what_belongs_to_the_old_class)
{
    static const struct scene_case rows[] = {
        {"the selector and attributes class are kept",
         "data.spec.selector=s data.spec.volumeAttributesClassName=gold", "data a 1Gi s gold"},
        {"another StorageClass drops them",
         "data.spec.selector=s data.spec.volumeAttributesClassName=gold " OTHER_CLASS,
         "data 1Gi"},
        {"Decant's own selector stays",
         "data.spec.selector.matchLabels={'" DC_LABEL_TEMPORARY "':'none'} " OTHER_CLASS,
         "data 1Gi unbindable"},
    };

    scene_check(NEW MOVE, rows, DC_LEN(rows), describe_start);
}

TEST(a_move_of_pvcs_stops_their_workloads)
{
    static const struct scene_case rows[] = {
        {"a StatefulSet", OWN_POD, "data b 1Gi from=b stops=db"},
        {"a Deployment",
         OWN_POD "db.kind=Deployment pod#pod-template-hash=h "
                 "pod.metadata.ownerReferences=[{'kind':'ReplicaSet','name':'db-h'}]",
         "data b 1Gi from=b stops=db"},
        {"an operator's pod",
         POD
         "pod.spec.nodeName=b "
         "db=null pod.spec.restartPolicy=Always pod.metadata.ownerReferences="
         "[{'apiVersion':'x/v1','kind':'Cluster','name':'pg','uid':'pg','controller':true}]",
         "data b 1Gi from=b stops=pg"},
        {"a bare pod", POD, "SourceInUse"},
        {"no workload uses it", TEMPLATE "volumes=[]", "data a 1Gi"},
        {"a Job's pod",
         POD
         "pod.spec.nodeName=a pod.metadata.ownerReferences=[{'kind':'Job','controller':true}]",
         "data a 1Gi from=a stops=db"},
        {"an unused PVC without stopWorkloads", "r.spec.stopWorkloads=null", "data a 1Gi"},
        {"a used PVC without stopWorkloads", OWN_POD "db=null r.spec.stopWorkloads=null",
         "SourceInUse"},
    };

    scene_check(NEW MOVE "r.spec.target={'kind':'PersistentVolumeClaim','name':'data'} "
                         "r.spec.stopWorkloads=true ",
                rows, DC_LEN(rows), describe_start);
}

TEST(a_move_goes_where_the_pod_can_run)
{
    static const struct scene_case rows[] = {
        {"the pod's node", OWN_POD, "data b 1Gi from=b"},
        {"the volume's node", ON("old", "b"), "data b 1Gi"},
        {"the pod's node is cordoned", OWN_POD "b.spec.unschedulable=true",
         "data a 1Gi from=b"},
        {"a requested node", OWN_POD "r.spec.move.nodeName=a", "data a 1Gi from=b"},
        {"an unknown node", "r.spec.move.nodeName=typo", "Unschedulable"},
        {"an Immediate class", "class.volumeBindingMode=Immediate", "data 1Gi"},
        {"a node with an Immediate class",
         "class.volumeBindingMode=Immediate r.spec.move.nodeName=a", "CannotMove"},
        {"no node matches the selector", TEMPLATE "nodeSelector.disk=ssd", "Unschedulable"},
        {"one node matches the selector", TEMPLATE "nodeSelector.disk=ssd b#disk=ssd",
         "data b 1Gi"},
        {"a front class",
         OTHER_CLASS "o.provisioner=" DC_FRONT_PROVISIONER
                     " o.parameters.storageClassName=class",
         "data a 1Gi"},
        {"the driver is on one node", CSI_NODE, "data b 1Gi"},
        {"the driver is registered nowhere", CSI_NODE "class.provisioner=other", "data a 1Gi"},
        {"allowed topologies",
         "class.allowedTopologies=[{'matchLabelExpressions':[{'key':'zone','values':['z']}]}] "
         "b#zone=z",
         "data b 1Gi"},
        {"the template sets a node", TEMPLATE "nodeName=b", "data b 1Gi"},
        {"the template sets an unknown node", TEMPLATE "nodeName=c says='such as node b'",
         "Unschedulable"},
        {"a pod without the PVC does not count", OWN_POD "pod.spec.volumes=[]", "data a 1Gi"},
        {"the pod outranks the volume", OWN_POD ON("old", "a"), "data b 1Gi from=b"},
        {"two PVCs go to the first one's node", BOTH ON("old", "b") ON("new", "a"),
         "data b 1Gi copy b"},
        {"the pod of another PVC of the workload",
         LOGS OWN_POD ON("old", "a") "pod.spec.volumes.0.persistentVolumeClaim.claimName=copy",
         "data b 1Gi"},
        {"a Deployment's other volume",
         LOGS ON("new", "b") "db.kind=Deployment r.spec.target.kind=Deployment", "data b 1Gi"},
        {"a cordoned node is avoided", ONLY_PVCS "a.spec.unschedulable=true", "data b 1Gi"},
        {"a cordoned node on request",
         ONLY_PVCS "a.spec.unschedulable=true r.spec.move.nodeName=a", "data a 1Gi"},
        {"a requested node is down", ONLY_PVCS "a" DOWN "r.spec.move.nodeName=a",
         "Unschedulable"},
        {"unrelated PVCs are spread", BOTH ONLY_PVCS "r.spec.claimNames=['data','copy']",
         "data a 1Gi copy b"},
        {"a replica follows a shared volume",
         SHARED ON("new", "b") "r.spec.claimNames=['d-db-0']", "d-db-0 b 1Gi"},
        {"a shared volume stays on its node", SHARED ON("old", "b") "r.spec.claimNames=['all']",
         "all b"},
        {"another replica's volume does not count",
         REPLICAS ON("new", "b") "r.spec.claimNames=['d-db-0']", "d-db-0 a 1Gi"},
        {"replicas may share a node", REPLICAS ON("new", "a"), "d-db-0 a 1Gi d-db-1 a"},
        {"the PVCs of one replica stay together",
         REPLICAS "db.spec.volumeClaimTemplates.1.metadata.name=e copy.metadata.name=e-db-0",
         "d-db-0 a 1Gi e-db-0 a"},
        {"anti-affinity spreads replicas", REPLICAS APART "db.spec.template#app=db",
         "d-db-0 a 1Gi d-db-1 b"},
        {"too few topology domains", REPLICAS APART "db.spec.template#app=db b#place=a",
         "Unschedulable"},
        {"a VM's other disk",
         LOGS ON("new",
                 "b") "db.kind=VirtualMachine r.spec.target.kind=VirtualMachine " TEMPLATE
                      "volumes=[{'dataVolume':{'name':'data'}},{'dataVolume':{'name':'copy'}}]",
         "data b 1Gi"},
        {"a matching expression", EXPRESSION "key=app", "Unschedulable"},
        {"an expression with another key", EXPRESSION "key=other", "d-db-0 b 1Gi d-db-1 b"},
        {"an expression with NotIn", EXPRESSION "operator=NotIn", "d-db-0 b 1Gi d-db-1 b"},
        {"an expression with other values", EXPRESSION "values=['web']",
         "d-db-0 b 1Gi d-db-1 b"},
        {"a volume that stays decides", LOGS ON("new", "b"), "data b 1Gi"},
        {"a volume that stays contradicts the request",
         LOGS ON("new", "b") "r.spec.move.nodeName=a", "Unschedulable"},
        {"replicas are spread by default", REPLICAS, "d-db-0 a 1Gi d-db-1 b"},
        {"anti-affinity to other pods", REPLICAS APART "r.spec.move.nodeName=b",
         "d-db-0 b 1Gi d-db-1 b"},
        {"anti-affinity contradicts the request",
         REPLICAS APART "db.spec.template#app=db r.spec.move.nodeName=b", "Unschedulable"},
    };

    scene_check(NEW MOVE, rows, DC_LEN(rows), describe_start);
}

TEST(an_undo_reuses_only_its_own_pvs)
{
    static const struct scene_case rows[] = {
        {"the old PV is reused", "", "old Delete"},
        {"a moved Block volume",
         MOVED
         "=x data.spec.volumeMode=Block undo.status.volumes.0.claim.spec.volumeMode=Block",
         "old Delete"},
        {"a static Block PV needs no provisioner", LOCAL_PATH BLOCK_UNDO, "old Delete"},
        {"a copy of a Block PV does", LOCAL_PATH BLOCK_UNDO "undo.spec.hold=true",
         "CopyFailed"},
        {"a moved volume on NFS",
         "undo.status.volumes.0.restoreSize='3Gi' new.spec.csi.driver=nfs.csi.k8s.io " MOVED
         "=x",
         "old Delete"},
        {"a held snapshot on NFS is copied",
         "undo.spec.hold=true new.spec.csi.driver=nfs.csi.k8s.io", "reader"},
        {"a held snapshot whose PVC was not replaced",
         "undo.spec.hold=true data.metadata.uid=data", "old Delete"},
        {"a copy of a PVC that was not replaced",
         "r.spec.target.name=other data.metadata.uid=data", "data"},
        {"the unreplaced PVC's PV is gone", "old=null data.metadata.uid=data",
         "SnapshotNotReady"},
        {"the old PV is gone", "old=null", "SnapshotNotReady"},
        {"another PVC has had it", "old.spec.claimRef.uid=later", "SnapshotNotReady"},
        {"it belongs to another undo snapshot", "old@" DC_WR_ANNOTATION_UNDO "=other",
         "SnapshotNotReady"},
        {"an unreplaced PV without annotations", "old.metadata=null data.metadata.uid=data",
         "old Retain"},
        {"no PV was recorded", "undo.status.volumes.0.volumeName=null", "new Retain"},
        {"a held snapshot is copied", "undo.spec.hold=true", "reader"},
        {"another StorageClass needs a copy", "r.spec.storageClassName=class", "reader"},
        {"another name needs a copy", "r.spec.target.name=other", "reader"},
        {"a reader exists already", "reader.kind=PersistentVolumeClaim", "reader"},
    };

    scene_check(
        NEW UNDO LINKED
        "db=null r.spec.target={'kind':'PersistentVolumeClaim'} data.metadata.uid=later "
        "data.spec.volumeName=new undo.status.volumes.0.claim.spec={} ",
        rows, DC_LEN(rows), describe_start);
}

TEST(a_moved_pvc_keeps_its_spec)
{
    static const struct scene_case rows[] = {
        {"a moved PVC", "", "vs 1Gi 3Gi class"},
        {"a Degraded snapshot",
         "undo.status.losses=['LiveFiles'] "
         "undo.status.sourceIndications=[{'indication':'LiveFiles'}]",
         "vs 1Gi 3Gi class lacks=LiveFiles"},
        {"a PVC without the annotation", "data.metadata=null", "vs 1Gi 3Gi class"},
        {"another volume mode", "data.spec.volumeMode=Block", "vs 3Gi earlier"},
        {"a copy under another name", "r.spec.target.name=other", "vs 3Gi earlier"},
        {"an explicit StorageClass", "r.spec.storageClassName=o", "vs 1Gi 3Gi o"},
        {"a larger restore size", "undo.status.volumes.0.restoreSize='4Gi'",
         "vs 1Gi 4Gi class"},
        {"the same size in other units", "undo.status.volumes.0.restoreSize='3072Mi'",
         "vs 1Gi 3072Mi class"},
    };

    scene_check(
        NEW ONLY_PVCS MOVED
        "=x show.class=true data.spec.volumeMode=Filesystem "
        "undo.kind=WorkloadSnapshot undo.status.readyToUse=true "
        "undo.status.volumes=[{'claimName':'data','volumeSnapshotName':'vs','claim':{'spec':"
        "{'volumeMode':'Filesystem','storageClassName':'earlier',"
        "'resources':{'requests':{'storage':'3Gi'}}}}}] ",
        rows, DC_LEN(rows), describe_start);
}

static const json_t *get_first_volume(const struct scene *s)
{
    return json_array_get(dc_json_at(s->objects, "r.status.volumes"), 0);
}

static void describe_warning(struct scene *s)
{
    json_t *status = dc_json_at(s->objects, "r.status");

    assert_true(dc_wr_warn_of_reverted_move(status, scene_get(s, "r"), get_first_volume(s),
                                            scene_get(s, "data"), scene_get(s, "new")));
    scene_add(s, true, "%s", dc_json_text_or_empty(status, "warning"));
}

#define SPEC \
    "{'storageClassName':'c','accessModes':[],'resources':{'requests':{'storage':'1Gi'}}} "

#define EARLIER_SPEC \
    "PVC data gets its earlier spec back (1Gi of StorageClass c), so update your manifests"

TEST(a_restore_reports_what_it_reverts_of_a_move)
{
    static const struct scene_case rows[] = {
        {"a larger volume", "",
         "PVC data gets a volume of 3Gi, because the data is from before it shrank. Move it "
         "afterwards to shrink it again"},
        {"the same capacity", "data.status.capacity.storage='3Gi'", ""},
        {"no new PV yet", "new=null", ""},
        {"another StorageClass", "data.spec.storageClassName=later", EARLIER_SPEC},
        {"other access modes", "data.spec.accessModes=['RWX']", EARLIER_SPEC},
        {"it was never moved", "data.metadata=null", ""},
        {"an earlier warning stays", "r.status.warning=first", "first"},
        {"an explicit StorageClass", "r.spec.storageClassName=c", ""},
        {"a move itself", MOVE, ""},
    };

    scene_check(RESTORE MOVED
                "=x data.spec=" SPEC VOLUME "claim.spec=" SPEC
                "data.status.capacity.storage='1Gi' new.spec.capacity.storage='3Gi' ",
                rows, DC_LEN(rows), describe_warning);
}

static void describe_preparation(struct scene *s)
{
    const struct dc_wr_findings f = {.workload = scene_get(s, "db"),
                                     .claims = list(s, DC_KUBE_PVC),
                                     .pods = list(s, DC_KUBE_POD)};
    struct dc_ws_refusal refusal = {0};

    scene_add(
        s,
        dc_wr_prepare_move(dc_json_at(s->objects, "r.status"), scene_get(s, "r"), &f, &refusal),
        "begins");
}

TEST(a_move_does_not_begin_with_an_incomplete_status)
{
    static const struct scene_case rows[] = {
        {"a complete status", "", "begins"},
        {"the target has no name", "r.spec.target.name=null", ""},
    };

    scene_check(RESTORE MOVE OWN_POD VOLUME "claim.metadata={} ", rows, DC_LEN(rows),
                describe_preparation);
}

static void describe_source_nodes(struct scene *s)
{
    DC_AUTO(dc_wr_observation_done) struct dc_wr_observation seen = {0};

    observe_restore(s, &seen);
    dc_autojson json_t *status =
        dc_wr_build_status(&seen, &(struct dc_wr_plan){.reason = ""}, "now");

    scene_add(s, true, "%zu", json_array_size(json_object_get(status, "sourceNodes")));
}

TEST(a_move_follows_its_pod_to_another_node)
{
    static const struct scene_case rows[] = {{"no pod", "", "1"},
                                             {"a pod on another node", OWN_POD, "2"}};

    scene_check(RESTORE MOVE "r.status.sourceNodes=['a'] ", rows, DC_LEN(rows),
                describe_source_nodes);
}

static void describe_reach(struct scene *s)
{
    scene_add(s,
              dc_wr_can_reach_volume(scene_get(s, "r"), get_first_volume(s),
                                     scene_get(s, "new"), list(s, DC_KUBE_NODE)),
              "yes");
}

TEST(the_pod_must_reach_the_new_volume)
{
    static const struct scene_case rows[] = {
        {"any ready node", "", "yes"},
        {"its node is down", "b" DOWN, ""},
        {"another node was chosen", VOLUME "nodeName=a", ""},
        {"its node was chosen", VOLUME "nodeName=b", "yes"},
        {"a volume without affinity", VOLUME "nodeName=gone new.spec=null", "yes"},
    };

    scene_check(RESTORE "a.kind=Node b.kind=Node " ON("new", "b"), rows, DC_LEN(rows),
                describe_reach);
}

static void describe_owner(struct scene *s)
{
    scene_add(s, dc_wr_is_unowned_state_pvc(scene_get(s, "data"), scene_get(s, "db")), "adopt");
}

TEST(an_inactive_state_pvc_is_deleted_with_its_vm)
{
    static const struct scene_case rows[] = {
        {"an ordinary PVC", "", ""},
        {"this VM's state", "data.metadata.name=persistent-state-for-db-abcde", "adopt"},
        {"another VM's state", "data.metadata.name=persistent-state-for-web-abcde", ""},
    };

    scene_check(NEW, rows, DC_LEN(rows), describe_owner);
}

static void describe_rolling_notice(struct scene *s)
{
    const struct dc_wr_findings f = {.snapshot = json_object_get(s->objects, "snapshot")};
    dc_autojson json_t *status = json_deep_copy(json_object_get(s->objects, "status"));

    dc_wr_add_consistency_notices(status, &f);
    scene_add(s, dc_json_bool(status, "sourceRolling"), "rolling");
    scene_add(s, dc_json_bool(status, "sourceLiveFiles"), "live");
}

static const struct scene_case a_restore_reports_volumes_from_different_stops[] = {
    {"two volumes", "", "rolling"},
    {"one of them", "status.volumes=[{}]", ""},
    {"a live backup", "snapshot.status.sourceIndications.0.indication=LiveFiles", "live"},
    {"the replicas stopped together", "snapshot.status.sourceIndications.0.indication=Stopped",
     ""},
};

SCENE_TEST(a_restore_reports_volumes_from_different_stops,
           "status.volumes=[{},{}] "
           "snapshot.status.sourceIndications=[{'indication':'Rolling'}] ",
           describe_rolling_notice);
