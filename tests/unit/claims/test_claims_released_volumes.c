// SPDX-License-Identifier: Apache-2.0
/* test_claims_released_volumes.c - which Released PVs are deleted, and which are reported. */
#include "claims/handovers/handover_queries.h"
#include "claims/handovers/released_volumes.h"
#include "lib/scene.h"
#include "lib/test.h"
#include "runtime/storage/private_storage.h"

#define UID               "0b0e7a52-4a1c-4d6e-9f00-0123456789ab"
#define PVC(name)         " pv.spec.claimRef.name=" name
#define IN_USER_NAMESPACE " pv.spec.claimRef.namespace=shop"
#define POPULATED         " pv@" DC_ANNOTATION_POPULATED_FROM "=shop/x"
#define SHARE             " driver.spec.attachRequired=false"
#define BY_NAME           " class.parameters.subDir=${pvc.metadata.name}"
#define POLICY(value)     "reclaim-policy=Retain persistentVolumeReclaimPolicy=" value
#define DELETED                                                      \
    "patch:pv checks:uid checks:uid checks:resourceVersion " POLICY( \
        "Delete") " forgotten MaybeShared"
#define KEPT(owner)                                                        \
    "patch:pv checks:uid checks:uid kept-because=MaybeUsed " owner POLICY( \
        "Retain") " MaybeShared"

static struct scene *current;
static bool is_forgotten;

__typeof__(dc_query_handover) __wrap_dc_query_handover;
__typeof__(dc_forget_handover_key) __wrap_dc_forget_handover_key;

struct dc_handover_result __wrap_dc_query_handover(struct dc_claims *c, struct dc_view *view,
                                                   const char *key, const json_t *writer)
{
    static struct dc_handover handover;
    struct dc_handover_result result = {.verdict.history = DC_HISTORY_UNUSED};

    (void)c, (void)view, (void)key, (void)writer;
    handover.claim = (char *)(uintptr_t)dc_json_str(current->objects, "handover.claim");
    if (handover.claim) {
        result.handover = &handover;
        result.verdict.history = DC_HISTORY_GIVEN_TO_OTHER;
    }
    if (dc_json_text_is(current->objects, "agents", "slow"))
        result.verdict.history = DC_HISTORY_PENDING;
    if (dc_json_text_is(current->objects, "agents", "down"))
        result.verdict.history = DC_HISTORY_UNVERIFIED;
    return result;
}

void __wrap_dc_forget_handover_key(struct dc_claims *c, const char *key)
{
    (void)c, (void)key;
    is_forgotten = true;
}

/* Describes the request, and then the reason under which the PV was counted before it. */
static void reconcile(struct scene *s)
{
    size_t counts[DC_KEPT_VOLUME_REASONS] = {0};

    current = s;
    is_forgotten = false;
    if (dc_released_volume_reconciler.selects(s->view->config, scene_get(s, "pv"))) {
        dc_released_volume_reconciler.reconcile(s->view, scene_get(s, "pv"), NULL, &s->out);
        scene_add(s, !s->out.finished, "waits");
        s->out.finished = false;
        scene_add_outcome(s);
    }
    scene_add(s, is_forgotten, "forgotten");
    dc_count_kept_volumes(s->view, counts);
    for (size_t i = 0; i < DC_LEN(counts); i++)
        scene_add(s, counts[i] == 1, "%s", dc_kept_reasons[i].name);
}

TEST(a_released_pv_is_deleted_only_if_it_is_known_to_be_unused)
{
    static const struct scene_case rows[] = {
        {"an unused private volume", "", DELETED},
        {"a file share", SHARE, "MaybeShared"},
        {"a file share that is declared private", SHARE " class@" DC_ANNOTATION_PRIVATE "=True",
         DELETED},
        {"the class is declared shared", "class@" DC_ANNOTATION_PRIVATE "=False",
         "MaybeShared"},
        {"the directory depends on the PVC's name", BY_NAME, "MaybeShared"},
        {"the same for a source volume", BY_NAME PVC("source-1"), DELETED},
        {"the agents have not responded yet", "agents=slow", "waits MaybeShared"},
        {"the agents are down", "agents=down", KEPT("")},
        {"the agents are down, on a file share", "agents=down" SHARE, KEPT("")},
        {"the agents are down, for a device clone", "agents=down" PVC("device-1"), DELETED},
        {"it was handed over to a user's PVC", "handover.claim=shop/db",
         KEPT("kept-for=shop/db ")},
        {"a cached volume", PVC("cache-1"), "MaybeShared"},
        {"the PV is Bound", "pv.status.phase=Bound", ""},
        {"a kept duplicate", "pv.status.phase=Available pv@" DC_ANNOTATION_KEPT "=Duplicate",
         "Duplicate"},
        {"the policy is Delete already", "pv.spec.persistentVolumeReclaimPolicy=Delete", ""},
        {"the PV is marked as shared", "pv@" DC_ANNOTATION_PRIVATE "=False", "SharedStorage"},
        {"a static PV", "pv#" DC_LABEL_FILLABLE "=yes", "Static"},
        {"the PV is already marked as kept", "pv@" DC_ANNOTATION_KEPT "=MaybeShared",
         "MaybeShared"},
        {"its original policy was Retain", "pv@" DC_ANNOTATION_RECLAIM_POLICY "=Retain",
         "MaybeShared"},
        {"it was populated", "pv@" DC_ANNOTATION_POPULATED "=x", "MaybeShared"},
        {"Kubernetes has bound it", "pv@" DC_ANNOTATION_BOUND_BY_CONTROLLER "=yes",
         "MaybeShared"},
        {"it was not provisioned dynamically", "pv@" DC_ANNOTATION_PROVISIONED_BY "=null",
         "MaybeShared"},
        /* What release 0.4 left in users' namespaces is reported, and never deleted. */
        {"an old export's copy", IN_USER_NAMESPACE POPULATED PVC("export-" UID ".0"),
         "MaybeShared"},
        {"an old drill's volume", IN_USER_NAMESPACE POPULATED PVC("drill-" UID "-1-0"),
         "MaybeShared"},
        {"an old snapshot's copy",
         IN_USER_NAMESPACE POPULATED PVC("decant-snapshot-copy-" UID "-0"), "MaybeShared"},
        {"an old temporary PVC", IN_USER_NAMESPACE PVC("prime-" UID), "MaybeShared"},
        {"an old source PVC", IN_USER_NAMESPACE PVC("source-" UID), "MaybeShared"},
        {"a user's PVC with a similar name", IN_USER_NAMESPACE POPULATED PVC("export-data"),
         ""},
        {"a populated PVC named like a temporary one",
         IN_USER_NAMESPACE POPULATED PVC("prime-" UID), ""},
        {"an unpopulated PVC named like an export's", IN_USER_NAMESPACE PVC("export-" UID), ""},
    };

    scene_check("pv={'kind':'PersistentVolume','status':{'phase':'Released'}} "
                "pv.spec={'storageClassName':'class','persistentVolumeReclaimPolicy':'Retain'} "
                "pv.spec.csi={'driver':'driver','fsType':'ext4'} "
                "pv.spec.claimRef={'namespace':'decant-volumes','name':'prime-1','uid':'u'} "
                "pv@" DC_ANNOTATION_PROVISIONED_BY "=driver class.kind=StorageClass "
                "driver={'kind':'CSIDriver','spec':{'attachRequired':true}}",
                rows, DC_LEN(rows), reconcile);
}
