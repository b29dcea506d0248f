// SPDX-License-Identifier: Apache-2.0
/* test_exports_push_plan.c - when a backup counts as stored, and when its copy may go. */
#include "lib/scene.h"
#include "lib/test.h"

#include <string.h>

#include "exports/transfer/push.h"

#define IS(fact)   dc_json_bool(s->objects, fact)
#define TEXT(fact) dc_json_text_or_empty(s->objects, fact)

#define UPLOADING    "node=a "
#define UPLOADED     "done=1 stopped=true node=null "
#define ALL_UPLOADED UPLOADED "workload=true all=true "
#define SKIPPED      "workload=true e.status.push.error=x "
#define BACKOFF      "failure=Timeout retry=200 "

static enum dc_quota_room get_room(const struct scene *s)
{
    static const char *const names[] = {"", "ample", "tight", "taken", "exceeded"};
    enum dc_quota_room room = DC_QUOTA_UNLIMITED;

    while (strcmp(TEXT("room"), names[room]) != 0)
        room++;
    return room;
}

static enum dc_reader_state get_reader_state(const struct scene *s)
{
    return IS("reader") ? DC_READER_READY : IS("ending") ? DC_READER_ENDING : DC_READER_NONE;
}

static void plan_push(struct scene *s)
{
    static const char *const phases[] = {[DC_EX_PENDING] = "pending",
                                         [DC_EX_RUNNING] = "running",
                                         [DC_EX_SUCCEEDED] = "SUCCEEDED"};
    static const char *const actions[] = {[DC_EX_COPY] = "copy",
                                          [DC_EX_START] = "start",
                                          [DC_EX_STOP] = "stop",
                                          [DC_EX_UNLOCK] = "unlock",
                                          [DC_EX_END_READER] = "end-reader",
                                          [DC_EX_DELETE_COPY] = "delete-copy",
                                          [DC_EX_DELETE] = "delete-export",
                                          [DC_EX_READ_CREDENTIALS] = "credentials",
                                          [DC_EX_RESERVE_PREFIX] = "reserve",
                                          [DC_EX_STORE_MANIFESTS] = "manifests"};
    struct dc_ex_memory memory = {
        .confirmation = IS("read")        ? DC_EX_AWAITS_CONFIRMATION
                        : IS("confirmed") ? DC_EX_CONFIRMED
                                          : DC_EX_UNCONFIRMED,
        .transfer = {.verifies = IS("verifies"), .done_s = dc_json_int(s->objects, "done")}};
    struct dc_ex_volume v = {
        .memory = &memory,
        .observed = {.now_s = 100,
                     .asked_s = 100,
                     .claim = "data",
                     .snapshot = IS("uncopied") ? "s" : "",
                     .obstacle = "",
                     .copy_trouble = "",
                     .room = get_room(s),
                     .unsupported = "",
                     .exists = !IS("uncopied"),
                     .bound = !IS("uncopied"),
                     .user = TEXT("pod"),
                     .node = TEXT("node"),
                     .choice = "b",
                     .agent_ready = true,
                     .served = IS("stopped") ? DC_EX_STOPPED : DC_EX_READABLE,
                     .outdated = IS("written"),
                     .awaits_pods = IS("lagging"),
                     .reader.state = get_reader_state(s),
                     .has_own_copy = IS("copy"),
                     .worker.remains = IS("worker"),
                     .read_lock.state =
                         IS("locked") ? DC_READ_LOCK_ATTACHED : DC_READ_LOCK_NONE,
                     .failure = TEXT("failure"),
                     .failure_text = "",
                     .retry_s = dc_json_int(s->objects, "retry")},
    };
    const struct dc_ex_pushing pushing = {.has_credentials = !IS("anonymous"),
                                          .has_reader = IS("readers"),
                                          .awaits_verdict = IS("frozen"),
                                          .obstacle = dc_json_str(s->objects, "obstacle"),
                                          .expires_s = IS("expired") ? 1 : DC_EX_NEVER,
                                          .is_workload = IS("workload"),
                                          .needs_prefix = IS("unreserved"),
                                          .all_stored = IS("all"),
                                          .missing = dc_json_str(s->objects, "missing"),
                                          .volume_error = dc_json_str(s->objects, "error"),
                                          .has_copy = IS("holds"),
                                          .quota_holder = dc_json_str(s->objects, "holder"),
                                          .losses = IS("losses"),
                                          .complete_s = IS("manifests")};

    dc_ex_observe_transfer(dc_json_at(s->objects, "e"), 0, &v);
    if (IS("cleanup"))
        dc_ex_plan_cleanup(&v.observed, &v.plan);
    else
        dc_ex_plan_push(&v.observed, &pushing, !IS("second"), &v.plan);
    scene_add(s, true, "%s %s", phases[v.plan.phase], v.plan.reason);
    scene_add(s, actions[v.plan.action], "%s", actions[v.plan.action]);
    SCENE_FLAG(s, v.plan, unknown);
    scene_add(s, strstr(v.plan.message, "partial"), "partial");
    scene_add(s, strstr(v.plan.message, "could not be read"), "unreadable");
    scene_add(s, v.plan.deferral == DC_EX_AWAITS_QUOTA, "deferred=%lld",
              (long long)v.plan.wake_s);
    scene_add(s, strstr(v.plan.message, "Degraded"), "degraded");
    scene_add(s, strstr(v.plan.message, "no pod has"), "checking");
    scene_add(s, v.plan.wake_s == 101, "soon");
    scene_add(s, strstr(v.plan.message, "reader pod") && !v.plan.node[0], "released");
    scene_add(s, v.observed.stored_s > 1, "earlier");
}

TEST(an_upload_needs_an_unused_pvc_and_a_reserved_prefix)
{
    static const struct scene_case rows[] = {
        {"uploading", "", "running Pushing"},
        {"verifying", "verifies=true", "running Verifying"},
        {"the pods are not all known yet", "read=true lagging=true",
         "running Pushing checking"},
        {"the agent awaits its confirmation", "read=true", "running Pushing start"},
        {"the agent is publishing", "confirmed=true", "running Pushing soon"},
        {"the agent is reading it back", "confirmed=true verifies=true", "running Verifying"},
        {"no node yet", "node=null", "pending Starting start"},
        {"a lock is left over", "node=null locked=true", "pending Starting unlock"},
        {"a pod uses the PVC", "pod=p", "pending SourceInUse stop"},
        {"no credentials yet", "anonymous=true", "pending Starting credentials unknown"},
        {"reading the credentials has failed", "anonymous=true " BACKOFF, "pending Timeout"},
        {"the prefix is not reserved", "unreserved=true node=null", "running Pushing reserve"},
        {"credentials come before the prefix", "unreserved=true anonymous=true",
         "pending Starting credentials unknown"},
        {"a failed reservation is due again", "unreserved=true failure=Timeout",
         "pending Timeout reserve"},
        {"a failed reservation backs off", "unreserved=true " BACKOFF, "pending Timeout"},
        {"the prefix is taken", "unreserved=true " BACKOFF "failure=FolderTaken",
         "pending FolderTaken stop"},
    };

    scene_check(UPLOADING, rows, DC_LEN(rows), plan_push);
}

TEST(success_needs_an_undisturbed_upload_and_the_manifests)
{
    static const struct scene_case rows[] = {
        {"uploaded and released", UPLOADED, "SUCCEEDED Pushed"},
        {"the recorded time is kept",
         UPLOADED "e.status.push.completionTime=1970-01-01T00:00:05Z",
         "SUCCEEDED Pushed earlier"},
        {"the volume was written to", UPLOADED "written=true", "pending Starting start"},
        {"a pod may have been missed", UPLOADED "lagging=true", "running Pushing checking"},
        {"the reader pod runs", UPLOADED "node=a reader=true",
         "running Pushing end-reader released"},
        {"the reader pod is terminating", UPLOADED "ending=true", "running Pushing released"},
        {"another volume has a reader pod", ALL_UPLOADED "readers=true", "running Pushing"},
        {"a live snapshot is still frozen", ALL_UPLOADED "frozen=true", "running Pushing"},
        {"a live snapshot has ended", ALL_UPLOADED "frozen=true obstacle=ended",
         "pending Unsupported"},
        {"it has ended after the manifests",
         ALL_UPLOADED "frozen=true obstacle=ended manifests=true", "SUCCEEDED Pushed"},
        {"stopped before the end", UPLOADED "done=0", "pending Starting start"},
        {"uploaded but not released", "done=1", "running Pushing"},
        {"the manifests are due", ALL_UPLOADED, "running Pushing manifests"},
        {"other volumes are missing", ALL_UPLOADED "all=false", "running Pushing"},
        {"only the first volume stores the manifests", ALL_UPLOADED "second=true",
         "running Pushing"},
        {"the reservation comes first", ALL_UPLOADED "unreserved=true",
         "running Pushing reserve"},
        {"storing the manifests backs off", ALL_UPLOADED BACKOFF, "pending Timeout"},
        {"a stored volume is still attached",
         "workload=true all=true e.status.push.completionTime=1970-01-01T00:00:01Z",
         "running Pushing stop"},
        {"the manifests are stored", ALL_UPLOADED "manifests=true", "SUCCEEDED Pushed"},
        {"the backup has a loss", ALL_UPLOADED "manifests=true losses=true",
         "SUCCEEDED Pushed degraded"},
        {"a volume is missing from the snapshot", ALL_UPLOADED "manifests=true missing=logs",
         "SUCCEEDED Pushed partial"},
        {"a volume could not be read", ALL_UPLOADED "manifests=true missing=logs error=x",
         "SUCCEEDED Pushed partial unreadable"},
        {"a skipped volume is released", SKIPPED, "running Pushing stop"},
        {"its late upload does not count", SKIPPED UPLOADED "done=5", "running Pushing"},
    };

    scene_check(UPLOADING, rows, DC_LEN(rows), plan_push);
}

TEST(a_temporary_pvc_is_deleted_after_its_last_reader)
{
    static const struct scene_case rows[] = {
        {"no reader is left", "copy=true", "SUCCEEDED Pushed delete-copy"},
        {"an agent still has it", "copy=true node=a", "SUCCEEDED Pushed"},
        {"a worker remains", "copy=true worker=true", "SUCCEEDED Pushed"},
        {"the workload is not complete", "copy=true workload=true",
         "running Pushing delete-copy"},
        {"the manifests come first", "copy=true workload=true all=true",
         "running Pushing manifests"},
        {"a failing volume gives up its PVC", "cleanup=true copy=true",
         "pending Starting delete-copy"},
        {"its agent stops first", "cleanup=true copy=true node=a stopped=false",
         "pending Starting stop"},
        {"its reader pod ends first", "cleanup=true copy=true reader=true",
         "running Pushing end-reader released"},
        {"its lock is removed first", "cleanup=true copy=true locked=true",
         "pending Starting unlock"},
        {"the export has expired", "copy=true expired=true", "SUCCEEDED Pushed delete-export"},
    };

    scene_check(UPLOADED, rows, DC_LEN(rows), plan_push);
}

TEST(a_temporary_pvc_takes_quota_only_when_it_can_be_uploaded)
{
    static const struct scene_case rows[] = {
        {"no quota", "holds=true unreserved=true", "pending Copying copy"},
        {"ample quota", "room=ample holds=true", "pending Copying copy"},
        {"the first PVC fits", "room=tight holder=x", "pending Copying copy"},
        {"a second one barely fits", "room=tight holds=true", "running Copying deferred=160"},
        {"the previous PVC is still charged", "room=taken", "running Copying deferred=160"},
        {"another export has the quota", "room=taken holder=x",
         "running WaitingForQuota deferred=160"},
        {"both have a part of it", "room=taken holder=x holds=true",
         "running Copying deferred=160"},
        {"the quota is too small", "room=exceeded holds=true", "pending Copying copy"},
        {"the destination comes first", "room=tight unreserved=true",
         "running Pushing reserve"},
        {"the PVC exists", "room=taken uncopied=false", "pending Starting start"},
        {"it was deleted during the upload", "room=taken node=a", "pending Copying stop"},
    };

    scene_check("uncopied=true workload=true", rows, DC_LEN(rows), plan_push);
}

#define COPY                                                                                  \
    "e.kind=VolumeExport e.spec.source={'kind':'VolumeSnapshot','name':'vs'} "                \
    "c.kind=PersistentVolumeClaim c.status.phase=Bound c.spec.volumeName=pv "                 \
    "c.metadata={'name':'export-e','ownerReferences':[{'uid':'e'}]} "                         \
    "c#" DC_LABEL_TEMPORARY "=x "                                                             \
    "c.spec.dataSourceRef={'apiGroup':'" DC_KUBE_GROUP "','kind':'Clone','name':'export-e'} " \
    "pv.kind=PersistentVolume pv.spec.claimRef.uid=c pv@" DC_ANNOTATION_POPULATED_FROM "=n/x "

static void observe_copy(struct scene *s)
{
    static const struct dc_agent_settings settings;
    struct dc_ex_context context = {.settings = &settings};
    DC_AUTO(dc_ex_export_done) struct dc_ex_export x = {0};
    struct dc_ex_memories memories = {0};

    s->view->context = &context;
    dc_ex_observe(s->view, scene_get(s, "e"), &memories, &x);
    SCENE_FLAG(s, x.volumes->observed, bound);
    SCENE_FLAG(s, x.volumes->observed, has_own_copy);
    scene_add(s, strstr(x.volumes->unsupported, "not populated"), "refused");
    dc_ex_memories_done(&memories);
}

TEST(only_a_pvc_that_the_export_populated_is_its_own)
{
    static const struct scene_case rows[] = {
        {"its own copy", "", "bound has_own_copy"},
        {"a user's PVC with that name",
         "e.spec.source={'kind':'PersistentVolumeClaim','name':'export-e'}", "bound"},
        {"no owner", "c.metadata.ownerReferences=null", "bound"},
        {"no label", "c.metadata.labels=null", "bound"},
        {"another kind of source", "c.spec.dataSourceRef.kind=Import", "bound refused"},
        {"another source", "c.spec.dataSourceRef.name=other", "bound refused"},
        {"an unpopulated PV", "pv.metadata=null", "bound refused"},
        {"the PV is bound to another PVC", "pv.spec.claimRef.uid=other", ""},
        {"an unbound PVC", "c.status=null", ""},
        {"a deleted PVC", "c" DELETING, ""},
    };

    scene_check(COPY, rows, DC_LEN(rows), observe_copy);
}
