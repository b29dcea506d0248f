// SPDX-License-Identifier: Apache-2.0
/* lib/scene.c - builds scenes from their descriptions, and compares the results. */
#include "lib/scene.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "kube/response_status.h"
#include "lib/view_fixture.h"

/* --- Building a scene --- */

static json_t *enter_field(json_t *parent, const char *key)
{
    if (json_object_get(parent, key))
        return json_object_get(parent, key);
    if (!json_is_array(parent))
        return dc_json_object_at(parent, key);
    const size_t index = strtoul(key, NULL, 10);

    if (index == json_array_size(parent))
        assert_int_equal(json_array_append_new(parent, json_object()), 0);
    return json_array_get(parent, index);
}

static void set_field(json_t *parent, char *path, json_t *value)
{
    for (char *end, separator = '.'; separator == '.' && (end = strpbrk(path, ".@#"));) {
        separator = *end;
        *end = '\0';
        parent = enter_field(parent, path);
        if (separator != '.')
            parent = enter_field(enter_field(parent, "metadata"),
                                 separator == '@' ? "annotations" : "labels");
        path = end + 1;
    }
    if (json_is_null(value))
        (void)json_object_del(parent, path);
    else
        assert_int_equal(json_object_set_new(parent, path, value), 0);
}

static json_t *parse_value(char **text)
{
    const bool is_word = !strchr("{[\"", **text);
    const size_t len = is_word ? strcspn(*text, " ") : strlen(*text);
    json_error_t error;
    json_t *value = json_loadb(
        *text, len, JSON_DECODE_ANY | (is_word ? 0 : JSON_DISABLE_EOF_CHECK), &error);

    if (!value && !is_word)
        fail_msg("%s: %s", error.text, *text);
    if (!value)
        value = json_stringn(*text, len);
    *text += is_word ? len : (size_t)error.position;
    return value;
}

static void apply_changes(json_t *objects, const char *changes)
{
    dc_autofree char *text = strdup(changes);

    for (char *quote = text; (quote = strchr(quote, '\''));)
        *quote = '"';
    for (char *at = text + strspn(text, " "); *at; at += strspn(at, " ")) {
        char *path = strsep(&at, "=");

        assert_non_null(at);
        set_field(objects, path, parse_value(&at));
    }
}

static void put_object(struct dc_view *view, const char *key, json_t *object)
{
    enum dc_kube_kind kind = 0;

    while (!dc_json_text_is(object, "kind", dc_kube_resource(kind)->kind))
        assert_true(++kind < DC_KUBE_KINDS);
    dc_autojson json_t *defaults =
        json_pack("{ss ss ss ss*}", "name", key, "uid", key, "resourceVersion", "1",
                  "namespace", dc_kube_resource(kind)->namespaced ? "n" : NULL);

    assert_int_equal(json_object_update_missing(enter_field(object, "metadata"), defaults), 0);
    view_put(view, kind, json_deep_copy(object));
}

json_t *scene_get(const struct scene *s, const char *key)
{
    json_t *object = json_object_get(s->objects, key);

    return dc_json_str(object, "kind") ? object : NULL;
}

void scene_change(struct scene *s, const char *changes)
{
    const char *key;
    json_t *object;

    apply_changes(s->objects, changes);
    json_object_foreach (s->objects, key, object)
        if (scene_get(s, key))
            put_object(s->view, key, object);
}

json_t *scene_list(const struct scene *s, enum dc_kube_kind kind)
{
    json_t *list = json_array(), *object;
    const char *key;

    json_object_foreach (s->objects, key, object)
        if (dc_json_text_is(object, "kind", dc_kube_resource(kind)->kind))
            assert_int_equal(json_array_append(list, object), 0);
    return list;
}

/* --- Describing a result --- */

void scene_add(struct scene *s, bool condition, const char *fmt, ...)
{
    char word[1024];
    va_list args;

    if (!condition)
        return;
    va_start(args, fmt);
    (void)vsnprintf(word, sizeof word, fmt, args);
    va_end(args);
    assert_true(dc_buf_addf(&s->result, "%s%s", s->result.len > 0 ? " " : "", word));
}

/*
 * Describes a JSON Patch by the last key of each path: "checks:KEY", "removes:KEY", "KEY=TEXT",
 * or "sets:KEY" for a value that is not a string.
 */
static void add_patch(struct scene *s, const json_t *patch)
{
    const json_t *operation;
    size_t i;

    json_array_foreach (patch, i, operation) {
        const char *key = strrchr(dc_json_str(operation, "path"), '/') + 1;

        if (strstr(key, "~1"))
            key = strstr(key, "~1") + 2;
        if (dc_json_text_is(operation, "op", "test"))
            scene_add(s, true, "checks:%s", key);
        else if (dc_json_text_is(operation, "op", "remove"))
            scene_add(s, true, "removes:%s", key);
        else if (dc_json_str(operation, "value"))
            scene_add(s, true, "%s=%s", key, dc_json_str(operation, "value"));
        else
            scene_add(s, true, "sets:%s", key);
    }
}

void scene_add_outcome(struct scene *s)
{
    const json_t *event;
    size_t i;

    for (i = 0; i < s->out.n_requests; i++) {
        const struct dc_kube_request *r = &s->out.requests[i];

        scene_add(s, true, "%s:%s", dc_kube_verb_name(r->verb),
                  r->ref.name ? r->ref.name : dc_kube_resource(r->ref.kind)->kind);
        scene_add(s, r->verb == DC_KUBE_DELETE && !r->resource_version, "even-if-changed");
        scene_add(s, r->continue_token, "continue=%s", r->continue_token);
        add_patch(s, r->body);
    }
    json_array_foreach (s->out.events, i, event)
        scene_add(s, true, "%s", dc_json_str(event, "reason"));
    scene_add(s, s->out.failure.kind != DC_OK || s->out.incomplete, "failure");
    scene_add(s, s->out.wake_ms > 0, "wake=%llu", (unsigned long long)s->out.wake_ms);
    SCENE_FLAG(s, s->out, finished);
}

/* --- Checking rows --- */

static char *run_row(const char *base, const char *changes, scene_fn *run)
{
    dc_autojson json_t *objects = json_object();
    struct scene s = {.objects = objects, .view = view_begin(), .result = DC_BUF(4096)};

    apply_changes(objects, base);
    scene_change(&s, changes);
    run(&s);
    scene_add(&s, s.is_incomplete, "incomplete");
    dc_outcome_done(&s.out);
    view_end(s.view);
    return s.result.data ? dc_buf_steal(&s.result) : strdup("");
}

/* Appends the words of `text` that `other` lacks. */
static void add_extra_words(struct dc_buf *ret, char sign, const char *text, const char *other)
{
    dc_autofree char *words = strdup(text), *padded = dc_asprintf(" %s ", other);

    for (char *at = words, *word; (word = strsep(&at, " "));) {
        dc_autofree char *wanted = dc_asprintf(" %s ", word);

        if (word[0] && !strstr(padded, wanted))
            assert_true(dc_buf_addf(ret, "%s%c%s", ret->len > 0 ? " " : "", sign, word));
    }
}

static bool check_result(const struct scene_case *row, const char *result)
{
    if (strcmp(result, row->expected) == 0)
        return true;
    print_error("%s\n with     %s\n got      %s\n expected %s\n", row->name, row->changes,
                result, row->expected);
    return false;
}

void scene_check(const char *base, const struct scene_case *rows, size_t n, scene_fn *run)
{
    bool passed = true;

    for (size_t i = 0; i < n; i++) {
        dc_autofree char *result = run_row(base, rows[i].changes, run);

        passed &= check_result(&rows[i], result);
    }
    assert_true(passed);
}

void scene_check_differences(const char *base, const struct scene_case *rows, size_t n,
                             scene_fn *run)
{
    dc_autofree char *first = run_row(base, rows[0].changes, run);
    bool passed = check_result(rows, first);

    for (size_t i = 1; i < n; i++) {
        dc_autofree char *result = run_row(base, rows[i].changes, run);
        dc_autobuf struct dc_buf difference = DC_BUF(4096);

        add_extra_words(&difference, '-', first, result);
        add_extra_words(&difference, '+', result, first);
        passed &= check_result(&rows[i], difference.data ? difference.data : "");
    }
    assert_true(passed);
}

/* --- Tables with named cases --- */

static void check_table(void **state)
{
    const struct scene_table *t = *state;

    scene_check(t->base, t->cases, t->n, t->run);
}

void scene_register_table(const struct scene_table *table, int position)
{
    t_register_test(0, position,
                    (struct CMUnitTest){.name = table->name,
                                        .test_func = check_table,
                                        .initial_state = (void *)(uintptr_t)table});
}
