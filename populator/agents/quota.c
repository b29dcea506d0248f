// SPDX-License-Identifier: Apache-2.0
/* agents/quota.c - applies a namespace's storage limits to the size of a PV. */
#include "agents/quota.h"

#include <stdio.h>

#include "base/num.h"
#include "chain/lineage.h"
#include "runtime/names.h"
#include "runtime/process/runtime.h"

static uint64_t get_request(const json_t *claim)
{
    return dc_json_quantity(claim, "spec.resources.requests.storage");
}

/* With what a restore has added to its request, or is adding. */
static uint64_t find_size(struct dc_view *v, const json_t *claim)
{
    char name[DC_HIDDEN_CLAIM_NAME_SIZE];
    const json_t *volume =
        dc_view_get(v, DC_KUBE_PV, NULL, dc_json_str(claim, "spec.volumeName"));
    const json_t *hidden = dc_view_get(v, DC_KUBE_PVC, v->config->volumes_ns,
                                       dc_hidden_claim_name(dc_uid(claim), name));
    const uint64_t given = dc_json_annotation(volume, DC_NOTE_LINEAGE)
                               ? dc_json_quantity(volume, "spec.capacity.storage")
                               : get_request(hidden);

    return DC_MAX(given, get_request(claim));
}

/* class NULL: the limit for all StorageClasses. */
static bool fits_quota(struct dc_view *v, const json_t *quota, const json_t *claim,
                       const char *class, uint64_t bytes)
{
    char key[320] = "requests.storage";
    size_t i;

    if (class)
        (void)snprintf(key, sizeof key, "%s.storageclass.storage.k8s.io/requests.storage",
                       class);
    json_t *hard = json_object_get(dc_json_at(quota, "spec.hard"), key);
    if (!hard)
        return true;
    dc_autojson json_t *limit =
        json_pack("{sO}", "storage", hard); /* the key is no JSON path */
    const json_t *claims = dc_view_in_namespace(v, DC_KUBE_PVC, dc_namespace(claim)), *other;
    json_array_foreach (claims, i, other)
        if (!dc_json_is_same_object(other, claim) &&
            (!class || dc_json_text_is(other, "spec.storageClassName", class)) &&
            !dc_add(bytes, find_size(v, other), &bytes))
            return false;
    return bytes <= dc_json_quantity(limit, "storage");
}

static bool fits_range(const json_t *range, uint64_t bytes)
{
    const json_t *limit =
        dc_json_find(dc_json_at(range, "spec.limits"), "type", "PersistentVolumeClaim");

    return !dc_json_at(limit, "max.storage") || bytes <= dc_json_quantity(limit, "max.storage");
}

static bool is_listed(struct dc_view *v, enum dc_kube_kind kind)
{
    return dc_view_has_kind(v, kind) && dc_caches_are_filled(v->caches, kind);
}

bool dc_quota_allows_size(struct dc_view *v, const json_t *claim, uint64_t bytes)
{
    const json_t *quotas = dc_view_in_namespace(v, DC_KUBE_RESOURCEQUOTA, dc_namespace(claim));
    const json_t *ranges = dc_view_in_namespace(v, DC_KUBE_LIMITRANGE, dc_namespace(claim)),
                 *item;
    size_t i;

    json_array_foreach (quotas, i, item)
        if (!fits_quota(v, item, claim, NULL, bytes) ||
            !fits_quota(v, item, claim, dc_json_str(claim, "spec.storageClassName"), bytes))
            return false;
    json_array_foreach (ranges, i, item)
        if (!fits_range(item, bytes))
            return false;
    return is_listed(v, DC_KUBE_RESOURCEQUOTA) && is_listed(v, DC_KUBE_LIMITRANGE);
}
