// SPDX-License-Identifier: Apache-2.0
/* unit/claims/test_claims_observe.c - objects of the cluster as the plan sees them. */
#include "observe_fixture.h"

static void test_all(void **state)
{
    DC_AUTO(dc_observation_done) struct dc_observation s = {0};
    const struct dc_observed *o = &s.observed;

    observed_fill(*state);
    observe_entry(*state, &s);
    assert_true(o->claim.exists && o->claim.finalizer && o->claim.block && !o->claim.deleting);
    assert_true(o->claim.announced);
    assert_int_equal(o->claim.request_bytes, DC_GIB);
    assert_string_equal(o->claim.selected_node, "node-1");
    assert_string_equal(o->claim.class_name, "fast");
    assert_true(o->class.exists && o->class.csi && o->class.direct);
    assert_true(o->class.wait_for_consumer);
    assert_false(o->attachment.needed || o->attachment.exists);
    assert_true(o->source.exists);
    assert_int_equal(o->source.generation, 5);
    assert_true(o->hidden.exists && o->hidden.ours && o->hidden.finalizer);
    assert_int_equal(o->hidden.phase, DC_HIDDEN_CLAIM_BOUND);
    assert_int_equal(o->hidden.generation, 3);
    assert_int_equal(o->hidden.attempt, 2);
    assert_int_equal(o->hidden.source_generation, 4);
    assert_true(o->volume.exists && o->volume.provisioned && o->volume.block);
    assert_false(o->volume.retain || o->volume.attached || o->volume.populated);
    assert_int_equal(o->volume.capacity_bytes, 2 * DC_GIB);
    assert_string_equal(o->volume.claim_uid, OBSERVED_HIDDEN_UID);
    assert_string_equal(o->agents.any_node, "node-1");
    assert_string_equal(o->agents.fit_node, "node-1");
    assert_true(o->agents.on_selected && o->agents.on_fill_node && !o->agents.fill_node_gone);
    assert_string_equal(o->any_direct, "other, csi.example");
    /* P's note of S counts, not S as it is now: that one names a Secret. */
    assert_int_equal(o->secrets.state, DC_SECRETS_UNREAD);
}

static void test_nothing(void **state)
{
    DC_AUTO(dc_observation_done) struct dc_observation s = {0};

    observe_entry(*state, &s);
    assert_false(s.observed.claim.exists || s.observed.hidden.exists ||
                 s.observed.volume.exists);
    assert_null(s.observed.claim.class_name);
    assert_string_equal(s.observed.agents.any_node, "");
    assert_int_equal(s.observed.secrets.state, DC_SECRETS_READY);
}

/* U is gone, by whatever force: P still says whose it was. */
static void test_orphan(void **state)
{
    DC_AUTO(dc_observation_done) struct dc_observation s = {0};
    struct observe_world *w = *state;

    observe_put(w->claims, observed_hidden);
    observe_entry(w, &s);
    assert_false(s.observed.claim.exists);
    assert_true(s.observed.hidden.ours);
    assert_string_equal(w->e->ns, "ns");
    assert_string_equal(w->e->name, "disk");
    assert_true(s.observed.agents.fill_node_gone);
}

static void test_foreign_prime(void **state)
{
    DC_AUTO(dc_observation_done) struct dc_observation s = {0};
    struct observe_world *w = *state;

    observe_put(w->claims, "{'metadata':{'namespace':'hidden','name':'prime-u-1','uid':'x',"
                           "'resourceVersion':'1'}}");
    observe_entry(w, &s);
    assert_true(s.observed.hidden.exists);
    assert_false(s.observed.hidden.ours);
}

/* An answer to our own write counts until the watch has caught up with it. */
static void test_own_writes(void **state)
{
    DC_AUTO(dc_observation_done) struct dc_observation s = {0};
    dc_autojson json_t *own = observe_parse(observed_claim);
    struct observe_world *w = *state;

    observed_fill(w);
    json_t *meta = json_object_get(own, "metadata");
    json_object_del(meta, "finalizers");
    json_object_set_new(meta, "resourceVersion", json_string("11"));
    dc_entry_keep(w->e, DC_OWN_CLAIM, own);
    observe_entry(w, &s);
    assert_false(s.observed.claim.finalizer);

    dc_observation_done(&s);
    dc_autojson json_t *older = observe_parse(observed_claim);
    dc_entry_drop_older(w->e, DC_OWN_CLAIM, older, false);
    observe_entry(w, &s);
    assert_false(s.observed.claim.finalizer); /* what the watch said was older */

    dc_observation_done(&s);
    dc_entry_drop_older(w->e, DC_OWN_CLAIM, older, true);
    observe_entry(w, &s);
    assert_true(s.observed.claim.finalizer); /* gone: only the cache counts */
}

/* Of a P that we made we may know before the cache does. U and V are there when the cache says so. */
static void test_own_before_cache(void **state)
{
    DC_AUTO(dc_observation_done) struct dc_observation s = {0};
    dc_autojson json_t *u = observe_parse(observed_claim), *p = observe_parse(observed_hidden),
                       *v = observe_parse(observed_volume);
    struct observe_world *w = *state;

    dc_entry_keep(w->e, DC_OWN_CLAIM, u);
    dc_entry_keep(w->e, DC_OWN_HIDDEN, p);
    dc_entry_keep(w->e, DC_OWN_VOLUME, v);
    observe_entry(w, &s);
    assert_true(s.observed.hidden.exists);
    assert_false(s.observed.claim.exists || s.observed.volume.exists);
}

static void test_gone_prime(void **state)
{
    DC_AUTO(dc_observation_done) struct dc_observation s = {0};
    struct observe_world *w = *state;

    observed_fill(w);
    (void)snprintf(w->e->gone, sizeof w->e->gone, OBSERVED_HIDDEN_UID);
    observe_entry(w, &s);
    assert_false(s.observed.hidden.exists);
}

/* The answer to our last write of U may come before the watch tells of its end. */
static void test_ended(void **state)
{
    DC_AUTO(dc_observation_done) struct dc_observation s = {0};
    struct observe_world *w = *state;

    observed_fill(w);
    w->e->ended = true;
    observe_entry(w, &s);
    assert_false(s.observed.claim.exists);
    assert_true(s.observed.hidden.ours);
}

static void delete_claim(struct dc_entry *e, enum dc_own which, const char *text)
{
    dc_autojson json_t *claim = observe_parse(text);

    json_object_set_new(json_object_get(claim, "metadata"), "deletionTimestamp",
                        json_string("now"));
    dc_entry_keep(e, which, claim);
}

/* A claim that goes is somebody's while a pod on a node names it: kubelet may have it mounted. */
static void test_used(void **state)
{
    static const struct {
        const char *ns, *node, *phase;
        bool deleting, claim, hidden;
    } rows[] = {{"hidden", "node-1", "Running", false, false, false},
                {"hidden", "node-1", "Running", true, false, true},
                {"hidden", "node-1", "Succeeded", true, false, true},
                {"hidden", "", "Pending", true, false, false},
                {"ns", "node-1", "Running", true, true, false}};
    struct observe_world *w = *state;

    observed_fill(w);
    for (size_t i = 0; i < DC_LEN(rows); i++) {
        DC_AUTO(dc_observation_done) struct dc_observation s = {0};
        char pod[320];

        (void)snprintf(pod, sizeof pod,
                       "{'metadata':{'name':'debug','namespace':'%s','uid':'d-1',"
                       "'resourceVersion':'%zu'},'spec':{'nodeName':'%s','claims':["
                       "'prime-u-1','disk']},'status':{'phase':'%s'}}",
                       rows[i].ns, i + 1, rows[i].node, rows[i].phase);
        observe_put(w->users, pod);
        if (rows[i].deleting) {
            delete_claim(w->e, DC_OWN_CLAIM, observed_claim);
            delete_claim(w->e, DC_OWN_HIDDEN, observed_hidden);
        }
        observe_entry(w, &s);
        assert_int_equal(s.observed.claim.used, rows[i].claim);
        assert_int_equal(s.observed.hidden.used, rows[i].hidden);
    }
}

/* The watch may tell of a deletion before the answer to the DELETE is read. */
static void test_gone_before_answer(void **state)
{
    DC_AUTO(dc_observation_done) struct dc_observation s = {0};
    dc_autojson json_t *p = observe_parse(observed_hidden);
    struct observe_world *w = *state;

    observe_put(w->claims, observed_claim);
    dc_entry_drop_older(w->e, DC_OWN_HIDDEN, p, true);
    dc_entry_keep(w->e, DC_OWN_HIDDEN, p);
    observe_entry(w, &s);
    assert_false(s.observed.hidden.exists);
}

/* What was answered about a P that is gone does not come back when the next one goes. */
static void test_gone_one_by_one(void **state)
{
    DC_AUTO(dc_observation_done) struct dc_observation s = {0};
    dc_autojson json_t *first = observe_parse(observed_hidden),
                       *second = observe_parse(observed_hidden);
    json_t *meta = json_object_get(second, "metadata");
    struct observe_world *w = *state;

    json_object_set_new(meta, "uid", json_string("00000000-0000-4000-8000-000000000002"));
    json_object_set_new(meta, "resourceVersion", json_string("99"));
    observe_put(w->claims, observed_claim);
    dc_entry_drop_older(w->e, DC_OWN_HIDDEN, first, true);
    dc_entry_keep(w->e, DC_OWN_HIDDEN, first);
    dc_entry_drop_older(w->e, DC_OWN_HIDDEN, second, false);
    dc_entry_drop_older(w->e, DC_OWN_HIDDEN, second, true);
    observe_entry(w, &s);
    assert_false(s.observed.hidden.exists);
}

static void test_attached(void **state)
{
    DC_AUTO(dc_observation_done) struct dc_observation s = {0};
    struct observe_world *w = *state;

    observed_fill(w);
    observe_put(w->attachments,
                "{'metadata':{'name':'va','uid':'va-1','resourceVersion':'1'},'spec':"
                "{'source':{'persistentVolumeName':'v'}}}");
    observe_entry(w, &s);
    assert_false(s.observed.volume.attached); /* who cares, before it is filled */
    dc_observation_done(&s);
    dc_autojson json_t *filled = observe_parse(observed_hidden);
    json_object_set_new(dc_json_at(filled, "metadata.annotations"),
                        "populator.cdi.kubevirt.io/populated", json_string("none"));
    dc_entry_keep(w->e, DC_OWN_HIDDEN, filled);
    observe_entry(w, &s);
    assert_true(s.observed.volume.attached);
    assert_false(s.observed.attachment.exists); /* it is not ours */
}

/* Ours is found by its name, which the watch or our own write has told. */
static void test_attachment(void **state)
{
    static const char ours[] =
        "{'metadata':{'name':'decant-1','uid':'va-2','resourceVersion':'7','labels':{"
        "'populator.cdi.kubevirt.io/managed-by':'decant-controller',"
        "'populator.cdi.kubevirt.io/claim-uid':'u-1'}},'spec':{'nodeName':'node-1','source':{"
        "'persistentVolumeName':'v'}},'status':{'attached':false,'attachError':{'message':'no'}"
        "}}";
    DC_AUTO(dc_observation_done) struct dc_observation s = {0};
    const struct dc_obs_attachment *t = &s.observed.attachment;
    dc_autojson json_t *own = observe_parse(ours);
    struct observe_world *w = *state;

    observed_fill(w);
    dc_entry_keep(w->e, DC_OWN_ATTACHMENT, own);
    observe_entry(w, &s);
    assert_true(t->exists && !t->attached && !t->deleting);
    assert_string_equal(t->node, "node-1");
    assert_string_equal(t->error, "no");
    dc_observation_done(&s);

    observe_put(w->attachments, ours);
    json_object_set_new(own, "status", json_pack("{s:b}", "attached", 1));
    json_object_set_new(json_object_get(own, "metadata"), "resourceVersion", json_string("8"));
    dc_entry_attached(w->e, own, false);
    observe_entry(w, &s);
    assert_false(t->attached); /* the watch has not brought it yet */
    dc_observation_done(&s);

    dc_entry_attached(w->e, own, true);
    observe_entry(w, &s);
    assert_false(t->exists);
}

/* What the provisioner says counts for the P that it was said of. */
static void test_problem(void **state)
{
    struct observe_world *w = *state;

    observed_fill(w);
    dc_entry_problem(w->e, OBSERVED_HIDDEN_UID, "no room");
    for (int i = 0; i < 2; i++) {
        DC_AUTO(dc_observation_done) struct dc_observation s = {0};

        observe_entry(w, &s);
        assert_string_equal(s.observed.hidden.problem, i == 0 ? "no room" : "");
        dc_entry_problem(w->e, "p-0", "no room");
    }
}

/* A fill counts for its P and its generation only. */
static void test_fill_state(void **state)
{
    DC_AUTO(dc_observation_done) struct dc_observation s = {0};
    struct observe_world *w = *state;

    observed_fill(w);
    w->e->fill = (struct dc_fill_findings){.state = DC_FILL_FAILED,
                                           .hidden_uid = OBSERVED_HIDDEN_UID,
                                           .generation = 3,
                                           .reason = "SourceChanged"};
    observe_entry(w, &s);
    assert_int_equal(s.observed.fill.state, DC_FILL_FAILED);
    assert_true(s.observed.fill.changed && !s.observed.fill.restarted);
    dc_observation_done(&s);
    (void)snprintf(w->e->fill.reason, sizeof w->e->fill.reason, "AgentRestarted");
    observe_entry(w, &s);
    assert_true(s.observed.fill.restarted && !s.observed.fill.changed);
    dc_observation_done(&s);
    w->e->fill.generation = 2;
    observe_entry(w, &s);
    assert_int_equal(s.observed.fill.state, DC_FILL_UNKNOWN);
}

/* Another generation of S makes what was found out about it void. */
static void test_basis(void **state)
{
    DC_AUTO(dc_observation_done) struct dc_observation s = {0};
    struct observe_world *w = *state;

    observed_fill(w);
    observe_entry(w, &s);
    w->e->probe.state = DC_PROBE_FAILED;
    w->e->restarts = 3;
    dc_observation_done(&s);
    observe_entry(w, &s);
    assert_int_equal(s.observed.probe.state, DC_PROBE_FAILED);
    dc_observation_done(&s);
    observe_put(w->imports,
                "{'kind':'Import','metadata':{'namespace':'ns','name':'image','uid':'s-1',"
                "'generation':6,'resourceVersion':'2'},'spec':{'nbd':{}}}");
    observe_entry(w, &s);
    assert_int_equal(s.observed.probe.state, DC_PROBE_NONE);
    assert_int_equal(s.observed.restarts, 0);
    assert_non_null(strstr(s.observed.source.refusal, "spec.nbd"));
}

static void test_fits_node(void **state)
{
    static const struct {
        const char *expression;
        bool fits;
    } rows[] = {
        {"{'key':'host','operator':'In','values':['two','one']}", true},
        {"{'key':'host','operator':'In','values':['two']}", false},
        {"{'key':'rack','operator':'In','values':['one']}", false},
        {"{'key':'host','operator':'NotIn','values':['two']}", true},
        {"{'key':'rack','operator':'NotIn','values':['two']}", true},
        {"{'key':'host','operator':'NotIn','values':['one']}", false},
        {"{'key':'host','operator':'Exists'}", true},
        {"{'key':'rack','operator':'Exists'}", false},
        {"{'key':'rack','operator':'DoesNotExist'}", true},
        {"{'key':'cpus','operator':'Gt','values':['3']}", true},
        {"{'key':'cpus','operator':'Lt','values':['3']}", false},
        {"{'key':'host','operator':'Like','values':['one']}", false},
    };
    dc_autojson json_t *node =
        observe_parse("{'metadata':{'name':'n','labels':{'host':'one','cpus':'4'}}}");
    dc_autojson json_t *anywhere = observe_parse("{'spec':{}}");

    (void)state;
    assert_true(dc_volume_fits_node(anywhere, node));
    for (size_t i = 0; i < DC_LEN(rows); i++) {
        char text[512];

        (void)snprintf(text, sizeof text,
                       "{'spec':{'nodeAffinity':{'required':{'nodeSelectorTerms':[{},"
                       "{'matchExpressions':[%s]}]}}}}",
                       rows[i].expression);
        dc_autojson json_t *volume = observe_parse(text);
        if (dc_volume_fits_node(volume, node) != rows[i].fits)
            fail_msg("%s", rows[i].expression);
    }
}

static void test_agent_pod(void **state)
{
    static const char *const breaks[] = {
        "{'metadata':{'deletionTimestamp':'now'}}",
        "{'spec':{'nodeName':null}}",
        "{'status':{'podIP':null}}",
        "{'status':{'conditions':[{'type':'Ready','status':'False'}]}}",
        "{'status':{'conditions':[]}}",
        "{'spec':{'containers':[{'ports':[{'name':'http','containerPort':1}]}]}}",
        "{'spec':{'containers':[{'ports':[{'name':'fills','containerPort':70000}]}]}}",
    };
    dc_autojson json_t *good = observe_parse(observed_pod);
    struct dc_agent_pod pod;

    (void)state;
    assert_true(dc_agent_pod_ready(good, &pod));
    assert_string_equal(pod.node, "node-1");
    assert_string_equal(pod.address, "10.0.0.1");
    assert_int_equal(pod.port, 7000);
    for (size_t i = 0; i < DC_LEN(breaks); i++) {
        dc_autojson json_t *bad = observe_parse(observed_pod);
        dc_autojson json_t *change = observe_parse(breaks[i]);

        json_object_update_recursive(bad, change);
        if (dc_agent_pod_ready(bad, &pod))
            fail_msg("%s", breaks[i]);
    }
}

/* A volume that was kept proves only the source that it was filled from. */
static void test_kept_volume(void **state)
{
    static const char *const sources[] = {"ns/image", "ns/another"};
    struct observe_world *w = *state;

    observed_fill(w);
    for (size_t i = 0; i < DC_LEN(sources); i++) {
        DC_AUTO(dc_observation_done) struct dc_observation s = {0};
        dc_autojson json_t *volume = observe_parse(observed_volume);

        json_object_set_new(dc_json_at(volume, "metadata.annotations"), DC_NOTE_POPULATED_FROM,
                            json_string(sources[i]));
        dc_entry_keep(w->e, DC_OWN_VOLUME, volume);
        observe_entry(w, &s);
        assert_int_equal(s.observed.volume.populated, i == 0);
    }
}

#define TEST(name) cmocka_unit_test_setup_teardown(test_##name, observe_setup, observe_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(kept_volume),
        TEST(all),
        TEST(nothing),
        TEST(orphan),
        TEST(foreign_prime),
        TEST(own_writes),
        TEST(own_before_cache),
        TEST(gone_prime),
        TEST(ended),
        TEST(used),
        TEST(gone_before_answer),
        TEST(gone_one_by_one),
        TEST(attached),
        TEST(attachment),
        TEST(problem),
        TEST(fill_state),
        TEST(basis),
        cmocka_unit_test(test_fits_node),
        cmocka_unit_test(test_agent_pod),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
