// SPDX-License-Identifier: Apache-2.0
/* runtime/storage/kept_inventory.c - assigns kept PVs to namespaces. */
#include "runtime/storage/kept_inventory.h"

#include <stdio.h>
#include <string.h>

#include "runtime/process/runtime.h"
#include "runtime/storage/private_storage.h"

json_t *dc_record_kept_volume(const json_t *volume, enum dc_kept_reason reason)
{
    /* A duplicate PV uses the storage of the original. */
    const uint64_t bytes =
        reason == DC_KEPT_DUPLICATE ? 0 : dc_json_quantity(volume, "spec.capacity.storage");

    return json_pack("{ss ss* ss sI}", "name", dc_name(volume), "pvc",
                     dc_json_annotation(volume, DC_ANNOTATION_KEPT_FOR), "reason",
                     dc_kept_reasons[reason].name, "bytes", (json_int_t)bytes);
}

/* The PV of a temporary PVC in Decant's namespace belongs to the user it was meant for. */
static void index_by_namespace(const json_t *volume, struct dc_keys *ret)
{
    const char *kept_for = dc_json_annotation(volume, DC_ANNOTATION_KEPT_FOR);
    char ns[DC_CLAIM_TEXT_SIZE];

    if (!dc_json_text_is(volume, "status.phase", "Released") && !dc_is_kept_duplicate(volume))
        return;
    (void)snprintf(ns, sizeof ns, "%s",
                   kept_for ? kept_for
                            : dc_json_text_or_empty(volume, "spec.claimRef.namespace"));
    ns[strcspn(ns, "/")] = '\0';
    dc_keys_add(ret, NULL, ns);
}

const json_t *dc_list_kept_volumes(struct dc_view *view, const char *ns)
{
    static const struct dc_index by_namespace = {DC_KUBE_PV, index_by_namespace};
    const json_t *volumes = dc_view_find(view, &by_namespace, NULL, ns), *volume;
    json_t *records = json_array();
    enum dc_kept_reason reason;
    size_t i;

    json_array_foreach (volumes, i, volume)
        if (dc_volume_is_kept(volume, view->config->volumes_ns, &reason))
            json_array_append_new(records, dc_record_kept_volume(volume, reason));
    return dc_view_hold(view, records);
}

uint64_t dc_sum_kept_bytes(const json_t *records)
{
    const json_t *record;
    uint64_t sum = 0;
    size_t i;

    json_array_foreach (records, i, record)
        sum += (uint64_t)dc_json_int(record, "bytes");
    return sum;
}

/*
 * A PV that has just been given up is about to be freed. One that stays for its own reclaim
 * policy or its StorageClass would also have stayed, free of charge, if its PVC were deleted.
 */
static void index_if_charged(const json_t *volume, struct dc_keys *ret)
{
    const bool is_needed = dc_is_kept_because(volume, DC_KEPT_REPLACED)
                               ? !dc_json_annotation(volume, DC_ANNOTATION_GIVEN_UP)
                               : dc_is_kept_because(volume, DC_KEPT_HAS_SNAPSHOTS) ||
                                     dc_is_kept_because(volume, DC_KEPT_MAYBE_USED);

    if (is_needed && dc_json_annotation(volume, DC_ANNOTATION_CHARGED) &&
        dc_volume_is_replaced(volume))
        dc_keys_add(ret, NULL, dc_json_str(volume, "spec.claimRef.namespace"));
}

const json_t *dc_list_charged_volumes(struct dc_view *view, const char *ns)
{
    static const struct dc_index charged = {DC_KUBE_PV, index_if_charged};

    return dc_view_find(view, &charged, NULL, ns);
}
