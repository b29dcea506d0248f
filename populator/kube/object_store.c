// SPDX-License-Identifier: Apache-2.0
/*
 * kube/object_store.c - hash tables of cached objects, stored as trees or as compressed text.
 */
#include "kube/object_store.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/crypto/hash.h"
#include "base/num.h"
#include "base/system/required_memory.h"
#include "decant/log.h"

#define BUCKETS  16
#define TEXT_MAX (16 * DC_MIB) /* An object is at most 1.5 MiB in etcd, but larger as JSON. */

/* --- Creating and freeing a store --- */

void dc_kube_store_init(struct dc_kube_store *s, const char *api_version, const char *kind)
{
    *s = (struct dc_kube_store){
        .api_version = json_string(api_version),
        .kind = json_string(kind),
        .by_name = dc_xcalloc(BUCKETS, sizeof(struct dc_kube_item *)),
        .by_uid = dc_xcalloc(BUCKETS, sizeof(struct dc_kube_item *)),
        .buckets = BUCKETS,
    };
}

void dc_kube_store_pack(struct dc_kube_store *s, unsigned warm)
{
    assert(warm >= 4 && s->count == 0 && !s->warm);
    s->warm = dc_xcalloc(warm, sizeof(struct dc_kube_item *));
    s->warm_max = warm;
}

/* Evict the parsed tree in the ring's next slot. */
static void evict_parsed_tree(struct dc_kube_store *s)
{
    struct dc_kube_item *item = s->warm[s->warm_next];

    s->warm[s->warm_next] = NULL;
    if (!item)
        return;
    json_decref(item->tree);
    item->tree = NULL;
    dc_kube_item_drop(item);
}

void dc_kube_store_done(struct dc_kube_store *s)
{
    while (s->first)
        dc_kube_store_remove(s, s->first);
    for (s->warm_next = 0; s->warm_next < s->warm_max; s->warm_next++)
        evict_parsed_tree(s);
    free(s->warm);
    dc_kube_text_codes_done(&s->codes);
    json_decref(s->peeked);
    json_decref(s->api_version);
    json_decref(s->kind);
    free(s->by_name);
    free(s->by_uid);
    *s = (struct dc_kube_store){0};
}

/* --- Hash tables by name and by UID --- */

static bool has_key(const char *key, const char *ns, const char *name)
{
    size_t len = strlen(ns);

    return strncmp(key, ns, len) == 0 && key[len] == '/' && strcmp(key + len + 1, name) == 0;
}

struct dc_kube_item *dc_kube_store_find(const struct dc_kube_store *s, const char *ns,
                                        const char *name)
{
    ns = ns ? ns : "";
    uint64_t hash = dc_hash_add_text(dc_hash_add_text(dc_hash_text(ns), "/"), name);
    struct dc_kube_item *item = s->by_name[hash & (s->buckets - 1)];

    while (item && (item->name_hash != hash || !has_key(item->key, ns, name)))
        item = item->name_chain;
    return item;
}

struct dc_kube_item *dc_kube_store_find_same_name(const struct dc_kube_store *s,
                                                  const struct dc_kube_item *as)
{
    struct dc_kube_item *item = s->by_name[as->name_hash & (s->buckets - 1)];

    while (item && (item->name_hash != as->name_hash || strcmp(item->key, as->key) != 0))
        item = item->name_chain;
    return item;
}

struct dc_kube_item *dc_kube_store_find_uid(const struct dc_kube_store *s, const char *uid)
{
    uint64_t hash = dc_hash_text(uid);
    struct dc_kube_item *item = s->by_uid[hash & (s->buckets - 1)];

    while (item && (item->uid_hash != hash || strcmp(dc_kube_item_uid(item), uid) != 0))
        item = item->uid_chain;
    return item;
}

static void buckets_add(struct dc_kube_store *s, struct dc_kube_item *item)
{
    struct dc_kube_item **name = &s->by_name[item->name_hash & (s->buckets - 1)];
    struct dc_kube_item **uid = &s->by_uid[item->uid_hash & (s->buckets - 1)];

    item->name_chain = *name;
    *name = item;
    item->uid_chain = *uid;
    *uid = item;
}

/* Double the hash tables. */
static void buckets_grow(struct dc_kube_store *s)
{
    free(s->by_name);
    free(s->by_uid);
    s->buckets *= 2;
    s->by_name = dc_xcalloc(s->buckets, sizeof(struct dc_kube_item *));
    s->by_uid = dc_xcalloc(s->buckets, sizeof(struct dc_kube_item *));
    for (struct dc_kube_item *item = s->first; item; item = item->next)
        buckets_add(s, item);
}

void dc_kube_store_add(struct dc_kube_store *s, struct dc_kube_item *item)
{
    if (s->count >= s->buckets)
        buckets_grow(s);
    buckets_add(s, item);
    item->refs++;
    item->prev = s->last;
    item->next = NULL;
    *(s->last ? &s->last->next : &s->first) = item;
    s->last = item;
    s->count++;
}

void dc_kube_store_remove(struct dc_kube_store *s, struct dc_kube_item *item)
{
    struct dc_kube_item **at = &s->by_name[item->name_hash & (s->buckets - 1)];

    while (*at != item)
        at = &(*at)->name_chain;
    *at = item->name_chain;
    at = &s->by_uid[item->uid_hash & (s->buckets - 1)];
    while (*at != item)
        at = &(*at)->uid_chain;
    *at = item->uid_chain;
    *(item->prev ? &item->prev->next : &s->first) = item->next;
    *(item->next ? &item->next->prev : &s->last) = item->prev;
    s->count--;
    dc_kube_item_drop(item);
}

/* --- Items --- */

const char *dc_kube_item_uid(const struct dc_kube_item *item)
{
    return item->key + item->uid_at;
}

const char *dc_kube_item_version(const struct dc_kube_item *item)
{
    return item->key + item->version_at;
}

void dc_kube_item_drop(struct dc_kube_item *item)
{
    if (!item || --item->refs > 0)
        return;
    json_decref(item->tree);
    free(item);
}

/* Set apiVersion and kind, which both list items and the stored text omit. */
static void set_type_fields(const struct dc_kube_store *s, json_t *object)
{
    json_object_set(object, "apiVersion", s->api_version);
    json_object_set(object, "kind", s->kind);
}

static char *encode_object(struct dc_kube_store *s, json_t *object,
                           const struct dc_kube_own_values *own)
{
    (void)json_object_del(object, "apiVersion");
    (void)json_object_del(object, "kind");
    char *text = dc_json_text(object);
    dc_kube_text_encode(&s->codes, own, text);
    return text;
}

static uint32_t append_text(struct dc_kube_item *item, uint32_t *at, const char *s, size_t len)
{
    uint32_t begin = *at;

    memcpy(item->key + begin, s, len);
    item->key[begin + len] = '\0';
    *at = begin + (uint32_t)len + 1;
    return begin;
}

int dc_kube_item_new(struct dc_kube_store *s, json_t *object, struct dc_kube_item **ret,
                     struct dc_err *err)
{
    const char *ns = dc_json_text_or_empty(object, "metadata.namespace");
    const char *name = dc_json_str(object, "metadata.name");
    const char *uid = dc_json_text_or_empty(object, "metadata.uid");
    const char *version = dc_json_text_or_empty(object, "metadata.resourceVersion");
    const bool packs = s->warm_max > 0 && !(s->stays_unpacked && s->stays_unpacked(object));
    uint32_t at = 0;

    if (!name || !*uid)
        return dc_fail(err, DC_CORRUPT, 0,
                       "the API server has sent an object without a name or without a UID");
    const struct dc_kube_own_values own = {{name, uid, version}};
    dc_autofree char *text = packs ? encode_object(s, object, &own) : NULL;
    size_t text_len = text ? strlen(text) : 0;
    size_t len =
        strlen(ns) + strlen(name) + strlen(uid) + strlen(version) + text_len + strlen("/") + 4;
    if (len > TEXT_MAX)
        return dc_fail(err, DC_CORRUPT, 0, "an object is larger than %llu MiB",
                       TEXT_MAX / DC_MIB);
    struct dc_kube_item *item = dc_xcalloc(1, sizeof *item + len);
    set_type_fields(s, object);
    item->store = s;
    item->refs = 1;
    (void)append_text(item, &at, ns, strlen(ns));
    item->key[at - 1] = '/';
    item->name_at = append_text(item, &at, name, strlen(name));
    item->uid_at = append_text(item, &at, uid, strlen(uid));
    item->version_at = append_text(item, &at, version, strlen(version));
    if (text)
        item->text_at = append_text(item, &at, text, text_len);
    else
        item->tree = json_incref(object);
    item->name_hash = dc_hash_text(item->key);
    item->uid_hash = dc_hash_text(uid);
    *ret = item;
    return 0;
}

static json_t *unpack_item(const struct dc_kube_item *item)
{
    struct dc_err err = {0};
    const struct dc_kube_own_values own = {
        {item->key + item->name_at, dc_kube_item_uid(item), dc_kube_item_version(item)}};
    dc_autofree char *text =
        dc_kube_text_decode(&item->store->codes, &own, item->key + item->text_at);
    json_t *tree = NULL;

    if (dc_json_parse(text, strlen(text), &tree, &err) != 0) {
        dc_log_err(DC_LOG_ERROR, "kube", "exiting: cannot parse a cached object", &err, NULL);
        abort();
    }
    set_type_fields(item->store, tree);
    return tree;
}

/* Attach `tree` to the item, taking ownership, and evict the oldest cached tree. */
static void cache_parsed_tree(struct dc_kube_item *item, json_t *tree)
{
    struct dc_kube_store *s = item->store;

    evict_parsed_tree(s);
    item->tree = tree;
    item->refs++;
    s->warm[s->warm_next] = item;
    s->warm_next = (s->warm_next + 1) % s->warm_max;
}

void dc_kube_item_cache_tree(struct dc_kube_item *item, json_t *tree)
{
    if (!item->tree)
        cache_parsed_tree(item, json_incref(tree));
}

json_t *dc_kube_item_tree(struct dc_kube_item *item)
{
    if (!item->tree)
        cache_parsed_tree(item, unpack_item(item));
    return item->tree;
}

json_t *dc_kube_item_peek_tree(struct dc_kube_item *item)
{
    if (item->tree)
        return item->tree;
    json_decref(item->store->peeked);
    item->store->peeked = unpack_item(item);
    return item->store->peeked;
}
