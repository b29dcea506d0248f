// SPDX-License-Identifier: Apache-2.0
/*
 * exports/drills/drill_volume.c - the temporary Import and PVC of a restore test. Field names
 * are defined in deploy/crds/imports.yaml and populations.yaml.
 */
#include "exports/drills/drill_volume.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "backup_manifests/volumes.h"
#include "exports/bucket_layout.h"
#include "exports/reader/substitute_classes.h"
#include "runtime/storage/new_claim.h"

const char *dc_ex_drill_name(const json_t *export, int64_t id, int64_t volume,
                             char ret[DC_EX_DRILL_NAME_SIZE])
{
    (void)snprintf(ret, DC_EX_DRILL_NAME_SIZE, DC_DRILL_PREFIX "%.40s-%" PRId64 "-%" PRId64,
                   dc_uid(export), id, volume);
    return ret;
}

int dc_ex_drill_read_volumes(const json_t *export,
                             const Decant__V1alpha1__FindBackupResponse *found, json_t **ret,
                             struct dc_err *err)
{
    const struct dc_recovery_place from = {
        .bucket = dc_json_at(export, "spec.destination.s3"),
        .key_secret = dc_json_str(export, "spec.destination.encryption.secretRef"),
        .backup = found->name,
        .version = "",
        .compression = found->compression};
    dc_autojson json_t *volumes = NULL;
    json_t *volume;
    size_t i;

    if (dc_recovery_read_volumes(found->manifests, strlen(found->manifests), &volumes, err) !=
        0)
        return -1;
    json_array_foreach (volumes, i, volume)
        if (!dc_json_put(volume, "spec", dc_recovery_import(volume, &from)) ||
            !dc_json_put(dc_json_at(volume, "spec.exact"), "verify", json_true()))
            return dc_fail(
                err, DC_BAD_INPUT, 0,
                "the agent reported a backup whose name or compression is not valid UTF-8");
    *ret = dc_steal(volumes);
    return 0;
}

/*
 * The backed-up PVC's labels are not copied, because the workload's selectors would match them.
 */
static json_t *make_labels(const json_t *export)
{
    return json_pack("{ss ss ss}", "app.kubernetes.io/managed-by", DC_CONTROLLER,
                     DC_LABEL_TEMPORARY, "true", DC_LABEL_DRILL_OF, dc_uid(export));
}

/* Returns the StorageClass that provisions volumes like the PVC's, or NULL. */
static const char *find_class_like(struct dc_view *v, const json_t *claim)
{
    if (!dc_ex_needs_substitute_class(v, claim))
        return dc_json_str(claim, "spec.storageClassName");
    const json_t *pv = dc_view_get(v, DC_KUBE_PV, NULL, dc_json_str(claim, "spec.volumeName"));
    const json_t *classes =
        dc_ex_list_substitute_classes(v, dc_json_text_or_empty(pv, "spec.csi.driver"), pv);

    return dc_json_str(json_array_get(classes, 0), "metadata.name");
}

/* Returns the StorageClass for the test PVC, or NULL for the cluster's default. */
static const char *choose_class(struct dc_view *v, const json_t *export, const json_t *volume)
{
    const char *class = dc_json_str(export, "spec.drill.storageClassName");
    const json_t *claim =
        dc_view_get(v, DC_KUBE_PVC, dc_namespace(export), dc_json_str(volume, "name"));

    if (class)
        return class[0] ? class : NULL;
    if (claim)
        return find_class_like(v, claim);
    dc_autojson json_t *original = dc_recovery_original(json_object_get(volume, "claim"));
    return dc_json_str(
        dc_view_get(v, DC_KUBE_STORAGECLASS, NULL, dc_json_str(original, "storageClassName")),
        "metadata.name");
}

static json_t *make_claim(struct dc_view *v, const json_t *export, const json_t *import,
                          const json_t *volume)
{
    json_t *size = dc_json_at(volume, "claim.spec.resources.requests.storage");
    json_t *metadata = json_pack(
        "{ss ss so s{ss} s[o]}", "name", dc_name(import), "namespace", dc_namespace(import),
        "labels", make_labels(export), "annotations", DC_ANNOTATION_IMMEDIATE, "true",
        "ownerReferences", dc_owner_ref(DC_KUBE_IMPORT, import, false));
    json_t *spec =
        json_pack("{ss* sO* s[s] so so}", "storageClassName", choose_class(v, export, volume),
                  "volumeMode", dc_json_at(volume, "claim.spec.volumeMode"), "accessModes",
                  "ReadWriteOnce", "resources", dc_build_storage_request(json_incref(size)),
                  "dataSourceRef", dc_build_data_source(DC_KUBE_IMPORT, dc_name(import)));

    return dc_assemble_object(DC_KUBE_PVC, metadata, spec);
}

void dc_ex_drill_create(struct dc_view *v, const json_t *export, const char *name,
                        const json_t *volume, struct dc_outcome *out)
{
    const json_t *import = dc_view_get(v, DC_KUBE_IMPORT, dc_namespace(export), name);
    const json_t *user =
        dc_view_get(v, DC_KUBE_PVC, dc_namespace(export), dc_json_str(volume, "name"));

    if (import)
        dc_create_claim(v, user ? user : export, make_claim(v, export, import, volume), out);
    else
        dc_create(out, DC_KUBE_IMPORT,
                  json_pack("{ss ss so so}", "apiVersion",
                            dc_kube_resource(DC_KUBE_IMPORT)->api_version, "kind", "Import",
                            "metadata", dc_ex_owned_metadata(export, name, make_labels(export)),
                            "spec", json_incref(json_object_get(volume, "spec"))));
}
