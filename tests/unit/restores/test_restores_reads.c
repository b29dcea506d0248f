// SPDX-License-Identifier: Apache-2.0
/*
 * test_restores_reads.c - what a restore does with the API server's responses. Only a 404 shows
 * that an object is absent, and only a success that a step is possible.
 */
#include "restore_scene.h"

#include <string.h>

#include "lib/scene_server.h"
#include "lib/test.h"
#include "runtime/process/runtime.h"
#include "runtime/stop_names.h"
#include "runtime/storage/kept_inventory.h"
#include "runtime/storage/snapshot_trust.h"
#include "workloads/fence.h"
#include "workloads/run_state.h"

#define SAME_TEMPLATE "db.spec.template={} "
#define RUNNING       "r.status.stopped=false db.spec.replicas=2 "
#define REPLACED      REPLACING REBOUND "new.spec." POLICY "Delete "
#define OWN_POD       POD "pod.metadata.ownerReferences=[{'uid':'db'}] "
#define FENCED        "r.status.fenced=true "
#define OLD_RELEASE   "r.status.stopped=null r.status.targetUID=null "
#define PREPARED                                                                       \
    "p.kind=Population p.metadata={'name':'copy','ownerReferences':[{'uid':'copy'}]} " \
    "p.status.conditions=[{'type':'Prepared','reason':'WaitingForSource'}] "

/* --- The reconciler --- */

static const char *get_reason(const json_t *status)
{
    return dc_json_text_or_empty(
        dc_json_find(json_object_get(status, "conditions"), "type", "Complete"), "reason");
}

/* Reconciles until the restore writes to another object, passes a milestone, or waits. */
static void reconcile_restore(struct scene *s)
{
    static const char *const milestones[] = {"phase", "stopped", "fenced", "replacing", NULL};
    const struct dc_controller *controller = &dc_restores_controller;
    struct dc_family *finished = scene_get_counter();

    /* The controller's context consists of this counter. */
    assert_int_equal(controller->context_size, sizeof(void *));
    s->view->context = &finished;
    scene_reconcile_until(s, controller->reconcilers[0], "r", milestones);
    s->view->context = NULL;
    scene_add_status_changes(s, "r", milestones);
    scene_add_writes(s);
    assert_true(s->out.failure.kind == DC_OK || s->out.n_requests == 0);
    if (s->result.len == 0 || dc_json_text_is(s->out.status, "phase", "Failed"))
        scene_add(
            s, true, "%s",
            get_reason(s->out.status ? s->out.status : dc_json_at(s->objects, "r.status")));
}

#define RIVAL(key)                   \
    key ".kind=WorkloadRestore " key \
        ".status={'phase':'InProgress','volumes':[{'claimName':'data'}]} "
#define CREATE_DENIED "write.persistentvolumeclaims=denied failingVerb=create "
#define DENIED        "error=DENIED"

static const struct scene_case nothing_is_replaced_on_unknown_facts[] = {
    {"all reads succeed", "", "replacing=true"},
    {"a pod uses the PVC", POD, "InUse"},
    {"the pods time out", "read.pods=timeout", "retries"},
    {"the pods are denied", "read.pods=denied", DENIED},
    {"the list of pods is incomplete", "paged=pods", "error=EXHAUSTED"},
    {"the PVCs are denied", "read.persistentvolumeclaims=denied", DENIED},
    {"the other restores time out", "read.workloadrestores=timeout", "retries"},
    {"the other restores are denied", "read.workloadrestores=denied", DENIED},
    {"the workload times out", "read.statefulsets=timeout", "retries"},
    {"the workload is denied", "read.statefulsets=denied", DENIED},
    {"the snapshot is denied", "read.workloadsnapshots=denied", DENIED},
    {"the PVs time out", "read.persistentvolumes=timeout", "retries"},
    {"the PVs are denied", "read.persistentvolumes=denied", DENIED},
    {"the PVs are read at the second attempt", "read.persistentvolumes=timeout once=true",
     "replacing=true"},
    {"the new PV was deleted", "new=null", "phase=Failed CopyFailed"},
    {"the snapshot lacks a PVC of the workload",
     "r.status.workload.spec.template.spec.volumes=[{'persistentVolumeClaim':{'claimName':'"
     "logs'}},{'persistentVolumeClaim':{'claimName':'data'}}]",
     "phase=Failed MixedAges"},
    {"the copy has lost metadata", "r.status.notPreserved=owners",
     "phase=Failed LossNotAccepted"},
    {"DataVolumes are not installed", "read.datavolumes=missing", "replacing=true"},
    {"the Namespace may not be read", "read.namespaces=denied", "replacing=true"},
    {"the Namespace is rejected otherwise", "read.namespaces=invalid", "error=UNAVAILABLE"},
    {"the Namespace is being deleted", "n.kind=Namespace n" DELETING,
     "phase=Failed NamespaceDeleted"},
    {"an earlier restore has the same PVC", RIVAL("a"), "phase=Failed RestoreInProgress"},
    {"a later one has", RIVAL("z"), "Copying"},
    {"the only PV is denied", "data=null read.persistentvolumes=denied", DENIED},
    {"a new restore's snapshot is denied", "r.status=null read.workloadsnapshots=denied",
     DENIED},
    {"a new restore's snapshot is missing", "r.status=null snapshot=null",
     "phase=Failed SnapshotNotFound"},
    {"a snapshot is copying the PVC",
     "t.kind=WorkloadSnapshot t.spec.source={} "
     "t.status={'stopped':true,'volumes':[{'claimName':'data'}]}",
     "Copying"},
    {"the list is older than the cache",
     RUNNING "meanwhile='r.metadata.resourceVersion=02 copy.metadata=null'",
     "phase=Failed CopyFailed"},
    {"the cache is older than the list",
     RUNNING "r.metadata.resourceVersion='30' meanwhile=r.metadata.resourceVersion=02", ""},
};

SCENE_TEST(nothing_is_replaced_on_unknown_facts, RESTORE, reconcile_restore);

static const struct scene_case a_workload_stops_only_after_a_successful_dry_run[] = {
    {"it succeeds", "", "fenced=true"},
    {"the old PVC still has the name", "write.persistentvolumeclaims=exists", "fenced=true"},
    {"it times out", "write.statefulsets=timeout", "retries"},
    {"it has a conflict", "write.statefulsets=conflict", "Copying"},
    {"the workload has just been deleted", "write.statefulsets=missing", "Copying"},
    {"it is denied", "write.statefulsets=denied", DENIED},
    {"its kind is not installed", "write.statefulsets=missing errorBody.details={}",
     "error=UNAVAILABLE"},
    {"a quota counts the old PVC too", CREATE_DENIED "errorBody.message='exceeded quota'",
     "fenced=true"},
    {"a LimitRange rejects the new PVC", CREATE_DENIED, DENIED},
    {"a quota rejects another request",
     "write.statefulsets=denied errorBody.message='exceeded quota'", DENIED},
    {"a policy rejects the new PVC", CREATE_DENIED "errorBody.details.causes=[]", DENIED},
    {"a role for it is missing",
     CREATE_DENIED "errorBody.message='decant-controller needs the role'", DENIED},
    {"it is invalid", "write.statefulsets=invalid", "error=UNAVAILABLE"},
    {"an unrelated pod uses the PVC", POD, "InUse"},
};

SCENE_TEST(a_workload_stops_only_after_a_successful_dry_run, RESTORE RUNNING,
           reconcile_restore);

#define BY_DECANT \
    "db.metadata.managedFields=[{'manager':'decant-controller','fieldsV1':{'f:spec':{}}}] "

static const struct scene_case success_needs_a_running_workload[] = {
    {"it is stopped", "", "patch:db replicas=1"},
    {"it runs again", "db.spec.replicas=1", "phase=Succeeded stopped=false"},
    {"Decant still manages its replicas", "db.spec.replicas=1 " BY_DECANT, "patch:db"},
    {"it times out", "read.statefulsets=timeout", "retries"},
    {"it is denied after a move", MOVE "r.status.fenced=false read.statefulsets=denied",
     DENIED},
    {"a policy keeps it so", "db.spec.replicas=1 write.statefulsets=denied " BY_DECANT,
     "phase=Succeeded stopped=false"},
    {"its definition cannot be written",
     "db.spec.replicas=1 db.spec.template.changed=true write.statefulsets=timeout", "retries"},
    {"somebody else has just created it",
     "db.spec.replicas=1 db.spec.template.changed=true write.statefulsets=exists", "retries"},
    {"a failed restore cannot read it", "r.status.phase=Failed read.statefulsets=denied",
     DENIED},
};

SCENE_TEST(success_needs_a_running_workload, RESTORE REPLACED SAME_TEMPLATE, reconcile_restore);

/* Returns true if the restore has failed. The fence is confirmed as soon as it is probed. */
static bool run_round(struct scene *s, void *state)
{
    json_t *restore = scene_get(s, "r");

    dc_outcome_done(&s->out);
    dc_restores_controller.reconcilers[0]->reconcile(s->view, restore, state, &s->out);
    s->view->awaited = s->out.awaited;
    s->view->awaited_since_ms = s->out.awaited_since_ms;
    if (s->out.status) {
        assert_int_equal(json_object_set(restore, "status", s->out.status), 0);
        scene_change(s, "");
    }
    scene_answer_requests(s);
    if (s->view->step == DC_FENCE_STEP)
        assert_true(
            dc_json_put(s->view->answers->body, "message", json_string("the fence is up")));
    return dc_json_text_is(restore, "status.phase", "Failed");
}

/* Reconciles every four seconds for 35 minutes, while no write changes anything. */
static void let_time_pass(struct scene *s)
{
    const struct dc_reconciler *r = dc_restores_controller.reconcilers[0];
    dc_autofree void *state = calloc(1, r->state_size);
    struct dc_family *finished = scene_get_counter();

    s->view->context = &finished;
    s->view->key = "r";
    s->view->now_ms = 0;
    while (s->view->now_ms < 35 * 60000 && !run_round(s, state))
        s->view->now_ms += 4000;
    r->clear(s->view->context, state);
    s->view->context = NULL;

    const json_t *status = dc_json_at(s->objects, "r.status");
    const json_t *condition =
        dc_json_find(json_object_get(status, "conditions"), "type", "Complete");

    scene_add(s, true, "%s minute=%d", get_reason(status), (int)(s->view->now_ms / 60000));
    scene_add(s, strstr(dc_json_text_or_empty(condition, "message"), "latest error"),
              "says-why");
}

#define UNDER_FENCE                                                                          \
    "r.status.fenced=true r#" DC_LABEL_STOPPING "=yes n.kind=Namespace n#" DC_LABEL_STOPPING \
    "=r "
#define EVICTING                                                                              \
    MOVE OWN_POD VOLUME "volumeName=null copy.status=null copy@" DC_PREFIX "copy-paused=yes " \
                        "db.spec.replicas=1 r.status.replicas=0 db@" DC_ANNOTATION_STOPPED_BY \
                        "=r "
#define UNFENCED "r.status.fenced=false r.status.stopped=false r.metadata.labels=null "
#define REFUSED  "write.pods=conflict errorBody.code=429 "

static const struct scene_case every_wait_under_the_fence_has_a_deadline[] = {
    {"a webhook refuses the eviction", EVICTING REFUSED, "Refused minute=5 says-why"},
    {"the pod has a grace period",
     EVICTING REFUSED "pod.spec.terminationGracePeriodSeconds=120",
     "Refused minute=7 says-why"},
    {"the eviction times out", EVICTING "write.pods=timeout", "Refused minute=5 says-why"},
    {"the pod does not terminate", EVICTING "pod" DELETING "copy.metadata.annotations=null",
     "SourceInUse minute=5"},
    {"the copy cannot be resumed", EVICTING "pod=null write.persistentvolumeclaims=timeout",
     "Refused minute=5 says-why"},
    {"a move waits for a Job",
     EVICTING UNFENCED PREPARED "pod.metadata.ownerReferences=[{'kind':'Job'}]",
     "SourceInUse minute=30"},
    {"the fence is up before the stop",
     EVICTING "r.status.stopped=false db=null pod=null write.persistentvolumeclaims=timeout",
     "Refused minute=5 says-why"},
    {"the copy takes long", EVICTING "pod=null copy.metadata.annotations=null",
     "Copying minute=35"},
    {"the undo snapshot times out",
     "r.spec.undo.policy=Required write.workloadsnapshots=timeout",
     "Refused minute=5 says-why"},
    {"the new PV cannot be retained",
     MOVE "new.spec." POLICY "Delete write.persistentvolumes=timeout",
     "Refused minute=5 says-why"},
    {"the eviction keeps losing a race", EVICTING "write.pods=conflict",
     "SourceInUse minute=5"},
    {"an earlier release has stopped the workload without a fence", POD "r.status.fenced=false",
     "SourceInUse minute=5"},
    {"a move retries while nothing is stopped",
     EVICTING UNFENCED "copy=null write.persistentvolumeclaims=timeout",
     "Copying minute=35 says-why"},
    {"the dry run times out", "write.persistentvolumeclaims=timeout",
     "Refused minute=5 says-why"},
    {"a restore that has stopped nothing waits for a person",
     RUNNING POD "r.status.fenced=false", "InUse minute=35"},
};

SCENE_TEST(every_wait_under_the_fence_has_a_deadline, RESTORE UNDER_FENCE, let_time_pass);

/* --- Which objects are read --- */

static void answer_reads(struct scene *s, bool shows_kinds)
{
    assert_false(s->out.incomplete);
    scene_answer_requests(s);
    for (size_t i = 0; i < s->view->n_answers; i++) {
        const struct dc_kube_request *r = &s->out.requests[i];

        assert_int_equal(r->ref.ns != NULL, dc_kube_resource(r->ref.kind)->namespaced);
        assert_true(r->ref.kind != DC_KUBE_SECRET || r->metadata_only);
        assert_true(r->ref.kind != DC_KUBE_PVC || r->verb == DC_KUBE_LIST || r->metadata_only);
        scene_add(s, shows_kinds, "%s",
                  r->ref.name ? r->ref.name : dc_kube_resource(r->ref.kind)->plural);
    }
    dc_outcome_done(&s->out);
}

static void check_lists_are_released(struct dc_wr_related *related)
{
    dc_autojson json_t *services = json_incref(related->services);
    dc_autojson json_t *policies = json_incref(related->network_policies);
    const size_t n_services = services ? services->refcount : 0;
    const size_t n_policies = policies ? policies->refcount : 0;

    dc_autojson json_t *stop_objects = json_incref(related->stop_objects);

    dc_wr_related_done(related);
    assert_true(!stop_objects || stop_objects->refcount == 1);
    assert_true(!services || services->refcount == n_services - 1);
    assert_true(!policies || policies->refcount == n_policies - 1);
}

/* Shows the reads of one round, which the scene's key `round` selects. */
static void list_reads(struct scene *s)
{
    const json_t *restore = scene_get(s, "r"), *reference;
    DC_AUTO(dc_wr_related_done) struct dc_wr_related related = {0};
    struct dc_err err = {0};
    size_t i;
    int rc;

    dc_wr_read_namespace(&s->out, restore);
    answer_reads(s, dc_json_int(s->objects, "round") == 1);
    rc = dc_wr_store_namespace_responses(&related, restore, s->view, &err);
    if (rc == 0) {
        dc_wr_read_referenced_objects(&s->out, restore, &related);
        answer_reads(s, dc_json_int(s->objects, "round") == 2);
        rc = dc_wr_store_referenced_responses(&related, scene_get(s, "r"), s->view, &err);
    }
    assert_int_equal(rc, err.kind == DC_OK ? 0 : -1);

    scene_add(s, rc != 0, "error=%s", dc_err_name(err.kind));
    scene_add(s, json_object_get(related.volumes, "old"), "found=old");
    scene_add(s, json_array_size(related.workloads) > 0, "found=db");
    scene_add(s, json_object_get(related.revisions, "a"), "found=revision");
    scene_add(s, json_object_get(related.undo_snapshots, "undo"), "found=undo");
    assert_true(!dc_json_bool(s->objects, "needsMetadata") ||
                json_object_get(related.claim_metadata, "data"));
    scene_add(s, related.has_fence_policy, "found=fence");
    scene_add(s, related.services, "found=services");
    scene_add(s, related.network_policies, "found=policies");
    json_array_foreach (related.missing_references, i, reference)
        scene_add(s, true, "missing=%s", dc_json_str(reference, "name"));
    check_lists_are_released(&related);
}

#define ALWAYS      "workloadrestores persistentvolumeclaims pods populations "
#define NEW_RESTORE "r.status=null "
#define REFERENCES                                                                             \
    NEW_RESTORE "snapshot.status.references=[{'kind':'Secret','name':'key'},{'kind':'Other','" \
                "name':'x'},{'kind':'ServiceAccount','name':'account'}] "
#define OF_PVCS     "r.spec.target={'kind':'PersistentVolumeClaim'} r.spec.stopWorkloads=true "
#define NOT_COPIED  VOLUME "volumeName=null copy=null "
#define OF_REVISION OWN_POD "pod#controller-revision-hash=a a.kind=ControllerRevision "
/* The backup does not contain a PVC with the name `data`. */
#define RENAMED_SINCE_BACKUP                                               \
    NEW_RESTORE "r.spec.snapshotName=null r.spec.backup={} i.kind=Import " \
                "i.metadata.name=restore-r i.status.backup.volumes=[{'claimName':'earlier'}] "

static const struct scene_case every_object_that_matters_is_read[] = {
    {"a restore from a snapshot", "round=1",
     ALWAYS "clones datavolumes n snapshot db found=old"},
    {"a restore of a PVC from a backup",
     "round=1 r.spec={'backup':{},'target':{'kind':'PersistentVolumeClaim','name':'data'}}",
     ALWAYS "imports volumeexports datavolumes n found=old"},
    {"a new restore of PVCs looks for their workloads", "round=1 " NEW_RESTORE OF_PVCS,
     ALWAYS "clones datavolumes statefulsets deployments n snapshot"},
    {"one with a target does not", "round=1 " NEW_RESTORE,
     ALWAYS "clones datavolumes n snapshot db"},
    {"it needs their ephemeral volumes even if it stops nothing",
     "round=1 " NEW_RESTORE OF_PVCS "r.spec.stopWorkloads=null",
     ALWAYS "clones datavolumes statefulsets deployments n snapshot"},
    {"a move needs them only to stop them", "round=1 " NEW_RESTORE OF_PVCS "r.spec.move={}",
     ALWAYS "clones datavolumes statefulsets deployments n snapshot"},
    {"one that stops nothing does not",
     "round=1 " NEW_RESTORE OF_PVCS "r.spec.move={} r.spec.stopWorkloads=null",
     ALWAYS "clones datavolumes n snapshot"},
    {"a PVC that the backup lacks may be shared",
     RENAMED_SINCE_BACKUP "db=null i.status.backup.missingVolumes=data",
     "services networkpolicies old found=old found=services found=policies"},
    {"a PVC that the snapshot lacks may be shared",
     NEW_RESTORE "snapshot.status.excludedVolumes=[{'name':'data'}]", "old found=old"},
    {"a workload as the target is stopped alone",
     "round=1 " NEW_RESTORE "r.spec.stopWorkloads=true",
     ALWAYS "clones datavolumes n snapshot db"},
    {"it may lack the role for that", NEW_RESTORE OF_PVCS "read.deployments=denied", ""},
    {"it does not look again", "round=1 " OF_PVCS,
     ALWAYS "clones datavolumes n snapshot found=old"},
    {"it reads those that it has recorded",
     NOT_COPIED OF_PVCS "r.status.workload=null "
                        "r.status.workloads=[{'kind':'StatefulSet','name':'db','uid':'db'}]",
     "db found=db"},
    {"the new and the old PV", "", "new old data found=old"},
    {"a moved PVC is not read again", GROUP_1, ""},
    {"a new restore reads a VM's instance",
     NEW_RESTORE "db.kind=VirtualMachine r.spec.target.kind=VirtualMachine", "db"},
    {"there is no old PVC", "data=null", "new"},
    {"a VM's instance is denied",
     NEW_RESTORE "r.spec.target.kind=VirtualMachine db.kind=VirtualMachine "
                 "read.virtualmachineinstances=denied",
     "db " DENIED},
    {"the old PVC's metadata is kept", "needsMetadata=true", "new old data found=old"},
    {"a list fails", "read.pods=denied", DENIED},
    {"the PVs fail", "read.persistentvolumes=denied", "new old data " DENIED},
    {"the old PV does not matter yet", NOT_COPIED, ""},
    {"it always matters to a move", MOVE NOT_COPIED, "old poddisruptionbudgets found=old"},
    {"the undo snapshot",
     NOT_COPIED "r.status.undo.snapshotName=undo undo.kind=WorkloadSnapshot snapshot=null "
                "r.spec.snapshotName=null read.workloadsnapshots=denied",
     "undo " DENIED},
    {"a VM's revisions",
     NOT_COPIED
     "r.status.revisions=[{'name':'a'},{'name':'in/valid'}] db.spec.preference.revisionName=b",
     "a b"},
    {"an existing undo snapshot is kept",
     NOT_COPIED "r.status.undo.snapshotName=undo undo.kind=WorkloadSnapshot",
     "undo found=undo"},
    {"an existing revision is kept",
     NOT_COPIED "r.status.revisions=[{'name':'a'}] a.kind=ControllerRevision",
     "a found=revision"},
    {"the revision that the pods run", NOT_COPIED RUNNING OF_REVISION, "a found=revision"},
    {"it is not read during the stop", NOT_COPIED OF_REVISION, ""},
    {"a new move finds the fence policy",
     MOVE NEW_RESTORE
     "fence.kind=ValidatingAdmissionPolicyBinding fence.metadata.name=" DC_WR_FENCE_POLICY,
     "old " DC_WR_FENCE_POLICY " found=old found=fence"},
    {"a new restore reads the snapshot's PVs",
     NEW_RESTORE "snapshot.status.volumes=[{'claimName':'data','volumeName':'kept'}]",
     "old kept found=old"},
    {"a new restore reads the PVs of its backup's PVCs",
     NEW_RESTORE
     "r.spec.snapshotName=null r.spec.backup={} i.kind=Import i.metadata.name=restore-r "
     "i.status.backup.volumes=[{'claimName':'data'}]",
     "old found=old"},
    {"it also reads those of the workload's present PVCs", RENAMED_SINCE_BACKUP,
     "old found=old"},
    {"a PVC as the target has no such PVCs",
     RENAMED_SINCE_BACKUP "r.spec.target={'kind':'PersistentVolumeClaim','name':'data'}", ""},
    {"a new move of listed PVCs", MOVE NEW_RESTORE OF_PVCS "r.spec.claimNames=['data']",
     "old " DC_WR_FENCE_POLICY " found=old"},
    {"a new move that lists none", MOVE NEW_RESTORE OF_PVCS, DC_WR_FENCE_POLICY},
    {"a new move reads the workload's PVs", MOVE NEW_RESTORE,
     "old " DC_WR_FENCE_POLICY " found=old"},
    {"a copy needs the Services and NetworkPolicies", NEW_RESTORE "db=null",
     "services networkpolicies found=services found=policies"},
    {"the Services are denied", NEW_RESTORE "db=null read.services=denied",
     "services networkpolicies found=policies"},
    {"the NetworkPolicies are incomplete", NEW_RESTORE "db=null paged=networkpolicies",
     "services networkpolicies found=services"},
    {"references are missing", REFERENCES, "key account missing=key missing=account"},
    {"a denied Secret is not missing", REFERENCES "read.secrets=denied",
     "key account missing=account"},
    {"PVCs have no references", REFERENCES "r.spec.target.kind=PersistentVolumeClaim", ""},
};

SCENE_TEST(every_object_that_matters_is_read, RESTORE "round=2 ", list_reads);

/* --- Workloads and pods --- */

static void describe_workload(struct scene *s)
{
    static const char *const states[] = {"unknown", "none",      "missing", "deleting",
                                         "foreign", "different", "restored"};
    DC_AUTO(dc_wr_observation_done) struct dc_wr_observation seen;
    const struct dc_wr_observed *o = &seen.observed;

    observe_restore(s, &seen);
    scene_add(s, true, "%s", states[o->workload]);
    scene_add(s, o->state.runs, "runs=%d", (int)dc_workload_count_replicas(seen.stop.target));
    scene_add(s, !o->stopped || seen.stop.stays_down, "no-restart");
    scene_add(s, dc_json_bool(s->objects, "showScaling") && seen.stop.restores_template,
              "scales");
    scene_add(s, o->state.deletes_claims, "deletes-pvcs");
    scene_add(s, o->state.deletes_claims_again, "again");
    scene_add(s, o->blocking_pod[0], "waits-for=%s", o->blocking_pod);
    scene_add(s, o->warning, "warning");
    scene_add(s, o->drops_staged_template, "staged");
    scene_add(s, o->unrelated_pod[0], "unrelated");
}

#define OTHER_REVISION OWN_POD "pod#controller-revision-hash=a db.status.updateRevision=b "
#define RECREATED      "db.metadata.uid=other "
#define BY_US          "db@" DC_WR_LABEL_UID "=r "
#define VM                                                      \
    "db.kind=VirtualMachine r.spec.target.kind=VirtualMachine " \
    "r.status.workload.kind=VirtualMachine "
#define USES(claim) "pod.spec.volumes.0.persistentVolumeClaim.claimName=" claim " "
#define STATE_PVC                                                               \
    VM "state.kind=PersistentVolumeClaim state#persistent-state-for=db " VOLUME \
       "claim#persistent-state-for=db "

static const struct scene_case only_the_recorded_workload_is_stopped_and_started[] = {
    {"it differs from the snapshot", "db.spec.replicas=2", "different runs=2"},
    {"it matches the snapshot", SAME_TEMPLATE "db.spec.replicas=1", "restored runs=1"},
    {"another template needs scaling", "showScaling=true", "different scales"},
    {"so does a canary", "showScaling=true db.spec.template={} r.status.canaryTemplate={}",
     "restored scales"},
    {"the same template does not", "showScaling=true " SAME_TEMPLATE, "restored"},
    {"unless a pod runs another revision", "showScaling=true " SAME_TEMPLATE OTHER_REVISION,
     "restored scales waits-for=pod"},
    {"a move keeps that revision", "showScaling=true " MOVE OTHER_REVISION,
     "restored waits-for=pod"},
    {"we have updated it", "memory.updated=true", "restored"},
    {"a VM differs outside its template", VM SAME_TEMPLATE "db.spec.instancetype={}",
     "different"},
    {"only PVCs are restored", "r.status.workload=null", "none"},
    {"it does not exist", "db=null", "missing"},
    {"it is being deleted", "db.spec.replicas=2 db" DELETING, "deleting"},
    {"a move keeps its definition", MOVE, "restored"},
    {"a move does not recreate it", MOVE "db=null", "none"},
    {"it was missing from the start", MOVE "db=null r.status.targetUID=null", "missing"},
    {"somebody has recreated it", RECREATED REPLACING "db.spec.replicas=2", "foreign"},
    {"we have created it", RECREATED REPLACING BY_US, "restored"},
    {"another restore has created it", RECREATED REPLACING "db@" DC_WR_LABEL_UID "=q",
     "foreign"},
    {"we cannot have created it yet", RECREATED BY_US, "foreign"},
    {"an older release recorded no UID", OLD_RELEASE, "different"},
    {"the pods ran an earlier template", "r.status.runningTemplate={}", "different staged"},
    {"that template stays", "r.status.runningTemplate={} r.status.operation=RestoreVolumes",
     "restored"},
    {"an undo brings it back",
     "r.status.runningTemplate={} db.spec.updateStrategy.rollingUpdate.partition=1",
     "different"},
    {"the status has a warning", "r.status.warning=text", "different warning"},
    {"we have not stopped it", "r.status.stopped=false", "different no-restart"},
    {"a volume is lost", "r.status.conditions=[{'type':'Complete','reason':'VolumeLost'}]",
     "different no-restart"},
    {"scaling would delete its PVCs", "db." DC_WHEN_SCALED "=Delete", "different deletes-pvcs"},
    {"we had turned that off", "r.status.whenScaled=Delete db." DC_WHEN_SCALED "=Delete",
     "different deletes-pvcs again"},
    {"its pod uses the old PVC", OWN_POD, "different waits-for=pod"},
    {"an unrelated pod is reported first",
     POD "z={'kind':'Pod','metadata':{'ownerReferences':[{'uid':'db'}]},'spec':{'volumes':[{'"
         "persistentVolumeClaim':{'claimName':'data'}}]}}",
     "different waits-for=pod unrelated"},
    {"a finished pod holds the PVC", POD "pod.status.phase=Succeeded",
     "different waits-for=pod unrelated"},
    {"a pod uses the temporary PVC", POD USES("copy"), "different waits-for=pod unrelated"},
    {"a pod of a later group", OWN_POD LATER, "different"},
    {"a pod uses the restored PVC", POD REPLACED, "different"},
    {"a pod uses a VM's outdated state", STATE_PVC POD USES("state"),
     "different waits-for=pod unrelated"},
    {"a pod uses another PVC", STATE_PVC POD USES("logs"), "different"},
};

SCENE_TEST(only_the_recorded_workload_is_stopped_and_started, RESTORE, describe_workload);

static void check_swap(struct scene *s)
{
    DC_AUTO(dc_wr_observation_done) struct dc_wr_observation seen;

    observe_restore(s, &seen);
    scene_add(s, !dc_wr_check_swap(&seen) || s->view->incomplete, "failure");
    scene_add(s, seen.observed.checks.reason, "%s", seen.observed.checks.reason);
}

#define QUOTA(used)                                                \
    "q.kind=ResourceQuota q.spec.hard.persistentvolumeclaims='2' " \
    "q.status.used.persistentvolumeclaims='" used "' "
#define NOWHERE ".spec.nodeAffinity.required.nodeSelectorTerms=[] "

static const struct scene_case the_checks_see_what_the_swap_changes[] = {
    {"the old and the temporary PVC free quota", QUOTA("3"), ""},
    {"an undo has no temporary PVC", QUOTA("3") "copy=null", "Refused"},
    {"a missing PVC frees nothing", QUOTA("3") "data=null", "Refused"},
    {"nor does somebody else's", QUOTA("3") "data.metadata.uid=other", "Refused"},
    {"the status lacks the PVC's manifest", VOLUME "claim=null", "failure"},
    {"a PVC that stays needs nothing", QUOTA("9") REBOUND, ""},
    {"nor does one that is moved", QUOTA("9") GROUP_1, ""},
    {"a later group counts before the stop", QUOTA("9") LATER, "Refused"},
    {"but not during it", QUOTA("9") LATER "r.status.stopped=true", ""},
    {"the current group does", QUOTA("9") "r.status.stopped=true", "Refused"},
    {"the new PV is unreachable", "new" NOWHERE, "Unschedulable"},
    {"so is the PV of a prepared copy", PREPARED "new=null pending" NOWHERE, "Unschedulable"},
    {"that PV may still be replaced", "new=null pending" NOWHERE, ""},
};

SCENE_TEST(the_checks_see_what_the_swap_changes, RESTORE MOVE RUNNING OWN_POD "node.kind=Node ",
           check_swap);

/* --- The facts in the status --- */

static void record_facts(struct scene *s)
{
    static const char *const fields[] = {
        "stopped",      "stopTime",  "replicas",  "whenScaled",  "notPreserved",
        "sourceNodes",  "fenced",    "replacing", "restoreTime", "claimsNotRestored",
        "startWarning", "targetUID", "group",     NULL};
    DC_AUTO(dc_wr_observation_done) struct dc_wr_observation seen;
    struct dc_wr_plan plan;

    observe_restore(s, &seen);
    if (json_object_get(s->objects, "checksPass"))
        seen.observed.checks = (struct dc_stop_verdict){
            .result = dc_json_bool(s->objects, "checksPass") ? DC_STOP_PROCEED : DC_STOP_WAIT,
            .message = "text"};
    dc_wr_plan_next(&seen.observed, &plan);
    s->out.status = dc_wr_build_status(&seen, &plan, "now");
    assert_non_null(s->out.status);

    const json_t *volume = json_array_get(json_object_get(s->out.status, "volumes"), 0);
    scene_add(s, !json_equal(volume, seen.objects[0].volume), "%s:%s",
              dc_json_text_or_empty(volume, "volumeName"),
              dc_json_text_or_empty(volume, "reclaimPolicy"));
    scene_add_status_changes(s, "r", fields);
    assert_true(!dc_wr_has_recorded_uids(seen.restore) ||
                strcmp(get_reason(s->out.status), plan.reason) == 0);
}

#define WAITING "memory.untried=true "
#define LOSSY   "new@" DC_ANNOTATION_NOT_PRESERVED "=owners "
#define UNRECORDED \
    VOLUME "volumeName=null " VOLUME "reclaimPolicy=null new.spec." POLICY "Delete "
#define OLD_RETAINED "old.spec." POLICY "Retain "

static const struct scene_case the_status_records_what_later_steps_rely_on[] = {
    {"the new PV", UNRECORDED, "new:Delete"},
    {"there is none yet", NOT_COPIED, ""},
    {"it inherits Retain", WAITING OLD_RETAINED, "new:Retain"},
    {"the policy is final during the replacement", REPLACING OLD_RETAINED, ""},
    {"the PVC's owners", WAITING "data.metadata.ownerReferences=[{'kind':'Cluster'}]",
     "new:Delete"},
    {"a reused PV keeps its record", WAITING OLD_RETAINED LOSSY VOLUME "reused=true", ""},
    {"the copy has lost metadata", WAITING LOSSY, "notPreserved=owners"},
    {"the new PV lacks some", WAITING "new@" DC_ANNOTATION_LEFT_OUT "=ACLs",
     "notPreserved=ACLs"},
    {"an assumed loss remains", WAITING "r.status.notPreserved=owners", ""},
    {"an exact backup disproves it",
     WAITING "r.status.notPreserved=owners new@" DC_ANNOTATION_EXACT_BACKUP "=yes",
     "notPreserved=null"},
    {"the replicas at the time of the stop", FENCED RUNNING "db." DC_WHEN_SCALED "=Delete",
     "stopped=true stopTime=now replicas=2 whenScaled=Delete"},
    {"the warning of the checks", FENCED RUNNING "checksPass=true",
     "stopped=true stopTime=now replicas=2 startWarning=text"},
    {"an obstacle is no warning", MOVE RUNNING NOT_COPIED "checksPass=false",
     "stopped=true stopTime=now replicas=0"},
    {"nothing before the stop", WAITING RUNNING "db." DC_WHEN_SCALED "=Delete", ""},
    {"a second stop keeps the record", FENCED "db.spec.replicas=5", ""},
    {"it adds a policy that has appeared",
     FENCED "db.spec.replicas=5 db." DC_WHEN_SCALED "=Delete", "whenScaled=Delete"},
    {"an older release has scaled the workload down", OLD_RELEASE VOLUME "replacedUID=null",
     "new:Delete stopped=true targetUID=db"},
    {"it has not yet", OLD_RELEASE "db.spec.replicas=5", "stopped=false targetUID=db"},
    {"it had no finalizer yet", OLD_RELEASE "r.metadata.finalizers=null",
     "stopped=false targetUID=db"},
    {"it restores objects that are gone", OLD_RELEASE "db=null data=null", "stopped=true"},
    {"it has failed", OLD_RELEASE "r.status.phase=Failed db.spec.replicas=1", ""},
    {"a move follows a pod to its node", MOVE OWN_POD, "sourceNodes=[node]"},
    {"it ignores pods on the new volume", MOVE OWN_POD REPLACED, "fenced=false"},
    {"a restore needs no nodes", FENCED OWN_POD, ""},
    {"the replacement begins", "", "replacing=true"},
    {"the next group begins",
     MOVE REPLACED
     "r.status.fenced=false r.status.volumes.1.group=1 r.status.volumes.1.claim={} "
     "db.spec.replicas=1",
     "stopped=false replacing=false group=1"},
    {"a move ends", MOVE REPLACED "db.spec.replicas=1",
     "stopped=false fenced=false restoreTime=now"},
    {"the end is recorded once", "r.status.phase=Succeeded r.status.restoreTime=then", ""},
    {"a PVC is not in the snapshot",
     WAITING "db.spec.template.spec.volumes.1.persistentVolumeClaim.claimName=logs",
     "claimsNotRestored=[logs]"},
};

SCENE_TEST(the_status_records_what_later_steps_rely_on, RESTORE, record_facts);

static void list_unrestored(struct scene *s)
{
    DC_AUTO(dc_wr_observation_done) struct dc_wr_observation seen;
    json_t *excluded = dc_json_at(s->objects, "snapshot.status.excludedVolumes");

    while (json_array_size(excluded) < (size_t)dc_json_int(s->objects, "excluded"))
        assert_int_equal(json_array_append(excluded, json_array_get(excluded, 0)), 0);
    observe_restore(s, &seen);
    const size_t n = json_array_size(seen.not_restored);

    scene_add(s, n > 0, "%zu:%.9s", n, seen.observed.not_restored);
}

#define PARTIAL                                                                        \
    "snapshot.status.volumes=[{'claimName':'data'}] snapshot.status.excludedVolumes=[" \
    "{'name':'logs','reason':'NoCSIDriver'},{'name':'tmp','reason':'NotAClaim'},"      \
    "{'name':'wal','reason':'NoSnapshotClass'}] "
#define ONLY_PVCS \
    "db=null r.status.workload=null r.spec.target={'kind':'PersistentVolumeClaim'} "

static const struct scene_case a_restore_reports_what_its_snapshot_lacks[] = {
    {"all of its PVCs", ONLY_PVCS, "2:logs, wal"},
    {"a workload is stopped for them", "r.status.operation=Restore", "2:logs, wal"},
    {"some of its PVCs", ONLY_PVCS "snapshot.status.volumes.1.claimName=other", ""},
    {"one PVC", ONLY_PVCS "r.spec.target.name=data", ""},
    {"the snapshot's workload does not use them", "", ""},
    {"more than the status can list", ONLY_PVCS "excluded=300", "256:logs, wal"},
};

SCENE_TEST(a_restore_reports_what_its_snapshot_lacks, RESTORE PARTIAL, list_unrestored);
