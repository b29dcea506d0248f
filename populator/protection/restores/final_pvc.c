// SPDX-License-Identifier: Apache-2.0
/* restores/final_pvc.c - builds the PVC that a restore, move or undo leaves behind. */
#include "restores/sources.h"

#include "chain/lineage.h"
#include "restores/objects.h"
#include "runtime/names.h"

#define REQUEST "spec.resources.requests.storage"

/* Replaces the value of `key` if the key exists. A NULL value removes the key. */
static bool replace_existing_value(json_t *map, const char *key, const char *value)
{
    if (!json_object_get(map, key))
        return true;
    return value ? dc_json_put(map, key, json_string(value)) : json_object_del(map, key) == 0;
}

/*
 * Updates a renamed PVC's references to its DataVolume and to the VM whose state it stores. If
 * `vm` is NULL, the references are removed.
 */
static bool rename_owners(json_t *claim, const char *name, const char *vm)
{
    dc_wr_strip_tracking_metadata(claim);
    (void)json_object_del(json_object_get(claim, "spec"), "dataSourceRef"); /* May be absent. */
    return replace_existing_value(dc_json_at(claim, "metadata.annotations"),
                                  DC_ANNOTATION_CDI_POPULATED_FOR, vm ? name : NULL) &&
           replace_existing_value(dc_json_at(claim, "metadata.labels"), DC_WS_LABEL_STATE_OF,
                                  vm);
}

/*
 * When a PVC is replaced, keep its current dataSourceRef rather than the one in the snapshot,
 * so that it still matches the user's manifest.
 */
static bool keep_source(json_t *spec, const json_t *replaced)
{
    json_t *source = dc_ws_declared_source(replaced);

    if (replaced)
        (void)json_object_del(spec, "dataSourceRef"); /* May be absent. */
    return !source || json_object_set(spec, "dataSourceRef", source) == 0;
}

/* Keeps annotations added since the snapshot, such as helm.sh/resource-policy: keep. */
static bool keep_annotations(json_t *claim, const json_t *replaced)
{
    dc_autojson json_t *present = replaced ? dc_ws_record_claim(replaced, NULL) : NULL;
    json_t *annotations = dc_json_at(present, "metadata.annotations");

    (void)json_object_del(annotations, DC_ANNOTATION_LINEAGE); /* May be absent. */
    if (json_object_get(annotations, DC_WR_ANNOTATION_MOVED))
        (void)json_object_del(dc_json_at(claim, "metadata.annotations"),
                              DC_WR_ANNOTATION_MOVED);
    return json_object_size(annotations) == 0 ||
           json_object_update_missing(
               dc_json_object_at(dc_json_object_at(claim, "metadata"), "annotations"),
               annotations) == 0;
}

static json_t *make_claim(const json_t *restore, const json_t *taken, const char *name,
                          const json_t *replaced)
{
    const char *class = dc_json_str(restore, "spec.storageClassName");
    dc_autojson json_t *claim = json_deep_copy(json_object_get(taken, "claim"));
    bool of_vm = dc_workload_is_vm(dc_json_at(restore, "spec.target"));

    if (!keep_annotations(claim, replaced))
        return NULL;
    /* A copy starts its own history, and an Import records that of a backup on the PV. */
    if (!dc_json_text_is(taken, "claimName", name) || dc_json_at(restore, "spec.backup"))
        (void)json_object_del(dc_json_at(claim, "metadata.annotations"), DC_ANNOTATION_LINEAGE);
    dc_wr_strip_controller_metadata(claim);
    if (!dc_json_text_is(taken, "claimName", name) &&
        !rename_owners(claim, name, of_vm ? dc_json_str(restore, "spec.target.name") : NULL))
        return NULL;
    if (class &&
        !dc_json_put(json_object_get(claim, "spec"), "storageClassName", json_string(class)))
        return NULL;
    return keep_source(json_object_get(claim, "spec"), replaced) ? dc_steal(claim) : NULL;
}

/*
 * Gives `volume` the spec of the PVC that it replaces, if that PVC has been moved. The PV still
 * gets at least the size in the snapshot.
 */
static bool keep_moved_spec(json_t *volume, const json_t *restore, const json_t *present,
                            const struct dc_wr_findings *f)
{
    json_t *claim = json_object_get(volume, "claim");

    if (!dc_json_annotation(present, DC_WR_ANNOTATION_MOVED) ||
        !dc_json_at(restore, "spec.snapshotName") || dc_json_at(f->snapshot, "spec.undo") ||
        !json_equal(dc_json_at(present, "spec.volumeMode"),
                    dc_json_at(claim, "spec.volumeMode")))
        return true;
    dc_autojson json_t *manifest = dc_ws_record_claim(present, NULL);
    const bool is_request_larger =
        dc_json_quantity(claim, REQUEST) > dc_json_quantity(volume, "restoreSize");

    return json_object_update_new(
               volume, json_pack("{sO*}", "restoreSize",
                                 is_request_larger ? dc_json_at(claim, REQUEST) : NULL)) == 0 &&
           json_object_set(claim, "spec", json_object_get(manifest, "spec")) == 0 &&
           json_object_update_new(json_object_get(claim, "spec"),
                                  json_pack("{sO*}", "storageClassName",
                                            dc_json_at(restore, "spec.storageClassName"))) == 0;
}

bool dc_wr_add_manifest(json_t *volume, const json_t *restore, const json_t *taken,
                        const struct dc_wr_findings *f)
{
    const char *name = dc_json_text_or_empty(volume, "claimName");
    const json_t *replaced = dc_json_find(f->claims, "metadata.name", name);

    return dc_json_put(volume, "claim", make_claim(restore, taken, name, replaced)) &&
           keep_moved_spec(volume, restore, replaced, f);
}
