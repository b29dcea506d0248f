// SPDX-License-Identifier: Apache-2.0
/* base/text/json.c - jansson helpers for reading untrusted JSON. */
#include "base/text/json.h"

#include <string.h>

#include "base/num.h"
#include "base/time/clock.h"

int dc_json_parse(const char *text, size_t len, json_t **ret, struct dc_err *err)
{
    json_error_t why;
    /* One annotation with an escaped NUL must not make a whole list unreadable. */
    json_t *j = json_loadb(text, len, JSON_ALLOW_NUL | JSON_REJECT_DUPLICATES, &why);

    if (!j)
        return dc_fail(err, DC_CORRUPT, 0, "not valid JSON, line %d: %s", why.line, why.text);
    *ret = j;
    return 0;
}

char *dc_json_text(const json_t *j)
{
    return json_dumps(j, JSON_COMPACT);
}

json_t *dc_json_at(const json_t *j, const char *path)
{
    while (j && *path) {
        size_t len = strcspn(path, ".");

        j = json_object_getn(j, path, len);
        path += len + (path[len] == '.');
    }
    return (json_t *)j;
}

const char *dc_json_str(const json_t *j, const char *path)
{
    const json_t *v = dc_json_at(j, path);
    const char *s = json_string_value(v);

    return s && strlen(s) == json_string_length(v) ? s : NULL;
}

int64_t dc_json_int(const json_t *j, const char *path)
{
    return json_integer_value(dc_json_at(j, path));
}

bool dc_json_bool(const json_t *j, const char *path)
{
    return json_is_true(dc_json_at(j, path));
}

const char *dc_json_text_or_empty(const json_t *j, const char *path)
{
    const char *s = dc_json_str(j, path);

    return s ? s : "";
}

bool dc_json_text_is(const json_t *j, const char *path, const char *value)
{
    return strcmp(dc_json_text_or_empty(j, path), value) == 0;
}

uint64_t dc_json_quantity(const json_t *j, const char *path)
{
    uint64_t bytes;

    return dc_parse_quantity(dc_json_text_or_empty(j, path), &bytes) ? bytes : 0;
}

int64_t dc_time_ms(const json_t *j, const char *path)
{
    int64_t ms;

    return dc_clock_parse(dc_json_text_or_empty(j, path), &ms) ? ms : 0;
}

int64_t dc_time_s(const json_t *j, const char *path)
{
    return dc_time_ms(j, path) / 1000;
}

int64_t dc_time_age_s(const json_t *j, const char *path, int64_t now_ms)
{
    int64_t ms;

    if (!dc_clock_parse(dc_json_text_or_empty(j, path), &ms))
        return -1;
    return now_ms > ms ? (now_ms - ms) / 1000 : 0;
}

json_t *dc_time_to_json(int64_t time_s)
{
    char text[DC_RFC3339_SIZE];

    if (time_s <= 0)
        return NULL;
    dc_clock_rfc3339(DC_MIN(time_s, DC_LAST_DATE_S) * 1000, false, text);
    return json_string(text);
}

bool dc_json_put(json_t *object, const char *key, json_t *value)
{
    return value && json_object_set_new(object, key, value) == 0;
}

json_t *dc_json_object_at(json_t *object, const char *key)
{
    json_t *value = json_object_get(object, key);

    if (json_is_object(value))
        return value;
    return dc_json_put(object, key, json_object()) ? json_object_get(object, key) : NULL;
}

bool dc_json_append(json_t *object, const char *key, json_t *value)
{
    json_t *array = json_object_get(object, key);

    if (!json_is_array(array)) {
        array = json_array();
        if (!dc_json_put(object, key, array)) {
            json_decref(value);
            return false;
        }
    }
    return value && json_array_append_new(array, value) == 0;
}

json_t *dc_json_find(const json_t *array, const char *key, const char *value)
{
    json_t *item;
    size_t i;

    json_array_foreach (array, i, item)
        if (dc_json_text_is(item, key, value))
            return item;
    return NULL;
}

static const char *get_metadata_string(const json_t *object, const char *map, const char *key)
{
    const json_t *v = json_object_get(dc_json_at(object, map), key);
    const char *s = json_string_value(v);

    return s && strlen(s) == json_string_length(v) ? s : NULL;
}

const char *dc_json_annotation(const json_t *object, const char *key)
{
    return get_metadata_string(object, "metadata.annotations", key);
}

const char *dc_json_annotation_or_empty(const json_t *object, const char *key)
{
    const char *value = dc_json_annotation(object, key);

    return value ? value : "";
}

const char *dc_json_label(const json_t *object, const char *key)
{
    return get_metadata_string(object, "metadata.labels", key);
}

bool dc_json_is_deleting(const json_t *object)
{
    return dc_json_str(object, "metadata.deletionTimestamp") != NULL;
}

int dc_json_compare_creation(const json_t *a, const json_t *b)
{
    /* RFC 3339 in UTC sorts as text. */
    return strcmp(dc_json_text_or_empty(a, "metadata.creationTimestamp"),
                  dc_json_text_or_empty(b, "metadata.creationTimestamp"));
}

json_t *dc_json_status_condition(const json_t *status, const char *type)
{
    return dc_json_find(json_object_get(status, "conditions"), "type", type);
}

json_t *dc_json_condition(const json_t *object, const char *type)
{
    return dc_json_status_condition(json_object_get(object, "status"), type);
}

bool dc_json_has_condition(const json_t *object, const char *type)
{
    return dc_json_text_is(dc_json_condition(object, type), "status", "True");
}

bool dc_json_is_same_object(const json_t *a, const json_t *b)
{
    return dc_json_text_is(a, "metadata.uid", dc_json_text_or_empty(b, "metadata.uid"));
}
