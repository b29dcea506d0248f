// SPDX-License-Identifier: Apache-2.0
/*
 * kube/list_item_reader.c - splits a list response into items, assuming that `items` is its
 * only top-level array.
 */
#include "kube/list_item_reader.h"

#include <string.h>

#include "base/num.h"

#define ARRAY_DEPTH 2 /* Nesting depth directly inside the `items` array. */

int dc_kube_reader_apply(const struct dc_kube_reader *reader, const json_t *object,
                         json_t **ret, struct dc_err *err)
{
    dc_autofree char *text = dc_json_text(object);

    if (!text)
        return dc_fail(err, DC_CORRUPT, 0, "the response is not a JSON object");
    return reader->read(reader->arg, (struct dc_json_span){text, strlen(text)}, ret, err);
}

static void track_nesting(struct dc_kube_items *s, char c)
{
    if (s->in_string) {
        s->in_string = s->escaped || c != '"';
        s->escaped = !s->escaped && c == '\\';
    } else if (c == '"') {
        s->in_string = true;
    } else if (c == '{' || c == '[') {
        if (++s->depth == ARRAY_DEPTH)
            s->in_array = c == '[';
    } else if ((c == '}' || c == ']') && s->depth > 0) {
        s->depth--;
    }
}

static bool is_in_item(const struct dc_kube_items *s)
{
    return s->in_array && s->depth > ARRAY_DEPTH;
}

static int read_item(struct dc_kube_items *s)
{
    json_t *object = NULL;

    if (s->item.failed)
        return dc_fail(&s->err, DC_UNAVAILABLE, 0, "an object is larger than %llu MiB",
                       s->item.max / DC_MIB);
    if (s->reader.read(s->reader.arg, (struct dc_json_span){s->item.data, s->item.len}, &object,
                       &s->err) != 0)
        return -1;
    dc_buf_reset(&s->item);
    if (!s->kept)
        s->kept = json_array();
    if (object)
        json_array_append_new(s->kept, object);
    return 0;
}

bool dc_kube_items_add(struct dc_kube_items *s, const char *data, size_t len,
                       struct dc_buf *rest)
{
    const char *end = data + len;

    while (data < end && s->err.kind == DC_OK && !rest->failed) {
        const char *from = data;

        if (!is_in_item(s)) {
            track_nesting(s, *data++);
            if (!is_in_item(s) && !(*from == ',' && s->in_array && s->depth == ARRAY_DEPTH))
                dc_buf_add(rest, from, 1);
        }
        if (!is_in_item(s))
            continue;
        while (data < end && is_in_item(s))
            track_nesting(s, *data++);
        if (!dc_buf_add(&s->item, from, (size_t)(data - from)) || !is_in_item(s))
            (void)read_item(s);
    }
    return s->err.kind == DC_OK && !rest->failed;
}

int dc_kube_items_finish(struct dc_kube_items *s, json_t *list, struct dc_err *err)
{
    if (s->kept && json_array_extend(json_object_get(list, "items"), s->kept) != 0)
        return dc_fail(err, DC_CORRUPT, 0, "the response is not a list");
    return 0;
}

void dc_kube_items_reset(struct dc_kube_items *s)
{
    const struct dc_kube_items fresh = {.reader = s->reader, .item = DC_BUF(s->item.max)};

    dc_buf_free(&s->item);
    json_decref(s->kept);
    *s = fresh;
}
