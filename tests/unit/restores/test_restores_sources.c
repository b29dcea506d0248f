// SPDX-License-Identifier: Apache-2.0
/* test_restores_sources.c - how moves, restores from a snapshot and undos begin. */
#include <string.h>

#include "restore_scene.h"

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
#define MOVED       "data@" DC_WR_ANNOTATION_MOVED
#define TEXT_SIZE   1000

static struct dc_wr_findings findings;
static char summary[TEXT_SIZE];

/* Allocates nothing, because it also runs while allocations fail. */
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
    add_word(ret, "accepts=", dc_json_annotation(claim, DC_ANNOTATION_ACCEPT_VOLUME));
    if (dc_json_bool(s->objects, "show.replica"))
        add_word(ret, "", dc_json_int(volume, "replica") > 0 ? "later" : "first");
    if (dc_json_bool(s->objects, "show.class"))
        add_word(ret, "", dc_json_str(claim, "spec.storageClassName"));
    if (dc_json_bool(s->objects, "show.moved"))
        add_word(ret, "moved=", dc_json_annotation(claim, DC_WR_ANNOTATION_MOVED));
    assert_true(dc_json_bool(volume, "reused") == (dc_json_at(volume, "volumeName") != NULL));
}

/* Returns false if the restore does not begin. */
static bool summarise_start(const struct scene *s, char ret[TEXT_SIZE])
{
    struct dc_ws_refusal refusal = {0};
    dc_autojson json_t *status =
        dc_wr_build_initial_status(scene_get(s, "r"), &findings, "now", &refusal);
    const json_t *each;
    size_t i;

    ret[0] = '\0';
    if (!status) {
        add_word(ret, "", refusal.reason ? refusal.reason : "no memory");
        if (!strstr(refusal.message, dc_json_text_or_empty(s->objects, "says")))
            add_word(ret, "", refusal.message);
        return false;
    }
    assert_null(refusal.reason);
    json_array_foreach (json_object_get(status, "volumes"), i, each)
        summarise_volume(s, each, ret);
    json_array_foreach (json_object_get(status, "sourceNodes"), i, each)
        add_word(ret, "from=", json_string_value(each));
    json_array_foreach (json_object_get(status, "workloads"), i, each)
        add_word(ret, "stops=", dc_json_str(each, "name"));
    add_word(ret, "", dc_json_at(status, "notPreserved") ? "inexact" : NULL);
    return true;
}

static void check_start_is_whole(struct scene *s)
{
    char text[TEXT_SIZE];

    /* A lack of memory must not be blamed on a pod. */
    if (summarise_start(s, text) || strcmp(text, "SourceInUse") == 0)
        assert_string_equal(text, summary);
}

/* With `hidden`, the user may not list cluster objects. With `oom`, each allocation fails once. */
static void describe_start(struct scene *s)
{
    const bool is_hidden = dc_json_bool(s->objects, "hidden");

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
    (void)summarise_start(s, summary);
    scene_add(s, true, "%s", summary);
    if (dc_json_bool(s->objects, "oom"))
        scene_fail_each_allocation(s, check_start_is_whole);
}

static void a_move_is_checked_before_anything_stops(void **state)
{
    static const struct scene_row rows[] = {
        {"", "data a 1Gi"},
        {"data@" DC_PREFIX "content=v1 oom=true", "data a 1Gi content"},
        {"db=null r.spec.target={'kind':'Unknown'}", "ClaimNotFound"},
        {"data@" DC_ANNOTATION_ACCEPT_VOLUME "=old oom=true", "data a 1Gi accepts=old"},
        {REPLICAS "show.replica=true", "d-db-0 a 1Gi first d-db-1 b later"},
        {"unfenced=true", "CannotMove"},
        {"hidden=true r.spec.move.nodeName=typo", "data 1Gi"},
        {"r.spec.move.accessModes=['RWX'] r.spec.move.size='5Mi' show.moved=true oom=true",
         "data a 5Mi RWX moved=spec.resources.requests.storage,spec.accessModes"},
        {"data.spec.accessModes=['RWO'] show.moved=true " MOVED "=spec.storageClassName",
         "data a 1Gi RWO moved=spec.storageClassName"},
        {"data.spec.resources.requests={} r.spec.move.size='5Mi' oom=true", "data a 5Mi"},
        {"data.spec.volumeMode=Block r.spec.move.size='2Gi'", "data a 2Gi"},
        {"data.spec.selector=s data.spec.volumeAttributesClassName=gold", "data a 1Gi s gold"},
        {"data.spec.selector=s data.spec.volumeAttributesClassName=gold " OTHER_CLASS,
         "data 1Gi"},
        {TEMPLATE "volumes=[] says='StatefulSet db must have'", "ClaimNotFound"},
        {"names=256 says='does not use'", "ClaimNotFound"},
        {"names=257 says='between'", "ClaimNotFound"},
        {"db=null r.spec.claimNames=['data']", "TargetNotFound"},
        {"db=null r.spec.target={'kind':'PersistentVolumeClaim','name':'data'}", "data a 1Gi"},
        {POD "pod.spec.volumes=[]", "data a 1Gi"},
        {OWN_POD "pod.spec.nodeName=null", "data a 1Gi"},
        {OWN_POD
         "b.spec.taints=[{'key':'node.kubernetes.io/unreachable'},{'key':'node.kubernetes.io/"
         "out-of-service','effect':'NoExecute'}]",
         "data a 1Gi from=b"},
        {OWN_POD BOTH "pod.spec.volumes.1.persistentVolumeClaim.claimName=copy",
         "data b 1Gi copy b from=b"},
        {"db.spec.replicas=1", "data a 1Gi"},
        {"db.kind=VirtualMachine r.spec.target.kind=VirtualMachine", "data a 1Gi"},
        {"r.spec.move.size='5Mi'", "data a 5Mi"},
        {"data.spec.volumeMode=Block oom=true", "data a 1Gi 2Gi"},
        {"data.spec.volumeMode=Block r.spec.move.size='1Gi'", "CannotMove"},
        {"r.spec.storageClassName=typo", "CannotMove"},
        {"data.status.phase=Pending", "CannotMove"},
        {"data.metadata.ownerReferences=[{'kind':'Pod'}]", "CannotMove"},
        {"data.metadata.ownerReferences=[{'kind':'Cluster'}]", "data a 1Gi"},
        {"db=null", "TargetNotFound"},
        {"data=null", "ClaimNotFound"},
        {"data" DELETING, "ClaimNotFound"},
        {"r.spec.claimNames=['copy']", "ClaimNotFound"},
        {POD, "SourceInUse"},
        {OWN_POD "b" DOWN, "NodeNotReady"},
        {ON("old", "b") "b" DOWN, "NodeNotReady"},
        {"db.spec.replicas=1 r.spec.targetReadinessPolicy=null", "TargetRuns"},
        {"db.kind=VirtualMachine r.spec.target.kind=VirtualMachine db.spec.runStrategy=Always",
         "TargetRuns"},
    };

    (void)state;
    scene_check(NEW MOVE, rows, DC_LEN(rows), describe_start);
}

static void a_move_of_pvcs_stops_their_workloads(void **state)
{
    static const struct scene_row rows[] = {
        {OWN_POD "oom=true", "data b 1Gi from=b stops=db"},
        {OWN_POD "db.kind=Deployment pod#pod-template-hash=h oom=true "
                 "pod.metadata.ownerReferences=[{'kind':'ReplicaSet','name':'db-h'}]",
         "data b 1Gi from=b stops=db"},
        {POD "oom=true", "SourceInUse"},
        {TEMPLATE "volumes=[]", "data a 1Gi"},
        {POD
         "pod.spec.nodeName=a pod.metadata.ownerReferences=[{'kind':'Job','controller':true}]",
         "data a 1Gi from=a stops=db"},
        {"r.spec.stopWorkloads=null", "data a 1Gi"},
        {OWN_POD "db=null r.spec.stopWorkloads=null", "SourceInUse"},
    };

    (void)state;
    scene_check(NEW MOVE "r.spec.target={'kind':'PersistentVolumeClaim','name':'data'} "
                         "r.spec.stopWorkloads=true ",
                rows, DC_LEN(rows), describe_start);
}

static void a_move_goes_where_the_pod_can_run(void **state)
{
    static const struct scene_row rows[] = {
        {OWN_POD, "data b 1Gi from=b"},
        {ON("old", "b"), "data b 1Gi"},
        {OWN_POD "b.spec.unschedulable=true", "data a 1Gi from=b"},
        {OWN_POD "r.spec.move.nodeName=a", "data a 1Gi from=b"},
        {"r.spec.move.nodeName=typo", "Unschedulable"},
        {"class.volumeBindingMode=Immediate", "data 1Gi"},
        {"class.volumeBindingMode=Immediate r.spec.move.nodeName=a", "CannotMove"},
        {TEMPLATE "nodeSelector.disk=ssd", "Unschedulable"},
        {TEMPLATE "nodeSelector.disk=ssd b#disk=ssd", "data b 1Gi"},
        {OTHER_CLASS "o.provisioner=" DC_FRONT_PROVISIONER
                     " o.parameters.storageClassName=class",
         "data a 1Gi"},
        {CSI_NODE, "data b 1Gi"},
        {CSI_NODE "class.provisioner=other", "data a 1Gi"},
        {"class.allowedTopologies=[{'matchLabelExpressions':[{'key':'zone','values':['z']}]}] "
         "b#zone=z",
         "data b 1Gi"},
        {TEMPLATE "nodeName=b", "data b 1Gi"},
        {TEMPLATE "nodeName=c says='such as node b'", "Unschedulable"},
        {OWN_POD "pod.spec.volumes=[]", "data a 1Gi"},
        {OWN_POD ON("old", "a"), "data b 1Gi from=b"},
        {BOTH ON("old", "b") ON("new", "a"), "data b 1Gi copy b"},
        {LOGS OWN_POD ON("old", "a") "pod.spec.volumes.0.persistentVolumeClaim.claimName=copy",
         "data b 1Gi"},
        {LOGS ON("new", "b") "db.kind=Deployment r.spec.target.kind=Deployment", "data b 1Gi"},
        {ONLY_PVCS "a.spec.unschedulable=true", "data b 1Gi"},
        {ONLY_PVCS "a.spec.unschedulable=true r.spec.move.nodeName=a", "data a 1Gi"},
        {ONLY_PVCS "a" DOWN "r.spec.move.nodeName=a", "Unschedulable"},
        {BOTH ONLY_PVCS "r.spec.claimNames=['data','copy']", "data a 1Gi copy b"},
        {SHARED ON("new", "b") "r.spec.claimNames=['d-db-0']", "d-db-0 b 1Gi"},
        {SHARED ON("old", "b") "r.spec.claimNames=['all']", "all b"},
        {REPLICAS ON("new", "b") "r.spec.claimNames=['d-db-0']", "d-db-0 a 1Gi"},
        {REPLICAS ON("new", "a"), "d-db-0 a 1Gi d-db-1 a"},
        {REPLICAS "db.spec.volumeClaimTemplates.1.metadata.name=e copy.metadata.name=e-db-0",
         "d-db-0 a 1Gi e-db-0 a"},
        {REPLICAS APART "db.spec.template#app=db", "d-db-0 a 1Gi d-db-1 b"},
        {REPLICAS APART "db.spec.template#app=db b#place=a", "Unschedulable"},
        {LOGS ON("new",
                 "b") "db.kind=VirtualMachine r.spec.target.kind=VirtualMachine " TEMPLATE
                      "volumes=[{'dataVolume':{'name':'data'}},{'dataVolume':{'name':'copy'}}]",
         "data b 1Gi"},
        {EXPRESSION "key=app", "Unschedulable"},
        {EXPRESSION "key=other", "d-db-0 b 1Gi d-db-1 b"},
        {EXPRESSION "operator=NotIn", "d-db-0 b 1Gi d-db-1 b"},
        {EXPRESSION "values=['web']", "d-db-0 b 1Gi d-db-1 b"},
        {LOGS ON("new", "b"), "data b 1Gi"},
        {LOGS ON("new", "b") "r.spec.move.nodeName=a", "Unschedulable"},
        {REPLICAS, "d-db-0 a 1Gi d-db-1 b"},
        {REPLICAS APART "r.spec.move.nodeName=b", "d-db-0 b 1Gi d-db-1 b"},
        {REPLICAS APART "db.spec.template#app=db r.spec.move.nodeName=b", "Unschedulable"},
    };

    (void)state;
    scene_check(NEW MOVE, rows, DC_LEN(rows), describe_start);
}

static void an_undo_reuses_only_its_own_pvs(void **state)
{
    static const struct scene_row rows[] = {
        {"", "old Delete"},
        {MOVED
         "=x data.spec.volumeMode=Block undo.status.volumes.0.claim.spec.volumeMode=Block",
         "old Delete"},
        {"undo.status.volumes.0.restoreSize='3Gi' new.spec.csi.driver=nfs.csi.k8s.io " MOVED
         "=x",
         "old Delete"},
        {"undo.spec.hold=true new.spec.csi.driver=nfs.csi.k8s.io", "reader"},
        {"undo.spec.hold=true data.metadata.uid=data", "old Delete"},
        {"r.spec.target.name=other data.metadata.uid=data", "data"},
        {"old=null data.metadata.uid=data", "SnapshotNotReady"},
        {"old=null", "SnapshotNotReady"},
        {"old.spec.claimRef.uid=later", "SnapshotNotReady"},
        {"old@" DC_WR_ANNOTATION_UNDO "=other", "SnapshotNotReady"},
        {"old.metadata=null data.metadata.uid=data", "old Retain"},
        {"undo.status.volumes.0.volumeName=null", "new Retain"},
        {"undo.spec.hold=true", "reader"},
        {"r.spec.storageClassName=class", "reader"},
        {"r.spec.target.name=other", "reader"},
        {"reader.kind=PersistentVolumeClaim", "reader"},
    };

    (void)state;
    scene_check(
        NEW UNDO LINKED
        "db=null r.spec.target={'kind':'PersistentVolumeClaim'} data.metadata.uid=later "
        "data.spec.volumeName=new undo.status.volumes.0.claim.spec={} ",
        rows, DC_LEN(rows), describe_start);
}

static void a_moved_pvc_keeps_its_spec(void **state)
{
    static const struct scene_row rows[] = {
        {"oom=true", "vs 1Gi 3Gi class"},
        {"data.metadata=null", "vs 1Gi 3Gi class"},
        {"data.spec.volumeMode=Block", "vs 3Gi earlier"},
        {"r.spec.target.name=other", "vs 3Gi earlier"},
        {"r.spec.storageClassName=o oom=true", "vs 1Gi 3Gi o"},
        {"undo.status.volumes.0.restoreSize='4Gi'", "vs 1Gi 4Gi class"},
        {"undo.status.volumes.0.restoreSize='3072Mi'", "vs 1Gi 3072Mi class"},
        {"undo.status.volumes.0.claim@" DC_WR_ANNOTATION_MOVED "=y show.moved=true",
         "vs 1Gi 3Gi class moved=x"},
    };

    (void)state;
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
    scene_add(s, true, "%.29s", dc_json_text_or_empty(status, "warning"));
}

#define SPEC \
    "{'storageClassName':'c','accessModes':[],'resources':{'requests':{'storage':'1Gi'}}} "

static void a_restore_reports_what_it_reverts_of_a_move(void **state)
{
    static const struct scene_row rows[] = {
        {"", "PVC data gets a volume of 3Gi"},
        {"data.status.capacity.storage='3Gi'", ""},
        {"new=null", ""},
        {"data.spec.storageClassName=later", "PVC data gets its earlier spe"},
        {"data.spec.accessModes=['RWX']", "PVC data gets its earlier spe"},
        {"data.metadata=null", ""},
        {"r.status.warning=first", "first"},
        {"r.spec.storageClassName=c", ""},
        {MOVE, ""},
    };

    (void)state;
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

    if (dc_json_bool(s->objects, "unrecordable"))
        assert_int_equal(
            json_string_set_nocheck(dc_json_at(s->objects, "pod.spec.nodeName"), "\xff"), 0);
    scene_add(
        s,
        dc_wr_prepare_move(dc_json_at(s->objects, "r.status"), scene_get(s, "r"), &f, &refusal),
        "begins");
}

static void a_move_does_not_begin_with_an_incomplete_status(void **state)
{
    static const struct scene_row rows[] = {
        {"", "begins"},
        {"unrecordable=true", ""},
        {"r.spec.target.name=null", ""},
    };

    (void)state;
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

static void a_move_follows_its_pod_to_another_node(void **state)
{
    static const struct scene_row rows[] = {{"", "1"}, {OWN_POD, "2"}};

    (void)state;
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

static void the_pod_must_reach_the_new_volume(void **state)
{
    static const struct scene_row rows[] = {
        {"", "yes"},
        {"b" DOWN, ""},
        {VOLUME "nodeName=a", ""},
        {VOLUME "nodeName=b", "yes"},
        {VOLUME "nodeName=gone new.spec=null", "yes"},
    };

    (void)state;
    scene_check(RESTORE "a.kind=Node b.kind=Node " ON("new", "b"), rows, DC_LEN(rows),
                describe_reach);
}

static void describe_owner(struct scene *s)
{
    scene_add(s, dc_wr_is_unowned_state_pvc(scene_get(s, "data"), scene_get(s, "db")), "adopt");
}

static void an_inactive_state_pvc_is_deleted_with_its_vm(void **state)
{
    static const struct scene_row rows[] = {
        {"", ""},
        {"data.metadata.name=persistent-state-for-db-abcde", "adopt"},
        {"data.metadata.name=persistent-state-for-web-abcde", ""},
    };

    (void)state;
    scene_check(NEW, rows, DC_LEN(rows), describe_owner);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_move_is_checked_before_anything_stops),
        cmocka_unit_test(a_move_of_pvcs_stops_their_workloads),
        cmocka_unit_test(a_move_goes_where_the_pod_can_run),
        cmocka_unit_test(an_undo_reuses_only_its_own_pvs),
        cmocka_unit_test(a_moved_pvc_keeps_its_spec),
        cmocka_unit_test(a_restore_reports_what_it_reverts_of_a_move),
        cmocka_unit_test(the_pod_must_reach_the_new_volume),
        cmocka_unit_test(a_move_does_not_begin_with_an_incomplete_status),
        cmocka_unit_test(a_move_follows_its_pod_to_another_node),
        cmocka_unit_test(an_inactive_state_pvc_is_deleted_with_its_vm),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
