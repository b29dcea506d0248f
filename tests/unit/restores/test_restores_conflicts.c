// SPDX-License-Identifier: Apache-2.0
/* test_restores_conflicts.c - the pods and other restores that hold up a restore. */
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

static void the_restore_that_is_furthest_along_has_precedence(void **state)
{
    static const struct scene_row rows[] = {
        {"", "s"},
        {"s.spec.target.name=other", ""},
        {"s.spec.target.kind=Deployment", ""},
        {"s.spec.target.kind=PersistentVolumeClaim r.spec.target.kind=PersistentVolumeClaim",
         ""},
        {"s.spec=null s.status.volumes.0.claimName=data", "s"},
        {"s.status.phase=Failed", ""},
        {"s.status.phase=Failed s.status.stopped=true r.status.startTime=later", "s"},
        {"s.status.replacing=true", "s is_first"},
        {"r.status.startTime=later", "s is_first"},
        {"r.status.startTime=later " REPLACING, "s"},
        {"r.metadata.creationTimestamp=later", "s is_first"},
        {"s.metadata.name=a", "a is_first"},
        {SNAPSHOT, ""},
        {SNAPSHOT "s.status.copy.phase=Checking s.metadata.name=a", "a"},
        {SNAPSHOT "s.status.stopped=true", "s"},
        {SNAPSHOT "s.status.stopped=true s.status.copy.workloads.0.name=other", ""},
        {"r.spec.target=null r.status.copy.workloads=[{'kind':'StatefulSet','name':'db'}]",
         "s"},
        {"r.spec.target=null r.status.copy.workloads=[{'name':'other'}] s.spec=null", ""},
        {THIRD, "s"},
        {THIRD "t.status.replacing=true", "t is_first"},
    };

    (void)state;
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

static void any_pod_that_holds_an_old_pvc_blocks_the_restore(void **state)
{
    static const struct scene_row rows[] = {
        {"", "blocks stays"},
        {"db=null", "blocks stays"},
        {"pod.status.phase=Succeeded", "blocks stays"},
        {"pod.spec.nodeName=null", "blocks stays"},
        {"pod.spec.nodeName=null pod.status.phase=Succeeded", ""},
        {MOUNTS "copy", "blocks stays"},
        {MOUNTS "other", ""},
        {REBOUND, ""},
        {"pod.metadata.ownerReferences=[{'uid':'db'}]", "blocks"},
        {DEPLOYMENT, "blocks"},
        {DEPLOYMENT "pod.metadata.labels=null", "blocks stays"},
        {DEPLOYMENT "pod.status.phase=Succeeded", "blocks stays"},
        {DEPLOYMENT "pod.status.phase=Failed", "blocks stays"},
        {"db.kind=VirtualMachine", "blocks stays"},
        {"db.kind=VirtualMachine pod@kubevirt.io/domain=db", "blocks"},
    };

    (void)state;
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
    scene_add(s, dc_wr_store_referenced_responses(&related, s->view, &second) == 0, "get");
}

#define NO_ITEMS "items=[] "

static void an_incomplete_read_does_not_mean_that_objects_are_absent(void **state)
{
    static const struct scene_row rows[] = {
        {"", "list get"},      {"metadata.continue=next", "get"},
        {"items=null", "get"}, {"code=403", ""},
        {"code=500", ""},
    };

    (void)state;
    scene_check(NO_ITEMS, rows, DC_LEN(rows), store_response);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_restore_that_is_furthest_along_has_precedence),
        cmocka_unit_test(any_pod_that_holds_an_old_pvc_blocks_the_restore),
        cmocka_unit_test(an_incomplete_read_does_not_mean_that_objects_are_absent),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
