// SPDX-License-Identifier: Apache-2.0
/* test_workloads_inline_volumes.c - which volumes that are not PVCs can hold data. */
#include "lib/scene.h"
#include "lib/test.h"
#include "workloads/inline_volumes.h"

static void describe_volume(struct scene *s)
{
    const json_t *pod = json_object_get(s->objects, "p");
    dc_autojson json_t *deployment = json_pack("{s{sO}}", "spec", "template", pod);

    scene_add(s, dc_workload_stores_data_in(pod, "v"), "data");
    assert_int_equal(dc_workload_stores_data_in(deployment, "v"),
                     dc_workload_stores_data_in(pod, "v"));
}

#define MOUNTS       "[{'volumeMounts':[{'name':'other'},{'name':'v'}]}] "
#define MOUNT        "p.spec.containers.0.volumeMounts.1."
#define SOURCE(text) "p.spec.volumes=[{'name':'v'," text "}] "
#define HOST(path)   SOURCE("'hostPath':{'path':'" path "'}")
#define TYPE         "p.spec.volumes.0.hostPath.type="
#define DISK(text) \
    SOURCE("'hostDisk':{}") "p.spec.containers=null p.spec.domain.devices.disks=[{" text "}]"

static const struct scene_case only_writable_storage_holds_data[] = {
    {"an NFS export", "", "data"},
    {"a read-only export", SOURCE("'nfs':{'readOnly':true}"), ""},
    {"a read-only mount", MOUNT "readOnly=true", ""},
    {"no mount", MOUNT "name=third", ""},
    {"an init container", "p.spec.containers=null p.spec.initContainers=" MOUNTS, "data"},
    {"inline CSI", SOURCE("'csi':{}"), ""},
    {"a Git repository", SOURCE("'gitRepo':{}"), ""},
    {"a host path", HOST("/srv"), "data"},
    {"a host directory", HOST("/srv") TYPE "DirectoryOrCreate", "data"},
    {"a host file", HOST("/srv") TYPE "File", ""},
    {"a socket", HOST("/srv/a.sock"), ""},
    {"the node's logs", HOST("/var/log"), ""},
    {"the time zone", HOST("/etc/localtime"), ""},
    {"the node's root", HOST("/"), ""},
    {"a path that only begins like a system path", HOST("/etcd"), "data"},
    {"a VM's disk", DISK("'name':'v','disk':{}"), "data"},
    {"a read-only disk", DISK("'name':'v','disk':{'readonly':true}"), ""},
    {"a read-only LUN", DISK("'name':'v','lun':{'readonly':true}"), ""},
    {"a CD-ROM", DISK("'name':'v','cdrom':{}"), ""},
};

SCENE_TEST(only_writable_storage_holds_data,
           "p.kind=Pod p.spec.containers=" MOUNTS SOURCE("'nfs':{}"), describe_volume);
