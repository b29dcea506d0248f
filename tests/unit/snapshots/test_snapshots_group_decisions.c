// SPDX-License-Identifier: Apache-2.0
/* test_snapshots_group_decisions.c - a snapshot's parts, and when its group is deleted. */
#include "lib/scene.h"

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
    scene_add(s, p.reason, "%s %s %.1s", dc_ws_phase_name(p.phase), p.reason, p.message);
    if (p.group_reason)
        scene_add(s, true, "fallback%s", strrchr(p.group_text, ' '));
}

#define GROUP                                               \
    "phase=InProgress action=rest deadline_s=60 limit_s=9 " \
    "tried=true used=true labelled=true has_finalizer=true exists=true "
#define READY "cut=true cleaned=true ready=true "

static void a_group_is_created_only_for_labelled_pvcs(void **state)
{
    static const struct scene_row rows[] = {
        {"", "create-group"},
        {"tried=false", "create"},
        {"used=false", "create"},
        {"labelled=false", "label"},
        {"has_finalizer=false", "add-finalizer"},
        {"action=rest labelled=false refusal=x", "rest"},
        {"action=rest freezes=true", "rest freezes"},
        {"action=rest freezes=true labelled=false", "label"},
        {"action=thaw freezes=true labelled=false", "thaw freezes"},
        {"refusal=x", "rest fallback x"},
        {"refusal=x action=add-finalizer", "rest fallback x"},
    };

    (void)state;
    scene_check(GROUP "exists=false action=create", rows, DC_LEN(rows), plan_group);
}

static void a_group_is_abandoned_only_before_it_is_taken(void **state)
{
    static const struct scene_row rows[] = {
        {"", "rest wait=30"},
        {"wait_s=1", "rest wait=1"},
        {"wait_s=60", "rest wait=30"},
        {"has_hooks=true", "rest wait=5"},
        {"age_s=29 error=x", "rest wait=1"},
        {"age_s=30", "rest fallback csi-snapshotter"},
        {"error=x error_s=4", "rest wait=1"},
        {"error=x error_s=5", "rest fallback x"},
        {"age_s=30 deleting=true", "rest"},
        {"age_s=30 freezes=true", "rest freezes"},
        {"age_s=30 action=freeze", "freeze"},
        {"age_s=30 cut=true", "unlabel"},
        {"cut=true frozen=true", "rest"},
        {"cut=true has_finalizer=false", "rest"},
        {"cut=true action=thaw", "thaw"},
    };

    (void)state;
    scene_check(GROUP, rows, DC_LEN(rows), plan_group);
}

static void only_a_failed_or_abandoned_group_is_deleted(void **state)
{
    static const struct scene_row rows[] = {
        {"phase=Failed action=delete", "delete-group"},
        {"phase=Failed action=delete used=false", "delete"},
        {"used=false", "delete-group"},
        {"used=false action=create", "delete-group"},
        {"used=false freezes=true", "rest freezes"},
        {"used=false deleting=true", "unlabel"},
        {READY, "name wait=60"},
        {READY "age_s=59 refusal=x", "name wait=1"},
        {READY "age_s=60 wait_s=7", "name wait=7"},
        {READY "age_s=60 refusal=x", "delete-group Failed VolumeSnapshotMissing x"},
        {READY "age_s=60 refusal=x named=true", "rest"},
        {READY "age_s=60 refusal=x phase=Succeeded", "rest"},
        {READY "used=false exists=false", "rest"},
    };

    (void)state;
    scene_check(GROUP, rows, DC_LEN(rows), plan_group);
}

static void *refuse_allocation(size_t size)
{
    (void)size;
    return NULL;
}

static void judge_part(struct scene *s)
{
    dc_autojson json_t *all = scene_list(s, DC_KUBE_SNAPSHOT);
    json_t *volumes = dc_json_at(s->objects, "volumes"), *volume = json_array_get(volumes, 0);

    scene_add(s, dc_ws_is_own_volume_snapshot(scene_get(s, "w"), volume, scene_get(s, "v")),
              "own");
    if (dc_json_bool(s->objects, "no_memory"))
        json_set_alloc_funcs(refuse_allocation, free);
    dc_ws_group_find_members(volumes, scene_get(s, "g"), all);
    json_set_alloc_funcs(malloc, free);
    scene_add(s, dc_ws_group_has_all_members(volumes), "member=%s",
              dc_json_str(volume, "volumeSnapshotName"));
    scene_add(s, dc_json_at(volume, "restoreSize"), "size");
}

#define PART                                                                              \
    "w.kind=WorkloadSnapshot g.kind=VolumeGroupSnapshot v.kind=VolumeSnapshot "           \
    "volumes=[{'claimName':'a','volumeSnapshotClassName':'c'}] "                          \
    "v.metadata.ownerReferences=[{'uid':'g'}] v.spec.source.persistentVolumeClaimName=a " \
    "v.status={'readyToUse':true,'creationTime':'t'} v#" DC_WS_LABEL_UID "=w "

static void a_name_or_an_owner_alone_does_not_make_a_group_member(void **state)
{
    static const struct scene_row rows[] = {
        {"", "own member=v"},
        {"v.status.restoreSize=1Gi", "own member=v size"},
        {"v.status.readyToUse=false", "own"},
        {"v.spec.volumeSnapshotClassName=c", "own"},
        {"v.metadata.ownerReferences.0.uid=other", "own"},
        {"no_memory=true", "own"},
        {"v.metadata.labels=null", "member=v"},
        {"v#" DC_WS_LABEL_UID "=other", "member=v"},
        {"v#" DC_WS_LABEL_UID "=other volumes.0.creationTime=t", "own member=v"},
        {"volumes.0.creationTime=earlier", "member=v"},
        {"v.spec.source.persistentVolumeClaimName=b", ""},
        {"v.spec.source={'selector':{}}", "own"},
        {"v.spec.source={}", ""},
        {"v.spec.source={} volumes.0.creationTime=earlier", "own"},
    };

    (void)state;
    scene_check(PART, rows, DC_LEN(rows), judge_part);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_group_is_created_only_for_labelled_pvcs),
        cmocka_unit_test(a_group_is_abandoned_only_before_it_is_taken),
        cmocka_unit_test(only_a_failed_or_abandoned_group_is_deleted),
        cmocka_unit_test(a_name_or_an_owner_alone_does_not_make_a_group_member),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
