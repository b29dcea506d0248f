// SPDX-License-Identifier: Apache-2.0
/* runtime/storage/front_quota.c - see front_quota.h. */
#include "runtime/storage/front_quota.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "runtime/process/runtime.h"
#include "runtime/storage/storage_class.h"

enum resource { CLAIMS, BYTES, RESOURCES };

static const char *const resource_names[] = {
    [CLAIMS] = "persistentvolumeclaims", [BYTES] = "requests.storage"};

/* The strictest limit on one resource. */
struct limit {
    const char *quota; /* NULL: the resource is not limited */
    const char *text;  /* the limit as the quota specifies it */
    uint64_t left;
};

/* The only scope for PVCs is their VolumeAttributesClass, which storage without CSI lacks. */
static bool applies_without_csi(const json_t *quota)
{
    const json_t *term;
    size_t i;

    json_array_foreach (dc_json_at(quota, "spec.scopeSelector.matchExpressions"), i, term)
        if (!dc_json_text_is(term, "scopeName", "VolumeAttributesClass") ||
            dc_json_text_is(term, "operator", "In") ||
            dc_json_text_is(term, "operator", "Exists"))
            return false;
    return json_array_size(dc_json_at(quota, "spec.scopes")) == 0;
}

static struct limit find_limit(const json_t *quotas, const char *class, enum resource resource)
{
    struct limit limit = {.left = UINT64_MAX};
    char key[DC_CLASS_NAME_SIZE + 64];
    const json_t *quota;
    size_t i;

    (void)snprintf(key, sizeof key, "%s.storageclass.storage.k8s.io/%s", class,
                   resource_names[resource]);
    json_array_foreach (quotas, i, quota) {
        const char *text =
            json_string_value(json_object_get(dc_json_at(quota, "spec.hard"), key));
        uint64_t hard;

        if (text && applies_without_csi(quota) && dc_parse_quantity(text, &hard) &&
            hard < limit.left)
            limit = (struct limit){dc_name(quota), text, hard};
    }
    return limit;
}

static uint64_t get_usage(const json_t *claim, enum resource resource)
{
    return resource == CLAIMS ? 1 : dc_json_quantity(claim, "spec.resources.requests.storage");
}

static void charge_claim(struct limit limits[RESOURCES], const json_t *claim)
{
    for (enum resource r = 0; r < RESOURCES; r++)
        limits[r].left -= DC_MIN(limits[r].left, get_usage(claim, r));
}

/* RESOURCES: the PVC fits. */
static enum resource find_exceeded(const struct limit limits[RESOURCES], const json_t *claim)
{
    for (enum resource r = 0; r < RESOURCES; r++)
        if (limits[r].quota && get_usage(claim, r) > limits[r].left)
            return r;
    return RESOURCES;
}

/* Whether Kubernetes counts the PVC, or it has a volume, or a temporary PVC holds one for it. */
static bool uses_storage(struct dc_view *view, const json_t *claim, const char *class)
{
    return dc_json_text_is(claim, "spec.storageClassName", class) ||
           dc_json_text_is(claim, "status.phase", "Bound") ||
           json_array_size(dc_view_labelled(view, DC_KUBE_PVC, view->config->volumes_ns,
                                            DC_LABEL_CLAIM_UID, dc_uid(claim))) > 0;
}

static int compare_age(const void *left, const void *right)
{
    const json_t *const *a = left, *const *b = right;
    const int order = dc_json_compare_creation(*a, *b);

    return order != 0 ? order : strcmp(dc_name(*a), dc_name(*b));
}

/*
 * Older PVCs that wait and fit are charged too. PVCs that are reconciled at the same time then
 * agree on which of them gets the remaining room.
 */
static int charge_other_claims(struct dc_view *view, const json_t *claim, const char *class,
                               struct limit limits[RESOURCES], struct dc_err *err)
{
    const json_t *claims = dc_view_in_namespace(view, DC_KUBE_PVC, dc_namespace(claim)), *other;
    const json_t **older = calloc(json_array_size(claims) + 1, sizeof(const json_t *));
    size_t i, n = 0;

    if (!older)
        return dc_fail(err, DC_NO_MEMORY, 0, "quota of StorageClass %s", class);
    json_array_foreach (claims, i, other) {
        const char *other_class = dc_claim_class_name(view, other);

        if (!other_class || strcmp(other_class, class) != 0 ||
            dc_json_is_same_object(other, claim))
            continue;
        if (uses_storage(view, other, class))
            charge_claim(limits, other);
        else if (compare_age(&other, &claim) < 0)
            older[n++] = other;
    }
    qsort(older, n, sizeof(const json_t *), compare_age);
    for (i = 0; i < n; i++)
        if (find_exceeded(limits, older[i]) == RESOURCES)
            charge_claim(limits, older[i]);
    free(older);
    return 0;
}

int dc_check_front_quota(struct dc_view *view, const json_t *claim, struct dc_err *err)
{
    const char *class = dc_class_behind(dc_view_get(
        view, DC_KUBE_STORAGECLASS, NULL, dc_json_str(claim, "spec.storageClassName")));

    /* In the volumes namespace, Kubernetes applies the quota to the temporary PVC. */
    if (!class || strcmp(dc_namespace(claim), view->config->volumes_ns) == 0)
        return 0;
    const json_t *quotas =
        dc_view_in_namespace(view, DC_KUBE_RESOURCEQUOTA, dc_namespace(claim));
    if (!dc_caches_are_filled(view->caches, DC_KUBE_RESOURCEQUOTA))
        return dc_fail(err, DC_UNAVAILABLE, 0,
                       "the controller has not been able to list ResourceQuotas yet. If this "
                       "persists, apply deploy/rbac/controller.yaml");

    struct limit limits[RESOURCES] = {find_limit(quotas, class, CLAIMS),
                                      find_limit(quotas, class, BYTES)};
    if (!limits[CLAIMS].quota && !limits[BYTES].quota)
        return 0;
    if (charge_other_claims(view, claim, class, limits, err) != 0)
        return -1;
    const enum resource exceeded = find_exceeded(limits, claim);
    if (exceeded == RESOURCES)
        return 0;
    return dc_fail(err, DC_DENIED, 0,
                   "ResourceQuota %s limits %s of StorageClass %s to %s, and this PVC would "
                   "exceed that. Raise the quota or delete another PVC; Decant then continues",
                   limits[exceeded].quota, resource_names[exceeded], class,
                   limits[exceeded].text);
}
