// SPDX-License-Identifier: Apache-2.0
/* test_workloads_readers.c - which read-only pods keep running during a stop. */
#include "stop_scene.h"

#include "lib/test.h"
#include "runtime/names.h"
#include "workloads/groups.h"
#include "workloads/read_only_users.h"

#define VOLUME    "op.status.volumes.0."
#define MODE(m)   VOLUME "claim.spec.accessModes=['" m "'] "
#define BLOCK     VOLUME "claim.spec.volumeMode=Block "
#define UNCOPIED  VOLUME "copyName=null "
#define READS(p)  p ".spec.readOnlyClaims=['data'] "
#define KEEPS     VOLUME "keepsReaders=Always "
#define UNWRITTEN VOLUME "keepsReaders=IfUnwritten "
#define FINISHED                                                                  \
    "pod.status.phase=Succeeded "                                                 \
    "pod.status.containerStatuses=[{},{'state':{'terminated':{'finishedAt':'" AT( \
        "00:02:00") "'}}}] "

static void record_readers(struct scene *s)
{
    const struct dc_stop stop = make_stop(s);
    json_t *volume = json_array_get(dc_json_at(stop.operation, "status.volumes"), 0);
    const struct dc_storage_traits traits = {
        .safe_duplicates =
            dc_json_bool(s->objects, "harmful") ? DC_TRAIT_NO : DC_TRAIT_UNKNOWN};

    dc_stop_record_readers(volume, json_object_get(s->objects, "pv"), &traits, stop.pods,
                           dc_json_int(s->objects, "now"));
    scene_add(s, true, "%s", dc_json_text_or_empty(volume, "keepsReaders"));
}

static const struct scene_case readers_stay_where_they_cannot_spoil_the_data[] = {
    {"a disk is copied", READS("pod"), ""},
    {"a hostPath is", "pv.spec.hostPath={}", "Always"},
    {"an NFS share is", "pv.spec.nfs={}", "Always"},
    {"a directory of local-path is",
     "pv.spec.local={} pv@" DC_ANNOTATION_PROVISIONED_BY "=rancher.io/local-path", "Always"},
    {"another local PV may be a device", "pv.spec.local={}", ""},
    {"only one pod may use it", "pv.spec.hostPath={} " MODE("ReadWriteOncePod"), ""},
    {"a file share", MODE("ReadWriteMany"), "Always"},
    {"its copy needs the read lock", MODE("ReadWriteMany") "harmful=true", ""},
    {"its snapshot does not", MODE("ReadWriteMany") "harmful=true " UNCOPIED, "Always"},
    {"a shared disk with a writer", MODE("ReadWriteMany") BLOCK, ""},
    {"a shared disk without one", MODE("ReadWriteMany") BLOCK READS("pod"), "IfUnwritten"},
    {"a ReadOnlyMany volume", MODE("ReadOnlyMany") READS("pod"), "IfUnwritten"},
    {"that mode keeps no pod from writing", MODE("ReadOnlyMany"), ""},
    {"the snapshot of a disk with a writer", UNCOPIED, ""},
    {"the pod only reads it", UNCOPIED READS("pod"), "IfUnwritten"},
    {"a later pod writes", UNCOPIED READS("pod") POD("z", "data"), ""},
    {"it writes to another PVC", UNCOPIED READS("pod") POD("z", "logs"), "IfUnwritten"},
    {"the writer's pages may be dirty", UNCOPIED FINISHED "now=179", ""},
    {"they were written back", UNCOPIED FINISHED "now=180", "IfUnwritten"},
};

SCENE_TEST(readers_stay_where_they_cannot_spoil_the_data, SNAPSHOT MODE("ReadWriteOnce"),
           record_readers);

static void check_and_stop(struct scene *s)
{
    const struct dc_stop stop = make_stop(s);
    struct dc_stop_verdict verdict;
    const json_t *pod;
    size_t i;

    dc_stop_check(s->view, &stop, NULL, &verdict);
    add_verdict(s, &verdict);
    SCENE_FLAG(s, verdict, is_outdated);
    json_array_foreach (stop.pods, i, pod)
        scene_add(s, dc_stop_must_remove_pod(&stop, pod), "remove=%s", dc_name(pod));
}

#define LATE                                                                                \
    FINISHED "pod.status.containerStatuses.1.state.terminated.finishedAt=2026-01-01T00:00:" \
             "00Z "
#define BEGAN    "op.status.startTime=" AT("00:02:00") " "
#define NOTEBOOK POD("z", "data") READS("z")

static const struct scene_case only_writers_stop[] = {
    {"a writer", KEEPS, "proceed remove=pod"},
    {"a reader", KEEPS READS("pod"), "proceed"},
    {"the storage tolerates none", READS("pod"), "proceed remove=pod"},
    {"it reads another PVC", KEEPS "pod.spec.readOnlyClaims=['logs']", "proceed remove=pod"},
    {"a bare pod reads", KEEPS NOTEBOOK, "proceed remove=pod"},
    {"it would have to stop", NOTEBOOK, "refuse InUse remove=pod"},
    {"a deleted writer's pages may be dirty", UNWRITTEN READS("pod") BEGAN "now=179", "wait"},
    {"the reader has the second PVC",
     BEGAN "now=179 op.status.volumes.1.claimName=logs "
           "op.status.volumes.1.keepsReaders=IfUnwritten " POD(
               "z", "logs") "z.spec.readOnlyClaims=['logs']",
     "wait remove=pod"},
    {"no reader keeps the disk mounted", UNWRITTEN BEGAN "now=179 pod=null " POD("z", "logs"),
     "proceed"},
    {"no writer has appeared", UNWRITTEN READS("pod") BEGAN "now=180", "proceed"},
    {"one has", UNWRITTEN, "proceed is_outdated remove=pod"},
    {"it uses the second PVC",
     UNWRITTEN READS("pod") "op.status.volumes.1.claimName=logs "
                            "op.status.volumes.1.keepsReaders=IfUnwritten " REPLICA("z",
                                                                                    "logs"),
     "proceed is_outdated remove=z"},
    {"a writer has finished a moment ago", UNWRITTEN LATE "now=1767225659",
     "proceed is_outdated"},
    {"that was a minute ago", UNWRITTEN LATE "now=1767225660", "proceed"},
    {"the stop has begun", UNWRITTEN STOPPING, "proceed remove=pod"},
    {"a group has been captured", UNWRITTEN TWO_GROUPS "op.status.copy.group=1", "proceed"},
};

SCENE_TEST(only_writers_stop, SNAPSHOT "a.kind=Node ", check_and_stop);

static void find_users(struct scene *s)
{
    const struct dc_stop stop = make_stop(s);
    json_t *status = s->out.status = json_deep_copy(dc_stop_get_status(&stop));
    const json_t *each;
    size_t i;

    (void)dc_json_put(status, "copy", json_object());
    dc_stop_add_users(status, stop.workloads, NULL, stop.pods);
    dc_stop_add_nodes(status, stop.pods);
    dc_group_assign(status, stop.workloads, stop.pods);
    json_array_foreach (dc_json_at(status, "copy.workloads"), i, each)
        scene_add(s, true, "%s", dc_json_str(each, "name"));
    scene_add(s, dc_stop_get_node(status, 0), "node");
    scene_add(s, true, "groups=%d", (int)dc_group_count(status));
}

#define TEMPLATE "db.spec.template.spec."
#define MOUNT(list, read_only) \
    TEMPLATE list "=[{'volumeMounts':[{'name':'v','readOnly':" read_only "}]}] "
#define READ_ONLY TEMPLATE "volumes.0.persistentVolumeClaim.readOnly=true "
#define REPLICAS                                                                   \
    "db.spec.replicas=2 db.spec.volumeClaimTemplates=[{'metadata':{'name':'d'}}] " \
    "op.status.volumes.1.claimName=d-db-0 op.status.volumes.2.claimName=d-db-1 "

static const struct scene_case a_workload_that_only_reads_is_not_recorded[] = {
    {"it writes", "", "db groups=1"},
    {"its volume is read-only", READ_ONLY, "groups=1"},
    {"the storage tolerates no reader", READ_ONLY VOLUME "keepsReaders=null", "db groups=1"},
    {"its mount is read-only", MOUNT("containers", "true"), "groups=1"},
    {"an init container writes", MOUNT("containers", "true") MOUNT("initContainers", "false"),
     "db groups=1"},
    {"it gets the device", TEMPLATE "containers=[{'volumeDevices':[{'name':'v'}]}]",
     "db groups=1"},
    {"it has the PVC twice",
     READ_ONLY TEMPLATE "volumes.1.name=w " TEMPLATE
                        "volumes.1.persistentVolumeClaim.claimName=data",
     "db groups=1"},
    {"it has an ephemeral volume",
     READ_ONLY TEMPLATE "volumes.1.name=w " TEMPLATE "volumes.1.ephemeral={}", "groups=1"},
    {"the node of a writer counts", READ_ONLY POD("z", "data"), "node groups=1"},
    {"that of a reader does not", READ_ONLY NOTEBOOK, "groups=1"},
    {"an operator's reader joins no group",
     "db=null op.status.volumes.1.claimName=logs " NOTEBOOK
     "z.spec.volumes.2.persistentVolumeClaim.claimName=logs "
     "z.spec.restartPolicy=Always z.metadata.ownerReferences=[{'controller':true,'name':'x'}]",
     "x node groups=2"},
    {"replicas that write to one PVC stop together", REPLICAS, "db groups=1"},
    {"those that read it take turns", REPLICAS READ_ONLY, "db groups=3"},
};

SCENE_TEST(a_workload_that_only_reads_is_not_recorded,
           SNAPSHOT KEEPS
           "pod=null " TEMPLATE
           "volumes=[{'name':'v','persistentVolumeClaim':{'claimName':'data'}}] ",
           find_users);
