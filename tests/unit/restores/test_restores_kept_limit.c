// SPDX-License-Identifier: Apache-2.0
/* test_restores_kept_limit.c - whether a namespace has room for the PVs that a restore keeps. */
#include "restore_scene.h"

#include "lib/test.h"
#include "restores/kept_limit.h"
#include "runtime/process/runtime.h"
#include "runtime/storage/kept_inventory.h"

/* The key `option` of the scene is the value of --kept-volumes-limit. */
static void check_limit(struct scene *s)
{
    DC_AUTO(dc_wr_observation_done) struct dc_wr_observation seen;
    const struct dc_runtime_config *original = s->view->config;
    struct dc_runtime_config config = *original;

    config.kept_bytes_max = dc_json_at(s->objects, "option")
                                ? (uint64_t)dc_json_int(s->objects, "option")
                                : DC_KEPT_BYTES_UNSET;
    s->view->config = &config;
    observe_restore(s, &seen);
    /* Entries beyond n_volumes must not count. */
    seen.volumes[1] = seen.volumes[0];
    seen.volumes[1].is_reused = false;
    seen.objects[1] = seen.objects[0];
    assert_true(dc_wr_check_swap(&seen));
    assert_false(s->view->incomplete);
    s->view->config = original;
    scene_add(s, seen.observed.limit_problem[0], "%s", seen.observed.limit_problem);
}

#define SPEC(class) \
    "{'storageClassName':'" class "','resources':{'requests':{'storage':'100'}}} "
/* A PV that release 0.6.0 has kept. */
#define EARLIER(key)                                                                       \
    key "={'kind':'PersistentVolume','status':{'phase':'Released'}} " key                  \
        ".spec={'storageClassName':'a','capacity':{'storage':'100'}} " key ".spec." POLICY \
        "Retain " key ".spec.claimRef={'namespace':'n','uid':'gone'} " key                 \
        "@" DC_ANNOTATION_KEPT "=Replaced " key "@" DC_WR_ANNOTATION_REPLACED "=gone " key \
        "@" DC_ANNOTATION_KEPT_FOR "=n/data "
#define KEPT(key) EARLIER(key) key "@" DC_ANNOTATION_CHARGED "=x "
#define LISTED(key, undo, year)                                                    \
    key "@" DC_WR_ANNOTATION_UNDO "=" undo " " undo ".kind=WorkloadSnapshot " undo \
        ".metadata.creationTimestamp=" year "-01-01T00:00:00Z "
/* The PVCs `data` and `copy` use 100 bytes each. */
#define BASE                                                                              \
    RESTORE UNDO                                                                          \
        "r.status.stopped=false old.spec.capacity.storage='100' "                         \
        "data.spec.resources.requests.storage='100' data.spec.storageClassName=a "        \
        "copy.spec.resources.requests.storage='100' copy.spec.storageClassName=a " VOLUME \
        "claim.spec=" SPEC("a") KEPT("k1")
#define REUSED       VOLUME "reused=true "
#define NEVER        "r.spec.undo.policy=Never "
#define CSI          "old.spec.csi={'driver':'d','volumeHandle':'h'} "
#define LIMIT(value) "ns.kind=Namespace ns@" DC_ANNOTATION_KEPT_LIMIT "='" value "' "
#define ASK                                                                               \
    ". Free the PVs that `kubectl decant status -n n` lists, or ask an administrator to " \
    "raise the limit"
#define DELETE(undo)                                                      \
    ". To give up an earlier undo and free its PVs, run `kubectl delete " \
    "workloadsnapshot " undo " -n n`"
#define EXCEEDS(limit)                                                                   \
    "with the replaced PVs, the namespace would keep 200 bytes, but its limit is " limit \
    " bytes"

static const struct scene_case kept_pvs_stay_within_the_size_limit[] = {
    {"there is none", "", ""},
    {"it is reached", "option=200", ""},
    {"it is exceeded", "option=199", EXCEEDS("199") ASK},
    {"an undo snapshot has the PV", "option=199 " LISTED("k1", "u1", "2025"),
     EXCEEDS("199") DELETE("u1")},
    {"the namespace has a higher one", "option=1 " LIMIT("1Ki"), ""},
    {"the namespace has a lower one", "option=200 " LIMIT("1"), EXCEEDS("1") ASK},
    {"the namespace has none", "option=1 " LIMIT("0"), ""},
    {"the namespace has a typo", LIMIT("1GB"),
     "the annotation " DC_ANNOTATION_KEPT_LIMIT " of namespace n is not a size, such as 100Gi. "
     "Ask an administrator to correct it"},
    {"the workload is already stopped", "option=1 r.status.stopped=true", ""},
    {"the old PV is deleted", "option=1 " NEVER, ""},
    {"the old PV may have snapshots", "option=1 " NEVER CSI, EXCEEDS("1") ASK},
    {"an undo", "option=1 " REUSED, ""},
};

SCENE_TEST(kept_pvs_stay_within_the_size_limit, BASE, check_limit);

#define QUOTA(name, amount) "q.kind=ResourceQuota q.spec.hard={'" name "':'" amount "'} "
#define BYTES(amount)       QUOTA("requests.storage", amount)
#define OF_CLASS(class)     class ".storageclass.storage.k8s.io/persistentvolumeclaims"
#define REACHES(name, limit, total)                                                  \
    "ResourceQuota q limits " name " to " limit ", but the PVCs and kept PVs would " \
    "reach " total
#define FULL REACHES("requests.storage", "299", "300 bytes")
#define SWAPPING                                                                       \
    "k1=null o.kind=WorkloadRestore o.status={'phase':'InProgress','replacing':true} " \
    "o.status.volumes=[{'copyName':'o-copy','volumeName':'o-pv','claim':{}}] "         \
    "o.status.volumes.0.claim.spec=" SPEC("a")

static const struct scene_case kept_pvs_count_against_the_quota[] = {
    {"it is reached", BYTES("300"), ""},
    {"it is exceeded", "", FULL ASK},
    {"before the temporary PVC exists", "copy=null " VOLUME "volumeName=null", FULL ASK},
    {"the number of PVCs", QUOTA("persistentvolumeclaims", "2"),
     REACHES("persistentvolumeclaims", "2", "3") ASK},
    {"the oldest undo snapshot is named",
     KEPT("k2") KEPT("k3") BYTES("499") LISTED("k1", "u1", "2025") LISTED("k2", "u2", "2023")
         LISTED("k3", "u3", "2024"),
     REACHES("requests.storage", "499", "500 bytes") DELETE("u2")},
    {"or the first of the same age",
     KEPT("k2") BYTES("399") LISTED("k1", "u1", "2025") LISTED("k2", "u2", "2025"),
     REACHES("requests.storage", "399", "400 bytes") DELETE("u1")},
    {"unless it is on hold", LISTED("k1", "u1", "2025") "u1.spec.hold=true", FULL ASK},
    {"or in another StorageClass",
     QUOTA(OF_CLASS("a"), "2") KEPT("k2") "k2.spec.storageClassName=b " LISTED(
         "k1", "u1", "2025") LISTED("k2", "u2", "2023"),
     REACHES(OF_CLASS("a"), "2", "3") DELETE("u1")},
    {"a move out of a full StorageClass",
     QUOTA(OF_CLASS("a"), "1") VOLUME "claim.spec=" SPEC("b"), ""},
    {"a quota with another scope", "q.spec.scopes=['VolumeAttributesClass']", ""},
    {"an undo", REUSED BYTES("1"), ""},
    {"the old PV is deleted", NEVER CSI, ""},
    {"it stays for its own policy", NEVER "old.spec." POLICY "Retain", ""},
    {"it stays for a snapshot",
     NEVER CSI
     "c.kind=VolumeSnapshotContent c.spec={'driver':'d','source':{'volumeHandle':'h'}}",
     FULL ASK},
    {"a static PV is not deleted",
     NEVER CSI "old.metadata=null c.kind=VolumeSnapshotContent "
               "c.spec={'driver':'d','source':{'volumeHandle':'h'}}",
     ""},
    {"there is no old PV", "old=null", ""},
    {"Kubernetes sees all of the usage", "k1=null " BYTES("1"), ""},
    {"an earlier release has kept the PV", "k1@" DC_ANNOTATION_CHARGED "=null", ""},
    {"it is about to be freed", "k1@" DC_ANNOTATION_GIVEN_UP "=Deleted", ""},
    {"its snapshots keep it",
     "k1@" DC_ANNOTATION_GIVEN_UP "=Deleted k1@" DC_ANNOTATION_KEPT "=HasSnapshots", FULL ASK},
    {"no undo snapshot lists it", "k1@" DC_ANNOTATION_KEPT "=MaybeUsed", FULL ASK},
    {"its own policy keeps it", "k1@" DC_ANNOTATION_KEPT "=Retained", ""},
    {"an administrator has freed it", "k1.spec." POLICY "Delete", ""},
    {"it has a PVC", "gone.kind=PersistentVolumeClaim", ""},
    {"it is in another namespace", "k1.spec.claimRef.namespace=m", ""},
    {"another restore is between two PVCs", SWAPPING, FULL ASK},
    {"it still has its temporary PVC", SWAPPING "o-copy.kind=PersistentVolumeClaim", ""},
    {"it has its final PVC", SWAPPING "f.kind=PersistentVolumeClaim f.spec.volumeName=o-pv",
     ""},
    {"it is an undo", SWAPPING "o.status.volumes.0.reused=true", ""},
    {"it has not begun to swap", SWAPPING "o.status.replacing=false", ""},
    {"it has ended", SWAPPING "o.status.phase=Succeeded", ""},
};

SCENE_TEST(kept_pvs_count_against_the_quota, BASE BYTES("299"), check_limit);

static const struct scene_case without_a_quota_a_pvc_has_five[] = {
    {"the fifth", "k5=null", ""},
    {"the sixth", "",
     "PVC data already has 5 kept PVs, and the limit without a ResourceQuota is 5" ASK},
    {"one is of another PVC", "k5@" DC_ANNOTATION_KEPT_FOR "=n/other", ""},
    {"an undo", REUSED, ""},
    {"the old PV is deleted", NEVER, ""},
    {"there is a quota", BYTES("1Ki"), ""},
    {"it limits only pods", QUOTA("pods", "1") LISTED("k3", "u3", "2025"),
     "PVC data already has 5 kept PVs, and the limit without a ResourceQuota is 5" DELETE(
         "u3")},
    {"the option lifts it", "option=0", ""},
    {"so does the annotation", LIMIT("1Ki"), ""},
};

SCENE_TEST(without_a_quota_a_pvc_has_five, BASE KEPT("k2") KEPT("k3") KEPT("k4") KEPT("k5"),
           check_limit);
