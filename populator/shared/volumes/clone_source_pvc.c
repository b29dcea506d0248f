// SPDX-License-Identifier: Apache-2.0
/*
 * shared/volumes/clone_source_pvc.c - builds the temporary PVCs and PVs from which clones read.
 * Fields follow the Kubernetes API reference v1.36.
 */
#include "shared/volumes/clone_source_pvc.h"

#include <stdio.h>
#include <string.h>

#include "kube/resource.h"
#include "runtime/storage/traits.h"
#include "runtime/storage/views.h"
#include "shared/volumes/new_pv_binding.h"
#include "shared/volumes/permitted_routes.h"

const char *dc_copy_source_name(const char *uid, char ret[DC_SHARED_SNAPSHOT_NAME_SIZE])
{
    (void)snprintf(ret, DC_SHARED_SNAPSHOT_NAME_SIZE, DC_COPY_SOURCE_NAME_PREFIX "%.*s",
                   DC_UID_SIZE - 1, uid);
    return ret;
}

bool dc_copy_source_is_ours(const json_t *claim, const char *volumes_ns, const char **ret)
{
    const size_t prefix = strlen(DC_COPY_SOURCE_NAME_PREFIX);
    const char *by = dc_json_label(claim, DC_LABEL_MANAGED_BY);
    const char *name = dc_json_text_or_empty(claim, "metadata.name");

    if (!by || strcmp(by, DC_CONTROLLER) != 0 ||
        !dc_json_text_is(claim, "metadata.namespace", volumes_ns) ||
        strncmp(name, DC_COPY_SOURCE_NAME_PREFIX, prefix) != 0)
        return false;
    *ret = name + prefix;
    return true;
}

bool dc_copy_source_is_temporary(const json_t *volume, const char *volumes_ns)
{
    return dc_json_text_is(volume, "spec.claimRef.namespace", volumes_ns) &&
           !dc_duplicate_pv_of(volume)[0] && !dc_is_read_only(volume);
}

json_t *dc_copy_source_make(const struct dc_copy_source_spec *spec)
{
    char name[DC_SHARED_SNAPSHOT_NAME_SIZE];
    json_t *labels =
        json_pack("{ss ss}", DC_LABEL_MANAGED_BY, DC_CONTROLLER, DC_LABEL_NO_BACKUP, "true");
    json_t *annotations = json_pack(
        "{ss ss* ss*}", DC_ANNOTATION_ORIGIN, spec->origin, DC_ANNOTATION_SELECTED_NODE,
        spec->node[0] ? spec->node : NULL, DC_ANNOTATION_VIEW_OF, spec->view_of);
    json_t *meta =
        json_pack("{ss ss so so}", "name", dc_copy_source_name(spec->uid, name), "namespace",
                  spec->volumes_ns, "labels", labels, "annotations", annotations);
    json_t *size = json_sprintf("%llu", (unsigned long long)spec->bytes);
    json_t *body = json_pack(
        "{s[s] ss ss so so}", "accessModes", spec->view_of ? "ReadOnlyMany" : "ReadWriteOnce",
        "storageClassName", spec->class, "volumeMode", spec->block ? "Block" : "Filesystem",
        "resources", dc_build_storage_request(size), "dataSource",
        dc_build_data_source(DC_KUBE_SNAPSHOT, spec->snapshot));

    if (spec->provisioner)
        dc_annotate_for_new_volume(dc_json_at(meta, "annotations"), spec->provisioner);
    return dc_assemble_object(DC_KUBE_PVC, meta, body);
}

/* --- A second PV for the same storage --- */

const char *dc_duplicate_pv_name(const char *uid, char ret[DC_DUPLICATE_PV_NAME_SIZE])
{
    (void)snprintf(ret, DC_DUPLICATE_PV_NAME_SIZE,
                   DC_DUPLICATE_PV_PREFIX DC_COPY_SOURCE_NAME_PREFIX "%.*s", DC_UID_SIZE - 1,
                   uid);
    return ret;
}

const char *dc_duplicate_pv_of(const json_t *volume)
{
    const char *of = dc_json_annotation(volume, DC_ANNOTATION_DUPLICATE_PV_OF), *uid;

    return of && dc_is_ours(volume, &uid) ? of : "";
}

bool dc_volume_forbids_duplicates(struct dc_view *view, const json_t *volume)
{
    const json_t *original = dc_view_get(
        view, DC_KUBE_PV, NULL, dc_json_annotation(volume, DC_ANNOTATION_DUPLICATE_PV_OF));

    return dc_lookup_volume_traits(view, volume,
                                   dc_class_of(view, original ? original : volume))
               .safe_duplicates == DC_TRAIT_NO;
}

/*
 * Reserving the PV for a PVC that never exists makes it Available. Mayastor ignores the
 * deletion of such a PV, and scripts that delete Released PVs do not find it.
 */
static void keep_duplicate_pv(const json_t *volume, struct dc_outcome *out)
{
    json_t *removed_labels =
        json_pack("{sn sn sn}", DC_LABEL_MANAGED_BY, DC_LABEL_CLAIM_UID, DC_LABEL_EXPORT_UID);
    json_t *metadata =
        json_pack("{sO so s{ss}}", "resourceVersion",
                  dc_json_at(volume, "metadata.resourceVersion"), "labels", removed_labels,
                  "annotations", DC_ANNOTATION_KEPT, dc_kept_reasons[DC_KEPT_DUPLICATE].name);
    json_t *spec = json_pack("{s{ss sn sn}}", "claimRef", "name", "kept-duplicate", "uid",
                             "resourceVersion");

    dc_merge(out, DC_KUBE_PV, volume, json_pack("{so so}", "metadata", metadata, "spec", spec));
}

void dc_duplicate_pv_remove(struct dc_view *view, const json_t *volume,
                            struct dc_evidence evidence, struct dc_outcome *out)
{
    if (dc_volume_forbids_duplicates(view, volume))
        keep_duplicate_pv(volume, out);
    else
        dc_destroy(out, DC_KUBE_PV, volume, evidence);
}

bool dc_claim_shields_volume(struct dc_view *view, const json_t *claim)
{
    const json_t *volume =
        dc_view_get(view, DC_KUBE_PV, NULL, dc_json_str(claim, "spec.volumeName"));

    return dc_json_is_deleting(volume) &&
           dc_json_annotation(volume, DC_ANNOTATION_DUPLICATE_PV_OF) &&
           dc_json_text_is(volume, "spec.claimRef.uid", dc_uid(claim)) &&
           dc_volume_forbids_duplicates(view, volume);
}

/*
 * Copies a PV's access modes. ReadWriteOncePod becomes ReadWriteOnce, since the worker is an
 * additional pod.
 */
static json_t *copy_access_modes(const json_t *origin)
{
    json_t *modes = json_array();
    const json_t *mode;
    size_t i;

    json_array_foreach (dc_json_at(origin, "spec.accessModes"), i, mode) {
        const char *name = json_string_value(mode);
        bool pod = name && strcmp(name, "ReadWriteOncePod") == 0;

        (void)json_array_append_new(modes, json_string(pod ? "ReadWriteOnce" : name));
    }
    return modes;
}

static json_t *make_volume_name(const struct dc_duplicate_pv_spec *spec)
{
    return json_sprintf(DC_DUPLICATE_PV_PREFIX "%s", spec->claim);
}

/* The new PV has the Retain policy and no provisioner, so Kubernetes never deletes its data. */
int dc_duplicate_pv_make(struct dc_view *view, const struct dc_duplicate_pv_spec *spec,
                         json_t **ret, struct dc_err *err)
{
    static const char *const same[] = {
        "capacity", "volumeMode", "mountOptions", "nodeAffinity", "csi", "hostPath", "local",
        "nfs",
        /* In-tree types, which Kubernetes hands to CSI drivers. */
        "awsElasticBlockStore", "azureDisk", "azureFile", "cinder", "gcePersistentDisk",
        "portworxVolume", "vsphereVolume"};

    if (!dc_may_duplicate_volume(view, spec->origin, spec->is_established))
        return dc_fail(err, DC_PRECONDITION, 0,
                       "the driver of PV %s does not allow a duplicate PV",
                       dc_name(spec->origin));
    json_t *body = json_pack(
        "{so ss s{ss ss ss ss}}", "accessModes", copy_access_modes(spec->origin),
        "persistentVolumeReclaimPolicy", "Retain", "claimRef", "apiVersion", "v1", "kind",
        "PersistentVolumeClaim", "namespace", spec->volumes_ns, "name", spec->claim);

    for (size_t i = 0; i < sizeof same / sizeof *same; i++)
        dc_copy_member(body, json_object_get(spec->origin, "spec"), same[i]);
    /* secretNamespace defaults to the PVC's namespace, so set it to that of the user's PVC. */
    if (dc_json_at(body, "azureFile") && !dc_json_at(body, "azureFile.secretNamespace"))
        dc_json_put(
            dc_json_at(body, "azureFile"), "secretNamespace",
            json_string(dc_json_text_or_empty(spec->origin, "spec.claimRef.namespace")));
    json_t *labels = json_pack("{ss ss ss}", DC_LABEL_MANAGED_BY, DC_CONTROLLER, spec->label,
                               spec->value, DC_LABEL_NO_BACKUP, "true");
    json_t *metadata =
        json_pack("{so so s{ss}}", "name", make_volume_name(spec), "labels", labels,
                  "annotations", DC_ANNOTATION_DUPLICATE_PV_OF, dc_name(spec->origin));
    json_t *made = dc_assemble_object(DC_KUBE_PV, metadata, body);

    if (!made)
        return dc_fail(
            err, DC_INTERNAL, 0,
            "cannot build the PV for temporary PVC %s: a name is missing or not valid UTF-8",
            spec->claim);
    *ret = made;
    return 0;
}

/* Takes ownership of `volume_name`. */
static json_t *make_claim(const struct dc_duplicate_pv_spec *spec, json_t *volume_name)
{
    const char *mode = dc_json_str(spec->origin, "spec.volumeMode");
    json_t *size = json_string(dc_json_text_or_empty(spec->origin, "spec.capacity.storage"));
    json_t *body =
        json_pack("{so ss so ss so}", "accessModes", copy_access_modes(spec->origin),
                  "storageClassName", "", "volumeName", volume_name, "volumeMode",
                  mode ? mode : "Filesystem", "resources", dc_build_storage_request(size));
    json_t *labels =
        json_pack("{ss ss}", DC_LABEL_MANAGED_BY, DC_CONTROLLER, DC_LABEL_NO_BACKUP, "true");
    json_t *metadata = json_pack("{ss ss so}", "name", spec->claim, "namespace",
                                 spec->volumes_ns, "labels", labels);

    return dc_assemble_object(DC_KUBE_PVC, metadata, body);
}

json_t *dc_duplicate_pv_make_claim(const struct dc_duplicate_pv_spec *spec)
{
    return make_claim(spec, make_volume_name(spec));
}

/* --- Placeholders --- */

/* The prefix of a placeholder's volumeName. No PV has such a name. */
#define PLACEHOLDER_PREFIX "decant-placeholder-"

json_t *dc_placeholder_make(const struct dc_duplicate_pv_spec *spec)
{
    return make_claim(spec, json_sprintf(PLACEHOLDER_PREFIX "%s", dc_uid(spec->origin)));
}

const char *dc_placeholder_get_origin(const json_t *claim)
{
    const char *name = dc_json_text_or_empty(claim, "spec.volumeName");
    const size_t length = strlen(PLACEHOLDER_PREFIX);

    return strncmp(name, PLACEHOLDER_PREFIX, length) == 0 ? name + length : NULL;
}
