// SPDX-License-Identifier: Apache-2.0
/*
 * cache/plan.c - decides which volumes the cache keeps.
 *
 * In order of priority, it deletes useless volumes, records use times, evicts volumes over a
 * limit, admits the PVC that has waited longest, and adds a spare.
 *
 * Space is freed before it is granted. Spares and local copies use only free space, so they
 * never evict each other. Relations between PVCs are precomputed from two sorted lists, so a
 * plan takes O(n log n).
 */
#include "cache/plan.h"

#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/system/required_memory.h"
#include "decant/cleanup.h"

/*
 * Uses within this interval are recorded once. A volume is not evicted this soon after a use,
 * since more may follow.
 */
#define RECENT_MS 10000
/*
 * How long PVCs bypass the cache after a cached volume has failed, and after one was refused
 * for lack of space.
 */
#define GIVEN_UP_MS 600000
#define REFUSED_MS  60000
#define DAY_MS      86400000
/* More spares than the CRDs allow. */
#define SPARES_MAX 128u

#define each_item(i, w) \
    for (const struct dc_cache_item *i = (w)->items; i < (w)->items + (w)->n; i++)

static bool set_plan(struct dc_cache_plan *p, enum dc_cache_step step,
                     const struct dc_cache_item *item, const char *why)
{
    *p = (struct dc_cache_plan){.step = step, .item = item, .why = why};
    return true;
}

/* Whether `ms` have passed since `since_ms`. If not, schedule another plan for that time. */
static bool has_time_passed(const struct dc_cache_world *w, int64_t since_ms, int64_t ms,
                            struct dc_cache_plan *p)
{
    int64_t left_ms = since_ms + ms - w->now_ms;

    if (left_ms > 0 && (p->wait_ms == 0 || (uint64_t)left_ms < p->wait_ms))
        p->wait_ms = (uint64_t)left_ms;
    return left_ms <= 0;
}

/* --- Precomputing usage and outdated versions --- */

struct cache_usage {
    const char *ns; /* NULL for the whole cluster. */
    uint64_t limit;
    uint64_t used;
    uint64_t staying;     /* Bytes of PVCs that are not being deleted. */
    uint64_t unevictable; /* Bytes of PVCs that are neither being deleted nor evictable. */
    const struct dc_cache_item *victim; /* The first candidate for eviction, or NULL. */
};

struct item_state {
    bool outdated;
    unsigned __int128 spares; /* Bit n is set if spare n exists. */
};

struct cache_inventory {
    const struct dc_cache_world *w;
    struct item_state *item_states; /* Indexed like w->items. */
    struct cache_usage *namespaces; /* Usage of each namespace, sorted by name. */
    size_t n_namespaces;
    struct cache_usage all;
};

static struct item_state *get_item_state(const struct cache_inventory *s,
                                         const struct dc_cache_item *item)
{
    return &s->item_states[item - s->w->items];
}

/* Element type of the sorted lists. */
typedef const struct dc_cache_item *item_ref;

static int compare_versions(const void *a, const void *b)
{
    const item_ref one = *(const item_ref *)a, other = *(const item_ref *)b;
    int order = strcmp(one->source, other->source);

    return order != 0 ? order : strcmp(one->version, other->version);
}

static int compare_namespaces(const void *a, const void *b)
{
    const item_ref one = *(const item_ref *)a, other = *(const item_ref *)b;
    int order = strcmp(one->ns, other->ns);

    return order != 0 ? order : (one > other) - (one < other);
}

/*
 * Flag the outdated items of one source, which are sorted by version. An item is outdated if
 * any PVC of its version found the source changed, or if another version was seen later.
 */
static void find_outdated(const struct cache_inventory *s, const item_ref *items, size_t n)
{
    item_ref newest = NULL;
    /* The last time that any version other than the newest was seen. */
    int64_t rival_ms = INT64_MIN;

    for (size_t i = 0; i < n; i++)
        if (!items[i]->deleting && (!newest || items[i]->seen_ms > newest->seen_ms))
            newest = items[i];
    for (size_t i = 0; newest && i < n; i++)
        if (!items[i]->deleting && strcmp(items[i]->version, newest->version) != 0)
            rival_ms = DC_MAX(rival_ms, items[i]->seen_ms);
    for (size_t first = 0, end = 0; newest && first < n; first = end) {
        const char *version = items[first]->version;
        int64_t other_ms = strcmp(version, newest->version) == 0 ? rival_ms : newest->seen_ms;
        bool changed = false;

        for (; end < n && strcmp(items[end]->version, version) == 0; end++)
            changed = changed || (items[end]->changed && !items[end]->deleting);
        for (size_t i = first; i < end; i++)
            get_item_state(s, items[i])->outdated =
                changed || (!items[i]->is_published && other_ms > items[i]->seen_ms);
    }
}

/*
 * An unfinished cached volume cannot be evicted, because PVCs are waiting for it. Nothing waits
 * for a spare.
 */
static bool is_evictable(const struct dc_cache_item *item)
{
    return !item->deleting && !item->busy && !item->maybe_used &&
           (item->spare || item->filled || item->given_up);
}

static int64_t get_last_use(const struct dc_cache_item *item)
{
    return (item->spare && item->parent ? item->parent : item)->used_ms;
}

static bool is_evicted_before(const struct dc_cache_item *a, const struct dc_cache_item *b)
{
    if (a->given_up != b->given_up)
        return a->given_up;
    if (a->spare != b->spare)
        return a->spare;
    if (a->copy != b->copy)
        return a->copy;
    return get_last_use(a) < get_last_use(b);
}

static uint64_t add_bytes(uint64_t a, uint64_t b)
{
    return a > UINT64_MAX - b ? UINT64_MAX : a + b;
}

static void count_item(struct cache_usage *r, const struct dc_cache_item *item)
{
    if (!item->admitted)
        return;
    r->used = add_bytes(r->used, item->bytes);
    r->staying = add_bytes(r->staying, item->deleting ? 0 : item->bytes);
    if (!is_evictable(item))
        r->unevictable = add_bytes(r->unevictable, item->deleting ? 0 : item->bytes);
    else if (!r->victim || is_evicted_before(item, r->victim))
        r->victim = item;
}

static struct cache_usage measure_cluster(const struct dc_cache_world *w)
{
    struct cache_usage r = {.limit = w->limits->cluster_bytes};

    each_item (item, w)
        count_item(&r, item);
    return r;
}

uint64_t dc_cache_usage(const struct dc_cache_world *w)
{
    return measure_cluster(w).used;
}

static int compare_usage_namespace(const void *ns, const void *room)
{
    return strcmp(ns, ((const struct cache_usage *)room)->ns);
}

static struct cache_usage find_namespace_usage(const struct cache_inventory *s, const char *ns)
{
    const struct cache_usage *found =
        bsearch(ns, s->namespaces, s->n_namespaces, sizeof *found, compare_usage_namespace);

    return found ? *found
                 : (struct cache_usage){.ns = ns, .limit = s->w->limits->namespace_bytes};
}

/*
 * Compute each item's state and each namespace's usage. `items` is scratch space for one
 * pointer per item.
 */
static void take_inventory(struct cache_inventory *s, item_ref *items)
{
    const struct dc_cache_world *w = s->w;

    each_item (item, w) {
        items[item - w->items] = item;
        if (item->spare && item->parent && item->number < SPARES_MAX)
            get_item_state(s, item->parent)->spares |= (unsigned __int128)1 << item->number;
    }
    qsort(items, w->n, sizeof(item_ref), compare_versions);
    for (size_t first = 0, end = 0; first < w->n; first = end) {
        while (end < w->n && strcmp(items[end]->source, items[first]->source) == 0)
            end++;
        find_outdated(s, items + first, end - first);
    }
    qsort(items, w->n, sizeof(item_ref), compare_namespaces);
    for (size_t i = 0; i < w->n; i++) {
        if (i == 0 || strcmp(items[i]->ns, items[i - 1]->ns) != 0)
            s->namespaces[s->n_namespaces++] =
                (struct cache_usage){.ns = items[i]->ns, .limit = w->limits->namespace_bytes};
        count_item(&s->namespaces[s->n_namespaces - 1], items[i]);
    }
    s->all = measure_cluster(w);
}

/* --- Deleting useless volumes --- */

/*
 * Whether a cached volume has exceeded its maximum age. Its spares and copies are deleted with
 * it.
 */
static bool is_expired(const struct dc_cache_world *w, const struct dc_cache_item *item,
                       struct dc_cache_plan *p)
{
    return w->limits->max_days > 0 && item->filled && !item->spare && !item->copy &&
           has_time_passed(w, item->created_ms, (int64_t)w->limits->max_days * DAY_MS, p);
}

/*
 * Return the reason to delete an item, or NULL to keep it. A spare or copy that found the
 * source changed stays until its cached volume is deleted, because it is what marks that as
 * outdated.
 */
static const char *get_deletion_reason(const struct cache_inventory *s,
                                       const struct dc_cache_item *item,
                                       struct dc_cache_plan *p)
{
    const struct dc_cache_item *of = item->parent;
    bool depends = item->spare || item->copy;

    if (item->lost)
        return item->spare ? "taken" : "lost";
    /*
     * Delete it even while in use: the pod that writes the source may soon be gone, hiding the
     * change.
     */
    if (item->replaced && !item->spare)
        return "outdated";
    if (item->busy)
        return NULL;
    if (item->displaced)
        return "evicted";
    if (item->unwanted || (depends && (!of || of->deleting || of->given_up)))
        return "unwanted";
    if (item->spare && item->number >= of->spares)
        return "unwanted";
    if (!(depends && item->changed) && get_item_state(s, item)->outdated)
        return "outdated";
    if (item->given_up &&
        has_time_passed(s->w, item->used_ms, item->admitted ? GIVEN_UP_MS : REFUSED_MS, p))
        return item->admitted ? "failed" : "refused";
    return is_expired(s->w, item, p) ? "expired" : NULL;
}

static bool delete_unneeded_item(const struct cache_inventory *s, struct dc_cache_plan *p)
{
    each_item (item, s->w) {
        const char *why =
            item->deleting || item->maybe_used ? NULL : get_deletion_reason(s, item, p);

        if (why)
            return set_plan(p, DC_CACHE_DELETE, item, why);
    }
    return false;
}

static bool record_use(const struct dc_cache_world *w, struct dc_cache_plan *p)
{
    each_item (item, w) {
        bool is_due =
            item->used_ms == 0 || (item->busy && w->now_ms - item->used_ms >= RECENT_MS);

        if (is_due && item->filled && !item->spare && !item->deleting && !item->given_up)
            return set_plan(p, DC_CACHE_RECORD_USE, item, NULL);
    }
    return false;
}

/* --- Eviction and admission --- */

static bool fits_in_limit(const struct cache_usage *r, uint64_t beside, uint64_t bytes)
{
    return add_bytes(beside, bytes) <= r->limit;
}

/*
 * Evict one item to make room for `bytes`. Returns false if pending deletions free enough, or
 * nothing can be evicted yet.
 */
static bool evict_to_fit(const struct dc_cache_world *w, const struct cache_usage *r,
                         uint64_t bytes, struct dc_cache_plan *p)
{
    const struct dc_cache_item *victim = r->victim;

    if (fits_in_limit(r, r->staying, bytes) || !victim)
        return false;
    if (!victim->spare && !victim->given_up &&
        !has_time_passed(w, victim->used_ms, RECENT_MS, p))
        return false;
    return set_plan(p, DC_CACHE_DELETE, victim, "evicted");
}

/* Evict an item if usage exceeds a limit, as after the limit was lowered. */
static bool enforce_limits(const struct cache_inventory *s, struct dc_cache_plan *p)
{
    for (size_t i = 0; i < s->n_namespaces; i++)
        if (evict_to_fit(s->w, &s->namespaces[i], 0, p))
            return true;
    return evict_to_fit(s->w, &s->all, 0, p);
}

static const struct dc_cache_item *find_oldest_waiting_item(const struct dc_cache_world *w)
{
    const struct dc_cache_item *first = NULL;

    each_item (item, w)
        if (!item->admitted && !item->given_up && !item->deleting &&
            (!first || item->seen_ms < first->seen_ms))
            first = item;
    return first;
}

/*
 * Admit, refuse or make room for the PVC that has waited longest. The wait is limited, because
 * a volume stuck in deletion would block all PVCs behind it.
 */
static bool admit_waiting_item(const struct cache_inventory *s, struct dc_cache_plan *p)
{
    const struct dc_cache_world *w = s->w;
    const struct dc_cache_item *item = find_oldest_waiting_item(w);

    if (!item)
        return false;
    const struct cache_usage own = find_namespace_usage(s, item->ns), all = s->all;
    bool fits_own = fits_in_limit(&own, own.used, item->bytes);

    if (fits_own && fits_in_limit(&all, all.used, item->bytes))
        return set_plan(p, DC_CACHE_ADMIT, item, NULL);
    bool may_own = fits_in_limit(&own, own.unevictable, item->bytes),
         may_all = fits_in_limit(&all, all.unevictable, item->bytes);
    if (item->copy || !may_own || !may_all ||
        has_time_passed(w, item->seen_ms, REFUSED_MS / 2, p)) {
        (void)set_plan(p, DC_CACHE_REFUSE, item, NULL);
        p->namespace_limit_reached = !may_own || (may_all && !fits_own);
    } else {
        /* Evict from the namespace first, which may also satisfy the cluster's limit. */
        (void)evict_to_fit(w, fits_in_limit(&own, own.staying, item->bytes) ? &all : &own,
                           item->bytes, p);
    }
    return true;
}

/* --- Spares --- */

static void add_spare(const struct cache_inventory *s, struct dc_cache_plan *p)
{
    each_item (item, s->w) {
        const struct item_state *standing = get_item_state(s, item);
        unsigned number = 0, wanted = DC_MIN(item->spares, SPARES_MAX);

        if (!item->filled || item->deleting || item->given_up || item->unwanted)
            continue;
        while (number < wanted && (standing->spares >> number & 1))
            number++;
        if (number == wanted || standing->outdated ||
            (item->spare_refused_ms > 0 &&
             !has_time_passed(s->w, item->spare_refused_ms, REFUSED_MS, p)))
            continue;
        const struct cache_usage own = find_namespace_usage(s, item->spares_ns);
        if (!fits_in_limit(&own, own.used, item->bytes) ||
            !fits_in_limit(&s->all, s->all.used, item->bytes))
            continue;
        (void)set_plan(p, DC_CACHE_ADD_SPARE, item, NULL);
        p->number = number;
        return;
    }
}

void dc_cache_plan_next(const struct dc_cache_world *w, struct dc_cache_plan *ret)
{
    dc_autofree struct item_state *standings = dc_xcalloc(w->n, sizeof *standings);
    dc_autofree struct cache_usage *rooms = dc_xcalloc(w->n, sizeof *rooms);
    dc_autofree item_ref *items = dc_xcalloc(w->n, sizeof(item_ref));
    struct cache_inventory s = {.w = w, .item_states = standings, .namespaces = rooms};

    take_inventory(&s, items);
    *ret = (struct dc_cache_plan){.step = DC_CACHE_IDLE};
    if (!delete_unneeded_item(&s, ret) && !record_use(w, ret) && !enforce_limits(&s, ret) &&
        !admit_waiting_item(&s, ret))
        add_spare(&s, ret);
}
