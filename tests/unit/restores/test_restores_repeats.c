// SPDX-License-Identifier: Apache-2.0
/* test_restores_repeats.c - the same source reaches a PVC twice only on the user's order. */
#include "lib/test.h"
#include "restore_scene.h"

#include <string.h>

#include "restores/repeats.h"

#define FROM(list) "old@" DC_WR_ANNOTATION_RESTORED_FROM "='" list "' "
#define NIGHTLY    "db-20270104-020000"
#define BACKUP     "r.spec.snapshotName=null r.spec.backup.name=" NIGHTLY " "
#define TEN(text)  text text text text text text text text text text

static struct dc_wr_findings make_findings(struct scene *s)
{
    return (struct dc_wr_findings){.snapshot = scene_get(s, "snapshot"),
                                   .claims = hold_in_view(s, scene_list(s, DC_KUBE_PVC)),
                                   .volumes = s->objects};
}

/* Returns the list that the new PV would get, or NULL. */
static const char *record_sources(struct scene *s)
{
    const struct dc_wr_findings f = make_findings(s);
    json_t *volume = json_array_get(dc_json_at(s->objects, "r.status.volumes"), 0);

    assert_true(dc_wr_record_sources(volume, scene_get(s, "r"),
                                     json_object_get(s->objects, "taken"), &f));
    return dc_json_str(volume, "restoredFrom");
}

/* The key `then` describes changes to the scene after a first restore has completed. */
static void check_repeat(struct scene *s)
{
    const json_t *restore = scene_get(s, "r");
    struct dc_ws_refusal refusal = {0};
    char change[200];

    if (dc_json_str(s->objects, "then")) {
        (void)snprintf(change, sizeof change, FROM("%s") "%s", record_sources(s),
                       dc_json_str(s->objects, "then"));
        scene_change(s, change);
    }
    const struct dc_wr_findings f = make_findings(s);
    const bool passes =
        dc_wr_check_repeat(json_object_get(restore, "status"), restore, &f, &refusal);

    scene_add(s, true, "%s", passes ? "runs" : refusal.reason);
    assert_non_null(strstr(refusal.message, dc_json_text_or_empty(s->objects, "says")));
}

static const struct scene_case a_source_is_restored_once[] = {
    {"the first time", "", "runs"},
    {"the second time", "then='' says='UID data in spec.replaceClaimUIDs'", "AlreadyRestored"},
    {"under another name", "then=r.metadata.name=other", "AlreadyRestored"},
    {"after other sources", FROM("a,snapshot,b"), "AlreadyRestored"},
    {"similar sources", FROM("snapshots,snap"), "runs"},
    {"a new snapshot of the same name", "then=snapshot.metadata.uid=new", "runs"},
    {"the PVC's UID is listed", "then='' r.spec.replaceClaimUIDs=['x','data']", "runs"},
    {"an earlier PVC's UID is listed", "then='' r.spec.replaceClaimUIDs=['x']",
     "AlreadyRestored"},
    {"the PVC was deleted", "then=data=null", "runs"},
    {"only the second PVC has received it",
     FROM("snapshot") "r.status.volumes=[{'claimName':'copy'},{'claimName':'data'}]",
     "AlreadyRestored"},
    {"a backup", BACKUP "then='' says='backup " NIGHTLY "'", "AlreadyRestored"},
    {"the backup of a restored snapshot", "r.spec.snapshotName=" NIGHTLY " then='" BACKUP "'",
     "AlreadyRestored"},
    {"a move", MOVE "then='' says='another name'", "AlreadyRestored"},
    {"a move of another name", MOVE "then=r.metadata.name=other", "runs"},
    {"a move to another class", MOVE "then=r.spec.storageClassName=other", "runs"},
    {"a move to another size", MOVE "then=r.spec.move.size=large", "runs"},
    {"a move to another node", MOVE "then=r.spec.move.nodeName=other", "runs"},
    {"a move to another access mode",
     MOVE "r.spec.move.accessModes=['RWO'] then=r.spec.move.accessModes=null", "runs"},
};

SCENE_TEST(a_source_is_restored_once, RESTORE, check_repeat);

static void describe_sources(struct scene *s)
{
    const char *list = record_sources(s);

    if (list && strlen(list) > 100)
        scene_add(s, true, "%zu bytes", strlen(list));
    else
        scene_add(s, list, "%s", list);
}

static const struct scene_case the_new_pv_continues_the_list[] = {
    {"the first restore", "", "snapshot"},
    {"a later one", FROM("b,a"), "snapshot,b,a"},
    {"a repeated one", FROM("b,snapshot,a"), "snapshot,b,a"},
    {"the oldest sources are dropped", FROM(TEN(TEN("0123456789,"))), "1020 bytes"},
    {"an undo reuses its PV", FROM("a") VOLUME "reused=true", ""},
    {"an undo copies its PV",
     FROM("b,a") "taken.volumeName=new new@" DC_WR_ANNOTATION_RESTORED_FROM "=a", "snapshot,a"},
};

SCENE_TEST(the_new_pv_continues_the_list, RESTORE, describe_sources);

/* Gives the PVC what the move `r` would leave behind. */
static void move_claim(struct scene *s, char claim)
{
    const struct dc_wr_findings f = make_findings(s);
    dc_autojson json_t *volume = json_pack("{ss%}", "claimName", &claim, (size_t)1);
    char change[400];

    assert_true(dc_wr_record_sources(volume, scene_get(s, "r"), NULL, &f));
    (void)snprintf(change, sizeof change,
                   "%c.spec.storageClassName=fast %c.metadata.creationTimestamp=t2 "
                   "%c#" DC_WR_LABEL_UID "=r pv%c@" DC_WR_ANNOTATION_RESTORED_FROM "='%s'",
                   claim, claim, claim, claim, dc_json_str(volume, "restoredFrom"));
    scene_change(s, change);
}

/* Each entry of `moves` has a move's name, followed by the PVCs that it has moved. */
static void list_remaining_claims(struct scene *s)
{
    struct dc_ws_refusal refusal = {0};
    const json_t *each;
    size_t i;

    json_array_foreach (json_object_get(s->objects, "moves"), i, each) {
        const char *move = json_string_value(each);

        assert_true(
            dc_json_put(dc_json_at(s->objects, "r.metadata"), "name", json_stringn(move, 1)));
        for (const char *claim = move + 2; *claim; claim++)
            move_claim(s, *claim);
    }
    scene_change(s, "r.metadata.name=M");
    scene_change(s, dc_json_text_or_empty(s->objects, "then"));
    const json_t *restore = scene_get(s, "r");
    json_t *status = json_object_get(restore, "status");
    struct dc_wr_findings f = make_findings(s);

    f.nodes = hold_in_view(s, scene_list(s, DC_KUBE_NODE));
    dc_wr_omit_moved_claims(status, restore, &f);
    if (!dc_wr_check_repeat(status, restore, &f, &refusal)) {
        scene_add(s, true, "%s", refusal.reason);
        return;
    }
    json_array_foreach (json_object_get(status, "volumes"), i, each)
        scene_add(s, true, "%s", dc_json_str(each, "claimName"));
    json_array_foreach (json_object_get(status, "alreadyMoved"), i, each)
        scene_add(s, true, "-%s", json_string_value(each));
}

#define REPLICA(n)                                                                         \
    n ".kind=PersistentVolumeClaim " n ".metadata.creationTimestamp=t1 " n                 \
      ".status.phase=Bound " n ".spec={'storageClassName':'slow','volumeName':'pv" n "'} " \
      "pv" n ".kind=PersistentVolume "
#define THREE_REPLICAS                                                     \
    REPLICA("a")                                                           \
    REPLICA("b")                                                           \
    REPLICA("c")                                                           \
    "r.kind=WorkloadRestore r.spec={'storageClassName':'fast','move':{}} " \
    "r.status.volumes=[{'claimName':'a'},{'claimName':'b'},{'claimName':'c'}] "
#define PARTLY "moves=['X:c'] "
#define ON_NODE \
    PARTLY "r.spec.move.nodeName=node node.kind=Node c@" DC_ANNOTATION_SELECTED_NODE "=node "

static const struct scene_case a_repeated_move_takes_only_the_remaining_pvcs[] = {
    {"the first move", "", "a b c"},
    {"the same name", "moves=['M:c']", "a b -c"},
    {"another name", PARTLY, "a b -c"},
    {"the third attempt", "moves=['X:c','M:b']", "a -b -c"},
    {"a restore omits nothing", PARTLY "then='r.spec.move=null r.spec.snapshotName=s'",
     "a b c"},
    {"another StorageClass", PARTLY "then=r.spec.storageClassName=other", "a b c"},
    {"another size", PARTLY "r.spec.move.size=2Gi c.spec.resources.requests.storage=1Gi",
     "a b c"},
    {"the same size, which the driver has rounded up",
     PARTLY "r.spec.move.size=1Gi c.spec.resources.requests.storage=1024Mi "
            "c.status.capacity.storage=4Gi",
     "a b -c"},
    {"other access modes", PARTLY "r.spec.move.accessModes=['RWX']", "a b c"},
    {"the same access modes",
     PARTLY "r.spec.move.accessModes=['RWX'] c.spec.accessModes=['RWX']", "a b -c"},
    {"the same node", ON_NODE, "a b -c"},
    {"another node", ON_NODE "r.spec.move.nodeName=other", "a b c"},
    {"the PV is not on the annotated node",
     ON_NODE "pvc.spec.nodeAffinity.required.nodeSelectorTerms=[{'matchExpressions':[{'key':'"
             "zone','operator':'Exists'}]}]",
     "a b c"},
    {"the PVC has always been there", "c.spec.storageClassName=fast", "a b c"},
    {"a restore has put it there",
     "c.spec.storageClassName=fast c#" DC_WR_LABEL_UID "=x pvc@" DC_WR_ANNOTATION_RESTORED_FROM
     "=move-it",
     "a b c"},
    {"the moved PVC is lost", PARTLY "then=c.status.phase=Lost", "a b c"},
    {"the user may not read PVs", PARTLY "then='pva=null pvb=null pvc=null'", "a b -c"},
    {"and the PVC has always been there", "c.spec.storageClassName=fast pvc=null", "a b c"},
    {"the move is complete", "moves=['M:abc']", "AlreadyRestored"},
    {"it has completed another", "moves=['X:c','M:ab']", "AlreadyRestored"},
    {"a replica was added since", "moves=['M:ab'] c.metadata.creationTimestamp=t3",
     "AlreadyRestored"},
    {"and another move takes it", "moves=['X:ab'] c.metadata.creationTimestamp=t3", "c -a -b"},
    {"a replica was added to a partial move", "moves=['M:b'] c.metadata.creationTimestamp=t3",
     "a c -b"},
    {"a new name copies all again", "moves=['X:abc']", "a b c"},
    {"that is continued too", "moves=['X:abc','M:c']", "a b -c"},
    {"but not repeated", "moves=['X:abc','M:abc']", "AlreadyRestored"},
};

SCENE_TEST(a_repeated_move_takes_only_the_remaining_pvcs, THREE_REPLICAS,
           list_remaining_claims);

static void annotate_volumes(struct scene *s)
{
    const struct dc_reconciler *r = &dc_wr_earlier_restore_reconciler;

    if (r->selects(s->view->config, scene_get(s, "r")))
        r->reconcile(s->view, scene_get(s, "r"), NULL, &s->out);
    for (size_t i = 0; i < s->out.n_requests; i++) {
        const struct dc_kube_request *request = &s->out.requests[i];

        scene_add(s, true, "%s:%s", request->ref.name,
                  dc_json_annotation(request->body, request->ref.kind == DC_KUBE_PV
                                                        ? DC_WR_ANNOTATION_RESTORED_FROM
                                                        : DC_WR_ANNOTATION_MOVED));
    }
}

#define NEW_CLASS "r.spec.storageClassName=fast data.spec.volumeName=new "

static const struct scene_case restores_of_earlier_releases_count_too[] = {
    {"of a snapshot", "", "new:snapshot"},
    {"of a backup", BACKUP, "new:" NIGHTLY},
    {"the snapshot was deleted", "snapshot=null r.spec.snapshotName=gone", "new:"},
    {"the snapshot was taken again", "snapshot.metadata.creationTimestamp=c", "new:"},
    {"into another StorageClass", NEW_CLASS, "data:spec.storageClassName new:snapshot"},
    {"that PVC has another PV by now", NEW_CLASS "data.spec.volumeName=old", "new:snapshot"},
    {"that PVC is a copy", NEW_CLASS VOLUME "originalName=x", "new:snapshot"},
    {"its protection has ended", NEW_CLASS "new@" DC_WR_ANNOTATION_RESTORED_FROM "=''", ""},
    {"it has failed", "r.status.phase=Failed", ""},
    {"it is an undo", VOLUME "reused=true", ""},
    {"it is of this release", VOLUME "restoredFrom=snapshot", ""},
    {"the PV has its list", "new@" DC_WR_ANNOTATION_RESTORED_FROM "=a", ""},
    {"the PV is gone", VOLUME "volumeName=gone", ""},
};

SCENE_TEST(restores_of_earlier_releases_count_too,
           RESTORE "r.status.phase=Succeeded r.status.startTime=b "
                   "snapshot.metadata.creationTimestamp=b ",
           annotate_volumes);
