// SPDX-License-Identifier: Apache-2.0
/*
 * claims/upkeep/front_classes.c - creates and deletes front classes: see
 * runtime/storage/storage_class.h.
 */
#include "claims/upkeep/front_classes.h"

#include <string.h>

#include "base/text/json.h"
#include "kube/object.h"
#include "runtime/process/runtime.h"
#include "runtime/storage/drivers.h"
#include "runtime/storage/storage_class.h"
#include "shared/volumes/node_selection.h"

/*
 * A CSI driver is often installed after its StorageClasses, so a provisioner with "csi" in its
 * name gets no front class.
 */
static bool needs_front_class(struct dc_view *view, const json_t *class)
{
    const char *provisioner = dc_json_text_or_empty(class, "provisioner");

    return dc_class_lacks_csi(class) || !(strcasestr(provisioner, "csi") ||
                                          dc_driver_traits(provisioner)->isolates_volumes ||
                                          dc_driver_is_installed(view, provisioner));
}

/*
 * Builds the front class. For static PVs it uses Immediate binding, because the scheduler does
 * not know which PVs are labelled as fillable.
 */
static json_t *make_front_class(const json_t *class, const char *name)
{
    const char *binding_mode =
        dc_class_is_static(class) ? "Immediate" : dc_json_str(class, "volumeBindingMode");
    json_t *labels =
        json_pack("{ss ss}", DC_LABEL_MANAGED_BY, DC_CONTROLLER, DC_LABEL_NO_BACKUP, "true");
    json_t *metadata =
        json_pack("{ss so s[o]}", "name", name, "labels", labels, "ownerReferences",
                  dc_owner_ref(DC_KUBE_STORAGECLASS, class, false));
    json_t *parameters = json_pack("{ss}", "storageClassName", dc_name(class));

    return json_pack("{ss ss so ss so ss* sO* sO* sO*}", "apiVersion", "storage.k8s.io/v1",
                     "kind", "StorageClass", "metadata", metadata, "provisioner",
                     DC_FRONT_PROVISIONER, "parameters", parameters, "volumeBindingMode",
                     binding_mode, "allowedTopologies",
                     json_object_get(class, "allowedTopologies"), "reclaimPolicy",
                     json_object_get(class, "reclaimPolicy"), "allowVolumeExpansion",
                     json_object_get(class, "allowVolumeExpansion"));
}

static void add_waiting_key(const json_t *claim, struct dc_keys *ret)
{
    if ((dc_is_our_claim(claim) || dc_references_cdi_source(claim)) &&
        !dc_json_str(claim, "spec.volumeName"))
        dc_keys_add(ret, NULL, dc_json_str(claim, "spec.storageClassName"));
}

static void reconcile_class(struct dc_view *view, const json_t *class, void *state,
                            struct dc_outcome *out)
{
    static const struct dc_index waiting = {DC_KUBE_PVC, add_waiting_key};
    char name[DC_CLASS_NAME_SIZE];
    const json_t *front =
        dc_view_get(view, DC_KUBE_STORAGECLASS, NULL, dc_front_name(dc_name(class), name));

    (void)state;
    out->finished = true;
    if (!view->config->release && needs_front_class(view, class)) {
        if (!front && !dc_json_is_deleting(class))
            dc_create(out, DC_KUBE_STORAGECLASS, make_front_class(class, name));
    } else if (dc_get_real_class_name(front) && dc_is_owned_by(front, class) &&
               !dc_json_is_deleting(front) &&
               (view->config->release || dc_view_count(view, &waiting, NULL, name) == 0)) {
        dc_delete(out, DC_KUBE_STORAGECLASS, front);
    }
}

static bool select_class(const struct dc_runtime_config *config, const json_t *class)
{
    (void)config;
    return !dc_get_real_class_name(class);
}

const struct dc_reconciler dc_front_reconciler = {
    .kind = DC_KUBE_STORAGECLASS,
    .selects = select_class,
    .log_key = "class",
    .reconcile = reconcile_class,
};
