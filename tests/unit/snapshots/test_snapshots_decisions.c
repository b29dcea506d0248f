// SPDX-License-Identifier: Apache-2.0
/*
 * test_snapshots_decisions.c - the plan of a snapshot with one volume, and with hooks or a stopped
 * workload. Each row sets fields of the plan's input.
 */
#include <string.h>

#include "lib/scene.h"
#include "lib/test.h"
#include "snapshots/plan.h"

#define FLAG(field)   .field = dc_json_bool(s->objects, #field)
#define NUMBER(field) .field = dc_json_int(s->objects, #field)
#define TEXT(field)   .field = dc_json_text_or_empty(s->objects, #field)

static enum dc_ws_hook_result get_result(const struct scene *s, const char *hook)
{
    static const char *const names[] = {[DC_WS_HOOK_RUNNING] = "running",
                                        [DC_WS_HOOK_SUCCEEDED] = "ok",
                                        [DC_WS_HOOK_FAILED] = "failed",
                                        [DC_WS_HOOK_DENIED] = "denied"};

    for (size_t i = 0; i < DC_LEN(names); i++)
        if (names[i] && dc_json_text_is(s->objects, hook, names[i]))
            return (enum dc_ws_hook_result)i;
    return DC_WS_HOOK_NOT_STARTED;
}

static void describe_plan(struct scene *s, const struct dc_ws_plan *p)
{
    static const char *const actions[] = {
        "",        "begin", "refuse",           "create", "delete",       "add-finalizer",
        "freeze",  "thaw",  "remove-finalizer", "label",  "create-group", "delete-group",
        "unlabel", "name",  "provision",        "resume", "read-live",    "end-live"};
    static const char *const marks[] = {"", "frozen", "thawed", "again", "without"};
    static const char *const words[] = {
        "rival", "less time",         "file systems", "solve",  "guest",
        "cause", "hooks are running", "backup",       "Accept", "live backup is"};

    scene_add(s, p->phase != DC_WS_IN_PROGRESS || strcmp(p->reason, "InProgress") != 0, "%s/%s",
              dc_ws_phase_name(p->phase), p->reason);
    scene_add(s, p->action != DC_WS_NO_ACTION, "%s", actions[p->action]);
    scene_add(s, p->mark != DC_WS_MARK_NOTHING, "mark=%s", marks[p->mark]);
    scene_add(s, p->indication, "%s", p->indication);
    SCENE_FLAG(s, *p, ready);
    SCENE_FLAG(s, *p, is_stored);
    scene_add(s, dc_json_bool(s->objects, "timer"), "wait=%d", (int)p->wait_s);
    for (size_t i = 0; i < DC_LEN(words); i++)
        scene_add(s, strstr(p->message, words[i]) || strstr(p->indication_text, words[i]),
                  "'%s'", words[i]);
}

static void plan_snapshot(struct scene *s)
{
    /* The plan must not look at the second entry. */
    const struct dc_ws_volume volumes[] = {{.name = "a",
                                            .error = "",
                                            FLAG(exists),
                                            FLAG(cut),
                                            FLAG(ready),
                                            FLAG(was_cut),
                                            FLAG(is_copy)},
                                           {.exists = true}};
    const struct dc_ws_observed o = {
        .ns = "n",
        .controller_ns = "n",
        .phase = dc_ws_parse_phase(dc_json_text_or_empty(s->objects, "phase")),
        .volumes = volumes,
        .n_volumes = 1,
        NUMBER(age_s),
        .deadline_s = 300,
        .ready_deadline_s = 900,
        .refusal = "",
        .reason = "InProgress",
        .message = "",
        .group = {.error = "", FLAG(tried), FLAG(cleaned)},
        .freeze = {FLAG(has_hooks), FLAG(is_vm), TEXT(holder),
                   .others = (unsigned)dc_json_int(s->objects, "others"), FLAG(has_finalizer),
                   FLAG(frozen), FLAG(frozen_by_this_process), FLAG(thawed), NUMBER(frozen_s),
                   .limit_s = 60, NUMBER(cut_s), FLAG(pre_indicated), FLAG(post_indicated),
                   FLAG(are_required), .advice = ". Accept",
                   .ran = {.pre = get_result(s, "pre"),
                           .post = get_result(s, "post"),
                           .pre_text = "cause",
                           TEXT(post_text),
                           TEXT(ignored_text),
                           FLAG(expired),
                           FLAG(pending)}},
        .live = {.phase = (enum dc_live_phase)dc_json_int(s->objects, "live"),
                 .exports = {[DC_WS_LIVE_PREPARED] = dc_json_bool(s->objects, "prepared"),
                             [DC_WS_LIVE_STARTING] = dc_json_bool(s->objects, "starting"),
                             [DC_WS_LIVE_READ] = dc_json_bool(s->objects, "read")}},
        .copy = {.phase = dc_ws_get_copy_phase(s->objects),
                 .failure = dc_json_str(s->objects, "failure"),
                 .message = "cause",
                 FLAG(is_dispensable),
                 FLAG(was_live),
                 FLAG(has_paused_copy)},
    };
    struct dc_ws_plan plan;

    (dc_json_bool(s->objects, "deleted") ? dc_ws_plan_deleted : dc_ws_plan_next)(&o, &plan);
    describe_plan(s, &plan);
    scene_add(s, strncmp(plan.message, "PVC a", 5) == 0, "'PVC'");
}

#define HOOKS     "phase=InProgress has_hooks=true "
#define FROZEN    HOOKS "has_finalizer=true frozen=true frozen_by_this_process=true "
#define READY     "exists=true cut=true ready=true "
#define RESTARTED "frozen_by_this_process=false "

TEST(the_freeze_is_recorded_before_it_begins)
{
    static const struct scene_case rows[] = {
        {"the finalizer comes first", "", "add-finalizer"},
        {"no status yet", "phase=Unknown", "/ begin"},
        {"no hooks", "has_hooks=false", "create"},
        {"thawed already", "thawed=true", "create"},
        {"the freeze is recorded next", "has_finalizer=true", "mark=frozen"},
        {"another snapshot holds the freeze", "holder=rival timer=true", "wait=300 'rival'"},
        {"a holder with a short name", "holder=r", ""},
        {"three other freezes", "others=3", "add-finalizer"},
        {"four other freezes", "others=4 age_s=149 timer=true", "wait=1 'less time'"},
        {"half of the deadline has passed", "others=4 age_s=150", "add-finalizer"},
        {"the deadline has passed", "age_s=300", "Failed/DeadlineExceeded"},
        {"the recorded freeze begins", FROZEN, "freeze"},
        {"the hook is running", FROZEN "pre=running", ""},
        {"just before the freeze's limit", FROZEN "pre=ok frozen_s=59 timer=true",
         "create wait=1"},
        {"just before the deadline", FROZEN "pre=ok age_s=298 timer=true", "create wait=2"},
        {"a restart with a snapshot under way", FROZEN RESTARTED "exists=true", ""},
        {"an ignored hook has failed", FROZEN "pre=ok ignored_text=x", "PreHookFailed"},
        {"that was reported already", FROZEN "pre=ok ignored_text=x pre_indicated=true",
         "create"},
    };

    scene_check(HOOKS, rows, DC_LEN(rows), plan_snapshot);
}

TEST(every_freeze_ends_with_a_thaw)
{
    static const struct scene_case rows[] = {
        {"the snapshot is ready", READY, "thaw 'hooks are running'"},
        {"the snapshot is taken", "exists=true cut=true", "thaw 'hooks are running'"},
        {"the freeze's limit", "frozen_s=60", "thaw 'hooks are running'"},
        {"the thaw is running", "post=running", "thaw 'hooks are running'"},
        {"the freeze has failed", "pre=failed", "thaw 'hooks are running'"},
        {"a restart", RESTARTED, "thaw 'hooks are running'"},
        {"thawed after a restart", RESTARTED "post=ok", "create mark=again"},
        {"thawed after the deadline", RESTARTED "post=ok age_s=300 expired=true",
         "Failed/DeadlineExceeded mark=thawed"},
        {"a late freeze is still running", "post=ok pre=running", "'cause'"},
        {"it runs past the deadline", "post=ok pre=running age_s=300",
         "Failed/DeadlineExceeded mark=thawed 'cause'"},
        {"it runs after the snapshot is ready", READY "post=ok pre=running",
         "Succeeded/Ready mark=thawed ready"},
        {"a failed hook", READY "post=ok pre=failed", "Failed/HookFailed mark=thawed 'cause'"},
        {"a failed freeze of a VM", READY "post=ok pre=failed is_vm=true",
         "Failed/HookFailed mark=thawed 'file systems' 'solve' 'cause'"},
        {"hooks are denied", "post=failed post_text=x pre=denied",
         "create mark=without HooksNotAllowed 'cause'"},
        {"required hooks are denied", READY "post=failed pre=denied are_required=true",
         "Failed/LossNotAccepted mark=without HooksNotAllowed 'cause' 'Accept'"},
        {"the thaw fails", "post=failed post_text=x",
         "thaw PostHookFailed 'hooks are running'"},
        {"the thaw is retried", "post=running post_text=x", "thaw 'hooks are running'"},
        {"its failure was reported", "post=failed post_text=x post_indicated=true",
         "create mark=thawed"},
        {"the freeze has expired", "post=ok expired=true", "create mark=thawed QuiesceTimeout"},
        {"a pod's late snapshot", "post=ok cut_s=61", "create mark=thawed"},
        {"a VM's snapshot at the limit", "post=ok cut_s=60 is_vm=true", "create mark=thawed"},
        {"a VM's late snapshot", "post=ok cut_s=61 is_vm=true",
         "create mark=thawed QuiesceTimeout 'file systems' 'guest'"},
        {"a late snapshot after a restart", RESTARTED "exists=true post=ok cut_s=61",
         "mark=thawed QuiesceTimeout"},
    };

    scene_check(FROZEN "pre=ok ", rows, DC_LEN(rows), plan_snapshot);
}

TEST(the_finalizer_stays_until_all_is_undone)
{
    static const struct scene_case rows[] = {
        {"everything is undone", "", "remove-finalizer"},
        {"a snapshot is still missing", "exists=false", "create"},
        {"a thaw is pending", "pending=true post_text=x is_vm=true",
         "PostHookFailed 'file systems'"},
        {"deleted", "deleted=true", "remove-finalizer"},
        {"deleted without a finalizer", "deleted=true has_finalizer=false", ""},
        {"deleted with a pending thaw", "deleted=true pending=true", ""},
        {"deleted with labelled PVCs", "deleted=true tried=true", "unlabel"},
        {"deleted after unlabelling", "deleted=true tried=true cleaned=true",
         "remove-finalizer"},
        {"deleted while frozen", "deleted=true frozen=true", "thaw"},
        {"deleted and thawed", "deleted=true frozen=true post=ok", "remove-finalizer"},
        {"deleted, and the thaw fails", "deleted=true frozen=true post=failed pending=true",
         "mark=thawed"},
        {"a failed thaw is reported", "deleted=true post_text=x", "PostHookFailed"},
        {"deleted without hooks", "deleted=true post_text=x has_hooks=false",
         "remove-finalizer"},
    };

    scene_check(HOOKS "has_finalizer=true thawed=true exists=true ", rows, DC_LEN(rows),
                plan_snapshot);
}

TEST(a_stopped_workload_starts_before_the_snapshot_succeeds)
{
    static const struct scene_case rows[] = {
        {"provisioning a paused copy", "status.copy.phase=Provisioning has_paused_copy=true",
         "provision 'cause'"},
        {"stopping with a paused copy", "status.copy.phase=Stopping has_paused_copy=true",
         "'cause'"},
        {"resuming the copy", "status.copy.phase=Copying has_paused_copy=true",
         "resume 'cause'"},
        {"stopping", "status.copy.phase=Stopping", "'cause'"},
        {"copying", "status.copy.phase=Copying", "create 'cause'"},
        {"a finished copy is gone", "status.copy.phase=Copying was_cut=true is_copy=true",
         "Failed/VolumeSnapshotMissing 'PVC'"},
        {"starting", READY "status.copy.phase=Starting", "'cause'"},
        {"started", READY, "Succeeded/Ready ready"},
        {"the stop has failed", READY "failure=InUse", "Failed/InUse 'cause'"},
        {"succeeded", READY "phase=Succeeded", "Succeeded/Ready ready"},
        {"the backup has the copies", READY "phase=Succeeded is_dispensable=true",
         "Succeeded/Stored is_stored 'backup'"},
        {"copies are missing", "phase=Succeeded is_dispensable=true",
         "Succeeded/VolumeSnapshotMissing"},
        {"the stored copies remain", READY "phase=Succeeded status.copy.phase=Stored",
         "Succeeded/Stored delete is_stored 'backup'"},
        {"the stored copies are gone", "phase=Succeeded status.copy.phase=Stored",
         "Succeeded/Stored is_stored 'backup'"},
    };

    scene_check("phase=InProgress status.copy.phase=Finished ", rows, DC_LEN(rows),
                plan_snapshot);
}

#define PREPARING "live=1 "
#define READING   "live=2 "

TEST(live_files_are_read_between_the_hooks)
{
    static const struct scene_case rows[] = {
        {"the pods are starting", PREPARING "starting=true", ""},
        {"they are ready", PREPARING "prepared=true", "add-finalizer"},
        {"the pre hooks are due", FROZEN PREPARING "prepared=true", "freeze"},
        {"they have run", FROZEN PREPARING "prepared=true pre=ok", "read-live"},
        {"a restart has interrupted them", FROZEN PREPARING RESTARTED "prepared=true",
         "thaw 'hooks are running'"},
        {"a restart does not interrupt reading", FROZEN READING RESTARTED "starting=true", ""},
        {"reading takes too long", FROZEN READING "starting=true pre=ok frozen_s=60",
         "thaw 'hooks are running'"},
        {"the files are read", FROZEN READING "read=true pre=ok", "thaw 'hooks are running'"},
        {"the export is gone", FROZEN READING "pre=ok", "thaw 'hooks are running'"},
        {"the thaw is recorded", READING "read=true thawed=true", "end-live 'backup'"},
        {"it is stored", "phase=Succeeded status.copy.phase=Stored was_live=true",
         "Succeeded/Stored is_stored 'backup' 'live backup is'"},
    };

    scene_check(HOOKS, rows, DC_LEN(rows), plan_snapshot);
}
