// SPDX-License-Identifier: Apache-2.0
/* datavolumes/cache_owner.c - finds the DataSource or DataImportCron of an image. */
#include "datavolumes/cache_owner.h"

#include <string.h>

#include "runtime/storage/cache_annotations.h"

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
        if (dc_asks_for_cache(datasource))
            return datasource;
        const json_t *cron = dc_view_get(v, DC_KUBE_IMPORTCRON, image->ns,
                                         dc_json_label(datasource, DC_DS_LABEL_CRON));
        if (dc_asks_for_cache(cron))
            return cron;
    }
    return NULL;
}
