// SPDX-License-Identifier: Apache-2.0
/*
 * workloads/field_managers.c - edits managedFields. The API server's rules are in
 * k8s.io/apimachinery, pkg/util/managedfields/internal.
 */
#include "workloads/field_managers.h"

#include "runtime/names.h"

static bool is_own_entry(const json_t *entry)
{
    return dc_json_text_is(entry, "manager", DC_CONTROLLER);
}

static bool manages_spec(const json_t *entries)
{
    const json_t *entry;
    size_t i;

    json_array_foreach (entries, i, entry)
        if (is_own_entry(entry) &&
            json_object_get(json_object_get(entry, "fieldsV1"), "f:spec"))
            return true;
    return false;
}

/*
 * This entry covers only the label of a restored PVC, by which the Velero plugin sees that
 * Decant has created it. A workload gets it only if it has no other entry, because the next
 * apply would then assign all fields to the manager "before-first-apply", and conflict with it.
 */
static json_t *make_own_entry(enum dc_kube_kind kind)
{
    json_t *labels = json_pack("{s{}}", "f:" DC_PROTECTION_GROUP "/restore-uid");
    json_t *fields = json_pack("{s{so}}", "f:metadata", "f:labels", labels);

    return json_pack("{ss ss ss ss so}", "manager", DC_CONTROLLER, "operation", "Update",
                     "apiVersion", dc_kube_resource(kind)->api_version, "fieldsType",
                     "FieldsV1", "fieldsV1", fields);
}

/* Of two entries for the same manager and operation, the API server keeps the later one. */
static json_t *make_entries(enum dc_kube_kind kind, const json_t *present,
                            const json_t *previous)
{
    json_t *entries = previous ? json_deep_copy(previous) : json_array();
    json_t *entry;
    size_t i;

    json_array_foreach (present, i, entry)
        if (!is_own_entry(entry))
            (void)json_array_append(entries, entry);
    if (kind == DC_KUBE_PVC || json_array_size(entries) == 0)
        (void)json_array_append_new(entries, make_own_entry(kind));
    return entries;
}

void dc_release_fields(struct dc_outcome *out, enum dc_kube_kind kind, const json_t *object,
                       const json_t *previous)
{
    const json_t *present = dc_json_at(object, "metadata.managedFields");
    json_t *generation = dc_json_at(object, "metadata.generation");

    if (!manages_spec(present))
        return;
    DC_AUTO(dc_kube_patch_done) struct dc_kube_patch p = dc_kube_patch();

    /* The resourceVersion of a workload changes constantly while its pods start. */
    if (generation)
        dc_kube_patch_test(&p, json_incref(generation), "metadata", "generation");
    else
        dc_kube_patch_test_identity(&p, object, true);
    dc_kube_patch_replace(&p, make_entries(kind, present, previous), "metadata",
                          "managedFields");
    dc_patch(out, kind, object, &p);
}

void dc_stop_release_fields(const struct dc_stop *stop, struct dc_outcome *out)
{
    dc_stop_foreach_record (dc_stop_get_status(stop), record)
        dc_release_fields(out, dc_stop_get_kind(stop->operation, record),
                          dc_stop_find_workload(stop, record), NULL);
}
