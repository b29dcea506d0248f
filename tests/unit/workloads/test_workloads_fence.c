// SPDX-License-Identifier: Apache-2.0
/* test_workloads_fence.c - the labels and the probes of the fence. */
#include "stop_scene.h"

#include "lib/test.h"
#include "runtime/stop_names.h"
#include "workloads/fence.h"

#define LABEL    "#" DC_LABEL_STOPPING
#define BASE     SNAPSHOT "n.kind=Namespace n.metadata.resourceVersion=rv "
#define HELD     STOPPING "op.status.copy.phase=Stopping "
#define LABELLED "n" LABEL "=op op" LABEL "=yes "

static void add_request(struct scene *s, const struct dc_kube_request *r)
{
    const json_t *label =
        json_object_get(dc_json_at(r->body, "metadata.labels"), DC_LABEL_STOPPING);

    assert_true(r->verb == DC_KUBE_MERGE_PATCH &&
                dc_json_text_is(scene_get(s, r->ref.name), "kind",
                                dc_kube_resource(r->ref.kind)->kind));
    assert_true(r->dry_run == !label && r->dry_run == s->out.tolerates_4xx);
    if (label)
        scene_add(s, true, "%s=%s%s", r->ref.name,
                  json_is_null(label) ? "" : json_string_value(label),
                  dc_json_text_or_empty(r->body, "metadata.resourceVersion"));
    else
        scene_add(s, true, "probe%s", dc_json_annotation(r->body, DC_PREFIX "fence-probe"));
}

static void sync_once(struct scene *s, struct dc_fence *fence)
{
    const struct dc_err error = {.msg = "(etcd)"};

    s->view->now_ms = 1000000 + (uint64_t)dc_json_int(s->objects, "ms");
    s->view->last_error = dc_json_bool(s->objects, "hasError") ? &error : NULL;
    dc_outcome_done(&s->out);
    scene_add(s, dc_fence_sync(s->view, scene_get(s, "op"), fence, &s->out), "go");
    for (size_t i = 0; i < s->out.n_requests; i++)
        add_request(s, &s->out.requests[i]);
    scene_add(s, s->out.wake_ms > 0, "wait%d", (int)s->out.wake_ms);
    scene_add(s, s->out.events, "event");
    scene_add(
        s, strstr(dc_json_text_or_empty(json_array_get(s->out.events, 0), "message"), "admits"),
        "until-admitted");
    assert_int_equal(s->out.step, s->out.n_requests > 0 ? DC_FENCE_STEP : 0);
    scene_add(s, strstr(fence->problem, "snapshot-fence is missing"), "no-snapshot-policy");
    scene_add(s, strstr(fence->problem, "move-fence is missing"), "no-move-policy");
    scene_add(s, strstr(fence->problem, error.msg), "error");
    s->view->last_error = NULL;
    scene_answer_requests(s);
}

/* Reconciles once, and again after each of the changes in the scene's keys then1 to then6. */
static void sync_fence(struct scene *s)
{
    struct dc_fence fence = {0};
    char key[] = "then1";

    sync_once(s, &fence);
    for (const json_t *changes; (changes = json_object_get(s->objects, key)); key[4]++) {
        scene_change(s, json_is_string(changes) ? json_string_value(changes) : "");
        scene_add(s, true, "|");
        sync_once(s, &fence);
    }
}

#define LABELS "n=op op=true"
#define UP                                                                  \
    "then1='write.workloadsnapshots=denied write.workloadrestores=denied' " \
    "errorBody.message='denied request: the fence is up' then2=0 "
#define RAISED      LABELS " | probe0 | go"
#define FENCED_MOVE MOVE "op.status.stopped=false op.status.fenced=true "

static const struct scene_case a_fence_counts_once_the_api_server_enforces_it[] = {
    {"a snapshot", UP "then3=0", RAISED " | go"},
    {"it is copying", UP "op.status.copy.phase=Copying", RAISED},
    {"a move", UP FENCED_MOVE, RAISED},
    {"a move has failed, but is still fenced", UP FENCED_MOVE "op.status.phase=Failed", RAISED},
    {"a deleted move has to finish its swap",
     UP FENCED_MOVE "op.status.replacing=true op" DELETING, RAISED},
    {"the next group", UP "then3=op.status.copy.group=1 then4=0",
     RAISED " | " LABELS " | probe1"},
    {"a label is removed", UP "then3=n.metadata.labels=null", RAISED " | " LABELS},
    {"it is removed between two probes",
     "then1=0 then2=n.metadata.labels=null then3='ms=200 n" LABEL "=op'",
     LABELS " | probe0 | " LABELS " | probe0"},
    {"the operation's label is not cached", "op.metadata.labels=null then1=0",
     LABELS " | " LABELS},
    {"the namespace's label is another operation's", "write.namespaces=timeout then1=0",
     LABELS " | " LABELS},
    {"the policy lags behind", "then1=0 then2=0 then3=ms=199 then4=ms=200",
     LABELS " | probe0 | wait200 | wait1 | probe0"},
    {"another policy denies the probe", UP "errorBody.message=no",
     LABELS " | probe0 | wait200"},
    {"a long wait is reported", "then1=ms=1999 then2=ms=2000",
     LABELS " | probe0 | wait200 event"},
    {"the policy is missing", "then1=ms=89999 then2=ms=90000 then3=n.metadata.labels=null",
     LABELS " | probe0 event | go no-snapshot-policy | go no-snapshot-policy"},
    {"that of a move", FENCED_MOVE "then1=ms=90000", LABELS " | go no-move-policy"},
    {"the requests keep failing", "hasError=true then1=ms=90000", LABELS " | go error"},
    {"a slow confirmation is in time", UP "then2=ms=90000", RAISED},
};

SCENE_TEST(a_fence_counts_once_the_api_server_enforces_it, BASE HELD LABELLED, sync_fence);

static const struct scene_case pods_are_started_once_the_fence_is_down[] = {
    {"the snapshot has copied", "op.status.copy.phase=Starting then1=0", "probe0 | go"},
    {"it has failed", "op.status.phase=Failed then1=0", "probe0 | go"},
    {"it was deleted", "op" DELETING "then1=0", "probe0 | go"},
    {"the labels are not needed for that",
     "op" DELETING "n.metadata.labels=null then1=0 then2=0", "probe0 | go | go"},
    {"the fence was confirmed before", UP "then3=op.status.copy.phase=Starting then4=0",
     RAISED " | probe0 | wait200"},
    {"a long wait is reported", "op" DELETING "write.workloadsnapshots=denied then1=ms=2000",
     "probe0 | wait200 event until-admitted"},
    {"that wait has an end too", "op" DELETING "write.workloadsnapshots=denied then1=ms=90000",
     "probe0 | go"},
};

SCENE_TEST(pods_are_started_once_the_fence_is_down, BASE HELD LABELLED, sync_fence);

#define OTHER(kind, field) "t.kind=" kind " t.status." field "=true "

static const struct scene_case the_labels_are_removed_after_the_last_stop[] = {
    {"there are none", "n.metadata.labels=null op.metadata.labels=null", "go"},
    {"the namespace comes first", "then1=n.metadata.labels=null then2=op.metadata.labels=null",
     "n=rv | op= | go"},
    {"another snapshot needs the label", OTHER("WorkloadSnapshot", "stopped"), "op="},
    {"a move needs it", OTHER("WorkloadRestore", "fenced"), "op="},
    {"that is in another namespace",
     OTHER("WorkloadRestore", "fenced") "t.metadata.namespace=m", "n=rv"},
    {"the label is another operation's", "op.metadata.labels=null", "go"},
    {"it cannot be removed", "then1=0 then2=0 then3=0 then4=0 then5=0",
     "n=rv | n=rv | n=rv | n=rv | n=rv | go"},
    {"a removal confirms nothing",
     STOPPING "write.workloadsnapshots=denied then1='op.status.stopped=false' "
              "then2=op.status.stopped=true",
     "probe0 | n=rv | wait200"},
};

SCENE_TEST(the_labels_are_removed_after_the_last_stop, BASE LABELLED, sync_fence);

static void reconcile_namespace(struct scene *s)
{
    scene_reconcile(s, &dc_fence_namespace_reconciler, "n");
    scene_add_writes(s);
}

static const struct scene_case no_label_outlives_its_operation[] = {
    {"the operation is gone", "op=null", "patch:n"},
    {"it is still stopping", STOPPING, ""},
    {"there is no label", "n.metadata.labels=null", "not-selected"},
};

SCENE_TEST(no_label_outlives_its_operation, BASE LABELLED, reconcile_namespace);
