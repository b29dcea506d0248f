// SPDX-License-Identifier: Apache-2.0
/* test_restores_conflicts.c - the pods and other restores that hold up a restore. */
#include "lib/test.h"
#include "restore_scene.h"

#define RIVAL                                                                  \
    "s.kind=WorkloadRestore s.spec.target={'kind':'StatefulSet','name':'db'} " \
    "s.status={'phase':'InProgress','volumes':[{'claimName':'other'}]} "
#define SNAPSHOT \
    "s.spec={'source':{}} s.status.copy.workloads=[{'kind':'StatefulSet','name':'db'}] "
#define THIRD \
    "t.kind=WorkloadRestore t.status={'phase':'InProgress','volumes':[{'claimName':'data'}]} "

static void describe_rival(struct scene *s)
{
    DC_AUTO(dc_wr_observation_done) struct dc_wr_observation seen = {0};

    observe_restore(s, &seen);
    scene_add(s, true, "%s", seen.observed.conflict.name);
    SCENE_FLAG(s, seen.observed.conflict, is_first);
    assert_false(dc_lock_has_precedence(seen.restore, seen.restore));
}

TEST(the_restore_that_is_furthest_along_has_precedence)
{
    static const struct scene_case rows[] = {
        {"the same target", "", "s"},
        {"another name", "s.spec.target.name=other", ""},
        {"another kind", "s.spec.target.kind=Deployment", ""},
        {"both restore only PVCs",
         "s.spec.target.kind=PersistentVolumeClaim r.spec.target.kind=PersistentVolumeClaim",
         ""},
        {"a shared PVC", "s.spec=null s.status.volumes.0.claimName=data", "s"},
        {"the rival has failed", "s.status.phase=Failed", ""},
        {"it has failed but holds the stop",
         "s.status.phase=Failed s.status.stopped=true r.status.startTime=later", "s"},
        {"it is replacing", "s.status.replacing=true", "s is_first"},
        {"it started earlier", "r.status.startTime=later", "s is_first"},
        {"it started earlier, but this one is replacing", "r.status.startTime=later " REPLACING,
         "s"},
        {"it was created earlier", "r.metadata.creationTimestamp=later", "s is_first"},
        {"its name sorts first", "s.metadata.name=a", "a is_first"},
        {"a snapshot that holds no lock", SNAPSHOT, ""},
        {"a snapshot that is checking",
         SNAPSHOT "s.status.copy.phase=Checking s.metadata.name=a", "a"},
        {"a snapshot that holds the stop", SNAPSHOT "s.status.stopped=true", "s"},
        {"a snapshot of another workload",
         SNAPSHOT "s.status.stopped=true s.status.copy.workloads.0.name=other", ""},
        {"this one stops the rival's target",
         "r.spec.target=null r.status.copy.workloads=[{'kind':'StatefulSet','name':'db'}]",
         "s"},
        {"this one stops another workload",
         "r.spec.target=null r.status.copy.workloads=[{'name':'other'}] s.spec=null", ""},
        {"a third restore", THIRD, "s"},
        {"the third is replacing", THIRD "t.status.replacing=true", "t is_first"},
    };

    scene_check(RESTORE RIVAL, rows, DC_LEN(rows), describe_rival);
}

static void describe_pod(struct scene *s)
{
    DC_AUTO(dc_wr_observation_done) struct dc_wr_observation seen = {0};

    observe_restore(s, &seen);
    scene_add(s, seen.observed.blocking_pod[0], "blocks");
    scene_add(s, seen.observed.unrelated_pod[0], "stays");
}

#define MOUNTS "pod.spec.volumes.0.persistentVolumeClaim.claimName="
#define DEPLOYMENT                                \
    "db.kind=Deployment pod#pod-template-hash=h " \
    "pod.metadata.ownerReferences=[{'kind':'ReplicaSet','name':'db-h'}] "

TEST(any_pod_that_holds_an_old_pvc_blocks_the_restore)
{
    static const struct scene_case rows[] = {
        {"an unrelated pod", "", "blocks stays"},
        {"no target exists", "db=null", "blocks stays"},
        {"a finished pod", "pod.status.phase=Succeeded", "blocks stays"},
        {"an unscheduled pod", "pod.spec.nodeName=null", "blocks stays"},
        {"a finished pod without a node", "pod.spec.nodeName=null pod.status.phase=Succeeded",
         ""},
        {"it mounts the copy", MOUNTS "copy", "blocks stays"},
        {"it mounts another PVC", MOUNTS "other", ""},
        {"the PVC is replaced already", REBOUND, ""},
        {"the StatefulSet's pod", "pod.metadata.ownerReferences=[{'uid':'db'}]", "blocks"},
        {"the Deployment's pod", DEPLOYMENT, "blocks"},
        {"a pod without the template hash", DEPLOYMENT "pod.metadata.labels=null",
         "blocks stays"},
        {"the Deployment's succeeded pod", DEPLOYMENT "pod.status.phase=Succeeded",
         "blocks stays"},
        {"the Deployment's failed pod", DEPLOYMENT "pod.status.phase=Failed", "blocks stays"},
        {"an unrelated pod beside a VM", "db.kind=VirtualMachine", "blocks stays"},
        {"the VM's pod", "db.kind=VirtualMachine pod@kubevirt.io/domain=db", "blocks"},
    };

    scene_check(RESTORE POD, rows, DC_LEN(rows), describe_pod);
}

static void store_response(struct scene *s)
{
    struct dc_answer response = {.answer = DC_KUBE_DONE, .body = s->objects};
    DC_AUTO(dc_wr_related_done) struct dc_wr_related related = {0};
    dc_autojson json_t *restore = json_pack("{s{ss s[{ss}]}}", "status", "phase", "InProgress",
                                            "volumes", "volumeName", "pv");
    struct dc_err first = {0}, second = {0};

    if (dc_json_at(s->objects, "code"))
        response.answer =
            dc_json_int(s->objects, "code") == 403 ? DC_KUBE_DENIED : DC_KUBE_UNKNOWN;
    dc_wr_read_referenced_objects(&s->out, restore, &related);
    s->view->answers = &response;
    s->view->n_answers = 1;
    scene_add(s, dc_wr_store_namespace_responses(&related, NULL, s->view, &first) == 0, "list");
    scene_add(s, dc_wr_store_referenced_responses(&related, restore, s->view, &second) == 0,
              "get");
}

#define NO_ITEMS "items=[] "

TEST(an_incomplete_read_does_not_mean_that_objects_are_absent)
{
    static const struct scene_case rows[] = {
        {"a complete response", "", "list get"},
        {"a further page", "metadata.continue=next", "get"},
        {"no items", "items=null", "get"},
        {"a denied request", "code=403", ""},
        {"a server error", "code=500", ""},
    };

    scene_check(NO_ITEMS, rows, DC_LEN(rows), store_response);
}

TEST(related_objects_are_all_released)
{
    dc_autojson json_t *object = json_object();
    struct dc_wr_related related = {.restores = json_incref(object),
                                    .claims = json_incref(object),
                                    .volumes = json_incref(object),
                                    .revisions = json_incref(object),
                                    .undo_snapshots = json_incref(object),
                                    .claim_metadata = json_incref(object),
                                    .workloads = json_incref(object),
                                    .missing_references = json_incref(object),
                                    .pending_volumes = json_incref(object)};

    dc_wr_related_done(&related);
    assert_int_equal(object->refcount, 1);
    assert_null(related.restores);
    assert_null(related.pending_volumes);
}
