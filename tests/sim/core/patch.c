// SPDX-License-Identifier: Apache-2.0
/* sim/core/patch.c - merge patches (RFC 7386) and JSON Patch (RFC 6902) as the API server's library applies them. */
#include <stdlib.h>
#include <string.h>

#include "sim/core/core.h"

json_t *sim_merge_patch(json_t *target, const json_t *patch)
{
    const char *key;
    json_t *value;

    if (!json_is_object(patch) || !json_is_object(target)) {
        json_decref(target);
        if (!json_is_object(patch))
            return json_deep_copy(patch);
        target = json_object();
    }
    json_object_foreach ((json_t *)patch, key, value) {
        json_t *old = json_object_get(target, key);

        if (json_is_null(value))
            json_object_del(target, key);
        else
            json_object_set_new(target, key, sim_merge_patch(json_incref(old), value));
    }
    return target;
}

/* Unescapes in place; see RFC 6901, section 4. */
static char *unescape(char *token)
{
    char *to = token;

    for (const char *from = token; *from; from++)
        *to++ = *from == '~' && from[1] ? (*++from == '1' ? '/' : '~') : *from;
    *to = '\0';
    return token;
}

/* Returns SIZE_MAX if the token is not an index. */
static size_t read_index(const json_t *array, const char *token)
{
    if (strcmp(token, "-") == 0)
        return json_array_size(array);
    return token[0] && !token[strspn(token, "0123456789")] ? strtoul(token, NULL, 10)
                                                           : SIZE_MAX;
}

static json_t *get_child(const json_t *parent, const char *token)
{
    return json_is_array(parent) ? json_array_get(parent, read_index(parent, token))
                                 : json_object_get(parent, token);
}

static bool change_array(json_t *array, const char *op, size_t at, const json_t *value)
{
    if (strcmp(op, "remove") == 0)
        return json_array_remove(array, at) == 0;
    if (strcmp(op, "add") == 0)
        return json_array_insert_new(array, at, json_deep_copy(value)) == 0;
    return json_array_set_new(array, at, json_deep_copy(value)) == 0;
}

/*
 * gopkg.in/evanphx/json-patch.v4 departs from the RFC twice: a member that is absent passes a test for null, and
 * can be replaced.
 */
static bool apply_operation(json_t *parent, const json_t *operation)
{
    const char *op = dc_json_text_or_empty(operation, "op");
    const json_t *value = json_object_get(operation, "value");
    dc_autofree char *path = strdup(dc_json_text_or_empty(operation, "path"));
    char *rest = path + 1;

    if (path[0] != '/')
        return false;
    char *token = unescape(strsep(&rest, "/"));
    for (; rest; token = unescape(strsep(&rest, "/")))
        parent = get_child(parent, token);
    if (!json_is_object(parent) && !json_is_array(parent))
        return false;
    if (strcmp(op, "test") == 0) {
        const json_t *found = get_child(parent, token);

        return found ? json_equal(found, value) : json_is_object(parent) && json_is_null(value);
    }
    sim_require(strcmp(op, "move") != 0 && strcmp(op, "copy") != 0, "%s is not simulated", op);
    if (json_is_array(parent))
        return change_array(parent, op, read_index(parent, token), value);
    if (strcmp(op, "remove") == 0)
        return json_object_del(parent, token) == 0;
    return json_object_set_new(parent, token, json_deep_copy(value)) == 0;
}

bool sim_json_patch(json_t *target, const json_t *operations)
{
    for (size_t i = 0; i < json_array_size(operations); i++)
        if (!apply_operation(target, json_array_get(operations, i)))
            return false;
    return true;
}
