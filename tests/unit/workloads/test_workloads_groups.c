// SPDX-License-Identifier: Apache-2.0
/* test_workloads_groups.c - which PVCs stop together, and in which order. */
#include "lib/test.h"
#include "stop_scene.h"

#include "workloads/groups.h"

#define BASE                                                                                   \
    "op.kind=WorkloadRestore "                                                                 \
    "op.status.volumes=[{'claimName':'v-db-0'},{'claimName':'v-db-1'},{'claimName':'w-db-0'}," \
    "{'claimName':'w-db-1'}] "
#define SET                                                                                  \
    "db.kind=StatefulSet "                                                                   \
    "db.spec={'replicas':2,'volumeClaimTemplates':[{'metadata':{'name':'v'}},{'metadata':{'" \
    "name':'w'}}]} "
#define CLAIM(name) "{'persistentVolumeClaim':{'claimName':'" name "'}}"
#define USER(key, a, b)                                                                    \
    key ".kind=Pod " key ".spec={'restartPolicy':'Always','volumes':[" CLAIM(a) "," CLAIM( \
        b) "]} " key ".metadata.ownerReferences=[{'controller':true}] "
#define MOUNTS(name) ".spec.template.spec.volumes=[" CLAIM(name) "] "

static void assign_groups(struct scene *s)
{
    const struct dc_stop stop = make_stop(s);
    json_t *status = s->out.status = json_deep_copy(dc_stop_get_status(&stop));
    const json_t *volume;
    size_t i;

    dc_group_assign(status, stop.workloads, stop.pods);
    json_array_foreach (json_object_get(status, "volumes"), i, volume)
        scene_add(s, true, json_object_get(volume, "group") ? "%d" : "-",
                  (int)dc_json_int(volume, "group"));
}

static const struct scene_case pvcs_are_grouped_by_their_pods[] = {
    {"nothing uses them", "", "- - - -"},
    {"the last replica goes first", SET, "1 - 1 -"},
    {"unused PVCs go before that", SET "db.spec.replicas=1", "1 - 1 -"},
    {"the ordinals start later", SET "db.spec.replicas=1 db.spec.ordinals.start=1", "- 1 - 1"},
    {"the StatefulSet is scaled to zero", SET "db.spec.replicas=0", "- - - -"},
    {"it is huge", SET "db.spec.replicas=2000000000", "1 - 1 -"},
    {"the replicas share a PVC", SET "db" MOUNTS("w-db-0"), "- - - -"},
    {"a Deployment without pods",
     "web.kind=Deployment web.spec.replicas=9 web" MOUNTS("v-db-1"), "- 1 - -"},
    {"an operator's pods", USER("x", "v-db-0", "other") USER("y", "w-db-1", "other"),
     "2 - - 1"},
    {"a chain of pods",
     USER("x", "w-db-0", "w-db-1") USER("y", "v-db-0", "other") USER("z", "v-db-0", "w-db-0"),
     "1 - 1 1"},
    {"a group keeps the place of its first PVC",
     USER("x", "w-db-0", "w-db-1") USER("y", "v-db-0", "w-db-1") USER("z", "v-db-1", "other"),
     "1 - 1 1"},
    {"a Job connects nothing", SET USER("x", "v-db-0", "v-db-1") "x.spec.restartPolicy=Never",
     "1 - 1 -"},
    {"a VM", "db.kind=VirtualMachine db.spec.runStrategy=Always db" MOUNTS("v-db-0"),
     "- - - -"},
};

SCENE_TEST(pvcs_are_grouped_by_their_pods, BASE, assign_groups);

static void walk_groups(struct scene *s)
{
    static const char letters[] = {
        [DC_GROUP_CURRENT] = 'c', [DC_GROUP_LATER] = 'l', [DC_GROUP_DONE] = 'd'};
    json_t *status = dc_json_at(s->objects, "op.status");
    const json_t *volumes = json_object_get(status, "volumes");

    for (bool has_next = true; has_next; dc_group_advance(status)) {
        has_next = dc_group_has_next(status);
        scene_add(s, true, "%c%c",
                  letters[dc_group_get_turn(status, json_array_get(volumes, 0))],
                  letters[dc_group_get_turn(status, json_array_get(volumes, 1))]);
    }
}

static const struct scene_case each_group_has_one_turn[] = {
    {"one group", "", "cc"},
    {"three groups", "op.status.volumes.0.group=2 op.status.volumes.1.group=1", "ll lc cd"},
    {"a snapshot in its second group", "op.status.volumes.0.group=1 op.status.copy.group=1",
     "cd"},
};

SCENE_TEST(each_group_has_one_turn, BASE, walk_groups);
