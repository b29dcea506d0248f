// SPDX-License-Identifier: Apache-2.0
/* datavolumes/choose_class.c - see choose_class.h. */
#include "datavolumes/choose_class.h"

#include <stdio.h>
#include <string.h>

#include "profiles/config.h"

#define NOTE_DEFAULT_VIRT_CLASS "storageclass.kubevirt.io/is-default-virt-class"
#define NOTE_DEFAULT_CLASS      "storageclass.kubernetes.io/is-default-class"

#define NAME_SIZE 254 /* of an object, RFC 1123 */
#define TIME_SIZE 32

/*
 * The newest one with this annotation, and of those the first by name, as Kubernetes chooses
 * (pkg/volume/util/storageclass.go, GetDefaultClass). False: there is none.
 */
static bool find_default(const struct dc_kube_cache *classes, const char *note,
                         char ret[NAME_SIZE])
{
    char since[TIME_SIZE] = "";

    ret[0] = '\0';
    for (void *it = dc_kube_cache_first(classes); it; it = dc_kube_cache_next(classes, it)) {
        const json_t *class = dc_kube_cache_object(it);
        const char *value = dc_json_annotation(class, note);
        const char *name = dc_json_text_or_empty(class, "metadata.name");
        const char *created = dc_json_text_or_empty(class, "metadata.creationTimestamp");
        int newer = strcmp(created, since);

        if (!value || strcmp(value, "true") != 0)
            continue;
        if (ret[0] && (newer < 0 || (newer == 0 && strcmp(name, ret) > 0)))
            continue;
        (void)snprintf(ret, NAME_SIZE, "%s", name);
        (void)snprintf(since, sizeof since, "%s", created);
    }
    return ret[0];
}

void dc_dv_choose_class(const struct dc_dv_class_caches *caches, const json_t *dv,
                        struct dc_dv_defaults *ret)
{
    const json_t *pvc = dc_json_at(dv, "spec.pvc");
    const char *given =
        dc_json_str(pvc ? pvc : dc_json_at(dv, "spec.storage"), "storageClassName");
    char found[NAME_SIZE];
    bool virt = !given && !pvc && find_default(caches->classes, NOTE_DEFAULT_VIRT_CLASS, found);

    if (!given && !virt)
        (void)find_default(caches->classes, NOTE_DEFAULT_CLASS, found);
    const char *name = given ? given : found;
    ret->class = dc_kube_cache_get(caches->classes, NULL, name);
    ret->class_name = virt ? dc_json_text_or_empty(ret->class, "metadata.name") : "";
    ret->profile = dc_kube_cache_get(caches->profiles, NULL, name);
    ret->overhead =
        dc_cdi_overhead(dc_kube_cache_get(caches->configs, NULL, DC_CDI_CONFIG_NAME), name);
}
