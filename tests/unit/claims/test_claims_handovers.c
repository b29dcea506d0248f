// SPDX-License-Identifier: Apache-2.0
/* From the agents' responses to what happens to a temporary PVC's PV, a released PV or a spare. */
#include <stdlib.h>

#include "claims/apply/temporary_pvc.h"
#include "claims/handovers/handover_queries.h"
#include "claims/handovers/handovers.h"
#include "claims/handovers/released_volumes.h"
#include "claims/handovers/used_spares.h"
#include "lib/test.h"
#include "observe_fixture.h"
#include "runtime/storage/private_storage.h"
#include "shared/volumes/device_clone.h"

/* --- Two agents, in place of the runtime and gRPC --- */

enum response {
    SILENCE,
    NO_RECORD,
    FAILURE,
    UNIMPLEMENTED,
    THIS_VOLUME,
    OTHER_VOLUME,
    OTHER_CLAIM
};

static struct observe_world *w;
static struct dc_claims claims;
static struct dc_runtime runtime;
static void *agents[2];
static const struct dc_agent_answer *answer;
/* The last key that was queried, and the RecordHandover calls as "NODE:KEY,PV,PVC ". */
static char asked[128], recorded[256];
static struct dc_observation s;

__typeof__(dc_work_next) __wrap_dc_work_next;
__typeof__(dc_work_state) __wrap_dc_work_state;
__typeof__(dc_work_key) __wrap_dc_work_key;
__typeof__(dc_work_runtime) __wrap_dc_work_runtime;
__typeof__(dc_wake_topic) __wrap_dc_wake_topic;
__typeof__(dc_agents_acquire_call_slot) __wrap_dc_agents_acquire_call_slot;
__typeof__(dc_call_agent) __wrap_dc_call_agent;
__typeof__(dc_agent_answer) __wrap_dc_agent_answer;
__typeof__(dc_agents_notify) __wrap_dc_agents_notify;

void *__wrap_dc_work_next(const struct dc_work *work, const struct dc_reconciler *r,
                          const void *state)
{
    (void)work, (void)r;
    return !state ? agents[0] : state == agents[0] ? agents[1] : NULL;
}

void *__wrap_dc_work_state(const struct dc_work *work, const struct dc_reconciler *r,
                           const char *key)
{
    (void)work, (void)r;
    return strcmp(key, "a-1") == 0 ? agents[0] : NULL;
}

const char *__wrap_dc_work_key(const void *state)
{
    return state;
}

struct dc_runtime *__wrap_dc_work_runtime(const struct dc_work *work)
{
    (void)work;
    return &runtime;
}

void __wrap_dc_wake_topic(struct dc_work *work, const char *topic)
{
    (void)work, (void)topic;
}

bool __wrap_dc_agents_acquire_call_slot(struct dc_agents *all, const struct dc_view *view,
                                        uint64_t *turn_ms, struct dc_outcome *out)
{
    (void)all, (void)view, (void)out;
    *turn_ms = 0;
    return true;
}

void __wrap_dc_agents_notify(struct dc_agents *all, const struct dc_agent_pod *pod,
                             const char *method, const ProtobufCMessage *req,
                             uint32_t timeout_ms)
{
    const Decant__V1alpha1__FindHandoversRequest *find = (const void *)req;
    const Decant__V1alpha1__Handover *h = (const void *)req;

    (void)all, (void)timeout_ms;
    if (strcmp(method, "FindHandovers") == 0)
        (void)snprintf(asked, sizeof asked, "%s", find->keys[0]);
    else
        (void)snprintf(recorded + strlen(recorded), sizeof recorded - strlen(recorded),
                       "%s:%s,%s,%s ", pod->node, h->key, h->volume_uid, h->claim_uid);
}

void __wrap_dc_call_agent(struct dc_outcome *out, struct dc_agents *all,
                          const struct dc_agent_pod *pod, const char *method,
                          const ProtobufCMessage *req, uint32_t timeout_ms)
{
    (void)out;
    __wrap_dc_agents_notify(all, pod, method, req, timeout_ms);
}

const struct dc_agent_answer *__wrap_dc_agent_answer(const struct dc_view *view)
{
    (void)view;
    return answer;
}

static void reconcile_agent(size_t i)
{
    DC_AUTO(dc_outcome_done) struct dc_outcome out = {0};

    dc_handover_query_reconciler.reconcile(
        w->view, dc_view_by_uid(w->view, DC_KUBE_POD, i ? "a-2" : "a-1"), agents[i], &out);
}

static void respond(size_t i, enum response response)
{
    Decant__V1alpha1__FindHandoversResponse reply =
        DECANT__V1ALPHA1__FIND_HANDOVERS_RESPONSE__INIT;
    Decant__V1alpha1__Handover h = DECANT__V1ALPHA1__HANDOVER__INIT, *list = &h;
    static struct dc_agent_answer result;

    reconcile_agent(i);
    if (response == SILENCE)
        return;
    h.key = asked;
    h.volume_uid = response == OTHER_VOLUME ? (char[]){"v-0"} : (char[]){"v-1"};
    h.claim_uid = response == OTHER_CLAIM ? (char[]){"u-0"} : (char[]){"u-1"};
    reply.handovers = &list;
    reply.n_handovers = response >= THIS_VOLUME;
    result.err.kind = response == FAILURE         ? DC_DEVICE
                      : response == UNIMPLEMENTED ? DC_UNSUPPORTED
                                                  : DC_OK;
    result.reply = result.err.kind == DC_OK ? &reply.base : NULL;
    answer = &result;
    reconcile_agent(i);
    answer = NULL;
    result.reply = NULL;
}

static void add_second_agent(void)
{
    observe_merge(w, DC_KUBE_POD, "sys", "agent",
                  "{'metadata':{'name':'second','uid':'a-2'},'spec':{'nodeName':'node-2'}}");
}

static void begin_world(void)
{
    void *world;

    observe_setup(&world);
    w = world;
    observed_fill(w);
    add_second_agent();
    observe_merge(w, DC_KUBE_NODE, NULL, "node-1",
                  "{'metadata':{'name':'node-2','uid':'n-2'}}");
    claims = (struct dc_claims){.handover_queries = {.batch_timer.armed = true}};
    TAILQ_INIT(&claims.handover_queries.in_order);
    runtime.unused_spares = json_pack("{sb}", "p-1", true);
    w->view->context = &claims;
    asked[0] = recorded[0] = '\0';
    for (size_t i = 0; i < DC_LEN(agents); i++) {
        agents[i] = calloc(1, dc_handover_query_reconciler.state_size);
        reconcile_agent(i);
    }
}

static void end_world(void)
{
    free(agents[0]);
    free(agents[1]);
    dc_forget_all_handover_keys(&claims);
    json_decref(runtime.unused_spares);
    observe_teardown(&(void *){w});
}

/* The first run of `step` asks the agents. The second one sees their responses, `ms` later. */
#define EXPECT(step, expected, first, second, ms, ...) \
    do {                                               \
        begin_world();                                 \
        __VA_ARGS__;                                   \
        (void)step();                                  \
        respond(0, first);                             \
        respond(1, second);                            \
        w->view->now_ms += (ms);                       \
        assert_int_equal(step(), expected);            \
        end_world();                                   \
    } while (0)
#define RESTORED  EDIT_TEMPORARY(WITH_ANNOTATION(DC_ANNOTATION_ETCD_RESTORED, "true"))
#define POPULATED EDIT_TEMPORARY(WITH_ANNOTATION(DC_ANNOTATION_POPULATED, "sum"))

/* --- The PV of a temporary PVC --- */

static enum dc_history observe_history(void)
{
    observe_entry(w, &s);
    dc_observe_history(&claims, w->view, &s);
    assert_true(s.handover || s.observed.volume.history != DC_HISTORY_GIVEN_TO_CLAIM);
    return s.observed.volume.history;
}

#define HISTORY(expected, ...) EXPECT(observe_history, DC_HISTORY_##expected, __VA_ARGS__)

TEST(the_agents_responses_decide_whether_a_pv_was_used)
{
    HISTORY(UNUSED, NO_RECORD, NO_RECORD, 0, (void)0);
    assert_string_equal(asked, "p-1");
    HISTORY(UNUSED, NO_RECORD, FAILURE, 0, (void)0);
    HISTORY(PENDING, NO_RECORD, SILENCE, 60000, (void)0);
    HISTORY(PENDING, FAILURE, NO_RECORD, 60000, (void)0);
    HISTORY(UNUSED, FAILURE, NO_RECORD, 0, POPULATED);
    HISTORY(PENDING, FAILURE, FAILURE, 59999, POPULATED);
    HISTORY(MAYBE_USED, FAILURE, FAILURE, 60000, POPULATED);
    assert_true(s.observed.volume.lacks_witnesses);
    HISTORY(MAYBE_USED, FAILURE, FAILURE, 60000, POPULATED, RESTORED);
    assert_false(s.observed.volume.lacks_witnesses);
    HISTORY(UNVERIFIED, UNIMPLEMENTED, UNIMPLEMENTED, 0, (void)0);
    HISTORY(GIVEN_TO_CLAIM, THIS_VOLUME, NO_RECORD, 0, (void)0);
    HISTORY(GIVEN_TO_CLAIM, THIS_VOLUME, THIS_VOLUME, 0, (void)0);
    HISTORY(MAYBE_USED, NO_RECORD, OTHER_VOLUME, 0, (void)0);
    assert_false(s.observed.volume.lacks_witnesses);
    HISTORY(GIVEN_TO_OTHER, OTHER_CLAIM, NO_RECORD, 0, (void)0);
    HISTORY(GIVEN_TO_OTHER, OTHER_CLAIM, THIS_VOLUME, 0, (void)0);
    HISTORY(MAYBE_USED, NO_RECORD, NO_RECORD, 0, RESTORED);
    HISTORY(UNKNOWN, NO_RECORD, NO_RECORD, 0,
            EDIT_VOLUME("{'spec':{'claimRef':{'uid':'u-0'}}}"));
    HISTORY(UNUSED, SILENCE, SILENCE, 0, dc_trust_handover_key(&claims, "p-1"));
    HISTORY(PENDING, SILENCE, SILENCE, 0, dc_trust_handover_key(&claims, "p-1"),
            dc_forget_handover_key(&claims, "p-1"));
}

TEST(an_interrupted_call_is_not_an_answer)
{
    HISTORY(PENDING, SILENCE, NO_RECORD, 0, observe_history(), reconcile_agent(0));
}

static void take_spare(void)
{
    observe_put(w, DC_KUBE_PVC,
                "{'metadata':{'namespace':'hidden','name':'spare','uid':'sp'}}");
    EDIT_TEMPORARY(WITH_LABEL(DC_LABEL_SPARE, "sp"));
    EDIT_TEMPORARY(WITH_ANNOTATION(DC_ANNOTATION_SPARE_VOLUME, "v"));
    EDIT_VOLUME("{'spec':{'claimRef':{'uid':'sp'}}}");
}

TEST(spares_and_static_volumes_have_their_own_keys)
{
    HISTORY(UNUSED, NO_RECORD, NO_RECORD, 0, take_spare());
    assert_string_equal(asked, "sp");
    HISTORY(GIVEN_TO_OTHER, NO_RECORD, FAILURE, 0, take_spare());
    HISTORY(GIVEN_TO_OTHER, NO_RECORD, NO_RECORD, 0, take_spare(),
            observe_merge(w, DC_KUBE_PVC, "hidden", "spare",
                          WITH_ANNOTATION(DC_ANNOTATION_ETCD_RESTORED, "true")));
    HISTORY(UNUSED, NO_RECORD, NO_RECORD, 0,
            EDIT_TEMPORARY(WITH_ANNOTATION(DC_ANNOTATION_STATIC, "true")),
            EDIT_VOLUME(WITH_LABEL(DC_LABEL_FILLABLE, "true")),
            EDIT_VOLUME(WITH_ANNOTATION(DC_ANNOTATION_LAST_ATTEMPT, "p-0")));
    assert_string_equal(asked, "v-1/p-0");
}

TEST(a_handover_is_recorded_twice_and_retried)
{
    static const Decant__V1alpha1__RecordHandoverResponse reply =
        DECANT__V1ALPHA1__RECORD_HANDOVER_RESPONSE__INIT;
    static const struct dc_agent_answer failure = {.err.kind = DC_DEVICE},
                                        success = {.reply = &reply.base};
    DC_AUTO(dc_outcome_done) struct dc_outcome out = {0};

    begin_world();
    observe_entry(w, &s);
    struct dc_action_run run = {
        .claims = &claims, .view = w->view, .entry = w->e, .s = &s, .out = &out};

    assert_false(dc_record_handover(&run));
    assert_string_equal(recorded, "node-1:p-1,v-1,u-1 node-2:p-1,v-1,u-1 ");
    run.step = (enum dc_step)out.step;
    answer = &success;
    assert_true(dc_record_handover(&run));
    answer = &failure;
    recorded[0] = '\0';
    assert_false(dc_record_handover(&run));
    assert_string_equal(recorded, "node-2:p-1,v-1,u-1 node-1:p-1,v-1,u-1 ");
    assert_false(dc_record_handover(&run));
    assert_true(dc_record_handover(&run));
    answer = NULL;
    end_world();
}

enum fate { UNTOUCHED, KEPT, DELETED, CLEARED, WITHHELD };

static enum fate get_fate(const struct dc_outcome *out)
{
    if (out->n_requests == 0)
        return UNTOUCHED;
    assert_int_equal(out->n_requests, 1);
    if (out->requests->verb == DC_KUBE_DELETE)
        return DELETED;
    const json_t *ops = out->requests->body;

    if (dc_json_text_is(dc_json_find(ops, "path", "/spec/persistentVolumeReclaimPolicy"),
                        "value", "Delete")) {
        assert_non_null(dc_json_find(ops, "path", "/metadata/resourceVersion"));
        return DELETED;
    }
    assert_non_null(dc_json_find(ops, "value", "MaybeUsed"));
    return KEPT;
}

static enum fate reconcile_released(void)
{
    const json_t *volume = dc_view_get(w->view, DC_KUBE_PV, NULL, "v");
    DC_AUTO(dc_outcome_done) struct dc_outcome out = {0};

    if (dc_released_volume_reconciler.selects(w->view->config, volume))
        dc_released_volume_reconciler.reconcile(w->view, volume, NULL, &out);
    return get_fate(&out);
}

static void release_volume(void)
{
    EDIT_VOLUME(
        "{'spec':{'storageClassName':'fast','persistentVolumeReclaimPolicy':'Retain','claimRef'"
        ":{'namespace':'hidden','name':'prime-u-1'}},'status':{'phase':'Released'}}");
}

#define RELEASED(expected, first, second, ...) \
    EXPECT(reconcile_released, expected, first, second, 60000, release_volume(), __VA_ARGS__)
#define SURVIVES(json)  RELEASED(UNTOUCHED, NO_RECORD, NO_RECORD, EDIT_VOLUME(json))
#define HELD_BY(name)   "{'spec':{'claimRef':{'name':'" name "'}}}"
#define NAMED_AFTER_PVC EDIT_CLASS("{'parameters':{'subDir':'${pvc.metadata.name}'}}")

TEST(a_released_volume_is_deleted_only_with_confirmation)
{
    RELEASED(DELETED, NO_RECORD, NO_RECORD, (void)0);
    assert_string_equal(asked, "p-1");
    RELEASED(UNTOUCHED, NO_RECORD, SILENCE, (void)0);
    RELEASED(KEPT, FAILURE, FAILURE, (void)0);
    RELEASED(KEPT, UNIMPLEMENTED, UNIMPLEMENTED, (void)0);
    RELEASED(KEPT, NO_RECORD, THIS_VOLUME, (void)0);
    RELEASED(UNTOUCHED, NO_RECORD, NO_RECORD, NAMED_AFTER_PVC);
    RELEASED(DELETED, SILENCE, SILENCE, NAMED_AFTER_PVC,
             EDIT_VOLUME(HELD_BY(DC_COPY_SOURCE_NAME_PREFIX "1")));
    RELEASED(DELETED, SILENCE, SILENCE, EDIT_VOLUME(HELD_BY(DC_DEVICE_CLONE_PREFIX "1")));
}

TEST(a_single_agent_records_the_handover)
{
    DC_AUTO(dc_outcome_done) struct dc_outcome out = {0};

    begin_world();
    view_drop(w->view, DC_KUBE_POD, "sys", "second");
    observe_entry(w, &s);
    assert_false(dc_record_handover(&(struct dc_action_run){
        .claims = &claims, .view = w->view, .entry = w->e, .s = &s, .out = &out}));
    assert_string_equal(recorded, "node-1:p-1,v-1,u-1 ");
    end_world();
}

TEST(an_agent_that_appears_later_must_answer_too)
{
    begin_world();
    observe_merge(w, DC_KUBE_POD, "sys", "second",
                  WITH_LABEL("app.kubernetes.io/name", "other"));
    reconcile_agent(1);
    assert_int_equal(observe_history(), DC_HISTORY_PENDING);
    respond(0, NO_RECORD);
    assert_true(dc_query_handover(&claims, w->view, "p-1", NULL).verdict.all_have_answered);
    add_second_agent();
    reconcile_agent(1);
    assert_int_equal(observe_history(), DC_HISTORY_PENDING);
    assert_string_equal(s.observed.volume.silent_agent, "node-2");
    assert_int_equal(s.observed.volume.asked_ms, w->view->now_ms);
    end_world();
}

TEST(an_answer_covers_only_its_batch)
{
    char key[16];

    begin_world();
    for (int i = 0; i < 1000; i++) {
        (void)snprintf(key, sizeof key, "%d", i);
        (void)dc_query_handover(&claims, w->view, key, NULL);
    }
    (void)observe_history();
    respond(0, NO_RECORD);
    respond(1, NO_RECORD);
    assert_true(dc_query_handover(&claims, w->view, key, NULL).verdict.all_have_answered);
    assert_int_equal(observe_history(), DC_HISTORY_PENDING);
    assert_string_equal(asked, "p-1");
    end_world();
}

TEST(only_a_new_attempt_is_trusted)
{
    begin_world();
    observe_entry(w, &s);
    struct dc_action_run run = {.claims = &claims, .view = w->view, .entry = w->e, .s = &s};

    dc_trust_new_attempt(&run, s.temporary_pvc);
    dc_finish_handover(&run);
    assert_int_equal(claims.handover_queries.by_key.count, 1);
    assert_int_equal(observe_history(), DC_HISTORY_UNUSED);
    /* A static PV outlives its attempt, so its old answer must not be used again. */
    s.observed.temporary_pvc.route.supply = DC_SUPPLY_STATIC;
    dc_trust_handover_key(&claims, "v-1/");
    dc_finish_handover(&run);
    assert_int_equal(claims.handover_queries.by_key.count, 1);
    end_world();
}

/* --- Released PVs --- */

TEST(unrelated_released_pvs_are_not_deleted)
{
    SURVIVES(HELD_BY("data"));
    SURVIVES("{'spec':{'claimRef':{'namespace':'ns'}}}");
    SURVIVES("{'spec':{'volumeMode':'Filesystem'}}");
    SURVIVES("{'spec':{'persistentVolumeReclaimPolicy':'Recycle'}}");
    SURVIVES("{'status':{'phase':'Bound'}}");
    SURVIVES("{'metadata':{'annotations':null}}");
    SURVIVES(WITH_DELETION);
    SURVIVES(WITH_LABEL(DC_LABEL_FILLABLE, "true"));
    SURVIVES(WITH_ANNOTATION(DC_ANNOTATION_KEPT, "MaybeShared"));
    SURVIVES(WITH_ANNOTATION(DC_ANNOTATION_RECLAIM_POLICY, "Retain"));
    SURVIVES(WITH_ANNOTATION(DC_ANNOTATION_POPULATED, "sum"));
    SURVIVES(WITH_ANNOTATION(DC_ANNOTATION_BOUND_BY_CONTROLLER, "yes"));
    SURVIVES(WITH_ANNOTATION(DC_ANNOTATION_PRIVATE, "false"));
    SURVIVES(WITH_ANNOTATION(DC_ANNOTATION_DUPLICATE_PV_OF, "users"));
}

/* --- Spares, for which the fixture's temporary PVC stands in --- */

static enum fate reconcile_spare(void)
{
    DC_AUTO(dc_outcome_done) struct dc_outcome out = {0};

    dc_used_spare_reconciler.reconcile(w->view, dc_view_by_uid(w->view, DC_KUBE_PVC, "p-1"),
                                       (char[]){"p-1"}, &out);
    const json_t *clearance = json_object_get(runtime.unused_spares, "p-1");

    if (!clearance)
        return get_fate(&out);
    assert_int_equal(out.n_requests, 0);
    assert_int_equal(out.wake_ms == 0, json_is_true(clearance));
    return json_is_true(clearance) ? CLEARED : WITHHELD;
}

#define SPARE(...) EXPECT(reconcile_spare, __VA_ARGS__)
#define MARKED     EDIT_VOLUME(WITH_ANNOTATION(DC_ANNOTATION_KEPT, "MaybeUsed"))

TEST(a_used_spare_leaves_the_cache_and_keeps_its_volume)
{
    SPARE(CLEARED, NO_RECORD, NO_RECORD, 0, (void)0);
    SPARE(WITHHELD, NO_RECORD, FAILURE, 0, (void)0);
    SPARE(UNTOUCHED, NO_RECORD, SILENCE, 999, (void)0);
    SPARE(WITHHELD, NO_RECORD, SILENCE, 1000, (void)0);
    SPARE(UNTOUCHED, NO_RECORD, NO_RECORD, 0, view_drop(w->view, DC_KUBE_PV, NULL, "v"));
    SPARE(KEPT, NO_RECORD, NO_RECORD, 0, RESTORED);
    SPARE(KEPT, NO_RECORD, THIS_VOLUME, 0, (void)0);
    SPARE(KEPT, NO_RECORD, THIS_VOLUME, 0, EDIT_TEMPORARY(WITH_DELETION));
    SPARE(DELETED, NO_RECORD, THIS_VOLUME, 0, MARKED);
    SPARE(UNTOUCHED, NO_RECORD, THIS_VOLUME, 0, MARKED, EDIT_TEMPORARY(WITH_DELETION));
    SPARE(UNTOUCHED, NO_RECORD, THIS_VOLUME, 0,
          EDIT_TEMPORARY(WITH_LABEL(DC_LABEL_SPARE, "p-1")));
}
