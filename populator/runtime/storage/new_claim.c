// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/storage/new_claim.c - adapts a new PVC to the cluster's policies, provisioners and
 * drivers.
 */
#include "runtime/storage/new_claim.h"

#include <string.h>

#include "base/num.h"
#include "base/text/json.h"
#include "kube/object.h"
#include "runtime/process/runtime.h"
#include "runtime/storage/storage_class.h"

int dc_check_copied_key(const char *key, struct dc_err *err)
{
    static const char *const reserved[] = {DC_PREFIX, "volume.kubernetes.io/",
                                           "volume.beta.kubernetes.io/", "pv.kubernetes.io/",
                                           "kubectl.kubernetes.io/"};

    for (size_t i = 0; i < DC_LEN(reserved); i++)
        if (strncmp(key, reserved[i], strlen(reserved[i])) == 0)
            return dc_fail(
                err, DC_BAD_INPUT, 0,
                "%s cannot be copied to temporary PVCs: names that begin with %s are reserved",
                key, reserved[i]);
    if (!key[0] || strcmp(key, DC_LABEL_NO_BACKUP) == 0)
        return dc_fail(err, DC_BAD_INPUT, 0, "\"%s\" cannot be copied to temporary PVCs", key);
    return 0;
}

bool dc_is_key_copied_for_class(const json_t *class, const char *where, const char *key)
{
    struct dc_err ignored = {0};

    return dc_class_uses_metadata_key(class, where, key) &&
           dc_check_copied_key(key, &ignored) == 0;
}

static bool should_copy_key(const struct dc_opt_list *listed, const json_t *class,
                            const char *where, const char *key)
{
    for (size_t i = 0; i < listed->n; i++)
        if (strcmp(listed->item[i], key) == 0)
            return true;
    return dc_is_key_copied_for_class(class, where, key);
}

/* Copies the required "labels" or "annotations" from `user`, without overwriting any. */
static void copy_selected_keys(json_t *claim, const json_t *user, const json_t *class,
                               const char *where, const struct dc_opt_list *listed)
{
    json_t *metadata = json_object_get(claim, "metadata"), *value;
    const json_t *own = json_object_get(metadata, where);
    /* Work on a copy, because other objects may share `own`. */
    dc_autojson json_t *all = own ? json_deep_copy(own) : json_object();
    const char *key;

    json_object_foreach (json_object_get(json_object_get(user, "metadata"), where), key,
                         value) {
        if (!json_object_get(all, key) && should_copy_key(listed, class, where, key))
            json_object_set(all, key, value);
    }
    if (json_object_size(all) != json_object_size(own))
        json_object_set(metadata, where, all);
}

/*
 * csi-provisioner fails a PVC whose selected node has no topology keys if the driver advertises
 * topology, as Ceph RBD does (pkg/controller/topology.go).
 */
static bool refuses_node(struct dc_view *view, const json_t *class, const char *node)
{
    if (!node || dc_json_text_is(class, "volumeBindingMode", "WaitForFirstConsumer"))
        return false;
    const json_t *drivers =
        dc_json_at(dc_view_get(view, DC_KUBE_CSINODE, NULL, node), "spec.drivers");
    const json_t *driver =
        dc_json_find(drivers, "name", dc_json_text_or_empty(class, "provisioner"));

    return driver && json_array_size(json_object_get(driver, "topologyKeys")) == 0;
}

/* Returns the PVC's StorageClass, or the default class that the API server will assign. */
static const json_t *find_class(struct dc_view *view, const json_t *claim)
{
    if (dc_json_str(claim, "spec.storageClassName"))
        return dc_class_of(view, claim);
    return dc_default_class(dc_view_all(view, DC_KUBE_STORAGECLASS),
                            DC_ANNOTATION_DEFAULT_CLASS);
}

static bool fit_to_class(struct dc_view *view, json_t *claim, const json_t *class)
{
    char front[DC_CLASS_NAME_SIZE];

    if (!dc_is_our_claim(claim) && !dc_references_cdi_source(claim)) {
        if (refuses_node(view, class, dc_json_annotation(claim, DC_ANNOTATION_SELECTED_NODE)))
            (void)json_object_del(dc_json_at(claim, "metadata.annotations"),
                                  DC_ANNOTATION_SELECTED_NODE);
        return true;
    }
    return dc_json_str(claim, "spec.volumeName") || !dc_class_needs_front(view, class) ||
           dc_json_put(json_object_get(claim, "spec"), "storageClassName",
                       json_string(dc_front_name(dc_name(class), front)));
}

void dc_create_claim(struct dc_view *view, const json_t *user, json_t *claim,
                     struct dc_outcome *out)
{
    dc_autojson json_t *made = claim;
    const json_t *class = find_class(view, made);
    const bool complete = dc_exclude_existing_volumes(made) && fit_to_class(view, made, class);

    copy_selected_keys(made, user, class, "labels", &view->config->copy_labels);
    copy_selected_keys(made, user, class, "annotations", &view->config->copy_annotations);
    dc_create(out, DC_KUBE_PVC, complete ? dc_steal(made) : NULL);
}

void dc_create_scratch_claim(struct dc_view *view, const json_t *user, json_t *claim,
                             struct dc_outcome *out)
{
    if (dc_json_text_is(find_class(view, claim), "provisioner", "csi.trident.netapp.io"))
        dc_json_put(dc_json_object_at(json_object_get(claim, "metadata"), "annotations"),
                    DC_ANNOTATION_SKIP_RECOVERY, json_string("true"));
    dc_create_claim(view, user, claim, out);
}
