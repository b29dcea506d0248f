// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/gitops_markers.c - removes the tracking markers of GitOps tools. Flux and Helm keep
 * their own inventories, and need no entry here.
 */
#include "runtime/gitops_markers.h"

#include <string.h>

#include "base/num.h"
#include "runtime/names.h"

static const char *const members[] = {"labels", "annotations"};

bool dc_is_prune_mark(const char *key)
{
    static const char *const prefixes[] = {
        "applyset.kubernetes.io/",
        /* kubectl apply --prune -l deletes only objects with this annotation. */
        DC_ANNOTATION_MANIFEST,
        "argocd.argoproj.io/instance",
        "argocd.argoproj.io/tracking-id",
        "kapp.k14s.io/",
    };

    for (size_t i = 0; i < DC_LEN(prefixes); i++)
        if (strncmp(key, prefixes[i], strlen(prefixes[i])) == 0)
            return true;
    return false;
}

json_t *dc_remove_prune_marks(json_t *object)
{
    for (size_t i = 0; i < DC_LEN(members); i++) {
        json_t *map = json_object_get(json_object_get(object, "metadata"), members[i]), *value;
        const char *key;
        void *next;

        json_object_foreach_safe (map, next, key, value)
            if (dc_is_prune_mark(key))
                (void)json_object_del(map, key);
    }
    return object;
}

json_t *dc_prune_marks_patch(const json_t *object)
{
    dc_autojson json_t *metadata = json_object();

    for (size_t i = 0; i < DC_LEN(members); i++) {
        json_t *map = json_object_get(json_object_get(object, "metadata"), members[i]), *value;
        const char *key;

        json_object_foreach (map, key, value)
            if (dc_is_prune_mark(key))
                (void)dc_json_put(dc_json_object_at(metadata, members[i]), key, json_null());
    }
    return json_object_size(metadata) > 0 ? json_pack("{sO}", "metadata", metadata) : NULL;
}
