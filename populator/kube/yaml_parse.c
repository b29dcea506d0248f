// SPDX-License-Identifier: Apache-2.0
/*
 * kube/yaml_parse.c - builds a JSON tree from libyaml's events.
 *
 * Dangerous or surprising features are rejected with a line number: aliases (which allow
 * expansion bombs and merge keys), tags, unexpected extra documents and duplicate keys.
 */
#include "kube/yaml_parse.h"

#include <errno.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <yaml.h>

#include "base/num.h"
#include "base/system/required_memory.h"
#include "base/system/small_file.h"
#include "base/text/json.h"
#include "decant/cleanup.h"

struct loader {
    yaml_parser_t parser;
    json_t *open[DC_YAML_MAX_DEPTH]; /* Stack of unfinished mappings and sequences; owned. */
    /* For each unfinished mapping, the key that awaits its value; owned. */
    char *key[DC_YAML_MAX_DEPTH];
    int depth;
    int nodes, documents;
    /* Borrowed array that collects the documents, or NULL if only one is allowed. */
    json_t *all;
    json_t *root; /* The finished document; owned. */
};

static void loader_done(struct loader *l)
{
    for (int i = 0; i < l->depth; i++) {
        json_decref(l->open[i]);
        free(l->key[i]);
    }
    json_decref(l->root);
    yaml_parser_delete(&l->parser);
}

static int fail_at(const yaml_mark_t *mark, struct dc_err *err, const char *what)
{
    return dc_fail(err, DC_BAD_INPUT, 0, "line %zu: %s", mark->line + 1, what);
}

static bool is_one_of(const char *s, const char *const *words)
{
    for (; *words; words++) {
        if (strcmp(s, *words) == 0)
            return true;
    }
    return false;
}

/* Whether the string matches [-+]?[0-9]+, as in YAML 1.2.2, section 10.3.2. */
static bool looks_like_integer(const char *s)
{
    s += *s == '-' || *s == '+';
    return *s && s[strspn(s, "0123456789")] == '\0';
}

static bool looks_like_float(const char *s)
{
    s += *s == '-' || *s == '+';
    size_t whole = strspn(s, "0123456789");
    s += whole;
    size_t part = *s == '.' ? strspn(s + 1, "0123456789") : 0;
    s += *s == '.' ? part + 1 : 0;
    if (whole + part == 0)
        return false;
    if (*s == 'e' || *s == 'E') {
        s++;
        s += *s == '-' || *s == '+';
        return looks_like_integer(s) && *s != '-' && *s != '+';
    }
    return *s == '\0';
}

/*
 * Convert an unquoted scalar by the core schema, except that octal and hexadecimal numbers stay
 * strings.
 */
static int parse_plain_scalar(const yaml_event_t *ev, json_t **ret, struct dc_err *err)
{
    static const char *const nulls[] = {"", "~", "null", "Null", "NULL", NULL};
    static const char *const trues[] = {"true", "True", "TRUE", NULL};
    static const char *const falses[] = {"false", "False", "FALSE", NULL};
    const char *s = (const char *)ev->data.scalar.value;

    if (is_one_of(s, nulls)) {
        *ret = json_null();
    } else if (is_one_of(s, trues) || is_one_of(s, falses)) {
        *ret = json_boolean(is_one_of(s, trues));
    } else if (looks_like_integer(s)) {
        errno = 0;
        long long n = strtoll(s, NULL, 10);
        if (errno == ERANGE)
            return fail_at(&ev->start_mark, err,
                           "the number does not fit in 64 bits; quote it if it is a string");
        *ret = json_integer(n);
    } else if (looks_like_float(s)) {
        *ret = json_real(strtod(s, NULL)); /* NULL if the value overflows a double. */
    } else {
        *ret = json_string(s);
    }
    return 0;
}

static int parse_scalar(const yaml_event_t *ev, json_t **ret, struct dc_err *err)
{
    const char *s = (const char *)ev->data.scalar.value;
    json_t *v = NULL;

    if (ev->data.scalar.style != YAML_PLAIN_SCALAR_STYLE)
        v = json_stringn(s, ev->data.scalar.length);
    else if (parse_plain_scalar(ev, &v, err) != 0)
        return -1;
    if (!v)
        return fail_at(&ev->start_mark, err, "number out of range, or invalid UTF-8");
    *ret = v;
    return 0;
}

/* Use a scalar as the next key of the current mapping. */
static int handle_key(struct loader *l, const yaml_event_t *ev, struct dc_err *err)
{
    const char *s = (const char *)ev->data.scalar.value;
    int top = l->depth - 1;

    if (memchr(s, 0, ev->data.scalar.length))
        return fail_at(&ev->start_mark, err, "NUL character");
    if (json_object_get(l->open[top], s))
        return dc_fail(err, DC_BAD_INPUT, 0, "line %zu: key \"%.64s\" appears twice",
                       ev->start_mark.line + 1, s);
    l->key[top] = dc_xstrdup(s);
    return 0;
}

static bool expects_key(const struct loader *l)
{
    return l->depth > 0 && json_is_object(l->open[l->depth - 1]) && !l->key[l->depth - 1];
}

/* Add a finished value to its parent, or make it the root. Takes ownership of `v`. */
static int place_value(struct loader *l, json_t *v, struct dc_err *err)
{
    int top = l->depth - 1, rc = 0;

    if (top < 0) {
        l->root = v;
        return 0;
    }
    if (json_is_array(l->open[top])) {
        rc = json_array_append_new(l->open[top], v);
    } else {
        rc = json_object_set_new(l->open[top], l->key[top], v);
        free(dc_steal(l->key[top]));
    }
    return rc == 0 ? 0 : dc_fail(err, DC_BAD_INPUT, 0, "a key is not valid UTF-8");
}

static int begin_container(struct loader *l, json_t *v, const yaml_event_t *ev,
                           struct dc_err *err)
{
    if (expects_key(l) || l->depth == DC_YAML_MAX_DEPTH) {
        json_decref(v);
        return fail_at(&ev->start_mark, err,
                       l->depth == DC_YAML_MAX_DEPTH ? "nested too deeply"
                                                     : "a key must be a plain string");
    }
    l->open[l->depth] = v;
    l->key[l->depth] = NULL;
    l->depth++;
    return 0;
}

static int check_event(struct loader *l, const yaml_event_t *ev, const yaml_char_t *anchor,
                       const yaml_char_t *tag, struct dc_err *err)
{
    if (anchor)
        return fail_at(&ev->start_mark, err, "anchors (&) are not supported; repeat the value");
    if (tag)
        return fail_at(&ev->start_mark, err, "tags (!) are not supported");
    if (++l->nodes > DC_YAML_MAX_NODES)
        return fail_at(&ev->start_mark, err, "too many values");
    return 0;
}

static int handle_scalar(struct loader *l, const yaml_event_t *ev, struct dc_err *err)
{
    json_t *v = NULL;

    if (check_event(l, ev, ev->data.scalar.anchor, ev->data.scalar.tag, err) != 0)
        return -1;
    /*
     * Allow NUL only in multi-document input, since the objects in a backup can contain
     * anything. Configuration files never need it.
     */
    if (!l->all && memchr(ev->data.scalar.value, 0, ev->data.scalar.length))
        return fail_at(&ev->start_mark, err, "NUL character");
    if (expects_key(l))
        return handle_key(l, ev, err);
    if (parse_scalar(ev, &v, err) != 0)
        return -1;
    return place_value(l, v, err);
}

static void end_document(struct loader *l)
{
    dc_autojson json_t *document = dc_steal(l->root);

    l->nodes = 0;
    if (document && !json_is_null(document))
        json_array_append(l->all, document);
}

static int handle_event(struct loader *l, const yaml_event_t *ev, struct dc_err *err)
{
    switch (ev->type) {
    case YAML_NO_EVENT:
    case YAML_STREAM_START_EVENT:
    case YAML_STREAM_END_EVENT:
        return 0;
    case YAML_DOCUMENT_END_EVENT:
        if (l->all)
            end_document(l);
        return 0;
    case YAML_DOCUMENT_START_EVENT:
        return l->documents++ == 0 || l->all
                   ? 0
                   : fail_at(&ev->start_mark, err, "a second document");
    case YAML_ALIAS_EVENT:
        return fail_at(&ev->start_mark, err, "aliases (*) are not supported; repeat the value");
    case YAML_SCALAR_EVENT:
        return handle_scalar(l, ev, err);
    case YAML_SEQUENCE_START_EVENT:
        if (check_event(l, ev, ev->data.sequence_start.anchor, ev->data.sequence_start.tag,
                        err) != 0)
            return -1;
        return begin_container(l, json_array(), ev, err);
    case YAML_MAPPING_START_EVENT:
        if (check_event(l, ev, ev->data.mapping_start.anchor, ev->data.mapping_start.tag,
                        err) != 0)
            return -1;
        return begin_container(l, json_object(), ev, err);
    case YAML_SEQUENCE_END_EVENT:
    case YAML_MAPPING_END_EVENT:
        l->depth--;
        return place_value(l, dc_steal(l->open[l->depth]), err);
    }
    return 0;
}

static int load_events(struct loader *l, struct dc_err *err)
{
    for (bool end = false; !end;) {
        yaml_event_t ev;

        if (!yaml_parser_parse(&l->parser, &ev))
            return dc_fail(err, DC_BAD_INPUT, 0, "line %zu: %s",
                           l->parser.problem_mark.line + 1,
                           l->parser.problem ? l->parser.problem : "not YAML");
        end = ev.type == YAML_STREAM_END_EVENT;
        int rc = handle_event(l, &ev, err);
        yaml_event_delete(&ev);
        if (rc != 0)
            return -1;
    }
    return 0;
}

static int load_text(struct loader *l, const char *text, size_t len, struct dc_err *err)
{
    if (len > DC_YAML_MAX_BYTES)
        return dc_fail(err, DC_BAD_INPUT, 0, "more than %d bytes of YAML", DC_YAML_MAX_BYTES);
    /* This fails only if an allocation does. */
    dc_xcheck(yaml_parser_initialize(&l->parser) ? l : NULL);
    yaml_parser_set_input_string(&l->parser, (const unsigned char *)text, len);
    return load_events(l, err);
}

int dc_yaml_parse(const char *text, size_t len, json_t **ret, struct dc_err *err)
{
    DC_AUTO(loader_done) struct loader l = {0};

    if (load_text(&l, text, len, err) != 0)
        return -1;
    *ret = l.root ? dc_steal(l.root) : json_null();
    return 0;
}

int dc_yaml_parse_all(const char *text, size_t len, json_t **ret, struct dc_err *err)
{
    dc_autojson json_t *all = json_array();
    DC_AUTO(loader_done) struct loader l = {.all = all};

    if (load_text(&l, text, len, err) != 0)
        return -1;
    *ret = dc_steal(all);
    return 0;
}

int dc_yaml_file(const char *path, json_t **ret, struct dc_err *err)
{
    dc_autofree char *text = NULL;
    size_t len = 0;

    if (dc_small_file_read(path, DC_YAML_MAX_BYTES, &text, &len, err) != 0)
        return -1;
    int rc = dc_yaml_parse(text, len, ret, err);
    explicit_bzero(text, len);
    return rc == 0 ? 0 : dc_wrap(err, "%s", path);
}
