// SPDX-License-Identifier: Apache-2.0
/* test_runtime_volume_node.c - which PVCs for many nodes are limited to one. */
#include "lib/scene.h"
#include "runtime/storage/volume_node.h"

#define TERMS "pv.spec.nodeAffinity.required.nodeSelectorTerms"
#define FIRST TERMS ".0.matchExpressions.0"
#define LOCAL                                                                 \
    "data.kind=PersistentVolumeClaim data.spec.accessModes=['ReadOnlyMany'] " \
    "pv.kind=PersistentVolume " TERMS "=[{'matchExpressions':[{'key':"        \
    "'kubernetes.io/hostname','operator':'In','values':['a']}]}] "

static void find_only_node(struct scene *s)
{
    const char *node = dc_find_only_node(scene_get(s, "data"), scene_get(s, "pv"));

    scene_add(s, true, "%s", node ? node : "none");
}

static const struct scene_case only_a_single_listed_node_is_reported[] = {
    {"a read-only PVC", "", "a"},
    {"a shared PVC", "data.spec.accessModes=['ReadWriteOnce','ReadWriteMany']", "a"},
    {"a PVC for one node", "data.spec.accessModes=['ReadWriteOnce']", "none"},
    {"a driver's own label", FIRST ".key=topology.example.org/node", "a"},
    {"a field",
     TERMS "=[{'matchFields':[{'key':'metadata.name','operator':'In','values':['b']}]}]", "b"},
    {"a zone", FIRST ".key=topology.kubernetes.io/zone", "none"},
    {"two nodes", FIRST ".values=['a','b']", "none"},
    {"all other nodes", FIRST ".operator=NotIn", "none"},
    {"two terms", TERMS ".1.matchFields=[]", "none"},
    {"no affinity", "pv.spec.nodeAffinity=null", "none"},
};

SCENE_TEST(only_a_single_listed_node_is_reported, LOCAL, find_only_node);
