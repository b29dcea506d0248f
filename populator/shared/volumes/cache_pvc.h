// SPDX-License-Identifier: Apache-2.0
/*
 * shared/volumes/cache_pvc.h - the PVCs in the volumes namespace that hold cached images.
 *
 * A cache PVC references an Import or Clone in a user's namespace, and is populated like a
 * user's PVC. All state of the cache is stored on these PVCs, where users cannot modify it.
 *
 *     a user's PVC requests a cache PVC -> the cache controller admits it
 *         -> it is populated and bound -> users' PVCs are cloned from it
 *
 * Nodes that cannot reach the first cached volume get a local copy, which is also a cached
 * volume. A "spare" is a clone that is prepared before any PVC asks for it.
 *
 * The cache of a DataSource serves all namespaces that may clone it. Its PVCs reference a Clone
 * that exists only in memory, and record the version that they hold.
 *
 * A rejected or unusable cache PVC is annotated with the reason. It is kept for a while, so
 * that new PVCs import directly from the source without waiting.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "base/program/opts.h"
#include "runtime/cache_names.h"
#include "runtime/frame/reconciler.h"

#define DC_CACHE_NAME_PREFIX "cache-"
#define DC_SPARE_NAME_PREFIX "spare-"
/* 160 bits of SHA-256 in hex. Users control the input, so the hash must resist collisions. */
#define DC_CACHE_HASH_SIZE 41
#define DC_CACHE_NAME_SIZE 64

enum dc_cache_role { DC_CACHE_USER, DC_CACHE_VOLUME, DC_CACHE_SPARE };
/*
 * Returns a PVC's role in the cache. A PVC outside the volumes namespace is always
 * DC_CACHE_USER, whatever its labels say.
 */
enum dc_cache_role dc_cache_role_of(const json_t *claim, const char *volumes_ns);
/* Returns the name of the cache PVC from which a spare or a local copy is made, or NULL. */
const char *dc_cache_parent_of(const json_t *claim);
/* Returns the namespace that contains a PVC's source object and its Secrets. */
const char *dc_source_namespace(const json_t *claim, const char *volumes_ns);
/* Returns whether the PVC belongs to the cache of a DataSource. */
bool dc_cache_is_published(const json_t *claim, const char *volumes_ns);
/* Returns the Clone of such a PVC, which the view owns, or NULL if its record is damaged. */
const json_t *dc_cache_get_published_source(struct dc_view *view, const json_t *claim);

/*
 * Returns whether an Import's spec allows caching. Encrypted sources are never cached, since
 * that would keep plaintext outside the owner's namespace.
 */
static inline bool dc_cache_is_allowed(const json_t *spec)
{
    return json_object_get(spec, "cache") && !json_object_get(spec, "decryption");
}

/*
 * Returns whether an Import shares its cache with the Imports of the other listed namespaces.
 * `namespaces` may be NULL.
 */
bool dc_cache_is_shared(const json_t *source, const struct dc_opt_list *namespaces);

/* Identifies a cache entry. PVCs with the same key and size get identical contents. */
struct dc_cache_key {
    /*
     * A hash of the source's spec without spec.cache, and of its namespace unless the cache is
     * shared. For a Clone of a DataSource, a hash of that object's UID.
     */
    char source[DC_CACHE_HASH_SIZE];
    /*
     * A hash of the version that the server reports, or of the UID of a Clone's source and, for
     * a PVC, its dc_get_unwritten_period().
     */
    char version[DC_CACHE_HASH_SIZE];
    /* A hash of the PVC's StorageClass, modes and other settings, except for its size. */
    char shape[DC_CACHE_HASH_SIZE];
};
/*
 * The labels and annotations that are copied to the temporary PVC, and so can affect
 * provisioning. Either list may be NULL.
 */
struct dc_copied_keys {
    const struct dc_opt_list *labels, *annotations;
};
/*
 * Computes the `source` hash of a cache key. Returns false if the source has no spec.cache, or
 * if hashing fails.
 */
bool dc_cache_hash_source(const json_t *source, bool shared, char ret[DC_CACHE_HASH_SIZE]);
bool dc_cache_hash_version(const char *version, const char *digest, const char *architecture,
                           char ret[DC_CACHE_HASH_SIZE]);
/*
 * Computes the `version` hash for a Clone. Returns false if its source has no data yet, if a
 * pod can write to the source, or if hashing fails.
 */
bool dc_cache_hash_clone_source(struct dc_view *view, const json_t *clone,
                                char ret[DC_CACHE_HASH_SIZE]);
bool dc_cache_hash_pvc_settings(const json_t *claim, const json_t *class,
                                const struct dc_copied_keys *copied,
                                char ret[DC_CACHE_HASH_SIZE]);
/*
 * Returns the size of the cached volume for a PVC like `claim` that requests `request` bytes.
 * For a DataSource, it is at least the size of the version. One volume of exactly that size
 * serves all PVCs, except those that get spares, which must be as large as the PVC.
 */
uint64_t dc_cache_choose_bytes(struct dc_view *view, const json_t *source, const json_t *claim,
                               uint64_t request);
/* Computes the name of a cached volume's PVC. Returns false if hashing fails. */
bool dc_cache_name_pvc(const struct dc_cache_key *key, uint64_t bytes,
                       char ret[DC_CACHE_NAME_SIZE]);

/* Returns the cache PVCs with this source hash, or all cache PVCs if `source` is NULL. */
const json_t *dc_cache_list_pvcs(struct dc_view *view, const char *source);
bool dc_cache_label_is(const json_t *claim, const char *label, const char *value);
/*
 * Returns the time in milliseconds that an annotation holds, or 0 if it is missing or invalid.
 */
int64_t dc_cache_read_timestamp(const json_t *claim, const char *annotation);
uint64_t dc_cache_requested_bytes(const json_t *claim);
/* Returns whether the cache PVC was abandoned because its source has changed. */
bool dc_cache_is_outdated(const json_t *claim);
/*
 * Returns whether the cache PVC was evicted to free space. Such a PVC is deleted immediately.
 */
bool dc_cache_is_evicted(const json_t *claim);

enum dc_cache_owner { DC_OWNER_SAME, DC_OWNER_UNKNOWN, DC_OWNER_EARLIER };
/*
 * Checks whether an unshared cache PVC belongs to the namespace of this Import or Clone, or to
 * an earlier namespace of the same name that was deleted while no controller ran. Returns
 * DC_OWNER_UNKNOWN if the Namespace is not in the view.
 */
enum dc_cache_owner dc_cache_owner_of(struct dc_view *view, const json_t *claim,
                                      const json_t *source);

enum dc_cache_content {
    DC_CONTENT_AWAITED,
    DC_CONTENT_FILLED,
    /* The PV is lost, damaged, bound to another PVC, or may have been modified. */
    DC_CONTENT_GONE,
};
/* Returns the state of a cache PVC's data. Sets `*ret_volume` to its PV, or to NULL. */
enum dc_cache_content dc_cache_content_of(struct dc_view *view, const json_t *claim,
                                          const json_t **ret_volume);
/* Returns whether a temporary PVC has reserved this spare volume. */
bool dc_spare_is_reserved(struct dc_view *view, const json_t *spare);

struct dc_cache_pvc_spec {
    const json_t *claim;  /* The PVC whose settings the cached volume gets. */
    const json_t *source; /* The Import, or the resolved Clone. */
    uint64_t bytes;
    /* For a DataSource: see DC_ANNOTATION_CACHE_REQUEST and DC_ANNOTATION_CACHE_WANTED. */
    uint64_t request_bytes;
    int64_t wanted_ms;
    const struct dc_cache_key *key;
    const struct dc_copied_keys *copied;
    const char *node; /* The node to provision the volume for, or "" for any. */
    int64_t seen_ms;
    const json_t *copy_of; /* The cache PVC of which to make a local copy, or NULL. */
    const char *copy_name; /* The name of the local copy, from dc_cache_name_copy(). */
};
/*
 * Computes the name of a cached volume's local copy for `node`. Nodes with equal values for the
 * PV's topology keys get the same name. Returns false if hashing fails.
 */
bool dc_cache_name_copy(const json_t *cached, const json_t *volume, const json_t *node,
                        char ret[DC_CACHE_NAME_SIZE]);
/*
 * Queues the creation of a cache PVC. Its name is derived from its contents, so duplicates
 * cannot arise.
 */
void dc_cache_create_pvc(struct dc_view *view, const struct dc_cache_pvc_spec *wish,
                         struct dc_outcome *out);
/*
 * Queues the creation of a spare clone of `cached`. It needs no admission by the cache
 * controller.
 */
void dc_spare_create(struct dc_view *view, const json_t *cached, const json_t *source,
                     unsigned number, struct dc_outcome *out);
const char *dc_spare_name(const json_t *cached, unsigned number, char ret[DC_CACHE_NAME_SIZE]);
void dc_cache_annotate_time(const struct dc_view *view, const json_t *claim,
                            const char *annotation, struct dc_outcome *out);
void dc_cache_record_use(struct dc_view *view, const json_t *claim, struct dc_outcome *out);
/* Annotates a cache PVC as unusable, so that no further PVC is cloned from it. */
void dc_cache_mark_unusable(const struct dc_view *view, const json_t *claim, const char *reason,
                            const char *message, struct dc_outcome *out);
