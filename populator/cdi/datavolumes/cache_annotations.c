// SPDX-License-Identifier: Apache-2.0
/*
 * datavolumes/cache_annotations.c - converts annotations to spec.cache, as defined in
 * deploy/crds/imports.yaml and clones.yaml.
 */
#include "datavolumes/cache_annotations.h"

#include <string.h>

#include "base/num.h"
#include "runtime/cache_names.h"

#define SPARES_MAX 100 /* The same limit as in the CRDs. */

static bool asks_for_cache(const json_t *owner)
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

json_t *dc_dv_cache_make(const json_t *owner)
{
    uint64_t spares;

    if (!asks_for_cache(owner))
        return NULL;
    return parse_spares(owner, &spares) ? json_pack("{sI}", "spares", (json_int_t)spares)
                                        : json_object();
}

void dc_dv_list_ignored_spares(const json_t *owner, struct dc_ignored *ret)
{
    uint64_t spares;

    if (dc_json_annotation(owner, DC_ANNOTATION_SPARES) && !parse_spares(owner, &spares))
        dc_ignored_add(ret, "the annotation ", DC_ANNOTATION_SPARES,
                       "expected a number from 0 to 100");
}

static struct dc_ds_ref read_image(const json_t *datasource)
{
    return dc_ds_read_source(dc_json_at(datasource, "spec.source"), dc_namespace(datasource));
}

/*
 * Index only DataSources in the image's own namespace, since only its owner can promise that it
 * is not modified.
 */
static void add_image_key(const json_t *datasource, struct dc_keys *ret)
{
    const struct dc_ds_ref image = read_image(datasource);

    if (strcmp(image.ns, dc_namespace(datasource)) == 0)
        dc_keys_add(ret, image.ns, image.name);
}

const json_t *dc_dv_find_cache_owner(struct dc_view *v, const struct dc_ds_ref *image)
{
    static const struct dc_index by_image = {DC_KUBE_DATASOURCE, add_image_key};
    const json_t *found = dc_view_find(v, &by_image, image->ns, image->name), *datasource;
    size_t i;

    json_array_foreach (found, i, datasource) {
        if (read_image(datasource).kind != image->kind)
            continue;
        if (asks_for_cache(datasource))
            return datasource;
        const json_t *cron = dc_view_get(v, DC_KUBE_IMPORTCRON, image->ns,
                                         dc_json_label(datasource, DC_DS_LABEL_CRON));
        if (asks_for_cache(cron))
            return cron;
    }
    return NULL;
}
