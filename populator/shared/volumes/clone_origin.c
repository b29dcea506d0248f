// SPDX-License-Identifier: Apache-2.0
/* shared/volumes/clone_origin.c - reads and builds the references in a Clone's spec. */
#include "shared/volumes/clone_origin.h"

#include <string.h>

#include "kube/object.h"

struct dc_kube_ref dc_read_clone_ref(const json_t *ref, const char *ns)
{
    const char *given = dc_json_str(ref, "namespace");
    enum dc_kube_kind kind = DC_KUBE_PVC;

    if (dc_json_text_is(ref, "kind", "VolumeSnapshot"))
        kind = DC_KUBE_SNAPSHOT;
    else if (dc_json_text_is(ref, "kind", "DataSource"))
        kind = DC_KUBE_DATASOURCE;
    return (struct dc_kube_ref){kind, given ? given : ns, dc_json_text_or_empty(ref, "name"),
                                NULL};
}

struct dc_kube_ref dc_get_clone_origin(const json_t *spec, const char *ns)
{
    const json_t *target = json_object_get(spec, "target");

    return dc_read_clone_ref(target ? target : json_object_get(spec, "source"), ns);
}

json_t *dc_make_clone_target(const json_t *datasource, const struct dc_ds_ref *origin)
{
    if ((origin->kind != DC_DS_CLAIM && origin->kind != DC_DS_SNAPSHOT) ||
        strcmp(origin->ns, dc_namespace(datasource)) != 0)
        return NULL;
    return json_pack("{ss ss ss ss}", "kind", dc_ds_get_kind_name(origin), "namespace",
                     origin->ns, "name", origin->name, "dataSourceUID", dc_uid(datasource));
}

const json_t *dc_build_publishers_clone(struct dc_view *view, const char *datasource,
                                        json_t *target, json_t *cache)
{
    if (!target) {
        json_decref(cache);
        return NULL;
    }
    json_t *members = json_pack("{s{ss si} s{s{ss ss} so so*}}", "metadata", "uid",
                                dc_json_text_or_empty(target, "dataSourceUID"), "generation", 1,
                                "spec", "source", "kind", "DataSource", "name", datasource,
                                "target", target, "cache", cache);

    return dc_view_hold(view,
                        dc_object_new(DC_KUBE_CLONE,
                                      dc_json_text_or_empty(members, "spec.target.namespace"),
                                      datasource, members));
}
