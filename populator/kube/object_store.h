// SPDX-License-Identifier: Apache-2.0
/*
 * kube/object_store.h - the hash tables behind kube/cache.c, which find objects by name or UID.
 *
 * An object is stored either as a parsed tree or "packed", as compressed JSON text of about a
 * tenth of the size. Packed objects are parsed on demand, and the most recent trees are kept.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/text/json.h"
#include "decant/err.h"
#include "kube/json_compression.h"

struct dc_kube_store;

/* A stored object. Its creator and the store each hold a reference; see dc_kube_item_drop(). */
struct dc_kube_item {
    struct dc_kube_store *store;
    struct dc_kube_item *next, *prev; /* List of the store's items, in insertion order. */
    struct dc_kube_item *name_chain, *uid_chain; /* Hash chains of the name and UID tables. */
    /*
     * Used by the cache while it loads a list: a queue link, and the item that this one
     * replaces.
     */
    struct dc_kube_item *listed_next, *replaced;
    json_t *tree; /* The parsed object, or NULL if it is currently stored only as text. */
    /* `listed` is the sequence number of the last list that contained the item. */
    uint64_t name_hash, uid_hash, listed;
    uint32_t refs;
    uint32_t name_at, uid_at, version_at, text_at; /* Offsets into `key`. */
    char key[]; /* NUL-separated "namespace/name", UID, resourceVersion and compressed text. */
};

struct dc_kube_store {
    json_t *api_version, *kind; /* JSON strings that all objects share. */
    struct dc_kube_item *first, *last;
    struct dc_kube_item **by_name, **by_uid; /* Hash tables. */
    size_t buckets, count;                   /* `buckets` is a power of two. */
    /* Size of the `warm` ring (0 if objects are not stored as text), and its next slot. */
    unsigned warm_max, warm_next;
    /* Ring of the items that were most recently parsed from text. */
    struct dc_kube_item **warm;
    json_t *peeked; /* The temporary tree that dc_kube_item_peek_tree() last returned. */
    /* Optional. Selects objects that always stay parsed. */
    bool (*stays_unpacked)(const json_t *object);
    struct dc_kube_text_codes codes; /* Dictionary for compressing the objects' text. */
};

void dc_kube_store_init(struct dc_kube_store *s, const char *api_version, const char *kind);
/* Free the store's contents. `s` may be zeroed. */
void dc_kube_store_done(struct dc_kube_store *s);
/*
 * Store objects as text, and keep the last `warm` (at least 4) parsed trees. Call at most once,
 * while the store is empty.
 */
void dc_kube_store_pack(struct dc_kube_store *s, unsigned warm);

/* Return the item with this namespace and name, or NULL. */
struct dc_kube_item *dc_kube_store_find(const struct dc_kube_store *s, const char *ns,
                                        const char *name);
/* Return the stored item with the same namespace and name as `as`, or NULL. */
struct dc_kube_item *dc_kube_store_find_same_name(const struct dc_kube_store *s,
                                                  const struct dc_kube_item *as);
struct dc_kube_item *dc_kube_store_find_uid(const struct dc_kube_store *s, const char *uid);

/*
 * Create an item that references `object` or holds its text. The caller owns the only
 * reference. Fails with DC_CORRUPT if the object has no name or UID.
 */
int dc_kube_item_new(struct dc_kube_store *s, json_t *object, struct dc_kube_item **ret,
                     struct dc_err *err);
/* Release a reference. `item` may be NULL. */
void dc_kube_item_drop(struct dc_kube_item *item);
static inline void dc_kube_item_drop_at(struct dc_kube_item **item)
{
    dc_kube_item_drop(*item);
}

/* Add an item, taking a new reference. The store must not have an item of that name. */
void dc_kube_store_add(struct dc_kube_store *s, struct dc_kube_item *item);
/* Remove an item, and release the store's reference. */
void dc_kube_store_remove(struct dc_kube_store *s, struct dc_kube_item *item);

/*
 * Return the item's borrowed tree. One that was parsed from text is valid until `warm_max`
 * others have been parsed.
 */
json_t *dc_kube_item_tree(struct dc_kube_item *item);
/*
 * Like dc_kube_item_tree(), but for iteration: it evicts no cached trees, and the result is
 * valid only until the next call.
 */
json_t *dc_kube_item_peek_tree(struct dc_kube_item *item);
/* Cache a tree that the caller already has for this item, to avoid parsing it again soon. */
void dc_kube_item_cache_tree(struct dc_kube_item *item, json_t *tree);

const char *dc_kube_item_uid(const struct dc_kube_item *item);
const char *dc_kube_item_version(const struct dc_kube_item *item);
