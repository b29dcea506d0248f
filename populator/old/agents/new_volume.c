// SPDX-License-Identifier: Apache-2.0
/* agents/new_volume.c - marks, binds and returns the volumes of hidden claims. */
#include "agents/new_volume.h"

#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "kube/patch.h"
#include "runtime/names.h"

/* Clocks of two API servers may differ: what is older than a claim by more was not made for it. */
#define CLOCKS_DIFFER_MS 60000

/* --- A claim that only its own volume is bound to --- */

/* The annotation came before the field, and has precedence: GetPersistentVolumeClass(). */
static const char *class_of(const json_t *volume)
{
    const char *old = dc_json_annotation(volume, "volume.beta.kubernetes.io/storage-class");

    return old ? old : dc_json_text_or_empty(volume, "spec.storageClassName");
}

bool dc_new_volume_at_risk(const struct dc_caches *caches, const char *class)
{
    const json_t *c = dc_kube_cache_get(caches->classes, NULL, class);

    if (dc_json_text_is(c, "volumeBindingMode", "WaitForFirstConsumer"))
        return false;
    for (void *it = dc_kube_cache_first(caches->volumes); it;
         it = dc_kube_cache_next(caches->volumes, it)) {
        if (!dc_kube_cache_mentions(it, "\"Available\""))
            continue;
        const json_t *v = dc_kube_cache_object(it);

        if (!dc_json_at(v, "spec.claimRef") && strcmp(class_of(v), class) == 0)
            return true;
    }
    return false;
}

bool dc_new_volume_is_retained(const struct dc_caches *caches, const char *class)
{
    return !dc_json_text_is(dc_kube_cache_get(caches->classes, NULL, class), "reclaimPolicy",
                            "Delete");
}

bool dc_new_volume_announce(json_t *annotations, const char *provisioner)
{
    return dc_json_put(annotations, DC_NOTE_PROVISIONER, json_string(provisioner)) &&
           dc_json_put(annotations, DC_NOTE_BETA_PROVISIONER, json_string(provisioner));
}

bool dc_new_volume_mark(json_t *annotations, const char *provisioner)
{
    return dc_json_put(annotations, DC_NOTE_BIND_COMPLETED, json_string("not yet")) &&
           (!provisioner || dc_new_volume_announce(annotations, provisioner));
}

bool dc_new_volume_is_awaited(const json_t *claim)
{
    return dc_json_annotation(claim, DC_NOTE_BIND_COMPLETED) &&
           !dc_json_text_or_empty(claim, "spec.volumeName")[0];
}

bool dc_new_volume_is_deferred(const json_t *claim)
{
    return dc_new_volume_is_awaited(claim) && !dc_json_annotation(claim, DC_NOTE_PROVISIONER);
}

int dc_new_volume_ask(const json_t *claim, const char *provisioner, json_t **ret,
                      struct dc_err *err)
{
    DC_AUTO(dc_kube_patch_done) struct dc_kube_patch patch = dc_kube_patch();

    dc_kube_patch_test_identity(&patch, claim, false);
    dc_kube_patch_add(&patch, json_string(provisioner), "metadata", "annotations",
                      DC_NOTE_PROVISIONER);
    dc_kube_patch_add(&patch, json_string(provisioner), "metadata", "annotations",
                      DC_NOTE_BETA_PROVISIONER);
    return dc_kube_patch_take(&patch, ret, err);
}

/* The first volume that mentions the text and has it there; NULL: none. */
static json_t *find_volume(const struct dc_kube_cache *volumes, const char *path,
                           const char *text)
{
    for (void *it = dc_kube_cache_first(volumes); it; it = dc_kube_cache_next(volumes, it)) {
        if (!dc_kube_cache_mentions(it, text))
            continue;
        json_t *v = dc_kube_cache_object(it);

        if (dc_json_text_is(v, path, text))
            return v;
    }
    return NULL;
}

json_t *dc_new_volume_find(const struct dc_kube_cache *volumes, const json_t *claim)
{
    const char *uid = dc_json_text_or_empty(claim, "metadata.uid");

    return uid[0] ? find_volume(volumes, "spec.claimRef.uid", uid) : NULL;
}

int dc_new_volume_bind(const json_t *claim, const json_t *volume, json_t **ret,
                       struct dc_err *err)
{
    DC_AUTO(dc_kube_patch_done) struct dc_kube_patch patch = dc_kube_patch();
    const char *mark = dc_json_annotation(claim, DC_NOTE_BIND_COMPLETED);

    dc_kube_patch_test_identity(&patch, claim, false);
    dc_kube_patch_test(&patch, json_string(mark ? mark : ""), "metadata", "annotations",
                       DC_NOTE_BIND_COMPLETED);
    dc_kube_patch_remove(&patch, "metadata", "annotations", DC_NOTE_BIND_COMPLETED);
    dc_kube_patch_add(&patch, json_string(dc_json_text_or_empty(volume, "metadata.name")),
                      "spec", "volumeName");
    return dc_kube_patch_take(&patch, ret, err);
}

/* --- A volume of somebody else --- */

static bool is_older(const json_t *volume, const json_t *claim)
{
    int64_t made, asked;

    return dc_clock_parse(dc_json_text_or_empty(volume, "metadata.creationTimestamp"), &made) &&
           dc_clock_parse(dc_json_text_or_empty(claim, "metadata.creationTimestamp"), &asked) &&
           made + CLOCKS_DIFFER_MS < asked;
}

/*
 * A provisioner makes the PersistentVolume with the claim in it and with its own name as an annotation
 * (sig-storage-lib-external-provisioner, provisionClaimOperation), by which it knows what it may
 * delete. Names prove nothing: they are an option of the provisioner. kube-controller-manager notes
 * what it has bound by its own choice (component-helpers, GetBindVolumeToClaim).
 */
bool dc_volume_is_foreign(const json_t *volume, const json_t *claim)
{
    const char *uid = dc_json_text_or_empty(claim, "metadata.uid");

    if (!uid[0] || !dc_json_text_is(volume, "spec.claimRef.uid", uid))
        return false;
    return dc_json_annotation(volume, DC_NOTE_BOUND_BY_CONTROLLER) ||
           !dc_json_annotation(volume, DC_NOTE_PROVISIONED_BY) || is_older(volume, claim);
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

int dc_volume_return(const json_t *volume, const json_t *claim, const char *uid, json_t **ret,
                     struct dc_err *err)
{
    DC_AUTO(dc_kube_patch_done) struct dc_kube_patch patch = dc_kube_patch();

    dc_kube_patch_test_identity(&patch, volume, false);
    dc_kube_patch_test(&patch, json_string(dc_json_text_or_empty(claim, "metadata.uid")),
                       "spec", "claimRef", "uid");
    /* Without a UID: a claim that is not there yet, and so no reason to reclaim the volume. */
    dc_kube_patch_replace(&patch,
                          json_pack("{ss ss ss so}", "apiVersion", "v1", "kind",
                                    "PersistentVolumeClaim", "namespace",
                                    dc_json_text_or_empty(claim, "metadata.namespace"), "name",
                                    json_sprintf(DC_RETURNED_NAME_PREFIX "%s", uid)),
                          "spec", "claimRef");
    return dc_kube_patch_take(&patch, ret, err);
}

int dc_volume_free(const json_t *volume, json_t **ret, struct dc_err *err)
{
    DC_AUTO(dc_kube_patch_done) struct dc_kube_patch patch = dc_kube_patch();

    dc_kube_patch_test_identity(&patch, volume, false);
    dc_kube_patch_test(&patch, json_string(dc_json_text_or_empty(volume, "spec.claimRef.name")),
                       "spec", "claimRef", "name");
    dc_kube_patch_remove(&patch, "spec", "claimRef");
    if (dc_json_annotation(volume, DC_NOTE_BOUND_BY_CONTROLLER))
        dc_kube_patch_remove(&patch, "metadata", "annotations", DC_NOTE_BOUND_BY_CONTROLLER);
    return dc_kube_patch_take(&patch, ret, err);
}

/* --- Until it is free --- */

json_t *dc_volume_find_returned(const struct dc_kube_cache *volumes, const char *uid)
{
    char name[DC_RETURNED_NAME_SIZE];

    (void)snprintf(name, sizeof name, DC_RETURNED_NAME_PREFIX "%s", uid);
    return find_volume(volumes, "spec.claimRef.name", name);
}
