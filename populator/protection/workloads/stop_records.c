// SPDX-License-Identifier: Apache-2.0
/* workloads/stop_records.c - the workloads and nodes in the status of a snapshot or restore. */
#include "workloads/stop.h"

#include <string.h>

#include "base/num.h"
#include "base/text/text_list.h"
#include "shared/volumes/node_selection.h"
#include "workloads/read_only_users.h"
#include "workloads/run_state.h"
#include "workloads/workload.h"

json_t *dc_stop_get_section(const json_t *status)
{
    json_t *copy = json_object_get(status, "copy");

    return copy ? copy : (json_t *)(uintptr_t)status;
}

json_t *dc_stop_get_next_record(const json_t *status, const json_t *previous)
{
    json_t *section = dc_stop_get_section(status), *record;
    const json_t *list = json_object_get(section, "workloads");
    size_t i;

    if (!previous)
        return json_object_get(section, "workload") ? section : json_array_get(list, 0);
    json_array_foreach (list, i, record)
        if (record == previous)
            break;
    return json_array_get(list, i + 1);
}

bool dc_stop_is_foreign(const json_t *record)
{
    return strchr(dc_json_text_or_empty(record, "kind"), '.') != NULL;
}

const json_t *dc_stop_get_reference(const json_t *operation, const json_t *record)
{
    return dc_stop_is_target(record) ? dc_json_at(operation, "spec.target") : record;
}

enum dc_kube_kind dc_stop_get_kind(const json_t *operation, const json_t *record)
{
    enum dc_kube_kind kind = DC_KUBE_STATEFULSET;

    (void)dc_workload_parse_source_kind(dc_stop_get_reference(operation, record), &kind);
    return kind;
}

int64_t dc_stop_get_time(const json_t *operation)
{
    return dc_time_s(dc_stop_get_section(json_object_get(operation, "status")), "stopTime");
}

/* --- Workloads --- */

void dc_stop_append_items(json_t *all, const char *kind, const json_t *items)
{
    json_t *item;
    size_t i;

    json_array_foreach (items, i, item) {
        dc_autojson json_t *copy = json_pack("{ss}", "kind", kind);

        (void)json_object_update(copy, item);
        (void)json_array_append(all, copy);
    }
}

json_t *dc_stop_list_candidates(const json_t *workload, const json_t *stateful_sets,
                                const json_t *deployments)
{
    if (workload)
        return json_pack("[O]", workload);
    dc_autojson json_t *all = json_array();

    dc_stop_append_items(all, "StatefulSet", stateful_sets);
    dc_stop_append_items(all, "Deployment", deployments);
    return dc_steal(all);
}

void dc_stop_add_workload(json_t *status, const json_t *workload)
{
    if (!dc_json_is_deleting(workload))
        (void)dc_json_append(
            dc_stop_get_section(status), "workloads",
            json_pack("{sO ss ss sI si}", "kind", json_object_get(workload, "kind"), "name",
                      dc_name(workload), "uid", dc_uid(workload), "generation",
                      (json_int_t)dc_json_int(workload, "metadata.generation"), "replicas", 0));
}

static bool has_any_claim(const json_t *status, const json_t *names)
{
    const json_t *volume;
    size_t i;

    json_array_foreach (json_object_get(status, "volumes"), i, volume)
        if (dc_json_strings_contain(names, dc_json_text_or_empty(volume, "claimName")))
            return true;
    return false;
}

/*
 * A running StatefulSet does not use the PVCs of replicas that were scaled away. A stopped one
 * may come back with any of them.
 */
static void add_if_user(json_t *status, const json_t *workload, const json_t *claims)
{
    dc_autojson json_t *source = json_pack("{sO}", "kind", json_object_get(workload, "kind"));
    DC_AUTO(dc_workload_volumes_done) struct dc_workload_volumes used = {0};

    dc_workload_find_volumes(source, workload, dc_workload_is_running(workload) ? NULL : claims,
                             &used);
    dc_stop_remove_tolerated_claims(json_object_get(status, "volumes"), workload, used.claims);
    if (has_any_claim(status, used.claims))
        dc_stop_add_workload(status, workload);
}

static bool blocks_any_claim(const json_t *status, const json_t *pod)
{
    const json_t *volume;
    size_t i;

    json_array_foreach (json_object_get(status, "volumes"), i, volume)
        if (dc_stop_is_blocked_by(volume, pod))
            return true;
    return false;
}

static const json_t *find_candidate(const json_t *candidates, const json_t *pod)
{
    const json_t *workload;
    size_t i;

    json_array_foreach (candidates, i, workload)
        if (dc_workload_pod_stops_with_workload(pod, workload))
            return workload;
    return NULL;
}

static void add_foreign_owner(json_t *status, const json_t *owner)
{
    const char *version = dc_json_text_or_empty(owner, "apiVersion");
    json_t *kind = json_sprintf("%s.%.*s", dc_json_text_or_empty(owner, "kind"),
                                (int)strcspn(version, "/"), version);

    (void)dc_json_append(dc_stop_get_section(status), "workloads",
                         json_pack("{so ss ss si}", "kind", kind, "name",
                                   dc_json_text_or_empty(owner, "name"), "uid",
                                   dc_json_text_or_empty(owner, "uid"), "replicas", 0));
}

/* A pod of an earlier revision may use a PVC that its workload's template does not. */
static void add_owner_of(json_t *status, const json_t *candidates, const json_t *pod)
{
    const json_t *owner = dc_workload_find_replacing_controller(pod);

    if (!owner || !blocks_any_claim(status, pod))
        return;
    const json_t *workload = find_candidate(candidates, pod);

    if (dc_json_find(json_object_get(dc_stop_get_section(status), "workloads"), "uid",
                     workload ? dc_uid(workload) : dc_json_text_or_empty(owner, "uid")))
        return;
    if (workload)
        dc_stop_add_workload(status, workload);
    else
        add_foreign_owner(status, owner);
}

void dc_stop_add_users(json_t *status, const json_t *candidates, const json_t *claims,
                       const json_t *pods)
{
    const json_t *each;
    size_t i;

    json_array_foreach (candidates, i, each)
        add_if_user(status, each, claims);
    json_array_foreach (pods, i, each)
        add_owner_of(status, candidates, each);
}

/* Its scale is unknown, so it counts as wanting all pods that it had. */
void dc_stop_add_foreign_workloads(const json_t *status, json_t *workloads)
{
    dc_stop_foreach_record (status, record) {
        if (!dc_stop_is_foreign(record))
            continue;
        json_t *metadata = json_pack("{sO sO}", "name", json_object_get(record, "name"), "uid",
                                     json_object_get(record, "uid"));

        (void)json_array_append_new(
            workloads, json_pack("{sO so s{si}}", "kind", json_object_get(record, "kind"),
                                 "metadata", metadata, "spec", "replicas", INT32_MAX));
    }
}

/* --- Nodes --- */

static void add_node(json_t *status, const char *node)
{
    json_t *copy = json_object_get(status, "copy");

    if (copy && !dc_json_find(json_object_get(copy, "nodes"), "name", node))
        (void)dc_json_append(copy, "nodes", json_pack("{ss}", "name", node));
    if (!copy && !dc_json_strings_contain(json_object_get(status, "sourceNodes"), node))
        (void)dc_json_append(status, "sourceNodes", json_string(node));
}

void dc_stop_add_nodes(json_t *status, const json_t *pods)
{
    const json_t *pod;
    size_t i;

    json_array_foreach (pods, i, pod) {
        const char *node = dc_json_str(pod, "spec.nodeName");

        if (node && blocks_any_claim(status, pod))
            add_node(status, node);
    }
}

const char *dc_stop_get_node(const json_t *status, size_t i)
{
    if (json_object_get(status, "copy"))
        return dc_json_str(json_array_get(dc_json_at(status, "copy.nodes"), i), "name");
    return json_string_value(json_array_get(json_object_get(status, "sourceNodes"), i));
}

const char *dc_stop_find_lost_node(const json_t *status, const json_t *nodes)
{
    const char *name;

    for (size_t i = 0; (name = dc_stop_get_node(status, i)); i++) {
        const json_t *node = dc_json_find(nodes, "metadata.name", name);

        if (!dc_node_is_gone(node) && dc_node_is_down(node))
            return name;
    }
    return NULL;
}
