// SPDX-License-Identifier: Apache-2.0
/* test_restores_unchanged.c - the PVCs that a restore leaves alone, or creates without data. */
#include <string.h>

#include "restore_scene.h"

#include "lib/test.h"
#include "restores/empty_claims.h"
#include "schedules/pvc_outcome.h"

// clang-format off
#define TAKEN(name) "{'claimName':'" name "','claim':{'spec':{}}}"
/* The snapshot of a namespace has the PVCs data and logs, of which only data exists. */
#define NEW \
    RESTORE "r.status=null copy=null db=null r.spec.target={'kind':'PersistentVolumeClaim'} " \
    "data.spec.resources.requests.storage='1Gi' " \
    "snapshot.spec.source={'kind':'PersistentVolumeClaim','selector':{}} " \
    "snapshot.status.volumes=[" TAKEN("data") "," TAKEN("logs") "] "
#define STATIC(mode) "old.metadata.annotations=null old.spec.accessModes=['" mode "'] "
#define SHARED   STATIC("ReadWriteMany")
#define LABELLED "data#" DC_LABEL_EXCLUDE "='true' "
#define CHOSEN   "r.spec.claimNames=['data','logs'] "
#define NAMED(name) "snapshot.status.volumes.1.claimName=" name " "
#define SCRATCH  "spec.volumes=[{'name':'tmp'},{'name':'tmp','ephemeral':{'volumeClaimTemplate':{}}}] "
#define SET      "set.kind=StatefulSet set.spec.template." SCRATCH
#define WEB      "web.kind=Deployment web.spec.template." SCRATCH
#define JOB(prefix) "job.kind=Pod job.metadata.generateName=" prefix " job." SCRATCH
#define OF_WORKLOAD \
    "r.spec.target={'kind':'Deployment','name':'db'} db.kind=Deployment db.apiVersion=apps/v1 " \
    "db.spec.template.spec.volumes=[{'persistentVolumeClaim':{'claimName':'data'}}," \
    "{'persistentVolumeClaim':{'claimName':'logs'}}] " \
    "snapshot.spec.source={'kind':'Deployment','name':'db'} " \
    "snapshot.status.workload={'kind':'Deployment','metadata':{'name':'db'},'spec':{'template':{}}} "
#define MOVING \
    OF_WORKLOAD "r.spec.snapshotName=null r.spec.move={} logs.kind=PersistentVolumeClaim " \
    "logs.spec.resources.requests.storage='1Gi' logs.status.phase=Bound "
#define WAS_LABELLED "snapshot.status.excludedVolumes=[{'name':'tmp','reason':'" DC_PVC_LABELLED "'}] "
#define UNBOUND \
    "snapshot.status.excludedVolumes=[{'name':'new','reason':'" DC_PVC_NEVER_BOUND "'," \
    "'claim':{'metadata':{'labels':{'app':'a'}},'spec':{'storageClassName':'slow'}}}] "
#define LATE_REPLICA \
    NAMED("db-0") "snapshot.status.excludedVolumes.0.name=db-1 " \
    "p.kind=PersistentVolumeClaim p.metadata.name=db-1 p.spec.volumeName=v "
#define UNBOUND_CLAIM "snapshot.status.excludedVolumes.0.claim."
// clang-format on

static const json_t *list(struct scene *s, enum dc_kube_kind kind)
{
    return dc_view_hold(s->view, scene_list(s, kind));
}

static void describe_empty_claims(struct scene *s, json_t *status, const json_t *claims)
{
    dc_autojson json_t *restore = json_pack(
        "{sO sO*}", "metadata", dc_json_at(s->objects, "r.metadata"), "status", status);
    dc_autojson json_t *claim = dc_wr_build_missing_empty_claim(restore, claims);
    dc_autojson json_t *afterwards = json_pack("[O*]", claim);
    const json_t *each;
    size_t i;

    json_array_foreach (json_object_get(status, "withoutData"), i, each)
        scene_add(s, true, "empty=%s", dc_json_str(each, "name"));
    scene_add(s, claim, "create=%s/%s,%s,%s", dc_namespace(claim), dc_name(claim),
              dc_json_label(claim, "app"), dc_json_str(claim, "spec.storageClassName"));
    assert_null(dc_json_at(claim, "spec.volumeName"));
    assert_null(dc_wr_build_missing_empty_claim(restore, afterwards));
}

static void begin_restore(struct scene *s)
{
    const struct dc_wr_findings f = {
        .snapshot = scene_get(s, "snapshot"),
        .workload = scene_get(s, "db"),
        .claims = list(s, DC_KUBE_PVC),
        .pods = list(s, DC_KUBE_POD),
        .stateful_sets = list(s, DC_KUBE_STATEFULSET),
        .deployments = scene_get(s, "db") ? NULL : list(s, DC_KUBE_DEPLOYMENT),
        .volumes = s->objects};
    struct dc_ws_refusal refusal = {0};
    dc_autojson json_t *status =
        dc_wr_build_initial_status(scene_get(s, "r"), &f, "now", &refusal);
    const json_t *each;
    size_t i;

    scene_add(s, !status, "%s", refusal.reason ? refusal.reason : "failure");
    scene_add(s, !strstr(refusal.message, dc_json_text_or_empty(s->objects, "says")), "%s",
              refusal.message);
    json_array_foreach (json_object_get(status, "volumes"), i, each)
        scene_add(s, true, "%s", dc_json_str(each, "claimName"));
    json_array_foreach (json_object_get(status, "unchanged"), i, each)
        scene_add(s, true, "%s=%s", dc_json_str(each, "name"), dc_json_str(each, "reason"));
    json_array_foreach (json_object_get(status, "workloads"), i, each)
        scene_add(s, true, "stops=%s", dc_json_str(each, "name"));
    describe_empty_claims(s, status, f.claims);
}

#define READER                                                                                 \
    "web.kind=Deployment web.spec.replicas=1 "                                                 \
    "web.spec.template.spec.volumes=[{'persistentVolumeClaim':{'claimName':'data','readOnly':" \
    "true}}] "

static const struct scene_case shared_and_excluded_pvcs_stay_unless_specified[] = {
    {"ordinary PVCs", "", "data logs"},
    {"a static ReadWriteMany PV", SHARED, "logs data=SharedVolume"},
    {"a static ReadOnlyMany PV", STATIC("ReadOnlyMany"), "logs data=SharedVolume"},
    {"a static disk", STATIC("ReadWriteOnce"), "data logs"},
    {"a provisioned share", "old.spec.accessModes=['ReadWriteMany']", "data logs"},
    {"the label", LABELLED, "logs data=ExcludedByLabel"},
    {"a deleted PVC had it", WAS_LABELLED, "data logs tmp=ExcludedByLabel"},
    {"the PVC has lost it since", WAS_LABELLED "tmp.kind=PersistentVolumeClaim", "data logs"},
    {"a copy does without it", OF_WORKLOAD WAS_LABELLED "db=null r.spec.target.name=x",
     "x-data x-logs x-tmp=ExcludedByLabel"},
    {"the user specifies them", SHARED LABELLED CHOSEN, "data logs"},
    {"the command has listed them", SHARED CHOSEN "r.spec.skipExcluded=true",
     "logs data=SharedVolume"},
    {"it is the target", SHARED "r.spec.target.name=data", "data"},
    {"its pod is no obstacle", SHARED POD, "logs data=SharedVolume"},
    {"a reader stops for a restore", READER "r.spec.stopWorkloads=true", "data logs stops=web"},
    {"only if the user allows that", READER, "data logs"},
    {"and not for a PVC that stays", SHARED READER "r.spec.stopWorkloads=true",
     "logs data=SharedVolume"},
    {"nothing else is left",
     SHARED "snapshot.status.volumes=[" TAKEN("data") "] says='to restore. PVC data'",
     "NoVolumes"},
    {"a snapshot without volumes is not refused for that", "snapshot.status.volumes=null", ""},
    {"the snapshot lacks it",
     SHARED "snapshot.status.volumes=[" TAKEN(
         "logs") "] "
                 "snapshot.status.excludedVolumes=[{'name':'data'}]",
     "logs data=SharedVolume"},
    {"a workload uses it", OF_WORKLOAD SHARED, "logs data=SharedVolume"},
    {"only since the snapshot",
     OF_WORKLOAD LABELLED "snapshot.status.volumes=[" TAKEN("logs") "]",
     "logs data=ExcludedByLabel"},
    {"a copy gets its own", OF_WORKLOAD SHARED "db=null r.spec.target.name=x", "x-data x-logs"},
    {"a move", MOVING SHARED, "logs data=SharedVolume"},
    {"a move takes an excluded PVC along", MOVING LABELLED, "data logs"},
    {"a move of a specified PVC", MOVING SHARED "r.spec.claimNames=['data']", "data"},
    {"nothing is left to move",
     MOVING SHARED "logs.spec.volumeName=old says='to move. PVC data'", "NoVolumes"},
    {"an undo brings back what was replaced",
     LABELLED "snapshot.spec.undo={} snapshot.status.volumes=[" TAKEN("data") "]", "data"},
};

SCENE_TEST(shared_and_excluded_pvcs_stay_unless_specified, NEW, begin_restore);

#define GONE(name, more)  more NAMED(name), "data " name "=EphemeralVolume"
#define STAYS(name, more) more NAMED(name), "data " name

static const struct scene_case ephemeral_volumes_are_not_restored[] = {
    {"the PVC exists",
     GONE("p-v", "p-v.kind=PersistentVolumeClaim p-v.metadata.ownerReferences=[{'kind':'Pod',"
                 "'name':'p','controller':true}] ")},
    {"a StatefulSet is scaled down", GONE("set-10-tmp", SET)},
    {"it has no such volume", STAYS("set-0-data", SET)},
    {"its volume is not ephemeral",
     STAYS("set-0-tmp", SET "set.spec.template.spec.volumes.1.ephemeral=null ")},
    {"its volume has a similar name", STAYS("set-0-tmq", SET)},
    {"an ordinary PVC has that name",
     STAYS("set-0-tmp", SET "p.kind=PersistentVolumeClaim p.metadata.name=set-0-tmp "
                            "p.spec.resources.requests.storage='1Gi' ")},
    {"a pod has a similar name", STAYS("jobs-tmp", JOB("null"))},
    {"one without a prefix has no siblings", STAYS("c-x7k2p-tmp", JOB("ci"))},
    {"the prefix is a single word", GONE("ci-x7k2p-tmp", JOB("ci-"))},
    {"it has no such pod", STAYS("set-a-tmp", SET)},
    {"another StatefulSet has a longer name", STAYS("sets-0-tmp", SET)},
    {"or one of the same length", STAYS("sea-0-tmp", SET)},
    {"the name has no ordinal", STAYS("set-tmp", SET)},
    {"an earlier pod of a Deployment", GONE("web-5d4f8b7c9-x7k2p-tmp", WEB)},
    {"no generated name has a vowel", STAYS("web-5d4f8b7c9-extra-tmp", WEB)},
    {"nor more characters", STAYS("web-5d4f8b7c9-x7k2pa-tmp", WEB)},
    {"the hash is too short", STAYS("web-5d4f8-x7k2p-tmp", WEB)},
    {"it is long enough", GONE("web-5d4f8b-x7k2p-tmp", WEB)},
    {"no dash follows it", STAYS("web-5d4f8bax7k2p-tmp", WEB)},
    {"another Deployment", STAYS("webax7k2p-tmp", WEB)},
    {"one with a similar name", STAYS("wec-x7k2p-tmp", WEB)},
    {"a pod waits for the PVC", GONE("job-tmp", JOB("null"))},
    {"so does a generated one", GONE("job-tmp", JOB("ci-"))},
    {"an earlier pod of the same Job", GONE("my-ci-x7k2p-tmp", JOB("my-ci-"))},
    {"an earlier Job of a CronJob", GONE("ci-29000001-x7k2p-tmp", JOB("ci-29000061-"))},
    {"the shortest revision", GONE("ci-x7k2p-tmp", JOB("ci-290061-"))},
    {"it does not end the prefix", STAYS("ci-x7k2p-tmp", JOB("ci-290061--"))},
    {"an unrelated pod", STAYS("my-x7k2p-tmp", JOB("my-ci-"))},
    {"the snapshot is of the pod",
     GONE("p-tmp",
          "snapshot.status.workload.metadata.name=p snapshot.status.workload." SCRATCH)},
    {"the target has the volume", OF_WORKLOAD "db.spec.template." SCRATCH NAMED("db-x7k2p-tmp"),
     "data db-x7k2p-tmp=EphemeralVolume"},
    {"the user specifies a job's PVC",
     JOB("ci-") NAMED("ci-x7k2p-tmp") "r.spec.claimNames=['ci-x7k2p-tmp']", "ci-x7k2p-tmp"},
    {"a StatefulSet's would block its pod",
     SET NAMED("set-0-tmp") "r.spec.claimNames=['set-0-tmp'] says='of set,'", "Refused"},
    {"also as the target",
     OF_WORKLOAD "db.spec.template." SCRATCH NAMED("db-0-tmp") "r.spec.claimNames=['db-0-tmp']",
     "Refused"},
};

SCENE_TEST(ephemeral_volumes_are_not_restored, NEW, begin_restore);

static const struct scene_case a_pvc_without_data_is_created_but_replaces_nothing[] = {
    {"it is missing", "", "data logs empty=new create=n/new,a,slow"},
    {"it is still unbound", "p.kind=PersistentVolumeClaim p.metadata.name=new",
     "data logs empty=new"},
    {"it has data by now",
     "p.kind=PersistentVolumeClaim p.metadata.name=new p.spec.volumeName=v", "data logs"},
    {"so does a replica's", LATE_REPLICA "says=db-1", "MixedAges"},
    {"the user allows that", LATE_REPLICA "r.spec.allowMixed=true", "data db-0"},
    {"that replica is excluded", LATE_REPLICA "p#" DC_LABEL_EXCLUDE "='true'",
     "data db-0 db-1=ExcludedByLabel"},
    {"that replica is still unbound", LATE_REPLICA "p.spec=null", "data db-0 empty=db-1"},
    {"it was never created", "snapshot.status.excludedVolumes.0.claim=null",
     "data logs empty=new"},
    {"its data is missing", "snapshot.status.excludedVolumes.0.reason=ClaimNotReady",
     "data logs"},
    {"other PVCs are specified", CHOSEN, "data logs"},
    {"another StorageClass is", "r.spec.storageClassName=fast",
     "data logs empty=new create=n/new,a,fast"},
    {"a copy needs it too", OF_WORKLOAD "db=null r.spec.target.name=x",
     "x-data x-logs empty=x-new create=n/x-new,a,slow"},
    {"it cannot choose a PV", UNBOUND_CLAIM "spec.volumeName=old",
     "data logs empty=new create=n/new,a,slow"},
    {"nor another namespace's data", UNBOUND_CLAIM "spec.dataSourceRef.namespace=other",
     "data logs empty=new"},
    {"nor ask CDI for that",
     UNBOUND_CLAIM "metadata.annotations={'k8s.io/CloneRequest':'other/data'}",
     "data logs empty=new"},
};

SCENE_TEST(a_pvc_without_data_is_created_but_replaces_nothing, NEW UNBOUND, begin_restore);
