// SPDX-License-Identifier: Apache-2.0
/* workloads/stopped.c - indexes the snapshots and restores whose status.stopped is true. */
#include "workloads/stopped.h"

#include "workloads/stop.h"

static void index_if_stopped(const json_t *operation, struct dc_keys *ret)
{
    if (dc_json_bool(operation, "status.stopped"))
        dc_keys_add(ret, NULL, "stopped");
}

const json_t *dc_list_stopping_operations(struct dc_view *v, enum dc_kube_kind kind)
{
    static const struct dc_index restores = {DC_KUBE_WORKLOADRESTORE, index_if_stopped};
    static const struct dc_index snapshots = {DC_KUBE_WORKLOADSNAPSHOT, index_if_stopped};

    return dc_view_find(v, kind == DC_KUBE_WORKLOADRESTORE ? &restores : &snapshots, NULL,
                        "stopped");
}

static void add_records(const json_t *operations, json_t *records)
{
    const json_t *operation;
    size_t i;

    json_array_foreach (operations, i, operation)
        dc_stop_foreach_record (json_object_get(operation, "status"), record)
            (void)json_object_set(
                records,
                dc_json_text_or_empty(record, dc_stop_is_target(record) ? "targetUID" : "uid"),
                record);
}

void dc_add_stop_records(struct dc_view *v, json_t *records)
{
    add_records(dc_list_stopping_operations(v, DC_KUBE_WORKLOADRESTORE), records);
    add_records(dc_list_stopping_operations(v, DC_KUBE_WORKLOADSNAPSHOT), records);
}
