// SPDX-License-Identifier: Apache-2.0
/* lib/scene_server.c - the responses to a reconciler's requests, and the loop around it. */
#include "lib/scene_server.h"

#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

#include "kube/response_status.h"

enum { ROUNDS_MAX = 16 };

static bool is_read(const struct dc_kube_request *r)
{
    return r->verb == DC_KUBE_GET || r->verb == DC_KUBE_LIST;
}

static const char *find_error(const struct scene *s, const struct dc_kube_request *r)
{
    const char *verb = dc_json_str(s->objects, "failingVerb");

    if (verb && strcmp(verb, dc_kube_verb_name(r->verb)) != 0)
        return NULL;
    return dc_json_str(json_object_get(s->objects, is_read(r) ? "read" : "write"),
                       dc_kube_resource(r->ref.kind)->plural);
}

static struct dc_answer make_error(const char *error, const char *name)
{
    static const char *const errors[] = {
        [DC_KUBE_NOT_FOUND] = "missing", [DC_KUBE_EXISTS] = "exists",
        [DC_KUBE_CONFLICT] = "conflict", [DC_KUBE_DENIED] = "denied",
        [DC_KUBE_INVALID] = "invalid",   [DC_KUBE_EXPIRED] = "expired",
        [DC_KUBE_UNKNOWN] = "timeout"};
    struct dc_answer a = {
        .answer = DC_KUBE_NOT_FOUND,
        .body = json_pack("{ss s{ss*}}", "kind", "Status", "details", "name", name)};

    while (a.answer < DC_KUBE_UNKNOWN && strcmp(errors[a.answer], error) != 0)
        a.answer++;
    assert_string_equal(errors[a.answer], error);
    (void)dc_fail(&a.err, a.answer == DC_KUBE_DENIED ? DC_DENIED : DC_UNAVAILABLE, 0, "%s",
                  error);
    return a;
}

/* The only field selector is that for the name. */
static bool is_selected(const struct dc_kube_request *r, const json_t *object)
{
    dc_autofree char *selector = dc_asprintf("metadata.name=%s", dc_name(object));

    return (!r->ref.ns || strcmp(r->ref.ns, dc_namespace(object)) == 0) &&
           (!r->field_selector || strcmp(r->field_selector, selector) == 0);
}

static struct dc_answer read_objects(const struct scene *s, const struct dc_kube_request *r)
{
    dc_autojson json_t *all = scene_list(s, r->ref.kind), *items = json_array();
    const json_t *object;
    size_t i;

    json_array_foreach (all, i, object)
        if (is_selected(r, object))
            assert_int_equal(json_array_append_new(items, json_deep_copy(object)), 0);
    if (r->verb == DC_KUBE_LIST) {
        const char *plural = dc_kube_resource(r->ref.kind)->plural;
        const json_t *padding =
            r->continue_token
                ? NULL
                : json_object_get(json_object_get(s->objects, "secondPage"), plural);
        const bool is_paged = padding || dc_json_text_is(s->objects, "paged", plural);

        if (padding)
            assert_int_equal(json_array_clear(items), 0);
        for (json_int_t n = json_integer_value(padding); n > 0; n--)
            assert_int_equal(json_array_append_new(items, json_object()), 0);
        return (struct dc_answer){.body = json_pack("{ss+ sO s{ss*}}", "kind",
                                                    dc_kube_resource(r->ref.kind)->kind, "List",
                                                    "items", items, "metadata", "continue",
                                                    is_paged ? "next" : NULL)};
    }
    object = dc_json_find(items, "metadata.name", r->ref.name);
    return object ? (struct dc_answer){.body = json_pack("O", object)}
                  : make_error("missing", r->ref.name);
}

static struct dc_answer answer_request(struct scene *s, const struct dc_kube_request *request)
{
    const char *error = find_error(s, request);
    const struct dc_answer a = error              ? make_error(error, request->ref.name)
                               : is_read(request) ? read_objects(s, request)
                                                  : (struct dc_answer){.body = json_object()};

    if (error)
        (void)json_object_update(a.body, json_object_get(s->objects, "errorBody"));
    assert_non_null(dc_view_hold(s->view, a.body));
    return a;
}

/* A reconciler asks for the next round without a request by waking up at once. */
static bool is_final(const struct scene *s)
{
    for (const struct dc_kube_request *r = s->out.requests;
         r && r < s->out.requests + s->out.n_requests; r++)
        if (!is_read(r) && !r->dry_run && !find_error(s, r))
            return true;
    return s->out.failure.kind != DC_OK || (s->out.n_requests == 0 && s->out.wake_ms != 1);
}

/* An inaccessible region follows the responses, so that reading past the last one crashes. */
static struct dc_answer *make_space_for_answers(size_t n)
{
    static char *region;

    if (!region) {
        region = mmap(NULL, 2 * DC_MIB, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
        assert_int_equal(mprotect(region, DC_MIB, PROT_READ | PROT_WRITE), 0);
    }
    assert_true(n <= DC_MIB / sizeof(struct dc_answer));
    return (struct dc_answer *)(void *)(region + DC_MIB) - n;
}

void scene_answer_requests(struct scene *s)
{
    struct dc_answer *answers = make_space_for_answers(s->out.n_requests);
    bool has_error = false;

    for (size_t i = 0; i < s->out.n_requests; i++) {
        answers[i] = answer_request(s, &s->out.requests[i]);
        has_error |= find_error(s, &s->out.requests[i]) != NULL;
    }
    if (has_error && dc_json_bool(s->objects, "once"))
        scene_change(s, "read=null write=null");
    s->view->n_answers = s->out.n_requests;
    s->view->answers = s->out.n_requests > 0 ? answers : NULL;
    s->view->step = s->out.n_requests > 0 ? s->out.step : 0;
}

static bool changes_field(const struct scene *s, const char *key, const char *path)
{
    const json_t *before = dc_json_at(json_object_get(scene_get(s, key), "status"), path);
    const json_t *after = dc_json_at(s->out.status, path);

    return before != after && !json_equal(before, after);
}

/* Returns false if there is no new status, or if it changes one of the fields. */
static bool store_status(struct scene *s, const char *key, const char *const *paths)
{
    if (!paths || !s->out.status ||
        json_equal(s->out.status, json_object_get(scene_get(s, key), "status")))
        return false;
    for (; *paths; paths++)
        if (changes_field(s, key, *paths))
            return false;
    assert_int_equal(json_object_set(scene_get(s, key), "status", s->out.status), 0);
    scene_change(s, "");
    return true;
}

void scene_reconcile_until(struct scene *s, const struct dc_reconciler *r, const char *key,
                           const char *const *paths)
{
    dc_autofree void *state = calloc(1, r->state_size + 1);
    unsigned round = 0;

    s->view->key = key;
    s->view->step = 0;
    s->view->n_answers = 0;
    s->view->wall_ms = dc_json_int(s->objects, "now") * 1000;
    dc_clock_rfc3339(s->view->wall_ms, false, s->view->now);
    if (r->selects && !r->selects(s->view->config, scene_get(s, key))) {
        scene_add(s, true, "not-selected");
        return;
    }
    for (; round < ROUNDS_MAX; round++) {
        dc_outcome_done(&s->out);
        r->reconcile(s->view, scene_get(s, key), state, &s->out);
        s->is_incomplete = s->out.incomplete || s->view->incomplete;
        if (s->is_incomplete || (!store_status(s, key, paths) && is_final(s)))
            break;
        scene_answer_requests(s);
        if (round == 0 && dc_json_str(s->objects, "meanwhile"))
            scene_change(s, dc_json_str(s->objects, "meanwhile"));
    }
    scene_add(s, round == ROUNDS_MAX, "retries");
    if (r->clear)
        r->clear(s->view->context, state);
}

void scene_reconcile(struct scene *s, const struct dc_reconciler *r, const char *key)
{
    scene_reconcile_until(s, r, key, NULL);
}

struct dc_family *scene_get_counter(void)
{
    static const struct dc_metric metric = {.name = "test_total",
                                            .help = "A counter.",
                                            .kind = DC_METRIC_COUNTER,
                                            .labels = {"result"}};
    static struct dc_metrics *all;
    static struct dc_family *counter;
    struct dc_err err = {0};

    if (!counter) {
        assert_int_equal(dc_metrics_new(&all, &err), 0);
        assert_int_equal(dc_metrics_add(all, &metric, &counter, &err), 0);
    }
    return counter;
}

void scene_add_status_changes(struct scene *s, const char *key, const char *const *paths)
{
    for (; s->out.status && *paths; paths++) {
        const json_t *after = dc_json_at(s->out.status, *paths);
        dc_autofree char *text =
            json_dumps(after ? after : json_null(), JSON_ENCODE_ANY | JSON_COMPACT);

        for (char *quote = text; (quote = strchr(quote, '"'));)
            memmove(quote, quote + 1, strlen(quote));
        scene_add(s, changes_field(s, key, *paths), "%s=%s", *paths, text);
    }
}

void scene_add_writes(struct scene *s)
{
    for (size_t i = 0; !s->is_incomplete && i < s->out.n_requests; i++) {
        const struct dc_kube_request *r = &s->out.requests[i];

        if (is_read(r) || r->dry_run || find_error(s, r))
            continue;
        scene_add(s, true, "%s:%s", dc_kube_verb_name(r->verb),
                  r->ref.name ? r->ref.name : dc_kube_resource(r->ref.kind)->kind);
        scene_add(s, dc_json_at(r->body, "spec.replicas"), "replicas=%lld",
                  (long long)dc_json_int(r->body, "spec.replicas"));
    }
    scene_add(s, s->out.finalizer == DC_FINALIZER_ADD, "add-finalizer");
    scene_add(s, s->out.finalizer == DC_FINALIZER_REMOVE, "remove-finalizer");
    scene_add(s, s->out.failure.kind != DC_OK, "error=%s", dc_err_name(s->out.failure.kind));
}
