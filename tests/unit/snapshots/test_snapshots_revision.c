// SPDX-License-Identifier: Apache-2.0
/* test_snapshots_revision.c - a snapshot records the template that the pods run. */
#include "lib/scene_server.h"
#include "lib/test.h"

#include "snapshots/controller.h"

static void read_source(struct dc_view *v, const json_t *snapshot, void *state,
                        struct dc_outcome *out)
{
    if (!dc_ws_continue_reading(v, snapshot, state, &(struct dc_ws_refusal){0}, out))
        dc_ws_read_source(v, snapshot, state, out);
}

static void free_responses(void *context, void *state)
{
    (void)context;
    dc_ws_source_reads_done(state);
}

/* The name of its ServiceAccount identifies a template. */
static void describe_status(struct scene *s, const json_t *status)
{
    const json_t *template = dc_json_at(status, "workload.spec.template"), *each;
    const json_t *references = json_object_get(status, "references");
    size_t i;

    scene_add(s, template, "%s", dc_json_str(template, "spec.serviceAccountName"));
    assert_true(!template || json_equal(dc_json_at(json_array_get(references, 0), "name"),
                                        dc_json_at(template, "spec.serviceAccountName")));
    assert_null(json_object_get(template, "$patch"));
    assert_null(dc_json_label(template, "pod-template-hash"));
    json_array_foreach (json_object_get(status, "volumes"), i, each)
        scene_add(s, true, "%s", dc_json_str(each, "claimName"));
    json_array_foreach (json_object_get(status, "sourceIndications"), i, each)
        scene_add(s, dc_json_text_is(each, "indication", "MixedRevisions"), "mixed");
}

static void begin_snapshot(struct scene *s)
{
    static const struct dc_reconciler reader = {.state_size = sizeof(struct dc_ws_source_reads),
                                                .reconcile = read_source,
                                                .clear = free_responses};

    scene_reconcile(s, &reader, "s");
    describe_status(s, s->out.status);
}

// clang-format off
#define USES(claim) "'volumes':[{'persistentVolumeClaim':{'claimName':'" claim "'}}]"
#define TEMPLATE(version, claim) "spec.template.spec={'serviceAccountName':'" version "'," USES(claim) "} "
#define PVC(name) \
    name ".kind=PersistentVolumeClaim " name ".spec.volumeName=pv-" name " " name ".status.phase=Bound " \
    "pv-" name ".kind=PersistentVolume pv-" name ".spec={'csi':{'driver':'d'},'claimRef':{'name':'" name "'}} "
#define SOURCE(kind) \
    "s.kind=WorkloadSnapshot s.spec.source={'kind':'" kind "','name':'db'} " \
    "s.spec.acceptedLosses=['UntestedStorage','VolumesCapturedSeparately'] class.kind=VolumeSnapshotClass class.driver=d " \
    "db.kind=" kind " db.apiVersion=apps/v1 db." TEMPLATE("v3", "data") PVC("data")
#define OWNED(key) key ".metadata.ownerReferences=[{'uid':'db'}] "
#define POD(key) key ".kind=Pod " key ".spec={" USES("data") "} "

#define REVISION(key, number) \
    key ".kind=ControllerRevision " key ".revision=" number " " OWNED(key) \
    key ".data." TEMPLATE(key, "data") key ".data.spec.template.$patch=replace "
#define SET_POD(key, revision) POD(key) OWNED(key) key "#controller-revision-hash=" revision " "
#define SET SOURCE("StatefulSet") REVISION("v1", "1") REVISION("v2", "2") SET_POD("a", "v2")

static const struct scene_case a_statefulset_is_recorded_as_it_runs[] = {
    {"no pod has been updated", "", "v2 data"},
    {"the pods differ", SET_POD("b", "v1"), "v1 data mixed"},
    {"the older pod is listed first", SET_POD("a", "v1") SET_POD("b", "v2"), "v1 data mixed"},
    {"the revisions have the same age and number",
     SET_POD("b", "v1") "v1.revision=2", "v2 data mixed"},
    {"they agree", SET_POD("b", "v2"), "v2 data"},
    {"a rollback has renumbered the older one",
     SET_POD("b", "v1") "v1.revision=4 v1.metadata.creationTimestamp=2026-01-01T00:00:00Z "
     "v2.metadata.creationTimestamp=2026-01-02T00:00:00Z", "v1 data mixed"},
    {"the old pod is terminating", SET_POD("b", "v1") "b" DELETING, "v2 data"},
    {"it belongs to another workload", SET_POD("b", "v1") "b.metadata.ownerReferences=[]", "v2 data"},
    {"its revision does", "v2.metadata.ownerReferences=[]", "v3 data"},
    {"its revision is gone", "v2=null", "v3 data"},
    {"both revisions are gone", SET_POD("b", "v1") "v1=null v2=null", "v3 data"},
    {"its revision has no template", "v2.data=null", "v3 data"},
    {"an empty name is not requested",
     SET_POD("a", "''") "read.controllerrevisions=timeout", "v3 data"},
    {"its revision times out", "read.controllerrevisions=timeout", "retries"},
    {"there are no pods", "a=null", "v3 data"},
    {"there are none, and the status is stale", "a=null db.metadata.generation=2", "v3 data"},
    {"the pods are up to date", "db.status.updateRevision=v2", "v3 data"},
    {"that status is stale", "db.status.updateRevision=v2 db.metadata.generation=2", "v2 data"},
    {"the pods still use another PVC",
     PVC("old") PVC("other") "v2.data." TEMPLATE("v2", "old") "a.spec={" USES("old") "}", "v2 data old"},
    {"another pod uses one", PVC("old") POD("b") "b.spec={" USES("old") "} pv-old.spec.claimRef.name=data "
     "pv-old.spec.csi=null", "v2 data"},
};

SCENE_TEST(a_statefulset_is_recorded_as_it_runs, SET, begin_snapshot);

#define REPLICA_SET(hash, number) \
    "db-" hash ".kind=ReplicaSet db-" hash "@deployment.kubernetes.io/revision=\"" number "\" " \
    OWNED("db-" hash) "db-" hash "." TEMPLATE(hash, "data") \
    "db-" hash ".spec.template#pod-template-hash=" hash " "
#define DEPLOYED_POD(key, hash) \
    POD(key) key "#pod-template-hash=" hash " " \
    key ".metadata.ownerReferences=[{'kind':'ReplicaSet','name':'db-" hash "'}] "
#define DEPLOYMENT \
    SOURCE("Deployment") REPLICA_SET("v1", "9") REPLICA_SET("v2", "10") DEPLOYED_POD("a", "v2")
// clang-format on

static const struct scene_case a_deployment_is_recorded_as_it_runs[] = {
    {"it was edited while paused", "", "v2 data"},
    {"it has a canary", DEPLOYED_POD("b", "v1"), "v1 data mixed"},
    {"the numbers have one digit",
     REPLICA_SET("v1", "8") REPLICA_SET("v2", "9") DEPLOYED_POD("b", "v1"), "v1 data mixed"},
    {"the ReplicaSets are denied", "read.replicasets=denied", "retries"},
};

SCENE_TEST(a_deployment_is_recorded_as_it_runs, DEPLOYMENT, begin_snapshot);

static void record_again(struct scene *s)
{
    dc_autojson json_t *status = json_deep_copy(dc_json_at(s->objects, "s.status"));
    dc_autojson json_t *pods = scene_list(s, DC_KUBE_POD);
    dc_autojson json_t *revisions = scene_list(s, DC_KUBE_REVISION);

    dc_ws_record_running_template(status, scene_get(s, "db"), pods, revisions);
    describe_status(s, status);
}

#define RECORDED                                                        \
    "s.status={'sourceIndications':[{'indication':'MixedRevisions'}]} " \
    "s.status.references=[{'name':'v1'}] s.status.workload." TEMPLATE("v1", "data")

static const struct scene_case a_stop_records_the_end_of_a_rollout[] = {
    {"it has finished", "", "v2"},
    {"a partition holds it", SET_POD("b", "v1"), "v1 mixed"},
    {"no pod runs", "a=null db.status.updateRevision=v2", "v3"},
    {"the pod's revision has no template", "v2.data=null", "v3"},
    {"the source is PVCs", "s.status={}", ""},
};

SCENE_TEST(a_stop_records_the_end_of_a_rollout, SET RECORDED, record_again);
