// SPDX-License-Identifier: Apache-2.0
/*
 * shared/worker_pod/worker_settings.c - merges the CDIConfig's pod settings into the worker
 * PodTemplate.
 */
#include <string.h>

#include "base/num.h"
#include "decant/cleanup.h"
#include "runtime/names.h"
#include "runtime/sidecars.h"
#include "shared/volumes/node_selection.h"
#include "shared/worker_pod/worker_pod.h"

/*
 * Users control the annotation, so ignore the system- classes, which could preempt the
 * cluster's own pods.
 */
const char *dc_worker_priority_class(const json_t *claim)
{
    const char *name = dc_json_annotation(claim, DC_ANNOTATION_CDI_PRIORITY);

    return name && name[0] && strncmp(name, "system-", strlen("system-")) != 0 ? name : NULL;
}

/*
 * Merges one field into `to`. Arrays are appended, and object members replace those of the same
 * name. Returns false if the two fields differ in type.
 */
static bool merge_member(json_t *to, const json_t *from, const char *key)
{
    json_t *theirs = json_object_get(from, key), *ours = json_object_get(to, key);

    if (!theirs)
        return true;
    if (!ours)
        return dc_json_put(to, key, json_deep_copy(theirs));
    return (json_is_array(theirs) ? json_array_extend(ours, theirs)
                                  : json_object_update(ours, theirs)) == 0;
}

static bool is_zero(const json_t *quantity)
{
    const char *text = json_string_value(quantity);

    return text ? strcmp(text, "0") == 0 : json_integer_value(quantity) == 0;
}

/*
 * Overrides the container's resources. For each resource in `wanted`, both the template's
 * request and limit are dropped, so that no request exceeds its limit. A quantity of 0 means
 * unset.
 */
static bool merge_resources(json_t *container, const json_t *wanted)
{
    static const char *const sides[] = {"requests", "limits"};
    json_t *resources = json_object_get(container, "resources"), *quantity;
    dc_autojson json_t *merged = json_pack("{s{} s{}}", sides[0], sides[1]);
    const char *name;

    for (size_t i = 0; i < DC_LEN(sides); i++) {
        json_t *side = json_object_get(merged, sides[i]);

        json_object_foreach (json_object_get(resources, sides[i]), name, quantity)
            if (!json_object_get(json_object_get(wanted, sides[0]), name) &&
                !json_object_get(json_object_get(wanted, sides[1]), name))
                json_object_set(side, name, quantity);
        json_object_foreach (json_object_get(wanted, sides[i]), name, quantity)
            if (!is_zero(quantity))
                json_object_set(side, name, quantity);
    }
    return dc_json_put(container, "resources", dc_steal(merged));
}

static bool merge_settings(json_t *pod, const json_t *status, const char *priority_class)
{
    const json_t *workload = json_object_get(status, "workload");
    const json_t *resources = json_object_get(status, "defaultPodResourceRequirements");

    return merge_member(pod, workload, "nodeSelector") &&
           merge_member(pod, workload, "affinity") &&
           merge_member(pod, workload, "tolerations") &&
           merge_member(pod, status, "imagePullSecrets") &&
           (!resources || merge_resources(dc_find_worker_container(pod), resources)) &&
           (!priority_class ||
            dc_json_put(pod, "priorityClassName", json_string(priority_class)));
}

const json_t *dc_worker_template_for(struct dc_view *view, const json_t *claim)
{
    const json_t *template = dc_worker_template(view);
    const json_t *status = dc_workload_settings(view);
    const char *priority_class = dc_worker_priority_class(claim);

    if (!template || (!priority_class && !json_object_get(status, "workload") &&
                      !json_object_get(status, "defaultPodResourceRequirements") &&
                      !json_object_get(status, "imagePullSecrets")))
        return template;
    dc_autojson json_t *merged = json_deep_copy(template);
    if (!merge_settings(dc_json_at(merged, "template.spec"), status, priority_class))
        return NULL;
    return dc_view_hold(view, dc_steal(merged));
}
