// SPDX-License-Identifier: Apache-2.0
/*
 * sim/core/cel.c - evaluates the subset of the Common Expression Language that the manifests in
 * deploy/ use. Anything else fails the run.
 *
 * Expressions are evaluated while they are parsed. Values are JSON. NULL represents an error,
 * such as a missing member, or an empty optional. Based on doc/langdef.md in cel-spec, and
 * pkg/cel/library in k8s.io/apiserver.
 */
#include <ctype.h>
#include <regex.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/text/buf.h"
#include "base/text/text.h"
#include "sim/core/core.h"

#define NAME_SIZE    64
#define PATTERNS_MAX 64

struct reader {
    const char *whole, *at;
    json_t *variables;
    json_t *made;         /* An array of the values to free at the end. */
    const json_t *parent; /* The object of the latest field selection, for has(). */
    bool is_optional;     /* The latest operand ended with .? or [?. */
    bool skipping;        /* Parse without evaluating. */
};

static const json_t *read_expression(struct reader *r);

static json_t *hold_value(struct reader *r, json_t *value)
{
    if (value)
        json_array_append_new(r->made, value);
    return value;
}

static bool accept_token(struct reader *r, const char *token)
{
    size_t len = strlen(token);

    while (isspace((unsigned char)*r->at))
        r->at++;
    if (strncmp(r->at, token, len) != 0)
        return false;
    r->at += len;
    return true;
}

static _Noreturn void give_up(const struct reader *r)
{
    sim_fail("this CEL is not simulated, before \"%.20s\": %s", r->at, r->whole);
}

static void expect_token(struct reader *r, const char *token)
{
    if (!accept_token(r, token))
        give_up(r);
}

static void read_name(struct reader *r, char ret[NAME_SIZE])
{
    size_t len = 0;

    accept_token(r, "");
    while ((isalnum((unsigned char)*r->at) || *r->at == '_') && len < NAME_SIZE - 1)
        ret[len++] = *r->at++;
    ret[len] = '\0';
    if (len == 0)
        give_up(r);
}

/* --- Regular expressions --- */

/* Translates an RE2 pattern to POSIX syntax. */
static void translate_pattern(const char *from, struct dc_buf *to)
{
    for (bool in_set = false; *from; from++) {
        const char *plain = from[0] == '\\' && from[1] ? strchr("t\tr\rn\n", from[1]) : NULL;

        if (from[0] != '\\') {
            in_set = from[0] == '[' || (in_set && from[0] != ']');
            dc_buf_add(to, from, 1);
        } else if (*++from == 's') {
            dc_buf_adds(to, in_set ? "[:space:]" : "[[:space:]]");
        } else if (plain) {
            dc_buf_add(to, plain + 1, 1);
        } else {
            sim_require(ispunct((unsigned char)*from) && !in_set,
                        "\\%c in a pattern is not simulated", *from);
            dc_buf_add(to, from - 1, 2);
        }
    }
}

bool sim_matches_pattern(const char *pattern, const char *text)
{
    static struct {
        char *pattern;
        regex_t compiled;
    } known[PATTERNS_MAX];
    size_t i = 0;

    while (known[i].pattern && strcmp(known[i].pattern, pattern) != 0)
        sim_require(++i < PATTERNS_MAX, "too many patterns");
    if (!known[i].pattern) {
        dc_autobuf struct dc_buf posix = DC_BUF(4 * DC_KIB);
        bool any_case = strncmp(pattern, "(?i)", 4) == 0;

        translate_pattern(pattern + (any_case ? 4 : 0), &posix);
        sim_require(regcomp(&known[i].compiled, posix.data,
                            REG_EXTENDED | REG_NOSUB | (any_case ? REG_ICASE : 0)) == 0,
                    "this pattern is not simulated: %s", pattern);
        known[i].pattern = strdup(pattern);
    }
    return regexec(&known[i].compiled, text, 0, NULL, 0) == 0;
}

/* --- Functions --- */

static bool is_named(const char *name, const char *wanted)
{
    return strcmp(name, wanted) == 0;
}

static json_t *trim_text(const char *text)
{
    size_t len = strlen(text);

    while (len > 0 && isspace((unsigned char)text[len - 1]))
        len--;
    for (; len > 0 && isspace((unsigned char)*text); len--)
        text++;
    return json_stringn(text, len);
}

static json_t *lower_text(const char *text)
{
    dc_autofree char *lower = strdup(text);

    for (char *c = lower; *c; c++)
        *c = (char)tolower((unsigned char)*c);
    return json_string(lower);
}

static json_t *split_text(const char *text, const char *separator)
{
    json_t *parts = json_array();

    for (const char *end; (end = strstr(text, separator)); text = end + strlen(separator))
        json_array_append_new(parts, json_stringn(text, (size_t)(end - text)));
    json_array_append_new(parts, json_string(text));
    return parts;
}

static json_t *find_host(const char *url)
{
    const char *host = strstr(url, "://") ? strstr(url, "://") + 3 : "";
    const char *user_end = memrchr(host, '@', strcspn(host, "/?#"));

    host = user_end ? user_end + 1 : host;
    return host[0] == '[' ? json_stringn(host + 1, strcspn(host + 1, "]"))
                          : json_stringn(host, strcspn(host, ":/?#"));
}

static json_t *find_match(const char *pattern, const char *text)
{
    regex_t compiled;
    regmatch_t match;

    assert_int_equal(regcomp(&compiled, pattern, REG_EXTENDED), 0);
    const bool found = regexec(&compiled, text, 1, &match, 0) == 0;
    regfree(&compiled);
    return found ? json_stringn(text + match.rm_so, (size_t)(match.rm_eo - match.rm_so))
                 : json_string("");
}

/*
 * URLs are represented as strings, and quantities as numbers. Returns false if the function is
 * unknown.
 */
static bool call_on_text(const char *name, const char *text, const char *argument, json_t **ret)
{
    uint64_t n;

    if (is_named(name, "matches") && argument)
        *ret = json_boolean(sim_matches_pattern(argument, text));
    else if (is_named(name, "find") && argument)
        *ret = find_match(argument, text);
    else if (is_named(name, "startsWith") && argument)
        *ret = json_boolean(strncmp(text, argument, strlen(argument)) == 0);
    else if (is_named(name, "endsWith") && argument)
        *ret = json_boolean(dc_ends_with(text, argument));
    else if (is_named(name, "contains") && argument)
        *ret = json_boolean(strstr(text, argument));
    else if (is_named(name, "split") && argument)
        *ret = split_text(text, argument);
    else if (is_named(name, "trim"))
        *ret = trim_text(text);
    else if (is_named(name, "lowerAscii"))
        *ret = lower_text(text);
    else if (is_named(name, "isURL"))
        *ret = json_boolean(sim_matches_pattern(
            "^([A-Za-z][A-Za-z0-9+.-]*:(//[^/?# ]*([/?#].*)?|[^/].*|/[^/].*)|/.*)$", text));
    else if (is_named(name, "url") || is_named(name, "string"))
        *ret = json_string(text);
    else if (is_named(name, "getScheme"))
        *ret = lower_text(sim_text("%.*s", (int)strcspn(text, ":/"), text));
    else if (is_named(name, "getHostname"))
        *ret = find_host(text);
    else if (is_named(name, "isQuantity"))
        *ret = json_boolean(dc_parse_quantity(text, &n));
    else if (is_named(name, "quantity"))
        *ret = dc_parse_quantity(text, &n) ? json_integer((json_int_t)n) : NULL;
    else
        return false;
    return true;
}

/* The authorizer is the spec of a SubjectAccessReview, which its functions fill in. */
static json_t *call_on_authorizer(const char *name, const json_t *spec, const json_t *arguments)
{
    json_t *first = json_array_get(arguments, 0);

    if (is_named(name, "allowed"))
        return json_incref(
            dc_json_at(sim_review_access(sim_keep(json_pack("{sO}", "spec", spec))).body,
                       "status.allowed"));
    if (is_named(name, "serviceAccount"))
        return json_pack("{ss s[s]}", "user",
                         sim_text("system:serviceaccount:%s:%s", json_string_value(first),
                                  json_string_value(json_array_get(arguments, 1))),
                         "groups", "system:authenticated");
    json_t *more = json_deep_copy(spec);
    sim_put(more, sim_text("resourceAttributes.%s", is_named(name, "check") ? "verb" : name),
            json_incref(first));
    return more;
}

static size_t get_size(const json_t *value)
{
    return json_string_length(value) + json_array_size(value) + json_object_size(value);
}

static int compare_numbers(const json_t *a, const json_t *b)
{
    return (json_number_value(a) > json_number_value(b)) -
           (json_number_value(a) < json_number_value(b));
}

static json_t *join_texts(const json_t *list, const char *separator)
{
    const char *joined = "";

    for (size_t i = 0; i < json_array_size(list); i++)
        joined = sim_text("%s%s%s", joined, i > 0 ? separator : "",
                          json_string_value(json_array_get(list, i)));
    return json_string(joined);
}

static const json_t *call_function(struct reader *r, const char *name, const json_t *target,
                                   const json_t *arguments)
{
    const json_t *first = json_array_get(arguments, 0);
    json_t *value = NULL;

    if (is_named(name, "orValue"))
        return target ? target : first;
    if (is_named(name, "hasValue"))
        return json_boolean(target);
    if (is_named(name, "dyn"))
        return target;
    if (!target || !arguments || r->skipping)
        return NULL;
    if (is_named(name, "size"))
        value = json_integer((json_int_t)get_size(target));
    else if (is_named(name, "join") && json_is_string(first))
        value = join_texts(target, json_string_value(first));
    else if (is_named(name, "compareTo"))
        value = json_integer(compare_numbers(target, first));
    else if (is_named(name, "add"))
        value = json_integer(json_integer_value(target) + json_integer_value(first));
    else if (is_named(name, "sub"))
        value = json_integer(json_integer_value(target) - json_integer_value(first));
    else if (is_named(name, "isGreaterThan"))
        value = json_boolean(compare_numbers(target, first) > 0);
    else if (is_named(name, "string") && json_is_integer(target))
        value = json_string(sim_dump(target));
    else if (json_object_get(target, "groups"))
        value = call_on_authorizer(name, target, arguments);
    else if (!json_is_string(target) ||
             !call_on_text(name, json_string_value(target), json_string_value(first), &value))
        give_up(r);
    return hold_value(r, value);
}

/* Parses up to the closing bracket. Returns NULL if an element is an error. */
static const json_t *read_list(struct reader *r, const char *end)
{
    json_t *list = hold_value(r, json_array());
    bool whole = true;

    for (bool first = true; !accept_token(r, end); first = false) {
        if (!first)
            expect_token(r, ",");
        whole &= json_array_append(list, (json_t *)read_expression(r)) == 0;
    }
    return whole ? list : NULL;
}

static const json_t *read_unless(struct reader *r, bool skip,
                                 const json_t *(*read)(struct reader *r))
{
    bool before = r->skipping;

    r->skipping |= skip;
    const json_t *value = read(r);
    r->skipping = before;
    return value;
}

/* A macro ranges over the keys of a map. */
static const json_t *list_items(struct reader *r, const json_t *range)
{
    json_t *keys = hold_value(r, json_array()), *value;
    const char *key;

    json_object_foreach ((json_t *)range, key, value)
        json_array_append_new(keys, json_string(key));
    return json_is_object(range) ? keys : range;
}

/*
 * For map(), filter(), exists() and all(). Parses the predicate once for each item, and once more to
 * skip it.
 */
static const json_t *read_macro(struct reader *r, const char *macro, const json_t *list)
{
    json_t *passed = hold_value(r, json_array()), *item;
    size_t i, errors = 0;
    char name[NAME_SIZE];

    read_name(r, name);
    expect_token(r, ",");
    const char *predicate = r->at;
    json_array_foreach (list, i, item) {
        json_object_set(r->variables, name, item);
        const json_t *value = read_expression(r);

        if (is_named(macro, "map"))
            json_array_append(passed, (json_t *)value);
        else if (json_is_true(value))
            json_array_append(passed, item);
        errors += !value;
        r->at = predicate;
    }
    read_unless(r, true, read_expression);
    expect_token(r, ")");
    if (is_named(macro, "exists") && json_array_size(passed) > 0)
        return json_true();
    if (is_named(macro, "all") && json_array_size(passed) + errors < json_array_size(list))
        return json_false();
    if (!list || errors > 0)
        return NULL;
    return is_named(macro, "filter") || is_named(macro, "map")
               ? passed
               : json_boolean(is_named(macro, "all"));
}

/* --- Expressions, from the tightest binding --- */

static const json_t *read_text(struct reader *r, bool raw)
{
    const char *begin = r->at + 1, *end = strchr(begin, r->at[0]);

    if (!end || (!raw && memchr(begin, '\\', (size_t)(end - begin))))
        give_up(r);
    r->at = end + 1;
    return r->skipping ? NULL : hold_value(r, json_stringn(begin, (size_t)(end - begin)));
}

static const json_t *read_map(struct reader *r)
{
    json_t *map = hold_value(r, json_object());
    bool whole = true;

    for (bool first = true; !accept_token(r, "}"); first = false) {
        if (!first)
            expect_token(r, ",");
        const char *key = json_string_value(read_expression(r));

        expect_token(r, ":");
        whole &= json_object_set(map, key, (json_t *)read_expression(r)) == 0;
    }
    return whole ? map : NULL;
}

static const json_t *read_primary(struct reader *r)
{
    char name[NAME_SIZE];

    if (accept_token(r, "["))
        return read_list(r, "]");
    if (accept_token(r, "{"))
        return read_map(r);
    if (accept_token(r, "("))
        return json_array_get(read_list(r, ")"), 0);
    if (r->at[0] == '\'' || r->at[0] == '"')
        return read_text(r, false);
    read_name(r, name);
    if (is_named(name, "r") && (r->at[0] == '\'' || r->at[0] == '"'))
        return read_text(r, true);
    if (isdigit((unsigned char)name[0]) || is_named(name, "true") || is_named(name, "false") ||
        is_named(name, "null"))
        return hold_value(r, json_loads(name, JSON_DECODE_ANY, NULL));
    if (!accept_token(r, "("))
        return json_object_get(r->variables, name);
    const json_t *argument = read_expression(r);
    expect_token(r, ")");
    if (is_named(name, "has"))
        return json_is_object(r->parent) ? json_boolean(argument) : NULL;
    return call_function(r, name, argument, r->made);
}

static const json_t *read_member(struct reader *r)
{
    const json_t *value = read_primary(r);
    char name[NAME_SIZE];

    for (bool was_optional = false;;) {
        const bool is_optional_key = accept_token(r, "[?");

        if (is_optional_key || accept_token(r, "[")) {
            const json_t *key = json_array_get(read_list(r, "]"), 0);

            value = json_is_integer(key)
                        ? json_array_get(value, (size_t)json_integer_value(key))
                        : json_object_get(value, json_string_value(key));
            was_optional = is_optional_key;
            continue;
        }
        r->is_optional = was_optional;
        was_optional = accept_token(r, ".?");
        if (!was_optional && !accept_token(r, "."))
            return value;
        read_name(r, name);
        r->parent = value;
        if (!accept_token(r, "("))
            value =
                json_object_get(value, is_named(name, "__namespace__") ? "namespace" : name);
        else if (is_named(name, "map") || is_named(name, "filter") ||
                 is_named(name, "exists") || is_named(name, "all"))
            value = read_macro(r, name, list_items(r, value));
        else
            value = call_function(r, name, value, read_list(r, ")"));
    }
}

static const json_t *read_unary(struct reader *r)
{
    if (!accept_token(r, "!"))
        return read_member(r);
    const json_t *value = read_unary(r);
    return json_is_boolean(value) ? json_boolean(json_is_false(value)) : NULL;
}

static const json_t *read_sum(struct reader *r)
{
    const json_t *a = read_unary(r);

    while (accept_token(r, "+")) {
        const json_t *b = read_unary(r);

        if (a && !json_is_string(a))
            give_up(r);
        a = a && b ? hold_value(
                         r, json_sprintf("%s%s", json_string_value(a), json_string_value(b)))
                   : NULL;
    }
    return a;
}

static bool is_in(const json_t *value, const json_t *all)
{
    for (size_t i = 0; i < json_array_size(all); i++)
        if (json_equal(json_array_get(all, i), value))
            return true;
    return json_is_string(value) && json_object_get(all, json_string_value(value));
}

static const json_t *read_relation(struct reader *r)
{
    static const char *const operators[] = {"==", "!=", "<=", ">=", "<", ">", "in "};
    const json_t *a = read_sum(r);
    size_t i = 0;

    while (i < DC_LEN(operators) && !accept_token(r, operators[i]))
        i++;
    if (i == DC_LEN(operators))
        return a;
    const bool is_optional = r->is_optional;
    const json_t *b = read_sum(r);

    if (is_optional && r->is_optional && (!a || !b))
        return json_boolean((a == b) == (i == 0));
    int order = compare_numbers(a, b);
    bool equal = json_equal(a, b);
    const bool results[] = {equal,      !equal, order <= 0, order >= 0, order<0, order> 0,
                            is_in(a, b)};
    return a && b ? json_boolean(results[i]) : NULL;
}

/* As in CEL, an operand that decides the result overrides an error in another operand. */
static const json_t *read_chain(struct reader *r, const char *operator, const json_t * deciding,
                                const json_t *(*read)(struct reader *r))
{
    const json_t *a = read(r);

    while (accept_token(r, operator)) {
        const json_t *b = read_unless(r, a == deciding, read);

        if (a != deciding && (a || b == deciding))
            a = b;
    }
    return a;
}

static const json_t *read_and(struct reader *r)
{
    return read_chain(r, "&&", json_false(), read_relation);
}

static const json_t *read_expression(struct reader *r)
{
    const json_t *condition = read_chain(r, "||", json_true(), read_and);

    if (!accept_token(r, "?"))
        return condition;
    const json_t *yes = read_unless(r, !json_is_true(condition), read_expression);
    expect_token(r, ":");
    const json_t *no = read_unless(r, !json_is_false(condition), read_expression);
    return !condition ? NULL : json_is_true(condition) ? yes : no;
}

json_t *sim_evaluate(const char *expression, json_t *variables)
{
    dc_autojson json_t *made = json_array();
    struct reader r = {
        .whole = expression, .at = expression, .variables = variables, .made = made};
    const json_t *value = read_expression(&r);

    accept_token(&r, "");
    if (r.at[0])
        give_up(&r);
    return json_is_boolean(value) ? (json_t *)value : sim_keep(json_incref((json_t *)value));
}
