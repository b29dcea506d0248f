// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/sidecars.c - keeps service meshes out of our pods, and finds our container among
 * others.
 */
#include "runtime/sidecars.h"

static void set_unless_present(json_t *metadata, const char *map, const char *key,
                               const char *value)
{
    if (!json_object_get(json_object_get(metadata, "labels"), key) &&
        !json_object_get(json_object_get(metadata, "annotations"), key))
        dc_json_put(dc_json_object_at(metadata, map), key, json_string(value));
}

void dc_opt_out_of_meshes(json_t *metadata)
{
    set_unless_present(metadata, "labels", "sidecar.istio.io/inject", "false");
    set_unless_present(metadata, "annotations", "linkerd.io/inject", "disabled");
}

json_t *dc_find_worker_container(const json_t *spec)
{
    json_t *containers = json_object_get(spec, "containers"), *container;
    size_t i;

    json_array_foreach (containers, i, container)
        if (dc_json_find(json_object_get(container, "ports"), "name", "fills"))
            return container;
    return json_array_get(containers, 0);
}

const json_t *dc_find_worker_status(const json_t *pod)
{
    const json_t *container = dc_find_worker_container(json_object_get(pod, "spec"));

    return dc_json_find(dc_json_at(pod, "status.containerStatuses"), "name",
                        dc_json_text_or_empty(container, "name"));
}
