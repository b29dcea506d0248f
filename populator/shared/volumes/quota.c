// SPDX-License-Identifier: Apache-2.0
/*
 * shared/volumes/quota.c - collects the limits that apply to a PVC, and charges the other PVCs
 * to them.
 */
#include "shared/volumes/quota.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/system/required_memory.h"
#include "base/text/text_list.h"
#include "chain/lineage.h"
#include "runtime/move_names.h"
#include "runtime/names.h"
#include "runtime/process/runtime.h"
#include "runtime/storage/storage_class.h"

/* --- Scopes: as in Kubernetes, pkg/quota/v1/evaluator/core/persistent_volume_claims.go --- */

/* The only scope that can match a PVC. */
#define PVC_SCOPE "VolumeAttributesClass"

static bool matches_scope(const json_t *claim, const char *scope, const char *relation,
                          const json_t *values)
{
    static const char *const paths[] = {
        "spec.volumeAttributesClassName", "status.currentVolumeAttributesClassName",
        "status.modifyVolumeStatus.targetVolumeAttributesClassName"};
    unsigned classes = 0, listed = 0;

    if (!scope || strcmp(scope, PVC_SCOPE) != 0)
        return false;
    for (size_t i = 0; i < DC_LEN(paths); i++) {
        const char *name = dc_json_text_or_empty(claim, paths[i]);

        classes += name[0] != '\0';
        listed += name[0] && dc_json_strings_contain(values, name);
    }
    if (strcmp(relation, "In") == 0)
        return listed > 0;
    if (strcmp(relation, "NotIn") == 0)
        return classes == 0 || listed < classes;
    return (strcmp(relation, "Exists") == 0) == (classes > 0);
}

static bool is_in_scope(const json_t *quota, const json_t *claim)
{
    const json_t *term;
    size_t i;

    json_array_foreach (dc_json_at(quota, "spec.scopes"), i, term)
        if (!matches_scope(claim, json_string_value(term), "Exists", NULL))
            return false;
    json_array_foreach (dc_json_at(quota, "spec.scopeSelector.matchExpressions"), i, term)
        if (!matches_scope(claim, dc_json_str(term, "scopeName"),
                           dc_json_text_or_empty(term, "operator"),
                           json_object_get(term, "values")))
            return false;
    return true;
}

/* --- Limits --- */

/* CLAIMS and OBJECTS both count PVCs, but only CLAIMS can be limited for a StorageClass. */
enum unit { CLAIMS, OBJECTS, BYTES };

static const char *const unit_names[] = {[CLAIMS] = "persistentvolumeclaims",
                                         [OBJECTS] = "count/persistentvolumeclaims",
                                         [BYTES] = "requests.storage"};

struct quota_resource {
    const char *class; /* NULL means all StorageClasses. */
    enum unit unit;
};

struct limit {
    const json_t *quota;
    struct quota_resource resource;
    const char *text; /* The limit as the quota specifies it. */
    uint64_t left;
};

struct quota_limits {
    struct limit *all;
    size_t n;
};

static void free_limits(struct quota_limits *limits)
{
    free(limits->all);
}

#define RESOURCE_NAME_SIZE (DC_CLASS_NAME_SIZE + 64)

static const char *format_resource(struct quota_resource r, char ret[RESOURCE_NAME_SIZE])
{
    (void)snprintf(ret, RESOURCE_NAME_SIZE, "%s%s%s", r.class ? r.class : "",
                   r.class ? ".storageclass.storage.k8s.io/" : "", unit_names[r.unit]);
    return ret;
}

/* `list` is the path of a list of resources in the quota, such as "spec.hard". */
static const char *get_amount_text(const json_t *quota, const char *list,
                                   struct quota_resource r)
{
    char key[RESOURCE_NAME_SIZE];

    return json_string_value(json_object_get(dc_json_at(quota, list), format_resource(r, key)));
}

/* Collects the ResourceQuota limits on `resources` that apply to the PVC. */
static void find_limits(struct dc_view *v, const char *ns, const json_t *claim,
                        const struct quota_resource *resources, size_t n,
                        struct quota_limits *ret)
{
    const json_t *quotas = dc_view_in_namespace(v, DC_KUBE_RESOURCEQUOTA, ns);
    const json_t *quota;
    size_t i;

    ret->all = dc_xcalloc(json_array_size(quotas) * n, sizeof *ret->all);
    json_array_foreach (quotas, i, quota) {
        for (size_t r = 0; r < n; r++) {
            struct limit limit = {quota, resources[r],
                                  get_amount_text(quota, "spec.hard", resources[r]), 0};

            if (limit.text && is_in_scope(quota, claim) &&
                dc_parse_quantity(limit.text, &limit.left))
                ret->all[ret->n++] = limit;
        }
    }
}

static uint64_t get_request(const json_t *claim)
{
    return dc_json_quantity(claim, "spec.resources.requests.storage");
}

/*
 * Returns the size to charge for a PVC, including any space that a restore adds to its request.
 */
static uint64_t find_size(struct dc_view *v, const json_t *claim)
{
    char name[DC_TEMPORARY_PVC_NAME_SIZE];
    const json_t *volume =
        dc_view_get(v, DC_KUBE_PV, NULL, dc_json_str(claim, "spec.volumeName"));
    const json_t *temporary_pvc = dc_view_get(v, DC_KUBE_PVC, v->config->volumes_ns,
                                              dc_temporary_pvc_name(dc_uid(claim), name));
    const uint64_t given = dc_json_annotation(volume, DC_ANNOTATION_LINEAGE) ||
                                   dc_json_annotation(volume, DC_ANNOTATION_ENLARGED)
                               ? dc_json_quantity(volume, "spec.capacity.storage")
                               : get_request(temporary_pvc);

    return DC_MAX(given, get_request(claim));
}

/*
 * Returns whether the PVC uses this StorageClass, directly or through a front class that
 * delegates to it.
 */
static bool counts_for_class(struct dc_view *v, const json_t *claim, const char *class)
{
    const char *real = dc_claim_class_name(v, claim);

    return real &&
           (strcmp(real, class) == 0 || dc_json_text_is(claim, "spec.storageClassName", class));
}

static uint64_t get_usage(struct dc_view *v, const struct limit *limit, const json_t *claim,
                          uint64_t bytes)
{
    const struct quota_resource r = limit->resource;

    if (!is_in_scope(limit->quota, claim) || (r.class && !counts_for_class(v, claim, r.class)))
        return 0;
    return r.unit == CLAIMS ? 1 : bytes;
}

static void charge_claim(struct dc_view *v, struct quota_limits *limits, const json_t *claim)
{
    const uint64_t bytes = find_size(v, claim);

    for (struct limit *l = limits->all; l < limits->all + limits->n; l++) {
        const uint64_t usage = get_usage(v, l, claim, bytes);

        l->left -= DC_MIN(l->left, usage);
    }
}

/* Returns a limit that the PVC would exceed with a PV of this size, or NULL. */
static const struct limit *find_exceeded_limit(struct dc_view *v,
                                               const struct quota_limits *limits,
                                               const json_t *claim, uint64_t bytes)
{
    for (const struct limit *l = limits->all; l < limits->all + limits->n; l++)
        if (get_usage(v, l, claim, bytes) > l->left)
            return l;
    return NULL;
}

/* --- A PV that is larger than its PVC --- */

/* Returns what the other PVCs leave of the quotas. */
static uint64_t find_unused_quota(struct dc_view *v, const json_t *claim)
{
    const struct quota_resource resources[] = {
        {NULL, BYTES},
        {dc_json_str(claim, "spec.storageClassName"), BYTES},
        {dc_claim_class_name(v, claim), BYTES}};
    DC_AUTO(free_limits) struct quota_limits limits = {0};
    uint64_t unused = UINT64_MAX;
    size_t i;

    find_limits(v, dc_namespace(claim), claim, resources, DC_LEN(resources), &limits);
    if (limits.n == 0)
        return unused;
    const json_t *claims = dc_view_in_namespace(v, DC_KUBE_PVC, dc_namespace(claim)), *other;

    json_array_foreach (claims, i, other)
        if (!dc_json_is_same_object(other, claim))
            charge_claim(v, &limits, other);
    for (i = 0; i < limits.n; i++)
        if (get_usage(v, &limits.all[i], claim, 1) > 0)
            unused = DC_MIN(unused, limits.all[i].left);
    return unused;
}

static uint64_t get_max_of_limit_range(const json_t *range)
{
    const json_t *limit =
        dc_json_find(dc_json_at(range, "spec.limits"), "type", "PersistentVolumeClaim");

    return dc_json_at(limit, "max.storage") ? dc_json_quantity(limit, "max.storage")
                                            : UINT64_MAX;
}

static bool is_cache_synced(struct dc_view *v, enum dc_kube_kind kind)
{
    return dc_view_has_kind(v, kind) && dc_caches_are_synced(v->caches, kind);
}

uint64_t dc_quota_get_max_size(struct dc_view *v, const json_t *claim)
{
    const json_t *ranges = dc_view_in_namespace(v, DC_KUBE_LIMITRANGE, dc_namespace(claim)),
                 *item;
    uint64_t most = find_unused_quota(v, claim);
    size_t i;

    if (!is_cache_synced(v, DC_KUBE_RESOURCEQUOTA) || !is_cache_synced(v, DC_KUBE_LIMITRANGE))
        return 0;
    json_array_foreach (ranges, i, item)
        most = DC_MIN(most, get_max_of_limit_range(item));
    return DC_MAX(most, get_request(claim));
}

bool dc_quota_allows_size(struct dc_view *v, const json_t *claim, uint64_t bytes)
{
    return bytes <= dc_quota_get_max_size(v, claim);
}

/* --- PVCs that do not exist yet --- */

static uint64_t sum_usage(const json_t *quota, struct quota_resource r, const json_t *claims)
{
    const json_t *claim;
    uint64_t sum = 0;
    size_t i;

    json_array_foreach (claims, i, claim)
        if (is_in_scope(quota, claim) &&
            (!r.class || dc_json_text_is(claim, "spec.storageClassName", r.class)))
            sum += r.unit == BYTES ? get_request(claim) : 1;
    return sum;
}

static int check_quota_resource(const json_t *quota, struct quota_resource r,
                                const struct dc_claim_changes *changes, struct dc_err *err)
{
    const char *hard = get_amount_text(quota, "spec.hard", r),
               *used = get_amount_text(quota, "status.used", r);
    const uint64_t needed = sum_usage(quota, r, changes->created);
    const uint64_t freed =
        sum_usage(quota, r, changes->deleted[0]) + sum_usage(quota, r, changes->deleted[1]);
    uint64_t limit, taken;
    char text[DC_SIZE_TEXT];

    if (!hard || !used || !dc_parse_quantity(hard, &limit) || !dc_parse_quantity(used, &taken))
        return 0;
    taken -= DC_MIN(taken, freed);
    if (needed <= limit - DC_MIN(limit, taken))
        return 0;
    (void)snprintf(text, sizeof text, "%u", (unsigned)(taken + needed));
    return dc_fail(
        err, DC_PRECONDITION, 0,
        "exceeded quota %s: %s%s%s is limited to %s, and would reach %s with the new PVCs; "
        "raise the quota",
        dc_name(quota), unit_names[r.unit], r.class ? " of StorageClass " : "",
        r.class ? r.class : "", hard,
        r.unit == CLAIMS ? text : dc_size_text(taken + needed, text));
}

static int check_remaining_quotas(const json_t *quotas, const char *class,
                                  const struct dc_claim_changes *changes, struct dc_err *err)
{
    const json_t *quota;
    size_t i;

    json_array_foreach (quotas, i, quota)
        if (check_quota_resource(quota, (struct quota_resource){class, CLAIMS}, changes, err) !=
                0 ||
            check_quota_resource(quota, (struct quota_resource){class, BYTES}, changes, err) !=
                0)
            return -1;
    return 0;
}

int dc_check_quotas_for_changes(const json_t *quotas, const struct dc_claim_changes *changes,
                                struct dc_err *err)
{
    const json_t *claim;
    size_t i;

    json_array_foreach (changes->created, i, claim)
        if (check_remaining_quotas(quotas, dc_json_str(claim, "spec.storageClassName"), changes,
                                   err) != 0)
            return -1;
    return check_remaining_quotas(quotas, NULL, changes, err);
}

/* --- Temporary PVCs --- */

bool dc_may_have_quota(struct dc_view *v, const char *ns)
{
    return json_array_size(dc_view_in_namespace(v, DC_KUBE_RESOURCEQUOTA, ns)) > 0 ||
           !is_cache_synced(v, DC_KUBE_RESOURCEQUOTA);
}

/* Returns what all PVCs in the namespace use of the limit. */
static uint64_t get_total_usage(struct dc_view *v, const struct dc_temporary_usage *usage,
                                const struct limit *l)
{
    char name[RESOURCE_NAME_SIZE];
    json_t *totals = dc_json_object_at(usage->totals, dc_name(l->quota));

    if (!json_object_get(totals, format_resource(l->resource, name)))
        (void)dc_json_put(
            totals, name,
            json_integer((json_int_t)sum_usage(
                l->quota, l->resource, dc_view_in_namespace(v, DC_KUBE_PVC, usage->ns))));
    return (uint64_t)json_integer_value(json_object_get(totals, name));
}

static enum dc_quota_room find_room_in_limit(struct dc_view *v,
                                             const struct dc_temporary_usage *usage,
                                             const struct limit *l, const json_t *claim)
{
    const char *charged_text = get_amount_text(l->quota, "status.used", l->resource);
    const uint64_t needed = l->resource.unit == BYTES ? get_request(claim) : 1;
    const uint64_t total = get_total_usage(v, usage, l);
    const uint64_t temporary = sum_usage(l->quota, l->resource, usage->claims);
    const uint64_t spare = l->left - DC_MIN(l->left, total - temporary);
    uint64_t charged = 0;

    if (needed > spare)
        return DC_QUOTA_EXCEEDED;
    /* Kubernetes still charges for a PVC for a moment after it is gone. */
    if (charged_text)
        (void)dc_parse_quantity(charged_text, &charged);
    if (DC_MAX(charged, total) > l->left - needed)
        return DC_QUOTA_TAKEN;
    return temporary + needed > spare / 2 ? DC_QUOTA_TIGHT : DC_QUOTA_AMPLE;
}

enum dc_quota_room dc_quota_find_room(struct dc_view *v, const struct dc_temporary_usage *usage,
                                      const json_t *claim)
{
    const char *class = dc_json_str(claim, "spec.storageClassName");
    const struct quota_resource resources[] = {
        {NULL, CLAIMS}, {NULL, OBJECTS}, {NULL, BYTES}, {class, CLAIMS}, {class, BYTES}};
    DC_AUTO(free_limits) struct quota_limits limits = {0};
    enum dc_quota_room room = DC_QUOTA_UNLIMITED;

    find_limits(v, usage->ns, claim, resources, DC_LEN(resources), &limits);
    if (!is_cache_synced(v, DC_KUBE_RESOURCEQUOTA))
        return DC_QUOTA_TIGHT;
    for (size_t i = 0; i < limits.n; i++) {
        const enum dc_quota_room found = find_room_in_limit(v, usage, &limits.all[i], claim);

        room = DC_MAX(room, found);
    }
    return room;
}

/* --- PVs without a PVC --- */

enum { CLAIM_RESOURCES = 4 };

/* Returns the number of resources that the PVC uses. */
static size_t list_resources(const json_t *claim, struct quota_resource ret[CLAIM_RESOURCES])
{
    const char *class = dc_json_text_or_empty(claim, "spec.storageClassName");

    ret[0] = (struct quota_resource){NULL, CLAIMS};
    ret[1] = (struct quota_resource){NULL, BYTES};
    ret[2] = (struct quota_resource){class, CLAIMS};
    ret[3] = (struct quota_resource){class, BYTES};
    return class[0] ? CLAIM_RESOURCES : 2;
}

/* Calls `test` for each limit that applies to the PVC, until it returns true. */
static bool find_limit(const json_t *quotas, const json_t *claim,
                       bool (*test)(const struct limit *limit, void *arg), void *arg)
{
    struct quota_resource resources[CLAIM_RESOURCES];
    const size_t n = list_resources(claim, resources);

    for (size_t i = 0; i < json_array_size(quotas) * n; i++) {
        const json_t *quota = json_array_get(quotas, i / n);
        struct limit limit = {quota, resources[i % n],
                              get_amount_text(quota, "spec.hard", resources[i % n]), 0};

        if (limit.text && is_in_scope(quota, claim) &&
            dc_parse_quantity(limit.text, &limit.left) && (!test || test(&limit, arg)))
            return true;
    }
    return false;
}

bool dc_is_limited_by_quota(const json_t *quotas, const json_t *claim)
{
    return find_limit(quotas, claim, NULL, NULL);
}

json_t *dc_describe_as_claim(const json_t *volume)
{
    return json_pack("{s{sO* sO* s{s{sO*}}}}", "spec", "storageClassName",
                     dc_json_at(volume, "spec.storageClassName"), "volumeAttributesClassName",
                     dc_json_at(volume, "spec.volumeAttributesClassName"), "resources",
                     "requests", "storage", dc_json_at(volume, "spec.capacity.storage"));
}

struct excess_search {
    const struct dc_storage_usage *usage;
    struct dc_quota_excess *ret;
};

static bool describe_excess(const struct limit *l, void *arg)
{
    const struct excess_search *search = arg;
    const uint64_t uncharged = sum_usage(l->quota, l->resource, search->usage->uncharged);
    const uint64_t total = sum_usage(l->quota, l->resource, search->usage->existing) +
                           sum_usage(l->quota, l->resource, search->usage->planned) + uncharged;
    char name[RESOURCE_NAME_SIZE], amount[DC_SIZE_TEXT];

    if (uncharged == 0 || total <= l->left)
        return false;
    (void)snprintf(amount, sizeof amount, "%u", (unsigned)total);
    search->ret->class = l->resource.class;
    (void)snprintf(
        search->ret->text, sizeof search->ret->text,
        "ResourceQuota %.60s limits %.120s to %.20s, but the PVCs and kept PVs would "
        "reach %s",
        dc_name(l->quota), format_resource(l->resource, name), l->text,
        l->resource.unit == CLAIMS ? amount : dc_size_text(total, amount));
    return true;
}

bool dc_find_quota_excess(const json_t *quotas, const json_t *claim,
                          const struct dc_storage_usage *usage, struct dc_quota_excess *ret)
{
    return find_limit(quotas, claim, describe_excess, &(struct excess_search){usage, ret});
}

char *dc_format_quota_usage(const json_t *claims)
{
    dc_autojson json_t *seen = json_object();
    char *text = dc_xstrdup("");
    struct quota_resource resources[CLAIM_RESOURCES];
    char name[RESOURCE_NAME_SIZE];
    const json_t *claim;
    size_t i;

    json_array_foreach (claims, i, claim) {
        for (size_t r = 0, n = list_resources(claim, resources); r < n; r++) {
            if (json_object_get(seen, format_resource(resources[r], name)))
                continue;
            json_object_set_new_nocheck(seen, name, json_true());
            dc_autofree char *before = text;

            text = dc_xasprintf("%s%s%s=%llu", before, before[0] ? "," : "", name,
                                (unsigned long long)sum_usage(NULL, resources[r], claims));
        }
    }
    return text;
}

/* --- Front classes, which delegate provisioning to another StorageClass --- */

/*
 * Whether the PVC counts against this StorageClass's quota: it specifies the class itself, is
 * Bound, or has a temporary PVC.
 */
static bool uses_storage(struct dc_view *v, const json_t *claim, const char *class)
{
    return dc_json_text_is(claim, "spec.storageClassName", class) ||
           dc_json_text_is(claim, "status.phase", "Bound") ||
           json_array_size(dc_view_labelled(v, DC_KUBE_PVC, v->config->volumes_ns,
                                            DC_LABEL_CLAIM_UID, dc_uid(claim))) > 0;
}

static int compare_age(const void *left, const void *right)
{
    const json_t *const *a = left, *const *b = right;
    const int order = dc_json_compare_creation(*a, *b);

    return order != 0 ? order : strcmp(dc_name(*a), dc_name(*b));
}

/*
 * Charges the PVCs that use storage, and older pending PVCs that fit. PVCs that are reconciled
 * at the same time thus agree on which gets the remaining quota.
 */
static void charge_earlier_claims(struct dc_view *v, const json_t *claim, const char *class,
                                  struct quota_limits *limits)
{
    const json_t *claims = dc_view_in_namespace(v, DC_KUBE_PVC, dc_namespace(claim)), *other;
    const json_t **older = dc_xcalloc(json_array_size(claims), sizeof(const json_t *));
    size_t i, n = 0;

    json_array_foreach (claims, i, other) {
        if (!counts_for_class(v, other, class) || dc_json_is_same_object(other, claim))
            continue;
        if (uses_storage(v, other, class))
            charge_claim(v, limits, other);
        else if (compare_age(&other, &claim) < 0)
            older[n++] = other;
    }
    qsort(older, n, sizeof(const json_t *), compare_age);
    for (i = 0; i < n; i++)
        if (!find_exceeded_limit(v, limits, older[i], get_request(older[i])))
            charge_claim(v, limits, older[i]);
    free(older);
}

int dc_check_front_quota(struct dc_view *v, const json_t *claim, struct dc_err *err)
{
    const char *class = dc_get_real_class_name(dc_view_get(
        v, DC_KUBE_STORAGECLASS, NULL, dc_json_str(claim, "spec.storageClassName")));
    const struct quota_resource resources[] = {{class, CLAIMS}, {class, BYTES}};
    DC_AUTO(free_limits) struct quota_limits limits = {0};

    /* In the volumes namespace, Kubernetes applies the quota to the temporary PVC. */
    if (!class || strcmp(dc_namespace(claim), v->config->volumes_ns) == 0)
        return 0;
    find_limits(v, dc_namespace(claim), claim, resources, DC_LEN(resources), &limits);
    if (limits.n > 0)
        charge_earlier_claims(v, claim, class, &limits);
    if (!dc_caches_are_synced(v->caches, DC_KUBE_RESOURCEQUOTA))
        return dc_fail(
            err, DC_UNAVAILABLE, 0,
            "the controller has not been able to list ResourceQuotas yet. If this persists, "
            "restore its RBAC rules with helm upgrade or kubectl apply -k");
    const struct limit *exceeded = find_exceeded_limit(v, &limits, claim, get_request(claim));

    if (!exceeded)
        return 0;
    return dc_fail(err, DC_DENIED, 0,
                   "ResourceQuota %s limits %s of StorageClass %s to %s, and this PVC would "
                   "exceed that. Raise the quota or delete another PVC; Decant then continues",
                   dc_name(exceeded->quota), unit_names[exceeded->resource.unit], class,
                   exceeded->text);
}
