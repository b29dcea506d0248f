// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/frame/view.c - cache lookups that keep their results alive and record dependencies.
 */
#include "runtime/frame/view.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/system/required_memory.h"

#define UNANSWERED_MAX 3

bool dc_is_refusal(const struct dc_view *v, const struct dc_answer *a)
{
    return a->answer == DC_KUBE_DENIED || a->answer == DC_KUBE_INVALID ||
           (a->answer == DC_KUBE_UNKNOWN && v->failures >= UNANSWERED_MAX);
}

struct dc_view dc_view_open(struct dc_caches *caches, const struct dc_runtime_config *config)
{
    struct dc_view v = {
        .config = config,
        .key = "",
        .now_ms = dc_clock_ms(),
        .wall_ms = dc_clock_wall_ms(),
        .caches = caches,
        .kinds = UINT64_MAX,
    };

    dc_clock_rfc3339(v.wall_ms, false, v.now);
    return v;
}

struct dc_view_block {
    struct dc_view_block *next;
    max_align_t data[];
};

void dc_view_close(struct dc_view *v)
{
    while (v->blocks) {
        struct dc_view_block *block = v->blocks;

        v->blocks = block->next;
        free(block);
    }
    json_decref(v->held);
    free(v->reads);
    *v = (struct dc_view){0};
}

const json_t *dc_view_hold(struct dc_view *v, json_t *value)
{
    if (!v->held)
        v->held = json_array();
    if (json_array_append_new(v->held, value) == 0)
        return value;
    v->incomplete = true;
    return NULL;
}

void *dc_view_alloc(struct dc_view *v, size_t n, size_t size)
{
    struct dc_view_block *block =
        dc_xcheck(n <= SIZE_MAX / 2 / size ? dc_xcalloc(1, sizeof *block + n * size) : NULL);

    block->next = v->blocks;
    v->blocks = block;
    return block->data;
}

static void record_dependency(struct dc_view *v, uint64_t mark)
{
    if (v->n_reads == v->reads_max) {
        v->reads_max = 2 * v->reads_max + 32;
        v->reads = dc_xreallocarray(v->reads, v->reads_max, sizeof *v->reads);
    }
    v->reads[v->n_reads++] = mark;
}

/*
 * Assert that this controller has declared the kind. Otherwise it would work only while another
 * controller happens to watch it.
 */
static const struct dc_kube_cache *get_cache(const struct dc_view *v, enum dc_kube_kind kind)
{
    assert(v->kinds & DC_KIND_BIT(kind));
    return dc_caches_get_cache(v->caches, kind);
}

static const json_t *hold_object(struct dc_view *v, json_t *object)
{
    return object ? dc_view_hold(v, json_incref(object)) : NULL;
}

/* --- One object --- */

const json_t *dc_view_get(struct dc_view *v, enum dc_kube_kind kind, const char *ns,
                          const char *name)
{
    if (!name || !name[0])
        return NULL;
    record_dependency(v, dc_dependency_hash(DC_READ_NAME, kind, ns, name));
    return hold_object(v, dc_kube_cache_get(get_cache(v, kind), ns, name));
}

const json_t *dc_view_by_uid(struct dc_view *v, enum dc_kube_kind kind, const char *uid)
{
    if (!uid || !uid[0])
        return NULL;
    record_dependency(v, dc_dependency_hash(DC_READ_UID, kind, NULL, uid));
    return hold_object(v, dc_kube_cache_by_uid(get_cache(v, kind), uid));
}

bool dc_view_has_kind(struct dc_view *v, enum dc_kube_kind kind)
{
    (void)get_cache(v, kind);
    record_dependency(v, dc_dependency_hash(DC_READ_KIND, kind, NULL, NULL));
    return dc_caches_have_kind(v->caches, kind);
}

void dc_view_subscribe(struct dc_view *v, const char *topic)
{
    record_dependency(v, dc_dependency_hash(DC_READ_TOPIC, 0, NULL, topic));
}

bool dc_view_has_pods_since(struct dc_view *v, uint64_t since_ms)
{
    if (dc_caches_catch_up(v->caches, DC_KUBE_POD, since_ms))
        return true;
    record_dependency(v, dc_dependency_hash(DC_READ_CAUGHT_UP, DC_KUBE_POD, NULL, NULL));
    return false;
}

const char *dc_view_gateway_ca(struct dc_view *v)
{
    record_dependency(v, dc_dependency_hash(DC_READ_CA, 0, NULL, NULL));
    return dc_caches_gateway_ca(v->caches);
}

/* --- Several objects --- */

struct named_object {
    const char *ns, *name;
    json_t *object;
};

static int compare_names(const void *a, const void *b)
{
    const struct named_object *one = a, *other = b;
    const int order = strcmp(one->ns, other->ns);

    return order != 0 ? order : strcmp(one->name, other->name);
}

/*
 * Sort the array and hand it to the view. Decisions must not depend on the order of watch
 * events.
 */
static const json_t *hold_sorted(struct dc_view *v, json_t *objects)
{
    const size_t n = json_array_size(objects);
    dc_autofree struct named_object *all = n > 1 ? dc_xcalloc(n, sizeof *all) : NULL;

    for (size_t i = 0; all && i < n; i++) {
        json_t *object = json_incref(json_array_get(objects, i));

        all[i] = (struct named_object){dc_namespace(object), dc_name(object), object};
    }
    if (all)
        qsort(all, n, sizeof *all, compare_names);
    for (size_t i = 0; all && i < n; i++)
        (void)json_array_set_new(objects, i, all[i].object);
    return dc_view_hold(v, objects);
}

static size_t query_index(struct dc_view *v, const struct dc_lookup *lookup, json_t *ret)
{
    uint64_t mark;

    (void)get_cache(v, lookup->index.kind);
    if (!lookup->text)
        return 0;

    const size_t n = dc_caches_find(v->caches, lookup, ret, &mark);
    record_dependency(v, mark);
    return n;
}

static const json_t *find_all(struct dc_view *v, const struct dc_lookup *lookup)
{
    json_t *objects = json_array();

    (void)query_index(v, lookup, objects);
    return hold_sorted(v, objects);
}

const json_t *dc_view_find(struct dc_view *v, const struct dc_index *index, const char *ns,
                           const char *key)
{
    return find_all(v, &(struct dc_lookup){*index, NULL, ns, key});
}

size_t dc_view_count(struct dc_view *v, const struct dc_index *index, const char *ns,
                     const char *key)
{
    return query_index(v, &(struct dc_lookup){*index, NULL, ns, key}, NULL);
}

static void add_owner_keys(const json_t *object, struct dc_keys *ret)
{
    const json_t *owner;
    size_t i;

    json_array_foreach (dc_json_at(object, "metadata.ownerReferences"), i, owner)
        dc_keys_add(ret, dc_namespace(object), dc_json_str(owner, "uid"));
}

const json_t *dc_view_owned(struct dc_view *v, enum dc_kube_kind kind, const json_t *owner)
{
    return dc_view_find(v, &(struct dc_index){kind, add_owner_keys}, dc_namespace(owner),
                        dc_json_str(owner, "metadata.uid"));
}

const json_t *dc_view_labelled(struct dc_view *v, enum dc_kube_kind kind, const char *ns,
                               const char *label, const char *value)
{
    return find_all(v,
                    &(struct dc_lookup){{kind, NULL}, label, ns, value ? value : DC_ANY_VALUE});
}

static void add_namespace_key(const json_t *object, struct dc_keys *ret)
{
    dc_keys_add(ret, dc_namespace(object), "");
}

const json_t *dc_view_in_namespace(struct dc_view *v, enum dc_kube_kind kind, const char *ns)
{
    return dc_view_find(v, &(struct dc_index){kind, add_namespace_key}, ns, "");
}

void dc_view_each(struct dc_view *v, enum dc_kube_kind kind,
                  void (*visit)(void *arg, const json_t *object), void *arg)
{
    const struct dc_kube_cache *cache = get_cache(v, kind);

    for (void *it = dc_kube_cache_first(cache); it; it = dc_kube_cache_next(cache, it)) {
        dc_autojson json_t *object = json_incref(dc_kube_cache_object(it));

        visit(arg, object);
    }
}

const json_t *dc_view_all(struct dc_view *v, enum dc_kube_kind kind)
{
    const struct dc_kube_cache *cache = get_cache(v, kind);
    json_t *objects = dc_caches_sorted(v->caches, kind);

    record_dependency(v, dc_dependency_hash(DC_READ_ALL, kind, NULL, NULL));
    if (objects)
        return hold_object(v, objects);
    objects = json_array();
    for (void *it = dc_kube_cache_first(cache); it; it = dc_kube_cache_next(cache, it))
        json_array_append(objects, dc_kube_cache_object(it));
    hold_sorted(v, objects);
    dc_caches_keep_sorted(v->caches, kind, objects);
    return objects;
}
