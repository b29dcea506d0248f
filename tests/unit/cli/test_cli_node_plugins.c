// SPDX-License-Identifier: Apache-2.0
/* cli/doctor: unregistered drivers, a wrong kubelet directory, and the snapshot-controller. */
#include <stdlib.h>
#include <string.h>

#include "cli/doctor/check.h"
#include "lib/scene.h"
#include "lib/test.h"

#define READY      ".status.conditions=[{'type':'Ready','status':'True'}] "
#define CONTAINERS ".spec.template.spec.containers"
#define BASE                                                                                   \
    "node.kind=Node node" READY                                                                \
    "csinode.kind=CSINode csinode.metadata.name=node csinode.spec.drivers=[{'name':'disk'}] "  \
    "disk.kind=CSIDriver class.kind=StorageClass class.provisioner=disk "                      \
    "snapshots.kind=VolumeSnapshotClass snapshots.driver=disk "                                \
    "set.kind=DaemonSet set" CONTAINERS "=[{'args':['/plugins_registry','disk']},{'image':'r/" \
    "csi-snapshotter:8','args':['--node-deployment']}] "                                       \
    "plugin.kind=Pod plugin.spec.nodeName=node "                                               \
    "plugin.metadata.ownerReferences=[{'uid':'set'}] plugin" READY                             \
    "agent.kind=Pod agent.spec.nodeName=node "                                                 \
    "agent.metadata.labels={'app.kubernetes.io/name':'decant-node'} agent" READY               \
    "agent.spec.containers=[{'ports':[{'name':'http','containerPort':1}]}] "                   \
    "agent.sockets=['disk-reg.sock'] "                                                         \
    "controller.kind=Deployment controller" CONTAINERS                                         \
    "=[{'image':'r/snapshot-controller:8','args':['" OPTION "']}]"
#define OPTION "--enable-distributed-snapshotting"

static void list_problems(struct scene *scene)
{
    static const char *const levels[] = {"ok", "note", "skip", "wrong"};
    static const char *const objects[CLI_LISTS] = {[CLI_NODES] = "node",
                                                   [CLI_CSINODES] = "csinode",
                                                   [CLI_DRIVERS] = "disk",
                                                   [CLI_CLASSES] = "class",
                                                   [CLI_SNAPSHOT_CLASSES] = "snapshots",
                                                   [CLI_DAEMONSETS] = "set",
                                                   [CLI_PLUGIN_PODS] = "plugin",
                                                   [CLI_PODS] = "agent",
                                                   [CLI_DEPLOYMENTS] = "controller"};
    struct cli_api_call page = {.body = scene_get(scene, "agent")};
    struct cli_observation s = {.now_ms = 40000, .driver_sockets = &page};
    dc_autofree struct cli_findings *f = calloc(1, sizeof *f);

    for (size_t i = 0; i < CLI_LISTS; i++)
        s.list[i].body = json_pack("[O*]", objects[i] ? scene_get(scene, objects[i]) : NULL);
    cli_check_plugins(&s, f);
    cli_check_kubelet_dir(&s, f);
    cli_check_snapshot_controller(&s, f);
    for (size_t i = 0; i < f->n; i++)
        scene_add(scene, f->item[i].level != CLI_OK, "%s:%s", levels[f->item[i].level],
                  f->item[i].topic);
    cli_findings_done(f);
    for (size_t i = 0; i < CLI_LISTS; i++)
        cli_api_call_done(&s.list[i]);
}

static const struct scene_case broken_node_plugins_and_snapshot_controllers_are_reported[] = {
    {"a healthy cluster", "", ""},
    {"the driver is not registered", "csinode.spec=null", "wrong:plugins"},
    {"its pod has only just started",
     "csinode.spec=null plugin.status.conditions.0.lastTransitionTime=1970-01-01T00:00:30Z",
     "note:plugins"},
    {"the agent sees no socket", "agent.sockets=[]", "wrong:agents"},
    {"the agent sees only another driver's", "agent.sockets=['other-reg.sock']",
     "wrong:agents"},
    {"an invalid entry beside the driver's socket", "agent.sockets=[1,'disk/csi.sock']", ""},
    {"the agent reports no sockets", "agent.sockets=null", "skip:agents"},
    {"the controller lacks the option", "controller" CONTAINERS ".0.args=null",
     "wrong:snapshots"},
    {"the option is false", "controller" CONTAINERS ".0.args=['" OPTION "=false']",
     "wrong:snapshots"},
    {"the option is true", "controller" CONTAINERS ".0.args=['" OPTION "=true']", ""},
    {"no snapshot-controller runs", "controller" CONTAINERS ".0.image=nginx", "note:snapshots"},
    {"no controller and no snapshot class", "controller.kind=null snapshots.kind=null", ""},
    {"no controller and a central snapshotter",
     "controller.kind=null set" CONTAINERS ".1.args=null", ""},
};

SCENE_TEST(broken_node_plugins_and_snapshot_controllers_are_reported, BASE, list_problems);
