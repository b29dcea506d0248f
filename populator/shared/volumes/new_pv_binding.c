// SPDX-License-Identifier: Apache-2.0
/*
 * shared/volumes/new_pv_binding.c - binds temporary PVCs to new PVs, and releases PVs that were
 * bound by mistake.
 */
#include "shared/volumes/new_pv_binding.h"

#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "base/text/text_list.h"
#include "base/time/clock.h"
#include "kube/object.h"
#include "kube/patch.h"
#include "runtime/names.h"
#include "runtime/process/runtime.h"
#include "runtime/storage/kept_volume.h"
#include "shared/volumes/node_selection.h"
#include "shared/volumes/unreachable_volumes.h"

/*
 * The allowed clock skew between API servers. A PV that predates a PVC by more was not
 * provisioned for it.
 */
#define MAX_CLOCK_SKEW_MS 60000

/* --- Binding a PVC only to its own PV --- */

/*
 * Returns a PV's StorageClass. The beta annotation takes precedence, as in Kubernetes'
 * GetPersistentVolumeClass().
 */
static const char *get_class_name(const json_t *volume)
{
    const char *old = dc_json_annotation(volume, DC_ANNOTATION_BETA_CLASS);

    return old ? old : dc_json_text_or_empty(volume, "spec.storageClassName");
}

static void add_available_key(const json_t *volume, struct dc_keys *ret)
{
    if (!dc_json_at(volume, "spec.claimRef") &&
        dc_json_text_is(volume, "status.phase", "Available"))
        dc_keys_add(ret, NULL, get_class_name(volume));
}

static const struct dc_index available = {DC_KUBE_PV, add_available_key};

bool dc_could_bind_existing_pv(struct dc_view *view, const char *class)
{
    const json_t *c = dc_view_get(view, DC_KUBE_STORAGECLASS, NULL, class);

    return !dc_json_text_is(c, "volumeBindingMode", "WaitForFirstConsumer") &&
           dc_view_count(view, &available, NULL, class) > 0;
}

bool dc_new_volume_is_retained(struct dc_view *view, const char *class)
{
    return !dc_json_text_is(dc_view_get(view, DC_KUBE_STORAGECLASS, NULL, class),
                            "reclaimPolicy", "Delete");
}

void dc_annotate_provisioner(json_t *annotations, const char *provisioner)
{
    dc_json_put(annotations, DC_ANNOTATION_PROVISIONER, json_string(provisioner));
    dc_json_put(annotations, DC_ANNOTATION_BETA_PROVISIONER, json_string(provisioner));
}

void dc_annotate_for_new_volume(json_t *annotations, const char *provisioner)
{
    dc_json_put(annotations, DC_ANNOTATION_BIND_COMPLETED, json_string("not yet"));
    if (provisioner)
        dc_annotate_provisioner(annotations, provisioner);
}

bool dc_new_volume_is_awaited(const json_t *claim)
{
    return dc_json_annotation(claim, DC_ANNOTATION_BIND_COMPLETED) &&
           !dc_json_text_or_empty(claim, "spec.volumeName")[0];
}

bool dc_new_volume_is_deferred(const json_t *claim)
{
    return dc_new_volume_is_awaited(claim) &&
           !dc_json_annotation(claim, DC_ANNOTATION_PROVISIONER) &&
           !dc_json_annotation(claim, DC_ANNOTATION_MADE_IN);
}

void dc_request_provisioning(const json_t *claim, const char *provisioner,
                             struct dc_outcome *out)
{
    DC_AUTO(dc_kube_patch_done) struct dc_kube_patch patch = dc_kube_patch();

    dc_kube_patch_add(&patch, json_string(provisioner), "metadata", "annotations",
                      DC_ANNOTATION_PROVISIONER);
    dc_kube_patch_add(&patch, json_string(provisioner), "metadata", "annotations",
                      DC_ANNOTATION_BETA_PROVISIONER);
    dc_patch(out, DC_KUBE_PVC, claim, &patch);
}

/* Indexes a PV by the UID in its claimRef, or by the name if there is no UID. */
static void add_claim_key(const json_t *volume, struct dc_keys *ret)
{
    const json_t *claim = dc_json_at(volume, "spec.claimRef");
    const char *uid = dc_json_str(claim, "uid");

    dc_keys_add(ret, NULL, uid ? uid : dc_json_str(claim, "name"));
}

static const json_t *find_volume(struct dc_view *view, const char *uid_or_name)
{
    static const struct dc_index by_claim = {DC_KUBE_PV, add_claim_key};

    return json_array_get(dc_view_find(view, &by_claim, NULL, uid_or_name), 0);
}

const json_t *dc_new_volume_find(struct dc_view *view, const json_t *claim)
{
    const char *uid = dc_json_text_or_empty(claim, "metadata.uid");

    return uid[0] ? find_volume(view, uid) : NULL;
}

void dc_new_volume_bind(const json_t *claim, const json_t *volume, struct dc_outcome *out)
{
    DC_AUTO(dc_kube_patch_done) struct dc_kube_patch patch = dc_kube_patch();
    const char *mark = dc_json_annotation(claim, DC_ANNOTATION_BIND_COMPLETED);

    dc_kube_patch_test(&patch, json_string(mark ? mark : ""), "metadata", "annotations",
                       DC_ANNOTATION_BIND_COMPLETED);
    dc_kube_patch_remove(&patch, "metadata", "annotations", DC_ANNOTATION_BIND_COMPLETED);
    dc_kube_patch_add(&patch, json_string(dc_json_text_or_empty(volume, "metadata.name")),
                      "spec", "volumeName");
    dc_patch(out, DC_KUBE_PVC, claim, &patch);
}

bool dc_is_read_only(const json_t *object)
{
    const json_t *modes = dc_json_at(object, "spec.accessModes"), *mode;
    size_t i;

    json_array_foreach (modes, i, mode)
        if (!json_is_string(mode) || strcmp(json_string_value(mode), "ReadOnlyMany") != 0)
            return false;
    return json_array_size(modes) > 0;
}

json_t *dc_make_claim_ref(const json_t *claim)
{
    return json_pack("{ss ss ss ss ss ss}", "apiVersion", "v1", "kind", "PersistentVolumeClaim",
                     "namespace", dc_namespace(claim), "name", dc_name(claim), "uid",
                     dc_uid(claim), "resourceVersion",
                     dc_json_text_or_empty(claim, "metadata.resourceVersion"));
}

static void add_claim_name_key(const json_t *volume, struct dc_keys *ret)
{
    const char *name = dc_json_text_or_empty(volume, "spec.claimRef.name");

    if (dc_json_str(volume, "spec.claimRef.uid") &&
        strncmp(name, DC_TEMPORARY_PVC_NAME_PREFIX, strlen(DC_TEMPORARY_PVC_NAME_PREFIX)) == 0)
        dc_keys_add(ret, dc_json_str(volume, "spec.claimRef.namespace"), name);
}

const json_t *dc_find_earlier_volumes(struct dc_view *view, const char *claim_uid)
{
    static const struct dc_index by_claim_name = {DC_KUBE_PV, add_claim_name_key};
    char name[DC_TEMPORARY_PVC_NAME_SIZE];

    return dc_view_find(view, &by_claim_name, view->config->volumes_ns,
                        dc_temporary_pvc_name(claim_uid, name));
}

void dc_patch_claim_ref(struct dc_kube_patch *patch, const json_t *volume, const json_t *claim)
{
    dc_kube_patch_test_identity(patch, volume, true);
    dc_kube_patch_replace(patch, dc_make_claim_ref(claim), "spec", "claimRef");
}

/* --- Static volumes --- */

static bool has_fillable_label(const json_t *volume)
{
    const char *mark = dc_json_label(volume, DC_LABEL_FILLABLE);

    return mark && strcmp(mark, "true") == 0;
}

/*
 * Returns whether the PV offers the PVC's access modes. A ReadOnlyMany PVC is populated through
 * a ReadWriteOnce temporary PVC.
 */
static bool has_access_modes(const json_t *volume, const json_t *claim)
{
    const json_t *offered = dc_json_at(volume, "spec.accessModes"), *mode;
    size_t i;

    if (dc_is_read_only(claim))
        return dc_json_strings_contain(offered, "ReadWriteOnce");
    json_array_foreach (dc_json_at(claim, "spec.accessModes"), i, mode)
        if (!dc_json_strings_contain(offered, json_string_value(mode)))
            return false;
    return true;
}

/*
 * Applies the checks that Kubernetes makes before binding (checkVolumeSatisfyClaim in
 * pv_controller.go).
 */
static bool pv_satisfies_pvc(const json_t *volume, const json_t *claim)
{
    static const char *const same[] = {"spec.volumeMode", "spec.volumeAttributesClassName"};

    for (size_t i = 0; i < DC_LEN(same); i++)
        if (!dc_json_text_is(volume, same[i], dc_json_text_or_empty(claim, same[i])))
            return false;
    return !dc_json_is_deleting(volume) && has_access_modes(volume, claim) &&
           dc_json_quantity(volume, "spec.capacity.storage") >=
               dc_json_quantity(claim, "spec.resources.requests.storage");
}

/*
 * A released PV with the Delete policy is not reusable, because a local provisioner is about to
 * erase and replace it.
 */
bool dc_static_volume_is_reusable(const json_t *volume)
{
    return has_fillable_label(volume) && dc_volume_is_retained(volume) &&
           !dc_json_is_deleting(volume) && !dc_json_annotation(volume, DC_ANNOTATION_KEPT);
}

const char *dc_find_fillable_static_pv(struct dc_view *view, const char *class,
                                       const json_t *claim)
{
    static const char size[] = "spec.capacity.storage";
    const json_t *volumes = dc_view_find(view, &available, NULL, class), *volume, *best = NULL;
    size_t i;

    json_array_foreach (dc_find_earlier_volumes(view, dc_uid(claim)), i, volume)
        if (dc_static_volume_is_reusable(volume) && pv_satisfies_pvc(volume, claim) &&
            !dc_volume_has_no_node(view, volume))
            return dc_name(volume);
    json_array_foreach (volumes, i, volume)
        if (has_fillable_label(volume) && pv_satisfies_pvc(volume, claim) &&
            (!best || dc_json_quantity(volume, size) < dc_json_quantity(best, size)) &&
            !dc_volume_has_no_node(view, volume))
            best = volume;
    return dc_name(best);
}

/* --- Existing PVs that were bound by mistake --- */

static bool pv_predates_pvc(const json_t *volume, const json_t *claim)
{
    int64_t made, asked;

    return dc_clock_parse(dc_json_text_or_empty(volume, "metadata.creationTimestamp"), &made) &&
           dc_clock_parse(dc_json_text_or_empty(claim, "metadata.creationTimestamp"), &asked) &&
           made + MAX_CLOCK_SKEW_MS < asked;
}

/*
 * A provisioner creates a PV with the claimRef set and a provisioned-by annotation
 * (sig-storage-lib-external-provisioner, provisionClaimOperation). kube-controller-manager adds
 * bound-by-controller when it picks an existing PV (component-helpers, GetBindVolumeToClaim).
 * The PV's name is no evidence, because provisioners can configure it.
 */
bool dc_volume_is_foreign(const json_t *volume, const json_t *claim)
{
    const char *uid = dc_json_text_or_empty(claim, "metadata.uid");

    if (!uid[0] || !dc_json_text_is(volume, "spec.claimRef.uid", uid))
        return false;
    if (dc_json_annotation(claim, DC_ANNOTATION_STATIC))
        return !has_fillable_label(volume);
    return dc_json_annotation(volume, DC_ANNOTATION_BOUND_BY_CONTROLLER) ||
           !dc_json_annotation(volume, DC_ANNOTATION_PROVISIONED_BY) ||
           pv_predates_pvc(volume, claim);
}

bool dc_volume_is_returned(const json_t *volume, const char *volumes_ns, const char **ret_uid)
{
    const size_t prefix = strlen(DC_RETURNED_NAME_PREFIX);
    const char *name = dc_json_text_or_empty(volume, "spec.claimRef.name");

    if (strncmp(name, DC_RETURNED_NAME_PREFIX, prefix) != 0 ||
        !dc_json_text_is(volume, "spec.claimRef.namespace", volumes_ns))
        return false;
    *ret_uid = name + prefix;
    return true;
}

void dc_return_foreign_volume(const json_t *volume, const json_t *claim, const char *uid,
                              struct dc_outcome *out)
{
    DC_AUTO(dc_kube_patch_done) struct dc_kube_patch patch = dc_kube_patch();

    dc_kube_patch_test(&patch, json_string(dc_json_text_or_empty(claim, "metadata.uid")),
                       "spec", "claimRef", "uid");
    /*
     * A claimRef without a UID refers to a future PVC, so Kubernetes does not reclaim the PV.
     */
    dc_kube_patch_replace(&patch,
                          json_pack("{ss ss ss so}", "apiVersion", "v1", "kind",
                                    "PersistentVolumeClaim", "namespace",
                                    dc_json_text_or_empty(claim, "metadata.namespace"), "name",
                                    json_sprintf(DC_RETURNED_NAME_PREFIX "%s", uid)),
                          "spec", "claimRef");
    dc_patch(out, DC_KUBE_PV, volume, &patch);
}

void dc_volume_clear_reservation(const json_t *volume, struct dc_outcome *out)
{
    DC_AUTO(dc_kube_patch_done) struct dc_kube_patch patch = dc_kube_patch();

    dc_kube_patch_test(&patch, json_string(dc_json_text_or_empty(volume, "spec.claimRef.name")),
                       "spec", "claimRef", "name");
    dc_kube_patch_remove(&patch, "spec", "claimRef");
    if (dc_json_annotation(volume, DC_ANNOTATION_BOUND_BY_CONTROLLER))
        dc_kube_patch_remove(&patch, "metadata", "annotations",
                             DC_ANNOTATION_BOUND_BY_CONTROLLER);
    dc_patch(out, DC_KUBE_PV, volume, &patch);
}

const json_t *dc_volume_find_returned(struct dc_view *view, const char *uid)
{
    char name[DC_RETURNED_NAME_SIZE];

    (void)snprintf(name, sizeof name, DC_RETURNED_NAME_PREFIX "%s", uid);
    return find_volume(view, name);
}
