// SPDX-License-Identifier: Apache-2.0
/* test_snapshots_group_decisions.c - a snapshot's parts, and when its group is deleted. */
#include "lib/scene.h"
#include "lib/test.h"

#include <stdlib.h>
#include <string.h>

#include "snapshots/objects.h"

#define TEXT(field)   .field = dc_json_text_or_empty(s->objects, #field)
#define NUMBER(field) .field = dc_json_int(s->objects, #field)
#define FLAG(field)   .field = dc_json_bool(s->objects, #field)

static void plan_group(struct scene *s)
{
    static const char *const actions[] = {
        "rest",    "begin", "refuse",           "create", "delete",       "add-finalizer",
        "freeze",  "thaw",  "remove-finalizer", "label",  "create-group", "delete-group",
        "unlabel", "name"};
    const struct dc_ws_observed o = {
        NUMBER(age_s), NUMBER(deadline_s), TEXT(refusal),
        .group = {FLAG(used), FLAG(tried), FLAG(labelled), FLAG(cleaned), FLAG(exists),
                  FLAG(deleting), FLAG(ready), FLAG(named), NUMBER(age_s), TEXT(error),
                  NUMBER(error_s)},
        .freeze = {FLAG(has_hooks), FLAG(has_finalizer), FLAG(frozen), NUMBER(limit_s)}};
    struct dc_ws_plan p = {
        FLAG(cut), NUMBER(wait_s), .phase = dc_ws_parse_phase(dc_json_str(s->objects, "phase")),
        .mark = dc_json_bool(s->objects, "freezes") ? DC_WS_MARK_FROZEN : DC_WS_MARK_NOTHING};

    while (!dc_json_text_is(s->objects, "action", actions[p.action]))
        p.action++;
    dc_ws_plan_group(&o, &p);
    scene_add(s, true, "%s", actions[p.action]);
    scene_add(s, p.mark != DC_WS_MARK_NOTHING, "freezes");
    scene_add(s, p.wait_s != 0, "wait=%d", (int)p.wait_s);
    scene_add(s, p.reason, "%s %s (%s)", dc_ws_phase_name(p.phase), p.reason, p.message);
    if (p.group_reason)
        scene_add(s, true, "fallback%s", strrchr(p.group_text, ' '));
}

#define GROUP                                               \
    "phase=InProgress action=rest deadline_s=60 limit_s=9 " \
    "tried=true used=true labelled=true has_finalizer=true exists=true "
#define READY "cut=true cleaned=true ready=true "

TEST(a_group_is_created_only_for_labelled_pvcs)
{
    static const struct scene_case rows[] = {
        {"ready to create", "", "create-group"},
        {"no group is tried", "tried=false", "create"},
        {"the group was abandoned", "used=false", "create"},
        {"the PVCs are not labelled", "labelled=false", "label"},
        {"the finalizer comes first", "has_finalizer=false", "add-finalizer"},
        {"a refusal while idle", "action=rest labelled=false refusal=x", "rest"},
        {"the freeze may begin", "action=rest freezes=true", "rest freezes"},
        {"labels come before the freeze", "action=rest freezes=true labelled=false", "label"},
        {"a thaw is not delayed", "action=thaw freezes=true labelled=false", "thaw freezes"},
        {"a refusal falls back", "refusal=x", "rest fallback x"},
        {"a refusal before the finalizer", "refusal=x action=add-finalizer", "rest fallback x"},
    };

    scene_check(GROUP "exists=false action=create", rows, DC_LEN(rows), plan_group);
}

TEST(a_group_is_abandoned_only_before_it_is_taken)
{
    static const struct scene_case rows[] = {
        {"waiting for the group", "", "rest wait=30"},
        {"an earlier timer", "wait_s=1", "rest wait=1"},
        {"a later timer", "wait_s=60", "rest wait=30"},
        {"hooks shorten the wait", "has_hooks=true", "rest wait=5"},
        {"just before the limit", "age_s=29 error=x", "rest wait=1"},
        {"no response in time", "age_s=30", "rest fallback csi-snapshotter"},
        {"a recent error", "error=x error_s=4", "rest wait=1"},
        {"a lasting error", "error=x error_s=5", "rest fallback x"},
        {"the group is being deleted", "age_s=30 deleting=true", "rest"},
        {"the freeze is beginning", "age_s=30 freezes=true", "rest freezes"},
        {"the freeze is running", "age_s=30 action=freeze", "freeze"},
        {"it was taken", "age_s=30 cut=true", "unlabel"},
        {"taken while frozen", "cut=true frozen=true", "rest"},
        {"taken without a finalizer", "cut=true has_finalizer=false", "rest"},
        {"taken before the thaw", "cut=true action=thaw", "thaw"},
    };

    scene_check(GROUP, rows, DC_LEN(rows), plan_group);
}

TEST(only_a_failed_or_abandoned_group_is_deleted)
{
    static const struct scene_case rows[] = {
        {"the snapshot has failed", "phase=Failed action=delete", "delete-group"},
        {"it has failed without the group", "phase=Failed action=delete used=false", "delete"},
        {"an abandoned group", "used=false", "delete-group"},
        {"it goes before single snapshots", "used=false action=create", "delete-group"},
        {"but not before the freeze", "used=false freezes=true", "rest freezes"},
        {"it is being deleted", "used=false deleting=true", "unlabel"},
        {"its members are not named yet", READY, "name wait=60"},
        {"just before the deadline", READY "age_s=59 refusal=x", "name wait=1"},
        {"after the deadline without a refusal", READY "age_s=60 wait_s=7", "name wait=7"},
        {"after the deadline with a refusal", READY "age_s=60 refusal=x",
         "delete-group Failed VolumeSnapshotMissing (x; create the snapshot again)"},
        {"its members are named", READY "age_s=60 refusal=x named=true", "rest"},
        {"the snapshot has succeeded", READY "age_s=60 refusal=x phase=Succeeded", "rest"},
        {"an abandoned group is gone", READY "used=false exists=false", "rest"},
    };

    scene_check(GROUP, rows, DC_LEN(rows), plan_group);
}

static void judge_part(struct scene *s)
{
    dc_autojson json_t *all = scene_list(s, DC_KUBE_SNAPSHOT);
    json_t *volumes = dc_json_at(s->objects, "volumes"), *volume = json_array_get(volumes, 0);

    scene_add(s, dc_ws_is_own_volume_snapshot(scene_get(s, "w"), volume, scene_get(s, "v")),
              "own");
    dc_ws_group_find_members(volumes, scene_get(s, "g"), all);
    scene_add(s, dc_ws_group_has_all_members(volumes), "member=%s",
              dc_json_str(volume, "volumeSnapshotName"));
    scene_add(s, dc_json_at(volume, "restoreSize"), "size");
}

#define PART                                                                              \
    "w.kind=WorkloadSnapshot g.kind=VolumeGroupSnapshot v.kind=VolumeSnapshot "           \
    "volumes=[{'claimName':'a','volumeSnapshotClassName':'c'}] "                          \
    "v.metadata.ownerReferences=[{'uid':'g'}] v.spec.source.persistentVolumeClaimName=a " \
    "v.status={'readyToUse':true,'creationTime':'t'} v#" DC_WS_LABEL_UID "=w "

TEST(a_name_or_an_owner_alone_does_not_make_a_group_member)
{
    static const struct scene_case rows[] = {
        {"a member", "", "own member=v"},
        {"with a restore size", "v.status.restoreSize=1Gi", "own member=v size"},
        {"not ready", "v.status.readyToUse=false", "own"},
        {"it has a class", "v.spec.volumeSnapshotClassName=c", "own"},
        {"another owner", "v.metadata.ownerReferences.0.uid=other", "own"},
        {"no labels", "v.metadata.labels=null", "member=v"},
        {"another snapshot's label", "v#" DC_WS_LABEL_UID "=other", "member=v"},
        {"the recorded time outranks the label",
         "v#" DC_WS_LABEL_UID "=other volumes.0.creationTime=t", "own member=v"},
        {"another recorded time", "volumes.0.creationTime=earlier", "member=v"},
        {"another PVC", "v.spec.source.persistentVolumeClaimName=b", ""},
        {"a selector as its source", "v.spec.source={'selector':{}}", "own"},
        {"no source", "v.spec.source={}", ""},
        {"no source, with a recorded time", "v.spec.source={} volumes.0.creationTime=earlier",
         "own"},
    };

    scene_check(PART, rows, DC_LEN(rows), judge_part);
}
