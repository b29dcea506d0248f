// SPDX-License-Identifier: Apache-2.0
/* test_restores_old_volumes.c - when a replaced PV is kept, and when it is freed. */
#include "restore_scene.h"

#include "lib/view_fixture.h"

#define CSI "old.spec.csi={'driver':'d','volumeHandle':'h'} "
#define INDEPENDENT                                                                \
    "class.kind=StorageClass class.provisioner=d old.spec.storageClassName=class " \
    "class@" DC_ANNOTATION_SNAPSHOTS_OUTLIVE_VOLUME "='true' "
#define KEPT                                                                      \
    "old.spec." POLICY "Retain old.status.phase=Released old@" DC_ANNOTATION_KEPT \
    "=HasSnapshots "                                                              \
    "old@" DC_PREFIX "replaced-claim-uid=data old@" DC_PREFIX "reclaim-policy=Delete "
#define CONTENT(handle) "{'spec':{'driver':'d','source':{'volumeHandle':'" handle "'}}}"
#define FREES                                                          \
    "patch:old ?uid ?uid ?resourceVersion -replaced-claim-uid " POLICY \
    "Delete -reclaim-policy -kept-because"

static void describe_dangers(struct scene *s)
{
    dc_autojson json_t *classes = scene_list(s, DC_KUBE_STORAGECLASS);
    dc_autojson json_t *pods = scene_list(s, DC_KUBE_POD);

    scene_add(s, dc_wr_endangers_snapshots(scene_get(s, "old"), classes), "snapshots");
    scene_add(s, dc_wr_endangers_writes(scene_get(s, "old"), pods), "writes");
}

static void deleting_a_pv_can_destroy_snapshots_and_writes(void **state)
{
    static const struct scene_row rows[] = {
        {"", "snapshots writes"},
        {"old.spec.csi=null", "writes"},
        {INDEPENDENT, "writes"},
        {"old.metadata=null", ""},
        {"old.spec." POLICY "Retain", ""},
        {KEPT, "writes"},
        {"pod.spec.nodeName=null", "snapshots"},
        {"pod.spec.volumes=null", "snapshots"},
    };

    (void)state;
    scene_check(RESTORE CSI POD, rows, DC_LEN(rows), describe_dangers);
}

static void keep_volume(struct scene *s)
{
    DC_AUTO(dc_wr_observation_done) struct dc_wr_observation seen = {0};
    struct dc_wr_plan plan;

    observe_restore(s, &seen);
    dc_wr_plan_next(&seen.observed, &plan);
    (void)dc_wr_add_requests(&s->out, &seen, &plan);
    scene_add_outcome(s);
}

static void a_kept_pv_is_retained_and_records_why(void **state)
{
    static const struct scene_row rows[] = {
        {CSI, "patch:old ?uid ?uid ?resourceVersion kept-because=HasSnapshots kept-for=n/data "
              "replaced-claim-uid=data reclaim-policy=Delete " POLICY "Retain OldVolumeKept"},
        {POD "r.status.undo.phase=Ready",
         "patch:old ?uid ?uid kept-because=MaybeUsed kept-for=n/data "
         "reclaim-policy=Delete " POLICY "Retain OldVolumeKept"},
    };

    (void)state;
    scene_check(RESTORE REPLACING, rows, DC_LEN(rows), keep_volume);
}

/* If the scene has a `continue_token`, that is the response to the reconciler's first request. */
static void reconcile_volume(struct scene *s)
{
    const struct dc_reconciler *r = &dc_wr_old_volume_reconciler;
    const struct dc_answer response = {
        .answer = dc_json_at(s->objects, "page.code") ? DC_KUBE_UNKNOWN : DC_KUBE_DONE,
        .body = dc_json_at(s->objects, "page")};

    if (dc_json_bool(s->objects, "lacks_crd"))
        view_lack(s->view, DC_KUBE_SNAPSHOTCONTENT);
    if (r->selects(s->view->config, scene_get(s, "old")))
        r->reconcile(s->view, scene_get(s, "old"), NULL, &s->out);
    if (response.body) {
        s->view->step = s->out.step;
        s->view->answers = &response;
        s->view->n_answers = 1;
        dc_outcome_done(&s->out);
        s->out = (struct dc_outcome){0};
        r->reconcile(s->view, scene_get(s, "old"), NULL, &s->out);
    }
    scene_add_outcome(s);
}

static void a_pv_is_freed_only_after_a_complete_list_without_its_snapshots(void **state)
{
    static const struct scene_row rows[] = {
        {"", "list:VolumeSnapshotContent"},
        {"page.items=[" CONTENT("other") "]", FREES},
        {"page.items=[" CONTENT("other") "," CONTENT("h") "]", "wake=60000"},
        {"page.metadata.continue=next", "list:VolumeSnapshotContent continue=next"},
        {"page.code=500", "wake=60000"},
        {"c=" CONTENT("h") " c.kind=VolumeSnapshotContent", ""},
        {"lacks_crd=true", ""},
        {INDEPENDENT, FREES},
        {"old.status.phase=Bound", ""},
        {"old.spec." POLICY "Delete", ""},
        {"old" DELETING, ""},
        {"old@" DC_ANNOTATION_KEPT "=MaybeUsed", ""},
        {"old.spec.claimRef.uid=other", ""},
    };

    (void)state;
    scene_check(RESTORE CSI KEPT, rows, DC_LEN(rows), reconcile_volume);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(deleting_a_pv_can_destroy_snapshots_and_writes),
        cmocka_unit_test(a_kept_pv_is_retained_and_records_why),
        cmocka_unit_test(a_pv_is_freed_only_after_a_complete_list_without_its_snapshots),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
