// SPDX-License-Identifier: Apache-2.0
/* kube/json_span.c - finds values in JSON text (RFC 8259) without parsing it. */
#include "kube/json_span.h"

#include <string.h>

/* Return the position after the string at `p`, or NULL if it is unterminated. */
static const char *skip_string(const char *p, const char *end)
{
    while ((p = memchr(p + 1, '"', (size_t)(end - p - 1))) != NULL) {
        const char *escapes = p;

        while (escapes[-1] == '\\')
            escapes--;
        if ((p - escapes) % 2 == 0)
            return p + 1;
    }
    return NULL;
}

/* Return the position after the object or array at `p`, or NULL if it is unterminated. */
static const char *skip_nested(const char *p, const char *end)
{
    size_t depth = 0;

    while (p && p < end) {
        const char c = *p;

        p = c == '"' ? skip_string(p, end) : p + 1;
        depth += c == '{' || c == '[';
        if ((c == '}' || c == ']') && --depth == 0)
            return p;
    }
    return NULL;
}

static bool is_separator(char c)
{
    return c == ',' || c == ':' || (unsigned char)c <= ' ';
}

/* Return the position after the number, true, false or null at `p`. */
static const char *skip_literal(const char *p, const char *end)
{
    while (p < end && !is_separator(*p) && *p != '}' && *p != ']')
        p++;
    return p;
}

struct dc_json_span dc_span_first(const char *text, size_t len)
{
    const char *behind = NULL;

    for (; len > 0 && is_separator(*text); len--)
        text++;
    if (len > 0 && *text == '"')
        behind = skip_string(text, text + len);
    else if (len > 0)
        behind = (*text == '{' || *text == '[' ? skip_nested : skip_literal)(text, text + len);
    return behind && behind != text ? (struct dc_json_span){text, (size_t)(behind - text)}
                                    : (struct dc_json_span){0};
}

/* Advance *item to the next key or value inside `outer`. Returns false at the end. */
static bool next_element(struct dc_json_span outer, char opening, struct dc_json_span *item)
{
    if (outer.len == 0 || outer.at[0] != opening)
        return false;

    const char *from = item->at ? item->at + item->len : outer.at + 1;
    *item = dc_span_first(from, (size_t)(outer.at + outer.len - from));
    return item->at;
}

struct dc_json_span dc_span_member(struct dc_json_span object, const char *key)
{
    struct dc_json_span item = {0};

    while (next_element(object, '{', &item)) {
        const bool is_wanted = dc_span_is(item, key);

        if (!next_element(object, '{', &item) || is_wanted)
            break;
    }
    return item;
}

bool dc_span_next(struct dc_json_span array, struct dc_json_span *item)
{
    return next_element(array, '[', item);
}

bool dc_span_is(struct dc_json_span value, const char *text)
{
    const size_t len = strlen(text);

    return value.len == len + 2 && value.at[0] == '"' && memcmp(value.at + 1, text, len) == 0;
}

bool dc_span_is_true(struct dc_json_span value)
{
    return value.len == strlen("true") && memcmp(value.at, "true", value.len) == 0;
}

json_t *dc_span_parse(struct dc_json_span value)
{
    return value.at ? json_loadb(value.at, value.len, JSON_DECODE_ANY | JSON_ALLOW_NUL, NULL)
                    : NULL;
}
