// SPDX-License-Identifier: Apache-2.0
/*
 * shared/volumes/scratch_class.c - decides which StorageClasses can substitute for each other.
 */
#include "shared/volumes/scratch_class.h"

#include <string.h>

#include "base/num.h"
#include "runtime/storage/private_storage.h"
#include "runtime/storage/traits.h"
#include "shared/volumes/class_traits.h"

#define CSI_PREFIX "csi.storage.k8s.io/"

/* The CSI node Secrets: their StorageClass parameters, and the matching field of a PV. */
static const struct {
    const char *name, *ns, *in_volume;
} node_secrets[] = {
    {CSI_PREFIX "node-stage-secret-name", CSI_PREFIX "node-stage-secret-namespace",
     "spec.csi.nodeStageSecretRef.name"},
    {CSI_PREFIX "node-publish-secret-name", CSI_PREFIX "node-publish-secret-namespace",
     "spec.csi.nodePublishSecretRef.name"},
};

static bool have_same_parameter(const json_t *a, const json_t *b, const char *parameter)
{
    const char *of_a = dc_class_parameter(a, parameter),
               *of_b = dc_class_parameter(b, parameter);

    return of_a && of_b ? strcmp(of_a, of_b) == 0 : of_a == of_b;
}

static bool is_encrypted(const json_t *class)
{
    return dc_parameter_is_on(dc_class_parameter(class, "encrypted"));
}

/*
 * Returns whether two StorageClasses use the same encryption keys. "encrypted" matters only
 * with a node Secret; otherwise the storage encrypts transparently, as EBS does.
 */
static bool have_same_keys(const json_t *a, const json_t *b)
{
    for (size_t i = 0; i < DC_LEN(node_secrets); i++) {
        if (!have_same_parameter(a, b, node_secrets[i].name) ||
            !have_same_parameter(a, b, node_secrets[i].ns))
            return false;
        if (dc_class_parameter(a, node_secrets[i].name) && is_encrypted(a) != is_encrypted(b))
            return false;
    }
    return have_same_parameter(a, b, "encryptionKMSID");
}

/*
 * Compares a StorageClass's encryption settings with a PV whose own class is gone. Templated
 * Secret names never match.
 */
static bool matches_volume(const json_t *class, const json_t *volume)
{
    const bool has_luks =
        dc_parameter_is_on(dc_json_str(volume, "spec.csi.volumeAttributes.encrypted"));

    for (size_t i = 0; i < DC_LEN(node_secrets); i++) {
        const char *secret = dc_class_parameter(class, node_secrets[i].name);

        if (!dc_json_text_is(volume, node_secrets[i].in_volume, secret ? secret : "") ||
            (secret && is_encrypted(class) != has_luks))
            return false;
    }
    return true;
}

/*
 * Returns the PV's StorageClass, or NULL if it was deleted or was recreated with other
 * encryption settings.
 */
static const json_t *find_own_class(struct dc_view *view, const json_t *volume)
{
    const json_t *class = dc_class_of(view, volume);

    return dc_json_compare_creation(class, volume) <= 0 || matches_volume(class, volume) ? class
                                                                                         : NULL;
}

bool dc_class_has_keys_of(struct dc_view *view, const json_t *class, const json_t *volume)
{
    const json_t *own = find_own_class(view, volume);

    return own ? have_same_keys(class, own) : matches_volume(class, volume);
}

static bool have_same_parameters(const json_t *a, const json_t *b)
{
    json_t *of_a = json_object_get(a, "parameters"), *of_b = json_object_get(b, "parameters");

    return json_object_size(of_a) + json_object_size(of_b) == 0 || json_equal(of_a, of_b);
}

static bool driver_has_other_keys(struct dc_view *view, const json_t *class, const char *driver)
{
    const json_t *classes = dc_view_all(view, DC_KUBE_STORAGECLASS), *other;
    size_t i;

    json_array_foreach (classes, i, other)
        if (dc_json_text_is(other, "provisioner", driver) && !have_same_keys(class, other))
            return true;
    return false;
}

static bool can_read_source(struct dc_view *view, const json_t *class,
                            const struct dc_scratch_source *source)
{
    const json_t *own = find_own_class(view, source->volume);

    if (own)
        return have_same_parameters(class, own);
    if (source->volume)
        return matches_volume(class, source->volume);
    /* Kubernetes itself would restore the snapshot into the class that the user has chosen. */
    return strcmp(dc_name(class), source->target_class) == 0 ||
           !driver_has_other_keys(view, class, source->driver);
}

/*
 * claims/handovers/released_volumes.c deletes a retained scratch volume if its storage is
 * private.
 */
static bool can_be_cleaned_up(struct dc_view *view, const json_t *class,
                              const struct dc_scratch_source *source)
{
    return dc_json_text_is(source->volume, "spec.volumeMode", "Block") ||
           !dc_class_may_keep_copies(
               class, dc_view_get(view, DC_KUBE_CSIDRIVER, NULL, source->driver));
}

static bool is_usable(struct dc_view *view, const json_t *class,
                      const struct dc_scratch_source *source)
{
    const enum dc_tenancy tenancy = dc_lookup_class_traits(view, class).tenancy;
    char ignored[64];

    return dc_json_text_is(class, "provisioner", source->driver) &&
           !dc_class_shares_storage(class, ignored, sizeof ignored) &&
           !dc_class_has_per_pvc_secret(class, tenancy, ignored, sizeof ignored) &&
           (source->is_snapshot || tenancy != DC_TENANCY_KEYS) &&
           can_read_source(view, class, source);
}

const json_t *dc_scratch_classes(struct dc_view *view, const struct dc_scratch_source *source)
{
    const json_t *classes = dc_view_all(view, DC_KUBE_STORAGECLASS);
    const char *own = dc_json_str(source->volume, "spec.storageClassName");
    json_t *usable = json_array(), *last_resort = NULL, *class;
    size_t i;

    json_array_foreach (classes, i, class) {
        const bool is_first = strcmp(dc_name(class), own ? own : source->target_class) == 0;

        if (!is_usable(view, class, source))
            continue;
        if (can_be_cleaned_up(view, class, source))
            (void)json_array_insert(usable, is_first ? 0 : json_array_size(usable), class);
        else if (is_first && source->is_snapshot)
            last_resort = class;
    }
    /*
     * Fall back to a class with Retain. Leaving a PV behind and reporting it is better than
     * rejecting the snapshot.
     */
    if (last_resort && json_array_size(usable) == 0)
        (void)json_array_append(usable, last_resort);
    return dc_view_hold(view, usable);
}
