// SPDX-License-Identifier: Apache-2.0
/* test_claims_replaced_volumes.c - when a replaced PV is freed, and how its reuse is recorded. */
#include <stdlib.h>
#include <string.h>

#include "claims/handovers/handover_queries.h"
#include "claims/handovers/replaced_volumes.h"
#include "claims/handovers/reused_volumes.h"
#include "lib/scene.h"
#include "lib/test.h"
#include "lib/view_fixture.h"
#include "runtime/cache_names.h"
#include "runtime/process/runtime.h"
#include "runtime/storage/kept_volume.h"
#include "runtime/storage/private_storage.h"
#include "runtime/storage/traits.h"

#define POLICY "persistentVolumeReclaimPolicy="
#define REPLACED                                                                        \
    "pv.kind=PersistentVolume pv.status.phase=Released pv.spec." POLICY "Retain "       \
    "pv.spec.claimRef={'namespace':'n','name':'data','uid':'data'} "                    \
    "pv@" DC_WR_ANNOTATION_REPLACED "=data pv@" DC_ANNOTATION_RECLAIM_POLICY "=Delete " \
    "pv@" DC_ANNOTATION_KEPT "=Replaced pv@" DC_ANNOTATION_KEPT_FOR "=n/data "
#define GIVEN_UP(how) "pv@" DC_ANNOTATION_GIVEN_UP "=" how " "
#define REASON(name)  "pv@" DC_ANNOTATION_KEPT "=" name " "
#define CSI           "pv.spec.csi={'driver':'d','volumeHandle':'h'} "
#define CLASS         "class.kind=StorageClass class.provisioner=d pv.spec.storageClassName=class "
#define INDEPENDENT                                       \
    CLASS "class@" DC_ANNOTATION_SNAPSHOTS_OUTLIVE_VOLUME \
          "='true' class@" DC_ANNOTATION_EXACT_RESTORES "='true' "
#define BY_NAME CLASS "class.parameters.subDir=${pvc.metadata.namespace}/${pvc.metadata.name} "
#define RECREATED \
    "twin.kind=PersistentVolume twin.spec.claimRef={'namespace':'n','name':'data'} "
#define CONTENT(handle) "{'spec':{'driver':'d','source':{'volumeHandle':'" handle "'}}}"
#define SNAPSHOT        "c=" CONTENT("h") " c.kind=VolumeSnapshotContent "

#define PATCH                "patch:pv checks:uid checks:uid checks:resourceVersion "
#define FREES                PATCH POLICY "Delete removes:reclaim-policy removes:kept-because removes:kept-for"
#define STAYS(reason)        PATCH "kept-because=" reason " removes:given-up"
#define FOR_NOW(reason, how) PATCH "kept-because=" reason " given-up=" how
#define WAITS                "wake=5000"

static struct scene *current;
static unsigned queries, forgotten;

__typeof__(dc_query_handover) __wrap_dc_query_handover;
__typeof__(dc_forget_handover_key) __wrap_dc_forget_handover_key;
__typeof__(dc_find_recording_agents) __wrap_dc_find_recording_agents;
__typeof__(dc_call_agent) __wrap_dc_call_agent;
__typeof__(dc_agent_answer) __wrap_dc_agent_answer;
__typeof__(dc_agents_notify) __wrap_dc_agents_notify;

/* The scene's `agents` says who has answered, and `record` is the key of their record. */
struct dc_handover_result __wrap_dc_query_handover(struct dc_claims *c, struct dc_view *view,
                                                   const char *key, const json_t *writer)
{
    static const struct dc_handover handover;
    struct dc_handover_result result = {
        .verdict = {.history = DC_HISTORY_UNUSED, .all_have_answered = true}};

    (void)c, (void)view, (void)writer;
    queries++;
    if (dc_json_text_is(current->objects, "record", key))
        result.handover = &handover;
    if (dc_json_text_is(current->objects, "agents", "silent"))
        result.verdict = (struct dc_history_verdict){.history = DC_HISTORY_PENDING};
    if (dc_json_text_is(current->objects, "agents", "all-but-one"))
        result.verdict.all_have_answered = false;
    if (dc_json_text_is(current->objects, "agents", "none"))
        result.verdict.history = DC_HISTORY_UNVERIFIED;
    return result;
}

void __wrap_dc_forget_handover_key(struct dc_claims *c, const char *key)
{
    (void)c, (void)key;
    forgotten++;
}

static void reconcile(struct scene *s, const struct dc_reconciler *r, void *state)
{
    struct dc_runtime_config config = *s->view->config;

    current = s;
    config.release = dc_json_bool(s->objects, "uninstalling");
    dc_outcome_done(&s->out);
    s->out = (struct dc_outcome){0};
    if (r->selects(&config, scene_get(s, "pv")))
        r->reconcile(s->view, scene_get(s, "pv"), state, &s->out);
}

/*
 * With `watched`, the PV is first seen while Bound. `waitMs` is the time until a second reconcile,
 * and `page` the response to the first request.
 */
static void judge(struct scene *s)
{
    const struct dc_reconciler *r = &dc_replaced_volume_reconciler;
    const struct dc_answer response = {
        .answer = dc_json_at(s->objects, "page.code") ? DC_KUBE_UNKNOWN : DC_KUBE_DONE,
        .body = dc_json_at(s->objects, "page")};
    dc_autofree void *state = calloc(1, r->state_size);

    if (dc_json_bool(s->objects, "lacks_crd"))
        view_lack(s->view, DC_KUBE_SNAPSHOTCONTENT);
    if (dc_json_bool(s->objects, "watched")) {
        scene_change(s, "pv.status.phase=Bound");
        reconcile(s, r, state);
        assert_int_equal(s->out.n_requests, 0);
        scene_change(s, "pv.status.phase=Released");
    }
    queries = forgotten = 0;
    reconcile(s, r, state);
    if (response.body || dc_json_at(s->objects, "waitMs")) {
        s->view->step = s->out.step;
        s->view->answers = &response;
        s->view->awaited = s->out.awaited;
        s->view->awaited_since_ms = s->out.awaited_since_ms;
        s->view->now_ms += (uint64_t)dc_json_int(s->objects, "waitMs");
        reconcile(s, r, state);
    }
    scene_add_outcome(s);
    scene_add(s, dc_json_bool(s->objects, "count"), "queries=%u fresh=%u", queries, forgotten);
}

static const struct scene_case only_a_pv_that_was_given_up_is_freed[] = {
    {"its undo snapshot exists", "count=true", "queries=1 fresh=0"},
    {"this process saw it replaced", "count=true watched=true", "queries=0 fresh=0"},
    {"it was deleted", GIVEN_UP("Deleted") "count=true", FREES " queries=1 fresh=1"},
    {"it has expired", GIVEN_UP("Expired") "count=true waitMs=1", FREES " queries=2 fresh=1"},
    {"it was kept only for snapshots", REASON("HasSnapshots"), FREES},
    {"it waits for an administrator", REASON("MaybeUsed") "count=true", "queries=0 fresh=0"},
    {"it is Bound", GIVEN_UP("Deleted") "pv.status.phase=Bound", ""},
    {"its policy is Delete", GIVEN_UP("Deleted") "pv.spec." POLICY "Delete", ""},
    {"it is being deleted", GIVEN_UP("Deleted") "pv" DELETING, ""},
    {"another PVC has had it", GIVEN_UP("Deleted") "pv.spec.claimRef.uid=other", ""},
    {"Decant is being uninstalled", GIVEN_UP("Deleted") "uninstalling=true", ""},
};

SCENE_TEST(only_a_pv_that_was_given_up_is_freed, REPLACED, judge);

static const struct scene_case nothing_may_depend_on_its_storage[] = {
    {"its own policy is Retain", "pv@" DC_ANNOTATION_RECLAIM_POLICY "=Retain",
     STAYS("Retained")},
    {"a recreated PVC shares its directory", BY_NAME RECREATED, STAYS("SharedStorage")},
    {"the same after it was read", RECREATED "pv.spec.claimRef.name=reader",
     STAYS("SharedStorage")},
    {"a fixed shared directory", CLASS "class.parameters.subDir=all", STAYS("SharedStorage")},
    {"a disk whose PVC was recreated", CSI INDEPENDENT RECREATED, FREES},
    {"its successor was populated",
     BY_NAME RECREATED "twin@" DC_ANNOTATION_POPULATED_FROM "=n/copy", FREES},
    {"the cache has a snapshot", CSI SNAPSHOT, FOR_NOW("HasSnapshots", "Expired")},
    {"that is recorded", CSI SNAPSHOT REASON("HasSnapshots"), ""},
    {"the snapshot is independent", CSI SNAPSHOT INDEPENDENT, FREES},
    {"only read-only restores are exact",
     CSI INDEPENDENT "class@" DC_ANNOTATION_EXACT_RESTORES "=read-only",
     "list:VolumeSnapshotContent"},
    {"a view of it exists",
     CSI INDEPENDENT "v.kind=PersistentVolume v.metadata.namespace=null v@" DC_PREFIX
                     "view-of=pv",
     FOR_NOW("HasSnapshots", "Expired")},
    {"the cache has no snapshot", CSI, "list:VolumeSnapshotContent"},
    {"only other volumes have some", CSI "page.items=[" CONTENT("other") "]", FREES},
    {"the list has one", CSI "page.items=[" CONTENT("other") "," CONTENT("h") "]",
     "wake=60000"},
    {"the list has another page", CSI "page.metadata.continue=next",
     "list:VolumeSnapshotContent continue=next"},
    {"the list fails", CSI "page.code=500", "wake=60000"},
    {"the cluster has no snapshots", CSI "lacks_crd=true", FREES},
    {"their CRD was removed", CSI "lacks_crd=true " REASON("HasSnapshots"), ""},
};

SCENE_TEST(nothing_may_depend_on_its_storage, REPLACED GIVEN_UP("Expired"), judge);

static const struct scene_case the_agents_must_know_of_no_reuse[] = {
    {"they know of one", "record=pv/reuse-0", STAYS("MaybeUsed")},
    {"even if the user gives it up", "record=pv/reuse-0 watched=true " GIVEN_UP("Deleted"),
     STAYS("MaybeUsed")},
    {"before it expires", "record=pv/reuse-0 " GIVEN_UP("null"),
     PATCH "kept-because=MaybeUsed"},
    {"they answer late", "record=pv/reuse-0 " REASON("MaybeUsed"), STAYS("MaybeUsed")},
    {"etcd knows of it too", "record=pv/reuse-0 pv@" DC_ANNOTATION_REUSES "='1'", FREES},
    {"but not of the next", "record=pv/reuse-10 pv@" DC_ANNOTATION_REUSES "='10'",
     STAYS("MaybeUsed")},
    {"they are silent", "agents=silent waitMs=55000 watched=true " GIVEN_UP("Deleted"), WAITS},
    {"for a minute", "agents=silent waitMs=60000", FOR_NOW("MaybeUsed", "Expired") " " WAITS},
    {"they are back", REASON("MaybeUsed"), FREES},
    {"one is silent", "agents=all-but-one", WAITS},
    {"this process saw it replaced", "agents=all-but-one watched=true", FREES},
    {"there are none", "agents=none", WAITS},
    {"none, but this process saw it replaced", "agents=none watched=true", FREES},
    {"none, and it saw only a reader", "agents=none watched=true pv.spec.claimRef.name=reader",
     WAITS},
    {"none, and its snapshots have outlasted the expiry",
     "agents=none waitMs=60000 " REASON("HasSnapshots"),
     FOR_NOW("MaybeUsed", "Expired") " " WAITS},
    {"none, but the user gives it up", "agents=none " GIVEN_UP("Deleted"), FREES},
};

SCENE_TEST(the_agents_must_know_of_no_reuse, REPLACED GIVEN_UP("Expired"), judge);

/* --- Recording a reuse --- */

static const struct dc_agent_answer *answer;

size_t __wrap_dc_find_recording_agents(const struct dc_claims *c, struct dc_view *view,
                                       struct dc_agent_pod ret[DC_HANDOVER_RECORDERS])
{
    (void)c, (void)view;
    ret[0].node = "a";
    ret[1].node = "b";
    return (size_t)dc_json_int(current->objects, "ready");
}

void __wrap_dc_agents_notify(struct dc_agents *all, const struct dc_agent_pod *pod,
                             const char *method, const ProtobufCMessage *req,
                             uint32_t timeout_ms)
{
    (void)all, (void)method, (void)req, (void)timeout_ms;
    scene_add(current, true, "also:%s", pod->node);
}

void __wrap_dc_call_agent(struct dc_outcome *out, struct dc_agents *all,
                          const struct dc_agent_pod *pod, const char *method,
                          const ProtobufCMessage *req, uint32_t timeout_ms)
{
    const Decant__V1alpha1__Handover *h = (const void *)req;

    (void)out, (void)all, (void)timeout_ms;
    assert_string_equal(method, "RecordHandover");
    scene_add(current, true, "%s:%s", pod->node, h->key);
}

const struct dc_agent_answer *__wrap_dc_agent_answer(const struct dc_view *view)
{
    (void)view;
    return answer;
}

/* The scene's `then` has a letter for each further reconcile: Stored, Failed, or 10 s Later. */
static void record(struct scene *s)
{
    static struct dc_claims claims;
    static const ProtobufCMessage reply;
    static const struct dc_agent_answer stored = {.reply = &reply}, failed;
    const struct dc_reconciler *r = &dc_reused_volume_reconciler;
    dc_autofree void *state = calloc(1, r->state_size);

    s->view->context = &claims;
    answer = NULL;
    reconcile(s, r, state);
    for (const char *c = dc_json_text_or_empty(s->objects, "then"); *c; c++) {
        answer = *c == 'S' ? &stored : *c == 'F' ? &failed : NULL;
        s->view->now_ms += *c == 'L' ? 10000 : 1;
        reconcile(s, r, state);
    }
    scene_add_outcome(s);
}

#define COUNTS(n) \
    "patch:pv checks:uid checks:replaced-claim-uid removes:replaced-claim-uid reuses=" n

static const struct scene_case a_reuse_counts_once_an_agent_has_stored_it[] = {
    {"two agents", "ready=2 then=S", "a:pv/reuse-0 also:b " COUNTS("1")},
    {"a later reuse", "ready=1 then=S pv@" DC_ANNOTATION_REUSES "='4'",
     "a:pv/reuse-4 " COUNTS("5")},
    {"the first fails", "ready=2 then=F", "a:pv/reuse-0 also:b b:pv/reuse-0 also:a"},
    {"all fail", "ready=1 then=F", "a:pv/reuse-0 wake=9999"},
    {"it tries again", "ready=1 then=FL", "a:pv/reuse-0 a:pv/reuse-0"},
    {"the patch fails", "ready=1 then=SL", "a:pv/reuse-0 " COUNTS("1")},
    {"a static PV without CSI", "pv.spec.csi=null", ""},
    {"a provisioned one", "pv.spec.csi=null pv@" DC_ANNOTATION_PROVISIONED_BY "=p",
     "wake=10000"},
    {"no agent is ready", "", "wake=10000"},
    {"the PV is still kept", "pv.spec.claimRef.uid=data", ""},
    {"it was never replaced", "pv@" DC_WR_ANNOTATION_REPLACED "=null", ""},
    {"Decant is being uninstalled", "uninstalling=true", ""},
};

SCENE_TEST(a_reuse_counts_once_an_agent_has_stored_it,
           REPLACED CSI "pv.spec.claimRef.uid=null ", record);
