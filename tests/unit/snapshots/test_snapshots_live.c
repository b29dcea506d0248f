// SPDX-License-Identifier: Apache-2.0
/* test_snapshots_live.c - when a live snapshot lets its exports read, and when it has succeeded. */
#include <string.h>

#include "lib/scene.h"
#include "lib/test.h"
#include "runtime/names.h"
#include "snapshots/plan.h"

static const char *const steps[DC_WS_LIVE_STEPS] = {"absent", "starting", "partly", "prepared",
                                                    "read",   "stored",   "failed"};

/* --- The plan --- */

#define FLAG(field) .field = dc_json_bool(s->objects, #field)

static void plan_live(struct scene *s)
{
    struct dc_ws_observed o = {
        .phase = DC_WS_IN_PROGRESS,
        .age_s = dc_json_int(s->objects, "age"),
        .deadline_s = 300,
        .ready_deadline_s = 900,
        .freeze = {FLAG(has_hooks), FLAG(frozen), FLAG(thawed), FLAG(timeout_indicated),
                   .frozen_by_this_process = !dc_json_bool(s->objects, "restarted"),
                   .ran = {FLAG(expired), .post = dc_json_bool(s->objects, "thawing")
                                                      ? DC_WS_HOOK_RUNNING
                                                      : DC_WS_HOOK_NOT_STARTED}},
        .live = {.phase = dc_get_live_phase(json_object_get(s->objects, "s")),
                 .export = dc_json_str(s->objects, "export"),
                 .message = "a cause"}};
    struct dc_ws_plan p;

    for (size_t i = 0; i < DC_LEN(steps); i++)
        o.live.exports[i] = (unsigned)dc_json_int(s->objects, steps[i]);
    dc_ws_plan_live(&o, &p);
    scene_add(s, p.phase != DC_WS_IN_PROGRESS || strcmp(p.reason, "InProgress") != 0, "%s/%s",
              dc_ws_phase_name(p.phase), p.reason);
    scene_add(s, p.action == DC_WS_READ_LIVE, "read");
    scene_add(s, p.action == DC_WS_END_LIVE, "end");
    scene_add(s, p.indication, "%s", p.indication);
    scene_add(s, p.indication && !p.indication_text[0], "unexplained");
    SCENE_FLAG(s, p, cut);
    SCENE_FLAG(s, p, ready);
    SCENE_FLAG(s, p, is_stored);
    scene_add(s, dc_ws_live_delays_hooks(&o), "delays");
    scene_add(s, p.wait_s != 30 && p.phase == DC_WS_IN_PROGRESS, "wait=%d", (int)p.wait_s);
    scene_add(s, strstr(p.message, "a cause"), "'cause'");
    scene_add(s, strstr(p.message, "only in a bucket"), "'bucket'");
    scene_add(s, !p.message[0], "silent");
}

#define PHASE(name) "s.status={'phase':'InProgress','live':{'phase':'" name "'}} "

static const struct scene_case reading_begins_when_the_pods_are_ready[] = {
    {"there is no export", "", "delays 'bucket'"},
    {"there never is one", "age=300", "Failed/DeadlineExceeded delays 'bucket'"},
    {"the deadline is near", "age=299", "delays wait=1 'bucket'"},
    {"the child is not created yet", "absent=1 export=e", "delays 'cause'"},
    {"its pods are starting", "starting=1 age=200", "delays"},
    {"they are ready", "prepared=1", "read"},
    {"they are ready too late", "prepared=1 age=300", "Failed/DeadlineExceeded"},
    {"some are ready", "partly=1", "read"},
    {"another bucket's are all ready", "partly=1 prepared=1", "read"},
    {"hooks wait for all of them", "partly=1 has_hooks=true age=149", "delays"},
    {"but only for half of the deadline", "partly=1 has_hooks=true age=150", "read"},
    {"hooks wait for another bucket", "prepared=1 starting=1 has_hooks=true", "delays"},
    {"and for a third", "prepared=1 starting=1 absent=1 has_hooks=true", "delays"},
    {"hooks can run", "prepared=2 has_hooks=true", "read"},
    {"another bucket has no child yet", "prepared=1 absent=1", "delays"},
    {"a pod is lost during the freeze", "starting=1 frozen=true", "read"},
    {"a pod is lost after the thaw", "starting=1 thawed=true", "read"},
    {"the export has given up", "failed=1 export=e", "Failed/BackupFailed delays 'cause'"},
    {"another one has not", "failed=1 prepared=1", "read"},
    {"another one has no child yet", "failed=1 absent=1", "delays"},
};
SCENE_TEST(reading_begins_when_the_pods_are_ready, PHASE("Preparing"), plan_live);

static const struct scene_case manifests_wait_for_the_thaw[] = {
    {"an export reads", "starting=1 age=800", ""},
    {"it has not noticed its turn", "prepared=1", ""},
    {"it has noticed that for some volumes", "partly=1", ""},
    {"another one reads meanwhile", "partly=1 starting=1", ""},
    {"it reads for too long", "starting=1 age=900", "Failed/DeadlineExceeded"},
    {"one of two has read", "starting=1 read=1", ""},
    {"all have read", "read=1", "end cut"},
    {"the other one has given up", "read=1 failed=1 absent=1", "end cut"},
    {"the workload is frozen", "read=1 has_hooks=true frozen=true", "cut"},
    {"it is thawed", "read=1 has_hooks=true thawed=true", "end cut"},
    {"all have given up", "failed=1", "Failed/BackupFailed"},
    {"the export is deleted", "", "Failed/BackupFailed"},
};
SCENE_TEST(manifests_wait_for_the_thaw, PHASE("Reading"), plan_live);

static const struct scene_case reading_after_the_thaw_is_not_quiesced[] = {
    {"a second export reads during the freeze", "frozen=true", ""},
    {"it reads during the thaw", "frozen=true thawing=true", "QuiesceTimeout"},
    {"it reads after the thaw", "thawed=true", "QuiesceTimeout"},
    {"that is already reported", "thawed=true timeout_indicated=true", ""},
    {"the time limit is reported instead", "frozen=true thawing=true expired=true", ""},
    {"a previous process may have thawed", "frozen=true restarted=true", "QuiesceTimeout"},
    {"it had no reason to", "frozen=true restarted=true read=0", ""},
    {"there are no hooks", "has_hooks=false restarted=true", ""},
};
SCENE_TEST(reading_after_the_thaw_is_not_quiesced,
           PHASE("Reading") "has_hooks=true read=1 starting=1 ", plan_live);

static const struct scene_case success_needs_a_stored_backup[] = {
    {"the manifests are missing", "read=1 stored=1", "cut"},
    {"they stay missing", "read=1 age=900", "Failed/DeadlineExceeded cut"},
    {"they are stored", "stored=1", "Succeeded/Stored cut is_stored"},
    {"an export has come too late", "stored=1 starting=1", "Succeeded/Stored cut is_stored"},
    {"the export is deleted", "starting=1", "Failed/BackupFailed"},
};
SCENE_TEST(success_needs_a_stored_backup, PHASE("Read"), plan_live);

/* --- The exports --- */

static void observe_exports(struct scene *s)
{
    s->view->wall_ms = 3400000;
    const struct dc_ws_live live = dc_ws_observe_live(s->view, scene_get(s, "s"));

    for (size_t i = 0; i < DC_LEN(steps); i++)
        for (unsigned n = 0; n < live.exports[i]; n++)
            scene_add(s, true, "%s", steps[i]);
    scene_add(s, live.export, "%s:%s", live.export, live.message);
    scene_add(s, live.phase != DC_LIVE_READING, "wrong-phase");
}

// clang-format off
#define EXPORT(key, source) \
    key ".kind=VolumeExport " key ".spec={'source':{'kind':'WorkloadSnapshot','name':'" source \
    "'},'destination':{'s3':{}}} "
#define LIVE \
    "s.kind=WorkloadSnapshot s.spec.deadlineSeconds=300 s#" DC_LABEL_SCHEDULE "=db " \
    PHASE("Reading") "s.status.volumes=[{},{}] " EXPORT("e", "s") "e.status.servers=[{},{}] "
#define READY(reason) "e.status.conditions=[{'type':'Ready','reason':'" reason "','message':'m'}] "
#define STALLED(time) \
    "e.status.conditions=[{'type':'Stalled','status':'True','lastTransitionTime':" \
    "'1970-01-01T00:" time "Z'}] "
#define VOLUMES(first, second) "e.status.push.volumes=[{" first "},{" second "}] "
#define DONE   "'completionTime':'t'"
#define PARENT EXPORT("p", "db")
// clang-format on

static const struct scene_case each_destination_is_counted_once[] = {
    {"an export is new", "", "starting"},
    {"it waits", READY("ReaderBlocked"), "starting e:m"},
    {"it runs", READY("Pushing") "e.status.phase=Running", "starting"},
    {"one volume is prepared", "e.status.servers.1.prepared=true", "partly"},
    {"both are", READY("Starting") "e.status.servers=[{'prepared':true},{'prepared':true}]",
     "prepared"},
    {"one is stored", VOLUMES(DONE, ""), "starting"},
    {"both are", VOLUMES(DONE, DONE), "read"},
    {"the other is skipped", VOLUMES(DONE, "'error':'e'"), "read"},
    {"the manifests are stored", READY("Pushed") "e.status.push.completionTime=t", "stored"},
    {"it cannot read", READY("Unsupported"), "failed e:m"},
    {"it reads another volume", READY("Unsupported") "e.status.servers.1.node=a",
     "starting e:m"},
    {"it has stored another volume", READY("Unsupported") VOLUMES(DONE, ""), "starting e:m"},
    {"it reads the only volume", "e.status.servers=[{'node':'a'}]", "starting"},
    {"the reader pod refuses it", READY("Unsupported") "e.status.servers=[{'node':'a'}]",
     "failed e:m"},
    {"it makes its last attempt", "e.status.servers=[{'node':'a','generation':10}]",
     "starting"},
    {"it begins another", "e.status.servers=[{'node':'a','generation':11}]", "failed"},
    {"another volume has attempts left",
     "e.status.servers=[{'node':'a','generation':11},{'node':'a'}]", "starting"},
    {"it is stalled", STALLED("51:41"), "starting"},
    {"it stays stalled", STALLED("51:40"), "failed"},
    {"it has recovered", STALLED("51:40") "e.status.conditions.0.status=False", "starting"},
    {"it is being deleted", "e" DELETING, ""},
    {"it is a download", "e.spec.destination=null", ""},
    {"it exports a PVC", "e.spec.source.kind=PersistentVolumeClaim", ""},
    {"it has begun with this snapshot", "e.status.sourceUID=s", "starting"},
    {"it belongs to an earlier one", "e.status.sourceUID=old", ""},
    {"the schedule's export has no child", PARENT, "absent starting"},
    {"it has one", PARENT "e.metadata.ownerReferences=[{'uid':'p'}]", "starting"},
    {"it lists the backup", PARENT "p.status.snapshots=[{'name':'s'}] e=null", "stored"},
    {"it is being deleted", PARENT "p" DELETING "e=null", ""},
};
SCENE_TEST(each_destination_is_counted_once, LIVE, observe_exports);
