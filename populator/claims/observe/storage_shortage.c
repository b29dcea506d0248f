// SPDX-License-Identifier: Apache-2.0
/*
 * observe/storage_shortage.c - parses quota and provisioning errors, and ranks the cache's PVCs
 * for eviction.
 */
#include "observe/storage_shortage.h"

#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "base/time/clock.h"
#include "shared/volumes/node_selection.h"

/* How long to wait for an evicted cache PVC to disappear. */
#define EVICTION_WAIT_MS 60000

/* --- Parsing quota errors --- */

/*
 * Not our text: the API server's resourcequota plugin reports only "exceeded quota: NAME,
 * requested: KEY=N,KEY=N, used: ..., limited: ...", with the same keys in each list. Parses one
 * pair and advances `*at`. Returns false at the end of the list.
 */
static bool read_amount(const char **at, uint64_t *ret)
{
    const char *value = *at + strcspn(*at, "= ");
    char text[32];

    if (*value++ != '=')
        return false;
    const size_t len = strcspn(value, ",; )");
    (void)snprintf(text, sizeof text, "%.*s", (int)len, value);
    *at = value + len;
    return dc_parse_quantity(text, ret);
}

/* Whether the rejected PVC would fit into the quota if nothing else used it. */
static bool could_fit_empty_quota(const char *refusal)
{
    const char *wanted = strstr(refusal, "requested: "), *most = strstr(refusal, "limited: ");
    uint64_t request, limit;

    if (!strstr(refusal, "exceeded quota") || !wanted || !most)
        return false;
    wanted += strlen("requested: ");
    most += strlen("limited: ");
    while (read_amount(&wanted, &request) && read_amount(&most, &limit))
        if (request > limit)
            return false;
    return true;
}

/* --- Choosing a cache PVC to evict --- */

struct eviction_search {
    const struct dc_observation *s;
    bool of_class;      /* Consider only PVCs of the same StorageClass. */
    const json_t *node; /* If set, consider only PVs that this node can reach. */
};

static bool competes_for_storage(struct dc_view *view, const struct eviction_search *in,
                                 const json_t *claim)
{
    const enum dc_cache_role role = dc_cache_role_of(claim, view->config->volumes_ns);

    if (role == DC_CACHE_USER || dc_json_is_same_object(claim, in->s->claim) ||
        (in->of_class && !dc_json_text_is(claim, "spec.storageClassName",
                                          dc_text(in->s->observed.claim.class_name))))
        return false;
    if (in->s->observed.shortage.lacks == DC_LACKS_QUOTA)
        return true;
    const json_t *volume =
        dc_view_get(view, DC_KUBE_PV, NULL, dc_json_str(claim, "spec.volumeName"));
    return role == DC_CACHE_SPARE && volume &&
           (!in->node || dc_volume_fits_node(volume, in->node));
}

/* Returns the wall time at which a cache PVC was deleted or marked for eviction, or 0. */
static int64_t get_eviction_time_ms(const json_t *claim)
{
    int64_t ms;

    if (dc_clock_parse(dc_json_text_or_empty(claim, "metadata.deletionTimestamp"), &ms))
        return ms;
    return dc_cache_is_evicted(claim) || dc_cache_is_outdated(claim)
               ? dc_cache_read_timestamp(claim, DC_ANNOTATION_CACHE_USED)
               : 0;
}

/* The value of a cache PVC, lowest first. The cache controller evicts in the same order. */
enum eviction_rank { FAILED, EMPTY_SPARE, SPARE, COPY, VOLUME, IN_USE };

static enum eviction_rank rank_for_eviction(struct dc_view *view, const json_t *claim)
{
    const char *ns = view->config->volumes_ns;

    if (dc_json_annotation(claim, DC_ANNOTATION_CACHE_REASON))
        return FAILED;
    if (dc_cache_role_of(claim, ns) == DC_CACHE_SPARE && !dc_spare_is_reserved(view, claim))
        return dc_json_str(claim, "spec.volumeName") ? SPARE : EMPTY_SPARE;
    if (dc_cache_role_of(claim, ns) == DC_CACHE_SPARE ||
        !dc_json_str(claim, "spec.volumeName") ||
        json_array_size(
            dc_view_labelled(view, DC_KUBE_PVC, ns, DC_LABEL_CACHED_IN, dc_name(claim))) > 0)
        return IN_USE;
    return dc_cache_parent_of(claim) ? COPY : VOLUME;
}

static void find_eviction_candidate(struct dc_view *view, const struct eviction_search *in,
                                    struct dc_observation *s)
{
    const json_t *claims = dc_cache_list_pvcs(view, NULL), *claim;
    struct dc_obs_shortage *o = &s->observed.shortage;
    enum eviction_rank least = IN_USE;
    size_t i;

    json_array_foreach (claims, i, claim) {
        if (!competes_for_storage(view, in, claim))
            continue;
        const int64_t going_ms = get_eviction_time_ms(claim);
        const enum eviction_rank worth = going_ms > 0 ? IN_USE : rank_for_eviction(view, claim);

        o->eviction_in_progress =
            o->eviction_in_progress || view->wall_ms - going_ms < EVICTION_WAIT_MS;
        if (worth > least ||
            (worth == least && dc_cache_read_timestamp(claim, DC_ANNOTATION_CACHE_USED) >=
                                   dc_cache_read_timestamp(s->cache.eviction_candidate,
                                                           DC_ANNOTATION_CACHE_USED)))
            continue;
        least = worth;
        s->cache.eviction_candidate = claim;
    }
    if (least != IN_USE)
        o->evictable = least <= SPARE ? DC_EVICTABLE_IDLE : DC_EVICTABLE_VOLUME;
}

void dc_observe_shortage(struct dc_view *view, const char *refusal, struct dc_observation *s)
{
    struct dc_observed *o = &s->observed;
    struct eviction_search in = {.s = s, .of_class = true};

    /* Not our text: the keys of a quota, and the driver's status in csi-provisioner's event. */
    if (refusal && could_fit_empty_quota(refusal)) {
        o->shortage.lacks = DC_LACKS_QUOTA;
        in.of_class = strstr(refusal, ".storageclass.storage.k8s.io/") != NULL;
    } else if (!o->temporary_pvc.deleting && !o->claim.deleting &&
               strstr(o->temporary_pvc.problem, "code = ResourceExhausted")) {
        o->shortage.lacks = DC_LACKS_STORAGE;
        in.node = dc_view_get(view, DC_KUBE_NODE, NULL, o->temporary_pvc.selected_node);
    } else {
        return;
    }
    find_eviction_candidate(view, &in, s);
}
