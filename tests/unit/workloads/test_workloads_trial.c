// SPDX-License-Identifier: Apache-2.0
/* test_workloads_trial.c - the dry run of the pods that are to come back. */
#include "stop_scene.h"

#include "lib/test.h"
#include "runtime/stop_names.h"
#include "workloads/restart_trial.h"

#define TEMPLATE(name) ".template={'metadata':{'labels':{'from':'" name "'}},'spec':{}} "
#define BASE                                                                               \
    SNAPSHOT "db.spec" TEMPLATE("db") "db.status.updateRevision=v2 pod#" DC_LABEL_REVISION \
                                      "=v2 "
#define SPEC "db.spec.template.spec"
#define NEEDS                                                                                 \
    SPEC "={'volumes':[{'name':'a','secret':{'secretName':'key'}},{'name':'b','configMap':{'" \
         "name':'conf'}}]} "
#define OLD_REVISION "v1.kind=ControllerRevision v1.data.spec" TEMPLATE("v1")

static void add_pod(struct scene *s, const json_t *pod)
{
    const json_t *owner = json_array_get(dc_json_at(pod, "metadata.ownerReferences"), 0),
                 *volume;
    size_t i;

    assert_true(owner && !json_object_get(owner, "blockOwnerDeletion"));
    scene_add(s, true, "%s<%s", dc_name(pod), dc_json_label(pod, "from"));
    scene_add(s, dc_json_at(pod, "spec.nodeName") || dc_json_at(pod, "spec.overhead"),
              "pinned");
    json_array_foreach (dc_json_at(pod, "spec.volumes"), i, volume)
        scene_add(s, dc_json_str(volume, "name"), "%s%s", dc_json_str(volume, "name"),
                  json_object_get(volume, "persistentVolumeClaim") ? "=PVC" : "");
}

static void list_requests(struct scene *s)
{
    const struct dc_stop stop = make_stop(s);
    struct dc_restart_trial trial = {0};
    const bool permits =
        dc_restart_trial_permits(&stop, !dc_json_bool(s->objects, "waits"), &trial, &s->out);

    assert_false(s->out.incomplete);
    assert_int_equal(permits, s->out.n_requests == 0);
    assert_int_equal(permits, !s->out.tolerates_4xx);
    for (const struct dc_kube_request *r = s->out.requests;
         r < s->out.requests + s->out.n_requests; r++) {
        assert_true(r->verb == DC_KUBE_GET ? r->metadata_only
                                           : r->dry_run && r->verb == DC_KUBE_CREATE);
        if (r->ref.kind == DC_KUBE_POD)
            add_pod(s, r->body);
        else
            scene_add(s, true, "%s/%s", dc_kube_resource(r->ref.kind)->kind, r->ref.name);
    }
}

static const struct scene_case one_pod_of_each_template_is_tried[] = {
    {"a replica", "pod.metadata.ownerReferences.0.blockOwnerDeletion=true", "pod<db"},
    {"the plan begins no stop", "waits=true", ""},
    {"a move", MOVE, "pod<db"},
    {"a restore is the remedy", RESTORE, ""},
    {"two replicas", REPLICA("z", "data"), "pod<db"},
    {"a later group has another revision",
     TWO_GROUPS OLD_REVISION REPLICA("z", "logs") "z#" DC_LABEL_REVISION "=v1", "pod<db z<v1"},
    {"that pod keeps running", OLD_REVISION REPLICA("z", "logs") "z#" DC_LABEL_REVISION "=v1",
     "pod<db"},
    {"the revision is gone", "pod#" DC_LABEL_REVISION "=v1", ""},
    {"the pod has no revision", "pod.metadata.labels=null", "pod<db"},
    {"the pod is terminating", "pod" DELETING, ""},
    {"a Deployment", DEPLOYMENT "web.spec" TEMPLATE("web") "web-h.spec" TEMPLATE("web-h"),
     "pod<web-h"},
    {"an operator's pod", OPERATOR "pod#from=pod pod.spec.overhead={}", "pod<pod"},
    {"a template that names a node", SPEC ".nodeName=a", "pod<db pinned"},
    {"a VM",
     "db.kind=VirtualMachine db.spec.runStrategy=Always pod@kubevirt.io/domain=db "
     "pod.metadata.labels=null",
     ""},
    {"a volumeClaimTemplate",
     "db.spec.volumeClaimTemplates=[{'metadata':{'name':'v'}}] "
     "pod.spec.volumes.0.name=token pod.spec.volumes.1.name=v " SPEC
     ".volumes=[{'name':'v'},{'name':'tmp'}]",
     "pod<db v=PVC tmp"},
    {"it is followed by many volumes",
     "db.spec.volumeClaimTemplates=[{'metadata':{'name':'v'}}] pod.spec.volumes.1.name=v " SPEC
     ".volumes=[{},{},{},{},{},{},{},{'name':'ninth'}]",
     "pod<db v=PVC ninth"},
    {"Secrets and ConfigMaps", NEEDS, "Secret/key ConfigMap/conf pod<db a b"},
    {"no pod is Ready anyway", NEEDS "pod" UNREADY, "pod<db a b"},
    {"the kubelet starts a pod without these",
     SPEC "={'imagePullSecrets':[{'name':'pull'}],'serviceAccountName':'sa'}", "pod<db"},
};

SCENE_TEST(one_pod_of_each_template_is_tried, BASE, list_requests);

/* Two reconciles with the plan to stop, and a third for the next group. */
static void run_trial(struct scene *s)
{
    const struct dc_stop stop = make_stop(s);
    struct dc_restart_trial trial = {0};
    struct dc_stop_verdict verdict = {0};

    assert_false(dc_restart_trial_permits(&stop, true, &trial, &s->out));
    scene_answer_requests(s);
    s->view->step += (int)dc_json_int(s->objects, "otherStep");
    dc_restart_trial_record(s->view, &trial);
    dc_restart_trial_judge(&trial, &verdict);
    dc_outcome_done(&s->out);
    if (verdict.result == DC_STOP_PROCEED &&
        !dc_restart_trial_permits(&stop, true, &trial, &s->out))
        scene_add(s, true, "again");
    else
        add_verdict(s, &verdict);
    assert_true(verdict.reason || !dc_restart_trial_permits(&stop, true, &trial, &s->out));
}

#define DENIED(message) "write.pods=denied errorBody.message='" message "' "
#define QUOTA(used, limited) \
    DENIED("exceeded quota: q, requested: cpu=9,pods=9, used: " used ", limited: " limited)
#define REJECTED "refuse PodsRejected"

static const struct scene_case only_a_lasting_rejection_is_a_refusal[] = {
    {"the pod is admitted", "", "proceed"},
    {"its name is still taken", "write.pods=exists", "proceed"},
    {"the request times out", "write.pods=timeout", "again"},
    {"a quota is being updated", "write.pods=conflict", "again"},
    {"the responses are another step's", "otherStep=1", "again"},
    {"a policy denies it", DENIED("violates PodSecurity") "says=PodSecurity", REJECTED},
    {"it is invalid", "write.pods=invalid", REJECTED},
    {"a Secret is missing", "key=null errorBody={} says='Create that object'", REJECTED},
    {"the Secret cannot be read for now", "read.secrets=timeout", "again"},
    {"a quota is full", QUOTA("cpu=1500m,pods=3", "cpu=2,pods=3"), "proceed"},
    {"it is exactly full", QUOTA("cpu=2000m,memory=1024Mi", "cpu=2,memory=1Gi"), "proceed"},
    {"in other units", QUOTA("cpu=2", "cpu=2000m"), "proceed"},
    {"it was lowered", QUOTA("cpu=1,pods=3", "cpu=1,pods=2"), REJECTED},
    {"by a fraction of a CPU", QUOTA("cpu=1500m", "cpu=1200m"), REJECTED},
    {"a quota requires limits", DENIED("failed quota: q: must specify cpu"), REJECTED},
    {"a policy uses similar words", DENIED("policy, used: a=1, limited: a=1"), REJECTED},
    {"the usage is not given", DENIED("exceeded quota, limited: a=1"), REJECTED},
    {"the limit is not given", DENIED("exceeded quota, used: a=1"), REJECTED},
    {"the limit is malformed", QUOTA("pods=1", "pods=x"), REJECTED},
    {"the lists are malformed", QUOTA("a", "b"), "proceed"},
};

SCENE_TEST(only_a_lasting_rejection_is_a_refusal,
           BASE NEEDS "key.kind=Secret conf.kind=ConfigMap ", run_trial);
