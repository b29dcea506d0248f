// SPDX-License-Identifier: Apache-2.0
/*
 * sim/test_frame.c - tests the guarantees of runtime/frame/reconciler.h. Each scenario supplies
 * a small DataSource reconciler.
 */
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "runtime/process/runtime.h"
#include "sim/neighbours/neighbours.h"

#define NS        "app"
#define FINALIZER "tests.decant.dev/frame"

typedef void decide_fn(struct dc_view *v, const json_t *object, struct dc_outcome *out);

static struct {
    decide_fn *decide;
    unsigned reconciles, refusals, cleared;
    /* How many objects keep a list for their second round of reads, and the peak of that. */
    unsigned lists_held, most_lists_held;
    bool saw_trouble, overdue, lacks_role;
} world;

static void reconcile_source(struct dc_view *v, const json_t *object, void *state,
                             struct dc_outcome *out)
{
    (void)state;
    world.reconciles++;
    world.saw_trouble |= v->last_error != NULL;
    out->finished = true;
    out->forget = !object;
    world.decide(v, object, out);
}

static void name_owner(const struct dc_runtime_config *config, const json_t *claim,
                       struct dc_keys *ret)
{
    (void)config;
    dc_keys_add(ret, NULL, dc_json_label(claim, "for"));
}

static const struct dc_owned owned[] = {{DC_KUBE_PVC, name_owner}};
static const struct dc_reconciler sources = {.kind = DC_KUBE_DATASOURCE,
                                             .outlives = true,
                                             .owned = owned,
                                             .n_owned = 1,
                                             .finalizer = FINALIZER,
                                             .reconcile = reconcile_source};
static const struct dc_reconciler *const reconcilers[] = {&sources};
static const struct dc_watch watches[] = {{.kind = DC_KUBE_SNAPSHOT}};
static const enum dc_kube_kind kinds[] = {DC_KUBE_DATASOURCE};
static const struct dc_controller controller = {.name = "frame",
                                                .kinds = kinds,
                                                .n_kinds = 1,
                                                .optional = true,
                                                .role_kind = DC_KUBE_DATASOURCE,
                                                .reconcilers = reconcilers,
                                                .n_reconcilers = 1,
                                                .watches = watches,
                                                .n_watches = 1};

static const json_t *create_source(const char *name)
{
    /* This role lets the controller create and delete any PVC. */
    if (!sim_get(SIM_ROLEBINDING, NS, "restores"))
        sim_create("{kind: RoleBinding, metadata: {namespace: " NS
                   ", name: restores}, roleRef: {apiGroup: rbac.authorization.k8s.io, "
                   "kind: ClusterRole, name: decant-restores}, subjects: [{kind: "
                   "ServiceAccount, namespace: decant-system, name: decant-controller}]}");
    return sim_create("{kind: DataSource, metadata: {namespace: " NS
                      ", name: %s}, spec: {source: {pvc: {name: disk}}}}",
                      name);
}

static const json_t *begin_with(decide_fn *decide)
{
    memset(&world, 0, sizeof world);
    world.decide = decide;
    return create_source("a");
}

static json_t *make_claim(const char *ns, const char *name, const char *metadata)
{
    return json_deep_copy(
        sim_yaml("{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {namespace: %s, "
                 "name: %s, %s}, spec: "
                 "{accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}",
                 ns, name, metadata));
}

static const json_t *create_claim(const char *ns, const char *name, const char *metadata)
{
    return sim_create_json(sim_keep(make_claim(ns, name, metadata)));
}

static void say(struct dc_view *v, const json_t *object, const char *reason,
                struct dc_outcome *out)
{
    dc_set_condition(out, v, object, "Ready", true, reason, "");
}

static bool says(const json_t *source, const char *reason)
{
    return dc_json_text_is(
        json_array_get(dc_json_at(sim_latest(source), "status.conditions"), 0), "reason",
        reason);
}

/* --- What wakes an entry --- */

static void count_claims(struct dc_view *v, const json_t *object, struct dc_outcome *out)
{
    if (object)
        say(v, object,
            sim_text("Has%d%zu%zu", dc_view_get(v, DC_KUBE_PVC, NS, "disk") != NULL,
                     json_array_size(dc_view_labelled(v, DC_KUBE_PVC, NS, "team", "x")),
                     json_array_size(dc_view_owned(v, DC_KUBE_PVC, object))),
            out);
}

static void reconcile_when_an_object_that_was_read_changes(void)
{
    const json_t *source = begin_with(count_claims);
    const char *owner = sim_text("ownerReferences: [{apiVersion: cdi.kubevirt.io/v1beta1, "
                                 "kind: DataSource, name: a, uid: %s}]",
                                 sim_uid(source));

    sim_await(says(source, "Has000"));
    sim_settle();

    const unsigned before = world.reconciles;
    create_claim(NS, "other", "labels: {team: y}");
    create_claim("elsewhere", "disk", sim_text("labels: {team: x}, %s", owner));
    sim_run_for(SIM_DAY);
    assert_true(!sim_is_calm() || world.reconciles == before);

    const json_t *claim = create_claim(NS, "disk", "labels: {team: x}");
    sim_within(SIM_SECOND, says(source, "Has110"));
    sim_patch(claim, "{metadata: {labels: {team: y}, %s}}", owner);
    sim_within(SIM_SECOND, says(source, "Has101"));
    sim_delete(claim);
    sim_within(SIM_SECOND, says(source, "Has000"));
}

static void tell_whether_snapshots_exist(struct dc_view *v, const json_t *object,
                                         struct dc_outcome *out)
{
    if (object)
        say(v, object, dc_view_has_kind(v, DC_KUBE_SNAPSHOT) ? "Snapshots" : "None", out);
}

/* No requests are sent for missing CRDs. */
static void notice_crds_that_are_installed(void)
{
    memset(&world, 0, sizeof world);
    world.decide = tell_whether_snapshots_exist;
    sim_stop_controller();
    sim_install_kind(DC_KUBE_DATASOURCE, false);
    sim_install_kind(DC_KUBE_SNAPSHOT, false);
    sim_start_controller(NULL);
    sim_run_for(SIM_MINUTE);

    const size_t asked = sim_requests(DC_KUBE_GET, DC_KUBE_CRD);
    sim_run_for(5 * SIM_MINUTE);
    assert_true(!sim_is_calm() || sim_requests(DC_KUBE_GET, DC_KUBE_CRD) == asked);
    sim_install_kind(DC_KUBE_DATASOURCE, true);

    const json_t *source = create_source("a");
    sim_within(SIM_SECOND, says(source, "None"));
    sim_run_for(SIM_MINUTE);

    const size_t listed = sim_requests(DC_KUBE_LIST, DC_KUBE_SNAPSHOT);
    sim_run_for(5 * SIM_MINUTE);
    assert_true(!sim_is_calm() || sim_requests(DC_KUBE_LIST, DC_KUBE_SNAPSHOT) == listed);
    sim_install_kind(DC_KUBE_SNAPSHOT, true);
    sim_within(SIM_SECOND, says(source, "Snapshots"));
}

static bool refuse_snapshots(const struct sim_request *request, struct sim_reply *ret)
{
    if (!world.lacks_role || request->kind != DC_KUBE_SNAPSHOT)
        return false;
    world.refusals++;
    *ret = sim_refusal(403, "Forbidden", "no role allows it");
    return true;
}

/*
 * kubectl delete -k removes a CRD and its role, so the API server responds with 403 instead of
 * 404.
 */
static void notice_crds_that_are_deleted(void)
{
    memset(&world, 0, sizeof world);
    world.decide = tell_whether_snapshots_exist;
    sim_run_for(SIM_MINUTE);
    world.lacks_role = true;
    sim_install_kind(DC_KUBE_SNAPSHOT, false);
    sim_cut_off(SIM_SECOND);
    sim_run_for(SIM_MINUTE);
    assert_true(world.refusals > 0);

    world.refusals = 0;
    sim_run_for(5 * SIM_MINUTE);
    assert_int_equal(world.refusals, 0);

    /* The CRD returns before its role. */
    sim_install_kind(DC_KUBE_SNAPSHOT, true);
    sim_within(SIM_SECOND, world.refusals > 0);
    world.lacks_role = false;

    const size_t listed = sim_requests(DC_KUBE_LIST, DC_KUBE_SNAPSHOT);
    sim_within(11 * SIM_SECOND, sim_requests(DC_KUBE_LIST, DC_KUBE_SNAPSHOT) > listed);
}

/* --- The order of an outcome, and what it leaves in the caches --- */

static void keep_a_claim(struct dc_view *v, const json_t *object, struct dc_outcome *out)
{
    const json_t *claim = dc_view_get(v, DC_KUBE_PVC, NS, v->key);

    if (!object || dc_json_is_deleting(object)) {
        out->forget = !object && !claim;
        out->finalizer = claim ? DC_FINALIZER_AS_IS : DC_FINALIZER_REMOVE;
        if (claim && !dc_json_is_deleting(claim))
            dc_delete(out, DC_KUBE_PVC, claim);
        return;
    }
    out->finalizer = DC_FINALIZER_ADD;
    say(v, object, claim ? "Made" : "Making", out);
    if (claim)
        dc_add_event(out, DC_KUBE_NORMAL, "Made", "the claim is there");
    else
        dc_create(out, DC_KUBE_PVC,
                  make_claim(NS, v->key, sim_text("labels: {for: %s}", v->key)));
}

static void check_order(const struct sim_change *change)
{
    const json_t *source = sim_get(DC_KUBE_DATASOURCE, NS, "a");

    if (change->kind == DC_KUBE_PVC && !change->before && strcmp(change->by, "controller") == 0)
        sim_require(sim_has_finalizer(source, FINALIZER) && says(source, "Making"),
                    "a request came before finalizer and status");
}

static void apply_an_outcome_in_order(void)
{
    const json_t *source = begin_with(keep_a_claim);

    sim_await(says(source, "Made"));
    sim_patch(source, "{metadata: {labels: {any: thing}}}");
    sim_settle();
    assert_true(!sim_is_calm() || sim_events(source, "Made") == 1);
    sim_delete(source);
    sim_await(!sim_latest(source));
    assert_int_equal(sim_count(DC_KUBE_PVC, NS), 0);
}

static void see_our_own_writes_in_the_cache(void)
{
    memset(&world, 0, sizeof world);
    world.decide = keep_a_claim;
    sim_run_for(SIM_MINUTE);
    sim_hold_watches(DC_KUBE_PVC, true);

    const json_t *source = create_source("a");
    sim_run_for(SIM_SECOND);
    /* If the response is lost, only the watch reveals the write. */
    sim_require_if_calm(says(source, "Made"));
    sim_hold_watches(DC_KUBE_PVC, false);
    sim_await(says(source, "Made"));
    sim_settle();
    sim_require_if_calm(sim_requests(DC_KUBE_CREATE, DC_KUBE_PVC) == 1);
    /* The deletion of the namespace could remove the controller's role first. */
    sim_delete(source);
    sim_await(!sim_latest(source));
}

static void find_what_a_crash_has_left(void)
{
    const json_t *source = begin_with(keep_a_claim);

    sim_await(says(source, "Made"));
    sim_stop_controller();
    sim_set_finalizer(source, FINALIZER, false);
    sim_delete(source);
    sim_start_controller(NULL);
    sim_await(sim_count(DC_KUBE_PVC, NS) == 0);
}

static void delete_leftover(struct dc_view *v, const json_t *object, struct dc_outcome *out)
{
    const json_t *claim = object ? NULL : dc_view_get(v, DC_KUBE_PVC, NS, v->key);

    if (claim)
        dc_delete(out, DC_KUBE_PVC, claim);
}

/* There are more objects than fit in one page of a list, or in one batch. */
static void find_many_leftovers(void)
{
    begin_with(delete_leftover);
    sim_stop_controller();
    for (int i = 0; i < 300; i++)
        create_claim(NS, sim_text("c%d", i), sim_text("labels: {for: c%d}", i));
    sim_start_controller(NULL);
    sim_within(60 * SIM_SECOND, sim_count(DC_KUBE_PVC, NS) == 0);
}

/* --- Failures and deadlines --- */

static bool refuse_claims(const struct sim_request *request, struct sim_reply *ret)
{
    if (request->verb != DC_KUBE_CREATE || request->kind != DC_KUBE_PVC || sim_now() > SIM_HOUR)
        return false;
    world.refusals++;
    *ret = sim_refusal(403, "Forbidden", "exceeded quota");
    return true;
}

static void back_off_after_repeated_failures(void)
{
    const json_t *source = begin_with(keep_a_claim);

    sim_run_for(SIM_HOUR);
    assert_true(world.saw_trouble);
    assert_in_range(world.refusals, 3600 / 38,
                    3600 / 22 + 10); /* Every 30 s, with 25 % jitter. */
    sim_within(38 * SIM_SECOND, says(source, "Made"));
}

static int start_silent_job(struct dc_side_job *job, void *context, struct dc_err *err)
{
    (void)job, (void)context, (void)err;
    return 0;
}

static void clear_silent_job(struct dc_side_job *job)
{
    (void)job;
    world.cleared++;
}

static void call_in_vain(struct dc_view *v, const json_t *object, struct dc_outcome *out)
{
    if (!object)
        return;
    if (v->last_error && v->last_error->kind == DC_TIMEOUT)
        say(v, object, "TimedOut", out);

    struct dc_side_job *job = malloc(sizeof *job);
    assert_non_null(job);
    *job = (struct dc_side_job){.start = start_silent_job,
                                .clear = clear_silent_job,
                                .timeout_ms = SIM_MINUTE,
                                .interruptible = true};
    dc_start_job(out, job);
}

static void end_jobs_that_hang(void)
{
    const json_t *source = begin_with(call_in_vain);

    sim_run_for(59 * SIM_SECOND);
    assert_int_equal(world.cleared, 0);
    sim_within(5 * SIM_SECOND, says(source, "TimedOut"));
    sim_run_for(SIM_SECOND);
    sim_require_if_calm(world.cleared == 1);
    sim_delete(source);
    sim_within(SIM_SECOND, world.cleared >= 2);
    sim_require_if_calm(world.cleared == 2);
}

static void wait_five_minutes(struct dc_view *v, const json_t *object, struct dc_outcome *out)
{
    world.overdue = object && dc_is_overdue(out, v, "a claim", 5 * SIM_MINUTE);
}

static void notice_a_wait_that_is_overdue(void)
{
    const json_t *source = begin_with(wait_five_minutes);

    sim_run_for(4 * SIM_MINUTE);
    /* This does not restart the deadline. */
    sim_patch(source, "{metadata: {labels: {any: thing}}}");
    sim_run_for(50 * SIM_SECOND);
    assert_false(world.overdue);
    sim_within(20 * SIM_SECOND, world.overdue);
}

static void write_unknown_field(struct dc_view *v, const json_t *object, struct dc_outcome *out)
{
    if (!object)
        return;
    say(v, object, "Written", out);
    (void)dc_json_put(out->status, "unknown", json_true());
    if (!dc_view_get(v, DC_KUBE_PVC, NS, "disk"))
        dc_create(out, DC_KUBE_PVC, make_claim(NS, "disk", "labels: {}"));
}

/* As with the CRD of an earlier release. */
static void continue_when_the_status_is_pruned(void)
{
    begin_with(write_unknown_field);
    sim_await(sim_get(DC_KUBE_PVC, NS, "disk"));
    sim_settle();
    /*
     * A create whose response is lost is repeated, after the status, until the watch shows the
     * object.
     */
    const size_t repeated = sim_requests(DC_KUBE_CREATE, DC_KUBE_PVC) - 1;
    assert_in_range(sim_requests(DC_KUBE_JSON_PATCH, DC_KUBE_DATASOURCE), 1,
                    DC_MAX(repeated + 3, (size_t)4));
}

static void say_the_same(struct dc_view *v, const json_t *object, struct dc_outcome *out)
{
    if (object)
        say(v, object, "Written", out);
}

static void observe_each_generation(void)
{
    const json_t *source = begin_with(say_the_same);

    sim_await(dc_json_int(sim_latest(source), "status.observedGeneration") == 1);
    sim_patch(source, "{spec: {source: {pvc: {name: other}}}}");
    sim_await(dc_json_int(sim_latest(source), "status.observedGeneration") == 2);
    sim_settle();
    sim_require_if_calm(sim_requests(DC_KUBE_JSON_PATCH, DC_KUBE_DATASOURCE) == 2);
}

/* Imitates the CRD of an earlier release. */
static bool drop_generation(const struct sim_request *request, struct sim_reply *ret)
{
    if (request->kind != DC_KUBE_DATASOURCE || !request->subresource)
        return false;
    struct sim_request pruned = *request;
    json_t *body = sim_keep(json_deep_copy(request->body));

    sim_put(json_array_get(body, json_array_size(body) - 1), "value.observedGeneration", NULL);
    pruned.body = body;
    *ret = sim_send(&pruned);
    return true;
}

static void write_once_if_the_generation_is_pruned(void)
{
    const json_t *source = begin_with(say_the_same);

    sim_settle();
    sim_patch(source, "{spec: {source: {pvc: {name: other}}}}");
    sim_settle();
    sim_require_if_calm(sim_requests(DC_KUBE_JSON_PATCH, DC_KUBE_DATASOURCE) == 1);
}

/* --- Lists --- */

enum { LISTING = 1, READING };

/* Each source has a list of its own. One with the label "greedy" never stops listing. */
static void list_and_read(struct dc_view *v, const json_t *object, struct dc_outcome *out)
{
    const struct dc_kube_request list = {.verb = DC_KUBE_LIST,
                                         .ref = {DC_KUBE_POD, NS, NULL, NULL},
                                         .label_selector = sim_text("app=%s", dc_name(object))};

    if (!object || dc_json_at(object, "status.conditions"))
        return;
    if (v->step == READING) {
        world.lists_held--;
        say(v, object, "Read", out);
    } else if (v->step == LISTING && !dc_json_label(object, "greedy")) {
        world.lists_held++;
        world.most_lists_held = DC_MAX(world.most_lists_held, world.lists_held);
        out->step = READING;
        dc_read(out, DC_KUBE_PVC, NS, "disk");
    } else {
        out->step = LISTING;
        dc_add_request(out, &list, NULL);
    }
}

static void hold_few_lists_at_once(void)
{
    const json_t *sources_made[60] = {begin_with(list_and_read)};

    for (size_t i = 1; i < DC_LEN(sources_made); i++)
        sources_made[i] = create_source(sim_text("s%zu", i));
    for (size_t i = 0; i < DC_LEN(sources_made); i++)
        sim_await(says(sources_made[i], "Read"));
    sim_require_if_calm(world.most_lists_held == 2);
}

/* All list the same pods, and then the PVCs of one of three applications. */
static void list_twice(struct dc_view *v, const json_t *object, struct dc_outcome *out)
{
    struct dc_kube_request list = {.verb = DC_KUBE_LIST, .ref = {DC_KUBE_POD, NS, NULL, NULL}};

    if (!object || dc_json_at(object, "status.conditions"))
        return;
    const bool has_list = v->n_answers > 0 && v->answers[0].answer == DC_KUBE_DONE;
    const char *app = sim_text("a%d", dc_name(object)[strlen(dc_name(object)) - 1] % 3);

    if (has_list && v->step == READING) {
        assert_string_equal(dc_name(json_array_get(dc_json_at(v->answers[0].body, "items"), 0)),
                            app);
        say(v, object, "Read", out);
        return;
    }
    out->step = has_list ? READING : LISTING;
    if (has_list) {
        assert_true(dc_json_text_is(v->answers[0].body, "kind", "PodList"));
        list.ref.kind = DC_KUBE_PVC;
        list.label_selector = sim_text("app=%s", app);
    }
    dc_add_request(out, &list, NULL);
}

static bool delay_pods(const struct sim_request *request, struct sim_reply *ret)
{
    if (request->verb != DC_KUBE_LIST || request->kind != DC_KUBE_POD)
        return false;
    *ret = (struct sim_reply){200, sim_yaml("{kind: PodList, items: []}"), 5 * SIM_SECOND};
    return true;
}

static void share_one_list_between_reconciles(void)
{
    const json_t *sources_made[60] = {begin_with(list_twice)};

    sim_stop_controller();
    for (int i = 0; i < 3; i++)
        sim_create("{kind: PersistentVolumeClaim, metadata: {namespace: " NS
                   ", name: a%d, labels: {app: a%d}}, spec: {accessModes: [ReadWriteOnce], "
                   "resources: {requests: {storage: 1Gi}}}}",
                   i, i);
    for (size_t i = 1; i < DC_LEN(sources_made); i++)
        sources_made[i] = create_source(sim_text("s%zu", i));
    const size_t pods = sim_requests(DC_KUBE_LIST, DC_KUBE_POD);
    sim_start_controller(NULL);
    sim_await(sim_requests(DC_KUBE_LIST, DC_KUBE_POD) > pods);

    /* Deleting some objects does not cancel the response that the others share. */
    const size_t claims = sim_requests(DC_KUBE_LIST, DC_KUBE_PVC);
    for (size_t i = 0; i < DC_LEN(sources_made); i += 2)
        sim_delete(sources_made[i]);
    for (size_t i = 1; i < DC_LEN(sources_made); i += 2)
        sim_await(says(sources_made[i], "Read"));
    sim_require_if_calm(sim_requests(DC_KUBE_LIST, DC_KUBE_POD) == pods + 1);
    sim_require_if_calm(sim_requests(DC_KUBE_LIST, DC_KUBE_PVC) == claims + 3);
}

static void let_no_lister_starve_another(void)
{
    const json_t *first = begin_with(list_and_read), *greedy[2];

    sim_await(says(first, "Read"));
    for (size_t i = 0; i < DC_LEN(greedy); i++)
        greedy[i] = sim_patch(create_source(sim_text("g%zu", i)),
                              "{metadata: {labels: {greedy: 'yes'}}}");
    sim_run_for(10);
    const json_t *late = create_source("late");

    sim_await(says(late, "Read"));
    for (size_t i = 0; i < DC_LEN(greedy); i++)
        sim_delete(greedy[i]);
}

static const struct dc_controller_entry controllers[] = {{&controller, NULL}, {0}};
static const struct sim_neighbour *const neighbours[] = {&sim_binder, NULL};

/* The roles let the controller patch DataSources, and create and delete PVCs. */
#define SCENARIO(function, ...)                                                  \
    {                                                                            \
        .name = #function, .controllers = controllers, .neighbours = neighbours, \
        .run = function, __VA_ARGS__                                             \
    }

static const struct sim_scenario scenarios[] = {
    SCENARIO(reconcile_when_an_object_that_was_read_changes, .max_runs = 6),
    SCENARIO(notice_crds_that_are_installed, .max_runs = 6),
    SCENARIO(notice_crds_that_are_deleted, .serve = refuse_snapshots, .allows = SIM_FORBIDDEN,
             .max_runs = 1),
    SCENARIO(apply_an_outcome_in_order, .check = check_order),
    SCENARIO(see_our_own_writes_in_the_cache, .max_runs = 1),
    SCENARIO(find_what_a_crash_has_left, .max_runs = 0),
    SCENARIO(find_many_leftovers, .max_runs = 1),
    SCENARIO(hold_few_lists_at_once, .max_runs = 4),
    SCENARIO(share_one_list_between_reconciles, .serve = delay_pods, .max_runs = 4),
    SCENARIO(let_no_lister_starve_another, .max_runs = 1),
    SCENARIO(back_off_after_repeated_failures, .serve = refuse_claims, .max_runs = 1),
    SCENARIO(end_jobs_that_hang, .max_runs = 1),
    SCENARIO(notice_a_wait_that_is_overdue, .max_runs = 1),
    SCENARIO(continue_when_the_status_is_pruned, .max_runs = 1, .allows = SIM_INVALID),
    SCENARIO(observe_each_generation, .max_runs = 1),
    SCENARIO(write_once_if_the_generation_is_pruned, .serve = drop_generation, .max_runs = 1),
};

SIM_MAIN(scenarios)
