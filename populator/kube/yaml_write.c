// SPDX-License-Identifier: Apache-2.0
/* kube/yaml_write.c - formats JSON as YAML with libyaml. */
#include "kube/yaml_write.h"

#include <ctype.h>
#include <string.h>
#include <strings.h>
#include <yaml.h>

#include "base/num.h"

static int write_bytes(void *arg, unsigned char *data, size_t len)
{
    return dc_buf_add(arg, data, len);
}

/*
 * Whether a string needs no quotes: it starts with a letter, has no special characters, and is
 * not a YAML 1.1 keyword.
 */
static bool is_plain(const char *s)
{
    static const char *const words[] = {"y",     "n",  "yes", "no",  "true",
                                        "false", "on", "off", "null"};
    size_t len = strlen(s);

    for (size_t i = 0; i < DC_LEN(words); i++)
        if (strcasecmp(s, words[i]) == 0)
            return false;
    return isalpha((unsigned char)s[0]) && s[len - 1] != ':' &&
           strspn(s, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_./:") ==
               len;
}

static bool emit_bytes(yaml_emitter_t *e, const char *text, size_t len,
                       yaml_scalar_style_t style)
{
    yaml_event_t event;

    return yaml_scalar_event_initialize(&event, NULL, NULL, (const yaml_char_t *)text, (int)len,
                                        1, 1, style) &&
           yaml_emitter_emit(e, &event);
}

static bool emit_scalar(yaml_emitter_t *e, const char *text, yaml_scalar_style_t style)
{
    return emit_bytes(e, text, strlen(text), style);
}

static bool emit_text(yaml_emitter_t *e, const char *text)
{
    return emit_scalar(e, text,
                       is_plain(text)       ? YAML_PLAIN_SCALAR_STYLE
                       : strchr(text, '\n') ? YAML_LITERAL_SCALAR_STYLE
                                            : YAML_DOUBLE_QUOTED_SCALAR_STYLE);
}

static bool emit_value(yaml_emitter_t *e, const json_t *value);

static bool emit_object(yaml_emitter_t *e, json_t *object)
{
    yaml_event_t event;
    const char *key;
    json_t *value;

    if (!yaml_mapping_start_event_initialize(&event, NULL, NULL, 1, YAML_ANY_MAPPING_STYLE) ||
        !yaml_emitter_emit(e, &event))
        return false;
    json_object_foreach (object, key, value)
        if (!emit_text(e, key) || !emit_value(e, value))
            return false;
    return yaml_mapping_end_event_initialize(&event) && yaml_emitter_emit(e, &event);
}

static bool emit_array(yaml_emitter_t *e, const json_t *array)
{
    yaml_event_t event;
    const json_t *value;
    size_t i;

    if (!yaml_sequence_start_event_initialize(&event, NULL, NULL, 1, YAML_ANY_SEQUENCE_STYLE) ||
        !yaml_emitter_emit(e, &event))
        return false;
    json_array_foreach (array, i, value)
        if (!emit_value(e, value))
            return false;
    return yaml_sequence_end_event_initialize(&event) && yaml_emitter_emit(e, &event);
}

/* The recursion is bounded, because jansson parses at most 2048 levels. */
static bool emit_value(yaml_emitter_t *e, const json_t *value)
{
    if (json_is_object(value))
        return emit_object(e, (json_t *)(uintptr_t)value);
    if (json_is_array(value))
        return emit_array(e, value);
    /* The double-quoted style escapes the embedded NUL. */
    if (json_is_string(value) && strlen(json_string_value(value)) < json_string_length(value))
        return emit_bytes(e, json_string_value(value), json_string_length(value),
                          YAML_DOUBLE_QUOTED_SCALAR_STYLE);
    if (json_is_string(value))
        return emit_text(e, json_string_value(value));
    dc_autofree char *text = json_dumps(value, JSON_ENCODE_ANY);
    return text && emit_scalar(e, text, YAML_PLAIN_SCALAR_STYLE);
}

static bool emit_document(yaml_emitter_t *e, const json_t *document)
{
    yaml_event_t event;

    return yaml_stream_start_event_initialize(&event, YAML_UTF8_ENCODING) &&
           yaml_emitter_emit(e, &event) &&
           yaml_document_start_event_initialize(&event, NULL, NULL, NULL, 0) &&
           yaml_emitter_emit(e, &event) && emit_value(e, document) &&
           yaml_document_end_event_initialize(&event, 1) && yaml_emitter_emit(e, &event) &&
           yaml_stream_end_event_initialize(&event) && yaml_emitter_emit(e, &event);
}

bool dc_yaml_add_document(struct dc_buf *b, const json_t *document)
{
    yaml_emitter_t e;

    if (!yaml_emitter_initialize(&e))
        return false;
    yaml_emitter_set_output(&e, write_bytes, b);
    yaml_emitter_set_unicode(&e, 1);
    yaml_emitter_set_width(&e, -1);
    bool done = emit_document(&e, document);
    yaml_emitter_delete(&e);
    return done && !b->failed;
}
