// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/query_names.h - the questions that kubectl decant asks the controller.
 *
 * A team cannot read the DataSources and ReferenceGrants of other namespaces, or the cache's
 * PVCs. The command creates an annotated Clone instead, and the controller answers once, in
 * the field of that Clone's status which has the name of the query. The permission to ask about
 * a namespace is therefore the permission to clone in it.
 */
#pragma once
#include <string.h>

#include "runtime/names.h"

#define DC_ANNOTATION_QUERY DC_PREFIX "query"
/* The DataSources that the namespace may clone. */
#define DC_QUERY_CATALOGUE "catalogue"
/* The caches of the namespace's own DataSources. */
#define DC_QUERY_CACHES "caches"

/* Keeps an answer well below the size limit of an object. */
#define DC_QUERY_ITEMS_MAX 1000

static inline bool dc_is_open_query(const json_t *clone, const char *query)
{
    return strcmp(dc_json_annotation_or_empty(clone, DC_ANNOTATION_QUERY), query) == 0 &&
           !json_object_get(json_object_get(clone, "status"), query);
}

/* Returns the status that answers a query. Takes ownership of the array `items`. */
static inline json_t *dc_make_query_status(const char *query, json_t *items)
{
    json_int_t omitted = 0;

    for (; json_array_size(items) > DC_QUERY_ITEMS_MAX; omitted++)
        (void)json_array_remove(items, json_array_size(items) - 1);
    return json_pack("{s{so sI}}", query, "items", items, "omitted", omitted);
}
