// SPDX-License-Identifier: Apache-2.0
/* claims/import_probe.c: which Imports are probed without a claim, from where, and how many at once. */
#include <stdlib.h>

#include "base/clock.h"
#include "claims/apply.h"
#include "claims/import_probe.h"
#include "observe_fixture.h"

enum { MANY = 100, CALLS = MANY + 1 };

static const char other_node[] =
    "{'metadata':{'name':'node-2','uid':'n-2','resourceVersion':'1'}}";
static const char other_pod[] =
    "{'metadata':{'namespace':'sys','name':'b','uid':'a-2','resourceVersion':'1'},'spec':"
    "{'nodeName':'node-2','containers':[{'ports':[{'name':'fills','containerPort':7000}]}]},"
    "'status':{'podIP':'10.0.0.2','conditions':[{'type':'Ready','status':'True'}]}}";

struct fixture {
    struct observe_world *w;
    struct dc_runtime_metrics *metrics;
    struct dc_control c;
};

/* --- In place of agents and of the API server --- */

static struct {
    struct dc_agent_events events;
    char node[32];
} calls[CALLS];
static size_t n_calls;
static json_t *written; /* to a status, last */

int __wrap_dc_old_agents_call(struct dc_agents *agents, const struct dc_agent_pod *pod,
                              const char *method, const ProtobufCMessage *req,
                              uint32_t timeout_ms, const struct dc_agent_events *events,
                              struct dc_agent_call **ret, struct dc_err *err);
void *__wrap_dc_old_agent_cancel(struct dc_agent_call *call);
int __wrap_dc_kube_start(struct dc_kube *kube, const struct dc_kube_request *request,
                         dc_kube_done_fn *done, void *arg, struct dc_kube_call **ret,
                         struct dc_err *err);

int __wrap_dc_old_agents_call(struct dc_agents *agents, const struct dc_agent_pod *pod,
                              const char *method, const ProtobufCMessage *req,
                              uint32_t timeout_ms, const struct dc_agent_events *events,
                              struct dc_agent_call **ret, struct dc_err *err)
{
    (void)agents, (void)req, (void)timeout_ms, (void)err;
    assert_string_equal(method, "ProbeSource");
    assert_true(n_calls < CALLS);
    calls[n_calls].events = *events;
    (void)snprintf(calls[n_calls].node, sizeof calls->node, "%s", pod->node);
    *ret = (struct dc_agent_call *)&calls[n_calls++]; /* nobody looks into it */
    return 0;
}

void *__wrap_dc_old_agent_cancel(struct dc_agent_call *call)
{
    (void)call;
    return NULL;
}

int __wrap_dc_kube_start(struct dc_kube *kube, const struct dc_kube_request *request,
                         dc_kube_done_fn *done, void *arg, struct dc_kube_call **ret,
                         struct dc_err *err)
{
    (void)kube, (void)done, (void)arg, (void)ret, (void)err;
    assert_string_equal(request->ref.subresource, "status");
    json_decref(written);
    written = json_deep_copy(request->body);
    return 0;
}

static void answer(size_t call, const char *format)
{
    Decant__V1alpha1__ProbeSourceResponse r = DECANT__V1ALPHA1__PROBE_SOURCE_RESPONSE__INIT;
    const struct dc_err ok = {0};

    r.format = (char *)(uintptr_t)format;
    r.virtual_bytes = DC_GIB;
    calls[call].events.message(calls[call].events.arg, &r.base);
    calls[call].events.done(calls[call].events.arg, &ok);
}

/* --- --- */

static int begin(void **state)
{
    static const struct dc_claims_settings settings;
    static const struct dc_runtime_config config;
    struct fixture *f = calloc(1, sizeof *f);
    struct dc_err err = {0};
    void *world;

    assert_int_equal(observe_setup(&world), 0);
    f->w = world;
    observe_put(f->w->nodes, observed_node);
    observe_put(f->w->nodes, other_node);
    observe_put(f->w->pods, observed_pod);
    observe_put(f->w->pods, other_pod);
    f->c = (struct dc_control){
        .caches = f->w->caches,
        .settings = &settings,
        .config = &config,
        .probes = {.max = DC_PROBES_MAX, .begin = dc_run_probe, .timer.fire = dc_probes_next},
        .import_probes = {.max = DC_IMPORT_PROBES_MAX,
                          .begin = dc_run_probe,
                          .timer.fire = dc_probes_next},
    };
    assert_int_equal(dc_loop_new(&f->c.loop, &err), 0);
    assert_int_equal(dc_runtime_metrics_new(&f->metrics, &err), 0);
    assert_int_equal(dc_control_metrics_new(f->metrics, &f->c.metrics, &err), 0);
    n_calls = 0;
    *state = f;
    return 0;
}

static int end(void **state)
{
    struct fixture *f = *state;
    void *world = f->w;

    dc_import_probes_abandon(&f->c);
    dc_apply_abandon(f->w->e);
    dc_queue_remove(&f->c.queue, &f->w->e->item);
    dc_loop_timer_disarm(f->c.loop, &f->c.probes.timer);
    dc_loop_timer_disarm(f->c.loop, &f->c.import_probes.timer);
    dc_control_metrics_free(f->c.metrics);
    dc_runtime_metrics_free(f->metrics);
    dc_loop_free(f->c.loop);
    json_decref(written);
    written = NULL;
    free(f);
    return observe_teardown(&world);
}

static void see_import(struct fixture *f, json_t *import)
{
    struct dc_err err = {0};

    assert_int_equal(dc_kube_cache_put(f->w->imports, import, &err), 0);
    dc_import_probe_note(&f->c, NULL, import);
    json_decref(import);
}

static void run_queue(struct fixture *f)
{
    struct dc_queue_item *item;

    while ((item = dc_queue_take(&f->c.import_queue, dc_clock_ms())) != NULL)
        dc_import_probe_next(&f->c, dc_container_of(item, struct dc_entry, item));
}

/* The claim of the fixture is to be probed for. */
static void probe_for_claim(struct fixture *f, const char *basis)
{
    struct dc_action_run *run = calloc(1, sizeof *run);
    struct dc_entry *e = f->w->e;

    assert_true(dc_entry_learn(e, "ns", "disk", "image"));
    assert_true(dc_entry_rebase(e, basis));
    *run = (struct dc_action_run){.control = &f->c, .entry = e, .kind = DC_ACT_PROBE};
    run->source = observe_parse(observed_import);
    run->spec = json_incref(json_object_get(run->source, "spec"));
    e->run = run;
    dc_control_enqueue(&f->c, e);
    assert_ptr_equal(dc_queue_take(&f->c.queue, dc_clock_ms()), &e->item);
    dc_run_probe(run, "node-1");
}

static void one_probe_for_all(void **state)
{
    struct fixture *f = *state;

    see_import(f, observe_parse(observed_import));
    run_queue(f);
    assert_int_equal(n_calls, 1);

    /* A claim waits for it, and then has what it has found. */
    probe_for_claim(f, "s-1/5/");
    assert_int_equal(n_calls, 1);
    answer(0, "qcow2");
    assert_string_equal(dc_json_str(written, "status.format"), "qcow2");
    probe_for_claim(f, "s-1/5/");
    assert_int_equal(n_calls, 1);
    assert_int_equal(f->w->e->probe.state, DC_PROBE_OK);
    assert_string_equal(f->w->e->probe.format, "qcow2");
    run_queue(f);
    assert_int_equal(n_calls, 1);

    /* Whoever asks once more wants to know it anew. */
    probe_for_claim(f, "s-1/5/again");
    assert_int_equal(n_calls, 2);

    /* Once the status is there, and claims have had their time, nothing is kept. */
    json_t *import = observe_parse(observed_import);
    (void)json_object_set(import, "status", json_object_get(written, "status"));
    (void)json_object_set_new(json_object_get(import, "metadata"), "resourceVersion",
                              json_string("2"));
    dc_entry_first(&f->c.imports)->probe.at_ms = 0;
    see_import(f, import);
    run_queue(f);
    assert_null(dc_entry_first(&f->c.imports));
    assert_int_equal(n_calls, 2);
}

/* What another controller has found out is not asked again; what could not be reached is. */
static void known_ones(void **state)
{
#define PROBED(generation, status, reason)                                      \
    "'status':{'conditions':[{'type':'Probed','observedGeneration':" generation \
    ",'status':'" status "','reason':'" reason "'}]}"
    static const struct {
        const char *rest;
        bool probed;
    } rows[] = {
        {"'spec':{'blank':{}}", false},
        {PROBED("5", "True", "Probed"), false},
        {PROBED("4", "True", "Probed"), true},
        {PROBED("5", "False", "SourceNotFound"), false},
        {PROBED("5", "False", "SourceUnreachable"), true},
        {PROBED("5", "False", "SecretNotFound"), true},
        {PROBED("5", "False", "NoAgent"), true},
    };
    struct fixture *f = *state;
    char text[512];

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        (void)snprintf(
            text, sizeof text,
            "{'kind':'Import','metadata':{'namespace':'ns','name':'i%zu','uid':'s-%zu',"
            "'generation':5,'resourceVersion':'1'},%s}",
            i, i, rows[i].rest);
        see_import(f, observe_parse(text));
        if ((dc_entry_first(&f->c.imports) != NULL) != rows[i].probed)
            fail_msg("row %zu", i);
        dc_import_probes_abandon(&f->c);
    }
}

static void many_at_once(void **state)
{
    struct fixture *f = *state;
    size_t on_first = 0;
    char text[256];

    for (size_t i = 0; i < MANY; i++) {
        (void)snprintf(text, sizeof text,
                       "{'kind':'Import','metadata':{'namespace':'ns','name':'i%zu','uid':"
                       "'s-%zu','generation':1,'resourceVersion':'1'},"
                       "'spec':{'http':{'url':'http://h/a'}}}",
                       i, i + 10);
        see_import(f, observe_parse(text));
    }
    run_queue(f);
    assert_int_equal(n_calls, DC_IMPORT_PROBES_MAX / 2); /* other namespaces find room */
    for (size_t i = 0; i < n_calls; i++)
        on_first += strcmp(calls[i].node, "node-1") == 0;
    assert_int_equal(on_first, n_calls / 2);

    /* A claim does not wait for any of them, and the next in line has its turn. */
    size_t before = n_calls;
    probe_for_claim(f, "s-1/5/");
    assert_int_equal(n_calls, before + 1);
    answer(0, "raw");
    struct dc_err err = {0};
    assert_int_equal(dc_loop_step(f->c.loop, 1000, &err), 0);
    assert_int_equal(n_calls, before + 2);
}

static void no_agent(void **state)
{
    struct fixture *f = *state;

    f->c.caches.pods = f->w->workers; /* none */
    see_import(f, observe_parse(observed_import));
    run_queue(f);
    assert_int_equal(n_calls, 0);
    const json_t *condition = json_array_get(dc_json_at(written, "status.conditions"), 0);
    assert_string_equal(dc_json_str(condition, "reason"), "NoAgent");
    f->c.caches.pods = f->w->pods;
    dc_import_probes_enqueue(&f->c);
    run_queue(f);
    assert_int_equal(n_calls, 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(one_probe_for_all, begin, end),
        cmocka_unit_test_setup_teardown(known_ones, begin, end),
        cmocka_unit_test_setup_teardown(many_at_once, begin, end),
        cmocka_unit_test_setup_teardown(no_agent, begin, end),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
