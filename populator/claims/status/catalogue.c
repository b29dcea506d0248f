// SPDX-License-Identifier: Apache-2.0
/*
 * claims/status/catalogue.c - lists the DataSources that a namespace may clone.
 *
 * Each one is resolved like a Clone in that namespace, so the list shows only what such a Clone
 * could copy.
 */
#include "claims/status/catalogue.h"

#include "observe/clone_grants.h"
#include "observe/published_clone.h"
#include "runtime/process/runtime.h"
#include "runtime/query_names.h"
#include "runtime/storage/data_sources.h"
#include "runtime/storage/volume_snapshots.h"
#include "shared/agent_client/pod_lookup.h"
#include "shared/source_spec/content_record.h"
#include "shared/volumes/quantity.h"

static json_t *describe_storage(uint64_t bytes, const char *mode, const char *class)
{
    return json_pack("{so* ss* ss*}", "size", bytes > 0 ? dc_format_quantity(bytes) : NULL,
                     "volumeMode", mode, "storageClassName", class && class[0] ? class : NULL);
}

static json_t *describe_claim(const json_t *claim)
{
    return describe_storage(dc_json_quantity(claim, "status.capacity.storage"),
                            dc_json_str(claim, "spec.volumeMode"),
                            dc_json_str(claim, "spec.storageClassName"));
}

static json_t *describe_snapshot(struct dc_view *view, const json_t *snapshot)
{
    const json_t *content =
        dc_view_get(view, DC_KUBE_SNAPSHOTCONTENT, NULL,
                    dc_json_str(snapshot, "status.boundVolumeSnapshotContentName"));
    const json_t *volume = content ? dc_find_snapshot_source(view, content) : NULL;
    const uint64_t bytes = dc_json_quantity(snapshot, "status.restoreSize");

    return describe_storage(bytes > 0 ? bytes
                                      : dc_json_quantity(volume, "spec.capacity.storage"),
                            dc_json_str(content, "spec.sourceVolumeMode"),
                            dc_json_str(volume, "spec.storageClassName"));
}

static json_t *describe_state(const char *state, const char *message)
{
    return json_pack("{ss ss*}", "state", state, "message", message);
}

/* `resolved` is the result of dc_resolve_clone() for the DataSource. */
static json_t *describe_version(struct dc_view *view, const json_t *datasource,
                                const json_t *resolved)
{
    struct dc_ds_observation seen;
    struct dc_ds_plan plan;

    if (dc_json_at(resolved, "spec.blank"))
        return describe_state("Empty", "nothing has been published yet");
    if (!dc_json_at(resolved, "spec.target"))
        return describe_state("Invalid", dc_json_str(resolved, "spec.problem"));
    dc_ds_observe(view, datasource, &seen);
    dc_ds_plan_next(&seen.observed, &plan);
    const bool is_claim = plan.origin.kind == DC_DS_CLAIM;
    json_t *item =
        is_claim ? describe_claim(seen.origin) : describe_snapshot(view, seen.origin);

    (void)dc_json_put(item, "version", dc_describe_clone_version(resolved));
    if (!plan.ready)
        (void)json_object_update_new(item, describe_state("NotReady", plan.message));
    else if (is_claim && dc_pod_writing_claim(view, plan.origin.ns, plan.origin.name))
        (void)json_object_update_new(
            item, describe_state("InUse", "clones wait while a pod can write to this version"));
    else
        (void)json_object_update_new(item, describe_state("Ready", NULL));
    return item;
}

/* Returns NULL unless namespace `ns` may clone the DataSource. */
static json_t *make_item(struct dc_view *view, const char *ns, const json_t *datasource)
{
    dc_autojson json_t *clone = dc_object_new(
        DC_KUBE_CLONE, ns, "catalogue",
        json_pack("{s{s{ss ss ss} ss}}", "spec", "source", "kind", "DataSource", "namespace",
                  dc_namespace(datasource), "name", dc_name(datasource), "ifNone", "Empty"));

    if (dc_json_is_deleting(datasource) || !dc_may_clone(view, clone))
        return NULL;
    json_t *item = describe_version(view, datasource, dc_resolve_clone(view, clone));

    (void)dc_json_put(item, "namespace", json_string(dc_namespace(datasource)));
    (void)dc_json_put(item, "name", json_string(dc_name(datasource)));
    return item;
}

static void answer_query(struct dc_view *view, const json_t *clone, void *state,
                         struct dc_outcome *out)
{
    const json_t *datasources = dc_view_all(view, DC_KUBE_DATASOURCE), *datasource;
    json_t *items = json_array();
    size_t i;

    (void)state;
    json_array_foreach (datasources, i, datasource) {
        json_t *item = make_item(view, dc_namespace(clone), datasource);

        if (item)
            (void)json_array_append_new(items, item);
    }
    out->finished = true;
    dc_set_status(out, dc_make_query_status(DC_QUERY_CATALOGUE, items));
}

static bool select_query(const struct dc_runtime_config *config, const json_t *clone)
{
    return !config->release && dc_is_open_query(clone, DC_QUERY_CATALOGUE);
}

const struct dc_reconciler dc_catalogue_reconciler = {
    .kind = DC_KUBE_CLONE,
    .selects = select_query,
    .log_key = "clone",
    .reconcile = answer_query,
};
