// SPDX-License-Identifier: Apache-2.0
/* test_snapshots_holds.c - which objects lose their owner under a hold, and get it back. */
#include "lib/scene.h"
#include "lib/test.h"
#include "snapshots/holds.h"
#include "snapshots/objects.h"

#define PART(key, kind) key ".kind=" kind " " key "#" DC_WS_LABEL_UID "=s "
#define OWNED(key)      key ".metadata.ownerReferences=[{'uid':'s'}] "
#define FINALIZER       "s.metadata.finalizers=['" DC_WS_HOLD_FINALIZER "'] "
#define MARKED          "s@" DC_WS_ANNOTATION_DATA_HELD "=x "
#define GROUP           "s.status.volumeGroupSnapshot.name=group " PART("group", "VolumeGroupSnapshot")
#define SNAPSHOT                                                                \
    "s.kind=WorkloadSnapshot s.status.phase=Succeeded "                         \
    "s.status.volumes=[{'volumeSnapshotName':'vs'},{'copyName':'copy'}] " PART( \
        "vs", "VolumeSnapshot")

static void describe_request(struct scene *s, const struct dc_kube_request *r)
{
    const json_t *marker = dc_json_at(r->body, "metadata.annotations"), *owner;
    const json_t *last = json_array_get(r->body, json_array_size(r->body) - 1);
    size_t i;

    if (marker) {
        scene_add(s, true,
                  dc_json_annotation(r->body, DC_WS_ANNOTATION_DATA_HELD) ? "mark" : "unmark");
        return;
    }
    assert_non_null(dc_json_find(r->body, "path", "/metadata/resourceVersion"));
    scene_add(s, true, "%s:", r->ref.name);
    json_array_foreach (json_object_get(last, "value"), i, owner)
        scene_add(s, true, "%s", dc_json_str(owner, "uid"));
}

static void reconcile(struct scene *s)
{
    const json_t *snapshot = scene_get(s, "s");

    scene_add(s, dc_ws_is_hold_settled(snapshot), "settled");
    if (!dc_ws_hold_reconciler.selects(s->view->config, snapshot))
        return;
    dc_ws_hold_reconciler.reconcile(s->view, snapshot, NULL, &s->out);
    assert_true(s->out.finished);
    assert_false(s->out.incomplete);
    for (size_t i = 0; i < s->out.n_requests; i++)
        describe_request(s, &s->out.requests[i]);
    scene_add(s, s->out.finalizer == DC_FINALIZER_ADD, "+finalizer");
    scene_add(s, s->out.finalizer == DC_FINALIZER_REMOVE, "-finalizer");
}

static const struct scene_case held_data_has_no_owner[] = {
    {"a VolumeSnapshot", OWNED("vs"), "vs: +finalizer"},
    {"a group and a copy",
     GROUP OWNED("group") PART("copy", "PersistentVolumeClaim") OWNED("copy"),
     "group: copy: +finalizer"},
    {"other owners stay", "vs.metadata.ownerReferences=[{'uid':'s'},{'uid':'x'}]",
     "vs: x +finalizer"},
    {"nothing is owned", "", "mark +finalizer"},
    {"that is recorded", MARKED, "settled +finalizer"},
    {"the snapshot is being deleted", "s" DELETING OWNED("vs"), "vs: -finalizer"},
    {"it is unfinished", OWNED("vs") "s.status.phase=InProgress", "settled"},
    {"it is an undo snapshot", OWNED("vs") "s.spec.undo={}", "settled"},
};

SCENE_TEST(held_data_has_no_owner, SNAPSHOT "s.spec.hold=true ", reconcile);

static const struct scene_case released_data_gets_its_owner_back[] = {
    {"the marker goes first", MARKED, "unmark"},
    {"also after an uninstall", MARKED "s.metadata.finalizers=null", "unmark"},
    {"a VolumeSnapshot", "", "vs: s -finalizer"},
    {"a group and a copy", OWNED("vs") GROUP PART("copy", "PersistentVolumeClaim"),
     "group: s copy: s -finalizer"},
    {"the snapshot is already being deleted", "s" DELETING, "vs: s -finalizer"},
    {"without its dependents",
     "s" DELETING "s.metadata.finalizers=['orphan','" DC_WS_HOLD_FINALIZER "']", "-finalizer"},
    {"the part is being deleted", "vs" DELETING, "-finalizer"},
    {"an unrelated object has its name", "vs#" DC_WS_LABEL_UID "=other", "-finalizer"},
    {"a member of a group", "vs.metadata.labels=null", "-finalizer"},
    {"it was never held", "s.metadata.finalizers=null", "settled"},
};

SCENE_TEST(released_data_gets_its_owner_back, SNAPSHOT FINALIZER, reconcile);
