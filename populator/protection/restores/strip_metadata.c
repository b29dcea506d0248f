// SPDX-License-Identifier: Apache-2.0
/*
 * restores/strip_metadata.c - removes labels and annotations that would make other controllers
 * populate, prune or adopt a restored object.
 */
#include "restores/objects.h"

#include <string.h>

#include "base/num.h"
#include "kube/resource.h"
#include "runtime/gitops_markers.h"
#include "runtime/names.h"

static void remove_keys(json_t *map, const char *const *prefixes, size_t n)
{
    const char *key;
    json_t *value;
    void *next;

    json_object_foreach_safe (map, next, key, value)
        for (size_t i = 0; i < n; i++)
            if (strncmp(key, prefixes[i], strlen(prefixes[i])) == 0) {
                (void)json_object_del(map, key);
                break;
            }
}

void dc_wr_strip_controller_metadata(json_t *claim)
{
    static const char *const labels[] = {
        DC_PREFIX, (DC_PROTECTION_GROUP "/"),
        "cdi.kubevirt.io/", /* A DataImportCron would delete the PVC as an outdated image. */
        "kubevirt.io/migrationName", /* KubeVirt would treat the PVC as a migration target. */
    };
    static const char *const annotations[] = {DC_ANNOTATION_CDI_CLONE,
                                              DC_ANNOTATION_CDI_CLONE_DONE};

    remove_keys(dc_json_at(claim, "metadata.labels"), labels, DC_LEN(labels));
    remove_keys(dc_json_at(claim, "metadata.annotations"), annotations, DC_LEN(annotations));
}

void dc_wr_strip_tracking_metadata(json_t *object)
{
    static const char *const keys[] = {"kubevirt.io/created-by"};

    (void)dc_remove_prune_marks(object);
    remove_keys(dc_json_at(object, "metadata.labels"), keys, DC_LEN(keys));
    remove_keys(dc_json_at(object, "metadata.annotations"), keys, DC_LEN(keys));
}
