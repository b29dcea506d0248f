// SPDX-License-Identifier: Apache-2.0
/*
 * test_restores_requests.c - from the objects of a namespace to the status and the requests that follow, on bad days. Each
 * test changes one thing in a restore whose copy is complete.
 */
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "kube/response_status.h"
#include "lib/test.h"
#include "lib/view_fixture.h"
#include "restores/restores.h"

/*
 * JSON with single quotes. Lists are written as objects keyed by name, so that a merge patch
 * can change one item.
 */
static const char copied[] =
    "{'restore':{'metadata':{'name':'r','namespace':'n','uid':'u','finalizers':['protection."
    "decant.dev/restore']},"
    "'spec':{'snapshotName':'s','target':{'kind':'StatefulSet','name':'db'},'"
    "targetReadinessPolicy':'StopTarget'},"
    "'status':{'phase':'InProgress','startTime':'2','stopped':false,'targetUID':'db','replicas'"
    ":1,"
    "'workload':{'kind':'StatefulSet','metadata':{'name':'db'},'spec':{'template':{'first':1}}}"
    ","
    "'volumes':[{'claimName':'data-db-0','copyName':'copy','volumeSnapshotName':'vs','"
    "replacedUID':'data-db-0',"
    "'volumeName':'new','reclaimPolicy':'Delete','claim':{'spec':{}}}]}},"
    "'snapshot':{'status':{'readyToUse':true}},"
    "'workload':{'kind':'StatefulSet','metadata':{'name':'db','namespace':'n','uid':'db'},'"
    "spec':{'replicas':1,"
    "'template':{},'volumeClaimTemplates':[{'metadata':{'name':'data'}}]}},"
    "'claims':{'data-db-0':{'spec':{'volumeName':'old'},'status':{'phase':'Bound'}},"
    "'copy':{'metadata':{'labels':{'protection.decant.dev/restore-uid':'u'}},"
    "'spec':{'volumeName':'new','dataSourceRef':{'kind':'Clone'}},'status':{'phase':'"
    "Bound'}}},"
    "'clones':{'copy':{'spec':{'source':{'kind':'VolumeSnapshot','name':'vs'}}}},"
    "'volumes':{'old':{'spec':{'persistentVolumeReclaimPolicy':'Delete'}},"
    "'new':{'metadata':{'name':'new','uid':'new','resourceVersion':'1','annotations':{"
    "'populator.cdi.kubevirt.io/populated-from':'n/copy'}},'spec':{"
    "'persistentVolumeReclaimPolicy':'Retain','claimRef':{'namespace':'n','name':'copy','uid':'"
    "copy'}}}}}";

#define STATUS(members) "{'restore':{'status':{" members "}}}"
#define VOLUMES(members)                                                                      \
    STATUS("'volumes':[{'claimName':'data-db-0','copyName':'copy','volumeSnapshotName':'vs'," \
           "'replacedUID':'data-db-0'," members "}]")
#define NOTED "'volumeName':'new','reclaimPolicy':'Delete'"
#define POD(metadata, phase)                                                          \
    "{'pods':{'p':{'metadata':{" metadata "},'status':{'phase':'" phase "'},'spec':{" \
    "'nodeName':'node','volumes':[{'persistentVolumeClaim':{'claimName':'data-db-0'}}]}}}}"
#define OWN_POD POD("'ownerReferences':[{'uid':'db'}]", "Running")

static const char stopped[] =
    "{'restore':{'status':{'stopped':true}},'workload':{'spec':{'replicas':0}}}";
static const char fenced[] = STATUS("'fenced':true");
static const char reserved[] =
    "{'restore':{'status':{'replacing':true}},'claims':{'copy':null},"
    "'volumes':{'new':{'spec':{'claimRef':{'name':'data-db-0','uid':null}}}}}";
static const char bound[] =
    "{'claims':{'data-db-0':{'metadata':{'uid':'c'},'spec':{'volumeName':'new'}}},"
    "'volumes':{'new':{'spec':{'persistentVolumeReclaimPolicy':'Delete','claimRef':{'uid':'c'}}"
    "}}}";
static const char defined[] = "{'workload':{'spec':{'template':{'first':1}}}}";
static const char deletes_claims[] =
    "{'workload':{'spec':{'persistentVolumeClaimRetentionPolicy':{'whenScaled':'Delete'}}}}";

static json_t *parse(const char *text)
{
    dc_autofree char *quoted = strdup(text);
    struct dc_err err = {0};
    json_t *j = NULL;

    for (char *c = strchr(quoted, '\''); c; c = strchr(c, '\''))
        *c = '"';
    if (dc_json_parse(quoted, strlen(quoted), &j, &err) != 0)
        fail_msg("%s: %s", err.msg, text);
    return j;
}

/* RFC 7386. */
static void merge(json_t *object, json_t *patch) // NOLINT(misc-no-recursion)
{
    const char *key;
    json_t *value;

    json_object_foreach (patch, key, value) {
        json_t *old = json_object_get(object, key);

        if (json_is_null(value))
            (void)json_object_del(object, key);
        else if (json_is_object(value) && json_is_object(old))
            merge(old, value);
        else
            assert_int_equal(json_object_set(object, key, value), 0);
    }
}

/* Objects get their key as name, and as UID unless they have one. */
static void make_list(json_t *objects, const char *member)
{
    json_t *list = json_array(), *object;
    const char *name;

    json_object_foreach (json_object_get(objects, member), name, object) {
        json_t *whole =
            json_pack("{s{ss ss ss}}", "metadata", "name", name, "namespace", "n", "uid", name);

        merge(whole, object);
        assert_int_equal(json_array_append_new(list, whole), 0);
    }
    assert_true(dc_json_put(objects, member, list));
}

/* The results of the last reconcile. */
static struct {
    json_t *status, *bodies;
    char requests[1024]; /* "VERB KIND/NAME" of each, with "try " before a dry run */
} result;

static int free_result(void **state)
{
    (void)state;
    json_decref(result.status);
    json_decref(result.bodies);
    memset(&result, 0, sizeof result);
    return 0;
}

static void describe(const struct dc_kube_request *r)
{
    size_t len = strlen(result.requests);
    const char *name =
        r->ref.name ? r->ref.name : dc_json_text_or_empty(r->body, "metadata.name");

    assert_true(r->body || r->verb == DC_KUBE_DELETE);
    (void)snprintf(result.requests + len, sizeof result.requests - len, "%s%s%s %s/%s%s",
                   len > 0 ? ", " : "", r->dry_run ? "try " : "", dc_kube_verb_name(r->verb),
                   dc_kube_resource(r->ref.kind)->kind, name,
                   r->ref.subresource ? "/scale" : "");
}

#define LOOK(verdict, ...) look((verdict), (const char *const[]){__VA_ARGS__, NULL})
static void look(enum dc_wr_verdict verdict, const char *const *changes)
{
    static const char *const lists[] = {"claims",      "pods",        "clones",
                                        "populations", "dataVolumes", "restores"};
    DC_AUTO(dc_outcome_done) struct dc_outcome out = {0};
    const struct dc_wr_memory memory = {.verdict = verdict};
    DC_AUTO(dc_wr_observation_done) struct dc_wr_observation s = {0};
    dc_autojson json_t *objects = parse(copied);
    struct dc_wr_plan plan;

    for (; *changes; changes++) {
        dc_autojson json_t *patch = parse(*changes);

        merge(objects, patch);
    }
    for (size_t i = 0; i < DC_LEN(lists); i++)
        make_list(objects, lists[i]);
    (void)free_result(NULL);
    const struct dc_wr_related related = {
        .restores = json_object_get(objects, "restores"),
        .claims = json_object_get(objects, "claims"),
        .pods = json_object_get(objects, "pods"),
        .populations = json_object_get(objects, "populations"),
        .clones = json_object_get(objects, "clones"),
        .data_volumes = json_object_get(objects, "dataVolumes"),
        .namespace = json_object_get(objects, "namespace"),
        .snapshot = json_object_get(objects, "snapshot"),
        .workload = json_object_get(objects, "workload"),
        .volumes = json_object_get(objects, "volumes"),
        .revisions = json_object_get(objects, "revisions"),
    };

    dc_wr_observe(json_object_get(objects, "restore"), &related, &memory, &s);
    dc_wr_plan_next(&s.observed, &plan);
    result.status = dc_wr_build_status(&s, &plan, "now");
    s.view = view_begin();
    (void)dc_wr_add_requests(&out, &s, &plan);
    view_end(s.view);
    for (size_t i = 0; i < out.n_requests; i++)
        describe(&out.requests[i]);
    result.bodies = json_array();
    for (size_t i = 0; i < out.n_requests; i++)
        if (out.requests[i].body)
            (void)json_array_append_new(result.bodies, json_deep_copy(out.requests[i].body));
}

static const json_t *get_condition(void)
{
    return json_array_get(json_object_get(result.status, "conditions"), 0);
}

#define EXPECT(phase, reason, wanted)                                                    \
    do {                                                                                 \
        assert_string_equal(dc_json_text_or_empty(get_condition(), "reason"), (reason)); \
        assert_string_equal(dc_json_text_or_empty(result.status, "phase"), (phase));     \
        assert_string_equal(result.requests, (wanted));                                  \
    } while (0)

static bool says(const char *text)
{
    return strstr(dc_json_text_or_empty(get_condition(), "message"), text) != NULL;
}

static bool has_body(const char *path, const char *text)
{
    dc_autojson json_t *expected = parse(text);

    return json_equal(dc_json_at(json_array_get(result.bodies, 0), path), expected);
}

/* --- Before anything is replaced --- */

#define UNCOPIED VOLUMES("'claim':{'spec':{}}"), "{'claims':{'copy':null}}"
#define PENDING \
    VOLUMES("'claim':{'spec':{}}"), "{'claims':{'copy':{'status':{'phase':'Pending'}}}}"

TEST(every_write_is_checked_with_a_dry_run_first)
{
    LOOK(DC_WR_UNTRIED, UNCOPIED);
    EXPECT("InProgress", "Copying",
           "try patch StatefulSet/db, try create Clone/copy, try create "
           "PersistentVolumeClaim/copy, "
           "try delete PersistentVolumeClaim/data-db-0, try patch StatefulSet/db/scale, "
           "try create PersistentVolumeClaim/data-db-0");
    LOOK(DC_WR_PASSED, UNCOPIED);
    EXPECT("InProgress", "Copying", "create Clone/copy, create PersistentVolumeClaim/copy");
    LOOK(DC_WR_UNTRIED, stopped);
    EXPECT("InProgress", "Stopping",
           "try patch StatefulSet/db, try delete PersistentVolumeClaim/copy, "
           "try patch PersistentVolume/new, try delete PersistentVolumeClaim/data-db-0, "
           "try create PersistentVolumeClaim/data-db-0");
    assert_false(dc_json_bool(result.status, "replacing"));
    LOOK(DC_WR_INVALID, stopped);
    EXPECT("Failed", "Refused", "");
    LOOK(DC_WR_PASSED, stopped);
    assert_true(dc_json_bool(result.status, "replacing"));
}

TEST(stopping_a_statefulset_deletes_no_pvc)
{
    LOOK(DC_WR_PASSED, fenced, deletes_claims, "{'workload':{'spec':{'replicas':5}}}");
    EXPECT("InProgress", "Stopping", "patch StatefulSet/db");
    assert_true(has_body(
        "spec",
        "{'replicas':0,'persistentVolumeClaimRetentionPolicy':{'whenScaled':'Retain'}}"));
    assert_true(dc_json_text_is(result.status, "whenScaled", "Delete"));
    assert_int_equal(dc_json_int(result.status, "replicas"),
                     5); /* not the 1 of its beginning */
    LOOK(DC_WR_UNTRIED, stopped, STATUS("'whenScaled':'Delete'"),
         "{'restore':{'metadata':{'deletionTimestamp':'t'}}}");
    assert_true(has_body(
        "spec",
        "{'replicas':1,'persistentVolumeClaimRetentionPolicy':{'whenScaled':'Delete'}}"));
}

TEST(only_a_workload_that_the_restore_stopped_is_started)
{
    LOOK(DC_WR_UNTRIED, STATUS("'phase':'Failed'"), "{'workload':{'spec':{'replicas':0}}}");
    EXPECT("Failed", "", "patch PersistentVolume/new");
    /* The status of an earlier release does not record this. */
    LOOK(DC_WR_UNTRIED, STATUS("'phase':'Failed','stopped':null"),
         "{'workload':{'spec':{'replicas':0}}}");
    EXPECT("Failed", "", "patch StatefulSet/db/scale");
}

TEST(nothing_is_stopped_while_other_pods_use_a_pvc)
{
    static const char *const deployment = "{'restore':{'spec':{'target':{'kind':'Deployment'}}}"
                                          ",'workload':{'kind':'Deployment'}}";
#define OF_SET(name)                                                                           \
    "'labels':{'pod-template-hash':'h'},'ownerReferences':[{'kind':'ReplicaSet','name':'" name \
    "'}]"

    LOOK(DC_WR_PASSED, POD("", "Running"));
    EXPECT("InProgress", "InUse", "");
    LOOK(DC_WR_PASSED, POD("", "Succeeded"));
    EXPECT("InProgress", "InUse", "");
    LOOK(DC_WR_PASSED, fenced, OWN_POD);
    EXPECT("InProgress", "Stopping", "patch StatefulSet/db/scale");
    LOOK(DC_WR_PASSED, fenced, deployment, POD(OF_SET("db-h"), "Running"));
    EXPECT("InProgress", "Stopping", "patch Deployment/db/scale");
    LOOK(DC_WR_PASSED, deployment, POD(OF_SET("db-h"), "Failed"));
    EXPECT("InProgress", "InUse", "");
    LOOK(DC_WR_PASSED, deployment, POD(OF_SET("db-reader-h"), "Running"));
    EXPECT("InProgress", "InUse", "");
}

TEST(a_waiting_restore_reports_its_cause)
{
#define WAITS(reason)                                                                    \
    "{'populations':{'copy':{'metadata':{'ownerReferences':[{'uid':'copy'}]},'status':{" \
    "'phase':'Pending','conditions':[{'type':'Populated','reason':'" reason              \
    "','message':'the cause'}]}}}}"

    LOOK(DC_WR_UNTRIED, PENDING, WAITS("StorageClassNotFound"));
    EXPECT("InProgress", "Copying", "");
    assert_true(says("copying data-db-0: the cause"));
    LOOK(DC_WR_UNTRIED, PENDING, WAITS("CloneSourceNotFound"), "{'snapshot':null}");
    EXPECT("Failed", "CopyFailed", "");
    assert_true(says("the snapshot was deleted"));
    LOOK(DC_WR_UNTRIED, PENDING, "{'clones':{'copy':null}}");
    EXPECT("InProgress", "Copying", "create Clone/copy");
}

TEST(a_copy_counts_only_if_it_was_populated_from_the_snapshot)
{
    static const char *const forged[] = {
        "{'volumes':{'new':{'metadata':{'annotations':null}}}}",
        "{'volumes':{'new':{'spec':{'claimRef':{'namespace':'other'}}}}}",
        "{'clones':{'copy':{'spec':{'source':{'name':'other'}}}}}",
        "{'claims':{'copy':{'spec':{'dataSourceRef':null}}}}",
        "{'claims':{'copy':{'metadata':{'deletionTimestamp':'t'}}}}",
    };

    for (size_t i = 0; i < DC_LEN(forged); i++) {
        LOOK(DC_WR_PASSED, stopped, forged[i]);
        EXPECT("Failed", "CopyFailed", "");
    }
}

TEST(a_retain_policy_is_preserved)
{
    LOOK(DC_WR_UNTRIED, "{'volumes':{'old':{'metadata':{'name':'old','uid':'old'},'spec':{'"
                        "claimRef':{'uid':'data-db-0'},'"
                        "persistentVolumeReclaimPolicy':'Retain'}}}}");
    assert_true(dc_json_text_is(json_array_get(json_object_get(result.status, "volumes"), 0),
                                "reclaimPolicy", "Retain"));
}

/* --- Others at work --- */

TEST(one_restore_at_a_time)
{
#define RIVAL(status)                                                                     \
    "{'restores':{'other':{'spec':{'target':{'kind':'PersistentVolumeClaim'}},'status':{" \
    "'phase':'InProgress','volumes':[{'claimName':'data-db-0'}]," status "}}}}"

    LOOK(DC_WR_PASSED, RIVAL("'startTime':'1'"));
    EXPECT("Failed", "RestoreInProgress", "");
    LOOK(DC_WR_PASSED, RIVAL("'startTime':'3','replacing':true"));
    EXPECT("Failed", "RestoreInProgress", "");
    /* The later one may not have seen this one. */
    LOOK(DC_WR_PASSED, RIVAL("'startTime':'3'"));
    EXPECT("InProgress", "Copying", "");
    /* Both restores are from an earlier release, and past their point of no return. */
    LOOK(DC_WR_UNTRIED, stopped, reserved, RIVAL("'startTime':'1','replacing':true"));
    EXPECT("InProgress", "Replacing", "");
    LOOK(DC_WR_UNTRIED, stopped, reserved, RIVAL("'startTime':'3','replacing':true"));
    EXPECT("InProgress", "Replacing", "delete PersistentVolumeClaim/data-db-0");
}

TEST(objects_that_others_create_during_a_restore_are_kept)
{
    static const char claim[] = "{'claims':{'data-db-0':{'metadata':{'uid':'theirs'}}}}";
    static const char workload[] = "{'workload':{'metadata':{'uid':'theirs'}}}";

    LOOK(DC_WR_PASSED, claim);
    EXPECT("Failed", "ClaimExists", "");
    LOOK(DC_WR_UNTRIED, stopped, reserved, claim);
    EXPECT("InProgress", "ClaimExists", "");
    LOOK(DC_WR_PASSED, workload);
    EXPECT("Failed", "TargetExists", "");
    LOOK(DC_WR_UNTRIED, stopped, reserved, bound, workload);
    EXPECT("Failed", "TargetExists", "");
    /* The workload is started again at the last moment. */
    LOOK(DC_WR_UNTRIED, fenced, reserved, OWN_POD);
    EXPECT("InProgress", "Stopping", "patch StatefulSet/db/scale");
}

TEST(no_old_pvc_is_deleted_until_all_new_volumes_exist)
{
    static const char two[] =
        VOLUMES(NOTED "},{'claimName':'b','copyName':'copy-b','volumeName':'gone'");

    LOOK(DC_WR_UNTRIED, stopped, reserved, two);
    EXPECT("Failed", "VolumeLost", "");
    LOOK(DC_WR_UNTRIED, stopped, reserved, two,
         (STATUS("'phase':'Failed','conditions':[{'type':'Complete','reason':'VolumeLost'}]")));
    EXPECT("Failed", "VolumeLost", "patch PersistentVolume/new");
}

/* --- The end --- */

TEST(completion_needs_a_pv_that_references_the_pvc)
{
    LOOK(DC_WR_UNTRIED, reserved, bound, defined);
    EXPECT("Succeeded", "Complete", "");
    assert_null(json_object_get(result.status, "claimsNotRestored"));
    LOOK(DC_WR_UNTRIED, reserved, bound, defined,
         "{'claims':{'data-db-0':{'metadata':{'uid':'later'}}}}");
    EXPECT("InProgress", "Replacing", "");
    LOOK(DC_WR_UNTRIED, reserved, bound, defined,
         "{'claims':{'data-db-0':{'metadata':{'deletionTimestamp':'t'}}}}");
    EXPECT("InProgress", "Replacing", "");
    LOOK(DC_WR_UNTRIED, reserved, bound, defined, "{'claims':{'data-db-1':{}}}");
    EXPECT("Succeeded", "Complete", "");
    assert_true(says("not in the snapshot and are left unchanged: data-db-1"));
}

#define STATE_LABEL     "'labels':{'persistent-state-for':'db'}"
#define STATE_OF(claim) ("{'claims':{'" claim "':{'metadata':{" STATE_LABEL "}}}}")

TEST(a_vm_gets_the_objects_that_it_needs_to_start)
{
    static const char machine[] =
        "{'restore':{'spec':{'target':{'kind':'VirtualMachine'}},'status':{'replicas':0,'"
        "targetUID':null,'workload':{"
        "'kind':'VirtualMachine','spec':{'dataVolumeTemplates':[{'metadata':{'name':'data-db-0'"
        "},'spec':{'sourceRef':{}}}]}}}},"
        "'workload':null}";
    static const char with_state[] = VOLUMES(NOTED ",'claim':{'metadata':{" STATE_LABEL "}}");
    static const char data_volume[] = "{'dataVolumes':{'data-db-0':{'metadata':{'annotations':{"
                                      "'cdi.kubevirt.io/storage.prePopulated':'x'}}}}}";
    static const char created[] = "{'workload':{'kind':'VirtualMachine','metadata':{'name':'db'"
                                  ",'uid':'made','annotations':{"
                                  "'protection.decant.dev/"
                                  "restore-uid':'u'}},'spec':{'template':{'spec':{'domain':{'"
                                  "firmware':{'uuid':'new'}}}}}}}";

    LOOK(DC_WR_UNTRIED, reserved, machine, "{'dataVolumes':{'data-db-0':{}}}");
    EXPECT("InProgress", "Replacing", "patch DataVolume/data-db-0");
    LOOK(DC_WR_UNTRIED, reserved, bound, machine, with_state, STATE_OF("later"));
    EXPECT("InProgress", "Definition", "patch PersistentVolumeClaim/later");
    assert_true(has_body("metadata.labels", "{'persistent-state-for':null}"));
    /* If the snapshot has no VM state, the VM keeps its own. */
    LOOK(DC_WR_UNTRIED, reserved, bound, machine, STATE_OF("later"));
    EXPECT("InProgress", "Definition", "create DataVolume/data-db-0");
    LOOK(DC_WR_UNTRIED, reserved, bound, machine, data_volume);
    EXPECT("InProgress", "Definition", "create VirtualMachine/db");
    LOOK(DC_WR_UNTRIED, reserved, bound, machine, data_volume, created, STATE_OF("data-db-0"));
    EXPECT("InProgress", "Definition", "patch PersistentVolumeClaim/data-db-0");
    LOOK(DC_WR_UNTRIED, reserved, bound, machine, data_volume, created);
    EXPECT("Succeeded", "Complete", "");
    /* KubeVirt refuses the dry run of a machine whose revision does not exist. */
    LOOK(DC_WR_UNTRIED, UNCOPIED, machine, STATUS("'revisions':[{'name':'small','data':{}}]"));
    EXPECT("InProgress", "Copying", "create ControllerRevision/small");
}

int main(void)
{
    return t_run_tests(NULL, free_result);
}
