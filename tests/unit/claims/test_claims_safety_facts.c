// SPDX-License-Identifier: Apache-2.0
/* The facts about fencing, routes and PVs that the plan's safety rules rely on. */
#include "lib/test.h"
#include "observe/route_record.h"
#include "observe/source_writes.h"
#include "observe/writer.h"
#include "observe_fixture.h"
#include "runtime/storage/kept_volume.h"
#include "runtime/storage/private_storage.h"
#include "runtime/storage/traits.h"
#include "shared/volumes/new_pv_binding.h"

/* Changes a new world, observes it, and checks the facts `o`. */
#define EXPECT(condition, ...)                     \
    do {                                           \
        struct dc_observation s;                   \
        const struct dc_observed *o = &s.observed; \
        void *world;                               \
        observe_setup(&world);                     \
        struct observe_world *w = world;           \
        observed_fill(w);                          \
        __VA_ARGS__;                               \
        observe_entry(w, &s);                      \
        assert_true(condition);                    \
        observe_teardown(&world);                  \
    } while (0)
#define RECORD(key, value) EDIT_TEMPORARY(WITH_ANNOTATION(key, value))
#define TAINT(key)                                 \
    observe_merge(w, DC_KUBE_NODE, NULL, "node-1", \
                  "{'spec':{'taints':[{'key':'node.kubernetes.io/" key "'}]}}")
#define NODE_DELETED view_drop(w->view, DC_KUBE_NODE, NULL, "node-1")
#define PVC_DELETED  view_drop(w->view, DC_KUBE_PVC, "ns", "disk")
#define ATTACHES \
    observe_merge(w, DC_KUBE_CSIDRIVER, NULL, "csi.example", "{'spec':{'attachRequired':true}}")
#define DETACH_FENCES EDIT_CLASS(WITH_ANNOTATION(DC_ANNOTATION_DETACH_STOPS_WRITES, "true"))
#define BY_POD        RECORD(DC_ANNOTATION_MODE, "worker")
#define POD_RAN       BY_POD, RECORD(DC_ANNOTATION_WRITER_NODE, "node-1")

TEST(a_lost_writer_is_fenced_only_by_an_exclusive_disk)
{
    EXPECT(!o->writer.lost, TAINT("unreachable"));
    EXPECT(o->writer.lost, TAINT("out-of-service"));
    EXPECT(!o->writer.lost, POD_RAN);
    EXPECT(o->writer.lost, POD_RAN, TAINT("unreachable"));
    EXPECT(!o->writer.lost, BY_POD, TAINT("unreachable"));
    EXPECT(o->writer.lost, BY_POD, RECORD(DC_ANNOTATION_WRITER_NODE, "deleted-node"));
    EXPECT(!o->writer.lost, BY_POD, RECORD(DC_ANNOTATION_WRITER_NODE, ""), NODE_DELETED);
    EXPECT(o->writer.can_be_fenced, NODE_DELETED, ATTACHES, DETACH_FENCES);
    EXPECT(!o->writer.can_be_fenced, ATTACHES, DETACH_FENCES);
    EXPECT(!o->writer.can_be_fenced, NODE_DELETED, ATTACHES);
    EXPECT(!o->writer.can_be_fenced, NODE_DELETED, DETACH_FENCES);
    EXPECT(!o->writer.can_be_fenced, NODE_DELETED, ATTACHES, DETACH_FENCES,
           EDIT_VOLUME("{'spec':{'accessModes':['ReadWriteOnce','ReadWriteMany']}}"));
}

static void put_worker(struct observe_world *w, const char *phase, const char *container_state)
{
    view_put_text(w->view, DC_KUBE_POD,
                  "{'metadata':{'namespace':'hidden','name':'prime-u-1','labels':{'app."
                  "kubernetes.io/name':'decant-worker','" DC_LABEL_MANAGED_BY
                  "':'" DC_CONTROLLER "','" DC_LABEL_CLAIM_UID
                  "':'u-1','" DC_LABEL_TEMPORARY_PVC_UID
                  "':'p-1'}},'spec':{'nodeName':'node-1','containers':[{'name':'worker','ports'"
                  ":[{'name':'fills','containerPort':7000}]}]},'status':{'phase':'%s','podIP':'"
                  "10.0.0.2','containerStatuses':[{'name':'worker','state':{'%s':{}}}]}}",
                  phase, container_state);
}

#define FILL(status, uid, generation) \
    dc_fill_reset_for_retry(&w->e->fill, uid, generation), w->e->fill.state = DC_FILL_##status

TEST(only_current_reports_count)
{
    EXPECT(o->writer.exited, POD_RAN, put_worker(w, "Failed", "terminated"));
    EXPECT(!o->writer.exited, POD_RAN, put_worker(w, "Failed", "running"));
    EXPECT(!o->writer.exited, POD_RAN, put_worker(w, "Running", "terminated"));
    EXPECT(o->writer.unrecorded, BY_POD, put_worker(w, "Running", "running"));
    EXPECT(!o->writer.unrecorded, POD_RAN, put_worker(w, "Running", "running"));
    EXPECT(o->writer.given_up, RECORD(DC_ANNOTATION_GIVEN_UP, "true"));
    EXPECT(o->fill.state == DC_FILL_SUCCEEDED, FILL(SUCCEEDED, "p-1", 3));
    EXPECT(o->fill.state == DC_FILL_UNKNOWN, FILL(SUCCEEDED, "p-1", 2));
    EXPECT(o->fill.state == DC_FILL_UNKNOWN, FILL(SUCCEEDED, "p-0", 3));
    EXPECT(!o->writer.nothing_stored && !o->writer.unreachable, FILL(FAILED, "p-1", 3));
    EXPECT(!o->writer.nothing_stored, FILL(FAILED, "p-1", 3),
           RECORD(DC_ANNOTATION_EMPTY_BEFORE, "2"));
    EXPECT(o->writer.nothing_stored, FILL(FAILED, "p-1", 3),
           RECORD(DC_ANNOTATION_EMPTY_BEFORE, "3"));
    EXPECT(o->writer.nothing_stored, FILL(FAILED, "p-1", 1),
           RECORD(DC_ANNOTATION_GENERATION, "1"));
}

#define ROUTE(s, w, st)                                \
    (o->temporary_pvc.route.supply == DC_SUPPLY_##s && \
     o->temporary_pvc.route.writer == DC_WRITER_##w && \
     o->temporary_pvc.route.storage == DC_STORAGE_##st)
#define FILESYSTEM EDIT_VOLUME("{'spec':{'volumeMode':'Filesystem'}}")

TEST(storage_is_private_only_on_evidence)
{
    EXPECT(ROUTE(PROXY, TWO_WORKERS, SHARED),
           RECORD(DC_ANNOTATION_ROUTE, "proxy/workers/shared"));
    EXPECT(ROUTE(STATIC, WORKER_WITH_READER, SHARED),
           RECORD(DC_ANNOTATION_ROUTE, "static/worker/shared/reader"));
    EXPECT(ROUTE(DEFERRED, WORKER, UNKNOWN),
           RECORD(DC_ANNOTATION_ROUTE, "deferred/worker/unknown"));
    EXPECT(ROUTE(PROVISIONED, DRIVER, SHARED),
           RECORD(DC_ANNOTATION_ROUTE, "provisioned/driver/private"),
           EDIT_CLASS("{'parameters':{'subDir':'all'}}"),
           EDIT_TEMPORARY("{'spec':{'storageClassName':'fast'}}"));
    EXPECT(ROUTE(SPARE, NONE, UNKNOWN), RECORD(DC_ANNOTATION_ROUTE, "spare/none/private"),
           EDIT_VOLUME(WITH_ANNOTATION(DC_ANNOTATION_PRIVATE, "false")));
    EXPECT(ROUTE(PROVISIONED, AGENT, PRIVATE),
           RECORD(DC_ANNOTATION_ROUTE, "unknown/worker/shared"));
    EXPECT(ROUTE(PROVISIONED, AGENT, PRIVATE),
           RECORD(DC_ANNOTATION_ROUTE, "proxy/unknown/shared"));
    EXPECT(ROUTE(PROVISIONED, AGENT, UNKNOWN),
           RECORD(DC_ANNOTATION_ROUTE, "proxy/none/private"), FILESYSTEM);
    EXPECT(ROUTE(STATIC, AGENT, UNKNOWN), RECORD(DC_ANNOTATION_STATIC, "true"),
           EDIT_VOLUME(WITH_LABEL(DC_LABEL_FILLABLE, "true")));
    EXPECT(ROUTE(PROXY, AGENT, SHARED), RECORD(DC_ANNOTATION_MADE_IN, "ns"), FILESYSTEM,
           view_drop(w->view, DC_KUBE_STORAGECLASS, NULL, "fast"));
    EXPECT(ROUTE(PROXY, AGENT, UNKNOWN), RECORD(DC_ANNOTATION_MADE_IN, "ns"), FILESYSTEM,
           EDIT_TEMPORARY("{'spec':{'storageClassName':'fast'}}"));
    EXPECT(ROUTE(PROVISIONED, AGENT, UNKNOWN),
           EDIT_TEMPORARY("{'spec':{'volumeName':'missing'}}"));
    EXPECT(ROUTE(PROXY, AGENT, SHARED), RECORD(DC_ANNOTATION_ROUTE, "proxy/agent/shared"),
           EDIT_VOLUME(WITH_ANNOTATION(DC_ANNOTATION_PRIVATE, "false")));
    EXPECT(o->class.storage == DC_STORAGE_PRIVATE,
           EDIT_CLASS("{'provisioner':'ebs.csi.aws.com'}"),
           observe_merge(w, DC_KUBE_PVC, "ns", "disk", "{'spec':{'volumeMode':'Filesystem'}}"));
    EXPECT(o->class.storage == DC_STORAGE_PRIVATE, (void)0);
    EXPECT(o->class.storage == DC_STORAGE_UNKNOWN,
           EDIT_CLASS("{'provisioner':'kubernetes.io/no-provisioner'}"));
    EXPECT(o->class.storage == DC_STORAGE_UNKNOWN,
           observe_merge(w, DC_KUBE_PVC, "ns", "disk", "{'spec':{'volumeMode':'Filesystem'}}"));
}

#define EXT4(route)                                 \
    RECORD(DC_ANNOTATION_ROUTE, route), FILESYSTEM, \
        EDIT_VOLUME("{'spec':{'csi':{'fsType':'ext4'}}}")

TEST(an_attached_disk_is_private)
{
    EXPECT(ROUTE(PROVISIONED, AGENT, PRIVATE), EXT4("provisioned/agent/unknown"), ATTACHES);
    EXPECT(ROUTE(PROVISIONED, AGENT, UNKNOWN), EXT4("provisioned/agent/unknown"));
    EXPECT(ROUTE(PROVISIONED, AGENT, SHARED), EXT4("provisioned/agent/shared"), ATTACHES);
    EXPECT(ROUTE(STATIC, AGENT, UNKNOWN), EXT4("static/agent/unknown"), ATTACHES);
}

TEST(a_volume_is_ours_and_populated_only_on_evidence)
{
    EXPECT(!o->volume.foreign && !o->volume.kept && !o->volume.retain && !o->volume.populated,
           (void)0);
    EXPECT(!o->temporary_pvc.ours, EDIT_TEMPORARY(WITH_LABEL(DC_LABEL_CLAIM_UID, "u-2")));
    EXPECT(o->volume.foreign,
           EDIT_VOLUME(WITH_ANNOTATION(DC_ANNOTATION_BOUND_BY_CONTROLLER, "yes")));
    EXPECT(o->volume.foreign, RECORD(DC_ANNOTATION_STATIC, "true"));
    EXPECT(o->volume.kept, EDIT_VOLUME(WITH_ANNOTATION(DC_ANNOTATION_KEPT, "MaybeUsed")));
    EXPECT(o->volume.deleting, EDIT_VOLUME(WITH_DELETION));
    EXPECT(o->volume.populated,
           EDIT_VOLUME(WITH_ANNOTATION(DC_ANNOTATION_POPULATED_FROM, "ns/image")));
    EXPECT(!o->volume.populated,
           EDIT_VOLUME(WITH_ANNOTATION(DC_ANNOTATION_POPULATED_FROM, "ns/other")));
    EXPECT(!o->volume.populated,
           EDIT_VOLUME(WITH_ANNOTATION(DC_ANNOTATION_POPULATED_FROM, "image")));
    EXPECT(o->volume.populated, PVC_DELETED,
           EDIT_VOLUME(WITH_ANNOTATION(DC_ANNOTATION_POPULATED_FROM, "ns/other")));
    EXPECT(!o->volume.populated, PVC_DELETED);
    EXPECT(!o->temporary_pvc.reuses_volume, RECORD(DC_ANNOTATION_STATIC, "true"));
    EXPECT(o->attachment.awaits_copy, ATTACHES);
}

#define RELEASED_BY(ns, name, uid)                                                           \
    EDIT_VOLUME(WITH_LABEL(DC_LABEL_FILLABLE, "true")),                                      \
        EDIT_VOLUME(                                                                         \
            "{'spec':{'persistentVolumeReclaimPolicy':'Retain','claimRef':{'namespace':'" ns \
            "','name':'" name "','uid':'" uid "'}}}")

TEST(a_static_volume_is_reused_only_after_our_own_attempt)
{
    EXPECT(o->volume.reusable, RELEASED_BY("hidden", "prime-u-1", "p-0"));
    EXPECT(!o->volume.reusable, RELEASED_BY("hidden", "prime-u-1", "p-1"));
    EXPECT(!o->volume.reusable, RELEASED_BY("hidden", "prime-u-2", "p-0"));
    EXPECT(!o->volume.reusable, RELEASED_BY("ns", "prime-u-1", "p-0"));
}

/* Judges an exact copy of a disk that is in progress, although its source has no period. */
static bool may_source_be_written(struct observe_world *w, struct dc_observation *s,
                                  const char *source_ns)
{
    struct dc_entry entry = {0};

    s->observed.origin.ns = source_ns;
    s->observed.origin.name = "data";
    s->observed.origin.clone = s->observed.origin.exact = s->observed.origin.block = true;
    dc_observe_source_writes(w->view, &entry, s);
    return s->observed.origin.writes == DC_WRITES_POSSIBLE;
}

#define OWNED_BY(kind)                          \
    observe_merge(w, DC_KUBE_PVC, "ns", "disk", \
                  "{'metadata':{'ownerReferences':[{'kind':'" kind "','name':'op'}]}}")
#define OPERATION(kind, status, volume)                                                       \
    view_put_text(w->view, DC_KUBE_##kind,                                                    \
                  "{'metadata':{'namespace':'ns','name':'op','uid':'op-1'},'status':{" status \
                  ",'volumes':[{" volume "}]}}")
#define RESTORE(status, volume) \
    OWNED_BY("WorkloadRestore"), OPERATION(WORKLOADRESTORE, status, volume)
#define SNAPSHOT(status, volume) \
    OWNED_BY("WorkloadSnapshot"), OPERATION(WORKLOADSNAPSHOT, status, volume)
#define RUNNING        "'phase':'InProgress'"
#define FENCED         RUNNING ",'fenced':true"
#define COPYING        RUNNING ",'copy':{'phase':'Copying'}"
#define MOVED          "'copyName':'disk','sourceClaimName':'data'"
#define COPIED         "'copyName':'disk','claimName':'data'"
#define CHECKED(...)   EXPECT(may_source_be_written(w, &s, "ns"), (void)o, __VA_ARGS__)
#define UNCHECKED(...) EXPECT(!may_source_be_written(w, &s, "ns"), (void)o, __VA_ARGS__)

TEST(only_the_copy_that_a_stop_is_waiting_for_is_fenced)
{
    CHECKED((void)0);
    CHECKED(OWNED_BY("WorkloadRestore"));
    UNCHECKED(RESTORE(FENCED, MOVED));
    UNCHECKED(RESTORE(RUNNING, MOVED ",'contentSum':'x'"));
    CHECKED(RESTORE(RUNNING, MOVED));
    CHECKED(RESTORE("'phase':'Succeeded'", MOVED ",'contentSum':'x'"));
    CHECKED(RESTORE(FENCED, "'copyName':'other','sourceClaimName':'data'"));
    CHECKED(RESTORE(FENCED, "'copyName':'disk','sourceClaimName':'other'"));
    EXPECT(may_source_be_written(w, &s, "other"), (void)o, RESTORE(FENCED, MOVED));
    UNCHECKED(SNAPSHOT(COPYING, COPIED));
    CHECKED(SNAPSHOT(RUNNING, COPIED));
    CHECKED(SNAPSHOT(COPYING, COPIED ",'copyUID':'u-0'"));
}
