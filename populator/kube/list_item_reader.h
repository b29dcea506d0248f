// SPDX-License-Identifier: Apache-2.0
/*
 * kube/list_item_reader.h - processes each item of a list response as soon as its text has
 * arrived.
 *
 * This suits kinds of which few fields are kept: only one object's text is buffered, instead of
 * the whole page.
 */
#pragma once
#include <stdbool.h>

#include "base/text/buf.h"
#include "decant/err.h"
#include "kube/json_span.h"

struct dc_kube_reader {
    /*
     * Set *ret to the fields of the object to keep, including its name, namespace, UID and
     * resourceVersion, or to NULL to skip it. Must have no side effects.
     */
    int (*read)(const void *arg, struct dc_json_span object, json_t **ret, struct dc_err *err);
    const void *arg;
};

/* Run the reader on an object that has already been parsed. */
int dc_kube_reader_apply(const struct dc_kube_reader *reader, const json_t *object,
                         json_t **ret, struct dc_err *err);

/* Parser state for one response. Set `reader` and item.max, and zero the rest. */
struct dc_kube_items {
    struct dc_kube_reader reader;
    struct dc_buf item; /* Text of the item that is being received. */
    json_t *kept;
    struct dc_err err;
    size_t depth;
    bool in_array, in_string, escaped;
};

/*
 * Feed response bytes to the parser. Text outside the items is appended to `rest`. Returns
 * false on failure; see items->err and rest->failed.
 */
bool dc_kube_items_add(struct dc_kube_items *items, const char *data, size_t len,
                       struct dc_buf *rest);
/* Append the kept items to `list`, the parsed remainder of the response. */
int dc_kube_items_finish(struct dc_kube_items *items, json_t *list, struct dc_err *err);
/* Free the parser's memory, and prepare it for another response. */
void dc_kube_items_reset(struct dc_kube_items *items);
