// SPDX-License-Identifier: Apache-2.0
/*
 * sim/core/schema.c - a custom resource is pruned, defaulted and validated by its CRD's schema, as in
 * apiextensions-apiserver, pkg/apiserver/schema.
 */
#include <string.h>

#include "base/time/clock.h"
#include "sim/core/core.h"

static const json_t *get_schema(const json_t *crd)
{
    return dc_json_at(json_array_get(dc_json_at(crd, "spec.versions"), 0),
                      "schema.openAPIV3Schema");
}

static const json_t *get_member_schema(const json_t *schema, const char *key)
{
    const json_t *own = json_object_get(json_object_get(schema, "properties"), key);

    return own ? own : json_object_get(schema, "additionalProperties");
}

static bool is_flagged(const json_t *schema, const char *flag)
{
    return json_is_true(json_object_get(schema, flag));
}

static bool is_type_or_metadata(const char *key)
{
    return strcmp(key, "apiVersion") == 0 || strcmp(key, "kind") == 0 ||
           strcmp(key, "metadata") == 0;
}

/* Prepends the key to the path of a nested error. */
static const char *prefix(const char *key, const char *inner)
{
    return inner ? sim_text(".%s%s", key, inner) : NULL;
}

static const char *fit_value(const json_t *schema, json_t *value, bool root)
{
    const char *dropped = NULL, *key;
    json_t *member;
    void *next;
    size_t i;

    json_array_foreach (value, i, member) {
        const json_t *items = json_object_get(schema, "items");
        const char *inner = items ? fit_value(items, member, false) : NULL;

        dropped = inner ? inner : dropped;
    }
    json_object_foreach_safe (value, next, key, member) {
        const json_t *own = get_member_schema(schema, key);
        const char *inner = NULL;

        if ((root && is_type_or_metadata(key)) ||
            (!own && is_flagged(schema, "x-kubernetes-preserve-unknown-fields")))
            continue;
        inner = prefix(key, own ? fit_value(own, member, false) : "");
        dropped = inner ? inner : dropped;
        if (!own || (json_is_null(member) && !is_flagged(own, "nullable")))
            json_object_del(value, key);
    }
    json_object_foreach (json_object_get(schema, "properties"), key, member) {
        const json_t *fallback = json_object_get(member, "default");

        if (fallback && json_is_object(value) && !json_object_get(value, key)) {
            json_object_set_new(value, key, json_deep_copy(fallback));
            fit_value(member, json_object_get(value, key), false);
        }
    }
    return dropped;
}

const char *sim_fit_schema(const json_t *crd, json_t *object)
{
    const char *dropped = fit_value(get_schema(crd), object, true);

    return dropped ? dropped + 1 : NULL;
}

static bool has_type(const json_t *schema, const json_t *value)
{
    static const char *const names[] = {
        [JSON_OBJECT] = "object",   [JSON_ARRAY] = "array", [JSON_STRING] = "string",
        [JSON_INTEGER] = "integer", [JSON_REAL] = "number", [JSON_TRUE] = "boolean",
        [JSON_FALSE] = "boolean",   [JSON_NULL] = "null"};
    const char *type = json_string_value(json_object_get(schema, "type"));

    if (is_flagged(schema, "x-kubernetes-int-or-string"))
        return json_is_integer(value) || json_is_string(value);
    return !type || strcmp(type, names[json_typeof(value)]) == 0 ||
           (json_is_integer(value) && strcmp(type, "number") == 0);
}

static bool is_within(const json_t *schema, const char *least, const char *most, double n)
{
    const json_t *low = json_object_get(schema, least), *high = json_object_get(schema, most);

    return (!low || n >= json_number_value(low)) && (!high || n <= json_number_value(high));
}

static const char *check_text(const json_t *schema, const char *text)
{
    const char *pattern = json_string_value(json_object_get(schema, "pattern"));
    size_t characters = 0;
    int64_t ms;

    for (const char *c = text; *c; c++)
        characters += (*c & 0xc0) != 0x80;
    if (!is_within(schema, "minLength", "maxLength", (double)characters))
        return ": too short or too long";
    if (dc_json_text_is(schema, "format", "date-time") && !dc_clock_parse(text, &ms))
        return ": must be of type date-time";
    return !pattern || sim_matches_pattern(pattern, text) ? NULL
                                                          : ": does not match its pattern";
}

static bool is_listed(const json_t *list, const json_t *value)
{
    for (size_t i = 0; i < json_array_size(list); i++)
        if (json_equal(json_array_get(list, i), value))
            return true;
    return false;
}

static bool have_same_keys(const json_t *keys, const json_t *a, const json_t *b)
{
    for (size_t i = 0; i < json_array_size(keys); i++)
        if (!sim_equal(a, b, json_string_value(json_array_get(keys, i))))
            return false;
    return keys != NULL;
}

static const char *check_value(const json_t *schema, const json_t *value, const json_t *old);

static const char *check_array(const json_t *schema, const json_t *array)
{
    const json_t *keys = json_object_get(schema, "x-kubernetes-list-map-keys");
    bool set = dc_json_text_is(schema, "x-kubernetes-list-type", "set");
    json_t *item;
    size_t i;

    if (!is_within(schema, "minItems", "maxItems", (double)json_array_size(array)))
        return ": too few or too many items";
    json_array_foreach (array, i, item) {
        const char *wrong = check_value(json_object_get(schema, "items"), item, NULL);

        if (wrong)
            return sim_text("[%zu]%s", i, wrong);
        for (size_t j = 0; j < i; j++)
            if (set ? json_equal(item, json_array_get(array, j))
                    : have_same_keys(keys, item, json_array_get(array, j)))
                return sim_text("[%zu]: duplicate value", i);
    }
    return NULL;
}

static const char *check_object(const json_t *schema, const json_t *object, const json_t *old)
{
    const char *key;
    json_t *member;
    size_t i;

    if (!is_within(schema, "minProperties", "maxProperties", (double)json_object_size(object)))
        return ": too few or too many members";
    json_array_foreach (json_object_get(schema, "required"), i, member)
        if (!json_object_get(object, json_string_value(member)))
            return prefix(json_string_value(member), ": required value");
    json_object_foreach ((json_t *)object, key, member) {
        const char *wrong =
            check_value(get_member_schema(schema, key), member, json_object_get(old, key));

        if (wrong)
            return prefix(key, wrong);
    }
    return NULL;
}

static const char *check_rules(const json_t *schema, const json_t *value, const json_t *old)
{
    json_t *validation;
    size_t i;

    json_array_foreach (json_object_get(schema, "x-kubernetes-validations"), i, validation) {
        dc_autojson json_t *variables = json_pack("{sO sO*}", "self", value, "oldSelf", old);
        const char *rule = dc_json_str(validation, "rule"),
                   *message = dc_json_str(validation, "message");

        if ((old || !strstr(rule, "oldSelf")) && !json_is_true(sim_evaluate(rule, variables)))
            return sim_text(": %s", message ? message : rule);
    }
    return NULL;
}

static const char *check_value(const json_t *schema, const json_t *value, const json_t *old)
{
    const json_t *choices = json_object_get(schema, "enum");

    if (!schema || json_equal(value, old)) /* Unchanged values are not validated. */
        return NULL;
    if (!has_type(schema, value))
        return ": has the wrong type";
    if (choices && !is_listed(choices, value))
        return sim_text(": unsupported value %s", sim_dump(value));
    if (json_is_number(value) &&
        !is_within(schema, "minimum", "maximum", json_number_value(value)))
        return ": out of range";
    const char *wrong = json_is_string(value)   ? check_text(schema, json_string_value(value))
                        : json_is_array(value)  ? check_array(schema, value)
                        : json_is_object(value) ? check_object(schema, value, old)
                                                : NULL;
    return wrong ? wrong : check_rules(schema, value, old);
}

const char *sim_check_schema(const json_t *crd, const json_t *object, const json_t *old)
{
    const char *wrong = check_value(get_schema(crd), object, old);

    return !wrong || wrong[0] == ':' ? wrong : wrong + 1;
}
