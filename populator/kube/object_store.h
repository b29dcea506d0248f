// SPDX-License-Identifier: Apache-2.0
/*
 * kube/object_store.h - objects, found by namespace and name or by UID; for kube/cache.c.
 *
 * An object is a tree, or packed: its JSON text with codes for the keys, about a tenth of the tree, which is made
 * again when somebody asks. The last so made are kept for a while.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/text/json.h"
#include "decant/err.h"
#include "kube/text_codes.h"

struct dc_kube_store;

/* Owned by who made it and by the shelf that it stands on: see dc_kube_item_drop(). */
struct dc_kube_item {
    struct dc_kube_store *store;
    struct dc_kube_item *next, *prev;          /* on the shelf, in the order of their coming  */
    struct dc_kube_item *same_name, *same_uid; /* the next in the same bucket                 */
    struct dc_kube_item *listed_next, *was;    /* the cache's, while it takes in a list       */
    json_t *tree;                              /* NULL: packed, and nobody has asked of late  */
    uint64_t name_hash, uid_hash, listed;      /* listed: the cache's                         */
    uint32_t refs;
    uint32_t name_at, uid_at, version_at, text_at; /* where in key */
    char key[]; /* "namespace/name", UID, version, text        */
};

struct dc_kube_store {
    json_t *api_version, *kind; /* one string each, shared by all objects */
    struct dc_kube_item *first, *last;
    struct dc_kube_item **by_name, **by_uid; /* buckets                                      */
    size_t buckets, count;                   /* buckets: a power of two                      */
    unsigned warm_max, warm_next;            /* warm_max 0: not packed                       */
    struct dc_kube_item **warm;              /* packed ones with a tree, in a ring           */
    json_t *shown;                           /* by dc_kube_item_show()                       */
    bool (*stays_unpacked)(const json_t *object); /* NULL: none does */
    struct dc_kube_text_codes codes;              /* of the packed ones */
};

int dc_kube_store_init(struct dc_kube_store *s, const char *api_version, const char *kind,
                       struct dc_err *err);
void dc_kube_store_done(struct dc_kube_store *s); /* Zeroes are allowed */
/* From now on objects are packed, and the last `warm` trees, 4 at least, are kept. Once, while empty. */
int dc_kube_store_pack(struct dc_kube_store *s, unsigned warm, struct dc_err *err);

/* NULL: not there. */
struct dc_kube_item *dc_kube_store_find(const struct dc_kube_store *s, const char *ns,
                                        const char *name);
/* The one that has the name of `as`, which is not on it; NULL: none. */
struct dc_kube_item *dc_kube_store_find_same(const struct dc_kube_store *s,
                                             const struct dc_kube_item *as);
struct dc_kube_item *dc_kube_store_find_uid(const struct dc_kube_store *s, const char *uid);

/* One reference, the caller's. object is kept, or packed. DC_CORRUPT: no name or no UID. */
int dc_kube_item_new(struct dc_kube_store *s, json_t *object, struct dc_kube_item **ret,
                     struct dc_err *err);
/* Give a reference back; NULL is allowed. */
void dc_kube_item_drop(struct dc_kube_item *item);
static inline void dc_kube_item_drop_at(struct dc_kube_item **item)
{
    dc_kube_item_drop(*item);
}

/* The shelf takes a reference of its own; no item of that name may be there. */
void dc_kube_store_add(struct dc_kube_store *s, struct dc_kube_item *item);
/* ... and gives it back. */
void dc_kube_store_remove(struct dc_kube_store *s, struct dc_kube_item *item);

/*
 * Borrowed, of a packed one until `warm` others have been asked for. Never NULL: an object that
 * there is no memory for must not look deleted, so then the program ends, to be started anew.
 */
json_t *dc_kube_item_tree(struct dc_kube_item *item);
/* The same for a walk over all: of a packed one only until the next is shown. */
json_t *dc_kube_item_show(struct dc_kube_item *item);
/* Somebody has just made its tree: keep that for a while. */
void dc_kube_item_warm(struct dc_kube_item *item, json_t *tree);

const char *dc_kube_item_uid(const struct dc_kube_item *item);
const char *dc_kube_item_version(const struct dc_kube_item *item);
