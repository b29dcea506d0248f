// SPDX-License-Identifier: Apache-2.0
/* unit/cli/test_cli_starting_pods.c - what doctor reports while a DaemonSet replaces its pods. */
#include "lib/scene.h"
#include "lib/test.h"

#include <stdlib.h>
#include <string.h>

#include "cli/doctor/check.h"

#define READY ".status.conditions=[{'type':'Ready','status':'True'}] "
#define AGENT ".metadata.labels={'app.kubernetes.io/name':'decant-node'} "
/* The pod "new" on node b is ten seconds old, and is both an agent and a CSI node plugin. */
#define BASE                                                                               \
    "a.kind=Node a" READY "b.kind=Node b" READY                                            \
    "disk.kind=CSIDriver class.kind=StorageClass class.provisioner=disk "                  \
    "csinode.kind=CSINode csinode.metadata.name=a csinode.spec.drivers=[{'name':'disk'}] " \
    "set.kind=DaemonSet set.spec.updateStrategy.type=RollingUpdate "                       \
    "set.spec.template.spec.containers=[{'args':['/plugins_registry','disk']}] "           \
    "old.kind=Pod old.spec.nodeName=a old" AGENT "old" READY                               \
    "old.metadata.ownerReferences=[{'uid':'set','controller':true}] "                      \
    "new.kind=Pod new.spec.nodeName=b new" AGENT                                           \
    "new.metadata.ownerReferences=[{'uid':'set','controller':true}] "                      \
    "new.metadata.creationTimestamp=1970-01-01T00:09:50Z "
#define AGED "new.metadata.creationTimestamp=1970-01-01T00:01:00Z "
#define WAITING(reason) \
    "new.status.containerStatuses=[{'state':{'waiting':{'reason':'" reason "'}}}]"
#define IN_PROGRESS "note:agents:wait note:plugins:wait"
#define BROKEN      "wrong:agents wrong:plugins"

static void list_problems(struct scene *scene)
{
    static const char *const levels[] = {"ok", "note", "skip", "wrong"};
    static const struct {
        size_t list;
        enum dc_kube_kind kind;
    } lists[] = {{CLI_NODES, DC_KUBE_NODE},
                 {CLI_CSINODES, DC_KUBE_CSINODE},
                 {CLI_DRIVERS, DC_KUBE_CSIDRIVER},
                 {CLI_CLASSES, DC_KUBE_STORAGECLASS},
                 {CLI_DAEMONSETS, DC_KUBE_DAEMONSET},
                 {CLI_PLUGIN_PODS, DC_KUBE_POD},
                 {CLI_PODS, DC_KUBE_POD}};
    struct cli_observation s = {.ns = "n", .now_ms = 600000, .stuck_after_s = 300};
    dc_autofree struct cli_findings *f = calloc(1, sizeof *f);

    for (size_t i = 0; i < DC_LEN(lists); i++)
        s.list[lists[i].list].body = scene_list(scene, lists[i].kind);
    cli_check_agents(&s, f);
    cli_check_plugins(&s, f);
    for (size_t i = 0; i < f->n; i++) {
        const char *advice = f->item[i].advice;
        const bool waits =
            advice && strstr(advice, "kubectl rollout status daemonset/set -n n");

        scene_add(scene, f->item[i].level != CLI_OK, "%s:%s%s", levels[f->item[i].level],
                  f->item[i].topic, waits ? ":wait" : "");
    }
    cli_findings_done(f);
    for (size_t i = 0; i < CLI_LISTS; i++)
        cli_api_call_done(&s.list[i]);
}

static const struct scene_case a_rollout_in_progress_is_not_an_error[] = {
    {"the new pod is not ready yet", "", IN_PROGRESS},
    {"its image is being pulled", WAITING("ContainerCreating"), IN_PROGRESS},
    {"the previous pod is terminating",
     AGED "new.metadata.deletionTimestamp=1970-01-01T00:10:30Z", IN_PROGRESS},
    {"it has been terminating for too long",
     AGED "new.metadata.deletionTimestamp=1970-01-01T00:02:00Z", BROKEN},
    {"the new pod has taken too long", AGED, BROKEN},
    {"its image cannot be pulled", WAITING("ImagePullBackOff"), BROKEN},
    {"it has crashed", "new.status.containerStatuses=[{'restartCount':1}]", BROKEN},
    {"the DaemonSet has no rolling updates", "set.spec.updateStrategy.type=OnDelete", BROKEN},
    {"no other agent is ready", "a=null", "note:agents:wait wrong:agents note:plugins:wait"},
};

SCENE_TEST(a_rollout_in_progress_is_not_an_error, BASE, list_problems);
