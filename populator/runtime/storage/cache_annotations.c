// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/storage/cache_annotations.c - converts annotations to spec.cache, as defined in
 * deploy/crds/imports.yaml and clones.yaml.
 */
#include "runtime/storage/cache_annotations.h"

#include <string.h>

#include "base/num.h"
#include "runtime/cache_names.h"

#define SPARES_MAX 100 /* The same limit as in the CRDs. */

bool dc_asks_for_cache(const json_t *owner)
{
    const char *cache = dc_json_annotation(owner, DC_ANNOTATION_CACHE);

    return cache ? strcmp(cache, "true") == 0
                 : dc_json_annotation(owner, DC_ANNOTATION_SPARES) != NULL;
}

static bool parse_spares(const json_t *owner, uint64_t *ret)
{
    const char *text = dc_json_annotation(owner, DC_ANNOTATION_SPARES);

    return text && dc_parse_u64(text, ret) && *ret <= SPARES_MAX;
}

json_t *dc_make_cache_spec(const json_t *owner)
{
    uint64_t spares;

    if (!dc_asks_for_cache(owner))
        return NULL;
    return parse_spares(owner, &spares) ? json_pack("{sI}", "spares", (json_int_t)spares)
                                        : json_object();
}

void dc_list_ignored_spares(const json_t *owner, struct dc_ignored *ret)
{
    uint64_t spares;

    if (dc_json_annotation(owner, DC_ANNOTATION_SPARES) && !parse_spares(owner, &spares))
        dc_ignored_add(ret, "the annotation ", DC_ANNOTATION_SPARES,
                       "expected a number from 0 to 100");
}
