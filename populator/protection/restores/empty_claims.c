// SPDX-License-Identifier: Apache-2.0
/* restores/empty_claims.c - records and builds the PVCs that a source has no data for. */
#include "restores/empty_claims.h"

#include "restores/objects.h"
#include "runtime/cdi_names.h"
#include "schedules/pvc_outcome.h"

/* The controller creates the PVC, so it must not get data that the user may not read. */
static bool has_foreign_source(const json_t *claim)
{
    return dc_json_at(claim, "spec.dataSourceRef.namespace") ||
           dc_json_annotation(claim, DC_ANNOTATION_CDI_CLONE);
}

static json_t *build_manifest(const json_t *restore, const json_t *uncaptured, const char *name)
{
    const json_t *recorded = json_object_get(uncaptured, "claim");
    json_t *class = dc_json_at(restore, "spec.storageClassName");

    if (!recorded || has_foreign_source(recorded))
        return NULL;
    json_t *claim = dc_ws_record_claim(recorded, NULL);

    dc_wr_strip_controller_metadata(claim);
    if (!dc_json_text_is(uncaptured, "name", name))
        dc_wr_strip_tracking_metadata(claim);
    if (class)
        (void)json_object_set(json_object_get(claim, "spec"), "storageClassName", class);
    return claim;
}

void dc_wr_record_empty_claim(json_t *status, const json_t *restore, const json_t *uncaptured,
                              const char *name, const struct dc_wr_findings *f)
{
    const json_t *present = dc_json_find(f->claims, "metadata.name", name);

    if (dc_get_recorded_outcome(uncaptured) != DC_PVC_NO_DATA ||
        dc_json_str(present, "spec.volumeName") ||
        json_array_size(json_object_get(status, "withoutData")) == DC_WORKLOAD_VOLUMES)
        return;
    (void)dc_json_append(status, "withoutData",
                         json_pack("{ss so*}", "name", name, "claim",
                                   present ? NULL : build_manifest(restore, uncaptured, name)));
}

json_t *dc_wr_build_missing_empty_claim(const json_t *restore, const json_t *claims)
{
    const json_t *item;
    size_t i;

    json_array_foreach (dc_json_at(restore, "status.withoutData"), i, item) {
        const char *name = dc_json_text_or_empty(item, "name");

        if (!json_object_get(item, "claim") || dc_json_find(claims, "metadata.name", name))
            continue;
        json_t *metadata =
            json_pack("{ss ss sO* sO*}", "name", name, "namespace", dc_namespace(restore),
                      "labels", dc_json_at(item, "claim.metadata.labels"), "annotations",
                      dc_json_at(item, "claim.metadata.annotations"));

        return dc_assemble_object(DC_KUBE_PVC, metadata,
                                  json_deep_copy(dc_json_at(item, "claim.spec")));
    }
    return NULL;
}
