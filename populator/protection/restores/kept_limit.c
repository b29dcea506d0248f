// SPDX-License-Identifier: Apache-2.0
/* restores/kept_limit.c - applies the quota, the size limit and the default limit. */
#include "restores/kept_limit.h"

#include <stdio.h>

#include "base/num.h"
#include "restores/objects.h"
#include "restores/old_volumes.h"
#include "runtime/process/runtime.h"
#include "runtime/storage/kept_inventory.h"
#include "runtime/storage/storage_class.h"
#include "runtime/storage/volume_snapshots.h"
#include "shared/volumes/quota.h"

/* --- What to tell the user --- */

/* Returns the oldest undo snapshot without a hold that has one of these PVs, or NULL. */
static const json_t *find_undo_to_delete(struct dc_view *v, const json_t *volumes)
{
    const json_t *volume, *oldest = NULL;
    size_t i;

    json_array_foreach (volumes, i, volume) {
        const char *uid = dc_json_annotation(volume, DC_WR_ANNOTATION_UNDO);
        const json_t *undo = uid ? dc_view_by_uid(v, DC_KUBE_WORKLOADSNAPSHOT, uid) : NULL;

        if (undo && !dc_json_bool(undo, "spec.hold") &&
            (!oldest || dc_json_compare_creation(undo, oldest) < 0))
            oldest = undo;
    }
    return oldest;
}

/* `volumes` are the kept PVs that are in the way. */
static void refuse(struct dc_wr_observation *s, const char *cause, const json_t *volumes)
{
    const json_t *undo = find_undo_to_delete(s->view, volumes);
    const char *ns = dc_namespace(s->restore);

    if (undo)
        (void)snprintf(
            s->observed.limit_problem, sizeof s->observed.limit_problem,
            "%.300s. To give up an earlier undo and free its PVs, run `kubectl delete "
            "workloadsnapshot %s -n %s`",
            cause, dc_name(undo), ns);
    else
        (void)snprintf(
            s->observed.limit_problem, sizeof s->observed.limit_problem,
            "%.300s. Free the PVs that `kubectl decant status -n %s` lists, or ask an "
            "administrator to raise the limit",
            cause, ns);
}

/* Returns the charged PVs for which `matches` is true, as an array that the view holds. */
static const json_t *select_charged(const struct dc_wr_observation *s,
                                    bool (*matches)(const json_t *volume, const char *text),
                                    const char *text)
{
    const json_t *all = dc_list_charged_volumes(s->view, dc_namespace(s->restore)), *volume;
    json_t *found = json_array();
    size_t i;

    json_array_foreach (all, i, volume)
        if (matches(volume, text))
            (void)json_array_append_new(found, json_pack("O", volume));
    return dc_view_hold(s->view, found);
}

static bool is_in_class(const json_t *volume, const char *class)
{
    return !class || dc_json_text_is(volume, "spec.storageClassName", class);
}

static bool is_kept_for(const json_t *volume, const char *claim)
{
    return dc_annotation_equals(volume, DC_ANNOTATION_KEPT_FOR, claim);
}

/* --- The limit on the total size --- */

static uint64_t sum_old_volumes(const struct dc_wr_observation *s)
{
    uint64_t sum = 0;

    for (size_t i = 0; i < s->observed.n_volumes; i++)
        if (!s->volumes[i].is_reused &&
            (s->volumes[i].claim.endangers_data || s->volumes[i].claim.endangers_snapshots))
            sum += dc_json_quantity(s->objects[i].old_pv, "spec.capacity.storage");
    return sum;
}

static void check_size(struct dc_wr_observation *s, const char *own_limit)
{
    const char *ns = dc_namespace(s->restore);
    const uint64_t added = sum_old_volumes(s);
    const uint64_t total = dc_sum_kept_bytes(dc_list_kept_volumes(s->view, ns)) + added;
    uint64_t limit = s->view->config->kept_bytes_max;
    char cause[DC_WS_TEXT_SIZE], total_text[DC_SIZE_TEXT], limit_text[DC_SIZE_TEXT];

    if (added == 0)
        return;
    if (own_limit && !dc_parse_quantity(own_limit, &limit)) {
        (void)snprintf(s->observed.limit_problem, sizeof s->observed.limit_problem,
                       "the annotation " DC_ANNOTATION_KEPT_LIMIT " of namespace %s is not a "
                       "size, such as 100Gi. Ask an administrator to correct it",
                       ns);
    } else if (limit > 0 && total > limit) {
        (void)snprintf(
            cause, sizeof cause,
            "with the replaced PVs, the namespace would keep %s, but its limit is %s",
            dc_size_text(total, total_text), dc_size_text(limit, limit_text));
        refuse(s, cause, select_charged(s, is_in_class, NULL));
    }
}

/* --- The quota --- */

/* Whether volume i gets a new PV, and its old one will count too. */
static bool adds_volume(const struct dc_wr_observation *s, size_t i)
{
    const struct dc_wr_volume *v = &s->volumes[i];

    return !v->is_reused &&
           ((v->claim.endangers_data && dc_wr_keeps_old_volumes(s->restore)) ||
            (v->claim.endangers_snapshots &&
             json_array_size(dc_list_snapshots_of(s->view, s->objects[i].old_pv)) > 0));
}

/* Whether a PVC stands for the new PV of this entry of status.volumes. */
static bool has_claim(const json_t *volume, const json_t *claims)
{
    const char *pv = dc_json_str(volume, "volumeName");

    return dc_wr_find_by_name(claims, dc_json_text_or_empty(volume, "copyName")) ||
           (pv && dc_json_find(claims, "spec.volumeName", pv));
}

/* Appends the PVC manifests of a restore's new PVs that have no PVC at the moment. */
static void add_new_volumes(const struct dc_wr_observation *s, const json_t *restore,
                            json_t *ret)
{
    const json_t *volume;
    size_t i;

    json_array_foreach (dc_json_at(restore, "status.volumes"), i, volume)
        if (!dc_json_bool(volume, "reused") && !has_claim(volume, s->related->claims))
            s->view->incomplete |=
                json_array_append(ret, json_object_get(volume, "claim")) != 0;
}

/*
 * Describes the storage that Kubernetes does not charge: kept PVs, and the PVs that other
 * restores are swapping. Before its swap, a restore has a temporary PVC for each new PV, and
 * checks again after it has created those. So restores that run together see each other.
 */
static const json_t *list_uncharged(const struct dc_wr_observation *s)
{
    const json_t *kept = dc_list_charged_volumes(s->view, dc_namespace(s->restore)), *each;
    json_t *claims = json_array();
    size_t i;

    json_array_foreach (kept, i, each)
        if (!dc_json_find(s->related->claims, "metadata.uid",
                          dc_json_text_or_empty(each, "spec.claimRef.uid")))
            (void)json_array_append_new(claims, dc_describe_as_claim(each));
    json_array_foreach (s->related->restores, i, each)
        if (dc_json_bool(each, "status.replacing") &&
            dc_json_text_is(each, "status.phase", "InProgress"))
            add_new_volumes(s, each, claims);
    return dc_view_hold(s->view, claims);
}

static void check_quota(struct dc_wr_observation *s, const json_t *quotas, const json_t *claim)
{
    dc_autojson json_t *planned = json_array();
    struct dc_quota_excess excess;

    add_new_volumes(s, s->restore, planned);
    const struct dc_storage_usage usage = {s->related->claims, planned, list_uncharged(s)};

    if (dc_find_quota_excess(quotas, claim, &usage, &excess))
        refuse(s, excess.text, select_charged(s, is_in_class, excess.class));
}

/* --- The default limit --- */

static void check_default_limit(struct dc_wr_observation *s, const char *claim)
{
    char text[DC_CLAIM_TEXT_SIZE], cause[DC_WS_TEXT_SIZE];
    const json_t *kept =
        select_charged(s, is_kept_for, dc_claim_text(dc_namespace(s->restore), claim, text));

    if (json_array_size(kept) < DC_WR_KEPT_PER_PVC)
        return;
    (void)snprintf(
        cause, sizeof cause,
        "PVC %s already has %zu kept PVs, and the limit without a ResourceQuota is %d", claim,
        json_array_size(kept), DC_WR_KEPT_PER_PVC);
    refuse(s, cause, kept);
}

static void check_volume(struct dc_wr_observation *s, size_t i, bool has_size_limit)
{
    const json_t *quotas =
        dc_view_in_namespace(s->view, DC_KUBE_RESOURCEQUOTA, dc_namespace(s->restore));
    const json_t *claim = json_object_get(s->objects[i].volume, "claim");

    if (dc_is_limited_by_quota(quotas, claim))
        check_quota(s, quotas, claim);
    else if (!has_size_limit)
        check_default_limit(s, s->volumes[i].name);
}

void dc_wr_check_kept_limit(struct dc_wr_observation *s)
{
    const char *own_limit = dc_json_annotation(s->related->namespace, DC_ANNOTATION_KEPT_LIMIT);
    const bool has_size_limit =
        own_limit || s->view->config->kept_bytes_max != DC_KEPT_BYTES_UNSET;

    check_size(s, own_limit);
    for (size_t i = 0; i < s->observed.n_volumes; i++)
        if (adds_volume(s, i))
            check_volume(s, i, has_size_limit);
}
