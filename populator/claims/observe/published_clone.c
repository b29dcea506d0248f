// SPDX-License-Identifier: Apache-2.0
/* observe/published_clone.c - adds what a DataSource publishes to the spec of its Clone. */
#include "observe/published_clone.h"

#include <string.h>

#include "observe/clone_grants.h"
#include "runtime/storage/cache_annotations.h"
#include "shared/source_spec/backup_source.h"
#include "shared/volumes/clone_origin.h"

static json_t *describe_problem(json_t *message)
{
    return json_pack("{so}", "problem", message);
}

static json_t *describe_missing_data_source(struct dc_view *view, const struct dc_kube_ref *ref)
{
    if (!dc_view_has_kind(view, DC_KUBE_DATASOURCE))
        return describe_problem(
            json_string("the cluster does not have that kind. Install deploy/catalogue, or set "
                        "the Helm value catalogue.enabled"));
    return describe_problem(json_sprintf(
        "it does not exist. Check the name, or create it with: kubectl decant publish %s -n %s",
        ref->name, ref->ns));
}

/* A spare was made without the Clone's own settings, so it cannot honour them. */
static bool can_share_cache(const json_t *spec)
{
    return !dc_json_bool(spec, "preallocation") && !json_object_get(spec, "strategy");
}

/* A missing DataSource or target may be a typo, so only an empty spec.source counts as none. */
static json_t *describe_version(struct dc_view *view, const json_t *spec,
                                const json_t *datasource)
{
    struct dc_ds_observation seen;
    struct dc_ds_plan plan;

    dc_ds_observe(view, datasource, &seen);
    dc_ds_plan_next(&seen.observed, &plan);
    json_t *target = dc_make_clone_target(datasource, &plan.origin);

    if (target)
        return json_pack("{so so*}", "target", target, "cache",
                         can_share_cache(spec) ? dc_make_cache_spec(datasource) : NULL);
    if (plan.origin.kind != DC_DS_NOTHING)
        return describe_problem(json_sprintf(
            "it references an object in another namespace. Its owner must publish one in %s",
            dc_namespace(datasource)));
    if (strcmp(plan.reason, DC_DS_NO_SOURCE) != 0)
        return describe_problem(json_string(plan.message));
    /* With DC_FROM_BACKUP, a blank Filesystem volume gets no disk.img. */
    if (dc_json_text_is(spec, "ifNone", "Empty"))
        return json_pack("{s{} ss}", "blank", DC_FROM_BACKUP, "");
    return describe_problem(
        json_string("nothing has been published yet. To start with an empty "
                    "volume, set spec.ifNone to Empty in the Clone"));
}

const json_t *dc_resolve_clone(struct dc_view *view, const json_t *clone)
{
    if (!dc_is_clone_of_data_source(json_object_get(clone, "spec")) ||
        !dc_may_clone(view, clone))
        return clone;
    json_t *resolved = json_deep_copy(clone), *spec = json_object_get(resolved, "spec");
    const struct dc_kube_ref ref =
        dc_read_clone_ref(json_object_get(spec, "source"), dc_namespace(clone));
    const json_t *datasource = dc_view_get(view, ref.kind, ref.ns, ref.name);

    (void)json_object_update_new(spec, datasource && !dc_json_is_deleting(datasource)
                                           ? describe_version(view, spec, datasource)
                                           : describe_missing_data_source(view, &ref));
    return dc_view_hold(view, resolved);
}
